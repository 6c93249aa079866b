package ninebark.storagenode.task;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardRange;
import ninebark.storagenode.file.DiskFile;
import ninebark.storagenode.task.DiskTask.LostShard;
import ninebark.storagenode.task.DiskTask.Reconstructed.Outcome;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@link Reconstruction} of many shards so that hard disks read and write sequentially.
 *
 * <p>The shards come in the order in which their stripes were created, which is also the order of
 * their sources on each disk. They are computed in steps, and the disks load the sources of the
 * next step meanwhile. A step is short, because its sources must fit into the page cache of a small
 * server, and because clients wait behind them. The results are k times smaller, so they stay in
 * memory until the whole batch is written with one fsync on each disk. The next batch reads during
 * that write.
 *
 * <p>A shard that meets any obstacle is left out of the result. The caller then repairs its stripe
 * alone, and finds the reason.
 */
final class BatchRebuild {
  private static final Logger LOG = LoggerFactory.getLogger(BatchRebuild.class);

  /** The bytes of the sources with which a step is full. */
  private static final long STEP_BYTES = 32 << 20;

  /** So many shards are computed at once, which hides the round trips to other nodes. */
  private static final int LANE_COUNT = 8;

  /** A batch that waits for a stalled disk does not delay the next batch for longer. */
  private static final Duration TURN_TIMEOUT = Duration.ofSeconds(5);

  /**
   * @param number the position in the task's list
   * @param bytes receives the shard
   */
  private record Item(int number, LostShard lost, MemorySegment bytes) {}

  private record Computed(Item item, DiskTask.Reconstruct task, Outcome outcome) {}

  private final Execution execution;
  private final TaskRunner runner;
  private final Map<Integer, Computed> computed = new ConcurrentSkipListMap<>();
  private final Map<Integer, Outcome> outcomes = new ConcurrentSkipListMap<>();
  private final Queue<ShardKey> claimed = new ConcurrentLinkedQueue<>();
  private final Queue<PeerUnreachableException> unreachable = new ConcurrentLinkedQueue<>();

  BatchRebuild(Execution execution) {
    this.execution = execution;
    runner = execution.runner();
  }

  DiskTask.Rebuilt rebuild(List<LostShard> shards) throws IOException, InterruptedException {
    long bytes = shards.stream().mapToLong(lost -> Reconstruction.pages(lost.shardBytes())).sum();
    try (var memory = runner.resultMemory.take(bytes)) {
      var items = new ArrayList<Item>();
      for (var lost : shards) {
        items.add(
            new Item(items.size(), lost, memory.allocate(lost.shardBytes(), DiskFile.PAGE_BYTES)));
      }
      computeInTurn(steps(items));
      write();
      return new DiskTask.Rebuilt(new TreeMap<>(outcomes));
    } finally {
      claimed.forEach(runner.writing::remove);
    }
  }

  private static List<List<Item>> steps(List<Item> items) {
    var steps = new ArrayList<List<Item>>();
    long bytes = STEP_BYTES;
    for (var item : items) {
      if (bytes >= STEP_BYTES) {
        steps.add(new ArrayList<>());
        bytes = 0;
      }
      steps.getLast().add(item);
      bytes += (long) item.lost.shardBytes() * item.lost.sources().size();
    }
    return steps;
  }

