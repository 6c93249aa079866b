package ninebark.scrubber.rebalance;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;
import java.util.stream.IntStream;
import ninebark.erasure.Scheme;
import ninebark.scrubber.MemoryCluster;
import ninebark.scrubber.MemoryDisk;
import ninebark.scrubber.state.StripeKey;
import ninebark.scrubber.state.StripeLoss;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup.ShardMove;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.fixture.FailingCalls;
import ninebark.storagenode.task.TaskRunner;
import org.junit.jupiter.api.Test;

class ShardMoverTest {
  private static int movedAtOnce(int shardBytes) {
    var shard = new StoredShard(new ShardKey(new GroupId(0), new StripeId(1, 1), 0), shardBytes);
    return ShardMover.firstBatch(Collections.nCopies(20, shard)).size();
  }

  @Test
  void short_shards_are_moved_together_and_those_of_packs_one_by_one() {
    assertThat(movedAtOnce(700 << 10)).isEqualTo(8);
    assertThat(movedAtOnce(4 << 20)).isEqualTo(1);
    assertThat(movedAtOnce(16 << 20)).isEqualTo(1);
  }

  @Test
  void whichever_call_fails_a_shard_leaves_its_disk_only_when_the_target_has_it() {
    FailingCalls.sweep(calls -> {
      var move = new Move();
      var mover = move.mover(calls.disksOf(move.cluster::disk));

      var result = mover.move(move.move, () -> true);

      assertThat(move.keys).allMatch(key -> move.from.holds(key) || move.isOnTarget(key));
      assertThat(result).isNotEqualTo(new ShardMover.TurnResult.Empty());

      calls.heal();
      var _ = mover.move(move.move, () -> true);
      assertThat(mover.move(move.move, () -> true)).isEqualTo(new ShardMover.TurnResult.Empty());
      assertThat(move.keys).allMatch(move::isOnTarget).noneMatch(move.from::holds);
      assertThat(move.losses).isEmpty();
    });
  }

  @Test
  void a_shard_that_is_erased_after_it_was_listed_is_no_loss_and_does_not_block_the_move() {
    var move = new Move();
    var erased = move.keys.getFirst();
    move.cluster.listener = (_, _, _) -> move.from.lose(erased);

    var result = move.mover(move.cluster::disk).move(move.move, () -> true);

    assertThat(result).isEqualTo(new ShardMover.TurnResult.Moved());
    assertThat(move.keys).filteredOn(move::isOnTarget).hasSize(2).doesNotContain(erased);
    assertThat(move.losses).isEmpty();
  }

  @Test
  void a_damaged_shard_is_reported_and_neither_copied_nor_erased() {
    var move = new Move();
    var damaged = move.keys.getFirst();
    move.from.flip(damaged, 3);

    var _ = move.mover(move.cluster::disk).move(move.move, () -> true);

    assertThat(move.losses).map(StripeLoss::stripe).containsOnly(StripeKey.of(damaged));
    assertThat(move.from.holds(damaged)).isTrue();
    assertThat(move.to.holds(damaged)).isFalse();
  }

  /** Three shards of one position that are to move to a disk outside their group. */
  private static final class Move {
    final Random random = new Random(1);
    final MemoryCluster cluster = new MemoryCluster(Scheme.rs(2, 1), 4, 1, random);
    final List<ShardKey> keys =
        IntStream.range(1, 4)
            .mapToObj(created -> cluster.write(0, created, 2, 64, random).key().shard(0))
            .toList();
    final MemoryDisk from = cluster.assignedDisk(keys.getFirst());
    final MemoryDisk to =
        cluster.disks.values().stream()
            .filter(disk -> !cluster.map.groups().getFirst().uses(disk.id()))
            .findFirst()
            .orElseThrow();
    final ShardMove move = new ShardMove(keys.getFirst().group(), 0, from.id(), to.id());
    final Queue<StripeLoss> losses = new ConcurrentLinkedQueue<>();

    ShardMover mover(Function<DiskId, Optional<ShardDisk>> disks) {
      return new ShardMover(
          disks,
          new TaskRunner(disks),
          () -> false,
          losses::add,
          InstantSource.system(),
          () -> 100,
          new CountDownLatch(1),
          new SimpleMeterRegistry());
    }

    boolean isOnTarget(ShardKey key) {
      var written = cluster.stripes.get(StripeKey.of(key)).shards().get(0);
      return to.content(key).filter(bytes -> Arrays.equals(bytes, written)).isPresent();
    }
  }
}
