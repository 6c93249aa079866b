package ninebark.storagenode;

import java.util.List;
import java.util.Optional;

/**
 * A reference from an object to a part of its data: one stripe, or a blob of a pack on the disks or
 * at a provider. Code that treats these differently switches over {@link #location}, so that the
 * compiler finds a case that was forgotten. The components {@code inPack} and {@code remote} exist
 * only because they are the stored format.
 *
 * <p>Data shard i holds the bytes {@code [i*shardBytes, (i+1)*shardBytes)} of the stored stripe.
 * Data shards that begin at or after {@code storedLength} would be all zero, so they are implied
 * and not stored. The last stored data shard is padded with zeros.
 *
 * @param length the object's bytes in this stripe, at least 1
 * @param shardBytes the length of each shard
 * @param compressedLength the stripe's length after compression; empty if it is not compressed
 * @param encryptedAs the stripe's id when it was encrypted; empty if that is its present one
 * @param inPack present if the stripe is a pack, of which this extent is a blob, and which is on
 *     the disks
 * @param remote present if the stripe is a pack at a provider; then it has neither group nor shards
 */
public record Extent(
    StripeId stripe,
    GroupId group,
    int length,
    int shardBytes,
    Optional<Integer> compressedLength,
    Optional<StripeId> encryptedAs,
    Optional<InPack> inPack,
    Optional<Remote> remote) {
  /** The place of an extent's bytes. */
  public sealed interface Location {}

  /** The bytes are a stripe of their own on the disks, as an upload or a transition wrote it. */
  public record OwnStripe() implements Location {}

  /**
   * The place of a blob in a pack of a remote tier.
   *
   * @param sha256 of the stored bytes, so that they are verified without their key
   */
  public record Remote(String tier, int offset, String sha256) implements Location {}

  /**
   * The place of a blob in its pack on the disks.
   *
   * @param offset the blob's first byte
   * @param blobBytes the stored length of all blobs, which the pack's table follows
   * @param packBytes the pack's length with its table
   */
  public record InPack(int offset, int blobBytes, int packBytes) implements Location {
    public InPack {
      if (offset < 0
          || offset > blobBytes
          || blobBytes > packBytes
          || EncryptedLength.plain(packBytes) < 1) {
        throw new IllegalArgumentException(
            "pack: found offset %s in %s of %s bytes".formatted(offset, blobBytes, packBytes));
      }
    }
  }

  private static final Location OWN_STRIPE = new OwnStripe();

  public Extent {
    if (length < 1 || shardBytes < 1) {
      throw new IllegalArgumentException(
          "extent: found length " + length + ", shard length " + shardBytes);
    }
    if (compressedLength.filter(stored -> stored < 1 || stored >= length).isPresent()) {
      throw new IllegalArgumentException(
          length + " bytes cannot be compressed to " + compressedLength.get());
    }
  }

  /** Creates an extent that is not compressed. */
  public Extent(StripeId stripe, GroupId group, int length, int shardBytes) {
    this(
        stripe,
        group,
        length,
        shardBytes,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  /** Returns the extent of stored bytes at a provider. */
  public static Extent remote(StoredForm form, StripeId pack, Remote place) {
    return new Extent(
        pack,
        GroupId.NONE,
        form.length(),
        form.storedLength(),
        Optional.of(form.plainLength()).filter(plain -> plain < form.length()),
        Optional.of(form.encryptionId()),
        Optional.empty(),
        Optional.of(place));
  }

  /** Returns the same data with its compressed length. */
  public Extent compressedTo(int stored) {
    return new Extent(
        stripe, group, length, shardBytes, Optional.of(stored), encryptedAs, inPack, remote);
  }

  /** Returns the same encrypted data as another stripe. */
  public Extent withStripe(GroupId newGroup, StripeId newStripe) {
    return new Extent(
        newStripe,
        newGroup,
        length,
        shardBytes,
        compressedLength,
        Optional.of(encryptionId()).filter(id -> !id.equals(newStripe)),
        inPack,
        remote);
  }

  /** Returns the same encrypted data as a blob of a pack. */
  public Extent packedInto(Extent pack, int offset, int blobBytes) {
    return new Extent(
        pack.stripe,
        pack.group,
        length,
        pack.shardBytes,
        compressedLength,
        Optional.of(encryptionId()),
        Optional.of(new InPack(offset, blobBytes, pack.storedLength())),
        Optional.empty());
  }

  /** Returns the object's bytes in these extents. */
  public static long length(List<Extent> extents) {
    return extents.stream().mapToLong(Extent::length).sum();
  }

  public Location location() {
    if (inPack.isPresent()) {
      return inPack.get();
    }
    return remote.isPresent() ? remote.get() : OWN_STRIPE;
  }

  /**
   * Returns the location of an extent that is known to be in a remote tier.
   *
   * @throws IllegalStateException if it is on the disks
   */
  public Remote requireRemote() {
    return remote.orElseThrow(
        () -> new IllegalStateException("stripe " + stripe + ": is not in a remote tier"));
  }

  public boolean isIn(String tier) {
    return remote.filter(place -> place.tier.equals(tier)).isPresent();
  }

  /** Returns the position of the stored bytes in their stripe. */
  public int offset() {
    return switch (location()) {
      case OwnStripe _ -> 0;
      case InPack blob -> blob.offset;
      case Remote blob -> blob.offset;
    };
  }

  /** Returns the extent of the whole stripe, which is equal for all blobs of a pack. */
  public Extent wholeStripe() {
    return switch (location()) {
      case OwnStripe _, Remote _ -> this;
      case InPack blob ->
          new Extent(stripe, group, EncryptedLength.plain(blob.packBytes), shardBytes);
    };
  }

  /** Returns the id from which the stripe's key is derived. */
  public StripeId encryptionId() {
    return encryptedAs.orElse(stripe);
  }

  /**
   * Returns true if the bytes are still where their upload wrote them, in a stripe of their own or
   * in a pack. The id of such a pack comes from the same writer as the ids of its blobs.
   */
  public boolean isAsUploaded() {
    return switch (location()) {
      case OwnStripe _ -> encryptionId().equals(stripe);
      case InPack _ -> encryptionId().hasSameWriter(stripe);
      case Remote _ -> false;
    };
  }

  public boolean isCompressed() {
    return compressedLength.isPresent();
  }

  /** Returns the number of bytes after compression and before encryption. */
  public int plainLength() {
    return compressedLength.orElse(length);
  }

  /** Returns the number of encoded bytes: compressed and encrypted. */
  public int storedLength() {
    return EncryptedLength.of(plainLength());
  }

  /** Returns the number of data shards on disks. */
  public int storedDataShardCount() {
    return Math.ceilDiv(wholeStripe().storedLength(), shardBytes);
  }
}
