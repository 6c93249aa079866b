package ninebark.deploy.growth;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.deploy.sizing.WorkCosts;
import ninebark.erasure.Scheme;
import ninebark.lifecycle.garbage.GarbageCollectionConfig;
import ninebark.lifecycle.garbage.GarbageCollector;
import ninebark.lifecycle.pack.ReencodingWorker;
import ninebark.lifecycle.rules.LifecycleConfig;
import ninebark.lifecycle.rules.TransitionWorker;
import ninebark.metadata.AccountId;
import ninebark.metadata.ClusterTasks;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.Index;
import ninebark.metadata.NewObject;
import ninebark.metadata.Precondition;
import ninebark.metadata.fixture.ComputedIndex;
import ninebark.metadata.fixture.ComputedRows;
import ninebark.metadata.fixture.ExpectedLedger;
import ninebark.metadata.lifecycle.RemoteClasses;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardAppend;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.background.ClientTraffic;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.fixture.ComputedDisk;
import ninebark.storagenode.fixture.Work;
import ninebark.storagenode.stripe.ComputedStripes;
import ninebark.storagenode.stripe.StripeConfig;
import ninebark.storagenode.stripe.StripeStore;
import ninebark.storagenode.task.DiskTask;
import ninebark.storagenode.task.DiskTasks;
import ninebark.storagenode.task.NodePacks;
import ninebark.storagenode.task.Peers;
import ninebark.storagenode.task.TaskRunner;

/**
 * Storage nodes with {@link ComputedDisk}s and a background leader with a {@link ComputedIndex},
 * which run the real code of packing. Uploads that are a day old wait in the queue of re-encoding.
 * The cluster counts the bytes on each path. With one node, it is a single server.
 */
final class PackingCluster implements DiskTasks, AutoCloseable {
  private static final Duration DAY = Duration.ofDays(1);
  private static final int AZS = 3;
  private static final LifecycleConfig CONFIG =
      new LifecycleConfig(DAY, 5_000, 1L << 50, 100, LifecycleConfig.DEFAULT.internal());

  /** Writes a pack that the leader has ordered from a node, or fails instead. */
  interface Arrival {
    DiskTask.Result on(String node, Callable<DiskTask.Result> task) throws Exception;
  }

  final ComputedIndex index;
  final StripeStore stripes;
  final TransitionWorker transitions;
  final LongAdder leaderBytes = new LongAdder();
  final LongAdder nodeBytes = new LongAdder();
  final LongAdder azBytes = new LongAdder();
  final Map<String, Integer> packsByNode = new ConcurrentHashMap<>();
  volatile Arrival arrival = (_, task) -> task.call();

  /** The tasks that the leader has sent to nodes. */
  final LongAdder taskCount = new LongAdder();

  private final ClusterMap map;
  private final int nodeCount;
  private final Map<DiskId, ComputedDisk> disks = new HashMap<>();
  private final Map<String, TaskRunner> runners = new HashMap<>();
  private volatile Instant now = Instant.parse("2026-01-01T00:00:00Z");

  PackingCluster(int nodeCount, int driveCount, WorkCosts shape, int objectCount)
      throws IOException {
    this.nodeCount = nodeCount;
    var places = new ArrayList<DiskLocation>();
    for (int drive = 0; drive < driveCount; drive++) {
      int node = drive % nodeCount;
      places.add(
          new DiskLocation(
              new DiskId(new UUID(1, drive)), "node-" + node, "rack", "az-" + node % AZS, 1));
    }
    var uploads = groups(places, shape.uploadScheme(), 0);
    var packs = groups(places, shape.longTerm(), driveCount);
    map =
        new ClusterMap(
            new UUID(1, 1), 1, places, Stream.concat(uploads.stream(), packs.stream()).toList());
    IntFunction<ComputedStripes> withUploads =
        count ->
            new ComputedStripes(
                1,
                new ComputedStripes.Size((int) shape.objectBytes(), 1, 0, 0, count),
                packs,
                uploads,
                now);
    var computed = withUploads.apply(objectCount);
    for (var place : places) {
      disks.put(place.disk(), new ComputedDisk(computed, new SparseDisk(place.disk()), 0.5));
      runners.computeIfAbsent(place.node(), _ -> new TaskRunner(id -> Optional.of(disks.get(id))));
    }
    index = new ComputedIndex(withUploads.apply(0), 0, () -> now);
    ExpectedLedger.build(index);
    stripes = leaderStripes((int) shape.stripeBytes());
    transitions =
        new TransitionWorker(
            index,
            stripes,
            () -> Map.of("STANDARD", StripeKind.of(shape.longTerm())),
            RemoteClasses.NONE,
            () -> map,
            () -> 1,
            () -> false,
            CONFIG);
    now = now.plus(DAY);
    reencode(index);
    for (int object = 0; object < objectCount; object++) {
      var content = new Content.Striped(List.of(computed.extent(object)));
      var stored =
          new NewObject(
              new ETag("e"),
              (long) shape.objectBytes(),
              "STANDARD",
              new AccountId("a"),
              List.of(),
              List.of(),
              content);
      var _ =
          index.submit(
              new Command.PutObject(
                  index.bucket().id(), ComputedRows.key(object), stored, Precondition.NONE));
    }
    now = now.plus(DAY);
  }

