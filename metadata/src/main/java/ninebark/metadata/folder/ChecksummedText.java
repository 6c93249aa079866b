package ninebark.metadata.folder;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import ninebark.metadata.DamagedIndexException;
import ninebark.storagenode.BlockChecksums;
import ninebark.storagenode.file.Folders;

/**
 * A small text file with a checksum, replaced atomically and synced.
 *
 * <pre>
 * NAME VERSION
 * ...lines of its format...
 * crc32c HEX     of all lines before
 * </pre>
 */
public final class ChecksummedText {
  private static final Pattern END =
      Pattern.compile("(.*\n)crc32c ([0-9a-f]{8})\n", Pattern.DOTALL);
  private static final Pattern HEAD = Pattern.compile("(\\S+) (\\d{1,9})\n");

  private ChecksummedText() {}

  /** Replaces the file atomically and durably. */
  public static void write(Path file, String lines) throws IOException {
    var temporary = file.resolveSibling(file.getFileName() + ".new");
    Files.writeString(temporary, lines + "crc32c " + BlockChecksums.hexCrc(lines) + "\n");
    Folders.sync(temporary);
    Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    Folders.sync(file.toAbsolutePath().getParent());
  }

  /**
   * Reads the file's lines and matches them with the pattern of its format.
   *
   * @throws DamagedIndexException if it is damaged
   * @throws IOException if it is of a newer version, or cannot be read
   */
  public static Matcher read(Path file, int version, Pattern format) throws IOException {
    // A damaged file may not be valid UTF-8; this constructor replaces malformed bytes.
    var text = new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    var head = HEAD.matcher(text);
    if (head.lookingAt() && Integer.parseInt(head.group(2)) > version) {
      throw new IOException(
          file
              + ": version "
              + head.group(2)
              + ", expected at most "
              + version
              + ": it was written by a newer Ninebark");
    }
    var end = END.matcher(text);
    if (end.matches() && BlockChecksums.hexCrc(end.group(1)).equals(end.group(2))) {
      var lines = format.matcher(end.group(1));
      if (lines.matches()) {
        return lines;
      }
    }
    throw new DamagedIndexException(
        file + ": the checksum or format is wrong, the file is damaged");
  }
}
