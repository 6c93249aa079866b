package ninebark.deploy.process;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import ninebark.deploy.admin.lifecycle.DocumentRules;
import ninebark.deploy.membership.EarlierCodes;
import ninebark.deploy.setup.config.AvailableMemory;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.Planning;
import ninebark.gateway.record.RunningReads;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.lifecycle.access.AccessRecorder;
import ninebark.lifecycle.garbage.GarbageCollector;
import ninebark.lifecycle.garbage.GarbageSurvey;
import ninebark.lifecycle.garbage.GarbageUsers;
import ninebark.lifecycle.garbage.NearlyFullDisks;
import ninebark.lifecycle.garbage.SnapshotHold;
import ninebark.lifecycle.pack.CompactionProgress;
import ninebark.lifecycle.pack.GroupEvacuation;
import ninebark.lifecycle.pack.PackCompactor;
import ninebark.lifecycle.pack.ReencodingWorker;
import ninebark.lifecycle.rules.AbandonedUploads;
import ninebark.lifecycle.rules.LifecycleWorker;
import ninebark.lifecycle.rules.TransitionWorker;
import ninebark.metadata.Content;
import ninebark.metadata.Maintenance;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.StoreClock;
import ninebark.metadata.lease.BackgroundLeader;
import ninebark.metadata.raft.replica.SelfRepairingIndex;
import ninebark.metadata.snapshot.IndexSnapshots;
import ninebark.scrubber.Scrubber;
import ninebark.scrubber.failover.DiskFailover;
import ninebark.scrubber.failover.FailingDrives;
import ninebark.scrubber.rebalance.Rebalancer;
import ninebark.scrubber.rebalance.StripeRebalancer;
import ninebark.scrubber.scrub.ScrubbedStore;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.DriveErrors;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.ClientTraffic;
import ninebark.storagenode.planner.StorePlanner;
import ninebark.storagenode.stripe.StripeCache;
import ninebark.storagenode.stripe.StripeConfig;
import ninebark.storagenode.stripe.StripeStore;
import ninebark.storagenode.task.NodePacks;

/**
 * The second part of a {@link Store}: the stripe store, and the workers that keep its data durable
 * and apply lifecycle rules. Most of them act only in the gateway that holds the lease.
 */
final class StoreWorkers {
  private final NinebarkConfig config;
  private final StoreClock clock;
  private final PrometheusMeterRegistry meters;
  private final OpenResources resources;
  private final SecureRandom random;
  private final StoreCore.Host host;
  private final Optional<IndexSnapshots> snapshots;
  private final PackCompactor compactor;
  private final List<StripeStore> stripeStores = new ArrayList<>();
  private final Optional<BackgroundLeader> lease;

  final StoreCore core;
  final BooleanSupplier isBackgroundLeader;
  final ClientTraffic traffic = new ClientTraffic();
  final Scrubber scrubber;
  final Maintenance maintenance;
  final DiskFailover diskFailover;
  private final FailingDrives failingDrives;
  final Rebalancer rebalancer;
  final StripeRebalancer stripeRebalancer;
  final StripeStore stripes;
  final GarbageCollector garbageCollector;
  final GarbageUsers garbageUsers;
  final TransitionWorker transitions;
  final DocumentRules rules;
  final LifecycleWorker lifecycle;
  final AbandonedUploads abandonedUploads;
  final ReencodingWorker reencodings;
  final AccessRecorder accesses;

  /**
   * @param runningReads those of the gateway; not called before {@link #start}
   */
  StoreWorkers(Store.Inputs inputs, StoreCore core, Supplier<RunningReads> runningReads)
      throws IOException {
    config = inputs.config();
    clock = inputs.clock();
    meters = inputs.meters();
    resources = inputs.resources();
    random = inputs.random();
    this.core = core;
    host = core.host();
    lease = host.isInCluster() ? Optional.of(backgroundLeader()) : Optional.empty();
    isBackgroundLeader = () -> lease.isEmpty() || lease.get().isHeld();
    scrubber = resources.add(scrubber(), host.indexFolder());
    maintenance = new Maintenance(core.index(), clock);
    diskFailover = resources.add(diskFailover());
    // Before the first status is requested.
    diskFailover.noteDisks();
    failingDrives = resources.add(failingDrives());
    rebalancer = resources.add(rebalancer());
    rebalancer.pauseWhile(this::areMovesPaused);

    snapshots =
        host.replica().map(present -> resources.add(snapshots(present), host.indexFolder()));
    var compaction = new CompactionProgress();
    garbageUsers = new GarbageUsers(snapshots, Optional.of(clientReads(runningReads)));
    var survey = new GarbageSurvey(core.index(), garbageUsers, host.peers());
    var nearlyFull =
        new NearlyFullDisks(
            this::diskStates, core.index(), survey, garbageUsers, isBackgroundLeader, compaction);
    stripes = clientStripes(nearlyFull);
    stripeRebalancer = resources.add(stripeRebalancer());
    transitions = transitions();
    compactor =
        resources.add(
            new PackCompactor(
                core.index(),
                stripes,
                core.map(),
                core.disks()::status,
                transitions::throttleFor,
                compaction,
                clock,
                config.lifecycle(),
                meters));
    garbageCollector = resources.add(garbageCollector(survey, nearlyFull));

    rules = new DocumentRules(core.index(), config.tiering());
    lifecycle =
        resources.add(
            new LifecycleWorker(
                core.index(), rules, transitions, clock, config.lifecycle(), meters));
    abandonedUploads =
        resources.add(
            new AbandonedUploads(
                core.index(),
                config.lifecycle().dayLength(),
                config.garbageCollection().abandonedUploadAge(),
                clock));
    reencodings = resources.add(reencodings());
    accesses =
        resources.add(new AccessRecorder(core.index(), config.lifecycle().day(), clock, meters));
  }

