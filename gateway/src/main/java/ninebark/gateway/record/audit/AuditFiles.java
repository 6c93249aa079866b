package ninebark.gateway.record.audit;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import ninebark.gateway.record.audit.AuditFormat.Head;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.IoError;
import ninebark.storagenode.file.LocalDigits;
import ninebark.storagenode.file.PinnedFolder;
import ninebark.storagenode.file.PrivateFolder;

/**
 * The files of an audit log. Each is named by the number of its first line. The oldest ones are
 * deleted when all of them exceed their limit. Threads: one.
 */
public final class AuditFiles implements AutoCloseable {
  private static final Pattern NAME = Pattern.compile("audit-\\d{12}\\.jsonl");
  private static final int SEARCH_STEP_BYTES = 64 << 10;

  /** The last line has wrong bytes, so no further line can continue the chain of hashes. */
  static final class DamagedEndException extends IOException {
    private static final long serialVersionUID = 1;

    DamagedEndException(Path file) {
      super(file + ": the last line is damaged");
    }
  }

  private final Path folder;
  private final long keepBytes;
  private final long fileBytes;
  private FileChannel file;
  private long end;
  private Head head;

  /** True after an error of the device: a bad sector at the end would refuse each further line. */
  private boolean isEndUnusable;

  private AuditFiles(Path folder, long keepBytes, FileChannel file, long end, Head head) {
    this.folder = folder;
    this.keepBytes = keepBytes;
    this.fileBytes = Math.max(1, keepBytes / 16);
    this.file = file;
    this.end = end;
    this.head = head;
  }

  /**
   * Opens the log, or creates it. Continues after the last complete line: a crash may have left a
   * part of one.
   *
   * @param keepBytes the size of all files, above which the oldest is deleted
   * @throws DamagedEndException if the last complete line is not one of an audit log
   */
  static AuditFiles open(Path folder, long keepBytes) throws IOException {
    PinnedFolder.createDirectories(folder);
    PrivateFolder.restrict(folder);
    LocalDigits.rename(folder);
    var files = list(folder);
    if (files.isEmpty()) {
      return new AuditFiles(folder, keepBytes, create(folder, 1), 0, Head.NONE);
    }
    var last = files.getLast();
    var file = FileChannel.open(last, StandardOpenOption.READ, StandardOpenOption.WRITE);
    try {
      long end = endOfLastLine(file, file.size());
      var head = end == 0 ? headBefore(files) : head(last, file, end);
      file.truncate(end);
      return new AuditFiles(folder, keepBytes, file, end, head);
    } catch (IOException | RuntimeException failure) {
      file.close();
      throw failure;
    }
  }

  /** Returns the files in the order of their lines. */
  public static List<Path> list(Path folder) throws IOException {
    return Folders.list(folder).stream()
        .filter(file -> NAME.matcher(file.getFileName().toString()).matches())
        .sorted()
        .toList();
  }

  /** Lines with their line breaks, the first one's number, and how many they are. */
  record Lines(long first, int count, String text) {}

  /**
   * Returns the lines from a number on; later ones if the files with these were deleted.
   *
   * @param last the last line to return
   * @param maxLength of the text, if there is more than one line
   */
  static Lines read(Path folder, long from, long last, int maxLength) throws IOException {
    var files = list(folder);
    int at = 0;
    while (at + 1 < files.size() && firstLine(files.get(at + 1)) <= from) {
      at++;
    }
    long first = Math.max(from, firstLine(files.get(at)));
    var text = new StringBuilder();
    int count = 0;
    try (var lines = Files.newBufferedReader(files.get(at), StandardCharsets.UTF_8)) {
      for (long number = firstLine(files.get(at)); number <= last; number++) {
        var line = lines.readLine();
        if (line == null || (count > 0 && text.length() + line.length() >= maxLength)) {
          break;
        }
        if (number >= first) {
          text.append(line).append('\n');
          count++;
        }
      }
    }
    return new Lines(first, count, text.toString());
  }

  private static long firstLine(Path file) {
    return Long.parseLong(
        Pattern.compile("\\D").matcher(file.getFileName().toString()).replaceAll(""));
  }

  /** Returns the name of the file that begins with a line. */
  static String name(long firstLine) {
    return String.format(Locale.ROOT, "audit-%012d.jsonl", firstLine);
  }

  /** Returns the head before the last file, which is empty. */
  private static Head headBefore(List<Path> files) throws IOException {
    if (files.size() == 1) {
      return Head.NONE;
    }
    var before = files.get(files.size() - 2);
    try (var file = FileChannel.open(before, StandardOpenOption.READ)) {
      return head(before, file, file.size());
    }
  }

  private static Head head(Path path, FileChannel file, long end) throws IOException {
    long start = endOfLastLine(file, end - 1);
    var line = new String(read(file, start, end - 1).array(), StandardCharsets.UTF_8);
    return AuditFormat.before(line)
        .map(before -> before.after(line))
        .orElseThrow(() -> new DamagedEndException(path));
  }

  /** Returns the position after the last line break before a position; 0 if there is none. */
  private static long endOfLastLine(FileChannel file, long before) throws IOException {
    for (long end = before; end > 0; end -= SEARCH_STEP_BYTES) {
      long from = Math.max(0, end - SEARCH_STEP_BYTES);
      var bytes = read(file, from, end);
      for (int i = bytes.position() - 1; i >= 0; i--) {
        if (bytes.get(i) == '\n') {
          return from + i + 1;
        }
      }
    }
    return 0;
  }

  private static ByteBuffer read(FileChannel file, long from, long end) throws IOException {
    var bytes = ByteBuffer.allocate((int) (end - from));
    while (bytes.hasRemaining() && file.read(bytes, from + bytes.position()) >= 0) {
      // Read on.
    }
    return bytes;
  }

  private static FileChannel create(Path folder, long firstLine) throws IOException {
    var path = folder.resolve(name(firstLine));
    Folders.writePrivately(path, "");
    return FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
  }

  /** Adds lines and fsyncs them together. If this fails, the log is as before. */
  void append(List<Counted> events) throws IOException {
    var text = new StringBuilder();
    var next = head;
    for (var each : events) {
      var line = AuditFormat.encode(next, each.event, each.times);
      text.append(line).append('\n');
      next = next.after(line);
    }
    if (end >= fileBytes || isEndUnusable) {
      startFile();
    }
    var bytes = StandardCharsets.UTF_8.encode(text.toString());
    int length = bytes.remaining();
    try {
      while (bytes.hasRemaining()) {
        file.write(bytes, end + length - bytes.remaining());
      }
      file.force(false);
    } catch (IOException failure) {
      isEndUnusable = end > 0 && IoError.of(failure) == IoError.DEVICE;
      discard(failure);
      throw failure;
    }
    end += length;
    head = next;
  }

  /** An event, and the number of equal requests that it stands for. */
  record Counted(AuditEvent event, long times) {}

  private void discard(IOException failure) {
    try {
      file.truncate(end);
    } catch (IOException second) {
      // The next append overwrites the same bytes.
      failure.addSuppressed(second);
    }
  }

  private void startFile() throws IOException {
    var next = create(folder, head.line() + 1);
    file.close();
    file = next;
    end = 0;
    isEndUnusable = false;
    var files = list(folder);
    long total = 0;
    for (int i = files.size() - 1; i >= 0; i--) {
      total += Files.size(files.get(i));
      if (total > keepBytes) {
        Files.delete(files.get(i));
      }
    }
  }

  Optional<Head> head() {
    return Optional.of(head).filter(known -> known.line() > 0);
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
