package ninebark.deploy.process;

import java.io.IOException;
import java.util.Optional;
import java.util.function.Consumer;
import ninebark.deploy.membership.ClusterIdentity;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.ClusterMapUpdate;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.deploy.setup.plan.IndexDrives;
import ninebark.deploy.setup.plan.NewDisks;
import ninebark.deploy.setup.plan.ServerClasses;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.lifecycle.tier.Tiers;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Index;
import ninebark.metadata.SplitLimits;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.replica.OldIndexCheck;
import ninebark.metadata.raft.replica.ReplicaMode;
import ninebark.metadata.raft.replica.SelfRepairingIndex;
import ninebark.metadata.raft.revert.DrivePositions;
import ninebark.metadata.time.Timekeeper;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.file.Drives;
import ninebark.storagenode.shard.LocalDisks;
import ninebark.storagenode.shard.RocksMemory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The index of a single server with its mirrors, and its disks. */
final class ServerBackend implements StoreBackend {
  private static final Logger LOG = LoggerFactory.getLogger(ServerBackend.class);

  private final Store.Inputs inputs;
  private final NinebarkConfig config;
  private final DataFolder folder;
  private final RocksMemory memory;
  private final SelfRepairingIndex index;
  private final Index withArrivals;
  private final Timekeeper time;
  final IndexMirrors mirrors;
  final IndexDrives drives;

  ServerBackend(
      Store.Inputs inputs, DataFolder folder, RocksMemory memory, Consumer<Throwable> panic)
      throws IOException {
    this.inputs = inputs;
    this.folder = folder;
    this.memory = memory;
    config = inputs.config();
    var resources = inputs.resources();
    mirrors =
        IndexMirrors.open(
            folder.pinnedIndex(),
            LocalDisks.findDisks(folder.root(), folder.cluster()),
            memory,
            folder::requestHold);
    mirrors.allowSpinUp(config.disk().spinUpTime());
    index =
        resources.add(
            SelfRepairingIndex.open(
                folder.pinnedIndex(),
                new ReplicaMode.Standalone(Optional.of(mirrors)),
                IndexLimits.DEFAULT,
                memory,
                inputs.clock(),
                inputs.meters(),
                panic,
                DrivePositions.none(),
                Optional.empty(),
                resources.activity()),
            folder.index());
    OldIndexCheck.check(index, folder.index());
    withArrivals = new UnsavedArrivals(index);
    time =
        resources.add(
            new Timekeeper(inputs.clock(), index, Optional.empty(), config.timekeeping()),
            folder.index());
    time.awaitTime(Deadline.after(ClusterIdentity.START_TIMEOUT));
    time.start();
    drives = IndexDrives.of(config);
    if (!config.cluster().partitionLimits().equals(SplitLimits.DEFAULT)) {
      LOG.warn(
          "cluster.partition-limits: has no effect until other machines join, because the index of a single server is never split");
    }
  }

  @Override
  public Index index() {
    return withArrivals;
  }

  @Override
  public Optional<SelfRepairingIndex> replica() {
    return Optional.of(index);
  }

  @Override
  public Timekeeper time() {
    return time;
  }

  @Override
  public Shards openShards(Tiers tiers) throws IOException, ConfigException {
    var map = new CurrentClusterMap(index, new ClusterMapUpdate(index, config, folder).read());
    var classes = new StorageClasses(new ServerClasses(map, config), tiers);
    var local =
        inputs
            .resources()
            .add(
                LocalDisks.openForServing(
                    folder.root(),
                    folder.cluster(),
                    map.get().disks(),
                    config.disk(),
                    memory,
                    inputs.meters(),
                    index.activity()));
    var home = Drives.of(folder.root());
    mirrors.survive(() -> promisedDrives(map.get(), classes, home));
    inputs
        .resources()
        .add(mirrors)
        .start(
            () -> SecretFiles.soundAmong(local, map.get().disks()),
            drive -> isPreferredForMirror(drive, map.get()),
            index.activity());
    return new Shards(
        map,
        classes,
        () -> config,
        local,
        Optional.of(local),
        here -> here,
        NewDisks.ofServer(local, folder, config));
  }

  /**
   * Returns the most drives that may fail by the codes of any storage class. That promise is about
   * the drives with disks, so it demands nothing of an index that lies elsewhere.
   */
  private static int promisedDrives(ClusterMap map, StorageClasses classes, Drive home) {
    if (map.activeDomains().driveBelow(home).isEmpty()) {
      return 0;
    }
    return classes.configured().values().stream()
        .mapToInt(one ->
            one instanceof StorageClasses.StorageClass.Available(var upload, _, _)
                ? upload.scheme().m()
                : 0)
        .max()
        .orElse(0);
  }

  /** Any other drive is better than a draining drive, so a drain moves the mirror too. */
  private boolean isPreferredForMirror(Drive drive, ClusterMap map) {
    boolean isDraining =
        map.draining().stream()
            .flatMap(disk -> map.location(disk).stream())
            .anyMatch(disk -> disk.drive().folder().equals(drive.folder()));
    return !isDraining
        && (drives.isPreferred(drive)
            || mirrors.disks().stream().anyMatch(map.draining()::contains));
  }
}
