package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.digest.Checksums;
import ninebark.gateway.protocol.request.Conditions;
import ninebark.gateway.protocol.request.Payload;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.BodyWriter;
import ninebark.gateway.s3.backend.ClientDigests;
import ninebark.gateway.s3.backend.ContentReader;
import ninebark.gateway.s3.backend.Utf8Source;
import ninebark.gateway.s3.parameter.ContinuationToken;
import ninebark.gateway.s3.parameter.CopySource;
import ninebark.gateway.s3.parameter.LockHeaders;
import ninebark.gateway.s3.parameter.NumberParameter;
import ninebark.gateway.s3.parameter.ObjectEncryption;
import ninebark.gateway.s3.parameter.ObjectHeaders;
import ninebark.gateway.s3.parameter.RequestedVersion;
import ninebark.metadata.AnnotationInfo;
import ninebark.metadata.Bucket;
import ninebark.metadata.Checksum;
import ninebark.metadata.Checksum.Algorithm;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.EncryptionHeaders;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Query.Lookup;
import ninebark.metadata.Reply;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.rows.RecoveryRecordFormat;
import ninebark.storagenode.text.Texts;

/**
 * GET, PUT and DELETE /bucket/key?annotation&amp;annotationName=N, and the list of annotations.
 *
 * @see <a
 *     href="https://docs.aws.amazon.com/AmazonS3/latest/userguide/annotations-overview.html">Annotating
 *     your objects</a>
 */
record ObjectAnnotations(Backend backend) {
  private static final int MAX_BYTES = 1 << 20;
  private static final int MAX_NAME_BYTES = 512;
  private static final int COPY_PAGE = 100;
  private static final String IF_MATCH = "x-amz-object-if-match";

  S3Response put(S3Request request) throws IOException {
    var bucket = request.bucket();
    var name = name(request);
    var requested = RequestedVersion.of(request);
    var precondition = precondition(request);
    var clientDigests = ClientDigests.of(request.headers(), request.payload());
    checkLength(request.payload().length());
    // Refuses the request for a missing object before the client sends its body. The commit checks
    // again.
    var object = requested.info(backend);
    var command = command(bucket, request.key(), requested.selector(), name, precondition);
    var stored =
        backend
            .bodies()
            .storeBody(
                utf8Only(request.payload()),
                clientDigests,
                backend.bodies().ownerOfObject(bucket, request.key()),
                object.storageClass(),
                body -> RecoveryRecordFormat.encode(bucket, command.apply(body)));
    var version =
        requested.changed(
            backend
                .bodies()
                .commit(command.apply(stored), stored, Reply.ChangeVersion.Changed.class));
    var headers = S3Response.etag(stored.digests().etag());
    addVersion(headers, bucket, version);
    headers.add(Checksums.header(stored.checksum().algorithm()), stored.checksum().value());
    headers.add("x-amz-checksum-type", stored.checksum().kind().name());
    var xml = XmlWriter.document("PutObjectAnnotationResult", 512);
    xml.text("Key", request.key().value()).text("AnnotationName", name);
    return S3Response.xml(xml.close("PutObjectAnnotationResult"), headers.build());
  }

  private static Function<BodyWriter.Stored, Command.PutAnnotation> command(
      Bucket bucket,
      ObjectKey key,
      VersionSelector version,
      String name,
      Precondition precondition) {
    return body ->
        new Command.PutAnnotation(
            bucket.id(),
            key,
            version,
            name,
            body.digests().etag(),
            body.length(),
            List.of(body.checksum()),
            body.content(),
            precondition);
  }

  S3Response get(S3Request request) throws IOException {
    var bucket = request.bucket();
    var name = name(request);
    var requested = RequestedVersion.of(request);
    var annotation =
        requested
            .found(
                backend.query(
                    new Query.ReadAnnotation(
                        bucket.id(), request.key(), requested.selector(), name)))
            .orElseThrow(() -> S3Error.NO_SUCH_ANNOTATION.with("AnnotationName", name));
    requireKmsKey(request, annotation.version());
    var info = annotation.info();
    var response = S3Response.etag(info.etag());
    response.add("last-modified", HttpDates.http(info.lastModified()));
    response.add("content-type", "binary/octet-stream");
    addVersion(response, bucket, annotation.version());
    ObjectHeaders.addChecksums(response, request, info.checksums());
    S3Response.Body body =
        annotation.content() instanceof Content.Inline(var encrypted)
            ? new S3Response.Body.Buffered(backend.cipher().decrypt(encrypted))
            : new S3Response.Body.Streamed(
                info.length(),
                (offset, count) -> ContentReader.open(backend, annotation.content(), offset, count),
                Optional.of(annotation.content()));
    return new S3Response(200, response.build(), body);
  }

