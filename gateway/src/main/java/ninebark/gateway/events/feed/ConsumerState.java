package ninebark.gateway.events.feed;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;
import ninebark.metadata.Bucket;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Index;
import ninebark.metadata.Query;

/**
 * The state of one consumer of a bucket.
 *
 * @param waiting changes that it has not received; empty while it receives what existed before the
 *     feed
 * @param delaySeconds age of the oldest of them
 * @param failure the reason, if it does not accept them. Only the process that sends them knows it
 */
public record ConsumerState(
    String consumer, Optional<Long> waiting, long delaySeconds, Optional<String> failure) {
  /**
   * Returns the states of some consumers of a bucket.
   *
   * @param selected selects the consumers by their names
   * @param failures as the sender knows them
   */
  public static List<ConsumerState> of(
      Bucket bucket,
      Predicate<String> selected,
      List<ChangeSender.Failure> failures,
      Index index,
      Instant now)
      throws IOException {
    var feeds = index.query(new Query.FindFeeds(bucket.id()));
    var names = new TreeSet<String>();
    feeds.forEach(feed -> names.addAll(feed.positions().keySet()));
    var states = new ArrayList<ConsumerState>();
    for (var consumer : names) {
      if (selected.test(consumer)) {
        states.add(state(bucket, feeds, consumer, failures, index, now));
      }
    }
    return states;
  }

  private static ConsumerState state(
      Bucket bucket,
      List<ChangeFeed> feeds,
      String consumer,
      List<ChangeSender.Failure> failures,
      Index index,
      Instant now)
      throws IOException {
    boolean isComplete = true;
    long waiting = 0;
    long behind = 0;
    for (var feed : feeds) {
      long position = feed.positions().getOrDefault(consumer, feed.last());
      // After a gap, both buckets are compared.
      isComplete &= position >= (ChangeFeed.isReplication(consumer) ? feed.removed() : 0);
      waiting += feed.last() - position;
      behind = Math.max(behind, secondsBehind(feed, position, index, now));
    }
    return new ConsumerState(
        consumer,
        isComplete ? Optional.of(waiting) : Optional.empty(),
        behind,
        failures.stream()
            .filter(each -> each.bucket().equals(bucket.name().value()))
            .filter(each -> each.consumer().equals(consumer))
            .map(ChangeSender.Failure::reason)
            .findFirst());
  }

  private static long secondsBehind(ChangeFeed feed, long position, Index index, Instant now)
      throws IOException {
    var oldest =
        index.query(new Query.ListChanges(feed.partition(), feed.bucket().id(), position, 1));
    return oldest.isEmpty()
        ? 0
        : Math.max(0, Duration.between(oldest.getFirst().time(), now).toSeconds());
  }
}
