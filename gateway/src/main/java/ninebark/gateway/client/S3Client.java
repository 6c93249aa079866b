package ninebark.gateway.client;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpResponse.BodySubscribers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import ninebark.erasure.checksum.Sha256;
import ninebark.gateway.access.sigv4.Signer;
import ninebark.gateway.http.client.WebClient;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlReader;
import ninebark.gateway.protocol.request.AccountHeader;
import ninebark.metadata.AccountId;
import ninebark.storagenode.failure.Backoff;
import ninebark.storagenode.text.Texts;

/**
 * Client of one store that speaks S3. Once the store has responded, it retries requests that fail
 * for a reason that may pass, such as a restart. Threads: safe.
 */
public final class S3Client implements AutoCloseable {
  private static final int MAX_ATTEMPTS = 9;
  private static final Duration FIRST_DELAY = Duration.ofMillis(250);

  /** Time until a response has arrived, which includes the transfer of the request's body. */
  private static final Duration TIMEOUT = Duration.ofHours(1);

  /** Documents are held several times while they are parsed, so they get a part of the heap. */
  private static final int MAX_RESPONSE_BYTES =
      Math.clamp(Runtime.getRuntime().maxMemory() / 16, 16 << 20, 1 << 30);

  private static final String UNSIGNED = "UNSIGNED-PAYLOAD";
  private static final Set<Integer> TEMPORARY = Set.of(429, 500, 502, 503, 504);
  private static final Pattern REGION = Pattern.compile("<Region>([a-z0-9-]{1,64})</Region>");

  /** In XML, or in JSON as in MinIO's admin API. */
  private static final Pattern CODE = Pattern.compile("<Code>([^<]+)|\"Code\":\"([^\"]+)");

  private static final Pattern REQUESTED_CLASS = Pattern.compile("<StorageClassRequested>([^<]+)");
  private static final Pattern BLOCKED_BY = Pattern.compile("<BlockedBy>([^<]+)");

  private static final Pattern MESSAGE = Pattern.compile("<Message>([^<]+)|\"Message\":\"([^\"]+)");

  private final URI endpoint;
  private final ClientKey key;
  private final AdminConnection connection;
  private final int attempts;
  private final Duration timeout;

  /** Headers of all requests. */
  private final Headers common;

  private final Learned learned;

  /** State that the clients of one connection share, and learn from the responses. */
  private static final class Learned {
    /** Signs for the region of the store. */
    volatile Signer signer;

    final LongAdder responses = new LongAdder();

    Learned(Signer signer) {
      this.signer = signer;
    }
  }

  /** A response with a status that means success. */
  public record Response<T>(HttpHeaders headers, T body) {
    public Optional<String> header(String name) {
      return headers.firstValue(name);
    }
  }

  private sealed interface Body<T> {
    record Success<T>(T value) implements Body<T> {}

    record Failure<T>(String document) implements Body<T> {}
  }

  /** An error response. */
  public static final class RequestRefusedException extends IOException {
    private static final long serialVersionUID = 1;

    private final transient S3Client client;
    private final int status;
    private final String code;
    private final String reason;
    private final String requestedClass;
    private final String blockedBy;

    private RequestRefusedException(
        S3Client client,
        int status,
        String message,
        String code,
        String reason,
        String requestedClass,
        String blockedBy) {
      super(message);
      this.client = client;
      this.status = status;
      this.code = code;
      this.reason = reason;
      this.requestedClass = requestedClass;
      this.blockedBy = blockedBy;
    }

    /** Returns true if this client sent the request. */
    public boolean isOf(S3Client other) {
      return client == other;
    }

    public int status() {
      return status;
    }

    /** Returns the code, such as {@code NoSuchKey}; empty if there is none. */
    public String code() {
      return code;
    }

    /** Returns the storage class that the store lacks; empty after other errors. */
    public String requestedClass() {
      return requestedClass;
    }

    /** Returns the setting of a public access block that refused; empty after other errors. */
    public String blockedBy() {
      return blockedBy;
    }

    /** Returns the store's words. */
    public String reason() {
      return reason;
    }
  }

