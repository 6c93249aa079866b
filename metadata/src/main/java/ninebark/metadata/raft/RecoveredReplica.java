package ninebark.metadata.raft;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.folder.RestoredIndex;
import ninebark.metadata.ratis.HardState;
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
  public static void create(
      Path path, ReplicaMembership membership, Path rows, RocksMemory memory, Instant now)
      throws IOException {
    RestoredIndex.create(path, membership.replicaId(), membership.groupId(), rows, memory);
    if (!(membership instanceof ReplicaMembership.Standalone)) {
      try (var folder = IndexFolder.open(path, membership.replicaId(), membership.groupId())) {
        HardState.begin(folder, now.toEpochMilli());
      }
    }
  }
}
