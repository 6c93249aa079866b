package ninebark.storagenode.planner;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.ToLongFunction;
import ninebark.storagenode.ChosenCodes;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.placement.Capacity;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.units.Amounts;

/**
 * Plans the codes and placement groups for the drives that a store is to have. The first start,
 * further drives, joins, drains and {@code ninebark plan} all use it. Pure.
 *
 * <p>A plan is the next cluster map, and workers derive their steps from that map alone, so a
 * change continues after any interruption. Positions leave the draining disks, data leaves the
 * codes that no class uses any more, and the groups of those codes are removed when they are empty.
 *
 * <p>A store keeps its codes where it can. Only {@link #changeCodes}, for which the owner must ask,
 * gives it the codes that a new store would get.
 *
 * <p>Invariant: planning a planned map again returns the same map.
 */
public record StorePlanner(PlannerConfig config, Kind kind) {
  /** With so many AZs, neither RS(6,2) nor RS(10,4) survives the loss of one. */
  private static final int THREE_AZS = 3;

  /** A code that holds less than this share more is not offered. */
  private static final double NOTABLE_GAIN = 0.03;

  /** Less data is re-encoded within a minute, so a store that is being set up need not ask. */
  private static final long NOTABLE_BYTES = 1L << 30;

  public enum Kind {
    SERVER,
    CLUSTER,
    /**
     * A cluster that an earlier release ran from a configuration file. If it has no spare shard, it
     * gets one only by its configuration, because that re-encodes all its data.
     */
    CONVERTED_CLUSTER
  }

  /**
   * Returns the first map of a store. A class that the disks cannot provide gets no groups.
   *
   * @throws ConfigException if the disks cannot provide STANDARD
   */
  public ClusterMap first(UUID cluster, List<DiskLocation> disks) throws ConfigException {
    return first(cluster, disks, config.classes().keySet());
  }

  /** Returns the first map of a store that has only some of the configured classes. */
  public ClusterMap first(UUID cluster, List<DiskLocation> disks, Set<String> classes)
      throws ConfigException {
    var empty = new ClusterMap(cluster, 0, disks, List.of());
    return asNewStore(empty, classes, config.durability().parity(), config);
  }

  /**
   * Plans that a store gets the codes that a new store would get.
   *
   * @param parities the parity shards of those storage classes that should not follow their goal
   * @param acceptsLessProtection true if the store may survive fewer failures afterwards
   */
  public Relocation.Result changeCodes(
      ClusterMap map,
      Map<String, Integer> parities,
      GroupBytes stored,
      boolean acceptsLessProtection) {
    ClusterMap planned;
    try {
      planned = asNewStore(map, config.classes().keySet(), parities, attainable(map));
    } catch (ConfigException impossible) {
      return new Relocation.Result.Refused(Failures.describe(impossible));
    }
    var before = shape(map);
    var after = shape(planned);
    // Cheaper codes are welcome, however full the store is.
    return after
        .shortage(stored)
        .filter(_ -> after.usableBytes() < before.usableBytes())
        .or(() -> after.lostClass(before))
        .or(
            () ->
                after
                    .lostProtection(before)
                    .filter(_ -> !acceptsLessProtection)
                    .map(
                        loss ->
                            loss
                                + "; to change the codes nevertheless, add --accept-less-protection"))
        .<Relocation.Result>map(Relocation.Result.Refused::new)
        .orElse(
            new Relocation.Result.Planned(
                planned.equals(map) ? map.withGroups(map.groups()) : planned));
  }

  private ClusterMap asNewStore(
      ClusterMap map, Set<String> names, Map<String, Integer> parities, PlannerConfig demands)
      throws ConfigException {
    var planned = provide(forNewStore(map, parities, demands), names);
    var planner = new ClassPlanner(planned, demands);
    for (var name : names.stream().filter(parities::containsKey).toList()) {
      var scheme = planner.kinds(name).longTerm().scheme();
      if (scheme.m() != parities.get(name)) {
        var reason =
            config.classes().get(name).scheme().isPresent()
                ? "its scheme is %s; remove one of the two settings".formatted(scheme)
                : "these drives allow at most %d; 'ninebark plan' shows the choices"
                    .formatted(scheme.m());
        throw new ConfigException(
            "choice of parity",
            List.of(
                "%s should have a parity of %d, but %s"
                    .formatted(name, parities.get(name), reason)));
      }
    }
    return following(map, planned);
  }

