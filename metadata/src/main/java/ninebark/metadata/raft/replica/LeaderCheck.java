package ninebark.metadata.raft.replica;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import ninebark.metadata.Query;
import ninebark.metadata.raft.GroupVoters;
import ninebark.metadata.raft.replica.MajorityPoll.Responses;
import ninebark.metadata.raft.transport.NotLeaderException;
import ninebark.metadata.raft.transport.ReplicaConnections;
import ninebark.metadata.raft.transport.ReplicaService.Kind;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.failure.Failures;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;

/**
 * Confirms that this replica still leads at a moment after the call. What it has committed by then
 * includes everything that was acknowledged to any client, so a query executed on it is
 * linearizable.
 *
 * <p>Ratis' own read index remembers one confirmation and does not check again at the same commit
 * index. A leader that was paused while another took over could then return outdated data. Here a
 * majority reports its term each time. If no voter of a majority knows a term above this leader's,
 * no other leader had been elected before they responded. No clock is involved, so a paused process
 * or virtual machine cannot cause a stale read.
 *
 * <p>With a {@link Query.OfFollower}, a follower has already reported its term after the query
 * began. If the two are a majority, no further message is needed.
 *
 * <p>Threads: safe.
 */
final class LeaderCheck {
  private final RaftServer.Division division;
  private final MajorityPoll terms;
  private final Optional<Settings> settings;

  /**
   * The root partition on this server.
   *
   * @param others asks its other replicas for their {@link SettingsLog#newestChange}
   */
  record Settings(SettingsLog log, MajorityPoll others) {}

  /**
   * @param settings present for all partitions but the root partition
   */
  LeaderCheck(
      RaftServer.Division division, ReplicaConnections connections, Optional<Settings> settings) {
    this.division = division;
    // A candidate whose drive hangs has a later term, but never asks for votes. It must have no
    // veto.
    this.terms =
        new MajorityPoll(
            division,
            connections,
            Kind.TERM,
            response -> termOf(response) <= division.getInfo().getCurrentTerm());
    this.settings = settings;
  }

  /** Returns this replica's response to the leader's {@link LeaderCheck}. */
  static byte[] response(RaftServer.Division division, Optional<SettingsLog> settings) {
    return ByteBuffer.allocate(2 * Long.BYTES)
        .putLong(division.getInfo().getCurrentTerm())
        .putLong(settings.map(SettingsLog::newestChange).orElse(0L))
        .array();
  }

  private static long termOf(byte[] response) {
    return ByteBuffer.wrap(response).getLong();
  }

  /** A leadership that is being confirmed. */
  final class Claim {
    private final long term;
    private final long committedIndex;
    private final CompletableFuture<Responses> confirmation;

    /** The same responses, if the partition has the servers of the root partition. */
    private final CompletableFuture<Responses> ofSettings;

    private Claim(long term, long committedIndex, CompletableFuture<Responses> confirmation) {
      this.confirmation = confirmation;
      ofSettings =
          settings
              .filter(first -> !first.log().hasVoters(GroupVoters.of(division.getRaftConf())))
              .map(first -> first.others().ask())
              .orElse(confirmation);
      this.term = term;
      this.committedIndex = committedIndex;
    }

    /**
     * Returns the log index that the rows must have reached before the query is executed. It may be
     * executed before the confirmation, but its result must not be used.
     */
    long committedIndex() {
      return committedIndex;
    }

    /**
     * Returns when the leadership is confirmed.
     *
     * @return the newest {@link SettingsLog#newestChange} of the other replicas in a majority of
     *     the root partition
     */
    long await() throws IOException {
      try {
        for (var response : confirmation.get().messages()) {
          if (termOf(response) > term) {
            throw new NotLeaderException("another replica knows a later leader");
          }
        }
        // A leader that was deposed meanwhile may not know what its successor committed.
        var info = division.getInfo();
        if (!info.isLeaderReady() || info.getCurrentTerm() != term) {
          throw notLeader(division);
        }
        return settings.isEmpty() ? 0 : newestSettings(settings.get().log());
      } catch (InterruptedException e) {
        throw Interruptibly.failure("interrupted while confirming the leader of the index");
      } catch (ExecutionException e) {
        throw new NotLeaderException(Failures.describe(e.getCause()));
      }
    }

    private long newestSettings(SettingsLog log) throws InterruptedException {
      try {
        var responses = ofSettings.get();
        long newest = log.isMajority(responses.majority()) ? 0 : SettingsLog.UNKNOWN;
        for (var response : responses.messages()) {
          newest = Math.max(newest, ByteBuffer.wrap(response).getLong(Long.BYTES));
        }
        return newest;
      } catch (ExecutionException _) {
        return SettingsLog.UNKNOWN;
      }
    }
  }

  /**
   * Begins to confirm that this replica leads.
   *
   * @param queries those that the claim is for
   * @throws NotLeaderException if it already knows that it does not
   */
  Claim begin(List<? extends Query<?>> queries) throws NotLeaderException {
    var info = division.getInfo();
    long term = info.getCurrentTerm();
    if (!info.isLeaderReady()) {
      throw notLeader(division);
    }
    return new Claim(
        term,
        division.getRaftLog().getLastCommittedIndex(),
        confirmedBy(queries, term).map(CompletableFuture::completedFuture).orElseGet(terms::ask));
  }

  /** Returns the majority that has confirmed this term, if the queries themselves show one. */
  private Optional<Responses> confirmedBy(List<? extends Query<?>> queries, long term) {
    if (!queries.isEmpty()
        && queries.getFirst() instanceof Query.OfFollower first
        && queries.stream()
            .allMatch(query ->
                query instanceof Query.OfFollower each
                    && each.term() == term
                    && each.follower().equals(first.follower()))) {
      return Optional.of(
              Set.copyOf(List.of(division.getId(), RaftPeerId.valueOf(first.follower()))))
          .filter(GroupVoters.of(division.getRaftConf())::isMajority)
          .map(majority -> new Responses(majority, List.of()));
    }
    return Optional.empty();
  }

  /** Returns the refusal of a replica that does not lead, with the leader's address if known. */
  static NotLeaderException notLeader(RaftServer.Division division) {

    return new NotLeaderException(
        "replica " + division.getId() + " does not lead the index",
        GroupVoters.leaderOf(division).map(RaftPeer::getAddress).orElse(""));
  }
}
