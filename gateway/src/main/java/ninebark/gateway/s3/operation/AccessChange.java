package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.util.Optional;
import java.util.function.Function;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.backend.Access;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.parameter.RequestedVersion;
import ninebark.metadata.AccessAttributes;
import ninebark.metadata.Command;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.VersionId;

/**
 * Changes the tags or the ACL of a version, which may themselves give the right to that change.
 *
 * <p>The request must be allowed by the very attributes that it replaces, as {@link
 * BucketSettings#replace} demands for a bucket. Otherwise a client that keeps sending its old tags
 * or grants would undo each revocation.
 */
record AccessChange(Backend backend, RequestedVersion requested) {
  /** Each retry means that another change of the version has succeeded. */
  private static final int MAX_ATTEMPTS = 100;

  /**
   * Authorizes and submits a command, and repeats both if another change has overtaken it.
   *
   * @param tested the request as the conditions of policies are to see it
   * @param command gets the attributes to expect; none until an upgrade from 0.4.0 is finished
   * @return the id of the changed version
   */
  VersionId commit(
      S3Request tested, Function<Optional<AccessAttributes>, Command.VersionChange> command)
      throws IOException {
    var bucket = tested.bucket();
    boolean canExpect = backend.query(new Query.ReadFeatureLevel()) >= AccessAttributes.LEVEL;
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      var lookup =
          backend.query(new Query.HeadObject(bucket.id(), tested.key(), requested.selector()));
      if (lookup instanceof Query.Lookup.DeleteMarker<ObjectInfo>(var version, var _)) {
        throw requested.deleteMarker(version);
      }
      var info = requested.found(lookup);
      backend.authorizer().authorize(tested, Access.toTarget(tested), bucket, info);
      var seen = new AccessAttributes(info.tags(), info.grants());
      var reply = backend.submit(command.apply(Optional.of(seen).filter(_ -> canExpect)));
      if (!(reply instanceof Reply.ChangeVersion.PreconditionFailed(var condition))) {
        return requested.changed(reply);
      }
      if (!condition.equals(AccessAttributes.CONDITION)) {
        break;
      }
    }
    throw S3Error.OPERATION_ABORTED.exception();
  }
}
