package ninebark.gateway.http;

import static ninebark.storagenode.fixture.Waiting.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import ninebark.gateway.http.message.Headers;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests closing a listener, and its treatment of clients that are too many or too slow. */
@Tag("gate")
@Timeout(60)
class HttpServerTest {
  private static final int PIECE_BYTES = 1 << 20;
  private static final int RESPONSE_PIECES = 24;
  private static final long CLIENT_BYTES = 64 << 20;
  private static final Duration LONG = Duration.ofSeconds(30);

  private final List<Socket> sockets = new ArrayList<>();
  private Optional<HttpServer> server = Optional.empty();

  @AfterEach
  void close() throws IOException {
    for (var socket : sockets) {
      socket.close();
    }
    server.ifPresent(each -> each.close(Duration.ofMillis(100)));
  }

  private static HttpConfig config(int maxConnections, Duration writeIdle, Duration linger) {
    return new HttpConfig(
        maxConnections, LONG, LONG, List.of(), new HttpConfig.Internal(LONG, writeIdle, linger));
  }

  private interface Handler {
    void serve(Exchange exchange) throws Exception;
  }

  private HttpServer start(HttpConfig config, Handler handler) throws IOException {
    var service =
        new HttpService() {
          @Override
          public void serve(Exchange exchange) {
            try {
              handler.serve(exchange);
            } catch (Exception failed) {
              exchange.abort();
            }
          }

          @Override
          public FullResponse reject(Rejection rejection, String message) {
            return new FullResponse(
                new ResponseHead(503, Headers.EMPTY),
                rejection.name().getBytes(StandardCharsets.US_ASCII));
          }
        };
    var started =
        HttpServer.start(
            "test",
            InetSocketAddress.createUnresolved("127.0.0.1", 0),
            config,
            new ClientMemory(CLIENT_BYTES),
            Optional.empty(),
            service);
    server = Optional.of(started);
    return started;
  }

  private Socket connect() throws IOException {
    var socket = new Socket();
    sockets.add(socket);
    // A small receive window keeps the unread response in the server.
    socket.setReceiveBufferSize(4096);
    socket.connect(server.orElseThrow().address());
    socket.setSoTimeout((int) LONG.toMillis());
    return socket;
  }

  private static void request(Socket socket, String... headers) throws IOException {
    var text = new StringBuilder("GET / HTTP/1.1\r\nHost: h\r\n");
    for (var header : headers) {
      text.append(header).append("\r\n");
    }
    socket
        .getOutputStream()
        .write(text.append("\r\n").toString().getBytes(StandardCharsets.US_ASCII));
  }

  private static String head(Socket socket) throws IOException {
    var head = new ByteArrayOutputStream();
    while (!head.toString(StandardCharsets.US_ASCII).endsWith("\r\n\r\n")) {
      int b = socket.getInputStream().read();
      if (b < 0) {
        throw new IOException("the connection was closed after '" + head + "'");
      }
      head.write(b);
    }
    return head.toString(StandardCharsets.US_ASCII);
  }

  private static ResponseHead ok() {
    return new ResponseHead(200, Headers.EMPTY);
  }

  /**
   * Sends a large response in pieces without copying them; returns when the server has written all.
   */
  private static void sendInPieces(Exchange exchange, AtomicInteger released)
      throws ClientConnectionException {
    var out = exchange.stream(ok(), OptionalLong.of((long) RESPONSE_PIECES * PIECE_BYTES));
    for (int i = 0; i < RESPONSE_PIECES; i++) {
      int withdrawn =
          out.writeZeroCopy(
              ByteBuffer.allocateDirect(PIECE_BYTES),
              () -> false,
              released::incrementAndGet,
              () -> {});
      assertThat(withdrawn).isZero();
    }
    out.finish();
  }

  /** Sends a large response at once, larger than the socket buffers of the system. */
  private static Handler sendAtOnce(CountDownLatch responded) {
    return exchange -> {
      responded.countDown();
      exchange.respond(ok(), new byte[RESPONSE_PIECES * PIECE_BYTES]);
    };
  }

