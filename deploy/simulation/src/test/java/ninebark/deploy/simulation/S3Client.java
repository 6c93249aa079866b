package ninebark.deploy.simulation;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import ninebark.gateway.access.sigv4.Signer;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.QueryParameters;

/**
 * An S3 client with signed requests, which keeps its connection. Threads: one at a time. Only its
 * own process may use it.
 */
final class S3Client implements AutoCloseable {
  private static final int LARGE_BYTES = 1 << 20;

  private final Scheduler scheduler;
  private final HttpConnection connection;
  private final Signer signer;

  S3Client(Scheduler scheduler, InetSocketAddress gateway, Signer signer) {
    this.scheduler = scheduler;
    connection = new HttpConnection(scheduler, gateway);
    this.signer = signer;
  }

  /**
   * Sends a request and returns its response. After a failure, its outcome is unknown.
   *
   * @param path percent-encoded
   * @param timeout of the whole request
   */
  HttpConnection.Response send(
      String method, String path, String query, Headers more, byte[] body, Duration timeout)
      throws IOException {
    var headers =
        signer
            .sign(
                method,
                path,
                QueryParameters.parse(query, 100).orElseThrow(),
                Headers.builder().add("host", "s3.test").build().and(more),
                "UNSIGNED-PAYLOAD",
                Instant.ofEpochMilli(scheduler.trueMillis()))
            .headers();
    var target = query.isEmpty() ? path : path + "?" + query;
    // Like the SDKs, waits before a large body: the server may refuse the request without it.
    return connection.send(method, target, headers, body, body.length > LARGE_BYTES, timeout);
  }

  @Override
  public void close() throws IOException {
    connection.close();
  }
}
