package ninebark.gateway.services.admin;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import ninebark.erasure.checksum.Sha256;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.access.sigv4.SignatureVerifier;
import ninebark.gateway.http.ClientMemory;
import ninebark.gateway.http.Exchange;
import ninebark.gateway.http.HttpConfig;
import ninebark.gateway.http.HttpServer;
import ninebark.gateway.http.HttpService;
import ninebark.gateway.http.KnownHosts;
import ninebark.gateway.http.Rejection;
import ninebark.gateway.http.RequestBudget;
import ninebark.gateway.http.ResponseHead;
import ninebark.gateway.http.ServerCertificates;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.protocol.request.RequestIds;
import ninebark.gateway.record.audit.AuditEvent;
import ninebark.gateway.record.audit.AuditLog;
import ninebark.gateway.record.audit.AuditRules;
import ninebark.gateway.record.audit.AuditedCall;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.failure.Failures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the admin listener. {@code /health/live}, {@code /health/redundant} and {@code
 * /health/ready} (as text, or as JSON if the client accepts nothing else) are open, {@code
 * /metrics} requires a bearer token, and the endpoints of other modules a signature. Threads: safe.
 */
public final class AdminServer implements HttpService {
  private static final Logger LOG = LoggerFactory.getLogger(AdminServer.class);

  /** Response header of {@code /health/live} with the id with which commands begin. */
  public static final String PROCESS_HEADER = "x-ninebark-process";

  /**
   * Response header of {@code /health/live} with the percent-encoded path of the data folder. Only
   * clients on the same machine get it, under one of the {@link KnownHosts}. Those who may read its
   * files need no other keys.
   */
  public static final String DATA_HEADER = "x-ninebark-data";

  /** The response body for a path without an endpoint, which is the same in all releases. */
  public static final String UNKNOWN_PATH = "not found\n";

  private static final int MAX_QUERY_PARAMETERS = 16;

  /**
   * A command that wakes an idle server waits this long, so that it sees the results of new probes.
   */
  private static final Duration WAKING_TIME = Duration.ofSeconds(1);

  /** Also for uploads and downloads of the web console. */
  private static final long CLIENT_BYTES = 64 << 20;

  private static final String JSON = "application/json";
  private static final String TEXT = "text/plain; charset=utf-8";
  private static final String PROMETHEUS = "text/plain; version=0.0.4; charset=utf-8";
  private static final String BEARER = "Bearer ";

  private final Monitoring monitoring;
  private final Optional<ProtectedEndpoints> endpoints;

  /**
   * The health and the metrics of a process.
   *
   * @param data the data folder, which is named to clients on the same machine
   * @param notReadyReasons returns the reasons why clients cannot be served here now; empty when
   *     ready
   * @param notRedundantReasons returns the reasons why no machine may be stopped now; empty for a
   *     process that does not know the state of the whole cluster
   * @param metrics returns the metrics in Prometheus' text format
   * @param metricsToken the bearer token that requests for metrics must have
   */
  public record Monitoring(
      Path data,
      Supplier<List<String>> notReadyReasons,
      Optional<Supplier<List<String>>> notRedundantReasons,
      Supplier<String> metrics,
      String metricsToken) {
    /** Creates the monitoring of a process that knows only its own state. */
    public Monitoring(
        Path data,
        Supplier<List<String>> notReadyReasons,
        Supplier<String> metrics,
        String metricsToken) {
      this(data, notReadyReasons, Optional.empty(), metrics, metricsToken);
    }

    /** Omits the token. */
    @Override
    public String toString() {
      return "Monitoring[" + data + "]";
    }
  }

  /**
   * Further endpoints by path, and who may use them.
   *
   * @param audit gets changes and denied requests
   */
  public record ProtectedEndpoints(
      AdminAuthorizer authorizer, Map<String, AdminEndpoint> endpoints, AuditLog audit) {
    public ProtectedEndpoints {
      endpoints = Map.copyOf(endpoints);
    }
  }

  private AdminServer(Monitoring monitoring, Optional<ProtectedEndpoints> endpoints) {
    this.monitoring = monitoring;
    this.endpoints = endpoints;
  }

  /**
   * Starts to serve.
   *
   * @param certificates for HTTPS; empty for plain HTTP
   * @param endpoints empty for a process without a gateway
   * @param front serves the web console in front of this service
   */
  public static HttpServer start(
      InetSocketAddress listen,
      HttpConfig config,
      Optional<ServerCertificates> certificates,
      Monitoring monitoring,
      Optional<ProtectedEndpoints> endpoints,
      UnaryOperator<HttpService> front)
      throws IOException {
    return HttpServer.start(
        "admin",
        listen,
        config,
        new ClientMemory(CLIENT_BYTES),
        certificates,
        front.apply(new AdminServer(monitoring, endpoints)));
  }

