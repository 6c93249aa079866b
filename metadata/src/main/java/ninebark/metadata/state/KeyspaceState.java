package ninebark.metadata.state;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import ninebark.metadata.AccessAttributes;
import ninebark.metadata.AccessHistory;
import ninebark.metadata.AccessTier;
import ninebark.metadata.AccountId;
import ninebark.metadata.AnnotationInfo;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.Checksum;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.Grant;
import ninebark.metadata.Header;
import ninebark.metadata.ImportedVersion;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Precondition;
import ninebark.metadata.Quota;
import ninebark.metadata.Reply;
import ninebark.metadata.Requester;
import ninebark.metadata.Restore;
import ninebark.metadata.SettingsEpochs;
import ninebark.metadata.Tag;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.metadata.lifecycle.DayLength;
import ninebark.metadata.rows.AnnotationRow;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.ObjectRow;
import ninebark.metadata.rows.PartRow;
import ninebark.metadata.rows.RecordRow;
import ninebark.metadata.rows.RepliesRow;
import ninebark.metadata.rows.Row;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.UploadRow;
import ninebark.metadata.state.GarbageQueue.PartsHead;
import ninebark.metadata.state.PreconditionCheck.Refusal;
import ninebark.storagenode.Extent;

/**
 * Applies the commands that concern one bucket and one key, using the keyspace's copy of the
 * bucket's settings.
 *
 * <p>This class keeps no state beside the rows of its {@link Batch}. A command is refused if this
 * partition may not change its key, or if the bucket is missing. If a quota applies, the command
 * runs on a separate draft, which is dropped if it exceeds the quota. The commands move two things
 * through their states:
 *
 * <ul>
 *   <li>A <b>version</b> begins with a put, a copy, a rename or a completed upload, and is then
 *       usually the current one of its key. {@link VersionStack} decides whether the next one makes
 *       it noncurrent or removes it. The extents of a removed version lose a reference in the
 *       {@link GarbageQueue}.
 *   <li>A <b>multipart upload</b> is created, collects its parts, and ends when it is completed to
 *       a version or aborted.
 * </ul>
 */
final class KeyspaceState {
  private static final Reply.ChangeVersion OTHER_ATTRIBUTES =
      new Reply.ChangeVersion.PreconditionFailed(AccessAttributes.CONDITION);

  /** Minimum size of every part but the last, as in S3. */
  static final long MIN_PART_BYTES = 5L << 20;

  private final Batch batch;
  private final Draft rows;

  KeyspaceState(Batch batch) {
    this.batch = batch;
    this.rows = batch.rows();
  }

  /**
   * @param requester for the bucket's change feed
   */
  Reply evaluate(Command.Keyspace<?> command, Optional<Requester> requester) {
    return evaluate(command, requester, Optional.empty());
  }

  /**
   * @param renamed the source, if the command completes a rename from another partition
   */
  private Reply evaluate(
      Command.Keyspace<?> command, Optional<Requester> requester, Optional<ObjectInfo> renamed) {
    var refusal = PartitionState.refusal(batch, command);
    if (refusal.isPresent()) {
      return refusal.get();
    }
    batch.begin(command, requester);
    return batch
        .bucket(command.bucket())
        .map(bucket ->
            isLimited(command) && hasQuota(bucket)
                ? evaluateWithinQuota(bucket, command)
                : evaluate(bucket, command, renamed))
        .orElseGet(() -> noSuchBucket(command));
  }

  Reply evaluateTransferred(Command.Transferred transferred) {
    batch.setTransfer(true);
    try {
      return evaluate(transferred.command(), transferred.requester(), transferred.source());
    } finally {
      batch.setTransfer(false);
    }
  }

  /** Returns the response to a command if this partition's copy of a bucket is too old for it. */
  Optional<Reply> outdated(Command<?> command, long bucketEpoch) {
    return switch (command) {
      case Command.Requested(var _, var _, var inner) -> outdated(inner, bucketEpoch);
      case Command.Transferred(var _, var _, var inner) -> outdated(inner, bucketEpoch);
      case Command.Keyspace<?> each -> PartitionState.outdated(batch, each, bucketEpoch);
      case Command.Root<?> _, Command.InPartition _ ->
          throw new IllegalStateException("only commands of the keyspace are for partitions");
    };
  }

  /**
   * Returns true if the settings with these epochs are current for a command. Only the root
   * partition knows that.
   */
  boolean isCurrent(SettingsEpochs epochs, Command.Keyspace<?> command) {
    return batch.bounds().own().isEmpty()
        && batch.identityEpoch() == epochs.identities()
        && batch
            .bucket(command.bucket())
            .filter(bucket -> bucket.epoch() == epochs.bucket())
            .isPresent();
  }

  private boolean hasQuota(Bucket bucket) {
    return !bucket.quota().equals(Quota.NONE)
        || !batch.account(bucket.owner()).quota().equals(Quota.NONE);
  }

