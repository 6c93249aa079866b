package ninebark.metadata.partition;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.DocumentName;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Partition;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.PartitionUse;
import ninebark.metadata.PartitionUse.HotKey;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.SplitLimits;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.rows.WorkBudget;
import org.junit.jupiter.api.Test;

class PartitionSplitterTest {
  private static final KeyPosition HALF_OF_ROWS = new KeyPosition(new BucketId(1), key("rows"));
  private static final KeyPosition HALF_OF_LOAD = new KeyPosition(new BucketId(1), key("load"));

  private static final SplitLimits LIMITS = new SplitLimits(100, 1);

  private static final Partition SECOND =
      new Partition(7, new UUID(0, 7), List.of(), new KeyPosition(new BucketId(1), key("k")));

  /** An index whose middle is known. */
  private record MeasuredIndex(Index index, List<UUID> merged) implements ForwardingIndex {
    @Override
    public List<Index> partitions() {
      return List.of(this, new SecondPartition(index));
    }

    @Override
    @SuppressWarnings("unchecked")
    public <R extends Reply> R submit(Command<R> command) throws IOException {
      if (command instanceof Command.EndPartition(var group)) {
        merged.add(group);
        return (R) new Reply.EndPartition.Ended();
      }
      return index.submit(command);
    }

    @Override
    @SuppressWarnings("unchecked")
    public <R> R query(Query<R> query) throws IOException {
      return query instanceof Query.FindMiddle(boolean byLoad)
          ? (R) Optional.of(byLoad ? HALF_OF_LOAD : HALF_OF_ROWS)
          : index.query(query);
    }
  }

  private record SecondPartition(Index index) implements ForwardingIndex {
    @Override
    @SuppressWarnings("unchecked")
    public <R> R query(Query<R> query) throws IOException {
      return query instanceof Query.ReadPartitionBounds
          ? (R) new PartitionBounds(Optional.of(SECOND), Optional.empty())
          : index.query(query);
    }
  }

  private final List<UUID> merged = new ArrayList<>();
  private final Index index = new MeasuredIndex(new MemoryIndex(), merged);
  private final List<KeyPosition> splits = new ArrayList<>();
  private boolean isBackgroundLeader = true;
  private final PartitionSplitter splitter =
      new PartitionSplitter(index, this::split, () -> isBackgroundLeader);

  private static ObjectKey key(String name) {
    return new ObjectKey(name);
  }

  private Partition split(KeyPosition from) {
    splits.add(from);
    return new Partition(splits.size(), new UUID(0, 1), List.of(), from);
  }

  private void measure(int count, PartitionUse use) throws IOException {
    for (int i = 0; i < count; i++) {
      splitter.consider(
          List.of(
              new PartitionList.Row(
                  Optional.empty(), Optional.empty(), use, Optional.empty(), LIMITS)));
    }
  }

  private static PartitionUse use(long bytes, long requestsPerMinute, boolean isTrimmed) {
    return new PartitionUse(
        PartitionUse.Voters.alone("r1"),
        9,
        bytes,
        requestsPerMinute,
        Optional.empty(),
        isTrimmed,
        Optional.empty());
  }

  @Test
  void a_partition_is_split_once_when_it_stays_too_large() throws Exception {
    var large = use(101, 0, true);
    measure(1, large);
    measure(1, use(100, 60, true));
    measure(1, large);
    assertThat(splits).isEmpty();
    measure(PartitionSplitter.PAUSE, large);
    assertThat(splits).containsExactly(HALF_OF_ROWS);
    measure(1, large);
    assertThat(splits).as("after a pause, if it is still too large").hasSize(2);
  }

  @Test
  void a_busy_partition_is_split_where_that_halves_its_requests() throws Exception {
    measure(2, use(0, 61, true));
    assertThat(splits).containsExactly(HALF_OF_LOAD);
  }

