package ninebark.deploy.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.params.provider.EnumSource.Mode.EXCLUDE;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.storagenode.fixture.PlantedBugs;
import ninebark.storagenode.fixture.Soak;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Simulates whole clusters with random clients and faults, each on one thread and decided by its
 * seed. deploy/docs/development/TEST-HARNESSES.md says how to let it run for hours, and how to
 * replay a seed.
 */
class SimulationTest {
  private static final String REPLAY =
      "./ninebark test 'SimulationTest#clusters*' -Dninebark.seed=";

  /** Set for long runs, which take new seeds. */
  private static final String LONG_RUN = "ninebark.minutes";

  /** The clusters of a run without a limit of time. */
  private static final int CLUSTER_COUNT = Integer.getInteger("ninebark.seeds", 1);

  /**
   * Time after which a long run starts new processes. The JVM keeps some threads of killed
   * processes, and with them their clusters: a few MiB for each one that was simulated.
   */
  private static final long PROCESS_MINUTES = 45;

  private static final int CLUSTERS_PER_PROCESS = 250;

  /** A seed also decides the shape of its cluster, and with it the CPU time of the simulation. */
  private static final String EQUAL_MACHINES_SEED = "14";

  private static final String CLOCKS_SEED = "37";
  private static final String SEPARATE_ROLES_SEED = "28";
  private static final String NARROW_CODE_SEED = "9";
  private static final String LARGE_SITES_SEED = "31";

  @TempDir private Path folder;

  /** Runs {@link Simulation} with these arguments, and returns its output. */
  private String simulate(String... arguments) throws IOException, InterruptedException {
    return simulate(1, arguments);
  }

  /** Runs {@link Simulation} in some processes at once, which choose different seeds. */
  private String simulate(int processCount, String... arguments)
      throws IOException, InterruptedException {
    // The optimizing compiler pays off after minutes.
    boolean isLong = Long.getLong(LONG_RUN) != null || CLUSTER_COUNT > 1;
    var compiler = isLong ? "-XX:+TieredCompilation" : "-XX:TieredStopAtLevel=1";
    // Ended clusters take more than 1 GiB after 250 seeds, and a large one needs nearly as much.
    var heap = isLong ? "-Xmx4g" : "-Xmx2g";
    var sockets = "-Djava.nio.channels.spi.SelectorProvider=" + SimulatedSockets.class.getName();
    return process()
        .run(
            processCount,
            List.of(compiler, heap, sockets),
            List.of(arguments),
            "Replay a seed with " + REPLAY + "N");
  }

  private SimulationProcess process() {
    return new SimulationProcess(folder, SimulationAgent.class, Simulation.class);
  }

  private void plant(String source, String correct, String wrong) throws IOException {
    new PlantedBugs(folder).plant(source, correct, wrong);
  }

  @Test
  void a_cluster_keeps_its_guarantees_for_some_minutes() throws IOException, InterruptedException {
    assertThat(simulate("short", EQUAL_MACHINES_SEED)).contains("EQUAL_MACHINES", "RS(3,3)");
  }

  @Test
  @Tag("soak")
  void clients_of_the_other_machines_make_progress_beside_a_sick_machine()
      throws IOException, InterruptedException {
    assertThat(simulate("sick", System.getProperty("ninebark.seed", EQUAL_MACHINES_SEED)))
        .contains("EQUAL_MACHINES");
  }

  @Test
  @Tag("soak")
  void members_with_separate_roles_keep_their_guarantees()
      throws IOException, InterruptedException {
    assertThat(simulate("short", SEPARATE_ROLES_SEED)).contains("SEPARATE_ROLES", "RS(5,4)");
  }

  @Test
  @Tag("soak")
  void two_large_sites_keep_their_guarantees() throws IOException, InterruptedException {
    simulate("short", LARGE_SITES_SEED);
  }

