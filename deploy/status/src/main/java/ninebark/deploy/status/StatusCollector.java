package ninebark.deploy.status;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.erasure.ShardSet;
import ninebark.gateway.events.feed.ChangeSender;
import ninebark.gateway.record.RequestFailures;
import ninebark.gateway.remote.replication.SiteStatus;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.lifecycle.backup.BackupStatus;
import ninebark.lifecycle.rules.AbandonedUploads;
import ninebark.lifecycle.rules.LifecycleWorker;
import ninebark.lifecycle.tier.TierStatus;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketView;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.DocumentName;
import ninebark.metadata.FailedCommandMonitor;
import ninebark.metadata.Index;
import ninebark.metadata.Maintenance;
import ninebark.metadata.Query;
import ninebark.metadata.Reencoding;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.SplitLimits;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.metadata.partition.PartitionList;
import ninebark.metadata.quota.QuotaUse;
import ninebark.metadata.raft.IndexPeer;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.metadata.time.Timekeeper;
import ninebark.scrubber.Scrubber;
import ninebark.scrubber.scrub.ScrubScheduler;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.Disks;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.background.Workers;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.metrics.GaugeTable;
import ninebark.storagenode.placement.FailedDisks;
import ninebark.storagenode.text.Phrase;
import ninebark.storagenode.wire.StorageNodes;

/**
 * Collects the state of all parts of the store.
 *
 * <p>A thread of its own queries the index, which may be slow. All other sources are read on
 * demand, and those that need the index or a drive get only a short time.
 *
 * <p>Threads: safe for any number.
 */
public final class StatusCollector implements Worker.Owner, AutoCloseable {
  /** Interval and timeout of the queries to the index. */
  public static final Duration INTERVAL = Duration.ofSeconds(2);

  /** The search for buckets that need another store reads the rows of all buckets. */
  private static final int COLLECTIONS_PER_SEARCH = 15;

  /**
   * Some findings come and go with time alone, so scraped metrics are renewed even in an idle
   * store.
   */
  private static final Duration SCRAPED_INTERVAL = Duration.ofMinutes(1);

  private static final Replicas NOT_QUERIED = new Replicas.Unavailable("not queried yet");

  private static final int MAX_MIGRATING = 1_000;

  /** A slow part is reported after so many collections, so that a single delay raises no alarm. */
  private static final int SLOW_COLLECTIONS = 5;

  /**
   * The parts of the store.
   *
   * @param nodes no storage nodes if the disks are in this process
   * @param links asks the other machines for their connections
   * @param replicas empty if the only index replica is in this process
   * @param writeStall describes a stall of this process's writes to the index
   * @param member returns the state of a cluster; empty for a single server
   * @param maintenance refreshed by the collector, also for the workers of this process
   * @param mirrors the protection of the only replica by mirrors
   * @param erasesEarly returns true while deleted data is freed before its grace period ends
   * @param networkFaultPercent see {@link FailedDisks#overdue}
   * @param scrubInterval maximum age of data that was not read
   * @param disksMaySleep true if idle disks get no probes
   * @param requestFailures recently failed client requests
   * @param quotas the use of all quotas
   * @param partitions the partitions of a cluster's index
   * @param certificateExpiry end of the first TLS certificate that expires, if there is one
   * @param auditFailure returns why the audit log cannot be written, if so
   * @param uncopiedAudit returns why the audit log cannot be copied, for each place where it fails
   * @param unsent returns the receivers of notifications and replicas that do not accept them
   * @param refused returns the access logs and inventories that their target buckets refuse
   * @param backup returns the state of the backup, if there is one
   * @param sites returns the state of the replication to and from second sites
   * @param ofProcess returns the findings about the alerts, the settings and the heap of this
   *     process
   */
  public record Sources(
      CurrentClusterMap map,
      Disks disks,
      Supplier<List<StorageNodes.NodeState>> nodes,
      Supplier<Links> links,
      Supplier<List<ConfiguredClass>> classes,
      Optional<ReplicaSource> replicas,
      Supplier<List<IndexPeer>> configuredReplicas,
      Supplier<Optional<String>> writeStall,
      Supplier<SlowParts> slowParts,
      Supplier<Optional<MemberStatus>> member,
      Maintenance maintenance,
      Supplier<IndexMirrors.State> mirrors,
      Supplier<OwnFolders> folders,
      Index index,
      Scrubber scrubber,
      LifecycleWorker lifecycle,
      AbandonedUploads abandonedUploads,
      BooleanSupplier erasesEarly,
      BooleanSupplier isBackgroundLeader,
      int networkFaultPercent,
      Duration scrubInterval,
      boolean disksMaySleep,
      Supplier<Optional<RequestFailures.Recent>> requestFailures,
      Supplier<List<QuotaUse>> quotas,
      Supplier<List<PartitionList.Row>> partitions,
      Supplier<Optional<Instant>> certificateExpiry,
      Supplier<KeyStatus> keys,
      Supplier<DurabilityStatus> durability,
      Supplier<Optional<String>> auditFailure,
      Supplier<List<String>> uncopiedAudit,
      Supplier<List<ChangeSender.Failure>> unsent,
      Supplier<List<Phrase>> refused,
      Supplier<Optional<BackupStatus>> backup,
      Supplier<List<TierStatus>> tiers,
      Supplier<List<SiteStatus>> sites,
      Supplier<Timekeeper.State> time,
      Supplier<List<Finding>> ofProcess,
      FailedCommandMonitor failedCommands,
      Workers workers) {}

