package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.util.Optional;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.protocol.document.AccessControlList;
import ninebark.gateway.protocol.document.ObjectOwnership;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.RequestDocument;
import ninebark.gateway.s3.parameter.Acls;

/** GET and PUT /bucket?acl, and PUT /bucket?ownershipControls, which can disable ACLs. */
record BucketAcl(Backend backend) {
  S3Response get(S3Request request) throws IOException {
    return S3Response.xml(
        backend.documents().acl(request.bucket()).document(backend.accounts()::displayName));
  }

  S3Response put(S3Request request) throws IOException {
    var bucket = request.bucket();
    var acls = new Acls(backend);
    acls.requireAcls(request);
    var acl = acls.replacement(request, AccessControlList.Resource.BUCKET, bucket.owner());
    var text = Optional.of(acl.text()).filter(_ -> !acl.grants().isEmpty());
    new BucketSettings(backend)
        .replace(
            request,
            AccessControlList.KIND.name(),
            text,
            current -> acls.requireUnblocked(acl, current));
    return S3Response.ok();
  }

  /** Refuses to disable ACLs while the bucket's ACL gives access to others. */
  S3Response putOwnership(S3Request request) throws IOException {
    var text = RequestDocument.text(request, backend);
    boolean allowsAcls = ObjectOwnership.KIND.parser().apply(text).allowsAcls();
    if (!allowsAcls && !backend.documents().acl(request.bucket()).grants().isEmpty()) {
      throw S3Error.INVALID_BUCKET_ACL_WITH_OBJECT_OWNERSHIP.exception();
    }
    new BucketSettings(backend).store(request, ObjectOwnership.KIND.name(), text);
    return S3Response.ok();
  }
}
