package ninebark.deploy.setup.plan;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.config.TopologyConfig;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.gateway.s3.backend.StorageClasses.StorageClass;
import ninebark.storagenode.ChosenCodes;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.placement.FaultTolerance;
import ninebark.storagenode.planner.ClassPlanner;
import ninebark.storagenode.planner.DeviceClasses;
import ninebark.storagenode.planner.StorePlanner;
import ninebark.storagenode.planner.StoreShape;
import ninebark.storagenode.shard.LocalDisks;
import ninebark.storagenode.units.Amounts;

/**
 * Creates first cluster maps with the {@link StorePlanner}, and describes the storage classes that
 * a map provides. Pure.
 */
public final class ClusterPlan {

  private ClusterPlan() {}

  /** Returns the layout of disks in the data folder: one node in each AZ. */
  static List<LocalDisks.Layout> layout(TopologyConfig topology) {
    return IntStream.rangeClosed(1, topology.azCount())
        .mapToObj(az -> new LocalDisks.Layout("az-" + az, "node-" + az, topology.disksPerAzCount()))
        .toList();
  }

  /** Returns imaginary disks for a layout, to check a plan before any disk exists. */
  public static List<DiskLocation> imaginaryDisks(List<LocalDisks.Layout> layout) {
    var locations = new ArrayList<DiskLocation>();
    for (var part : layout) {
      for (int number = 0; number < part.diskCount(); number++) {
        locations.add(
            new DiskLocation(
                new DiskId(new UUID(0, locations.size())), part.node(), part.node(), part.az(), 1));
      }
    }
    return locations;
  }

  /** Returns the first map of a single server. */
  public static ClusterMap first(UUID cluster, List<DiskLocation> disks, NinebarkConfig config)
      throws ConfigException {
    return new StorePlanner(config.planner(), StorePlanner.Kind.SERVER).first(cluster, disks);
  }

  /** Returns the first map of a cluster whose machines have founded it together. */
  public static ClusterMap ofFounders(UUID cluster, List<DiskLocation> disks, NinebarkConfig config)
      throws ConfigException {
    boolean isOneAz = disks.stream().map(DiskLocation::az).distinct().count() == 1;
    return new StorePlanner(
            config.planner().withoutAzDemand(_ -> isOneAz), StorePlanner.Kind.CLUSTER)
        .first(cluster, disks);
  }

  /** The first map of a store that has only the class STANDARD, and that class. */
  public record Standard(ClusterMap map, StorageClasses classes) {
    /** Returns a new store of a shape; empty if the disks are too few for its codes. */
    public static Optional<Standard> of(StoreShape shape) {
      var kinds = shape.standard();
      var standard = new StorageClass.Available(kinds.upload(), kinds.longTerm(), Optional.empty());
      var classes = new StorageClasses(Map.of(StorageClasses.STANDARD, standard));
      return shape.asNewStore().map(map -> new Standard(map, classes));
    }

    private FaultTolerance tolerance() {
      var name = StorageClasses.STANDARD;
      return FaultTolerance.of(
          Stream.of(classes.kind(name), classes.longTermKinds().get(name))
              .flatMap(kind -> map.groups(kind).stream())
              .toList(),
          map.domains());
    }

    /** Returns the bytes of objects that the store holds. */
    public long usableBytes(NinebarkConfig config) {
      return new ClassPlanner(map, config.planner())
          .usableBytes(classes.longTermKinds().get(StorageClasses.STANDARD));
    }
  }

  /** Chooses and places the codes of STANDARD as a new store with these disks does. */
  public static Standard standard(
      List<DiskLocation> disks, NinebarkConfig config, boolean isCluster) throws ConfigException {
    var only = Set.of(StorageClasses.STANDARD);
    var map =
        new StorePlanner(
                config.planner(), isCluster ? StorePlanner.Kind.CLUSTER : StorePlanner.Kind.SERVER)
            .first(new UUID(0, 0), disks, only);
    return new Standard(map, classes(map, only, config));
  }

  /**
   * Returns the next map of a single server that becomes the first of several equal machines. Its
   * disks are now one node in one AZ, and keep their codes until other machines allow better ones.
   */
  public static ClusterMap ofFirstMember(
      ClusterMap map, NinebarkConfig config, String node, String az) {
    var planner = new ClassPlanner(map, config.planner());
    Map<String, ChosenCodes.Schemes> chosen = new HashMap<>();
    config
        .classes()
        .forEach((name, storageClass) -> {
          if (storageClass.scheme().isEmpty()) {
            chosen.put(name, planner.kinds(name).schemes());
          }
        });
    return map.withGroups(map.groups())
        .withDisks(map.disks().stream().map(disk -> disk.onNode(node, az)).toList())
        .withCodes(
            Optional.of(map.codes().orElse(ChosenCodes.NONE).ofCluster(false).withSchemes(chosen)));
  }

