package ninebark.metadata.raft.routing;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.Header;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.PartCursor;
import ninebark.metadata.PartInfo;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.Requester;
import ninebark.metadata.StoredPart;
import ninebark.metadata.Transfer;
import ninebark.metadata.UploadId;
import ninebark.metadata.VersionSelector;

/**
 * Renames objects between partitions, without copying their stripes.
 *
 * <pre>
 * target   an upload is created
 * source   the transfer is recorded: nothing changes the source until it ends
 * target   the upload gets the stripes, and is completed: now the object has its new name
 * source   the object is removed, and the transfer with it
 * </pre>
 *
 * <p>Any gateway can finish what another gateway left: if the upload was completed, it removes the
 * source. Otherwise it aborts the upload, so that nothing can complete it later.
 *
 * @param index all partitions
 */
record ObjectTransfers(Index index) {
  private static final int MAX_ATTEMPTS = 10;
  private static final int PAGE = 1_000;

  /** The upload was aborted by another gateway, or the source has changed. */
  private static final Optional<Reply> AGAIN = Optional.empty();

  /**
   * @param requester for the change feed of the bucket
   */
  Reply rename(Command.RenameObject rename, Optional<Requester> requester) throws IOException {
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      var found = index.query(new Query.HeadObject(rename.bucket(), rename.source())).hit();
      if (found.isEmpty()) {
        return new Reply.RenameObject.NoSuchSource();
      }
      var reply = rename(rename, found.get(), requester);
      if (reply.isPresent()) {
        return reply.get();
      }
    }
    throw new IOException("the object to rename changes all the time; try again");
  }

  private Optional<Reply> rename(
      Command.RenameObject rename, ObjectInfo source, Optional<Requester> requester)
      throws IOException {
    var random = UUID.randomUUID();
    var upload = new UploadId(random.toString().replace("-", ""));
    var created =
        submit(
            new Command.CreateUpload(
                rename.bucket(),
                rename.key(),
                upload,
                random.getLeastSignificantBits() >>> 1,
                source.storageClass(),
                source.owner(),
                Header.withoutReplication(source.headers()),
                Optional.empty(),
                source.tags(),
                source.grants(),
                source.lock()));
    if (!(created instanceof Reply.CreateUpload.Created)) {
      return Optional.of(refused(created));
    }
    var begun =
        index.submit(
            new Command.BeginTransfer(
                rename.bucket(),
                rename.source(),
                source,
                rename.sourcePrecondition(),
                rename.key(),
                upload));
    if (!(begun instanceof Reply.BeginTransfer.Begun)) {
      var _ = index.submit(new Command.AbortUpload(rename.bucket(), rename.key(), upload));
    }
    return switch (begun) {
      case Reply.BeginTransfer.Begun _ -> {
        var reply = complete(rename, upload, requester);
        finish(new Transfer(rename.bucket(), rename.source(), rename.key(), upload, 0), requester);
        yield reply;
      }
      case Reply.BeginTransfer.SourceChanged _ -> AGAIN;
      case Reply.BeginTransfer.PreconditionFailed(var condition) ->
          Optional.of(new Reply.RenameObject.PreconditionFailed(condition, true));
      case Reply.BeginTransfer.NoSuchKey _ -> Optional.of(new Reply.RenameObject.NoSuchSource());
      case Reply.BeginTransfer.NoSuchBucket _ -> Optional.of(new Reply.RenameObject.NoSuchBucket());
    };
  }

  /** Submits a command for the target, whose stripes belong to the source. */
  private Reply submit(Command.Keyspace<?> command) throws IOException {
    return index.submit(new Command.Transferred(Optional.empty(), Optional.empty(), command));
  }

  private static Reply refused(Reply reply) throws IOException {
    if (reply instanceof Reply.QuotaExceeded) {
      return reply;
    }
    if (reply instanceof Reply.CreateUpload.NoSuchBucket) {
      return new Reply.RenameObject.NoSuchBucket();
    }
    throw new IOException("cannot rename the object to another partition: " + reply);
  }

  /** Gives the content of the source to the upload, and completes it. */
  private Optional<Reply> complete(
      Command.RenameObject rename, UploadId upload, Optional<Requester> requester)
      throws IOException {
    var source = index.query(new Query.ReadObject(rename.bucket(), rename.source())).hit();
    if (source.isEmpty()) {
      return AGAIN;
    }
    var info = source.get().info();
    var parts = new ArrayList<Command.CompletedPart>();
    if (source.get().content() instanceof Content.Parts stored) {
      var cursor = PartCursor.of(index, stored);
      while (parts.size() < stored.count()) {
        var next = cursor.next();
        var part =
            next.isPresent()
                ? index.query(new Query.ReadPart(stored, next.get().number()))
                : Optional.<StoredPart>empty();
        if (part.isEmpty()) {
          return AGAIN;
        }
        var reply = putPart(rename, upload, next.get(), part.get().content());
        if (reply.isPresent()) {
          return reply.get();
        }
        parts.add(new Command.CompletedPart(next.get().number(), next.get().etag()));
      }
    } else {
      var whole =
          new PartInfo(1, info.etag(), info.length(), info.lastModified(), info.checksums());
      var reply = putPart(rename, upload, whole, source.get().content());
      if (reply.isPresent()) {
        return reply.get();
      }
      parts.add(new Command.CompletedPart(1, info.etag()));
    }
    var complete =
        new Command.CompleteUpload(
            rename.bucket(),
            rename.key(),
            upload,
            parts,
            info.etag(),
            info.checksums(),
            rename.precondition());
    var reply = index.submit(new Command.Transferred(requester, Optional.of(info), complete));
    if (!(reply instanceof Reply.CompleteUpload completion)) {
      return Optional.of(refused(reply));
    }
    return switch (completion) {
      case Reply.CompleteUpload.Completed _ -> Optional.of(new Reply.RenameObject.Renamed());
      case Reply.CompleteUpload.Conflict(var condition) ->
          Optional.of(new Reply.RenameObject.PreconditionFailed(condition, false));
      case Reply.CompleteUpload.PreconditionFailed(var condition) ->
          Optional.of(new Reply.RenameObject.PreconditionFailed(condition, false));
      case Reply.CompleteUpload.NoSuchKey _ -> Optional.of(new Reply.RenameObject.NoSuchKey());
      case Reply.CompleteUpload.NoSuchUpload _ -> AGAIN;
      case Reply.OutOfOrder _,
          Reply.CompleteUpload.NoSuchBucket _,
          Reply.CompleteUpload.InvalidPart _,
          Reply.CompleteUpload.PartTooSmall _ ->
          Optional.of(refused(reply));
    };
  }

  /** Returns the result of the rename if the part cannot be added. */
  private Optional<Optional<Reply>> putPart(
      Command.RenameObject rename, UploadId upload, PartInfo part, Content content)
      throws IOException {
    var reply =
        submit(
            new Command.PutPart(
                rename.bucket(),
                rename.key(),
                upload,
                part.number(),
                part.etag(),
                part.length(),
                part.checksums(),
                content));
    if (reply instanceof Reply.PutPart.Stored) {
      return Optional.empty();
    }
    return Optional.of(
        reply instanceof Reply.PutPart.NoSuchUpload ? AGAIN : Optional.of(refused(reply)));
  }

  /**
   * Removes the source of a transfer if the object has its new name. Any other transfer goes on, so
   * that readers cannot keep a rename from succeeding.
   */
  void finishIfCompleted(Transfer transfer) throws IOException {
    if (findTarget(transfer).isPresent()) {
      finish(transfer);
    }
  }

  private Optional<Reply.CompleteUpload.Completed> findTarget(Transfer transfer)
      throws IOException {
    return index.query(
        new Query.FindCompletedUpload(transfer.bucket(), transfer.target(), transfer.upload()));
  }

  /** Ends a transfer that another gateway has begun. It is idempotent. */
  void finish(Transfer transfer) throws IOException {
    finish(transfer, Optional.empty());
  }

  private void finish(Transfer transfer, Optional<Requester> requester) throws IOException {
    var completed = findTarget(transfer);
    if (completed.isEmpty()) {
      var _ =
          index.submit(
              new Command.AbortUpload(transfer.bucket(), transfer.target(), transfer.upload()));
      // The gateway that began it may have completed the upload just before.
      completed = findTarget(transfer);
    }
    if (completed.isPresent()) {
      copyAnnotations(transfer, completed.get());
    }
    var end =
        new Command.EndTransfer(
            transfer.bucket(), transfer.source(), transfer.upload(), completed.isPresent());
    var _ = index.submit(new Command.Requested(requester, Optional.empty(), end));
  }

  private boolean isOpen(Transfer transfer) throws IOException {
    return index.query(new Query.ListTransfers(Long.MAX_VALUE)).stream()
        .anyMatch(open -> open.upload().equals(transfer.upload()));
  }

  private void copyAnnotations(Transfer transfer, Reply.CompleteUpload.Completed target)
      throws IOException {
    var bucket = transfer.bucket();
    var version =
        target
            .version()
            .<VersionSelector>map(VersionSelector.Exactly::new)
            .orElse(VersionSelector.CURRENT);
    for (var after = ""; ; ) {
      var page =
          index
              .query(
                  new Query.ListAnnotations(
                      bucket, transfer.source(), VersionSelector.CURRENT, "", after, PAGE))
              .hit();
      for (var info : page.map(Query.AnnotationListing::annotations).orElse(List.of())) {
        after = info.name();
        var found =
            index
                .query(
                    new Query.ReadAnnotation(
                        bucket, transfer.source(), VersionSelector.CURRENT, info.name()))
                .hit()
                .flatMap(each -> each);
        if (!isOpen(transfer)) {
          // Another gateway has finished it, and the source's name may belong to a newer object.
          return;
        }
        if (found.isPresent()) {
          // Another object may have replaced the target already.
          var _ =
              submit(
                  new Command.PutAnnotation(
                      bucket,
                      transfer.target(),
                      version,
                      info.name(),
                      info.etag(),
                      info.length(),
                      info.checksums(),
                      found.get().content(),
                      new Precondition.Matches(target.etag())));
        }
      }
      if (page.filter(Query.AnnotationListing::truncated).isEmpty()) {
        return;
      }
    }
  }
}
