package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.digest.Checksums;
import ninebark.gateway.protocol.digest.JdkDigests;
import ninebark.gateway.protocol.request.Conditions;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.ClientDigests;
import ninebark.gateway.s3.backend.RequestDocument;
import ninebark.gateway.s3.parameter.ImportHeaders;
import ninebark.gateway.s3.parameter.LifecycleHeaders;
import ninebark.gateway.s3.parameter.ObjectEncryption;
import ninebark.gateway.s3.parameter.ObjectUrl;
import ninebark.gateway.s3.parameter.RequestedUpload;
import ninebark.metadata.Checksum;
import ninebark.metadata.Checksum.Algorithm;
import ninebark.metadata.Command;
import ninebark.metadata.ETag;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.PartCursor;
import ninebark.metadata.PartInfo;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.Upload;
import ninebark.metadata.UploadId;
import ninebark.metadata.VersionSelector;
import ninebark.storagenode.text.Texts;

/** POST /bucket/key?uploadId=U. Copies no data: one command assembles the parts. */
record CompleteMultipartUpload(Backend backend) implements Operation {
  private static final long MIN_PART_BYTES = 5L << 20;

  private record RequestedPart(int number, ETag etag, Map<Algorithm, String> checksums) {}

  @Override
  public S3Response handle(S3Request request) throws IOException {
    var id = RequestedUpload.id(request);
    var bucket = request.bucket();
    var precondition = Conditions.writePrecondition(request.headers());
    backend.authorizer().authorizeCondition(request, precondition);
    var requestedParts = requestedParts(request);
    var upload = backend.query(new Query.FindUpload(bucket.id(), request.key(), id));
    if (upload.isEmpty()) {
      // The upload may have been completed by an earlier attempt of this request; S3 then repeats
      // the first response.
      var completed =
          backend
              .query(new Query.FindCompletedUpload(bucket.id(), request.key(), id))
              .orElseThrow(() -> RequestedUpload.noSuchUpload(id.value()));
      return completed(
          request, completed, checksumsOfCompleted(request, completed), Headers.builder());
    }
    ObjectEncryption.checkRepeated(request, backend, upload.get().headers());
    var parts =
        selectParts(
            requestedParts,
            PartCursor.of(backend.index(), bucket.id(), upload.get()),
            upload.get());
    var checksums = checksums(request, upload.get(), parts);
    checkSize(request, parts);
    var lifecycle = LifecycleHeaders.of(request, backend);
    var imported = ImportHeaders.of(request, backend);
    var command =
        new Command.CompleteUpload(
            bucket.id(),
            request.key(),
            id,
            parts.stream()
                .map(part -> new Command.CompletedPart(part.number(), part.etag()))
                .toList(),
            imported.flatMap(ImportHeaders::etag).orElseGet(() -> etag(parts)),
            checksums,
            withConditionOf(upload.get(), precondition),
            imported.map(ImportHeaders::version));
    return switch (backend.submit(command)) {
      case Reply.CompleteUpload.Completed completed -> {
        var headers = Headers.builder();
        lifecycle.addExpiration(
            headers, completed.lastModified(), completed.length(), upload.get().tags());
        ObjectEncryption.addStoredTo(headers, upload.get().headers());
        yield completed(request, completed, checksums, headers);
      }
      case Reply.CompleteUpload.NoSuchUpload() -> throw RequestedUpload.noSuchUpload(id.value());
      case Reply.CompleteUpload.NoSuchBucket() -> throw request.noSuchBucket();
      case Reply.CompleteUpload.InvalidPart(var number) -> throw invalidPart(id, number, "");
      case Reply.CompleteUpload.Conflict(var condition) ->
          throw S3Error.CONDITIONAL_REQUEST_CONFLICT
              .with("Condition", condition)
              .with("Key", request.key().value());
      case Reply.CompleteUpload.PartTooSmall(var number, var length, var etag) ->
          throw entityTooSmall(number, length, etag);
      case Reply.CompleteUpload.PreconditionFailed(var condition) ->
          throw S3Error.preconditionFailed(condition);
      case Reply.CompleteUpload.NoSuchKey() -> throw request.noSuchKey();
      case Reply.OutOfOrder() -> throw ImportHeaders.outOfOrder();
    };
  }

