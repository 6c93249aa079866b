package ninebark.deploy.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import ninebark.deploy.admin.node.NodeCommand;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.SteadyClient;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestMachines;
import ninebark.deploy.membership.ClusterIdentity;
import ninebark.deploy.membership.JoinOptions;
import ninebark.deploy.setup.config.HostPort;
import ninebark.deploy.status.Finding;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.metadata.Query;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;

/**
 * Stops machines of a cluster with three AZs for maintenance, while a client without retries works.
 * Without the maintenance, an offline machine would be rebuilt after one second.
 */
@Tag("gate")
class MaintenanceTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  /** The cluster gives a disk up within two updates of its failover after the grace time. */
  private static final Duration ABSENCE = Duration.ofSeconds(8);

  private static final String SETTINGS = "repair: {grace: 1 s}\ncluster: {disk-count: 2%s}\n";

  @TempDir Path folder;

  private TestMachines machines;
  private final Set<String> alerting = ConcurrentHashMap.newKeySet();
  private final Set<String> rebuilt = ConcurrentHashMap.newKeySet();
  private volatile boolean isOver;

  @Test
  void an_az_returns_without_a_failed_request_an_alert_or_a_rebuilt_disk() throws Exception {
    try (var all = new TestMachines(folder);
        var threads = Executors.newCachedThreadPool()) {
      machines = all;
      found();
      var client = threads.submit(this::load);
      var watcher = threads.submit(this::watch);
      try {
        stopAz();
        stopRack();
      } finally {
        isOver = true;
      }
      assertThat(client.get()).as("requests").isGreaterThan(20);
      assertThat(watcher.get()).as("looks at the status").isGreaterThan(10);
      assertThat(alerting).as("findings that lead to alerts").isEmpty();
      assertThat(rebuilt).as("disks that were given up").isEmpty();

      // The same absence is reported and repaired as soon as its maintenance is over.
      assertThat(run(0, "g1", "node maintenance end s2")).contains("Still offline");
      Waiting.await(TIMEOUT, () -> look() && !rebuilt.isEmpty() && !alerting.isEmpty());
    }
  }

  private void found() throws Exception {
    var founders = new ArrayList<TestMachines.Founder>();
    for (var name : List.of("g1", "g2", "g3", "s1", "s2", "s3")) {
      founders.add(
          TestMachines.Founder.of(
              name, name.startsWith("g") ? "gateway,index,storage" : "storage"));
      machines.configure(
          name,
          SETTINGS.formatted(
              name.equals("s2") ? ", rack: top" : name.equals("g1") ? ", rack: first" : ""));
    }
    machines.found(founders);
    awaitOk();
    assertThat(run(0, "g1", "node list")).containsPattern("s2 +az-2 +top");
    assertThat(run(0, "s1", "status")).contains("all 6 machines are online");
    assertThat(run(0, "s1", "node ok-to-stop --wait 2m")).startsWith("OK: machine s1 may");
    run(1, "s1", "node maintenance start --for 1h");
    assertThat(run(3, "g1", "node ok-to-stop g1 g2")).contains("the index would lose the majority");
  }

  private void stopAz() throws Exception {
    assertThat(run(0, "g1", "node ok-to-stop --az az-3 --wait 2m")).startsWith("OK: AZ az-3 may");
    run(0, "g2", "node maintenance start --az az-3 --for 1h");
    assertThat(run(3, "g1", "node ok-to-stop --az az-2")).contains("in maintenance: g3, s3");
    run(1, "g1", "node maintenance start --az az-2 --for 1h");
    var removal = List.of("remove", "g2", "--data=" + folder.resolve("g1"));
    assertThat(CommandOutput.withExitCode(new NodeCommand(), removal))
        .startsWith("1 ")
        .contains("after the maintenance of g3, s3");
    assertThat(refusalToReplaceDiskOf("s2")).contains("after the maintenance of g3, s3");
    assertThat(refusalToReplaceDiskOf("s3")).doesNotContain("maintenance");
    machines.stop("g3");
    machines.stop("s3");
    Pace.pause(ABSENCE);
    assertThat(run(3, "g1", "status")).contains("maintenance of AZ az-3", "2 machines offline");
    assertThat(machines.pages("g1").metric("ninebark_status_maintenance")).isEqualTo(2);
    // The disks of these machines must get their new racks in the cluster map.
    machines.startTogether(
        Map.of(
            "g3",
            Map.of(JoinOptions.RACK_VARIABLE, "last"),
            "s3",
            Map.of(JoinOptions.RACK_VARIABLE, "top")));
    awaitOk();
    assertThat(run(0, "g3", "node maintenance end --az az-3")).doesNotContain("Still offline");
    Waiting.awaitAsserted(
        TIMEOUT,
        () ->
            assertThat(racksInMap())
                .containsEntry("s2", "top")
                .containsEntry("s3", "top")
                .containsEntry("s1", "s1")
                .containsEntry("g1", "first")
                .containsEntry("g3", "last"));
  }

  private String refusalToReplaceDiskOf(String machine) throws IOException {
    return machines.pages("g1").json("/disks/refusals?node=" + machine).path("replace").toString();
  }

  private void stopRack() {
    run(1, "g1", "node ok-to-stop --rack top");
    run(0, "g1", "node ok-to-stop --rack top --az az-2 --wait 2m");
    run(0, "g1", "node maintenance start --rack top --az az-2 --for 1h");
    machines.stop("s2");
    Pace.pause(ABSENCE);
  }

  private Map<String, String> racksInMap() throws IOException {
    var racks = new HashMap<String, String>();
    var identity = ClusterIdentity.read(folder.resolve("g1"));
    try (identity;
        var index = identity.replicas().index(Optional.empty(), new SimpleMeterRegistry())) {
      index
          .query(new Query.ReadClusterMap())
          .orElseThrow()
          .disks()
          .forEach(disk -> racks.put(disk.node(), disk.rack()));
    }
    return racks;
  }

  private void awaitOk() throws IOException {
    for (var name : List.of("g1", "g2", "g3")) {
      Waiting.awaitAsserted(
          TIMEOUT,
          () -> {
            Pace.pause(Duration.ofMillis(300));
            var status = machines.pages(name).json("/status");
            assertThat(status.get("headline").asString()).startsWith("OK");
            assertThat(status.get("findings").toString()).contains("all 6 machines are online");
          });
    }
  }

  private String run(int exitCode, String machine, String command) {
    var arguments = new ArrayList<>(List.of(command.split(" ", -1)));
    arguments.add("--data=" + folder.resolve(machine));
    return CommandOutput.printed(exitCode, arguments.toArray(String[]::new));
  }

  private int load() throws IOException {
    var endpoint = URI.create("http://" + HostPort.format(machines.store("g1").address()));
    try (var s3 =
        StoreProcess.builder(endpoint, TIMEOUT)
            .overrideConfiguration(more -> more.retryStrategy(AwsRetryStrategy.doNotRetry()))
            .build()) {
      s3.createBucket(r -> r.bucket("steady"));
      var client = new SteadyClient(s3, "steady", 1);
      int count = 0;
      for (; !isOver; count++) {
        client.step();
        Pace.pause(Duration.ofMillis(200));
      }
      client.verifyAll(s3);
      return count;
    }
  }

  private int watch() throws IOException {
    int count = 0;
    for (; !isOver && look(); count++) {}
    return count;
  }

  /** Notes the findings that would be sent after their delay, and the disks that have failed. */
  private boolean look() throws IOException {
    Pace.pause(Duration.ofMillis(500));
    var alertable =
        Set.of(Finding.Category.DRIVE, Finding.Category.MACHINE, Finding.Category.SYMPTOM);
    for (var one : machines.pages("g1").json("/status").get("findings")) {
      var finding = AdminJson.read(one.toString(), Finding.class);
      if (alertable.contains(finding.category()) || finding.level() == Finding.Level.CRITICAL) {
        alerting.add(finding.what());
      }
    }
    for (var disk : machines.pages("g1").json("/disks").get("disks")) {
      if (disk.get("failed").asBoolean()) {
        rebuilt.add(disk.get("disk").asString());
      }
    }
    return true;
  }
}
