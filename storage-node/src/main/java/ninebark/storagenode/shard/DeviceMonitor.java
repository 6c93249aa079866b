package ninebark.storagenode.shard;

import static ninebark.storagenode.file.StalledDevices.PROBE_BYTES;
import static ninebark.storagenode.file.StalledDevices.PROBE_FILE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import ninebark.storagenode.DiskFault;
import ninebark.storagenode.file.BadSectorException;
import ninebark.storagenode.file.Damage;
import ninebark.storagenode.file.DiskFile;
import ninebark.storagenode.file.DiskFiles;
import ninebark.storagenode.file.IoError;
import ninebark.storagenode.file.StalledDevices;

/**
 * Monitors the device of one disk: whether its folder is still the same, whether it accepts writes,
 * how long writes take, and what its failed reads mean.
 *
 * <p>Threads: the disk's writer reports its work and writes probes; any thread reads.
 */
final class DeviceMonitor {
  /** A device that is busy with one request for this long accepts no further ones. */
  static final Duration STALLED_AFTER = StalledDevices.TIMEOUT;

  /** A device that does not respond for this long counts as offline. */
  static final Duration OFFLINE_AFTER = Duration.ofSeconds(30);

  /** A disk without writes for this long gets a probe, unless its process is idle. */
  static final Duration PROBE_INTERVAL = Duration.ofSeconds(10);

  /** A slow write is soon followed by a probe, which shows whether the device is still slow. */
  static final Duration SLOW_WRITE = Duration.ofSeconds(1);

  private static final Duration SLOW_PROBE_INTERVAL = Duration.ofSeconds(1);

  /** No drive spins down sooner after a write. */
  private static final Duration AWAKE_TIME = Duration.ofMinutes(1);

  private static final int RECENT_WRITE_COUNT = 4;

  private final DiskFiles files;
  private final Duration spinUpTime;
  private final LongSupplier nanos;
  private final ErrorCounter errors;
  private final AtomicLong stallCount = new AtomicLong();
  private final Object containers;

  /** The durations of the last writes. Writer only. */
  private final long[] recentWrites = new long[RECENT_WRITE_COUNT];

  private int writeCount;
  private volatile Object identity;

  /** True from a failed read until the next probe. */
  private volatile boolean hasUnexplainedError;

  private volatile long fastestRecentWriteNanos;
  private volatile long lastWriteNanos;
  private volatile long lastWriteEnd;
  private volatile Optional<Long> busySince = Optional.empty();

  /**
   * @param files the files of a disk with an identity and a folder of containers
   * @param spinUpTime positive if the drive may sleep; it then gets no probes while it is idle
   * @param nanos a clock like {@link System#nanoTime}
   */
  DeviceMonitor(DiskFiles files, Duration spinUpTime, LongSupplier nanos, ErrorCounter errors)
      throws IOException {
    this.files = files;
    this.errors = errors;
    this.spinUpTime = spinUpTime;
    this.nanos = nanos;
    identity = files.lastingInode(IdentityFormat.FILE);
    containers = files.lastingInode(ContainerFormat.FOLDER);
    lastWriteEnd = nanos.getAsLong();
  }

  /** Returns the fault that caused a failed request. */
  static DiskFault fault(Throwable failure) {
    return switch (IoError.of(failure)) {
      case SHORTAGE -> DiskFault.SHORTAGE;
      case MISSING -> DiskFault.MISSING;
      case EXISTS -> DiskFault.OCCUPIED;
      case DENIED -> DiskFault.UNREADABLE;
      case READ_ONLY -> DiskFault.READ_ONLY;
      case DEVICE, OTHER -> DiskFault.IO_ERROR;
    };
  }

  ErrorCounter errors() {
    return errors;
  }

  /**
   * Reads like {@link DiskFile#read}, and leaves {@code into} unchanged after a failure.
   *
   * @throws BadSectorException if the drive works but cannot read these bytes. The caller counts
   *     that, because it knows the place
   */
  void read(DiskFile file, ByteBuffer into, long position) throws IOException {
    read(file, into, position, () -> file.read(into.duplicate(), position));
  }

