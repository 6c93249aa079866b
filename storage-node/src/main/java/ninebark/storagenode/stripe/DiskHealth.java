package ninebark.storagenode.stripe;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.Uninterruptibly;
import ninebark.storagenode.failure.Probation;
import ninebark.storagenode.file.DeviceClass;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The recent failures and read times of all disks, as seen by this process. A disk that fails is
 * avoided for a while, and so are the {@link Outliers}.
 *
 * <p>Threads: safe for any number.
 */
final class DiskHealth {
  private static final Logger LOG = LoggerFactory.getLogger(DiskHealth.class);

  /** The most additional reads at once. */
  private static final int HEDGE_BURST = 96;

  /** A request is late when it has taken this many times as long as those of other drives. */
  private static final int SLOW_FACTOR = 6;

  /**
   * The shortest time after which a request is late is this many times as long for a spinning
   * drive.
   */
  private static final int SPINNING_FACTOR = 3;

  /** The time that each byte of a request may take in addition, which is 20 MB/s. */
  private static final long NANOS_PER_BYTE = 50;

  /**
   * An outlier is first avoided for longer than a disk that fails, because trying it again delays a
   * client.
   */
  private static final int EXCLUSION_FACTOR = 5;

  /** The time between two looks at a request that others have overtaken. */
  static final Duration WATCH_INTERVAL = Duration.ofMillis(50);

  /** A spinning drive takes this long for a few queued reads. Hedging sooner only adds seeks. */
  private static final long SPINNING_HEDGE_NANOS = 250_000_000;

  /** During {@link Congestion}, a request is late only after this many times the usual limit. */
  private static final int CONGESTION_FACTOR = 4;

  /** It then also gets this many times the shortest limit, which is three seconds for an SSD. */
  private static final int CONGESTED_LAGS = 12;

  private final StripeConfig.Internal config;
  private final Supplier<ClusterMap> map;
  private final Function<DiskId, Optional<ShardDisk>> disks;
  private final Consumer<Boolean> onStall;
  private final Outliers outliers;
  private final Congestion congestion = new Congestion();
  private final AtomicLong exclusionCount = new AtomicLong();
  private final ConcurrentMap<DiskId, Probation> backoffs = new ConcurrentHashMap<>();

  /** The smoothed read time and its deviation in nanoseconds, estimated like a TCP round trip. */
  private double readNanos;

  private double deviationNanos;

  /** Unlike the mean, one slow machine of three hardly raises it. */
  private final MedianEstimate medianReadNanos =
      new MedianEstimate(20_000_000, 1, Double.MAX_VALUE);

  /**
   * The beginning of the newest read that has ended. Guarded by this, as are the fields beside it.
   */
  private long newestReadNanos = System.nanoTime();

  /** The number of pending requests to outliers. */
  private int stalledCount;

  /** The remaining number of additional reads for hedging, in hundredths. */
  private final AtomicLong hedgeBudget = new AtomicLong(HEDGE_BURST * 100L);

  /**
   * @param onStall gets true when a request to an outlier begins to hold memory, and false when the
   *     last one has ended
   */
  DiskHealth(
      StripeConfig.Internal config,
      Supplier<ClusterMap> map,
      Function<DiskId, Optional<ShardDisk>> disks,
      Consumer<Boolean> onStall) {
    this.config = config;
    this.map = map;
    this.disks = disks;
    this.onStall = onStall;
    outliers =
        new Outliers(
            config.breakerDelay().multipliedBy(EXCLUSION_FACTOR), config.maxBreakerDelay());
  }

  /** Returns true if the disk should be read only when nothing else has the data. */
  boolean isAvoided(DiskId disk) {
    return hasFailed(disk) || isSlow(disk);
  }

  boolean isSlow(DiskId disk) {
    return outliers.isExcluded(disk, System.nanoTime());
  }

  Set<DiskId> slowDisks() {
    return outliers.reported(System.nanoTime()).stream()
        .filter(this::isOnline)
        .collect(Collectors.toSet());
  }

  long exclusionCount() {
    return exclusionCount.get();
  }

  boolean hasFailed(DiskId disk) {
    var entry = backoffs.get(disk);
    return entry != null && entry.isRunning(System.nanoTime());
  }

  void reportFailure(DiskId disk) {
    backoffs
        .computeIfAbsent(disk, _ -> new Probation(config.breakerDelay(), config.maxBreakerDelay()))
        .start(System.nanoTime());
  }

  boolean isCongested() {
    return congestion.isPresent(System.nanoTime());
  }

  /** Notes that a read or write has succeeded. */
  void reportSuccess(DiskId disk, long bytes, long beganNanos) {
    long now = System.nanoTime();
    congestion.add((double) (now - beganNanos) / (minLagNanos(disk) + bytes * NANOS_PER_BYTE), now);
    if (!backoffs.isEmpty() && !hasFailed(disk)) {
      backoffs.remove(disk);
    }
  }

  /**
   * A read or write of one shard. It has ended when the disk has answered, and no longer uses its
   * memory.
   */
  static final class Request {
    final DiskId disk;
    final long beganNanos = System.nanoTime();
    final long bytes;
    private final CountDownLatch ended = new CountDownLatch(1);
    private final AtomicBoolean isWatched = new AtomicBoolean();

