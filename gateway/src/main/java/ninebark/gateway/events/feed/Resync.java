package ninebark.gateway.events.feed;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.ChangePosition;

/**
 * The resync of a bucket with its target: it compares both, and replicates what differs. It begins
 * again after each gap.
 *
 * <p>A finished resync covers the earlier changes of all feeds, apart from deletions. So those that
 * are still kept are sent, and the others are no new gap.
 *
 * <p>Threads: one at a time.
 */
final class Resync {
  /** Time of one step. Each waits for its last transfers, and begins new listings. */
  private static final Duration STEP_TIME = Duration.ofSeconds(30);

  private final ResyncSteps steps = new ResyncSteps(STEP_TIME);

  /** Empty unless a resync is running. */
  private Optional<Start> start = Optional.empty();

  /** The newest change before the last finished resync began, by partition. */
  private final Map<Long, Long> covered = new HashMap<>();

  /**
   * The state before the first step.
   *
   * @param gaps the reason for the resync
   */
  record Start(List<Consumer.Gap> gaps, List<ChangeFeed> feeds) {}

  /** Returns the steps, in which the consumer keeps its cursor. */
  ResyncSteps steps() {
    return steps;
  }

  boolean isRunning() {
    return start.isPresent();
  }

  /** Returns the start of the running resync. */
  Start start() {
    return start.orElseThrow();
  }

  void begin(List<Consumer.Gap> gaps, List<ChangeFeed> current) {
    steps.reset();
    start = Optional.of(new Start(gaps, current));
  }

  /** Runs the next step. Returns true if it was the last one. */
  boolean runStep(Consumer consumer) throws IOException, InterruptedException {
    return steps.runNext(consumer, start().gaps());
  }

  /** Gives up the resync if rules were set since it began, as by a new request. */
  void dropIfOutdated(List<ChangeFeed> current) {
    start = start.filter(began -> epoch(began.feeds()) == epoch(current));
  }

  /** Returns the epoch of the bucket when the consumers of its first feed were set. */
  private static long epoch(List<ChangeFeed> feeds) {
    return feeds.isEmpty() ? 0 : feeds.getFirst().bucket().epoch();
  }

  /** Notes that the last step is done, and the changes before the first step are covered. */
  void cover(List<ChangeFeed> current) {
    var position = ChangePosition.end(start().feeds()).in(current);
    current.forEach(feed -> covered.put(feed.partition(), position.of(feed)));
  }

  /** Returns the number of the newest covered change. Up to it, a gap needs no other resync. */
  long lastCovered(ChangeFeed feed) {
    return covered.getOrDefault(feed.partition(), 0L);
  }

  void end() {
    start = Optional.empty();
  }
}
