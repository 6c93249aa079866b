package ninebark.deploy.damage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Soak;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import tools.jackson.databind.JsonNode;

/**
 * Destroys a disk and measures its repair: duration, bytes read, and the effect on clients. {@code
 * -Dninebark.repair.mib=2048} sets the amount of data per disk, {@code -Dninebark.repair.disks=8}
 * the number of disks, which are all filled. In the gate, {@link ScrubIT} checks the same bound on
 * the bytes read.
 */
@Tag("soak")
class RepairIT {
  private static final int MIB = Integer.getInteger("ninebark.repair.mib", 4);
  private static final int DISKS = Integer.getInteger("ninebark.repair.disks", 16);
  private static final int AZS = 4;
  private static final int DATA_SHARDS = 6;
  private static final int SHARDS = 8;
  private static final int LARGE = 8 << 20;
  private static final int LARGE_COUNT = 6;
  private static final int SMALL = 64 << 10;
  private static final int SMALL_COUNT = 64;
  private static final int READERS = 2;
  private static final int UPLOADERS = 4;
  private static final Duration PACE = Duration.ofMillis(50);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  /** Reads to ignore after a start, because they measure the JIT compiler. */
  private static final int WARM_UP_COUNT = Soak.choose(20, 200);

  private static final int SAMPLE_COUNT = Soak.choose(60, 600);
  private static final Duration TIMEOUT = Duration.ofMinutes(30);

  @TempDir Path folder;

  private StoreProcess.Options options() throws IOException {
    var file = folder.resolve("repair.yaml");
    // A consistency check would report shards that the rebuild has just repaired, and they would be
    // read once more.
    Files.writeString(
        file,
        TestStore.STRIPES_ONLY
            + "scrub: {start-delay: 1 d}\ntopology: {az-count: "
            + AZS
            + ", disks-per-az-count: "
            + DISKS / AZS
            + "}\n");
    return StoreProcess.Options.MEASURED.with("--config", file.toString());
  }

  /** Latencies of client reads, in milliseconds. */
  private record ReadTimes(List<Double> millis) {
    double p99() {
      var sorted = millis.stream().sorted().toList();
      return sorted.get((int) Math.ceil(0.99 * sorted.size()) - 1);
    }
  }

  /** Clients that read small objects at a fixed pace until closed. */
  private static final class Clients implements AutoCloseable {
    private final ConcurrentLinkedQueue<Double> millis = new ConcurrentLinkedQueue<>();
    private final AtomicInteger number = new AtomicInteger();
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean ended;

    Clients(S3Client s3) {
      for (int i = 0; i < READERS; i++) {
        threads.add(Thread.ofPlatform().start(() -> read(s3)));
      }
    }

    private void read(S3Client s3) {
      while (!ended) {
        int which = number.getAndIncrement() % SMALL_COUNT;
        long began = System.nanoTime();
        var body = s3.getObjectAsBytes(r -> r.bucket("kept").key("small-" + which)).asByteArray();
        millis.add((System.nanoTime() - began) / 1e6);
        assertThat(body).hasSize(SMALL);
        Pace.pause(PACE);
      }
    }

    ReadTimes readTimes() throws Exception {
      Await.await(TIMEOUT, () -> millis.size() >= SAMPLE_COUNT);
      var all = List.copyOf(millis);
      return new ReadTimes(all.subList(WARM_UP_COUNT, all.size()));
    }

    @Override
    public void close() {
      ended = true;
      for (var thread : threads) {
        try {
          thread.join();
        } catch (InterruptedException interrupted) {
          Thread.currentThread().interrupt();
        }
      }
    }
  }

  /**
   * The result of the repair of one disk.
   *
   * @param seconds duration from the start of the store
   * @param busySeconds duration from the first repaired shard
   * @param lateRate bytes per second in the second half, when the code is compiled: the rate that
   *     matters for disks of terabytes
   */
  private record RepairResult(
      double seconds, double busySeconds, double lateRate, double read, double written) {
    double amplification() {
      return read / written;
    }
  }

  /** The amount of repaired data at one time. */
  private record Sample(long nanos, double written) {}

