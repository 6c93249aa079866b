package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.UUID;
import ninebark.metadata.BucketId;
import ninebark.metadata.Command;
import ninebark.metadata.CommandFailedException;
import ninebark.metadata.Divergence;
import ninebark.metadata.Index;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.Upgrade;
import ninebark.metadata.fixture.HostileCommands;
import ninebark.metadata.fixture.StandaloneIndex;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.routing.PartitionedIndex;
import ninebark.metadata.rocks.RocksRowStore;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.state.Draft;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.shard.RocksMemory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A command that throws in the state machine, with the real Ratis and RocksDB. */
@Tag("gate")
class FailedCommandTest {
  private static final RocksMemory MEMORY = new RocksMemory(8 << 20, 8 << 20);
  private static final BucketId LOCKED = new BucketId(1);

  @TempDir Path folder;

  @AfterAll
  static void closeMemory() {
    MEMORY.close();
  }

  private static void failOnce(Index index) throws IOException {
    for (var create : HostileCommands.buckets()) {
      index.submit(create);
    }
    index.submit(HostileCommands.put(LOCKED, "a"));
    assertThatThrownBy(() -> index.submit(HostileCommands.overflow(LOCKED, "a")))
        .isInstanceOf(CommandFailedException.class);
    index.submit(HostileCommands.put(LOCKED, "b"));
  }

  @Test
  void a_store_with_such_an_entry_in_its_log_starts_again_and_shows_it_as_a_metric()
      throws Exception {
    String hash;
    try (var index = StandaloneIndex.open(folder, IndexLimits.DEFAULT, MEMORY)) {
      failOnce(index);
      hash = index.stateHash();
    }
    // The next start replays the whole log.
    Folders.delete(folder.resolve("rows"));
    var meters = new SimpleMeterRegistry();
    try (var index = StandaloneIndex.open(folder, IndexLimits.DEFAULT, MEMORY, meters)) {
      assertThat(index.stateHash()).isEqualTo(hash);
      assertThat(index.query(new Query.CountObjects(LOCKED)).objects()).isEqualTo(2);
      var gauge = meters.get("ninebark.index.failed.commands").gauge();
      TestGroup.await("the failure in the metrics", () -> gauge.value() == 1 ? gauge : null);
    }
  }

  @Test
  void all_replicas_stay_equal_and_one_with_another_outcome_is_resynced() throws Exception {
    try (var group = new TestGroup(folder, 3, IndexLimits.DEFAULT);
        var remote = group.connect()) {
      group.startAll();
      remote.submit(new Command.RaiseFeatureLevel(Upgrade.OLDEST_LEVEL));
      failOnce(remote);
      group.commonHash();
      var id = group.follower();
      group.stop(id);
      forgetFailure(group.folderOf(id));

      try (var other =
          SelfRepairingIndex.open(
              group.folderOf(id),
              new ReplicaMode.InitialVoter(group.group, id, TestGroup.PLAINTEXT),
              IndexLimits.DEFAULT,
              MEMORY,
              InstantSource.system(),
              new SimpleMeterRegistry(),
              group.panics::add)) {
        TestGroup.await("a detected divergence", () -> other.hasFoundDamage() ? other : null);
        assertThat(other.inspect().damage()).singleElement().asString().contains("another build");
        assertThat(Divergence.list(remote))
            .filteredOn(Divergence::isOutvoted)
            .extracting(Divergence::replica)
            .containsExactly(id);
        TestGroup.await(
            "equal replicas",
            () ->
                !other.isBeingRepaired() && other.stateHash().equals(group.commonHash())
                    ? other
                    : null);
      }
      assertThat(group.replicas()).noneMatch(RaftIndex::hasFoundDamage);
      assertThat(group.panics).isEmpty();
    }
  }

  @Test
  void a_command_that_fails_in_a_new_partition_stops_no_replica_and_no_merge() throws Exception {
    try (var group = new TestGroup(folder, 3, IndexLimits.DEFAULT);
        var index =
            PartitionedIndex.connect(
                group.group,
                TestGroup.PLAINTEXT,
                IndexLimits.DEFAULT.withSubmitTimeout(Duration.ofMinutes(5)),
                InstantSource.system(),
                new SimpleMeterRegistry())) {
      group.startAll();
      var from = new KeyPosition(LOCKED, new ObjectKey("0"));
      for (var create : HostileCommands.buckets()) {
        index.submit(create);
      }
      var second = UUID.randomUUID();
      assertThat(index.submit(new Command.SplitPartition(from, second, group.group.replicas())))
          .isInstanceOf(Reply.SplitPartition.Split.class);

      failOnce(index);

      assertThat(index.partitions())
          .map(each -> each.query(new Query.ReadFailedCommands()).count())
          .containsExactly(0L, 1L);
      TestGroup.awaitPatiently(
          "a merge",
          () ->
              index.submit(new Command.EndPartition(second)) instanceof Reply.EndPartition.Ended
                  ? second
                  : null);
      assertThat(index.query(new Query.CountObjects(LOCKED)).objects()).isEqualTo(2);
      group.commonHash();
      assertThat(group.replicas()).noneMatch(RaftIndex::hasFoundDamage);
      assertThat(group.panics).isEmpty();
    }
  }

  /** Makes the rows those of a build in which the command did not throw. */
  private static void forgetFailure(Path replica) throws IOException {
    try (var store = RocksRowStore.open(replica.resolve("rows"), MEMORY)) {
      var draft = new Draft(store.live());
      draft.delete(Family.SYSTEM, RowKeys.FAILED);
      draft.put(Family.SYSTEM, RowKeys.DIGEST, NumbersRow.encode(RowKeys.DIGEST, 1));
      store.write(draft, store.applied());
      store.flush();
    }
  }
}
