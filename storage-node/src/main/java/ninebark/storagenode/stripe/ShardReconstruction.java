package ninebark.storagenode.stripe;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import ninebark.erasure.ShardSet;
import ninebark.storagenode.Extent;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.UnreadableException;
import ninebark.storagenode.trace.StepKind;
import ninebark.storagenode.trace.Trace;

/**
 * Reconstructs ranges of the shards of one stripe, each from the same range of k others. Works in
 * slices, so that the memory does not depend on the length of the range.
 */
final class ShardReconstruction {
  static final int BUFFER_BYTES = 2 << 20;
  private static final int MAX_SLICE_BYTES = 256 << 10;

  private final StripeStore store;
  private final Extent extent;
  private final PlacementGroup group;
  private final StripeShape shape;

  /** Shards that cannot be used. */
  private final ShardSet excluded;

  /** Shards that were slow or have failed once, and are read only if the others do not suffice. */
  private ShardSet doubtful;

  /** True once a read has ended that this reconstruction was to replace. */
  private final BooleanSupplier isOvertaken;

  ShardReconstruction(
      StripeStore store,
      Extent extent,
      PlacementGroup group,
      ShardSet excluded,
      ShardSet doubtful,
      BooleanSupplier isOvertaken) {
    this.store = store;
    this.extent = extent;
    this.group = group;
    this.excluded = excluded;
    this.doubtful = doubtful;
    this.isOvertaken = isOvertaken;
    shape = StripeShape.of(group.scheme(), extent);
  }

  /** Writes the bytes of a shard from {@code offset} to {@code into}. */
  void reconstruct(int wanted, int offset, MemorySegment into, ReadCheck check)
      throws IOException, InterruptedException {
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
      new Slice(wanted, offset + done, check).reconstruct(into.asSlice(done, length));
    }
    store.metrics.reconstructed.increment();
    Trace.current().add(StepKind.RECONSTRUCTION, group.disks().get(wanted), began);
  }

  private record ReadResult(int shard, Optional<IOException> failure) {}

  /** The reads and the decoding of one slice. */
  private final class Slice {
    private final int wanted;
    private final int offset;
    private final ReadCheck check;
    private final MemorySegment[] shards = new MemorySegment[group.scheme().n()];
    private final LinkedBlockingQueue<ReadResult> results = new LinkedBlockingQueue<>();
    private final Map<Integer, DiskHealth.Request> pending = new HashMap<>();
    private final ArrayDeque<Integer> healthy = new ArrayDeque<>();
    private final ArrayDeque<Integer> lastResort = new ArrayDeque<>();
    private ShardSet present = ShardSet.EMPTY;

    Slice(int wanted, int offset, ReadCheck check) {
      this.wanted = wanted;
      this.offset = offset;
      this.check = check;
    }

    void reconstruct(MemorySegment into) throws IOException, InterruptedException {
      int length = (int) into.byteSize();
      long stride =
          (long) BUFFER_BYTES / shards.length / StripeShape.ALIGNMENT * StripeShape.ALIGNMENT;
      var buffer = SharedBuffer.from(store.reconstructionBuffers);
      try {
        for (int shard = 0; shard < shards.length; shard++) {
          shards[shard] = shard == wanted ? into : buffer.segment().asSlice(shard * stride, length);
          if (shape.isImplied(shard)) {
            shards[shard] = store.zeros.asSlice(0, length);
            present = present.with(shard);
          } else if (shard != wanted && !excluded.contains(shard)) {
            enqueue(shard);
          }
        }
        readSources(buffer);
        store.codec(group.scheme()).reconstruct(shards, present, ShardSet.of(wanted), length);
      } finally {
        buffer.release();
      }
    }

    private void enqueue(int shard) {
      if (store.disks.health.isAvoided(group.disks().get(shard))) {
        lastResort.addLast(shard);
      } else if (doubtful.contains(shard) || store.disks.disk(group.disks().get(shard)).isEmpty()) {
        // A handoff disk may have the shard of an offline disk.
        lastResort.addFirst(shard);
      } else {
        healthy.add(shard);
      }
    }

    private void readSources(SharedBuffer buffer) throws IOException, InterruptedException {
      var health = store.disks.health;
      long began = System.nanoTime();
      long hedgeDelay = health.hedgeDelayNanos(group.disks().get(wanted));
      Optional<IOException> last = Optional.empty();
      while (present.size() < group.scheme().k()) {
        long waited = System.nanoTime() - began;
        boolean isLate = waited >= hedgeDelay + store.config.internal().minLag().toNanos();
        if (isLate && isOvertaken.getAsBoolean()) {
          // The excluded shards may be the healthy ones, and the sources those that hang.
          throw new IOException("a hedge was slower than the read that it was to replace");
        }
        // A read of an outlier would keep the buffer for long, so it is a later hedge than the
        // others.
        startReads(healthy, waited >= hedgeDelay, buffer);
        startReads(lastResort, isLate, buffer);
        var result = pending.isEmpty() ? null : results.poll(hedgeDelay, TimeUnit.NANOSECONDS);
        if (result != null) {
          note(result);
          last = result.failure.isPresent() ? result.failure : last;
        } else if (pending.isEmpty()
            || System.nanoTime() - began >= store.config.internal().readTimeout().toNanos()) {
          throw unreadable(present, last);
        }
        if (System.nanoTime() - began >= hedgeDelay) {
          pending.values().forEach(health::watchRead);
        }
      }
      pending.keySet().forEach(shard -> doubtful = doubtful.with(shard));
    }

    private void startReads(Queue<Integer> candidates, boolean isHedge, SharedBuffer buffer) {
      while (!candidates.isEmpty()
          && (isHedge || present.size() + pending.size() < group.scheme().k())) {
        int shard = candidates.remove();
        buffer.retain();
        pending.put(
            shard,
            store.shards.start(
                extent,
                shard,
                group.disks().get(shard),
                offset,
                shards[shard],
                check,
                failure -> {
                  results.add(new ReadResult(shard, failure));
                  buffer.release();
                }));
      }
    }

    private void note(ReadResult result) {
      var disk = pending.remove(result.shard).disk;
      if (result.failure.isEmpty()) {
        present = present.with(result.shard);
      } else if (!doubtful.contains(result.shard)) {
        doubtful = doubtful.with(result.shard);
        if (store.disks.health.isSlow(disk)) {
          // The read may have been ended early, because its disk has become an outlier.
          lastResort.add(result.shard);
        }
      }
    }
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
}
