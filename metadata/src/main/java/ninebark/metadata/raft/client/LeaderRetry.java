package ninebark.metadata.raft.client;

import java.io.IOException;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import ninebark.metadata.Query;
import ninebark.metadata.message.QueryResponseFormat.Response;
import ninebark.metadata.raft.MovedException;
import ninebark.metadata.raft.RenamingException;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.failure.Backoff;
import ninebark.storagenode.failure.Failures;

/** Retries a query until its deadline, because the leader may change meanwhile. */
public final class LeaderRetry {
  /** Time in which a leader tries to execute a query before it reports a failure. */
  public static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(1);

  /** The longest pause is what a request may lose after an election. */
  private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(20), Duration.ofMillis(160));

  private LeaderRetry() {}

  static <R> R until(long deadlineNanos, Query<R> query, QueryBatcher leader) throws IOException {
    return until(() -> System.nanoTime() - deadlineNanos > 0, query, leader);
  }

  public static <R> R until(BooleanSupplier givesUp, Query<R> query, QueryBatcher leader)
      throws IOException {
    for (int retryCount = 0; ; retryCount++) {
      Response<R> response;
      try {
        response = leader.query(query);
      } catch (IOException failure) {
        if (givesUp.getAsBoolean()) {
          throw new IOException(
              "the index did not respond: " + Failures.describe(failure), failure);
        }
        Interruptibly.sleep(BACKOFF.pause(retryCount), "interrupted while querying the index");
        continue;
      }
      return resultOf(response);
    }
  }

  /** Returns the result, or throws what the query has thrown at the replica that answered. */
  public static <R> R resultOf(Response<R> response) throws IOException {
    return switch (response) {
      case Response.Success<R>(var result) -> result;
      case Response.Moved<R>(var next) -> throw new MovedException(next);
      case Response.Renaming<R>(var transfers) -> throw new RenamingException(transfers);
      // A retry would not change it.
      case Response.Failure<R>(var reason) -> throw new IOException(reason);
    };
  }
}
