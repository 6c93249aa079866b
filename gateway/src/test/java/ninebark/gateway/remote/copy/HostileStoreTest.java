package ninebark.gateway.remote.copy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.Executors;
import ninebark.gateway.client.ClientKey;
import ninebark.gateway.client.KeyListing;
import ninebark.gateway.client.ListedVersion;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.http.message.Headers;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The responses of another store are data: they neither end this server nor give it orders. */
@Tag("gate")
class HostileStoreTest {
  private HttpServer server;
  private S3Client store;

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.start();
    var endpoint = URI.create("http://127.0.0.1:" + server.getAddress().getPort());
    store =
        new S3Client(
            endpoint, new ClientKey("KEY", "secret", Optional.empty()), Optional.empty(), 1);
  }

  @AfterEach
  void stop() {
    store.close();
    server.stop(0);
  }

  private static void sendWithoutEnd(HttpExchange exchange, int status) throws IOException {
    exchange.sendResponseHeaders(status, 0);
    exchange
        .getResponseBody()
        .write("<Error><Code>Long</Code><Message>".getBytes(StandardCharsets.UTF_8));
    var piece = "x".repeat(1 << 16).getBytes(StandardCharsets.UTF_8);
    while (true) {
      exchange.getResponseBody().write(piece);
    }
  }

  @Test
  void an_endless_error_is_a_short_refusal() {
    server.createContext("/", exchange -> sendWithoutEnd(exchange, 500));

    assertThatThrownBy(() -> store.document("/bucket"))
        .isInstanceOfSatisfying(
            S3Client.RequestRefusedException.class,
            refused -> {
              assertThat(refused.code()).isEqualTo("Long");
              assertThat(refused.getMessage()).hasSizeLessThan(2_000);
            });
  }

  @Test
  void the_message_of_an_error_is_readable_and_gets_no_control_characters() {
    var error =
        "<Error><Message>&quot;&lt;a&amp;lt;&gt;&quot;&#x1b;</Message></Error>"
            .getBytes(StandardCharsets.UTF_8);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(403, error.length);
            exchange.getResponseBody().write(error);
          }
        });

    assertThatThrownBy(() -> store.document("/bucket")).hasMessageEndingWith("\"<a&lt;>\"&#x1b;");
  }

  @Test
  void an_endless_document_is_a_failure() {
    server.createContext("/", exchange -> sendWithoutEnd(exchange, 200));

    assertThatThrownBy(() -> store.document("/bucket"))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("expected shorter ones");
  }

  @Test
  void endless_versions_of_one_key_are_a_failure() {
    var version =
        "<Version><Key>k</Key><ETag>%s</ETag><Size>1</Size><LastModified>2026-01-01T00:00:00Z</LastModified></Version>";
    var page =
        "<Listing><IsTruncated>true</IsTruncated><NextKeyMarker>k</NextKeyMarker>%s</Listing>"
            .formatted(version.formatted("e".repeat(4 << 20)))
            .getBytes(StandardCharsets.UTF_8);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(200, page.length);
            exchange.getResponseBody().write(page);
          }
        });

    assertThatThrownBy(new KeyListing(store, "bucket", true)::nextKey)
        .isInstanceOf(IOException.class)
        .hasMessageContaining("versions of one key");
  }

  @Test
  void the_copy_of_an_archive_does_not_ask_for_its_extraction() throws Exception {
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.getResponseHeaders().add("X-Amz-Meta-Snowball-Auto-Extract", "true");
            exchange.getResponseHeaders().add("X-Amz-Meta-By", "me");
            exchange.sendResponseHeaders(200, -1);
          }
        });
    var head = store.send("HEAD", "/bucket/k", Headers.EMPTY, BodyHandlers.discarding());
    var version = new ListedVersion("k", ListedVersion.NO_ID, false, "e", 1, Instant.EPOCH, "");

    assertThat(
            VersionCopier.attributes(
                    store, new SourceBucket("bucket", "copy", true, ""), version, head)
                .build())
        .hasToString("x-amz-meta-by: me\n");
  }
}
