package ninebark.deploy.setup.config;

import java.time.Duration;
import java.util.Map;
import ninebark.gateway.s3.backend.StorageClasses;

/**
 * Goals and assumptions of the computed durability.
 *
 * @param assumedAfrPercent annual failure rate of disks, until the store has measured its own
 * @param replacementTime time from the failure of a drive until a new one is in its place
 * @param goalNines nines of durability per stripe and year that a storage class should have
 */
public record DurabilityConfig(
    double assumedAfrPercent, Duration replacementTime, Map<String, Double> goalNines) {
  private static final double ELEVEN_NINES = 11;

  public static final DurabilityConfig DEFAULT =
      new DurabilityConfig(1.6, Duration.ofDays(1), Map.of(StorageClasses.STANDARD, ELEVEN_NINES));

  public DurabilityConfig {
    if (!(assumedAfrPercent > 0) || assumedAfrPercent > 10_000) {
      throw new IllegalArgumentException(
          "assumed-afr-percent: found " + assumedAfrPercent + ", expected more than 0 to 10000");
    }
    if (replacementTime.isNegative()) {
      throw new IllegalArgumentException("replacement-time: expected 0 s or more");
    }
    goalNines.forEach(
        (name, nines) -> {
          if (!(nines > 0) || nines > 20) {
            throw new IllegalArgumentException(
                "goal-nines." + name + ": found " + nines + ", expected more than 0 to 20");
          }
        });
    goalNines = Map.copyOf(goalNines);
  }

  /** Returns the goal of a storage class, which is that of STANDARD unless it has its own. */
  public double goal(String storageClass) {
    return goalNines.getOrDefault(
        storageClass, goalNines.getOrDefault(StorageClasses.STANDARD, ELEVEN_NINES));
  }

  public DurabilityConfig withReplacementTime(Duration other) {
    return new DurabilityConfig(assumedAfrPercent, other, goalNines);
  }
}
