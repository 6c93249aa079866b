package ninebark.deploy.process;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import ninebark.deploy.admin.audit.DenialPages;
import ninebark.deploy.admin.client.LocalServer;
import ninebark.deploy.admin.diagnose.DiagnosePages;
import ninebark.deploy.admin.diagnose.RecentLog;
import ninebark.deploy.admin.disk.DiskPages;
import ninebark.deploy.admin.durability.DurabilityMonitor;
import ninebark.deploy.admin.durability.DurabilityPages;
import ninebark.deploy.admin.durability.LabPage;
import ninebark.deploy.admin.events.EventPages;
import ninebark.deploy.admin.explain.AccessPages;
import ninebark.deploy.admin.explain.ExplainPages;
import ninebark.deploy.admin.explain.RequestPages;
import ninebark.deploy.admin.imports.ImportPages;
import ninebark.deploy.admin.keys.KeysPages;
import ninebark.deploy.admin.lifecycle.ClassesPages;
import ninebark.deploy.admin.lifecycle.DocumentRules;
import ninebark.deploy.admin.lifecycle.LifecyclePages;
import ninebark.deploy.admin.lifecycle.NextAction;
import ninebark.deploy.admin.lifecycle.ReencodingPages;
import ninebark.deploy.admin.migrate.OriginPages;
import ninebark.deploy.admin.quota.QuotaPages;
import ninebark.deploy.admin.replicate.ReplicationPages;
import ninebark.deploy.admin.scrub.ScrubPages;
import ninebark.deploy.admin.status.ConfiguredClass;
import ninebark.deploy.admin.status.KeyStatus;
import ninebark.deploy.admin.status.ServerReport;
import ninebark.deploy.admin.status.StatusCollector;
import ninebark.deploy.admin.status.StatusPages;
import ninebark.deploy.admin.upgrade.UpgradePages;
import ninebark.deploy.setup.config.AccountConfig;
import ninebark.deploy.setup.config.ConfigException;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.credentials.KeyServiceMonitor;
import ninebark.deploy.setup.credentials.MetricsToken;
import ninebark.deploy.setup.credentials.RootCredentials;
import ninebark.deploy.setup.credentials.RootKey;
import ninebark.deploy.setup.plan.ClusterIdentity;
import ninebark.deploy.setup.plan.ClusterMapUpdate;
import ninebark.deploy.setup.plan.ClusterPlan;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.deploy.setup.plan.IndexBootstrapGuard;
import ninebark.deploy.setup.plan.JoiningDisks;
import ninebark.deploy.setup.plan.NewDisks;
import ninebark.deploy.setup.traces.TraceExport;
import ninebark.erasure.Codecs;
import ninebark.erasure.md5.Md5Service;
import ninebark.gateway.Gateway;
import ninebark.gateway.SelfRequest;
import ninebark.gateway.access.Account;
import ninebark.gateway.access.Accounts;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.access.sigv4.Signer;
import ninebark.gateway.client.ClientKey;
import ninebark.gateway.client.LocalClient;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.events.feed.ChangeSender;
import ninebark.gateway.http.HttpServer;
import ninebark.gateway.http.ServerCertificates;
import ninebark.gateway.record.audit.AuditCopy;
import ninebark.gateway.record.audit.AuditDestination;
import ninebark.gateway.record.audit.AuditWriter;
import ninebark.gateway.remote.backup.SettingsBackup;
import ninebark.gateway.remote.replication.CopiedBuckets;
import ninebark.gateway.remote.replication.CopiedIdentities;
import ninebark.gateway.remote.replication.Replication;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.gateway.s3.backend.StorageClasses.StorageClass;
import ninebark.gateway.s3.targets.CopyProgress;
import ninebark.gateway.services.admin.AdminAuthorizer;
import ninebark.gateway.services.admin.AdminPage;
import ninebark.gateway.services.admin.AdminServer;
import ninebark.gateway.services.kms.KeyUseMonitor;
import ninebark.lifecycle.GarbageCollector;
import ninebark.lifecycle.rules.LifecycleWorker;
import ninebark.lifecycle.rules.ReencodingWorker;
import ninebark.lifecycle.rules.TransitionWorker;
import ninebark.lifecycle.tiering.AccessRecorder;
import ninebark.metadata.AccountId;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Index;
import ninebark.metadata.IndexInspector;
import ninebark.metadata.PartitionPlacement;
import ninebark.metadata.Query;
import ninebark.metadata.TracedIndex;
import ninebark.metadata.lease.BackgroundLeader;
import ninebark.metadata.lifecycle.ClassOrder;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.metadata.partition.PartitionBalancer;
import ninebark.metadata.partition.PartitionList;
import ninebark.metadata.partition.PartitionMonitor;
import ninebark.metadata.quota.QuotaMonitor;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.ReplicaMembership;
import ninebark.metadata.raft.SelfRepairingIndex;
import ninebark.metadata.snapshot.IndexSnapshots;
import ninebark.scrubber.Scrubber;
import ninebark.scrubber.rebalance.DiskFailover;
import ninebark.scrubber.rebalance.Rebalancer;
import ninebark.scrubber.rebalance.StripeRebalancer;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.Disks;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.background.ClientTraffic;
import ninebark.storagenode.file.RealDiskFiles;
import ninebark.storagenode.shard.LocalDisks;
import ninebark.storagenode.shard.RocksMemory;
import ninebark.storagenode.stripe.StripeClock;
import ninebark.storagenode.stripe.StripeStore;
import ninebark.storagenode.trust.ProcessRole;
import ninebark.storagenode.wire.StorageNodes;