  @Test
  void the_repair_of_a_destroyed_disk_reads_at_most_k_times_its_data() throws Exception {
    var data = folder.resolve("data");
    try (var store = StoreProcess.start(data, options());
        var s3 = store.client()) {
      fill(store, s3);
      assertThat(store.stop()).isZero();
    }
    // A new process, like the one that will repair the disk.
    ReadTimes before;
    try (var store = StoreProcess.start(data, options());
        var s3 = store.client()) {
      try (var clients = new Clients(s3)) {
        before = clients.readTimes();
      }
      assertThat(store.stop()).isZero();
    }
    ReadTimes during;
    RepairResult withClients;
    destroy(data, "az-1");
    try (var store = StoreProcess.start(data, options());
        var s3 = store.client()) {
      try (var clients = new Clients(s3)) {
        withClients = awaitRepair(store);
        during = clients.readTimes();
      }
      readAll(s3);
      assertThat(store.stop()).isZero();
    }
    RepairResult alone;
    destroy(data, "az-2");
    try (var store = StoreProcess.start(data, options());
        var s3 = store.client()) {
      alone = awaitRepair(store);
      readAll(s3);
      assertThat(store.stop()).isZero();
    }
    double plain = plainCopySeconds(data, (long) alone.read, (long) alone.written);
    System.out.printf(
        "with clients: %.0f MiB repaired in %.1f s, %.2f bytes read per byte; GET of 64 KiB p99"
            + " %.1f ms before, %.1f ms during%n",
        withClients.written / (1 << 20),
        withClients.seconds,
        withClients.amplification(),
        before.p99(),
        during.p99());
    System.out.printf(
        "without clients: %.0f MiB in %.1f s, %.1f s of them after the first shard, %.2f bytes read"
            + " per byte; copying as many bytes without decoding takes %.1f s: %.0f %%,"
            + " in the second half %.0f %%%n",
        alone.written / (1 << 20),
        alone.seconds,
        alone.busySeconds,
        alone.amplification(),
        plain,
        100 * plain / alone.busySeconds,
        100 * alone.lateRate / (alone.written / plain));
    assertThat(withClients.amplification()).isLessThanOrEqualTo(DATA_SHARDS);
    assertThat(alone.amplification()).isLessThanOrEqualTo(DATA_SHARDS);
  }

  private void fill(StoreProcess store, S3Client s3) throws Exception {
    s3.createBucket(r -> r.bucket("kept"));
    for (int i = 0; i < SMALL_COUNT; i++) {
      int which = i;
      s3.putObject(
          r -> r.bucket("kept").key("small-" + which), RequestBody.fromBytes(Bodies.of(i, SMALL)));
    }
    for (int i = 0; i < LARGE_COUNT; i++) {
      int which = i;
      s3.putObject(
          r -> r.bucket("kept").key("large-" + which), RequestBody.fromBytes(Bodies.of(i, LARGE)));
    }
    long bytes = ((long) MIB << 20) * DISKS * DATA_SHARDS / SHARDS;
    load(store, bytes / LARGE - LARGE_COUNT);
  }

