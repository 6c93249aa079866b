package ninebark.deploy.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.ManyKeys;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.metadata.raft.IndexLimits;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import tools.jackson.databind.json.JsonMapper;

/**
 * Compares the cost of requests in a store with ten thousand objects and in one with many more. The
 * cost is the server's CPU time, which is more reliable than rates on a shared machine. Then all
 * objects are deleted, and the index must shrink. {@code -Dninebark.keys=10000000} sets the number
 * of objects.
 *
 * <p>Both stores are under load at the same time: on a shared machine, the CPU time of the same
 * work can nearly double within a minute.
 */
@Tag("soak")
class ManyKeysIT {
  private static final int FEW = 10_000;
  private static final int MANY = Integer.getInteger("ninebark.keys", 1_000_000);
  private static final double MOST_GROWTH = 1.2;
  private static final int DELETERS = 4;
  private static final List<String> LOADS = List.of("put", "get", "stat");

  /** These rounds mostly measure the JVM's compilers, whose time counts too. */
  private static final int WARM_UP_ROUNDS = 5;

  private static final int ROUNDS = 7;

  /** Maximum size of the tables after the deletion, relative to before. */
  private static final double MOST_LEFT = 0.05;

  /** The log keeps its last hundred entries. Those of this deletion span two or three segments. */
  private static final long MOST_LOG_BYTES = 3L * IndexLimits.DEFAULT.logSegmentBytes();

  /** Fewer deleted bodies than this start no compaction. The loads write many more, of 4 KiB. */
  private static final long MOST_BLOB_BYTES = 10_000 * 4096;

  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  /** The servers' CPU time per request in one round. */
  private record Costs(double fewMicros, double manyMicros) {
    double growth() {
      return manyMicros / fewMicros;
    }
  }

  private record IndexSize(long tableBytes, long blobBytes, long logBytes) {
    static IndexSize of(Path data) throws IOException {
      var index = data.resolve("index");
      return new IndexSize(bytes(index, "*.sst"), bytes(index, "*.blob"), bytes(index, "log_*"));
    }

    boolean hasShrunkFrom(IndexSize full) {
      return tableBytes < full.tableBytes * MOST_LEFT
          && blobBytes < MOST_BLOB_BYTES
          && logBytes <= MOST_LOG_BYTES;
    }
  }

  @TempDir Path folder;

  @Test
  void the_cost_of_a_request_does_not_grow_with_the_number_of_objects() throws Exception {
    var few = fill(folder.resolve("few"), FEW);
    var many = fill(folder.resolve("many"), MANY);
    var costs = measureRounds(few, many);
    emptied(many);
    for (var load : LOADS) {
      var growths = costs.get(load).stream().map(Costs::growth).sorted().toList();
      assertThat(growths.get(ROUNDS / 2))
          .describedAs("%s: the median of %s", load, growths)
          .isLessThan(MOST_GROWTH);
    }
  }