  /** Queries the leader of the index for the state of all replicas. */
  public interface ReplicaSource {
    List<IndexVoters.Voter> query() throws IOException;
  }

  /** Results of the last queries to the index. */
  private record IndexState(
      Replicas replicas, Optional<Query.Count> garbage, Optional<Reencoding> dailyReencoding) {}

  /** The state of the copies outside the store, and of a restore from them. It needs the index. */
  private record Copies(
      List<ChangeSender.Failure> unsent,
      Optional<BackupStatus> backup,
      List<TierStatus> tiers,
      StatusSnapshot.Recovery recovery,
      List<SiteStatus> sites) {}

  private final Sources sources;
  private final InstantSource clock;
  private final GaugeTable disks;
  private final GaugeTable azs;
  private final GaugeTable redundancy;
  private final GaugeTable missingShards;
  private final GaugeTable replicas;
  private final GaugeTable lags;
  private final GaugeTable maintenance;
  private final Growth growth = new Growth();
  private final DiskRestorations restorations = new DiskRestorations();
  private final BackgroundLoop loop;
  private final RecentResult<Copies> copies = new RecentResult<>(Duration.ZERO, this::readCopies);
  private final RecentResult<KeyStatus> keys;
  private volatile IndexState index;
  private volatile List<String> migrating = List.of();
  private volatile StatusSnapshot.Recovery lastRecovery = StatusSnapshot.Recovery.NONE;
  private volatile Links links = Links.NONE;
  private int collections;

  private final BucketView<Bucket> migrations;
  private final Deque<SlowParts> recentlySlow =
      new ArrayDeque<>(Collections.nCopies(SLOW_COLLECTIONS, SlowParts.NONE));
  private volatile SlowParts lastinglySlow = SlowParts.NONE;

  /** Empty while the server starts: the first evaluation runs beside the start, not before it. */
  private volatile Optional<StatusEvaluation> newest = Optional.empty();

  private static Replicas single(Sources sources) {
    return new Replicas.Single(sources.mirrors().get());
  }

