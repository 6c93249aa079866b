package ninebark.gateway.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One client's HTTP connection. Parses requests, hands each to a virtual thread, one after the
 * other, and sends the response. Pipelined requests wait in the receive buffer.
 *
 * <p>Each request takes the connection once round these states:
 *
 * <ol>
 *   <li>{@code HEAD} waits for a complete request head, and then starts the request's thread.
 *   <li>{@code BODY} passes the body to that thread, and reads only while its queue has room. A
 *       request without a body skips this state.
 *   <li>{@code SERVING} waits for the end of the response, and returns to {@code HEAD}.
 * </ol>
 *
 * <p>Any of them leads to {@code LINGERING} if the connection cannot be used again: after a
 * malformed request, a response before the end of the body, or if the client or a stopping server
 * wants no further request. That state sends the last bytes and discards what arrives for a while,
 * because a client that is still sending would otherwise get a reset instead of the response.
 *
 * <p>Memory: a connection reserves memory for an incomplete request head, for body bytes not yet
 * read, and for response bytes not yet sent. The request itself reserves more through its {@link
 * Exchange}, until the last byte of the response is sent.
 *
 * <p>Threads: the fields belong to the event loop; those that other threads read are volatile.
 * Invariant: at most one exchange at a time.
 */
// Failures of a channel arrive as exceptionCaught or channelInactive; its futures can be ignored.
@SuppressWarnings("FutureReturnValueIgnored")
final class Connection extends ChannelInboundHandlerAdapter {
  private static final Logger LOG = LoggerFactory.getLogger(Connection.class);

  private static final int READ_AHEAD_BYTES = 8 * 1024;

  /** Request line and headers together. S3 allows 8 KiB of headers; presigned URLs are long too. */
  private static final int MAX_HEAD_BYTES = 32 * 1024;

  /** Enough for the 180 cookies of 4 KiB that a browser keeps for one host. */
  private static final int MAX_COOKIE_DROPS = 32;

  /**
   * A request head up to this size is accepted even if unauthenticated clients occupy all their
   * memory, because it may contain credentials.
   */
  private static final int SMALL_HEAD_BYTES = 8 * 1024;

  /**
   * The most bytes of an unread body that are discarded before the connection is closed. A client
   * that still sends when the connection is closed may never see the response.
   */
  private static final long LINGER_BYTES = 1024 * 1024;

  /** Memory of a TLS session and of one record that has not arrived completely. */
  private static final long TLS_BYTES = 32 * 1024;

  private static final byte[] CONTINUE =
      "HTTP/1.1 100 Continue\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] LAST_CHUNK = "0\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

  private enum State {
    /** Between two requests, or within a request head. */
    HEAD,
    /** A request is being served while its body arrives. */
    BODY,
    /** A request is being served and has arrived completely. */
    SERVING,
    /** The last response was sent; arriving bytes are discarded until the connection closes. */
    LINGERING
  }

  private final HttpServer server;
  private final HttpConfig config;

  private volatile Channel channel;
  private volatile ClientMemory.Reservation memory;
  private volatile OutgoingBody outbound;
  private volatile long deadlineNanos;
  private volatile boolean armed;
  private volatile long idleSinceNanos;
  private volatile boolean idle;
  private volatile boolean wasServed;

  private ByteBuf received = Unpooled.EMPTY_BUFFER;
  private int scannedBytes;
  private int cookieDropCount;
  private boolean skippedEmptyLine;

  /**
   * Bytes reserved for {@link #received}. Only a partial request that waits for more bytes is
   * reserved.
   */
  private int reservedForReceived;

  private State state = State.HEAD;
  private volatile Optional<Exchange> current = Optional.empty();
  private BodyFraming framing = BodyFraming.none();
  private boolean continuePending;
  private volatile boolean inputClosed;
  private boolean isAboveLimit;
  private long discardedBytes;
  private OutputProgress lastProgress = new OutputProgress(0, 0);

