package ninebark.scrubber.rebalance;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import ninebark.metadata.Command;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.ExtentReference;
import ninebark.metadata.Index;
import ninebark.metadata.Ledger;
import ninebark.metadata.PackUse;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.pack.PackRewrite;
import ninebark.scrubber.state.StripeLoss;
import ninebark.scrubber.throttle.BackgroundThrottle;
import ninebark.scrubber.throttle.Parallelism;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.Packs;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardDamagedException;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardMissingException;
import ninebark.storagenode.StripeCopy;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Backlog;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.ParallelTasks;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.placement.StripeBalancing;
import ninebark.storagenode.task.CopyCheck;
import ninebark.storagenode.task.DiskTask;
import ninebark.storagenode.task.DiskTasks;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Evens out the use of disks once every disk has its share of positions: it moves single stripes to
 * placement groups whose disks hold less. When the disks are balanced, it records that in the
 * cluster map.
 *
 * <p>The shards of a stripe are copied under a new id and read back. Then one command of the index
 * replaces the old stripe, which becomes garbage and is erased after the grace time for readers. A
 * crash in between leaves unreferenced stripes, which the consistency check erases. The new stripe
 * keeps the serial of the old one: so the recovery of an index from the disks knows that both are
 * the same. A pack is rewritten instead, because many rows reference it.
 *
 * <p>The totals of the {@link Ledger} say how full the disks are. A pass lists the stripes of the
 * groups on fuller disks, one page in each round, and plans each page with the current totals and
 * map. So neither a change of the map nor a restart wastes work.
 *
 * <p>Threads: a virtual thread of its own, with helpers; the totals are safe to read from any.
 */
