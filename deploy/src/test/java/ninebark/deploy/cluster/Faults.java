package ninebark.deploy.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.ClusterProcess;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.trust.ProcessRole;

/** Faults of a cluster, each with a name, an injection and a way to heal it. */
final class Faults {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final ClusterProcess cluster;
  private final Random random;
  private final Map<String, Fault> all = new LinkedHashMap<>();

  /** An action on the cluster. */
  @FunctionalInterface
  interface Act {
    void run() throws Exception;
  }

  /** The availability of reads during a fault. */
  enum Reads {
    /** Every reachable gateway serves reads. */
    AVAILABLE,
    /** A partitioned gateway may refuse reads, another gateway serves them. */
    AVAILABLE_ELSEWHERE,
    /** No gateway is running. */
    STOP
  }

  /**
   * One fault.
   *
   * @param reads availability of reads during the fault
   */
  record Fault(String name, Act inject, Act heal, Reads reads) {
    @Override
    public String toString() {
      return name;
    }
  }

  Faults(ClusterProcess cluster, Random random) throws IOException {
    this.cluster = cluster;
    this.random = random;
    for (var member : cluster.members()) {
      add("kill-" + member, () -> cluster.kill(member), () -> cluster.run("start-node", member));
    }
    for (int az = 1; az <= 4; az++) {
      killAz("az-" + az);
    }
    killLeader();
    pauseLeader();
    suspendLeader();
    // A machine with all roles loses its gateway's connections too.
    var reads = cluster.members("machine-").isEmpty() ? Reads.AVAILABLE : Reads.AVAILABLE_ELSEWHERE;
    partition("partition-leader", cluster::leader, reads);
    partition("partition-leader-one-way", cluster::leader, reads, "--one-way");
    partition("partition-node", () -> any(ProcessRole.STORAGE), reads);
    partition("partition-node-one-way", () -> any(ProcessRole.STORAGE), reads, "--one-way");
    partition("partition-gateway", () -> any(ProcessRole.GATEWAY), Reads.AVAILABLE_ELSEWHERE);
    add("cut-one-link", this::cutOneLink, () -> cluster.run("heal"));
    loseLargePackets();
    slowDisks();
    fill();
    wipe();
    add("add-node", this::addNode, () -> {});
    all.put("restart-all", new Fault("restart-all", this::restartAll, () -> {}, Reads.STOP));
  }

  List<Fault> all() {
    return List.copyOf(all.values());
  }

  /** Kills all processes of an AZ at the same time. */
  private void killAz(String az) throws IOException {
    var inside = cluster.members(one -> one.az().equals(az));
    // Each single member is killed anyway.
    if (inside.size() < 2) {
      return;
    }
    add(
        "kill-" + az,
        () -> cluster.kill(inside.toArray(String[]::new)),
        () -> cluster.run("start"));
  }

  private String any(ProcessRole role) throws IOException {
    var members = cluster.members(role);
    return members.get(random.nextInt(members.size()));
  }

  private void killLeader() {
    add("kill-leader", () -> cluster.kill(cluster.leader()), () -> cluster.run("start"));
  }

  private void add(String name, Act inject, Act heal) {
    all.put(name, new Fault(name, inject, heal, Reads.AVAILABLE));
  }

  /**
   * Pauses the leader beyond its election timeout, so that it wakes up with another leader elected.
   */
  private void pauseLeader() {
    var paused = new ArrayList<String>();
    add(
        "pause-leader",
        () -> {
          paused.add(cluster.leader());
          cluster.signal(paused.getLast(), "STOP");
        },
        () -> cluster.signal(paused.removeLast(), "CONT"));
  }

  /** Suspends the leader, which then resumes without knowing that any time has passed. */
  private void suspendLeader() {
    var suspended = new ArrayList<AutoCloseable>();
    add(
        "suspend-leader",
        () -> suspended.add(cluster.suspend(cluster.leader())),
        () -> suspended.removeLast().close());
  }

  /** Separates the leader from one other replica, while both still reach the third. */
  private void cutOneLink() throws Exception {
    var leader = cluster.leader();
    var followers = new ArrayList<>(cluster.members(ProcessRole.INDEX));
    followers.remove(leader);
    cluster.run("partition", leader, "--from", followers.get(random.nextInt(followers.size())));
  }

  /** Gives the leader's port of the switch a smaller MTU, until the status has named the leader. */
  private void loseLargePackets() {
    var victim = new ArrayList<String>();
    Act inject =
        () -> {
          victim.add(cluster.leader());
          cluster.limitPackets(victim.getLast(), 1400);
        };
    Act heal =
        () -> {
          try {
            awaitWarningAbout(victim.getLast());
          } finally {
            cluster.limitPackets(victim.removeLast(), 1500);
          }
        };
    var name = "lose-large-packets";
    all.put(name, new Fault(name, inject, heal, Reads.AVAILABLE_ELSEWHERE));
  }

