package ninebark.metadata.state;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import ninebark.metadata.AccessTier;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.Change;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Command;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.Requester;
import ninebark.metadata.Restore;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.rows.ChangesRow;
import ninebark.metadata.rows.ConsumersRow;
import ninebark.metadata.rows.Cursor;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.ObjectRow;
import ninebark.metadata.rows.RecordRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;

/**
 * The rows of the change feeds. A bucket has one in each of its partitions while it has consumers;
 * other buckets cost nothing.
 *
 * <p>Invariant: the rows of a feed have all changes after {@code removed}, up to {@code last}. The
 * first rows may have older ones too. They are removed once all consumers have received them, or
 * when there are too many; a consumer sees by the numbers what it missed.
 */
final class ChangeRows {
  /** Maximum changes that a feed keeps for a consumer that does not receive them. */
  static final int MAX_CHANGES = 1_000_000;

  /** Maximum changes in a row, so that reading a few does not decode many. */
  private static final int MAX_ROW_CHANGES = 50;

  /** Maximum changes that one command removes, so that every log entry is applied quickly. */
  static final int MAX_REMOVED = 5_000;

  /** Age up to which changes of a deleted bucket wait. Its rules can no longer be changed. */
  private static final Duration KEPT_AFTER_DELETION = Duration.ofDays(7);

  private ChangeRows() {}

  /**
   * First and last change of a feed.
   *
   * @param deleted no row ends with this change or an older one. It is below {@code removed} while
   *     more rows must be deleted than one command may
   */
  private record Bounds(long last, long removed, long deleted) {
    static Bounds read(Rows rows, byte[] key) {
      return rows.get(Family.CHANGES, key)
          .map(value -> NumbersRow.decode(key, value, 3))
          .map(numbers -> new Bounds(numbers[0], numbers[1], numbers[2]))
          .orElseGet(() -> new Bounds(0, 0, 0));
    }

    void write(Draft rows, byte[] key) {
      rows.put(Family.CHANGES, key, NumbersRow.encode(key, last, removed, deleted));
    }

    /** Deletes the rows of at most so many removed changes, and returns the bounds after that. */
    Bounds deleteRows(Draft rows, BucketId bucket, int limit) {
      long until = Math.min(removed, deleted + limit);
      if (deleted < until) {
        var from = RowKeys.change(bucket, deleted + 1);
        rows.first(limit, Family.CHANGES, from, RowKeys.change(bucket, until + 1))
            .forEach(row -> rows.delete(Family.CHANGES, row.key()));
      }
      return new Bounds(last, removed, until);
    }
  }

  /** Records that the current command added an object. */
  static void added(Batch batch, Bucket bucket, ObjectKey key, ObjectRow row) {
    if (bucket.hasConsumers()) {
      createdBy(batch.command(), batch.requester())
          .map(kind -> batch.isTransfer() ? Change.Kind.COPY : kind)
          .ifPresent(kind ->
              add(batch, bucket, of(kind, key, row, Change.Detail.Described.of(row.headers()))));
    }
  }

  /** Records that the current command removed a version, or added a delete marker. */
  static void removed(
      Batch batch, Bucket bucket, ObjectKey key, VersionId version, boolean isMarkerAdded) {
    if (bucket.hasConsumers()) {
      removedBy(batch.command(), isMarkerAdded)
          .ifPresent(kind ->
              add(
                  batch,
                  bucket,
                  new Change(
                      0,
                      kind,
                      key,
                      version,
                      Optional.empty(),
                      0,
                      Instant.EPOCH,
                      Optional.empty(),
                      Optional.<Change.Detail>of(new Change.Detail.Retained(Optional.empty(), true))
                          .filter(_ -> kind == Change.Kind.DELETE && Tombstones.isBypass(batch)))));
    }
  }

  /** Records that the current command changed the metadata of a version. */
  static void rewritten(Batch batch, Bucket bucket, ObjectKey key, ObjectRow row) {
    // A renamed object keeps its metadata.
    if (bucket.hasConsumers() && !batch.isTransfer()) {
      batch
          .command()
          .flatMap(command -> rewrittenBy(command, row, batch.now()))
          .ifPresent(
              happened -> add(batch, bucket, of(happened.kind(), key, row, happened.detail())));
      if (batch.command().filter(Command.RestoreObject.class::isInstance).isPresent()) {
        schedule(batch, bucket, key, row);
      }
    }
  }

