package ninebark.deploy.durability;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import ninebark.deploy.status.ShareReport;
import ninebark.erasure.Scheme;
import ninebark.erasure.durability.AzLayout;
import ninebark.erasure.durability.AzLoss;
import ninebark.erasure.durability.Claim;
import ninebark.erasure.durability.ExactChain;
import ninebark.erasure.durability.FailureRate;
import ninebark.erasure.durability.FirstYear;
import ninebark.erasure.durability.Fleet;
import ninebark.erasure.durability.JulianYear;
import ninebark.erasure.durability.LatentCorruption;
import ninebark.erasure.durability.Nines;
import ninebark.erasure.durability.Redundancy;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.gateway.s3.backend.StorageClasses.StorageClass;
import ninebark.scrubber.state.FailureStatistics;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.FailureDomains;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.placement.ShardVerification;
import ninebark.storagenode.placement.StripeSpread;
import ninebark.storagenode.planner.DurabilityConfig;
import ninebark.storagenode.planner.MissingTime;
import ninebark.storagenode.planner.RebuildRate;
import ninebark.storagenode.planner.SchemeChoice;

/**
 * Calculates the durability of each storage class from the failure statistics of the cluster. They
 * are combined with assumptions, which have less weight the longer the cluster runs. Pure.
 */
final class LiveClaims {

  /** Weight of the assumed disk failures: after as many measured years, both count the same. */
  static final double ASSUMED_DISK_YEARS = 100;

  /** Weight of the assumed corruptions. */
  static final double ASSUMED_SHARD_YEARS = 1e5;

  /** Rate at which one AZ is destroyed with all its disks. No store can measure it. */
  static final double ASSUMED_AZ_LOSSES_PER_YEAR = 1e-4;

  /** Time until new nodes are in the place of a destroyed AZ, and its rebuild begins. */
  static final Duration ASSUMED_AZ_REPLACEMENT = Duration.ofDays(7);

  /**
   * The current state of the cluster.
   *
   * @param grace the time from the failure of a drive until it counts as failed
   * @param scrubInterval the time within which all data is read
   * @param waitingByRemainingRedundancy stripes that wait for repair, by how many more disks they
   *     can lose
   * @param isAbsent returns true if a disk cannot be read, or has lost the data that the map
   *     expects
   * @param indexCopies disks that hold the index; 0 to leave out its loss
   * @param snapshotInterval the time between snapshots of the index, from which a lost index is
   *     recovered
   * @param hasAzs false if all disks are in one machine
   * @param keyHolders the reports of the machines that have the root key; none if it has a backup
   */
  record Snapshot(
      ClusterMap map,
      FailureStatistics statistics,
      Rebuilds rebuilds,
      Duration grace,
      Duration scrubInterval,
      Map<Integer, Integer> waitingByRemainingRedundancy,
      Predicate<DiskId> isAbsent,
      int indexCopies,
      Duration snapshotInterval,
      boolean hasAzs,
      Reencoding reencoding,
      List<ShareReport> keyHolders) {

    Snapshot whenFull() {
      return with(rebuilds.whenFull());
    }

    Snapshot with(Rebuilds other) {
      return new Snapshot(
          map,
          statistics,
          other,
          grace,
          scrubInterval,
          waitingByRemainingRedundancy,
          isAbsent,
          indexCopies,
          snapshotInterval,
          hasAzs,
          reencoding,
          keyHolders);
    }
  }

  /**
   * The progress of re-encoding, which decides the codes that data really has.
   *
   * @param timeInUploadCode the time from an upload until its data is re-encoded
   * @param earlierSchemes schemes that still hold data, although no storage class uses them any
   *     more
   */
  record Reencoding(Duration timeInUploadCode, Set<Scheme> earlierSchemes) {
    static final Reencoding ON_TIME = new Reencoding(FirstYear.FIRST_DAY, Set.of());
  }

  /**
   * The loss of a stripe per year if AZs can be destroyed too.
   *
   * @param throughTwoAzs the part of it in which a second AZ is destroyed before the first is
   *     rebuilt
   * @param spareDrives the drives that may be lost in addition to any AZ; negative if an AZ is
   *     fatal
   */
  record AzRisk(double lossPerYear, double throughTwoAzs, int spareDrives) {}

