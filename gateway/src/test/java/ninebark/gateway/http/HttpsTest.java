package ninebark.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import ninebark.gateway.http.message.Headers;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** HTTPS listeners: certificates, protocol versions, large responses, plain requests. */
@Tag("gate")
class HttpsTest {
  private static final byte[] BODY = new byte[3_000_000];

  /** Time for which a slow client or server pauses, again and again. */
  private static final Duration PAUSE = Duration.ofNanos(500_000);

  /** No test here is about timeouts, so none may expire on a busy machine. */
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  static {
    new Random(1).nextBytes(BODY);
  }

  @TempDir static Path made;
  private static ServerCertificates.PemFiles first;
  private static ServerCertificates.PemFiles second;

  @TempDir Path folder;
  private ServerCertificates.PemFiles files;
  private ServerCertificates certificates;
  private HttpServer server;

  @BeforeAll
  static void create() throws Exception {
    first = TestCertificate.create(made, "store.example");
    second = TestCertificate.create(made, "other.example");
  }

  @BeforeEach
  void start() throws Exception {
    // Tests change the first one.
    files = new ServerCertificates.PemFiles(copy(first.certificate()), copy(first.key()));
    certificates = ServerCertificates.open(List.of(files, second));
    startServer(HttpConfig.DEFAULT.maxConnections());
  }

  private void startServer(int maxConnections) throws IOException {
    var timeouts = new HttpConfig.Internal(TIMEOUT, TIMEOUT, TIMEOUT);
    server =
        HttpServer.start(
            "test",
            InetSocketAddress.createUnresolved("127.0.0.1", 0),
            new HttpConfig(maxConnections, TIMEOUT, TIMEOUT, List.of(), timeouts),
            new ClientMemory(16 << 20),
            Optional.of(certificates),
            new HttpService() {
              @Override
              public void serve(Exchange exchange) {
                if (exchange.method().equals("PUT")) {
                  receive(exchange);
                } else {
                  respond(exchange);
                }
              }

              @Override
              public FullResponse reject(Rejection rejection, String message) {
                return new FullResponse(new ResponseHead(503, Headers.EMPTY), new byte[0]);
              }
            });
  }

  private Path copy(Path file) throws IOException {
    return Files.copy(
        file, folder.resolve(file.getFileName()), java.nio.file.StandardCopyOption.COPY_ATTRIBUTES);
  }

  /** Reads an upload more slowly than it arrives, and responds 200 if it is complete. */
  private static void receive(Exchange exchange) {
    var received = ByteBuffer.allocate(BODY.length);
    try {
      for (var piece = exchange.body().next();
          piece.hasRemaining();
          piece = exchange.body().next()) {
        received.put(piece);
        Pace.pause(PAUSE);
      }
      int status = Arrays.equals(received.array(), BODY) ? 200 : 400;
      exchange.respond(new ResponseHead(status, Headers.EMPTY), new byte[0]);
    } catch (IOException failed) {
      exchange.abort();
    }
  }

  private static void respond(Exchange exchange) {
    try {
      var writer =
          exchange.stream(new ResponseHead(200, Headers.EMPTY), OptionalLong.of(BODY.length));
      for (int at = 0; at < BODY.length; ) {
        int length = Math.min(512 * 1024, BODY.length - at);
        int withdrawn =
            writer.writeZeroCopy(
                ByteBuffer.wrap(BODY, at, length).slice(), () -> true, () -> {}, () -> {});
        at += length - withdrawn;
      }
      writer.finish();
    } catch (IOException gone) {
      exchange.abort();
    }
  }

  @AfterEach
  void stop() {
    server.close(Duration.ofMillis(100));
  }

  private SSLSocket connect(String host, String... protocols) throws Exception {
    var context = SSLContext.getInstance("TLS");
    context.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
    var socket = (SSLSocket) context.getSocketFactory().createSocket();
    socket.setSoTimeout((int) TIMEOUT.toMillis());
    socket.connect(server.address());
    var parameters = socket.getSSLParameters();
    parameters.setServerNames(List.of(new SNIHostName(host)));
    socket.setSSLParameters(parameters);
    if (protocols.length > 0) {
      socket.setEnabledProtocols(protocols);
    }
    return socket;
  }

