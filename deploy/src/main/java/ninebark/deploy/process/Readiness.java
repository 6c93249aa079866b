package ninebark.deploy.process;

import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Answers the checks of a gateway's readiness, and infers from them whether a load balancer must be
 * given time to notice a stop. A script that waits for the start ends with its first positive
 * answer, whereas a balancer keeps asking.
 *
 * <p>Threads: safe.
 */
final class Readiness {
  /** Leaves half of the ten seconds after which Docker kills a container. */
  static final Duration NOTICE = Duration.ofSeconds(5);

  /** A balancer that asks more rarely would miss the notice. */
  private static final Duration MAX_POLL_INTERVAL = NOTICE.plusSeconds(1);

  private enum Phase {
    STARTING,
    SERVING,
    STOPPING
  }

  private final Supplier<List<String>> problems;
  private final LongSupplier nanoClock;
  private volatile Phase phase = Phase.STARTING;
  private long lastReadyNanos;
  private boolean wasRepeated;

  /**
   * @param problems returns at once why clients cannot be served
   */
  Readiness(Supplier<List<String>> problems, LongSupplier nanoClock) {
    this.problems = problems;
    this.nanoClock = nanoClock;
    lastReadyNanos = nanoClock.getAsLong() - MAX_POLL_INTERVAL.toNanos();
  }

  void beginServing() {
    phase = Phase.SERVING;
  }

  /** Answers a health check with the reasons why the gateway is not ready. */
  List<String> check() {
    var reasons =
        switch (phase) {
          case STARTING -> List.of("the server is starting");
          case SERVING -> problems.get();
          case STOPPING -> List.of("the server is stopping");
        };
    if (reasons.isEmpty()) {
      noteReady();
    }
    return reasons;
  }

  private synchronized void noteReady() {
    wasRepeated = wasReadyRecently();
    lastReadyNanos = nanoClock.getAsLong();
  }

  private boolean wasReadyRecently() {
    return nanoClock.getAsLong() - lastReadyNanos < MAX_POLL_INTERVAL.toNanos();
  }

  boolean isStopping() {
    return phase == Phase.STOPPING;
  }

  /** Fails all further checks, and returns for how long a balancer may still send requests. */
  synchronized Duration beginStopping() {
    phase = Phase.STOPPING;
    return wasRepeated && wasReadyRecently() ? NOTICE : Duration.ZERO;
  }
}
