package ninebark.metadata.raft.replica;

import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import ninebark.metadata.raft.GroupVoters;
import ninebark.metadata.raft.transport.ReplicaConnections;
import ninebark.metadata.raft.transport.ReplicaService.Kind;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;

/**
 * Sends a request to a majority of a Raft group. This replica counts as one of the majority.
 *
 * <p>Threads: safe. Waiting callers share one round, and a round begins after all of them arrived.
 */
final class MajorityPoll {
  /**
   * Time after which the other replicas are asked, too. It is longer than almost every response
   * takes, and short for a client that waits because a replica has failed.
   */
  private static final Executor LATER =
      CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS);

  private final RaftServer.Division division;
  private final ReplicaConnections connections;
  private final Kind question;
  private final Predicate<byte[]> agrees;
  private final ReentrantLock lock = new ReentrantLock();
  private CompletableFuture<Responses> next = new CompletableFuture<>();
  private boolean isRequested;
  private boolean isRunning;

  /** The majority of the last round. It alone is asked at first. */
  private volatile Set<RaftPeerId> responsive = Set.of();

  /**
   * @param majority this replica, and those that responded
   * @param messages the responses of the others
   */
  record Responses(Set<RaftPeerId> majority, List<byte[]> messages) {}

  MajorityPoll(RaftServer.Division division, ReplicaConnections connections, Kind question) {
    this(division, connections, question, _ -> true);
  }

  /**
   * @param agrees decides whether a response counts towards the majority
   */
  MajorityPoll(
      RaftServer.Division division,
      ReplicaConnections connections,
      Kind question,
      Predicate<byte[]> agrees) {
    this.division = division;
    this.connections = connections;
    this.question = question;
    this.agrees = agrees;
  }

  /** Returns responses that are sent after this call. Fails if no majority agrees. */
  CompletableFuture<Responses> ask() {
    CompletableFuture<Responses> mine;
    boolean isFirst;
    lock.lock();
    try {
      mine = next;
      isRequested = true;
      isFirst = !isRunning;
      isRunning = true;
    } finally {
      lock.unlock();
    }
    if (isFirst) {
      runNext();
    }
    return mine;
  }

  /** Starts the next round, if one is requested. Runs on event loops too: must not block. */
  private void runNext() {
    CompletableFuture<Responses> requested;
    lock.lock();
    try {
      if (!isRequested) {
        isRunning = false;
        return;
      }
      requested = next;
      next = new CompletableFuture<>();
      isRequested = false;
    } finally {
      lock.unlock();
    }
    try {
      new Round(requested).start();
    } catch (RuntimeException closed) {
      requested.completeExceptionally(closed);
      runNext();
    }
  }

  private final class Round {
    private final CompletableFuture<Responses> outcome;
    private final GroupVoters voters;
    private final Map<RaftPeerId, byte[]> responses = new HashMap<>();
    private final Set<RaftPeer> unasked = new HashSet<>();
    private int missing;
    private boolean isEnded;

    Round(CompletableFuture<Responses> outcome) {
      this.outcome = outcome;
      var configuration = division.getRaftConf();
      voters = GroupVoters.of(configuration);
      unasked.addAll(configuration.getCurrentPeers());
      unasked.addAll(configuration.getPreviousPeers());
      unasked.removeIf(peer -> peer.getId().equals(division.getId()));
      missing = unasked.size() + 1;
    }

    /** Asks as few replicas as needed, and the others if one of them is slow. */
    void start() {
      add(division.getId(), new byte[0]);
      if (voters.isMajority(responsive)) {
        ask(peer -> responsive.contains(peer.getId()));
        LATER.execute(this::askOthers);
      } else {
        askOthers();
      }
    }

    private void askOthers() {
      ask(_ -> true);
    }

    private void ask(Predicate<RaftPeer> condition) {
      List<RaftPeer> asked;
      synchronized (this) {
        if (isEnded) {
          return;
        }
        asked = unasked.stream().filter(condition).toList();
        asked.forEach(unasked::remove);
      }
      for (var peer : asked) {
        var _ =
            connections
                .request(peer.getAddress(), question, new byte[0])
                .thenApply(response -> agrees.test(response) ? response : null)
                .whenComplete((response, _) -> add(peer.getId(), response));
      }
    }

    /**
     * @param response null if the replica did not respond or agree; the others may suffice
     */
    private void add(RaftPeerId from, byte[] response) {
      boolean isOpen;
      synchronized (this) {
        missing--;
        if (isEnded) {
          return;
        }
        if (response != null) {
          responses.put(from, response);
        }
        isOpen = missing > 0 && !voters.isMajority(responses.keySet());
        isEnded = !isOpen;
      }
      if (!isOpen) {
        end();
      } else if (response == null) {
        askOthers();
      }
    }

    private void end() {
      var majority = Set.copyOf(responses.keySet());
      if (voters.isMajority(majority)) {
        responsive = majority;
        responses.remove(division.getId());
        outcome.complete(new Responses(majority, List.copyOf(responses.values())));
      } else {
        outcome.completeExceptionally(
            new IOException("no majority of the index confirmed its leader"));
      }
      runNext();
    }
  }
}
