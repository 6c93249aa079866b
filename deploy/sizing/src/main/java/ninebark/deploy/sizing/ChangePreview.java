package ninebark.deploy.sizing;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import ninebark.deploy.durability.PlannedDurability;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.ClusterPlan;
import ninebark.deploy.setup.plan.Planning;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.placement.FaultTolerance;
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
 * @param reencodingSeconds the time that re-encoding takes at its full rate, without clients
 */
public record ChangePreview(
    Optional<Side> before,
    Optional<Side> after,
    long reencodedBytes,
    Optional<String> lostProtection,
    long reencodingSeconds) {
  /**
   * @param usableBytes the objects that the empty store holds
   * @param codes a sentence on the codes and on what may fail
   * @param nines against failing drives, when they are full
   * @param ninesWithParts the same if all data comes in short parts; empty if that is no less
   */
  public record Side(
      long usableBytes, String codes, String nines, Optional<String> ninesWithParts) {
    /**
     * @param voterAzs the AZ of each voter of the index; empty if that is unknown
     */
    static Optional<Side> of(StoreShape shape, NinebarkConfig config, List<String> voterAzs) {
      return ClusterPlan.Standard.of(shape).map(store -> of(shape, store, config, voterAzs));
    }

    private static Side of(
        StoreShape shape,
        ClusterPlan.Standard store,
        NinebarkConfig config,
        List<String> voterAzs) {
      double shardBytes = MissingTime.PART_BYTES / shape.standard().longTerm().scheme().k();
      var nines = PlannedDurability.ofFullDrives(store, config).nines().toString();
      var withParts = PlannedDurability.ofFullDrives(store, config, shardBytes).nines().toString();
      return new Side(
          shape.usableBytes(),
          codes(shape, store, voterAzs),
          nines,
          Optional.of(withParts).filter(lower -> !lower.equals(nines)));
    }

    private static String codes(
        StoreShape shape, ClusterPlan.Standard store, List<String> voterAzs) {
      if (store.map().domains().isSingleServer()) {
        return ClusterPlan.description(store, /* hasLocalDisks= */ true);
      }
      var survived = shape.tolerance().orElseThrow();
      return ClusterPlan.description(
          store,
          voterAzs.isEmpty()
              ? survived.description()
              : survived.description(
                  (voterAzs.size() - 1) / 2, FaultTolerance.survivedByMajority(voterAzs)));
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
    var config = planning.config();
    var joining = machines(next.disks());
    joining.removeAll(machines(now.disks()));
    var leaving = machines(next.disks());
    leaving.removeAll(machines(next.remainingDisks()));
    long bytes = after.reencodedBytes(stored);
    int copierCount = next.domains().isSingleServer() ? 1 : machines(next.remainingDisks()).size();
    return new ChangePreview(
        Side.of(before, config, planning.voters().apply(joining)),
        Side.of(after, config, planning.voters().apply(leaving)),
        bytes,
        after.lostProtection(before),
        Math.ceilDiv(bytes / copierCount, config.lifecycle().transitionBytesPerSecond()));
  }

  private static Set<String> machines(List<DiskLocation> disks) {
    return disks.stream().map(DiskLocation::node).collect(Collectors.toCollection(HashSet::new));
  }

  /** Returns the same preview for a store that has nothing to lose yet. */
  ChangePreview withoutLostProtection() {
    return new ChangePreview(before, after, reencodedBytes, Optional.empty(), reencodingSeconds);
  }

  /**
   * Says how much less the store holds afterwards. Sizes are rounded, so a hundredth does not
   * count.
   */
  public Optional<String> lostSpace() {
    return before.flatMap(was ->
        after
            .filter(now -> now.usableBytes < was.usableBytes - was.usableBytes / 100)
            .map(now ->
                "the usable space would fall from %s to %s"
                    .formatted(Amounts.bytes(was.usableBytes), Amounts.bytes(now.usableBytes))));
  }

  public String text() {
    var tooFew = after.isPresent() ? "Before: the disks are too few for the present codes.%n" : "";
    return before.map(side -> side.text("Before:")).orElse(tooFew.formatted())
        + after.map(side -> side.text("After:")).orElse("")
        + lostProtection.map("WARNING: %s.%n"::formatted).orElse("")
        + (reencodedBytes > 0
            ? "%s of data will be re-encoded, which takes at least %s.%n"
                .formatted(
                    Amounts.bytes(reencodedBytes),
                    Amounts.span(Duration.ofSeconds(reencodingSeconds)))
            : "");
  }
}
