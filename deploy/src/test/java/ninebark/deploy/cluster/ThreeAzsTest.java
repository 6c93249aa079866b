package ninebark.deploy.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import ninebark.deploy.admin.status.StatusCommand;
import ninebark.deploy.drives.CountedDrivesTest;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.BrowserPage;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestMachines;
import ninebark.deploy.process.Store;
import ninebark.deploy.setup.config.HostPort;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/** Three machines, of which one is destroyed, as an operator sees it. */
@Tag("soak")
class ThreeAzsTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final byte[] BODY = Bodies.of(1, 1 << 20);

  @TempDir Path folder;
  private TestMachines machines;

  @AfterEach
  void stop() {
    machines.close();
  }

  private static S3Client client(Store gateway) {
    return StoreProcess.client(URI.create("http://" + HostPort.format(gateway.address())));
  }

  /** Waits until the output of {@code status} matches, and returns it. */
  private static String awaitStatus(Store gateway, String pattern) throws Exception {
    var arguments = List.of("--details", "--admin", HostPort.format(gateway.adminAddress()));
    var last = new String[1];
    try {
      Await.await(
          TIMEOUT,
          () -> {
            last[0] = CommandOutput.withExitCode(new StatusCommand(), arguments);
            return last[0].matches("(?s).*" + pattern + ".*");
          });
    } finally {
      System.out.println(last[0]);
    }
    return last[0];
  }

  /** Forms the cluster, and returns its gateway. */
  private Store start() throws Exception {
    machines = new TestMachines(folder);
    machines.configure("gateway-1", "stripes: {cache: {memory-bytes: 0}}\n");
    var founders = new ArrayList<>(List.of(TestMachines.Founder.of("gateway-1", "gateway,index")));
    for (int az = 1; az <= 3; az++) {
      founders.add(TestMachines.Founder.of("node-" + az, "storage"));
      machines.configure("node-" + az, "cluster: {disk-count: %d}\n".formatted(az == 3 ? 3 : 5));
    }
    machines.found(founders);
    for (var name : List.of("node-1", "node-2", "node-3")) {
      machines.stop(name);
      CountedDrivesTest.declare(folder.resolve(name), 5);
      machines.start(name, Map.of());
    }
    awaitStatus(machines.store("gateway-1"), "4 of 4 +work.*13 disks on 13 physical drives");
    return machines.store("gateway-1");
  }

  @Test
  void the_console_shows_both_figures_of_nines_and_blames_no_drive_of_an_offline_az()
      throws Exception {

    try (var page = BrowserPage.open(folder.resolve("profile"));
        var gateway = start()) {
      var admin = HostPort.format(gateway.adminAddress());
      awaitStatus(gateway, "nines against failing drives, [0-9.]+ if AZs can be destroyed");
      page.logIn(URI.create("http://" + admin), StoreProcess.ACCESS_KEY, StoreProcess.SECRET_KEY);
      assertThat(
              page.run("return (await find('p', 'These nines count failing drives')).textContent")
                  .stringValue())
          .containsPattern("can be destroyed too, STANDARD has \\d+\\.\\d");
      assertThat(
              page.run("return (await find('table', 'when healthy and full')).innerText")
                  .stringValue())
          .containsPattern("any 4\\s+\\d+\\.\\d");

      machines.stop("node-3");
      awaitStatus(gateway, "machine node-3 is offline");
      var shown =
          page.run(
                  """
                  location.hash = '#/cluster';
                  await find('.zone', 'the whole zone is offline');
                  await click('.disk', 'unreachable');
                  await find('dialog', 'there is no need to replace this drive');
                  return document.querySelector('main').textContent;
                  """)
              .stringValue();

      assertThat(shown)
          .containsOnlyOnce("machine node-3 is offline")
          .containsOnlyOnce("the whole zone is offline")
          .doesNotContainPattern(
              "Replace(?! it by a machine with all roles)|ninebark disk replace");
    }
  }

  @Test
  void the_data_of_a_destroyed_machine_is_repaired_on_the_others_once_it_is_given_up()
      throws Exception {

    try (var gateway = start();
        var s3 = client(gateway)) {
      s3.createBucket(r -> r.bucket("kept"));
      s3.putObject(r -> r.bucket("kept").key("a"), RequestBody.fromBytes(BODY));
      assertThat(awaitStatus(gateway, "nines against failing drives"))
          .contains("RS(5,4)", "1 AZ and 1 drive");
      assertThat(
              CommandOutput.printed(
                  0, "durability", "--live", "--admin", HostPort.format(gateway.adminAddress())))
          .containsPattern("nines +when full +nines with AZ loss +goal")
          .containsPattern("RS\\(5,4\\)( +\\d+\\.\\d){4}");

      machines.stop("node-3");
      assertThat(awaitStatus(gateway, "machine node-3 is offline"))
          .contains("their data is not repaired elsewhere")
          .doesNotContain("replace the", "ninebark disk");
      CommandOutput.printed(
          0, "node", "fail", "node-3", "--admin", HostPort.format(gateway.adminAddress()));
      awaitStatus(
          gateway, "AZ az-3 has failed; the other AZs have taken over.*RS\\(5,4\\) +4 of 4");
    }
    machines.start("gateway-1", Map.of());
    try (var gateway = machines.store("gateway-1");
        var s3 = client(gateway)) {
      awaitStatus(gateway, "all +RS\\(5,4\\) +4 of 4 +work");

      assertThat(s3.getObjectAsBytes(r -> r.bucket("kept").key("a")).asByteArray()).isEqualTo(BODY);
    }
  }
}
