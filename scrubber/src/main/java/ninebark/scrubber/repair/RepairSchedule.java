package ninebark.scrubber.repair;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import ninebark.erasure.ShardSet;
import ninebark.scrubber.state.StripeKey;
import ninebark.scrubber.state.StripeLoss;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.placement.FailedDisks;
import ninebark.storagenode.placement.ShardVerification;
import ninebark.storagenode.task.DiskTask;

/**
 * Decides when the queued repairs may begin. It uses no thread, clock or disk.
 *
 * <p>{@link RepairQueue} orders the stripes. {@link RepairThrottle} leaves a share of the disks'
 * time to clients. A stripe that can lose two or more shards also waits while the network seems to
 * fail.
 *
 * <p>The stripes of a rebuild begin in batches, each of which counts as one repair. Batches begin
 * short and grow while they end in time, so that slow drives or links do not make them seem stuck.
 *
 * <p>A stripe has one repair, whatever it has lost, and a disk serves a limited number of repairs.
 * A repair that takes too long is restarted without the disks that it waits for. It still counts
 * for these disks, so that no more repairs than their limit get stuck on them.
 *
 * <p>Invariant: from the report of its loss a stripe is in the queue or under repair, until it is
 * complete, erased, or dropped from a full queue.
 *
 * <p>Threads: one at a time.
 */
final class RepairSchedule {
  /**
   * The most entries that are skipped in one decision because their disks are in use. It is enough
   * to pass the stripes of many groups that are rebuilt together.
   */
  private static final int MAX_SKIPPED = 10_000;

  /** The weight of the latest repair in the expected duration. */
  private static final double SMOOTHING = 0.1;

  private static final long FIRST_BATCH_BYTES = 1 << 20;

  /** The most shards of all stripes of a batch, so that the task fits a message with any code. */
  private static final int MAX_BATCH_HOLDERS = 6_000;

  private static final Set<DiskState> READABLE =
      EnumSet.of(DiskState.UP, DiskState.FULL, DiskState.SUSPECT);

  interface Cluster {
    Optional<PlacementGroup> group(GroupId id);

    /** Returns a number that changes whenever groups change. */
    long epoch();

    /** Returns the state of every disk of the map; unreachable disks are offline. */
    Map<DiskId, DiskState> states();

    /** Returns the disks that are given up, so that their repair need not wait for their return. */
    default Set<DiskId> failed() {
      return Set.of();
    }

    /**
     * Says whether offline disks suggest a network fault: {@link FailedDisks#mayReturnTogether}.
     */
    boolean mayReturnTogether(Set<DiskId> offline);

    /** Returns true if clients are busy, so that repairs leave them a share of the disks. */
    boolean clientsAreBusy();
  }

  private static final class Running {
    final PlannedRepair plan;
    final long beganNanos;
    final Set<DiskId> uses;
    Optional<StripeLoss> newLoss = Optional.empty();
    boolean abandoned;

    /** The repairs that have begun in this repair's slot, itself first; none if it has no slot. */
    final List<PlannedRepair> batch = new ArrayList<>();

    Running(PlannedRepair plan, long beganNanos, Set<DiskId> uses) {
      this.plan = plan;
      this.beganNanos = beganNanos;
      this.uses = new HashSet<>(uses);
    }
  }

  private final RepairConfig config;
  private final RepairQueue queue;
  private final RepairThrottle throttle;
  private final NetworkFaultDetector offlineDisks;

  /** Repairs that are not abandoned, by stripe. */
  private final Map<StripeKey, Running> running = new HashMap<>();

  /** All repairs that have not ended, also abandoned ones, by number. */
  private final Map<Long, Running> begun = new HashMap<>();

  private final Map<DiskId, Integer> uses = new HashMap<>();

  private Map<DiskId, DiskState> states = Map.of();
  private long epoch;
  private double expectedNanos;
  private long nextNumber = 1;
  private long droppedCount;
  private long batchBytes = FIRST_BATCH_BYTES;

  RepairSchedule(RepairConfig config) {
    this.config = config;
    queue = new RepairQueue(config.internal().queueCount());
    throttle = new RepairThrottle(config);
    offlineDisks = new NetworkFaultDetector(config);
  }

  /**
   * Adds a loss.
   *
   * @return false if the queue is full of stripes with less redundancy
   */
  boolean report(StripeLoss loss, Cluster cluster) {
    return report(loss, Optional.empty(), cluster);
  }

