package ninebark.scrubber.repair;

import ninebark.scrubber.state.StripeKey;

/** Says whether the index references a stripe, and so whether its missing shards are a loss. */
public interface StripeReferences {
  StripeReferenceState stateOf(StripeKey stripe);

  /**
   * Returns true if the index says that only a garbage queue references a stripe, whose state is
   * {@link StripeReferenceState#REFERENCED}. For a pack, this reads all its references.
   */
  default boolean isGarbage(StripeKey stripe) {
    return false;
  }

  /**
   * Decides whether the shards that a stripe lacks are a loss. Repair, verification and the reports
   * of missing shards all ask here, because they must agree: otherwise one of them waits for a
   * repair that another has dropped, and the placement group stays incomplete.
   *
   * <p>Whether a readable stripe is worth repairing is another question. Garbage is, so the cheaper
   * {@link #stateOf} answers it.
   */
  default MissingShardVerdict judgeMissingShards(StripeKey stripe) {
    return switch (stateOf(stripe)) {
      case UNDECIDED -> MissingShardVerdict.UNCOMMITTED;
      case ORPHANED -> MissingShardVerdict.ORPHANED;
      case UNKNOWN -> MissingShardVerdict.LOSS;
      case REFERENCED -> isGarbage(stripe) ? MissingShardVerdict.GARBAGE : MissingShardVerdict.LOSS;
    };
  }
}
