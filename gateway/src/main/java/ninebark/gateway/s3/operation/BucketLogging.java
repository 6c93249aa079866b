package ninebark.gateway.s3.operation;

import java.io.IOException;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.document.LoggingDocument;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.RequestDocument;
import ninebark.metadata.Bucket;

/** GET and PUT /bucket?logging: where the server access logs of a bucket are stored. */
public record BucketLogging(Backend backend) {
  S3Response get(S3Request request) throws IOException {
    var text = backend.documents().text(request.bucket(), LoggingDocument.KIND.name());
    return text.isPresent()
        ? BucketSettings.response(text.get(), BucketSettings.XML, Headers.EMPTY)
        : S3Response.xml(XmlWriter.document(LoggingDocument.ROOT, 256).close(LoggingDocument.ROOT));
  }

  S3Response put(S3Request request) throws IOException {
    var text = RequestDocument.text(request, backend);
    var target = LoggingDocument.KIND.parser().apply(text).target();
    var settings = new BucketSettings(backend);
    if (target.isEmpty()) {
      settings.remove(request, LoggingDocument.KIND.name());
      return S3Response.ok();
    }
    checkTarget(request, target.get());
    settings.store(request, LoggingDocument.KIND.name(), text);
    return S3Response.ok();
  }

  /** Checks that the logs could be stored now. */
  private void checkTarget(S3Request request, LoggingDocument.Target target) throws IOException {
    var source = request.bucket();
    var into = backend.index().findBucket(target.bucket());
    if (into.isEmpty()
        || !into.get().owner().equals(source.owner())
        || !into.get().region().equals(source.region())) {
      throw S3Error.INVALID_TARGET_BUCKET_FOR_LOGGING.with("TargetBucket", target.bucket());
    }
    var log = target.prefix() + "log";
    if (!new ServiceTarget(backend, into.get())
        .allows(service(source), log, Headers.EMPTY, request)) {
      throw S3Error.INVALID_TARGET_BUCKET_FOR_LOGGING.because(
          "The policy of bucket %s must allow the service %s to perform s3:PutObject on %s*."
              .formatted(target.bucket(), Policy.LOG_DELIVERY, target.prefix()));
    }
  }

  /** Returns the sender of the logs of a bucket. */
  public static Principal.Service service(Bucket source) {
    return new Principal.Service(Policy.LOG_DELIVERY, source.name().value(), source.owner());
  }
}
