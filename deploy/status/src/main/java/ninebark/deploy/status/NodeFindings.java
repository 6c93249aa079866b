package ninebark.deploy.status;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.placement.FailedDisks;
import ninebark.storagenode.units.Amounts;

/**
 * The findings about whole nodes and AZs of a cluster. Each is reported once, and its drives not at
 * all, because nothing is known to be wrong with them. Pure.
 */
record NodeFindings(StatusSnapshot snapshot) {
  /** The share of the free space that a node's data may reach before that is reported. */
  private static final double ROOM_WARNING = 0.9;

  /** The most nodes that a finding names. */
  private static final int SHOWN_NODES = 5;

  /** Returns true if a disk cannot be reached because its node cannot. */
  boolean isDown(DiskLocation disk) {
    return snapshot.nodesOffline().containsKey(disk.node()) && !snapshot.isReadable(disk.disk());
  }

  /** Returns true if all nodes of some AZ are offline. */
  boolean isAzDown() {
    return by(DiskLocation::az, snapshot.map().disks()).values().stream()
        .anyMatch(disks -> disks.stream().allMatch(this::isDown) && !hasFailed(disks));
  }

  /** Returns a finding for each AZ that is down, and for each other node that is. */
  List<Finding> outages() {
    var found = new ArrayList<Finding>();
    by(DiskLocation::az, snapshot.map().disks())
        .forEach((az, disks) -> {
          var down = by(DiskLocation::node, disks.stream().filter(this::isDown).toList());
          boolean hasRunningNode = down.keySet().removeIf(snapshot.links()::explainsSilenceOf);
          boolean isWholeAz = !hasRunningNode && disks.stream().allMatch(this::isDown);
          if (down.keySet().stream().anyMatch(this::isRemoved)) {
            down.forEach((node, ofNode) -> found.add(node(node, ofNode)));
          } else if (isWholeAz && hasFailed(disks) && FailedDisks.isNeeded(snapshot.map(), az)) {
            found.add(lostAz(az, disks));
          } else if (isWholeAz && down.size() > 1 && !hasFailed(disks)) {
            found.add(offlineAz(az, down));
          } else {
            down.forEach((node, ofNode) -> found.add(node(node, ofNode)));
          }
        });
    var unused = new TreeSet<>(snapshot.nodesOffline().keySet());
    snapshot.map().disks().forEach(place -> unused.remove(place.node()));
    for (var node : unused) {
      found.add(FindingText.MACHINE_NOT_JOINED.with(node, node));
    }
    return found;
  }

  private Finding lostAz(String az, List<DiskLocation> disks) {
    long groups = groupCount(disks);
    return FindingText.AZ_LOST.with(
        az,
        groups == 0
            ? "the other AZs have taken over its data"
            : "the other AZs lack the room or the disks for its shards in "
                + Amounts.count(groups, "placement group"));
  }

  private Finding offlineAz(String az, Map<String, List<DiskLocation>> nodes) {
    var left = nodes.keySet().stream().filter(node -> !hasFailed(nodes.get(node))).toList();
    return FindingText.AZ_OFFLINE.with(
        az,
        Amounts.count(nodes.size(), "node"),
        snapshot.nodesOffline().get(left.getFirst()),
        left.size() > SHOWN_NODES ? "its nodes" : String.join(", ", left));
  }

  private boolean isRemoved(String node) {
    return snapshot.member().filter(member -> member.removed().contains(node)).isPresent();
  }

  private Finding node(String node, List<DiskLocation> disks) {
    if (isRemoved(node)) {
      return FindingText.MACHINE_REMOVED.with(node);
    }
    if (!hasFailed(disks)) {
      return FindingText.MACHINE_OFFLINE.with(node, snapshot.nodesOffline().get(node), node, node);
    }
    long groups = groupCount(disks);
    return groups == 0
        ? FindingText.NODE_TAKEN_OVER.with(node, node)
        : FindingText.NODE_FAILED.with(
            node, Amounts.count(groups, "placement group"), disks.getFirst().az());
  }