  /** Reads like {@link #read(DiskFile, ByteBuffer, long)}, but not from the page cache. */
  void readFromDrive(DiskFile file, ByteBuffer into, long position) throws IOException {
    read(file, into, position, () -> file.readFromDrive(into.duplicate(), position));
  }

  private void read(DiskFile file, ByteBuffer into, long position, Damage.Reading<Integer> first)
      throws IOException {
    int bytes;
    try {
      bytes = first.read();
    } catch (IOException failure) {
      bytes =
          IoError.confirm(
              failure, this::probeAfterError, () -> file.readFromDrive(into.duplicate(), position));
    }
    into.position(into.position() + bytes);
  }

  /**
   * Shows whether the drive works after a read has failed. If it does not, a probe of the writer
   * becomes due, whose failure takes the disk out of use. Any thread.
   */
  void probeAfterError() throws IOException {
    try {
      writeOrReadProbe();
    } catch (IOException failure) {
      hasUnexplainedError = true;
      if (IoError.of(failure) == IoError.DEVICE) {
        errors.noteFailure(ErrorHistory.Kind.READ);
      }
      throw failure;
    }
  }

  /** A file system that is full or read-only refuses a write without asking its drive. */
  private void writeOrReadProbe() throws IOException {
    try {
      writeProbe();
    } catch (IOException failure) {
      var error = IoError.of(failure);
      if (error != IoError.READ_ONLY && error != IoError.SHORTAGE) {
        throw failure;
      }
      try (var file = files.open(IdentityFormat.FILE)) {
        var _ = file.readFromDrive(ByteBuffer.allocate(PROBE_BYTES), 0);
      }
    }
  }

  /** Notes that the store itself has replaced the file with the identity. */
  void noteNewIdentity() throws IOException {
    identity = files.lastingInode(IdentityFormat.FILE);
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
    noteStall();
    long now = nanos.getAsLong();
    boolean mayBeAsleep = now - lastWriteEnd >= AWAKE_TIME.toNanos();
    busySince = Optional.of(now + (mayBeAsleep ? spinUpTime.toNanos() : 0));
  }

  /** Called when the writer waits for work. */
  void idle() {
    noteStall();
    busySince = Optional.empty();
  }

  private void noteStall() {
    if (busyTime().compareTo(OFFLINE_AFTER) >= 0) {
      stallCount.incrementAndGet();
    }
  }

  /** Returns the number of steps that have ended only after the device counted as offline. */
  long stallCount() {
    return stallCount.get();
  }

  /** Called when the writer has fsynced its writes. */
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

  /**
   * Returns the time since the device has last completed an fsynced write, or since the opening.
   */
  Duration sinceLastWrite() {
    return Duration.ofNanos(nanos.getAsLong() - lastWriteEnd);
  }

  boolean hasUnexplainedError() {
    return hasUnexplainedError;
  }

  /** Returns true if the device needs a probe, because of an error or because it has been idle. */
  boolean isProbeDue() {
    if (hasUnexplainedError) {
      return true;
    }
    long idleNanos = nanos.getAsLong() - lastWriteEnd;
    return lastWriteNanos >= SLOW_WRITE.toNanos()
        ? idleNanos >= SLOW_PROBE_INTERVAL.toNanos()
        : !maySleep() && idleNanos >= PROBE_INTERVAL.toNanos();
  }

  /** Writes and fsyncs a block of test data. Writer only. */
  void probe() throws IOException {
    long start = nanos.getAsLong();
    hasUnexplainedError = false;
    writeProbe();
    wroteFor(nanos.getAsLong() - start);
  }

  /** Synchronized, because two threads must not both create the file. */
  private synchronized void writeProbe() throws IOException {
    // The write would otherwise test the file system below a drive that has been unmounted.
    if (!files.inode(IdentityFormat.FILE).equals(identity)) {
      throw new NoSuchFileException(files.description(), null, "the disk is no longer there");
    }
    try (var file = files.exists(PROBE_FILE) ? files.open(PROBE_FILE) : files.create(PROBE_FILE)) {
      file.write(List.of(ByteBuffer.allocate(PROBE_BYTES)), 0);
      file.force();
    }
  }
}
