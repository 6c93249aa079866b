package ninebark.deploy.process;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import ninebark.deploy.status.RecentResult;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.failure.Failures;

/** Tests for health checks that a process can read, at most once a second. Threads: safe. */
final class ReadProbe {
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** After this time, a health check gets the result of the previous probe. */
  private static final Duration WAIT = Duration.ofMillis(100);

  /** Longer than an election, during which a load balancer must not give up all machines. */
  private static final Duration TIMEOUT = Duration.ofSeconds(4);

  private static final Duration MAX_AGE = Duration.ofSeconds(15);

  private final RecentResult<Optional<String>> probe;
  private volatile Deadline expiry = Deadline.after(Duration.ZERO);

  /**
   * @param request sends a request as a client would, and returns its problem
   */
  ReadProbe(Index index, Supplier<Optional<String>> request) {
    probe =
        new RecentResult<>(
            INTERVAL,
            () -> {
              var problem = read(index).or(request);
              expiry = Deadline.after(MAX_AGE);
              return problem;
            });
  }

  private static Optional<String> read(Index index) {
    try {
      index.query(new Query.ReadGcWatermark());
      return Optional.empty();
    } catch (IOException offline) {
      return Optional.of("the index does not respond: " + Failures.describe(offline));
    }
  }

  /** Returns why reads fail. A probe is awaited only if there is no recent result. */
  Optional<String> problem() {
    return probe
        .get(expiry.left().isZero() ? TIMEOUT : WAIT)
        .or(() -> probe.get(TIMEOUT))
        .filter(_ -> probe.runningTime().compareTo(TIMEOUT) < 0)
        .orElse(Optional.of("a read has not completed within " + TIMEOUT.toSeconds() + " s"));
  }
}
