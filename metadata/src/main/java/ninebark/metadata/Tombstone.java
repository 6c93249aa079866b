package ninebark.metadata;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The record of a removed version that another site may have. Without it, a comparison of two sites
 * could not distinguish a version that was deleted here from one that was lost here.
 *
 * @param lastModified of the version; versions without an id differ only in that
 */
public record Tombstone(
    ObjectKey key, VersionId id, Instant lastModified, Instant removed, Cause cause) {
  public enum Cause {
    /** A lifecycle rule, which each site applies for itself. */
    EXPIRY,
    DELETION,
    /** A request that had the right to bypass a governance retention. */
    BYPASS
  }

  public Query.VersionName name() {
    return new Query.VersionName(key, id);
  }

  public boolean isExpired() {
    return cause == Cause.EXPIRY;
  }

  /** A target that is restored from an older state keeps the versions that were deleted before. */
  public static final Duration KEPT_FOR = Duration.ofDays(90);

  /** The place of a tombstone among those of all buckets. */
  public record Position(BucketId bucket, ObjectKey key, VersionId id) {}

  /** A page of tombstones, by key and id. */
  public record Page(List<Tombstone> tombstones, Optional<VersionListing.Position> resumeAfter) {
    public Page {
      tombstones = List.copyOf(tombstones);
    }

    /** Returns the page with more tombstones behind its last one. */
    public Page continued() {
      var last = tombstones.getLast();
      return new Page(
          tombstones,
          Optional.of(new VersionListing.Position(last.key.value(), Optional.of(last.id))));
    }
  }
}
