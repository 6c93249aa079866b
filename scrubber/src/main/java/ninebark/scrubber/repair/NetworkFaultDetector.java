package ninebark.scrubber.repair;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import ninebark.storagenode.DiskId;

/**
 * The offline disks and since when they are. Detects when so many went offline at once that the
 * network is the likely cause.
 *
 * <p>Threads: one at a time.
 */
final class NetworkFaultDetector {
  private final Duration grace;
  private final Map<DiskId, Long> since = new HashMap<>();
  private Optional<Long> eventBegan = Optional.empty();

  NetworkFaultDetector(RepairConfig config) {
    grace = config.grace();
  }

  /**
   * Records which disks are offline.
   *
   * @param failed disks that are given up, and so are no sign of a network fault
   * @param mayReturnTogether true for disks that have more likely a common cause than their own
   *     faults
   */
  void observe(
      Set<DiskId> offline,
      Set<DiskId> failed,
      Predicate<Set<DiskId>> mayReturnTogether,
      long nowNanos) {
    since.keySet().retainAll(offline);
    offline.forEach(disk -> since.putIfAbsent(disk, nowNanos));
    var awaited = new HashSet<>(offline);
    awaited.removeAll(failed);
    var recent = new HashSet<>(awaited);
    recent.removeIf(
        disk -> nowNanos - since.get(disk) >= RepairConfig.NETWORK_FAULT_WINDOW.toNanos());
    if (awaited.isEmpty() || !mayReturnTogether.test(awaited)) {
      eventBegan = Optional.empty();
    } else if (eventBegan.isEmpty() && mayReturnTogether.test(recent)) {
      eventBegan = Optional.of(nowNanos);
    }
  }

  /**
   * Returns true if more disks went offline than are likely to fail together. The event ends when
   * they are back, or when they have been offline for so long that they count as failed.
   */
  boolean isNetworkEvent(long nowNanos) {
    return eventBegan.filter(began -> nowNanos - began < grace.toNanos()).isPresent();
  }

  int offlineCount() {
    return since.size();
  }

  /** Returns the number of disks that are offline for longer than the grace time. */
  int failedCount(long nowNanos) {
    return (int)
        since.values().stream().filter(began -> nowNanos - began >= grace.toNanos()).count();
  }
}
