package ninebark.deploy.process;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.admin.audit.DenialEndpoints;
import ninebark.deploy.admin.backup.BackupEndpoints;
import ninebark.deploy.admin.client.LocalServer;
import ninebark.deploy.admin.clock.ClockEndpoints;
import ninebark.deploy.admin.diagnose.DiagnoseEndpoints;
import ninebark.deploy.admin.disk.CodeEndpoints;
import ninebark.deploy.admin.disk.DiskEndpoints;
import ninebark.deploy.admin.events.EventEndpoints;
import ninebark.deploy.admin.explain.AccessEndpoints;
import ninebark.deploy.admin.explain.ExplainEndpoints;
import ninebark.deploy.admin.explain.RequestEndpoints;
import ninebark.deploy.admin.imports.ImportEndpoints;
import ninebark.deploy.admin.keys.KeysEndpoints;
import ninebark.deploy.admin.lifecycle.ClassesEndpoints;
import ninebark.deploy.admin.lifecycle.LifecycleEndpoints;
import ninebark.deploy.admin.lifecycle.NextAction;
import ninebark.deploy.admin.lifecycle.ReencodingEndpoints;
import ninebark.deploy.admin.lifecycle.StorageCosts;
import ninebark.deploy.admin.lifecycle.UploadsEndpoints;
import ninebark.deploy.admin.maintenance.MaintenanceEndpoints;
import ninebark.deploy.admin.migrate.OriginEndpoints;
import ninebark.deploy.admin.node.MachineEndpoints;
import ninebark.deploy.admin.quota.QuotaEndpoints;
import ninebark.deploy.admin.recover.HeldWork;
import ninebark.deploy.admin.recover.RecoveryEndpoints;
import ninebark.deploy.admin.replicate.ReplicateEndpoints;
import ninebark.deploy.admin.scrub.ScrubEndpoints;
import ninebark.deploy.admin.tier.TierEndpoints;
import ninebark.deploy.admin.upgrade.UpgradeEndpoints;
import ninebark.deploy.alerts.AlertEndpoints;
import ninebark.deploy.alerts.Alerter;
import ninebark.deploy.alerts.TestMessages;
import ninebark.deploy.durability.DurabilityEndpoints;
import ninebark.deploy.durability.DurabilityMonitor;
import ninebark.deploy.durability.DurabilitySources;
import ninebark.deploy.durability.LabPage;
import ninebark.deploy.membership.Admission;
import ninebark.deploy.membership.DiskConsent;
import ninebark.deploy.membership.EarlierCodes;
import ninebark.deploy.membership.JoinReview;
import ninebark.deploy.membership.ListChanges;
import ninebark.deploy.membership.Machine;
import ninebark.deploy.membership.Machines;
import ninebark.deploy.membership.MapChanges;
import ninebark.deploy.membership.MapUpkeep;
import ninebark.deploy.membership.Member;
import ninebark.deploy.membership.MemberRelay;
import ninebark.deploy.membership.MemberState;
import ninebark.deploy.membership.MemberSurvey;
import ninebark.deploy.membership.VoterSurvey;
import ninebark.deploy.membership.VoterUpkeep;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.credentials.KeyServiceMonitor;
import ninebark.deploy.setup.credentials.MetricsToken;
import ninebark.deploy.setup.plan.Planning;
import ninebark.deploy.status.ConfiguredClass;
import ninebark.deploy.status.Finding;
import ninebark.deploy.status.FindingText;
import ninebark.deploy.status.GatewayWarnings;
import ninebark.deploy.status.HeapUse;
import ninebark.deploy.status.KeyStatus;
import ninebark.deploy.status.MachineSpace;
import ninebark.deploy.status.MemberStatus;
import ninebark.deploy.status.ServerReport;
import ninebark.deploy.status.SharedSettings;
import ninebark.deploy.status.SlowParts;
import ninebark.deploy.status.SpaceCollector;
import ninebark.deploy.status.SpaceMeter;
import ninebark.deploy.status.StatusCollector;
import ninebark.deploy.status.StatusEndpoints;
import ninebark.gateway.Gateway;
import ninebark.gateway.SelfRequest;
import ninebark.gateway.access.Account;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.http.HttpServer;
import ninebark.gateway.http.ServerCertificates;
import ninebark.gateway.record.BucketSizes;
import ninebark.gateway.s3.backend.StorageClasses.StorageClass;
import ninebark.gateway.services.admin.AdminAuthorizer;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminServer;
import ninebark.gateway.services.kms.KeyUseMonitor;
import ninebark.gateway.services.minio.MinioApi;
import ninebark.metadata.AccountId;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.FailedCommandMonitor;
import ninebark.metadata.PartitionPlacement;
import ninebark.metadata.StoreClock;
import ninebark.metadata.Upgrade;
import ninebark.metadata.lifecycle.ClassOrder;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.metadata.partition.PartitionBalancer;
import ninebark.metadata.partition.PartitionList;
import ninebark.metadata.partition.PartitionMonitor;
import ninebark.metadata.quota.QuotaMonitor;
import ninebark.metadata.raft.client.ClusterUpgrade;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.metadata.raft.replica.SelfRepairingIndex;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.planner.StorePlanner;
import ninebark.storagenode.shard.LocalDisks;
import ninebark.storagenode.trust.ProcessRole;
import ninebark.storagenode.wire.StorageNodes;

