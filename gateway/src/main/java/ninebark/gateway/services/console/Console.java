package ninebark.gateway.services.console;

import com.google.re2j.Pattern;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import ninebark.erasure.checksum.Sha256;
import ninebark.gateway.access.federation.CodeLogin;
import ninebark.gateway.access.identities.ConsoleSessions;
import ninebark.gateway.access.identities.ConsoleSessions.Credentials;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.access.sigv4.Signer;
import ninebark.gateway.http.Exchange;
import ninebark.gateway.http.HttpService;
import ninebark.gateway.http.KnownHosts;
import ninebark.gateway.http.PathPrefixes;
import ninebark.gateway.http.Rejection;
import ninebark.gateway.http.RequestBudget;
import ninebark.gateway.http.ResponseHead;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.ByteSource;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.http.message.Target;
import ninebark.gateway.protocol.request.RequestOrigin;
import ninebark.gateway.record.audit.AuditEvent;
import ninebark.gateway.record.audit.AuditLog;
import ninebark.gateway.record.audit.AuditRules;
import ninebark.gateway.services.admin.AdminAuthorizer;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.gateway.services.admin.BucketRights;
import ninebark.gateway.services.iam.IamApi;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.text.Texts;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the web console in front of the admin listener.
 *
 * <p>A request to {@code /console/SERVICE/...} is signed with the credentials of its login, for the
 * service of that name as in credential scopes ({@code s3}, {@code iam}, {@code ninebark}), and
 * passed on without this prefix. From there on it is served like any signed request.
 *
 * <p>Threads: safe.
 */
public final class Console implements HttpService {
  /**
   * Header of requests that change something. Pages of other origins cannot send it, because this
   * server answers no CORS preflight.
   */
  public static final String HEADER = "x-ninebark-console";

  /**
   * Header with the login. The page sends it with each call, and a response has it if the login is
   * new or was renewed.
   */
  public static final String LOGIN_HEADER = "x-ninebark-login";

  private static final Logger LOG = LoggerFactory.getLogger(Console.class);
  private static final String PREFIX = "/console/";
  private static final String SESSION = PREFIX + "session";
  private static final String RIGHTS = PREFIX + "rights";
  private static final String LINK = PREFIX + "link";
  private static final String DOWNLOAD = PREFIX + "download";
  private static final String TICKET = PREFIX + "ticket";
  private static final String OPENID = PREFIX + "openid";
  private static final String JSON = "application/json";
  private static final String UNSIGNED = "UNSIGNED-PAYLOAD";
  private static final String S3 = "s3";
  private static final Set<String> SERVICES =
      Set.of(S3, "iam", "sts", "kms", "organizations", AdminAuthorizer.SERVICE);
  private static final int MAX_QUERY_PARAMETERS = 1000;
  private static final int MAX_DOCUMENT_BYTES = 2 << 20;
  private static final int MAX_RIGHTS = 1000;
  private static final Duration MAX_LINK_TIME = Duration.ofDays(7);

  /**
   * Types of objects that a browser may see. None of them can run scripts; all others are sent as
   * bytes.
   */
  private static final Set<String> HARMLESS_TYPES =
      Set.of(
          "application/json",
          "application/xml",
          "image/avif",
          "image/bmp",
          "image/gif",
          "image/jpeg",
          "image/png",
          "image/webp",
          "text/plain",
          "text/xml");

  /** Headers that signatures cover or that the console replaces. */
  private static final Set<String> REQUEST_HEADERS_REMOVED =
      Set.of(
          HEADER,
          LOGIN_HEADER,
          "authorization",
          "cookie",
          "host",
          "origin",
          "referer",
          "x-amz-content-sha256",
          "x-amz-date",
          "x-amz-security-token",
          AdminAuthorizer.COMMAND_HEADER);

  private static final Set<String> RESPONSE_HEADERS_REPLACED =
      Set.of("cache-control", "content-disposition", "content-type", "expires");

  /**
   * The parts of the gateway that the console uses.
   *
   * @param requests serves signed requests to S3, IAM and their relatives
   * @param openId logs people in at the organisation's provider
   * @param rights lets the page offer only what is allowed
   * @param region that requests are signed for
   * @param port of the S3 listener
   */
  public record Gateway(
      HttpService requests,
      IamApi sts,
      boolean hasDirectory,
      Optional<CodeLogin> openId,
      BucketRights rights,
      AuditLog audit,
      Identities identities,
      SecretBox secrets,
      PathPrefixes prefixes,
      KnownHosts hosts,
      String region,
      int port,
      InstantSource clock) {}

