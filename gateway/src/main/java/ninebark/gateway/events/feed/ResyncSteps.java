package ninebark.gateway.events.feed;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Divides the resync of a bucket with its target into steps. After a failure only the last step is
 * retried, and between steps other buckets take their turn. Threads: one at a time.
 */
public final class ResyncSteps {
  private final long stepNanos;
  private Cursor cursor = Cursor.START;
  private long beganNanos = System.nanoTime();
  private boolean isPaused;

  /**
   * The result of the finished steps.
   *
   * @param isInTarget true if all keys of the source are finished, and those of the target follow
   * @param after the last finished key; empty before the first one
   * @param copiedCount versions that were replicated
   * @param refusedCount versions that cannot be replicated
   */
  public record Cursor(boolean isInTarget, String after, long copiedCount, long refusedCount) {
    static final Cursor START = new Cursor(false, "", 0, 0);
  }

  /**
   * @param stepTime after which a step begins no further key
   */
  public ResyncSteps(Duration stepTime) {
    stepNanos = stepTime.toNanos();
  }

  /** Runs the next step. Returns true if the resync is finished. */
  public boolean runNext(Consumer consumer, List<Consumer.Gap> gaps)
      throws IOException, InterruptedException {
    isPaused = false;
    beganNanos = System.nanoTime();
    consumer.resync(gaps);
    return !isPaused;
  }

  /** Returns where the current step begins. */
  public Cursor cursor() {
    return cursor;
  }

  public boolean isFirst() {
    return cursor.equals(Cursor.START);
  }

  /** Returns true if the current step should end. */
  public boolean isTimeUp() {
    return System.nanoTime() - beganNanos >= stepNanos;
  }

  /** Ends the current step before the end of the resync. */
  public void pauseAt(Cursor reached) {
    cursor = reached;
    isPaused = true;
  }

  /** Lets the next step begin at the first key. */
  void reset() {
    cursor = Cursor.START;
  }
}
