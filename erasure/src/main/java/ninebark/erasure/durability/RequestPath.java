package ninebark.erasure.durability;

import java.util.ArrayList;
import java.util.List;

/**
 * The parts that a read needs, in series: the network, one gateway, a majority of the index
 * replicas, and enough shards. Gateways and replicas are spread over the AZs, from the first on.
 *
 * <p>The parts share their AZs, so their availabilities cannot be multiplied. The model sums over
 * all sets of AZs that are down; within one such set the nodes fail independently. Failover takes
 * no time.
 *
 * <p>Source for correlated outages: Ford and others, "Availability in Globally Distributed Storage
 * Systems", OSDI 2010.
 *
 * @param az availability of one AZ, shared outages included
 * @param sharedShare share of an AZ's downtime whose cause stops all AZs at once
 * @param node availability of one gateway, replica or shard while its AZ works
 * @param network availability of what all requests pass: DNS, routers, load balancer
 */
public record RequestPath(
    AzLayout shards,
    int gatewayCount,
    int replicaCount,
    Availability az,
    double sharedShare,
    Availability node,
    Availability network) {
  /** The model visits 2 to the power of this many sets of AZs at most. */
  public static final int MAX_AZS = 10;

  public static final int MAX_PROCESSES = 15;

  /** One line of the results. */
  public record Part(String name, Availability availability) {}

  public RequestPath {
    requireCount("AZs", shards.azCount(), MAX_AZS);
    requireCount("gateways", gatewayCount, MAX_PROCESSES);
    requireCount("index replicas", replicaCount, MAX_PROCESSES);
    if (!(sharedShare >= 0 && sharedShare <= 1)) {
      throw new IllegalArgumentException(
          "shared outages: found %s%%, expected 0%% to 100%%".formatted(sharedShare * 100));
    }
  }

  private static void requireCount(String name, int count, int most) {
    if (count < 1 || count > most) {
      throw new IllegalArgumentException(
          "%s: found %d, expected 1 to %d".formatted(name, count, most));
    }
  }

  /** Returns the basic cases, each with one kind of failure. */
  public List<Part> buildingBlocks() {
    int azs = shards.azCount();
    var code = shards.redundancy();
    return List.of(
        new Part("one AZ", az),
        new Part("all of %d AZs (series)".formatted(azs), az.atLeast(azs, azs)),
        new Part("any of %d AZs (parallel)".formatted(azs), az.atLeast(1, azs)),
        new Part("any of %d AZs, shared cause".formatted(azs), azsWithSharedCause(1)),
        new Part("majority of %d AZs".formatted(azs), az.atLeast(majority(azs), azs)),
        new Part(
            "majority of %d AZs, shared cause".formatted(azs), azsWithSharedCause(majority(azs))),
        new Part(
            "%d of %d shards, nodes alone".formatted(code.k(), code.n()),
            decodable(code, code.nothingLost())));
  }

  /** Returns each part of a read with all kinds of failures, and last the whole read. */
  public List<Part> chain() {
    var code = shards.redundancy();
    return List.of(
        new Part("network", network),
        new Part("1 of %d gateways".formatted(gatewayCount), allOf(List.of(gateways()))),
        new Part(
            "%d of %d index replicas".formatted(majority(replicaCount), replicaCount),
            allOf(List.of(index()))),
        new Part("%d of %d shards".formatted(code.k(), code.n()), allOf(List.of(shards))),
        new Part("whole read", wholeRead()));
  }

  public Availability wholeRead() {
    return network.and(allOf(List.of(gateways(), index(), shards)));
  }

  private static int majority(int count) {
    return count / 2 + 1;
  }

  /** Gateways behave like copies: any one suffices. */
  private AzLayout gateways() {
    return AzLayout.even(Redundancy.copies(gatewayCount), shards.azCount());
  }

  /** A quorum behaves like a code whose k is the majority. */
  private AzLayout index() {
    int needed = majority(replicaCount);
    return AzLayout.even(Redundancy.rs(needed, replicaCount - needed), shards.azCount());
  }

  private Availability sharedCause() {
    return new Availability(sharedShare * az.downShare());
  }

  /** Returns the availability of an AZ while the shared cause is absent. */
  private Availability azAlone() {
    double shared = sharedCause().downShare();
    return new Availability(shared == 1 ? 1 : (az.downShare() - shared) / (1 - shared));
  }

  private Availability azsWithSharedCause(int needed) {
    return sharedCause().and(azAlone().atLeast(needed, shards.azCount()));
  }

  private Availability allOf(List<AzLayout> parts) {
    int azs = shards.azCount();
    double alone = azAlone().downShare();
    double down = 0;
    for (int stopped = 0; stopped < 1 << azs; stopped++) {
      int count = Integer.bitCount(stopped);
      var all = Availability.ALWAYS;
      for (var part : parts) {
        all = all.and(decodable(part.redundancy(), lostWith(part, stopped)));
      }
      down += Math.pow(alone, count) * Math.pow(1 - alone, azs - count) * all.downShare();
    }
    return sharedCause().and(new Availability(Math.min(1, down)));
  }

  private Availability decodable(Redundancy code, List<Integer> lost) {
    return new Availability(LossPatterns.undecodable(code, lost, node.downShare()));
  }

  /** Returns the shards per family in the AZs whose bits are set. */
  private static List<Integer> lostWith(AzLayout layout, int stopped) {
    var lost = new ArrayList<>(layout.redundancy().nothingLost());
    for (int az = 0; az < layout.azCount(); az++) {
      if ((stopped >> az & 1) == 1) {
        for (int family = 0; family < lost.size(); family++) {
          lost.set(family, lost.get(family) + layout.families().get(az).get(family));
        }
      }
    }
    return lost;
  }
}