  private StatusCollector(Sources sources, InstantSource clock, MeterRegistry meters) {
    this.sources = sources;
    migrations =
        BucketView.ofSettings(
            sources.index(),
            bucket -> bucket.hasOrigin() || bucket.documents().contains(DocumentName.COPYING));
    this.clock = clock;
    keys = new RecentResult<>(Duration.ZERO, sources.keys());
    index =
        new IndexState(
            sources.replicas().isEmpty() ? single(sources) : NOT_QUERIED,
            Optional.empty(),
            Optional.empty());
    Gauge.builder(
            "ninebark.status.health", this, collector -> healthCode(collector.newest().health()))
        .description("0 OK, 1 warning, 2 critical")
        .register(meters);
    Gauge.builder(
            "ninebark.status.root.key.backup",
            this,
            collector -> collector.newest().snapshot().trouble().keys().hasBackup() ? 1 : 0)
        .description("1 if there is a copy of the root key")
        .register(meters);
    Gauge.builder(
            "ninebark.status.missing.key.shares",
            this,
            collector -> collector.newest().snapshot().dataFolders().disksWithoutShares().size())
        .description("Working disks without verified shares of the keys")
        .register(meters);
    disks =
        new GaugeTable(
            MultiGauge.builder("ninebark.status.disk.state")
                .description("1 for each disk of the store, with its state as a label"),
            meters);
    azs =
        new GaugeTable(
            MultiGauge.builder("ninebark.status.az.may.fail")
                .description("1 if all objects stay readable when this AZ fails now"),
            meters);
    redundancy =
        new GaugeTable(
            MultiGauge.builder("ninebark.status.remaining.redundancy")
                .description(
                    "Physical drives that may fail before a stripe of a scheme is unreadable; below 0, some"
                        + " objects are"),
            meters);
    missingShards =
        new GaugeTable(
            MultiGauge.builder("ninebark.status.missing.shards")
                .description(
                    "Shards that the weakest stripe of a scheme misses, or that share a disk"),
            meters);
    replicas =
        new GaugeTable(
            MultiGauge.builder("ninebark.status.replica.online")
                .description("1 if the index replica responds"),
            meters);
    lags =
        new GaugeTable(
            MultiGauge.builder("ninebark.status.replica.lag")
                .description("Log entries that an index replica is behind the leader")
                .baseUnit("entries"),
            meters);
    maintenance =
        new GaugeTable(
            MultiGauge.builder("ninebark.status.maintenance")
                .description("1 if the machine is in maintenance"),
            meters);
    loop = new BackgroundLoop("status collector", Cost.CONSTANT, INTERVAL, this::collect);
  }

  public static StatusCollector start(Sources sources, InstantSource clock, MeterRegistry meters) {
    var collector = new StatusCollector(sources, clock, meters);
    collector.loop.start(sources.index().activity());
    return collector;
  }

  private Duration collect() {
    refreshMaintenance();
    if (collections++ % COLLECTIONS_PER_SEARCH == 0) {
      migrating = migratingBuckets();
    }
    index =
        new IndexState(
            replicas(),
            query(new Query.CountGarbage()),
            query(new Query.ListReencodings()).flatMap(Reencoding::current));
    recentlySlow.removeFirst();
    recentlySlow.addLast(sources.slowParts().get());
    lastinglySlow = recentlySlow.stream().reduce(SlowParts::alsoIn).orElseThrow();
    links = suspectsLinks() ? sources.links().get() : Links.NONE;
    var now = evaluate();
    newest = Optional.of(now);
    if (hasAllData(now.snapshot())) {
      growth.add(clock.instant(), StatusView.used(now.snapshot()));
    }
    publish(now);
    return INTERVAL;
  }

  private void refreshMaintenance() {
    try {
      if (sources.replicas().isPresent()) {
        sources.maintenance().refresh();
      }
    } catch (IOException _) {
      // Another finding says that the index is offline.
    }
  }

  /**
   * Returns true if some machine seems to miss another. A healthy cluster needs no regular survey,
   * and in a large cluster one gateway is enough.
   */
  private boolean suspectsLinks() {
    var nodes = sources.nodes().get();
    return (nodes.size() <= Links.MAX_MACHINES || sources.isBackgroundLeader().getAsBoolean())
        && (!links.areAllUp()
            || nodes.stream().anyMatch(node -> node.offlineReason().isPresent())
            || sources.map().get().groups().stream()
                .anyMatch(group -> !group.handoffDisks().isEmpty()));
  }

  private Replicas replicas() {
    if (sources.replicas().isEmpty()) {
      return single(sources);
    }
    try {
      var reports = sources.replicas().get().query();
      long newestEntry =
          reports.stream().mapToLong(IndexVoters.Voter::committedIndex).max().orElse(0);
      return new Replicas.Reported(
          reports.stream()
              .map(one ->
                  new Replicas.Replica(
                      one.id(),
                      az(one.id()),
                      one.isLeader(),
                      one.sinceLastResponse(),
                      Math.max(0, newestEntry - Math.max(0, one.committedIndex()))))
              .toList());
    } catch (IOException unavailable) {
      return new Replicas.Unavailable(Failures.describe(unavailable));
    }
  }

  private String az(String replica) {
    return sources.configuredReplicas().get().stream()
        .filter(one -> one.id().equals(replica))
        .findFirst()
        .map(IndexPeer::az)
        .orElse("?");
  }