  private final Gateway gateway;
  private final HttpService admin;
  private final String processId;
  private final ConsoleSessions sessions;
  private final ConsoleLogin login;
  private final Logins logins;

  /**
   * Creates the console.
   *
   * @param admin serves all requests that do not concern the console
   * @param processId with which the ids of admin commands begin
   */
  public Console(Gateway gateway, HttpService admin, String processId) {
    this.gateway = gateway;
    this.admin = admin;
    this.processId = processId;
    sessions = new ConsoleSessions(gateway.identities(), gateway.secrets());
    logins = new Logins(sessions, gateway.clock());
    login =
        new ConsoleLogin(
            gateway.sts(),
            gateway.identities(),
            sessions,
            gateway.hasDirectory(),
            gateway.region(),
            gateway.clock());
  }

  @Override
  public FullResponse reject(Rejection rejection, String message) {
    return admin.reject(rejection, message);
  }

  @Override
  public void serve(Exchange exchange) {
    var path = exchange.target().path();
    boolean isRead = exchange.method().equals("GET") || exchange.isHead();
    if (path.equals("/") && isRead) {
      sendPage(exchange);
    } else if (path.equals(OPENID) && isRead && gateway.openId().isPresent()) {
      Files.ALL.sendReturnPage(exchange);
    } else if (path.startsWith(ConsoleFiles.PREFIX) && isRead && Files.ALL.send(exchange, path)) {
      LOG.trace("sent {}", path);
    } else if (path.startsWith(PREFIX)) {
      serveCall(exchange, path);
    } else {
      admin.serve(exchange);
    }
  }

  /** The page names its files by relative URLs, so it has one address, which ends with a slash. */
  private void sendPage(Exchange exchange) {
    var home = gateway.prefixes().console().orElse("") + "/";
    if (exchange.signedTarget().path().equals(home)) {
      Files.ALL.sendPage(exchange);
    } else {
      exchange.respond(
          new ResponseHead(302, Headers.builder().add("location", home).build()), new byte[0]);
    }
  }

  /** Reads and compresses the files at the first visit, so that no start waits for it. */
  private static final class Files {
    static final ConsoleFiles ALL = new ConsoleFiles();
  }

  private record Failure(String message) {}

  private void serveCall(Exchange exchange, String path) {
    try {
      refuseForgery(exchange);
      switch (path) {
        case SESSION -> serveSession(exchange);
        case RIGHTS -> serveRights(exchange);
        case LINK -> serveLink(exchange);
        case TICKET -> serveTicket(exchange);
        case OPENID -> serveProviderLogin(exchange);
        case DOWNLOAD -> serveDownload(exchange);
        default -> forward(exchange, path.substring(PREFIX.length()));
      }
    } catch (S3Exception refused) {
      boolean isLoggedOut =
          refused.error() == S3Error.EXPIRED_TOKEN || refused.error() == S3Error.INVALID_TOKEN;
      respond(
          exchange,
          isLoggedOut ? 401 : refused.error().status(),
          new Failure(refused.message()),
          Headers.EMPTY);
    } catch (IOException unavailable) {
      respond(
          exchange,
          503,
          new Failure("The store does not respond now: " + Failures.describe(unavailable)),
          Headers.EMPTY);
    } catch (RuntimeException | Error unexpected) {
      LOG.error("console: internal error", unexpected);
      respond(exchange, 500, new Failure("internal error"), Headers.EMPTY);
    }
  }

  /**
   * Refuses requests of pages of other origins. They have no login, but they could try passwords
   * from the address of their visitor.
   */
  private static void refuseForgery(Exchange exchange) {
    var headers = exchange.headers();
    var host = Texts.lowerCase(headers.first("host").orElse(""));
    boolean isForeign =
        headers
                .first("sec-fetch-site")
                .filter(site -> !site.equals("same-origin") && !site.equals("none"))
                .isPresent()
            || headers
                .first("origin")
                .filter(origin -> !Texts.lowerCase(origin).endsWith("://" + host))
                .isPresent();
    boolean isRead = exchange.method().equals("GET") || exchange.isHead();
    if (isForeign || (!isRead && !headers.has(HEADER))) {
      throw S3Error.ACCESS_DENIED.because(
          "This request does not come from the console. A proxy between them must keep the Host"
              + " header.");
    }
  }

