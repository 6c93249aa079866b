package ninebark.gateway.services.minio;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import ninebark.gateway.events.feed.ConsumerState;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.document.ReplicationDocument;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.operation.BucketSettings;
import ninebark.gateway.s3.operation.Operation;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Command;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * The requests behind {@code mc replicate status} and {@code mc replicate resync}. MinIO addresses
 * them to a bucket, so they pass the pipeline of S3 instead of {@link MinioApi}.
 */
public record ReplicationOperations(Backend backend) {
  private static final JsonMapper JSON = new JsonMapper();

  /** Returns the handlers, which the gateway adds to those of S3. */
  public Map<S3Operation, Operation> handlers() {
    return Map.of(
        S3Operation.GET_BUCKET_REPLICATION_METRICS, this::metrics,
        S3Operation.GET_BUCKET_REPLICATION_RESYNC, this::resyncStatus,
        S3Operation.PUT_BUCKET_REPLICATION_RESYNC, this::resync);
  }

  /** GET /bucket?replication-metrics. The newer form of clients has a value. */
  private S3Response metrics(S3Request request) throws IOException {
    var progress = backend.replicationTargets().progress();
    var metrics = JsonNodeFactory.instance.objectNode();
    var targets = metrics.putObject("Stats");
    long versions = 0;
    long bytes = 0;
    long refused = 0;
    long waiting = 0;
    for (var state : states(request)) {
      var count = progress.of(request.bucket().id(), state.consumer());
      var target = targets.putObject(state.consumer());
      addCopied(target, count.versions().sum(), count.bytes().sum(), count.refused().sum());
      versions += count.versions().sum();
      bytes += count.bytes().sum();
      refused += count.refused().sum();
      waiting += state.waiting().orElse(0L);
    }
    addCopied(metrics, versions, bytes, refused);
    metrics.putObject("queued").putObject("curr").put("count", waiting);
    if (request.query().first("replication-metrics").orElse("").isEmpty()) {
      return json(metrics);
    }
    var all = JsonNodeFactory.instance.objectNode();
    all.put("uptime", Duration.between(progress.since(request.now()), request.now()).toSeconds());
    all.set("currStats", metrics);
    return json(all);
  }

  private static void addCopied(ObjectNode to, long versions, long bytes, long refused) {
    to.put("replicationCount", versions).put("completedReplicationSize", bytes);
    to.putObject("failed").putObject("totals").put("count", refused);
  }

  private List<ConsumerState> states(S3Request request) throws IOException {
    return ConsumerState.of(
        request.bucket(),
        ChangeFeed::isReplication,
        backend.replicationTargets().progress().failures().get(),
        backend.index(),
        request.now());
  }

  /** GET /bucket?replication-reset-status: whether existing objects are being replicated. */
  private S3Response resyncStatus(S3Request request) throws IOException {
    var progress = backend.replicationTargets().progress();
    var result = JsonNodeFactory.instance.objectNode();
    var targets = result.putArray("target");
    var arn = request.query().first("arn").orElse("");
    for (var state : states(request)) {
      if (arn.isEmpty() || arn.equals(state.consumer())) {
        var count = progress.of(request.bucket().id(), state.consumer());
        targets
            .addObject()
            .put("arn", state.consumer())
            .put("bucket", request.bucket().name().value())
            .put(
                "resyncStatus",
                state.waiting().isPresent()
                    ? "Completed"
                    : state.failure().isPresent() ? "Failed" : "Ongoing")
            .put("completedReplicationSize", count.bytes().sum())
            .put("replicationCount", count.versions().sum())
            .put("failedReplicationCount", count.refused().sum());
      }
    }
    return json(result);
  }

  /** PUT /bucket?replication-reset: compares both buckets, and replicates what is missing. */
  private S3Response resync(S3Request request) throws IOException {
    if (request.query().has("older-than")) {
      throw S3Error.NOT_IMPLEMENTED.because(
          "All missing versions are copied, of any age. Please omit --older-than.");
    }
    var bucket = request.bucket();
    var arn = request.query().first("arn").orElse("");
    var rules =
        backend
            .documents()
            .find(bucket, ReplicationDocument.KIND)
            .orElseThrow(S3Error.REPLICATION_CONFIGURATION_NOT_FOUND::exception);
    var all = rules.destinations();
    var complete = arn.isEmpty() ? all : Set.of(arn);
    if (!all.containsAll(complete)) {
      throw S3Error.invalidArgument("No rule of the bucket has this target", "arn", arn);
    }
    var text = backend.documents().text(bucket, ReplicationDocument.KIND.name()).orElseThrow();
    BucketSettings.change(
        request,
        backend,
        new Command.SetReplication(bucket.id(), text, all, complete),
        "Versioning was suspended meanwhile.");
    var result = JsonNodeFactory.instance.objectNode();
    var targets = result.putArray("target");
    for (var target : complete) {
      targets
          .addObject()
          .put("arn", target)
          .put("resetid", request.query().first("reset-id").orElse(""));
    }
    return json(result);
  }

  private static S3Response json(ObjectNode document) {
    return new S3Response(
        200,
        Headers.builder().add("content-type", "application/json").build(),
        new S3Response.Body.Buffered(JSON.writeValueAsBytes(document)));
  }
}