  /** Returns a change, whose number, time and requester are set when it is added. */
  private static Change of(
      Change.Kind kind, ObjectKey key, ObjectRow row, Optional<Change.Detail> detail) {
    return new Change(
        0,
        kind,
        key,
        row.version(),
        Optional.of(row.etag()),
        row.length(),
        Instant.EPOCH,
        Optional.empty(),
        detail);
  }

  private static Optional<Change.Kind> createdBy(
      Optional<Command.Keyspace<?>> command, Optional<Requester> requester) {
    return command.map(each ->
        switch (each) {
          case Command.CopyObject _, Command.RenameObject _ -> Change.Kind.COPY;
          case Command.CompleteUpload _ -> Change.Kind.COMPLETE_UPLOAD;
          case Command.PutObject _,
              Command.DeleteObject _,
              Command.ImportDeleteMarker _,
              Command.BeginTransfer _,
              Command.EndTransfer _,
              Command.VersionChange _,
              Command.CreateUpload _,
              Command.PutPart _,
              Command.AbortUpload _,
              Command.Expire _,
              Command.RestoreObject _,
              Command.RecordAccess _,
              Command.Transition _ ->
              requester.map(Requester::creates).orElse(Change.Kind.PUT);
        });
  }

  private static Optional<Change.Kind> removedBy(
      Optional<Command.Keyspace<?>> command, boolean isMarkerAdded) {
    return command.map(each ->
        each instanceof Command.Expire
            ? isMarkerAdded ? Change.Kind.EXPIRE_BY_DELETE_MARKER : Change.Kind.EXPIRE
            : isMarkerAdded ? Change.Kind.ADD_DELETE_MARKER : Change.Kind.DELETE);
  }

  /** Kind of a change, with the fields that only this kind has. */
  private record Happened(Change.Kind kind, Optional<Change.Detail> detail) {
    Happened(Change.Kind kind) {
      this(kind, Optional.empty());
    }

    Happened(Change.Kind kind, Change.Detail detail) {
      this(kind, Optional.of(detail));
    }
  }

  /** Returns nothing for changes that no consumer needs. */
  private static Optional<Happened> rewrittenBy(
      Command.Keyspace<?> command, ObjectRow row, Instant now) {
    return switch (command) {
      case Command.SetTags(_, _, _, var tags, _) ->
          Optional.of(
              new Happened(tags.isEmpty() ? Change.Kind.DELETE_TAGS : Change.Kind.PUT_TAGS));
      case Command.SetGrants _ -> Optional.of(new Happened(Change.Kind.PUT_ACL));
      case Command.SetRetention set ->
          Optional.of(
              new Happened(
                  Change.Kind.PUT_RETENTION,
                  new Change.Detail.Retained(set.retention(), set.bypassGovernance())));
      case Command.SetLegalHold _ -> Optional.of(new Happened(Change.Kind.PUT_LEGAL_HOLD));
      case Command.PutAnnotation put ->
          Optional.of(
              new Happened(
                  Change.Kind.PUT_ANNOTATION,
                  new Change.Detail.Annotation(put.name(), put.length(), Optional.of(put.etag()))));
      case Command.DeleteAnnotation delete ->
          Optional.of(
              new Happened(
                  Change.Kind.DELETE_ANNOTATION,
                  new Change.Detail.Annotation(delete.name(), 0, Optional.empty())));
      case Command.ReportReplication report ->
          report.event().map(reason -> new Happened(Change.Kind.FAIL_REPLICATION, reason));
      // Another request for a readable version only changes when that ends.
      case Command.RestoreObject _ ->
          row.restore()
              .filter(restore -> !restore.ready().isBefore(now))
              .map(_ -> new Happened(Change.Kind.RESTORE));
      case Command.Transition moved when !moved.fromClass().equals(moved.toClass()) ->
          Optional.of(
              new Happened(Change.Kind.TRANSITION, new Change.Detail.Moved(moved.toClass())));
      case Command.Transition moved ->
          moved
              .tierChange()
              .map(Command.TierChange::to)
              .filter(AccessTier::isArchive)
              .map(tier -> new Happened(Change.Kind.ARCHIVE, new Change.Detail.Archived(tier)));
      case Command.PutObject _,
          Command.DeleteObject _,
          Command.ImportDeleteMarker _,
          Command.CopyObject _,
          Command.RenameObject _,
          Command.BeginTransfer _,
          Command.EndTransfer _,
          Command.CreateUpload _,
          Command.PutPart _,
          Command.CompleteUpload _,
          Command.AbortUpload _,
          Command.Expire _,
          Command.RecordAccess _ ->
          Optional.empty();
    };
  }

