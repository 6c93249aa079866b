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
    return oneAzPerYear(layout, process, 1, 1);
  }

  /**
   * Returns the yearly rate of the AZ losses that destroy data in any of so many groups, each of
   * which has so many stripes.
   */
  double oneAzPerYear(AzLayout layout, StripeProcess process, double groups, double stripes) {
    double loss = 0;
    for (int az = 0; az < layout.azCount(); az++) {
      double fatal = 0;
      for (var stratum : process.strata()) {
        fatal += stratum.share() * fatalBeforeRepaired(layout, az, stratum, stripes);
      }
      loss += perAz.perYear() * Combinatorics.atLeastOnce(fatal, groups);
    }
    return loss;
  }

  /** Returns the probability that any stripe of a group is lost before the AZ is repaired. */
  private double fatalBeforeRepaired(
      AzLayout layout, int az, StripeProcess.Stratum shards, double stripes) {
    var redundancy = layout.redundancy();
    List<Integer> lost = layout.families().get(az);
    int remainingRedundancy = layout.remainingRedundancyWithout(az);
    if (remainingRedundancy < 0) {
      return 1;
    }
    int fatal = remainingRedundancy + 1;
    var group =
        new GroupLoss.Weakened(
            redundancy.n() - layout.shardsPerAz().get(az),
            fatal,
            Math.min(1, shards.badWithin(JulianYear.yearsIn(repair))),
            disks -> failedTogether(disks, shards));
    double anyOrder = withoutPriority(redundancy, lost, shards);
    double lossOfOne =
        switch (priority) {
          case FIRST_COME_FIRST_SERVED -> anyOrder;
          // Priority shortens only the repair of failed disks, because a bad shard is still
          // unnoticed.
          case LEAST_REMAINING_REDUNDANCY_FIRST ->
              Math.min(anyOrder, redundancy.fatalPatterns(lost, fatal) * group.lossOfOneSet());
        };
    return group.lossOfAny(lossOfOne, stripes);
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
   * Returns the probability that so many given disks are missing together before the AZ is
   * repaired. With priority repair, it is summed over the number of them that were already missing
   * when the AZ was lost. If none was missing, the first may fail at any time during the repair of
   * the AZ. Every other disk must fail while the previous ones wait for their urgent repairs, which
   * run in parallel.
   */
  private double failedTogether(int disks, StripeProcess.Stratum shards) {
    double anyOrder = Math.pow(Math.min(1, shards.failedWithin(JulianYear.yearsIn(repair))), disks);
    if (priority == RepairPriority.FIRST_COME_FIRST_SERVED) {
      return anyOrder;
    }
    double chance = 0;
    double others = 1;
    double sets = 1;
    for (int before = disks; before >= 0; before--) {
      chance += sets * Math.pow(shards.failedWithin(0), before) * others;
      double years =
          before <= 1
              ? JulianYear.yearsIn(repair)
              : JulianYear.yearsIn(urgentRepair) / (before - 1);
      others *= (disks - before + 1) * shards.disks().perYear() * years;
      sets = sets * before / (disks - before + 1);
    }
    return chance < anyOrder ? chance : anyOrder;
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
