package ninebark.gateway.http;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import ninebark.storagenode.ClientId;
import ninebark.storagenode.FairSemaphore;

/**
 * Paces the costly requests of a listener, so that together they use about half of the processors,
 * and gives their accounts turns.
 *
 * <p>A virtual thread keeps its carrier for as long as it computes. Without this class, a client
 * with 300 connections would put 300 computations ahead of each step of another client's request.
 * Here they wait without a carrier, and hold nothing while they compute or read the index.
 *
 * <p>Threads: safe.
 */
final class CpuShares {
  /** The CPU time that a turn pays for. */
  private static final Duration TURN = Duration.ofMillis(1);

  /** Unused time is saved up to this amount, so that an occasional large document hardly waits. */
  private static final Duration BURST = Duration.ofMillis(250);

  private final FairSemaphore turns = new FairSemaphore(1);
  private final long turnNanos;

  /** The time until which the earlier turns have used the share. Guarded by {@link #turns}. */
  private long usedUntilNanos = System.nanoTime() - BURST.toNanos();

  CpuShares(int processorCount) {
    turnNanos = 2 * TURN.toNanos() / processorCount;
  }

  /** Waits for a client's turn. Returns false, and uses no time, if the client has left by then. */
  boolean awaitTurn(ClientId client, BooleanSupplier hasLeft) throws InterruptedException {
    turns.acquire(client, 1);
    try {
      if (hasLeft.getAsBoolean()) {
        return false;
      }
      long now = System.nanoTime();
      long aheadNanos = Math.max(usedUntilNanos - now, -BURST.toNanos()) + turnNanos;
      usedUntilNanos = now + aheadNanos;
      // It sleeps even if it is not ahead. A carrier prefers the threads that it has woken itself,
      // so requests that only handed the turn to each other would keep it from all others.
      Thread.sleep(Duration.ofNanos(Math.max(1, aheadNanos)));
      return true;
    } finally {
      turns.release(1);
    }
  }
}
