package ninebark.gateway.http;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseDecoder;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import ninebark.gateway.http.client.AddressRule;
import ninebark.gateway.http.message.Headers;
import ninebark.storagenode.failure.Failures;

/**
 * Connections to one web server, which stay open between requests. For small messages, the JDK's
 * client needs several times as much CPU time.
 *
 * <p>Threads: safe. An event loop reads the responses.
 */
public final class WebConnections implements AutoCloseable {
  private static final int HEAD_BYTES = 512;
  private static final int MAX_BODY_BYTES = 64 << 10;

  private final URI url;
  private final Duration timeout;
  private final int port;
  private final Optional<SSLContext> tls;
  private final EventLoopGroup loop =
      new MultiThreadIoEventLoopGroup(
          1, new DefaultThreadFactory("web-client", true), NioIoHandler.newFactory());

  /** Unused connections, the last used first. */
  private final Deque<Connection> unused = new ConcurrentLinkedDeque<>();

  /**
   * A POST request.
   *
   * @param headers all but the length
   */
  @SuppressWarnings("ArrayRecordComponent") // It is never changed or compared.
  public record Request(Headers headers, byte[] body) {}

  /**
   * @param body the beginning
   */
  public record Response(int status, String body) {}

  /** The server has closed the connection, as it may do with an unused one at any time. */
  private static final class ConnectionClosedException extends IOException {
    private static final long serialVersionUID = 1;

    ConnectionClosedException(Throwable cause) {
      super("the server closed the connection without a response", cause);
    }
  }

  /**
   * @param url receives all requests
   * @param tls for HTTPS; empty for plain HTTP
   * @param timeout maximum time to connect, and for a response. Connections that were unused for
   *     longer are not used again
   */
  public WebConnections(URI url, Optional<SSLContext> tls, Duration timeout) {
    this.url = url;
    this.tls = tls;
    this.timeout = timeout;
    port = url.getPort() >= 0 ? url.getPort() : tls.isPresent() ? 443 : 80;
  }

  /** Sends a request, and returns its response. */
  public Response post(Request request) throws IOException, InterruptedException {
    return postEach(request, _ -> Optional.empty());
  }

  /**
   * Sends requests one after another, and returns the response to the last. The event loop sends
   * each further one, because waking the caller would cost as much as the request.
   *
   * @param next returns the request that follows a response, if any. It must not block
   * @throws IOException if the last request got no response
   */
  public Response postEach(Request first, Function<Response, Optional<Request>> next)
      throws IOException, InterruptedException {
    var series = new Series(encode(first), response -> next.apply(response).map(this::encode));
    while (series.unanswered.isPresent()) {
      if (loop.isShuttingDown()) {
        throw new IOException("the connections were closed");
      }
      var kept = takeUnused();
      var connection = kept.isPresent() ? kept.get() : connect();
      try {
        connection.send(series);
        if (connection.isKept()) {
          unused.push(connection);
        }
      } catch (ConnectionClosedException closed) {
        if (!connection.hasResponded) {
          throw closed;
        }
      }
    }
    return series.last;
  }

  /** Connects once, for HTTPS with a handshake, and sends nothing. */
  public void checkConnection() throws IOException, InterruptedException {
    var connection = connect();
    try {
      if (tls.isPresent()) {
        var _ = connection.handshake.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
      }
    } catch (ExecutionException failure) {
      throw new IOException("TLS failed: " + Failures.describe(failure.getCause()), failure);
    } catch (TimeoutException late) {
      throw new IOException("no handshake within " + seconds(timeout), late);
    } finally {
      connection.close();
    }
  }

  private Optional<Connection> takeUnused() {
    for (var next = unused.poll(); next != null; next = unused.poll()) {
      if (!next.isOld()) {
        return Optional.of(next);
      }
      next.close();
    }
    return Optional.empty();
  }

  private byte[] encode(Request request) {
    var headers = request.headers();
    var body = request.body();
    var head = new StringBuilder(HEAD_BYTES).append("POST ");
    head.append(url.getRawPath().isEmpty() ? "/" : url.getRawPath());
    if (url.getRawQuery() != null) {
      head.append('?').append(url.getRawQuery());
    }
    head.append(" HTTP/1.1\r\ncontent-length: ").append(body.length).append("\r\n");
    for (int at = 0; at < headers.count(); at++) {
      head.append(headers.name(at)).append(": ").append(headers.value(at)).append("\r\n");
    }
    var start = head.append("\r\n").toString().getBytes(StandardCharsets.ISO_8859_1);
    return ByteBuffer.allocate(start.length + body.length).put(start).put(body).array();
  }

