package ninebark.gateway;

import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.access.Authorizer;
import ninebark.gateway.access.Explanation;
import ninebark.gateway.access.Requirements;
import ninebark.gateway.access.federation.LdapDirectory;
import ninebark.gateway.access.federation.ProviderRoute;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.access.policy.Assumption;
import ninebark.gateway.access.policy.ConditionValues;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.protocol.request.Address;
import ninebark.gateway.protocol.request.RequestOrigin;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.record.RecentRefusals.Refusal;
import ninebark.gateway.record.audit.AuditEvent;
import ninebark.gateway.s3.condition.ConditionKey;
import ninebark.gateway.s3.condition.ConditionSource;
import ninebark.gateway.s3.condition.RequestConditionValues;
import ninebark.gateway.services.iam.LoginExplainer;
import ninebark.metadata.Bucket;

/**
 * Explains decisions about requests that need not have been sent. They are decided with the current
 * policies and as if they were sent over TLS. Threads: safe.
 */
public final class AccessExplainer {
  /** The name of requests without credentials. */
  public static final String ANONYMOUS = AuditEvent.ANONYMOUS;

  /** The key in questions about all objects. */
  private static final Optional<String> ANY_OBJECT = Optional.of("*");

  private static final Authorizer.Decision DISABLED =
      new Authorizer.Decision.Deny(false, "because it is disabled: it has no active access key");

  private final RequestAuthorizer authorizer;
  private final Identities identities;
  private final InstantSource clock;
  private final LoginExplainer logins;

  AccessExplainer(
      RequestAuthorizer authorizer,
      Identities identities,
      Optional<LdapDirectory> directory,
      List<ProviderRoute> routes,
      InstantSource clock) {
    this.authorizer = authorizer;
    this.identities = identities;
    this.clock = clock;
    this.logins = new LoginExplainer(identities, directory, routes, clock);
  }

  /**
   * An access to a bucket or an object.
   *
   * @param action the IAM action
   * @param conditions values of condition keys, by their names in lower case
   */
  public record Access(
      String action, String bucket, Optional<String> key, Map<String, String> conditions) {
    public Access {
      conditions = Map.copyOf(conditions);
    }
  }

  /**
   * The decision about an access that was not requested yet.
   *
   * @param principal the given name, or an access key with its user
   * @param explanation as if no condition on unknown values held
   */
  public record Answer(String principal, Requirements requirements, Explanation explanation) {}

  /** A principal who may perform an access, always or under some conditions. */
  public record Permitted(String principal, Requirements requirements) {}

  /**
   * Explains the decision about an access.
   *
   * @param name {@link #ANONYMOUS}, the name of a user, {@code role/} with the name of a role, an
   *     ARN, or an access key
   * @throws IllegalArgumentException if the principal or the action does not exist
   * @throws ninebark.gateway.http.error.S3Exception {@code NoSuchBucket}
   */
  public Answer explain(String name, Access access) throws IOException {
    var bucket = authorizer.findBucket(access.bucket());
    var byName = principal(arn(name));
    var principal =
        byName
            .or(() -> identities.holderOfKey(name))
            .orElseThrow(() -> new IllegalArgumentException("unknown principal " + name));
    var shownName =
        byName.isPresent() ? name : "access key " + name + " of " + principal.caller().arn();
    var request = request(principal, RequestOrigin.NOT_SENT, access, bucket);
    return RequestAuthorizer.reading(() -> {
      var explanation = Authorizer.explain(request);
      return isDisabled(principal)
          ? new Answer(
              shownName, Requirements.NEVER, new Explanation(DISABLED, explanation.policies()))
          : new Answer(shownName, Requirements.of(request), explanation);
    });
  }

  /** Returns true if all requests of a principal are refused, whatever its policies allow. */
  private boolean isDisabled(Principal principal) {
    return principal instanceof Principal.Authenticated user && identities.isDisabled(user);
  }

  /**
   * Returns true if a principal may perform an action now.
   *
   * @param origin the connection of the principal
   * @param bucket empty if the action concerns no bucket
   * @param key empty if the action concerns no object
   */
  boolean isAllowed(
      Principal principal, RequestOrigin origin, String action, Optional<String> bucket, String key)
      throws IOException {
    Authorizer.AccessRequest request;
    if (bucket.isPresent()) {
      var found = authorizer.lookUpBucket(new Address(bucket, Optional.empty()));
      if (found.isEmpty()) {
        return false;
      }
      var access =
          action.startsWith("s3:ListBucket")
              ? new Access(action, bucket.get(), Optional.empty(), Map.of("s3:prefix", key))
              : new Access(
                  action, bucket.get(), Optional.of(key).filter(name -> !name.isEmpty()), Map.of());
      request = request(principal, origin, access, found.get());
    } else {
      var source = ConditionSource.withoutBucket(principal, Headers.EMPTY, origin, clock.instant());
      request =
          new Authorizer.AccessRequest(
              principal,
              action,
              action.startsWith("s3:") ? "arn:aws:s3:::*" : "*",
              new RequestConditionValues(source));
    }
    return RequestAuthorizer.reading(() -> Authorizer.decide(request))
        instanceof Authorizer.Decision.Allow;
  }

