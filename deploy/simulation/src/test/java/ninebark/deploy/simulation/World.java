package ninebark.deploy.simulation;

import io.netty.resolver.DefaultAddressResolverGroup;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import ninebark.deploy.process.SimulatedGateway;
import ninebark.gateway.access.identities.Session;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Upgrade;
import ninebark.metadata.fixture.ExpectedLedger;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.Extent;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.placement.FaultTolerance;

/** One or two clusters with their clients and operators. */
final class World {
  private static final int MAX_CALMNESS_BITS = 6;

  /** In calmer clusters, background tasks make longer pauses, too. */
  private static final int MAX_BUSY_CALMNESS = 2;

  /** Time in which all must be well after the last fault. */
  private static final Duration RECOVERY = Duration.ofHours(2);

  /** Time in which the loss of one more node must be no danger: less than until disks fail. */
  private static final Duration REPAIR = Duration.ofMinutes(10);

  /** Time without a node, in which others take its shards. */
  private static final Duration OUTAGE = Duration.ofSeconds(40);

  private static final Duration CALM = Duration.ofSeconds(20);
  private static final Duration BUSY_PAUSE = Duration.ofMillis(500);
  private static final int BUSY_CLIENTS = 4;

  /** Time until failed uploads count as such, and are found. */
  private static final Duration RECLAMATION = Duration.ofHours(8);

  /** Longer than garbage waits until it is erased. Most simulations end sooner. */
  private static final Duration GARBAGE_COLLECTION = Duration.ofMinutes(20);

  /** Time in which the halves of a nearly empty index drop each other's rows after a split. */
  private static final Duration TRIM = Duration.ofMinutes(2);

  /** Time in which a cluster without faults moves all its objects into packs. */
  private static final Duration PACKING = Duration.ofMinutes(3);

  /** Time between two attempts of an operator. */
  private static final Duration PATIENCE = Duration.ofSeconds(20);

  private static final String PACKED_BYTES_METRIC = "ninebark.stripes.packed.bytes";
  private static final Duration WRONG_DATE = Duration.ofMinutes(3);
  private static final Duration START = Duration.ofMinutes(5);

  private static final int MAX_ATTEMPTS = 100_000;
  private static final int MAX_PARTITIONS = 8;

  /**
   * One in so many clusters begins at the previous feature level, and is upgraded amid the faults.
   */
  private static final int UPGRADED_PART = 4;

  final Scheduler scheduler;
  final Random random;

  /**
   * Time between two requests and between two faults, as a multiple of that in the busiest
   * clusters. Some bugs need many requests, others hours.
   */
  final int calmness;

  final Network network;

  /** The cluster of the clients, and sometimes a second one. */
  final List<Site> sites = new ArrayList<>();

  private final Site first;
  final Network.Host clientHost;
  private final Network.Host receiverHost;
  private final EventReceiver receiver;

  /** True if a bucket is replicated to another bucket, at the second site if there is one. */
  private final boolean isReplicated;

  /** True if the copy is also written to, and copied back. */
  private final boolean isCopiedBack;

  /** Present once a bucket is replicated in one direction. */
  private Optional<TargetOfReplication> target = Optional.empty();

  private Optional<Clients> clients = Optional.empty();
  private Optional<String> lastProblem = Optional.empty();
  private final Faults faults;
  private final boolean isUpgraded;
  private boolean hasStoreTime;

  /**
   * @param fault a broken promise of the log
   * @param without kinds of faults that do not happen
   */
  World(long seed, ReplicatedLog.Fault fault, Set<Faults.Kind> without) throws IOException {
    // The first numbers of neighbouring seeds would be similar.
    random = new Random(new SplittableRandom(seed).nextLong());
    isUpgraded = Math.floorMod(seed, UPGRADED_PART) == UPGRADED_PART - 1;
    calmness = 1 << random.nextInt(MAX_CALMNESS_BITS);
    scheduler = new Scheduler(random, calmness <= MAX_BUSY_CALMNESS);
    network = new Network(scheduler);
    SimulatedSockets.use(network);
    clientHost = network.add("client");
    receiverHost = network.add("receiver");
    receiver = new EventReceiver(scheduler);
    var shape = Site.Shape.values()[Math.floorMod(seed, Site.Shape.values().length)];
    var notified = new InetSocketAddress(receiverHost.address, EventReceiver.PORT);
    first = new Site("", shape, Site.MAX_NODES, network, notified, fault);
    sites.add(first);
    isReplicated = random.nextBoolean();
    isCopiedBack = isReplicated && random.nextBoolean();
    if (isReplicated && random.nextBoolean()) {
      sites.add(new Site("second-", shape, 0, network, notified, ReplicatedLog.Fault.NONE));
    }
    faults = new Faults(this, without);
  }

