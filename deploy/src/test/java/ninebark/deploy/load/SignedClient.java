package ninebark.deploy.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicInteger;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.erasure.checksum.Sha256;
import ninebark.gateway.access.sigv4.Signer;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.QueryParameters;

/** Sends requests of the root user with less CPU time than the SDK needs. Threads: safe. */
final class SignedClient implements AutoCloseable {
  private static final Signer SIGNER =
      new Signer(StoreProcess.ACCESS_KEY, StoreProcess.SECRET_KEY, "us-east-1");

  /** As many as the SDK makes. */
  private static final int MAX_ATTEMPTS = 4;

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final URI endpoint;
  private final AtomicInteger retryCount = new AtomicInteger();

  SignedClient(URI endpoint) {
    this.endpoint = endpoint;
  }

  /**
   * Sends a request, which must succeed. It is retried after 503.
   *
   * @param headers names and values in turn
   */
  HttpResponse<String> send(
      String method, String path, String query, byte[] body, String... headers)
      throws IOException, InterruptedException {
    var given = Headers.builder().add("host", endpoint.getAuthority());
    for (int i = 0; i < headers.length; i += 2) {
      given.add(headers[i], headers[i + 1]);
    }
    var parameters = QueryParameters.parse(query, 10).orElseThrow();
    var signed =
        SIGNER.sign(method, path, parameters, given.build(), Sha256.hex(body), Instant.now());
    var request =
        HttpRequest.newBuilder(URI.create(endpoint + path + (query.isEmpty() ? "" : "?" + query)))
            .method(method, HttpRequest.BodyPublishers.ofByteArray(body));
    for (int i = 0; i < signed.headers().count(); i++) {
      if (!signed.headers().name(i).equals("host")) {
        request.header(signed.headers().name(i), signed.headers().value(i));
      }
    }
    for (int attempt = 1; ; attempt++) {
      var response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
      if (response.statusCode() != 503 || attempt == MAX_ATTEMPTS) {
        assertThat(response.statusCode()).as(response::body).isBetween(200, 299);
        return response;
      }
      retryCount.incrementAndGet();
    }
  }

  int retryCount() {
    return retryCount.get();
  }

  @Override
  public void close() {
    http.shutdownNow();
  }
}
