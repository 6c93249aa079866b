package ninebark.gateway.services.minio;

import com.google.re2j.Pattern;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import ninebark.gateway.access.identities.BuiltInPolicies;
import ninebark.gateway.access.identities.IamResource.KeyLimits;
import ninebark.gateway.access.identities.IdentityImport;
import ninebark.gateway.access.identities.IdentityImport.Group;
import ninebark.gateway.access.identities.IdentityImport.Policy;
import ninebark.gateway.access.identities.IdentityImport.Refusal;
import ninebark.gateway.access.identities.IdentityImport.User;
import ninebark.gateway.access.policy.MinioPolicy;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.services.admin.ActionRisk;
import ninebark.gateway.services.minio.MinioArchive.Mapping;
import ninebark.gateway.services.minio.MinioArchive.ServiceAccount;
import tools.jackson.databind.JsonNode;

/**
 * Translates the identities of a MinIO server. A service account becomes another access key of its
 * user. Threads: one.
 */
public final class MinioIdentities {
  private final MinioArchive archive;
  private final Optional<String> rootUser;
  private final Instant now;

  private final List<Policy> policies = new ArrayList<>();
  private final List<Group> groups = new ArrayList<>();
  private final List<User> users = new ArrayList<>();
  private final List<Refusal> missing = new ArrayList<>();

  private final List<Refusal> warnings = new ArrayList<>();

  /** Names of policies that need no import. */
  private final Set<String> builtIn = new HashSet<>();

  /** Names of policies without statements. IAM has none of these. */
  private final Set<String> empty = new HashSet<>();

  /** The keys of service accounts, by user. */
  private final Map<String, List<IdentityImport.Key>> furtherKeys = new HashMap<>();

  /**
   * @param rootUser the name of the server's root user, which is not in the archive
   */
  public MinioIdentities(MinioArchive archive, Optional<String> rootUser, Instant now) {
    this.archive = archive;
    this.rootUser = rootUser;
    this.now = now;
  }

  /** Returns the items that have no counterpart in Ninebark, after {@link #translate}. */
  public List<Refusal> missing() {
    return missing;
  }

  /** Returns the policies that allow more than their names suggest, after {@link #translate}. */
  public List<Refusal> warnings() {
    return warnings;
  }

  public IdentityImport translate() {
    addPolicies();
    addGroups();
    archive.serviceAccounts().forEach(this::add);
    archive
        .users()
        .forEach((name, user) -> {
          var keys = new ArrayList<IdentityImport.Key>();
          keys.add(
              new IdentityImport.Key(name, user.secretKey(), user.isEnabled(), KeyLimits.NONE));
          keys.addAll(furtherKeys.getOrDefault(name, List.of()));
          add(
              name,
              new User(
                  legal(name), keys, policiesOf(archive.userPolicies().get(name)), groupsOf(name)));
        });
    for (var name : archive.federatedPolicies().keySet()) {
      missing.add(new Refusal("login", name, "policies of single LDAP or OpenID Connect users"));
    }
    return new IdentityImport(policies, groups, users);
  }

  private void addPolicies() {
    var used = new HashSet<String>();
    archive.userPolicies().values().forEach(each -> used.addAll(each.names()));
    archive.groupPolicies().values().forEach(each -> used.addAll(each.names()));
    archive
        .policies()
        .forEach((name, document) -> {
          var actions = new TreeSet<String>();
          var translated = MinioPolicy.translate(document, actions::add);
          if (translated.path("Statement").isEmpty()) {
            empty.add(name);
            missing.add(new Refusal("policy", name, "allows nothing, so it is left out"));
          } else if (isBuiltIn(name, translated)) {
            builtIn.add(name);
          } else if (used.contains(name) || !BuiltInPolicies.all().containsKey(name)) {
            policies.add(new Policy(legal(name), translated.toString()));
            noteActions(legal(name), actions);
            ActionRisk.warning(document)
                .ifPresent(text -> warnings.add(new Refusal("policy", legal(name), text)));
          }
        });
  }

  /** Returns true if every store has this policy. MinIO lets administrators change its own. */
  private static boolean isBuiltIn(String name, JsonNode translated) {
    var document = BuiltInPolicies.all().get(name);
    return document != null
        && MinioPolicy.actionsOnEverything(translated)
            .equals(
                MinioPolicy.actionsOnEverything(
                    MinioPolicy.translate(PolicyEndpoints.document(document), _ -> {})));
  }

