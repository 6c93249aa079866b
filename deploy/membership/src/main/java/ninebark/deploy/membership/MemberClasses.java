package ninebark.deploy.membership;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.ClusterPlan;
import ninebark.gateway.s3.backend.StorageClasses.StorageClass;
import ninebark.storagenode.ChosenCodes;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;

/**
 * The storage classes of a member, which follow the codes in the cluster map without a restart.
 * Every request asks for them, so they are computed again only after the disks or codes changed.
 *
 * <p>Threads: safe.
 */
public final class MemberClasses implements Supplier<Map<String, StorageClass>> {
  private final Supplier<ClusterMap> map;
  private final NinebarkConfig config;
  private volatile Known known;

  /** The parts of a map on which the classes depend. */
  private record Inputs(
      Optional<ChosenCodes> codes, List<DiskLocation> disks, Set<DiskId> draining, int groupCount) {
    static Inputs of(ClusterMap map) {
      return new Inputs(map.codes(), map.disks(), map.draining(), map.groups().size());
    }
  }

  private record Known(
      long epoch, Inputs inputs, NinebarkConfig attainable, Map<String, StorageClass> classes) {}

  public MemberClasses(Supplier<ClusterMap> map, NinebarkConfig config) {
    this.map = map;
    this.config = config;
    known = compute(map.get(), config);
  }

  private static Known compute(ClusterMap map, NinebarkConfig config) {
    var attainable = ClusterPlan.attainable(map, config);
    return new Known(
        map.epoch(), Inputs.of(map), attainable, ClusterPlan.classes(map, attainable).configured());
  }

  @Override
  public Map<String, StorageClass> get() {
    return current().classes;
  }

  /** Returns the configuration as {@link ClusterPlan#attainable} limits it. */
  public NinebarkConfig attainable() {
    return current().attainable;
  }

  private Known current() {
    var last = known;
    return last.epoch == map.get().epoch() ? last : update();
  }

  private synchronized Known update() {
    var now = map.get();
    var last = known;
    known =
        last.inputs.equals(Inputs.of(now))
            ? new Known(now.epoch(), last.inputs, last.attainable, last.classes)
            : compute(now, config);
    return known;
  }
}
