package ninebark.metadata.raft.transport;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import ninebark.metadata.raft.transport.ReplicaService.Kind;
import ninebark.storagenode.failure.Failures;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;

/**
 * The connection to the {@link ReplicaService} of one replica. Opens again when it is needed.
 *
 * <p>Threads: safe. Futures complete on an event loop, so what follows them must not block.
 */
public final class ReplicaConnection implements AutoCloseable {
  /** Longer than most requests take; a retried entry gets its first replies. */
  private static final Duration REQUEST_TIMEOUT = Duration.ofMillis(1500);

  /** The timeout of costly requests while the replica responds to others, such as probes. */
  private static final Duration BUSY_TIMEOUT = Duration.ofSeconds(10);

  /**
   * Timeout for the first response on a new connection. Under overload a handshake outlasts the
   * request timeout, and reconnecting would only restart it.
   */
  public static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

  /** Interval of the search for overdue requests. A timer for each would cost more than sending. */
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(250);

  private static final Duration RECONNECT_INTERVAL = Duration.ofMillis(100);
  private static final int MAX_RESPONSE_BYTES = 64 << 20;
  private static final int WINDOW_BYTES = 4 << 20;
  private static final Executor CHECKS =
      CompletableFuture.delayedExecutor(CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);

  private final UUID group;
  private final String address;
  private final IndexTransport transport;
  private final Optional<SslContext> tls;
  private Optional<Link> link = Optional.empty();
  private long openedNanos;
  private boolean isClosed;

  /**
   * @param group the Raft group that receives the requests
   * @param address host and port of the replica
   */
  ReplicaConnection(
      UUID group, String address, IndexTransport transport, Optional<SslContext> tls) {
    this.group = group;
    this.address = address;
    this.transport = transport;
    this.tls = tls;
  }

