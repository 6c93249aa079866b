package ninebark.metadata.raft.replica;

import java.io.IOException;
import java.util.Optional;
import ninebark.metadata.Query;
import ninebark.metadata.message.QueryFormat;
import ninebark.metadata.message.QueryResponseFormat;
import ninebark.metadata.raft.MovedException;
import ninebark.metadata.raft.RenamingException;
import ninebark.metadata.raft.client.LeaderRetry;
import ninebark.metadata.raft.storage.ReplicaRows;

/**
 * Answers a query at a follower in one round trip. The follower reports to the leader what it has
 * applied. If that includes all committed entries, it reads its own rows (Ongaro, "Consensus:
 * Bridging Theory and Practice", 6.4). Otherwise the leader answers the query, so a read never
 * waits until the follower has caught up. The message also carries the follower's term, so among
 * three replicas the leader need not ask again whether it still leads; see {@link LeaderCheck}.
 *
 * <p>Threads: safe.
 */
final class FollowerReads {
  private final ReplicaRows rows;

  /**
   * @param isOwn true if the result comes from the rows in this process
   */
  record Answer<R>(R result, boolean isOwn) {}

  FollowerReads(ReplicaRows rows) {
    this.rows = rows;
  }

  /** Returns true for the queries of clients' requests, whose results depend on the rows alone. */
  static boolean canAnswer(Query<?> query) {
    return query instanceof Query.OfKey
        || query instanceof Query.OfRange
        || (query instanceof Query.OfRoot && query.has(Query.Trait.SHORT));
  }

  /**
   * Answers a query linearizably; the result is empty if it must be sent to the leader as it is.
   *
   * @param term this replica's current term, which must have been read after the query began
   */
  <R> Optional<Answer<R>> ask(Query<R> query, long term, Query.Lookups<IOException> leader)
      throws IOException {
    var applied = rows.applied();
    // An applied entry of the leader's term proves that both have the same history.
    if (applied.term() != term) {
      return Optional.empty();
    }
    var response =
        leader.query(
            new Query.OfFollower(
                rows.folder().replica(),
                term,
                applied.index(),
                query.has(Query.Trait.SHORT),
                QueryFormat.encode(query)));
    return response.isEmpty()
        ? read(query)
        : Optional.of(
            new Answer<>(
                LeaderRetry.resultOf(QueryResponseFormat.decode(query, response.get())), false));
  }

  /** Returns true if a follower has applied all that this replica, its leader, has applied. */
  boolean hasCaughtUp(Query.OfFollower follower) {
    var applied = rows.applied();
    return follower.term() == applied.term() && follower.appliedIndex() >= applied.index();
  }

  /** Reads the rows as they are; the result is empty if they are damaged or closed. */
  <R> Optional<Answer<R>> read(Query<R> query) throws MovedException, RenamingException {
    try {
      return Optional.of(new Answer<>(rows.query(query), true));
    } catch (MovedException | RenamingException referral) {
      throw referral;
    } catch (IOException _) {
      return Optional.empty();
    }
  }
}
