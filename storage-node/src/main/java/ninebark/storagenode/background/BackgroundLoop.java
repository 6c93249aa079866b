package ninebark.storagenode.background;

import java.io.IOException;
import java.time.Duration;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeats a background task, with pauses in between, until it is closed. A failed or interrupted
 * round is logged and ends neither the process nor the loop.
 *
 * <p>Each round is followed by its pause. If the process is {@linkplain Activity idle}, the loop
 * then waits for a change, for a due time, or for the hourly check. A failed round is retried in
 * any case, after a minute at the latest, and less often while the failures go on.
 *
 * <p>Threads: all rounds run on one virtual thread, which {@link #close} interrupts.
 */
public final class BackgroundLoop implements Worker, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(BackgroundLoop.class);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

  /** A failure is reported until a round succeeds, so an hourly task must not wait for an hour. */
  private static final Duration FIRST_RETRY_DELAY = Duration.ofMinutes(1);

  private final WorkerRounds rounds;
  private final Duration failureDelay;
  private final Round round;
  private final Thread worker;
  private final Activity.Watch watch = new Activity.Watch();
  private volatile boolean closing;

  /** Set before the thread starts. */
  private Activity activity;

  /** The pause before the next round. Used by its thread. */
  private Duration delay = Duration.ZERO;

  /** One round of the task. */
  @FunctionalInterface
  public interface Round {
    /**
     * Runs one round and returns the least pause until the next; zero if there is more to do at
     * once.
     */
    Duration run() throws IOException, InterruptedException;
  }

  /**
   * @param name the task's name, for operators and the thread
   * @param failureDelay the longest pause after a failed round
   */
  public BackgroundLoop(String name, Cost cost, Duration failureDelay, Round round) {
    rounds = new WorkerRounds(name, cost, () -> closing);
    this.failureDelay = failureDelay;
    this.round = round;
    worker =
        Thread.ofVirtual().name(name).unstarted(() -> rounds.supervise(failureDelay, this::loop));
  }

  /**
   * Starts a loop that tidies up once the process has become idle, and after any work that it does
   * while idle.
   */
  public static BackgroundLoop whenIdle(String name, Activity process, Runnable task) {
    var loop =
        new BackgroundLoop(
            name,
            Cost.CONSTANT,
            Activity.SETTLING_TIME,
            () -> {
              if (process.isIdle()) {
                task.run();
              }
              return Activity.SETTLING_TIME;
            });
    loop.start(process);
    return loop;
  }

  /** See {@link WorkerRounds#reportBacklog}. */
  public void reportBacklog(Supplier<Backlog> source) {
    rounds.reportBacklog(source);
  }

  public void start(Activity process) {
    activity = process;
    worker.start();
  }

  /**
   * Asks for a round after this time even if the process is idle. The request shortens no pause,
   * and the next round must repeat it if it still applies. Threads: any.
   *
   * @return the same time, so that a round with unfinished work can return it as its pause
   */
  public Duration dueIn(Duration time) {
    watch.dueIn(time);
    return time;
  }

  /** Asks for a round as soon as the current pause is over. Threads: any. */
  public void wake() {
    watch.dueIn(Duration.ZERO);
  }

  private void loop() throws InterruptedException {
    // An interrupt may have ended the previous round.
    wake();
    var retryDelay = Duration.ZERO;
    while (!closing) {
      watch.await(activity);
      boolean hasSucceeded = rounds.attempt(() -> delay = round.run());
      retryDelay = hasSucceeded ? Duration.ZERO : nextRetryDelay(retryDelay, failureDelay);
      if (!hasSucceeded || delay.isZero()) {
        wake();
      }
      // The round may have consumed the interrupt of a close.
      if (!closing) {
        Thread.sleep(hasSucceeded ? delay : retryDelay);
      }
    }
  }

  /**
   * Returns the pause after a failed round, which doubles up to a limit.
   *
   * @param previous the pause after the previous round if that has failed too, and otherwise zero
   */
  static Duration nextRetryDelay(Duration previous, Duration limit) {
    var wanted = previous.isZero() ? FIRST_RETRY_DELAY : previous.multipliedBy(2);
    return wanted.compareTo(limit) < 0 ? wanted : limit;
  }

  @Override
  public String name() {
    return rounds.name();
  }

  @Override
  public Cost cost() {
    return rounds.cost();
  }

  @Override
  public Status status() {
    return rounds.status();
  }

  /** Interrupts the current round and waits until it has ended. */
  @Override
  public void close() {
    closing = true;
    // An interrupt lasts until the device that the round uses has responded, which may take for
    // ever.
    Thread.ofPlatform().daemon().name("interrupter").start(worker::interrupt);
    try {
      // A thread that was never started cannot be joined.
      if (worker.isAlive() && !worker.join(CLOSE_TIMEOUT)) {
        LOG.warn("{}: still running after the timeout", name());
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
