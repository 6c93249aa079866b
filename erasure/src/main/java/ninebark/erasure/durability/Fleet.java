package ninebark.erasure.durability;

import java.util.OptionalInt;

/**
 * The stored data and its placement groups. Stripes of one group share their disks, so failed disks
 * destroy them together, whereas corruption and read errors strike single stripes.
 *
 * <p>Source: Greenan, Plank and Wylie, "Mean time to meaningless", HotStorage 2010.
 *
 * @param driveCount the drives among which each group has chosen at random; empty if no two groups
 *     share a drive
 */
public record Fleet(
    double objectCount, double stripesPerObject, double groupCount, OptionalInt driveCount) {
  public Fleet(double objectCount, double stripesPerObject, double groupCount) {
    this(objectCount, stripesPerObject, groupCount, OptionalInt.empty());
  }

  public Fleet {
    if (!(objectCount >= 1 && stripesPerObject >= 1 && groupCount >= 1)
        || Double.isInfinite(objectCount * stripesPerObject * groupCount)) {
      throw new IllegalArgumentException(
          "objects, stripes per object and placement groups: found %s, %s and %s, expected at least 1 of each"
              .formatted(objectCount, stripesPerObject, groupCount));
    }
  }

  public double stripeCount() {
    return objectCount * stripesPerObject;
  }

  /** Returns the mean number of stripes in a group that holds any. */
  public double stripesPerGroup() {
    return stripeCount() / groupsInUse();
  }

  /** Returns the expected number of groups that hold any stripe. */
  public double groupsInUse() {
    return groupsHolding(stripeCount(), groupCount);
  }

  /**
   * Returns the expected number of groups that hold at least one of the stripes, if each stripe
   * lies in a random group: {@code G (1 - (1 - 1/G)^stripes)}.
   */
  public static double groupsHolding(double stripes, double groups) {
    return stripes == 1 ? 1 : groups * Combinatorics.atLeastOnce(1 / groups, stripes);
  }
}
