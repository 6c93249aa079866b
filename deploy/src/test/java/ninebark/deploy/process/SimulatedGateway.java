package ninebark.deploy.process;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.security.SecureRandom;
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
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import ninebark.bench.report.Summary;
import ninebark.deploy.admin.disk.DiskEndpoints;
import ninebark.deploy.membership.EarlierCodes;
import ninebark.deploy.membership.Machine;
import ninebark.deploy.membership.Machines;
import ninebark.deploy.membership.MapChanges;
import ninebark.deploy.membership.MapUpkeep;
import ninebark.deploy.membership.MemberClasses;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.JoiningDisks;
import ninebark.erasure.Scheme;
import ninebark.gateway.access.Account;
import ninebark.gateway.access.Accounts;
import ninebark.gateway.client.S3Provider;
import ninebark.gateway.events.destination.DestinationConfig;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.record.RunningReads;
import ninebark.gateway.record.audit.AuditLog;
import ninebark.gateway.remote.replication.SiteStatus;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.gateway.s3.targets.Bandwidth;
import ninebark.gateway.s3.targets.ReplicationTarget;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.minio.MinioApi;
import ninebark.gateway.services.minio.StoreReport;
import ninebark.lifecycle.garbage.GarbageSurvey;
import ninebark.lifecycle.tier.Tiers;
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
import ninebark.metadata.partition.PartitionSplit;
import ninebark.metadata.time.ProcessClock;
import ninebark.metadata.time.Timekeeper;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.Disks;
import ninebark.storagenode.Extent;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.fixture.Changed;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.placement.ShardVerification;
import ninebark.storagenode.planner.StorageClassConfig;
import ninebark.storagenode.stripe.CacheConfig;
import ninebark.storagenode.stripe.StripeClock;
import ninebark.storagenode.stripe.StripeConfig;
import ninebark.storagenode.task.DiskTasks;
import ninebark.storagenode.task.TaskRunner;
import ninebark.storagenode.trust.ProcessRole;

