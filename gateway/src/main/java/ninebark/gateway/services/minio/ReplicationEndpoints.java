package ninebark.gateway.services.minio;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.net.URI;
import java.util.Map;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.targets.Bandwidth;
import ninebark.gateway.s3.targets.ReplicatedSettings;
import ninebark.gateway.s3.targets.ReplicationTarget;
import ninebark.gateway.s3.targets.ReplicationTargets;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.gateway.services.minio.MinioCall.Endpoint;
import ninebark.gateway.services.sites.Arrival;
import ninebark.metadata.Index;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * The calls behind {@code mc replicate} and {@code mc admin bucket remote}, which name the buckets
 * of other stores to which objects are replicated. Threads: safe.
 */
record ReplicationEndpoints(Index index, ReplicationTargets targets, ReplicatedSettings settings) {
  /** The call by which another Ninebark replicates changed settings of a bucket to this store. */
  static final String MERGE = "ninebark-merge-settings";

  /** The call by which another Ninebark reports how far its changes have arrived here. */
  static final String ARRIVAL = "ninebark-report-arrival";

  private static final Pattern SITE = Pattern.compile("[0-9a-f-]{1,36}");
  private static final int MAX_REPORT_BYTES = 1 << 20;

  /** Adds the endpoints by method and name. */
  void addTo(Map<String, Endpoint> endpoints) {
    endpoints.put("PUT set-remote-target", this::set);
    endpoints.put("GET list-remote-targets", this::list);
    endpoints.put("DELETE remove-remote-target", this::remove);
    endpoints.put("PUT " + MERGE, this::merge);
    endpoints.put("PUT " + ARRIVAL, this::saveArrival);
  }

  /** Adds a target or changes the one of the same address, and returns its ARN. */
  private S3Response set(MinioCall call) throws IOException {
    authorizeChange(call);
    var given = call.secretJson();
    if (!given.path("type").asString("").equals("replication")) {
      throw MinioCall.invalid("type: expected replication");
    }
    if (given.path("replicationSync").asBoolean(false)) {
      throw S3Error.NOT_IMPLEMENTED.because(
          "Clients never wait for the other store. Please omit --sync.");
    }
    var target =
        new ReplicationTarget(
            endpoint(given),
            given.path("targetbucket").asString(""),
            given.path("credentials").path("accessKey").asString(""),
            given.path("credentials").path("secretKey").asString(""),
            Bandwidth.always(given.path("bandwidthlimit").asLong(0)),
            false);
    targets.add(call.bucket(index), target);
    return MinioCall.response(target.arn());
  }

  /** A target gets the objects of its bucket. */
  private void authorizeChange(MinioCall call) throws IOException {
    call.authorize(AdminAction.MANAGE_ORIGINS);
    call.sender().require("s3:PutReplicationConfiguration", call.bucket(index).name().value(), "");
  }

  private S3Response merge(MinioCall call) throws IOException {
    // Policies and access control lists are rights, as those of identities are.
    call.authorize(AdminAction.IMPORT_IDENTITIES);
    ReplicatedSettings.Settings others;
    try {
      others = AdminJson.read(new String(call.body(), UTF_8), ReplicatedSettings.Settings.class);
    } catch (JacksonException malformed) {
      throw MinioCall.invalid("The settings are not valid.");
    }
    return MinioCall.response(settings.merge(call.bucket(index), others));
  }

  private S3Response saveArrival(MinioCall call) throws IOException {
    call.authorize(AdminAction.IMPORT_IDENTITIES);
    var site = call.required("site");
    if (!SITE.matcher(site).matches() || call.body().length > MAX_REPORT_BYTES) {
      throw MinioCall.invalid("The report is not valid.");
    }
    if (call.body().length == 0) {
      Arrival.forget(index, site);
      return S3Response.ok();
    }
    var address = call.conditions().of("aws:sourceip").stream().findFirst().orElse("another site");
    try {
      var state = AdminJson.read(call.json().toString(), Arrival.State.class);
      new Arrival(site, address, call.now(), state).save(index);
    } catch (JacksonException malformed) {
      throw MinioCall.invalid("The report is not valid.");
    }
    return S3Response.ok();
  }

  private static URI endpoint(JsonNode given) {
    var address = given.path("endpoint").asString("");
    try {
      var endpoint =
          URI.create((given.path("secure").asBoolean(false) ? "https://" : "http://") + address);
      if (endpoint.getHost() != null && endpoint.getPath().isEmpty()) {
        return endpoint;
      }
    } catch (IllegalArgumentException invalid) {
      // Reported below.
    }
    throw MinioCall.invalid("endpoint: found " + address + ", expected host:port");
  }

  private S3Response list(MinioCall call) throws IOException {
    call.authorize(AdminAction.GET_STATUS);
    var list = JsonNodeFactory.instance.arrayNode();
    for (var target : targets.of(call.bucket(index).id())) {
      list.add(describe(call, target));
    }
    return MinioCall.response(list);
  }

  /** Returns false if this process cannot replicate to the target. */
  private boolean isOnline(MinioCall call, ReplicationTarget target) {
    return targets.progress().failures().get().stream()
        .noneMatch(failure ->
            failure.bucket().equals(call.required("bucket"))
                && failure.consumer().equals(target.arn()));
  }

  private ObjectNode describe(MinioCall call, ReplicationTarget target) {
    var described =
        MinioCall.object()
            .put("sourcebucket", call.required("bucket"))
            .put("endpoint", target.endpoint().getRawAuthority())
            .put("targetbucket", target.bucket())
            .put("secure", target.endpoint().getScheme().equals("https"))
            .put("arn", target.arn())
            .put("type", "replication")
            .put("isOnline", isOnline(call, target))
            .put("bandwidthlimit", target.bandwidth().bytesPerSecond());
    described.putObject("credentials").put("accessKey", target.accessKeyId());
    return described;
  }

  private S3Response remove(MinioCall call) throws IOException {
    authorizeChange(call);
    targets.remove(call.bucket(index), call.required("arn"));
    return S3Response.of(204, Headers.EMPTY);
  }
}