/**
 * A process with a gateway: S3 endpoint, background work and, unless other processes have them,
 * index and disks. The parts are created from the lowest module up and closed in reverse order.
 */
public final class Store implements AutoCloseable {
  /**
   * Canonical id of the root account. It is the same in every store, so that a restored data folder
   * keeps its owner.
   */
  private static final AccountId ROOT =
      new AccountId("0788a0563363868e1522f8338cbb3826fa1395f441b5b5b75448f5093cef7275");

  private static final IndexInspector NO_REPLICA =
      () -> new IndexInspector.Inspection(0, List.of());

  /** One worker hashes up to 16 uploads together, several times as fast as one core hashes one. */
  private static final int MD5_WORKERS =
      Math.max(1, Runtime.getRuntime().availableProcessors() / 4);

  /** Time for running requests if the index has failed; most of them cannot finish. */
  private static final Duration FAILED_DRAIN_TIMEOUT = Duration.ofSeconds(1);

  private final OpenResources resources = new OpenResources();
  private final NinebarkConfig config;

  /** Time for running requests when the store is closed. */
  private volatile Duration drainTimeout;

  private final PrometheusMeterRegistry meters =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final InstantSource clock = InstantSource.system();
  private final StripeClock creationTimes = new StripeClock(clock);

  /** Secure, because the ids of uploads must not be guessed. */
  private final SecureRandom random = new SecureRandom();

  private final DataFolder data;
  private final RootCredentials credentials;
  private final ClientKey localKey;
  private final RootKey rootKey;
  private final RootKeys rootKeys;
  private final Optional<KeyServiceMonitor> keyServiceMonitor;
  private final KeyUseMonitor keyUses;

  /** Mirrors of the index on other disks; empty in a cluster. */
  private final Optional<IndexMirrors> mirrors;

  /** The index replica in this process, if there is one. */
  private final Optional<SelfRepairingIndex> replica;

  private final Index index;
  private final CurrentClusterMap map;
  private final StorageClasses classes;
  private final Disks disks;
  private final BooleanSupplier isBackgroundLeader;

  /** Connections to the storage nodes; empty if the disks are in this process. */
  private final Optional<StorageNodes> nodes;

  private final Optional<ServerCertificates> certificates;
  private final AuditWriter audit;
  private final List<AuditCopy> auditCopies;
  private final Gateway gateway;
  private final CopiedBuckets copiedBuckets;
  private final DurabilityMonitor durability;
  private final HttpServer admin;

  /**
   * Starts a store in one process, and returns when it serves requests. A panic means that
   * continuing could lose or corrupt data; it must end the process.
   */
  public static Store start(
      NinebarkConfig config, Map<String, String> environment, Consumer<Throwable> panic)
      throws IOException, ConfigException {
    // An impossible configuration is refused before anything is written to disk. The device classes
    // of disks are unknown until the disks exist.
    if (!Files.exists(config.data().resolve(DataFolder.INDEX))
        && config.classes().get(StorageClasses.STANDARD).deviceClass().isEmpty()) {
      ClusterPlan.first(
          new UUID(0, 0), ClusterPlan.imaginaryDisks(DiskFolders.layout(config)), config);
    }
    return new Store(config, Optional.empty(), environment, panic);
  }

