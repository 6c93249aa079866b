package ninebark.storagenode.stripe;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import ninebark.storagenode.DamageListener;
import ninebark.storagenode.DamageListener.Finding;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskOfflineException;
import ninebark.storagenode.Extent;
import ninebark.storagenode.ReadAhead;
import ninebark.storagenode.ShardDamagedException;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardMissingException;
import ninebark.storagenode.trace.StepKind;
import ninebark.storagenode.trace.Trace;

/**
 * Reads ranges of single shards; reports the results to metrics, disk health and damage listener.
 */
record ShardReader(
    ClusterDisks disks, StripeMetrics metrics, DamageListener listener, UseCount users) {
  /** Starts a read. The listener gets the failure, or nothing on success, and must not block. */
  DiskHealth.Request start(
      Extent extent,
      int shard,
      DiskId id,
      int offset,
      MemorySegment into,
      ReadCheck check,
      Consumer<Optional<IOException>> listener) {
    var request = new DiskHealth.Request(id, into.byteSize());
    var onEnd = listener.andThen(_ -> request.end());
    users.retain();
    try {
      // An avoided disk is the last resort, so it gets the longer timeout of an ordinary read.
      if (!(check instanceof ReadCheck.ByCaller(var ahead)
          && !disks.health.isAvoided(id)
          && tryStartUnchecked(extent, shard, id, offset, into, ahead, onEnd))) {
        startChecked(extent, shard, id, offset, into, onEnd);
      }
      return request;
    } finally {
      users.release();
    }
  }

  /** Starts an ordinary read on its own virtual thread. */
  private void startChecked(
      Extent extent,
      int shard,
      DiskId id,
      int offset,
      MemorySegment into,
      Consumer<Optional<IOException>> onEnd) {
    users.retain();
    Thread.ofVirtual()
        .name("shard-read")
        .start(
            Trace.carry(() -> {
              Optional<IOException> failure = Optional.empty();
              try {
                read(extent, shard, id, offset, into);
              } catch (IOException expected) {
                failure = Optional.of(expected);
              } catch (RuntimeException bug) {
                failure = Optional.of(new IOException("internal error while reading a shard", bug));
              } finally {
                onEnd.accept(failure);
                users.release();
              }
            }));
  }

  /**
   * Starts a read without a thread, if the disk allows that. After a failure, an ordinary read
   * finds its reason.
   */
  private boolean tryStartUnchecked(
      Extent extent,
      int shard,
      DiskId id,
      int offset,
      MemorySegment into,
      ReadAhead ahead,
      Consumer<Optional<IOException>> onEnd) {
    var disk = disks.disk(id);
    // Only ordinary reads are parts of exported traces.
    if (disk.isEmpty() || Trace.current().traceparent().isPresent()) {
      return false;
    }
    var key = new ShardKey(extent.group(), extent.stripe(), shard);
    var trace = Trace.current();
    long began = System.nanoTime();
    users.retain();
    boolean started = false;
    try {
      started =
          disk.get()
              .startUncheckedRead(
                  key,
                  offset,
                  into,
                  ahead,
                  failure -> {
                    if (failure.isPresent() && disks.health.isSlow(id)) {
                      // Another read would keep the memory, which the reconstruction needs.
                      onEnd.accept(failure);
                    } else if (failure.isPresent()) {
                      startChecked(extent, shard, id, offset, into, onEnd);
                    } else {
                      disks.health.reportRead(id, into.byteSize(), began);
                      trace.add(StepKind.SHARD_READ, id, began);
                      onEnd.accept(failure);
                    }
                    users.release();
                  });
      return started;
    } catch (IOException _) {
      return false;
    } finally {
      if (!started) {
        users.release();
      }
    }
  }

  void read(Extent extent, int shard, DiskId id, int offset, MemorySegment into)
      throws IOException {
    try {
      readAt(extent, shard, id, offset, into);
    } catch (ShardMissingException missing) {
      if (!readFromOtherDisk(extent, shard, id, offset, into)) {
        metrics.missingShards.increment();
        listener.found(extent, shard, id, Finding.MISSING);
        throw missing;
      }
    } catch (DiskOfflineException offline) {
      if (!readFromOtherDisk(extent, shard, id, offset, into)) {
        throw offline;
      }
    } catch (ShardDamagedException damaged) {
      metrics.damagedShards.increment();
      listener.found(extent, shard, id, Finding.DAMAGED);
      throw damaged;
    }
  }

  /**
   * Reads the shard from another disk of its position, if the position is moving or has moved since
   * this read was planned. Tries the first disk again at the end, because the shard may have
   * arrived there meanwhile.
   */
  private boolean readFromOtherDisk(
      Extent extent, int shard, DiskId tried, int offset, MemorySegment into) throws IOException {
    var possible = disks.group(extent.group()).disksOf(shard);
    if (possible.equals(List.of(tried))) {
      return false;
    }
    List<DiskId> order = new ArrayList<>(possible);
    order.remove(tried);
    if (possible.contains(tried)) {
      order.add(tried);
    }
    for (var disk : order) {
      try {
        readAt(extent, shard, disk, offset, into);
        return true;
      } catch (ShardMissingException | ShardDamagedException | DiskOfflineException _) {
        // Another disk of the position, or the other shards, may help.
      }
    }
    return false;
  }

  private void readAt(Extent extent, int shard, DiskId id, int offset, MemorySegment into)
      throws IOException {
    var disk =
        disks.disk(id).orElseThrow(() -> new DiskOfflineException("disk " + id + " is offline"));
    var key = new ShardKey(extent.group(), extent.stripe(), shard);
    long began = System.nanoTime();
    try {
      disk.read(key, offset, into);
      disks.health.reportRead(id, into.byteSize(), began);
    } catch (ShardMissingException | ShardDamagedException | DiskOfflineException known) {
      throw known;
    } catch (IOException failure) {
      disks.health.reportFailure(id);
      throw failure;
    } finally {
      Trace.current().add(StepKind.SHARD_READ, id, began);
    }
  }
}
