package ninebark.deploy.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.ClusterProcess;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.ManyKeys;
import ninebark.gateway.protocol.digest.JdkDigests;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.TarWriter;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Fills a cluster of processes, whose index splits by itself and loses a server meanwhile. Then all
 * objects are listed, compared and deleted, and the space must return. {@code
 * -Dninebark.keys=10000000} sets their number.
 */
@Tag("soak")
class LargeClusterIT {
  private static final int KEYS = Integer.getInteger("ninebark.keys", 1_000_000);

  /** A folder is written as one archive, and deleted with one request. */
  private static final int FOLDER_KEYS = ManyKeys.FOLDER_KEYS;

  private static final int FOLDERS = KEYS / FOLDER_KEYS;
  private static final String BUCKET = "/many";
  private static final int CLIENTS = 4;

  /** The first object of each folder is stored in shards, the others in the index. */
  private static final int STRIPED_BYTES = 20 << 10;

  /** About a quarter of what all objects need. */
  private static final long PARTITION_BYTES = 20L * KEYS;

  /** Ten million objects have the default. Garbage waits as long. */
  private static final long SNAPSHOT_SECONDS = Math.clamp(KEYS / 16_667 + 1, 30, 600);

  /** The part of the space that may still be used at the end. */
  private static final double MOST_LEFT = 0.2;

  private static final Duration TIMEOUT = Duration.ofMinutes(45);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path folder;

  /** Commands replace {@code System.out} while they run. */
  private final PrintStream out = System.out;

  private final long began = System.nanoTime();
  private final List<String> summary = Collections.synchronizedList(new ArrayList<>());
  private ClusterProcess cluster;
  private SignedClient client;
  private String lost;

  @Test
  void all_objects_survive_splits_and_a_lost_server_and_their_space_returns() throws Exception {
    var shape = "--azs 3 --nodes 3 --replicas 3 --gateways 1 --production";
    try (var processes = new ClusterProcess(folder, List.of(shape.split(" ")));
        var http = new SignedClient(processes.start())) {
      cluster = processes;
      client = http;
      configure();
      client.send("PUT", BUCKET, "", new byte[0]);
      // In any order, so that all partitions grow.
      var folders = new ArrayList<>(IntStream.range(0, FOLDERS).boxed().toList());
      Collections.shuffle(folders, new Random(1));
      int before = FOLDERS * 2 / 3;

      forEach("written", folders.subList(0, before), this::write, () -> {});
      Await.await(TIMEOUT, () -> splitCount() > 0);
      forEach(
          "written while a server is replaced",
          folders.subList(before, FOLDERS),
          this::write,
          this::replaceLeader);
      var full = space();
      note("full: %s, after %d splits", full, splitCount());
      out.print(index("partitions"));

      forEach("listed and compared", folders, this::compare, () -> {});
      forEach("deleted", folders, this::delete, () -> {});
      assertThat(list("")).doesNotContain("<Key>");
      client.send("DELETE", BUCKET, "", new byte[0]);
      awaitSpace(full);
      note("%d splits; %d requests were retried", splitCount(), client.retryCount());
    } finally {
      out.printf("Summary for %,d objects:%n  %s%n", KEYS, String.join("\n  ", summary));
    }
  }

  /** Restarts the cluster with limits that fit the number of objects. */
  private void configure() throws Exception {
    cluster.close();
    var settings =
        "snapshots: {interval: %d s, keep-count: 1}\ngarbage-collection: {grace: %1$d s}\n"
            .formatted(SNAPSHOT_SECONDS);
    var limits = "cluster:\n  partition-limits: {max-bytes: %d}\n".formatted(PARTITION_BYTES);
    for (var member : cluster.members("index-")) {
      cluster.configure(member, text -> settings + text);
    }
    // By default, one user has memory for three archives at a time.
    var memory = "gateway: {client-memory-bytes: 96 MiB}\n";
    cluster.configure("gateway-1", text -> settings + memory + text.replace("cluster:\n", limits));
    if (KEYS >= 1_000_000) {
      cluster.optimize();
    }
    cluster.start();
  }

