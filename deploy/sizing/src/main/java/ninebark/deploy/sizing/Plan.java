package ninebark.deploy.sizing;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.DoubleStream;
import ninebark.deploy.durability.PlannedDurability;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.ClusterPlan;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.lifecycle.garbage.GarbageCollector;
import ninebark.lifecycle.pack.ReencodingWorker;
import ninebark.metadata.Content;
import ninebark.metadata.SplitLimits;
import ninebark.metadata.pack.PackRewrite;
import ninebark.scrubber.check.ConsistencyChecker;
import ninebark.scrubber.scrub.ScrubConfig;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.ShortBody;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.planner.MissingTime;
import ninebark.storagenode.planner.RebuildRate;

/**
 * The calculation of an installation: its codes, space, memory, background work and durability. The
 * codes and the nines come from the same code as in a running store, and the work from {@link
 * WorkCosts}. All objects count as equally large, and as objects of the class STANDARD. Pure.
 */
public final class Plan {
  static final double DAY_SECONDS = 86_400;

  /** The part of a drive that no rebuild can fill, because of its reserves and its shard index. */
  private static final double RESERVED_SHARE = 0.005;

  /** The length of the rows of one object in the files of the index. */
  private static final double INDEX_BYTES_PER_OBJECT = 142;

  /** The replicas of a cluster, or the index of a single server and its mirrors. */
  private static final int INDEX_COPIES = 3;

  /** The filters and block indexes of these rows, which should stay in memory. */
  private static final double CACHED_BYTES_PER_OBJECT = 10;

  /** The heap of a store without data, and for the containers of each byte on its drives. */
  private static final double EMPTY_HEAP_BYTES = 256 << 20;

  private static final double HEAP_PER_STORED_BYTE = 1e-6;

  /** The default heap is this part of the machine's memory. */
  private static final int MEMORY_PER_HEAP = 4;

  /** Partitions of the index are split at their limit, and so have this part of it on average. */
  private static final double PARTITION_FILL = 0.7;

  /** The time that the leader and a node need for one entry of a disk's list of shards. */
  private static final double LISTED_SECONDS = 3e-6;

  /** The share of its time for which the consistency check works at most. */
  private static final double CHECK_SHARE = 0.5;

  /**
   * A kind of background work.
   *
   * @param interval the time in which it must be done once
   * @param load the work of one interval
   * @param traffic the bytes of that work between processes and drives, which may pass the network
   * @param seconds the least time that this work takes beside the clients
   */
  public record Pass(String name, Duration interval, Load load, double traffic, double seconds) {
    public boolean fits() {
      return seconds <= interval.toSeconds();
    }
  }

  private final Installation given;
  private final Installation store;
  private final List<Long> driveSizes;

  /** The shards on the fullest drive, relative to the mean of all drives. */
  private final double fullestDriveFactor;

  private final NinebarkConfig config;
  private final ClusterPlan.Standard standard;
  private final Space usable;
  private final Space space;
  private final WorkCosts costs;

  /** The costs of new objects, which may be larger or smaller than the stored objects. */
  private final WorkCosts newObjects;

  private final Network network;

  /**
   * @throws ConfigException if the drives cannot provide the class STANDARD as it is configured
   */
  public Plan(Installation store, NinebarkConfig config) throws ConfigException {
    this(store, Collections.nCopies(store.driveCount(), store.driveBytes()), config);
  }