  private List<String> migratingBuckets() {
    try {
      return migrations.list().stream()
          .limit(MAX_MIGRATING)
          .map(bucket -> bucket.name().value())
          .toList();
    } catch (IOException offline) {
      return List.of();
    }
  }

  private <R> Optional<R> query(Query<R> query) {
    try {
      return Optional.of(sources.index().query(query));
    } catch (IOException offline) {
      return Optional.empty();
    }
  }

  private void publish(StatusEvaluation now) {
    var roster = now.snapshot().roster();
    var away = new HashSet<>(roster.inMaintenance());
    away.retainAll(now.snapshot().nodesOffline().keySet());
    disks.replace(
        rows(now.snapshot().map().disks(), place -> labels(now.snapshot(), place, away), _ -> 1));
    maintenance.replace(
        rows(
            roster.all(),
            one -> Tags.of("machine", one.name()),
            one -> one.maintenanceEnd().isPresent() ? 1 : 0));
    azs.replace(
        rows(
            now.snapshot().hasLocalDisks() ? List.of() : now.azs(),
            az -> Tags.of("az", az.az()),
            az -> az.mayFail() ? 1 : 0));
    var schemes = now.kinds().values();
    redundancy.replace(
        rows(schemes, StatusCollector::scheme, now.snapshot().dataFolders()::remainingRedundancy));
    missingShards.replace(
        rows(
            schemes,
            StatusCollector::scheme,
            one -> one.kind().scheme().m() - one.remainingRedundancy()));
    // Without a leader, the state of the replicas is unknown.
    var known =
        now.snapshot().replicas() instanceof Replicas.Reported(var all)
            ? all
            : List.<Replicas.Replica>of();
    replicas.replace(rows(known, StatusCollector::replica, one -> one.isOnline() ? 1 : 0));
    lags.replace(rows(known, StatusCollector::replica, Replicas.Replica::lagEntries));
  }

  private static <T> Map<Tags, Double> rows(
      Collection<T> all, Function<T, Tags> labels, ToDoubleFunction<T> value) {
    Map<Tags, Double> rows = new HashMap<>();
    all.forEach(one -> rows.put(labels.apply(one), value.applyAsDouble(one)));
    return rows;
  }

  private static Tags replica(Replicas.Replica one) {
    return Tags.of("replica", one.name());
  }

  /** The nodes and AZs of a single server are only names, which would mislead its operator. */
  private static Tags labels(StatusSnapshot snapshot, DiskLocation place, Set<String> away) {
    boolean isLocal = snapshot.hasLocalDisks();
    return Tags.of("disk", place.disk().toString())
        .and("name", Findings.name(place, isLocal))
        .and("node", isLocal ? "" : place.node())
        .and("az", isLocal ? "" : place.az())
        .and("state", state(snapshot, place.disk(), away.contains(place.node())));
  }

  private static Tags scheme(GroupTolerance one) {
    return Tags.of("scheme", one.kind().toString());
  }

  private static String state(StatusSnapshot snapshot, DiskId disk, boolean isAway) {
    var state = snapshot.disk(disk).status().state();
    return !state.isSound() && snapshot.map().failed().contains(disk)
        ? "failed"
        : isAway ? "maintenance" : state.name().toLowerCase(Locale.ROOT);
  }

  /** A disk that is away or being filled would look like data that shrinks or grows. */
  private static boolean hasAllData(StatusSnapshot snapshot) {
    return snapshot.restorations().isEmpty()
        && snapshot.disks().values().stream().allMatch(StatusSnapshot.Disk::isReadable);
  }

  /** Returns when the disks are full. */
  Growth.Answer forecast(StatusEvaluation now) {
    var snapshot = now.snapshot();
    if (!hasAllData(snapshot)) {
      return new Growth.Answer(Optional.empty(), Growth.Outlook.INCOMPLETE);
    }
    long used = StatusView.used(snapshot);
    var kind =
        snapshot.classes().stream()
            .filter(one -> one.name().equals(StorageClasses.STANDARD))
            .findFirst()
            .orElseThrow()
            .longTermKind();
    long room = UsableSpace.of(snapshot, kind) / kind.scheme().k() * kind.scheme().n();
    return new Growth.Answer(
        growth.forecast(snapshot.at(), used, used + room),
        growth.outlook(snapshot.at(), used, used + room));
  }

  /** Evaluates the current state, with the results of the last queries to the index. */
  StatusEvaluation evaluate() {
    return evaluate(snapshot(links));
  }