    Request(DiskId disk, long bytes) {
      this.disk = disk;
      this.bytes = bytes;
    }

    void end() {
      ended.countDown();
    }

    void awaitEnd() {
      var _ =
          Uninterruptibly.await(() -> {
            ended.await();
            return true;
          });
    }
  }

  /**
   * Returns true if some of the disks of a stripe are few enough to be compared with the others.
   */
  boolean isMinority(List<DiskId> some, List<DiskId> all) {
    var now = map.get();
    return all.stream().allMatch(disk -> now.location(disk).isPresent())
        && Outliers.isMinority(
            some.stream().map(now.domains()::drive).toList(),
            all.stream().map(now.domains()::drive).toList());
  }

  /**
   * Compares a pending write with the other shards of its stripe, the slowest of which took {@code
   * peerNanos}.
   */
  void watchWrite(Request write, long peerNanos) {
    watch(write, () -> peerNanos);
  }

  /** Compares a pending read with the usual read. */
  void watchRead(Request read) {
    watch(read, this::usualReadNanos);
  }

  /** Reads differ more than the shards of one write do, so they get twice the median. */
  private synchronized long usualReadNanos() {
    return (long) (2 * medianReadNanos.value());
  }

  /** Follows a request on a thread of its own, because its caller may go on without it. */
  private void watch(Request request, LongSupplier peerNanos) {
    if (request.ended.getCount() > 0 && !request.isWatched.getAndSet(true)) {
      Thread.ofVirtual().name("late-shard").start(() -> follow(request, peerNanos));
    }
  }

  private void follow(Request request, LongSupplier peerNanos) {
    boolean isStalled = false;
    while (!Uninterruptibly.await(
        () -> request.ended.await(WATCH_INTERVAL.toNanos(), TimeUnit.NANOSECONDS))) {
      judge(request, peerNanos.getAsLong());
      if (!isStalled && isSlow(request.disk)) {
        isStalled = true;
        countStalled(1);
      }
    }
    if (isStalled) {
      countStalled(-1);
    }
  }

  private synchronized void countStalled(int change) {
    stalledCount += change;
    onStall.accept(stalledCount > 0);
  }

  private long minLagNanos(DiskId disk) {
    return config.minLag().toNanos() * (isSpinning(disk) ? SPINNING_FACTOR : 1);
  }

  private void judge(Request request, long peerNanos) {
    long least = minLagNanos(request.disk);
    long usual = Math.max(least + request.bytes * NANOS_PER_BYTE, SLOW_FACTOR * peerNanos);
    long allowed =
        isCongested() ? Math.max(CONGESTION_FACTOR * usual, CONGESTED_LAGS * least) : usual;
    long now = System.nanoTime();
    var current = map.get();
    if (now - request.beganNanos < allowed || current.location(request.disk).isEmpty()) {
      return;
    }
    for (var drive :
        outliers.reportLate(request.disk, least, now, current.domains(), this::isOnline)) {
      exclusionCount.incrementAndGet();
      LOG.warn(
          "drive {} of {} is avoided for a while: a request has waited {} ms, while other drives took {} ms",
          drive.folders().getFirst().drive(),
          drive.machine().isEmpty() ? "this server" : drive.machine(),
          TimeUnit.NANOSECONDS.toMillis(now - request.beganNanos),
          TimeUnit.NANOSECONDS.toMillis(peerNanos));
    }
  }

  private boolean isOnline(DiskId id) {
    return disks.apply(id).isPresent();
  }

  private boolean isSpinning(DiskId id) {
    return disks
        .apply(id)
        .filter(disk -> disk.drive().deviceClass() == DeviceClass.HDD)
        .isPresent();
  }

  /** Notes that a read has succeeded. */
  void reportRead(DiskId disk, long bytes, long beganNanos) {
    reportSuccess(disk, bytes, beganNanos);
    smooth(beganNanos);
    hedgeBudget.updateAndGet(left -> Math.min(HEDGE_BURST * 100L, left + config.hedgePercent()));
  }

  private synchronized void smooth(long beganNanos) {
    long nanos = System.nanoTime() - beganNanos;
    medianReadNanos.add((double) nanos);
    if (beganNanos - newestReadNanos > 0) {
      newestReadNanos = beganNanos;
    } else if (nanos > SLOW_FACTOR * hedgeDelayNanos()) {
      // The reads of a slow machine must not become the measure for the others.
      return;
    }
    // Limited, because one stalled read is not typical of the others.
    double error = Math.min(nanos, 4 * hedgeDelayNanos()) - readNanos;
    readNanos += error / 8;
    deviationNanos += (Math.abs(error) - deviationNanos) / 4;
  }

  /** Returns the duration after which a read counts as slow. */
  long hedgeDelayNanos(DiskId disk) {
    return Math.max(hedgeDelayNanos(), isSpinning(disk) ? SPINNING_HEDGE_NANOS : 0);
  }

  private synchronized long hedgeDelayNanos() {
    return Math.max(config.minHedgeDelay().toNanos(), (long) (readNanos + 4 * deviationNanos));
  }

  /** Returns true if this many additional reads are affordable, and counts them. */
  boolean mayHedge(int reads) {
    long cost = 100L * reads;
    return hedgeBudget.getAndUpdate(left -> left >= cost ? left - cost : left) >= cost;
  }
}