  /** Stores the changes that happen when a restored version becomes readable, and when it ends. */
  private static void schedule(Batch batch, Bucket bucket, ObjectKey key, ObjectRow row) {
    var restore = row.restore().orElseThrow();
    var detail =
        Optional.<Change.Detail>of(
            new Change.Detail.Restored(row.storageClass(), restore.ready(), restore.expires()));
    if (!restore.ready().isBefore(batch.now())) {
      schedule(batch, bucket, restore.ready(), of(Change.Kind.FINISH_RESTORE, key, row, detail));
    }
    if (!restore.expires().equals(Restore.PERMANENT)) {
      schedule(batch, bucket, restore.expires(), of(Change.Kind.END_RESTORE, key, row, detail));
    }
  }

  private static void schedule(Batch batch, Bucket bucket, Instant due, Change change) {
    var at = RowKeys.dueChange(bucket.id(), due.toEpochMilli(), change.key(), change.version());
    batch.rows().put(Family.CHANGES, at, RecordRow.CHANGE.encode(at, change));
  }

  /** Adds the changes that are due, unless the restore was replaced or its version removed. */
  private static void addDue(Batch batch, BucketId id) {
    var rows = batch.rows();
    var bucket = batch.bucket(id);
    long until = bucket.isPresent() ? batch.clock() + 1 : Long.MAX_VALUE;
    for (var row :
        rows.first(
            MAX_REMOVED,
            Family.CHANGES,
            RowKeys.dueChanges(id, 0),
            RowKeys.dueChanges(id, until))) {
      var change = RecordRow.CHANGE.decode(row.key(), row.value());
      rows.delete(Family.CHANGES, row.key());
      if (bucket.filter(Bucket::hasConsumers).isPresent()
          && batch.bounds().contains(new KeyPosition(id, change.key()))
          && isRestored(rows, id, change)) {
        add(batch, bucket.get(), change);
      }
    }
    batch.saveChanges();
  }

  private static boolean isRestored(Rows rows, BucketId bucket, Change change) {
    return change.detail().orElseThrow() instanceof Change.Detail.Restored(_, var ready, var end)
        && new KeyVersions(rows, bucket, change.key())
            .find(new VersionSelector.Exactly(change.version()))
            .filter(found ->
                found instanceof StoredVersion.ObjectVersion(var row, _)
                    && row.restore().equals(Optional.of(new Restore(ready, end))))
            .isPresent();
  }

  private static void add(Batch batch, Bucket bucket, Change change) {
    batch.addChange(
        bucket.id(),
        new Change(
            0,
            change.kind(),
            change.key(),
            change.version(),
            change.etag(),
            change.length(),
            batch.now(),
            batch.requester(),
            change.detail()));
  }

  /** Numbers changes, and writes them behind the others of a feed. */
  static void append(Draft rows, BucketId bucket, List<Change> changes) {
    var boundsKey = RowKeys.feed(bucket);
    var before = Bounds.read(rows, boundsKey);
    long last = before.last();
    for (int first = 0; first < changes.size(); first += MAX_ROW_CHANGES) {
      var numbered = new ArrayList<Change>();
      for (var change : changes.subList(first, Math.min(changes.size(), first + MAX_ROW_CHANGES))) {
        numbered.add(change.withSequence(++last));
      }
      var at = RowKeys.change(bucket, last);
      rows.put(Family.CHANGES, at, RecordRow.CHANGES.encode(at, new ChangesRow(numbered)));
    }
    long removed = Math.max(before.removed(), last - MAX_CHANGES);
    new Bounds(last, removed, before.deleted())
        .deleteRows(rows, bucket, changes.size())
        .write(rows, boundsKey);
  }

  /**
   * Sets the destinations of a bucket's notifications. New ones receive the changes from now on.
   */
  static void setNotified(Batch batch, Bucket bucket, String notifications, Set<String> names) {
    setConsumers(batch, bucket, notifications, names, Set.of(), false);
  }

