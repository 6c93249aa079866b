package ninebark.storagenode.placement;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import ninebark.erasure.Scheme;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.FailureDomains;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;

/**
 * Creates the groups of {@link Placement}, choosing one disk after the other.
 *
 * <p>In a small store, all disks are compared for each position. In a large cluster that would take
 * time in proportion to the square of its disks, so only a few of the least loaded disks of each AZ
 * are compared. Equally loaded disks wait in a random order, which changes whenever one is chosen.
 * That gives each disk different peers in its groups, and so many disks take part in its rebuild.
 *
 * <p>Threads: one.
 */
final class GroupBuilder {
  /** The most disks of which all are compared. */
  private static final int SMALL_STORE_DISKS = 64;

  /** The disks of a large cluster that are compared for each position of a group. */
  private static final int CANDIDATES_PER_POSITION = 3;

  /** The further attempts to spread a group over the shared drives of a single server. */
  private static final int ATTEMPTS = 32;

  private static final Comparator<Disk> BY_DRIVE =
      Comparator.comparingInt(disk -> disk.drive.chosen);

  private static final Comparator<Disk> BY_LOAD = Comparator.comparingDouble(Disk::load);

  private static final Comparator<Disk> WAITING_ORDER =
      BY_LOAD.thenComparingInt(disk -> disk.turn).thenComparing(disk -> disk.place.disk().value());

  private static final Comparator<Disk> BEST_FIRST =
      BY_DRIVE
          .thenComparing(BY_LOAD)
          .thenComparingInt(disk -> disk.rack.chosen)
          .thenComparingLong(disk -> disk.overlap)
          .thenComparingInt(disk -> disk.tieBreaker);

  /**
   * An AZ, a rack, a node or a drive, with the shards that it has of the group that is being built.
   */
  private static final class Domain {
    int chosen;
  }

  private static final class Disk {
    final DiskLocation place;
    final Domain az;
    final Domain rack;
    final Domain node;
    final Domain drive;
    final List<List<Disk>> groups = new ArrayList<>();

    /** The place among equally loaded disks of a large cluster. */
    int turn;

    /** Decides between equally good disks for the group that is being built. */
    int tieBreaker;

    /** The groups that the disk shares with the chosen ones. Squares penalize repetition. */
    long overlap;

    /** The groups that the disk shares with one chosen disk, while they are counted. */
    int shared;

    Disk(DiskLocation place, Domain az, Domain rack, Domain node, Domain drive) {
      this.place = place;
      this.az = az;
      this.rack = rack;
      this.node = node;
      this.drive = drive;
    }

    double load() {
      return (groups.size() + 1.0) / place.weight();
    }
  }

  private final List<Disk> disks = new ArrayList<>();
  private final Map<DiskId, Disk> byId = new HashMap<>();

  /** The disks of each AZ, the least loaded first; empty in a small store. */
  private final Map<String, TreeSet<Disk>> waiting = new TreeMap<>();

  private final Map<String, Map<String, Integer>> disksByAzAndNode = new HashMap<>();
  private final FailureDomains topology;
  private final Scheme scheme;
  private final Random random;
  private final int azCap;

  /** The number of AZs that must hold {@link #azCap} shards of a group; the others hold fewer. */
  private final int fullAzs;

  private final int nodeCap;
  private long comparisonCount;

  GroupBuilder(FailureDomains topology, Scheme scheme, long seed) {
    this.topology = topology;
    this.scheme = scheme;
    random = new Random(seed);
    var sorted = new ArrayList<>(topology.folders());
    sorted.replaceAll(topology::forPlacement);
    sorted.sort(Comparator.comparing(location -> location.disk().value()));
    Map<List<String>, Domain> domains = new HashMap<>();
    for (var place : sorted) {
      var disk =
          new Disk(
              place,
              domains.computeIfAbsent(List.of(place.az()), _ -> new Domain()),
              domains.computeIfAbsent(List.of(place.az(), "rack", place.rack()), _ -> new Domain()),
              domains.computeIfAbsent(List.of(place.az(), "node", place.node()), _ -> new Domain()),
              domains.computeIfAbsent(
                  List.of("drive", topology.driveName(place)), _ -> new Domain()));
      disks.add(disk);
      byId.put(place.disk(), disk);
      disksByAzAndNode
          .computeIfAbsent(place.az(), _ -> new HashMap<>())
          .merge(place.node(), 1, Integer::sum);
      if (sorted.size() > SMALL_STORE_DISKS) {
        disk.turn = random.nextInt();
        waiting.computeIfAbsent(place.az(), _ -> new TreeSet<>(WAITING_ORDER)).add(disk);
      }
    }
    azCap = smallestAzCap();
    nodeCap = smallestNodeCap();
    fullAzs = scheme.n() - maxShards(azCap - 1, nodeCap);
  }

  private int smallestAzCap() {
    int cap = Math.ceilDiv(scheme.n(), disksByAzAndNode.size());
    while (maxShards(cap, scheme.n()) < scheme.n()) {
      cap++;
    }
    return cap;
  }

  private int smallestNodeCap() {
    int cap = 1;
    while (maxShards(azCap, cap) < scheme.n()) {
      cap++;
    }
    return cap;
  }

