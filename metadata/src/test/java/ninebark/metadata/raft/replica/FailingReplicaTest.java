package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchIOException;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Partition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.fixture.DamagedTables;
import ninebark.metadata.fixture.LogLines;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.message.InvitationFormat;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.MovedException;
import ninebark.metadata.raft.revert.CommitFile;
import ninebark.metadata.raft.revert.DrivePositions;
import ninebark.metadata.raft.revert.ReplicaResync;
import ninebark.metadata.raft.routing.PartitionedIndex;
import ninebark.metadata.rows.Family;
import ninebark.metadata.snapshot.IndexSnapshots;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.shard.RocksMemory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The files of a whole replica fail. Most groups have one voter, which needs no peers to lead, and
 * has none to repair it. A folder in the place of a file makes the use of that file fail.
 */
@Tag("gate")
class FailingReplicaTest {
  private static final UUID SECOND = new UUID(1, 2);
  private static final UUID THIRD = new UUID(1, 3);

  @TempDir Path folder;
  private final RocksMemory memory = new RocksMemory(16 << 20);
  private TestGroup group;
  private Path home;
  private ReplicaMode voter;

  @BeforeEach
  void createGroup() throws IOException {
    group = new TestGroup(folder, 1, IndexLimits.DEFAULT);
    home = group.folderOf("r1");
    voter = new ReplicaMode.InitialVoter(group.group, "r1", TestGroup.PLAINTEXT);
  }

  @AfterEach
  void close() throws IOException {
    group.close();
    memory.close();
  }

  private SelfRepairingIndex open(Path path, ReplicaMode mode) throws IOException {
    return SelfRepairingIndex.open(
        path,
        mode,
        IndexLimits.DEFAULT,
        memory,
        InstantSource.system(),
        new SimpleMeterRegistry(),
        group.panics::add);
  }

  private Path folderOf(UUID partition) {
    return home.resolve("partitions").resolve(partition.toString());
  }

  /** Gives the keys of a bucket from this one on to a new partition. */
  private Partition split(Bucket bucket, String key, UUID partition) throws IOException {
    var from = new KeyPosition(bucket.id(), new ObjectKey(key));
    var reply =
        group
            .replica("r1")
            .submit(new Command.SplitPartition(from, partition, group.group.replicas()));
    return ((Reply.SplitPartition.Split) reply).next();
  }

  private RaftIndex awaitLeader(UUID partition) throws Exception {
    return TestGroup.await(
        "a leader of " + partition,
        () ->
            group.replica("r1").dataPartitions().stream()
                .filter(each -> each.group().equals(partition) && each.isLeader())
                .findAny()
                .orElse(null));
  }

  private void awaitTrimmed() throws IOException {
    var root = group.replica("r1");
    while (!root.submit(new Command.TrimPartition(1000)).isFinished()) {}
  }

  private static boolean has(Index index, Bucket bucket, String key) throws IOException {
    return index.query(new Query.HeadObject(bucket.id(), new ObjectKey(key))).hit().isPresent();
  }

  /** Flushes the rows of a running replica, and damages those of its newest bucket. */
  private void damageNewestBucket(IndexSnapshots.Source root) throws Exception {
    root.copyRows(folder.resolve("flushed"));
    DamagedTables.damageNewest(IndexFolder.rows(home), Family.BUCKETS);
  }

  @Test
  void a_partition_that_cannot_start_after_its_split_starts_at_a_later_invitation()
      throws Exception {
    var obstacle = folderOf(SECOND).resolve("lock");
    group.splits =
        step -> {
          if (step == Partitions.Step.CREATED) {
            assertThat(obstacle.toFile().delete() && obstacle.toFile().mkdir()).isTrue();
          }
        };
    var root = group.start("r1");
    var bucket = GroupTest.bucket(root);
    root.submit(RaftIndexTest.put(bucket, "z", "moves"));
    var partitions = root.otherPartitions().orElseThrow();
    byte[] invitation;
    try (var log = new LogLines()) {
      invitation = InvitationFormat.encode(split(bucket, "m", SECOND));
      assertThat(log.await("cannot start it")).contains(obstacle.toString());
    }

    assertThat(partitions.accept(invitation))
        .failsWithin(Waiting.TIMEOUT)
        .withThrowableThat()
        .withCauseInstanceOf(IOException.class);
    assertThat(partitions.awaitsFirstLeader()).isTrue();
    Files.delete(obstacle);

    assertThat(partitions.accept(invitation)).succeedsWithin(Waiting.TIMEOUT);
    assertThat(has(awaitLeader(SECOND), bucket, "z")).isTrue();
    assertThat(group.panics).isEmpty();
  }

