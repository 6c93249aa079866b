package ninebark.scrubber.check;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.erasure.ShardSet;
import ninebark.metadata.CurrentClusterMap;
import ninebark.scrubber.repair.MissingShardReports;
import ninebark.scrubber.repair.RepairRequests;
import ninebark.scrubber.repair.StripeReferenceState;
import ninebark.scrubber.state.PendingDamage;
import ninebark.scrubber.state.StripeKey;
import ninebark.scrubber.state.StripeLoss;
import ninebark.scrubber.throttle.Parallelism;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Backlog;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.ParallelKeys;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.placement.ShardVerification;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies that the disks of a placement group hold every shard they should, where the cluster map
 * says that shards may be missing: after a disk was replaced, or when a stripe was reported that
 * lacks some.
 *
 * <p>It merges the shard lists of the group's disks, which include stripes of any age and uploads
 * in progress. It has missing shards repaired and waits for that. Lists do not show damage, so it
 * does the same for the {@link PendingDamage} of the group. Only then does the map count the
 * position again. The group with the least redundancy comes first.
 *
 * <p>While some of a group's disks do not respond, the positions of the others are verified. That
 * is only possible if every stripe is readable without those disks: the lists of the others then
 * contain all stripes.
 *
 * <p>Threads: a loop that starts virtual threads, each with one group at a time. A group has few
 * positions to repair, so many groups are needed to use all disks.
 */
