package ninebark.metadata.state;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Content;
import ninebark.metadata.DocumentName;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.PartInfo;
import ninebark.metadata.Query;
import ninebark.metadata.Query.Lookup;
import ninebark.metadata.Quota;
import ninebark.metadata.Reencoding;
import ninebark.metadata.Reply;
import ninebark.metadata.Report;
import ninebark.metadata.UploadId;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.metadata.rows.DamagedRowException;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.ObjectRow;
import ninebark.metadata.rows.RecordRow;
import ninebark.metadata.rows.RepliesRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;
import ninebark.metadata.rows.UploadRow;
import ninebark.metadata.rows.WorkBudget;
import ninebark.storagenode.StripeId;

/** Evaluates queries against one consistent state, each within a {@link WorkBudget}. */
public record QueryEvaluator(Rows rows) {
  /** The result has the type that the query declares. */
  @SuppressWarnings("unchecked")
  public <R> R evaluate(Query<R> query) {
    return (R) new QueryEvaluator(WorkBudget.limit(rows, () -> true)).evaluateUntyped(query);
  }

  private Object evaluateUntyped(Query<?> query) {
    return switch (query) {
      case Query.FindBucket(var name) -> bucket(name);
      case Query.ReadAccessState access ->
          access.withObject(
              new Query.AccessState(
                  IdentityRows.epochOf(rows),
                  access.bucket().flatMap(this::bucket),
                  Optional.empty()),
              this::evaluate);
      case Query.ListIdentityChanges(long afterEpoch, int limit) ->
          IdentityRows.changesAfter(rows, afterEpoch, limit);
      case Query.ListBuckets list -> listBuckets(list);
      case Query.ReadDocument(var bucket, var name) -> document(bucket, name);
      case Query.HeadObject(var bucket, var key, var version) ->
          lookup(bucket, key, version).map(row -> row.info(key));
      case Query.ReadObject(var bucket, var key, var version) -> readObject(bucket, key, version);
      case Query.ReadVersions(var bucket, var versions) ->
          versions.stream()
              .map(each -> readObject(bucket, each.key(), new VersionSelector.Exactly(each.id())))
              .toList();
      case Query.ListVersions(var bucket, var prefix, var delimiter, var after, int limit) ->
          new VersionWalk(rows, bucket, prefix, delimiter).page(after, limit);
      case Query.ListVersionStates(var bucket, var after, int limit) ->
          new VersionWalk(rows, bucket, "", "").states(after, limit);
      case Query.ReadBodies read -> InlineBodies.read(rows, read);
      case Query.ReadReferences read ->
          new VersionReferenceWalk(rows)
              .page(
                  read,
                  each ->
                      lookup(read.bucket(), each.key(), new VersionSelector.Exactly(each.id()))
                          .hit());
      case Query.ListTombstones list -> Tombstones.page(rows, list);
      case Query.ListChangedObjects list -> new ChangedObjectWalk(rows, list).page();
      case Query.ListLifecycleCandidates(var bucket, var prefix, var after, int limit) ->
          new LifecycleCandidateWalk(rows, bucket, prefix).page(after, limit);
      case Query.MeasureHeader measure -> HeaderMeasurement.page(rows, measure);
      case Query.ListBucketsWithDocument list -> bucketsWith(list);
      case Query.ListTieredBuckets list -> tieredBuckets(list);
      case Query.ListAllBuckets(var from, int limit) ->
          buckets(RowKeys.bucketId(from), bucket -> true, limit);
      case Query.ListReencodings() -> reencodings();
      case Query.ListReports(var prefix) -> reports(prefix);
      case Query.FindLifecycleProgress(var bucket) -> {
        var key = RowKeys.lifecycleProgress(bucket);
        yield rows.get(Family.SYSTEM, key).map(value -> RecordRow.PROGRESS.decode(key, value));
      }
      case Query.ReadAnnotation(var bucket, var key, var version, var name) ->
          lookup(bucket, key, version)
              .map(row ->
                  Annotations.find(rows, row.annotations(), name)
                      .map(found ->
                          new Query.Annotation(row.version(), found.info(name), found.content())));
      case Query.ListAnnotations list ->
          lookup(list.bucket(), list.key(), list.version())
              .map(row -> Annotations.list(rows, row, list.prefix(), list.after(), list.limit()));
      case Query.ListStoredParts(var content, int after, int limit) ->
          parts(content).summaries(after, limit);
      case Query.ReadParts(var content, long offset, int limit) ->
          parts(content).parts(offset, limit);
      case Query.ReadSlice read -> parts(read.content()).slice(read);
      case Query.ReadPart(var content, int number) -> parts(content).part(number);
      case Query.ListObjects(var bucket, var prefix, var delimiter, var after, int limit) ->
          new ObjectWalk(bucket, prefix, delimiter).objects(rows, after, limit);
      case Query.FindMissingKeys(var bucket, var keys) -> missingKeys(bucket, keys);
      case Query.FindUpload(var bucket, var key, var upload) ->
          upload(bucket, key, upload).map(row -> row.upload(key, upload));
      case Query.FindCompletedUpload(var bucket, var key, var upload) ->
          completedUpload(rows, bucket, key, upload);
      case Query.ListUploads(
              var bucket,
              var prefix,
              var delimiter,
              var afterKey,
              var afterUpload,
              int limit) ->
          new ObjectWalk(bucket, prefix, delimiter).uploads(rows, afterKey, afterUpload, limit);
      case Query.ListParts list -> listParts(list);
      case Query.CountObjects(var bucket) -> {
        var use = BucketUse.of(rows, bucket);
        yield new Query.Count(use.objects(), use.bytes());
      }
      case Query.MeasureUse(var bucket) -> BucketUse.of(rows, bucket).total();
      case Query.MeasureAccount(var account) -> Batch.accountOf(rows, account);
      case Query.CheckQuota check -> checkQuota(check);
      case Query.ReadClusterMap _ -> ClusterMapRows.read(rows);
      case Query.ReadNewerClusterMap(long epoch) ->
          ClusterMapRows.epoch(rows) > epoch ? ClusterMapRows.read(rows) : Optional.empty();
      case Query.ListClusterMapChanges(long epoch) -> ClusterMapRows.changesAfter(rows, epoch);
      case Query.ListGarbage(var after, long beforeMillis, int limit) ->
          GarbageQueue.list(rows, after, beforeMillis, limit);
      case Query.CountGarbage count -> GarbageQueue.count(rows);
      case Query.ListPacks(var after, int limit) -> GarbageQueue.packs(rows, after, limit);
      case Query.FindPacks(var packs) -> GarbageQueue.packs(rows, packs);
      case Query.ReadLedgerStatus _ -> new LedgerQueries(rows).status();
      case Query.ReadLeftovers _ -> LeftoverTotals.read(rows);
      case Query.ReadLedgerTotals _ -> new LedgerQueries(rows).totals();
      case Query.ListStripes list -> new LedgerQueries(rows).stripes(list);
      case Query.FindReferences find -> new LedgerQueries(rows).references(find);
      case Query.ListQueuedPacks list -> new LedgerQueries(rows).queuedPacks(list);
      case Query.ListDueVersions list -> new LedgerQueries(rows).dueVersions(list);
      case Query.FindKnownStripes(var stripes) -> knownStripes(stripes);
      case Query.FindStripesCreatedSince find -> RedatedStripes.createdSince(rows, find);
      case Query.FindSharedStripes(var stripes) ->
          stripes.stream().filter(stripe -> GarbageQueue.isShared(rows, stripe)).toList();
      case Query.ListReferences(var from, int limit) -> new ReferenceWalk(rows, limit).page(from);
      case Query.ListChangedBuckets list -> BucketJournal.list(rows, list);
      case Query.ListFeeds(var after, int limit) -> ChangeRows.feeds(rows, after, limit);
      case Query.FindFeeds(var bucket) -> ChangeRows.feed(rows, bucket).stream().toList();
      case Query.FindFeed(var bucket, var _) -> ChangeRows.feed(rows, bucket);
      case Query.ListChanges(long partition, var bucket, long after, int limit) ->
          // Those of a partition that was merged away are delivered.
          partition == PartitionState.boundsOf(rows).number()
              ? ChangeRows.changes(rows, bucket, after, limit)
              : List.of();
      case Query.ReadGcWatermark _, Query.ReadLowestGcWatermark _ ->
          IndexState.of(rows).gcWatermark();
      case Query.CountUntrimmedPartitions _ -> PartitionTrim.isDone(rows) ? 0L : 1L;
      case Query.ListTransfers(long beforeMillis) -> Transfers.begunBefore(rows, beforeMillis);
      case Query.ReadEndedPartition ended -> MergedPartition.read(rows);
      case Query.ReadPartitionBounds bounds -> PartitionState.boundsOf(rows);
      case Query.OfPartition _, Query.MeasurePartition _, Query.FindMiddle _ ->
          throw new IllegalArgumentException(
              query + ": must be handled by the replica, not by its rows");
      case Query.ReadLastBucket _ -> IndexState.of(rows).lastBucket();
      case Query.ReadClock clock -> IndexState.of(rows).clock();
      case Query.ReadStoreTime _ -> TimeRow.read(rows);
      case Query.ReadFailedCommands _ -> IndexStateMachine.failedCommandsOf(rows);
      case Query.ReadFeatureLevel level -> RootState.featureLevelOf(rows);
      case Query.ReadReplicaFeatureLevel _,
          Query.ReadReplicaFreeSpace _,
          Query.ReadReplicaRoom _,
          Query.ShareDemand _,
          Query.ReadReplicaClock _,
          Query.ReadReplicaDigest _,
          Query.OfFollower _,
          Query.ReadReplicaAz _ ->
          throw new IllegalArgumentException(
              query + ": must be handled by the replica, not by its rows");
    };
  }

