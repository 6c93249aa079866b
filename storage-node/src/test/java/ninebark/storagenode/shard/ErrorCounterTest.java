package ninebark.storagenode.shard;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import ninebark.storagenode.DriveErrors;
import ninebark.storagenode.DriveErrors.Trend;
import ninebark.storagenode.shard.ErrorHistory.Kind;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ErrorCounterTest {
  private static final UUID DRIVE = new UUID(1, 1);

  @TempDir Path folder;
  private Instant now = Instant.parse("2027-01-01T00:00:00Z");

  private ErrorCounter load(UUID incarnation) {
    return ErrorCounter.load(folder.resolve("errors"), Optional.of(incarnation), () -> now);
  }

  @Test
  void a_series_of_errors_first_warns_and_then_gives_the_drive_up() {
    var counter = load(DRIVE);
    for (int count = 1; count <= 20; count++) {
      now = now.plus(Duration.ofDays(30));
      counter.noteDamage(count % 2 == 0 ? Kind.READ : Kind.CHECKSUM, count);
      assertThat(counter.summary().trend())
          .isEqualTo(count < 5 ? Trend.QUIET : count < 20 ? Trend.RISING : Trend.FAILING);
    }
  }

  @Test
  void isolated_errors_and_outages_are_counted_but_never_warn() {
    var counter = load(DRIVE);
    for (int count = 1; count <= 30; count++) {
      now = now.plus(Duration.ofDays(60));
      counter.noteDamage(Kind.READ, count);
      counter.noteOutage();
    }
    assertThat(counter.summary()).isEqualTo(new DriveErrors(30, 0, 0, 30, Trend.QUIET));
  }

  @Test
  void a_drive_that_keeps_vanishing_stays_given_up_after_a_quiet_time() {
    var counter = load(DRIVE);
    for (int count = 1; count <= 5; count++) {
      now = now.plus(Duration.ofHours(3));
      counter.noteOutage();
    }
    now = now.plus(Duration.ofDays(100));
    counter.noteOutage();
    assertThat(counter.summary().trend()).isEqualTo(Trend.FAILING);
  }

  @Test
  void a_drive_that_refuses_a_thousand_writes_at_once_has_one_error() {
    var counter = load(DRIVE);
    for (int write = 0; write < 1000; write++) {
      counter.noteFailure(Kind.WRITE);
    }
    assertThat(counter.summary().writeCount()).isEqualTo(1);
  }

  @Test
  void the_counts_survive_a_restart_until_they_are_cleared_or_the_drive_is_exchanged()
      throws IOException {
    var counter = load(DRIVE);
    counter.save(DRIVE);
    assertThat(folder).isEmptyDirectory();
    counter.noteDamage(Kind.READ, 1);
    counter.save(DRIVE);

    assertThat(load(DRIVE).summary()).isEqualTo(counter.summary());
    assertThat(load(new UUID(2, 2)).summary()).isEqualTo(DriveErrors.NONE);

    counter.clear();
    counter.save(DRIVE);
    assertThat(load(DRIVE).summary()).isEqualTo(DriveErrors.NONE);
  }

  @Test
  void a_damaged_file_of_counts_prevents_no_start() throws IOException {
    Files.writeString(folder.resolve("errors"), "not what was written");
    assertThat(load(DRIVE).summary()).isEqualTo(DriveErrors.NONE);
  }
}
