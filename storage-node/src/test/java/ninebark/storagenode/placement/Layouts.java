package ninebark.storagenode.placement;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ChosenCodes;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Drive;

/**
 * Small clusters, written as the names of their disks. The disk {@code a12} is drive 2 of machine
 * {@code a1} in AZ {@code a}, and {@code a12x} is a further folder on that drive.
 */
final class Layouts {
  private Layouts() {}

  static DiskId id(String name) {
    return new DiskId(new UUID(0, Long.parseLong(name, Character.MAX_RADIX)));
  }

  static List<DiskId> ids(String names) {
    return disks(names).stream().map(DiskLocation::disk).toList();
  }

  static DiskLocation disk(String name) {
    var machine = name.substring(0, 2);
    return new DiskLocation(id(name), machine, machine, name.substring(0, 1), 1000)
        .withDrive(new Drive("", "", "/dev/" + name, name.substring(0, 3), DeviceClass.HDD, 1000));
  }

  static List<DiskLocation> disks(String names) {
    return Arrays.stream(names.split(" ", -1))
        .filter(name -> !name.isEmpty())
        .map(Layouts::disk)
        .toList();
  }

  /** Returns a group with a shard on each of these disks. */
  static PlacementGroup group(int number, int parityCount, String names) {
    var disks = ids(names);
    return new PlacementGroup(
        new GroupId(number), Scheme.rs(disks.size() - parityCount, parityCount), disks);
  }

  static ClusterMap cluster(List<DiskLocation> disks, List<PlacementGroup> groups) {
    return new ClusterMap(new UUID(1, 1), 1, disks, groups)
        .withCodes(Optional.of(ChosenCodes.NONE));
  }

  /** Returns a cluster of the disks of some groups, and of further disks. */
  static ClusterMap cluster(int parityCount, String furtherDisks, String... groups) {
    var all = new ArrayList<PlacementGroup>();
    for (var names : groups) {
      all.add(group(all.size(), parityCount, names));
    }
    var disks = disks(String.join(" ", groups) + " " + furtherDisks);
    return cluster(disks.stream().distinct().toList(), all);
  }

  /** Returns the map with the scheme of its first group as the code of uploads. */
  static ClusterMap withChosenCode(ClusterMap map, boolean keepsSpare) {
    var scheme = map.groups().getFirst().scheme();
    var byClass = Map.of("STANDARD", new ChosenCodes.Schemes(scheme, scheme));
    return map.withCodes(Optional.of(new ChosenCodes(byClass, keepsSpare)));
  }
}
