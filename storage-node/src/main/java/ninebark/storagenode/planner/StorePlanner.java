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
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import ninebark.storagenode.ChosenCodes;
import ninebark.storagenode.ChosenCodes.Protection;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.placement.Capacity;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.placement.SpreadGoals;
import ninebark.storagenode.units.Amounts;

/**
 * Plans the codes and placement groups for the drives that a store is to have. The first start,
 * further drives, joins, drains and {@code ninebark plan} all use it. Pure.
 *
 * <p>A plan is the next cluster map, and workers derive their steps from that map alone, so a
 * change continues after any interruption. Positions leave the draining disks, data leaves the
 * codes that no class uses any more, and the groups of those codes are removed when they are empty.
 *
 * <p>A store has either the codes that it had, or those that a new store on its disks would get.
 * Other codes re-encode all data, so there are only three ways to the second kind: the owner agrees
 * to {@link #changeCodes}, the owner agrees to a {@link #drain} that the present codes do not fit,
 * or machines join or leave a store that is nearly empty. In all other cases, {@link #offer} tells
 * the owner what other codes would gain.
 *
 * <p>Invariant: planning a planned map again returns the same map.
 */
public record StorePlanner(PlannerConfig config, Kind kind) {
  /** With so many AZs, neither RS(6,2) nor RS(10,4) survives the loss of one. */
  private static final int THREE_AZS = 3;

  /** A code that holds less than this share more is not offered. */
  private static final double NOTABLE_GAIN = 0.03;

  /** Less data is re-encoded within seconds, so a store that is being set up need not ask. */
  private static final long NEARLY_EMPTY_BYTES = 100L << 20;

