package ninebark.deploy.alerts;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Limits the test messages that one gateway sends to each receiver. Otherwise a key could use up
 * the receiver's quota of messages, or start its command without end. Threads: safe.
 */
public final class TestMessages {
  public static final String REFUSAL = "has had too many tests; try again in 15 minutes";

  /** Enough to try out the settings of a new receiver. */
  static final int BURST = 10;

  /** After the burst, one more message is allowed each time this has passed. */
  static final Duration INTERVAL = Duration.ofMinutes(15);

  private final LongSupplier nanoClock;

  /** When each receiver has its whole burst again. */
  private final Map<String, Long> restoredNanos = new HashMap<>();

  public TestMessages(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /** Counts a message, and returns false if it must not be sent. */
  public synchronized boolean tryTake(String receiver) {
    long now = nanoClock.getAsLong();
    restoredNanos.values().removeIf(time -> time - now <= 0);
    long next = restoredNanos.getOrDefault(receiver, now) + INTERVAL.toNanos();
    if (next - now > BURST * INTERVAL.toNanos()) {
      return false;
    }
    restoredNanos.put(receiver, next);
    return true;
  }
}
