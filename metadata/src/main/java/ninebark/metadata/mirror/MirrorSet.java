package ninebark.metadata.mirror;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import ninebark.metadata.folder.ChecksummedText;
import ninebark.storagenode.DiskId;

/**
 * The disks that hold a complete mirror of the index. The replica's folder and every disk store the
 * newest set, so that a mirror that was left behind is never taken for a complete one.
 *
 * <pre>
 * ninebark-index-mirrors 1
 * epoch N UUID      N increases with each set; the random UUID distinguishes sets with equal N
 * devices N         devices that store the set, with that of the replica
 * mirror DISK       one line for each mirror
 * crc32c HEX
 * </pre>
 */
record MirrorSet(long epoch, UUID id, int deviceCount, List<DiskId> disks) {
  static final MirrorSet NONE = new MirrorSet(0, new UUID(0, 0), 0, List.of());

  private static final int VERSION = 1;
  private static final Pattern LINES =
      Pattern.compile(
          "ninebark-index-mirrors 1\nepoch (\\d{1,18}) ([0-9a-f-]{36})\ndevices (\\d{1,9})\n"
              + "((?:mirror [0-9a-f-]{36}\n)*)");

  MirrorSet {
    disks = List.copyOf(disks);
  }

  static MirrorSet read(Path file) throws IOException {
    var lines = ChecksummedText.read(file, VERSION, LINES);
    return new MirrorSet(
        Long.parseLong(lines.group(1)),
        UUID.fromString(lines.group(2)),
        Integer.parseInt(lines.group(3)),
        Arrays.stream(lines.group(4).split("\n"))
            .filter(line -> !line.isEmpty())
            .map(line -> new DiskId(UUID.fromString(line.substring("mirror ".length()))))
            .toList());
  }

  void write(Path file) throws IOException {
    ChecksummedText.write(
        file,
        "ninebark-index-mirrors "
            + VERSION
            + "\nepoch "
            + epoch
            + " "
            + id
            + "\ndevices "
            + deviceCount
            + "\n"
            + disks.stream().map(disk -> "mirror " + disk + "\n").collect(Collectors.joining()));
  }
}
