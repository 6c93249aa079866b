package ninebark.deploy.process;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import ninebark.bench.report.Summary;
import ninebark.deploy.admin.disk.DiskEndpoints;
import ninebark.deploy.admin.lifecycle.DocumentRules;
import ninebark.deploy.setup.plan.JoiningDisks;
import ninebark.gateway.Gateway;
import ninebark.gateway.GatewayConfig;
import ninebark.gateway.access.Account;
import ninebark.gateway.access.Accounts;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.events.destination.DestinationConfig;
import ninebark.gateway.events.feed.ChangeSender;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.protocol.digest.Md5;
import ninebark.gateway.record.audit.AuditLog;
import ninebark.gateway.remote.replication.IdentityReplication;
import ninebark.gateway.remote.replication.ReplicatedBuckets;
import ninebark.gateway.remote.replication.Replication;
import ninebark.gateway.remote.replication.SiteStatus;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.gateway.s3.targets.Bandwidth;
import ninebark.gateway.s3.targets.ReplicationProgress;
import ninebark.gateway.s3.targets.ReplicationTarget;
import ninebark.gateway.s3.targets.ReplicationTargets;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.minio.StoreReport;
import ninebark.lifecycle.garbage.GarbageCollectionConfig;
import ninebark.lifecycle.garbage.GarbageCollector;
import ninebark.lifecycle.pack.CompactionProgress;
import ninebark.lifecycle.pack.PackCompactor;
import ninebark.lifecycle.pack.ReencodingWorker;
import ninebark.lifecycle.rules.LifecycleConfig;
import ninebark.lifecycle.rules.LifecycleWorker;
import ninebark.lifecycle.rules.TransitionWorker;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Change;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.ClusterTasks;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Index;
import ninebark.metadata.IndexInspector;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.Listing;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Partition;
import ninebark.metadata.Query;
import ninebark.metadata.Reencoding;
import ninebark.metadata.Reply;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.lease.BackgroundLeader;
import ninebark.metadata.lifecycle.RemoteClasses;
import ninebark.metadata.lifecycle.TieringConfig;
import ninebark.metadata.pack.LedgerBuilder;
import ninebark.metadata.partition.PartitionSplit;
import ninebark.metadata.time.ProcessClock;
import ninebark.metadata.time.Timekeeper;
import ninebark.scrubber.Scrubber;
import ninebark.scrubber.failover.DiskFailover;
import ninebark.scrubber.rebalance.RebalanceConfig;
import ninebark.scrubber.rebalance.Rebalancer;
import ninebark.scrubber.rebalance.StripeRebalancer;
import ninebark.scrubber.repair.RepairConfig;
import ninebark.scrubber.scrub.ScrubConfig;
import ninebark.scrubber.scrub.SharedScrubState;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.Disks;
import ninebark.storagenode.Extent;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.background.ClientTraffic;
import ninebark.storagenode.file.DiskFiles;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.placement.Verification;
import ninebark.storagenode.stripe.StripeClock;
import ninebark.storagenode.stripe.StripeConfig;
import ninebark.storagenode.stripe.StripeStore;
import ninebark.storagenode.task.DiskTasks;
import ninebark.storagenode.task.NodePacks;
import ninebark.storagenode.task.TaskRunner;
import ninebark.storagenode.trace.Tracer;

/**
 * A gateway with its background work, put together as in {@link Store}. Its disks and its index are
 * those of other processes.
 */
public final class SimulatedGateway {
  /** Port of the S3 endpoint. */
  public static final int PORT = 9000;

  /** ARN of the only destination of notifications. */
  public static final String RECEIVER = "arn:minio:sqs::simulated:webhook";

  public static final String ACCESS_KEY = "simulated";
  public static final String SECRET_KEY = "simulated-secret";
  private static final AccountId OWNER = new AccountId("a".repeat(64));

  /** Length of a day in lifecycle rules. */
  public static final Duration DAY = Duration.ofHours(1);

  private static final int PAGE_SIZE = 1000;

  /** Small stripes, so that objects have several. */
  private static final StripeConfig STRIPES =
      new StripeConfig(
          2 << 20,
          1 << 20,
          new StripeConfig.Internal(
              64 << 10,
              32 << 10,
              16 << 10,
              Duration.ofSeconds(10),
              Duration.ofSeconds(10),
              Duration.ofSeconds(10),
              Duration.ofMillis(20),
              5,
              Duration.ofSeconds(1),
              Duration.ofMinutes(1)));

