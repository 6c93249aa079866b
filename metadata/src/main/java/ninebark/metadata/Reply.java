package ninebark.metadata;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import ninebark.storagenode.record.Since;

/** Replies to commands. Each command has a sealed type of its own. */
public sealed interface Reply {
  /** A partition cannot execute the command alone; its client continues the work. */
  sealed interface Unfinished extends Reply {}

  /** Reply without a result. */
  record Done() implements Reply {}

  /** The write would exceed the quota of the bucket or of its owner. */
  record QuotaExceeded(Quota.Excess excess)
      implements PutObject, CopyObject, RenameObject, ChangeVersion, CreateUpload, PutPart {}

  /** The key already has the imported version, or a newer one. */
  record OutOfOrder() implements PutObject, CompleteUpload, ImportDeleteMarker {}

  /**
   * The key belongs to another partition, so the command had no effect.
   *
   * @param next the next partition, which may have been split since; empty if the key is before
   *     this partition
   */
  record Moved(Optional<Partition> next) implements Unfinished {}

  /**
   * This partition's copy of a bucket is missing, or older than the sender's. The command had no
   * effect.
   */
  record OutdatedBucket(BucketId bucket) implements Unfinished {}

  /**
   * The settings with which the request was authorized are no longer current, or this partition
   * does not know whether they are. The command had no effect.
   */
  record SettingsChanged() implements Reply {}

  /**
   * The state machine threw an unexpected exception, and the command had no effect. The reply has
   * no cause, because replies are stored, and two builds may fail with different exceptions.
   * Callers of {@link Index} get a {@link CommandFailedException}.
   */
  record Failed() implements Reply {}

  /**
   * The log entry has ended before this command was finished, because of its budget of work, a
   * split or a merge. Its submitter sends it again in a later entry, so callers of {@link Index}
   * never get this reply.
   */
  @Since(4)
  record Deferred() implements Reply {}

  /**
   * @param isFinished true if no row of another partition is left
   */
  record TrimPartition(boolean isFinished) implements Reply {}

  /**
   * @param isFinished false if the limit was reached, so that more replies may be left
   */
  record ForgetCompletedUploads(boolean isFinished) implements Reply {}

  /**
   * @param resumeAfter empty at the end
   */
  record ForgetTombstones(Optional<Tombstone.Position> resumeAfter) implements Reply {}

  /** The source of a rename belongs to another partition than the target. */
  record RenameElsewhere() implements Unfinished {}

  /** The object is being renamed to another partition, which must be finished first. */
  record TransferPending(Transfer transfer) implements Unfinished {}

  sealed interface BeginTransfer extends Reply {
    record Begun() implements BeginTransfer {}

    /** The source has changed since the gateway read it; read it again. */
    record SourceChanged() implements BeginTransfer {}

    record PreconditionFailed(String condition) implements BeginTransfer {}

    record NoSuchKey() implements BeginTransfer {}

    record NoSuchBucket() implements BeginTransfer {}
  }

  record PartitionNumber(long number) implements Reply {}

  /**
   * The write exceeds this partition's share of a quota, and had no effect. Other partitions may
   * have a share that they do not use.
   *
   * @param more what the write adds
   */
  record ShareExceeded(Quota.Holder holder, Query.Count more) implements Unfinished {}

  sealed interface CollectShare extends Reply {
    /**
     * @param use what the partition counts
     * @param limit the share that it keeps
     */
    record Collected(long round, Query.Count use, Query.Count limit) implements CollectShare {}

    record Outdated() implements CollectShare {}
  }

  sealed interface SplitPartition extends Reply {
    record Split(Partition next) implements SplitPartition {}

    record Refused(String reason) implements SplitPartition {}
  }

  sealed interface EndPartition extends Reply {
    /** The partition before it has its keys, or gets them. */
    record Ended() implements EndPartition {}

    record Refused(String reason) implements EndPartition {}
  }

  /**
   * @param isTrimmed false if the partition must be trimmed first, because it still has old rows of
   *     these keys
   */
  record TakePartition(boolean isTrimmed) implements Reply {}

  /**
   * @param isConfirmed false if the wall clocks show another date
   */
  record ConfirmDate(boolean isConfirmed) implements Reply {}

  /**
   * @param isApplied false if the reports were not as expected, so that nothing has changed
   */
  record ChangeReports(boolean isApplied) implements Reply {}

  sealed interface CreateBucket extends Reply {
    record Created(Bucket bucket) implements CreateBucket {}

    record AlreadyExists(Bucket bucket) implements CreateBucket {}

    record TooManyBuckets(int limit) implements CreateBucket {}
  }

  sealed interface DeleteBucket extends Reply {
    record Deleted() implements DeleteBucket {}