/**
 * The last part of a {@link Store}: monitors, status, and the admin listener with its endpoints.
 */
final class StoreAdmin {
  private final NinebarkConfig config;
  private final StoreClock clock;
  private final PrometheusMeterRegistry meters;
  private final OpenResources resources;
  final StoreData data;
  final StoreWorkers workers;
  final StoreGateway s3;
  private final Gateway gateway;
  private final Alerter alerter;
  private final AllBuckets buckets;
  private final QuotaMonitor quotas;
  private final BucketSizes bucketSizes;
  private final KeyUpkeep keys;
  private final KeyUseMonitor keyUses;
  private final Optional<KeyServiceMonitor> keyService;
  private final FailedCommandMonitor failedCommands;
  private final Optional<PartitionMonitor> partitions;

  private final Optional<MapUpkeep> upkeep;

  /** Present on a single server. In a cluster, the upkeep owns this worker. */
  private final Optional<EarlierCodes> earlierCodes;

  private final Optional<ListChanges> members;
  private final Optional<VoterUpkeep> voter;
  private final Optional<ClusterUpgrade> upgrade;
  private final Optional<SharedSettings> settings;
  private final Optional<GatewayWarnings> gatewayWarnings;
  final CodeEndpoints codes;
  final DurabilityMonitor durability;
  final StatusCollector status;
  private final SpaceCollector space;
  final HttpServer listener;
  final Readiness readiness;

  private volatile int absentVoterCount;

