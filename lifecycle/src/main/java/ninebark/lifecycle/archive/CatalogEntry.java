package ninebark.lifecycle.archive;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import ninebark.metadata.AnnotationInfo;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.PartInfo;
import ninebark.metadata.VersionId;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Extent;
import ninebark.storagenode.StoredForm;
import ninebark.storagenode.record.Since;
import ninebark.storagenode.stripe.StripeDecoder;

/**
 * A record of the catalog. The versions of a key come oldest first, each followed by its parts and
 * annotations.
 */
public record CatalogEntry(CatalogKey key, Item item) {
  /**
   * Stored bytes of an object, part or annotation.
   *
   * @param stripe empty for a short body, which the index stores
   */
  public record Blob(PackRange range, Optional<StoredForm> stripe) {
    /** Returns the extent of a stripe in the archive of a tier. */
    public Extent in(String tier) {
      return Extent.remote(
          stripe.orElseThrow(),
          range.pack(),
          new Extent.Remote(tier, range.offset(), range.sha256()));
    }

    /** Returns the object's bytes. */
    public byte[] decode(DataCipher cipher, byte[] stored) throws IOException {
      return stripe.isPresent()
          ? StripeDecoder.decode(cipher, stripe.get(), stored)
          : cipher.decrypt(stored);
    }
  }

  /** The content of an entry. */
  public sealed interface Item {
    default List<Blob> blobs() {
      return List.of();
    }

    /** Returns the version whose first entry this is. */
    default Optional<VersionId> beginningOf() {
      return switch (this) {
        case Version(var info, _) -> Optional.of(info.version());
        case Marker(var id, _) -> Optional.of(id);
        case Unreadable(var id) -> Optional.of(id);
        case Part _, Annotation _, Removed _, Piece _ -> Optional.empty();
      };
    }

    /** An object. If it has parts, they have the blobs. */
    record Version(ObjectInfo info, List<Blob> blobs) implements Item {}

    record Part(VersionId version, PartInfo info, List<Blob> blobs) implements Item {}

    record Annotation(VersionId version, AnnotationInfo info, List<Blob> blobs) implements Item {}

    record Marker(VersionId version, Instant lastModified) implements Item {}

    /** An object whose bytes the store could not read. */
    record Unreadable(VersionId version) implements Item {}

    /** The key has no versions any more. */
    record Removed() implements Item {}

    /** Some extents of a large version that is still being uploaded; see {@link LargeUploads}. */
    @Since(2)
    record Piece(List<Blob> blobs) implements Item {}
  }
}
