package ninebark.metadata.mirror;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import ninebark.metadata.DamagedIndexException;
import ninebark.storagenode.BlockChecksums;
import ninebark.storagenode.file.Folders;

/**
 * The log entries of one mirror, in files {@code log-NUMBER}. Each start of the server begins a new
 * file, and so does each new base. Big-endian.
 *
 * <pre>
 *  at  bytes
 *   0      4  magic "NBml"
 *   4      1  version, 1
 *   5         entries:
 *          4  length n
 *          8  index in the Raft log
 *          n  the entry; empty for an entry of Raft itself
 *          4  CRC32C of all before in this entry
 * </pre>
 *
 * <p>A file may end with an incomplete entry, which was never acknowledged. After an unclean stop,
 * the last entries are written again. An entry that differs from an earlier one with the same index
 * replaces it and all that followed, because the replica itself never had them.
 *
 * <p>Zeros are written ahead of the entries. An fsync that also had to store a new length of the
 * file would take two to three times as long, because it waits for the file system's journal. A log
 * that is fsynced only from time to time needs none.
 */
final class MirrorLog implements AutoCloseable {
  private static final int MAGIC = 0x4E426D6C;
  private static final int VERSION = 1;
  private static final int HEAD_BYTES = 5;
  private static final int ENTRY_HEAD_BYTES = 12;
  private static final int CRC_BYTES = 4;
  private static final String PREFIX = "log-";

  private static final int MIN_AHEAD_BYTES = 64 << 10;
  private static final int MAX_AHEAD_BYTES = 4 << 20;

  private final FileChannel file;

  /** Length of the file with the zeros at its end. */
  private long allocated;

  /** An entry; its content is not changed. */
  record Entry(long index, ByteBuffer content) {}

  /** The place of an entry in a file. */
  private record Position(Path file, long offset, int length, int crc) {}

  private record Located(long index, Position position) {}

  /**
   * The end of a log.
   *
   * @param index that of the last entry; -1 if there is none
   * @param unknownCount number of entries with commands that the replica's own log lacks
   */
  record End(long index, int unknownCount) {}

  /** Receives the entries of a log in their order. */
  interface Reader {
    void read(Entry entry) throws IOException;
  }

  /**
   * Entries are fsynced no later than this after they were written; zero means an fsync for each
   * entry.
   */
  private final Duration fsyncInterval;

  /** Time of the first write that is not fsynced yet. */
  private OptionalLong dirtySince = OptionalLong.empty();

  private MirrorLog(FileChannel file, Duration fsyncInterval) {
    this.file = file;
    this.fsyncInterval = fsyncInterval;
  }

  /** Creates the next file. */
  static MirrorLog create(Path folder, Duration fsyncInterval) throws IOException {
    var files = files(folder);
    long number = files.isEmpty() ? 1 : number(files.getLast()) + 1;
    var file =
        FileChannel.open(
            folder.resolve(PREFIX + String.format(Locale.ROOT, "%010d", number)),
            StandardOpenOption.CREATE_NEW,
            StandardOpenOption.WRITE);
    try {
      write(file, ByteBuffer.allocate(HEAD_BYTES).putInt(MAGIC).put((byte) VERSION).flip());
      file.force(true);
      Folders.fsync(folder);
      return new MirrorLog(file, fsyncInterval);
    } catch (IOException | RuntimeException failure) {
      file.close();
      throw failure;
    }
  }

  /** Returns the files of a log, oldest first. */
  static List<Path> files(Path folder) throws IOException {
    return Folders.list(folder).stream()
        .filter(file -> file.getFileName().toString().startsWith(PREFIX))
        .sorted()
        .toList();
  }

  private static long number(Path file) {
    return Long.parseLong(file.getFileName().toString().substring(PREFIX.length()));
  }

  /** Writes entries, fsyncs them if that is due, and returns their bytes. */
  long append(List<Entry> entries) throws IOException {
    int size =
        entries.stream()
            .mapToInt(entry -> ENTRY_HEAD_BYTES + entry.content.remaining() + CRC_BYTES)
            .sum();
    var bytes = ByteBuffer.allocate(size);
    for (var entry : entries) {
      int start = bytes.position();
      bytes.putInt(entry.content.remaining()).putLong(entry.index).put(entry.content.duplicate());
      bytes.putInt(BlockChecksums.crc(bytes.duplicate().flip().position(start)));
    }
    if (fsyncInterval.isZero() && file.position() + size > allocated) {
      // A crash leaves the zeros behind, so a server that crashes again and again must write few.
      allocated =
          file.position() + size + Math.clamp(file.position(), MIN_AHEAD_BYTES, MAX_AHEAD_BYTES);
      writeZeros(file.position(), allocated);
    }
    write(file, bytes.flip());
    if (dirtySince.isEmpty()) {
      dirtySince = OptionalLong.of(System.nanoTime());
    }
    fsyncIfDue();
    return size;
  }

