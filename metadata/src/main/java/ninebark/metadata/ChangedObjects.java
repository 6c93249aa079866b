package ninebark.metadata;

import java.util.List;
import java.util.Optional;

/**
 * A page of the keys whose object differs from that at a moment of the past, in their order.
 *
 * @param resumeAfter present if more keys may follow, also behind an empty page
 */
public record ChangedObjects(List<Entry> entries, Optional<VersionListing.Position> resumeAfter) {
  public ChangedObjects {
    entries = List.copyOf(entries);
  }

  /**
   * One key. At least one of the two versions is present.
   *
   * @param then the version that was current at the moment; empty if there was no object
   * @param now the current version; empty if the object is deleted
   */
  public record Entry(ObjectKey key, Optional<ObjectInfo> then, Optional<ObjectInfo> now) {}

  /** Returns the page with more entries behind its last one. */
  public ChangedObjects continued() {
    var last = new VersionListing.Position(entries.getLast().key().value(), Optional.empty());
    return new ChangedObjects(entries, Optional.of(last));
  }
}
