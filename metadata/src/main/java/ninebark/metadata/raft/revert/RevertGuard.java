package ninebark.metadata.raft.revert;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.metadata.raft.revert.CommitFile.Progress;
import ninebark.metadata.raft.revert.LogComparison.Result;
import ninebark.metadata.raft.storage.ReplicaRows;
import ninebark.metadata.ratis.HardState;
import ninebark.metadata.ratis.RequestGuard;
import ninebark.metadata.rocks.AppliedPosition;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.failure.Failures;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.ProtoUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Protects a group from voters that were reverted to a snapshot, or cloned. Raft assumes that a
 * voter never forgets an entry, so this class adds two rules. Both only refuse requests, which Raft
 * tolerates like lost messages.
 *
 * <p><b>A reverted replica does not count in elections.</b> A replica is <em>reverted</em> if its
 * log ends before an index that it once knew to be committed. The other voters and its machine's
 * drives remember that index. It gets no votes until its log has reached the {@link VoteFloor}, and
 * it votes only for candidates that have, in terms in which it cannot have voted before.
 *
 * <p><b>A replica neither elects nor follows a voter that lacks its last committed entry.</b> So
 * Ratis never gets to truncate that entry, or to replace it by a snapshot. If a majority continues
 * without the entry, the replica has <em>diverged</em>, and its files become one of the {@link
 * KeptReplicas}.
 *
 * <p>Both rules rest on a {@link LogComparison} before each vote, and before the first request of
 * each leader. A machine that is reverted with its memory does not restart, so the comparison is
 * repeated when a leader was silent, or when its commit index falls.
 *
 * <p>Threads: safe; one of its own saves the progress, and ends the two states.
 */