  /**
   * Starts all processes, then the clients, then the faults. Clients and faults are busy for so
   * long, or longer in a calmer cluster.
   */
  void run(int clientCount, Duration maxPause, Duration busyTime) {
    sites.forEach(Site::startNodes);
    clientHost.boot();
    receiverHost.boot();
    receiverHost.run("start", receiver::start);
    clients =
        Optional.of(
            new Clients(
                scheduler,
                first.endpoints(),
                sites.getLast().endpoints(),
                isCopiedBack,
                !faults.kinds().contains(Faults.Kind.CLOCK),
                first.index::wasSplit));
    await(
        "the first clients are served",
        START,
        () -> {
          for (var site : sites) {
            raiseFeatureLevel(site, MemoryRows.NEWEST_LEVEL - (isUpgraded ? 1 : 0));
            site.startGateways(clientHost);
          }
          clients().createBuckets();
          var index = first.index.client(clientHost);
          var bucket = index.query(new Query.FindBucket(new BucketName(Clients.BUCKET)));
          var _ = index.submit(new Command.WatchChanges(bucket.orElseThrow().id()));
          var limited = index.query(new Query.FindBucket(new BucketName(LimitedBucket.NAME)));
          var _ =
              index.submit(new Command.SetQuota(limited.orElseThrow().id(), LimitedBucket.QUOTA));
          clients().createSources();
          usePacksAndCache();
          if (beginsWithSplit()) {
            clients().deleteOnlyCopyAfter(this::splitBeforeSources);
          }
          clients().startNotifications();
          if (isReplicated) {
            replicate(first, VersionKeeper.BUCKET, sites.getLast(), VersionKeeper.REPLICA);
          }
          if (isCopiedBack) {
            replicate(sites.getLast(), VersionKeeper.REPLICA, first, VersionKeeper.BUCKET);
          }
        });
    for (int number = 0; number < clientCount; number++) {
      clientHost.run("client-" + number, () -> clients().run(maxPause.multipliedBy(calmness)));
    }
    if (isReplicated && !isCopiedBack) {
      target = Optional.of(new TargetOfReplication(clients(), faults::isOver));
      clientHost.run("status", this::checkStatus);
    }
    clientHost.run(
        "upgrade",
        () -> {
          Thread.sleep(isUpgraded ? busyTime.multipliedBy(calmness).dividedBy(2) : Duration.ZERO);
          finishUpgrade();
        });
    faults.begin();
    run(busyTime.multipliedBy(calmness));
  }

  /**
   * Returns true if the index is first split between a copy and its source, so that two partitions
   * share stripes. Random splits do that too rarely, and packs or merges would end the sharing.
   */
  private boolean beginsWithSplit() {
    var kinds = faults.kinds();
    return kinds.contains(Faults.Kind.SPLIT)
        && !kinds.contains(Faults.Kind.PACKING)
        && !kinds.contains(Faults.Kind.MERGE);
  }

  private void splitBeforeSources() throws IOException, InterruptedException {
    if (!first.onGateway(
        clientHost, gateway -> gateway.split(Clients.BUCKET, Clients.SOURCE_PREFIX))) {
      throw new IllegalStateException("the first split of the index was refused");
    }
    Thread.sleep(TRIM);
  }

  /** Proves that uploads reach packs and reads the cache, so that the faults meet both. */
  private void usePacksAndCache() throws InterruptedException {
    double before = total(PACKED_BYTES_METRIC);
    clients().createLarge();
    if (total(PACKED_BYTES_METRIC) - before < Clients.PACKED_BYTES) {
      throw new IllegalStateException("a large upload has not filled packs");
    }
    try {
      clients().readOften();
    } catch (IOException unavailable) {
      throw new Violation("a read failed before any fault: " + unavailable);
    }
    if (total("ninebark.stripes.cache.hit.bytes") == 0) {
      throw new IllegalStateException("no read was served by the cache");
    }
  }

