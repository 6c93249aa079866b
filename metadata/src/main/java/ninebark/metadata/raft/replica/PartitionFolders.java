package ninebark.metadata.raft.replica;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import ninebark.metadata.Partition;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.metadata.raft.replica.Partitions.Step;
import ninebark.metadata.raft.revert.ReplicaResync;
import ninebark.metadata.raft.storage.ReplicaRows;
import ninebark.metadata.ratis.HardState;
import ninebark.metadata.rocks.AppliedPosition;
import ninebark.metadata.rocks.RocksRowStore;
import ninebark.metadata.state.Draft;
import ninebark.metadata.state.PartitionState;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.PinnedFolder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The folders of this server's replicas of data partitions.
 *
 * <pre>
 * partitions/GROUP/          folder of a replica, see {@link IndexFolder}
 * partitions/GROUP.part/     being created or deleted; useless after a crash
 * started-partitions/GROUP   empty: this server has started a replica; never deleted
 * </pre>
 *
 * <p>Invariant: a replica that was deleted or lost never votes again as if it were new, also if the
 * log replays its split. Its vote could elect a leader that lacks acknowledged entries. Threads:
 * safe.
 */
final class PartitionFolders {
  private static final Logger LOG = LoggerFactory.getLogger(PartitionFolders.class);

  /**
   * Term of the rows with which a new partition begins. Ratis does not count the votes of replicas
   * with an empty log, whose term is 0.
   */
  static final long FIRST_TERM = 1;

  private final Path folder;
  private final Path started;
  private final String replica;
  private final Partitions.Observer observer;

  /**
   * @param path folder of the root partition's replica
   * @param replica its id, which those of the other partitions have too
   */
  PartitionFolders(Path path, String replica, Partitions.Observer observer) {
    this.folder = path.resolve("partitions");
    this.started = path.resolve("started-partitions");
    this.replica = replica;
    this.observer = observer;
  }

  Path of(UUID group) {
    return folder.resolve(group.toString());
  }

  private Path unfinished(UUID group) {
    return folder.resolve(group + ".part");
  }

  private boolean wasStarted(UUID group) {
    return Files.exists(started.resolve(group.toString()));
  }

  private void markStarted(UUID group) throws IOException {
    if (!wasStarted(group)) {
      PinnedFolder.createDirectories(started);
      Folders.write(started.resolve(group.toString()), "");
      Folders.fsync(started.toAbsolutePath().getParent());
    }
  }

  /**
   * Deletes what a crash left behind, and marks replicas that lost their log for a resync. Must be
   * called before the log is read.
   */
  void clean() throws IOException {
    if (Files.exists(folder)) {
      for (var each : Folders.list(folder, "*.part")) {
        Folders.delete(each);
      }
    }
    for (var group : list()) {
      if (wasStarted(group) && !IndexFolder.hasLog(of(group))) {
        ReplicaResync.begin(of(group));
      }
    }
  }

  /** Returns the groups that have a folder. */
  List<UUID> list() throws IOException {
    var groups = new ArrayList<UUID>();
    if (Files.exists(folder)) {
      for (var each : Folders.listOwn(folder)) {
        // A partition may be split just now.
        if (!each.toString().endsWith(".part")) {
          groups.add(UUID.fromString(each.getFileName().toString()));
        }
      }
    }
    return groups;
  }

  /**
   * Creates the folder of a partition from the rows of its split. Returns when it is durable.
   *
   * @return false if this server needs no new folder
   */
  synchronized boolean create(Partition created, RocksRowStore.Copy rows) throws IOException {
    var group = created.group();
    if (!created.replicaIds().contains(replica) || Files.exists(of(group)) || wasStarted(group)) {
      return false;
    }
    long start = System.nanoTime();
    var part = unfinished(group);
    Folders.delete(part);
    try (var copy = IndexFolder.open(part, replica, group)) {
      rows.into(copy.rows());
      for (var file : Folders.list(copy.rows())) {
        Folders.fsync(file);
      }
      Folders.fsync(copy.rows());
    }
    Folders.fsync(part);
    observer.completed(Step.COPIED);
    finish(group);
    observer.completed(Step.CREATED);
    LOG.info(
        "partition {}: copied its rows within {} ms",
        created.number(),
        (System.nanoTime() - start) / 1_000_000);
    return true;
  }

  /** Creates the folder of a replica that receives its rows from the others, unless it exists. */
  synchronized void createEmpty(UUID group, IndexVoters.Standing standing) throws IOException {
    if (Files.notExists(of(group))) {
      var part = unfinished(group);
      Folders.delete(part);
      try (var empty = IndexFolder.open(part, replica, group)) {
        ReplicaResync.join(empty, standing);
      }
      finish(group);
      observer.completed(Step.INVITED);
    }
  }

  private void finish(UUID group) throws IOException {
    Files.move(unfinished(group), of(group));
    Folders.fsync(folder);
    Folders.fsync(folder.toAbsolutePath().getParent());
  }

  /**
   * Turns copied rows into those of the new partition, unless this was done before. Must be called
   * before Ratis starts the replica.
   *
   * @return empty if the rows are not those of the split: then the log or a snapshot names the
   *     voters
   */
  Optional<Partition> begin(IndexFolder copy, ReplicaRows rows) throws IOException {
    if (copy.installedPosition().equals(AppliedPosition.NONE)
        && !rows.applied().equals(AppliedPosition.NONE)) {
      var draft = new Draft(rows.store().live());
      PartitionState.begin(draft);
      // The new log continues from the entry that split the partition.
      var position = new AppliedPosition(FIRST_TERM, rows.applied().index());
      rows.write(draft, position);
      rows.flush();
      HardState.begin(copy, FIRST_TERM);
      copy.installedPosition(position);
      observer.completed(Step.BEGUN);
    }
    PinnedFolder.createDirectories(copy.log());
    Folders.fsync(copy.path());
    markStarted(copy.group());
    return copy.installedPosition().term() == FIRST_TERM ? rows.bounds().own() : Optional.empty();
  }

  /** Deletes the folder of a closed replica. */
  void delete(UUID group) throws IOException {
    markStarted(group);
    Files.move(of(group), unfinished(group));
    Folders.fsync(folder);
    observer.completed(Step.LEFT);
    Folders.delete(unfinished(group));
  }
}
