package ninebark.deploy.simulation;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import ninebark.erasure.Codec;
import ninebark.erasure.Codecs;
import ninebark.erasure.Scheme;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskInspector;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskOfflineException;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.DiskTimeoutException;
import ninebark.storagenode.Disks;
import ninebark.storagenode.ShardAppend;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.WriteBatch;
import ninebark.storagenode.background.ParallelTasks;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.TimedFiles;
import ninebark.storagenode.shard.ShardStore;
import ninebark.storagenode.shard.SimulatedNodeDisk;
import ninebark.storagenode.task.DiskTask;
import ninebark.storagenode.task.DiskTasks;
import ninebark.storagenode.task.PeerUnreachableException;
import ninebark.storagenode.task.Peers;
import ninebark.storagenode.task.TaskRunner;

/**
 * The disks of storage nodes as a gateway sees them, over the simulated network. It polls their
 * states like the product's own client.
 */
final class NetworkDisks implements Disks {
  private static final Duration WATCH_INTERVAL = Duration.ofMillis(500);

  /** Time after which the used space of a disk is determined again. */
  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(5);

  private static final Duration STATUS_TIMEOUT = Duration.ofMillis(2500);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);

  private static final Function<Scheme, Codec> CODECS = Codecs.cached();

  /** One in so many partial sums is wrong, as if its node had faulty memory. */
  private static final int WRONG_SUM_ODDS = 25;

  /**
   * One in so many reads for a pack is wrong in the same way. The pack then has valid checksums and
   * parity, and an object would be lost if it were committed.
   */
  private static final int WRONG_BLOB_ODDS = 25;

  /** The time that a drive takes. */
  static final class Device implements TimedFiles.Device {
    private static final Duration DELAY_STEP = Duration.ofMillis(250);

    private final Random random;
    private boolean isSlow;
    private Duration delay = Duration.ZERO;

    Device(Random random) {
      this.random = random;
    }

    /** Sets a further time for each access, also for those that are waiting. */
    void setDelay(Duration time) {
      delay = time;
    }

    void setSlow(boolean slow) {
      isSlow = slow;
    }

    @Override
    public void access() {
      try {
        for (var waited = Duration.ZERO;
            waited.compareTo(delay) < 0;
            waited = waited.plus(DELAY_STEP)) {
          Thread.sleep(DELAY_STEP);
        }
        long micros = 5 + random.nextInt(300);
        Thread.sleep(isSlow ? Duration.ofMillis(micros) : Duration.ofNanos(1000 * micros));
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** A storage node and its disk. */
  static final class Node {
    private final Network.Host host;
    private final Device device;
    private final SimulatedNodeDisk disk;
    private Report report = Report.OFFLINE;
    private long reportedNanos;

    /** The tasks of the node's current process. */
    private final Map<SimulatedProcess, TaskRunner> runner = new HashMap<>();

    Node(Network.Host host, Device device, SimulatedNodeDisk disk) {
      this.host = host;
      this.device = device;
      this.disk = disk;
    }

    Network.Host host() {
      return host;
    }

    Device device() {
      return device;
    }

    SimulatedNodeDisk disk() {
      return disk;
    }

    private TaskRunner runner() {
      runner.keySet().retainAll(Set.of(host.process()));
      return runner.computeIfAbsent(
          host.process(),
          _ ->
              new TaskRunner(
                  id -> disk.store().filter(_ -> id.equals(disk.id())).map(ShardDisk.class::cast),
                  CODECS,
                  ParallelTasks.VIRTUAL));
    }

    /** Returns the state of the disk, which is determined once for all gateways. */
    private Report report(long now) {
      var state = disk.store().map(ShardStore::state).orElse(DiskState.OFFLINE);
      if (state != report.status.state() || now - reportedNanos >= REPORT_INTERVAL.toNanos()) {
        reportedNanos = now;
        report =
            disk.store()
                .map(store -> new Report(disk.status(), store.incarnation()))
                .orElse(Report.OFFLINE);
      }
      return report;
    }
  }

  private record Report(DiskStatus status, UUID incarnation) {
    static final Report OFFLINE = new Report(DiskStatus.OFFLINE, DiskLocation.UNKNOWN_INCARNATION);
  }

  private final Network network;
  private final Network.Host gateway;
  private final SimulatedProcess process;
  private final List<Node> nodes;
  private final Map<DiskId, NodeDisk> disks = new LinkedHashMap<>();

  /**
   * @param nodes may get more elements
   */
  NetworkDisks(Network network, Network.Host gateway, List<Node> nodes) {
    this.network = network;
    this.gateway = gateway;
    process = gateway.process();
    this.nodes = nodes;
    watch();
  }

  /** Learns the states of all disks, again and again. */
  private void watch() {
    nodes.forEach(node -> disks.computeIfAbsent(node.disk.id(), _ -> new NodeDisk(gateway, node)));
    disks.values().forEach(NodeDisk::ask);
    network.scheduler().after(WATCH_INTERVAL, () -> process.run(this::watch));
  }

  private final class NodeDisk implements ShardDisk, DiskInspector {
    private final Network.Host client;
    private final Node node;
    private volatile Report report = Report.OFFLINE;
    private long respondedNanos;

    NodeDisk(Network.Host client, Node node) {
      this.client = client;
      this.node = node;
    }

    private void ask() {
      long now = network.scheduler().nanoTime();
      boolean isReached =
          network.connects(client, node.host)
              && network.connects(node.host, client)
              && !node.host.process().isPaused();
      if (isReached && node.host.isUp()) {
        report = node.report(now);
        respondedNanos = now;
      } else if (isReached || now - respondedNanos > STATUS_TIMEOUT.toNanos()) {
        report = Report.OFFLINE;
      }
    }

    private interface Request<T> {
      T run(ShardStore store) throws IOException, InterruptedException;
    }

    private <T> T call(Duration timeout, Request<T> request) throws IOException {
      return network.call(client, node.host, timeout, () -> request.run(store()));
    }

    private ShardStore store() throws DiskOfflineException {
      return node.disk
          .store()
          .orElseThrow(() -> new DiskOfflineException(node.host + ": disk offline"));
    }

    @Override
    public DiskId id() {
      return node.disk.id();
    }

    @Override
    public DiskState state() {
      return report.status.state();
    }

    @Override
    public DiskStatus status() {
      return report.status;
    }

    @Override
    public UUID incarnation() {
      return report.incarnation;
    }

    @Override
    public ShardAppend append(ShardLabel label, MemorySegment bytes, Deadline deadline) {
      return append(label, bytes, WriteBatch.ALONE, deadline);
    }

    @Override
    public ShardAppend append(
        ShardLabel label, MemorySegment bytes, WriteBatch batch, Deadline deadline) {
      var sent = bytes.toArray(ValueLayout.JAVA_BYTE);
      var durable =
          network.start(
              client,
              node.host,
              REQUEST_TIMEOUT,
              () -> {
                var end = Deadline.after(REQUEST_TIMEOUT);
                store().append(label, nativeCopy(sent), batch, end).awaitDurable(end);
                return true;
              });
      return new ShardAppend() {
        @Override
        public void awaitReleased() {
          // The bytes were copied.
        }

        @Override
        public void awaitDurable(Deadline until) throws IOException, InterruptedException {
          try {
            var _ = durable.get(Math.max(1, until.left().toNanos()), TimeUnit.NANOSECONDS);
          } catch (TimeoutException _) {
            throw new DiskTimeoutException(node.host + " did not fsync in time");
          } catch (ExecutionException failed) {
            throw failure(failed.getCause());
          }
        }
      };
    }

    private static IOException failure(Throwable cause) {
      return cause instanceof IOException failure ? failure : new IOException(cause);
    }

    @Override
    public void read(ShardKey key, int offset, MemorySegment into) throws IOException {
      int length = Math.toIntExact(into.byteSize());
      var bytes =
          call(
              REQUEST_TIMEOUT,
              store -> {
                var memory = Arena.ofAuto().allocate(length, 64);
                store.read(key, offset, memory);
                return memory.toArray(ValueLayout.JAVA_BYTE);
              });
      MemorySegment.copy(bytes, 0, into, ValueLayout.JAVA_BYTE, 0, length);
    }

    @Override
    public ShardLabel label(ShardKey key) throws IOException {
      return call(REQUEST_TIMEOUT, store -> store.label(key));
    }

    @Override
    public void erase(Collection<ShardKey> keys) throws IOException {
      var all = List.copyOf(keys);
      var _ =
          call(
              REQUEST_TIMEOUT,
              store -> {
                store.erase(all);
                return true;
              });
    }

    @Override
    public List<StoredShard> list(Optional<ShardKey> after, int limit) throws IOException {
      return call(REQUEST_TIMEOUT, store -> store.list(after, limit));
    }

    @Override
    public List<Integer> containers() throws IOException {
      return call(REQUEST_TIMEOUT, ShardStore::containers);
    }

    @Override
    public Inspection inspectContainer(int number) throws IOException {
      return call(REQUEST_TIMEOUT, store -> store.inspectContainer(number));
    }

    @Override
    public Inspection inspectIndex() throws IOException {
      return call(REQUEST_TIMEOUT, ShardStore::inspectIndex);
    }

    @Override
    public void close() {
      // The node goes on to serve the disk.
    }
  }

  /** Returns the means to run tasks on the nodes, which then call each other over the network. */
  DiskTasks tasks(Consumer<DiskTask<?>> onSent) {
    return new DiskTasks() {
      @Override
      public <R extends DiskTask.Result> R run(
          DiskId disk, DiskTask<R> task, Set<DiskId> waitingFor) throws IOException {
        var node = node(disk);
        if (reachable(disk).isEmpty()) {
          throw new DiskOfflineException(node.host + " is offline");
        }
        onSent.accept(task);
        waitingFor.add(disk);
        try {
          return network.call(gateway, node.host, task.timeout(), () -> serve(node, task));
        } finally {
          waitingFor.remove(disk);
        }
      }
    };
  }

  private Node node(DiskId disk) throws DiskOfflineException {
    return Optional.ofNullable(disks.get(disk))
        .map(known -> known.node)
        .orElseThrow(() -> new DiskOfflineException("unknown disk " + disk));
  }

  /**
   * Unlike a real node, a simulated node goes on after its gateway is gone, so tasks also end late.
   */
  private <R extends DiskTask.Result> R serve(Node node, DiskTask<R> task) throws IOException {
    var peers = new NodePeers(node);
    peers.writesPack = task instanceof DiskTask.WritePack;
    var deadline = Deadline.after(task.timeout());
    var result = node.runner().serve(node.disk.id(), task, peers, MemorySegment.NULL, deadline);
    if (task instanceof DiskTask.Rebuild(var shards)
        && result instanceof DiskTask.Rebuilt(var outcomes)
        && outcomes.keySet().stream()
            .anyMatch(at -> peers.wrongSums.contains(shards.get(at).key()))) {
      throw new Violation("a wrong partial sum was not noticed: " + task);
    }
    if (!peers.wrongSums.isEmpty()
        && result instanceof DiskTask.Reconstructed(var outcome, _)
        && outcome != DiskTask.Reconstructed.Outcome.CONTRADICTED
        && outcome != DiskTask.Reconstructed.Outcome.SOURCES_FAILED) {
      throw new Violation("a wrong partial sum was not noticed: " + task);
    }
    return result;
  }

  /** The other nodes, as one task of a node sees them. */
  private final class NodePeers implements Peers {
    private final Node self;
    private final List<ShardKey> wrongSums = new ArrayList<>();
    private boolean writesPack;

    NodePeers(Node self) {
      this.self = self;
    }

    @Override
    public Optional<Place> place(DiskId disk) {
      var ownAz = self.disk.location().az();
      return Optional.ofNullable(disks.get(disk))
          .filter(other -> other.node != self)
          .map(other -> other.node.disk.location())
          .map(other -> new Place(other.node(), other.az(), !other.az().equals(ownAz)));
    }

    @Override
    public ShardDisk disk(DiskId id) throws IOException {
      var disk = new NodeDisk(self.host, connect(id));
      disk.ask();
      return disk;
    }

    private Node connect(DiskId disk) throws IOException {
      var peer = node(disk);
      if (!peer.host.isUp()
          || !network.connects(self.host, peer.host)
          || !network.connects(peer.host, self.host)) {
        throw new PeerUnreachableException(self.host + " cannot reach " + peer.host);
      }
      return peer;
    }

    @Override
    public <R extends DiskTask.Result> R run(
        DiskId disk, DiskTask.ForPeer<R> task, MemorySegment output, Deadline deadline)
        throws IOException {
      var peer = connect(disk);
      var sent = nativeCopy(new byte[task.outputBytes()]);
      var time = deadline.left();
      var result =
          network.call(
              self.host,
              peer.host,
              time,
              () ->
                  peer.runner().serve(disk, task, new NodePeers(peer), sent, Deadline.after(time)));
      output.copyFrom(sent);
      var random = network.scheduler().random();
      boolean isWrongSum = task instanceof DiskTask.AddUp && random.nextInt(WRONG_SUM_ODDS) == 0;
      if (isWrongSum
          || (writesPack
              && task instanceof DiskTask.Fetch
              && random.nextInt(WRONG_BLOB_ODDS) == 0)) {
        int at = random.nextInt(task.outputBytes());
        output.set(ValueLayout.JAVA_BYTE, at, (byte) ~output.get(ValueLayout.JAVA_BYTE, at));
        if (task instanceof DiskTask.AddUp sum) {
          wrongSums.add(sum.equations().target());
        }
      }
      return result;
    }
  }

  private static MemorySegment nativeCopy(byte[] bytes) {
    var memory = Arena.ofAuto().allocate(Math.max(1, bytes.length), 64).asSlice(0, bytes.length);
    MemorySegment.copy(bytes, 0, memory, ValueLayout.JAVA_BYTE, 0, bytes.length);
    return memory;
  }

  private Optional<NodeDisk> reachable(DiskId id) {
    return Optional.ofNullable(disks.get(id)).filter(disk -> disk.state() != DiskState.OFFLINE);
  }

  @Override
  public Optional<ShardDisk> disk(DiskId id) {
    return reachable(id).map(ShardDisk.class::cast);
  }

  @Override
  public Optional<DiskInspector> inspector(DiskId id) {
    return reachable(id).map(DiskInspector.class::cast);
  }

  @Override
  public DiskStatus status(DiskId id) {
    return Optional.ofNullable(disks.get(id)).map(NodeDisk::status).orElse(DiskStatus.OFFLINE);
  }

  @Override
  public DeviceClass deviceClass(DiskId id) {
    return DeviceClass.FLASH;
  }

  @Override
  public void replace(DiskId id) throws IOException {
    throw new InterruptedIOException("drives are replaced by the simulation");
  }

  @Override
  public void clearErrors(DiskId id) throws IOException {
    throw new InterruptedIOException("no owner of the simulation clears errors");
  }

  @Override
  public void cancelReplacement(DiskId id) throws IOException {
    throw new InterruptedIOException("drives are replaced by the simulation");
  }

  @Override
  public Collection<? extends ShardDisk> all() {
    return List.copyOf(disks.values());
  }

  @Override
  public void close() {
    // The watching threads end with the process.
  }
}
