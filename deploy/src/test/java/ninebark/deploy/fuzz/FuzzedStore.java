package ninebark.deploy.fuzz;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;
import org.slf4j.LoggerFactory;

/**
 * A whole store with its background workers, and the oracle of the fuzzer: no response is a server
 * error, no stack trace is logged, and the store starts again. 501 is how S3 refuses a feature.
 */
final class FuzzedStore implements AutoCloseable {
  private static final Pattern PLACEHOLDER = Pattern.compile("\\{([a-z-]+)}");

  /**
   * The LDAP server does not exist. Naming one suffices to reach the code that reads and counts a
   * login, because that runs before the store connects.
   */
  private static final String CONFIG =
      """
      lifecycle: {day-length: 2 s}
      gateway:
        http: {trusted-proxies: [127.0.0.1]}
        destinations: {hook: {url: "http://127.0.0.1:%d/"}}
        ldap: {url: "ldap://127.0.0.1:1", user: "uid=%%s,dc=example", groups: "dc=example"}
      """;

  /** Requests that read what a write has stored. */
  private static final List<String> READS =
      List.of("GET /{bucket}?versions&metadata=true", "GET /{bucket}/key", "PUT /{bucket}/later");

  private final Path data;
  private final HttpServer webhook;
  private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
  private final Queue<String> logged = new ConcurrentLinkedQueue<>();
  private final AppenderBase<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          var cause = event.getThrowableProxy();
          if (event.getLevel().isGreaterOrEqual(cause == null ? Level.ERROR : Level.WARN)) {
            logged.add(event.getFormattedMessage() + "\n" + ThrowableProxyUtil.asString(cause));
          }
        }
      };
  private TestStore store;
  private int sessionCount;

  /** The kinds of buckets, with the request that makes a new bucket one. */
  enum BucketKind {
    PLAIN("GET /{bucket}"),
    VERSIONED(
        "PUT /{bucket}?versioning\n"
            + "> <VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"),
    LOCKED("GET /{bucket}?object-lock");

    private final String request;

    BucketKind(String request) {
      this.request = request;
    }
  }

  FuzzedStore(Path data) throws Exception {
    this.data = data;
    webhook = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    webhook.createContext(
        "/",
        exchange -> {
          try (exchange) {
            var _ = exchange.getRequestBody().readAllBytes();
            exchange.sendResponseHeaders(200, -1);
          }
        });
    webhook.start();
    start();
  }

  private void start() throws Exception {
    var config = CONFIG.formatted(webhook.getAddress().getPort()) + TestStore.OTHER_ACCOUNT;
    store = TestStore.start(data, config);
    appender.start();
    root.addAppender(appender);
  }

  /** Stops and starts the store, which must then accept writes. */
  void restart() throws Exception {
    root.detachAppender(appender);
    store.close();
    start();
    var _ = session(BucketKind.PLAIN).value("bucket");
  }

  TestStore store() {
    return store;
  }

  /** Returns the errors and stack traces that the store has logged since the last call. */
  List<String> takeLoggedErrors() {
    var errors = new ArrayList<String>();
    for (var entry = logged.poll(); entry != null; entry = logged.poll()) {
      errors.add("logged: " + entry);
    }
    return errors;
  }

  int sessionCount() {
    return sessionCount;
  }

  Session session(BucketKind kind) {
    // Requests append digits to the name.
    return new Session("fuzz-%d-x".formatted(sessionCount++), kind);
  }

  /** Requests with a bucket and identities of their own, which are created when first named. */
  final class Session {
    private final String name;
    private final BucketKind kind;
    private final Map<String, String> values = new HashMap<>();
    private final List<String> faults = new ArrayList<>();

    private Session(String name, BucketKind kind) {
      this.name = name;
      this.kind = kind;
    }

    /** Sends a request, reads back what it stored, and returns its status; 0 if it was cut off. */
    int run(RequestText request) {
      int status = RequestText.status(send(request));
      var line = request.head().getFirst();
      if (status / 100 == 2 && line.matches("(PUT|POST|DELETE) /\\{bucket}.*")) {
        var _ = send(new RequestText(line.replaceFirst("\\w+", "GET")));
        READS.forEach(read -> send(new RequestText(read)));
      }
      faults.addAll(takeLoggedErrors());
      if (!faults.isEmpty()) {
        var text = "%s bucket:\n%s\n%s".formatted(kind, request, String.join("\n", faults));
        faults.clear();
        throw new AssertionError(text);
      }
      return status;
    }

    private String value(String placeholder) {
      return switch (placeholder) {
        case "etag" -> "841a2d689ad86bd1611447453c22c6fc";
        case "other" -> "ab".repeat(32);
        case "access-key" -> StoreProcess.ACCESS_KEY;
        case "now" -> Instant.now().truncatedTo(ChronoUnit.MILLIS).toString().replace(':', '.');
        case "owner" -> once(placeholder, "<ID>(.*?)<", "GET /");
        case "account" -> once(placeholder, "<Account>(.*?)<", form("sts", "GetCallerIdentity"));
        case "kms" ->
            once(
                placeholder,
                "\"Arn\":\"(.*?)\"",
                "POST /\nservice: kms\nx-amz-target: TrentService.CreateKey\n> {}");
        case "version" ->
            once(placeholder, "<VersionId>(.*?)<", "GET /{bucket}?versions&prefix=key");
        case "upload" -> upload();
        case "bucket" -> bucket();
        case "name" -> identities();
        default -> "{" + placeholder + "}";
      };
    }

    private String once(String placeholder, String pattern, String request) {
      if (!values.containsKey(placeholder)) {
        var found = Pattern.compile(pattern).matcher(send(new RequestText(request)));
        values.put(placeholder, found.find() ? found.group(1) : "none");
      }
      return values.get(placeholder);
    }

    private String upload() {
      if (!values.containsKey("upload")) {
        var _ = once("upload", "<UploadId>(.*?)<", "POST /{bucket}/key?uploads");
        var _ = send(new RequestText("PUT /{bucket}/key?partNumber=1&uploadId={upload}\n> body"));
      }
      return values.get("upload");
    }

    private String bucket() {
      if (values.putIfAbsent("bucket", name + "-bucket") == null) {
        prepare(
            "PUT /{bucket}\nx-amz-object-ownership: ObjectWriter\nx-amz-bucket-object-lock-enabled: "
                + (kind == BucketKind.LOCKED),
            kind.request,
            "DELETE /{bucket}?publicAccessBlock",
            "PUT /{bucket}/key\n> body",
            "PUT /{bucket}/source\n> body",
            "PUT /{bucket}/archived\nx-amz-storage-class: GLACIER\n> body");
      }
      return values.get("bucket");
    }

    private String identities() {
      if (values.putIfAbsent("name", name) == null) {
        var allow = "{\"Statement\":[{\"Effect\":\"Allow\",\"Action\":\"sts:AssumeRole\",%s}]}";
        prepare(
            form("iam", "CreateUser&UserName={name}"),
            form("iam", "CreateGroup&GroupName={name}"),
            form("iam", "CreatePolicy&PolicyName={name}&PolicyDocument=")
                + allow.formatted("\"Resource\":\"*\""),
            form("iam", "CreateRole&RoleName={name}&AssumeRolePolicyDocument=")
                + allow.formatted("\"Principal\":{\"AWS\":\"*\"}"));
      }
      return name;
    }

    private static String form(String service, String action) {
      return "POST /\nservice: %s\ncontent-type: application/x-www-form-urlencoded\n> Action=%s"
          .formatted(service, action);
    }

    private void prepare(String... requests) {
      for (var request : requests) {
        var response = send(new RequestText(request));
        if (RequestText.status(response) / 100 != 2) {
          throw new IllegalStateException("cannot prepare: " + request + "\n" + response);
        }
      }
    }

    /** Replaces the names in braces, and creates what they stand for. */
    RequestText resolve(RequestText template) {
      return new RequestText(
          PLACEHOLDER
              .matcher(template.text())
              .replaceAll(found -> Matcher.quoteReplacement(value(found.group(1)))));
    }

    private String send(RequestText template) {
      var request = resolve(template);
      var response = request.send(store.endpoint().getPort(), Instant.now());
      int status = RequestText.status(response);
      if (status >= 500 && status != 501) {
        faults.add(request.head().getFirst() + " got " + response);
      }
      return response;
    }
  }

  @Override
  public void close() {
    root.detachAppender(appender);
    store.close();
    webhook.stop(0);
  }
}
