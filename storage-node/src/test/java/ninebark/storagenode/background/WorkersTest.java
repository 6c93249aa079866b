package ninebark.storagenode.background;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class WorkersTest {
  @Test
  void a_name_fails_until_the_worker_that_failed_has_a_successful_round() throws Exception {
    var meters = new SimpleMeterRegistry();
    var workers = new Workers();
    var one = new WorkerRounds("scrub", Cost.PER_PASS, () -> false);
    var other = new WorkerRounds("scrub", Cost.PER_PASS, () -> false);
    workers.add(() -> List.of(one, other));
    workers.bind(meters);

    assertThat(
            one.attempt(() -> {
              throw new IOException("the disk is offline");
            }))
        .isFalse();
    assertThat(other.attempt(() -> {})).isTrue();
    assertThat(workers.statuses().get("scrub").failure().map(Worker.Failure::reason))
        .contains("the disk is offline");

    assertThat(one.attempt(() -> {})).isTrue();
    assertThat(workers.statuses().get("scrub"))
        .isEqualTo(new Worker.Status(3, 1, Optional.empty(), Backlog.NONE));
    assertThat(meters.get("ninebark.worker.failures").functionCounter().count()).isEqualTo(1);
  }

  @Test
  void a_name_reports_the_most_urgent_backlog_of_its_workers() {
    var meters = new SimpleMeterRegistry();
    var workers = new Workers();
    var hardDisk = new WorkerRounds("scrub", Cost.PER_PASS, () -> false);
    var flash = new WorkerRounds("scrub", Cost.PER_PASS, () -> false);
    hardDisk.reportBacklog(() -> new Backlog(900_000, 1_000_000));
    workers.add(() -> List.of(hardDisk, flash));
    workers.bind(meters);
    assertThat(meters.get("ninebark.worker.backlog").gauge().value()).isEqualTo(900);
    assertThat(meters.get("ninebark.worker.late").gauge().value()).isZero();
    flash.reportBacklog(() -> new Backlog(600_000, 500_000));
    assertThat(meters.get("ninebark.worker.backlog").gauge().value()).isEqualTo(600);
    assertThat(meters.get("ninebark.worker.late").gauge().value()).isOne();
  }

  @Test
  void the_share_rises_with_the_age_and_is_at_its_maximum_before_the_work_is_late() {
    assertThat(Stream.of(0, 25, 50, 75, 900).map(age -> new Backlog(age, 100).sharePercent(10, 50)))
        .containsExactly(10, 10, 30, 50, 50);
    assertThat(Backlog.NONE.sharePercent(10, 50)).isEqualTo(10);
  }
}
