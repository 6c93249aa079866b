package ninebark.metadata.state;

import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.Command.LifecycleTarget;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Reply;
import ninebark.metadata.UploadId;
import ninebark.metadata.VersionId;
import ninebark.metadata.Versioning;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.MarkerRow;
import ninebark.metadata.rows.Row;
import ninebark.metadata.rows.RowKeys;

/**
 * Applies expirations that lifecycle rules demand. It removes only what the rule would still remove
 * now, so a write, tag or lock that came after the rule's evaluation is respected. Threads: one.
 */
final class Expiry {
  private final Batch batch;
  private final VersionStack stack;
  private final Bucket bucket;

  private Expiry(Batch batch, Bucket bucket, ObjectKey key) {
    this.batch = batch;
    this.bucket = bucket;
    this.stack = new VersionStack(batch, bucket, key);
  }

  static Reply.Expire evaluate(Batch batch, Bucket bucket, Command.Expire expire) {
    if (bucket.epoch() != expire.bucketEpoch()) {
      return new Reply.Expire.EpochChanged();
    }
    if (bucket.isCopying()) {
      // The next copy would bring it back.
      return new Reply.Expire.TargetChanged();
    }
    var expiry = new Expiry(batch, bucket, expire.key());
    return switch (expire.target()) {
      case LifecycleTarget.Current current -> expiry.expireCurrent(current);
      case LifecycleTarget.Noncurrent noncurrent -> expiry.expireNoncurrent(noncurrent);
      case LifecycleTarget.ExpiredDeleteMarker(var version) ->
          expiry.removeExpiredDeleteMarker(version);
      case LifecycleTarget.OpenUpload(var upload) -> expiry.abortUpload(expire.key(), upload);
    };
  }

  private Reply.Expire expireCurrent(LifecycleTarget.Current target) {
    var current = TargetCheck.current(stack.versions(), target);
    if (current.isEmpty()) {
      return new Reply.Expire.TargetChanged();
    }
    boolean isKept =
        switch (bucket.versioning()) {
          case OFF -> false;
          case ENABLED -> true;
          case SUSPENDED -> !current.get().id().equals(VersionId.NULL);
        };
    if (!isKept && isLocked(current.get())) {
      return new Reply.Expire.Locked();
    }
    if (bucket.versioning() == Versioning.OFF) {
      stack.remove(current.get());
      return new Reply.Expire.Removed();
    }
    return new Reply.Expire.MarkerAdded(stack.pushMarker(bucket.owner(), current));
  }

  private Reply.Expire expireNoncurrent(LifecycleTarget.Noncurrent target) {
    var found = TargetCheck.noncurrent(stack.versions(), target);
    if (found.isEmpty()) {
      return new Reply.Expire.TargetChanged();
    }
    var existing = found.get();
    if (existing instanceof StoredVersion.ObjectVersion stored && isLocked(stored)) {
      return new Reply.Expire.Locked();
    }
    stack.remove(existing);
    return new Reply.Expire.Removed();
  }

  private boolean isLocked(StoredVersion.ObjectVersion existing) {
    return Locks.forbidsRemoval(existing.row(), batch, false);
  }

  private Reply.Expire removeExpiredDeleteMarker(VersionId version) {
    var versions = stack.versions();
    var newest = versions.newest();
    if (bucket.hasOrigin()
        || newest.isEmpty()
        || !(newest.get() instanceof StoredVersion.DeleteMarker(MarkerRow row, long number))
        || !row.version().equals(version)
        || versions.newestInVersions(number).isPresent()) {
      return new Reply.Expire.TargetChanged();
    }
    stack.remove(newest.get());
    return new Reply.Expire.Removed();
  }

  private Reply.Expire abortUpload(ObjectKey key, UploadId upload) {
    var row = RowKeys.upload(bucket.id(), key, upload);
    var open = batch.rows().get(Family.UPLOADS, row);
    if (open.isEmpty()) {
      return new Reply.Expire.TargetChanged();
    }
    KeyspaceState.abort(batch, bucket.id(), new Row(row, open.get()));
    return new Reply.Expire.Removed();
  }
}
