package ninebark.gateway.remote.copy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import ninebark.gateway.client.ClientKey;
import ninebark.gateway.client.ListedVersion;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.http.message.Headers;
import ninebark.storagenode.background.BandwidthLimit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class SourceStreamTest {
  private static final int LARGE = 64 << 20;

  private final List<String> ranges = new CopyOnWriteArrayList<>();
  private final CountDownLatch isRead = new CountDownLatch(1);
  private final CountDownLatch isUploading = new CountDownLatch(1);

  /** Sends the first half of the first response, and then nothing more. */
  private void serve(HttpExchange exchange) throws IOException {
    var range = exchange.getRequestHeaders().getFirst("Range");
    ranges.add(range);
    var bytes = "abcdef".getBytes(StandardCharsets.US_ASCII);
    if (ranges.size() > 1) {
      exchange.sendResponseHeaders(206, 3);
      exchange.getResponseBody().write(bytes, 3, 3);
      exchange.close();
      return;
    }
    exchange.sendResponseHeaders(206, 6);
    exchange.getResponseBody().write(bytes, 0, 3);
    exchange.getResponseBody().flush();
    try {
      isRead.await();
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  private static HttpServer start(HttpHandler handler) throws IOException {
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(command -> Thread.ofVirtual().start(command));
    server.createContext("/", handler);
    server.start();
    return server;
  }

  private static S3Client client(HttpServer server) throws IOException {
    var endpoint = URI.create("http://127.0.0.1:" + server.getAddress().getPort());
    return new S3Client(
        endpoint, new ClientKey("KEY", "secret", Optional.empty()), Optional.empty());
  }

  private static SourceStream stream(S3Client client, long bytes, Duration idleTimeout) {
    var version =
        new ListedVersion("k", ListedVersion.NO_ID, false, "e", bytes, Instant.EPOCH, "STANDARD");
    return new SourceStream(
        client, "/bucket/k", version, 0, bytes, new BandwidthLimit(0), idleTimeout);
  }

  @Test
  void a_response_that_stands_still_is_continued_by_another_request() throws Exception {
    var server = start(this::serve);
    try (var client = client(server)) {
      assertThat(stream(client, 6, Duration.ofMillis(500)).readAllBytes())
          .asString()
          .isEqualTo("abcdef");
      assertThat(ranges).containsExactly("bytes=0-5", "bytes=3-5");
    } finally {
      isRead.countDown();
      server.stop(0);
    }
  }

  /** Sends more than connections buffer, and never reads an upload. */
  private void standStill(HttpExchange exchange) throws IOException {
    if (exchange.getRequestMethod().equals("GET")) {
      exchange.sendResponseHeaders(206, LARGE);
      exchange.getResponseBody().write(new byte[LARGE]);
      return;
    }
    isUploading.countDown();
    try {
      isRead.await();
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  @Test
  void a_client_does_not_wait_for_the_rest_of_a_response() throws Exception {
    var server = start(this::standStill);
    try {
      var client = client(server);
      assertThat(stream(client, LARGE, Duration.ofMinutes(1)).read()).isZero();
      client.close();
    } finally {
      server.stop(0);
    }
  }

  @Test
  void a_copy_that_is_stopped_keeps_no_connection_to_its_source() throws Exception {
    var server = start(this::standStill);
    try (var target = client(server)) {
      var source = client(server);
      var copy =
          Thread.ofVirtual()
              .start(() ->
                  assertThatThrownBy(() ->
                          target.send(
                              "PUT",
                              "/bucket/copy",
                              Headers.EMPTY,
                              () ->
                                  ObjectUpload.stream(
                                      () -> stream(source, LARGE, Duration.ofMinutes(1)), LARGE),
                              HttpResponse.BodyHandlers.discarding()))
                      .isInstanceOf(InterruptedException.class));
      isUploading.await();
      copy.interrupt();
      copy.join();
      // Waits until its connections have ended.
      source.close();
    } finally {
      isRead.countDown();
      server.stop(0);
    }
  }
}
