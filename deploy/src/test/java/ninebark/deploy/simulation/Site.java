package ninebark.deploy.simulation;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import ninebark.deploy.process.SimulatedGateway;
import ninebark.erasure.Scheme;
import ninebark.metadata.Command;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.file.SimulatedFiles;
import ninebark.storagenode.placement.Placement;
import ninebark.storagenode.shard.SimulatedNodeDisk;

/** The machines of one cluster, and what survives their processes. */
final class Site {
  private static final int AZ_COUNT = 3;
  static final int MAX_NODES = 12;
  static final int REPLICA_COUNT = 3;

  /** Time until a process that has ended is started again. */
  static final Duration RESTART_DELAY = Duration.ofSeconds(5);

  private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(1);
  private static final byte[] ROOT_KEY = new byte[32];

  private static final SimulatedGateway.Times TIMES =
      new SimulatedGateway.Times(
          Duration.ofMinutes(15), Duration.ofMinutes(15), Duration.ofHours(2), Duration.ofHours(1));

  /** A host that runs a gateway, and what survives its process. */
  static final class GatewayHost {
    final Network.Host host;
    private SimulatedFiles journal;
    private Optional<SimulatedGateway> gateway = Optional.empty();

    private GatewayHost(Network.Host host, Random random) {
      this.host = host;
      journal = new SimulatedFiles(random);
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

  final StripeKind kind;
  final IndexServers index;
  final List<NetworkDisks.Node> nodes = new CopyOnWriteArrayList<>();
  final List<GatewayHost> gateways = new ArrayList<>();

  /** The number of tasks of each kind that its storage nodes have got from gateways. */
  final Map<String, Integer> servedTasks = new TreeMap<>();

  private final String prefix;
  private final Network network;
  private final Random random;
  private final InetSocketAddress receiver;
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
      int maxNodes,
      Network network,
      InetSocketAddress receiver,
      ReplicatedLog.Fault fault)
      throws IOException {
    this.prefix = prefix;
    this.network = network;
    this.receiver = receiver;
    random = network.scheduler().random();
    var replicas = new ArrayList<Network.Host>();
    for (int count = 0; count < REPLICA_COUNT; count++) {
      replicas.add(newReplica());
    }
    index = new IndexServers(network, replicas, fault);
    var scheme = random.nextBoolean() ? Scheme.rs(2, 2) : Scheme.rs(1, 2);
    kind = StripeKind.of(scheme);
    cluster = new UUID(1, random.nextLong());
    var locations = new ArrayList<DiskLocation>();
    int firstCount = scheme.n() + random.nextInt(Math.max(1, maxNodes + 1 - scheme.n()));
    for (int number = 0; number < firstCount; number++) {
      locations.add(addNode().disk().location());
    }
    var placed =
        Placement.place(
            locations,
            scheme,
            Placement.defaultGroupCount(firstCount, scheme),
            0,
            1,
            Placement.Demand.NOTHING);
    firstMap = new ClusterMap(cluster, 1, locations, ((Placement.Result.Placed) placed).groups());
    for (int number = 1; number <= 1 + random.nextInt(2); number++) {
      gateways.add(new GatewayHost(network.add(prefix + "gateway-" + number), random));
    }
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
    var location =
        new DiskLocation(new DiskId(new UUID(2, random.nextLong())), name, name, az, 1 << 30)
            .withIncarnation(new UUID(3, random.nextLong()));
    var device = new NetworkDisks.Device(random);
    var node =
        new NetworkDisks.Node(
            network.add(name), device, new SimulatedNodeDisk(cluster, location, device, random));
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
    index.hosts().forEach(index::start);
    nodes.forEach(this::startNode);
  }

  /** Creates the cluster and starts its gateways. Its index must be online. */
  void startGateways(Network.Host client) throws IOException {
    var _ = index.client(client).submit(new Command.PublishClusterMap(firstMap));
    gateways.forEach(this::startGateway);
  }

  void startNode(NetworkDisks.Node node) {
    node.host().boot();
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
    gateway.host.boot();
    gateway.host.run(
        "start",
        () -> {
          var disks = new NetworkDisks(network, gateway.host, nodes);
          try {
            gateway.gateway =
                Optional.of(
                    new SimulatedGateway(
                        gateway.host.address,
                        receiver,
                        clock -> index.client(gateway.host, clock),
                        index.clocks(gateway.host),
                        disks,
                        disks.tasks(
                            task ->
                                servedTasks.merge(
                                    task.getClass().getSimpleName(), 1, Integer::sum)),
                        gateway.journal,
                        kind,
                        ROOT_KEY,
                        TIMES));
          } catch (IOException indexIsOffline) {
            // Systemd starts the process again.
            var process = gateway.host.process();
            network
                .scheduler()
                .after(
                    RESTART_DELAY,
                    () -> {
                      if (gateway.host.process() == process) {
                        stop(gateway.host, false);
                        start(gateway.host);
                      }
                    });
          }
        });
  }

  GatewayHost anyGateway() {
    return gateways.get(random.nextInt(gateways.size()));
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
    return all;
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
        gateway.journal = withPower ? gateway.journal.crash() : gateway.journal.kill();
      }
    }
  }

  void start(Network.Host host) {
    if (host.isUp()) {
      return;
    }
    nodes.stream().filter(node -> node.host() == host).forEach(this::startNode);
    gateways.stream().filter(gateway -> gateway.host == host).forEach(this::startGateway);
    if (index.hosts().contains(host)) {
      index.start(host);
    }
  }

  @Override
  public String toString() {
    return "%d nodes, %d gateways, %s, %s, tasks %s"
        .formatted(nodes.size(), gateways.size(), kind, index, servedTasks);
  }
}