  private double total(String counter) {
    return first.gateways.stream()
        .flatMap(host -> host.running().stream())
        .mapToDouble(gateway -> gateway.counter(counter))
        .sum();
  }

  private void finishUpgrade() throws InterruptedException {
    for (var site : sites) {
      raiseFeatureLevel(site, MemoryRows.NEWEST_LEVEL);
      var index = site.index.client(clientHost);
      while (!hasStoreTime(index)) {
        Thread.sleep(Duration.ofSeconds(1));
      }
    }
    hasStoreTime = true;
  }

  private static boolean hasStoreTime(Index index) {
    try {
      return index.query(new Query.ReadStoreTime()).isPresent();
    } catch (IOException unavailable) {
      return false;
    }
  }

  /**
   * Returns true once the upgrade is finished. Until then, nothing protects against a wrong date.
   */
  boolean hasStoreTime() {
    return hasStoreTime;
  }

  /**
   * Sets all clocks years ahead, for long enough that lifecycle rules run. Random faults do that
   * too rarely.
   */
  void jumpWithAllClocks() {
    clients().stop();
    faults.heal();
    // Earlier faults would set the clocks right again.
    run(WRONG_DATE);
    awaitOrder();
    await(
        "a young object outlives a wrong date",
        RECOVERY,
        () ->
            clients()
                .keepYoungObjectDuring(() -> {
                  for (var error : List.of(Duration.ofDays(3_650), Duration.ZERO)) {
                    first.hosts().forEach(host -> host.process().setClockError(error));
                    Thread.sleep(WRONG_DATE);
                  }
                }));
  }

  /** Restarts the gateways, because their caches could hide that shards are lost. */
  void emptyCaches() {
    for (var gateway : first.gateways) {
      first.stop(gateway.host, false);
      first.start(gateway.host);
    }
    clients().reconnect();
    awaitOrder();
  }

  private void raiseFeatureLevel(Site site, int featureLevel) throws InterruptedException {
    var index = site.index.client(clientHost);
    while (true) {
      try {
        var _ = index.submit(new Command.RaiseFeatureLevel(featureLevel));
        if (featureLevel == Upgrade.OLDEST_LEVEL) {
          ExpectedLedger.build(index);
        }
        return;
      } catch (IOException unavailable) {
        Thread.sleep(Duration.ofSeconds(1));
      }
    }
  }

  /** Checks again and again that the target has what the status says. */
  private void checkStatus() throws InterruptedException {
    while (!faults.isOver()) {
      Thread.sleep(Duration.ofSeconds(20));
      try {
        var until = first.onGateway(clientHost, SimulatedGateway::verifiedUntil);
        if (until.isPresent()) {
          target.orElseThrow().checkEqualUntil(until.get());
        }
      } catch (IOException unavailable) {
        // Without a status, nothing is promised.
      }
    }
  }

  /** Causes a fault at the target of replication, unless clients write there too. */
  void onTarget(TargetOfReplication.Fault fault) {
    target.ifPresent(bucket -> clientHost.run("fault of the target", () -> bucket.cause(fault)));
  }

  /** Drops the changes that wait for the target, and starts no resync. */
  void dropChanges() {
    onTarget(
        _ -> first.onGateway(clientHost, gateway -> gateway.dropChanges(VersionKeeper.BUCKET)));
  }

  /** Lets gateways replicate a bucket to another bucket, by the rules for a second site. */
  private void replicate(Site from, String bucket, Site to, String replica)
      throws InterruptedException {
    var target = to.gateways.getLast().host.address;
    while (true) {
      try {
        var name =
            from.onGateway(clientHost, gateway -> gateway.addReplica(bucket, target, replica));
        // Without existing objects, only a resync sends what the feed has dropped.
        clients()
            .startReplication(bucket, name, faults.kinds().contains(Faults.Kind.DROPPED_CHANGES));
        return;
      } catch (IOException unavailable) {
        lastProblem = Optional.of(unavailable.toString());
        Thread.sleep(Duration.ofSeconds(1));
      }
    }
  }