public final class RevertGuard implements RequestGuard, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RevertGuard.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final int ROUNDS_PER_WARNING = 60;

  private final IndexFolder folder;
  private final HardState hardState;
  private final KeptReplicas kept;
  private final DrivePositions drives;
  private final Activity activity;
  private final Consumer<Throwable> panic;
  private final CommitFile file;
  private final long joinIndex;
  private final ReplicaHistory history;
  private final BackgroundLoop loop;
  private final CountDownLatch started = new CountDownLatch(1);

  /** Both are set before {@link #started} opens. */
  private RaftServer.Division replica;

  private IndexVoters voters;

  private volatile Optional<Admitted> admitted = Optional.empty();
  private volatile Optional<Leadership> refused = Optional.empty();
  private final AtomicBoolean hasRefused = new AtomicBoolean();
  private volatile boolean hasDiverged;
  private volatile Optional<VoteFloor> floor = Optional.empty();

  /** The highest index that this replica was found to lack. Others may repeat it for long. */
  private long missedIndex;

  /** Used by the loop, while this replica is reverted. */
  private int waitingRounds;

  private boolean hasRestartedElection;

  private record Leadership(ByteString leader, long term) {}

  private record Admitted(Leadership leadership, long lastRequestNanos) {}

  public RevertGuard(
      ReplicaRows rows,
      HardState hardState,
      KeptReplicas kept,
      DrivePositions drives,
      Activity activity,
      Consumer<Throwable> panic)
      throws IOException {
    this.folder = rows.folder();
    this.hardState = hardState;
    this.kept = kept;
    this.drives = drives;
    this.activity = activity;
    this.panic = panic;
    joinIndex = ReplicaResync.joinIndex(folder);
    file = new CommitFile(folder.path());
    history = new ReplicaHistory(rows, file, drives);
    loop = new BackgroundLoop("index revert guard", Cost.CONSTANT, INTERVAL, this::run);
  }

  public ReplicaHistory history() {
    return history;
  }

  /**
   * Begins to admit requests.
   *
   * @param lastIndex the end of the log before Ratis started
   */
  public void start(RaftServer.Division running, IndexVoters others, long lastIndex)
      throws IOException {
    replica = running;
    voters = others;
    var onDrives = drives.commitIndex(folder.group());
    if (onDrives.filter(index -> index > lastIndex).isPresent()) {
      markReverted(onDrives.get(), "a drive of this machine");
    }
    expectIndex(file.commit().map(commit -> commit.entry().index()), "its own folder");
    started.countDown();
    loop.start(activity);
  }

  private void awaitStart() throws IOException {
    try {
      if (!started.await(INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
        throw refusal("is starting");
      }
    } catch (InterruptedException _) {
      throw Interruptibly.failure("interrupted while the index started");
    }
  }

  /** Ratis logs other exceptions with stack traces. */
  private ServerNotReadyException refusal(String reason) {
    return new ServerNotReadyException("index replica " + folder.replica() + ": " + reason);
  }

  private TermIndex last() {
    return history.last(replica.getRaftLog());
  }

  public boolean isReverted() {
    return file.progress().isReverted();
  }

  /** Returns true if the group has continued without entries that this replica has committed. */
  public boolean hasDiverged() {
    return hasDiverged;
  }

  @Override
  public boolean isComplete() {
    return started.getCount() == 0 && hasOwnEntries() && !isReverted();
  }

  /** Returns false while this replica resyncs, or lacks entries from before it joined. */
  private boolean hasOwnEntries() {
    return hardState.mayVote() && history.lastIndex(replica.getRaftLog()) >= joinIndex;
  }

  @Override
  public boolean mayVoteFor(TermIndex lastOfCandidate) throws IOException {
    return hasOwnEntries() || ReplicaResync.isNewcomerTo(folder, lastOfCandidate);
  }

  @Override
  public boolean admit(RequestVoteRequestProto request) throws IOException {
    var ofCandidate = TermIndex.valueOf(request.getCandidateLastEntry());
    if (ofCandidate.compareTo(last()) < 0
        && replica.getRaftConf().getCurrentPeers().contains(replica.getPeer())) {
      // This candidate lacks entries, so no comparison is needed to refuse it.
      return false;
    }
    // A candidate that joined while this replica was offline has no known address.
    var candidate = peer(request.getServerRequest().getRequestorId(), List.of());
    if (candidate.isPresent()) {
      var result = compare(candidate.get());
      if (result.lacksCommit() || !result.isComplete()) {
        throw refusal("does not vote for " + candidate.get().getId() + ", which has lost entries");
      }
    }
    if (isReverted() && floor.filter(least -> least.isReachedBy(ofCandidate)).isEmpty()) {
      throw refusal("was reverted, and waits for a candidate with all entries");
    }
    return true;
  }

  @Override
  public void admit(AppendEntriesRequestProto request) throws IOException {
    var known = new ArrayList<RaftPeerProto>();
    for (var each : request.getCommitInfosList()) {
      known.add(each.getServer());
      if (each.getServer().getId().equals(replica.getId().toByteString())) {
        expectIndex(Optional.of(each.getCommitIndex()), "its leader");
      }
    }
    if (request.getLeaderCommit() < replica.getRaftLog().getLastCommittedIndex()) {
      admitted = Optional.empty();
    }
    admit(leadership(request), known);
  }

  @Override
  public void admit(InstallSnapshotRequestProto request) throws IOException {
    admit(
        new Leadership(request.getServerRequest().getRequestorId(), request.getLeaderTerm()),
        request.getLastRaftConfigurationLogEntryProto().getConfigurationEntry().getPeersList());
  }

  private static Leadership leadership(AppendEntriesRequestProto request) {
    return new Leadership(request.getServerRequest().getRequestorId(), request.getLeaderTerm());
  }

  private void admit(Leadership sender, List<RaftPeerProto> known) throws IOException {
    if (sender.term < replica.getInfo().getCurrentTerm()) {
      // Ratis refuses this leader, and sends it the term.
      return;
    }
    requireNotRefused(sender);
    boolean isAdmitted =
        admitted
            .filter(last -> last.leadership.equals(sender))
            .filter(last -> System.nanoTime() - last.lastRequestNanos < INTERVAL.toNanos())
            .isPresent();
    if (!isAdmitted && file.commit().isPresent()) {
      var result =
          compare(
              peer(sender.leader, known)
                  .orElseThrow(() -> refusal("does not know its leader's address")));
      if (!result.leadsSince(sender.term) || !result.isComplete()) {
        throw refusal("the sender was reverted, or does not lead any more");
      }
      if (result.lacksCommit()) {
        refuse(sender, "lacks committed entries");
      }
    }
    admitted = Optional.of(new Admitted(sender, System.nanoTime()));
  }

  /**
   * Fails if a leader and its clone have sent different entries for one position, which Ratis would
   * take for a repetition. It must be called after the entries of earlier requests are appended.
   */
  @Override
  public void requireOneLeader(AppendEntriesRequestProto request) throws IOException {
    if (request.getLeaderTerm() < replica.getInfo().getCurrentTerm()) {
      return;
    }
    requireNotRefused(leadership(request));
    for (var entry : request.getEntriesList()) {
      if (history.conflictsWith(entry, replica.getRaftLog())) {
        refuse(leadership(request), "has sent a second version of entry " + entry.getIndex());
      }
    }
  }

  private void refuse(Leadership sender, String reason) throws IOException {
    LOG.warn(
        "index replica in {}: does not follow {} in term {}, because it {}",
        folder.path(),
        sender.leader.toStringUtf8(),
        sender.term,
        reason);
    refused = Optional.of(sender);
    requireNotRefused(sender);
  }

  private void requireNotRefused(Leadership sender) throws IOException {
    if (refused.filter(sender::equals).isPresent()) {
      hasRefused.set(true);
      activity.noteDemand();
      throw refusal("has entries that its leader lacks");
    }
  }

  private Optional<RaftPeer> peer(ByteString id, List<RaftPeerProto> known) {
    return Optional.ofNullable(replica.getRaftConf().getPeer(RaftPeerId.valueOf(id)))
        .or(() ->
            known.stream()
                .filter(each -> each.getId().equals(id))
                .findFirst()
                .map(ProtoUtils::toRaftPeer));
  }

  private Result compare(RaftPeer other) throws IOException {
    var name = other.getId().toString();
    Result result;
    try {
      result =
          new LogComparison(folder.replica(), file.commit(), commitIndexOf(name))
              .send(voters, other.getAddress());
    } catch (IOException offline) {
      throw refusal("cannot compare its log with " + name + ": " + Failures.describe(offline));
    }
    expectIndex(result.senderIndex(), name);
    return result;
  }

  /** Responds to the comparison of another voter. */
  public byte[] respond(byte[] message) {
    try {
      awaitStart();
      var request = LogComparison.decode(message);
      expectIndex(request.receiverIndex(), request.sender());
      var term = leaderTerm();
      boolean isComplete = isComplete();
      boolean lacksCommit =
          request.commit().isPresent()
              && history.lacks(request.commit().get(), replica.getRaftLog());
      var last = last();
      return new Result(
              lacksCommit,
              new AppliedPosition(last.getTerm(), last.getIndex()),
              term.filter(_ -> term.equals(leaderTerm())),
              isComplete,
              commitIndexOf(request.sender()),
              replica.getInfo().getCurrentTerm(),
              addresses())
          .encode();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Map<String, String> addresses() {
    return replica.getRaftConf().getCurrentPeers().stream()
        .collect(
            Collectors.toMap(
                peer -> peer.getId().toString(),
                peer -> Objects.requireNonNullElse(peer.getAddress(), "")));
  }

  private Optional<Long> leaderTerm() {
    return Optional.of(replica.getInfo().getCurrentTerm())
        .filter(_ -> replica.getInfo().isLeader());
  }

  private Optional<Long> commitIndexOf(String voter) {
    return Optional.ofNullable(commitIndexes().get(voter));
  }

  private Map<String, Long> commitIndexes() {
    var indexes = new HashMap<>(file.progress().commitIndexes());
    indexes.keySet().removeIf(id -> replica.getRaftConf().getPeer(RaftPeerId.valueOf(id)) == null);
    for (var each : replica.getCommitInfos()) {
      indexes.merge(each.getServer().getId().toStringUtf8(), each.getCommitIndex(), Math::max);
    }
    return indexes;
  }

  /** Compares the log with an index that this replica is known to have committed. */
  private void expectIndex(Optional<Long> index, String witness) throws IOException {
    if (index.isPresent()
        && index.get() > replica.getRaftLog().getLastCommittedIndex()
        && index.get() > last().getIndex()) {
      markReverted(index.get(), witness);
    }
  }

  private synchronized void markReverted(long index, String witness) throws IOException {
    // A replica that resyncs or joins is expected to lack entries, and has its own rules for votes.
    if (index > missedIndex
        && hardState.mayVote()
        && !ReplicaResync.precedesJoin(folder.path(), index)) {
      activity.noteDemand();
      drives.noteRevert(kept.home());
      missedIndex = index;
      LOG.warn(
          "index replica in {}: {} knows that it had entry {}, which it lacks now. So this machine"
              + " was reverted to a snapshot, or is a clone",
          folder.path(),
          witness,
          index);
      file.update(now -> new Progress(now.commitIndexes(), true));
      file.fsync();
    }
  }

  private Duration run() throws IOException {
    if (!replica.getInfo().isAlive()) {
      return INTERVAL;
    }
    saveProgress();
    if (isReverted()) {
      activity.noteDemand();
      catchUp();
    }
    if (hasRefused.getAndSet(false) && !hasDiverged) {
      resolveRefusal();
    }
    return INTERVAL;
  }

  private void resolveRefusal() throws IOException {
    if (replica.getInfo().isLeader() && replica.getRaftConf().getCurrentPeers().size() == 1) {
      // It is its own majority, so it would serve a second index, and depose each real leader.
      panic.accept(
          new IOException(
              "index replica in "
                  + folder.path()
                  + ": was reverted to a time when it was the only replica, but others lead the index now."
                  + " Keep this machine stopped, and replace it"));
      return;
    }
    hasDiverged = LogComparison.isLost(file.commit(), voters, folder.replica());
    if (!hasDiverged) {
      // A new term ends the leadership of a clone.
      voters.restartElection();
      hasRefused.set(false);
    }
  }

  private void saveProgress() throws IOException {
    var indexes = commitIndexes();
    if (!indexes.equals(file.progress().commitIndexes())) {
      // The other voters report the same entries a moment later.
      loop.wake();
    }
    file.update(now -> new Progress(indexes, now.isReverted()));
    file.fsync();
  }

  /** Takes the next step of a reverted replica. */
  private void catchUp() throws IOException {
    if (floor.isEmpty()) {
      floor = findFloor();
    }
    if (floor.isEmpty()) {
      if (waitingRounds++ % ROUNDS_PER_WARNING == 0) {
        LOG.warn(
            "index replica in {}: was reverted, and does not vote until the other replicas respond."
                + " Start them; if they are lost, run 'ninebark recover index'",
            folder.path());
      }
    } else if (floor.get().isReachedBy(last())) {
      drives.forget(folder.group());
      file.update(now -> new Progress(now.commitIndexes(), false));
      floor = Optional.empty();
      hasRestartedElection = false;
      LOG.info("index replica in {}: has caught up, and votes again", folder.path());
    } else if (!hasRestartedElection && replica.getInfo().getLeaderId() != null) {
      voters.restartElection();
      hasRestartedElection = true;
    }
  }

  private Optional<VoteFloor> findFloor() throws IOException {
    var found = VoteFloor.find(folder.replica(), last(), addresses(), this::compareIfOnline);
    if (found.filter(least -> !least.isCertain()).isPresent()) {
      kept.addEmpty(folder.group());
    }
    if (found.isPresent()) {
      hardState.abstain(replica, found.get().term());
    }
    return found;
  }

  private Optional<Result> compareIfOnline(String id, String address) throws IOException {
    try {
      return Optional.of(compare(RaftPeer.newBuilder().setId(id).setAddress(address).build()));
    } catch (ServerNotReadyException offline) {
      LOG.debug("replica {} of the index does not respond", id, offline);
      return Optional.empty();
    }
  }

  /** Ends the background work, before the replica is closed. */
  public void stop() {
    loop.close();
    try {
      if (started.getCount() == 0 && replica.getInfo().isAlive()) {
        saveProgress();
      }
    } catch (IOException failure) {
      LOG.warn(
          "index replica in {}: cannot save the progress of its group", folder.path(), failure);
    }
  }

  /** Closes the file, after the replica has applied its last entry. */
  @Override
  public void close() {
    loop.close();
    try {
      file.close();
    } catch (IOException failure) {
      LOG.warn("index replica in {}: cannot save its last commit", folder.path(), failure);
    }
  }
}
