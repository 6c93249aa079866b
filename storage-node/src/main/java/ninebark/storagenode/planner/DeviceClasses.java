package ninebark.storagenode.planner;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Drive;

/** Gives disks their device classes, and chooses one for storage classes that name none. Pure. */
public final class DeviceClasses {
  /** The fewest disks on which data survives the failure of any two. */
  private static final int MIN_DISKS = 3;

  /** The fewest disks that reach eleven nines. */
  private static final int DURABLE_DISKS = 5;

  /** With fewer AZs, half of all shards must be parity to survive the failure of one. */
  private static final int MIN_AZS = 3;

  private DeviceClasses() {}

  /**
   * Returns the disks with their configured classes, or else those of their drives. A disk keeps
   * flash or hdd when another kind of drive replaces its own, so that its placement groups stay in
   * use.
   */
  public static List<DiskLocation> label(List<DiskLocation> disks, PlannerConfig config)
      throws ConfigException {
    var usual =
        disks.stream()
            .map(DiskLocation::drive)
            .filter(drive -> !drive.equals(Drive.UNKNOWN))
            .collect(Collectors.groupingBy(Drive::deviceClass, TreeMap::new, Collectors.counting()))
            .entrySet()
            .stream()
            .max(Map.Entry.comparingByValue())
            .map(Map.Entry::getKey);
    var labelled = new ArrayList<DiskLocation>();
    for (var disk : disks) {
      if (disk.isRetiring()) {
        labelled.add(disk);
        continue;
      }
      var labels = configured(config, name -> isMatch(disk, name));
      if (labels.size() > 1) {
        throw new ConfigException(
            "configuration of device classes",
            List.of(
                "device-classes: disk %s on %s has the labels %s, expected one"
                    .formatted(disk.disk(), disk.node(), String.join(" and ", labels))));
      }
      labelled.add(
          disk.withDeviceClass(labels.stream().findFirst().or(() -> detected(disk, usual))));
    }
    return labelled;
  }

  /**
   * Labels disks that join the present ones. Up to release 0.4.0, hard disks with Btrfs or ZFS got
   * the class flash. Further hard disks of such a store get it too, or they would stay empty.
   */
  public static List<DiskLocation> labelBeside(
      List<DiskLocation> present, List<DiskLocation> joining, PlannerConfig config)
      throws ConfigException {
    var flash = Optional.of(DeviceClass.FLASH.label());
    boolean isMislabelled =
        !present.isEmpty()
            && present.stream()
                .allMatch(disk ->
                    disk.deviceClass().equals(flash)
                        && disk.drive().deviceClass() == DeviceClass.HDD
                        && configured(config, name -> isMatch(disk, name)).isEmpty());
    return label(
        joining.stream().map(disk -> isMislabelled ? disk.withDeviceClass(flash) : disk).toList(),
        config);
  }

  /** Returns the disks of a device class that are not draining; without a class, all of them. */
  public static List<DiskLocation> disksOf(ClusterMap map, Optional<String> deviceClass) {
    return map.remainingDisks().stream()
        .filter(location -> deviceClass.isEmpty() || location.deviceClass().equals(deviceClass))
        .toList();
  }

  /** A disk that was never reached counts as the usual kind, so that others can replace it. */
  private static Optional<String> detected(DiskLocation disk, Optional<DeviceClass> usual) {
    var kind = disk.drive().equals(Drive.UNKNOWN) ? usual : Optional.of(disk.drive().deviceClass());
    return kind.map(one -> disk.deviceClass().filter(DeviceClass::isLabel).orElse(one.label()));
  }

  /** Returns true if the configuration of its folder, or else the kernel, calls a drive flash. */
  public static boolean isFlash(Drive drive, PlannerConfig config) {
    return configured(config, name -> contains(name, drive)).stream()
        .filter(DeviceClass::isLabel)
        .findFirst()
        .orElse(drive.deviceClass().label())
        .equals(DeviceClass.FLASH.label());
  }

  private static List<String> configured(PlannerConfig config, Predicate<String> isMatch) {
    return config.deviceClasses().entrySet().stream()
        .filter(entry -> entry.getValue().stream().anyMatch(isMatch))
        .map(Map.Entry::getKey)
        .sorted()
        .toList();
  }

  /** Returns true if a name in the configuration is the node, folder or id of a disk. */
  public static boolean isMatch(DiskLocation disk, String name) {
    return disk.node().equals(name)
        || contains(name, disk.drive())
        || (!name.isEmpty() && disk.disk().toString().startsWith(name));
  }

  private static boolean contains(String folder, Drive drive) {
    return folder.startsWith("/")
        && Path.of(drive.folder()).startsWith(Path.of(folder).normalize());
  }

  /**
   * Returns the device class with the most space, or for an archive the hard disks; empty for all
   * disks. Data leaves the device class on which the store began only for enough disks to be as
   * durable.
   */
  static Optional<String> choose(ClusterMap map, boolean isArchive) {
    var byClass =
        map.disks().stream()
            .filter(disk -> !map.draining().contains(disk.disk()))
            .collect(Collectors.groupingBy(DiskLocation::deviceClass));
    if (byClass.size() < 2 || byClass.containsKey(Optional.<String>empty())) {
      return Optional.empty();
    }
    var original = original(map);
    int minDisks =
        map.activeGroups().isEmpty()
            ? MIN_DISKS
            : Math.clamp(
                byClass.getOrDefault(original, map.disks()).size(), MIN_DISKS, DURABLE_DISKS);
    long minAzs = Math.min(MIN_AZS, azCount(map.disks()));
    var hdd = Optional.of(DeviceClass.HDD.label());
    return byClass.keySet().stream()
        .filter(label ->
            label.equals(original)
                || (byClass.get(label).size() >= minDisks && azCount(byClass.get(label)) >= minAzs))
        .max(
            Comparator.comparing((Optional<String> label) -> isArchive && label.equals(hdd))
                .thenComparingLong(label -> capacityBytes(byClass.get(label)))
                .thenComparing(label -> label.orElseThrow()))
        .flatMap(label -> label);
  }

  /** Returns the device class of the first placement group; empty if it has several. */
  static Optional<String> original(ClusterMap map) {
    var labels =
        map.activeGroups().stream()
            .limit(1)
            .flatMap(group -> group.disks().stream())
            .map(disk -> map.location(disk).flatMap(DiskLocation::deviceClass))
            .distinct()
            .toList();
    return labels.size() == 1 ? labels.getFirst() : Optional.empty();
  }

  private static long azCount(List<DiskLocation> disks) {
    return disks.stream().map(DiskLocation::az).distinct().count();
  }

  private static long capacityBytes(List<DiskLocation> disks) {
    return disks.stream().mapToLong(disk -> disk.drive().capacityBytes()).sum();
  }
}
