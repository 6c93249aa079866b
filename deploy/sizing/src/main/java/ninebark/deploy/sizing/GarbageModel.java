package ninebark.deploy.sizing;

import ninebark.metadata.Ledger;

/**
 * The deleted data that compaction leaves in packs, and the copying that it takes to leave no more,
 * once deletions at random have reached a steady state. Pure.
 *
 * @param share the deleted part of all packs
 * @param copiesPerByte the live bytes that are copied for each byte that is freed
 * @see "Peter Desnoyers, Analytic Models of SSD Write Performance, ACM Transactions on Storage,
 *     2014"
 */
public record GarbageModel(double share, double copiesPerByte) {
  public static final GarbageModel NONE = new GarbageModel(0, 0);

  /** The mean share if every pack is compacted just when half of it is deleted. */
  private static final double SHARE_AT_HALF = 0.28;

  /**
   * @param allowed the budget of the packs
   * @param pieces the number of objects in a pack; the fewer they are, the more often all of them
   *     are deleted, which needs no copy
   */
  public static GarbageModel of(double allowed, double pieces) {
    if (pieces <= 1) {
      return NONE;
    }
    double share =
        Math.min(
            Math.max(allowed, Ledger.QueuedPack.MIN_DELETED / 2), SHARE_AT_HALF * (1 - 1 / pieces));
    double spread = 1 + 1 / (2 * pieces);
    double room = spread / (1 - share);
    // The live part of what is compacted solves live = exp(-room * (1 - live)).
    double live = 0;
    for (int step = 0; step < 500; step++) {
      live = Math.exp(-room * (1 - live));
    }
    return new GarbageModel(share, Math.max(0, 1 / (1 - live) / spread - 1));
  }
}
