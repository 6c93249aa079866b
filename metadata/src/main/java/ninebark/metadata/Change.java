package ninebark.metadata;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A change of an object in a bucket with a change feed. The index writes it together with the
 * change, so each exists if and only if the other does.
 *
 * @param sequence number in the bucket's feed, without gaps. It is greater than that of all earlier
 *     changes of the same key, also if the key has changed its partition
 * @param version the changed or removed version; {@link VersionId#NULL} without versioning
 * @param etag empty for removals
 * @param length 0 for removals
 * @param requester empty for changes by the store itself
 * @param detail empty for the kinds that need none
 */
public record Change(
    long sequence,
    Kind kind,
    ObjectKey key,
    VersionId version,
    Optional<ETag> etag,
    long length,
    Instant time,
    Optional<Requester> requester,
    Optional<Detail> detail) {
  public Change withSequence(long number) {
    return new Change(number, kind, key, version, etag, length, time, requester, detail);
  }

  public Change withoutDetail() {
    return new Change(
        sequence, kind, key, version, etag, length, time, requester, Optional.empty());
  }

  /** The kinds of changes, as S3 distinguishes them. */
  public enum Kind {
    PUT,
    POST,
    COPY,
    COMPLETE_UPLOAD,
    DELETE,
    ADD_DELETE_MARKER,
    EXPIRE,
    EXPIRE_BY_DELETE_MARKER,
    PUT_TAGS,
    DELETE_TAGS,
    PUT_ACL,
    PUT_ANNOTATION,
    DELETE_ANNOTATION,
    /** The beginning of a restore of an archived version. */
    RESTORE,
    /** A restored version can be read from now on. */
    FINISH_RESTORE,
    /** A restored version can no longer be read. */
    END_RESTORE,
    /** A lifecycle rule moved a version to another storage class. */
    TRANSITION,
    /** A version of INTELLIGENT_TIERING was moved to an archive tier. */
    ARCHIVE,
    PUT_RETENTION,
    /** A change of a legal hold, for which S3 has no event. */
    PUT_LEGAL_HOLD,
    /** A version was not copied to another store, and will not be. */
    FAIL_REPLICATION
  }

  /** The fields that events have only for some kinds of changes. */
  public sealed interface Detail {
    /** The content type and the user metadata of a new object, which the events of MinIO have. */
    record Described(List<Header> headers) implements Detail {
      public Described {
        headers = List.copyOf(headers);
      }

      /** Selects them from the headers of an object; empty if it has none of them. */
      public static Optional<Detail> of(List<Header> stored) {
        var headers =
            stored.stream()
                .filter(each ->
                    each.name().equals("content-type") || each.name().startsWith("x-amz-meta-"))
                .toList();
        return headers.isEmpty() ? Optional.empty() : Optional.of(new Described(headers));
      }
    }

    /**
     * @param etag empty if it was deleted
     */
    record Annotation(String name, long length, Optional<ETag> etag) implements Detail {}

    /**
     * @param storageClass of the archived version
     */
    record Restored(String storageClass, Instant ready, Instant expires) implements Detail {}

    record Moved(String storageClass) implements Detail {}

    record Archived(AccessTier tier) implements Detail {}

    /**
     * @param mayShorten true if the request had the right to bypass a governance retention
     */
    record Retained(Optional<Retention> retention, boolean mayShorten) implements Detail {}

    /**
     * @param rule id of the replication rule
     * @param target name of the consumer that copies the changes
     */
    record NotReplicated(String rule, String target, Instant written, String reason)
        implements Detail {}
  }
}