public final class RedundancyVerifier implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RedundancyVerifier.class);

  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** The number of groups that are verified at the same time, for every twelve drives. */
  private static final int GROUPS_AT_ONCE = 4;

  /** Time within which a group should be complete again, even after the failure of a node. */
  private static final Duration ALLOWED_TIME = Duration.ofDays(7);

  /** Time between two checks of a repair that the verification waits for. */
  private static final Duration REPAIR_POLL_INTERVAL = Duration.ofMillis(50);

  /**
   * Time without a completed repair after which a verification is abandoned, so that other groups
   * get their turn.
   */
  private static final Duration REPAIR_TIMEOUT = Duration.ofMinutes(1);

  /** Delay of a group after an abandoned verification. */
  private static final Duration RETRY_DELAY = Duration.ofSeconds(10);

  /**
   * The most repairs that a verification waits for at once. Those of all groups must end within the
   * timeout, also if they are packs on busy hard disks.
   */
  private static final int MAX_REPAIRS = 128;

  private final CurrentClusterMap map;
  private final Function<DiskId, Optional<ShardDisk>> disks;
  private final Function<StripeKey, StripeReferenceState> referenceState;
  private final RepairRequests repairs;
  private final PendingDamage damage;
  private final BooleanSupplier isBackgroundLeader;
  private final InstantSource clock;
  private final LongSupplier nanos;
  private final ShardLookup lookup;
  private final BackgroundLoop loop;

  /** The time since when this process, as the leader, knows each group to be incomplete. */
  private final Map<GroupId, Instant> incompleteSince = new ConcurrentHashMap<>();

  /** The last report of each gap, as this process saw it. Guarded by this object, as the next. */
  private final Map<Gap, Report> reports = new HashMap<>();

  private final Map<GroupId, Long> retryNanos = new HashMap<>();
  private final Set<GroupId> running = new HashSet<>();

  /** A group to verify, as it is in this map. */
  private record Candidate(
      ClusterMap map, PlacementGroup group, ShardSet positions, Set<Gap> expired) {
    /** Returns the positions without those of failed disks, whose shards are given up. */
    ShardSet needed() {
      return ShardSet.of(
          positions.stream()
              .filter(shard -> !map.failed().contains(group.disks().get(shard)))
              .toArray());
    }
  }

  private record Gap(GroupId group, ShardSet shards) {}

  private record Report(long number, long seenNanos) {}

  /**
   * @param referenceState returns whether the index references a stripe
   * @param repairs takes stripes that need repair
   * @param isBackgroundLeader true while this process verifies groups
   */
  public RedundancyVerifier(
      CurrentClusterMap map,
      Function<DiskId, Optional<ShardDisk>> disks,
      Function<StripeKey, StripeReferenceState> referenceState,
      RepairRequests repairs,
      PendingDamage damage,
      BooleanSupplier isBackgroundLeader,
      InstantSource clock) {
    this(map, disks, referenceState, repairs, damage, isBackgroundLeader, clock, System::nanoTime);
  }

  /**
   * @param nanos a clock that never jumps
   */
  RedundancyVerifier(
      CurrentClusterMap map,
      Function<DiskId, Optional<ShardDisk>> disks,
      Function<StripeKey, StripeReferenceState> referenceState,
      RepairRequests repairs,
      PendingDamage damage,
      BooleanSupplier isBackgroundLeader,
      InstantSource clock,
      LongSupplier nanos) {
    this.nanos = nanos;
    this.map = map;
    this.disks = disks;
    this.referenceState = referenceState;
    this.repairs = repairs;
    this.damage = damage;
    this.isBackgroundLeader = isBackgroundLeader;
    this.clock = clock;
    lookup = new ShardLookup(map, disks);
    loop = new BackgroundLoop("redundancy verification", Cost.PER_PASS, INTERVAL, this::runOnce);
    loop.reportBacklog(
        () ->
            incompleteSince.values().stream()
                .min(Instant::compareTo)
                .map(oldest -> Backlog.since(oldest, clock.instant(), ALLOWED_TIME))
                .orElse(Backlog.NONE));
  }

  public void start() {
    loop.start();
  }

  /** Verifies groups, as many at once as the size of the store allows, until none needs it. */
  private Duration runOnce() throws IOException, InterruptedException {
    var failure = new AtomicReference<IOException>();
    var ended = new Semaphore(0);
    try (var threads = new ParallelKeys(Integer.MAX_VALUE)) {
      int runningCount = 0;
      while (isBackgroundLeader.getAsBoolean()) {
        var now = map.get();
        noteIncompleteGroups(now);
        runningCount -= ended.drainPermits();
        var next =
            runningCount < Parallelism.scaled(GROUPS_AT_ONCE, now.disks().size())
                ? begin()
                : Optional.<Candidate>empty();
        if (next.isPresent()) {
          runningCount++;
          threads.start(
              () -> {
                try {
                  verify(next.get());
                } catch (IOException failed) {
                  // The other groups go on.
                  failure.set(failed);
                } finally {
                  ended.release();
                }
              });
        } else if (runningCount == 0) {
          break;
        } else if (ended.tryAcquire(INTERVAL.toNanos(), TimeUnit.NANOSECONDS)) {
          runningCount--;
        }
      }
      threads.finish();
    } finally {
      // After an interrupt, a group may have been chosen and never begun.
      endAll();
    }
    if (!isBackgroundLeader.getAsBoolean()) {
      incompleteSince.clear();
    }
    if (failure.get() != null) {
      throw failure.get();
    }
    return INTERVAL;
  }

  private void noteIncompleteGroups(ClusterMap now) {
    var incomplete =
        now.groups().stream()
            .filter(group -> !group.missing().isEmpty())
            .map(PlacementGroup::id)
            .collect(Collectors.toSet());
    incompleteSince.keySet().retainAll(incomplete);
    incomplete.forEach(group -> incompleteSince.putIfAbsent(group, clock.instant()));
  }

  /** Verifies the group that needs it most; returns false if there is none. */
  boolean verifyOnce() throws IOException, InterruptedException {
    var next = begin();
    if (next.isPresent()) {
      verify(next.get());
    }
    return next.isPresent();
  }

  private void verify(Candidate next) throws IOException, InterruptedException {
    var group = next.group;
    try {
      if (isComplete(group, next.needed()) && isDamageRepaired(next)) {
        map.change(current -> verified(current, group, next.positions, next.expired));
      } else {
        delay(group, RETRY_DELAY);
      }
    } catch (IOException failure) {
      delay(group, INTERVAL);
      throw failure;
    } finally {
      end(group);
    }
  }

  private synchronized Optional<Candidate> begin() {
    var now = map.get();
    var expired = expiredGaps(now);
    var next =
        now.groups().stream()
            .filter(group -> !running.contains(group.id()) && mayBegin(now, group, expired))
            .min(Comparator.comparingInt(group -> redundancy(now, group)));
    next.ifPresent(group -> running.add(group.id()));
    return next.map(group -> new Candidate(now, group, verifiable(now, group), expired));
  }

  private synchronized void delay(PlacementGroup group, Duration delay) {
    retryNanos.put(group.id(), nanos.getAsLong() + delay.toNanos());
  }

  private synchronized void endAll() {
    running.clear();
  }

  private synchronized void end(PlacementGroup group) {
    running.remove(group.id());
  }

  private static Relocation.Result verified(
      ClusterMap current, PlacementGroup group, ShardSet positions, Set<Gap> expired) {
    return ShardVerification.markVerified(
            current, group, positions, gap -> expired.contains(new Gap(group.id(), gap)))
        .<Relocation.Result>map(Relocation.Result.Planned::new)
        .orElseGet(() -> new Relocation.Result.Refused("the group has changed meanwhile"));
  }

  private int redundancy(ClusterMap now, PlacementGroup group) {
    return ShardVerification.remainingRedundancy(group, disk -> !responds(now, disk));
  }

  private boolean mayBegin(ClusterMap now, PlacementGroup group, Set<Gap> expired) {
    var missing = group.missing();
    if (missing.isEmpty()
        || nanos.getAsLong() - retryNanos.getOrDefault(group.id(), Long.MIN_VALUE / 2) < 0) {
      return false;
    }
    var reported = missing.unverifiedShards();
    for (var gap : missing.gaps().keySet()) {
      if (expired.contains(new Gap(group.id(), gap))) {
        reported = reported.plus(gap);
      }
    }
    return !reported.common(verifiable(now, group)).isEmpty();
  }

  private boolean responds(ClusterMap now, DiskId id) {
    return disks.apply(id).filter(now::isIntact).isPresent();
  }

  /**
   * Returns the positions that can be verified now: those whose disks respond, and those of failed
   * disks, whose shards are given up.
   */
  private ShardSet verifiable(ClusterMap now, PlacementGroup group) {
    var all = ShardSet.range(0, group.disks().size());
    var positions = all;
    for (int shard = 0; shard < group.disks().size(); shard++) {
      if (!now.failed().contains(group.disks().get(shard))
          && !group.disksOf(shard).stream().allMatch(disk -> responds(now, disk))) {
        positions = positions.without(shard);
      }
    }
    return positions.equals(all) || redundancy(now, group) >= 0 ? positions : ShardSet.EMPTY;
  }

  /**
   * Returns the gaps that no process has reported for a while. A process that still has such a
   * stripe to repair reports it repeatedly.
   */
  private Set<Gap> expiredGaps(ClusterMap now) {
    Set<Gap> known = new HashSet<>();
    Set<Gap> expired = new HashSet<>();
    long seenNanos = nanos.getAsLong();
    for (var group : now.groups()) {
      group
          .missing()
          .gaps()
          .forEach(
              (shards, number) -> {
                var gap = new Gap(group.id(), shards);
                known.add(gap);
                var report =
                    reports.compute(
                        gap,
                        (_, before) ->
                            before != null && before.number == number
                                ? before
                                : new Report(number, seenNanos));
                if (seenNanos - report.seenNanos >= MissingShardReports.EXPIRY.toNanos()) {
                  expired.add(gap);
                }
              });
    }
    reports.keySet().retainAll(known);
    return expired;
  }

  /**
   * Merges the lists of the disks; returns true if every stripe has its shards at these positions
   * by the end.
   */
  private boolean isComplete(PlacementGroup group, ShardSet needed)
      throws IOException, InterruptedException {
    var walk = lookup.walk(group);
    var open = new ArrayDeque<GroupWalk.Listed>();
    long stripeCount = 0;
    long repairCount = 0;
    for (var seen = walk.next(); seen.isPresent(); seen = walk.next()) {
      if (!isBackgroundLeader.getAsBoolean() || !needed.minus(seen.get().responded()).isEmpty()) {
        return false;
      }
      stripeCount++;
      if (isToBeRepaired(group, seen.get())) {
        repairCount++;
        open.add(seen.get());
      }
      if (open.size() >= MAX_REPAIRS && !await(group, open, MAX_REPAIRS / 2)) {
        return false;
      }
    }
    if (!await(group, open, 0) || !needed.minus(walk.responding()).isEmpty()) {
      return false;
    }
    LOG.info("{} is complete: {} stripes, {} were repaired", group.id(), stripeCount, repairCount);
    return true;
  }

  private boolean isToBeRepaired(PlacementGroup group, GroupWalk.Listed seen)
      throws IOException, InterruptedException {
    var missing = missing(group, seen);
    if (missing.isEmpty()) {
      return false;
    }
    boolean isReported = !missing.common(group.missing().reportedShards()).isEmpty();
    if (!(isReported && isReadable(group, seen))
        && referenceState.apply(seen.stripe()).isUnreferenced()) {
      // The rest of a failed write or of a deleted object; the consistency check erases it. A write
      // in progress reports by itself which shards it could not store.
      return false;
    }
    request(new StripeLoss(seen.stripe(), missing, ShardSet.EMPTY, clock.instant()));
    return true;
  }

  private void request(StripeLoss loss) throws InterruptedException {
    while (!repairs.hasRoom()) {
      Thread.sleep(REPAIR_POLL_INTERVAL);
    }
    repairs.report(loss);
  }

  /**
   * Has the saved damage of a group repaired, and removes it from the index. A repair reads the
   * shard first, and usually finds that it is intact by now. Damage whose gap is still reported is
   * left to a later verification, because that gap stays open.
   */
  private boolean isDamageRepaired(Candidate next) throws IOException, InterruptedException {
    var group = next.group;
    var stillReported =
        group.missing().gaps().keySet().stream()
            .filter(gap -> !next.expired.contains(new Gap(group.id(), gap)))
            .toList();
    var due = damage.of(group.id()).outside(stillReported);
    if (due.isEmpty()) {
      return true;
    }
    var needed = next.needed();
    if (!areRepaired(
        due.listed().stream()
            .flatMap(loss -> loss.without(loss.shards().minus(needed)).stream()))) {
      return false;
    }
    // One position after the other, so that no stripe seems to have lost several shards.
    for (int shard : due.unlisted().common(needed).stream().toArray()) {
      var walk = lookup.walk(group);
      var suspects =
          Stream.generate(walk::next)
              .takeWhile(Optional::isPresent)
              .map(
                  seen -> StripeLoss.of(seen.orElseThrow().stripe().shard(shard), clock.instant()));
      if (!areRepaired(suspects) || !walk.responding().contains(shard)) {
        return false;
      }
    }
    damage.remove(group.id(), due, next.positions);
    return true;
  }

  /** Requests repairs, and returns true if all of them have succeeded. */
  private boolean areRepaired(Stream<StripeLoss> losses) throws InterruptedException {
    long droppedBefore = repairs.droppedCount();
    var waiting =
        losses.filter(loss -> !referenceState.apply(loss.stripe()).isUnreferenced()).iterator();
    var open = new ArrayDeque<StripeLoss>();
    long ended = nanos.getAsLong();
    while (waiting.hasNext() || !open.isEmpty()) {
      if (waiting.hasNext() && open.size() < MAX_REPAIRS) {
        open.add(waiting.next());
        request(open.getLast());
        ended = nanos.getAsLong();
      } else if (open.removeIf(
          loss -> repairs.pendingShards(loss.stripe()).common(loss.shards()).isEmpty())) {
        ended = nanos.getAsLong();
      } else if (mustAbandon(ended)) {
        return false;
      } else {
        Thread.sleep(REPAIR_POLL_INTERVAL);
      }
    }
    // A stripe that was dropped from a full queue is not pending either.
    return repairs.droppedCount() == droppedBefore;
  }

  private boolean mustAbandon(long lastProgressNanos) {
    return !isBackgroundLeader.getAsBoolean()
        || nanos.getAsLong() - lastProgressNanos > REPAIR_TIMEOUT.toNanos();
  }

  private ShardSet missing(PlacementGroup group, GroupWalk.Listed seen)
      throws IOException, InterruptedException {
    try {
      return lookup.missing(group, seen);
    } catch (InterruptedIOException stop) {
      throw new InterruptedException(Failures.describe(stop));
    }
  }

  private boolean isReadable(PlacementGroup group, GroupWalk.Listed seen) throws IOException {
    return lookup
        .label(group, seen.stripe(), seen.held())
        .filter(
            label ->
                seen.held().size()
                    >= Math.min(
                        group.scheme().k(), Math.ceilDiv(label.stripeLength(), label.shardBytes())))
        .isPresent();
  }

  /** Waits until no more than {@code left} repairs are open; returns false if they do not end. */
  private boolean await(PlacementGroup group, Deque<GroupWalk.Listed> open, int left)
      throws IOException, InterruptedException {
    long ended = nanos.getAsLong();
    while (open.size() > left) {
      var missing = missing(group, open.getFirst());
      if (missing.isEmpty()) {
        open.removeFirst();
        ended = nanos.getAsLong();
      } else if (mustAbandon(ended)) {
        LOG.warn(
            "{}: stripe {} still lacks shards, the group is verified again later",
            group.id(),
            open.getFirst().stripe());
        return false;
      } else {
        pauseWhilePending(open.getFirst().stripe(), missing);
      }
    }
    return true;
  }

  /**
   * Watches the repair queue, which costs no requests to the disks. The pause is limited, because
   * another gateway may repair the shards first.
   */
  private void pauseWhilePending(StripeKey stripe, ShardSet shards) throws InterruptedException {
    long began = nanos.getAsLong();
    do {
      Thread.sleep(REPAIR_POLL_INTERVAL);
    } while (nanos.getAsLong() - began < INTERVAL.toNanos()
        && !repairs.pendingShards(stripe).common(shards).isEmpty());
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
