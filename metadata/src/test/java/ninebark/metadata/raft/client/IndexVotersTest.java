package ninebark.metadata.raft.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import ninebark.metadata.Bucket;
import ninebark.metadata.Index;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.PrivateFields;
import ninebark.metadata.raft.replica.GroupTest;
import ninebark.metadata.raft.replica.RaftIndex;
import ninebark.metadata.raft.replica.RaftIndexTest;
import ninebark.metadata.raft.replica.ReplicaMode;
import ninebark.metadata.raft.replica.ReplicaProcess;
import ninebark.metadata.raft.replica.TestGroup;
import ninebark.metadata.raft.revert.ReplicaResync;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.fixture.Pace;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.protocol.exceptions.RaftRetryFailureException;
import org.apache.ratis.protocol.exceptions.ReconfigurationInProgressException;
import org.apache.ratis.retry.RetryPolicies;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

@Tag("gate")
public class IndexVotersTest {
  /** So small that a replica which misses a few hundred entries needs a snapshot. */
  private static final IndexLimits SMALL =
      IndexLimits.DEFAULT.withSnapshots(20, 1 << 20, 5, 64 << 10);

  /** Name of Ratis' hook in front of each received chunk of a snapshot. */
  private static final String INSTALL_SNAPSHOT = "RaftServerImpl.installSnapshot";

  /** Name of Ratis' hook between the appending of received entries and the reply to the leader. */
  public static final String ENTRIES_APPENDED = "RaftServerImpl.appendEntries.logComplete";

  @TempDir Path folder;

  private static void fill(Index index, Bucket bucket, String prefix, int count) throws Exception {
    var body = "x".repeat(2000);
    for (int i = 0; i < count; i++) {
      index.submit(RaftIndexTest.put(bucket, prefix + i, body));
    }
  }

  /**
   * Writes until a replica has purged the last segment of a stopped one, which it does in the
   * background. Each election begins a segment.
   */
  public static void awaitPurgedLog(Index index, Bucket bucket, Path replica, Path stopped)
      throws Exception {
    long last = segmentStarts(stopped).max().orElseThrow();
    TestGroup.await(
        "a purged log",
        () -> {
          fill(index, bucket, "more", 1);
          return segmentStarts(replica).allMatch(start -> start > last) ? replica : null;
        });
  }

