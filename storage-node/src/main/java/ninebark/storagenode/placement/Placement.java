package ninebark.storagenode.placement;

import java.util.List;
import ninebark.erasure.Scheme;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.FailureDomains;
import ninebark.storagenode.PlacementGroup;

/**
 * Creates placement groups for a topology.
 *
 * <p>No two shards of a group share a disk. The groups of a cluster are spread as their {@link
 * SpreadGoal} says, which considers the sizes of the machines. Those of a single server are spread
 * as widely as the number of disks allows, and so are the samples that show what a cluster could
 * survive. An AZ then holds at most {@code ceil(n / AZs)} shards, and no more AZs than necessary
 * hold that many: 14 shards are spread over four AZs as 4, 4, 3, 3. A node holds as few shards as
 * that allows, one if there are enough nodes.
 *
 * <p>Within these limits, a physical drive holds as few shards as possible. Disks are used in
 * proportion to their weight; among equal disks, those that share the fewest groups are preferred.
 * The result is deterministic.
 */
public final class Placement {
  /** The number of groups that use a disk: see {@link #defaultGroupCount}. */
  private static final int GROUPS_PER_DISK = 8;

  public sealed interface Result {
    /** The groups and the failures they tolerate. */
    record Placed(List<PlacementGroup> groups, FaultTolerance guarantee) implements Result {
      public Placed {
        groups = List.copyOf(groups);
      }
    }

    /** The topology cannot meet the demand. */
    record Refused(String reason) implements Result {}
  }

  /** The failures that a storage class must tolerate: any so many disks, nodes or AZs. */
  public record Demand(int disks, int nodes, int azs) {
    public static final Demand NOTHING = new Demand(0, 0, 0);
  }

  private Placement() {}

  /**
   * Returns the number of groups for which each disk is in about eight. Few groups mean few
   * combinations of disks whose common failure loses data. Eight per disk still leave complete
   * groups to write to when a disk or two are offline, and many disks to repair a failed one from.
   * With fewer groups than disks, the disks could not be filled evenly. So a disk of a large
   * cluster is in twelve groups of RS(7,5), and shares them with about 130 others.
   */
  public static int defaultGroupCount(int diskCount, Scheme scheme) {
    return Math.max(
        Math.max(1, diskCount), Math.round((float) diskCount * GROUPS_PER_DISK / scheme.n()));
  }

  /** Places groups on disks whose nodes are machines. */
  public static Result place(
      List<DiskLocation> disks,
      Scheme scheme,
      int groupCount,
      int firstId,
      long seed,
      Demand demand) {
    return place(FailureDomains.ofCluster(disks), scheme, groupCount, firstId, seed, demand);
  }

  /**
   * Places groups as widely as the number of disks allows.
   *
   * @param firstId the number of the first group; the others follow
   * @param seed chooses between equally good disks
   */
  public static Result place(
      FailureDomains topology,
      Scheme scheme,
      int groupCount,
      int firstId,
      long seed,
      Demand demand) {
    var disks = topology.folders();
    if (disks.stream().map(DiskLocation::disk).distinct().count() != disks.size()) {
      throw new IllegalArgumentException("topology: found a disk twice");
    }
    if (disks.size() < scheme.n()) {
      return new Result.Refused(
          scheme + ": expected at least " + scheme.n() + " disks, found " + disks.size());
    }
    return checked(
        new GroupBuilder(topology, scheme, seed).groups(groupCount, firstId), topology, demand);
  }

  /** Places groups that reach a goal, on at least as many disks as they have shards. */
  public static List<PlacementGroup> place(
      FailureDomains topology, SpreadGoal goal, int groupCount, int firstId, long seed) {
    return GroupBuilder.of(topology, goal, seed).groups(groupCount, firstId);
  }

  static Result checked(List<PlacementGroup> groups, FailureDomains topology, Demand demand) {
    var guarantee = FaultTolerance.of(groups, topology);
    return guarantee
        .shortfall(demand)
        .<Result>map(Result.Refused::new)
        .orElseGet(() -> new Result.Placed(groups, guarantee));
  }
}
