package ninebark.deploy.status;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import ninebark.gateway.events.feed.ChangeSender;
import ninebark.gateway.remote.replication.SiteStatus;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.lifecycle.backup.BackupStatus;
import ninebark.lifecycle.tier.TierStatus;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.PartitionUse;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.quota.QuotaUse;
import ninebark.metadata.time.Timekeeper;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.DriveErrors;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.file.Hardware;
import ninebark.storagenode.placement.FailedDisks;
import ninebark.storagenode.placement.FaultTolerance;
import ninebark.storagenode.text.Phrase;
import ninebark.storagenode.units.Amounts;

/** Derives from a snapshot what an operator should know, and the command that helps. Pure. */
final class Findings {
  /**
   * A disk this full is reported before it refuses writes. A store is planned to be 90 % full, and
   * ext4 is full at 95 %.
   */
  private static final int ALMOST_FULL_PERCENT = 93;

  /** A quota that is used more than this is reported before writes are refused. */
  private static final double ALMOST_FULL_QUOTA = 0.9;

  /** Tools that renew certificates do so weeks before, so this means that a renewal has failed. */
  private static final Duration CERTIFICATE_WARNING = Duration.ofDays(14);

  /** A shorter gap in the store's time is a restart, and needs no note. */
  private static final Duration GAP_NOTE = Duration.ofMinutes(15);

  /** A shorter gap may be a weekend without power, and closes by itself within a month. */
  private static final Duration GAP_WARNING = Duration.ofDays(3);

  /** A worker fails for a short time whenever a disk or the index is unavailable. */
  private static final Duration WORKER_FAILING = Duration.ofMinutes(10);

  /** As long as the alert for a failed command fires. */
  private static final Duration COMMAND_WARNING = Duration.ofHours(1);

  private static final Duration OUTVOTED_WARNING = Duration.ofDays(1);

  /** A replica repeats an undecided divergence three times a minute, for as long as it lasts. */
  private static final Duration UNDECIDED_WARNING = Duration.ofMinutes(5);

  private static final int SHOWN_BUCKETS = 5;
  private static final int SHOWN_KEYS = 5;

  /** In a larger store, other disks can take over the data of an offline one. */
  private static final int SMALL_STORE_DISKS = 64;

  private final StatusSnapshot snapshot;
  private final Map<StripeKind, GroupTolerance> kinds;
  private final NodeFindings nodes;
  private final List<Finding> found = new ArrayList<>();

  private Findings(StatusSnapshot snapshot, Map<StripeKind, GroupTolerance> kinds) {
    this.snapshot = snapshot;
    this.kinds = kinds;
    nodes = new NodeFindings(snapshot);
  }

  static List<Finding> of(StatusSnapshot snapshot, Map<StripeKind, GroupTolerance> kinds) {
    var all = new Findings(snapshot, kinds);
    // Causes stand before their consequences; the sort keeps that order within a level.
    all.found.addAll(snapshot.links().findings());
    all.found.addAll(snapshot.folders().findings());
    all.index();
    all.found.addAll(all.nodes.outages());
    snapshot.map().disks().stream().filter(disk -> !all.nodes.isDown(disk)).forEach(all::disk);
    snapshot.map().disks().forEach(all::errors);
    all.firstFolder();
    all.unusableSpace();
    all.restorations();
    all.recovery();
    all.trouble();
    all.failedCommands();
    all.divergences();
    all.partitions();
    all.quotas();
    all.keys();
    all.migrating();
    kinds.values().forEach(all::redundancy);
    all.found.addAll(snapshot.dataFolders().gaps());
    snapshot.dataFolders().explanation(kinds).ifPresent(all.found::add);
    snapshot.dataFolders().manualRecovery(kinds.values()).ifPresent(all.found::add);
    if (!snapshot.hasLocalDisks()) {
      all.azFailures();
      all.drivesOfSeveralMachines();
      all.nodes.lackOfRoom().ifPresent(all.found::add);
    }
    all.repair();
    all.durability();
    all.lateWork();
    all.backlogs();
    all.workers();
    all.found.sort(Comparator.comparing(Finding::level).reversed());
    return all.found.stream().distinct().toList();
  }

  private void report(FindingText text, Object... values) {
    found.add(text.with(values));
  }