  private void awaitWarningAbout(String member) throws Exception {
    var gateways = new ArrayList<>(cluster.members(ProcessRole.GATEWAY));
    gateways.remove(member);
    var pages = cluster.pages(gateways.getFirst(), TIMEOUT);
    Await.await(
        TIMEOUT,
        () ->
            pages
                .json("/status")
                .path("findings")
                .valueStream()
                .filter(finding -> !finding.path("level").asString().equalsIgnoreCase("ok"))
                .anyMatch(finding -> finding.path("what").asString().contains(member)));
  }

  /** Chooses the affected member at the time of the injection. */
  @FunctionalInterface
  private interface Choice {
    String member() throws Exception;
  }

  private void partition(String name, Choice choice, Reads reads, String... more) {
    Act inject =
        () -> {
          var arguments = new ArrayList<>(List.of(more));
          arguments.add(choice.member());
          System.out.println(name + ": " + arguments);
          cluster.run("partition", arguments.toArray(String[]::new));
        };
    all.put(name, new Fault(name, inject, () -> cluster.run("heal"), reads));
  }

  /** Slows down one node by a factor of thirty, without errors. */
  private void slowDisks() throws IOException {
    var stopped = new AtomicBoolean();
    var limping = new ArrayList<Thread>();
    var node = any(ProcessRole.STORAGE);
    Runnable pulse =
        () -> {
          try {
            while (!stopped.get()) {
              cluster.signal(node, "STOP");
              Pace.pause(Duration.ofMillis(290));
              cluster.signal(node, "CONT");
              Pace.pause(Duration.ofMillis(10));
            }
          } catch (IOException | InterruptedException ended) {
            throw new IllegalStateException(ended);
          }
        };
    add(
        "slow-disks",
        () -> limping.add(Thread.ofPlatform().start(pulse)),
        () -> {
          stopped.set(true);
          limping.removeLast().join();
        });
  }

  private Path anyDisk(String node) throws IOException {
    try (var found = Files.walk(cluster.folder(node).resolve("data").resolve("disks"), 3)) {
      return found
          .filter(each -> Files.isDirectory(each.resolve("containers")))
          .sorted()
          .findFirst()
          .orElseThrow();
    }
  }

  /** Fills the file system of a disk with a file of another program. */
  private void fill() throws IOException {
    var node = any(ProcessRole.STORAGE);
    add(
        "fill-disk",
        () -> {
          cluster.kill(node);
          var disk = anyDisk(node);
          var aside = disk.resolveSibling("aside");
          Files.move(disk, aside);
          Files.createDirectory(disk);
          shell(
              "mount -t tmpfs -o size=$(( $(du -sm %s | cut -f1) + 24 ))m ninebark %s"
                  .formatted(aside, disk));
          shell("cp -a %s/. %s && rm -r %s".formatted(aside, disk, aside));
          cluster.run("start-node", node);
          shell("dd if=/dev/zero of=%s/filler bs=64k 2>/dev/null || true".formatted(disk));
        },
        () -> {
          cluster.kill(node);
          var disk = anyDisk(node);
          var aside = disk.resolveSibling("aside");
          shell("rm %s/filler && cp -a %s %s && umount %s".formatted(disk, disk, aside, disk));
          Files.delete(disk);
          Files.move(aside, disk);
          cluster.run("start-node", node);
        });
  }

  /** Replaces a disk by an empty one, which must not count as the old disk. */
  private void wipe() throws IOException {
    var node = any(ProcessRole.STORAGE);
    add(
        "wipe-disk",
        () -> {
          cluster.kill(node);
          shell("find %s -mindepth 1 -delete".formatted(anyDisk(node)));
          cluster.run("start-node", node);
        },
        () -> {});
  }

  /** Not a fault, but as sudden: a node is added under load. */
  private void addNode() throws Exception {
    var added = cluster.run("add-node", "az-1").replaceAll("(?s).*(node-\\d+) is running.*", "$1");
    Await.await(
        TIMEOUT, () -> cluster.metric(added, "ninebark_node_received_bytes_total") > 1 << 20);
  }

  private void restartAll() throws Exception {
    var order = new ArrayList<>(cluster.members());
    Collections.shuffle(order, random);
    System.out.println("all processes are killed and restarted in the order " + order);
    cluster.kill(order.toArray(String[]::new));
    cluster.run("start-node", order.toArray(String[]::new));
  }

  private static void shell(String command) throws IOException, InterruptedException {
    int code = new ProcessBuilder("sh", "-c", command).inheritIO().start().waitFor();
    if (code != 0) {
      throw new IOException("exit code " + code + ": " + command);
    }
  }
}
