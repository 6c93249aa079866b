package ninebark.metadata.raft.health;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import ninebark.metadata.PartitionUse;

/**
 * Finds replicas that respond to heartbeats but do not keep up with the log, as when their disk
 * hangs. Lag is measured in time, because an idle group has few entries. Threads: safe.
 */
public final class FollowerLag {
  private final LongSupplier nanoClock;
  private final Map<String, Target> targets = new HashMap<>();

  /** The entry that a replica must reach, and when it was seen committed. */
  private record Target(long logIndex, long sinceNanos) {}

  public FollowerLag(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /**
   * Returns the replicas that still lack an entry which they lacked at an earlier call, at least
   * {@link PartitionUse.Voters#MAX_LAG} ago.
   *
   * @param commitIndexes of the leader and of the followers that respond, by their ids
   */
  public synchronized Set<String> observe(Map<String, Long> commitIndexes) {
    long now = nanoClock.getAsLong();
    long newest = commitIndexes.values().stream().mapToLong(index -> index).max().orElse(0);
    targets.keySet().retainAll(commitIndexes.keySet());
    var lagging = new HashSet<String>();
    commitIndexes.forEach((id, index) -> {
      var target = targets.get(id);
      if (target == null || index >= target.logIndex) {
        targets.put(id, new Target(newest, now));
      } else if (now - target.sinceNanos >= PartitionUse.Voters.MAX_LAG.toNanos()) {
        lagging.add(id);
      }
    });
    return lagging;
  }
}
