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
import java.util.Set;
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
import tools.jackson.databind.json.JsonMapper;

/**
 * Looks for leaks in two hours of mixed load, or {@code -Dninebark.endurance.minutes}. The store is
 * 90 % full, and its content is replaced about ten times. It serves HTTPS beside replication, a
 * backup, a remote tier, lifecycle rules and notifications.
 *
 * <p>The clients pause between their requests, and no check depends on speed, so that the other
 * release tests can run on the same machine meanwhile.
 */
@Tag("soak")
@Tag("endurance")
class EnduranceIT {
  private static final Duration LENGTH =
      Duration.ofMinutes(Integer.getInteger("ninebark.endurance.minutes", 120));
  private static final Duration PAUSE = Duration.ofMillis(700);
  private static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final int SAMPLE_COUNT = 40;
  private static final int QUARTER_COUNT = SAMPLE_COUNT / 4;

  /** The headers of containers, and the blocks that open ones have allocated in advance. */
  private static final int EMPTY_PERCENT = 5;

  /** The snapshots take so many times the size of the index, with older files and parity. */
  private static final int SNAPSHOT_FACTOR = 3;

  /** The parts of the used space that a store without local objects still has. */
  private static final Set<String> LASTING_PARTS =
      Set.of("index", "overhead", "audit log", "reserve", "other");

  /** Daily work runs many times during the test. */
  private static final String CONFIG =
      """
      declare: {buckets: {plain: {}, replicated: {versioning: true}}}
      lifecycle: {day-length: 2 min}
      snapshots: {interval: 30 s}
      garbage-collection: {grace: 30 s}
      scrub: {check-interval: 10 min}
      """;

  /** Both sites need it, because the rules for events are replicated with their bucket. */
  private static final String DESTINATION =
      "gateway: {destinations: {hook: {url: 'http://127.0.0.1:%d'}}}";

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
  private FullDisks disks;

  private interface Client {
    void step() throws IOException;
  }

