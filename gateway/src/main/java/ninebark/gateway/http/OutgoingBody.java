package ninebark.gateway.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import ninebark.storagenode.trace.StepKind;
import ninebark.storagenode.trace.Trace;

/**
 * Sends the response bodies of one connection no faster than the client reads them.
 *
 * <p>Memory: copied bytes are charged to the client until they are sent. Large pieces are sent
 * without a copy, straight from a buffer that other requests share. If the client is slow and
 * others wait for that buffer, the unsent rest is withdrawn and must be sent again later.
 *
 * <p>Threads: the one that serves a request writes and waits; the event loop wakes it.
 */
// Failures of a channel show in its state; its futures can be ignored.
@SuppressWarnings("FutureReturnValueIgnored")
final class OutgoingBody {
  /**
   * Pieces up to this size are copied, so that a slow client does not occupy a shared buffer for
   * them.
   */
  private static final int MAX_COPIED_BYTES = 64 * 1024;

  /**
   * Pieces that are copied for TLS, if the client's memory allows that. Each is handed to the event
   * loop, which costs as much as encrypting 64 KiB.
   */
  private static final int MAX_ENCRYPTED_BYTES = 512 * 1024;

  /**
   * Bytes that stay queued when a piece is withdrawn. When the client has read them, the rest is
   * read from disk again.
   */
  private static final int REMAINDER_BYTES = 4 * 1024;

  /** Time that a client has to read a piece when others wait for its buffer. */
  private static final long SHARED_BUFFER_NANOS = 50_000_000;

  private static final byte[] CRLF = "\r\n".getBytes(StandardCharsets.US_ASCII);

  private final Channel channel;
  private final HttpConfig config;
  private final ClientMemory.Reservation memory;
  private final boolean encrypted;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition writable = lock.newCondition();

  /**
   * True if the socket has taken everything written so far of this response. Its thread may then
   * write to the socket itself.
   */
  private boolean isQueueEmpty;

  /** Completes when the socket has taken the last piece that was copied for TLS. */
  private ChannelFuture lastEncrypted;

  /**
   * @param encrypted true if the connection uses TLS, which copies all bytes
   */
  OutgoingBody(
      Channel channel, HttpConfig config, ClientMemory.Reservation memory, boolean encrypted) {
    this.channel = channel;
    this.config = config;
    this.memory = memory;
    this.encrypted = encrypted;
    lastEncrypted = channel.newSucceededFuture();
  }

  /** Queues the head of a response. It is sent together with the first bytes of the body. */
  void begin(ByteBuf head) {
    isQueueEmpty = false;
    channel.write(head, channel.voidPromise());
  }

  /** Sends a copy of the bytes, and waits while too many bytes are not yet sent. */
  void write(ByteBuffer bytes, boolean chunked) throws ClientConnectionException {
    int length = bytes.remaining();
    if (length == 0) {
      return;
    }
    isQueueEmpty = false;
    var payload = channel.alloc().directBuffer(length + 32);
    if (chunked) {
      ByteBufUtil.writeAscii(payload, Integer.toHexString(length) + "\r\n");
    }
    payload.writeBytes(bytes);
    if (chunked) {
      payload.writeBytes(CRLF);
    }
    memory.reserve(length);
    channel.writeAndFlush(payload).addListener(sent -> memory.release(length));
    await(channel::isWritable, Long.MAX_VALUE);
    memory.transferred(length);
  }

