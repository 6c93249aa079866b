package ninebark.gateway.conformance;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.Optional;
import ninebark.erasure.checksum.Sha256;
import ninebark.gateway.TestStore;
import ninebark.gateway.access.sigv4.Signer;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.http.message.Target;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlReader;

/**
 * An HTTP client that sends requests as written, anonymous or signed with version 4, for what SDKs
 * cannot send. It opens a connection for each request. Threads: safe.
 */
public final class SignedHttp {
  private static final int TIMEOUT_MILLIS = 20_000;

  private final int port;
  private final Optional<Signer> signer;

  private SignedHttp(int port, Optional<Signer> signer) {
    this.port = port;
    this.signer = signer;
  }

  /** Returns a client with the root account's key. */
  public static SignedHttp root(TestStore store) {
    return as(store, TestStore.ACCESS_KEY, TestStore.SECRET_KEY);
  }

  /** Returns a client with another account's key. */
  public static SignedHttp other(TestStore store) {
    return as(store, TestStore.OTHER_ACCESS_KEY, TestStore.OTHER_SECRET_KEY);
  }

  public static SignedHttp as(TestStore store, String accessKey, String secret) {
    return as(store, accessKey, secret, "us-east-1");
  }

  public static SignedHttp as(TestStore store, String accessKey, String secret, String region) {
    return new SignedHttp(store.port(), Optional.of(new Signer(accessKey, secret, region)));
  }

  /** Returns a client of another service, such as {@code organizations}. */
  public static SignedHttp of(TestStore store, String service, String accessKey, String secret) {
    return new SignedHttp(
        store.port(), Optional.of(new Signer(accessKey, secret, "us-east-1", service)));
  }

  /** Returns a client of the admin listener. */
  static SignedHttp admin(int port, String accessKey, String secret) {
    return new SignedHttp(
        port, Optional.of(new Signer(accessKey, secret, "us-east-1", "ninebark")));
  }

  public static SignedHttp anonymous(TestStore store) {
    return new SignedHttp(store.port(), Optional.empty());
  }

  /** Returns an anonymous client of the website listener. */
  public static SignedHttp visitor(TestStore store) {
    return new SignedHttp(store.websiteAddress().orElseThrow().getPort(), Optional.empty());
  }

  /** A response. */
  @SuppressWarnings("ArrayRecordComponent")
  public record Response(int status, Headers headers, byte[] bytes) {
    public String text() {
      return new String(bytes, StandardCharsets.UTF_8);
    }

    public XmlElement xml() {
      return XmlReader.read(bytes);
    }

    /** Returns the code of an error document; empty if there is no body. */
    public String code() {
      return bytes.length == 0 ? "" : xml().expect("Error").required("Code");
    }

    /** Returns the text of a child of the document's root; empty if it is missing. */
    public String element(String name) {
      return xml().optional(name).orElse("");
    }

    /** Returns the value of a header; empty if it is missing. */
    public String header(String name) {
      return headers.first(name).orElse("");
    }

    /**
     * Returns a summary like {@code 404 NoSuchKey}; only the status if there is no error document.
     */
    public String outcome() {
      return status < 300 || bytes.length == 0 ? Integer.toString(status) : status + " " + code();
    }
  }

  public Response get(String target, String... headers) {
    return send("GET", target, new byte[0], headers);
  }

  public Response head(String target, String... headers) {
    return send("HEAD", target, new byte[0], headers);
  }

  public Response delete(String target, String... headers) {
    return send("DELETE", target, new byte[0], headers);
  }

  public Response put(String target, String body, String... headers) {
    return send("PUT", target, body.getBytes(StandardCharsets.UTF_8), headers);
  }

  public Response post(String target, String body, String... headers) {
    return send("POST", target, body.getBytes(StandardCharsets.UTF_8), headers);
  }

