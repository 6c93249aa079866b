package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.util.List;
import ninebark.gateway.protocol.document.TagSet;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Access;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.RequestDocument;
import ninebark.gateway.s3.parameter.ObjectTags;
import ninebark.gateway.s3.parameter.RequestedVersion;
import ninebark.metadata.Command;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.Query;
import ninebark.metadata.Tag;

/** GET, PUT and DELETE /bucket/key?tagging. */
record ObjectTagging(Backend backend) {
  S3Response get(S3Request request) throws IOException {
    var requested = RequestedVersion.of(request);
    var lookup =
        backend.query(
            new Query.HeadObject(request.bucket().id(), request.key(), requested.selector()));
    // Unlike a read of the object, this gets 405 also if the delete marker is the current version.
    if (lookup instanceof Query.Lookup.DeleteMarker<ObjectInfo> marker) {
      throw requested.deleteMarker(marker.version());
    }
    var info = requested.found(lookup);
    return S3Response.xml(
        TagSet.document(info.tags()), RequestedVersion.header(request.bucket(), info.version()));
  }

  S3Response put(S3Request request) throws IOException {
    var requested = RequestedVersion.of(request);
    var tags = ObjectTags.ofDocument(RequestDocument.required(request, backend));
    var tested = ObjectTags.withTags(request, tags);
    var _ = backend.authorizer().authorize(tested, Access.toTarget(request));
    return setTags(tested, requested, tags, 200);
  }

  S3Response delete(S3Request request) throws IOException {
    return setTags(request, RequestedVersion.of(request), List.of(), 204);
  }

  private S3Response setTags(
      S3Request request, RequestedVersion requested, List<Tag> tags, int status)
      throws IOException {
    var version =
        new AccessChange(backend, requested)
            .commit(
                request,
                expected ->
                    new Command.SetTags(
                        request.bucket().id(),
                        request.key(),
                        requested.selector(),
                        tags,
                        expected));
    return S3Response.of(status, RequestedVersion.header(request.bucket(), version));
  }
}
