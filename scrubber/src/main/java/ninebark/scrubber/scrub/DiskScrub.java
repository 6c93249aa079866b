package ninebark.scrubber.scrub;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import ninebark.scrubber.journal.ScrubProgress;
import ninebark.scrubber.journal.StripeLoss;
import ninebark.scrubber.repair.RepairRequests;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskInspector;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.ShardDamagedException;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardMissingException;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.background.WorkerRounds;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Scrubs one disk, pass after pass.
 *
 * <p>A pass reads every shard, for which the disk verifies checksums and identity, and then checks
 * the disk's other files.
 *
 * <p>Threads: one of its own runs {@link #run}; any may read the progress.
 */
final class DiskScrub implements Worker.Owner {
  private static final Logger LOG = LoggerFactory.getLogger(DiskScrub.class);

  /** Number of shards that are listed at once. */
  private static final int PAGE = 256;

  /** Number of bytes that are read at once: some blocks, each of which has a checksum. */
  private static final int BUFFER_BYTES = 256 << 10;

  /** Time until the next attempt while the scrub must wait. */
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  /** Longest wait before the read rate is computed again; a pass takes days. */
  private static final Duration MAX_WAIT = Duration.ofSeconds(10);

  private final DiskId id;
  private final Function<DiskId, Optional<ShardDisk>> disks;
  private final Function<DiskId, Optional<DiskInspector>> inspectors;
  private final Duration interval;
  private final Duration startDelay;
  private final GroupId firstGroup;
  private final ScrubRate rate;
  private final BooleanSupplier clientsAreBusy;
  private final ScrubControl control;
  private final WorkerRounds rounds;
  private final RepairRequests repairs;
  private final InstantSource clock;
  private final ScrubMetrics.OfDisk metrics;
  private volatile ScrubProgress progress;
  private volatile boolean isRequested;
  private volatile double bytesPerSecond;

  /**
   * Bytes that the disk held when the last page was listed; asking for each read would cost too
   * much.
   */
  private long storedBytes;

  private int startsSeen;

  /**
   * @param firstGroup the group at which passes begin
   * @param progress the progress before a restart
   */
  DiskScrub(
      ScrubProgress progress,
      Function<DiskId, Optional<ShardDisk>> disks,
      Function<DiskId, Optional<DiskInspector>> inspectors,
      Duration interval,
      Duration startDelay,
      GroupId firstGroup,
      ScrubRate rate,
      BooleanSupplier clientsAreBusy,
      ScrubControl control,
      RepairRequests repairs,
      InstantSource clock,
      ScrubMetrics.OfDisk metrics) {
    this.progress = progress;
    this.disks = disks;
    this.inspectors = inspectors;
    this.interval = interval;
    this.startDelay = startDelay;
    this.firstGroup = firstGroup;
    this.rate = rate;
    this.clientsAreBusy = clientsAreBusy;
    this.control = control;
    rounds = new WorkerRounds("scrub", control::isClosed);
    this.repairs = repairs;
    this.clock = clock;
    this.metrics = metrics;
    id = progress.disk();
    startsSeen = control.starts();
  }

  ScrubProgress progress() {
    return progress;
  }

  Duration interval() {
    return interval;
  }

  /** Returns the current read rate, 0 between passes. */
  double bytesPerSecond() {
    return progress.isDone() ? 0 : bytesPerSecond;
  }

  /** Returns how many damaged places were found since the start. */
  long damageCount() {
    return metrics.damaged.sum();
  }

  long heldBytes() {
    return disks.apply(id).map(disk -> disk.status().liveBytes()).orElse(0L);
  }

  void run() {
    try (var memory = Arena.ofShared()) {
      var buffer = memory.allocate(BUFFER_BYTES, 64);
      control.await(startDelay);
      while (!control.isClosed()) {
        applyStart();
        if (mustWait()) {
          control.await(RETRY_INTERVAL);
        } else if (progress.isDone()) {
          waitForNextPass();
        } else if (!rounds.attempt(() -> checkPage(buffer))) {
          control.await(RETRY_INTERVAL);
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private void applyStart() {
    int starts = control.starts();
    if (starts != startsSeen) {
      startsSeen = starts;
      isRequested = true;
      // A requested pass covers everything, also what was read before the request.
      progress =
          progress.isDone() ? progress.next(clock.instant()) : progress.restart(clock.instant());
    }
  }

  private boolean mustWait() {
    var disk = disks.apply(id);
    return control.isSuspended()
        || repairs.isUrgent()
        || disk.isEmpty()
        || disk.get().state() == DiskState.OFFLINE;
  }

  private void waitForNextPass() throws InterruptedException {
    var left = Duration.between(clock.instant(), progress.began().plus(interval));
    if (left.isPositive()) {
      control.await(left.compareTo(MAX_WAIT) < 0 ? left : MAX_WAIT);
    } else {
      progress = progress.next(clock.instant());
    }
  }

  /** Checks one page of shards, or ends one half of the pass. */
  private void checkPage(MemorySegment buffer) throws IOException, InterruptedException {
    var disk = disks.apply(id);
    if (disk.isEmpty()) {
      return;
    }
    var after = progress.after().or(this::beforeFirst);
    var page = disk.get().list(after, PAGE);
    storedBytes = heldBytes();
    for (var shard : page) {
      if (progress.wrapped() && shard.key().group().value() >= firstGroup.value()) {
        finish();
        return;
      }
      if (!check(disk.get(), shard, buffer) || control.isClosed()) {
        return;
      }
    }
    if (page.size() < PAGE) {
      if (progress.wrapped() || firstGroup.value() == 0) {
        finish();
      } else {
        progress = progress.wrap();
      }
    }
  }

  private Optional<ShardKey> beforeFirst() {
    return progress.wrapped() || firstGroup.value() == 0
        ? Optional.empty()
        : Optional.of(new ShardKey(firstGroup, new StripeId(0, 0), 0));
  }

  /**
   * Reads one shard.
   *
   * @return false if the pass must stop here, because of the disk or an operator's command
   */
  private boolean check(ShardDisk disk, StoredShard shard, MemorySegment buffer)
      throws IOException, InterruptedException {
    long damage = 0;
    try {
      for (int offset = 0; offset < shard.shardBytes(); offset += BUFFER_BYTES) {
        if (mustWait() || control.starts() != startsSeen) {
          return false;
        }
        int bytes = Math.min(BUFFER_BYTES, shard.shardBytes() - offset);
        long began = System.nanoTime();
        disk.read(shard.key(), offset, buffer.asSlice(0, bytes));
        metrics.bytes.increment(bytes);
        throttle(bytes, began);
      }
    } catch (ShardMissingException _) {
      // The shard was erased after it was listed.
      progress = progress.checked(shard.key(), 0, 0);
      return true;
    } catch (ShardDamagedException damaged) {
      damage = 1;
      metrics.damaged.increment();
      metrics.latent.record(
          Duration.between(progress.oldestUnverified(storedBytes), clock.instant()).abs());
      LOG.error("scrub found damage: {}", damaged.getMessage());
      repairs.report(StripeLoss.of(shard.key(), clock.instant()));
    }
    progress = progress.checked(shard.key(), shard.shardBytes(), damage);
    return true;
  }

  /** Waits as long as the read rate demands, which may change meanwhile. */
  private void throttle(long bytes, long beganNanos) throws InterruptedException {
    while (!control.isClosed() && control.starts() == startsSeen) {
      boolean busy = !isRequested && clientsAreBusy.getAsBoolean();
      bytesPerSecond = rate.bytesPerSecond(progress, storedBytes, interval, clock.instant(), busy);
      var due = ScrubRate.due(bytes, bytesPerSecond);
      var left = due.minusNanos(System.nanoTime() - beganNanos);
      if (!left.isPositive()) {
        return;
      }
      control.await(left.compareTo(MAX_WAIT) < 0 ? left : MAX_WAIT);
    }
  }

  /** Checks the disk's other files and ends the pass. */
  private void finish() throws IOException, InterruptedException {
    var inspector = inspectors.apply(id);
    if (inspector.isPresent()) {
      var found = inspector.get().inspectIndex();
      for (int container : inspector.get().containers()) {
        if (control.isClosed()) {
          return;
        }
        long began = System.nanoTime();
        var one = inspector.get().inspectContainer(container);
        found = found.plus(one);
        throttle(one.bytes(), began);
      }
      metrics.damaged.add(found.damageCount());
      metrics.repaired.increment(found.repairedCount());
      progress = progress.inspected(0, found.damageCount());
    }
    Instant now = clock.instant();
    progress = progress.end(now);
    isRequested = false;
    LOG.info(
        "disk {}: scrub pass {} ended: {} shards, {} bytes, {} damaged, in {} s",
        id,
        progress.pass(),
        progress.shardCount(),
        progress.bytes(),
        progress.damageCount(),
        Duration.between(progress.began(), now).toSeconds());
  }

  @Override
  public List<Worker> workers() {
    return List.of(rounds);
  }
}
