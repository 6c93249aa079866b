package ninebark.deploy.growth;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fuzz.RequestText;
import ninebark.deploy.process.Store;
import ninebark.deploy.process.StoreParts;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.storagenode.background.Cost;
import org.junit.jupiter.api.Assertions;

/**
 * Runs a real single server, enlarges one {@link Dimension} of its data after the other, and counts
 * the cost of each S3 operation, admin endpoint and worker before and after. {@link CountingLoader}
 * must load this class.
 *
 * <p>The result has the counts by name: first for the small store, and then after each dimension.
 */
public final class ShapeRun implements Callable<List<Map<String, Counts>>> {
  private static final Pattern PLACEHOLDER = Pattern.compile("\\{([a-z-]+)}");

  /** Its response has no end. The tests of change feeds count its cost. */
  private static final S3Operation ENDLESS = S3Operation.LISTEN_BUCKET_NOTIFICATION;

  /**
   * The operations of which only the refusal is counted, because they need more than this store
   * has.
   */
  private static final Set<S3Operation> REFUSED =
      EnumSet.of(
          S3Operation.RESTORE_OBJECT,
          S3Operation.WRITE_GET_OBJECT_RESPONSE,
          S3Operation.PUT_BUCKET_REPLICATION,
          S3Operation.PUT_BUCKET_INVENTORY_CONFIGURATION,
          S3Operation.PUT_BUCKET_REQUEST_PAYMENT,
          S3Operation.PUT_BUCKET_ACCELERATE_CONFIGURATION,
          S3Operation.PREFLIGHT,
          S3Operation.POST_OBJECT,
          S3Operation.COMPARE_VERSIONS,
          S3Operation.STORE_VERSIONS);

  /**
   * It follows the files of RocksDB, which change at no fixed time. {@link GrowthRun} counts it.
   */
  private static final String SNAPSHOTS = "index snapshots";

  private final Path folder;
  private final List<Dimension> dimensions;
  private final Map<String, Counts> counts = new TreeMap<>();
  private final Set<S3Operation> refused = EnumSet.noneOf(S3Operation.class);
  private StoreParts store;
  private ShapedBucket bucket;
  private int serial;

  public ShapeRun(Path folder, List<Dimension> dimensions) {
    this.folder = folder;
    this.dimensions = dimensions;
  }

  @Override
  public List<Map<String, Counts>> call() throws Exception {
    var file = Files.createDirectories(folder).resolve("ninebark.yaml");
    Files.writeString(
        file, "data: \"%s\"\n%s".formatted(folder.resolve("data"), GrowthRun.SETTINGS));
    Probes.replaceDisks(opened -> opened);
    Turns.reset();
    var keys =
        Map.of(
            "NINEBARK_ACCESS_KEY",
            StoreProcess.ACCESS_KEY,
            "NINEBARK_SECRET_KEY",
            StoreProcess.SECRET_KEY);
    store = new StoreParts(Store.start(ConfigFile.read(file), keys, Assertions::fail));
    try {
      bucket = new ShapedBucket(store.index(), this::prepare);
      var results = new ArrayList<>(List.of(measure(true)));
      for (var dimension : dimensions) {
        bucket.grow(dimension, dimension.large);
        results.add(measure(dimension == Dimension.MARKERS_OF_A_KEY));
      }
      assertThat(refused).as("operations without a valid request").isSubsetOf(REFUSED);
      return results;
    } finally {
      GrowthRun.workers().forEach(worker -> Turns.release(worker.name()));
      store.store().close();
    }
  }

  private Map<String, Counts> measure(boolean includesExpiry) throws Exception {
    counts.clear();

    measureOperations();
    measureEndpoints();
    if (includesExpiry) {
      measureExpiry();
    }
    measureWorkers();
    return new TreeMap<>(counts);
  }

  /** Counts each operation twice, because the first request may have to fill a cache. */
  private void measureOperations() throws Exception {
    bucket.restoreSettings();
    bucket.restoreObject();
    // In the order of the table, each setting is read, written, and deleted again.
    for (var operation : EnumSet.complementOf(EnumSet.of(ENDLESS))) {
      for (int repetition = 0; repetition < 2; repetition++) {
        var request = filled(OperationRequests.of(operation));
        count(
            operation.label(),
            () -> {
              int status = RequestText.status(send(request));
              if (status / 100 != 2 && status != 404 && status != 501) {
                refused.add(operation);
              }
            });
        if (operation.changesObjects()) {
          bucket.restoreObject();
        }
      }
    }
    bucket.restoreSettings();
  }

