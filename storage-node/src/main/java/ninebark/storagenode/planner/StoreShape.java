package ninebark.storagenode.planner;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ChosenCodes.Protection;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.placement.FaultTolerance;
import ninebark.storagenode.placement.SpreadGoals;
import ninebark.storagenode.units.Amounts;

/**
 * The space and protection that a store has when all steps of its cluster map are done: the
 * draining disks are gone, and all data has the chosen codes. Pure. Threads: one.
 */
public final class StoreShape {
  /** A change may fill the drives this far. The rest is needed to re-encode and to compact. */
  private static final double MAX_FILL = 0.9;

  /** With fewer AZs, the index has no majority while one of them is down. */
  private static final int AZS_OF_MAJORITY = 3;

  private final ClusterMap map;
  private final PlannerConfig config;
  private final ClassPlanner planner;

  /** The classes that the store provides now. */
  private final Map<String, ClassPlanner.Kinds> classes = new LinkedHashMap<>();

  StoreShape(ClusterMap map, PlannerConfig config) {
    this.map = map;
    this.config = config;
    planner = new ClassPlanner(map, config);
    config
        .classes()
        .forEach((name, one) -> {
          var kinds = planner.kinds(name);
          if (planner.refusal(one, kinds.upload()).isEmpty()) {
            classes.put(name, kinds);
          }
        });
  }

  /** Returns the bytes of objects of the class STANDARD that the empty store holds. */
  public long usableBytes() {
    return planner.usableBytes(standard().longTerm());
  }

  /** Returns the map of a new store of this shape; empty if the disks are too few for its codes. */
  public Optional<ClusterMap> asNewStore() {
    var kinds = standard();
    var empty =
        new ClassPlanner(
            new ClusterMap(map.cluster(), 0, usedDisks(), List.of())
                .withCodes(map.codes().map(codes -> codes.withProtections(List.of()))),
            config);
    var both = List.of(kinds.upload(), kinds.longTerm());
    both.forEach(empty::addGroups);
    return Optional.of(empty.map())
        .filter(_ -> both.stream().noneMatch(kind -> empty.map().groups(kind).isEmpty()));
  }

  /** Returns the disks to which the data of the class STANDARD can spread. */
  public List<DiskLocation> usedDisks() {
    var isReachable = SpreadGoals.reachable(map, standard().longTerm().scheme());
    return map.remainingDisks().stream().filter(isReachable).toList();
  }

  /** Returns how the class STANDARD stores its data. */
  public ClassPlanner.Kinds standard() {
    return planner.kinds(StorageClassConfig.STANDARD);
  }

  /** Returns the codes that any storage class uses. */
  public Set<Scheme> schemes() {
    return kinds().map(StripeKind::scheme).collect(Collectors.toSet());
  }

  /** Returns what the groups of each of those codes survive. */
  List<Protection> protections() {
    Map<Scheme, Protection> found = new LinkedHashMap<>();
    kinds()
        .forEach(
            kind -> found.merge(kind.scheme(), planner.goal(kind).protection(), Protection::and));
    return List.copyOf(found.values());
  }

  private Stream<StripeKind> kinds() {
    return classes.values().stream().flatMap(kinds -> Stream.of(kinds.upload(), kinds.longTerm()));
  }

  /** Returns the data that lies in groups which no storage class uses. */
  public long reencodedBytes(GroupBytes stored) {
    var used =
        kinds()
            .distinct()
            .flatMap(kind -> map.groups(kind).stream())
            .map(PlacementGroup::id)
            .collect(Collectors.toSet());
    return stored.in(map.groups().stream().filter(group -> !used.contains(group.id())));
  }

  /** Returns what all data of the class STANDARD survives; empty if the disks are too few. */
  public Optional<FaultTolerance> tolerance() {
    var kinds = standard();
    return planner
        .tolerance(kinds.upload())
        .flatMap(upload -> planner.tolerance(kinds.longTerm()).map(upload::and));
  }

