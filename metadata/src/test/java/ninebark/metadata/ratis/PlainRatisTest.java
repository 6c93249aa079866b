package ninebark.metadata.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BooleanSupplier;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import ninebark.metadata.raft.replica.TestGroup;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.MetadataProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadRequestTypeProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.rpc.SupportedRpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.ProtoUtils;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Shows the bugs in Ratis that this package corrects, without any correction. The test acts as the
 * peers b, c and d of the replica a. Each method asserts the faulty behaviour, so it fails with the
 * release of Ratis that makes its correction unnecessary.
 */
@Tag("gate")
class PlainRatisTest {
  private static final TimeDuration CHUNK_TIMEOUT =
      TimeDuration.valueOf(100, TimeUnit.MILLISECONDS);

  private final RaftGroupId group = RaftGroupId.randomId();
  private final Parameters parameters = new Parameters();
  private HeldStateMachine rows = new HeldStateMachine();
  @TempDir private Path folder;
  private RaftServer server;
  private RaftServer.Division replica;

  /** Lets a test hold up the log's fsyncs and the loading of a snapshot. */
  private static final class HeldStateMachine extends BaseStateMachine {
    final CompletableFuture<Void> release = new CompletableFuture<>();
    volatile boolean isDriveHeld;
    volatile LifeCycle.State state = LifeCycle.State.PAUSED;
    volatile SnapshotInfo snapshot;
    volatile TermIndex received;

    @Override
    public CompletableFuture<Void> flush(long index) {
      if (isDriveHeld) {
        release.join();
      }
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletableFuture<Void> truncate(long index) {
      return isDriveHeld ? release : CompletableFuture.completedFuture(null);
    }

    @Override
    public LifeCycle.State getLifeCycleState() {
      return state;
    }

    @Override
    public void reinitialize() {
      release.join();
      snapshot = new FileListSnapshotInfo(List.of(), received);
    }

    @Override
    public SnapshotInfo getLatestSnapshot() {
      return snapshot;
    }
  }

  private void start(String voters) throws IOException {
    var properties = new RaftProperties();
    RaftConfigKeys.Rpc.setType(properties, new NoNetwork());
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, TimeDuration.ONE_DAY);
    start(properties, peers(voters));
  }

  /** Lets the replica lead a group in which b responds, and c is offline. */
  private void lead(AgreeingPeer follower, RpcType transport)
      throws IOException, ReflectiveOperationException {
    startWith(follower, transport);
    timeOut();
  }

