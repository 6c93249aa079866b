package ninebark.deploy.setup.config;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import ninebark.gateway.GatewayConfig;
import ninebark.gateway.client.KeyServiceConfig;
import ninebark.gateway.http.ServerCertificates;
import ninebark.gateway.services.declare.DeclareConfig;
import ninebark.lifecycle.garbage.GarbageCollectionConfig;
import ninebark.lifecycle.rules.LifecycleConfig;
import ninebark.metadata.lifecycle.TieringConfig;
import ninebark.metadata.snapshot.SnapshotConfig;
import ninebark.metadata.time.Timekeeper;
import ninebark.scrubber.rebalance.RebalanceConfig;
import ninebark.scrubber.repair.RepairConfig;
import ninebark.scrubber.scrub.ScrubConfig;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.planner.DurabilityConfig;
import ninebark.storagenode.planner.PlannerConfig;
import ninebark.storagenode.planner.StorageClassConfig;
import ninebark.storagenode.shard.ShardStoreConfig;
import ninebark.storagenode.stripe.StripeConfig;
import ninebark.storagenode.units.Amounts;

/**
 * The configuration of a process: the content of {@code ninebark.yaml}. The records of the modules
 * explain their own keys.
 *
 * @param data folder for everything that the process stores
 * @param listen address of the S3 endpoint
 * @param admin address of health checks, metrics and admin commands
 * @param tls certificates for HTTPS on all addresses; without one they serve plain HTTP
 * @param drainTimeout time that running requests have to finish when the process stops
 * @param disks folders of the disks of a store in one process, one for each drive
 * @param topology number of disks where {@code disks} is empty
 * @param disk space on each disk
 * @param deviceClasses labels of disks, each with folders, nodes or beginnings of disk ids
 * @param prices per TB of disk space and month, by device class
 * @param accounts accounts beside the root account
 * @param declare buckets, users and policies that each start applies
 * @param keyService encrypts the file of the root key
 * @param alerts receivers of alerts by name, which no access key can change
 * @param audit log of administrative changes and denied requests
 * @param metadataCacheBytes cache of all RocksDBs of the process: the index and the disks' lists of
 *     shards; empty to follow the memory of the machine
 * @param logFormat of the log on standard error
 * @param accessLog true if that log gets a line for each request
 * @param traces export of traces
 * @param classes storage classes by name
 * @param cluster settings of a member of a cluster
 */
