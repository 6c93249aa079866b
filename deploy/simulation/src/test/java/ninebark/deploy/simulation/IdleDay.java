package ninebark.deploy.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import ninebark.deploy.admin.backup.BackupEndpoints;
import ninebark.deploy.admin.client.LocalServer;
import ninebark.deploy.fixture.MetricsPage;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.process.StoreParts;
import ninebark.erasure.Codecs;
import ninebark.gateway.client.StoreAddress;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.remote.replication.TargetStore;
import ninebark.gateway.s3.targets.Bandwidth;
import ninebark.gateway.services.admin.AdminAuthorizer;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.metadata.lifecycle.TierAdmin;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.provider.ProviderAccess;
import org.assertj.core.api.SoftAssertions;

/**
 * Counts the wake-ups and writes of whole servers on a day without clients, and then checks that
 * being idle has hidden no fault and no due work.
 *
 * <p>The servers are started as the product starts them, with Ratis, RocksDB and real files. Only
 * time, threads and sockets are simulated. So any thread that polls is found, whether or not it
 * belongs to a known worker.
 */
final class IdleDay {
  /** A poll in every second minute exceeds this. The hourly checks alone cause 96 wake-ups. */
  private static final int MAX_WAKE_UPS = 600;

  /** The threads of Ratis that look for work by themselves, at most once a second. */
  private static final String RATIS =
      ".*(SegmentedRaftLogWorker|StateMachineUpdater|LeaderStateImpl)";

  /** The threads through which two sites notice the loss of each other. */
  private static final String SITES = "report to a second site|list of second sites|gateway-.*";

  private static final String TIER = "COLD";
  private static final String PLANTED = "planted poll";
  private static final String SLEEP = TestStore.FEW_DISKS + "disk: {sleep: true}\n";
  private static final String ALERTS =
      "alerts: {hook: {kind: webhook, url: 'http://%1$s:9'}, alive: {kind: heartbeat, url: 'http://%1$s:9'}}\n";
  private static final String RULE =
      "<LifecycleConfiguration><Rule><Filter><Prefix>old</Prefix></Filter><Status>Enabled</Status><Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>";

  private final Scheduler scheduler = new Scheduler(new Random(1));
  private final Network network = new Network(scheduler);

  private final Network.Host client = network.add("client");
  private final SoftAssertions softly = new SoftAssertions();
  private final Server plain;
  private final Server sleeping;
  private final Server source;
  private final Server target;
  private final Server provider;

  private IdleDay(Path folder) throws Exception {
    SimulatedSockets.use(network);
    client.boot();
    // The counted day begins at 23:00, so that the expiry follows soon after it.
    pass(Duration.ofHours(10));
    sleeping =
        new Server(
            folder.resolve("sleeping"), SLEEP + ALERTS.formatted(client.address.getHostAddress()));
    sleeping.fill(100_000);
    // New objects move into packs after a day, and re-encoding looks at the resulting snapshot a
    // day later.
    pass(Duration.ofHours(51));
    plain = new Server(folder.resolve("plain"), TestStore.FEW_DISKS);
    plain.fill(1_000);

    source = new Server(folder.resolve("source"), SLEEP);
    target = new Server(folder.resolve("target"), SLEEP);
    provider = new Server(folder.resolve("provider"), SLEEP);
    startCopies();
    pass(Duration.ofHours(1));
  }

  public static void main(String[] arguments) {
    try {
      Simulation.loadLibraries();
      Scheduler.stopUnblocker();
      var _ = Codecs.selectWithin(Duration.ZERO);
      var day = new IdleDay(Path.of(arguments[0]));

      day.countDay();
      day.checkDueWork();
      day.checkFaults();
      day.softly.assertAll();

      Runtime.getRuntime().halt(0);
    } catch (Throwable failure) {
      failure.printStackTrace(System.out);
      Runtime.getRuntime().halt(1);
    }
  }

  private void startCopies() throws Exception {
    source.fill(1_000);
    source.put("/photos?lifecycle", RULE);
    source.parts.rootKey().backUp(source.folder.resolveSibling("root.key"));
    var key = TestStore.ROOT;
    var backup =
        new ProviderAccess(provider.url(9000) + "/backup", key.accessKeyId(), key.secret());
    source.command(
        BackupEndpoints.START,
        new BackupEndpoints.Start(backup, Duration.ofDays(30).toSeconds(), false));
    provider.put("/tier", "");
    source.command(
        "/tiers/add",
        TierAdmin.Settings.of(TIER, provider.url(9000) + "/tier", key.accessKeyId(), key.secret()));
    source.put("/archive", "");
    source.put("/archive/" + TIER, "x".repeat(200_000));
    source.command(
        "/replication/start",
        new TargetStore(
            StoreAddress.parse("--to", URI.create(target.url(9000))),
            key.accessKeyId(),
            key.secret(),
            Bandwidth.UNLIMITED,
            true));
  }