  /** Starts a gateway of a cluster, with or without an index replica. */
  public static Store startGateway(
      ClusterIdentity membership,
      NinebarkConfig config,
      Map<String, String> environment,
      Consumer<Throwable> panic)
      throws IOException, ConfigException {
    return new Store(config, Optional.of(membership), environment, panic);
  }

  private Store(
      NinebarkConfig config,
      Optional<ClusterIdentity> membership,
      Map<String, String> environment,
      Consumer<Throwable> panic)
      throws IOException, ConfigException {
    this.config = config;
    drainTimeout = config.drainTimeout();
    var process = membership.map(ClusterIdentity::node).orElse("ninebark");
    RecentLog.keep();
    try {
      // Data: folder, index and disks.
      ProcessMetrics.bind(meters, membership);
      resources.add(meters::close);
      data =
          resources.add(
              membership.isPresent()
                  ? DataFolder.open(config.data(), membership.map(ClusterIdentity::cluster))
                  : DiskFolders.open(config));
      nodes = membership.map(member -> resources.add(member.connect(config.cluster(), meters)));
      credentials = RootCredentials.obtain(environment, credentialsFile());
      localKey = LocalServer.key(data.root());
      rootKey = data.rootKey(config, environment);
      // A store with an index has a key already; a new one could not read its data.
      rootKeys =
          Files.exists(data.index())
              ? rootKey.require(this::shareSecrets)
              : rootKey.obtain(this::shareSecrets);
      keyServiceMonitor = rootKey.monitor(rootKeys, clock).map(resources::add);
      var cipher = new DataCipher(rootKeys);
      var accounts = accounts(credentials, localKey, config.accounts());
      var memory = resources.add(new RocksMemory(config.metadataCacheBytes()));
      var replicas = membership.flatMap(member -> ClusterIndex.of(member, config.cluster()));
      mirrors =
          membership.isPresent()
              ? Optional.empty()
              : Optional.of(
                  IndexMirrors.open(
                      data.index(), LocalDisks.findDisks(data.root(), data.cluster()), memory));
      replica = replica(replicas, membership, memory, panic);
      index =
          replicas.isPresent()
              ? resources.add(replicas.get().index(replica, meters))
              : replica.orElseThrow();
      ClusterIndex.awaitResponse(index, Deadline.after(ClusterIdentity.START_TIMEOUT));
      map = new CurrentClusterMap(index, new ClusterMapUpdate(index, config, data, nodes).read());
      if (membership.isEmpty()) {
        DiskFolders.requireAll(config, data, map.get());
      }
      classes = ClusterPlan.classes(map.get(), config);
      connectJoinedNodes(map.get());
      var newDisks = openDisks(memory);
      disks = newDisks.disks();
      creationTimes.setGcWatermark(index.query(new Query.ReadGcWatermark()));

      // Background work of the one gateway that holds the lease. It starts at the end.
      isBackgroundLeader = replicas.isPresent() ? backgroundLeader() : () -> true;
      var traffic = new ClientTraffic();
      var scrubber = resources.add(scrubber(traffic), data.index());
      var diskFailover = resources.add(diskFailover(scrubber));
      // Before the first status is requested.
      diskFailover.noteDisks();
      var rebalancer = resources.add(rebalancer(scrubber));
      var stripeRebalancer = resources.add(stripeRebalancer(scrubber));
      var stripes = resources.add(stripes(cipher, scrubber, traffic));
      var snapshots =
          replica.map(present -> resources.add(snapshots(present, stripes), data.index()));
      var garbageCollector = resources.add(garbageCollector(stripes, snapshots));
      var transitions = transitions(stripes, scrubber);
      var rules = new DocumentRules(index, config.tiering());
      var lifecycle =
          resources.add(
              new LifecycleWorker(index, rules, transitions, clock, config.lifecycle(), meters));
      var reencodings =
          resources.add(
              new ReencodingWorker(index, transitions, clock, config.lifecycle(), meters));

      // Clients.
      var accesses =
          resources.add(new AccessRecorder(index, config.lifecycle().day(), clock, meters));
      var md5 = resources.add(Md5Service.start(MD5_WORKERS));
      certificates = ListenerCertificates.open(config.tls(), meters);
      audit = resources.add(AuditWriter.start(data.audit(), config.audit().keepBytes(), meters));
      gateway =
          Gateway.start(
              config.listen(),
              certificates,
              config.gateway(),
              accounts,
              new SecretBox(rootKeys),
              cipher,
              new TracedIndex(index),
              stripes,
              classes,
              md5::open,
              config.lifecycle().day(),
              accesses::recordRead,
              random,
              clock,
              traffic,
              resources.add(TraceExport.start(config.traces(), process, Version.ofBuild())),
              audit,
              meters);
      resources.add(() -> gateway.close(drainTimeout));
      var copies = replication(cipher, traffic);
      var replication = new ChangeSender("replication", copies, index, clock, meters);
      gateway.feeds().add(replication);
      gateway
          .replicationTargets()
          .setProgress(new CopyProgress(clock.instant(), replication::failures));
      var copiedIdentities =
          resources.add(new CopiedIdentities(gateway.identities().shared(), clock));
      copiedBuckets =
          resources.add(
              new CopiedBuckets(
                  index,
                  gateway.replicationTargets(),
                  copies,
                  copiedIdentities,
                  this::isRootKeySaved,
                  clock));
      auditCopies = auditCopies(process);
      // The gateway has verified the root key. A damaged one must not replace the shares.
      shareSecrets();

      // Operators.
      var buckets = new AllBuckets(index, this::owners);
      durability = resources.add(durability(scrubber, buckets));
      var quotas = resources.add(QuotaMonitor.start(index, buckets, meters));
      keyUses = resources.add(new KeyUseMonitor(index, buckets, gateway.identities()));
      var partitions =
          replicas.map(
              all ->
                  resources.add(
                      PartitionMonitor.start(
                          index,
                          config.cluster().partitionLimits(),
                          new PartitionBalancer(index, all.group().id(), all::members),
                          isBackgroundLeader,
                          meters)));
      var statusCollector =
          resources.add(
              statusCollector(replicas, scrubber, lifecycle, garbageCollector, quotas, partitions));
      var pages = new HashMap<String, AdminPage>();
      pages.putAll(ScrubPages.of(scrubber, buckets, cipher));
      pages.putAll(DurabilityPages.of(durability));
      pages.putAll(
          new DiskPages(
                  map,
                  disks,
                  newDisks.joining(),
                  rebalancer,
                  stripeRebalancer,
                  nodes.isEmpty(),
                  diskFailover::untilFailed,
                  clock,
                  data.root())
              .pages());
      pages.putAll(lifecyclePages(rules, lifecycle, transitions.classOrder(), buckets));
      pages.putAll(StatusPages.of(url(address()), statusCollector, gateway.recentRequests()));
      pages.putAll(AccessPages.of(gateway.explainer()));
      pages.putAll(new DenialPages(data.audit()).pages());
      pages.putAll(new RequestPages(gateway.explainer(), gateway.slowRequests(), map).pages());
      pages.putAll(new QuotaPages(index, buckets, quotas, gateway.identities()).pages());
      pages.putAll(new OriginPages(index, gateway.origins()).pages());
      pages.putAll(new ReplicationPages(index, copiedBuckets, copiedIdentities, clock).pages());
      pages.putAll(
          new EventPages(index, gateway.destinations(), gateway.notifications()::failures, clock)
              .pages());
      pages.putAll(new ImportPages(gateway.identities()).pages());
      pages.putAll(
          new KeysPages(
                  gateway.identities(),
                  gateway.origins(),
                  gateway.replicationTargets(),
                  rootKey,
                  keyUses,
                  clock)
              .pages());
      pages.putAll(ReencodingPages.of(reencodings));
      pages.putAll(UpgradePages.of(index, Version.ofBuild()));
      pages.putAll(
          new DiagnosePages(
                  Version.ofBuild(), config, environment, secretFiles(), meters::scrape, pages)
              .page());
      admin =
          adminServer(
              statusCollector, pages, MetricsToken.obtain(environment, data.root(), rootKeys));
      gateway
          .minio()
          .setReport(
              new ServerReport(
                  statusCollector, () -> reasonsNotReady(statusCollector), Version.ofBuild()));
      resources.add(() -> admin.close(Duration.ZERO));
      resources.add(localServer().publish());

      scrubber.start();
      diskFailover.start();
      rebalancer.start();
      stripeRebalancer.start();
      durability.start();
      keyUses.start();
      keyServiceMonitor.ifPresent(KeyServiceMonitor::start);
      snapshots.ifPresent(IndexSnapshots::start);
      // Lifecycle rules delete by age, so the clock must be right.
      BooleanSupplier mayDelete =
          () -> isBackgroundLeader.getAsBoolean() && statusCollector.isClockTrusted();
      garbageCollector.start(mayDelete);
      lifecycle.start(mayDelete);
      reencodings.start(isBackgroundLeader);
      gateway.startBackgroundWork(isBackgroundLeader);
      copiedBuckets.start(isBackgroundLeader);
      accesses.start();
    } catch (IOException | ConfigException | RuntimeException failure) {
      close();
      throw failure;
    }
  }