  /**
   * A person who is logged in.
   *
   * @param user ARN
   * @param port of the S3 listener
   * @param s3Path the path below which a proxy offers S3; empty if it has none
   */
  private record View(
      String user, String account, String region, int port, String s3Path, Instant expires) {}

  private record Credential(String name, String secret, String code) {}

  private void serveSession(Exchange exchange) throws IOException {
    switch (exchange.method()) {
      case "POST" -> {
        refuseRebinding(exchange);
        var given = AdminJson.read(document(exchange), Credential.class);
        try {
          logIn(
              exchange,
              login.token(exchange, given.name(), given.secret(), given.code()),
              given.name());
        } catch (S3Exception refused) {
          audit(
              exchange,
              new Principal.Anonymous(),
              given.name(),
              refused.error().status(),
              refused.error().code());
          throw refused;
        }
      }
      case "DELETE" -> {
        logins.end(exchange);
        respond(exchange, 200, Map.of(), Headers.EMPTY);
      }
      default -> {
        if (!exchange.headers().has(LOGIN_HEADER)) {
          // Not an error, which browsers would log for each first visit.
          respond(
              exchange, 200, Map.of("hasProvider", gateway.openId().isPresent()), Headers.EMPTY);
          return;
        }
        var credentials = logins.of(exchange);
        var principal = principal(credentials);
        respond(
            exchange,
            200,
            new View(
                principal.caller().arn(),
                principal.displayName(),
                gateway.region(),
                gateway.port(),
                gateway.prefixes().s3().orElse(""),
                credentials.expires()),
            Headers.EMPTY);
      }
    }
  }

  /**
   * Refuses a login from this machine under a name that a web page may have pointed here. With
   * HTTPS, the browser has compared the name with a certificate, also if a proxy holds that.
   */
  private void refuseRebinding(Exchange exchange) {
    boolean isCertified =
        exchange
            .headers()
            .first("origin")
            .map(origin -> origin.startsWith("https://"))
            .orElse(exchange.isEncrypted());
    if (exchange.isOverLoopback() && !isCertified && !gateway.hosts().include(exchange)) {
      throw S3Error.ACCESS_DENIED.because(
          "The server does not know this host name. Use its address or HTTPS, or add the name to"
              + " gateway.browsers.console-hosts in its configuration.");
    }
  }

  /**
   * @param code from the provider; empty to start a login
   */
  private record ProviderCall(String code, String verifier) {}

  private void serveProviderLogin(Exchange exchange) throws IOException {
    var provider =
        gateway
            .openId()
            .orElseThrow(() -> S3Error.INVALID_REQUEST.because("This store has no provider."));
    refuseRebinding(exchange);
    var given = AdminJson.read(document(exchange), ProviderCall.class);
    var call = new ProviderLogin(provider, sessions, exchange);
    if (given.code().isEmpty()) {
      respond(exchange, 200, call.start(), Headers.EMPTY);
      return;
    }
    var idToken = call.idToken(given.code(), given.verifier());
    logIn(
        exchange,
        login.tokenOfRole(exchange, idToken, provider.config().role()),
        CodeLogin.sessionName(idToken));
  }

  /** Responds with the login for a new session token. */
  private void logIn(Exchange exchange, String token, String name) throws IOException {
    var text = sessions.login(token);
    var session = sessions.open(text, gateway.clock().instant());
    audit(exchange, principal(session.orElseThrow()), name, 200, "");
    respond(exchange, 200, Map.of(), Headers.builder().add(LOGIN_HEADER, text).build());
  }

  /** Adds a login to the audit log. */
  private void audit(
      Exchange exchange, Principal principal, String name, int status, String error) {
    AuditRules.decision(true, status, error)
        .ifPresent(decision ->
            gateway
                .audit()
                .add(
                    AuditEvent.of(
                        exchange,
                        "",
                        principal,
                        AdminAuthorizer.SERVICE + ":console-login",
                        "",
                        Map.of("name", name.substring(0, Math.min(name.length(), 100))),
                        decision,
                        status,
                        error)));
  }

