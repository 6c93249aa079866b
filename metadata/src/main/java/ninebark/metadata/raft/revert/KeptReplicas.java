package ninebark.metadata.raft.revert;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.HeldBucket;
import ninebark.metadata.Index;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.raft.storage.ReplicaRows;
import ninebark.metadata.rocks.RocksRowStore;
import ninebark.metadata.snapshot.SnapshotNames;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.PinnedFolder;
import ninebark.storagenode.shard.RocksMemory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files of a server's former replicas that have committed entries which the index has lost.
 * They are kept instead of being deleted, and put the store on hold. Only an operator deletes them.
 *
 * <pre>
 * kept/GROUP.part/        the replica's files must be moved here; a start continues that
 * kept/GROUP-ID/          its folder rows/ and its log files; none if no replica has the entries
 * kept/GROUP-ID/reported  empty: the {@link RestoreHold} was placed
 * </pre>
 *
 * @param home the folder of the root partition's replica
 */
public record KeptReplicas(Path home) {
  private static final Logger LOG = LoggerFactory.getLogger(KeptReplicas.class);
  private static final String UNFINISHED = ".part";

  private Path folder() {
    return home.resolve("kept");
  }

  private Path unfinished(UUID group) {
    return folder().resolve(group + UNFINISHED);
  }

  private Path newName(UUID group) {
    return folder().resolve(group + "-" + UUID.randomUUID().toString().substring(0, 8));
  }

  private void create(Path kept) throws IOException {
    PinnedFolder.createDirectories(kept);
    Folders.fsync(folder());
    Folders.fsync(home);
  }

  /** Decides that the files of a replica will be kept. */
  public void begin(UUID group) throws IOException {
    create(unfinished(group));
  }

  /** Records that entries may be lost which no replica has any more. */
  void addEmpty(UUID group) throws IOException {
    create(newName(group));
  }

  /** Moves the files of a closed replica here, if that was decided. */
  void finish(IndexFolder replica) throws IOException {
    var target = unfinished(replica.group());
    if (Files.notExists(target)) {
      return;
    }
    for (var file : ReplicaResync.dataFiles(replica)) {
      if (Files.exists(file)) {
        Files.move(file, target.resolve(file.getFileName()));
      }
    }
    Folders.fsync(target);
    Files.move(target, newName(replica.group()));
    Folders.fsync(folder());
  }

  /** Does the same for a folder that is not open. */
  public void finish(Path path, String replica, UUID group) throws IOException {
    if (Files.exists(unfinished(group))) {
      try (var closed = IndexFolder.open(path, replica, group)) {
        finish(closed);
      }
    }
  }

  /** Moves all kept replicas into the folder that will replace {@link #home}. */
  public void moveTo(Path successor) throws IOException {
    if (Files.exists(folder())) {
      Files.move(folder(), new KeptReplicas(successor).folder());
      Folders.fsync(successor);
    }
  }

  /** Returns the folders of the kept replicas. */
  public List<Path> list() throws IOException {
    if (Files.notExists(folder())) {
      return List.of();
    }
    return Folders.listOwn(folder()).stream()
        .filter(each -> Files.isDirectory(each) && !each.toString().endsWith(UNFINISHED))
        .sorted()
        .toList();
  }

  /** Puts the store on hold, once for each kept replica. */
  public void report(Index root, String replica, InstantSource clock) throws IOException {
    for (var kept : list()) {
      var reported = kept.resolve("reported");
      if (Files.notExists(reported)) {
        var hold = new RestoreHold(root);
        hold.placeForLostWrites(replica);
        for (var bucket : AllBuckets.byId(root::query)) {
          if (!bucket.isHeld()
              && !bucket.isClosing()
              && !bucket.name().equals(SnapshotNames.BUCKET)) {
            hold.hold(bucket.id(), new HeldBucket(clock.instant(), Optional.empty()));
          }
        }
        LOG.error(
            "the index may lack acknowledged writes, because a machine was reverted or cloned."
                + " Run 'ninebark recover writes' on this machine, which reads {}",
            kept);
        Folders.write(reported, "");
      }
    }
  }

  /** Opens the rows of a kept replica with its whole log applied; empty if it has no files. */
  public static Optional<RocksRowStore> open(Path kept, RocksMemory memory) throws IOException {
    if (Files.notExists(CommitFile.path(kept))) {
      return Optional.empty();
    }
    var store = RocksRowStore.open(kept.resolve("rows"), memory);
    try {
      ReplicaRows.applyLog(kept, store);
      return Optional.of(store);
    } catch (IOException | RuntimeException e) {
      store.close();
      throw e;
    }
  }
}
