package ninebark.deploy.status;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;

/**
 * The parts of a store that still respond, but are avoided. Pure.
 *
 * @param disks those that this gateway excludes as slow
 * @param replicas the fault of each impaired index replica, by its name
 */
public record SlowParts(Set<DiskId> disks, Map<String, String> replicas) {
  static final SlowParts NONE = new SlowParts(Set.of(), Map.of());

  /** Returns the parts that were slow at another time too. */
  SlowParts alsoIn(SlowParts other) {
    var both = new SlowParts(new HashSet<>(disks), new HashMap<>(replicas));
    both.disks.retainAll(other.disks);
    both.replicas.keySet().retainAll(other.replicas.keySet());
    return both;
  }

  List<Finding> findings(StatusSnapshot snapshot) {
    var found = new ArrayList<Finding>();
    var running = new TreeMap<>(replicas);
    running.keySet().removeAll(snapshot.nodesOffline().keySet());
    running.forEach((name, fault) -> found.add(FindingText.REPLICA_IMPAIRED.with(name, fault)));
    var byNode =
        snapshot.map().disks().stream()
            .collect(Collectors.groupingBy(DiskLocation::node, TreeMap::new, Collectors.toList()));
    byNode.forEach((node, all) -> {
      // A disk that takes no writes has a finding of its own.
      var slow =
          all.stream()
              .filter(place -> disks.contains(place.disk()) && snapshot.isWritable(place.disk()))
              .toList();
      if (slow.size() > 1 && slow.size() > all.size() / 2 && !snapshot.hasLocalDisks()) {
        found.add(FindingText.MACHINE_SLOW.with(node));
      } else {
        slow.forEach(place ->
            found.add(
                FindingText.DISK_AVOIDED.with(DiskSubject.of(place, snapshot.hasLocalDisks()))));
      }
    });
    return found;
  }
}
