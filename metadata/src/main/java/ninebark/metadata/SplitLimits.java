package ninebark.metadata;

/**
 * The size and load above which a partition should be split.
 *
 * @param maxBytes size of all rows that one machine should copy when another machine fails
 * @param maxRequestsPerSecond what one group of replicas should serve
 */
public record SplitLimits(long maxBytes, int maxRequestsPerSecond) {
  public static final SplitLimits DEFAULT = new SplitLimits(20L << 30, 10_000);

  /** Two partitions are merged far below the limits, so that they are not split again soon. */
  private static final int MERGE_FACTOR = 4;

  public SplitLimits {
    if (maxBytes < 1 || maxRequestsPerSecond < 1) {
      throw new IllegalArgumentException("found a limit below 1");
    }
  }

  long maxRequestsPerMinute() {
    return 60L * maxRequestsPerSecond;
  }

  /** Returns true if two partitions need so little that one is enough. */
  public boolean allowMerge(PartitionUse one, PartitionUse other) {
    return one.bytes() + other.bytes() < maxBytes / MERGE_FACTOR
        && one.requestsPerMinute() + other.requestsPerMinute()
            < maxRequestsPerMinute() / MERGE_FACTOR;
  }
}
