package ninebark.deploy.status;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;

/**
 * Measures how fast replaced disks are restored, to estimate when each is complete.
 *
 * <p>Threads: safe for any number.
 */
final class DiskRestorations {
  /** Minimum time of a measurement. */
  private static final Duration MIN_MEASUREMENT = Duration.ofSeconds(3);

  private final Map<DiskId, Start> started = new HashMap<>();

  /** The state of a disk when its restoration was first seen. */
  private record Start(UUID incarnation, long nanos, long heldBytes) {}

  synchronized Map<DiskId, DiskRestoration> of(
      ClusterMap map, Map<DiskId, StatusSnapshot.Disk> disks, long nanos) {
    Map<DiskId, DiskRestoration> all = new HashMap<>();
    boolean isComplete =
        map.groups().stream().allMatch(group -> group.missing().unverified().isEmpty())
            && disks.values().stream().noneMatch(StatusSnapshot.Disk::isNew);
    if (!isComplete) {
      double positionBytes = bytesPerPosition(map, disks);
      disks.forEach((id, disk) ->
          restoration(id, disk, map, positionBytes, nanos).ifPresent(it -> all.put(id, it)));
    }
    started.keySet().retainAll(all.keySet());
    return all;
  }

  private Optional<DiskRestoration> restoration(
      DiskId id, StatusSnapshot.Disk disk, ClusterMap map, double positionBytes, long nanos) {
    int groups = 0;
    int incomplete = 0;
    for (var group : map.groupsUsing(id)) {
      // Handoff disks have nothing to restore.
      int position = group.disks().indexOf(id);
      if (position >= 0) {
        groups++;
        incomplete += disk.isNew() || group.missing().unverifiedShards().contains(position) ? 1 : 0;
      }
    }
    if (incomplete == 0 || !disk.isReadable()) {
      return Optional.empty();
    }
    long held = disk.status().liveBytes();
    long expected = Math.max(held, (long) (positionBytes * groups));
    return Optional.of(
        new DiskRestoration(
            groups, groups - incomplete, held, expected, secondsLeft(id, disk, expected, nanos)));
  }

  private Optional<Long> secondsLeft(
      DiskId id, StatusSnapshot.Disk disk, long expected, long nanos) {
    long held = disk.status().liveBytes();
    var start =
        started.compute(
            id,
            (_, known) ->
                known != null && known.incarnation.equals(disk.incarnation())
                    ? known
                    : new Start(disk.incarnation(), nanos, held));
    long elapsed = nanos - start.nanos;
    long restored = held - start.heldBytes;
    return elapsed < MIN_MEASUREMENT.toNanos() || restored <= 0
        ? Optional.empty()
        : Optional.of((long) ((double) elapsed / restored * (expected - held) / 1e9));
  }

  /** Returns the mean data size of a position in a placement group, from the complete disks. */
  private static double bytesPerPosition(ClusterMap map, Map<DiskId, StatusSnapshot.Disk> disks) {
    Map<DiskId, Integer> positions = new HashMap<>();
    for (var group : map.groups()) {
      group.disks().forEach(disk -> positions.merge(disk, 1, Integer::sum));
    }
    for (var group : map.groups()) {
      group.missing().unverifiedShards().stream()
          .forEach(shard -> positions.remove(group.disks().get(shard)));
    }
    long bytes = 0;
    long count = 0;
    for (var entry : positions.entrySet()) {
      var disk = disks.get(entry.getKey());
      if (disk != null && disk.isReadable()) {
        bytes += disk.status().liveBytes();
        count += entry.getValue();
      }
    }
    return count == 0 ? 0 : (double) bytes / count;
  }
}