  private static long readAll(Socket socket) throws IOException {
    return socket.getInputStream().transferTo(java.io.OutputStream.nullOutputStream());
  }

  private static CompletableFuture<Void> closeWithin(HttpServer server, Duration grace) {
    return CompletableFuture.runAsync(() -> server.close(grace));
  }

  /** Returns true if the server has closed a connection of which it only discards bytes. */
  private static boolean isClosed(Socket client) {
    try {
      client.getOutputStream().write(0);
      return false;
    } catch (IOException reset) {
      return true;
    }
  }

  private static boolean isListening(HttpServer server) {
    try (var socket = new Socket()) {
      socket.connect(server.address());
      return true;
    } catch (IOException refused) {
      return false;
    }
  }

  @Test
  void closing_waits_for_a_running_request() throws Exception {
    var started = new CountDownLatch(1);
    var mayFinish = new CountDownLatch(1);
    var server =
        start(
            config(10, LONG, LONG),
            exchange -> {
              started.countDown();
              assertThat(mayFinish.await(30, TimeUnit.SECONDS)).isTrue();
              exchange.respond(ok(), "done".getBytes(StandardCharsets.US_ASCII));
            });
    var idle = connect();
    await(() -> server.connectionCount() == 1);
    var busy = connect();
    request(busy);
    started.await();
    var closed = closeWithin(server, LONG);

    assertThat(idle.getInputStream().read()).isEqualTo(-1);
    await(() -> !isListening(server));
    assertThat(closed).isNotDone();
    mayFinish.countDown();
    assertThat(head(busy)).contains("Connection: close");
    assertThat(new String(busy.getInputStream().readAllBytes(), StandardCharsets.US_ASCII))
        .isEqualTo("done");
    closed.get(30, TimeUnit.SECONDS);
  }

  @Test
  void closing_aborts_a_request_that_exceeds_the_grace_period() throws Exception {
    var started = new CountDownLatch(1);
    var mayFinish = new CountDownLatch(1);
    var server =
        start(
            config(10, LONG, LONG),
            exchange -> {
              started.countDown();
              mayFinish.await();
            });
    var busy = connect();
    request(busy);
    started.await();
    server.close(Duration.ofMillis(100));
    assertThat(busy.getInputStream().read()).isEqualTo(-1);
    mayFinish.countDown();
  }

  @Test
  void a_request_that_outlasts_its_server_ends_without_an_exception() throws Exception {
    var running = new CompletableFuture<Exchange>();
    var server = start(config(10, LONG, LONG), running::complete);
    request(connect());
    var exchange = running.get(30, TimeUnit.SECONDS);
    server.close(Duration.ZERO);

    assertThatNoException().isThrownBy(() -> exchange.respond(ok(), new byte[0]));
    assertThatNoException().isThrownBy(exchange::abort);
  }

  @Test
  void closing_waits_until_the_last_response_is_sent() throws Exception {
    var responded = new CountDownLatch(1);
    var server = start(config(10, LONG, LONG), sendAtOnce(responded));
    var client = connect();
    request(client);
    assertThat(head(client)).contains("200 OK");
    responded.await();
    var closed = closeWithin(server, LONG);
    await(() -> !isListening(server));
    assertThat(readAll(client)).isEqualTo((long) RESPONSE_PIECES * PIECE_BYTES);
    closed.get(30, TimeUnit.SECONDS);
  }

  @Test
  void a_response_still_being_read_is_not_cut_off_by_the_linger_timeout() throws Exception {
    var responded = new CountDownLatch(1);
    var linger = Duration.ofMillis(50);
    // Later connections get no body: through their small windows it could outlast the first one's
    // write timeout.
    var first = sendAtOnce(responded);
    start(
        config(10, Duration.ofHours(1), linger),
        exchange -> {
          if (responded.getCount() > 0) {
            first.serve(exchange);
          } else {
            exchange.respond(ok(), new byte[0]);
          }
        });
    var client = connect();
    request(client, "Connection: close");
    assertThat(head(client)).contains("Connection: close");
    responded.await();
    // One clock closes all connections whose time is over. So the timeout has also passed for this
    // connection when a later connection, which was read to its end, is closed.
    for (int i = 0; i < 2; i++) {
      var later = connect();
      request(later, "Connection: close");
      var _ = readAll(later);
      await(() -> isClosed(later));
    }
    assertThat(readAll(client)).isEqualTo((long) RESPONSE_PIECES * PIECE_BYTES);
  }