  /** Times that differ from a real server's, so that everything happens within hours. */
  public record Times(Duration grace, Duration garbageGrace, Duration orphanAge, Duration check) {}

  private final Index index;
  private final Disks disks;
  private final CurrentClusterMap map;
  private final Scrubber scrubber;
  private final ReencodingWorker reencodings;
  private final BackgroundLeader backgroundLeader;
  private final ReplicationTargets replicationTargets;
  private final Map<String, AdminEndpoint> diskPages;
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();

  /**
   * Starts a gateway with all its background work.
   *
   * @param host the address of its host
   * @param receiver the web server that gets notifications
   * @param journal the folder of the scrubber's journal
   */
  public SimulatedGateway(
      InetAddress host,
      InetSocketAddress receiver,
      Function<InstantSource, Index> connector,
      Timekeeper.Peers peers,
      Disks disks,
      DiskTasks onNodes,
      DiskFiles journal,
      StripeKind kind,
      byte[] rootKey,
      Times times)
      throws IOException {

    this.disks = disks;
    var clock = new ProcessClock(InstantSource.system());
    index = connector.apply(clock);
    var time =
        new Timekeeper(
            clock, index, Optional.of(peers), new Timekeeper.Settings(times.orphanAge, false));
    time.awaitTime(Deadline.after(Duration.ZERO));
    time.start();
    var creationTimes = new StripeClock(clock);
    map = new CurrentClusterMap(index, index.query(new Query.ReadClusterMap()).orElseThrow());
    creationTimes.setGcWatermark(index.query(new Query.ReadGcWatermark()));
    var cipher = new DataCipher(rootKey);
    var classes = StorageClasses.of(Map.of(StorageClasses.STANDARD, kind.scheme()));
    var usual = LifecycleConfig.DEFAULT;
    var lifecycle =
        new LifecycleConfig(
            DAY,
            usual.actionsPerSecond(),
            usual.transitionBytesPerSecond(),
            usual.busySharePercent(),
            usual.internal());
    var traffic = new ClientTraffic();
    var tasks = new ClusterTasks(index, onNodes, new TaskRunner(disks::disk), meters);
    backgroundLeader =
        BackgroundLeader.start(
            index,
            BackgroundLeader.LEASE,
            time::isOwnClockRight,
            creationTimes::setGcWatermark,
            meters);
    var repair = RepairConfig.DEFAULT.withGrace(times.grace);
    var scrub = ScrubConfig.DEFAULT;
    scrubber =
        Scrubber.open(
            journal,
            map,
            disks,
            tasks,
            index,
            Optional.of(new SharedScrubState(index)),
            () -> new IndexInspector.Inspection(0, List.of()),
            repair,
            new ScrubConfig(
                Duration.ofHours(6),
                Duration.ofHours(6),
                scrub.maxBytesPerSecond(),
                times.check,
                scrub.startDelay()),
            traffic,
            backgroundLeader::isHeld,
            clock,
            meters);
    var watcher =
        new DiskFailover(
            map,
            disks::disk,
            id -> disks.status(id).fault(),
            backgroundLeader::isHeld,
            _ -> {},
            () -> scrubber.check().request(),
            repair,
            Duration.ofSeconds(1));
    watcher.noteDisks();
    var rebalancer =
        new Rebalancer(
            map,
            disks::disk,
            tasks,
            this::areDisksNeeded,
            loss -> scrubber.repair().report(loss),
            backgroundLeader::isHeld,
            clock,
            RebalanceConfig.DEFAULT,
            meters);
    var stripes =
        new StripeStore(
            STRIPES,
            cipher,
            map,
            disks::disk,
            creationTimes,
            SimulatedGateway::random,
            scrubber,
            traffic,
            StripeStore.ClientServices.NONE,
            meters);
    stripes.delegatePacksTo(new NodePacks(tasks, map, disks::disk));
    var stripeRebalancer =
        new StripeRebalancer(
            map,
            disks::disk,
            tasks,
            index,
            stripes,
            this::areDisksNeeded,
            loss -> scrubber.repair().report(loss),
            backgroundLeader::isHeld,
            creationTimes,
            RebalanceConfig.DEFAULT,
            meters);
    var garbageCollector =
        new GarbageCollector(
            index,
            stripes,
            GarbageCollector.EarlyErasure.NONE,
            clock,
            new GarbageCollectionConfig(times.garbageGrace, times.orphanAge),
            creationTimes::setGcWatermark,
            meters);
    var transitions =
        new TransitionWorker(
            index,
            stripes,
            classes::longTermKinds,
            RemoteClasses.NONE,
            map,
            () -> random().nextLong() & Long.MAX_VALUE,
            scrubber::clientsAreBusy,
            lifecycle);
    var lifecycleWorker =
        new LifecycleWorker(
            index,
            new DocumentRules(index, TieringConfig.DEFAULT),
            transitions,
            clock,
            lifecycle,
            meters);
    var compactor =
        new PackCompactor(
            index,
            stripes,
            map,
            disks::status,
            transitions::throttleFor,
            new CompactionProgress(),
            meters);
    reencodings =
        new ReencodingWorker(
            index, stripes, map, transitions, compactor::request, clock, lifecycle, meters);
    var rootKeys = RootKeys.of(rootKey);
    var gateway =
        Gateway.start(
            new InetSocketAddress(PORT),
            Optional.empty(),
            config(receiver),
            new Accounts(List.of(new Account(OWNER, "root", Map.of(ACCESS_KEY, SECRET_KEY)))),
            new SecretBox(rootKeys),
            cipher,
            index,
            stripes,
            classes,
            Md5.JDK,
            lifecycle.day(),
            (_, _) -> {},
            random(),
            clock,
            traffic,
            Tracer.LOCAL,
            AuditLog.NONE,
            meters);
    gateway.minio().setReport(new AlwaysReady());
    replicationTargets = gateway.replicationTargets();

    var copies =
        new Replication(index, replicationTargets, new UUID(0, 1), gateway.storedBytes(), traffic);
    replicationTargets.setTest(copies::test);
    var sender = new ChangeSender("replication", copies, index, clock, meters);
    gateway.feeds().add(sender);
    replicationTargets.setProgress(new ReplicationProgress(clock.instant(), sender::failures));
    var identities = new IdentityReplication(gateway.identities().shared(), clock);
    var replicated =
        new ReplicatedBuckets(index, replicationTargets, copies, identities, clock, meters);
    diskPages =
        new DiskEndpoints(
                map,
                disks,
                JoiningDisks.OF_MEMBER,
                rebalancer,
                stripeRebalancer,
                false,
                watcher::untilFailed,
                _ -> Optional.empty(),
                () -> {},
                clock,
                Path.of(""))
            .endpoints();
    new LedgerBuilder(index, scrubber::clientsAreBusy, clock).start(backgroundLeader::isHeld);
    scrubber.start();
    watcher.start();
    rebalancer.start();
    stripeRebalancer.start();
    compactor.start(backgroundLeader::isHeld);
    reencodings.start(backgroundLeader::isHeld);
    garbageCollector.start(backgroundLeader::isHeld);
    lifecycleWorker.start(backgroundLeader::isHeld);
    gateway.feeds().start(backgroundLeader::isHeld);
    replicated.start(backgroundLeader::isHeld);
  }

