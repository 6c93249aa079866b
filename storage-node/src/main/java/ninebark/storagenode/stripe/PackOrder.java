package ninebark.storagenode.stripe;

import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import ninebark.storagenode.DamageListener;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.Extent;
import ninebark.storagenode.Packs;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.StripeId;

/**
 * Everything that a storage node needs to write one pack. A node has neither a cluster map nor an
 * index nor a key, so the order brings the placement groups with it.
 *
 * @param blobs as in {@link Packs#write}; all are on the disks
 * @param pack the id of the new pack
 * @param target one group, which accepted writes when the order was made
 * @param holders the disk that should take each shard of the pack
 * @param groups those of the blobs and of the target
 * @param offline the disks of these groups that the leader cannot reach; the node does not try them
 * @param stripeBytes the leader's size of a stripe, which limits the node's buffers
 */
public record PackOrder(
    List<Extent> blobs,
    StripeId pack,
    Packs.Target target,
    List<DiskId> holders,
    List<PlacementGroup> groups,
    Set<DiskId> offline,
    int stripeBytes) {
  public PackOrder {
    blobs = List.copyOf(blobs);
    holders = List.copyOf(holders);
    groups = List.copyOf(groups);
    offline = Collections.unmodifiableSet(new LinkedHashSet<>(offline));
    if (target.groups().size() != 1) {
      throw new IllegalArgumentException(
          "order: found target groups " + target.groups() + ", expected one");
    }
  }

  /** Returns the key of a shard of the new pack. */
  public ShardKey key(int shard) {
    return new ShardKey(target.groups().getFirst(), pack, shard);
  }

  /** Returns the disks that the node may have to read or write. */
  public Set<DiskId> disks() {
    var disks = new LinkedHashSet<DiskId>();
    groups.forEach(group -> disks.addAll(group.allDisks()));
    disks.removeAll(offline);
    return disks;
  }

  /**
   * The node's answer.
   *
   * @param damage the first missing and damaged shards of blobs that the node has met, for repair
   */
  public record Outcome(Result result, List<Damage> damage) {}

  /** The state of the pack. The leader erases what the node has written of a pack that failed. */
  public sealed interface Result {
    /**
     * All shards are durable.
     *
     * @param packBytes the length of the pack with its table
     * @param leftOut the positions in the order of those blobs that could not be read
     */
    record Written(int packBytes, List<Integer> leftOut) implements Result {}

    /** No blob could be read. */
    record Empty() implements Result {}

    /** The disks are too full. */
    record Full(String reason) implements Result {}

    /** The pack could not be written. */
    record Failed(String reason) implements Result {}
  }

  /** A report for a {@link DamageListener}. */
  public record Damage(Extent extent, int shard, DiskId disk, DamageListener.Finding finding) {}
}