  /**
   * Returns true if a quota may refuse the command. Deletions always work, and so does completing
   * an upload, because its parts count already.
   */
  private static boolean isLimited(Command.Keyspace<?> command) {
    return switch (command) {
      case Command.PutObject _,
          Command.CopyObject _,
          Command.RenameObject _,
          Command.VersionChange _,
          Command.CreateUpload _,
          Command.PutPart _ ->
          true;
      case Command.DeleteObject _,
          Command.ImportDeleteMarker _,
          Command.CompleteUpload _,
          Command.BeginTransfer _,
          Command.EndTransfer _,
          Command.AbortUpload _,
          Command.Expire _,
          Command.RestoreObject _,
          Command.RecordAccess _,
          Command.Transition _ ->
          false;
    };
  }

  /** Applies the command, and drops its changes if they exceed a quota. */
  private Reply evaluateWithinQuota(Bucket bucket, Command.Keyspace<?> command) {
    var attempt = batch.attempt(bucket.id());
    var reply = new KeyspaceState(attempt).evaluate(bucket, command, Optional.empty());
    if (batch.isPartition()) {
      // A renamed object needs no more room, and its source gives up what it had.
      boolean isMove = batch.isTransfer() && bucket.versioning() == Versioning.OFF;
      var refusal = isMove ? Optional.<Reply>empty() : exceededShare(bucket, attempt);
      if (refusal.isPresent()) {
        return refusal.get();
      }
      batch.accept(attempt);
      return reply;
    }
    var excess =
        bucket
            .quota()
            .excess(Quota.Scope.BUCKET, batch.use(bucket.id()), attempt.use(bucket.id()))
            .or(() -> batch.account(bucket.owner()).excess(attempt.account(bucket.owner())));
    if (excess.isPresent()) {
      return new Reply.QuotaExceeded(excess.get());
    }
    batch.accept(attempt);
    return reply;
  }

  private Optional<Reply> exceededShare(Bucket bucket, Batch attempt) {
    var ofBucket = new Quota.Holder.OfBucket(bucket.id());
    var ofAccount = new Quota.Holder.OfAccount(bucket.owner());
    return QuotaShares.refusal(
            rows, ofBucket, bucket.quota(), batch.use(ofBucket), attempt.use(ofBucket))
        .or(() ->
            QuotaShares.refusal(
                rows,
                ofAccount,
                batch.account(bucket.owner()).quota(),
                batch.use(ofAccount),
                attempt.use(ofAccount)));
  }

  private static Reply noSuchBucket(Command.Keyspace<?> command) {
    return switch (command) {
      case Command.PutObject _ -> new Reply.PutObject.NoSuchBucket();
      case Command.DeleteObject _ -> new Reply.DeleteObject.NoSuchBucket();
      case Command.ImportDeleteMarker _ -> new Reply.ImportDeleteMarker.NoSuchBucket();
      case Command.CopyObject _ -> new Reply.CopyObject.NoSuchBucket();
      case Command.RenameObject _ -> new Reply.RenameObject.NoSuchBucket();
      case Command.BeginTransfer _ -> new Reply.BeginTransfer.NoSuchBucket();
      case Command.EndTransfer _ -> new Reply.Done();
      case Command.VersionChange _ -> new Reply.ChangeVersion.NoSuchBucket();
      case Command.CreateUpload _ -> new Reply.CreateUpload.NoSuchBucket();
      case Command.PutPart _ -> new Reply.PutPart.NoSuchBucket();
      case Command.CompleteUpload _ -> new Reply.CompleteUpload.NoSuchBucket();
      case Command.AbortUpload _ -> new Reply.AbortUpload.NoSuchBucket();
      case Command.Expire _ -> new Reply.Expire.NoSuchBucket();
      case Command.RestoreObject _ -> new Reply.RestoreObject.NoSuchBucket();
      case Command.RecordAccess _ -> new Reply.Done();
      case Command.Transition _ -> new Reply.Transition.NoSuchBucket();
    };
  }

  private Reply evaluate(Bucket bucket, Command.Keyspace<?> command, Optional<ObjectInfo> renamed) {
    return switch (command) {
      case Command.PutObject put -> putObject(bucket, put);
      case Command.DeleteObject delete -> deleteObject(bucket, delete);
      case Command.ImportDeleteMarker marker -> importDeleteMarker(bucket, marker);
      case Command.CopyObject copy -> copyObject(bucket, copy);
      case Command.RenameObject rename -> renameObject(bucket, rename);
      case Command.BeginTransfer begin -> Transfers.begin(batch, bucket, begin);
      case Command.EndTransfer end -> Transfers.end(batch, bucket, end);
      case Command.VersionChange change -> change(bucket, change);
      case Command.CreateUpload create -> createUpload(bucket, create);
      case Command.PutPart put -> putPart(bucket, put);
      case Command.CompleteUpload complete -> completeUpload(bucket, complete, renamed);
      case Command.AbortUpload abort -> abortUpload(abort);
      case Command.Expire expire -> Expiry.evaluate(batch, bucket, expire);
      case Command.RestoreObject restore -> restoreObject(bucket, restore);
      case Command.RecordAccess access -> {
        recordAccess(bucket, access);
        yield new Reply.Done();
      }
      case Command.Transition transition -> Transitions.evaluate(batch, bucket, transition);
    };
  }

