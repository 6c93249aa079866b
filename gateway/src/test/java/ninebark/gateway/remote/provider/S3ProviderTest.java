package ninebark.gateway.remote.provider;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Responses of a hostile provider. */
class S3ProviderTest {
  private HttpServer server;

  private S3Provider responding(int status, String document) throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(status, document.length());
            exchange.getResponseBody().write(document.getBytes(StandardCharsets.UTF_8));
          }
        });
    server.start();
    return new S3Provider(
        new ProviderAccess(
            "http://127.0.0.1:" + server.getAddress().getPort() + "/backup", "key", "secret"));
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  @ParameterizedTest
  @CsvSource({
    "400, InvalidRequest, true",
    "403, InvalidObjectState, true",
    "403, InvalidAccessKeyId, false"
  })
  void an_offline_or_encrypted_object_is_damage_but_a_refused_key_is_not(
      int status, String code, boolean isDamage) throws IOException {
    try (var provider = responding(status, "<Error><Code>" + code + "</Code></Error>")) {
      assertThatThrownBy(() -> provider.read("name", 0, 1))
          .hasMessageContaining(code)
          .matches(failure -> (failure instanceof DamagedObjectException) == isDamage);
    }
  }

  @Test
  void a_listing_that_repeats_its_page_fails() throws IOException {
    try (var provider =
        responding(
            200,
            "<List><IsTruncated>true</IsTruncated><NextContinuationToken>a</NextContinuationToken></List>")) {
      assertThatThrownBy(() -> provider.list("")).hasMessageContaining("without an end");
    }
  }
}
