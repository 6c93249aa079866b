package ninebark.scrubber.repair;

import java.util.Map;
import ninebark.storagenode.DiskId;

/**
 * What the lists of the disks show of a stripe. That is enough to plan its repair without a seek.
 *
 * @param holders the disk that lists each shard
 * @param dataCount the most data shards that the stripe can have if only the positions that are
 *     being rebuilt or do not respond lack shards. Its labels have the true number
 */
public record ListedStripe(int shardBytes, Map<Integer, DiskId> holders, int dataCount) {
  /** A shorter shard takes about as much CPU time and heap as one of this length. */
  private static final int MIN_COUNTED_BYTES = 96 << 10;

  /** Returns the bytes for which the repair of one shard counts in the limits of a rebuild. */
  public static int countedBytes(int shardBytes) {
    return Math.max(MIN_COUNTED_BYTES, shardBytes);
  }
}
