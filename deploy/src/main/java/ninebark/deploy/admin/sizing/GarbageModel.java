package ninebark.deploy.admin.sizing;

/**
 * The deleted data that compaction leaves in packs or in containers, and the copying that it takes
 * to leave no more, once deletions at random have reached a steady state. Pure.
 *
 * @param share the deleted part of all packs or containers
 * @param copiesPerByte the live bytes that are copied for each byte that is freed
 * @see "Peter Desnoyers, Analytic Models of SSD Write Performance, ACM Transactions on Storage,
 *     2014"
 */
public record GarbageModel(double share, double copiesPerByte) {
  public static final GarbageModel NONE = new GarbageModel(0, 0);

  /** The mean share if everything is compacted just when half of it is deleted. */
  private static final double SHARE_AT_HALF = 0.28;

  private static final double SHARD_BYTES = 4 << 20;

  /**
   * Returns the garbage of packs. They may keep half up to 60 % full, and a tenth from 80 % on.
   *
   * @param fill the used part of the drives
   */
  static GarbageModel ofPacks(double fill, double objectsPerPack) {
    return of(Math.clamp(0.5 - 2 * (fill - 0.6), 0.1, 0.5), objectsPerPack);
  }

  /** Returns the garbage of containers: two fifths of the free space, or a tenth of the used. */
  static GarbageModel ofContainers(double fill, Installation store) {
    return of(Math.max(0.1, 0.4 * (1 - fill) / fill), store.containerBytes() / SHARD_BYTES);
  }

  /**
   * @param pieces the number of things in a pack or container that are deleted independently; the
   *     fewer they are, the more often all of them are deleted, which needs no copy
   */
  private static GarbageModel of(double allowed, double pieces) {
    double count = Math.max(1, pieces);
    double share = Math.min(allowed, SHARE_AT_HALF * (1 - 1 / count));
    double spread = 1 + 1 / (2 * count);
    double room = spread / (1 - share);
    // The live part of what is compacted solves live = exp(-room * (1 - live)).
    double live = 0;
    for (int step = 0; step < 500; step++) {
      live = Math.exp(-room * (1 - live));
    }
    return new GarbageModel(share, pieces <= 1 ? 0 : Math.max(0, 1 / (1 - live) / spread - 1));
  }
}
