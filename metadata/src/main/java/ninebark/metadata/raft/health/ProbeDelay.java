package ninebark.metadata.raft.health;

import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Measures how long the recent probes of one drive or link had to wait. The waits add up and fade
 * within seconds, so one figure covers a hang, a constant delay and occasional losses.
 *
 * <p>Threads: safe. The arguments are readings of {@link System#nanoTime}.
 */
public final class ProbeDelay {
  /** A healthy drive or link may take so long, so only the time beyond it counts. */
  private static final long GRACE_NANOS = Duration.ofMillis(50).toNanos();

  private static final long PROMPT_NANOS = Duration.ofMillis(250).toNanos();
  private static final double FADE_NANOS = Duration.ofSeconds(5).toNanos();

  /** The most that a finished wait adds, so that a long outage fades as fast as a short one. */
  private static final long MAX_WAIT_NANOS = Duration.ofSeconds(2).toNanos();

  private static final int MEAN_PROBES = 8;

  /** TCP sends a lost packet again after this time at the earliest, if no other packet follows. */
  private static final long RETRANSMISSION_NANOS = Duration.ofMillis(200).toNanos();

  /** TCP repairs most losses at once, so even a bad link delays only one of some dozen probes. */
  private static final int PROBES_AFTER_LOSS = 100;

  private boolean isRunning;
  private long meanNanos;
  private OptionalLong waitingSince = OptionalLong.empty();
  private long sumNanos;
  private long answerNanos;
  private boolean wasPrompt;
  private int suspectCount;

  /**
   * @param sumMillis the faded sum of the waits beyond the grace time
   * @param meanMillis the mean of the last waits, or the present wait if that is longer
   */
  public record Reading(long sumMillis, long meanMillis) {
    public static final Reading NONE = new Reading(0, 0);
  }

  /** Begins a probe; returns false if the previous probe is still running. */
  synchronized boolean begin(long now) {
    if (isRunning) {
      return false;
    }
    isRunning = true;
    waitingSince = OptionalLong.of(waitingSince.orElse(now));
    return true;
  }

  /** Ends a probe without an answer. The wait goes on until a later probe succeeds. */
  synchronized void fail() {
    isRunning = false;
  }

  synchronized void succeed(long now) {
    wasPrompt = waited(now) < PROMPT_NANOS;
    sumNanos = faded(now) + Math.clamp(waited(now) - GRACE_NANOS, 0, MAX_WAIT_NANOS);
    // Each probe is weighted by the time that it covers. Otherwise the many quick probes that
    // follow a lost packet would remove its delay from the mean.
    double share =
        (double) Math.clamp(now - answerNanos, 0, HealthMonitor.INTERVAL.toNanos())
            / HealthMonitor.INTERVAL.toNanos()
            / MEAN_PROBES;
    meanNanos += (long) (share * (Math.min(waited(now), MAX_WAIT_NANOS) - meanNanos));
    suspectCount =
        waited(now) >= RETRANSMISSION_NANOS ? PROBES_AFTER_LOSS : Math.max(0, suspectCount - 1);
    answerNanos = now;
    waitingSince = OptionalLong.empty();
    isRunning = false;
  }

  /**
   * Returns true if a recent probe may have lost a packet. The next probe should then follow at
   * once, because a few probes a second would take long to show that a link keeps losing packets.
   */
  synchronized boolean isSuspect() {
    return suspectCount > 0;
  }

  /** Forgets the finished waits. */
  synchronized void reset() {
    sumNanos = 0;
    meanNanos = 0;
  }

  /** Returns true if the last probe was answered soon, and the present one is not late. */
  synchronized boolean isPrompt(long now) {
    return wasPrompt && waited(now) < PROMPT_NANOS;
  }

  synchronized Reading read(long now) {
    return new Reading(
        TimeUnit.NANOSECONDS.toMillis(faded(now) + Math.max(0, waited(now) - GRACE_NANOS)),
        TimeUnit.NANOSECONDS.toMillis(Math.max(meanNanos, waited(now))));
  }

  private long waited(long now) {
    return now - waitingSince.orElse(now);
  }

  private long faded(long now) {
    return (long) (sumNanos * StrictMath.exp(Math.min(0, answerNanos - now) / FADE_NANOS));
  }
}