  /** Returns the person, if the access key of the login still exists. */
  private Principal.Authenticated principal(Credentials credentials) throws IOException {
    var _ = gateway.identities().refresh();
    return gateway
        .identities()
        .find(credentials.accessKeyId(), Optional.of(credentials.token()))
        .orElseThrow(S3Error.EXPIRED_TOKEN::exception)
        .principal();
  }

  /**
   * @param bucket empty for actions that concern no bucket
   * @param key the prefix of a listing; empty for other actions on buckets
   * @param isAnonymous true to ask for a client without a login instead of the user
   */
  private record Right(String action, String bucket, String key, boolean isAnonymous) {}

  private record RightsQuery(List<Right> rights) {}

  private void serveRights(Exchange exchange) throws IOException {
    // The client decides how long the body takes, so the session is checked after it.
    var document = document(exchange);
    var principal = principal(logins.of(exchange));
    var query = AdminJson.read(document, RightsQuery.class);
    if (query.rights().size() > MAX_RIGHTS) {
      throw S3Error.INVALID_REQUEST.because("Expected at most " + MAX_RIGHTS + " rights.");
    }
    var allowed = new ArrayList<Boolean>();
    for (var right : query.rights()) {
      boolean isForAdmin = right.action().startsWith(AdminAuthorizer.SERVICE + ":");
      allowed.add(
          (!isForAdmin || gateway.identities().ownsStore(principal.account()))
              && gateway
                  .rights()
                  .isAllowed(
                      right.isAnonymous() ? new Principal.Anonymous() : principal,
                      origin(exchange),
                      right.action(),
                      Optional.of(right.bucket()).filter(name -> !name.isEmpty()),
                      right.key()));
    }
    respond(exchange, 200, allowed, Headers.EMPTY);
  }

  /**
   * @param endpoint URL of the S3 listener as the receivers of the link see it
   * @param version empty for the current one at the time of each download
   */
  private record LinkRequest(
      String endpoint, String bucket, String key, String version, long seconds) {}

  private record Link(String url, Instant expires) {}

  /** Makes a link to one object. It works without a login, and for nothing else. */
  private void serveLink(Exchange exchange) throws IOException {
    // The client decides how long the body takes, so the session is checked after it.
    var document = document(exchange);
    var credentials = logins.of(exchange);
    var _ = principal(credentials);
    var request = AdminJson.read(document, LinkRequest.class);
    var time = Duration.ofSeconds(request.seconds());
    var prefix =
        gateway
            .prefixes()
            .s3()
            .filter(
                path -> Pattern.matches("https?://[^/]+" + Pattern.quote(path), request.endpoint()))
            .orElse("");
    var server = request.endpoint().substring(0, request.endpoint().length() - prefix.length());
    if (!Pattern.matches("https?://[A-Za-z0-9.:\\[\\]_-]+", server)
        || !time.isPositive()
        || time.compareTo(MAX_LINK_TIME) > 0) {
      throw S3Error.INVALID_REQUEST.because(
          "Expected an address such as https://store.example:9000, and a time of up to 7 days.");
    }
    var now = gateway.clock().instant();
    var policy =
        AdminJson.write(
            Map.of(
                "Version",
                "2012-10-17",
                "Statement",
                List.of(
                    Map.of(
                        "Effect",
                        "Allow",
                        "Action",
                        request.version().isEmpty() ? "s3:GetObject" : "s3:GetObjectVersion",
                        "Resource",
                        "arn:aws:s3:::" + request.bucket() + "/" + escaped(request.key())))));
    var key = sessions.forLink(credentials, policy, now.plus(time));
    var query = new ArrayList<QueryParameters.Parameter>();
    if (!request.version().isEmpty()) {
      query.add(new QueryParameters.Parameter("versionId", request.version()));
    }
    query.add(new QueryParameters.Parameter("X-Amz-Security-Token", key.token()));
    var path = prefix + "/" + request.bucket() + "/" + PercentCoding.encodePath(request.key());
    var signed =
        new Signer(key.accessKeyId(), key.secret(), gateway.region())
            .presign(
                "GET",
                path,
                new QueryParameters(query),
                Headers.builder().add("host", server.substring(server.indexOf("//") + 2)).build(),
                time,
                now);
    respond(exchange, 200, new Link(server + path + "?" + signed, key.expires()), Headers.EMPTY);
  }