  /** Moves the cursors of a bucket's targets to the end. Returns the number of skipped changes. */
  public long dropChanges(String bucket) throws IOException {
    var id = index.findBucket(bucket).orElseThrow().id();
    long dropped = 0;
    for (var feed : index.query(new Query.FindFeeds(id))) {
      for (var cursor : feed.positions().entrySet()) {
        if (ChangeFeed.isReplication(cursor.getKey())) {
          var end = Map.of(cursor.getKey(), feed.last());
          var _ = index.submit(new Command.SaveReceived(feed.partition(), id, end));
          dropped += feed.last() - cursor.getValue();
        }
      }
    }
    return dropped;
  }

  /** Returns the time until which the status calls the target of this site's replication equal. */
  public Optional<Instant> verifiedUntil() throws IOException {
    return SiteStatus.all(index).stream()
        .filter(
            site -> site.direction() == SiteStatus.Direction.OUTGOING && site.missingCount() == 0)
        .findFirst()
        .flatMap(SiteStatus::equalAt);
  }

  private static GatewayConfig config(InetSocketAddress receiver) {
    var usual = GatewayConfig.DEFAULT;
    var url = "http://" + receiver.getAddress().getHostAddress() + ":" + receiver.getPort() + "/";
    return new GatewayConfig(
        usual.http(),
        usual.baseDomains(),
        usual.pathPrefixes(),
        usual.limits(),
        usual.website(),
        usual.signatureVersionTwo(),
        usual.legacyBucketDefaults(),
        usual.minioCompatibility(),
        usual.ldap(),
        usual.openid(),
        usual.openidRoutes(),
        Map.of(
            "simulated",
            new DestinationConfig(
                url,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Map.of())),
        usual.clientMemoryBytes());
  }