  /**
   * Plans drives of any sizes. Their work is estimated for equal drives that hold as much.
   *
   * @param driveSizes the bytes of each drive, machine by machine
   */
  public Plan(Installation given, List<Long> driveSizes, NinebarkConfig config)
      throws ConfigException {
    this.given = given;
    this.driveSizes = driveSizes;
    this.config =
        config.withDurability(
            config.durability().withLinkGbitPerSecond(given.networkBitsPerSecond() / 1e9));
    standard =
        ClusterPlan.standard(disks(given, driveSizes, config), this.config, given.isCluster());
    var upload = standard.classes().kind(StorageClasses.STANDARD).scheme();
    var longTerm = standard.classes().longTermKinds().get(StorageClasses.STANDARD).scheme();
    if (hasEqualDrives()) {
      store = given;
      fullestDriveFactor = 1;
    } else {
      long positionBytes = standard.usableBytes(config) / longTerm.k();
      store = given.withDriveBytes(positionBytes * longTerm.n() / given.driveCount());
      fullestDriveFactor =
          (double) Math.min(positionBytes, Collections.max(driveSizes))
              / (double) store.driveBytes();
    }
    double stripeBytes = Math.min(config.stripes().stripeBytes(), store.containerBytes());
    // The size of the objects and the room for them depend on each other, but only a little.
    double roughBytes =
        store.dataBytes().isPresent()
            ? (double) store.dataBytes().getAsLong()
            : Space.atFill(Space.ADVISED_FILL, store, longTerm, Double.MAX_VALUE).dataBytes();
    double roughObjectBytes = roughBytes / (double) store.objectCount();
    double perPack =
        new WorkCosts(upload, longTerm, stripeBytes, roughObjectBytes).packBytes()
            / roughObjectBytes;
    usable = Space.atFill(Space.ADVISED_FILL, store, longTerm, perPack);
    space =
        store.dataBytes().isPresent()
            ? Space.holding(roughBytes, store, longTerm, perPack)
            : usable;
    costs =
        new WorkCosts(
            upload, longTerm, stripeBytes, space.dataBytes() / (double) store.objectCount());
    newObjects =
        store.uploadBytes().isPresent()
            ? new WorkCosts(upload, longTerm, stripeBytes, (double) store.uploadBytes().getAsLong())
            : costs;
    network = new Network(store);
  }

  /** A single server spreads its drives over a few nodes and AZs, which are only names. */
  private static List<DiskLocation> disks(
      Installation store, List<Long> sizes, NinebarkConfig config) {
    var disks = new ArrayList<DiskLocation>();
    for (int number = 0; number < store.driveCount(); number++) {
      int node =
          store.isCluster() ? number / store.drivesPerNode() : number % config.topology().azCount();
      int az = store.isCluster() ? node % store.azCount() : node;
      var name = "drive-" + number;
      disks.add(
          new DiskLocation(
                  new DiskId(new UUID(0, number)),
                  "node-" + node,
                  "node-" + node,
                  "az-" + az,
                  sizes.get(number))
              .withDrive(
                  new Drive(name, name, name, name, store.deviceClass(), sizes.get(number))));
    }
    return disks;
  }

  boolean hasEqualDrives() {
    return driveSizes.stream().distinct().count() == 1;
  }

  List<Long> driveSizes() {
    return driveSizes;
  }

  public Installation installation() {
    return store;
  }

  public ClusterPlan.Standard standard() {
    return standard;
  }

  /**
   * Returns the same installation with the opposite value of {@code survives-az-and-disk}; empty if
   * that changes no code.
   */
  Optional<Plan> withOppositeSpare() {
    var durability = config.durability().withSurvivesAzAndDisk(!standard.map().keepsSpare());
    try {
      return Optional.of(new Plan(store, driveSizes, config.withDurability(durability)))
          .filter(other -> !other.costs.longTerm().equals(costs.longTerm()));
    } catch (ConfigException impossible) {
      return Optional.empty();
    }
  }

  /** Returns the same installation with another choice of parity; empty if that is impossible. */
  Optional<Plan> withParity(Map<String, Integer> parity) {
    try {
      return Optional.of(
          new Plan(
              given, driveSizes, config.withDurability(config.durability().withParity(parity))));
    } catch (ConfigException impossible) {
      return Optional.empty();
    }
  }

  boolean hasConfiguredScheme() {
    return config.classes().get(StorageClasses.STANDARD).scheme().isPresent();
  }

  /** Returns the number of packs or parts, and of other stripes. Each can be lost by itself. */
  long stripeCount() {
    return (long)
        Math.ceil(
            Math.max(packCount(), space.dataBytes() / MissingTime.PART_BYTES) + unpackedCount());
  }

  public WorkCosts costs() {
    return costs;
  }

  public Network network() {
    return network;
  }

  /** Returns the space at the advised fill. */
  public Space usable() {
    return usable;
  }

  /** Returns the space with the planned data. */
  public Space space() {
    return space;
  }

  private double packCount() {
    return space.dataBytes() / (1 - space.inPacks().share()) / costs.packBytes();
  }

  private double uploadsPerDay() {
    return (double) store.uploadedBytesPerDay() / newObjects.objectBytes();
  }

  /** Returns the uploads of a day that wait for a pack, each in a stripe of its own. */
  private double unpackedCount() {
    return newObjects.isWrittenOnce() ? 0 : uploadsPerDay();
  }

  private double shardCount() {
    return packCount() * costs.longTerm().n() + unpackedCount() * newObjects.upload().seeks();
  }

