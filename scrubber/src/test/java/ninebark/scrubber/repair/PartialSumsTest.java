package ninebark.scrubber.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.lang.foreign.ValueLayout;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import ninebark.erasure.Scheme;
import ninebark.erasure.ShardSet;
import ninebark.metadata.ClusterTasks;
import ninebark.scrubber.MemoryCluster;
import ninebark.scrubber.MemoryDisk;
import ninebark.scrubber.MemoryNodes;
import ninebark.scrubber.state.StripeLoss;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.background.ParallelTasks;
import ninebark.storagenode.task.DiskTask;
import ninebark.storagenode.task.DiskTask.Reconstructed.Outcome;
import ninebark.storagenode.task.DiskTasks;
import ninebark.storagenode.task.PeerUnreachableException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Repairs across nodes, with partial sums that are wrong and with tasks that arrive late. */
class PartialSumsTest {
  private static final Scheme SCHEME = Scheme.rs(4, 2);

  /** More than one block of checksums, and a last block that is shorter. */
  private static final int SHARD_BYTES = (64 << 10) + 100;

  private final Random random = new Random(3);
  private final MemoryNodes nodes = new MemoryNodes(SCHEME, 6, 2, random);
  private final MemoryCluster cluster = nodes.cluster;
  private final MemoryCluster.Stripe stripe = cluster.write(0, 5, SCHEME.k(), SHARD_BYTES, random);
  private final ShardKey key = stripe.key().shard(0);
  private final MemoryDisk disk = cluster.assignedDisk(key);

  private RepairOutcome.Attempted repair(DiskTasks tasks, int... lost) throws InterruptedException {
    var loss = new StripeLoss(stripe.key(), ShardSet.of(lost), ShardSet.EMPTY, Instant.EPOCH);
    var plan =
        new PlannedRepair(1, loss, ShardSet.of(0), cluster.group(key.group()), 1, 0, Set.of());
    var repair =
        new StripeRepair(
            () -> cluster.map,
            nodes::ofLeader,
            tasks,
            _ -> StripeReferenceState.REFERENCED,
            ParallelTasks.ALONE);
    return (RepairOutcome.Attempted) repair.run(plan);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void no_wrong_partial_sum_is_written_even_if_no_further_shard_is_left(boolean hasWitness)
      throws Exception {
    var lost = hasWitness ? new int[] {0} : new int[] {0, 5};
    IntStream.of(lost)
        .mapToObj(stripe.key()::shard)
        .forEach(each -> cluster.assignedDisk(each).lose(each));
    for (int wrongSum = 1; ; wrongSum++) {
      var left = new AtomicInteger(wrongSum);
      nodes.onPartialSum =
          sum -> {
            if (left.decrementAndGet() == 0) {
              int at = random.nextBoolean() ? 7 : SHARD_BYTES - 1;
              sum.set(ValueLayout.JAVA_BYTE, at, (byte) (sum.get(ValueLayout.JAVA_BYTE, at) ^ 1));
            }
          };
      var outcome = repair(nodes, lost);
      if (left.get() > 0) {
        assertThat(wrongSum).as("sums of AZs, and of nodes within them").isGreaterThan(3);
        assertThat(outcome.work().unverifiedCount()).isEqualTo(hasWitness ? 0 : 1);
        assertThat(disk.content(key)).hasValue(stripe.shards().get(0));
        return;
      }
      assertThat(outcome.problem()).hasValue("the reconstructed shard failed its verification");
      assertThat(outcome.intact().plus(outcome.wrong())).isEqualTo(ShardSet.EMPTY);
      assertThat(disk.holds(key)).isFalse();
    }
  }

  private DiskTask.Reconstruct task(
      Optional<DiskTask.Witness> witness, Optional<Long> wrongSignature) {
    var disks = cluster.group(key.group()).disks();
    var sources = Map.of(1, disks.get(1), 2, disks.get(2), 3, disks.get(3), 4, disks.get(4));
    return new DiskTask.Reconstruct(
        MemoryCluster.label(stripe, 0), sources, witness, wrongSignature, true);
  }

  @Test
  void a_late_task_does_not_replace_a_shard_that_was_repaired_meanwhile() throws Exception {
    disk.lose(key);
    var source = stripe.key().shard(1);
    cluster.assignedDisk(source).forge(source, 7);
    nodes.onPartialSum = _ -> disk.put(MemoryCluster.label(stripe, 0), stripe.shards().get(0));
    assertThat(nodes.run(disk.id(), task(Optional.empty(), Optional.empty())).outcome())
        .isEqualTo(Outcome.NOT_NEEDED);
    assertThat(disk.content(key)).hasValue(stripe.shards().get(0));
  }

  @Test
  void a_readable_shard_is_replaced_only_while_it_has_the_signature_that_was_found_wrong()
      throws Exception {
    disk.forge(key, 7);
    var sign = new DiskTask.Sign(List.of(new StoredShard(key, SHARD_BYTES)));
    var other = stripe.key().shard(5);
    var checksums = nodes.run(cluster.assignedDisk(other).id(), new DiskTask.ReadChecksums(other));
    var task =
        task(
            Optional.of(new DiskTask.Witness(5, checksums)),
            Optional.of(nodes.run(disk.id(), sign).signatures().get(0)));
    assertThat(nodes.run(disk.id(), task).outcome()).isEqualTo(Outcome.WRITTEN);
    assertThat(nodes.run(disk.id(), task).outcome()).isEqualTo(Outcome.NOT_NEEDED);
    assertThat(cluster.isComplete(stripe)).isTrue();
  }

  @Test
  void the_gateway_repairs_by_itself_if_the_nodes_cannot_reach_each_other() throws Exception {
    var sentCount = new AtomicInteger();
    var cutOff =
        new DiskTasks() {
          @Override
          public <R extends DiskTask.Result> R run(
              DiskId at, DiskTask<R> task, Set<DiskId> waitingFor) throws IOException {
            sentCount.incrementAndGet();
            throw new PeerUnreachableException("a firewall drops the packets");
          }
        };
    disk.lose(key);
    var _ = repair(new ClusterTasks(cutOff, cluster.tasks, new SimpleMeterRegistry()), 0);
    assertThat(cluster.isComplete(stripe)).isTrue();
    assertThat(sentCount).hasPositiveValue();
  }
}
