package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.util.ArrayList;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.ByteSource;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.replication.ReplicationFormat;
import ninebark.gateway.protocol.replication.ReplicationRecord;
import ninebark.gateway.protocol.request.ReplicationHeader;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.BodySlices;
import ninebark.gateway.s3.backend.RequestDocument;
import ninebark.gateway.s3.parameter.ReplicationCheck;

/**
 * POST /bucket?store-versions: another site sends versions as its index has them, in {@link
 * ReplicationFormat}. The response counts the records that this store has now. It is idempotent.
 */
record StoreVersions(Backend backend) implements Operation {
  private static final String RESULT = "StoreVersionsResult";

  @Override
  public S3Response handle(S3Request request) throws IOException {
    // Each record is authorized, but strangers are refused before their body is read.
    if (!request.principal().account().equals(request.bucket().owner())) {
      throw S3Error.ACCESS_DENIED.exception();
    }
    if (!ReplicationHeader.isFromSite(request.headers())) {
      throw S3Error.INVALID_REQUEST.because("Only the replication of another site sends versions.");
    }
    var body = new BodySlices(verified(request));
    var head = body.read(ReplicationFormat.HEAD_BYTES);
    int restBytes = ReplicationFormat.restBytes(head);
    request.memory().reserveBody(restBytes);
    var rest = body.read(restBytes);
    request.memory().reserveTree(restBytes);
    var records = ReplicationFormat.decode(head, rest, request.headers());
    var writer = new VersionReceiver(backend, request, body);
    // A record is authorized before its bytes arrive, and small ones are committed only at the end.
    var begun = new ArrayList<ReplicationRecord>();
    request.requireWhileRunning(renewed -> {
      for (var each : begun) {
        new ReplicationCheck(backend, renewed).acceptAgain(each);
      }
    });
    for (var each : records.all()) {
      try {
        begun.add(each);
        if (records.hasBytes()) {
          writer.write(each);
        } else {
          writer.offer(each);
        }
      } catch (S3Exception refused) {
        // A source that is still sending would see a broken connection instead of the reason.
        body.skipRest();
        throw refused.with("Key", each.name().key().value());
      }
    }
    if (!body.isLast()) {
      throw ReplicationFormat.invalid("found more bytes than they describe");
    }
    return S3Response.xml(
        XmlWriter.document(RESULT, 256)
            .text(ReplicationFormat.STORED, writer.finish())
            .close(RESULT));
  }

  /** A body that the signature covers is verified before any record is used. */
  private ByteSource verified(S3Request request) throws IOException {
    return request.payload().signedSha256().isPresent()
        ? ByteSource.of(RequestDocument.verified(request, backend))
        : request.payload().source();
  }
}