  private StatusEvaluation evaluate(StatusSnapshot snapshot) {
    return newest
        .map(last -> last.next(snapshot))
        .orElseGet(() -> StatusEvaluation.of(snapshot))
        .withCauses(slowParts(snapshot))
        .withLast(sources.ofProcess().get());
  }

  /** Returns the present findings, with the most important first. */
  public List<Finding> findings() {
    return evaluate().findings();
  }

  /** Returns the findings of the last collection, which costs nothing. */
  public List<Finding> recentFindings() {
    return newest.map(StatusEvaluation::findings).orElse(List.of());
  }

  /** Returns the id of the store on each disk, which a new drive changes, by the disk's name. */
  public Map<String, String> incarnations() {
    var all = new HashMap<String, String>();
    newest
        .map(StatusEvaluation::snapshot)
        .ifPresent(last ->
            sources
                .map()
                .get()
                .disks()
                .forEach(place ->
                    all.put(place.name(last.hasLocalDisks()), place.incarnation().toString())));
    return all;
  }

  /** Evaluates the current state after a survey of the links. */
  StatusEvaluation survey() {
    return evaluate(snapshot(sources.links().get()));
  }

  private List<Finding> slowParts(StatusSnapshot snapshot) {
    return sources.slowParts().get().alsoIn(lastinglySlow).findings(snapshot);
  }

  private StatusEvaluation newest() {
    loop.dueIn(SCRAPED_INTERVAL);
    return newest.orElseGet(this::evaluate);
  }

  /** Returns why clients would notice the failure of some AZ now; nothing if any one may fail. */
  public List<String> reasonsNotRedundant() {
    var now = evaluate();
    if (now.snapshot().hasLocalDisks()) {
      return List.of("this server is the only one");
    }
    var azFailures =
        now.azs().stream()
            .filter(az -> !az.hasNoEffect())
            .map(az ->
                "without %s, reads %s, and writes %s".formatted(az.az(), az.reads(), az.writes()));
    var gaps = now.snapshot().dataFolders().gaps().stream().map(Finding::what);
    var reasons = Stream.concat(azFailures, gaps).toList();
    // Two machines without a link need the third for their majority.
    return reasons.isEmpty()
        ? sources.links().get().findings().stream().map(Finding::what).toList()
        : reasons;
  }

  /**
   * Returns whether machines may be stopped now. A stale answer could stop the store, so this reads
   * the cluster map and the state of all replicas again.
   *
   * @param away see {@link StopCheck#of}
   */
  public StopCheck.Verdict checkStop(Set<String> stopping, Set<String> away) throws IOException {
    var _ = sources.map().refresh();
    var partitions = PartitionList.read(sources.index(), SplitLimits.DEFAULT).partitions();
    var known = index;
    var snapshot =
        snapshot(
            sources.links().get(),
            new IndexState(replicas(), known.garbage, known.dailyReencoding),
            partitions);
    return StopCheck.of(evaluate(snapshot), stopping, away);
  }

  /** Returns the status without the parts for which other machines must be asked. */
  public StatusView view(String endpoint) {
    return StatusView.of(endpoint, evaluate(), Optional.empty(), Optional.empty());
  }

  /** Returns the reason why the index or the keys cannot do without a disk yet. */
  public Optional<String> obstacleToRelease(DiskId disk) {
    return snapshot(links).dataFolders().obstacleToRelease(disk);
  }

  /** Returns why this process cannot serve requests: it reaches no disk. */
  public Optional<String> reasonNotReady() {
    boolean none =
        sources.map().get().disks().stream()
                .allMatch(
                    place -> sources.disks().status(place.disk()).state() == DiskState.OFFLINE)
            && sources.classes().get().stream().anyMatch(one -> one.refusal().isEmpty());
    return none ? Optional.of("no disk can be reached from this process") : Optional.empty();
  }

  private StatusSnapshot snapshot(Links surveyed) {
    return snapshot(surveyed, index, sources.partitions().get());
  }