  /**
   * A reason to {@linkplain #changeCodes change the codes}.
   *
   * @param isNeeded true if the data lacks shards or the protection of its AZs until then
   */
  public record Offer(String reason, boolean isNeeded) {}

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
      planned = asNewStore(map, config.classes().keySet(), parities, ofNewStore(map));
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
        .or(() ->
            after
                .lostProtection(before)
                .filter(_ -> !acceptsLessProtection)
                .map(loss ->
                    loss + "; to change the codes nevertheless, add --accept-less-protection"))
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
    var renewed = withProtectionOfNewStore(planned);
    // The same codes on the same groups are no change, unless they would hold more.
    boolean changes =
        !planned.groups().equals(map.groups())
            || !planned.codes().equals(map.codes())
            || shape(renewed).usableBytes() > shape(planned).usableBytes();
    return following(map, changes ? rebalancing(map, renewed) : planned);
  }

  private ClassPlanner forNewStore(
      ClusterMap map, Map<String, Integer> parities, PlannerConfig demands) throws ConfigException {
    return choosing(
        map, withSpareDecided(undecided(parities).withProtections(protections(map)), map), demands);
  }

  /** Records that the groups of a cluster should survive what those of a new one would. */
  private ClusterMap withProtectionOfNewStore(ClusterMap map) {
    var none =
        map.groups().stream()
            .map(group -> Protection.none(group.scheme()).withAzs(config.demandedAzCount()))
            .distinct()
            .toList();
    return withProtectionOf(map, withProtections(map, none));
  }

  /** Records what the groups of another map are planned to survive. */
  private ClusterMap withProtectionOf(ClusterMap map, ClusterMap other) {
    if (kind == Kind.SERVER) {
      return map;
    }
    var protections =
        shape(other).protections().stream()
            .map(one -> one.withAzs(config.demandedAzCount()))
            .toList();
    return withProtections(map, protections);
  }

  private static ClusterMap withProtections(ClusterMap map, List<Protection> protections) {
    return map.withCodes(map.codes().map(codes -> codes.withProtections(protections)));
  }

  private static List<Protection> protections(ClusterMap map) {
    return map.codes().orElse(ChosenCodes.NONE).protections();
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
  public Optional<Offer> offer(ClusterMap map) throws ConfigException {
    var need = need(map);
    if (need.isPresent() || !map.draining().isEmpty()) {
      return need.map(reason -> new Offer(reason, true));
    }
    var present = new ClassPlanner(map, attainable(map));
    var wanted = forNewStore(map, wantedParities(map), ofNewStore(map));
    var now = present.kinds(StorageClassConfig.STANDARD).longTerm();
    var best = wanted.kinds(StorageClassConfig.STANDARD).longTerm();
    var fresh = new ClassPlanner(wanted.map().withGroups(List.of()), wanted.config(), true);
    double gain = (double) fresh.usableBytes(best) / (double) present.usableBytes(now) - 1;
    var reason = changedSettings(map, present, wanted);
    if (reason.isEmpty() && Double.isFinite(gain) && gain >= NOTABLE_GAIN) {
      reason =
          Optional.of(
              best.equals(now)
                  ? "%s would hold %s more if the large machines took more shards of each stripe, but fewer machines could fail"
                      .formatted(now.scheme(), Amounts.percent(gain))
                  : "%s would hold %s more than the present code %s"
                      .formatted(
                          best.withoutCompression(),
                          Amounts.percent(gain),
                          now.withoutCompression()));
    }
    if (reason.isEmpty() && fresh.survivedDrives(best) > present.survivedDrives(now)) {
      reason =
          Optional.of(
              "%s would survive more failures than the present code %s"
                  .formatted(best.scheme(), now.scheme()));
    }
    return reason.map(text -> new Offer(text, false));
  }

  /** Says why the present codes of a cluster do not serve it, although others would. */
  public Optional<String> need(ClusterMap map) throws ConfigException {
    var present = new ClassPlanner(map, config, true);
    var unfit =
        config.classes().keySet().stream().filter(name -> !present.fits(name, _ -> false)).toList();
    if (kind == Kind.SERVER || unfit.isEmpty()) {
      return Optional.empty();
    }
    var wanted = forNewStore(map, wantedParities(map), ofNewStore(map));
    return unfit.stream().flatMap(name -> need(name, present, wanted).stream()).findFirst();
  }

  private Optional<String> need(String name, ClassPlanner present, ClassPlanner wanted) {
    var kinds = present.kinds(name);
    var best = wanted.kinds(name);
    if (kinds.schemes().equals(best.schemes())) {
      return Optional.empty();
    }
    int demanded = config.classes().get(name).survivesAzsCount();
    int possible = Math.min(demanded, survivedAzs(wanted, best.longTerm()));
    for (var stripes : List.of(kinds.longTerm(), kinds.upload())) {
      if (present.tolerance(stripes).isEmpty()) {
        return Optional.of(
            "the remaining disks are too few for the present code %s, but enough for %s"
                .formatted(stripes.scheme(), best.longTerm().scheme()));
      }
      if (survivedAzs(present, stripes) < possible) {
        return Optional.of(
            "on these machines, the present code %s cannot survive the loss of %s, but %s would"
                .formatted(
                    stripes.scheme(), Amounts.count(possible, "AZ"), best.longTerm().scheme()));
      }
    }
    return Optional.empty();
  }

  private static int survivedAzs(ClassPlanner planner, StripeKind stripes) {
    return planner.tolerance(stripes).map(survived -> survived.azs().survived()).orElse(0);
  }

  private Optional<String> changedSettings(
      ClusterMap map, ClassPlanner present, ClassPlanner wanted) {
    for (var parity : new TreeMap<>(config.durability().parity()).entrySet()) {
      var scheme = present.kinds(parity.getKey()).longTerm().scheme();
      if (scheme.m() != parity.getValue()) {
        return Optional.of(
            "the settings ask for a parity of %d, but %s still has %s"
                .formatted(parity.getValue(), parity.getKey(), scheme));
      }
    }
    var digest = map.codes().orElse(ChosenCodes.NONE).demands();
    return config.classes().keySet().stream()
        .filter(_ -> !digest.isEmpty() && !digest.equals(demandsDigest()))
        .filter(name -> !wanted.kinds(name).equals(present.kinds(name)))
        .findFirst()
        .map(
            "the settings of durability have changed, but %s still has its earlier codes"
                ::formatted);
  }

  /** Returns the next map for the same disks, or the same map if it needs no change. */
  public ClusterMap plan(ClusterMap map) throws ConfigException {
    return plan(map, map, GroupBytes.NONE);
  }

  /**
   * Returns the map that follows {@code before} without a question to the owner. A store keeps its
   * codes while it waits for failed disks, because new groups would be placed on those too.
   *
   * @param changed that map with further disks, or without the machines that were removed
   * @param stored counts only if disks {@linkplain #changesDisks change} or drain
   */
  public ClusterMap plan(ClusterMap before, ClusterMap changed, GroupBytes stored)
      throws ConfigException {
    if (changed.activeGroups().isEmpty()) {
      var first = choose(changed, _ -> false, ofNewStore(changed));
      return following(before, withProtectionOfNewStore(first));
    }
    if (awaitsDisks(changed)) {
      return keepProtection(before, changed, keepCodes(before, changed));
    }
    if (isNearlyEmpty(stored) && isRebuilt(before, changed)) {
      return chooseAll(before, changed);
    }
    // The codes for a drain may have waited for failed disks. In a cluster, the disks of removed
    // machines drain too, so the owner's consent to one drain says nothing about the others.
    boolean followsDrain =
        kind == Kind.SERVER || (isNearlyEmpty(stored) && !changed.draining().isEmpty());
    return keepProtection(
        before,
        changed,
        followsDrain ? keepFittingCodes(before, changed) : keepCodes(before, changed));
  }

  /** Returns true if disks join or leave. */
  public static boolean changesDisks(ClusterMap before, ClusterMap changed) {
    return !remaining(before, DiskLocation::disk).equals(remaining(changed, DiskLocation::disk));
  }

  /** Returns true if a store holds so little that its codes may change without a question. */
  public static boolean isNearlyEmpty(GroupBytes stored) {
    return stored.total() < NEARLY_EMPTY_BYTES;
  }

  /** Returns true if machines join or leave, or if disks change that were only folders. */
  private boolean isRebuilt(ClusterMap before, ClusterMap changed) {
    return changesDisks(before, changed)
        && (!before.activeDomains().hasSeparateDrives()
            || (kind != Kind.SERVER
                && !remaining(before, DiskLocation::node)
                    .equals(remaining(changed, DiskLocation::node))));
  }

  private static <T> Set<T> remaining(ClusterMap map, Function<DiskLocation, T> name) {
    return map.remainingDisks().stream().map(name).collect(Collectors.toSet());
  }

  /**
   * Lets the groups of a cluster survive as much as before its disks have changed. What the repair
   * of a removed machine has given up stays so, because regaining it could take most of the space.
   */
  private ClusterMap keepProtection(ClusterMap before, ClusterMap changed, ClusterMap planned) {
    if (!changesDisks(before, changed) && planned.codes().equals(before.codes())) {
      return planned;
    }
    var kept = withProtectionOf(planned, before);
    if (!hasNewMachines(before, changed) && losesMachines(before, changed)) {
      kept = combinedWithGroups(kept, Protection::and);
    }
    return recorded(before, withProtectionOf(planned, kept));
  }

  /** Combines the recorded protection with what the groups of the map survive now. */
  private ClusterMap combinedWithGroups(ClusterMap map, BinaryOperator<Protection> combine) {
    var reached = new SpreadGoals(withProtections(map, List.of()));
    return withProtections(
        map,
        protections(map).stream()
            .map(one ->
                combine.apply(one, reached.kept(one.scheme())).withAzs(config.demandedAzCount()))
            .toList());
  }

  private static boolean hasNewMachines(ClusterMap before, ClusterMap changed) {
    var known = before.disks().stream().map(DiskLocation::node).collect(Collectors.toSet());
    return !known.containsAll(remaining(changed, DiskLocation::node));
  }

  private static boolean losesMachines(ClusterMap before, ClusterMap changed) {
    return !remaining(changed, DiskLocation::node)
        .containsAll(remaining(before, DiskLocation::node));
  }

  /**
   * Returns the next map, in which moves lead the groups to their protection. The previous release
   * could not read that record, so the first one waits for a join, which ends the way back.
   */
  private ClusterMap recorded(ClusterMap before, ClusterMap planned) {
    boolean mayRecord = !protections(before).isEmpty() || hasNewMachines(before, planned);
    var next = mayRecord ? planned : withProtections(planned, List.of());
    return following(before, rebalancing(before, next));
  }

  private ClusterMap rebalancing(ClusterMap before, ClusterMap map) {
    return kind == Kind.SERVER || before.groups().isEmpty()
        ? map
        : map.next(map.disks(), map.groups(), map.draining(), true, map.failed());
  }

  /** Returns the next map with the codes of a new store, if the remaining disks allow any. */
  private ClusterMap chooseAll(ClusterMap before, ClusterMap changed) throws ConfigException {
    ClusterMap planned;
    try {
      planned = choose(changed, _ -> false, ofNewStore(changed));
    } catch (ConfigException _) {
      planned = keepCodes(before, changed);
    }
    return recorded(before, withProtectionOfNewStore(planned));
  }

  /** Returns the next map, in which only codes change that the remaining disks cannot provide. */
  private ClusterMap keepFittingCodes(ClusterMap before, ClusterMap changed)
      throws ConfigException {
    var present = new ClassPlanner(before, attainable(before));
    var demands = ofNewStore(changed);
    // A class that survives no AZ yet need not begin to.
    var kept =
        new ClassPlanner(
            labelled(changed),
            demands.withoutAzDemand(
                name -> present.config().classes().get(name).survivesAzsCount() == 0),
            true);
    Predicate<String> fits =
        name -> kept.fits(name, stripes -> changed.keepsSpare() && present.hasSpare(stripes));
    try {
      return kind != Kind.SERVER && config.classes().keySet().stream().allMatch(fits)
          ? keepCodes(before, changed)
          : following(before, choose(changed, fits, demands));
    } catch (ConfigException impossible) {
      if (changed.draining().isEmpty()) {
        throw impossible;
      }
      // A drain that cannot finish must not keep the store from starting.
      return keepCodes(before, changed);
    }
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

  /**
   * Returns the next map, in which only those classes get codes that are newly configured, or whose
   * new settings rule their codes out.
   */
  public ClusterMap keepCodes(ClusterMap before, ClusterMap changed) throws ConfigException {
    var names = config.classes().keySet();
    if (kind == Kind.SERVER) {
      return following(before, provide(new ClassPlanner(labelled(changed), config), names));
    }
    var codes = changed.codes().orElse(ChosenCodes.NONE);
    var map = labelled(changed).withCodes(Optional.of(codes));
    var present = new ClassPlanner(map, attainable(map));
    Predicate<String> stays =
        name ->
            config.classes().get(name).scheme().isPresent()
                || (codes.byClass().containsKey(name) && present.fits(name, _ -> false));
    if (!codes.byClass().isEmpty() && !names.stream().allMatch(stays) && !awaitsDisks(map)) {
      var wanted = forNewStore(map, codes.parities(), ofNewStore(map));
      var schemes = new HashMap<>(codes.byClass());
      names.stream()
          .filter(stays.negate())
          .forEach(name -> schemes.put(name, wanted.kinds(name).schemes()));
      map = map.withCodes(Optional.of(codes.withSchemes(schemes)));
    }
    return following(before, provide(new ClassPlanner(map, attainable(map)), names));
  }

  /**
   * Plans that disks give up their data. The codes change only if the other disks are too few or
   * too small for them.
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
    var result = replan(map, marked, stored);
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
    // The codes that are needed once the other failed disks are back must pass the same checks.
    var withoutFailed = marked.next(map.disks(), map.groups(), draining, map.balancing(), Set.of());
    var end =
        awaitsDisks(marked)
                && replan(withoutFailed, withoutFailed, stored)
                    instanceof Relocation.Result.Planned(var healed)
            ? shape(healed)
            : after;
    return after
        .lostClass(before)
        .or(() -> end.shortage(stored))
        .or(() ->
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
        ? "for narrower codes, repeat the drain when the failed disks are replaced, drained or removed"
        : "add a drive of the same device class first, or configure a narrower scheme";
  }

  /**
   * Plans that draining disks stay. That has no preview, so the store takes the codes for all disks
   * only if the drain was about to re-encode most of its data anyway.
   */
  public Relocation.Result cancelDrain(
      ClusterMap map, Collection<DiskId> disks, GroupBytes stored) {
    var result = Relocation.cancelDrain(map, disks);
    if (!(result instanceof Relocation.Result.Planned(var kept))) {
      return result;
    }
    // Groups that were created during the drain lack these disks.
    var changed = map.next(kept.disks(), kept.groups(), kept.draining(), true, kept.failed());
    var present = shape(changed);
    var used = present.schemes();
    try {
      var renewed = awaitsDisks(changed) ? changed : chooseAll(map, changed);
      boolean takesOtherCodes =
          isNearlyEmpty(stored)
              ? map.activeGroups().stream().anyMatch(group -> !used.contains(group.scheme()))
                  || present.lostProtection(shape(renewed)).isPresent()
              : 2 * present.reencodedBytes(stored) > stored.total();
      return new Relocation.Result.Planned(
          takesOtherCodes ? renewed : combinedWithGroups(changed, Protection::or));
    } catch (ConfigException impossible) {
      return new Relocation.Result.Refused(Failures.describe(impossible));
    }
  }

  /** Returns the map for a drain that the owner agrees to. */
  private Relocation.Result replan(ClusterMap before, ClusterMap changed, GroupBytes stored) {
    if (awaitsDisks(changed)) {
      return new Relocation.Result.Planned(changed);
    }
    try {
      var fitting = keepFittingCodes(before, changed);
      // Without a machine, or with other codes, a cluster becomes like a new one.
      var planned =
          losesMachines(before, changed)
                  || !shape(fitting).schemes().equals(shape(before).schemes())
              ? recorded(before, withProtectionOfNewStore(fitting))
              : keepProtection(before, changed, fitting);
      if ((isNearlyEmpty(stored) && isRebuilt(before, changed))
          || shape(planned).shortage(stored).isPresent()) {
        planned = chooseAll(before, changed);
      }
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

  /**
   * Returns the settings for new codes. A cluster begins as one machine, so surviving an AZ is a
   * goal and not a condition.
   */
  private PlannerConfig ofNewStore(ClusterMap map) {
    return kind == Kind.SERVER
        ? config
        : new ClassPlanner(
                new ClusterMap(map.cluster(), 0, map.remainingDisks(), List.of())
                    .withCodes(Optional.of(ChosenCodes.NONE)),
                config)
            .attainable();
  }

  /** Returns the map in which the classes that keep no codes have those of a new store. */
  private ClusterMap choose(ClusterMap map, Predicate<String> keepsCodes, PlannerConfig demands)
      throws ConfigException {
    var codes = map.codes().orElseGet(() -> undecided(Map.of()));
    var kept = new HashMap<>(codes.byClass());
    if (kept.isEmpty() && !map.activeGroups().isEmpty()) {
      // Earlier releases have recorded no codes.
      var present = new ClassPlanner(labelled(map), demands);
      config.classes().keySet().forEach(name -> kept.put(name, present.kinds(name).schemes()));
    }
    kept.keySet().removeIf(name -> !config.classes().containsKey(name) || !keepsCodes.test(name));
    return provide(
        choosing(map, withSpareDecided(codes, map).withSchemes(kept), demands),
        config.classes().keySet());
  }

  private ChosenCodes undecided(Map<String, Integer> parities) {
    return new ChosenCodes(Map.of(), false, false, demandsDigest(), parities, List.of());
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

  private ClassPlanner choosing(ClusterMap map, ChosenCodes codes, PlannerConfig demands)
      throws ConfigException {
    var weighted = kind == Kind.SERVER ? reweighted(map) : map;
    return new ClassPlanner(labelled(weighted).withCodes(Optional.of(codes)), demands, true);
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
   * Two AZs are the exception, because a spare shard would take at least 2.5 bytes for each byte.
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
    return disks.size() >= SchemeChoice.PREFERRED_UPLOAD.n()
        && !new ClassPlanner(map, config).survivesAz(SchemeChoice.PREFERRED_UPLOAD);
  }
}
