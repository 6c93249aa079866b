package ninebark.metadata.raft.replica;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import ninebark.metadata.Partition;
import ninebark.metadata.Query;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.raft.revert.ReplicaResync;
import ninebark.metadata.raft.storage.LogInspector;
import ninebark.metadata.raft.storage.ReplicaRows;
import ninebark.metadata.rocks.RocksRowStore;
import ninebark.metadata.state.PartitionState;
import ninebark.metadata.state.QueryEvaluator;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.shard.RocksMemory;

/**
 * The closed replicas of one machine, from which an index continues without its other machines.
 *
 * <p>The whole log is applied, because an entry may have been acknowledged before this machine
 * learned that it was committed. An entry that was not committed had an unknown outcome for its
 * client, so it may take effect too.
 *
 * @param home the folder of the root partition's replica
 */
public record SurvivingReplica(Path home, String id, UUID cluster, RocksMemory memory) {
  /** A rename between two partitions takes much less time than this. */
  private static final Duration RENAME_TIME = Duration.ofMinutes(1);

  /**
   * Copies the rows of all partitions into one new folder, and leaves the replicas as they are.
   *
   * @return the time of the newest change
   * @throws IOException if this machine lacks a complete replica of some partition
   */
  public Instant copyRows(Path into) throws IOException {
    var work = into.resolveSibling(into.getFileName() + ".partitions");
    Folders.delete(into);
    Folders.delete(work);
    try (var merged = copy(home, into)) {
      long newestMillis = clockMillis(merged);
      var folders = new PartitionFolders(home, id, _ -> {});
      var copies = new ArrayList<Path>();
      for (var next = nextOf(merged); next.isPresent(); ) {
        copies.add(Files.createDirectories(work).resolve(next.get().group().toString()));
        try (var partition = copy(folders.of(next.get().group()), copies.getLast())) {
          newestMillis = Math.max(newestMillis, clockMillis(partition));
          next = nextOf(partition);
        }
      }
      if (!copies.isEmpty()) {
        RecoveredReplica.merge(merged, copies, newestMillis - RENAME_TIME.toMillis(), memory);
      }
      merged.flush();
      return Instant.ofEpochMilli(newestMillis);
    } finally {
      Folders.delete(work);
    }
  }

  /** Returns the index of the root partition's last entry; empty if it is missing or damaged. */
  public OptionalLong lastIndex() throws IOException {
    if (!IndexFolder.exists(home) || ReplicaResync.isPending(home)) {
      return OptionalLong.empty();
    }
    try (var folder = IndexFolder.open(home, id, cluster)) {
      var rows = ReplicaRows.open(folder, memory);
      try {
        return OptionalLong.of(
            LogInspector.inspect(folder.segments(), rows.applied(), folder.installedPosition()));
      } finally {
        rows.close();
      }
    } catch (IOException failure) {
      if (!SelfRepairingIndex.isDamage(failure)) {
        throw failure;
      }
      return OptionalLong.empty();
    }
  }

  private static Optional<Partition> nextOf(RocksRowStore rows) {
    return PartitionState.boundsOf(rows.live()).next();
  }

  private static long clockMillis(RocksRowStore rows) {
    return new QueryEvaluator(rows.live()).evaluate(new Query.ReadClock()).millis();
  }

  private RocksRowStore copy(Path path, Path into) throws IOException {
    if (!IndexFolder.exists(path) || ReplicaResync.isPending(path)) {
      throw incomplete(path);
    }
    try (var folder = IndexFolder.open(path, id, cluster)) {
      var rows = ReplicaRows.open(folder, memory);
      try {
        if (LogInspector.inspect(folder.segments(), rows.applied(), folder.installedPosition())
            < 0) {
          throw incomplete(path);
        }
        rows.copy(into);
      } finally {
        rows.close();
      }
      if (Files.isDirectory(folder.segments())) {
        try (var store = RocksRowStore.open(into, memory)) {
          ReplicaRows.applyLog(folder.segments(), store);
          store.flush();
        }
      }
    }
    return RocksRowStore.open(into, memory);
  }

  private static IOException incomplete(Path path) {
    return new IOException(
        path
            + ": found no complete replica of the index. Use another machine, or see 'In a cluster' in deploy/docs/operations/RECOVERY.md");
  }
}
