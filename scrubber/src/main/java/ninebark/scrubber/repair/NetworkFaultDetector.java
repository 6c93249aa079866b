package ninebark.scrubber.repair;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import ninebark.storagenode.DiskId;

/**
 * The offline disks and since when they are. Detects when so many went offline at once that the
 * network is the likely cause.
 *
 * <p>Threads: one at a time.
 */
final class NetworkFaultDetector {
  private final int eventPercent;
  private final Duration eventWindow;
  private final Duration grace;
  private final Map<DiskId, Long> since = new HashMap<>();
  private Optional<Long> eventBegan = Optional.empty();

  NetworkFaultDetector(RepairConfig config) {
    eventPercent = config.networkFaultPercent();
    eventWindow = RepairConfig.NETWORK_FAULT_WINDOW;
    grace = config.grace();
  }

  /**
   * Records the state of the disks.
   *
   * @param isOffline for every disk of the map, true if it is offline
   * @param failed disks that are given up, and so are no sign of a network fault
   * @return the disks that are back
   */
  List<DiskId> observe(Map<DiskId, Boolean> isOffline, Set<DiskId> failed, long nowNanos) {
    List<DiskId> returned = new ArrayList<>();
    since.keySet().removeIf(disk -> !isOffline.containsKey(disk));
    isOffline.forEach((disk, offline) -> {
      if (offline) {
        since.putIfAbsent(disk, nowNanos);
      } else if (since.remove(disk) != null) {
        returned.add(disk);
      }
    });
    var awaited =
        since.keySet().stream().filter(disk -> !failed.contains(disk)).map(since::get).toList();
    long recent =
        awaited.stream().filter(began -> nowNanos - began < eventWindow.toNanos()).count();
    // A single disk can fail in a cluster of any size.
    if (recent > 1 && recent * 100 > (long) eventPercent * isOffline.size()) {
      eventBegan = eventBegan.or(() -> Optional.of(nowNanos));
    } else if ((long) awaited.size() * 100 <= (long) eventPercent * isOffline.size()) {
      eventBegan = Optional.empty();
    }
    return returned;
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
