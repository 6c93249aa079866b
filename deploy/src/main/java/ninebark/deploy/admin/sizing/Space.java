package ninebark.deploy.admin.sizing;

import ninebark.erasure.Scheme;

/**
 * The use of the drives' space at one fill. Pure.
 *
 * @param fill the used part of the drives
 * @param dataBytes the length of the live objects
 */
public record Space(
    double fill, double dataBytes, GarbageModel inPacks, GarbageModel inContainers) {
  /** The rest is needed to repair onto the other drives, and keeps compaction cheap. */
  public static final double ADVISED_FILL = 0.8;

  /** Returns the space with drives that are filled so far. */
  static Space atFill(double fill, Installation store, Scheme scheme, double objectsPerPack) {
    boolean hasHoles = store.deletedBytesPerDay() > 0;
    var packs = hasHoles ? GarbageModel.ofPacks(fill, objectsPerPack) : GarbageModel.NONE;
    var containers = hasHoles ? GarbageModel.ofContainers(fill, store) : GarbageModel.NONE;
    double live = (1 - packs.share()) * (1 - containers.share());
    return new Space(
        fill, fill * store.rawBytes() * live * scheme.k() / scheme.n(), packs, containers);
  }

  /** Returns the space that holds this much data; its fill is above 1 if the drives cannot. */
  static Space holding(double dataBytes, Installation store, Scheme scheme, double objectsPerPack) {
    double low = 0;
    double high = 2 * dataBytes * scheme.n() / scheme.k() / store.rawBytes();
    for (int step = 0; step < 40; step++) {
      double middle = (low + high) / 2;
      if (atFill(middle, store, scheme, objectsPerPack).dataBytes < dataBytes) {
        low = middle;
      } else {
        high = middle;
      }
    }
    return atFill(high, store, scheme, objectsPerPack);
  }

  /** Returns the part of the used space that deleted data takes. */
  public double deletedShare() {
    return 1 - (1 - inPacks.share()) * (1 - inContainers.share());
  }
}
