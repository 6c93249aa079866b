package ninebark.deploy.admin.status;

import java.time.Duration;
import java.util.List;
import ninebark.erasure.durability.Nines;

/**
 * The part of the computed durability that {@code status} shows.
 *
 * @param rebuildTime the time in which the slowest drive would be rebuilt
 */
public record DurabilityStatus(Duration rebuildTime, List<Shortfall> belowGoal) {
  static final DurabilityStatus OK = new DurabilityStatus(Duration.ZERO, List.of());

  /**
   * Storage classes that are below their goal even if no shard is missing, and the cheapest way up.
   */
  public record Shortfall(String classes, Nines nines, Nines goal, String advice) {}
}
