package ninebark.gateway.s3.parameter;

import java.io.IOException;
import java.util.Optional;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.protocol.document.AccessControlList;
import ninebark.gateway.protocol.document.AccessControlList.Resource;
import ninebark.gateway.protocol.document.ObjectOwnership;
import ninebark.gateway.protocol.request.ReplicationHeader;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.RequestDocument;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.DocumentName;

/** The access control lists in requests. */
public record Acls(Backend backend) {
  /**
   * Returns the owner and the ACL of the object that this request writes, according to its headers
   * and the bucket's Object Ownership. A restored version belongs to the bucket's owner.
   *
   * @throws S3Exception {@code AccessControlListNotSupported} if the bucket has ACLs disabled, else
   *     {@code AccessDenied} if the caller may not set this ACL
   */
  public AccessControlList ofNewObject(S3Request request) throws IOException {
    if (isReplica(request)) {
      return AccessControlList.ownerOnly(request.bucket().owner());
    }
    var bucket = request.bucket();
    var ownership = backend.documents().ownership(bucket);
    var owner = owner(request, ownership);
    // The files of services always belong to the owner of the bucket.
    if (!AccessControlList.isPresent(request.headers())
        || request.principal() instanceof Principal.Service) {
      return AccessControlList.ownerOnly(owner);
    }
    var acl =
        AccessControlList.ofHeaders(request.headers(), Resource.OBJECT, owner, bucket.owner());
    if (ownership.allowsAcls()) {
      backend.authorizer().authorize(request, S3Operation.PUT_OBJECT_ACL.action());
      check(acl, bucket);
      return acl;
    }
    if (!acl.grants().isEmpty() && !ignoresAcl(request)) {
      throw S3Error.ACCESS_CONTROL_LIST_NOT_SUPPORTED.exception();
    }
    return AccessControlList.ownerOnly(owner);
  }

  /**
   * Returns true for {@code public-read} from an application for MinIO. MinIO ignores the header
   * and leaves access to the bucket's policy. Such a bucket was created by a client of MinIO, or is
   * public by its policy.
   */
  private boolean ignoresAcl(S3Request request) throws IOException {
    var bucket = request.bucket();
    return request.headers().first(AccessControlList.CANNED).equals(Optional.of("public-read"))
        && (bucket.documents().contains(DocumentName.OF_MINIO_CLIENT)
            || backend.documents().find(bucket, Policy.KIND).filter(Policy::isPublic).isPresent());
  }

  private static boolean isReplica(S3Request request) {
    return request.headers().has(ReplicationHeader.NAME);
  }

  private static AccountId owner(S3Request request, ObjectOwnership ownership) {
    var bucketOwner = request.bucket().owner();
    var writer =
        request.principal() instanceof Principal.Service
            ? bucketOwner
            : request.principal().account();
    return switch (ownership) {
      case BUCKET_OWNER_ENFORCED -> bucketOwner;
      case BUCKET_OWNER_PREFERRED ->
          request
                  .headers()
                  .first(AccessControlList.CANNED)
                  .equals(Optional.of("bucket-owner-full-control"))
              ? bucketOwner
              : writer;
      case OBJECT_WRITER -> writer;
    };
  }

  /**
   * Returns the new ACL of an existing bucket or object, from the headers or the body.
   *
   * @param owner the owner of the bucket or object, which an ACL cannot change
   */
  public AccessControlList replacement(S3Request request, Resource resource, AccountId owner)
      throws IOException {
    var bucket = request.bucket();
    boolean inHeaders = AccessControlList.isPresent(request.headers());
    var body = RequestDocument.read(request, backend);
    if (inHeaders == body.isPresent()) {
      throw inHeaders
          ? S3Error.UNEXPECTED_CONTENT.exception()
          : S3Error.MISSING_SECURITY_HEADER.with("MissingHeaderName", AccessControlList.CANNED);
    }
    var acl =
        inHeaders
            ? AccessControlList.ofHeaders(request.headers(), resource, owner, bucket.owner())
            : AccessControlList.parse(body.orElseThrow());
    if (isReplica(request)) {
      // Was checked at the other store. Its owner may have no account here.
      return new AccessControlList(owner, acl.grants());
    }
    if (!acl.owner().equals(owner)) {
      throw S3Error.ACCESS_DENIED.because("An ACL cannot change the owner.");
    }
    check(acl, bucket);
    return acl;
  }

  private void check(AccessControlList acl, Bucket bucket) throws IOException {
    validate(acl);
    requireUnblocked(acl, bucket);
  }

  /** Refuses a public ACL if the public access block of the bucket forbids it. */
  public void requireUnblocked(AccessControlList acl, Bucket bucket) throws IOException {
    if (acl.isPublic() && backend.documents().publicAccessBlock(bucket).blockPublicAcls()) {
      throw S3Error.ACCESS_DENIED.because(
          "The ACL would allow public access, which the public access block of the bucket forbids"
              + " (BlockPublicAcls).");
    }
  }

  /**
   * Checks that all grantees exist.
   *
   * @throws S3Exception {@code InvalidArgument}
   */
  public void validate(AccessControlList acl) {
    acl.validate(id ->
        backend.accounts().named(id).map(found -> found.id().value().equals(id)).orElse(false));
  }

  /**
   * Refuses to change an ACL if the bucket has ACLs disabled. Those of copies are stored, because
   * they have an effect when ACLs are enabled again. MinIO accepts {@code private}, which is in
   * effect anyway.
   *
   * @throws S3Exception {@code AccessControlListNotSupported}
   */
  public void requireAcls(S3Request request) throws IOException {
    boolean confirmsPrivacy =
        backend.minioCompatibility().lenientRequests()
            && request.headers().first(AccessControlList.CANNED).equals(Optional.of("private"));
    if (!isReplica(request)
        && !confirmsPrivacy
        && !backend.documents().ownership(request.bucket()).allowsAcls()) {
      throw S3Error.ACCESS_CONTROL_LIST_NOT_SUPPORTED.exception();
    }
  }
}
