package ninebark.scrubber.check;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import ninebark.metadata.Index;
import ninebark.metadata.Ledger;
import ninebark.metadata.Query;
import ninebark.metadata.StoreTime;
import ninebark.scrubber.repair.RepairRequests;
import ninebark.scrubber.scrub.ScrubConfig;
import ninebark.scrubber.scrub.ScrubControl;
import ninebark.scrubber.state.CheckProgress;
import ninebark.scrubber.state.CheckProgress.Position;
import ninebark.scrubber.state.CheckTally;
import ninebark.scrubber.state.CheckTally.Count;
import ninebark.scrubber.state.StripeKey;
import ninebark.scrubber.throttle.BackgroundThrottle;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Backlog;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the index with the disks, in both directions.
 *
 * <ul>
 *   <li>Missing shards of referenced stripes are repaired.
 *   <li>Unreferenced stripes behind the GC watermark are erased.
 *   <li>Misplaced shards are moved to their assigned disk.
 *   <li>Referenced stripes that can no longer be read are reported as lost.
 * </ul>
 *
 * <p>The index is read from its {@link Ledger}, which has one row for each pack or stripe in the
 * order of the disks' lists, so that a {@link LedgerWalk} checks both directions at once. After it,
 * each disk is searched only for shards of groups that it does not belong to.
 *
 * <p>A pass begins at an interval, and at once after a start, when a disk returns, when repair
 * requests were dropped, and on request. After a restart or a change of the background leader, it
 * continues from its {@link SharedProgress}. The stripes that it suspects to be lost are only in
 * memory, so it then continues in front of the first of them.
 *
 * <p>Threads: a virtual thread of its own; the public methods are safe for any.
 */