  private Optional<Quota.Excess> checkQuota(Query.CheckQuota check) {
    var key = RowKeys.bucketId(check.bucket());
    var found = rows.get(Family.BUCKETS, key).map(row -> RecordRow.BUCKET.decode(key, row));
    if (found.isEmpty() || replaces(found.get(), check)) {
      return Optional.empty();
    }
    var bucket = found.get();
    int objects = check.part().isPresent() ? 0 : 1;
    var batch = new Batch(new Draft(rows), 0);
    if (batch.isPartition()) {
      return QuotaShares.excess(batch, bucket, new Query.Count(objects, check.length()));
    }
    var before = BucketUse.of(rows, bucket.id()).total();
    var after = new Query.Count(before.objects() + objects, before.bytes() + check.length());
    var account = Batch.accountOf(rows, bucket.owner());
    return bucket
        .quota()
        .excess(Quota.Scope.BUCKET, before, after)
        .or(() -> account.excess(account.plus(objects, check.length())));
  }

  /** Returns true if the checked part or object replaces an existing part or object. */
  private boolean replaces(Bucket bucket, Query.CheckQuota check) {
    if (check.part().isPresent()) {
      var part = check.part().get();
      return upload(bucket.id(), check.key(), part.upload())
          .flatMap(row -> rows.get(Family.PARTS, RowKeys.part(row.content(), part.number())))
          .isPresent();
    }
    if (bucket.versioning() == Versioning.ENABLED) {
      return false;
    }
    return switch (lookup(bucket.id(), check.key(), new VersionSelector.Exactly(VersionId.NULL))) {
      case Lookup.Hit<?> _, Lookup.DeleteMarker<?> _ -> true;
      case Lookup.NoSuchKey<?> _, Lookup.NoSuchVersion<?> _ -> false;
    };
  }

