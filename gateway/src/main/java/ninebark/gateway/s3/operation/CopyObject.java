package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.digest.Checksums;
import ninebark.gateway.protocol.document.AccessControlList;
import ninebark.gateway.protocol.request.Conditions;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Access;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.BodyWriter;
import ninebark.gateway.s3.backend.ContentReader;
import ninebark.gateway.s3.backend.Limits;
import ninebark.gateway.s3.backend.LockedData;
import ninebark.gateway.s3.backend.QuotaCheck;
import ninebark.gateway.s3.parameter.Acls;
import ninebark.gateway.s3.parameter.CopySource;
import ninebark.gateway.s3.parameter.LifecycleHeaders;
import ninebark.gateway.s3.parameter.LockHeaders;
import ninebark.gateway.s3.parameter.ObjectEncryption;
import ninebark.gateway.s3.parameter.ObjectMetadata;
import ninebark.gateway.s3.parameter.ObjectTags;
import ninebark.gateway.s3.parameter.ReplicationStatus;
import ninebark.gateway.s3.parameter.RequestedVersion;
import ninebark.metadata.Checksum;
import ninebark.metadata.Checksum.Algorithm;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.EncryptionHeaders;
import ninebark.metadata.Header;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Precondition;
import ninebark.metadata.Reply;
import ninebark.metadata.Tag;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.rows.RecoveryRecordFormat;

/**
 * PUT /bucket/key with a copy source. The copy references the data of its source. The data is
 * written again only if the target class has another scheme or another checksum is requested.
 */
record CopyObject(Backend backend) implements Operation {
  /**
   * Maximum number of attempts to reference the source's data while other requests change the
   * source. Then its data is copied, which no change can prevent.
   */
  private static final int MAX_REFERENCE_ATTEMPTS = 10;

  private static final String ANNOTATION_DIRECTIVE = "x-amz-object-annotation-directive";

  /**
   * The parameters of the copy.
   *
   * @param replacesHeaders true if {@code headers} replace the source's
   * @param encryption the encryption of the copy, which never depends on the source's
   * @param redirect the website redirect, which is never copied from the source
   * @param replacesTags true if {@code tags} replace the source's
   * @param copiesAnnotations true if the source's annotations are copied
   * @param algorithm the requested checksum algorithm
   * @param acl owner and ACL of the copy
   */
  private record CopyRequest(
      CopySource source,
      Precondition precondition,
      boolean replacesHeaders,
      List<Header> headers,
      ObjectEncryption encryption,
      Optional<Header> redirect,
      boolean replacesTags,
      List<Tag> tags,
      boolean copiesAnnotations,
      Optional<Algorithm> algorithm,
      String storageClass,
      ObjectLock lock,
      AccessControlList acl) {}

  private record Copied(
      ETag etag, Instant lastModified, Optional<VersionId> version, List<Checksum> checksums) {}

  @Override
  public S3Response handle(S3Request request) throws IOException {
    var copy = copy(request, CopySource.of(request));
    var lifecycle = LifecycleHeaders.of(request, backend);
    for (int attempt = 0; ; attempt++) {
      // Looks up and checks the source in each attempt, because it may be another object by now.
      var source = new KeyLog(backend, request, "REST.COPY.OBJECT_GET", 200).open(copy.source());
      var sourceEncryption = ObjectEncryption.toCopy(request, backend, source.info().headers());
      check(request, copy, source.found());
      var copied =
          attempt < MAX_REFERENCE_ATTEMPTS && canShareData(request, copy, source, sourceEncryption)
              ? copyByReference(request, copy, source, sourceEncryption)
              : Optional.of(copyData(request, copy, source, sourceEncryption));
      if (copied.isPresent()) {
        var headers = Headers.builder();
        copy.encryption().addTo(headers);
        lifecycle.addExpiration(
            headers,
            copied.get().lastModified(),
            source.info().length(),
            tags(copy, source.info()));
        return response(request, source, copied.get(), headers);
      }
    }
  }

