package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.util.Optional;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.access.policy.PrincipalText;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.document.DefaultStorageClass;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.RequestDocument;
import ninebark.gateway.s3.condition.ConditionKey;
import ninebark.metadata.Bucket;

/** GET and PUT /bucket?policy, and GET /bucket?policyStatus. */
record BucketPolicy(Backend backend) {
  private static final String CONFIRMATION = "x-amz-confirm-remove-self-bucket-access";

  S3Response put(S3Request request) throws IOException {
    var bucket = request.bucket();
    var text = RequestDocument.text(request, backend);
    var policy = Policy.KIND.parser().apply(text);
    policy.validate(
        bucket.name().value(), backend.principals()::exists, ConditionKey::isSuppliedFor);
    if (policy.needsLevelFour()) {
      backend.requireLevel(DefaultStorageClass.LEVEL, "the actions for a default storage class");
    }
    requireUnblocked(policy, bucket);
    var stored = PrincipalText.replace(text, backend.principals()::stored);
    if (!request.headers().first(CONFIRMATION).map("true"::equalsIgnoreCase).orElse(false)
        && !backend
            .authorizer()
            .isAllowedUnder(
                Policy.KIND.parser().apply(stored),
                request,
                S3Operation.PUT_BUCKET_POLICY.action())) {
      throw S3Error.ACCESS_DENIED.because(
          "Under this policy you could not change it again. To store it nevertheless, add the"
              + " header "
              + CONFIRMATION
              + ": true (--confirm-remove-self-bucket-access).");
    }
    new BucketSettings(backend)
        .replace(
            request,
            Policy.KIND.name(),
            Optional.of(stored),
            current -> requireUnblocked(policy, current));
    return S3Response.noContent();
  }

  private void requireUnblocked(Policy policy, Bucket bucket) throws IOException {
    if (policy.isPublic() && backend.documents().publicAccessBlock(bucket).blockPublicPolicy()) {
      throw S3Error.ACCESS_DENIED
          .because(
              "The policy would make the bucket public, which its public access block forbids"
                  + " (BlockPublicPolicy).")
          .with("BlockedBy", "BlockPublicPolicy");
    }
  }

  S3Response get(S3Request request) throws IOException {
    var text =
        new BucketSettings(backend)
            .text(request, Policy.KIND.name(), S3Error.NO_SUCH_BUCKET_POLICY);
    return BucketSettings.response(
        PrincipalText.replace(text, backend.principals()::shown),
        "application/json",
        Headers.EMPTY);
  }

  S3Response getStatus(S3Request request) throws IOException {
    var policy =
        backend
            .documents()
            .find(request.bucket(), Policy.KIND)
            .orElseThrow(() -> BucketSettings.notFound(S3Error.NO_SUCH_BUCKET_POLICY, request));
    return S3Response.xml(
        XmlWriter.document("PolicyStatus", 256)
            .text("IsPublic", policy.isPublic())
            .close("PolicyStatus"));
  }
}
