package ninebark.metadata.folder;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import ninebark.metadata.DamagedIndexException;
import ninebark.metadata.rocks.AppliedPosition;
import ninebark.storagenode.file.BadSectors;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.PinnedFolder;
import ninebark.storagenode.file.Reserve;

/**
 * The folder of an index replica, locked for this process, and the replica's identity.
 *
 * <pre>
 * lock        held while the replica is open
 * identity    text: "ninebark-index 1", "group UUID", "replica NAME", "crc32c HEX" of the lines before
 * log/        the Raft log, as Ratis keeps it
 * rows/       RocksDB
 * reserve/    see {@link Reserve}
 * probe       without content: written to see whether the device responds
 * installed   text: "ninebark-index-installed 1", "term N", "index N", crc32c: once the rows have
 *             reached this position, the log may lack all entries up to it
 * hard-state, checkpoints/, incoming/, rows.new/, resync, joined, newcomer, partitions/,
 * started-partitions/, committed, drive-positions, kept/
 *             only of replicas with a network: see {@link ninebark.metadata.raft}
 * </pre>
 */
public final class IndexFolder implements AutoCloseable {
  /** Raft id of every standalone replica; it must never change, because folders store it. */
  public static final String STANDALONE_ID = "r1";

  /**
   * The free space below which the index takes no more data. It is left for the log, flushes and
   * compactions while objects are being deleted. Unlike the {@link Reserve}, other programs can
   * take it.
   */
  public static final long MIN_FREE_BYTES = 160L << 20;

  /** The most entries at the end of the log that wait for their agreement. */
  public static final int ENTRIES_IN_FLIGHT = 1;

  private static final int VERSION = 1;
  private static final Pattern IDENTITY =
      Pattern.compile("ninebark-index 1\ngroup ([0-9a-f-]{36})\nreplica (\\S+)\n");
  private static final Pattern GROUP = Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");
  private static final Pattern INSTALLED =
      Pattern.compile("ninebark-index-installed 1\nterm (\\d{1,18})\nindex (\\d{1,18})\n");

  private final Path folder;
  private final FileChannel lock;
  private final String replica;
  private final UUID group;
  private final Reserve reserve;

  private IndexFolder(Path folder, FileChannel lock, String replica, UUID group, Reserve reserve) {
    this.folder = folder;
    this.lock = lock;
    this.replica = replica;
    this.group = group;
    this.reserve = reserve;
  }

  /**
   * Returns the reserve in the folder of a replica. Half of it suffices for a flush of the rows,
   * and a quarter for a start, which begins a new file of the log.
   */
  public static Reserve reserve(Path folder) {
    return new Reserve(folder, 64, 512 << 10);
  }

  /** Returns the reserve of this replica, which lends nothing until the server keeps it. */
  public Reserve reserve() {
    return reserve;
  }

  /**
   * Opens and locks a folder; a new one becomes a replica of {@code newGroup}.
   *
   * @throws IOException if another process uses the folder, or it is no index folder, or of a newer
   *     version
   */
  public static IndexFolder open(Path folder, String replica, UUID newGroup) throws IOException {
    return open(folder, replica, newGroup, reserve(folder));
  }