  /**
   * Sets the consumers that copy a bucket's changes to other stores.
   *
   * @param complete those that first receive everything that exists
   */
  static void setReplicating(Batch batch, Bucket bucket, Set<String> names, Set<String> complete) {
    var notifications =
        consumers(batch.rows(), bucket.id()).map(ConsumersRow::notifications).orElse("");
    setConsumers(batch, bucket, notifications, names, complete, true);
  }

  /** Sets one kind of consumers and keeps the other. Without any, the feed ends. */
  private static void setConsumers(
      Batch batch,
      Bucket bucket,
      String notifications,
      Set<String> names,
      Set<String> complete,
      boolean areReplicating) {
    var rows = batch.rows();
    var before = consumers(rows, bucket.id());
    if (before.isEmpty() && names.isEmpty()) {
      return;
    }
    if (!names.isEmpty()) {
      resume(rows, bucket.id());
    }
    var known = before.map(ConsumersRow::positions).orElse(Map.of());
    long last = Bounds.read(rows, RowKeys.feed(bucket.id())).last();
    var positions = new HashMap<>(known);
    positions.keySet().removeIf(name -> ChangeFeed.isReplication(name) == areReplicating);
    names.forEach(name ->
        positions.put(
            name, complete.contains(name) ? ChangeFeed.NOTHING : known.getOrDefault(name, last)));
    write(
        rows,
        new ConsumersRow(bucket, notifications, before.flatMap(ConsumersRow::watched), positions));
  }

  /**
   * Sets the consumers of a partition's copy of a bucket to those of the root partition. New ones
   * receive the changes from now on, and first everything that exists if they do so there.
   */
  static void copyConsumers(Batch batch, ChangeFeed first) {
    var rows = batch.rows();
    var id = first.bucket().id();
    if (first.watched().isPresent() || !first.positions().isEmpty()) {
      resume(rows, id);
    }
    var known = consumers(rows, id).map(ConsumersRow::positions).orElse(Map.of());
    long last = Bounds.read(rows, RowKeys.feed(id)).last();
    var positions = new HashMap<String, Long>();
    first
        .positions()
        .forEach((name, position) ->
            positions.put(
                name, position == ChangeFeed.NOTHING ? position : known.getOrDefault(name, last)));
    write(
        rows, new ConsumersRow(first.bucket(), first.notifications(), first.watched(), positions));
  }

  /** Keeps the changes for clients that watch the bucket. */
  static void watch(Batch batch, Bucket bucket) {
    resume(batch.rows(), bucket.id());
    var before = consumers(batch.rows(), bucket.id());
    write(
        batch.rows(),
        new ConsumersRow(
            bucket,
            before.map(ConsumersRow::notifications).orElse(""),
            Optional.of(batch.now()),
            before.map(ConsumersRow::positions).orElse(Map.of())));
  }

  /**
   * Leaves out a number if a feed had no consumers for some time. So a client that comes back with
   * an old position sees that changes are missing.
   */
  private static void resume(Draft rows, BucketId bucket) {
    if (consumers(rows, bucket)
        .filter(row -> row.watched().isEmpty() && row.positions().isEmpty())
        .isPresent()) {
      var key = RowKeys.feed(bucket);
      var before = Bounds.read(rows, key);
      new Bounds(before.last() + 1, before.last() + 1, before.deleted())
          .deleteRows(rows, bucket, MAX_REMOVED)
          .write(rows, key);
    }
  }

  /** Returns the test for the names of a bucket's consumers. */
  static Predicate<String> isConsumer(Rows rows, BucketId bucket) {
    return name ->
        consumers(rows, bucket).filter(row -> row.positions().containsKey(name)).isPresent();
  }

  private static Optional<ConsumersRow> consumers(Rows rows, BucketId bucket) {
    var key = RowKeys.consumers(bucket);
    return rows.get(Family.CHANGES, key).map(value -> RecordRow.CONSUMERS.decode(key, value));
  }

  private static void write(Draft rows, ConsumersRow consumers) {
    var key = RowKeys.consumers(consumers.bucket().id());
    rows.put(Family.CHANGES, key, RecordRow.CONSUMERS.encode(key, consumers));
  }

