package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import ninebark.erasure.Scheme;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.Upgrade;
import ninebark.metadata.VersionState;
import ninebark.metadata.fixture.LiveFolder;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.PrivateFields;
import ninebark.metadata.raft.revert.CommitFile;
import ninebark.metadata.raft.revert.DrivePositions;
import ninebark.metadata.raft.revert.KeptReplicas;
import ninebark.metadata.raft.revert.ReplicaResync;
import ninebark.metadata.raft.routing.PartitionedIndex;
import ninebark.metadata.recovery.LostWrites;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.shard.RocksMemory;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The replicas r1 and r2 acknowledge writes while r3 is offline. Then r2 returns to an earlier
 * state, and starts together with r3.
 */
@Tag("gate")
class RevertedReplicaTest {
  /** So small that 200 entries purge the log. */
  private static final IndexLimits SMALL =
      IndexLimits.DEFAULT
          .withSnapshots(15, 1 << 20, 5, 64 << 10)
          .withSubmitTimeout(Duration.ofMinutes(2));

  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  @TempDir Path folder;
  private final RocksMemory memory = new RocksMemory(16 << 20, 16 << 20);
  private final Map<String, SelfRepairingIndex> running = new ConcurrentHashMap<>();
  private TestGroup group;
  private PartitionedIndex client;
  private Bucket bucket;

  @BeforeEach
  void startAll() throws Exception {
    group = new TestGroup(folder, 3, SMALL);
    start("r1", "r2", "r3");
    client = connect();
    bucket = GroupTest.bucket(client);
    client.submit(new Command.RaiseFeatureLevel(Upgrade.OLDEST_LEVEL));
    put("old");
    awaitEqual();
  }

  @AfterEach
  void stopAll() throws IOException {
    client.close();
    stop(running.keySet().toArray(String[]::new));
    group.close();
    memory.close();
    assertThat(group.panics).isEmpty();
  }

  private PartitionedIndex connect() throws IOException {
    return PartitionedIndex.connect(
        group.group, TestGroup.PLAINTEXT, SMALL, InstantSource.system(), new SimpleMeterRegistry());
  }

  private Path drive(String id) {
    return folder.resolve(id + "-drive");
  }

  private static DiskId disk(String id) {
    return new DiskId(new UUID(0, id.hashCode()));
  }

  private void start(String... ids) throws IOException {
    for (var id : ids) {
      var drives = List.of(Files.createDirectories(drive(id)));
      Files.writeString(drive(id).resolve("identity"), "");
      running.put(
          id,
          SelfRepairingIndex.open(
              group.folderOf(id),
              new ReplicaMode.InitialVoter(group.group, id, TestGroup.PLAINTEXT),
              SMALL,
              memory,
              InstantSource.system(),
              new SimpleMeterRegistry(),
              group.panics::add,
              new DrivePositions(() -> drives, disk(id)::equals)));
    }
  }

  private void stop(String... ids) throws IOException {
    for (var id : ids) {
      running.remove(id).close();
    }
  }

  /** Copies the files that kill -9 would leave. */
  private void snapshot(String id) throws IOException {
    LiveFolder.copy(group.folderOf(id), folder.resolve(id + "-snapshot"));
  }

  private void revert(String id) throws IOException {
    Folders.delete(group.folderOf(id));
    Files.move(folder.resolve(id + "-snapshot"), group.folderOf(id));
  }

  private void put(String key) throws IOException {
    client.submit(RaftIndexTest.put(bucket, key, "x".repeat(2000)));
  }

  private boolean has(String key) throws IOException {
    return client.query(new Query.HeadObject(bucket.id(), new ObjectKey(key))).hit().isPresent();
  }

  private void split() throws Exception {
    var from = new KeyPosition(bucket.id(), new ObjectKey("late"));
    client.submit(new Command.SplitPartition(from, new UUID(1, 2), group.group.replicas()));
    Waiting.await(TIMEOUT, () -> client.query(new Query.CountUntrimmedPartitions()) == 0);
    awaitEqual();
  }

  private RaftIndex replica(String id) {
    return (RaftIndex) PrivateFields.get(running.get(id), "replica");
  }

  private void awaitEqual() throws Exception {
    TestGroup.await(
        TIMEOUT,
        Duration.ofMillis(100),
        "equal and healthy replicas",
        () -> {
          var states = new HashSet<Object>();
          for (var each : running.entrySet()) {
            if (each.getValue().isBeingRepaired()) {
              return null;
            }
            var commits = new ArrayList<>(List.of(CommitFile.read(group.folderOf(each.getKey()))));
            if (!each.getValue().others().isEmpty()) {
              commits.add(
                  CommitFile.read(
                      group.folderOf(each.getKey()).resolve("partitions/" + new UUID(1, 2))));
            }
            states.add(
                List.of(
                    each.getValue().stateHash(),
                    commits.stream()
                        .map(one -> one.map(commit -> commit.entry().position()))
                        .toList()));
          }
          return states.size() == 1 ? true : null;
        });
  }

