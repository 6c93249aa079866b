package ninebark.storagenode.background;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import ninebark.storagenode.failure.Failures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the rounds of a worker and records their outcome. A failed round is logged, and does not end
 * the worker. Most workers use it through {@link BackgroundLoop}.
 *
 * <p>Threads: one runs the rounds; any may read the status.
 */
public final class WorkerRounds implements Worker {
  private static final Logger LOG = LoggerFactory.getLogger(WorkerRounds.class);

  private final String name;
  private final Cost cost;
  private final BooleanSupplier isClosing;
  private volatile State state = new State(0, 0, 0, Optional.empty());

  private volatile Supplier<Backlog> backlog = () -> Backlog.NONE;

  private record State(
      long roundCount, long failedCount, long failingSinceNanos, Optional<String> reason) {}

  /** The work of one round. */
  @FunctionalInterface
  public interface Step {
    void run() throws IOException, InterruptedException;
  }

  /** Rounds and pauses, until the worker is stopped. */
  @FunctionalInterface
  public interface Loop {
    void run() throws InterruptedException;
  }

  /**
   * @param isClosing returns true once the worker is stopped, which makes reads and writes fail
   */
  public WorkerRounds(String name, Cost cost, BooleanSupplier isClosing) {
    this.name = name;
    this.cost = cost;
    this.isClosing = isClosing;
  }

  /**
   * Runs the worker's loop until the worker is stopped. If an interrupt ends the loop earlier, it
   * restarts after the delay.
   */
  public void supervise(Duration restartDelay, Loop loop) {
    var delay = Duration.ZERO;
    while (!isClosing.getAsBoolean()) {
      try {
        Thread.sleep(delay);
        loop.run();
      } catch (InterruptedException _) {
        delay = restartDelay;
      }
    }
  }

  /**
   * Sets the source of the backlog in the status. Any thread may call the source, which must not
   * block. It should compute the age from the current time, so that the age also grows while a
   * round hangs.
   */
  public void reportBacklog(Supplier<Backlog> source) {
    backlog = source;
  }

  /** Runs one round, and returns true if it has succeeded. */
  public boolean attempt(Step round) throws InterruptedException {
    try {
      round.run();
      state = new State(state.roundCount + 1, state.failedCount, 0, Optional.empty());
      return true;
    } catch (IOException failure) {
      recordFailure(Failures.describe(failure));
    } catch (InterruptedException interrupt) {
      recordFailure("interrupted");
      throw interrupt;
    } catch (RuntimeException bug) {
      record("internal error");
      LOG.error("{}: internal error", name, bug);
    }
    return false;
  }

  /**
   * Forgets a failure, because a long round has resumed, or because another process has taken the
   * work over.
   */
  public void clearFailure() {
    state = new State(state.roundCount, state.failedCount, 0, Optional.empty());
  }

  /** Records and logs a failed round, unless the worker is being stopped. */
  private void recordFailure(String reason) {
    if (!isClosing.getAsBoolean()) {
      record(reason);
      LOG.warn("{}: failed, and is retried: {}", name, reason);
    }
  }

  private void record(String reason) {
    long since = state.reason.isPresent() ? state.failingSinceNanos : System.nanoTime();
    state = new State(state.roundCount + 1, state.failedCount + 1, since, Optional.of(reason));
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public Cost cost() {
    return cost;
  }

  @Override
  public Status status() {
    var now = state;
    long seconds = Duration.ofNanos(System.nanoTime() - now.failingSinceNanos).toSeconds();
    return new Status(
        now.roundCount,
        now.failedCount,
        now.reason.map(reason -> new Failure(seconds, reason)),
        backlog.get());
  }
}
