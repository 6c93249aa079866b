package ninebark.metadata.state;

import static ninebark.metadata.state.TestPartition.BUCKET;
import static ninebark.metadata.state.TestPartition.key;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import ninebark.metadata.Change;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.metadata.rows.Family;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A consumer receives each change of a split index, or sees a gap where changes were lost. */
class PartitionFeedsTest {
  private static final String QUEUE = "queue";
  private static final String SITE = ChangeFeed.REPLICATION + "site";

  private final TestPartition root = TestPartition.withBucket();

  private static ChangeFeed feed(TestPartition partition) {
    return partition.query(new Query.FindFeed(BUCKET, key("z"))).orElseThrow();
  }

  private static List<Change> changes(TestPartition partition) {
    return partition.query(new Query.ListChanges(partition.bounds().number(), BUCKET, 0, 99));
  }

  private static void receive(TestPartition partition, String consumer, long position) {
    var save =
        new Command.SaveReceived(partition.bounds().number(), BUCKET, Map.of(consumer, position));
    assertThat(partition.submit(save)).isEqualTo(new Reply.Done());
  }

  private static void put(TestPartition partition, String key, int count) {
    IntStream.range(0, count).forEach(_ -> partition.put(key));
  }

  private void setQueues(String... consumers) {
    root.submit(new Command.SetNotifications(BUCKET, "rules", Set.of(consumers)));
  }

  private void replicate(Set<String> complete) {
    root.submit(new Command.SetVersioning(BUCKET, Versioning.ENABLED));
    root.submit(new Command.SetReplication(BUCKET, "targets", Set.of(SITE), complete));
  }

  @Test
  void notifications_replication_and_watching_do_not_disturb_each_other() {
    root.submit(new Command.SetNotifications(BUCKET, "", Set.of()));
    assertThat(root.query(new Query.FindFeeds(BUCKET))).isEmpty();
    setQueues(QUEUE);
    root.put("a");
    replicate(Set.of());
    root.put("a");
    root.submit(new Command.WatchChanges(BUCKET));
    assertThat(feed(root).notifications()).isEqualTo("rules");
    setQueues(QUEUE, "second");

    assertThat(feed(root).positions()).isEqualTo(Map.of(QUEUE, 0L, SITE, 1L, "second", 2L));
    assertThat(feed(root).watched()).isPresent();
    setQueues();
    assertThat(feed(root).positions()).isEqualTo(Map.of(SITE, 1L));
    assertThat(changes(root)).hasSize(2);
  }

  @Test
  void the_numbers_of_one_partition_acknowledge_no_change_of_another() {
    setQueues(QUEUE);
    var next = root.splitAndTrim("m");
    root.put("a");
    long other = next.bounds().number();

    assertThat(root.submit(new Command.SaveReceived(other, BUCKET, Map.of(QUEUE, 1L))))
        .isEqualTo(new Reply.Done());

    assertThat(changes(root)).hasSize(1);
    assertThat(root.query(new Query.ListChanges(other, BUCKET, 0, 9))).isEmpty();
  }

  @Test
  void a_partition_keeps_the_positions_of_its_consumers_unless_they_are_to_begin_again() {
    setQueues(QUEUE);
    var next = root.splitAndTrim("m");
    put(next, "z", 3);
    receive(next, QUEUE, 1);

    replicate(Set.of());
    root.sendSettings(BUCKET, next);
    assertThat(feed(next).positions()).isEqualTo(Map.of(QUEUE, 1L, SITE, 3L));

    replicate(Set.of(SITE));
    root.sendSettings(BUCKET, next);
    assertThat(feed(next).positions()).isEqualTo(Map.of(QUEUE, 1L, SITE, ChangeFeed.NOTHING));
  }

  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void a_client_that_returns_to_a_feed_that_had_ended_finds_a_gap(
      boolean isMerged, boolean isWatched) {
    setQueues(QUEUE);
    var next = root.splitAndTrim("m");
    root.put("a");
    put(next, "z", 3);
    setQueues();
    root.sendSettings(BUCKET, next);
    root.sendSettings(BUCKET, next);
    assertThat(feed(next).last()).isEqualTo(3);
    receive(root, QUEUE, 0);
    next.put("unseen");
    if (isMerged) {
      root.absorb(next);
    }

    if (isWatched) {
      root.submit(new Command.WatchChanges(BUCKET));
    } else {
      setQueues(QUEUE);
    }
    root.sendSettings(BUCKET, next);

    var owner = isMerged ? root : next;
    assertThat(feed(owner).removed()).isEqualTo(4);
    owner.put("z");
    assertThat(changes(owner)).map(Change::sequence).containsExactly(5L);
  }

