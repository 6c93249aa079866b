package ninebark.deploy.growth;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ninebark.deploy.membership.JoinOptions;
import ninebark.deploy.membership.Machine;
import ninebark.deploy.membership.Machines;
import ninebark.deploy.membership.MemberMap;
import ninebark.deploy.status.ConfiguredClass;
import ninebark.deploy.status.StatusView;
import ninebark.erasure.Scheme;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Maintenance;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.scrubber.failover.DiskFailover;
import ninebark.scrubber.rebalance.RebalanceConfig;
import ninebark.scrubber.rebalance.Rebalancer;
import ninebark.scrubber.repair.RepairConfig;
import ninebark.scrubber.repair.Repairer;
import ninebark.storagenode.ChosenCodes;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.task.TaskRunner;
import ninebark.storagenode.trust.ProcessRole;

/**
 * Lets the parts of a gateway work on a cluster of empty, imaginary disks, and counts their steps.
 * {@link CountingLoader} must load this class. Most of these parts are not public, so they are
 * called by reflection.
 */
public final class ClusterRun implements Callable<Map<String, Long>> {
  private static final int DRIVES_PER_MACHINE = 24;
  private static final int AZ_COUNT = 3;
  private static final Scheme SCHEME = Scheme.rs(7, 5);
  private static final String STATUS = "ninebark.deploy.status.";
  private static final long DRIVE_BYTES = 20_000_000_000_000L;
  private static final DiskStatus EMPTY =
      new DiskStatus(DiskState.UP, Optional.empty(), DRIVE_BYTES, 0, DRIVE_BYTES, 0, 0, 1, 0);

  private final Map<String, Long> steps = new LinkedHashMap<>();
  private final Set<String> offline = new HashSet<>();
  private final Machines machines;
  private final ClusterMap first;
  private CurrentClusterMap map;

  public ClusterRun(int machineCount) {
    machines =
        new Machines(IntStream.range(0, machineCount).mapToObj(ClusterRun::machine).toList());
    var disks = new ArrayList<DiskLocation>();
    for (var machine : machines.members()) {
      for (int drive = 0; drive < DRIVES_PER_MACHINE; drive++) {
        var id = new DiskId(new UUID(1, disks.size()));
        disks.add(new DiskLocation(id, machine.name(), machine.name(), machine.az(), DRIVE_BYTES));
      }
    }
    first =
        new ClusterMap(new UUID(1, 1), 1, disks, groups(disks))
            .withCodes(Optional.of(ChosenCodes.NONE));
  }

  private static Machine machine(int number) {
    var name = "m" + number;
    var address = JoinOptions.parseAddress(name);
    return Machine.of(name, "az-" + number % AZ_COUNT, address, name, ProcessRole.ALL);
  }

  /** Returns one group for each disk, with four machines in each AZ. */
  private List<PlacementGroup> groups(List<DiskLocation> disks) {
    var random = new Random(1);
    var byNode = disks.stream().collect(Collectors.groupingBy(DiskLocation::node));
    var byAz = machines.members().stream().collect(Collectors.groupingBy(Machine::az));
    var groups = new ArrayList<PlacementGroup>();
    while (groups.size() < disks.size()) {
      var holders = new ArrayList<DiskId>();
      for (var inAz : byAz.values()) {
        Collections.shuffle(inAz, random);
        for (var machine : inAz.subList(0, SCHEME.n() / AZ_COUNT)) {
          holders.add(byNode.get(machine.name()).get(random.nextInt(DRIVES_PER_MACHINE)).disk());
        }
      }
      groups.add(new PlacementGroup(new GroupId(groups.size()), SCHEME, holders));
    }
    return groups;
  }

  @Override
  public Map<String, Long> call() throws Exception {
    countLists();
    countWork("all are online", Set.of());
    countWork("a machine is offline", Set.of("m0"));
    countWork(
        "an AZ is offline",
        machines.members().stream()
            .filter(one -> one.az().equals("az-0"))
            .map(Machine::name)
            .collect(Collectors.toSet()));
    countMoves();
    return steps;
  }

  private void countLists() throws Exception {
    count("comparison of two lists", () -> invoke(machines, "trustedBeyond", machines));
    count("former members", machines::removed);
    var copies = Map.of("m1", machines, "m2", machines, "m3", machines);
    var vote = type("ninebark.deploy.membership.ListVote");
    count("vote on the list", () -> invoke(vote, "count", machines, "m0", copies));
    count("following the list", () -> MemberMap.follow(first, machines, List.of()));
  }

  private void begin(ClusterMap with, Set<String> stopped) throws Exception {
    var index = new MemoryIndex();
    var _ = CurrentClusterMap.publish(index, Optional.empty(), with);
    map = new CurrentClusterMap(index, with);
    offline.clear();
    offline.addAll(stopped);
  }

  private void countWork(String situation, Set<String> stopped) throws Exception {
    begin(first, stopped);
    var failover =
        new DiskFailover(
            map,
            this::disk,
            _ -> Optional.empty(),
            _ -> false,
            () -> true,
            _ -> {},
            () -> {},
            new Maintenance(new MemoryIndex(), InstantSource.system()),
            RepairConfig.DEFAULT,
            Duration.ZERO);
    count("first round of the failover, " + situation, () -> invoke(failover, "update"));
    count("further round of the failover, " + situation, () -> invoke(failover, "update"));
    count("status, " + situation, this::status);
  }

