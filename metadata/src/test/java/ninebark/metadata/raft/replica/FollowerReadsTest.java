package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.ReadScope;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.PrivateFields;
import ninebark.metadata.raft.transport.NotLeaderException;
import ninebark.metadata.raft.transport.ReplicaConnections;
import ninebark.metadata.raft.transport.ReplicaService.Kind;
import ninebark.storagenode.fixture.Waiting;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the messages of reads. The explorer checks that they are linearizable during faults. */
@Tag("gate")
class FollowerReadsTest {
  private static final AccountId OWNER = new AccountId("owner");

  @TempDir Path folder;

  @Test
  void a_follower_asks_the_leader_once_for_each_scope() throws Exception {
    try (var group = new TestGroup(folder, 3, IndexLimits.DEFAULT)) {
      group.startAll();
      // The counts are repeated if an election comes in between.
      Waiting.await(() -> messagesOfThreeQueries(group) == 1);

      Waiting.await(() -> messagesOfReadsAfterWrites(group) == 10);

      var leader = group.replica(group.leader());
      var follower = group.replica(group.follower());
      for (int number = 0; number < 30; number++) {
        var other = create(leader, "other-" + number);
        var own = "own-" + number;
        assertThat(
                ReadScope.call(() ->
                    follower.findBucket(other).isPresent()
                        && follower.findBucket(create(follower, own)).isPresent()))
            .isTrue();
      }
    }
  }

  private static String create(Index index, String name) throws IOException {
    index.submit(new Command.CreateBucket(new BucketName(name), OWNER, "us-east-1"));
    return name;
  }

  private static long messagesOfThreeQueries(TestGroup group) throws Exception {
    var follower = group.replica(group.follower());
    long before = messageCount(follower);
    var _ =
        ReadScope.call(() ->
            List.of(
                follower.findBucket("one"),
                follower.findBucket("two"),
                follower.findBucket("three")));
    return messageCount(follower) - before;
  }

  private static long messagesOfReadsAfterWrites(TestGroup group) throws Exception {
    var follower = group.replica(group.follower());
    long before = messageCount(follower);
    for (int number = 0; number < 10; number++) {
      var name = create(group.replica(group.leader()), UUID.randomUUID().toString());
      assertThat(follower.findBucket(name)).isPresent();
    }
    return messageCount(follower) - before;
  }

  private static long messageCount(RaftIndex follower) throws Exception {
    var options = (ReplicaOptions) PrivateFields.get(follower, "options");
    return options.registry().get("ninebark.index.batch.queries").summary().count();
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 4})
  void a_leader_asks_no_other_replica_only_if_it_has_a_majority_with_the_follower(int size)
      throws Exception {
    try (var group = new TestGroup(folder, size, IndexLimits.DEFAULT)) {
      group.startAll();
      var expected = List.of(size == 3, false, false, false, false);
      Waiting.await(() -> {
        var replica = PrivateFields.get(group.replica(group.leader()), "replica");
        var leader = (RaftServer.Division) PrivateFields.get(replica, "division");
        long term = leader.getInfo().getCurrentTerm();
        var question = queryOf(group.follower(), term);
        var found =
            List.of(
                confirmsAlone(leader, question, question),
                confirmsAlone(leader, question, new Query.ReadFeatureLevel()),
                confirmsAlone(leader, queryOf(question.follower(), term + 1)),
                confirmsAlone(leader, queryOf("stranger", term)),
                confirmsAlone(leader, queryOf(leader.getId().toString(), term)));
        return found.equals(expected)
            && leader.getInfo().isLeaderReady()
            && leader.getInfo().getCurrentTerm() == term;
      });
    }
  }

  private static Query.OfFollower queryOf(String follower, long term) {
    return new Query.OfFollower(follower, term, 0, true, new byte[0]);
  }

  private static boolean confirmsAlone(RaftServer.Division leader, Query<?>... queries)
      throws IOException {
    var unreachable =
        new ReplicaConnections() {
          @Override
          public CompletableFuture<byte[]> request(String address, Kind kind, byte[] message) {
            return CompletableFuture.failedFuture(new IOException("unreachable"));
          }

          @Override
          public void close() {}
        };
    try {
      var _ =
          new LeaderCheck(leader, unreachable, Optional.empty()).begin(List.of(queries)).await();
      return true;
    } catch (NotLeaderException _) {
      return false;
    }
  }
}