  /** Lets time pass. */
  void run(Duration duration) {
    scheduler.run(duration);
    scheduler
        .failure()
        .ifPresent(found -> {
          throw found instanceof Violation violation
              ? violation
              : new IllegalStateException("the simulation failed: " + found, found);
        });
  }

  Clients clients() {
    return clients.orElseThrow();
  }

  /** Runs an action on the clients' host; returns when it has ended. */
  void await(String name, Duration limit, Network.Action action) {
    var isDone = new AtomicBoolean();
    clientHost.run(
        name,
        () -> {
          action.run();
          isDone.set(true);
        });
    long end = scheduler.nanoTime() + limit.toNanos();
    while (!isDone.get()) {
      if (scheduler.nanoTime() >= end) {
        throw new Violation(
            "%s: not within %s, %s%s"
                .formatted(
                    name, limit, lastProblem.orElse("no problem"), clientHost.waitingThreads()));
      }
      run(Duration.ofSeconds(1));
    }
  }

  private List<Site.GatewayHost> gateways() {
    return sites.stream().flatMap(site -> site.gateways.stream()).toList();
  }

  /**
   * Ends all faults. Then everything must be well again within a bounded time, and nothing may be
   * lost.
   *
   * @param ages true to wait until data that is no longer needed must be gone
   */
  void finish(boolean ages) {
    clients().stop();
    faults.heal();
    await("clients get their responses", RECOVERY, this::awaitIdleClients);
    awaitOrder();
    loseHandoffDisk();
    await("clients get the next responses", RECOVERY, this::awaitIdleClients);
    awaitOrder();
    await("a node is drained", RECOVERY, this::drainDuringOutage);
    awaitOrder();
    clients().continueInCalm();
    startBusyClients();
    run(CALM);
    clients().stop();
    await("clients get their last responses", START, this::awaitIdleClients);
    await("all objects are readable", RECOVERY, this::checkReadable);
    clients().check();
    await("each shard exists", RECOVERY, this::checkShards);
    await("the counters are exact", RECOVERY, this::checkCounters);
    await(
        "each change is in the feed",
        RECOVERY,
        () -> clients().checkChanges(first.anyGateway().gateway().changes(Clients.BUCKET)));
    await("each rename has ended", RECOVERY, clients()::awaitRenames);
    await("each new version was announced", RECOVERY, this::awaitNotifications);
    if (isReplicated) {
      await("the replica has all versions", RECOVERY, this::awaitReplica);
      await("the status says that the replica is equal", RECOVERY, this::awaitVerified);
    }
    await("the quota is exact", RECOVERY, clients()::checkQuota);
    await("no request occupies memory", RECOVERY, this::awaitFreeMemory);
    if (ages) {
      await("old objects have expired", RECLAMATION, clients()::awaitExpiry);
      for (var site : sites) {
        await("the space of unreferenced stripes is free", RECLAMATION, () -> awaitSpace(site));
      }
    }
    boolean packs = faults.kinds().contains(Faults.Kind.PACKING);
    if (packs) {
      await(
          "a member of a pack is deleted",
          RECOVERY,
          () -> clients().deleteOneNeighbourAfter(this::packAllObjects));
    }
    if (ages || beginsWithSplit() || packs) {
      run(GARBAGE_COLLECTION);
    }
    emptyCaches();
    await("all objects are still on the disks", RECOVERY, this::checkReadable);
    sites.forEach(site -> site.index.logs().forEach(this::checkReplicas));
    if (first.servedTasks.isEmpty()) {
      throw new IllegalStateException("no storage node has run a task, so none was tested");
    }
  }

  private void packAllObjects() throws InterruptedException {
    // A re-encoding covers only the versions that were created before it began.
    Thread.sleep(CALM);
    pack(first);
    Thread.sleep(PACKING);
  }

  private void startBusyClients() {
    for (int number = 0; number < BUSY_CLIENTS; number++) {
      clientHost.run("busy-client", () -> clients().run(BUSY_PAUSE));
    }
  }

  private void awaitOrder() {
    for (var site : sites) {
      await(
          "the gateways of a site find all in order",
          RECOVERY,
          () -> {
            while (problem(site).isPresent()) {
              Thread.sleep(Duration.ofSeconds(5));
            }
          });
    }
  }

