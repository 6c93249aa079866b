package ninebark.storagenode;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.RandomAccess;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The placement groups of a cluster map, with lookups of them and of their disks that are built at
 * their first use. It is a list, so that the map can be a plain record. Threads: safe for any
 * number.
 */
final class IndexedGroups extends AbstractList<PlacementGroup> implements RandomAccess {
  private final List<PlacementGroup> groups;
  private final List<DiskLocation> disks;
  private final Map<StripeKind, List<PlacementGroup>> byKind = new ConcurrentHashMap<>();
  private volatile Map<GroupId, PlacementGroup> byId = Map.of();
  private volatile Map<DiskId, DiskLocation> locations = Map.of();
  private volatile Map<DiskId, List<PlacementGroup>> byDisk = Map.of();

  private volatile Optional<FailureDomains> domains = Optional.empty();

  IndexedGroups(List<PlacementGroup> groups, List<DiskLocation> disks) {
    this.groups = List.copyOf(groups);
    this.disks = disks;
  }

  @Override
  public PlacementGroup get(int index) {
    return groups.get(index);
  }

  @Override
  public int size() {
    return groups.size();
  }

  Optional<PlacementGroup> find(GroupId id) {
    if (byId.isEmpty()) {
      byId =
          groups.stream()
              .collect(
                  Collectors.toMap(PlacementGroup::id, Function.identity(), (first, _) -> first));
    }
    return Optional.ofNullable(byId.get(id));
  }

  Optional<DiskLocation> location(DiskId disk) {
    if (locations.isEmpty()) {
      locations =
          disks.stream()
              .collect(
                  Collectors.toMap(DiskLocation::disk, Function.identity(), (first, _) -> first));
    }
    return Optional.ofNullable(locations.get(disk));
  }

  FailureDomains domains(Optional<ChosenCodes> codes) {
    if (domains.isEmpty()) {
      domains = Optional.of(FailureDomains.of(disks, codes));
    }
    return domains.orElseThrow();
  }

  List<PlacementGroup> using(DiskId disk) {
    if (byDisk.isEmpty()) {
      Map<DiskId, List<PlacementGroup>> all = new HashMap<>();
      for (var group : groups) {
        var used = new HashSet<>(group.disks());
        group.shardMoves().forEach(move -> used.add(move.from()));
        used.forEach(one -> all.computeIfAbsent(one, _ -> new ArrayList<>()).add(group));
      }
      byDisk = all;
    }
    return Collections.unmodifiableList(byDisk.getOrDefault(disk, List.of()));
  }

  List<PlacementGroup> find(StripeKind kind) {
    return byKind.computeIfAbsent(kind.withoutCompression(), this::select);
  }

  /** A group never mixes retiring disks with others, so its first disk decides. */
  boolean isRetiring(PlacementGroup group) {
    return location(group.disks().getFirst()).filter(DiskLocation::isRetiring).isPresent();
  }

  private List<PlacementGroup> select(StripeKind kind) {
    var matching =
        groups.stream().filter(group -> group.scheme().equals(kind.scheme()) && !isRetiring(group));
    if (kind.deviceClass().isEmpty()) {
      return matching.toList();
    }
    var suitable =
        disks.stream()
            .filter(disk -> disk.deviceClass().equals(kind.deviceClass()))
            .map(DiskLocation::disk)
            .collect(Collectors.toSet());
    return matching.filter(group -> suitable.containsAll(group.disks())).toList();
  }
}
