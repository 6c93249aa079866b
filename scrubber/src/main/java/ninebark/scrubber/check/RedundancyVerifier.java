package ninebark.scrubber.check;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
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
import ninebark.scrubber.repair.ListedStripe;
import ninebark.scrubber.repair.MissingShardReports;
import ninebark.scrubber.repair.RepairRequests;
import ninebark.scrubber.repair.StripeReferences;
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
import ninebark.storagenode.task.DiskTask;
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
 * <p>The groups of a rebuild share one pass, which takes their stripes in the order of their
 * creation. Disks append, so that is the order in which the shards lie on each of them, however the
 * groups are interleaved. The new disk gets the same order.
 *
 * <p>Threads: a loop that starts a virtual thread for each pass.
 */
public final class RedundancyVerifier implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RedundancyVerifier.class);

  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** The number of passes at the same time, for every twelve drives. */
  private static final int PASSES_AT_ONCE = 4;

  /** Each group of a pass keeps a page of the list of each of its disks in memory. */
  private static final int MAX_GROUPS_PER_PASS = 64;

  /** The bytes of the repairs that a pass waits for at once: enough for the next batches. */
  private static final long OPEN_BYTES = 8L * DiskTask.Rebuild.MAX_BYTES;

  /** After listing so many stripes, a pass looks at its repairs, its lease and the map again. */
  private static final int STRIPES_PER_TURN = 10_000;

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
   * The most single repairs that a verification waits for at once. Those of all groups must end
   * within the timeout, also if they are packs on busy hard disks.
   */
  private static final int MAX_REPAIRS = 128;

  private final CurrentClusterMap map;
  private final Function<DiskId, Optional<ShardDisk>> disks;
  private final StripeReferences references;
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

    /** Returns the positions whose disks are being filled. */
    ShardSet rebuilt() {
      return needed().common(group.missing().unverifiedShards());
    }
  }

  private record Gap(GroupId group, ShardSet shards) {}

  private record Report(long number, long seenNanos) {}

  /**
   * @param references says whether the index references a stripe
   * @param repairs takes stripes that need repair
   * @param isBackgroundLeader true while this process verifies groups
   */
  public RedundancyVerifier(
      CurrentClusterMap map,
      Function<DiskId, Optional<ShardDisk>> disks,
      StripeReferences references,
      RepairRequests repairs,
      PendingDamage damage,
      BooleanSupplier isBackgroundLeader,
      InstantSource clock) {
    this(map, disks, references, repairs, damage, isBackgroundLeader, clock, System::nanoTime);
  }

  /**
   * @param nanos a clock that never jumps
   */
  RedundancyVerifier(
      CurrentClusterMap map,
      Function<DiskId, Optional<ShardDisk>> disks,
      StripeReferences references,
      RepairRequests repairs,
      PendingDamage damage,
      BooleanSupplier isBackgroundLeader,
      InstantSource clock,
      LongSupplier nanos) {
    this.nanos = nanos;
    this.map = map;
    this.disks = disks;
    this.references = references;
    this.repairs = repairs;
    this.damage = damage;
    this.isBackgroundLeader = isBackgroundLeader;
    this.clock = clock;
    lookup = new ShardLookup(map, disks);
    loop = new BackgroundLoop("redundancy verification", Cost.PER_PASS, INTERVAL, this::runOnce);
    loop.reportBacklog(() ->
        incompleteSince.values().stream()
            .min(Instant::compareTo)
            .map(oldest -> Backlog.since(oldest, clock.instant(), ALLOWED_TIME))
            .orElse(Backlog.NONE));
  }

  public void start() {
    loop.start(map.activity());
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
            runningCount < Parallelism.scaled(PASSES_AT_ONCE, now.disks().size())
                ? begin()
                : List.<Candidate>of();
        if (!next.isEmpty()) {
          runningCount++;
          threads.start(() -> {
            try {
              new Pass(next).run();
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
    return incompleteSince.isEmpty() ? INTERVAL : loop.dueIn(INTERVAL);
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

  /** Runs the pass that is needed most; returns false if there is none. */
  boolean verifyOnce() throws IOException, InterruptedException {
    var next = begin();
    new Pass(next).run();
    return !next.isEmpty();
  }

  /**
   * Chooses the group with the least redundancy. If it is being rebuilt, all equally weak groups
   * that are being rebuilt join it, even if they were to be retried later.
   */
  private synchronized List<Candidate> begin() {
    var now = map.get();
    var expired = expiredGaps(now);
    var waiting =
        now.groups().stream()
            .filter(group -> !running.contains(group.id()) && mayBegin(now, group, expired))
            .map(group -> new Candidate(now, group, verifiable(now, group), expired))
            .toList();
    var first =
        waiting.stream()
            .filter(each ->
                nanos.getAsLong() - retryNanos.getOrDefault(each.group.id(), Long.MIN_VALUE / 2)
                    >= 0)
            .min(Comparator.comparingInt(each -> redundancy(now, each.group)));
    var chosen = new ArrayList<>(first.stream().toList());
    if (first.isPresent() && !first.get().rebuilt().isEmpty()) {
      int least = redundancy(now, first.get().group);
      waiting.stream()
          .filter(each -> !each.group.id().equals(first.get().group.id()))
          .filter(each -> !each.rebuilt().isEmpty() && redundancy(now, each.group) == least)
          .limit(MAX_GROUPS_PER_PASS - 1)
          .forEach(chosen::add);
    }
    chosen.forEach(each -> running.add(each.group.id()));
    return chosen;
  }

  private synchronized void delay(PlacementGroup group, Duration delay) {
    retryNanos.put(group.id(), nanos.getAsLong() + delay.toNanos());
  }

  private synchronized void endAll() {
    running.clear();
  }

  private synchronized void end(List<Member> members) {
    members.forEach(member -> running.remove(member.group.id()));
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
    if (missing.isEmpty()) {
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
          .forEach((shards, number) -> {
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

  /** A group in a pass. */
  private final class Member {
    final Candidate candidate;
    final PlacementGroup group;
    final ShardSet needed;
    final ShardSet rebuilt;
    final Deque<OpenRepair> open = new ArrayDeque<>();
    GroupWalk walk;
    Optional<GroupWalk.Listed> next = Optional.empty();
    long stripeCount;
    long repairCount;

    /**
     * True during a first walk for the stripes that lack several shards. It is needed if a disk was
     * lost during the rebuild of another, because the older stripes then lack only one.
     */
    boolean seeksWeakest;

    Member(Candidate candidate) {
      this.candidate = candidate;
      group = candidate.group;
      needed = candidate.needed();
      rebuilt = candidate.rebuilt();
      seeksWeakest =
          rebuilt.stream().mapToObj(group.missing().unverified()::get).distinct().count() > 1;
      walk = lookup.walk(group);
    }

    void advance() {
      next = walk.next();
      if (next.isEmpty() && seeksWeakest) {
        seeksWeakest = false;
        walk = lookup.walk(group);
        next = walk.next();
      }
    }

    /** Returns true if the rebuild must begin again, with other disks or another priority. */
    boolean isOutdated(ClusterMap now) {
      return !rebuilt.isEmpty()
          && now.group(group.id())
              .map(current -> new Candidate(now, current, verifiable(now, current), Set.of()))
              .filter(current ->
                  current.group.missing().unverified().equals(group.missing().unverified()))
              .filter(current ->
                  current.rebuilt().equals(rebuilt) && needed.minus(current.needed()).isEmpty())
              .isEmpty();
    }

    /**
     * Returns the stripe if the rebuild explains all that it lacks, so that no label must be read.
     * A short stripe stores no shards at its last data positions. The lists cannot tell those from
     * lost shards, so they count as lost if their position is being rebuilt, and otherwise as never
     * stored, unless a gap was reported there.
     *
     * <p>While a disk does not respond, a stripe that looks short may also be the leftovers of a
     * deleted one. Their repair would wait for that disk, so the label and the index must decide.
     */
    Optional<ListedStripe> explain(GroupWalk.Listed seen) {
      int k = group.scheme().k();
      var others = seen.absent().minus(rebuilt);
      int dataCount = Math.min(k, others.stream().min().orElse(k));
      var unstored = ShardSet.range(dataCount, k);
      return !rebuilt.isEmpty()
              && dataCount > 0
              && (dataCount == k || seen.responded().size() == group.scheme().n())
              && seen.held().size() >= dataCount
              && seen.held().common(unstored).isEmpty()
              && others.minus(unstored.minus(group.missing().reportedShards())).isEmpty()
          ? Optional.of(new ListedStripe(seen.shardBytes(), seen.holders(), dataCount))
          : Optional.empty();
    }
  }

  /** A repair that a pass waits for. */
  private static final class OpenRepair {
    final GroupWalk.Listed seen;
    final long countedBytes;
    boolean isInBatch;

    /** True if the stripe has left the queue, and still lacked shards afterwards. */
    boolean hasFailed;

    OpenRepair(GroupWalk.Listed seen, boolean isInBatch) {
      this.seen = seen;
      this.isInBatch = isInBatch;
      countedBytes =
          isInBatch ? ListedStripe.countedBytes(seen.shardBytes()) : OPEN_BYTES / MAX_REPAIRS;
    }
  }

  /**
   * Merges the lists of the disks of some groups, and has what they lack repaired. Each group
   * leaves the pass when it is complete or meets an obstacle, and the others go on.
   */
  private final class Pass {
    private static final Comparator<Member> ORDER =
        Comparator.comparing((Member member) -> !member.seeksWeakest)
            .thenComparing(member -> member.next.orElseThrow().stripe().stripe());

    private final List<Member> members = new ArrayList<>();
    private final PriorityQueue<Member> walking = new PriorityQueue<>(ORDER);
    private final Instant began = clock.instant();
    private Optional<IOException> failure = Optional.empty();
    private long openBytes;
    private long progressNanos = nanos.getAsLong();
    private long lookNanos = progressNanos;

    Pass(List<Candidate> candidates) {
      candidates.forEach(candidate -> members.add(new Member(candidate)));
    }

    void run() throws IOException, InterruptedException {
      try {
        members.forEach(this::advance);
        while (!members.isEmpty() && isBackgroundLeader.getAsBoolean()) {
          boolean hasAdvanced = requestMore();
          if (closeRepairs() || hasAdvanced || openBytes == 0) {
            progressNanos = nanos.getAsLong();
          } else if (mustAbandon(progressNanos)) {
            abandonWaiting();
          } else {
            Thread.sleep(REPAIR_POLL_INTERVAL);
          }
          var now = map.get();
          leave(members.stream().filter(member -> member.isOutdated(now)).toList());
        }
      } finally {
        end(members);
      }
      if (failure.isPresent()) {
        throw failure.get();
      }
    }

    private void advance(Member member) {
      member.advance();
      if (member.next.isPresent()) {
        walking.add(member);
      }
    }

    /** Walks on until enough repairs are open. Returns true if it has passed any stripe. */
    private boolean requestMore() throws InterruptedException {
      var batch = new LinkedHashMap<StripeLoss, ListedStripe>();
      var since = clock.instant();
      // A drive is in about twelve groups, so a pass with more groups rebuilds several drives.
      long limit = OPEN_BYTES * Parallelism.scaled(1, members.size());
      int count = 0;
      for (; count < STRIPES_PER_TURN && openBytes < limit && !walking.isEmpty(); count++) {
        var member = walking.remove();
        var seen = member.next.orElseThrow();
        var lost = seen.absent().common(member.rebuilt);
        member.stripeCount += member.seeksWeakest ? 0 : 1;
        try {
          if (!member.needed.minus(seen.responded()).isEmpty()) {
            retryLater(member, RETRY_DELAY);
            continue;
          }
          if (!member.seeksWeakest || lost.size() > 1) {
            var listed = member.explain(seen);
            if (listed.isEmpty() && isToBeRepaired(member.group, seen)) {
              await(member, new OpenRepair(seen, false));
            } else if (listed.isPresent()
                && !lost.isEmpty()
                && !wasWrittenMeanwhile(member, seen)) {
              batch.put(new StripeLoss(seen.stripe(), lost, ShardSet.EMPTY, since), listed.get());
              await(member, new OpenRepair(seen, true));
            }
          }
          advance(member);
        } catch (IOException failed) {
          fail(member, failed);
        }
      }
      if (!batch.isEmpty()) {
        awaitRoom();
        repairs.reportListed(batch);
      }
      return count > 0;
    }

    /** The list of an empty disk ends at once, and so lacks what clients have written since. */
    private boolean wasWrittenMeanwhile(Member member, GroupWalk.Listed seen) throws IOException {
      return seen.stripe().stripe().created().isAfter(began) && isRebuilt(member, seen);
    }

    private boolean isRebuilt(Member member, GroupWalk.Listed seen) throws IOException {
      for (int shard : seen.absent().common(member.rebuilt).stream().toArray()) {
        if (!lookup.isStored(member.group, seen.stripe().shard(shard))) {
          return false;
        }
      }
      return true;
    }

    private void await(Member member, OpenRepair repair) {
      member.open.add(repair);
      member.repairCount++;
      openBytes += repair.countedBytes;
    }

    /**
     * Asks the disks for the stripes that have left the repair queue, and returns true if any is
     * complete. Now and then it also asks for the first stripe of each group that is still queued,
     * because another gateway may have repaired it.
     */
    private boolean closeRepairs() throws InterruptedException {
      long before = openBytes;
      long now = nanos.getAsLong();
      boolean looksAgain = now - lookNanos >= INTERVAL.toNanos();
      lookNanos = looksAgain ? now : lookNanos;
      for (var member : List.copyOf(members)) {
        try {
          boolean isFirst = true;
          for (var each = member.open.iterator(); each.hasNext(); ) {
            var repair = each.next();
            boolean isQueued =
                !repairs.pendingShards(repair.seen.stripe()).common(repair.seen.absent()).isEmpty();
            boolean isDue = (!isQueued && !repair.hasFailed) || (looksAgain && isFirst);
            if (isDue && isRepaired(member, repair, isQueued)) {
              each.remove();
              openBytes -= repair.countedBytes;
            } else {
              isFirst = false;
            }
          }
          if (member.open.isEmpty() && member.next.isEmpty()) {
            finish(member);
          }
        } catch (IOException failed) {
          fail(member, failed);
        }
      }
      return openBytes < before;
    }

    private boolean isRepaired(Member member, OpenRepair repair, boolean isQueued)
        throws IOException, InterruptedException {
      if (!repair.isInBatch) {
        repair.hasFailed = !isQueued;
        return lookup.missing(member.group, repair.seen).isEmpty()
            || (!isQueued && isGivenUp(repair.seen.stripe()));
      }
      // If its batch has not written a shard, the stripe's label and the index must say why.
      repair.isInBatch = isQueued;
      return isRebuilt(member, repair.seen)
          || (!isQueued && !isToBeRepaired(member.group, repair.seen));
    }

    /** The repairs of orphans and of unreadable garbage are dropped, so no shard would arrive. */
    private boolean isGivenUp(StripeKey stripe) {
      return switch (references.judgeMissingShards(stripe)) {
        case ORPHANED, GARBAGE -> true;
        // A commit may still reference the stripe, and then it needs its shards.
        case LOSS, UNCOMMITTED -> false;
      };
    }

    private void finish(Member member) throws IOException, InterruptedException {
      var done = member.candidate;
      if (!member.needed.minus(member.walk.responding()).isEmpty() || !isDamageRepaired(done)) {
        retryLater(member, RETRY_DELAY);
        return;
      }
      LOG.info(
          "{} is complete: {} stripes, {} were repaired",
          member.group.id(),
          member.stripeCount,
          member.repairCount);
      map.change(current -> verified(current, done.group, done.positions, done.expired));
      leave(List.of(member));
    }

    private void abandonWaiting() {
      for (var member : members.stream().filter(each -> !each.open.isEmpty()).toList()) {
        LOG.warn(
            "{}: stripe {} still lacks shards, the group is verified again later",
            member.group.id(),
            member.open.getFirst().seen.stripe());
        retryLater(member, RETRY_DELAY);
      }
    }

    private void fail(Member member, IOException reason) throws InterruptedException {
      if (Thread.interrupted()) {
        throw new InterruptedException(Failures.describe(reason));
      }
      failure = Optional.of(reason);
      retryLater(member, INTERVAL);
    }

    private void retryLater(Member member, Duration pause) {
      delay(member.group, pause);
      leave(List.of(member));
    }

    private void leave(List<Member> leaving) {
      members.removeAll(leaving);
      walking.removeAll(leaving);
      leaving.forEach(member -> member.open.forEach(repair -> openBytes -= repair.countedBytes));
      end(leaving);
    }
  }

  private boolean isToBeRepaired(PlacementGroup group, GroupWalk.Listed seen)
      throws IOException, InterruptedException {
    var missing = lookup.missing(group, seen);
    if (missing.isEmpty()) {
      return false;
    }
    boolean isReported = !missing.common(group.missing().reportedShards()).isEmpty();
    if (!(isReported && isReadable(group, seen))
        && references.stateOf(seen.stripe()).isUnreferenced()) {
      // The rest of a failed write or of a deleted object; the consistency check erases it. A write
      // in progress reports by itself which shards it could not store.
      return false;
    }
    if (seen.held().size() < group.scheme().k()
        && !isReadable(group, seen)
        && !references.judgeMissingShards(seen.stripe()).isLoss()) {
      // The rest of a stripe that was erased while some of its disks were offline.
      return false;
    }
    request(new StripeLoss(seen.stripe(), missing, ShardSet.EMPTY, clock.instant()));
    return true;
  }

  private void request(StripeLoss loss) throws InterruptedException {
    awaitRoom();
    repairs.report(loss);
  }

  private void awaitRoom() throws InterruptedException {
    while (!repairs.hasRoom()) {
      Thread.sleep(REPAIR_POLL_INTERVAL);
    }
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
        losses.filter(loss -> !references.stateOf(loss.stripe()).isUnreferenced()).iterator();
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

  private boolean isReadable(PlacementGroup group, GroupWalk.Listed seen) throws IOException {
    return lookup
        .label(group, seen.stripe(), seen.held())
        .filter(label ->
            seen.held().size()
                >= Math.min(
                    group.scheme().k(), Math.ceilDiv(label.stripeLength(), label.shardBytes())))
        .isPresent();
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
