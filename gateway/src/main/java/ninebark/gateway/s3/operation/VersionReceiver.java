package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import ninebark.gateway.http.message.ByteSource;
import ninebark.gateway.protocol.replication.ReplicationFormat;
import ninebark.gateway.protocol.replication.ReplicationRecord;
import ninebark.gateway.protocol.replication.ReplicationRecord.Body;
import ninebark.gateway.protocol.replication.ReplicationRecord.Version;
import ninebark.gateway.protocol.request.Payload;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.BodySlices;
import ninebark.gateway.s3.backend.BodyWriter;
import ninebark.gateway.s3.backend.ClientDigests;
import ninebark.gateway.s3.backend.Limits;
import ninebark.gateway.s3.backend.QuotaCheck;
import ninebark.gateway.s3.backend.Utf8Source;
import ninebark.gateway.s3.parameter.LockHeaders;
import ninebark.gateway.s3.parameter.ReplicationCheck;
import ninebark.gateway.s3.parameter.ReplicationCheck.Accepted;
import ninebark.gateway.s3.parameter.RequestedVersion;
import ninebark.metadata.Bucket;
import ninebark.metadata.Checksum;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ImportedVersion;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Query.VersionName;
import ninebark.metadata.Reply;
import ninebark.metadata.Upload;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.rows.RecoveryRecordFormat;
import ninebark.storagenode.RecoveryRecord;
import ninebark.storagenode.StripeOwner;

/**
 * Stores the records of one {@link StoreVersions} request. It only adds versions, so it cannot
 * weaken the lock of an existing version.
 *
 * <p>A source either sends records with their bytes ({@link #write}), or first {@linkplain #offer
 * offers} them without, to learn whether this store lacks them and would accept them.
 *
 * <p>Threads: one.
 */
final class VersionReceiver {
  private final Backend backend;
  private final S3Request request;
  private final Bucket bucket;
  private final ReplicationCheck check;
  private final BodySlices bytes;

  /** Objects whose bytes are in their commands. The index commits them together. */
  private final List<Command.PutObject> small = new ArrayList<>();

  private final List<Command.ImportDeleteMarker> markers = new ArrayList<>();
  private int storedCount;

  VersionReceiver(Backend backend, S3Request request, BodySlices bytes) {
    this.backend = backend;
    this.request = request;
    this.bucket = request.bucket();
    this.check = new ReplicationCheck(backend, request);
    this.bytes = bytes;
  }

  /** Checks a record that comes without its bytes, and counts it if the store has it already. */
  void offer(ReplicationRecord sent) throws IOException {
    switch (sent) {
      case ReplicationRecord.Whole whole -> count(offer(whole));
      case ReplicationRecord.Part part -> count(offer(part, check.accept(part)));
      case ReplicationRecord.Annotation annotation -> {
        accept(annotation);
        count(has(annotation));
      }
      // These never have bytes.
      case ReplicationRecord.Assembly _,
          ReplicationRecord.Marker _,
          ReplicationRecord.AnnotationRemoval _ ->
          write(sent);
    }
  }

  /** Checks a record, and stores it now or in {@link #finish}. */
  void write(ReplicationRecord sent) throws IOException {
    switch (sent) {
      case ReplicationRecord.Whole whole -> write(whole.version(), check.accept(whole));
      case ReplicationRecord.Assembly assembly -> count(assemble(assembly, check.accept(assembly)));
      case ReplicationRecord.Part part -> count(write(part, check.accept(part)));
      case ReplicationRecord.Marker marker -> {
        check.accept(marker);
        var version = new ImportedVersion(marker.name().id(), marker.lastModified(), true);
        markers.add(new Command.ImportDeleteMarker(bucket.id(), marker.name().key(), version));
      }
      case ReplicationRecord.Annotation annotation -> annotate(annotation);
      case ReplicationRecord.AnnotationRemoval removal -> remove(removal);
    }
  }

  /** Commits small objects and delete markers. Returns the number of records that are stored. */
  int finish() throws IOException {
    var replies = submitAll(small);
    for (int at = 0; at < small.size(); at++) {
      confirm(small.get(at), replies.get(at));
    }
    var added = submitAll(markers);
    for (int at = 0; at < markers.size(); at++) {
      var marker = markers.get(at);
      switch (added.get(at)) {
        case Reply.ImportDeleteMarker.Added() -> {}
        case Reply.OutOfOrder() -> requirePresent(marker, marker.version());
        case Reply.ImportDeleteMarker.NoSuchBucket() -> throw request.noSuchBucket();
      }
    }
    return storedCount + markers.size();
  }

