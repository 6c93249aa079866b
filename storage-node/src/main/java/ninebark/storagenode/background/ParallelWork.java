package ninebark.storagenode.background;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import ninebark.storagenode.Interruptibly;

/**
 * Runs a limited number of pieces of work at once, and completes those that have begun even if one
 * fails. That suits work that must not be abandoned half way, such as writing a pack, which would
 * stay an orphan for a day. {@link ParallelKeys} stops the other pieces instead.
 *
 * <p>With a limit of one, the work runs on the caller's thread. Threads: one.
 */
public final class ParallelWork implements AutoCloseable {
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final AtomicReference<Throwable> failure = new AtomicReference<>();
  private final int limit;
  private final Semaphore free;

  /** One piece of work. */
  public interface Piece {
    void run() throws IOException;
  }

  public ParallelWork(int limit) {
    this.limit = limit;
    free = new Semaphore(limit);
  }

  /** Starts a piece as soon as the limit allows it, unless another piece has failed. */
  public void start(Piece piece) throws IOException {
    if (limit == 1) {
      piece.run();
      return;
    }
    Interruptibly.await(() -> free.acquire(), "interrupted while waiting for other work");
    threads.execute(() -> {
      try {
        if (failure.get() == null) {
          piece.run();
        }
      } catch (IOException | RuntimeException | Error cause) {
        failure.compareAndSet(null, cause);
      } finally {
        free.release();
      }
    });
  }

  /**
   * Waits for all pieces, and throws the first failure as it is. An interrupt of the caller is
   * passed on to the pieces.
   */
  @Override
  public void close() throws IOException {
    threads.close();
    switch (failure.get()) {
      case null -> {}
      case IOException expected -> throw expected;
      case RuntimeException bug -> throw bug;
      case Throwable error -> throw (Error) error;
    }
    if (limit > 1 && Thread.currentThread().isInterrupted()) {
      throw new InterruptedIOException("interrupted while waiting for other work");
    }
  }
}
