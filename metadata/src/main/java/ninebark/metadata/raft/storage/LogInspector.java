package ninebark.metadata.raft.storage;

import com.google.re2j.Pattern;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.zip.CRC32C;
import ninebark.metadata.DamagedIndexException;
import ninebark.metadata.rocks.AppliedPosition;
import ninebark.storagenode.file.Folders;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the Raft log before Ratis opens it, and distinguishes a torn last write from damage.
 *
 * <p>A crash may leave the last write incomplete. It was never acknowledged, so it is trimmed. Any
 * other fault affects entries that were complete, and perhaps acknowledged. They are never trimmed;
 * the replica does not start.
 *
 * <pre>
 * segment     "RaftLog1", entries, zeros up to the end of the file
 * entry       length as a varint, so many bytes, CRC-32C of both (4, big-endian)
 *             the bytes are a protobuf message that begins 08 term-varint 10 index-varint
 *             (a zero is left out with its tag)
 * file names  log_FIRST-LAST when closed, log_inprogress_FIRST the last one
 * </pre>
 */
public final class LogInspector {
  private static final Logger LOG = LoggerFactory.getLogger(LogInspector.class);
  private static final byte[] HEADER = "RaftLog1".getBytes(StandardCharsets.US_ASCII);
  private static final Pattern SEGMENT = Pattern.compile("log_(?:inprogress_(\\d+)|(\\d+)-(\\d+))");

  private LogInspector() {}

  /** A file of the log; an open segment has no last index yet. */
  private record Segment(Path file, long first, OptionalLong last) {}

  private record Entry(int offset, int end, long term, long index) {}

  /**
   * Requires the complete log, for a replica whose rows are missing: only the whole log can restore
   * them.
   *
   * @throws DamagedIndexException if the log is missing too, or its beginning was purged
   */
  public static void requireBeginning(Path folder) throws IOException {
    var segments = Files.isDirectory(folder) ? segments(folder) : List.<Segment>of();
    if (segments.isEmpty() || segments.getFirst().first > 0) {
      throw new DamagedIndexException(
          "index rows beside "
              + folder
              + ": missing, and the log cannot restore them: it "
              + (segments.isEmpty()
                  ? "is missing too"
                  : "begins at entry " + segments.getFirst().first));
    }
  }

  /**
   * Checks the log in this folder against the applied position of the rows.
   *
   * @param installed position of the last installed snapshot; once the rows have reached it, the
   *     log may lack all entries up to it
   * @return the index of the replica's last entry
   * @throws DamagedIndexException if the log is damaged or incomplete, with a message for the
   *     operator
   */
  public static long inspect(Path folder, AppliedPosition applied, AppliedPosition installed)
      throws IOException {
    var segments = Files.isDirectory(folder) ? segments(folder) : new ArrayList<Segment>();
    long snapshotIndex = applied.index() >= installed.index() ? installed.index() : -1;
    removeCovered(segments, snapshotIndex);
    if (segments.isEmpty()) {
      if (applied.index() > snapshotIndex) {
        throw new DamagedIndexException(
            ("index log %s: missing, but the rows have applied entry %s; the"
                    + " replica does not start without its log")
                .formatted(folder, applied.index()));
      }
      return applied.index();
    }
    if (Files.notExists(folder.resolve("raft-meta"))) {
      throw new IOException(
          ("index log %s: the file raft-meta is missing. Without its term and vote"
                  + " the replica could vote twice; restore the file")
              .formatted(folder));
    }
    if (segments.getFirst().first > applied.index() + 1) {
      throw new DamagedIndexException(
          ("index log %s: begins at entry %s, but the rows have applied only entry"
                  + " %s; the entries between are missing")
              .formatted(folder, segments.getFirst().first, applied.index()));
    }
    long next = segments.getFirst().first;
    for (var segment : segments) {
      if (segment.first != next) {
        throw new DamagedIndexException(
            "index log: the entries %s to %s are missing before %s"
                .formatted(next, segment.first - 1, segment.file));
      }
      next = inspect(segment, applied);
    }
    if (next <= applied.index() && applied.index() > snapshotIndex) {
      throw new DamagedIndexException(
          ("index log %s: ends at entry %s, but the rows have applied entry %s; the"
                  + " end of the log is missing")
              .formatted(folder, next - 1, applied.index()));
    }
    // Ratis assumes that all entries are fsynced, but a killed process may only have written them.
    Folders.fsync(segments.getLast().file);
    return Math.max(next - 1, applied.index());
  }

