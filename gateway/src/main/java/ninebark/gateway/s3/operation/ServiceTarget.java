package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.request.Payload;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.backend.Access;
import ninebark.gateway.s3.backend.Backend;
import ninebark.metadata.Bucket;
import ninebark.metadata.ObjectKey;

/** A bucket into which a service of the store shall write. */
record ServiceTarget(Backend backend, Bucket bucket) {
  /** The most that a service adds to a prefix: account, region, bucket, times and an id. */
  private static final int MAX_NAME_BYTES = 200;

  /**
   * Returns true if the service could write an object now.
   *
   * @param key begins as the real ones do
   * @throws S3Exception if these would be too long
   */
  boolean allows(Principal.Service service, String key, Headers headers, S3Request cause)
      throws IOException {
    if (key.getBytes(StandardCharsets.UTF_8).length > ObjectKey.MAX_BYTES - MAX_NAME_BYTES) {
      throw S3Error.INVALID_ARGUMENT.because(
          "The prefix is too long: the names that begin with it would exceed %d bytes."
              .formatted(ObjectKey.MAX_BYTES));
    }
    var write =
        S3Request.ofService(
            service, bucket, new ObjectKey(key), headers, Payload.NONE, cause.now());
    try {
      var _ = backend.authorizer().authorize(write, Access.toTarget(write));
      return true;
    } catch (S3Exception denied) {
      return false;
    }
  }
}