  private boolean isTooLate(Content content) {
    return content instanceof Content.Striped(var extents) && isTooLate(batch, extents);
  }

  /**
   * Returns true if a new stripe can no longer be committed: it was created before the GC watermark
   * and may already be erased, or its placement group is closed and may already have left the map.
   * Remote packs are never orphans: their manifest is written first, and keeps them.
   */
  static boolean isTooLate(Batch batch, List<Extent> extents) {
    return !batch.isTransfer()
        && extents.stream()
            .anyMatch(extent ->
                switch (extent.location()) {
                  case Extent.OwnStripe _, Extent.InPack _ ->
                      RedatedStripes.createdMillis(batch.rows(), extent.stripe())
                              < batch.gcWatermark()
                          || batch.isClosed(extent.group());
                  case Extent.Remote _ -> false;
                });
  }

  private Reply putObject(Bucket bucket, Command.PutObject put) {
    var object = put.object();
    if (isTooLate(object.content())) {
      return new Reply.PutObject.BelowGcWatermark();
    }
    if (Locks.isRequested(object.lock()) && bucket.lock().isEmpty()) {
      return new Reply.PutObject.ObjectLockDisabled();
    }
    var stack = new VersionStack(batch, bucket, put.key());
    var current = stack.versions().current();
    var refusal =
        PreconditionCheck.refusal(
            put.precondition(), current.map(StoredVersion.ObjectVersion::row));
    if (refusal.isPresent()) {
      return switch (refusal.get()) {
        case Refusal.Failed(var condition) -> new Reply.PutObject.PreconditionFailed(condition);
        case Refusal.NoSuchKey none -> new Reply.PutObject.NoSuchKey();
      };
    }
    if (object.imported().isPresent() && !stack.accepts(object.imported().get())) {
      return new Reply.OutOfOrder();
    }
    if (object.imported().isPresent() && !stack.prepare(object.imported().get())) {
      return new Reply.Deferred();
    }
    long number = batch.nextContent();
    ObjectRow.Place place =
        switch (object.content()) {
          case Content.Inline inline -> new ObjectRow.Place.Inline(number);
          case Content.Striped(var extents) -> {
            GarbageQueue.reference(batch, extents);
            yield new ObjectRow.Place.Striped(number);
          }
          case Content.Parts parts ->
              throw new IllegalStateException("a new object cannot consist of parts: " + put.key());
        };
    var contentKey = RowKeys.content(number);
    rows.put(Family.CONTENTS, contentKey, RecordRow.CONTENT.encode(contentKey, object.content()));
    batch.markTiered(bucket.id(), object.storageClass());
    var row =
        row(
            object.etag(),
            object.length(),
            object.storageClass(),
            object.owner(),
            object.checksums(),
            place,
            object.headers(),
            object.tags(),
            object.grants(),
            lock(object.lock(), object.imported(), bucket));
    var version = push(stack, row, object.imported(), current);
    var modified = object.imported().map(ImportedVersion::lastModified).orElseGet(batch::now);
    return new Reply.PutObject.Stored(object.etag(), modified, version);
  }

  /** Returns the lock of an added version. The bucket's default is for new ones only. */
  private ObjectLock lock(ObjectLock requested, Optional<ImportedVersion> imported, Bucket bucket) {
    return imported.isPresent() ? requested : Locks.forNewVersion(requested, bucket, batch.now());
  }

  /** Adds the newest version; returns its id if the bucket is versioned. */
  private static Optional<VersionId> push(
      VersionStack stack,
      ObjectRow row,
      Optional<ImportedVersion> imported,
      Optional<StoredVersion.ObjectVersion> current) {
    if (imported.isEmpty()) {
      return stack.push(row, current);
    }
    stack.push(row, imported.get(), current);
    return imported.map(ImportedVersion::id).filter(id -> !id.equals(VersionId.NULL));
  }

  /** Returns a row dated now; {@link VersionStack#push} assigns its version. */
  private ObjectRow row(
      ETag etag,
      long length,
      String storageClass,
      AccountId owner,
      List<Checksum> checksums,
      ObjectRow.Place place,
      List<Header> headers,
      List<Tag> tags,
      List<Grant> grants,
      ObjectLock lock) {
    return new ObjectRow(
        new ObjectRow.Summary(
            etag, length, batch.clock(), storageClass, owner, checksums, VersionId.NULL, 0),
        place,
        new ObjectRow.Attributes(headers, tags, grants, lock));
  }

  private Reply importDeleteMarker(Bucket bucket, Command.ImportDeleteMarker marker) {
    var stack = new VersionStack(batch, bucket, marker.key());
    if (bucket.versioning() == Versioning.OFF || !stack.accepts(marker.version())) {
      return new Reply.OutOfOrder();
    }
    if (!stack.prepare(marker.version())) {
      return new Reply.Deferred();
    }
    stack.pushMarker(bucket.owner(), marker.version());
    return new Reply.ImportDeleteMarker.Added();
  }

