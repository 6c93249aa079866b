package ninebark.scrubber.rebalance;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import ninebark.scrubber.state.StripeLoss;
import ninebark.scrubber.throttle.BackgroundThrottle;
import ninebark.scrubber.throttle.ShardBatch;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.PlacementGroup.ShardMove;
import ninebark.storagenode.ShardDamagedException;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardMissingException;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.background.ParallelTasks;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.task.DiskTask;
import ninebark.storagenode.task.DiskTasks;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves shards to their target disks, whose nodes fetch them from the source. A shard is erased
 * from the source only after it was read back from the target.
 *
 * <p>Threads: any number, each with a move of its own.
 */
final class ShardMover {
  private static final Logger LOG = LoggerFactory.getLogger(ShardMover.class);
  private static final int PAGE = 200;

  /** Shards of a move that are moved at once: they share the fsyncs of their disk. */
  private static final int AT_ONCE = 8;

  /** Limit of their bytes. So the shards of packs are read one by one, each with one seek. */
  private static final long BATCH_BYTES = 6 << 20;

  /** Longest turn of a move, so that others may end and begin in between. */
  private static final Duration TURN = Duration.ofSeconds(10);

  sealed interface TurnResult {
    /** The source was empty. */
    record Empty() implements TurnResult {}

    /** Shards were moved, and there may be more. */
    record Moved() implements TurnResult {}

    /** The move must wait. */
    record Blocked(String reason) implements TurnResult {}
  }

  private final Function<DiskId, Optional<ShardDisk>> disks;
  private final DiskTasks tasks;
  private final BooleanSupplier mustYield;
  private final Consumer<StripeLoss> report;
  private final InstantSource clock;
  private final IntSupplier sharePercent;
  private final CountDownLatch closing;

  private final Counter shards;
  private final Counter bytes;

  /**
   * @param mustYield true while other work needs the disks more
   * @param report takes a damaged shard that needs repair before it can be moved
   * @param sharePercent returns the share of the time that a move works while it must yield
   * @param closing ends all turns
   */
  ShardMover(
      Function<DiskId, Optional<ShardDisk>> disks,
      DiskTasks tasks,
      BooleanSupplier mustYield,
      Consumer<StripeLoss> report,
      InstantSource clock,
      IntSupplier sharePercent,
      CountDownLatch closing,
      MeterRegistry meters) {
    this.disks = disks;
    this.tasks = tasks;
    this.mustYield = mustYield;
    this.report = report;
    this.clock = clock;
    this.sharePercent = sharePercent;
    this.closing = closing;
    shards =
        Counter.builder("ninebark.rebalance.shards")
            .description("Shards moved to the disks that the cluster map assigns")
            .register(meters);
    bytes =
        Counter.builder("ninebark.rebalance.bytes")
            .description("Bytes of shards moved to the disks that the cluster map assigns")
            .register(meters);
  }

  long movedShardCount() {
    return (long) shards.count();
  }

  long movedByteCount() {
    return (long) bytes.count();
  }

  /**
   * Runs one turn of a move.
   *
   * @param isCurrent returns true while the cluster map has the move
   */
  TurnResult move(ShardMove move, BooleanSupplier isCurrent) {
    // While the target takes no writes, its handoff disk still receives shards.
    var to = disks.apply(move.to()).filter(disk -> disk.state() == DiskState.UP);
    if (to.isEmpty()) {
      return new TurnResult.Blocked("disk " + move.to() + " takes no writes");
    }
    var from = disks.apply(move.from()).filter(disk -> disk.state() != DiskState.OFFLINE);
    if (from.isEmpty()) {
      return new TurnResult.Blocked("disk " + move.from() + " is away");
    }
    try {
      return wasEmpty(move, from.get(), to.get(), isCurrent)
          ? new TurnResult.Empty()
          : new TurnResult.Moved();
    } catch (IOException failure) {
      return new TurnResult.Blocked(Failures.describe(failure));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return new TurnResult.Moved();
    }
  }

