package ninebark.deploy.replicate;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.s3.feed.Consumer;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketName;
import ninebark.metadata.Change;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Command;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.Reply;
import ninebark.metadata.fixture.MemoryIndex;
import org.junit.jupiter.api.Test;

class CatchUpTest {
  private static final int MOST = 8;

  /** Changes that each parallel copy sends between two decisions. */
  private static final int SPEED = 1_000;

  private static final Consumer SITE =
      new Consumer() {
        @Override
        public int parallelCount() {
          return MOST;
        }

        @Override
        public boolean receive(Change change) {
          return true;
        }

        @Override
        public void miss(List<Gap> gaps) {}
      };

  private final Bucket bucket =
      ((Reply.CreateBucket.Created)
              new MemoryIndex()
                  .submit(
                      new Command.CreateBucket(
                          new BucketName("photos"), new AccountId("owner"), "us-east-1")))
          .bucket();

  private long nanos;
  private long requests;

  /** Returns the decisions until 50,000 changes and all new ones are copied. */
  private List<Integer> catchUp(int newChanges, int clientRequests, int processorCount) {
    var catchUp = new CatchUp(() -> requests, () -> nanos, processorCount);
    var decisions = new ArrayList<Integer>();
    var earlier = new ArrayList<Consumer>();
    for (long last = 50_000, position = 0; position < last; last += newChanges) {
      var feed =
          new ChangeFeed(
              PartitionBounds.ALL,
              bucket,
              last,
              0,
              "",
              Optional.empty(),
              Map.of("site", position),
              Optional.empty());
      var consumer = catchUp.throttle(feed, "site", SITE);
      decisions.add(consumer.parallelCount());
      // Changes that wait keep the consumer with which they were read.
      earlier.add(consumer);
      assertThat(earlier.getFirst().parallelCount()).isEqualTo(decisions.getLast());
      assertThat(decisions).as("decisions until the copies have caught up").hasSizeLessThan(1_000);
      position += (long) SPEED * decisions.getLast();
      nanos += CatchUp.INTERVAL.toNanos();
      requests += clientRequests;
    }
    return decisions;
  }

  @Test
  void copies_leave_half_of_the_processors_to_busy_clients() {
    assertThat(catchUp(100, 500, 2)).startsWith(MOST).endsWith(1).containsOnlyOnce(MOST);
    assertThat(catchUp(100, 500, 8)).endsWith(4);
    assertThat(catchUp(100, 500, 64)).containsOnly(MOST);
  }

  @Test
  void without_clients_they_use_all() {
    assertThat(catchUp(0, 4, 2)).containsOnly(MOST);
  }

  @Test
  void they_catch_up_whenever_their_full_speed_is_enough_for_that() {
    for (int newChanges = 250; newChanges < MOST * SPEED - 250; newChanges += 250) {
      assertThat(catchUp(newChanges, 100_000, 2)).isNotEmpty();
    }
  }
}
