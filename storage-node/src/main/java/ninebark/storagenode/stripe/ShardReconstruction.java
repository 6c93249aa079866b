package ninebark.storagenode.stripe;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import ninebark.erasure.ShardSet;
import ninebark.storagenode.Extent;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.UnreadableException;
import ninebark.storagenode.trace.StepKind;
import ninebark.storagenode.trace.Trace;

/**
 * Reconstructs a range of one shard from the same range of k others. Works in slices, so that the
 * memory does not depend on the length of the range.
 */
final class ShardReconstruction {
  static final int BUFFER_BYTES = 2 << 20;
  private static final int MAX_SLICE_BYTES = 128 << 10;

  private final StripeStore store;
  private final Extent extent;
  private final PlacementGroup group;
  private final StripeShape shape;
  private final int wanted;
  private final ReadCheck check;

  /** Shards that cannot be used. */
  private ShardSet excluded;

  /**
   * @param excluded further shards that must not be read, besides {@code wanted}
   */
  ShardReconstruction(
      StripeStore store,
      Extent extent,
      PlacementGroup group,
      int wanted,
      ShardSet excluded,
      ReadCheck check) {
    this.store = store;
    this.extent = extent;
    this.group = group;
    this.wanted = wanted;
    this.check = check;
    this.excluded = excluded.with(wanted);
    shape = StripeShape.of(group.scheme(), extent);
  }

  /** Writes the shard's bytes from {@code offset} to {@code into}. */
  void reconstruct(int offset, MemorySegment into) throws IOException, InterruptedException {
    long began = System.nanoTime();
    int n = group.scheme().n();
    int slice =
        Math.max(
            StripeShape.ALIGNMENT,
            Math.min(MAX_SLICE_BYTES, BUFFER_BYTES / n)
                / StripeShape.ALIGNMENT
                * StripeShape.ALIGNMENT);
    for (int done = 0; done < into.byteSize(); done += slice) {
      int length = (int) Math.min(slice, into.byteSize() - done);
      reconstructSlice(offset + done, into.asSlice(done, length));
    }
    store.metrics.reconstructed.increment();
    Trace.current().add(StepKind.RECONSTRUCTION, group.disks().get(wanted), began);
  }

  private record ReadResult(int shard, Optional<IOException> failure) {}

  private void reconstructSlice(int offset, MemorySegment into)
      throws IOException, InterruptedException {
    int length = (int) into.byteSize();
    var buffer = store.reconstructionBuffers.acquire();
    var references = new AtomicInteger(1);
    try {
      var shards = new MemorySegment[group.scheme().n()];
      var present = ShardSet.EMPTY;
      for (int shard = 0; shard < shards.length; shard++) {
        if (shape.isImplied(shard)) {
          shards[shard] = store.zeros.asSlice(0, length);
          present = present.with(shard);
        } else {
          shards[shard] = buffer.asSlice((long) shard * sliceStride(), length);
        }
      }
      shards[wanted] = into;
      present = readSources(offset, shards, present, buffer, references);
      store.codec(group.scheme()).reconstruct(shards, present, ShardSet.of(wanted), length);
    } finally {
      release(buffer, references);
    }
  }

  private int sliceStride() {
    return BUFFER_BYTES / group.scheme().n() / StripeShape.ALIGNMENT * StripeShape.ALIGNMENT;
  }

  private ShardSet readSources(
      int offset,
      MemorySegment[] shards,
      ShardSet implied,
      MemorySegment buffer,
      AtomicInteger references)
      throws IOException, InterruptedException {
    int k = group.scheme().k();
    var present = implied;
    var candidates = candidates();
    var results = new LinkedBlockingQueue<ReadResult>();
    int next = 0;
    int outstanding = 0;
    boolean hedged = false;
    long timeoutAt = System.nanoTime() + store.config.internal().readTimeout().toNanos();
    Optional<IOException> last = Optional.empty();
    while (present.size() < k) {
      while (next < candidates.size() && (hedged || outstanding < k - present.size())) {
        startRead(candidates.get(next++), offset, shards, results, buffer, references);
        outstanding++;
      }
      if (outstanding == 0) {
        throw unreadable(present, last);
      }
      long wait =
          next < candidates.size() && !hedged
              ? store.disks.health.hedgeDelayNanos(group.disks().get(candidates.getFirst()))
              : timeoutAt - System.nanoTime();
      var result = results.poll(Math.max(0, wait), TimeUnit.NANOSECONDS);
      if (result == null) {
        if (hedged || next == candidates.size()) {
          if (System.nanoTime() - timeoutAt >= 0) {
            throw unreadable(present, last);
          }
        }
        hedged = true;
        continue;
      }
      outstanding--;
      if (result.failure.isEmpty()) {
        present = present.with(result.shard);
      } else {
        excluded = excluded.with(result.shard);
        last = result.failure;
      }
    }
    return present;
  }

  private UnreadableException unreadable(ShardSet present, Optional<IOException> last) {
    var message =
        "stripe "
            + extent.stripe()
            + " in "
            + group.id()
            + ": "
            + present.size()
            + " shards can be read, expected at least "
            + group.scheme().k();
    return last.map(cause -> new UnreadableException(message, cause))
        .orElseGet(() -> new UnreadableException(message));
  }

  /** Returns the shards to read, those on healthy disks first. */
  private List<Integer> candidates() {
    List<Integer> healthy = new ArrayList<>();
    List<Integer> unhealthy = new ArrayList<>();
    for (int shard = 0; shard < group.scheme().n(); shard++) {
      if (shape.isImplied(shard) || excluded.contains(shard)) {
        continue;
      }
      var disk = group.disks().get(shard);
      (store.disks.isHealthy(disk) ? healthy : unhealthy).add(shard);
    }
    healthy.addAll(unhealthy);
    return healthy;
  }

  private void startRead(
      int shard,
      int offset,
      MemorySegment[] shards,
      LinkedBlockingQueue<ReadResult> results,
      MemorySegment buffer,
      AtomicInteger references) {
    references.incrementAndGet();
    store.shards.start(
        extent,
        shard,
        group.disks().get(shard),
        offset,
        shards[shard],
        check,
        failure -> {
          results.add(new ReadResult(shard, failure));
          release(buffer, references);
        });
  }

  private void release(MemorySegment buffer, AtomicInteger references) {
    if (references.decrementAndGet() == 0) {
      store.reconstructionBuffers.release(buffer);
    }
  }
}
