package ninebark.scrubber.failover;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Maintenance;
import ninebark.scrubber.repair.RepairConfig;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskFault;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.placement.FailedDisks;
import ninebark.storagenode.placement.HandoffDisks;
import ninebark.storagenode.placement.Relocation.Result;
import ninebark.storagenode.placement.ShardVerification;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the cluster map and changes it when disks go offline: handoff disks take their writes at
 * once, and replace them in their placement groups after the grace time.
 *
 * <p>Every gateway assigns handoff disks, because writes wait for them and the background leader
 * may be what went offline. All gateways compute the same plan, and the index accepts the first.
 * Only the background leader marks disks as failed and takes back those that return.
 *
 * <p>The grace time of a machine in {@link Maintenance} begins only when that ends, or when another
 * fault puts its data in danger.
 *
 * <p>Threads: a virtual thread of its own.
 */
public final class DiskFailover implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DiskFailover.class);

  /** Delay after the start, in which the process connects to all nodes. */
  private static final Duration START_DELAY = Duration.ofSeconds(5);

  /** The most updates that are postponed while disks go offline one after the other. */
  private static final int MAX_POSTPONED = 3;

  private final CurrentClusterMap map;
  private final Function<DiskId, Optional<ShardDisk>> disks;
  private final Function<DiskId, Optional<DiskFault>> faults;
  private final Predicate<DiskId> isBehindBrokenLink;
  private final BooleanSupplier isBackgroundLeader;
  private final Consumer<ClusterMap> mapListener;
  private final Runnable disksReturned;
  private final Maintenance maintenance;
  private final RepairConfig losses;
  private final Duration pollInterval;
  private final BackgroundLoop loop;

  /** The time since when this process sees each disk offline. Only the worker changes it. */
  private final Map<DiskId, Long> offlineSinceNanos = new ConcurrentHashMap<>();

  /**
   * The time from which the grace time of each offline disk counts. A disk that rebuilds its shard
   * index has none: it still has its data, and returns sooner than repair could replace it.
   */
  private final Map<DiskId, Long> graceSinceNanos = new ConcurrentHashMap<>();

  /** The offline disks whose grace time does not run, as of the last update. */
  private volatile Set<DiskId> awaited = Set.of();

  private boolean begun;
  private int postponedCount;

  /**
   * @param faults returns the reason why a disk is suspect or offline
   * @param isBehindBrokenLink true if only other machines reach the node of a disk; it may ask them
   * @param mapListener receives the map at each update, also if it has not changed
   * @param disksReturned runs when failed disks are back with what they held
   * @param losses the grace time after which a disk counts as failed
   * @param pollInterval the time between two updates, and the time after which an offline disk gets
   *     a handoff disk
   */
  public DiskFailover(
      CurrentClusterMap map,
      Function<DiskId, Optional<ShardDisk>> disks,
      Function<DiskId, Optional<DiskFault>> faults,
      Predicate<DiskId> isBehindBrokenLink,
      BooleanSupplier isBackgroundLeader,
      Consumer<ClusterMap> mapListener,
      Runnable disksReturned,
      Maintenance maintenance,
      RepairConfig losses,
      Duration pollInterval) {
    this.map = map;
    this.disks = disks;
    this.faults = faults;
    this.isBehindBrokenLink = isBehindBrokenLink;
    this.isBackgroundLeader = isBackgroundLeader;
    this.mapListener = mapListener;
    this.disksReturned = disksReturned;
    this.maintenance = maintenance;
    this.losses = losses;
    this.pollInterval = pollInterval;
    loop = new BackgroundLoop("disk failover", Cost.CONSTANT, pollInterval, this::runOnce);
  }

  public void start() {
    loop.start(map.activity());
  }

  private Duration runOnce() {
    if (!begun) {
      begun = true;
      return START_DELAY;
    }
    try {
      update();
    } catch (IOException offline) {
      // A process that needs the index reports it.
      LOG.debug("the cluster map cannot be followed now", offline);
    }
    return pollInterval;
  }

  public void update() throws IOException {
    map.refresh();
    noteDisks();
    var now = map.get();
    mapListener.accept(now);
    var offline = offline(now);
    var away = away(now);
    if (!away.isEmpty()) {
      // The store stays awake until these disks are back or given up.
      map.activity().noteDemand();
    }
    postponeAwaited(now, away);
    if (noRecentOutage(offline) && !offline.isEmpty() && handoffDisks(now, offline).isPresent()) {
      change("handoff disks are assigned", current -> plan(handoffDisks(current, offline)));
    }
    if (isBackgroundLeader.getAsBoolean()) {
      evaluate(now, offline);
      if (FailedDisks.replaceFailed(map.get(), this::status).isPresent()) {
        change("other disks take over the data of failed ones", this::replaced);
      }
      maintenance.deleteExpired();
    }
  }

  /** Restarts the grace time of the disks that are expected back. */
  private void postponeAwaited(ClusterMap now, Set<DiskId> away) {
    var marked = maintenance.ends().keySet();
    // A drive that fails in a running machine is not explained by the maintenance.
    Predicate<DiskId> isPlanned =
        disk ->
            now.location(disk).filter(place -> marked.contains(place.node())).isPresent()
                && faults.apply(disk).isEmpty();
    var unplanned = away.stream().filter(isPlanned.negate()).collect(Collectors.toSet());
    // Stopped machines are no sign of a network fault, so they delay the repair of no other disk.
    var expected = new HashSet<>(FailedDisks.awaited(now, unplanned, losses.networkFaultPercent()));
    if (unplanned.size() < away.size()) {
      var together = FailedDisks.awaited(now, away, losses.networkFaultPercent());
      var offline = offlineSinceNanos.keySet();
      away.stream()
          .filter(isPlanned)
          .filter(disk ->
              together.contains(disk) || !FailedDisks.isNeededNow(now, disk, offline, isPlanned))
          .forEach(expected::add);
    }
    // Such disks return one after the other, and the last ones must not be overdue at that moment.
    expected.forEach(disk -> graceSinceNanos.put(disk, System.nanoTime()));
    awaited = expected;
  }

  /** Records in the map which disks were replaced, so that nothing is expected on them. */
  public void noteDisks() throws IOException {
    if (ShardVerification.updateDisks(map.get(), this::reachable).isPresent()) {
      change(
          "disks were replaced or have moved",
          current -> plan(ShardVerification.updateDisks(current, this::reachable)));
    }
  }

  private Optional<ShardDisk> reachable(DiskId id) {
    return disks.apply(id).filter(disk -> disk.state() != DiskState.OFFLINE);
  }

  /**
   * Returns true if no disk went offline recently. The disks of an AZ go offline one after the
   * other, and one that follows the others must not become their handoff disk.
   */
  private boolean noRecentOutage(Map<DiskId, Duration> offline) {
    boolean someAreNew =
        offline.values().stream().anyMatch(time -> time.compareTo(pollInterval) < 0);
    postponedCount = someAreNew ? postponedCount + 1 : 0;
    return !someAreNew || postponedCount > MAX_POSTPONED;
  }

  private Optional<ClusterMap> handoffDisks(ClusterMap current, Map<DiskId, Duration> offline) {
    // The shards that a lost handoff disk took are repaired at once: the disk's own shards of the
    // same stripes are missing, too.
    var lost =
        offline.keySet().stream()
            .filter(disk -> reachable(disk).isEmpty())
            .collect(Collectors.toSet());
    var released =
        FailedDisks.mayReturnTogether(current, lost, losses.networkFaultPercent())
            ? Optional.<ClusterMap>empty()
            : HandoffDisks.release(current, lostHandoffDisks(current, lost));
    return HandoffDisks.assign(released.orElse(current), this::takesWrites, offline::containsKey)
        .map(assigned -> current.withGroups(assigned.groups()))
        .or(() -> released);
  }

  /**
   * A handoff disk behind a broken link is kept. The machine at the other end still needs its
   * shards, and would assign it again at once.
   */
  private Set<DiskId> lostHandoffDisks(ClusterMap current, Set<DiskId> unreachable) {
    return current.groups().stream()
        .flatMap(group -> group.handoffDisks().values().stream())
        .distinct()
        .filter(disk -> unreachable.contains(disk) && !isBehindBrokenLink.test(disk))
        .collect(Collectors.toSet());
  }

  private Result replaced(ClusterMap current) {
    return plan(FailedDisks.replaceFailed(current, this::status));
  }

  private void evaluate(ClusterMap now, Map<DiskId, Duration> offline) throws IOException {
    var back = now.failed().stream().filter(disk -> !offline.containsKey(disk)).toList();
    if (!back.isEmpty()) {
      LOG.warn(
          "failed disks {} are back; the consistency check moves or erases what they hold", back);
      change("failed disks are back", current -> FailedDisks.markRecovered(current, back));
      disksReturned.run();
    }
    if (overdue(now).isEmpty()) {
      return;
    }
    // A maintenance may have begun a moment ago.
    maintenance.refresh();
    postponeAwaited(now, away(now));
    var lost = overdue(now);
    if (!lost.isEmpty()) {
      LOG.warn("disks {} are offline for too long and count as failed", lost);
      change("disks have failed", current -> FailedDisks.markFailed(current, lost));
    }
  }

  /** Returns the offline disks that are not given up yet. */
  private Set<DiskId> away(ClusterMap now) {
    var away = new HashSet<>(graceSinceNanos.keySet());
    away.removeAll(now.failed());
    return away;
  }

  private Set<DiskId> overdue(ClusterMap now) {
    Map<DiskId, Duration> failing = new HashMap<>();
    graceSinceNanos.forEach(
        (disk, since) -> failing.put(disk, Duration.ofNanos(System.nanoTime() - since)));
    failing.keySet().removeAll(awaited);
    return FailedDisks.overdue(now, failing, this::grace, losses.networkFaultPercent());
  }

  /**
   * Returns the time until an offline disk counts as failed, and its data is repaired on others.
   * Empty for other disks, and for those that are {@linkplain FailedDisks#awaited awaited}.
   */
  public Optional<Duration> untilFailed(DiskId id) {
    return Optional.ofNullable(graceSinceNanos.get(id))
        .filter(_ -> !awaited.contains(id) && !map.get().failed().contains(id))
        .map(since -> grace(id).minusNanos(System.nanoTime() - since))
        .map(left -> left.isNegative() ? Duration.ZERO : left);
  }

  private Duration grace(DiskId id) {
    return FailedDisks.gracePeriod(faults.apply(id), losses.grace());
  }

  private DiskStatus status(DiskId id) {
    return disks.apply(id).map(ShardDisk::status).orElse(DiskStatus.OFFLINE);
  }

  private boolean takesWrites(DiskId id) {
    return disks.apply(id).filter(disk -> disk.state() == DiskState.UP).isPresent();
  }

  private Map<DiskId, Duration> offline(ClusterMap now) {
    Map<DiskId, Duration> offline = new HashMap<>();
    for (var place : now.disks()) {
      // Read first, because a rebuild may end at any moment.
      boolean isRebuilding = faults.apply(place.disk()).equals(Optional.of(DiskFault.REBUILDING));
      // A disk that takes no writes for long counts as offline, although it may still be read.
      var disk = disks.apply(place.disk()).filter(one -> one.state().isSound());
      if (disk.isEmpty()) {
        long since = offlineSinceNanos.computeIfAbsent(place.disk(), _ -> System.nanoTime());
        offline.put(place.disk(), Duration.ofNanos(System.nanoTime() - since));
        if (isRebuilding) {
          graceSinceNanos.remove(place.disk());
        } else {
          graceSinceNanos.putIfAbsent(place.disk(), System.nanoTime());
        }
      }
    }
    offlineSinceNanos.keySet().retainAll(offline.keySet());
    graceSinceNanos.keySet().retainAll(offline.keySet());
    return offline;
  }

  private static Result plan(Optional<ClusterMap> planned) {
    return planned
        .<Result>map(Result.Planned::new)
        .orElseGet(() -> new Result.Refused("another process was faster"));
  }

  private void change(String reason, Function<ClusterMap, Result> plan) throws IOException {
    switch (map.change(plan)) {
      case Result.Planned(var planned) -> LOG.info("cluster map {}: {}", planned.epoch(), reason);
      case Result.Refused(var refusal) ->
          LOG.debug("cluster map unchanged, although {}: {}", reason, refusal);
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
