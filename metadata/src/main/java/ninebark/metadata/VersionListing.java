package ninebark.metadata;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** A page of all versions, by key and then newest first; common prefixes count as one entry. */
public record VersionListing(List<Entry> entries, Optional<Position> resumeAfter) {
  public VersionListing {
    entries = List.copyOf(entries);
  }

  /** Returns the page with more entries behind those of its last key. */
  public VersionListing continued() {
    var last = entries.getLast().key();
    return new VersionListing(entries, Optional.of(new Position(last, Optional.empty())));
  }

  /**
   * Position after this version of the key; without a version, after the whole key or common
   * prefix.
   */
  public record Position(String key, Optional<VersionId> version) {}

  public sealed interface Entry {
    /** Returns the key or the common prefix, by which the entries are ordered. */
    String key();

    record Version(
        String key,
        VersionId id,
        boolean latest,
        ETag etag,
        long length,
        Instant lastModified,
        String storageClass,
        AccountId owner,
        List<Checksum> checksums)
        implements Entry {}

    record DeleteMarker(
        String key, VersionId id, boolean latest, Instant lastModified, AccountId owner)
        implements Entry {}

    record CommonPrefix(String prefix) implements Entry {
      @Override
      public String key() {
        return prefix;
      }
    }
  }
}
