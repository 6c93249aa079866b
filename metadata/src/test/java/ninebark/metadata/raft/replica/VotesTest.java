package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.PrivateFields;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.metadata.ratis.HostedGroups;
import ninebark.metadata.rocks.RocksRowStore;
import ninebark.storagenode.shard.RocksMemory;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("gate")
class VotesTest {
  @TempDir private Path folder;

  @Test
  void a_replica_that_missed_a_move_elects_the_new_voter() throws Exception {
    try (var group = new TestGroup(folder, 4, IndexLimits.DEFAULT)) {
      var founders = new IndexGroup(group.group.id(), group.group.peers().subList(0, 3));
      for (var id : List.of("r1", "r2", "r3")) {
        group.open(id, new ReplicaMode.InitialVoter(founders, id, TestGroup.PLAINTEXT));
      }
      GroupTest.bucket(group.replica("r1"));
      group.commonHash();
      group.stop("r3");
      group.open("r4", new ReplicaMode.JoiningVoter(group.group, "r4", TestGroup.PLAINTEXT));
      try (var voters = IndexVoters.connect(group.group, TestGroup.PLAINTEXT)) {
        voters.replace("r1", group.group.peer("r4"));
      }
      group.stop("r1");
      var missed = RaftIndexTest.bucket(group.replica("r4"), "missed");
      group.stop("r2");
      group.stop("r4");

      group.open("r3", new ReplicaMode.InitialVoter(founders, "r3", TestGroup.PLAINTEXT));
      group.open("r4", new ReplicaMode.JoiningVoter(group.group, "r4", TestGroup.PLAINTEXT));

      assertThat(group.replica(group.leader()).findBucket("missed")).contains(missed);
      group.commonHash();
      assertThat(group.panics).isEmpty();
    }
  }

  @Test
  void each_term_has_one_vote_and_an_outdated_log_gets_none() throws Exception {
    try (var group = new TestGroup(folder, 3, IndexLimits.DEFAULT)) {
      group.startAll();
      GroupTest.bucket(group.replica("r1"));
      group.commonHash();
      for (var id : List.of("r1", "r2", "r3")) {
        group.stop(id);
      }
      group.start("r1");

      assertThat(getsVote(group, "outdated", 1000, 0)).isFalse();
      assertThat(getsVote(group, "new", 1001, 999)).isTrue();
      assertThat(getsVote(group, "other", 1001, 999)).isFalse();
      assertThat(getsVote(group, "r2", 1001, 999)).isFalse();

      group.stop("r1");
      group.start("r1");

      assertThat(getsVote(group, "other", 1001, 999)).isFalse();
      assertThat(getsVote(group, "r2", 1001, 999)).isFalse();
      assertThat(getsVote(group, "r2", 1002, 999)).isTrue();
      assertThat(getsVote(group, "new", 1002, 999)).isFalse();
    }
  }

  @Test
  void a_lost_replica_that_returns_after_a_recovery_gets_no_vote() throws Exception {
    try (var group = new TestGroup(folder, 2, IndexLimits.DEFAULT);
        var memory = new RocksMemory(16 << 20)) {
      var alone = new IndexGroup(group.group.id(), group.group.peers().subList(0, 1));
      var recovered = new ReplicaMode.InitialVoter(alone, "r1", TestGroup.PLAINTEXT);
      var rows = folder.resolve("rows");
      RocksRowStore.open(rows, memory).close();
      RecoveredReplica.create(group.folderOf("r1"), recovered, rows, memory, Instant.now());
      GroupTest.bucket(group.open("r1", recovered));
      group.open("r2", new ReplicaMode.JoiningVoter(group.group, "r2", TestGroup.PLAINTEXT));
      try (var voters = IndexVoters.connect(alone, TestGroup.PLAINTEXT)) {
        voters.add(group.group.peer("r2"));
      }
      group.commonHash();
      group.stop("r1");
      group.stop("r2");
      group.open("r1", recovered);

      long laterTerm = 2 * Instant.now().toEpochMilli();
      assertThat(getsVote(group, "lost", laterTerm, 1_000_000)).isFalse();
      assertThat(getsVote(group, "r2", laterTerm + 1, 1_000_000)).isFalse();
      assertThat(getsVote(group, "new", laterTerm + 2, laterTerm)).isTrue();
    }
  }

  private static boolean getsVote(TestGroup group, String candidate, long term, long lastEntryTerm)
      throws IOException {
    return getsVote(group.replica("r1"), candidate, term, TermIndex.valueOf(lastEntryTerm, 1));
  }

  static boolean getsVote(RaftIndex voter, String candidate, long term, TermIndex lastEntry)
      throws IOException {
    var request = RequestVoteRequestProto.newBuilder().setCandidateTerm(term);
    request.setCandidateLastEntry(lastEntry.toProto());
    request
        .getServerRequestBuilder()
        .setRequestorId(RaftPeerId.valueOf(candidate).toByteString())
        .getRaftGroupIdBuilder()
        .setId(RaftGroupId.valueOf(voter.group()).toByteString());
    var replica = PrivateFields.get(voter, "replica");
    var groups = (HostedGroups) PrivateFields.get(replica, "groups");
    return groups
        .receiver(request.getServerRequest())
        .vote(request.build())
        .getServerReply()
        .getSuccess();
  }
}