  /** Returns the number of partitions of the index; a single server never splits its index. */
  public int partitionCount() {
    double limit = (double) SplitLimits.DEFAULT.maxBytes();
    return store.isCluster() && indexBytes() > limit
        ? (int) Math.ceil(indexBytes() / limit / PARTITION_FILL)
        : 1;
  }

  /**
   * Returns the number of partitions that reference a pack. A pack is written for one partition,
   * and with random keys each later split doubles that number.
   */
  private double partitionsPerPack() {
    double blobs = Math.max(1, costs.packBytes() / costs.objectBytes());
    return Math.clamp(Math.log(partitionCount()) / Math.log(2), 1, blobs);
  }

  /** Returns the size of each copy of the index, without its logs and checkpoints. */
  public double indexBytes() {
    return (double) store.objectCount() * INDEX_BYTES_PER_OBJECT + bodyBytesInIndex();
  }

  /** Returns the length of the small objects that stay in the index, or wait there for a pack. */
  double bodyBytesInIndex() {
    if (costs.objectBytes() <= Content.Inline.MAX_STAYING_BYTES) {
      return space.dataBytes();
    }
    return newObjects.objectBytes() <= ShortBody.MAX_BYTES
        ? Math.min(space.dataBytes(), (double) store.uploadedBytesPerDay())
        : 0;
  }

  /** Returns the space of the index's snapshots on the drives. They share their unchanged files. */
  double snapshotBytes() {
    var scheme = standard.classes().kind(StorageClasses.STANDARD).scheme();
    return indexBytes() * scheme.n() / scheme.k();
  }

  /**
   * Returns the space of the live data in packs, of all copies of the index, and of its snapshots.
   */
  double totalBytes() {
    return (space.dataBytes() - bodyBytesInIndex()) * costs.longTerm().n() / costs.longTerm().k()
        + INDEX_COPIES * indexBytes()
        + snapshotBytes();
  }

  /**
   * Returns the memory of each machine, as a power of two. It gives the default heap twice the room
   * that the containers need, and keeps the lists of shards and the filters of the index in memory.
   */
  public long memoryBytes() {
    double stored = (double) store.drivesPerNode() * (double) store.driveBytes();
    double heap = EMPTY_HEAP_BYTES + 2 * HEAP_PER_STORED_BYTE * stored;
    double cached =
        shardCount() / store.nodeCount() * WorkCosts.LISTED_BYTES
            + (double) store.objectCount() * CACHED_BYTES_PER_OBJECT;
    return Long.highestOneBit((long) (MEMORY_PER_HEAP * heap + cached) - 1) << 1;
  }

  /** Returns the work of one day of uploads and downloads. */
  public Load clientLoad() {
    double downloads = (double) store.downloadedBytesPerDay() / costs.objectBytes();
    return newObjects.upload().times(uploadsPerDay()).plus(costs.download().times(downloads));
  }

  /** Returns the part of the time of all drives that this work takes, if it recurs so often. */
  public double busyShare(Load load, Duration interval) {
    return load.driveSeconds(store.deviceClass())
        / store.driveCount()
        / (double) interval.toSeconds();
  }

  public double clientShare() {
    return busyShare(clientLoad(), Duration.ofDays(1));
  }

  /** Returns the part of the drives' time that clients and all passes take together. */
  public double busyShare() {
    return clientShare()
        + passes().stream().mapToDouble(pass -> busyShare(pass.load, pass.interval)).sum();
  }

  public List<Pass> passes() {
    var day = Duration.ofDays(1);
    var rules = costs.lifecycle((double) store.objectCount());
    return List.of(
        scrub(),
        consistencyCheck(),
        pass("lifecycle rules", day, rules, 0, 1, rules.indexSeconds()),
        reencoding(),
        garbageCollection(),
        packCompaction());
  }

  private double copiedPackBytesPerDay() {
    return (double) store.deletedBytesPerDay() * space.inPacks().copiesPerByte();
  }

  private double packsPerDay() {
    return ((double) store.uploadedBytesPerDay() + copiedPackBytesPerDay()) / costs.packBytes();
  }

  public Pass scrub() {
    var interval = config.scrub().interval(store.deviceClass());
    double newPacks = packsPerDay() * (double) interval.toSeconds() / DAY_SECONDS;
    var load = costs.scrub(packCount(), Math.min(packCount(), newPacks));
    return pass("scrub", interval, load, 0, ScrubConfig.LATE_SHARE_PERCENT / 100.0, 0);
  }