  /**
   * Sends bytes without copying them if they are many, and waits until they are sent. If the client
   * is slow and others wait for the buffer, the unsent rest is withdrawn.
   *
   * @param hasWaiters returns true if others wait for the buffer
   * @param release releases the buffer; it runs exactly once, also after a failure
   * @param meanwhile runs while the event loop sends
   * @return the number of bytes withdrawn from the end, which must be sent again
   */
  int writeZeroCopy(
      ByteBuffer bytes, BooleanSupplier hasWaiters, Runnable release, Runnable meanwhile)
      throws ClientConnectionException {
    if (encrypted) {
      return writeEncrypted(bytes, hasWaiters, release);
    }
    int length = bytes.remaining();
    if (isQueueEmpty) {
      if (writeNow(bytes, release)) {
        memory.transferred(length);
        return 0;
      }
    } else if (length <= MAX_COPIED_BYTES) {
      try {
        write(bytes, false);
      } finally {
        release.run();
      }
      return 0;
    }

    var payload = Unpooled.wrappedBuffer(bytes);
    long startedNanos = System.nanoTime();
    var sent = channel.writeAndFlush(payload);
    sent.addListener(done -> {
      release.run();
      wake();
    });
    meanwhile.run();
    await(
        () ->
            sent.isDone()
                || (System.nanoTime() - startedNanos > SHARED_BUFFER_NANOS
                    && hasWaiters.getAsBoolean()),
        SHARED_BUFFER_NANOS);
    int withdrawnBytes = 0;
    if (sent.isDone()) {
      checkSent(sent);
      isQueueEmpty = channel instanceof ClientChannel;
    } else {
      isQueueEmpty = false;
      withdrawnBytes = onLoop(() -> withdraw(payload));
    }
    memory.transferred(length - withdrawnBytes);
    return withdrawnBytes;
  }

  /**
   * Writes to the socket without handing the bytes to the event loop, which costs two changes of
   * threads for each piece. Returns false if the socket is full before the end: the event loop must
   * then send the rest. Releases the buffer otherwise.
   */
  private boolean writeNow(ByteBuffer bytes, Runnable release) throws ClientConnectionException {
    try {
      ((ClientChannel) channel).writeNow(bytes);
    } catch (IOException closed) {
      release.run();
      throw disconnected();
    }
    if (bytes.hasRemaining()) {
      return false;
    }
    release.run();
    return true;
  }

  /**
   * Sends bytes in pieces that are copied, so that the rest can be withdrawn before each piece. It
   * does not wait for the last piece, so the caller reads and decrypts further bytes while the
   * event loop encrypts and sends these.
   *
   * @return the number of bytes withdrawn from the end
   */
  private int writeEncrypted(ByteBuffer bytes, BooleanSupplier hasWaiters, Runnable release)
      throws ClientConnectionException {
    try {
      long startedNanos = System.nanoTime();
      BooleanSupplier mustGiveWay =
          () -> System.nanoTime() - startedNanos > SHARED_BUFFER_NANOS && hasWaiters.getAsBoolean();
      while (bytes.hasRemaining()) {
        await(() -> lastEncrypted.isDone() || mustGiveWay.getAsBoolean(), SHARED_BUFFER_NANOS);
        if (!lastEncrypted.isDone()) {
          return bytes.remaining();
        }
        checkSent(lastEncrypted);
        int most = memory.hasRoom(MAX_ENCRYPTED_BYTES) ? MAX_ENCRYPTED_BYTES : MAX_COPIED_BYTES;
        int length = Math.min(most, bytes.remaining());
        var piece = channel.alloc().directBuffer(length);
        piece.writeBytes(bytes.slice(bytes.position(), length));
        bytes.position(bytes.position() + length);
        memory.reserve(length);
        lastEncrypted =
            channel
                .writeAndFlush(piece)
                .addListener(_ -> {
                  memory.release(length);
                  memory.transferred(length);
                  wake();
                });
      }
      return 0;
    } finally {
      release.run();
    }
  }

  /** Waits until everything written is sent. */
  void awaitSent() throws ClientConnectionException {
    while (onLoop(this::unsentBytes) > 0) {
      var flushed = channel.writeAndFlush(Unpooled.EMPTY_BUFFER);
      flushed.addListener(done -> wake());
      await(flushed::isDone, Long.MAX_VALUE);
      checkSent(flushed);
    }
  }

  private static void checkSent(ChannelFuture sent) throws ClientConnectionException {
    if (!sent.isSuccess()) {
      throw disconnected();
    }
  }

  private static ClientConnectionException disconnected() {
    return new ClientConnectionException(
        ClientConnectionException.Kind.DISCONNECTED, "the client closed the connection");
  }