  /** Adds the condition with which the upload began to that of this request. */
  private static Precondition withConditionOf(Upload upload, Precondition own) {
    var headers = Headers.builder();
    upload.requested().forEach(each -> headers.add(each.name(), each.value()));
    var kept = Conditions.writePrecondition(headers.build());
    return kept instanceof Precondition.None ? own : new Precondition.AllOf(List.of(kept, own));
  }

  private List<RequestedPart> requestedParts(S3Request request) throws IOException {
    var document =
        RequestDocument.read(withoutObjectChecksum(request), backend)
            .orElseThrow(
                () -> S3Error.INVALID_REQUEST.because("You must specify at least one part"))
            .expect("CompleteMultipartUpload")
            .only("Part");
    var requestedParts = new ArrayList<RequestedPart>();
    for (var part : document.children()) {
      requestedParts.add(requestedPart(part));
    }
    if (requestedParts.isEmpty() || requestedParts.size() > PartInfo.MAX_NUMBER) {
      throw S3Error.MALFORMED_XML.exception();
    }
    for (int i = 1; i < requestedParts.size(); i++) {
      if (requestedParts.get(i).number() <= requestedParts.get(i - 1).number()) {
        throw S3Error.INVALID_PART_ORDER.exception();
      }
    }
    return requestedParts;
  }

  /**
   * Returns the request without its checksum headers, which describe the object and not the request
   * document.
   */
  private static S3Request withoutObjectChecksum(S3Request request) {
    var kept = Headers.builder();
    var headers = request.headers();
    for (int i = 0; i < headers.count(); i++) {
      if (Checksums.byHeader(headers.name(i)).isEmpty()
          && !headers.name(i).equals("x-amz-sdk-checksum-algorithm")) {
        kept.add(headers.name(i), headers.value(i));
      }
    }
    return request.withHeaders(kept.build());
  }

  private static RequestedPart requestedPart(XmlElement part) {
    var checksums = new HashMap<Algorithm, String>();
    for (var child : part.children()) {
      switch (child.name()) {
        case "PartNumber", "ETag" -> {}
        default -> {
          var algorithm =
              List.of(Algorithm.values()).stream()
                  .filter(each -> Checksums.element(each).equals(child.name()))
                  .findFirst()
                  .orElseThrow(S3Error.MALFORMED_XML::exception);
          checksums.put(algorithm, child.text());
        }
      }
    }
    int number;
    try {
      number = Integer.parseInt(part.required("PartNumber").strip());
    } catch (NumberFormatException notANumber) {
      throw S3Error.MALFORMED_XML.exception();
    }
    if (number < 1 || number > PartInfo.MAX_NUMBER) {
      throw S3Error.invalidArgument(
          "PartNumber must be an integer between 1 and 10000, inclusive",
          "PartNumber",
          Integer.toString(number));
    }
    var etag = part.required("ETag").strip().replace("\"", "");
    if (etag.isEmpty()) {
      throw S3Error.MALFORMED_XML.exception();
    }
    return new RequestedPart(number, new ETag(etag), checksums);
  }

  private static List<PartInfo> selectParts(
      List<RequestedPart> requestedParts, PartCursor storedParts, Upload upload)
      throws IOException {
    var selected = new ArrayList<PartInfo>(requestedParts.size());
    for (var each : requestedParts) {
      var part =
          storedParts.nextAfter(each.number() - 1).filter(next -> next.number() == each.number());
      if (part.isEmpty() || !part.get().etag().equals(each.etag())) {
        throw invalidPart(upload.id(), each.number(), each.etag().value());
      }
      each.checksums()
          .forEach((algorithm, value) -> {
            var storedChecksum = Checksums.find(algorithm, part.get().checksums());
            if (storedChecksum.isEmpty() || !storedChecksum.get().equals(value)) {
              throw invalidPart(upload.id(), each.number(), each.etag().value());
            }
          });
      upload
          .checksum()
          .filter(checksum -> checksum.kind() == Checksum.Kind.COMPOSITE)
          .filter(checksum -> !each.checksums().containsKey(checksum.algorithm()))
          .ifPresent(checksum -> {
            throw S3Error.INVALID_REQUEST.because(
                ("The upload was created using a %s checksum. The complete"
                        + " request must include the checksum for each part. It was"
                        + " missing for part %s in the request.")
                    .formatted(Texts.lowerCase(checksum.algorithm().name()), each.number()));
          });
      selected.add(part.get());
    }
    for (int i = 0; i < selected.size() - 1; i++) {
      var part = selected.get(i);
      if (part.length() < MIN_PART_BYTES) {
        throw entityTooSmall(part.number(), part.length(), part.etag());
      }
    }
    return selected;
  }