  /** Finds members on one host, whose common drive the failure domains count once for each. */
  private void drivesOfSeveralMachines() {
    var bySerial = new TreeMap<String, List<DiskLocation>>();
    var failed = snapshot.map().failed();
    var disks =
        snapshot.map().disks().stream().filter(one -> !failed.contains(one.disk())).toList();
    for (var disk : disks) {
      var hardware = Hardware.of(disk.drive());
      // Cloned virtual disks have equal serial numbers, and declared names hold for one machine.
      if (hardware.basis() == Hardware.Basis.DETECTED) {
        for (var serial : hardware.serialNumbers()) {
          bySerial.computeIfAbsent(serial, _ -> new ArrayList<>()).add(disk);
        }
      }
    }
    bySerial.forEach((serial, sharing) -> {
      var machines = sharing.stream().map(DiskLocation::node).distinct().sorted().toList();
      if (machines.size() > 1 && sharing.size() == disks.size()) {
        report(FindingText.CLUSTER_ON_ONE_DRIVE, serial);
      } else if (machines.size() > 1) {
        report(FindingText.DRIVE_OF_SEVERAL_MACHINES, String.join(", ", machines), serial);
      }
    });
  }

  private void unusableSpace() {
    snapshot.classes().stream()
        .filter(one -> one.name().equals(StorageClasses.STANDARD))
        .findFirst()
        .flatMap(one ->
            UnusableSpace.find(
                snapshot.map(),
                one.longTermKind(),
                disk -> snapshot.disk(disk).status().capacityBytes()))
        .ifPresent(found::add);
  }

  private void firstFolder() {
    var retiring = snapshot.map().retiringDisks();
    if (!retiring.isEmpty()) {
      report(
          FindingText.FIRST_FOLDER_DRAINING,
          Amounts.bytes(
              retiring.stream()
                  .mapToLong(place -> snapshot.disk(place.disk()).status().liveBytes())
                  .sum()));
    }
  }

  private void recovery() {
    var recovery = snapshot.trouble().recovery();
    if (!recovery.lostWrites().isEmpty()) {
      report(FindingText.WRITES_LOST, String.join(", ", recovery.lostWrites()));
    }
    recovery
        .hold()
        .filter(_ -> recovery.lostWrites().isEmpty())
        .ifPresent(scope ->
            report(
                FindingText.RESTORE_HOLD,
                scope == RestoreHold.Scope.BUCKETS ? "each restored bucket" : "the store"));
    if (recovery.isBackupMissing() && snapshot.trouble().backup().isEmpty()) {
      report(FindingText.BACKUP_MISSING);
    }
  }

  private void tier(TierStatus tier) {
    tier.phrases().forEach(problem -> report(FindingText.TIER_PROBLEM, tier.name(), problem));
    if (tier.problems().isEmpty()) {
      report(FindingText.TIER_CHECKED, tier.name(), lastCheck(tier.checked()));
    }
  }

  private String lastCheck(Optional<Instant> passed) {
    return passed
        .map(time -> "passed its check " + Amounts.span(time, snapshot.at()) + " ago")
        .orElse("was not checked yet");
  }

  private void backup(BackupStatus backup) {
    backup.problems().forEach(problem -> report(FindingText.BACKUP_PROBLEM, problem.phrase()));
    if (backup.problems().isEmpty()) {
      report(
          FindingText.BACKUP_CHECKED,
          Amounts.span(Duration.ofSeconds(backup.delaySeconds())),
          lastCheck(backup.checked()));
    }
  }

  private void index() {
    switch (snapshot.replicas()) {
      case Replicas.Single(var mirrors) -> {
        // This process responds, so its index does.
        if (mirrors.missingCount() > 0) {
          report(
              FindingText.INDEX_MIRRORS_MISSING,
              Amounts.count(
                  mirrors.missingCount(), "mirror of the index is", "mirrors of the index are"));
        }
        if (!mirrors.isMirrored()) {
          report(FindingText.INDEX_WITHOUT_MIRROR);
        } else if (!mirrors.hasOtherDevices()) {
          report(FindingText.ONE_DRIVE);
        }
      }
      case Replicas.Unavailable(var reason) -> report(FindingText.INDEX_OFFLINE, reason);
      case Replicas.Reported reported -> {
        var partitions = snapshot.trouble().partitions();
        for (var partition : partitions) {
          if (partition.number() == 0) {
            continue;
          }
          if (partition.isDown()) {
            report(FindingText.PARTITION_DOWN, partition.number(), partition.replicas());
            continue;
          }
          for (var silent : reported.silentIn(partition)) {
            report(FindingText.PARTITION_REPLICA_OFFLINE, partition.number(), silent);
          }
          if (!reported.of(partition).hasMajority()) {
            report(
                FindingText.INDEX_OFFLINE,
                "partition %d needs a majority of %s"
                    .formatted(partition.number(), partition.replicas()));
          }
        }
        for (var one : reported.all()) {
          boolean isMachineReported =
              snapshot.nodesOffline().containsKey(one.name())
                  || snapshot.links().explainsSilenceOf(one.name());
          if (!one.isOnline() && !isMachineReported) {
            report(
                FindingText.INDEX_REPLICA_OFFLINE,
                one.name(),
                Amounts.span(one.silence()),
                reported.groups(partitions).anyMatch(Replicas.Reported::isCritical)
                    ? "; if one more fails, the store stops"
                    : "");
          }
        }
      }
    }
    for (var damage : snapshot.work().indexDamage()) {
      report(
          FindingText.INDEX_DAMAGED,
          damage,
          switch (snapshot.replicas()) {
            case Replicas.Single _ ->
                "the server restores the index from a mirror by itself; if this stays, see deploy/docs/operations/RECOVERY.md";
            case Replicas.Reported few when few.all().size() < 3 ->
                "stop all machines, and run 'ninebark recover index --from-replica'; see deploy/docs/operations/RECOVERY.md";
            case Replicas.Reported _, Replicas.Unavailable _ ->
                "wait: this replica is repaired from the others";
          });
    }
  }

