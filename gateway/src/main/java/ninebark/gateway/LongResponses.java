package ninebark.gateway;

import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import ninebark.storagenode.ClientId;
import ninebark.storagenode.Uninterruptibly;
import ninebark.storagenode.trace.Trace;

/**
 * Platform threads that send long responses, so that the operating system shares the processors
 * among them.
 *
 * <p>A response whose data is in memory waits for nothing while its client keeps up. A virtual
 * thread would keep its processor to the end, and other requests would wait for seconds.
 *
 * <p>Threads: safe for any number.
 */
final class LongResponses {
  /** Shorter responses end soon enough. */
  static final long MIN_BYTES = 4L << 20;

  /** Further long responses are sent by the threads of their requests. */
  private static final int MAX_THREADS_PER_PROCESSOR = 16;

  private static final long IDLE_SECONDS = 10;

  private final ThreadPoolExecutor threads =
      new ThreadPoolExecutor(
          0,
          MAX_THREADS_PER_PROCESSOR * Runtime.getRuntime().availableProcessors(),
          IDLE_SECONDS,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          Thread.ofPlatform().name("long-response-", 0).daemon().factory(),
          new ThreadPoolExecutor.CallerRunsPolicy());

  /** Sends one response. */
  interface Sending {
    void run() throws IOException;
  }

  /** Sends a response for the client of the calling thread, and waits for its end. */
  void send(Sending sending) throws IOException {
    var client = ClientId.current();
    var task =
        new FutureTask<>(() ->
            Responses.asClient(
                client,
                () -> {
                  sending.run();
                  return client;
                }));
    threads.execute(Trace.carry(task));
    try {
      var _ = Uninterruptibly.await(task::get);
    } catch (ExecutionException failure) {
      switch (failure.getCause()) {
        case IOException known -> throw known;
        case RuntimeException known -> throw known;
        default -> throw new IllegalStateException("could not send", failure.getCause());
      }
    }
  }
}
