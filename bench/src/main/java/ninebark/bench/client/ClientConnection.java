package ninebark.bench.client;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.net.ProtocolException;
import java.util.Optional;
import java.util.function.Consumer;
import ninebark.storagenode.failure.Failures;

/**
 * One keep-alive connection with one request at a time. It reconnects if it was closed between
 * requests. Threads: its event loop only. Invariant: each {@link #send} leads to exactly one
 * outcome.
 */
// Sharable, but used by one channel at a time: a new channel gets this handler after the previous
// one was closed, and isCurrent() ignores late events of the previous one.
@Sharable
public final class ClientConnection extends ChannelInboundHandlerAdapter {
  private sealed interface State {
    record Closed() implements State {}

    record Opening(Request request) implements State {}

    record Idle() implements State {}

    record Busy() implements State {}
  }

  private static final State CLOSED = new State.Closed();
  private static final State IDLE = new State.Idle();
  private static final State BUSY = new State.Busy();

  private final Transport transport;
  private final EventLoop loop;
  private final RequestWriter writer;
  private final Consumer<Outcome> listener;
  private final ResponseReader response;

  private State state = CLOSED;
  private Optional<Channel> channel = Optional.empty();
  private Optional<Framing> unsent = Optional.empty();
  private long sentNanos;

  ClientConnection(
      Transport transport, EventLoop loop, RequestWriter writer, Consumer<Outcome> listener) {
    this.transport = transport;
    this.loop = loop;
    this.writer = writer;
    this.listener = listener;
    this.response = new ResponseReader(writer.pattern());
  }

  /** Sends a request; its outcome is passed to the listener. */
  public void send(Request request) {
    sentNanos = System.nanoTime();
    switch (state) {
      case State.Closed() -> {
        state = new State.Opening(request);
        transport.connect(loop, writer.endpoint(), this, this::unreachable);
      }
      case State.Idle() -> write(request);
      case State.Opening _, State.Busy _ ->
          throw new IllegalStateException("a connection supports one request at a time");
    }
  }

  /** Returns true if the response to the current request has no body, whatever its headers say. */
  boolean expectsNoBody() {
    return response.isBodyless();
  }

  /** Fails the current request if it was sent before {@code oldestNanos}. */
  public void expire(long oldestNanos) {
    if ((state.equals(BUSY) || state instanceof State.Opening) && sentNanos - oldestNanos < 0) {
      fail("Timeout", "no response within the timeout");
    }
  }

  public void close() {
    state = CLOSED;
    closeChannel();
  }

  private void write(Request request) {
    state = BUSY;
    response.expect(request);
    var rest = writer.write(request, channel.orElseThrow());
    if (state.equals(BUSY)) {
      unsent = rest;
      pump();
    }
  }

  private void pump() {
    if (unsent.isEmpty()) {
      return;
    }
    var target = channel.orElseThrow();
    var framing = unsent.get();
    while (framing.hasNext() && target.isWritable()) {
      var _ = target.write(framing.next(), target.voidPromise());
    }
    target.flush();
    if (!framing.hasNext()) {
      unsent = Optional.empty();
    }
  }

  private void unreachable(Throwable cause) {
    if (state instanceof State.Opening) {
      fail("Unreachable", Failures.describe(cause));
    }
  }

  private void fail(String code, String what) {
    state = CLOSED;
    closeChannel();
    listener.accept(new Outcome.Broken(code, what));
  }

  private void closeChannel() {
    unsent = Optional.empty();
    channel.ifPresent(open -> {
      var _ = open.close();
    });
    channel = Optional.empty();
  }

  private void opened(Channel open) {
    if (state instanceof State.Opening(var request)) {
      channel = Optional.of(open);
      write(request);
    } else {
      var _ = open.close();
    }
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    if (!writer.endpoint().tls()) {
      opened(context.channel());
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof SslHandshakeCompletionEvent handshake) {
      if (handshake.isSuccess()) {
        opened(context.channel());
      } else {
        unreachable(handshake.cause());
      }
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    try {
      if (!isCurrent(context)) {
        return;
      }
      if (!state.equals(BUSY)) {
        // Data without a request: later responses could not be matched to requests.
        close();
      } else if (response.add((HttpObject) message)) {
        responded();
      }
    } catch (ProtocolException broken) {
      fail("BadResponse", Failures.describe(broken));
    } finally {
      ReferenceCountUtil.release(message);
    }
  }

  private void responded() {
    if (!response.keepAlive() || unsent.isPresent()) {
      close();
    } else {
      state = IDLE;
    }
    listener.accept(response.outcome());
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    if (isCurrent(context) && context.channel().isWritable()) {
      pump();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    if (!isCurrent(context)) {
      return;
    }
    if (!state.equals(BUSY)) {
      close();
    } else {
      fail(
          "ConnectionClosed",
          response.started()
              ? "the server closed the connection in the middle of a response"
              : "the server closed the connection without a response");
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (state instanceof State.Opening) {
      unreachable(cause);
    } else if (isCurrent(context) && state.equals(BUSY)) {
      fail(
          cause instanceof IOException ? "ConnectionReset" : "ClientFailure",
          Failures.describe(cause));
    } else {
      var _ = context.close();
    }
  }

  private boolean isCurrent(ChannelHandlerContext context) {
    return channel.isPresent() && channel.get().equals(context.channel());
  }
}
