package ninebark.metadata.state;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.Transfer;
import ninebark.metadata.Versioning;
import ninebark.metadata.rows.AnnotationRow;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.ObjectRow;
import ninebark.metadata.rows.PartRow;
import ninebark.metadata.rows.RecordRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;
import ninebark.metadata.state.GarbageQueue.PartsHead;
import ninebark.metadata.state.PreconditionCheck.Refusal;

/** Renames of objects of this partition to keys of others. */
public final class Transfers {
  private Transfers() {}

  /** Returns the transfer that must end before a command can change an object. */
  static Optional<Transfer> pending(Rows rows, Command.Keyspace<?> command) {
    return switch (command) {
      case Command.EndTransfer _,
          Command.CreateUpload _,
          Command.PutPart _,
          Command.AbortUpload _,
          Command.RecordAccess _ ->
          Optional.empty();
      case Command.RenameObject rename ->
          find(rows, rename.bucket(), rename.key())
              .or(() -> find(rows, rename.bucket(), rename.source()));
      case Command.PutObject _,
          Command.DeleteObject _,
          Command.ImportDeleteMarker _,
          Command.CopyObject _,
          Command.BeginTransfer _,
          Command.VersionChange _,
          Command.CompleteUpload _,
          Command.Expire _,
          Command.RestoreObject _,
          Command.Transition _ ->
          find(rows, command.bucket(), command.key());
    };
  }

  /**
   * Returns the transfers of this partition whose sources a query may show. Queries of annotations
   * have none, because finishing a transfer reads them.
   */
  public static List<Transfer> shownBy(Query<?> query, Rows rows, PartitionBounds bounds) {
    var found =
        switch (query) {
          case Query.HeadObject head -> find(rows, head.bucket(), head.key()).stream();
          case Query.ReadObject read -> find(rows, read.bucket(), read.key()).stream();
          case Query.ReadAccessState access when access.readsObject() ->
              access
                  .bucket()
                  .flatMap(name -> new QueryEvaluator(rows).evaluate(new Query.FindBucket(name)))
                  .flatMap(bucket -> find(rows, bucket.id(), access.object().orElseThrow().key()))
                  .stream();
          case Query.ListObjects list -> withPrefix(rows, list.bucket(), list.prefix());
          case Query.ListVersions list -> withPrefix(rows, list.bucket(), list.prefix());
          case Query.ListChangedObjects list -> withPrefix(rows, list.bucket(), list.prefix());
          case Query.ListUploads _,
              Query.ListLifecycleCandidates _,
              Query.ListVersionStates _,
              Query.ListTombstones _,
              Query.OfKey<?> _,
              Query.OfRoot<?> _,
              Query.OfReplica<?> _,
              Query.OfAllPartitions<?> _ ->
              Stream.<Transfer>empty();
        };
    // Until a split is trimmed, there are old rows of other partitions.
    return found
        .filter(each -> bounds.contains(new KeyPosition(each.bucket(), each.source())))
        .toList();
  }

  private static Stream<Transfer> withPrefix(Rows rows, BucketId bucket, String prefix) {
    return of(rows, RowKeys.objectPrefix(bucket, prefix.getBytes(StandardCharsets.UTF_8)));
  }

  private static Stream<Transfer> of(Rows rows, byte[] objects) {
    return rows.all(Family.SYSTEM, RowKeys.transfers(objects)).stream()
        .map(row -> RecordRow.TRANSFER.decode(row.key(), row.value()));
  }

  static Optional<Transfer> find(Rows rows, BucketId bucket, ObjectKey key) {
    var at = RowKeys.transfer(bucket, key);
    return rows.get(Family.SYSTEM, at).map(row -> RecordRow.TRANSFER.decode(at, row));
  }

  static List<Transfer> begunBefore(Rows rows, long millis) {
    return of(rows, new byte[0]).filter(transfer -> transfer.begunMillis() < millis).toList();
  }

