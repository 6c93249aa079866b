package ninebark.storagenode.wire;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLSession;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.DiskFile;
import ninebark.storagenode.trust.CertificateName;
import ninebark.storagenode.trust.ClusterSecurity;

/**
 * One connection between a node and a client of its disks: sends and receives frames.
 *
 * <p>Threads: the event loop calls the endpoint; any thread may send.
 */
final class FrameChannel extends ChannelInboundHandlerAdapter {
  /** The user of a connection. Called on the event loop: must not block. */
  interface Endpoint extends FrameReader.Receiver {
    /** Sets the connection, before any other call. */
    void attached(FrameChannel frames);

    /** Called when the peer is authenticated; frames may be sent from now on. */
    void opened();

    /** Called once when the connection has ended, whether or not it was opened. */
    void closed(IOException reason);
  }

  /** Time for each step of opening a connection: the socket, its certificates, the greeting. */
  static final Duration OPEN_TIMEOUT = Duration.ofSeconds(2);

  private static final Duration CLOSE_TIMEOUT = Duration.ofMillis(100);

  /** Up to 256 KiB, so that most shards arrive in one read and are decrypted in one step. */
  private static final RecvByteBufAllocator RECEIVE_BUFFERS =
      new AdaptiveRecvByteBufAllocator(64, 2048, 256 << 10);

  private final Channel channel;
  private final Endpoint endpoint;
  private final FrameReader reader;
  private final boolean encrypted;
  private final ClusterSecurity security;

  /** False once the peer is removed from the cluster. Set by the handshake. */
  private BooleanSupplier isPeerAccepted = () -> true;

  private boolean closed;
  private Optional<IOException> failure = Optional.empty();
  private volatile long lastReceivedNanos = System.nanoTime();

  private FrameChannel(
      Channel channel, Endpoint endpoint, boolean encrypted, ClusterSecurity security) {
    this.security = security;
    this.channel = channel;
    this.endpoint = endpoint;
    this.encrypted = encrypted;
    reader = new FrameReader(endpoint);
  }

  /** Attaches an endpoint to a new connection. */
  static void install(
      Channel channel, ClusterSecurity security, Optional<SslHandler> tls, Endpoint endpoint) {
    var frames = new FrameChannel(channel, endpoint, tls.isPresent(), security);
    endpoint.attached(frames);
    channel.config().setRecvByteBufAllocator(RECEIVE_BUFFERS);
    // Netty's default allocator requests most of these long buffers from the system.
    channel.config().setAllocator(PooledByteBufAllocator.DEFAULT);
    if (tls.isPresent()) {
      tls.get().setHandshakeTimeoutMillis(OPEN_TIMEOUT.toMillis());
      if (tls.get().engine().getUseClientMode()) {
        // Pending requests fail only when the channel closes, which a silent node must not delay.
        tls.get().setCloseNotifyFlushTimeoutMillis(CLOSE_TIMEOUT.toMillis());
      }
      // Encrypts each shard into one buffer, instead of one buffer for each record of 16 KiB.
      tls.get().setWrapDataSize(0);
      channel.pipeline().addLast(tls.get());
    }
    channel.pipeline().addLast(frames);
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    if (!encrypted) {
      endpoint.opened();
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof SslHandshakeCompletionEvent handshake) {
      if (handshake.isSuccess()) {
        if (security instanceof ClusterSecurity.MutualTls(var credentials)) {
          isPeerAccepted = credentials.acceptance(session());
        }
        endpoint.opened();
      } else {
        fail(
            new IOException(
                "TLS handshake failed: " + rootCause(handshake.cause()), handshake.cause()));
      }
    }
  }