  /**
   * The check sends one request at a time for each group that it works on, and pauses in between.
   */
  public Pass consistencyCheck() {
    var load =
        WorkCosts.consistencyCheck(
            packCount() * partitionsPerPack() + unpackedCount(), shardCount());
    double working =
        load.driveSeconds(store.deviceClass())
            + load.indexSeconds()
            + shardCount() * LISTED_SECONDS;
    return pass(
        "consistency check",
        config.scrub().checkInterval(),
        load,
        load.bytes(),
        1,
        working / CHECK_SHARE / ConsistencyChecker.groupsAtOnce(store.driveCount()));
  }

  public Pass reencoding() {
    double bytes = unpackedCount() * newObjects.objectBytes();
    // Each shard of a new pack interrupts the run of uploads on its drive, which costs a seek
    // later.
    var load =
        newObjects
            .reencoding(store.driveCount(), partitionCount(), store.nodeCount())
            .times(unpackedCount())
            .plus(
                Load.requests(
                    bytes / newObjects.shardBytes() / costs.longTerm().k() * costs.longTerm().n(),
                    0));
    int batches =
        Math.min(
            Math.min(partitionCount(), store.nodeCount()), ReencodingWorker.MAX_BATCHES_AT_ONCE);
    return pass(
        "re-encoding",
        Duration.ofDays(1),
        load,
        bytes * costs.packedTraffic(),
        1,
        Math.max(bytes / copyBytesPerSecond(), load.indexSeconds() / batches));
  }

  /** Each upload takes the place of an object that is deleted or expires. */
  public Pass garbageCollection() {
    double moved = unpackedCount() + copiedPackBytesPerDay() / costs.objectBytes();
    var load = costs.garbageCollection(uploadsPerDay() + moved, store.driveCount());
    return pass(
        "garbage collection",
        Duration.ofDays(1),
        load,
        0,
        1,
        load.indexSeconds() / Math.min(partitionCount(), GarbageCollector.PARTITIONS_AT_ONCE));
  }

  /** In a split index, compaction must list the packs to find those with deleted blobs. */
  public Pass packCompaction() {
    double copied = copiedPackBytesPerDay();
    double rewritten =
        copied == 0 ? 0 : (copied + (double) store.deletedBytesPerDay()) / costs.packBytes();
    double scans = partitionCount() > 1 ? Math.max(1, rewritten / PackRewrite.MAX_PACKS) : 0;
    var search = Load.rows(scans * (packCount() * partitionsPerPack() + unpackedCount()));
    return pass(
        "compaction of packs",
        Duration.ofDays(1),
        costs
            .packCompaction(copied, (double) store.deletedBytesPerDay(), store.nodeCount())
            .plus(search),
        copied * costs.packedTraffic(),
        1,
        search.indexSeconds() + copied / copyBytesPerSecond());
  }

  /** The configured rate is that of each node. */
  private double copyBytesPerSecond() {
    return (double) config.lifecycle().transitionBytesPerSecond() * store.nodeCount();
  }

  /**
   * @param mostShare the largest part of a drive's time that the work takes
   * @param leastSeconds the time that the work's own limits demand
   */
  private Pass pass(
      String name,
      Duration interval,
      Load load,
      double traffic,
      double mostShare,
      double leastSeconds) {
    double seconds =
        DoubleStream.of(
                leastSeconds,
                driveSeconds(load, mostShare),
                beside(clientLinkShare(), network.linkSeconds(traffic)),
                beside(clientAzShare(), network.azSeconds(traffic)))
            .max()
            .orElseThrow();
    return new Pass(name, interval, load, traffic, seconds);
  }

  /** Returns the time of some work on a link of which clients take a share; infinite if never. */
  private static double beside(double clientShare, double seconds) {
    return seconds == 0 ? 0 : seconds / Math.max(0, 1 - clientShare);
  }

  /** Returns the time in which the drives do some work beside the clients; infinite if never. */
  private double driveSeconds(Load load, double mostShare) {
    double seconds = load.driveSeconds(store.deviceClass()) / store.driveCount();
    return seconds == 0 ? 0 : seconds / Math.clamp(1 - clientShare(), 0, mostShare);
  }

  /** Returns the part of each link that clients need, with the shards of a cluster. */
  public double clientLinkShare() {
    double own = (double) Math.max(store.uploadedBytesPerDay(), store.downloadedBytesPerDay());
    return (own / store.nodeCount() / network.linkBytesPerSecond()
            + network.linkSeconds(clientLoad().bytes()))
        / DAY_SECONDS;
  }