  /**
   * Requires the use of the object's KMS key, if it has one. Annotations are not encrypted with
   * that key, but they often repeat what the object contains.
   */
  private void requireKmsKey(S3Request request, VersionId version) throws IOException {
    var object = new RequestedVersion(request, new VersionSelector.Exactly(version)).info(backend);
    if (EncryptionHeaders.kmsKey(object.headers()).isPresent()) {
      var _ = ObjectEncryption.toRead(request, backend, object.headers());
    }
  }

  S3Response list(S3Request request) throws IOException {
    var bucket = request.bucket();
    var query = request.query();
    var prefix = prefix(request);
    int limit =
        NumberParameter.pageSize(query, "max-annotation-results", AnnotationInfo.MAX_PER_VERSION);
    var token = query.first("continuation-token");
    var requested = RequestedVersion.of(request);
    // A limit of 0 needs one entry, too, to show whether the list is truncated.
    var listing =
        requested.found(
            backend.query(
                new Query.ListAnnotations(
                    bucket.id(),
                    request.key(),
                    requested.selector(),
                    prefix.orElse(""),
                    token.map(ContinuationToken::decode).orElse(""),
                    Math.max(1, limit))));
    var page = listing.annotations().subList(0, Math.min(limit, listing.annotations().size()));

    var headers = Headers.builder();
    addVersion(headers, bucket, listing.version());
    var xml = XmlWriter.document("ListObjectAnnotationsOutput", 1024 + 256 * page.size());
    xml.open("Annotations");
    for (var annotation : page) {
      xml.open("AnnotationEntry")
          .text("AnnotationName", annotation.name())
          .text("LastModified", HttpDates.xml(annotation.lastModified()))
          .text("ETag", annotation.etag().quoted());
      for (var checksum : annotation.checksums()) {
        xml.text("ChecksumAlgorithm", checksum.algorithm().name());
      }
      xml.text("Size", annotation.length()).close("AnnotationEntry");
    }
    xml.close("Annotations")
        .text("Bucket", bucket.name().value())
        .text("Key", request.key().value());
    prefix.ifPresent(text -> xml.text("AnnotationPrefix", text));
    xml.text("MaxAnnotationResults", limit).text("AnnotationCount", page.size());
    token.ifPresent(text -> xml.text("ContinuationToken", text));
    if (listing.truncated() && !page.isEmpty()) {
      xml.text("NextContinuationToken", ContinuationToken.encode(page.getLast().name()));
    }
    return S3Response.xml(xml.close("ListObjectAnnotationsOutput"), headers.build());
  }

  /** Deleting a missing annotation succeeds. */
  S3Response delete(S3Request request) throws IOException {
    var bucket = request.bucket();
    var requested = RequestedVersion.of(request);
    boolean bypass = LockHeaders.bypassesGovernance(request, backend);
    var command =
        new Command.DeleteAnnotation(
            bucket.id(),
            request.key(),
            requested.selector(),
            name(request),
            bypass,
            precondition(request));
    var reply = backend.submit(command);
    var headers = Headers.builder();
    if (!(reply instanceof Reply.ChangeVersion.NoSuchAnnotation)) {
      addVersion(headers, bucket, requested.changed(reply));
    }
    return S3Response.of(204, headers.build());
  }

  private static String name(S3Request request) {
    var name = request.query().first("annotationName").orElse("");
    checkName(name);
    return name;
  }

  static void checkName(String name) {
    if (name.getBytes(StandardCharsets.UTF_8).length > MAX_NAME_BYTES) {
      throw S3Error.ANNOTATION_NAME_TOO_LONG.exception();
    }
    var lower = Texts.lowerCase(name);
    if (name.isEmpty()
        || lower.startsWith("aws")
        || lower.startsWith("s3")
        || name.chars().anyMatch(Character::isISOControl)) {
      throw S3Error.INVALID_ANNOTATION_NAME.exception();
    }
  }