  /** Shares the credentials and the root key among the disks, unless the shares are current. */
  private void shareSecrets() throws IOException {
    if (nodes.isEmpty()) {
      DiskFolders.prepareForLoss(data, config);
    }
  }

  private void connectJoinedNodes(ClusterMap current) {
    nodes.ifPresent(all -> all.setJoinedNodes(NewDisks.joinedNodes(current)));
  }

  private Scrubber scrubber(ClientTraffic traffic) throws IOException {
    return Scrubber.open(
        new RealDiskFiles(data.scrubber()),
        map,
        disks,
        index,
        // Without a replica in this process, there are no files to scrub.
        replica.<IndexInspector>map(present -> present).orElse(NO_REPLICA),
        config.repair(),
        config.scrub(),
        traffic,
        isBackgroundLeader,
        clock,
        meters);
  }

  private DiskFailover diskFailover(Scrubber scrubber) {
    return new DiskFailover(
        map,
        disks::disk,
        id -> disks.status(id).fault(),
        isBackgroundLeader,
        this::connectJoinedNodes,
        () -> scrubber.check().request(),
        config.repair(),
        config.rebalance().internal().pollInterval());
  }

  private Rebalancer rebalancer(Scrubber scrubber) {
    return new Rebalancer(
        map,
        disks::disk,
        () -> areDisksNeeded(scrubber),
        loss -> scrubber.repair().report(loss),
        isBackgroundLeader,
        clock,
        config.rebalance(),
        meters);
  }

