package ninebark.storagenode;

import ninebark.erasure.Scheme;

/**
 * Metadata stored with a shard: identifies it, describes the encoding of its stripe, and names the
 * object that owns the data.
 *
 * @param stripeLength the number of encoded bytes of the whole stripe
 * @param shardBytes the length of this shard
 * @param objectLength the object's bytes in the stripe, before compression and encryption
 * @param encryptedAs the stripe's id when it was encrypted
 */
public record ShardLabel(
    ShardKey key,
    Scheme scheme,
    int stripeLength,
    int shardBytes,
    StripeOwner owner,
    int objectLength,
    StripeId encryptedAs) {
  public ShardLabel {
    int plainLength = EncryptedLength.plain(stripeLength);
    if (plainLength < 1 || shardBytes < 1 || objectLength < plainLength) {
      throw new IllegalArgumentException(
          "shard: found impossible lengths, stripe %s, shard %s, object data %s"
              .formatted(stripeLength, shardBytes, objectLength));
    }
  }

  /** Creates the label of a shard whose stripe is not compressed and was never moved. */
  public ShardLabel(
      ShardKey key, Scheme scheme, int stripeLength, int shardBytes, StripeOwner owner) {
    this(
        key,
        scheme,
        stripeLength,
        shardBytes,
        owner,
        EncryptedLength.plain(stripeLength),
        key.stripe());
  }

  /** Returns how many data shards the stripe stores. The others are all zero. */
  public int storedDataCount() {
    return Math.ceilDiv(stripeLength, shardBytes);
  }

  /** Returns true if the stripe has a shard at this position. */
  public boolean stores(int shard) {
    return shard < storedDataCount() || shard >= scheme.k();
  }

  public boolean isCompressed() {
    return EncryptedLength.plain(stripeLength) < objectLength;
  }

  public ShardLabel withKey(ShardKey newKey) {
    return new ShardLabel(
        newKey, scheme, stripeLength, shardBytes, owner, objectLength, encryptedAs);
  }

  /** Returns the extent by which the index refers to the stripe. */
  public Extent extent() {
    var original = new Extent(encryptedAs, key.group(), objectLength, shardBytes);
    var stored =
        isCompressed() ? original.compressedTo(EncryptedLength.plain(stripeLength)) : original;
    return stored.withStripe(key.group(), key.stripe());
  }
}
