package ninebark.storagenode.placement;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;
import ninebark.erasure.Scheme;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.FailureDomains;

/**
 * Calculates how much data drives of any sizes can hold with a code. Pure.
 *
 * <p>Let the shards at one position of all stripes have T bytes together. A disk holds at most one
 * shard of a stripe, and so at most T bytes, however large it is. An AZ that may hold s shards of a
 * stripe holds at most s times T bytes. The capacity is k times the largest T for which these
 * limits leave room for all n positions. For example, drives of 2, 4, 4, 8, 12 and 20 TB have T = 9
 * TB with RS(2,2): they hold 18 TB of data, and 14 TB of the two largest drives stay unused.
 */
public final class Capacity {
  /** Sizes count as equal if the smallest has this share of the largest. */
  public static final double EQUAL_SHARE = 0.9;

  private final Map<String, List<Long>> sizesByAz = new TreeMap<>();
  private final boolean hasSeparateDrives;

  /**
   * @param maxDiskBytes the configured limit of each disk
   */
  public Capacity(FailureDomains tree, ToLongFunction<DiskLocation> maxDiskBytes) {
    hasSeparateDrives = tree.hasSeparateDrives();
    for (var drive : tree.drives()) {
      long shareBytes = drive.capacityBytes() / drive.folders().size();
      for (var folder : drive.folders()) {
        sizesByAz
            .computeIfAbsent(tree.forPlacement(folder).az(), _ -> new ArrayList<>())
            .add(Math.min(shareBytes, maxDiskBytes.applyAsLong(folder)));
      }
    }
  }

  private LongStream sizes() {
    return sizesByAz.values().stream().flatMap(List::stream).mapToLong(Long::longValue);
  }

  public long rawBytes() {
    return sizes().sum();
  }

  /** Returns true if the size of every drive is known. */
  public boolean isKnown() {
    return sizes().min().orElse(0) > 0;
  }

  /** Returns true if the disks are separate drives, and they or their AZs differ in size. */
  public boolean isUnequal() {
    return hasSeparateDrives
        && isKnown()
        && (differ(sizes())
            || differ(sizesByAz.values().stream().mapToLong(az -> usedBytes(az, Long.MAX_VALUE))));
  }

  private static boolean differ(LongStream sizes) {
    var range = sizes.summaryStatistics();
    return (double) range.getMin() < EQUAL_SHARE * (double) range.getMax();
  }

  /**
   * Returns the bytes of objects that fit into the empty drives.
   *
   * @param survived the tolerance of the code's groups, which rebalancing preserves
   * @param keepsSpare see {@link ninebark.storagenode.ClusterMap#keepsSpare}
   */
  public long usableBytes(Scheme scheme, FaultTolerance survived, boolean keepsSpare) {
    int azCount = survived.azs().survived();
    int inFullestAz = scheme.m() - survived.spareShards();
    int perAz =
        azCount == 0
            ? scheme.n()
            : Math.max(
                inFullestAz, Math.min(scheme.m() / azCount, scheme.m() - (keepsSpare ? 1 : 0)));
    // RS(2,3) survives two of four AZs only as 2, 1, 1 and 1 shards, so each AZ must take its part.
    int leastPerAz = azCount * inFullestAz > scheme.m() ? inFullestAz - 1 : 0;
    long low = 0;
    long high = rawBytes() / scheme.n();
    while (low < high) {
      long middle = high - (high - low) / 2;
      long roomBytes =
          sizesByAz.values().stream()
              .mapToLong(az -> Math.min(usedBytes(az, middle), perAz * middle))
              .sum();
      if (roomBytes >= middle * scheme.n()
          && sizesByAz.values().stream()
              .allMatch(az -> usedBytes(az, middle) >= Math.min(leastPerAz, az.size()) * middle)) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return low * scheme.k();
  }

  private static long usedBytes(List<Long> sizes, long maxBytes) {
    long sum = 0;
    for (long size : sizes) {
      sum += Math.min(size, maxBytes);
    }
    return sum;
  }
}
