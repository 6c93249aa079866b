package ninebark.deploy.membership;

import static ninebark.storagenode.fixture.PlannedStore.TB;
import static ninebark.storagenode.fixture.PlannedStore.planned;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.ClusterPlan;
import ninebark.deploy.setup.plan.Planning;
import ninebark.metadata.Index;
import ninebark.metadata.Ledger;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.MissingShards;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.placement.ClusterMapChange;
import ninebark.storagenode.placement.FailedDisks;
import ninebark.storagenode.placement.FaultTolerance;
import ninebark.storagenode.placement.GroupChoice;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.placement.StripeBalancing;
import ninebark.storagenode.planner.StorePlanner;
import ninebark.storagenode.planner.StoreShape;
import ninebark.storagenode.trust.ProcessRole;

/**
 * A cluster of imaginary drives. The real planner and placement make all its decisions, and this
 * class replaces the workers: it only counts the bytes that they would write, move and repair.
 */
final class ModelFleet {
  private static final NinebarkConfig CONFIG = NinebarkConfig.DEFAULT;

  /** A drive is filled in so many steps. */
  private static final int STEPS_PER_DRIVE = 400;

  /** The stripes of a group move in so many parts. */
  private static final int PARTS_PER_GROUP = 40;

  /** A machine as its owner buys it. */
  record Box(String name, String az, Optional<String> rack, int driveCount, int terabytes) {
    @Override
    public String toString() {
      return "%s with %d x %d TB in %s%s"
          .formatted(name, driveCount, terabytes, az, rack.map(", rack "::concat).orElse(""));
    }
  }

  final Planning planning;
  final StorePlanner planner;
  ClusterMap map;
  Machines machines = new Machines(List.of());

  /** The bytes of shards that were moved, and those of them that have left their AZ. */
  double movedBytes;

  double crossingBytes;

  private final SplittableRandom random;

  /** The bytes at each position of a group. */
  private final Map<GroupId, Double> positionBytes = new HashMap<>();

  ModelFleet(long seed, List<Box> founders) throws ConfigException {
    random = new SplittableRandom(seed);
    var index =
        Proxy.newProxyInstance(
            Index.class.getClassLoader(), new Class<?>[] {Index.class}, (_, _, _) -> totals());
    planning =
        new Planning(
            (Index) index, CONFIG, StorePlanner.Kind.CLUSTER, absent -> machines.voterAzs(absent));
    planner = planning.planner();
    map = ClusterPlan.ofFounders(newId(), admit(founders), CONFIG);
  }

  private UUID newId() {
    return new UUID(random.nextLong(), random.nextLong());
  }

  private Ledger.Totals totals() {
    return new Ledger.Totals(
        map.groups().stream()
            .map(group ->
                new Ledger.GroupTotal(group.id(), group.scheme().k(), 1, (long) bytes(group), 0, 0))
            .toList(),
        List.of());
  }

  /** Puts machines on the list of members, and returns the disks that they report. */
  List<DiskLocation> admit(List<Box> boxes) {
    var disks = new ArrayList<DiskLocation>();
    for (var box : boxes) {
      var address = JoinOptions.parseAddress(box.name);
      machines = machines.with(Machine.of(box.name, box.az, address, box.name, ProcessRole.ALL));
      long bytes = box.terabytes * TB;
      for (int at = 0; at < box.driveCount; at++) {
        var drive = new Drive("/d" + at, "/d" + at, "", box.name + at, DeviceClass.HDD, bytes);
        disks.add(
            new DiskLocation(
                    new DiskId(newId()), box.name, box.rack.orElse(box.name), box.az, bytes)
                .withDeviceClass(Optional.of("hdd"))
                .withDrive(drive));
      }
    }
    return disks;
  }

  /** Makes the change of the map that the background leader would, for the list and these disks. */
  void followList(List<DiskLocation> joining) throws IOException, ConfigException {
    var changed = MemberMap.follow(map, machines, joining);
    if (changed.isPresent()) {
      publish(planning.plan(map, changed.get()));
    }
  }

  void publish(ClusterMap next) {
    assertThat(ClusterMapChange.refusal(map, next)).isEmpty();
    map = next;
  }

