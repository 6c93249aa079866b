package ninebark.gateway.access.principal;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.access.policy.Assumption;
import ninebark.gateway.access.policy.Caller;
import ninebark.gateway.access.policy.ConditionValues;
import ninebark.gateway.access.policy.Permissions;
import ninebark.storagenode.text.Texts;

/**
 * The user, role session or root user who holds the access key of a request. Immutable.
 *
 * @param id unique id, which policies can test as {@code aws:userid}
 * @param userName empty for sessions and root users
 * @param tags of the user or session
 * @param token the origin of temporary credentials
 * @param permissions empty for the root user of an account, who may do everything in it
 * @param controls the limits of its account
 * @param issuer the user who has requested the credentials of a federated user, and must be allowed
 *     each access too
 */
public record KeyHolder(
    Caller caller,
    String id,
    Optional<String> userName,
    Map<String, String> tags,
    Optional<Token> token,
    Optional<Permissions> permissions,
    AccountControls controls,
    Optional<KeyHolder> issuer) {

  /** Begins the id of a user of the LDAP directory. No other id contains a slash. */
  public static final String DIRECTORY_PREFIX = "ldap/";

  private static final String TAG_KEY = "aws:principaltag/";

  /**
   * The origin of temporary credentials.
   *
   * @param permanentKey id of the permanent access key with which they were requested, directly or
   *     with other temporary credentials; the id of the identity provider after a login with one
   * @param claims values from the provider's token, by condition key in lower case
   */
  public record Token(Instant issued, String permanentKey, Map<String, List<String>> claims) {
    /** The claim that a code of an MFA device was sent with the request for the credentials. */
    public static final Map<String, List<String>> WITH_MFA =
        Map.of("aws:multifactorauthpresent", List.of("true"));

    public Token {
      claims = Map.copyOf(claims);
    }

    public boolean isWithMfa() {
      return claims.keySet().containsAll(WITH_MFA.keySet());
    }
  }

  public KeyHolder {
    tags = Map.copyOf(tags);
  }

  /** Creates a holder who is no federated user. */
  public KeyHolder(
      Caller caller,
      String id,
      Optional<String> userName,
      Map<String, String> tags,
      Optional<Token> token,
      Optional<Permissions> permissions,
      AccountControls controls) {
    this(caller, id, userName, tags, token, permissions, controls, Optional.empty());
  }

  /** Returns the ARN of the user or of the role; that of a role session would differ each time. */
  public String principalArn() {
    return caller.role().map(Caller.Role::arn).orElse(caller.arn());
  }

  /** Returns the value of {@code aws:PrincipalType}. */
  public String type() {
    if (caller.role().isPresent()) {
      return "AssumedRole";
    }
    if (userName.isPresent()) {
      return "User";
    }
    return permissions.isPresent() ? "FederatedUser" : "Account";
  }

  /**
   * Returns the values of a condition key such as {@code aws:principaltag/team}.
   *
   * @param key in lower case
   */
  public List<String> tagValues(String key) {
    var tagKey = key.substring(TAG_KEY.length());
    return tags.entrySet().stream()
        .filter(tag -> Texts.lowerCase(tag.getKey()).equals(tagKey))
        .map(Map.Entry::getValue)
        .toList();
  }

  /** Returns the values that a request of the same account would have if this holder sent it. */
  public ConditionValues asSenderOf(ConditionValues request) {
    return new ConditionValues() {
      @Override
      public List<String> of(String key) {
        return switch (key) {
          case "aws:principalarn" -> List.of(principalArn());
          case "aws:principaltype" -> List.of(type());
          case "aws:userid" -> List.of(id);
          case "aws:username" -> userName.stream().toList();
          default -> key.startsWith(TAG_KEY) ? tagValues(key) : request.of(key);
        };
      }

      @Override
      public boolean isUnknown(String key) {
        return request.isUnknown(key);
      }

      @Override
      public boolean assume(Assumption assumption) {
        return request.assume(assumption);
      }
    };
  }

  /**
   * Returns true if a condition of the holder's policies tests a key that begins with a prefix.
   *
   * @param keyPrefix in lower case
   */
  public boolean tests(String keyPrefix) {
    return controls.tests(keyPrefix) || permissions.map(own -> own.tests(keyPrefix)).orElse(false);
  }

  /**
   * Returns true if the holder may use what the policy of a resource grants to it by name. A grant
   * to a user, also of the LDAP directory, does not widen the policy of the user's access key or
   * session.
   */
  public boolean mayUseGrant(String action, String resource, ConditionValues request) {
    return (userName.isEmpty() && !id.startsWith(DIRECTORY_PREFIX))
        || permissions.orElseThrow().isWithinSessionPolicies(caller, action, resource, request);
  }

  /** Evaluates the policies of the holder and its account, but not those of the resource. */
  public Permissions.Decision evaluate(String action, String resource, ConditionValues request) {
    var own = evaluateOwn(action, resource, request);
    return own instanceof Permissions.Decision.Allowed && issuer.isPresent()
        ? issuer.get().evaluate(action, resource, issuer.get().asSenderOf(request))
        : own;
  }

  private Permissions.Decision evaluateOwn(
      String action, String resource, ConditionValues request) {
    return controls
        .denialOfUser(caller, action, resource, request)
        .or(() -> permissions.map(own -> own.evaluate(caller, action, resource, request)))
        .orElseGet(Permissions.Decision.Allowed::new);
  }
}