  /** Returns as many groups as there are drives, each of which has every position once. */
  private static List<PlacementGroup> groups(
      List<DiskLocation> places, Scheme scheme, int firstId) {
    return IntStream.range(0, places.size())
        .mapToObj(group ->
            new PlacementGroup(
                new GroupId(firstId + group),
                scheme,
                IntStream.range(0, scheme.n())
                    .mapToObj(shard -> places.get((37 * group + shard) % places.size()).disk())
                    .toList()))
        .toList();
  }

  private StripeStore leaderStripes(int stripeBytes) throws IOException {
    var usual = StripeConfig.DEFAULT;
    var patient = Duration.ofMinutes(5);
    var sizes =
        new StripeConfig.Internal(
            stripeBytes,
            stripeBytes / 2,
            stripeBytes / 8,
            patient,
            patient,
            patient,
            patient,
            patient,
            0,
            patient,
            patient);
    var views = new HashMap<DiskId, ShardDisk>();
    disks.keySet().forEach(id -> views.put(id, counted(id, leaderBytes::add)));
    Function<DiskId, Optional<ShardDisk>> seen = id -> Optional.of(views.get(id));
    var tasks = new ClusterTasks(this, new TaskRunner(seen), new SimpleMeterRegistry());
    return new StripeStore(
        new StripeConfig(usual.writeMemoryBytes(), usual.readMemoryBytes(), sizes),
        DataCipher.withoutKey(),
        () -> map,
        seen,
        () -> now,
        ThreadLocalRandom::current,
        (extent, _, _, _) -> {
          throw new AssertionError(extent + " is damaged");
        },
        new ClientTraffic(),
        new StripeStore.ClientServices(
            Optional.empty(),
            Optional.empty(),
            () -> false,
            () -> 0,
            Optional.of(new NodePacks(nodeCount > 1 ? tasks : this, () -> map, seen))),
        new SimpleMeterRegistry());
  }

