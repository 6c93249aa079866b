package ninebark.deploy.sizing;

import java.util.Optional;
import ninebark.deploy.durability.PlannedDurability;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.ClusterPlan;
import ninebark.deploy.setup.plan.Planning;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.planner.GroupBytes;
import ninebark.storagenode.planner.MissingTime;
import ninebark.storagenode.planner.StoreShape;
import ninebark.storagenode.units.Amounts;

/**
 * The class STANDARD before and after a change of drives or machines. A side is empty if its disks
 * are too few for its codes, as after failures.
 *
 * @param reencodedBytes the data that gets other codes
 * @param lostProtection the failures that some class no longer survives afterwards
 */
public record ChangePreview(
    Optional<Side> before,
    Optional<Side> after,
    long reencodedBytes,
    Optional<String> lostProtection) {
  /**
   * @param usableBytes the objects that the empty store holds
   * @param codes a sentence on the codes and on what may fail
   * @param nines against failing drives, when they are full
   * @param ninesWithParts the same if all data comes in short parts; empty if that is no less
   */
  public record Side(
      long usableBytes, String codes, String nines, Optional<String> ninesWithParts) {
    static Optional<Side> of(StoreShape shape, NinebarkConfig config) {
      return ClusterPlan.Standard.of(shape).map(store -> of(shape, store, config));
    }

    private static Side of(StoreShape shape, ClusterPlan.Standard store, NinebarkConfig config) {
      double shardBytes = MissingTime.PART_BYTES / shape.standard().longTerm().scheme().k();
      var nines = PlannedDurability.ofFullDrives(store, config).nines().toString();
      var withParts = PlannedDurability.ofFullDrives(store, config, shardBytes).nines().toString();
      return new Side(
          shape.usableBytes(),
          ClusterPlan.description(store, store.map().domains().isSingleServer()),
          nines,
          Optional.of(withParts).filter(lower -> !lower.equals(nines)));
    }

    public String text(String label) {
      return "%-8s%s of usable space, and %s nines with full drives%s.%n        %s%n"
          .formatted(
              label,
              Amounts.bytes(usableBytes),
              nines,
              ninesWithParts.map(" (%s with parts of 8 MiB)"::formatted).orElse(""),
              codes);
    }
  }

  public static ChangePreview of(
      Planning planning, ClusterMap now, ClusterMap next, GroupBytes stored) {
    var planner = planning.planner();
    var before = planner.shape(now);
    var after = planner.shape(next);
    return new ChangePreview(
        Side.of(before, planning.config()),
        Side.of(after, planning.config()),
        after.reencodedBytes(stored),
        after.lostProtection(before));
  }

  /**
   * Says how much less the store holds afterwards. Sizes are rounded, so a hundredth does not
   * count.
   */
  public Optional<String> lostSpace() {
    return before.flatMap(
        was ->
            after
                .filter(now -> now.usableBytes < was.usableBytes - was.usableBytes / 100)
                .map(
                    now ->
                        "the usable space would fall from %s to %s"
                            .formatted(
                                Amounts.bytes(was.usableBytes), Amounts.bytes(now.usableBytes))));
  }

  public String text() {
    return before.map(side -> side.text("Before:")).orElse("")
        + after.map(side -> side.text("After:")).orElse("")
        + lostProtection.map("WARNING: %s.%n"::formatted).orElse("")
        + (reencodedBytes > 0
            ? "%s of data will be re-encoded.%n".formatted(Amounts.bytes(reencodedBytes))
            : "");
  }
}
