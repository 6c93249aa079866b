package ninebark.storagenode.background;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import ninebark.storagenode.failure.Failures;

/** Works on a limited number of keys at the same time. Threads: one. */
public final class ParallelKeys implements AutoCloseable {
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final AtomicReference<Throwable> failure = new AtomicReference<>();
  private final Semaphore free;

  /** The work for one key. */
  public interface Work {
    void run() throws IOException, InterruptedException;
  }

  public ParallelKeys(int limit) {
    free = new Semaphore(limit);
  }

  /** Starts the work for a key, after waiting until that is allowed. */
  public void start(Work work) throws IOException, InterruptedException {
    free.acquire();
    threads.execute(() -> {
      try {
        work.run();
      } catch (InterruptedException stopped) {
        // Otherwise the caller would take unfinished work for done.
        failure.compareAndSet(null, new InterruptedIOException("stopped"));
        Thread.currentThread().interrupt();
      } catch (IOException | RuntimeException | Error unexpected) {
        failure.compareAndSet(null, unexpected);
      } finally {
        free.release();
      }
    });
    throwFailure();
  }

  private void throwFailure() throws IOException {
    if (failure.get() != null) {
      throw new IOException(Failures.describe(failure.get()), failure.get());
    }
  }

  /** Waits until all work is done. */
  public void finish() throws IOException {
    threads.close();
    throwFailure();
  }

  /** Stops what is still running. */
  @Override
  public void close() {
    threads.shutdownNow();
    threads.close();
  }
}
