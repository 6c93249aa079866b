package ninebark.scrubber.repair;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import ninebark.scrubber.state.MeasuredRebuild;
import ninebark.storagenode.file.DeviceClass;
import org.junit.jupiter.api.Test;

class RebuildMeterTest {
  private final RebuildMeter meter = new RebuildMeter(50);
  private long pausedNanos;
  private long nanos;

  /** Repairs so many bytes in each second, an hour after the last repair. */
  private void rebuild(int seconds, long bytes) {
    nanos += Duration.ofHours(1).toNanos();
    for (int second = 0; second < seconds; second++) {
      meter.add(DeviceClass.HDD, bytes, nanos, nanos + 1_000_000_000, pausedNanos);
      nanos += 1_000_000_000;
    }
  }

  @Test
  void pauses_for_clients_are_left_out_up_to_the_share_that_the_nines_allow_for() {
    assertThat(rateWithPauses(Duration.ofSeconds(3))).isBetween(75e6, 76e6);
    assertThat(rateWithPauses(Duration.ofMillis(500))).isEqualTo(150e6);
  }

  private double rateWithPauses(Duration pause) {
    nanos += Duration.ofHours(1).toNanos();
    for (int second = 0; second < 100; second++) {
      meter.add(DeviceClass.HDD, 150_000_000, nanos, nanos + 1_000_000_000, pausedNanos);
      nanos += pause.plusSeconds(1).toNanos();
      pausedNanos += pause.toNanos();
    }
    return meter.measured().getFirst().bytesPerSecond();
  }

  @Test
  void small_and_short_rebuilds_do_not_count_however_many_they_are() {
    for (int i = 0; i < 10; i++) {
      rebuild(10, 1L << 30);
      rebuild(600, 1 << 20);
    }
    assertThat(meter.measured()).isEmpty();
  }

  @Test
  void the_last_long_rebuild_gives_the_rate() {
    rebuild(100, 120_000_000);
    rebuild(100, 50_000_000);
    rebuild(1, 4096);
    assertThat(meter.measured()).extracting(MeasuredRebuild::bytesPerSecond).containsExactly(50e6);
  }
}