  List<DiskId> disksOf(String machine) {
    return map.disks().stream()
        .filter(disk -> disk.node().equals(machine))
        .map(DiskLocation::disk)
        .toList();
  }

  void remove(String machine) {
    machines = machines.with(machines.member(machine).orElseThrow().removed());
  }

  /** Runs all background work to its end. */
  void settle() {
    reencode();
    repair();
    for (int round = 0; moveSome(); round++) {
      assertThat(round).as("the moves end").isLessThan(1000);
      repair();
    }
    var released = MemberMap.released(map, machines);
    if (!released.isEmpty()) {
      publish(planned(Relocation.remove(map, released)));
    }
    if (map.balancing() && Relocation.isComplete(map)) {
      moveStripes();
      publish(planned(Relocation.setBalancing(map, false)));
    }
  }

  private void reencode() {
    var shape = shape();
    var used = shape.schemes();
    var unused = map.groups().stream().filter(group -> !used.contains(group.scheme())).toList();
    double bytes = unused.stream().mapToDouble(group -> bytes(group) * group.scheme().k()).sum();
    unused.forEach(group -> positionBytes.remove(group.id()));
    // The group with the highest number stays, and with it its code.
    var last = map.groups().getLast().scheme();
    map =
        map.withGroups(
            map.groups().stream()
                .filter(group -> used.contains(group.scheme()) || group.scheme().equals(last))
                .toList());
    write(bytes);
  }

  private void repair() {
    for (var next = FailedDisks.replaceFailed(map, statuses());
        next.isPresent();
        next = FailedDisks.replaceFailed(map, statuses())) {
      publish(next.get());
      publish(
          map.withGroups(
              map.groups().stream().map(group -> group.withMissing(MissingShards.NONE)).toList()));
    }
  }

  private boolean moveSome() {
    var next = Relocation.nextWithinSpace(map, statuses(), Math.max(4, map.disks().size() / 3));
    if (next.isEmpty()) {
      return false;
    }
    publish(next.get());
    for (var move : map.shardMoves()) {
      count(move.from(), move.to(), positionBytes.getOrDefault(move.group(), 0.0));
    }
    publish(map.withCompleted(map.shardMoves()));
    return true;
  }

  private void moveStripes() {
    var balancing = new StripeBalancing(map, _ -> true);
    var groups = longTermGroups(map);
    groups.forEach(group -> balancing.add(group.id(), group.scheme().k(), (long) bytes(group)));
    double before;
    do {
      before = movedBytes;
      groups.forEach(group -> moveStripes(group, balancing));
    } while (movedBytes - before > 0.005 * shardBytes());
  }

  private void moveStripes(PlacementGroup group, StripeBalancing balancing) {
    var stripe =
        new Extent(new StripeId(1, 1), group.id(), group.scheme().k() * 1_040_000, 1 << 20);
    double part = bytes(group) / PARTS_PER_GROUP;
    for (int count = 0; count < PARTS_PER_GROUP && part > 0; count++) {
      var better = balancing.betterGroup(stripe);
      if (better.isEmpty()) {
        return;
      }
      var to = better.get();
      balancing.move(stripe, to.id(), (long) part);
      positionBytes.merge(group.id(), -part, Double::sum);
      positionBytes.merge(to.id(), part, Double::sum);
      for (int shard = 0; shard < group.scheme().n(); shard++) {
        count(group.disks().get(shard), to.disks().get(shard), part);
      }
    }
  }

  private void count(DiskId from, DiskId to, double bytes) {
    movedBytes += bytes;
    crossingBytes += location(from).az().equals(location(to).az()) ? 0 : bytes;
  }

  DiskLocation location(DiskId disk) {
    return map.location(disk).orElseThrow();
  }

  double bytes(PlacementGroup group) {
    return positionBytes.getOrDefault(group.id(), 0.0);
  }

  double shardBytes() {
    return map.groups().stream().mapToDouble(group -> bytes(group) * group.scheme().n()).sum();
  }

  double storedBytes() {
    return map.groups().stream().mapToDouble(group -> bytes(group) * group.scheme().k()).sum();
  }

