package ninebark.gateway.s3.targets;

/**
 * The number of a bucket's versions that cannot be replicated to a target. The background leader
 * saves the number in the index, and the next leader goes on from there. Threads: safe.
 */
public final class RefusedCount {
  private long count;

  /** False while {@link #count} is only the difference from the saved number. */
  private boolean isTotal;

  public synchronized long sum() {
    return Math.max(0, count);
  }

  public synchronized void increment() {
    count++;
  }

  synchronized void decrement() {
    count = isTotal ? Math.max(0, count - 1) : count - 1;
  }

  /** Replaces the number by the one that a resync has found. */
  public synchronized void set(long total) {
    count = total;
    isTotal = true;
  }

  /** Adds the saved number, unless this process knows the total already. */
  public synchronized void resume(long saved) {
    if (!isTotal) {
      set(Math.max(0, saved + count));
    }
  }

  /** Forgets the number, because another process replicates. */
  public synchronized void forget() {
    count = 0;
    isTotal = false;
  }
}
