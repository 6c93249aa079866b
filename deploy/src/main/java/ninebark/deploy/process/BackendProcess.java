package ninebark.deploy.process;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import ninebark.deploy.setup.config.AvailableMemory;
import ninebark.deploy.setup.config.ConfigException;
import ninebark.deploy.setup.config.HostPort;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.credentials.MetricsToken;
import ninebark.deploy.setup.member.Membership;
import ninebark.deploy.setup.plan.ClusterIdentity;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.deploy.setup.plan.IndexBootstrapGuard;
import ninebark.deploy.setup.plan.ListedDisks;
import ninebark.deploy.setup.plan.NodeDisksFormat;
import ninebark.deploy.setup.traces.TraceExport;
import ninebark.gateway.access.identities.RootKeyUpdates;
import ninebark.gateway.http.HttpServer;
import ninebark.gateway.services.admin.AdminServer;
import ninebark.metadata.Query;
import ninebark.metadata.raft.DrivePositions;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.SelfRepairingIndex;
import ninebark.metadata.time.IndexPeers;
import ninebark.metadata.time.ProcessClock;
import ninebark.metadata.time.Timekeeper;
import ninebark.scrubber.scrub.IndexScrub;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.shard.LocalDisks;
import ninebark.storagenode.shard.RocksMemory;
import ninebark.storagenode.trust.ProcessRole;
import ninebark.storagenode.wire.StorageNodes;
import ninebark.storagenode.wire.WireServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A process of a cluster without a gateway: it serves disks, holds an index replica, or both. */
public final class BackendProcess implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(BackendProcess.class);
  private static final Duration ROOT_KEY_INTERVAL = Duration.ofMinutes(1);
  private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9][a-zA-Z0-9._-]{0,62}");

  private final NinebarkConfig config;
  private final Map<String, String> environment;
  private final PrometheusMeterRegistry meters =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final OpenResources resources = new OpenResources();
  private final ClusterIdentity membership;
  private final Optional<StorageServer> storage;
  private final Optional<SelfRepairingIndex> index;
  private final HttpServer admin;

  /** The disks and the server that gives others access to them. */
  private record StorageServer(LocalDisks disks, WireServer server) {}

  /**
   * Starts everything, and returns when disks and replica are available. A panic means that
   * continuing could lose or corrupt data; it must end the process.
   */
  public static BackendProcess start(
      NinebarkConfig config,
      Set<ProcessRole> roles,
      Map<String, String> environment,
      Consumer<Throwable> panic)
      throws IOException, ConfigException {
    return new BackendProcess(config, roles, environment, panic);
  }

  private BackendProcess(
      NinebarkConfig config,
      Set<ProcessRole> roles,
      Map<String, String> environment,
      Consumer<Throwable> panic)
      throws IOException, ConfigException {
    this.config = config;
    this.environment = environment;
    try {
      checkNames();
      membership = ClusterIdentity.of(config.cluster(), roles);
      ProcessMetrics.bind(meters, Optional.of(membership));
      resources.add(meters::close);
      var data = resources.add(DataFolder.open(config.data(), Optional.of(membership.cluster())));
      Membership.requireNone(data.root());
      var memory = resources.add(new RocksMemory(AvailableMemory.metadataCacheBytes(config)));
      // The disks come first, because a new replica examines the disks of all nodes.
      storage =
          roles.contains(ProcessRole.STORAGE) ? Optional.of(serve(data, memory)) : Optional.empty();
      index =
          roles.contains(ProcessRole.INDEX)
              ? Optional.of(replica(data, memory, panic))
              : Optional.empty();
      resources.workers().bind(meters);
      admin =
          AdminServer.start(
              config.admin(),
              config.gateway().http(),
              ListenerCertificates.open(config.tls(), meters),
              new AdminServer.Monitoring(
                  data.root(),
                  this::reasonsNotReady,
                  meters::scrape,
                  MetricsToken.obtain(environment, data.root())),
              Optional.empty(),
              UnaryOperator.identity());
      resources.add(() -> admin.close(Duration.ZERO));
    } catch (IOException | ConfigException | RuntimeException failure) {
      close();
      throw failure;
    }
  }

  private SelfRepairingIndex replica(DataFolder data, RocksMemory memory, Consumer<Throwable> panic)
      throws IOException, ConfigException {
    var replicas = ClusterIndex.of(membership, config.cluster());
    if (replicas.isEmpty()) {
      throw new ConfigException(
          "configuration of the cluster",
          List.of("cluster.index-replicas: missing, the role index needs them"));
    }
    var nodes = nodes(data);
    var clock = new ProcessClock(InstantSource.system());
    var rootKeys = data.rootKey(config, environment).require(() -> {});
    var replica =
        resources.add(
            SelfRepairingIndex.open(
                data.index(),
                replicas.get().replicaMembership(membership, config.cluster()),
                IndexLimits.DEFAULT,
                memory,
                clock,
                meters,
                panic,
                storage
                    .map(own -> DrivePositions.on(own.disks()))
                    .orElseGet(DrivePositions::none)));
    var partitions = resources.add(replicas.get().index(Optional.of(replica), clock, meters));
    var peers =
        new IndexPeers(
            membership.node(),
            resources.add(replicas.get().members()),
            replicas.get().group()::peers,
            Optional.of(replica));
    resources.add(new Timekeeper(clock, replica, Optional.of(peers), config.timekeeping())).start();
    resources.add(rootKeyUpdates(replica, rootKeys)).start();
    resources.add(IndexScrub.start(replica, config.scrub(), clock, meters));
    nodes.ifPresent(
        connected ->
            ReplicaSnapshots.start(
                replica,
                partitions,
                connected,
                data,
                new DataCipher(rootKeys),
                config,
                resources,
                clock,
                meters));
    return replica;
  }

  /** Receives and saves new versions of the root key, which 'recover index' needs here. */
  private static BackgroundLoop rootKeyUpdates(SelfRepairingIndex replica, RootKeys rootKeys) {
    var updates = new RootKeyUpdates(replica, rootKeys);
    return new BackgroundLoop(
        "root key updates",
        Cost.CONSTANT,
        ROOT_KEY_INTERVAL,
        () -> {
          updates.read();
          return ROOT_KEY_INTERVAL;
        });
  }

  /**
   * Connects to the nodes that store index snapshots. A new replica also learns from them whether
   * the cluster is new.
   */
  private Optional<StorageNodes> nodes(DataFolder data) throws IOException {
    if (config.cluster().nodes().isEmpty()) {
      LOG.warn("cluster.nodes is empty: this replica takes no index snapshots while it leads");
      return Optional.empty();
    }
    var nodes = resources.add(membership.connect(config.cluster(), meters));
    if (!config.cluster().indexJoins()) {
      IndexBootstrapGuard.check(data.index(), nodes, ClusterIdentity.START_TIMEOUT);
    }
    return Optional.of(nodes);
  }

  private StorageServer serve(DataFolder data, RocksMemory memory)
      throws IOException, ConfigException {
    var diskLocations = diskLocations(data);
    var disks =
        resources.add(
            LocalDisks.openForServing(
                data.root(), data.cluster(), diskLocations, config.disk(), memory, meters));
    var server =
        resources.add(
            WireServer.start(
                new WireServer.Node(membership.cluster(), membership.node(), diskLocations),
                disks,
                config.cluster().listen(),
                membership.security(),
                resources.add(
                    TraceExport.start(config.traces(), membership.node(), Version.ofBuild())),
                meters));
    return new StorageServer(disks, server);
  }

  /** Returns why the replica cannot be used: it needs a leader. */
  private List<String> reasonsNotReady() {
    if (index.isPresent()) {
      try {
        index.get().query(new Query.ReadGcWatermark());
      } catch (IOException offline) {
        return List.of("the index does not respond: " + Failures.describe(offline));
      }
    }
    return List.of();
  }

  private void checkNames() throws ConfigException {
    for (var name : List.of(config.cluster().node(), config.cluster().az())) {
      if (!NAME.matcher(name).matches()) {
        throw new ConfigException(
            "configuration of the cluster",
            List.of(
                "cluster.node and cluster.az: expected letters, digits, dots, dashes and"
                    + " underscores, found '"
                    + name
                    + "'"));
      }
    }
  }

  /**
   * Reads the list of disks, which the first start creates. Later starts expect these disks, and
   * add those that the configuration has and the list lacks.
   */
  private List<DiskLocation> diskLocations(DataFolder data) throws IOException, ConfigException {
    var layout = layout();
    boolean areAllKnown = !config.disks().isEmpty() && DiskFolders.linkNode(data, config, layout);
    var listed = new ListedDisks(data, config, List.of(layout));
    var diskLocations = new ArrayList<DiskLocation>();
    if (Files.exists(data.diskLocations())) {
      diskLocations.addAll(NodeDisksFormat.read(data.diskLocations()));
      requireOwn(data, diskLocations);
      var added = listed.createNew(diskLocations);
      if (added.isEmpty()) {
        return diskLocations;
      }
      diskLocations.addAll(added);
    } else {
      // A lost list can only be created from all its disks.
      if (LocalDisks.wereUsed(data.root()) && !areAllKnown) {
        throw new IOException(
            "the disks under %s were used before, but the list of disks %s is missing"
                .formatted(data.disks(), data.diskLocations()));
      }
      diskLocations.addAll(listed.createAll());
      requireOwn(data, diskLocations);
    }
    Folders.write(data.diskLocations(), NodeDisksFormat.encode(diskLocations));
    return diskLocations;
  }

  /** Refuses disks of another node or AZ. */
  private void requireOwn(DataFolder data, List<DiskLocation> diskLocations) throws IOException {
    for (var location : diskLocations) {
      if (!location.node().equals(membership.node())
          || !location.az().equals(config.cluster().az())) {
        throw new IOException(
            "%s: found a disk of node %s in %s, expected %s in %s"
                .formatted(
                    data.disks(),
                    location.node(),
                    location.az(),
                    membership.node(),
                    config.cluster().az()));
      }
    }
  }

  private LocalDisks.Layout layout() {
    int count = config.disks().isEmpty() ? config.cluster().diskCount() : config.disks().size();
    return new LocalDisks.Layout(config.cluster().az(), membership.node(), count);
  }

  public String startupText() {
    var text = new StringBuilder();
    text.append("Ninebark node ").append(membership.node()).append(" in ");
    text.append(config.cluster().az()).append('\n');
    storage.ifPresent(
        disks ->
            text.append(
                String.format(
                    Locale.ROOT,
                    "  %-12s %s; %d disks%s%n",
                    "storage",
                    HostPort.format(disks.server().address()),
                    disks.disks().all().size(),
                    disks.disks().offline().isEmpty()
                        ? ""
                        : ", " + disks.disks().offline().size() + " more are offline")));
    if (index.isPresent()) {
      text.append(String.format(Locale.ROOT, "  %-12s %s%n", "index", "a replica"));
    }
    text.append(
        String.format(
            Locale.ROOT,
            "  %-12s %s://%s/metrics%n",
            "metrics",
            config.tls().isEmpty() ? "http" : "https",
            HostPort.format(admin.address())));
    return text.toString();
  }

  public InetSocketAddress adminAddress() {
    return admin.address();
  }

  @Override
  public void close() {
    resources.close();
  }
}