  /** Returns the configuration as {@link ClassPlanner#attainable} limits it. */
  public static NinebarkConfig attainable(ClusterMap map, NinebarkConfig config) {
    return config.withClasses(new ClassPlanner(map, config.planner()).attainable().classes());
  }

  /** Returns the storage classes as the disks of the map can provide them. */
  public static StorageClasses classes(ClusterMap map, NinebarkConfig config) {
    return classes(map, config.classes().keySet(), config);
  }

  private static StorageClasses classes(ClusterMap map, Set<String> names, NinebarkConfig config) {
    var planner = new ClassPlanner(map, config.planner());
    var classes = new LinkedHashMap<String, StorageClass>();
    for (var name : names) {
      var storageClass = config.classes().get(name);
      var kinds = planner.kinds(name);
      var archive =
          storageClass
              .archive()
              .map(one -> new StorageClasses.Archive(one.expedited(), one.standard(), one.bulk()));
      classes.put(
          name,
          planner
              .refusal(storageClass, kinds.upload())
              .<StorageClass>map(reason -> new StorageClass.Unavailable(kinds.upload(), reason))
              .orElseGet(
                  () -> new StorageClass.Available(kinds.upload(), kinds.longTerm(), archive)));
    }
    return new StorageClasses(classes);
  }

  /** Returns a sentence for each device class that no storage class uses. */
  public static List<String> unusedDisks(ClusterMap map, StorageClasses classes) {
    // Uploads to a remote tier use the disks too.
    var used =
        classes.longTermKinds().values().stream()
            .flatMap(kind -> DeviceClasses.disksOf(map, kind.deviceClass()).stream())
            .collect(Collectors.toSet());
    return DeviceClasses.disksOf(map, Optional.empty()).stream()
        .filter(disk -> !used.contains(disk))
        .flatMap(disk -> disk.deviceClass().stream())
        .distinct()
        .map(label ->
            "no storage class uses %1$s (%2$s); to change that, set 'device-class: %1$s' in a storage class"
                .formatted(
                    label,
                    Amounts.count(DeviceClasses.disksOf(map, Optional.of(label)).size(), "disk")))
        .toList();
  }

  /** Returns a sentence on the codes of STANDARD and on what both of them survive. */
  public static String description(Standard standard, boolean hasLocalDisks) {
    return String.join(" ", descriptionLines(standard, hasLocalDisks));
  }

  /** Returns the same sentence as lines. It has a second line if it names two codes. */
  public static List<String> descriptionLines(Standard standard, boolean hasLocalDisks) {
    var survived = standard.tolerance();
    return descriptionLines(
        standard,
        hasLocalDisks ? survived.descriptionOfDrives() : survived.description(),
        hasLocalDisks);
  }

  /** Returns the same for a cluster, with other words on what it survives. */
  public static String description(Standard standard, String survives) {
    return String.join(" ", descriptionLines(standard, survives, /* hasLocalDisks= */ false));
  }

  private static List<String> descriptionLines(
      Standard standard, String survives, boolean hasLocalDisks) {
    var longTerm = standard.classes.longTermKinds().get(StorageClasses.STANDARD).scheme();
    var map = standard.map;
    var upload = standard.classes.kind(StorageClasses.STANDARD);
    var later = new StripeKind(longTerm, upload.deviceClass(), upload.compression());
    int driveCount =
        map.domains().with(DeviceClasses.disksOf(map, upload.deviceClass())).drives().size();
    var among = hasLocalDisks ? "of " + driveCount : "on " + driveCount + " drives";
    var on = upload.deviceClass().map(label -> "On " + label + ": ").orElse("");
    var compressed = upload.compression().isPresent() ? "; data is compressed." : ".";
    if (map.activeDomains().drives().size() == 1) {
      return List.of(
          on
              + Stream.of(upload.scheme(), longTerm)
                  .distinct()
                  .map(scheme -> scheme + " survives " + Amounts.count(scheme.m(), "damaged shard"))
                  .collect(Collectors.joining("; after a day "))
              + compressed);
    }
    var protection = (hasLocalDisks ? survives + " " + among : among + " " + survives) + compressed;
    return later.equals(upload)
        ? List.of(on + upload.scheme() + " " + protection)
        : List.of(on + upload.scheme() + ", after a day " + longTerm + ",", protection);
  }
}