  /**
   * A copy that was checked, and may be made.
   *
   * @param command copies the object by reference. If it has no effect, {@link #handle} returns the
   *     reason, or copies the object in another way.
   * @param canShareData false if the data must be copied instead
   */
  record Planned(Command.CopyObject command, boolean canShareData) {}

  /**
   * @param from the source that the request names
   * @param info its metadata
   */
  Planned plan(S3Request request, CopySource from, ObjectInfo info) throws IOException {
    var copy = copy(request, from);
    var source = from.check(request, backend, info);
    var sourceEncryption = ObjectEncryption.toCopy(request, backend, source.info().headers());
    check(request, copy, source);
    return new Planned(
        reference(request, copy, source),
        hasSameForm(copy, source.info(), sourceEncryption)
            && canShareStripes(request, copy, source.info()));
  }

  private CopyRequest copy(S3Request request, CopySource source) throws IOException {
    var headers = request.headers();
    boolean replacesHeaders = replaces(headers, "x-amz-metadata-directive", "metadata");
    boolean replacesTags = replaces(headers, ObjectTags.DIRECTIVE, "tagging");
    var annotations = headers.first(ANNOTATION_DIRECTIVE).orElse("COPY");
    if (!annotations.equals("COPY") && !annotations.equals("EXCLUDE")) {
      throw S3Error.invalidArgument(
          "Unknown annotation directive.", ANNOTATION_DIRECTIVE, annotations);
    }
    var precondition = Conditions.writePrecondition(headers);
    backend.authorizer().authorizeCondition(request, precondition);
    return new CopyRequest(
        source,
        precondition,
        replacesHeaders,
        replacesHeaders ? ObjectMetadata.of(headers, Limits.MAX_METADATA_BYTES) : List.of(),
        ObjectEncryption.requested(request, backend),
        ObjectMetadata.redirect(headers),
        replacesTags,
        replacesTags ? ObjectTags.ofHeader(headers) : List.of(),
        annotations.equals("COPY"),
        headers.first("x-amz-checksum-algorithm").map(Checksums::named),
        backend.storageClass(request),
        LockHeaders.of(request, backend),
        new Acls(backend).ofNewObject(request));
  }

  private static boolean replaces(Headers headers, String name, String what) {
    var directive = headers.first(name).orElse("COPY");
    if (!directive.equals("COPY") && !directive.equals("REPLACE")) {
      throw S3Error.invalidArgument("Unknown " + what + " directive.", name, directive);
    }
    return directive.equals("REPLACE");
  }

  private void check(S3Request request, CopyRequest copy, CopySource.Found source)
      throws IOException {
    var info = source.info();
    boolean toItself =
        source.bucket().id().equals(request.bucket().id())
            && info.key().equals(request.key())
            && !copy.source().isVersioned();
    if (toItself
        && !copy.replacesHeaders()
        && copy.redirect().isEmpty()
        && !request.headers().has("x-amz-storage-class")
        && !request.headers().has(ObjectEncryption.ALGORITHM)
        && copy.encryption().attributes().isEmpty()
        && EncryptionHeaders.among(info.headers()).isEmpty()) {
      throw S3Error.INVALID_REQUEST.because(
          "This copy request is illegal because it is trying to copy an object to itself without"
              + " changing the object's metadata, storage class, website redirect location or"
              + " encryption attributes.");
    }
    // The past has objects of any size, and no other way back.
    if (copy.source().moment().isEmpty() && info.length() > backend.limits().maxPutBytes()) {
      throw S3Error.INVALID_REQUEST.because(
          "The specified copy source is larger than the maximum allowable size for a copy source: "
              + backend.limits().maxPutBytes());
    }
    if (!copy.replacesTags() && !info.tags().isEmpty()) {
      copy.source().authorize(request, backend, S3Operation.GET_OBJECT_TAGGING, source);
    }
    var tags = tags(copy, info);
    if (!copy.replacesTags() && (!tags.isEmpty() || request.headers().has(ObjectTags.HEADER))) {
      // The first decision saw the tags in the request, but the copy gets those of its source.
      var tagged = ObjectTags.withTags(request, tags);
      var access =
          Access.as(
              S3Operation.COPY_OBJECT,
              Optional.empty(),
              request.bucket().name().value(),
              request.key());
      var _ = backend.authorizer().authorize(tagged, access);
    }
    if (!tags.isEmpty()) {
      authorizeTarget(ObjectTags.withTags(request, tags), S3Operation.PUT_OBJECT_TAGGING);
    }
    if (copy.copiesAnnotations() && info.annotationCount() > 0) {
      copy.source().authorize(request, backend, S3Operation.GET_OBJECT_ANNOTATION, source);
      authorizeTarget(request, S3Operation.PUT_OBJECT_ANNOTATION);
    }
  }