  private Reply.DeleteObject deleteObject(Bucket bucket, Command.DeleteObject delete) {
    var stack = new VersionStack(batch, bucket, delete.key());
    return switch (delete.version()) {
      case VersionSelector.Current() -> deleteCurrent(bucket, stack, delete);
      case VersionSelector.Exactly(var id) -> deleteVersion(stack, delete, id);
    };
  }

  private Reply.DeleteObject deleteCurrent(
      Bucket bucket, VersionStack stack, Command.DeleteObject delete) {
    var current = stack.versions().current();
    var refusal =
        PreconditionCheck.refusal(
            delete.precondition(), current.map(StoredVersion.ObjectVersion::row));
    if (refusal.isPresent()) {
      return refused(refusal.get());
    }
    if (bucket.versioning() != Versioning.OFF) {
      return new Reply.DeleteObject.MarkerAdded(stack.pushMarker(bucket.owner(), current));
    }
    if (current.isEmpty()) {
      stack.keepDeleted();
      return new Reply.DeleteObject.NotFound();
    }
    stack.remove(current.get());
    return new Reply.DeleteObject.Deleted(Optional.empty(), false);
  }

  private Reply.DeleteObject deleteVersion(
      VersionStack stack, Command.DeleteObject delete, VersionId id) {
    var existing = stack.versions().find(id);
    var object = existing.flatMap(KeyspaceState::object);
    var refusal =
        PreconditionCheck.refusal(
            delete.precondition(), object.map(StoredVersion.ObjectVersion::row));
    if (refusal.isPresent()) {
      return refused(refusal.get());
    }
    if (existing.isEmpty()) {
      if (id.equals(VersionId.NULL)) {
        stack.keepDeleted();
      }
      return new Reply.DeleteObject.NotFound();
    }
    if (object.isPresent()
        && Locks.forbidsRemoval(object.get().row(), batch, delete.bypassGovernance())) {
      return new Reply.DeleteObject.Locked();
    }
    stack.remove(existing.get());
    return new Reply.DeleteObject.Deleted(Optional.of(id), object.isEmpty());
  }

  private static Reply.DeleteObject refused(Refusal refusal) {
    return switch (refusal) {
      case Refusal.Failed(var condition) -> new Reply.DeleteObject.PreconditionFailed(condition);
      case Refusal.NoSuchKey none -> new Reply.DeleteObject.NoSuchKey();
    };
  }

  static Optional<StoredVersion.ObjectVersion> object(StoredVersion existing) {
    return existing instanceof StoredVersion.ObjectVersion stored
        ? Optional.of(stored)
        : Optional.empty();
  }

  private Reply.CopyObject copyObject(Bucket bucket, Command.CopyObject copy) {
    var copied = copy.attributes();
    if (Locks.isRequested(copied.lock()) && bucket.lock().isEmpty()) {
      return new Reply.CopyObject.ObjectLockDisabled();
    }
    var requested = copy.source();
    if (batch.bucket(requested.bucket()).isEmpty()) {
      return new Reply.CopyObject.SourceChanged();
    }
    var stack = new VersionStack(batch, bucket, copy.key());
    var current = stack.versions().current();
    // A restore copies many versions onto their own keys, whose newest ones are read only once.
    var found =
        requested.bucket().equals(bucket.id()) && requested.key().equals(copy.key())
            ? stack.versions().find(requested.version(), current)
            : new KeyVersions(rows, requested.bucket(), requested.key()).find(requested.version());
    var source =
        found
            .flatMap(KeyspaceState::object)
            .map(StoredVersion.ObjectVersion::row)
            .filter(row -> row.etag().equals(requested.expectedEtag()))
            .filter(row ->
                row.storageClass().equals(requested.storageClass().orElse(row.storageClass())));
    if (source.isEmpty()) {
      return new Reply.CopyObject.SourceChanged();
    }
    var refusal =
        PreconditionCheck.refusal(
            copy.precondition(), current.map(StoredVersion.ObjectVersion::row));
    if (refusal.isPresent()) {
      return switch (refusal.get()) {
        case Refusal.Failed(var condition) -> new Reply.CopyObject.PreconditionFailed(condition);
        case Refusal.NoSuchKey none -> new Reply.CopyObject.NoSuchKey();
      };
    }
    var from = source.get();
    // Shared before the target's previous version is removed, because that may be the source
    // itself.
    var annotations =
        copy.copyAnnotations()
            ? Annotations.share(batch, bucket.id(), from.annotations())
            : ObjectRow.Annotations.NONE;
    var row =
        row(
                from.etag(),
                from.length(),
                copied.storageClass(),
                copied.owner(),
                copied.checksums(),
                VersionStack.share(batch, from),
                copied.headers(),
                copied.tags(),
                copied.grants(),
                Locks.forNewVersion(copied.lock(), bucket, batch.now()))
            .withAnnotations(annotations);
    var version = stack.push(row, current);
    batch.markTiered(bucket.id(), copied.storageClass());
    return new Reply.CopyObject.Copied(from.etag(), batch.now(), version);
  }

