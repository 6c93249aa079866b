package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.protocol.document.ReplicationDocument;
import ninebark.gateway.protocol.document.ReplicationDocument.Rule;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.RequestDocument;
import ninebark.metadata.Command;
import ninebark.metadata.Versioning;

/** PUT and DELETE /bucket?replication. */
record BucketReplication(Backend backend) {
  S3Response put(S3Request request) throws IOException {
    var text = RequestDocument.text(request, backend);
    var document = ReplicationDocument.KIND.parser().apply(text);
    var rules = document.rules();
    // Not in the parser, which also reads stored documents.
    var ids = new HashSet<String>();
    for (var rule : rules) {
      if (!rule.id().isEmpty() && !ids.add(rule.id())) {
        throw S3Error.invalidArgument("Rule Id must be unique", "RuleId", rule.id());
      }
    }
    if (request.bucket().versioning() != Versioning.ENABLED) {
      throw S3Error.INVALID_REQUEST.because(
          "Versioning must be 'Enabled' on the bucket to apply a replication configuration");
    }
    var destinations = document.destinations();
    for (var arn : destinations) {
      if (backend.replicationTargets().find(request.bucket().id(), arn).isEmpty()) {
        throw S3Error.INVALID_ARGUMENT
            .because(
                "The destination bucket is unknown. An administrator adds it with 'mc replicate"
                    + " add' or 'mc admin bucket remote add', which prints its ARN.")
            .with("ArgumentName", "Bucket")
            .with("ArgumentValue", arn);
      }
    }
    var before =
        backend
            .documents()
            .find(request.bucket(), ReplicationDocument.KIND)
            .map(old -> Set.copyOf(old.rules()))
            .orElse(Set.of());
    var complete =
        rules.stream()
            .filter(rule -> rule.isEnabled() && rule.copiesExisting() && !before.contains(rule))
            .map(Rule::destination)
            .collect(Collectors.toSet());
    change(request, text, destinations, complete);
    return S3Response.ok();
  }

  S3Response delete(S3Request request) throws IOException {
    if (!request.bucket().isReplicated()) {
      return S3Response.noContent();
    }
    change(request, "", Set.of(), Set.of());
    // S3 responds with 204, which MinIO's clients take for an error.
    return S3Response.ok();
  }

  private void change(
      S3Request request, String text, Set<String> destinations, Set<String> complete)
      throws IOException {
    BucketSettings.change(
        request,
        backend,
        new Command.SetReplication(request.bucket().id(), text, destinations, complete),
        "Versioning was suspended meanwhile.");
  }
}