  /**
   * The durability of one encoding.
   *
   * @param claim the claim for complete stripes. If they share drives, it is a cautious
   *     approximation by a code with one shard on each drive, for the explanation and the lab
   * @param completeLoss the loss of a complete stripe per year in the weakest group
   * @param lossPerYear the loss of a stripe per year with the redundancy of the weakest one now
   * @param missingShards the shards that the weakest stripe may miss
   * @param withAzLoss the risk of the weakest stripe now; empty if the layout is unknown
   */
  record Encoding(
      StripeKind kind,
      MissingTime missingTime,
      Claim claim,
      double completeLoss,
      double lossPerYear,
      int missingShards,
      Optional<AzRisk> withAzLoss,
      int groupCount) {}

  /**
   * The durability of a storage class.
   *
   * @param first the encoding of uploads
   * @param longTerm the encoding of data that is older than a day
   * @param earlier the encodings that older data of any class may still have
   * @param indexLossPerYear the probability that an object is lost with the index
   * @param keyLossPerYear the rate at which the root key is lost, and all data with it
   * @param goal the nines that the configuration demands; 0 if the owner has chosen the parity
   *     instead
   */
  record ClassClaim(
      String name,
      Encoding first,
      Encoding longTerm,
      List<Encoding> earlier,
      double indexLossPerYear,
      double keyLossPerYear,
      double goal,
      Duration timeInUploadCode) {
    /**
     * Returns the durability in the first year of an object of one stripe, with the redundancy of
     * the weakest one now.
     */
    Nines nines() {
      return Nines.ofYearlyLoss(lossPerYear());
    }

    double lossPerYear() {
      return year(first.lossPerYear, weakestOlder().lossPerYear).loss();
    }

    /** Returns the encoding in which data that is older than a day is most at risk. */
    Encoding weakestOlder() {
      return older().max(Comparator.comparingDouble(Encoding::lossPerYear)).orElseThrow();
    }

    private Stream<Encoding> older() {
      return Stream.concat(Stream.of(longTerm), earlier.stream());
    }

    /** Returns the same nines if AZs can be destroyed too. */
    Optional<Nines> ninesWithAzLoss() {
      return first.withAzLoss.flatMap(
          one -> olderAzRisk().map(other -> year(one.lossPerYear, other.lossPerYear).nines()));
    }

    /** Returns the highest risk of data that is older than a day. */
    Optional<AzRisk> olderAzRisk() {
      return older()
          .flatMap(encoding -> encoding.withAzLoss.stream())
          .max(Comparator.comparingDouble(AzRisk::lossPerYear));
    }

    /**
     * Returns true if the loss of two AZs keeps the class from its goal, so more parity is useless.
     */
    boolean needsSecondSite() {
      return ninesWithAzLoss().filter(nines -> nines.value() < goal).isPresent()
          && olderAzRisk()
              .filter(risk ->
                  risk.throughTwoAzs > (risk.lossPerYear + indexLossPerYear + keyLossPerYear) / 2)
              .isPresent();
    }

    int missingShards() {
      return Math.max(first.missingShards, longTerm.missingShards);
    }

    boolean isBelowGoal() {
      return nines().value() < goal;
    }

    /** Returns the first year of an object that misses no shard. */
    FirstYear complete() {
      return year(first.completeLoss, longTerm.completeLoss);
    }

    private FirstYear year(double uploadLoss, double longTermLoss) {
      return new FirstYear(
          uploadLoss, longTermLoss, indexLossPerYear + keyLossPerYear, timeInUploadCode);
    }
  }

  record BucketSize(String name, long objectCount, long bytes) {
    long maxStripes(long stripeBytes) {
      return objectCount + bytes / stripeBytes;
    }
  }

  /**
   * The bucket most likely to lose an object within a year, with an upper limit of its stripes.
   *
   * @param lossesPerYear how often it loses any data
   * @param stripesPerLoss an upper limit of how much it then loses on average
   */
  record WorstBucket(String name, long maxStripes, double lossesPerYear, double stripesPerLoss) {
    Nines nines() {
      return Nines.ofYearlyLoss(lossesPerYear);
    }
  }

  private LiveClaims() {}

  /** The statistics count folders, but the folders of one drive are only one observation. */
  static FailureRate diskRate(Snapshot snapshot, DurabilityConfig config) {
    var statistics = snapshot.statistics;
    var tree = snapshot.map.domains();
    double drivesPerFolder = (double) tree.drives().size() / Math.max(1, tree.folders().size());
    double years = drivesPerFolder * years(statistics.diskMillis());
    // The assumptions count as if they were measured: a few days without failures prove little.
    double assumed = config.assumedAfrPercent() / 100 * ASSUMED_DISK_YEARS;
    return FailureRate.perYear(
        (drivesPerFolder * statistics.failedDiskCount() + assumed) / (years + ASSUMED_DISK_YEARS));
  }

