package ninebark.deploy.process;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import ninebark.deploy.admin.diagnose.RecentLog;
import ninebark.deploy.setup.config.Declarations;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.ClusterPlan;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.time.ProcessClock;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.trust.ProcessRole;

/** A running server. Its roles are known only once it has read or received its membership. */
public sealed interface ServerProcess extends AutoCloseable permits Store, BackendProcess {
  /**
   * Starts a single server or a member of a cluster, and returns when it serves its roles.
   *
   * @param panic must end the process, because continuing could lose or corrupt data
   */
  static ServerProcess start(
      NinebarkConfig file,
      Store.Growing growing,
      Map<String, String> environment,
      InstantSource clock,
      Consumer<Throwable> panic)
      throws IOException, ConfigException {
    var config = Declarations.complete(file, environment);
    refuseImpossibleServer(config, growing);
    RecentLog.keep();
    var resources = new OpenResources();
    resources.allowSpinUp(config.disk().spinUpTime());
    resources.activity().letDrivesSleep(config.disk().sleep());
    try {
      var meters = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
      resources.add(meters::close);
      var place = StorePlace.open(config, growing, environment, clock, resources, panic);
      ProcessMetrics.bind(meters, place, resources.activity());

      var inputs =
          new Store.Inputs(
              place.name(),
              config,
              environment,
              new ProcessClock(clock),
              new SecureRandom(),
              meters,
              resources);
      // A process that has started keeps the reserve itself, so only a failure ends this loan.
      var loan = IndexFolder.reserve(place.folder().index()).lendAll();
      try (var _ = place.folder().diskLocks()) {
        return place instanceof StorePlace.InCluster inCluster
                && !inCluster.member().self().has(ProcessRole.GATEWAY)
            ? new BackendProcess(inputs, inCluster, panic)
            : Store.open(inputs, place, panic);
      } catch (IOException | ConfigException | RuntimeException failure) {
        loan.close();
        throw failure;
      }
    } catch (IOException | ConfigException | RuntimeException failure) {
      resources.close();
      throw failure;
    }
  }

  /**
   * Checks the codes of a new single server before anything is written to disk. The device classes
   * of disks are unknown until the disks exist.
   */
  private static void refuseImpossibleServer(NinebarkConfig config, Store.Growing growing)
      throws IOException, ConfigException {
    if (!growing.options().joins()
        && !Files.exists(config.data().resolve(DataFolder.INDEX))
        && !DiskFolders.hasMembership(config)
        && config.classes().get(StorageClasses.STANDARD).deviceClass().isEmpty()) {
      ClusterPlan.first(
          new UUID(0, 0), ClusterPlan.imaginaryDisks(DiskFolders.layout(config)), config);
    }
  }

  InetSocketAddress adminAddress();

  Activity activity();

  @Override
  void close();
}