  private Reply.RenameObject renameObject(Bucket bucket, Command.RenameObject rename) {
    var from = new VersionStack(batch, bucket, rename.source());
    var to = new VersionStack(batch, bucket, rename.key());
    var source = from.versions().current();
    if (source.isEmpty()) {
      return new Reply.RenameObject.NoSuchSource();
    }
    var target = to.versions().current();
    var sourceRefusal =
        PreconditionCheck.refusal(
            rename.sourcePrecondition(), source.map(StoredVersion.ObjectVersion::row));
    if (sourceRefusal.isPresent()) {
      return refused(sourceRefusal.get(), true);
    }
    var targetRefusal =
        PreconditionCheck.refusal(
            rename.precondition(), target.map(StoredVersion.ObjectVersion::row));
    if (targetRefusal.isPresent()) {
      return refused(targetRefusal.get(), false);
    }
    if (rename.key().equals(rename.source())) {
      return new Reply.RenameObject.Renamed();
    }
    var row = source.get().row();
    if (bucket.versioning() == Versioning.OFF) {
      target.ifPresent(to::discard);
      from.detach(source.get());
      to.attach(row);
      return new Reply.RenameObject.Renamed();
    }
    var renamed =
        row(
                row.etag(),
                row.length(),
                row.storageClass(),
                row.owner(),
                row.checksums(),
                VersionStack.share(batch, row),
                Header.withoutReplication(row.headers()),
                row.tags(),
                row.grants(),
                Locks.forNewVersion(row.lock(), bucket, batch.now()))
            .withAccessHistory(row.accessHistory())
            .withAnnotations(Annotations.share(batch, bucket.id(), row.annotations()));
    to.push(renamed, target);
    from.pushMarker(bucket.owner(), source);
    return new Reply.RenameObject.Renamed();
  }

  private static Reply.RenameObject refused(Refusal refusal, boolean sourceRefusal) {
    return switch (refusal) {
      case Refusal.Failed(var condition) ->
          new Reply.RenameObject.PreconditionFailed(condition, sourceRefusal);
      case Refusal.NoSuchKey none ->
          sourceRefusal
              ? new Reply.RenameObject.NoSuchSource()
              : new Reply.RenameObject.NoSuchKey();
    };
  }

  private void recordAccess(Bucket bucket, Command.RecordAccess access) {
    var stack = new VersionStack(batch, bucket, access.key());
    stack
        .versions()
        .find(access.version())
        .flatMap(KeyspaceState::object)
        .filter(existing -> existing.row().storageClass().equals(AccessTier.STORAGE_CLASS))
        .ifPresent(existing -> {
          var history = accessHistory(existing.row()).withAccess(batch.now(), access.halfLife());
          stack.rewrite(existing, existing.row().withAccessHistory(Optional.of(history)));
          batch.markTiered(bucket.id(), existing.row().storageClass());
        });
  }

  /**
   * Returns the access history of a version of INTELLIGENT_TIERING. Without a recorded one, the
   * creation time counts as the last access.
   */
  static AccessHistory accessHistory(ObjectRow row) {
    return row.accessHistory()
        .orElseGet(() -> AccessHistory.startingAt(Instant.ofEpochMilli(row.modifiedMillis())));
  }

  private Reply.RestoreObject restoreObject(Bucket bucket, Command.RestoreObject restore) {
    var stack = new VersionStack(batch, bucket, restore.key());
    var found = stack.versions().find(restore.version());
    if (found.isEmpty()) {
      return switch (restore.version()) {
        case VersionSelector.Exactly(var _) -> new Reply.RestoreObject.NoSuchVersion();
        case VersionSelector.Current() -> new Reply.RestoreObject.NoSuchKey();
      };
    }
    return switch (found.get()) {
      case StoredVersion.DeleteMarker marker -> new Reply.RestoreObject.IsDeleteMarker(marker.id());
      case StoredVersion.ObjectVersion existing -> restoreObject(stack, existing, restore);
    };
  }

  private Reply.RestoreObject restoreObject(
      VersionStack stack, StoredVersion.ObjectVersion existing, Command.RestoreObject restore) {
    if (!existing.row().storageClass().equals(restore.storageClass())) {
      return new Reply.RestoreObject.StorageClassChanged();
    }
    var now = batch.now();
    var before = existing.row().restore();
    if (before.isPresent() && before.get().isPending(now)) {
      return new Reply.RestoreObject.InProgress();
    }
    if (restore.storageClass().equals(AccessTier.STORAGE_CLASS)) {
      return restorePermanently(stack, existing, now.plus(restore.delay()));
    }
    boolean readable = before.isPresent() && before.get().isReadable(now);
    var ready = readable ? before.get().ready() : now.plus(restore.delay());
    var from = readable ? now : ready;
    var after = new Restore(ready, new DayLength(restore.dayLength()).after(from, restore.days()));
    stack.rewrite(existing, existing.row().withRestore(after));
    return readable ? new Reply.RestoreObject.Extended() : new Reply.RestoreObject.Started();
  }

