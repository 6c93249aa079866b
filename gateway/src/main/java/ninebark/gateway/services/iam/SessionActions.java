package ninebark.gateway.services.iam;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import ninebark.gateway.access.Accounts;
import ninebark.gateway.access.identities.BuiltInPolicies;
import ninebark.gateway.access.identities.FederatedLogin;
import ninebark.gateway.access.identities.IamException;
import ninebark.gateway.access.identities.IamResource;
import ninebark.gateway.access.identities.IamResource.Kind;
import ninebark.gateway.access.identities.IamResource.Role;
import ninebark.gateway.access.identities.IamResourceFormat;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.access.identities.IdentityAccess;
import ninebark.gateway.access.identities.Ids;
import ninebark.gateway.access.identities.KeyHolders;
import ninebark.gateway.access.identities.Session;
import ninebark.gateway.access.policy.ConditionValues;
import ninebark.gateway.access.policy.MinioPolicy;
import ninebark.gateway.access.policy.Permissions;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.access.policy.PolicyKind;
import ninebark.gateway.access.principal.KeyHolder;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.services.iam.Call.Action;

/**
 * The actions of STS, which issue temporary credentials.
 *
 * @see <a
 *     href="https://docs.aws.amazon.com/STS/latest/APIReference/API_Operations.html">Actions</a>
 */
final class SessionActions {
  private static final String TAG_SESSION = "sts:TagSession";
  private static final int MAX_POLICY_ARNS = 10;
  private static final int MIN_SECONDS = 900;
  private static final int DEFAULT_ROLE_SECONDS = 3_600;
  private static final int DEFAULT_USER_SECONDS = 43_200;
  private static final int MAX_USER_SECONDS = (int) Session.LONGEST.toSeconds();
  private static final int MAX_POLICY_CHARACTERS = 2_048;

  /** Claims that policies of buckets and roles can test during the session. */
  private static final Set<String> SESSION_CLAIMS = Set.of("sub", "aud", "amr");

  private SessionActions() {}

  /**
   * Adds the actions by their names.
   *
   * @param isLenient true if a role in an account that the store does not have is a placeholder
   */
  static void addTo(Map<String, Action> actions, boolean isLenient) {
    actions.put("GetCallerIdentity", SessionActions::getCallerIdentity);
    actions.put("GetSessionToken", SessionActions::getSessionToken);
    actions.put("AssumeRole", call -> assumeRole(call, isLenient));
    actions.put(FederatedLogin.WITH_TOKEN, SessionActions::assumeRoleWithWebIdentity);
    actions.put(FederatedLogin.WITH_PASSWORD, SessionActions::assumeRoleWithLdapIdentity);
    actions.put(
        "GetFederationToken",
        call -> getFederationToken(call, call.required("Name"), () -> sessionPolicies(call)));
  }

  private static void getCallerIdentity(Call call) {
    call.response()
        .text("Arn", call.caller().caller().arn())
        .text("UserId", call.caller().holder().id())
        .text("Account", call.caller().account().number());
  }

  private static void getSessionToken(Call call) {
    getSessionToken(call, List.of());
  }

  /**
   * Issues credentials for the caller.
   *
   * @param policies limit them; not for the root user
   */
  private static void getSessionToken(Call call, List<String> policies) {
    var holder = call.caller().holder();
    if (holder.token().isPresent()) {
      throw denied("Cannot call GetSessionToken with session credentials");
    }
    int seconds =
        call.number("DurationSeconds", DEFAULT_USER_SECONDS, MIN_SECONDS, MAX_USER_SECONDS);
    var row =
        holder
            .userName()
            .map(name -> IamResourceFormat.rowName(call.draft().account(), Kind.USER, name));
    var account = call.draft().account();
    write(
        call,
        session(
            call,
            account,
            row,
            holder.id(),
            "",
            policies,
            Map.of(),
            isConfirmed(call) ? KeyHolder.Token.WITH_MFA : Map.of(),
            seconds));
  }

  /** Returns true if the call contains a code of an MFA device; a wrong one is refused. */
  private static boolean isConfirmed(Call call) {
    if (call.optional("TokenCode").isEmpty() && call.optional(MfaActions.SERIAL).isEmpty()) {
      return false;
    }
    var holder = call.caller().holder();
    call.mfa()
        .accept(
            // Sessions and root users have no devices.
            call.draft(),
            holder.userName().map(_ -> holder.id()).orElse(""),
            call.required(MfaActions.SERIAL),
            call.required("TokenCode"),
            call.now());
    return true;
  }

