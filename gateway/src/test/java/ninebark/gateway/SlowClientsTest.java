package ninebark.gateway;

import static ninebark.storagenode.fixture.Waiting.await;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import ninebark.erasure.checksum.Sha256;
import ninebark.gateway.access.sigv4.Signer;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.protocol.digest.JdkDigests;
import ninebark.storagenode.fixture.Changed;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/** Tests that many, slow or large clients take memory only from themselves. */
@Tag("gate")
@Timeout(120)
class SlowClientsTest {
  /** Client memory; a quarter of it is for unauthenticated clients. */
  private static final long CLIENT_BYTES = 8 << 20;

  private static final int EVICTED = 0;

  private final List<Socket> sockets = new ArrayList<>();
  private TestStore store;
  private S3Client other;

  @BeforeEach
  void start() {
    store = TestStore.start(usual -> Changed.with(usual, "clientMemoryBytes", CLIENT_BYTES));
    other = store.sdk(TestStore.OTHER_ACCESS_KEY, TestStore.OTHER_SECRET_KEY);
    other.createBucket(r -> r.bucket("other"));
  }

  @AfterEach
  void stop() throws IOException {
    leave();
    other.close();
    store.close();
  }

  private void leave() throws IOException {
    for (var socket : sockets) {
      socket.close();
    }
    sockets.clear();
  }

