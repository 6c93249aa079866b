package ninebark.metadata.state;

import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.Command;
import ninebark.metadata.DocumentName;
import ninebark.metadata.LifecycleProgress;
import ninebark.metadata.LockSettings;
import ninebark.metadata.Query;
import ninebark.metadata.Quota;
import ninebark.metadata.Reencoding;
import ninebark.metadata.Reply;
import ninebark.metadata.Report;
import ninebark.metadata.SettingTimes;
import ninebark.metadata.StoreTime;
import ninebark.metadata.Upgrade;
import ninebark.metadata.Versioning;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.LedgerRows;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.RecordRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;
import ninebark.storagenode.record.Since;

/**
 * Applies the commands that concern the whole cluster: buckets, the cluster map, the GC watermark,
 * the garbage queue.
 *
 * <p>This class keeps no state beside the rows of its {@link Batch}. A bucket <em>exists</em> from
 * its creation, and changes of its settings raise its epoch. In an index with one partition, one
 * command deletes it if it is empty. In a split index it is first <em>closing</em>, while all its
 * partitions are searched for objects. It is then <em>deleted</em> only if its epoch is still the
 * same, because a request for its objects reopens it.
 */
final class RootState {
  /** The default quota of an AWS account. */
  static final int MAX_BUCKETS_PER_ACCOUNT = 10_000;

  /** Far more than S3 has kinds of documents; a bucket may have a thousand of some kinds. */
  static final int MAX_DOCUMENTS_PER_BUCKET = 5_000;

  /**
   * Maximum uploads of deleted buckets that one log entry aborts, so that every entry is applied
   * quickly.
   */
  private static final int MAX_ABORTED_PER_ENTRY = 100;

  private static final long MAX_LEASE_MILLIS = 3_600_000;
  private static final int LEASE_NUMBERS = 3;

  private final Batch batch;
  private final Draft rows;

  RootState(Batch batch) {
    this.batch = batch;
    this.rows = batch.rows();
  }

  Reply evaluate(Command.Root<?> command) {
    batch.beginRoot();
    return switch (command) {
      case Command.CreateBucket create -> createBucket(create);
      case Command.DeleteBucket delete -> deleteBucket(delete);
      case Command.DeleteClosedBucket(var bucket, long epoch) -> deleteClosed(bucket, epoch);
      case Command.CopyBucket copy -> done(() -> copyBucket(copy));
      case Command.SetVersioning set -> setVersioning(set);
      case Command.ChangeSetting change -> changeNow(change);
      case Command.CopySetting(var changed, var change) -> change(change, changed);
      case Command.SetAccountQuota(var account, var quota) ->
          done(() -> batch.setQuota(account, quota));
      case Command.ReplaceDocument replace -> replaceDocument(replace);
      case Command.SetReplication set -> setReplication(set);
      case Command.SaveReceived(long partition, var _, var _, var _)
          when partition != batch.bounds().number() ->
          // It has ended, and its changes are delivered.
          new Reply.Done();
      case Command.SaveReceived(var _, var bucket, var received, boolean hasExisting) ->
          done(() -> {
            boolean isUnwatched = ChangeRows.advance(batch, bucket, received, hasExisting);
            // Others have copies of the settings.
            if (isUnwatched && batch.bounds().own().isEmpty()) {
              var _ = deleteDocument(new Command.DeleteDocument(bucket, DocumentName.WATCHED));
            }
          });
      case Command.WatchChanges(var bucket) -> watchChanges(bucket);
      case Command.FinishMigration finish -> finishMigration(finish);
      case Command.PublishClusterMap(var map) -> ClusterMapRows.publish(rows, map);
      case Command.ChangeClusterMap change -> ClusterMapRows.change(rows, change);
      case Command.ReportGaps report -> done(() -> ClusterMapRows.reportGaps(rows, report));
      case Command.RaiseGcWatermark(long createdMillis) ->
          done(() -> batch.raiseGcWatermark(createdMillis));
      case Command.RedateStripes redate -> done(() -> RedatedStripes.redate(rows, redate));
      case Command.CloseGroups(var closed) -> done(() -> batch.closeGroups(closed));
      case Command.RaiseFeatureLevel(long level) -> done(() -> raiseFeatureLevel(level));
      case Command.RecordTime(var first) -> done(() -> TimeRow.begin(rows, first));
      case Command.ConfirmDate(var shown) -> TimeRow.confirm(rows, shown);
      case Command.AcquireLease(var holder, long millis) -> takeLease(holder, millis);
      case Command.ChangeIdentities change -> IdentityRows.change(rows, change);
      case Command.SaveReport(var report) -> done(() -> saveReport(report));
      case Command.ChangeReports change -> changeReports(change);
      case Command.RemoveGarbage(var ids) ->
          done(() -> ids.forEach(id -> GarbageQueue.remove(batch, id)));
      case Command.SaveLifecycleProgress(var progress) -> done(() -> saveProgress(progress));
      case Command.SaveReencoding(var reencoding) -> done(() -> saveReencoding(reencoding));
      case Command.BuildLedger(int rowCount) -> done(() -> batch.buildLedger(rowCount));
      case Command.RemoveQueuedVersions(var entries) ->
          done(() ->
              entries.forEach(
                  entry -> rows.delete(Family.COUNTERS, LedgerRows.queuedVersion(entry))));
      case Command.TrimPartition(int limit) -> PartitionTrim.evaluate(batch, limit);
      case Command.SplitPartition split -> PartitionState.split(batch, split);
      case Command.PlacePartition place -> PartitionState.place(batch, place);
      case Command.EndPartition(var group) -> MergedPartition.end(batch, group);
      case Command.TakePartition(var group, var ended) -> takePartition(group, ended);
      case Command.CollectShare collect -> QuotaShares.collect(batch, collect);
      case Command.GrantShare grant -> done(() -> QuotaShares.grant(batch, grant));
      case Command.AssignPartitionNumber() -> new Reply.PartitionNumber(batch.nextPartition());
      case Command.MoveBodies move -> InlineBodies.move(batch, move);
      case Command.MoveStripes move -> StripeReplacement.evaluate(batch, move);
      case Command.ForgetTombstones forget -> Tombstones.forget(batch, forget);
      case Command.ForgetCompletedUploads(long beforeMillis, int limit) ->
          removeCompletedUploads(beforeMillis, limit);
    };
  }

