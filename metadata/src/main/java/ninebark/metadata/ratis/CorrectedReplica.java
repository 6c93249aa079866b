package ninebark.metadata.ratis;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import ninebark.storagenode.Interruptibly;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.function.CheckedSupplier;

/**
 * A voter of a group in Ratis, as the other voters see it.
 *
 * <p>It passes their requests to Ratis one at a time. Ratis checks a leader's term and appends its
 * entries in two steps. In between, the replica could vote for a candidate that lacks the entries,
 * while its acknowledgement would let the old leader commit them. The lock is not held while
 * entries are fsynced.
 *
 * <p>Threads: safe; requests block the threads of gRPC.
 */
public final class CorrectedReplica {
  /** The sender has given its request up by then. */
  private static final Duration MAX_WAIT = Duration.ofSeconds(10);

  /** A leader sends refused entries again at once, so a lasting refusal is delayed. */
  private static final Duration REFUSAL_DELAY = Duration.ofSeconds(1);

  private final RaftServer.Division replica;
  private final HardState hardState;
  private final RequestGuard guard;
  private final ServerFitness fitness;
  private final ElectionTimeouts timeouts;
  private final Votes votes;
  private final Appends appends;
  private final IncomingSnapshots snapshots;

  /** Held while Ratis handles a request. */
  private final Semaphore turn = new Semaphore(1, true);

  /** Held from a request that changes the log until that change is fsynced. It is taken first. */
  private final Semaphore writing = new Semaphore(1, true);

  /** Completes when no earlier heartbeat can commit entries any more. Guarded by {@link #turn}. */
  private CompletableFuture<Void> heartbeats = CompletableFuture.completedFuture(null);

  /** The last term in which a candidate lacked entries of this replica. */
  private volatile long outdatedCandidateTerm = -1;

  /** Ratis must have created the replica, but not have started its timer yet. */
  CorrectedReplica(
      RaftServer.Division replica,
      HardState hardState,
      RequestGuard guard,
      ServerFitness fitness,
      IncomingSnapshots snapshots,
      IntSupplier groupCount) {
    this.replica = replica;
    this.hardState = hardState;
    this.guard = guard;
    this.fitness = fitness;
    this.snapshots = snapshots;
    votes = new Votes(replica, hardState, guard);
    appends = new Appends(replica);
    timeouts =
        new ElectionTimeouts(
            replica.properties(),
            replica.getInfo(),
            groupCount,
            System::nanoTime,
            () -> votes.isVoter(replica.getId()) && guard.isComplete() && !appends.isReplacing(),
            () -> fitness.staysAway().isPresent());
    RatisInternals.setTimeouts(replica, timeouts);
  }

  /** Ratis would refuse all votes of a new voter until a leader has added it. */
  void start() throws IOException {
    if (replica.getInfo().getLifeCycleState() == LifeCycle.State.STARTING) {
      RatisInternals.startAsFollower(replica);
    }
  }

  RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
    boolean isExamined = guard.admit(request);
    var reply = vote(request).toBuilder();
    if (!isExamined) {
      // Ratis may have agreed, if a leader has shortened the log in the meantime.
      reply.getServerReplyBuilder().setSuccess(false);
    }
    return reply.build();
  }

  /** Decides on a request that the guard has admitted. */
  public RequestVoteReplyProto vote(RequestVoteRequestProto request) throws IOException {
    return inTurn(() -> {
      // Until then, Ratis takes the previous snapshot for the end of its log.
      IncomingSnapshots.requireInstalled(replica);
      var reply = votes.request(request);
      if (!request.getPreVote()
          && TermIndex.valueOf(request.getCandidateLastEntry())
                  .compareTo(TermIndex.valueOf(reply.getLastEntry()))
              < 0) {
        outdatedCandidateTerm = request.getCandidateTerm();
      }
      return reply;
    });
  }

  CompletableFuture<AppendEntriesReplyProto> appendEntries(AppendEntriesRequestProto request)
      throws IOException {
    guard.admit(request);
    hardState.saveTerm(request.getLeaderTerm());
    if (request.getEntriesCount() == 0) {
      return inTurn(() -> {
        var reply = appends.heartbeat(request, writing.availablePermits() == 0);
        heartbeats = CompletableFuture.allOf(heartbeats, reply).exceptionally(_ -> null);
        return reply;
      });
    }
    requireRoom();
    acquire(writing);
    try {
      guard.requireOneLeader(request);
      return inTurn(() -> appends.append(request)).whenComplete((_, _) -> writing.release());
    } catch (IOException | RuntimeException refused) {
      writing.release();
      throw refused;
    }
  }

  InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request)
      throws IOException {
    guard.admit(request);
    hardState.saveTerm(request.getLeaderTerm());
    if (request.getLeaderTerm() < replica.getInfo().getCurrentTerm()) {
      return IncomingSnapshots.refuse(replica, request);
    }
    requireRoom();
    acquire(writing);
    try {
      return inTurn(() -> {
        heartbeats.join();
        return snapshots.receive(replica, request);
      });
    } finally {
      writing.release();
    }
  }

  /**
   * Unlike {@link #startElection}, this also works if the leader could send no entry of its term.
   */
  boolean standAgainst(long term) throws IOException {
    return inTurn(() -> {
      IncomingSnapshots.requireInstalled(replica);
      synchronized (replica) {
        var info = replica.getInfo();
        boolean stands =
            info.isAlive()
                && info.isFollower()
                && info.getCurrentTerm() == term
                && timeouts.mayStand();
        if (stands) {
          RatisInternals.stand(replica);
        }
        return stands;
      }
    });
  }

  StartLeaderElectionReplyProto startElection(StartLeaderElectionRequestProto request)
      throws IOException {
    return inTurn(() -> {
      if (!timeouts.mayStand()) {
        throw refusal(replica, "may not stand for election now");
      }
      return replica.getRaftServer().startLeaderElection(request);
    });
  }

  boolean hasOutdatedCandidate(long term) {
    return term == outdatedCandidateTerm;
  }

  private void requireRoom() throws IOException {
    if (!fitness.admitWrite(replica)) {
      try {
        Thread.sleep(REFUSAL_DELAY);
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
      throw refusal(replica, "has no room on its drive");
    }
  }

  private <T> T inTurn(CheckedSupplier<T, IOException> request) throws IOException {
    acquire(turn);
    try {
      return request.get();
    } finally {
      turn.release();
    }
  }

  private void acquire(Semaphore lock) throws IOException {
    try {
      if (!lock.tryAcquire(MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS)) {
        throw refusal(replica, "is still busy with an earlier request");
      }
    } catch (InterruptedException _) {
      throw Interruptibly.failure("interrupted while waiting for an earlier request");
    }
  }

  /** Ratis logs other exceptions with stack traces. */
  static ServerNotReadyException refusal(RaftServer.Division replica, String reason) {
    return new ServerNotReadyException(replica.getMemberId() + ": " + reason);
  }
}