  /**
   * Sends a request.
   *
   * @param target the encoded path and query
   * @param headers lines like {@code x-amz-acl: private}; {@code host} is added if it is missing
   */
  public Response send(String method, String target, byte[] body, String... headers) {
    try (var socket = TestStore.connect(port)) {
      socket.setSoTimeout(TIMEOUT_MILLIS);
      var out = socket.getOutputStream();
      out.write(head(method, target, body, headers).getBytes(StandardCharsets.ISO_8859_1));
      out.write(body);
      out.flush();
      return read(socket.getInputStream(), method.equals("HEAD"));
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /** Returns the same client for another gateway. */
  public SignedHttp at(int otherPort) {
    return new SignedHttp(otherPort, signer);
  }

  /** Sends the bytes of a request, with one char for each. */
  static Response sendAsIs(TestStore store, String request) {
    try (var socket = TestStore.connect(store.port())) {
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
      return read(socket.getInputStream(), false);
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /** Sends a PUT, and runs something when the gateway has asked for its body. */
  public Response putSlowly(String target, String body, String header, Runnable meanwhile)
      throws IOException {
    return sendSlowly("PUT", target, body.getBytes(StandardCharsets.UTF_8), 0, meanwhile, header);
  }

  /**
   * Sends a request, and runs something after the gateway has asked for its body and got the first
   * bytes.
   */
  public Response sendSlowly(
      String method,
      String target,
      byte[] bytes,
      int firstBytes,
      Runnable meanwhile,
      String... headers)
      throws IOException {
    var lines = Arrays.copyOf(headers, headers.length + 1);
    lines[headers.length] = "expect: 100-continue";
    try (var socket = TestStore.connect(port)) {
      socket.setSoTimeout(TIMEOUT_MILLIS);
      var head = head(method, target, bytes, lines);
      socket.getOutputStream().write(head.getBytes(StandardCharsets.ISO_8859_1));
      socket.getInputStream().skipNBytes("HTTP/1.1 100 Continue\r\n\r\n".length());
      socket.getOutputStream().write(bytes, 0, firstBytes);
      meanwhile.run();
      socket.getOutputStream().write(bytes, firstBytes, bytes.length - firstBytes);
      return read(socket.getInputStream(), false);
    }
  }

  private String head(String method, String target, byte[] body, String... lines) {
    var given = Headers.builder();
    boolean host = false;
    for (var line : lines) {
      int colon = line.indexOf(':');
      host |= line.regionMatches(true, 0, "host:", 0, 5);
      given.add(line.substring(0, colon), line.substring(colon + 1).strip());
    }
    if (!host) {
      given.add("host", "localhost");
    }
    var headers = given.build();
    if (signer.isPresent()) {
      var parsed = Target.parse(target).orElseThrow();
      headers =
          signer
              .get()
              .sign(
                  method,
                  parsed.path(),
                  QueryParameters.parse(parsed.query(), 1000).orElseThrow(),
                  headers,
                  headers.first("x-amz-content-sha256").orElse(Sha256.hex(body)),
                  Instant.now())
              .headers();
    }
    var text = new StringBuilder(method + " " + target + " HTTP/1.1\r\n");
    for (int i = 0; i < headers.count(); i++) {
      text.append(headers.name(i)).append(": ").append(headers.value(i)).append("\r\n");
    }
    if (!headers.has("content-length") && !headers.has("transfer-encoding")) {
      text.append("content-length: ").append(body.length).append("\r\n");
    }
    return text + "connection: close\r\n\r\n";
  }

  private static Response read(InputStream in, boolean bodiless) throws IOException {
    var status = line(in);
    while (status.startsWith("HTTP/1.1 100")) {
      while (!line(in).isEmpty()) {
        // skips the heads of interim responses
      }
      status = line(in);
    }
    var headers = Headers.builder();
    for (var line = line(in); !line.isEmpty(); line = line(in)) {
      int colon = line.indexOf(':');
      headers.add(line.substring(0, colon), line.substring(colon + 1).strip());
    }
    var built = headers.build();
    return new Response(
        Integer.parseInt(status.substring(9, 12)), built, bodiless ? new byte[0] : body(in, built));
  }

  private static byte[] body(InputStream in, Headers headers) throws IOException {
    if (!headers.first("transfer-encoding").orElse("").equals("chunked")) {
      int length = Integer.parseInt(headers.first("content-length").orElse("0"));
      var bytes = in.readNBytes(length);
      if (bytes.length < length) {
        throw new IOException("the body ends after " + bytes.length + " of " + length + " bytes");
      }
      return bytes;
    }
    var bytes = new ByteArrayOutputStream();
    while (true) {
      int length = Integer.parseInt(line(in), 16);
      bytes.writeBytes(in.readNBytes(length));
      line(in);
      if (length == 0) {
        return bytes.toByteArray();
      }
    }
  }

  private static String line(InputStream in) throws IOException {
    var line = new ByteArrayOutputStream();
    int b;
    while ((b = in.read()) >= 0 && b != '\n') {
      if (b != '\r') {
        line.write(b);
      }
    }
    if (b < 0) {
      throw new IOException("the connection was closed after '" + line + "'");
    }
    return line.toString(StandardCharsets.ISO_8859_1);
  }
}
