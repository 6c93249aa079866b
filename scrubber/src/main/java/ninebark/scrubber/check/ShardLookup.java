package ninebark.scrubber.check;

import java.io.IOException;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import ninebark.erasure.ShardSet;
import ninebark.scrubber.state.StripeKey;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardDamagedException;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.ShardMissingException;

/** Finds shards on the disks that the cluster map assigns. Threads: safe for any number. */
record ShardLookup(Supplier<ClusterMap> map, Function<DiskId, Optional<ShardDisk>> disks) {
  GroupWalk walk(PlacementGroup group) {
    return new GroupWalk(group, disks);
  }

  ShardDisk disk(DiskId id) throws IOException {
    return disks.apply(id).orElseThrow(() -> new IOException("disk " + id + " is offline"));
  }

  /** Returns the shards that the stripe should have and no disk holds. */
  ShardSet missing(PlacementGroup group, GroupWalk.Listed listed) throws IOException {
    var absent = listed.absent();
    if (absent.isEmpty()) {
      return absent;
    }
    var label = label(group, listed.stripe(), listed.held());
    if (label.isEmpty()) {
      return ShardSet.EMPTY;
    }
    int k = group.scheme().k();
    int stored = Math.ceilDiv(label.get().stripeLength(), label.get().shardBytes());
    // The lists were read one after the other: shards may have been written or erased meanwhile.
    var confirmed = ShardSet.EMPTY;
    for (int shard : absent.minus(ShardSet.range(Math.min(stored, k), k)).stream().toArray()) {
      if (!isStored(group, listed.stripe().shard(shard))) {
        confirmed = confirmed.with(shard);
      }
    }
    return confirmed.isEmpty() || label(group, listed.stripe(), listed.held()).isEmpty()
        ? ShardSet.EMPTY
        : confirmed;
  }

  /**
   * Returns true if a disk holds the shard and can read its label.
   *
   * @throws IOException if a disk does not respond, so that the shard may be there
   */
  boolean isStored(PlacementGroup group, ShardKey shard) throws IOException {
    // The source of a move comes first: it loses the shard only after the target has it.
    for (var id : group.disksOf(shard.shard()).reversed()) {
      try {
        disk(id).label(shard);
        return true;
      } catch (ShardMissingException | ShardDamagedException _) {
        // The other disk of a move may hold it.
      }
    }
    return false;
  }

  /**
   * Returns the label of the first of these shards that a disk holds undamaged.
   *
   * @throws IOException if none is found, and a disk that may hold one does not respond
   */
  Optional<ShardLabel> label(PlacementGroup group, StripeKey stripe, ShardSet shards)
      throws IOException {
    Optional<IOException> offline = Optional.empty();
    for (int shard : shards.stream().toArray()) {
      for (var id : group.disksOf(shard)) {
        try {
          return Optional.of(disk(id).label(stripe.shard(shard)));
        } catch (ShardMissingException | ShardDamagedException _) {
          // Another disk or another shard has the same label.
        } catch (IOException noResponse) {
          offline = Optional.of(noResponse);
        }
      }
    }
    if (offline.isPresent()) {
      throw offline.get();
    }
    return Optional.empty();
  }
}
