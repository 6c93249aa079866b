package ninebark.metadata.raft.storage;

import java.io.IOException;
import java.util.Optional;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.PartitionUse;
import ninebark.metadata.Query;
import ninebark.metadata.message.QueryFormat;
import ninebark.metadata.message.QueryResponseFormat;
import ninebark.metadata.message.QueryResponseFormat.Response;
import ninebark.metadata.raft.MovedException;
import ninebark.metadata.raft.RenamingException;
import ninebark.metadata.rows.Rows;
import ninebark.metadata.state.OwnRows;
import ninebark.metadata.state.PartitionState;
import ninebark.metadata.state.QueryEvaluator;

/**
 * Executes queries as the leader of a partition does, on rows in memory.
 *
 * @param settings used if this is not the root partition
 */
public record MemoryQueries(Rows rows, Settings settings) {
  /** The replica of the root partition on the same server. */
  public interface Settings {
    /** Returns its rows; empty if they may lack acknowledged settings. */
    Optional<? extends Rows> ifCurrent() throws IOException;
  }

  /** Returns the encoded response, which may refer to another partition. */
  public <R> byte[] respond(Query<R> query) throws IOException {
    try {
      return QueryResponseFormat.encode(query, new Response.Success<>(evaluate(query)));
    } catch (MovedException moved) {
      return QueryResponseFormat.encode(query, new Response.Moved<>(moved.next()));
    } catch (RenamingException renaming) {
      return QueryResponseFormat.encode(query, new Response.Renaming<>(renaming.transfers()));
    }
  }

  @SuppressWarnings("unchecked")
  public // The result has the type that the query declares.
  <R> R evaluate(Query<R> query) throws IOException {
    var bounds = PartitionState.boundsOf(rows);
    if (bounds.hasEnded() && !query.has(Query.Trait.ANSWERED_AFTER_MERGE)) {
      throw new MovedException(Optional.empty());
    }
    RenamingException.requireNone(query, rows, bounds);
    return switch (query) {
      case Query.MeasurePartition _ ->
          (R)
              new PartitionUse(
                  PartitionUse.Voters.alone(""),
                  0,
                  0,
                  0,
                  Optional.empty(),
                  PartitionState.isTrimmed(rows),
                  PartitionState.mergeObstacle(rows));
      case Query.ReadAccessState access when bounds.own().isPresent() -> {
        var known = settings.ifCurrent().orElseThrow(() -> new MovedException(Optional.empty()));
        yield (R)
            access.withObject(
                new QueryEvaluator(known).evaluate(access.withoutObject()), this::evaluate);
      }
      case Query.OfPartition(var inner) ->
          (R) ReplicaRows.share(rows, bounds, QueryFormat.decode(inner));
      default ->
          bounds.equals(PartitionBounds.ALL)
              ? new QueryEvaluator(rows).evaluate(query)
              : new OwnRows(rows, bounds)
                  .evaluate(query)
                  .orElseThrow(() -> new MovedException(bounds.referral()));
    };
  }
}