  /** Returns the explainer of logins with identity providers. */
  public LoginExplainer logins() {
    return logins;
  }

  /**
   * Returns a recently refused request.
   *
   * @param id the request id in the error that the client received
   */
  public Optional<Refusal> refusal(String id) {
    return authorizer.refusals().find(id);
  }

  /** Returns the refusals that this gateway keeps, the latest first. */
  public List<Refusal> refusals() {
    return authorizer.refusals().latest();
  }

  /**
   * Returns all principals that may perform an access, also {@link #ANONYMOUS}. Users who are
   * disabled are not among them.
   */
  public List<Permitted> permitted(Access access) throws IOException {
    var bucket = authorizer.findBucket(access.bucket());
    var permitted = new ArrayList<Permitted>();
    var all = new ArrayList<>(List.of(ANONYMOUS));
    all.addAll(identities.principals());
    for (var name : all) {
      // Empty if it was deleted meanwhile.
      var principal = principal(name);
      if (principal.isPresent() && !isDisabled(principal.get())) {
        var request = request(principal.get(), RequestOrigin.NOT_SENT, access, bucket);
        var requirements = RequestAuthorizer.reading(() -> Requirements.of(request));
        if (!requirements.isNever()) {
          permitted.add(new Permitted(name, requirements));
        }
      }
    }
    return permitted;
  }

  private Optional<Principal> principal(String arn) {
    return arn.equals(ANONYMOUS)
        ? Optional.of(new Principal.Anonymous())
        : identities.principal(arn).map(Principal.class::cast);
  }

  private String arn(String name) {
    if (name.equals(ANONYMOUS) || name.startsWith("arn:")) {
      return name;
    }
    var kind = name.startsWith("role/") ? ":role/" : ":user/";
    var last = "/" + name.substring(name.indexOf('/') + 1);
    var found =
        identities.principals().stream()
            .filter(arn -> arn.contains(kind) && arn.endsWith(last))
            .toList();
    if (found.size() > 1) {
      throw new IllegalArgumentException("several principals are called " + name + ": " + found);
    }
    return found.isEmpty() ? name : found.getFirst();
  }

  private Authorizer.AccessRequest request(
      Principal principal, RequestOrigin origin, Access access, Bucket bucket) throws IOException {
    var operation =
        Arrays.stream(S3Operation.values())
            .filter(each ->
                each.action().equals(access.action())
                    || each.versionAction().equals(access.action()))
            .findFirst()
            .orElseThrow(
                () -> new IllegalArgumentException("unknown S3 action " + access.action()));
    var source =
        new ConditionSource(
            "",
            operation,
            principal,
            Optional.of(bucket),
            Optional.empty(),
            QueryParameters.NONE,
            Headers.EMPTY,
            origin,
            clock.instant());
    return authorizer.accessRequest(
        source,
        access.action(),
        Optional.of(access.bucket()),
        access.key(),
        Optional.empty(),
        derived ->
            origin.equals(RequestOrigin.NOT_SENT)
                ? new PartlyKnown(derived, source, access)
                : key ->
                    Optional.ofNullable(access.conditions().get(key))
                        .map(List::of)
                        .orElseGet(() -> derived.of(key)));
  }

  /** The condition keys of an access that was not sent. Threads: one. */
  private record PartlyKnown(ConditionValues derived, ConditionSource source, Access access)
      implements ConditionValues {
    @Override
    public List<String> of(String key) {
      return access.conditions().containsKey(key)
          ? List.of(access.conditions().get(key))
          : derived.of(key);
    }

    @Override
    public boolean isUnknown(String key) {
      if (access.conditions().containsKey(key)) {
        return false;
      }
      boolean isTagOfAnyObject =
          key.startsWith(ConditionKey.EXISTING_TAG_PREFIX) && access.key().equals(ANY_OBJECT);
      return isTagOfAnyObject || ConditionKey.isUnknown(key, source);
    }

    /** Unknown values allow nothing, unless {@link Requirements} assumes them. */
    @Override
    public boolean assume(Assumption assumption) {
      return false;
    }
  }
}