  private <R extends Reply> List<R> submitAll(List<? extends Command<R>> commands)
      throws IOException {
    return commands.isEmpty() ? List.of() : backend.index().submitAll(commands);
  }

  private void count(boolean isStored) {
    storedCount += isStored ? 1 : 0;
  }

  private boolean offer(ReplicationRecord.Whole whole) throws IOException {
    var _ = check.accept(whole);
    if (has(whole.version())) {
      return true;
    }
    checkQuota(whole.version(), Optional.empty(), whole.version().body());
    return false;
  }

  private void checkQuota(Version version, Optional<Query.PartOfUpload> part, Body body)
      throws IOException {
    QuotaCheck.checkEarly(
        backend, bucket, version.name().key(), part, OptionalLong.of(body.length()));
  }

  private void write(Version version, Accepted accepted) throws IOException {
    var key = version.name().key();
    var body = version.body();
    bytes.begin(body.length());
    checkQuota(version, Optional.empty(), body);
    Function<Content, Command.PutObject> command =
        content ->
            new Command.PutObject(
                bucket.id(),
                key,
                new NewObject(
                    body.etag(),
                    body.length(),
                    accepted.storageClass(),
                    accepted.owner(),
                    accepted.headers(),
                    body.checksums(),
                    version.tags(),
                    version.grants(),
                    accepted.lock(),
                    content,
                    Optional.of(imported(version))),
                Precondition.NONE);
    var writer = accepted.encryption().apply(backend).bodies();
    var stored =
        store(
            writer,
            bytes,
            body,
            writer.ownerOfObject(bucket, key),
            accepted.storageClass(),
            content -> RecoveryRecordFormat.encode(bucket, command.apply(content)));
    var put = command.apply(stored.content());
    if (stored.content() instanceof Content.Inline) {
      request.memory().reserveBody(Limits.INLINE_BYTES);
      small.add(put);
    } else {
      confirm(put, writer.commit(put, stored, Reply.PutObject.Stored.class));
    }
  }

  private void confirm(Command.PutObject put, Reply.PutObject reply) throws IOException {
    if (reply instanceof Reply.OutOfOrder) {
      requirePresent(put, put.object().imported().orElseThrow());
    } else {
      var _ = PutObject.stored(request, reply);
    }
    count(true);
  }

  /** Stores bytes, and verifies them against the checksum that their first store has computed. */
  private static BodyWriter.Stored store(
      BodyWriter writer,
      ByteSource source,
      Body body,
      StripeOwner owner,
      String storageClass,
      Function<Content, RecoveryRecord> recoveryRecord)
      throws IOException {
    var checksum =
        body.checksums().stream()
            .filter(each -> each.kind() == Checksum.Kind.FULL_OBJECT)
            .findFirst();
    var digests =
        new ClientDigests(
            Optional.empty(),
            checksum.map(Checksum::algorithm),
            checksum.map(Checksum::value),
            false);
    return writer.storeBody(
        Payload.verified(source, body.length()),
        digests,
        owner,
        storageClass,
        stored -> recoveryRecord.apply(stored.content()));
  }

  private static ImportedVersion imported(Version version) {
    return new ImportedVersion(version.name().id(), version.lastModified(), true);
  }

  private Query.Lookup<ObjectInfo> find(VersionName name) throws IOException {
    return backend.query(new Query.HeadObject(bucket.id(), name.key(), selector(name)));
  }

  private static VersionSelector selector(VersionName name) {
    return new VersionSelector.Exactly(name.id());
  }

  private boolean has(Version version) throws IOException {
    return has(version.name(), version.lastModified());
  }

  /** Returns true if the store has a version, or a later version that has replaced it. */
  private boolean has(VersionName name, Instant lastModified) throws IOException {
    var found = find(name);
    var here =
        found instanceof Query.Lookup.DeleteMarker<ObjectInfo>(_, var time)
            ? Optional.of(time)
            : found.hit().map(ObjectInfo::lastModified);
    return here.filter(time ->
            !name.id().equals(VersionId.NULL) || time.toEpochMilli() >= lastModified.toEpochMilli())
        .isPresent();
  }

  /**
   * The index refuses a version that it has, and a null version that would replace a locked one.
   */
  private void requirePresent(Command.Keyspace<?> refused, ImportedVersion version)
      throws IOException {
    if (version.id().equals(VersionId.NULL)
        && !has(new VersionName(refused.key(), version.id()), version.lastModified())) {
      throw LockHeaders.locked();
    }
  }

