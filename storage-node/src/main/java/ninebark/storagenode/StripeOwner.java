package ninebark.storagenode;

/**
 * Identifies the object data in a stripe. Written into every shard's header, so that a lost index
 * can be recovered from the shards.
 *
 * @param bucket the bucket's id
 * @param key the object's key; encrypted in shards, as the recovery record is
 * @param content an id shared by all stripes of one object, or of all parts of one upload
 * @param offset the stripe's offset in that content, in bytes. A part begins at its number times
 *     2^40, because its offset in the completed object is not known when it is written
 * @param recoveryRecord metadata of the object or part, on its last stripe only
 */
public record StripeOwner(
    long bucket, String key, long content, long offset, RecoveryRecord recoveryRecord) {
  /** No bucket has this id. */
  private static final long PACK_BUCKET = -1;

  /** The bucket id in the shards of index snapshots, which no bucket has either. */
  public static final long SNAPSHOT_BUCKET = 0;

  /** The content id of a pack that an upload has filled. Other packs have 0. */
  private static final long UPLOADED_PACK = 1;

  /** The offsets of two parts differ by this power of two, which exceeds the largest part. */
  public static final int PART_SHIFT = 40;

  /** Returns the offset at which the stripes of a part of a multipart upload begin. */
  public static long offsetOfPart(int number) {
    return (long) number << PART_SHIFT;
  }

  /** Returns the owner of a pack. The table at {@code tableOffset} names the blobs' owners. */
  public static StripeOwner ofPack(int tableOffset) {
    return new StripeOwner(PACK_BUCKET, "", 0, tableOffset);
  }

  /** Returns the owner of a pack that an upload has filled. */
  public static StripeOwner ofUploadedPack(int tableOffset) {
    return new StripeOwner(PACK_BUCKET, "", UPLOADED_PACK, tableOffset);
  }

  public boolean isSnapshot() {
    return bucket == SNAPSHOT_BUCKET;
  }

  public boolean isPack() {
    return bucket == PACK_BUCKET;
  }

  /** Returns true for a pack that holds copies of other stripes, and so replaces them. */
  public boolean isPackOfCopies() {
    return isPack() && content != UPLOADED_PACK;
  }

  /** Creates the owner of any stripe but the last. */
  public StripeOwner(long bucket, String key, long content, long offset) {
    this(bucket, key, content, offset, RecoveryRecord.NONE);
  }
}
