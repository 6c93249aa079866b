package ninebark.storagenode.placement;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.FailureDomains;
import ninebark.storagenode.FailureDomains.PhysicalDrive;
import ninebark.storagenode.PlacementGroup;

/**
 * The shards of a stripe on physical drives. Both "may fail" and the nines are derived from it.
 *
 * @param holders the drives that have shards
 * @param spareShards the shards that the stripe can still lose; negative if it cannot be read
 */
public record StripeSpread(List<Holder> holders, int spareShards) {
  public record Holder(PhysicalDrive drive, int shardCount) {}

  /** Returns the spread of a stripe that has all its shards on their own disks. */
  public static StripeSpread complete(PlacementGroup group, FailureDomains domains) {
    return of(group.disks().stream().map(domains::drive).toList(), group.scheme().m());
  }

  /**
   * Returns the spreads that the weakest stripes of a group may have now. A shard that may be on
   * either of two drives counts as lost with each of them.
   */
  public static List<StripeSpread> weakest(
      PlacementGroup group, FailureDomains domains, Predicate<DiskId> isAbsent) {
    var found = new ArrayList<StripeSpread>();
    for (var missing : ShardVerification.possiblyMissing(group, isAbsent)) {
      var drives = new ArrayList<PhysicalDrive>();
      for (int shard = 0; shard < group.disks().size(); shard++) {
        int first = drives.size();
        for (var disk : missing.contains(shard) ? List.<DiskId>of() : group.disksOf(shard)) {
          if (!drives.subList(first, drives.size()).contains(domains.drive(disk))) {
            drives.add(domains.drive(disk));
          }
        }
      }
      found.add(of(drives, group.scheme().m() - missing.size()));
    }
    return found;
  }

  /** Returns the weakest stripes that have not yet left the folder on which a server began. */
  public static List<StripeSpread> retiring(ClusterMap map, Predicate<DiskId> isAbsent) {
    return map.groups().stream()
        .filter(group -> map.isRetiring(group.id()))
        .flatMap(group -> weakest(group, map.domains(), isAbsent).stream())
        .toList();
  }

  /** Returns the spread of shards that lie on these drives, one for each entry. */
  public static StripeSpread of(List<PhysicalDrive> drives, int spareShards) {
    Map<String, Holder> holders = new HashMap<>();
    for (var drive : drives) {
      holders.merge(
          drive.name(),
          new Holder(drive, 1),
          (known, _) -> new Holder(drive, known.shardCount + 1));
    }
    return new StripeSpread(List.copyOf(holders.values()), spareShards);
  }

  /** Returns the number of drives of which any may fail; negative if the stripe cannot be read. */
  public int survivedDrives() {
    return spareShards < 0
        ? spareShards
        : ShardCounts.survived(
            holders.stream().mapToInt(Holder::shardCount).sorted().toArray(), spareShards);
  }

  public List<String> azs() {
    return holders.stream().map(holder -> holder.drive.az()).distinct().toList();
  }

  /** Returns the spread that remains after the loss of an AZ. */
  public StripeSpread without(String az) {
    var isLost =
        holders.stream().collect(Collectors.partitioningBy(one -> one.drive.az().equals(az)));
    return new StripeSpread(
        isLost.get(false),
        spareShards - isLost.get(true).stream().mapToInt(Holder::shardCount).sum());
  }
}