  private static Command.CreateUpload creation(
      Bucket bucket, Version version, Accepted accepted, long contentId) {
    return new Command.CreateUpload(
        bucket.id(),
        version.name().key(),
        version.upload(),
        contentId,
        accepted.storageClass(),
        accepted.owner(),
        accepted.headers(),
        Optional.empty(),
        version.tags(),
        version.grants(),
        accepted.lock());
  }

  private Optional<Upload> findUpload(Version version) throws IOException {
    return backend.query(new Query.FindUpload(bucket.id(), version.name().key(), version.upload()));
  }

  /** Returns false if the version has changed since an earlier attempt has begun this upload. */
  private static boolean matches(Upload upload, Version version, Accepted accepted) {
    return upload.storageClass().equals(accepted.storageClass())
        && upload.owner().equals(accepted.owner())
        && upload.headers().equals(accepted.headers())
        && upload.tags().equals(version.tags())
        && upload.grants().equals(version.grants())
        && upload.lock().equals(accepted.lock());
  }

  private void abort(Upload upload) throws IOException {
    var _ = backend.submit(new Command.AbortUpload(bucket.id(), upload.key(), upload.id()));
  }

  /** Returns false if parts are missing; an upload is open for them then. */
  private boolean assemble(ReplicationRecord.Assembly assembly, Accepted accepted)
      throws IOException {
    var version = assembly.version();
    var upload = findUpload(version);
    boolean isPresent = has(version);
    if (upload.isPresent()) {
      if (!isPresent && matches(upload.get(), version, accepted)) {
        return complete(assembly, upload.get());
      }
      abort(upload.get());
    }
    if (isPresent) {
      return true;
    }
    long contentId = backend.contentIds().getAsLong();
    return switch (backend.submit(creation(bucket, version, accepted, contentId))) {
      case Reply.CreateUpload.Created _ -> false;
      case Reply.CreateUpload.ObjectLockDisabled() -> throw LockHeaders.disabled();
      case Reply.CreateUpload.NoSuchBucket() -> throw request.noSuchBucket();
      case Reply.QuotaExceeded(var excess) -> throw QuotaCheck.exceeded(excess);
    };
  }

  private boolean complete(ReplicationRecord.Assembly assembly, Upload upload) throws IOException {
    var version = assembly.version();
    var command =
        new Command.CompleteUpload(
            bucket.id(),
            upload.key(),
            upload.id(),
            assembly.parts(),
            version.body().etag(),
            version.body().checksums(),
            Precondition.NONE,
            Optional.of(imported(version)));
    return switch (backend.submit(command)) {
      // A user may have completed the upload as another version.
      case Reply.CompleteUpload.Completed _ -> has(version);
      case Reply.OutOfOrder() -> {
        abort(upload);
        requirePresent(command, imported(version));
        yield true;
      }
      case Reply.CompleteUpload.InvalidPart _, Reply.CompleteUpload.NoSuchUpload _ -> false;
      case Reply.CompleteUpload.PartTooSmall _ ->
          throw ReplicationFormat.invalid("found a part that is too small");
      case Reply.CompleteUpload.NoSuchBucket() -> throw request.noSuchBucket();
      case Reply.CompleteUpload.Conflict _,
          Reply.CompleteUpload.PreconditionFailed _,
          Reply.CompleteUpload.NoSuchKey _ ->
          throw new IllegalStateException("the command has no precondition");
    };
  }

  private Optional<Upload> matchingUpload(Version version, Accepted accepted) throws IOException {
    return findUpload(version).filter(found -> matches(found, version, accepted));
  }

  private boolean offer(ReplicationRecord.Part part, Accepted accepted) throws IOException {
    var upload = matchingUpload(part.version(), accepted);
    if (upload.isEmpty()) {
      return has(part.version());
    }
    if (has(upload.get(), part)) {
      return true;
    }
    checkQuota(upload.get(), part);
    return false;
  }

  private void checkQuota(Upload upload, ReplicationRecord.Part part) throws IOException {
    checkQuota(
        part.version(),
        Optional.of(new Query.PartOfUpload(upload.id(), part.number())),
        part.body());
  }

