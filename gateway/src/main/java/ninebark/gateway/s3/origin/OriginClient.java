package ninebark.gateway.s3.origin;

import com.google.re2j.Pattern;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import ninebark.gateway.access.sigv4.Signer;
import ninebark.gateway.http.client.AddressRule;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.ByteSource;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlReader;
import ninebark.gateway.s3.parameter.ObjectEncryption;
import ninebark.gateway.s3.parameter.ObjectMetadata;
import ninebark.gateway.s3.parameter.ObjectTags;
import ninebark.metadata.ETag;
import ninebark.metadata.Header;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Tag;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.StripeReader;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.text.Texts;
import ninebark.storagenode.trust.AuthorityTrust;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads a bucket of another store. Its requests are limited in number and time, so that a slow
 * store delays only the requests that need it. Threads: safe.
 */
final class OriginClient {
  private static final Logger LOG = LoggerFactory.getLogger(OriginClient.class);
  private static final int CONNECT_MILLIS = 2_000;

  private static final int MAX_REQUESTS = 64;

  /** The longest time that a request waits until others have ended. */
  private static final int ADMISSION_MILLIS = 2_000;

  /** Time after a failed connection in which requests fail at once. */
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final int PIECE_BYTES = 128 << 10;
  private static final int MAX_ERROR_BYTES = 4 << 10;
  private static final int MAX_DOCUMENT_BYTES = 8 << 20;
  private static final int MAX_QUERY_PARAMETERS = 20;
  private static final int MAX_METADATA_BYTES = 64 << 10;
  private static final Pattern CODE = Pattern.compile("<Code>([A-Za-z]+)</Code>");
  private static final Pattern REGION = Pattern.compile("<Region>([a-z0-9-]+)</Region>");

  private final Origin origin;
  private final String secret;
  private final Duration timeout;
  private final Optional<SSLSocketFactory> tls;
  private final Semaphore free = new Semaphore(MAX_REQUESTS);
  private volatile Signer signer;
  private volatile long failedNanos = System.nanoTime() - PAUSE_NANOS;
  private volatile long warnedNanos = System.nanoTime() - WARNING_INTERVAL_NANOS;

  /**
   * @param secret the secret access key
   * @param timeout the longest time until a response begins or continues
   * @throws IOException if the certificates of the origin's authorities cannot be used
   */
  OriginClient(Origin origin, String secret, Duration timeout) throws IOException {
    this.timeout = timeout;
    this.origin = origin;
    this.secret = secret;
    this.signer = new Signer(origin.accessKeyId(), secret, "us-east-1");
    this.tls =
        origin.authorities().isEmpty()
            ? Optional.empty()
            : Optional.of(socketFactory(origin.authorities()));
  }

