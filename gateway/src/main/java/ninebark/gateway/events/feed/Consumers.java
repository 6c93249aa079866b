package ninebark.gateway.events.feed;

import java.io.IOException;
import java.util.Optional;
import ninebark.metadata.ChangeFeed;

/** All consumers of one kind. Threads: safe. */
public interface Consumers extends AutoCloseable {
  /** Returns true if the consumer with this name is of this kind. */
  boolean include(String name);

  /**
   * Returns the store in which a consumer keeps a copy of the bucket; empty if it keeps no copy. A
   * copy is compared with the bucket after a gap. All copies in one store share its limits.
   */
  default Optional<String> storeOfCopy(String name) {
    return Optional.empty();
  }

  /**
   * Returns a consumer of a bucket's changes, with the bucket's newest rules.
   *
   * @param steps for a consumer that compares the bucket with its copy after a gap
   * @throws IOException if it cannot receive anything now
   */
  Consumer find(ChangeFeed feed, String name, ComparisonSteps steps) throws IOException;

  @Override
  void close();
}
