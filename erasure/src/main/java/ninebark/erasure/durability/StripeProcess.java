package ninebark.erasure.durability;

import java.time.Duration;
import java.util.List;

/**
 * The random process of one stripe: its shards are lost independently at a constant rate, and are
 * repaired after some time. Every {@link Model} computes the yearly rate at which such a stripe
 * becomes undecodable. The shares of the strata, kinds of stripes in the fleet, sum to 1.
 */
public record StripeProcess(
    Redundancy redundancy, List<Stratum> strata, AssumedRepairOrder order, RepairSpread spread) {

  /** A share of the stripes whose shards are lost in the same ways and equally often. */
  public record Stratum(
      double share,
      FailureRate disks,
      Duration rebuild,
      LatentCorruption latent,
      ReadErrors readErrors) {
    /** Returns the rate at which a shard is lost, with its disk or by corruption. */
    public FailureRate loss() {
      return disks.plus(latent.perShard());
    }

    /**
     * Returns the one mean time to repair with which a shard is unusable for the same share of the
     * time as through all causes together.
     */
    public Duration timeToRepair() {
      return badWithin(0) == 0 || lossPerYear() == 0
          ? rebuild
          : JulianYear.ofYears((failedWithin(0) + badWithin(0)) / lossPerYear());
    }

    /** Returns about the probability that a disk is missing now or fails within so many years. */
    double failedWithin(double years) {
      return disks.perYear() * (JulianYear.yearsIn(rebuild) + years);
    }

    /** Returns the same for a shard that is corrupt or unreadable on a working disk. */
    double badWithin(double years) {
      return latent.perShard().perYear() * (JulianYear.yearsIn(latent.exposure()) + years)
          + readErrors.perShard();
    }

    double lossPerYear() {
      return loss().perYear();
    }

    double repairYears() {
      return JulianYear.yearsIn(timeToRepair());
    }
  }

  public StripeProcess {
    strata = List.copyOf(strata);
    double total = strata.stream().mapToDouble(Stratum::share).sum();
    if (Math.abs(total - 1) > 1e-9) {
      throw new IllegalArgumentException("the shares of the strata must sum to 1, found " + total);
    }
  }

  /** Returns a process with independent failures, identical stripes and parallel repairs. */
  public static StripeProcess of(Redundancy redundancy, FailureRate loss, Duration timeToRepair) {
    return new StripeProcess(
        redundancy,
        List.of(new Stratum(1, loss, timeToRepair, LatentCorruption.NONE, ReadErrors.NONE)),
        AssumedRepairOrder.PARALLEL,
        new RepairSpread.Exponential());
  }

  /** Returns the process of the stripes of one stratum. */
  StripeProcess only(Stratum it) {
    return new StripeProcess(
        redundancy,
        List.of(new Stratum(1, it.disks, it.rebuild, it.latent, it.readErrors)),
        order,
        spread);
  }

  public StripeProcess with(AssumedRepairOrder newOrder, RepairSpread newSpread) {
    return new StripeProcess(redundancy, strata, newOrder, newSpread);
  }
}