  /** Returns the values of condition keys, to which a code of an MFA device adds some. */
  private static ConditionValues conditions(Call call) {
    if (!isConfirmed(call)) {
      return call.conditions();
    }
    return key ->
        switch (key) {
          case "aws:multifactorauthpresent" -> List.of("true");
          case "aws:multifactorauthage" -> List.of("0");
          default -> call.conditions().of(key);
        };
  }

  /**
   * Issues credentials for a role. MinIO has no roles: its clients request the caller's own
   * permissions, which a policy of the call may limit. They send no role or, because the SDKs of
   * AWS require one, a placeholder such as {@code arn:xxx:xxx:xxx:xxxx}.
   */
  private static void assumeRole(Call call, boolean isLenient) {
    var role = call.optional("RoleArn");
    if (role.isPresent() && !isPlaceholder(call, role.get(), isLenient)) {
      assumeRole(call, "AssumeRole", call.tags(), Map.of());
      return;
    }
    var policies = new ArrayList<String>();
    call.optional("Policy").ifPresent(text -> policies.add(minioPolicy(text)));
    policies.addAll(policyArns(call, call.draft().account()));
    if (!policies.isEmpty() && call.caller().holder().userName().isEmpty()) {
      getFederationToken(call, call.optional("RoleSessionName").orElse("session"), () -> policies);
    } else {
      getSessionToken(call, policies);
    }
  }

  /**
   * Returns true for an ARN that cannot mean a role. A missing role of an existing account is never
   * a placeholder: a caller who misspells a role with few rights must not get keys with all their
   * own. Neither is the name of one of the caller's roles, whatever stands before it.
   */
  private static boolean isPlaceholder(Call call, String roleArn, boolean isLenient) {
    var name = roleArn.substring(Math.max(roleArn.lastIndexOf('/'), roleArn.lastIndexOf(':')) + 1);
    if (call.draft().has(IamResource.Kind.ROLE, name)) {
      return false;
    }
    if (!roleArn.startsWith("arn:aws")) {
      return roleArn.startsWith("arn:");
    }
    var accounts = call.draft().base().accounts();
    return isLenient
        && Arrays.stream(roleArn.split(":", -1)).allMatch(part -> accounts.named(part).isEmpty());
  }

  private static String minioPolicy(String text) {
    if (text.length() > MAX_POLICY_CHARACTERS) {
      throw IamException.limitExceeded(
          "Maximum policy size of " + MAX_POLICY_CHARACTERS + " characters exceeded.");
    }
    var translated = MinioPolicy.translate(text);
    var _ = IamResource.parsePolicy(PolicyKind.IDENTITY, translated);
    return translated;
  }

  /** Issues credentials for the owner of a token, whom {@link FederatedLogin} identified. */
  private static void assumeRoleWithWebIdentity(Call call) {
    var holder = call.caller().holder();
    // As at AWS. With all claims, the session token could be too long for a header.
    var claims = new HashMap<>(holder.token().orElseThrow().claims());
    claims.keySet().removeIf(key -> !SESSION_CLAIMS.contains(claimName(key)));
    assumeRole(call, FederatedLogin.WITH_TOKEN, holder.tags(), claims);
    call.response().text("SubjectFromWebIdentityToken", holder.id());
    claims.forEach((key, values) -> {
      if (claimName(key).equals("aud")) {
        call.response().text("Audience", values.getFirst());
      }
    });
  }

  /**
   * Issues credentials for a user of the LDAP directory, whom {@link FederatedLogin} identified. In
   * spite of its name, the action concerns no role: the user has the policies of its groups.
   */
  private static void assumeRoleWithLdapIdentity(Call call) {
    var caller = call.caller().caller();
    var holder = call.caller().holder();
    var token = holder.token().orElseThrow();
    int seconds =
        call.number(
            "DurationSeconds",
            DEFAULT_ROLE_SECONDS,
            MIN_SECONDS,
            IdentityActions.MAX_SESSION_SECONDS);
    write(
        call,
        session(
            call,
            call.draft().account(),
            Optional.of(Session.DIRECTORY),
            holder.id(),
            token.claims().get(Identities.DIRECTORY_USER).getFirst(),
            sessionPolicies(call),
            Map.of(),
            token.claims(),
            seconds));
    call.response()
        .open("AssumedRoleUser")
        .text("AssumedRoleId", holder.id())
        .text("Arn", caller.arn())
        .close("AssumedRoleUser");
  }

