package ninebark.deploy.status;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.metadata.Query;
import ninebark.metadata.Reencoding;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DriveErrors;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.placement.FaultTolerance;
import ninebark.storagenode.units.Amounts;

/**
 * The state of the store, as {@code GET /status} returns it. Bytes include parity; disks on one
 * device count once.
 *
 * @param hasOnlyTenantWarnings true if the health is not OK only for what a tenant can cause
 * @param outlook when the store is full, in words; absent before release 0.5.0
 * @param rebuildSeconds the time in which the slowest drive would be rebuilt
 * @param durability the nines of the store in its present state
 * @param hasLocalDisks true if all disks are in the server that responds, false if storage nodes
 *     have them
 * @param space absent if the index does not respond, and before release 0.4.0
 * @param verdict absent if no disk works, and before release 0.5.0
 */
public record StatusView(
    Instant at,
    Finding.Level health,
    boolean hasOnlyTenantWarnings,
    String headline,
    String endpoint,
    List<Finding> findings,
    long usedBytes,
    long capacityBytes,
    Optional<Growth.Forecast> forecast,
    Optional<Growth.Outlook> outlook,
    long rebuildSeconds,
    Optional<DurabilityStatus.Figures> durability,
    List<StatusEvaluation.Az> azs,
    List<Classes> classes,
    Index index,
    List<Node> nodes,
    List<Links.Link> links,
    boolean hasLocalDisks,
    List<Disk> disks,
    Work work,
    Optional<SpaceView> space,
    Optional<Verdict> verdict) {
  private static final int MAX_RELAYED_ROWS = 200;

  /**
   * The age of what is known about the drives.
   *
   * @param ageSeconds the time since the working drive that was idle for longest has last shown
   *     that it works
   * @param disksMaySleep true if idle drives get no probes, so that the age can be weeks
   */
  record Verdict(long ageSeconds, boolean disksMaySleep) {}

  /**
   * Storage classes that use the same placement groups, with their tolerance or why they refuse
   * uploads.
   *
   * @param disks the number of physical drives in these groups
   * @param usableBytes the size of further objects that fit; classes on the same disks share it
   * @param usableBytesWhenHealthy present while offline disks make the others take their shards
   */
  record Classes(
      List<String> names,
      String scheme,
      Optional<String> refusal,
      Optional<Tolerance> tolerance,
      long disks,
      long usableBytes,
      Optional<Long> usableBytesWhenHealthy) {}

  /**
   * @param completeGroups placement groups that miss no disk and no shard
   * @param survives the failures that the groups survive when they are complete
   * @param remainingRedundancy physical drives that may fail now before an object becomes
   *     unreadable
   * @param parityShards the disks that the code alone survives when all groups are complete
   * @param usualRedundancy the physical drives that shards, index and keys then survive; absent
   *     before release 0.3.0
   */
  record Tolerance(
      int groups,
      int completeGroups,
      String survives,
      int remainingRedundancy,
      int parityShards,
      boolean acceptsWrites,
      Optional<Integer> usualRedundancy) {
    int usual() {
      return usualRedundancy.orElse(parityShards);
    }
  }

  /**
   * The replicated index. It lists no replicas and partitions if the only ones are in the server
   * that responds.
   */
  record Index(Optional<String> error, List<Replica> replicas, List<Partition> partitions) {}

  /**
   * @param number 0 for the root partition
   * @param objects number of objects and other versions
   * @param leader name of the replica that leads
   * @param problem why the partition should be split, or cannot be
   */
  record Partition(
      long number,
      long objects,
      long bytes,
      long requestsPerSecond,
      String leader,
      String replicas,
      Optional<String> problem) {}

  record Replica(
      String replica,
      String az,
      boolean leader,
      boolean online,
      long silentMillis,
      long lagEntries) {}

  /**
   * @param error why the node is offline, if it is
   * @param maintenanceEnd present while the node is in maintenance
   */
  record Node(
      String node,
      String az,
      Optional<String> error,
      int disks,
      int onlineDisks,
      Optional<String> rack,
      Optional<Instant> maintenanceEnd) {}

  /**
   * @param incarnation changes when the disk's data is replaced by an empty store
   * @param restoration present while the data of the disk is being restored
   * @param errors absent if the disk's machine cannot be reached, and before release 0.5.0
   */
  public record Disk(
      String disk,
      String node,
      String az,
      Drive drive,
      String incarnation,
      DeviceClass deviceClass,
      DiskState state,
      Optional<String> fault,
      boolean leaving,
      long usedBytes,
      long capacityBytes,
      Optional<Long> fillPercent,
      long damaged,
      Optional<DiskRestoration> restoration,
      Optional<DriveErrors> errors) {}

  /**
   * The background work.
   *
   * @param isBackgroundLeader true if the server that responds does the background work of the
   *     cluster; only then are these values complete
   * @param repairsByRemainingRedundancy stripes that wait for repair, by how many more disks they
   *     can lose
   * @param garbage deleted data in its grace period; absent if the index does not respond
   * @param abandonedUploads multipart uploads without a new part for a day, as last counted
   * @param erasesEarly true if deleted data is freed before its grace period ends, because disks
   *     are nearly full
   * @param dailyReencoding progress of the daily run that re-encodes older data
   * @param reclaimableBytes garbage on the disks
   * @param workers those of the server that responds, by name
   */
  record Work(
      @JsonProperty("onDuty") boolean isBackgroundLeader,
      Map<Integer, Integer> repairsByRemainingRedundancy,
      Optional<Instant> oldestRepair,
      Optional<Query.Count> garbage,
      Optional<Query.Count> abandonedUploads,
      boolean erasesEarly,
      Optional<DailyReencoding> dailyReencoding,
      long reclaimableBytes,
      long lifecycleOverdueSeconds,
      int movingGroups,
      boolean rebalancing,
      int lostStripes,
      Optional<Instant> oldestUnverified,
      Map<String, Worker.Status> workers) {
    private Work withoutWorkers() {
      return new Work(
          isBackgroundLeader,
          repairsByRemainingRedundancy,
          oldestRepair,
          garbage,
          abandonedUploads,
          erasesEarly,
          dailyReencoding,
          reclaimableBytes,
          lifecycleOverdueSeconds,
          movingGroups,
          rebalancing,
          lostStripes,
          oldestUnverified,
          Map.of());
    }
  }

  /** Data older than a day that was re-encoded today, or could not be. */
  record DailyReencoding(boolean running, Instant started, long bytes, long failedVersions) {}

  static StatusView of(
      String endpoint,
      StatusEvaluation now,
      Optional<Growth.Answer> full,
      Optional<SpaceView> space) {
    var snapshot = now.snapshot();
    return new StatusView(
        snapshot.at(),
        now.health(),
        now.hasOnlyTenantWarnings(),
        now.headline(),
        endpoint,
        now.findings(),
        used(snapshot),
        capacity(snapshot),
        full.flatMap(Growth.Answer::forecast),
        full.map(Growth.Answer::outlook),
        snapshot.trouble().durability().rebuildTime().toSeconds(),
        snapshot.trouble().durability().figures(),
        now.azs(),
        classes(now),
        index(snapshot),
        nodes(snapshot),
        snapshot.links().all(),
        snapshot.hasLocalDisks(),
        snapshot.map().disks().stream().map(place -> disk(place, snapshot)).toList(),
        work(snapshot),
        space,
        verdict(snapshot));
  }

  /**
   * Returns the status for a member without a gateway. It must fit into one reply between members,
   * so a large cluster is described only by its machines. A machine without keys learns about the
   * hardware, but no names of buckets or keys, and no texts of errors.
   */
  public StatusView forMember(boolean holdsKeys) {
    var shown = new ArrayList<>(findings);
    shown.removeIf(one -> !holdsKeys && !one.isAboutHardware());
    var hidden = findings.stream().filter(one -> !holdsKeys && !one.isAboutHardware()).toList();
    shown.replaceAll(one -> holdsKeys ? one : one.withoutPrivateDetails());
    shown.subList(Math.min(shown.size(), MAX_RELAYED_ROWS), shown.size()).clear();
    if (!hidden.isEmpty()) {
      var count = Amounts.count(hidden.size(), "further finding");
      var worst = FindingText.label(Finding.worst(hidden));
      shown.add(FindingText.ONLY_ON_GATEWAYS.with(count, worst));
    }
    return new StatusView(
        at,
        health,
        hasOnlyTenantWarnings,
        holdsKeys ? headline : health.name(),
        endpoint,
        shown,
        usedBytes,
        capacityBytes,
        forecast,
        outlook,
        rebuildSeconds,
        durability,
        azs,
        classes,
        holdsKeys ? index : new Index(index.error, index.replicas, List.of()),
        nodes,
        links,
        hasLocalDisks,
        disks.size() > MAX_RELAYED_ROWS ? List.of() : disks,
        holdsKeys ? work : work.withoutWorkers(),
        space,
        verdict);
  }

  private static Optional<Verdict> verdict(StatusSnapshot snapshot) {
    return snapshot.disks().values().stream()
        .map(StatusSnapshot.Disk::status)
        .filter(status -> status.state().isSound())
        .flatMap(status -> status.sinceVerified().stream())
        .max(Comparator.naturalOrder())
        .map(age -> new Verdict(age.toSeconds(), snapshot.work().disksMaySleep()));
  }

  static long used(StatusSnapshot snapshot) {
    return snapshot.disks().values().stream().mapToLong(disk -> disk.status().usedBytes()).sum();
  }

  private static long capacity(StatusSnapshot snapshot) {
    return snapshot.map().domains().drives().stream()
        .mapToLong(drive ->
            drive.sumOverFileSystems(place -> snapshot.disk(place.disk()).status().capacityBytes()))
        .sum();
  }

  private static List<Classes> classes(StatusEvaluation now) {
    var alike =
        now.snapshot().classes().stream()
            .collect(
                Collectors.groupingBy(
                    one -> List.of(one.kinds(), one.refusal()),
                    LinkedHashMap::new,
                    Collectors.toList()));
    return alike.values().stream()
        .map(classes -> {
          var one = classes.getFirst();
          return new Classes(
              classes.stream().map(ConfiguredClass::name).toList(),
              one.kinds().stream()
                  .map(StripeKind::toString)
                  .distinct()
                  .collect(Collectors.joining(", then ")),
              one.refusal(),
              one.refusal().isPresent() ? Optional.empty() : Optional.of(tolerance(one, now)),
              now.snapshot().map().groups(one.kind()).stream()
                  .flatMap(group -> group.disks().stream())
                  .map(disk -> now.snapshot().map().domains().drive(disk).name())
                  .distinct()
                  .count(),
              UsableSpace.of(now.snapshot(), one.longTermKind()),
              UsableSpace.whenHealthy(now.snapshot(), one.longTermKind()));
        })
        .toList();
  }

  /** The drives that may fail are those of the weakest code in which the class may have data. */
  private static Tolerance tolerance(ConfiguredClass one, StatusEvaluation now) {
    var snapshot = now.snapshot();
    var groups = now.kinds().get(one.kind());
    var usual =
        one.kinds().stream()
            .map(now.kinds()::get)
            .min(Comparator.comparingInt(GroupTolerance::usualDrives))
            .orElseThrow();
    int remaining =
        Stream.concat(one.kinds().stream(), snapshot.earlierKindsWithData())
            .map(now.kinds()::get)
            .mapToInt(snapshot.dataFolders()::remainingRedundancy)
            .min()
            .orElseThrow();
    var map = snapshot.map();
    var survived =
        FaultTolerance.of(
                one.kinds().stream().flatMap(kind -> map.groups(kind).stream()).toList(),
                map.domains())
            .limitedTo(snapshot.dataFolders().usualLimit());
    return new Tolerance(
        groups.groupCount(),
        groups.completeCount(),
        snapshot.hasLocalDisks()
            ? survived.descriptionOfDrives()
            : survived.description(
                snapshot.dataFolders().indexSurvives(Replicas.Replica::name),
                snapshot.dataFolders().indexSurvives(Replicas.Replica::az)),
        remaining,
        groups.kind().scheme().m(),
        groups.acceptsWrites(),
        Optional.of(snapshot.dataFolders().usualRedundancy(usual)));
  }

  private static Index index(StatusSnapshot snapshot) {
    return switch (snapshot.replicas()) {
      case Replicas.Single _ -> new Index(Optional.empty(), List.of(), List.of());
      case Replicas.Unavailable(var reason) -> new Index(Optional.of(reason), List.of(), List.of());
      case Replicas.Reported(var all) ->
          new Index(
              Optional.empty(),
              all.stream()
                  .map(one ->
                      new Replica(
                          one.name(),
                          one.az(),
                          one.isLeader(),
                          one.isOnline(),
                          one.silence().toMillis(),
                          one.lagEntries()))
                  .toList(),
              snapshot.trouble().partitions().stream()
                  .map(one ->
                      new Partition(
                          one.number(),
                          one.use().keys(),
                          one.use().bytes(),
                          one.use().requestsPerMinute() / 60,
                          one.use().voters().leader(),
                          one.replicas(),
                          one.problem()))
                  .toList());
    };
  }

  private static List<Node> nodes(StatusSnapshot snapshot) {
    Map<String, List<DiskLocation>> nodes = new TreeMap<>();
    for (var place : snapshot.map().disks()) {
      nodes.computeIfAbsent(place.node(), _ -> new ArrayList<>()).add(place);
    }
    return nodes.entrySet().stream()
        .map(node ->
            new Node(
                node.getKey(),
                node.getValue().getFirst().az(),
                Optional.ofNullable(snapshot.nodesOffline().get(node.getKey())),
                node.getValue().size(),
                (int)
                    node.getValue().stream()
                        .filter(place -> snapshot.isReadable(place.disk()))
                        .count(),
                snapshot.roster().find(node.getKey()).flatMap(Roster.Entry::rack),
                snapshot.roster().find(node.getKey()).flatMap(Roster.Entry::maintenanceEnd)))
        .toList();
  }

  private static Disk disk(DiskLocation place, StatusSnapshot snapshot) {
    var disk = snapshot.disk(place.disk());
    var status = disk.status();
    return new Disk(
        place.disk().toString(),
        place.node(),
        place.az(),
        snapshot.drive(place),
        disk.incarnation().toString(),
        disk.deviceClass(),
        status.state(),
        status.faultDescription(),
        snapshot.map().draining().contains(place.disk()),
        status.usedBytes(),
        status.capacityBytes(),
        Findings.fillPercent(status),
        status.damageCount(),
        Optional.ofNullable(snapshot.restorations().get(place.disk())),
        status.errors());
  }

  private static Work work(StatusSnapshot snapshot) {
    var work = snapshot.work();
    return new Work(
        snapshot.isBackgroundLeader(),
        new TreeMap<>(work.repair().openByRemainingRedundancy()),
        work.repair().oldest(),
        work.garbage(),
        work.abandonedUploads(),
        work.erasesEarly(),
        work.dailyReencoding()
            .map(run ->
                new DailyReencoding(
                    run.stage() == Reencoding.Stage.RUNNING,
                    run.started(),
                    run.counts().rewrittenBytes(),
                    run.counts().failed())),
        snapshot.disks().values().stream()
            .mapToLong(disk -> disk.status().reclaimableBytes())
            .sum(),
        work.overdue().toSeconds(),
        snapshot.map().movingCount(),
        snapshot.map().balancing(),
        work.lostStripeCount(),
        work.oldestUnverified(),
        snapshot.trouble().workers());
  }
}
