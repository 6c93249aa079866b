package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.PrivateFields;
import ninebark.metadata.raft.client.IndexVotersTest;
import ninebark.metadata.ratis.HostedGroups;
import ninebark.metadata.rows.EntryFormat;
import ninebark.storagenode.fixture.Waiting;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The test is the leader r2, and sends entries to the replica r1. */
@Tag("gate")
class RepeatedEntriesTest {
  private static final int ROUNDS = 50;
  private static final long TERM = 1;

  /** Name of Ratis' hook at the start of the thread that writes the log. */
  private static final String LOG_WRITER = "SegmentedRaftLogWorker.runWorker";

  private final CompletableFuture<Boolean> drive = new CompletableFuture<>();
  private final CompletableFuture<Void> appended = new CompletableFuture<>();
  private TestGroup group;
  private ManagedChannel channel;

  @BeforeEach
  void start(@TempDir Path folder) throws Exception {
    group = new TestGroup(folder, 3, IndexLimits.DEFAULT);
    group.start("r1");
    connect();
  }

  private void connect() {
    channel =
        ManagedChannelBuilder.forAddress("127.0.0.1", group.group.peer("r1").port())
            .usePlaintext()
            .build();
  }

  @AfterEach
  void stop() throws Exception {
    drive.complete(true);
    CodeInjectionForTesting.remove(LOG_WRITER);
    CodeInjectionForTesting.remove(IndexVotersTest.ENTRIES_APPENDED);
    channel.shutdownNow();
    group.close();
  }

