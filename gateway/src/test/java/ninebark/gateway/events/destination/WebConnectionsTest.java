package ninebark.gateway.events.destination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import ninebark.gateway.http.TestCertificate;
import ninebark.gateway.http.WebConnections;
import ninebark.gateway.http.message.Headers;
import ninebark.storagenode.fixture.Pace;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("gate")
class WebConnectionsTest {
  private static final byte[] BODY = "{}".getBytes(StandardCharsets.UTF_8);
  private static final WebConnections.Request REQUEST =
      new WebConnections.Request(Headers.builder().add("host", "test").build(), BODY);
  private static final String OK = "HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nok";

  @TempDir Path folder;

  /** The connection of each request. */
  private final List<Integer> connections = new CopyOnWriteArrayList<>();

  private ServerSocket server;
  private Thread responder;

  /** Time before each response. */
  private Duration pause = Duration.ZERO;

  @BeforeEach
  void listen() throws IOException {
    server = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
  }

  @AfterEach
  void close() throws IOException {
    server.close();
  }

  /**
   * Sends the responses in turn, one for each request, and closes a connection after an empty one.
   */
  private void respond(String... responses) {
    var left = List.of(responses).iterator();
    responder =
        Thread.ofVirtual()
            .start(() -> {
              for (int number = 1; left.hasNext(); number++) {
                try (var socket = server.accept()) {
                  var in =
                      new BufferedReader(
                          new InputStreamReader(
                              socket.getInputStream(), StandardCharsets.ISO_8859_1));
                  for (var response = left.next(); !response.isEmpty(); response = left.next()) {
                    if (in.lines().noneMatch(String::isEmpty)) {
                      return;
                    }
                    assertThat(in.read()).isEqualTo('{');
                    assertThat(in.read()).isEqualTo('}');
                    connections.add(number);
                    Pace.pause(pause);
                    socket.getOutputStream().write(response.getBytes(StandardCharsets.ISO_8859_1));
                  }
                } catch (IOException | UncheckedIOException gone) {
                  return;
                }
              }
            });
  }

  private WebConnections open(Duration timeout) {
    var url = URI.create("http://127.0.0.1:" + server.getLocalPort());
    return new WebConnections(url, Optional.empty(), timeout);
  }

  private static WebConnections open(String url, Path authority) throws Exception {
    return new DestinationConfig(
            url,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.of(authority.toString()),
            Map.of())
        .connections(URI.create(url));
  }

  private static String post(WebConnections to) throws Exception {
    var response = to.post(REQUEST);
    return response.status() + " " + response.body();
  }

  @Test
  void all_forms_of_responses_are_read_from_one_connection() throws Exception {
    respond(
        OK,
        "HTTP/1.1 100 Continue\r\n\r\n" + OK,
        "HTTP/1.1 202 Accepted\r\n"
            + "transfer-encoding: chunked\r\n\r\n"
            + "3\r\n"
            + "lat\r\n"
            + "2\r\n"
            + "er\r\n"
            + "0\r\n\r\n",
        "HTTP/1.1 204 No Content\r\n\r\n",
        "HTTP/1.1 500 Error\r\ncontent-length: 0\r\n\r\n",
        OK,
        "");
    try (var client = open(Duration.ofSeconds(10))) {
      assertThat(List.of(post(client), post(client), post(client)))
          .containsExactly("200 ok", "200 ok", "202 later");
      assertThat(List.of(post(client), post(client), post(client)))
          .containsExactly("204 ", "500 ", "200 ok");
    }
    assertThat(connections).containsOnly(1).hasSize(6);
  }

  @Test
  void a_server_may_close_each_connection_after_a_response() throws Exception {
    respond(OK, "", "HTTP/1.0 200 OK\r\n\r\nuntil the end", "", OK, "");
    try (var client = open(Duration.ofSeconds(10))) {
      assertThat(List.of(post(client), post(client), post(client)))
          .containsExactly("200 ok", "200 until the end", "200 ok");
    }
    assertThat(connections).containsExactly(1, 2, 3);
  }

  /** Sends so many requests as a series, and returns the bodies of their responses. */
  private static List<String> postEach(WebConnections to, int count) throws Exception {
    var bodies = new ArrayList<String>();
    var _ =
        to.postEach(
            REQUEST,
            response -> {
              bodies.add(response.body());
              return bodies.size() < count ? Optional.of(REQUEST) : Optional.empty();
            });
    return bodies;
  }