  boolean report(StripeLoss loss, Optional<ListedStripe> listed, Cluster cluster) {
    var working = running.get(loss.stripe());
    if (working != null) {
      working.newLoss = Optional.of(working.newLoss.map(loss::and).orElse(loss));
      return true;
    }
    var known = queue.find(loss.stripe());
    var allLosses = known.map(entry -> entry.loss().and(loss)).orElse(loss);
    if (known.isPresent() && known.get().loss().equals(allLosses)) {
      return true;
    }
    var entry =
        new RepairQueue.Entry(
            allLosses,
            remainingRedundancy(allLosses, cluster),
            known.map(RepairQueue.Entry::attempts).orElse(0),
            known.map(RepairQueue.Entry::avoid).orElse(Set.of()),
            listed.filter(_ -> known.isEmpty() || known.get().listed().isPresent()));
    return offer(entry);
  }

  private boolean offer(RepairQueue.Entry entry) {
    return switch (queue.offer(entry)) {
      case RepairQueue.Offer.Accepted(var dropped) -> {
        dropped.ifPresent(_ -> droppedCount++);
        yield true;
      }
      case RepairQueue.Offer.Refused() -> {
        droppedCount++;
        yield false;
      }
    };
  }

  /**
   * Returns the repairs that begin now, and of each {@link #batch} the first. It observes the disks
   * first.
   */
  List<PlannedRepair> begin(Cluster cluster, Moment now) {
    observe(cluster, now);
    queue.endDelays(now.nanos());
    batchBytes = openCount() == 0 ? FIRST_BATCH_BYTES : batchBytes;
    List<PlannedRepair> plans = new ArrayList<>();
    List<Runnable> moves = new ArrayList<>();
    Set<GroupId> busyGroups = new HashSet<>();
    int skipped = 0;
    for (var entry : queue.ready()) {
      if (running.containsKey(entry.stripe())) {
        continue;
      }
      if (!throttle.hasSlot(false, now.nanos()) || skipped > MAX_SKIPPED) {
        break;
      }
      if (entry.remainingRedundancy() >= 2 && offlineDisks.isNetworkEvent(now.nanos())) {
        break;
      }
      if (entry.avoid().isEmpty() && busyGroups.contains(entry.stripe().group())) {
        skipped++;
        continue;
      }
      var group = cluster.group(entry.stripe().group());
      if (group.isEmpty()) {
        moves.add(() -> retryLater(entry, now));
        continue;
      }
      if (!throttle.hasSlot(
          RepairThrottle.yields(group.get(), entry.remainingRedundancy()), now.nanos())) {
        // A later stripe may have a code with more parity, and have lost too much to yield.
        busyGroups.add(entry.stripe().group());
        continue;
      }
      var assignedDisks = assignedDisks(entry.loss(), group.get());
      var targets = targets(entry, group.get());
      if (targets.isEmpty()) {
        var offline = assignedDisks.stream().filter(disk -> state(disk) != DiskState.UP).toList();
        moves.add(
            offline.isEmpty()
                ? () -> retryLater(entry, now)
                : () -> queue.park(entry, Set.copyOf(offline)));
        continue;
      }
      var used = group.get().disks().stream().filter(this::isReadable).collect(Collectors.toSet());
      used.removeAll(entry.avoid());
      if (used.stream()
          .anyMatch(disk -> uses.getOrDefault(disk, 0) >= config.internal().repairsPerDisk())) {
        busyGroups.add(entry.stripe().group());
        skipped++;
        continue;
      }
      var first = start(entry, group.get(), used, ConcurrentHashMap.newKeySet(), now);
      throttle.began(now.nanos());
      first.batch.add(first.plan);
      if (entry.listed().isPresent()) {
        fillBatch(first, entry, cluster, now);
      }
      plans.add(first.plan);
      moves.add(() -> first.batch.forEach(plan -> queue.take(plan.loss().stripe())));
    }
    moves.forEach(Runnable::run);
    return plans;
  }

  /** Returns all repairs that have just begun together with this one, itself first. */
  List<PlannedRepair> batch(PlannedRepair first) {
    return List.copyOf(begun.get(first.number()).batch);
  }

