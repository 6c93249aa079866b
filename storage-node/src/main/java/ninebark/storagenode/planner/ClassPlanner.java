package ninebark.storagenode.planner;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ChosenCodes.Protection;
import ninebark.storagenode.ChosenCodes.Schemes;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.FailureDomains;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.placement.Capacity;
import ninebark.storagenode.placement.FaultTolerance;
import ninebark.storagenode.placement.Placement;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.placement.SpreadGoal;
import ninebark.storagenode.placement.SpreadGoals;
import ninebark.storagenode.placement.StripeSpread;
import ninebark.storagenode.units.Amounts;

/**
 * Decides how each storage class stores its data on the disks of a cluster map, and adds the
 * placement groups that are missing for that.
 *
 * <p>A class has the codes that the configuration or the map names. Any other class gets the codes
 * of a new store, which depend only on the disks and the settings. {@link StorePlanner} decides
 * which codes stay in the map.
 *
 * <p>A choice asks about dozens of schemes. Whether one is possible shows in a sample of a few
 * groups, and what it holds and survives follows from its {@link SpreadGoal}. All groups of a
 * scheme are placed only once, when a class first needs them.
 *
 * <p>Threads: one.
 */
public final class ClassPlanner {
  private static final int SAMPLE_GROUPS = 16;

  /** So many machines with one drive each survive two failures, and hold more than four did. */
  private static final int AZS_FOR_WHOLE_DRIVES = 5;

  /** The stripes of uploads, and of data older than a day. */
  public record Kinds(StripeKind upload, StripeKind longTerm) {
    public Schemes schemes() {
      return new Schemes(upload.scheme(), longTerm.scheme());
    }
  }

  private final PlannerConfig config;
  private final Map<Optional<String>, FailureDomains> disks = new HashMap<>();
  private final Map<StripeKind, Placement.Result> samples = new HashMap<>();
  private final Map<Optional<String>, Capacity> capacities = new HashMap<>();
  private final Map<StripeKind, Long> usableBytes = new HashMap<>();
  private final Map<StripeKind, SpreadGoal> goals = new HashMap<>();
  private final boolean isChoosing;
  private ClusterMap map;

  /** Creates a planner that describes a map. */
  public ClassPlanner(ClusterMap map, PlannerConfig config) {
    this(map, config, false);
  }

  /**
   * @param isChoosing true to plan for the disks that remain. Otherwise the existing groups count,
   *     wherever they are. If an earlier release has recorded no codes, they are then derived as
   *     that release did, without the sizes of the drives
   */
  ClassPlanner(ClusterMap map, PlannerConfig config, boolean isChoosing) {
    this.isChoosing = isChoosing;
    this.map = map;
    this.config = config;
  }

  PlannerConfig config() {
    return config;
  }

  /** Returns true if it plans a change, and does not only describe a map. */
  boolean isChoosing() {
    return isChoosing;
  }

  /** Returns the map with the groups that were added. Its epoch has no meaning. */
  ClusterMap map() {
    return map;
  }

  /**
   * Returns how a class stores data. All disks of the map count, so that the choice stays the same
   * while some are offline.
   */
  public Kinds kinds(String name) {
    var storageClass = config.classes().get(name);
    var chosen = DeviceClasses.choose(map, storageClass.archive().isPresent());
    if (storageClass.deviceClass().isEmpty() && chosen.isPresent()) {
      var kinds = kinds(name, chosen);
      if (!isChoosing && !map.domains().isSingleServer() && !hasGroups(kinds.longTerm)) {
        // A cluster would rewrite all data for another device class, which needs consent.
        kinds = kinds(name, DeviceClasses.original(map));
      }
      if (refusal(storageClass, kinds.upload).isEmpty()) {
        return kinds;
      }
    }
    return kinds(name, storageClass.deviceClass());
  }

  private Kinds kinds(String name, Optional<String> deviceClass) {
    var storageClass = config.classes().get(name);
    var schemes =
        storageClass
            .scheme()
            .map(scheme -> new Schemes(scheme, scheme))
            .or(() -> map.codes().map(codes -> codes.byClass().get(name)))
            .orElseGet(() -> choose(name, deviceClass));
    return new Kinds(
        new StripeKind(schemes.upload(), deviceClass, storageClass.compression()),
        new StripeKind(schemes.longTerm(), deviceClass, storageClass.compression()));
  }

