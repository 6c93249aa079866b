package ninebark.metadata;

/** Reasons to split a partition, or not to. */
public enum SplitReason {
  /** It is small, and other partitions would not make it faster. */
  NONE,
  /** It has more rows than one machine should copy when another machine fails. */
  SIZE,
  /** It has more requests than one group of replicas should serve. */
  LOAD,
  /** The same, but a split would not help: one key has at least half of them. */
  HOT_KEY;

  private static final int HALF_PERCENT = 50;

  /** Returns true if a split helps. */
  public boolean needsSplit() {
    return this == SIZE || this == LOAD;
  }

  public static SplitReason of(PartitionUse use, SplitLimits limits) {
    if (use.bytes() > limits.maxBytes()) {
      return SIZE;
    }
    if (use.requestsPerMinute() <= limits.maxRequestsPerMinute()) {
      return NONE;
    }
    return use.hottest().filter(key -> key.percent() >= HALF_PERCENT).isPresent() ? HOT_KEY : LOAD;
  }
}
