package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.metadata.Command;
import ninebark.metadata.DamagedIndexException;
import ninebark.metadata.Query;
import ninebark.metadata.fixture.StandaloneIndex;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.metadata.raft.Features;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.IndexPeer;
import ninebark.metadata.raft.revert.DrivePositions;
import ninebark.metadata.raft.revert.KeptReplicas;
import ninebark.metadata.raft.revert.RevertGuard;
import ninebark.metadata.raft.storage.Checkpoints;
import ninebark.metadata.raft.storage.LogInspector;
import ninebark.metadata.raft.storage.ReplicaRows;
import ninebark.metadata.ratis.HardState;
import ninebark.metadata.rocks.AppliedPosition;
import ninebark.metadata.rows.CommandFormat;
import ninebark.metadata.rows.EntryFormat;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.state.Draft;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.Reserve;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.shard.RocksMemory;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The parts of a replica, each with a fault that a whole replica meets only in a race. */
class FailingPartsTest {
  @TempDir Path path;
  private final RocksMemory memory = new RocksMemory(8 << 20);
  private final List<Throwable> panics = new CopyOnWriteArrayList<>();
  private IndexFolder folder;
  private ReplicaRows rows;
  private HardState hardState;

  @BeforeEach
  void open() throws IOException {
    folder = IndexFolder.open(path.resolve("index"), IndexFolder.STANDALONE_ID, UUID.randomUUID());
    rows = ReplicaRows.open(folder, memory);
    hardState = new HardState(folder, true);
  }

  @AfterEach
  void close() throws IOException {
    rows.close();
    folder.close();
    memory.close();
  }

  private RatisStateMachine stateMachine(ReplicaMode mode) throws IOException {
    return new RatisStateMachine(
        rows,
        new Checkpoints(folder),
        hardState,
        mode,
        Optional.empty(),
        Optional.empty(),
        Features.OF_THIS_BUILD,
        panics::add);
  }

  /** RocksDB would end the process if its closed database were used. */
  @Test
  void a_snapshot_that_cannot_be_installed_stops_the_replica_and_closes_its_rows()
      throws IOException {
    var snapshot = path.resolve("snapshot");
    rows.copy(snapshot);
    rows.keep(snapshot);
    var obstacle = Files.createDirectory(Path.of(folder.installed() + ".new"));

    assertThatIOException().isThrownBy(stateMachine(new ReplicaMode.Standalone())::reinitialize);

    assertThat(panics).singleElement().asString().contains("cannot install a snapshot");
    assertThatIOException()
        .isThrownBy(() -> rows.query(new Query.ReadClock()))
        .withMessageContaining("closed");
    rows.stopShrinking();
    rows.close(Duration.ZERO);
    Files.delete(obstacle);
    rows = ReplicaRows.open(folder, memory);
    assertThat(folder.installed()).as("the next start has installed it").exists();
  }

  @Test
  void an_entry_of_raft_itself_that_cannot_be_mirrored_is_not_skipped() throws IOException {
    var mirrors = IndexMirrors.ofMember(folder.path(), List.of(), memory);
    mirrors.abandon();
    var stateMachine = stateMachine(new ReplicaMode.Standalone(Optional.of(mirrors)));

    assertThatThrownBy(() -> stateMachine.notifyTermIndexUpdated(1, 0))
        .hasMessageContaining("cannot write position 0");

    assertThat(panics).hasSize(1);
    assertThat(rows.applied()).isEqualTo(AppliedPosition.NONE);
  }

  @Test
  void a_damaged_list_of_voters_is_damage_that_a_resync_repairs() throws IOException {
    Files.write(
        Files.createDirectories(folder.segments()).resolve("raft-meta.conf"), new byte[] {-1});
    var group = new IndexGroup(folder.group(), List.of(new IndexPeer("r1", "localhost", 1, "az")));

    assertThatThrownBy(
            () -> stateMachine(new ReplicaMode.InitialVoter(group, "r1", TestGroup.PLAINTEXT)))
        .isInstanceOf(DamagedIndexException.class)
        .hasMessageContaining("the list of voters is damaged");
  }

  @Test
  void a_stopped_replica_fails_proposals_and_the_purge_of_its_log() throws IOException {
    var mode = new ReplicaMode.Standalone();
    var replica =
        RaftReplica.start(IndexLimits.DEFAULT, folder, mode, hardState, stateMachine(mode));
    replica.close();

    assertThat(replica.propose(new byte[1]))
        .failsWithin(Waiting.TIMEOUT)
        .withThrowableThat()
        .withCauseInstanceOf(IOException.class);
    assertThatIOException()
        .isThrownBy(replica::shrinkLog)
        .withMessageContaining("cannot purge the log");
  }

  @Test
  void the_log_on_a_full_drive_stays_short_although_its_usual_tail_is_longer() throws IOException {
    int segmentBytes = 16 << 10;
    var limits = IndexLimits.DEFAULT.withSnapshots(100_000, 64 << 20, 100, segmentBytes);
    folder.close();
    var alwaysShort = new Reserve(path, 1, Long.MAX_VALUE);
    folder = IndexFolder.open(folder.path(), folder.replica(), folder.group(), alwaysShort);
    var mode = new ReplicaMode.Standalone();
    var stateMachine = stateMachine(mode);
    var commands = Collections.nCopies(500, CommandFormat.encode(new Command.RaiseGcWatermark(5)));
    var submitter = UUID.randomUUID();

    try (var replica = RaftReplica.start(limits, folder, mode, hardState, stateMachine)) {
      stateMachine.setOnApplied(replica::snapshotIfDue);
      for (int number = 1; number <= 20; number++) {
        var envelope = new EntryFormat.Envelope(submitter, number, number - 1, 0);
        assertThat(replica.propose(EntryFormat.encode(envelope, commands)))
            .succeedsWithin(Waiting.TIMEOUT);
      }

      Waiting.await(Waiting.TIMEOUT, () -> Folders.list(folder.segments(), "log_0-*").isEmpty());
    }
  }

