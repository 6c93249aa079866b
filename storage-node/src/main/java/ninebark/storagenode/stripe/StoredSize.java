package ninebark.storagenode.stripe;

import ninebark.erasure.Scheme;
import ninebark.storagenode.Extent;

/**
 * The disk space of an object, calculated from its extents. Excludes record headers, missing shards
 * and duplicate shards. Pure.
 *
 * @param shards the number of shards, each written with one disk operation
 */
public record StoredSize(long shards, long bytes) {
  public static final StoredSize NOTHING = new StoredSize(0, 0);

  /** Returns the size of an existing stripe, or a blob's share of its pack. */
  public static StoredSize of(Scheme scheme, Extent extent) {
    return switch (extent.location()) {
      case Extent.OwnStripe _ -> of(StripeShape.of(scheme, extent));
      case Extent.InPack pack -> {
        var whole = of(StripeShape.of(scheme, extent));
        yield new StoredSize(share(whole.shards, extent, pack), share(whole.bytes, extent, pack));
      }
      case Extent.Remote _ -> NOTHING;
    };
  }

  /** Rounds so that the shares of all blobs add up to the total. */
  private static long share(long total, Extent blob, Extent.InPack pack) {
    return total * (pack.offset() + blob.storedLength()) / pack.blobBytes()
        - total * pack.offset() / pack.blobBytes();
  }

  private static StoredSize of(StripeShape shape) {
    return new StoredSize(shape.storedShards(), (long) shape.storedShards() * shape.shardBytes());
  }

  /** Returns the sum of this and a multiple of another size. */
  public StoredSize plus(StoredSize other, long times) {
    return new StoredSize(shards + other.shards * times, bytes + other.bytes * times);
  }
}
