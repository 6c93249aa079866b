package ninebark.metadata.raft.client;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import ninebark.metadata.Reply;
import ninebark.metadata.raft.IndexLimits;
import ninebark.storagenode.Interruptibly;

/**
 * Keeps background work within a tenth of the index's queue, so that no client is refused because
 * of it. Whatever is not done for a {@link ClientId client} counts as background work, so a new
 * worker needs to know nothing of this limit.
 *
 * <p>Background work waits for its share instead of being refused. A long list of commands enters
 * the queue in slices, between which the other workers have their turns. Threads: safe.
 */
final class BackgroundShare {
  private static final int DIVISOR = 10;

  /** Queues commands, and waits for their replies. */
  interface CommandQueue {
    List<Reply> submit(List<byte[]> commands) throws IOException;
  }

  private final CommandQueue queue;
  private final Duration timeout;
  private final int slotCount;

  /** A longer command takes several slots, so that the share also holds for the bytes. */
  private final int slotBytes;

  private final Semaphore freeSlots;

  BackgroundShare(IndexLimits limits, CommandQueue queue) {
    this.queue = queue;
    timeout = limits.submitTimeout();
    slotCount = Math.ceilDiv(limits.queueCommands(), DIVISOR);
    slotBytes = Math.ceilDiv(limits.queueBytes(), limits.queueCommands());
    freeSlots = new Semaphore(slotCount, true);
  }

  /** Submits commands in their order. After a failure, the first of them may have been applied. */
  List<Reply> submit(List<byte[]> commands) throws IOException {
    var replies = new ArrayList<Reply>(commands.size());
    while (replies.size() < commands.size()) {
      int end = replies.size();
      int slots = 0;
      while (end < commands.size() && slots + slotsOf(commands.get(end)) <= slotCount) {
        slots += slotsOf(commands.get(end++));
      }
      acquire(slots);
      try {
        replies.addAll(queue.submit(commands.subList(replies.size(), end)));
      } finally {
        freeSlots.release(slots);
      }
    }
    return replies;
  }

  private int slotsOf(byte[] command) {
    return Math.clamp(Math.ceilDiv(command.length, slotBytes), 1, slotCount);
  }

  private void acquire(int slots) throws IOException {
    try {
      if (!freeSlots.tryAcquire(slots, timeout.toNanos(), TimeUnit.NANOSECONDS)) {
        throw new IOException(
            "the index did not respond to earlier background work within " + timeout);
      }
    } catch (InterruptedException _) {
      throw Interruptibly.failure("interrupted while waiting for the index's queue");
    }
  }
}
