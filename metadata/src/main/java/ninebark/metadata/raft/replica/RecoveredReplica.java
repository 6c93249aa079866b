package ninebark.metadata.raft.replica;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.folder.RestoredIndex;
import ninebark.metadata.ratis.HardState;
import ninebark.metadata.rocks.RocksRowStore;
import ninebark.metadata.state.PartitionMerge;
import ninebark.metadata.state.RenamedObjects;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.shard.RocksMemory;

/** The first replica of an index that was recovered from a snapshot. */
public final class RecoveredReplica {
  private RecoveredReplica() {}

  /**
   * Creates its folder like {@link RestoredIndex#create}. A group keeps its id, so a lost replica
   * that returns can ask for votes. It gets none from the new replicas, because their log has later
   * terms.
   *
   * @param now in milliseconds, the first term of a group: elections are much slower than that
   */
  public static void create(Path path, ReplicaMode mode, Path rows, RocksMemory memory, Instant now)
      throws IOException {
    RestoredIndex.create(path, mode.replicaId(), mode.groupId(), rows, memory);
    if (!(mode instanceof ReplicaMode.Standalone)) {
      try (var folder = IndexFolder.open(path, mode.replicaId(), mode.groupId())) {
        HardState.begin(folder, now.toEpochMilli());
      }
    }
  }

  /** Adds partitions to the root partition, and undoes the renames between them since a time. */
  public static void merge(
      RocksRowStore merged, List<Path> others, long sinceMillis, RocksMemory memory)
      throws IOException {
    PartitionMerge.Writer writer = changes -> merged.write(changes, merged.applied());
    RenamedObjects.restore(merged.live(), writer, merged.live(), sinceMillis);
    for (var folder : others) {
      try (var next = RocksRowStore.open(folder, memory)) {
        PartitionMerge.merge(merged.live(), writer, next.live());
        RenamedObjects.restore(merged.live(), writer, next.live(), sinceMillis);
      }
      Folders.delete(folder);
    }
  }
}
