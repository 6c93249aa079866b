package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.util.stream.Collectors;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.document.ReplicationDocument;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.RequestDocument;
import ninebark.gateway.s3.parameter.ImportHeaders;
import ninebark.gateway.s3.targets.ComparisonFormat;
import ninebark.gateway.s3.targets.ReplicationTarget;
import ninebark.gateway.s3.targets.TargetComparison;

/**
 * POST /bucket?replication-compare: answers a source that compares its bucket with this target. It
 * changes nothing, and needs the rights to list versions and to write replicated versions.
 *
 * @see ComparisonFormat
 */
record CompareVersions(Backend backend) implements Operation {
  @Override
  public S3Response handle(S3Request request) throws IOException {
    request.requireWhileRunning(
        current -> backend.authorizer().authorizeSender(current, ImportHeaders.ACTION));
    var asked = parse(RequestDocument.verified(request, backend));
    var rules = backend.documents().find(request.bucket(), ReplicationDocument.KIND);
    var sites =
        backend.replicationTargets().of(request.bucket().id()).stream()
            .map(ReplicationTarget::arn)
            .collect(Collectors.toSet());
    var target = new TargetComparison(backend.index(), request.bucket(), rules, sites);
    var response =
        new ComparisonFormat.Response(
            backend.replicationTargets().progress().since(request.now()),
            request.now(),
            target.digests(asked),
            target.answers(asked));
    return new S3Response(
        200,
        Headers.builder().add("content-type", "application/octet-stream").build(),
        new S3Response.Body.Buffered(ComparisonFormat.encode(response)));
  }

  private static ComparisonFormat.Request parse(byte[] body) {
    try {
      var asked = ComparisonFormat.decodeRequest(body);
      if (Math.max(asked.ends().size(), asked.versions().size()) > ComparisonFormat.MAX_ENTRIES) {
        throw S3Error.INVALID_REQUEST.because("The comparison names too many ranges or versions.");
      }
      return asked;
    } catch (IOException malformed) {
      throw S3Error.INVALID_REQUEST.because("The body is no comparison of this version.");
    }
  }
}