  /** The batches of a disk take turns at reading, or the heads would move between them. */
  private void computeInTurn(List<List<Item>> steps) throws IOException, InterruptedException {
    var turn = runner.batchTurns.computeIfAbsent(execution.ownDisk(), _ -> new Semaphore(1, true));
    boolean hasTurn = turn.tryAcquire(TURN_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
    if (!hasTurn) {
      // The holder may never return, so later batches take turns without it.
      runner.batchTurns.remove(execution.ownDisk(), turn);
    }
    try {
      prefetch(steps.getFirst());
      for (int next = 1; next < steps.size(); next++) {
        prefetch(steps.get(next));
        computeAll(steps.get(next - 1));
      }
    } finally {
      if (hasTurn) {
        turn.release();
      }
    }
    computeAll(steps.getLast());
  }

  private void prefetch(List<Item> step) {
    var ranges = new LinkedHashMap<DiskId, List<ShardRange>>();
    for (var item : step) {
      var lost = item.lost;
      lost.holders()
          .forEach((shard, disk) -> {
            int length = lost.witness().equals(Optional.of(shard)) ? 0 : lost.shardBytes();
            ranges
                .computeIfAbsent(disk, _ -> new ArrayList<>())
                .add(new ShardRange(lost.sibling(shard), 0, length));
          });
    }
    var hints = new ArrayList<Runnable>();
    ranges.forEach((disk, ofDisk) -> hints.add(() -> execution.prefetch(disk, ofDisk)));
    runner.parallel.all(hints);
  }

  private void computeAll(List<Item> step) throws IOException, InterruptedException {
    var waiting = new ConcurrentLinkedQueue<>(step);
    Runnable lane =
        () -> {
          for (var next = waiting.poll(); next != null; next = waiting.poll()) {
            var item = next;
            attempt(() -> compute(item));
          }
        };
    runner.parallel.all(Collections.nCopies(Math.min(LANE_COUNT, step.size()), lane));
    Execution.stopIfInterrupted();
    if (!unreachable.isEmpty()) {
      throw unreachable.element();
    }
  }

  private void compute(Item item) throws IOException, InterruptedException {
    var lost = item.lost;
    var sources = lost.sources();
    int described = lost.witness().orElseGet(() -> Collections.min(sources.keySet()));
    var header = execution.header(lost.holders().get(described), lost.sibling(described));
    var label = header.label().withKey(lost.key());
    if (!label.scheme().equals(lost.scheme())
        || label.shardBytes() != lost.shardBytes()
        || !lost.holders().keySet().stream().allMatch(label::stores)) {
      return;
    }
    if (!label.stores(lost.key().shard())) {
      outcomes.put(item.number, Outcome.NOT_NEEDED);
      return;
    }
    // A short stripe may need fewer sources than its lists suggested, which leaves a witness.
    var witness = Optional.<DiskTask.Witness>empty();
    if (lost.holders().size() > label.storedDataCount()) {
      witness = Optional.of(new DiskTask.Witness(described, header.checksums()));
      sources.remove(described);
    }
    while (sources.size() > label.storedDataCount()) {
      sources.pollLastEntry();
    }
    if (sources.size() < label.storedDataCount()
        || (witness.isEmpty() && lost.witness().isPresent())) {
      return;
    }
    var task = new DiskTask.Reconstruct(label, sources, witness, Optional.empty(), true);
    var reconstruction = new Reconstruction(execution.forDisk(lost.target()));
    var outcome = reconstruction.compute(task, item.bytes, true).outcome();
    if (outcome.isWritten()) {
      computed.put(item.number, new Computed(item, task, outcome));
    }
  }

  private void write() throws InterruptedException {
    var byTarget = new LinkedHashMap<DiskId, List<Computed>>();
    for (var one : computed.values()) {
      byTarget.computeIfAbsent(one.item.lost.target(), _ -> new ArrayList<>()).add(one);
    }
    var writes = new ArrayList<Runnable>();
    byTarget.forEach((target, shards) -> writes.add(() -> attempt(() -> write(target, shards))));
    runner.parallel.all(writes);
    Execution.stopIfInterrupted();
  }

  /** Claims the shards only now, so that a stalled source keeps no other repair from writing. */
  private void write(DiskId target, List<Computed> shards)
      throws IOException, InterruptedException {
    var reconstruction = new Reconstruction(execution.forDisk(target));
    var needed = new ArrayList<Computed>();
    for (var one : shards) {
      reconstruction.claim(one.item.lost.key());
      claimed.add(one.item.lost.key());
      if (reconstruction.isNeeded(one.task)) {
        needed.add(one);
      } else {
        outcomes.put(one.item.number, Outcome.NOT_NEEDED);
      }
    }
    if (!needed.isEmpty()) {
      execution.write(
          target,
          needed.stream()
              .map(one -> new ShardDisk.NewShard(one.task.label(), one.item.bytes))
              .toList());
      needed.forEach(one -> outcomes.put(one.item.number, one.outcome));
    }
  }

  private void attempt(Execution.Step step) {
    try {
      if (unreachable.isEmpty()) {
        Execution.stopIfInterrupted();
        step.run();
      }
    } catch (PeerUnreachableException failure) {
      unreachable.add(failure);
    } catch (IOException failure) {
      LOG.debug("a part of a rebuild is left to single repairs", failure);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