  /**
   * Saves what consumers have received, and removes changes that are no longer needed.
   *
   * @param hasExisting as in {@link Command.SaveReceived}
   * @return true if the bucket was watched until now
   */
  static boolean advance(
      Batch batch, BucketId bucket, Map<String, Long> received, boolean hasExisting) {
    var rows = batch.rows();
    var found = consumers(rows, bucket);
    if (found.isEmpty()) {
      return false;
    }
    addDue(batch, bucket);
    var boundsKey = RowKeys.feed(bucket);
    var bounds = Bounds.read(rows, boundsKey);
    var positions = new HashMap<>(found.get().positions());
    received.forEach((name, position) ->
        positions.computeIfPresent(
            name,
            (_, known) ->
                known == ChangeFeed.NOTHING && !hasExisting
                    ? known
                    : Math.max(known, Math.min(position, bounds.last()))));
    boolean isDeleted = batch.bucket(bucket).isEmpty();
    var oldest = batch.time().earliest().minus(ChangeFeed.WATCHED_FOR);
    var watched = found.get().watched().filter(time -> !isDeleted && time.isAfter(oldest));
    long most = bounds.removed() + MAX_REMOVED;
    long last =
        Math.min(
            positions.values().stream().mapToLong(each -> each).min().orElse(bounds.last()), most);
    if (isDeleted) {
      var tooOld = batch.time().earliest().minus(KEPT_AFTER_DELETION);
      last = Math.max(last, lastOld(batch, bucket, bounds.removed(), most, tooOld));
    }
    long removed =
        Math.max(
            bounds.removed(),
            watched.isEmpty() ? last : lastOld(batch, bucket, bounds.removed(), last, oldest));
    var after =
        new Bounds(bounds.last(), removed, bounds.deleted()).deleteRows(rows, bucket, MAX_REMOVED);
    if (after.deleted() == after.last() && isDeleted) {
      rows.delete(Family.CHANGES, RowKeys.consumers(bucket));
      rows.delete(Family.CHANGES, boundsKey);
      return false;
    }
    after.write(rows, boundsKey);
    var old = found.get();
    write(rows, new ConsumersRow(old.bucket(), old.notifications(), watched, positions));
    return old.watched().isPresent() && watched.isEmpty();
  }

  /**
   * Adds the feed of a bucket in another partition to this partition's feed. Their changes so far
   * are removed, so a consumer that has not received all of them sees a gap of as many.
   *
   * @param limit the most rows to remove; repeated until none is left
   * @return true if none is left
   */
  static boolean merge(Draft rows, Rows other, BucketId bucket, int limit) {
    var old =
        rows.first(
            limit,
            Family.CHANGES,
            RowKeys.change(bucket, 0),
            RowKeys.change(bucket, Long.MAX_VALUE));
    old.forEach(row -> rows.delete(Family.CHANGES, row.key()));
    if (old.size() == limit) {
      return false;
    }
    var boundsKey = RowKeys.feed(bucket);
    var here = Bounds.read(rows, boundsKey);
    var there = Bounds.read(other, boundsKey);
    var added = consumers(other, bucket).orElseThrow();
    var known = consumers(rows, bucket);
    long last = Math.max(here.last(), there.last());
    var positions = new HashMap<String, Long>();
    // The settings are those of this partition, and the other partition's copy may be older or
    // newer.
    var row = known.orElse(added);
    for (var name : row.positions().keySet()) {
      long own = known.isEmpty() ? here.last() : row.positions().get(name);
      long missing = ChangeFeed.isReplication(name) ? ChangeFeed.NOTHING : there.last();
      long position = added.positions().getOrDefault(name, missing);
      long waiting = here.last() - own + there.last() - position;
      positions.put(
          name,
          Math.min(own, position) == ChangeFeed.NOTHING
              ? ChangeFeed.NOTHING
              : Math.max(0, last - waiting));
    }
    write(rows, new ConsumersRow(row.bucket(), row.notifications(), row.watched(), positions));
    new Bounds(last, last, last).write(rows, boundsKey);
    other
        .first(
            Integer.MAX_VALUE,
            Family.CHANGES,
            RowKeys.dueChanges(bucket, 0),
            RowKeys.dueChanges(bucket, Long.MAX_VALUE))
        .forEach(due -> rows.put(Family.CHANGES, due.key(), due.value()));
    return true;
  }

