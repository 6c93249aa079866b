package ninebark.metadata.raft.revert;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.Supplier;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.DamagedIndexException;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.folder.ChecksummedText;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.file.DriveUse;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.Shortage;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.placement.ShardVerification;
import ninebark.storagenode.shard.LocalDisks;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores on a machine's data drives how far its index replicas have committed. A snapshot of a
 * virtual machine often covers only the system disk, and these drives then reveal a revert.
 *
 * <p>Each round writes to one drive, in turn, and only after clients have changed something. The
 * files name the index folder by a random id, because a recovered index has lower positions.
 *
 * <p>The drives may also have been reverted with the index, and then lack shards. So after each
 * revert, the cluster map counts them as unverified.
 *
 * <pre>
 * reverted          in the index folder. Empty: the cluster map does not know of a revert yet
 * drive-positions   in the index folder and in the folder of each disk. Text:
 *                   "ninebark-drive-positions 1", "folder UUID", "round N", on the disks a line
 *                   "GROUP INDEX" for each partition, crc32c. The highest round counts
 * </pre>
 *
 * <p>Threads: safe. Each write has its own thread, so that a drive that hangs delays nothing.
 */
public final class DrivePositions {
  private static final Logger LOG = LoggerFactory.getLogger(DrivePositions.class);
  private static final String FILE = "drive-positions";
  private static final String REVERTED = "reverted";
  private static final int VERSION = 1;
  private static final Pattern LINES =
      Pattern.compile("(?s)ninebark-drive-positions 1\nfolder (\\S+)\nround (\\d{1,18})\n(.*)");

  private final Supplier<List<Path>> disks;
  private final Predicate<DiskId> isOwn;
  private final Map<UUID, Long> indexes = new ConcurrentHashMap<>();
  private final Map<Path, Thread> writers = new HashMap<>();
  private final AtomicBoolean isChanged = new AtomicBoolean();
  private String folderId = UUID.randomUUID().toString();
  private long round;

  /**
   * @param disks returns the folders of the disks that work
   * @param isOwn true for all disks of this machine
   */
  public DrivePositions(Supplier<List<Path>> disks, Predicate<DiskId> isOwn) {
    this.disks = disks;
    this.isOwn = isOwn;
  }

  /** Returns the positions of a process without disks. */
  public static DrivePositions none() {
    return new DrivePositions(List::of, _ -> false);
  }

  public static DrivePositions on(LocalDisks local) {
    return new DrivePositions(
        () -> local.sound().stream().map(disk -> Path.of(disk.drive().folder())).toList(),
        local::contains);
  }

  /** Reads the positions of the replicas in an index folder, before they start. */
  public synchronized void load(Path home) throws IOException {
    var own = read(home);
    if (own.isEmpty()) {
      ChecksummedText.write(home.resolve(FILE), head());
      return;
    }
    folderId = own.get().group(1);
    for (var disk : disks.get()) {
      var found = readUnlessFaulty(disk).filter(lines -> lines.group(1).equals(folderId));
      if (found.isPresent() && Long.parseLong(found.get().group(2)) > round) {
        round = Long.parseLong(found.get().group(2));
        indexes.clear();
        found
            .get()
            .group(3)
            .lines()
            .map(line -> line.split(" ", 2))
            .forEach(words -> indexes.put(UUID.fromString(words[0]), Long.valueOf(words[1])));
      }
    }
  }

  /** One faulty drive must not prevent a start, whereas a shortage can hide all of them. */
  private static Optional<Matcher> readUnlessFaulty(Path disk) throws IOException {
    try {
      return read(disk);
    } catch (IOException failure) {
      if (Shortage.of(failure).isPresent()) {
        throw failure;
      }
      LOG.debug("{}: the positions of the index cannot be read", disk, failure);
      return Optional.empty();
    }
  }

  private static Optional<Matcher> read(Path folder) throws IOException {
    try {
      return Optional.of(ChecksummedText.read(folder.resolve(FILE), VERSION, LINES));
    } catch (NoSuchFileException | DamagedIndexException missing) {
      LOG.debug("{} has no positions of the index", folder, missing);
      return Optional.empty();
    }
  }

  private String head() {
    return "ninebark-drive-positions "
        + VERSION
        + "\nfolder "
        + folderId
        + "\nround "
        + round
        + "\n";
  }

  Optional<Long> commitIndex(UUID group) {
    return Optional.ofNullable(indexes.get(group));
  }

  void advance(UUID group, long index) {
    indexes.merge(group, index, Math::max);
    isChanged.set(true);
  }

  /** Forgets the position of a replica whose log may rightly be shorter from now on. */
  public void forget(UUID group) {
    indexes.remove(group);
    isChanged.set(true);
  }

  /** Records a revert for {@link #reportRevert}, because the index may have no leader yet. */
  synchronized void noteRevert(Path home) throws IOException {
    Folders.write(home.resolve(REVERTED), "");
  }

  /** Marks the disks of this machine as unverified, if a revert was noted. */
  public void reportRevert(Path home, Index root) throws IOException {
    if (!Files.exists(home.resolve(REVERTED))) {
      return;
    }
    var map = root.query(new Query.ReadClusterMap());
    if (map.isPresent()
        && new CurrentClusterMap(root, map.get()).change(this::withUnverifiedDisks)
            instanceof Relocation.Result.Refused(var reason)) {
      throw new IOException("cannot mark the disks of this reverted machine: " + reason);
    }
    Files.delete(home.resolve(REVERTED));
  }

  private Relocation.Result withUnverifiedDisks(ClusterMap map) {
    var own = map.disks().stream().map(DiskLocation::disk).filter(isOwn).toList();
    return new Relocation.Result.Planned(
        map.withGroups(ShardVerification.unverified(map.groups(), own)));
  }

  /** Starts to write the positions to the next drive, if they have changed. */
  public synchronized void save() {
    writers.values().removeIf(writer -> !writer.isAlive());
    var idle = disks.get().stream().filter(disk -> !writers.containsKey(disk)).toList();
    if (!idle.isEmpty() && isChanged.getAndSet(false)) {
      var disk = idle.get((int) (++round % idle.size()));
      var text = new StringBuilder(head());
      indexes.forEach((group, index) -> text.append(group + " " + index + "\n"));
      writers.put(
          disk, Thread.ofPlatform().daemon().name(FILE).start(() -> write(disk, text.toString())));
    }
  }

  private void write(Path disk, String text) {
    try (var _ = DriveUse.begin(disk)) {
      ChecksummedText.write(disk.resolve(FILE), text);
    } catch (IOException failure) {
      // The disk's own checks report its faults.
      LOG.debug("{} cannot store the positions of the index", disk, failure);
      isChanged.set(true);
    }
  }

  /** Saves the last positions, and waits for the drives until a deadline. */
  public synchronized void finish(Deadline deadline) {
    awaitWriters(deadline);
    save();
    awaitWriters(deadline);
  }

  private void awaitWriters(Deadline deadline) {
    try {
      for (var writer : writers.values()) {
        var _ = writer.join(deadline.left());
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