  private static RaftRpcRequestProto.Builder header(IndexGroup group) {
    return RaftRpcRequestProto.newBuilder()
        .setRequestorId(RaftPeerId.valueOf("r2").toByteString())
        .setReplyId(RaftPeerId.valueOf("r1").toByteString())
        .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(group.raftId()));
  }

  /** One stream of requests, as Ratis opens a new one when a response is late. */
  private static final class Stream implements StreamObserver<AppendEntriesReplyProto> {
    private final BlockingQueue<AppendEntriesReplyProto> replies = new LinkedBlockingQueue<>();
    private final StreamObserver<AppendEntriesRequestProto> requests;
    private final IndexGroup group;
    private long term = TERM;
    private long entryTerm = TERM;
    private long committed = -1;
    private long submitter;
    private final CompletableFuture<Throwable> refusal = new CompletableFuture<>();

    Stream(ManagedChannel channel, IndexGroup group) {
      this.group = group;
      requests = RaftServerProtocolServiceGrpc.newStub(channel).appendEntries(this);
    }

    /** Sends entries; a heartbeat has none. */
    void send(long previous, long... indexes) {
      var request =
          AppendEntriesRequestProto.newBuilder()
              .setServerRequest(header(group))
              .setLeaderTerm(term)
              .setLeaderCommit(committed)
              .addAllEntries(LongStream.of(indexes).mapToObj(this::entry).toList());
      if (previous >= 0) {
        request.setPreviousLog(TermIndexProto.newBuilder().setTerm(TERM).setIndex(previous));
      }
      requests.onNext(request.build());
    }

    private LogEntryProto entry(long index) {
      var envelope = new EntryFormat.Envelope(new UUID(submitter, index), 1, 0, 0);
      return LogEntryProto.newBuilder()
          .setTerm(entryTerm)
          .setIndex(index)
          .setStateMachineLogEntry(
              StateMachineLogEntryProto.newBuilder()
                  // Ratis closes a replica that applies an entry without a client.
                  .setClientId(ClientId.valueOf(new UUID(1, index)).toByteString())
                  .setLogData(ByteString.copyFrom(EntryFormat.encode(envelope, List.of()))))
          .build();
    }

    AppendEntriesReplyProto reply() throws InterruptedException {
      return replies.poll(1, TimeUnit.MINUTES);
    }

    @Override
    public void onNext(AppendEntriesReplyProto reply) {
      replies.add(reply);
    }

    @Override
    public void onError(Throwable failure) {
      refusal.complete(failure);
    }

    @Override
    public void onCompleted() {}
  }

  @Test
  void a_replica_acknowledges_only_entries_that_are_in_its_log() throws Exception {
    var first = new Stream(channel, group.group);
    var second = new Stream(channel, group.group);
    for (long next = 0; next < 2 * ROUNDS; next += 2) {
      first.send(next - 1, next);
      second.send(next - 1, next, next + 1);
      for (var reply : List.of(first.reply(), second.reply())) {
        assertThat(reply.getResult()).isEqualTo(AppendResult.SUCCESS);
      }
      second.send(next + 1);
      assertThat(second.reply().getResult())
          .as("a heartbeat after the acknowledged entry " + (next + 1))
          .isEqualTo(AppendResult.SUCCESS);
    }
  }

  /** A leader that was cloned or reverted with its memory continues in the same term. */
  @Test
  void a_replica_acknowledges_no_entry_of_a_second_leader_with_the_same_name() throws Exception {
    var leader = new Stream(channel, group.group);
    leader.send(-1, 0, 1);
    assertThat(leader.reply().getResult()).isEqualTo(AppendResult.SUCCESS);

    for (long index = 1; index <= 2; index++) {
      var clone = new Stream(channel, group.group);
      clone.submitter = 1;
      clone.send(index - 1, index);
      assertThat(clone.refusal.get(1, TimeUnit.MINUTES)).hasMessageContaining("its leader lacks");
    }
  }

  @Test
  void a_replica_commits_only_entries_that_it_has_compared_with_the_leaders() throws Exception {
    var leader = new Stream(channel, group.group);
    leader.send(-1, 0, 1);
    assertThat(leader.reply().getResult()).isEqualTo(AppendResult.SUCCESS);

    // The next leader may have committed other entries in their place.
    leader.term++;
    leader.committed = 5;
    leader.send(-1);
    assertThat(leader.reply().getFollowerCommit()).isEqualTo(-1);
    leader.send(-1, 0);
    assertThat(leader.reply().getFollowerCommit()).isZero();
  }

  @Test
  void the_term_of_a_new_leader_is_durable_before_its_first_entry_is_acknowledged()
      throws Exception {
    var leader = new Stream(channel, group.group);
    leader.send(-1, 0);
    var _ = leader.reply();

    leader.term = 7;
    leader.send(0, 1);

    assertThat(leader.reply().getResult()).isEqualTo(AppendResult.SUCCESS);
    assertThat(group.folderOf("r1").resolve("hard-state")).content().contains("term 7\n");
  }

  @Test
  void the_snapshot_of_a_deposed_leader_does_not_change_the_voters() throws Exception {
    var leader = new Stream(channel, group.group);
    leader.term++;
    leader.send(-1, 0);
    var _ = leader.reply();

    sendChunkOfDeposedLeader();

    assertThat(group.replica("r1").peers()).hasSize(3);
  }

  /** Restarts r1 with a log that writes nothing until the drive is released. */
  private void holdDrive() throws Exception {
    group.stop("r1");
    CodeInjectionForTesting.put(LOG_WRITER, (_, _, _) -> drive.join());
    CodeInjectionForTesting.put(
        IndexVotersTest.ENTRIES_APPENDED, (_, _, _) -> appended.complete(null));
    group.start("r1");
    channel.shutdownNow();
    connect();
  }

  @Test
  void a_refused_snapshot_does_not_let_a_resent_entry_overtake_its_fsync() throws Exception {
    holdDrive();
    var first = new Stream(channel, group.group);
    var second = new Stream(channel, group.group);
    first.term++;
    second.term++;
    first.send(-1, 0);
    appended.get(1, TimeUnit.MINUTES);

    sendChunkOfDeposedLeader();
    second.send(-1, 0);

    // A slow machine can only miss a bug.
    assertThat(second.replies.poll(2, TimeUnit.SECONDS)).isNull();
    drive.complete(true);
    assertThat(second.reply().getResult()).isEqualTo(AppendResult.SUCCESS);
  }

  @Test
  void a_replica_does_not_stand_until_its_replacing_entries_are_fsynced() throws Exception {
    var deposed = new Stream(channel, group.group);
    deposed.send(-1, 0, 1);
    assertThat(deposed.reply().getResult()).isEqualTo(AppendResult.SUCCESS);
    holdDrive();
    var groups =
        (HostedGroups)
            PrivateFields.get(PrivateFields.get(group.replica("r1"), "replica"), "groups");
    var leader = new Stream(channel, group.group);
    leader.entryTerm = ++leader.term;
    leader.send(-1, 0);
    appended.get(1, TimeUnit.MINUTES);

    assertThat(groups.standAgainst(group.group.raftId(), leader.term)).isFalse();

    drive.complete(true);
    assertThat(leader.reply().getResult()).isEqualTo(AppendResult.SUCCESS);
    Waiting.await(() -> groups.standAgainst(group.group.raftId(), leader.term));
  }

  /** Sends the first chunk of a snapshot from the time when the group had only two voters. */
  private void sendChunkOfDeposedLeader() {
    var request =
        InstallSnapshotRequestProto.newBuilder()
            .setServerRequest(header(group.group))
            .setLeaderTerm(TERM);
    request
        .getSnapshotChunkBuilder()
        .setRequestId("old")
        .setTermIndex(TermIndex.valueOf(TERM, 0).toProto());
    var voters =
        request
            .getLastRaftConfigurationLogEntryProtoBuilder()
            .setTerm(TERM)
            .getConfigurationEntryBuilder();
    for (var peer : group.group.peers().subList(0, 2)) {
      voters.addPeers(IndexGroup.raftPeer(peer).getRaftPeerProto());
    }
    var reply =
        ClientCalls.blockingUnaryCall(
            channel,
            RaftServerProtocolServiceGrpc.getInstallSnapshotMethod(),
            CallOptions.DEFAULT.withDeadlineAfter(1, TimeUnit.MINUTES),
            request.build());
    assertThat(reply.getResult()).isEqualTo(InstallSnapshotResult.NOT_LEADER);
  }
}
