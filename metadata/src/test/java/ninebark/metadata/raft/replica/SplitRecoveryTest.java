package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Partition;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.fixture.LiveFolder;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.raft.MovedException;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.metadata.raft.revert.ReplicaResync;
import ninebark.metadata.raft.storage.ReplicaRows;
import ninebark.metadata.rocks.AppliedPosition;
import ninebark.metadata.rocks.RocksRowStore;
import ninebark.metadata.rows.CommandFormat;
import ninebark.metadata.rows.EntryFormat;
import ninebark.metadata.state.IndexStateMachine;
import ninebark.metadata.state.QueryEvaluator;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.fixture.Seeds;
import ninebark.storagenode.shard.RocksMemory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * One replica that splits its partition and ends after any step, with the files that kill -9
 * leaves. It must then reach the same two states as a replica that never ended.
 */
@Tag("gate")
class SplitRecoveryTest {
  private static final UUID GROUP = new UUID(1, 1);
  private static final UUID NEXT = new UUID(2, 2);
  private static final BucketId BUCKET = new BucketId(1);
  private static final int ENTRIES = 40;
  private static final int KEYS = 20;

  /** Steps on one replica without Ratis. */
  private static final List<Partitions.Step> STEPS =
      List.of(
          Partitions.Step.APPLIED,
          Partitions.Step.COPIED,
          Partitions.Step.CREATED,
          Partitions.Step.BEGUN);

  @TempDir Path folder;

  private final long firstSeed = Seeds.choose(1);
  private final int seedCount = Integer.getInteger("ninebark.seeds", 3);

  private static final class End extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  /** States of both partitions. */
  private record Outcome(String first, String next) {}

  private static ObjectKey key(int number) {
    return new ObjectKey("key-" + (char) ('a' + number));
  }

  private static List<byte[]> entries(Random random) {
    var entries = new ArrayList<byte[]>();
    int split = 5 + random.nextInt(ENTRIES - 10);
    var submitter = new UUID(random.nextLong(), random.nextLong());
    for (int i = 0; i < ENTRIES; i++) {
      var commands = new ArrayList<byte[]>();
      if (i == 0) {
        commands.add(
            CommandFormat.encode(
                new Command.CreateBucket(new BucketName("bucket"), new AccountId("owner"), "r")));
      }
      addChanges(random, commands);
      if (i == split) {
        var from = new KeyPosition(BUCKET, key(1 + random.nextInt(KEYS - 1)));
        var replicas = List.of(new Partition.Replica("r1", "host", 1, "az"));
        commands.add(CommandFormat.encode(new Command.SplitPartition(from, NEXT, replicas)));
        addChanges(random, commands);
      }
      entries.add(
          EntryFormat.encode(new EntryFormat.Envelope(submitter, i + 1, i, 1000 + i), commands));
    }
    return entries;
  }

  private static void addChanges(Random random, List<byte[]> commands) {
    for (int i = random.nextInt(4); i > 0; i--) {
      var key = key(random.nextInt(KEYS));
      commands.add(
          CommandFormat.encode(
              random.nextInt(4) == 0
                  ? new Command.DeleteObject(BUCKET, key, Precondition.NONE)
                  : new Command.PutObject(
                      BUCKET,
                      key,
                      RaftIndexTest.object("" + random.nextInt()),
                      Precondition.NONE)));
    }
  }

  /** Applies the log from where the rows are, as Ratis' updater does. */
  private static void apply(
      List<byte[]> log, ReplicaRows rows, Partitions partitions, Random flushes)
      throws IOException {
    partitions.complete(rows);
    var creating = CompletableFuture.<Void>completedFuture(null);
    for (int at = (int) Math.max(0, rows.applied().index() + 1); at < log.size(); at++) {
      var store = rows.store();
      var outcome = IndexStateMachine.evaluate(EntryFormat.decode(log.get(at)), store.live());
      var changes = ((IndexStateMachine.Outcome.Evaluated) outcome).changes();
      if (rows.write(changes, new AppliedPosition(1, at))) {
        creating = partitions.create(rows);
      }
      if (flushes.nextInt(8) == 0) {
        rows.flush();
      }
    }
    creating.join();
  }

