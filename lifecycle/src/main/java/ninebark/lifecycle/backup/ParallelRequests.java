package ninebark.lifecycle.backup;

import java.io.IOException;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.background.ParallelKeys;

/** Sends a limited number of requests to a provider at the same time. Threads: one. */
final class ParallelRequests implements AutoCloseable {
  /** The limit for requests without a large body, such as deletions. */
  static final int SMALL = 16;

  private final int limit;
  private ParallelKeys threads;

  ParallelRequests(int limit) {
    this.limit = limit;
    threads = new ParallelKeys(limit);
  }

  /** Starts a request, after waiting until that is allowed. Fails if an earlier request has. */
  void start(ParallelKeys.Work request) throws IOException {
    Interruptibly.await(() -> threads.start(request), "interrupted while waiting for the provider");
  }

  /** Waits for all requests so far. Further requests may follow. */
  void await() throws IOException {
    threads.finish();
    threads = new ParallelKeys(limit);
  }

  @Override
  public void close() {
    threads.close();
  }
}