public final class ConsistencyChecker implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ConsistencyChecker.class);

  /** Number of references or shards that are compared at once. */
  public static final int PAGE_COUNT = 1_000;

  /** Time until the checker looks again whether a pass is due or may continue. */
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  private static final Duration TRIM_INTERVAL = Duration.ofSeconds(30);

  /** Time between two looks at the suspects that a failed request has left undecided. */
  private static final Duration LOOK_INTERVAL = Duration.ofSeconds(30);

  /** Time between two queries for the result of another gateway's pass. */
  private static final Duration RESULT_INTERVAL = Duration.ofSeconds(10);

  /** Share of the time that a pass works while clients are idle, in percent. */
  private static final int IDLE_SHARE_PERCENT = 30;

  /** Share of the time that a scheduled pass works while clients are busy, in percent. */
  public static final int BUSY_SHARE_PERCENT = 5;

  /** The share to which both others rise before the pass has used up its interval. */
  public static final int LATE_SHARE_PERCENT = 50;

  /** A pass is reported as late when it has taken this many intervals. */
  private static final int ALLOWED_INTERVALS = 4;

  /** One more placement group is checked at the same time for every so many disks. */
  private static final int DISKS_PER_GROUP = 12;

  /** The leader compares all lists, so more groups at once would only wait for its cores. */
  private static final int MAX_GROUPS_AT_ONCE = 32;

  /** The most lost stripes that are reported one by one. */
  private static final int REPORTED_LOST_COUNT = 100;

  /**
   * The state of the consistency check.
   *
   * @param running the pass that runs, empty between two
   * @param finished the last pass that ended
   * @param lost the first stripes that the last pass found lost; empty if that pass ran in another
   *     process
   */
  public record Status(
      Optional<CheckProgress> running, Optional<CheckProgress> finished, List<LostStripe> lost) {
    /** Returns the number of stripes that the last pass found lost, which survives a restart. */
    public long lostCount() {
      return finished.map(last -> last.tally().get(Count.LOST_STRIPES)).orElse(0L);
    }
  }

  private final ScrubConfig config;
  private final int pageCount;
  private final Supplier<ClusterMap> map;
  private final Function<DiskId, Optional<ShardDisk>> disks;
  private final Index index;
  private final RepairRequests repairs;
  private final ScrubControl control;
  private final BooleanSupplier clientsAreBusy;
  private final InstantSource clock;
  private final CheckMetrics metrics;
  private final ReferencedStripeCheck referencedStripes;
  private final StoredShardCheck storedShards;
  private final RangeCheck ranges;
  private final SharedProgress shared;
  private final BackgroundLoop loop;

  private volatile CheckProgress progress;
  private volatile Optional<CheckProgress> finished;
  private volatile List<LostStripe> lost = List.of();

  /** True if another pass begins as soon as the running one has ended. */
  private volatile boolean isRequested;

  /** True if the running pass was requested, so that it does not yield to clients. */
  private boolean isUrgent = true;

  private final Instant started;
  private Suspects suspects;

  /** The progress of the running pass before it found its first suspect. */
  private volatile Optional<CheckProgress> beforeSuspects = Optional.empty();

  private Instant suspectsDue = Instant.EPOCH;
  private boolean isWaitingForTrim;
  private boolean isResultUnsaved;
  private Deadline nextResultQuery = Deadline.after(Duration.ZERO);

  /** The walk that has led to the current position, if that is in the ledger. */
  private Optional<LedgerWalk> walk = Optional.empty();

  /**
   * The time since which this process may check; empty while it is paused, or is not the background
   * leader.
   */
  private volatile Optional<Instant> activeSince = Optional.empty();

  private Set<DiskId> reachable;
  private int startsSeen;
  private long droppedSeen;

  public ConsistencyChecker(
      ScrubConfig config,
      int pageCount,
      Supplier<ClusterMap> map,
      Function<DiskId, Optional<ShardDisk>> disks,
      Index index,
      RepairRequests repairs,
      ScrubControl control,
      BooleanSupplier clientsAreBusy,
      InstantSource clock,
      MeterRegistry meters)
      throws IOException {
    this.config = config;
    this.pageCount = pageCount;
    this.map = map;
    this.disks = disks;
    this.index = index;
    this.repairs = repairs;
    this.control = control;
    this.clientsAreBusy = clientsAreBusy;
    this.clock = clock;
    var lookup = new ShardLookup(map, disks);
    referencedStripes = new ReferencedStripeCheck(lookup, index, repairs, clock);
    storedShards = new StoredShardCheck(lookup, index, clock);
    ranges = new RangeCheck(lookup, index, referencedStripes, storedShards, pageCount);
    shared = new SharedProgress(index, clock);
    suspects = new Suspects(pageCount);
    started = clock.instant();
    finished = shared.newResult();
    progress = finished.orElseGet(() -> CheckProgress.first(started));
    // The disks may have changed while this process was stopped.
    isRequested = finished.isPresent();
    if (control.isBackgroundLeader()) {
      // However old the pass is, or a server that is switched off each night might never finish
      // one.
      shared.takeOver(Instant.EPOCH).ifPresent(this::continueFrom);
    }
    reachable = reachable();
    metrics = new CheckMetrics(this, meters);
    loop = new BackgroundLoop("consistency check", Cost.PER_PASS, POLL_INTERVAL, this::runOnce);
    loop.reportBacklog(() -> backlog(config.checkInterval().multipliedBy(ALLOWED_INTERVALS)));
  }

  /** Returns the number of placement groups that a store with so many disks checks in parallel. */
  public static int groupsAtOnce(int diskCount) {
    return Math.clamp(Math.ceilDiv(diskCount, DISKS_PER_GROUP), 1, MAX_GROUPS_AT_ONCE);
  }

  /** Returns the number of shards on all disks at the last finished check; 0 before the first. */
  public long storedShardCount() {
    return status()
        .finished()
        .map(last -> last.tally().get(CheckTally.Count.STORED_SHARDS))
        .orElse(0L);
  }

  public void start() {
    loop.start(index.activity());
  }

  /** Begins a pass at once, or as soon as the running one has ended. */
  public void request() {
    isRequested = true;
    loop.wake();
  }

  public Status status() {
    var current = progress;
    return new Status(current.isDone() ? Optional.empty() : Optional.of(current), finished, lost);
  }

  /** A pass that continued behind its suspects would end with the result that nothing is lost. */
  private CheckProgress progressToSave() {
    var current = progress;
    return beforeSuspects.orElse(current);
  }

  /** Returns the time for which the running or the next pass has been due in this process. */
  private Backlog backlog(Duration allowed) {
    var current = progress;
    var due = current.isDone() ? current.began().plus(config.checkInterval()) : current.began();
    return activeSince
        .map(since -> Backlog.since(since.isAfter(due) ? since : due, clock.instant(), allowed))
        .orElse(Backlog.NONE);
  }

  private boolean hasPassed(Duration time, Instant since) {
    var now = clock.instant();
    return !now.isBefore(since.plus(time)) || StoreTime.isInFuture(since, now);
  }

  /** Checks the next page if a pass is due or running; returns how long to pause. */
  Duration runOnce() throws IOException, InterruptedException {
    noteEvents();
    var now = clock.instant();
    boolean isActive = !control.isSuspended() && hasPassed(config.startDelay(), started);
    exchangeResult(isActive);
    if (isActive && activeSince.isEmpty()) {
      shared.takeOver(now.minus(config.checkInterval())).ifPresent(this::continueFrom);
    }
    activeSince = isActive ? activeSince.or(() -> Optional.of(now)) : Optional.empty();
    boolean isDue = isRequested || hasPassed(config.checkInterval(), progress.began());
    if (!control.isSuspended()) {
      boolean hasWork = isDue || !progress.isDone() || isResultUnsaved;
      loop.dueIn(
          hasWork
              ? Duration.ZERO
              : Duration.between(now, progress.began().plus(config.checkInterval())));
    }
    if (!isActive || (progress.isDone() && !isDue) || !repairs.hasRoom()) {
      return POLL_INTERVAL;
    }
    long began = System.nanoTime();
    step();
    if (isWaitingForTrim) {
      return TRIM_INTERVAL;
    }
    if (suspects.needAnotherLook(clock.instant())) {
      return LOOK_INTERVAL;
    }
    if (isWaitingForSuspects()) {
      return POLL_INTERVAL;
    }
    boolean yields = !isUrgent && clientsAreBusy.getAsBoolean();
    int percent =
        backlog(config.checkInterval())
            .sharePercent(yields ? BUSY_SHARE_PERCENT : IDLE_SHARE_PERCENT, LATE_SHARE_PERCENT);
    return Duration.ofNanos(BackgroundThrottle.pauseNanos(System.nanoTime() - began, percent));
  }

  /**
   * Saves the result of this process's last pass, or takes that of another leader. Otherwise a
   * former leader would report a loss for ever, and the other gateways would never report it. A new
   * leader asks once more, because its predecessor may have ended a pass since the last query.
   */
  private void exchangeResult(boolean isActive) throws IOException {
    if (isResultUnsaved) {
      isResultUnsaved = !shared.saveResult(finished.orElseThrow());
    } else if (isActive && activeSince.isEmpty()) {
      takeNewResult();
    } else if (!isActive && nextResultQuery.left().isZero()) {
      nextResultQuery = Deadline.after(RESULT_INTERVAL);
      takeNewResult();
    }
  }

  private void takeNewResult() throws IOException {
    var newer = shared.newResult();
    if (newer.isPresent()) {
      finished = newer;
      lost = List.of();
      replaceProgress(newer.get());
    }
  }

  /**
   * Continues the pass of the previous leader. Another pass follows, because the repairs that this
   * pass has requested so far may have ended with that process.
   */
  private void continueFrom(CheckProgress theirs) {
    int pass = Math.max(theirs.pass(), progress.pass() + (progress.isDone() ? 1 : 0));
    replaceProgress(
        new CheckProgress(pass, theirs.began(), theirs.ended(), theirs.position(), theirs.tally()));
  }

  private void replaceProgress(CheckProgress theirs) {
    progress = theirs;
    suspects = new Suspects(pageCount);
    beforeSuspects = Optional.empty();
    walk = Optional.empty();
    isRequested = true;
  }

  /** Requests a pass if something happened after which shards may be missing. */
  private void noteEvents() {
    var before = reachable;
    reachable = reachable();
    boolean hasReturned = !before.containsAll(reachable);
    boolean wereDropped = repairs.droppedCount() != droppedSeen && repairs.hasRoom();
    if (hasReturned || wereDropped || control.starts() != startsSeen) {
      startsSeen = control.starts();
      droppedSeen = repairs.droppedCount();
      isRequested = true;
    }
  }

  private Set<DiskId> reachable() {
    Set<DiskId> reachable = new HashSet<>();
    for (var place : map.get().disks()) {
      disk(place.disk()).ifPresent(disk -> reachable.add(disk.id()));
    }
    return reachable;
  }

  private Optional<ShardDisk> disk(DiskId id) {
    return disks.apply(id).filter(disk -> disk.state() != DiskState.OFFLINE);
  }

  /** Runs the rest of the pass, or a whole one, without yielding. */
  CheckProgress finishPass() throws IOException, InterruptedException {
    do {
      step();
    } while (!progress.isDone());
    return progress;
  }

  /** Checks the next page; begins a pass if none is running. */
  void step() throws IOException, InterruptedException {
    if (progress.isDone()) {
      isUrgent = isRequested;
      isRequested = false;
      progress = progress.next(clock.instant());
      suspects = new Suspects(pageCount);
      shared.noteBeginning();
    }
    var tally = new CheckTally();
    switch (progress.position()) {
      case Position.AtStart() -> checkLedger(LedgerWalk.after(Optional.empty(), index, pageCount));
      case Position.InLedger(var after) ->
          checkLedger(
              walk.isPresent()
                  ? walk.get()
                  : LedgerWalk.after(Optional.of(after), index, pageCount));
      case Position.OnDisk position -> advance(checkDisk(position, tally), tally);
      case Position.AtEnd() -> {
        if (!isWaitingForSuspects()) {
          judgeSuspects();
        }
      }
    }
    shared.update(progressToSave());
  }

  private void advance(Position next, CheckTally tally) {
    metrics.add(tally);
    progress = progress.advance(next, tally);
  }

  private void checkLedger(LedgerWalk from) throws IOException, InterruptedException {
    var found = new Suspects(pageCount);
    var step = from.step(ranges, settledBeforeMillis(), found);
    var next = continued(found, step.next().position().map(Position.InLedger::new));
    if (next.isPresent()) {
      walk = Optional.of(step.next());
      advance(next.get(), step.tally());
    }
  }

  private long settledBeforeMillis() {
    return clock.instant().minus(config.startDelay()).toEpochMilli();
  }

  /**
   * Notes the suspects of a page, and returns the position at which the pass continues.
   *
   * @param next empty at the end of the index
   */
  private Optional<Position> continued(Suspects found, Optional<Position> next) throws IOException {
    // After a split, both partitions have the rows of an object that one of them has deleted.
    isWaitingForTrim = !found.isEmpty() && index.query(new Query.CountUntrimmedPartitions()) > 0;
    if (isWaitingForTrim) {
      return Optional.empty();
    }
    if (!found.isEmpty()) {
      beforeSuspects = Optional.of(progressToSave());
      suspects.addAll(found);
      suspectsDue = clock.instant().plus(config.startDelay());
    }
    return next.or(() -> Optional.of(beginningOf(map.get().disks().stream().findFirst())));
  }

  private Position checkDisk(Position.OnDisk position, CheckTally tally)
      throws IOException, InterruptedException {
    var disk = disk(position.disk());
    if (disk.isPresent()) {
      var skipped = new HashSet<GroupId>();
      map.get().groupsUsing(position.disk()).forEach(group -> skipped.add(group.id()));
      var page = disk.get().list(position.after(), pageCount);
      storedShards.check(
          disk.get(),
          page.stream().filter(shard -> !skipped.contains(shard.key().group())).toList(),
          tally);
      if (page.size() == pageCount) {
        var last = page.getLast().key();
        for (var group = last.group(); skipped.contains(group); ) {
          last = StripeKey.endOf(group).lastShard();
          group = new GroupId(group.value() + 1);
        }
        return new Position.OnDisk(position.disk(), Optional.of(last));
      }
    }
    return beginningOf(
        map.get().disks().stream()
            .dropWhile(place -> !place.disk().equals(position.disk()))
            .skip(1)
            .findFirst());
  }

  private static Position beginningOf(Optional<DiskLocation> disk) {
    return disk.<Position>map(place -> new Position.OnDisk(place.disk(), Optional.empty()))
        .orElse(new Position.AtEnd());
  }

  /** Returns the number of suspects that are in memory. */
  int suspectCount() {
    return suspects.kept().size();
  }

  /** Returns true if the pass can end only when suspects had time to be deleted or repaired. */
  private boolean isWaitingForSuspects() {
    return progress.position() instanceof Position.AtEnd
        && !progress.isDone()
        && !suspects.isEmpty()
        && !hasPassed(config.startDelay(), suspectsDue.minus(config.startDelay()));
  }

  /** Looks at the suspects again, and ends the pass unless some of them need a further look. */
  private void judgeSuspects() throws IOException {
    var began = clock.instant();
    suspects.apply(
        referencedStripes.judge(referencedStripes.withoutSnapshotFiles(suspects.kept())), began);
    if (!suspects.needAnotherLook(clock.instant())) {
      end();
    }
  }

  private void end() throws IOException {
    var found = referencedStripes.named(suspects.lost());
    long lostCount = found.isEmpty() ? 0 : found.size() + suspects.omittedCount();
    if (found.isEmpty() && suspects.omittedCount() > 0) {
      // The first suspects were deleted or have returned, which proves nothing about the others.
      request();
    }
    long unverifiedCount = suspects.uncountedStripeCount();
    suspects = new Suspects(pageCount);
    lost = found.stream().limit(REPORTED_LOST_COUNT).toList();
    for (var stripe : lost) {
      LOG.error(
          "LOST: stripe {}/{} of {} bytes has too few shards to be read; referenced by {}, {}",
          stripe.extent().group(),
          stripe.extent().stripe(),
          stripe.extent().length(),
          stripe.reference(),
          stripe
              .owner()
              .map(owner -> "written for bucket " + owner.bucket())
              .or(stripe::object)
              .orElse("its object is unknown"));
    }
    var tally =
        new CheckTally()
            .add(Count.LOST_STRIPES, lostCount)
            .add(Count.UNVERIFIED_STRIPES, unverifiedCount);
    progress = progress.advance(new Position.AtEnd(), tally).end(clock.instant());
    isResultUnsaved = !shared.saveResult(progress);
    finished = Optional.of(progress);
    beforeSuspects = Optional.empty();
    metrics.passes.increment();
    LOG.info("consistency check {} ended: {}", progress.pass(), progress.tally());
  }

  /** Saves the progress if this process leads. The worker must have stopped. */
  public void saveProgress() {
    if (control.isBackgroundLeader() && !progress.isDone()) {
      shared.saveProgress();
    }
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  @Override
  public void close() {
    loop.close();
  }
}