  private static URI endpoint(InetAddress host) {
    return URI.create("http://" + host.getHostAddress() + ":" + PORT);
  }

  /**
   * Declares a bucket as the target of another bucket's replication.
   *
   * @param host that of a gateway
   * @return the name of the target in replication rules
   */
  public String addReplica(String bucket, InetAddress host, String replica) throws IOException {
    var target =
        new ReplicationTarget(
            endpoint(host), replica, ACCESS_KEY, SECRET_KEY, Bandwidth.UNLIMITED, false);

    replicationTargets.add(
        index.query(new Query.FindBucket(new BucketName(bucket))).orElseThrow(), target);
    return target.arn();
  }

  /**
   * Runs a command about the disk of a node, such as {@code drain}.
   *
   * @return the reason for a refusal; empty if it was accepted
   */
  public Optional<String> runDiskCommand(String command, String node) throws IOException {
    var response =
        diskPages
            .get("/disks/" + command)
            .handler()
            .handle(
                new AdminEndpoint.Request(
                    QueryParameters.parse("node=" + node, 1).orElseThrow(), "", ACCESS_KEY));
    return response.status() == 200 ? Optional.empty() : Optional.of(response.text());
  }

  /** Adds the disk of a new node. Returns false if that is refused. */
  public boolean addDisk(DiskLocation location) throws IOException {
    return map.change(now -> Relocation.add(now, List.of(location)))
        instanceof Relocation.Result.Planned;
  }

  private static RandomGenerator random() {
    return ThreadLocalRandom.current();
  }

  private boolean areDisksNeeded() {
    return scrubber.clientsAreBusy() || scrubber.repair().isUrgent();
  }

  public CurrentClusterMap map() {
    return map;
  }

  public Scrubber scrubber() {
    return scrubber;
  }

  /** Returns the stripes of an object; none if it is short, or does not exist. */
  public List<Extent> extents(String bucket, String key) throws IOException {
    var id = index.query(new Query.FindBucket(new BucketName(bucket))).orElseThrow().id();
    var found =
        index.query(new Query.ReadObject(id, new ObjectKey(key), VersionSelector.CURRENT)).hit();
    return found.isPresent() ? extents(found.get().content()) : List.of();
  }

  private List<Extent> extents(Content content) throws IOException {
    return switch (content) {
      case Content.Inline _ -> List.of();
      case Content.Striped(var extents) -> extents;
      case Content.Parts parts -> {
        var all = new ArrayList<Extent>();
        for (var part : index.query(new Query.ReadParts(parts, 0, parts.count()))) {
          all.addAll(extents(part.content()));
        }
        yield all;
      }
    };
  }

  /** Returns the counters of a bucket. */
  public Query.Count count(String bucket) throws IOException {
    var id = index.query(new Query.FindBucket(new BucketName(bucket))).orElseThrow().id();
    return index.query(new Query.CountObjects(id));
  }

  /** Returns all changes of a watched bucket, by the feeds that have them. */
  public Map<ChangeFeed, List<Change>> changes(String bucket) throws IOException {
    var id = index.query(new Query.FindBucket(new BucketName(bucket))).orElseThrow().id();
    var found = new LinkedHashMap<ChangeFeed, List<Change>>();
    for (var feed : index.query(new Query.FindFeeds(id))) {
      var all = new ArrayList<Change>();
      var page = index.query(new Query.ListChanges(feed.partition(), id, 0, PAGE_SIZE));
      while (!page.isEmpty()) {
        all.addAll(page);
        long last = page.getLast().sequence();
        page = index.query(new Query.ListChanges(feed.partition(), id, last, PAGE_SIZE));
      }
      found.put(feed, all);
    }
    return found;
  }

