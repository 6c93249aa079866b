package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.function.Predicate;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.metadata.raft.revert.ReplicaResync;
import ninebark.metadata.ratis.HardState;
import ninebark.storagenode.fixture.Pace;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The replica r1 is lost, and r4 joins r2 and r3 to replace it. As soon as their logs name r4 as a
 * voter, they need its vote, although r4 may not know that yet.
 */
@Tag("gate")
class InterruptedJoinTest {
  /** Name of Ratis' hook in front of each received AppendEntries request. */
  private static final String ENTRIES_RECEIVED = "RaftServerImpl.appendEntries";

  private static final List<String> SURVIVORS = List.of("r2", "r3");
  private static final String JOINER = "r4";
  private static final long LATER_TERM = 1000;
  private static final long LATER_INDEX = 1000;

  private TestGroup group;
  private IndexGroup founders;

  @BeforeEach
  void start(@TempDir Path folder) throws Exception {
    group = new TestGroup(folder, 4, IndexLimits.DEFAULT);
    founders = new IndexGroup(group.group.id(), group.group.peers().subList(0, 3));
    startSurvivors();
  }

  @AfterEach
  void stop() throws IOException {
    group.close();
  }

  @Test
  void the_joiner_has_one_vote_in_each_term_and_none_for_a_shorter_log() throws Exception {
    var standing = startJoiner();
    stopSurvivorsDuringJoin();
    var longer = TermIndex.valueOf(LATER_TERM - 1, LATER_INDEX);

    assertThat(getsVote("r2", LATER_TERM, TermIndex.valueOf(standing.term(), standing.logIndex())))
        .isFalse();
    assertThat(getsVote("r2", LATER_TERM, longer)).isTrue();
    assertThat(getsVote("r3", LATER_TERM, longer)).isFalse();
    restartJoiner();
    assertThat(getsVote("r3", LATER_TERM, longer)).isFalse();
    assertThat(getsVote("r3", LATER_TERM + 1, longer)).isTrue();
  }

  /** In 0.2.0 such a joiner resynced, so a restart left the group without a leader for good. */
  @Test
  void a_former_voter_that_restarts_during_its_join_helps_to_elect_a_leader(@TempDir Path server)
      throws Exception {
    var bucket = RaftIndexTest.bucket(group.replica(group.leader()), "before");
    Files.createFile(
        Files.createDirectory(server.resolve("started-partitions"))
            .resolve(founders.id().toString()));
    var partitions = new PartitionFolders(server, JOINER, _ -> {});
    try (var voters = IndexVoters.connect(founders, TestGroup.PLAINTEXT)) {
      partitions.createEmpty(founders.id(), voters.standing(JOINER));
    }
    Files.move(partitions.of(founders.id()), group.folderOf(JOINER));
    group.startJoining(JOINER);
    stopSurvivorsDuringJoin();
    restartJoiner();

    startSurvivors();

    assertThat(group.replica(group.leader()).findBucket("before")).contains(bucket);
    assertThat(group.panics).isEmpty();
  }

  /** An earlier replica with its id may have acknowledged what such a candidate lacks. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void the_joiner_refuses_a_candidate_that_lacks_entries_from_before_the_join(boolean resyncs)
      throws Exception {
    var joined = TermIndex.valueOf(5, 100);
    // It has its empty rows and knows the leader's term, but has not received an entry yet.
    group.startJoining(JOINER);
    group.stop(JOINER);
    try (var empty = IndexFolder.open(group.folderOf(JOINER), JOINER, founders.id())) {
      HardState.begin(empty, joined.getTerm());
      if (resyncs) {
        ReplicaResync.begin(empty.path());
      }
      ReplicaResync.join(
          empty, new IndexVoters.Standing(false, joined.getTerm(), joined.getIndex()));
    }
    group.startJoining(JOINER);

    assertThat(getsVote("r1", LATER_TERM, TermIndex.valueOf(5, 99))).isFalse();
    assertThat(getsVote("r1", LATER_TERM + 1, TermIndex.valueOf(4, LATER_INDEX))).isFalse();
    assertThat(getsVote("r2", LATER_TERM + 2, joined)).isTrue();

    ReplicaResync.begin(group.folderOf(JOINER));
    restartJoiner();
    assertThat(getsVote("r2", LATER_TERM + 3, joined))
        .as("after it has lost its own log")
        .isFalse();
  }

  private boolean getsVote(String candidate, long term, TermIndex lastEntry) throws IOException {
    return VotesTest.getsVote(group.replica(JOINER), candidate, term, lastEntry);
  }

  private void startSurvivors() throws IOException {
    for (var id : SURVIVORS) {
      group.open(id, new ReplicaMode.InitialVoter(founders, id, TestGroup.PLAINTEXT));
    }
  }

  private IndexVoters.Standing startJoiner() throws IOException {
    IndexVoters.Standing standing;
    try (var voters = IndexVoters.connect(founders, TestGroup.PLAINTEXT);
        var empty = IndexFolder.open(group.folderOf(JOINER), JOINER, founders.id())) {
      standing = voters.standing(JOINER);
      ReplicaResync.join(empty, standing);
    }
    group.startJoining(JOINER);
    return standing;
  }

  private void restartJoiner() throws IOException {
    group.stop(JOINER);
    group.startJoining(JOINER);
  }

  private void stopSurvivorsDuringJoin() throws Exception {
    var survivors = SURVIVORS.stream().map(group::replica).toList();
    failAtJoiner(
        ENTRIES_RECEIVED, arguments -> addsJoiner((AppendEntriesRequestProto) arguments[1]));
    try (var threads = Executors.newSingleThreadExecutor();
        var voters = IndexVoters.connect(founders, TestGroup.PLAINTEXT)) {
      var change =
          threads.submit(() -> {
            voters.add(group.group.peer(JOINER));
            return null;
          });

      try {
        TestGroup.await(
            "the entry that adds the joiner",
            () -> survivors.stream().allMatch(InterruptedJoinTest::namesJoiner) ? true : null);
        // The logs are fsynced meanwhile, and the leader sends heartbeats.
        Pace.pause(Duration.ofSeconds(1));
      } finally {
        change.cancel(true);
      }
      for (var id : SURVIVORS) {
        group.stop(id);
      }
    } finally {
      CodeInjectionForTesting.remove(ENTRIES_RECEIVED);
    }
  }

  private static void failAtJoiner(String hook, Predicate<Object[]> fails) {
    CodeInjectionForTesting.put(
        hook,
        (replica, _, arguments) -> {
          if (replica.toString().equals(JOINER) && fails.test(arguments)) {
            throw new IllegalStateException("the test drops this message");
          }
          return true;
        });
  }

  private static boolean namesJoiner(RaftIndex replica) {
    return replica.peers().stream().anyMatch(peer -> peer.getId().toString().equals(JOINER));
  }

  private static boolean addsJoiner(AppendEntriesRequestProto request) {
    return request.getEntriesList().stream()
        .flatMap(entry -> entry.getConfigurationEntry().getPeersList().stream())
        .anyMatch(peer -> peer.getId().toStringUtf8().equals(JOINER));
  }
}
