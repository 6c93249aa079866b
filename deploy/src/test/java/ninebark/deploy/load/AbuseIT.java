package ninebark.deploy.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToDoubleFunction;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Soak;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3Configuration;
import software.amazon.awssdk.services.s3.presigner.S3Presigner;

/**
 * Serves ordinary clients during abuse: slow, huge and malformed requests and many connections. All
 * kinds run together, as a soak test for an hour or {@code -Dninebark.abuse.minutes}, then each
 * kind alone with many more connections.
 *
 * <p>The store has the first processor for itself. The ordinary clients have the second, and the
 * abusive ones get what is left of it. So the clients' own work does not distort the measurements.
 */
class AbuseIT {
  private static final Duration LENGTH =
      Soak.choose(
          Duration.ofSeconds(10),
          Duration.ofMinutes(Integer.getInteger("ninebark.abuse.minutes", 60)));

  /** Time of one measurement; it is repeated without and with abuse, and the median counts. */
  private static final Duration PERIOD = Duration.ofSeconds(Soak.choose(2, 10));

  private static final int REPETITIONS = Soak.choose(1, 3);

  /** Pause of an ordinary client between two requests; a long one leaves the machine to others. */
  private static final Duration PAUSE =
      Duration.ofMillis(Integer.getInteger("ninebark.abuse.pause-millis", Soak.choose(200, 0)));

  /** Factor for the number of connections of a kind that runs alone. */
  private static final int MANY = 100;

  /** A process has a limit of open files. */
  private static final int MAX_SOCKETS = 15_000;

  /** Maximum time without a successful request for an ordinary client. */
  private static final Duration MAX_TIME_WITHOUT_SUCCESS =
      Soak.latencyBound(Duration.ofSeconds(30));

  private static final String STORE_PROCESSOR = "0";
  private static final String CLIENTS_PROCESSOR = "1";
  private static final String ALL_PROCESSORS =
      "0-" + (Runtime.getRuntime().availableProcessors() - 1);
  private static final long HEAP_GROWTH = 16 << 20;
  private static final String ABUSER = "ABUSERACCESSKEY";
  private static final String SECRET = "abuser-secret-key-123";
  private static final String CONFIG =
      """
      accounts:
        - id: "%s"
          display-name: abuser
          keys:
            - access-key: %s
              secret-key: %s
      """
          .formatted("b".repeat(64), ABUSER, SECRET);

  private static final String FORM =
      String.join(
          "\r\n",
          "POST /abuse HTTP/1.1",
          "Host: a",
          "Content-Length: 10000",
          "Content-Type: multipart/form-data; boundary=B",
          "",
          "--B",
          "");

  @TempDir Path folder;
  private final AtomicLong served = new AtomicLong();
  private final AtomicLong longestNanos = new AtomicLong();
  private final ConcurrentLinkedQueue<String> failures = new ConcurrentLinkedQueue<>();
  private final List<Thread> ordinary = new ArrayList<>();
  private StoreProcess store;
  private volatile boolean working = true;

  @BeforeEach
  void start() throws Exception {
    var config = Files.writeString(folder.resolve("ninebark.yaml"), CONFIG);
    store =
        StoreProcess.start(
            folder.resolve("data"),
            StoreProcess.Options.MEASURED
                .with("--config", config.toString())
                .within(List.of("taskset", "-c", STORE_PROCESSOR)));
    moveClientsTo(CLIENTS_PROCESSOR);
    for (int i = 0; i < 2; i++) {
      int number = i;
      ordinary.add(Thread.ofPlatform().start(() -> work(number)));
    }
  }

  @AfterEach
  void stop() throws Exception {
    working = false;
    for (var client : ordinary) {
      client.join();
    }
    store.close();
    moveClientsTo(ALL_PROCESSORS);
  }

  @Test
  void ordinary_clients_are_served_and_memory_use_returns_to_its_start() throws Exception {
    var all = kinds();
    abuse(all, 1, PERIOD);
    var quiet = measure(PERIOD);
    long began = store.liveHeapBytes();
    var busy = abuse(all, 1, LENGTH);
    long ended = store.liveHeapBytes();

    report("all kinds together for " + LENGTH.toMinutes() + " min", List.of(quiet), List.of(busy));
    System.out.printf("live heap: %d MiB, then %d MiB%n", began >> 20, ended >> 20);
    assertOrdinaryClientsWereServed();
    assertThat(ended).isLessThan(began + HEAP_GROWTH);
  }