  /** A server starts its store again in the same process, and with the same registry. */
  @Test
  void a_start_that_fails_at_a_partition_leaves_nothing_running() throws Exception {
    var obstacle = Files.createDirectories(folderOf(SECOND).resolve("lock"));
    var meters = new SimpleMeterRegistry();
    var options =
        new ReplicaOptions(
            IndexLimits.DEFAULT,
            memory,
            InstantSource.system(),
            meters,
            group.panics::add,
            DrivePositions.none());

    assertThatIOException()
        .isThrownBy(() -> RaftIndex.open(home, voter, false, options))
        .withMessageContaining(obstacle.toString());

    assertThat(meters.getMeters()).noneMatch(meter -> meter.getId().getName().endsWith("leader"));
    Folders.delete(folderOf(SECOND));
    assertThat(has(group.start("r1"), GroupTest.bucket(group.replica("r1")), "key")).isFalse();
  }

  @Test
  void partitions_that_cannot_flush_at_the_stop_keep_no_replica_open() throws Exception {
    var bucket = GroupTest.bucket(group.start("r1"));
    var keys = Map.of(SECOND, "m", THIRD, "t");
    for (var partition : List.of(THIRD, SECOND)) {
      var _ = split(bucket, keys.get(partition), partition);
      awaitTrimmed();
    }
    try (var client =
        PartitionedIndex.connect(
            group.group,
            TestGroup.PLAINTEXT,
            IndexLimits.DEFAULT,
            InstantSource.system(),
            new SimpleMeterRegistry())) {
      for (var key : keys.values()) {
        client.submit(RaftIndexTest.put(bucket, key, "only in the log"));
      }
    }
    for (var partition : keys.keySet()) {
      Files.move(IndexFolder.rows(folderOf(partition)), folder.resolve(partition.toString()));
    }

    assertThatIOException()
        .isThrownBy(() -> group.stop("r1"))
        .withMessageContaining("cannot flush");

    for (var partition : keys.keySet()) {
      Files.move(folder.resolve(partition.toString()), IndexFolder.rows(folderOf(partition)));
    }
    group.start("r1");
    for (var partition : keys.keySet()) {
      assertThat(has(awaitLeader(partition), bucket, keys.get(partition))).isTrue();
    }
  }

  @Test
  void damaged_settings_fail_their_queries_and_a_damaged_partition_keeps_its_only_files()
      throws Exception {
    var root = group.start("r1");
    var _ = split(GroupTest.bucket(root), "m", SECOND);
    var second = awaitLeader(SECOND);
    awaitTrimmed();
    var name = RaftIndexTest.bucket(root, "newest").name();
    damageNewestBucket(root);

    try (var remote = group.connect()) {
      assertThatIOException()
          .isThrownBy(() -> remote.query(new Query.FindBucket(name)))
          .withMessageContaining("cannot read the rows");
    }
    assertThatThrownBy(() -> second.query(new Query.ReadAccessState(Optional.of(name))))
        .as("a referral to the root partition")
        .isInstanceOf(MovedException.class);

    second.copyRows(folder.resolve("flushed partition"));
    var current =
        Files.writeString(IndexFolder.rows(folderOf(SECOND)).resolve("CURRENT"), "damaged");
    try (var log = new LogLines()) {
      assertThat(root.otherPartitions().orElseThrow().inspect().damage()).isNotEmpty();
      assertThat(log.await("cannot resync this replica yet")).contains("ninebark recover index");
    }
    assertThat(current).hasContent("damaged");
    assertThat(ReplicaResync.isPending(folderOf(SECOND))).isFalse();
  }

  @Test
  void a_damaged_voter_keeps_its_files_while_no_majority_can_replace_them() throws Exception {
    try (var index = open(home, voter);
        var log = new LogLines()) {
      var bucket = GroupTest.bucket(index);
      var current = Files.writeString(IndexFolder.rows(home).resolve("CURRENT"), "damaged");

      assertThat(index.inspect().damage()).isNotEmpty();

      assertThat(log.await("It keeps its files")).contains("only these are healthy: []");
      assertThat(current).hasContent("damaged");
      assertThat(ReplicaResync.isPending(home)).isFalse();
      assertThat(index.findBucket(bucket.name().value())).isPresent();
    }
  }