  /** Adds the stripes of a rebuild that directly follow in the queue, and are equally urgent. */
  private void fillBatch(Running first, RepairQueue.Entry head, Cluster cluster, Moment now) {
    long bytes = 0;
    long holderCount = 0;
    for (var entry : queue.readyFrom(head)) {
      var group = cluster.group(entry.stripe().group());
      int targetCount = group.map(known -> targets(entry, known).size()).orElse(0);
      if (entry.listed().isEmpty()
          || targetCount == 0
          || entry.remainingRedundancy() != head.remainingRedundancy()) {
        return;
      }
      bytes += (long) targetCount * ListedStripe.countedBytes(entry.listed().get().shardBytes());
      holderCount += (long) targetCount * entry.listed().get().holders().size();
      if (bytes > batchBytes || holderCount > MAX_BATCH_HOLDERS) {
        return;
      }
      if (!running.containsKey(entry.stripe())) {
        first.batch.add(start(entry, group.get(), Set.of(), first.plan.waitingFor(), now).plan);
      }
    }
  }

  private Running start(
      RepairQueue.Entry entry,
      PlacementGroup group,
      Set<DiskId> used,
      Set<DiskId> waitingFor,
      Moment now) {
    var plan =
        new PlannedRepair(
            nextNumber++,
            entry.loss(),
            targets(entry, group),
            group,
            entry.remainingRedundancy(),
            entry.attempts(),
            entry.avoid(),
            waitingFor,
            entry.listed().map(listed -> usable(listed, entry.loss())));
    var repair = new Running(plan, now.nanos(), used);
    running.put(entry.stripe(), repair);
    begun.put(plan.number(), repair);
    used.forEach(disk -> uses.merge(disk, 1, Integer::sum));
    return repair;
  }

  /** Leaves out the shards that were lost, or whose disks went offline, since they were listed. */
  private ListedStripe usable(ListedStripe listed, StripeLoss loss) {
    var holders = new HashMap<>(listed.holders());
    holders.keySet().removeIf(loss.shards()::contains);
    holders.values().removeIf(disk -> !isReadable(disk));
    return new ListedStripe(listed.shardBytes(), holders, listed.dataCount());
  }

  /** Notes that a repair has ended or is abandoned, and frees its slot if it has one. */
  private void stop(Running repair, Cluster cluster, Moment now) {
    running.remove(repair.plan.loss().stripe());
    if (repair.batch.isEmpty()) {
      return;
    }
    long tookNanos = now.nanos() - repair.beganNanos;
    throttle.ended(repair.plan, tookNanos, now.nanos(), cluster.clientsAreBusy());
    if (repair.plan.listed().isPresent()) {
      boolean isInTime = tookNanos < RepairConfig.MIN_STUCK_TIME.toNanos() / 2;
      batchBytes =
          Math.clamp(
              isInTime ? batchBytes * 4 : batchBytes / 2,
              FIRST_BATCH_BYTES,
              DiskTask.Rebuild.MAX_BYTES);
    }
  }

  /** Returns the lost shards whose assigned disks take writes. */
  private ShardSet targets(RepairQueue.Entry entry, PlacementGroup group) {
    var targets = ShardSet.EMPTY;
    for (int shard : entry.loss().shards().stream().toArray()) {
      if (shard < group.disks().size()) {
        var assigned = group.disks().get(shard);
        if (state(assigned) == DiskState.UP && !entry.avoid().contains(assigned)) {
          targets = targets.with(shard);
        }
      }
    }
    return targets;
  }

  private static List<DiskId> assignedDisks(StripeLoss loss, PlacementGroup group) {
    return loss.shards().stream()
        .filter(shard -> shard < group.disks().size())
        .mapToObj(group.disks()::get)
        .toList();
  }

  /** Updates the state of the disks, as {@link #begin} does first. */
  void observe(Cluster cluster, Moment now) {
    var before = states;
    states = Map.copyOf(cluster.states());
    throttle.setDriveCount(states.size());
    var offline =
        states.keySet().stream()
            .filter(disk -> state(disk) == DiskState.OFFLINE)
            .collect(Collectors.toSet());
    offlineDisks.observe(offline, cluster.failed(), cluster::mayReturnTogether, now.nanos());
    boolean changed = cluster.epoch() != epoch;
    if (changed) {
      epoch = cluster.epoch();
      queue.unparkAll();
    }
    for (var disk : states.keySet()) {
      var was = before.getOrDefault(disk, DiskState.OFFLINE);
      var is = states.get(disk);
      if (is == DiskState.UP && was != DiskState.UP) {
        queue.unpark(disk);
      }
      changed |= (is == DiskState.OFFLINE) != (was == DiskState.OFFLINE);
    }
    if (changed) {
      queue.updateRedundancy(loss -> remainingRedundancy(loss, cluster));
    }
  }

