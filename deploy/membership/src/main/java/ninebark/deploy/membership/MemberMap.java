package ninebark.deploy.membership;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.storagenode.ChosenCodes;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.trust.ProcessRole;
import ninebark.storagenode.wire.StorageNodes;

/** Plans the changes with which the cluster map follows the list of members. Pure. */
public final class MemberMap {
  private static final int ENOUGH_AZS = 3;

  private MemberMap() {}

  /**
   * Returns the map with the new disks of members, and with those of removed machines marked as
   * failed; empty if nothing changes.
   *
   * <p>The disks of a removed machine wait for a member of their AZ that has not added its disks
   * yet. Otherwise repair would begin on the other AZs, and all of it would be moved back later.
   *
   * <p>They also count as draining, so that codes are chosen without them, once their machine is
   * replaced or three AZs remain. A smaller cluster shrinks only if its owner drains them.
   */
  public static Optional<ClusterMap> follow(
      ClusterMap map, Machines machines, List<DiskLocation> joining) throws IOException {
    var added = joining.stream().filter(disk -> map.location(disk.disk()).isEmpty()).toList();
    var nodes =
        Stream.concat(map.disks().stream(), added.stream())
            .map(DiskLocation::node)
            .collect(Collectors.toSet());
    var awaitedAzs =
        machines.members(ProcessRole.STORAGE).stream()
            .filter(one -> !nodes.contains(one.name()))
            .map(Machine::az)
            .collect(Collectors.toSet());
    var failed = new LinkedHashSet<>(map.failed());
    ofRemoved(map, machines)
        .filter(disk -> !awaitedAzs.contains(disk.az()))
        .forEach(disk -> failed.add(disk.disk()));
    var draining = new LinkedHashSet<>(map.draining());
    var remainingAzs =
        Stream.concat(map.remainingDisks().stream(), added.stream())
            .filter(disk -> !failed.contains(disk.disk()))
            .map(DiskLocation::az)
            .collect(Collectors.toSet());
    ofRemoved(map, machines)
        .filter(disk -> failed.contains(disk.disk()))
        .filter(disk -> remainingAzs.contains(disk.az()) || remainingAzs.size() >= ENOUGH_AZS)
        .forEach(disk -> draining.add(disk.disk()));
    var marked = map.next(map.disks(), map.groups(), draining, map.balancing(), failed);
    if (added.isEmpty()) {
      return Optional.of(marked)
          .filter(_ -> !failed.equals(map.failed()) || !draining.equals(map.draining()));
    }
    return switch (Relocation.add(marked, added)) {
      case Relocation.Result.Planned(var after) ->
          Optional.of(map.next(after.disks(), after.groups(), draining, after.balancing(), failed));
      case Relocation.Result.Refused(var reason) ->
          throw new UnusableDisksException("the disks of this machine cannot join: " + reason);
    };
  }

  /**
   * Returns the map in which all disks are in the racks that their machines name, and rebalancing
   * spreads the shards over these racks; empty if they are there already.
   */
  static Optional<ClusterMap> followRacks(ClusterMap map, Machines machines) {
    var racks = new HashMap<String, String>();
    machines.members().forEach(one -> one.rack().ifPresent(rack -> racks.put(one.name(), rack)));
    var disks =
        map.disks().stream()
            .map(disk -> disk.inRack(racks.getOrDefault(disk.node(), disk.rack())))
            .toList();
    return disks.equals(map.disks())
        ? Optional.empty()
        : Optional.of(map.next(disks, map.groups(), map.draining(), true, map.failed()));
  }

  /** Returns the disks of removed machines that no placement group uses any more. */
  public static List<DiskId> released(ClusterMap map, Machines machines) {
    return ofRemoved(map, machines)
        .map(DiskLocation::disk)
        .filter(disk -> map.groupsUsing(disk).isEmpty())
        .toList();
  }

  private static Stream<DiskLocation> ofRemoved(ClusterMap map, Machines machines) {
    var removed = machines.removed().stream().map(Machine::name).collect(Collectors.toSet());
    return map.disks().stream().filter(disk -> removed.contains(disk.node()));
  }

  /**
   * Returns the storage nodes: members with that role, and removed machines that still have disks.
   */
  public static List<StorageNodes.Address> nodes(List<DiskLocation> disks, Machines machines) {
    var withDisks = disks.stream().map(DiskLocation::node).collect(Collectors.toSet());
    return Stream.concat(
            machines.members(ProcessRole.STORAGE).stream(),
            machines.removed().stream().filter(one -> withDisks.contains(one.name())))
        .map(Machine::node)
        .toList();
  }

  /**
   * Returns the next map of a member that becomes a single server. The disks of other machines are
   * given up, unless their drives were moved into this machine.
   *
   * @param own the disks that stay even if they are offline, with the nodes and AZs that a single
   *     server gives them
   * @param found the same for all disks that can be read here now
   */
  public static ClusterMap ofLastMember(
      ClusterMap map, List<DiskLocation> own, List<DiskLocation> found) {
    var disks = new ArrayList<DiskLocation>();
    var draining = new LinkedHashSet<>(map.draining());
    var failed = new LinkedHashSet<>(map.failed());
    for (var disk : map.disks()) {
      var here =
          Stream.concat(found.stream(), own.stream().map(one -> one.withDrive(disk.drive())))
              .filter(one -> one.disk().equals(disk.disk()))
              .findFirst();
      if (here.isPresent()) {
        disks.add(disk.onNode(here.get().node(), here.get().az()).withDrive(here.get().drive()));
      } else {
        // The names of its folder and its device may belong to other drives on this machine.
        var was = disk.drive();
        disks.add(
            disk.withDrive(
                new Drive(
                    "", "", "", "lost-" + disk.disk(), was.deviceClass(), was.capacityBytes())));
        draining.add(disk.disk());
        failed.add(disk.disk());
      }
    }
    return map.next(disks, map.groups(), draining, true, failed)
        .withCodes(map.codes().map(ChosenCodes::ofSingleServer));
  }
}
