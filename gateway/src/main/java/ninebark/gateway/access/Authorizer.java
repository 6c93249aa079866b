package ninebark.gateway.access;

import java.util.ArrayList;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import ninebark.gateway.access.policy.ConditionValues;
import ninebark.gateway.access.policy.Permissions;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.access.principal.AccountControls;
import ninebark.gateway.access.principal.KeyHolder;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.protocol.document.AccessControlList;
import ninebark.metadata.AccountId;

/**
 * Decides access requests by the policies of accounts, identities and buckets, and by ACLs. An
 * explicit deny overrides everything. Within one account, either side may allow an action; across
 * accounts both must. Pure.
 *
 * @see <a
 *     href="https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_evaluation-logic.html">
 *     Policy evaluation logic</a>
 */
public final class Authorizer {
  /**
   * A request to perform an action on a resource.
   *
   * @param action the IAM action
   * @param resource the ARN
   * @param bucket the access rules of the bucket, if the action concerns an existing one
   * @param object the ACL of the object, if it exists, ACLs are enabled and the decision {@link
   *     #dependsOnObject depends on it}
   * @param conditions the values that policies can test
   */
  public record AccessRequest(
      Principal principal,
      String action,
      String resource,
      Optional<BucketAccess> bucket,
      Optional<AccessControlList> object,
      ConditionValues conditions) {
    /** Creates a request that concerns no existing bucket. */
    public AccessRequest(
        Principal principal, String action, String resource, ConditionValues conditions) {
      this(principal, action, resource, Optional.empty(), Optional.empty(), conditions);
    }

    /** Returns the same request under another policy of the bucket. */
    public AccessRequest under(Policy policy) {
      return new AccessRequest(
          principal,
          action,
          resource,
          bucket.map(access -> access.withPolicy(policy)),
          object,
          conditions);
    }

    /** Returns the request as the issuer of a federated user would send it; empty for others. */
    private Optional<AccessRequest> ofIssuer() {
      return principal instanceof Principal.Authenticated sender
          ? sender
              .issuer()
              .map(user ->
                  new AccessRequest(
                      user, action, resource, bucket, object, user.holder().asSenderOf(conditions)))
          : Optional.empty();
    }

    /** Returns the same request with other values of conditions. */
    AccessRequest with(ConditionValues other) {
      return new AccessRequest(principal, action, resource, bucket, object, other);
    }
  }

  /** Result of evaluating an access request. */
  public sealed interface Decision {
    record Allow() implements Decision {}

    /**
     * Access is denied.
     *
     * @param isExplicit true if a statement denies it, false if none allows it
     * @param reason end of the sentence "X is not authorized to perform Y"
     */
    record Deny(boolean isExplicit, String reason) implements Decision {}
  }

  /**
   * Actions that only the owner's account may perform. Its root user may perform them even if the
   * policy denies it, so a wrong policy cannot lock the owner out.
   */
  private static final Set<String> POLICY_ACTIONS =
      Set.of("s3:GetBucketPolicy", "s3:PutBucketPolicy", "s3:DeleteBucketPolicy");

  /** The same for the policies of encryption keys. */
  private static final Set<String> KEY_POLICY_ACTIONS =
      Set.of("kms:GetKeyPolicy", "kms:PutKeyPolicy");

  private static final Decision ALLOW = new Decision.Allow();

  private Authorizer() {}

  /** Returns true if the decision about an action depends on the ACL of the object. */
  public static boolean dependsOnObject(String action) {
    return AclPermissions.onObject(action).isPresent() || action.equals("s3:DeleteObject");
  }

  /** Decides an access request. */
  public static Decision decide(AccessRequest request) {
    return withIssuer(request, Authorizer::decideForSender);
  }

  /** Decides for the sender and, if a federated user is allowed, also for its issuer. */
  private static Decision withIssuer(
      AccessRequest request, Function<AccessRequest, Decision> decide) {
    var own = decide.apply(request);
    return own instanceof Decision.Allow ? request.ofIssuer().map(decide).orElse(own) : own;
  }

  private static Decision decideForSender(AccessRequest request) {
    var denial =
        denialByAccounts(
            request, request.bucket().map(BucketAccess::controls).orElse(AccountControls.NONE));
    return denial.isPresent() ? denial.get() : decideAfterAccountPolicies(request);
  }

