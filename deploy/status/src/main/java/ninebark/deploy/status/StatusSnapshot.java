package ninebark.deploy.status;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;
import ninebark.erasure.Scheme;
import ninebark.erasure.ShardSet;
import ninebark.gateway.events.feed.ChangeSender;
import ninebark.gateway.record.RequestFailures;
import ninebark.gateway.remote.replication.SiteStatus;
import ninebark.lifecycle.backup.BackupStatus;
import ninebark.lifecycle.tier.TierStatus;
import ninebark.metadata.FailedCommandMonitor;
import ninebark.metadata.Query;
import ninebark.metadata.Reencoding;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.StoreTime;
import ninebark.metadata.partition.PartitionList;
import ninebark.metadata.quota.QuotaUse;
import ninebark.metadata.time.Timekeeper;
import ninebark.scrubber.repair.Repairer;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.text.Phrase;

/**
 * The state of the store at one moment, as one process sees it.
 *
 * @param restorations replaced or emptied disks that still miss shards
 * @param hasLocalDisks true if all disks are in this process. Their nodes are then only names
 * @param nodesOffline the storage nodes that this process cannot reach, each with the reason
 * @param member present in a cluster
 * @param isBackgroundLeader true if this process scrubs, repairs and rebalances. Only its {@code
 *     work} is complete
 */