  @Test
  void a_body_in_pieces_of_any_length_arrives_whole_and_in_order() throws Exception {
    var body = new byte[24 << 20];
    new Random(1).nextBytes(body);
    var source = ByteBuffer.allocateDirect(body.length).put(body).flip();
    var unread = new Semaphore(0);
    start(
        config(10, LONG, LONG),
        exchange -> {
          var out = exchange.stream(ok(), OptionalLong.of(body.length));
          var lengths = new Random(2);
          for (int at = 0; at < body.length; ) {
            int length = Math.min(body.length - at, 1 + lengths.nextInt(1 << lengths.nextInt(21)));
            // Asked only while the client does not read.
            BooleanSupplier hasWaiters =
                () -> {
                  unread.release();
                  return false;
                };
            int withdrawn =
                out.writeZeroCopy(source.slice(at, length), hasWaiters, () -> {}, () -> {});
            assertThat(withdrawn).isZero();
            at += length;
          }
          out.finish();
        });
    var client = connect();
    for (int response = 0; response < 2; response++) {
      request(client);
      assertThat(head(client)).contains("200 OK");
      var in = client.getInputStream();
      assertThat(in.readNBytes(100_000)).isEqualTo(Arrays.copyOf(body, 100_000));
      // The socket fills up while the client does not read; the rest then takes the other way.
      unread.drainPermits();
      unread.acquire();
      assertThat(in.readNBytes(body.length - 100_000))
          .isEqualTo(Arrays.copyOfRange(body, 100_000, body.length));
    }
  }

  @Test
  void a_client_that_closes_its_sending_side_still_gets_its_response() throws Exception {
    var responded = new CountDownLatch(1);
    start(config(10, LONG, LONG), sendAtOnce(responded));
    var client = connect();
    request(client);
    assertThat(head(client)).contains("200 OK");
    responded.await();
    client.shutdownOutput();
    assertThat(readAll(client)).isEqualTo((long) RESPONSE_PIECES * PIECE_BYTES);
  }

  @Test
  void a_client_that_does_not_read_its_response_is_disconnected() throws Exception {
    var released = new AtomicInteger();
    var failure = new CompletableFuture<ClientConnectionException>();
    var server =
        start(
            config(10, Duration.ofMillis(200), LONG),
            exchange -> {
              try {
                sendInPieces(exchange, released);
              } catch (ClientConnectionException stalled) {
                failure.complete(stalled);
                throw stalled;
              }
            });
    request(connect());
    assertThat(failure.get(30, TimeUnit.SECONDS).kind())
        .isEqualTo(ClientConnectionException.Kind.STALLED);
    await(() -> server.connectionCount() == 0);
    // The server releases the buffer even though the response failed.
    await(() -> released.get() > 0);
  }

  @Test
  void a_closed_connection_ends_the_response_at_once() throws Exception {
    var failure = new CompletableFuture<ClientConnectionException>();
    start(
        config(10, LONG, LONG),
        exchange -> {
          try {
            sendInPieces(exchange, new AtomicInteger());
          } catch (ClientConnectionException disconnected) {
            failure.complete(disconnected);
            throw disconnected;
          }
        });
    var client = connect();
    request(client);
    assertThat(head(client)).contains("200 OK");
    client.setSoLinger(true, 0);
    client.close();
    assertThat(failure.get(30, TimeUnit.SECONDS).kind())
        .isEqualTo(ClientConnectionException.Kind.DISCONNECTED);
  }