  /**
   * Checks the log of a running replica: closed segments completely, and the open one up to the
   * applied position. Nothing is trimmed.
   *
   * @param damage receives a sentence for each damaged segment
   * @return the number of bytes read
   */
  public static long scrub(Path folder, AppliedPosition applied, List<String> damage)
      throws IOException {
    long read = 0;
    for (var segment : Files.isDirectory(folder) ? segments(folder) : List.<Segment>of()) {
      byte[] bytes;
      try {
        bytes = Files.readAllBytes(segment.file);
      } catch (NoSuchFileException closedOrPurged) {
        // The segment was renamed when it was closed, or purged; the next inspection checks it.
        continue;
      }
      read += bytes.length;
      findDamage(segment, bytes, applied).ifPresent(damage::add);
    }
    return read;
  }

  /** Receives the entries of a log in their order. */
  interface Reader {
    void read(LogEntryProto entry) throws IOException;
  }

  /** Reads the entries after an index, from the log of a replica that does not run. */
  static void read(Path folder, long after, Reader reader) throws IOException {
    long next = after + 1;
    for (var segment : segments(folder)) {
      if (segment.first > next) {
        throw damaged(segment, 0, "entry " + next + " is missing before it");
      }
      var bytes = Files.readAllBytes(segment.file);
      for (var found = nextValidEntry(bytes, HEADER.length, -1);
          found.isPresent();
          found = nextValidEntry(bytes, found.get().end, -1)) {
        var entry = found.get();
        if (entry.index > next) {
          throw damaged(segment, entry.offset, "entry " + next + " is damaged");
        }
        if (entry.index == next) {
          reader.read(
              LogEntryProto.parseDelimitedFrom(
                  new ByteArrayInputStream(bytes, entry.offset, entry.end - entry.offset)));
          next++;
        }
      }
    }
  }

  private static Optional<String> findDamage(
      Segment segment, byte[] bytes, AppliedPosition applied) {
    long last = segment.last.orElse(applied.index());
    if (last < segment.first) {
      return Optional.empty();
    }
    if (!beginsWithHeader(bytes)) {
      return Optional.of(damaged(segment, 0, "its header is wrong").getMessage());
    }
    int at = HEADER.length;
    for (long next = segment.first; next <= last; next++) {
      var entry = at < bytes.length ? entryAt(bytes, at, next) : Optional.<Entry>empty();
      if (entry.isEmpty()) {
        return Optional.of(damaged(segment, at, "entry " + next + " is damaged").getMessage());
      }
      at = entry.get().end;
    }
    return segment.last.isPresent() && !isZero(bytes, at)
        ? Optional.of(damaged(segment, at, "there is data after its end").getMessage())
        : Optional.empty();
  }

  /**
   * Removes the segments that an installed snapshot covers. They remain if the replica stopped
   * before Ratis had purged them, and Ratis would take their last entry for the replica's.
   */
  private static void removeCovered(List<Segment> segments, long snapshotIndex) throws IOException {
    while (!segments.isEmpty() && isCovered(segments.getFirst(), snapshotIndex)) {
      Files.delete(segments.removeFirst().file);
    }
  }

  private static boolean isCovered(Segment segment, long snapshotIndex) throws IOException {
    return segment.last.isPresent()
        ? segment.last.getAsLong() <= snapshotIndex
        : segment.first <= snapshotIndex
            && nextValidEntry(Files.readAllBytes(segment.file), 0, snapshotIndex).isEmpty();
  }

  private static List<Segment> segments(Path folder) throws IOException {
    var segments = new ArrayList<Segment>();
    for (var file : Folders.list(folder)) {
      var match = SEGMENT.matcher(file.getFileName().toString());
      if (match.matches()) {
        segments.add(
            match.group(1) != null
                ? new Segment(file, Long.parseLong(match.group(1)), OptionalLong.empty())
                : new Segment(
                    file,
                    Long.parseLong(match.group(2)),
                    OptionalLong.of(Long.parseLong(match.group(3)))));
      }
    }
    segments.sort(Comparator.comparingLong(Segment::first));
    return segments;
  }

