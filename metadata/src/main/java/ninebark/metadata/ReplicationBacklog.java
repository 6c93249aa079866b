package ninebark.metadata;

import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;
import ninebark.metadata.Query.VersionName;

/**
 * The versions of a bucket whose changes wait to be replicated.
 *
 * @param targets names of the bucket's present targets
 * @param waiting the versions, as far as they were read
 */
public record ReplicationBacklog(Set<String> targets, Set<VersionName> waiting, Extent extent) {
  private static final int MAX_CHANGES = 10_000;
  private static final int PAGE_CHANGES = 500;

  /** The versions that may wait beside those that were read. */
  public enum Extent {
    NO_OTHERS,
    /** There are too many changes to read them. */
    NEW_VERSIONS,
    /** A target is resynced, and may lack any version. */
    ALL_VERSIONS
  }

  /**
   * Reads the backlog. Versions that were listed before this call can be checked with it.
   *
   * @param isTarget selects the consumers by their names
   */
  public static ReplicationBacklog read(Index index, Bucket bucket, Predicate<String> isTarget)
      throws IOException {
    var targets = new HashSet<String>();
    var waiting = new HashSet<VersionName>();
    if (!bucket.isReplicated()) {
      return new ReplicationBacklog(targets, waiting, Extent.NO_OTHERS);
    }
    var feeds = index.query(new Query.FindFeeds(bucket.id()));
    feeds.forEach(feed -> targets.addAll(feed.positions().keySet()));
    targets.removeIf(isTarget.negate());
    if (feeds.stream().anyMatch(feed -> cursor(feed, targets) < feed.removed())) {
      return new ReplicationBacklog(targets, waiting, Extent.ALL_VERSIONS);
    }
    if (feeds.stream().mapToLong(feed -> feed.last() - cursor(feed, targets)).sum() > MAX_CHANGES) {
      return new ReplicationBacklog(targets, waiting, Extent.NEW_VERSIONS);
    }
    for (var feed : feeds) {
      addWaiting(index, feed, targets, waiting);
    }
    return new ReplicationBacklog(targets, waiting, Extent.NO_OTHERS);
  }

  /** Returns the cursor of the slowest target. */
  private static long cursor(ChangeFeed feed, Set<String> targets) {
    return feed.positions().keySet().stream()
        .filter(targets::contains)
        .mapToLong(feed.positions()::get)
        .min()
        .orElse(feed.last());
  }

  private static void addWaiting(
      Index index, ChangeFeed feed, Set<String> targets, Set<VersionName> waiting)
      throws IOException {
    for (long read = cursor(feed, targets); read < feed.last(); ) {
      var changes =
          index.query(
              new Query.ListChanges(feed.partition(), feed.bucket().id(), read, PAGE_CHANGES));
      for (var change : changes) {
        if (change.requester().filter(Requester::isReplication).isEmpty()) {
          waiting.add(new VersionName(change.key(), change.version()));
        }
      }
      read = changes.isEmpty() ? feed.last() : changes.getLast().sequence();
    }
  }

  /** Returns true if a change of this version may wait. */
  public boolean mayContain(VersionName version) {
    return extent != Extent.NO_OTHERS || waiting.contains(version);
  }

  /**
   * Returns true if a target may lack the version: its replication is pending or has failed. A
   * failure for a former target does not count.
   */
  public boolean isLacking(Index index, BucketId bucket, VersionName version) throws IOException {
    if (targets.isEmpty()) {
      return false;
    }
    if (extent == Extent.ALL_VERSIONS || waiting.contains(version)) {
      return true;
    }
    var exactly = new VersionSelector.Exactly(version.id());
    var marks =
        index.query(new Query.HeadObject(bucket, version.key(), exactly)).hit().stream()
            .flatMap(info -> ReplicationMark.all(info.headers()).stream())
            .filter(mark -> targets.contains(mark.target()))
            .toList();
    return marks.stream().anyMatch(ReplicationMark::hasFailed)
        || (extent == Extent.NEW_VERSIONS && marks.size() < targets.size());
  }
}
