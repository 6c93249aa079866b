package ninebark.gateway.services.minio;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import ninebark.gateway.access.identities.IamException;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.access.sigv4.SignatureVerifier;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.protocol.request.Address;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.condition.ConditionSource;
import ninebark.gateway.s3.condition.RequestConditionValues;
import ninebark.gateway.s3.targets.ReplicatedSettings;
import ninebark.gateway.s3.targets.ReplicationTargets;
import ninebark.gateway.services.admin.AdminSender;
import ninebark.gateway.services.admin.BucketRights;
import ninebark.gateway.services.iam.IamApi;
import ninebark.gateway.services.minio.MinioCall.Endpoint;
import ninebark.metadata.Index;
import ninebark.metadata.lifecycle.TierAdmin;
import ninebark.storagenode.ClientId;
import tools.jackson.databind.json.JsonMapper;

/**
 * Serves the addresses of MinIO that are not S3: its admin API, health checks and metrics. Threads:
 * safe.
 */
public final class MinioApi {
  /** The largest request body: an archive with some thousand users. */
  public static final int MAX_BODY_BYTES = 2 << 20;

  private static final int MAX_PARAMETERS = 1_000;
  private static final String HEALTH = "/minio/health/";

  /** The addresses of metrics in the three generations of MinIO. */
  private static final Pattern METRICS =
      Pattern.compile("/minio/(?:prometheus/metrics|v2/metrics/\\w+|metrics/v3(?:/.*)?)");

  /** The beginning of the addresses of the admin API. */
  public static final String ADMIN = "/minio/admin/";

  /** The admin API that clients since 2019 use. All calls have had the same form since. */
  private static final String VERSION = "v3/";

  /** The address at which another Ninebark takes changes of identities, in an encrypted body. */
  public static final String MERGE = ADMIN + VERSION + ArchiveEndpoints.MERGE;

  /** The address at which another Ninebark takes changed settings of a bucket. */
  public static final String MERGE_SETTINGS =
      ADMIN + VERSION + ReplicationEndpoints.MERGE + "?bucket=";

  /** The address at which another Ninebark reports how far its changes have arrived here. */
  public static final String ARRIVAL = ADMIN + VERSION + ReplicationEndpoints.ARRIVAL + "?site=";

  /** The commands of this store, by the beginning of calls that have no counterpart. */
  private static final Map<String, String> COUNTERPARTS =
      Map.ofEntries(
          Map.entry("service", "stop or restart the process by its service manager"),
          Map.entry("update", "install the new version's package"),
          Map.entry("heal", "ninebark disk scrub start"),
          Map.entry("background-heal", "ninebark status"),
          Map.entry("config", "edit the configuration file; 'ninebark config' checks it"),
          Map.entry("get-config", "ninebark config"),
          Map.entry("set-config", "edit the configuration file; 'ninebark config' checks it"),
          Map.entry("pools", "ninebark disk drain"),
          Map.entry("rebalance", "ninebark disk rebalance"),
          Map.entry("idp", "aws iam create-open-id-connect-provider"),
          Map.entry("metrics", "the address /metrics of the admin listener"));

  private final Identities identities;
  private final BucketRights rights;
  private final SignatureVerifier verifier;
  private final Map<String, Endpoint> endpoints;

  private volatile Optional<StartedStore> started = Optional.empty();
  private final IlmTierEndpoints tierEndpoints =
      new IlmTierEndpoints(() ->
          started.flatMap(StartedStore::tiers).orElseThrow(S3Error.SERVICE_UNAVAILABLE::exception));

  /**
   * The parts of the store that need a running gateway, and so are built after this API.
   *
   * @param publicMetrics returns the metrics in Prometheus' text format, if every client may read
   *     them at MinIO's paths
   */
  public record StartedStore(
      StoreReport report, Optional<TierAdmin> tiers, Optional<Supplier<String>> publicMetrics) {}

  public MinioApi(
      Identities identities,
      SecretBox secrets,
      Index index,
      ReplicationTargets targets,
      ReplicatedSettings settings,
      BucketRights rights) {
    this.rights = rights;
    this.identities = identities;
    this.verifier = new SignatureVerifier(identities, Optional.empty());
    var all = new HashMap<String, Endpoint>();
    new UserEndpoints(secrets).addTo(all);
    new AccessKeyEndpoints(secrets).addTo(all);
    new ArchiveEndpoints(secrets).addTo(all);
    PolicyEndpoints.addTo(all);
    tierEndpoints.addTo(all);
    new ReplicationEndpoints(index, targets, settings).addTo(all);
    new StoreEndpoints(index, () -> report().orElseThrow(S3Error.SERVICE_UNAVAILABLE::exception))
        .addTo(all);
    this.endpoints = Map.copyOf(all);
  }

  /** Returns the method and the name of each call of the admin API. */
  public Set<String> routes() {
    return endpoints.keySet();
  }

  /** Ends the start of the store, during which the health addresses report "not ready". */
  public void completeStart(StartedStore store) {
    started = Optional.of(store);
  }