  /**
   * @param authorities as for {@link AdminConnection#open}
   */
  public S3Client(URI endpoint, ClientKey key, Optional<Path> authorities) throws IOException {
    this(endpoint, key, authorities, MAX_ATTEMPTS);
  }

  /**
   * @param authorities as for {@link AdminConnection#open}
   * @param attempts the most times that a request is sent
   */
  public S3Client(URI endpoint, ClientKey key, Optional<Path> authorities, int attempts)
      throws IOException {
    this(endpoint, key, authorities, attempts, TIMEOUT);
  }

  /**
   * @param authorities as for {@link AdminConnection#open}
   * @param attempts the most times that a request is sent
   * @param timeout as for {@link WebClient#send}
   */
  public S3Client(
      URI endpoint, ClientKey key, Optional<Path> authorities, int attempts, Duration timeout)
      throws IOException {
    this.attempts = attempts;
    this.timeout = timeout;
    this.endpoint = endpoint;
    this.key = key;
    this.connection = AdminConnection.open(endpoint, authorities, MAX_RESPONSE_BYTES);
    this.common = Headers.EMPTY;
    this.learned = new Learned(new Signer(key.accessKeyId(), key.secret(), "us-east-1"));
  }

  private S3Client(S3Client other, Headers common, Duration timeout) {
    this.attempts = other.attempts;
    this.timeout = timeout;
    this.endpoint = other.endpoint;
    this.key = other.key;
    this.connection = other.connection;
    this.common = common;
    this.learned = other.learned;
  }

  /**
   * Returns a client that acts for an account of a Ninebark, in whose buckets others have no
   * rights. Closing this client closes it too.
   */
  public S3Client actingFor(AccountId account) {
    return new S3Client(this, AccountHeader.of(account), timeout);
  }

  /** Returns a client with the same connection and region. Closing this client closes it too. */
  public S3Client withTimeout(Duration other) {
    return new S3Client(this, common, other);
  }

  /** Returns the failure of a request that ran in another thread. */
  public static IOException causeOf(ExecutionException failed) {
    return switch (failed.getCause()) {
      case IOException refused -> refused;
      case S3Exception malformed ->
          new IOException("found an unexpected document: " + malformed.getMessage(), malformed);
      default -> throw new IllegalStateException(failed.getCause());
    };
  }

  public URI endpoint() {
    return endpoint;
  }

  /** Returns the path of an object, percent-encoded. */
  public static String path(String bucket, String object) {
    return "/" + bucket + "/" + PercentCoding.encodePath(object);
  }

  /** Requests a document. */
  public XmlElement document(String target) throws IOException, InterruptedException {
    return parse(target, send("GET", target, Headers.EMPTY, BodyHandlers.ofByteArray()).body());
  }

  /**
   * Sends a document and returns the body of the response. The signature covers the document, which
   * the protocol of MinIO's admin commands requires. Some settings of S3 need its MD5.
   */
  public byte[] send(String method, String target, Headers headers, byte[] document)
      throws IOException, InterruptedException {
    return send(
            method,
            target,
            headers.and(Headers.builder().add("content-md5", md5(document)).build()),
            Sha256.hex(document),
            () -> BodyPublishers.ofByteArray(document),
            BodyHandlers.ofByteArray())
        .body();
  }

