package ninebark.deploy.setup.credentials;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import ninebark.erasure.checksum.Sha256;
import ninebark.storagenode.file.BadSectorException;
import ninebark.storagenode.file.BadSectors;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.PinnedFolder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Files with secrets, which only their owner can read. */
public final class PrivateFile {
  static final int KEY_BYTES = 32;

  private static final Logger LOG = LoggerFactory.getLogger(PrivateFile.class);
  private static final Set<PosixFilePermission> OF_OWNER =
      Set.copyOf(PosixFilePermissions.fromString("rwx------"));

  /** Files with a warning in the log. Some of the few secret files are read again and again. */
  private static final Set<Path> REPORTED = ConcurrentHashMap.newKeySet();

  private PrivateFile() {}

  /**
   * Reads a file, and takes away any access of other users. Kubernetes gives the volume's group
   * access to all files before each start, so such a mode is no reason to refuse the file.
   */
  public static String read(Path file) throws IOException {
    if (hasPosixPermissions(file)) {
      var found = Files.getPosixFilePermissions(file);
      if (!OF_OWNER.containsAll(found)) {
        boolean isRepaired = restrict(file, found);
        if (REPORTED.add(file)) {
          LOG.warn(
              "{}: other users had access to this secret ({}); {}",
              file,
              PosixFilePermissions.toString(found),
              isRepaired
                  ? "now only its owner has"
                  : "its mode cannot be changed, so restrict the access to its volume");
        }
      }
    }
    try {
      return new String(BadSectors.readAllBytes(file), StandardCharsets.UTF_8);
    } catch (BadSectorException unreadable) {
      throw new IOException(file + ": has a bad sector", unreadable);
    }
  }

  /** Returns false if the file is another user's, or its file system has fixed modes. */
  private static boolean restrict(Path file, Set<PosixFilePermission> found) {
    try {
      Files.setPosixFilePermissions(
          file, found.stream().filter(OF_OWNER::contains).collect(Collectors.toSet()));
      return OF_OWNER.containsAll(Files.getPosixFilePermissions(file));
    } catch (IOException denied) {
      return false;
    }
  }

  /** Returns the text of a file; empty if it is missing or cannot be read. */
  public static Optional<String> readIfPossible(Path file) {
    try {
      return Optional.of(read(file));
    } catch (IOException unreadable) {
      LOG.debug("{}: cannot be read", file, unreadable);
      return Optional.empty();
    }
  }

  /**
   * Writes a missing or damaged file again. Its former text is kept in another file, because it may
   * be a secret that an operator has put there by mistake.
   */
  public static void repair(Path file, String text) throws IOException {
    var former = readIfPossible(file);
    if (former.isPresent()) {
      var digest = Sha256.hex(former.get().getBytes(StandardCharsets.UTF_8)).substring(0, 8);
      Folders.writePrivately(
          file.resolveSibling(file.getFileName() + ".damaged-" + digest), former.get());
    }
    if (former.isEmpty() && BadSectors.isUnreadable(file)) {
      // The drive may still read the sector some day.
      var pinned = PinnedFolder.locate(file);
      Files.move(
          pinned,
          pinned.resolveSibling(file.getFileName() + ".damaged-" + randomKey().substring(0, 8)));
    }
    Folders.writePrivately(file, text);
    LOG.error(
        "{}: was {}, and has been written again", file, former.isPresent() ? "damaged" : "lost");
  }

  /** Returns the text of a file, which is created if it is missing or has a bad sector. */
  static String readOrCreate(Path file, Supplier<String> text) throws IOException {
    if (Files.exists(file) && !BadSectors.isUnreadable(file)) {
      return read(file).strip();
    }
    var created = text.get();
    Folders.writePrivately(file, created + "\n");
    return created;
  }

  /** Returns 32 random bytes in hexadecimal. */
  static String randomKey() {
    var key = new byte[KEY_BYTES];
    new SecureRandom().nextBytes(key);
    return HexFormat.of().formatHex(key);
  }

  private static boolean hasPosixPermissions(Path path) {
    return Files.getFileAttributeView(path, PosixFileAttributeView.class) != null;
  }
}