  /** Splits the index at the key of any object. Returns false if that is refused. */
  public boolean split(RandomGenerator random) throws IOException {
    var buckets = index.query(new Query.ListAllBuckets(new BucketId(0), PAGE_SIZE));
    var bucket = buckets.get(random.nextInt(buckets.size())).id();
    var keys = index.query(new Query.ListObjects(bucket, "", "", "", PAGE_SIZE)).entries();
    var key =
        !keys.isEmpty() && keys.get(random.nextInt(keys.size())) instanceof Listing.Entry.Key found
            ? found.key()
            : "key-" + random.nextInt(10);
    return split(bucket, key);
  }

  /** Splits the index at a key of an existing bucket. Returns false if that is refused. */
  public boolean split(String bucket, String key) throws IOException {
    return split(index.findBucket(bucket).orElseThrow().id(), key);
  }

  private boolean split(BucketId bucket, String key) throws IOException {
    var from = new KeyPosition(bucket, new ObjectKey(key));
    var servers = List.of(new Partition.Replica("server", "host", 1, "az"));
    return index.submit(new Command.SplitPartition(from, UUID.randomUUID(), servers))
        instanceof Reply.SplitPartition.Split;
  }

  /** Starts to move all objects into packs. */
  public boolean pack() throws IOException {
    return reencodings.startClass(Reencoding.ALL);
  }

  /** Merges any partition with the one before it. Returns false if there is none. */
  public boolean merge(RandomGenerator random) throws IOException {
    var all = index.partitions();
    var chosen = all.get(random.nextInt(all.size())).query(new Query.ReadPartitionBounds());
    return PartitionSplit.merge(chosen.number(), index);
  }

  /** Returns the stripes that neither an object nor the garbage queue names. */
  public Set<StripeId> unreferenced(Set<StripeId> stripes) throws IOException {
    var left = new HashSet<>(stripes);
    index.query(new Query.FindKnownStripes(List.copyOf(stripes))).forEach(left::remove);
    return left;
  }

  /** Returns the bytes that requests occupy. */
  public double usedMemory() {
    return Stream.of("ninebark.s3.clients.bytes", "ninebark.stripes.memory.bytes")
        .mapToDouble(name -> meters.get(name).gauge().value())
        .sum();
  }

  /** Returns a group that lacks more than the positions of offline disks; empty if none does. */
  public Optional<String> incompleteGroup() throws IOException {
    var now = map.refresh();
    Predicate<DiskId> isAbsent = id -> disks.disk(id).filter(now::isIntact).isEmpty();
    return now.groups().stream()
        .filter(
            group -> {
              long offline =
                  group.moving().isPresent()
                      ? 1
                      : group.disks().stream().filter(isAbsent).distinct().count();
              return Verification.remainingRedundancy(group, isAbsent)
                  < group.scheme().m() - offline;
            })
        .findFirst()
        .map(PlacementGroup::toString);
  }

  /** Returns what is not as it should be, as operators see it; empty if all is well. */
  public Optional<String> problem() throws IOException {
    var now = map.refresh();
    for (var location : now.disks()) {
      if (disks.disk(location.disk()).filter(now::isIntact).isEmpty()) {
        return Optional.of(location.node() + ": its disk is offline, or was emptied");
      }
    }
    for (var group : now.groups()) {
      if (!group.isStable() || !group.missing().isEmpty()) {
        return Optional.of(group.toString());
      }
    }
    var losses = scrubber.repair().losses();
    return losses.isEmpty() ? Optional.empty() : Optional.of("to repair: " + losses);
  }

  /** Without a report, the other site would find that this gateway is still starting. */
  private static final class AlwaysReady implements StoreReport {
    @Override
    public List<String> notReadyReasons() {
      return List.of();
    }

    @Override
    public Summary summary() {
      throw new UnsupportedOperationException("no simulated client calls MinIO's admin API");
    }
  }
}
