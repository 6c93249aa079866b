package ninebark.gateway;

import java.util.function.BooleanSupplier;
import ninebark.gateway.http.error.S3Error;
import ninebark.storagenode.ClientId;
import ninebark.storagenode.FairQueue;

/**
 * The downloads that wait for their first bytes from overloaded drives.
 *
 * <p>A drive serves its reads in order. Once that takes longer than the clients wait, it works only
 * for clients that have left, and their retries keep the queue long for ever. So a user who has
 * given up on the download that is next gets no further one, until that backlog is gone. A user
 * whose clients wait is never refused, however slow the drives are.
 *
 * <p>Threads: safe.
 */
final class DownloadQueue {
  private static final Place NOT_WAITING = () -> {};

  private final BooleanSupplier isCongested;

  /** Tells for each download whether its client has left. Guarded by itself. */
  private final FairQueue<BooleanSupplier> waiting = new FairQueue<>();

  /** The place of a download in the queue. */
  interface Place {
    /** Gives the place up; idempotent. */
    void leave();
  }

  DownloadQueue(BooleanSupplier isCongested) {
    this.isCongested = isCongested;
  }

  /**
   * Notes a download until it leaves its place.
   *
   * @throws ninebark.gateway.http.error.S3Exception {@code SlowDown} if it would only wait behind
   *     abandoned ones
   */
  Place enter(ClientId client, BooleanSupplier hasLeft) {
    if (!isCongested.getAsBoolean()) {
      return NOT_WAITING;
    }
    synchronized (waiting) {
      if (waiting.oldest(client).filter(BooleanSupplier::getAsBoolean).isPresent()) {
        throw S3Error.SLOW_DOWN.exception();
      }
      waiting.add(client, hasLeft);
    }
    return () -> {
      synchronized (waiting) {
        waiting.remove(client, hasLeft);
      }
    };
  }
}