  private Set<String> alarms() throws IOException {
    return new RestoreHold(client).state().lostWrites();
  }

  private void assertNoAlarm() throws IOException {
    for (var id : running.keySet()) {
      assertThat(new KeptReplicas(group.folderOf(id)).list()).isEmpty();
    }
  }

  enum Witness {
    PEER,
    DRIVE
  }

  @ParameterizedTest
  @EnumSource
  void a_revert_that_is_known_lets_the_index_wait_for_all_writes(Witness witness) throws Exception {
    if (witness == Witness.PEER) {
      snapshot("r2");
      // The leader passes the commit index of r2 on with later entries.
      for (int i = 0; i < 4; i++) {
        put("seen");
        awaitEqual();
      }
      stop("r3");
    } else {
      stop("r3");
      snapshot("r2");
    }
    put("late");
    awaitEqual();
    stop("r1", "r2");
    revert("r2");
    if (witness == Witness.PEER) {
      Folders.delete(drive("r2"));
    }

    start("r2", "r3");
    Waiting.await(TIMEOUT, () -> running.get("r2").isBeingRepaired());
    // A slow machine can only miss a bug.
    Pace.pause(PartitionCrash.ELECTION_TIME);
    assertThat(running.values()).noneMatch(SelfRepairingIndex::isLeader);

    start("r1");
    assertThat(has("late")).isTrue();
    awaitEqual();
    stop("r1");
    put("without-r1");
    assertNoAlarm();
  }

  @Test
  void a_reverted_follower_catches_up_and_its_disks_become_unverified() throws Exception {
    var ids = List.of("r1", "r2", "r3");
    var disks = ids.stream().map(id -> new DiskLocation(disk(id), id, id, id, 1)).toList();
    var shards =
        new PlacementGroup(
            new GroupId(0), Scheme.rs(2, 1), disks.stream().map(DiskLocation::disk).toList());
    var map =
        new CurrentClusterMap(client, new ClusterMap(group.group.id(), 1, disks, List.of(shards)));
    CurrentClusterMap.publish(client, Optional.empty(), map.get());
    var follower = running.get("r1").isLeader() ? "r2" : "r1";
    snapshot(follower);
    for (int i = 0; i < 4; i++) {
      put("late");
      awaitEqual();
    }
    stop(follower);
    revert(follower);
    Folders.delete(drive(follower));
    start(follower);
    Waiting.awaitAsserted(
        TIMEOUT,
        () ->
            assertThat(map.refresh().groups().getFirst().missing().unverified())
                .containsOnlyKeys(ids.indexOf(follower)));
    awaitEqual();
    assertNoAlarm();
  }

  @Test
  void a_clone_of_the_leader_is_refused_and_ends_the_term_without_an_alarm() throws Exception {
    var follower = running.get("r1").isLeader() ? "r2" : "r1";
    var replica = PrivateFields.get(replica(follower), "replica");
    var guard = ((RatisStateMachine) PrivateFields.get(replica, "stateMachine")).guard();
    var request = AppendEntriesRequestProto.newBuilder();
    // It is repeated if an election comes in between.
    Waiting.awaitAsserted(
        TIMEOUT,
        () -> {
          var last = CommitFile.read(group.folderOf(follower)).orElseThrow().entry().position();
          request.clear().setLeaderTerm(last.term());
          request
              .getServerRequestBuilder()
              .setRequestorId(ByteString.copyFromUtf8(replica(follower).leader().orElse("")));
          request
              .addEntriesBuilder()
              .setTerm(last.term())
              .setIndex(last.index())
              .getStateMachineLogEntryBuilder()
              .setLogData(ByteString.copyFromUtf8("of the clone"));
          put("before");
          assertThatThrownBy(() -> guard.requireOneLeader(request.build()))
              .isInstanceOf(IOException.class);
        });

    put("late");
    awaitEqual();
    assertThat(CommitFile.read(group.folderOf(follower)).orElseThrow().entry().position().term())
        .isGreaterThan(request.getLeaderTerm());
    assertNoAlarm();
  }

  /** The ways in which r1 would lose its entries. */
  enum Loss {
    TRUNCATION,
    SNAPSHOT,
    RESYNC,
    HIGHER_TERM,
    DATA_PARTITION,
    SPLIT
  }

