package ninebark.deploy.status;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.metadata.PartitionPlacement;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.units.Amounts;

/**
 * The failures that the contents of the data folders tolerate: the index and the secret files.
 * Shards are useless without them, so they limit what {@link GroupTolerance} promises. Pure.
 */
record DataFolderTolerance(StatusSnapshot snapshot) {
  /** The number of drives that may fail if a data folder is on one of them. */
  private record Limit(int driveCount, String loss, String remedy) {}

  private KeyStatus keys() {
    return snapshot.trouble().keys();
  }

  private String machine(DiskLocation disk) {
    return snapshot.hasLocalDisks() ? ShareReport.SINGLE_SERVER : disk.node();
  }

  private Optional<ShareReport> report(String machine) {
    return Optional.ofNullable(keys().shares().get(machine));
  }

  private Stream<DiskLocation> soundDisks() {
    return snapshot.map().disks().stream()
        .filter(disk -> snapshot.disk(disk.disk()).status().state().isSound());
  }

  private UUID incarnation(DiskLocation disk) {
    return snapshot.disk(disk.disk()).incarnation();
  }

  /** Returns the working disks without verified shares. Other disks have findings of their own. */
  List<DiskLocation> disksWithoutShares() {
    return soundDisks()
        .filter(disk ->
            report(machine(disk))
                .filter(report -> !report.covers(incarnation(disk), keys().versionCount()))
                .isPresent())
        .toList();
  }

  /** Returns the warnings about secret files and shares that are not repaired yet. */
  List<Finding> gaps() {
    var found = new ArrayList<Finding>();
    new TreeMap<>(keys().shares())
        .forEach((machine, report) ->
            report
                .fault()
                .ifPresent(fault ->
                    found.add(
                        FindingText.SECRET_FILE_DAMAGED.with(
                            snapshot.hasLocalDisks() ? "this server" : machine, fault))));
    var lacking = disksWithoutShares();
    if (!lacking.isEmpty()) {
      found.add(
          FindingText.SHARES_MISSING.with(
              Findings.name(lacking.getFirst(), snapshot.hasLocalDisks()),
              lacking.size() == 1
                  ? ""
                  : " and " + Amounts.count(lacking.size() - 1, "other disk")));
    }
    return found;
  }

  /** Returns the number of drives that may fail now, counting shards, index and root key. */
  int remainingRedundancy(GroupTolerance shards) {
    return Math.min(
        shards.remainingDrives(),
        Math.min(usualLimit(), limit().map(Limit::driveCount).orElse(Integer.MAX_VALUE)));
  }

  /** Returns the same number for a store in which all drives and machines work. */
  int usualRedundancy(GroupTolerance shards) {
    return Math.min(shards.usualDrives(), usualLimit());
  }

  /** Returns the most drives that may fail in a healthy store, whatever its codes are. */
  int usualLimit() {
    var ofKey = keyLimit(snapshot.map().activeDomains().folders().stream());
    return Stream.concat(ofKey.stream(), usualIndexLimit().stream())
        .reduce(Integer.MAX_VALUE, Math::min);
  }

  /**
   * A single server makes as many mirrors as its codes need, but a cluster needs a majority of its
   * replicas. A machine that has not reported yet counts as being like the others.
   */
  private Optional<Integer> usualIndexLimit() {
    if (keys().shares().keySet().stream().noneMatch(this::failsWithDrive)) {
      return Optional.empty();
    }
    Predicate<Replicas.Replica> isExposed =
        one ->
            failsWithDrive(one.name()) || report(one.name()).equals(Optional.of(ShareReport.NONE));
    return switch (snapshot.replicas()) {
      case Replicas.Single _ -> Optional.empty();
      case Replicas.Reported reported ->
          reported
              .groups(snapshot.trouble().partitions())
              .map(Replicas.Reported::all)
              .filter(all -> all.stream().filter(isExposed).count() > minority(all.size()))
              .map(all -> minority(all.size()))
              .min(Comparator.naturalOrder());
      case Replicas.Unavailable _ ->
          Optional.of(minority(PartitionPlacement.replicaCount(keys().shares().size())));
    };
  }

