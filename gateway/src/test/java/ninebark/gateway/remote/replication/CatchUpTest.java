package ninebark.gateway.remote.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import ninebark.gateway.events.feed.Consumer;
import ninebark.metadata.BucketId;
import ninebark.metadata.Change;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.VersionId;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CatchUpTest {
  private static final int PROCESSORS = 3;
  private static final int BATCH = 10;
  private static final Duration CUT = Duration.ofMinutes(20);
  private static final CatchUp.Recipient PHOTOS = new CatchUp.Recipient(new BucketId(1), "site");

  /** Changes that the second site takes in a second. */
  private static final int FULL_SPEED = 5_000;

  private static final Consumer SITE =
      new Consumer() {
        @Override
        public boolean receive(Change change) {
          return true;
        }

        @Override
        public void resync(List<Gap> gaps) {}
      };

  /** Time since the end of the cut. */
  private long nanos;

  private CatchUp catchUp(int clientRate, int processorCount) {
    nanos = -CUT.toNanos();
    var catchUp =
        new CatchUp(
            () -> (CUT.toNanos() + nanos) * clientRate / 1_000_000_000,
            () -> Instant.EPOCH.plus(CUT).plusNanos(nanos),
            () -> nanos,
            processorCount);
    nanos = 0;
    return catchUp;
  }

  private static Change change(Instant time, long bytes) {
    return new Change(
        1,
        Change.Kind.PUT,
        new ObjectKey("key"),
        VersionId.NULL,
        Optional.empty(),
        bytes,
        time,
        Optional.empty(),
        Optional.empty());
  }

  /** Returns the seconds until the changes of the cut, and those that follow, are copied. */
  private double secondsToCatchUp(CatchUp catchUp, int writeRate, long bytes) {
    for (long next = 0; ; next += BATCH) {
      var written = Instant.EPOCH.plusNanos(next * 1_000_000_000 / writeRate);
      if (written.isAfter(Instant.EPOCH.plus(CUT).plusNanos(nanos))) {
        return nanos / 1e9;
      }
      var changes = Collections.nCopies(BATCH, change(written, bytes));
      nanos += catchUp.reserve(PHOTOS, changes) + BATCH * 1_000_000_000L / FULL_SPEED;
    }
  }

  private static double secondsAt(double copyRate, int writeRate) {
    return CUT.toSeconds() * (double) writeRate / (copyRate - writeRate);
  }

  @Test
  void beside_busy_clients_a_backlog_is_replicated_at_a_rate_for_each_processor() {
    double expected = secondsAt((PROCESSORS - 1) * CatchUp.COPIES_PER_PROCESSOR, 75);

    assertThat(secondsToCatchUp(catchUp(300, PROCESSORS), 75, 4096))
        .isCloseTo(expected, within(expected / 20));
  }

  @Test
  void a_large_object_counts_as_several_copies() {
    double expected = secondsAt((PROCESSORS - 1) * CatchUp.COPIES_PER_PROCESSOR / 9.0, 5);

    assertThat(secondsToCatchUp(catchUp(300, PROCESSORS), 5, 1 << 20))
        .isCloseTo(expected, within(expected / 10));
  }

  @Test
  void without_clients_it_is_replicated_at_full_speed() {
    assertThat(secondsToCatchUp(catchUp(4, PROCESSORS), 75, 4096))
        .isCloseTo(secondsAt(FULL_SPEED, 75), within(1.0));
  }

  @ParameterizedTest
  @Tag("gate")
  @ValueSource(ints = {1, 160, 500, 1_600, 4_000})
  void it_ends_within_half_the_time_of_the_cut_unless_full_speed_takes_longer(int writeRate) {
    double limit = Math.max(CUT.toSeconds() / 2.0, secondsAt(FULL_SPEED, writeRate));

    assertThat(secondsToCatchUp(catchUp(300, PROCESSORS), writeRate, 1 << 30))
        .isLessThan(limit + 1);
  }

  @Test
  void a_long_pause_of_the_writers_does_not_delay_the_changes_after_it() {
    var catchUp = catchUp(300, PROCESSORS);
    catchUp.reserve(PHOTOS, List.of(change(Instant.EPOCH.minus(Duration.ofDays(2)), 1)));

    assertThat(secondsToCatchUp(catchUp, 1_000, 4096)).isLessThan(CUT.toSeconds() / 2.0 + 20);
  }

  @Test
  void new_changes_never_wait() {
    var catchUp = catchUp(300, PROCESSORS);
    for (nanos = 0; nanos < 10_000_000_000L; nanos += 1_000_000) {
      var written = Instant.EPOCH.plus(CUT).plusNanos(nanos).minusSeconds(5);

      assertThat(catchUp.reserve(PHOTOS, List.of(change(written, 1 << 20)))).isZero();
    }
  }

  @Test
  void a_throttled_backlog_leaves_half_of_the_processors_free() {
    var old = change(Instant.EPOCH, 1);
    for (var expected : new int[][] {{2, 1}, {8, 4}, {64, 8}}) {
      var catchUp = catchUp(300, expected[0]);
      var consumer = catchUp.throttle(PHOTOS, SITE);
      assertThat(consumer.parallelCount()).isEqualTo(SITE.parallelCount());

      catchUp.reserve(PHOTOS, List.of(old));
      catchUp.reserve(PHOTOS, List.of(change(Instant.EPOCH.plusSeconds(1), 1)));

      assertThat(consumer.parallelCount()).isEqualTo(expected[1]);
    }
  }
}