  private StatusSnapshot snapshot(
      Links surveyed, IndexState known, List<PartitionList.Row> partitions) {
    var map = sources.map().get();
    Map<DiskId, StatusSnapshot.Disk> disks = new HashMap<>();
    for (var place : map.disks()) {
      var disk = sources.disks().disk(place.disk());
      disks.put(
          place.disk(),
          new StatusSnapshot.Disk(
              sources.disks().status(place.disk()),
              sources.disks().deviceClass(place.disk()),
              disk.map(ShardDisk::incarnation).orElse(DiskLocation.UNKNOWN_INCARNATION),
              disk.filter(map::isIntact).isPresent()));
    }
    Map<String, String> offline = new HashMap<>();
    var nodes = sources.nodes().get();
    nodes.forEach(node -> node.offlineReason().ifPresent(why -> offline.put(node.node(), why)));
    return new StatusSnapshot(
        clock.instant(),
        map,
        disks,
        restorations.of(map, disks, System.nanoTime()),
        nodes.isEmpty(),
        offline,
        surveyed,
        sources.classes().get(),
        sources.replicas().isEmpty()
            ? single(sources)
            : sources
                .writeStall()
                .get()
                .<Replicas>map(Replicas.Unavailable::new)
                .orElseGet(() -> known.replicas.equals(NOT_QUERIED) ? replicas() : known.replicas),
        sources.member().get(),
        sources.isBackgroundLeader().getAsBoolean(),
        work(known, map, disks),
        trouble(partitions),
        sources.folders().get());
  }

  private Copies readCopies() {
    return new Copies(
        sources.unsent().get(),
        sources.backup().get(),
        sources.tiers().get(),
        readRecovery(),
        sources.sites().get());
  }

  private StatusSnapshot.Trouble trouble(List<PartitionList.Row> partitions) {
    // Only the first status after a start has no earlier result to fall back on.
    var known = copies.getOrAwaitFirst(INTERVAL);
    return new StatusSnapshot.Trouble(
        sources.requestFailures().get(),
        sources.index().fullReason(),
        sources.time().get(),
        sources.quotas().get(),
        sources.certificateExpiry().get(),
        keys.getOrAwaitFirst(INTERVAL),
        sources.durability().get(),
        sources.auditFailure().get(),
        sources.uncopiedAudit().get(),
        known.unsent,
        sources.refused().get(),
        migrating,
        partitions,
        known.backup,
        known.tiers,
        known.recovery,
        known.sites,
        sources.failedCommands().newest(),
        sources.workers().statuses());
  }

  /** It is read on demand, so that the first status after a restore shows the hold. */
  private StatusSnapshot.Recovery readRecovery() {
    try {
      var hold = new RestoreHold(sources.index());
      var state = hold.state();
      lastRecovery =
          new StatusSnapshot.Recovery(state.scope(), hold.isBackupMissing(), state.lostWrites());
    } catch (IOException _) {
      // Another finding says that the index is offline.
    }
    return lastRecovery;
  }

  private StatusSnapshot.Work work(
      IndexState known, ClusterMap map, Map<DiskId, StatusSnapshot.Disk> disks) {
    var offline =
        map.disks().stream()
            .map(DiskLocation::disk)
            .filter(id -> !map.failed().contains(id) && !disks.get(id).status().state().isSound())
            .collect(Collectors.toSet());
    Map<GroupId, Set<ShardSet>> missing = new HashMap<>();
    for (var loss : sources.scrubber().repair().losses()) {
      missing.computeIfAbsent(loss.stripe().group(), _ -> new HashSet<>()).add(loss.shards());
    }
    var scrub = sources.scrubber().scrub().status();
    return new StatusSnapshot.Work(
        sources.scrubber().repair().status(),
        !FailedDisks.awaited(map, offline, sources.networkFaultPercent()).isEmpty(),
        missing,
        known.garbage,
        sources.abandonedUploads().total(),
        sources.erasesEarly().getAsBoolean(),
        known.dailyReencoding,
        sources.lifecycle().overdue(),
        scrub.disks().stream()
            .map(ScrubScheduler.DiskProgress::oldestUnverified)
            .min(Instant::compareTo),
        sources.scrubInterval(),
        sources.disksMaySleep(),
        scrub.disks().stream().flatMap(disk -> disk.slowPass().stream()).max(Duration::compareTo),
        Math.clamp(sources.scrubber().check().status().lostCount(), 0, Integer.MAX_VALUE),
        scrub.index().damage());
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  @Override
  public void close() {
    loop.close();
  }

  private static int healthCode(Finding.Level health) {
    return switch (health) {
      case OK -> 0;
      case WARNING -> 1;
      case CRITICAL -> 2;
    };
  }
}
