package ninebark.gateway.record;

import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import ninebark.storagenode.failure.Failures;

/** Counts requests that recently failed with a server error. Threads: safe. */
public final class RequestFailures {
  /** Each failure counts for at least one and at most two of these periods. */
  static final Duration PERIOD = Duration.ofMinutes(1);

  private static final int NOT_IMPLEMENTED = 501;
  private static final int MAX_CAUSE_LENGTH = 300;

  /**
   * Recent failures.
   *
   * @param cause message of the latest failure
   * @param isLasting true if requests have failed for a whole period, and not only in one event
   *     such as an election
   */
  public record Recent(long count, String cause, boolean isLasting) {}

  private final LongSupplier nanoClock;
  private long periodStartNanos;
  private long current;
  private long previous;
  private String cause = "";

  /** The first and the last failure of the newest series, which a period without failures ends. */
  private long firstNanos;

  private long lastNanos;

  public RequestFailures(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    periodStartNanos = nanoClock.getAsLong();
    lastNanos = periodStartNanos - PERIOD.toNanos();
    firstNanos = lastNanos;
  }

  /**
   * Records the end of a request.
   *
   * @param failure the exception, if there was one; the response may have started before it, so its
   *     status says nothing
   */
  public synchronized void record(int status, Optional<Throwable> failure) {
    if (failure.isPresent() || isServerError(status)) {
      advance();
      current++;
      long now = nanoClock.getAsLong();
      firstNanos = now - lastNanos < PERIOD.toNanos() ? firstNanos : now;
      lastNanos = now;
      var text = failure.map(Failures::describe).orElse("responded with status " + status);
      cause = text.substring(0, Math.min(text.length(), MAX_CAUSE_LENGTH));
    }
  }

  static boolean isServerError(int status) {
    return status >= 500 && status != NOT_IMPLEMENTED;
  }

  /** Returns the recent failures; empty if there are none. */
  public synchronized Optional<Recent> recent() {
    advance();
    long count = current + previous;
    return count == 0
        ? Optional.empty()
        : Optional.of(new Recent(count, cause, lastNanos - firstNanos >= PERIOD.toNanos()));
  }

  private void advance() {
    long periods = (nanoClock.getAsLong() - periodStartNanos) / PERIOD.toNanos();
    if (periods > 0) {
      previous = periods == 1 ? current : 0;
      current = 0;
      periodStartNanos += periods * PERIOD.toNanos();
    }
  }
}
