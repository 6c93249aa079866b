package ninebark.gateway.s3.operation;

import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.request.MigrationHeader;
import ninebark.gateway.protocol.request.ReplicationHeader;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;

/** HEAD /bucket. */
record HeadBucket() implements Operation {
  @Override
  public S3Response handle(S3Request request) {
    var headers =
        Headers.builder()
            .add("x-amz-access-point-alias", "false")
            .add("content-type", "application/xml")
            .add(ReplicationHeader.NAME, "true");
    var migration = MigrationHeader.of(request.bucket());
    if (!migration.isEmpty()) {
      headers.add(MigrationHeader.NAME, migration);
    }
    return S3Response.of(200, headers.build());
  }
}
