package ninebark.lifecycle.rules;

import java.io.IOException;
import java.time.Instant;
import java.util.HashSet;
import java.util.Set;
import ninebark.metadata.Bucket;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Index;
import ninebark.metadata.LifecycleCandidate;
import ninebark.metadata.Query;
import ninebark.metadata.VersionSelector;

/**
 * The versions of a bucket that a target of replication may lack. As at S3, lifecycle rules leave
 * them alone: an expired version would exist at neither site.
 *
 * @param consumers the present ones; a failure for a former target keeps no version
 * @param since time of the oldest change that a target has not confirmed
 */
record ReplicationBacklog(Index index, Bucket bucket, Set<String> consumers, Instant since) {
  /** Reads the backlog. Versions that were listed before this call can be checked with it. */
  static ReplicationBacklog read(Index index, Bucket bucket) throws IOException {
    var since = Instant.MAX;
    var consumers = new HashSet<String>();
    if (bucket.isReplicated()) {
      for (var feed : index.query(new Query.FindFeeds(bucket.id()))) {
        consumers.addAll(feed.positions().keySet());
        var oldest = oldestPending(index, feed);
        since = oldest.isBefore(since) ? oldest : since;
      }
    }
    return new ReplicationBacklog(index, bucket, consumers, since);
  }

  private static Instant oldestPending(Index index, ChangeFeed feed) throws IOException {
    long cursor =
        feed.positions().keySet().stream()
            .filter(ChangeFeed::isReplication)
            .mapToLong(feed.positions()::get)
            .min()
            .orElse(feed.last());
    if (cursor < feed.removed()) {
      // Until the resync ends, the target may lack any version.
      return Instant.MIN;
    }
    var next = index.query(new Query.ListChanges(feed.partition(), feed.bucket().id(), cursor, 1));
    return next.isEmpty() ? Instant.MAX : next.getFirst().time();
  }

  /** Returns true if the version's replication is pending or has failed. */
  boolean contains(LifecycleCandidate version) throws IOException {
    return bucket.isReplicated() && (!version.created().isBefore(since) || hasFailed(version));
  }

  private boolean hasFailed(LifecycleCandidate version) throws IOException {
    var exactly = new VersionSelector.Exactly(version.version());
    return index.query(new Query.HeadObject(bucket.id(), version.key(), exactly)).hit().stream()
        .flatMap(info -> info.headers().stream())
        .anyMatch(header -> header.failedTarget().filter(consumers::contains).isPresent());
  }
}