  /**
   * Restores a version from an archive tier of INTELLIGENT_TIERING; the next lifecycle pass moves
   * it to the frequent access tier.
   */
  private static Reply.RestoreObject restorePermanently(
      VersionStack stack, StoredVersion.ObjectVersion existing, Instant ready) {
    var row = existing.row();
    if (!accessHistory(row).tier().isArchive()) {
      return new Reply.RestoreObject.StorageClassChanged();
    }
    if (row.restore().isPresent()) {
      return new Reply.RestoreObject.Extended();
    }
    stack.rewrite(
        existing,
        row.withRestore(new Restore(ready, Restore.PERMANENT))
            .withAccessHistory(Optional.of(accessHistory(row).withRestore(ready))));
    return new Reply.RestoreObject.Started();
  }

  private Reply.ChangeVersion change(Bucket bucket, Command.VersionChange command) {
    boolean lock =
        command instanceof Command.SetRetention || command instanceof Command.SetLegalHold;
    if (lock && bucket.lock().isEmpty()) {
      return new Reply.ChangeVersion.ObjectLockDisabled();
    }
    var stack = new VersionStack(batch, bucket, command.key());
    var existing = stack.versions().find(command.version());
    if (existing.isEmpty()) {
      return command.version() instanceof VersionSelector.Exactly
          ? new Reply.ChangeVersion.NoSuchVersion()
          : new Reply.ChangeVersion.NoSuchKey();
    }
    return switch (existing.get()) {
      case StoredVersion.DeleteMarker marker -> new Reply.ChangeVersion.IsDeleteMarker(marker.id());
      case StoredVersion.ObjectVersion stored -> change(stack, stored, command);
    };
  }

  /** Changes the metadata of an existing version. */
  private Reply.ChangeVersion change(
      VersionStack stack, StoredVersion.ObjectVersion existing, Command.VersionChange command) {
    return switch (command) {
      case Command.SetTags set when differs(existing.row(), set.expected()) -> OTHER_ATTRIBUTES;
      case Command.SetGrants set when differs(existing.row(), set.expected()) -> OTHER_ATTRIBUTES;
      case Command.SetTags set ->
          rewrite(stack, existing, modified(set.bucket(), existing.row()).withTags(set.tags()));
      case Command.SetGrants set -> setGrants(stack, existing, set);
      case Command.SetRetention set -> setRetention(stack, existing, set);
      case Command.SetLegalHold set -> setLegalHold(stack, existing, set);
      case Command.ReportReplication report ->
          rewrite(
              stack,
              existing,
              existing.row().withMark(report.mark(), ChangeRows.isConsumer(rows, report.bucket())));
      case Command.PutAnnotation put -> putAnnotation(stack, existing, put);
      case Command.DeleteAnnotation delete -> deleteAnnotation(stack, existing, delete);
    };
  }

  private static boolean differs(ObjectRow row, Optional<AccessAttributes> expected) {
    return expected.isPresent()
        && !expected.get().equals(new AccessAttributes(row.tags(), row.grants()));
  }

  private static Reply.ChangeVersion rewrite(
      VersionStack stack, StoredVersion.ObjectVersion existing, ObjectRow row) {
    stack.rewrite(existing, row);
    return new Reply.ChangeVersion.Changed(existing.id());
  }

  /** Notes the time of a change of tags or ACL, if another site may have the version. */
  private ObjectRow modified(BucketId bucket, ObjectRow row) {
    return row.headers().contains(Header.REPLICA)
            || batch.bucket(bucket).filter(Bucket::isReplicated).isPresent()
        ? row.withHeaders(Header.withChangeTime(row.headers(), batch.clock()))
        : row;
  }

  private Reply.ChangeVersion setGrants(
      VersionStack stack, StoredVersion.ObjectVersion existing, Command.SetGrants set) {
    return PreconditionCheck.refusal(set.precondition(), Optional.of(existing.row()))
        .map(KeyspaceState::refusedChange)
        .orElseGet(() ->
            rewrite(
                stack, existing, modified(set.bucket(), existing.row()).withGrants(set.grants())));
  }

  private Reply.ChangeVersion setRetention(
      VersionStack stack, StoredVersion.ObjectVersion existing, Command.SetRetention set) {
    var lock = existing.row().lock();
    if (Locks.forbidsChange(existing.row(), set.retention(), batch, set.bypassGovernance())) {
      return new Reply.ChangeVersion.Locked();
    }
    var changed = new ObjectLock(set.retention(), lock.legalHold());
    return rewrite(stack, existing, existing.row().withLock(changed));
  }

  private static Reply.ChangeVersion setLegalHold(
      VersionStack stack, StoredVersion.ObjectVersion existing, Command.SetLegalHold set) {
    var changed = new ObjectLock(existing.row().lock().retention(), set.on());
    return rewrite(stack, existing, existing.row().withLock(changed));
  }