  /** Sends a request, as {@link ReplicaConnections} says. */
  CompletableFuture<byte[]> request(Kind kind, byte[] message) {
    try {
      return link().stream(kind).request(message);
    } catch (IOException | RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private synchronized Link link() throws IOException {
    if (isClosed) {
      throw new IOException("the connection to the index is closed");
    }
    if (link.isPresent()) {
      var ended = link.get().ended;
      if (ended.isEmpty()) {
        return link.get();
      }
      if (System.nanoTime() - openedNanos < RECONNECT_INTERVAL.toNanos()) {
        throw new IOException(ended.get());
      }
    }
    openedNanos = System.nanoTime();
    link = Optional.of(new Link());
    return link.get();
  }

  @Override
  public void close() {
    Optional<Link> open;
    synchronized (this) {
      isClosed = true;
      open = link;
    }
    open.ifPresent(last -> last.end("the connection to the index is closed"));
  }

  /** One gRPC connection, which is never used again after a failure. */
  private final class Link {
    private final ManagedChannel channel;
    private final Map<Kind, Stream> streams = new EnumMap<>(Kind.class);
    private final AtomicBoolean isChecked = new AtomicBoolean();
    private volatile long sentNanos;

    /** From then on, an overdue request ends this connection. Each response renews it. */
    private volatile long expiryNanos = System.nanoTime() + CONNECT_TIMEOUT.toNanos();

    private volatile boolean hasResponded;

    /** The reason why this connection ended. */
    private volatile Optional<String> ended = Optional.empty();

    Link() {
      var builder =
          NettyChannelBuilder.forTarget(address)
              .proxyDetector(_ -> null)
              .directExecutor()
              .disableRetry()
              .flowControlWindow(WINDOW_BYTES)
              .maxInboundMessageSize(MAX_RESPONSE_BYTES);
      tls.ifPresentOrElse(builder::sslContext, builder::usePlaintext);
      channel = builder.build();
    }

    synchronized Stream stream(Kind kind) {
      return streams.computeIfAbsent(kind, each -> new Stream(this, each));
    }

    void end(String reason) {
      synchronized (this) {
        if (ended.isPresent()) {
          return;
        }
        ended = Optional.of(reason);
      }
      var _ = channel.shutdownNow();
      all().forEach(stream -> stream.fail(reason));
    }

    /** Has overdue requests found as long as requests are sent. */
    private void checkLater() {
      sentNanos = System.nanoTime();
      if (!isChecked.get() && isChecked.compareAndSet(false, true)) {
        CHECKS.execute(this::check);
      }
    }

    private void check() {
      long now = System.nanoTime();
      boolean isWaiting = false;
      boolean isOverdue = false;
      for (var stream : all()) {
        isOverdue |= stream.failOverdue(now);
        isWaiting |= !stream.outstanding.isEmpty();
      }
      if (isOverdue && now - expiryNanos > 0) {
        end("replica at " + address + ": does not respond");
        return;
      }
      if (isWaiting || now - sentNanos < 2 * CHECK_INTERVAL.toNanos()) {
        CHECKS.execute(this::check);
        return;
      }
      isChecked.set(false);
      if (all().stream().anyMatch(stream -> !stream.outstanding.isEmpty())) {
        checkLater();
      }
    }

    private synchronized List<Stream> all() {
      return List.copyOf(streams.values());
    }
  }

  private record Outstanding(CompletableFuture<byte[]> response, long sentNanos) {}

  /** The requests of one kind. */
  private final class Stream extends ClientCall.Listener<ReplicaFrame> {
    /** Responses that gRPC is allowed to deliver at once. Any single allowance would run out. */
    private static final int CREDIT = 256;

    private final Link owner;
    private final Kind kind;
    private final ClientCall<ReplicaFrame, ReplicaFrame> call;
    private final Map<Long, Outstanding> outstanding = new ConcurrentHashMap<>();
    private long lastNumber;

    /** Used by the thread that receives. */
    private long responseCount;

    /** False once the replica is removed from the cluster. Used by the thread that receives. */
    private BooleanSupplier isReplicaAccepted = () -> false;

    Stream(Link owner, Kind kind) {
      this.owner = owner;
      this.kind = kind;
      // gRPC would cancel the stream at the end of the call that this thread is serving.
      var served = Context.ROOT.attach();
      try {
        this.call = owner.channel.newCall(ReplicaService.method(kind), CallOptions.DEFAULT);
      } finally {
        Context.ROOT.detach(served);
      }
      var headers = new Metadata();
      headers.put(ReplicaService.GROUP, group.toString());
      call.start(this, headers);
      call.request(2 * CREDIT);
    }

    CompletableFuture<byte[]> request(byte[] message) {
      var response = new CompletableFuture<byte[]>();
      synchronized (call) {
        if (owner.ended.isPresent()) {
          return CompletableFuture.failedFuture(new IOException(owner.ended.get()));
        }
        if (outstanding.size() >= kind.limit) {
          return CompletableFuture.failedFuture(
              new IOException(
                  "replica at %s: has not responded to %s requests"
                      .formatted(address, outstanding.size())));
        }
        long number = ++lastNumber;
        outstanding.put(number, new Outstanding(response, System.nanoTime()));
        call.sendMessage(new ReplicaFrame(number, ReplicaFrame.Type.MESSAGE, message));
      }
      owner.checkLater();
      return response;
    }

    @Override
    public void onHeaders(Metadata headers) {
      isReplicaAccepted = transport.acceptance(call.getAttributes());
    }

    @Override
    public void onMessage(ReplicaFrame frame) {
      if (!isReplicaAccepted.getAsBoolean()) {
        owner.end("replica at " + address + ": is no longer on the list of members");
        return;
      }
      owner.expiryNanos = System.nanoTime() + REQUEST_TIMEOUT.toNanos();
      owner.hasResponded = true;
      if (++responseCount % CREDIT == 0) {
        call.request(CREDIT);
      }
      var answered = outstanding.remove(frame.number());
      if (answered == null) {
        // It was overdue.
        return;
      }
      switch (frame.type()) {
        case MESSAGE -> answered.response.complete(frame.message());
        case NOT_LEADER ->
            answered.response.completeExceptionally(
                new NotLeaderException(
                    "replica at " + address + " does not lead the index", text(frame)));
        case FAILURE -> answered.response.completeExceptionally(new IOException(text(frame)));
      }
    }

    private static String text(ReplicaFrame frame) {
      return new String(frame.message(), StandardCharsets.UTF_8);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      owner.end("replica at %s: %s".formatted(address, reason(status)));
    }

    private static String reason(Status status) {
      var cause = status.getCause() == null ? "" : " " + Failures.describe(status.getCause());
      return status.getCode() + " " + status.getDescription() + cause;
    }

    /** Returns true if a request was overdue. */
    boolean failOverdue(long now) {
      boolean isAlive = owner.hasResponded && now - owner.expiryNanos <= 0;
      var timeout = isAlive && kind.isCostly() ? BUSY_TIMEOUT : REQUEST_TIMEOUT;
      var overdue =
          outstanding.values().stream()
              .filter(each -> now - each.sentNanos > timeout.toNanos())
              .toList();
      var _ = outstanding.values().removeAll(overdue);
      var reason = "replica at " + address + ": does not respond";
      overdue.forEach(each -> each.response.completeExceptionally(new IOException(reason)));
      return !overdue.isEmpty();
    }

    /** Fails all requests; the caller has ended the connection, so no others follow. */
    void fail(String reason) {
      List<Outstanding> unanswered;
      synchronized (call) {
        unanswered = List.copyOf(outstanding.values());
        outstanding.clear();
      }
      // Without the lock, because the callers may send their requests to another replica at once.
      unanswered.forEach(each -> each.response.completeExceptionally(new IOException(reason)));
    }
  }
}
