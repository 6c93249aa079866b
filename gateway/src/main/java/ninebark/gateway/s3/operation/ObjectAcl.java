package ninebark.gateway.s3.operation;

import java.io.IOException;
import ninebark.gateway.protocol.document.AccessControlList;
import ninebark.gateway.protocol.request.ReplicationHeader;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Access;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.parameter.Acls;
import ninebark.gateway.s3.parameter.RequestedVersion;
import ninebark.metadata.Command;
import ninebark.metadata.Precondition;

/** GET and PUT /bucket/key?acl. */
record ObjectAcl(Backend backend) {
  S3Response get(S3Request request) throws IOException {
    var bucket = request.bucket();
    var info = RequestedVersion.of(request).info(backend);
    backend.authorizer().authorize(request, Access.toTarget(request), bucket, info);
    var acl =
        backend.documents().ownership(bucket).allowsAcls()
            ? new AccessControlList(info.owner(), info.grants())
            : AccessControlList.ownerOnly(bucket.owner());
    return S3Response.xml(
        acl.document(backend.accounts()::displayName),
        RequestedVersion.header(bucket, info.version()));
  }

  S3Response put(S3Request request) throws IOException {
    var bucket = request.bucket();
    var acls = new Acls(backend);
    acls.requireAcls(request);
    var requested = RequestedVersion.of(request);
    var info = requested.info(backend);
    backend.authorizer().authorize(request, Access.toTarget(request), bucket, info);
    var acl = acls.replacement(request, AccessControlList.Resource.OBJECT, info.owner());
    if (!ReplicationHeader.isFromSite(request.headers())) {
      acls.requireUnblocked(acl, new BucketSettings(backend).current(request));
    }
    // The ACL names the owner of this object, so it is not for another one that has replaced it.
    var isSame = new Precondition.Matches(info.etag());
    var version =
        new AccessChange(backend, requested)
            .commit(
                request,
                expected ->
                    new Command.SetGrants(
                        bucket.id(),
                        request.key(),
                        requested.selector(),
                        acl.grants(),
                        isSame,
                        expected));
    return S3Response.of(200, RequestedVersion.header(bucket, version));
  }
}
