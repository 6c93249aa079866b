package ninebark.gateway.record;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.List;
import ninebark.metadata.StoreTime;

/** Numbers and times of the requests in each minute of the last hour. Threads: safe. */
public final class RecentRequests {
  static final Duration PERIOD = Duration.ofMinutes(1);
  private static final int MAX_PERIODS = 60;

  /** Steps of the histogram for each doubling of the time, so percentiles are exact to 19 %. */
  private static final int STEPS = 4;

  private static final int BINS = 32 * STEPS;

  /**
   * The requests of one period.
   *
   * @param failures responses with a server error
   * @param medianMillis time to the first byte of the response that half of the requests needed
   * @param slowMillis the same for 99 of 100 requests
   */
  public record Period(
      Instant start,
      long requests,
      long failures,
      long receivedBytes,
      long sentBytes,
      double medianMillis,
      double slowMillis) {}

  private static final class Counts {
    private final Instant start;
    private final int[] times = new int[BINS];
    private long requests;
    private long failures;
    private long receivedBytes;
    private long sentBytes;

    Counts(Instant start) {
      this.start = start;
    }

    Period view() {
      return new Period(
          start, requests, failures, receivedBytes, sentBytes, millis(0.5), millis(0.99));
    }

    private double millis(double part) {
      long rest = (long) Math.ceil(part * requests);
      int bin = 0;
      while (bin < BINS - 1 && rest > times[bin]) {
        rest -= times[bin++];
      }
      return requests == 0 ? 0 : Math.pow(2, (bin + 0.5) / STEPS) / 1000;
    }
  }

  private final InstantSource clock;
  private final ArrayDeque<Counts> periods = new ArrayDeque<>();

  public RecentRequests(InstantSource clock) {
    this.clock = clock;
  }

  public synchronized void add(
      int status, long receivedBytes, long sentBytes, long firstByteNanos) {
    var counts = current();
    counts.requests++;
    counts.failures += status >= 500 ? 1 : 0;
    counts.receivedBytes += receivedBytes;
    counts.sentBytes += sentBytes;
    double micros = Math.max(1, firstByteNanos / 1000.0);
    counts.times[Math.min(BINS - 1, (int) (STEPS * Math.log(micros) / Math.log(2)))]++;
  }

  private Counts current() {
    var now = clock.instant();
    while (!periods.isEmpty() && StoreTime.isInFuture(periods.getLast().start, now)) {
      periods.removeLast();
    }
    if (periods.isEmpty() || !now.isBefore(periods.getLast().start.plus(PERIOD))) {
      long seconds = now.getEpochSecond();
      periods.addLast(new Counts(Instant.ofEpochSecond(seconds - seconds % PERIOD.toSeconds())));
      while (periods.size() > MAX_PERIODS) {
        periods.removeFirst();
      }
    }
    return periods.getLast();
  }

  /** Returns the periods with requests, in their order; the last one is not over. */
  public synchronized List<Period> periods() {
    var oldest = clock.instant().minus(PERIOD.multipliedBy(MAX_PERIODS));
    return periods.stream().filter(one -> one.start.isAfter(oldest)).map(Counts::view).toList();
  }
}
