package ninebark.deploy.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import ninebark.storagenode.fixture.PlantedBugs;
import ninebark.storagenode.fixture.Seeds;
import ninebark.storagenode.fixture.Soak;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the {@link FleetModel}, and shows that it finds the planner's bugs of release 0.4.0. */
@Tag("gate")
class FleetModelTest {
  private static final int GATE_SEED_COUNT = 6;
  private static final int STEP_COUNT = 12;
  private static final int GATE_MACHINES = 24;

  private enum Bug {
    A_REMOVAL_CHOOSES_OTHER_CODES(
        "planner/StorePlanner",
        "if (isNearlyEmpty(stored) && isRebuilt(before, changed)) {",
        "if ((isNearlyEmpty(stored) || !changed.failed().isEmpty()) && isRebuilt(before, changed)) {",
        "rule 1: the codes after a removal"),
    A_MOVE_MUST_GAIN_A_MACHINE_BY_ITSELF(
        "placement/GroupSpread",
        "goal.gap(forPlacement(map, places))",
        "0",
        "rule 2: as much as a founded cluster, machines"),
    AN_EMPTY_STORE_KEEPS_THE_CODES_OF_AN_EARLIER_JOIN(
        "planner/StorePlanner",
        "if (isNearlyEmpty(stored) && isRebuilt(before, changed)) {",
        "if (isNearlyEmpty(stored) && isRebuilt(before, changed) && before.epoch() < 3) {",
        "rule 1: the codes of an empty store"),
    THE_SPREAD_IGNORES_SIZES(
        "placement/SpreadGoals",
        "(long) (FREE_SHARE * (double) mostBytes)",
        "1",
        "rule 3: space after a join");

    private final String source;
    private final String fixed;
    private final String wrong;
    private final String symptom;

    Bug(String type, String fixed, String wrong, String symptom) {
      this.source = "storage-node/src/main/java/ninebark/storagenode/" + type + ".java";
      this.fixed = fixed;
      this.wrong = wrong;
      this.symptom = symptom;
    }
  }

  @Test
  void years_of_changes_keep_the_four_rules() throws Exception {
    FleetModel.run(
        Seeds.choose(),
        Integer.getInteger("ninebark.seeds", Soak.choose(GATE_SEED_COUNT, 20)),
        Soak.choose(STEP_COUNT, 2 * STEP_COUNT),
        Soak.choose(GATE_MACHINES, 100));
  }

  @ParameterizedTest
  @EnumSource
  void a_bug_can_still_be_planted(Bug bug) {
    assertThat(Path.of("..", bug.source)).content().contains(bug.fixed);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("soak")
  void a_bug_of_the_previous_release_is_found_again(Bug bug, @TempDir Path folder)
      throws Exception {
    var planted = new PlantedBugs(folder);
    planted.plant(bug.source, bug.fixed, bug.wrong);
    try (var loader = planted.loader()) {
      var run =
          loader
              .loadClass(FleetModel.class.getName())
              .getMethod("run", long.class, int.class, int.class, int.class);
      assertThatThrownBy(() -> run.invoke(null, 0L, 20, STEP_COUNT, GATE_MACHINES))
          .cause()
          .hasMessageContaining(bug.symptom);
    }
  }
}