  private StripeRebalancer stripeRebalancer(Scrubber scrubber) {
    return new StripeRebalancer(
        map,
        disks::disk,
        index,
        () -> areDisksNeeded(scrubber),
        loss -> scrubber.repair().report(loss),
        isBackgroundLeader,
        creationTimes,
        config.rebalance(),
        meters);
  }

  /** Returns true if clients or urgent repairs need the disks more than rebalancing does. */
  private static boolean areDisksNeeded(Scrubber scrubber) {
    return scrubber.clientsAreBusy() || scrubber.repair().isUrgent();
  }

  private StripeStore stripes(DataCipher cipher, Scrubber scrubber, ClientTraffic traffic) {
    return new StripeStore(
        config.stripes(),
        cipher,
        map,
        disks::disk,
        creationTimes,
        ThreadLocalRandom::current,
        scrubber,
        traffic,
        meters);
  }

  private GarbageCollector garbageCollector(
      StripeStore stripes, Optional<IndexSnapshots> snapshots) {
    return new GarbageCollector(
        index,
        stripes,
        snapshots
            .filter(_ -> nodes.isEmpty())
            .<GarbageCollector.EarlyErasure>map(
                present ->
                    new NearlyFullDisks(
                        this::diskStates, index, present, () -> gateway.runningReads()))
            .orElse(GarbageCollector.EarlyErasure.NONE),
        clock,
        config.garbageCollection(),
        creationTimes::setGcWatermark,
        meters);
  }

  private List<DiskStatus> diskStates() {
    return map.get().disks().stream().map(place -> disks.status(place.disk())).toList();
  }

  private TransitionWorker transitions(StripeStore stripes, Scrubber scrubber) {
    return new TransitionWorker(
        index,
        stripes,
        classes.longTermKinds(),
        map,
        this::newContentId,
        scrubber::clientsAreBusy,
        config.lifecycle());
  }

  private long newContentId() {
    return random.nextLong() & Long.MAX_VALUE;
  }

