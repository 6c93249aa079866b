package ninebark.gateway.access.policy;

import java.util.List;
import java.util.Set;

/**
 * One condition of a statement: an operator, a key and the values for it. Immutable.
 *
 * @see <a
 *     href="https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_condition_operators.html">
 *     Condition operators</a>
 */
sealed interface Condition {
  /**
   * Evaluates the condition.
   *
   * @param ifUndecidable the result if the request's values do not have the operator's type. It is
   *     true for statements that deny and false for those that allow, so that access is denied.
   */
  boolean holds(ConditionValues request, boolean ifUndecidable);

  /** Evaluates the condition, or assumes a result if the request's value is unknown. */
  default boolean isMet(ConditionValues request, boolean ifUndecidable) {
    if (request.isUnknown(key())) {
      var assumption = assumption();
      request.spend(100L + assumption.ifTrue().length());
      return request.assume(assumption) != isNegation();
    }
    return holds(request, ifUndecidable);
  }

  /** Returns the condition key in lower case. */
  String key();

  /** Returns the condition in words, or the opposite if it is a negation. */
  Assumption assumption();

  /** Returns true if the condition holds when its {@link #assumption} does not. */
  boolean isNegation();

  /** Returns the condition in words. */
  default String text() {
    return assumption().text(!isNegation());
  }

  /** Returns the operator and the key, for explanations. */
  String label();

  /** Returns true if the condition limits a statement for everyone to fixed callers. */
  boolean limitsCallers();

  /**
   * The operator {@code Null}.
   *
   * @param absent true if the key must be absent, false if it must be present; both may occur
   */
  record Presence(String key, Set<Boolean> absent) implements Condition {
    @Override
    public boolean holds(ConditionValues request, boolean ifUndecidable) {
      return absent.contains(request.of(key).isEmpty());
    }

    @Override
    public Assumption assumption() {
      var name = ConditionKeyNames.find(key).orElse(key);
      return absent.size() > 1
          ? new Assumption(name + " has any value", name + " has no value")
          : new Assumption(name + " is present", name + " is absent");
    }

    @Override
    public boolean isNegation() {
      return absent.equals(Set.of(true));
    }

    @Override
    public String label() {
      return "Null " + key;
    }

    @Override
    public boolean limitsCallers() {
      return false;
    }
  }

  /** The number of the key's values that must satisfy the operator. */
  enum Quantifier {
    /** The key has one value. */
    SINGLE,
    /** {@code ForAllValues}. */
    ALL,
    /** {@code ForAnyValue}. */
    ANY
  }

  /**
   * An operator that compares values.
   *
   * @param operator its name in the policy
   * @param key in lower case
   * @param isNegated true for operators such as {@code StringNotEquals}
   * @param ifExists true if the condition holds for requests without the key
   * @param values as in the policy
   */
  record Test(
      String operator,
      String key,
      Quantifier quantifier,
      Comparison comparison,
      boolean isNegated,
      boolean ifExists,
      List<String> values)
      implements Condition {
    /**
     * Keys with which a policy for everyone is not public.
     *
     * @see <a
     *     href="https://docs.aws.amazon.com/AmazonS3/latest/userguide/access-control-block-public-access.html#access-control-block-public-access-policy-status">
     *     The meaning of "public"</a>
     */
    private static final Set<String> CALLER_KEYS =
        Set.of("aws:principalarn", "aws:principalaccount", "aws:principalorgid", "aws:userid");

    @Override
    public boolean holds(ConditionValues request, boolean ifUndecidable) {
      var values = request.of(key);
      if (values.isEmpty()) {
        return ifExists
            || switch (quantifier) {
              case SINGLE -> isNegated;
              case ALL -> true;
              case ANY -> false;
            };
      }
      int satisfied = 0;
      for (var value : values) {
        // Parsing the value, and comparing it with each number, date or address.
        request.spend(8L * (value.length() + this.values.size()));
        switch (comparison.compare(value, request)) {
          case MATCH -> satisfied += isNegated ? 0 : 1;
          case MISMATCH -> satisfied += isNegated ? 1 : 0;
          case WRONG_TYPE -> {
            return ifUndecidable;
          }
        }
      }
      return switch (quantifier) {
        case SINGLE -> values.size() == 1 ? satisfied == 1 : ifUndecidable;
        case ALL -> satisfied == values.size();
        case ANY -> satisfied > 0;
      };
    }

    @Override
    public Assumption assumption() {
      var name = ConditionKeyNames.find(key).orElse(key);
      var subject =
          switch (quantifier) {
            case SINGLE -> name;
            case ALL -> "each value of " + name;
            case ANY -> "a value of " + name;
          };
      var given = String.join(" or ", values);
      var positive = subject + " is " + relation() + given;
      var negative = subject + " is not " + relation() + given;
      // Requests without the key satisfy negations anyway.
      var orAbsent = ifExists && !isNegated ? ", or absent" : "";
      return quantifier != Quantifier.SINGLE && isNegated
          ? new Assumption(negative, "not: " + negative)
          : new Assumption(positive + orAbsent, negative);
    }

    @Override
    public boolean isNegation() {
      return quantifier == Quantifier.SINGLE && isNegated;
    }

    /** Returns the words between "is" and the values. */
    private String relation() {
      return switch (comparison) {
        case Comparison.Addresses _ -> "in ";
        case Comparison.Arns _ -> "like ";
        case Comparison.Strings _ when operator.contains("Like") -> "like ";
        case Comparison.Numbers _, Comparison.Dates _ -> {
          boolean less = operator.contains("LessThan");
          if (!less && !operator.contains("GreaterThan")) {
            yield "";
          }
          var bound =
              comparison instanceof Comparison.Dates
                  ? less ? "before " : "after "
                  : less ? "below " : "above ";
          yield operator.contains("ThanEquals") ? "equal to or " + bound : bound;
        }
        case Comparison.Strings _, Comparison.Booleans _, Comparison.Binaries _ -> "";
      };
    }

    @Override
    public String label() {
      return operator + " " + key;
    }

    @Override
    public boolean limitsCallers() {
      if (isNegated || ifExists || quantifier == Quantifier.ALL || !comparison.isFixed()) {
        return false;
      }
      // All clients without credentials have the user id "anonymous".
      return comparison instanceof Comparison.Addresses
          ? key.equals("aws:sourceip")
          : CALLER_KEYS.contains(key) && values.stream().noneMatch("anonymous"::equalsIgnoreCase);
    }
  }

  /** Returns true if all conditions hold. */
  static boolean allHold(
      List<Condition> conditions, ConditionValues request, boolean ifUndecidable) {
    for (var condition : conditions) {
      if (!condition.isMet(request, ifUndecidable)) {
        return false;
      }
    }
    return true;
  }
}