  /** A tenth of the groups moves a position, as after a large join. */
  private void countMoves() throws Exception {
    var groups = new ArrayList<>(first.groups());
    for (int at = 0; at < groups.size(); at += 10) {
      var group = groups.get(at);
      var target = first.disks().stream().filter(disk -> !group.uses(disk.disk())).findFirst();
      groups.set(at, group.withMove(0, target.orElseThrow().disk()));
    }
    begin(new ClusterMap(first.cluster(), 1, first.disks(), groups), Set.of());
    try (var rebalancer =
        new Rebalancer(
            map,
            this::disk,
            new TaskRunner(this::disk),
            () -> false,
            _ -> {},
            () -> true,
            InstantSource.system(),
            RebalanceConfig.DEFAULT,
            new SimpleMeterRegistry())) {
      count("round of the rebalancer", () -> invoke(rebalancer, "moveOnce"));
    }
  }

  private Optional<ShardDisk> disk(DiskId id) {
    if (offline.contains(first.location(id).orElseThrow().node())) {
      return Optional.empty();
    }
    return Optional.of(
        (ShardDisk)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {ShardDisk.class},
                (_, method, arguments) ->
                    switch (method.getName()) {
                      case "id" -> id;
                      case "state" -> DiskState.UP;
                      case "status" -> EMPTY;
                      case "incarnation" -> DiskLocation.UNKNOWN_INCARNATION;
                      case "currentLocation" -> arguments[0];
                      case "list" -> List.of();
                      default -> throw new UnsupportedOperationException(method.getName());
                    }));
  }

  private Object status() throws Exception {
    var disks = new HashMap<DiskId, Object>();
    for (var place : first.disks()) {
      boolean isOnline = !offline.contains(place.node());
      disks.put(
          place.disk(),
          record(
              "StatusSnapshot$Disk",
              Map.of(
                  "status",
                  isOnline ? EMPTY : DiskStatus.OFFLINE,
                  "deviceClass",
                  DeviceClass.HDD,
                  "incarnation",
                  place.incarnation(),
                  "isIntact",
                  isOnline)));
    }
    var kind = StripeKind.of(SCHEME);
    var repair = new Repairer.Status(Map.of(), 0, Optional.empty(), 0, 0, false, 0, 0, 0);
    var snapshot =
        record(
            "StatusSnapshot",
            Map.of(
                "at", Instant.EPOCH,
                "map", map.get(),
                "disks", disks,
                "nodesOffline", offline.stream().collect(Collectors.toMap(one -> one, _ -> "off")),
                "classes",
                    List.of(new ConfiguredClass("STANDARD", kind, kind, 1, Optional.empty())),
                "replicas",
                    record("Replicas$Single", Map.of("mirrors", IndexMirrors.State.COMPLETE)),
                "work", record("StatusSnapshot$Work", Map.of("repair", repair))));
    var evaluation = invoke(type(STATUS + "StatusEvaluation"), "of", snapshot);
    return invoke(StatusView.class, "of", "", evaluation, Optional.empty(), Optional.empty());
  }

  /** Returns a record of the status, whose other components say that nothing is the matter. */
  private Object record(String name, Map<String, Object> given) throws Exception {
    var components = type(STATUS + name).getRecordComponents();
    var unused = new HashSet<>(given.keySet());
    var values = new ArrayList<>();
    for (var one : components) {
      values.add(unused.remove(one.getName()) ? given.get(one.getName()) : nothing(one.getType()));
    }
    assertThat(unused).as("unknown components of " + name).isEmpty();
    var constructor =
        type(STATUS + name)
            .getDeclaredConstructor(
                Arrays.stream(components).map(one -> one.getType()).toArray(Class<?>[]::new));
    constructor.setAccessible(true);
    return constructor.newInstance(values.toArray());
  }

  private static Object nothing(Class<?> type) throws Exception {
    for (var value : List.of(List.of(), Set.of(), Map.of(), Optional.empty(), Duration.ZERO)) {
      if (type.isInstance(value)) {
        return value;
      }
    }
    if (type.isPrimitive()) {
      return type == boolean.class ? (Object) false : (Object) 0;
    }
    var constant =
        Arrays.stream(type.getDeclaredFields())
            .filter(field -> Set.of("NONE", "OK").contains(field.getName()))
            .findFirst()
            .orElseThrow(() -> new AssertionError("expected a constant NONE in " + type));
    constant.setAccessible(true);
    return constant.get(null);
  }

  private Class<?> type(String name) throws ClassNotFoundException {
    return getClass().getClassLoader().loadClass(name);
  }

  /** Calls a method of an object, or a static method of a class. */
  private static Object invoke(Object target, String name, Object... arguments) throws Exception {
    var type = target instanceof Class<?> named ? named : target.getClass();
    var method =
        Arrays.stream(type.getDeclaredMethods())
            .filter(
                one -> one.getName().equals(name) && one.getParameterCount() == arguments.length)
            .findFirst()
            .orElseThrow();
    method.setAccessible(true);
    return method.invoke(target, arguments);
  }

  private void count(String work, Callable<?> action) throws Exception {
    long before = Probes.counts(_ -> true).steps();
    action.call();
    steps.put(work, Probes.counts(_ -> true).steps() - before);
  }
}
