package ninebark.storagenode.wire;

import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskOfflineException;
import ninebark.storagenode.DiskTimeoutException;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.ShardAppend;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.trace.StepKind;
import ninebark.storagenode.trace.Trace;

/**
 * One connection to a node. Many requests may be pending at once; their ids distinguish them.
 *
 * <p>Threads: any number send requests, the event loop completes them.
 */
final class NodeConnection implements FrameChannel.Endpoint {
  private static final FrameReader.Body IGNORED =
      new FrameReader.Body() {
        @Override
        public void put(ByteBuffer bytes) {
          // The caller has stopped waiting.
        }

        @Override
        public void complete() {
          // The caller has stopped waiting.
        }

        @Override
        public void abandon() {
          // The caller has stopped waiting.
        }
      };

  /**
   * The most requests that wait for a reply. The node then still reads requests for its status, and
   * a disk that takes seconds for its writes does not make the whole node look offline.
   */
  private static final int REQUESTS_AT_ONCE = ServedRequests.MAX_COUNT * 3 / 4;

  private final String node;
  private final InFlightLimit inFlightLimit;
  private final ConcurrentMap<Long, PendingCall> pendingCalls = new ConcurrentHashMap<>();

  /** The deadlines of the pending calls that {@link #start} has sent. */
  private final ConcurrentMap<Long, Deadline> startedCalls = new ConcurrentHashMap<>();

  private final Semaphore requests = new Semaphore(REQUESTS_AT_ONCE);
  private final AtomicLong ids = new AtomicLong();
  private final CompletableFuture<Void> open = new CompletableFuture<>();
  private final CompletableFuture<IOException> closed = new CompletableFuture<>();
  private final AtomicBoolean wasUsed = new AtomicBoolean();
  private FrameChannel frames;

  /** Wakes the thread that watches this connection, when it is used or closed. */
  final Activity.Watch watch = new Activity.Watch();

  /** The version of the addresses that the node has got on this connection. */
  volatile long introducedVersion = -1;

  /** True once the node has refused a request of release 0.5.0. */
  volatile boolean hasEarlierRelease;

  NodeConnection(String node, InFlightLimit inFlightLimit) {
    this.node = node;
    this.inFlightLimit = inFlightLimit;
  }

  @Override
  public void attached(FrameChannel channel) {
    frames = channel;
  }

  @Override
  public void opened() {
    open.complete(null);
  }

  @Override
  public void closed(IOException reason) {
    open.completeExceptionally(reason);
    closed.complete(reason);
    watch.dueIn(Duration.ZERO);
    // A call that is added after this line finds the connection closed and fails itself.
    for (var call : new ArrayList<>(pendingCalls.values())) {
      call.fail(offline(reason));
    }
  }

  private DiskOfflineException offline(IOException reason) {
    return new DiskOfflineException(node + " is offline: " + Failures.describe(reason), reason);
  }

  /** Completes when the peer is authenticated; fails if the connection ends before. */
  CompletableFuture<Void> open() {
    return open;
  }

  /** Returns after the given time. Fails as soon as the connection is closed. */
  void stayOpen(Duration time) throws IOException, InterruptedException {
    try {
      var reason = closed.get(time.toNanos(), TimeUnit.NANOSECONDS);
      throw new IOException(Failures.describe(reason), reason);
    } catch (TimeoutException _) {
      // It is still open.
    } catch (ExecutionException impossible) {
      throw new AssertionError(impossible);
    }
  }

  /** Returns true if a request is pending, or if one was sent since the last call. */
  boolean takeUse() {
    return wasUsed.getAndSet(false) || !pendingCalls.isEmpty();
  }

  long lastReceivedNanos() {
    return frames.lastReceivedNanos();
  }

  void close() {
    frames.close();
  }

  @Override
  public FrameReader.Body received(WireFormat.Header header, Message message)
      throws WireFormatException {
    if (!(message instanceof Message.Reply reply)) {
      throw new WireFormatException("unexpected request from a storage node");
    }
    var call = pendingCalls.get(header.requestId());
    return call == null ? IGNORED : call.receive(reply, header.bodyBytes());
  }

