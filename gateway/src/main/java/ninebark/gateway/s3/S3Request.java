package ninebark.gateway.s3;

import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.protocol.request.DocumentMemory;
import ninebark.gateway.protocol.request.Payload;
import ninebark.gateway.protocol.request.RequestIds;
import ninebark.gateway.protocol.request.RequestOrigin;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.metadata.Bucket;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;

/**
 * An authenticated and authorized request.
 *
 * @param bucketName the requested bucket name; empty for service operations
 * @param existingBucket the bucket, if the operation requires one that exists
 * @param headers the headers, including those in the query of a presigned URL
 * @param origin the connection and the signature
 * @param found the addressed object, if it was looked up together with its bucket
 * @param authorization empty if no client can make the request last longer
 */
public record S3Request(
    S3Operation operation,
    String requestId,
    Principal principal,
    Optional<String> bucketName,
    Optional<Bucket> existingBucket,
    Optional<ObjectKey> objectKey,
    QueryParameters query,
    Headers headers,
    Payload payload,
    DocumentMemory memory,
    RequestOrigin origin,
    Instant now,
    Optional<Query.Lookup<Query.FoundObject>> found,
    Optional<RunningAuthorization> authorization) {

  /** Creates a request whose object was not looked up yet, and which is authorized only once. */
  public S3Request(
      S3Operation operation,
      String requestId,
      Principal principal,
      Optional<String> bucketName,
      Optional<Bucket> existingBucket,
      Optional<ObjectKey> objectKey,
      QueryParameters query,
      Headers headers,
      Payload payload,
      DocumentMemory memory,
      RequestOrigin origin,
      Instant now) {
    this(
        operation,
        requestId,
        principal,
        bucketName,
        existingBucket,
        objectKey,
        query,
        headers,
        payload,
        memory,
        origin,
        now,
        Optional.empty(),
        Optional.empty());
  }

  /** Returns the request with which a service of the store writes an object. */
  public static S3Request ofService(
      Principal.Service service,
      Bucket into,
      ObjectKey key,
      Headers headers,
      Payload payload,
      Instant now) {
    return new S3Request(
        S3Operation.PUT_OBJECT,
        RequestIds.next(),
        service,
        Optional.of(into.name().value()),
        Optional.of(into),
        Optional.of(key),
        QueryParameters.NONE,
        headers,
        payload,
        DocumentMemory.OF_STORE,
        RequestOrigin.NOT_SENT,
        now);
  }

  /**
   * Returns the request with the principal, the bucket and the time of a recent authorization.
   * Every further decision about access must use that, because the request may be old.
   *
   * @throws S3Exception if the request is no longer allowed
   */
  public S3Request recentlyAuthorized() throws IOException {
    return authorization.isPresent() ? with(authorization.get().recent(), authorization) : this;
  }

  /**
   * Authorizes the request again, however recent the last decision is.
   *
   * @throws S3Exception if the request is no longer allowed
   */
  public void authorizeAgain() throws IOException {
    if (authorization.isPresent()) {
      var _ = authorization.get().renew();
    }
  }

  /** A right that a handler has checked, besides the action of the request's operation. */
  public interface FurtherRight {
    /**
     * @throws S3Exception if the request does not have the right
     */
    void require(S3Request request) throws IOException;
  }

  /**
   * Checks a further right now, and again whenever the request is authorized again. A handler needs
   * this for a right that it checks before it reads the body, or before a long response.
   *
   * @throws S3Exception if the request does not have the right now
   */
  public void requireWhileRunning(FurtherRight right) throws IOException {
    right.require(this);
    authorization.ifPresent(
        running -> running.add(decision -> right.require(with(decision, Optional.empty()))));
  }

  private S3Request with(
      RunningAuthorization.Decision decision, Optional<RunningAuthorization> running) {
    return new S3Request(
        operation,
        requestId,
        decision.principal(),
        bucketName,
        decision.bucket(),
        objectKey,
        query,
        headers,
        payload,
        memory,
        decision.origin(),
        decision.time(),
        found,
        running);
  }

  /** Returns true if the client connected with HTTPS to this gateway. */
  public boolean encrypted() {
    return origin.isEncrypted();
  }

  public S3Request withHeaders(Headers newHeaders) {
    return new S3Request(
        operation,
        requestId,
        principal,
        bucketName,
        existingBucket,
        objectKey,
        query,
        newHeaders,
        payload,
        memory,
        origin,
        now,
        found,
        authorization);
  }

  /** Returns a request for another object in the same bucket, with its own headers and body. */
  public S3Request forObject(ObjectKey key, Headers newHeaders, Payload newPayload) {
    return new S3Request(
        operation,
        requestId,
        principal,
        bucketName,
        existingBucket,
        Optional.of(key),
        query,
        newHeaders,
        newPayload,
        memory,
        origin,
        now,
        Optional.empty(),
        authorization);
  }

  /** Returns the same request with other parameters. */
  public S3Request withQuery(QueryParameters newQuery) {
    return new S3Request(
        operation,
        requestId,
        principal,
        bucketName,
        existingBucket,
        objectKey,
        newQuery,
        headers,
        payload,
        memory,
        origin,
        now,
        Optional.empty(),
        authorization);
  }

  /** Returns a listing with this request's prefix, but no other parameter that policies test. */
  public S3Request asListingOfPrefix() {
    var prefix = query.first("prefix").map(text -> new QueryParameters.Parameter("prefix", text));
    return withQuery(new QueryParameters(prefix.stream().toList()));
  }

  public Bucket bucket() {
    return existingBucket.orElseThrow(S3Error.NO_SUCH_BUCKET::exception);
  }

  public ObjectKey key() {
    return objectKey.orElseThrow(
        () -> new IllegalStateException(operation + " was routed without a key"));
  }

  public S3Exception noSuchBucket() {
    return S3Error.NO_SUCH_BUCKET.with("BucketName", bucketName.orElse(""));
  }

  public S3Exception noSuchKey() {
    return S3Error.NO_SUCH_KEY.with("Key", key().value());
  }
}
