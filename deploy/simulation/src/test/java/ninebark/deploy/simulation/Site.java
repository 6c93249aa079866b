package ninebark.deploy.simulation;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import ninebark.deploy.process.SimulatedGateway;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.erasure.Scheme;
import ninebark.metadata.Command;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.planner.StorePlanner;
import ninebark.storagenode.shard.SimulatedNodeDisk;

/** The machines of one cluster, and what survives their processes. */
final class Site {
  private static final int AZ_COUNT = 3;

  /**
   * As small as the data of a disk, because a cluster moves no stripes between nearly empty disks.
   */
  private static final int DISK_WEIGHT = 1 << 20;

  static final int MAX_NODES = 12;
  static final int REPLICA_COUNT = 3;

  /** Time until a process that has ended is started again. */
  static final Duration RESTART_DELAY = Duration.ofSeconds(5);

  private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(1);
  private static final int DISKS_OF_EQUAL_MACHINE = 2;
  private static final int MIN_NODES = 4;

  /** The members with which a cluster begins. Those that join later have one role. */
  enum Shape {
    /** Separate roles, and a configured code that leaves disks for handoffs and drains. */
    NARROW_CODE,

    /** Separate roles, and codes that the members choose again whenever their disks change. */
    SEPARATE_ROLES,

    /** Three machines, each with a gateway, an index replica and disks in one process. */
    EQUAL_MACHINES
  }

  /** A host that runs a gateway. */
  static final class GatewayHost {
    final Network.Host host;
    private Optional<SimulatedGateway> gateway = Optional.empty();

    private GatewayHost(Network.Host host) {
      this.host = host;
    }

    /** Returns the gateway; empty until it has started. */
    Optional<SimulatedGateway> running() {
      return gateway;
    }

    SimulatedGateway gateway() throws IOException {
      return gateway.orElseThrow(() -> new IOException(host + " has not started"));
    }
  }

  /** A command of an operator to a gateway. */
  interface GatewayCall<T> {
    T run(SimulatedGateway gateway) throws IOException;
  }

  final Shape shape;
  final IndexServers index;
  final List<NetworkDisks.Node> nodes = new CopyOnWriteArrayList<>();
  final List<GatewayHost> gateways = new ArrayList<>();

  /** The number of tasks of each kind that its storage nodes have got from gateways. */
  final Map<String, Integer> servedTasks = new TreeMap<>();

  /** The names of former members. */
  final Set<String> removed = new HashSet<>();

  private final String prefix;
  private final Network network;
  private final Random random;
  private final NinebarkConfig config;
  private final UUID cluster;
  private final ClusterMap firstMap;
  private int nodeCount;
  private int replicaCount;

  /**
   * @param prefix of the names of its hosts
   * @param maxNodes maximum number of storage nodes at first
   * @param receiver the server that gets notifications
   */
  Site(
      String prefix,
      Shape shape,
      int maxNodes,
      Network network,
      InetSocketAddress receiver,
      ReplicatedLog.Fault fault)
      throws IOException {
    this.prefix = prefix;
    this.network = network;
    this.shape = shape;
    random = network.scheduler().random();
    var replicas = new ArrayList<Network.Host>();
    for (int count = 0; count < REPLICA_COUNT; count++) {
      replicas.add(
          shape == Shape.EQUAL_MACHINES
              ? network.add(prefix + "machine-" + (count + 1))
              : newReplica());
    }
    index = new IndexServers(network, replicas, fault);
    cluster = new UUID(1, random.nextLong());
    if (shape == Shape.EQUAL_MACHINES) {
      for (var host : replicas) {
        gateways.add(new GatewayHost(host));
        for (int disk = 1; disk <= DISKS_OF_EQUAL_MACHINE; disk++) {
          var _ = addDisk(host, "az-" + gateways.size());
        }
      }
    } else {
      for (int left = MIN_NODES + random.nextInt(Math.max(1, maxNodes + 1 - MIN_NODES));
          left > 0;
          left--) {
        var _ = addNode();
      }
      for (int number = 1 + random.nextInt(2); number > 0; number--) {
        gateways.add(new GatewayHost(network.add(prefix + "gateway-" + number)));
      }
    }
    var disks = nodes.stream().map(node -> node.disk().location()).toList();
    try {
      config =
          SimulatedGateway.config(
              receiver,
              Optional.of(Scheme.rs(1 + random.nextInt(2), 2))
                  .filter(_ -> shape == Shape.NARROW_CODE));
      firstMap =
          new StorePlanner(config.planner(), StorePlanner.Kind.CLUSTER)
              .plan(new ClusterMap(cluster, 0, disks, List.of()));
    } catch (ConfigException refused) {
      throw new IllegalStateException(refused);
    }
  }

  List<Scheme> firstCodes() {
    return firstMap.groups().stream().map(PlacementGroup::scheme).distinct().toList();
  }

  boolean hasGateway(Network.Host host) {
    return gateways.stream().anyMatch(gateway -> gateway.host == host);
  }