  private String index(String... command) {
    var arguments = new ArrayList<>(List.of("index"));
    arguments.addAll(List.of(command));
    arguments.add("--config=" + cluster.folder("gateway-1").resolve("ninebark.yaml"));
    return CommandOutput.printed(0, arguments.toArray(String[]::new));
  }

  private long splitCount() throws IOException {
    try (var lines = Files.lines(cluster.folder("gateway-1").resolve("log"))) {
      return lines.filter(line -> line.contains("so the new partition")).count();
    }
  }

  /** Kills a server for good, and moves its replicas of all partitions to a new one. */
  private void replaceLeader() throws Exception {
    lost = cluster.leader();
    cluster.kill(lost);
    long killed = System.nanoTime();
    cluster.run("add-node", "--roles=index", lost.replace("index", "az"));
    var data = "--data=" + cluster.folder("gateway-1").resolve("data");
    CommandOutput.printed(0, "node", "remove", lost, data);
    Waiting.awaitAsserted(
        TIMEOUT,
        () -> {
          Pace.pause(Duration.ofSeconds(2));
          assertThat(index("partitions").lines().filter(line -> line.matches("\\d+ .*")))
              .hasSizeGreaterThan(1)
              .allMatch(line -> line.endsWith("index-4") && !line.contains(lost));
        });
    note(
        "%s was killed; %.0f s later, index-4 had its replicas of %d partitions",
        lost, secondsSince(killed), splitCount() + 1);
  }

  private static String key(int folder, int number) {
    return "%05d/".formatted(folder) + Integer.toString(FOLDER_KEYS + number).substring(1);
  }

  private static byte[] body(String key) {
    int count = key.endsWith("/000") ? STRIPED_BYTES / key.length() : 3;
    return key.repeat(count).getBytes(StandardCharsets.UTF_8);
  }

  private void write(int folder) throws Exception {
    var archive = new TarWriter();
    for (int number = 0; number < FOLDER_KEYS; number++) {
      var key = key(folder, number);
      archive.add(key, Map.of(), body(key));
    }
    client.send(
        "PUT", BUCKET + "/tar", "", archive.finish(), "x-amz-meta-snowball-auto-extract", "true");
  }

  private String list(String after) throws Exception {
    var query =
        "list-type=2" + (after.isEmpty() ? "" : "&start-after=" + after.replace("/", "%2F"));
    return client.send("GET", BUCKET, query, new byte[0]).body();
  }

  /** Each page begins behind the folder before it, so the pages together show the whole bucket. */
  private void compare(int folder) throws Exception {
    var page = list(folder == 0 ? "" : key(folder - 1, FOLDER_KEYS - 1));
    assertThat(page.contains("<IsTruncated>false")).isEqualTo(folder == FOLDERS - 1);
    var entries = page.split("<Contents>", -1);
    assertThat(entries.length - 1).isEqualTo(FOLDER_KEYS);
    for (int number = 0; number < FOLDER_KEYS; number++) {
      var key = key(folder, number);
      var body = body(key);
      var entry = entries[1 + number];
      if (!entry.contains("<Key>" + key + "<")
          || !entry.contains("<Size>" + body.length + "<")
          || !entry.contains(HexFormat.of().formatHex(JdkDigests.md5().digest(body)))) {
        throw new AssertionError("found %s, expected %s".formatted(entry, key));
      }
    }
    for (var key : List.of(key(folder, 0), key(folder, 1 + folder % (FOLDER_KEYS - 1)))) {
      assertThat(client.send("GET", BUCKET + "/" + key, "", new byte[0]).body())
          .isEqualTo(new String(body(key), StandardCharsets.UTF_8));
    }
  }

  private void delete(int folder) throws Exception {
    var xml = new StringBuilder("<Delete><Quiet>true</Quiet>");
    for (int number = 0; number < FOLDER_KEYS; number++) {
      xml.append("<Object><Key>").append(key(folder, number)).append("</Key></Object>");
    }
    var body = xml.append("</Delete>").toString().getBytes(StandardCharsets.UTF_8);
    var md5 = Base64.getEncoder().encodeToString(JdkDigests.md5().digest(body));
    assertThat(client.send("POST", BUCKET, "delete=", body, "content-md5", md5).body())
        .doesNotContain("<Error>");
  }

