package ninebark.deploy.setup.config;

import java.util.Map;

/**
 * Goals and assumptions of the computed durability.
 *
 * @param assumedAfrPercent annual failure rate of disks, until the store has measured its own
 * @param goalNines nines of durability per stripe and year that a storage class must have; below
 *     them there is a warning
 */
public record DurabilityConfig(double assumedAfrPercent, Map<String, Double> goalNines) {
  public static final DurabilityConfig DEFAULT = new DurabilityConfig(1.6, Map.of("STANDARD", 9.0));

  public DurabilityConfig {
    if (!(assumedAfrPercent > 0) || assumedAfrPercent > 10_000) {
      throw new IllegalArgumentException(
          "assumed-afr-percent: found " + assumedAfrPercent + ", expected more than 0 to 10000");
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
}