  @Override
  public void serve(Exchange exchange) {
    try {
      handle(exchange);
    } catch (RuntimeException | Error unexpected) {
      LOG.error("{}: internal error", exchange.target().path(), unexpected);
      if (exchange.isResponded()) {
        exchange.abort();
      } else {
        respond(exchange, 500, TEXT, "internal error\n");
      }
    }
  }

  private void handle(Exchange exchange) {
    var path = exchange.target().path();
    var endpoint = endpoints.flatMap(all -> Optional.ofNullable(all.endpoints.get(path)));
    if (endpoint.isPresent()) {
      handle(exchange, endpoints.orElseThrow(), endpoint.get());
      return;
    }
    boolean exists =
        switch (path) {
          case "/health/live", "/health/ready", "/metrics" -> true;
          case "/health/redundant" -> monitoring.notRedundantReasons.isPresent();
          default -> false;
        };
    if (!exists) {
      respond(exchange, 404, TEXT, UNKNOWN_PATH);
    } else if (!isRead(exchange)) {
      methodNotAllowed(exchange, "GET, HEAD");
    } else {
      switch (path) {
        case "/health/live" -> respondLive(exchange);
        case "/health/ready" -> respondReadiness(exchange);
        case "/health/redundant" -> respondRedundancy(exchange);
        default -> respondMetrics(exchange);
      }
    }
  }

  private static boolean isRead(Exchange exchange) {
    return exchange.method().equals("GET") || exchange.method().equals("HEAD");
  }

  private void respondLive(Exchange exchange) {
    var headers = Headers.builder().add("content-type", TEXT);
    endpoints.ifPresent(all -> headers.add(PROCESS_HEADER, all.authorizer.processId()));
    if (exchange.isFromThisMachine() && KnownHosts.BUILT_IN.include(exchange)) {
      headers.add(
          DATA_HEADER,
          PercentCoding.encodePath(monitoring.data.toAbsolutePath().normalize().toString()));
    }
    exchange.respond(
        new ResponseHead(200, headers.build()), "live\n".getBytes(StandardCharsets.UTF_8));
  }

  private void respondMetrics(Exchange exchange) {
    var given = exchange.headers().first("authorization").orElse("");
    if (SignatureVerifier.constantTimeEquals(BEARER + monitoring.metricsToken, given)) {
      respond(exchange, 200, PROMETHEUS, monitoring.metrics.get());
      return;
    }
    exchange.respond(
        new ResponseHead(
            401,
            Headers.builder().add("www-authenticate", "Bearer").add("content-type", TEXT).build()),
        "metrics need the bearer token in the file metrics.token of the data folder\n"
            .getBytes(StandardCharsets.UTF_8));
  }

  private static void handle(
      Exchange exchange, ProtectedEndpoints endpoints, AdminEndpoint endpoint) {
    if (endpoint.isPost() ? !exchange.method().equals("POST") : !isRead(exchange)) {
      methodNotAllowed(exchange, endpoint.isPost() ? "POST" : "GET, HEAD");
      return;
    }
    AdminEndpoint.Response response;
    var call = new AuditedCall();
    try {
      response = response(exchange, endpoints.authorizer, endpoint, call);
    } catch (S3Exception refused) {
      call.setError(refused.error().code());
      response = AdminEndpoint.Response.error(refused.error().status(), refused.message());
    } catch (IOException unavailable) {
      response =
          AdminEndpoint.Response.error(503, "not available now: " + Failures.describe(unavailable));
    }
    if (endpoint.isPost()
        && response.status() >= 400
        && call.principal() instanceof Principal.Authenticated) {
      LOG.info(
          "{} was refused or has failed: status {}", exchange.target().path(), response.status());
    }
    var requestId = RequestIds.next();
    audit(exchange, endpoint, call, requestId, response.status()).ifPresent(endpoints.audit::add);
    exchange.respond(
        new ResponseHead(
            response.status(),
            Headers.builder()
                .add("content-type", response.type())
                .add("x-amz-request-id", requestId)
                .build()),
        response.text().getBytes(StandardCharsets.UTF_8));
  }

  /** Returns the event for the audit log, if the request belongs there. */
  private static Optional<AuditEvent> audit(
      Exchange exchange, AdminEndpoint endpoint, AuditedCall call, String requestId, int status) {
    boolean isSecret = endpoint.action() == AdminAction.EXPORT_IDENTITIES;
    return AuditRules.decision(endpoint.isPost() || isSecret, status, call.error())
        .map(decision ->
            AuditEvent.of(
                exchange,
                requestId,
                call.principal(),
                AdminAuthorizer.SERVICE + ":" + exchange.target().path().substring(1),
                "",
                // Endpoints get secrets in the body only.
                AuditRules.all(
                    QueryParameters.parse(exchange.target().query(), MAX_QUERY_PARAMETERS)),
                decision,
                status,
                call.error()));
  }

