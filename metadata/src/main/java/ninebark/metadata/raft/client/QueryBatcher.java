package ninebark.metadata.raft.client;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.locks.ReentrantLock;
import ninebark.metadata.Query;
import ninebark.metadata.message.QueryFormat;
import ninebark.metadata.message.QueryResponseFormat;
import ninebark.metadata.message.QueryResponseFormat.Response;
import ninebark.metadata.raft.IndexMetrics;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.failure.Failures;

/**
 * Batches short queries of many callers into one message to the leader. While some are in flight,
 * the next ones are collected. A message to another process and the leader's confirmation cost ten
 * times as much as the lookup of an object.
 *
 * <p>Threads: safe; callers block. Invariant: a query is sent after its caller submitted it, so its
 * result is not older.
 */
public final class QueryBatcher {
  /** Maximum batches in flight. The second one is sent only while the first is slow. */
  private static final int MAX_IN_FLIGHT = 2;

  /** A batch that takes longer is probably read from a disk, and must not delay the others. */
  private static final long SLOW_NANOS = Duration.ofMillis(2).toNanos();

  /** Maximum queries in a batch; the response to each may contain a small object. */
  private static final int MAX_BATCH = 64;

  private final LeaderClient client;
  private final IndexMetrics metrics;

  private final ReentrantLock lock = new ReentrantLock();
  private final ArrayDeque<QueuedQuery> queue = new ArrayDeque<>();
  private int inFlightCount;

  /** Time when the last batch was sent. */
  private long sentNanos;

  public QueryBatcher(LeaderClient client, IndexMetrics metrics) {
    this.client = client;
    this.metrics = metrics;
  }

  /** A queued query. The array is never changed, and two such records are never compared. */
  @SuppressWarnings("ArrayRecordComponent")
  private record QueuedQuery(byte[] query, CompletableFuture<byte[]> response) {}

  <R> Response<R> query(Query<R> query) throws IOException {
    if (!query.has(Query.Trait.SHORT)) {
      return client.query(query);
    }
    var queued = new QueuedQuery(QueryFormat.encode(query), new CompletableFuture<>());
    lock.lock();
    try {
      queue.add(queued);
    } finally {
      lock.unlock();
    }
    sendQueued();
    try {
      return QueryResponseFormat.decode(query, queued.response.get());
    } catch (InterruptedException _) {
      throw Interruptibly.failure("interrupted while querying the index");
    } catch (ExecutionException failed) {
      throw new IOException(Failures.describe(failed.getCause()), failed.getCause());
    }
  }

  /** Sends queued queries, unless a batch is in flight that will soon return. */
  private void sendQueued() {
    List<QueuedQuery> next = new ArrayList<>();
    lock.lock();
    try {
      long now = System.nanoTime();
      boolean isSlow = now - sentNanos >= SLOW_NANOS;
      if (inFlightCount == MAX_IN_FLIGHT || (inFlightCount > 0 && !isSlow)) {
        return;
      }
      while (!queue.isEmpty() && next.size() < MAX_BATCH) {
        next.add(queue.remove());
      }
      if (next.isEmpty()) {
        return;
      }
      inFlightCount++;
      sentNanos = now;
    } finally {
      lock.unlock();
    }
    send(next);
  }

  private void send(List<QueuedQuery> batch) {
    metrics.bundled(batch.size());
    var _ =
        client
            .queryAll(batch.stream().map(QueuedQuery::query).toList())
            .whenComplete((responses, failure) -> finish(batch, responses, failure));
  }

  /** Runs on an event loop: wakes the callers and sends the next batch. */
  private void finish(List<QueuedQuery> batch, List<byte[]> responses, Throwable failure) {
    for (int at = 0; at < batch.size(); at++) {
      var response = batch.get(at).response;
      var _ =
          failure == null
              ? response.complete(responses.get(at))
              : response.completeExceptionally(failure);
    }
    lock.lock();
    try {
      inFlightCount--;
    } finally {
      lock.unlock();
    }
    sendQueued();
  }
}
