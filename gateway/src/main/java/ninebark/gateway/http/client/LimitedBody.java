package ninebark.gateway.http.client;

import java.io.IOException;
import java.net.ProtocolException;
import java.net.URI;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpResponse.ResponseInfo;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import ninebark.storagenode.failure.Failures;

/**
 * The body of one response on its way to a handler. The JDK's client returns with the head, and the
 * caller awaits the body, because that client has no timeout for bodies.
 *
 * <p>Threads: the caller, and one of the client at a time.
 */
final class LimitedBody<T> implements BodyHandler<Void>, BodySubscriber<Void>, AutoCloseable {
  /** The rest of a longer error is not read. Its status and its beginning say enough. */
  private static final int MAX_ERROR_BYTES = 64 << 10;

  /** Each piece counts as at least so many bytes, for the objects that hold it. */
  private static final int MIN_PIECE_BYTES = 64;

  private final BodyHandler<T> handler;
  private final Semaphore freeBytes;
  private final int maxBytes;
  private final AtomicInteger takenBytes = new AtomicInteger();
  private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
  private final CompletableFuture<T> result = new CompletableFuture<>();
  private volatile BodySubscriber<T> receiver;
  private volatile boolean isError;
  private volatile boolean isClosed;

  /** True after the receiver's last signal. Used by the client. */
  private boolean hasEnded;

  private int errorBytes;

  /**
   * @param freeBytes shared with other responses
   * @param maxBytes of all responses, for errors
   */
  LimitedBody(BodyHandler<T> handler, Semaphore freeBytes, int maxBytes) {
    this.handler = handler;
    this.freeBytes = freeBytes;
    this.maxBytes = maxBytes;
  }

  @Override
  public BodySubscriber<Void> apply(ResponseInfo head) {
    isError = head.statusCode() / 100 != 2;
    receiver = handler.apply(head);
    var _ =
        receiver
            .getBody()
            .whenComplete((body, failure) -> {
              var _ =
                  failure == null ? result.complete(body) : result.completeExceptionally(failure);
            });
    return this;
  }

  @Override
  public CompletionStage<Void> getBody() {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public void onSubscribe(Flow.Subscription started) {
    subscription.complete(started);
    receiver.onSubscribe(started);
  }

  @Override
  public void onNext(List<ByteBuffer> pieces) {
    if (hasEnded) {
      return;
    }
    if (!isError && handler instanceof WebClient.Streamed) {
      receiver.onNext(pieces);
      return;
    }
    int bytes = pieces.stream().mapToInt(ByteBuffer::remaining).sum();
    // At the limit, a further piece would be empty, which the JDK's receivers do not expect.
    boolean isCut = isError && bytes >= MAX_ERROR_BYTES - errorBytes;
    if (isError) {
      bytes = Math.min(bytes, MAX_ERROR_BYTES - errorBytes);
      errorBytes += bytes;
    }
    if (!take(isError ? bytes : Math.max(bytes, MIN_PIECE_BYTES))) {
      onError(
          new ProtocolException(
              "found responses of more than %d KiB, expected shorter ones"
                  .formatted(maxBytes >> 10)));
      cancel();
      return;
    }
    receiver.onNext(List.of(copy(pieces, bytes)));
    if (isCut) {
      onComplete();
      cancel();
    }
  }

  /** Returns the first bytes in a buffer of their own. A short piece would keep a large one. */
  private static ByteBuffer copy(List<ByteBuffer> pieces, int bytes) {
    var copy = ByteBuffer.allocate(bytes);
    for (var piece : pieces) {
      copy.put(piece.slice(piece.position(), Math.min(piece.remaining(), copy.remaining())));
    }
    return copy.flip();
  }

  private boolean take(int bytes) {
    if (!freeBytes.tryAcquire(bytes)) {
      return false;
    }
    takenBytes.addAndGet(bytes);
    if (isClosed) {
      freeBytes.release(takenBytes.getAndSet(0));
    }
    return true;
  }

  @Override
  public void onError(Throwable failure) {
    if (!hasEnded) {
      hasEnded = true;
      receiver.onError(failure);
    }
  }

  @Override
  public void onComplete() {
    if (!hasEnded) {
      hasEnded = true;
      receiver.onComplete();
    }
  }

  /** Closes the connection. */
  private void cancel() {
    var _ = subscription.thenAccept(Flow.Subscription::cancel);
  }

  /** Returns the body of the handler, if it is complete at this {@link System#nanoTime}. */
  T await(URI source, long endNanos) throws IOException, InterruptedException {
    try {
      return result.get(endNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException _) {
      throw new HttpTimeoutException(source.getHost() + ": the response did not end in time");
    } catch (ExecutionException failed) {
      throw new IOException(
          source.getHost() + ": " + Failures.describe(failed.getCause()), failed.getCause());
    }
  }

  @Override
  public void close() {
    isClosed = true;
    if (!result.isDone()) {
      cancel();
    }
    freeBytes.release(takenBytes.getAndSet(0));
  }
}
