package ninebark.bench.coder;

/**
 * The places of stripes in a driver's memory. Shard s of stripe i has {@code shardBytes} bytes at
 * {@code offset + s * stride + i * step}.
 */
public record Layout(long offset, long stride, long step, long shardBytes, int stripeCount) {
  /** Unused bytes before and after each shard, in which writes beyond the shard are detected. */
  public static final int GUARD_BYTES = 64;

  /** The size of a line of the CPU's cache. */
  public static final int LINE_BYTES = 64;

  private static final int PAGE_BYTES = 4096;

  /** Without it, the shards of a stripe would compete for the same sets of the CPU's cache. */
  private static final int SKEW_BYTES = 5 * LINE_BYTES;

  /**
   * @param misalignment 0 for shards that start at cache lines. An odd number below 64 gives each
   *     shard another alignment.
   */
  public static Layout of(long shardBytes, int stripeCount, int misalignment) {
    long step = Math.ceilDiv(shardBytes + GUARD_BYTES, LINE_BYTES) * LINE_BYTES;
    long pages = Math.ceilDiv(step * stripeCount + GUARD_BYTES, PAGE_BYTES);
    return new Layout(
        GUARD_BYTES + misalignment,
        pages * PAGE_BYTES + SKEW_BYTES + misalignment,
        stripeCount == 1 ? 0 : step,
        shardBytes,
        stripeCount);
  }

  /** Returns the layout of one stripe whose shards each begin directly after a guard page. */
  public static Layout afterGuardPages(long shardBytes) {
    long page = GuardPages.PAGE_BYTES;
    return new Layout(page, GuardPages.roundUp(shardBytes) + 2 * page, 0, shardBytes, 1);
  }

  /** Returns the layout of one stripe whose shards each end directly before a guard page. */
  public static Layout beforeGuardPages(long shardBytes) {
    return afterGuardPages(shardBytes)
        .slice(GuardPages.roundUp(shardBytes) - shardBytes, shardBytes);
  }

  /** Returns true if the first and the last page of each stride are left free as guard pages. */
  public boolean hasGuardPages() {
    return equals(afterGuardPages(shardBytes)) || equals(beforeGuardPages(shardBytes));
  }

  /** Returns the layout of the same range of each shard. Guards may be included. */
  public Layout slice(long from, long length) {
    return new Layout(offset + from, stride, step, length, stripeCount);
  }
}
