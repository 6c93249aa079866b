package ninebark.gateway.record;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The access logs and inventories that their target buckets refused recently, and the access logs
 * that dropped lines. Threads: safe.
 *
 * <p>Each attempt that fails counts for half an hour, because a log or inventory may have ended.
 */
public final class RefusedDeliveries {
  static final Duration MEMORY = Duration.ofMinutes(30);

  private record Refusal(Instant at, String reason) {}

  private final InstantSource clock;
  private final Map<String, Refusal> refusals = new TreeMap<>();

  public RefusedDeliveries(InstantSource clock) {
    this.clock = clock;
  }

  /**
   * Records an attempt that failed.
   *
   * @param delivery such as "the access log of bucket photos"
   */
  public synchronized void refused(String delivery, String target, String reason) {
    refusals.put(
        delivery,
        new Refusal(clock.instant(), "cannot be stored in bucket " + target + ": " + reason));
  }

  /** Records that a line did not fit into the memory for access logs. */
  synchronized void dropped(String bucket) {
    refusals.put(
        "requests to bucket " + bucket,
        new Refusal(
            clock.instant(),
            "are missing in its access log: its account had more lines than the gateway can hold"));
  }

  /** Records an attempt that succeeded. */
  public synchronized void stored(String delivery) {
    refusals.remove(delivery);
  }

  /** Returns a sentence without a full stop for each delivery that fails. */
  public synchronized List<String> recent() {
    var oldest = clock.instant().minus(MEMORY);
    refusals.values().removeIf(refusal -> refusal.at().isBefore(oldest));
    return refusals.entrySet().stream()
        .map(each -> each.getKey() + " " + each.getValue().reason())
        .toList();
  }
}
