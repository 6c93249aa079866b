package ninebark.deploy.membership;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.storagenode.trust.ProcessRole;

/**
 * Finds the state of the index's voters, which only their leader knows. A member without a link to
 * the leader still uses the index through a detour, so it asks the other replicas' machines instead
 * of reporting that the index is offline.
 *
 * <p>Threads: safe.
 */
public record VoterSurvey(MembershipFile file, IndexVoters voters, Index index) {
  private static final String TOPIC = "voters";
  private static final Duration PEER_TIMEOUT = Duration.ofSeconds(1);

  /** Has no voters if the member that was asked finds no leader either. */
  record Answer(List<IndexVoters.Voter> voters) {}

  /** Lets the other members ask this one. */
  public static void answerWith(MemberServer server, IndexVoters voters) {
    server.answer(
        TOPIC,
        _ -> {
          try {
            return new Answer(voters.list(PEER_TIMEOUT));
          } catch (IOException noLeader) {
            return new Answer(List.of());
          }
        });
  }

  /**
   * @param timeout for the search of the leader, and again for the other members
   * @throws IOException if this member cannot use the index
   */
  public List<IndexVoters.Voter> list(Duration timeout) throws IOException {
    try {
      return voters.list(timeout);
    } catch (IOException noLeader) {
      var replicas = file.get().machines().members(ProcessRole.INDEX);
      var relayed =
          new MemberSurvey(file)
              .ask(replicas, TOPIC, timeout, Answer.class).values().stream()
                  .filter(answer -> !answer.voters.isEmpty())
                  .findFirst()
                  .orElseThrow(() -> noLeader);
      // The index must also work for this member.
      var _ = index.query(new Query.ReadFeatureLevel());
      return relayed.voters;
    }
  }
}