  private DurabilityMonitor durability(Scrubber scrubber, AllBuckets buckets) {
    return DurabilityMonitor.of(
        scrubber,
        map,
        classes,
        config.durability(),
        index,
        buckets,
        config.stripes().stripeBytes(),
        config.repair().grace(),
        config.scrub().flashInterval(),
        disk -> disks.disk(disk).filter(map.get()::isIntact).isEmpty(),
        this::indexCopies,
        config.snapshots().interval(),
        nodes.isPresent(),
        clock,
        meters);
  }

  /**
   * Returns the number of disks that hold the index; 0 if it is on the only device, whose loss is
   * not calculated.
   */
  private int indexCopies() {
    if (nodes.isEmpty() && devices().size() == 1) {
      return 0;
    }
    return mirrors
        .map(others -> 1 + others.disks().size())
        .orElse(
            Math.max(1, PartitionPlacement.replicaCount(config.cluster().indexReplicas().size())));
  }

  private StatusCollector statusCollector(
      Optional<ClusterIndex> replicas,
      Scrubber scrubber,
      LifecycleWorker lifecycle,
      GarbageCollector garbageCollector,
      QuotaMonitor quotas,
      Optional<PartitionMonitor> partitions)
      throws IOException {
    return StatusCollector.start(
        new StatusCollector.Sources(
            map,
            disks,
            this::nodes,
            this::configuredClasses,
            replicas.isPresent() ? Optional.of(replicaSource(replicas.get())) : Optional.empty(),
            config.cluster().indexReplicas(),
            () -> mirrors.map(IndexMirrors::state).orElse(IndexMirrors.State.COMPLETE),
            Optional.of(config.data())
                .filter(
                    folder -> !folder.equals(data.root()) && !DiskFolders.hasDataOnDisk(config)),
            index,
            scrubber,
            lifecycle,
            garbageCollector::isErasingEarly,
            isBackgroundLeader,
            config.repair().networkFaultPercent(),
            config.scrub().longestInterval(),
            gateway.failures()::recent,
            quotas::newest,
            partitions.<Supplier<List<PartitionList.Row>>>map(all -> all::newest).orElse(List::of),
            () -> certificates.map(ServerCertificates::validUntil),
            this::keyStatus,
            audit::failure,
            () -> auditCopies.stream().flatMap(copy -> copy.failure().stream()).toList(),
            () ->
                Stream.of(gateway.notifications().failures(), copiedBuckets.failures())
                    .flatMap(List::stream)
                    .toList(),
            gateway::refusedDeliveries),
        clock,
        meters);
  }

  private boolean isRootKeySaved() {
    try {
      return rootKey.hasBackup();
    } catch (IOException unreadable) {
      return false;
    }
  }

  private KeyStatus keyStatus() {
    return new KeyStatus(
        isRootKeySaved(),
        rootKeys.save(),
        keyServiceMonitor.flatMap(KeyServiceMonitor::fault),
        keyUses.deletions());
  }

  private LocalServer localServer() {
    return new LocalServer(
        data.root().toAbsolutePath().normalize(),
        data.cluster(),
        LocalServer.url(admin.address()),
        LocalServer.url(gateway.address()),
        localKey,
        rootKey.file().toAbsolutePath().normalize());
  }

  private Replication replication(DataCipher cipher, ClientTraffic traffic) throws IOException {
    var own = new S3Client(LocalServer.url(gateway.address()), localKey, Optional.empty());
    var settings = new SettingsBackup(data.cluster(), own, gateway.identities()::epoch);
    var copies =
        new Replication(index, gateway.replicationTargets(), own, settings, cipher, traffic);
    gateway.replicationTargets().setTest(copies::test);
    return copies;
  }

  private LocalClient localClient() {
    return new LocalClient(
        gateway.address(),
        certificates,
        new Signer(
            credentials.accessKey(), credentials.secretKey(), config.gateway().limits().region()),
        clock);
  }

  private List<AuditCopy> auditCopies(String process) throws IOException {
    var destinations = new ArrayList<AuditDestination>();
    config
        .audit()
        .bucket()
        .map(bucket -> new AuditDestination.Bucket(localClient(), bucket, process))
        .ifPresent(destinations::add);
    config
        .audit()
        .webhook()
        .map(
            address ->
                new AuditDestination.Webhook(
                    URI.create(address), config.audit().webhookAuthorization()))
        .ifPresent(destinations::add);
    var copies = new ArrayList<AuditCopy>();
    for (var destination : destinations) {
      copies.add(resources.add(AuditCopy.start(data.audit(), audit, destination)));
    }
    return copies;
  }