  private ClassPlanner forNewStore(
      ClusterMap map, Map<String, Integer> parities, PlannerConfig demands) throws ConfigException {

    var empty = new ClusterMap(map.cluster(), 0, map.disks(), List.of());
    return choosing(empty, map, withSpareDecided(undecided(parities), map), demands);
  }

  /** Returns the configured parities, and those that the owner chose earlier for other classes. */
  public Map<String, Integer> wantedParities(ClusterMap map) {
    var parities = new HashMap<>(map.codes().orElse(ChosenCodes.NONE).parities());
    parities.putAll(config.durability().parity());
    return parities;
  }

  /**
   * Says why the owner may want to {@linkplain #changeCodes change the codes}; empty if that would
   * gain too little for re-encoding all data. It places only samples of groups.
   */
  public Optional<String> offer(ClusterMap map) throws ConfigException {
    var demands = attainable(map);
    var present = new ClassPlanner(map, demands);
    for (var wanted : new TreeMap<>(config.durability().parity()).entrySet()) {
      var scheme = present.kinds(wanted.getKey()).longTerm().scheme();
      if (scheme.m() != wanted.getValue()) {
        return Optional.of(
            "the settings ask for a parity of %d, but %s still has %s"
                .formatted(wanted.getValue(), wanted.getKey(), scheme));
      }
    }
    var fresh = forNewStore(map, wantedParities(map), demands);
    if (map.codes()
        .map(ChosenCodes::demands)
        .filter(digest -> !digest.isEmpty() && !digest.equals(demandsDigest()))
        .isPresent()) {
      for (var name : config.classes().keySet()) {
        if (!fresh.kinds(name).equals(present.kinds(name))) {
          return Optional.of(
              "the settings of durability have changed, but %s still has its earlier codes"
                  .formatted(name));
        }
      }
    }
    var now = present.kinds(StorageClassConfig.STANDARD).longTerm();
    var best = fresh.kinds(StorageClassConfig.STANDARD).longTerm();
    double gain = (double) fresh.usableBytes(best) / (double) present.usableBytes(now) - 1;
    if (Double.isFinite(gain) && gain >= NOTABLE_GAIN && !best.equals(now)) {
      return Optional.of(
          "%s would hold %s more than the present code %s"
              .formatted(best.scheme(), Amounts.percent(gain), now.scheme()));
    }
    return Optional.of(
            "%s would survive more failures than the present code %s"
                .formatted(best.scheme(), now.scheme()))
        .filter(_ -> fresh.survivedDrives(best) > present.survivedDrives(now));
  }

  /** Returns the next map for the same disks, or the same map if it needs no change. */
  public ClusterMap plan(ClusterMap map) throws ConfigException {
    return plan(map, map);
  }

  /**
   * Returns the map that follows {@code before}. A store keeps its codes while it waits for failed
   * disks, because new groups would be placed on those too.
   *
   * @param changed that map with further disks, or with other disks draining
   */
  public ClusterMap plan(ClusterMap before, ClusterMap changed) throws ConfigException {
    var names = config.classes().keySet();
    if (kind == Kind.SERVER) {
      if (awaitsDisks(changed) && before.disks().equals(changed.disks())) {
        return keepCodes(before, changed);
      }
      try {
        return following(before, choose(before, changed, names, config));
      } catch (ConfigException impossible) {
        if (changed.draining().isEmpty()) {
          throw impossible;
        }
        // A drain that cannot finish must not keep the server from starting.
        return keepCodes(before, changed);
      }
    }
    if (!awaitsDisks(changed)) {
      // A cluster begins as one machine, so surviving an AZ is a goal and not a condition.
      boolean hasOtherDisks = !before.remainingDisks().equals(changed.remainingDisks());
      // Disks that only join must not cost the classes that survive an AZ their tolerance.
      boolean mayRelax =
          hasOtherDisks
              && (!changed.remainingDisks().containsAll(before.remainingDisks())
                  || !shape(before).survivesAz());
      for (var demands :
          mayRelax ? List.of(config, config.withoutAzDemand(_ -> true)) : List.of(config)) {
        try {
          return keepCodes(before, choose(before, changed, names, demands));
        } catch (ConfigException _) {
          // The status reports that the data survives no AZ.
        }
      }
    }
    return keepCodes(before, changed);
  }