public final class StripeRebalancer implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StripeRebalancer.class);

  /** Number of stripes that are read from the index at once. */
  private static final int PAGE = 1_000;

  /** Stripes that are moved at once, for every twelve drives. */
  private static final int AT_ONCE = 4;

  /** Time within which the disks should be balanced once all positions have moved. */
  private static final Duration ALLOWED_TIME = Duration.ofDays(30);

  /** The share of its time that the work takes from busy clients when it is about to be late. */
  private static final int LATE_SHARE_PERCENT = 50;

  /** Delay after a failure of a disk or of the index. */
  private static final Duration FAILURE_DELAY = Duration.ofMinutes(1);

  /**
   * Disks are balanced when a pass moves no more than this part of all stripes; otherwise small
   * improvements would never end.
   */
  private static final double NEGLIGIBLE_SHARE = 0.005;

  /**
   * The passes leave less and less to move, although not steadily. So the second pass may move this
   * part of what the first has moved, and the limit shrinks by the same factor with each further
   * pass. A pass above its limit moves what clients have written meanwhile; the choice of groups
   * for new stripes balances that.
   */
  private static final double PROGRESS_SHARE = 0.5;

  private final CurrentClusterMap map;
  private final Function<DiskId, Optional<ShardDisk>> disks;
  private final DiskTasks tasks;
  private final Index index;
  private final Stripes store;
  private final BooleanSupplier mustYield;
  private final Consumer<StripeLoss> report;
  private final BooleanSupplier isBackgroundLeader;
  private final InstantSource creationTimes;
  private final RebalanceConfig config;
  private final Counter stripes;
  private final Counter bytes;
  private final BackgroundLoop loop;

  /** The time since when this process, as the leader, has stripes to move. */
  private volatile Optional<Instant> dueSince = Optional.empty();

  /**
   * The most stripes that the running pass may move if another is to follow; infinite for the
   * first.
   */
  private double passLimit = Double.POSITIVE_INFINITY;

  /** The last stripe of the ledger that the running pass has considered. */
  private Optional<Ledger.Position> cursor = Optional.empty();

  /** Number of stripes that the running pass through the ledger has moved. */
  private long movedInPass;

  /**
   * @param mustYield true while other work needs the disks more
   * @param report takes a damaged shard that needs repair
   * @param creationTimes the clock for the creation times of new stripes
   */
  public StripeRebalancer(
      CurrentClusterMap map,
      Function<DiskId, Optional<ShardDisk>> disks,
      DiskTasks tasks,
      Index index,
      Stripes store,
      BooleanSupplier mustYield,
      Consumer<StripeLoss> report,
      BooleanSupplier isBackgroundLeader,
      InstantSource creationTimes,
      RebalanceConfig config,
      MeterRegistry meters) {
    this.map = map;
    this.disks = disks;
    this.tasks = tasks;
    this.index = index;
    this.store = store;
    this.mustYield = mustYield;
    this.report = report;
    this.isBackgroundLeader = isBackgroundLeader;
    this.creationTimes = creationTimes;
    this.config = config;
    stripes =
        Counter.builder("ninebark.rebalance.stripes")
            .description("Stripes that were moved to disks that held less")
            .register(meters);
    bytes =
        Counter.builder("ninebark.rebalance.stripe.bytes")
            .description("Bytes of stripes that were moved to disks that held less")
            .register(meters);
    loop = new BackgroundLoop("stripe rebalancing", Cost.PER_PASS, FAILURE_DELAY, this::runOnce);
    loop.reportBacklog(this::backlog);
  }

  Backlog backlog() {
    return dueSince
        .map(since -> Backlog.since(since, creationTimes.instant(), ALLOWED_TIME))
        .orElse(Backlog.NONE);
  }

  public void start() {
    loop.start(index.activity());
  }

  /** Returns the number of stripes that were moved since the start. */
  public long movedStripes() {
    return (long) stripes.count();
  }

  /** Returns the shard bytes that were moved since the start. */
  public long movedBytes() {
    return (long) bytes.count();
  }

  Duration runOnce() throws IOException, InterruptedException {
    var now = map.get();
    // Until a split of the index is finished, its stripes cannot move, which would look balanced.
    if (!mayContinue(now) || !Relocation.isComplete(now) || !isTrimmed()) {
      if (!now.balancing()) {
        cursor = Optional.empty();
        movedInPass = 0;
      }
      // While positions move, the backlog is that of the other rebalancer.
      dueSince = Optional.empty();
      return config.internal().pollInterval();
    }
    dueSince = dueSince.or(() -> Optional.of(creationTimes.instant()));
    index.activity().noteDemand();
    var pass = new Pass(now);
    if (pass.movePage()) {
      return Duration.ZERO;
    }
    boolean isBalanced = pass.ends(movedInPass);
    movedInPass = 0;
    if (isBalanced && isTrimmed()) {
      map.change(current ->
          current.balancing() && Relocation.isComplete(current)
              ? Relocation.setBalancing(current, false)
              : new Relocation.Result.Refused("there is more to balance"));
      passLimit = Double.POSITIVE_INFINITY;
      dueSince = Optional.empty();
      LOG.info("disks are balanced; {} stripes were moved since the start", movedStripes());
    }
    return config.internal().pollInterval();
  }

  private boolean isTrimmed() throws IOException {
    return index.query(new Query.CountUntrimmedPartitions()) == 0;
  }

  /** Returns true if the plan for this map is still valid. */
  private boolean mayContinue(ClusterMap planned) {
    var now = map.get();
    return now.balancing()
        && now.groups().equals(planned.groups())
        && isBackgroundLeader.getAsBoolean();
  }

  private boolean takesWrites(DiskId id) {
    return disks.apply(id).filter(disk -> disk.state() == DiskState.UP).isPresent();
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  /** Stops; a stripe whose move has not ended stays where it is. */
  @Override
  public void close() {
    loop.close();
  }

  /** The moves that are planned with one map and one measurement of the disks. */
  private final class Pass {
    private final ClusterMap planned;
    private final StripeBalancing balancing;
    private final Map<GroupId, PlacementGroup> groups;

    /** Younger stripes were not measured and are not moved: new stripes are spread evenly. */
    private final long began = creationTimes.instant().toEpochMilli();

    private long seen;
    private volatile long workingSinceNanos;

    /** The writers of several packs pause one after the other. */
    private final ReentrantLock pausing = new ReentrantLock();

    private final AtomicLong moved = new AtomicLong();

    private record StripeMove(long partition, ExtentReference by, Extent was, PlacementGroup to) {}

    Pass(ClusterMap planned) {
      this.planned = planned;
      balancing = new StripeBalancing(planned, StripeRebalancer.this::takesWrites);
      groups =
          planned.groups().stream()
              .collect(Collectors.toMap(PlacementGroup::id, Function.identity()));
    }

    /** Notes the end of a pass that has moved so many stripes; returns true if none must follow. */
    boolean ends(long movedCount) {
      boolean balanced = movedCount <= NEGLIGIBLE_SHARE * seen || movedCount > passLimit;
      passLimit = PROGRESS_SHARE * (Double.isInfinite(passLimit) ? (double) movedCount : passLimit);
      return balanced;
    }

    /** Moves those of the ledger's next stripes that should move; returns false at its end. */
    boolean movePage() throws IOException, InterruptedException {
      for (var total : index.query(new Query.ReadLedgerTotals()).groups()) {
        balancing.add(total.group(), total.dataShardCount(), total.shardBytes());
        seen += total.stripeCount();
      }
      var page = index.query(new Query.ListStripes(cursor, PAGE));
      var emptied = new HashSet<StripeId>();
      var rewrite =
          new PackRewrite(index, store, _ -> pause(), blob -> countOnce(blob.extent(), emptied));
      var targets = new LinkedHashMap<Ledger.Position, PlacementGroup>();
      var sources = new HashSet<GroupId>();
      // Packs go first, so that the smaller stripes even out what they leave.
      for (var stripe :
          page.stream().sorted(Comparator.comparing(each -> !each.isPack())).toList()) {
        var extent = stripe.extent();
        var to = isOld(extent) ? balancing.betterGroup(extent) : Optional.<PlacementGroup>empty();
        if (to.isPresent()) {
          balancing.move(extent, to.get().id(), stripe.liveShardBytes());
          sources.add(extent.group());
          if (stripe.isPack()) {
            rewrite.move(
                new PackUse(extent, stripe.blobBytes(), stripe.referencedBytes()),
                Packs.Target.of(List.of(to.get()), false));
          } else {
            targets.put(stripe.position(), to.get());
          }
        }
      }
      workingSinceNanos = System.nanoTime();
      rewrite.run(() -> mayContinue(planned));
      if (!targets.isEmpty()) {
        var moves = new ArrayList<StripeMove>();
        for (var found : index.query(new Query.FindReferences(List.copyOf(targets.keySet())))) {
          moves.add(
              new StripeMove(
                  found.partition(),
                  found.row(),
                  found.extent(),
                  targets.get(Ledger.Position.of(found.extent()))));
        }
        takeAll(moves);
      }
      movedInPass += moved.get();
      if (!mayContinue(planned)) {
        // The page is planned again with the new map.
        return true;
      }
      cursor = page.size() < PAGE ? Optional.empty() : Optional.of(resumeAfter(page, sources));
      return cursor.isPresent();
    }

    /** Skips the rest of a group if a whole page of it stays, because its disks are not fuller. */
    private static Ledger.Position resumeAfter(List<Ledger.Stripe> page, Set<GroupId> sources) {
      var last = page.getLast().position();
      return page.getFirst().position().group().equals(last.group()) && sources.isEmpty()
          ? new Ledger.Position(last.group(), new StripeId(-1, -1))
          : last;
    }

    private void countOnce(Extent blob, Set<StripeId> emptied) {
      if (emptied.add(blob.stripe())) {
        count(blob);
      }
    }

    private boolean isOld(Extent extent) {
      return extent.stripe().createdMillis() < began;
    }

    /** Leaves the disks to clients for their share of the time. */
    private void pause() throws InterruptedIOException {
      pausing.lock();
      try {
        if (mustYield.getAsBoolean()) {
          Thread.sleep(
              Duration.ofNanos(
                  BackgroundThrottle.pauseNanos(
                      System.nanoTime() - workingSinceNanos,
                      backlog().sharePercent(config.busySharePercent(), LATE_SHARE_PERCENT))));
        }
        workingSinceNanos = System.nanoTime();
      } catch (InterruptedException _) {
        throw Interruptibly.failure("interrupted during rebalancing");
      } finally {
        pausing.unlock();
      }
    }

    private void count(Extent stripe) {
      moved.incrementAndGet();
      stripes.increment();
      bytes.increment((double) positions(stripe).length * stripe.shardBytes());
    }

    private void takeAll(List<StripeMove> moves) throws IOException, InterruptedException {
      removeShared(moves);
      int atOnce = Parallelism.scaled(AT_ONCE, planned.disks().size());
      for (int at = 0; at < moves.size() && mayContinue(planned); at += atOnce) {
        workingSinceNanos = System.nanoTime();
        take(moves.subList(at, Math.min(moves.size(), at + atOnce)));
        pause();
      }
    }

    /** Copies of an object share its stripes: moving them for one copy would store them twice. */
    private void removeShared(List<StripeMove> moves) throws IOException {
      if (moves.isEmpty()) {
        return;
      }
      var asked = moves.stream().map(move -> move.was.stripe()).toList();
      var shared = new HashSet<>(index.query(new Query.FindSharedStripes(asked)));
      moves.removeIf(move -> {
        boolean stays = shared.contains(move.was.stripe());
        if (stays) {
          balancing.move(move.was.withStripe(move.to.id(), move.was.stripe()), move.was.group());
        }
        return stays;
      });
    }

    /** Moves stripes at once. */
    private void take(List<StripeMove> moves) throws IOException, InterruptedException {
      var failed = new AtomicReference<IOException>();
      List<Runnable> work = new ArrayList<>();
      for (var move : moves) {
        work.add(() -> {
          try {
            take(move);
          } catch (IOException failure) {
            failed.set(failure);
          }
        });
      }
      ParallelTasks.VIRTUAL.all(work);
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      if (failed.get() != null) {
        throw failed.get();
      }
    }

    private void take(StripeMove move) throws IOException {
      var created = creationTimes.instant().toEpochMilli();
      var now =
          move.was.withStripe(move.to.id(), new StripeId(created, move.was.stripe().serial()));
      if (!isCopied(move.was, now)) {
        return;
      }
      // After an exception the outcome is unknown: only a reply proves that the copy is
      // unreferenced.
      var reply = index.submit(new Command.MoveStripes(move.partition, move.by, move.was, now));
      if (reply instanceof Reply.MoveStripes.Moved) {
        count(now);
      } else {
        erase(now);
      }
    }

    /** Returns true if all shards were copied; otherwise it erases the copies. */
    private boolean isCopied(Extent was, Extent now) throws IOException {
      boolean copied = false;
      try {
        for (int position : positions(was)) {
          if (!isCopied(was, now, position)) {
            return false;
          }
        }
        copied = !tasks.runOnNodes() || isVerified(was, now);
        return copied;
      } finally {
        if (!copied) {
          erase(now);
        }
      }
    }

    /**
     * A node supplies some shards of the copy and receives others, so it could spoil twice as many
     * as it holds.
     */
    private boolean isVerified(Extent was, Extent now) throws IOException {
      var label = assignedDisk(now, 0).label(key(now, 0));
      if (label.stripeLength() != now.storedLength()
          || label.shardBytes() != now.shardBytes()
          || !label.key().equals(key(now, 0))
          || !label.scheme().equals(groups.get(now.group()).scheme())) {
        LOG.error("stripe {} is not moved, because its copy has a wrong label", was.stripe());
        return false;
      }
      var copy =
          new StripeCopy(
              label, groups.get(now.group()).disks(), List.of(was), ByteBuffer.allocate(0));
      if (!new CopyCheck(tasks, map, disks).verify(copy).isEmpty()) {
        LOG.error("stripe {} is not moved, because its shards contradict each other", was.stripe());
        return false;
      }
      return true;
    }

    private boolean isCopied(Extent was, Extent now, int position) throws IOException {
      var key = key(was, position);
      try {
        var copy = new DiskTask.Copy(assignedDisk(was, position).id(), key, key(now, position));
        var _ = tasks.run(assignedDisk(now, position).id(), copy);
        return true;
      } catch (ShardMissingException _) {
        // The shard was erased after it was listed; the consistency check finds it if it is lost.
        return false;
      } catch (ShardDamagedException damaged) {
        LOG.error("a stripe is repaired before it is moved: {}", damaged.getMessage());
        report.accept(StripeLoss.of(key, creationTimes.instant()));
        return false;
      }
    }

    private void erase(Extent copy) {
      for (int position : positions(copy)) {
        try {
          assignedDisk(copy, position).erase(List.of(key(copy, position)));
        } catch (IOException offline) {
          LOG.debug("shard {} is left to the consistency check", key(copy, position), offline);
        }
      }
    }

    private int[] positions(Extent extent) {
      return StripeBalancing.positions(extent, groups.get(extent.group()).scheme());
    }

    private ShardKey key(Extent extent, int position) {
      return new ShardKey(extent.group(), extent.stripe(), position);
    }

    private ShardDisk assignedDisk(Extent extent, int position) throws IOException {
      var id = groups.get(extent.group()).disks().get(position);
      return disks.apply(id).orElseThrow(() -> new IOException("disk " + id + " is offline"));
    }
  }
}