  Connection(HttpServer server) {
    this.server = server;
    this.config = server.config();
  }

  /** Returns the address that connected, or the client of a proxy that only passes bytes on. */
  SocketAddress sender() {
    return channel.hasAttr(ProxyProtocolDecoder.CLIENT)
        ? channel.attr(ProxyProtocolDecoder.CLIENT).get()
        : channel.remoteAddress();
  }

  /** Returns the version of TLS that this client uses on the connection; empty if it does not. */
  Optional<String> tlsVersion(SocketAddress client) {
    var tls = channel.pipeline().get(SslHandler.class);
    return tls != null && client.equals(sender())
        ? Optional.of(tls.engine().getSession().getProtocol().replace("TLSv", ""))
        : Optional.empty();
  }

  @Override
  public void channelActive(ChannelHandlerContext ctx) {
    channel = ctx.channel();
    memory = server.memory().open(channel.remoteAddress(), this::evict);
    outbound = new OutgoingBody(channel, config, memory, server.isEncrypted());
    if (server.isEncrypted()) {
      memory.reserveEvicting(TLS_BYTES);
    }
    becomeIdle();
    switch (server.admit(this)) {
      case ADMITTED -> arm(config.keepAliveTimeout().toNanos());
      case REJECTED -> {
        isAboveLimit = true;
        if (server.isEncrypted()) {
          // The client can read an error only after the handshake, so its request is awaited.
          arm(config.internal().lingerTimeout().toNanos());
        } else {
          rejectAboveLimit();
        }
      }
      case CLOSED -> ctx.close();
    }
    updateReading();
  }