  private interface FolderWork {
    void run(int folder) throws Exception;
  }

  private interface Step {
    void run() throws Exception;
  }

  /** Lets several clients work on the folders, and prints each twentieth of their progress. */
  private void forEach(String done, List<Integer> folders, FolderWork work, Step meanwhile)
      throws Exception {
    long start = System.nanoTime();
    long count = (long) folders.size() * FOLDER_KEYS;
    var finished = new AtomicInteger();
    var clients = Executors.newFixedThreadPool(CLIENTS);
    try {
      var results = new ArrayList<Future<?>>();
      for (int folder : folders) {
        Callable<Void> task =
            () -> {
              work.run(folder);
              int now = finished.incrementAndGet();
              if (now == folders.size()) {
                double seconds = secondsSince(start);
                note("%,d %s in %.0f s: %,.0f/s", count, done, seconds, count / seconds);
              } else if (now % Math.ceilDiv(folders.size(), 20) == 0) {
                progress("%,d of %,d %s".formatted(now * FOLDER_KEYS, count, done));
              }
              return null;
            };
        results.add(clients.submit(task));
      }
      meanwhile.run();
      for (var result : results) {
        result.get();
      }
    } finally {
      clients.shutdownNow();
    }
  }

  /**
   * @param rows files of RocksDB on the servers of the index
   * @param indexes all their files, with the logs and the newest checkpoint of each partition
   * @param shards those that are not erased, with the snapshots of the index
   * @param disks all containers, also with erased shards
   */
  private record Space(long rows, long indexes, long shards, long disks) {
    @Override
    public String toString() {
      return "%,d KiB of rows in %,d KiB of index folders; %,d KiB of shards in %,d KiB on disks"
          .formatted(rows >> 10, indexes >> 10, shards >> 10, disks >> 10);
    }
  }

  private Space space() throws Exception {
    long rows = 0;
    long indexes = 0;
    for (var member : cluster.members("index-")) {
      if (!member.equals(lost)) {
        rows += bytes(cluster.folder(member).resolve("data"), "glob:**/rows/*.{sst,blob}");
        indexes += bytes(cluster.folder(member).resolve("data"), "glob:**");
      }
    }
    double used = 0;
    double shards = 0;
    for (var node : cluster.members("node-")) {
      var pages = cluster.pages(node, TIMEOUT);
      used += pages.metric("ninebark_disk_used_bytes");
      // Open containers are preallocated, so their size says little.
      shards +=
          pages.metric("ninebark_disk_written_bytes_total")
              - pages.metric("ninebark_disk_garbage_bytes")
              - pages.metric("ninebark_disk_reclaimed_bytes_total");
    }
    return new Space(rows, indexes, (long) shards, (long) used);
  }

  /** Counts a file with several links once, and none that is deleted meanwhile. */
  private static long bytes(Path folder, String names) throws IOException {
    var matcher = folder.getFileSystem().getPathMatcher(names);
    var sizes = new HashMap<Object, Long>();
    Files.walkFileTree(
        folder,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            if (matcher.matches(file)) {
              sizes.put(attributes.fileKey(), attributes.size());
            }
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException deleted) {
            return FileVisitResult.CONTINUE;
          }
        });
    return sizes.values().stream().mapToLong(Long::longValue).sum();
  }

  private void awaitSpace(Space full) throws Exception {
    long start = System.nanoTime();
    var next = new AtomicReference<>(Deadline.after(Duration.ZERO));
    try {
      Await.await(
          TIMEOUT,
          () -> {
            if (!next.get().left().isZero()) {
              return false;
            }
            next.set(Deadline.after(Duration.ofSeconds(30)));
            var left = space();
            progress("left: " + left);
            return left.rows < MOST_LEFT * full.rows && left.shards < MOST_LEFT * full.shards;
          });
    } finally {
      note("%.0f s later: %s", secondsSince(start), space());
    }
  }

  private static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }

  private void progress(String line) {
    out.printf("%5.0f s  %s%n", secondsSince(began), line);
  }

  private void note(String format, Object... arguments) {
    var line = format.formatted(arguments);
    summary.add(line);
    progress(line);
  }
}
