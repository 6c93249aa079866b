package ninebark.erasure.durability;

import java.time.Duration;
import java.util.List;

/**
 * Destruction of whole AZs.
 *
 * @param perAz how often an AZ is destroyed
 * @param repair time until the shards of the AZ are restored elsewhere
 * @param urgentRepair time to repair a stripe that has lost further shards besides those of the AZ
 * @param priority whether the stripes with the least remaining redundancy are repaired first
 */
public record AzLoss(
    FailureRate perAz, Duration repair, Duration urgentRepair, RepairPriority priority) {
  /** The order of repairs after the loss of an AZ. */
  public enum RepairPriority {
    LEAST_REMAINING_REDUNDANCY_FIRST,
    FIRST_COME_FIRST_SERVED
  }

  public static final AzLoss NONE =
      new AzLoss(
          FailureRate.perYear(0),
          Duration.ofDays(7),
          Duration.ofHours(1),
          RepairPriority.LEAST_REMAINING_REDUNDANCY_FIRST);

  public AzLoss {
    if (repair.isNegative()
        || repair.isZero()
        || urgentRepair.isNegative()
        || urgentRepair.isZero()) {
      throw new IllegalArgumentException(
          "the repair of an AZ and the urgent repair must take more than zero, found %s and %s"
              .formatted(repair, urgentRepair));
    }
  }

  public boolean none() {
    return perAz.perYear() == 0;
  }

  /**
   * Returns the yearly loss of a stripe through the destruction of one AZ, followed by further
   * losses before the AZ is repaired.
   */
  public double oneAzPerYear(AzLayout layout, StripeProcess process) {
    return oneAzPerYear(layout, process, 1);
  }

  /** Returns the yearly rate of the AZ losses that destroy at least one of so many groups. */
  double oneAzPerYear(AzLayout layout, StripeProcess process, double groups) {
    double loss = 0;
    for (int az = 0; az < layout.azCount(); az++) {
      double fatal = 0;
      for (var stratum : process.strata()) {
        fatal += stratum.share() * fatalBeforeRepaired(layout, az, stratum);
      }
      loss += perAz.perYear() * Combinatorics.atLeastOnce(fatal, groups);
    }
    return loss;
  }

  /** Returns the probability that a stripe is lost before the AZ is repaired. */
  private double fatalBeforeRepaired(AzLayout layout, int az, StripeProcess.Stratum shards) {
    var redundancy = layout.redundancy();
    List<Integer> lost = layout.families().get(az);
    int remainingRedundancy = layout.remainingRedundancyWithout(az);
    if (remainingRedundancy < 0) {
      return 1;
    }
    double anyOrder = withoutPriority(redundancy, lost, shards);
    return switch (priority) {
      case FIRST_COME_FIRST_SERVED -> anyOrder;
      case LEAST_REMAINING_REDUNDANCY_FIRST ->
          Math.min(anyOrder, withPriority(redundancy, lost, remainingRedundancy, shards));
    };
  }

  /**
   * The probability without priority repair: nothing is restored before the whole AZ is repaired.
   * Counts all fatal patterns of shards that were missing when the AZ was lost, or are lost before
   * its repair ends.
   */
  private double withoutPriority(
      Redundancy redundancy, List<Integer> lost, StripeProcess.Stratum shards) {
    double years = JulianYear.yearsIn(repair) + shards.repairYears();
    return LossPatterns.undecodable(redundancy, lost, -Math.expm1(-shards.lossPerYear() * years));
  }

  /**
   * The leading term with priority repair, summed over the number of shards of a fatal set that
   * were already missing when the AZ was lost. If none was missing, the first may be lost at any
   * time during the repair of the AZ. Every other one must be lost while the previous ones wait for
   * their urgent repairs, which run in parallel. If the AZ loss leaves no redundancy, all its
   * stripes are equally urgent and priority has no effect.
   */
  private double withPriority(
      Redundancy redundancy,
      List<Integer> lost,
      int remainingRedundancy,
      StripeProcess.Stratum shards) {
    int fatal = remainingRedundancy + 1;
    double sets = redundancy.fatalPatterns(lost, fatal);
    double l = shards.lossPerYear();
    double missing = l * shards.repairYears();
    double urgent = l * JulianYear.yearsIn(urgentRepair);
    double chance = 0;
    for (int before = 0; before <= fatal; before++) {
      double ways = sets * Combinatorics.choose(fatal, before);
      double path = Math.pow(missing, before);
      for (int waiting = before; waiting < fatal; waiting++) {
        ways *= fatal - waiting;
        path *= waiting == 0 ? l * JulianYear.yearsIn(repair) : urgent / waiting;
      }
      chance += ways * path;
    }
    return chance;
  }

  /**
   * Returns the yearly loss through two AZs destroyed within one repair time: {@code z(z-1) lz^2
   * Taz} if any two are fatal.
   */
  public double twoAzsPerYear(AzLayout layout) {
    double fatalPairs = 0;
    for (int first = 0; first < layout.azCount(); first++) {
      for (int second = 0; second < layout.azCount(); second++) {
        // An AZ whose loss alone is fatal is counted in oneAzPerYear.
        if (first != second
            && layout.remainingRedundancyWithout(first) >= 0
            && layout.remainingRedundancyWithout(second) >= 0
            && !layout.survivesLossOf(first, second)) {
          fatalPairs++;
        }
      }
    }
    double lz = perAz.perYear();
    return fatalPairs * lz * -Math.expm1(-lz * JulianYear.yearsIn(repair));
  }
}