  StoreAdmin(
      Store.Inputs inputs, StoreData data, StoreWorkers workers, StoreGateway s3, Alerter alerter)
      throws IOException, ConfigException {
    config = inputs.config();
    clock = inputs.clock();
    meters = inputs.meters();
    resources = inputs.resources();
    this.data = data;
    this.workers = workers;
    this.s3 = s3;
    this.alerter = alerter;
    gateway = s3.gateway;
    keyService = data.rootKey.monitor(data.rootKeys, clock.machine()).map(resources::add);
    failedCommands = resources.add(new FailedCommandMonitor(data.index, clock));
    buckets = new AllBuckets(data.index, this::owners);
    members = data.member().map(this::listChanges);
    upkeep = members.map(list -> resources.add(upkeep(list)));
    earlierCodes = data.server().map(_ -> resources.add(workers.earlierCodes()));
    voter = data.cluster().flatMap(MemberBackend::voter);
    upgrade =
        members.map(_ ->
            resources.add(
                new ClusterUpgrade(data.index, this::obstacleToUpgrade, Upgrade.TRIAL_TIME)));
    settings =
        members.map(_ ->
            resources.add(
                new SharedSettings(data.index, inputs.name(), this::gatewayNames, config)));
    codes = new CodeEndpoints(data.map, planning());
    durability = resources.add(durability());
    quotas = resources.add(QuotaMonitor.start(data.index, buckets, meters));
    bucketSizes = resources.add(new BucketSizes(buckets, gateway.bucketMeters(), meters));
    keys = resources.add(new KeyUpkeep(data, gateway.identities(), buckets, clock));
    keyUses = resources.add(new KeyUseMonitor(data.index, buckets, gateway.identities()));
    partitions =
        data.cluster()
            .map(cluster -> cluster.replicas)
            .map(all ->
                resources.add(
                    PartitionMonitor.start(
                        data.index,
                        config.cluster().partitionLimits(),
                        new PartitionBalancer(
                            data.index, all.group().id(), all::voters, data.time::isClockRight),
                        workers.isBackgroundLeader,
                        meters)));
    if (members.isPresent()) {
      // Before the first status, which would otherwise report the machines that are away.
      workers.maintenance.refresh();
    }
    gatewayWarnings = members.map(_ -> resources.add(gatewayWarnings(inputs.name())));
    status = resources.add(statusCollector());
    resources.add(alerter);
    space = spaceCollector();
    var reads = new ReadProbe(data.index, new SelfRequest(s3.localClient())::problem);
    readiness = new Readiness(() -> reasonsNotReady(reads), System::nanoTime);
    resources.workers().bind(meters);
    listener =
        listener(
            endpoints(inputs.environment()),
            MetricsToken.obtain(inputs.environment(), data.folder.root(), data.rootKeys));
    gateway.minio().completeStart(startedStore());
    resources.add(() -> listener.close(Duration.ZERO));
    var local = localServer();
    resources.add(local.publish(config.data()));
    data.secrets().ifPresent(secrets -> secrets.protectAdminKey(local.text(config.data())));
    // Until now, the data folder would have sent a script to the addresses of the previous start.
    readiness.beginServing();
  }

  private MinioApi.StartedStore startedStore() {
    return new MinioApi.StartedStore(
        new ServerReport(status, readiness::check, Version.ofBuild()),
        Optional.of(s3.tierCommands),
        config.gateway().minioCompatibility().publicMetrics()
            ? Optional.of(this::scrape)
            : Optional.empty());
  }

  void start() throws IOException, ConfigException {
    boolean hasNewDisks = data.member().flatMap(Member::reasonNotReady).isPresent();
    alerter.watch(data.index, data.rootKeys, this::findingsForAlerts, status::incarnations);
    durability.start();
    bucketSizes.start();
    keys.start();
    keyUses.start();
    keyService.ifPresent(monitor -> monitor.start(resources.activity()));
    failedCommands.start();
    upkeep.ifPresent(MapUpkeep::start);
    earlierCodes.ifPresent(EarlierCodes::start);
    voter.ifPresent(VoterUpkeep::start);
    upgrade.ifPresent(ClusterUpgrade::start);
    settings.ifPresent(SharedSettings::start);
    gatewayWarnings.ifPresent(GatewayWarnings::start);
    answerMembers();
    var running =
        new Admission.Gateway(
            () -> MachineEndpoints.obstacle(data.index, data.map.get()),
            new JoinReview(planning(), data.map),
            members.map(Admission.Cluster.class::cast));
    data.memberServer.admitWith(new Admission(data.keys, Optional.of(running)));
    MemberState.announce(data.memberServer, /* isChanging= */ false);
    if (hasNewDisks) {
      members.orElseThrow().member().awaitDisks();
      members.get().changes().applyConfiguration();
    }
  }

  /** The status of a single server takes its index for working, even if that drive hangs. */
  private List<Finding> findingsForAlerts() {
    var stall =
        data.server()
            .flatMap(_ -> data.index.stall())
            .map(_ -> FindingText.INDEX_UNWRITABLE.with());
    return Stream.concat(stall.stream(), status.findings().stream()).toList();
  }

