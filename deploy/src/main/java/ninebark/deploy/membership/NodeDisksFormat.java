package ninebark.deploy.membership;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;

/**
 * The file {@code node-disks}: the disks of a storage node until release 0.2.0, which only a {@link
 * Conversion} reads. Lines of text:
 *
 * <pre>
 * ninebark node disks 1
 * DISK NODE RACK AZ WEIGHT     for each disk; names have no spaces
 * crc32c HEX                   of all bytes before this line
 * </pre>
 */
final class NodeDisksFormat {
  private static final Pattern FIRST = Pattern.compile("ninebark node disks (\\d{1,9})");
  private static final int VERSION = 1;

  private NodeDisksFormat() {}

  public static List<DiskLocation> read(Path file) throws IOException {
    return decode(new String(Files.readAllBytes(file), StandardCharsets.UTF_8), file.toString());
  }

  static List<DiskLocation> decode(String text, String file) throws IOException {
    var first = FIRST.matcher(text);
    if (first.lookingAt() && Integer.parseInt(first.group(1)) > VERSION) {
      throw new IOException(
          "%s: found version %s, written by a newer Ninebark; expected at most %s"
              .formatted(file, first.group(1), VERSION));
    }
    int end = text.lastIndexOf("crc32c ");
    if (end < 0 || !text.substring(end).equals("crc32c " + crc(text.substring(0, end)) + "\n")) {
      throw new IOException(file + " is corrupt, so the disks of this node are unknown");
    }
    var locations = new ArrayList<DiskLocation>();
    for (var line : text.substring(0, end).lines().skip(1).toList()) {
      var parts = line.split(" ", -1);
      if (parts.length != 5) {
        throw new IOException(file + " is invalid: '" + line + "'");
      }
      try {
        locations.add(
            new DiskLocation(
                DiskId.parse(parts[0]), parts[1], parts[2], parts[3], Long.parseLong(parts[4])));
      } catch (IllegalArgumentException bad) {
        throw new IOException(file + " is invalid: '" + line + "'", bad);
      }
    }
    return locations;
  }

  private static String crc(String text) {
    var crc = new CRC32C();
    crc.update(text.getBytes(StandardCharsets.UTF_8));
    return String.format("%08x", crc.getValue());
  }
}
