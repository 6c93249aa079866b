package ninebark.storagenode.placement;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.FailureDomains;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.placement.SpreadGoal.Level;

/**
 * The failures that a set of placement groups tolerates in the worst case.
 *
 * <p>The numbers are exact. A group tolerates the loss of any x AZs if the x AZs with the most
 * shards hold at most m of them. A set of groups tolerates what each of its groups tolerates.
 *
 * @param spareShards the disks that may fail in addition to any one AZ; negative if the loss of an
 *     AZ is fatal
 * @param drives the number of physical drives of which any may fail together
 * @param spareDrives the physical drives that may fail in addition to any one AZ
 */
public record FaultTolerance(
    DomainTolerance disks,
    DomainTolerance nodes,
    DomainTolerance azs,
    int spareShards,
    int drives,
    int spareDrives) {
  /**
   * The tolerated failures of one kind of failure domain: disks, nodes or AZs.
   *
   * @param survived the number of domains of which any may fail together
   * @param fatalDomain a domain in the smallest combination that loses data
   * @param fatalShards the shards of one group lost with that combination
   * @param allowedShards the shards of that group that may be lost
   */
  public record DomainTolerance(
      int survived, String fatalDomain, int fatalShards, int allowedShards) {
    private DomainTolerance surviving(int count) {
      return new DomainTolerance(count, fatalDomain, fatalShards, allowedShards);
    }
  }

  /**
   * @param topology the locations of all disks of the groups
   */
  public static FaultTolerance of(List<PlacementGroup> groups, FailureDomains topology) {
    if (groups.isEmpty()) {
      throw new IllegalArgumentException("placement groups: found none, expected at least one");
    }
    Map<DiskId, DiskLocation> locations = new HashMap<>();
    topology
        .folders()
        .forEach(location -> locations.put(location.disk(), topology.forPlacement(location)));
    var disks = new ArrayList<DomainTolerance>();
    var nodes = new ArrayList<DomainTolerance>();
    var azs = new ArrayList<DomainTolerance>();
    int spareShards = Integer.MAX_VALUE;
    int drives = Integer.MAX_VALUE;
    int spareDrives = Integer.MAX_VALUE;
    for (var group : groups) {
      var places = group.disks().stream().map(locations::get).toList();
      int tolerable = group.scheme().m();
      // Each disk holds one shard of a group, so any disk is as fatal as the others.
      disks.add(
          new DomainTolerance(
              tolerable, group.disks().getFirst().toString(), tolerable + 1, tolerable));
      nodes.add(tolerance(ShardCounts.of(places, DiskLocation::node), tolerable));
      var perAz = ShardCounts.of(places, DiskLocation::az);
      azs.add(tolerance(perAz, tolerable));
      spareShards = Math.min(spareShards, tolerable - perAz.inFullest(1));
      if (topology.hasSharedDrives()) {
        var spread = StripeSpread.complete(group, topology);
        drives = Math.min(drives, spread.survivedDrives());
        for (var az : spread.azs()) {
          spareDrives = Math.min(spareDrives, spread.without(az).survivedDrives());
        }
      } else {
        drives = Math.min(drives, tolerable);
        spareDrives = spareShards;
      }
    }
    return new FaultTolerance(
        worst(disks), worst(nodes), worst(azs), spareShards, drives, spareDrives);
  }

  /** Returns the tolerance of one group: the domains with the most shards fail first. */
  private static DomainTolerance tolerance(ShardCounts counts, int tolerable) {
    int survived = counts.survived(tolerable);
    return new DomainTolerance(
        survived, counts.fullest(), counts.inFullest(survived + 1), tolerable);
  }

  private static DomainTolerance worst(List<DomainTolerance> groups) {
    return Collections.min(
        groups,
        Comparator.comparingInt(DomainTolerance::survived)
            .thenComparing(Comparator.comparingInt(DomainTolerance::fatalShards).reversed())
            .thenComparing(DomainTolerance::fatalDomain));
  }

  /**
   * Returns what groups survive that have just reached a goal. This must be the tolerance of groups
   * on the same disks, from which the result takes the figures for drives.
   */
  public FaultTolerance at(SpreadGoal goal, FailureDomains topology) {
    int machines = goal.survivedCount(Level.MACHINE);
    int spare = goal.scheme().m() - goal.limit(Level.AZ).most();
    boolean isDriveMachine = topology.dividesSingleDrives();
    // Beside an AZ, a machine of another AZ may fail with several shards. The goal has no limit for
    // machines if each is an AZ of its own.
    int inMachine = goal.limit(Level.MACHINE).most();
    int spareMachines = inMachine < goal.scheme().n() ? Math.floorDiv(spare, inMachine) : spare;
    return new FaultTolerance(
        disks,
        nodes.surviving(machines),
        azs.surviving(goal.survivedCount(Level.AZ)),
        spare,
        isDriveMachine ? machines : drives,
        Math.min(spareDrives, isDriveMachine ? Math.min(spareMachines, machines - 1) : spare));
  }

  /** Returns the failures that both sets of groups tolerate. */
  public FaultTolerance and(FaultTolerance other) {
    return new FaultTolerance(
        worst(List.of(disks, other.disks)),
        worst(List.of(nodes, other.nodes)),
        worst(List.of(azs, other.azs)),
        Math.min(spareShards, other.spareShards),
        Math.min(drives, other.drives),
        Math.min(spareDrives, other.spareDrives));
  }

  /**
   * Returns how many failure domains may fail while a majority of some voters is left.
   *
   * @param domains the domain of each voter
   */
  public static int survivedByMajority(List<String> domains) {
    var counts = domains.stream().collect(Collectors.groupingBy(one -> one, Collectors.counting()));
    return ShardCounts.survived(
        counts.values().stream().mapToInt(Long::intValue).sorted().toArray(),
        (domains.size() - 1) / 2);
  }

  /** Returns the tolerance of a store whose index or keys survive only so many failed drives. */
  public FaultTolerance limitedTo(int driveCount) {
    return new FaultTolerance(
        disks,
        nodes,
        azs,
        spareShards,
        Math.min(drives, driveCount),
        Math.min(spareDrives, driveCount - 1));
  }

  /** Returns the first unmet requirement, empty if the demand is met. */
  public Optional<String> shortfall(Placement.Demand demand) {
    if (azs.survived < demand.azs()) {
      return Optional.of(describeLoss("AZ", azs, demand.azs()));
    }
    if (nodes.survived < demand.nodes()) {
      return Optional.of(describeLoss("node", nodes, demand.nodes()));
    }
    if (disks.survived < demand.disks()) {
      return Optional.of(describeLoss("disk", disks, demand.disks()));
    }
    return Optional.empty();
  }

  /** Describes the tolerated failures of drives, for operators of a single server. */
  public String descriptionOfDrives() {
    return drives > 0 ? "survives any " + count(drives, "drive") : "survives no failed drive";
  }

  /** Describes the tolerated failures and the smallest fatal one, for operators. */
  public String description() {
    return description(nodes.survived, azs.survived);
  }

  /** Does the same for a store whose index keeps its majority without only so many nodes or AZs. */
  public String description(int nodeLimit, int azLimit) {
    int nodeCount = Math.min(nodes.survived, nodeLimit);
    int azCount = Math.min(azs.survived, azLimit);
    List<String> survived = new ArrayList<>();
    if (drives > 0) {
      survived.add("any " + count(drives, "drive"));
    }
    if (nodeCount > 0) {
      survived.add(count(nodeCount, "node"));
    }
    if (azCount > 0) {
      survived.add(
          count(azCount, "AZ")
              + (azCount == 1 && spareDrives > 0 ? " and " + count(spareDrives, "drive") : ""));
    }
    var text =
        survived.isEmpty() ? "survives no failure" : "survives " + String.join(", or ", survived);
    if (azs.survived == 0) {
      text += "; " + describeLoss("AZ", azs, 1);
    } else if (nodes.survived == 0) {
      text += "; " + describeLoss("node", nodes, 1);
    }
    if (nodeCount < nodes.survived) {
      text +=
          "; the shards alone survive %s, but the store stops without the majority of its index"
              .formatted(count(nodes.survived, "node"));
    }
    return text;
  }

  private static String describeLoss(String kind, DomainTolerance level, int demanded) {
    var article = kind.startsWith("A") ? "an " : "a ";
    var loss =
        level.survived == 0
            ? article + kind + " loss is fatal"
            : "the loss of " + count(level.survived + 1, kind) + " is fatal";
    var details =
        level.survived == 0
            ? level.fatalShards + " shards in " + level.fatalDomain
            : level.fatalShards + " shards in " + count(level.survived + 1, kind);
    var demand = demanded > 1 ? " (demanded: " + demanded + ")" : "";
    return loss + demand + ": " + details + ", " + level.allowedShards + " may be lost";
  }

  private static String count(int number, String kind) {
    return number + " " + kind + (number == 1 ? "" : "s");
  }
}