  private void disk(DiskLocation place) {
    var status = snapshot.disk(place.disk()).status();
    if (!status.state().isSound() && snapshot.map().failed().contains(place.disk())) {
      failed(place);
    } else if (status.fault().isPresent()) {
      boolean isOffline = status.state() == DiskState.OFFLINE;
      report(
          FindingText.DISK_FAULTY,
          name(place),
          isOffline ? "is offline" : "takes no writes",
          status.faultDescription().orElseThrow(),
          isOffline ? mayFailNow() : "",
          FindingText.remedy(status.fault().get(), selector(place), place.drive().folder()));
    } else {
      switch (status.state()) {
        case OFFLINE ->
            report(
                FindingText.DISK_OFFLINE,
                name(place),
                snapshot.hasLocalDisks() ? "server" : "node",
                selector(place));
        case SUSPECT -> report(FindingText.DISK_WRITE_FAILED, name(place), selector(place));
        case FULL -> report(FindingText.DISK_FULL, name(place));
        case UP ->
            fillPercent(status)
                .filter(percent -> percent >= ALMOST_FULL_PERCENT)
                .ifPresent(percent -> report(FindingText.DISK_ALMOST_FULL, name(place), percent));
      }
    }
  }

  /** Reports the errors of a disk that works. A disk that does not work has another finding. */
  private void errors(DiskLocation place) {
    var status = snapshot.disk(place.disk()).status();
    var errors = status.errors().orElse(DriveErrors.NONE);
    if (errors.equals(DriveErrors.NONE) || !status.state().isSound()) {
      return;
    }
    var counts = errors.description();
    var disk = selector(place);
    switch (errors.trend()) {
      case QUIET -> report(FindingText.DISK_HAD_ERRORS, name(place), counts, disk);
      case RISING -> report(FindingText.DISK_ERRORS_RISE, name(place), counts, disk, disk);
      case FAILING ->
          report(FindingText.DISK_FAILING, name(place), counts, fate(place), disk, disk);
    }
  }

  private String fate(DiskLocation failing) {
    if (!snapshot.map().draining().contains(failing.disk())) {
      return "it stays in use until it is replaced";
    }
    return "its data %s to other disks, and even with a new drive it stays unused until you run 'ninebark disk cancel %s'"
        .formatted(
            snapshot.map().groupsUsing(failing.disk()).isEmpty() ? "has moved" : "is moving",
            selector(failing));
  }

  /** Returns the number of disks that may still fail, for the only warning of a single server. */
  private String mayFailNow() {
    int left =
        kinds.values().stream()
            .mapToInt(snapshot.dataFolders()::remainingRedundancy)
            .min()
            .orElse(0);
    return snapshot.hasLocalDisks() && left > 0
        ? "; " + Amounts.count(left, "more drive") + " may fail without data loss"
        : "";
  }

  /** Returns true if a disk is offline, given up or being restored, and reported for that. */
  private boolean isDiskReported() {
    return !snapshot.restorations().isEmpty()
        || snapshot.map().disks().stream().anyMatch(place -> !snapshot.isReadable(place.disk()));
  }

