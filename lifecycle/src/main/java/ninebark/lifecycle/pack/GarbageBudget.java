package ninebark.lifecycle.pack;

/**
 * The share of deleted data that all packs together may keep. Compaction frees the rest, from the
 * emptiest packs, and {@code ninebark plan} calculates with the same rule.
 *
 * <p>A small budget is expensive: with deletions at random, a budget of 9 % costs nearly five
 * copied bytes for each freed byte, and a budget of 22 % only one and a half. So while deletions go
 * on, garbage may use space that nothing else needs, because the packs get emptier by waiting. Once
 * the deletions have ended, waiting gains nothing.
 *
 * <p>The budget depends on the live data and not on the used space, which compaction itself raises
 * until the old packs are erased.
 */
public final class GarbageBudget {
  /** The budget of an idle store, and of drives that are 90 % full. */
  public static final double USUAL_SHARE = 0.09;

  private static final double MAX_SHARE = 0.22;

  /** Garbage beyond the usual share may fill the drives so far. */
  private static final double MAX_FILL = 0.89;

  private GarbageBudget() {}

  /**
   * Returns the budget. On very full drives it falls to about half of the remaining space, so that
   * uploads and repairs have the other half.
   *
   * @param liveFill the part of the drives that live data takes with its parity
   * @param isTurningOver true if blobs of packs were deleted within the last day
   */
  public static double share(double liveFill, boolean isTurningOver) {
    double usual = Math.clamp((1 - liveFill) / 2, 0, USUAL_SHARE);
    return isTurningOver ? Math.clamp(1 - liveFill / MAX_FILL, usual, MAX_SHARE) : usual;
  }
}
