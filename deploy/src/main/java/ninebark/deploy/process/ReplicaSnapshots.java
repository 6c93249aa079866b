package ninebark.deploy.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.ClusterPlan;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.Query;
import ninebark.metadata.raft.replica.SelfRepairingIndex;
import ninebark.metadata.snapshot.IndexSnapshots;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Disks;
import ninebark.storagenode.KnownClusterMap;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.background.ClientTraffic;
import ninebark.storagenode.stripe.StripeClock;
import ninebark.storagenode.stripe.StripeStore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes index snapshots in a process that holds a replica and is no gateway. It reads the current
 * cluster map before each snapshot.
 */
final class ReplicaSnapshots {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaSnapshots.class);

  private final SelfRepairingIndex replica;
  private final MemberBackend backend;
  private final NinebarkConfig config;
  private final StripeClock creationTimes;

  /**
   * The cluster map of the current snapshot, with connections to its disks.
   *
   * @param kind that of its files; finding it takes long in a large cluster
   */
  private record Connection(ClusterMap map, Disks disks, StripeKind kind) {}

  private volatile Optional<Connection> connection = Optional.empty();

  private ReplicaSnapshots(MemberBackend backend, NinebarkConfig config, InstantSource clock) {
    this.backend = backend;
    replica = backend.replica().orElseThrow();
    this.config = config;
    creationTimes = new StripeClock(clock);
  }

  /** Starts taking snapshots; the caller closes the resources. */
  static IndexSnapshots start(
      Store.Inputs inputs, MemberBackend backend, DataFolder data, DataCipher cipher) {
    var config = inputs.config();
    var resources = inputs.resources();
    var clock = inputs.clock();
    var meters = inputs.meters();
    var copies = new ReplicaSnapshots(backend, config, clock);
    var stripes =
        resources.add(
            new StripeStore(
                config.stripes(),
                cipher,
                copies.new ReplicaMap(),
                id -> copies.connection().disks.disk(id),
                copies.creationTimes,
                ThreadLocalRandom::current,
                (extent, shard, disk, finding) ->
                    LOG.warn("shard {} of {} on {}: {}", shard, extent, disk, finding),
                new ClientTraffic(),
                StripeStore.ClientServices.NONE,
                meters));
    var random = new SecureRandom();
    var snapshots =
        resources.add(
            new IndexSnapshots(
                data.indexCopy(),
                copies.new Partition(copies.replica),
                backend.index(),
                new IndexSnapshots.Storage(
                    stripes,
                    StorageClasses.STANDARD,
                    () -> copies.connection().kind,
                    () -> random.nextLong() & Long.MAX_VALUE),
                data.cluster(),
                config.snapshots(),
                clock,
                meters));
    snapshots.start();
    return snapshots;
  }

  /**
   * Returns the current map and disks; the first search for old snapshots needs them before any new
   * one is taken.
   */
  private Connection connection() {
    if (connection.isEmpty()) {
      try {
        refresh();
      } catch (IOException offline) {
        throw new UncheckedIOException(offline);
      }
    }
    return connection.orElseThrow();
  }

  private synchronized void refresh() throws IOException {
    var map =
        replica
            .query(new Query.ReadClusterMap())
            .orElseThrow(() -> new IOException("no gateway has published a cluster map yet"));
    backend.follow(map);
    var kind =
        ClusterPlan.classes(map, ClusterPlan.attainable(map, config)).kind(StorageClasses.STANDARD);
    connection = Optional.of(new Connection(map, backend.nodes.disks(map.disks()), kind));
    creationTimes.setGcWatermark(replica.query(new Query.ReadGcWatermark()));
  }

  /** The map that the replica had when the snapshot began, or when a stripe last asked for it. */
  private final class ReplicaMap implements KnownClusterMap {
    @Override
    public ClusterMap get() {
      return connection().map;
    }

    @Override
    public ClusterMap refresh() throws IOException {
      if (replica.query(new Query.ReadNewerClusterMap(get().epoch())).isPresent()) {
        ReplicaSnapshots.this.refresh();
      }
      return get();
    }
  }

  /** The replica of a partition, whose snapshots are stored on the current disks. */
  private final class Partition implements IndexSnapshots.Source {
    private final IndexSnapshots.Source source;

    Partition(IndexSnapshots.Source source) {
      this.source = source;
    }

    @Override
    public boolean isLeader() {
      return source.isLeader();
    }

    @Override
    public void prepare() throws IOException {
      refresh();
    }

    @Override
    public void copyRows(Path into) throws IOException {
      source.copyRows(into);
    }

    @Override
    public Optional<IndexSnapshots.Changes> changeCount() throws IOException {
      return source.changeCount();
    }

    @Override
    public boolean hasShrunkFrom(long tableBytes) throws IOException {
      return source.hasShrunkFrom(tableBytes);
    }

    @Override
    public PartitionBounds bounds() {
      return source.bounds();
    }

    @Override
    public List<IndexSnapshots.Source> others() {
      return source.others().stream().<IndexSnapshots.Source>map(Partition::new).toList();
    }

    @Override
    public Inspection inspect() throws IOException {
      return source.inspect();
    }
  }
}
