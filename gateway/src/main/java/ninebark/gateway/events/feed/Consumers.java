package ninebark.gateway.events.feed;

import java.io.IOException;
import java.util.Optional;
import ninebark.metadata.ChangeFeed;

/** All consumers of one kind. Threads: safe. */
public interface Consumers extends AutoCloseable {
  /** Returns true if the consumer with this name is of this kind. */
  boolean include(String name);

  /**
   * Returns the store to which a consumer replicates the bucket; empty if it does not replicate. A
   * target is resynced after a gap. All targets in one store share its limits.
   */
  default Optional<String> targetStore(String name) {
    return Optional.empty();
  }

  /**
   * Returns a consumer of a bucket's changes, with the bucket's newest rules.
   *
   * @param steps for a consumer that resyncs its target after a gap
   * @throws IOException if it cannot receive anything now
   */
  Consumer find(ChangeFeed feed, String name, ResyncSteps steps) throws IOException;

  @Override
  void close();
}
