package ninebark.gateway.events.feed;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import ninebark.metadata.Change;

/**
 * Receives the changes of one bucket: each at least once, and those of one key in their order.
 * Threads: safe.
 */
public interface Consumer {
  /**
   * Receives a change, and returns when it will not be lost.
   *
   * @return false if it does not concern this consumer
   * @throws IOException if the consumer may not have it; it is sent again later
   */
  boolean receive(Change change) throws IOException, InterruptedException;

  /**
   * Receives changes one after another, until the series ends.
   *
   * @throws IOException if the consumer may not have the last one; it is sent again later
   */
  default void receiveEach(Change first, Series series) throws IOException, InterruptedException {
    var change = Optional.of(first);
    while (change.isPresent()) {
      change = series.next(receiveAll(List.of(change.get())) > 0);
    }
  }

  /** Changes that follow each other. Threads: one at a time, which may be an event loop. */
  interface Series {
    /**
     * Confirms the last change, and returns the next one, if any. Does not block.
     *
     * @param wasReceived false if the last change does not concern the consumer
     */
    Optional<Change> next(boolean wasReceived);
  }

  /** Returns the most changes that {@link #receiveAll} should get, if this is one of them. */
  default int batchCount(Change change) {
    return 1;
  }

  /** Returns the most changes that it should get at the same time, apart from those in groups. */
  default int parallelCount() {
    return 8;
  }

  /** Returns the most groups of changes that it should get at the same time. */
  default int groupCount() {
    return 8;
  }

  /**
   * Receives changes of different keys, and returns when none of them will be lost.
   *
   * @return the number of those that concern this consumer
   * @throws IOException if the consumer may not have all of them; they are sent again later
   */
  default int receiveAll(List<Change> changes) throws IOException, InterruptedException {
    int count = 0;
    for (var change : changes) {
      count += receive(change) ? 1 : 0;
    }
    return count;
  }

  /**
   * Learns that some changes are no longer kept, because it did not receive them for too long. It
   * receives no other changes meanwhile. A consumer that {@linkplain ResyncSteps#pauseAt pauses} is
   * called again.
   */
  void resync(List<Gap> gaps) throws IOException, InterruptedException;

  /**
   * Changes that one of the bucket's feeds no longer has.
   *
   * @param partition number of the partition with the feed
   * @param first number of the first of them; 0 stands for everything that existed before the first
   *     change
   * @param next number of the first change after them
   */
  record Gap(long partition, long first, long next) {}
}
