package ninebark.metadata;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** A page of a listing in the order of UTF-8 bytes; keys and common prefixes count alike. */
public record Listing(List<Entry> entries, Optional<String> resumeAfter, long rowsRead) {
  public Listing {
    entries = List.copyOf(entries);
  }

  /**
   * Returns true if more entries follow; the next query passes {@link #resumeAfter} as {@code
   * after}.
   */
  public boolean truncated() {
    return resumeAfter.isPresent();
  }

  /** Returns the page with more entries behind its last one. */
  public Listing continued() {
    var last = entries.getLast().key();
    return new Listing(entries, Optional.of(last), rowsRead);
  }

  public sealed interface Entry {
    /** Returns the key or the common prefix, by which the entries are ordered. */
    String key();

    /** A current object. */
    record Key(
        String key,
        ETag etag,
        long length,
        Instant lastModified,
        String storageClass,
        AccountId owner,
        List<Checksum> checksums)
        implements Entry {}

    /** All keys with this prefix, which ends in the delimiter. */
    record CommonPrefix(String prefix) implements Entry {
      @Override
      public String key() {
        return prefix;
      }
    }
  }
}