  /** The resources that a process uses at one moment. */
  private record Sample(
      long residentMib,
      long threads,
      long descriptors,
      long liveHeapMib,
      long garbageMib,
      long usedPercent) {
    static Sample of(StoreProcess store, FullDisks disks) throws Exception {
      var process = Path.of("/proc/" + store.pid());
      var resident =
          Files.readAllLines(process.resolve("status")).stream()
              .filter(line -> line.startsWith("VmRSS:"))
              .findFirst()
              .orElseThrow();
      // The heap follows the files, because collecting its garbage may close forgotten files.
      return new Sample(
          Long.parseLong(resident.replaceAll("\\D", "")) >> 10,
          count(process.resolve("task")),
          count(process.resolve("fd")),
          store.liveHeapBytes() >> 20,
          disks.garbageMib(),
          disks.usedPercent());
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
  void memory_threads_open_files_and_garbage_level_off_and_all_copies_stay_equal()
      throws Exception {
    disks = new FullDisks(folder);
    var destination = DESTINATION.formatted(receiver.getAddress().getPort());
    var yaml = TestStore.https(folder) + disks.config() + CONFIG + destination;
    var data = folder.resolve("first");
    try (var store = start(data, yaml);
        var second = start(folder.resolve("second"), destination);
        var s3 = StoreProcess.client(endpoint(store), authority());
        var atSecond = second.client()) {
      startCopies(data, second.endpoint());
      setRules(store);
      var plain = new SteadyClient(s3, "plain", 1);
      var replicated =
          List.of(new SteadyClient(s3, "replicated", 2), new SteadyClient(s3, "replicated", 3));
      var clients = Stream.concat(Stream.of(plain), replicated.stream()).toList();

      disks.fill(s3);
      var load = new ArrayList<Client>(List.of(() -> disks.replaceOne(s3)));
      clients.forEach(client -> load.add(client::step));

      var samples = run(load, store);

      disks.verifyAndDeleteAll(s3);
      clients.forEach(client -> client.verifyAll(s3));
      Waiting.awaitAsserted(
          TIMEOUT, () -> replicated.forEach(client -> client.verifyAll(atSecond)));
      restorePlain(data, second.endpoint());
      plain.verifyAll(atSecond);
      assertThat(eventCount).hasPositiveValue();
      assertThat(new StoreTiers(data, BOTH_KEYS).sum("remoteBytes")).isPositive();
      Waiting.awaitAsserted(TIMEOUT, () -> assertOnlySnapshotsAreLeft(data));
      assertFlat(samples);
      assertFullAndTurnedOver(samples);
    }
  }

  private StoreProcess start(Path data, String yaml) throws Exception {
    var config = Files.writeString(folder.resolve(data.getFileName() + ".yaml"), yaml);
    return StoreProcess.start(
        data, StoreProcess.Options.LAUNCHED.with("--config", config.toString()));
  }

  /** The other objects move to the tier, so whatever else stays on the disks has leaked. */
  private void assertOnlySnapshotsAreLeft(Path data) throws IOException {
    long snapshotPercent = SNAPSHOT_FACTOR * FullDisks.percentOf(data.resolve("index/rows"));
    assertThat(disks.usedPercent())
        .as("percent used at the end")
        .isLessThanOrEqualTo(EMPTY_PERCENT + snapshotPercent);
    var status = CommandOutput.printed(0, "status", "--json", "--data=" + data);
    for (var part : JsonMapper.shared().readTree(status).requiredAt("/space/parts")) {
      var name = part.required("name").asString();
      if (!LASTING_PARTS.contains(name)) {
        assertThat(part.required("bytes").asLong()).as("bytes of the part '%s'", name).isZero();
      }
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

  private List<Sample> run(List<Client> clients, StoreProcess store) throws Exception {
    var samples = new ArrayList<Sample>();
    var began = Instant.now();
    try (var threads = Executors.newCachedThreadPool()) {
      clients.forEach(client -> threads.execute(() -> work(client)));
      try {
        while (samples.size() < SAMPLE_COUNT && failures.isEmpty()) {
          var due = LENGTH.dividedBy(SAMPLE_COUNT).multipliedBy(samples.size() + 1L);
          Pace.pause(Instant.now().until(began.plus(due)));
          samples.add(Sample.of(store, disks));
          if (samples.size() <= QUARTER_COUNT) {
            disks.growUnlessFull();
          }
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

  private void work(Client client) {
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
            "resident MiB",
            Sample::residentMib,
            "threads",
            Sample::threads,
            "file descriptors",
            Sample::descriptors,
            "live heap MiB",
            Sample::liveHeapMib,
            "garbage MiB",
            Sample::garbageMib);
    assertSoftly(softly ->
        resources.forEach((name, resource) -> {
          var early = sorted(samples.subList(QUARTER_COUNT, 2 * QUARTER_COUNT), resource);
          var late = sorted(samples.subList(3 * QUARTER_COUNT, SAMPLE_COUNT), resource);
          System.out.printf("%s: %s, then %s%n", name, early, late);
          // Pools and buffers come and go, so the usual value must stay near the earlier
          // peak.
          softly
              .assertThat(late.get(QUARTER_COUNT / 2))
              .as(name)
              .isLessThanOrEqualTo(early.getLast() * 105 / 100);
        }));
  }

  /** Requires that the run has had its intended load, which a starved client would not produce. */
  private void assertFullAndTurnedOver(List<Sample> samples) {
    var used = sorted(samples.subList(QUARTER_COUNT, SAMPLE_COUNT), Sample::usedPercent);
    long usualPercent = used.get(used.size() / 2);
    System.out.printf(
        "Result: %,d operations replaced the content %.1f times, on disks that were %d %% full%n",
        operationCount.get(), disks.turnoverCount(), usualPercent);
    assertThat(usualPercent).as("percent used").isGreaterThanOrEqualTo(FullDisks.FULL_PERCENT - 2);
    assertThat(disks.turnoverCount()).as("turnovers").isGreaterThan(LENGTH.toMinutes() / 30.0);
  }

  private static List<Long> sorted(List<Sample> samples, ToLongFunction<Sample> resource) {
    return samples.stream().mapToLong(resource).sorted().boxed().toList();
  }
}
