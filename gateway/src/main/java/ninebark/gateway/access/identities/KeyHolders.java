package ninebark.gateway.access.identities;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.access.Account;
import ninebark.gateway.access.identities.IamResource.IamIdentity;
import ninebark.gateway.access.identities.IamResource.Role;
import ninebark.gateway.access.identities.IamResource.User;
import ninebark.gateway.access.policy.AttachedPolicy;
import ninebark.gateway.access.policy.Caller;
import ninebark.gateway.access.policy.Permissions;
import ninebark.gateway.access.policy.Permissions.Limit;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.access.policy.PolicyKind;
import ninebark.gateway.access.principal.KeyHolder;
import ninebark.gateway.http.error.S3Error;

/** Derives the identities of callers, with their permissions, from stored users and roles. Pure. */
public final class KeyHolders {
  /** Condition key with the groups of a user of the LDAP directory that exist here. */
  static final String DIRECTORY_GROUPS = "ldap:groups";

  private KeyHolders() {}

  /**
   * Returns the holder of the keys of a session.
   *
   * @throws ninebark.gateway.http.error.S3Exception {@code InvalidToken} if its user, role or a
   *     managed policy was deleted
   */
  static KeyHolder ofSession(Account account, Session session, IdentitySnapshot snapshot) {
    return switch (session.row()) {
      case "" -> ofRoot(account, session, snapshot);
      case Session.DIRECTORY -> ofDirectorySession(account, session, snapshot);
      default -> ofHolder(account, session, snapshot);
    };
  }

  static KeyHolder ofUser(Account account, User user, IdentitySnapshot snapshot) {
    return ofUser(account, user, snapshot.permissionsOf(account.id().number(), user));
  }

  /**
   * Returns the permissions of a user who signs with an access key: those of the user, within the
   * policy of the key. They hold for all sessions that begin with the key, too.
   */
  static Permissions permissionsOf(
      Account account, User user, String accessKeyId, IdentitySnapshot snapshot) {
    var own = snapshot.permissionsOf(account.id().number(), user);
    return user.accessKey(accessKeyId)
        .filter(key -> !key.limits().policy().isEmpty())
        .map(key -> limited(own, List.of(key.limits().policy()), snapshot))
        .orElse(own);
  }

  static KeyHolder ofUser(Account account, User user, Permissions permissions) {
    var number = account.id().number();
    return new KeyHolder(
        new Caller(account.names(), user.arn(number), user.id, Optional.empty()),
        user.id,
        Optional.of(user.name),
        user.tags,
        Optional.empty(),
        Optional.of(permissions),
        account.controls());
  }

  private static KeyHolder withToken(KeyHolder holder, Session session) {
    return new KeyHolder(
        holder.caller(),
        holder.id(),
        holder.userName(),
        holder.tags(),
        Optional.of(session.origin()),
        holder.permissions(),
        holder.controls());
  }

  private static KeyHolder ofHolder(Account account, Session session, IdentitySnapshot snapshot) {
    var holder =
        snapshot
            .find(session.row())
            .filter(IamIdentity.class::isInstance)
            .map(IamIdentity.class::cast)
            .filter(found -> found.id.equals(session.holderId()))
            .orElseThrow(S3Error.INVALID_TOKEN::exception);
    if (holder instanceof User user) {
      var own = permissionsOf(account, user, session.permanentKey(), snapshot);
      if (!session.name().isEmpty()) {
        return ofFederatedUser(
            account,
            session,
            ofUser(account, user, own),
            limited(own, session.policies(), snapshot));
      }
      var within = session.policies().isEmpty() ? own : limited(own, session.policies(), snapshot);
      return withToken(ofUser(account, user, within), session);
    }
    var own = snapshot.permissionsOf(account.id().number(), holder);
    return ofRoleSession(
        account,
        (Role) holder,
        session.name(),
        tagsOf((Role) holder, session),
        Optional.of(session.origin()),
        session.policies().isEmpty() ? own : limited(own, session.policies(), snapshot));
  }

  /** A tag of the session replaces the role's tag of that name, whatever its case. */
  private static Map<String, String> tagsOf(Role role, Session session) {
    var tags = new HashMap<>(role.tags);
    tags.keySet()
        .removeIf(name -> session.tags().keySet().stream().anyMatch(name::equalsIgnoreCase));
    tags.putAll(session.tags());
    return tags;
  }