  /** Returns the end of a condition key such as {@code login.example.org/staff:sub}. */
  private static String claimName(String conditionKey) {
    return conditionKey.substring(conditionKey.lastIndexOf(':') + 1);
  }

  /**
   * @param name of the action
   * @param tags for the session
   * @param claims for the session, by condition key
   */
  private static void assumeRole(
      Call call, String name, Map<String, String> tags, Map<String, List<String>> claims) {
    var action = "sts:" + name;
    var arn = call.required("RoleArn");
    var sessionName = call.validName("RoleSessionName", call.required("RoleSessionName"));
    var accounts = call.draft().base().accounts();
    var ofCall = conditions(call);
    // The answer is the same for a role that does not exist, so that callers cannot search for
    // roles.
    var role =
        call.draft()
            .base()
            .findByArn(arn)
            .filter(Role.class::isInstance)
            .map(Role.class::cast)
            .filter(found -> {
              var conditions =
                  IdentityAccess.of(action, arn, Optional.of(found))
                      .withNewTags(tags)
                      .conditions(ofCall);
              return isTrusted(accounts, call.caller(), conditions, found, arn, action)
                  && (tags.isEmpty()
                      || isTrusted(accounts, call.caller(), conditions, found, arn, TAG_SESSION));
            })
            .orElseThrow(() ->
                denied(
                    "User: "
                        + call.caller().caller().arn()
                        + " is not authorized to perform: "
                        + action
                        + " on resource: "
                        + arn));
    int seconds =
        call.number("DurationSeconds", DEFAULT_ROLE_SECONDS, MIN_SECONDS, role.maxSessionSeconds);
    var account = arn.split(":", 6)[4];
    var session =
        session(
            call,
            account,
            Optional.of(IamResourceFormat.rowName(account, Kind.ROLE, role.name)),
            role.id,
            sessionName,
            sessionPolicies(call, account),
            tags,
            claims,
            seconds);
    write(call, session);
    call.response()
        .open("AssumedRoleUser")
        .text("AssumedRoleId", role.id + ":" + sessionName)
        .text("Arn", KeyHolders.sessionArn(account, role, sessionName))
        .close("AssumedRoleUser");
  }

  private static List<String> sessionPolicies(Call call) {
    return sessionPolicies(call, call.draft().account());
  }

  /**
   * Returns the session policies of a call: a document, and ARNs of managed policies.
   *
   * @param account number of the session's account; the policies of others are none of its business
   */
  private static List<String> sessionPolicies(Call call, String account) {
    var policies = new ArrayList<String>();
    if (call.optional("Policy").isPresent()) {
      policies.add(call.policy("Policy", PolicyKind.IDENTITY, MAX_POLICY_CHARACTERS));
    }
    policies.addAll(policyArns(call, account));
    return policies;
  }

  private static List<String> policyArns(Call call, String account) {
    var policies = new ArrayList<String>();
    for (int number = 1; number <= MAX_POLICY_ARNS + 1; number++) {
      var arn = call.optional("PolicyArns.member." + number + ".arn");
      if (arn.isPresent()) {
        boolean isKnown =
            BuiltInPolicies.document(arn.get()).isPresent()
                || (arn.get().startsWith(IamResource.arn(account, Kind.POLICY, "/", ""))
                    && call.draft().base().managedPolicy(arn.get()).isPresent());
        if (number > MAX_POLICY_ARNS || !isKnown) {
          throw IamException.invalid(
              "PolicyArns must name up to " + MAX_POLICY_ARNS + " existing managed policies.");
        }
        policies.add(arn.get());
      }
    }
    return policies;
  }