  /**
   * Returns the map that follows {@code before} without the owner's consent to other codes. Further
   * disks and machines re-encode the stored data only if the present codes would defeat their
   * purpose: if the store would still survive no failed drive or no lost AZ, or would lose space or
   * protection. Any other gain becomes an {@link #offer}.
   *
   * @param planned the result of {@link #plan(ClusterMap, ClusterMap)}
   */
  public ClusterMap withoutConsent(
      ClusterMap before, ClusterMap changed, ClusterMap planned, GroupBytes stored) {
    var present = shape(before);
    var best = shape(planned);
    // A third machine that follows the second directly must not have the data re-encoded twice.
    long pendingBytes = present.reencodedBytes(stored);
    long furtherBytes = best.reencodedBytes(stored) - pendingBytes;
    if (!onlyAdds(before, changed) || furtherBytes < Math.max(NOTABLE_BYTES, pendingBytes)) {
      return planned;
    }
    try {
      var kept = keepCodes(before, changed);
      var after = shape(kept);
      boolean suffices =
          (after.survivesDrive() || !best.survivesDrive())
              && (kind == Kind.SERVER || after.survivesAz() || !best.survivesAz())
              && after.lostClass(best).isEmpty()
              && after.lostProtection(present).isEmpty()
              && after.usableBytes() >= Math.min(present.usableBytes(), best.usableBytes());
      return suffices ? kept : planned;
    } catch (ConfigException _) {
      // The disks cannot provide the present codes any more.
      return planned;
    }
  }

  /** Returns true if disks join, and none leave. */
  public static boolean onlyAdds(ClusterMap before, ClusterMap changed) {
    var earlier = before.remainingDisks().stream().map(DiskLocation::disk).toList();
    var later = changed.remainingDisks().stream().map(DiskLocation::disk).toList();
    return later.size() > earlier.size() && Set.copyOf(later).containsAll(earlier);
  }

  /** Gives a drive that has replaced a smaller or larger drive its share of the data. */
  private ClusterMap reweighted(ClusterMap map) {
    var tree = map.activeDomains();
    ToLongFunction<DiskLocation> bytes =
        disk -> Math.min(disk.drive().capacityBytes(), config.maxDiskBytes());
    var ratios =
        tree.folders().stream()
            .mapToDouble(disk -> (double) bytes.applyAsLong(disk) / (double) disk.weight())
            .summaryStatistics();
    if (!tree.hasSeparateDrives()
        || ratios.getMin() == 0
        || ratios.getMin() >= Capacity.EQUAL_SHARE * ratios.getMax()) {
      return map;
    }
    var disks =
        map.disks().stream()
            .map(disk -> disk.isRetiring() ? disk : disk.withWeight(bytes.applyAsLong(disk)))
            .toList();
    return map.next(
        disks, map.groups(), map.draining(), !map.activeGroups().isEmpty(), map.failed());
  }

  private static boolean awaitsDisks(ClusterMap map) {
    return !map.draining().containsAll(map.failed());
  }

  /** Returns the next map, in which only newly configured classes get codes. */
  public ClusterMap keepCodes(ClusterMap before, ClusterMap changed) throws ConfigException {
    if (kind == Kind.SERVER) {
      return following(
          before, provide(new ClassPlanner(labelled(changed), config), config.classes().keySet()));
    }
    var map = labelled(changed).withCodes(changed.codes().or(() -> Optional.of(ChosenCodes.NONE)));
    return following(
        before, provide(new ClassPlanner(map, attainable(changed)), config.classes().keySet()));
  }