  /** Returns true if the remaining disks can provide the codes of a class. */
  boolean fits(String name, Predicate<StripeKind> needsSpare) {
    var storageClass = config.classes().get(name);
    // A single server moves to the device class with the most space, also if that needs other
    // codes.
    var kinds =
        map.domains().isSingleServer() && storageClass.scheme().isEmpty()
            ? kinds(
                name,
                storageClass
                    .deviceClass()
                    .or(() -> DeviceClasses.choose(map, storageClass.archive().isPresent())))
            : kinds(name);
    return Stream.of(kinds.upload, kinds.longTerm)
        .allMatch(
            kind -> isPossible(name, kind.scheme(), kind.deviceClass(), needsSpare.test(kind)));
  }

  /** A cluster whose disks are too few for a spare shard gets the codes that it has without. */
  private Schemes choose(String name, Optional<String> deviceClass) {
    boolean wantsSpare =
        map.chosenParity(name).isEmpty() || config.durability().survivesAzAndDisk().orElse(false);
    if (map.keepsSpare() && wantsSpare && config.classes().get(name).survivesAzsCount() > 0) {
      var schemes = choose(name, deviceClass, true);
      if (isPossible(name, schemes.upload(), deviceClass, true)) {
        return schemes;
      }
    }
    return choose(name, deviceClass, false);
  }

  /**
   * Chooses codes that give each shard a physical drive of its own. Up to four machines with a
   * single drive get the usual codes for their folders instead, which repair damage and take less
   * space than copies.
   */
  private Schemes choose(String name, Optional<String> deviceClass, boolean needsSpare) {
    var tree = disksOf(deviceClass);
    Predicate<Scheme> fits = scheme -> isPossible(name, scheme, deviceClass, needsSpare);
    boolean isCluster = !tree.isSingleServer();
    var parity = map.chosenParity(name);
    var byFolders = new SchemeChoice(tree.folders(), config, isCluster, needsSpare, parity, fits);
    if (tree.drives().stream().allMatch(drive -> drive.hardware().names().isEmpty())) {
      return byFolders.usual();
    }
    if (!tree.hasSharedDrives()) {
      return followsSizes(deviceClass)
          ? forSizes(name, deviceClass, byFolders, fits)
          : forGoal(name, byFolders);
    }
    var isApart =
        fits.and(scheme ->
            sample(new StripeKind(scheme, deviceClass, Optional.empty()))
                    instanceof Placement.Result.Placed(_, var sample)
                && sample.drives() == scheme.m());
    var byDrives =
        new SchemeChoice(wholeDrives(tree), config, isCluster, needsSpare, parity, isApart);
    if (tree.dividesSingleDrives()
        && tree.azs().size() >= AZS_FOR_WHOLE_DRIVES
        && isChoosing
        && capacity(deviceClass).isKnown()) {
      return forSizes(name, deviceClass, byDrives, isApart.and(scheme -> scheme.m() > 1));
    }
    var wanted =
        tree.dividesSingleDrives() || !isApart.test(byDrives.usual().upload())
            ? byFolders.usual()
            : forGoal(name, byDrives);
    Predicate<Schemes> isPlaced =
        schemes ->
            Stream.of(schemes.upload(), schemes.longTerm())
                .allMatch(
                    scheme -> hasGroups(new StripeKind(scheme, deviceClass, Optional.empty())));
    if (isChoosing || map.groups().isEmpty() || isPlaced.test(wanted)) {
      return wanted;
    }
    // Earlier releases chose by folders, and recorded no codes.
    return Stream.of(forGoal(name, byFolders), byFolders.usual())
        .filter(isPlaced)
        .findFirst()
        .orElseGet(() ->
            sharesDrivesAlready() && !tree.dividesSingleDrives()
                ? forGoal(name, byFolders)
                : wanted);
  }

  /** On mixed device classes, narrow groups would make the store look as if it used only one. */
  private boolean followsSizes(Optional<String> deviceClass) {
    return isChoosing && capacity(deviceClass).isUnequal() && hasOneDeviceClass(deviceClass);
  }

  private boolean hasOneDeviceClass(Optional<String> deviceClass) {
    return disksOf(deviceClass).folders().stream().map(DiskLocation::deviceClass).distinct().count()
        == 1;
  }

  private Schemes forSizes(
      String name, Optional<String> deviceClass, SchemeChoice choice, Predicate<Scheme> fits) {
    var usual = forGoal(name, choice);
    boolean hasGoal = map.chosenParity(name).isEmpty();
    Map<Scheme, UnequalDrives.Yield> known = new HashMap<>();
    Function<Scheme, UnequalDrives.Yield> yields =
        scheme ->
            known.computeIfAbsent(
                scheme,
                _ ->
                    (hasGoal || scheme.m() == usual.longTerm().m()) && fits.test(scheme)
                        ? yieldOf(new StripeKind(scheme, deviceClass, Optional.empty()))
                        : UnequalDrives.Yield.NONE);

    if (Stream.of(usual.upload(), usual.longTerm())
        .anyMatch(scheme -> yields.apply(scheme).usableBytes() == 0)) {
      return usual;
    }
    return new UnequalDrives(
            usual,
            yields,
            schemes ->
                hasGoal ? Math.min(config.durability().goal(name), choice.nines(schemes)) : 0,
            Math.max(usual.longTerm().m(), SchemeChoice.WIDEST.m()))
        .choose();
  }