  private Reply.ChangeVersion putAnnotation(
      VersionStack stack, StoredVersion.ObjectVersion existing, Command.PutAnnotation put) {
    if (isTooLate(put.content())) {
      return new Reply.ChangeVersion.BelowGcWatermark();
    }
    var refusal = PreconditionCheck.refusal(put.precondition(), Optional.of(existing.row()));
    if (refusal.isPresent()) {
      return refusedChange(refusal.get());
    }
    var before = existing.row().annotations();
    if (before.count() >= AnnotationInfo.MAX_PER_VERSION
        && Annotations.find(rows, before, put.name()).isEmpty()) {
      return new Reply.ChangeVersion.TooManyAnnotations(AnnotationInfo.MAX_PER_VERSION);
    }
    var annotation =
        new AnnotationRow(put.etag(), put.length(), batch.clock(), put.checksums(), put.content());
    var after = Annotations.put(batch, put.bucket(), before, put.name(), annotation);
    return rewrite(stack, existing, existing.row().withAnnotations(after));
  }

  private Reply.ChangeVersion deleteAnnotation(
      VersionStack stack, StoredVersion.ObjectVersion existing, Command.DeleteAnnotation delete) {
    var refusal = PreconditionCheck.refusal(delete.precondition(), Optional.of(existing.row()));
    if (refusal.isPresent()) {
      return refusedChange(refusal.get());
    }
    if (Locks.forbidsRemoval(existing.row(), batch, delete.bypassGovernance())) {
      return new Reply.ChangeVersion.Locked();
    }
    var before = existing.row().annotations();
    if (Annotations.find(rows, before, delete.name()).isEmpty()) {
      return new Reply.ChangeVersion.NoSuchAnnotation();
    }
    var after = Annotations.delete(batch, delete.bucket(), before, delete.name());
    return rewrite(stack, existing, existing.row().withAnnotations(after));
  }

  private static Reply.ChangeVersion refusedChange(Refusal refusal) {
    return switch (refusal) {
      case Refusal.Failed(var condition) -> new Reply.ChangeVersion.PreconditionFailed(condition);
      case Refusal.NoSuchKey none -> new Reply.ChangeVersion.NoSuchKey();
    };
  }

  private Reply.CreateUpload createUpload(Bucket bucket, Command.CreateUpload create) {
    if (Locks.isRequested(create.lock()) && bucket.lock().isEmpty()) {
      return new Reply.CreateUpload.ObjectLockDisabled();
    }
    var key = RowKeys.upload(create.bucket(), create.key(), create.upload());
    var existing = rows.get(Family.UPLOADS, key);
    if (existing.isPresent()) {
      // A retried request returns the existing upload with its parts.
      return new Reply.CreateUpload.Created(
          UploadRow.decode(key, existing.get()).upload(create.key(), create.upload()));
    }
    // Two writers may have drawn the same random number.
    long content = unusedContentId(rows, create.contentId());
    new PartsHead(0, 0, 0).write(rows, content);
    var upload =
        new UploadRow(
            content,
            batch.clock(),
            create.storageClass(),
            create.owner(),
            create.checksum(),
            create.headers(),
            create.tags(),
            create.grants(),
            create.lock(),
            create.requested(),
            modified(new KeyVersions(rows, bucket.id(), create.key()).current()));
    rows.put(Family.UPLOADS, key, upload.encode(key));
    batch.countUploads(bucket.id(), 1, 0);
    batch.markTiered(bucket.id(), create.storageClass());
    return new Reply.CreateUpload.Created(upload.upload(create.key(), create.upload()));
  }

  private Reply.PutPart putPart(Bucket bucket, Command.PutPart put) {
    var uploadKey = RowKeys.upload(put.bucket(), put.key(), put.upload());
    var upload = rows.get(Family.UPLOADS, uploadKey);
    if (upload.isEmpty()) {
      return new Reply.PutPart.NoSuchUpload();
    }
    if (isTooLate(put.content())) {
      return new Reply.PutPart.BelowGcWatermark();
    }
    long content = UploadRow.decode(uploadKey, upload.get()).content();
    var part = new PartRow(put.etag(), put.length(), batch.clock(), put.checksums(), put.content());
    new UploadParts(batch, bucket.id(), content).put(put.number(), part);
    return new Reply.PutPart.Stored(batch.now());
  }

