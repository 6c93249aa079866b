package ninebark.gateway.access.policy;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import ninebark.gateway.http.RequestBudget;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.protocol.document.DocumentKind;

/**
 * A policy of a bucket or an identity, or the trust policy of a role. Immutable.
 *
 * @see <a
 *     href="https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_evaluation-logic.html">
 *     Policy evaluation logic</a>
 */
public record Policy(List<Statement> statements) {
  public static final DocumentKind<Policy> KIND =
      DocumentKind.of("policy", text -> parse(PolicyKind.BUCKET, text));

  /** The service that stores the access logs of buckets. */
  public static final String LOG_DELIVERY = "logging.s3.amazonaws.com";

  /** The service that stores the inventories of buckets. */
  public static final String INVENTORY = "s3.amazonaws.com";

  /** The services that policies of buckets can name. */
  static final Set<String> SERVICES = Set.of(LOG_DELIVERY, INVENTORY);

  /** Maximum size of the JSON document. */
  public static final int MAX_BYTES = 20 * 1024;

  private static final String ARN = "arn:aws:s3:::";

  private static final long STEPS_PER_STATEMENT = 20;
  private static final long STEPS_PER_EXPLANATION = 100;

  /** For finding the actions that a pattern selects, or whether an action has a condition key. */
  private static final long STEPS_PER_LOOK_UP = 1_000;

  /** Follows the id of the statement at which the evaluation has ended. */
  private static final String OVER_BUDGET =
      " (counts as a Deny, because comparing it with this request exceeds the budget of steps)";

  /**
   * Parses a policy.
   *
   * @throws S3Exception {@code MalformedPolicy}
   */
  public static Policy parse(PolicyKind kind, String text) {
    return new PolicyFormat(kind).parse(text);
  }

  public Policy {
    statements = List.copyOf(statements);
  }

  enum Effect {
    ALLOW,
    DENY
  }

  /**
   * The reference of a statement to a caller. The order matters: a later value needs fewer
   * permissions of the caller's own.
   */
  public enum Match {
    NONE,
    /** By its account, whose administrators decide what their users may do. */
    ACCOUNT,
    /** By the role of the session, or with all other sessions. */
    ROLE,
    /** By its own name, or with all other users. */
    CALLER;

    /** Returns the reference of a statement for everyone to a caller. */
    public static Match ofEveryone(Caller caller) {
      return caller.role().isPresent() ? ROLE : CALLER;
    }
  }

  /**
   * The principals of a statement: accounts, unique ids of users and roles, and ARNs of sessions.
   */
  sealed interface Principals {
    /** All requests, with or without credentials. Policies of identities have no principals. */
    record Everyone() implements Principals {}

    record These(Set<String> names) implements Principals {}

    /**
     * All requests except those of these principals. To except a user, its account must be among
     * them as well; to except a role session, also its role.
     *
     * @see <a
     *     href="https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_notprincipal.html">
     *     NotPrincipal</a>
     */
    record Except(Set<String> names) implements Principals {}

    default Match match(Caller caller) {
      return switch (this) {
        case Everyone() -> Match.ofEveryone(caller);
        case These(var names) -> match(names, caller);
        case Except(var names) -> isExcepted(names, caller) ? Match.NONE : Match.CALLER;
      };
    }

    private static boolean isExcepted(Set<String> names, Caller caller) {
      return caller.accounts().stream().anyMatch(names::contains)
          && caller.role().map(role -> names.contains(role.id())).orElse(true)
          && (caller.isRootUser() || names.contains(caller.storedName()));
    }

    private static Match match(Set<String> names, Caller caller) {
      if (names.contains(caller.storedName())) {
        return Match.CALLER;
      }
      if (caller.role().isPresent() && names.contains(caller.role().get().id())) {
        return Match.ROLE;
      }
      return caller.accounts().stream().anyMatch(names::contains) ? Match.ACCOUNT : Match.NONE;
    }
  }

  /**
   * The actions or resources of a statement.
   *
   * @param isPositive false for NotAction and NotResource, which select what does not match
   */
  record Selection(List<PolicyText> patterns, boolean isPositive) {
    Selection {
      patterns = List.copyOf(patterns);
    }