  /**
   * Lets the changes of a bucket continue after those of a partition that was merged away and had
   * no receivers any more.
   */
  static void take(Batch batch, Rows ended, BucketId bucket) {
    var rows = batch.rows();
    var boundsKey = RowKeys.feed(bucket);
    var here = Bounds.read(rows, boundsKey);
    long last = Bounds.read(ended, boundsKey).last();
    boolean isDrained = here.last() == here.removed();
    if (consumers(rows, bucket).isEmpty()) {
      consumers(ended, bucket).ifPresent(row -> write(rows, row));
    }
    if (last > here.last() && isDrained && !batch.bucket(bucket).orElseThrow().hasConsumers()) {
      boolean hasRows = here.deleted() < here.last();
      new Bounds(last, last, hasRows ? here.deleted() : last).write(rows, boundsKey);
    }
  }

  /**
   * Returns the number of the last change that is not newer than a time, at most {@code limit}.
   *
   * @param after number of a change that is known to be so old
   */
  private static long lastOld(Batch batch, BucketId bucket, long after, long limit, Instant time) {
    long last = after;
    try (var walk = scan(batch.rows(), bucket, after)) {
      for (; last < limit && walk.isValid(); walk.next()) {
        var newest = decode(walk).getLast();
        if (batch.corrected(newest.time()).isAfter(time)) {
          break;
        }
        last = newest.sequence();
      }
    }
    return Math.min(last, limit);
  }

  /** Returns a cursor over the rows with the changes after this number. */
  private static Cursor scan(Rows rows, BucketId bucket, long after) {
    var until = RowKeys.change(bucket, Long.MAX_VALUE);
    return rows.scan(Family.CHANGES, RowKeys.change(bucket, after + 1), until);
  }

  private static List<Change> decode(Cursor at) {
    var row = at.row();
    return RecordRow.CHANGES.decode(row.key(), row.value()).changes();
  }

  /** Lists feeds by bucket, those after {@code after}. */
  static List<ChangeFeed> feeds(Rows rows, Optional<BucketId> after, int limit) {
    var from = after.map(RowKeys::consumers).map(RowKeys::justAfter).orElseGet(RowKeys::feeds);
    var partition = PartitionState.boundsOf(rows);
    return rows.first(limit, Family.CHANGES, from, RowKeys.after(RowKeys.feeds())).stream()
        .flatMap(row -> feed(rows, partition, RowKeys.taggedBucketOf(row.key())).stream())
        .toList();
  }

  static Optional<ChangeFeed> feed(Rows rows, BucketId bucket) {
    return feed(rows, PartitionState.boundsOf(rows), bucket);
  }

  private static Optional<ChangeFeed> feed(Rows rows, PartitionBounds partition, BucketId bucket) {
    var bounds = Bounds.read(rows, RowKeys.feed(bucket));
    return consumers(rows, bucket)
        .map(row ->
            new ChangeFeed(
                partition,
                row.bucket(),
                bounds.last(),
                bounds.removed(),
                row.notifications(),
                row.watched(),
                row.positions(),
                bounds.deleted() < bounds.removed()
                    ? Optional.of(Instant.EPOCH)
                    : due(rows, bucket)));
  }

  private static Optional<Instant> due(Rows rows, BucketId bucket) {
    return rows
        .first(
            1,
            Family.CHANGES,
            RowKeys.dueChanges(bucket, 0),
            RowKeys.dueChanges(bucket, Long.MAX_VALUE))
        .stream()
        .map(row -> Instant.ofEpochMilli(RowKeys.dueMillisOf(row.key())))
        .findFirst();
  }

  /** Lists the changes after this number, oldest first. */
  static List<Change> changes(Rows rows, BucketId bucket, long after, int limit) {
    if (consumers(rows, bucket).isEmpty()) {
      // Its changes are being trimmed. That must not look like a gap.
      return List.of();
    }
    long known = Math.max(after, Bounds.read(rows, RowKeys.feed(bucket)).removed());
    var found = new ArrayList<Change>();
    try (var walk = scan(rows, bucket, known)) {
      for (; found.size() < limit && walk.isValid(); walk.next()) {
        for (var change : decode(walk)) {
          if (change.sequence() > known && found.size() < limit) {
            found.add(change);
          }
        }
      }
    }
    return List.copyOf(found);
  }
}
