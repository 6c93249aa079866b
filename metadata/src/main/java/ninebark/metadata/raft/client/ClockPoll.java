package ninebark.metadata.raft.client;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import ninebark.metadata.Query;
import ninebark.metadata.StoreTime;
import ninebark.metadata.message.QueryFormat;
import ninebark.metadata.message.QueryResponseFormat;
import ninebark.metadata.message.QueryResponseFormat.Response;
import ninebark.metadata.raft.transport.ReplicaConnections;
import ninebark.metadata.raft.transport.ReplicaService.Kind;
import ninebark.storagenode.Interruptibly;

/** Asks the servers of an index for their wall clocks, all at the same time. */
final class ClockPoll {
  private static final Query.ReadReplicaClock QUERY = new Query.ReadReplicaClock();

  /** A clock was read at an unknown moment of the round trip, so a late answer is useless. */
  private static final long MAX_ROUND_TRIP_NANOS =
      TimeUnit.MILLISECONDS.toNanos(StoreTime.PRECISION_MILLIS / 2);

  @SuppressWarnings("ArrayRecordComponent")
  private record Answer(byte[] response, long receivedNanos) {}

  private ClockPoll() {}

  /**
   * Returns what each clock that has answered in time shows at the end of this call.
   *
   * @param addresses host and port of each server, by its name
   */
  static Map<String, Long> read(ReplicaConnections connections, Map<String, String> addresses)
      throws IOException {
    long sentNanos = System.nanoTime();
    var requests = new HashMap<String, CompletableFuture<Answer>>();
    addresses.forEach((name, address) ->
        requests.put(
            name,
            connections
                .request(address, Kind.QUERY, QueryFormat.encode(QUERY))
                .thenApply(response -> new Answer(response, System.nanoTime()))
                .orTimeout(MAX_ROUND_TRIP_NANOS, TimeUnit.NANOSECONDS)));
    var whenSent = new HashMap<String, Long>();
    for (var request : requests.entrySet()) {
      try {
        var answer = request.getValue().get();
        long tripNanos = answer.receivedNanos - sentNanos;
        if (tripNanos <= MAX_ROUND_TRIP_NANOS
            && QueryResponseFormat.decode(QUERY, answer.response)
                instanceof Response.Success<Long>(var millis)) {
          whenSent.put(request.getKey(), millis - TimeUnit.NANOSECONDS.toMillis(tripNanos));
        }
      } catch (ExecutionException _) {
        // The server is offline.
      } catch (InterruptedException _) {
        throw Interruptibly.failure("interrupted while reading the clocks of the machines");
      }
    }
    long elapsedMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - sentNanos);
    whenSent.replaceAll((_, millis) -> millis + elapsedMillis);
    // This process was paused, or its monotonic clock has jumped.
    return elapsedMillis > StoreTime.PRECISION_MILLIS ? Map.of() : whenSent;
  }
}