  /** Adds the host of an index replica, which is off. */
  Network.Host newReplica() {
    return network.add(prefix + "index-" + ++replicaCount);
  }

  boolean hasRoom() {
    return nodes.size() < MAX_NODES;
  }

  /** Adds a storage node, which is off. */
  NetworkDisks.Node addNode() throws IOException {
    return addNode("az-" + ((nodeCount + 1) % AZ_COUNT + 1));
  }

  NetworkDisks.Node addNode(String az) throws IOException {
    var name = prefix + "node-" + ++nodeCount;
    return addDisk(network.add(name), az);
  }

  private NetworkDisks.Node addDisk(Network.Host host, String az) throws IOException {
    var location =
        new DiskLocation(
                new DiskId(new UUID(2, random.nextLong())), host.name, host.name, az, DISK_WEIGHT)
            .withIncarnation(new UUID(3, random.nextLong()));
    var device = new NetworkDisks.Device(random);
    var node =
        new NetworkDisks.Node(
            host, device, new SimulatedNodeDisk(cluster, location, device, random));
    nodes.add(node);
    return node;
  }

  NetworkDisks.Node node(DiskId disk) {
    return nodes.stream().filter(node -> node.disk().id().equals(disk)).findFirst().orElseThrow();
  }

  List<InetSocketAddress> endpoints() {
    return gateways.stream()
        .map(gateway -> new InetSocketAddress(gateway.host.address, SimulatedGateway.PORT))
        .toList();
  }

  /** Starts the index replicas and the storage nodes. */
  void startNodes() {
    hosts().forEach(this::startWithoutGateway);
  }

  /** Creates the cluster and starts its gateways. Its index must be online. */
  void startGateways(Network.Host client) throws IOException {
    var _ = index.client(client).submit(new Command.PublishClusterMap(firstMap));
    gateways.forEach(this::startGateway);
  }

  private void startDisk(NetworkDisks.Node node) {
    node.host()
        .run(
            "start",
            () -> {
              while (node.disk().store().isEmpty()) {
                try {
                  node.disk().start();
                } catch (IOException diskFails) {
                  Thread.sleep(RESTART_DELAY);
                }
              }
            });
  }

  private void startGateway(GatewayHost gateway) {

    gateway.host.run(
        "start",
        () -> {
          var disks = new NetworkDisks(network, gateway.host, nodes);
          while (gateway.gateway.isEmpty()) {
            try {
              gateway.gateway =
                  Optional.of(
                      new SimulatedGateway(
                          config,
                          new SimulatedGateway.Surroundings(
                              clock -> index.client(gateway.host, clock),
                              index.clocks(gateway.host),
                              disks,
                              disks.tasks(task ->
                                  servedTasks.merge(
                                      task.getClass().getSimpleName(), 1, Integer::sum)),
                              removed)));
            } catch (IOException indexIsOffline) {
              // A member waits for the index, whose majority may need its replica.
              Thread.sleep(RESTART_DELAY);
            }
          }
        });
  }

  /** Returns a gateway that runs, or any gateway if none does. */
  GatewayHost anyGateway() {
    var running = gateways.stream().filter(one -> one.gateway.isPresent()).toList();
    var choice = running.isEmpty() ? gateways : running;
    return choice.get(random.nextInt(choice.size()));
  }

  /** Runs a command of an operator on a gateway. */
  <T> T onGateway(Network.Host operator, GatewayCall<T> command) throws IOException {
    return on(operator, anyGateway(), command);
  }

  <T> T on(Network.Host operator, GatewayHost gateway, GatewayCall<T> command) throws IOException {
    return network.call(
        operator, gateway.host, COMMAND_TIMEOUT, () -> command.run(gateway.gateway()));
  }

  List<Network.Host> hosts() {
    var all = new ArrayList<>(index.hosts());
    nodes.forEach(node -> all.add(node.host()));
    gateways.forEach(gateway -> all.add(gateway.host));
    return all.stream().distinct().toList();
  }

  /** Kills the process of a host; with its power, everything unsynced may be lost. */
  void stop(Network.Host host, boolean withPower) {
    if (!host.isUp()) {
      return;
    }
    host.kill();
    for (var node : nodes) {
      if (node.host() == host && withPower) {
        node.disk().losePower();
      } else if (node.host() == host) {
        node.disk().kill();
      }
    }
    for (var gateway : gateways) {
      if (gateway.host == host) {
        gateway.gateway = Optional.empty();
      }
    }
  }

  void start(Network.Host host) {
    if (!host.isUp() && hosts().contains(host)) {
      startWithoutGateway(host);
      gateways.stream().filter(gateway -> gateway.host == host).forEach(this::startGateway);
    }
  }

  private void startWithoutGateway(Network.Host host) {
    host.boot();
    nodes.stream().filter(node -> node.host() == host).forEach(this::startDisk);
    if (index.hosts().contains(host)) {
      index.start(host);
    }
  }

  @Override
  public String toString() {
    return "%s, %d disks, %d gateways, %s, %s, tasks %s"
        .formatted(shape, nodes.size(), gateways.size(), firstCodes(), index, servedTasks);
  }
}
