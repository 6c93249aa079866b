package ninebark.metadata;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import ninebark.storagenode.record.Since;

/** One version with the properties that lifecycle rules evaluate. */
public record LifecycleCandidate(
    ObjectKey key, VersionId version, Instant created, Status status, Kind kind) {
  /** Status of the version among those of its key. */
  public sealed interface Status {
    /**
     * The newest version.
     *
     * @param isOnlyVersion true if the key has no other version
     */
    record Current(boolean isOnlyVersion) implements Status {}

    /**
     * An older version.
     *
     * @param noncurrentSince creation time of the next newer version that still exists
     * @param newerObjectCount number of newer noncurrent versions, without delete markers
     * @param markerRunEnds the numbers of those objects down to this version that a rule may keep,
     *     and that lie directly below a long run of delete markers. With them, the state machine
     *     counts the newer objects again without stepping over the markers
     */
    record Noncurrent(
        Instant noncurrentSince, int newerObjectCount, @Since(4) List<Long> markerRunEnds)
        implements Status {
      /** The most noncurrent versions that a rule can keep by their number, as in S3. */
      public static final int MAX_KEPT = 100;

      /** A version above which there are few delete markers. */
      public Noncurrent(Instant noncurrentSince, int newerObjectCount) {
        this(noncurrentSince, newerObjectCount, List.of());
      }
    }
  }

  /** An object or a delete marker. */
  public sealed interface Kind {
    /**
     * @param accessHistory for a version of INTELLIGENT_TIERING, if accesses were recorded
     */
    record Stored(
        ETag etag,
        long length,
        List<Tag> tags,
        ObjectLock lock,
        String storageClass,
        Optional<AccessHistory> accessHistory)
        implements Kind {
      public Stored {
        tags = List.copyOf(tags);
      }

      /**
       * Returns the class that decides how the data is stored: that of the access tier, if there is
       * one.
       */
      public String encodingClass() {
        return accessHistory.map(history -> history.tier().equivalentClass()).orElse(storageClass);
      }

      /** A version without an access history. */
      public Stored(ETag etag, long length, List<Tag> tags, ObjectLock lock, String storageClass) {
        this(etag, length, tags, lock, storageClass, Optional.empty());
      }
    }

    record DeleteMarker() implements Kind {}
  }

  public Query.VersionName name() {
    return new Query.VersionName(key, version);
  }
}