  private double clientAzShare() {
    return network.azSeconds(clientLoad().bytes()) / DAY_SECONDS;
  }

  /** Returns the part of each link that a pass needs. */
  public double linkShare(Pass pass) {
    return network.linkSeconds(pass.traffic) / (double) pass.interval.toSeconds();
  }

  /** Returns the part of each link that clients and all passes need together. */
  public double linkShare() {
    return clientLinkShare() + passes().stream().mapToDouble(this::linkShare).sum();
  }

  /** Returns the traffic of clients and all passes in one second. */
  private double trafficPerSecond() {
    return clientLoad().bytes() / DAY_SECONDS
        + passes().stream()
            .mapToDouble(pass -> pass.traffic / (double) pass.interval.toSeconds())
            .sum();
  }

  /** Returns the bytes that pass from any AZ to another in one second, without rebuilds. */
  public double azBytesPerSecond() {
    return network.betweenAzs(trafficPerSecond());
  }

  /** Returns the part of the link of each AZ that these bytes need. */
  public double azShare() {
    return network.azSeconds(trafficPerSecond());
  }

  /** Returns the bytes that a rebuild writes to a new drive. */
  public double rebuiltBytes() {
    return packCount()
        * costs.longTerm().n()
        * costs.shardBytes()
        / store.driveCount()
        * fullestDriveFactor;
  }

  /** Returns the work of all drives for a rebuild. */
  public Load rebuild() {
    return costs.repair().times(rebuiltBytes() / costs.shardBytes());
  }

  /**
   * Returns the rate of a rebuild beside the clients. It is that which a store assumes until it has
   * measured one, unless the clients or the links between AZs leave less.
   */
  public double rebuildBytesPerSecond() {
    return besideClients(
        store.isCluster()
            ? rebuildRate().ofDrive(costs.longTerm())
            : MissingTime.assumedBytesPerSecond(store.deviceClass()));
  }

  /** Returns the rate at which the other nodes rebuild all drives of a failed node. */
  public double nodeRebuildBytesPerSecond() {
    return besideClients(rebuildRate().ofNode(costs.longTerm()));
  }

  /** A rebuild takes at most half of a link, and less if the clients need more than the rest. */
  private RebuildRate rebuildRate() {
    double free = Math.clamp(2 * (1 - clientLinkShare()), 0.001, 1);
    return new RebuildRate(
        store.deviceClass(),
        store.driveCount(),
        store.nodeCount(),
        store.azCount(),
        store.networkBitsPerSecond() * free);
  }

  private double besideClients(double assumedBytesPerSecond) {
    double ofDrives = rebuiltBytes() / driveSeconds(rebuild(), 1);
    // Each other AZ that has sources sends one byte for each rebuilt byte.
    int senders = Math.min(store.azCount() - 1, costs.longTerm().k());
    double ofAzs =
        senders == 0
            ? Double.POSITIVE_INFINITY
            : network.azBytesPerSecond() * Math.max(0, 1 - clientAzShare()) / senders;
    double share =
        config.repair().countedShare()
            * MissingTime.shareOfRate(store.deviceClass(), costs.shardBytes());
    return Math.clamp(Math.min(ofDrives, ofAzs), 1, Math.max(1, share * assumedBytesPerSecond));
  }

  public double rebuildSeconds() {
    return rebuiltBytes() / rebuildBytesPerSecond();
  }

  public PlannedDurability durability() {
    return durability(rebuildBytesPerSecond());
  }

  /** Returns the durability if all data comes in parts, whose short shards slow a rebuild. */
  PlannedDurability durabilityOfParts() {
    double share =
        MissingTime.shareOfRate(store.deviceClass(), MissingTime.PART_BYTES / costs.longTerm().k())
            / MissingTime.shareOfRate(store.deviceClass(), costs.shardBytes());
    return durability(Math.max(1, Math.min(1, share) * rebuildBytesPerSecond()));
  }

  private PlannedDurability durability(double rebuildBytesPerSecond) {
    double freeShare = Math.max(0, 1 - RESERVED_SHARE - space.fill());
    long free = (long) (freeShare * fullestDriveFactor * (double) store.driveBytes());
    var drives =
        new PlannedDurability.Drives(
            store.deviceClass(), (long) rebuiltBytes(), free, rebuildBytesPerSecond);
    return PlannedDurability.of(standard, config, drives, store.isCluster());
  }

  /** Returns the name of the kind of drives. */
  String driveName() {
    return store.deviceClass() == DeviceClass.HDD ? "hard disk" : "SSD";
  }
}