  static FailureRate damageRate(FailureStatistics statistics) {
    double years = years(statistics.shardMillis());
    double assumed = SchemeChoice.ASSUMED_CORRUPTIONS_PER_SHARD_YEAR * ASSUMED_SHARD_YEARS;
    return FailureRate.perYear(
        (statistics.damageCount() + assumed) / (years + ASSUMED_SHARD_YEARS));
  }

  /** Returns the time from the failure of a disk to the end of its rebuild. */
  private static MissingTime missingTime(
      Snapshot snapshot, StripeKind kind, DurabilityConfig config) {
    // Short outages, such as reboots, do not show that new drives arrive sooner.
    var replacement =
        longer(config.replacementTime(), snapshot.statistics.meanDowntime().minus(snapshot.grace));
    return snapshot
        .rebuilds
        .holding(kind)
        .missingTime(
            kind.scheme(), rebuildRate(snapshot, kind, config), snapshot.grace, replacement);
  }

  /** Returns the model of the disks that hold stripes of a kind; empty for a single server. */
  private static Optional<RebuildRate> rebuildRate(
      Snapshot snapshot, StripeKind kind, DurabilityConfig config) {
    var disks = domains(snapshot, kind).oneFolderPerDrive();
    return snapshot.hasAzs && !disks.isEmpty()
        ? Optional.of(RebuildRate.of(snapshot.rebuilds.holding(kind).slowestKind(), disks, config))
        : Optional.empty();
  }

  /** Returns the tree of the disks that can hold stripes of a kind. */
  static FailureDomains domains(Snapshot snapshot, StripeKind kind) {
    return snapshot
        .map
        .activeDomains()
        .only(disk ->
            !snapshot.map.failed().contains(disk.disk())
                && (kind.deviceClass().isEmpty() || disk.deviceClass().equals(kind.deviceClass())));
  }

  static DriveRisks risks(Snapshot snapshot, StripeKind kind, DurabilityConfig config) {
    var time = missingTime(snapshot, kind, config);
    return new DriveRisks(
        diskRate(snapshot, config),
        time.total(),
        time.detection()
            .plus(longer(time.replacement(), config.replacementTime()))
            .plus(time.rebuild()),
        new LatentCorruption(
            damageRate(snapshot.statistics),
            snapshot.scrubInterval,
            longer(snapshot.statistics.meanRepair(), Duration.ofMinutes(1))));
  }

  /** Returns the complete stripes of the groups of a kind. */
  static List<StripeSpread> spreads(Snapshot snapshot, StripeKind kind) {
    return snapshot.map.groups(kind).stream()
        .map(group -> StripeSpread.complete(group, snapshot.map.domains()))
        .toList();
  }

  private static double indexLoss(Snapshot snapshot, StripeKind kind, DurabilityConfig config) {
    return snapshot.indexCopies == 0
        ? 0
        : FirstYear.indexLoss(
            risks(snapshot, kind, config)
                .ofWeakestDrive(snapshot.map.domains())
                .assumptions(Redundancy.rs(1, 0)),
            snapshot.indexCopies,
            snapshot.snapshotInterval);
  }

  private static Duration longer(Duration one, Duration other) {
    return one.compareTo(other) > 0 ? one : other;
  }

  private static double years(long millis) {
    return JulianYear.yearsIn(Duration.ofMillis(millis));
  }

  /** Returns the claims in the order of the class names. */
  static List<ClassClaim> of(Snapshot snapshot, StorageClasses classes, DurabilityConfig config) {

    Map<StripeKind, Encoding> encodings = new HashMap<>();
    var earlier =
        snapshot.reencoding.earlierSchemes.stream()
            .map(scheme -> encoding(snapshot, StripeKind.of(scheme), config))
            .toList();
    Map<StripeKind, Double> indexLosses = new HashMap<>();
    Map<StripeKind, Double> keyLosses = new HashMap<>();
    List<ClassClaim> claims = new ArrayList<>();
    for (var entry : new TreeMap<>(classes.byName()).entrySet()) {
      if (!classes.remote().isRemote(entry.getKey())
          && entry.getValue() instanceof StorageClass.Available(var kind, var longTerm, _)) {
        claims.add(
            new ClassClaim(
                entry.getKey(),
                encodings.computeIfAbsent(
                    kind.withoutCompression(), one -> encoding(snapshot, one, config)),
                encodings.computeIfAbsent(
                    longTerm.withoutCompression(), one -> encoding(snapshot, one, config)),
                earlier,
                indexLosses.computeIfAbsent(
                    longTerm.withoutCompression(), one -> indexLoss(snapshot, one, config)),
                keyLosses.computeIfAbsent(
                    longTerm.withoutCompression(),
                    one ->
                        risks(snapshot, one, config)
                            .keyLoss(snapshot.keyHolders, snapshot.map.activeDomains())),
                snapshot.map.chosenParity(entry.getKey()).isPresent()
                    ? 0
                    : config.goal(entry.getKey()),
                snapshot.reencoding.timeInUploadCode));
      }
    }
    return claims;
  }

