package ninebark.deploy.process;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import ninebark.metadata.Command;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.Reply;

/**
 * Notices when the writes of a process to the index stall. It writes nothing itself, so the drives
 * of an idle server may sleep. In a cluster that is awake, the requests for the background lease
 * are regular writes.
 *
 * <p>A prompt refusal is no stall, because a full index must still get its reads and deletions.
 *
 * <p>Threads: safe.
 */
final class WatchedIndex implements ForwardingIndex {
  /** Longer than an election, and than the pause between two requests for the lease. */
  static final Duration STALL = Duration.ofSeconds(5);

  private final Index index;
  private final Duration limit;
  private final LongSupplier nanoClock;
  private int runningCount;
  private long waitingSinceNanos;

  /** A stall outlasts a write that has timed out until this time, unless a later write succeeds. */
  private long stalledUntilNanos;

  /**
   * @param spinUpTime the further time that a write may need to wake a drive
   */
  WatchedIndex(Index index, Duration spinUpTime, LongSupplier nanoClock) {
    this.index = index;
    this.nanoClock = nanoClock;
    limit = STALL.plus(spinUpTime);
    stalledUntilNanos = nanoClock.getAsLong();
  }

  @Override
  public Index index() {
    return index;
  }

  @Override
  public <R extends Reply> R submit(Command<R> command) throws IOException {
    return watch(() -> index.submit(command));
  }

  @Override
  public <R extends Reply> List<R> submitAll(List<? extends Command<R>> commands)
      throws IOException {
    return watch(() -> index.submitAll(commands));
  }

  interface Write<T> {
    T run() throws IOException;
  }

  <T> T watch(Write<T> write) throws IOException {
    long beganNanos = begin();
    boolean hasSucceeded = false;
    try {
      var reply = write.run();
      hasSucceeded = true;
      return reply;
    } finally {
      end(beganNanos, hasSucceeded);
    }
  }

  private synchronized long begin() {
    long now = nanoClock.getAsLong();
    if (!isWaiting(now)) {
      waitingSinceNanos = now;
    }
    runningCount++;
    return now;
  }

  private synchronized void end(long beganNanos, boolean hasSucceeded) {
    long now = nanoClock.getAsLong();
    runningCount--;
    if (hasSucceeded) {
      waitingSinceNanos = now;
      stalledUntilNanos = now;
    } else if (now - beganNanos > limit.toNanos()) {
      stalledUntilNanos = now + STALL.toNanos();
    }
  }

  private boolean isWaiting(long now) {
    return runningCount > 0 || now - stalledUntilNanos < 0;
  }

  /** Describes the stall; empty if writes complete, or if there are none. */
  synchronized Optional<String> stall() {
    long now = nanoClock.getAsLong();
    var waited = Duration.ofNanos(now - waitingSinceNanos);
    return isWaiting(now) && waited.compareTo(limit) > 0
        ? Optional.of("no write of this machine has completed for " + waited.toSeconds() + " s")
        : Optional.empty();
  }
}
