package ninebark.scrubber.check;

import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.StoreTime;
import ninebark.scrubber.state.CheckTally;
import ninebark.scrubber.state.CheckTally.Count;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.task.DiskTask;
import ninebark.storagenode.task.TaskRunner;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Searches the index for the shards that a disk holds.
 *
 * <p>Unreferenced shards behind the GC watermark are erased: no commit can reference them any more.
 * The watermark is read before the references, so no commit can come between the two. Misplaced
 * shards are copied to their assigned disk, unless it has them, and then erased here.
 *
 * <p>The watermark would not reach a stripe that is dated years ahead. So the index records when
 * such a stripe is found unreferenced, and the stripe ages from then on.
 *
 * <p>Threads: safe for any number, each with a tally of its own.
 */
record StoredShardCheck(ShardLookup lookup, Index index, InstantSource clock) {
  private static final Logger LOG = LoggerFactory.getLogger(StoredShardCheck.class);

  void check(ShardDisk disk, List<StoredShard> shards, CheckTally tally)
      throws IOException, InterruptedException {
    if (shards.isEmpty()) {
      return;
    }
    long gcWatermark = new RestoreHold(index).orphanWatermark();
    var stripes = shards.stream().map(shard -> shard.key().stripe()).distinct().toList();
    // A watermark that is itself in the future gives its date to all new stripes.
    var now = Instant.ofEpochMilli(Math.max(clock.millis(), gcWatermark + 1));
    var future = stripes.stream().filter(id -> StoreTime.isInFuture(id.created(), now)).toList();
    var behindWatermark = behindWatermark(stripes, future, gcWatermark);
    var referenced = new HashSet<>(index.query(new Query.FindKnownStripes(stripes)));
    var undecided =
        future.stream()
            .filter(id -> !referenced.contains(id) && !behindWatermark.contains(id))
            .toList();
    if (!undecided.isEmpty()) {
      index.submit(new Command.RedateStripes(undecided, now.toEpochMilli()));
    }
    var orphans = new ArrayList<ShardKey>();
    var misplaced = new ArrayList<ShardKey>();
    var map = lookup.map().get();
    for (var shard : shards) {
      var key = shard.key();
      tally.add(Count.STORED_SHARDS, 1).add(Count.STORED_BYTES, shard.shardBytes());
      if (referenced.contains(key.stripe())) {
        // A shard that is being moved is the rebalancer's.
        if (group(map, key).filter(one -> one.disksOf(key.shard()).contains(disk.id())).isEmpty()) {
          misplaced.add(key);
        }
      } else if (behindWatermark.contains(key.stripe())) {
        orphans.add(key);
        tally.add(Count.ORPHAN_BYTES, shard.shardBytes());
      } else {
        tally.add(Count.UNCOMMITTED_SHARDS, 1).add(Count.UNCOMMITTED_BYTES, shard.shardBytes());
      }
    }
    if (!orphans.isEmpty()) {
      disk.erase(orphans);
      tally.add(Count.ORPHAN_SHARDS, orphans.size());
      LOG.info("disk {}: erased {} orphaned shards", disk.id(), orphans.size());
    }
    if (!misplaced.isEmpty()) {
      tally.add(Count.MISPLACED_SHARDS, misplaced.size());
      moveBack(disk, misplaced, map, tally);
    }
  }

  /** Returns the stripes that no partition would commit any more. */
  private Set<StripeId> behindWatermark(
      List<StripeId> stripes, List<StripeId> future, long gcWatermark) throws IOException {
    var behind = new HashSet<>(future);
    if (!future.isEmpty()) {
      index.query(new Query.FindStripesCreatedSince(future, gcWatermark)).forEach(behind::remove);
    }
    stripes.stream().filter(id -> id.createdMillis() < gcWatermark).forEach(behind::add);
    return behind;
  }

  private static Optional<PlacementGroup> group(ClusterMap map, ShardKey shard) {
    return map.group(shard.group()).filter(group -> shard.shard() < group.disks().size());
  }

  private boolean isCurrent(long epoch) throws IOException {
    return index.query(new Query.ReadClusterMap()).filter(now -> now.epoch() == epoch).isPresent();
  }

  private void moveBack(ShardDisk disk, List<ShardKey> misplaced, ClusterMap map, CheckTally tally)
      throws IOException, InterruptedException {
    if (!isCurrent(map.epoch())) {
      LOG.info("disk {}: misplaced shards wait, the cluster map changes", disk.id());
      return;
    }
    // Misplaced shards are so rare that this process copies them itself.
    var tasks = new TaskRunner(lookup.disks());
    var moved = new ArrayList<ShardKey>();
    for (var shard : misplaced) {
      var assigned = group(map, shard).map(group -> group.disks().get(shard.shard()));
      if (assigned.isEmpty()) {
        LOG.error("disk {}: the cluster map has no disk for shard {}", disk.id(), shard);
        continue;
      }
      try {
        if (tasks.run(assigned.get(), new DiskTask.Copy(disk.id(), shard, shard)).isNew()) {
          tally.add(Count.MOVED_SHARDS, 1);
        }
        moved.add(shard);
      } catch (IOException failure) {
        if (Thread.currentThread().isInterrupted()) {
          throw failure;
        }
        LOG.warn(
            "disk {}: misplaced shard {} was not moved: {}", disk.id(), shard, failure.toString());
      }
    }
    // After a change of the map this disk may be the assigned one, and a move may rely on it.
    if (!moved.isEmpty() && isCurrent(map.epoch())) {
      disk.erase(moved);
      LOG.info("disk {}: {} misplaced shards are on their assigned disks", disk.id(), moved.size());
    }
  }
}