  /** Sends a request and waits for the reply. */
  Message.Reply query(Message.Request request, Optional<MemorySegment> into, Deadline deadline)
      throws IOException {
    int bytes = into.map(memory -> Math.toIntExact(memory.byteSize())).orElse(0);
    var call = call(request, bytes, into, deadline, () -> {});
    send(call, request, Optional.empty(), deadline);
    return call.call.await(deadline);
  }

  /**
   * Sends a request without waiting, so that its caller can turn to other nodes if this node is
   * slow.
   *
   * @param into in use until {@code onEnd} is called
   * @throws DiskTimeoutException if too many requests or bytes are in flight
   */
  void start(
      Message.Request request,
      MemorySegment into,
      Deadline deadline,
      Consumer<Optional<IOException>> onEnd)
      throws IOException {
    int bytes = Math.toIntExact(into.byteSize());
    var call = call(request, bytes, Optional.of(into), Deadline.after(Duration.ZERO), () -> {});
    startedCalls.put(call.id, deadline);
    call.call.onEnd(failure -> {
      startedCalls.remove(call.id);
      onEnd.accept(failure);
    });
    send(call, request, Optional.empty(), deadline);
  }

  /** Ends the started requests whose deadline has passed, since no thread waits for them. */
  void expireStarted() {
    startedCalls.forEach((id, deadline) -> {
      var call = pendingCalls.get(id);
      if (call != null && deadline.left().isZero()) {
        call.fail(new DiskTimeoutException(node + ": no reply in time"));
      }
    });
  }

  /** Sends a shard. The bytes are in use until the append is released. */
  ShardAppend append(Message.Append request, MemorySegment bytes, Deadline deadline)
      throws IOException {
    var trace = Trace.current();
    long began = System.nanoTime();
    var call =
        call(
            request,
            Math.toIntExact(bytes.byteSize()),
            Optional.empty(),
            deadline,
            () -> trace.add(StepKind.SHARD_WRITE, request.disk(), began));
    send(call, request, Optional.of(bytes), deadline);
    return call.call;
  }

  /** Waits until fewer requests are pending. */
  private void acquire(Deadline deadline) throws IOException {
    try {
      if (!requests.tryAcquire(deadline.left().toNanos(), TimeUnit.NANOSECONDS)) {
        throw new DiskTimeoutException("timeout: too many requests to " + node + " are pending");
      }
    } catch (InterruptedException _) {
      throw Interruptibly.failure("interrupted while waiting to send");
    }
  }

  private record NumberedCall(long id, PendingCall call) {}

  private NumberedCall call(
      Message.Request request,
      int bytes,
      Optional<MemorySegment> into,
      Deadline deadline,
      Runnable onEnd)
      throws IOException {
    // Only a status request must never wait for others.
    boolean isLimited =
        !(request instanceof Message.ReadStatus || request instanceof Message.ReadFullStatus);
    if (isLimited) {
      if (!wasUsed.getAndSet(true)) {
        watch.dueIn(Duration.ZERO);
      }
      acquire(deadline);
    }
    try {
      inFlightLimit.acquire(bytes, deadline);
    } catch (IOException timeout) {
      if (isLimited) {
        requests.release();
      }
      throw timeout;
    }
    long id = ids.incrementAndGet();
    var call =
        new PendingCall(
            node,
            into,
            () -> {
              pendingCalls.remove(id);
              inFlightLimit.release(bytes);
              if (isLimited) {
                requests.release();
              }
              onEnd.run();
            });
    pendingCalls.put(id, call);
    if (closed.isDone()) {
      call.fail(offline(closed.join()));
    }
    return new NumberedCall(id, call);
  }

  private void send(
      NumberedCall call, Message.Request request, Optional<MemorySegment> body, Deadline deadline) {
    int bytes = body.map(memory -> Math.toIntExact(memory.byteSize())).orElse(0);
    int crc = body.map(memory -> WireFormat.crc(memory.asByteBuffer())).orElse(0);
    frames.send(
        WireFormat.encode(call.id, deadline.left().toNanos() / 1000, request, bytes, crc),
        body.map(memory -> Unpooled.wrappedBuffer(memory.asByteBuffer())),
        call.call::sent);
  }
}
