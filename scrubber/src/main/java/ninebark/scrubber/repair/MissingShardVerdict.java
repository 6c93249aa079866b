package ninebark.scrubber.repair;

/**
 * Says whether the shards that a stripe lacks are a loss, and if they are not, why. {@link
 * StripeReferences#judgeMissingShards} decides it.
 */
public enum MissingShardVerdict {
  /** An object or an upload uses the stripe, or the index did not rule that out. */
  LOSS,

  /**
   * Nothing references the stripe now, but a commit still may. An upload in progress reports by
   * itself which shards it could not store.
   */
  UNCOMMITTED,

  /** No commit can reference the stripe any more, and the consistency check erases it. */
  ORPHANED,

  /**
   * Only a garbage queue references the stripe. Garbage is repaired while it is readable, because
   * downloads and index snapshots may need it. But its missing shards are no loss: after a split of
   * the index, another partition may have had the stripe in its queue too, and erased it already.
   */
  GARBAGE;

  public boolean isLoss() {
    return this == LOSS;
  }
}