  private Reply changeReports(Command.ChangeReports change) {
    // The order of a hash map differs between replicas, and so would the work that is counted.
    for (var expected : new TreeMap<>(change.expected()).entrySet()) {
      var found = new QueryEvaluator(rows).evaluate(new Query.ListReports(expected.getKey()));
      if (!Report.digest(found).equals(expected.getValue())) {
        return new Reply.ChangeReports(false);
      }
    }
    change.changes().forEach(this::saveReport);
    return new Reply.ChangeReports(true);
  }

  private void saveReport(Report report) {
    var key = RowKeys.report(report.name());
    if (report.text().isEmpty()) {
      rows.delete(Family.SYSTEM, key);
    } else {
      rows.put(Family.SYSTEM, key, RecordRow.REPORT.encode(key, report));
    }
  }

  private Reply takePartition(UUID group, byte[] ended) {
    if (rows.get(Family.SYSTEM, RowKeys.takenPartition(group)).isPresent()) {
      return new Reply.TakePartition(true);
    }
    var next = batch.bounds().next();
    if (next.filter(each -> each.group().equals(group)).isEmpty()) {
      return new Reply.Moved(next);
    }
    if (!PartitionTrim.isDoneBehind(rows, batch.bounds())) {
      return new Reply.TakePartition(false);
    }
    // The keys of the next partition are unavailable until this command has succeeded.
    rows.budget().liftHardLimit();
    for (var deleted : PartitionMerge.take(batch, MergedPartition.decode(ended))) {
      copyBucket(new Command.CopyBucket(deleted, Optional.empty(), Optional.empty()));
    }
    return new Reply.TakePartition(true);
  }

  private static Reply.Done done(Runnable change) {
    change.run();
    return new Reply.Done();
  }

