package ninebark.storagenode.placement;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.PlacementGroup;

/**
 * Decides whether a new stripe of one placement group may be acknowledged. Pure.
 *
 * <p>The stripe must survive the loss of any one disk. If its group is built to survive the loss of
 * a machine or of a physical drive, the stripe must survive that too, although another machine or
 * drive is away already. Two machines cannot hold RS(5,4) in that way, because one of them would
 * get five shards. So such a stripe is <em>shortened</em>: its data is cut into fewer and longer
 * shards, and the remaining data shards are implied zeros, as they are in each short stripe. With
 * two data shards, any two of its shards restore the stripe. Readers and repair need no further
 * case for that, and re-encoding later gives the data its usual code.
 */
public final class WriteSafety {
  /** One machine or drive is away, a second one is lost, and the third one has the data. */
  private static final int MIN_DOMAINS = 3;

  private final PlacementGroup group;
  private final boolean survivesMachine;

  /** For each kind of failure domain that the group survives, the name of a disk's domain. */
  private final List<Function<DiskId, String>> levels = new ArrayList<>();

  /**
   * @param map may lack the disks, as on a storage node; then only single disks count
   */
  public WriteSafety(ClusterMap map, PlacementGroup group) {
    this.group = group;
    var tree = map.domains();
    boolean isKnown = group.allDisks().stream().allMatch(disk -> map.location(disk).isPresent());
    if (isKnown) {
      addIfSurvived(map, disk -> tree.drive(disk).machine());
    }
    survivesMachine = !levels.isEmpty();
    if (isKnown && tree.hasSharedDrives()) {
      addIfSurvived(map, disk -> tree.drive(disk).name());
    }
  }

  private void addIfSurvived(ClusterMap map, Function<DiskId, String> level) {
    var remaining =
        group.disks().stream()
            .filter(disk -> !map.failed().contains(disk))
            .map(level)
            .collect(Collectors.toSet());
    // A domain that was given up does not return, so the group is as strong as it is without that
    // domain.
    var holders =
        group.disks().stream()
            .map(disk -> Optional.of(disk).filter(_ -> remaining.contains(level.apply(disk))))
            .toList();
    if (remaining.size() >= MIN_DOMAINS && worstLoss(holders, level) <= group.scheme().m()) {
      levels.add(level);
    }
  }

  /** Returns true if the safe stripes of this group survive the loss of any one machine. */
  public boolean survivesMachine() {
    return survivesMachine;
  }

  /**
   * Returns true if a stripe may be acknowledged.
   *
   * @param holders the disk of each shard that is not implied; empty if the shard is missing
   */
  public boolean isSafe(List<Optional<DiskId>> holders) {
    int parityCount = group.scheme().m();
    // Without parity, a stripe needs all its shards and survives no loss.
    return worstLoss(holders, disk -> disk) <= Math.max(1, parityCount)
        && levels.stream().allMatch(level -> worstLoss(holders, level) <= parityCount);
  }

  /** Returns the shards that are missing after the loss of the domain that holds the most. */
  private static int worstLoss(List<Optional<DiskId>> holders, Function<DiskId, ?> level) {
    var counts = new HashMap<Object, Integer>();
    int missing = 0;
    int most = 1;
    for (var holder : holders) {
      if (holder.isEmpty()) {
        missing++;
      } else {
        most = Math.max(most, counts.merge(level.apply(holder.get()), 1, Integer::sum));
      }
    }
    return missing + most;
  }

  /**
   * Returns the most data shards, up to the wanted number, with which a stripe is safe; 0 if the
   * group cannot take it.
   */
  public int dataShardCount(int wanted, Predicate<DiskId> takesWrites) {
    var holders = new ArrayList<>(holders(wanted, takesWrites));
    // Repair cannot verify a group whose ordinary stripes are unreadable.
    boolean mayShorten =
        !levels.isEmpty() && Collections.frequency(holders, Optional.empty()) <= group.scheme().m();
    for (int count = wanted; count >= (mayShorten ? 1 : wanted); count--) {
      if (isSafe(holders)) {
        return count;
      }
      holders.remove(count - 1);
    }
    return 0;
  }

  /**
   * Returns true if the group can take a pack, which needs all its shards and is never shortened.
   */
  public boolean takesPack(Predicate<DiskId> takesWrites) {
    var holders = holders(group.scheme().k(), takesWrites);
    return !holders.contains(Optional.empty()) && isSafe(holders);
  }

  /**
   * Returns the disks that would take so many data shards, followed by those for the parity shards.
   */
  public List<Optional<DiskId>> holders(int dataShardCount, Predicate<DiskId> takesWrites) {
    return IntStream.range(0, group.scheme().n())
        .filter(shard -> shard < dataShardCount || shard >= group.scheme().k())
        .mapToObj(shard -> HandoffDisks.writeTarget(group, shard, takesWrites))
        .toList();
  }
}
