package ninebark.metadata;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A version with all its metadata.
 *
 * @param object empty for a delete marker
 */
public record VersionState(
    ObjectKey key, VersionId id, Instant lastModified, Optional<ObjectInfo> object) {
  /** Returns the version that a lookup has found. */
  public static Optional<VersionState> of(ObjectKey key, Query.Lookup<ObjectInfo> found) {
    return switch (found) {
      case Query.Lookup.Hit<ObjectInfo>(var info) -> Optional.of(of(info));
      case Query.Lookup.DeleteMarker<ObjectInfo>(var id, var lastModified) ->
          Optional.of(new VersionState(key, id, lastModified, Optional.empty()));
      case Query.Lookup.NoSuchKey<ObjectInfo> _, Query.Lookup.NoSuchVersion<ObjectInfo> _ ->
          Optional.empty();
    };
  }

  public static VersionState of(ObjectInfo info) {
    return new VersionState(info.key(), info.version(), info.lastModified(), Optional.of(info));
  }

  public Query.VersionName name() {
    return new Query.VersionName(key, id);
  }

  /** A page of versions, by key and then newest first. */
  public record Page(List<VersionState> versions, Optional<VersionListing.Position> resumeAfter) {
    public Page {
      versions = List.copyOf(versions);
    }

    /** Returns the page with more versions behind those of its last key. */
    public Page continued() {
      var last = versions.getLast().key.value();
      return new Page(versions, Optional.of(new VersionListing.Position(last, Optional.empty())));
    }
  }
}