  private void measureEndpoints() throws Exception {
    var parameters = "bucket=%s&key=%s&stripes=64".formatted(ShapedBucket.NAME, ShapedBucket.KEY);
    var request =
        new AdminEndpoint.Request(QueryParameters.parse(parameters, 3).orElseThrow(), "", "");
    for (int repetition = 0; repetition < 2; repetition++) {
      count("metrics", store::metrics);
      for (var entry : store.endpoints().entrySet()) {
        if (entry.getValue().cost() != Cost.PER_PASS
            && !entry.getKey().equals(GrowthRun.DIAGNOSE)) {
          count("GET " + entry.getKey(), () -> GrowthRun.call(entry.getValue(), request));
        }
      }
    }
  }

  /** A lifecycle pass may read every marker, but the thread for which all writes wait must not. */
  private void measureExpiry() throws Exception {
    var oldest = bucket.buryVersions();
    Predicate<String> applying = thread -> thread.contains("StateMachineUpdater");
    var sum = Counts.NONE;
    for (int day = 0; store.index().query(oldest).hit().isPresent(); day++) {
      assertThat(day).as("days until the rule has expired the versions").isLessThan(10);
      Probes.advanceClock(GrowthRun.TIME_BETWEEN_CHANGES);
      var before = Probes.counts(applying);
      for (int round = 0; round < 3; round++) {
        GrowthRun.runUntilIdle("lifecycle");
      }
      sum = Probes.counts(applying).minus(before);
    }
    assertThat(sum.rows()).as("rows of the thread that applies the log").isPositive();
    counts.put("applying expiries", sum);
  }

  /**
   * Counts the rounds of each worker that declares no passes, after the same change. The first
   * round catches up with the growth, so the cheapest round counts.
   */
  private void measureWorkers() throws Exception {
    for (int repetition = 0; repetition < 3; repetition++) {
      var _ = prepare("PUT /{bucket}/key\n> body");
      Probes.advanceClock(Duration.ofMinutes(1));
      for (var loop : Turns.loops()) {
        if (!GrowthRun.hasPasses(loop) && !loop.equals(SNAPSHOTS)) {
          count(loop, () -> GrowthRun.runUntilIdle(loop));
        }
      }
    }
  }

  private void count(String name, GrowthRun.Action action) throws Exception {
    var before = Probes.counts(GrowthRun.UNSCHEDULED.negate());
    action.run();
    counts.merge(name, Probes.counts(GrowthRun.UNSCHEDULED.negate()).minus(before), Counts::min);
  }

  private String send(RequestText request) {
    return request.send(store.client().gateway().getPort(), Probes.clock().instant());
  }

  private String prepare(String request) {
    var response = send(filled(request));
    assertThat(response).startsWith("HTTP/1.1 20");
    return response;
  }

  private RequestText filled(String template) {
    return new RequestText(
        PLACEHOLDER.matcher(template).replaceAll(found -> value(found.group(1))));
  }

  private String value(String placeholder) {
    return switch (placeholder) {
      case "bucket" -> ShapedBucket.NAME;
      case "new-bucket" -> "new-" + ++serial;
      case "empty-bucket" -> "new-" + serial--;
      case "etag" -> "841a2d689ad86bd1611447453c22c6fc";
      case "now" -> Probes.clock().instant().truncatedTo(ChronoUnit.MILLIS).toString();
      case "account" ->
          element(
              "Account",
              "POST /\nservice: sts\ncontent-type: application/x-www-form-urlencoded\n> Action=GetCallerIdentity");
      case "upload" -> {
        var id = element("UploadId", "POST /{bucket}/key?uploads");
        var _ = prepare("PUT /{bucket}/key?partNumber=1&uploadId=" + id + "\n> body");
        yield id;
      }
      default -> placeholder;
    };
  }

  private String element(String name, String request) {
    return prepare(request).replaceFirst("(?s).*<" + name + ">(.*?)<.*", "$1");
  }
}