  /** Returns the bytes of shards on each disk that has some. */
  Map<DiskId, Double> heldBytes() {
    Map<DiskId, Double> held = new HashMap<>();
    for (var group : map.groups()) {
      group.disks().forEach(disk -> held.merge(disk, bytes(group), Double::sum));
    }
    return held;
  }

  Map<String, Double> heldBytesByAz() {
    return heldBytes().entrySet().stream()
        .collect(
            Collectors.toMap(one -> location(one.getKey()).az(), Map.Entry::getValue, Double::sum));
  }

  private Function<DiskId, DiskStatus> statuses() {
    var held = heldBytes();
    var now = map;
    return disk -> {
      long size = now.location(disk).orElseThrow().weight();
      long bytes = held.getOrDefault(disk, 0.0).longValue();
      return now.failed().contains(disk)
          ? DiskStatus.OFFLINE
          : new DiskStatus(
              DiskState.UP, Optional.empty(), size, bytes, size - bytes, bytes, 0, 1, 0);
    };
  }

  StoreShape shape() {
    return planner.shape(map);
  }

  List<PlacementGroup> longTermGroups(ClusterMap of) {
    return of.groups(planner.shape(of).standard().longTerm());
  }

  /** Returns what the groups of a map really survive. */
  FaultTolerance tolerance(ClusterMap of) {
    var kinds = planner.shape(of).standard();
    return FaultTolerance.of(
        Stream.of(kinds.upload(), kinds.longTerm())
            .flatMap(kind -> of.groups(kind).stream())
            .toList(),
        of.domains());
  }

  /** Stores or deletes objects until they take this share of the promised space. */
  void fillTo(double share) {
    double wanted = share * (double) shape().usableBytes();
    double stored = storedBytes();
    if (wanted == 0) {
      // The disks are too few for the code, and its data must remain until it gets another.
      return;
    }
    if (wanted < stored) {
      positionBytes.replaceAll((_, bytes) -> bytes * wanted / stored);
    } else {
      write(wanted - stored);
    }
  }

  private void write(double bytes) {
    fill(map, heldBytes(), bytes).forEach((id, more) -> positionBytes.merge(id, more, Double::sum));
  }

  /** Returns the bytes of objects that the store holds if uploads go on until none fits. */
  double fillableBytes() {
    return storedBytes() + fittingBytes(map, heldBytes());
  }

  /** Returns the bytes of objects that fit into a map beside what its disks hold. */
  double fittingBytes(ClusterMap of, Map<DiskId, Double> held) {
    return fill(of, held, Double.POSITIVE_INFINITY).values().stream().mapToDouble(one -> one).sum()
        * longTermGroups(of).getFirst().scheme().k();
  }

  /** Writes to the groups that uploads would choose, and returns what each position has got. */
  private Map<GroupId, Double> fill(ClusterMap of, Map<DiskId, Double> held, double bytes) {
    var open = new ArrayList<>(longTermGroups(of));
    Map<DiskId, double[]> usedAndSize = new HashMap<>();
    for (var disk : of.disks()) {
      usedAndSize.put(
          disk.disk(), new double[] {held.getOrDefault(disk.disk(), 0.0), (double) disk.weight()});
    }
    var scheme = open.getFirst().scheme();
    double step =
        (double) planner.shape(of).usableBytes()
            / scheme.k()
            * scheme.n()
            / of.disks().size()
            / STEPS_PER_DRIVE;
    var choice = new SplittableRandom(1);
    Map<GroupId, Double> written = new HashMap<>();
    for (double left = bytes / scheme.k(); left > 0 && !open.isEmpty(); ) {
      var group =
          GroupChoice.choose(
              open, disk -> usedAndSize.get(disk)[0] / usedAndSize.get(disk)[1], choice);
      var disks = group.disks().stream().map(usedAndSize::get).toList();
      double room = disks.stream().mapToDouble(disk -> disk[1] - disk[0]).min().orElseThrow();
      double taken = Math.clamp(room, 0, Math.min(step, left));
      disks.forEach(disk -> disk[0] += taken);
      written.merge(group.id(), taken, Double::sum);
      left -= taken;
      if (room <= step) {
        open.remove(group);
      }
    }
    return written;
  }
}
