package ninebark.metadata.folder;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import ninebark.metadata.DamagedIndexException;
import ninebark.storagenode.BlockChecksums;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.BadSectorException;
import ninebark.storagenode.file.BadSectors;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.PageCache;
import ninebark.storagenode.file.PinnedFolder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A small text file with a checksum, replaced atomically and fsynced.
 *
 * <pre>
 * NAME VERSION
 * ...lines of its format...
 * crc32c HEX     of all lines before
 * </pre>
 */
public final class ChecksummedText {
  private static final Logger LOG = LoggerFactory.getLogger(ChecksummedText.class);
  private static final Pattern END =
      Pattern.compile("(.*\n)crc32c ([0-9a-f]{8})\n", Pattern.DOTALL);
  private static final Pattern HEAD = Pattern.compile("(\\S+) (\\d{1,9})\n");

  private ChecksummedText() {}

  /** Replaces the file atomically and durably. */
  public static void write(Path named, String lines) throws IOException {
    var file = PinnedFolder.locate(named);
    var temporary = file.resolveSibling(file.getFileName() + ".new");
    Files.writeString(temporary, lines + "crc32c " + BlockChecksums.hexCrc(lines) + "\n");
    Folders.fsync(temporary);
    Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    Folders.fsync(file.toAbsolutePath().getParent());
  }

  /** Reads the file from the drive, and replaces it by these lines if it is damaged. */
  public static void scrub(Path file, int version, Pattern format, String lines)
      throws IOException {
    PageCache.evict(file);
    try {
      var _ = read(file, version, format);
    } catch (DamagedIndexException damage) {
      LOG.error("{}; it is written again", Failures.describe(damage));
      write(file, lines);
    } catch (NoSuchFileException _) {
      // The folder may have been unmounted, so nothing is written there.
    }
  }

  /**
   * Reads the file's lines and matches them with the pattern of its format.
   *
   * @throws DamagedIndexException if it is damaged
   * @throws IOException if it is of a newer version, or cannot be read
   */
  public static Matcher read(Path file, int version, Pattern format) throws IOException {
    byte[] bytes;
    try {
      bytes = BadSectors.readAllBytes(file);
    } catch (BadSectorException unreadable) {
      throw new DamagedIndexException(file + ": the drive cannot read this file", unreadable);
    }
    // A damaged file may not be valid UTF-8; this constructor replaces malformed bytes.
    var text = new String(bytes, StandardCharsets.UTF_8);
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
