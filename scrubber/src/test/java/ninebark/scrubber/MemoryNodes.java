package ninebark.scrubber;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import ninebark.erasure.Codec;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskOfflineException;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.background.ParallelTasks;
import ninebark.storagenode.placement.Placement;
import ninebark.storagenode.record.RecordCodec;
import ninebark.storagenode.task.DiskTask;
import ninebark.storagenode.task.DiskTasks;
import ninebark.storagenode.task.Peers;
import ninebark.storagenode.task.TaskRunner;

/**
 * The storage nodes of a {@link MemoryCluster}, in three AZs. Each runs tasks on its own disks, and
 * the bytes that cross the network are counted.
 */
public final class MemoryNodes implements DiskTasks {
  private static final int AZ_COUNT = 3;

  /** The headers of a request and its reply: of the frames, of TLS, and of three packets. */
  private static final int HEADER_BYTES = 2 * (40 + 22) + 3 * 66;

  private static final RecordCodec<DiskTask<?>> TASKS = RecordCodec.of(DiskTask.class);
  private static final RecordCodec<DiskTask.Result> RESULTS = RecordCodec.of(DiskTask.Result.class);
  private static final RecordCodec<StoredShard> LISTED = RecordCodec.of(StoredShard.class);

  public final MemoryCluster cluster;

  /** The bytes of all messages between the leader and the nodes. */
  public final LongAdder messageBytes = new LongAdder();

  public final LongAdder bytesBetweenAzs = new LongAdder();

  /** The bytes of shards in each direction of each node's link. */
  public final Map<String, Long> linkBytes = new ConcurrentHashMap<>();

  /** Sees each partial sum on its way, and may change it. */
  public volatile Consumer<MemorySegment> onPartialSum = _ -> {};

  /** The disks and the codec of the cluster, unless a test replaces them before their use. */
  Map<DiskId, ? extends ShardDisk> disks;

  Codec codec;

  /** The leader takes each shard for so many times as long, and plans its rebuilds accordingly. */
  int magnification = 1;

  private final Map<DiskId, DiskLocation> locations = new LinkedHashMap<>();
  private final Map<String, TaskRunner> runners = new HashMap<>();

  /** Creates a cluster with the placement groups that a real cluster would have. */
  public MemoryNodes(Scheme scheme, int nodeCount, int drivesPerNode, Random random) {
    int driveCount = nodeCount * drivesPerNode;
    cluster = new MemoryCluster(scheme, driveCount, 0, random);
    disks = cluster.disks;
    codec = cluster.codec(scheme);
    for (var disk : cluster.disks.keySet()) {
      int number = locations.size() % nodeCount;
      var node = "node-" + number;
      locations.put(disk, new DiskLocation(disk, node, node, "az-" + number % AZ_COUNT, 1));

      runners.computeIfAbsent(
          node,
          _ ->
              new TaskRunner(
                  id -> Optional.<ShardDisk>of(disks.get(id)).filter(_ -> node(id).equals(node)),
                  _ -> codec,
                  ParallelTasks.ALONE));
    }
    var topology = List.copyOf(locations.values());
    int groupCount = Placement.defaultGroupCount(driveCount, scheme);
    var placed =
        (Placement.Result.Placed)
            Placement.place(topology, scheme, groupCount, 0, 1, Placement.Demand.NOTHING);
    cluster.map = new ClusterMap(cluster.map.cluster(), 1, topology, placed.groups());
  }

  public String node(DiskId disk) {
    return locations.get(disk).node();
  }

  /** Returns a disk as the leader has it: any use of the bytes of a shard fails the test. */
  public Optional<ShardDisk> ofLeader(DiskId id) {
    ShardDisk disk = disks.get(id);
    InvocationHandler handler =
        (_, method, arguments) -> {
          assertThat(method.getName()).isNotIn("read", "append", "checksums");
          try {
            var result = method.invoke(disk, arguments);
            if (result instanceof List<?> shards) {
              messageBytes.add(HEADER_BYTES);
              shards.forEach(shard -> messageBytes.add(LISTED.encode((StoredShard) shard).length));
              return shards.stream().map(shard -> magnified((StoredShard) shard)).toList();
            }
            return result;
          } catch (InvocationTargetException failure) {
            throw failure.getCause();
          }
        };
    return Optional.of(
            (ShardDisk)
                Proxy.newProxyInstance(
                    ShardDisk.class.getClassLoader(), new Class<?>[] {ShardDisk.class}, handler))
        .filter(_ -> disk.state() != DiskState.OFFLINE);
  }

  private StoredShard magnified(StoredShard shard) {
    return new StoredShard(shard.key(), shard.shardBytes() * magnification);
  }

  private DiskTask.LostShard withStoredLength(DiskTask.LostShard lost) {
    return new DiskTask.LostShard(
        lost.key(),
        lost.target(),
        lost.scheme(),
        lost.shardBytes() / magnification,
        lost.holders(),
        lost.witness());
  }

  @Override
  public <R extends DiskTask.Result> R run(DiskId disk, DiskTask<R> task, Set<DiskId> waitingFor)
      throws IOException {
    var request =
        TASKS.encode(
            task instanceof DiskTask.Rebuild(var shards)
                ? new DiskTask.Rebuild(shards.stream().map(this::withStoredLength).toList())
                : task);
    var result = serve(disk, TASKS.decode(request), MemorySegment.NULL);
    var reply = RESULTS.encode(result);
    messageBytes.add(HEADER_BYTES + request.length + reply.length);
    return task.resultType().cast(RESULTS.decode(reply));
  }

  @Override
  public boolean runOnNodes() {
    return true;
  }

  private <R extends DiskTask.Result> R serve(DiskId disk, DiskTask<R> task, MemorySegment output)
      throws IOException {
    var deadline = Deadline.after(Duration.ofMinutes(10));
    return runners
        .get(node(disk))
        .serve(disk, task, new PeersOf(locations.get(disk)), output, deadline);
  }

  private final class PeersOf implements Peers {
    private final DiskLocation self;

    PeersOf(DiskLocation self) {
      this.self = self;
    }

    @Override
    public Optional<Place> place(DiskId disk) {
      return Optional.of(locations.get(disk))
          .filter(other -> !other.node().equals(self.node()))
          .map(other -> new Place(other.node(), other.az(), !other.az().equals(self.az())));
    }

    @Override
    public ShardDisk disk(DiskId id) throws IOException {
      return ofLeader(id).orElseThrow(() -> new DiskOfflineException(id + " is offline"));
    }

    @Override
    public <R extends DiskTask.Result> R run(
        DiskId disk, DiskTask.ForPeer<R> task, MemorySegment output, Deadline deadline)
        throws IOException {
      var result = serve(disk, task, output);
      if (task instanceof DiskTask.AddUp) {
        onPartialSum.accept(output);
      }
      linkBytes.merge("from " + node(disk), output.byteSize(), Long::sum);
      linkBytes.merge("to " + self.node(), output.byteSize(), Long::sum);
      if (place(disk).orElseThrow().isInOtherAz()) {
        bytesBetweenAzs.add(output.byteSize());
      }
      return result;
    }
  }
}
