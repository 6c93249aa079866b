package ninebark.deploy.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.TestMachines;
import ninebark.deploy.fixture.TestMachines.Founder;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands for maintenance in the rarer states of a cluster, which need its inner parts. */
@Tag("gate")
class MaintenanceCommandsTest {
  @TempDir static Path folder;

  private static TestMachines machines;

  @BeforeAll
  static void found() throws Exception {
    machines = new TestMachines(folder);
    machines.found(
        List.of(
            Founder.of("g1", "gateway,index,storage"),
            Founder.of("g2", "gateway,index,storage"),
            Founder.of("g3", "gateway,index,storage"),
            Founder.of("extra1", "gateway")));
    // The replicas become voters one after the other.
    var pages = machines.pages("g3");
    Waiting.await(Duration.ofMinutes(3), () -> pages.page("/health/redundant").statusCode() == 200);
  }

  @AfterAll
  static void stop() {
    machines.close();
  }

  private static String run(int exitCode, String machine, String command) {
    var arguments = new ArrayList<>(List.of(command.split(" ", -1)));
    arguments.add("--data=" + folder.resolve(machine));
    return CommandOutput.printed(exitCode, arguments.toArray(String[]::new));
  }

  @Test
  void a_gateway_that_is_stopping_does_not_count_on_itself() {
    run(0, "g3", "node ok-to-stop g2 --wait 2m");

    var _ = machines.store("g3").admin.readiness.beginStopping();

    assertThat(run(3, "g3", "node ok-to-stop g2")).contains("the index would lose the majority");
  }

  @Test
  void the_maintenance_of_a_removed_machine_no_longer_pauses_rebalancing() throws Exception {
    var maintenance = machines.store("g1").admin.workers.maintenance;
    run(0, "g1", "node maintenance start extra1 --for 7d --force");
    machines.stop("extra1");
    assertThat(maintenance.ends()).containsOnlyKeys("extra1");

    run(0, "g1", "node remove extra1");

    maintenance.refresh();
    assertThat(maintenance.ends()).isEmpty();
  }

  @Test
  void the_end_that_a_start_promises_holds_for_all_its_machines() {
    var maintenance = machines.store("g1").admin.workers.maintenance;
    run(0, "g1", "node maintenance start g1 --for 7d --force");
    try {
      var printed = run(0, "g1", "node maintenance start g1 g2 --for 1h --force");

      assertThat(printed).contains("lasts until " + maintenance.ends().get("g2"));
    } finally {
      run(0, "g1", "node maintenance end g1 g2");
    }
  }
}
