package ninebark.gateway.s3.backend;

import java.io.IOException;
import java.util.List;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.protocol.request.Conditions;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.S3Request;
import ninebark.metadata.Bucket;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.Precondition;

/**
 * Authorizes the accesses of a request that depend on its headers or its body: the source of a
 * copy, the keys of DeleteObjects, tags.
 */
public interface ResourceAuthorizer {
  /**
   * Returns the bucket of the access if this request may perform it.
   *
   * @throws ninebark.gateway.http.error.S3Exception {@code AccessDenied}, {@code NoSuchBucket}
   */
  Bucket authorize(S3Request request, Access access) throws IOException;

  /**
   * Authorizes an access to an object after it was looked up. It may be another object than the one
   * for which the request was authorized, with another access control list.
   *
   * @param bucket the bucket of the access
   */
  void authorize(S3Request request, Access access, Bucket bucket, ObjectInfo found)
      throws IOException;

  /**
   * Returns the buckets that the caller may see in a list. Without {@code s3:ListAllMyBuckets},
   * these are the buckets that the caller may use.
   */
  List<Bucket> visible(S3Request request, List<Bucket> buckets) throws IOException;

  /** Returns true if the caller may list a bucket, and so may learn that it lacks a key. */
  boolean mayList(S3Request request, Bucket bucket) throws IOException;

  /** Returns true if the caller may perform an action on the bucket under another bucket policy. */
  boolean isAllowedUnder(Policy policy, S3Request request, String action) throws IOException;

  /**
   * Authorizes an action on the requested object by the policies of the principal, who must belong
   * to the account of the bucket. Bucket policies and access control lists cannot allow it.
   */
  void authorizeSender(S3Request request, String action) throws IOException;

  /** Authorizes an action on the bucket that the request addresses or creates. */
  void authorizeBucket(S3Request request, String action) throws IOException;

  /** Authorizes the request again under newer settings of its bucket. */
  void authorizeUnder(Bucket current, S3Request request) throws IOException;

  /** Authorizes the request as if it were another operation on its bucket. */
  void authorizeBucket(S3Request request, S3Operation operation) throws IOException;

  /** Authorizes a further action on the requested object. */
  default void authorize(S3Request request, String action) throws IOException {
    var _ = authorize(request, Access.toTarget(request, action));
  }

  /** Authorizes the condition of a change to the requested object. */
  default void authorizeCondition(S3Request request, Precondition condition) throws IOException {
    authorizeCondition(request, Access.toTarget(request), condition);
  }

  /**
   * Authorizes the condition of a change. A condition on ETag, size or time lets the caller test
   * guesses of an object's content, so it needs the right to read the object.
   */
  default void authorizeCondition(S3Request request, Access change, Precondition condition)
      throws IOException {
    if (Conditions.revealsObject(condition)) {
      var _ =
          authorize(
              request,
              Access.as(S3Operation.GET_OBJECT, change.version(), change.bucket(), change.key()));
    }
  }
}
