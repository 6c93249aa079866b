package ninebark.metadata.snapshot;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import ninebark.erasure.checksum.Crc;
import ninebark.metadata.rocks.TableFiles;

/**
 * The checksums of the files in the last copy of one partition's rows. RocksDB's tables never
 * change, and each copy consists of hard links to them, so a table is read only when it is new.
 *
 * <p>The name does not identify a table, because a replica that was resynced or restored has other
 * tables under the same names. So the inode, the size and the time of the last change must be equal
 * too. The manifest of a snapshot records them, so that a start need not read the tables again.
 *
 * <p>Threads: one.
 */
final class TableChecksums {
  private static final int BUFFER_BYTES = 1 << 20;

  private record Identity(String name, long bytes, String fingerprint) {}

  private final LongConsumer onRead;
  private Map<Identity, Long> previous = new HashMap<>();
  private Map<Identity, Long> current = new HashMap<>();

  /**
   * @param onRead receives the number of bytes of each file that is read
   * @param stored the files of the newest snapshot
   */
  TableChecksums(LongConsumer onRead, List<Snapshot.StoredFile> stored) {
    this.onRead = onRead;
    stored.forEach(file ->
        previous.put(new Identity(file.name(), file.bytes(), file.fingerprint()), file.crc64()));
  }

  /**
   * Returns the inode and the time of the last change of a table; empty for other files. It leaves
   * out the number of the device, which may change when the machine restarts.
   */
  static String fingerprint(Path file) throws IOException {
    return TableFiles.isTable(file.getFileName().toString())
            && file.getFileSystem().supportedFileAttributeViews().contains("unix")
        ? Files.getAttribute(file, "unix:ino") + " " + Files.getLastModifiedTime(file)
        : "";
  }

  /** Returns the CRC64NVME of a file, which is read unless it is a known table. */
  long of(Path file) throws IOException {
    var identity = new Identity(file.getFileName().toString(), Files.size(file), fingerprint(file));
    if (identity.fingerprint.isEmpty()) {
      return read(file);
    }
    var known = current.getOrDefault(identity, previous.get(identity));
    long crc64 = known != null ? known : read(file);
    current.put(identity, crc64);
    return crc64;
  }

  /** Forgets the tables that were not asked for since the last call. */
  void endCopy() {
    previous = current;
    current = new HashMap<>();
  }

  /** Forgets the checksum of a file whose bytes did not match it. */
  void forget(String name) {
    previous.keySet().removeIf(identity -> identity.name.equals(name));
    current.keySet().removeIf(identity -> identity.name.equals(name));
  }

  private long read(Path path) throws IOException {
    var crc = Crc.CRC64NVME.start();
    try (var in = FileChannel.open(path, StandardOpenOption.READ);
        var arena = Arena.ofConfined()) {
      var buffer = arena.allocate(BUFFER_BYTES).asByteBuffer();
      while (in.read(buffer) >= 0) {
        crc.update(buffer.flip());
        buffer.clear();
      }
      onRead.accept(in.position());
    }
    return crc.value();
  }
}
