package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.Partition;
import ninebark.metadata.Query;
import ninebark.metadata.SplitLimits;
import ninebark.metadata.partition.PartitionBalancer;
import ninebark.metadata.partition.PartitionList;
import ninebark.metadata.partition.PartitionMonitor;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.IndexPeer;
import ninebark.metadata.raft.PrivateFields;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.metadata.raft.routing.PartitionedIndex;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Seeds;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The second partition of an index moves between servers, and is repaired, while it is used. */
@Tag("gate")
class PartitionReplicaTest {
  private static final UUID SECOND = new UUID(1, 2);
  private static final int REGISTERS = 8;

  @TempDir Path folder;
  private final long seed = Seeds.choose();
  private TestGroup servers;
  private PartitionedIndex client;
  private Bucket bucket;

  /** Starts the servers; the first three get the second partition. */
  private void start(int serverCount) throws IOException {
    servers = new TestGroup(folder, serverCount, IndexLimits.DEFAULT);
    servers.startAll();
    var patient = IndexLimits.DEFAULT.withSubmitTimeout(Duration.ofMinutes(2));
    client =
        PartitionedIndex.connect(
            servers.group,
            TestGroup.PLAINTEXT,
            patient,
            InstantSource.system(),
            new SimpleMeterRegistry());
    bucket = GroupTest.bucket(client);
    var from = new KeyPosition(bucket.id(), RegisterLoad.key(REGISTERS / 2));
    client.submit(new Command.SplitPartition(from, SECOND, replicas(Set.of("r1", "r2", "r3"))));
  }

  @AfterEach
  void stop() throws IOException {
    client.close();
    servers.close();
    assertThat(servers.panics).isEmpty();
  }

  private List<Partition.Replica> replicas(Set<String> ids) {
    return servers.group.replicas().stream().filter(each -> ids.contains(each.id())).toList();
  }

  private RegisterLoad load() {
    return new RegisterLoad(seed, List.of(client, client), bucket.id(), REGISTERS);
  }

  private Index second() throws IOException {
    return client.partitions().get(1);
  }

  private String leader() throws IOException {
    return second().query(new Query.MeasurePartition()).voters().leader();
  }

  private Path folderOn(String server) {
    return servers.folderOf(server).resolve("partitions").resolve(SECOND.toString());
  }

  private Optional<RaftIndex> replicaOn(String server) {
    return servers.replica(server).otherPartitions().orElseThrow().running().stream().findFirst();
  }

  private void place(Set<String> ids) throws IOException {
    var own = second().query(new Query.ReadPartitionBounds()).own().orElseThrow();
    client.submit(new Command.PlacePartition(own, replicas(ids)));
  }

  private void awaitReplicas(Set<String> ids) throws Exception {
    TestGroup.awaitPatiently(
        "healthy replicas on " + ids,
        () -> {
          var voters = second().query(new Query.MeasurePartition()).voters();
          return voters.isComplete()
                  && voters.all().equals(ids)
                  && ids.stream().allMatch(id -> replicaOn(id).isPresent())
              ? true
              : null;
        });
  }

  private void awaitDeletedOn(String server) throws Exception {
    TestGroup.awaitPatiently(
        "no folder on " + server, () -> Files.exists(folderOn(server)) ? null : true);
  }

  private void check(RegisterLoad load, Set<String> ids) throws Exception {
    load.check(client);
    TestGroup.awaitPatiently(
        "equal replicas",
        () ->
            ids.stream()
                        .map(id -> replicaOn(id).map(RaftIndex::stateHash).orElse(id))
                        .distinct()
                        .count()
                    == 1
                ? true
                : null);
  }

  private static Set<String> replaced(Set<String> ids, String leaver, String joiner) {
    var others = new TreeSet<>(ids);
    others.remove(leaver);
    others.add(joiner);
    return others;
  }

  @Test
  void a_leader_moves_to_another_server_and_back_under_load() throws Exception {
    start(4);
    var founders = Set.of("r1", "r2", "r3");
    var load = load();
    try (load) {
      load.untilAllWritten(System.nanoTime());
      assertThat(folderOn("r4")).doesNotExist();
      var leaver = leader();
      place(replaced(founders, leaver, "r4"));
      awaitReplicas(replaced(founders, leaver, "r4"));
      awaitDeletedOn(leaver);
      place(founders);
      awaitReplicas(founders);
      // The replica that came back must count: without it, no majority is left.
      var other = leaver.equals("r1") ? "r2" : "r1";
      servers.stop(other);
      load.untilAllWritten(System.nanoTime());
      servers.start(other);
      System.out.println("MEASURED two moves, slowest requests in ms " + load.slowest);
    }
    check(load, founders);
  }