  private UnequalDrives.Yield yieldOf(StripeKind kind) {
    return new UnequalDrives.Yield(
        usableBytes(kind), tolerance(kind).map(survived -> survived.azs().survived()).orElse(0));
  }

  int survivedDrives(StripeKind kind) {
    return tolerance(kind).map(FaultTolerance::drives).orElse(0);
  }

  Capacity capacity(Optional<String> deviceClass) {
    return capacities.computeIfAbsent(
        deviceClass, _ -> Capacity.of(disksOf(deviceClass), _ -> config.maxDiskBytes()));
  }

  /** Returns the bytes of objects that the empty disks hold; 0 if they are too few. */
  public long usableBytes(StripeKind kind) {
    return usableBytes.computeIfAbsent(
        kind.withoutCompression(),
        _ ->
            sample(kind) instanceof Placement.Result.Placed
                ? Capacity.of(reachableDisks(kind), _ -> config.maxDiskBytes())
                    .usableBytes(goal(kind))
                : 0L);
  }

  /** Returns the failures that the groups survive after all moves; empty if disks are too few. */
  Optional<FaultTolerance> tolerance(StripeKind kind) {
    if (!(sample(kind) instanceof Placement.Result.Placed(_, var widest))) {
      return Optional.empty();
    }
    var tree = map.domains();
    if (tree.isSingleServer()) {
      return Optional.of(widest);
    }
    var planned = widest.at(goal(kind), tree);
    // Positions stay within their device class, and codes may stay in an AZ, so moves help little.
    boolean isConfined =
        !hasOneDeviceClass(kind.deviceClass())
            || !reachableDisks(kind).equals(disksOf(kind.deviceClass()));
    return Optional.of(
        isConfined && !map.groups(kind).isEmpty()
            ? planned.and(FaultTolerance.of(map.groups(kind), tree))
            : planned);
  }

  /** New codes owe the earlier groups nothing, so they are spread like those of a new store. */
  SpreadGoal goal(StripeKind kind) {
    return goals.computeIfAbsent(
        kind.withoutCompression(),
        _ -> {
          var all = new SpreadGoals(map);
          var kept = isChoosing ? Protection.none(kind.scheme()) : all.kept(kind.scheme());
          return all.of(kept.withAzs(config.demandedAzCount()), reachableDisks(kind).folders());
        });
  }

  private FailureDomains reachableDisks(StripeKind kind) {
    return disksOf(kind.deviceClass()).only(SpreadGoals.reachable(map, kind.scheme()));
  }

  /** Owners add drives when a store is full, so that must not switch it to much narrower codes. */
  private boolean sharesDrivesAlready() {
    return map.activeGroups().stream()
        .anyMatch(group ->
            StripeSpread.complete(group, map.domains()).holders().size() < group.scheme().n());
  }

  /** Returns one disk for each drive, with the size of the whole drive. */
  private static List<DiskLocation> wholeDrives(FailureDomains tree) {
    return tree.oneFolderPerDrive().stream()
        .map(disk ->
            disk.withDrive(
                new Drive(
                    "",
                    "",
                    "",
                    "",
                    disk.drive().deviceClass(),
                    tree.drive(disk.disk()).capacityBytes())))
        .toList();
  }

  private Schemes forGoal(String name, SchemeChoice choice) {
    return choice.choose(config.durability().goal(name));
  }

  private boolean isPossible(
      String name, Scheme scheme, Optional<String> deviceClass, boolean needsSpare) {
    var kind = new StripeKind(scheme, deviceClass, Optional.empty());
    return refusal(config.classes().get(name), kind).isEmpty() && (!needsSpare || hasSpare(kind));
  }

  boolean hasSpare(StripeKind kind) {
    return (sample(kind) instanceof Placement.Result.Placed(_, var sample)
            && sample.spareShards() > 0)
        || (hasLastingGroups(kind)
            && FaultTolerance.of(map.groups(kind), map.domains()).spareShards() > 0);
  }

  /** Returns true if new groups of a scheme on all disks would survive the loss of an AZ. */
  boolean survivesAz(Scheme scheme) {
    return sample(StripeKind.of(scheme)) instanceof Placement.Result.Placed(_, var sample)
        && sample.azs().survived() > 0;
  }