  private static KeyHolder ofRoot(Account account, Session session, IdentitySnapshot snapshot) {
    if (session.name().isEmpty()) {
      return withToken(account.rootUser(), session);
    }
    var everything =
        new AttachedPolicy(
            BuiltInPolicies.ADMINISTRATOR,
            "root",
            snapshot.findPolicy(BuiltInPolicies.ADMINISTRATOR).orElseThrow());
    return ofFederatedUser(
        account,
        session,
        account.rootUser(),
        limited(new Permissions(List.of(everything), List.of()), session.policies(), snapshot));
  }

  /**
   * Returns the permissions within the policies of a session or key. Without any, nothing is
   * allowed.
   */
  private static Permissions limited(
      Permissions own, List<String> limits, IdentitySnapshot snapshot) {
    var statements = new ArrayList<Policy.Statement>();
    for (var policy : limits) {
      // The session ends with its managed policies, because they may deny what others allow.
      var parsed =
          policy.startsWith("arn:")
              ? snapshot.findPolicy(policy).orElseThrow(S3Error.INVALID_TOKEN::exception)
              : Policy.parse(PolicyKind.IDENTITY, policy);
      statements.addAll(parsed.statements());
    }
    var all = new ArrayList<>(own.limits());
    all.add(new Limit(Limit.Kind.SESSION, "", new Policy(statements)));
    return new Permissions(own.policies(), all);
  }

  private static KeyHolder ofFederatedUser(
      Account account, Session session, KeyHolder issuer, Permissions permissions) {
    var arn = federatedArn(account.id().number(), session.name());
    return new KeyHolder(
        new Caller(account.names(), arn, arn, Optional.empty()),
        account.id().number() + ":" + session.name(),
        Optional.empty(),
        session.tags(),
        Optional.of(session.origin()),
        Optional.of(permissions),
        account.controls(),
        Optional.of(withToken(issuer, session)));
  }

  private static KeyHolder ofDirectorySession(
      Account account, Session session, IdentitySnapshot snapshot) {
    var own =
        snapshot.permissionsOfGroups(
            account.id().number(), session.claims().getOrDefault(DIRECTORY_GROUPS, List.of()));
    return ofDirectoryUser(
        account,
        session.name(),
        session.origin(),
        session.policies().isEmpty() ? own : limited(own, session.policies(), snapshot));
  }

  static KeyHolder ofDirectoryUser(
      Account account, String name, KeyHolder.Token token, Permissions permissions) {
    // Names of other federated users have no slash, so none of them can equal this name.
    var arn = federatedArn(account.id().number(), KeyHolder.DIRECTORY_PREFIX + name);
    return new KeyHolder(
        new Caller(account.names(), arn, arn, Optional.empty()),
        KeyHolder.DIRECTORY_PREFIX + name,
        Optional.empty(),
        Map.of(),
        Optional.of(token),
        Optional.of(permissions),
        account.controls());
  }

  public static String federatedArn(String account, String name) {
    return "arn:aws:sts::" + account + ":federated-user/" + name;
  }

  private static KeyHolder ofRoleSession(
      Account account,
      Role role,
      String sessionName,
      Map<String, String> tags,
      Optional<KeyHolder.Token> token,
      Permissions permissions) {
    var number = account.id().number();
    var arn = sessionArn(number, role, sessionName);
    return new KeyHolder(
        new Caller(
            account.names(), arn, arn, Optional.of(new Caller.Role(role.arn(number), role.id))),
        role.id + ":" + sessionName,
        Optional.empty(),
        tags,
        token,
        Optional.of(permissions),
        account.controls());
  }

  public static String sessionArn(String account, Role role, String sessionName) {
    return "arn:aws:sts::" + account + ":assumed-role/" + role.name + "/" + sessionName;
  }

  /** Returns the holder of the keys of a session of a role. */
  static KeyHolder ofRole(Account account, Role role, IdentitySnapshot snapshot) {
    var permissions = snapshot.permissionsOf(account.id().number(), role);
    return ofRoleSession(account, role, "session", role.tags, Optional.empty(), permissions);
  }
}