  /**
   * Plans that disks give up their data, with narrower codes if the others are too few.
   *
   * @param acceptsLessProtection true if the store may survive fewer failures afterwards
   */
  public Relocation.Result drain(
      ClusterMap map, Collection<DiskId> disks, GroupBytes stored, boolean acceptsLessProtection) {
    var draining = new LinkedHashSet<>(map.draining());
    draining.addAll(disks);
    var marked = map.next(map.disks(), map.groups(), draining, map.balancing(), map.failed());
    if (marked.remainingDisks().size() < 2) {
      return new Relocation.Result.Refused(
          "a store needs at least two disks; add another drive first");
    }
    var result = replan(map, marked);
    if (!(result instanceof Relocation.Result.Planned(var planned))) {
      return result;
    }
    var after = shape(planned);
    // The groups of other codes need not move, because their data is re-encoded.
    var used = after.schemes();
    var moving = planned.groups().stream().filter(group -> used.contains(group.scheme())).toList();
    if (Relocation.drain(planned.withGroups(moving), disks)
        instanceof Relocation.Result.Refused(var reason)) {
      return new Relocation.Result.Refused(reason + "; " + remedy(marked));
    }
    var before = shape(map);
    // The codes that follow once the other failed disks are back need the same checks.
    var withoutFailed = marked.next(map.disks(), map.groups(), draining, map.balancing(), Set.of());
    var end =
        awaitsDisks(marked)
                && replan(withoutFailed, withoutFailed)
                    instanceof Relocation.Result.Planned(var healed)
            ? shape(healed)
            : after;
    return after
        .lostClass(before)
        .or(() -> end.shortage(stored))
        .or(
            () ->
                after
                    .lostProtection(before)
                    .or(() -> end.lostProtection(before))
                    .filter(_ -> !acceptsLessProtection)
                    .map(loss -> loss + "; to drain nevertheless, add --accept-less-protection"))
        .<Relocation.Result>map(Relocation.Result.Refused::new)
        .orElse(result);
  }

  private static String remedy(ClusterMap marked) {

    return awaitsDisks(marked)
        ? "the codes can become narrower when the failed disks are replaced, drained or removed"
        : "add a drive of the same device class first, or configure a narrower scheme";
  }

  /**
   * Plans that draining disks stay. That has no preview, so the store takes the codes for all disks
   * only if it is re-encoding anyway, or if they survive more failures.
   */
  public Relocation.Result cancelDrain(ClusterMap map, Collection<DiskId> disks) {
    var result = Relocation.cancelDrain(map, disks);
    if (!(result instanceof Relocation.Result.Planned(var kept))) {
      return result;
    }
    // Groups that were created during the drain lack these disks.
    var changed = map.next(kept.disks(), kept.groups(), kept.draining(), true, kept.failed());
    var replanned = replan(map, changed);
    var present = shape(changed);
    var used = present.schemes();
    return replanned instanceof Relocation.Result.Planned(var planned)
            && !shape(planned).schemes().equals(used)
            && map.activeGroups().stream().allMatch(group -> used.contains(group.scheme()))
            && present.lostProtection(shape(planned)).isEmpty()
        ? new Relocation.Result.Planned(changed)
        : replanned;
  }

  private Relocation.Result replan(ClusterMap before, ClusterMap changed) {
    try {
      var planned = awaitsDisks(changed) ? before : plan(before, changed);
      return new Relocation.Result.Planned(planned.equals(before) ? changed : planned);
    } catch (ConfigException impossible) {
      return new Relocation.Result.Refused(Failures.describe(impossible));
    }
  }

  /** Returns the store that a map leads to. */
  public StoreShape shape(ClusterMap map) {
    return new StoreShape(map, attainable(map));
  }

  private PlannerConfig attainable(ClusterMap map) {
    return kind == Kind.SERVER ? config : new ClassPlanner(map, config).attainable();
  }

  private ClusterMap choose(
      ClusterMap before, ClusterMap changed, Set<String> names, PlannerConfig demands)
      throws ConfigException {
    var codes = changed.codes().orElseGet(() -> undecided(Map.of()));
    boolean isSettled =
        !codes.byClass().isEmpty()
            && changed.draining().isEmpty()
            && before.disks().size() == changed.disks().size()
            && before.draining().isEmpty();
    return provide(
        choosing(
            before,
            changed,
            isSettled && kind != Kind.SERVER
                ? codes.ofCluster(codes.keepsSpare())
                : withSpareDecided(codes, changed),
            demands),
        names);
  }

  private ChosenCodes undecided(Map<String, Integer> parities) {
    return new ChosenCodes(Map.of(), false, false, demandsDigest(), parities);
  }