  private HttpServer adminServer(
      StatusCollector statusCollector, Map<String, AdminPage> pages, String metricsToken)
      throws IOException {
    var request = new SelfRequest(localClient());
    var authorizer =
        new AdminAuthorizer(gateway.identities().accounts(), gateway.identities(), ROOT, clock);
    return AdminServer.start(
        config.admin(),
        config.gateway().http(),
        certificates,
        new AdminServer.Monitoring(
            data.root(),
            () -> {
              var reasons = new ArrayList<>(reasonsNotReady(statusCollector));
              request.problem().ifPresent(reasons::add);
              return reasons;
            },
            meters::scrape,
            metricsToken),
        Optional.of(new AdminServer.ProtectedPages(authorizer, pages, audit)),
        service -> new LabPage(gateway.console(service, authorizer.processId())));
  }

  private Optional<SelfRepairingIndex> replica(
      Optional<ClusterIndex> replicas,
      Optional<ClusterIdentity> member,
      RocksMemory memory,
      Consumer<Throwable> panic)
      throws IOException, ConfigException {
    boolean holds = member.isEmpty() || member.get().roles().contains(ProcessRole.INDEX);
    if (replicas.isPresent() && holds) {
      if (!config.cluster().indexJoins()) {
        IndexBootstrapGuard.check(data.index(), nodes.orElseThrow(), ClusterIdentity.START_TIMEOUT);
      }
      return Optional.of(
          replica(
              replicas.get().replicaMembership(member.orElseThrow(), config.cluster()),
              memory,
              panic));
    }
    if (holds) {
      return Optional.of(replica(new ReplicaMembership.Standalone(mirrors), memory, panic));
    }
    if (replicas.isEmpty()) {
      throw new ConfigException(
          "configuration of the cluster",
          List.of("cluster.index-replicas: missing, a gateway without the role index needs them"));
    }
    return Optional.empty();
  }

  private SelfRepairingIndex replica(
      ReplicaMembership replicaMembership, RocksMemory memory, Consumer<Throwable> panic)
      throws IOException {
    return resources.add(
        SelfRepairingIndex.open(
            data.index(), replicaMembership, IndexLimits.DEFAULT, memory, clock, meters, panic),
        data.index());
  }

  private IndexSnapshots snapshots(SelfRepairingIndex replica, StripeStore stripes) {
    return new IndexSnapshots(
        data.indexCopy(),
        replica,
        index,
        new IndexSnapshots.Storage(
            stripes,
            StorageClasses.STANDARD,
            () -> classes.kind(StorageClasses.STANDARD).scheme(),
            this::newContentId),
        data.cluster(),
        config.snapshots(),
        clock,
        meters);
  }

  private BooleanSupplier backgroundLeader() {
    var backgroundLeader =
        resources.add(
            BackgroundLeader.start(
                index, BackgroundLeader.LEASE, creationTimes::setGcWatermark, meters));
    return backgroundLeader::isHeld;
  }

  private Map<String, AdminPage> lifecyclePages(
      DocumentRules rules, LifecycleWorker lifecycle, ClassOrder order, AllBuckets buckets) {
    var pages = new HashMap<String, AdminPage>();
    var next = new NextAction(index, rules, order, config.lifecycle().day(), clock);
    pages.putAll(ExplainPages.of(index, map, disks::disk, nodes.isEmpty(), next));
    pages.putAll(ClassesPages.of(index, buckets, config, classes));
    pages.putAll(
        new LifecyclePages(index, rules, order, config.lifecycle(), clock).pages(lifecycle));
    return pages;
  }

  /** The disks, and the source of new ones. */
  private record OpenDisks(Disks disks, JoiningDisks joining) {}

  private OpenDisks openDisks(RocksMemory memory) throws IOException {
    if (nodes.isPresent()) {
      return new OpenDisks(
          resources.add(nodes.get().disks(map)),
          NewDisks.of(nodes.get(), ClusterIdentity.START_TIMEOUT));
    }
    var local =
        resources.add(
            LocalDisks.open(
                data.root(), data.cluster(), map.get().disks(), config.disk(), memory, meters));
    resources.add(mirrors.orElseThrow()).start(local::sound);
    return new OpenDisks(local, NewDisks.ofServer(local));
  }

