package ninebark.scrubber.scrub;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.scrubber.state.ScrubProgress;
import ninebark.scrubber.throttle.ClientLoad;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.StripeId;
import org.junit.jupiter.api.Test;

/** The read rate of a disk and the age of its least recently verified byte. */
class ScrubRateTest {
  private static final Instant START = Instant.parse("2026-11-21T00:00:00Z");
  private static final Duration WEEK = Duration.ofDays(7);
  private static final DiskId DISK = new DiskId(new UUID(1, 1));
  private static final ShardKey KEY = new ShardKey(new GroupId(1), new StripeId(5, 5), 2);

  @Test
  void a_pass_at_the_lowest_rate_ends_within_its_interval_on_a_growing_disk() {
    var random = new Random(1);
    for (int round = 0; round < 50; round++) {
      long storedBytes = 1L << (20 + random.nextInt(20));
      var progress = ScrubProgress.first(DISK, START);
      var now = START;
      while (progress.bytes() < storedBytes) {
        double rate = ScrubRate.floor(progress, storedBytes, WEEK, now);
        long bytes = Math.min(storedBytes - progress.bytes(), 1 + (long) (rate * 3600));
        now = now.plus(ScrubRate.due(bytes, rate));
        progress = progress.checked(KEY, bytes, 0);
        storedBytes += now.isBefore(START.plus(Duration.ofDays(6))) ? storedBytes / 200 : 0;
      }
      assertThat(Duration.between(START, now)).isLessThanOrEqualTo(WEEK.plus(Duration.ofHours(2)));
    }
  }

  @Test
  void idle_clients_allow_a_higher_rate_and_busy_ones_never_stop_it() {
    var rate = new ScrubRate(1 << 20);
    var progress = ScrubProgress.first(DISK, START);
    long storedBytes = 100L << 30;
    double floor = ScrubRate.floor(progress, storedBytes, WEEK, START);
    assertThat(floor)
        .isCloseTo(
            (100L << 30) / (7 * 86400.0), org.assertj.core.data.Percentage.withPercentage(1));
    assertThat(rate.bytesPerSecond(progress, storedBytes, WEEK, START, true)).isEqualTo(floor);
    assertThat(rate.bytesPerSecond(progress, storedBytes, WEEK, START, false)).isEqualTo(1 << 20);
    assertThat(rate.bytesPerSecond(progress, 100L << 40, WEEK, START, false))
        .describedAs("the lowest rate may be above the configured one")
        .isGreaterThan(100 << 20);
  }

  @Test
  void a_late_pass_speeds_up_and_does_not_overload_the_disk() {
    var progress = ScrubProgress.first(DISK, START).checked(KEY, 1 << 30, 0);
    long storedBytes = 2L << 30;
    double late = ScrubRate.floor(progress, storedBytes, WEEK, START.plus(Duration.ofDays(9)));
    assertThat(late).isEqualTo((1 << 30) / 3600.0);
  }

  @Test
  void the_oldest_byte_of_a_first_pass_is_as_old_as_the_pass() {
    var progress = ScrubProgress.first(DISK, START).checked(KEY, 500, 0);
    assertThat(progress.oldestUnverified(1000)).isEqualTo(START);
    assertThat(progress.restart(START.plusSeconds(50)).oldestUnverified(1000))
        .describedAs("a restart keeps the age")
        .isEqualTo(START);
  }

  @Test
  void the_oldest_byte_of_a_later_pass_is_the_one_just_ahead() {
    var end = START.plus(WEEK);
    var progress = ScrubProgress.first(DISK, START).end(end);
    assertThat(progress.oldestUnverified(1000)).isEqualTo(START);
    var next = progress.next(end);
    assertThat(next.oldestUnverified(1000)).isEqualTo(START);
    assertThat(next.checked(KEY, 500, 0).oldestUnverified(1000))
        .isEqualTo(START.plus(WEEK.dividedBy(2)));
    assertThat(next.checked(KEY, 2000, 0).oldestUnverified(1000)).isEqualTo(end);
    assertThat(next.restart(end.plusSeconds(9)).previous())
        .isEqualTo(Optional.of(new ScrubProgress.Span(START, end)));
  }

  @Test
  void clients_are_busy_while_their_bytes_grow() {
    var bytes = new AtomicLong();
    var nanos = new AtomicLong();
    var load = new ClientLoad(1000, bytes::get, nanos::get);
    assertThat(load.isBusy()).isFalse();
    bytes.set(5_000);
    nanos.set(500_000_000L);
    assertThat(load.isBusy()).describedAs("half a second is too short to measure").isFalse();
    nanos.set(1_000_000_000L);
    assertThat(load.isBusy()).isTrue();
    bytes.set(5_500);
    nanos.set(2_000_000_000L);
    assertThat(load.isBusy()).isFalse();
  }

  @Test
  void a_drive_of_30_tb_is_read_above_the_configured_rate_to_keep_its_interval() {
    var config = ScrubConfig.DEFAULT;
    var begun = ScrubProgress.first(new DiskId(new UUID(0, 1)), Instant.EPOCH);
    for (boolean isBusy : List.of(false, true)) {
      double speed =
          new ScrubRate(config.maxBytesPerSecond())
              .bytesPerSecond(begun, (long) 30e12, config.hddInterval(), Instant.EPOCH, isBusy);
      assertThat(ScrubRate.finish(begun, (long) 30e12, speed, Instant.EPOCH))
          .isBeforeOrEqualTo(Instant.EPOCH.plus(config.hddInterval()));
    }
  }

  @Test
  void a_drive_that_is_too_slow_for_its_interval_is_known_after_an_hour() {
    var speed = new ScrubSpeed();
    var interval = Duration.ofDays(14);
    speed.add(1800 * 10_000_000L, Duration.ofMinutes(30));
    assertThat(speed.slowPass((long) 30e12, interval)).isEmpty();
    speed.add(1800 * 10_000_000L, Duration.ofMinutes(30));
    assertThat(speed.slowPass((long) 30e12, interval)).contains(Duration.ofSeconds(3_750_000));
    speed.add(3600 * 40_000_000L, Duration.ofHours(1));
    assertThat(speed.slowPass((long) 30e12, interval)).isEmpty();
  }
}