  /** Opens a folder with a given reserve. All partitions of a server share that of the root. */
  public static IndexFolder open(Path folder, String replica, UUID newGroup, Reserve reserve)
      throws IOException {
    PinnedFolder.createDirectories(folder);
    var channel =
        FileChannel.open(
            folder.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    try {
      lock(folder, channel);
      var file = folder.resolve("identity");
      if (Files.notExists(file)) {
        requireEmpty(folder);
        write(file, replica, newGroup);
      }
      var ofLog = groupOfUnreadable(folder);
      if (ofLog.isPresent()) {
        write(file, replica, ofLog.get());
      }
      var opened = new IndexFolder(folder, channel, replica, read(file, replica), reserve);
      // Our lock protects the log, and Ratis could not overwrite its own if that had a bad sector.
      Files.deleteIfExists(opened.segments().resolveSibling("in_use.lock"));
      return opened;
    } catch (IOException | RuntimeException e) {
      channel.close();
      throw e;
    }
  }

  /** Returns true if the folder contains a replica. */
  public static boolean exists(Path folder) {
    return Files.exists(folder.resolve("identity"));
  }

  /** Returns true if the folder contains a replica that belongs to no group of several machines. */
  public static boolean isStandalone(Path folder, UUID cluster) throws IOException {
    var ofLog = groupOfUnreadable(folder);
    if (ofLog.isPresent()) {
      return !ofLog.get().equals(cluster);
    }
    return exists(folder)
        && !ChecksummedText.read(folder.resolve("identity"), VERSION, IDENTITY)
            .group(1)
            .equals(cluster.toString());
  }

  /** Returns the group for which the log's folder is named, if the identity has a bad sector. */
  private static Optional<UUID> groupOfUnreadable(Path folder) throws IOException {
    if (!BadSectors.isUnreadable(folder.resolve("identity")) || !hasLog(folder)) {
      return Optional.empty();
    }
    var groups =
        Folders.list(folder.resolve("log")).stream()
            .map(entry -> entry.getFileName().toString())
            .filter(GROUP::matches)
            .toList();
    return groups.size() == 1 ? Optional.of(UUID.fromString(groups.getFirst())) : Optional.empty();
  }

  /** Returns true if a bad sector has cost a replica the record of its term and vote. */
  public static boolean hasLostVote(Path folder) {
    return BadSectors.isUnreadable(folder.resolve("hard-state"));
  }

  private static void lock(Path folder, FileChannel channel) throws IOException {
    try {
      if (channel.tryLock() != null) {
        return;
      }
    } catch (OverlappingFileLockException e) {
      // Another replica in this process holds the lock: refused below.
    }
    throw new IOException("index folder " + folder + ": another Ninebark process uses it");
  }

  private static void requireEmpty(Path folder) throws IOException {
    for (var part : new String[] {"log", "rows"}) {
      if (Files.exists(folder.resolve(part))) {
        throw new IOException(
            ("index folder %s: found the folder '%s' but no identity file; the file"
                    + " was lost, or this is no index folder")
                .formatted(folder, part));
      }
    }
  }

  private static void write(Path file, String replica, UUID group) throws IOException {
    ChecksummedText.write(file, identityLines(replica, group));
    Folders.fsync(file.toAbsolutePath().getParent().getParent());
  }

  private static String identityLines(String replica, UUID group) {
    return "ninebark-index " + VERSION + "\ngroup " + group + "\nreplica " + replica + "\n";
  }

  /** Repairs the identity, which no other replica could restore. */
  public void scrubIdentity() throws IOException {
    ChecksummedText.scrub(
        folder.resolve("identity"), VERSION, IDENTITY, identityLines(replica, group));
  }

  /**
   * Reads the rows and the log of a replica from the drive, and describes the first bad sector.
   *
   * @throws IOException if the whole drive has failed
   */
  public static Optional<String> findBadSector(Path folder) throws IOException {
    for (var part : List.of(rows(folder), folder.resolve("log"))) {
      var file = BadSectors.findIn(part, folder);
      if (file.isPresent()) {
        return Optional.of("index file " + file.get() + ": the drive cannot read a part of it");
      }
    }
    return Optional.empty();
  }

  private static UUID read(Path file, String replica) throws IOException {
    Matcher lines;
    try {
      lines = ChecksummedText.read(file, VERSION, IDENTITY);
    } catch (DamagedIndexException damaged) {
      // The replicas of a group cannot restore this file.
      throw new IOException(damaged.getMessage(), damaged);
    }
    if (!lines.group(2).equals(replica)) {
      throw new IOException(
          file + ": belongs to replica " + lines.group(2) + ", expected " + replica);
    }
    return UUID.fromString(lines.group(1));
  }

  /** Returns true if the folder has the Raft log's folder, which the first start creates. */
  public static boolean hasLog(Path folder) {
    return Files.exists(folder.resolve("log"));
  }

  public Path path() {
    return folder;
  }

  public String replica() {
    return replica;
  }

  public UUID group() {
    return group;
  }

  public Path log() {
    return folder.resolve("log");
  }

  /** Returns the folder where Ratis keeps the log segments and its hard state. */
  public Path segments() {
    return log().resolve(group.toString()).resolve("current");
  }

  public Path rows() {
    return rows(folder);
  }

  public static Path rows(Path folder) {
    return folder.resolve("rows");
  }

  public Path hardState() {
    return folder.resolve("hard-state");
  }

  /** Returns the file with the position of the last installed snapshot. */
  public Path installed() {
    return folder.resolve("installed");
  }

  /** Returns the position of the last installed snapshot. */
  public AppliedPosition installedPosition() throws IOException {
    if (Files.notExists(installed())) {
      return AppliedPosition.NONE;
    }
    var lines = ChecksummedText.read(installed(), VERSION, INSTALLED);
    return new AppliedPosition(Long.parseLong(lines.group(1)), Long.parseLong(lines.group(2)));
  }

  /** Saves the position up to which the log may lack entries. */
  public void installedPosition(AppliedPosition position) throws IOException {
    ChecksummedText.write(
        installed(),
        "ninebark-index-installed %s\nterm %s\nindex %s\n"
            .formatted(VERSION, position.term(), position.index()));
  }

  /** Returns the folder of checkpoints that may be sent to other replicas. */
  public Path checkpoints() {
    return folder.resolve("checkpoints");
  }

  /** Returns the folder that receives a checkpoint from another replica. */
  public Path incoming() {
    return folder.resolve("incoming");
  }

  @Override
  public void close() throws IOException {
    lock.close();
  }
}
