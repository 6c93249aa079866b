package ninebark.scrubber.repair;

import ninebark.scrubber.state.StripeKey;

/** Says whether the index references a stripe. */
public interface StripeReferences {
  StripeReferenceState stateOf(StripeKey stripe);

  /**
   * Returns true if the index says that only a garbage queue references a stripe. For a pack, this
   * reads all its references.
   *
   * <p>Garbage is repaired like other data, because downloads and index snapshots may need it. But
   * its missing shards are no loss: after a split of the index, another partition may have had the
   * stripe in its queue too, and erased it already.
   */
  default boolean isGarbage(StripeKey stripe) {
    return false;
  }
}
