package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import ninebark.metadata.Command;
import ninebark.metadata.DamagedIndexException;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.folder.RestoredIndex;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.IndexPeer;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.shard.RocksMemory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One of three replicas is damaged and re-syncs its files from the others. */
@Tag("gate")
class SelfRepairingIndexTest {
  /** So small that the beginning of the log is purged, and a re-synced replica needs a snapshot. */
  private static final IndexLimits SMALL =
      IndexLimits.DEFAULT.withSnapshots(20, 1 << 20, 5, 64 << 10);

  private static final RocksMemory MEMORY = new RocksMemory(16 << 20, 16 << 20);

  @TempDir Path folder;
  private final List<Throwable> panics = new CopyOnWriteArrayList<>();

  @AfterAll
  static void closeMemory() {
    MEMORY.close();
  }

  private SelfRepairingIndex open(Path place, ReplicaMode replicaMode) throws IOException {
    return SelfRepairingIndex.open(
        place,
        replicaMode,
        SMALL,
        MEMORY,
        InstantSource.system(),
        new SimpleMeterRegistry(),
        panics::add);
  }

  private static void fill(Index index, String prefix, int count) throws IOException {
    var bucket = GroupTest.bucket(index);
    for (int i = 0; i < count; i++) {
      index.submit(RaftIndexTest.put(bucket, prefix + i, "x".repeat(2000)));
    }
  }

  static Path largest(Path place, String glob) throws Exception {
    return TestGroup.files(place, glob).stream()
        .filter(file -> !file.toString().contains("checkpoints"))
        .max(java.util.Comparator.comparingLong(file -> file.toFile().length()))
        .orElseThrow();
  }

  static void damage(Path file) throws IOException {
    var bytes = Files.readAllBytes(file);
    int end = bytes.length;
    while (bytes[end - 1] == 0) {
      end--;
    }
    bytes[end / 2] ^= 4;
    Files.write(file, bytes);
  }

  private static void awaitWhole(TestGroup group, SelfRepairingIndex repaired) throws Exception {
    TestGroup.await("a healthy replica", () -> repaired.isBeingRepaired() ? null : repaired);
    TestGroup.await(
        "equal replicas",
        () ->
            repaired.stateHash().equals(group.replicas().getFirst().stateHash()) ? repaired : null);
  }

  @Test
  void a_replica_with_a_damaged_log_is_resynced() throws Exception {
    isMadeAnew("log_*");
  }

  @ParameterizedTest
  @ValueSource(strings = {"MANIFEST-*", "CURRENT"})
  @Tag("soak")
  void a_replica_with_damaged_rows_is_resynced(String glob) throws Exception {
    isMadeAnew(glob);
  }

  private void isMadeAnew(String glob) throws Exception {
    try (var group = new TestGroup(folder, 3, SMALL);
        var remote = group.connect()) {
      group.startAll();
      fill(remote, "a", 60);
      var id = group.follower();
      group.commonHash();
      group.stop(id);
      damage(largest(group.folderOf(id), glob));
      try (var repaired =
          open(
              group.folderOf(id),
              new ReplicaMode.InitialVoter(group.group, id, TestGroup.PLAINTEXT))) {
        awaitWhole(group, repaired);
        assertThat(group.folderOf(id).resolve("resync")).doesNotExist();

        // The replica counts again: the group works while another replica is offline.
        group.stop(id.equals("r1") ? "r2" : "r1");
        fill(remote, "b", 5);
        awaitWhole(group, repaired);
        assertThat(repaired.inspect().damage()).isEmpty();
      }
      assertThat(panics).isEmpty();
    }
  }

