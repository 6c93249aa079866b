package ninebark.storagenode.stripe;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import ninebark.erasure.ShardSet;
import ninebark.storagenode.Extent;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardRange;
import ninebark.storagenode.UnreadableException;

/**
 * Reads ranges of one stripe into memory, one after the other. Reads all shards in parallel and
 * reconstructs missing, damaged and slow parts from the other shards.
 */
final class RangeFetch {
  /** A range of a stripe as it is stored. */
  record Range(int from, int length) {}

  /** A range of one shard. */
  private record Part(int shard, int offset, int length, int at) {}

  private record ReadResult(Part part, Optional<IOException> failure) {}

  private final StripeStore store;
  private final Extent extent;
  private final PlacementGroup group;
  private final ReadCheck check;
  private final List<Part> parts;

  /** The memory that is being filled. It is replaced when a slow read keeps using it. */
  private Optional<SharedBuffer> buffer = Optional.empty();

  private final Map<Part, DiskHealth.Request> waiting = new LinkedHashMap<>();
  private final List<Part> failed = new ArrayList<>();

  /** The shards for which the fetch has stopped waiting. */
  private ShardSet givenUp = ShardSet.EMPTY;

  private RangeFetch(
      StripeStore store, Extent extent, PlacementGroup group, List<Range> ranges, ReadCheck check) {
    this.check = check;
    this.store = store;
    this.extent = extent;
    this.group = group;
    parts = parts(extent, ranges);
  }

  private static List<Part> parts(Extent extent, List<Range> ranges) {
    var parts = new ArrayList<Part>();
    int at = 0;
    for (var range : ranges) {
      int from = extent.offset() + range.from;
      int end = from + range.length;
      while (from < end) {
        int offset = from % extent.shardBytes();
        int bytes = Math.min(extent.shardBytes() - offset, end - from);
        parts.add(new Part(from / extent.shardBytes(), offset, bytes, at));
        from += bytes;
        at += bytes;
      }
    }
    return parts;
  }

  /**
   * Reads ranges of a stripe into {@code first}, or into another buffer of the same pool if a slow
   * read still uses {@code first}. The caller must release the result. Releases {@code first} if
   * this fails.
   */
  static SharedBuffer fetch(
      StripeStore store, Extent extent, List<Range> ranges, ReadCheck check, SharedBuffer first)
      throws IOException {
    RangeFetch fetch;
    try {
      switch (extent.location()) {
        case Extent.OwnStripe _, Extent.InPack _ ->
            fetch = new RangeFetch(store, extent, store.disks.group(extent.group()), ranges, check);
        case Extent.Remote _ -> {
          store.remote().fetch(extent, ranges, check, first.segment());
          return first;
        }
      }
    } catch (IOException | RuntimeException failure) {
      first.release();
      throw failure;
    }
    return fetch.into(first);
  }

  private SharedBuffer into(SharedBuffer first) throws IOException {
    buffer = Optional.of(first);
    try {
      while (!tryFetch()) {
        // Waiting for a second buffer while holding the first could block all readers.
        buffer.get().release();
        buffer = Optional.empty();
        buffer = Optional.of(SharedBuffer.from(first.pool()));
      }
      return buffer.get();
    } catch (InterruptedException _) {
      buffer.ifPresent(SharedBuffer::release);
      throw Interruptibly.failure("interrupted while reading a stripe");
    } catch (IOException | RuntimeException failure) {
      buffer.ifPresent(SharedBuffer::release);
      throw failure;
    }
  }

  /** Returns the ranges of the data shards that hold an extent on the disks. */
  static List<ShardRange> shardRanges(Extent extent) {
    return parts(extent, List.of(new Range(0, extent.storedLength()))).stream()
        .map(part ->
            new ShardRange(
                new ShardKey(extent.group(), extent.stripe(), part.shard),
                part.offset,
                part.length))
        .toList();
  }

