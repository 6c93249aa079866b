package ninebark.deploy.process;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import ninebark.deploy.admin.diagnose.RecentLog;
import ninebark.deploy.admin.disk.MachineEndpoints;
import ninebark.deploy.setup.config.ConfigException;
import ninebark.deploy.setup.config.Declarations;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.config.Profile;
import ninebark.deploy.setup.credentials.RootCredentials;
import ninebark.deploy.setup.member.JoinOptions;
import ninebark.deploy.setup.member.Machine;
import ninebark.deploy.setup.plan.ClusterIdentity;
import ninebark.deploy.setup.plan.ClusterPlan;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.erasure.Codecs;
import ninebark.gateway.record.RunningReads;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.metadata.raft.SelfRepairingIndex;
import ninebark.metadata.time.ProcessClock;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.file.Drives;
import ninebark.storagenode.wire.StorageNodes;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A process with a gateway: S3 endpoint, background work and, unless other processes have them,
 * index and disks. Its four parts are created from the lowest module up, and closed in reverse
 * order: {@link StoreData}, {@link StoreWorkers}, {@link StoreGateway} and {@link StoreAdmin}.
 */
public final class Store implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Store.class);

  /** Time for running requests if the index has failed; most of them cannot finish. */
  private static final Duration FAILED_DRAIN_TIMEOUT = Duration.ofSeconds(1);

  private final NinebarkConfig config;
  private final OpenResources resources = new OpenResources();
  private final StoreData data;
  private final StoreGateway s3;
  final StoreAdmin admin;

  /** Time for running requests when the store is closed. */
  private volatile Duration drainTimeout;

  /**
   * The inputs of all four parts.
   *
   * @param name of the process in traces and audit logs
   * @param random secure, because the ids of uploads must not be guessed
   */
  record Inputs(
      String name,
      NinebarkConfig config,
      Map<String, String> environment,
      ProcessClock clock,
      SecureRandom random,
      PrometheusMeterRegistry meters,
      OpenResources resources) {}

  /**
   * The means by which a process with all roles becomes a member of a cluster.
   *
   * @param restart closes the store and starts it again, without waiting for that. A single server
   *     asks for it when the first machine joins
   */
  public record Growing(JoinOptions options, Runnable restart) {
    static final Growing NEVER = new Growing(JoinOptions.NONE, () -> {});
  }

  /**
   * Starts a store in one process, and returns when it serves requests. A panic means that
   * continuing could lose or corrupt data; it must end the process.
   *
   * <p>The cost grows because each disk loads the totals of its containers.
   */
  @Cost.Declared(Cost.PER_PASS)
  public static Store start(
      NinebarkConfig config, Map<String, String> environment, Consumer<Throwable> panic)
      throws IOException, ConfigException {
    return start(config, environment, InstantSource.system(), panic);
  }

  /** Starts a store in one process, with a clock that a test controls. */
  public static Store start(
      NinebarkConfig config,
      Map<String, String> environment,
      InstantSource clock,
      Consumer<Throwable> panic)
      throws IOException, ConfigException {
    return start(config, Growing.NEVER, environment, clock, panic);
  }

  /**
   * Starts a process with all roles: a single server, or a member of a cluster of equal machines if
   * its data folder or the options say so.
   */
  public static Store start(
      NinebarkConfig config,
      Growing growing,
      Map<String, String> environment,
      InstantSource clock,
      Consumer<Throwable> panic)
      throws IOException, ConfigException {
    // An impossible configuration is refused before anything is written to disk. The device classes
    // of disks are unknown until the disks exist.
    if (!growing.options.joins()
        && !Files.exists(config.data().resolve(DataFolder.INDEX))
        && config.classes().get(StorageClasses.STANDARD).deviceClass().isEmpty()) {
      ClusterPlan.first(
          new UUID(0, 0), ClusterPlan.imaginaryDisks(DiskFolders.layout(config)), config);
    }
    return new Store(config, Optional.empty(), growing, environment, clock, panic);
  }

  /** Starts a gateway of a cluster, with or without an index replica. */
  public static Store startGateway(
      ClusterIdentity membership,
      NinebarkConfig config,
      Map<String, String> environment,
      Consumer<Throwable> panic)
      throws IOException, ConfigException {
    return startGateway(membership, config, environment, InstantSource.system(), panic);
  }

  /** Starts a gateway of a cluster, with a clock that a test controls. */
  public static Store startGateway(
      ClusterIdentity membership,
      NinebarkConfig config,
      Map<String, String> environment,
      InstantSource clock,
      Consumer<Throwable> panic)
      throws IOException, ConfigException {
    return new Store(config, Optional.of(membership), Growing.NEVER, environment, clock, panic);
  }

  private Store(
      NinebarkConfig file,
      Optional<ClusterIdentity> configured,
      Growing growing,
      Map<String, String> environment,
      InstantSource clock,
      Consumer<Throwable> panic)
      throws IOException, ConfigException {
    config = Declarations.complete(file, environment);
    drainTimeout = config.drainTimeout();
    var meters = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    RecentLog.keep();
    try {
      resources.add(meters::close);
      var place =
          configured.isPresent()
              ? StorePlace.ofGateway(config, configured.get(), resources)
              : StorePlace.ofAllRoles(config, growing, environment, clock, resources, panic);
      var name = place.identity().map(ClusterIdentity::node).orElse("ninebark");
      var inputs =
          new Inputs(
              name,
              config,
              environment,
              new ProcessClock(clock),
              new SecureRandom(),
              meters,
              resources);
      ProcessMetrics.bind(meters, place.identity());
      data = new StoreData(inputs, place, panic);
      var workers = new StoreWorkers(inputs, StoreCore.of(data), this::runningReads);
      s3 = new StoreGateway(inputs, data, workers, () -> drainTimeout);
      // Before the admin part exists, no health check reports that the store is ready.
      s3.applyDeclarations();
      if (Profile.of(environment) == Profile.MINIO) {
        s3.watchBucketFolders();
      }
      admin = new StoreAdmin(inputs, data, workers, s3);

      workers.start();
      s3.start(workers.isBackgroundLeader);
      admin.start();
      if (place.admission().isPresent()) {
        place
            .admission()
            .get()
            .openForSecret(() -> MachineEndpoints.obstacle(data.index, data.map.get()));
      }
      if (data.credentials.source() == RootCredentials.Source.WELL_KNOWN) {
        LOG.warn(
            "INSECURE: the root account has the well-known keys minioadmin / minioadmin, so every"
                + " client that reaches this server can read and delete all data. Set"
                + " MINIO_ROOT_USER and MINIO_ROOT_PASSWORD unless this is a test");
      }
    } catch (IOException | ConfigException | RuntimeException failure) {
      close();
      throw failure;
    }
  }

  private RunningReads runningReads() {
    return s3.gateway.runningReads();
  }

  public InetSocketAddress address() {
    return s3.gateway.address();
  }

  /** Returns the URL of a listener for clients on this machine. */
  String url(InetSocketAddress listener) {
    return s3.url(listener);
  }

  Optional<InetSocketAddress> websiteAddress() {
    return s3.gateway.websiteAddress();
  }

  public InetSocketAddress adminAddress() {
    return admin.listener.address();
  }

  RootCredentials credentials() {
    return data.credentials;
  }

  /** Returns the folders that the configuration lists as disks. */
  List<Path> diskFolders() {
    return config.disks();
  }

  List<String> guarantees() {
    // Disks on one device fail together, which the calculation does not know.
    boolean hasDrives = data.nodes.isPresent() || devices().size() > 1;
    Optional<UnaryOperator<String>> durability =
        hasDrives ? Optional.of(admin.durability.sentences()) : Optional.empty();
    return ClusterPlan.sentences(
        data.map.get(),
        data.classes,
        data.nodes.isEmpty(),
        name -> durability.map(sentences -> sentences.apply(name)));
  }

  boolean isDrainingDataFolder() {
    return !data.map.get().retiringDisks().isEmpty();
  }

  /** Returns where a single server keeps its index and the mirrors. */
  String indexPlace() {
    var mirrors = data.mirrors.orElseThrow();
    return data.indexDrives.describe(Drives.of(data.folder.root()))
        + (hasMirroredIndex()
            ? ", with copies on other disks"
            : mirrors.state().missingCount() > 0
                ? ", whose copies are being made"
                : mirrors.state().isMirrored()
                    ? ", with a copy on the same drive"
                    : ", without a copy");
  }

  /** Fails all requests that change the index, because it has failed. The store must be closed. */
  public void abandonIndex() {
    drainTimeout = FAILED_DRAIN_TIMEOUT;
    data.replica.ifPresent(SelfRepairingIndex::abandon);
  }

  /** Returns true if the index can be restored without the data folder. */
  public boolean hasMirroredIndex() {
    return data.mirrors.filter(all -> !all.disks().isEmpty()).isPresent();
  }

  public Codecs.Speed codecSpeed() {
    return Codecs.measure(Codecs.best(data.classes.kind(StorageClasses.STANDARD).scheme()));
  }

  public DataFolder data() {
    return data.folder;
  }

  Path credentialsFile() {
    return data.credentialsFile();
  }

  /** Returns this machine, if it is a member of a cluster of equal machines. */
  Optional<Machine> machine() {
    return data.member.map(member -> member.file.get().self());
  }

  List<StorageNodes.NodeState> nodes() {
    return data.nodes();
  }

  List<String> devices() {
    return data.devices();
  }

  /** Closes the gateway first, because its last requests still need everything else. */
  @Override
  public void close() {
    resources.close();
  }
}