  private Reply.AcquireLease takeLease(UUID holder, long millis) {
    var row = rows.get(Family.SYSTEM, RowKeys.LEASE);
    if (row.isPresent()) {
      var lease = NumbersRow.decode(RowKeys.LEASE, row.get(), LEASE_NUMBERS);
      var current = new UUID(lease[0], lease[1]);
      // A lease with more than the maximum duration left was taken while the clock was ahead.
      boolean isValid = batch.clock() < lease[2] && lease[2] - batch.clock() <= MAX_LEASE_MILLIS;
      if (!current.equals(holder) && isValid) {
        return new Reply.AcquireLease.HeldByAnother(current);
      }
    }
    rows.put(
        Family.SYSTEM,
        RowKeys.LEASE,
        NumbersRow.encode(
            RowKeys.LEASE,
            holder.getMostSignificantBits(),
            holder.getLeastSignificantBits(),
            batch.clock() + millis));
    return new Reply.AcquireLease.Acquired();
  }

  private Reply.CreateBucket createBucket(Command.CreateBucket create) {
    var byName = RowKeys.bucketName(create.name());
    var existing = rows.get(Family.BUCKETS, byName);
    if (existing.isPresent()) {
      return new Reply.CreateBucket.AlreadyExists(RecordRow.BUCKET.decode(byName, existing.get()));
    }
    var owner = RowKeys.ownerCounter(create.owner());
    long owned = rows.number(Family.COUNTERS, owner).orElse(0L);
    if (owned >= MAX_BUCKETS_PER_ACCOUNT) {
      return new Reply.CreateBucket.TooManyBuckets(MAX_BUCKETS_PER_ACCOUNT);
    }
    var bucket =
        new Bucket(
            batch.nextBucket(),
            create.name(),
            create.owner(),
            create.region(),
            batch.now(),
            1,
            create.objectLockEnabled() ? Versioning.ENABLED : Versioning.OFF,
            create.objectLockEnabled()
                ? Optional.of(new LockSettings(Optional.empty()))
                : Optional.empty(),
            Quota.NONE,
            create.documents().keySet());
    rows.put(Family.BUCKETS, byName, RecordRow.BUCKET.encode(byName, bucket));
    create.documents().forEach((name, text) -> writeDocument(bucket, name, text));
    var ofOwner = RowKeys.bucketOf(create.owner(), create.name().value());
    rows.put(Family.BUCKETS, ofOwner, NumbersRow.encode(ofOwner, bucket.id().value()));
    rows.put(Family.COUNTERS, owner, NumbersRow.encode(owner, owned + 1));
    batch.saveBucket(bucket);
    return new Reply.CreateBucket.Created(bucket);
  }

  private Reply deleteBucket(Command.DeleteBucket delete) {
    if (batch.isPartition()) {
      // Other partitions may have objects of the bucket.
      return new Reply.Moved(batch.bounds().next());
    }
    var found = batch.bucket(delete.bucket());
    if (found.isEmpty()) {
      return new Reply.DeleteBucket.NoSuchBucket();
    }
    if (!batch.isEmpty(delete.bucket()) || found.get().hasOrigin()) {
      return new Reply.DeleteBucket.NotEmpty();
    }
    return remove(found.get());
  }

  private Reply.DeleteBucket deleteClosed(BucketId id, long expectedEpoch) {
    return batch
        .bucket(id)
        .filter(bucket -> bucket.isClosing() && bucket.epoch() == expectedEpoch)
        .map(this::remove)
        .orElseGet(Reply.DeleteBucket.NotEmpty::new);
  }

  private void copyBucket(Command.CopyBucket update) {
    var id = update.bucket();
    var before = batch.bucket(id);
    if (update.copy().isEmpty() && before.isPresent()) {
      batch.removeBucket(id);
      endFeed(id);
      abortUploadsOf(id);
    }
    update
        .copy()
        .filter(copy -> before.isEmpty() || before.get().epoch() <= copy.epoch())
        .ifPresent(copy -> {
          batch.saveBucket(copy);
          update
              .feed()
              .filter(_ -> batch.bounds().has(id))
              .ifPresent(feed -> ChangeRows.copyConsumers(batch, feed));
        });
  }

  /** Ends the change feed of a deleted bucket, unless the last changes are not delivered yet. */
  private void endFeed(BucketId bucket) {
    var _ = ChangeRows.advance(batch, bucket, Map.of(), false);
  }

