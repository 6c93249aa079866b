package ninebark.storagenode.shard;

import java.nio.ByteBuffer;
import java.util.Locale;
import java.util.OptionalInt;
import java.util.UUID;
import ninebark.storagenode.BlockChecksums;
import ninebark.storagenode.DiskId;

/**
 * The format of a container file {@code containers/00000001.nbc}: a header of 64 bytes, then
 * records ({@link RecordFormat}) without gaps, then zeros where blocks were preallocated.
 * Big-endian.
 *
 * <pre>
 *  at  bytes
 *   0      4  magic "NBco"
 *   4      1  version, 1
 *   5      3  zero
 *   8      4  the container's number, the same as in its name
 *  12      4  zero
 *  16     16  disk id
 *  32     16  cluster id
 *  48     12  zero
 *  60      4  CRC32C of the bytes before
 * </pre>
 */
final class ContainerFormat {
  static final String FOLDER = "containers";
  static final int MAGIC = 0x4E42636F;
  static final int VERSION = 1;
  static final int HEADER_BYTES = 64;

  private static final String ENDING = ".nbc";

  /** The result of checking a container's header. */
  sealed interface HeaderCheck {
    /** The header matches the file's name and disk. */
    record Own() implements HeaderCheck {}

    /** The header is undamaged, but belongs to another disk, cluster or number. */
    record Foreign(String owner) implements HeaderCheck {}

    /** The header cannot be read; the records may still be readable. */
    record Damaged() implements HeaderCheck {}

    /** The header was never written, or never reached the disk. */
    record Blank() implements HeaderCheck {}
  }

  private ContainerFormat() {}

  static String fileName(int number) {
    return String.format(Locale.ROOT, "%s/%08d.nbc", FOLDER, number);
  }

  static OptionalInt number(String plainName) {
    // A regular expression would take a good part of the start of a full disk.
    int digitCount = plainName.length() - ENDING.length();
    boolean isName = digitCount >= 8 && digitCount <= 10 && plainName.endsWith(ENDING);
    for (int at = 0; isName && at < digitCount; at++) {
      isName = plainName.charAt(at) >= '0' && plainName.charAt(at) <= '9';
    }
    return isName
        ? OptionalInt.of(Integer.parseInt(plainName, 0, digitCount, 10))
        : OptionalInt.empty();
  }

  static ByteBuffer encode(UUID cluster, DiskId disk, int number) {
    var out = ByteBuffer.allocate(HEADER_BYTES);
    out.putInt(MAGIC).put((byte) VERSION).put(new byte[3]).putInt(number).putInt(0);
    put(out, disk.value());
    put(out, cluster);
    out.put(new byte[12]);
    out.putInt(BlockChecksums.crc(out.slice(0, HEADER_BYTES - 4)));
    return out.flip();
  }

  static HeaderCheck decode(ByteBuffer header, UUID cluster, DiskId disk, int number)
      throws FormatVersionException {
    boolean blank = true;
    for (int at = header.position(); at < header.limit(); at++) {
      blank &= header.get(at) == 0;
    }
    if (blank) {
      return new HeaderCheck.Blank();
    }
    if (header.remaining() < HEADER_BYTES
        || header.getInt(0) != MAGIC
        || header.getInt(HEADER_BYTES - 4)
            != BlockChecksums.crc(header.slice(0, HEADER_BYTES - 4))) {
      return new HeaderCheck.Damaged();
    }
    int version = Byte.toUnsignedInt(header.get(4));
    if (version != VERSION) {
      throw new FormatVersionException(fileName(number), version, VERSION);
    }
    int foundNumber = header.getInt(8);
    var foundDisk = new UUID(header.getLong(16), header.getLong(24));
    var foundCluster = new UUID(header.getLong(32), header.getLong(40));
    if (foundNumber == number && foundDisk.equals(disk.value()) && foundCluster.equals(cluster)) {
      return new HeaderCheck.Own();
    }
    return new HeaderCheck.Foreign(
        "container " + foundNumber + " of disk " + foundDisk + " in cluster " + foundCluster);
  }

  private static void put(ByteBuffer out, UUID id) {
    out.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
  }
}