/**
 * A member with a gateway, and what operators and checks ask of it. It consists of the product's
 * own {@link StoreWorkers}, {@link S3Service} and {@link MapUpkeep}, on a {@link StoreCore} whose
 * disks and log are simulated.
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

  /** Small stripes, so that objects fill packs. Smaller buffers cannot hold five parity shards. */
  private static final StripeConfig STRIPES =
      new StripeConfig(
          2 << 20,
          Optional.of(256L << 20),
          1 << 20,
          new CacheConfig(1 << 20, Optional.empty(), 1 << 20),
          new StripeConfig.Internal(
              128 << 10,
              32 << 10,
              16 << 10,
              Duration.ofSeconds(10),
              Duration.ofSeconds(10),
              Duration.ofSeconds(10),
              Duration.ofMillis(250),
              Duration.ofMillis(20),
              5,
              Duration.ofSeconds(1),
              Duration.ofMinutes(1)));

  /**
   * The simulated replacements for folders, Ratis and the protocols between members.
   *
   * @param index connects to the index with the clock of the process
   * @param removed the names of former members
   */
  public record Surroundings(
      Function<InstantSource, Index> index,
      Timekeeper.Peers peers,
      Disks disks,
      DiskTasks onNodes,
      Set<String> removed) {}

  private final Index index;
  private final Disks disks;
  private final CurrentClusterMap map;
  private final Set<String> removed;
  private final StoreWorkers workers;
  private final S3Service service;
  private final EarlierCodes earlierCodes;
  private final Map<String, AdminEndpoint> diskPages;
  private final PrometheusMeterRegistry meters =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);

  /** Starts a gateway with all its background work. */
  public SimulatedGateway(NinebarkConfig config, Surroundings around) throws IOException {
    var clock = new ProcessClock(InstantSource.system());
    var inputs =
        new Store.Inputs(
            around.peers.self(),
            config,
            Map.of(),
            clock,
            new SecureRandom(),
            meters,
            new OpenResources());
    var core = open(inputs, around);
    index = core.index();
    disks = core.disks();
    map = core.map();
    removed = around.removed;
    workers = new StoreWorkers(inputs, core, this::runningReads);
    service = new S3Service(inputs, workers, Optional.empty(), AuditLog.NONE, config::drainTimeout);
    service
        .gateway
        .minio()
        .completeStart(
            new MinioApi.StartedStore(new AlwaysReady(), Optional.empty(), Optional.empty()));
    var changes = new MapChanges(index, map, config, this::machines);
    earlierCodes = workers.earlierCodes();
    var upkeep =
        new MapUpkeep(
            changes,
            () -> {
              map.refresh();
              return true;
            },
            earlierCodes,
            workers.isBackgroundLeader);
    diskPages =
        new DiskEndpoints(
                map,
                disks,
                JoiningDisks.OF_MEMBER,
                changes.planning(),
                workers.rebalancer,
                workers.stripeRebalancer,
                false,
                workers.diskFailover::untilFailed,
                workers.maintenance,
                _ -> Optional.empty(),
                _ -> {},
                clock,
                Path.of(""))
            .endpoints();
    core.time().start();
    workers.start();
    service.start(workers.isBackgroundLeader);
    upkeep.start();
  }

  private static StoreCore open(Store.Inputs inputs, Surroundings around) throws IOException {
    var clock = inputs.clock();
    var index = around.index.apply(clock);
    var time =
        new Timekeeper(clock, index, Optional.of(around.peers), inputs.config().timekeeping());
    time.awaitTime(Deadline.after(Duration.ZERO));

    var map = new CurrentClusterMap(index, index.query(new Query.ReadClusterMap()).orElseThrow());
    var creationTimes = new StripeClock(clock);
    creationTimes.setGcWatermark(index.query(new Query.ReadGcWatermark()));
    var rootKeys = RootKeys.of(new byte[RootKeys.KEY_BYTES]);
    var cipher = new DataCipher(rootKeys);
    var tiers = new Tiers(index, cipher, S3Provider::new, clock, inputs.meters());
    return new StoreCore(
        map.get().cluster(),
        index,
        time,
        map,
        around.disks,
        new ClusterTasks(around.onNodes, new TaskRunner(around.disks::disk), inputs.meters()),
        rootKeys,
        cipher,
        new Accounts(List.of(new Account(OWNER, "root", Map.of(ACCESS_KEY, SECRET_KEY)))),
        tiers,
        new StorageClasses(new MemberClasses(map, inputs.config()), tiers),
        creationTimes,
        new StoreCore.Host(
            true,
            Optional.empty(),
            Path.of(""),
            Path.of(""),
            Optional.empty(),
            () -> new IndexInspector.Inspection(0, List.of()),
            _ -> {},
            _ -> false,
            _ -> new GarbageSurvey.Answers(List.of(), false)));
  }

  private RunningReads runningReads() {
    return service.gateway.runningReads();
  }

  /** Returns the members that have disks. Invitations and keys are not simulated. */
  private Machines machines() {
    return new Machines(
        map.get().disks().stream().map(disk -> member(disk.node(), disk.az())).distinct().toList());
  }

  private Machine member(String name, String az) {
    var machine =
        Machine.of(
            name,
            az,
            InetSocketAddress.createUnresolved(name, Machine.DEFAULT_PORT),
            name,
            Set.of(ProcessRole.STORAGE));
    return removed.contains(name) ? machine.removed() : machine;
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

  /**
   * Returns a configuration with which everything happens within hours.
   *
   * @param receiver the web server that gets notifications
   * @param scheme empty to let the members choose their codes
   */
  public static NinebarkConfig config(InetSocketAddress receiver, Optional<Scheme> scheme)
      throws ConfigException {
    var url = "http://" + receiver.getAddress().getHostAddress() + ":" + receiver.getPort() + "/";
    var destination =
        new DestinationConfig(
            url, Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty(), Map.of());
    var config =
        ConfigFile.override(
            NinebarkConfig.DEFAULT,
            Map.of(
                "repair.grace",
                "15 min",
                "garbage-collection.orphan-age",
                "2 h",
                "scrub.flash-interval",
                "6 h",
                "scrub.hdd-interval",
                "6 h",
                "scrub.check-interval",
                "1 h",
                "lifecycle.day-length",
                DAY.toSeconds() + " s"),
            "simulation");
    config = Changed.with(config, "listen", new InetSocketAddress(PORT));
    config = Changed.with(config, "stripes", STRIPES);
    config =
        Changed.with(
            config,
            "gateway",
            Changed.with(config.gateway(), "destinations", Map.of("simulated", destination)));
    return config.withClasses(
        Map.of(
            StorageClasses.STANDARD, Changed.with(StorageClassConfig.DEFAULT, "scheme", scheme)));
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

    service
        .gateway
        .replicationTargets()
        .add(index.query(new Query.FindBucket(new BucketName(bucket))).orElseThrow(), target);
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

  public boolean isDrained(DiskId disk) throws IOException {
    var now = map.refresh();
    return now.draining().contains(disk) && now.groupsUsing(disk).isEmpty();
  }

  /** Adds the disk of a new node. Returns false if that is refused. */
  public boolean addDisk(DiskLocation location) throws IOException {
    return map.change(now -> Relocation.add(now, List.of(location)))
        instanceof Relocation.Result.Planned;
  }

  public CurrentClusterMap map() {
    return map;
  }

  /** Returns the value of a counter since this process has started. */
  public double counter(String name) {
    return meters.get(name).counter().count();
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
    return workers.reencodings.startClass(Reencoding.ALL);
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
        .flatMap(name -> meters.get(name).gauges().stream())
        .mapToDouble(Gauge::value)
        .sum();
  }

  /** Returns a group that lacks more than the positions of offline disks; empty if none does. */
  public Optional<String> incompleteGroup() throws IOException {
    var now = map.refresh();
    Predicate<DiskId> isAbsent = id -> disks.disk(id).filter(now::isIntact).isEmpty();
    return now.groups().stream()
        .filter(group -> {
          long offline =
              Stream.concat(
                      group.disks().stream(),
                      group.moving().map(PlacementGroup.PositionMove::from).stream())
                  .filter(isAbsent)
                  .distinct()
                  .count();
          return ShardVerification.remainingRedundancy(group, isAbsent)
              < group.scheme().m() - offline;
        })
        .findFirst()
        .map(PlacementGroup::toString);
  }

  /** Returns a problem that an operator would see; empty if all is well. */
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
    if (!earlierCodes.kinds().isEmpty()) {
      return Optional.of("data in earlier codes: " + earlierCodes.kinds());
    }
    var losses = workers.scrubber.repair().losses();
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