  /**
   * Issues credentials for a user that IAM does not know. They have the caller's permissions within
   * the policies of the call, and none of them without such policies.
   */
  private static void getFederationToken(
      Call call, String userName, Supplier<List<String>> policies) {
    var holder = call.caller().holder();
    if (holder.token().isPresent()) {
      throw denied("Cannot call GetFederationToken with session credentials");
    }
    var name = call.validName("Name", userName);
    var account = call.draft().account();
    var arn = KeyHolders.federatedArn(account, name);
    if (!(holder.evaluate("sts:GetFederationToken", arn, call.conditions())
        instanceof Permissions.Decision.Allowed)) {
      throw denied(
          "User: %s is not authorized to perform: sts:GetFederationToken on resource: %s"
              .formatted(call.caller().caller().arn(), arn));
    }
    int seconds =
        call.number("DurationSeconds", DEFAULT_USER_SECONDS, MIN_SECONDS, MAX_USER_SECONDS);
    var row = holder.userName().map(user -> IamResourceFormat.rowName(account, Kind.USER, user));
    write(
        call,
        session(
            call, account, row, holder.id(), name, policies.get(), call.tags(), Map.of(), seconds));
    call.response()
        .open("FederatedUser")
        .text("FederatedUserId", account + ":" + name)
        .text("Arn", arn)
        .close("FederatedUser");
  }

  /**
   * Returns true if the role's trust policy allows the caller an action on it. A policy that trusts
   * the caller's account leaves the decision to the policies of the caller, and another account
   * must allow it in any case.
   */
  static boolean isTrusted(
      Accounts accounts,
      Principal.Authenticated caller,
      ConditionValues conditions,
      Role role,
      String roleArn,
      String action) {
    boolean isIssuerTrusted =
        caller
            .issuer()
            .map(user ->
                isTrusted(
                    accounts, user, user.holder().asSenderOf(conditions), role, roleArn, action))
            .orElse(true);
    if (!isIssuerTrusted) {
      return false;
    }
    var decision = trustPolicy(role, caller).evaluate(caller.caller(), action, "", conditions);
    if (!(decision instanceof Policy.Decision.Allowed(var match))) {
      return false;
    }
    var account = roleArn.split(":", 6)[4];
    var holder = caller.holder();
    var callerNames = caller.caller();
    if (accounts
            .controls(account)
            .denialOfAccess(callerNames, action, roleArn, conditions)
            .isPresent()
        || holder.controls().denialOfUser(callerNames, action, roleArn, conditions).isPresent()) {
      return false;
    }
    return switch (holder.evaluate(action, roleArn, conditions)) {
      case Permissions.Decision.Allowed() -> true;
      case Permissions.Decision.ImplicitDeny _ ->
          account.equals(caller.account().number())
              && match == Policy.Match.CALLER
              && holder.mayUseGrant(action, roleArn, conditions);
      case Permissions.Decision.ExplicitDeny _ -> false;
    };
  }

  /**
   * Returns the part of a role's trust policy that concerns a caller. Owners of tokens must be
   * trusted by the name of their provider: "everyone" means those with credentials of this store.
   */
  static Policy trustPolicy(Role role, Principal.Authenticated caller) {
    var policy = Policy.parse(PolicyKind.TRUST, role.trustPolicy);
    return caller.caller().accounts().isEmpty() ? policy.withoutPublicAccess() : policy;
  }

  private static IamException denied(String message) {
    return new IamException(403, "AccessDenied", message);
  }

  private static Session session(
      Call call,
      String account,
      Optional<String> row,
      String holderId,
      String name,
      List<String> policies,
      Map<String, String> tags,
      Map<String, List<String>> claims,
      int seconds) {
    return new Session(
        Ids.temporaryAccessKey(),
        Ids.secret(),
        account,
        row.orElse(""),
        holderId,
        name,
        policies,
        tags,
        claims,
        call.now(),
        call.now().plusSeconds(seconds),
        call.caller()
            .holder()
            .token()
            .map(KeyHolder.Token::permanentKey)
            .orElse(call.caller().accessKeyId()));
  }

  private static void write(Call call, Session session) {
    call.response()
        .open("Credentials")
        .text("AccessKeyId", session.accessKeyId())
        .text("SecretAccessKey", session.secret())
        .text(
            "SessionToken",
            call.draft().base().bound(session, call.secrets()).seal(call.secrets()));
    call.writeTime("Expiration", session.expires());
    call.response().close("Credentials");
  }
}
