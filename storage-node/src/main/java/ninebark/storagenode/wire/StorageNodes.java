package ninebark.storagenode.wire;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.task.DiskTasks;
import ninebark.storagenode.trust.ClusterSecurity;

/**
 * The storage nodes of a cluster, for a process that uses their disks.
 *
 * <p>Threads: safe for any number.
 */
public final class StorageNodes implements AutoCloseable {
  /** With two, a large shard does not delay all small ones. */
  private static final int CONNECTIONS_PER_NODE = 2;

  /** The delay between two checks for connected nodes. */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

  /** See {@link #idleInterval}. */
  private static final Duration IDLE_INTERVAL_PER_NODE = Duration.ofMillis(50);

  private static final Duration MAX_IDLE_INTERVAL = Duration.ofSeconds(15);

  private final UUID cluster;
  private final Function<Address, NodeClient> newClient;

  private final EventLoopGroup loops;
  private final Activity activity;

  private volatile NodeSet nodes;
  private volatile Function<DiskId, Optional<ShardDisk>> ownDisks = _ -> Optional.empty();

  /** The clients of all known nodes; each change increases the version. */
  record NodeSet(long version, Map<String, NodeClient> clients) {}

  /** The address at which a node serves its disks. */
  public record Address(String node, InetSocketAddress socket) {
    @Override
    public String toString() {
      return node + " at " + AddressText.of(socket);
    }
  }

  /** A node, with the reason if it is offline. */
  public record NodeState(String node, Optional<String> offlineReason) {}

  /**
   * The connection to a node.
   *
   * @param roundTrip empty while there is no connection
   * @param age the time since the connection was made or lost
   */
  public record Contact(String node, Optional<Duration> roundTrip, Duration age) {}

  private StorageNodes(
      UUID cluster,
      String caller,
      List<Address> addresses,
      ClusterSecurity security,
      Activity activity,
      MeterRegistry registry) {
    this.activity = activity;
    this.cluster = cluster;
    loops =
        new MultiThreadIoEventLoopGroup(
            Runtime.getRuntime().availableProcessors(),
            new DefaultThreadFactory("wire-ask", true),
            NioIoHandler.newFactory());
    newClient =
        node ->
            new NodeClient(
                node,
                cluster,
                caller,
                security,
                CONNECTIONS_PER_NODE,
                loops,
                () -> idleInterval(nodes.clients.size()),
                _ -> {});
    var first = new LinkedHashMap<String, NodeClient>();
    for (var node : addresses) {

      first.put(node.node(), newClient.apply(node));
    }
    nodes = new NodeSet(0, first);
    Gauge.builder("ninebark.nodes.up", this, nodesUp -> nodesUp.upCount())
        .description("Storage nodes to which this process is connected")
        .register(registry);
    first.values().forEach(client -> client.start(activity));
  }

  /**
   * Returns the time between two status requests on a connection that is not in use. A larger
   * cluster also has more gateways, so the time grows with the cluster: an idle node then receives
   * about 40 requests a second in a cluster of any size up to 300 nodes. A connection that is in
   * use is polled twice a second, and a closed connection is noticed at once.
   */
  static Duration idleInterval(int nodeCount) {
    var interval = IDLE_INTERVAL_PER_NODE.multipliedBy(nodeCount);
    return interval.compareTo(MAX_IDLE_INTERVAL) < 0 ? interval : MAX_IDLE_INTERVAL;
  }

  /** Starts connecting to the nodes; returns at once. Their logs name the caller. */
  public static StorageNodes connect(
      UUID cluster,
      String caller,
      List<Address> addresses,
      ClusterSecurity security,
      Activity activity,
      MeterRegistry registry) {
    return new StorageNodes(cluster, caller, addresses, security, activity, registry);
  }

  /**
   * Connects to new nodes and new addresses, and disconnects from those that are no longer listed.
   */
  public synchronized void setNodes(Collection<Address> listed) {
    if (loops.isShuttingDown()) {
      return;
    }
    var unused = new LinkedHashMap<>(nodes.clients);
    var now = new LinkedHashMap<String, NodeClient>();
    for (var node : listed) {
      var known = unused.get(node.node());
      if (known != null && known.address().equals(node)) {
        now.put(node.node(), unused.remove(node.node()));
      } else if (!now.containsKey(node.node())) {
        now.put(node.node(), newClient.apply(node));
        now.get(node.node()).start(activity);
      }
    }
    if (!now.equals(nodes.clients)) {
      nodes = new NodeSet(nodes.version + 1, now);
    }
    unused.values().forEach(NodeClient::close);
  }

  /**
   * Waits until all nodes are online or the deadline has passed; returns true if all are online.
   */
  public boolean awaitAll(Deadline deadline) throws IOException {
    try {
      while (upCount() < nodes.clients.size()) {
        if (deadline.left().isZero()) {
          return false;
        }
        Thread.sleep(POLL_INTERVAL);
      }
      return true;
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while waiting for the storage nodes", interrupted);
    }
  }

  private long upCount() {
    return nodes.clients.values().stream().filter(NodeClient::isUp).count();
  }

  public List<NodeState> states() {
    return nodes.clients.values().stream()
        .map(client ->
            new NodeState(
                client.node(),
                client.isUp() ? Optional.empty() : Optional.of(client.lastFailure())))
        .toList();
  }

  public List<Contact> contacts() {
    return nodes.clients.values().stream().map(NodeClient::contact).toList();
  }

  /** Describes the offline nodes and the reasons in one line. */
  public String describeOffline() {
    return states().stream()
        .flatMap(state ->
            state.offlineReason().map(reason -> state.node() + " (" + reason + ")").stream())
        .collect(Collectors.joining(", "));
  }

  /** Returns the disks of all nodes that were reached since the start, as last reported. */
  public List<DiskLocation> diskLocations() {
    var locations = new ArrayList<DiskLocation>();
    for (var client : nodes.clients.values()) {
      client
          .welcome()
          .ifPresent(welcome -> welcome.disks().forEach(disk -> locations.add(disk.location())));
    }
    return locations;
  }

  /** Returns the disks of a cluster map; other disks of the nodes are ignored. */
  public RemoteDisks disks(Supplier<ClusterMap> map) {
    return new RemoteDisks(() -> nodes, map, id -> ownDisks.apply(id));
  }

  /**
   * Lets downloads read what these disks of the same process have in the page cache, without the
   * connection to their node. All other requests still use it, so that they share its limits.
   */
  public void readCachedFrom(Function<DiskId, Optional<ShardDisk>> own) {
    ownDisks = own;
  }

  /** Returns the means to run tasks on the nodes that have the disks of a cluster map. */
  public DiskTasks tasks(Supplier<ClusterMap> map) {
    return new RemoteTasks(() -> nodes, map);
  }

  /** Returns disks that may not be in the map yet. */
  public RemoteDisks disks(List<DiskLocation> locations) {
    var fixed = new ClusterMap(cluster, 0, locations, List.of());
    return disks(() -> fixed);
  }

  @Override
  public synchronized void close() {
    nodes.clients.values().forEach(NodeClient::close);
    loops.shutdownGracefully(0, 2, TimeUnit.SECONDS).awaitUninterruptibly();
  }
}
