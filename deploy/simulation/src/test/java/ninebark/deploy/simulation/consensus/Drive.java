package ninebark.deploy.simulation.consensus;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.CopyOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * The drive of one machine. Its files are real ones, and this class remembers what a power cut may
 * undo, as on a file system with a journal: the unsynced end of a file, an unsynced overwrite, and
 * the last renames that replaced a file. An fsync with metadata makes all earlier renames durable.
 */
final class Drive {
  enum Health {
    GOOD,
    /** Some fsyncs are slow. */
    SLOW,
    /** Each fsync takes at least a second. */
    CRAWLING,
    HUNG,
    FULL
  }

  private record Open(FileChannel channel, Path file) {}

  private record Content(Path file, ByteString bytes) {
    static Content of(Path file) throws IOException {
      return new Content(file, ByteString.copyFrom(Files.readAllBytes(file)));
    }

    void restore() throws IOException {
      if (Files.exists(file)) {
        Files.write(file, bytes.toByteArray());
      }
    }
  }

  private final Schedule schedule;
  private final List<Open> open = new ArrayList<>();

  /** The offset of the first unsynced byte of each file that has one. */
  private final Map<Path, Long> unsynced = new TreeMap<>();

  /** The files that unsynced renames have replaced, oldest first. */
  private final List<Content> replaced = new ArrayList<>();

  /** The fsynced content of files that are overwritten in place. */
  private final Map<Path, Content> overwritten = new TreeMap<>();

  /** Amid faults, the drives differ in their speed. */
  private final int maxFsyncMillis;

  Health health = Health.GOOD;
  private boolean isNextAccessSlow;

  Drive(Schedule schedule) {
    this.schedule = schedule;
    maxFsyncMillis = schedule.any(List.of(10, 10, 300));
  }

  long freeBytes() {
    return health == Health.FULL ? 0 : 1L << 40;
  }

  FileChannel opened(Path file, FileChannel channel) {
    open.removeIf(each -> !each.channel.isOpen());
    open.add(new Open(channel, file));
    return channel;
  }

  private Path fileOf(FileChannel channel) throws IOException {
    for (var each : open) {
      if (each.channel.equals(channel)) {
        return each.file;
      }
    }
    throw new ClosedChannelException();
  }

  int write(FileChannel channel, ByteBuffer bytes) throws IOException {
    if (health == Health.FULL) {
      throw new IOException("No space left on device");
    }
    unsynced.merge(fileOf(channel), channel.position(), Math::min);
    return channel.write(bytes);
  }

  void fsync(FileChannel channel, boolean withMetadata) throws IOException {
    var file = fileOf(channel);
    if (isLog(file)) {
      schedule.faults.notice(Nemesis.Moment.LOG_FSYNC, schedule.machine());
    }
    await();
    // Like a real fsync, this fails if the thread was interrupted.
    var _ = channel.size();
    unsynced.remove(file);
    if (withMetadata) {
      replaced.clear();
    }
  }

  void fsync(RandomAccessFile file) throws IOException {
    try {
      var name = RandomAccessFile.class.getDeclaredField("path");
      name.setAccessible(true);
      var path = Path.of((String) name.get(file));
      await();
      overwritten.put(path, Content.of(path));
    } catch (ReflectiveOperationException changed) {
      throw new IllegalStateException("this JDK cannot be simulated", changed);
    }
  }

  /** Returns the fsynced beginning of a file, with one character for each byte. */
  String fsyncedText(Path file) throws IOException {
    var text = Files.readString(file, StandardCharsets.ISO_8859_1);
    return text.substring(
        0, (int) Math.min(text.length(), unsynced.getOrDefault(file, Long.MAX_VALUE)));
  }

  void fsyncNames() {
    await();
    replaced.clear();
  }

  static boolean isLog(Path file) {
    return file.getFileName().toString().startsWith("log_");
  }

  /** Makes one access slow, so that those of other threads overtake it. */
  void delayNextAccess() {
    isNextAccessSlow = true;
  }

  void access() {
    if (isNextAccessSlow) {
      isNextAccessSlow = false;
      schedule.sleep(Duration.ofMillis(schedule.random.nextInt(1000)));
    }
  }

  private void await() {
    schedule.faults.notice(Nemesis.Moment.FSYNC, schedule.machine());
    access();
    int usualMillis = schedule.faults.isActive() ? maxFsyncMillis : 10;
    schedule.sleep(schedule.upTo(Duration.ofMillis(health == Health.SLOW ? 2000 : usualMillis)));
    if (health == Health.CRAWLING) {
      schedule.sleep(Duration.ofMillis(1000 + schedule.random.nextInt(1000)));
    }
    while (health == Health.HUNG) {
      schedule.sleep(Duration.ofMillis(100));
    }
  }

  Path move(Path from, Path to, CopyOption... options) throws IOException {
    var old = Files.isRegularFile(to) ? List.of(Content.of(to)) : List.<Content>of();
    Files.move(from, to, options);
    replaced.addAll(old);
    forget(to);
    for (var file : List.copyOf(unsynced.keySet())) {
      if (file.startsWith(from)) {
        unsynced.put(to.resolve(from.relativize(file)), unsynced.remove(file));
      }
    }
    forget(from);
    return to;
  }

  /** Forgets a file or folder that no longer exists. */
  void forget(Path path) {
    unsynced.keySet().removeIf(file -> file.startsWith(path));
    overwritten.keySet().removeIf(file -> file.startsWith(path));
  }

  /** Closes the files of a killed process. What it has written stays unsynced. */
  void closeFiles() throws IOException {
    for (var each : open) {
      each.channel.close();
    }
    open.clear();
  }

  void cutPower() throws IOException {
    var random = schedule.random;
    for (var file : unsynced.entrySet()) {
      if (Files.exists(file.getKey())) {
        try (var channel = FileChannel.open(file.getKey(), StandardOpenOption.WRITE)) {
          // Whole sectors may have reached the drive.
          channel.truncate(
              Math.max(file.getValue(), (file.getValue() / 512 + random.nextInt(2)) * 512));
        }
      }
    }
    while (!replaced.isEmpty() && random.nextInt(4) > 0) {
      replaced.removeLast().restore();
    }
    for (var synced : overwritten.values()) {
      synced.restore();
    }
    unsynced.clear();
    replaced.clear();
  }
}
