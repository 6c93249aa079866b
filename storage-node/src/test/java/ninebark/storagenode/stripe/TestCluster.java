package ninebark.storagenode.stripe;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.UnaryOperator;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.Extent;
import ninebark.storagenode.KnownClusterMap;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.StripeReader;
import ninebark.storagenode.background.ClientTraffic;
import ninebark.storagenode.placement.Placement;
import ninebark.storagenode.shard.LocalDisks;
import ninebark.storagenode.shard.RocksMemory;
import ninebark.storagenode.shard.ShardStoreConfig;

/** A stripe store on local disks, four in each of four AZs. */
public final class TestCluster implements AutoCloseable {
  public static final Scheme RS62 = Scheme.rs(6, 2);

  public static final StripeConfig SMALL =
      new StripeConfig(
          16L << 20,
          8L << 20,
          new StripeConfig.Internal(
              1 << 20,
              128 << 10,
              256 << 10,
              Duration.ofSeconds(20),
              Duration.ofMillis(100),
              Duration.ofMinutes(1),
              Duration.ofMinutes(1),
              Duration.ofMinutes(1),
              5,
              Duration.ofMillis(200),
              Duration.ofSeconds(1)));

  public record Found(Extent extent, int shard, DiskId disk, String finding) {}

  public final Path folder;
  public final UUID cluster = new UUID(1, 2);
  public final List<DiskLocation> locations;
  public volatile ClusterMap map;

  /** A later map of the index, which the store gets only if it asks for it. */
  volatile Optional<ClusterMap> published = Optional.empty();

  volatile boolean isIndexOffline;

  public final Set<DiskId> removed = new HashSet<>();
  public final ConcurrentLinkedQueue<Found> found = new ConcurrentLinkedQueue<>();
  public final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  public final RocksMemory memory = new RocksMemory(32 << 20, 16 << 20);
  private final StripeConfig config;
  private final ShardStoreConfig diskConfig;
  public LocalDisks disks;
  public StripeStore store;

  /** Wraps the disks, so that tests can inject failures. */
  public UnaryOperator<ShardDisk> wrapper = UnaryOperator.identity();

  public TestCluster(Path folder, StripeConfig config, ShardStoreConfig diskConfig)
      throws IOException {
    this(folder, config, diskConfig, RS62, 16);
  }

  public TestCluster(
      Path folder, StripeConfig config, ShardStoreConfig diskConfig, Scheme scheme, int groups)
      throws IOException {
    this.folder = folder;
    this.config = config;
    this.diskConfig = diskConfig;
    List<LocalDisks.Layout> layout = new ArrayList<>();
    for (int az = 1; az <= 4; az++) {
      layout.add(new LocalDisks.Layout("az-" + az, "node-" + az, 4));
    }
    // The placement depends on the ids of the disks, so they are the same in every run.
    var ids = new SplittableRandom(1);
    locations =
        LocalDisks.create(
            folder, cluster, layout, diskConfig, () -> new UUID(ids.nextLong(), ids.nextLong()));
    var placed =
        (Placement.Result.Placed)
            Placement.place(locations, scheme, groups, 0, 42, Placement.Demand.NOTHING);
    map = new ClusterMap(cluster, 1, locations, placed.groups());
    open();
    store = newStore(StripeStore.ClientServices.NONE, registry);
  }

  /** Replaces the stripe store by one with these services. */
  void restartStore(StripeStore.ClientServices services) {
    store.close();
    store = newStore(services, new SimpleMeterRegistry());
  }

  private StripeStore newStore(StripeStore.ClientServices services, SimpleMeterRegistry meters) {
    return new StripeStore(
        config,
        new DataCipher(new byte[32]),
        new LaggingMap(),
        this::disk,
        InstantSource.system(),
        ThreadLocalRandom::current,
        (extent, shard, disk, finding) -> found.add(new Found(extent, shard, disk, finding.name())),
        new ClientTraffic(),
        services,
        meters);
  }

  private final class LaggingMap implements KnownClusterMap {
    @Override
    public ClusterMap get() {
      return map;
    }

    @Override
    public ClusterMap refresh() throws IOException {
      if (isIndexOffline) {
        throw new IOException("the index does not respond");
      }
      published.ifPresent(later -> map = later);
      return map;
    }
  }

  public void open() throws IOException {
    disks = LocalDisks.open(folder, cluster, locations, diskConfig, memory, registry);
  }

  private Optional<ShardDisk> disk(DiskId id) {
    synchronized (removed) {
      return removed.contains(id) ? Optional.empty() : disks.disk(id).map(wrapper);
    }
  }

  public void remove(DiskId id) {
    synchronized (removed) {
      removed.add(id);
    }
  }

  public void putAllBack() {
    synchronized (removed) {
      removed.clear();
    }
  }

  public PlacementGroup group(Extent extent) {
    return map.groups().stream()
        .filter(group -> group.id().equals(extent.group()))
        .findFirst()
        .orElseThrow();
  }

  public List<Extent> put(byte[] bytes) throws IOException {
    return put(bytes, map.groups().getFirst().scheme());
  }

  public List<Extent> put(byte[] bytes, Scheme scheme) throws IOException {
    return put(bytes, StripeKind.of(scheme));
  }

  public List<Extent> put(byte[] bytes, StripeKind kind) throws IOException {
    try (var writer = store.write(new StripeOwner(1, "a/key", 7, 0), kind)) {
      for (int at = 0; at < bytes.length; at += 70_001) {
        writer.write(ByteBuffer.wrap(bytes, at, Math.min(70_001, bytes.length - at)));
      }
      return writer.finish();
    }
  }

  public byte[] get(List<Extent> extents, long offset, int length) throws IOException {
    var bytes = ByteBuffer.allocate(length);
    try (var reader = store.read(extents, offset, length)) {
      for (var piece = reader.next(); piece.isPresent(); piece = reader.next()) {
        try (StripeReader.Piece held = piece.get()) {
          bytes.put(held.bytes());
        }
      }
    }
    if (bytes.hasRemaining()) {
      throw new AssertionError("read " + bytes.position() + " bytes, expected " + length);
    }
    return bytes.array();
  }

  public double metric(String name) {
    return registry.find(name).counters().stream().mapToDouble(counter -> counter.count()).sum();
  }

  public static byte[] random(int length, long seed) {
    var bytes = new byte[length];
    new Random(seed).nextBytes(bytes);
    return bytes;
  }

  /** Compacts all disks until no garbage is left. */
  public void compactAll() throws IOException {
    for (var disk : disks.all()) {
      while (disk.maintain()) {
        Thread.onSpinWait();
      }
    }
  }

  @Override
  public void close() {
    try {
      store.close();
      disks.close();
      memory.close();
    } catch (UncheckedIOException failure) {
      throw new AssertionError(failure);
    }
  }
}