  private ListChanges listChanges(Member member) {
    var changes = new MapChanges(data.index, data.map, config, member::machines);
    return new ListChanges(
        member, changes, data.disks, workers.earlierCodes(), new DiskConsent(changes));
  }

  private Planning planning() {
    return members
        .map(list -> list.changes().planning())
        .orElseGet(() -> new Planning(data.index, config, StorePlanner.Kind.SERVER));
  }

  private MapUpkeep upkeep(ListChanges list) {
    var hasRun = new AtomicBoolean();
    return new MapUpkeep(
        list.changes(),
        () -> {
          list.consent().reportOwn(list.member().file());
          // The first round may run during the start, which cannot be restarted.
          if (hasRun.getAndSet(true)) {
            data.memberServer.leaveIfAlone(list::obstacleToLeaving);
          }
          return list.member().file().get().newDisks().isEmpty();
        },
        list.earlierCodes(),
        workers.isBackgroundLeader);
  }

  private Optional<MemberStatus> memberStatus() {
    return upkeep.map(present ->
        present.status(
            data.member().orElseThrow().peers(),
            data.cluster().orElseThrow().missingMirrorCount(),
            workers.maintenance.ends()));
  }

  private Map<DiskId, String> diskNames() {
    return data.map.get().disks().stream()
        .collect(
            Collectors.toMap(DiskLocation::disk, place -> place.name(data.server().isPresent())));
  }

  private Optional<String> obstacleToUpgrade() {
    return data.member().flatMap(member -> MemberState.obstacleToUpgrade(member.file()));
  }

  private Set<String> gatewayNames() {
    return machines().members(ProcessRole.GATEWAY).stream()
        .map(Machine::name)
        .collect(Collectors.toSet());
  }

  /** The collector is created later, because it asks for these warnings as soon as it exists. */
  private GatewayWarnings gatewayWarnings(String self) {
    return new GatewayWarnings(data.index, self, this::gatewayNames, () -> status.recentFindings());
  }

  private List<Finding> ownFindings() {
    var found =
        new ArrayList<>(alerter.findings(data.map.get().activeDomains().drives().size() > 1));
    settings.ifPresent(shared -> found.addAll(shared.findings()));
    gatewayWarnings.ifPresent(shared -> found.addAll(shared.findings()));
    long containerCount = data.ownDisks().map(LocalDisks::containerCount).orElse(0L);
    new HeapUse(containerCount, Runtime.getRuntime().maxMemory()).finding().ifPresent(found::add);
    return found;
  }

  /** Answers the commands that run on members without a gateway. */
  private void answerMembers() {
    var stops = maintenance();
    MemberRelay.answerWith(
        data.memberServer,
        Map.of(
            StatusEndpoints.STATUS,
            (asker, _) -> {
              resources.activity().noteDemand();
              return StatusEndpoints.view(s3.url(gateway.address()), status, space)
                  .forMember(asker.holdsKeys());
            },
            MaintenanceEndpoints.OK_TO_STOP,
            (asker, parameters) ->
                stops.check(
                    stops.select(
                        name -> Optional.ofNullable(parameters.get(name)), asker.name()))));
  }

  private MaintenanceEndpoints maintenance() {
    return new MaintenanceEndpoints(
        workers.maintenance,
        status,
        () -> machines().roster(workers.maintenance.ends()),
        () -> data.member().map(this::notServing).orElse(Set.of()),
        data.member().map(member -> member.self().name()).orElse(""));
  }

  /** A gateway still answers while it stops, and must then not count on itself. */
  private Set<String> notServing(Member member) {
    var names = new HashSet<>(MemberState.notServing(member.file()));
    if (readiness.isStopping()) {
      names.add(member.self().name());
    }
    return names;
  }

  private Machines machines() {
    return data.member().map(Member::machines).orElse(new Machines(List.of()));
  }