  private static Accounts accounts(
      RootCredentials root, ClientKey local, List<AccountConfig> others) throws ConfigException {
    var accounts = new ArrayList<Account>();
    accounts.add(
        new Account(
            ROOT,
            "root",
            Map.of(root.accessKey(), root.secretKey(), local.accessKeyId(), local.secret())));
    for (var other : others) {
      var keys = new HashMap<String, String>();
      other.keys().forEach(key -> keys.put(key.accessKey(), key.secretKey()));
      accounts.add(new Account(new AccountId(other.id()), other.displayName(), keys));
    }
    try {
      return new Accounts(accounts);
    } catch (IllegalArgumentException invalid) {
      throw new ConfigException("accounts", List.of(invalid.getMessage()));
    }
  }

  private List<AccountId> owners() {
    return gateway.identities().accounts().all().stream().map(Account::id).toList();
  }

  private List<String> reasonsNotReady(StatusCollector statusCollector) {
    var reasons = new ArrayList<String>();
    try {
      index.query(new Query.ReadGcWatermark());
    } catch (IOException offline) {
      reasons.add("the index does not respond: " + offline.getMessage());
    }
    reasons.addAll(statusCollector.reasonsNotReady());
    return reasons;
  }

  private List<ConfiguredClass> configuredClasses() {
    var configured = new ArrayList<ConfiguredClass>();
    classes
        .byName()
        .forEach(
            (name, one) -> {
              var longTerm = one.longTermKind().withoutCompression();
              configured.add(
                  new ConfiguredClass(
                      name,
                      one instanceof StorageClass.Available available
                          ? available.kind().withoutCompression()
                          : longTerm,
                      longTerm,
                      config.classes().get(name).survivesAzsCount(),
                      classes.refusal(name)));
            });
    return configured;
  }

  /** Returns a source that lists the replicas over its own connection. */
  private StatusCollector.ReplicaSource replicaSource(ClusterIndex replicas) throws IOException {
    var members = resources.add(replicas.members());
    return () -> members.list(StatusCollector.INTERVAL);
  }

  public InetSocketAddress address() {
    return gateway.address();
  }

  /** Returns the URL of a listener for clients on this machine. */
  String url(InetSocketAddress listener) {
    return StartupText.url(certificates, listener);
  }

  Optional<InetSocketAddress> websiteAddress() {
    return gateway.websiteAddress();
  }

  public InetSocketAddress adminAddress() {
    return admin.address();
  }

  RootCredentials credentials() {
    return credentials;
  }

  private List<Path> secretFiles() {
    return List.of(
        credentialsFile(),
        rootKey.file(),
        data.root().resolve(LocalServer.FILE),
        data.root().resolve(MetricsToken.FILE));
  }

  Path credentialsFile() {
    return config.cluster().credentials().orElse(data.credentials());
  }

  public DataFolder data() {
    return data;
  }

  /** Returns the folders that the configuration lists as disks. */
  List<Path> diskFolders() {
    return config.disks();
  }

  /** Returns the states of the storage nodes; none if the disks are in this process. */
  List<StorageNodes.NodeState> nodes() {
    return nodes.map(StorageNodes::states).orElse(List.of());
  }

  List<String> guarantees() {
    var sentences = new ArrayList<>(ClusterPlan.sentences(map.get(), classes, nodes.isEmpty()));
    // Disks on one device fail together, which the calculation does not know.
    if (nodes.isPresent() || devices().size() > 1) {
      sentences.add(durability.sentence(StorageClasses.STANDARD));
    }
    return sentences;
  }

  /** Fails all requests that change the index, because it has failed. The store must be closed. */
  public void abandonIndex() {
    drainTimeout = FAILED_DRAIN_TIMEOUT;
    replica.ifPresent(SelfRepairingIndex::abandon);
  }

  /** Returns true if the index can be restored without the data folder. */
  public boolean hasMirroredIndex() {
    return mirrors.filter(all -> !all.disks().isEmpty()).isPresent();
  }

  /** Returns the devices of the disks in this process. */
  List<String> devices() {
    return map.get().disks().stream()
        .map(location -> location.drive().device())
        .distinct()
        .toList();
  }

  public Codecs.Speed codecSpeed() {
    return Codecs.measure(Codecs.best(classes.kind(StorageClasses.STANDARD).scheme()));
  }

  /** Closes the gateway first, because its last requests still need everything else. */
  @Override
  public void close() {
    resources.close();
  }
}