  /** Connects from a separate loopback address, as another machine would. */
  private Socket connect(int machine) throws IOException {
    var socket = new Socket();
    sockets.add(socket);
    // A small receive window keeps the unread response in the server.
    socket.setReceiveBufferSize(4096);
    socket.bind(
        new InetSocketAddress("127.0." + (1 + machine / 250) + "." + (1 + machine % 250), 0));
    socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), store.port()));
    socket.setSoTimeout(60_000);
    return socket;
  }

  private static void send(Socket socket, String text) throws IOException {
    try {
      socket.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
    } catch (IOException closed) {
      // The server evicts this client, possibly while it still sends.
    }
  }

  private double clientBytes() {
    return store.registry.get("ninebark.s3.clients.bytes").gauge().value();
  }

  private void assertOthersAreServed(String key) {
    other.putObject(r -> r.bucket("other").key(key), RequestBody.fromString(key.repeat(5000)));
    assertThat(other.getObjectAsBytes(r -> r.bucket("other").key(key)).asUtf8String())
        .isEqualTo(key.repeat(5000));
  }

  private void assertAllMemoryIsReleased() throws Exception {
    leave();
    await(() -> clientBytes() == 0);
    assertOthersAreServed("after");
  }

  @Test
  void incomplete_request_heads_do_not_block_others() throws Exception {
    for (int i = 0; i < 300; i++) {
      send(connect(i), "GET / HTTP/1.1\r\nHost: a\r\nx: " + "a".repeat(20_000));
    }
    assertOthersAreServed("heads");
    assertThat(clientBytes()).isLessThan(CLIENT_BYTES);
    assertAllMemoryIsReleased();
  }

  @Test
  void unauthenticated_forms_that_stall_do_not_block_others() throws Exception {
    for (int i = 0; i < 300; i++) {
      send(
          connect(i % 3),
          String.join(
              "\r\n",
              "POST /other HTTP/1.1",
              "Host: a",
              "Content-Length: 10000",
              "Content-Type: multipart/form-data; boundary=B",
              "",
              "--B",
              ""));
    }
    assertOthersAreServed("forms");
    assertAllMemoryIsReleased();
  }

  /** Signs a request as the root account, the abusive client of these tests. */
  private static String signed(String method, String path, String query, byte[] body) {
    var headers =
        Headers.builder()
            .add("host", "localhost")
            .add("content-md5", Base64.getEncoder().encodeToString(JdkDigests.md5().digest(body)))
            .build();
    var signed =
        new Signer(TestStore.ACCESS_KEY, TestStore.SECRET_KEY, "us-east-1")
            .sign(
                method,
                path,
                QueryParameters.parse(query, 9).orElseThrow(),
                headers,
                Sha256.hex(body),
                Instant.now())
            .headers();
    var text = new StringBuilder(method + " " + path + "?" + query + " HTTP/1.1\r\n");
    for (int i = 0; i < signed.count(); i++) {
      text.append(signed.name(i)).append(": ").append(signed.value(i)).append("\r\n");
    }
    return text.append("content-length: " + body.length + "\r\n\r\n").toString();
  }

  /** A client that is evicted while it sends may not see the response. */
  private static int status(Socket socket) {
    try {
      var line = new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII);
      return line.isEmpty() ? EVICTED : Integer.parseInt(line.substring(9));
    } catch (IOException reset) {
      return EVICTED;
    }
  }

  @Test
  void large_xml_documents_do_not_block_others() throws Exception {
    try (var root = store.sdk()) {
      root.createBucket(r -> r.bucket("greedy"));
      root.putObject(r -> r.bucket("greedy").key("k"), RequestBody.fromString("v"));
    }
    var body =
        ("<Delete>" + "<a>xxxx</a>".repeat(90_000) + "</Delete>").getBytes(StandardCharsets.UTF_8);
    var requests =
        List.of(
            signed("POST", "/greedy", "delete", body),
            signed("PUT", "/greedy", "tagging", body),
            signed("PUT", "/greedy", "lifecycle", body),
            signed("PUT", "/greedy", "policy", body),
            signed("PUT", "/greedy/k", "tagging", body),
            signed("PUT", "/greedy/k", "retention", body));
    var responses = new ArrayList<Callable<Integer>>();
    for (int i = 0; i < 30; i++) {
      var socket = connect(0);
      var head = requests.get(i % requests.size());
      responses.add(() -> {
        send(socket, head + new String(body, StandardCharsets.ISO_8859_1));
        return status(socket);
      });
    }
    try (var threads = Executors.newFixedThreadPool(responses.size())) {
      var sent = responses.stream().map(threads::submit).toList();
      assertOthersAreServed("documents");
      for (var response : sent) {
        assertThat(response.get()).isIn(400, 503, EVICTED);
      }
    }
    assertAllMemoryIsReleased();
  }

  @Test
  void unread_responses_do_not_block_others() throws Exception {
    try (var root = store.sdk()) {
      root.createBucket(r -> r.bucket("greedy"));
    }
    var document = new StringBuilder("<Delete>");
    for (int i = 0; i < 1000; i++) {
      document.append("<Object><Key>").append("k".repeat(900)).append(i).append("</Key></Object>");
    }
    var body = document.append("</Delete>").toString().getBytes(StandardCharsets.UTF_8);
    for (int i = 0; i < 20; i++) {
      send(
          connect(0),
          signed("POST", "/greedy", "delete", body) + new String(body, StandardCharsets.US_ASCII));
    }
    assertOthersAreServed("answers");
    assertAllMemoryIsReleased();
  }

  @Test
  void a_stalled_download_releases_its_buffers_and_resumes_later() throws Exception {
    var bytes = new byte[24 << 20];
    new java.util.Random(1).nextBytes(bytes);
    try (var root = store.sdk()) {
      root.createBucket(r -> r.bucket("greedy"));
      root.putObject(r -> r.bucket("greedy").key("k"), RequestBody.fromBytes(bytes));
    }
    var socket = connect(0);
    send(socket, signed("GET", "/greedy/k", "x-id=GetObject", new byte[0]));
    await(() -> store.stripes.openPieces.get() > 0);
    // Buffers are withdrawn only when others wait for them.
    store.stripes.hasWaiters = true;
    await(() -> store.stripes.openPieces.get() == 0 && store.stripes.openReaders.get() == 0);

    var in = socket.getInputStream();
    var end = new byte[4];
    while (!Arrays.equals(end, "\r\n\r\n".getBytes(StandardCharsets.US_ASCII))) {
      System.arraycopy(end, 1, end, 0, 3);
      end[3] = (byte) in.read();
    }
    assertThat(in.readNBytes(bytes.length)).isEqualTo(bytes);
    assertAllMemoryIsReleased();
  }
}