  @Test
  @Tag("soak")
  void no_kind_of_abuse_blocks_other_clients() throws Exception {
    measure(PERIOD.multipliedBy(3));
    for (var kind : kinds()) {
      // The JVM compiles what this kind of abuse needs.
      abuse(List.of(kind), MANY, PERIOD);
      longestNanos.set(0);
      var quiet = new ArrayList<Measurement>();
      var busy = new ArrayList<Measurement>();
      for (int i = 0; i < REPETITIONS; i++) {
        quiet.add(measure(PERIOD));
        busy.add(abuse(List.of(kind), MANY, PERIOD));
      }
      report(kind.name, quiet, busy);
      assertOrdinaryClientsWereServed();
    }
  }

  /**
   * Results of one period.
   *
   * @param perSecond served requests of ordinary clients
   * @param opened number of connections opened by abusive clients
   */
  private record Measurement(double perSecond, long opened) {}

  private void report(String name, List<Measurement> quiet, List<Measurement> busy) {
    System.out.printf(
        "| %s | %.0f | %.1f | %.1f | %.1f s |%n",
        name,
        median(busy, Measurement::opened),
        median(quiet, Measurement::perSecond),
        median(busy, Measurement::perSecond),
        longestNanos.get() / 1e9);
  }

  private static double median(List<Measurement> all, ToDoubleFunction<Measurement> value) {
    return all.stream().mapToDouble(value).sorted().toArray()[all.size() / 2];
  }

  private void assertOrdinaryClientsWereServed() {
    assertThat(failures).isEmpty();
    assertThat(Duration.ofNanos(longestNanos.get())).isLessThan(MAX_TIME_WITHOUT_SUCCESS);
  }

  private Measurement measure(Duration length) throws Exception {
    long before = served.get();
    long start = System.nanoTime();
    Pace.pause(length);
    return new Measurement(
        (served.get() - before) * 1e9 / (System.nanoTime() - start),
        Files.exists(opened()) ? Files.size(opened()) : 0);
  }

  private void work(int number) {
    var bucket = "ordinary-" + number;
    var random = new Random(number);
    try (var s3 = store.clientWithoutRetries()) {
      s3.createBucket(r -> r.bucket(bucket));
      while (working) {
        for (int length : new int[] {4 << 10, 100 << 10, 1 << 20, 6 << 20}) {
          var bytes = new byte[length];
          random.nextBytes(bytes);
          var key = "k" + length;
          timed(() -> s3.putObject(r -> r.bucket(bucket).key(key), RequestBody.fromBytes(bytes)));
          timed(() -> {
            var read = s3.getObjectAsBytes(r -> r.bucket(bucket).key(key)).asByteArray();
            if (!Arrays.equals(read, bytes)) {
              failures.add("wrong data for " + key);
            }
          });
        }
        timed(() -> s3.listObjectsV2(r -> r.bucket(bucket)));
      }
    }
  }

  private void timed(Runnable request) {
    long start = System.nanoTime();
    try {
      request.run();
      served.incrementAndGet();
    } catch (RuntimeException failed) {
      failures.add(failed.toString());
    }
    longestNanos.accumulateAndGet(System.nanoTime() - start, Math::max);
    Pace.pause(PAUSE);
  }

  /**
   * One kind of abuse, by {@link AbusiveClients}.
   *
   * @param count number of connections when all kinds run together
   * @param request the bytes that each connection sends; random ones if empty
   * @param moreBytes number of bytes that each connection sends every 100 ms afterwards
   */
  private record Kind(int count, String name, String request, int moreBytes) {
    int times(int factor) {
      return Math.min(MAX_SOCKETS, count * factor);
    }
  }

  /** Measures the service of ordinary clients during abuse. */
  private Measurement abuse(List<Kind> kinds, int factor, Duration length) throws Exception {
    var processes = new ArrayList<Process>();
    try {
      Files.write(opened(), new byte[0]);
      for (var kind : kinds) {
        processes.add(start(kind, kind.times(factor)));
      }
      return measure(length);
    } finally {
      for (var process : processes) {
        process.destroyForcibly().waitFor();
      }
      // Closed connections must not occupy memory.
      Await.await(
          Soak.latencyBound(Duration.ofSeconds(30)),
          () ->
              store.metric("ninebark_s3_clients_bytes") < (1 << 20)
                  && store.metric("ninebark_s3_requests_active") <= ordinary.size());
    }
  }

