package ninebark.storagenode.planner;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import ninebark.storagenode.file.DeviceClass;

/**
 * The settings of a store on which its codes depend.
 *
 * @param classes the storage classes, in the order in which they get their placement groups
 * @param deviceClasses the folders, nodes and disk ids that the owner has given each label
 * @param maxDiskBytes the most that the store may use of any disk
 * @param grace the time from the failure of a drive until its repair begins
 * @param scrubIntervals the time for which damage can stay unnoticed on each kind of drive
 */
public record PlannerConfig(
    Map<String, StorageClassConfig> classes,
    DurabilityConfig durability,
    Map<String, List<String>> deviceClasses,
    long maxDiskBytes,
    Duration grace,
    Map<DeviceClass, Duration> scrubIntervals) {

  /** Returns the most AZs that a storage class must survive together. */
  int demandedAzCount() {
    return classes.values().stream().mapToInt(StorageClassConfig::survivesAzsCount).max().orElse(0);
  }

  /** Returns the same settings, in which the selected storage classes need not survive an AZ. */
  public PlannerConfig withoutAzDemand(Predicate<String> isSelected) {
    var relaxed = new LinkedHashMap<>(classes);
    relaxed.replaceAll((name, one) -> isSelected.test(name) ? one.withoutAzDemand() : one);
    return new PlannerConfig(
        relaxed, durability, deviceClasses, maxDiskBytes, grace, scrubIntervals);
  }
}
