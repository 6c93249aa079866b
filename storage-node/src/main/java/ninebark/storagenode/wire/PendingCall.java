package ninebark.storagenode.wire;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskOfflineException;
import ninebark.storagenode.DiskTimeoutException;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.ShardAppend;
import ninebark.storagenode.failure.Failures;

/**
 * One pending request.
 *
 * <p>Threads: the event loop completes it, any may wait. Invariant: once the caller has its reply
 * or has stopped waiting, the memory it provided is not touched.
 */
final class PendingCall implements FrameReader.Body, ShardAppend {
  private final String node;
  private final Runnable onEnd;
  private final CompletableFuture<Message.Reply> reply = new CompletableFuture<>();
  private final CompletableFuture<Void> sent = new CompletableFuture<>();
  private final Optional<MemorySegment> into;

  /** Guarded by this: the incomplete reply, and the position of the next byte of its body. */
  private Optional<Message.Reply> incompleteReply = Optional.empty();

  private long position;
  private boolean ended;

  /**
   * @param into memory for the body of the reply
   * @param onEnd called once, when the reply has arrived or the caller has stopped waiting
   */
  PendingCall(String node, Optional<MemorySegment> into, Runnable onEnd) {
    this.node = node;
    this.into = into;
    this.onEnd = onEnd;
  }

  /** Accepts a reply, whose body follows. */
  synchronized FrameReader.Body receive(Message.Reply message, int bodyBytes)
      throws WireFormatException {
    long expected =
        message instanceof Message.ShardBytes
                || message instanceof Message.UncheckedBytes
                || (message instanceof Message.TaskDone(var result) && result.hasOutput())
            ? into.map(MemorySegment::byteSize).orElse(0L)
            : 0;
    if (bodyBytes != expected) {
      throw new WireFormatException(
          "reply: found a body of " + bodyBytes + " bytes, expected " + expected);
    }
    incompleteReply = Optional.of(message);
    return this;
  }

  @Override
  public synchronized void put(ByteBuffer bytes) {
    if (!ended) {
      int length = bytes.remaining();
      into.orElseThrow().asSlice(position, length).copyFrom(MemorySegment.ofBuffer(bytes));
      position += length;
    }
  }

  @Override
  public void complete() {
    Optional<Message.Reply> received;
    synchronized (this) {
      received = incompleteReply;
    }
    finish();
    reply.complete(received.orElseThrow());
  }

  @Override
  public void abandon() {
    fail(new DiskOfflineException(node + ": the connection ended within a reply"));
  }

  void fail(IOException reason) {
    finish();
    reply.completeExceptionally(reason);
  }

  /** Ends the call; the caller's memory is not touched from now on. */
  private void finish() {
    boolean first;
    synchronized (this) {
      first = !ended;
      ended = true;
    }
    if (first) {
      onEnd.run();
    }
  }

  /** Calls the listener when the call has ended: with its failure, or nothing on success. */
  void onEnd(Consumer<Optional<IOException>> listener) {
    var _ =
        reply.whenComplete((message, failure) ->
            listener.accept(
                failure != null
                    ? Optional.of(new IOException(Failures.describe(failure), failure))
                    : message instanceof Message.Failed failed
                        ? Optional.of(DiskErrors.exception(failed, node))
                        : Optional.empty()));
  }

  /** Called when the request was sent or never will be; its memory is free. */
  void sent() {
    sent.complete(null);
  }

  Message.Reply await(Deadline deadline) throws IOException {
    try {
      return awaitReply(deadline);
    } catch (InterruptedException _) {
      finish();
      throw Interruptibly.failure("interrupted while waiting for " + node);
    } catch (DiskTimeoutException late) {
      finish();
      throw late;
    }
  }

  private Message.Reply awaitReply(Deadline deadline) throws IOException, InterruptedException {
    try {
      var message = reply.get(deadline.left().toNanos(), TimeUnit.NANOSECONDS);
      if (message instanceof Message.Failed failed) {
        throw DiskErrors.exception(failed, node);
      }
      return message;
    } catch (TimeoutException _) {
      throw new DiskTimeoutException(node + ": no reply in time");
    } catch (ExecutionException failure) {
      // A new exception, so that the stack trace shows the waiting caller and the cause shows the
      // failure.
      throw new DiskOfflineException(Failures.describe(failure.getCause()), failure.getCause());
    }
  }

  @Override
  public void awaitReleased() throws InterruptedException {
    try {
      sent.get();
    } catch (ExecutionException impossible) {
      throw new AssertionError(impossible);
    }
  }

  /** A timeout does not end the call: the shard may still become durable. */
  @Override
  public void awaitDurable(Deadline deadline) throws IOException, InterruptedException {
    if (!(awaitReply(deadline) instanceof Message.Done)) {
      throw new IOException(node + ": the reply does not match the request");
    }
  }
}