  private Process start(Kind kind, int count) throws Exception {
    var request = folder.resolve(kind.name.replace(' ', '-'));
    Files.writeString(request, kind.request, StandardCharsets.ISO_8859_1);
    var classes = AbusiveClients.class.getProtectionDomain().getCodeSource().getLocation();
    return new ProcessBuilder(
            "nice",
            "-n",
            "10",
            "taskset",
            "-c",
            CLIENTS_PROCESSOR,
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-cp",
            Path.of(classes.toURI()).toString(),
            AbusiveClients.class.getName(),
            Integer.toString(store.endpoint().getPort()),
            Integer.toString(count),
            request.toString(),
            Integer.toString(kind.moreBytes))
        .redirectOutput(ProcessBuilder.Redirect.appendTo(opened().toFile()))
        .redirectError(ProcessBuilder.Redirect.INHERIT)
        .start();
  }

  /** Returns the file to which abusive clients append one byte for each connection. */
  private Path opened() {
    return folder.resolve("opened");
  }

  /** Moves all threads of this process. */
  private static void moveClientsTo(String processors) throws Exception {
    var process = Long.toString(ProcessHandle.current().pid());
    var taskset =
        new ProcessBuilder("taskset", "-acp", processors, process)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD);
    // The program fails if a thread ends while it moves the others.
    Waiting.await(() -> taskset.start().waitFor() == 0);
  }

  private List<Kind> kinds() {
    try (var s3 = abuser();
        var links = links()) {
      s3.createBucket(r -> r.bucket("abuse"));
      s3.putObject(r -> r.bucket("abuse").key("large"), RequestBody.fromBytes(new byte[20 << 20]));
      var day = Duration.ofDays(1);
      var get =
          links.presignGetObject(
              r -> r.signatureDuration(day).getObjectRequest(o -> o.bucket("abuse").key("large")));
      var put =
          links.presignPutObject(
              r -> r.signatureDuration(day).putObjectRequest(o -> o.bucket("abuse").key("slow")));
      var complete =
          links.presignCompleteMultipartUpload(r ->
              r.signatureDuration(day)
                  .completeMultipartUploadRequest(
                      o -> o.bucket("abuse").key("k").uploadId("a".repeat(32))));
      var upload = request("PUT", put.url(), "Content-Length: 400000\r\n");
      return List.of(
          new Kind(
              700,
              "incomplete request heads of 30 KB",
              "GET / HTTP/1.1\r\nHost: a\r\nx: " + "a".repeat(30_000),
              0),
          new Kind(110, "unauthenticated upload forms that stall", FORM, 0),
          new Kind(4, "stalled downloads", request("GET", get.url(), ""), 0),
          new Kind(3, "uploads that stall after 300 KB", upload + "x".repeat(300_000), 0),
          new Kind(3, "uploads that stall after 100 KB", upload + "x".repeat(100_000), 0),
          new Kind(3, "very slow uploads", upload, 2000),
          new Kind(
              4,
              "XML documents of 7 MB",
              request("POST", complete.url(), "Content-Length: 7000000\r\n")
                  + "<CompleteMultipartUpload>"
                  + "<a></a>".repeat(999_000),
              0),
          new Kind(20, "connections that send random bytes", "", 0));
    }
  }

  private static String request(String method, URL link, String headers) {
    return method
        + " "
        + link.getFile()
        + " HTTP/1.1\r\nHost: "
        + link.getAuthority()
        + "\r\n"
        + headers
        + "\r\n";
  }

  private static StaticCredentialsProvider keys() {
    return StaticCredentialsProvider.create(AwsBasicCredentials.create(ABUSER, SECRET));
  }

  private S3Client abuser() {
    return S3Client.builder()
        .endpointOverride(store.endpoint())
        .region(Region.US_EAST_1)
        .credentialsProvider(keys())
        .forcePathStyle(true)
        .build();
  }

  private S3Presigner links() {
    return S3Presigner.builder()
        .endpointOverride(store.endpoint())
        .region(Region.US_EAST_1)
        .credentialsProvider(keys())
        .serviceConfiguration(S3Configuration.builder().pathStyleAccessEnabled(true).build())
        .build();
  }
}