  private void noteActions(String policy, Set<String> actions) {
    if (!actions.isEmpty()) {
      missing.add(new Refusal("policy", policy, "without effect: " + String.join(", ", actions)));
    }
  }

  private void addGroups() {
    archive
        .groups()
        .forEach((name, group) -> {
          if (!group.isEnabled()) {
            missing.add(new Refusal("group", legal(name), "is disabled, so has no policies"));
          }
          groups.add(
              new Group(
                  legal(name),
                  group.isEnabled() ? policiesOf(archive.groupPolicies().get(name)) : List.of()));
        });
    for (var name : archive.groupPolicies().keySet()) {
      if (!archive.groups().containsKey(name)) {
        missing.add(new Refusal("group", name, "is a group of LDAP; create one with its name"));
      }
    }
  }

  /**
   * Adds a user.
   *
   * @param formerName the name that policies tested in MinIO
   */
  private void add(String formerName, User user) {
    var names = new HashSet<>(user.policies());
    groups.stream()
        .filter(group -> user.groups().contains(group.name()))
        .forEach(group -> names.addAll(group.policies()));
    boolean testsName =
        policies.stream()
            .filter(policy -> names.contains(policy.name()))
            .anyMatch(policy -> policy.document().contains("aws:username"));
    if (testsName && !user.name().equals(formerName)) {
      missing.add(
          new Refusal("user", user.name(), "has policies about the user name " + formerName));
    }
    users.add(user);
  }

  private void add(String keyId, ServiceAccount account) {
    var parent = Optional.ofNullable(archive.users().get(account.parent()));
    boolean isRoot = rootUser.isPresent() && rootUser.get().equals(account.parent());
    if (parent.isEmpty() && !isRoot) {
      missing.add(
          new Refusal(
              "access key",
              keyId,
              "its user "
                  + account.parent()
                  + " is not in the archive; if that is the root user, add --root-user"));
      return;
    }
    var given = HttpDates.parseXml(account.expiration());
    if (given.isEmpty() && !account.expiration().isEmpty()) {
      missing.add(new Refusal("access key", keyId, "has an invalid expiration time"));
      return;
    }
    var expiration = given.filter(time -> time.isAfter(AccessKeyEndpoints.EARLIEST_EXPIRATION));
    if (expiration.isPresent() && !expiration.get().isAfter(now)) {
      missing.add(new Refusal("access key", keyId, "expired at " + expiration.get()));
      return;
    }
    // The service accounts of a disabled user have no rights.
    boolean isEnabled =
        account.isEnabled() && parent.map(MinioArchive.User::isEnabled).orElse(true);
    var key =
        new IdentityImport.Key(
            keyId,
            account.secretKey(),
            isEnabled,
            new KeyLimits(
                policyOf(keyId, account), expiration, account.name(), account.description()));
    if (isRoot) {
      add(
          account.parent(),
          new User(legal(keyId), List.of(key), List.of(BuiltInPolicies.ADMINISTRATOR), List.of()));
    } else {
      furtherKeys.computeIfAbsent(account.parent(), _ -> new ArrayList<>()).add(key);
    }
  }

  /** Returns the policy that limits a service account; empty for none. */
  private String policyOf(String keyId, ServiceAccount account) {
    if (MinioPolicy.isNone(account.sessionPolicy())) {
      return "";
    }
    var actions = new TreeSet<String>();
    var policy = MinioPolicy.translate(account.sessionPolicy(), actions::add);
    noteActions("of access key " + keyId, actions);
    return policy.toString();
  }

  /** Returns the existing policies of a user or group. MinIO ignores deleted ones, too. */
  private List<String> policiesOf(Mapping mapping) {
    return mapping == null
        ? List.of()
        : mapping.names().stream()
            .filter(name -> archive.policies().containsKey(name) && !empty.contains(name))
            .map(name -> builtIn.contains(name) ? BuiltInPolicies.PREFIX + name : legal(name))
            .toList();
  }

  private List<String> groupsOf(String user) {
    return archive.groups().entrySet().stream()
        .filter(group -> group.getValue().members().contains(user))
        .map(group -> legal(group.getKey()))
        .toList();
  }

  /** Returns the name with a hyphen for each character that IAM does not allow. */
  private static String legal(String name) {
    return Pattern.compile("[^\\w+=,.@-]").matcher(name).replaceAll("-");
  }
}
