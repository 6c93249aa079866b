package ninebark.deploy.sizing;

import ninebark.erasure.Scheme;
import ninebark.lifecycle.pack.GarbageBudget;

/**
 * The use of the drives' space at one fill. Pure.
 *
 * @param fill the used part of the drives
 * @param dataBytes the length of the live objects
 * @param deletedShare the part of the used space that deleted data takes
 */
public record Space(double fill, double dataBytes, double deletedShare, GarbageModel inPacks) {
  /** The rest is needed for repairs, for the uploads of a day, and for the copies of compaction. */
  public static final double ADVISED_FILL = 0.9;

  /** An allowance for deleted data in its grace time, and for the blocks at the edges of holes. */
  private static final double UNRETURNED_SHARE = 0.01;

  /** Returns the space with drives that are filled so far. */
  static Space atFill(double fill, Installation store, Scheme scheme, double objectsPerPack) {
    double low = 0;
    double high = store.rawBytes();
    for (int step = 0; step < 50; step++) {
      double middle = (low + high) / 2;
      if (holding(middle, store, scheme, objectsPerPack).fill <= fill) {
        low = middle;
      } else {
        high = middle;
      }
    }
    return holding(low, store, scheme, objectsPerPack);
  }

  /** Returns the space that holds this much data; its fill is above 1 if the drives cannot. */
  static Space holding(double dataBytes, Installation store, Scheme scheme, double objectsPerPack) {
    double liveFill = dataBytes * scheme.n() / scheme.k() / store.rawBytes();
    if (store.deletedBytesPerDay() == 0) {
      return new Space(liveFill, dataBytes, 0, GarbageModel.NONE);
    }
    var packs = GarbageModel.of(GarbageBudget.share(liveFill, true), objectsPerPack);
    double deleted = 1 - (1 - packs.share()) * (1 - UNRETURNED_SHARE);
    return new Space(liveFill / (1 - deleted), dataBytes, deleted, packs);
  }
}