  private static Optional<String> prefix(S3Request request) {
    var prefix = request.query().first("annotation-prefix");
    if (prefix.isPresent()
        && (prefix.get().getBytes(StandardCharsets.UTF_8).length > MAX_NAME_BYTES
            || prefix.get().chars().anyMatch(Character::isISOControl))) {
      throw S3Error.INVALID_PREFIX.exception();
    }
    return prefix;
  }

  /** Returns the precondition on the object; the index evaluates it. */
  private Precondition precondition(S3Request request) throws IOException {
    var precondition =
        request
            .headers()
            .first(IF_MATCH)
            .map(String::strip)
            .<Precondition>map(text ->
                text.equals("*")
                    ? new Precondition.Present()
                    : new Precondition.Matches(Conditions.etag(text, IF_MATCH)))
            .orElse(Precondition.NONE);
    backend.authorizer().authorizeCondition(request, precondition);
    return precondition;
  }

  static void checkLength(long length) {
    if (length > MAX_BYTES) {
      throw S3Error.ENTITY_TOO_LARGE.with("ProposedSize", length).with("MaxSizeAllowed", MAX_BYTES);
    }
    if (length == 0) {
      throw S3Error.INVALID_REQUEST.because("An annotation must not be empty.");
    }
  }

  private static Payload utf8Only(Payload payload) {
    return new Payload(
        new Utf8Source(payload.source()),
        payload.decodedLength(),
        payload.signedSha256(),
        payload.hasTrailer(),
        payload.trailer(),
        false);
  }

  private static void addVersion(Headers.Builder response, Bucket bucket, VersionId version) {
    RequestedVersion.visible(bucket, version)
        .ifPresent(text -> response.add("x-amz-object-version-id", text));
  }

  /** A committed copy of an object, which receives the annotations of its source. */
  record CopyTarget(
      Bucket bucket, ObjectKey key, VersionSelector version, ETag etag, String storageClass) {}

  /**
   * Copies the annotations of an object whose copy does not share the data of its source. They are
   * written one by one after the copy is committed, as in S3.
   */
  void copy(CopySource.Opened source, CopyTarget target) throws IOException {
    var bucket = source.bucket().id();
    var key = source.info().key();
    var version = new VersionSelector.Exactly(source.info().version());
    var after = "";
    while (true) {
      var page =
          unchanged(
              backend.query(new Query.ListAnnotations(bucket, key, version, "", after, COPY_PAGE)));
      for (var info : page.annotations()) {
        var annotation =
            unchanged(backend.query(new Query.ReadAnnotation(bucket, key, version, info.name())))
                .orElseThrow(ObjectAnnotations::sourceChanged);
        copy(annotation, target);
        after = info.name();
      }
      if (!page.truncated()) {
        return;
      }
    }
  }

  private void copy(Query.Annotation annotation, CopyTarget target) throws IOException {
    var info = annotation.info();
    var algorithm =
        info.checksums().stream().map(Checksum::algorithm).findFirst().orElse(Algorithm.CRC64NVME);
    var command =
        command(
            target.bucket(),
            target.key(),
            target.version(),
            info.name(),
            new Precondition.Matches(target.etag()));
    BodyWriter.Stored stored;
    try (var bytes =
        new ContentReader.Source(
            ContentReader.open(backend, annotation.content(), 0, info.length()))) {
      stored =
          backend
              .bodies()
              .storeCopy(
                  bytes,
                  info.length(),
                  algorithm,
                  backend.bodies().ownerOfObject(target.bucket(), target.key()),
                  target.storageClass(),
                  body -> RecoveryRecordFormat.encode(target.bucket(), command.apply(body)));
    }
    var reply =
        backend.bodies().commit(command.apply(stored), stored, Reply.ChangeVersion.Changed.class);
    if (!(reply instanceof Reply.ChangeVersion.Changed)) {
      throw sourceChanged();
    }
  }

  private static <T> T unchanged(Lookup<T> lookup) {
    if (lookup instanceof Lookup.Hit<T>(var found)) {
      return found;
    }
    throw sourceChanged();
  }

  private static S3Exception sourceChanged() {
    return S3Error.UNFINISHED.because(
        "The source or the copy changed while annotations were being copied. Please try again.");
  }
}