  private static Encoding encoding(Snapshot snapshot, StripeKind kind, DurabilityConfig config) {
    var groups = snapshot.map.groups(kind);
    var scheme = kind.scheme();
    var risks = risks(snapshot, kind, config);
    var complete = spreads(snapshot, kind);
    var present =
        groups.stream()
            .flatMap(group ->
                StripeSpread.weakest(group, snapshot.map.domains(), snapshot.isAbsent).stream())
            .toList();
    int redundancy =
        groups.stream()
            .mapToInt(group -> ShardVerification.remainingRedundancy(group, snapshot.isAbsent))
            .min()
            .orElse(scheme.m());
    // The weakest stripe counts as if it stayed in its current state for a year.
    double loss =
        risks.loss(
            scheme,
            Stream.concat(
                    present.stream(),
                    StripeSpread.retiring(snapshot.map, snapshot.isAbsent).stream())
                .toList());
    return new Encoding(
        kind,
        missingTime(snapshot, kind, config),
        claim(snapshot, kind, complete, risks),
        risks.loss(scheme, complete),
        loss,
        scheme.m() - redundancy,
        azRisk(snapshot, kind, present, config)
            .map(risk ->
                new AzRisk(Math.max(loss, risk.lossPerYear), risk.throughTwoAzs, risk.spareDrives)),
        groups.size());
  }

  private static Claim claim(
      Snapshot snapshot, StripeKind kind, List<StripeSpread> complete, DriveRisks risks) {
    var groups = snapshot.map.groups(kind);
    var fleet = new Fleet(1, 1, Math.max(1, groups.size()));
    if (!risks.areApart(complete)) {
      return Claim.of(risks.overDrives(complete).withFleet(fleet), new ExactChain());
    }
    var scheme = kind.scheme();
    var redundancy = Redundancy.rs(scheme.k(), scheme.m());
    var assumptions = risks.assumptions(redundancy).withFleet(fleet);
    var layout =
        snapshot.hasAzs ? weakest(redundancy, groups, snapshot.map) : Optional.<AzLayout>empty();
    return Claim.of(layout.map(assumptions::withLayout).orElse(assumptions), new ExactChain());
  }

  /**
   * Returns the risk of the weakest group with the loss of AZs, from the shards that it has now. It
   * is a figure of its own, because disk failures are measured and AZ losses are only assumed.
   */
  private static Optional<AzRisk> azRisk(
      Snapshot snapshot, StripeKind kind, List<StripeSpread> present, DurabilityConfig config) {
    var rate = rebuildRate(snapshot, kind, config);
    if (rate.isEmpty()) {
      return Optional.empty();
    }
    // A drive that fails while an AZ is missing makes all its stripes urgent at once.
    var loss =
        new AzLoss(
            FailureRate.perYear(ASSUMED_AZ_LOSSES_PER_YEAR),
            ASSUMED_AZ_REPLACEMENT.plus(
                snapshot.rebuilds.holding(kind).ofAz(kind.scheme(), rate.get())),
            missingTime(snapshot, kind, config).total(),
            AzLoss.RepairPriority.LEAST_REMAINING_REDUNDANCY_FIRST);
    var risks = risks(snapshot, kind, config);
    if (!snapshot.map.domains().isSingleServer() && !risks.areApart(present)) {
      return risks.withAzLoss(present, loss);
    }
    return snapshot.map.groups(kind).stream()
        .map(group -> shardsPerAz(snapshot.map, presentDisks(group, snapshot.isAbsent)))
        .distinct()
        .map(perAz -> azRisk(kind, perAz, loss, risks))
        .max(Comparator.comparingDouble(AzRisk::lossPerYear));
  }

  private static AzRisk azRisk(
      StripeKind kind, List<Integer> perAz, AzLoss loss, DriveRisks risks) {
    int parity = perAz.stream().mapToInt(Integer::intValue).sum() - kind.scheme().k();
    if (parity < 0) {
      return new AzRisk(Double.POSITIVE_INFINITY, 0, parity);
    }
    var left = Redundancy.rs(kind.scheme().k(), parity);
    var layout = AzLayout.of(left, perAz);
    var assumptions = risks.assumptions(left).withAzLoss(layout, loss);
    return new AzRisk(
        Claim.of(assumptions, new ExactChain()).lossPerStripeYear(),
        loss.twoAzsPerYear(layout),
        layout.remainingRedundancyWithoutWorst());
  }

