package ninebark.metadata.raft.health;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Optional;
import java.util.TreeSet;
import ninebark.metadata.ratis.HostedGroups;
import ninebark.storagenode.failure.Probation;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a follower replace an impaired leader. It stands for election at once and without a
 * pre-vote, as if the leader had asked it to. That needs nothing from the leader, whose drive may
 * hang while its heartbeats still arrive.
 *
 * <p>The followers stand one after the other, so that they do not split their votes. Threads: that
 * of the {@link HealthMonitor}.
 */
public final class Succession {
  private static final Logger LOG = LoggerFactory.getLogger(Succession.class);

  /** Rounds of the monitor for which a follower waits for each better successor. */
  private static final int ROUNDS_PER_RANK = 4;

  /** As long as possible, given that clients must be served again within three seconds. */
  private static final int STALL_ROUNDS = 7;

  private final RaftServer.Division replica;
  private final HostedGroups groups;

  /** The impaired leader may win again, for example while the third replica resyncs. */
  private final Probation pause = new Probation(Duration.ofSeconds(1), Duration.ofSeconds(32));

  private int impairedRounds;
  private int stalledRounds;
  private long lastApplied;

  /** The last leader that this replica has known. */
  private volatile Optional<RaftPeerId> leader = Optional.empty();

  public Succession(RaftServer.Division replica, HostedGroups groups) {
    this.replica = replica;
    this.groups = groups;
  }

  /** Returns the last known leader, which may no longer be a voter. Threads: any. */
  Optional<RaftPeerId> leader() {
    return leader;
  }

  RaftServer.Division replica() {
    return replica;
  }

  /**
   * Returns true if the replica has committed entries, and has applied none for some rounds. That
   * reveals what the probe of the drive misses, such as a read that hangs on one sector. It must be
   * called once in each round.
   */
  boolean checkStall() {
    long applied = replica.getInfo().getLastAppliedIndex();
    // The state machine is paused while it receives a snapshot.
    boolean isWaiting =
        applied == lastApplied
            && applied < replica.getRaftLog().getLastCommittedIndex()
            && replica.getStateMachine().getLifeCycleState() == LifeCycle.State.RUNNING;
    lastApplied = applied;
    stalledRounds = isWaiting ? Math.min(stalledRounds + 1, STALL_ROUNDS) : 0;
    return stalledRounds == STALL_ROUNDS;
  }

  void check(GroupHealth health) {
    long term = replica.getInfo().getCurrentTerm();
    var present = Optional.ofNullable(replica.getInfo().getLeaderId());
    leader = present.or(() -> leader);
    var fault = leader.flatMap(id -> health.impairment(id.toString()));
    if (fault.isEmpty()) {
      impairedRounds = 0;
      return;
    }
    impairedRounds++;
    var others = new ArrayList<>(new TreeSet<>(health.current()));
    others.remove(leader.get().toString());
    // The partitions of one leader go to different successors.
    Collections.rotate(others, replica.getMemberId().getGroupId().getUuid().hashCode());
    int rank = health.successors(others).indexOf(replica.getId().toString());
    // A successor that lacks entries cannot win, and each of its attempts resets our timer.
    boolean isItsTurn =
        present.isPresent()
            ? impairedRounds > rank * ROUNDS_PER_RANK
            : groups.hasOutdatedCandidate(replica.getMemberId().getGroupId(), term);
    if (rank >= 0 && isItsTurn && !pause.isRunning(System.nanoTime())) {
      var replaced = leader.get();
      pause.restart(System.nanoTime());
      Thread.startVirtualThread(() -> stand(replaced, term, fault.get()));
    }
  }

  private void stand(RaftPeerId replaced, long term, GroupHealth.Impairment fault) {

    try {
      if (groups.standAgainst(replica.getMemberId().getGroupId(), term)) {
        LOG.info(
            "index replica {}: stands against the leader {}, because {}",
            replica.getMemberId(),
            replaced,
            fault.description);
      }
    } catch (IOException refused) {
      LOG.debug("index replica {}: cannot stand for election", replica.getMemberId(), refused);
    }
  }
}