  Map<String, AdminEndpoint> endpoints(Map<String, String> environment) {
    var endpoints = new HashMap<String, AdminEndpoint>();
    endpoints.putAll(ScrubEndpoints.of(workers.scrubber, this::diskNames, buckets, data.cipher));
    endpoints.putAll(codes.endpoints());
    endpoints.putAll(
        new AlertEndpoints(
                alerter,
                data.index,
                new SecretBox(data.rootKeys),
                new TestMessages(System::nanoTime))
            .endpoints());
    endpoints.putAll(DurabilityEndpoints.of(durability));
    var disks =
        new DiskEndpoints(
                data.map,
                data.disks,
                data.joiningDisks,
                planning(),
                workers.rebalancer,
                workers.stripeRebalancer,
                data.server().isPresent(),
                workers.diskFailover::untilFailed,
                workers.maintenance,
                status::obstacleToRelease,
                data::forgetRemovedDisks,
                clock,
                data.folder.root())
            .endpoints();
    var backup =
        new BackupEndpoints(s3.backup, s3.restores, s3.rehearsals, data.localKey.accessKeyId());
    endpoints.putAll(
        members
            .map(list ->
                MachineEndpoints.withRemoval(
                    disks, list, maintenance(), data.cluster().orElseThrow()::missingMirrorCount))
            .orElse(disks));
    endpoints.putAll(MachineEndpoints.removalOfStolen(disks, members, backup::local));
    endpoints.putAll(MachineEndpoints.members(members));
    endpoints.putAll(maintenance().endpoints());
    Supplier<ClassOrder> order = workers.transitions::classOrder;
    var next = new NextAction(data.index, workers.rules, order, config.lifecycle().day(), clock);
    endpoints.putAll(
        ExplainEndpoints.of(
            data.index, data.map, data.disks::disk, data.server().isPresent(), next));
    Supplier<StorageCosts> costs =
        () -> StorageCosts.of(data.classes, data.map.get(), config.prices()).with(data.tiers.all());
    endpoints.putAll(ClassesEndpoints.of(data.index, buckets, config, data.classes, costs));
    endpoints.putAll(
        new LifecycleEndpoints(data.index, workers.rules, order, costs, config.lifecycle(), clock)
            .endpoints(workers.lifecycle));
    endpoints.putAll(
        StatusEndpoints.of(s3.url(gateway.address()), status, space, gateway.recentRequests()));
    endpoints.putAll(AccessEndpoints.of(gateway.explainer()));
    endpoints.putAll(new DenialEndpoints(data.folder.audit()).endpoints());
    endpoints.putAll(
        new RequestEndpoints(gateway.explainer(), gateway.slowRequests(), data.map).endpoints());
    endpoints.putAll(
        new QuotaEndpoints(data.index, buckets, quotas, gateway.identities()).endpoints());
    endpoints.putAll(new OriginEndpoints(data.index, gateway.origins()).endpoints());
    endpoints.putAll(
        new ReplicateEndpoints(data.index, s3.siteUpkeep.buckets(), s3.identityReplication, clock)
            .endpoints());
    endpoints.putAll(
        new EventEndpoints(
                data.index,
                gateway.destinations(),
                gateway.notifications()::failures,
                new TestMessages(System::nanoTime),
                clock)
            .endpoints());
    endpoints.putAll(backup.endpoints());
    endpoints.putAll(
        MachineEndpoints.invite(data.memberServer, data.index, data.map, backup::local));
    endpoints.putAll(new TierEndpoints(s3.tierCommands, s3.tiers, workers.reencodings).endpoints());
    var preview =
        new HeldWork(
            data.index,
            workers.rules,
            order,
            config.lifecycle(),
            s3.backup,
            s3.tierCommands,
            clock);
    endpoints.putAll(new RecoveryEndpoints(backup, s3.tierCommands, preview).endpoints());
    endpoints.putAll(new ImportEndpoints(gateway.identities()).endpoints());
    endpoints.putAll(
        new KeysEndpoints(
                gateway.identities(),
                gateway.origins(),
                gateway.replicationTargets(),
                data.rootKey,
                keyUses,
                backup::protecting,
                clock)
            .endpoints());
    endpoints.putAll(UploadsEndpoints.of(workers.abandonedUploads));
    endpoints.putAll(ReencodingEndpoints.of(workers.reencodings));
    endpoints.putAll(ClockEndpoints.of(data.time, backup::local));
    endpoints.putAll(UpgradeEndpoints.of(data.index, Version.ofBuild(), this::obstacleToUpgrade));
    endpoints.putAll(
        new DiagnoseEndpoints(
                Version.ofBuild(), config, environment, secretFiles(), this::metrics, endpoints)
            .endpoint());
    return endpoints;
  }

