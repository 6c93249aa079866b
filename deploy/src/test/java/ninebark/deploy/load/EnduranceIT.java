package ninebark.deploy.load;

import static java.nio.charset.StandardCharsets.UTF_8;
import static ninebark.deploy.fixture.TestStore.BOTH_KEYS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.SoftAssertions.assertSoftly;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import ninebark.deploy.TopCommands;
import ninebark.deploy.admin.replicate.ReplicateCommand;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.SteadyClient;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.StoreTiers;
import ninebark.deploy.fixture.TestStore;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.http.message.Headers;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Looks for leaks in two hours of mixed load, or {@code -Dninebark.endurance.minutes}. The store
 * serves HTTPS beside replication, a backup, a remote tier, lifecycle rules and notifications.
 */
@Tag("soak")
@Tag("endurance")
class EnduranceIT {
  private static final Duration LENGTH =
      Duration.ofMinutes(Integer.getInteger("ninebark.endurance.minutes", 120));
  private static final Duration PAUSE = Duration.ofMillis(100);
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final int SAMPLE_COUNT = 40;

  /** Daily work runs many times during the test. */
  private static final String CONFIG =
      """
      declare: {buckets: {plain: {}, replicated: {versioning: true}}}
      gateway: {destinations: {hook: {url: "http://127.0.0.1:%d"}}}
      lifecycle: {day-length: 2 min}
      scrub: {check-interval: 10 min}
      """;

  private static final String RULES =
      """
      <LifecycleConfiguration><Rule><Status>Enabled</Status>
      <Filter><ObjectSizeGreaterThan>0</ObjectSizeGreaterThan></Filter>
      <Transition><Days>1</Days><StorageClass>GLACIER_IR</StorageClass></Transition>
      <NoncurrentVersionExpiration><NoncurrentDays>2</NoncurrentDays></NoncurrentVersionExpiration>
      </Rule></LifecycleConfiguration>
      """;

  private static final String EVENTS =
      """
      <NotificationConfiguration><QueueConfiguration><Queue>arn:minio:sqs::hook:webhook</Queue>
      <Event>s3:ObjectCreated:*</Event></QueueConfiguration></NotificationConfiguration>
      """;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path folder;

  private final AtomicLong operationCount = new AtomicLong();
  private final AtomicLong eventCount = new AtomicLong();
  private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
  private volatile boolean isStopped;
  private HttpServer receiver;

  /** The resources that a process uses at one moment. */
  private record Sample(long residentMib, long threads, long descriptors, long liveHeapMib) {
    static Sample of(StoreProcess store) throws Exception {
      var process = Path.of("/proc/" + store.pid());
      var resident =
          Files.readAllLines(process.resolve("status")).stream()
              .filter(line -> line.startsWith("VmRSS:"))
              .findFirst()
              .orElseThrow();
      // The heap comes last, because collecting its garbage may close forgotten files.
      return new Sample(
          Long.parseLong(resident.replaceAll("\\D", "")) >> 10,
          count(process.resolve("task")),
          count(process.resolve("fd")),
          store.liveHeapBytes() >> 20);
    }

    private static long count(Path entries) throws IOException {
      try (var all = Files.list(entries)) {
        return all.count();
      }
    }
  }