  @Test
  void damage_that_cannot_be_recorded_and_a_failed_restart_both_end_the_process() throws Exception {
    try (var index = open(home, voter)) {
      var _ = RaftIndexTest.bucket(index, "newest");
      damageNewestBucket(index);
      Files.createDirectory(home.resolve("resync.new"));
      Files.createFile(home.resolve("partitions"));

      assertThatIOException().isThrownBy(() -> RaftIndexTest.bucket(index, "newest"));

      Waiting.await(() -> group.panics.stream().anyMatch(NotDirectoryException.class::isInstance));
      assertThat(group.panics.getFirst()).matches(SelfRepairingIndex::isDamage);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_stop_ends_the_wait_of_a_new_or_damaged_voter_for_the_others_and_changes_no_file(
      boolean isDamaged) throws Exception {
    var table = Files.createFile(Files.createDirectories(IndexFolder.rows(home)).resolve("7.sst"));
    DrivePositions.none().load(home);
    if (isDamaged) {
      ReplicaResync.begin(home);
    }
    var mode =
        isDamaged ? voter : new ReplicaMode.JoiningVoter(group.group, "r1", TestGroup.PLAINTEXT);

    Thread.currentThread().interrupt();
    var failure = catchThrowable(() -> open(home, mode));
    var _ = Thread.interrupted();

    assertThat(failure)
        .isInstanceOf(InterruptedIOException.class)
        .hasMessageContaining("waiting for other replicas");
    assertThat(table).exists();
    assertThat(home.resolve("joined")).doesNotExist();
  }

  /** A failure that names a file below this folder has the message of an error of the device. */
  @Test
  void a_drive_that_fails_as_a_whole_is_not_taken_for_damage() throws Exception {
    var path = Files.createDirectories(folder.resolve("Input/output error"));
    IndexFolder.open(path, IndexFolder.STANDALONE_ID, UUID.randomUUID()).close();
    Files.createSymbolicLink(IndexFolder.rows(path), Path.of("rows"));

    var failure = catchIOException(() -> open(path, new ReplicaMode.Standalone()));

    assertThat(SelfRepairingIndex.isDamage(failure)).isFalse();
    assertThat(failure.getSuppressed()).as("the failed search for a bad sector").hasSize(1);
  }

  @Test
  void a_replica_that_cannot_save_its_own_vote_does_not_lead() throws Exception {
    Files.createDirectories(home.resolve("hard-state.new"));

    assertThatIOException().isThrownBy(() -> open(home, new ReplicaMode.Standalone()));

    assertThat(group.panics).first().asString().contains("cannot save this replica's own vote");
  }

  /** This device takes each write, and refuses each fsync. */
  @Test
  void a_replica_that_cannot_save_its_progress_stops_cleanly_and_loses_nothing() throws Exception {
    var progress = CommitFile.path(Files.createDirectories(home));
    Files.createSymbolicLink(progress, Path.of("/dev/null"));
    var bucket = GroupTest.bucket(group.start("r1"));

    group.stop("r1");

    Files.delete(progress);
    assertThat(group.start("r1").findBucket(bucket.name().value())).isPresent();
    assertThat(group.panics).isEmpty();
  }

  @Test
  void a_surviving_replica_has_no_last_entry_if_it_is_damaged_but_fails_if_it_is_in_use()
      throws Exception {
    var surviving =
        new SurvivingReplica(home, IndexFolder.STANDALONE_ID, UUID.randomUUID(), memory);
    try (var _ = open(home, new ReplicaMode.Standalone())) {
      assertThatIOException()
          .isThrownBy(surviving::lastIndex)
          .withMessageContaining("another Ninebark process");
    }
    assertThat(surviving.lastIndex()).isPresent();

    Folders.delete(home.resolve("log"));

    assertThat(surviving.lastIndex()).isEmpty();
  }

  @Test
  void a_voter_that_has_just_gone_is_passed_over_by_a_resignation_and_counts_as_offline()
      throws Exception {
    try (var three = new TestGroup(folder.resolve("three"), 3, IndexLimits.DEFAULT)) {
      three.startAll();
      var _ = GroupTest.bucket(three.replica("r1"));
      var _ = three.commonHash();
      var leader = three.leader();
      var successors = new ArrayList<>(List.of("r1", "r2", "r3"));
      Collections.rotate(successors, three.group.id().hashCode());
      successors.remove(leader);
      var gone = successors.getFirst();
      three.replica(gone).disconnect();

      // It is repeated if an election comes in between.
      Waiting.await(() -> {
        three.replica(leader).resign();
        return three.replica(successors.getLast()).isLeader();
      });
      assertThat(three.replica(leader).voters().servers())
          .filteredOn(server -> server.freeBytes().isEmpty())
          .extracting(server -> server.replica().id())
          .containsExactly(gone);
    }
  }
}