    boolean includes(String text, ConditionValues request) {
      for (var pattern : patterns) {
        if (pattern.matches(text, request)) {
          return isPositive;
        }
      }
      return !isPositive;
    }
  }

  /**
   * A statement of the policy.
   *
   * @param conditions all must hold
   */
  public record Statement(
      String id,
      Effect effect,
      Principals principals,
      Selection actions,
      Selection resources,
      List<Condition> conditions) {
    public Statement {
      conditions = List.copyOf(conditions);
    }

    Match match(Caller caller, String action, String resource, ConditionValues request) {
      request.spend(STEPS_PER_STATEMENT);
      var match = principals.match(caller);
      // Most statements of large policies differ in the resource.
      return match != Match.NONE
              && resources.includes(resource, request)
              && actions.includes(action, request)
              && Condition.allHold(conditions, request, effect == Effect.DENY)
          ? match
          : Match.NONE;
    }

    private Statement withId(String other) {
      return new Statement(other, effect, principals, actions, resources, conditions);
    }

    private StatementResult explain(
        Caller caller, String action, String resource, ConditionValues request) {
      var mismatch =
          principals.match(caller) == Match.NONE
              ? Optional.of("Principal")
              : !actions.includes(action, request)
                  ? Optional.of("Action")
                  : !resources.includes(resource, request)
                      ? Optional.of("Resource")
                      : conditions.stream()
                          .filter(each -> !request.isUnknown(each.key()))
                          .filter(each -> !each.holds(request, effect == Effect.DENY))
                          .map(each -> "Condition " + each.label())
                          .findFirst();
      var open =
          conditions.stream()
              .filter(_ -> mismatch.isEmpty())
              .filter(each -> request.isUnknown(each.key()))
              .map(Condition::text)
              .toList();
      return new StatementResult(id, effect == Effect.DENY, mismatch, open);
    }
  }

  /**
   * Result of evaluating one statement, for explanations.
   *
   * @param statement its Sid or its number
   * @param mismatch the first element that does not match; empty if the statement applies
   * @param open conditions on unknown values of the request, which must hold, too
   */
  public record StatementResult(
      String statement, boolean isDeny, Optional<String> mismatch, List<String> open) {
    public StatementResult {
      open = List.copyOf(open);
    }

    /** A statement without conditions on unknown values. */
    public StatementResult(String statement, boolean isDeny, Optional<String> mismatch) {
      this(statement, isDeny, mismatch, List.of());
    }

    public boolean applies() {
      return mismatch.isEmpty() && open.isEmpty();
    }
  }

  /** Result of evaluating the policy for an access request. */
  public sealed interface Decision {
    /**
     * @param match the closest reference to the caller in a statement that allows access
     */
    record Allowed(Match match) implements Decision {}

    /**
     * A statement denies access.
     *
     * @param statement its Sid or its number
     */
    record ExplicitDeny(String statement) implements Decision {}

    /** No statement applies. */
    record ImplicitDeny() implements Decision {}
  }

  /**
   * Evaluates the policy. A statement that denies access overrides all that allow it, and so does
   * an evaluation that exceeds the {@link RequestBudget}.
   *
   * @param resource the ARN
   * @param request the values of condition keys and policy variables
   */
  public Decision evaluate(Caller caller, String action, String resource, ConditionValues request) {
    var counted = CountedValues.of(request, resource);
    var closest = Match.NONE;
    for (var statement : statements) {
      Match match;
      try {
        match = statement.match(caller, action, resource, counted);
      } catch (RequestBudget.ExceededException _) {
        // Any of the remaining statements might deny the request.
        return new Decision.ExplicitDeny(statement.id() + OVER_BUDGET);
      }
      if (match != Match.NONE && statement.effect() == Effect.DENY) {
        return new Decision.ExplicitDeny(statement.id());
      }
      closest = match.compareTo(closest) > 0 ? match : closest;
    }
    return closest == Match.NONE ? new Decision.ImplicitDeny() : new Decision.Allowed(closest);
  }

