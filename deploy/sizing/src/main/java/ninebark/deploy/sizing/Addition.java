package ninebark.deploy.sizing;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.Planning;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.planner.DeviceClasses;
import ninebark.storagenode.planner.StorePlanner;
import ninebark.storagenode.units.Amounts;

/**
 * The result that further drives would have, calculated before they become disks.
 *
 * @param movedBytes an estimate of the data that moves to them without being re-encoded
 * @param shortage present if the stored data would not fit into the new codes
 * @param neededCodes present if the store keeps its codes, although it needs others
 */
public record Addition(
    ChangePreview preview,
    long movedBytes,
    Optional<String> shortage,
    Optional<String> neededCodes) {

  /** The drives of a request for a forecast. */
  public record Request(List<Drive> drives) {}

  /** Returns the disks that drives would become on a node. */
  public static List<DiskLocation> disks(
      List<Drive> drives, String node, String az, NinebarkConfig config) throws ConfigException {
    var disks = new ArrayList<DiskLocation>();
    for (var drive : drives) {
      long bytes = drive.capacityBytes() / (drive.isMounted() ? 1 : drives.size());
      long weight = Math.clamp(bytes, 1, config.disk().capacityBytes().orElse(Long.MAX_VALUE));
      disks.add(
          new DiskLocation(new DiskId(new UUID(-1, disks.size())), node, node, az, weight)
              .withDrive(drive));
    }
    return DeviceClasses.label(disks, config.planner());
  }

  /**
   * @param changed the present map with the further disks
   */
  public static Addition of(Planning planning, ClusterMap now, ClusterMap changed)
      throws IOException, ConfigException {
    var planner = planning.planner();
    var stored = planning.stored();
    var next = planner.plan(now, changed, stored);
    var preview = ChangePreview.of(planning, now, next, stored);
    if (StorePlanner.isNearlyEmpty(stored) && keepsProtection(planner, now, changed)) {
      // Only the codes of a new store have less parity, and this store is still being set up.
      preview = preview.withoutLostProtection();
    }
    var weights =
        planner.shape(next).usedDisks().stream()
            .collect(
                Collectors.partitioningBy(
                    disk -> now.location(disk.disk()).isEmpty(),
                    Collectors.summingDouble(disk -> (double) disk.weight())));
    double newShare = weights.get(true) / (weights.get(true) + weights.get(false));
    long keptBytes = stored.in(now.groups().stream()) - preview.reencodedBytes();
    // Drives that add space are welcome, however full the store is.
    return new Addition(
        preview,
        (long) (newShare * (double) keptBytes),
        preview.lostSpace().flatMap(_ -> planner.shape(next).shortage(stored)),
        planner.need(next));
  }

  private static boolean keepsProtection(StorePlanner planner, ClusterMap now, ClusterMap changed) {
    var before = planner.shape(now);
    return planner.shape(changed).lostProtection(before).isEmpty();
  }

  public String text() {
    return preview.text()
        + (movedBytes > 0
            ? "About %s of data will move to the new drives.%n".formatted(Amounts.bytes(movedBytes))
            : "")
        + neededCodes
            .map(
                "NOTE: %s. When all new machines have joined, run 'ninebark disk codes'.%n"
                    ::formatted)
            .orElse("")
        + shortage.map("This cannot finish: %s.%n"::formatted).orElse("");
  }
}