  private void startWith(AgreeingPeer follower, RpcType transport) throws IOException {
    var properties = new RaftProperties();
    RaftConfigKeys.Rpc.setType(properties, transport);
    GrpcConfigKeys.Server.setHost(properties, "127.0.0.1");
    GrpcConfigKeys.Server.setInstallSnapshotRequestElementLimit(properties, 1);
    GrpcConfigKeys.Server.setInstallSnapshotRequestTimeout(properties, CHUNK_TIMEOUT);
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, TimeDuration.ONE_DAY);
    RaftServerConfigKeys.Rpc.setRequestTimeout(properties, TimeDuration.ONE_MINUTE);
    RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
    start(
        properties,
        peers("abc").stream()
            .map(peer ->
                RaftPeer.newBuilder(peer)
                    .setAddress(
                        peer.getId().toString().equals("b") ? follower.address() : "127.0.0.1:1")
                    .build())
            .toList());
  }

  private void start(RaftProperties properties, List<RaftPeer> voters) throws IOException {
    RaftServerConfigKeys.setStorageDir(properties, List.of(folder.toFile()));
    RaftServerConfigKeys.setSleepDeviationThreshold(properties, TimeDuration.ONE_DAY);
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(properties, TimeDuration.ONE_DAY);
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, TimeDuration.ONE_DAY);
    RaftServerConfigKeys.setCloseThreshold(properties, TimeDuration.ONE_DAY);
    RaftServerConfigKeys.LeaderElection.setPreVote(properties, false);
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
    server =
        RaftServer.newBuilder()
            .setServerId(RaftPeerId.valueOf("a"))
            .setGroup(RaftGroup.valueOf(group, voters))
            .setStateMachine(rows)
            .setOption(RaftStorage.StartupOption.RECOVER)
            .setProperties(properties)
            .setParameters(parameters)
            .build();
    server.start();
    replica = server.getDivision(group);
  }

  @AfterEach
  void stop() throws IOException {
    rows.release.complete(null);
    RatisInternals.cacheEviction(replica.getRaftLog()).close();
    server.close();
  }

  private static List<RaftPeer> peers(String ids) {
    return ids.chars()
        .mapToObj(id -> RaftPeer.newBuilder().setId(Character.toString(id)).build())
        .toList();
  }

  private static LogEntryProto entry(long term, long index, String voters) {
    var entry = LogEntryProto.newBuilder().setTerm(term).setIndex(index);
    peers(voters)
        .forEach(peer -> entry.getConfigurationEntryBuilder().addPeers(peer.getRaftPeerProto()));
    return entry.build();
  }

  private RaftRpcRequestProto.Builder from(String sender) {
    return RaftRpcRequestProto.newBuilder()
        .setRequestorId(ByteString.copyFromUtf8(sender))
        .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(group));
  }

  private AppendEntriesRequestProto.Builder entries(long term, LogEntryProto... entries) {
    return AppendEntriesRequestProto.newBuilder()
        .setServerRequest(from("b"))
        .setLeaderTerm(term)
        .setLeaderCommit(-1)
        .addAllEntries(List.of(entries));
  }

  private void append(AppendEntriesRequestProto.Builder request) throws IOException {
    assertThat(server.appendEntries(request.build()).getResult()).isEqualTo(AppendResult.SUCCESS);
  }

  private boolean getsVote(String candidate, long lastTerm, long lastIndex) throws IOException {
    var request =
        RequestVoteRequestProto.newBuilder()
            .setServerRequest(from(candidate))
            .setCandidateTerm(9)
            .setCandidateLastEntry(TermIndex.valueOf(lastTerm, lastIndex).toProto());
    return server.requestVote(request.build()).getServerReply().getSuccess();
  }

  private InstallSnapshotResult sendSnapshot(long term, long index, LogEntryProto voters)
      throws IOException {
    rows.received = TermIndex.valueOf(term, index);
    var request =
        InstallSnapshotRequestProto.newBuilder()
            .setServerRequest(from("b"))
            .setLeaderTerm(term)
            .setLastRaftConfigurationLogEntryProto(voters);
    request
        .getSnapshotChunkBuilder()
        .setRequestId("1")
        .setTermIndex(rows.received.toProto())
        .setDone(true);
    return server.installSnapshot(request.build()).getResult();
  }

  private int voterCount() {
    return replica.getRaftConf().getCurrentPeers().size();
  }

  private static void await(String what, BooleanSupplier condition) throws Exception {
    TestGroup.await(what, () -> condition.getAsBoolean() ? what : null);
  }

  @Test
  void a_heartbeat_without_a_previous_entry_commits_a_stale_entry() throws IOException {
    start("abc");
    append(entries(1, entry(1, 0, "abc")));
    append(entries(2).setLeaderCommit(5));
    assertThat(replica.getRaftLog().getLastCommittedIndex()).isZero();
  }

  @Test
  void a_resent_entry_is_acknowledged_before_its_fsync() throws IOException {
    start("abc");
    rows.isDriveHeld = true;
    var first = server.appendEntriesAsync(entries(1, entry(1, 0, "abc")).build());
    append(entries(1, entry(1, 0, "abc")));
    assertThat(replica.getRaftLog().getFlushIndex()).isEqualTo(-1);
    rows.release.complete(null);
    first.join();
  }

  @Test
  void a_replacing_entry_is_committed_before_its_fsync() throws IOException {
    start("abc");
    append(entries(1, entry(1, 0, "abc")));
    rows.isDriveHeld = true;
    var unsynced = server.appendEntriesAsync(entries(2, entry(2, 0, "abc")).build());
    append(entries(2).setPreviousLog(TermIndex.valueOf(2, 0).toProto()).setLeaderCommit(0));
    assertThat(replica.getRaftLog().getLastCommittedIndex()).isZero();
    rows.release.complete(null);
    unsynced.join();
  }

  @Test
  void an_entry_is_acknowledged_after_a_vote_that_ignored_it() throws Exception {
    start("abc");
    var reply =
        new FutureTask<>(() -> server.appendEntries(entries(1, entry(1, 0, "abcd")).build()));
    try (var _ = ((RaftLogBase) replica.getRaftLog()).readLock()) {
      Thread.ofPlatform().start(reply);
      await("the check of the term", () -> voterCount() == 4);
      assertThat(getsVote("c", 0, 0)).isTrue();
    }
    assertThat(reply.get().getResult()).isEqualTo(AppendResult.SUCCESS);
  }

  @Test
  void a_repeated_entry_erases_later_voters() throws IOException {
    start("abc");
    append(entries(1, entry(1, 0, "abc"), entry(1, 1, "abcd")));
    append(entries(1, entry(1, 0, "abc")));
    assertThat(replica.getRaftLog().get(1)).isEqualTo(entry(1, 1, "abcd"));
    assertThat(voterCount()).isEqualTo(3);
  }

  @Test
  void a_truncation_erases_the_voters_of_the_new_entries() throws IOException {
    start("abc");
    append(entries(1, entry(1, 0, "abc")));
    append(entries(2, entry(2, 0, "abc"), entry(2, 1, "abcd")));
    assertThat(replica.getRaftLog().get(1)).isEqualTo(entry(2, 1, "abcd"));
    assertThat(voterCount()).isEqualTo(3);
  }

  @Test
  void the_correction_also_covers_entries_that_a_leader_appends_just_before_it_steps_down()
      throws Exception {
    try (var follower = new AgreeingPeer()) {
      lead(follower, SupportedRpcType.GRPC);
      await("its first commit", () -> replica.getInfo().isLeaderReady());
      follower.isSilent = true;
      var last = replica.getRaftLog().getLastEntryTermIndex();
      var request =
          entries(99, entry(99, last.getIndex() + 1, "abcd")).setPreviousLog(last.toProto());
      var reply = new FutureTask<>(() -> new Appends(replica).append(request.build()).get());
      synchronized (replica) {
        var receiver = Thread.ofPlatform().start(reply);
        await("the check of the term", () -> receiver.getState() == Thread.State.BLOCKED);
        var _ = replica.getRaftLog().appendEntry(entry(last.getTerm(), last.getIndex() + 1, "abc"));
      }
      assertThat(reply.get().getResult()).isEqualTo(AppendResult.SUCCESS);
      assertThat(voterCount()).isEqualTo(4);
    }
  }

  @Test
  void the_snapshot_of_a_deposed_leader_changes_the_voters() throws IOException {
    start("abc");
    append(entries(2, entry(2, 0, "abc")));
    assertThat(sendSnapshot(1, 0, entry(1, 0, "ab"))).isEqualTo(InstallSnapshotResult.NOT_LEADER);
    assertThat(voterCount()).isEqualTo(2);
  }

  @Test
  void a_snapshot_that_is_not_loaded_yet_replaces_the_log_and_does_not_count_for_votes()
      throws IOException {
    start("abc");
    append(entries(1, entry(1, 0, "abc"), entry(1, 1, "abc")));
    assertThat(sendSnapshot(1, 5, entry(1, 1, "abc"))).isEqualTo(InstallSnapshotResult.SUCCESS);
    assertThat(replica.getRaftLog().getLastEntryTermIndex()).isNull();
    assertThat(getsVote("c", 1, 0)).isTrue();
  }

  @Test
  void entries_that_contradict_a_snapshot_stay_in_the_log() throws IOException {
    start("abc");
    append(entries(1, entry(1, 0, "abc"), entry(1, 1, "abc"), entry(1, 2, "abc")));
    assertThat(sendSnapshot(2, 1, entry(2, 1, "abc"))).isEqualTo(InstallSnapshotResult.SUCCESS);
    assertThat(replica.getRaftLog().getLastEntryTermIndex()).isEqualTo(TermIndex.valueOf(1, 2));
  }

  @Test
  void the_entry_after_a_snapshot_erases_its_voters() throws IOException {
    start("abc");
    assertThat(sendSnapshot(1, 5, entry(1, 7, "abcde"))).isEqualTo(InstallSnapshotResult.SUCCESS);
    var next =
        LogEntryProto.newBuilder()
            .setTerm(1)
            .setIndex(6)
            .setMetadataEntry(MetadataProto.getDefaultInstance());
    append(entries(1, next.build()).setPreviousLog(rows.received.toProto()));
    assertThat(voterCount()).isEqualTo(3);
  }

  /** A follower does not stand for election while a request is running. */
  @Test
  void a_chunk_out_of_order_counts_as_running_for_good() throws IOException {
    start("abc");

    assertThatThrownBy(() -> server.installSnapshot(chunk(1, 1))).isInstanceOf(IOException.class);

    assertThat(runningCount()).isOne();
  }

  @Test
  void the_corrected_receiver_leaves_no_chunk_running(@TempDir Path incoming) throws IOException {
    start("abc");
    rows.state = LifeCycle.State.RUNNING;
    var snapshots = new IncomingSnapshots(incoming, (_, _) -> {});
    var _ = snapshots.receive(replica, chunk(5, 0));

    assertThatThrownBy(() -> snapshots.receive(replica, chunk(5, 2)))
        .isInstanceOf(IOException.class);
    assertThat(snapshots.receive(replica, chunk(5, 1)).getResult())
        .isEqualTo(InstallSnapshotResult.SUCCESS);
    var _ = snapshots.receive(replica, chunk(4, 0));

    assertThat(runningCount()).isZero();
  }

  private InstallSnapshotRequestProto chunk(long call, int number) {
    var request =
        InstallSnapshotRequestProto.newBuilder()
            .setServerRequest(from("b").setCallId(call))
            .setLeaderTerm(1);
    request
        .getSnapshotChunkBuilder()
        .setRequestId("transfer-" + call)
        .setRequestIndex(number)
        .setTermIndex(TermIndex.valueOf(1, 5).toProto());
    return request.build();
  }

  private int runningCount() {
    return replica.getInfo().getRoleInfoProto().getFollowerInfo().getOutstandingOp();
  }

  @Test
  void an_unknown_candidate_gets_no_vote() throws IOException {
    start("abc");
    assertThat(getsVote("d", 5, 5)).isFalse();
    assertThat(getsVote("c", 5, 5)).isTrue();
  }

  @Test
  void a_new_voter_gives_no_vote() throws IOException {
    start("");
    append(entries(1, entry(1, 0, "bcd")).setInitializing(true));
    assertThatThrownBy(() -> getsVote("c", 1, 1)).isInstanceOf(ServerNotReadyException.class);
  }

  @Test
  void a_voter_whose_removal_is_not_committed_neither_votes_nor_stands() throws Exception {
    start("abcd");
    append(entries(1, entry(1, 0, "abcd"), entry(1, 1, "bcd")));
    assertThat(getsVote("c", 1, 1)).isFalse();
    RatisInternals.cacheEviction(replica.getRaftLog()).close();
    timeOut();
    await("its end", () -> replica.getInfo().getLifeCycleState() == LifeCycle.State.CLOSED);
  }

  @ParameterizedTest
  @CsvSource({"abcd, -1, 1", "abcd, 2, 2", "abcd, 4, 3", "abcde, -1, 3"})
  void the_corrected_vote_of_such_a_voter_demands_no_uncommitted_entry_in_a_group_of_four(
      String former, long commitIndex, long demandedIndex) throws IOException {
    start("abc");
    var write =
        LogEntryProto.newBuilder().setTerm(1).setMetadataEntry(MetadataProto.getDefaultInstance());
    var removal = entry(1, 4, former.substring(1)).toBuilder();
    peers(former)
        .forEach(
            peer -> removal.getConfigurationEntryBuilder().addOldPeers(peer.getRaftPeerProto()));
    append(
        entries(
                1,
                entry(1, 0, "abc"),
                entry(1, 1, former),
                write.setIndex(2).build(),
                write.setIndex(3).build(),
                removal.build())
            .setLeaderCommit(commitIndex));

    // Neither the hard state nor the guard has a part in this rule.
    assertThat(new Votes(replica, null, null).lastBeforeRemoval())
        .contains(TermIndex.valueOf(1, demandedIndex));
  }

  @Test
  void the_corrected_vote_needs_no_entry_that_a_snapshot_has_replaced() throws IOException {
    var position = TermIndex.valueOf(1, 5);
    rows.snapshot = new FileListSnapshotInfo(List.of(), position);
    rows.notifyTermIndexUpdated(position.getTerm(), position.getIndex());
    start("abcd");
    append(entries(1, entry(1, 6, "bcd")).setPreviousLog(position.toProto()));

    assertThat(new Votes(replica, null, null).lastBeforeRemoval()).contains(position);
  }

  @Test
  void an_election_changes_the_term_without_the_lock_of_the_replica() throws Exception {
    start("abc");
    var lock = replica;
    synchronized (lock) {
      timeOut();
      await("a new term", () -> replica.getInfo().getCurrentTerm() == 1);
    }
    await("the lost election", () -> replica.getInfo().isFollower());
  }

  @Test
  void a_new_leader_drops_the_old_voters_of_an_uncommitted_change() throws Exception {
    start("a");
    var change = entry(1, 0, "ab").toBuilder();
    change.getConfigurationEntryBuilder().addOldPeers(replica.getPeer().getRaftPeerProto());
    append(entries(1, change.build()));
    timeOut();
    var log = replica.getRaftLog();
    await("the leader's first entry", () -> log.getNextIndex() == 2);
    assertThat(log.getLastCommittedIndex()).isNegative();
    assertThat(log.get(1).getConfigurationEntry().getPeersList()).hasSize(2);
    assertThat(log.get(1).getConfigurationEntry().getOldPeersList()).isEmpty();
  }

  @Test
  void a_leader_that_was_elected_during_a_removal_cannot_add_that_voter_again() throws Exception {
    try (var follower = new AgreeingPeer()) {
      startWith(follower, SupportedRpcType.GRPC);
      var all = List.copyOf(replica.getRaftConf().getCurrentPeers());
      var removal = entry(1, 0, "").toBuilder();
      for (var peer : all) {
        removal.getConfigurationEntryBuilder().addOldPeers(peer.getRaftPeerProto());
        if (!peer.getId().toString().equals("c")) {
          removal.getConfigurationEntryBuilder().addPeers(peer.getRaftPeerProto());
        }
      }
      append(entries(1, removal.build()));
      timeOut();
      await("its first commit", () -> replica.getInfo().isLeaderReady());
      assertThat(replica.getRaftConf().getAllPeers()).hasSize(2);

      var addition =
          new SetConfigurationRequest(ClientId.randomId(), server.getId(), group, 1, all);
      assertThatThrownBy(() -> server.setConfiguration(addition))
          .hasMessageContaining("Found duplicated element c");
    }
  }

  @Test
  void a_restart_and_a_vote_fsync_neither_the_log_nor_the_folder(@TempDir Path temporary)
      throws Exception {
    start("abc");
    append(entries(1, entry(1, 0, "abc")));
    stop();
    var events = temporary.resolve("syncs.jfr");
    try (var recording = new Recording()) {
      recording.enable("jdk.FileForce").withoutThreshold();
      recording.start();
      rows = new HeldStateMachine();
      start("abc");
      assertThat(replica.getRaftLog().getFlushIndex()).isZero();
      assertThat(getsVote("c", 1, 0)).isTrue();
      recording.dump(events);
    }
    assertThat(RecordingFile.readAllEvents(events))
        .map(event -> Path.of(String.valueOf(event.getString("path"))))
        .filteredOn(path -> path.startsWith(folder))
        .map(path -> path.getFileName().toString())
        .containsOnly("raft-meta.tmp");
  }

  @Test
  void an_isolated_leader_confirms_a_read_by_an_earlier_heartbeat() throws Exception {
    try (var follower = new AgreeingPeer()) {
      lead(follower, SupportedRpcType.GRPC);
      await("its first commit", () -> replica.getInfo().isLeaderReady());
      assertThat(confirmsRead()).isTrue();
      // Ratis notes a confirmation only after its reply, and a second read waits for that.
      assertThat(confirmsRead()).isTrue();
      // From now on, b and c could elect a leader and commit further entries.
      follower.isSilent = true;
      assertThat(confirmsRead()).isTrue();
    }
  }

  private boolean confirmsRead() throws Exception {
    var read = ReadIndexRequestProto.newBuilder().setServerRequest(from("b"));
    read.getClientRequestBuilder()
        .setRpcRequest(
            from("b")
                .setRequestorId(ClientId.randomId().toByteString())
                .setReplyId(replica.getId().toByteString()))
        .setRead(ReadRequestTypeProto.getDefaultInstance());
    return server
        .readIndexAsync(read.build())
        .get(1, TimeUnit.MINUTES)
        .getServerReply()
        .getSuccess();
  }

  @Test
  void a_lost_acknowledgement_keeps_a_new_leader_from_serving() throws Exception {
    try (var follower = new AgreeingPeer()) {
      follower.losesReply = true;
      lead(follower, SupportedRpcType.GRPC);
      await("twenty heartbeats", () -> follower.heartbeats.get() >= 20);
      assertThat(replica.getInfo().isLeader()).isTrue();
      assertThat(replica.getInfo().isLeaderReady()).isFalse();
    }
  }

  /** The same peer shows that the correction works. */
  @Test
  void the_corrected_transport_repeats_the_entry_instead() throws Exception {
    try (var follower = new AgreeingPeer()) {
      follower.losesReply = true;
      // No request arrives, so no replica needs its fitness.
      FsyncedGrpc.setGroups(parameters, new HostedGroups(null));
      lead(follower, new FsyncedGrpc());
      await("its first commit", () -> replica.getInfo().isLeaderReady());
    }
  }

  @Test
  void the_last_chunk_of_a_snapshot_has_no_timeout() throws Exception {
    try (var follower = followerBehindSnapshot(0)) {
      lead(follower, SupportedRpcType.GRPC);
      await("a transfer", () -> follower.snapshotTransfers.get() > 0);
      await(
          "ten timeouts without a repetition",
          () ->
              System.nanoTime() - follower.lastTransferNanos
                  > 10 * CHUNK_TIMEOUT.toLong(TimeUnit.NANOSECONDS));
    }
  }

  @Test
  void the_corrected_transport_repeats_the_snapshot_instead() throws Exception {
    try (var follower = followerBehindSnapshot(0)) {
      FsyncedGrpc.setGroups(parameters, new HostedGroups(null));
      lead(follower, new FsyncedGrpc());
      await("a third transfer", () -> follower.snapshotTransfers.get() >= 3);
    }
  }

  /**
   * Ratis registers a chunk only after sending it, so a quick reply is unexpected too. That needs
   * no correction: unlike a missing reply, it ends the transfer, which the leader then repeats or
   * counts as complete.
   */
  @Test
  void an_unexpected_reply_to_a_snapshot_does_not_stop_the_leader() throws Exception {
    try (var follower = followerBehindSnapshot(2)) {
      lead(follower, SupportedRpcType.GRPC);
      await("a transfer", () -> follower.snapshotTransfers.get() > 0);
      follower.needsSnapshot = false;
      await("its first commit", () -> replica.getInfo().isLeaderReady());
    }
  }

  private AgreeingPeer followerBehindSnapshot(int repliesPerChunk) throws IOException {
    var file = new FileInfo(Files.writeString(folder.resolve("rows"), "rows"), null);
    rows.snapshot = new FileListSnapshotInfo(List.of(file), TermIndex.valueOf(0, 5));
    var follower = new AgreeingPeer();
    follower.needsSnapshot = true;
    follower.repliesPerChunk = repliesPerChunk;
    return follower;
  }

  @Test
  void an_older_entry_overwrites_the_stored_voters_of_a_snapshot() throws Exception {
    start("abc");
    append(entries(1, entry(1, 0, "abc"), entry(1, 1, "abcd"), entry(1, 2, "abcde")));
    var lock = RaftLogBase.class.getDeclaredField("lock");
    lock.setAccessible(true);
    var file =
        replica.getRaftStorage().getStorageDir().getCurrentDir().toPath().resolve("raft-meta.conf");
    try (var _ = ((RaftLogBase) replica.getRaftLog()).writeLock()) {
      replica.getRaftLog().updateCommitIndex(0, 1, false);
      await(
          "the read of the committed entry",
          ((ReentrantReadWriteLock) lock.get(replica.getRaftLog()))::hasQueuedThreads);
      assertThat(sendSnapshot(1, 1, entry(1, 1, "abcd"))).isEqualTo(InstallSnapshotResult.SUCCESS);
      assertThat(file).hasBinaryContent(entry(1, 1, "abcd").toByteArray());
    }
    await("the older entry", () -> replica.getInfo().getLastAppliedIndex() == 0);
    assertThat(file).hasBinaryContent(entry(1, 0, "abc").toByteArray());
  }

  private void timeOut() throws ReflectiveOperationException {
    var stand = replica.getClass().getDeclaredMethod("changeToCandidate", boolean.class);
    stand.setAccessible(true);
    stand.invoke(replica, false);
  }
}
