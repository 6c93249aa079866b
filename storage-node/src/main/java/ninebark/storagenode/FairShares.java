package ninebark.storagenode;

import java.util.HashMap;
import java.util.Map;

/**
 * Admission to a bounded resource that accounts share. An account may hold at most as much as
 * remains free. So a greedy account gets half of the resource, a second one a quarter, and others
 * still find room. Resources for which requests wait use {@link FairSemaphore} instead.
 *
 * <p>Threads: safe for any number.
 */
public final class FairShares {
  private final Map<String, Long> held = new HashMap<>();
  private long free;

  /**
   * @param accountLimit the amount that one account gets if it is alone; all together get less than
   *     twice as much
   */
  public FairShares(long accountLimit) {
    free = 2 * accountLimit;
  }

  /** Takes an amount, unless it exceeds the account's share. */
  public synchronized boolean tryTake(String account, long amount) {
    long own = held.getOrDefault(account, 0L) + amount;
    if (own > free - amount) {
      return false;
    }
    held.put(account, own);
    free -= amount;
    return true;
  }

  /** Returns an amount that the account has taken. */
  public synchronized void release(String account, long amount) {
    held.computeIfPresent(account, (_, own) -> own == amount ? null : own - amount);
    free += amount;
  }
}
