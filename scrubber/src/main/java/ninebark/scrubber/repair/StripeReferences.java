package ninebark.scrubber.repair;

import ninebark.scrubber.state.StripeKey;

/** Says whether the index references a stripe. */
public interface StripeReferences {
  StripeReferenceState stateOf(StripeKey stripe);

  /**
   * Returns true if the index says that no object or upload uses a stripe now, so that its missing
   * shards are no loss. This costs more than {@link #stateOf}.
   *
   * <p>It includes stripes that only the garbage queue references. After a split of the index,
   * another partition may have had them in its queue too, and erased them already.
   */
  default boolean isUnused(StripeKey stripe) {
    return stateOf(stripe).isUnreferenced();
  }
}