  private static LongStream segmentStarts(Path replica) throws Exception {
    return TestGroup.files(replica.resolve("log"), "log_*").stream()
        .mapToLong(
            file -> Long.parseLong(file.getFileName().toString().replaceAll("^\\D+|-.*", "")));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void each_entry_of_a_move_adds_or_removes_only_one_voter(boolean isPartition) throws Exception {
    try (var group = new TestGroup(folder, 4, IndexLimits.DEFAULT);
        var voters = IndexVoters.connect(group.group, TestGroup.PLAINTEXT)) {
      var founders = new IndexGroup(group.group.id(), group.group.peers().subList(0, 3));
      for (var id : List.of("r2", "r3")) {
        group.open(id, new ReplicaMode.InitialVoter(founders, id, TestGroup.PLAINTEXT));
      }
      group.leader();
      group.open("r4", new ReplicaMode.JoiningVoter(group.group, "r4", TestGroup.PLAINTEXT));

      if (isPartition) {
        while (ids(voters).contains("r1")) {
          voters.changeTo(voters.lastSeen(), group.group.peers().subList(1, 4));
        }
      } else {
        voters.replace("r1", group.group.peer("r4"));
      }

      assertThat(modes(group.replica(group.leader())))
          .containsExactly("r1 r2 r3", "r1 r2 r3 r4", "r2 r3 r4");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_voter_is_not_removed_if_the_others_would_need_the_vote_of_one_that_resyncs(
      boolean isPartition) throws Exception {
    try (var group = new TestGroup(folder, 3, IndexLimits.DEFAULT);
        var voters = IndexVoters.connect(group.group, TestGroup.PLAINTEXT)) {
      group.startAll();
      // A replica answers no query before it knows of a commit.
      GroupTest.bucket(group.replica(group.leader()));
      group.commonHash();
      group.stop("r3");
      ReplicaResync.begin(group.folderOf("r3"));
      group.startJoining("r3");
      assertThat(ids(voters)).containsExactly("r1", "r2", "r3");

      assertThatThrownBy(
              () -> {
                if (isPartition) {
                  voters.changeTo(voters.lastSeen(), group.group.peers().subList(1, 3));
                } else {
                  voters.remove("r1");
                }
              })
          .hasMessageContaining("of the replicas [r2, r3], only [r2] would be healthy");
      assertThatThrownBy(() -> voters.requireHealthyMajorityWithout("r1"))
          .hasMessageContaining("of the replicas [r1, r2, r3], only [r2] would be healthy");
      voters.requireHealthyMajorityWithout("r3");

      voters.remove("r3");
      assertThat(ids(voters)).containsExactly("r1", "r2");
    }
  }

  /** Returns the voters that the entries of a log name, without repetitions. */
  private static Set<String> modes(RaftIndex index) throws Exception {
    var division = PrivateFields.get(PrivateFields.get(index, "replica"), "division");
    var log = ((RaftServer.Division) division).getRaftLog();
    var all = new LinkedHashSet<String>();
    // The start index of an empty log is -1.
    for (long entry = Math.max(0, log.getStartIndex()); entry < log.getNextIndex(); entry++) {
      if (log.get(entry).hasConfigurationEntry()) {
        var ids =
            log.get(entry).getConfigurationEntry().getPeersList().stream()
                .map(peer -> peer.getId().toStringUtf8());
        all.add(String.join(" ", ids.sorted().toList()));
      }
    }
    return all;
  }

  private static List<String> ids(IndexVoters voters) throws Exception {
    return voters.list().stream().map(IndexVoters.Voter::id).sorted().toList();
  }

  private enum Transfer {
    FAST,
    /** Eight chunks together take longer than the leader waits for the response to one. */
    SLOW,
    INTERRUPTED_ONCE
  }

  private static void disturbSnapshots(Transfer transfer) {
    var wasInterrupted = new AtomicBoolean();
    CodeInjectionForTesting.put(
        INSTALL_SNAPSHOT,
        (_, _, arguments) -> {
          int chunk =
              ((InstallSnapshotRequestProto) arguments[0]).getSnapshotChunk().getRequestIndex();
          if (transfer == Transfer.SLOW && chunk < 8) {
            Pace.pause(Duration.ofMillis(1500));
          } else if (transfer == Transfer.INTERRUPTED_ONCE
              && chunk == 2
              && !wasInterrupted.getAndSet(true)) {
            throw new IllegalStateException("the test interrupts this transfer");
          }
          return true;
        });
  }

  @ParameterizedTest
  @EnumSource
  void a_replica_behind_the_purged_log_receives_a_snapshot(Transfer transfer) throws Exception {
    try (var group = new TestGroup(folder, 3, SMALL);
        var remote = group.connect()) {
      group.startAll();
      var bucket = GroupTest.bucket(remote);
      var behind = group.follower();
      fill(remote, bucket, "before", 10);
      group.commonHash();
      group.stop(behind);
      fill(remote, bucket, "after", 150);
      for (var peer : group.group.peers()) {
        if (!peer.id().equals(behind)) {
          awaitPurgedLog(remote, bucket, group.folderOf(peer.id()), group.folderOf(behind));
        }
      }
      disturbSnapshots(transfer);
      try {
        group.start(behind);
        group.commonHash();
      } finally {
        CodeInjectionForTesting.remove(INSTALL_SNAPSHOT);
      }
      assertThat(group.folderOf(behind).resolve("installed")).exists();
      assertThat(TestGroup.files(group.folderOf(behind), "snapshot-*"))
          .as("left by transfers")
          .isEmpty();
      // The rows from the snapshot and the later log entries must survive a restart.
      fill(remote, bucket, "later", 10);
      group.commonHash();
      group.stop(behind);
      group.start(behind);
      fill(remote, bucket, "last", 3);
      group.commonHash();
      assertThat(group.panics).isEmpty();
    }
  }

  @Test
  void a_replica_that_cannot_store_the_voters_of_an_entry_stops() throws Exception {
    failToStoreMembers(false);
  }

  @Test
  @Tag("soak")
  void a_replica_that_cannot_store_the_voters_of_a_snapshot_stops() throws Exception {
    failToStoreMembers(true);
  }

  private void failToStoreMembers(boolean receivesSnapshot) throws Exception {
    try (var group = new TestGroup(folder, 3, SMALL);
        var remote = group.connect()) {
      group.startAll();
      var bucket = GroupTest.bucket(remote);
      group.commonHash();
      var faulty = group.follower();
      group.stop(faulty);
      var file = TestGroup.files(group.folderOf(faulty), "raft-meta.conf").getFirst();
      // Ratis cannot create its temporary file, and does not delete a folder with content.
      var obstacle = file.resolveSibling("raft-meta.conf.tmp");
      Files.createDirectories(obstacle.resolve("content"));
      // Each new leader writes an entry with the voters.
      var leader = group.leader();
      group.stop(leader);
      group.start(leader);
      fill(remote, bucket, "after", 1);
      for (var peer : group.group.peers()) {
        if (receivesSnapshot && !peer.id().equals(faulty)) {
          awaitPurgedLog(remote, bucket, group.folderOf(peer.id()), group.folderOf(faulty));
        }
      }

      group.start(faulty);

      var panic = TestGroup.await("a panic", () -> group.panics.stream().findAny().orElse(null));
      assertThat(panic).hasMessageContaining("cannot store the voters");
      group.stop(faulty);
      Folders.delete(obstacle);
      var outdated = Files.readAllBytes(file);
      group.start(faulty);
      group.commonHash();
      assertThat(Files.readAllBytes(file)).isNotEqualTo(outdated);
    }
  }

  @Test
  void the_leader_keeps_the_entries_after_a_snapshot_that_it_still_sends() throws Exception {
    var limits = IndexLimits.DEFAULT.withSnapshots(100_000, 64 << 10, 1, 32 << 10);
    var arrival = new CompletableFuture<Void>();
    try (var group = new TestGroup(folder, 3, limits);
        var remote = group.connect()) {
      group.startAll();
      var bucket = GroupTest.bucket(remote);
      var large = RaftIndexTest.put(bucket, "large", "x".repeat(16_000));
      var small = RaftIndexTest.put(bucket, "small", "x");
      var behind = group.follower();
      group.commonHash();
      group.stop(behind);
      // This is more than a leader keeps for a follower.
      for (int i = 0; i < 50; i++) {
        remote.submit(large);
      }
      for (var peer : group.group.peers()) {
        if (!peer.id().equals(behind)) {
          var replica = group.folderOf(peer.id());
          TestGroup.await(
              "a log that is purged, although a follower needs it",
              () -> {
                remote.submit(small);
                return firstEntry(replica) > 10 ? replica : null;
              });
        }
      }
      var sent = delaySnapshots(group.group, arrival);
      group.start(behind);
      long sentIndex = sent.get(1, TimeUnit.MINUTES);
      var leader = group.folderOf(group.leader());

      // When the second checkpoint exists, the log was purged after the first one.
      for (int round = 0; round < 2; round++) {
        long before = newestCheckpoint(leader);
        for (int i = 0; i < 5; i++) {
          remote.submit(large);
        }
        TestGroup.await(
            "a newer checkpoint",
            () -> {
              remote.submit(small);
              return newestCheckpoint(leader) > before ? leader : null;
            });
      }

      assertThat(firstEntry(leader)).isLessThanOrEqualTo(sentIndex);
      arrival.complete(null);
      group.commonHash();
      assertThat(group.panics).isEmpty();
    } finally {
      arrival.complete(null);
      CodeInjectionForTesting.remove(INSTALL_SNAPSHOT);
    }
  }

  /** Delays the snapshots of a group until their arrival; returns the index of the first one. */
  private static CompletableFuture<Long> delaySnapshots(
      IndexGroup group, CompletableFuture<Void> arrival) {
    var first = new CompletableFuture<Long>();
    CodeInjectionForTesting.put(
        INSTALL_SNAPSHOT,
        (_, _, arguments) -> {
          var request = (InstallSnapshotRequestProto) arguments[0];
          var id = request.getServerRequest().getRaftGroupId().getId();
          if (id.equals(group.raftId().toByteString())) {
            first.complete(request.getSnapshotChunk().getTermIndex().getIndex());
            arrival.completeOnTimeout(null, 1, TimeUnit.MINUTES).join();
          }
          return true;
        });
    return first;
  }

  private static long firstEntry(Path replica) throws Exception {
    return TestGroup.files(replica, "log_*").stream()
        .map(file -> file.getFileName().toString().replaceAll("\\D*(\\d+).*", "$1"))
        .mapToLong(Long::parseLong)
        .min()
        .orElseThrow();
  }

  private static long newestCheckpoint(Path replica) throws Exception {
    return TestGroup.files(replica.resolve("checkpoints"), "[0-9]*-[0-9]*").stream()
        .mapToLong(checkpoint -> Long.parseLong(checkpoint.toString().replaceAll(".*-", "")))
        .max()
        .orElseThrow();
  }

  /** Ratis retries a request if the first response is late. */
  @Test
  void a_retried_membership_change_succeeds() throws Exception {
    try (var group = new TestGroup(folder, 3, SMALL)) {
      var founders = new IndexGroup(group.group.id(), group.group.peers().subList(0, 1));
      group.open("r1", new ReplicaMode.InitialVoter(founders, "r1", TestGroup.PLAINTEXT));
      group.open("r2", new ReplicaMode.JoiningVoter(group.group, "r2", TestGroup.PLAINTEXT));
      var peers = group.group.peers().stream().map(IndexGroup::raftPeer).toList();
      try (var voters = IndexVoters.connect(founders, TestGroup.PLAINTEXT)) {
        assertThat(ids(voters)).containsExactly("r1");
        voters.setVoters(peers.subList(0, 1), peers.subList(0, 2));
        voters.setVoters(peers.subList(0, 1), peers.subList(0, 2));
        assertThat(ids(voters)).containsExactly("r1", "r2");
        assertThatThrownBy(() -> voters.setVoters(peers.subList(0, 1), peers.subList(1, 3)))
            .hasMessageContaining("were not changed, they are [r1, r2]");
      }
    }
  }

  /** The leader gives an unreachable replica up after two seconds. */
  @Test
  void a_failed_change_is_reported_when_the_leader_has_given_it_up() throws Exception {
    try (var group = new TestGroup(folder, 3, SMALL)) {
      var initial = new IndexGroup(group.group.id(), group.group.peers().subList(0, 1));
      group.open("r1", new ReplicaMode.InitialVoter(initial, "r1", TestGroup.PLAINTEXT));
      group.open("r3", new ReplicaMode.JoiningVoter(group.group, "r3", TestGroup.PLAINTEXT));
      var peers = group.group.peers().stream().map(IndexGroup::raftPeer).toList();
      try (var voters = IndexVoters.connect(initial, TestGroup.PLAINTEXT)) {
        assertThatThrownBy(() -> voters.setVoters(peers.subList(0, 1), peers.subList(0, 2)))
            .hasMessageContaining("were not changed, they are [r1]")
            .hasMessageNotContaining("in progress");
        voters.add(group.group.peer("r3"));
        assertThat(ids(voters)).containsExactly("r1", "r3");
      }
    }
  }

  @Test
  void a_replica_that_stands_still_for_seconds_is_added() throws Exception {
    try (var group = new TestGroup(folder, 2, SMALL)) {
      var founders = new IndexGroup(group.group.id(), group.group.peers().subList(0, 1));
      group.open("r1", new ReplicaMode.InitialVoter(founders, "r1", TestGroup.PLAINTEXT));
      var joiner = ReplicaProcess.startJoining(group.folderOf("r2"), group.group, "r2");
      var peers = group.group.peers().stream().map(IndexGroup::raftPeer).toList();
      var timedOut = new CountDownLatch(1);
      var appender =
          new AppenderBase<ILoggingEvent>() {
            @Override
            protected void append(ILoggingEvent event) {
              if (event.getMessage().contains("did not catch up")) {
                timedOut.countDown();
              }
            }
          };
      appender.start();
      var log = (Logger) LoggerFactory.getLogger(IndexVoters.class);
      log.setLevel(Level.INFO);
      log.addAppender(appender);
      try (var voters = IndexVoters.connect(founders, TestGroup.PLAINTEXT);
          var threads = Executors.newSingleThreadExecutor()) {
        assertThat(joiner.leads()).isFalse();
        joiner.signal("STOP");
        var change =
            threads.submit(() -> {
              voters.setVoters(peers.subList(0, 1), peers);
              return null;
            });
        assertThat(timedOut.await(1, TimeUnit.MINUTES))
            .as("the leader gave the replica up")
            .isTrue();
        joiner.signal("CONT");
        change.get(1, TimeUnit.MINUTES);
        assertThat(ids(voters)).containsExactly("r1", "r2");
      } finally {
        log.detachAppender(appender);
        joiner.kill();
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"false, false", "true, false", "false, true"})
  void a_replica_that_received_the_log_in_a_failed_attempt_is_added_later(
      boolean restarts, boolean isMoveOfPartition) throws Exception {
    try (var group = new TestGroup(folder, 2, IndexLimits.DEFAULT)) {
      var founders = new IndexGroup(group.group.id(), group.group.peers().subList(0, 1));
      var joining = new ReplicaMode.JoiningVoter(group.group, "r2", TestGroup.PLAINTEXT);
      group.open("r1", new ReplicaMode.InitialVoter(founders, "r1", TestGroup.PLAINTEXT));
      group.leader();
      group.open("r2", joining);
      failToAddSecondReplica(group);
      if (restarts) {
        group.stop("r2");
        group.open("r2", joining);
      }

      try (var voters = IndexVoters.connect(founders, TestGroup.PLAINTEXT)) {
        assertThat(ids(voters)).containsExactly("r1");
        if (isMoveOfPartition) {
          voters.changeTo(voters.lastSeen(), group.group.peers());
        } else {
          voters.add(group.group.peer("r2"));
        }
        assertThat(ids(voters)).containsExactly("r1", "r2");
      }
      group.commonHash();
    }
  }

  /** Lets r2 append entries of the leader r1, but holds back its reply until r1 has given it up. */
  private static void failToAddSecondReplica(TestGroup group) throws Exception {
    var peers = group.group.peers().stream().map(IndexGroup::raftPeer).toList();
    var givenUp = new CompletableFuture<Void>();
    CodeInjectionForTesting.put(
        ENTRIES_APPENDED,
        (replica, _, _) -> {
          // A replica serves one request at a time, so a held heartbeat would keep the entries out.
          boolean isHeartbeat =
              StackWalker.getInstance()
                  .walk(frames ->
                      frames.anyMatch(frame -> frame.getMethodName().equals("heartbeat")));
          if (peers.getLast().getId().equals(replica) && !isHeartbeat) {
            givenUp.join();
          }
          return true;
        });
    try (var client = LeaderClient.open(group.group, TestGroup.PLAINTEXT)) {
      TestGroup.awaitPatiently(
          "entries in the log of r2",
          () -> {
            try {
              var reply = client.setVoters(peers.getFirst().getId(), peers.subList(0, 1), peers);
              assertThat(reply.isSuccess()).isFalse();
            } catch (IOException _) {
              // The leader has given r2 up.
            }
            return modes(group.replica("r2")).isEmpty() ? null : true;
          });
    } finally {
      CodeInjectionForTesting.remove(ENTRIES_APPENDED);
      givenUp.complete(null);
    }
  }

  @Test
  void a_change_on_which_the_leader_still_works_is_awaited() {
    var working = new ReconfigurationInProgressException("in progress");
    var repeated = new RaftRetryFailureException(null, 8, RetryPolicies.noRetry(), working);
    assertThat(IndexVoters.retryTime(repeated)).isGreaterThan(Duration.ofMinutes(10));
  }

  @Test
  void the_voters_are_found_after_all_configured_ones_were_replaced() throws Exception {
    try (var group = new TestGroup(folder, 2, SMALL)) {
      var founders = new IndexGroup(group.group.id(), group.group.peers().subList(0, 1));
      group.open("r1", new ReplicaMode.InitialVoter(founders, "r1", TestGroup.PLAINTEXT));
      try (var voters = IndexVoters.connect(founders, TestGroup.PLAINTEXT);
          var others = IndexVoters.connect(founders, TestGroup.PLAINTEXT)) {
        group.open("r2", new ReplicaMode.JoiningVoter(group.group, "r2", TestGroup.PLAINTEXT));
        others.add(group.group.peer("r2"));
        assertThat(ids(voters)).containsExactly("r1", "r2");
        others.remove("r1");
        group.stop("r1");
        assertThat(ids(voters)).containsExactly("r2");
      }
    }
  }

  @Test
  void replicas_are_added_removed_and_replaced_while_the_index_is_in_use() throws Exception {
    try (var group = new TestGroup(folder, 5, SMALL)) {
      var founders = new IndexGroup(group.group.id(), group.group.peers().subList(0, 1));
      var fourth = group.group.peer("r4");
      group.open("r1", new ReplicaMode.InitialVoter(founders, "r1", TestGroup.PLAINTEXT));
      try (var remote = group.connect();
          var voters = IndexVoters.connect(founders, TestGroup.PLAINTEXT)) {
        var bucket = GroupTest.bucket(remote);
        fill(remote, bucket, "one", 100);
        assertThat(ids(voters)).containsExactly("r1");
        assertThatThrownBy(() -> voters.add(group.group.peer("r2")))
            .hasMessageContaining("no response")
            .hasMessageContaining("start it first");
        for (var id : List.of("r2", "r3")) {
          group.open(id, new ReplicaMode.JoiningVoter(group.group, id, TestGroup.PLAINTEXT));
          voters.add(group.group.peer(id));
          fill(remote, bucket, id, 5);
        }
        assertThat(ids(voters)).containsExactly("r1", "r2", "r3");
        group.commonHash();

        // A replica that lost its folder is replaced by one with another id.
        var removed = group.follower();
        group.stop(removed);
        Folders.delete(group.folderOf(removed));
        assertThat(Files.exists(group.folderOf(removed))).isFalse();
        group.open("r4", new ReplicaMode.JoiningVoter(group.group, "r4", TestGroup.PLAINTEXT));
        voters.replace(removed, fourth);
        var now = new ArrayList<>(List.of("r1", "r2", "r3", "r4"));
        now.remove(removed);
        assertThat(ids(voters)).containsExactlyElementsOf(now);
        fill(remote, bucket, "moved", 5);
        group.commonHash();

        // With one of three replicas offline, a second replica must not be removed.
        var offline = group.follower();
        group.stop(offline);
        var present = now.stream().filter(id -> !id.equals(offline)).toList();
        assertThatThrownBy(() -> voters.remove(present.getFirst()))
            .hasMessageContaining("is no majority");
        assertThatThrownBy(() -> voters.removeFrom(Set.of("r1", "r2", "r3"), offline))
            .hasMessageContaining("have just changed");
        voters.removeFrom(Set.copyOf(now), offline);
        assertThatThrownBy(() -> voters.remove("r9")).hasMessageContaining("unknown replica r9");
        assertThatThrownBy(() -> voters.add(group.group.peer(present.getFirst())))
            .hasMessageContaining("is already a voter");
        fill(remote, bucket, "two", 5);
        group.commonHash();
        assertThat(ids(voters)).containsExactlyElementsOf(present);
        assertThat(group.panics).isEmpty();
      }
    }
  }
}
