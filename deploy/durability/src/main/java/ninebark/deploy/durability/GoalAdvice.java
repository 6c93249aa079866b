package ninebark.deploy.durability;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import ninebark.erasure.Scheme;
import ninebark.erasure.durability.FirstYear;
import ninebark.erasure.durability.Nines;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.FailureDomains;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.placement.FailedDisks;
import ninebark.storagenode.placement.Placement;
import ninebark.storagenode.placement.StripeSpread;
import ninebark.storagenode.planner.DurabilityConfig;
import ninebark.storagenode.planner.SchemeChoice;
import ninebark.storagenode.units.Amounts;

/** Finds the cheapest change with which a storage class reaches its goal of durability. Pure. */
record GoalAdvice(
    LiveClaims.Snapshot snapshot, LiveClaims.ClassClaim claim, DurabilityConfig config) {
  /** Times that an operator with a spare drive can keep, the easiest first. */
  private static final List<Duration> REPLACEMENT_TIMES =
      List.of(Duration.ofDays(1), Duration.ofHours(12), Duration.ofHours(6));

  private static final String REBALANCE =
      "run 'ninebark disk rebalance start', which spreads the shards over more drives";

  /** Less parity rarely reaches a goal, and each further scheme costs a placement. */
  private static final List<Scheme> STRONG_SCHEMES =
      SchemeChoice.CANDIDATES.stream()
          .filter(scheme -> scheme.m() == 3 || scheme.m() == 4)
          .toList();

  private static final int MAX_ADDED_DISKS = 8;
  private static final int SAMPLE_GROUPS = 8;

  /** A part with less than this share of the loss that the goal allows needs no advice. */
  private static final double NOTABLE_SHARE = 0.1;

  /** Returns the advice; empty if the class has its goal. */
  Optional<String> text() {
    if (!claim.isBelowGoal()) {
      return Optional.empty();
    }
    var complete = claim.complete();
    if (reachesGoal(complete.loss()) && !snapshot.map().retiringDisks().isEmpty()) {
      return Optional.of("wait until all objects have moved from the data folder to the drives");
    }
    if (claim.missingShards() > 0 || reachesGoal(complete.loss())) {
      var weakest = claim.weakestOlder();
      return Optional.of(
          claim.missingShards() == 0
                  && weakest.missingShards() == 0
                  && !weakest.equals(claim.longTerm())
              ? waitForReencoding()
              : "bring back what is offline, or follow 'ninebark status', and wait for the repair");
    }
    if (snapshot.map().activeDomains().drives().size() == 1) {
      return Optional.of("add drives; 'ninebark plan' shows how many the goal needs");
    }
    var steps = new ArrayList<String>();
    if (!reachesGoalWith(loss(snapshot, config, this::placed))) {
      steps.add(
          fasterReplacement()
              .or(this::disksAndScheme)
              .orElse("use more or smaller drives, or lower durability.goal-nines"));
    }
    if (!steps.contains(REBALANCE) && gainsByRebalancing()) {
      steps.add(REBALANCE);
    }
    if (needsKeyBackup()) {
      steps.add("copy the root key with 'ninebark keys root backup FILE'");
    }
    if (needsIndexCopies()) {
      steps.add("keep the index on three " + (snapshot.hasAzs() ? "machines" : "drives"));
    }
    return Optional.of(String.join("; also ", steps));
  }

  /** Rebalancing costs nothing, so it is worth a step even if it does not reach the goal. */
  private boolean gainsByRebalancing() {
    var tree = LiveClaims.domains(snapshot, claim.longTerm().kind());
    return tree.hasSharedDrives()
        && loss(snapshot, config, one -> sample(tree, one.scheme()).orElseGet(() -> placed(one)))
            < NOTABLE_SHARE * loss(snapshot, config, this::placed);
  }

  private boolean needsKeyBackup() {
    return !reachesGoal(claim.keyLossPerYear() / NOTABLE_SHARE);
  }

  private boolean needsIndexCopies() {
    return snapshot.indexCopies() < 3 && !reachesGoal(claim.indexLossPerYear() / NOTABLE_SHARE);
  }

  /** Adds the risks of the index and the root key that remain after their own advice. */
  private boolean reachesGoalWith(double lossOfShards) {
    return reachesGoal(
        lossOfShards
            + (needsKeyBackup() ? 0 : claim.keyLossPerYear())
            + (needsIndexCopies() ? 0 : claim.indexLossPerYear()));
  }

  private List<StripeSpread> placed(StripeKind kind) {
    return LiveClaims.spreads(snapshot, kind);
  }

  /** Returns the way to raise the nines that count destroyed AZs; empty if they reach the goal. */
  Optional<String> textForAzLoss() {
    if (claim.ninesWithAzLoss().filter(nines -> nines.value() < claim.goal()).isEmpty()) {
      return Optional.empty();
    }
    if (!FailedDisks.lostAzs(snapshot.map()).isEmpty() && !claim.needsSecondSite()) {
      return Optional.of("add nodes in the place of the lost AZ");
    }
    if (claim.missingShards() > 0) {
      return Optional.empty();
    }
    if (snapshot.map().disks().stream().map(DiskLocation::az).distinct().count() < 3
        && claim.olderAzRisk().orElseThrow().spareDrives() < 0) {
      return Optional.of("add machines until there are three AZs");
    }
    if (claim.isBelowGoal() && snapshot.map().domains().hasSharedDrives()) {
      // A spare shard is no spare drive here, so the advice for the other figure comes first.
      return Optional.empty();
    }
    if (claim.needsSecondSite()) {
      return Optional.of(
          "only a second site can raise it, because most of the risk is the loss of two AZs");
    }
    if (!claim.olderAzRisk().equals(claim.longTerm().withAzLoss())) {
      return Optional.of(waitForReencoding());
    }
    if (claim.olderAzRisk().orElseThrow().spareDrives() > 0) {
      // Below the goal against failing drives, the advice for that figure comes first.
      return claim.isBelowGoal()
          ? Optional.empty()
          : Optional.of("a second site or a faster rebuild raises it");
    }
    return Optional.of(
        snapshot.map().keepsSpare()
            ? "some data cannot survive an AZ and one more disk: add disks to the smallest AZ, or run 'ninebark disk rebalance start'"
            : "with 'durability.survives-az-and-disk: true', data survives an AZ and one more disk; set it, and 'ninebark disk codes' shows the space that this takes");
  }

  private String waitForReencoding() {
    return claim.earlier().stream()
        .map(encoding -> encoding.kind().scheme().toString())
        .sorted()
        .collect(
            Collectors.joining(" or ", "wait until the data that is still in ", " is re-encoded"));
  }

  private Optional<String> fasterReplacement() {
    return REPLACEMENT_TIMES.stream()
        .filter(
            time -> reachesGoalWith(loss(snapshot, config.withReplacementTime(time), this::placed)))
        .findFirst()
        .map(time ->
            "keep a spare drive, replace a failed one within %s, and set durability.replacement-time to that"
                .formatted(Amounts.span(time)));
  }

  /** Returns the fewest additional disks, and the cheapest scheme if another is needed. */
  private Optional<String> disksAndScheme() {
    var kind = claim.longTerm().kind();
    for (int added = 0; added <= MAX_ADDED_DISKS; added++) {
      var grown = snapshot.with(snapshot.rebuilds().holding(kind).plus(added));
      var add =
          "add "
              + Amounts.count(added, "drive")
              + (snapshot.hasAzs() ? " to the machines with the fewest" : "");
      var tree = withMoreDrives(LiveClaims.domains(snapshot, kind), added);
      if (reachesGoalWith(
          loss(grown, config, one -> sample(tree, one.scheme()).orElseGet(() -> placed(one))))) {
        return Optional.of(added > 0 ? add : REBALANCE);
      }
      for (var scheme : STRONG_SCHEMES) {
        var other = new StripeKind(scheme, kind.deviceClass(), kind.compression());
        if (fits(scheme, grown.rebuilds())
            && sample(tree, scheme)
                .filter(spreads ->
                    reachesGoalWith(LiveClaims.risks(grown, other, config).loss(scheme, spreads)))
                .isPresent()) {
          return Optional.of(
              "%sset the scheme of the class to %s, with %s of usable space"
                  .formatted(
                      added == 0 ? "" : add + " and ",
                      scheme,
                      Amounts.percent((double) scheme.k() / scheme.n())));
        }
      }
    }
    return Optional.empty();
  }

  /**
   * Returns true if the disks have room for the data in another scheme, and an AZ may still fail.
   */
  private boolean fits(Scheme scheme, Rebuilds grown) {
    var current = claim.longTerm().kind().scheme();
    double growth = (double) (scheme.n() * current.k()) / (scheme.k() * current.n()) - 1;
    return scheme.n() <= grown.disks().size()
        && grown.disks().stream()
            .allMatch(disk -> disk.bytes() * growth <= (double) disk.freeBytes())
        && (survivesAz(scheme) || !survivesAz(current));
  }

  /** Gives each further drive to the node that has the fewest. */
  private static FailureDomains withMoreDrives(FailureDomains tree, int count) {
    var folders = new ArrayList<>(tree.folders());
    var byNode =
        tree.oneFolderPerDrive().stream()
            .collect(
                Collectors.groupingBy(
                    DiskLocation::node, TreeMap::new, Collectors.toCollection(ArrayList::new)));
    for (int number = 0; number < count && !byNode.isEmpty(); number++) {
      var fewest = Collections.min(byNode.values(), Comparator.comparingInt(List::size));
      var like = fewest.getFirst();
      fewest.add(
          new DiskLocation(
              new DiskId(new UUID(-1, number)),
              like.node(),
              like.rack(),
              like.az(),
              like.weight()));
      folders.add(fewest.getLast());
    }
    return tree.with(folders);
  }

  /** Returns the stripes that the placement would create; empty if there are too few disks. */
  private static Optional<List<StripeSpread>> sample(FailureDomains tree, Scheme scheme) {
    if (!tree.hasSharedDrives() && tree.drives().size() >= scheme.n()) {
      // Any drives will do then, which saves a large cluster a hundred placements.
      var weakest =
          tree.drives().stream().sorted(DriveRisks.WEAKEST_FIRST).limit(scheme.n()).toList();
      return Optional.of(List.of(StripeSpread.of(weakest, scheme.m())));
    }
    return Placement.place(tree, scheme, SAMPLE_GROUPS, 0, 0, Placement.Demand.NOTHING)
            instanceof Placement.Result.Placed(var groups, _)
        ? Optional.of(groups.stream().map(group -> StripeSpread.complete(group, tree)).toList())
        : Optional.empty();
  }

  private boolean survivesAz(Scheme scheme) {
    return scheme.n()
        <= scheme.m() * snapshot.map().disks().stream().map(DiskLocation::az).distinct().count();
  }

  private double loss(
      LiveClaims.Snapshot changed,
      DurabilityConfig settings,
      Function<StripeKind, List<StripeSpread>> spreads) {
    ToDoubleFunction<StripeKind> loss =
        kind -> LiveClaims.risks(changed, kind, settings).loss(kind.scheme(), spreads.apply(kind));
    return new FirstYear(
            loss.applyAsDouble(claim.first().kind()),
            loss.applyAsDouble(claim.longTerm().kind()),
            0,
            changed.reencoding().timeInUploadCode())
        .loss();
  }

  private boolean reachesGoal(double lossPerYear) {
    return Nines.ofYearlyLoss(lossPerYear).value() >= claim.goal();
  }
}