  @Test
  @Tag("soak")
  void a_destroyed_az_is_repaired_and_replaced() throws IOException, InterruptedException {
    simulate("az", System.getProperty("ninebark.seed", NARROW_CODE_SEED));
  }

  @Test
  @Tag("gate")
  void clocks_that_err_by_years_delete_nothing_early_and_stop_no_rule()
      throws IOException, InterruptedException {
    var seed = System.getProperty("ninebark.seed", CLOCKS_SEED);
    var output = simulate("clocks", seed);
    if (seed.equals(CLOCKS_SEED)) {
      assertThat(output).contains("SEPARATE_ROLES", "RS(5,4)");
    }
  }

  @Test
  @Tag("soak")
  void a_time_that_jumps_with_the_clocks_is_found() throws IOException {
    plant(
        "metadata/src/main/java/ninebark/metadata/StoreTime.java",
        "Math.min(steadyMillis, wallMillis)",
        "wallMillis");
    assertThatThrownBy(() -> simulate("clocks", CLOCKS_SEED))
        .hasMessageContaining("was deleted before its time");
  }

  @Test
  @Tag("gate")
  void the_same_seed_gives_the_same_history() throws IOException, InterruptedException {
    simulate("repeat", Soak.choose(EQUAL_MACHINES_SEED, LARGE_SITES_SEED));
  }

  @Test
  @Tag("gate")
  void threads_that_wait_for_a_monitor_continue_at_fixed_times()
      throws IOException, InterruptedException {
    simulate("monitors");
  }

  @Test
  @Tag("gate")
  void time_passes_for_an_event_loop_that_polls() throws IOException, InterruptedException {
    simulate("poll");
  }

  @Test
  @Tag("soak")
  void an_acknowledged_entry_that_a_replica_lacks_is_found()
      throws IOException, InterruptedException {
    simulate("find", ReplicatedLog.Fault.FREQUENT_EARLY_ACKNOWLEDGEMENT.name());
  }

  @ParameterizedTest
  @Tag("soak")
  @EnumSource(value = ReplicatedLog.Fault.class, mode = EXCLUDE, names = "NONE")
  void each_broken_promise_of_the_log_is_found(ReplicatedLog.Fault fault)
      throws IOException, InterruptedException {
    simulate("find", fault.name());
  }

  @ParameterizedTest
  @Tag("gate")
  @EnumSource(PlantedBug.class)
  void a_bug_can_still_be_planted(PlantedBug bug) throws IOException {
    plant(bug.source, bug.correct, bug.wrong);
  }

  @ParameterizedTest
  @Tag("soak")
  @EnumSource(PlantedBug.class)
  void a_bug_of_each_part_is_found(PlantedBug bug) throws IOException, InterruptedException {
    plant(bug.source, bug.correct, bug.wrong);
    System.out.println("planted " + bug);
    simulate("find", ReplicatedLog.Fault.NONE.name());
  }

  @Test
  @Tag("soak")
  void clusters_keep_their_guarantees() throws IOException, InterruptedException {
    var seed = Optional.ofNullable(Long.getLong("ninebark.seed"));
    var parts = new ArrayList<Executable>();
    if (seed.isPresent()) {
      simulate("replay", seed.get().toString());
    } else if (Long.getLong(LONG_RUN) == null) {
      for (int left = CLUSTER_COUNT; left > 0; left -= CLUSTERS_PER_PROCESS) {
        var count = Integer.toString(Math.min(left, CLUSTERS_PER_PROCESS));
        var first = Long.toString(Soak.choose((long) left, System.nanoTime()));
        parts.add(() -> simulate("count", count, first));
      }
    } else {
      for (long left = Long.getLong(LONG_RUN); left > 0; left -= PROCESS_MINUTES) {
        var seconds = Long.toString(60 * Math.min(left, PROCESS_MINUTES));
        parts.add(() -> simulate(2, "run", seconds));
      }
    }
    assertAll(parts);
  }
}
