package ninebark.deploy.setup.plan;

import java.util.Map;
import java.util.function.Supplier;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.gateway.s3.backend.StorageClasses.StorageClass;
import ninebark.storagenode.ClusterMap;

/**
 * The storage classes of a single server. They change only when a drain has been planned, because
 * nothing else creates groups for other codes or device classes while the server runs.
 *
 * <p>Threads: safe.
 */
public final class ServerClasses implements Supplier<Map<String, StorageClass>> {
  private record Known(ClusterMap map, Map<String, StorageClass> classes) {}

  private final Supplier<ClusterMap> map;
  private final NinebarkConfig config;
  private volatile Known known;

  public ServerClasses(Supplier<ClusterMap> map, NinebarkConfig config) {
    this.map = map;
    this.config = config;
    var first = map.get();
    known = new Known(first, ClusterPlan.classes(first, config).configured());
  }

  @Override
  public Map<String, StorageClass> get() {
    var last = known;
    return (last.map.epoch() == map.get().epoch() ? last : update()).classes;
  }

  private synchronized Known update() {
    var now = map.get();
    var last = known;
    boolean wasPlanned =
        now.codes().isPresent()
            && !(now.codes().equals(last.map.codes())
                && now.draining().equals(last.map.draining()));
    known =
        new Known(now, wasPlanned ? ClusterPlan.classes(now, config).configured() : last.classes);
    return known;
  }
}