  @Test
  void a_hot_key_is_no_reason_to_split() throws Exception {
    var hot = Optional.of(new HotKey(HALF_OF_LOAD, 50));
    measure(
        9,
        new PartitionUse(PartitionUse.Voters.alone("r1"), 9, 0, 61, hot, true, Optional.empty()));
    assertThat(splits).isEmpty();
  }

  @Test
  void no_partition_is_split_before_the_last_split_is_finished() throws Exception {
    measure(9, use(101, 0, false));
    assertThat(splits).isEmpty();
    measure(1, use(101, 0, true));
    assertThat(splits).hasSize(1);
  }

  @Test
  void no_partition_is_split_while_a_replica_is_silent_or_lags() throws Exception {
    var all = Set.of("r1", "r2", "r3");
    measureLarge(new PartitionUse.Voters("r1", all, Set.of("r1", "r2"), Set.of(), true));
    measureLarge(new PartitionUse.Voters("r1", all, all, Set.of("r3"), true));
    assertThat(splits).isEmpty();
    measureLarge(new PartitionUse.Voters("r1", all, all, Set.of(), true));
    assertThat(splits).hasSize(1);
  }

  private void measureLarge(PartitionUse.Voters voters) throws IOException {
    measure(9, new PartitionUse(voters, 9, 101, 0, Optional.empty(), true, Optional.empty()));
  }

  private void measureTwo(int count, PartitionUse first, PartitionUse second) throws IOException {
    for (int i = 0; i < count; i++) {
      splitter.consider(
          List.of(
              new PartitionList.Row(
                  Optional.empty(), Optional.empty(), first, Optional.empty(), LIMITS),
              new PartitionList.Row(
                  Optional.of(SECOND), Optional.of("b/k"), second, Optional.empty(), LIMITS)));
    }
  }

  @Test
  void partitions_are_merged_when_both_stay_small() throws Exception {
    int most = PartitionSplitter.SMALL_MEASUREMENTS - 1;
    measureTwo(most, use(12, 0, true), use(12, 14, true));
    measureTwo(1, use(12, 0, true), use(13, 0, true));
    measureTwo(most, use(12, 0, true), use(12, 0, true));
    measureTwo(1, use(0, 8, true), use(0, 7, true));
    measureTwo(most, use(12, 0, true), use(12, 0, true));
    measureTwo(1, use(12, 0, false), use(12, 0, true));
    measureTwo(most, use(12, 0, true), use(12, 0, true));
    assertThat(merged).isEmpty();
    measureTwo(1, use(12, 0, true), use(12, 0, true));
    assertThat(merged).containsExactly(SECOND.group());
  }

  @Test
  void only_the_background_leader_splits() throws Exception {
    isBackgroundLeader = false;
    measure(9, use(101, 0, true));
    isBackgroundLeader = true;
    measure(1, use(101, 0, true));
    assertThat(splits).isEmpty();
    measure(1, use(101, 0, true));
    assertThat(splits).hasSize(1);
  }

  @Test
  void nothing_is_split_until_the_upgrade_is_finished() throws Exception {
    var upgraded = MemoryIndex.atLevel(WorkBudget.LEVEL - 1);
    assertThat(SplitObstacles.find(upgraded, List.of())).get().asString().contains("upgrade");

    upgraded.submit(new Command.RaiseFeatureLevel(WorkBudget.LEVEL));

    assertThat(SplitObstacles.find(upgraded, List.of())).isEmpty();
  }

  @Test
  void nothing_is_split_while_a_bucket_reads_from_another_store() throws Exception {
    var create =
        new Command.CreateBucket(new BucketName("bucket"), new AccountId("owner"), "us-east-1");
    index.submit(create);
    index.submit(new Command.PutDocument(new BucketId(1), DocumentName.COPYING, ""));
    index.submit(new Command.PutDocument(new BucketId(1), DocumentName.ORIGIN, ""));
    measure(9, use(101, 0, true));
    assertThat(splits).isEmpty();

    index.submit(new Command.DeleteDocument(new BucketId(1), DocumentName.ORIGIN));
    measure(9, use(101, 0, true));
    assertThat(splits).as("while it is only copied").isNotEmpty();
  }
}
