package ninebark.storagenode.shard;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.ObjIntConsumer;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.file.IoError;

/**
 * The shard index of a disk whose file system is read-only. A drive usually becomes so in the
 * middle of its work, when the stored index lacks the last records. Their replay changes only the
 * heap.
 */
final class ReadOnlyShardIndex implements ShardIndex {
  /** Far more than the records between two flushes. Only a rebuild of the index exceeds it. */
  private static final int MAX_REPLAYED_SHARDS = 65_536;

  private final Path folder;
  private final ShardIndex stored;
  private final NavigableMap<ShardKey, Optional<ShardLocation>> shards =
      new ConcurrentSkipListMap<>();
  private final NavigableMap<Integer, Optional<ContainerStats>> containers =
      new ConcurrentSkipListMap<>();

  ReadOnlyShardIndex(Path folder, ShardIndex stored) {
    this.folder = folder;
    this.stored = stored;
  }

  /** Opens the index in a folder, or fails if it would have to be rebuilt. */
  static ShardIndex open(Path folder, RocksMemory memory, int bufferBytes) throws IOException {
    if (RocksShardIndex.isMarkedDamaged(folder)) {
      throw cannotRebuild(folder);
    }
    try {
      return new ReadOnlyShardIndex(folder, new RocksShardIndex(folder, memory, bufferBytes, true));
    } catch (FormatVersionException newer) {
      throw newer;
    } catch (IOException damaged) {
      throw (IOException) cannotRebuild(folder).initCause(damaged);
    }
  }

  private static IOException cannotRebuild(Path folder) {
    return new IOException(
        folder + ": the shard index must be rebuilt, but lies on a read-only file system");
  }

  /**
   * Returns the position of the stored index, because only that has certainly reached the drive.
   */
  @Override
  public LogPosition indexedUpTo() throws IOException {
    return stored.indexedUpTo();
  }

  @Override
  public Optional<ContainerStats> container(int number) throws IOException {
    var changed = containers.get(number);
    return changed != null ? changed : stored.container(number);
  }

  @Override
  public void forEachContainer(ObjIntConsumer<ContainerStats> visitor) throws IOException {
    var all = new TreeMap<>(containers);
    stored.forEachContainer((row, number) -> all.putIfAbsent(number, Optional.of(row)));
    all.forEach((number, row) -> row.ifPresent(present -> visitor.accept(present, number)));
  }

  @Override
  public Optional<ShardLocation> find(ShardKey key) throws IOException {
    var changed = shards.get(key);
    return changed != null ? changed : stored.find(key);
  }

  @Override
  public Optional<ShardLocation> findCached(ShardKey key) {
    var changed = shards.get(key);
    return changed != null ? changed : stored.findCached(key);
  }

  @Override
  public List<ShardLocation.Entry> list(Optional<ShardKey> after, int limit) throws IOException {
    var merged = new TreeMap<>(after.map(key -> shards.tailMap(key, false)).orElse(shards));
    // Each erased shard may hide a stored one.
    long erasedCount = merged.values().stream().filter(Optional::isEmpty).count();
    for (var entry : stored.list(after, Math.clamp(limit + erasedCount, 0, Integer.MAX_VALUE))) {
      merged.putIfAbsent(entry.key(), Optional.of(entry.location()));
    }
    return merged.entrySet().stream()
        .flatMap(
            row -> row.getValue().map(at -> new ShardLocation.Entry(row.getKey(), at)).stream())
        .limit(limit)
        .toList();
  }

  @Override
  public void apply(Change change) throws IOException {
    if (shards.size() > MAX_REPLAYED_SHARDS) {
      throw cannotRebuild(folder);
    }
    shards.putAll(change.shards());
    containers.putAll(change.containers());
  }

  @Override
  public void flush() {
    // The next opening replays the same records.
  }

  @Override
  public void beginFlush() {
    // See flush.
  }

  @Override
  public Optional<IOException> findDamage(IoError.Probe probe) throws IOException {
    return stored.findDamage(probe);
  }

  @Override
  public void markDamaged() {
    stored.markDamaged();
  }

  @Override
  public void close() {
    stored.close();
  }
}