  /** Returns the time until entries must be fsynced; empty if all are. */
  Optional<Duration> untilFsync() {
    return dirtySince.isEmpty()
        ? Optional.empty()
        : Optional.of(fsyncInterval.minusNanos(System.nanoTime() - dirtySince.getAsLong()));
  }

  /** Fsyncs the entries if the oldest one has waited for the interval. */
  void fsyncIfDue() throws IOException {
    if (untilFsync().filter(left -> !left.isPositive()).isPresent()) {
      file.force(false);
      dirtySince = OptionalLong.empty();
    }
  }

  /** Fills a range, so that later writes to it change neither the length nor the extents. */
  private void writeZeros(long from, long to) throws IOException {
    var zeros = ByteBuffer.allocate((int) (to - from));
    while (zeros.hasRemaining()) {
      var _ = file.write(zeros, from + zeros.position());
    }
    file.force(true);
  }

  private static void write(FileChannel file, ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      var _ = file.write(bytes);
    }
  }

  /**
   * Reads all entries after an index.
   *
   * @return the index of the last entry, or {@code after} if there is none
   * @throws DamagedIndexException if entries are missing in between
   */
  static long read(Path folder, long after, Reader reader) throws IOException {
    var found = new ArrayList<Position>();
    for (var path : files(folder)) {
      for (var entry : scan(path)) {
        if (entry.index > after) {
          add(entry.position, entry.index - after - 1, found);
        }
      }
    }
    long index = after;
    for (var position : found) {
      index++;
      try (var file = FileChannel.open(position.file, StandardOpenOption.READ)) {
        var content = read(file, position.offset, position.length);
        reader.read(new Entry(index, content));
      }
    }
    return index;
  }

  /**
   * Returns the end of a log. Reads only the newest files, back to an entry that the replica has.
   *
   * @param known index of the last entry in the replica's own log
   */
  static End end(Path folder, long known) throws IOException {
    long last = -1;
    int unknown = 0;
    for (var path : files(folder).reversed()) {
      var entries = scan(path);
      if (!entries.isEmpty()) {
        last = Math.max(last, entries.getLast().index);
        unknown +=
            (int)
                entries.stream()
                    .filter(entry -> entry.index > known && entry.position.length > 0)
                    .count();
        if (entries.getFirst().index <= known + 1) {
          break;
        }
      }
    }
    return new End(last, unknown);
  }

  /** Returns the entries of a file up to the first incomplete one. */
  private static List<Located> scan(Path path) throws IOException {
    try (var file = FileChannel.open(path, StandardOpenOption.READ)) {
      return scan(path, file);
    }
  }

  private static List<Located> scan(Path path, FileChannel file) throws IOException {
    var found = new ArrayList<Located>();
    long size = file.size();
    if (size < HEAD_BYTES) {
      return found;
    }
    var head = read(file, 0, HEAD_BYTES);
    int magic = head.getInt();
    int version = head.get();
    if (magic != MAGIC || version != VERSION) {
      throw new DamagedIndexException(
          path + ": found no log of an index mirror with version " + VERSION);
    }
    long at = HEAD_BYTES;
    while (at + ENTRY_HEAD_BYTES + CRC_BYTES <= size) {
      var start = read(file, at, ENTRY_HEAD_BYTES);
      int length = start.getInt();
      long index = start.getLong();
      if (length < 0 || at + ENTRY_HEAD_BYTES + length + CRC_BYTES > size) {
        return found;
      }
      var entry = read(file, at, ENTRY_HEAD_BYTES + length + CRC_BYTES);
      int crc = entry.getInt(ENTRY_HEAD_BYTES + length);
      if (BlockChecksums.crc(entry.duplicate().limit(ENTRY_HEAD_BYTES + length)) != crc) {
        return found;
      }
      found.add(new Located(index, new Position(path, at + ENTRY_HEAD_BYTES, length, crc)));
      at += ENTRY_HEAD_BYTES + length + CRC_BYTES;
    }
    return found;
  }

  private static void add(Position entry, long number, List<Position> found)
      throws DamagedIndexException {
    if (number > found.size()) {
      throw new DamagedIndexException(
          entry.file + ": " + (number - found.size()) + " entries before it are missing");
    }
    if (number < found.size()) {
      var earlier = found.get((int) number);
      if (earlier.length == entry.length && earlier.crc == entry.crc) {
        return;
      }
      found.subList((int) number, found.size()).clear();
    }
    found.add(entry);
  }

  private static ByteBuffer read(FileChannel file, long at, int length) throws IOException {
    var bytes = ByteBuffer.allocate(length);
    while (bytes.hasRemaining()) {
      if (file.read(bytes, at + bytes.position()) < 0) {
        throw new EOFException("the log of an index mirror became shorter while it was read");
      }
    }
    return bytes.flip();
  }

  @Override
  public void close() throws IOException {
    try (file) {
      file.truncate(file.position());
      file.force(false);
    }
  }
}
