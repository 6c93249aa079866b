package ninebark.deploy.setup.credentials;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.function.Supplier;
import ninebark.storagenode.file.Folders;

/** Files with secrets, which only their owner can read. */
final class PrivateFile {
  static final int KEY_BYTES = 32;

  private PrivateFile() {}

  /** Reads a file, and refuses one that others can read. */
  static String read(Path file) throws IOException {
    if (hasPosixPermissions(file)) {
      var others =
          EnumSet.complementOf(
              EnumSet.of(
                  PosixFilePermission.OWNER_READ,
                  PosixFilePermission.OWNER_WRITE,
                  PosixFilePermission.OWNER_EXECUTE));
      var permissions = Files.getPosixFilePermissions(file, LinkOption.NOFOLLOW_LINKS);
      if (permissions.stream().anyMatch(others::contains)) {
        throw new IOException(
            file
                + " can be read by others ("
                + PosixFilePermissions.toString(permissions)
                + "); run: chmod 600 "
                + file);
      }
    }
    return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
  }

  /** Returns the text of a file, which is created if missing. */
  static String readOrCreate(Path file, Supplier<String> text) throws IOException {
    if (Files.exists(file)) {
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
