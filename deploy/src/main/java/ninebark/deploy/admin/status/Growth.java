package ninebark.deploy.admin.status;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Optional;
import ninebark.metadata.StoreTime;

/** The growth of the stored data in the last days. Threads: safe. */
final class Growth {
  private static final Duration INTERVAL = Duration.ofMinutes(10);
  private static final Duration WINDOW = Duration.ofDays(7);
  private static final Duration MIN_TIME = Duration.ofHours(1);

  /** A growth that was observed for a day says nothing about the next year. */
  private static final int MAX_FACTOR = 20;

  private record Sample(Instant at, long usedBytes) {}

  /**
   * The time when the disks are full if the data grows as it did.
   *
   * @param since the time from which the growth is known
   */
  record Forecast(Instant fullAt, Instant since) {}

  private final ArrayDeque<Sample> samples = new ArrayDeque<>();

  /** Adds a measurement, unless the last one is recent. */
  synchronized void add(Instant now, long usedBytes) {
    samples.removeIf(sample -> StoreTime.isInFuture(sample.at, now));
    if (samples.isEmpty() || !now.isBefore(samples.getLast().at.plus(INTERVAL))) {
      samples.addLast(new Sample(now, usedBytes));
      while (samples.getFirst().at.isBefore(now.minus(WINDOW))) {
        samples.removeFirst();
      }
    }
  }

  /** Returns the forecast; empty if the disks will not be full soon. */
  synchronized Optional<Forecast> forecast(Instant now, long usedBytes, long capacityBytes) {
    if (samples.isEmpty()) {
      return Optional.empty();
    }
    var first = samples.getFirst();
    var time = Duration.between(first.at, now);
    long growth = usedBytes - first.usedBytes;
    if (time.compareTo(MIN_TIME) < 0 || growth <= 0) {
      return Optional.empty();
    }
    double factor = Math.max(0, capacityBytes - usedBytes) / (double) growth;
    return factor > MAX_FACTOR
        ? Optional.empty()
        : Optional.of(new Forecast(now.plusSeconds((long) (factor * time.toSeconds())), first.at));
  }
}
