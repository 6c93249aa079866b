package ninebark.deploy.simulation.consensus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import ninebark.deploy.simulation.SimulationProcess;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.fixture.PlantedBugs;
import ninebark.storagenode.fixture.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Explores schedules of real replicas; see metadata/CONSENSUS.md. */
class ExplorerTest {
  private static final long SAMPLE_SEEDS = 44;
  private static final long FIRST_WITHOUT_OPENING = 12;
  private static final long SOAK_SEEDS = 2000;
  private static final long UNLIMITED = Integer.MAX_VALUE;

  /** A JVM keeps about 2 MB of each schedule, whose killed threads never end. */
  private static final long SEEDS_PER_PROCESS = 500;

  @TempDir private Path folder;

  private SimulationProcess process() {
    return new SimulationProcess(folder, ExplorerAgent.class, Explorer.class);
  }

  private void explore(long first, long last, long seconds)
      throws IOException, InterruptedException {
    var deadline = Deadline.after(Duration.ofSeconds(seconds));
    for (long from = first; from <= last && !deadline.left().isZero(); from += SEEDS_PER_PROCESS) {
      exploreInOneProcess(
          from, Math.min(last, from + SEEDS_PER_PROCESS - 1), deadline.left().toSeconds() + 1);
    }
  }

  private void exploreInOneProcess(long first, long last, long seconds)
      throws IOException, InterruptedException {
    // The new process can access files only within a schedule, so it cannot remove the old ones.
    Folders.delete(folder.resolve("machines"));
    var options =
        List.of(
            "--add-opens=java.base/java.io=ALL-UNNAMED",
            first == last ? "-XX:+StackTraceInThrowable" : "-XX:-StackTraceInThrowable",
            last - first < SAMPLE_SEEDS ? "-XX:TieredStopAtLevel=1" : "-XX:+TieredCompilation");
    var arguments =
        Stream.<Object>of(folder.resolve("machines"), first, last, seconds, 1)
            .map(String::valueOf)
            .toList();
    process().run(1, options, arguments, "");
  }

  /** The result does not depend on the machine's speed, because the time is simulated. */
  @Test
  @Tag("gate")
  void a_sample_of_schedules_has_no_finding_and_can_be_repeated()
      throws IOException, InterruptedException {
    explore(1, SAMPLE_SEEDS, UNLIMITED);
  }

  @Test
  @Tag("soak")
  void chosen_schedules_have_no_finding() throws IOException, InterruptedException {
    var seed = Optional.ofNullable(Long.getLong("ninebark.seed"));
    var minutes = Optional.ofNullable(Long.getLong("ninebark.minutes"));
    long first = Seeds.choose(1);
    long count = Long.getLong("ninebark.seeds", seed.isPresent() ? 1 : SOAK_SEEDS);
    explore(
        first,
        minutes.isPresent() ? first + UNLIMITED : first + count - 1,
        minutes.map(length -> 60 * length).orElse(UNLIMITED));
  }

  @ParameterizedTest
  @EnumSource
  void a_correction_can_still_be_turned_off(Correction correction) {
    for (var edit : correction.edits) {
      assertThat(Path.of("..", edit.source())).content().contains(edit.on());
    }
  }

  /** Prints the first seed that notices each missing correction, or the one of the property. */
  @Test
  @Tag("soak")
  void missing_corrections_are_noticed() throws IOException {
    for (var name : System.getProperty("ninebark.off", "REPLACED_ENTRIES").split(",", -1)) {
      var correction = Correction.valueOf(name);
      Folders.delete(folder.resolve("ninebark"));
      for (var edit : correction.edits) {
        new PlantedBugs(folder).plant(edit.source(), edit.on(), edit.off());
      }
      System.out.println("without " + correction);
      assertThatThrownBy(() -> explore(FIRST_WITHOUT_OPENING, SOAK_SEEDS, UNLIMITED))
          .hasMessageContaining("Replay:");
    }
  }
}
