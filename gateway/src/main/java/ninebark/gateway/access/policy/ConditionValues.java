package ninebark.gateway.access.policy;

import java.util.List;

/** The condition keys of a request and their values. */
public interface ConditionValues {
  /** A request without condition keys. */
  ConditionValues NONE = key -> List.of();

  /**
   * Returns the values of a key. The list is empty if the request lacks the key.
   *
   * @param key the name in lower case, such as {@code aws:sourceip}
   */
  List<String> of(String key);

  /**
   * Returns true if the value of a key is unknown, because the request was not sent. Conditions on
   * it are assumed to hold or not to hold.
   *
   * @param key in lower case
   */
  default boolean isUnknown(String key) {
    return false;
  }

  /** Returns true to assume that a statement about an unknown value is true. */
  default boolean assume(Assumption assumption) {
    throw new IllegalStateException("all values are known: " + assumption);
  }

  /**
   * Counts steps of the evaluation. {@link Policy} lets that end an evaluation that is too long.
   */
  default void spend(long steps) {}
}
