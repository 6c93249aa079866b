package ninebark.gateway.record;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import ninebark.storagenode.text.Phrase;

/**
 * Recent problems of access logs and inventories: a target bucket refused them, or lines were
 * dropped. Threads: safe.
 *
 * <p>Each attempt that fails counts for half an hour, because a log or inventory may have ended.
 */
public final class DeliveryProblems {
  static final Duration MEMORY = Duration.ofMinutes(30);

  private record Problem(Instant at, Phrase phrase) {}

  private final InstantSource clock;
  private final Map<String, Problem> problems = new TreeMap<>();

  public DeliveryProblems(InstantSource clock) {
    this.clock = clock;
  }

  /**
   * Records an attempt that failed.
   *
   * @param delivery such as "the access log of bucket photos"
   */
  public synchronized void refused(String delivery, String target, String reason) {
    problems.put(
        delivery,
        new Problem(
            clock.instant(),
            Phrase.of(delivery, delivery + " cannot be stored in bucket " + target)
                .withDetail(": " + reason)));
  }

  /** Records that a line did not fit into the memory for access logs. */
  synchronized void dropped(String bucket) {
    var requests = "requests to bucket " + bucket;
    problems.put(
        requests,
        new Problem(
            clock.instant(),
            Phrase.of(requests, requests + " are missing in its access log")
                .withDetail(": its account had more lines than the gateway can hold")));
  }

  /** Records an attempt that succeeded. */
  public synchronized void stored(String delivery) {
    problems.remove(delivery);
  }

  /** Returns a sentence without a full stop for each delivery that fails. */
  public synchronized List<Phrase> recent() {
    var oldest = clock.instant().minus(MEMORY);
    problems.values().removeIf(problem -> problem.at().isBefore(oldest));
    return problems.values().stream().map(Problem::phrase).toList();
  }
}