  /**
   * Stops a node while clients write. When it returns, the node that has taken its shards goes
   * away. Soon this must be no danger.
   */
  private void loseHandoffDisk() {
    // Damage is another loss, so then the damaged node is the one that goes away.
    boolean isDamaged = faults.kinds().contains(Faults.Kind.DAMAGE);
    var nodes = first.nodes;
    var lost = nodes.get(isDamaged ? nodes.size() - 1 : random.nextInt(nodes.size()));
    clients().resume();
    startBusyClients();
    first.stop(lost.host(), false);
    run(OUTAGE);
    var handoffDisks =
        first.anyGateway().running().stream()
            .flatMap(gateway -> gateway.map().get().groups().stream())
            .flatMap(group -> group.handoffDisks().values().stream())
            .collect(Collectors.toSet());
    var second =
        nodes.stream()
            .filter(node -> node.host() != lost.host() && handoffDisks.contains(node.disk().id()))
            .findFirst()
            .filter(_ -> !isDamaged)
            .orElse(nodes.getFirst());
    first.start(lost.host());
    await("reported shards are verified", REPAIR, this::awaitVerifiedGaps);
    first.stop(second.host(), false);
    clients().stop();
    await("data is safe again without one node", REPAIR, this::awaitRedundancy);
    first.hosts().forEach(first::start);
  }

  /**
   * Destroys an AZ while clients write. The operator gives it up, and later replaces it by a new
   * one. In between, a gateway is killed. The data must then survive the loss of another AZ.
   */
  void destroyAz() {
    faults.heal();
    awaitOrder();
    await(
        "the other AZs get disks to take over",
        RECOVERY,
        () -> {
          for (var az : List.of("az-2", "az-3", "az-2", "az-3")) {
            addNode(az);
          }
        });
    awaitOrder();
    var destroyed =
        first.nodes.stream().filter(node -> node.disk().location().az().equals("az-1")).toList();
    for (var node : destroyed) {
      first.stop(node.host(), true);
      first.nodes.remove(node);
      node.disk().discard();
    }
    run(OUTAGE);
    for (var node : destroyed) {
      await("a destroyed node is given up", START, () -> insist("fail", node));
    }
    var gateway = first.anyGateway().host;
    first.stop(gateway, false);
    first.start(gateway);
    awaitMap(
        "the other AZs have all shards",
        map ->
            map.failed().stream().allMatch(disk -> map.groupsUsing(disk).isEmpty())
                && map.groups().stream().allMatch(group -> group.missing().isEmpty()));

    await(
        "a new AZ joins",
        RECOVERY,
        () -> {
          for (int count = 0; count < destroyed.size(); count++) {
            addNode("az-4");
          }
        });
    awaitMap(
        "the data is spread over three AZs again",
        map ->
            map.shardMoves().isEmpty()
                && FaultTolerance.of(map.groups(), map.domains()).azs().survived() > 0
                && !map.balancing());
    for (var node : destroyed) {
      await("a destroyed node is removed", RECOVERY, () -> insist("remove", node));
    }
    awaitOrder();

    clients().stop();
    await("clients get their responses", RECOVERY, this::awaitIdleClients);
    emptyCaches();
    first.nodes.stream()
        .filter(node -> node.disk().location().az().equals("az-2"))
        .forEach(node -> first.stop(node.host(), true));
    run(OUTAGE);
    await("all objects are readable without another AZ", RECOVERY, this::checkReadable);
  }

  private void addNode(String az) throws IOException, InterruptedException {
    var node = first.addNode(az);
    first.start(node.host());
    Thread.sleep(Duration.ofSeconds(5));
    if (!first.onGateway(clientHost, gateway -> gateway.addDisk(node.disk().location()))) {
      throw new Violation(node.host() + " cannot join");
    }
  }

  /** Runs a command for a node until it is accepted. */
  private void insist(String command, NetworkDisks.Node node)
      throws IOException, InterruptedException {
    for (lastProblem = runDiskCommand(first, command, node);
        lastProblem.isPresent();
        lastProblem = runDiskCommand(first, command, node)) {
      Thread.sleep(PATIENCE);
    }
  }

  private void awaitMap(String name, Predicate<ClusterMap> condition) {
    await(
        name,
        RECOVERY,
        () -> {
          while (first
              .anyGateway()
              .running()
              .map(gateway -> gateway.map().get())
              .filter(condition)
              .isEmpty()) {
            Thread.sleep(Duration.ofSeconds(5));
          }
        });
  }

