package ninebark.storagenode;

import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import ninebark.erasure.Scheme;

/**
 * Writes, reads and erases object data as stripes across many disks.
 *
 * <p>Threads: safe for any number; calls block (made for virtual threads).
 */
public interface Stripes {
  /** Returns true if most requests to the drives have been slow for some seconds. */
  default boolean isCongested() {
    return false;
  }

  /**
   * Returns true if the disks are overloaded, and earlier uploads of the current client have long
   * waited to begin. A further upload should then be refused, because a longer queue would only
   * outlast the clients' timeouts.
   */
  default boolean isOverloaded() {
    return false;
  }

  /**
   * Opens a writer for the data of one object or part. The data is split into stripes, which are
   * encoded and written to placement groups of that kind. {@code owner.offset} is the offset of the
   * first byte.
   */
  StripeWriter write(StripeOwner owner, StripeKind kind) throws IOException;

  /**
   * Opens a writer for an upload. If the upload is longer than a stripe, the writer fills packs of
   * the long-term kind, which need no re-encoding. It writes stripes of the first kind for a short
   * upload, and whenever it has no memory for a pack or the disks could not take all its shards.
   *
   * @param length empty if it is unknown until the upload ends
   */
  default StripeWriter write(
      StripeOwner owner, StripeKind kind, StripeKind longTermKind, OptionalLong length)
      throws IOException {
    return write(owner, kind);
  }

  /** Opens a writer for any disks, without compression. */
  default StripeWriter write(StripeOwner owner, Scheme scheme) throws IOException {
    return write(owner, StripeKind.of(scheme));
  }

  /** Opens a reader for {@code length} bytes from {@code offset} of the concatenated extents. */
  StripeReader read(List<Extent> extents, long offset, long length) throws IOException;

  /**
   * Returns true if rewriting these stripes with this compression would leave their compression as
   * it is. Reads the first bytes of uncompressed stripes to test whether they are compressible.
   */
  boolean matchCompression(List<Extent> extents, Optional<Compression> compression)
      throws IOException;

  /**
   * Returns true if {@link StripeWriter#copy} can store these stripes as stripes of this kind, with
   * the compression that it asks for. Stripes that need the key of a client keep theirs.
   */
  boolean canCopy(List<Extent> extents, StripeKind kind) throws IOException;

  /** Returns the CRC32C of a stripe as it is stored: compressed and encrypted. */
  long storedCrc32c(Extent extent) throws IOException;

  /** Returns the bytes of an extent as they are stored: compressed and encrypted. */
  byte[] storedBytes(Extent extent) throws IOException;

  /** Returns the packs on the same disks. */
  Packs packs();

  /** Returns the same stripes for data that is encrypted with other keys. */
  Stripes with(DataCipher cipher);

  /**
   * Erases the shards of these stripes, and the whole pack of a blob. Skips offline disks;
   * scrubbing finds the shards left there. Skips remote extents, whose packs are pruned by their
   * tier.
   */
  void erase(Collection<Extent> extents) throws IOException;
}