  private Reply.DeleteBucket remove(Bucket bucket) {
    rows.delete(Family.BUCKETS, RowKeys.bucketName(bucket.name()));
    rows.delete(Family.BUCKETS, RowKeys.bucketOf(bucket.owner(), bucket.name().value()));
    bucket
        .documents()
        .forEach(name -> rows.delete(Family.BUCKETS, RowKeys.document(bucket.id(), name)));
    rows.delete(Family.BUCKETS, RowKeys.document(bucket.id(), SettingTimes.DOCUMENT));
    var owner = RowKeys.ownerCounter(bucket.owner());
    rows.put(
        Family.COUNTERS,
        owner,
        NumbersRow.encode(owner, rows.number(Family.COUNTERS, owner).orElse(0L) - 1));
    rows.delete(Family.SYSTEM, RowKeys.lifecycleProgress(bucket.id()));
    rows.delete(Family.SYSTEM, RowKeys.tieredBucket(bucket.id()));
    batch.removeBucket(bucket.id());
    endFeed(bucket.id());
    abortUploadsOf(bucket.id());
    return new Reply.DeleteBucket.Deleted();
  }

  /**
   * Lets later log entries abort the uploads of a deleted bucket, a few each. As at AWS, they do
   * not prevent the deletion.
   */
  private void abortUploadsOf(BucketId bucket) {
    var deletedBucket = RowKeys.deletedBucket(bucket);
    rows.put(Family.SYSTEM, deletedBucket, NumbersRow.encode(deletedBucket, batch.clock()));
    batch.addDeletedBuckets(1);
  }

  private Reply.ChangeBucket setVersioning(Command.SetVersioning set) {
    var found = batch.bucket(set.bucket());
    if (found.isEmpty()) {
      return new Reply.ChangeBucket.NoSuchBucket();
    }
    boolean disables = set.versioning() == Versioning.OFF;
    boolean breaksLocks = found.get().lock().isPresent() && set.versioning() != Versioning.ENABLED;
    if (breaksLocks
        || (disables && found.get().versioning() != Versioning.OFF)
        || (found.get().isReplicated() && set.versioning() != Versioning.ENABLED)
        || found.get().hasOrigin()) {
      return new Reply.ChangeBucket.InvalidBucketState();
    }
    var bucket = found.get();
    return changed(bucket, set.versioning(), bucket.lock(), bucket.quota(), bucket.documents());
  }

  private Reply.ChangeBucket setLock(Command.SetLockSettings set) {
    var found = batch.bucket(set.bucket());
    if (found.isEmpty()) {
      return new Reply.ChangeBucket.NoSuchBucket();
    }
    if (found.get().versioning() != Versioning.ENABLED) {
      return new Reply.ChangeBucket.InvalidBucketState();
    }
    var bucket = found.get();
    return changed(
        bucket,
        Versioning.ENABLED,
        Optional.of(set.settings()),
        bucket.quota(),
        bucket.documents());
  }

  private Reply.ChangeBucket setQuota(Command.SetQuota set) {
    return batch
        .bucket(set.bucket())
        .map(bucket ->
            changed(bucket, bucket.versioning(), bucket.lock(), set.quota(), bucket.documents()))
        .orElseGet(Reply.ChangeBucket.NoSuchBucket::new);
  }

  private Reply.ChangeBucket putDocument(Command.PutDocument put) {
    var found = batch.bucket(put.bucket());
    if (found.isEmpty()) {
      return new Reply.ChangeBucket.NoSuchBucket();
    }
    var bucket = found.get();
    var documents = new HashSet<>(bucket.documents());
    documents.add(put.name());
    if (put.name().equals(DocumentName.ORIGIN)) {
      if (!canHaveOrigin(bucket)) {
        return new Reply.ChangeBucket.InvalidBucketState();
      }
      for (var other : List.of(DocumentName.COPYING, DocumentName.MIGRATED)) {
        documents.remove(other);
        rows.delete(Family.BUCKETS, RowKeys.document(bucket.id(), other));
      }
    }
    if (documents.size() > MAX_DOCUMENTS_PER_BUCKET) {
      return new Reply.ChangeBucket.TooManyDocuments(MAX_DOCUMENTS_PER_BUCKET);
    }
    writeDocument(bucket, put.name(), put.text());
    return changed(bucket, bucket.versioning(), bucket.lock(), bucket.quota(), documents);
  }