  private void rejectAboveLimit() {
    reject(
        server
            .service()
            .reject(
                Rejection.TOO_MANY_CONNECTIONS, "There are too many connections to this server."));
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    server.closed(this);
    disarm();
    releaseReceived();
    if (server.isEncrypted()) {
      memory.release(TLS_BYTES);
    }
    memory.close();
    current.ifPresent(exchange ->
        exchange
            .incoming()
            .fail(
                new ClientConnectionException(
                    ClientConnectionException.Kind.DISCONNECTED,
                    "the client closed the connection")));
    outbound.wake();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    // Any client can cause a reset or an error of TLS, so only the server's own faults are logged.
    if (!(cause instanceof IOException || cause instanceof DecoderException)) {
      LOG.error(
          "connection from {}: closed after an internal error",
          ctx.channel().remoteAddress(),
          cause);
    }
    ctx.close();
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event instanceof TlsDetector.PlainRequest(var response) && state != State.LINGERING) {
      linger(ByteBufUtil.writeAscii(ctx.alloc(), response));
      updateReading();
    } else if (event instanceof ChannelInputShutdownEvent) {
      inputClosed = true;
      switch (state) {
        // Earlier responses may not be sent completely yet.
        case HEAD -> linger(Unpooled.EMPTY_BUFFER);
        case LINGERING -> {
          if (outbound.unsentBytes() == 0) {
            ctx.close();
          }
        }
        case BODY ->
            current.ifPresent(exchange ->
                exchange
                    .incoming()
                    .fail(
                        new ClientConnectionException(
                            ClientConnectionException.Kind.TRUNCATED,
                            "the body ended before its announced length")));
        case SERVING -> {}
      }
      updateReading();
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext ctx) {
    if (ctx.channel().isWritable()) {
      outbound.wake();
    }
    if (state == State.HEAD) {
      proceed();
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    var bytes = (ByteBuf) message;
    memory.transferred(bytes.readableBytes());
    if (isAboveLimit && state != State.LINGERING) {
      rejectAboveLimit();
    }
    if (state == State.LINGERING) {
      discardedBytes += bytes.readableBytes();
      bytes.release();
      if (discardedBytes > LINGER_BYTES) {
        ctx.close();
      }
      return;
    }
    if (received.isReadable()) {
      copyReceived(bytes.readableBytes());
      received.writeBytes(bytes);
      bytes.release();
    } else {
      received.release();
      received = bytes;
      scannedBytes = 0;
    }
    proceed();
  }

  private void proceed() {
    process();
    compactReceived();
    updateReading();
  }

  /**
   * Reads the socket exactly while the connection has use and room for more bytes. This is the only
   * place that starts and stops reading. It must run after each event on the event loop, because
   * any may have changed the answer.
   */
  private void updateReading() {
    channel.config().setAutoRead(mayReceive());
  }

  private boolean mayReceive() {
    return switch (state) {
      // A client that pipelines requests must read the responses.
      case HEAD -> channel.isWritable();
      case BODY -> current.orElseThrow().incoming().mayReceive();
      case SERVING ->
          received.readableBytes() < READ_AHEAD_BYTES && received.capacity() <= reservedForReceived;
      case LINGERING -> true;
    };
  }

  /** Changes the connection on its event loop, unless that has ended and closed the connection. */
  private void execute(Runnable change) {
    try {
      channel
          .eventLoop()
          .execute(() -> {
            change.run();
            updateReading();
          });
    } catch (RejectedExecutionException stopped) {
      LOG.debug("a request has outlasted the time that a closing server gives it", stopped);
    }
  }

  /** Lets the event loop decide again whether to read the socket. */
  void wake() {
    execute(() -> {});
  }

  /**
   * Releases the large receive buffer after each read. Only a partial request is kept, in a buffer
   * of its size.
   */
  private void compactReceived() {
    if (received.isReadable()) {
      copyReceived(0);
    } else {
      received.release();
      received = Unpooled.EMPTY_BUFFER;
    }
    reserveReceived();
  }

  /** Copies the unread bytes out of the pooled receive buffer, into one with room for more. */
  private void copyReceived(int room) {
    if (!received.hasArray()) {
      var copy = Unpooled.buffer(received.readableBytes() + room);
      copy.writeBytes(received);
      received.release();
      received = copy;
    }
  }

  private void reserveReceived() {
    int capacity = received.capacity();
    int growth = capacity - reservedForReceived;
    reservedForReceived = capacity;
    if (growth <= 0) {
      memory.release(-growth);
    } else if (state == State.HEAD && capacity <= SMALL_HEAD_BYTES) {
      memory.reserveEvicting(growth);
    } else if (!memory.tryReserve(growth)) {
      reservedForReceived -= growth;
      if (state == State.HEAD) {
        // A response would cost more than an attack with many connections leaves.
        channel.close();
      }
    }
  }

  private void releaseReceived() {
    received.release();
    received = Unpooled.EMPTY_BUFFER;
    memory.release(reservedForReceived);
    reservedForReceived = 0;
  }

  /** Parses as much of the received bytes as possible. */
  private void process() {
    while (true) {
      switch (state) {
        case HEAD -> {
          if (!channel.isWritable()) {
            // The client pipelines requests without reading the responses.
            return;
          }
          if (!parseHead()) {
            return;
          }
          // The request is served after the body bytes that came with the head are queued, so that
          // it never waits for a small body.
          boolean complete = state != State.BODY || receiveBody();
          memory.setWaitingForClient(false);
          idle = false;
          wasServed = true;
          server.serve(current.orElseThrow());
          if (!complete) {
            return;
          }
        }
        case BODY -> {
          if (!receiveBody()) {
            return;
          }
        }
        case SERVING, LINGERING -> {
          return;
        }
      }
    }
  }

  /**
   * Skips one empty line before the request line: some clients send one after a body (RFC 9112
   * 2.2). A second one is refused.
   */
  private void skipEmptyLine() {
    int start = received.readerIndex();
    if (!skippedEmptyLine
        && received.readableBytes() >= 2
        && received.getByte(start) == '\r'
        && received.getByte(start + 1) == '\n') {
      received.skipBytes(2);
      scannedBytes = 0;
      skippedEmptyLine = true;
    }
  }

  /** Returns true if a request head is complete; its exchange is then the current one. */
  private boolean parseHead() {
    skipEmptyLine();
    if (!received.isReadable()) {
      return false;
    }
    if (scannedBytes == 0) {
      memory.startRequest();
      arm(config.internal().headTimeout().toNanos());
    }
    int start = received.readerIndex();
    while (true) {
      int from = start + scannedBytes;
      int end = received.indexOf(from, received.writerIndex(), (byte) '\n');
      if (end < 0 || end - start >= MAX_HEAD_BYTES) {
        scannedBytes = received.readableBytes();
        if (scannedBytes >= MAX_HEAD_BYTES
            && cookieDropCount < MAX_COOKIE_DROPS
            && CookieFlood.drop(received, MAX_HEAD_BYTES)) {
          cookieDropCount++;
          start = received.readerIndex();
          // Not 0, which would begin the time limit of the head again.
          scannedBytes = 1;
          continue;
        }
        if (scannedBytes >= MAX_HEAD_BYTES) {
          reject(
              server
                  .service()
                  .reject(
                      Rejection.HEAD_TOO_LARGE,
                      "The request line and headers exceed " + MAX_HEAD_BYTES + " bytes."));
        }
        return false;
      }
      scannedBytes = end + 1 - start;
      boolean afterCarriageReturn = end > start && received.getByte(end - 1) == '\r';
      if (!afterCarriageReturn) {
        reject(
            server.service().reject(Rejection.MALFORMED, "A line ends without a carriage return."));
        return false;
      }
      if (end == start + 1 || (end - 2 >= start && received.getByte(end - 2) == '\n')) {
        break;
      }
    }
    var bytes = new byte[scannedBytes];
    received.readBytes(bytes);
    scannedBytes = 0;
    cookieDropCount = 0;
    skippedEmptyLine = false;
    disarm();
    return beginExchange(bytes);
  }

  /** Returns true if a complete request head is valid; its exchange is then the current one. */
  private boolean beginExchange(byte[] bytes) {
    RequestHead head;
    TrustedProxies.Origin origin;
    try {
      head = RequestHead.parse(bytes);
      origin = server.proxies().origin(sender(), server.isEncrypted(), head.headers());
    } catch (MalformedRequestException bad) {
      reject(server.service().reject(Rejection.MALFORMED, bad.getMessage()));
      return false;
    }
    var incoming = new IncomingBody(this, config, head.expectsContinue());
    var exchange = new Exchange(this, head, origin, bytes.length, incoming);
    current = Optional.of(exchange);
    framing = BodyFraming.of(head.framing());
    if (framing.isDone()) {
      incoming.end();
      state = State.SERVING;
    } else {
      state = State.BODY;
    }
    continuePending = head.expectsContinue();
    return true;
  }

  /** Returns true if the body is complete. */
  private boolean receiveBody() {
    var incoming = current.orElseThrow().incoming();
    // Each read adds one piece to the queue. Otherwise a body in chunks of one byte would add
    // thousands.
    var payload = Unpooled.EMPTY_BUFFER;
    try {
      while (received.isReadable() && !framing.isDone()) {
        int count = framing.payload(received);
        if (count == 0) {
          continue;
        }
        framing.consume(count);
        if (count == received.readableBytes() && !payload.isReadable()) {
          payload = received;
          received = Unpooled.EMPTY_BUFFER;
        } else {
          if (!payload.isReadable()) {
            payload = channel.alloc().buffer(received.readableBytes());
          }
          payload.writeBytes(received, count);
        }
      }
      if (payload.isReadable()) {
        incoming.offer(payload);
      }
    } catch (MalformedRequestException bad) {
      payload.release();
      incoming.fail(
          new ClientConnectionException(
              ClientConnectionException.Kind.MALFORMED, bad.getMessage()));
      state = State.LINGERING;
      return false;
    }
    if (framing.isDone()) {
      incoming.end();
      state = State.SERVING;
      return true;
    }
    return false;
  }

  private void reject(HttpService.FullResponse response) {
    state = State.LINGERING;
    var out =
        ResponseFormat.head(
            response.head(),
            OptionalLong.of(response.body().length),
            false,
            true,
            response.body().length);
    out.writeBytes(response.body());
    linger(out);
  }

  /** Ends the output, in TLS with the alert that distinguishes the end from an attack. */
  private void shutdownOutput() {
    var output = (DuplexChannel) channel;
    var tls = channel.pipeline().get(SslHandler.class);
    if (tls == null) {
      output.shutdownOutput();
    } else {
      tls.closeOutbound().addListener(sent -> output.shutdownOutput());
    }
  }

  /** Sends the last bytes of this connection, then discards what arrives until it closes. */
  private void linger(ByteBuf out) {
    state = State.LINGERING;
    idle = false;
    releaseReceived();
    arm(config.internal().writeTimeout().toNanos());
    channel
        .writeAndFlush(out)
        .addListener(sent -> {
          if (!sent.isSuccess() || inputClosed) {
            channel.close();
          } else {
            arm(config.internal().lingerTimeout().toNanos());
            // The response is sent: when connections run out, this connection is closed first.
            wasServed = false;
            becomeIdle();
            shutdownOutput();
          }
        });
  }

  private void finishExchange(Exchange exchange, boolean close) {
    exchange.incoming().abandon();
    memory.setWaitingForClient(true);
    current = Optional.empty();
    if (!channel.isActive()) {
      state = State.LINGERING;
      return;
    }
    if (close || inputClosed || server.isDraining()) {
      linger(Unpooled.EMPTY_BUFFER);
    } else {
      state = State.HEAD;
      scannedBytes = 0;
      arm(config.keepAliveTimeout().toNanos());
      becomeIdle();
      proceed();
    }
  }

  /**
   * Ends the request or the connection because {@link ClientMemory} gave its memory to another
   * client. An upload gets an error response; anything else is closed.
   */
  private void evict() {
    execute(() -> {
      if (!memory.isWaitingForClient()) {
        // The client has sent or read everything in the meantime, so the server no longer
        // waits for it.
        memory.cancelEviction();
        return;
      }
      var receiving = current.filter(exchange -> !exchange.incoming().isReceived());
      if (receiving.isPresent()) {
        receiving
            .get()
            .incoming()
            .fail(
                new ClientConnectionException(
                    ClientConnectionException.Kind.STALLED,
                    "the request body arrived more slowly than those of other clients while"
                        + " memory was short"));
      } else {
        channel.close();
      }
    });
  }

  private void arm(long nanos) {
    long now = System.nanoTime();
    lastProgress = new OutputProgress(outbound.unsentBytes(), now);
    deadlineNanos = now + nanos;
    armed = true;
    server.scheduleCheck();
  }

  private void disarm() {
    armed = false;
    server.scheduleCheck();
  }

  /**
   * Closes the connection if its deadline has passed. Returns the nanoseconds for which it needs no
   * further check, which are none during a request.
   */
  long check(long nowNanos) {
    current.ifPresent(exchange -> exchange.incoming().check(nowNanos));
    if (armed && nowNanos - deadlineNanos > 0) {
      execute(this::expire);
    }
    return armed && current.isEmpty() ? deadlineNanos - nowNanos : 0;
  }

  private void expire() {
    if (!armed || System.nanoTime() - deadlineNanos < 0) {
      return;
    }
    if (outbound.isReading(lastProgress, outbound.unsentBytes())) {
      // The client reads the last response slowly, but fast enough.
      arm(config.internal().writeTimeout().toNanos());
      return;
    }
    disarm();
    if (state == State.HEAD && received.isReadable() && outbound.unsentBytes() == 0) {
      reject(
          server
              .service()
              .reject(
                  Rejection.HEAD_TOO_SLOW,
                  "The head of the request did not arrive within the timeout period."));
    } else {
      channel.close();
    }
  }

  /**
   * Returns the time since when the connection waits for a request head; empty while a request is
   * served.
   */
  OptionalLong idleSinceNanos() {
    return idle ? OptionalLong.of(idleSinceNanos) : OptionalLong.empty();
  }

  /** Returns false once the client has closed its side, which only a write would otherwise show. */
  boolean isOpen() {
    return channel.isActive() && !inputClosed;
  }

  boolean wasServed() {
    return wasServed;
  }

  /** Closes the connection to make room for others, unless it is in use again. */
  void closeIdle() {
    execute(() -> {
      boolean isIdle = state == State.HEAD || state == State.LINGERING;
      if (isIdle && outbound.unsentBytes() == 0) {
        channel.close();
      } else if (channel.isActive()) {
        server.keep(this);
      }
    });
  }

  private void becomeIdle() {
    idleSinceNanos = System.nanoTime();
    idle = true;
  }

  /** Accepts no further request. A connection without a request closes at once. */
  void drain() {
    execute(() -> {
      if (state == State.HEAD && !received.isReadable()) {
        linger(Unpooled.EMPTY_BUFFER);
      }
    });
  }

  void abort() {
    execute(() -> {
      current.ifPresent(exchange -> exchange.incoming().abandon());
      current.ifPresent(exchange -> memory.release(exchange.reservedBytes()));
      if (current.isPresent()) {
        current = Optional.empty();
        server.requestDone();
      }
      state = State.LINGERING;
      channel.close();
    });
  }

  void sendContinue() {
    execute(() -> {
      if (continuePending && state != State.LINGERING) {
        channel.writeAndFlush(Unpooled.wrappedBuffer(CONTINUE));
      }
      continuePending = false;
    });
  }

  private boolean mustClose(Exchange exchange) {
    // A client that expected 100 Continue and got a final response may or may not send the body.
    // And botocore would take the status of that response for its next one on this connection.
    boolean continueUnsent = exchange.head().expectsContinue() && !exchange.incoming().wasRead();
    return !exchange.head().keepAlive()
        || continueUnsent
        || !exchange.incoming().isReceived()
        || !server.keepsConnections();
  }

  void respond(Exchange exchange, ResponseHead head, byte[] body, OptionalLong length) {
    boolean close = mustClose(exchange);
    var out = ResponseFormat.head(head, length, false, close, body.length);
    out.writeBytes(body);
    execute(() -> {
      send(exchange, out);
      finishExchange(exchange, close);
    });
  }

  /**
   * Sends the last bytes of a response. The request ends, and its memory is released, when the
   * client has received them; a server that closes waits for that.
   */
  private void send(Exchange exchange, ByteBuf last) {
    channel
        .writeAndFlush(last)
        .addListener(sent -> {
          memory.release(exchange.reservedBytes());
          server.requestDone();
        });
  }

  void begin(Exchange exchange, ResponseHead head, OptionalLong length, boolean chunked) {
    outbound.begin(ResponseFormat.head(head, length, chunked, mustClose(exchange), 0));
  }

  CpuShares cpuShares() {
    return server.cpuShares();
  }

  ClientMemory.Reservation memory() {
    return memory;
  }

  OutgoingBody outbound() {
    return outbound;
  }

  void finish(Exchange exchange, boolean chunked) {
    boolean close = mustClose(exchange);
    var last = chunked ? Unpooled.wrappedBuffer(LAST_CHUNK) : Unpooled.EMPTY_BUFFER;
    execute(() -> {
      send(exchange, last);
      finishExchange(exchange, close);
    });
  }
}