  /**
   * Returns the reason why a class cannot store stripes of a kind; empty if it can. Existing groups
   * may survive less than the class demands if the disks allow more, because rebalancing spreads
   * them. Such groups remain after the repair of a lost AZ.
   */
  public Optional<String> refusal(StorageClassConfig storageClass, StripeKind kind) {
    boolean hasGroups = hasGroups(kind);
    var demand =
        hasGroups
            ? requirement(storageClass, kind.scheme())
            : ofNewGroups(storageClass, kind.scheme());
    var shortfall =
        switch (sample(kind)) {
          case Placement.Result.Placed(_, var sample) -> sample.shortfall(demand);
          case Placement.Result.Refused(var reason) -> Optional.of(reason);
        };
    if (shortfall.isPresent() && hasLastingGroups(kind)) {
      shortfall = FaultTolerance.of(map.groups(kind), map.domains()).shortfall(demand);
    }
    var own = requirement(storageClass, kind.scheme());
    return shortfall.map(reason ->
        "%s, which must survive the failure of %s and %s, is not possible with these disks: %s"
            .formatted(
                kind, Amounts.count(own.disks(), "disk"), Amounts.count(own.azs(), "AZ"), reason));
  }

  /**
   * Returns the settings in which a class need not survive an AZ if the disks cannot provide that.
   * Equal machines begin as one, so for them the demand is a goal and no condition.
   */
  public PlannerConfig attainable() {
    return config.withoutAzDemand(name -> {
      var kinds = kinds(name);
      return Stream.of(kinds.upload, kinds.longTerm)
          .anyMatch(kind -> refusal(config.classes().get(name), kind).isPresent());
    });
  }

  /** Places the groups for a kind of stripes that the disks can provide, unless it has some. */
  void addGroups(StripeKind kind) {
    if (!hasGroups(kind)) {
      addGroups(kind, usualGroupCount(kind));
    }
  }

  void addGroups(StripeKind kind, int count) {
    if (sample(kind) instanceof Placement.Result.Placed) {
      var placed =
          Placement.place(
              disksOf(kind.deviceClass()), goal(kind), count, map.nextGroupNumber(), seed());
      var groups = new ArrayList<>(map.groups());
      groups.addAll(followsSizes(kind.deviceClass()) ? Relocation.balanced(map, placed) : placed);
      map = map.withGroups(groups);
    }
  }

  /** While a change is planned, groups on draining disks say nothing about its result. */
  private boolean hasLastingGroups(StripeKind kind) {
    return hasGroups(kind)
        && (!isChoosing
            || map.groups(kind).stream()
                .allMatch(group -> Collections.disjoint(map.draining(), group.disks())));
  }

  /**
   * By chance, a few groups of other classes use only disks of a device class, but too few to write
   * to.
   */
  private boolean hasGroups(StripeKind kind) {
    int count = map.groups(kind).size();
    return kind.deviceClass().isPresent() ? count * 2 >= usualGroupCount(kind) : count > 0;
  }

  private int usualGroupCount(StripeKind kind) {
    return Placement.defaultGroupCount(disksOf(kind.deviceClass()).folders().size(), kind.scheme());
  }

  private Placement.Result sample(StripeKind kind) {
    return samples.computeIfAbsent(
        kind.withoutCompression(),
        _ ->
            Placement.place(
                disksOf(kind.deviceClass()),
                kind.scheme(),
                Math.min(SAMPLE_GROUPS, usualGroupCount(kind)),
                map.nextGroupNumber(),
                seed(),
                Placement.Demand.NOTHING));
  }

  private long seed() {
    return map.cluster().getLeastSignificantBits();
  }

  private FailureDomains disksOf(Optional<String> deviceClass) {
    return disks.computeIfAbsent(
        deviceClass, _ -> map.domains().with(DeviceClasses.disksOf(map, deviceClass)));
  }

  private static Placement.Demand requirement(StorageClassConfig storageClass, Scheme scheme) {
    return new Placement.Demand(
        storageClass.survivesDisksCount().orElse(scheme.m()), 0, storageClass.survivesAzsCount());
  }

  /**
   * Returns the failures that new groups must survive. Classes of the same scheme without a device
   * class write to these groups too, and must not get less.
   */
  private Placement.Demand ofNewGroups(StorageClassConfig storageClass, Scheme scheme) {
    var demand = requirement(storageClass, scheme);
    if (storageClass.deviceClass().isPresent()) {
      for (var other : config.classes().values()) {
        if (other.scheme().orElse(scheme).equals(scheme) && other.deviceClass().isEmpty()) {
          var more = requirement(other, scheme);
          demand =
              new Placement.Demand(
                  Math.max(demand.disks(), more.disks()), 0, Math.max(demand.azs(), more.azs()));
        }
      }
    }
    return demand;
  }
}