  private void checkReadable() throws IOException, InterruptedException {
    var failures = clients().readAll();
    if (!failures.isEmpty()) {
      throw new Violation("not readable although all is well: " + failures);
    }
  }

  /**
   * Drains a node that has a shard of some object. The node that must take this shard goes away, so
   * the first one must keep it: repairs would soon hide that it is lost.
   */
  private void drainDuringOutage() throws IOException, InterruptedException {
    var gateway = first.anyGateway().gateway();
    var extents = new ArrayList<Extent>();
    for (var key : clients().keys()) {
      extents.addAll(gateway.extents(Clients.BUCKET, key));
    }
    if (extents.isEmpty()) {
      return;
    }
    var extent = extents.getFirst();
    var map = gateway.map();
    var drained = map.refresh().group(extent.group()).orElseThrow().disks().getLast();
    if (first.hasGateway(first.node(drained).host())
        || runDiskCommand(first, "drain", first.node(drained)).isPresent()) {
      return;
    }
    var target = Optional.<DiskId>empty();
    while (target.isEmpty()) {
      Thread.sleep(Duration.ofMillis(200));
      var current = map.refresh();
      if (current.group(extent.group()).isEmpty()) {
        // The code was too wide for the remaining disks, so the drain has re-encoded the objects.
        checkReadable();
        return;
      }
      target =
          current.shardMoves().stream()
              .filter(move -> move.group().equals(extent.group()) && move.from().equals(drained))
              .map(PlacementGroup.ShardMove::to)
              .findFirst();
    }
    var away = first.node(target.get()).host();
    first.stop(away, false);
    Thread.sleep(OUTAGE);
    var group = first.anyGateway().gateway().map().refresh().group(extent.group()).orElseThrow();
    if (!group.uses(drained) && group.disks().contains(target.get())) {
      throw new Violation(drained + " was released before " + target.get() + " had its shards");
    }
    first.start(away);
  }

  /**
   * Waits while stripes are known that lack shards. To verify their repair may need all disks, so
   * if one goes away before, the group counts as incomplete until it is back.
   */
  private void awaitVerifiedGaps() throws InterruptedException {
    while (first.anyGateway().running().stream()
        .flatMap(gateway -> gateway.map().get().groups().stream())
        .anyMatch(group -> !group.missing().gaps().isEmpty())) {
      Thread.sleep(Duration.ofSeconds(1));
    }
  }

  private void awaitNotifications() throws InterruptedException {
    receiver.calm();
    for (var version : clients().storedVersions().toList()) {
      while (!receiver.has(version)) {
        lastProblem = Optional.of("no notification about version " + version);
        Thread.sleep(Duration.ofSeconds(10));
      }
    }
  }

  private void awaitFreeMemory() throws IOException, InterruptedException {
    for (var gateway : gateways()) {
      double used = gateway.gateway().usedMemory();
      while (used > 0) {
        lastProblem = Optional.of(gateway.host + " uses " + used + " bytes");
        Thread.sleep(Duration.ofSeconds(10));
        used = gateway.gateway().usedMemory();
      }
    }
  }

  private void awaitReplica() throws IOException, InterruptedException {
    for (lastProblem = clients().replicaProblem();
        lastProblem.isPresent();
        lastProblem = clients().replicaProblem()) {
      Thread.sleep(Duration.ofSeconds(10));
    }
  }

  private void awaitVerified() throws IOException, InterruptedException {
    while (first.onGateway(clientHost, SimulatedGateway::verifiedUntil).isEmpty()) {
      Thread.sleep(Duration.ofSeconds(10));
    }
  }

  /** Compares the replicas at a moment when they have applied the same entries. */
  private void checkReplicas(ReplicatedLog log) {
    var applied = log.replicas().stream().map(ReplicatedLog.Replica::applied);
    for (int attempt = 0; applied.distinct().count() > 1; attempt++) {
      if (attempt > MAX_ATTEMPTS) {
        throw new Violation("an index replica does not catch up");
      }
      run(Duration.ofMillis(20));
      applied = log.replicas().stream().map(ReplicatedLog.Replica::applied);
    }
    if (log.replicas().stream().map(ReplicatedLog.Replica::stateHash).distinct().count() > 1) {
      throw new Violation("the index replicas differ");
    }
  }