  /** Returns the disks of the positions whose shards are known to exist. */
  private static List<DiskId> presentDisks(PlacementGroup group, Predicate<DiskId> isAbsent) {
    var present = new ArrayList<DiskId>();
    for (int shard = 0; shard < group.disks().size(); shard++) {
      if (!group.missing().unverified().containsKey(shard)
          && group.disksOf(shard).stream().noneMatch(isAbsent)) {
        present.add(group.disks().get(shard));
      }
    }
    return present;
  }

  /** Returns the number of the disks in each AZ that has some, the largest first. */
  private static List<Integer> shardsPerAz(ClusterMap map, List<DiskId> disks) {
    Map<String, Integer> perAz = new HashMap<>();
    disks.forEach(disk -> perAz.merge(map.location(disk).orElseThrow().az(), 1, Integer::sum));
    return perAz.values().stream().sorted(Comparator.reverseOrder()).toList();
  }

  /** Returns the layout of the complete group that the loss of one AZ affects most. */
  private static Optional<AzLayout> weakest(
      Redundancy redundancy, List<PlacementGroup> groups, ClusterMap map) {
    int azCount = (int) map.disks().stream().map(DiskLocation::az).distinct().count();
    return groups.stream()
        .map(group -> shardsPerAz(map, group.disks()))
        .max(Comparator.comparingInt(List::getFirst))
        .map(used -> {
          var perAz = new ArrayList<>(used);
          perAz.addAll(Collections.nCopies(azCount - used.size(), 0));
          return AzLayout.of(redundancy, perAz);
        });
  }

  /**
   * Returns the bucket that is most likely to lose an object. All objects count as if they were in
   * the storage class with the fewest nines, because the classes of a bucket are not known.
   */
  static Optional<WorstBucket> worst(
      List<BucketSize> buckets,
      List<ClassClaim> classes,
      long stripeBytes,
      Snapshot snapshot,
      DurabilityConfig config) {
    var weakest = classes.stream().max(Comparator.comparingDouble(ClassClaim::lossPerYear));
    return buckets.stream()
        .filter(bucket -> bucket.objectCount > 0)
        .max(Comparator.comparingLong(bucket -> bucket.maxStripes(stripeBytes)))
        .flatMap(bucket ->
            weakest.map(
                one -> worst(bucket.name, bucket.maxStripes(stripeBytes), one, snapshot, config)));
  }

  /**
   * Counts the stripes that are lost together once: those on the same drives, and with the index
   * those between two snapshots. The stripes count as written evenly over the year.
   */
  static WorstBucket worst(
      String bucket,
      long maxStripes,
      ClassClaim claim,
      Snapshot snapshot,
      DurabilityConfig config) {
    double stripes = (double) maxStripes;
    var older = claim.weakestOlder();
    double young =
        claim.first.equals(older) ? 0 : Math.min(1, JulianYear.yearsIn(claim.timeInUploadCode));
    var ofUploads = events(snapshot, claim.first.kind, young * stripes, config);
    var ofOlder = events(snapshot, older.kind, (1 - young) * stripes, config);
    double snapshots = Math.max(1, 1 / JulianYear.yearsIn(snapshot.snapshotInterval));
    double ofIndex = claim.indexLossPerYear * Fleet.groupsHolding(stripes, snapshots);
    // One failure can strike all parts, so only the largest is a lower limit of the events.
    double fewest =
        Collections.max(
            List.of(ofUploads.atLeast(), ofOlder.atLeast(), ofIndex, claim.keyLossPerYear));
    double perLoss = stripes * claim.lossPerYear() / fewest;
    // A stripe that is unreadable now has an infinite rate, and no ratio.
    return new WorstBucket(
        bucket,
        maxStripes,
        ofUploads.atMost() + ofOlder.atMost() + ofIndex + claim.keyLossPerYear,
        perLoss < stripes ? perLoss : stripes);
  }

  private static DriveRisks.Events events(
      Snapshot snapshot, StripeKind kind, double stripes, DurabilityConfig config) {
    var weakest =
        snapshot.map.groups(kind).stream()
            .map(group ->
                Collections.min(
                    StripeSpread.weakest(group, snapshot.map.domains(), snapshot.isAbsent),
                    Comparator.comparingInt(StripeSpread::survivedDrives)
                        .thenComparingInt(StripeSpread::spareShards)))
            .toList();
    return risks(snapshot, kind, config).events(weakest, stripes);
  }
}