  private static String md5(byte[] document) {
    try {
      return Base64.getEncoder().encodeToString(MessageDigest.getInstance("MD5").digest(document));
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  public XmlElement parse(String target, byte[] document) throws IOException {
    try {
      return XmlReader.read(document);
    } catch (S3Exception malformed) {
      throw new IOException(endpoint.getAuthority() + target + ": the response is no XML");
    }
  }

  /** Returns the number of responses so far, errors included. */
  private long responseCount() {
    return learned.responses.sum();
  }

  /** Sends a request without a body. */
  public <T> Response<T> send(String method, String target, Headers headers, BodyHandler<T> handler)
      throws IOException, InterruptedException {
    return send(method, target, headers, BodyPublishers::noBody, handler);
  }

  /**
   * Sends a request.
   *
   * @param target path and query, percent-encoded
   * @param body creates the body for each attempt
   * @throws RequestRefusedException if the response is an error
   */
  public <T> Response<T> send(
      String method,
      String target,
      Headers headers,
      Supplier<BodyPublisher> body,
      BodyHandler<T> handler)
      throws IOException, InterruptedException {
    return send(method, target, headers, UNSIGNED, body, handler);
  }

  private <T> Response<T> send(
      String method,
      String target,
      Headers headers,
      String bodyHash,
      Supplier<BodyPublisher> body,
      BodyHandler<T> handler)
      throws IOException, InterruptedException {
    var delay = FIRST_DELAY;
    for (int attempt = 1; ; attempt++) {
      IOException failure;
      var content = body.get();
      try {
        var response = sendOnce(method, target, headers, bodyHash, content, handler);
        learned.responses.increment();
        switch (response.body()) {
          case Body.Success<T>(var value) -> {
            return new Response<>(response.headers(), value);
          }
          case Body.Failure<T>(var document) -> {
            if (attempt == 1 && signsForAnotherRegion(document)) {
              continue;
            }
            failure = refused(method, target, response.statusCode(), document);
            if (!TEMPORARY.contains(response.statusCode())) {
              throw failure;
            }
          }
        }
      } catch (RequestRefusedException permanent) {
        throw permanent;
      } catch (IOException broken) {
        failure = broken;
      } finally {
        if (content instanceof StreamedBody streamed) {
          streamed.close();
        }
      }
      if (responseCount() == 0 || attempt == attempts) {
        throw failure;
      }
      Thread.sleep(Backoff.withJitter(delay));
      delay = delay.multipliedBy(2);
    }
  }

  private <T> WebClient.Response<Body<T>> sendOnce(
      String method,
      String target,
      Headers headers,
      String bodyHash,
      BodyPublisher body,
      BodyHandler<T> handler)
      throws IOException, InterruptedException {
    BodyHandler<Body<T>> orError =
        head ->
            head.statusCode() / 100 == 2
                ? BodySubscribers.mapping(handler.apply(head), Body.Success::new)
                : BodySubscribers.mapping(
                    BodySubscribers.ofString(StandardCharsets.UTF_8), Body.Failure::new);
    return connection.send(
        at ->
            key.request(
                learned.signer,
                method,
                URI.create(at.getScheme() + "://" + at.getRawAuthority() + target),
                headers.and(common),
                bodyHash,
                body),
        timeout,
        handler instanceof WebClient.Streamed ? new WebClient.Streamed<>(orError) : orError);
  }

  /** Returns true if the store expects another region in signatures; the next one has it. */
  private boolean signsForAnotherRegion(String error) {
    var region = REGION.matcher(error);
    if (!region.find()) {
      return false;
    }
    learned.signer = new Signer(key.accessKeyId(), key.secret(), region.group(1));
    return true;
  }

  /** Replaces XML's five entities. Numeric references stay: they may be control characters. */
  private static String unescaped(String text) {
    return text.replace("&quot;", "\"")
        .replace("&apos;", "'")
        .replace("&lt;", "<")
        .replace("&gt;", ">")
        .replace("&amp;", "&");
  }

  private RequestRefusedException refused(
      String method, String target, int status, String document) {
    var code = field(CODE, document, 100);
    var message = field(MESSAGE, document, 1_000).map(S3Client::unescaped);
    return new RequestRefusedException(
        this,
        status,
        "%s responded to %s %s with status %d%s%s"
            .formatted(
                endpoint.getAuthority(),
                method,
                target,
                status,
                code.map(text -> " " + text).orElse(""),
                message.map(text -> ": " + text).orElse("")),
        code.orElse(""),
        message.or(() -> code).orElse("status " + status),
        field(REQUESTED_CLASS, document, 100).map(S3Client::unescaped).orElse(""),
        field(BLOCKED_BY, document, 100).orElse(""));
  }

  @Override
  public void close() {
    connection.close();
  }

  /** Returns the beginning of a field of an error document. */
  private static Optional<String> field(Pattern field, String document, int maxChars) {
    return Texts.matches(field, document)
        .findFirst()
        .map(found -> found.group(1) == null ? found.group(2) : found.group(1))
        .map(text -> text.substring(0, Math.min(text.length(), maxChars)));
  }
}
