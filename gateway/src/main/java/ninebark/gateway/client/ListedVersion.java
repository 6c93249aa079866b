package ninebark.gateway.client;

import java.time.Instant;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query.VersionName;
import ninebark.metadata.VersionId;

/**
 * A version of an object or a delete marker, as a listing describes it.
 *
 * @param id {@link #NO_ID} if the bucket had no versioning when it was written
 * @param etag without quotes; empty for a delete marker
 * @param storageClass empty for a delete marker
 */
public record ListedVersion(
    String key,
    String id,
    boolean isMarker,
    String etag,
    long bytes,
    Instant lastModified,
    String storageClass) {
  public static final String NO_ID = "null";

  /** Returns the version as a listing of this store describes it. */
  public static ListedVersion of(ObjectInfo object) {
    return new ListedVersion(
        object.key().value(),
        object.version().text(),
        false,
        object.etag().value(),
        object.length(),
        object.lastModified(),
        object.storageClass());
  }

  /** Returns the name of the version in the index. Only a version of this store has one. */
  public VersionName name() {
    return new VersionName(new ObjectKey(key), VersionId.parse(id).orElseThrow());
  }

  /** Returns true if it was uploaded in parts, so that its ETag is no MD5 of its bytes. */
  public boolean hasParts() {
    return etag.contains("-");
  }

  /** Returns true if both stores list the same version. Some know its time in whole seconds. */
  public boolean isSame(ListedVersion other) {
    return id.equals(other.id)
        && isMarker == other.isMarker
        && etag.equals(other.etag)
        && bytes == other.bytes
        && (lastModified.equals(other.lastModified)
            || (lastModified.getEpochSecond() == other.lastModified.getEpochSecond()
                && (lastModified.getNano() == 0 || other.lastModified.getNano() == 0)));
  }

  @Override
  public String toString() {
    return id.equals(NO_ID) ? key : key + " (version " + id + ")";
  }
}
