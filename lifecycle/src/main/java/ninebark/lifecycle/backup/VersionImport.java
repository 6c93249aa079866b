package ninebark.lifecycle.backup;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import ninebark.erasure.checksum.Sha256;
import ninebark.lifecycle.archive.Catalog;
import ninebark.lifecycle.archive.CatalogEntry.Blob;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.Header;
import ninebark.metadata.ImportedVersion;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.PartInfo;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.ReplicationMark;
import ninebark.metadata.Reply;
import ninebark.metadata.Retention;
import ninebark.metadata.Upload;
import ninebark.metadata.UploadId;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.pack.TierRecall;
import ninebark.metadata.rows.RecoveryRecordFormat;
import ninebark.storagenode.Extent;
import ninebark.storagenode.RecoveryRecord;
import ninebark.storagenode.ShortBody;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.StripeWriter;

/** Writes the stored bytes of one version to this store's disks, and builds its commands. */
record VersionImport(
    RestoreTarget target,
    Bucket bucket,
    ObjectInfo info,
    String storageClass,
    ImportedVersion identity,
    RemoteData remote) {
  private static final Content NOT_STORED_YET = new Content.Inline(new byte[0]);

  /** Returns verified stored bytes. */
  interface Bytes {
    byte[] of(Blob blob) throws IOException;
  }

  /** Finds stripes that stay in a remote tier, and may read them. Threads: one. */
  interface RemoteData {
    RemoteData NONE = _ -> Optional.empty();

    /** Returns the extents of all these blobs; empty if they must be written to the disks. */
    Optional<List<Extent>> find(List<Blob> blobs) throws IOException;
  }

  /** This store does not accept one version. */
  static final class RefusedException extends IOException {
    private static final long serialVersionUID = 1;

    RefusedException(String reason) {
      super(reason);
    }
  }

  VersionImport with(RemoteData found) {
    return new VersionImport(target, bucket, info, storageClass, identity, found);
  }

  /** Stores the bytes of an object without parts, and returns the command that makes it visible. */
  Command.PutObject prepare(List<Blob> blobs, Bytes bytes) throws IOException {
    return put(
        store(
            blobs,
            bytes,
            newOwner(),
            () -> RecoveryRecordFormat.encode(bucket, put(NOT_STORED_YET))));
  }

  private Command.PutObject put(Content content) {
    return new Command.PutObject(
        bucket.id(),
        info.key(),
        new NewObject(
            info.etag(),
            info.length(),
            storageClass,
            info.owner(),
            headers(),
            info.checksums(),
            info.tags(),
            info.grants(),
            info.lock(),
            content,
            Optional.of(identity)),
        Precondition.NONE);
  }

  private List<Header> headers() {
    return info.headers().stream().filter(header -> ReplicationMark.of(header).isEmpty()).toList();
  }

  /**
   * Stores the parts that an earlier attempt has not stored, and returns the command that makes the
   * object visible.
   */
  Command.CompleteUpload prepareParts(Catalog catalog, Bytes bytes) throws IOException {
    var upload = openUpload();
    var create = creation(upload.id(), upload.contentId());
    var completed = new ArrayList<Command.CompletedPart>();
    while (completed.size() < info.partCount()) {
      var part = catalog.nextPart(info);
      var saved = part.info();
      if (!has(upload, saved)) {
        Function<Content, Command.PutPart> put =
            content ->
                new Command.PutPart(
                    bucket.id(),
                    info.key(),
                    upload.id(),
                    saved.number(),
                    saved.etag(),
                    saved.length(),
                    saved.checksums(),
                    content);
        var content =
            store(
                part.blobs(),
                bytes,
                upload.ownerOfPart(bucket.id(), saved.number()),
                () -> RecoveryRecordFormat.encode(bucket, create, put.apply(NOT_STORED_YET)));
        var _ = submit(put.apply(content), Reply.PutPart.Stored.class);
      }
      completed.add(new Command.CompletedPart(saved.number(), saved.etag()));
    }
    return new Command.CompleteUpload(
        bucket.id(),
        info.key(),
        upload.id(),
        completed,
        info.etag(),
        info.checksums(),
        Precondition.NONE,
        Optional.of(identity));
  }

  /** Returns the upload of an interrupted restore of this version, or a new one. */
  private Upload openUpload() throws IOException {
    var text = "restore " + info;
    while (true) {
      text = Sha256.hex(text.getBytes(StandardCharsets.UTF_8)).substring(0, 32);
      var id = new UploadId(text);
      // The index remembers the upload of an earlier restore, also if its object was deleted.
      if (target
          .index()
          .query(new Query.FindCompletedUpload(bucket.id(), info.key(), id))
          .isEmpty()) {
        var open = target.index().query(new Query.FindUpload(bucket.id(), info.key(), id));
        return open.isPresent()
            ? open.get()
            : submit(creation(id, newOwner().content()), Reply.CreateUpload.Created.class).upload();
      }
    }
  }

  private Command.CreateUpload creation(UploadId id, long contentId) {
    return new Command.CreateUpload(
        bucket.id(),
        info.key(),
        id,
        contentId,
        storageClass,
        info.owner(),
        headers(),
        Optional.empty(),
        info.tags(),
        info.grants(),
        info.lock());
  }

  private boolean has(Upload upload, PartInfo part) throws IOException {
    return target
        .index()
        .query(new Query.ListParts(bucket.id(), info.key(), upload.id(), part.number() - 1, 1))
        .stream()
        .anyMatch(here ->
            here.number() == part.number()
                && here.etag().equals(part.etag())
                && here.checksums().equals(part.checksums()));
  }

  /** Adds the annotations that the version lacks. */
  void annotate(Catalog catalog, Bytes bytes, boolean overwrites, DataRepair repair)
      throws IOException {
    for (int count = 0; count < info.annotationCount(); count++) {
      var annotation = catalog.nextAnnotation(info);
      repair.offer(annotation.blobs());
      var saved = annotation.info();
      var here =
          target
              .index()
              .query(new Query.ReadAnnotation(bucket.id(), info.key(), selector(), saved.name()))
              .hit()
              .flatMap(it -> it);
      if (here.filter(found -> found.info().etag().equals(saved.etag())).isPresent()) {
        continue;
      }
      if (here.isPresent() && !overwrites) {
        throw new RefusedException("has another annotation here; see --overwrite");
      }
      Function<Content, Command.PutAnnotation> put =
          content ->
              new Command.PutAnnotation(
                  bucket.id(),
                  info.key(),
                  selector(),
                  saved.name(),
                  saved.etag(),
                  saved.length(),
                  saved.checksums(),
                  content,
                  Precondition.NONE);
      var content =
          store(
              annotation.blobs(),
              bytes,
              newOwner(),
              () -> RecoveryRecordFormat.encode(bucket, put.apply(NOT_STORED_YET)));
      var _ = submit(put.apply(content), Reply.ChangeVersion.Changed.class);
    }
  }

  /** Gives the existing version its saved tags, ACL and lock. It never weakens a lock. */
  void update(ObjectInfo here, boolean overwrites) throws IOException {
    var selector = new VersionSelector.Exactly(here.version());
    var changes = new ArrayList<Command.VersionChange>();
    if (!here.tags().equals(info.tags())) {
      changes.add(new Command.SetTags(bucket.id(), info.key(), selector, info.tags()));
    }
    if (!here.grants().equals(info.grants())) {
      changes.add(
          new Command.SetGrants(
              bucket.id(), info.key(), selector, info.grants(), Precondition.NONE));
    }
    if (info.lock().legalHold() && !here.lock().legalHold()) {
      changes.add(new Command.SetLegalHold(bucket.id(), info.key(), selector, true));
    }
    if (retainedUntil(info).isAfter(retainedUntil(here))) {
      changes.add(
          new Command.SetRetention(
              bucket.id(), info.key(), selector, info.lock().retention(), false));
    }
    if (!changes.isEmpty() && !overwrites) {
      throw new RefusedException(
          "has other tags, another ACL or a weaker lock here; see --overwrite");
    }
    if (!changes.isEmpty() && mustBeOnDisks(target, info)) {
      new TierRecall(target.index(), target.stripes(), target.stripeKinds(), target.contentIds())
          .recall(bucket.id(), here);
    }
    for (var change : changes) {
      var _ = submit(change, Reply.ChangeVersion.Changed.class);
    }
  }

  /** Returns true if a version is locked, so that no provider may have its only copy. */
  static boolean mustBeOnDisks(RestoreTarget target, ObjectInfo version) throws IOException {
    return !version.lock().equals(ObjectLock.NONE)
        && !target.tiers().takesLocked(version.storageClass())
        && version
            .lock()
            .isActive(Instant.ofEpochMilli(target.index().query(new Query.ReadClock()).millis()));
  }

  private static Instant retainedUntil(ObjectInfo object) {
    return object.lock().retention().map(Retention::until).orElse(Instant.MIN);
  }

  /** Removes the version that the restored version replaces. */
  void remove(VersionId replaced) throws IOException {
    var other = new VersionSelector.Exactly(replaced);
    var _ =
        submit(
            new Command.DeleteObject(bucket.id(), info.key(), other, Precondition.NONE, false),
            Reply.DeleteObject.Deleted.class);
  }

  private VersionSelector selector() {
    return new VersionSelector.Exactly(info.version());
  }

  <A extends Reply> A submit(Command<?> command, Class<A> accepted) throws IOException {
    Reply reply = target.index().submit(command);
    if (!accepted.isInstance(reply)) {
      throw new RefusedException(refusal(reply));
    }
    return accepted.cast(reply);
  }

  static String refusal(Reply reply) {
    return "this store refuses it: " + reply.getClass().getSimpleName();
  }

  /** Stores one stripe of a version that exists. */
  List<Extent> store(Blob stripe, Bytes bytes) throws IOException {
    return ((Content.Striped) store(List.of(stripe), bytes, newOwner(), () -> RecoveryRecord.NONE))
        .extents();
  }

  /** Stores the body of a version that exists as a stripe. */
  List<Extent> store(ShortBody body) throws IOException {
    try (var writer = writer(newOwner())) {
      writer.copy(body.form(), body.storedBytes());
      return writer.finish();
    }
  }

  private StripeWriter writer(StripeOwner owner) throws IOException {
    var kind =
        target
            .stripeKinds()
            .apply(storageClass)
            .orElseThrow(() ->
                new IOException("storage class " + storageClass + ": is no longer available"));
    return target.stripes().write(owner, kind);
  }

  private StripeOwner newOwner() {
    return new StripeOwner(
        bucket.id().value(), info.key().value(), target.contentIds().getAsLong(), 0);
  }

  private Content store(
      List<Blob> blobs, Bytes bytes, StripeOwner owner, Supplier<RecoveryRecord> record)
      throws IOException {
    if (blobs.getFirst().stripe().isEmpty()) {
      return new Content.Inline(bytes.of(blobs.getFirst()));
    }
    var inTier = remote.find(blobs);
    if (inTier.isPresent()) {
      return new Content.Striped(inTier.get());
    }
    try (var writer = writer(owner)) {
      for (var blob : blobs) {
        writer.copy(blob.stripe().orElseThrow(), bytes.of(blob));
      }
      writer.setRecoveryRecord(record.get());
      return new Content.Striped(writer.finish());
    }
  }
}