  @Test
  void a_damaged_replica_is_resynced_and_the_root_partition_keeps_its_files() throws Exception {
    start(3);
    var all = Set.of("r1", "r2", "r3");
    var load = load();
    try (load) {
      load.untilAllWritten(System.nanoTime());
      awaitReplicas(all);
      servers.stop("r3");
      SelfRepairingIndexTest.damage(SelfRepairingIndexTest.largest(folderOn("r3"), "MANIFEST-*"));
      servers.start("r3");
      assertThat(replicaOn("r3")).isEmpty();
      awaitReplicas(all);
      assertThat(servers.folderOf("r3").resolve("resync")).doesNotExist();

      var inspector = servers.replica("r1").otherPartitions().orElseThrow();
      assertThat(inspector.inspect().damage()).isEmpty();
      TestGroup.await(
          "damage in a file that the last inspection has read",
          () -> {
            SelfRepairingIndexTest.damage(SelfRepairingIndexTest.largest(folderOn("r1"), "log_*"));
            return inspector.inspect().damage().isEmpty() ? null : true;
          });
      awaitReplicas(all);
      assertThat(inspector.inspect().damage()).isEmpty();
    }
    check(load, all);
  }

  @Test
  void a_replica_that_lost_its_log_and_hard_state_is_resynced() throws Exception {
    start(3);
    var all = Set.of("r1", "r2", "r3");
    awaitReplicas(all);
    servers.crash(List.of("r3"), () -> {});
    Folders.delete(folderOn("r3").resolve("log"));
    Files.delete(folderOn("r3").resolve("hard-state"));
    servers.start("r3");
    awaitReplicas(all);
    assertThat(folderOn("r3").resolve("joined")).exists();
  }

  @Test
  void the_monitor_names_a_partition_without_a_leader() throws Exception {
    start(3);
    place(Set.of("r1", "r2"));
    awaitReplicas(Set.of("r1", "r2"));
    servers.stop("r2");
    var limits = IndexLimits.DEFAULT.withSubmitTimeout(Duration.ofSeconds(3));
    var meters = new SimpleMeterRegistry();
    // The root partition has a leader again.
    var _ = client.query(new Query.ReadPartitionBounds());
    try (var index =
            PartitionedIndex.connect(
                servers.group, TestGroup.PLAINTEXT, limits, InstantSource.system(), meters);
        var monitor =
            PartitionMonitor.start(
                index,
                SplitLimits.DEFAULT,
                new PartitionBalancer(
                    index,
                    servers.group.id(),
                    group -> IndexVoters.connect(servers.group.of(group), TestGroup.PLAINTEXT)),
                () -> false,
                meters)) {
      var down =
          TestGroup.awaitPatiently(
              "a partition that is down",
              () ->
                  monitor.newest().stream()
                      .filter(PartitionList.Row::isDown)
                      .findAny()
                      .orElse(null));
      assertThat(down.number()).isEqualTo(1);
    }
  }

  @Test
  void a_partition_is_served_by_a_server_that_was_removed_until_it_has_moved() throws Exception {
    start(3);
    var leaver = leader();
    var left = new TreeSet<>(Set.of("r1", "r2", "r3"));
    left.remove(leaver);
    servers.replica(left.first()).voters().remove(leaver);
    // Ratis closes a removed replica only if it has led.
    var removed = PrivateFields.get(servers.replica(leaver), "replica");
    ((RaftServer.Division) PrivateFields.get(removed, "division")).close();
    assertThat(second().query(new Query.MeasurePartition()).voters().all()).contains(leaver);
    place(left);
    awaitReplicas(left);
  }

  @Test
  @Tag("soak")
  void one_of_two_replicas_is_replaced() throws Exception {
    start(3);
    for (var ids : List.of(Set.of("r1", "r2"), Set.of("r1", "r3"), Set.of("r3"), Set.of("r2"))) {
      place(ids);
      awaitReplicas(ids);
    }
  }

  @Test
  void a_server_gets_a_partition_back_that_it_lost_while_it_was_offline() throws Exception {
    start(5);
    servers.stop("r3");
    place(Set.of("r1", "r2", "r4"));
    awaitReplicas(Set.of("r1", "r2", "r4"));
    servers.start("r3");
    TestGroup.awaitPatiently(
        "the end of the old replica",
        () -> replicaOn("r3").map(RaftIndex::hasStopped).orElse(true) ? true : null);

    place(Set.of("r1", "r2", "r3"));

    awaitReplicas(Set.of("r1", "r2", "r3"));
  }

  @Test
  @Tag("soak")
  void replicas_move_at_random_while_servers_restart() throws Exception {
    start(5);
    var random = new Random(seed);
    var all = servers.group.peers().stream().map(IndexPeer::id).toList();
    var ids = Set.of("r1", "r2", "r3");
    var load = load();
    try (load) {
      for (int move = 0; move < Integer.getInteger("moves", 20); move++) {
        var others = new ArrayList<>(all);
        others.removeAll(ids);
        var leaver = List.copyOf(new TreeSet<>(ids)).get(random.nextInt(ids.size()));
        ids = replaced(ids, leaver, others.get(random.nextInt(others.size())));
        place(ids);
        Pace.pause(Duration.ofMillis(random.nextInt(2_000)));
        var restarted = all.get(random.nextInt(all.size()));
        servers.stop(restarted);
        Pace.pause(Duration.ofMillis(random.nextInt(4_000)));
        servers.start(restarted);
        awaitReplicas(ids);
        load.untilAllWritten(System.nanoTime());
        System.out.printf(
            "MEASURED moved to %s while %s restarted, slowest requests in ms %s%n",
            ids, restarted, load.slowest);
      }
    }
    check(load, ids);
    for (var server : all) {
      if (!ids.contains(server)) {
        awaitDeletedOn(server);
      }
    }
  }
}
