package ninebark.metadata.raft.revert;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.metadata.raft.storage.LogHistory.Commit;
import ninebark.metadata.raft.transport.ReplicaService.Kind;
import ninebark.metadata.rocks.AppliedPosition;
import ninebark.metadata.rows.RecordRow;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.record.RecordCodec;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * The request with which a replica compares its log with that of another voter.
 *
 * <p>It is the body of a request for the term. Request and response are {@link RecordRow}s.
 *
 * @param commit the last entry that the sender knows to be committed
 * @param receiverIndex the highest commit index of the receiver that the sender has seen
 */
public record LogComparison(String sender, Optional<Commit> commit, Optional<Long> receiverIndex) {
  private static final byte[] KEY = "ninebark-comparison".getBytes(StandardCharsets.US_ASCII);
  private static final RecordRow<LogComparison> REQUEST =
      new RecordRow<>("comparison", 'q', RecordCodec.of(LogComparison.class));
  private static final RecordRow<Result> RESULT =
      new RecordRow<>("result of a comparison", 'r', RecordCodec.of(Result.class));

  /**
   * The state of the receiver.
   *
   * @param last the end of its log
   * @param leaderTerm present if it led throughout the comparison
   * @param isComplete false if it may lack entries that it has acknowledged
   * @param senderIndex the highest commit index of the sender that it has seen
   * @param voters the addresses of the voters that its log names, by their ids
   */
  record Result(
      boolean lacksCommit,
      AppliedPosition last,
      Optional<Long> leaderTerm,
      boolean isComplete,
      Optional<Long> senderIndex,
      long term,
      Map<String, String> voters) {
    byte[] encode() {
      return RESULT.encode(KEY, this);
    }

    TermIndex end() {
      return TermIndex.valueOf(last.term(), last.index());
    }

    boolean leadsSince(long term) {
      return leaderTerm.filter(own -> own >= term).isPresent();
    }
  }

  static LogComparison decode(byte[] message) {
    return REQUEST.decode(KEY, message);
  }

  Result send(IndexVoters voters, String address) throws IOException {
    try {
      var response =
          voters
              .client()
              .connections()
              .request(address, Kind.TERM, REQUEST.encode(KEY, this))
              .get();
      return RESULT.decode(KEY, response);
    } catch (InterruptedException _) {
      throw Interruptibly.failure("interrupted while comparing logs of the index");
    } catch (ExecutionException e) {
      throw new IOException(Failures.describe(e.getCause()), e.getCause());
    }
  }

  /**
   * Returns true if the group continues without a committed entry. The group first commits a
   * further entry, because a leader without a majority may itself be the outdated replica.
   */
  public static boolean isLost(Optional<Commit> commit, IndexVoters voters, String self)
      throws IOException {
    if (commit.isEmpty()) {
      return false;
    }
    long term = voters.standing(self).term();
    for (var leader : voters.list().stream().filter(IndexVoters.Voter::isLeader).toList()) {
      var result = new LogComparison(self, commit, Optional.empty()).send(voters, leader.address());
      if (result.leadsSince(term)) {
        return result.lacksCommit();
      }
    }
    throw new IOException("the leader of the index changed while its log was compared");
  }
}
