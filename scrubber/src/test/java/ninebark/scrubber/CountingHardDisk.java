package ninebark.scrubber;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import ninebark.storagenode.BlockChecksums;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.ReadAhead;
import ninebark.storagenode.ShardAppend;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.ShardMissingException;
import ninebark.storagenode.ShardRange;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Drive;

/**
 * A disk whose shards are all zero, and that counts the time of the hard disk of {@code bench
 * drives}. Its page cache is that of a small server. Threads: safe.
 */
final class CountingHardDisk implements ShardDisk {
  private static final double BYTES_PER_SECOND = 200e6;
  private static final double SEEK_SECONDS = 0.008;

  /** A seek for the data and two rotations for the journal of the file system. */
  private static final double FSYNC_SECONDS = 0.02;

  private static final int NEAR_BYTES = 256 << 10;
  private static final int HEADER_BYTES = 512;
  private static final int CACHE_BYTES = 24 << 20;

  private static final ShardAppend DONE =
      new ShardAppend() {
        @Override
        public void awaitReleased() {}

        @Override
        public void awaitDurable(Deadline deadline) {}
      };

  private record Held(ShardLabel label, int offset) {
    ReadAhead range(int length) {
      return new ReadAhead(offset, offset + HEADER_BYTES + length);
    }
  }

  /** Is told of each shard whose data is announced, and of each that is read. */
  Consumer<ShardKey> onHint = _ -> {};

  Consumer<ShardKey> onRead = _ -> {};

  private final ShardDisk original;
  private final BlockChecksums checksums;
  private final TreeMap<ShardKey, Held> shards = new TreeMap<>();
  private final Deque<ReadAhead> cached = new ArrayDeque<>();
  private final Set<ShardKey> justWritten = new HashSet<>();
  private final int shardBytes;
  private final double seeksWithinShard;
  private int end;
  private int head;
  private double seconds;

  CountingHardDisk(ShardDisk original, int shardBytes, double seeksWithinShard) {
    this.shardBytes = shardBytes;
    this.seeksWithinShard = seeksWithinShard;
    this.original = original;
    checksums = BlockChecksums.of(MemorySegment.ofArray(new byte[shardBytes]));
  }

  /** Stores a shard behind a hole, without counting any time. */
  synchronized void put(ShardLabel label, int holeBytes) {
    var held = new Held(label, end + holeBytes);
    shards.put(label.key(), held);
    end = held.range(label.shardBytes()).to();
  }

  /** Loses all shards, and returns their number. */
  synchronized int wipe() {
    int count = shards.size();
    shards.clear();
    return count;
  }

  /** Returns the busy time since the last call, and empties the page cache. */
  synchronized double takeSeconds() {
    double taken = seconds;
    seconds = 0;
    cached.clear();
    justWritten.clear();
    return taken;
  }

  synchronized int writtenCount() {
    return justWritten.size();
  }

  private void load(ReadAhead range) {
    if (cached.stream().noneMatch(run -> run.from() <= range.from() && range.to() <= run.to())) {
      int distance = Math.abs(range.from() - head);
      seconds += distance > NEAR_BYTES ? SEEK_SECONDS : distance / BYTES_PER_SECOND;
      seconds += (range.to() - range.from()) / BYTES_PER_SECOND;
      int wholeShards = (range.to() - range.from()) / shardBytes;
      seconds += wholeShards * seeksWithinShard * SEEK_SECONDS;
      head = range.to();
      cached.addFirst(range);
      while (cached.stream().mapToLong(run -> run.to() - run.from()).sum() > CACHE_BYTES) {
        cached.removeLast();
      }
    }
  }

  private Held held(ShardKey key) throws ShardMissingException {
    return Optional.ofNullable(shards.get(key))
        .orElseThrow(() -> new ShardMissingException("no such shard"));
  }

  @Override
  public synchronized void prefetch(List<ShardRange> ranges) {
    ranges.stream().filter(range -> range.length() > 0).map(ShardRange::key).forEach(onHint);
    ReadAhead.joined(ranges.stream().map(one -> shards.get(one.key()).range(one.length())).toList())
        .forEach(this::load);
  }

  @Override
  public synchronized void read(ShardKey key, int offset, MemorySegment into) throws IOException {
    load(held(key).range(offset + (int) into.byteSize()));
    onRead.accept(key);
  }

  @Override
  public synchronized ShardLabel label(ShardKey key) throws IOException {
    if (!justWritten.contains(key)) {
      load(held(key).range(0));
    }
    return held(key).label;
  }

  @Override
  public BlockChecksums checksums(ShardKey key) throws IOException {
    var _ = label(key);
    return checksums;
  }

  @Override
  public ShardAppend append(ShardLabel label, MemorySegment bytes, Deadline deadline) {
    appendAll(List.of(new NewShard(label, bytes)), deadline, _ -> {});
    return DONE;
  }

  @Override
  public synchronized void appendAll(
      List<NewShard> batch, Deadline deadline, Consumer<ShardAppend> queued) {
    for (var shard : batch) {
      put(shard.label(), 0);
      justWritten.add(shard.label().key());
      seconds += (HEADER_BYTES + shard.label().shardBytes()) / BYTES_PER_SECOND;
      queued.accept(DONE);
    }
    seconds += FSYNC_SECONDS;
    head = end;
  }

  @Override
  public synchronized List<StoredShard> list(Optional<ShardKey> after, int limit) {
    return after.map(key -> shards.tailMap(key, false)).orElse(shards).values().stream()
        .limit(limit)
        .map(held -> new StoredShard(held.label.key(), held.label.shardBytes()))
        .toList();
  }

  @Override
  public Drive drive() {
    return new Drive("", "", "", "", DeviceClass.HDD, 0);
  }

  @Override
  public DiskId id() {
    return original.id();
  }

  @Override
  public DiskState state() {
    return original.state();
  }

  @Override
  public DiskStatus status() {
    return original.status();
  }

  @Override
  public UUID incarnation() {
    return original.incarnation();
  }

  @Override
  public void erase(Collection<ShardKey> keys) {
    throw new UnsupportedOperationException("a rebuild erases nothing");
  }

  @Override
  public void close() {}
}