  private static AdminEndpoint.Response response(
      Exchange exchange, AdminAuthorizer authorizer, AdminEndpoint endpoint, AuditedCall call)
      throws IOException {
    // Bounds the requests with unknown keys, each of which reads the index.
    if (!exchange.admit()) {
      throw S3Error.SLOW_DOWN.exception();
    }
    var query =
        QueryParameters.parse(exchange.target().query(), MAX_QUERY_PARAMETERS)
            .orElseThrow(S3Error.INVALID_URI::exception);
    var accepted = authorizer.authorize(exchange, query, endpoint);
    call.setPrincipal(accepted.principal());
    var client = accepted.principal().client();
    exchange.chargeToUser(client.account(), client.user());
    var body = body(exchange);
    if (!Sha256.hex(body).equals(accepted.bodyHash())) {
      throw S3Error.CONTENT_SHA256_MISMATCH.exception();
    }
    authorizer.confirm(accepted, exchange, query, endpoint);
    if (endpoint.isPost()) {
      LOG.info(
          "{} requested by {} with access key {}",
          exchange.target().path(),
          accepted.principal().caller().arn(),
          accepted.principal().accessKeyId());
    }
    var document =
        PercentCoding.utf8(ByteBuffer.wrap(body)).orElseThrow(S3Error.INVALID_REQUEST::exception);
    var request =
        new AdminEndpoint.Request(
            query, document, accepted.principal().accessKeyId(), Optional.of(accepted.sender()));
    // An open console polls, and must not keep the store awake.
    return exchange.isReplaced() && !endpoint.isPost()
        ? endpoint.handler().handle(request)
        : handleAwake(endpoint, request, authorizer.activity());
  }

  private static AdminEndpoint.Response handleAwake(
      AdminEndpoint endpoint, AdminEndpoint.Request request, Activity activity) throws IOException {
    boolean wasIdle = activity.isIdle();
    try (var _ = activity.begin()) {
      if (wasIdle) {
        Thread.sleep(WAKING_TIME);
      }
      return endpoint.handler().handle(request);
    } catch (InterruptedException _) {
      throw Interruptibly.failure("interrupted while the store woke up");
    }
  }

  private static byte[] body(Exchange exchange) throws IOException {
    var bytes = new ByteArrayOutputStream();
    var source = exchange.body();
    for (var piece = source.next(); piece.hasRemaining(); piece = source.next()) {
      if (bytes.size() + piece.remaining() > AdminEndpoint.MAX_DOCUMENT_BYTES) {
        throw S3Error.MAX_MESSAGE_LENGTH_EXCEEDED.exception();
      }
      if (!exchange.reserve(piece.remaining())) {
        throw S3Error.SLOW_DOWN.exception();
      }
      var copy = new byte[piece.remaining()];
      piece.get(copy);
      bytes.writeBytes(copy);
    }
    RequestBudget.current().spendOnParsing(bytes.size());
    return bytes.toByteArray();
  }

  private static void methodNotAllowed(Exchange exchange, String allowed) {
    exchange.respond(
        new ResponseHead(
            405, Headers.builder().add("allow", allowed).add("content-type", TEXT).build()),
        "method not allowed\n".getBytes(StandardCharsets.UTF_8));
  }

  private record Readiness(boolean ready, List<String> reasons) {}

  private void respondRedundancy(Exchange exchange) {
    var reasons = monitoring.notRedundantReasons.orElseThrow().get();
    if (reasons.isEmpty()) {
      respond(exchange, 200, TEXT, "any one AZ may fail\n");
    } else {
      respond(exchange, 503, TEXT, "stop no machine now\n" + String.join("\n", reasons) + "\n");
    }
  }

  private void respondReadiness(Exchange exchange) {
    var reasons = monitoring.notReadyReasons.get();
    if (exchange.headers().first("accept").filter(JSON::equals).isPresent()) {
      respond(
          exchange,
          reasons.isEmpty() ? 200 : 503,
          JSON,
          AdminJson.write(new Readiness(reasons.isEmpty(), reasons)));
    } else if (reasons.isEmpty()) {
      respond(exchange, 200, TEXT, "ready\n");
    } else {
      respond(exchange, 503, TEXT, "not ready\n" + String.join("\n", reasons) + "\n");
    }
  }

  private static void respond(Exchange exchange, int status, String type, String text) {
    exchange.respond(
        new ResponseHead(status, Headers.builder().add("content-type", type).build()),
        text.getBytes(StandardCharsets.UTF_8));
  }

  @Override
  public FullResponse reject(Rejection rejection, String message) {
    int status =
        switch (rejection) {
          case MALFORMED, HEAD_TOO_LARGE, HEAD_TOO_SLOW -> 400;
          case TOO_MANY_CONNECTIONS -> 503;
        };
    return new FullResponse(
        new ResponseHead(status, Headers.builder().add("content-type", TEXT).build()),
        (message + "\n").getBytes(StandardCharsets.UTF_8));
  }
}
