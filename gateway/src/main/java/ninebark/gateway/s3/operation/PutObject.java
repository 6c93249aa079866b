package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.digest.Checksums;
import ninebark.gateway.protocol.document.AccessControlList;
import ninebark.gateway.protocol.request.Conditions;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.BodyWriter;
import ninebark.gateway.s3.backend.ClientDigests;
import ninebark.gateway.s3.backend.Limits;
import ninebark.gateway.s3.backend.QuotaCheck;
import ninebark.gateway.s3.parameter.Acls;
import ninebark.gateway.s3.parameter.ImportHeaders;
import ninebark.gateway.s3.parameter.LifecycleHeaders;
import ninebark.gateway.s3.parameter.LockHeaders;
import ninebark.gateway.s3.parameter.ObjectEncryption;
import ninebark.gateway.s3.parameter.ObjectMetadata;
import ninebark.gateway.s3.parameter.ObjectTags;
import ninebark.metadata.Command;
import ninebark.metadata.Header;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.Tag;
import ninebark.metadata.rows.RecoveryRecordFormat;

/** PUT /bucket/key. The methods follow each other as the steps of a request do. */
record PutObject(Backend backend) implements Operation {
  @Override
  public S3Response handle(S3Request request) throws IOException {
    var upload = check(request);
    // Data first, metadata last: the body is invisible until the commit. If the gateway fails in
    // between, garbage collection removes it.
    var body = store(upload);
    var committed = commit(backend, request, upload.command(body), body);
    return respond(upload, body, committed);
  }

  /** Reads the headers, and refuses all that can be refused before the client sends its body. */
  Upload check(S3Request request) throws IOException {
    backend.bodies().checkLoad(request.payload());
    var bucket = request.bucket();
    var acl = new Acls(backend).ofNewObject(request);
    var encryption = ObjectEncryption.requested(request, backend);
    var headers = encryption.in(ObjectMetadata.of(request.headers(), Limits.MAX_METADATA_BYTES));
    var storageClass = backend.storageClass(request);
    var clientDigests = ClientDigests.of(request.headers(), request.payload());
    var precondition = Conditions.writePrecondition(request.headers());
    backend.authorizer().authorizeCondition(request, precondition);
    var tags = ObjectTags.authorized(request, backend);
    var lock = LockHeaders.of(request, backend);
    var imported = ImportHeaders.of(request, backend);
    if (!lock.equals(ObjectLock.NONE)
        && imported.isEmpty()
        && !ClientDigests.isProtected(request)) {
      throw S3Error.INVALID_REQUEST.because(
          "Content-MD5 OR x-amz-checksum- HTTP header is required for Put Object requests with"
              + " Object Lock parameters");
    }
    backend.bodies().checkLength(request.payload());
    checkPreconditionEarly(backend, request, precondition);
    QuotaCheck.checkEarly(
        backend, bucket, request.key(), Optional.empty(), request.payload().decodedLength());
    var lifecycle = LifecycleHeaders.of(request, backend);
    return new Upload(
        request,
        acl,
        encryption,
        headers,
        storageClass,
        clientDigests,
        precondition,
        tags,
        lock,
        imported,
        lifecycle);
  }

  /** Evaluates the precondition before the client sends its body. The commit evaluates it again. */
  static void checkPreconditionEarly(Backend backend, S3Request request, Precondition precondition)
      throws IOException {
    if (!(precondition instanceof Precondition.None)) {
      var current = backend.query(new Query.HeadObject(request.bucket().id(), request.key()));
      Conditions.checkEarly(precondition, current.hit().map(ObjectInfo::etag));
    }
  }

  /**
   * Receives and verifies the body. A small body stays in memory, and travels inside the command. A
   * larger one becomes durable stripes, the last of which also holds the command, so that a lost
   * index can be recovered from the disks.
   */
  BodyWriter.Stored store(Upload upload) throws IOException {
    var request = upload.request();
    var bodies = upload.encryption().apply(backend).bodies();
    return bodies.storeBody(
        request.payload(),
        upload.clientDigests(),
        bodies.ownerOfObject(request.bucket(), request.key()),
        upload.storageClass(),
        body -> RecoveryRecordFormat.encode(request.bucket(), upload.command(body)));
  }

  /** Commits a stored object, or throws the matching error. */
  static Reply.PutObject.Stored commit(
      Backend backend, S3Request request, Command.PutObject command, BodyWriter.Stored body)
      throws IOException {
    return stored(request, backend.bodies().commit(command, body, Reply.PutObject.Stored.class));
  }

  /** Returns the reply to a commit that succeeded, or throws the matching error. */
  static Reply.PutObject.Stored stored(S3Request request, Reply.PutObject reply) {
    return switch (reply) {
      case Reply.PutObject.Stored stored -> stored;
      case Reply.PutObject.PreconditionFailed(var condition) ->
          throw S3Error.preconditionFailed(condition);
      case Reply.PutObject.NoSuchKey() -> throw request.noSuchKey();
      case Reply.OutOfOrder() -> throw ImportHeaders.outOfOrder();
      case Reply.PutObject.ObjectLockDisabled() -> throw LockHeaders.disabled();
      case Reply.PutObject.NoSuchBucket() -> throw request.noSuchBucket();
      case Reply.PutObject.BelowGcWatermark() -> throw BodyWriter.committedTooLate();
      case Reply.QuotaExceeded(var excess) -> throw QuotaCheck.exceeded(excess);
    };
  }

  private static S3Response respond(
      Upload upload, BodyWriter.Stored body, Reply.PutObject.Stored committed) {
    var response = Headers.builder();
    committed.version().ifPresent(id -> response.add("x-amz-version-id", id.text()));
    upload
        .lifecycle()
        .addExpiration(response, committed.lastModified(), body.length(), upload.tags());
    upload.encryption().addTo(response);
    response.add("etag", committed.etag().quoted());
    response.add(Checksums.header(body.checksum().algorithm()), body.checksum().value());
    response.add("x-amz-checksum-type", body.checksum().kind().name());
    return S3Response.of(200, response.build());
  }

  /**
   * A checked request whose body has not been read yet.
   *
   * @param imported the id, time and ETag that the version had in another store
   */
  record Upload(
      S3Request request,
      AccessControlList acl,
      ObjectEncryption encryption,
      List<Header> headers,
      String storageClass,
      ClientDigests clientDigests,
      Precondition precondition,
      List<Tag> tags,
      ObjectLock lock,
      Optional<ImportHeaders> imported,
      LifecycleHeaders lifecycle) {
    /** Returns the command that makes the object visible. */
    Command.PutObject command(BodyWriter.Stored body) {
      var object =
          new NewObject(
              imported
                  .flatMap(ImportHeaders::etag)
                  .orElseGet(() -> encryption.etag(body.digests())),
              body.length(),
              storageClass,
              acl.owner(),
              headers,
              List.of(body.checksum()),
              tags,
              acl.grants(),
              lock,
              body.content(),
              imported.map(ImportHeaders::version));
      return new Command.PutObject(request.bucket().id(), request.key(), object, precondition);
    }
  }
}
