package ninebark.deploy.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.stream.Stream;
import ninebark.deploy.fixture.AdminPages;
import ninebark.deploy.fixture.ClientTools;
import ninebark.deploy.fixture.SteadyClient;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestMachines;
import ninebark.deploy.setup.config.HostPort;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;

/** Restarts three machines in turn behind the real HAProxy, with the configuration of GROW.md. */
@Tag("soak")
class RollingRestartTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final List<String> NAMES = List.of("nas-1", "nas-2", "nas-3");

  @TempDir Path folder;
  private final LongAccumulator slowestNanos = new LongAccumulator(Math::max, 0);
  private volatile boolean isOver;

  @Test
  void clients_without_retries_see_no_error() throws Exception {
    ClientTools.require(
        "haproxy",
        Stream.of(System.getenv("PATH").split(":", -1))
            .anyMatch(programs -> Files.isExecutable(Path.of(programs, "haproxy"))));
    try (var machines = new TestMachines(folder);
        var threads = Executors.newCachedThreadPool()) {
      for (var name : NAMES) {
        machines.configure(
            name,
            "listen: %s\nadmin: %s\n".formatted(machines.nextAddress(), machines.nextAddress()));
      }
      machines.found(
          NAMES.stream()
              .map(name -> TestMachines.Founder.of(name, "gateway,index,storage"))
              .toList());
      awaitRedundancy(machines);
      try (var s3 = machines.client("nas-1")) {
        s3.createBucket(r -> r.bucket("steady"));
      }
      var address = machines.nextAddress();
      var proxy = startProxy(machines, address);
      var clients = new ArrayList<Future<Integer>>();
      try {
        Pace.pause(Duration.ofSeconds(3));
        List.of(1, 2, 3)
            .forEach(number -> clients.add(threads.submit(() -> load(address, number))));
        for (var name : NAMES) {
          Pace.pause(Duration.ofSeconds(5));
          machines.stop(name);
          machines.start(name, Map.of());
          awaitRedundancy(machines);
        }
        isOver = true;
        for (var client : clients) {
          assertThat(client.get()).as("requests").isGreaterThan(100);
        }
      } finally {
        isOver = true;
        proxy.destroyForcibly().waitFor();
      }
      System.out.println("slowest request: " + Duration.ofNanos(slowestNanos.get()));
      // HAProxy has heard of each stop from the machine, and not from a refused connection.
      assertThat(Files.readAllLines(folder.resolve("proxy.log")))
          .filteredOn(line -> line.contains("Server ninebark/") && line.contains("is DOWN"))
          .hasSameSizeAs(NAMES)
          .allMatch(line -> line.contains("code: 503"));
      assertAnswersWithoutMajority(machines);
    }
  }

  private static void assertAnswersWithoutMajority(TestMachines machines) throws Exception {
    machines.stop("nas-2");
    machines.stop("nas-3");
    var usual = machines.pages("nas-1");
    var pages = new AdminPages(usual.admin(), Duration.ofSeconds(6), usual.data(), usual.root());
    Waiting.awaitAsserted(
        Duration.ofSeconds(20),
        () -> {
          assertThat(pages.json("/status").get("findings").toString())
              .contains("the index does not respond", "machine nas-2 is offline");
          assertThat(pages.page("/health/ready").body()).contains("no write of this machine");
        });
  }

  private Process startProxy(TestMachines machines, String address) throws IOException {
    var page = Files.readString(Path.of("docs/operations/GROW.md"));
    var config =
        page.split("```haproxy\n", 2)[1].split("```", 2)[0].replace(
            "bind :9000", "bind " + address);
    for (var name : NAMES) {
      var store = machines.store(name);
      config =
          config.replaceAll(
              name + " \\S+:9000 check port 9001",
              "%s %s check port %d"
                  .formatted(
                      name, HostPort.format(store.address()), store.adminAddress().getPort()));
    }
    assertThat(config).doesNotContain(":9000");
    var file = Files.writeString(folder.resolve("haproxy.cfg"), config);
    return new ProcessBuilder("haproxy", "-db", "-f", file.toString())
        .redirectErrorStream(true)
        .redirectOutput(folder.resolve("proxy.log").toFile())
        .start();
  }

  private int load(String address, int number) throws IOException {
    try (var s3 =
        StoreProcess.builder(URI.create("http://" + address), TIMEOUT)
            .overrideConfiguration(more -> more.retryStrategy(AwsRetryStrategy.doNotRetry()))
            .build()) {
      var client = new SteadyClient(s3, "steady", number);
      int count = 0;
      for (; !isOver; count++) {
        long began = System.nanoTime();
        client.step();
        slowestNanos.accumulate(System.nanoTime() - began);
        Pace.pause(Duration.ofMillis(50));
      }
      client.verifyAll(s3);
      return count;
    }
  }

  private static void awaitRedundancy(TestMachines machines) throws IOException {
    for (var name : NAMES) {
      Waiting.awaitAsserted(
          TIMEOUT,
          () -> {
            Pace.pause(Duration.ofMillis(500));
            assertThat(machines.pages(name).page("/health/redundant").body())
                .contains("any one AZ may fail");
          });
    }
  }
}
