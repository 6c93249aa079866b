package ninebark.storagenode.placement;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import ninebark.erasure.Scheme;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.FailureDomains;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.placement.SpreadGoal.Level;

/**
 * Creates the groups of {@link Placement}, choosing one disk after the other.
 *
 * <p>Each position goes to the least loaded disk that keeps the group within its {@link
 * SpreadGoal}. An early choice may use up an extra shard that a later one needs, so a group that
 * has missed the goal exchanges disks until it reaches it.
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
      BY_LOAD
          .thenComparingInt(disk -> disk.rack.chosen)
          .thenComparingLong(disk -> disk.overlap)
          .thenComparingInt(disk -> disk.tieBreaker);

  /**
   * An AZ, a rack, a node or a drive, with the shards that it has of the group that is being built.
   */
  private static final class Domain {
    int chosen;

    final Pool pool;

    Domain(Pool pool) {
      this.pool = pool;
    }
  }

  /** The domains that share extra shards, with those that the group has left. */
  private static final class Pool {
    int extraLeft;
  }

  private static final class Disk {
    final DiskLocation place;
    final Domain az;
    final Domain rack;
    final Domain node;
    final Domain drive;

    /** Its AZ, rack and node, in the order of {@link Level}. */
    final Domain[] domains;

    final List<List<Disk>> groups = new ArrayList<>();

    /** The positions that a new disk is about to get by rebalancing. */
    double expected;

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
      domains = new Domain[] {az, rack, node};
    }

    double load() {
      return (groups.size() + expected + 1) / place.weight();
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
  private final SpreadGoal goal;
  private final Comparator<Disk> bestFirst;
  private long comparisonCount;

  /** Returns a builder for a goal. A single server spreads its groups as widely as possible. */
  static GroupBuilder of(FailureDomains topology, SpreadGoal goal, long seed) {
    return new GroupBuilder(
        topology, goal.scheme(), Optional.of(goal).filter(_ -> !topology.isSingleServer()), seed);
  }

  /** Creates a builder that spreads groups as widely as the number of disks allows. */
  GroupBuilder(FailureDomains topology, Scheme scheme, long seed) {
    this(topology, scheme, Optional.empty(), seed);
  }

  private GroupBuilder(
      FailureDomains topology, Scheme scheme, Optional<SpreadGoal> wanted, long seed) {
    this.topology = topology;
    this.scheme = scheme;
    random = new Random(seed);
    var sorted = new ArrayList<>(topology.folders());
    sorted.replaceAll(topology::forPlacement);
    sorted.sort(Comparator.comparing(location -> location.disk().value()));
    Map<List<Object>, Pool> pools = new HashMap<>();
    Map<List<Object>, Domain> known = new HashMap<>();
    Map<String, Domain> drives = new HashMap<>();
    BiFunction<Level, DiskLocation, Domain> domains =
        (level, place) ->
            known.computeIfAbsent(
                List.of(level, place.az(), level.domain.apply(place)),
                _ ->
                    new Domain(
                        pools.computeIfAbsent(
                            List.of(level, level.pool(place.az())), _ -> new Pool())));
    for (var place : sorted) {
      var disk =
          new Disk(
              place,
              domains.apply(Level.AZ, place),
              domains.apply(Level.RACK, place),
              domains.apply(Level.MACHINE, place),
              drives.computeIfAbsent(topology.driveName(place), _ -> new Domain(new Pool())));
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
    goal = wanted.orElseGet(this::widest);
    // If each machine has one drive, the goal for machines is also that for drives.
    bestFirst =
        wanted.isPresent() && topology.dividesSingleDrives()
            ? BEST_FIRST
            : BY_DRIVE.thenComparing(BEST_FIRST);
  }

  private SpreadGoal widest() {
    int azCap = smallestAzCap();
    int nodeCap = 1;
    while (maxShards(azCap, nodeCap) < scheme.n()) {
      nodeCap++;
    }
    // Only so many AZs must hold the most shards; the others hold one fewer.
    int fullAzs = scheme.n() - maxShards(azCap - 1, nodeCap);
    return SpreadGoal.none(scheme)
        .with(Level.AZ, new SpreadGoal.Limit(azCap - 1, Map.of(Level.AZ.pool(""), fullAzs), azCap))
        .with(Level.MACHINE, SpreadGoal.Limit.of(nodeCap));
  }

  private int smallestAzCap() {
    int cap = Math.ceilDiv(scheme.n(), disksByAzAndNode.size());
    while (maxShards(cap, scheme.n()) < scheme.n()) {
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
      assignPositions(chosen);
      var holders = chosen.stream().map(disk -> disk.place.disk()).toList();
      groups.add(new PlacementGroup(new GroupId(firstId + index), scheme, holders));
    }
    return groups;
  }

  /**
   * Shard 0 and the parity shards of short stripes are written most often, so each disk should have
   * each position equally often. In a cluster, the AZs take turns at the positions. Many groups
   * then have the same AZ at each position, and a stripe can move between them without leaving an
   * AZ.
   */
  private void assignPositions(List<Disk> chosen) {
    Collections.shuffle(chosen, random);
    if (!topology.isSingleServer()) {
      Map<Domain, Integer> counts = new HashMap<>();
      Map<Disk, Integer> turns = new HashMap<>();
      chosen.forEach(disk -> turns.put(disk, counts.merge(disk.az, 1, Integer::sum)));
      chosen.sort(Comparator.<Disk>comparingInt(turns::get).thenComparing(disk -> disk.place.az()));
      Collections.rotate(chosen, random.nextInt(chosen.size()));
    }
  }

  /** Returns the number of disks that were examined for positions, as a measure of the work. */
  long comparisonCount() {
    return comparisonCount;
  }

  /**
   * Includes existing groups in the load of their disks.
   *
   * <p>The new disks of a single server are the least loaded then, so they get the further groups.
   * Those of a cluster count as if they had their share already. Otherwise empty groups would take
   * the positions that should bring them data, and the data would have to follow stripe by stripe,
   * although most shards of those stripes would only move between old disks.
   */
  void addExisting(List<PlacementGroup> groups) {
    for (var group : groups) {
      count(group.disks().stream().filter(byId::containsKey).map(byId::get).toList());
    }
    if (topology.isSingleServer()) {
      return;
    }
    var used = disks.stream().filter(disk -> !disk.groups.isEmpty()).toList();
    var byAz = used.stream().collect(Collectors.groupingBy(disk -> disk.az));
    Map<Domain, Double> loads = new HashMap<>();
    for (var disk : disks) {
      if (disk.groups.isEmpty() && !used.isEmpty()) {
        double load = loads.computeIfAbsent(disk.az, az -> meanLoad(byAz.getOrDefault(az, used)));
        change(
            disk, () -> disk.expected = (double) Math.round(load * (double) disk.place.weight()));
      }
    }
  }

  private static double meanLoad(List<Disk> some) {
    return some.stream().mapToDouble(disk -> disk.groups.size()).sum()
        / some.stream().mapToDouble(disk -> (double) disk.place.weight()).sum();
  }

  private void count(List<Disk> holders) {
    holders.forEach(disk -> change(disk, () -> disk.groups.add(holders)));
  }

  /** The order depends on the load, so a disk must be out of its queue while its load changes. */
  private void change(Disk disk, Runnable ofLoad) {
    if (waiting.isEmpty()) {
      ofLoad.run();
    } else {
      var queue = waiting.get(disk.place.az());
      queue.remove(disk);
      ofLoad.run();
      disk.turn = random.nextInt();
      queue.add(disk);
    }
  }

  /** Returns the least loaded disks, of which a group can nearly always be built. */
  private List<Disk> candidates() {
    if (waiting.isEmpty()) {
      return new ArrayList<>(disks);
    }
    int azCap = goal.limit(Level.AZ).most();
    int nodeCap = goal.limit(Level.MACHINE).most();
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
    var best = chooseGroup(candidates(), bestFirst);
    if (gap(best) > 0 && !waiting.isEmpty()) {
      best = chooseGroup(new ArrayList<>(disks), bestFirst);
    }
    if (topology.isSingleServer()
        && topology.hasSharedDrives()
        && !topology.dividesSingleDrives()) {
      for (int attempt = 0; attempt < ATTEMPTS && sharedPairs(best) > 0; attempt++) {
        var other = chooseGroup(candidates(), BY_DRIVE.thenComparingInt(disk -> disk.tieBreaker));
        best = sharedPairs(other) < sharedPairs(best) ? other : best;
      }
    }
    return best;
  }

  private int sharedPairs(List<Disk> group) {
    return ShardCounts.of(places(group), topology::driveName).pairs();
  }

  private int gap(List<Disk> group) {
    return goal.gap(places(group));
  }

  private static List<DiskLocation> places(List<Disk> group) {
    return group.stream().map(disk -> disk.place).toList();
  }

  private List<Disk> chooseGroup(List<Disk> candidates, Comparator<Disk> order) {
    for (var disk : candidates) {
      disk.tieBreaker = random.nextInt();
      disk.overlap = 0;
      for (var level : Level.values()) {
        var domain = disk.domains[level.depth];
        domain.chosen = 0;
        domain.pool.extraLeft = goal.limit(level).extra(level.pool(disk.place.az()));
      }
      disk.drive.chosen = 0;
    }
    List<Disk> chosen = new ArrayList<>();
    var withinGoalFirst = Comparator.comparingInt(this::gapWith).thenComparing(order);
    while (chosen.size() < scheme.n()) {
      comparisonCount += candidates.size();
      var best = Collections.min(candidates, withinGoalFirst);
      candidates.remove(best);
      chosen.add(best);
      best.drive.chosen++;
      for (var level : Level.values()) {
        var domain = best.domains[level.depth];
        domain.pool.extraLeft -= ++domain.chosen > goal.limit(level).each() ? 1 : 0;
      }
      addOverlap(best);
    }
    boolean isImproved = true;
    while (isImproved && gap(chosen) > 0) {
      isImproved = exchangeOne(chosen, candidates);
    }
    return chosen;
  }

  /** Returns by how much a further shard on this disk would miss the goal. */
  private int gapWith(Disk disk) {
    int gap = 0;
    for (int level = 0; level < disk.domains.length; level++) {
      var limit = goal.limits().get(level);
      var domain = disk.domains[level];
      int allowed = domain.pool.extraLeft > 0 ? limit.most() : limit.each();
      gap = gap * SpreadGoal.LEVEL_WEIGHT + (domain.chosen < allowed ? 0 : 1);
    }
    return gap;
  }

  /** Returns false if no other disk brings the group closer to its goal. */
  private boolean exchangeOne(List<Disk> chosen, List<Disk> others) {
    int gap = gap(chosen);
    others.sort(BY_LOAD);
    chosen.sort(BY_LOAD.reversed());
    for (int other = 0; other < others.size(); other++) {
      for (int at = 0; at < chosen.size(); at++) {
        var was = chosen.set(at, others.get(other));
        comparisonCount++;
        if (gap(chosen) < gap) {
          others.set(other, was);
          return true;
        }
        chosen.set(at, was);
      }
    }
    return false;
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
