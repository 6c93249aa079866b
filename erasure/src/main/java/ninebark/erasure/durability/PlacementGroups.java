package ninebark.erasure.durability;

/**
 * The number of distinct sets of nodes that hold stripes. Each is one more set whose simultaneous
 * loss destroys data ("copysets", Cidon and others, USENIX ATC 2013), and one more set to repair
 * from.
 *
 * @param groupCount placement groups; above about a million, every stripe has its own random set
 */
public record PlacementGroups(int nodeCount, double groupCount) {
  public PlacementGroups {
    if (nodeCount < 1 || !(groupCount >= 1)) {
      throw new IllegalArgumentException(
          "placement needs at least 1 node and 1 group, found " + nodeCount + " and " + groupCount);
    }
  }

  /**
   * Returns the probability that one group becomes undecodable when {@code dead} random nodes are
   * lost.
   */
  public double groupLost(Redundancy redundancy, int dead) {
    requireFits(redundancy, dead);
    int n = redundancy.n();
    double lost = 0;
    for (int j = redundancy.tolerance() + 1; j <= Math.min(n, dead); j++) {
      double fatal = redundancy.fatalPatterns(redundancy.nothingLost(), j);
      lost += fatal / Combinatorics.choose(n, j) * hypergeometric(n, j, dead);
    }
    return Math.min(1, lost);
  }

  /** Returns the probability that exactly j of the n nodes of a group are among the dead ones. */
  double hypergeometric(int n, int j, int dead) {
    // C(n,j) C(N-n,dead-j) / C(N,dead) as a product of ratios, which avoids overflow.
    double p = Combinatorics.choose(n, j);
    for (int i = 0; i < j; i++) {
      p *= (double) (dead - i) / (nodeCount - i);
    }
    for (int i = 0; i < n - j; i++) {
      p *= (double) (nodeCount - dead - i) / (nodeCount - j - i);
    }
    return p;
  }

  /** Returns the probability that any group is lost: {@code 1-(1-p)^G}. */
  public double anyLost(Redundancy redundancy, int dead) {
    return Combinatorics.atLeastOnce(groupLost(redundancy, dead), groupCount);
  }

  /**
   * Returns the expected number of other nodes that share a group with a node. Its repair reads
   * from them.
   */
  public double repairPeers(Redundancy redundancy) {
    double groupsOfNode = groupCount * redundancy.n() / nodeCount;
    double others = nodeCount - 1;
    return others * -Math.expm1(groupsOfNode * Math.log1p(-(redundancy.n() - 1) / others));
  }

  private void requireFits(Redundancy redundancy, int dead) {
    if (redundancy.n() > nodeCount || dead < 0 || dead > nodeCount) {
      throw new IllegalArgumentException(
          "%s on %s of %s nodes with %s lost: both must be at most %s"
              .formatted(redundancy.label(), redundancy.n(), nodeCount, dead, nodeCount));
    }
  }
}