  /**
   * Returns the denial by the limits of the accounts that are involved; empty if they allow the
   * request.
   *
   * @param owner the limits of the account that owns the resource
   */
  private static Optional<Decision.Deny> denialByAccounts(
      AccessRequest request, AccountControls owner) {
    var caller = request.principal().caller();
    return owner
        .denialOfAccess(caller, request.action(), request.resource(), request.conditions())
        .or(() ->
            request.principal() instanceof Principal.Authenticated authenticated
                ? authenticated
                    .holder()
                    .controls()
                    .denialOfUser(
                        caller, request.action(), request.resource(), request.conditions())
                : Optional.empty())
        .map(decision -> denial(decision, request.action()));
  }

  private static Decision.Deny denial(Permissions.Decision decision, String action) {
    return new Decision.Deny(
        decision instanceof Permissions.Decision.ExplicitDeny, decision.reason(action));
  }

  private static Decision decideAfterAccountPolicies(AccessRequest request) {
    var holder =
        switch (request.principal()) {
          case Principal.Anonymous _, Principal.Service _ -> Optional.<KeyHolder>empty();
          case Principal.Authenticated authenticated -> Optional.of(authenticated.holder());
        };
    if (request.bucket().isEmpty()) {
      return holder.isEmpty() ? deny("because it is not signed") : orAllow(denial(request, holder));
    }
    var access = request.bucket().get();
    boolean ownBucket = request.principal().account().equals(access.owner());
    boolean root = holder.isPresent() && holder.get().permissions().isEmpty();
    if (POLICY_ACTIONS.contains(request.action()) && (root || !ownBucket)) {
      return ownBucket ? ALLOW : deny("because only the bucket's owner may access its policy");
    }
    Policy.Decision byBucket =
        access
            .policy()
            .map(policy ->
                policy.evaluate(
                    request.principal().caller(),
                    request.action(),
                    request.resource(),
                    request.conditions()))
            .orElseGet(Policy.Decision.ImplicitDeny::new);
    if (byBucket instanceof Policy.Decision.ExplicitDeny(var statement)) {
      return new Decision.Deny(
          true, "with an explicit deny in statement " + statement + " of the bucket policy");
    }
    if (!ownBucket
        && access.publicAccessBlock().restrictPublicBuckets()
        && access.policy().map(Policy::isPublic).orElse(false)) {
      return deny("because RestrictPublicBuckets is set and the bucket policy is public");
    }
    // The owner of an object decides who reads it, also in another account's bucket.
    var owner =
        request
            .object()
            .filter(_ -> AclPermissions.onObject(request.action()).isPresent())
            .map(AccessControlList::owner)
            .orElse(access.owner());
    var match = closest(byAcl(request, access), byPolicy(byBucket, owner, access));
    var denial = denial(request, holder);
    if (request.principal().account().equals(owner)) {
      boolean byResourceOnly =
          denial.isPresent()
              && !denial.get().isExplicit()
              && resourcePolicySuffices(match, request, holder.orElseThrow());
      return byResourceOnly ? ALLOW : orAllow(denial);
    }
    return match == Policy.Match.NONE
        ? deny("because no resource-based policy allows the " + request.action() + " action")
        : orAllow(denial);
  }

  /**
   * Decides a request for an encryption key. The policy of the key must allow it. The policies of
   * identities count only if the key's policy refers to their account.
   *
   * @param owner number of the key's account
   * @param controls limits of that account
   */
  public static Decision decide(
      AccessRequest request, String owner, AccountControls controls, Policy keyPolicy) {
    return withIssuer(request, each -> decideForSender(each, owner, controls, keyPolicy));
  }

  private static Decision decideForSender(
      AccessRequest request, String owner, AccountControls controls, Policy keyPolicy) {
    if (!(request.principal() instanceof Principal.Authenticated authenticated)) {
      return deny("because it is not signed");
    }
    var byAccounts = denialByAccounts(request, controls);
    if (byAccounts.isPresent()) {
      return byAccounts.get();
    }
    var holder = authenticated.holder();
    boolean ownKey = authenticated.account().number().equals(owner);
    if (ownKey && holder.permissions().isEmpty() && KEY_POLICY_ACTIONS.contains(request.action())) {
      return ALLOW;
    }
    return switch (keyPolicy.evaluate(
        holder.caller(), request.action(), request.resource(), request.conditions())) {
      case Policy.Decision.ExplicitDeny(var statement) ->
          new Decision.Deny(
              true, "with an explicit deny in statement " + statement + " of the key policy");
      case Policy.Decision.ImplicitDeny() ->
          deny("because no resource-based policy allows the " + request.action() + " action");
      case Policy.Decision.Allowed(var match) -> {
        var denial = denial(request, Optional.of(holder));
        boolean byKeyOnly =
            ownKey
                && denial.isPresent()
                && !denial.get().isExplicit()
                && resourcePolicySuffices(match, request, holder);
        yield byKeyOnly ? ALLOW : orAllow(denial);
      }
    };
  }