  @Test
  void a_merge_drops_no_change_that_was_written_since_the_next_partition_ended() {
    setQueues(QUEUE);
    var next = root.splitAndTrim("m");
    put(next, "z", 3);
    setQueues();
    root.sendSettings(BUCKET, next);
    var take = next.end();
    setQueues(QUEUE);
    var idle = root.snapshot();
    root.put("a");

    for (var partition : List.of(root, idle)) {
      var before = feed(partition);
      partition.submit(take);

      assertThat(feed(partition))
          .returns(before.last(), ChangeFeed::last)
          .returns(before.removed(), ChangeFeed::removed)
          .returns(before.positions(), ChangeFeed::positions);
    }
  }

  @ParameterizedTest
  @CsvSource({"5, 9, 0", "4, 9, 1", "5, 7, 2", "2, 5, 7", "0, 0, 9"})
  void after_a_recovery_a_consumer_sees_a_gap_of_as_many_changes_as_it_had_not_received(
      long receivedHere, long receivedThere, long gap) throws IOException {
    setQueues(QUEUE, "slow");
    var next = root.splitAndTrim("m");
    put(root, "a", 5);
    put(next, "z", 9);
    receive(root, QUEUE, receivedHere);
    receive(next, QUEUE, receivedThere);

    var recovered = root.recoveredWith(next);

    assertThat(feed(recovered).removed() - feed(recovered).positions().get(QUEUE)).isEqualTo(gap);
    assertThat(recovered.rows.size(Family.CHANGES)).as("the consumers and the bounds").isEqualTo(2);
  }

  @Test
  void after_a_recovery_a_site_gets_everything_again_if_a_snapshot_is_older_than_its_rule()
      throws IOException {
    setQueues(QUEUE);
    var next = root.splitAndTrim("m");
    next.put("z");
    setQueues(QUEUE, "new");
    replicate(Set.of());

    assertThat(feed(root.recoveredWith(next)).positions())
        .isEqualTo(Map.of(QUEUE, 0L, "new", 1L, SITE, ChangeFeed.NOTHING));
  }

  @Test
  void the_end_of_a_restore_is_announced_once_by_the_owner_of_its_key_also_after_a_recovery()
      throws IOException {
    setQueues(QUEUE);
    root.submit(TestPartition.putting(BUCKET, "z", "GLACIER", new Content.Inline(new byte[1])));
    var day = Duration.ofDays(1);
    var restore =
        new Command.RestoreObject(
            BUCKET, key("z"), VersionSelector.CURRENT, "GLACIER", Duration.ofMinutes(1), 1, day);
    var next = root.split(BUCKET, "m");
    next.submit(restore);
    var last = next.split(BUCKET, "x");
    var recovered = root.recoveredWith(next.snapshot(), last);

    for (var partition : List.of(next, last, recovered)) {
      partition.now = feed(partition).due().orElseThrow();
      receive(partition, QUEUE, 0);
      assertThat(changes(partition))
          .filteredOn(change -> change.kind() == Change.Kind.FINISH_RESTORE)
          .hasSize(partition.equals(next) ? 0 : 1);
    }
  }

  @Test
  void a_partition_forgets_the_feed_of_a_deleted_bucket_that_was_delivered() {
    setQueues(QUEUE);
    var next = root.splitAndTrim("m");
    next.upload("z", List.of(next.newStripe()));

    next.submit(new Command.CopyBucket(BUCKET, Optional.empty(), Optional.empty()));

    assertThat(next.rows.size(Family.CHANGES)).isZero();
    assertThat(next.collectGarbage()).hasSize(1);
  }
}
