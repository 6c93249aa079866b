package ninebark.deploy.setup.plan;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ninebark.deploy.setup.config.ConfigException;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.config.TopologyConfig;
import ninebark.erasure.Scheme;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.gateway.s3.backend.StorageClasses.StorageClass;
import ninebark.storagenode.ChosenCodes;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.placement.FailedDisks;
import ninebark.storagenode.placement.FaultTolerance;
import ninebark.storagenode.shard.LocalDisks;
import ninebark.storagenode.units.Amounts;

/**
 * Computes the cluster map for a configuration: placement groups for every storage class, each with
 * the promised fault tolerance. Pure.
 */
public final class ClusterPlan {
  /** With so many AZs, neither RS(6,2) nor RS(10,4) survives the loss of one. */
  private static final int THREE_AZS = 3;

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
    return extend(new ClusterMap(cluster, 0, disks, List.of()), config, false);
  }

  /** Returns the first map of a cluster whose machines have founded it together. */
  public static ClusterMap ofFounders(UUID cluster, List<DiskLocation> disks, NinebarkConfig config)
      throws ConfigException {
    var classes = new LinkedHashMap<>(config.classes());
    if (disks.stream().map(DiskLocation::az).distinct().count() == 1) {
      classes.replaceAll((_, one) -> one.withoutAzDemand());
    }
    return extend(new ClusterMap(cluster, 0, disks, List.of()), config.withClasses(classes), true);
  }

  /** The first map of a store that has only the class STANDARD, and that class. */
  public record Standard(ClusterMap map, StorageClasses classes) {}

  /** Chooses and places the codes of STANDARD as a new store with these disks does. */
  public static Standard standard(
      List<DiskLocation> disks, NinebarkConfig config, boolean isCluster) throws ConfigException {
    var only = Set.of(StorageClasses.STANDARD);
    var map = extend(new ClusterMap(new UUID(0, 0), 0, disks, List.of()), only, config, isCluster);
    return new Standard(map, classes(map, only, config));
  }

  /**
   * Returns the map with placement groups for kinds of stripes that have none yet, or the same map.
   * A class that the disks cannot provide gets none: see {@link #classes}.
   *
   * @param isCluster true for a cluster at feature level 2 or more. Its map records the chosen
   *     codes, and they may have a spare shard. Until an upgrade is finished, a cluster chooses as
   *     a single server does, and as release 0.1.0 did
   * @throws ConfigException if the disks cannot provide STANDARD
   */
  static ClusterMap extend(ClusterMap map, NinebarkConfig config, boolean isCluster)
      throws ConfigException {
    return extend(map, config.classes().keySet(), config, isCluster);
  }

  private static ClusterMap extend(
      ClusterMap map, Set<String> names, NinebarkConfig config, boolean isCluster)
      throws ConfigException {
    return extend(
        map, names, config, isCluster ? Optional.of(keptCodes(map, config)) : Optional.empty());
  }

  private static ClusterMap extend(
      ClusterMap map, Set<String> names, NinebarkConfig config, Optional<ChosenCodes> kept)
      throws ConfigException {
    var labelled = map.withDisks(DeviceClasses.label(map.disks(), config));
    var planner = new ClassPlanner(labelled.withCodes(kept), config);
    Map<String, ChosenCodes.Schemes> chosen = new HashMap<>();
    for (var name : names) {
      var storageClass = config.classes().get(name);
      var kinds = planner.kinds(name);
      for (var kind : List.of(kinds.upload(), kinds.longTerm())) {
        var refusal = planner.refusal(storageClass, kind);
        if (refusal.isEmpty()) {
          planner.addGroups(kind);
        } else if (name.equals(StorageClasses.STANDARD)) {
          throw new ConfigException(
              "configuration of storage classes", List.of("classes.STANDARD: " + refusal.get()));
        }
      }
      if (storageClass.scheme().isEmpty()) {
        chosen.put(
            name, new ChosenCodes.Schemes(kinds.upload().scheme(), kinds.longTerm().scheme()));
      }
    }
    var after = labelled.withCodes(kept.map(codes -> new ChosenCodes(chosen, codes.keepsSpare())));
    var groups = planner.map().groups();
    return groups.size() == map.groups().size() && after.equals(map)
        ? map
        : after.withGroups(groups);
  }

  /**
   * Returns the next map of a single server that becomes the first of several equal machines. Its
   * disks are now one node in one AZ, and keep their codes until other machines allow better ones.
   */
  public static ClusterMap ofFirstMember(
      ClusterMap map, NinebarkConfig config, String node, String az) {
    var planner = new ClassPlanner(map, config);
    Map<String, ChosenCodes.Schemes> chosen = new HashMap<>();
    config
        .classes()
        .forEach(
            (name, storageClass) -> {
              if (storageClass.scheme().isEmpty()) {
                var kinds = planner.kinds(name);
                chosen.put(
                    name,
                    new ChosenCodes.Schemes(kinds.upload().scheme(), kinds.longTerm().scheme()));
              }
            });
    return map.withGroups(map.groups())
        .withDisks(map.disks().stream().map(disk -> disk.onNode(node, az)).toList())
        .withCodes(Optional.of(new ChosenCodes(chosen, false)));
  }

  /**
   * Returns the map of equal machines with the codes that a new cluster of these disks would get,
   * or the same map if it has them. The codes stay as they are while the disks cannot survive an
   * AZ, and while disks have failed, because new groups would be placed on those too.
   */
  public static ClusterMap ofMembers(ClusterMap map, NinebarkConfig config) throws ConfigException {
    return ofMembers(map, config, true);
  }

  /**
   * @param mayKeepSpare false if only the configuration can ask for a spare shard
   */
  public static ClusterMap ofMembers(ClusterMap map, NinebarkConfig config, boolean mayKeepSpare)
      throws ConfigException {
    var names = config.classes().keySet();
    var chosen = map;
    if (map.failed().isEmpty()) {
      boolean keepsSpare =
          config
              .durability()
              .survivesAzAndDisk()
              .orElseGet(() -> mayKeepSpare && needsSpare(map, config));
      try {
        chosen = extend(map, names, config, Optional.of(new ChosenCodes(Map.of(), keepsSpare)));
      } catch (ConfigException _) {
        // The status reports that the data survives no AZ.
      }
    }
    var after =
        extend(
            chosen,
            names,
            attainable(chosen, config),
            chosen.codes().or(() -> Optional.of(new ChosenCodes(Map.of(), false))));
    return after.equals(map)
        ? map
        : map.withGroups(after.groups()).withDisks(after.disks()).withCodes(after.codes());
  }

  /**
   * Returns the configuration in which a class need not survive an AZ if the disks cannot provide
   * that. Equal machines begin as one, so for them the demand is a goal and no condition.
   */
  public static NinebarkConfig attainable(ClusterMap map, NinebarkConfig config) {
    var planner = new ClassPlanner(map, config);
    var classes = new LinkedHashMap<>(config.classes());
    classes.replaceAll(
        (name, one) -> {
          var kinds = planner.kinds(name);
          return planner.refusal(one, kinds.upload()).isEmpty()
                  && planner.refusal(one, kinds.longTerm()).isEmpty()
              ? one
              : one.withoutAzDemand();
        });
    return config.withClasses(classes);
  }

  /**
   * Returns the part of a cluster's codes that is decided before the classes are.
   *
   * <p>Other codes cause all data to be re-encoded, which needs room. So a cluster that has lost an
   * AZ keeps its codes, and a cluster that began without a spare shard gets it only by its
   * configuration.
   */
  private static ChosenCodes keptCodes(ClusterMap map, NinebarkConfig config) {
    if (map.codes().isPresent() && !FailedDisks.lostAzs(map).isEmpty()) {
      return map.codes().get();
    }
    return new ChosenCodes(
        Map.of(),
        config
            .durability()
            .survivesAzAndDisk()
            .orElseGet(
                () -> (map.groups().isEmpty() || map.keepsSpare()) && needsSpare(map, config)));
  }

  /**
   * Returns true if RS(6,2) cannot survive the loss of an AZ, however many disks the cluster had.
   * Two AZs are the exception, because a spare shard would take at least 2.5 bytes for each byte.
   */
  private static boolean needsSpare(ClusterMap map, NinebarkConfig config) {
    var disks = disksOf(map, Optional.empty());
    long azs = disks.stream().map(DiskLocation::az).distinct().count();
    return azs == THREE_AZS
        || (azs > THREE_AZS
            && disks.size() >= SchemeChoice.PREFERRED_UPLOAD.n()
            && !new ClassPlanner(map, config).survivesAz(SchemeChoice.PREFERRED_UPLOAD));
  }

  /** Returns the storage classes as the disks of the map can provide them. */
  public static StorageClasses classes(ClusterMap map, NinebarkConfig config) {
    return classes(map, config.classes().keySet(), config);
  }

  private static StorageClasses classes(ClusterMap map, Set<String> names, NinebarkConfig config) {
    var planner = new ClassPlanner(map, config);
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

  /** Returns the disks of a device class that are not draining; without a class, all of them. */
  static List<DiskLocation> disksOf(ClusterMap map, Optional<String> deviceClass) {
    return map.disks().stream()
        .filter(location -> !map.draining().contains(location.disk()))
        .filter(location -> deviceClass.isEmpty() || location.deviceClass().equals(deviceClass))
        .toList();
  }

  /**
   * Returns sentences on what the storage classes survive, one for classes that are alike.
   *
   * @param hasLocalDisks true for a single server, whose nodes and AZs are only names
   * @param durability returns a sentence on the nines of a class, if they can be calculated
   */
  public static List<String> sentences(
      ClusterMap map,
      StorageClasses classes,
      boolean hasLocalDisks,
      Function<String, Optional<String>> durability) {
    var sentences = new ArrayList<String>();
    var refused = new ArrayList<String>();
    var remote = new ArrayList<String>();
    var byKinds = new LinkedHashMap<List<StripeKind>, List<String>>();
    classes
        .byName()
        .forEach(
            (name, one) -> {
              switch (one) {
                case StorageClass.Available _ when classes.remote().isRemote(name) ->
                    remote.add(name);
                case StorageClass.Available(var kind, var longTerm, _) ->
                    byKinds
                        .computeIfAbsent(List.of(kind, longTerm), _ -> new ArrayList<>())
                        .add(name);
                case StorageClass.Unavailable _ -> refused.add(name);
              }
            });
    byKinds.forEach(
        (kinds, names) -> {
          sentences.add(String.join(", ", names) + ":");
          sentences.add(
              "  " + description(map, kinds.getFirst(), kinds.getLast().scheme(), hasLocalDisks));
          durability.apply(names.getFirst()).ifPresent(nines -> sentences.add("  " + nines));
        });
    if (!remote.isEmpty()) {
      sentences.add(String.join(", ", remote) + ":");
      sentences.add(
          "  The provider of a remote tier has the only copy of the data that was moved there.");
    }
    // Uploads to a remote tier use the disks too.
    var used =
        classes.longTermKinds().values().stream()
            .flatMap(kind -> disksOf(map, kind.deviceClass()).stream())
            .collect(Collectors.toSet());
    disksOf(map, Optional.empty()).stream()
        .filter(disk -> !used.contains(disk))
        .flatMap(disk -> disk.deviceClass().stream())
        .distinct()
        .forEach(
            label ->
                sentences.add(
                    "No storage class uses %1$s (%2$s); to change that, set 'device-class: %1$s' in a storage class."
                        .formatted(
                            label,
                            Amounts.count(disksOf(map, Optional.of(label)).size(), "disk"))));
    if (!refused.isEmpty()) {
      sentences.add(
          "Not available with these disks: "
              + String.join(", ", refused)
              + "; uploads that use them are refused, with an error that explains why.");
    }
    return sentences;
  }

  /** Returns a sentence on the codes of STANDARD and on what they survive. */
  public static String description(Standard standard, boolean hasLocalDisks) {
    var longTerm = standard.classes.longTermKinds().get(StorageClasses.STANDARD).scheme();
    return description(
        standard.map, standard.classes.kind(StorageClasses.STANDARD), longTerm, hasLocalDisks);
  }

  private static String description(
      ClusterMap map, StripeKind upload, Scheme longTerm, boolean hasLocalDisks) {
    var later = new StripeKind(longTerm, upload.deviceClass(), upload.compression());
    int driveCount = map.domains().with(disksOf(map, upload.deviceClass())).drives().size();
    var among = hasLocalDisks ? " of " + driveCount : " on " + driveCount + " drives";
    return "%s%s%s%s%s."
        .formatted(
            upload.deviceClass().map(label -> "On " + label + ": ").orElse(""),
            tolerance(map, upload, hasLocalDisks),
            driveCount == 1 ? "" : among,
            later.equals(upload) ? "" : "; after a day " + tolerance(map, later, hasLocalDisks),
            upload.compression().isPresent() ? "; data is compressed" : "");
  }

  private static String tolerance(ClusterMap map, StripeKind kind, boolean hasLocalDisks) {
    if (map.activeDomains().drives().size() == 1) {
      return kind.scheme() + " survives " + Amounts.count(kind.scheme().m(), "damaged shard");
    }
    var survived = FaultTolerance.of(map.groups(kind), map.domains());
    return kind.scheme()
        + " "
        + (hasLocalDisks ? survived.descriptionOfDrives() : survived.description());
  }
}