  /**
   * Returns false if the fetch must begin again in another buffer, because an outlier keeps the
   * first.
   */
  private boolean tryFetch() throws IOException, InterruptedException {
    var results = new LinkedBlockingQueue<ReadResult>();
    waiting.clear();
    failed.clear();
    for (var part : parts) {
      if (givenUp.contains(part.shard) || isAvoided(part.shard)) {
        failed.add(part);
      } else {
        waiting.put(part, startRead(part, buffer.orElseThrow(), results));
      }
    }
    long began = System.nanoTime();
    long hedgeDelay =
        store.disks.health.hedgeDelayNanos(
            group.disks().get(parts.isEmpty() ? 0 : parts.getFirst().shard));
    long hedgeAt = began + hedgeDelay;
    long timeoutAt = began + store.config.internal().readTimeout().toNanos();
    while (!waiting.isEmpty()) {
      long wait = Math.clamp(hedgeAt - System.nanoTime(), 0, DiskHealth.WATCH_INTERVAL.toNanos());
      var result = results.poll(wait, TimeUnit.NANOSECONDS);
      if (result != null) {
        waiting.remove(result.part);
        if (result.failure.isPresent()) {
          failed.add(result.part);
        }
        continue;
      }
      waiting.values().forEach(store.disks.health::watchRead);
      if (System.nanoTime() - timeoutAt >= 0) {
        waiting.values().forEach(read -> store.disks.health.reportFailure(read.disk));
        reconstructInto(
            buffer
                .get()
                .tryAnother()
                .orElseThrow(() ->
                    new UnreadableException(
                        "a disk did not respond in time, and no memory is free to reconstruct its shard")),
            () -> false);
        return true;
      }
      if (waiting.values().stream().allMatch(read -> store.disks.health.isSlow(read.disk))) {
        givenUp = givenUp.plus(shardsOf(waiting.keySet()));
        return false;
      }
      if (System.nanoTime() - hedgeAt >= 0) {
        if (hedge(() -> !results.isEmpty())) {
          return true;
        }
        // On a busy machine more shards than parity are slow at first, or no memory is free.
        hedgeDelay *= 2;
        hedgeAt = System.nanoTime() + hedgeDelay;
      }
    }
    reconstructParts(failed, buffer.get().segment(), () -> false);
    return true;
  }

  /** Returns true if the shard should be reconstructed at once instead of being read. */
  private boolean isAvoided(int shard) {
    var disk = group.disks().get(shard);
    // While the shard's own disk is offline, another disk may hold the shard.
    return store.disks.disk(disk).isEmpty()
        ? group.disksOf(shard).size() == 1
        : store.disks.health.isAvoided(disk);
  }

  private DiskHealth.Request startRead(
      Part part, SharedBuffer into, LinkedBlockingQueue<ReadResult> results) {
    into.retain();
    Consumer<Optional<IOException>> onEnd =
        failure -> {
          results.add(new ReadResult(part, failure));
          into.release();
        };
    var disk = group.disks().get(part.shard);
    var memory = into.segment().asSlice(part.at, part.length);
    return store.shards.start(extent, part.shard, disk, part.offset, memory, checkOf(part), onEnd);
  }

  private ReadCheck checkOf(Part part) {
    return check.ofShard(part.shard, extent.shardBytes());
  }

  /** Reconstructs the parts of slow reads, if memory and hedging budget allow. */
  private boolean hedge(BooleanSupplier isOvertaken) throws InterruptedException {
    if (waiting.size() > group.scheme().m()
        || !store.disks.health.mayHedge(waiting.size() * group.scheme().k())) {
      return false;
    }
    var spare = buffer.orElseThrow().tryAnother();
    if (spare.isEmpty()) {
      return false;
    }
    store.metrics.hedges.increment(waiting.size());
    try {
      reconstructInto(spare.get(), isOvertaken);
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  /**
   * Completes the fetch in a spare buffer, without the pending reads. Releases the spare buffer if
   * this fails.
   */
  private void reconstructInto(SharedBuffer spare, BooleanSupplier isOvertaken)
      throws IOException, InterruptedException {
    var first = buffer.orElseThrow();
    var unused = spare;
    try {
      var wanted = new ArrayList<>(waiting.keySet());
      wanted.addAll(failed);
      for (var part : parts) {
        if (!wanted.contains(part)) {
          MemorySegment.copy(first.segment(), part.at, spare.segment(), part.at, part.length);
        }
      }
      reconstructParts(wanted, spare.segment(), isOvertaken);
      buffer = Optional.of(spare);
      unused = first;
    } finally {
      unused.release();
    }
  }

  private static ShardSet shardsOf(Collection<Part> some) {
    return ShardSet.of(some.stream().mapToInt(Part::shard).toArray());
  }

  private void reconstructParts(List<Part> wanted, MemorySegment into, BooleanSupplier isOvertaken)
      throws IOException, InterruptedException {
    var reconstruction =
        new ShardReconstruction(
            store, extent, group, shardsOf(waiting.keySet()), shardsOf(wanted), isOvertaken);
    for (var part : wanted) {
      try {
        reconstruction.reconstruct(
            part.shard, part.offset, into.asSlice(part.at, part.length), checkOf(part));
      } catch (UnreadableException failure) {
        // Not enough other shards can be read, so the shard itself is tried after all.
        if (waiting.containsKey(part)) {
          throw failure;
        }
        readDirectly(part, into, failure);
      }
    }
  }

  private void readDirectly(Part part, MemorySegment into, UnreadableException failure)
      throws IOException {
    var disk = group.disks().get(part.shard);
    if (store.disks.disk(disk).isEmpty()) {
      throw failure;
    }
    try {
      store.shards.read(extent, part.shard, disk, part.offset, into.asSlice(part.at, part.length));
    } catch (IOException second) {
      failure.addSuppressed(second);
      throw failure;
    }
  }
}