record StatusSnapshot(
    Instant at,
    ClusterMap map,
    Map<DiskId, Disk> disks,
    Map<DiskId, DiskRestoration> restorations,
    boolean hasLocalDisks,
    Map<String, String> nodesOffline,
    Links links,
    List<ConfiguredClass> classes,
    Replicas replicas,
    Optional<MemberStatus> member,
    boolean isBackgroundLeader,
    Work work,
    Trouble trouble,
    OwnFolders folders) {
  private static final Disk UNKNOWN =
      new Disk(DiskStatus.OFFLINE, DeviceClass.FLASH, DiskLocation.UNKNOWN_INCARNATION, false);

  StatusSnapshot {
    disks = Map.copyOf(disks);
    restorations = Map.copyOf(restorations);
    nodesOffline = Map.copyOf(nodesOffline);
    classes = List.copyOf(classes);
  }

  /**
   * A disk of the cluster map. It holds the known store if it can be read and {@link
   * ClusterMap#isIntact}.
   */
  record Disk(DiskStatus status, DeviceClass deviceClass, UUID incarnation, boolean isIntact) {
    boolean isReadable() {
      return status.state() != DiskState.OFFLINE;
    }

    /** Returns true if the disk began empty, which the cluster map does not contain yet. */
    boolean isNew() {
      return isReadable() && !isIntact;
    }
  }

  /**
   * Conditions that keep the store from serving requests as it should. The clock jump is positive
   * until the new time is trusted.
   *
   * @param quotas the use of all quotas
   * @param certificateExpiry end of the first TLS certificate that expires
   * @param auditFailure the reason why events for the audit log are lost
   * @param uncopiedAudit the reasons why places that should have a copy of the audit log have none
   * @param unsent receivers of notifications and copies that do not accept the changes of a bucket
   * @param refused access logs and inventories that their target buckets refuse
   * @param migrating buckets whose migration from another store is not finished
   * @param partitions those of the index; none in a single server
   * @param backup empty if the store has none
   * @param sites the replication to and from second sites
   * @param workers the background workers of this process, by name
   */
  record Trouble(
      Optional<RequestFailures.Recent> requests,
      Optional<String> indexShortage,
      Timekeeper.State time,
      List<QuotaUse> quotas,
      Optional<Instant> certificateExpiry,
      KeyStatus keys,
      DurabilityStatus durability,
      Optional<String> auditFailure,
      List<String> uncopiedAudit,
      List<ChangeSender.Failure> unsent,
      List<Phrase> refused,
      List<String> migrating,
      List<PartitionList.Row> partitions,
      Optional<BackupStatus> backup,
      List<TierStatus> tiers,
      Recovery recovery,
      List<SiteStatus> sites,
      FailedCommandMonitor.Count failedCommands,
      SortedMap<String, Worker.Status> workers) {
    static final Trouble NONE =
        new Trouble(
            Optional.empty(),
            Optional.empty(),
            new Timekeeper.State(StoreTime.at(0), Map.of()),
            List.of(),
            Optional.empty(),
            KeyStatus.OK,
            DurabilityStatus.OK,
            Optional.empty(),
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            Optional.empty(),
            List.of(),
            Recovery.NONE,
            List.of(),
            FailedCommandMonitor.Count.NONE,
            Collections.emptySortedMap());

    Trouble {
      quotas = List.copyOf(quotas);
      uncopiedAudit = List.copyOf(uncopiedAudit);
      unsent = List.copyOf(unsent);
      refused = List.copyOf(refused);
      migrating = List.copyOf(migrating);
      partitions = List.copyOf(partitions);
    }
  }

  /**
   * The steps that remain after a restore.
   *
   * @param hold empty if no background work is held
   * @param lostWrites the index replicas that have found acknowledged writes to be lost
   */
  record Recovery(
      Optional<RestoreHold.Scope> hold, boolean isBackupMissing, Set<String> lostWrites) {
    static final Recovery NONE = new Recovery(Optional.empty(), false, Set.of());
  }

  /**
   * The background work.
   *
   * @param waitsForDisks true if the data of offline disks is not repaired elsewhere, because so
   *     many are offline that they may return together
   * @param missing sets of missing shards that stripes wait to have repaired, by placement group
   * @param garbage deleted data in its grace period; empty if the index does not respond
   * @param abandonedUploads multipart uploads without a new part for a day, as last counted
   * @param erasesEarly true if deleted data is freed before its grace period ends
   * @param dailyReencoding the daily run that re-encodes older data; empty before the first one
   * @param overdue age of the oldest lifecycle action that may be due and is not done
   * @param oldestUnverified time when the data that was not scrubbed for longest was last read
   * @param scrubInterval configured maximum of that age
   * @param disksMaySleep true if idle disks get no probes
   * @param slowScrub time for one pass of the slowest disk that cannot keep its interval
   * @param indexDamage damage that scrubbing found in the files of the index
   */
  record Work(
      Repairer.Status repair,
      boolean waitsForDisks,
      Map<GroupId, Set<ShardSet>> missing,
      Optional<Query.Count> garbage,
      Optional<Query.Count> abandonedUploads,
      boolean erasesEarly,
      Optional<Reencoding> dailyReencoding,
      Duration overdue,
      Optional<Instant> oldestUnverified,
      Duration scrubInterval,
      boolean disksMaySleep,
      Optional<Duration> slowScrub,
      int lostStripeCount,
      List<String> indexDamage) {
    public Work {
      missing = Map.copyOf(missing);
      indexDamage = List.copyOf(indexDamage);
    }
  }

  DataFolderTolerance dataFolders() {
    return new DataFolderTolerance(this);
  }

  Roster roster() {
    return member.map(MemberStatus::roster).orElse(Roster.OF_SINGLE_SERVER);
  }

  /** Returns the members whose disks, replica or gateway this process misses. */
  Set<String> offlineMembers() {
    var silent = new HashSet<>(nodesOffline.keySet());
    member.ifPresent(own -> silent.addAll(own.peers().offlineGateways()));
    if (replicas instanceof Replicas.Reported(var all)) {
      all.stream().filter(one -> !one.isOnline()).forEach(one -> silent.add(one.name()));
    }
    return roster().names(one -> silent.contains(one.name()));
  }

  /** Returns the test whether a disk belongs to one of these machines. */
  Predicate<DiskId> isOn(Set<String> machines) {
    return disk -> map.location(disk).filter(place -> machines.contains(place.node())).isPresent();
  }

  Disk disk(DiskId id) {
    return disks.getOrDefault(id, UNKNOWN);
  }

  /** Returns true if nothing has changed that {@link GroupTolerance} depends on. */
  boolean hasSameTolerance(StatusSnapshot other) {
    return map.equals(other.map)
        && classes.equals(other.classes)
        && nodesOffline.keySet().equals(other.nodesOffline.keySet())
        && nodesOffline.keySet().stream()
            .allMatch(node -> links.reaches(node) == other.links.reaches(node))
        && earlierKinds().equals(other.earlierKinds())
        && work.missing.equals(other.work.missing)
        && map.disks().stream()
            .map(DiskLocation::disk)
            .allMatch(id ->
                disk(id).status().state() == other.disk(id).status().state()
                    && disk(id).incarnation().equals(other.disk(id).incarnation()));
  }

  /** Returns the codes that no storage class uses any more, but that may still hold objects. */
  List<StripeKind> earlierKinds() {
    return Stream.concat(
            member.stream().flatMap(one -> one.earlierKinds().stream()), earlierKindsWithData())
        .distinct()
        .toList();
  }

  /** Returns those of them in which data was found. */
  Stream<StripeKind> earlierKindsWithData() {
    return trouble.durability.earlierSchemes().stream()
        .sorted(Comparator.comparing(Scheme::toString))
        .map(StripeKind::of)
        .filter(kind -> !map.groups(kind).isEmpty());
  }

  /** Returns true if a disk is empty or offline, unless only the link to its machine is broken. */
  boolean isLost(DiskId id) {
    return !disk(id).isIntact()
        && (map.failed().contains(id)
            || map.location(id)
                .map(DiskLocation::node)
                .filter(nodesOffline::containsKey)
                .filter(links::reaches)
                .isEmpty());
  }

  boolean isReadable(DiskId id) {
    return disk(id).isReadable();
  }

  /**
   * Returns the drive of a disk as its owner is to look for it. After a reboot, a healthy drive
   * usually has the device of a dead one, so that name would lead the owner to the wrong drive.
   */
  Drive drive(DiskLocation place) {
    var known = place.drive();
    boolean isDeviceReused =
        !isReadable(place.disk())
            && known.device().startsWith("/dev/")
            && map.disks().stream()
                .filter(other -> hasLocalDisks || other.node().equals(place.node()))
                .filter(other -> isReadable(other.disk()))
                .map(DiskLocation::drive)
                .anyMatch(other ->
                    other.device().equals(known.device())
                        && !other.mountPoint().equals(known.mountPoint()));
    return isDeviceReused ? known.withoutDevice() : known;
  }

  boolean isWritable(DiskId id) {
    return disk(id).status().state() == DiskState.UP;
  }
}
