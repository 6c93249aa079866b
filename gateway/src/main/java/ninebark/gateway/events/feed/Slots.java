package ninebark.gateway.events.feed;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import ninebark.storagenode.FairSemaphore;

/** Limits the buckets whose changes are sent to one receiver at the same time. Threads: safe. */
final class Slots {
  private final Map<Key, FairSemaphore> semaphores = new ConcurrentHashMap<>();

  /** The kinds of turns. Each has slots of its own, so that short turns wait for no long ones. */
  enum Turn {
    NEW_CHANGES(32),
    BACKLOG(8),
    RESYNC(8);

    /** Maximum buckets with such a turn for one receiver, which limits the memory. */
    private final int slotCount;

    Turn(int slotCount) {
      this.slotCount = slotCount;
    }
  }

  private record Key(String receiver, Turn turn) {}

  /**
   * Returns the slots of which such a turn needs one.
   *
   * @param receiver a destination of notifications, or another store with all of its buckets
   */
  FairSemaphore of(String receiver, Turn turn) {
    return semaphores.computeIfAbsent(
        new Key(receiver, turn), _ -> new FairSemaphore(turn.slotCount));
  }
}