  /** Returns the checksum of the object, after comparing it with the client's. */
  private static List<Checksum> checksums(S3Request request, Upload upload, List<PartInfo> parts) {
    var computed =
        upload
            .checksum()
            .map(checksum -> Checksums.combineParts(checksum.algorithm(), checksum.kind(), parts))
            .orElseGet(() ->
                Checksums.combineParts(Algorithm.CRC64NVME, Checksum.Kind.FULL_OBJECT, parts));
    var type = request.headers().first("x-amz-checksum-type");
    if (type.isPresent()
        && upload.checksum().isPresent()
        && !upload.checksum().get().kind().name().equals(type.get())) {
      throw S3Error.BAD_DIGEST.because(
          ("The upload was created with the checksum type %s, but the complete"
                  + " request names %s.")
              .formatted(upload.checksum().get().kind(), type.get()));
    }
    for (var algorithm : Algorithm.values()) {
      var expected = request.headers().first(Checksums.header(algorithm));
      if (expected.isPresent()) {
        var computedChecksum = computed.filter(each -> each.algorithm() == algorithm);
        var value = expected.get();
        if (computedChecksum.isEmpty()
            || (!computedChecksum.get().value().equals(value)
                && !computedChecksum.get().value().equals(value + "-" + parts.size()))) {
          throw ClientDigests.badChecksum(algorithm);
        }
      }
    }
    return computed.map(List::of).orElseGet(List::of);
  }

  private static void checkSize(S3Request request, List<PartInfo> parts) {
    var expected = request.headers().first("x-amz-mp-object-size");
    long size = parts.stream().mapToLong(PartInfo::length).sum();
    if (expected.isPresent() && !expected.get().equals(Long.toString(size))) {
      throw S3Error.INVALID_REQUEST.because(
          ("The provided 'x-amz-mp-object-size' header value %s does not match what"
                  + " was computed: %s")
              .formatted(expected.get(), size));
    }
  }

  /** Returns the MD5 of all parts' MD5s, followed by the number of parts. */
  private static ETag etag(List<PartInfo> parts) {
    var digest = JdkDigests.md5();
    for (var part : parts) {
      digest.update(HexFormat.of().parseHex(part.etag().value()));
    }
    return new ETag(HexFormat.of().formatHex(digest.digest()) + "-" + parts.size());
  }

  /** Returns the checksums of the completed object, or none if it was replaced since. */
  private List<Checksum> checksumsOfCompleted(
      S3Request request, Reply.CompleteUpload.Completed completed) throws IOException {
    var selector =
        completed
            .version()
            .<VersionSelector>map(VersionSelector.Exactly::new)
            .orElse(VersionSelector.CURRENT);
    var lookup =
        backend.query(new Query.HeadObject(request.bucket().id(), request.key(), selector));
    return lookup instanceof Query.Lookup.Hit<ObjectInfo>(var info)
            && info.etag().equals(completed.etag())
            && info.lastModified().equals(completed.lastModified())
        ? info.checksums()
        : List.of();
  }

  private S3Response completed(
      S3Request request,
      Reply.CompleteUpload.Completed completed,
      List<Checksum> checksums,
      Headers.Builder headers) {
    var bucket = request.bucket().name().value();
    var xml = XmlWriter.document("CompleteMultipartUploadResult", 768);
    xml.text("Location", ObjectUrl.of(request, backend.baseDomains()))
        .text("Bucket", bucket)
        .text("Key", request.key().value())
        .text("ETag", completed.etag().quoted());
    for (var checksum : checksums) {
      xml.text(Checksums.element(checksum.algorithm()), checksum.value());
      xml.text("ChecksumType", checksum.kind().name());
    }
    completed.version().ifPresent(version -> headers.add("x-amz-version-id", version.text()));
    return S3Response.xml(xml.close("CompleteMultipartUploadResult"), headers.build());
  }

  private static S3Exception invalidPart(UploadId upload, int number, String etag) {
    return S3Error.INVALID_PART
        .with("UploadId", upload.value())
        .with("PartNumber", number)
        .with("ETag", etag);
  }

  private static S3Exception entityTooSmall(int number, long length, ETag etag) {
    return S3Error.ENTITY_TOO_SMALL
        .with("ProposedSize", length)
        .with("MinSizeAllowed", MIN_PART_BYTES)
        .with("PartNumber", number)
        .with("ETag", etag.value());
  }
}
