package ninebark.storagenode.stripe;

import java.time.Duration;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import ninebark.storagenode.DiskId;

/**
 * The recent failures and read times of all disks, as seen by this process. A disk that fails is
 * avoided for a while.
 *
 * <p>Threads: safe for any number.
 */
final class DiskHealth {
  /** The most additional reads at once. */
  private static final int HEDGE_BURST = 96;

  private static final int SLOW_FACTOR = 8;
  private static final int SLOW_READ_LIMIT = 4;

  /** A spinning drive takes this long for a few queued reads. Hedging sooner only adds seeks. */
  private static final long SPINNING_HEDGE_NANOS = 250_000_000;

  private record Backoff(long untilNanos, Duration length) {}

  private final StripeConfig.Internal config;
  private final Predicate<DiskId> isSpinning;
  private final ConcurrentMap<DiskId, Backoff> backoffs = new ConcurrentHashMap<>();

  /** The time since when a disk has not responded to reads. It starts with a slow read. */
  private final ConcurrentMap<DiskId, Long> unansweredSince = new ConcurrentHashMap<>();

  /** The number of consecutive slow reads of a disk. */
  private final ConcurrentMap<DiskId, Integer> slowReads = new ConcurrentHashMap<>();

  /** The smoothed read time and its deviation in nanoseconds, estimated like a TCP round trip. */
  private double readNanos;

  private double deviationNanos;

  /** The remaining number of additional reads for hedging, in hundredths. */
  private final AtomicLong hedgeBudget = new AtomicLong(HEDGE_BURST * 100L);

  DiskHealth(StripeConfig.Internal config, Predicate<DiskId> isSpinning) {
    this.isSpinning = isSpinning;
    this.config = config;
  }

  boolean isAvoided(DiskId disk) {
    var entry = backoffs.get(disk);
    return entry != null && System.nanoTime() - entry.untilNanos < 0;
  }

  void reportFailure(DiskId disk) {
    backoffs.compute(
        disk,
        (_, before) -> {
          long now = System.nanoTime();
          if (before != null && now - before.untilNanos < 0) {
            return before;
          }
          var length = before == null ? config.breakerDelay() : before.length.multipliedBy(2);
          if (length.compareTo(config.maxBreakerDelay()) > 0) {
            length = config.maxBreakerDelay();
          }
          return new Backoff(now + length.toNanos(), length);
        });
  }

  void reportSuccess(DiskId disk) {
    if (!backoffs.isEmpty() && !isAvoided(disk)) {
      backoffs.remove(disk);
    }
  }

  /**
   * Called when the other shards of a range have arrived, and that of this disk is late. On a busy
   * machine that is normal. But if the disk answers no read for a while afterwards, it has stalled.
   */
  void reportOvertaken(DiskId disk) {
    unansweredSince.putIfAbsent(disk, System.nanoTime());
    if (hasStalled(disk)) {
      reportFailure(disk);
    }
  }

  /** Returns true if a disk was overtaken a while ago, and has answered no read since. */
  boolean hasStalled(DiskId disk) {
    var since = unansweredSince.get(disk);
    return since != null && System.nanoTime() - since > config.breakerDelay().toNanos();
  }

  void reportRead(DiskId disk, long nanos) {
    if (!unansweredSince.isEmpty()) {
      unansweredSince.remove(disk);
    }
    if (nanos > SLOW_FACTOR * hedgeDelayNanos() && nanos > hedgeDelayNanos(disk)) {
      if (slowReads.merge(disk, 1, Integer::sum) >= SLOW_READ_LIMIT) {
        slowReads.remove(disk);
        reportFailure(disk);
      }
    } else if (!slowReads.isEmpty()) {
      slowReads.remove(disk);
    }
    smooth(nanos);
    hedgeBudget.updateAndGet(left -> Math.min(HEDGE_BURST * 100L, left + config.hedgePercent()));
  }

  private synchronized void smooth(long nanos) {
    // Limited, because one stalled read is not typical of the others.
    double error = Math.min(nanos, 4 * hedgeDelayNanos()) - readNanos;
    readNanos += error / 8;
    deviationNanos += (Math.abs(error) - deviationNanos) / 4;
  }

  /** Returns the duration after which a read counts as slow. */
  long hedgeDelayNanos(DiskId disk) {
    return Math.max(hedgeDelayNanos(), isSpinning.test(disk) ? SPINNING_HEDGE_NANOS : 0);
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
