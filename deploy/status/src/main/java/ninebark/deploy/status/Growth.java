package ninebark.deploy.status;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Optional;
import ninebark.metadata.StoreTime;
import ninebark.storagenode.units.Amounts;

/** The growth of the stored data in the last days. Threads: safe. */
final class Growth {
  private static final Duration INTERVAL = Duration.ofMinutes(10);
  private static final Duration WINDOW = Duration.ofDays(7);
  private static final Duration MIN_TIME = Duration.ofHours(1);

  /** A growth that was observed for a day says little about the next year. */
  private static final int MAX_FACTOR = 20;

  private static final Duration FAR = Duration.ofDays(3650);

  private record Sample(Instant at, long usedBytes) {}

  /**
   * The time when the disks are full if the data grows as it did.
   *
   * @param since the time from which the growth is known
   */
  record Forecast(Instant fullAt, Instant since) {}

  /**
   * The answer to the question when the store is full, for {@code status} and the console.
   *
   * @param when such as "in about 40 days"
   * @param basis the clause that follows it
   */
  record Outlook(String when, String basis, boolean isFull) {
    static final Outlook FULL = new Outlook("now", "so delete objects or add drives", true);
    static final Outlook INCOMPLETE =
        new Outlook("not known now", "because a disk is offline or being rebuilt");

    Outlook(String when, String basis) {
      this(when, basis, false);
    }
  }

  /** The forecast for scripts, and the same in words. */
  record Answer(Optional<Forecast> forecast, Outlook outlook) {}

  private final ArrayDeque<Sample> samples = new ArrayDeque<>();

  /** Adds a measurement, unless the last one is recent. */
  synchronized void add(Instant now, long usedBytes) {
    samples.removeIf(sample -> StoreTime.isInFuture(sample.at, now));
    if (samples.isEmpty() || !now.isBefore(samples.getLast().at.plus(INTERVAL))) {
      samples.addLast(new Sample(now, usedBytes));
      // One older measurement stays, because an idle store takes none for days.
      var oldest = samples.removeFirst();
      while (!samples.isEmpty() && !samples.getFirst().at.isAfter(now.minus(WINDOW))) {
        oldest = samples.removeFirst();
      }
      samples.addFirst(oldest);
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

  /** Works like {@link #forecast}, but also says why there is none, or gives a rough one. */
  synchronized Outlook outlook(Instant now, long usedBytes, long capacityBytes) {
    if (usedBytes >= capacityBytes) {
      return Outlook.FULL;
    }
    var first = samples.isEmpty() ? new Sample(now, usedBytes) : samples.getFirst();
    var time = Duration.between(first.at, now);
    if (time.compareTo(MIN_TIME) < 0) {
      return new Outlook(
          "not known yet", "because the server has measured the growth for less than an hour");
    }
    var period = "in the last " + inWords((double) time.toSeconds());
    if (usedBytes <= first.usedBytes) {
      return new Outlook("not in sight", "because the data has not grown " + period);
    }
    double factor = (capacityBytes - usedBytes) / (double) (usedBytes - first.usedBytes);
    double seconds = factor * time.toSeconds();
    return new Outlook(
        seconds > FAR.toSeconds()
            ? "in more than " + inWords((double) FAR.toSeconds())
            : (factor > MAX_FACTOR ? "in roughly " : "in about ") + inWords(seconds),
        "if the data keeps growing as " + period);
  }

  private static String inWords(double seconds) {
    double days = seconds / Duration.ofDays(1).toSeconds();
    if (days < 2) {
      return Amounts.count(Math.max(1, Math.round(days * 24)), "hour");
    }
    if (days < 60) {
      return Amounts.count(Math.round(days), "day");
    }
    return days < 730
        ? Amounts.count(Math.round(days / 30.4), "month")
        : Amounts.count(Math.round(days / 365), "year");
  }
}
