package ninebark.deploy.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import ninebark.metadata.Command;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.raft.Features;
import ninebark.storagenode.text.Phrase;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LeaderWarningTest {
  private static final Finding LATE = FindingText.SCRUB_LATE.with("20 d");

  private final MemoryIndex index = new MemoryIndex(Instant::now);
  private String leader = "a";
  private List<Finding> ofA = List.of();
  private final LeaderWarning a =
      new LeaderWarning(index, "a", () -> leader.equals("a"), () -> ofA);
  private final LeaderWarning b = new LeaderWarning(index, "b", () -> leader.equals("b"), List::of);

  @BeforeEach
  void finishUpgrade() throws IOException {
    index.submit(new Command.RaiseFeatureLevel(Features.LEVEL));
  }

  @AfterEach
  void stop() {
    a.close();
    b.close();
  }

  private void run(int roundCount) throws IOException {
    for (int round = 0; round < roundCount; round++) {
      var _ = a.run();
      var _ = b.run();
    }
  }

  @Test
  void another_gateway_warns_for_as_long_as_the_work_of_the_leader_is_late() throws Exception {
    ofA = List.of(LATE);
    run(LeaderWarning.ROUNDS_UNTIL_SHARED);

    var finding = b.finding().orElseThrow();
    assertThat(finding.level()).isEqualTo(Finding.Level.WARNING);
    assertThat(finding.remedy()).contains("'ninebark status' on a");
    assertThat(a.finding()).isEmpty();

    ofA = List.of();
    run(1);
    assertThat(b.finding()).isEmpty();
  }

  @Test
  void failing_notifications_and_inventories_are_shared_too() throws Exception {
    for (var failure :
        List.of(
            FindingText.NOTIFICATIONS_FAIL.with("bucket photos", "hook", "5 min", "refused", ""),
            FindingText.DELIVERY_REFUSED.with(Phrase.of("inventory", "it is refused"), ""))) {
      ofA = List.of(failure);
      run(LeaderWarning.ROUNDS_UNTIL_SHARED);
      assertThat(b.finding()).as(failure.kind()).isPresent();
    }
  }

  @Test
  void short_repairs_and_findings_that_each_gateway_has_itself_are_not_shared() throws Exception {
    for (int repair = 0; repair < 2; repair++) {
      ofA = List.of(FindingText.SHARDS_MISSING.with("4 stripes miss"));
      run(LeaderWarning.ROUNDS_UNTIL_SHARED - 1);
      assertThat(b.finding()).isEmpty();

      ofA = List.of(FindingText.INDEX_OFFLINE.with("no leader"));
      run(LeaderWarning.ROUNDS_UNTIL_SHARED);
      assertThat(b.finding()).isEmpty();
    }
  }

  @Test
  void a_new_leader_removes_the_warning_of_the_earlier_one() throws Exception {
    ofA = List.of(LATE);
    run(LeaderWarning.ROUNDS_UNTIL_SHARED);

    leader = "b";
    run(1);
    assertThat(b.finding()).isEmpty();

    leader = "c";
    run(1);
    assertThat(b.finding()).isEmpty();
  }
}
