package ninebark.storagenode.file;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds folders whose devices neither complete nor refuse a small fsynced write.
 *
 * <p>A thread that waits for a device cannot be stopped, and may outlive the store that started it.
 * So the probes belong to the process, and each folder has at most one.
 *
 * <p>Threads: safe for any number.
 */
public final class StalledDevices {
  private static final Logger LOG = LoggerFactory.getLogger(StalledDevices.class);

  /** A device that does not complete a write for this long is stalled. */
  public static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** Devices respond within this time after the process itself was paused. */
  private static final Duration GRACE_PERIOD = Duration.ofSeconds(1);

  /** A device that has responded is not probed again for this long. */
  private static final Duration PROBE_INTERVAL = Duration.ofSeconds(2);

  /** The file that each probe of a folder overwrites, also that of an open disk. */
  public static final String PROBE_FILE = "probe";

  public static final int PROBE_BYTES = 4096;

  private static final Map<Path, Probe> PROBES = new ConcurrentHashMap<>();

  /** For each folder, the thread of the last call that has run into its timeout. */
  private static final Map<Path, Thread> LATE_CALLS = new ConcurrentHashMap<>();

  private StalledDevices() {}

  /** Makes a small fsynced write in the folder of a disk or replica, however long that takes. */
  public static void probe(Path folder) throws IOException {
    // Other folders than disks and indexes may have to stay empty.
    if (Files.exists(folder.resolve("identity"))) {
      var path = PinnedFolder.locate(folder.resolve(PROBE_FILE));
      var _ = PinnedFolder.leaveCopy(path);
      try (var file = FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
        var _ = file.write(ByteBuffer.allocate(PROBE_BYTES));
        file.force(false);
      }
    }
  }

  private static final class Probe {
    private final long startNanos = System.nanoTime();
    private final Thread thread;

    /** True if the probe has run into its timeout. */
    private volatile boolean isLate;

    Probe(Path folder) {
      thread =
          Thread.ofPlatform()
              .daemon()
              .name("device-probe")
              .start(() -> {
                try (var _ = DriveUse.begin(folder.toRealPath())) {
                  probe(folder);
                } catch (IOException fault) {
                  // A device that reports errors responds.
                  LOG.debug("{}: cannot be written", folder, fault);
                }
              });
    }

    Duration age() {
      return Duration.ofNanos(System.nanoTime() - startNanos);
    }

    boolean isOutdated() {
      return !thread.isAlive() && age().compareTo(PROBE_INTERVAL) >= 0;
    }

    boolean isStalled(Duration timeout) throws InterruptedException {
      if (!isLate) {
        var left = timeout.minus(age());
        isLate = !thread.join(left.compareTo(GRACE_PERIOD) > 0 ? left : GRACE_PERIOD);
      }
      return isLate && thread.isAlive();
    }
  }

  /**
   * Returns the folders whose devices do not respond.
   *
   * @param folders folders of disks and index replicas; others are never reported for their writes
   */
  public static Set<Path> among(Collection<Path> folders) throws IOException {
    return among(folders, TIMEOUT);
  }

  private static Set<Path> among(Collection<Path> folders, Duration timeout) throws IOException {
    var probes = new LinkedHashMap<Path, Probe>();
    for (var folder : folders) {
      probes.put(
          folder,
          PROBES.compute(
              folder.toAbsolutePath().normalize(),
              (path, last) -> last == null || last.isOutdated() ? new Probe(path) : last));
    }
    var stalled = new LinkedHashSet<Path>();
    try {
      for (var probe : probes.entrySet()) {
        if (probe.getValue().isStalled(timeout)) {
          stalled.add(probe.getKey());
        }
      }
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while devices were probed");
    }
    return stalled;
  }

  /**
   * Runs short work on the files of a folder, without waiting for ever. Work that is given up may
   * still take effect later, and until it ends, further calls for the folder fail at once.
   */
  public static <T> T call(Path folder, Callable<T> work) throws IOException {
    if (LATE_CALLS.computeIfPresent(folder, (_, late) -> late.isAlive() ? late : null) == null) {
      var task = new FutureTask<>(work);
      var thread = Thread.ofPlatform().daemon().name("device-call").start(task);
      if (hasEnded(thread)) {
        if (task.state() == Future.State.SUCCESS) {
          return task.resultNow();
        }
        throw task.exceptionNow() instanceof IOException failure
            ? failure
            : new IOException(folder + ": cannot be used", task.exceptionNow());
      }
      LATE_CALLS.put(folder, thread);
    }
    throw new IOException(folder + ": its device does not respond");
  }

  /** Waits in spite of an interrupt, so that no work outlives a store whose devices respond. */
  private static boolean hasEnded(Thread thread) {
    try {
      return thread.join(TIMEOUT) || thread.join(GRACE_PERIOD);
    } catch (InterruptedException _) {
      boolean hasEnded = hasEnded(thread);
      Thread.currentThread().interrupt();
      return hasEnded;
    }
  }

  public static boolean contain(Path folder) throws IOException {
    return contain(folder, TIMEOUT);
  }

  /** Returns true if the folder's device does not respond within the timeout. */
  public static boolean contain(Path folder, Duration timeout) throws IOException {
    return !among(Set.of(folder), timeout).isEmpty();
  }
}