  /** Returns how many machines or AZs may fail in a healthy cluster before its index stops. */
  int indexSurvives(Function<Replicas.Replica, String> domain) {
    return switch (snapshot.replicas()) {
      case Replicas.Single _ -> Integer.MAX_VALUE;
      case Replicas.Reported reported ->
          reported
              .groups(snapshot.trouble().partitions())
              .mapToInt(group -> group.survived(domain))
              .min()
              .orElseThrow();
      // The voters are unknown, so this is what any index in so many AZs survives.
      case Replicas.Unavailable _ ->
          Math.min(1, minority(snapshot.member().map(own -> own.indexAzs().size()).orElse(1)));
    };
  }

  private static int minority(int replicaCount) {
    return (replicaCount - 1) / 2;
  }

  /** Returns the explanation if fewer disks may fail than the shards alone would allow. */
  Optional<Finding> explanation(Map<StripeKind, GroupTolerance> kinds) {
    int ofShards =
        snapshot.classes().stream()
            .filter(one -> one.refusal().isEmpty())
            .mapToInt(one ->
                one.kinds().stream()
                    .map(kinds::get)
                    .mapToInt(GroupTolerance::remainingDrives)
                    .min()
                    .orElseThrow())
            .max()
            .orElse(0);
    return limit()
        .filter(limit -> ofShards > limit.driveCount)
        .map(limit ->
            limit.driveCount == 0 && snapshot.hasLocalDisks()
                ? FindingText.DATA_FOLDER_NEEDED.with(limit.loss)
                : FindingText.DATA_FOLDER_LIMITS.with(
                    Amounts.count(limit.driveCount + 1, "drive"), limit.loss, limit.remedy));
  }

  /**
   * Returns a note if a failure that loses no data could keep a single server from starting, which
   * needs more than half of its drives. A separate drive of the data folder counts as one of them.
   */
  Optional<Finding> manualRecovery(Collection<GroupTolerance> kinds) {
    if (report(ShareReport.SINGLE_SERVER).filter(ShareReport::hasDrives).isEmpty()) {
      return Optional.empty();
    }
    var tree = snapshot.map().domains();
    long soundCount = soundDisks().map(tree::driveName).distinct().count();
    long fatalCount =
        hasDataOnDisk(ShareReport.SINGLE_SERVER)
            ? Math.max(1, soundCount - tree.drives().size() / 2)
            : Math.ceilDiv(soundCount + 1, 2);
    return Optional.of(FindingText.START_NEEDS_RECOVERY.with(Amounts.count(fatalCount, "drive")))
        .filter(_ -> kinds.stream().anyMatch(one -> remainingRedundancy(one) >= fatalCount));
  }

  private Optional<Limit> limit() {
    var index =
        indexLimit()
            .map(count ->
                new Limit(
                    count,
                    "the newest changes of the index",
                    "no action is needed; to let more disks fail, keep the data folder on a drive of its own"));
    var key =
        keyLimit(neededShares().stream().flatMap(this::holders))
            .map(count -> new Limit(count, "the root key", "ninebark keys root backup FILE"));
    return Stream.concat(key.stream(), index.stream())
        .min(Comparator.comparingInt(Limit::driveCount));
  }

  private boolean hasDataOnDisk(String machine) {
    return report(machine).flatMap(ShareReport::dataDrive).isPresent();
  }