  void start() {
    scrubber.start(core.index().activity());
    diskFailover.start();
    failingDrives.start();
    rebalancer.start();
    stripeRebalancer.start();
    snapshots.ifPresent(IndexSnapshots::start);

    garbageCollector.start(core.hold().unlessHeld(RestoreHold.Scope.DISKS, isBackgroundLeader));
    lifecycle.start(isBackgroundLeader);
    abandonedUploads.start(isBackgroundLeader);
    reencodings.start(isBackgroundLeader);
    // Without garbage collection, a compaction only takes more space.
    compactor.start(core.hold().unlessHeld(RestoreHold.Scope.DISKS, isBackgroundLeader));
    accesses.start();
    resources.add(
        BackgroundLoop.whenIdle(
            "release of buffers",
            core.index().activity(),
            () -> stripeStores.forEach(StripeStore::discardIdleBuffers)));
  }

  /** Returns the worker with which a gateway empties the groups of earlier codes. */
  EarlierCodes earlierCodes() {
    var evacuation =
        new GroupEvacuation(
            core.index(),
            stripes,
            core.map(),
            transitions,
            StorageClasses.STANDARD,
            reencodings::countBytes);
    var uploadTime =
        Collections.max(
            List.of(config.garbageCollection().grace(), config.rebalance().internal().emptyTime()));
    return new EarlierCodes(
        core.index(),
        core.map(),
        core.disks(),
        core.classes(),
        evacuation,
        () -> clock.instant().minus(uploadTime),
        isBackgroundLeader);
  }

  private StripeStore clientStripes(NearlyFullDisks nearlyFull) throws IOException {
    var cache =
        resources.add(new StripeCache(config.stripes().cache(), host.isInCluster(), meters));
    long packMemoryBytes = AvailableMemory.packMemoryBytes(config);
    var services =
        new StripeStore.ClientServices(
            Optional.of(cache),
            Optional.of(core.tiers()),
            nearlyFull::isReclaiming,
            () -> packMemoryBytes,
            Optional.of(new NodePacks(core.tasks(), core.map(), core.disks()::disk)));
    return resources.add(
        stripes(
            config.stripes().withLongerTimeouts(config.disk().spinUpTime()),
            traffic,
            services,
            meters));
  }

  /** Leaves the background work to the other gateways from now on. */
  void releaseLease() {
    lease.ifPresent(OpenResources::close);
  }

  private BackgroundLeader backgroundLeader() {
    return resources.add(
        BackgroundLeader.start(
            core.index(),
            BackgroundLeader.LEASE,
            core.time()::isOwnClockRight,
            () -> host.replica().flatMap(SelfRepairingIndex::staysAway).isPresent(),
            core.creationTimes()::setGcWatermark,
            meters));
  }

  private Scrubber scrubber() throws IOException {
    return Scrubber.open(
        host.legacyJournal(),
        new ScrubbedStore(core.map(), core.disks(), core.tasks(), core.index(), host.inspector()),
        config.repair(),
        config.disk().sleep() ? config.scrub().forSleepingDrives() : config.scrub(),
        traffic,
        isBackgroundLeader,
        clock,
        meters);
  }

  private DiskFailover diskFailover() {
    return new DiskFailover(
        core.map(),
        core.disks()::disk,
        id -> core.disks().status(id).fault(),
        host.isBehindBrokenLink(),
        isBackgroundLeader,
        host.onMap(),
        () -> scrubber.check().request(),
        maintenance,
        config.repair(),
        config.rebalance().internal().pollInterval());
  }

