package ninebark.deploy.process;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import ninebark.deploy.alerts.Alerter;
import ninebark.deploy.membership.JoinOptions;
import ninebark.deploy.membership.Machine;
import ninebark.deploy.membership.MemberState;
import ninebark.deploy.membership.MemberSurvey;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.config.Profile;
import ninebark.deploy.setup.credentials.RootCredentials;
import ninebark.deploy.setup.plan.ClusterPlan;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.erasure.Codecs;
import ninebark.gateway.record.RunningReads;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.metadata.raft.replica.SelfRepairingIndex;
import ninebark.metadata.time.ProcessClock;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.file.Drives;
import ninebark.storagenode.file.Reserve;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A process with a gateway: S3 endpoint, background work and, unless other processes have them,
 * index and disks. Its four parts are created from the lowest module up, and closed in reverse
 * order: {@link StoreData}, {@link StoreWorkers}, {@link StoreGateway} and {@link StoreAdmin}.
 */
public final class Store implements ServerProcess {
  private static final Logger LOG = LoggerFactory.getLogger(Store.class);

  /** Time for running requests if the index has failed; most of them cannot finish. */
  private static final Duration FAILED_DRAIN_TIMEOUT = Duration.ofSeconds(1);

  /** A stalled index must not delay the stop, and the lease expires by itself. */
  private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(1);

  private final NinebarkConfig config;
  private final OpenResources resources;
  private final StoreData data;
  final StoreGateway s3;
  final StoreAdmin admin;

  /** Time for running requests when the store is closed. */
  private volatile Duration drainTimeout;

  private volatile boolean hasFailed;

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
   * The means by which a process becomes a member of a cluster.
   *
   * @param restart closes the store and starts it again, without waiting for that. A single server
   *     asks for it when the first machine joins, and a member when it has a new address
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
    var started = ServerProcess.start(config, Growing.NEVER, environment, clock, panic);
    if (started instanceof Store store) {
      return store;
    }
    started.close();
    throw new IOException(config.data() + ": belongs to a member of a cluster that has no gateway");
  }

  /** Starts the parts, and sends an alert if that fails. */
  static Store open(Inputs inputs, StorePlace place, Consumer<Throwable> panic)
      throws IOException, ConfigException {
    var alerter = StoreAlerts.start(inputs, place);
    try {
      return new Store(inputs, place, alerter, panic);
    } catch (IOException | ConfigException | RuntimeException failure) {
      alerter.reportFailedStart(failure);
      throw failure;
    }
  }

  private Store(Inputs inputs, StorePlace place, Alerter alerter, Consumer<Throwable> panic)
      throws IOException, ConfigException {
    config = inputs.config();
    resources = inputs.resources();
    drainTimeout = config.drainTimeout();
    data = new StoreData(inputs, place, panic);
    var workers = new StoreWorkers(inputs, StoreCore.of(data), this::runningReads);
    // Resources are closed in reverse order, so the requests of clients have ended before this.
    data.cluster().ifPresent(cluster -> resources.<AutoCloseable>add(cluster::beginClosing));
    s3 = new StoreGateway(inputs, data, workers, () -> drainTimeout);
    // Before the admin part exists, no health check reports that the store is ready.
    s3.applyDeclarations();
    if (Profile.of(inputs.environment()) == Profile.MINIO) {
      s3.watchBucketFolders();
    }
    admin = new StoreAdmin(inputs, data, workers, s3, alerter);

    MemberSurvey.answerWith(data.memberServer, workers.garbageUsers);
    workers.start();
    s3.start(workers.isBackgroundLeader);
    admin.start();
    reserve().ifPresent(Reserve::keep);
    if (data.credentials.source() == RootCredentials.Source.WELL_KNOWN) {
      LOG.warn(
          "INSECURE: the root account has the well-known keys minioadmin / minioadmin, so every"
              + " client that reaches this server can read and delete all data. Set"
              + " MINIO_ROOT_USER and MINIO_ROOT_PASSWORD unless this is a test");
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

  @Override
  public InetSocketAddress adminAddress() {
    return admin.listener.address();
  }

  @Override
  public Activity activity() {
    return resources.activity();
  }

  RootCredentials credentials() {
    return data.credentials;
  }

  List<String> unusedDisks() {
    return ClusterPlan.unusedDisks(data.map.get(), data.classes);
  }

  /** Returns a remark on the data folder if the objects lie elsewhere. */
  String indexPlace() {
    return config.disks().isEmpty()
        ? ""
        : " (index and keys"
            + data.server()
                .map(server -> server.drives.describe(Drives.of(data.folder.root())))
                .orElse("")
            + ")";
  }

  /** Fails all requests that change the index, because it has failed. The store must be closed. */
  void abandonIndex() {
    hasFailed = true;
    drainTimeout = FAILED_DRAIN_TIMEOUT;
    data.backend.replica().ifPresent(SelfRepairingIndex::abandon);
  }

  /** Returns the reserve of the index replica, if this process has one. */
  Optional<Reserve> reserve() {
    return data.backend.replica().map(SelfRepairingIndex::reserve);
  }

  /** Returns true if a new start can repair the index after this failure. */
  boolean canRepairIndex(Throwable failure) {
    if (data.mirrors().isEmpty()) {
      return SelfRepairingIndex.isDamage(failure);
    }
    return !data.mirrors().get().disks().isEmpty() || data.mirrors().get().isRestorationDue();
  }

  /** Runs an action when the index is damaged and a new start would restore it from a mirror. */
  void whenRestorationIsDue(Runnable action) {
    var _ = data.restorationDue.thenRun(action);
  }

  /** Returns true if this start has created the store. */
  boolean isNew() {
    return data.isNew;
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

  /** Returns this machine, if it is a member of a cluster . */
  Optional<Machine> machine() {
    return data.member().map(member -> member.self());
  }

  /** Closes the gateway first, because its last requests still need everything else. */
  @Override
  public void close() {
    var leaving = data.member().filter(_ -> !admin.readiness.isStopping());
    leaving.ifPresent(_ -> withdraw());
    resources.close();
    if (leaving.isPresent() && !hasFailed) {
      new MemberSurvey(leaving.get().file()).announceStop();
    }
  }

  /** Lets the other machines take over, while this machine still serves all requests. */
  private void withdraw() {
    var notice =
        Deadline.after(Collections.min(List.of(admin.readiness.beginStopping(), drainTimeout)));
    MemberState.announce(data.memberServer, /* isChanging= */ true);
    s3.gateway.endKeepAlive();
    try {
      var _ = Thread.startVirtualThread(admin.workers::releaseLease).join(RELEASE_TIMEOUT);
      data.cluster().orElseThrow().resign();
      Thread.sleep(notice.left());
      // The followers may have lagged, or this machine may have been elected since.
      data.cluster().orElseThrow().resign();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