  /**
   * Uses the load client, because the SDK needs more CPU time than the store for many gigabytes.
   */
  private void load(StoreProcess store, long count) throws Exception {
    if (count <= 0) {
      return;
    }
    var command = new ArrayList<>(StoreProcess.java());
    command.addAll(
        List.of("bench", "s3", "put", "--endpoint", store.endpoint().toString(), "--keep"));
    command.addAll(List.of("--count", Long.toString(count), "--size", Integer.toString(LARGE)));
    command.addAll(List.of("--warmup", "0s", "--payload-mode", "unsigned"));
    command.addAll(List.of("--concurrency", Integer.toString(UPLOADERS)));
    var log = folder.resolve("load.log").toFile();
    var builder = new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log);
    builder.environment().put("AWS_ACCESS_KEY_ID", StoreProcess.ACCESS_KEY);
    builder.environment().put("AWS_SECRET_ACCESS_KEY", StoreProcess.SECRET_KEY);
    var loading = builder.start();
    try {
      assertThat(loading.waitFor(TIMEOUT.toMinutes(), TimeUnit.MINUTES)).isTrue();
      assertThat(loading.exitValue()).describedAs(Files.readString(log.toPath())).isZero();
    } finally {
      loading.destroyForcibly();
    }
  }

  private static void readAll(S3Client s3) {
    for (int i = 0; i < LARGE_COUNT; i++) {
      int which = i;
      assertThat(s3.getObjectAsBytes(r -> r.bucket("kept").key("large-" + which)).asByteArray())
          .isEqualTo(Bodies.of(i, LARGE));
    }
  }

  /** Replaces the first disk of an AZ by a new, empty one. */
  private static void destroy(Path data, String az) throws IOException {
    var disk = data.resolve("disks").resolve(az).resolve("disk-0");
    try (var files = Files.walk(disk)) {
      for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
    Files.createDirectories(disk);
    Files.writeString(disk.resolve("ADOPT"), "");
  }

  private RepairResult awaitRepair(StoreProcess store) throws Exception {
    long began = System.nanoTime();
    Await.await(TIMEOUT, () -> repair(store).get("writtenBytes").asLong() > 0);
    long first = System.nanoTime();
    List<Sample> samples = new ArrayList<>();
    Await.await(
        TIMEOUT,
        () -> {
          var now = repair(store);
          samples.add(new Sample(System.nanoTime(), now.get("writtenBytes").asDouble()));
          // Polls rarely, because that affects the measurement.
          Pace.pause(POLL_INTERVAL);
          return now.get("waitingByRemainingRedundancy").isEmpty()
              && store.page("/status").body().contains("OK: everything works");
        });
    long end = System.nanoTime();
    var repair = repair(store);
    double written = repair.get("writtenBytes").asDouble();
    return new RepairResult(
        (end - began) / 1e9,
        (end - first) / 1e9,
        lateRate(samples, written),
        repair.get("readBytes").asDouble(),
        written);
  }

  private static double lateRate(List<Sample> samples, double written) {
    var half = samples.stream().filter(sample -> sample.written >= written / 2).findFirst();
    var last = samples.stream().filter(sample -> sample.written >= written).findFirst();
    if (half.isEmpty() || last.isEmpty() || half.equals(last)) {
      return Double.NaN;
    }
    double seconds = (last.get().nanos - half.get().nanos) / 1e9;
    return (last.get().written - half.get().written) / seconds;
  }

  /**
   * Measures a plain copy of the same amount, with as many threads and regular fsyncs. It reads all
   * data of the disks, so that the page cache helps as much as during the repair.
   */
  private double plainCopySeconds(Path data, long read, long written) throws Exception {
    List<Path> containers;
    try (var files = Files.walk(data.resolve("disks"))) {
      containers =
          files
              .filter(file -> file.getParent().getFileName().toString().equals("containers"))
              .toList();
    }
    int threads = 4;
    long began = System.nanoTime();
    try (var pool = Executors.newFixedThreadPool(threads)) {
      List<Future<?>> copies = new ArrayList<>();
      for (int i = 0; i < threads; i++) {
        var sources = new ArrayList<Path>();
        for (int at = i; at < containers.size(); at += threads) {
          sources.add(containers.get(at));
        }
        var target = folder.resolve("copy-" + i);
        Callable<Long> copy = () -> copy(sources, target, read / threads, written / threads);
        copies.add(pool.submit(copy));
      }
      for (var copy : copies) {
        try {
          var _ = copy.get();
        } catch (ExecutionException failure) {
          throw new IOException("copying", failure.getCause());
        }
      }
    }
    return (System.nanoTime() - began) / 1e9;
  }

  private static long copy(List<Path> sources, Path target, long read, long written)
      throws IOException {
    var buffer = ByteBuffer.allocateDirect(1 << 20);
    long done = 0;
    long wrote = 0;
    try (var out =
        FileChannel.open(target, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      for (int next = 0; done < read; next++) {
        var source = sources.get(next % sources.size());
        try (var in = FileChannel.open(source, StandardOpenOption.READ)) {
          while (done < read && in.read(buffer.clear()) > 0) {
            done += buffer.flip().remaining();
            if (wrote * read < done * written) {
              wrote += out.write(buffer);
              out.force(false);
            }
          }
        }
      }
    }
    return done;
  }

  private static JsonNode repair(StoreProcess store) {
    return store.json("/scrub").get("repair");
  }
}