  private DiskState state(DiskId disk) {
    return states.getOrDefault(disk, DiskState.OFFLINE);
  }

  private boolean isReadable(DiskId disk) {
    return READABLE.contains(state(disk));
  }

  /** Returns how many more disks the stripe can lose. Shards on offline disks count as lost. */
  private int remainingRedundancy(StripeLoss loss, Cluster cluster) {
    var group = cluster.group(loss.stripe().group());
    if (group.isEmpty()) {
      return 0;
    }
    if (states.isEmpty()) {
      states = Map.copyOf(cluster.states());
    }
    var lost = loss.shards();
    for (int shard = 0; shard < group.get().disks().size(); shard++) {
      lost = isReadable(group.get().disks().get(shard)) ? lost : lost.with(shard);
    }
    return Math.max(0, ShardVerification.remainingRedundancy(group.get(), lost));
  }

  void ended(PlannedRepair plan, RepairOutcome outcome, Cluster cluster, Moment now) {
    var repair = begun.remove(plan.number());
    if (repair == null) {
      return;
    }
    release(repair.uses);
    if (repair.abandoned) {
      // Another attempt runs or waits, and will find the shards that this attempt has written.
      return;
    }
    stop(repair, cluster, now);
    switch (outcome) {
      case RepairOutcome.Unreferenced() -> queue.take(plan.loss().stripe());
      case RepairOutcome.Attempted attempted -> ended(repair, attempted, cluster, now);
    }
  }

  private void ended(Running repair, RepairOutcome.Attempted outcome, Cluster cluster, Moment now) {
    var stripe = repair.plan.loss().stripe();
    if (outcome.work().repairedCount() > 0) {
      double took = (double) now.nanos() - repair.beganNanos;
      expectedNanos =
          expectedNanos == 0 ? took : expectedNanos + SMOOTHING * (took - expectedNanos);
    }
    Optional<StripeLoss> open = Optional.of(repair.plan.loss());
    if (repair.newLoss.isPresent()) {
      open = open.map(repair.newLoss.get()::and);
    }
    open = open.flatMap(loss -> loss.without(outcome.intact()));
    if (!outcome.alsoUnreadable().isEmpty() || !outcome.wrong().isEmpty()) {
      var found = new StripeLoss(stripe, outcome.alsoUnreadable(), outcome.wrong(), now.wall());
      open = Optional.of(open.map(found::and).orElse(found));
    }
    if (open.isEmpty()) {
      return;
    }
    var entry =
        new RepairQueue.Entry(
            open.get(), remainingRedundancy(open.get(), cluster), repair.plan.attempts(), Set.of());
    offer(entry);
    boolean hasWrongShard = !outcome.wrong().isEmpty();
    if (outcome.problem().isPresent() && !hasWrongShard) {
      queue.find(stripe).ifPresent(waiting -> retryLater(waiting, now));
    }
  }

  /** Abandons the repairs that take too long, and puts their stripes into the queue again. */
  List<PlannedRepair> giveUpStuck(Cluster cluster, Moment now) {
    long limit = stuckNanos();
    List<PlannedRepair> stuck = new ArrayList<>();
    for (var repair : List.copyOf(running.values())) {
      if (now.nanos() - repair.beganNanos > limit) {
        giveUp(repair, cluster, now);
        repair.batch.stream().findFirst().ifPresent(stuck::add);
      }
    }
    return stuck;
  }

  private void giveUp(Running repair, Cluster cluster, Moment now) {
    repair.abandoned = true;
    stop(repair, cluster, now);
    // The repair still counts for the disks that it waits for.
    var waitedFor = Set.copyOf(repair.plan.waitingFor());
    Set<DiskId> free = new HashSet<>(repair.uses);
    free.removeAll(waitedFor);
    release(free);
    repair.uses.removeAll(free);
    var loss = repair.newLoss.map(repair.plan.loss()::and).orElse(repair.plan.loss());
    Set<DiskId> avoid = new HashSet<>(repair.plan.avoid());
    avoid.addAll(waitedFor);
    offer(
        new RepairQueue.Entry(
            loss,
            remainingRedundancy(loss, cluster),
            repair.plan.attempts() + 1,
            Set.copyOf(avoid)));
  }