  /** Returns all metrics in the text format of Prometheus. */
  @Cost.Declared(Cost.CONSTANT)
  String metrics() {
    return meters.scrape();
  }

  private String scrape() {
    alerter.noteScrape();
    return metrics();
  }

  private DurabilityMonitor durability() {
    return DurabilityMonitor.of(
        new DurabilitySources(
            workers.scrubber,
            data.map,
            data.disks,
            new DurabilitySources.Delays(
                config.failureDetectionTime(),
                config.scrub(),
                config.snapshots().interval(),
                workers.reencodings::timeInUploadCode),
            new DurabilitySources.Layout(
                data.cluster().isPresent(),
                this::indexCopies,
                () -> keys.holdersWithoutBackup(),
                this::memberStatus),
            clock),
        data.classes,
        config.durability(),
        data.index,
        buckets,
        config.stripes().stripeBytes(),
        meters);
  }

  /**
   * Returns the number of drives that hold the index; 0 if it is lost only together with all data.
   */
  private int indexCopies() {
    if (data.server().isPresent() && data.map.get().activeDomains().drives().size() == 1) {
      return 0;
    }
    return data.mirrors()
        .map(others -> 1 + others.disks().size())
        .orElse(
            Math.max(
                1, PartitionPlacement.replicaCount(machines().voterCount()) - absentVoterCount));
  }

  /** Asks for the state of the replicas, and notes how many hold no current copy of the index. */
  private List<IndexVoters.Voter> replicas(MemberBackend cluster) throws IOException {
    var all =
        new VoterSurvey(cluster.member.file(), cluster.indexVoters, data.index)
            .list(StatusCollector.INTERVAL);
    long onlineCount =
        all.stream()
            .filter(one -> one.sinceLastResponse().compareTo(IndexVoters.MAX_SILENCE) < 0)
            .count();
    absentVoterCount = (int) Math.max(0, machines().voterCount() - onlineCount);
    return all;
  }

  private StatusCollector statusCollector() {
    return StatusCollector.start(
        new StatusCollector.Sources(
            data.map,
            data.disks,
            data::nodes,
            data::links,
            this::configuredClasses,
            data.cluster().map(cluster -> () -> replicas(cluster)),
            () -> machines().replicas(),
            data.index::stall,
            this::slowParts,
            this::memberStatus,
            workers.maintenance,
            () -> data.mirrors().map(IndexMirrors::state).orElse(IndexMirrors.State.COMPLETE),
            data::folderStatus,
            data.index,
            workers.scrubber,
            workers.lifecycle,
            workers.abandonedUploads,
            workers.garbageCollector::isErasingEarly,
            workers.isBackgroundLeader,
            config.repair().networkFaultPercent(),
            config.scrub().longestInterval(),
            config.disk().sleep(),
            gateway.failures()::recent,
            quotas::newest,
            partitions.<Supplier<List<PartitionList.Row>>>map(all -> all::newest).orElse(List::of),
            () -> s3.certificates.map(ServerCertificates::validUntil),
            this::keyStatus,
            () -> durability.status().withOffer(codes.offer()),
            s3.audit::failure,
            () -> s3.auditCopies.stream().flatMap(copy -> copy.failure().stream()).toList(),
            () ->
                Stream.of(gateway.notifications().failures(), s3.siteUpkeep.failures())
                    .flatMap(List::stream)
                    .toList(),
            gateway::deliveryProblems,
            s3.backup::knownStatus,
            s3.tiers::status,
            s3.siteUpkeep::sites,
            data.time::state,
            this::ownFindings,
            failedCommands,
            resources.workers()),
        clock,
        meters);
  }