  @ParameterizedTest
  @EnumSource(names = {"SNAPSHOT", "RESYNC", "DATA_PARTITION"})
  void a_revert_that_is_not_known_in_time_keeps_and_names_the_writes(Loss loss) throws Exception {
    keepsAndNames(loss);
  }

  /** In the gate, RevertedMachineTest has the truncation. */
  @ParameterizedTest
  @EnumSource(names = {"TRUNCATION", "HIGHER_TERM", "SPLIT"})
  @Tag("soak")
  void so_it_does_in_the_other_cases(Loss loss) throws Exception {
    keepsAndNames(loss);
  }

  private void keepsAndNames(Loss loss) throws Exception {
    if (loss == Loss.DATA_PARTITION) {
      split();
    }
    stop("r3");
    snapshot("r2");
    if (loss == Loss.SPLIT) {
      split();
    }
    for (int i = 0; loss == Loss.HIGHER_TERM && i < 3; i++) {
      stop("r1", "r2");
      start("r1", "r2");
      put("late");
    }
    put("late");
    client.submit(new Command.DeleteObject(bucket.id(), new ObjectKey("old"), Precondition.NONE));
    awaitEqual();
    snapshot("r1");
    stop("r1", "r2");
    revert("r1");
    revert("r2");
    Folders.delete(drive("r2"));
    if (loss == Loss.RESYNC) {
      ReplicaResync.begin(group.folderOf("r1"));
    }

    start("r2", "r3");
    client.close();
    client = connect();
    long lostIndex = CommitFile.read(group.folderOf("r1")).orElseThrow().entry().index();
    do {
      put("new");
    } while (loss == Loss.SNAPSHOT && Math.min(logStart("r2"), logStart("r3")) <= lostIndex + 1);
    assertThat(has("late")).isFalse();
    start("r1");

    Waiting.await(TIMEOUT, () -> !alarms().isEmpty());
    assertThat(alarms()).containsExactly("r1");
    assertThat(new RestoreHold(client).state().covers(RestoreHold.Scope.DISKS)).isTrue();
    assertThat(new RestoreHold(client).orphanWatermark()).isNegative();
    awaitEqual();
    Waiting.awaitAsserted(
        TIMEOUT,
        () -> assertThat(differences()).containsExactlyInAnyOrder("MISSING late", "UNDELETED old"));
    assertThat(has("new")).isTrue();
  }

  private long logStart(String id) {
    var division =
        (RaftServer.Division)
            PrivateFields.get(PrivateFields.get(replica(id), "replica"), "division");
    return division.getRaftLog().getStartIndex();
  }

  private List<String> differences() throws IOException {
    var found = new ArrayList<String>();
    for (var kept : new KeptReplicas(group.folderOf("r1")).list()) {
      try (var rows = KeptReplicas.open(kept, memory).orElseThrow()) {
        new LostWrites(rows.live(), client)
            .compare(
                new LostWrites.Receiver() {
                  @Override
                  public void version(
                      LostWrites.Difference difference, Bucket in, VersionState version) {
                    found.add(difference + " " + version.key());
                  }

                  @Override
                  public void settings(String subject) {
                    found.add(subject);
                  }
                });
      }
    }
    return found;
  }

  @Test
  void replicas_that_are_all_reverted_start_with_an_alarm() throws Exception {
    for (var id : List.of("r1", "r2", "r3")) {
      snapshot(id);
    }
    put("late");
    awaitEqual();
    stop("r1", "r2", "r3");
    for (var id : List.of("r1", "r2", "r3")) {
      revert(id);
      start(id);
    }
    Waiting.await(TIMEOUT, () -> !alarms().isEmpty());
    assertThat(has("old")).isTrue();
  }

  @Test
  void any_two_replicas_serve_after_a_power_failure_without_an_alarm() throws Exception {
    stop("r3");
    var unsynced = Files.readAllBytes(CommitFile.path(group.folderOf("r2")));
    for (int i = 0; i < 200; i++) {
      put("late");
    }
    awaitEqual();
    snapshot("r1");
    snapshot("r2");
    stop("r1", "r2");
    revert("r1");
    revert("r2");
    Files.write(CommitFile.path(group.folderOf("r2")), unsynced);
    Files.write(CommitFile.path(group.folderOf("r1")), Arrays.copyOf(unsynced, 9));

    start("r2", "r3");
    assertThat(has("late")).isTrue();
    start("r1");
    awaitEqual();
    assertNoAlarm();
  }
}
