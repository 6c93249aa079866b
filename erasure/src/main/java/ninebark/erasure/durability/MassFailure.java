package ninebark.erasure.durability;

/**
 * An event that permanently destroys random nodes at the same time, for example a power failure
 * after which some never start.
 */
public record MassFailure(FailureRate events, int deadNodes, PlacementGroups groups) {
  public MassFailure {
    if (deadNodes < 0 || deadNodes > groups.nodeCount()) {
      throw new IllegalArgumentException(
          "lost nodes must be 0 to " + groups.nodeCount() + " of the fleet, found " + deadNodes);
    }
  }

  /** Returns the yearly loss of one stripe, which does not depend on the number of groups. */
  public double perStripeAndYear(Redundancy redundancy) {
    return events.perYear() * groups.groupLost(redundancy, deadNodes);
  }

  /** Returns the yearly rate of the events that destroy at least one of so many groups. */
  double perYear(Redundancy redundancy, double groupCount) {
    return events.perYear()
        * Combinatorics.atLeastOnce(groups.groupLost(redundancy, deadNodes), groupCount);
  }

  /**
   * Returns the yearly probability that any group of the fleet is lost, which grows with the number
   * of groups.
   */
  public double anyPerYear(Redundancy redundancy) {
    return Nines.probabilityWithinAYear(perYear(redundancy, groups.groupCount()));
  }
}
