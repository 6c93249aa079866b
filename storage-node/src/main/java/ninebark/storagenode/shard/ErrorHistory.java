package ninebark.storagenode.shard;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import ninebark.storagenode.DriveErrors;
import ninebark.storagenode.DriveErrors.Trend;

/**
 * The errors of one drive, and the rule that judges them. Pure.
 *
 * <p>A single bad sector is common and predicts little. But the errors of a decaying drive follow
 * each other closely (Schroeder and others, FAST 2010), so the rule looks at series: errors belong
 * to one series unless a long quiet time lies between them. For comparison, Ceph warns after 10
 * repairs and stops a disk after five outages, and Linux' md gives a drive up after 20 read errors.
 *
 * @param trend never improves by itself, because only the owner knows whether the cause is gone
 */
record ErrorHistory(
    long readCount,
    long writeCount,
    long checksumCount,
    long outageCount,
    Series errors,
    Series outages,
    Trend trend) {
  static final ErrorHistory NONE =
      new ErrorHistory(0, 0, 0, 0, Series.NONE, Series.NONE, Trend.QUIET);

  /** Longer than the interval of a scrub, so that the findings of two passes form one series. */
  private static final Limits OF_ERRORS = new Limits(Duration.ofDays(45), 5, 20);

  private static final Limits OF_OUTAGES = new Limits(Duration.ofDays(1), 3, 5);

  enum Kind {
    READ,
    WRITE,
    CHECKSUM,
    OUTAGE
  }

  /**
   * @param quietTime the time without an event that ends a series
   */
  private record Limits(Duration quietTime, int risingCount, int failingCount) {
    Trend judge(Series series) {
      if (series.count >= failingCount) {
        return Trend.FAILING;
      }
      return series.count >= risingCount ? Trend.RISING : Trend.QUIET;
    }
  }

  /** The newest series of events, and the time of its last one. */
  record Series(long count, Instant last) {
    static final Series NONE = new Series(0, Instant.EPOCH);

    private Series plus(Instant now, Limits limits) {
      boolean hasEnded = Duration.between(last, now).compareTo(limits.quietTime) > 0;
      return new Series(hasEnded ? 1 : count + 1, now);
    }
  }

  ErrorHistory plus(Kind kind, Instant now) {
    var nextErrors = kind == Kind.OUTAGE ? errors : errors.plus(now, OF_ERRORS);
    var nextOutages = kind == Kind.OUTAGE ? outages.plus(now, OF_OUTAGES) : outages;
    return new ErrorHistory(
        readCount + (kind == Kind.READ ? 1 : 0),
        writeCount + (kind == Kind.WRITE ? 1 : 0),
        checksumCount + (kind == Kind.CHECKSUM ? 1 : 0),
        outageCount + (kind == Kind.OUTAGE ? 1 : 0),
        nextErrors,
        nextOutages,
        Collections.max(
            List.of(trend, OF_ERRORS.judge(nextErrors), OF_OUTAGES.judge(nextOutages))));
  }

  DriveErrors summary() {
    return new DriveErrors(readCount, writeCount, checksumCount, outageCount, trend);
  }
}