  /** Returns the index after the segment's last entry. */
  private static long inspect(Segment segment, AppliedPosition applied) throws IOException {
    var bytes = Files.readAllBytes(segment.file);
    int at = HEADER.length;
    if (!beginsWithHeader(bytes)) {
      // An open segment whose header never reached the disk has no entries yet.
      if (segment.last.isEmpty() && isZero(bytes, 0) && segment.first > applied.index()) {
        return segment.first;
      }
      throw damaged(segment, 0, "its header is wrong");
    }
    long next = segment.first;
    while (at < bytes.length && bytes[at] != 0) {
      var entry = entryAt(bytes, at, next);
      if (entry.isEmpty()) {
        break;
      }
      at = entry.get().end;
      next++;
    }
    if (isZero(bytes, at)) {
      if (segment.last.isPresent() && next != segment.last.getAsLong() + 1) {
        throw damaged(segment, at, "it ends after entry " + (next - 1));
      }
      return next;
    }
    if (segment.last.isPresent()) {
      throw damaged(segment, at, "entry " + next + " is damaged, and the segment was closed");
    }
    if (next <= applied.index()) {
      throw damaged(segment, at, "entry " + next + " is damaged, and the rows have applied it");
    }
    var later = nextValidEntry(bytes, at + 1, next);
    if (later.isPresent()) {
      throw damaged(
          segment,
          at,
          "entry %s is damaged, but entry %s after it is valid, so this is no torn write"
              .formatted(next, later.get().index));
    }
    trim(segment.file, at);
    LOG.warn(
        "{}: trimmed a torn last write at byte {}; the log now ends after entry {}. The removed"
            + " data was never acknowledged",
        segment.file,
        at,
        next - 1);
    return next;
  }

  private static boolean beginsWithHeader(byte[] bytes) {
    return bytes.length >= HEADER.length
        && Arrays.equals(bytes, 0, HEADER.length, HEADER, 0, HEADER.length);
  }

  private static boolean isZero(byte[] bytes, int from) {
    // Equal to itself one byte further on: an open segment has megabytes of zeros, for which a loop
    // that is not compiled yet takes a tenth of a second.
    return from >= bytes.length
        || (bytes[from] == 0
            && Arrays.equals(bytes, from, bytes.length - 1, bytes, from + 1, bytes.length));
  }

  private static Optional<Entry> nextValidEntry(byte[] bytes, int from, long damaged) {
    for (int at = from; at < bytes.length; at++) {
      if (bytes[at] != 0) {
        var entry = entryAt(bytes, at, -1);
        if (entry.isPresent() && entry.get().index > damaged) {
          return entry;
        }
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the entry that begins here, if its checksum is valid.
   *
   * @param index expected index, -1 for any
   */
  private static Optional<Entry> entryAt(byte[] bytes, int at, long index) {
    var buffer = ByteBuffer.wrap(bytes, at, bytes.length - at);
    long length = varint(buffer);
    if (length <= 0 || length > buffer.remaining() - 4L) {
      return Optional.empty();
    }
    int body = buffer.position();
    int end = body + (int) length;
    long term = field(buffer, 0x08);
    long found = field(buffer, 0x10);
    if (term < 0 || found < 0 || (index >= 0 && found != index)) {
      return Optional.empty();
    }
    var crc = new CRC32C();
    crc.update(bytes, at, end - at);
    if ((int) crc.getValue() != buffer.getInt(end)) {
      return Optional.empty();
    }
    return Optional.of(new Entry(at, end + 4, term, found));
  }

  /** Reads a protobuf field that is omitted if it is zero. */
  private static long field(ByteBuffer buffer, int tag) {
    if (!buffer.hasRemaining() || buffer.get(buffer.position()) != tag) {
      return 0;
    }
    buffer.get();
    return varint(buffer);
  }

  private static long varint(ByteBuffer buffer) {
    long value = 0;
    for (int shift = 0; shift < 63 && buffer.hasRemaining(); shift += 7) {
      byte b = buffer.get();
      value |= (long) (b & 0x7f) << shift;
      if (b >= 0) {
        return value;
      }
    }
    return -1;
  }

  private static void trim(Path file, int length) throws IOException {
    try (var channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.truncate(length);
      channel.force(true);
    }
  }

  private static DamagedIndexException damaged(Segment segment, int offset, String reason) {
    return new DamagedIndexException(
        ("index log file %s: damaged at byte %s: %s. It may hold acknowledged"
                + " changes and is not trimmed; restore the file")
            .formatted(segment.file, offset, reason));
  }
}