  private Reply.ReplaceDocument replaceDocument(Command.ReplaceDocument replace) {
    var found = batch.bucket(replace.bucket());
    if (found.isEmpty() || found.get().epoch() != replace.expectedEpoch()) {
      return new Reply.ReplaceDocument.BucketChanged();
    }
    var reply =
        replace
            .text()
            .map(text -> changeNow(new Command.PutDocument(replace.bucket(), replace.name(), text)))
            .orElseGet(
                () -> changeNow(new Command.DeleteDocument(replace.bucket(), replace.name())));
    return switch (reply) {
      case Reply.ChangeBucket.Changed _ -> new Reply.ReplaceDocument.Replaced();
      case Reply.ChangeBucket.TooManyDocuments(int limit) ->
          new Reply.ReplaceDocument.TooManyDocuments(limit);
      case Reply.ChangeBucket.NoSuchBucket _, Reply.ChangeBucket.InvalidBucketState _ ->
          new Reply.ReplaceDocument.BucketChanged();
    };
  }

  /**
   * Returns true if the bucket can get an origin. It must be empty, because what it has could be
   * older than the origin's objects, and a key that was deleted earlier has no marker.
   */
  private boolean canHaveOrigin(Bucket bucket) {
    return bucket.hasOrigin()
        || (bucket.versioning() == Versioning.OFF
            && !batch.isPartition()
            && batch.isEmpty(bucket.id()));
  }

  private Reply.FinishMigration finishMigration(Command.FinishMigration finish) {
    var found = batch.bucket(finish.bucket());
    if (found.isEmpty()) {
      return new Reply.FinishMigration.NoSuchBucket();
    }
    if (found.get().hasOrigin() || found.get().isCopying()) {
      for (var name : List.of(DocumentName.ORIGIN, DocumentName.COPYING)) {
        var _ = deleteDocument(new Command.DeleteDocument(finish.bucket(), name));
      }
      var _ = putDocument(new Command.PutDocument(finish.bucket(), DocumentName.MIGRATED, ""));
      found = batch.bucket(finish.bucket());
    }
    if (found.get().versioning() != Versioning.OFF) {
      return new Reply.FinishMigration.Finished(false);
    }
    // Without versioning, there are no other rows in VERSIONS.
    var prefix = RowKeys.bucketPrefix(finish.bucket());
    var markers =
        new OwnRows(rows, batch.bounds())
            .first(finish.limit(), Family.VERSIONS, prefix, RowKeys.after(prefix));
    for (var marker : markers) {
      var stack = new VersionStack(batch, found.get(), RowKeys.keyOf(marker.key()));
      stack.versions().newestInVersions().ifPresent(stack::remove);
    }
    return new Reply.FinishMigration.Finished(markers.size() == finish.limit());
  }

  /** Changes a setting later than any change before, whatever the clock says. */
  private Reply.ChangeBucket changeNow(Command.ChangeSetting change) {
    var next = times(change.bucket()).of(SettingTimes.kindOf(change).orElse("")).plusMillis(1);
    return change(change, batch.now().isAfter(next) ? batch.now() : next);
  }

  /** Changes a setting, unless it was changed later. */
  private Reply.ChangeBucket change(Command.ChangeSetting change, Instant time) {
    var bucket = batch.bucket(change.bucket());
    var kind = SettingTimes.kindOf(change);
    if (bucket.isEmpty() || kind.isEmpty()) {
      return change(change);
    }
    var times = times(change.bucket());
    if (time.isBefore(times.of(kind.get()))) {
      return new Reply.ChangeBucket.Changed(bucket.get());
    }
    var reply = change(change);
    if (reply instanceof Reply.ChangeBucket.Changed) {
      saveTimes(change.bucket(), times.with(kind.get(), time));
    }
    return reply;
  }

  private Reply.ChangeBucket change(Command.ChangeSetting change) {
    return switch (change) {
      case Command.SetLockSettings set -> setLock(set);
      case Command.SetQuota set -> setQuota(set);
      case Command.PutDocument put -> putDocument(put);
      case Command.DeleteDocument delete -> deleteDocument(delete);
      case Command.SetNotifications set -> setNotifications(set);
    };
  }

