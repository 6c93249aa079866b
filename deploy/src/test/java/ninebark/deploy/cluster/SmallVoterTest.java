package ninebark.deploy.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.Owner;
import ninebark.deploy.fixture.TestMachines;
import ninebark.storagenode.file.Hardware;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows "Two machines and a small third voter" in GROW.md. */
@Tag("gate")
class SmallVoterTest {
  @TempDir Path folder;

  @Test
  void reads_and_writes_go_on_without_any_one_of_two_machines_and_their_voter() throws Exception {
    try (var machines = new TestMachines(folder)) {
      equip(machines, "a");
      equip(machines, "b");
      machines.start("a", Map.of());
      Owner.upload(machines.client("a"), "before");
      machines.joinSecond();
      machines.join("voter", machines.invite("a", "--roles=index"));
      awaitRedundancy(machines, "a");
      assertThat(CommandOutput.printed(0, "status", "--data=" + folder.resolve("a")))
          .contains("any one machine may fail");
      assertThat(machines.membership("voter").disks()).isEmpty();

      var buckets = new ArrayList<>(List.of("before"));
      for (var lost : List.of("voter", "a", "b")) {
        var left = lost.equals("a") ? "b" : "a";
        machines.stop(lost);
        buckets.add("without-" + lost);
        Owner.upload(machines.client(left), buckets.getLast());
        Owner.verify(machines.client(left), buckets.toArray(String[]::new));
        var pages = machines.pages(left);
        Await.await(Owner.TIMEOUT, () -> pages.page("/health/redundant").statusCode() == 503);
        if (!lost.equals("b")) {
          machines.start(lost, Map.of());
          awaitRedundancy(machines, left);
        }
      }
    }
  }

  private void equip(TestMachines machines, String name) throws Exception {
    var drives = new ArrayList<Path>();
    for (int number = 1; number <= 3; number++) {
      drives.add(Files.createDirectory(folder.resolve(name + number)));
      Files.writeString(drives.getLast().resolve(Hardware.DECLARATION), "name " + name + number);
    }
    machines.configure(name, Owner.QUICK_ERASURE + "disks: " + drives + "\n");
  }

  private static void awaitRedundancy(TestMachines machines, String gateway) throws Exception {
    var pages = machines.pages(gateway);
    new Owner(pages).await("any one machine may fail");
    Await.await(Owner.TIMEOUT, () -> pages.page("/health/redundant").statusCode() == 200);
  }
}