  /** Returns true if other disks take over the data of those that are offline for long. */
  private boolean isTakenOver() {
    if (snapshot.map().disks().size() > SMALL_STORE_DISKS) {
      return true;
    }
    var offline =
        snapshot.map().disks().stream()
            .map(DiskLocation::disk)
            .filter(disk -> !snapshot.isReadable(disk))
            .toList();
    return FailedDisks.replaceable(snapshot.map(), offline, id -> snapshot.disk(id).status())
        .containsAll(offline);
  }

  /** Returns true if a drained disk is only in groups that re-encoding will empty. */
  private boolean isLeftBehind(DiskId disk) {
    var used =
        snapshot.classes().stream()
            .flatMap(one -> one.kinds().stream())
            .map(StripeKind::scheme)
            .toList();
    return snapshot.map().draining().contains(disk)
        && snapshot.map().groupsUsing(disk).stream()
            .noneMatch(group -> used.contains(group.scheme()));
  }

  private void failed(DiskLocation place) {
    long groups =
        snapshot.map().groupsUsing(place.disk()).stream()
            .filter(group -> group.disks().contains(place.disk()))
            .count();
    if (groups == 0) {
      report(FindingText.DISK_TAKEN_OVER, name(place), selector(place));
    } else if (isLeftBehind(place.disk())) {
      report(FindingText.DISK_GIVEN_UP, name(place));
    } else if (snapshot.hasLocalDisks()) {
      report(FindingText.DISK_FAILED, name(place), mayFailNow(), selector(place));
    } else {
      report(
          FindingText.DISK_OF_NODE_FAILED,
          name(place),
          Amounts.count(groups, "placement group"),
          place.az());
    }
  }

  /** Reports replaced disks, and disks that take over the data of failed ones. */
  private void restorations() {
    var all = snapshot.restorations();
    if (all.isEmpty()) {
      return;
    }
    var places =
        snapshot.map().disks().stream().filter(place -> all.containsKey(place.disk())).toList();
    var left = all.values().stream().map(DiskRestoration::secondsLeft).toList();
    report(
        FindingText.DISKS_RESTORED,
        places.size() == 1
            ? "disk " + name(places.getFirst()) + " is"
            : places.size() + " disks are",
        Amounts.bytes(all.values().stream().mapToLong(DiskRestoration::restoredBytes).sum()),
        Amounts.bytes(all.values().stream().mapToLong(DiskRestoration::expectedBytes).sum()),
        left.contains(Optional.<Long>empty())
            ? ""
            : ", ready in about "
                + Amounts.span(
                    Duration.ofSeconds(
                        left.stream().mapToLong(Optional::orElseThrow).max().orElse(0))));
  }

  private void trouble() {
    var trouble = snapshot.trouble();
    trouble.indexShortage().ifPresent(reason -> report(FindingText.INDEX_FULL, reason));
    trouble
        .requests()
        .ifPresent(failed ->
            report(
                failed.isLasting() ? FindingText.REQUESTS_FAIL : FindingText.REQUESTS_FAILED,
                Amounts.count(failed.count(), "request"),
                failed.cause()));
    trouble.auditFailure().ifPresent(reason -> report(FindingText.AUDIT_FAILS, reason));
    trouble.uncopiedAudit().forEach(reason -> report(FindingText.AUDIT_COPY_FAILS, reason));
    var unsent =
        trouble.unsent().stream()
            .collect(Collectors.partitioningBy(each -> ChangeFeed.isReplication(each.consumer())));
    unsent(unsent.get(false), FindingText.NOTIFICATIONS_FAIL);
    unsent(unsent.get(true), FindingText.REPLICATION_FAILS);
    trouble.backup().ifPresent(this::backup);
    trouble.tiers().forEach(this::tier);
    trouble.sites().forEach(this::site);
    trouble.refused().stream()
        .findFirst()
        .ifPresent(
            first -> report(FindingText.DELIVERY_REFUSED, first, others(trouble.refused().size())));
    clocks(trouble.time());
    trouble
        .certificateExpiry()
        .map(expiry -> Duration.between(snapshot.at(), expiry))
        .filter(left -> left.compareTo(CERTIFICATE_WARNING) < 0)
        .ifPresent(this::certificate);
    if (snapshot.work().lostStripeCount() > 0) {
      report(
          FindingText.OBJECTS_LOST,
          Amounts.count(snapshot.work().lostStripeCount(), "stripe is", "stripes are"));
    }
  }

