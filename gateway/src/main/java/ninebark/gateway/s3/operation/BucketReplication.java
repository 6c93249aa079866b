package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.document.ReplicationDocument;
import ninebark.gateway.protocol.document.ReplicationDocument.Rule;
import ninebark.gateway.protocol.document.StoredReplication;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.RequestDocument;
import ninebark.gateway.s3.targets.ReplicationTarget;
import ninebark.metadata.Command;
import ninebark.metadata.Versioning;

/** GET, PUT and DELETE /bucket?replication. */
record BucketReplication(Backend backend) {
  S3Response get(S3Request request) throws IOException {
    var text =
        new BucketSettings(backend)
            .text(
                request,
                ReplicationDocument.KIND.name(),
                S3Error.REPLICATION_CONFIGURATION_NOT_FOUND);
    return BucketSettings.response(
        StoredReplication.of(text).xml(), BucketSettings.XML, Headers.EMPTY);
  }

  S3Response put(S3Request request) throws IOException {
    var xml = RequestDocument.text(request, backend);
    var written = new StoredReplication(List.of(), xml).document();
    // Not in the parser, which also reads stored documents.
    var ids = new HashSet<String>();
    for (var rule : written.rules()) {
      if (!rule.id().isEmpty() && !ids.add(rule.id())) {
        throw S3Error.invalidArgument("Rule Id must be unique", "RuleId", rule.id());
      }
    }
    if (request.bucket().versioning() != Versioning.ENABLED) {
      throw S3Error.INVALID_REQUEST.because(
          "Versioning must be 'Enabled' on the bucket to apply a replication configuration");
    }
    var before =
        backend
            .documents()
            .find(request.bucket(), ReplicationDocument.KIND)
            .orElse(new ReplicationDocument(List.of()));
    var added =
        backend.replicationTargets().of(request.bucket().id()).stream()
            .map(ReplicationTarget::arn)
            .toList();
    var named =
        written.destinations().stream()
            .filter(destination -> !added.contains(destination))
            .map(destination -> target(destination, added, before.destinations()))
            .sorted()
            .toList();
    var stored = new StoredReplication(named, StoredReplication.withIds(xml));
    var document = stored.document();
    var old = Set.copyOf(before.rules());
    var complete =
        document.rules().stream()
            .filter(rule -> rule.isEnabled() && rule.copiesExisting() && !old.contains(rule))
            .map(Rule::destination)
            .collect(Collectors.toSet());
    change(request, stored.text(), document.destinations(), complete);
    return S3Response.ok();
  }

  /**
   * Returns the ARN of the target that a destination names by its bucket.
   *
   * @param added the targets that an administrator has added to the bucket
   * @param used those that the current rules use. They are preferred, because a target stays when
   *     its replication ends
   */
  private static String target(String destination, List<String> added, Set<String> used) {
    var current = StoredReplication.namedByBucket(destination, used);
    var found = current.isEmpty() ? StoredReplication.namedByBucket(destination, added) : current;
    if (found.size() == 1) {
      return found.getFirst();
    }
    throw S3Error.invalidArgument(
        found.isEmpty()
            ? "The destination bucket is unknown. An administrator adds it as a target of this"
                + " bucket, with 'ninebark replicate start' or 'mc replicate add'."
            : ("The destination bucket is ambiguous: %d targets of this bucket have its name. Name"
                    + " one by its ARN, which 'mc replicate ls' prints, or let an administrator end"
                    + " the replication to the others.")
                .formatted(found.size()),
        "Bucket",
        destination);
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