  private void awaitIdleClients() throws InterruptedException {
    while (!clients().areIdle()) {
      Thread.sleep(Duration.ofSeconds(1));
    }
  }

  /** Waits until no group lacks more than the shards of the disks that are away. */
  private void awaitRedundancy() throws InterruptedException {
    while (true) {
      // At first, gateways have not noticed that a disk is away.
      Thread.sleep(PATIENCE);
      try {
        lastProblem = first.onGateway(clientHost, SimulatedGateway::incompleteGroup);
        if (lastProblem.isEmpty()) {
          return;
        }
      } catch (IOException unavailable) {
        lastProblem = Optional.of(unavailable.toString());
      }
    }
  }

  private Optional<String> problem(Site site) {
    for (var gateway : site.gateways) {
      try {
        lastProblem = site.on(clientHost, gateway, SimulatedGateway::problem);
      } catch (IOException unavailable) {
        lastProblem = Optional.of(unavailable.toString());
      }
      if (lastProblem.isPresent()) {
        return lastProblem;
      }
    }
    return Optional.empty();
  }

  private void checkCounters() throws IOException {
    var counted = first.anyGateway().gateway().count(Clients.BUCKET);
    var listed = clients().measure(clients().new Session(), Clients.BUCKET);
    if (!counted.equals(listed)) {
      throw new Violation("the counters say " + counted + ", the listing " + listed);
    }
  }

  /** Waits until the disks hold only stripes that the index names. */
  private void awaitSpace(Site site) throws IOException, InterruptedException {
    while (true) {
      var stored = new HashSet<StripeId>();
      for (var node : site.nodes) {
        node.disk()
            .store()
            .orElseThrow()
            .list(Optional.empty(), Integer.MAX_VALUE)
            .forEach(shard -> stored.add(shard.key().stripe()));
      }
      var unreferenced = site.anyGateway().gateway().unreferenced(stored);
      if (unreferenced.isEmpty()) {
        return;
      }
      lastProblem = Optional.of("unreferenced on the disks: " + unreferenced);
      Thread.sleep(Duration.ofMinutes(10));
    }
  }

  /** Checks that each shard of each object is on the disk where the cluster map expects it. */
  private void checkShards() throws IOException {
    // The disks are listed last, because an object may be re-encoded into new shards meanwhile.
    var gateway = first.anyGateway().gateway();
    var extents = new LinkedHashMap<String, List<Extent>>();
    for (var key : clients().keys()) {
      extents.put(key, gateway.extents(Clients.BUCKET, key));
    }
    var map = gateway.map().refresh();
    var stored = new HashMap<DiskId, Set<ShardKey>>();
    for (var node : first.nodes) {
      var keys = new HashSet<ShardKey>();
      node.disk()
          .store()
          .orElseThrow()
          .list(Optional.empty(), Integer.MAX_VALUE)
          .forEach(shard -> keys.add(shard.key()));
      stored.put(node.disk().id(), keys);
    }
    for (var key : extents.keySet()) {
      for (var extent : extents.get(key)) {
        var group = map.group(extent.group()).orElseThrow();
        for (int shard = 0; shard < group.scheme().n(); shard++) {
          boolean isImplied = shard >= extent.storedDataShardCount() && shard < group.scheme().k();
          var name = new ShardKey(extent.group(), extent.stripe(), shard);
          if (!isImplied && !stored.get(group.disks().get(shard)).contains(name)) {
            throw new Violation(key + ": shard " + name + " counts, but its disk lacks it");
          }
        }
      }
    }
  }

  /** Returns true if status reports no problem. */
  private boolean isWell() {
    return sites.stream().allMatch(site -> problem(site).isEmpty());
  }

  /** Runs an operator's work, which begins only if status reports no problem. */
  private void operate(Network.Action work) {
    clientHost.run(
        "operator",
        () -> {
          if (isWell() && !faults.isOver()) {
            try {
              work.run();
            } catch (IOException unavailable) {
              // The operator gives up.
            }
          }
        });
  }

