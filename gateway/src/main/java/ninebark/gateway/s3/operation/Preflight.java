package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.util.Optional;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.protocol.document.CorsDocument;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.parameter.CorsHeaders;

/**
 * OPTIONS: the CORS preflight, in which a browser asks without credentials whether a page of
 * another origin may send a request. The response does not authorize that request.
 */
record Preflight(Backend backend) implements Operation {
  private static final String NOT_ALLOWED =
      "CORSResponse: This CORS request is not allowed. This is usually because the evalution of"
          + " Origin, request method / Access-Control-Request-Method or"
          + " Access-Control-Request-Headers are not whitelisted by the resource's CORS spec.";

  @Override
  public S3Response handle(S3Request request) throws IOException {
    // Load balancers check a server's health with OPTIONS, which MinIO answers.
    if (backend.minioCompatibility().lenientRequests()
        && request.headers().first(CorsHeaders.ORIGIN).orElse("").isEmpty()) {
      return S3Response.ok();
    }
    var origin =
        request
            .headers()
            .first(CorsHeaders.ORIGIN)
            .orElseThrow(() ->
                S3Error.BAD_REQUEST.because(
                    "Insufficient information. Origin request header needed."));
    var method = request.headers().first(CorsHeaders.REQUESTED_METHOD).orElse("");
    if (!CorsDocument.METHODS.contains(method)) {
      throw S3Error.BAD_REQUEST.because(
          "Invalid Access-Control-Request-Method: " + (method.isEmpty() ? "null" : method));
    }
    var own =
        request.existingBucket().isPresent()
            ? backend.documents().find(request.bucket(), CorsDocument.KIND)
            : Optional.<CorsDocument>empty();
    var document =
        own.or(() -> CorsDocument.byDefault(backend.minioCompatibility().corsOrigins(), origin))
            .orElseThrow(() ->
                forbidden(
                    request.existingBucket().isEmpty()
                        ? "CORSResponse: Bucket not found"
                        : "CORSResponse: CORS is not enabled for this bucket.",
                    method,
                    request));
    var requested = CorsHeaders.requestedHeaders(request.headers());
    var rule =
        document
            .ruleFor(origin, method, requested)
            .orElseThrow(() -> forbidden(NOT_ALLOWED, method, request));
    return S3Response.of(200, CorsHeaders.headers(rule, origin, Optional.of(requested)));
  }

  private static S3Exception forbidden(String message, String method, S3Request request) {
    return S3Error.ACCESS_FORBIDDEN
        .because(message)
        .with("Method", method)
        .with("ResourceType", request.objectKey().isPresent() ? "OBJECT" : "BUCKET");
  }
}