public record NinebarkConfig(
    Path data,
    InetSocketAddress listen,
    InetSocketAddress admin,
    List<ServerCertificates.PemFiles> tls,
    Duration drainTimeout,
    List<Path> disks,
    TopologyConfig topology,
    ShardStoreConfig disk,
    Map<String, List<String>> deviceClasses,
    Map<String, Double> prices,
    List<AccountConfig> accounts,
    DeclareConfig declare,
    Optional<KeyServiceConfig> keyService,
    Map<String, ReceiverConfig> alerts,
    AuditConfig audit,
    GatewayConfig gateway,
    StripeConfig stripes,
    Optional<Long> metadataCacheBytes,
    SnapshotConfig snapshots,
    GarbageCollectionConfig garbageCollection,
    LifecycleConfig lifecycle,
    TieringConfig tiering,
    RepairConfig repair,
    ScrubConfig scrub,
    RebalanceConfig rebalance,
    DurabilityConfig durability,
    LogFormat logFormat,
    boolean accessLog,
    TracesConfig traces,
    Map<String, StorageClassConfig> classes,
    ClusterConfig cluster) {
  public static final NinebarkConfig DEFAULT =
      new NinebarkConfig(
          Path.of("data"),
          InetSocketAddress.createUnresolved("127.0.0.1", 9000),
          InetSocketAddress.createUnresolved("127.0.0.1", 9001),
          List.of(),
          Duration.ofSeconds(30),
          List.of(),
          TopologyConfig.DEFAULT,
          ShardStoreConfig.DEFAULT,
          Map.of(),
          Map.of(),
          List.of(),
          DeclareConfig.NONE,
          Optional.empty(),
          Map.of(),
          AuditConfig.DEFAULT,
          GatewayConfig.DEFAULT,
          StripeConfig.DEFAULT,
          Optional.empty(),
          SnapshotConfig.DEFAULT,
          GarbageCollectionConfig.DEFAULT,
          LifecycleConfig.DEFAULT,
          TieringConfig.DEFAULT,
          RepairConfig.DEFAULT,
          ScrubConfig.DEFAULT,
          RebalanceConfig.DEFAULT,
          DurabilityConfig.DEFAULT,
          LogFormat.TEXT,
          false,
          TracesConfig.DEFAULT,
          StorageClassConfig.DEFAULTS,
          ClusterConfig.DEFAULT);

  public NinebarkConfig {
    if (!classes.containsKey("STANDARD")) {
      throw new IllegalArgumentException(
          "classes: STANDARD is missing, which uploads use that name no class");
    }
    if (classes.get("STANDARD").archive().isPresent()) {
      throw new IllegalArgumentException("classes.STANDARD.archive: found delays, expected null");
    }
    for (var name : durability.parity().keySet()) {
      if (!classes.containsKey(name)) {
        throw new IllegalArgumentException(
            "durability.parity: found '%s', expected the name of a storage class".formatted(name));
      }
    }
    if (metadataCacheBytes.filter(bytes -> bytes < 2 << 20).isPresent()) {
      throw new IllegalArgumentException(
          "metadata-cache-bytes: found "
              + metadataCacheBytes.get()
              + " bytes, expected 2 MiB or more");
    }
    var grace = garbageCollection.grace();
    if (grace.isPositive() && grace.compareTo(snapshots.interval()) < 0) {
      throw new IllegalArgumentException(
          "garbage-collection.grace: found %s, expected at least snapshots.interval, which is %s:"
                  .formatted(Amounts.span(grace), Amounts.span(snapshots.interval()))
              + " otherwise 'ninebark recover index' finds names whose data is gone. 0 s gives up"
              + " that data on purpose");
    }
    if (deviceClasses.containsKey(DiskLocation.RETIRING)) {
      throw new IllegalArgumentException(
          "device-classes: found '%s', a label that the store uses itself; choose another"
              .formatted(DiskLocation.RETIRING));
    }
    prices.forEach((label, price) -> checkPrice(label, price, deviceClasses.keySet()));
    accounts = List.copyOf(accounts);
    disks = List.copyOf(disks);
    if (disks.stream().map(Path::toAbsolutePath).distinct().count() < disks.size()) {
      throw new IllegalArgumentException("disks: found a folder twice");
    }

    tls = List.copyOf(tls);
  }

  /**
   * Returns the time from the failure of a drive until it counts as failed. An idle store probes
   * its drives once an hour. If it lets its drives sleep, only the next pass of the scrub notices
   * the failure.
   */
  public Duration failureDetectionTime() {
    return repair
        .grace()
        .plus(disk.sleep() ? scrub.hddInterval().dividedBy(2) : Activity.CHECK_INTERVAL);
  }

  /** Returns the configuration with other sizes of buffers and caches. */
  NinebarkConfig withMemory(StripeConfig stripes, Optional<Long> metadataCacheBytes) {
    return with(data, listen, admin, tls, disks, stripes, metadataCacheBytes, declare);
  }

  /** Returns the configuration with other folders, addresses and certificates, where given. */
  public NinebarkConfig at(
      Optional<Path> folder,
      List<Path> drives,
      Optional<InetSocketAddress> gatewayAddress,
      Optional<InetSocketAddress> adminAddress,
      List<ServerCertificates.PemFiles> certificates) {
    return with(
        folder.orElse(data),
        gatewayAddress.orElse(listen),
        adminAddress.orElse(admin),
        certificates.isEmpty() ? tls : certificates,
        drives.isEmpty() ? disks : drives,
        stripes,
        metadataCacheBytes,
        declare);
  }

  /**
   * Returns the configuration of a store that is being restored. It has addresses that no client
   * knows, and no declarations, whose buckets and users would be in the way of the restored ones.
   */
  public NinebarkConfig forRestore() {
    var anyPort = InetSocketAddress.createUnresolved("127.0.0.1", 0);
    return with(
        data, anyPort, anyPort, List.of(), disks, stripes, metadataCacheBytes, DeclareConfig.NONE);
  }

  /** Returns a copy with other values of the components that a start may change. */
  private NinebarkConfig with(
      Path data,
      InetSocketAddress listen,
      InetSocketAddress admin,
      List<ServerCertificates.PemFiles> tls,
      List<Path> disks,
      StripeConfig stripes,
      Optional<Long> metadataCacheBytes,
      DeclareConfig declare) {
    return new NinebarkConfig(
        data,
        listen,
        admin,
        tls,
        drainTimeout,
        disks,
        topology,
        disk,
        deviceClasses,
        prices,
        accounts,
        declare,
        keyService,
        alerts,
        audit,
        gateway,
        stripes,
        metadataCacheBytes,
        snapshots,
        garbageCollection,
        lifecycle,
        tiering,
        repair,
        scrub,
        rebalance,
        durability,
        logFormat,
        accessLog,
        traces,
        classes,
        cluster);
  }

  private static void checkPrice(String label, double price, Set<String> configured) {
    if (!DeviceClass.isLabel(label) && !configured.contains(label)) {
      throw new IllegalArgumentException(
          "prices: found '" + label + "', expected flash, hdd or a label of device-classes");
    }
    if (!Double.isFinite(price) || price < 0) {
      throw new IllegalArgumentException(
          "prices." + label + ": found " + price + ", expected 0 or more");
    }
  }

  /** Returns the settings on which the choice of codes depends. */
  public PlannerConfig planner() {
    return new PlannerConfig(
        classes,
        durability,
        deviceClasses,
        disk.capacityBytes().orElse(Long.MAX_VALUE),
        failureDetectionTime(),
        Map.of(DeviceClass.FLASH, scrub.flashInterval(), DeviceClass.HDD, scrub.hddInterval()));
  }

  /** Returns this configuration with other goals and assumptions of durability. */
  public NinebarkConfig withDurability(DurabilityConfig other) {
    return with(other, classes, cluster);
  }

  /** Returns this configuration with other storage classes. */
  public NinebarkConfig withClasses(Map<String, StorageClassConfig> other) {
    return with(durability, other, cluster);
  }

  NinebarkConfig withCluster(ClusterConfig other) {
    return with(durability, classes, other);
  }

  private NinebarkConfig with(
      DurabilityConfig durability, Map<String, StorageClassConfig> classes, ClusterConfig cluster) {
    return new NinebarkConfig(
        data,
        listen,
        admin,
        tls,
        drainTimeout,
        disks,
        topology,
        disk,
        deviceClasses,
        prices,
        accounts,
        declare,
        keyService,
        alerts,
        audit,
        gateway,
        stripes,
        metadataCacheBytes,
        snapshots,
        garbageCollection,
        lifecycle,
        tiering,
        repair,
        scrub,
        rebalance,
        durability,
        logFormat,
        accessLog,
        traces,
        classes,
        cluster);
  }

  public Timekeeper.Settings timekeeping() {
    return new Timekeeper.Settings(garbageCollection.orphanAge(), disk.sleep());
  }
}
