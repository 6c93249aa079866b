package ninebark.gateway.events.feed;

import java.util.List;
import ninebark.metadata.BucketId;
import ninebark.metadata.ChangeFeed;

/** A consumer of one bucket. */
record Recipient(BucketId id, String bucket, String name) {
  /** Returns the number of the last received change that a feed has saved. */
  long positionIn(ChangeFeed feed) {
    return feed.positions().get(name);
  }

  /** Returns true if the consumer shall get everything that exists, by a resync. */
  boolean needsResync(List<ChangeFeed> feeds) {
    return feeds.stream().anyMatch(feed -> positionIn(feed) == ChangeFeed.NOTHING);
  }
}
