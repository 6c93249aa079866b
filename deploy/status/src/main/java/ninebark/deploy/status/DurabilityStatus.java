package ninebark.deploy.status;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import ninebark.erasure.Scheme;
import ninebark.erasure.durability.Nines;
import ninebark.storagenode.planner.StorePlanner;

/**
 * The part of the computed durability that {@code status} shows.
 *
 * @param rebuildTime the time in which the slowest drive would be rebuilt
 * @param figures empty if STANDARD is not stored on the disks
 * @param earlierSchemes the codes that no storage class uses any more, but that hold data
 * @param offer the reason why the owner may want other codes
 */
public record DurabilityStatus(
    Duration rebuildTime,
    List<Shortfall> belowGoal,
    Optional<Figures> figures,
    Set<Scheme> earlierSchemes,
    Optional<StorePlanner.Offer> offer) {
  static final DurabilityStatus OK =
      new DurabilityStatus(Duration.ZERO, List.of(), Optional.empty(), Set.of(), Optional.empty());

  /**
   * The nines of the storage class STANDARD, for its data as it is stored now.
   *
   * @param nines against failing drives
   * @param ninesWithAzLoss if AZs can be destroyed too; a single server is one AZ
   * @param advice the way to raise the latter, if it is below the goal
   * @param drives lines on the drives that were counted, and on what was assumed about them
   * @param assumedRebuildRate in bytes per second; empty if the store has measured a rebuild, or
   *     has only one drive
   */
  public record Figures(
      double nines,
      double ninesWithAzLoss,
      Optional<String> advice,
      Optional<String> drives,
      Optional<Long> assumedRebuildRate) {}

  /**
   * Storage classes that are below their goal even if no shard is missing, and the cheapest way up.
   */
  public record Shortfall(String classes, Nines nines, Nines goal, String advice) {}

  public DurabilityStatus withOffer(Optional<StorePlanner.Offer> other) {
    return new DurabilityStatus(rebuildTime, belowGoal, figures, earlierSchemes, other);
  }
}