  private Optional<StoreReport> report() {
    return started.map(StartedStore::report);
  }

  /**
   * Encrypts the body of a request, as MinIO's clients do.
   *
   * @param secretKey the one with which the request is signed
   */
  public static byte[] encrypt(String secretKey, byte[] body) {
    return EncryptedBody.encrypt(secretKey, body, EncryptedBody.PBKDF2_AES);
  }

  /** Returns true if a path is an address of MinIO. */
  public static boolean isAddressed(String path) {
    return path.startsWith("/" + Address.RESERVED_BUCKET + "/");
  }

  /** Returns true if a path is one that monitors and other sites call all day. */
  public static boolean isMonitoring(String path) {
    return isAddressed(path)
        && (path.startsWith(HEALTH)
            || METRICS.matcher(path).matches()
            || ARRIVAL.startsWith(path + "?"));
  }

  /** Handles a request. */
  public S3Response handle(IamApi.Request request) throws IOException {
    var path = request.target().path();
    if (path.startsWith(HEALTH)) {
      return health(path.substring(HEALTH.length()));
    }
    try {
      return METRICS.matcher(path).matches() ? metrics() : serve(request, path);
    } catch (IamException refused) {
      return error(request, refused.status(), refused.code(), refused.getMessage());
    } catch (S3Exception refused) {
      return error(request, refused.error().status(), refused.error().code(), refused.message());
    }
  }

  /**
   * Responds to monitoring, which sends no credentials. Scripts take "live" as the signal that
   * their buckets exist, so it is reported only when the start is complete.
   */
  private S3Response health(String name) {

    int status =
        switch (name) {
          case "live" -> started.isPresent() ? 200 : 503;
          case "ready", "cluster", "cluster/read" ->
              report().filter(store -> store.notReadyReasons().isEmpty()).isPresent() ? 200 : 503;
          default -> 404;
        };
    return S3Response.of(status, Headers.EMPTY);
  }

  private S3Response metrics() {
    var source =
        started
            .flatMap(StartedStore::publicMetrics)
            .orElseThrow(() ->
                S3Error.ACCESS_DENIED.because(
                    "Metrics are at /metrics of the admin address, with a token. To serve them here"
                        + " without one, set MINIO_PROMETHEUS_AUTH_TYPE=public."));
    return new S3Response(
        200,
        Headers.builder().add("content-type", "text/plain; version=0.0.4; charset=utf-8").build(),
        new S3Response.Body.Buffered(source.get().getBytes(StandardCharsets.UTF_8)));
  }

  private S3Response serve(IamApi.Request request, String path) throws IOException {
    if (!request.headers().has("authorization")) {
      throw S3Error.ACCESS_DENIED.exception();
    }
    // Before the signature is verified, so that a new access key works at once on every gateway.
    var _ = identities.refresh();
    var sender = request.sender(identities, verifier, "s3");
    var caller = sender.get();
    var name = path.startsWith(ADMIN + VERSION) ? path.substring((ADMIN + VERSION).length()) : "";
    var route = request.method() + " " + name;
    var endpoint =
        Optional.ofNullable(endpoints.get(route))
            .or(() -> tierEndpoints.find(route))
            .orElseThrow(() -> notSupported(name.isEmpty() ? path : name));
    var secretKey =
        identities
            .find(caller.accessKeyId(), request.headers().first("x-amz-security-token"))
            .orElseThrow(S3Error.INVALID_ACCESS_KEY_ID::exception)
            .secret();
    var conditions =
        new RequestConditionValues(
            ConditionSource.withoutBucket(
                caller, request.headers(), request.origin(), request.now()));
    var call =
        new MinioCall(
            request.headers().first("host").orElse(""),
            QueryParameters.parse(request.target().query(), MAX_PARAMETERS)
                .orElseThrow(S3Error.INVALID_URI::exception),
            request.body(),
            sender,
            secretKey,
            conditions,
            identities,
            new AdminSender(caller, request.origin(), conditions, identities, rights),
            request.now(),
            new AtomicBoolean());
    var response =
        ScopedValue.where(ClientId.CURRENT, caller.client()).call(() -> endpoint.serve(call));
    call.requireAuthorized();
    return response;
  }

  private static S3Exception notSupported(String name) {
    var counterpart =
        COUNTERPARTS.entrySet().stream()
            .filter(each -> name.startsWith(each.getKey()))
            .map(each -> " Instead: " + each.getValue() + ".")
            .findFirst()
            .orElse("");
    return S3Error.NOT_IMPLEMENTED.because(
        "Ninebark does not have this function of MinIO: " + name + "." + counterpart);
  }

  private static S3Response error(IamApi.Request request, int status, String code, String message) {
    request.call().setError(code);
    var document =
        MinioCall.object()
            .put("Code", code)
            .put("Message", message)
            .put("Resource", request.target().path())
            .put("RequestId", request.id());
    return new S3Response(
        status,
        Headers.builder().add("content-type", "application/json").build(),
        new S3Response.Body.Buffered(new JsonMapper().writeValueAsBytes(document)));
  }
}