  private void site(SiteStatus site) {
    var now = snapshot.at();
    var name = (site.direction() == SiteStatus.Direction.OUTGOING ? "to " : "from ") + site.site();
    var verified =
        site.equalAt()
            .map(time -> "the sites were last verified equal " + Amounts.span(time, now) + " ago")
            .orElse("whether the sites are equal is not verified yet");
    if (site.isSilent(now)) {
      var silence = Amounts.span(site.reported().orElseThrow(), now);
      report(FindingText.SOURCE_SILENT, site.site(), silence, verified);
    }
    if (site.missingCount() > 0) {
      var count = Amounts.count(site.missingCount(), "version is", "versions are");
      report(FindingText.SITE_LACKS_VERSIONS, name, count, verified);
    } else if (!site.isSilent(now)) {
      report(
          site.isVerified(now) ? FindingText.SITE_EQUAL : FindingText.SITE_NOT_VERIFIED,
          name,
          verified);
    }
  }

  /** Reports the consumer that fails for longest, and the number of the others. */
  private void unsent(List<ChangeSender.Failure> failures, FindingText text) {
    failures.stream()
        .findFirst()
        .ifPresent(first ->
            report(
                text,
                first.bucket().isEmpty() ? "users and rights" : "bucket " + first.bucket(),
                first.consumer(),
                Amounts.span(Duration.between(first.since(), snapshot.at())),
                first.reason(),
                others(failures.size())));
  }

  private static String others(int failing) {
    return failing == 1 ? "" : "; " + Amounts.count(failing - 1, "other fails", "others fail");
  }

  private void clocks(Timekeeper.State state) {
    state
        .wrongClocks()
        .forEach((machine, error) ->
            report(
                FindingText.CLOCK_DIFFERS,
                machine,
                Amounts.span(error.abs()) + (error.isNegative() ? " behind" : " ahead of"),
                machine));
    var gap = state.time().gap();
    if (state.time().areClocksBehind()) {
      report(FindingText.CLOCKS_BEHIND, Amounts.span(gap.abs()));
    } else if (gap.compareTo(GAP_WARNING) > 0) {
      report(FindingText.CLOCKS_FAR_AHEAD, Amounts.span(gap));
    } else if (gap.compareTo(GAP_NOTE) > 0) {
      report(FindingText.TIME_CATCHES_UP, Amounts.span(gap));
    }
  }

  private void certificate(Duration left) {
    if (left.isPositive()) {
      report(FindingText.CERTIFICATE_EXPIRES, Amounts.span(left));
    } else {
      report(FindingText.CERTIFICATE_EXPIRED);
    }
  }

  private void keys() {
    var keys = snapshot.trouble().keys();
    keys.serviceFault().ifPresent(fault -> report(FindingText.KEY_SERVICE_FAILS, fault));
    if (!keys.isSaved()) {
      report(FindingText.ROOT_KEY_NOT_SAVED);
    }
    var deletions = keys.deletions();
    deletions.stream()
        .limit(SHOWN_KEYS)
        .forEach(deletion -> report(FindingText.KEY_DELETION, deletion));
    if (deletions.size() > SHOWN_KEYS) {
      report(
          FindingText.KEY_DELETION,
          Phrase.of(
              "further",
              "further KMS keys will be destroyed (%d); 'ninebark keys kms list' shows them"
                  .formatted(deletions.size() - SHOWN_KEYS)));
    }
    if (!keys.hasBackup()) {
      boolean isOverdue = keys.isBackupDue() && hasSeveralDrives();
      report(isOverdue ? FindingText.ROOT_KEY_COPY_OVERDUE : FindingText.ROOT_KEY_WITHOUT_COPY);
    }
  }

  private boolean hasSeveralDrives() {
    if (snapshot.hasLocalDisks() && snapshot.replicas() instanceof Replicas.Single single) {
      return single.mirrors().hasOtherDevices();
    }
    return snapshot.map().domains().drives().size() > 1;
  }

  private void migrating() {
    var buckets = snapshot.trouble().migrating();
    if (!buckets.isEmpty()) {
      report(
          FindingText.MIGRATING,
          buckets.size() == 1 ? "a bucket" : buckets.size() + " buckets",
          buckets.stream().limit(SHOWN_BUCKETS).collect(Collectors.joining(", "))
              + (buckets.size() > SHOWN_BUCKETS ? ", ..." : ""));
    }
  }

  private void partitions() {
    for (var partition : snapshot.trouble().partitions()) {
      partition
          .phrase()
          .ifPresent(problem -> report(FindingText.PARTITION_BUSY, partition.number(), problem));
      for (var replica : new TreeSet<>(partition.use().voters().lagging())) {
        report(
            FindingText.INDEX_REPLICA_LAGS,
            replica,
            Amounts.span(PartitionUse.Voters.MAX_LAG),
            partition.number());
      }
    }
  }

