package ninebark.scrubber.repair;

/** The state of a stripe in the index. */
public enum StripeReferenceState {
  /** An object or the garbage queue references the stripe. */
  REFERENCED,
  /** Unreferenced, but young enough that a commit may still reference it. */
  UNDECIDED,
  /** Unreferenced, and behind the GC watermark: the consistency check erases it. */
  ORPHANED,

  /** The index did not respond. */
  UNKNOWN;

  /** Returns true if the index says that nothing references the stripe now. */
  public boolean isUnreferenced() {
    return this == UNDECIDED || this == ORPHANED;
  }
}
