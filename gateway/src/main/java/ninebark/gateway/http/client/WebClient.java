package ninebark.gateway.http.client;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpResponse.ResponseInfo;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import javax.net.ssl.SSLContext;

/**
 * An HTTP client that does not trust its servers. It checks their addresses, follows no redirect,
 * and limits the size and the time of responses. Threads: safe.
 */
public final class WebClient implements AutoCloseable {
  private final AddressRule addresses;
  private final int maxBytes;
  private final Semaphore freeBytes;
  private final HttpClient client;

  /**
   * A response.
   *
   * @param body of an error: only its beginning
   */
  public record Response<T>(URI uri, int statusCode, HttpHeaders headers, T body) {}

  /**
   * A handler that holds no more of a successful response than its reader asks for. That reader
   * must limit size and time.
   */
  public record Streamed<T>(BodyHandler<T> handler) implements BodyHandler<T> {
    @Override
    public BodySubscriber<T> apply(ResponseInfo head) {
      return handler.apply(head);
    }
  }

  /**
   * @param tls empty to accept the authorities of the JDK
   * @param maxBytes of all bodies together that are received at the same time
   */
  public WebClient(
      AddressRule addresses, Optional<SSLContext> tls, Duration connectTimeout, int maxBytes) {
    this.addresses = addresses;
    this.maxBytes = maxBytes;
    freeBytes = new Semaphore(maxBytes);
    var builder =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .followRedirects(HttpClient.Redirect.NEVER)
            .connectTimeout(connectTimeout);
    tls.ifPresent(builder::sslContext);
    client = builder.build();
  }

  /**
   * Sends a request.
   *
   * @param timeout until the end of the response; until its head if that is {@link Streamed}
   */
  public <T> Response<T> send(HttpRequest.Builder request, Duration timeout, BodyHandler<T> handler)
      throws IOException, InterruptedException {
    long endNanos = System.nanoTime() + timeout.toNanos();
    var built = request.timeout(timeout).build();
    addresses.check(built.uri().getHost());
    try (var body = new LimitedBody<>(handler, freeBytes, maxBytes)) {
      var head = client.send(built, body);
      return new Response<>(
          built.uri(), head.statusCode(), head.headers(), body.await(built.uri(), endNanos));
    }
  }

  /** Aborts all responses that are still being received. */
  @Override
  public void close() {
    client.shutdownNow();
    client.close();
  }
}
