package ninebark.gateway;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.ByteSource;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.request.Payload;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.backend.Access;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectKey;

/**
 * Writes objects on behalf of services of the store: by the checks and the handler of every upload.
 * Threads: safe.
 */
record ServiceWrites(Index index, RequestAuthorizer authorizer, Handlers handlers) {
  /**
   * The bucket that a service writes into.
   *
   * @param owner id or number of the account that must own it; another account's bucket may have
   *     taken its name
   */
  record Target(String bucket, String owner) {}

  /**
   * Checks that a service may write an object now.
   *
   * @throws ninebark.gateway.http.error.S3Exception if the bucket is missing or refuses it
   */
  void check(Principal.Service service, Target target, String key, Headers headers, Instant now)
      throws IOException {
    var _ = authorized(service, target, key, headers, Payload.NONE, now);
  }

  /**
   * Writes an object.
   *
   * @throws ninebark.gateway.http.error.S3Exception if the bucket is missing or refuses it
   */
  void put(
      Principal.Service service,
      Target target,
      String key,
      Headers headers,
      ByteSource body,
      long length,
      Instant now)
      throws IOException {
    var request = authorized(service, target, key, headers, Payload.verified(body, length), now);
    var _ =
        handlers.run(
            handlers.of(S3Operation.PUT_OBJECT, request.existingBucket(), headers), request);
  }

  private S3Request authorized(
      Principal.Service service,
      Target target,
      String key,
      Headers headers,
      Payload payload,
      Instant now)
      throws IOException {
    var into =
        index
            .findBucket(target.bucket())
            .orElseThrow(() -> RequestAuthorizer.noSuchBucket(target.bucket()));
    if (!into.owner().isNamed(target.owner())) {
      throw S3Error.ACCESS_DENIED.because("Bucket " + into.name() + " belongs to another account");
    }
    if (key.getBytes(StandardCharsets.UTF_8).length > ObjectKey.MAX_BYTES) {
      throw S3Error.KEY_TOO_LONG.exception();
    }
    var request = S3Request.ofService(service, into, new ObjectKey(key), headers, payload, now);
    var _ = authorizer.authorize(request, Access.toTarget(request));
    return request;
  }
}
