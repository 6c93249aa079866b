package ninebark.scrubber.rebalance;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import ninebark.metadata.CurrentClusterMap;
import ninebark.scrubber.state.StripeLoss;
import ninebark.scrubber.throttle.Parallelism;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup.ShardMove;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Backlog;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.ParallelTasks;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.task.DiskTasks;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves shards between disks as the cluster map says. It empties the source disks, completes moves
 * whose source is empty, and begins the next ones. Handoff disks are emptied in the same way. The
 * cluster map holds the moves, so it continues after a crash.
 *
 * <p>New shards are written to the target as soon as the map has the move. A write that began
 * earlier may still reach the source, so the source must stay empty for a while before the move
 * ends. A writer that cannot reach the target may use a handoff disk at any time, so the source is
 * emptied once more after the end. A writer whose shard arrives even later sees the new map, and
 * writes its stripe again. What a crash keeps from that sweep is left to the consistency check.
 *
 * <p>Threads: a virtual thread of its own; the status is safe to read from any.
 */
public final class Rebalancer implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Rebalancer.class);

  /** Time within which a move should end. */
  private static final Duration ALLOWED_TIME = Duration.ofDays(7);

  /** The share of its time that a move takes from busy clients when it is about to be late. */
  private static final int LATE_SHARE_PERCENT = 50;

  /**
   * The state of rebalancing.
   *
   * @param movedShards shards that were moved since the start
   * @param movedBytes bytes that were moved since the start
   * @param waiting the reasons why moves wait, by placement group
   */
  public record Status(long movedShards, long movedBytes, Map<GroupId, String> waiting) {}

  private final CurrentClusterMap map;
  private final Function<DiskId, Optional<ShardDisk>> disks;
  private final BooleanSupplier isBackgroundLeader;
  private final RebalanceConfig config;
  private final InstantSource clock;
  private final ShardMover mover;
  private final BackgroundLoop loop;
  private final AtomicLong workedNanos = new AtomicLong();
  private final CountDownLatch closing = new CountDownLatch(1);

  /** The time since when the source of each move is empty. Used by the worker only. */
  private final Map<ShardMove, Long> empty = new HashMap<>();

  /** The ended moves whose source was not found empty since their end. Used by the worker only. */
  private final Set<ShardMove> unswept = new HashSet<>();

  /** The time since when this process leads each move. */
  private final Map<ShardMove, Instant> began = new ConcurrentHashMap<>();

  private final Map<GroupId, String> waiting = new ConcurrentHashMap<>();

  private volatile BooleanSupplier isPaused = () -> false;

  /** The reasons for which moves still wait. One group may have several. */
  private final Set<String> loggedReasons = new HashSet<>();

  /**
   * @param mustYield true while other work needs the disks more
   * @param report takes a damaged shard that needs repair before it can be moved
   * @param isBackgroundLeader true while this process moves shards; every process follows the map
   */
  public Rebalancer(
      CurrentClusterMap map,
      Function<DiskId, Optional<ShardDisk>> disks,
      DiskTasks tasks,
      BooleanSupplier mustYield,
      Consumer<StripeLoss> report,
      BooleanSupplier isBackgroundLeader,
      InstantSource clock,
      RebalanceConfig config,
      MeterRegistry meters) {
    this.map = map;
    this.disks = disks;
    this.isBackgroundLeader = isBackgroundLeader;
    this.config = config;
    this.clock = clock;
    mover =
        new ShardMover(
            disks,
            tasks,
            mustYield,
            report,
            clock,
            () -> backlog().sharePercent(config.busySharePercent(), LATE_SHARE_PERCENT),
            closing,
            meters);
    Gauge.builder("ninebark.rebalance.groups", map, live -> live.get().movingCount())
        .description("Placement groups that are being moved")
        .register(meters);
    loop =
        new BackgroundLoop(
            "rebalancing", Cost.PER_CHANGE, config.internal().pollInterval(), this::run);
    loop.reportBacklog(this::backlog);
  }

  private Backlog backlog() {
    return began.values().stream()
        .min(Instant::compareTo)
        .map(oldest -> Backlog.since(oldest, clock.instant(), ALLOWED_TIME))
        .orElse(Backlog.NONE);
  }

  public void start() {
    loop.start(map.activity());
  }

  /** Begins no further move while a condition holds. Running moves and handoffs still end. */
  public void pauseWhile(BooleanSupplier condition) {
    isPaused = condition;
  }

  public Status status() {
    return new Status(mover.movedShardCount(), mover.movedByteCount(), Map.copyOf(waiting));
  }

  /** Returns the rate of moves while they worked, empty before the first. */
  public OptionalLong bytesPerSecond() {
    long worked = workedNanos.get();
    return worked > 0
        ? OptionalLong.of(Math.max(1, (long) (mover.movedByteCount() / (worked / 1e9))))
        : OptionalLong.empty();
  }

  /** Returns the shortest duration of a move. */
  public Duration minMoveTime() {
    return config.internal().emptyTime();
  }

  private Duration run() throws IOException, InterruptedException {
    moveOnce();
    if (!began.isEmpty()) {
      map.activity().noteDemand();
    }
    return config.internal().pollInterval();
  }

  /** Follows the map once: moves shards, completes moves and begins the next ones. */
  void moveOnce() throws IOException, InterruptedException {
    map.refresh();
    if (!isBackgroundLeader.getAsBoolean()) {
      began.clear();
      unswept.clear();
      return;
    }
    var shardMoves = map.get().shardMoves();
    began.keySet().retainAll(shardMoves);
    shardMoves.forEach(move -> began.putIfAbsent(move, clock.instant()));
    empty.keySet().retainAll(shardMoves);
    waiting
        .keySet()
        .retainAll(shardMoves.stream().map(ShardMove::group).collect(Collectors.toSet()));
    Set<ShardMove> completed = new HashSet<>();
    var results = move(shardMoves, this::isPlanned);
    loggedReasons.removeIf(
        reason -> !results.containsValue(new ShardMover.TurnResult.Blocked(reason)));
    results.forEach((move, found) -> {
      if (isComplete(move, found)) {
        completed.add(move);
      }
    });
    if (!completed.isEmpty()) {
      // A change that seems to fail may have taken effect.
      unswept.addAll(completed);
      change(current -> ended(current, completed));
      // The same move may begin again, and then waits again.
      empty.keySet().removeAll(completed);
    }
    sweep();
    if (isPaused.getAsBoolean()) {
      return;
    }
    // Moves that only wait for their end do not use the disks.
    int atOnce =
        Parallelism.scaled(config.groupsAtOnce(), map.get().disks().size()) + emptiedGroupCount();
    var before = map.get();
    var next = Relocation.nextWithinSpace(before, this::statusOf, atOnce);
    if (next.isPresent()) {
      change(current ->
          (current.epoch() == before.epoch()
                  ? next
                  : Relocation.nextWithinSpace(current, this::statusOf, atOnce))
              .<Relocation.Result>map(Relocation.Result.Planned::new)
              .orElseGet(() -> new Relocation.Result.Refused("there is nothing to move")));
    }
  }

  /** Fetches the shards that reached the source of a move after it was last found empty. */
  private void sweep() throws InterruptedException {
    unswept.removeIf(move -> isPlanned(move) || !leadsToAssignedDisk(move));
    move(unswept, this::leadsToAssignedDisk)
        .forEach((move, found) -> {
          if (found instanceof ShardMover.TurnResult.Empty) {
            unswept.remove(move);
          }
        });
  }

  private boolean leadsToAssignedDisk(ShardMove move) {
    return map.get()
        .group(move.group())
        .filter(now -> now.disks().get(move.shard()).equals(move.to()))
        .isPresent();
  }

  private boolean isPlanned(ShardMove move) {
    return map.get().group(move.group()).filter(now -> now.shardMoves().contains(move)).isPresent();
  }

  private Map<ShardMove, ShardMover.TurnResult> move(
      Set<ShardMove> shardMoves, Predicate<ShardMove> isWanted) throws InterruptedException {
    long before = mover.movedByteCount();
    long beganNanos = System.nanoTime();
    Map<ShardMove, ShardMover.TurnResult> found = new ConcurrentHashMap<>();
    List<Runnable> turns = new ArrayList<>();
    for (var move : shardMoves) {
      turns.add(() -> found.put(move, mover.move(move, () -> isWanted.test(move))));
    }
    ParallelTasks.VIRTUAL.all(turns);
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    if (mover.movedByteCount() > before) {
      workedNanos.addAndGet(System.nanoTime() - beganNanos);
    }
    return found;
  }

  /** Returns the number of groups whose moves all have an empty source. */
  private int emptiedGroupCount() {
    return (int)
        map.get().groups().stream()
            .filter(group -> group.moving().isPresent())
            .filter(group -> empty.keySet().containsAll(group.shardMoves()))
            .count();
  }

  /** Completes those moves that the current map still has. */
  private static Relocation.Result ended(ClusterMap current, Set<ShardMove> completed) {
    var still = current.shardMoves();
    still.retainAll(completed);
    return still.isEmpty()
        ? new Relocation.Result.Refused("the cluster map has changed")
        : new Relocation.Result.Planned(current.withCompleted(still));
  }

  private void change(Function<ClusterMap, Relocation.Result> plan) throws IOException {
    switch (map.change(plan)) {
      case Relocation.Result.Planned(var planned) ->
          LOG.info(
              "cluster map {}: {} positions are moved, {} disks are drained",
              planned.epoch(),
              planned.movingCount(),
              planned.draining().size());
      case Relocation.Result.Refused(var reason) -> LOG.debug("cluster map unchanged: {}", reason);
    }
  }

  private DiskStatus statusOf(DiskId id) {
    return disks.apply(id).map(ShardDisk::status).orElse(DiskStatus.OFFLINE);
  }

  /** Returns true if the source has been empty for long enough. */
  private boolean isComplete(ShardMove move, ShardMover.TurnResult found) {
    return switch (found) {
      case ShardMover.TurnResult.Empty() -> {
        waiting.remove(move.group());
        long since = empty.computeIfAbsent(move, _ -> System.nanoTime());
        yield System.nanoTime() - since >= config.internal().emptyTime().toNanos();
      }
      case ShardMover.TurnResult.Moved() -> {
        waiting.remove(move.group());
        empty.remove(move);
        yield false;
      }
      case ShardMover.TurnResult.Blocked(var reason) -> {
        empty.remove(move);
        // One disk may delay many groups: its reason is logged once.
        if (loggedReasons.add(reason)) {
          LOG.info("shards {} of {} wait for their move: {}", move.shard(), move.group(), reason);
        }
        waiting.put(move.group(), reason);
        yield false;
      }
    };
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  /** Stops; moves continue after the next start. */
  @Override
  public void close() {
    closing.countDown();
    loop.close();
  }
}