  private Optional<Integer> indexLimit() {
    return switch (snapshot.replicas()) {
      case Replicas.Single(var mirrors) ->
          hasDataOnDisk(ShareReport.SINGLE_SERVER)
              ? Optional.of(
                  (int) soundDisks().filter(disk -> mirrors.disks().contains(disk.disk())).count())
              : Optional.empty();
      case Replicas.Reported reported ->
          reported
              .groups(snapshot.trouble().partitions())
              .filter(group ->
                  group.all().stream()
                          .filter(one -> one.isOnline() && failsWithDrive(one.name()))
                          .count()
                      > spareReplicas(group))
              .map(DataFolderTolerance::spareReplicas)
              .min(Comparator.naturalOrder());
      case Replicas.Unavailable _ ->
          Optional.of(0)
              .filter(_ -> keys().shares().keySet().stream().anyMatch(this::failsWithDrive));
    };
  }

  static int spareReplicas(Replicas.Reported group) {
    int onlineCount = (int) group.all().stream().filter(Replicas.Replica::isOnline).count();
    return Math.max(0, onlineCount - group.all().size() / 2 - 1);
  }

  /**
   * Returns true if a member's data folder is on one of its drives, which may be its only drive.
   */
  private boolean failsWithDrive(String machine) {
    return hasDataOnDisk(machine)
        || (report(machine).filter(report -> !report.hasDrives()).isPresent()
            && snapshot.map().domains().drives().stream()
                    .filter(drive -> drive.folders().getFirst().node().equals(machine))
                    .count()
                == 1);
  }

  /** Each member of a cluster has the whole key, so only a single server depends on its shares. */
  private Optional<ShareReport> neededShares() {
    return report(ShareReport.SINGLE_SERVER)
        .filter(report -> report.threshold() > 0 && !keys().hasBackup());
  }

  private Stream<DiskLocation> holders(ShareReport report) {
    return soundDisks().filter(disk -> report.holders().containsKey(incarnation(disk)));
  }

  private Optional<Integer> keyLimit(Stream<DiskLocation> holders) {
    return neededShares()
        .flatMap(report -> report.dataDrive().map(drive -> keyLimit(report, drive, holders)));
  }

  /** In the worst case, the data folder fails first, and then the drives with the most shares. */
  private int keyLimit(ShareReport report, String dataDrive, Stream<DiskLocation> holders) {
    var tree = snapshot.map().domains();
    var byDrive =
        holders
            .map(disk -> report.holders().getOrDefault(incarnation(disk), tree.driveName(disk)))
            .filter(drive -> !drive.equals(dataDrive))
            .collect(Collectors.groupingBy(drive -> drive, Collectors.counting()));
    var largestFirst = byDrive.values().stream().sorted(Comparator.reverseOrder()).toList();
    long left = largestFirst.stream().mapToLong(Long::longValue).sum();
    int survivedCount = 0;
    while (left >= report.threshold()) {
      left -= largestFirst.get(survivedCount++);
    }
    return survivedCount;
  }

  /** Returns the reason why the drive of a disk must not be taken out yet. */
  Optional<String> obstacleToRelease(DiskId id) {
    var disk = soundDisks().filter(one -> one.disk().equals(id)).findFirst();
    if (disk.isEmpty()) {
      return Optional.empty();
    }
    if (snapshot.replicas() instanceof Replicas.Single(var mirrors)
        && mirrors.missingCount() > 0
        && mirrors.disks().contains(id)) {
      return Optional.of(
          "the index needs its mirror on this disk until the other mirror is complete");
    }
    var machine = machine(disk.get());
    var own =
        report(machine).filter(report -> report.holders().containsKey(incarnation(disk.get())));
    boolean isNeeded =
        own.isPresent()
            && (own.get().fault().isPresent()
                || disksWithoutShares().stream().anyMatch(other -> machine(other).equals(machine))
                || neededShares()
                    .filter(report -> holders(report).count() <= report.threshold())
                    .isPresent());
    return isNeeded
        ? Optional.of(
            "the keys need their shares on this disk until the other disks have theirs; see 'ninebark status'")
        : Optional.empty();
  }
}