  private void quotas() {
    var full =
        snapshot.trouble().quotas().stream()
            .filter(one -> one.usedRatio() > ALMOST_FULL_QUOTA)
            .sorted(Comparator.comparingDouble(QuotaUse::usedRatio).reversed())
            .toList();
    // Each has a finding of its own, so that a quota that stays full hides no other from the
    // alerts.
    int shownCount = Math.min(full.size(), SHOWN_BUCKETS);
    for (int at = 0; at < shownCount; at++) {
      int otherCount = at == shownCount - 1 ? full.size() - shownCount : 0;
      report(
          FindingText.QUOTA_ALMOST_FULL,
          full.get(at).label(),
          Amounts.percent(full.get(at).usedRatio()),
          otherCount == 0
              ? ""
              : "; %s more than 90 %% full"
                  .formatted(Amounts.count(otherCount, "other quota is", "other quotas are")));
    }
  }

  private void redundancy(GroupTolerance one) {
    var classes = names(one.kind());
    int left = snapshot.dataFolders().remainingRedundancy(one);
    int usual = snapshot.dataFolders().usualRedundancy(one);
    if (one.evidentRedundancy() < 0) {
      report(FindingText.OBJECTS_UNREADABLE, classes);
    } else if (one.evidentRedundancy() == 0) {
      report(
          FindingText.NO_REDUNDANCY,
          classes,
          withoutRepair()
              .orElse("bring back the offline disks; missing shards are being repaired"));
    } else if (one.completeCount() < one.groupCount()
        && !(snapshot.hasLocalDisks() && isDiskReported())) {
      int missing = one.kind().scheme().m() - one.remainingRedundancy();
      var remedy =
          withoutRepair()
              .orElse(
                  "wait: missing shards are repaired automatically, or return with their disks");
      if (one.remainingRedundancy() < one.evidentRedundancy()) {
        report(FindingText.REDUNDANCY_UNVERIFIED, remedy);
      } else if (left < usual) {
        report(FindingText.LESS_REDUNDANCY, classes, left, usual, remedy);
      } else {
        report(FindingText.FEWER_SHARDS, classes, Amounts.count(missing, "shard"), remedy);
      }
    } else if (one.remainingDrives() < usual && hasHandoffDisks(one) && !isDiskReported()) {
      // No shard is missing, but a handoff disk may hold a second shard of the same stripe.
      var remedy = "wait: shards that were written during an outage are moving back to their disks";
      report(FindingText.LESS_REDUNDANCY, classes, left, usual, remedy);
    }
    if (!one.acceptsWrites()) {
      report(FindingText.UPLOADS_FAIL, classes, one.kind().scheme().k() + 1);
    }
  }

  private boolean hasHandoffDisks(GroupTolerance one) {
    return snapshot.map().groups(one.kind()).stream()
        .anyMatch(group -> !group.handoffDisks().isEmpty());
  }

  /** Returns the next step if missing shards are not repaired by themselves. */
  private Optional<String> withoutRepair() {
    var map = snapshot.map();
    if (isOnlyLinkBroken()) {
      return Optional.of("repair the broken link");
    }
    var lostAzs = FailedDisks.lostAzs(map);
    if (!snapshot.hasLocalDisks()
        && map.disks().stream()
            .anyMatch(
                disk -> lostAzs.contains(disk.az()) && !map.groupsUsing(disk.disk()).isEmpty())) {
      return Optional.of("add nodes in the place of the failed AZ");
    }
    if (!snapshot.work().waitsForDisks() && isTakenOver()) {
      return Optional.empty();
    }
    return Optional.of(
        (map.disks().stream().anyMatch(nodes::isDown)
                ? "bring back the offline nodes"
                : "bring back or replace the offline disks")
            + ": their data is not repaired elsewhere");
  }

  private boolean isOnlyLinkBroken() {
    return !snapshot.links().broken().isEmpty()
        && snapshot.map().disks().stream().noneMatch(place -> snapshot.isLost(place.disk()));
  }

  private String names(StripeKind kind) {
    var names =
        snapshot.classes().stream()
            .filter(one -> one.kinds().contains(kind) && one.refusal().isEmpty())
            .map(ConfiguredClass::name)
            .toList();
    if (names.isEmpty()) {
      return "an earlier erasure code (" + kind + ")";
    }
    boolean isAll = names.size() > 1 && names.size() == snapshot.classes().size();
    return (isAll ? "all storage classes" : String.join(", ", names)) + " (" + kind + ")";
  }

