package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Optional;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.digest.Checksums;
import ninebark.gateway.protocol.request.Conditions;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.Limits;
import ninebark.gateway.s3.backend.QuotaCheck;
import ninebark.gateway.s3.condition.ConditionKey;
import ninebark.gateway.s3.parameter.Acls;
import ninebark.gateway.s3.parameter.ImportHeaders;
import ninebark.gateway.s3.parameter.LifecycleHeaders;
import ninebark.gateway.s3.parameter.LockHeaders;
import ninebark.gateway.s3.parameter.ObjectEncryption;
import ninebark.gateway.s3.parameter.ObjectMetadata;
import ninebark.gateway.s3.parameter.ObjectTags;
import ninebark.gateway.s3.parameter.RequestedUpload;
import ninebark.metadata.Checksum;
import ninebark.metadata.Command;
import ninebark.metadata.Header;
import ninebark.metadata.Precondition;
import ninebark.metadata.Reply;
import ninebark.metadata.Upload;
import ninebark.storagenode.text.Texts;

/** POST /bucket/key?uploads. */
record CreateMultipartUpload(Backend backend) implements Operation {

  @Override
  public S3Response handle(S3Request request) throws IOException {
    var bucket = request.bucket();
    var acl = new Acls(backend).ofNewObject(request);
    var checksumChoice = checksumChoice(request.headers());
    var tags = ObjectTags.authorized(request, backend);
    var lifecycle = LifecycleHeaders.of(request, backend);
    var encryption = ObjectEncryption.requested(request, backend);
    var imported = ImportHeaders.of(request, backend);
    var requested = new ArrayList<>(ConditionKey.attributesOfUpload(request.headers()));
    condition(request).ifPresent(requested::add);
    var command =
        new Command.CreateUpload(
            bucket.id(),
            request.key(),
            imported
                .map(each -> each.uploadId(request))
                .orElseGet(() -> RequestedUpload.issue(request, backend.uploadIds().get())),
            backend.contentIds().getAsLong(),
            backend.storageClass(request),
            acl.owner(),
            encryption.in(ObjectMetadata.of(request.headers(), Limits.MAX_METADATA_BYTES)),
            checksumChoice,
            tags,
            acl.grants(),
            LockHeaders.of(request, backend),
            requested);
    return switch (backend.submit(command)) {
      case Reply.CreateUpload.Created(var upload) -> {
        var xml = XmlWriter.document("InitiateMultipartUploadResult", 512);
        xml.text("Bucket", bucket.name().value())
            .text("Key", request.key().value())
            .text("UploadId", upload.id().value());
        var headers = Headers.builder();
        checksumChoice.ifPresent(each -> {
          headers.add("x-amz-checksum-algorithm", each.algorithm().name());
          headers.add("x-amz-checksum-type", each.kind().name());
        });
        encryption.addTo(headers);
        lifecycle.addAbort(headers, upload.initiated());
        yield S3Response.xml(xml.close("InitiateMultipartUploadResult"), headers.build());
      }
      case Reply.CreateUpload.ObjectLockDisabled() -> throw LockHeaders.disabled();
      case Reply.CreateUpload.NoSuchBucket() -> throw request.noSuchBucket();
      case Reply.QuotaExceeded(var excess) -> throw QuotaCheck.exceeded(excess);
    };
  }

  /**
   * Evaluates the request's condition, and returns its header, which the upload keeps so that its
   * completion evaluates it again. MinIO's library for Go sends a condition only here.
   */
  private Optional<Header> condition(S3Request request) throws IOException {
    var precondition = Conditions.writePrecondition(request.headers());
    if (precondition instanceof Precondition.None) {
      return Optional.empty();
    }
    var name = request.headers().has("if-match") ? "if-match" : "if-none-match";
    backend.authorizer().authorizeCondition(request, precondition);
    PutObject.checkPreconditionEarly(backend, request, precondition);
    return request.headers().first(name).map(value -> new Header(name, value));
  }

  private static Optional<Upload.ChecksumChoice> checksumChoice(Headers headers) {
    var named = headers.first("x-amz-checksum-algorithm");
    var type = headers.first("x-amz-checksum-type");
    if (named.isEmpty()) {
      if (type.isPresent()) {
        throw S3Error.INVALID_REQUEST.because(
            "The x-amz-checksum-type header can only be used with the x-amz-checksum-algorithm"
                + " header.");
      }
      return Optional.empty();
    }
    var algorithm = Checksums.named(named.get());
    var kind = type.map(CreateMultipartUpload::kind).orElse(Checksums.defaultKind(algorithm));
    if (!Checksums.supports(algorithm, kind)) {
      throw S3Error.INVALID_REQUEST.because(
          "The %s checksum type cannot be used with the %s checksum algorithm."
              .formatted(kind, Texts.lowerCase(algorithm.name())));
    }
    return Optional.of(new Upload.ChecksumChoice(algorithm, kind));
  }

  private static Checksum.Kind kind(String text) {
    return switch (text) {
      case "FULL_OBJECT" -> Checksum.Kind.FULL_OBJECT;
      case "COMPOSITE" -> Checksum.Kind.COMPOSITE;
      default ->
          throw S3Error.INVALID_REQUEST.because("Value for x-amz-checksum-type header is invalid.");
    };
  }
}
