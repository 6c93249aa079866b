package ninebark.deploy.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.deploy.TopCommands;
import ninebark.deploy.fixture.AdminPages;
import ninebark.deploy.fixture.TestMachines;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;

/**
 * Counts the writes and messages of a cluster without clients, which has members of each kind and a
 * split index. It runs in real time, so snapshots are due much more often than usual.
 */
@Tag("soak")
class IdleClusterTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final Duration OBSERVED = Activity.PEER_INTERVAL;
  private static final List<TestMachines.Founder> MEMBERS =
      List.of(
          TestMachines.Founder.of("m1", "all"),
          TestMachines.Founder.of("m2", "all"),
          TestMachines.Founder.of("i3", "index"),
          TestMachines.Founder.of("s3", "storage"),
          TestMachines.Founder.of("g3", "gateway"));

  /** Four members have two connections to each of three nodes, and poll each at most twice. */
  private static final int MAX_NODE_REQUESTS = 4 * 2 * 3 * 2;

  /**
   * The members read the store's time and the manifests of snapshots, and the scrapes of this test
   * renew their status.
   */
  private static final int MAX_QUERIES = 240;

  @TempDir Path folder;

  @Test
  void an_idle_cluster_writes_nothing_and_replaces_a_gateway_that_stops() throws Exception {
    try (var machines = new TestMachines(folder)) {
      MEMBERS.forEach(one ->
          machines.configure(
              one.name(),
              "disk: {sleep: true}\nsnapshots: {interval: 10 s}\nscrub: {start-delay: 0 s}\n"));
      machines.found(MEMBERS);
      var text = "x".repeat(100_000);
      try (var s3 = machines.client("g3")) {
        s3.createBucket(r -> r.bucket("kept"));
        s3.putObject(r -> r.bucket("kept").key("a"), RequestBody.fromString(text));
      }
      Waiting.await(
          TIMEOUT,
          () -> TopCommands.run("index", "split", "kept/a", "--data=" + folder.resolve("m1")) == 0);

      // Work that the start has left may interrupt the first idle period.
      var findings = new ArrayList<List<String>>();
      var _ =
          Waiting.awaitValue(
              TIMEOUT,
              () -> "a silent idle period; found " + findings.stream().distinct().toList(),
              () -> {
                findings.add(observe(machines));

                return Optional.of(findings.getLast()).filter(List::isEmpty);
              });

      var gateways = new ArrayList<>(List.of("m1", "m2", "g3"));
      var leaders = gateways.stream().filter(name -> leads(machines, name)).toList();
      assertThat(leaders).hasSize(1);
      machines.stop(leaders.getFirst());
      gateways.removeAll(leaders);
      Waiting.await(TIMEOUT, () -> gateways.stream().anyMatch(name -> leads(machines, name)));
      try (var s3 = machines.client(gateways.getLast())) {
        assertThat(s3.getObjectAsBytes(r -> r.bucket("kept").key("a")).asUtf8String())
            .isEqualTo(text);
      }
    }
  }

  /** Returns what the members do that they should not do while idle. */
  private List<String> observe(TestMachines machines) throws IOException {
    Pace.pause(Duration.ofSeconds(5));
    double idleCount = sum(machines, "ninebark_resting");
    if (idleCount < MEMBERS.size()) {
      return List.of("only " + idleCount + " members are idle");
    }
    long beganMillis = System.currentTimeMillis();
    double requests = sum(machines, "ninebark_node_requests_total");
    double queries = sum(machines, "ninebark_index_query_seconds_count");
    assertThat(List.of(requests, queries)).allMatch(count -> count > 0);
    Pace.pause(OBSERVED);
    requests = sum(machines, "ninebark_node_requests_total") - requests;
    queries = sum(machines, "ninebark_index_query_seconds_count") - queries;

    var found = new ArrayList<String>();
    if (requests > MAX_NODE_REQUESTS || queries > MAX_QUERIES) {
      found.add(requests + " requests to nodes, and " + queries + " queries");
    }
    try (var files =
        Files.find(
            folder,
            Integer.MAX_VALUE,
            (_, file) -> file.lastModifiedTime().toMillis() > beganMillis)) {
      files.limit(10).forEach(file -> found.add(folder.relativize(file) + " was written"));
    } catch (UncheckedIOException deleted) {
      found.add(deleted.getMessage());
    }
    return found;
  }

  private static boolean leads(TestMachines machines, String name) {
    return metric(machines, name, "ninebark_background_leader") > 0;
  }

  private static double sum(TestMachines machines, String metric) {
    return MEMBERS.stream().mapToDouble(one -> metric(machines, one.name(), metric)).sum();
  }

  private static double metric(TestMachines machines, String name, String metric) {
    try {
      return AdminPages.sum(machines.pages(name).page("/metrics").body(), metric);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