  /** Returns the duration after which a repair counts as stuck. */
  long stuckNanos() {
    return Math.max(
        RepairConfig.MIN_STUCK_TIME.toNanos(), (long) (RepairConfig.STUCK_FACTOR * expectedNanos));
  }

  private void retryLater(RepairQueue.Entry entry, Moment now) {
    int doublings = Math.min(entry.attempts(), 20);
    long wait =
        Math.min(
            RepairConfig.RETRY_DELAY.toNanos() << doublings,
            RepairConfig.MAX_RETRY_DELAY.toNanos());
    // The disks that delayed it may respond again by then.
    queue.delay(
        new RepairQueue.Entry(
            entry.loss(), entry.remainingRedundancy(), entry.attempts() + 1, Set.of()),
        now.nanos() + wait);
  }

  private void release(Collection<DiskId> disks) {
    for (var disk : disks) {
      uses.computeIfPresent(disk, (_, count) -> count > 1 ? count - 1 : null);
    }
  }

  /** Returns the losses whose repair is waiting or running. */
  List<StripeLoss> losses() {
    List<StripeLoss> all = new ArrayList<>(queue.losses());
    for (var repair : running.values()) {
      all.add(currentLoss(repair));
    }
    return all;
  }

  /** Returns the loss of a stripe whose repair is waiting or running. */
  Optional<StripeLoss> pending(StripeKey stripe) {
    return Optional.ofNullable(running.get(stripe))
        .map(RepairSchedule::currentLoss)
        .or(() -> queue.find(stripe).map(RepairQueue.Entry::loss));
  }

  private static StripeLoss currentLoss(Running repair) {
    return repair.newLoss.map(repair.plan.loss()::and).orElse(repair.plan.loss());
  }

  /** Returns how soon {@link #begin} may have another result if nothing else happens. */
  Duration untilNextDecision(Moment now) {
    long nanos = Duration.ofSeconds(1).toNanos();
    var delayEnd = queue.nextDelayEnd();
    if (delayEnd.isPresent()) {
      nanos = Math.min(nanos, delayEnd.get() - now.nanos());
    }
    if (queue.size() > 0) {
      nanos = Math.min(nanos, throttle.nextSlotNanos(now.nanos()));
    }
    return Duration.ofNanos(Math.max(nanos, Duration.ofMillis(1).toNanos()));
  }

  boolean hasWork() {
    return queue.size() > 0 || runningCount() > 0;
  }

  /**
   * Returns when the oldest loss was reported that waits only for its turn. Stripes whose repair
   * has failed, or whose disks are offline, are reported in other ways.
   */
  Optional<Instant> oldestDue() {
    return StreamSupport.stream(queue.ready().spliterator(), false)
        .filter(entry -> entry.attempts() == 0)
        .map(entry -> entry.loss().since())
        .min(Instant::compareTo);
  }

  boolean hasRoom() {
    return !queue.isFull();
  }

  /** Returns the number of stripes that wait for repair or are being repaired. */
  int openCount() {
    return queue.size() + running.size();
  }

  /** Returns true if a stripe without remaining redundancy is being repaired. */
  boolean isUrgent() {
    return running.values().stream().anyMatch(repair -> repair.plan.remainingRedundancy() <= 0);
  }

  boolean isNetworkEvent(Moment now) {
    return offlineDisks.isNetworkEvent(now.nanos());
  }

  int offlineCount() {
    return offlineDisks.offlineCount();
  }

  int failedDiskCount(Moment now) {
    return offlineDisks.failedCount(now.nanos());
  }

  /** Returns the number of waiting and running repairs by remaining redundancy. */
  Map<Integer, Integer> countByRemainingRedundancy() {
    var counts = queue.countByRemainingRedundancy();
    running
        .values()
        .forEach(repair -> counts.merge(repair.plan.remainingRedundancy(), 1, Integer::sum));
    return counts;
  }

  long pausedNanos() {
    return throttle.pausedNanos();
  }

  int runningCount() {
    return running.size();
  }

  /** Returns the number of reports that were dropped because the queue was full. */
  long droppedCount() {
    return droppedCount;
  }
}