  private boolean write(ReplicationRecord.Part part, Accepted accepted) throws IOException {
    var version = part.version();
    var key = version.name().key();
    var body = part.body();
    bytes.begin(body.length());
    var open = matchingUpload(version, accepted);
    if (open.isEmpty()) {
      return has(version);
    }
    var upload = open.get();
    checkQuota(upload, part);
    Function<Content, Command.PutPart> command =
        content ->
            new Command.PutPart(
                bucket.id(),
                key,
                upload.id(),
                part.number(),
                body.etag(),
                body.length(),
                body.checksums(),
                content);
    var create = creation(bucket, version, accepted, upload.contentId());
    var writer = accepted.encryption().apply(backend).bodies();
    var stored =
        store(
            writer,
            bytes,
            body,
            upload.ownerOfPart(bucket.id(), part.number()),
            upload.storageClass(),
            content -> RecoveryRecordFormat.encode(bucket, create, command.apply(content)));
    var put = command.apply(stored.content());
    return switch (writer.commit(put, stored, Reply.PutPart.Stored.class)) {
      case Reply.PutPart.Stored _ -> true;
      case Reply.PutPart.NoSuchUpload() -> has(version);
      case Reply.PutPart.NoSuchBucket() -> throw request.noSuchBucket();
      case Reply.PutPart.BelowGcWatermark() -> throw BodyWriter.committedTooLate();
      case Reply.QuotaExceeded(var excess) -> throw QuotaCheck.exceeded(excess);
    };
  }

  private boolean has(Upload upload, ReplicationRecord.Part part) throws IOException {
    return backend
        .query(new Query.ListParts(bucket.id(), upload.key(), upload.id(), part.number() - 1, 1))
        .stream()
        .anyMatch(here ->
            here.number() == part.number()
                && new Body(here.etag(), here.length(), here.checksums()).equals(part.body()));
  }

  private RequestedVersion requested(VersionName name) {
    var ofKey = request.forObject(name.key(), request.headers(), Payload.NONE);
    return new RequestedVersion(ofKey, selector(name));
  }

  private void accept(ReplicationRecord.Annotation annotation) throws IOException {
    check.accept(annotation);
    ObjectAnnotations.checkName(annotation.annotation());
    ObjectAnnotations.checkLength(annotation.body().length());
  }

  private boolean has(ReplicationRecord.Annotation annotation) throws IOException {
    var name = annotation.name();
    var read =
        new Query.ReadAnnotation(bucket.id(), name.key(), selector(name), annotation.annotation());
    return requested(name)
        .found(backend.query(read))
        .map(Query.Annotation::info)
        .filter(here ->
            new Body(here.etag(), here.length(), here.checksums()).equals(annotation.body()))
        .isPresent();
  }

  private void annotate(ReplicationRecord.Annotation annotation) throws IOException {
    accept(annotation);
    bytes.begin(annotation.body().length());
    if (!has(annotation)) {
      storeAnnotation(annotation);
    }
    count(true);
  }

  private void storeAnnotation(ReplicationRecord.Annotation annotation) throws IOException {
    var name = annotation.name();
    var body = annotation.body();
    var requested = requested(name);
    Function<Content, Command.PutAnnotation> command =
        content ->
            new Command.PutAnnotation(
                bucket.id(),
                name.key(),
                selector(name),
                annotation.annotation(),
                body.etag(),
                body.length(),
                body.checksums(),
                content,
                Precondition.NONE);
    var writer = backend.bodies();
    var stored =
        store(
            writer,
            new Utf8Source(bytes),
            body,
            writer.ownerOfObject(bucket, name.key()),
            requested.found(find(name)).storageClass(),
            content -> RecoveryRecordFormat.encode(bucket, command.apply(content)));
    var put = command.apply(stored.content());
    var _ = requested.changed(writer.commit(put, stored, Reply.ChangeVersion.Changed.class));
  }

  private void remove(ReplicationRecord.AnnotationRemoval removal) throws IOException {
    check.accept(removal);
    ObjectAnnotations.checkName(removal.annotation());
    var reply = remove(removal, false);
    if (reply instanceof Reply.ChangeVersion.Locked) {
      // As with the deletion of a version, a user with that right has overridden the retention.
      check.authorizeBypass(removal.name());
      reply = remove(removal, true);
    }
    if (!(reply instanceof Reply.ChangeVersion.NoSuchAnnotation)) {
      var _ = requested(removal.name()).changed(reply);
    }
    count(true);
  }

  private Reply.ChangeVersion remove(
      ReplicationRecord.AnnotationRemoval removal, boolean bypassGovernance) throws IOException {
    var name = removal.name();
    return backend.submit(
        new Command.DeleteAnnotation(
            bucket.id(),
            name.key(),
            selector(name),
            removal.annotation(),
            bypassGovernance,
            Precondition.NONE));
  }
}
