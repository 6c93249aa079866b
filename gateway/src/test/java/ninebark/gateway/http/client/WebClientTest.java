package ninebark.gateway.http.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Servers whose responses do not end. */
@Tag("gate")
@Timeout(60)
class WebClientTest {
  private static final int MAX_BYTES = 1 << 20;
  private static final Duration LONG = Duration.ofMinutes(5);

  private final WebClient client =
      new WebClient(AddressRule.DECLARED, Optional.empty(), LONG, MAX_BYTES);
  private final CompletableFuture<Void> disconnected = new CompletableFuture<>();
  private HttpServer server;

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.createContext("/endless", exchange -> sendWithoutEnd(exchange, 200));
    server.createContext("/error", exchange -> sendWithoutEnd(exchange, 500));
    server.createContext(
        "/stalled",
        exchange -> {
          exchange.sendResponseHeaders(200, 2);
          exchange.getResponseBody().write('x');
          exchange.getResponseBody().flush();
        });
    server.createContext(
        "/half",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(200, MAX_BYTES / 2);
            exchange.getResponseBody().write(new byte[MAX_BYTES / 2]);
          }
        });
    server.start();
  }

  private void sendWithoutEnd(HttpExchange exchange, int status) throws IOException {
    exchange.sendResponseHeaders(status, 0);
    try {
      while (true) {
        exchange.getResponseBody().write(new byte[10_000]);
      }
    } finally {
      disconnected.complete(null);
    }
  }

  @AfterEach
  void stop() {
    client.close();
    server.stop(0);
  }

  private HttpRequest.Builder get(String path) {
    return HttpRequest.newBuilder(
        URI.create("http://127.0.0.1:" + server.getAddress().getPort() + path));
  }

  @Test
  void a_long_document_is_refused_and_its_memory_serves_later_responses() throws Exception {
    assertThatThrownBy(() -> client.send(get("/endless"), LONG, BodyHandlers.ofByteArray()))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("more than 1024 KiB");
    disconnected.get();
    for (int count = 0; count < 3; count++) {
      assertThat(client.send(get("/half"), LONG, BodyHandlers.ofByteArray()).body())
          .hasSize(MAX_BYTES / 2);
    }
  }

  @Test
  void a_long_error_keeps_its_status_and_its_beginning() throws Exception {
    var response =
        client.send(get("/error"), LONG, new WebClient.Streamed<>(BodyHandlers.ofByteArray()));
    assertThat(response.statusCode()).isEqualTo(500);
    assertThat(response.body()).hasSize(64 << 10);
    disconnected.get();
  }

  @Test
  void the_timeout_includes_the_body() {
    assertThatThrownBy(
            () -> client.send(get("/stalled"), Duration.ofMillis(200), BodyHandlers.discarding()))
        .isInstanceOf(HttpTimeoutException.class);
  }

  @Test
  void a_stream_is_as_long_as_its_reader_wants() throws Exception {
    try (var body =
        client
            .send(get("/endless"), LONG, new WebClient.Streamed<>(BodyHandlers.ofInputStream()))
            .body()) {
      assertThat(body.readNBytes(2 * MAX_BYTES)).hasSize(2 * MAX_BYTES);
    }
    disconnected.get();
  }

  @Test
  void neither_a_name_nor_a_redirect_leads_around_the_check_of_addresses() throws Exception {
    int port = server.getAddress().getPort();
    server.createContext(
        "/moved",
        exchange -> {
          try (exchange) {
            exchange.getResponseHeaders().add("location", "http://127.0.0.1:" + port + "/half");
            exchange.sendResponseHeaders(307, -1);
          }
        });
    try (var ofTenant = new WebClient(AddressRule.PUBLIC, Optional.empty(), LONG, MAX_BYTES);
        var ofOwner = new WebClient(AddressRule.DECLARED, Optional.empty(), LONG, MAX_BYTES)) {
      for (var host : List.of("localhost", "2130706433", "[::ffff:127.0.0.1]", "0.0.0.0")) {
        var request = HttpRequest.newBuilder(URI.create("http://" + host + ":" + port + "/half"));
        assertThatThrownBy(() -> ofTenant.send(request, LONG, BodyHandlers.discarding()), host)
            .hasMessageContaining("private");
      }
      assertThat(ofOwner.send(get("/moved"), LONG, BodyHandlers.discarding()).statusCode())
          .isEqualTo(307);
    }
  }

  @Test
  void a_forbidden_address_gets_no_request() {
    try (var ofTenant = new WebClient(AddressRule.PUBLIC, Optional.empty(), LONG, MAX_BYTES)) {
      assertThatThrownBy(() -> ofTenant.send(get("/half"), LONG, BodyHandlers.discarding()))
          .hasMessageContaining("private");
    }
  }
}