  private static Policy.Match closest(Policy.Match one, Policy.Match other) {
    return one.compareTo(other) > 0 ? one : other;
  }

  private static Policy.Match byAcl(AccessRequest request, BucketAccess access) {
    return access
        .acl()
        .map(acl ->
            AclPermissions.match(
                request.principal(),
                request.action(),
                acl,
                request.object(),
                access.publicAccessBlock().ignorePublicAcls()))
        .orElse(Policy.Match.NONE);
  }

  /** A bucket policy cannot allow access to the objects of another account. */
  private static Policy.Match byPolicy(
      Policy.Decision decision, AccountId owner, BucketAccess access) {
    return decision instanceof Policy.Decision.Allowed(var match) && owner.equals(access.owner())
        ? match
        : Policy.Match.NONE;
  }

  /** Decides an access request and returns what was considered. */
  public static Explanation explain(AccessRequest request) {
    return explain(request, decide(request));
  }

  /** Explains a decision by listing the rules that were considered. */
  public static Explanation explain(AccessRequest request, Decision decision) {
    var considered = new ArrayList<Explanation.Considered>();
    request
        .bucket()
        .ifPresent(access -> {
          access.controls().ofResources().forEach(each -> considered.add(explain(each, request)));
          access
              .policy()
              .ifPresent(policy -> considered.add(explain("bucket policy", "", policy, request)));
          access
              .acl()
              .flatMap(acl ->
                  AclPermissions.explain(
                      request.principal(),
                      request.action(),
                      acl,
                      request.object(),
                      access.publicAccessBlock().ignorePublicAcls()))
              .ifPresent(considered::add);
        });
    if (request.principal() instanceof Principal.Authenticated authenticated) {
      var holder = authenticated.holder();
      holder.controls().ofUsers().forEach(each -> considered.add(explain(each, request)));
      holder
          .permissions()
          .ifPresent(permissions -> {
            for (var attached : permissions.policies()) {
              considered.add(
                  explain(attached.name(), attached.holder(), attached.policy(), request));
            }
            permissions.limits().forEach(each -> considered.add(explain(each, request)));
          });
    }
    return new Explanation(decision, considered);
  }

  private static Explanation.Considered explain(Permissions.Limit limit, AccessRequest request) {
    return explain(limit.kind().label() + " " + limit.name(), "", limit.policy(), request);
  }

  private static Explanation.Considered explain(
      String name, String holder, Policy policy, AccessRequest request) {
    return new Explanation.Considered(
        name,
        holder,
        policy.explain(
            request.principal().caller(),
            request.action(),
            request.resource(),
            request.conditions()));
  }

  private static Decision orAllow(Optional<Decision.Deny> denial) {
    return denial.isPresent() ? denial.get() : ALLOW;
  }

  private static Decision.Deny deny(String reason) {
    return new Decision.Deny(false, reason);
  }

  /** Returns the denial by the holder's own policies; empty if they allow the request. */
  private static Optional<Decision.Deny> denial(AccessRequest request, Optional<KeyHolder> holder) {
    if (holder.flatMap(KeyHolder::permissions).isEmpty()) {
      return Optional.empty();
    }
    var decision =
        holder
            .flatMap(KeyHolder::permissions)
            .get()
            .evaluate(
                holder.get().caller(), request.action(), request.resource(), request.conditions());
    return decision instanceof Permissions.Decision.Allowed
        ? Optional.empty()
        : Optional.of(denial(decision, request.action()));
  }

  /**
   * Returns true if the bucket policy or ACL alone allows the request of a user or session of the
   * owner's account. A policy that names the account leaves the decision to the account's own
   * policies. One that names a user does not widen the policy of the user's access key.
   */
  private static boolean resourcePolicySuffices(
      Policy.Match match, AccessRequest request, KeyHolder holder) {
    var permissions = holder.permissions().orElseThrow();
    var caller = holder.caller();
    return switch (match) {
      case NONE, ACCOUNT -> false;
      case ROLE ->
          permissions.isWithinLimits(
              caller, request.action(), request.resource(), request.conditions());
      case CALLER -> holder.mayUseGrant(request.action(), request.resource(), request.conditions());
    };
  }
}
