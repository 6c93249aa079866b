package ninebark.deploy.sizing;

import ninebark.erasure.Scheme;
import ninebark.scrubber.scrub.ScrubConfig;
import ninebark.storagenode.ReadAhead;

/**
 * The cost of each kind of work in a store whose objects all have one size. The test of growth
 * counts the background work of a real store, and fails if these formulas differ from its counts.
 * Pure.
 *
 * @param uploadScheme the scheme of objects on their first day
 * @param longTerm the scheme of packs
 * @param stripeBytes the most bytes of an upload's stripe, and the length of a shard of a pack
 */
public record WorkCosts(
    Scheme uploadScheme, Scheme longTerm, double stripeBytes, double objectBytes) {
  /** A short stripe has fewer data shards than its scheme, so that each has about this length. */
  private static final double SHORT_SHARD_BYTES = 32 << 10;

  private static final double LABEL_BYTES = 4096;

  /** The length of a shard's row in the index of its disk. */
  static final double LISTED_BYTES = 50;

  private static final double LISTED_AT_ONCE = 1_000;

  /** The rows that the index reads to re-encode one object, and to erase its old stripe. */
  private static final double REENCODING_ROWS = 18;

  private static final double ERASURE_ROWS = 2;

  /** The stripes whose erasure shares one fsync on each drive. */
  private static final double ERASED_AT_ONCE = 500;

  /** Returns true if an upload fills packs of its own at once, so that it is never re-encoded. */
  public boolean isWrittenOnce() {
    return objectBytes > stripeBytes;
  }

  /** Returns the length of a pack. A large object is cut evenly into packs of its own. */
  public double packBytes() {
    double full = stripeBytes * longTerm.k();
    return isWrittenOnce() ? objectBytes / Math.ceil(objectBytes / full) : full;
  }

  /** Returns the length of a shard of a pack. */
  double shardBytes() {
    return packBytes() / longTerm.k();
  }

  private double uploadDataShards() {
    return Math.min(uploadScheme.k(), Math.ceil(objectBytes / SHORT_SHARD_BYTES));
  }

  /** Returns the cost of writing one object. */
  public Load upload() {
    return isWrittenOnce()
        ? Load.requests(objectBytes / packBytes() * longTerm.n(), shardBytes())
        : Load.requests(uploadDataShards() + uploadScheme.m(), objectBytes / uploadDataShards());
  }

  /** Returns the cost of reading one object from its packs, without any cache. */
  public Load download() {
    return new Load(1 + objectBytes / shardBytes(), objectBytes, 0);
  }

  /**
   * Returns the cost of moving one object from its own stripe into a pack.
   *
   * <p>The blobs of a pack were uploaded one after the other, so their shards are neighbours on
   * each drive. Between them lie parity shards and the objects of other partitions. A drive reads
   * through a short gap, and seeks over a long gap.
   *
   * @param partitionCount the partitions of the index over which uploads are spread evenly; each
   *     fills packs of its own
   * @param nodeCount the storage nodes, 1 for a single server
   */
  public Load reencoding(int driveCount, double partitionCount, int nodeCount) {
    if (isWrittenOnce()) {
      return Load.NONE;
    }
    double confirming = confirmingShards(uploadScheme, uploadDataShards(), nodeCount);
    return blobReads(uploadDataShards(), driveCount, partitionCount)
        .plus(confirming == 0 ? Load.NONE : blobReads(confirming, driveCount, partitionCount))
        .plus(packWrite(nodeCount))
        .times(objectBytes / packBytes())
        .plus(Load.rows(REENCODING_ROWS));
  }

  /** Returns the cost of reading so many shards of each blob of one pack. */
  private Load blobReads(double shardsPerBlob, int driveCount, double partitionCount) {
    double shards = packBytes() / objectBytes * shardsPerBlob;
    double shardBytes = objectBytes / uploadDataShards();
    double drives = driveCount * (1 - Math.pow(1 - 1.0 / driveCount, shards));
    double other = 1 - shardsPerBlob * shardBytes / upload().bytes() / partitionCount;
    double longestGap = Math.floor(ReadAhead.MAX_GAP_BYTES / shardBytes);
    double longGaps = Math.pow(other, longestGap + 1);
    double readPerGap =
        other * (1 - Math.pow(other, longestGap)) / (1 - other) - longestGap * longGaps;
    double gaps = shards - drives;
    readPerGap *= shards / (shards + drives);
    return new Load(drives + gaps * longGaps, (shards + gaps * readPerGap) * shardBytes, 0);
  }

  /**
   * Returns the parity shards that a cluster reads to confirm the data of a stripe: as many as one
   * node holds. The data shards are still in the page cache then.
   */
  private static double confirmingShards(Scheme scheme, double dataShards, int nodeCount) {
    return nodeCount == 1
        ? 0
        : Math.min(Math.min(scheme.m(), dataShards), Math.ceilDiv(scheme.n(), nodeCount));
  }

  /**
   * Returns the bytes that the writer of packs exchanges with other nodes for each byte of a blob:
   * it reads the blob, and writes it with parity. The verification sends only signatures.
   */
  public double packedTraffic() {
    return 1 + (double) longTerm.n() / longTerm.k();
  }

  /** Returns the cost of erasing so many objects, or the stripes that they had before a move. */
  public Load garbageCollection(double objects, int driveCount) {
    double fsyncs = Math.min(driveCount, ERASED_AT_ONCE * longTerm.n());
    return new Load(objects / ERASED_AT_ONCE * fsyncs, 0, objects * ERASURE_ROWS);
  }

  /**
   * Returns the cost of copying so many bytes of blobs out of their packs into new ones. To confirm
   * them, a cluster also reads the rest of the old packs and some of their parity.
   *
   * @param deletedBytes the other blobs of those packs
   */
  public Load packCompaction(double copiedBytes, double deletedBytes, int nodeCount) {
    double oldPacks =
        nodeCount == 1 || copiedBytes == 0 ? 0 : (copiedBytes + deletedBytes) / packBytes();
    double shards = longTerm.k() + confirmingShards(longTerm, longTerm.k(), nodeCount);
    return download()
        .times(copiedBytes / objectBytes)
        .plus(Load.requests(oldPacks * shards, shardBytes()))
        .plus(packWrite(nodeCount).times(copiedBytes / packBytes()));
  }

  /**
   * A new pack is written and read back. A single server reads its data, and a cluster its table
   * and all shards with their labels.
   */
  private Load packWrite(int nodeCount) {
    return nodeCount == 1
        ? Load.requests(longTerm.n() + longTerm.k(), shardBytes())
        : Load.requests(2.0 * longTerm.n(), shardBytes())
            .plus(Load.requests(longTerm.n() + 1, LABEL_BYTES));
  }

  /**
   * Returns the cost of a scrub, which reads each shard once, and reads whole stripes again to
   * compare their parity.
   *
   * @param newPacks the packs that were written since the last pass, all of which are compared
   */
  public Load scrub(double packs, double newPacks) {
    double compared = newPacks + (packs - newPacks) / ScrubConfig.PARITY_PARTS;
    return Load.requests((packs + compared) * longTerm.n(), shardBytes())
        .plus(Load.requests(compared, LABEL_BYTES));
  }

  /** Returns the cost of comparing so many stripes of the ledger with the lists of the disks. */
  public static Load consistencyCheck(double stripes, double shards) {
    return Load.requests(shards / LISTED_AT_ONCE, LISTED_AT_ONCE * LISTED_BYTES)
        .plus(Load.rows(stripes));
  }

  /** Returns the cost of examining objects for lifecycle rules. */
  public Load lifecycle(double objects) {
    return Load.rows(objects);
  }

  /**
   * Returns the cost of repairing one shard of a pack: k shards are read and the new one is
   * written. Three small reads fetch the label and the checksums that verify the result.
   */
  public Load repair() {
    return Load.requests(longTerm.k() + 1, shardBytes()).plus(Load.requests(3, LABEL_BYTES));
  }
}