  /**
   * @param target of an object or an archive, beginning with {@code /console/}
   */
  private record TicketRequest(String target) {}

  /** Returns the query with which the browser itself can fetch an object or an archive. */
  private void serveTicket(Exchange exchange) throws IOException {
    var document = document(exchange);
    var credentials = logins.of(exchange);
    var target =
        Target.parse(AdminJson.read(document, TicketRequest.class).target())
            .filter(each -> each.path().equals(DOWNLOAD) || each.path().startsWith(PREFIX + "s3/"))
            .orElseThrow(
                () -> S3Error.INVALID_REQUEST.because("Expected the address of a download."));
    respond(
        exchange, 200, Map.of("query", logins.queryWithTicket(credentials, target)), Headers.EMPTY);
  }

  private void serveDownload(Exchange exchange) throws IOException {
    var session = new AtomicReference<>(logins.ofDownload(exchange));
    var client = principal(session.get()).client();
    exchange.chargeToUser(client.account(), client.user());
    FolderDownload.Requests requests =
        (target, headers, body) -> {
          var now = gateway.clock().instant();
          sessions
              .renewed(logins.confirm(session.get()), now)
              .flatMap(renewed -> sessions.open(renewed, now))
              .ifPresent(session::set);
          var signed = signed(exchange, headers, S3, session.get(), target, UNSIGNED, now);
          var response = exchange.subrequest(gateway.requests(), target, signed, body);
          if (response.status() >= 400) {
            // The end of the session ends the download, whereas a denied object is only left out.
            var _ = principal(session.get());
          }
          return response;
        };
    var type = Headers.builder().add("content-type", "application/octet-stream").build();
    new FolderDownload(
            exchange,
            requests,
            query(Logins.withoutTicket(exchange.target())),
            safe(type, false, Optional.empty()))
        .send(gateway.clock().instant());
  }

  static QueryParameters query(Target target) {
    return QueryParameters.parse(target.query(), MAX_QUERY_PARAMETERS)
        .orElseThrow(S3Error.INVALID_URI::exception);
  }

  /** Returns the connection of a request, on which policies can set conditions. */
  static RequestOrigin origin(Exchange exchange) {
    return new RequestOrigin(
        exchange.clientAddress(),
        exchange.isEncrypted(),
        Optional.empty(),
        RequestOrigin.UNSIGNED_PAYLOAD);
  }

  /** Returns a text for policies, in which wildcards and variables have no effect. */
  private static String escaped(String key) {
    return key.replace("$", "${$}").replace("*", "${*}").replace("?", "${?}");
  }

  /** Signs a request and passes it on. */
  private void forward(Exchange exchange, String path) throws IOException {
    int slash = path.indexOf('/');
    var service = slash < 0 ? path : path.substring(0, slash);
    if (!SERVICES.contains(service)) {
      throw S3Error.INVALID_REQUEST.because("Unknown service " + service + ".");
    }
    boolean isForAdmin = service.equals(AdminAuthorizer.SERVICE);
    Credentials credentials;
    if (service.equals(S3)) {
      credentials = logins.ofDownload(exchange);
    } else if (isForAdmin && exchange.method().equals("GET")) {
      credentials = logins.ofStatusRequest(exchange);
    } else {
      credentials = logins.of(exchange);
    }
    var now = gateway.clock().instant();
    // Browsers would resolve the keys "." and "..", so the page encodes the slash before them.
    var rest =
        slash < 0
            ? "/"
            : Pattern.compile("^(/[^/%]+)%2F").matcher(path.substring(slash)).replaceFirst("$1/");
    var target = new Target(rest, Logins.withoutTicket(exchange.target()).query());
    var body = exchange.body();
    var hash = UNSIGNED;
    if (!service.equals(S3)) {
      // The signatures of other services must cover the body.
      var bytes = body(exchange);
      body = ByteSource.of(bytes);
      hash = Sha256.hex(bytes);
    }
    // The holder of a ticket must not get a login for it.
    var renewed =
        sessions
            .renewed(credentials, now)
            .filter(_ -> target.query().equals(exchange.target().query()));
    boolean isHead = exchange.isHead();
    exchange.replace(
        target,
        signed(exchange, exchange.headers(), service, credentials, target, hash, now),
        body,
        headers -> safe(headers, isHead, renewed));
    (isForAdmin ? admin : gateway.requests()).serve(exchange);
  }