  private SpaceCollector spaceCollector() {
    var own = new SpaceMeter(data.folder.root(), data.ownDisks(), resources.activity()::isAsleep);
    data.memberServer.answer(MachineSpace.TOPIC, _ -> own.measure());
    return new SpaceCollector(
        data.index,
        data.classes,
        config.garbageCollection().grace(),
        () ->
            Stream.concat(
                    data.member().stream().flatMap(this::spaceOfOthers), Stream.of(own.measure()))
                .toList());
  }

  private Stream<MachineSpace> spaceOfOthers(Member member) {
    var offline =
        data.nodes().stream()
            .filter(node -> node.offlineReason().isPresent())
            .map(StorageNodes.NodeState::node)
            .toList();
    var others =
        machines().members().stream()
            .filter(one ->
                !offline.contains(one.name()) && !one.roles().equals(Set.of(ProcessRole.GATEWAY)))
            .toList();
    return new MemberSurvey(member.file())
            .ask(others, MachineSpace.TOPIC, SpaceCollector.PEER_TIMEOUT, MachineSpace.class)
            .values()
            .stream();
  }

  private SlowParts slowParts() {
    return new SlowParts(
        workers.stripes.slowDisks(),
        data.backend.replica().map(SelfRepairingIndex::impairedServers).orElse(Map.of()));
  }

  KeyStatus keyStatus() {
    return keys.status(keyService.flatMap(KeyServiceMonitor::fault), keyUses.deletions());
  }

  private LocalServer localServer() {
    return new LocalServer(
        data.folder.root().toAbsolutePath().normalize(),
        data.folder.cluster(),
        LocalServer.url(listener.address()),
        LocalServer.url(gateway.address()),
        data.localKey,
        data.rootKey.file().toAbsolutePath().normalize());
  }

  private HttpServer listener(Map<String, AdminEndpoint> endpoints, String metricsToken)
      throws IOException {

    var authorizer =
        new AdminAuthorizer(
            gateway.identities().accounts(),
            gateway.identities(),
            StoreData.ROOT,
            gateway.rights(),
            clock.machine());
    return AdminServer.start(
        config.admin(),
        config.gateway().http(),
        s3.certificates,
        new AdminServer.Monitoring(
            data.folder.root(),
            readiness::check,
            Optional.of(
                () -> readiness.isStopping() ? readiness.check() : status.reasonsNotRedundant()),
            this::scrape,
            metricsToken),
        Optional.of(new AdminServer.ProtectedEndpoints(authorizer, endpoints, s3.audit)),
        service -> gateway.console(new LabPage(service), authorizer.processId()));
  }

  private List<AccountId> owners() {
    return gateway.identities().accounts().all().stream().map(Account::id).toList();
  }

  private List<String> reasonsNotReady(ReadProbe reads) {
    return Stream.of(
            reads.problem(),
            data.index.stall(),
            status.reasonNotReady(),
            data.member().flatMap(Member::reasonNotReady))
        .flatMap(Optional::stream)
        .toList();
  }

  private List<ConfiguredClass> configuredClasses() {
    var configured = new ArrayList<ConfiguredClass>();
    data.classes
        .configured()
        .forEach((name, one) -> {
          var longTerm = one.longTermKind().withoutCompression();
          configured.add(
              new ConfiguredClass(
                  name,
                  one instanceof StorageClass.Available available
                      ? available.kind().withoutCompression()
                      : longTerm,
                  longTerm,
                  data.settingsOfClass(name).survivesAzsCount(),
                  data.classes.refusal(name)));
        });
    return configured;
  }

  private List<Path> secretFiles() {
    return List.of(
        data.credentialsFile(),
        data.rootKey.file(),
        data.folder.root().resolve(LocalServer.FILE),
        data.folder.root().resolve(MetricsToken.FILE));
  }
}