  /** Reports AZs that a storage class must survive by its configuration, and does not now. */
  private void azFailures() {
    var needed = neededAzs(snapshot, kinds, failure -> !failure.isReadable());
    var fatal = neededAzs(snapshot, kinds, GroupTolerance.AzFailure::isFatal);
    if (!fatal.isEmpty()) {
      report(FindingText.AZ_NEEDED, String.join(" or ", fatal), remedyForNeededAz());
    } else if (!needed.isEmpty()) {
      report(FindingText.AZ_UNVERIFIED, String.join(" or ", needed));
    }
  }

  /** Returns the AZs whose loss would have an effect on objects that should survive an AZ. */
  static Set<String> neededAzs(
      StatusSnapshot snapshot,
      Map<StripeKind, GroupTolerance> kinds,
      Predicate<GroupTolerance.AzFailure> hasEffect) {
    var fatal = new TreeSet<String>();
    for (var one : snapshot.classes()) {
      if (one.survivedAzCount() > 0 && one.refusal().isEmpty()) {
        one.kinds().stream()
            .flatMap(kind -> kinds.get(kind).azs().stream())
            .filter(hasEffect)
            .forEach(failure -> fatal.add(failure.az()));
      }
    }
    return fatal;
  }

  private String remedyForNeededAz() {
    var map = snapshot.map();
    if (FailedDisks.lostAzs(map).stream().anyMatch(az -> FailedDisks.isNeeded(map, az))) {
      return "stop nothing in that AZ, and add nodes in the place of the failed AZ";
    }
    if (snapshot.work().waitsForDisks()) {
      return "stop nothing in that AZ, and bring back the offline disks";
    }
    boolean staysUneven =
        !map.balancing()
            && kinds.keySet().stream()
                .map(map::groups)
                .anyMatch(groups ->
                    !groups.isEmpty()
                        && FaultTolerance.of(groups, map.domains()).spareShards() < 0);
    return staysUneven
        ? "stop nothing in that AZ; add disks to the smallest AZ, or run 'ninebark disk rebalance start'"
        : "wait, and stop nothing in that AZ: the data is repaired and rebalanced automatically";
  }

  private void repair() {
    int open =
        snapshot.work().repair().openByRemainingRedundancy().values().stream()
            .mapToInt(Integer::intValue)
            .sum();
    boolean isReported =
        kinds.values().stream().anyMatch(one -> one.completeCount() < one.groupCount());
    if (open > 0 && !isReported) {
      report(FindingText.SHARDS_MISSING, Amounts.count(open, "stripe misses", "stripes miss"));
    }
    if (nodes.isAzDown() || isOnlyLinkBroken()) {
      // Its own finding says what to do.
      return;
    }
    if (snapshot.work().waitsForDisks()) {
      report(
          FindingText.REPAIR_WAITS,
          snapshot.hasLocalDisks()
              ? "their mounts and cables; if they will not return, run 'ninebark disk fail'"
              : "the network and power; if nodes will not return, run 'ninebark node fail'");
    } else if (snapshot.work().repair().networkEvent()
        && !snapshot.hasLocalDisks()
        && snapshot.map().disks().stream().anyMatch(place -> !snapshot.isReadable(place.disk()))) {
      report(FindingText.REPAIR_SUSPENDED);
    }
  }

  private void durability() {
    var uploads =
        snapshot.classes().stream()
            .filter(one -> one.refusal().isEmpty())
            .map(one -> one.kind().scheme())
            .toList();
    snapshot
        .earlierKindsWithData()
        .map(StripeKind::scheme)
        .filter(scheme -> snapshot.map().isWeakerThanUploads(scheme, uploads))
        .forEach(scheme -> report(FindingText.WEAKER_CODE_IN_USE, scheme));
    snapshot
        .trouble()
        .durability()
        .offer()
        // Re-encoding would wait for an AZ that is offline.
        .filter(_ -> !nodes.isAzDown())
        .ifPresent(offer ->
            report(
                offer.isNeeded() ? FindingText.CODES_NEEDED : FindingText.OTHER_CODES,
                offer.reason()));
    for (var one : snapshot.trouble().durability().belowGoal()) {
      report(FindingText.BELOW_GOAL, one.classes(), one.nines(), one.goal(), one.advice());
    }
  }

