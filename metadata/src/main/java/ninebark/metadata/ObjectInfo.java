package ninebark.metadata;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Metadata of one stored object.
 *
 * @param partCount 0 for an object stored by one PUT
 * @param annotationCount number of annotations
 * @param restore the newest restore of an archived version, which may have ended
 * @param accessHistory for a version of INTELLIGENT_TIERING, if accesses were recorded
 * @param grants the access control list; empty if only the owner has access
 * @param headers system headers and user metadata, unchanged
 */
public record ObjectInfo(
    ObjectKey key,
    VersionId version,
    ETag etag,
    long length,
    Instant lastModified,
    String storageClass,
    AccountId owner,
    int partCount,
    List<Header> headers,
    List<Checksum> checksums,
    List<Tag> tags,
    List<Grant> grants,
    ObjectLock lock,
    int annotationCount,
    Optional<Restore> restore,
    Optional<AccessHistory> accessHistory) {
  public ObjectInfo {
    headers = List.copyOf(headers);
    checksums = List.copyOf(checksums);
    tags = List.copyOf(tags);
    grants = List.copyOf(grants);
  }

  /**
   * Returns the class that decides how the data is stored: that of the access tier, if there is
   * one.
   */
  public String encodingClass() {
    return accessHistory.map(history -> history.tier().equivalentClass()).orElse(storageClass);
  }
}