  static Reply.BeginTransfer begin(Batch batch, Bucket bucket, Command.BeginTransfer begin) {
    var source = new KeyVersions(batch.rows(), bucket.id(), begin.key()).current();
    if (source.isEmpty()) {
      return new Reply.BeginTransfer.NoSuchKey();
    }
    var row = source.get().row();
    var refusal = PreconditionCheck.refusal(begin.precondition(), Optional.of(row));
    if (refusal.isPresent()) {
      return switch (refusal.get()) {
        case Refusal.Failed(var condition) -> new Reply.BeginTransfer.PreconditionFailed(condition);
        case Refusal.NoSuchKey _ -> new Reply.BeginTransfer.NoSuchKey();
      };
    }
    if (!row.info(begin.key()).equals(begin.expected())) {
      return new Reply.BeginTransfer.SourceChanged();
    }
    keepStripes(batch, row);
    var at = RowKeys.transfer(bucket.id(), begin.key());
    var transfer =
        new Transfer(bucket.id(), begin.key(), begin.target(), begin.upload(), batch.clock());
    batch.rows().put(Family.SYSTEM, at, RecordRow.TRANSFER.encode(at, transfer));
    return new Reply.BeginTransfer.Begun();
  }

  /** Notes that another partition may reference the stripes of an object from now on. */
  private static void keepStripes(Batch batch, ObjectRow row) {
    var rows = batch.rows();
    switch (row.place()) {
      case ObjectRow.Place.Inline _ -> {
        // The bytes are copied.
      }
      case ObjectRow.Place.Striped(long number) -> {
        var at = RowKeys.content(number);
        keepStripes(
            batch, RecordRow.CONTENT.decode(at, rows.get(Family.CONTENTS, at).orElseThrow()));
      }
      case ObjectRow.Place.Parts(long content, int _) ->
          PartsHead.read(rows, content).orElseThrow().neededElsewhere().write(rows, content);
    }
    if (row.annotations().count() > 0) {
      for (var each : rows.all(Family.ANNOTATIONS, RowKeys.annotations(row.annotations().set()))) {
        keepStripes(batch, AnnotationRow.decode(each.key(), each.value()).content());
      }
    }
  }

  private static void keepStripes(Batch batch, Content content) {
    if (content instanceof Content.Striped(var extents)) {
      GarbageQueue.keepElsewhere(batch, extents);
    }
  }

  /** Returns the row of a completed upload as a rename within one partition would leave it. */
  static ObjectRow asRenamed(ObjectInfo source, Batch batch, Bucket bucket, ObjectRow completed) {
    var row = completed.withAccessHistory(source.accessHistory());
    if (source.partCount() == 0 && row.place() instanceof ObjectRow.Place.Parts(long content, _)) {
      row = row.withPlace(withoutParts(batch, content));
    }
    if (bucket.versioning() != Versioning.OFF) {
      // It is a new version.
      return row;
    }
    row = row.modifiedAt(source.lastModified().toEpochMilli());
    return source.restore().map(row::withRestore).orElse(row);
  }

  /** Makes the only part of an upload the content of an object, with the part's references. */
  private static ObjectRow.Place withoutParts(Batch batch, long upload) {
    var part = RowKeys.part(upload, 1);
    var content =
        PartRow.decode(part, batch.rows().get(Family.PARTS, part).orElseThrow()).content();
    GarbageQueue.deleteParts(batch, upload);
    long number = batch.nextContent();
    var at = RowKeys.content(number);
    batch.rows().put(Family.CONTENTS, at, RecordRow.CONTENT.encode(at, content));
    return content instanceof Content.Inline
        ? new ObjectRow.Place.Inline(number)
        : new ObjectRow.Place.Striped(number);
  }

  static Reply.Done end(Batch batch, Bucket bucket, Command.EndTransfer end) {
    var at = RowKeys.transfer(bucket.id(), end.key());
    var begun = find(batch.rows(), bucket.id(), end.key());
    if (begun.filter(transfer -> transfer.upload().equals(end.upload())).isPresent()) {
      batch.rows().delete(Family.SYSTEM, at);
      if (end.isCompleted()) {
        removeSource(batch, bucket, end.key());
      }
    }
    return new Reply.Done();
  }

  private static void removeSource(Batch batch, Bucket bucket, ObjectKey key) {
    var stack = new VersionStack(batch, bucket, key);
    var source = stack.versions().current().orElseThrow();
    RenamedObjects.add(batch, bucket.id(), key, source.row());
    if (bucket.versioning() != Versioning.OFF) {
      var _ = stack.pushMarker(bucket.owner(), Optional.of(source));
      return;
    }
    var attempt = batch.attempt(bucket.id());
    new VersionStack(attempt, bucket, key).remove(source);
    QuotaShares.move(attempt, bucket, batch);
    batch.accept(attempt);
  }
}
