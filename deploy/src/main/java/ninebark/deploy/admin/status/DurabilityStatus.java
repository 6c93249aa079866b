package ninebark.deploy.admin.status;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import ninebark.erasure.durability.Nines;

/**
 * The part of the computed durability that {@code status} shows.
 *
 * @param rebuildTime the time in which the slowest drive would be rebuilt
 * @param figures empty if STANDARD is not stored on the disks
 */
public record DurabilityStatus(
    Duration rebuildTime, List<Shortfall> belowGoal, Optional<Figures> figures) {
  static final DurabilityStatus OK =
      new DurabilityStatus(Duration.ZERO, List.of(), Optional.empty());

  /**
   * The nines of the storage class STANDARD, for its data as it is stored now.
   *
   * @param nines against failing drives
   * @param ninesWithAzLoss if AZs can be destroyed too; a single server is one AZ
   * @param advice the way to raise the latter, if it is below the goal
   * @param drives lines on the drives that were counted, and on what was assumed about them
   */
  public record Figures(
      double nines, double ninesWithAzLoss, Optional<String> advice, Optional<String> drives) {}

  /**
   * Storage classes that are below their goal even if no shard is missing, and the cheapest way up.
   */
  public record Shortfall(String classes, Nines nines, Nines goal, String advice) {}
}