  private Optional<Bucket> bucket(BucketName name) {
    var key = RowKeys.bucketName(name);
    return rows.get(Family.BUCKETS, key).map(value -> RecordRow.BUCKET.decode(key, value));
  }

  private List<Bucket> listBuckets(Query.ListBuckets list) {
    var found = new ArrayList<Bucket>();
    var ofOwner = RowKeys.bucketsOf(list.owner());
    var from = RowKeys.bucketOf(list.owner(), list.prefix());
    var after = RowKeys.bucketOf(list.owner(), list.after());
    try (var walk = rows.scan(Family.BUCKETS, from, RowKeys.after(from))) {
      if (!list.after().isEmpty()) {
        walk.seek(RowKeys.justAfter(after));
      }
      for (; walk.isValid() && found.size() < list.limit(); walk.next()) {
        var name =
            new String(
                walk.key(),
                ofOwner.length,
                walk.keyLength() - ofOwner.length,
                StandardCharsets.UTF_8);
        found.add(bucket(new BucketName(name)).orElseThrow());
      }
    }
    return found;
  }

  private List<Bucket> bucketsWith(Query.ListBucketsWithDocument query) {
    return buckets(
        query.after().map(RowKeys::bucketId).map(RowKeys::justAfter).orElse(RowKeys.bucketIds()),
        bucket -> bucket.documents().contains(query.document()),
        query.limit());
  }