  @BeforeEach
  void receiveEvents() throws IOException {
    receiver = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    receiver.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.getRequestBody().readAllBytes();
            eventCount.incrementAndGet();
            exchange.sendResponseHeaders(204, -1);
          }
        });
    receiver.start();
  }

  @AfterEach
  void stop() {
    receiver.stop(0);
  }

  @Test
  void memory_threads_and_file_descriptors_stay_flat_and_all_copies_stay_equal() throws Exception {
    var yaml = TestStore.https(folder) + CONFIG.formatted(receiver.getAddress().getPort());
    var config = Files.writeString(folder.resolve("ninebark.yaml"), yaml);
    var data = folder.resolve("first");
    var options = StoreProcess.Options.LAUNCHED.with("--config", config.toString());
    try (var store = StoreProcess.start(data, options);
        var second = StoreProcess.start(folder.resolve("second"), StoreProcess.Options.PLAIN);
        var s3 = StoreProcess.client(endpoint(store), authority());
        var atSecond = second.client()) {
      startCopies(data, second.endpoint());
      setRules(store);
      var plain = new SteadyClient(s3, "plain", 1);
      var replicated =
          List.of(new SteadyClient(s3, "replicated", 2), new SteadyClient(s3, "replicated", 3));
      var clients = Stream.concat(Stream.of(plain), replicated.stream()).toList();

      var samples = run(clients, store);

      clients.forEach(client -> client.verifyAll(s3));
      Waiting.awaitAsserted(
          TIMEOUT, () -> replicated.forEach(client -> client.verifyAll(atSecond)));
      restorePlain(data, second.endpoint());
      plain.verifyAll(atSecond);
      assertThat(eventCount).hasPositiveValue();
      assertThat(new StoreTiers(data, BOTH_KEYS).sum("remoteBytes")).isPositive();
      assertFlat(samples);
    }
  }

  private Path authority() {
    return folder.resolve("ca/ca.pem");
  }

  private static URI endpoint(StoreProcess store) {
    return URI.create("https://localhost:" + store.endpoint().getPort());
  }

  private void startCopies(Path data, URI second) {
    CommandOutput.printed(
        0, "keys", "root", "backup", "" + folder.resolve("saved.key"), "--data=" + data);
    CommandOutput.succeed(
        new ReplicateCommand(BOTH_KEYS),
        "start",
        "--to=" + second,
        "--buckets=replicated",
        "--data=" + data);
    new StoreTiers(data, BOTH_KEYS).succeed("add", "GLACIER_IR", "--to=" + second + "/cold");
    awaitBackup(data, second);
  }

  private static void awaitBackup(Path data, URI second) {
    CommandOutput.succeed(
        TopCommands.backup(BOTH_KEYS),
        "start",
        "--to=" + second + "/backup",
        "--wait",
        "--data=" + data);
  }

  private void restorePlain(Path data, URI second) {
    awaitBackup(data, second);
    CommandOutput.succeed(
        TopCommands.restore(BOTH_KEYS),
        "s3://plain",
        "--from=" + second + "/backup",
        "--key=" + folder.resolve("saved.key"),
        "--data=" + folder.resolve("second"));
  }

  private void setRules(StoreProcess store) throws Exception {
    try (var client = new S3Client(endpoint(store), TestStore.ROOT, Optional.of(authority()))) {
      for (var bucket : List.of("/plain", "/replicated")) {
        var _ = client.send("PUT", bucket + "?lifecycle=", Headers.EMPTY, RULES.getBytes(UTF_8));
        var _ =
            client.send("PUT", bucket + "?notification=", Headers.EMPTY, EVENTS.getBytes(UTF_8));
      }
    }
  }

  private List<Sample> run(List<SteadyClient> clients, StoreProcess store) throws Exception {
    var samples = new ArrayList<Sample>();
    var began = Instant.now();
    try (var threads = Executors.newCachedThreadPool()) {
      clients.forEach(client -> threads.execute(() -> work(client)));
      try {
        while (samples.size() < SAMPLE_COUNT && failures.isEmpty()) {
          var due = LENGTH.dividedBy(SAMPLE_COUNT).multipliedBy(samples.size() + 1L);
          Pace.pause(Instant.now().until(began.plus(due)));
          samples.add(Sample.of(store));
          System.out.printf(
              "%d min, %s operations, %s events: %s%n",
              due.toMinutes(), operationCount, eventCount, samples.getLast());
        }
      } finally {
        isStopped = true;
      }
    }
    assertThat(failures).isEmpty();
    return samples;
  }

  private void work(SteadyClient client) {
    try {
      while (!isStopped) {
        client.step();
        operationCount.incrementAndGet();
        Pace.pause(PAUSE);
      }
    } catch (IOException | RuntimeException | AssertionError failure) {
      failures.add(failure);
    }
  }

  /** Compares the last quarter of the time with the second. Caches and pools fill in the first. */
  private static void assertFlat(List<Sample> samples) {
    var resources =
        Map.<String, ToLongFunction<Sample>>of(
            "resident MiB", Sample::residentMib,
            "threads", Sample::threads,
            "file descriptors", Sample::descriptors,
            "live heap MiB", Sample::liveHeapMib);
    int quarter = SAMPLE_COUNT / 4;
    assertSoftly(
        softly ->
            resources.forEach(
                (name, resource) -> {
                  var early = sorted(samples.subList(quarter, 2 * quarter), resource);
                  var late = sorted(samples.subList(3 * quarter, SAMPLE_COUNT), resource);
                  System.out.printf("%s: %s, then %s%n", name, early, late);
                  // Pools and buffers come and go, so the usual value must stay near the earlier
                  // peak.
                  softly
                      .assertThat(late.get(quarter / 2))
                      .as(name)
                      .isLessThanOrEqualTo(early.getLast() * 105 / 100);
                }));
  }

  private static List<Long> sorted(List<Sample> samples, ToLongFunction<Sample> resource) {
    return samples.stream().mapToLong(resource).sorted().boxed().toList();
  }
}