  /** Returns a view of a disk that reports the bytes of shards which pass through it. */
  private ShardDisk counted(DiskId id, LongConsumer bytes) {
    return (ShardDisk)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {ShardDisk.class},
            (_, method, arguments) -> {
              for (var argument : arguments == null ? new Object[0] : arguments) {
                if (argument instanceof MemorySegment memory
                    && List.of("read", "append").contains(method.getName())) {
                  bytes.accept(memory.byteSize());
                }
              }
              return method.invoke(disks.get(id), arguments);
            });
  }

  /** Lets a new leader, which knows only what the index has, do all re-encoding that is due. */
  void reencode(Index seen) throws IOException {
    var worker =
        new ReencodingWorker(
            seen,
            stripes,
            () -> map,
            transitions,
            () -> {},
            () -> now,
            CONFIG,
            new SimpleMeterRegistry());
    worker.measureBacklog();
    boolean hasMore = true;
    while (hasMore) {
      hasMore = worker.runOnce();
    }
  }

  /** Erases all garbage, and returns the number of its stripes. */
  long collectGarbage() throws IOException {
    now = now.plus(Duration.ofMinutes(20));
    return new GarbageCollector(
            index,
            stripes,
            GarbageCollector.Hold.NONE,
            GarbageCollector.EarlyErasure.NONE,
            () -> now,
            GarbageCollectionConfig.DEFAULT,
            _ -> {},
            new SimpleMeterRegistry())
        .eraseGarbage();
  }

  ClusterMap map() {
    return map;
  }

  DiskStatus status(DiskId disk) {
    return disks.get(disk).status();
  }

  /** Returns the work of all disks and of the index so far. */
  Work work() {
    return disks.values().stream().map(ComputedDisk::work).reduce(index.work(), Work::plus);
  }

  @Override
  public boolean runOnNodes() {
    return nodeCount > 1;
  }

  @Override
  public <R extends DiskTask.Result> R run(DiskId disk, DiskTask<R> task, Set<DiskId> waitingFor)
      throws IOException {
    var node = map.location(disk).orElseThrow().node();
    taskCount.increment();
    if (!(task instanceof DiskTask.WritePack)) {
      return serve(disk, task, MemorySegment.NULL);
    }
    packsByNode.merge(node, 1, Integer::sum);
    try {
      return task.resultType().cast(arrival.on(node, () -> serve(disk, task, MemorySegment.NULL)));
    } catch (IOException | RuntimeException failure) {
      throw failure;
    } catch (Exception unexpected) {
      throw new AssertionError(unexpected);
    }
  }

  private <R extends DiskTask.Result> R serve(DiskId disk, DiskTask<R> task, MemorySegment output)
      throws IOException {
    var self = map.location(disk).orElseThrow();
    var peers =
        new Peers() {
          @Override
          public Optional<Place> place(DiskId other) {
            return map.location(other)
                .filter(place -> !place.node().equals(self.node()))
                .map(place -> new Place(place.node(), place.az(), !place.az().equals(self.az())));
          }

          private void count(DiskId other, long bytes) {
            nodeBytes.add(bytes);
            azBytes.add(place(other).orElseThrow().isInOtherAz() ? bytes : 0);
          }

          @Override
          public ShardDisk disk(DiskId other) {
            return counted(other, bytes -> count(other, bytes));
          }

          @Override
          public <S extends DiskTask.Result> S run(
              DiskId other, DiskTask.ForPeer<S> step, MemorySegment into, Deadline deadline)
              throws IOException {
            count(other, step.outputBytes());
            return serve(other, step, into);
          }
        };
    return runners.get(self.node()).serve(disk, task, peers, output, Deadline.after(DAY));
  }

  @Override
  public void close() {
    stripes.close();
  }

  /** A hard disk for new packs. Their blobs are zeros, so it keeps only what follows those. */
  private record SparseDisk(DiskId id, Map<ShardKey, Shard> shards) implements ShardDisk {
    private static final MemorySegment ZEROS = Arena.global().allocate(5 << 20);

    private record Shard(ShardLabel label, long zeroCount, MemorySegment rest) {}

    SparseDisk(DiskId id) {
      this(id, new ConcurrentHashMap<>());
    }

    @Override
    public DiskState state() {
      return DiskState.UP;
    }

    @Override
    public DiskStatus status() {
      return new DiskStatus(state(), Optional.empty(), 1L << 44, 0, 1L << 44, 0, 0, 1, 0);
    }

    @Override
    public UUID incarnation() {
      return DiskLocation.UNKNOWN_INCARNATION;
    }

    @Override
    public Drive drive() {
      return new Drive("", "", "", "", DeviceClass.HDD, 0);
    }

    @Override
    public ShardAppend append(ShardLabel label, MemorySegment bytes, Deadline deadline) {
      long zeroCount = bytes.mismatch(ZEROS);
      var rest = MemorySegment.ofArray(bytes.asSlice(zeroCount).toArray(ValueLayout.JAVA_BYTE));
      shards.put(label.key(), new Shard(label, zeroCount, rest));
      return new ShardAppend() {
        @Override
        public void awaitReleased() {}

        @Override
        public void awaitDurable(Deadline until) {}
      };
    }

    @Override
    public void read(ShardKey key, int offset, MemorySegment into) {
      var shard = shards.get(key);
      long from = Math.max(offset, shard.zeroCount);
      long length = offset + into.byteSize() - from;
      into.fill((byte) 0);
      if (length > 0) {
        MemorySegment.copy(shard.rest, from - shard.zeroCount, into, from - offset, length);
      }
    }

    @Override
    public ShardLabel label(ShardKey key) {
      return shards.get(key).label;
    }

    @Override
    public void erase(Collection<ShardKey> keys) {
      keys.forEach(shards::remove);
    }

    @Override
    public List<StoredShard> list(Optional<ShardKey> after, int limit) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
  }
}
