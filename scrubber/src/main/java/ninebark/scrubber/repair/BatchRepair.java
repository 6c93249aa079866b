package ninebark.scrubber.repair;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import ninebark.erasure.ShardSet;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.ReadAhead;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.background.ParallelTasks;
import ninebark.storagenode.task.DiskTask;
import ninebark.storagenode.task.DiskTask.LostShard;
import ninebark.storagenode.task.DiskTask.Reconstructed.Outcome;
import ninebark.storagenode.task.DiskTasks;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Directs one batch of a rebuild: it chooses the sources of each {@link ListedStripe}, and sends a
 * single {@link DiskTask.Rebuild} to each node that receives shards.
 *
 * <p>It examines no failure. A stripe that is still incomplete returns to the queue, and {@link
 * StripeRepair} takes it from there.
 */
final class BatchRepair {
  private static final Logger LOG = LoggerFactory.getLogger(BatchRepair.class);

  private final ClusterMap map;
  private final DiskTasks tasks;
  private final Map<DiskId, Long> plannedBytes = new HashMap<>();
  private final Map<ShardKey, Outcome> outcomes = new ConcurrentHashMap<>();

  BatchRepair(ClusterMap map, DiskTasks tasks) {
    this.map = map;
    this.tasks = tasks;
  }

  /** Returns the outcomes in the order of the plans. */
  List<RepairOutcome> run(List<PlannedRepair> plans) {
    int salt = plans.getFirst().loss().stripe().hashCode() * 0x9E3779B9 | 1;
    var byNode = new TreeMap<String, List<LostShard>>();
    for (var plan : plans) {
      for (var lost : lostShards(plan, salt)) {
        var node = map.location(lost.target()).filter(_ -> tasks.runOnNodes());
        byNode
            .computeIfAbsent(node.map(DiskLocation::node).orElse(""), _ -> new ArrayList<>())
            .add(lost);
      }
    }
    var waitingFor = plans.getFirst().waitingFor();
    ParallelTasks.VIRTUAL.all(
        byNode.values().stream().<Runnable>map(shards -> () -> send(shards, waitingFor)).toList());
    return plans.stream().map(this::outcome).toList();
  }

  /**
   * Chooses the sources, and the next shard as the witness. Long shards come from the disks that
   * have the least to read. Skipping a short shard saves a drive no time, so these come from the
   * same disks throughout a batch.
   *
   * @param salt gives each batch another order of the disks
   */
  private List<LostShard> lostShards(PlannedRepair plan, int salt) {
    var listed = plan.listed().orElseThrow();
    var holders = listed.holders();
    if (holders.size() < listed.dataCount()) {
      return List.of();
    }
    var stripe = plan.loss().stripe();
    var scheme = plan.group().scheme();
    var inTurn = Comparator.comparingInt((Integer shard) -> holders.get(shard).hashCode() * salt);
    var byBytes =
        Comparator.comparingLong(
            (Integer shard) -> plannedBytes.getOrDefault(holders.get(shard), 0L));
    var byLoad =
        holders.keySet().stream()
            .sorted(
                listed.shardBytes() < ReadAhead.LONG_SHARD_BYTES
                    ? inTurn
                    : byBytes.thenComparing(inTurn))
            .toList();
    var order = tasks.runOnNodes() ? StripeRepair.groupedByAz(map, byLoad, holders::get) : byLoad;
    var chosen = new TreeMap<Integer, DiskId>();
    for (int source : order.subList(0, listed.dataCount())) {
      chosen.put(source, holders.get(source));
      plannedBytes.merge(holders.get(source), (long) listed.shardBytes(), Long::sum);
    }
    var witness = order.stream().skip(listed.dataCount()).findFirst();
    witness.ifPresent(shard -> chosen.put(shard, holders.get(shard)));
    return plan.targets().stream()
        .mapToObj(shard ->
            new LostShard(
                stripe.shard(shard),
                plan.group().disks().get(shard),
                scheme,
                listed.shardBytes(),
                chosen,
                witness))
        .toList();
  }

  private void send(List<LostShard> shards, Set<DiskId> waitingFor) {
    // Batches for the same targets name the same disk, so that they take turns at reading.
    var disk =
        shards.stream()
            .map(LostShard::target)
            .min(Comparator.comparingInt(DiskId::hashCode))
            .orElseThrow();
    try {
      var rebuilt = tasks.run(disk, new DiskTask.Rebuild(shards), waitingFor).outcomes();
      for (int number = 0; number < shards.size(); number++) {
        if (rebuilt.containsKey(number)) {
          outcomes.put(shards.get(number).key(), rebuilt.get(number));
        }
      }
    } catch (IOException failure) {
      LOG.debug("a batch of {} shards is left to single repairs", shards.size(), failure);
    }
  }

  private RepairOutcome outcome(PlannedRepair plan) {
    var listed = plan.listed().orElseThrow();
    var intact = ShardSet.EMPTY;
    int writtenCount = 0;
    int unverifiedCount = 0;
    for (int shard : plan.targets().stream().toArray()) {
      var outcome =
          outcomes.getOrDefault(plan.loss().stripe().shard(shard), Outcome.SOURCES_FAILED);
      intact = outcome.isWritten() || outcome == Outcome.NOT_NEEDED ? intact.with(shard) : intact;
      writtenCount += outcome.isWritten() ? 1 : 0;
      unverifiedCount += outcome == Outcome.WRITTEN_UNVERIFIED ? 1 : 0;
    }
    long bytes = (long) writtenCount * listed.shardBytes();
    return new RepairOutcome.Attempted(
        intact,
        ShardSet.EMPTY,
        ShardSet.EMPTY,
        Optional.empty(),
        new RepairOutcome.Work(bytes * listed.dataCount(), bytes, writtenCount, unverifiedCount));
  }
}