  private void authorizeTarget(S3Request request, S3Operation operation) throws IOException {
    backend.authorizer().authorize(request, operation.action());
  }

  private static List<Tag> tags(CopyRequest copy, ObjectInfo source) {
    return copy.replacesTags() ? copy.tags() : source.tags();
  }

  private static List<Header> headers(CopyRequest copy, ObjectInfo source) {
    if (copy.replacesHeaders()) {
      return copy.encryption().in(copy.headers());
    }
    var headers = new ArrayList<Header>();
    for (var header : source.headers()) {
      if (!header.name().equals(ObjectMetadata.REDIRECT)
          && !header.name().equals(ReplicationStatus.HEADER)) {
        headers.add(header);
      }
    }
    copy.redirect().ifPresent(headers::add);
    return copy.encryption().in(headers);
  }

  /** Returns the source's checksums that are valid for the copy: all, or only the requested one. */
  private static List<Checksum> checksums(CopyRequest copy, ObjectInfo source) {
    return source.checksums().stream()
        .filter(each ->
            copy.algorithm().isEmpty()
                || (copy.algorithm().get() == each.algorithm()
                    && each.kind() == Checksum.Kind.FULL_OBJECT))
        .toList();
  }

  private boolean canShareData(
      S3Request request,
      CopyRequest copy,
      CopySource.Opened source,
      ObjectEncryption sourceEncryption) {
    return hasSameForm(copy, source.info(), sourceEncryption)
        && switch (source.content()) {
          case Content.Inline(var _) -> true;
          case Content.Striped _, Content.Parts _ -> canShareStripes(request, copy, source.info());
        };
  }

  /** A locked copy gets stripes of its own if those of its source may lie in a remote tier. */
  private boolean canShareStripes(S3Request request, CopyRequest copy, ObjectInfo source) {
    return backend.storageClasses().canShareData(source, copy.storageClass())
        && !(LockedData.isLocked(request.bucket(), copy.lock())
            && new LockedData(backend).mayBeAtProvider(source));
  }

  /** Returns true if the copy is encrypted like its source, whose checksums it can have. */
  private static boolean hasSameForm(
      CopyRequest copy, ObjectInfo source, ObjectEncryption sourceEncryption) {
    return copy.encryption().hasSameKey(sourceEncryption)
        && (copy.algorithm().isEmpty() || !checksums(copy, source).isEmpty());
  }

  private static Command.CopyObject reference(
      S3Request request, CopyRequest copy, CopySource.Found source) {
    var info = source.info();
    return new Command.CopyObject(
        request.bucket().id(),
        request.key(),
        new Command.CopySource(
            source.bucket().id(),
            info.key(),
            info.version(),
            info.etag(),
            Optional.of(info.storageClass())),
        new Command.CopyAttributes(
            copy.storageClass(),
            copy.acl().owner(),
            headers(copy, info),
            checksums(copy, info),
            tags(copy, info),
            copy.acl().grants(),
            copy.lock()),
        copy.copiesAnnotations(),
        copy.precondition());
  }

