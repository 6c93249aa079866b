package ninebark.gateway.s3.operation;

import java.io.IOException;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.request.Conditions;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.parameter.ImportHeaders;
import ninebark.gateway.s3.parameter.LockHeaders;
import ninebark.gateway.s3.parameter.RequestedVersion;
import ninebark.metadata.Command;
import ninebark.metadata.ImportedVersion;
import ninebark.metadata.Precondition;
import ninebark.metadata.Reply;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;

/** DELETE /bucket/key. */
record DeleteObject(Backend backend) implements Operation {
  @Override
  public S3Response handle(S3Request request) throws IOException {
    if (ForceDelete.isRequested(request)) {
      if (!(Conditions.deletePrecondition(request.headers()) instanceof Precondition.None)) {
        throw S3Error.NOT_IMPLEMENTED.because("A forced deletion cannot have a condition.");
      }
      if (request.query().has("versionId")) {
        throw S3Error.NOT_IMPLEMENTED.because(
            "A forced deletion removes all versions, so it cannot have a version id.");
      }
      new ForceDelete(backend).deleteTree(request);
      return S3Response.noContent();
    }
    var bucket = request.bucket();
    var imported = ImportHeaders.of(request, backend);
    if (imported.isPresent()) {
      return addMarker(request, imported.get().version());
    }
    var selector = RequestedVersion.of(request).selector();
    var precondition = Conditions.deletePrecondition(request.headers());
    if (selector instanceof VersionSelector.Exactly
        && !(precondition instanceof Precondition.None)) {
      throw S3Error.headerNotImplemented("If-Match");
    }
    backend.authorizer().authorizeCondition(request, precondition);
    var command =
        new Command.DeleteObject(
            bucket.id(),
            request.key(),
            selector,
            precondition,
            LockHeaders.bypassesGovernance(request, backend));
    return switch (backend.submit(command)) {
      case Reply.DeleteObject.Deleted(var version, boolean marker) ->
          deleted(version.map(VersionId::text).orElse(""), marker);
      case Reply.DeleteObject.MarkerAdded(var version) -> deleted(version.text(), true);
      case Reply.DeleteObject.NotFound() when RequestedVersion.isMalformed(bucket, selector) ->
          throw RequestedVersion.of(request).notFound();
      case Reply.DeleteObject.NotFound() ->
          selector instanceof VersionSelector.Exactly(var id)
              ? deleted(id.text(), false)
              : S3Response.noContent();
      case Reply.DeleteObject.Locked() -> throw LockHeaders.locked();
      case Reply.DeleteObject.PreconditionFailed(var condition) ->
          throw S3Error.preconditionFailed(condition);
      case Reply.DeleteObject.NoSuchKey() -> throw request.noSuchKey();
      case Reply.DeleteObject.NoSuchBucket() -> throw request.noSuchBucket();
    };
  }

  /** Adds a delete marker with the id and time of another store. */
  private S3Response addMarker(S3Request request, ImportedVersion version) throws IOException {
    var command = new Command.ImportDeleteMarker(request.bucket().id(), request.key(), version);
    return switch (backend.submit(command)) {
      case Reply.ImportDeleteMarker.Added() -> deleted(version.id().text(), true);
      case Reply.OutOfOrder() -> throw ImportHeaders.outOfOrder();
      case Reply.ImportDeleteMarker.NoSuchBucket() -> throw request.noSuchBucket();
    };
  }

  private static S3Response deleted(String version, boolean marker) {
    var headers = Headers.builder();
    if (!version.isEmpty()) {
      headers.add("x-amz-version-id", version);
    }
    if (marker) {
      headers.add("x-amz-delete-marker", "true");
    }
    return S3Response.of(204, headers.build());
  }
}