  /** Says how much space is missing for the stored data; empty if it fits, or sizes are unknown. */
  public Optional<String> shortage(GroupBytes stored) {
    Map<Optional<String>, StripeKind> byDeviceClass = new LinkedHashMap<>();
    var standard = standard().longTerm();
    byDeviceClass.put(standard.deviceClass(), standard);
    classes
        .values()
        .forEach(
            kinds -> byDeviceClass.putIfAbsent(kinds.longTerm().deviceClass(), kinds.longTerm()));
    Function<PlacementGroup, StripeKind> destination =
        group ->
            byDeviceClass.getOrDefault(
                map.location(group.disks().getFirst()).flatMap(DiskLocation::deviceClass),
                standard);
    for (var kind : byDeviceClass.values()) {
      long bytes =
          stored.in(map.groups().stream().filter(group -> destination.apply(group).equals(kind)));
      long roomBytes = (long) (MAX_FILL * (double) planner.usableBytes(kind));
      if (bytes > roomBytes && roomBytes > 0 && planner.capacity(kind.deviceClass()).isKnown()) {
        return Optional.of(
            "the store holds %s, but the drives would have room for only %s with %s; add drives, or delete %s first"
                .formatted(
                    Amounts.bytes(bytes),
                    Amounts.bytes(roomBytes),
                    kind,
                    Amounts.bytes(bytes - roomBytes)));
      }
    }
    return Optional.empty();
  }

  /** Names a storage class that only the earlier shape provides. */
  Optional<String> lostClass(StoreShape before) {
    return before.classes.keySet().stream()
        .filter(name -> !classes.containsKey(name))
        .findFirst()
        .map(name ->
            "the remaining drives cannot provide the storage class %s; add drives, or change that class first"
                .formatted(name));
  }

  /** Names failures that only the earlier shape survives. */
  public Optional<String> lostProtection(StoreShape before) {
    if (azCount() < Math.min(before.azCount(), AZS_OF_MAJORITY)) {
      return Optional.of(
          azCount() == 1
              ? "one AZ would remain, so the store would survive no lost AZ"
              : "two AZs would remain, so the store would stop while either of them is down");
    }
    for (var name : classes.keySet()) {
      for (var age :
          List.<Function<ClassPlanner.Kinds, StripeKind>>of(
              ClassPlanner.Kinds::longTerm, ClassPlanner.Kinds::upload)) {
        var was = Optional.ofNullable(before.classes.get(name)).map(age).flatMap(before::tolerance);
        var now = planner.tolerance(age.apply(classes.get(name)));
        if (was.isPresent() && now.isEmpty()) {
          return Optional.of("the remaining disks would be too few for the code of " + name);
        }
        if (was.isPresent() && isWeaker(now.get(), was.get(), before)) {
          return Optional.of(
              "%s would have less protection: now it %s, and afterwards it %s"
                  .formatted(name, before.describe(was.get()), describe(now.get())));
        }
      }
    }
    return Optional.empty();
  }

  /** The existing groups count if the remaining disks are too few for new groups. */
  private Optional<FaultTolerance> tolerance(StripeKind kind) {
    return planner
        .tolerance(kind)
        .or(() ->
            Optional.of(map.groups(kind))
                .filter(groups -> !groups.isEmpty())
                .map(groups -> FaultTolerance.of(groups, map.domains())));
  }

  /** Returns true if some class survives the loss of an AZ. */
  boolean survivesAz() {
    return classes.values().stream()
        .flatMap(kinds -> tolerance(kinds.longTerm()).stream())
        .anyMatch(survived -> survived.azs().survived() > 0);
  }

  private int azCount() {
    return map.domains().with(map.remainingDisks()).azs().size();
  }

  private boolean isWeaker(FaultTolerance now, FaultTolerance was, StoreShape before) {
    return now.drives() < was.drives()
        || (!before.map.domains().isSingleServer()
            && (now.azs().survived() < was.azs().survived()
                || now.nodes().survived() < was.nodes().survived()
                || (before.map.keepsSpare() && was.spareDrives() > 0 && now.spareDrives() <= 0)));
  }

  private String describe(FaultTolerance survived) {
    return map.domains().isSingleServer() ? survived.descriptionOfDrives() : survived.description();
  }
}
