package ninebark.deploy.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.deploy.admin.cluster.LocalCluster;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.ClusterProcess;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.storagenode.fixture.Pace;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import tools.jackson.databind.JsonNode;

/**
 * Counts the bytes of background work in a cluster whose processes have their own networks. A
 * scrub, a failed drive, a failed node, a destroyed AZ and packing follow each other. A client runs
 * all the time, and the background leader is killed during each of them. Needs root.
 */
@Tag("soak")
class NodeWorkIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  /** Six nodes with four drives in three AZs, one index replica and two gateways. */
  private static final LocalCluster.Shape SHAPE =
      new LocalCluster.Shape(3, 0, 6, 4, 1, 2, true, false);

  private static final String BUCKET = "data";
  private static final int OBJECT_COUNT = 120;
  private static final int OBJECT_BYTES = 512 << 10;
  private static final int CLIENT_OBJECT_BYTES = 20 << 10;

  /** The most that the gateways, or the nodes, receive in a second from polls and the client. */
  private static final int IDLE_BYTES_PER_SECOND = 150_000;

  @TempDir Path folder;
  private ClusterProcess cluster;
  private List<URI> endpoints;
  private final Set<String> lostNodes = new HashSet<>();
  private final Queue<Integer> acknowledged = new ConcurrentLinkedQueue<>();
  private volatile boolean isStopped;
  private final SoftAssertions softly = new SoftAssertions();
  private long repairedAfterKills;

  private interface Step {
    void run() throws Exception;
  }

  /**
   * The traffic of some work.
   *
   * @param gatewayBytes what the network interfaces of the gateways have received
   * @param nodeBytes the same for the storage nodes
   * @param shardsToGateways the bytes of shards that nodes have sent to gateways, for clients too.
   *     Shards that nodes have written to each other count negatively
   * @param betweenAzs the bytes of shards that nodes have exchanged with other AZs
   * @param withinAzs the same for other nodes of their own AZ
   */
  private record Traffic(
      long gatewayBytes,
      long nodeBytes,
      long shardsToGateways,
      long betweenAzs,
      long withinAzs,
      long clientReads,
      long seconds) {}

  @Test
  void background_bytes_stay_with_the_storage_nodes() throws Exception {
    var _ = LocalCluster.openOrCreate(folder.resolve("cluster"), SHAPE);
    try (var started = new ClusterProcess(folder.resolve("cluster"), List.of())) {
      cluster = started;
      for (var gateway : cluster.members("gateway-")) {
        // The work is slowed down, so that a leader can be killed in its middle.
        cluster.configure(
            gateway,
            yaml ->
                yaml
                    + "scrub: {start-delay: 0 s, max-bytes-per-second: 96 KiB}\n"
                    + "repair: {repairs-at-once: 1}\n");
      }
      endpoints = cluster.startAll();
      try (var s3 = StoreProcess.client(endpoints.getFirst())) {
        s3.createBucket(create -> create.bucket(BUCKET));
        for (int number = 0; number < OBJECT_COUNT; number++) {
          put(s3, number);
        }
      }

      var client = new FutureTask<>(this::runClient, true);
      Thread.ofPlatform().daemon().start(client);
      try {
        scrub();
        failDrive();
        failNodes("a node", 2, "node-2");
        awaitRedundancy();
        failNodes("an AZ", 1, "node-3", "node-6");
        pack();
      } finally {
        isStopped = true;
      }
      client.get();
      try (var s3 = StoreProcess.client(endpoints.getFirst())) {
        assertThat(acknowledged).hasSizeGreaterThan(OBJECT_COUNT);
        acknowledged.forEach(number -> read(s3, number));
      }
      softly
          .assertThat(repairedAfterKills)
          .as("shards that were left to the next leaders")
          .isPositive();
      softly.assertAll();
    }
  }

  private static byte[] body(int number) {
    return Bodies.of(number, number < OBJECT_COUNT ? OBJECT_BYTES : CLIENT_OBJECT_BYTES);
  }

  private void put(S3Client s3, int number) {
    s3.putObject(put -> put.bucket(BUCKET).key("" + number), RequestBody.fromBytes(body(number)));
    acknowledged.add(number);
  }

  private static void read(S3Client s3, int number) {
    var bytes = s3.getObjectAsBytes(get -> get.bucket(BUCKET).key("" + number)).asByteArray();
    assertThat(Bodies.sha256(bytes)).isEqualTo(Bodies.sha256(body(number)));
  }

  private void runClient() {
    try (var first = StoreProcess.client(endpoints.getFirst());
        var second = StoreProcess.client(endpoints.getLast())) {
      for (int number = OBJECT_COUNT; !isStopped; number++) {
        try {
          put(number % 2 == 0 ? first : second, number);
          read(number % 2 == 0 ? first : second, number);
        } catch (SdkException gatewayIsDown) {
          // Everything that was acknowledged is read again at the end.
        }
        Pace.pause(Duration.ofSeconds(1));
      }
    }
  }

  private void scrub() throws Exception {
    var leader = cluster.backgroundLeader();
    var next = other(leader);
    Await.await(
        TIMEOUT, () -> sum(disks(leader, "/scrub"), "heldBytes") > OBJECT_COUNT * OBJECT_BYTES);
    long held = sum(disks(leader, "/scrub"), "heldBytes");
    command(leader, "/scrub/start", Map.of());
    var scrubbed = new AtomicLong();
    var traffic =
        withChangeOfLeader(
            leader,
            // The other gateway learns the progress from the index.
            () ->
                Await.await(TIMEOUT, () -> sum(disks(next, "/scrub"), "checkedBytes") > held / 10),
            () -> {
              Await.await(
                  TIMEOUT,
                  () ->
                      disks(next, "/scrub").stream()
                          .allMatch(disk -> disk.get("done").asBoolean()));
              assertThat(sum(disks(next, "/scrub"), "checkedBytes")).isGreaterThan(held * 95 / 100);
              scrubbed.set(metric(next, "ninebark_scrub_bytes_total"));
            });
    System.out.printf(
        "a scrub of %d bytes, %d of them after the kill: %s%n", held, scrubbed.get(), traffic);
    softly
        .assertThat(scrubbed.get())
        .as("the next leader continues the pass")
        .isLessThan(held * 95 / 100);
    softly.assertThat(traffic.betweenAzs + traffic.withinAzs).isLessThan(held / 100);
    assertOnlyMessages(traffic, held);
  }

  /** The drive is on the node that fails next, so that twelve remain for RS(7,5) in the end. */
  private void failDrive() throws Exception {
    var leader = cluster.backgroundLeader();
    var disk =
        disks(leader, "/disks").stream()
            .filter(each -> each.get("node").asString().equals("node-2"))
            .max(Comparator.comparingLong(each -> each.get("heldBytes").asLong()))
            .orElseThrow();
    var id = disk.get("disk").asString();
    Files.move(Path.of(disk.get("drive").get("folder").asString()), folder.resolve("failed-drive"));
    rebuild(
        "a drive",
        2,
        leader,
        List.of(disk),
        () -> command(leader, "/disks/fail", Map.of("disk", id)));
  }

  private void failNodes(String what, int otherAzCount, String... nodes) throws Exception {
    var leader = cluster.backgroundLeader();
    var lost =
        disks(leader, "/disks").stream()
            .filter(each -> List.of(nodes).contains(each.get("node").asString()))
            .filter(each -> !each.get("failed").asBoolean())
            .toList();
    cluster.kill(nodes);
    lostNodes.addAll(List.of(nodes));
    rebuild(
        what,
        otherAzCount,
        leader,
        lost,
        () -> {
          for (var node : nodes) {
            command(leader, "/disks/fail", Map.of("node", node));
          }
        });
  }

  /**
   * Waits as an operator would. A gateway that was killed reports its unfinished repairs when it
   * returns, and their shards count as missing until they are verified once more.
   */
  private void awaitRedundancy() throws Exception {
    for (var gateway : cluster.members("gateway-")) {
      Await.await(TIMEOUT, () -> metric(gateway, "ninebark_repair_queue") == 0);
    }
    for (var gateway : cluster.members("gateway-")) {
      Await.await(
          TIMEOUT,
          () ->
              cluster.pages(gateway, TIMEOUT).json("/status").get("azs").values().stream()
                  .anyMatch(az ->
                      az.get("az").asString().equals("az-3") && az.get("mayFail").asBoolean()));
    }
  }

  private void rebuild(
      String what, int otherAzCount, String leader, List<JsonNode> lost, Step giveUp)
      throws Exception {
    var next = other(leader);
    var ids = lost.stream().map(disk -> disk.get("disk")).toList();
    Await.await(
        TIMEOUT,
        () ->
            disks(leader, "/disks").stream()
                .filter(disk -> ids.contains(disk.get("disk")))
                .allMatch(disk -> disk.get("state").asString().equalsIgnoreCase("offline")));
    long lostBytes = sum(lost, "heldBytes");
    long nextBefore = metric(next, "ninebark_repair_shards_total");
    var byLeader = new AtomicLong(-metric(leader, "ninebark_repair_shards_total"));
    var traffic =
        withChangeOfLeader(
            leader,
            () -> {
              giveUp.run();
              Await.await(
                  TIMEOUT,
                  () -> byLeader.get() + metric(leader, "ninebark_repair_shards_total") > 0);
              byLeader.addAndGet(metric(leader, "ninebark_repair_shards_total"));
            },
            () -> Await.await(TIMEOUT, () -> isRebuilt(next, ids)));
    long byNext = metric(next, "ninebark_repair_shards_total") - nextBefore;
    repairedAfterKills += byNext;
    System.out.printf(
        "%s with %d bytes, of which %d shards were repaired before the kill and %d after it: %s%n",
        what, lostBytes, byLeader.get(), byNext, traffic);
    // The shards that the client could not write meanwhile are repaired or moved too.
    long ofClient = 4L * CLIENT_OBJECT_BYTES * traffic.clientReads;
    softly
        .assertThat(traffic.betweenAzs)
        .as("one byte from each other AZ, and the repairs that the kill has interrupted")
        .isBetween(lostBytes / 2, otherAzCount * (lostBytes + ofClient) * 12 / 10);
    assertOnlyMessages(traffic, lostBytes);
  }

  private void pack() throws Exception {
    var leader = cluster.backgroundLeader();
    long before = peerBytes("other");
    var traffic =
        withChangeOfLeader(
            leader,
            () -> {
              command(leader, "/reencoding/start", Map.of("class", "STANDARD"));
              Await.await(TIMEOUT, () -> peerBytes("other") > before);
            },
            () -> Await.await(TIMEOUT, () -> isPacked(other(leader))));
    var run = reencoding(other(leader));
    System.out.printf("packing %s: %s%n", run, traffic);

    softly.assertThat(traffic.betweenAzs).isGreaterThan((long) OBJECT_COUNT * OBJECT_BYTES);
    assertOnlyMessages(traffic, (long) OBJECT_COUNT * OBJECT_BYTES);
  }

  /** On a busy machine a node may look offline for a moment, and the run must then be repeated. */
  private boolean isPacked(String gateway) throws IOException, InterruptedException {
    var run = reencoding(gateway);
    if (run.get("stage").asString().equals("running")) {
      return false;
    }
    if (run.get("failedVersions").asLong() > 0) {
      command(gateway, "/reencoding/start", Map.of("class", "STANDARD"));
      return false;
    }
    return true;
  }

  private JsonNode reencoding(String gateway) throws IOException {
    return cluster.pages(gateway, TIMEOUT).json("/reencoding").get("reencodings").values().stream()
        .filter(run -> run.get("storageClass").asString().equals("STANDARD"))
        .findFirst()
        .orElseThrow();
  }

  private boolean isRebuilt(String gateway, List<JsonNode> ids)
      throws IOException, InterruptedException {
    var disks = disks(gateway, "/disks");
    return disks.stream()
            .filter(disk -> ids.contains(disk.get("disk")))
            .allMatch(disk -> disk.get("failed").asBoolean() && disk.get("groups").asLong() == 0)
        && metric(gateway, "ninebark_background_leader") > 0
        && metric(gateway, "ninebark_repair_incomplete_groups") == 0;
  }

  private void assertOnlyMessages(Traffic traffic, long workBytes) {
    long idleBytes = traffic.seconds * IDLE_BYTES_PER_SECOND;
    softly
        .assertThat(traffic.shardsToGateways)
        .as("only what the client reads")
        .isLessThan(2L * CLIENT_OBJECT_BYTES * (traffic.clientReads + 1));
    softly.assertThat(traffic.gatewayBytes).isLessThan(workBytes / 100 + idleBytes);
    long peerBytes = traffic.betweenAzs + traffic.withinAzs;
    softly
        .assertThat(traffic.nodeBytes)
        .as("the kernel confirms the counts of the nodes")
        .isBetween(peerBytes, peerBytes * 11 / 10 + idleBytes);
  }

  /** Runs two steps, kills the leader between them, and starts it again afterwards. */
  private Traffic withChangeOfLeader(String leader, Step begin, Step finish) throws Exception {
    var next = other(leader);
    long began = System.nanoTime();
    int acknowledgedBefore = acknowledged.size();
    long received = -received(leader) - received(next);
    long nodeBytes = -ofNodes(this::received);
    long sent = -ofNodes(this::sentBytes);
    long betweenAzs = -peerBytes("other");
    long withinAzs = -peerBytes("same");
    long inGateways = -tasksIn(leader) - tasksIn(next);
    begin.run();
    received += received(leader);
    inGateways += tasksIn(leader);
    cluster.kill(leader);
    finish.run();
    softly.assertThat(inGateways + tasksIn(next)).as("tasks that a gateway ran itself").isZero();
    sent += ofNodes(this::sentBytes);
    betweenAzs += peerBytes("other");
    withinAzs += peerBytes("same");
    var traffic =
        new Traffic(
            received + received(next),
            nodeBytes + ofNodes(this::received),
            sent - betweenAzs - withinAzs,
            betweenAzs,
            withinAzs,
            acknowledged.size() - acknowledgedBefore,
            1 + Duration.ofNanos(System.nanoTime() - began).toSeconds());
    cluster.run("start-node", leader);
    return traffic;
  }

  private static String other(String gateway) {
    return gateway.equals("gateway-1") ? "gateway-2" : "gateway-1";
  }

  private long tasksIn(String gateway) throws IOException {
    return metric(gateway, "ninebark_tasks_in_gateway_total");
  }

  private long sentBytes(String node) throws IOException {
    return metric(node, "ninebark_node_sent_bytes_total");
  }

  private long metric(String member, String name) throws IOException {
    return (long) cluster.pages(member, TIMEOUT).metric(name);
  }

  /** Returns the bytes that the kernel has counted for the network interface of a process. */
  private long received(String member) throws IOException {
    return Files.readAllLines(Path.of("/proc/" + cluster.process(member).pid() + "/net/dev"))
        .stream()
        .filter(line -> line.strip().startsWith("eth0:"))
        .mapToLong(line -> Long.parseLong(line.strip().split("[:\\s]+", -1)[1]))
        .sum();
  }

  private interface Count {
    long of(String node) throws IOException;
  }

  private long ofNodes(Count count) throws IOException {
    long sum = 0;
    for (var node : cluster.members("node-")) {
      sum += lostNodes.contains(node) ? 0 : count.of(node);
    }
    return sum;
  }

  private long peerBytes(String az) throws IOException {
    return ofNodes(node ->
        cluster
            .pages(node, TIMEOUT)
            .page("/metrics")
            .body()
            .lines()
            .filter(line -> line.startsWith("ninebark_node_peer_bytes_total{"))
            .filter(line -> line.contains("peer_az=\"" + az))
            .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
            .sum());
  }

  private List<JsonNode> disks(String gateway, String endpoint) throws IOException {
    return List.copyOf(cluster.pages(gateway, TIMEOUT).json(endpoint).get("disks").values());
  }

  private static long sum(List<JsonNode> disks, String field) {
    return disks.stream().mapToLong(disk -> disk.get(field).asLong()).sum();
  }

  private void command(String gateway, String path, Map<String, String> parameters)
      throws IOException, InterruptedException {
    var _ = cluster.adminClient(gateway).command(path, parameters);
  }
}
