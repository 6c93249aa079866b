package ninebark.scrubber.repair;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import ninebark.erasure.Scheme;
import ninebark.erasure.ShardSet;
import ninebark.scrubber.MemoryCluster;
import ninebark.scrubber.MemoryCluster.Stripe;
import ninebark.scrubber.MemoryNodes;
import ninebark.scrubber.state.StripeLoss;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ReadAhead;
import ninebark.storagenode.task.DiskTask;
import ninebark.storagenode.task.DiskTasks;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The sources that a batch of a rebuild chooses, and what it reports as repaired. */
class BatchRepairTest {
  private static final Scheme SCHEME = Scheme.rs(3, 3);
  private static final int SHARD_BYTES = 4096;

  private final Random random = new Random(5);
  private final MemoryNodes nodes = new MemoryNodes(SCHEME, 6, 1, random);
  private final MemoryCluster cluster = nodes.cluster;
  private final PlacementGroup group = cluster.map.groups().getFirst();

  private Stripe write() {
    return cluster.write(0, 5, SCHEME.k(), SHARD_BYTES, random);
  }

  /** Loses the first shards of a stripe, and plans their repair. */
  private PlannedRepair lose(Stripe stripe, int lostCount, int listedBytes) {
    var holders = new HashMap<Integer, DiskId>();
    for (int shard = 0; shard < SCHEME.n(); shard++) {
      var key = stripe.key().shard(shard);
      if (shard < lostCount) {
        cluster.assignedDisk(key).lose(key);
      } else {
        holders.put(shard, group.disks().get(shard));
      }
    }
    var lost = ShardSet.range(0, lostCount);
    return new PlannedRepair(
        1,
        new StripeLoss(stripe.key(), lost, ShardSet.EMPTY, Instant.EPOCH),
        lost,
        group,
        0,
        0,
        Set.of(),
        ConcurrentHashMap.newKeySet(),
        Optional.of(new ListedStripe(listedBytes, holders, SCHEME.k())));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_batch_reports_exactly_the_shards_that_are_intact_and_writes_no_wrong_one(
      boolean runsOnNodes) {
    var stripes = Stream.generate(this::write).limit(5).toList();
    var plans =
        List.of(
            lose(stripes.get(0), 2, SHARD_BYTES),
            lose(stripes.get(1), 3, SHARD_BYTES),
            lose(stripes.get(2), 4, SHARD_BYTES),
            lose(stripes.get(3), 2, SHARD_BYTES),
            lose(stripes.get(4), 1, SHARD_BYTES));
    var forged = stripes.get(3).key().shard(4);
    cluster.assignedDisk(forged).forge(forged, 7);
    var late = stripes.get(4);
    cluster
        .assignedDisk(late.key().shard(0))
        .put(MemoryCluster.label(late, 0), late.shards().get(0));

    var outcomes =
        new BatchRepair(cluster.map, runsOnNodes ? nodes : cluster.tasks)
            .run(plans).stream().map(RepairOutcome.Attempted.class::cast).toList();

    assertThat(outcomes).map(outcome -> outcome.intact().size()).containsExactly(2, 3, 0, 0, 1);
    assertThat(stripes).map(cluster::isComplete).containsExactly(true, true, false, false, true);
    cluster.checkNothingWrongBut(Set.of(forged));
    assertThat(outcomes)
        .map(RepairOutcome.Attempted::work)
        .startsWith(
            new RepairOutcome.Work(2L * SCHEME.k() * SHARD_BYTES, 2L * SHARD_BYTES, 2, 0),
            new RepairOutcome.Work(3L * SCHEME.k() * SHARD_BYTES, 3L * SHARD_BYTES, 3, 3),
            RepairOutcome.Work.NONE);
  }

  /** Runs a batch whose tasks all fail, and returns these tasks. */
  private List<DiskTask.Rebuild> tasksOf(
      int stripeCount, int lostCount, int listedBytes, boolean runsOnNodes) {
    var sent = new CopyOnWriteArrayList<DiskTask.Rebuild>();
    var tasks =
        new DiskTasks() {
          @Override
          public <R extends DiskTask.Result> R run(
              DiskId disk, DiskTask<R> task, Set<DiskId> waitingFor) throws IOException {
            sent.add((DiskTask.Rebuild) task);
            throw new IOException("the node does not respond");
          }

          @Override
          public boolean runOnNodes() {
            return runsOnNodes;
          }
        };
    var plans =
        Stream.generate(() -> lose(write(), lostCount, listedBytes)).limit(stripeCount).toList();
    assertThat(new BatchRepair(cluster.map, tasks).run(plans))
        .hasSize(stripeCount)
        .allMatch(outcome -> ((RepairOutcome.Attempted) outcome).intact().isEmpty());
    return sent;
  }

  private static List<DiskId> sources(DiskTask.LostShard lost) {
    var holders = new TreeMap<>(lost.holders());
    lost.witness().ifPresent(holders::remove);
    return List.copyOf(holders.values());
  }

  @Test
  void each_node_that_receives_shards_gets_one_task_and_a_single_server_only_one() {
    assertThat(tasksOf(5, 2, SHARD_BYTES, true)).hasSize(2);
    assertThat(tasksOf(5, 2, SHARD_BYTES, false)).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"-1, 3", "0, 5"})
  void long_shards_are_read_evenly_from_all_disks_and_short_ones_from_the_same_few(
      int beyondLongBytes, int diskCount) {
    var task = tasksOf(10, 1, ReadAhead.LONG_SHARD_BYTES + beyondLongBytes, false).getFirst();

    var reads = new HashMap<DiskId, Integer>();
    task.shards()
        .forEach(lost -> sources(lost).forEach(disk -> reads.merge(disk, 1, Integer::sum)));

    assertThat(reads.values()).hasSize(diskCount).containsOnly(10 * SCHEME.k() / diskCount);
  }

  /** Each AZ that takes part sends one partial sum. */
  @Test
  void nodes_read_from_as_few_azs_as_possible_and_the_batches_take_turns_at_the_disks() {
    var used = new HashSet<DiskId>();
    for (int batch = 0; batch < 30; batch++) {
      var sources = sources(tasksOf(1, 1, SHARD_BYTES, true).getFirst().shards().getFirst());
      assertThat(
              sources.stream()
                  .map(disk -> cluster.map.location(disk).orElseThrow().az())
                  .distinct())
          .hasSize(2);
      used.addAll(sources);
    }
    assertThat(used).hasSize(SCHEME.n() - 1);
  }
}