  private static SSLSocketFactory socketFactory(String authorities) throws IOException {
    var trust =
        AuthorityTrust.parse(
            "authorities of the old store", authorities.getBytes(StandardCharsets.US_ASCII));
    try {
      var context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[] {trust}, null);
      return context.getSocketFactory();
    } catch (GeneralSecurityException unsupported) {
      throw new IOException("this JDK cannot use TLS", unsupported);
    }
  }

  /**
   * Attributes of an object in the origin.
   *
   * @param md5 of its bytes, in hexadecimal; empty if the ETag is something else
   */
  record Found(
      ETag etag,
      Optional<String> md5,
      long length,
      Instant lastModified,
      List<Header> headers,
      List<Tag> tags) {
    /** Adds the fraction to the time, if it is the same second. */
    private Found withExactTime(Instant listed) {
      return listed.truncatedTo(ChronoUnit.SECONDS).equals(lastModified)
          ? new Found(etag, md5, length, listed, headers, tags)
          : this;
    }
  }

  /** An object in the origin whose body is being received. */
  record Opened(Found attributes, ByteSource body, Response response) implements AutoCloseable {
    @Override
    public void close() {
      response.close();
    }
  }

  /** Returns an object's attributes; empty if the origin does not have it. */
  Optional<Found> find(ObjectKey key) throws IOException {
    if (mayBeAlias(key) && listed(key).isEmpty()) {
      return Optional.empty();
    }
    try (var response = send("HEAD", path(key), Headers.EMPTY)) {
      if (response.status() == 200) {
        return Optional.of(attributes(key, response));
      }
    }
    // The response to HEAD has no body with the reason: the bucket could be missing, too.
    var opened = open(key);
    opened.ifPresent(Opened::close);
    return opened.map(Opened::attributes);
  }

  /** Starts to read an object; empty if the origin does not have it. */
  private Optional<Opened> open(ObjectKey key) throws IOException {
    var response = send("GET", path(key), Headers.EMPTY);
    try {
      if (response.status() == 200) {
        var attributes = attributes(key, response);
        return Optional.of(new Opened(attributes, response::next, response));
      }
      if (isMissing(response)) {
        response.close();
        return Optional.empty();
      }
      throw unavailable(response.failure());
    } catch (IOException | RuntimeException failure) {
      response.close();
      throw failure;
    }
  }

  /**
   * Starts to read an object that will be copied; empty if the origin does not have it. The copy
   * keeps the fraction of its time, which only listings contain.
   */
  Optional<Opened> openToCopy(ObjectKey key) throws IOException {
    var entry = listed(key);
    if (mayBeAlias(key) && entry.isEmpty()) {
      return Optional.empty();
    }
    var listed = entry.flatMap(found -> HttpDates.parseXml(found.required("LastModified")));
    return open(key)
        .map(opened ->
            new Opened(
                listed.map(opened.attributes()::withExactTime).orElse(opened.attributes()),
                opened.body(),
                opened.response()));
  }

  /**
   * Returns true if path normalization at the origin, or at a proxy in front of it, may turn this
   * key into another key. MinIO, for example, answers a request for {@code /secret} with the object
   * {@code secret}, which would bypass a policy on that name. So such a key counts as existing only
   * if the origin lists it.
   */
  private static boolean mayBeAlias(ObjectKey key) {
    var path = "/" + key.value();
    return path.contains("\\")
        || path.contains("//")
        || (path + "/").contains("/./")
        || (path + "/").contains("/../");
  }

  /** Returns the entry of the origin's listing that has exactly this key. */
  private Optional<XmlElement> listed(ObjectKey key) throws IOException {
    // Asked for only one key, MinIO looks the prefix up as an object, and so confirms an alias.
    var target =
        "/%s?list-type=2&encoding-type=url&max-keys=%d&prefix=%s"
            .formatted(origin.bucket(), mayBeAlias(key) ? 2 : 1, PercentCoding.encode(key.value()));
    // The first key with this prefix is the key itself, if it exists.
    return document(target).all("Contents").stream()
        .findFirst()
        .filter(first ->
            PercentCoding.decodeQuery(first.required("Key")).equals(Optional.of(key.value())));
  }

  /**
   * Reads a range of an object.
   *
   * @param etag as found before; fails if the object has changed
   */
  StripeReader read(ObjectKey key, ETag etag, long offset, long length) throws IOException {
    var headers = Headers.builder().add("if-match", etag.quoted()).build();
    var response = send("GET", path(key), headers.and(range(offset, length)));
    if (response.status() != 206) {
      try (response) {
        throw unavailable(response.failure());
      }
    }
    return new StripeReader() {
      @Override
      public Optional<Piece> next() throws IOException {
        var bytes = response.next();
        return bytes.hasRemaining() ? Optional.of(piece(bytes)) : Optional.empty();
      }

      @Override
      public void close() {
        response.close();
      }
    };
  }

  private static StripeReader.Piece piece(ByteBuffer bytes) {
    return new StripeReader.Piece() {
      @Override
      public ByteBuffer bytes() {
        return bytes;
      }

      @Override
      public void close() {}
    };
  }

  /** Returns a page of 1,000 entries of ListObjectsV2, with percent-encoded names. */
  XmlElement list(String prefix, String delimiter, String after) throws IOException {
    var target =
        "/%s?list-type=2&encoding-type=url&max-keys=1000&prefix=%s%s%s"
            .formatted(
                origin.bucket(),
                PercentCoding.encode(prefix),
                delimiter.isEmpty() ? "" : "&delimiter=" + PercentCoding.encode(delimiter),
                after.isEmpty() ? "" : "&start-after=" + PercentCoding.encode(after));
    return document(target);
  }

  private XmlElement document(String target) throws IOException {
    try (var response = send("GET", target, Headers.EMPTY)) {
      if (response.status() != 200) {
        throw unavailable(response.failure());
      }
      return XmlReader.read(beginning(response.body(), MAX_DOCUMENT_BYTES));
    }
  }

  /** Reads a document up to a limit. The timeout holds for all of it, so it cannot trickle. */
  private byte[] beginning(InputStream document, int maxBytes) throws IOException {
    long began = System.nanoTime();
    var bytes = new ByteArrayOutputStream();
    var piece = new byte[MAX_ERROR_BYTES];
    while (bytes.size() < maxBytes) {
      int count = document.read(piece, 0, Math.min(piece.length, maxBytes - bytes.size()));
      if (count < 0) {
        break;
      }
      if (System.nanoTime() - began > timeout.toNanos()) {
        throw unavailable("a document did not end in time");
      }
      bytes.write(piece, 0, count);
    }
    return bytes.toByteArray();
  }

  private String path(ObjectKey key) {
    return "/" + origin.bucket() + "/" + PercentCoding.encodePath(key.value());
  }

  private static Headers range(long offset, long length) {
    return Headers.builder()
        .add("range", "bytes=%d-%d".formatted(offset, offset + length - 1))
        .build();
  }

  private static boolean isMissing(Response response) throws IOException {
    return response.status() == 404 && response.error().contains("<Code>NoSuchKey</Code>");
  }

  private Found attributes(ObjectKey key, Response response) throws IOException {
    var headers = response.headers();
    boolean hasTags = !headers.first("x-amz-tagging-count").orElse("0").equals("0");
    var etag = required(headers, "etag").replace("\"", "");
    boolean isMd5 =
        Texts.isHex(etag, 32)
            && !headers.first(ObjectEncryption.ALGORITHM).orElse("").startsWith("aws:kms");
    return new Found(
        new ETag(etag),
        Optional.of(etag).filter(_ -> isMd5),
        Long.parseLong(required(headers, "content-length")),
        HttpDates.parse(required(headers, "last-modified"))
            .orElseThrow(() -> unavailable("found an invalid time in a response")),
        ObjectMetadata.ofResponse(headers, MAX_METADATA_BYTES),
        hasTags ? ObjectTags.ofDocument(document(path(key) + "?tagging=")) : List.of());
  }

  private String required(Headers headers, String name) {
    return headers
        .first(name)
        .orElseThrow(() -> unavailable("found a response without the header " + name));
  }

  /** A response of which the body is read. Threads: one. */
  final class Response implements AutoCloseable {
    private final HttpURLConnection connection;
    private final int status;
    private final Headers headers;
    private Optional<String> error = Optional.empty();
    private long left;
    private boolean isAtEnd;
    private boolean isClosed;

    private Response(HttpURLConnection connection) throws IOException {
      this.connection = connection;
      try {
        connection.connect();
      } catch (IOException unreachable) {
        failedNanos = System.nanoTime();
        throw unreachable;
      }
      this.status = connection.getResponseCode();
      this.left = connection.getContentLengthLong();
      var all = Headers.builder();
      connection
          .getHeaderFields()
          .forEach((name, values) -> {
            // The status line has no name.
            if (name != null) {
              values.forEach(value -> all.add(Texts.lowerCase(name), value));
            }
          });
      this.headers = all.build();
    }

    int status() {
      return status;
    }

    Headers headers() {
      return headers;
    }

    InputStream body() throws IOException {
      return connection.getInputStream();
    }

    /** Returns the beginning of an error's document. */
    String error() throws IOException {
      if (error.isEmpty()) {
        var stream = Optional.ofNullable(connection.getErrorStream());
        var bytes = stream.isPresent() ? beginning(stream.get(), MAX_ERROR_BYTES) : new byte[0];
        isAtEnd = bytes.length < MAX_ERROR_BYTES;
        error = Optional.of(new String(bytes, StandardCharsets.UTF_8));
      }
      return error.get();
    }

    String failure() throws IOException {
      var code = CODE.matcher(error());
      return "it responded with status " + status + (code.find() ? " " + code.group(1) : "");
    }

    /** Returns the next bytes; none at the end. */
    ByteBuffer next() throws IOException {
      try {
        if (left < 0) {
          throw new IOException("the response has no content-length");
        }
        var bytes = body().readNBytes((int) Math.min(left, PIECE_BYTES));
        left -= bytes.length;
        isAtEnd = left == 0;
        if (bytes.length == 0 && left > 0) {
          throw new EOFException("the response ended before its last " + left + " bytes");
        }
        return ByteBuffer.wrap(bytes);
      } catch (IOException broken) {
        throw unavailable(Failures.describe(broken));
      }
    }

    @Override
    public void close() {
      if (isClosed) {
        return;
      }
      isClosed = true;
      // A connection is only used again after its response was read to the end.
      if (!isAtEnd && !connection.getRequestMethod().equals("HEAD")) {
        connection.disconnect();
      }
      free.release();
    }
  }

  /**
   * Sends a request without a body.
   *
   * @param target path and query, percent-encoded
   * @throws S3Exception {@code ServiceUnavailable} if there is no response
   */
  private Response send(String method, String target, Headers headers) throws IOException {
    if (System.nanoTime() - failedNanos < PAUSE_NANOS) {
      throw unavailable();
    }
    admit();
    boolean isOpen = false;
    try {
      var response = new Response(connect(method, target, headers));
      if (response.status() == 400 && !method.equals("HEAD")) {
        var region = REGION.matcher(response.error());
        if (region.find()) {
          signer = new Signer(origin.accessKeyId(), secret, region.group(1));
          response = new Response(connect(method, target, headers));
        }
      }
      isOpen = true;
      return response;
    } catch (IOException noResponse) {
      throw unavailable(Failures.describe(noResponse));
    } finally {
      if (!isOpen) {
        free.release();
      }
    }
  }

  private void admit() throws IOException {
    try {
      if (!free.tryAcquire(ADMISSION_MILLIS, TimeUnit.MILLISECONDS)) {
        // Clients can ask for more at once than the old store is allowed to get.
        throw S3Error.UNFINISHED.because(
            unavailable("%d requests have not ended".formatted(MAX_REQUESTS)).message());
      }
    } catch (InterruptedException stopping) {
      throw Interruptibly.failure("the server is stopping");
    }
  }

  private HttpURLConnection connect(String method, String target, Headers headers)
      throws IOException {
    var uri = URI.create(origin.endpoint() + target);
    int defaultPort = uri.getScheme().equals("https") ? 443 : 80;
    boolean hasPort = uri.getPort() >= 0 && uri.getPort() != defaultPort;
    var host = hasPort ? uri.getHost() + ":" + uri.getPort() : uri.getHost();
    var query = Optional.ofNullable(uri.getRawQuery()).orElse("");
    var signed =
        signer
            .sign(
                method,
                uri.getRawPath(),
                QueryParameters.parse(query, MAX_QUERY_PARAMETERS).orElseThrow(),
                Headers.builder().add("host", host).build().and(headers),
                "UNSIGNED-PAYLOAD",
                Instant.now())
            .headers();
    AddressRule.DECLARED.check(uri.getHost());
    var connection = (HttpURLConnection) uri.toURL().openConnection();
    if (connection instanceof HttpsURLConnection secure) {
      tls.ifPresent(secure::setSSLSocketFactory);
    }
    connection.setRequestMethod(method);
    connection.setConnectTimeout(CONNECT_MILLIS);
    connection.setReadTimeout((int) timeout.toMillis());
    connection.setInstanceFollowRedirects(false);
    connection.setUseCaches(false);
    for (int at = 0; at < signed.count(); at++) {
      connection.setRequestProperty(signed.name(at), signed.value(at));
    }
    return connection;
  }

  private S3Exception unavailable(String reason) {
    if (System.nanoTime() - warnedNanos > WARNING_INTERVAL_NANOS) {
      warnedNanos = System.nanoTime();
      LOG.warn("{}: cannot read from the old store: {}", origin.address(), reason);
    }
    return unavailable();
  }

  /** Returns the error for clients, which must not learn the address. */
  private static S3Exception unavailable() {
    return S3Error.SERVICE_UNAVAILABLE.because(
        "The object is not here yet, and the old store does not respond as expected."
            + " Please try again.");
  }
}
