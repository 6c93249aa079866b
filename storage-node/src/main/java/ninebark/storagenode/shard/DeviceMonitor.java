package ninebark.storagenode.shard;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.LongSupplier;
import ninebark.storagenode.DiskFault;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.DiskFiles;
import ninebark.storagenode.file.Shortage;

/**
 * Monitors the device of one disk: whether its folder is still the same, whether it accepts writes,
 * and how long writes take.
 *
 * <p>Threads: the disk's writer reports its work and writes probes; any thread reads.
 */
final class DeviceMonitor {
  /** A device that is busy with one request for this long accepts no further ones. */
  static final Duration STALLED_AFTER = Duration.ofSeconds(10);

  /** A device that does not respond for this long counts as offline. */
  static final Duration OFFLINE_AFTER = Duration.ofSeconds(30);

  /** A disk without writes for this long gets a probe, unless its process rests. */
  static final Duration PROBE_INTERVAL = Duration.ofSeconds(10);

  /** A slow write is soon followed by a probe, which shows whether the device is still slow. */
  static final Duration SLOW_WRITE = Duration.ofSeconds(1);

  static final String PROBE_FILE = "probe";

  private static final Duration SLOW_PROBE_INTERVAL = Duration.ofSeconds(1);

  /** No drive spins down sooner after a write. */
  private static final Duration AWAKE_TIME = Duration.ofMinutes(1);

  private static final int PROBE_BYTES = 4096;
  private static final int RECENT_WRITE_COUNT = 4;

  private final DiskFiles files;
  private final Duration spinUpTime;
  private final LongSupplier nanos;
  private final Object identity;
  private final Object containers;

  /** The durations of the last writes. Writer only. */
  private final long[] recentWrites = new long[RECENT_WRITE_COUNT];

  private int writeCount;
  private volatile long fastestRecentWriteNanos;
  private volatile long lastWriteNanos;
  private volatile long lastWriteEnd;
  private volatile Optional<Long> busySince = Optional.empty();

  /**
   * @param files the files of a disk with an identity and a folder of containers
   * @param spinUpTime positive if the drive may sleep; it then gets no probes while it is idle
   * @param nanos a clock like {@link System#nanoTime}
   */
  DeviceMonitor(DiskFiles files, Duration spinUpTime, LongSupplier nanos) throws IOException {
    this.files = files;
    this.spinUpTime = spinUpTime;
    this.nanos = nanos;
    identity = files.inode(IdentityFormat.FILE);
    containers = files.inode(ContainerFormat.FOLDER);
    lastWriteEnd = nanos.getAsLong();
  }

  /** Returns the fault that caused a failed request. */
  static DiskFault fault(Throwable failure) {
    if (Shortage.of(failure).isPresent()) {
      return DiskFault.SHORTAGE;
    }
    for (var cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof NoSuchFileException || cause instanceof FileNotFoundException) {
        return DiskFault.MISSING;
      }
      if (cause instanceof FileAlreadyExistsException) {
        return DiskFault.OCCUPIED;
      }
      if (cause instanceof AccessDeniedException) {
        return DiskFault.UNREADABLE;
      }
      if (Failures.describe(cause).toLowerCase(Locale.ROOT).contains("read-only file system")) {
        return DiskFault.READ_ONLY;
      }
    }
    return DiskFault.IO_ERROR;
  }

  /**
   * Returns the fault if the disk's folder is missing or was replaced, even if its files are still
   * open.
   */
  Optional<DiskFault> absence() {
    try {
      return files.inode(IdentityFormat.FILE).equals(identity)
              && files.inode(ContainerFormat.FOLDER).equals(containers)
          ? Optional.empty()
          : Optional.of(DiskFault.CHANGED);
    } catch (IOException failure) {
      return Optional.of(fault(failure));
    }
  }

  /** Called when the writer begins a step of its work. */
  void stepBegan() {
    long now = nanos.getAsLong();
    boolean mayBeAsleep = now - lastWriteEnd >= AWAKE_TIME.toNanos();
    busySince = Optional.of(now + (mayBeAsleep ? spinUpTime.toNanos() : 0));
  }

  /** Called when the writer waits for work. */
  void idle() {
    busySince = Optional.empty();
  }

  /** Called when the writer has synced its writes. */
  void wroteFor(long took) {
    recentWrites[writeCount++ % RECENT_WRITE_COUNT] = took;
    long least = Long.MAX_VALUE;
    for (long one : recentWrites) {
      least = Math.min(least, one);
    }
    fastestRecentWriteNanos = least;
    lastWriteNanos = took;
    lastWriteEnd = nanos.getAsLong();
  }

  /** Returns how long the device has been busy with the current step, apart from spinning up. */
  Duration busyTime() {
    return busySince
        .map(since -> Duration.ofNanos(Math.max(0, nanos.getAsLong() - since)))
        .orElse(Duration.ZERO);
  }

  /** Returns the duration of the fastest recent write; zero before there were enough writes. */
  Duration fastestRecentWrite() {
    return Duration.ofNanos(fastestRecentWriteNanos);
  }

  boolean maySleep() {
    return spinUpTime.isPositive();
  }

  /** Returns true if the device has been idle for so long that it needs a probe. */
  boolean isProbeDue() {
    long idleNanos = nanos.getAsLong() - lastWriteEnd;
    return lastWriteNanos >= SLOW_WRITE.toNanos()
        ? idleNanos >= SLOW_PROBE_INTERVAL.toNanos()
        : !maySleep() && idleNanos >= PROBE_INTERVAL.toNanos();
  }

  /** Writes and syncs a block of test data. Writer only. */
  void probe() throws IOException {
    long start = nanos.getAsLong();
    try (var file = files.exists(PROBE_FILE) ? files.open(PROBE_FILE) : files.create(PROBE_FILE)) {
      file.write(List.of(ByteBuffer.allocate(PROBE_BYTES)), 0);
      file.force();
    }
    wroteFor(nanos.getAsLong() - start);
  }
}
