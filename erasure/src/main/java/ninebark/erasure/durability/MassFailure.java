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
  public double perStripeAndYear(StripeProcess process) {
    return perYear(process, 1, 1);
  }

  /**
   * Returns the yearly rate of the events that destroy data in any of so many groups, each of which
   * has so many stripes. A group that survives the event can still lose data before its repair.
   */
  double perYear(StripeProcess process, double groupCount, double stripes) {
    var code = process.redundancy();
    int tolerance = code.tolerance();
    double loss = groups.groupLost(code, deadNodes);
    for (int dead = 1; dead <= Math.min(deadNodes, code.n() - code.k()); dead++) {
      double survived =
          groups.hypergeometric(code.n(), dead, deadNodes)
              * (1
                  - code.fatalPatterns(code.nothingLost(), dead)
                      / Combinatorics.choose(code.n(), dead));
      // This is cautious for an LRC, which survives some sets of that size.
      int fatal = Math.max(1, tolerance + 1 - dead);
      for (var stratum : process.strata()) {
        loss +=
            survived * stratum.share() * lossBeforeRepair(code.n() - dead, fatal, stratum, stripes);
      }
    }
    return events.perYear() * Combinatorics.atLeastOnce(loss, groupCount);
  }

  private double lossBeforeRepair(
      int alive, int fatal, StripeProcess.Stratum shards, double stripes) {
    double years = JulianYear.yearsIn(shards.rebuild());
    double failed = Math.min(1, shards.failedWithin(years));
    double bad = Math.min(1, shards.badWithin(years));
    double bySecondEvent =
        events.perYear()
            * years
            * groups.groupLost(Redundancy.rs(alive - fatal + 1, fatal - 1), deadNodes);
    return bySecondEvent
        + new GroupLoss.Weakened(alive, fatal, bad, disks -> Math.pow(failed, disks))
            .lossOfAny(
                Combinatorics.binomialTail(alive, fatal, Math.min(1, failed + bad)), stripes);
  }

  /**
   * Returns the yearly probability that any group of the fleet is lost at once, which grows with
   * the number of groups.
   */
  public double anyPerYear(Redundancy redundancy) {
    return Nines.probabilityWithinAYear(events.perYear() * groups.anyLost(redundancy, deadNodes));
  }
}
