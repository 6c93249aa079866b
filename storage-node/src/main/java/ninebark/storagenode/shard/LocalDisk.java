package ninebark.storagenode.shard;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskFault;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.DriveErrors;
import ninebark.storagenode.Uninterruptibly;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.file.DriveUse;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One disk of this process, and its maintenance thread. A disk whose folder disappears or changes
 * is closed, and opened again when the folder is back. The same thread rebuilds a damaged shard
 * index, for which the disk is offline.
 *
 * <p>Each disk has its own thread, because an unresponsive device blocks every thread that uses it.
 *
 * <p>Threads: safe for any number.
 */
final class LocalDisk implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LocalDisk.class);

  /** The delay between two attempts to open an offline disk. */
  private static final Duration SEARCH_INTERVAL = Duration.ofSeconds(3);

  /** A rebuild that takes this long for one container has a device that does not respond. */
  private static final Duration REBUILD_STALLED_AFTER = Duration.ofMinutes(10);

  /** Time to finish writes at the end of the process. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(20);

  /** The same for a device that does not respond. */
  private static final Duration STALLED_CLOSE_TIMEOUT = Duration.ofSeconds(1);

  /** A disk is slow if its writes take this many times as long as those of the other disks. */
  private static final int SLOW_FACTOR = 4;

  /** A disk without others to compare with is slow if its writes take this long. */
  private static final Duration SLOW_WITHOUT_PEERS = Duration.ofSeconds(5);

  /** Finds the disk's folder and opens it. */
  interface Opener {
    /** Returns the opened disk; empty if no folder has its identity. */
    Optional<ShardStore> open(ReplayProgress progress) throws IOException;

    /** Opens an empty folder that has replaced the disk's folder; empty if there is none yet. */
    Optional<ShardStore> openNew(Drive before) throws IOException;

    /** Called when a new drive has taken the place of the released drive. */
    default void onReplaced() throws IOException {}
  }

  private sealed interface State {}

  private record Online(ShardStore store) implements State {}

  /**
   * A disk without an open store.
   *
   * @param nextProgress the time by which a running rebuild must have made progress
   * @param failedPercent the progress at which a rebuild has failed, for example at an unreadable
   *     sector. The disk keeps that fault until an attempt gets further, because a rebuilding disk
   *     is never given up.
   * @param previous empty if the disk has never been online in this process
   */
  private record Offline(
      DiskStatus lastStatus,
      Deadline nextProgress,
      OptionalInt failedPercent,
      Optional<PreviousStore> previous)
      implements State {
    Offline(DiskStatus status, Optional<PreviousStore> previous) {
      this(status, Deadline.after(REBUILD_STALLED_AFTER), OptionalInt.empty(), previous);
    }

    DiskStatus status() {
      return lastStatus.isRebuilding() && nextProgress.left().isZero()
          ? statusWith(DiskFault.STALLED)
          : lastStatus;
    }

    Offline withFault(DiskFault fault) {
      return new Offline(statusWith(fault), nextProgress, failedPercent, previous);
    }

    Offline afterProgress(int percent) {
      boolean isFurther = failedPercent.isEmpty() || percent > failedPercent.getAsInt();
      return new Offline(
          isFurther ? DiskStatus.rebuilding(percent) : lastStatus,
          Deadline.after(REBUILD_STALLED_AFTER),
          failedPercent,
          previous);
    }

    Offline afterFailedOpening(DiskFault fault) {
      var percent =
          lastStatus.isRebuilding() ? OptionalInt.of(lastStatus.rebuiltPercent()) : failedPercent;
      return new Offline(statusWith(fault), nextProgress, percent, previous);
    }
  }

  /** The store of a disk that went offline: the thread that closes it, and the end of its log. */
  private record PreviousStore(Thread closer, UUID incarnation, LogPosition end) {
    /** A store with another incarnation may rightly have a shorter log. */
    boolean isAheadOf(ShardStore reopened) {
      return reopened.incarnation().equals(incarnation) && reopened.end().compareTo(end) < 0;
    }
  }

  private final DiskLocation location;
  private final Opener opener;
  private final Supplier<List<ShardStore>> peers;
  private final Duration interval;
  private final CountDownLatch closing = new CountDownLatch(1);
  private final Thread maintainer;
  private final DiskGauges gauges;
  private final ErrorCounter errors;
  private final Activity.Watch watch = new Activity.Watch();

  /** Set before the maintenance thread starts. */
  private Activity activity;

  /** Changed by the maintenance thread only. */
  private volatile State state;

  /** True until an empty folder has replaced the disk's folder. */
  private volatile boolean replacing;

  /** True while the process has no open file on the released drive, and opens none for writing. */
  private volatile boolean isReleased;

  /** The current or last known drive, and the incarnation of the disk on it. */
  private volatile Drive drive;

  private volatile UUID incarnation;

  /** Used by the maintenance thread only, like the next two fields. */
  private String lastFailure = "";

  private DiskState reportedState = DiskState.UP;
  private DriveErrors reportedErrors = DriveErrors.NONE;

  /** True from the moment at which the drive has vanished or stalled, until it is back. */
  private boolean isInOutage;

  private long seenStallCount;

  /** True if the last round has left space to free, which goes on even if the process is idle. */
  private boolean hasWork;

  /**
   * @param store empty if the disk could not be opened for the reason in {@code offlineStatus}
   * @param peers returns the other disks of this process that are online
   */
  LocalDisk(
      DiskLocation location,
      Optional<ShardStore> store,
      DiskStatus offlineStatus,
      Opener opener,
      Supplier<List<ShardStore>> peers,
      Duration interval,
      MeterRegistry registry,
      ErrorCounter errors) {
    this.location = location;
    this.errors = errors;
    state =
        store.isPresent() ? new Online(store.get()) : new Offline(offlineStatus, Optional.empty());
    drive = store.map(ShardStore::drive).orElse(location.drive());
    incarnation = store.map(ShardStore::incarnation).orElse(location.incarnation());
    this.opener = opener;
    this.peers = peers;
    this.interval = interval;
    gauges = new DiskGauges(registry, location, this::status);
    maintainer =
        Thread.ofPlatform()
            .name(
                "disk-"
                    + location.az()
                    + "-"
                    + location.disk().toString().substring(0, 8)
                    + "-keeper")
            .daemon()
            .unstarted(this::run);
  }

  void start(Activity process) {
    activity = process;
    errors.onError(() -> watch.dueIn(Duration.ZERO));
    maintainer.start();
  }

  DiskLocation location() {
    return location;
  }

  UUID incarnation() {
    return incarnation;
  }

  /** Returns the opened store, empty while the disk is offline. */
  Optional<ShardStore> store() {
    return state instanceof Online(var open) ? Optional.of(open) : Optional.empty();
  }

  /** See {@link ninebark.storagenode.Disks#replace}. */
  void replace() {
    replacing = true;
    watch.dueIn(Duration.ZERO);
  }

  /** See {@link ninebark.storagenode.Disks#cancelReplacement}. */
  void cancelReplacement() {
    replacing = false;
  }

  DiskStatus status() {
    var counts = Optional.of(errors.summary());
    return switch (state) {
      case Online(var open) -> open.status().withDrive(counts, Optional.of(open.sinceLastWrite()));
      case Offline offline ->
          (replacing && !isReleased ? statusWith(DiskFault.CLOSING) : offline.status())
              .withDrive(counts, Optional.empty());
    };
  }

  void clearErrors() throws IOException {
    errors.clear();
    errors.save(incarnation);
  }

  private static DiskStatus statusWith(DiskFault fault) {
    return DiskStatus.offline(Optional.of(fault));
  }

  /** Returns the state during an attempt to open the disk, whose progress changes it. */
  private Offline offline() {
    return (Offline) state;
  }

  private boolean mayContinueRebuild(int percent) {
    state = offline().afterProgress(percent);
    return closing.getCount() > 0 && !replacing;
  }

  private void run() {
    try {
      while (!closing.await(
          (state instanceof Online ? interval : SEARCH_INTERVAL).toNanos(), TimeUnit.NANOSECONDS)) {
        boolean mayProbe = watch.await(activity);
        if (closing.getCount() == 0) {
          return;
        }
        try {
          switch (state) {
            case Online(var open) -> maintain(open, mayProbe);
            case Offline offline -> reopen(offline.previous());
          }
          lastFailure = "";
        } catch (IOException failure) {
          report(failure);
        } catch (RuntimeException bug) {
          LOG.error("internal error in the maintenance of disk {}", location.disk(), bug);
        }
        reportState();
      }
    } catch (InterruptedException _) {
      // Only the end of the process interrupts this thread.
    }
  }

  /**
   * Wakes the process if the state has changed. The maintenance of a faulty disk never becomes
   * idle.
   */
  private void reportState() {
    var now = store().map(ShardStore::state).orElse(DiskState.OFFLINE);
    if (isInOutage && now != DiskState.OFFLINE) {
      isInOutage = false;
      errors.noteOutage();
    }
    if (now != reportedState || !errors.summary().equals(reportedErrors)) {
      reportedState = now;
      reportedErrors = errors.summary();
      activity.noteDemand();
    }
    saveErrors();
    if (!now.isSound() || !lastFailure.isEmpty() || hasWork) {
      watch.dueIn(Duration.ZERO);
    } else if (now == DiskState.FULL) {
      // Nothing signals that another program has made room. The kernel answers from its memory.
      watch.dueIn(Activity.SETTLING_TIME);
    }
  }

  private void saveErrors() {
    try {
      errors.save(incarnation);
    } catch (IOException failure) {
      // The data folder has faults of its own, and the next round tries again.
      LOG.debug("the errors of disk {} are not stored yet", location.disk(), failure);
    }
  }

  /** Logs each reason once, because a disk may be faulty for weeks. */
  private void report(IOException failure) {
    var message = Failures.describe(failure);
    if (!message.equals(lastFailure)) {
      LOG.warn("disk {} at {}: {}", location.disk(), drive, message, failure);
      lastFailure = message;
    }
  }

  private void maintain(ShardStore open, boolean mayProbe) throws IOException {
    if (replacing) {
      LOG.warn("disk {} at {} is closed for its replacement", location.disk(), drive);
      closeStore(open, DiskFault.CLOSING);
      return;
    }
    if (open.maySleep() && activity.isIdle() && !hasWork && !open.needsMaintenance()) {
      return;
    }
    var absence = open.absence();
    if (absence.isEmpty()) {
      open.verifyIndexIfSuspect();
    }
    if (absence.isPresent()) {
      isInOutage = absence.get() != DiskFault.SHORTAGE;
      LOG.error(
          "disk {} at {} is offline: {}", location.disk(), drive, absence.get().description());
      closeStore(open, absence.get());
    } else if (open.needsReopening() && open.isIndexDamaged()) {
      closeStore(open, DiskFault.REBUILDING);
    } else if (open.needsReopening()) {
      LOG.warn("disk {} at {} is reopened after an error", location.disk(), drive);
      closeStore(
          open,
          open.status()
              .fault()
              .filter(fault -> fault == DiskFault.SHORTAGE || fault == DiskFault.READ_ONLY)
              .orElse(DiskFault.IO_ERROR));
    } else {
      open.setSlow(isSlow(open.fastestRecentWrite()));
      long stalls = open.stallCount();
      isInOutage |= stalls != seenStallCount && stalls > 0;
      seenStallCount = stalls;
      if (open.hasUnexplainedError()) {
        // Before the other work, which would fail on a dead drive.
        open.probeIfIdle();
      }
      hasWork = open.maintain() || open.awaitsCompaction();
      if ((mayProbe && !isProbedThroughPeer()) || !open.state().isSound()) {
        open.probeIfIdle();
      }
    }
  }

  /**
   * In an idle process, the first folder of a file system is probed for all of them, because each
   * fsync flushes the whole drive. A fault that it finds wakes the process, and then all disks are
   * probed.
   */
  private boolean isProbedThroughPeer() {
    if (!activity.isIdle() || drive.mountPoint().isEmpty()) {
      return false;
    }
    var beside =
        peers.get().stream()
            .filter(peer -> peer.drive().mountPoint().equals(drive.mountPoint()))
            .toList();
    return beside.stream().allMatch(peer -> peer.state().isSound())
        && beside.stream().anyMatch(peer -> peer.drive().folder().compareTo(drive.folder()) < 0);
  }

  private boolean isSlow(Duration write) {
    if (write.compareTo(DeviceMonitor.SLOW_WRITE) < 0) {
      return false;
    }
    var others =
        peers.get().stream()
            .map(ShardStore::fastestRecentWrite)
            .filter(Duration::isPositive)
            .sorted()
            .toList();
    return others.isEmpty()
        ? write.compareTo(SLOW_WITHOUT_PEERS) >= 0
        : write.compareTo(others.get(others.size() / 2).multipliedBy(SLOW_FACTOR)) >= 0;
  }

  private void closeStore(ShardStore closing, DiskFault reason) {
    drive = closing.drive();
    var closer = Thread.ofPlatform().name("disk-closer").daemon().unstarted(closing::close);
    var previous = new PreviousStore(closer, closing.incarnation(), closing.durableEnd());
    state = new Offline(statusWith(reason), Optional.of(previous));
    closer.start();
  }

  private void reopen(Optional<PreviousStore> previous) throws IOException {
    if (previous.isPresent() && previous.get().closer().isAlive()) {
      return;
    }
    boolean expectsNew = replacing;
    if (!expectsNew) {
      endRelease();
    } else if (DriveUse.release(Path.of(drive.folder()))) {
      state = offline().withFault(DiskFault.REPLACED);
      isReleased = true;
    } else {
      return;
    }
    Optional<ShardStore> found;
    try {
      found = expectsNew ? opener.openNew(drive) : opener.open(this::mayContinueRebuild);
    } catch (ReplayProgress.Stopped _) {
      return;
    } catch (IOException | RuntimeException failure) {
      var fault = DeviceMonitor.fault(failure);
      // A dead drive keeps returning errors until the operator has unmounted it.
      if (!expectsNew || fault != DiskFault.IO_ERROR) {
        state = offline().afterFailedOpening(fault);
      }
      throw failure;
    }
    if (found.isEmpty()) {
      var last = offline().lastStatus();
      if (last.isRebuilding()
          || (!expectsNew && last.fault().filter(DiskFault::isOfReplacement).isPresent())) {
        state = offline().withFault(DiskFault.MISSING);
      }
      return;
    }
    var reopened = found.get();
    if (previous.isPresent() && previous.get().isAheadOf(reopened)) {
      reopened.close();
      state = offline().withFault(DiskFault.CHANGED);
      throw new IOException(
          "the folder's log ends at %s, expected %s or later; the folder is not used"
              .formatted(reopened.end(), previous.get().end()));
    }
    LOG.info("disk {} is online at {}", location.disk(), reopened.drive());
    endRelease();
    drive = reopened.drive();
    incarnation = reopened.incarnation();
    // A release that was requested during this attempt still applies to the old drive.
    if (expectsNew) {
      replacing = false;
      isInOutage = false;
      errors.clear();
    }
    state = new Online(reopened);
    if (expectsNew) {
      opener.onReplaced();
    }
  }

  private void endRelease() {
    isReleased = false;
    DriveUse.allow(Path.of(drive.folder()));
  }

  /**
   * Finishes queued writes and closes the disk. Gives up after a timeout if the device does not
   * respond.
   */
  @Override
  public void close() {
    closing.countDown();
    watch.dueIn(Duration.ZERO);
    boolean isStalled = status().fault().equals(Optional.of(DiskFault.STALLED));
    gauges.close();
    var ending =
        Thread.ofPlatform()
            .name("disk-closer")
            .daemon()
            .start(() -> {
              join(maintainer, Duration.ofDays(1));
              endRelease();
              saveErrors();
              switch (state) {
                case Online(var open) -> open.close();
                case Offline offline ->
                    offline.previous().ifPresent(store -> join(store.closer(), Duration.ofDays(1)));
              }
            });
    if (!join(ending, isStalled ? STALLED_CLOSE_TIMEOUT : CLOSE_TIMEOUT)) {
      LOG.error("disk {} at {} does not respond and was not closed", location.disk(), drive);
    }
  }

  private static boolean join(Thread thread, Duration timeout) {
    long end = System.nanoTime() + timeout.toNanos();
    return thread.getState() == Thread.State.NEW
        || Uninterruptibly.await(
            () -> thread.join(Duration.ofNanos(Math.max(1, end - System.nanoTime()))));
  }
}