  /**
   * Commits a copy that references the source's data, or copies the data if another partition of
   * the index has the source. Empty if the source changed.
   */
  private Optional<Copied> copyByReference(
      S3Request request,
      CopyRequest copy,
      CopySource.Opened source,
      ObjectEncryption sourceEncryption)
      throws IOException {
    return switch (backend.submit(reference(request, copy, source.found()))) {
      case Reply.CopyObject.Copied(var etag, var lastModified, var version) ->
          Optional.of(new Copied(etag, lastModified, version, checksums(copy, source.info())));
      case Reply.CopyObject.SourceChanged() -> Optional.empty();
      case Reply.CopyObject.SourceElsewhere() ->
          Optional.of(copyData(request, copy, source, sourceEncryption));
      case Reply.CopyObject.ObjectLockDisabled() -> throw LockHeaders.disabled();
      case Reply.CopyObject.PreconditionFailed(var condition) ->
          throw S3Error.preconditionFailed(condition);
      case Reply.CopyObject.NoSuchKey() -> throw request.noSuchKey();
      case Reply.CopyObject.NoSuchBucket() -> throw request.noSuchBucket();
      case Reply.QuotaExceeded(var excess) -> throw QuotaCheck.exceeded(excess);
    };
  }

  /** Writes the source's data again and commits the copy. */
  private Copied copyData(
      S3Request request,
      CopyRequest copy,
      CopySource.Opened source,
      ObjectEncryption sourceEncryption)
      throws IOException {
    var bucket = request.bucket();
    var info = source.info();
    PutObject.checkPreconditionEarly(backend, request, copy.precondition());
    var algorithm =
        copy.algorithm()
            .or(() -> info.checksums().stream().map(Checksum::algorithm).findFirst())
            .orElse(Algorithm.CRC64NVME);
    var headers = headers(copy, info);
    var tags = tags(copy, info);
    Function<BodyWriter.Stored, Command.PutObject> command =
        body ->
            new Command.PutObject(
                bucket.id(),
                request.key(),
                new NewObject(
                    copy.encryption().etag(body.digests()),
                    body.length(),
                    copy.storageClass(),
                    copy.acl().owner(),
                    headers,
                    List.of(body.checksum()),
                    tags,
                    copy.acl().grants(),
                    copy.lock(),
                    body.content()),
                copy.precondition());
    request.memory().reserveExtents(ContentReader.extentBytes(source.content(), info.length()));
    BodyWriter.Stored stored;
    try (var bytes =
        new ContentReader.Source(
            ContentReader.open(
                sourceEncryption.apply(backend), source.content(), 0, info.length()))) {
      var bodies = copy.encryption().apply(backend).bodies();
      stored =
          bodies.storeCopy(
              bytes,
              info.length(),
              algorithm,
              bodies.ownerOfObject(bucket, request.key()),
              copy.storageClass(),
              body -> RecoveryRecordFormat.encode(bucket, command.apply(body)));
    }
    var committed = PutObject.commit(backend, request, command.apply(stored), stored);
    if (copy.copiesAnnotations() && info.annotationCount() > 0) {
      new ObjectAnnotations(backend)
          .copy(
              source,
              new ObjectAnnotations.CopyTarget(
                  bucket,
                  request.key(),
                  committed
                      .version()
                      .<VersionSelector>map(VersionSelector.Exactly::new)
                      .orElse(VersionSelector.CURRENT),
                  committed.etag(),
                  copy.storageClass()));
    }
    return new Copied(
        committed.etag(),
        committed.lastModified(),
        committed.version(),
        List.of(stored.checksum()));
  }

  private static S3Response response(
      S3Request request, CopySource.Opened source, Copied copied, Headers.Builder headers) {
    source
        .found()
        .visibleVersion()
        .ifPresent(text -> headers.add("x-amz-copy-source-version-id", text));
    // Unlike PutObject, a copy names the version null if versioning is suspended.
    RequestedVersion.addTo(headers, request.bucket(), copied.version().orElse(VersionId.NULL));
    var xml = XmlWriter.document("CopyObjectResult", 512);
    xml.text("LastModified", HttpDates.xml(copied.lastModified()))
        .text("ETag", copied.etag().quoted());
    copied.checksums().stream()
        .findFirst()
        .ifPresent(first -> xml.text("ChecksumType", first.kind().name()));
    for (var checksum : copied.checksums()) {
      xml.text(Checksums.element(checksum.algorithm()), checksum.value());
    }
    return S3Response.xml(xml.close("CopyObjectResult"), headers.build());
  }
}
