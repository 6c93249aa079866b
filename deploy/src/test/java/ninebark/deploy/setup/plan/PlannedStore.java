package ninebark.deploy.setup.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.IntStream;
import ninebark.deploy.setup.config.ConfigException;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.placement.ClusterMapChange;
import ninebark.storagenode.placement.FaultTolerance;
import ninebark.storagenode.placement.GroupChoice;
import ninebark.storagenode.placement.Relocation;

/** A cluster map that changes as the planner and the workers change it, without any data. */
public final class PlannedStore {
  static final long TB = 1_000_000_000_000L;
  private static final NinebarkConfig CONFIG =
      NinebarkConfig.DEFAULT.withClasses(
          Map.of("STANDARD", NinebarkConfig.DEFAULT.classes().get("STANDARD")));

  final StorePlanner planner;
  public ClusterMap map;
  private int diskCount;

  /**
   * @param layout the terabytes of each drive, with slashes between the machines of a cluster
   */
  public PlannedStore(String layout) throws ConfigException {
    var machines = layout.split(" / ", -1);
    planner =
        new StorePlanner(
            CONFIG, machines.length > 1 ? StorePlanner.Kind.CLUSTER : StorePlanner.Kind.SERVER);
    map =
        planner.first(
            new UUID(0, layout.hashCode()),
            IntStream.range(0, machines.length)
                .boxed()
                .flatMap(at -> drives(at, machines[at]).stream())
                .toList());
  }

  private List<DiskLocation> drives(int machine, String sizes) {
    var drives = new ArrayList<DiskLocation>();
    for (var size : sizes.split(" ", -1)) {
      int number = diskCount++;
      long bytes = Long.parseLong(size) * TB;
      var node = "m" + (planner.kind() == StorePlanner.Kind.SERVER ? number % 4 : machine);
      drives.add(
          new DiskLocation(new DiskId(new UUID(0, number)), node, node, node, bytes)
              .withDeviceClass(Optional.of("hdd"))
              .withDrive(
                  new Drive(
                      "/d" + number,
                      "/d" + number,
                      "",
                      "serial-" + number,
                      DeviceClass.HDD,
                      bytes)));
    }
    return drives;
  }

  public void add(int machine, String sizes) throws ConfigException {
    finish(planner.plan(map, planned(Relocation.add(map, drives(machine, sizes)))));
  }

  /** Adds a machine whose only drive is divided into four folders. */
  void addFolders(int machine, String size) throws ConfigException {
    var four = drives(machine, (size + " ").repeat(4).strip());
    var shared =
        four.stream()
            .map(disk -> disk.withDrive(four.getFirst().drive()).withWeight(disk.weight() / 4))
            .toList();
    finish(planner.plan(map, planned(Relocation.add(map, shared))));
  }

  List<DiskId> disksOf(int machine) {
    return map.disks().stream()
        .filter(disk -> disk.node().equals("m" + machine))
        .map(DiskLocation::disk)
        .toList();
  }

  void drain(List<DiskId> disks) throws ConfigException {
    finish(planned(planner.drain(map, disks, GroupBytes.NONE, true)));
    publish(planned(Relocation.remove(map, disks)));
    assertThat(planner.plan(map).codes()).as("the codes after the removal").isEqualTo(map.codes());
  }

  /** Makes all moves, and checks that none is weaker than both the start and the end. */
  void finish(ClusterMap planned) throws ConfigException {
    int azsAtStart = tolerance().azs().survived();
    publish(planned);
    assertThat(planner.plan(map).codes()).as("the codes after a restart").isEqualTo(map.codes());
    var used = planner.shape(map).schemes();
    var last = map.groups().getLast().scheme();
    map =
        map.withGroups(
            map.groups().stream()
                .filter(group -> used.contains(group.scheme()) || group.scheme().equals(last))
                .toList());
    int leastAzs = azsAtStart;
    for (var next = nextMoves(); next.isPresent(); next = nextMoves()) {
      publish(next.get());
      publish(map.withCompleted(map.shardMoves()));
      leastAzs = Math.min(leastAzs, tolerance().azs().survived());
    }
    assertThat(leastAzs).isGreaterThanOrEqualTo(Math.min(azsAtStart, tolerance().azs().survived()));
  }

  private Optional<ClusterMap> nextMoves() {
    return Relocation.next(map, _ -> true, Integer.MAX_VALUE);
  }

  void publish(ClusterMap next) {
    assertThat(ClusterMapChange.refusal(map, next)).isEmpty();
    map = next;
  }

  static ClusterMap planned(Relocation.Result result) {
    assertThat(result).isInstanceOf(Relocation.Result.Planned.class);
    return ((Relocation.Result.Planned) result).map();
  }

  public Scheme code() {
    return map.codes().orElseThrow().byClass().get("STANDARD").longTerm();
  }

  FaultTolerance tolerance() {
    return FaultTolerance.of(map.groups(StripeKind.of(code())), map.domains());
  }

  double promisedBytes() {
    return (double) planner.shape(map).usableBytes();
  }

  /** Writes stripes to the groups that uploads would choose, until none has room. */
  double filledBytes() {
    Map<DiskId, Double> fill = new HashMap<>();
    map.disks().forEach(disk -> fill.put(disk.disk(), 0.0));
    var open = new ArrayList<>(map.groups(StripeKind.of(code())));
    var random = new SplittableRandom(1);
    double shardBytes = promisedBytes() / code().k() / 2000;
    double bytes = 0;
    while (!open.isEmpty()) {
      var group = GroupChoice.choose(open, fill::get, random);
      if (group.disks().stream().anyMatch(disk -> fill.get(disk) >= 1)) {
        open.remove(group);
      } else {
        group
            .disks()
            .forEach(
                disk ->
                    fill.merge(
                        disk, shardBytes / size(map.location(disk).orElseThrow()), Double::sum));
        bytes += shardBytes * code().k();
      }
    }
    return bytes;
  }

  private static double size(DiskLocation disk) {
    return (double) disk.drive().capacityBytes();
  }

  @Override
  public String toString() {
    return code()
        + " on "
        + map.disks().stream()
            .map(disk -> disk.node() + ":" + disk.drive().capacityBytes() / TB)
            .toList();
  }

  /**
   * Returns the upper bound of the usable capacity, in bytes, of a single server with one erasure
   * code that tolerates as many drive failures as the present code. The largest j drives hold at
   * most j shards of each stripe, so the other drives must have room for the remaining shards.
   */
  double bestBytes() {
    var sizes = map.disks().stream().mapToDouble(PlannedStore::size).sorted().toArray();
    int m = tolerance().drives();
    return IntStream.rangeClosed(m + 1, sizes.length)
        .mapToDouble(
            n ->
                (n - m)
                    * IntStream.range(0, n)
                        .mapToDouble(j -> Arrays.stream(sizes, 0, sizes.length - j).sum() / (n - j))
                        .min()
                        .orElseThrow())
        .max()
        .orElseThrow();
  }
}
