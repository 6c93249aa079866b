package ninebark.gateway.s3.operation;

import java.io.IOException;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.parameter.RequestedUpload;
import ninebark.metadata.Command;
import ninebark.metadata.Reply;

/** DELETE /bucket/key?uploadId=U. As at S3, it also succeeds if the upload has ended. */
record AbortMultipartUpload(Backend backend) implements Operation {
  @Override
  public S3Response handle(S3Request request) throws IOException {
    var id = RequestedUpload.id(request);
    var command = new Command.AbortUpload(request.bucket().id(), request.key(), id);
    return switch (backend.submit(command)) {
      case Reply.AbortUpload.Aborted() -> S3Response.noContent();
      case Reply.AbortUpload.NoSuchUpload() when RequestedUpload.wasIssued(request, id) ->
          S3Response.noContent();
      case Reply.AbortUpload.NoSuchUpload() -> throw RequestedUpload.noSuchUpload(id.value());
      case Reply.AbortUpload.NoSuchBucket() -> throw request.noSuchBucket();
    };
  }
}