  private Reply completeUpload(
      Bucket bucket, Command.CompleteUpload complete, Optional<ObjectInfo> renamed) {
    var uploadKey = RowKeys.upload(complete.bucket(), complete.key(), complete.upload());
    var open = rows.get(Family.UPLOADS, uploadKey);
    if (open.isEmpty()) {
      return savedReply(complete)
          .<Reply.CompleteUpload>map(first -> first)
          .orElseGet(Reply.CompleteUpload.NoSuchUpload::new);
    }
    var upload = UploadRow.decode(uploadKey, open.get());
    var stack = new VersionStack(batch, bucket, complete.key());
    var current = stack.versions().current();
    var refusal =
        PreconditionCheck.refusal(
            complete.precondition(), current.map(StoredVersion.ObjectVersion::row));
    if (refusal.isPresent()) {
      return switch (refusal.get()) {
        case Refusal.Failed(var condition) ->
            new Reply.CompleteUpload.PreconditionFailed(condition);
        case Refusal.NoSuchKey none -> new Reply.CompleteUpload.NoSuchKey();
      };
    }
    // A rename is one request, whose condition counts at its end only.
    if (!(complete.precondition() instanceof Precondition.None)
        && renamed.isEmpty()
        && !modified(current).equals(upload.foundModified())) {
      return new Reply.CompleteUpload.Conflict(current.isEmpty() ? "If-None-Match" : "If-Match");
    }
    if (complete.imported().isPresent() && !stack.accepts(complete.imported().get())) {
      return new Reply.OutOfOrder();
    }
    if (complete.imported().isPresent() && !stack.prepare(complete.imported().get())) {
      return new Reply.Deferred();
    }
    var uploaded = new UploadParts(batch, bucket.id(), upload.content());
    return switch (uploaded.select(complete.parts())) {
      case UploadParts.Selection.Stopped(var reply) -> reply;
      case UploadParts.Selection.Selected(var parts, long length) -> {
        countClosed(batch, bucket.id(), upload);
        uploaded.complete(parts);
        var row =
            row(
                complete.etag(),
                length,
                upload.storageClass(),
                upload.owner(),
                complete.checksums(),
                new ObjectRow.Place.Parts(upload.content(), parts.size()),
                upload.headers(),
                upload.tags(),
                upload.grants(),
                lock(upload.lock(), complete.imported(), bucket));
        var stored =
            renamed.map(source -> Transfers.asRenamed(source, batch, bucket, row)).orElse(row);
        var version = push(stack, stored, complete.imported(), current);
        rows.delete(Family.UPLOADS, uploadKey);
        var modified = complete.imported().map(ImportedVersion::lastModified).orElseGet(batch::now);
        var reply = new Reply.CompleteUpload.Completed(complete.etag(), modified, length, version);
        saveReply(complete, reply);
        yield reply;
      }
    };
  }

  private static Optional<Instant> modified(Optional<StoredVersion.ObjectVersion> object) {
    return object.map(found -> Instant.ofEpochMilli(found.modifiedMillis()));
  }

  /** Stores where a part of a completed object begins, indexed by its offset and by its number. */
  static void putPartOffset(Draft rows, long content, int number, long offset) {
    var byOffset = RowKeys.partOffset(content, offset);
    rows.put(Family.PARTS, byOffset, NumbersRow.encode(byOffset, number));
    var byNumber = RowKeys.partStart(content, number);
    rows.put(Family.PARTS, byNumber, NumbersRow.encode(byNumber, offset));
  }

  /**
   * Returns the first content id from this id on that has no parts, because parts of two objects
   * must never mix.
   */
  static long unusedContentId(Draft rows, long requested) {
    long content = requested;
    while (PartsHead.read(rows, content).isPresent()) {
      content++;
    }
    return content;
  }

  private Optional<Reply.CompleteUpload.Completed> savedReply(Command.CompleteUpload complete) {
    return QueryEvaluator.completedUpload(
        rows, complete.bucket(), complete.key(), complete.upload());
  }

  private void saveReply(Command.CompleteUpload complete, Reply.CompleteUpload.Completed reply) {
    var key = RowKeys.completed(complete.bucket(), complete.key(), complete.upload());
    rows.put(Family.COMPLETED, key, RepliesRow.encode(key, List.of(reply)));
    var byTime =
        RowKeys.completedAt(batch.clock(), complete.bucket(), complete.key(), complete.upload());
    rows.put(Family.COMPLETED, byTime, NumbersRow.encode(byTime));
  }

  private Reply.AbortUpload abortUpload(Command.AbortUpload abort) {
    var key = RowKeys.upload(abort.bucket(), abort.key(), abort.upload());
    var upload = rows.get(Family.UPLOADS, key);
    if (upload.isEmpty()) {
      return new Reply.AbortUpload.NoSuchUpload();
    }
    abort(batch, abort.bucket(), new Row(key, upload.get()));
    return new Reply.AbortUpload.Aborted();
  }

  static void abort(Batch batch, BucketId bucket, Row upload) {
    countClosed(batch, bucket, UploadRow.decode(upload.key(), upload.value()));
    discard(batch, upload);
  }

  /** Subtracts an upload with its parts from the bucket's open uploads. */
  private static void countClosed(Batch batch, BucketId bucket, UploadRow upload) {
    var head = PartsHead.read(batch.rows(), upload.content()).orElseThrow();
    batch.countUploads(bucket, -1, -head.bytes());
  }

  /** Discards an upload that the bucket's counters do not contain. */
  static void discard(Batch batch, Row upload) {
    GarbageQueue.discardParts(batch, UploadRow.decode(upload.key(), upload.value()).content());
    batch.rows().delete(Family.UPLOADS, upload.key());
  }
}