  /** An owner who has chosen the parity gets a spare shard only by asking for it too. */
  private ChosenCodes withSpareDecided(ChosenCodes codes, ClusterMap map) {
    return kind == Kind.SERVER
        ? codes.ofSingleServer()
        : codes.ofCluster(
            config
                .durability()
                .survivesAzAndDisk()
                .orElseGet(
                    () -> codes.parity(StorageClassConfig.STANDARD).isEmpty() && needsSpare(map)));
  }

  private ClassPlanner choosing(
      ClusterMap before, ClusterMap changed, ChosenCodes codes, PlannerConfig demands)
      throws ConfigException {
    return new ClassPlanner(
        labelled(kind == Kind.SERVER ? reweighted(changed) : changed)
            .withCodes(Optional.of(codes.withSchemes(Map.of()))),
        demands,
        Optional.of(new ClassPlanner(before, demands)));
  }

  /** Only the settings with which an owner trades space against protection count. */
  private String demandsDigest() {
    var wanted = config.durability();
    var settings =
        List.of(
            new TreeMap<>(wanted.goalNines()),
            wanted.replacementTime(),
            wanted.assumedAfrPercent(),
            wanted.survivesAzAndDisk().map(String::valueOf).orElse(""));
    return Integer.toHexString(settings.toString().hashCode());
  }

  private ClusterMap labelled(ClusterMap map) throws ConfigException {
    return map.withDisks(DeviceClasses.label(map.disks(), config));
  }

  /** Adds the codes and groups that classes lack. The epoch of the result has no meaning. */
  private static ClusterMap provide(ClassPlanner planner, Set<String> names)
      throws ConfigException {
    var map = planner.map();
    Map<String, ChosenCodes.Schemes> chosen = new HashMap<>();
    var used = new ArrayList<StripeKind>();
    for (var name : names) {
      var storageClass = planner.config().classes().get(name);
      var kinds = planner.kinds(name);
      for (var stripes : List.of(kinds.upload(), kinds.longTerm())) {
        var refusal = planner.refusal(storageClass, stripes);
        if (refusal.isEmpty()) {
          planner.addGroups(stripes);
          used.add(stripes);
        } else if (name.equals(StorageClassConfig.STANDARD)) {
          throw new ConfigException(
              "configuration of storage classes", List.of("classes.STANDARD: " + refusal.get()));
        }
      }
      if (storageClass.scheme().isEmpty()) {
        chosen.put(name, kinds.schemes());
      }
    }
    // The group with the highest number is never removed, so it must not hold up a drain.
    var last = planner.map().group(new GroupId(planner.map().nextGroupNumber() - 1)).orElseThrow();
    if (planner.isChoosing()
        && !map.draining().isEmpty()
        && used.stream().noneMatch(one -> one.scheme().equals(last.scheme()))) {
      planner.addGroups(used.getFirst(), 1);
    }
    return planner.map().withCodes(map.codes().map(codes -> codes.withSchemes(chosen)));
  }

  /** Returns the planned map with the next epoch, or the earlier map if nothing else differs. */
  private static ClusterMap following(ClusterMap before, ClusterMap planned) {
    var next =
        before
            .next(
                planned.disks(),
                planned.groups(),
                planned.draining(),
                planned.balancing(),
                planned.failed())
            .withCodes(planned.codes());
    return next.equals(before.withGroups(before.groups())) ? before : next;
  }

  /**
   * Returns true if RS(6,2) cannot survive the loss of an AZ, however many disks the cluster had.
   * Two AZs are the exception, because a spare shard would take at least 2.5 bytes for each byte. A
   * cluster keeps its spare shard when it grows, unless its disks share drives.
   */
  private boolean needsSpare(ClusterMap map) {
    if (kind == Kind.CONVERTED_CLUSTER && !map.keepsSpare()) {
      return false;
    }
    var disks = map.remainingDisks();
    long azs = disks.stream().map(DiskLocation::az).distinct().count();
    if (azs <= THREE_AZS) {
      return azs == THREE_AZS;
    }
    var planner = new ClassPlanner(map, config);
    return (map.keepsSpare() && map.domains().hasSeparateDrives())
        || (disks.size() >= SchemeChoice.PREFERRED_UPLOAD.n()
            && !planner.survivesAz(SchemeChoice.PREFERRED_UPLOAD));
  }
}