  private static void sendGet(Socket socket) throws IOException {
    socket.getOutputStream().write(ascii("GET / HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n"));
  }

  private static byte[] get(Socket socket) throws IOException {
    sendGet(socket);
    return socket.getInputStream().readAllBytes();
  }

  private static String subject(SSLSocket socket) throws IOException {
    return ((X509Certificate) socket.getSession().getPeerCertificates()[0])
        .getSubjectX500Principal()
        .getName();
  }

  @Test
  void a_large_response_arrives_unchanged() throws Exception {
    for (var protocol : List.of("TLSv1.2", "TLSv1.3")) {
      try (var socket = connect("store.example", protocol)) {
        var response = get(socket);
        assertThat(response.length).isGreaterThan(BODY.length);
        assertThat(Arrays.copyOfRange(response, response.length - BODY.length, response.length))
            .isEqualTo(BODY);
      }
    }
  }

  @Test
  void a_client_that_reads_slowly_gets_the_whole_response() throws Exception {
    try (var socket = connect("store.example")) {
      var response = new ByteArrayOutputStream();
      sendGet(socket);
      var piece = new byte[50_000];
      for (int count = 0; count >= 0; count = socket.getInputStream().read(piece)) {
        response.write(piece, 0, count);
        Pace.pause(PAUSE);
      }
      var bytes = response.toByteArray();
      assertThat(Arrays.copyOfRange(bytes, bytes.length - BODY.length, bytes.length))
          .isEqualTo(BODY);
    }
  }

  @Test
  void an_upload_in_chunks_arrives_however_its_speed_changes() throws Exception {
    var random = new Random(2);
    for (int upload = 0; upload < 5; upload++) {
      try (var socket = connect("store.example")) {
        var out = socket.getOutputStream();
        out.write(ascii("PUT / HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n"));
        for (int at = 0; at < BODY.length; ) {
          int length = Math.min(1 + random.nextInt(100_000), BODY.length - at);
          out.write(ascii(Integer.toHexString(length) + "\r\n"));
          out.write(BODY, at, length);
          out.write(ascii("\r\n"));
          at += length;
          if (random.nextInt(4) == 0) {
            Pace.pause(PAUSE);
          }
        }
        out.write(ascii("0\r\n\r\n"));
        assertThat(new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII))
            .isEqualTo("HTTP/1.1 200");
      }
    }
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  @Test
  void the_host_name_chooses_the_certificate() throws Exception {
    for (var host : List.of("store.example", "other.example")) {
      try (var socket = connect(host)) {
        assertThat(subject(socket)).isEqualTo("CN=" + host);
      }
    }
    try (var socket = connect("unknown.example")) {
      assertThat(subject(socket)).isEqualTo("CN=store.example");
    }
  }

  @Test
  void old_protocol_versions_are_refused() throws Exception {
    // The JDK disables TLS 1.1 for its own clients, so the client hello is sent by hand.
    try (var socket = new Socket()) {
      socket.connect(server.address());
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      socket.getOutputStream().write(clientHelloOfTls11());
      var alert = socket.getInputStream().readNBytes(7);
      assertThat(alert[0]).as("alert record").isEqualTo((byte) 21);
      assertThat(alert[6]).as("protocol_version").isEqualTo((byte) 70);
    }
  }

  /** Returns a client hello that offers TLS 1.1 (RFC 4346, 7.4.1.2) and one common cipher suite. */
  private static byte[] clientHelloOfTls11() {
    var hello = ByteBuffer.allocate(5 + 4 + 41);
    hello.put(new byte[] {22, 3, 1}).putShort((short) 45);
    hello.put(new byte[] {1, 0, 0, 41, 3, 2}).put(new byte[32]).put((byte) 0);
    hello.putShort((short) 2).putShort((short) 0xC009).put(new byte[] {1, 0});
    return hello.array();
  }