  @Test
  void damage_in_a_leader_is_repaired_while_the_index_is_in_use() throws Exception {
    try (var group = new TestGroup(folder, 3, SMALL)) {
      var ids = group.group.peers().stream().map(IndexPeer::id).toList();
      group.start(ids.get(0));
      group.start(ids.get(1));
      var place = group.folderOf(ids.get(2));
      try (var repaired =
          open(place, new ReplicaMode.InitialVoter(group.group, ids.get(2), TestGroup.PLAINTEXT))) {
        fill(repaired, "a", 60);
        awaitWhole(group, repaired);
        assertThat(repaired.inspect().damage()).isEmpty();
        TestGroup.await(
            "damage in a file that the last inspection has read",
            () -> {
              damage(largest(place, "*.{sst,blob}"));
              return repaired.inspect().damage().isEmpty() ? null : repaired;
            });
        fill(repaired, "b", 20);
        awaitWhole(group, repaired);
        assertThat(repaired.inspect().damage()).isEmpty();
      }
      assertThat(panics).isEmpty();
    }
  }

  /** The damaged one still votes, and its resync needs the successor of the dead one. */
  @Test
  void a_dead_voter_can_be_removed_while_another_is_damaged(@TempDir Path other) throws Exception {
    try (var three = new TestGroup(other, 3, IndexLimits.DEFAULT);
        var voters = IndexVoters.connect(three.group, TestGroup.PLAINTEXT)) {
      three.startAll();
      three.commonHash();
      three.stop("r3");
      three.replica("r2").markDamaged();

      voters.remove("r3");

      assertThat(voters.list()).extracting(IndexVoters.Voter::id).containsOnly("r1", "r2");
    }
  }

  @Test
  void a_voter_that_lost_its_folder_is_resynced_when_it_joins() throws Exception {
    try (var group = new TestGroup(folder, 3, SMALL);
        var remote = group.connect()) {
      group.startAll();
      fill(remote, "a", 5);
      group.commonHash();
      group.stop("r3");
      var place = group.folderOf("r3");
      Folders.delete(place);
      fill(remote, "b", 1);
      try (var repaired =
          open(place, new ReplicaMode.JoiningVoter(group.group, "r3", TestGroup.PLAINTEXT))) {
        assertThat(place.resolve("hard-state")).exists();
        awaitWhole(group, repaired);
        group.stop("r1");
        fill(remote, "c", 1);
      }
      assertThat(panics).isEmpty();
    }
  }

  @Test
  void a_founder_that_lost_files_does_not_elect_an_outdated_replica() throws Exception {
    try (var group = new TestGroup(folder, 3, IndexLimits.DEFAULT);
        var remote = group.connect(IndexLimits.DEFAULT.withSubmitTimeout(Duration.ofMinutes(2)))) {
      group.startAll();
      var bucket = GroupTest.bucket(remote);
      group.commonHash();
      group.crash(List.of("r3"), () -> {});
      fill(remote, "a", 5);
      group.crash(List.of("r1", "r2"), () -> {});

      Folders.delete(group.folderOf("r1").resolve("log"));
      assertThatThrownBy(() -> group.start("r1")).isInstanceOf(DamagedIndexException.class);
      Folders.delete(group.folderOf("r1"));
      group.start("r1");
      var outdated = group.start("r3");
      var deadline = Deadline.after(PartitionCrash.ELECTION_TIME);
      TestGroup.await(
          "time for an election",
          () -> outdated.isLeader() || deadline.left().isZero() ? true : null);
      group.start("r2");

      assertThat(remote.query(new Query.CountObjects(bucket.id())).objects()).isEqualTo(5);
    }
  }

  @Test
  void two_damaged_replicas_of_three_keep_their_files() throws Exception {
    try (var group = new TestGroup(folder, 3, SMALL);
        var remote = group.connect()) {
      group.startAll();
      fill(remote, "a", 5);
      group.commonHash();
      var replicaMode = new ReplicaMode.InitialVoter(group.group, "r3", TestGroup.PLAINTEXT);
      TestGroup.await("healthy other replicas", () -> hasOthers(replicaMode) ? replicaMode : null);
      group.replica("r1").markDamaged();
      assertThatThrownBy(() -> SelfRepairingIndex.requireHealthyMajority(replicaMode))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("[r2]");
    }
  }

