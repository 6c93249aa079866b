package ninebark.lifecycle.backup;

import java.io.IOException;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import ninebark.lifecycle.archive.CatalogEntry.Item;
import ninebark.metadata.BucketId;
import ninebark.metadata.Content;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.Query;
import ninebark.metadata.ReplayedWrites;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionListing;
import ninebark.metadata.VersionSelector;
import ninebark.storagenode.StoredForm;

/**
 * Finds the version that {@code recover index} made of the same upload as a version in an archive.
 * It has another id and date, but the same stripes; see {@link ReplayedWrites}. Threads: one.
 */
final class ReplayedTwins {
  private static final int PAGE = 100;

  private final Index index;
  private final BucketId bucket;
  private final ReplayedWrites replayed;

  /**
   * The archive's earlier versions of the current key. A copy shares the stripes of such a version,
   * but is no twin of it.
   */
  private final Set<VersionId> originals = new HashSet<>();

  private String key = "";

  ReplayedTwins(Index index, BucketId bucket, ReplayedWrites replayed) {
    this.index = index;
    this.bucket = bucket;
    this.replayed = replayed;
  }

  /** Notes the next version of the archive. */
  void note(ObjectInfo saved) {
    if (!saved.key().value().equals(key)) {
      key = saved.key().value();
      originals.clear();
    }
    if (!replayed.periods().isEmpty() && !saved.version().equals(VersionId.NULL)) {
      originals.add(saved.version());
    }
  }

  /** Returns the twin of the version that was noted last. */
  Optional<ObjectInfo> find(Item.Version saved) throws IOException {
    var form = saved.blobs().stream().findFirst().flatMap(blob -> blob.stripe());
    if (replayed.periods().isEmpty() || form.isEmpty()) {
      return Optional.empty();
    }
    var info = saved.info();
    Optional<VersionListing.Position> after = Optional.empty();
    do {
      var page = index.query(new Query.ListVersions(bucket, key, "", after, PAGE));
      for (var entry : page.entries()) {
        if (entry instanceof VersionListing.Entry.DeleteMarker marker
            && !marker.key().equals(key)) {
          return Optional.empty();
        }
        if (entry instanceof VersionListing.Entry.Version here) {
          if (!here.key().equals(key) || replayed.areAllAfter(here.lastModified())) {
            return Optional.empty();
          }
          if (replayed.include(here.lastModified())
              && here.etag().equals(info.etag())
              && !originals.contains(here.id())) {
            var selector = new VersionSelector.Exactly(here.id());
            var twin =
                index
                    .query(new Query.ReadObject(bucket, info.key(), selector))
                    .hit()
                    .filter(object -> beginsWith(object.content(), form.get()));
            if (twin.isPresent()) {
              return twin.map(Query.StoredObject::info);
            }
          }
        }
      }
      after = page.resumeAfter();
    } while (after.isPresent());
    return Optional.empty();
  }

  private static boolean beginsWith(Content content, StoredForm form) {
    return content instanceof Content.Striped(var extents)
        && StoredForm.of(extents.getFirst()).equals(form);
  }
}