  @Test
  void a_connection_above_the_limit_gets_its_error_inside_tls() throws Exception {
    stop();
    startServer(1);
    try (var busy = connect("store.example")) {
      var head = "PUT / HTTP/1.1\r\nHost: h\r\nContent-Length: 1\r\nExpect: 100-continue\r\n\r\n";
      busy.getOutputStream().write(ascii(head));
      assertThat(busy.getInputStream().readNBytes(12)).isEqualTo(ascii("HTTP/1.1 100"));

      try (var surplus = connect("store.example")) {
        assertThat(get(surplus)).startsWith(ascii("HTTP/1.1 503"));
      }
    }
  }

  @Test
  void a_plain_request_is_redirected_to_https() throws Exception {
    try (var socket = new Socket()) {
      socket.connect(server.address());
      assertThat(new String(get(socket), StandardCharsets.US_ASCII))
          .startsWith("HTTP/1.1 308")
          .contains("Location: https://h/\r\n");
    }
  }

  /** A reset would make the client fail before it has read the response. */
  @Test
  void the_body_of_a_plain_request_may_arrive_after_the_response() throws Exception {
    for (var host : List.of("Host: h\r\n", "")) {
      try (var socket = new Socket()) {
        socket.setSendBufferSize(4096);
        socket.connect(server.address());
        var head = "PUT / HTTP/1.1\r\n" + host + "Content-Length: 500000\r\n\r\n";
        socket.getOutputStream().write(head.getBytes(StandardCharsets.US_ASCII));
        var response = socket.getInputStream().readAllBytes();

        socket.getOutputStream().write(new byte[500_000]);
        assertThat(response).asString(StandardCharsets.US_ASCII).endsWith("Use https://.");
      }
    }
  }

  @Test
  void a_plain_request_without_a_valid_host_is_refused() throws Exception {
    for (var host : List.of("", "Host: a b\r\n", "Host: h/\r\n")) {
      try (var socket = new Socket()) {
        socket.connect(server.address());
        var request = "GET / HTTP/1.1\r\n" + host + "\r\n";
        socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
        assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII))
            .startsWith("HTTP/1.1 400")
            .contains("https://");
      }
    }
  }

  @Test
  void a_renewed_certificate_is_used_without_a_restart() throws Exception {
    var renewed = Files.createDirectory(folder.resolve("renewed"));
    var other = TestCertificate.create(renewed, "new.example");
    Files.copy(
        other.certificate(),
        files.certificate(),
        java.nio.file.StandardCopyOption.REPLACE_EXISTING);
    Files.copy(other.key(), files.key(), java.nio.file.StandardCopyOption.REPLACE_EXISTING);
    Files.setLastModifiedTime(files.key(), FileTime.from(Instant.now().plusSeconds(60)));
    Waiting.awaitAsserted(
        Waiting.TIMEOUT,
        () -> {
          try (var socket = connect("unknown.example")) {
            assertThat(subject(socket)).isEqualTo("CN=new.example");
          }
        });
  }

  @Test
  void a_private_key_that_everyone_can_read_is_used_because_platforms_mount_secrets_so()
      throws Exception {
    Files.setPosixFilePermissions(files.key(), PosixFilePermissions.fromString("rw-r--r--"));
    assertThat(ServerCertificates.open(List.of(files)).validUntil()).isAfter(Instant.now());
  }

  @Test
  void a_key_of_another_certificate_is_refused() throws Exception {
    var other = TestCertificate.create(folder, "third.example");
    assertThatThrownBy(() ->
            ServerCertificates.open(
                List.of(new ServerCertificates.PemFiles(files.certificate(), other.key()))))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("third.example.key");
  }

  @Test
  void an_unfinished_handshake_does_not_keep_its_connection() throws Exception {
    try (var socket = new Socket()) {
      socket.connect(server.address());
      socket.setSoTimeout(30_000);
      socket.getOutputStream().write(new byte[] {22, 3, 1, 2, 0, 1});
      assertThat(socket.getInputStream().read()).as("closed").isLessThanOrEqualTo(21);
    } catch (SSLException | java.net.SocketException reset) {
      // A reset closes it as well.
    }
  }
}