    record NotEmpty() implements DeleteBucket {}

    record NoSuchBucket() implements DeleteBucket {}
  }

  /** Reply to every change of a bucket's settings. */
  sealed interface ChangeBucket extends Reply {
    record Changed(Bucket bucket) implements ChangeBucket {}

    record TooManyDocuments(int limit) implements ChangeBucket {}

    /**
     * Object Lock requires versioning: either the bucket has locks and must stay versioned, or it
     * is not versioned and cannot have locks.
     */
    record InvalidBucketState() implements ChangeBucket {}

    record NoSuchBucket() implements ChangeBucket {}
  }

  sealed interface ReplaceDocument extends Reply {
    record Replaced() implements ReplaceDocument {}

    /** The bucket has changed since the gateway read it, or is gone; read it again. */
    record BucketChanged() implements ReplaceDocument {}

    record TooManyDocuments(int limit) implements ReplaceDocument {}
  }

  sealed interface FinishMigration extends Reply {
    /**
     * @param hasMore true if delete markers are left
     */
    record Finished(boolean hasMore) implements FinishMigration {}

    record NoSuchBucket() implements FinishMigration {}
  }

  sealed interface PublishClusterMap extends Reply {
    record Published() implements PublishClusterMap {}

    record StaleEpoch(long current) implements PublishClusterMap {}
  }

  sealed interface ChangeIdentities extends Reply {
    record Changed(long epoch) implements ChangeIdentities {}

    record StaleEpoch(long current) implements ChangeIdentities {}
  }

  sealed interface AcquireLease extends Reply {
    record Acquired() implements AcquireLease {}

    record HeldByAnother(UUID holder) implements AcquireLease {}
  }

  sealed interface MoveStripes extends Reply {
    /**
     * At least one move was applied.
     *
     * @param skipped positions of the moves whose rows no longer had the old extents
     */
    record Moved(List<Integer> skipped) implements MoveStripes {
      public Moved {
        skipped = List.copyOf(skipped);
      }
    }

    /** No row has its old extents any more, or the partition is not trimmed since its split. */
    record ReferenceChanged() implements MoveStripes {}

    /** As {@link PutObject.BelowGcWatermark}, for the new stripe. */
    record BelowGcWatermark() implements MoveStripes {}
  }

  sealed interface PutObject extends Reply {
    /**
     * @param version id for the client; empty if the bucket is not versioned
     */
    record Stored(ETag etag, Instant lastModified, Optional<VersionId> version)
        implements PutObject {}

    /** A lock was requested, but the bucket has no Object Lock. */
    record ObjectLockDisabled() implements PutObject {}

    record PreconditionFailed(String condition) implements PutObject {}

    /** {@code If-Match} on a key that does not exist. */
    record NoSuchKey() implements PutObject {}

    record NoSuchBucket() implements PutObject {}

    /**
     * A stripe is older than the GC watermark, because the write took too long, and may already be
     * erased. Also the reply to a stripe in one of the {@link ClosedGroups}.
     */
    record BelowGcWatermark() implements PutObject {}
  }

  sealed interface DeleteObject extends Reply {
    /**
     * An object or version was deleted permanently.
     *
     * @param version its id, if the request contained one
     * @param wasMarker true if it was a delete marker
     */
    record Deleted(Optional<VersionId> version, boolean wasMarker) implements DeleteObject {}

    /**
     * A delete marker was added.
     *
     * @param version id of the marker
     */
    record MarkerAdded(VersionId version) implements DeleteObject {}

    /** There was nothing to delete; S3 responds as for a deleted object. */
    record NotFound() implements DeleteObject {}

    /** Retention or a legal hold prevents it. */
    record Locked() implements DeleteObject {}

    record PreconditionFailed(String condition) implements DeleteObject {}

    record NoSuchKey() implements DeleteObject {}

    record NoSuchBucket() implements DeleteObject {}
  }

  sealed interface ImportDeleteMarker extends Reply {
    record Added() implements ImportDeleteMarker {}

    record NoSuchBucket() implements ImportDeleteMarker {}
  }

  sealed interface CopyObject extends Reply {
    record Copied(ETag etag, Instant lastModified, Optional<VersionId> version)
        implements CopyObject {}

    /** The source has changed since the gateway read it; read it again. */
    record SourceChanged() implements CopyObject {}

    /** The source belongs to another partition, so its bytes must be copied. */
    record SourceElsewhere() implements CopyObject {}

    record ObjectLockDisabled() implements CopyObject {}

    record PreconditionFailed(String condition) implements CopyObject {}

    record NoSuchKey() implements CopyObject {}

    record NoSuchBucket() implements CopyObject {}
  }

