package ninebark.deploy.simulation;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.Authenticator;
import java.net.CookieHandler;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import ninebark.gateway.http.message.Headers;

/**
 * The JDK's HTTP client on simulated sockets, for the requests that processes of the store send.
 * {@link SimulationAgent} redirects {@link HttpClient#newBuilder} to it. Threads: safe.
 */
public final class SimulatedHttpClient extends HttpClient {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  /** Connections that no request uses, by server. */
  private final Map<InetSocketAddress, ArrayDeque<HttpConnection>> idle = new HashMap<>();

  private SimulatedHttpClient() {}

  /** Replaces the method of {@link HttpClient}. */
  public static HttpClient.Builder newBuilder() {
    return new Settings();
  }

  /** Settings, of which none matters in a simulation. */
  private static final class Settings implements HttpClient.Builder {
    @Override
    public HttpClient.Builder cookieHandler(CookieHandler handler) {
      return this;
    }

    @Override
    public HttpClient.Builder connectTimeout(Duration timeout) {
      return this;
    }

    @Override
    public HttpClient.Builder sslContext(SSLContext context) {
      return this;
    }

    @Override
    public HttpClient.Builder sslParameters(SSLParameters parameters) {
      return this;
    }

    @Override
    public HttpClient.Builder executor(Executor executor) {
      return this;
    }

    @Override
    public HttpClient.Builder followRedirects(Redirect policy) {
      return this;
    }

    @Override
    public HttpClient.Builder version(Version version) {
      return this;
    }

    @Override
    public HttpClient.Builder priority(int priority) {
      return this;
    }

    @Override
    public HttpClient.Builder proxy(ProxySelector selector) {
      return this;
    }

    @Override
    public HttpClient.Builder authenticator(Authenticator authenticator) {
      return this;
    }

    @Override
    public HttpClient build() {
      return new SimulatedHttpClient();
    }
  }

  private record Received<T>(HttpRequest request, int statusCode, HttpHeaders headers, T body)
      implements HttpResponse<T> {
    @Override
    public Optional<HttpResponse<T>> previousResponse() {
      return Optional.empty();
    }

    @Override
    public Optional<SSLSession> sslSession() {
      return Optional.empty();
    }

    @Override
    public URI uri() {
      return request.uri();
    }

    @Override
    public Version version() {
      return Version.HTTP_1_1;
    }
  }

  private record Head(int statusCode, HttpHeaders headers) implements HttpResponse.ResponseInfo {
    @Override
    public Version version() {
      return Version.HTTP_1_1;
    }
  }

  /** Collects the body of a request. */
  private static final class Collector implements Flow.Subscriber<ByteBuffer> {
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final CompletableFuture<byte[]> all = new CompletableFuture<>();

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(ByteBuffer piece) {
      var copy = new byte[piece.remaining()];
      piece.get(copy);
      bytes.writeBytes(copy);
    }

    @Override
    public void onError(Throwable failure) {
      all.completeExceptionally(failure);
    }

    @Override
    public void onComplete() {
      all.complete(bytes.toByteArray());
    }
  }

  @Override
  public <T> HttpResponse<T> send(HttpRequest request, HttpResponse.BodyHandler<T> handler)
      throws IOException, InterruptedException {
    var uri = request.uri();
    var server = new InetSocketAddress(InetAddress.getByName(uri.getHost()), uri.getPort());
    var headers = Headers.builder().add("host", uri.getRawAuthority());
    request.headers().map().forEach((name, all) -> all.forEach(one -> headers.add(name, one)));
    var target =
        uri.getRawQuery() == null ? uri.getRawPath() : uri.getRawPath() + "?" + uri.getRawQuery();
    var connection =
        Optional.ofNullable(idle.computeIfAbsent(server, _ -> new ArrayDeque<>()).poll())
            .orElseGet(() -> new HttpConnection(SimulatedSockets.network().scheduler(), server));
    try {
      var response =
          connection.send(
              request.method(),
              target,
              headers.build(),
              body(request),
              request.expectContinue(),
              request.timeout().filter(limit -> limit.compareTo(TIMEOUT) < 0).orElse(TIMEOUT));
      idle.get(server).add(connection);
      var head = new Head(response.status(), headers(response));
      return new Received<>(
          request, response.status(), head.headers, read(response.body(), handler.apply(head)));
    } catch (SocketTimeoutException late) {
      // It is an InterruptedIOException too, but an interrupt would end the worker that waits.
      throw new HttpTimeoutException(late.getMessage());
    } catch (InterruptedIOException interrupted) {
      var _ = Thread.interrupted();
      var stopped = new InterruptedException(interrupted.getMessage());
      stopped.initCause(interrupted);
      throw stopped;
    }
  }