  private static String rootCause(Throwable failure) {
    var deepest = failure;
    while (deepest.getCause() != null) {
      deepest = deepest.getCause();
    }
    return Failures.describe(deepest);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    var bytes = (ByteBuf) message;
    try {
      if (!isPeerAccepted.getAsBoolean()) {
        fail(new IOException("it is no longer on the list of members"));
      } else if (!closed) {
        lastReceivedNanos = System.nanoTime();
        for (ByteBuffer part : bytes.nioBuffers()) {
          reader.feed(part);
        }
      }
    } catch (WireFormatException broken) {
      fail(broken);
    } finally {
      bytes.release();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    connectionClosed();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    fail(cause instanceof IOException known ? known : new IOException(rootCause(cause), cause));
  }

  private void fail(IOException reason) {
    if (failure.isEmpty()) {
      failure = Optional.of(reason);
    }
    close();
  }

  private void connectionClosed() {
    if (!closed) {
      closed = true;
      reader.end();
      endpoint.closed(failure.orElseGet(() -> new IOException("connection closed")));
    }
  }

  /** Returns the time when the peer last sent anything. */
  long lastReceivedNanos() {
    return lastReceivedNanos;
  }

  // Sends a frame. {@code onSent} runs when the frame was sent or will never be; the endpoint
  // learns that the connection is closed.
  @SuppressWarnings("FutureReturnValueIgnored")
  void send(ByteBuffer headerAndFields, Optional<ByteBuf> body, Runnable onSent) {
    try {
      if (channel.eventLoop().inEventLoop()) {
        write(headerAndFields, body, onSent);
      } else {
        channel.eventLoop().execute(() -> write(headerAndFields, body, onSent));
      }
    } catch (RejectedExecutionException closed) {
      body.ifPresent(ByteBuf::release);
      onSent.run();
    }
  }

  @SuppressWarnings("FutureReturnValueIgnored")
  private void write(ByteBuffer headerAndFields, Optional<ByteBuf> body, Runnable onSent) {
    if (body.isEmpty()) {
      channel.writeAndFlush(Unpooled.wrappedBuffer(headerAndFields)).addListener(_ -> onSent.run());
    } else {
      channel.write(Unpooled.wrappedBuffer(headerAndFields));
      channel.writeAndFlush(body.get()).addListener(_ -> onSent.run());
    }
  }

  /** Pauses or resumes reading; a paused connection slows a fast sender down. */
  void setReading(boolean on) {
    channel.config().setAutoRead(on);
  }

  // Runs work after a delay, unless the event loop ends before.
  @SuppressWarnings("FutureReturnValueIgnored")
  void schedule(Duration delay, Runnable work) {
    channel.eventLoop().schedule(work, delay.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * Returns an empty buffer of this size. A long buffer is page-aligned, so that a disk can write
   * it without a copy.
   */
  ByteBuf allocateBody(int bytes) {
    if (bytes < DiskFile.DIRECT_WRITE_BYTES) {
      return channel.alloc().directBuffer(bytes, bytes);
    }
    int paddedBytes = bytes + DiskFile.PAGE_BYTES;
    var buffer = channel.alloc().directBuffer(paddedBytes, paddedBytes);
    int excess = buffer.nioBuffer(0, bytes).alignmentOffset(0, DiskFile.PAGE_BYTES);
    return buffer.slice(excess == 0 ? 0 : DiskFile.PAGE_BYTES - excess, bytes).clear();
  }

  /** Returns the identity in the peer's certificate; empty on a connection without TLS. */
  Optional<CertificateName> peerName() throws IOException {
    if (!encrypted) {
      return Optional.empty();
    }
    try {
      return Optional.of(CertificateName.of((X509Certificate) session().getPeerCertificates()[0]));
    } catch (CertificateException unusable) {
      throw new IOException(Failures.describe(unusable), unusable);
    }
  }

  private SSLSession session() {
    return channel.pipeline().get(SslHandler.class).engine().getSession();
  }

  String peer() {
    return AddressText.of(channel.remoteAddress());
  }

  // Closes the connection; the endpoint then fails the pending requests.
  @SuppressWarnings("FutureReturnValueIgnored")
  void close() {
    channel.close();
  }
}