  private void countDay() throws Exception {
    var servers = List.of(plain, sleeping, source, target);
    for (var server : servers) {
      server.beginCounting();
    }
    plain.host.run(
        PLANTED,
        () -> {
          while (true) {
            Thread.sleep(Duration.ofMinutes(2));
          }
        });
    for (int hour = 0; hour < 24; hour++) {
      pass(Duration.ofHours(1));
      for (var server : servers) {
        server.noteWrites();
        softly
            .assertThat(server.send("s3", "GET", "/minio/health/live", "").statusCode())
            .isEqualTo(200);
        softly.assertThat(server.metric("ninebark_resting")).as(server::summary).isOne();
      }
    }
    for (var server : servers) {
      System.out.printf("%s; %.0f entries%n", server.summary(), server.entryCount());
    }
    softly.assertThat(plain.polls(RATIS)).containsOnlyKeys("plain/" + PLANTED);
    softly.assertThat(sleeping.polls(RATIS + "|heartbeat")).isEmpty();
    softly.assertThat(source.polls(RATIS + "|" + SITES + "|backup|tier .*")).isEmpty();
    softly
        .assertThat(source.polls(RATIS + "|" + SITES).values())
        .as("each round of a backup or a tier waits for several answers of its provider")
        .allMatch(count -> count < 3 * MAX_WAKE_UPS);
    softly.assertThat(target.polls(RATIS + "|" + SITES)).isEmpty();

    softly.assertThat(plain.writtenHours.remove("probe")).as("hours with probes").isEqualTo(24);
    softly
        .assertThat(plain.probeCount)
        .as("probes of the index, of one disk, and of the others on its drive after some work")
        .isLessThan(3 * 24);
    softly
        .assertThat(plain.entryCount())
        .as("entries for four consistency checks, and the re-encoding after the first day")
        .isLessThanOrEqualTo(24);
    softly.assertThat(sleeping.writtenHours).isEmpty();
    softly
        .assertThat(target.writtenHours.values())
        .as("hours with the re-encoding after the first day")
        .allMatch(count -> count <= 2);
    softly
        .assertThat(source.writtenHours.values())
        .as("hours with the work after midnight, and with the re-encoding after the first day")
        .isNotEmpty()
        .allMatch(count -> count <= 4);
    softly.assertThat(source.metric("ninebark_tier_problems")).isZero();
    softly.assertThat(source.metric("ninebark_backup_delay_seconds")).isZero();
    softly.assertThat(source.metric("ninebark_backup_problems")).isZero();
    softly.assertThat(source.metric("ninebark_replication_unverified_sites")).isZero();
    softly.assertThat(target.metric("ninebark_replication_unverified_sites")).isZero();
  }

  private void checkDueWork() throws Exception {
    softly.assertThat(sleeping.metric("ninebark_gc_garbage_stripes_total")).isPositive();
    softly.assertThat(source.metric("ninebark_lifecycle_actions_total")).isZero();
    pass(Duration.ofMinutes(61));
    softly.assertThat(source.metric("ninebark_lifecycle_actions_total")).isOne();
    source.put("/photos/late", "after the rest");
    pass(Duration.ofSeconds(2));
    softly
        .assertThat(target.send("s3", "GET", "/photos/late", "").body())
        .isEqualTo("after the rest");
    softly.assertThat(source.metric("ninebark_backup_problems")).isZero();
    pass(Duration.ofMinutes(30));
  }

  private void checkFaults() throws Exception {
    provider.host.kill();
    pass(Activity.CHECK_INTERVAL);
    softly.assertThat(source.metric("ninebark_backup_problems")).isPositive();
    softly.assertThat(source.metric("ninebark_tier_problems")).isPositive();
    // Recording the faults has caused a snapshot of the index, with an entry for each of its files.
    // Their number depends on the threads of RocksDB, so only the next hour is counted.
    source.beginCounting();
    pass(Activity.CHECK_INTERVAL);
    softly
        .assertThat(source.entryCount())
        .as("entries while the provider stays offline")
        .isLessThan(10);

    plain.loseDisk();
    sleeping.loseDisk();
    source.host.kill();
    softly
        .assertThat(sleeping.send(AdminAuthorizer.SERVICE, "GET", "/status", "").body())
        .as("the first status after an idle period")
        .contains("is offline", "alerts do not reach the receiver alive");
    sleeping.host.kill();
    pass(Duration.ofMinutes(3));
    softly.assertThat(target.metric("ninebark_replication_unverified_sites")).isOne();
    pass(Activity.CHECK_INTERVAL.plusMinutes(15));
    softly
        .assertThat(plain.parts.map().get().failed())
        .as("disks given up without a request")
        .hasSize(1);
  }