  private SettingTimes times(BucketId bucket) {
    var key = RowKeys.document(bucket, SettingTimes.DOCUMENT);
    return SettingTimes.parse(
        rows.get(Family.BUCKETS, key).map(value -> RecordRow.DOCUMENT.decode(key, value)));
  }

  private void saveTimes(BucketId bucket, SettingTimes times) {
    var key = RowKeys.document(bucket, SettingTimes.DOCUMENT);
    rows.put(Family.BUCKETS, key, RecordRow.DOCUMENT.encode(key, times.text()));
  }

  private Reply.ChangeBucket setNotifications(Command.SetNotifications set) {
    var reply =
        putOrDelete(
            set.bucket(),
            DocumentName.NOTIFICATION,
            set.configuration(),
            set.consumers().isEmpty());
    if (reply instanceof Reply.ChangeBucket.Changed(var bucket)) {
      ChangeRows.setNotified(batch, bucket, set.configuration(), set.consumers());
    }
    return reply;
  }

  private Reply.ChangeBucket setReplication(Command.SetReplication set) {
    boolean ends = set.consumers().isEmpty();
    var found = batch.bucket(set.bucket());
    if (!ends && found.map(Bucket::versioning).orElse(Versioning.ENABLED) != Versioning.ENABLED) {
      return new Reply.ChangeBucket.InvalidBucketState();
    }
    var before =
        new QueryEvaluator(rows)
            .evaluate(new Query.ReadDocument(set.bucket(), DocumentName.REPLICATION));
    var reply = putOrDelete(set.bucket(), DocumentName.REPLICATION, set.configuration(), ends);
    if (reply instanceof Reply.ChangeBucket.Changed(var bucket)) {
      if (!found.orElseThrow().isReplicated()) {
        // Older objects are copied only if a rule asks for that.
        saveTimes(
            set.bucket(), times(set.bucket()).with(DocumentName.REPLICATION.kind(), batch.now()));
      }
      if (!before.equals(Optional.of(set.configuration()))) {
        saveTimes(
            set.bucket(), times(set.bucket()).with(SettingTimes.REPLICATION_RULES, batch.now()));
      }
      ChangeRows.setReplicating(batch, bucket, set.consumers(), set.complete());
    }
    return reply;
  }

  private Reply.ChangeBucket putOrDelete(
      BucketId bucket, DocumentName name, String text, boolean deletes) {
    return deletes
        ? deleteDocument(new Command.DeleteDocument(bucket, name))
        : putDocument(new Command.PutDocument(bucket, name, text));
  }

  private Reply.ChangeBucket watchChanges(BucketId id) {
    // A retry must not count as a change of settings, after which clients are disconnected.
    var reply =
        batch
            .bucket(id)
            .filter(found -> found.documents().contains(DocumentName.WATCHED))
            .<Reply.ChangeBucket>map(Reply.ChangeBucket.Changed::new)
            .orElseGet(() -> putDocument(new Command.PutDocument(id, DocumentName.WATCHED, "")));
    if (reply instanceof Reply.ChangeBucket.Changed(var bucket)) {
      ChangeRows.watch(batch, bucket);
    }
    return reply;
  }

  private void writeDocument(Bucket bucket, DocumentName name, String text) {
    var key = RowKeys.document(bucket.id(), name);
    rows.put(Family.BUCKETS, key, RecordRow.DOCUMENT.encode(key, text));
  }

  private Reply.ChangeBucket deleteDocument(Command.DeleteDocument delete) {
    var found = batch.bucket(delete.bucket());
    if (found.isEmpty()) {
      return new Reply.ChangeBucket.NoSuchBucket();
    }
    var bucket = found.get();
    if (!bucket.documents().contains(delete.name())) {
      return new Reply.ChangeBucket.Changed(bucket);
    }
    rows.delete(Family.BUCKETS, RowKeys.document(bucket.id(), delete.name()));
    var documents = new HashSet<>(bucket.documents());
    documents.remove(delete.name());
    return changed(bucket, bucket.versioning(), bucket.lock(), bucket.quota(), documents);
  }

