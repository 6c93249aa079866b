package ninebark.gateway.s3.feed;

import java.io.IOException;
import ninebark.metadata.ChangeFeed;

/** All consumers of one kind. Threads: safe. */
public interface Consumers extends AutoCloseable {
  /** Returns true if the consumer with this name is of this kind. */
  boolean include(String name);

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
