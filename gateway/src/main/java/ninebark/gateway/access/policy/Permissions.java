package ninebark.gateway.access.policy;

import java.util.List;
import java.util.Optional;

/**
 * The policies that an identity has, apart from those of resources. Immutable.
 *
 * @param policies any of them can allow an action
 * @param limits each of them must allow it as well
 * @see <a
 *     href="https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_evaluation-logic.html">
 *     Policy evaluation logic</a>
 */
public record Permissions(List<AttachedPolicy> policies, List<Limit> limits) {
  /**
   * A policy that grants nothing and limits what other policies grant.
   *
   * @param name its ARN, or its position among the policies of a session
   */
  public record Limit(Kind kind, String name, Policy policy) {
    /** The kinds of limits. */
    public enum Kind {
      SERVICE_CONTROL("service control policy"),
      RESOURCE_CONTROL("resource control policy"),
      BOUNDARY("permissions boundary"),
      SESSION("session policy");

      private final String label;

      Kind(String label) {
        this.label = label;
      }

      public String label() {
        return label;
      }
    }
  }

  public Permissions {
    policies = List.copyOf(policies);
    limits = List.copyOf(limits);
  }

  /** Result of evaluating the permissions. */
  public sealed interface Decision {
    /** Returns the end of the sentence "X is not authorized to perform Y". */
    default String reason(String action) {
      return switch (this) {
        case Allowed() -> "";
        case ExplicitDeny(var policy) -> "with an explicit deny in the " + policy;
        case ImplicitDeny(var policy) ->
            "because no " + policy + " allows the " + action + " action";
      };
    }

    record Allowed() implements Decision {}

    /**
     * @param policy the kind of policy with a statement that denies the action
     */
    record ExplicitDeny(String policy) implements Decision {}

    /**
     * @param policy the kind of policy that would have to allow the action
     */
    record ImplicitDeny(String policy) implements Decision {}
  }

  /** Evaluates the permissions for an action on a resource. */
  public Decision evaluate(Caller caller, String action, String resource, ConditionValues request) {
    boolean allowed = false;
    for (var attached : policies) {
      switch (attached.policy().evaluate(caller, action, resource, request)) {
        case Policy.Decision.ExplicitDeny _ -> {
          return new Decision.ExplicitDeny("identity-based policy");
        }
        case Policy.Decision.Allowed _ -> allowed = true;
        case Policy.Decision.ImplicitDeny _ -> {}
      }
    }
    Optional<Decision> missing =
        allowed
            ? Optional.empty()
            : Optional.of(new Decision.ImplicitDeny("identity-based policy"));
    var denial = denial(limits, caller, action, resource, request);
    return denial
        .filter(Decision.ExplicitDeny.class::isInstance)
        .or(() -> missing)
        .or(() -> denial)
        .orElseGet(Decision.Allowed::new);
  }

  /**
   * Returns the denial by limits, an explicit one before all others; empty if each limit allows the
   * action.
   */
  public static Optional<Decision> denial(
      List<Limit> limits, Caller caller, String action, String resource, ConditionValues request) {
    var missing = Optional.<Decision>empty();
    for (var limit : limits) {
      switch (limit.policy().evaluate(caller, action, resource, request)) {
        case Policy.Decision.ExplicitDeny _ -> {
          return Optional.of(new Decision.ExplicitDeny(limit.kind().label));
        }
        case Policy.Decision.Allowed _ -> {}
        case Policy.Decision.ImplicitDeny _ ->
            missing = missing.or(() -> Optional.of(new Decision.ImplicitDeny(limit.kind().label)));
      }
    }
    return missing;
  }

  /**
   * Returns true if a condition tests a key that begins with a prefix.
   *
   * @param keyPrefix in lower case
   */
  public boolean tests(String keyPrefix) {
    return policies.stream().anyMatch(attached -> attached.policy().tests(keyPrefix))
        || limits.stream().anyMatch(limit -> limit.policy().tests(keyPrefix));
  }

  /** Returns true if all limits allow an action, whatever the other policies say. */
  public boolean isWithinLimits(
      Caller caller, String action, String resource, ConditionValues request) {
    return denial(limits, caller, action, resource, request).isEmpty();
  }

  /** Returns true if all session policies allow an action, whatever the other policies say. */
  public boolean isWithinSessionPolicies(
      Caller caller, String action, String resource, ConditionValues request) {
    var sessionPolicies =
        limits.stream().filter(limit -> limit.kind() == Limit.Kind.SESSION).toList();
    return denial(sessionPolicies, caller, action, resource, request).isEmpty();
  }

  /** Returns false if no resource and no condition could make these policies allow an action. */
  public boolean mayAllow(String action) {
    return policies.stream().anyMatch(attached -> attached.policy().mayAllow(action));
  }
}