  @Test
  void connections_beyond_the_limit_get_503_and_are_closed() throws Exception {
    var serving = new Semaphore(0);
    var mayFinish = new CountDownLatch(1);
    var server =
        start(
            config(2, LONG, Duration.ofMillis(50)),
            exchange -> {
              serving.release();
              mayFinish.await();
              exchange.respond(ok(), new byte[0]);
            });
    var first = connect();
    var second = connect();
    request(first);
    request(second);
    serving.acquire(2);
    var third = connect();
    assertThat(head(third)).startsWith("HTTP/1.1 503").contains("Connection: close");
    assertThat(new String(third.getInputStream().readAllBytes(), StandardCharsets.US_ASCII))
        .isEqualTo("TOO_MANY_CONNECTIONS");
    // The client keeps its side open, but the server closes the connection.
    await(() -> server.rejectedCount() == 0);
    await(() -> {
      try {
        third.getOutputStream().write(1);
        return false;
      } catch (IOException closed) {
        return true;
      }
    });

    mayFinish.countDown();
    assertThat(head(first)).contains("200 OK");
    assertThat(head(second)).contains("200 OK");
    second.close();
    await(() -> server.connectionCount() == 1);
    var fourth = connect();
    request(fourth);
    assertThat(head(fourth)).contains("200 OK");
  }

  @Test
  void a_request_on_a_rejected_connection_is_not_served() throws Exception {
    var served = new AtomicInteger();
    var mayFinish = new CountDownLatch(1);
    start(
        config(1, LONG, LONG),
        exchange -> {
          served.incrementAndGet();
          mayFinish.await();
          exchange.respond(ok(), new byte[0]);
        });
    var first = connect();
    request(first);
    await(() -> served.get() == 1);
    var second = connect();
    request(second);
    assertThat(head(second)).startsWith("HTTP/1.1 503");
    mayFinish.countDown();
    assertThat(head(first)).contains("200 OK");
    assertThat(served).hasValue(1);
    assertThatThrownBy(
            () -> {
              second.getInputStream().skip(Long.MAX_VALUE);
              head(second);
            })
        .isInstanceOf(IOException.class);
  }

  @Test
  void connections_that_only_wait_for_their_client_to_close_make_room_for_new_ones()
      throws IOException {
    start(
        config(4, LONG, LONG),
        exchange -> exchange.respond(new ResponseHead(200, Headers.EMPTY), new byte[0]));
    for (int i = 0; i < 12; i++) {
      var socket = connect();
      request(socket, "Connection: close");
      assertThat(new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII))
          .as("connection %d", i)
          .isEqualTo("HTTP/1.1 200");
    }
  }

  @Test
  void a_small_head_is_accepted_in_pieces_while_strangers_occupy_all_memory() throws Exception {
    var started = start(config(10, LONG, LONG), exchange -> exchange.respond(ok(), new byte[0]));
    var stranger = started.memory().open(new InetSocketAddress("127.0.0.9", 1), () -> {});
    stranger.setWaitingForClient(false);
    stranger.reserve(CLIENT_BYTES);

    var client = connect();
    client.getOutputStream().write("GET / HTTP/1.1\r\n".getBytes(StandardCharsets.US_ASCII));
    await(() -> started.memory().reservedBytes() > CLIENT_BYTES);
    client.getOutputStream().write("Host: h\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
    assertThat(head(client)).startsWith("HTTP/1.1 200");

    // A large head is not accepted, and costs no response.
    client.getOutputStream().write("GET / HTTP/1.1\r\nx: ".getBytes(StandardCharsets.US_ASCII));
    client.getOutputStream().write(new byte[20_000]);
    assertThatThrownBy(() -> head(client)).isInstanceOf(IOException.class);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void work_ends_when_its_client_has_left_with_or_without_sending_its_body(int missingBytes)
      throws Exception {
    var isWorking = new AtomicBoolean();
    start(
        config(10, LONG, LONG),
        _ -> {
          isWorking.set(true);
          try {
            RequestBudget.current().spend(Long.MAX_VALUE);
          } finally {
            isWorking.set(false);
          }
        });
    var socket = connect();
    var head = "PUT / HTTP/1.1\r\nhost: a\r\ncontent-length: " + missingBytes + "\r\n\r\n";
    socket.getOutputStream().write(head.getBytes(StandardCharsets.US_ASCII));
    Waiting.await(isWorking::get);

    socket.close();

    Waiting.await(() -> !isWorking.get());
  }
}