  private Reply.ChangeBucket changed(
      Bucket before,
      Versioning versioning,
      Optional<LockSettings> lock,
      Quota quota,
      Set<DocumentName> documents) {
    var after =
        new Bucket(
            before.id(),
            before.name(),
            before.owner(),
            before.region(),
            before.created(),
            before.epoch() + 1,
            versioning,
            lock,
            quota,
            documents);
    var byName = RowKeys.bucketName(before.name());
    rows.put(Family.BUCKETS, byName, RecordRow.BUCKET.encode(byName, after));
    batch.saveBucket(after);
    return new Reply.ChangeBucket.Changed(after);
  }

  static long featureLevelOf(Rows rows) {
    return rows.number(Family.SYSTEM, RowKeys.LEVEL).orElse((long) Since.FIRST);
  }

  private void raiseFeatureLevel(long level) {
    long raised = Math.max(level, featureLevelOf(rows));
    rows.put(Family.SYSTEM, RowKeys.LEVEL, NumbersRow.encode(RowKeys.LEVEL, raised));
    // Up to the oldest level, the log has an entry of its own for this.
    if (level > Upgrade.OLDEST_LEVEL && LedgerRows.Progress.read(rows).isEmpty()) {
      batch.buildLedger(LedgerUpdate.MAX_STEP);
    }
  }

  /** Stores the progress unless the bucket was deleted. */
  private void saveProgress(LifecycleProgress progress) {
    if (batch.bucket(progress.bucket()).isPresent()) {
      var key = RowKeys.lifecycleProgress(progress.bucket());
      rows.put(Family.SYSTEM, key, RecordRow.PROGRESS.encode(key, progress));
    }
  }

  private void saveReencoding(Reencoding next) {
    var key = RowKeys.reencoding(next.storageClass());
    var known = rows.get(Family.SYSTEM, key).map(value -> RecordRow.REENCODING.decode(key, value));
    boolean isNew =
        known.isEmpty()
            || next.started().isAfter(known.get().started())
            // The known run was dated by clocks that were ahead.
            || (featureLevelOf(rows) >= Upgrade.OLDEST_LEVEL
                && StoreTime.isInFuture(known.get().started(), batch.now())
                && !StoreTime.isInFuture(next.started(), batch.now()));
    if (isNew
        || (next.started().equals(known.get().started())
            && known.get().stage() == Reencoding.Stage.RUNNING)) {
      rows.put(Family.SYSTEM, key, RecordRow.REENCODING.encode(key, next));
    }
  }

  private Reply.ForgetCompletedUploads removeCompletedUploads(long beforeMillis, int limit) {
    var until =
        RowKeys.completedSince(beforeMillis == Long.MAX_VALUE ? beforeMillis : beforeMillis + 1);
    var due = rows.first(limit, Family.COMPLETED, RowKeys.completedSince(0), until);
    for (var row : due) {
      rows.delete(Family.COMPLETED, row.key());
      rows.delete(Family.COMPLETED, RowKeys.completedOf(row.key()));
    }
    return new Reply.ForgetCompletedUploads(due.size() < limit);
  }

  /** Aborts some uploads of deleted buckets. */
  void abortUploadsOfDeletedBuckets() {
    if (batch.deletedBucketCount() == 0) {
      return;
    }
    var prefix = RowKeys.deletedBuckets();
    var first = rows.first(1, Family.SYSTEM, prefix, RowKeys.after(prefix));
    if (first.isEmpty()) {
      throw new IllegalStateException(
          "deleted buckets with uploads: found none, expected " + batch.deletedBucketCount());
    }
    var deletedBucket = first.getFirst().key();
    var ofBucket = RowKeys.bucketPrefix(RowKeys.deletedBucketOf(deletedBucket));
    // Uploads of another partition may have been completed there. Trimming removes their rows.
    var uploads =
        new OwnRows(rows, batch.bounds())
            .first(MAX_ABORTED_PER_ENTRY, Family.UPLOADS, ofBucket, RowKeys.after(ofBucket));
    for (var upload : uploads) {
      KeyspaceState.discard(batch, upload);
    }
    if (uploads.size() < MAX_ABORTED_PER_ENTRY) {
      rows.delete(Family.SYSTEM, deletedBucket);
      batch.addDeletedBuckets(-1);
    }
  }
}