  /**
   * Removes a payload from the channel's queue, except for its next few bytes. Returns the number
   * of bytes removed.
   */
  @SuppressWarnings("ReferenceEquality") // Another payload may hold the same bytes.
  private int withdraw(ByteBuf payload) {
    var unsent = channel.unsafe().outboundBuffer();
    if (unsent == null) {
      return 0;
    }
    int withdrawnBytes = 0;
    var reason = new IOException("withdrawn, to be sent again");
    var remaining = new ArrayList<ByteBuf>();
    while (unsent.current() instanceof ByteBuf next) {
      if (next == payload) {
        int count = Math.min(REMAINDER_BYTES, next.readableBytes());
        withdrawnBytes = next.readableBytes() - count;
        remaining.add(Unpooled.buffer(count).writeBytes(next, next.readerIndex(), count));
      } else {
        remaining.add(next.retainedSlice());
      }
      unsent.remove(reason);
    }
    remaining.forEach(next -> channel.write(next, channel.voidPromise()));
    channel.flush();
    return withdrawnBytes;
  }

  /**
   * Waits for a condition as long as the client reads fast enough.
   *
   * @param pollNanos interval for checking conditions that change without a signal
   */
  private void await(BooleanSupplier condition, long pollNanos) throws ClientConnectionException {
    if (condition.getAsBoolean()) {
      return;
    }
    memory.setWaitingForClient(true);
    long began = System.nanoTime();
    try {
      if (awaitUntil(condition, SHARED_BUFFER_NANOS, pollNanos)) {
        return;
      }
      var previous = new OutputProgress(onLoop(this::unsentBytes), System.nanoTime());
      while (!awaitUntil(condition, config.internal().writeTimeout().toNanos(), pollNanos)) {
        long unsent = onLoop(this::unsentBytes);
        if (!isReading(previous, unsent)) {
          throw new ClientConnectionException(
              ClientConnectionException.Kind.STALLED, "the client reads too slowly or not at all");
        }
        previous = new OutputProgress(unsent, System.nanoTime());
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new ClientConnectionException(
          ClientConnectionException.Kind.DISCONNECTED, "the server is stopping");
    } finally {
      memory.setWaitingForClient(false);
      Trace.current().add(StepKind.SEND, "", began);
    }
  }

  /** Waits for a condition. Returns false if the time ended first. */
  private boolean awaitUntil(BooleanSupplier condition, long maxNanos, long pollNanos)
      throws ClientConnectionException, InterruptedException {
    lock.lock();
    try {
      long endNanos = System.nanoTime() + maxNanos;
      while (!condition.getAsBoolean()) {
        if (!channel.isActive()) {
          throw disconnected();
        }
        long remainingNanos = endNanos - System.nanoTime();
        if (remainingNanos <= 0) {
          return false;
        }
        long _ = writable.awaitNanos(Math.min(remainingNanos, pollNanos));
      }
      return true;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Runs a query on the event loop. The caller must not hold the lock, because the event loop takes
   * it too.
   */
  private <T> T onLoop(Callable<T> query) throws ClientConnectionException {
    try {
      return channel.eventLoop().submit(query).get();
    } catch (RejectedExecutionException | ExecutionException interrupted) {
      throw new ClientConnectionException(
          ClientConnectionException.Kind.DISCONNECTED, "the server is stopping");
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new ClientConnectionException(
          ClientConnectionException.Kind.DISCONNECTED, "the server is stopping");
    }
  }

  void wake() {
    lock.lock();
    try {
      writable.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Returns the bytes written but not yet taken by the socket. */
  long unsentBytes() {
    var unsent = Optional.ofNullable(channel.unsafe().outboundBuffer());
    return unsent.map(each -> each.totalPendingWriteBytes() - each.currentProgress()).orElse(0L);
  }

  boolean isReading(OutputProgress previous, long unsentBytes) {
    return previous.isFastEnough(unsentBytes, System.nanoTime(), HttpServer.MIN_BYTES_PER_SECOND);
  }
}