  private static HttpHeaders headers(HttpConnection.Response response) {
    Map<String, List<String>> all = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    for (int at = 0; at < response.headers().count(); at++) {
      all.computeIfAbsent(response.headers().name(at), _ -> new ArrayList<>())
          .add(response.headers().value(at));
    }
    return HttpHeaders.of(all, (_, _) -> true);
  }

  private static byte[] body(HttpRequest request) throws IOException, InterruptedException {
    if (request.bodyPublisher().isEmpty()) {
      return new byte[0];
    }
    var collector = new Collector();
    request.bodyPublisher().get().subscribe(collector);
    return get(collector.all);
  }

  private static <T> T read(byte[] body, HttpResponse.BodySubscriber<T> subscriber)
      throws IOException, InterruptedException {
    subscriber.onSubscribe(
        new Flow.Subscription() {
          @Override
          public void request(long count) {
            // Each subscriber of the JDK accepts one piece and the end at once.
          }

          @Override
          public void cancel() {
            // The body has arrived already.
          }
        });
    if (body.length > 0) {
      subscriber.onNext(List.of(ByteBuffer.wrap(body)));
    }
    subscriber.onComplete();
    return get(subscriber.getBody().toCompletableFuture());
  }

  private static <T> T get(CompletableFuture<T> future) throws IOException, InterruptedException {
    try {
      return future.get();
    } catch (ExecutionException failed) {
      throw failed.getCause() instanceof IOException failure
          ? failure
          : new IOException(failed.getCause());
    }
  }

  @Override
  public <T> CompletableFuture<HttpResponse<T>> sendAsync(
      HttpRequest request, HttpResponse.BodyHandler<T> handler) {
    var response = new CompletableFuture<HttpResponse<T>>();
    Thread.ofVirtual()
        .name("http")
        .start(() -> {
          try {
            response.complete(send(request, handler));
          } catch (IOException | InterruptedException | RuntimeException failure) {
            response.completeExceptionally(failure);
          }
        });
    return response;
  }

  @Override
  public <T> CompletableFuture<HttpResponse<T>> sendAsync(
      HttpRequest request,
      HttpResponse.BodyHandler<T> handler,
      HttpResponse.PushPromiseHandler<T> promises) {
    return sendAsync(request, handler);
  }

  @Override
  public Optional<CookieHandler> cookieHandler() {
    return Optional.empty();
  }

  @Override
  public Optional<Duration> connectTimeout() {
    return Optional.empty();
  }

  @Override
  public Redirect followRedirects() {
    return Redirect.NEVER;
  }

  @Override
  public Optional<ProxySelector> proxy() {
    return Optional.empty();
  }

  @Override
  public SSLContext sslContext() {
    throw new UnsupportedOperationException("TLS is not simulated");
  }

  @Override
  public SSLParameters sslParameters() {
    return new SSLParameters();
  }

  @Override
  public Optional<Authenticator> authenticator() {
    return Optional.empty();
  }

  @Override
  public Version version() {
    return Version.HTTP_1_1;
  }

  @Override
  public Optional<Executor> executor() {
    return Optional.empty();
  }

  @Override
  public void close() {
    idle.clear();
  }
}
