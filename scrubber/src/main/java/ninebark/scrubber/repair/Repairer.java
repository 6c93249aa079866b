package ninebark.scrubber.repair;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import ninebark.erasure.Codecs;
import ninebark.erasure.ShardSet;
import ninebark.scrubber.state.MeasuredRebuild;
import ninebark.scrubber.state.StripeKey;
import ninebark.scrubber.state.StripeLoss;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DamageListener;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.Backlog;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.ParallelTasks;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.background.WorkerRounds;
import ninebark.storagenode.placement.FailedDisks;
import ninebark.storagenode.task.DiskTasks;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs damaged and missing shards from the others of their stripe, on the disk that the cluster
 * map assigns. {@link RepairSchedule} decides, this class acts. The queue is only in memory; {@link
 * MissingShardReports} tells the index what another process needs to find its stripes again.
 *
 * <p>Threads: the public methods are safe for any, and reporting waits for no disk. A virtual
 * thread runs the schedule. Each repair has a platform thread: with disks in this process, it
 * decodes for milliseconds, and would block the few carrier threads that requests need. The lock
 * guards the schedule and is never held during I/O.
 */
public final class Repairer implements Worker.Owner, RepairRequests, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Repairer.class);

  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  /** Time that closing waits for running repairs. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

  /**
   * Time without a repair after which the work is logged; longer than the pauses of throttled
   * repairs.
   */
  private static final Duration IDLE_DELAY = Duration.ofSeconds(5);

  /**
   * Longest time that the first repair waits until the fastest codec is selected and compiled.
   * Before that, decoding is many times slower and takes the CPU time that the compiler needs.
   */
  private static final Duration CODEC_TIMEOUT = Duration.ofSeconds(30);

  private static final Duration CODEC_POLL_INTERVAL = Duration.ofMillis(50);

  /** Time within which the repair of a reported stripe should begin. */
  private static final Duration ALLOWED_DELAY = Duration.ofDays(1);

  /** Totals of the successful repairs since the start. */
  public record Totals(long repairCount, long waitMillis, long repairMillis) {}

  public record Status(
      Map<Integer, Integer> openByRemainingRedundancy,
      int runningCount,
      Optional<Instant> oldest,
      int offlineDiskCount,
      int failedDiskCount,
      boolean networkEvent,
      long repairedShardCount,
      long readBytes,
      long writtenBytes) {}

  private final Supplier<ClusterMap> map;
  private final Function<DiskId, Optional<ShardDisk>> disks;
  private final BooleanSupplier clientsAreBusy;
  private final InstantSource clock;
  private final RepairConfig config;
  private final DiskTasks tasks;
  private final StripeRepair repair;
  private final RepairMetrics metrics;
  private final Thread worker;
  private final WorkerRounds rounds = new WorkerRounds("repair", Cost.PER_CHANGE, this::isClosing);

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final RepairSchedule schedule;
  private final Activity.Watch watch = new Activity.Watch();
  private volatile Activity activity = Activity.constant();

  /** The stripes of the schedule that may have damaged shards, and not only missing shards. */
  private final Set<StripeKey> damaged = new LinkedHashSet<>();

  private boolean closing;
  private boolean isNotified;
  private long lastRepairNanos = System.nanoTime();

  /** Used by the worker only, like the next two. */
  private OptionalLong codecWantedNanos = OptionalLong.empty();

  private boolean codecWasAwaited;
  private Deadline nextBacklog = Deadline.after(Duration.ZERO);
  private final Map<Long, Thread> repairs = new ConcurrentHashMap<>();
  private volatile Optional<Instant> oldestDue = Optional.empty();
  private final RepairTally tally = new RepairTally();
  private final RebuildMeter rebuilds;
  private final LongAdder repairCount = new LongAdder();
  private final LongAdder waitMillis = new LongAdder();
  private final LongAdder repairMillis = new LongAdder();

  private final RepairSchedule.Cluster cluster =
      new RepairSchedule.Cluster() {
        @Override
        public Optional<PlacementGroup> group(GroupId id) {
          return map.get().group(id);
        }

        @Override
        public long epoch() {
          return map.get().epoch();
        }

        @Override
        public Set<DiskId> failed() {
          return map.get().failed();
        }

        @Override
        public boolean mayReturnTogether(Set<DiskId> offline) {
          return FailedDisks.mayReturnTogether(map.get(), offline, config.networkFaultPercent());
        }

        @Override
        public boolean clientsAreBusy() {
          return clientsAreBusy.getAsBoolean();
        }

        @Override
        public Map<DiskId, DiskState> states() {
          Map<DiskId, DiskState> states = new HashMap<>();
          for (var place : map.get().disks()) {
            states.put(
                place.disk(),
                disks.apply(place.disk()).map(ShardDisk::state).orElse(DiskState.OFFLINE));
          }
          return states;
        }
      };

  /**
   * @param references says whether the index references a stripe; asked before each repair
   * @param clientsAreBusy true while repairs must leave clients a share of the disks
   */
  public Repairer(
      Supplier<ClusterMap> map,
      Function<DiskId, Optional<ShardDisk>> disks,
      DiskTasks tasks,
      StripeReferences references,
      BooleanSupplier clientsAreBusy,
      RepairConfig config,
      InstantSource clock,
      MeterRegistry meters) {
    this.map = map;
    this.disks = disks;
    this.tasks = tasks;
    this.config = config;
    this.clientsAreBusy = clientsAreBusy;
    this.clock = clock;
    repair = new StripeRepair(map, disks, tasks, references, ParallelTasks.VIRTUAL);
    schedule = new RepairSchedule(config);
    rebuilds = new RebuildMeter(config.busySharePercent());
    metrics = new RepairMetrics(meters, this);
    rounds.reportBacklog(() ->
        oldestDue
            .map(since -> Backlog.since(since, clock.instant(), ALLOWED_DELAY))
            .orElse(Backlog.NONE));
    worker =
        Thread.ofVirtual()
            .name("repair")
            .unstarted(() -> rounds.supervise(RETRY_INTERVAL, this::loop));
  }

  public void start(Activity process) {
    activity = process;
    worker.start();
  }

  /** Reports a damaged or missing shard; does not wait. */
  public void report(ShardKey key, DamageListener.Finding finding) {
    report(StripeLoss.of(key, clock.instant()), finding == DamageListener.Finding.DAMAGED);
  }

  @Override
  public void report(StripeLoss loss) {
    report(loss, false);
  }

  private void report(StripeLoss loss, boolean isDamage) {
    lock.lock();
    try {
      if (schedule.report(loss, cluster) && isDamage) {
        damaged.add(loss.stripe());
      }
      activity.noteDemand();
      isNotified = true;
      changed.signal();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void reportListed(Map<StripeLoss, ListedStripe> losses) {
    lock.lock();
    try {
      losses.forEach((loss, listed) -> schedule.report(loss, Optional.of(listed), cluster));
      activity.noteDemand();
      isNotified = true;
      changed.signal();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void reportDamage(StripeLoss loss) {
    report(loss, true);
  }

  /** Returns the stripes with damaged shards that are not repaired yet. */
  public List<StripeLoss> damage() {
    return locked(() -> {
      damaged.removeIf(stripe -> schedule.pending(stripe).isEmpty());
      return damaged.stream().flatMap(stripe -> schedule.pending(stripe).stream()).toList();
    });
  }

  @Override
  public boolean hasRoom() {
    return locked(() -> schedule.hasRoom());
  }

  @Override
  public boolean isUrgent() {
    return locked(() -> schedule.isUrgent());
  }

  @Override
  public long droppedCount() {
    return locked(() -> schedule.droppedCount());
  }

  @Override
  public List<StripeLoss> losses() {
    return locked(() -> schedule.losses());
  }

  @Override
  public ShardSet pendingShards(StripeKey stripe) {
    return locked(() -> schedule.pending(stripe)).map(StripeLoss::shards).orElse(ShardSet.EMPTY);
  }

  public Status status() {
    var now = now();
    return locked(() ->
        new Status(
            Map.copyOf(schedule.countByRemainingRedundancy()),
            schedule.runningCount(),
            schedule.losses().stream().map(StripeLoss::since).min(Instant::compareTo),
            schedule.offlineCount(),
            schedule.failedDiskCount(now),
            schedule.isNetworkEvent(now),
            (long) metrics.made.count(),
            (long) metrics.readBytes.count(),
            (long) metrics.writtenBytes.count()));
  }

  public RepairConfig config() {
    return config;
  }

  public Totals totals() {
    return new Totals(repairCount.sum(), waitMillis.sum(), repairMillis.sum());
  }

  /** Returns the last measured rebuild of each device class since the start. */
  public List<MeasuredRebuild> rebuilds() {
    return rebuilds.measured();
  }

  private <T> T locked(Supplier<T> reading) {
    lock.lock();
    try {
      return reading.get();
    } finally {
      lock.unlock();
    }
  }

  private Moment now() {
    return new Moment(clock.instant(), System.nanoTime());
  }

  /** Returns true if the first repair must wait; the call starts the selection of a codec. */
  private boolean awaitsCodec() throws InterruptedException {
    if (!codecWasAwaited && !losses().isEmpty()) {
      long now = System.nanoTime();
      long since = codecWantedNanos.orElse(now);
      codecWantedNanos = OptionalLong.of(since);
      codecWasAwaited =
          Codecs.selectWithin(Duration.ZERO) || now - since >= CODEC_TIMEOUT.toNanos();
      return !codecWasAwaited;
    }
    return false;
  }

  private boolean isClosing() {
    return locked(() -> closing);
  }

  private void loop() throws InterruptedException {
    while (!isClosing()) {
      if (!rounds.attempt(this::runOnce)) {
        Thread.sleep(RETRY_INTERVAL);
      }
      if (locked(schedule::hasWork)) {
        watch.dueIn(Duration.ZERO);
      }
      watch.await(activity);
    }
  }

  private void runOnce() throws InterruptedException {
    boolean waits = awaitsCodec();
    List<PlannedRepair> plans;
    lock.lockInterruptibly();
    try {
      if (closing) {
        return;
      }
      var now = now();
      for (var stuck : schedule.giveUpStuck(cluster, now)) {
        metrics.stuck.increment();
        LOG.warn(
            "the repair of stripe {} takes too long, waiting for disks {}; it is restarted"
                + " without them",
            stuck.loss().stripe(),
            stuck.waitingFor());
      }
      if (waits) {
        schedule.observe(cluster, now);
        plans = List.of();
      } else {
        plans = schedule.begin(cluster, now);
      }
      if (nextBacklog.left().isZero()) {
        oldestDue = schedule.oldestDue();
        nextBacklog = Deadline.after(RETRY_INTERVAL);
      }
    } finally {
      lock.unlock();
    }
    plans.forEach(this::launch);
    logProgress();
    pause(waits ? CODEC_POLL_INTERVAL : Duration.ofNanos(Long.MAX_VALUE));
  }

  /** Logs the finished repairs when none is running, and at intervals. */
  private void logProgress() {
    boolean noneRuns = isIdle();

    tally
        .take(noneRuns, System.nanoTime())
        .ifPresent(work ->
            LOG.info(
                "repaired {} shards, {} bytes from {} bytes read; {} stripes wait",
                work.repairedCount(),
                work.writtenBytes(),
                work.readBytes(),
                status().openByRemainingRedundancy().values().stream()
                    .mapToInt(count -> count)
                    .sum()));
  }

  private boolean isIdle() {
    return locked(() ->
        schedule.runningCount() == 0
            && System.nanoTime() - lastRepairNanos >= IDLE_DELAY.toNanos());
  }

  private void pause(Duration most) throws InterruptedException {
    lock.lockInterruptibly();
    try {
      var now = now();
      long left = Math.min(most.toNanos(), schedule.untilNextDecision(now).toNanos());
      while (!closing && !isNotified && left > 0) {
        left = changed.awaitNanos(left);
      }
      isNotified = false;
    } finally {
      lock.unlock();
    }
  }

  private void launch(PlannedRepair plan) {
    var batch = locked(() -> schedule.batch(plan));
    var now = clock.instant();
    batch.forEach(each -> metrics.queued.record(Duration.between(each.loss().since(), now).abs()));
    var thread =
        Thread.ofPlatform()
            .name("repair-" + plan.loss().stripe())
            .daemon()
            .unstarted(() -> attempt(batch));
    repairs.put(plan.number(), thread);
    thread.start();
  }

  private void attempt(List<PlannedRepair> batch) {
    var first = batch.getFirst();
    long began = System.nanoTime();
    List<RepairOutcome> outcomes;
    try (var _ = activity.begin()) {
      outcomes =
          first.listed().isPresent()
              ? new BatchRepair(map.get(), tasks).run(batch)
              : List.of(repair.run(first));
      for (int i = 0; i < batch.size(); i++) {
        note(batch.get(i), outcomes.get(i), Duration.ofNanos(System.nanoTime() - began));
      }
    } catch (InterruptedException _) {
      outcomes = Collections.nCopies(batch.size(), failed("interrupted"));
    } catch (RuntimeException bug) {
      LOG.error("stripe {}: internal error during repair", first.loss().stripe(), bug);
      metrics.failed.increment();
      outcomes = Collections.nCopies(batch.size(), failed("an internal error"));
    } finally {
      repairs.remove(first.number());
    }
    lock.lock();
    try {
      for (int i = 0; i < batch.size(); i++) {
        schedule.ended(batch.get(i), outcomes.get(i), cluster, now());
        if (outcomes.get(i) instanceof RepairOutcome.Attempted found
            && !found.alsoUnreadable().plus(found.wrong()).isEmpty()) {
          damaged.add(batch.get(i).loss().stripe());
        }
      }
      lastRepairNanos = System.nanoTime();
      isNotified = true;
      changed.signal();
    } finally {
      lock.unlock();
    }
  }

  private static RepairOutcome failed(String why) {
    return new RepairOutcome.Attempted(
        ShardSet.EMPTY, ShardSet.EMPTY, ShardSet.EMPTY, Optional.of(why), RepairOutcome.Work.NONE);
  }

  /** Counts one shard of a stripe: two disks that are rebuilt together are not twice as fast. */
  private void measureRebuild(PlannedRepair plan, RepairOutcome.Work work, Duration took) {
    long now = System.nanoTime();
    plan.targets().common(plan.group().missing().unverifiedShards()).stream()
        .mapToObj(plan.group().disks()::get)
        .findFirst()
        .flatMap(map.get()::location)
        .ifPresent(target ->
            rebuilds.add(
                target.drive().deviceClass(),
                work.writtenBytes() / work.repairedCount(),
                now - took.toNanos(),
                now,
                locked(schedule::pausedNanos)));
  }

  private void note(PlannedRepair plan, RepairOutcome outcome, Duration took) {
    switch (outcome) {
      case RepairOutcome.Unreferenced() ->
          LOG.debug("stripe {} is unreferenced and needs no repair", plan.loss().stripe());
      case RepairOutcome.Attempted attempted -> {
        var work = attempted.work();
        metrics.readBytes.increment((double) work.readBytes());
        metrics.writtenBytes.increment((double) work.writtenBytes());
        metrics.made.increment(work.repairedCount());
        metrics.unverified.increment(work.unverifiedCount());
        if (!attempted.wrong().isEmpty()) {
          metrics.wrong.increment();
        }
        if (work.repairedCount() > 0) {
          metrics.repaired.record(took);
          var waited = Duration.between(plan.loss().since(), clock.instant()).minus(took);
          repairCount.increment();
          waitMillis.add(Math.max(0, waited.toMillis()));
          repairMillis.add(took.toMillis());
          LOG.debug("stripe {}: shards {} are intact", plan.loss().stripe(), attempted.intact());
          tally.add(work);
          measureRebuild(plan, work, took);
        }
        attempted
            .problem()
            .ifPresent(why -> {
              metrics.failed.increment();
              LOG.warn("stripe {} is still incomplete: {}", plan.loss().stripe(), why);
            });
      }
    }
  }

  @Override
  public List<Worker> workers() {
    return List.of(rounds);
  }

  /** Stops running repairs; their stripes stay in the queue. */
  @Override
  public void close() {
    lock.lock();
    try {
      closing = true;
      watch.dueIn(Duration.ZERO);
      changed.signalAll();
    } finally {
      lock.unlock();
    }
    var until = System.nanoTime() + CLOSE_TIMEOUT.toNanos();
    join(worker, until);
    for (var thread : List.copyOf(repairs.values())) {
      thread.interrupt();
      join(thread, until);
    }
  }

  private static void join(Thread thread, long untilNanos) {
    try {
      if (thread.isAlive()) {
        thread.join(Math.max(1, TimeUnit.NANOSECONDS.toMillis(untilNanos - System.nanoTime())));
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
