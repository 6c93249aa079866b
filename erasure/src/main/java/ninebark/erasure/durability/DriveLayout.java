package ninebark.erasure.durability;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * The shards of an MDS code on drives that may hold several of them, and may fail at different
 * rates.
 *
 * <p>A drive is missing with the odds {@code rate * repair time}. The product of the polynomials
 * {@code 1 + odds * x^shards} of all drives therefore has the weight of each number of missing
 * shards as its coefficients. The loss is the rate at which a further drive fails and leaves too
 * few shards, or too few sound ones. This is slightly cautious, because it begins with a store in
 * use rather than a complete one.
 *
 * @param spareShards the shards that may be lost; negative if the data is lost already
 */
public record DriveLayout(List<Holder> holders, int spareShards) {
  public record Holder(int shardCount, FailureRate failures) {}

  /** Sorts the holders, so that layouts of the same shape are equal. */
  public DriveLayout {
    holders =
        holders.stream()
            .sorted(
                Comparator.comparingInt(Holder::shardCount)
                    .thenComparingDouble(holder -> holder.failures.perYear()))
            .toList();
  }

  /** Returns the layout with a drive for each shard. */
  public static DriveLayout apart(int shardCount, int spareShards, FailureRate failures) {
    return new DriveLayout(Collections.nCopies(shardCount, new Holder(1, failures)), spareShards);
  }

  /** Returns true if each shard has a drive of its own, and all fail at this rate. */
  public boolean isApart(FailureRate failures) {
    return holders.stream().allMatch(new Holder(1, failures)::equals);
  }

  /** Returns how often per year any of so many stripes on these drives is lost. */
  public double lossesPerYear(Duration repair, LatentCorruption latent, double stripes) {
    if (spareShards < 0) {
      return Double.POSITIVE_INFINITY;
    }
    int n = holders.stream().mapToInt(Holder::shardCount).sum();
    var rate = holders.getFirst().failures;
    if (isApart(rate)) {
      var assumptions =
          Assumptions.of(
                  Redundancy.rs(n - spareShards, spareShards), rate, new RepairTime.Given(repair))
              .withLatent(latent)
              .withFleet(new Fleet(stripes, 1, 1));
      return Claim.of(assumptions, new ExactChain()).lossEventsPerYear();
    }
    double years = JulianYear.yearsIn(repair);
    double corruptions = latent.perShard().perYear();
    double bad = -Math.expm1(-corruptions * JulianYear.yearsIn(latent.exposure()));
    double badInRebuild =
        -Math.expm1(-corruptions * JulianYear.yearsIn(latent.exposure().plus(repair)));
    double losses = 0;
    for (var last : holders) {
      var others = new ArrayList<>(holders);
      others.remove(last);
      var weights = weights(others, years);
      for (int before = 0; before <= spareShards; before++) {
        int missing = before + last.shardCount;
        double ofStripe =
            missing > spareShards
                ? 1
                : Combinatorics.binomialTail(n - missing, spareShards - missing + 1, badInRebuild);
        losses +=
            last.failures.perYear()
                * weights[before]
                * Combinatorics.atLeastOnce(ofStripe, stripes);
      }
    }
    return losses / Arrays.stream(weights(holders, years)).sum()
        + stripes * n * corruptions * Combinatorics.binomial(n - 1, spareShards, bad);
  }

  /** Returns the weight of each number of missing shards that is not fatal. */
  private double[] weights(List<Holder> drives, double repairYears) {
    var weights = new double[spareShards + 1];
    weights[0] = 1;
    for (var drive : drives) {
      for (int missing = spareShards; missing >= drive.shardCount; missing--) {
        weights[missing] +=
            weights[missing - drive.shardCount] * drive.failures.perYear() * repairYears;
      }
    }
    return weights;
  }
}