  sealed interface RenameObject extends Reply {
    record Renamed() implements RenameObject {}

    record NoSuchSource() implements RenameObject {}

    record NoSuchKey() implements RenameObject {}

    /**
     * @param onSource true if it was the precondition on the source
     */
    record PreconditionFailed(String condition, boolean onSource) implements RenameObject {}

    /** A lock on the source or target prevents it. */
    record Locked() implements RenameObject {}

    record NoSuchBucket() implements RenameObject {}
  }

  /** Reply to every change of a version's metadata. */
  sealed interface ChangeVersion extends Reply {
    record Changed(VersionId version) implements ChangeVersion {}

    record NoSuchKey() implements ChangeVersion {}

    record NoSuchVersion() implements ChangeVersion {}

    /** A delete marker has no metadata to change. */
    record IsDeleteMarker(VersionId version) implements ChangeVersion {}

    record Locked() implements ChangeVersion {}

    record ObjectLockDisabled() implements ChangeVersion {}

    record TooManyAnnotations(int limit) implements ChangeVersion {}

    record PreconditionFailed(String condition) implements ChangeVersion {}

    record NoSuchAnnotation() implements ChangeVersion {}

    record BelowGcWatermark() implements ChangeVersion {}

    record NoSuchBucket() implements ChangeVersion {}
  }

  sealed interface CreateUpload extends Reply {
    record Created(Upload upload) implements CreateUpload {}

    record ObjectLockDisabled() implements CreateUpload {}

    record NoSuchBucket() implements CreateUpload {}
  }

  sealed interface PutPart extends Reply {
    record Stored(Instant lastModified) implements PutPart {}

    record NoSuchUpload() implements PutPart {}

    record NoSuchBucket() implements PutPart {}

    record BelowGcWatermark() implements PutPart {}
  }

  sealed interface CompleteUpload extends Reply {
    /** Completed now, or by an earlier request for the same upload. */
    record Completed(ETag etag, Instant lastModified, long length, Optional<VersionId> version)
        implements CompleteUpload {}

    /**
     * The condition holds, but the key's object has changed since the upload began. S3 responds
     * with 409, and the client must upload again.
     */
    record Conflict(String condition) implements CompleteUpload {}

    record NoSuchUpload() implements CompleteUpload {}

    record NoSuchBucket() implements CompleteUpload {}

    record InvalidPart(int number) implements CompleteUpload {}

    /** A part other than the last is smaller than 5 MiB. */
    record PartTooSmall(int number, long length, ETag etag) implements CompleteUpload {}

    record PreconditionFailed(String condition) implements CompleteUpload {}

    record NoSuchKey() implements CompleteUpload {}
  }

  sealed interface AbortUpload extends Reply {
    record Aborted() implements AbortUpload {}

    record NoSuchUpload() implements AbortUpload {}

    record NoSuchBucket() implements AbortUpload {}
  }

  sealed interface Expire extends Reply {
    /** Deleted permanently. */
    record Removed() implements Expire {}

    /**
     * A delete marker was added.
     *
     * @param version id of the marker
     */
    record MarkerAdded(VersionId version) implements Expire {}

    /** The target has changed since the rule was evaluated. */
    record TargetChanged() implements Expire {}

    /** Retention or a legal hold prevents it. */
    record Locked() implements Expire {}

    /** The bucket's settings, and perhaps its rules, have changed since the rule was evaluated. */
    record EpochChanged() implements Expire {}

    record NoSuchBucket() implements Expire {}
  }

  sealed interface Transition extends Reply {
    record Done() implements Transition {}

    /** The target has changed since the rule was evaluated. */
    record TargetChanged() implements Transition {}

    /** The bucket's settings, and perhaps its rules, have changed since the rule was evaluated. */
    record EpochChanged() implements Transition {}

    /**
     * A stripe is older than the GC watermark, because the write took too long, and may already be
     * erased. Also the reply to a stripe in one of the {@link ClosedGroups}.
     */
    record BelowGcWatermark() implements Transition {}

    record NoSuchBucket() implements Transition {}
  }

  sealed interface RestoreObject extends Reply {
    record Started() implements RestoreObject {}

    /** The version was already readable; its restore now ends at the requested time. */
    record Extended() implements RestoreObject {}

    record InProgress() implements RestoreObject {}

    /** The version's storage class has changed since the gateway read it; read it again. */
    record StorageClassChanged() implements RestoreObject {}

    record NoSuchKey() implements RestoreObject {}

    record NoSuchVersion() implements RestoreObject {}

    record IsDeleteMarker(VersionId version) implements RestoreObject {}

    record NoSuchBucket() implements RestoreObject {}
  }
}