  private void divergences() {
    for (var found : snapshot.trouble().failedCommands().divergences()) {
      var age = Duration.between(found.at(), snapshot.at()).abs();
      if (found.isOutvoted() && age.compareTo(OUTVOTED_WARNING) < 0) {
        report(FindingText.REPLICA_OUTVOTED, found.replica(), Amounts.span(age));
      } else if (!found.isOutvoted() && age.compareTo(UNDECIDED_WARNING) < 0) {
        report(FindingText.REPLICAS_DIFFER, found.replica());
      }
    }
  }

  private void failedCommands() {
    var failed = snapshot.trouble().failedCommands();
    var age =
        failed
            .lastIncrease()
            .map(time -> Duration.between(time, snapshot.at()))
            .filter(since -> since.compareTo(COMMAND_WARNING) < 0);
    if (age.isPresent()) {
      report(FindingText.COMMAND_FAILED, Amounts.span(age.get()));
    } else if (failed.total() > 0) {
      report(FindingText.COMMANDS_FAILED_EARLIER, Amounts.count(failed.total(), "command"));
    }
  }

  /** Reports the worker that fails for longest, and the number of the others. */
  private void workers() {
    var failing = new TreeMap<String, Worker.Failure>();
    snapshot
        .trouble()
        .workers()
        .forEach((name, status) -> status.failure().ifPresent(it -> failing.put(name, it)));
    failing.values().removeIf(failure -> failure.seconds() < WORKER_FAILING.toSeconds());
    failing.entrySet().stream()
        .max(Comparator.comparingLong(worker -> worker.getValue().seconds()))
        .ifPresent(worker ->
            report(
                FindingText.WORKER_FAILS,
                worker.getKey(),
                Amounts.span(Duration.ofSeconds(worker.getValue().seconds())),
                worker.getValue().reason(),
                others(failing.size())));
  }

  /** Reports each worker whose due work has waited for too long. */
  private void backlogs() {
    snapshot
        .trouble()
        .workers()
        .forEach((name, status) -> {
          if (status.backlog().isLate()) {
            report(FindingText.ofLateWorker(name), name, Amounts.span(status.backlog().age()));
          }
        });
  }

  private void lateWork() {
    if (!snapshot.isBackgroundLeader()) {
      // Another gateway does this work, so its progress is unknown here.
      return;
    }
    var work = snapshot.work();
    // Two intervals can lie between two reads: one pass reads the data first, the next reads it
    // last.
    work.oldestUnverified()
        .map(since -> Duration.between(since, snapshot.at()))
        .filter(age -> age.compareTo(work.scrubInterval().multipliedBy(2)) > 0)
        .ifPresent(age -> report(FindingText.SCRUB_LATE, Amounts.span(age)));
    work.oldestUnverified()
        .filter(_ -> work.disksMaySleep())
        .ifPresent(since -> report(FindingText.DISKS_SLEEP, Amounts.span(since, snapshot.at())));
    work.slowScrub().ifPresent(pass -> report(FindingText.SCRUB_TOO_SLOW, Amounts.span(pass)));
    work.dailyReencoding()
        .map(run -> run.counts().failed())
        .filter(count -> count > 0)
        .ifPresent(count -> report(FindingText.REENCODING_FAILS, count));
  }

  /** Returns what an operator needs to find a disk. */
  private DiskSubject name(DiskLocation place) {
    return DiskSubject.of(place.withDrive(snapshot.drive(place)), snapshot.hasLocalDisks());
  }

  /** Returns the name of a disk for the commands. */
  private String selector(DiskLocation place) {
    var name = place.name(snapshot.hasLocalDisks());
    // The disks of a replaced machine may have the same folders as those of its successor.
    boolean isShared =
        snapshot.map().disks().stream()
            .anyMatch(other ->
                !other.disk().equals(place.disk())
                    && other.drive().folder().equals(place.drive().folder())
                    && other.node().equals(place.node()));
    return isShared ? place.disk().toString().substring(0, 8) : name;
  }

  /**
   * Returns what an operator needs to find a disk.
   *
   * @param isLocal true if all disks are in one server, whose nodes and AZs are only names
   */
  static String name(DiskLocation place, boolean isLocal) {
    if (place.drive().folder().isEmpty()) {
      return place.name(isLocal) + " of " + place.node() + " in " + place.az();
    }
    return (isLocal ? "" : place.node() + ":") + place.drive();
  }

  /** Returns how full a disk is; empty while its size is unknown. */
  static Optional<Long> fillPercent(DiskStatus status) {
    return status.state() == DiskState.OFFLINE || status.capacityBytes() <= 0
        ? Optional.empty()
        : Optional.of(100 * status.usedBytes() / status.capacityBytes());
  }
}
