package ninebark.storagenode;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import ninebark.storagenode.record.Since;

/**
 * The difference between a cluster map and the one before it. The map of 7,000 drives has several
 * megabytes, while most changes concern one placement group.
 *
 * @param epoch that of the later map
 * @param disks the disks that are new or have changed
 * @param groups the groups that are new or have changed
 * @param settings the later map without its disks and groups, if any other part has changed
 * @param removedGroups the groups that leave, apart from those that leave together with their
 *     {@linkplain DiskLocation#RETIRING retiring} disks
 */
public record ClusterMapDelta(
    long epoch,
    List<DiskLocation> disks,
    Set<DiskId> removedDisks,
    List<PlacementGroup> groups,
    Optional<ClusterMap> settings,
    @Since(ClusterMapDelta.REMOVAL_LEVEL) List<GroupId> removedGroups) {
  /** The first feature level at which a delta can remove any group. */
  public static final int REMOVAL_LEVEL = 5;

  public ClusterMapDelta {
    disks = List.copyOf(disks);
    removedDisks = Set.copyOf(removedDisks);
    groups = List.copyOf(groups);
    removedGroups = List.copyOf(removedGroups);
  }

  /** Creates a change that removes groups only together with their disks. */
  public ClusterMapDelta(
      long epoch,
      List<DiskLocation> disks,
      Set<DiskId> removedDisks,
      List<PlacementGroup> groups,
      Optional<ClusterMap> settings) {
    this(epoch, disks, removedDisks, groups, settings, List.of());
  }

  /** Returns the change that removes groups from a map. */
  public static ClusterMapDelta removing(ClusterMap before, Set<GroupId> removed) {
    return new ClusterMapDelta(
        before.epoch() + 1,
        List.of(),
        Set.of(),
        List.of(),
        Optional.empty(),
        before.groups().stream().map(PlacementGroup::id).filter(removed::contains).toList());
  }

  /** Returns true if the later map may lack a group of the earlier one. */
  public boolean mayRemoveGroups() {
    return !removedDisks.isEmpty() || !removedGroups.isEmpty();
  }

  /**
   * @param before empty for the first map
   */
  public static ClusterMapDelta between(Optional<ClusterMap> before, ClusterMap after) {
    return new ClusterMapDelta(
        after.epoch(),
        after.disks().stream()
            .filter(
                disk -> !before.flatMap(map -> map.location(disk.disk())).equals(Optional.of(disk)))
            .toList(),
        before.stream()
            .flatMap(map -> map.disks().stream())
            .map(DiskLocation::disk)
            .filter(disk -> after.location(disk).isEmpty())
            .collect(Collectors.toSet()),
        after.groups().stream()
            .filter(
                group -> !before.flatMap(map -> map.group(group.id())).equals(Optional.of(group)))
            .toList(),
        Optional.of(settingsOf(after))
            .filter(now -> !before.map(ClusterMapDelta::settingsOf).equals(Optional.of(now))));
  }

  private static ClusterMap settingsOf(ClusterMap map) {
    return assemble(map, 0, List.of(), List.of());
  }

  private static ClusterMap assemble(
      ClusterMap settings, long epoch, List<DiskLocation> disks, List<PlacementGroup> groups) {
    return new ClusterMap(
        settings.cluster(),
        epoch,
        disks,
        groups,
        settings.draining(),
        settings.balancing(),
        settings.failed(),
        settings.addresses(),
        settings.codes());
  }

  /** Returns the map after some successive changes. Disks and groups keep their order. */
  public static ClusterMap apply(ClusterMap map, List<ClusterMapDelta> deltas) {
    if (deltas.isEmpty()) {
      return map;
    }
    Map<DiskId, DiskLocation> disks = new LinkedHashMap<>();
    map.disks().forEach(disk -> disks.put(disk.disk(), disk));
    Map<GroupId, PlacementGroup> groups = new LinkedHashMap<>();
    map.groups().forEach(group -> groups.put(group.id(), group));
    var settings = map;
    for (var delta : deltas) {
      for (var removed : delta.removedDisks) {
        var disk = disks.remove(removed);
        if (disk != null && disk.isRetiring()) {
          groups.values().removeIf(group -> group.uses(removed));
        }
      }
      delta.removedGroups.forEach(groups::remove);
      delta.disks.forEach(disk -> disks.put(disk.disk(), disk));
      delta.groups.forEach(group -> groups.put(group.id(), group));
      settings = delta.settings.orElse(settings);
    }
    return assemble(
        settings,
        deltas.getLast().epoch,
        List.copyOf(disks.values()),
        List.copyOf(groups.values()));
  }

  /**
   * Divides this change into parts that have the same effect when they are applied in their order.
   *
   * @param limit the most disks, and the most groups, of one part
   */
  public List<ClusterMapDelta> split(int limit) {
    var parts = new ArrayList<ClusterMapDelta>();
    for (int from = 0; from == 0 || from < Math.max(disks.size(), groups.size()); from += limit) {
      parts.add(
          new ClusterMapDelta(
              epoch,
              slice(disks, from, limit),
              from == 0 ? removedDisks : Set.of(),
              slice(groups, from, limit),
              from == 0 ? settings : Optional.empty(),
              from == 0 ? removedGroups : List.of()));
    }
    return parts;
  }

  private static <T> List<T> slice(List<T> all, int from, int limit) {
    return all.subList(Math.min(from, all.size()), Math.min(from + limit, all.size()));
  }
}