  private static Outcome run(
      Path path, List<byte[]> log, Random flushes, RocksMemory memory, Partitions.Observer observer)
      throws IOException {
    try (var index = IndexFolder.open(path, "r1", GROUP);
        var rows = ReplicaRows.open(index, memory)) {
      var folders = new PartitionFolders(path, "r1", observer);
      apply(log, rows, new Partitions(folders, observer), flushes);
      try (var next = IndexFolder.open(folders.of(NEXT), "r1", NEXT);
          var created = ReplicaRows.open(next, memory)) {
        var partition = folders.begin(next, created).orElseThrow();
        assertThat(folders.begin(next, created)).contains(partition);
        checkOwners(rows, created.store(), partition);
        return new Outcome(rows.stateHash(), created.stateHash());
      }
    }
  }

  /** Each key is found by its owner, and refused by the other partition. */
  private static void checkOwners(ReplicaRows first, RocksRowStore next, Partition partition)
      throws IOException {
    for (int i = 0; i < KEYS; i++) {
      var query = new Query.HeadObject(BUCKET, key(i));
      boolean isMoved = new KeyPosition(BUCKET, key(i)).compareTo(partition.from()) >= 0;
      Optional<MovedException> refusal = Optional.empty();
      try {
        var _ = first.query(query);
      } catch (MovedException moved) {
        refusal = Optional.of(moved);
      }
      assertThat(refusal.flatMap(MovedException::next))
          .isEqualTo(isMoved ? Optional.of(partition) : Optional.empty());
      assertThat(new QueryEvaluator(next.live()).evaluate(query)).isNotNull();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_replayed_split_does_not_replace_a_lost_replica(boolean isAllLost) throws Exception {
    var log = entries(new Random(firstSeed));
    var path = folder.resolve("index");
    try (var memory = new RocksMemory(8 << 20, 8 << 20)) {
      var _ = run(path, log, new Random(firstSeed), memory, _ -> {});
      Folders.delete(path.resolve("rows"));
      Folders.delete(isAllLost ? path : path.resolve("partitions"));
      try (var index = IndexFolder.open(path, "r1", GROUP);
          var rows = ReplicaRows.open(index, memory)) {
        if (isAllLost) {
          ReplicaResync.join(index, new IndexVoters.Standing(false, 1, ENTRIES));
        }
        var folders = new PartitionFolders(path, "r1", _ -> {});
        apply(log, rows, new Partitions(folders, _ -> {}), new Random(firstSeed));
        assertThat(rows.bounds().next()).isPresent();
        assertThat(folders.list()).isEmpty();
      }
    }
  }

  @Test
  void a_replica_creates_the_same_partition_after_an_end_at_any_step() throws Exception {
    try (var memory = new RocksMemory(8 << 20, 8 << 20)) {
      for (long seed = firstSeed; seed < firstSeed + seedCount; seed++) {
        var log = entries(new Random(seed));
        var straight = folder.resolve("straight");
        var expected = run(straight, log, new Random(seed), memory, _ -> {});
        assertThat(expected.first()).isNotEqualTo(expected.next());
        for (var last : STEPS) {
          var ending = folder.resolve("ending");
          var left = folder.resolve("left");
          try {
            var _ =
                run(
                    ending,
                    log,
                    new Random(seed * 31 + last.ordinal()),
                    memory,
                    step -> {
                      if (step == last) {
                        try {
                          LiveFolder.copy(ending, left);
                        } catch (IOException e) {
                          throw new AssertionError(e);
                        }
                        throw new End();
                      }
                    });
            throw new AssertionError("the step " + last + " was not reached");
          } catch (End | IOException | CompletionException end) {
            // Some steps run on another thread.
            assertThat(end instanceof End ? end : end.getCause()).isInstanceOf(End.class);
            assertThat(run(left, log, new Random(seed), memory, _ -> {}))
                .as(
                    "seed %s, end after %s; replay with -Dninebark.seed=%s -Dninebark.seeds=1",
                    seed, last, seed)
                .isEqualTo(expected);
          }
          Folders.delete(ending);
          Folders.delete(left);
        }
        Folders.delete(straight);
      }
    }
  }
}