  private void pass(Duration time) {
    scheduler.run(time);

    if (scheduler.failure().isPresent()) {
      throw new AssertionError(scheduler.failure().get());
    }
  }

  private <T> T on(Network.Host host, Callable<T> work) throws Exception {
    var task = new FutureTask<>(work);
    host.run("test", task::run);
    for (int step = 0; !task.isDone(); step++) {
      assertThat(step).as(host::waitingThreads).isLessThan(1_000);
      pass(Duration.ofMillis(100));
    }
    return task.get();
  }

  private final class Server {
    final Path folder;
    final Network.Host host;
    final StoreParts parts;

    /** The number of hours in which files were written, by their names. */
    final Map<String, Integer> writtenHours = new TreeMap<>();

    int probeCount;

    private final Map<Thread, Integer> wakeUps = new HashMap<>();
    private final Map<Path, FileTime> modified = new HashMap<>();
    private double entriesBefore;

    Server(Path folder, String yaml) throws Exception {
      this.folder = folder;
      host = network.add(folder.getFileName().toString());
      host.boot();
      var config = TestStore.configure(folder, yaml + "admin: 127.0.0.1:9001");
      parts = on(host, () -> TestStore.start(config).parts());
    }

    String url(int port) {
      return "http://" + host.address.getHostAddress() + ":" + port;
    }

    HttpResponse<String> send(String service, String method, String path, String text)
        throws Exception {
      var body = text.getBytes(UTF_8);
      var digest =
          Base64.getEncoder().encodeToString(MessageDigest.getInstance("MD5").digest(body));
      var headers =
          Headers.builder()
              .add("content-md5", digest)
              .add("x-amz-storage-class", path.endsWith(TIER) ? TIER : "STANDARD")
              .build();
      var uri = URI.create(url(service.equals("s3") ? 9000 : 9001) + path);
      var request = TestStore.ROOT.request(service, method, uri, headers, body).build();
      // The connection stays open until the server closes it.
      return on(
          client,
          () ->
              SimulatedHttpClient.newBuilder()
                  .build()
                  .send(request, HttpResponse.BodyHandlers.ofString()));
    }

    void put(String path, String body) throws Exception {
      var response = send("s3", "PUT", path, body);
      assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    }

    void fill(int objectBytes) throws Exception {
      put("/photos", "");
      for (var key : List.of("old", "new", "new")) {
        put("/photos/" + key, "x".repeat(objectBytes));
      }
    }

    void command(String path, Object document) throws Exception {
      var request =
          new AdminEndpoint.Request(
              QueryParameters.parse("bucket=photos", 1).orElseThrow(),
              AdminJson.write(document),
              LocalServer.key(folder).accessKeyId());
      var response = on(host, () -> parts.endpoints().get(path).handler().handle(request));
      assertThat(response.status()).as(response.text()).isEqualTo(200);
    }

    double metric(String name) throws Exception {
      assertThat(MetricsPage.names()).contains(name);
      return on(host, parts::metrics)
          .lines()
          .filter(line -> line.matches(name + "[{ ].*"))
          .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
          .sum();
    }

    void beginCounting() throws Exception {
      entriesBefore += entryCount();

      noteWrites();
      writtenHours.clear();
      probeCount = 0;
      host.process().onWakeUp(thread -> wakeUps.merge(thread, 1, Integer::sum));
    }

    double entryCount() throws Exception {
      return metric("ninebark_index_applied_entry") - entriesBefore;
    }

    void noteWrites() throws IOException {
      var names = new HashSet<String>();
      try (var files = Files.walk(folder)) {
        for (var file : files.toList()) {
          var time = Files.getLastModifiedTime(file);
          if (!time.equals(modified.put(file, time))) {
            names.add(file.getFileName().toString());
            probeCount += file.endsWith("probe") ? 1 : 0;
          }
        }
      }

      names.forEach(name -> writtenHours.merge(name, 1, Integer::sum));
    }

    /** Returns the wake-ups of the threads that have too many, unless their names are excepted. */
    Map<String, Integer> polls(String excepted) {
      var found = new TreeMap<String, Integer>();
      wakeUps.forEach((thread, count) -> {
        if (count > MAX_WAKE_UPS && !thread.getName().matches(excepted)) {
          found.put(thread.getName(), count);
        }
      });
      return found;
    }

    String summary() {
      return "%s: %d wake-ups, most of them of %s; hours with writes: %s; %d probes"
          .formatted(
              host,
              wakeUps.values().stream().mapToInt(count -> count).sum(),
              polls(PLANTED),
              writtenHours,
              probeCount);
    }

    void loseDisk() throws IOException {
      var disk = Path.of(parts.map().get().disks().getLast().drive().folder());
      Files.move(disk, folder.resolveSibling(host + "-lost"));
    }
  }
}
