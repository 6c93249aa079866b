package ninebark.storagenode.failure;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The pauses between retries. They double with each failure, so that an overloaded server gets
 * fewer requests, and they vary at random, so that callers who failed together return at different
 * times.
 */
public record Backoff(Duration first, Duration longest) {
  /** Returns between half and all of the pause after so many earlier retries. */
  public Duration pause(int retryCount) {
    long nanos = first.toNanos();
    for (int i = 0; i < retryCount && nanos < longest.toNanos(); i++) {
      nanos *= 2;
    }
    return withJitter(Duration.ofNanos(Math.min(nanos, longest.toNanos())));
  }

  /** Returns between half and all of a pause. */
  public static Duration withJitter(Duration pause) {
    long nanos = pause.toNanos();
    return Duration.ofNanos(nanos - ThreadLocalRandom.current().nextLong(nanos / 2 + 1));
  }
}