  private FailingDrives failingDrives() {
    var kind = host.isInCluster() ? StorePlanner.Kind.CLUSTER : StorePlanner.Kind.SERVER;
    var planning = new Planning(core.index(), config, kind);
    return new FailingDrives(
        core.map(),
        core.disks()::status,
        (map, disk) -> planning.planner().drain(map, List.of(disk), planning.stored(), false),
        isBackgroundLeader);
  }

  private Rebalancer rebalancer() {
    return new Rebalancer(
        core.map(),
        core.disks()::disk,
        core.tasks(),
        this::areDisksNeeded,
        scrubber.repair()::reportDamage,
        isBackgroundLeader,
        clock,
        config.rebalance(),
        meters);
  }

  private StripeRebalancer stripeRebalancer() {
    return new StripeRebalancer(
        core.map(),
        core.disks()::disk,
        core.tasks(),
        core.index(),
        stripes,
        this::areDisksNeeded,
        scrubber.repair()::reportDamage,
        () -> isBackgroundLeader.getAsBoolean() && maintenance.ends().isEmpty(),
        core.creationTimes(),
        config.rebalance(),
        meters);
  }

  /** No data moves during a maintenance, unless it must leave a drive that is about to fail. */
  private boolean areMovesPaused() {
    return !maintenance.ends().isEmpty()
        && core.map().get().draining().stream()
            .flatMap(disk -> core.disks().status(disk).errors().stream())
            .noneMatch(errors -> errors.trend() == DriveErrors.Trend.FAILING);
  }

  /** Returns true if clients or urgent repairs need the disks more than rebalancing does. */
  private boolean areDisksNeeded() {
    return scrubber.clientsAreBusy() || scrubber.repair().isUrgent();
  }

  private StripeStore stripes(
      StripeConfig memory,
      ClientTraffic traffic,
      StripeStore.ClientServices services,
      MeterRegistry meters) {
    stripeStores.add(
        new StripeStore(
            memory,
            core.cipher(),
            core.map(),
            core.disks()::disk,
            core.creationTimes(),
            ThreadLocalRandom::current,
            scrubber,
            traffic,
            services,
            meters));
    return stripeStores.getLast();
  }

  private IndexSnapshots snapshots(SelfRepairingIndex present) {
    // Uploads that wait for space hold their buffers, and only a snapshot can free that space.
    var ownStripes =
        resources.add(
            stripes(
                config.stripes().withLeastMemory().withLongerTimeouts(config.disk().spinUpTime()),
                new ClientTraffic(),
                StripeStore.ClientServices.NONE,
                new SimpleMeterRegistry()));
    return new IndexSnapshots(
        host.indexCopy(),
        present,
        core.index(),
        new IndexSnapshots.Storage(
            ownStripes,
            StorageClasses.STANDARD,
            () -> core.classes().kind(StorageClasses.STANDARD),
            this::newContentId),
        core.cluster(),
        config.snapshots(),
        clock,
        meters);
  }

  private GarbageCollector garbageCollector(
      GarbageSurvey survey, GarbageCollector.EarlyErasure early) {
    return new GarbageCollector(
        core.index(),
        stripes,
        new SnapshotHold(
            core.index(),
            survey,
            clock,
            config.snapshots().interval(),
            config.garbageCollection().grace(),
            this::diskStates),
        early,
        clock,
        config.garbageCollection(),
        core.creationTimes()::setGcWatermark,
        meters);
  }

  private static GarbageUsers.ClientReads clientReads(Supplier<RunningReads> reads) {
    return new GarbageUsers.ClientReads() {
      @Override
      public boolean anyUndecidedSince(long nanos) {
        return reads.get().anyUndecidedSince(nanos);
      }

      @Override
      public List<Content> sending() {
        return reads.get().sending();
      }
    };
  }

  private List<DiskStatus> diskStates() {
    return core.map().get().disks().stream()
        .map(place -> core.disks().status(place.disk()))
        .toList();
  }

  private ReencodingWorker reencodings() {
    return new ReencodingWorker(
        core.index(),
        stripes,
        core.map(),
        transitions,
        compactor::request,
        clock,
        config.lifecycle(),
        meters);
  }

  private TransitionWorker transitions() {
    return new TransitionWorker(
        core.index(),
        stripes,
        core.classes()::longTermKinds,
        core.tiers(),
        core.map(),
        this::newContentId,
        scrubber::clientsAreBusy,
        config.lifecycle());
  }

  private long newContentId() {
    return random.nextLong() & Long.MAX_VALUE;
  }
}