  /** Returns the largest number of disks that the limits allow. */
  private int maxShards(int perAz, int perNode) {
    int max = 0;
    for (var nodes : disksByAzAndNode.values()) {
      int inAz = 0;
      for (int onNode : nodes.values()) {
        inAz += Math.min(perNode, onNode);
      }
      max += Math.min(perAz, inAz);
    }
    return max;
  }

  List<PlacementGroup> groups(int count, int firstId) {
    List<PlacementGroup> groups = new ArrayList<>();
    for (int index = 0; index < count; index++) {
      var chosen = chooseGroup();
      count(chosen);
      // Shard 0 and the parity shards of short stripes are written most often, so each disk
      // should have each position equally often.
      Collections.shuffle(chosen, random);
      var holders = chosen.stream().map(disk -> disk.place.disk()).toList();
      groups.add(new PlacementGroup(new GroupId(firstId + index), scheme, holders));
    }
    return groups;
  }

  /** Returns the number of disks that were examined for positions, as a measure of the work. */
  long comparisonCount() {
    return comparisonCount;
  }

  /** Includes an existing group in the load of its disks. */
  void addExisting(PlacementGroup group) {
    count(group.disks().stream().filter(byId::containsKey).map(byId::get).toList());
  }

  private void count(List<Disk> holders) {
    for (var disk : holders) {
      if (waiting.isEmpty()) {
        disk.groups.add(holders);
      } else {
        var queue = waiting.get(disk.place.az());
        queue.remove(disk);
        disk.groups.add(holders);
        disk.turn = random.nextInt();
        queue.add(disk);
      }
    }
  }

  /** Returns disks from which a group can be built, whichever of them are chosen first. */
  private List<Disk> candidates() {
    if (waiting.isEmpty()) {
      return new ArrayList<>(disks);
    }
    var found = new ArrayList<Disk>();
    var queues =
        waiting.values().stream()
            .sorted(Comparator.comparing(TreeSet::first, WAITING_ORDER))
            .limit((long) CANDIDATES_PER_POSITION * scheme.n())
            .toList();
    for (var queue : queues) {
      Map<Domain, Integer> perNode = new HashMap<>();
      Map<Domain, Integer> drivesPerNode = new HashMap<>();
      Set<Domain> drives = new HashSet<>();
      int wanted = found.size() + CANDIDATES_PER_POSITION * azCap;
      for (var each = queue.iterator(); each.hasNext() && found.size() < wanted; ) {
        var disk = each.next();
        comparisonCount++;
        boolean isFurtherDrive =
            drives.add(disk.drive) && drivesPerNode.merge(disk.node, 1, Integer::sum) <= nodeCap;
        if (perNode.merge(disk.node, 1, Integer::sum) <= nodeCap || isFurtherDrive) {
          found.add(disk);
          wanted += isFurtherDrive ? 0 : 1;
        }
      }
    }
    return found;
  }

  /**
   * A drive of a single server can have folders in several of its nominal AZs. An early choice may
   * then leave only drives that have a shard already, so other orders are tried.
   */
  private List<Disk> chooseGroup() {
    var best = chooseGroup(BEST_FIRST);
    if (topology.isSingleServer()
        && topology.hasSharedDrives()
        && !topology.dividesSingleDrives()) {
      for (int attempt = 0; attempt < ATTEMPTS && sharedPairs(best) > 0; attempt++) {
        var other = chooseGroup(BY_DRIVE.thenComparingInt(disk -> disk.tieBreaker));
        best = sharedPairs(other) < sharedPairs(best) ? other : best;
      }
    }
    return best;
  }

  private int sharedPairs(List<Disk> group) {
    return ShardCounts.of(group.stream().map(disk -> disk.place).toList(), topology::driveName)
        .pairs();
  }

  private List<Disk> chooseGroup(Comparator<Disk> order) {
    var candidates = candidates();
    for (var disk : candidates) {
      disk.tieBreaker = random.nextInt();
      disk.overlap = 0;
      disk.az.chosen = 0;
      disk.rack.chosen = 0;
      disk.node.chosen = 0;
      disk.drive.chosen = 0;
    }
    List<Disk> chosen = new ArrayList<>();
    int azsAtCap = 0;
    while (chosen.size() < scheme.n()) {
      int mostInAz = azsAtCap < fullAzs ? azCap : azCap - 1;
      comparisonCount += candidates.size();
      var best =
          candidates.stream()
              .filter(disk -> disk.az.chosen < mostInAz && disk.node.chosen < nodeCap)
              .min(order)
              .orElseThrow();
      candidates.remove(best);
      chosen.add(best);
      best.rack.chosen++;
      best.node.chosen++;
      best.drive.chosen++;
      best.az.chosen++;
      azsAtCap += best.az.chosen == azCap ? 1 : 0;
      addOverlap(best);
    }
    return chosen;
  }

  private static void addOverlap(Disk chosen) {
    for (var group : chosen.groups) {
      for (var peer : group) {
        // The square of the count grows by this much when the count grows by one.
        peer.overlap += 2L * peer.shared + 1;
        peer.shared++;
      }
    }
    chosen.groups.forEach(group -> group.forEach(peer -> peer.shared = 0));
  }
}