  private static Path fill(Path data, int count) throws Exception {
    try (var store = StoreProcess.start(data, StoreProcess.Options.LAUNCHED);
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("many"));
      assertThat(store.stop()).isZero();
    }
    ManyKeys.fill(data.resolve("index"), "many", count / ManyKeys.FOLDER_KEYS);
    return data;
  }

  /** Deletes all objects, and waits until the index has shrunk. */
  private static void emptied(Path data) throws Exception {
    var full = IndexSize.of(data);
    try (var store = StoreProcess.start(data, StoreProcess.Options.LAUNCHED);
        var s3 = store.client();
        var deleting = Executors.newFixedThreadPool(DELETERS)) {
      long began = System.nanoTime();
      var folders = new ArrayList<Future<?>>();
      for (int i = 0; i < MANY / ManyKeys.FOLDER_KEYS; i++) {
        int folder = i;
        folders.add(deleting.submit(() -> deleteFolder(s3, folder)));
      }
      for (var folder : folders) {
        folder.get();
      }
      double deleted = (System.nanoTime() - began) / 1e9;
      try {
        Await.await(TIMEOUT, () -> IndexSize.of(data).hasShrunkFrom(full));
      } finally {
        System.out.printf(
            "%d objects deleted in %.0f s; %s before, %s after %.0f s%n",
            MANY, deleted, full, IndexSize.of(data), (System.nanoTime() - began) / 1e9);
      }
      assertThat(store.stop()).isZero();
    }
  }

  private static void deleteFolder(S3Client s3, int folder) {
    var keys =
        IntStream.range(0, ManyKeys.FOLDER_KEYS)
            .mapToObj(i -> ObjectIdentifier.builder().key(ManyKeys.key(folder, i)).build())
            .toList();
    var answer = s3.deleteObjects(r -> r.bucket("many").delete(d -> d.objects(keys).quiet(true)));
    assertThat(answer.errors()).isEmpty();
  }

  private static long bytes(Path folder, String glob) throws IOException {
    var names = folder.getFileSystem().getPathMatcher("glob:" + glob);
    long sum = 0;
    // Files.walk would fail at a file that the index deletes at the same time.
    try (var files = Files.list(folder)) {
      for (var file : files.toList()) {
        if (Files.isDirectory(file)) {
          sum += bytes(file, glob);
        } else if (names.matches(file.getFileName())) {
          sum += file.toFile().length();
        }
      }
    }
    return sum;
  }

  /** Returns the costs of each load in the rounds after the warm-up. */
  private Map<String, List<Costs>> measureRounds(Path fewData, Path manyData) throws Exception {
    var rounds = new LinkedHashMap<String, List<Costs>>();
    try (var few = StoreProcess.start(fewData, StoreProcess.Options.LAUNCHED);
        var many = StoreProcess.start(manyData, StoreProcess.Options.LAUNCHED)) {
      for (int round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
        for (var load : LOADS) {
          var costs = measure(few, many, load);
          if (round >= 0) {
            rounds.computeIfAbsent(load, _ -> new ArrayList<>()).add(costs);
            System.out.printf(
                "CPU time per %s: %.0f us with %d objects, %.0f us with %d, ratio %.2f%n",
                load, costs.fewMicros(), FEW, costs.manyMicros(), MANY, costs.growth());
          }
        }
      }
      assertThat(few.stop()).isZero();
      assertThat(many.stop()).isZero();
    }
    return rounds;
  }

  private Costs measure(StoreProcess few, StoreProcess many, String load) throws Exception {
    try (var clients = Executors.newVirtualThreadPerTaskExecutor()) {
      var fewMicros = clients.submit(() -> cost(few, load));
      var manyMicros = clients.submit(() -> cost(many, load));
      return new Costs(fewMicros.get(), manyMicros.get());
    }
  }

  private double cost(StoreProcess store, String load) throws Exception {
    var report = folder.resolve(store.pid() + ".json");
    var log = folder.resolve(store.pid() + ".log");
    var command = new ArrayList<>(StoreProcess.java());
    // The client lives for seconds, so C2 would only take CPU time from the servers.
    command.add(1, "-XX:TieredStopAtLevel=1");
    command.addAll(
        List.of("bench", "s3", load, "--endpoint", store.endpoint().toString(), "--size", "4KiB"));
    command.addAll(List.of("--concurrency", "64", "--warmup", "2s", "--duration", "5s"));
    command.addAll(
        List.of("--server-pid", Long.toString(store.pid()), "--json", report.toString()));
    var builder = new ProcessBuilder(command).redirectError(log.toFile());
    builder.environment().put("AWS_ACCESS_KEY_ID", StoreProcess.ACCESS_KEY);
    builder.environment().put("AWS_SECRET_ACCESS_KEY", StoreProcess.SECRET_KEY);
    var process = builder.redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
    assertThat(process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    assertThat(process.exitValue()).describedAs(Files.readString(log)).isZero();
    var run = JsonMapper.builder().build().readTree(report.toFile()).get("runs").get(0);
    return 1e6
        * run.get("serverCpuSeconds").get(Long.toString(store.pid())).asDouble()
        / run.get("total").get("count").asLong();
  }
}