  private Headers signed(
      Exchange exchange,
      Headers sent,
      String service,
      Credentials credentials,
      Target target,
      String hash,
      Instant now) {
    var signed =
        Headers.builder()
            // Another host could name a bucket.
            .add("host", "localhost")
            .add("x-amz-security-token", credentials.token());
    if (service.equals(AdminAuthorizer.SERVICE)) {
      signed.add(AdminAuthorizer.COMMAND_HEADER, processId + "." + UUID.randomUUID());
    }
    var others = Headers.builder();
    for (int at = 0; at < sent.count(); at++) {
      var name = sent.name(at);
      if (name.startsWith("x-amz-") || name.equals("content-md5")) {
        if (!REQUEST_HEADERS_REMOVED.contains(name)) {
          signed.add(name, sent.value(at));
        }
      } else if (!REQUEST_HEADERS_REMOVED.contains(name) && !name.startsWith("x-minio-")) {
        others.add(name, sent.value(at));
      }
    }
    return new Signer(credentials.accessKeyId(), credentials.secret(), gateway.region(), service)
        .sign(exchange.method(), target.path(), query(target), signed.build(), hash, now)
        .headers()
        .and(others.build());
  }

  /**
   * Returns response headers with which no browser runs the body as a page, script or style of the
   * console, whatever an object contains and claims to be.
   */
  private static Headers safe(Headers headers, boolean isHead, Optional<String> login) {
    var safe =
        Headers.builder()
            .add("cache-control", "no-store")
            .add("content-disposition", "attachment")
            .add("content-security-policy", "default-src 'none'; frame-ancestors 'none'; sandbox")
            .add("cross-origin-resource-policy", "same-origin")
            .add("x-content-type-options", "nosniff");
    login.ifPresent(text -> safe.add(LOGIN_HEADER, text));
    for (int at = 0; at < headers.count(); at++) {
      if (!RESPONSE_HEADERS_REPLACED.contains(headers.name(at))) {
        safe.add(headers.name(at), headers.value(at));
      }
    }
    headers
        .first("content-type")
        .ifPresent(type ->
            safe.add(
                "content-type",
                // Without a body there is nothing to run, and the page shows the type.
                isHead || isHarmless(type) ? type : "application/octet-stream"));
    return safe.build();
  }

  private static boolean isHarmless(String type) {
    int end = type.indexOf(';');
    return HARMLESS_TYPES.contains(
        Texts.lowerCase(end < 0 ? type : type.substring(0, end)).strip());
  }

  private static String document(Exchange exchange) throws IOException {
    if (!exchange.admit()) {
      throw S3Error.SLOW_DOWN.exception();
    }
    return PercentCoding.utf8(ByteBuffer.wrap(body(exchange)))
        .orElseThrow(S3Error.INVALID_REQUEST::exception);
  }

  private static byte[] body(Exchange exchange) throws IOException {
    var bytes = new ByteArrayOutputStream();
    var source = exchange.body();
    for (var piece = source.next(); piece.hasRemaining(); piece = source.next()) {
      if (bytes.size() + piece.remaining() > MAX_DOCUMENT_BYTES) {
        throw S3Error.MAX_MESSAGE_LENGTH_EXCEEDED.exception();
      }
      if (!exchange.reserve(2L * piece.remaining())) {
        throw S3Error.SLOW_DOWN.exception();
      }
      var copy = new byte[piece.remaining()];
      piece.get(copy);
      bytes.writeBytes(copy);
    }
    RequestBudget.current().spendOnParsing(bytes.size());
    return bytes.toByteArray();
  }

  private static void respond(Exchange exchange, int status, Object view, Headers more) {
    if (exchange.isResponded()) {
      // Only a closed connection can report a failure in the middle of a response.
      exchange.abort();
      return;
    }
    exchange.respond(
        new ResponseHead(
            status,
            safe(Headers.builder().add("content-type", JSON).build(), false, Optional.empty())
                .and(more)),
        AdminJson.write(view).getBytes(StandardCharsets.UTF_8));
  }
}
