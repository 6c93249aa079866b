package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.util.Optional;
import java.util.UUID;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.document.LifecycleDocument;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.RequestDocument;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.metadata.Bucket;

/**
 * GET and PUT /bucket?lifecycle. The default minimum object size for transitions is in a header
 * beside the document.
 */
record BucketLifecycle(Backend backend) {
  S3Response get(S3Request request) throws IOException {
    var document =
        LifecycleDocument.of(
            new BucketSettings(backend)
                .text(
                    request,
                    LifecycleDocument.KIND.name(),
                    S3Error.NO_SUCH_LIFECYCLE_CONFIGURATION));
    return BucketSettings.response(document.xml(), BucketSettings.XML, header(document));
  }

  S3Response put(S3Request request) throws IOException {
    var document =
        LifecycleDocument.of(
            request.headers().first(LifecycleDocument.SMALL_OBJECTS_HEADER),
            RequestDocument.text(request, backend));
    document.rules().targetClasses().forEach(this::requireClass);
    new BucketSettings(backend)
        .replace(
            request,
            LifecycleDocument.KIND.name(),
            Optional.of(document.withIds(() -> UUID.randomUUID().toString()).text()),
            BucketLifecycle::refuseMfaDelete);
    return S3Response.of(200, header(document));
  }

  private static void refuseMfaDelete(Bucket bucket) {
    if (BucketVersioning.hasMfaDelete(bucket)) {
      throw S3Error.INVALID_BUCKET_STATE.because(
          "A bucket with MFA delete cannot have a lifecycle configuration.");
    }
  }

  private static Headers header(LifecycleDocument document) {
    var headers = Headers.builder();
    document
        .header()
        .ifPresent(value -> headers.add(LifecycleDocument.SMALL_OBJECTS_HEADER, value));
    return headers.build();
  }

  private void requireClass(String name) {
    var classes = backend.storageClasses();
    if (!(classes.including(name).get(name) instanceof StorageClasses.StorageClass.Available)) {
      throw S3Error.INVALID_STORAGE_CLASS
          .because(
              "This store does not provide the storage class '%s'.".formatted(name)
                  + classes.refusal(name).map(reason -> " " + reason).orElse(""))
          .with("StorageClassRequested", name);
    }
  }
}