  private static boolean hasOthers(ReplicaMode replicaMode) {
    try {
      SelfRepairingIndex.requireHealthyMajority(replicaMode);
      return true;
    } catch (IOException failure) {
      return false;
    }
  }

  @Test
  void a_damaged_standalone_replica_names_the_recovery_command() throws Exception {
    try (var index = open(folder, new ReplicaMode.Standalone())) {
      fill(index, "a", 60);
    }
    damage(largest(folder, "MANIFEST-*"));
    assertThatThrownBy(() -> open(folder, new ReplicaMode.Standalone()))
        .isInstanceOf(DamagedIndexException.class)
        .hasMessageContaining(folder.toString())
        .hasMessageContaining("ninebark recover index");
  }

  @Test
  void a_restored_standalone_replica_accepts_commands() throws Exception {
    var rows = folder.resolve("rows");
    try (var old = open(folder.resolve("old"), new ReplicaMode.Standalone())) {
      fill(old, "a", 10);
      old.copyRows(rows);
    }
    var place = folder.resolve("new");
    RestoredIndex.create(place, "r1", UUID.randomUUID(), rows, MEMORY);
    for (int round = 1; round <= 3; round++) {
      try (var index = open(place, new ReplicaMode.Standalone())) {
        fill(index, "round-" + round + "-", 15);
        var bucket = GroupTest.bucket(index);
        assertThat(index.query(new Query.CountObjects(bucket.id())).objects())
            .isEqualTo(10 + 15 * round);
        assertThat(index.inspect().damage()).isEmpty();
      }
    }
    assertThat(panics).isEmpty();
  }

  @Test
  @Tag("soak")
  void other_replicas_can_join_a_restored_replica() throws Exception {
    try (var group = new TestGroup(folder, 3, SMALL)) {
      var rows = folder.resolve("rows");
      try (var old = open(folder.resolve("old"), new ReplicaMode.Standalone())) {
        fill(old, "a", 10);
        old.copyRows(rows);
      }
      var first = group.group.peer("r1");
      var standalone = new IndexGroup(group.group.id(), List.of(first));
      RestoredIndex.create(group.folderOf("r1"), "r1", standalone.id(), rows, MEMORY);
      try (var index =
          group.open("r1", new ReplicaMode.InitialVoter(standalone, "r1", TestGroup.PLAINTEXT))) {
        fill(index, "b", 1);
      }
      // From now on its configuration lists three replicas, and its log one.
      var index = group.start("r1");
      var bucket = GroupTest.bucket(index);
      assertThat(index.query(new Query.CountObjects(bucket.id())).objects()).isEqualTo(11);
      group.open("r2", new ReplicaMode.JoiningVoter(group.group, "r2", TestGroup.PLAINTEXT));
      try (var voters = IndexVoters.connect(group.group, TestGroup.PLAINTEXT)) {
        voters.add(group.group.peer("r2"));
        assertThat(voters.list()).hasSize(2);
      }
      group.commonHash();
      assertThat(group.panics).isEmpty();
    }
  }

  @Test
  void the_requests_of_a_stopping_replica_do_not_wait_for_a_majority_that_is_gone()
      throws Exception {
    try (var group = new TestGroup(folder, 3, SMALL);
        var alone =
            open(
                group.folderOf("r1"),
                new ReplicaMode.InitialVoter(group.group, "r1", TestGroup.PLAINTEXT))) {
      alone.refuseRequestsWithoutLeader(Duration.ofMillis(200));
      assertThatThrownBy(() -> alone.query(new Query.ReadClock())).hasMessageContaining("closed");
      assertThatThrownBy(() -> alone.submit(new Command.AcquireLease(UUID.randomUUID(), 0)))
          .hasMessageContaining("closed");
    }
  }
}