  @Test
  void a_replica_that_is_stopped_before_it_has_started_does_not_compare_its_log()
      throws IOException {
    try (var guard =
        new RevertGuard(
            rows,
            hardState,
            new KeptReplicas(folder.path()),
            DrivePositions.none(),
            Activity.constant(),
            panics::add)) {
      Thread.currentThread().interrupt();
      var failure = catchThrowable(() -> guard.respond(new byte[1]));

      assertThat(Thread.interrupted()).isTrue();
      assertThat(failure).hasCauseInstanceOf(InterruptedIOException.class);
    }
  }

  @Test
  void a_follower_whose_rows_fail_leaves_the_query_to_the_leader() throws IOException {
    var reads = new FollowerReads(rows);
    assertThat(reads.read(new Query.ReadClock())).isPresent();

    rows.close();

    assertThat(reads.read(new Query.ReadClock())).isEmpty();
  }

  @Test
  void the_comparison_with_other_replicas_reveals_a_damaged_row_and_goes_on() throws IOException {
    writeFailedCommands(new byte[1]);
    try (var index = StandaloneIndex.open(path.resolve("other"), IndexLimits.DEFAULT, memory);
        var check = new DivergenceCheck(index, rows)) {
      check.start();
      Waiting.await(rows::hasFoundDamage);

      writeFailedCommands(NumbersRow.encode(RowKeys.FAILED, 3, 0));

      Waiting.await(() -> check.failedCount() == 3);
    }
  }

  private void writeFailedCommands(byte[] row) throws IOException {
    var changes = new Draft(rows.store().live());
    changes.put(Family.SYSTEM, RowKeys.FAILED, row);
    rows.write(changes, new AppliedPosition(1, rows.applied().index() + 1));
  }

  @Test
  void a_missing_checkpoint_is_not_sent_as_an_empty_snapshot() {
    var snapshot = new Checkpoints(folder).at(new AppliedPosition(1, 5));

    assertThatThrownBy(snapshot::getFiles).hasMessageContaining("no checkpoint of the rows");
  }

  @Test
  void a_segment_that_is_purged_during_the_scrub_is_no_damage_and_hides_none() throws IOException {
    var segments = Files.createDirectories(folder.segments());
    Files.createSymbolicLink(segments.resolve("log_0-4"), Path.of("purged"));
    Files.writeString(segments.resolve("log_5-6"), "no entries of Raft");
    var damage = new ArrayList<String>();

    var _ = LogInspector.scrub(segments, new AppliedPosition(1, 6), damage);

    assertThat(damage).singleElement().asString().contains("log_5-6");
  }

  @Test
  void the_log_keeps_the_entry_of_a_split_while_the_partitions_cannot_be_listed()
      throws IOException {
    var partitions = new Partitions(new PartitionFolders(folder.path(), "r1", _ -> {}), _ -> {});
    assertThat(partitions.awaitsFirstLeader()).isFalse();

    Files.createFile(folder.path().resolve("partitions"));

    assertThat(partitions.awaitsFirstLeader()).isTrue();
  }

  @Test
  void the_folders_of_a_nas_are_neither_partitions_nor_kept_replicas() throws IOException {
    Files.createDirectories(folder.path().resolve("partitions/@eaDir"));
    Files.createDirectories(folder.path().resolve("kept/@eaDir"));

    assertThat(new PartitionFolders(folder.path(), "r1", _ -> {}).list()).isEmpty();
    assertThat(new KeptReplicas(folder.path()).list()).isEmpty();
  }

  @Test
  void damage_that_cannot_be_recorded_still_does_not_blame_the_root_partition() throws IOException {
    Files.createDirectory(path.resolve("resync.new"));

    var reported = PartitionReplica.recordDamage(path, new DamagedIndexException("a table"));

    assertThat(SelfRepairingIndex.isDamage(reported)).isFalse();
    assertThat(reported.getSuppressed())
        .extracting(Throwable::getMessage)
        .satisfiesExactly(
            damage -> assertThat(damage).isEqualTo("a table"),
            refusal -> assertThat(refusal).contains("resync.new"));
  }

  @Test
  void an_unreadable_entry_counts_as_a_change_of_settings() {
    var end = new AtomicLong(1);
    var entries =
        new SettingsLog.Entries() {
          @Override
          public long end() {
            return end.get();
          }

          @Override
          public Optional<TermIndex> find(long index) {
            return Optional.of(TermIndex.valueOf(1, index));
          }

          @Override
          public boolean mayChangeSettings(long index) throws IOException {
            if (index == 2) {
              throw new IOException("unreadable");
            }
            return false;
          }
        };
    var settings =
        new SettingsLog(
            entries,
            () -> {
              throw new AssertionError("needs no voters");
            },
            true);
    assertThat(settings.newestChange()).isZero();

    end.set(5);

    assertThat(settings.newestChange()).isEqualTo(2);
  }
}