  private Connection connect() throws IOException, InterruptedException {
    // Not read from the pipeline, which loses it when the server closes the connection at once.
    var connection = new Connection(timeout);
    var connecting =
        new Bootstrap()
            .group(loop)
            .channel(NioSocketChannel.class)
            .option(ChannelOption.TCP_NODELAY, true)
            // This thread waits, so that the event loop needs no timers.
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, 0)
            .handler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    if (tls.isPresent()) {
                      var engine = tls.get().createSSLEngine(url.getHost(), port);
                      engine.setUseClientMode(true);
                      var handler = new SslHandler(engine);
                      connection.handshake = handler.handshakeFuture();
                      channel.pipeline().addLast(handler);
                    }
                    channel.pipeline().addLast(new HttpResponseDecoder(), connection);
                  }
                })
            .connect(new InetSocketAddress(AddressRule.DECLARED.resolve(url.getHost()), port));
    // Netty's own wait uses a monitor, which would make simulations depend on a real thread.
    var connected = new CompletableFuture<Connection>();
    var _ =
        connecting.addListener(result -> {
          if (result.isSuccess()) {
            connected.complete(connection);
          } else {
            connected.completeExceptionally(result.cause());
          }
        });
    try {
      return connected.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException failure) {
      var reason = failure.getCause();
      throw new IOException(
          reason instanceof ConnectException ? "connection refused" : Failures.describe(reason),
          reason);
    } catch (TimeoutException late) {
      throw new IOException("no connection within " + seconds(timeout), late);
    } finally {
      if (!connected.isDone()) {
        var _ = connecting.channel().close();
      }
    }
  }

  private static String seconds(Duration time) {
    return time.toMillis() / 1000.0 + " s";
  }

  @Override
  public void close() {
    var _ = loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }

  /** Requests that follow each other. Threads: the event loop while the caller waits. */
  private static final class Series {
    private final Function<Response, Optional<byte[]>> next;
    private Optional<byte[]> unanswered;
    private Response last;

    Series(byte[] first, Function<Response, Optional<byte[]>> next) {
      this.next = next;
      unanswered = Optional.of(first);
    }

    void answer(Response response) {
      last = response;
      unanswered = next.apply(response);
    }
  }

  /** A connection with one request at a time. */
  private static final class Connection extends SimpleChannelInboundHandler<HttpObject> {
    private final Duration timeout;
    private volatile Channel channel;

    /** Only set for HTTPS. */
    private volatile Future<Channel> handshake;

    private volatile long sentNanos = System.nanoTime();
    private volatile boolean hasResponded;

    /** The last series. Used by the event loop. */
    private Series series;

    /** Complete when this connection sends no more of the series. Used by the event loop. */
    private CompletableFuture<Void> end = CompletableFuture.completedFuture(null);

    /** True between a response and the next request of its series. Used by the event loop. */
    private boolean isNextDue;

    /** The last status and its body. Written by the event loop before the response is complete. */
    private HttpResponse head;

    private final ByteArrayOutputStream body = new ByteArrayOutputStream();

    Connection(Duration timeout) {
      this.timeout = timeout;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      channel = context.channel();
    }

    boolean isKept() {
      return HttpUtil.isKeepAlive(head) && channel.isActive();
    }

    boolean isOld() {
      return System.nanoTime() - sentNanos >= timeout.toNanos();
    }

    void close() {
      var _ = channel.close();
    }

    /** Sends requests until the series ends or the server announces the end of the connection. */
    void send(Series requests) throws IOException, InterruptedException {
      var ended = new CompletableFuture<Void>();
      sentNanos = System.nanoTime();
      try {
        channel.eventLoop().execute(() -> begin(requests, ended));
        await(ended);
      } catch (ExecutionException failure) {
        if (failure.getCause() instanceof IOException unanswered) {
          throw unanswered;
        }
        throw new IllegalStateException("the next request could not be made", failure.getCause());
      } finally {
        // The event loop must not go on without the caller.
        ended.cancel(false);
        if (ended.isCompletedExceptionally()) {
          close();
        }
      }
    }

    /** Waits for as long as each response comes in time. */
    private void await(CompletableFuture<Void> ended)
        throws IOException, InterruptedException, ExecutionException {
      while (true) {
        try {
          ended.get(sentNanos + timeout.toNanos() - System.nanoTime(), TimeUnit.NANOSECONDS);
          return;
        } catch (TimeoutException late) {
          if (isOld()) {
            throw new IOException("no response within " + seconds(timeout), late);
          }
        }
      }
    }

    private void begin(Series requests, CompletableFuture<Void> ended) {
      series = requests;
      end = ended;
      isNextDue = false;
      if (channel.isActive()) {
        write();
      } else {
        end.completeExceptionally(failure(new ClosedChannelException()));
      }
    }

    /** Writes the unanswered request. A failure leads to {@link #exceptionCaught}. */
    private void write() {
      sentNanos = System.nanoTime();
      var request = Unpooled.wrappedBuffer(series.unanswered.orElseThrow());
      var _ = channel.writeAndFlush(request, channel.voidPromise());
    }

    private void answer(Response response) {
      hasResponded = true;
      try {
        series.answer(response);
      } catch (RuntimeException bug) {
        end.completeExceptionally(bug);
        return;
      }
      isNextDue = series.unanswered.isPresent() && isKept();
      if (!isNextDue) {
        end.complete(null);
      }
    }

    /**
     * Writes only when all received bytes are decoded, so that none counts as the next response.
     */
    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
      if (isNextDue && !end.isDone()) {
        isNextDue = false;
        write();
      }
    }

    private static IOException failure(Throwable cause) {
      var reason = cause instanceof DecoderException ? cause.getCause() : cause;
      return reason instanceof SSLException
          ? new IOException(Failures.describe(reason), reason)
          : new ConnectionClosedException(reason);
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, HttpObject part) throws IOException {
      if (end.isDone() || isNextDue) {
        // No request is open. Otherwise, this would count as the response to the next one.
        end.completeExceptionally(failure(new ClosedChannelException()));
        var _ = context.close();
        return;
      }
      if (part.decoderResult().isFailure()) {
        end.completeExceptionally(
            new IOException("the response is not HTTP", part.decoderResult().cause()));
        var _ = context.close();
        return;
      }
      if (part instanceof HttpResponse next) {
        head = next;
        body.reset();
      }
      if (part instanceof HttpContent more) {
        var bytes = more.content();
        bytes.readBytes(body, Math.min(bytes.readableBytes(), MAX_BODY_BYTES - body.size()));
      }
      if (part instanceof LastHttpContent
          && head.status().codeClass() != HttpStatusClass.INFORMATIONAL) {
        answer(new Response(head.status().code(), body.toString(StandardCharsets.UTF_8)));
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      end.completeExceptionally(failure(new ClosedChannelException()));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      end.completeExceptionally(failure(cause));
      var _ = context.close();
    }
  }
}