  /** Returns true if the source was empty. */
  private boolean wasEmpty(ShardMove move, ShardDisk from, ShardDisk to, BooleanSupplier isCurrent)
      throws IOException, InterruptedException {
    var turn = Deadline.after(TURN);
    boolean nothing = true;
    var after = Optional.of(new ShardKey(move.group(), new StripeId(0, 0), 0));
    while (true) {
      var page = from.list(after, PAGE);
      var mine = new ArrayList<StoredShard>();
      boolean atEnd = page.size() < PAGE;
      for (var stored : page) {
        atEnd |= stored.key().group().value() > move.group().value();
        if (stored.key().group().equals(move.group()) && stored.key().shard() == move.shard()) {
          mine.add(stored);
        }
      }
      nothing &= mine.isEmpty();
      BooleanSupplier mayContinue =
          () -> closing.getCount() > 0 && !turn.left().isZero() && isCurrent.getAsBoolean();
      if (!moveAll(mine, from, to, mayContinue)) {
        return false;
      }
      if (atEnd) {
        return nothing;
      }
      after = Optional.of(page.getLast().key());
    }
  }

  /** Returns false if the turn ended before the last shard. */
  private boolean moveAll(
      List<StoredShard> all, ShardDisk from, ShardDisk to, BooleanSupplier mayContinue)
      throws IOException, InterruptedException {
    var present = new ArrayList<ShardKey>();
    int at = 0;
    while (at < all.size() && mayContinue.getAsBoolean()) {
      long began = System.nanoTime();
      var batch = firstBatch(all.subList(at, all.size()));
      present.addAll(moveBatch(batch, from, to));
      at += batch.size();
      pause(System.nanoTime() - began);
    }
    if (!present.isEmpty()) {
      from.erase(present);
    }
    return at >= all.size();
  }

  /** Returns the first shards that may be moved at once, at least one. */
  static List<StoredShard> firstBatch(List<StoredShard> shards) {
    return ShardBatch.first(shards, AT_ONCE, BATCH_BYTES);
  }

  /** Moves shards at once; returns those that the target has. */
  private Collection<ShardKey> moveBatch(List<StoredShard> some, ShardDisk from, ShardDisk to)
      throws IOException, InterruptedException {
    var present = new ConcurrentLinkedQueue<ShardKey>();
    var failures = new ConcurrentLinkedQueue<IOException>();
    List<Runnable> work = new ArrayList<>();
    for (var shard : some) {
      work.add(() -> {
        try {
          if (isMoved(shard, from, to)) {
            present.add(shard.key());
          }
        } catch (IOException failure) {
          failures.add(failure);
        }
      });
    }
    ParallelTasks.VIRTUAL.all(work);
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    if (!failures.isEmpty()) {
      throw failures.peek();
    }
    return present;
  }

  private boolean isMoved(StoredShard shard, ShardDisk from, ShardDisk to) throws IOException {
    try {
      if (tasks.run(to.id(), new DiskTask.Copy(from.id(), shard.key(), shard.key())).isNew()) {
        shards.increment();
        bytes.increment(shard.shardBytes());
      }
      return true;
    } catch (ShardMissingException _) {
      // The shard was erased after it was listed.
      return false;
    } catch (ShardDamagedException damaged) {
      LOG.error("a shard is repaired before it is moved: {}", damaged.getMessage());
      report.accept(StripeLoss.of(shard.key(), clock.instant()));
      return false;
    }
  }

  /** Leaves clients and urgent repairs their share of the disks. */
  private void pause(long workedNanos) throws InterruptedException {
    if (mustYield.getAsBoolean()) {
      closing.await(
          BackgroundThrottle.pauseNanos(workedNanos, sharePercent.getAsInt()),
          TimeUnit.NANOSECONDS);
    }
  }
}
