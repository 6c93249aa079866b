package ninebark.storagenode.shard;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import ninebark.storagenode.BlockChecksums;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.file.Damage;
import ninebark.storagenode.file.DiskFiles;
import ninebark.storagenode.file.IoError;

/**
 * The format of a disk's file {@code identity}, and of its copy {@code spare/identity}, without
 * which one bad sector would cost the whole disk. Earlier releases ignore the copy. Big-endian.
 *
 * <pre>
 *   at  bytes
 *    0      4  magic "NBid"
 *    4      1  version, 2
 *    5      3  zero
 *    8     16  cluster id
 *   24     16  disk id
 *   40     16  incarnation
 *   56      2  N, length of the node's name, then the name, UTF-8
 * 58+N      2  A, length of the AZ's name, then the name, UTF-8
 *  ...      4  CRC32C of the bytes before
 * </pre>
 */
final class IdentityFormat {
  static final String FILE = "identity";
  static final int MAGIC = 0x4E426964;
  static final int VERSION = 2;

  private static final String UNFINISHED_SUFFIX = ".new";
  static final String UNFINISHED_FILE = FILE + UNFINISHED_SUFFIX;

  /** File systems place the files of another folder elsewhere on the drive. */
  private static final String COPY_FOLDER = "spare";

  static final String COPY = COPY_FOLDER + "/" + FILE;
  private static final int MAX_BYTES = 4096;

  private IdentityFormat() {}

  /** Writes the identity atomically: after a crash the file is complete or does not exist. */
  static void write(DiskFiles files, DiskIdentity identity) throws IOException {
    write(files, identity, FILE, "");
  }

  private static void write(DiskFiles files, DiskIdentity identity, String name, String folder)
      throws IOException {
    var unfinished = name + UNFINISHED_SUFFIX;
    files.delete(unfinished);
    try (var file = files.create(unfinished)) {
      file.write(List.of(encode(identity)), 0);
      file.force();
    }
    files.rename(unfinished, name);
    files.fsyncFolder(folder);
  }

  /**
   * Reads the identity, or its copy if it is damaged. A missing identity is not replaced by its
   * copy, because an operator may have deleted it.
   */
  static DiskIdentity read(DiskFiles files) throws IOException {
    try {
      return read(files, FILE);
    } catch (IOException failure) {
      if (!(failure instanceof DamagedException) && IoError.of(failure) != IoError.DEVICE) {
        throw failure;
      }
      return readIfSound(files, COPY).orElseThrow(() -> failure);
    }
  }

  /**
   * Makes both files hold this identity.
   *
   * @return true if one of them was damaged
   */
  static boolean repair(DiskFiles files, DiskIdentity identity) throws IOException {
    boolean hadCopy = files.exists(COPY);
    var original = readIfSound(files, FILE);
    var copy = readIfSound(files, COPY);
    // Otherwise the folder may have been unmounted, or be that of another disk.
    var owner = original.or(() -> copy).orElse(identity).disk();
    if (!files.exists(FILE) || !owner.equals(identity.disk())) {
      return false;
    }
    if (!original.equals(Optional.of(identity))) {
      write(files, identity);
    }
    if (!copy.equals(Optional.of(identity))) {
      files.makeFolder(COPY_FOLDER);
      write(files, identity, COPY, COPY_FOLDER);
    }
    return original.isEmpty() || (hadCopy && copy.isEmpty());
  }

  /** The content of a file does not match its checksum. */
  private static final class DamagedException extends IOException {
    private static final long serialVersionUID = 1;

    DamagedException(String file) {
      super(file + " is damaged, so the disk cannot be identified; the disk is not used");
    }
  }

  private static Optional<DiskIdentity> readIfSound(DiskFiles files, String name)
      throws IOException {
    return files.exists(name)
        ? Damage.readIfSound(() -> read(files, name), _ -> {})
        : Optional.empty();
  }

  private static DiskIdentity read(DiskFiles files, String name) throws IOException {
    var bytes = ByteBuffer.allocate(MAX_BYTES);
    try (var file = files.open(name)) {
      file.read(bytes, 0);
    }
    return decode(bytes.flip(), files.description() + "/" + name);
  }

  /** Drops both files from the page cache, so that {@link #repair} sees what is on the drive. */
  static void evict(DiskFiles files) throws IOException {
    for (var name : List.of(FILE, COPY)) {
      if (files.exists(name)) {
        try (var file = files.open(name)) {
          file.evict(0, MAX_BYTES);
        }
      }
    }
  }

  static ByteBuffer encode(DiskIdentity identity) {
    var out = ByteBuffer.allocate(MAX_BYTES);
    out.putInt(MAGIC).put((byte) VERSION).put(new byte[3]);
    for (var id : List.of(identity.cluster(), identity.disk().value(), identity.incarnation())) {
      out.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
    }
    for (var name : List.of(identity.node(), identity.az())) {
      var utf8 = name.getBytes(StandardCharsets.UTF_8);
      if (utf8.length > 1024) {
        throw new IllegalArgumentException(
            "name of a node or AZ: expected at most 1024 bytes, found " + name);
      }
      out.putShort((short) utf8.length).put(utf8);
    }
    out.putInt(BlockChecksums.crc(out.slice(0, out.position())));
    return out.flip();
  }

  static DiskIdentity decode(ByteBuffer bytes, String file) throws IOException {
    int crcAt = bytes.limit() - 4;
    if (bytes.limit() < 64
        || bytes.getInt(0) != MAGIC
        || BlockChecksums.crc(bytes.slice(0, crcAt)) != bytes.getInt(crcAt)) {
      throw new DamagedException(file);
    }
    int version = Byte.toUnsignedInt(bytes.get(4));
    if (version != VERSION) {
      throw new FormatVersionException(file, version, VERSION);
    }
    var in = bytes.duplicate().position(8);
    var cluster = new UUID(in.getLong(), in.getLong());
    var disk = new DiskId(new UUID(in.getLong(), in.getLong()));
    var incarnation = new UUID(in.getLong(), in.getLong());
    return new DiskIdentity(cluster, disk, text(in), text(in), incarnation);
  }

  private static String text(ByteBuffer in) {
    var utf8 = new byte[in.getShort()];
    in.get(utf8);
    return new String(utf8, StandardCharsets.UTF_8);
  }
}