  private boolean hasFailed(List<DiskLocation> disks) {
    return disks.stream().allMatch(disk -> snapshot.map().failed().contains(disk.disk()));
  }

  private long groupCount(List<DiskLocation> disks) {
    return disks.stream()
        .flatMap(disk -> snapshot.map().groupsUsing(disk.disk()).stream())
        .map(PlacementGroup::id)
        .distinct()
        .count();
  }

  /** The disks of one device class on one node, and the free space that could take their data. */
  private record Room(
      DiskLocation place, long bytes, long inAz, long elsewhere, boolean isWholeAz) {}

  /**
   * Returns a finding if the data of some node hardly fits on the nodes that would take it over.
   * Those are the other nodes of its AZ, and also other AZs if the data then still survives an AZ:
   * because the codes can do without that AZ, or have a spare shard. A machine that is a whole AZ
   * is meant to be replaced, so for it the finding is only a note.
   */
  Optional<Finding> lackOfRoom() {
    var map = snapshot.map();
    var disks = map.disks().stream().filter(disk -> !map.failed().contains(disk.disk())).toList();
    if (!disks.stream().allMatch(disk -> snapshot.isReadable(disk.disk()))) {
      // The free space of offline disks is unknown.
      return Optional.empty();
    }
    var rooms = new ArrayList<Room>();
    for (var alike : by(disk -> disk.deviceClass().orElse(""), disks).values()) {
      long free = freeBytes(alike);
      for (var ofAz : by(DiskLocation::az, alike).values()) {
        long inAz = freeBytes(ofAz);
        for (var ofNode : by(DiskLocation::node, ofAz).values()) {
          long bytes =
              ofNode.stream()
                  .mapToLong(disk -> snapshot.disk(disk.disk()).status().liveBytes())
                  .sum();
          rooms.add(
              new Room(
                  ofNode.getFirst(),
                  bytes,
                  inAz - freeBytes(ofNode),
                  free - inAz,
                  ofNode.size() == ofAz.size()));
        }
      }
    }
    // Nodes that share their AZ come first, because theirs is the more serious finding.
    return rooms.stream()
        .filter(room -> room.bytes > ROOM_WARNING * (double) room.inAz)
        .max(
            Comparator.comparing((Room room) -> !room.isWholeAz)
                .thenComparingDouble(room -> (double) room.bytes / (double) Math.max(1, room.inAz)))
        .flatMap(this::lackOfRoom);
  }

  private Optional<Finding> lackOfRoom(Room room) {
    var place = room.place;
    boolean isNeeded = FailedDisks.isNeeded(snapshot.map(), place.az());
    boolean staysInAz = isNeeded && !room.isWholeAz && !snapshot.map().keepsSpare();
    long free = staysInAz ? room.inAz : room.inAz + room.elsewhere;
    if (room.bytes <= ROOM_WARNING * (double) free) {
      return Optional.empty();
    }
    return Optional.of(
        isNeeded && room.isWholeAz
            ? FindingText.NO_ROOM_FOR_AZ.with(
                place.node(), Amounts.bytes(room.bytes), Amounts.bytes(free))
            : FindingText.NO_ROOM_FOR_NODE.with(
                place.node(), Amounts.bytes(room.bytes), Amounts.bytes(free), place.az()));
  }

  private long freeBytes(List<DiskLocation> disks) {
    return disks.stream()
        .filter(disk -> !snapshot.map().draining().contains(disk.disk()))
        .map(disk -> snapshot.disk(disk.disk()).status())
        .mapToLong(status -> status.freeBytes() + status.reclaimableBytes())
        .sum();
  }

  private static Map<String, List<DiskLocation>> by(
      Function<DiskLocation, String> name, List<DiskLocation> disks) {
    return disks.stream().collect(Collectors.groupingBy(name, TreeMap::new, Collectors.toList()));
  }
}
