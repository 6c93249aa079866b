package ninebark.storagenode.planner;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * Goals and assumptions of the computed durability.
 *
 * @param assumedAfrPercent annual failure rate of disks, until the store has measured its own
 * @param replacementTime time from the failure of a drive until a new one is in its place
 * @param goalNines nines of durability per stripe and year that a storage class should have
 * @param parity parity shards that a storage class should have instead of a goal. Once the store
 *     has taken this choice, its cluster map remembers it
 * @param survivesAzAndDisk true if the codes of a cluster must survive the loss of an AZ and one
 *     more disk; empty to let the store decide
 * @param linkGbitPerSecond speed of each storage node's link, which limits a rebuild
 */
public record DurabilityConfig(
    double assumedAfrPercent,
    Duration replacementTime,
    Map<String, Double> goalNines,
    Map<String, Integer> parity,
    Optional<Boolean> survivesAzAndDisk,
    double linkGbitPerSecond) {
  static final double ELEVEN_NINES = 11;

  public static final DurabilityConfig DEFAULT =
      new DurabilityConfig(
          1.6,
          Duration.ofDays(1),
          Map.of(StorageClassConfig.STANDARD, ELEVEN_NINES),
          Map.of(),
          Optional.empty(),
          10);

  public DurabilityConfig {
    if (!(linkGbitPerSecond > 0) || !Double.isFinite(linkGbitPerSecond)) {
      throw new IllegalArgumentException(
          "link-gbit-per-second: found " + linkGbitPerSecond + ", expected more than 0");
    }
    if (!(assumedAfrPercent > 0) || assumedAfrPercent > 10_000) {
      throw new IllegalArgumentException(
          "assumed-afr-percent: found " + assumedAfrPercent + ", expected more than 0 to 10000");
    }
    if (replacementTime.isNegative()) {
      throw new IllegalArgumentException("replacement-time: expected 0 s or more");
    }
    goalNines.forEach((name, nines) -> {
      if (!(nines > 0) || nines > 20) {
        throw new IllegalArgumentException(
            "goal-nines." + name + ": found " + nines + ", expected more than 0 to 20");
      }
    });
    parity.forEach((name, count) -> {
      if (count < 1 || count > StorageClassConfig.MAX_M) {
        throw new IllegalArgumentException(
            "parity.%s: found %d, expected 1 to %d"
                .formatted(name, count, StorageClassConfig.MAX_M));
      }
    });
    goalNines = Map.copyOf(goalNines);
    parity = Map.copyOf(parity);
  }

  /** Returns the goal of a storage class, which is that of STANDARD unless it has its own. */
  public double goal(String storageClass) {
    return goalNines.getOrDefault(
        storageClass, goalNines.getOrDefault(StorageClassConfig.STANDARD, ELEVEN_NINES));
  }

  public DurabilityConfig withReplacementTime(Duration other) {
    return new DurabilityConfig(
        assumedAfrPercent, other, goalNines, parity, survivesAzAndDisk, linkGbitPerSecond);
  }

  public DurabilityConfig withSurvivesAzAndDisk(boolean other) {
    return new DurabilityConfig(
        assumedAfrPercent,
        replacementTime,
        goalNines,
        parity,
        Optional.of(other),
        linkGbitPerSecond);
  }

  public DurabilityConfig withLinkGbitPerSecond(double other) {
    return new DurabilityConfig(
        assumedAfrPercent, replacementTime, goalNines, parity, survivesAzAndDisk, other);
  }

  public DurabilityConfig withParity(Map<String, Integer> other) {
    return new DurabilityConfig(
        assumedAfrPercent, replacementTime, goalNines, other, survivesAzAndDisk, linkGbitPerSecond);
  }
}