  /** Replaces a drive by an empty one. */
  void replaceDrive(Site site, NetworkDisks.Node node) {
    operate(() -> {
      site.stop(node.host(), false);
      node.disk().replace(new UUID(3, random.nextLong()));
      site.start(node.host());
    });
  }

  /** Adds a storage node. */
  void expand(Site site) {
    operate(() -> {
      if (site.hasRoom()) {
        var node = site.addNode();
        site.start(node.host());
        Thread.sleep(PATIENCE);
        var _ = site.onGateway(clientHost, gateway -> gateway.addDisk(node.disk().location()));
      }
    });
  }

  /** Drains a storage node and switches it off when nothing needs it, or changes the plan. */
  void drain(Site site, NetworkDisks.Node node) {
    operate(() -> {
      // Clients keep using the gateways with which the cluster began.
      if (site.hasGateway(node.host()) || runDiskCommand(site, "drain", node).isPresent()) {
        return;
      }
      boolean isCancelled = random.nextInt(4) == 0;
      while (!faults.isOver()) {
        Thread.sleep(PATIENCE);
        try {
          if (isCancelled
              ? runDiskCommand(site, "cancel", node).isEmpty()
              : site.onGateway(clientHost, gateway -> gateway.isDrained(node.disk().id()))) {
            if (!isCancelled) {
              site.removed.add(node.host().name);
              site.stop(node.host(), true);
              site.nodes.remove(node);
              node.disk().discard();
            }
            return;
          }
        } catch (IOException unavailable) {
          // Try again.
        }
      }
    });
  }

  private Optional<String> runDiskCommand(Site site, String command, NetworkDisks.Node node)
      throws IOException {
    return site.onGateway(clientHost, gateway -> gateway.runDiskCommand(command, node.host().name));
  }

  /** Replaces an index replica by one on a new machine. */
  void replaceReplica(Site site) {
    operate(() -> {
      if (site.index.hosts().size() > Site.REPLICA_COUNT) {
        // Another server is being replaced.
        return;
      }
      var left = site.index.hosts().get(random.nextInt(site.index.hosts().size()));
      var joined = site.newReplica();
      site.index.join(joined);
      site.start(joined);
      while (!site.index.leave(left, joined)) {
        Thread.sleep(PATIENCE);
      }
      site.stop(left, true);
      // A machine with other roles returns without its replica.
      site.start(left);
    });
  }

  /** Splits the index at any key. As in a real store, that does not wait until all is well. */
  void split(Site site) {
    if (site.index.logs().size() < MAX_PARTITIONS) {
      askGateway(site, gateway -> gateway.split(random));
    }
  }

  /** Merges any partition of the index with the one before it. */
  void merge(Site site) {
    askGateway(site, gateway -> gateway.merge(random));
  }

  void pack(Site site) {
    askGateway(site, SimulatedGateway::pack);
  }

  private void askGateway(Site site, Site.GatewayCall<Boolean> change) {
    clientHost.run(
        "operator",
        () -> {
          try {
            var _ = site.onGateway(clientHost, change);
          } catch (IOException refusedOrUnavailable) {
            // Other requests must finish what was begun.
          }
        });
  }

  /** Restarts all processes one after the other, as in an upgrade. */
  void restartAll(Site site) {
    operate(() -> {
      for (var host : site.hosts()) {
        while (!faults.isOver() && !isWell()) {
          Thread.sleep(PATIENCE);
        }
        if (faults.isOver()) {
          return;
        }
        site.stop(host, false);
        Thread.sleep(Site.RESTART_DELAY);
        site.start(host);
      }
    });
  }

  /**
   * Ends the simulation. Threads that waited may keep its objects, but not the content of files.
   */
  void close() {
    scheduler.close();
    // Netty would keep the event loops of killed processes, and by them the whole world.
    DefaultAddressResolverGroup.INSTANCE.close();
    sites.forEach(site -> site.nodes.forEach(node -> node.disk().discard()));
  }

  int requestCount() {
    return clients.map(all -> all.acknowledged() + all.failed()).orElse(0);
  }

  Faults faults() {
    return faults;
  }

  @Override
  public String toString() {
    return "%s, calmness %d, faults %s, %d operations and %d failed ones"
        .formatted(
            sites,
            calmness,
            faults,
            clients.map(Clients::acknowledged).orElse(0),
            clients.map(Clients::failed).orElse(0));
  }
}