  private List<Bucket> buckets(byte[] from, Predicate<Bucket> filter, int limit) {
    var found = new ArrayList<Bucket>();
    try (var walk = rows.scan(Family.BUCKETS, from, RowKeys.after(RowKeys.bucketIds()))) {
      for (; walk.isValid() && found.size() < limit; walk.next()) {
        var row = walk.row();
        var bucket = RecordRow.BUCKET.decode(row.key(), row.value());
        if (filter.test(bucket)) {
          found.add(bucket);
        }
      }
    }
    return found;
  }

  private List<Reencoding> reencodings() {
    return rows.all(Family.SYSTEM, RowKeys.reencodings()).stream()
        .map(row -> RecordRow.REENCODING.decode(row.key(), row.value()))
        .toList();
  }

  private List<Report> reports(String prefix) {
    return rows.all(Family.SYSTEM, RowKeys.report(prefix)).stream()
        .map(row -> RecordRow.REPORT.decode(row.key(), row.value()))
        .toList();
  }

  private List<Bucket> tieredBuckets(Query.ListTieredBuckets query) {
    var found = new ArrayList<Bucket>();
    var all = RowKeys.tieredBuckets();
    var from = query.after().map(RowKeys::tieredBucket).map(RowKeys::justAfter).orElse(all);
    try (var walk = rows.scan(Family.SYSTEM, from, RowKeys.after(all))) {
      for (; walk.isValid() && found.size() < query.limit(); walk.next()) {
        var key = RowKeys.bucketId(RowKeys.tieredBucketOf(walk.row().key()));
        rows.get(Family.BUCKETS, key)
            .ifPresent(value -> found.add(RecordRow.BUCKET.decode(key, value)));
      }
    }
    return found;
  }

  private Optional<String> document(BucketId bucket, DocumentName name) {
    var key = RowKeys.document(bucket, name);
    return rows.get(Family.BUCKETS, key).map(value -> RecordRow.DOCUMENT.decode(key, value));
  }

  /**
   * Looks a version up. Without a current object it reads VERSIONS, which holds a delete marker or
   * nothing. Rows may change between the two reads: an object found there was current before, so
   * the lookup starts again.
   */
  private Lookup<ObjectRow> lookup(BucketId bucket, ObjectKey key, VersionSelector selector) {
    var versions = new KeyVersions(rows, bucket, key);
    return switch (selector) {
      case VersionSelector.Current() -> {
        while (true) {
          var current = versions.current();
          if (current.isPresent()) {
            yield new Lookup.Hit<>(current.get().row());
          }
          var newest = versions.newestInVersions();
          if (newest.isEmpty()) {
            yield new Lookup.NoSuchKey<>();
          }
          if (newest.get() instanceof StoredVersion.DeleteMarker marker) {
            yield marker(marker);
          }
        }
      }
      case VersionSelector.Exactly(var id) ->
          versions
              .find(id)
              .map(version ->
                  switch (version) {
                    case StoredVersion.ObjectVersion stored -> new Lookup.Hit<>(stored.row());
                    case StoredVersion.DeleteMarker marker ->
                        QueryEvaluator.<ObjectRow>marker(marker);
                  })
              .orElseGet(Lookup.NoSuchVersion::new);
    };
  }