  /**
   * Returns true if a condition tests a key that begins with a prefix.
   *
   * @param keyPrefix in lower case
   */
  public boolean tests(String keyPrefix) {
    for (var statement : statements) {
      for (var condition : statement.conditions()) {
        if (condition.key().startsWith(keyPrefix)) {
          return true;
        }
      }
    }
    return false;
  }

  /** Returns this policy as if each condition of an Allow held, and none of a Deny. */
  public Policy atItsWidest() {
    return new Policy(
        statements.stream()
            .filter(each -> each.effect == Effect.ALLOW || each.conditions.isEmpty())
            .map(each ->
                new Statement(
                    each.id, each.effect, each.principals, each.actions, each.resources, List.of()))
            .toList());
  }

  /** Returns a policy with the statements of both. */
  public Policy and(Policy other) {
    return new Policy(Stream.concat(statements.stream(), other.statements.stream()).toList());
  }

  /** Returns the policy with a text before the id of each statement, for explanations. */
  public Policy withLabel(String label) {
    return new Policy(
        statements.stream().map(each -> each.withId(label + " " + each.id())).toList());
  }

  /** Returns true if each statement denies something to everyone. */
  public boolean onlyDeniesEveryone() {
    return statements.stream()
        .allMatch(each ->
            each.effect() == Effect.DENY && each.principals() instanceof Principals.Everyone);
  }

  /** Returns the policy without the statements that allow something to everyone. */
  public Policy withoutPublicAccess() {
    return new Policy(
        statements.stream()
            .filter(statement ->
                statement.effect() == Effect.DENY
                    || !(statement.principals() instanceof Principals.Everyone))
            .toList());
  }

  /** Returns for each statement whether it applies to an access request, and why not. */
  public List<StatementResult> explain(
      Caller caller, String action, String resource, ConditionValues request) {
    var counted = CountedValues.of(request, resource);
    var results = new ArrayList<StatementResult>();
    for (var statement : statements) {
      try {
        counted.spend(STEPS_PER_EXPLANATION);
        results.add(statement.explain(caller, action, resource, counted));
      } catch (RequestBudget.ExceededException _) {
        results.add(new StatementResult(statement.id() + OVER_BUDGET, true, Optional.empty()));
        break;
      }
    }
    return List.copyOf(results);
  }

  /** The values of a request, with the budget on which the evaluation of a policy draws. */
  private record CountedValues(ConditionValues values, RequestBudget budget)
      implements ConditionValues {
    /**
     * One request may need a thousand decisions. So each adds what a policy of the largest size
     * needs for ordinary conditions, and to pass over the resource once for each of its patterns.
     */
    static CountedValues of(ConditionValues values, String resource) {
      var budget = RequestBudget.current();
      budget.allowMatching(50_000 + 1_024L * resource.length());
      return new CountedValues(values, budget);
    }

    @Override
    public List<String> of(String key) {
      return values.of(key);
    }

    @Override
    public boolean isUnknown(String key) {
      return values.isUnknown(key);
    }

    @Override
    public boolean assume(Assumption assumption) {
      return values.assume(assumption);
    }

    @Override
    public void spend(long steps) {
      budget.spendOnMatching(steps);
    }
  }

  /**
   * Returns true if the policy is public: a statement allows access to everyone, and no condition
   * limits it to fixed callers or networks.
   */
  public boolean isPublic() {
    return statements.stream()
        .anyMatch(statement ->
            statement.effect() == Effect.ALLOW
                && statement.principals() instanceof Principals.Everyone
                && statement.conditions().stream().noneMatch(Condition::limitsCallers));
  }