  private static String ok(int digit) {
    return "HTTP/1.1 200 OK\r\ncontent-length: 1\r\n\r\n" + digit;
  }

  @Test
  void a_series_goes_on_with_another_connection_if_the_server_closes_one() throws Exception {
    respond(ok(1), ok(2), "", "HTTP/1.0 200 OK\r\n\r\n3", "", ok(4), ok(5), "");
    try (var client = open(Duration.ofSeconds(10))) {
      assertThat(postEach(client, 5)).containsExactly("1", "2", "3", "4", "5");
    }
    assertThat(connections).containsExactly(1, 1, 2, 3, 3);
  }

  @Test
  void a_surplus_response_does_not_count_for_the_next_request() throws Exception {
    respond(ok(1) + ok(9), "", ok(2), "");
    try (var client = open(Duration.ofSeconds(10))) {
      assertThat(postEach(client, 2)).containsExactly("1", "2");
    }
  }

  @Test
  void a_series_ends_at_once_when_the_connections_are_closed() throws Exception {
    respond("HTTP/1.0 200 OK\r\n\r\n", "", OK, "");
    var client = open(Duration.ofSeconds(10));

    assertThatThrownBy(() ->
            client.postEach(
                REQUEST,
                _ -> {
                  client.close();
                  return Optional.of(REQUEST);
                }))
        .hasMessage("the connections were closed");
  }

  @Test
  void the_timeout_applies_to_each_response_of_a_series() throws Exception {
    pause = Duration.ofMillis(100);
    respond(Collections.nCopies(25, OK).toArray(String[]::new));
    try (var client = open(Duration.ofSeconds(2))) {
      assertThat(postEach(client, 25)).hasSize(25);
    }
  }

  @Test
  void a_series_ends_when_its_caller_is_interrupted() throws Exception {
    respond(OK, OK, OK, "");
    var caller = Thread.currentThread();
    var hasReturned = new CompletableFuture<Boolean>();
    var responseCount = new AtomicInteger();
    try (var client = open(Duration.ofSeconds(10))) {
      assertThatThrownBy(() ->
              client.postEach(
                  REQUEST,
                  _ -> {
                    responseCount.incrementAndGet();
                    caller.interrupt();
                    return hasReturned.thenApply(_ -> Optional.of(REQUEST)).join();
                  }))
          .isInstanceOf(InterruptedException.class);
      hasReturned.complete(true);
      responder.join();
    }
    assertThat(connections).hasSize(1);
    assertThat(responseCount).hasValue(1);
  }

  @Test
  void a_server_that_does_not_respond_is_reported() throws Exception {
    respond("", "no HTTP\r\n\r\n", "");
    try (var client = open(Duration.ofSeconds(10))) {
      assertThatThrownBy(() -> post(client)).hasMessageContaining("closed the connection");
      assertThatThrownBy(() -> post(client)).hasMessage("the response is not HTTP");
    }
    try (var client = open(Duration.ofSeconds(2))) {
      assertThatThrownBy(() -> post(client)).hasMessage("no response within 2.0 s");
      server.close();
      assertThatThrownBy(() -> post(client)).hasMessage("connection refused");
    }
  }

  @Test
  void only_the_certificate_of_the_host_is_accepted() throws Exception {
    var localhost = TestCertificate.create(folder, "localhost").certificate();
    var other = TestCertificate.create(folder, "other.example").certificate();
    var secure = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    secure.setHttpsConfigurator(
        new HttpsConfigurator(DestinationConfigTest.server(folder.resolve("localhost.p12"))));
    secure.createContext(
        "/",
        exchange -> {
          exchange.getRequestBody().readAllBytes();
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    secure.start();
    var url = "https://localhost:" + secure.getAddress().getPort();
    try (var trusting = open(url, localhost);
        var refusing = open(url, other)) {
      assertThat(List.of(post(trusting), post(trusting))).containsOnly("200 ");
      assertThatThrownBy(() -> post(refusing)).hasMessageContaining("PKIX path");
      trusting.checkConnection();
      assertThatThrownBy(refusing::checkConnection).hasMessageContaining("PKIX path");
    } finally {
      secure.stop(0);
    }
  }
}