  private List<ObjectKey> missingKeys(BucketId bucket, List<ObjectKey> keys) {
    var row = RowKeys.bucketId(bucket);
    boolean hasOrigin =
        rows.get(Family.BUCKETS, row)
            .map(value -> RecordRow.BUCKET.decode(row, value).hasOrigin())
            .orElse(false);
    return hasOrigin
        ? keys.stream()
            .filter(key -> new KeyVersions(rows, bucket, key).newest().isEmpty())
            .toList()
        : List.of();
  }

  private static <T> Lookup<T> marker(StoredVersion.DeleteMarker marker) {
    return new Lookup.DeleteMarker<>(marker.id(), marker.row().modified());
  }

  /**
   * A content row never changes, so two reads see one consistent state. If the content row is
   * missing, the object was replaced between the reads.
   */
  private Lookup<Query.StoredObject> readObject(
      BucketId bucket, ObjectKey key, VersionSelector selector) {
    var found = lookup(bucket, key, selector);
    while (found instanceof Lookup.Hit<ObjectRow>(var row)) {
      var content = content(new KeyPosition(bucket, key), row.place());
      if (content.isPresent()) {
        return new Lookup.Hit<>(new Query.StoredObject(row.info(key), content.get()));
      }
      found = lookup(bucket, key, selector);
      if (found instanceof Lookup.Hit<ObjectRow>(var again) && again.place().equals(row.place())) {
        throw new DamagedRowException("content of " + bucket + "/" + key + ": the row is missing");
      }
    }
    return found.map(row -> {
      throw new IllegalStateException("only a hit has a row: " + row);
    });
  }

  private Optional<Content> content(KeyPosition object, ObjectRow.Place place) {
    return switch (place) {
      case ObjectRow.Place.Inline(long number) -> content(number);
      case ObjectRow.Place.Striped(long number) -> content(number);
      case ObjectRow.Place.Parts(long content, int count) ->
          Optional.of(new Content.Parts(object, content, count));
    };
  }

  private Optional<Content> content(long number) {
    var key = RowKeys.content(number);
    return rows.get(Family.CONTENTS, key).map(value -> RecordRow.CONTENT.decode(key, value));
  }

  private PartQueries parts(Content.Parts content) {
    return new PartQueries(rows, content.contentId());
  }

  private Optional<UploadRow> upload(BucketId bucket, ObjectKey key, UploadId upload) {
    var row = RowKeys.upload(bucket, key, upload);
    return rows.get(Family.UPLOADS, row).map(value -> UploadRow.decode(row, value));
  }

  static Optional<Reply.CompleteUpload.Completed> completedUpload(
      Rows rows, BucketId bucket, ObjectKey key, UploadId upload) {
    var row = RowKeys.completed(bucket, key, upload);
    return rows.get(Family.COMPLETED, row)
        .map(value -> RepliesRow.decode(row, value).getFirst())
        .map(Reply.CompleteUpload.Completed.class::cast);
  }

  private List<PartInfo> listParts(Query.ListParts list) {
    return upload(list.bucket(), list.key(), list.upload())
        .map(
            upload -> new PartQueries(rows, upload.content()).summaries(list.after(), list.limit()))
        .orElseGet(List::of);
  }

  private List<StripeId> knownStripes(List<StripeId> stripes) {
    return stripes.stream()
        .filter(stripe -> GarbageQueue.isKnown(rows, RowKeys.stripe(stripe)))
        .toList();
  }
}
