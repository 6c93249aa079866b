package ninebark.deploy.setup.plan;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.channels.Channel;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.credentials.RootKey;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.raft.replica.OldIndexCheck;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.BadSectorException;
import ninebark.storagenode.file.BadSectors;
import ninebark.storagenode.file.FolderLocks;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.PinnedFolder;
import ninebark.storagenode.file.PlatformFiles;
import ninebark.storagenode.file.PrivateFolder;
import ninebark.storagenode.file.Shortage;
import ninebark.storagenode.shard.LocalDisks;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The folder for everything that a process stores. One process at a time holds its lock.
 *
 * <p>Its file {@code FORMAT} has two lines of text, {@code ninebark data folder, format 6} and
 * {@code cluster UUID}. A folder of another format is refused before anything else is read. The
 * file {@code LOCK} is locked while a process runs; its content has no meaning.
 *
 * @param diskLocks the {@linkplain LocalDisks#lock locks of a start} on the disks, which end at the
 *     latest when this folder is closed
 */
public record DataFolder(Path root, Channel lock, FolderLocks diskLocks, UUID cluster)
    implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DataFolder.class);

  static final String FORMAT = "ninebark data folder, format 6";

  private static final String FORMAT_FILE = "FORMAT";
  public static final String LOCK = "LOCK";
  private static final String RECOVERY_LOCK = "LOCK.recovery";
  private static final String PROBE = "FORMAT.probe";

  /** Name of the folder of the index. */
  public static final String INDEX = "index";

  /** Name of the file that makes the server a member of a cluster . */
  public static final String MEMBERSHIP = "membership";

  static final String FORMER_MEMBER = "former-member";

  private static final String CREDENTIALS = "credentials";
  private static final Pattern FORMAT_TEXT =
      Pattern.compile(FORMAT + "\ncluster ([0-9a-f-]{36})\n?");

  private record PinnedLock(FileChannel file, PinnedFolder pin) implements Channel {
    @Override
    public boolean isOpen() {
      return file.isOpen();
    }

    @Override
    public void close() throws IOException {
      pin.close();
      file.close();
    }
  }

  /** Opens the folder: creates a missing one, locks it and checks its format. */
  public static DataFolder open(Path root) throws IOException {
    return open(root, Optional.empty());
  }

  /**
   * Opens the folder of a cluster. If none is expected, any fits, and a new folder gets a new one.
   */
  public static DataFolder open(Path root, Optional<UUID> expected) throws IOException {
    return open(root, expected, LOCK);
  }

  /**
   * Opens the folder of a cluster's process to recover its index. That process may run meanwhile as
   * a storage node, whose disks the recovery needs. The folder of the index has its own lock.
   */
  public static DataFolder openForRecovery(Path root, UUID cluster) throws IOException {
    return open(root, Optional.of(cluster), RECOVERY_LOCK);
  }

  private static DataFolder open(Path root, Optional<UUID> expected, String lockFile)
      throws IOException {
    if (Files.exists(root) && !Files.isDirectory(root)) {
      throw new IOException("data folder " + root + ": found a file, expected a folder");
    }
    Files.createDirectories(root);
    if (Files.notExists(root.resolve(FORMAT_FILE))) {
      refuseForeignFiles(root);
    } else {
      requireOwner(root);
    }
    PrivateFolder.restrict(root);
    var lock = lock(root, lockFile);
    try {
      var cluster = cluster(root, expected.orElseGet(UUID::randomUUID));
      if (expected.isPresent() && !expected.get().equals(cluster)) {
        throw new IOException(
            "data folder " + root + ": found cluster " + cluster + ", expected " + expected.get());
      }
      OldIndexCheck.checkFiles(root.resolve(INDEX));
      // A recovery may run beside the process that has pinned the folder.
      return new DataFolder(
          root,
          lockFile.equals(LOCK)
              ? new PinnedLock(
                  lock, PinnedFolder.pin(root, IndexFolder.reserve(root.resolve(INDEX))))
              : lock,
          new FolderLocks(),
          cluster);
    } catch (IOException | RuntimeException refused) {
      lock.close();
      throw refused;
    }
  }

  /**
   * Requires that new files have the owner of the present ones. Otherwise a command of root would
   * leave files that the user of the service cannot read.
   */
  private static void requireOwner(Path root) throws IOException {
    UserPrincipal own;
    try {
      own = ownerOfNewFiles(root);
    } catch (IOException unusable) {
      // What needs to write to the folder reports the reason.
      return;
    }
    var owner = Files.getOwner(root.resolve(FORMAT_FILE));
    if (owner.equals(own)) {
      return;
    }
    // OpenShift and Kubernetes may choose another user, and give its group access to all files.
    if (!own.getName().equals("root") && Files.isWritable(root.resolve(FORMAT_FILE))) {
      LOG.warn(
          "data folder {}: was created by the user {}, and is now used by {}",
          root,
          owner.getName(),
          own.getName());
    } else {
      throw new IOException(
          ("data folder %1$s: belongs to the user %2$s, but this command runs as %3$s; run it as"
                  + " that user: sudo -u %2$s ninebark ...")
              .formatted(root, owner.getName(), own.getName()));
    }
  }

  /** Returns who owns the files that this process creates, which a file system may decide. */
  static UserPrincipal ownerOfNewFiles(Path folder) throws IOException {
    var probe = folder.resolve(PROBE);
    Files.deleteIfExists(probe);
    var own = Files.getOwner(Files.createFile(probe));
    Files.delete(probe);
    return own;
  }

  /**
   * Requires that the folder's device takes writes, at least from the reserve of the index. Creates
   * a missing folder.
   */
  static void requireWritable(Path root) throws IOException {
    try {
      Files.createDirectories(root);
    } catch (FileAlreadyExistsException occupied) {
      // The JDK also reports this for a folder on a dead drive, whose attributes it cannot read.
      if (!Files.notExists(root)) {
        var _ = Files.readAttributes(root, BasicFileAttributes.class);
      }
      throw occupied;
    }
    var probe = root.resolve(PROBE);
    try {
      Folders.write(probe, "");
      Files.delete(probe);
    } catch (IOException failure) {
      if (Shortage.of(failure).isEmpty()
          || !IndexFolder.reserve(root.resolve(INDEX)).allowsStart()) {
        throw failure;
      }
    }
  }

  private static FileChannel lock(Path root, String file) throws IOException {
    var channel =
        FileChannel.open(root.resolve(file), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    try {
      if (channel.tryLock() != null) {
        return channel;
      }
    } catch (OverlappingFileLockException heldByThisProcess) {
      // The message below is the same as for a lock of another process.
    }
    channel.close();
    throw new IOException("data folder " + root + ": another Ninebark server uses it");
  }

  private static UUID cluster(Path root, UUID newCluster) throws IOException {
    var file = root.resolve(FORMAT_FILE);
    String text;
    try {
      text = new String(BadSectors.readAllBytes(file), StandardCharsets.UTF_8);
    } catch (NoSuchFileException missing) {
      writeFormat(root, newCluster);
      return newCluster;
    } catch (BadSectorException unreadable) {
      var ofDisks = List.copyOf(LocalDisks.clusters(root));
      if (ofDisks.size() != 1) {
        throw new IOException(
            file + ": has a bad sector, and no disk tells its cluster", unreadable);
      }
      LOG.error("{}: had a bad sector, and is written again from the disks", file);
      writeFormat(root, ofDisks.getFirst());
      return ofDisks.getFirst();
    }
    var match = FORMAT_TEXT.matcher(text);
    if (!match.matches()) {
      throw new IOException(
          ("%s: found '%s', expected '%s' and a cluster; start the folder with the version of"
                  + " Ninebark that wrote it, or use a new folder with --data")
              .formatted(file, text.lines().findFirst().orElse(""), FORMAT));
    }
    return UUID.fromString(match.group(1));
  }

  private static void writeFormat(Path root, UUID cluster) throws IOException {
    Folders.write(root.resolve(FORMAT_FILE), FORMAT + "\ncluster " + cluster + "\n");
  }

  /** Gives a folder without a store to the cluster that its machine joins. */
  public void assign(UUID newCluster) throws IOException {
    writeFormat(root, newCluster);
  }

  /** Refuses a folder with foreign files, so that a wrong path destroys nothing. */
  private static void refuseForeignFiles(Path root) throws IOException {
    var found = foreignContent(root, Set.of(LOCK, RECOVERY_LOCK));
    if (found.isPresent()) {
      throw new IOException(
          "data folder %s: found %s, expected an empty folder or the data folder of a server"
              .formatted(root, found.get()));
    }
  }

  /**
   * Returns a description of the files in a folder that shall be empty; empty if there are none.
   *
   * @param allowed names that do not count
   */
  static Optional<String> foreignContent(Path folder, Set<String> allowed) {
    try {
      var names =
          Folders.list(folder).stream()
              .filter(entry -> !PlatformFiles.contains(entry))
              .map(entry -> entry.getFileName().toString())
              .filter(name -> !allowed.contains(name) && !name.startsWith(FORMAT_FILE + "."))
              .sorted()
              .toList();
      if (names.contains(".minio.sys")) {
        return Optional.of(
            "the data of MinIO (Ninebark cannot read it; to keep it, leave MinIO running on this"
                + " folder, start Ninebark on an empty one, and copy the objects with 'ninebark"
                + " migrate', as deploy/docs/start/MIGRATE.md shows)");
      }
      if (LocalDisks.identity(folder).isPresent()) {
        return Optional.of("one disk of a store with several (name the folders of all its disks)");
      }
      if (names.contains(FORMAT_FILE)) {
        return Optional.of(
            "the data folder of a server (to give that server drives, name this folder with"
                + " --data, or as 'data' in the configuration)");
      }
      return names.stream().findFirst().map(name -> "other files (" + name + ")");
    } catch (IOException unreadable) {
      return Optional.of("a folder that cannot be read (" + Failures.describe(unreadable) + ")");
    }
  }

  /** Returns true if a server has used this folder as its data folder. */
  public static boolean exists(Path root) {
    return Files.exists(root.resolve(FORMAT_FILE));
  }

  public Path index() {
    return root.resolve(INDEX);
  }

  /** Returns the path by which a running server writes the index; see {@link PinnedFolder}. */
  public Path pinnedIndex() {
    return PinnedFolder.locate(index());
  }

  /** Returns the folder where index snapshots are prepared. */
  public Path indexCopy() {
    return PinnedFolder.locate(root.resolve("index-copy"));
  }

  /** Returns the folder where a lost index is recovered before it is moved to its place. */
  public Path indexRecovery() {
    return root.resolve("index-recovery");
  }

  /**
   * Returns the file that exists from the recovery of the index from a mirror until the next start
   * has put the store on hold.
   */
  public Path pendingHold() {
    return root.resolve("hold-pending");
  }

  /** Has the store put on hold, so that it erases no shard which another history may refer to. */
  public void requestHold() throws IOException {
    Folders.write(pendingHold(), "");
  }

  /** Returns the file that exists on a single server that was the last member of a cluster. */
  public Path formerMember() {
    return root.resolve(FORMER_MEMBER);
  }

  public Path disks() {
    return root.resolve("disks");
  }

  /** Returns the folder in which release 0.3.0 kept the state of the scrubber. */
  public Path legacyJournal() {
    return root.resolve("scrubber");
  }

  /** Returns the folder of the audit log. */
  public Path audit() {
    return PinnedFolder.locate(root.resolve("audit"));
  }

  public Path credentials() {
    return root.resolve(CREDENTIALS);
  }

  /** Returns the place of the root key, which is beside the credentials. */
  public RootKey rootKey(NinebarkConfig config, Map<String, String> environment)
      throws IOException {
    return rootKey(root, config, environment);
  }

  public static RootKey rootKey(Path root, NinebarkConfig config, Map<String, String> environment)
      throws IOException {
    var credentials = config.cluster().credentials().orElse(root.resolve(CREDENTIALS));
    return RootKey.of(environment, credentials.resolveSibling(RootKey.FILE), config.keyService());
  }

  @Override
  public void close() throws IOException {
    diskLocks.close();
    lock.close();
  }
}
