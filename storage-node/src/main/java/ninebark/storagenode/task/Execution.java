package ninebark.storagenode.task;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskOfflineException;
import ninebark.storagenode.DiskTimeoutException;
import ninebark.storagenode.ShardAppend;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.ShardRange;
import ninebark.storagenode.Uninterruptibly;
import ninebark.storagenode.file.DeviceClass;

/**
 * One run of a task, and its way to read and write disks.
 *
 * @param ownDisk the disk for which the task was requested
 * @param waitingFor see {@link DiskTasks#run(DiskId, DiskTask, Set)}
 */
record Execution(
    TaskRunner runner, DiskId ownDisk, Peers peers, Deadline deadline, Set<DiskId> waitingFor) {
  /** A hint is not worth waiting for a slow node. */
  private static final Duration HINT_TIMEOUT = Duration.ofSeconds(1);

  /** A part of a task. */
  interface Step {
    void run() throws IOException, InterruptedException;
  }

  /** A call of a disk. */
  interface Call<T> {
    T to(ShardDisk disk) throws IOException, InterruptedException;
  }

  /** Returns the same run for another disk of this process. */
  Execution forDisk(DiskId id) {
    return new Execution(runner, id, peers, deadline, waitingFor);
  }

  /** Returns a disk of this process or of a peer. */
  ShardDisk disk(DiskId id) throws IOException {
    return peers.place(id).isPresent()
        ? peers.disk(id)
        : runner
            .disks
            .apply(id)
            .orElseThrow(() -> new DiskOfflineException("disk " + id + " is offline"));
  }

  /** Calls a disk, unless the task was stopped or has run out of time. */
  <T> T call(DiskId id, Call<T> call) throws IOException, InterruptedException {
    stopIfInterrupted();
    if (deadline.left().isZero()) {
      throw new DiskTimeoutException("the task did not end in time");
    }
    waitingFor.add(id);
    try {
      return call.to(disk(id));
    } finally {
      waitingFor.remove(id);
    }
  }

  static void stopIfInterrupted() throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
  }

  /** Reads a shard from its beginning, within the budget of its drive on whichever node. */
  void read(DiskId id, ShardKey key, MemorySegment into) throws IOException, InterruptedException {
    read(id, key, 0, into);
  }

  /** Reads a range of a shard in the same way. */
  void read(DiskId id, ShardKey key, int offset, MemorySegment into)
      throws IOException, InterruptedException {
    if (peers.place(id).isPresent()) {
      var _ = onPeer(id, new DiskTask.Fetch(key, offset, Math.toIntExact(into.byteSize())), into);
      return;
    }
    readLocally(ShardDisk::read, id, key, offset, into);
  }

  /** Reads a range of a shard on a disk of this process, within the budget of its drive. */
  void readLocally(
      DriveBudgets.Reading reading, DiskId id, ShardKey key, int offset, MemorySegment into)
      throws IOException, InterruptedException {
    call(
        id,
        disk -> {
          runner.drives.read(reading, disk, key, offset, into, deadline);
          return into;
        });
  }

  /** Copies a shard from the page cache without checking it. Returns false if it is not there. */
  boolean readCached(DiskId id, ShardKey key, MemorySegment into) {
    var shard = runner.disks.apply(id).flatMap(disk -> disk.cached(key));
    return shard.isPresent() && shard.get().read(0, into);
  }

  /** Reads the header of a shard on whichever node. */
  DiskTask.Header header(DiskId id, ShardKey key) throws IOException, InterruptedException {
    return peers.place(id).isPresent()
        ? onPeer(id, new DiskTask.ReadHeader(key), MemorySegment.NULL)
        : call(
            id,
            disk ->
                new DiskTask.Header(
                    disk.label(key), new DiskTask.Checksums(disk.checksums(key).toList())));
  }

  /** Passes a hint to a disk on whichever node; see {@link ShardDisk#prefetch}. */
  void prefetch(DiskId id, List<ShardRange> ranges) {
    try {
      var disk = disk(id);
      if (peers.place(id).isEmpty()) {
        disk.prefetch(ranges);
      } else if (disk.drive().deviceClass() == DeviceClass.HDD) {
        var hint = new DiskTask.Prefetch(ranges);
        var _ = peers.run(id, hint, MemorySegment.NULL, Deadline.after(HINT_TIMEOUT));
      }
    } catch (IOException _) {
      // The reads that follow report the failure.
    }
  }

  /** Runs a step on a peer. It gets less time, so that this task can still report its failure. */
  <R extends DiskTask.Result> R onPeer(DiskId id, DiskTask.ForPeer<R> step, MemorySegment output)
      throws IOException {
    return peers.run(
        id, step, output, Deadline.after(deadline.left().multipliedBy(2).dividedBy(3)));
  }

  void write(DiskId id, ShardLabel label, MemorySegment bytes)
      throws IOException, InterruptedException {
    write(id, List.of(new ShardDisk.NewShard(label, bytes)));
  }

  /** Writes shards durably. Their memory is free when this returns, even after an interrupt. */
  void write(DiskId id, List<ShardDisk.NewShard> shards) throws IOException, InterruptedException {
    call(
        id,
        disk -> {
          var appends = new ArrayList<ShardAppend>();
          try {
            disk.appendAll(shards, deadline, appends::add);
            for (var append : appends) {
              append.awaitDurable(deadline);
            }
          } finally {
            for (var append : appends) {
              Uninterruptibly.await(() -> {
                append.awaitReleased();
                return append;
              });
            }
          }
          return appends;
        });
  }
}
