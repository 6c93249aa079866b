package ninebark.deploy.setup.plan;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import ninebark.deploy.setup.config.ConfigException;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.config.NodeConfig;
import ninebark.deploy.setup.config.StorageClassConfig;
import ninebark.deploy.setup.config.TopologyConfig;
import ninebark.erasure.Scheme;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.gateway.s3.backend.StorageClasses.StorageClass;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.placement.FaultTolerance;
import ninebark.storagenode.placement.Placement;
import ninebark.storagenode.shard.LocalDisks;
import ninebark.storagenode.units.Amounts;

/**
 * Computes the cluster map for a configuration: placement groups for every storage class, each with
 * the promised fault tolerance. Pure.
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

  public static ClusterMap first(UUID cluster, List<DiskLocation> disks, NinebarkConfig config)
      throws ConfigException {
    return extend(new ClusterMap(cluster, 0, disks, List.of()), config);
  }

  /**
   * Returns the map with placement groups for kinds of stripes that have none yet, or the same map.
   * A class that the disks cannot provide gets none: see {@link #classes}.
   *
   * @throws ConfigException if the disks cannot provide STANDARD
   */
  static ClusterMap extend(ClusterMap map, NinebarkConfig config) throws ConfigException {
    var withDeviceClasses = withDeviceClasses(map, config);
    var groups = new ArrayList<>(map.groups());
    for (var entry : config.classes().entrySet()) {
      var schemes = schemes(withDeviceClasses, groups, entry.getKey(), config);
      for (var scheme : List.of(schemes.upload(), schemes.longTerm())) {
        switch (findGroups(withDeviceClasses, groups, entry.getValue(), scheme, config)) {
          case Placement.Result.Placed(var placed, _) -> groups.addAll(placed);
          case Placement.Result.Refused(var sentence) -> {
            if (entry.getKey().equals(StorageClasses.STANDARD)) {
              throw new ConfigException(
                  "configuration of storage classes", List.of("classes.STANDARD: " + sentence));
            }
          }
        }
      }
    }
    return groups.size() == map.groups().size() && withDeviceClasses.equals(map)
        ? map
        : withDeviceClasses.withGroups(groups);
  }

  private static ClusterMap withDeviceClasses(ClusterMap map, NinebarkConfig config)
      throws ConfigException {
    var locations = new ArrayList<DiskLocation>();
    for (var location : map.disks()) {
      var labels =
          config.deviceClasses().entrySet().stream()
              .filter(
                  deviceClass ->
                      deviceClass.getValue().stream().anyMatch(name -> isMatch(location, name)))
              .map(Map.Entry::getKey)
              .sorted()
              .toList();
      if (labels.size() > 1) {
        throw new ConfigException(
            "configuration of device classes",
            List.of(
                "device-classes: disk %s on %s has the labels %s, expected one"
                    .formatted(location.disk(), location.node(), String.join(" and ", labels))));
      }
      locations.add(location.withDeviceClass(labels.stream().findFirst()));
    }
    return map.withDisks(locations);
  }

  private static boolean isMatch(DiskLocation location, String name) {
    return location.node().equals(name)
        || (!name.isEmpty() && location.disk().toString().startsWith(name));
  }

  /** Returns the storage classes as the disks of the map can provide them. */
  public static StorageClasses classes(ClusterMap map, NinebarkConfig config) {
    var classes = new LinkedHashMap<String, StorageClass>();
    config
        .classes()
        .forEach(
            (name, one) -> {
              var schemes = schemes(map, map.groups(), name, config);
              var kind = one.kind(schemes.upload());
              classes.put(
                  name,
                  switch (findGroups(map, map.groups(), one, schemes.upload(), config)) {
                    case Placement.Result.Placed _ ->
                        new StorageClass.Available(
                            kind,
                            one.kind(schemes.longTerm()),
                            one.archive()
                                .map(
                                    archive ->
                                        new StorageClasses.Archive(
                                            archive.expedited(),
                                            archive.standard(),
                                            archive.bulk())));
                    case Placement.Result.Refused(var sentence) ->
                        new StorageClass.Unavailable(kind, sentence);
                  });
            });
    return new StorageClasses(classes);
  }

  /**
   * Returns the schemes of a class. All disks of the map count, so that the choice stays the same
   * while some are offline.
   */
  private static SchemeChoice.Schemes schemes(
      ClusterMap map, List<PlacementGroup> groups, String name, NinebarkConfig config) {
    var storageClass = config.classes().get(name);
    var choice =
        new SchemeChoice(
            disksOf(map, storageClass),
            config,
            scheme ->
                findGroups(map, groups, storageClass, scheme, config)
                    instanceof Placement.Result.Placed);
    return storageClass
        .scheme()
        .map(scheme -> new SchemeChoice.Schemes(scheme, scheme))
        .orElseGet(() -> choice.choose(config.durability().goal(name)));
  }

  private static List<DiskLocation> disksOf(ClusterMap map, StorageClassConfig storageClass) {
    return map.disks().stream()
        .filter(location -> !map.draining().contains(location.disk()))
        .filter(
            location ->
                storageClass.deviceClass().isEmpty()
                    || location.deviceClass().equals(storageClass.deviceClass()))
        .toList();
  }

  /** Returns the groups that a class needs in addition, or the reason why it cannot have any. */
  private static Placement.Result findGroups(
      ClusterMap map,
      List<PlacementGroup> groups,
      StorageClassConfig storageClass,
      Scheme scheme,
      NinebarkConfig config) {
    var disks = disksOf(map, storageClass);
    var existing = map.withGroups(groups).groups(storageClass.kind(scheme));
    int usual = Placement.defaultGroupCount(disks.size(), scheme);
    // By chance, a few groups of other classes use only disks of this device class: too few to
    // write to.
    boolean enough =
        storageClass.deviceClass().isPresent() ? existing.size() * 2 >= usual : !existing.isEmpty();
    var result =
        enough
            ? existing(existing, map, requirement(storageClass, scheme))
            : Placement.place(
                disks,
                scheme,
                usual,
                groups.size(),
                map.cluster().getLeastSignificantBits(),
                requirement(storageClass, scheme, config));
    return result instanceof Placement.Result.Refused(var sentence)
        ? new Placement.Result.Refused(refusal(storageClass, scheme, sentence))
        : result;
  }

  private static Placement.Result existing(
      List<PlacementGroup> groups, ClusterMap map, Placement.Demand demand) {
    var guarantee = FaultTolerance.of(groups, map.disks());
    return guarantee
        .shortfall(demand)
        .<Placement.Result>map(Placement.Result.Refused::new)
        .orElseGet(() -> new Placement.Result.Placed(List.of(), guarantee));
  }

  private static Placement.Demand requirement(StorageClassConfig storageClass, Scheme scheme) {
    return new Placement.Demand(
        storageClass.survivesDisksCount().orElse(scheme.m()), 0, storageClass.survivesAzsCount());
  }

  /**
   * Returns the failures that new groups must survive. Classes of the same scheme without a device
   * class write to these groups too, and must not get less.
   */
  private static Placement.Demand requirement(
      StorageClassConfig storageClass, Scheme scheme, NinebarkConfig config) {
    var demand = requirement(storageClass, scheme);
    if (storageClass.deviceClass().isPresent()) {
      for (var other : config.classes().values()) {
        if (other.scheme().orElse(scheme).equals(scheme) && other.deviceClass().isEmpty()) {
          var more = requirement(other, scheme);
          demand =
              new Placement.Demand(
                  Math.max(demand.disks(), more.disks()), 0, Math.max(demand.azs(), more.azs()));
        }
      }
    }
    return demand;
  }

  private static String refusal(StorageClassConfig storageClass, Scheme scheme, String sentence) {
    var demand = requirement(storageClass, scheme);
    return "%s, which must survive the failure of %s and %s, is not possible with these disks: %s"
        .formatted(
            storageClass.kind(scheme),
            Amounts.count(demand.disks(), "disk"),
            Amounts.count(demand.azs(), "AZ"),
            sentence);
  }

  /** Checks that each disk of the map can be reached: its node must have an address. */
  static void checkNodes(ClusterMap map, NinebarkConfig config) throws IOException {
    var named = config.cluster().nodes().stream().map(NodeConfig::name).toList();
    for (var location : map.disks()) {
      if (!named.contains(location.node()) && !map.addresses().containsKey(location.node())) {
        throw new IOException(
            "disk %s of the cluster map is on %s, which is missing in cluster.nodes"
                .formatted(location.disk(), location.node()));
      }
    }
  }

  /**
   * Returns sentences on what the storage classes survive, one for classes that are alike.
   *
   * @param hasLocalDisks true for a single server, whose nodes and AZs are only names
   */
  public static List<String> sentences(
      ClusterMap map, StorageClasses classes, boolean hasLocalDisks) {
    var sentences = new ArrayList<String>();
    var refused = new ArrayList<String>();
    var byKinds = new LinkedHashMap<List<StripeKind>, List<String>>();
    classes
        .byName()
        .forEach(
            (name, one) -> {
              switch (one) {
                case StorageClass.Available(var kind, var longTerm, _) ->
                    byKinds
                        .computeIfAbsent(List.of(kind, longTerm), _ -> new ArrayList<>())
                        .add(name);
                case StorageClass.Unavailable _ -> refused.add(name);
              }
            });
    byKinds.forEach(
        (kinds, names) ->
            sentences.add(
                (hasLocalDisks ? "%s: %s of %d%s." : "%s: %s on %d disks%s.")
                    .formatted(
                        names.size() == classes.byName().size()
                            ? "All storage classes"
                            : String.join(", ", names),
                        description(map, kinds.getFirst(), hasLocalDisks),
                        map.disks().size(),
                        kinds.getFirst().equals(kinds.getLast())
                            ? ""
                            : "; after a day "
                                + description(map, kinds.getLast(), hasLocalDisks))));
    if (!refused.isEmpty()) {
      sentences.add(
          "Not available with these disks: "
              + String.join(", ", refused)
              + "; uploads that use them are refused with the reason.");
    }
    return sentences;
  }

  private static String description(ClusterMap map, StripeKind kind, boolean hasLocalDisks) {
    var survived = FaultTolerance.of(map.groups(kind), map.disks());
    return kind + " " + (hasLocalDisks ? survived.descriptionOfDisks() : survived.description());
  }
}
