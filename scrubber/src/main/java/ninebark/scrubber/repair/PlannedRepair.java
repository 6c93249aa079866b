package ninebark.scrubber.repair;

import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import ninebark.erasure.ShardSet;
import ninebark.scrubber.state.StripeLoss;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.PlacementGroup;

/**
 * A repair that begins now.
 *
 * @param number distinguishes repairs of the same stripe
 * @param loss everything that the stripe is known to have lost
 * @param targets the lost shards whose disks take writes now
 * @param remainingRedundancy how many more disks the stripe can lose
 * @param attempts how many earlier repairs of the stripe failed
 * @param avoid disks that delayed an earlier repair of the stripe
 * @param waitingFor the disks that the repair waits for now; changed by the threads that wait
 * @param listed present if the repair is part of a batch
 */
record PlannedRepair(
    long number,
    StripeLoss loss,
    ShardSet targets,
    PlacementGroup group,
    int remainingRedundancy,
    int attempts,
    Set<DiskId> avoid,
    Set<DiskId> waitingFor,
    Optional<ListedStripe> listed) {
  PlannedRepair(
      long number,
      StripeLoss loss,
      ShardSet targets,
      PlacementGroup group,
      int remainingRedundancy,
      int attempts,
      Set<DiskId> avoid) {
    this(
        number,
        loss,
        targets,
        group,
        remainingRedundancy,
        attempts,
        Set.copyOf(avoid),
        ConcurrentHashMap.newKeySet(),
        Optional.empty());
  }

  /** Returns true if the stripe lacks a single shard, and can lose another. */
  boolean yieldsToClients() {
    return RepairThrottle.yields(group, remainingRedundancy);
  }
}
