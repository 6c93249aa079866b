package ninebark.scrubber.scrub;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.IntStream;
import ninebark.metadata.StoreTime;
import ninebark.scrubber.repair.RepairRequests;
import ninebark.scrubber.state.ScrubProgress;
import ninebark.scrubber.state.StripeLoss;
import ninebark.scrubber.throttle.BackgroundThrottle;
import ninebark.scrubber.throttle.ShardBatch;
import ninebark.storagenode.DiskFault;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskInspector;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.Backlog;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.background.WorkerRounds;
import ninebark.storagenode.file.Damage;
import ninebark.storagenode.task.DiskTask;
import ninebark.storagenode.task.DiskTasks;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Scrubs one disk, pass after pass.
 *
 * <p>A pass has the disk's node read every shard, batch by batch, and verify its checksums and
 * identity. Only the findings come back. The {@link ParityCheck} compares some of their stripes.
 * Then it checks the disk's other files. It continues at its shard or container after a restart,
 * and after a change of the background leader.
 *
 * <p>A pass always ends. A shard that cannot be verified is handed to repair, which keeps it in its
 * queue, and so in the status, until it has been read or reconstructed.
 *
 * <p>A pass has a schedule, which spreads it evenly over its interval. The further it falls behind,
 * the more of the disk's time it takes from busy clients.
 *
 * <p>Threads: one of its own runs {@link #run}; any may read the progress.
 */
final class DiskScrub implements Worker.Owner {
  private static final Logger LOG = LoggerFactory.getLogger(DiskScrub.class);

  /** Number of shards that are listed at once. */
  private static final int PAGE = 256;

  /**
   * The most bytes of a batch, unless it has one shard. A hard disk transfers them in a few times
   * the duration of a seek.
   */
  private static final int BATCH_BYTES = 5 << 20;

  /** The most shards of a batch. They share one request, which keeps the network traffic low. */
  private static final int BATCH_COUNT = 32;

  /** Time until the next attempt while the scrub must wait. */
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  /** A step that fails this often in a row, on a disk that otherwise works, is passed over. */
  private static final int MAX_ATTEMPTS = 5;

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
  private final Activity.Watch watch = new Activity.Watch();
  private final ScrubSpeed speed = new ScrubSpeed();
  private final DiskTasks tasks;
  private final ParityCheck parity;
  private volatile ScrubProgress progress;

  /** Progress from another process, until this scrub's own thread continues with it. */
  private final AtomicReference<ScrubProgress> adopted = new AtomicReference<>();

  /** False while another process may have continued the pass since this progress was made. */
  private volatile boolean isCurrent = true;

  private volatile boolean isRequested;
  private volatile double bytesPerSecond;

  /** The bytes per second at which the disk has read the last batch. */
  private volatile double lastReadRate;

  /**
   * Bytes that the disk held when the last page was listed; asking for each read would cost too
   * much.
   */
  private long storedBytes;

  /** The part of the interval after which the pass should be where it is; 1 while unknown. */
  private volatile double scheduledShare = 1;

  private volatile int startsSeen;

  /** The failures of the step at which the pass stands. Used by the scrub's own thread only. */
  private int failureCount;

  /**
   * The passes of one disk.
   *
   * @param firstGroup the group at which they begin
   */
  record Schedule(Duration interval, Duration startDelay, GroupId firstGroup) {}

  /** The means by which the scrubs of all disks find damage and report it. */
  record Checks(
      Function<DiskId, Optional<ShardDisk>> disks,
      Function<DiskId, Optional<DiskInspector>> inspectors,
      DiskTasks tasks,
      ParityCheck parity,
      RepairRequests repairs) {}

  /** The limits that slow down or pause the scrubs of all disks. */
  record Throttle(ScrubRate rate, BooleanSupplier clientsAreBusy, ScrubControl control) {}

  /**
   * @param progress the progress before a restart
   */
  DiskScrub(
      ScrubProgress progress,
      Schedule schedule,
      Checks checks,
      Throttle throttle,
      InstantSource clock,
      ScrubMetrics.OfDisk metrics) {
    this.progress = progress;
    interval = schedule.interval;
    startDelay = schedule.startDelay;
    firstGroup = schedule.firstGroup;
    disks = checks.disks;
    inspectors = checks.inspectors;
    tasks = checks.tasks;
    parity = checks.parity;
    repairs = checks.repairs;
    rate = throttle.rate;
    clientsAreBusy = throttle.clientsAreBusy;
    control = throttle.control;
    rounds = new WorkerRounds("scrub", Cost.PER_PASS, control::isClosed);
    this.clock = clock;
    this.metrics = metrics;
    id = progress.disk();
    startsSeen = control.starts();
    rounds.reportBacklog(this::backlog);
  }

  ScrubProgress progress() {
    return Objects.requireNonNullElse(adopted.get(), progress);
  }

  /** Replaces the progress by that of the background leader. */
  void adopt(ScrubProgress saved) {
    if (saved.pass() != progress().pass()) {
      // The leader has begun the pass that was requested. This is noted here, because further
      // requests may arrive before the scrub's own thread looks at the progress.
      startsSeen = control.starts();
    }
    adopted.set(saved);
    watch.dueIn(Duration.ZERO);
  }

  /** Lets the scrub wait until it has adopted the newest progress, or go on. */
  void setCurrent(boolean current) {
    if (isCurrent != current) {
      isCurrent = current;
      watch.dueIn(Duration.ZERO);
    }
  }

  Duration interval() {
    return interval;
  }

  /** Returns the current read rate, 0 between passes. Without a limit, it is that of the disk. */
  double bytesPerSecond() {
    return progress().isDone() ? 0 : Math.min(bytesPerSecond, lastReadRate);
  }

  /** Returns how many damaged places were found since the start. */
  long damageCount() {
    return metrics.damaged.sum();
  }

  long heldBytes() {
    return disks.apply(id).map(disk -> disk.status().liveBytes()).orElse(0L);
  }

  /** Returns the time that a pass needs, if the disk is too slow for its interval. */
  Optional<Duration> slowPass(long heldBytes) {
    return speed.slowPass(heldBytes, interval);
  }

  /** Returns how far the pass is behind its schedule, unless it is not meant to run now. */
  Backlog backlog() {
    if (control.isSuspended() || !isCurrent || disks.apply(id).isEmpty()) {
      return Backlog.NONE;
    }
    var due = progress.began().plusMillis((long) (interval.toMillis() * scheduledShare));
    return Backlog.since(due, clock.instant(), interval);
  }

  /**
   * @param ofShards the part of the shards that the pass has read
   * @param ofContainers the part of the containers that it has inspected
   */
  private void noteDone(double ofShards, double ofContainers) {
    double forShards = ScrubSpeed.SHARDS_PERCENT / 100.0;
    scheduledShare = forShards * Math.min(1, ofShards) + (1 - forShards) * ofContainers;
  }

  void run() {
    rounds.supervise(RETRY_INTERVAL, this::loop);
  }

  private void loop() throws InterruptedException {
    control.await(startDelay);
    boolean mustStagger = true;
    while (!control.isClosed()) {
      applyAdopted();
      applyStart();
      if (!control.isBackgroundLeader()) {
        mustStagger = true;
        rounds.clearFailure();
        control.await(RETRY_INTERVAL, watch);
      } else if (mustWait()) {
        control.await(RETRY_INTERVAL, watch);
      } else if (mustStagger) {
        mustStagger = false;
        control.await(isRequested ? Duration.ZERO : staggerDelay());
      } else if (progress.isDone()) {
        waitForNextPass();
      } else if (!rounds.attempt(this::checkPage)) {
        control.await(RETRY_INTERVAL);
      }
    }
  }

  /**
   * Returns this disk's further delay after a start or a change of the leader. Clients would notice
   * if all disks began with a batch at the same moment.
   */
  private Duration staggerDelay() {
    return startDelay.multipliedBy(Math.floorMod(id.hashCode(), 100)).dividedBy(100);
  }

  private void applyAdopted() {
    var saved = adopted.get();
    if (saved != null) {
      progress = saved;
      adopted.compareAndSet(saved, null);
    }
  }

  private void applyStart() {
    int starts = control.starts();
    if (starts != startsSeen && isCurrent && adopted.get() == null) {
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
        || !isCurrent
        || adopted.get() != null
        || repairs.isUrgent()
        || disk.isEmpty()
        || disk.get().state() == DiskState.OFFLINE;
  }

  private void waitForNextPass() throws InterruptedException {
    var left = Duration.between(clock.instant(), progress.began().plus(interval));
    if (left.isPositive() && !StoreTime.isInFuture(progress.began(), clock.instant())) {
      watch.dueIn(left);
      control.await(left.compareTo(MAX_WAIT) < 0 ? left : MAX_WAIT, watch);
    } else {
      progress = progress.next(clock.instant());
    }
  }

  /** Checks one page of shards, or ends one half of the pass. */
  private void checkPage() throws IOException, InterruptedException {
    var disk = disks.apply(id);
    if (disk.isEmpty()) {
      return;
    }
    if (progress.lastInspected().isPresent()) {
      finish();
      return;
    }
    var after = progress.after().or(this::beforeFirst);
    var page = disk.get().list(after, PAGE);
    storedBytes = heldBytes();
    var ofPass =
        page.stream()
            .takeWhile(
                shard -> !progress.wrapped() || shard.key().group().value() < firstGroup.value())
            .toList();
    for (int at = 0; at < ofPass.size(); ) {
      if (control.isClosed() || mustWait() || control.starts() != startsSeen) {
        return;
      }
      noteDone((double) progress.bytes() / Math.max(1, storedBytes), 0);
      var batch =
          ShardBatch.first(
              ofPass.subList(at, ofPass.size()), failureCount > 0 ? 1 : BATCH_COUNT, BATCH_BYTES);
      try {
        check(batch);
        failureCount = 0;
      } catch (IOException failure) {
        passOver(failure);
        // After a failure, each batch has only one shard.
        var key = batch.getFirst().key();
        repairs.reportDamage(StripeLoss.of(key, clock.instant()));
        progress = progress.checked(key, batch.getFirst().shardBytes(), 0);
      }
      at += batch.size();
    }
    if (ofPass.size() < page.size()) {
      finish();
    } else if (page.size() < PAGE) {
      if (progress.wrapped() || firstGroup.value() == 0) {
        finish();
      } else {
        progress = progress.wrap();
      }
    }
  }

  /**
   * Returns if the pass must go on without the step that has failed, and otherwise throws the
   * failure, so that the step is retried.
   */
  private void passOver(IOException failure) throws IOException {
    var status = disks.apply(id).map(ShardDisk::status).orElse(DiskStatus.OFFLINE);
    boolean isReadable =
        status.state().isSound() || status.fault().equals(Optional.of(DiskFault.READ_ONLY));
    if (!isReadable || failure instanceof InterruptedIOException || ++failureCount < MAX_ATTEMPTS) {
      throw failure;
    }
    failureCount = 0;
    LOG.error("disk {}: the scrub passes over a step that keeps failing", id, failure);
  }

  private Optional<ShardKey> beforeFirst() {
    return progress.wrapped() || firstGroup.value() == 0
        ? Optional.empty()
        : Optional.of(new ShardKey(firstGroup, new StripeId(0, 0), 0));
  }

  /** Has a batch of shards verified, and waits as long as the read rate demands. */
  private void check(List<StoredShard> batch) throws IOException, InterruptedException {
    long began = System.nanoTime();
    var faults = tasks.run(id, new DiskTask.Verify(batch)).faults();
    var took = Duration.ofNanos(System.nanoTime() - began);
    int checkedCount =
        faults.keySet().stream()
            .filter(at -> faults.get(at).kind() == DiskTask.Fault.Kind.UNAVAILABLE)
            .min(Integer::compare)
            .orElse(batch.size());
    var intact =
        IntStream.range(0, checkedCount)
            .filter(at -> !faults.containsKey(at))
            .mapToObj(batch::get)
            .toList();
    // This disk is read for the comparisons of the others as much as they are for its own.
    took = took.plus(compareParity(intact));
    for (int at = 0; at < checkedCount; at++) {
      note(batch.get(at), Optional.ofNullable(faults.get(at)));
    }
    long bytes = intact.stream().mapToLong(StoredShard::shardBytes).sum();
    metrics.bytes.increment((double) bytes);
    if (checkedCount < batch.size()) {
      // The pass continues at this shard, because it is not verified.
      throw faults.get(checkedCount).exception();
    }
    lastReadRate = bytes * 1e9 / Math.max(1, took.toNanos());
    // Beside busy clients, a round can take days.
    rounds.clearFailure();
    speed.add(bytes, withRest(took, ScrubConfig.LATE_SHARE_PERCENT));
    throttle(bytes, began, took);
  }

  private Duration compareParity(List<StoredShard> intact) throws InterruptedException {
    try {
      return parity.compareDue(id, intact, progress);
    } catch (IOException failure) {
      LOG.warn("disk {}: the parity of some stripes is left to a later pass", id, failure);
      return Duration.ZERO;
    }
  }

  private void note(StoredShard shard, Optional<DiskTask.Fault> fault) {
    if (fault.isEmpty()) {
      progress = progress.checked(shard.key(), shard.shardBytes(), 0);
    } else if (fault.get().kind() == DiskTask.Fault.Kind.MISSING) {
      // The shard was erased after it was listed.
      progress = progress.checked(shard.key(), 0, 0);
    } else {
      metrics.damaged.increment();
      metrics.latent.record(
          Duration.between(progress.oldestUnverified(storedBytes), clock.instant()).abs());
      LOG.error("scrub found damage: {}", fault.get().message());
      repairs.reportDamage(StripeLoss.of(shard.key(), clock.instant()));
      progress = progress.checked(shard.key(), shard.shardBytes(), 1);
    }
  }

  private boolean yieldsToClients() {
    return !isRequested && clientsAreBusy.getAsBoolean();
  }

  /**
   * Returns the time of some work, with the pause that leaves busy clients the rest of the time.
   */
  private Duration withRest(Duration took, int sharePercent) {
    return yieldsToClients()
        ? took.plusNanos(BackgroundThrottle.pauseNanos(took.toNanos(), sharePercent))
        : took;
  }

  /**
   * Waits as long as the read rate and the clients demand, which may change meanwhile.
   *
   * @param took the time that the disks have spent on the read
   */
  private void throttle(long bytes, long beganNanos, Duration took) throws InterruptedException {
    while (!control.isClosed() && control.starts() == startsSeen) {
      boolean busy = yieldsToClients();
      var shortest = busy ? withRest(took, ScrubRate.busySharePercent(backlog())) : Duration.ZERO;
      var forShards = interval.multipliedBy(ScrubSpeed.SHARDS_PERCENT).dividedBy(100);
      bytesPerSecond = rate.bytesPerSecond(progress, storedBytes, forShards, clock.instant(), busy);
      var due = ScrubRate.due(bytes, bytesPerSecond);
      var left =
          (due.compareTo(shortest) > 0 ? due : shortest).minusNanos(System.nanoTime() - beganNanos);
      if (!left.isPositive()) {
        return;
      }
      control.await(left.compareTo(MAX_WAIT) < 0 ? left : MAX_WAIT);
    }
  }

  /** Inspects the disk's other files. Returns false if the pass must stop before their end. */
  private boolean inspectFiles(DiskInspector inspector) throws IOException, InterruptedException {
    if (progress.lastInspected().isEmpty()) {
      noteInspected(0, inspect(inspector::inspectIndex));
    }
    int last = progress.lastInspected().orElseThrow();
    var containers = inspector.containers();
    for (int at = 0; at < containers.size(); at++) {
      int container = containers.get(at);
      if (container <= last) {
        continue;
      }
      if (control.isClosed() || mustWait() || control.starts() != startsSeen) {
        return false;
      }
      noteDone(1, (double) at / containers.size());
      long began = System.nanoTime();
      var found = inspect(() -> inspector.inspectContainer(container));
      noteInspected(container, found);
      throttle(found.bytes(), began, Duration.ofNanos(System.nanoTime() - began));
    }
    return true;
  }

  /** A file that cannot be inspected counts as a damaged place. */
  private DiskInspector.Inspection inspect(Damage.Reading<DiskInspector.Inspection> step)
      throws IOException {
    try {
      var found = step.read();
      failureCount = 0;
      return found;
    } catch (IOException failure) {
      passOver(failure);
      return new DiskInspector.Inspection(0, 1, 0);
    }
  }

  private void noteInspected(int container, DiskInspector.Inspection found) {
    metrics.damaged.add(found.damageCount());
    metrics.repaired.increment(found.repairedCount());
    progress = progress.inspected(container, found.damageCount());
  }

  /** Checks the disk's other files and ends the pass. */
  private void finish() throws IOException, InterruptedException {
    var inspector = inspectors.apply(id);
    if (inspector.isPresent() && !inspectFiles(inspector.get())) {
      return;
    }
    noteDone(1, 1);

    Instant now = clock.instant();
    progress = progress.end(now);
    isRequested = false;
    control.activity().noteChange();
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