  /**
   * Checks that a bucket policy refers to existing principals and to this bucket only, that each
   * action applies to a resource, and that each condition applies to each action.
   *
   * @param exists returns true for the names of existing accounts, users and roles
   * @param hasKey returns true if requests for an action have a condition key, in lower case
   * @throws S3Exception {@code MalformedPolicy}
   */
  public void validate(
      String bucket, Predicate<String> exists, BiPredicate<String, String> hasKey) {
    validatePrincipals(exists);
    // Each action of a statement is combined with each of its conditions.
    var budget = RequestBudget.current();
    var answers = new HashMap<String, Map<String, Boolean>>();
    BiPredicate<String, String> remembered =
        (action, key) -> {
          budget.spend(10);
          return answers
              .computeIfAbsent(key, _ -> new HashMap<>())
              .computeIfAbsent(
                  action,
                  _ -> {
                    budget.spend(STEPS_PER_LOOK_UP);
                    return hasKey.test(action, key);
                  });
        };
    for (var statement : statements) {
      budget.spend(STEPS_PER_LOOK_UP * statement.actions().patterns().size());
      for (var resource : statement.resources().patterns()) {
        if (!isIn(bucket, resource.source())) {
          throw S3Error.MALFORMED_POLICY
              .because("Policy has invalid resource")
              .with("Detail", resource.source());
        }
      }
      checkActions(bucket, statement, remembered);
    }
  }

  /** Returns true for a bucket policy that gateways below feature level 4 cannot read. */
  public boolean needsLevelFour() {
    return statements.stream()
        .flatMap(statement -> statement.actions().patterns().stream())
        .anyMatch(action -> S3Actions.isSinceLevelFour(action.widest()::matches));
  }

  /**
   * Checks that the policy refers to existing principals.
   *
   * @throws S3Exception {@code MalformedPolicy}
   */
  public void validatePrincipals(Predicate<String> exists) {
    for (var statement : statements) {
      var names =
          switch (statement.principals()) {
            case Principals.Everyone() -> Set.<String>of();
            case Principals.These(var these) -> these;
            case Principals.Except(var others) -> others;
          };
      for (var name : names) {
        if (!SERVICES.contains(name) && !exists.test(name)) {
          throw PolicyFormat.invalidPrincipal(name);
        }
      }
    }
  }

  /**
   * Returns true if a resource is in the bucket. MinIO also takes wildcards for everything, which
   * can only mean this bucket.
   */
  private static boolean isIn(String bucket, String resource) {
    var arn = ARN + bucket;
    return resource.equals(arn)
        || resource.equals(arn + "*")
        || resource.startsWith(arn + "/")
        || resource.equals("*")
        || resource.equals(ARN + "*");
  }

  /** Refuses actions that apply to none of the statement's resources and thus have no effect. */
  private static void checkActions(
      String bucket, Statement statement, BiPredicate<String, String> hasKey) {
    if (!statement.actions().isPositive() || !statement.resources().isPositive()) {
      return;
    }
    var arn = ARN + bucket;
    var resources = statement.resources().patterns().stream().map(PolicyText::widest).toList();
    boolean bucketItself = resources.stream().anyMatch(pattern -> pattern.matches(arn));
    boolean objects = resources.stream().anyMatch(pattern -> pattern.mayStartWith(arn + "/"));
    var checked = new HashSet<String>();
    for (var action : statement.actions().patterns()) {
      if (!checked.add(action.source())) {
        continue;
      }
      var pattern = action.widest();
      var selected =
          Stream.concat(
                  bucketItself ? S3Actions.BUCKET.stream() : Stream.of(),
                  objects ? S3Actions.OBJECT.stream() : Stream.of())
              .filter(pattern::matches)
              .toList();
      if (selected.isEmpty() && S3Actions.isOfMinio(pattern::matches)) {
        continue;
      }
      if (selected.isEmpty()) {
        throw S3Error.MALFORMED_POLICY
            .because("Action does not apply to any resource(s) in statement")
            .with("Detail", action.source());
      }
      for (var condition : statement.conditions()) {
        if (selected.stream().noneMatch(each -> hasKey.test(each, condition.key()))) {
          throw S3Error.MALFORMED_POLICY
              .because(
                  "Conditions do not apply to combination of actions and resources in statement")
              .with("Detail", action.source() + " has no " + condition.key());
        }
      }
    }
  }

  /** Returns true if a statement allows an action on some resource, under some condition. */
  boolean mayAllow(String action) {
    return statements.stream()
        .anyMatch(each ->
            each.effect() == Effect.ALLOW && each.actions().includes(action, ConditionValues.NONE));
  }
}
