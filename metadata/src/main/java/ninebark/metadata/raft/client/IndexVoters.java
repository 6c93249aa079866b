package ninebark.metadata.raft.client;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import ninebark.metadata.ClockReadings;
import ninebark.metadata.Partition;
import ninebark.metadata.PartitionPlacement;
import ninebark.metadata.Query;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexPeer;
import ninebark.metadata.raft.health.ProbeReply;
import ninebark.metadata.raft.transport.IndexTransport;
import ninebark.metadata.raft.transport.ReplicaConnection;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.failure.Failures;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.protocol.GroupInfoReply;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.RaftRetryFailureException;
import org.apache.ratis.protocol.exceptions.ReconfigurationInProgressException;
import org.apache.ratis.protocol.exceptions.ReconfigurationTimeoutException;
import org.apache.ratis.protocol.exceptions.TimeoutIOException;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the voters of the index's Raft group while it is in use. One replica changes at a time, a
 * majority always remains, and a new replica votes only after it has caught up.
 *
 * <p>A new replica is started first, as {@code ReplicaMode.JoiningVoter} with an empty folder. A
 * voter that lost its folder can be started in the same way: it finds that it is a voter, and is
 * resynced (see {@code ReplicaResync.join}).
 *
 * <p>Threads: safe; calls block until the change is committed.
 */
public final class IndexVoters implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(IndexVoters.class);

  /** Far more than a new replica needs to receive a snapshot and catch up. */
  private static final Duration CHANGE_TIMEOUT = Duration.ofHours(1);

  /** Time in which a leader is elected and accepts changes, and a busy replica responds. */
  private static final Duration BUSY_TIMEOUT = Duration.ofSeconds(20);

  /**
   * Time for which the leader asks an invited server again and again. The replica of a former voter
   * closes within a second unless it is added, so rare requests could always find it closed.
   */
  private static final Duration INVITATION_TIMEOUT = Duration.ofSeconds(2);

  /** Attempts to add a replica; the leader gives it up when it is silent for two seconds. */
  private static final int MAX_JOIN_ATTEMPTS = 8;

  /** A follower that has not responded for so long counts as offline. */
  public static final Duration MAX_SILENCE = Duration.ofSeconds(3);

  private final IndexGroup configured;
  private final LeaderClient client;

  /** The deadline of each connection whose requests time out; then it is replaced. */
  private final Map<RaftPeerId, Deadline> reconnects = new ConcurrentHashMap<>();

  /** Voters when a leader was last found; the configured ones may have been replaced since. */
  private volatile List<RaftPeer> lastSeen = List.of();

  IndexVoters(IndexGroup configured, LeaderClient client) {
    this.configured = configured;
    this.client = client;
  }

  /**
   * @param configured the initial or configured voters; the current ones are queried from them
   */
  public static IndexVoters connect(IndexGroup configured, IndexTransport transport)
      throws IOException {
    return new IndexVoters(configured, LeaderClient.open(configured, transport));
  }

  /**
   * A voter as the leader sees it.
   *
   * @param sinceLastResponse time since its last response to the leader; zero for the leader itself
   */
  public record Voter(
      String id,
      String address,
      boolean isLeader,
      long committedIndex,
      Duration sinceLastResponse) {}

  public List<Voter> list() throws IOException {
    return list(BUSY_TIMEOUT);
  }

  /**
   * Returns the current voters.
   *
   * @param timeout how long to search for a leader
   */
  public List<Voter> list(Duration timeout) throws IOException {
    var info = leaderInfo(timeout);
    var voters = new ArrayList<Voter>();
    for (var peer : info.getGroup().getPeers()) {
      voters.add(
          new Voter(
              peer.getId().toString(),
              peer.getAddress(),
              info.getServerId().equals(peer.getId()),
              committed(info, peer.getId()),
              sinceLastResponse(info, peer.getId())));
    }
    return List.copyOf(voters);
  }

  /** Returns the voters with what they say about themselves, if they respond. */
  public List<PartitionPlacement.Server> servers() throws IOException {
    var servers = new ArrayList<PartitionPlacement.Server>();
    for (var voter : list()) {
      var az = configuredAz(voter.id());
      var freeBytes = OptionalLong.empty();
      boolean hasMemory = true;
      if (voter.sinceLastResponse().compareTo(MAX_SILENCE) < 0) {
        try {
          az = client.queryReplica(voter.id(), new Query.ReadReplicaAz());
          hasMemory = client.queryReplica(voter.id(), new Query.ReadReplicaRoom()) > 0;
          freeBytes =
              OptionalLong.of(client.queryReplica(voter.id(), new Query.ReadReplicaFreeSpace()));
        } catch (IOException _) {
          // It counts as offline.
        }
      }
      int colon = voter.address().lastIndexOf(':');
      var replica =
          new Partition.Replica(
              voter.id(),
              voter.address().substring(0, colon),
              Integer.parseInt(voter.address().substring(colon + 1)),
              az);
      servers.add(new PartitionPlacement.Server(replica, freeBytes, hasMemory));
    }
    return List.copyOf(servers);
  }

  /** Reads the wall clocks of the voters, and of these further servers, which may not vote. */
  public ClockReadings readClocks(List<IndexPeer> listed) throws IOException {
    var voters = leaderInfo(MAX_SILENCE).getGroup().getPeers();
    var addresses = new HashMap<String, String>();
    listed.forEach(peer -> addresses.put(peer.id(), peer.address()));
    for (var voter : voters) {
      // A replaced replica may still be listed with the address of its successor.
      addresses.values().remove(voter.getAddress());
      addresses.put(voter.getId().toString(), voter.getAddress());
    }
    return new ClockReadings(ClockPoll.read(client.connections(), addresses), voters.size());
  }

  /** Returns the AZ of a replica; "?" if it was added after this process read its configuration. */
  public String configuredAz(String id) {
    return configured.peers().stream()
        .filter(peer -> peer.id().equals(id))
        .map(IndexPeer::az)
        .findFirst()
        .orElse("?");
  }

  private static Duration sinceLastResponse(GroupInfoReply info, RaftPeerId id) {
    return info.getRoleInfoProto().getLeaderInfo().getFollowerInfoList().stream()
        .filter(follower -> RaftPeerId.valueOf(follower.getId().getId()).equals(id))
        .map(follower -> Duration.ofMillis(follower.getLastRpcElapsedTimeMs()))
        .findFirst()
        .orElse(Duration.ZERO);
  }

  private static long committed(GroupInfoReply info, RaftPeerId id) {
    return info.getCommitInfos().stream()
        .filter(commit -> RaftPeerId.valueOf(commit.getServer().getId()).equals(id))
        .mapToLong(CommitInfoProto::getCommitIndex)
        .findFirst()
        .orElse(-1);
  }

  /**
   * Adds a replica that was started as a joining voter.
   *
   * @throws IOException if it cannot be reached, the group is full, or too few voters respond
   */
  public void add(IndexPeer joiner) throws IOException {
    change(currentVoters(), Optional.of(joiner), Optional.empty());
  }

  /** Removes a replica, which may already be offline. Its folder cannot be used again. */
  public void remove(String leaver) throws IOException {
    change(currentVoters(), Optional.empty(), Optional.of(leaver));
  }

  /**
   * Removes a replica, but only from these voters, on which the caller has based its decision.
   *
   * @throws IOException if the index has other voters by now
   */
  public void removeFrom(Set<String> voters, String leaver) throws IOException {
    var current = currentVoters();
    if (!voters.equals(Set.copyOf(names(current)))) {
      throw new IOException(
          "the replicas of the index have just changed to %s; repeat the command"
              .formatted(names(current)));
    }
    change(current, Optional.empty(), Optional.of(leaver));
  }

  /** Replaces a replica by one that was started as a joining voter: adds, and then removes. */
  public void replace(String leaver, IndexPeer joiner) throws IOException {
    change(currentVoters(), Optional.of(joiner), Optional.of(leaver));
  }

  /** Returns true if a voter avoids leading, or does not respond. */
  public boolean staysAway(String id) throws IOException {
    return list().stream()
        .filter(voter -> voter.id().equals(id))
        .allMatch(voter ->
            ProbeReply.request(client.connections(), voter.address())
                .handle((reply, failure) -> failure != null || reply.server().staysAway())
                .join());
  }

  /** Lets another voter lead. If it cannot do so within a second, the leader goes on. */
  public void transferLeadership(String to) throws IOException {
    transferLeadership(Optional.of(RaftPeerId.valueOf(to)));
  }

  /**
   * Makes the leader step down and forces an election. A leader that knows how much of the log a
   * replica had never sends it older entries, although the replica may have lost them.
   */
  public void restartElection() throws IOException {
    transferLeadership(Optional.empty());
  }

  private void transferLeadership(Optional<RaftPeerId> to) throws IOException {
    var info = leaderInfo(BUSY_TIMEOUT);
    client.transferLeadership(info.getServerId(), List.copyOf(info.getGroup().getPeers()), to);
  }

  /**
   * Commits a no-op entry.
   *
   * @return its log index, which follows everything that was committed before this call
   */
  public long commitNoOp() throws IOException {
    var info = leaderInfo(BUSY_TIMEOUT);
    return client.commitNoOp(info.getServerId(), List.copyOf(info.getGroup().getPeers()));
  }

  /**
   * The state of a group that matters to a replica without files.
   *
   * @param isVoter true if the group counts the votes of this replica
   * @param term at least that of every leader that was elected before
   * @param logIndex follows all entries that were committed before
   */
  public record Standing(boolean isVoter, long term, long logIndex) {}

  /** Reads the standing of a replica that does not run. A majority of the others must run. */
  public Standing standing(String replica) throws IOException {
    long logIndex = commitNoOp();
    var info = leaderInfo(BUSY_TIMEOUT);
    if (committed(info, info.getServerId()) < logIndex) {
      throw new IOException("replica " + info.getServerId() + " is an outdated leader");
    }
    return new Standing(
        names(info.getGroup().getPeers()).contains(replica),
        info.getRoleInfoProto().getLeaderInfo().getTerm(),
        logIndex);
  }

  /** Takes the next step towards other voters of a partition, whose replicas run already. */
  public void changeTo(List<RaftPeer> current, List<IndexPeer> voters) throws IOException {
    var wanted = voters.stream().map(IndexGroup::raftPeer).toList();
    var target = nextVoters(current, wanted);
    awaitJoiners(current, target);
    var joiner = target.stream().filter(peer -> !current.contains(peer)).findFirst();
    requireMajority(current, target, joiner.map(peer -> peer.getId().toString()));
    setVoters(current, target);
  }

  /**
   * Adds one voter, or else removes one. A new leader of Ratis 3.3.0 ignores the old voters of an
   * unfinished change (LeaderStateImpl.StartupLogEntry). That is safe only if each old majority
   * overlaps each new one.
   */
  private List<RaftPeer> nextVoters(List<RaftPeer> current, List<RaftPeer> wanted) {
    var next = new ArrayList<>(current);
    wanted.stream().filter(peer -> !current.contains(peer)).findFirst().ifPresent(next::add);
    if (next.size() == current.size()) {
      // An offline one goes first, so that a majority remains.
      current.stream()
          .filter(peer -> !wanted.contains(peer))
          .min(Comparator.comparing(peer -> responds(peer, Deadline.after(Duration.ZERO))))
          .ifPresent(next::remove);
    }
    return next;
  }

  private void awaitJoiners(List<RaftPeer> current, List<RaftPeer> target) throws IOException {
    var deadline = Deadline.after(INVITATION_TIMEOUT);
    var silent = findSilentJoiner(current, target);
    while (silent.isPresent()) {
      if (deadline.left().isZero()) {
        throw new IOException(
            "replica %s: no response at %s, so the voters cannot become %s"
                .formatted(silent.get().getId(), silent.get().getAddress(), names(target)));
      }
      pause("interrupted while waiting for a new replica of a partition");
      silent = findSilentJoiner(current, target);
    }
  }

  private List<RaftPeer> currentVoters() throws IOException {
    return List.copyOf(leaderInfo(BUSY_TIMEOUT).getGroup().getPeers());
  }

  private void change(List<RaftPeer> current, Optional<IndexPeer> joiner, Optional<String> leaver)
      throws IOException {
    var target = new ArrayList<>(current);
    if (leaver.isPresent()) {
      var id = RaftPeerId.valueOf(leaver.get());
      if (!target.removeIf(peer -> peer.getId().equals(id))) {
        throw new IOException("unknown replica " + id + ", the index has " + names(current));
      }
      if (target.isEmpty() && joiner.isEmpty()) {
        throw new IOException(
            "replica " + id + ": the last replica of the index cannot be removed");
      }
    }
    if (joiner.isPresent()) {
      var peer = IndexGroup.raftPeer(joiner.get());
      if (current.stream().anyMatch(voter -> voter.getId().equals(peer.getId()))) {

        throw new IOException(
            "replica %s: is already a voter of the index; an id can be used only once"
                .formatted(peer.getId()));
      }
      target.add(peer);
      if (target.size() > IndexGroup.MAX_REPLICAS) {
        throw new IOException(
            "an index has at most %s replicas, found %s"
                .formatted(IndexGroup.MAX_REPLICAS, names(current)));
      }
      requireUnused(peer);
    }
    requireMajority(current, target, joiner.map(IndexPeer::id));
    var next = nextVoters(current, target);
    setVoters(current, next);
    if (next.size() > target.size()) {
      setVoters(next, target);
    }
  }

  /**
   * Replaces the current voters by these, unless the voters have changed meanwhile. Returns or
   * fails when the leader has finished the change. They must differ by one: see {@link
   * #nextVoters}.
   */
  void setVoters(List<RaftPeer> current, List<RaftPeer> target) throws IOException {
    long begun = System.nanoTime();
    int joinAttempts = 0;
    boolean needsEntry = !current.containsAll(target);
    while (true) {
      IOException failure;
      try {
        if (needsEntry) {
          // The leader learns how far a replica is only when the replica acknowledges a new entry.
          // So it would wait for ever for a replica that has the whole log from a failed attempt.
          var _ = commitNoOp();
          needsEntry = false;
        }
        var leader = leaderInfo(BUSY_TIMEOUT).getServerId();
        var reply = client.setVoters(leader, current, target);
        if (reply.isSuccess()) {
          return;
        }
        failure = new IOException(failure(reply), reply.getException());
      } catch (IOException e) {
        failure = e;
      }
      boolean isTimedOut = hasCause(failure, ReconfigurationTimeoutException.class);
      if (isTimedOut) {
        LOG.info("index voters {}: a new replica did not catch up in time", names(target));
        needsEntry = true;
      }
      boolean isRetried =
          isTimedOut
              ? ++joinAttempts < MAX_JOIN_ATTEMPTS && findSilentJoiner(current, target).isEmpty()
              : System.nanoTime() - begun <= retryTime(failure).toNanos();
      if (!isRetried) {
        // If a response is lost, the retried request finds the voters changed.
        var info = leaderInfo(BUSY_TIMEOUT);
        var now = names(info.getGroup().getPeers());
        if (now.equals(names(target))) {
          return;
        }
        if (!isTimedOut && hasStaleFollower(info)) {
          LOG.info("index voters {}: the leader still serves a former voter, and steps down", now);
          restartElection();
        }
        throw new IOException(
            "the replicas of the index were not changed, they are %s: %s"
                .formatted(now, Failures.describe(failure)),
            failure);
      }
      pause("interrupted while the replicas of the index change");
    }
  }

  /**
   * Returns true if a leader sends entries to a replica that is no voter. A leader of Ratis 3.3.0
   * that was elected during a removal does so until it steps down. An attempt to add that replica
   * again fails, and so do all further changes of its term.
   */
  private static boolean hasStaleFollower(GroupInfoReply leader) {
    return leader.getRoleInfoProto().getLeaderInfo().getFollowerInfoList().stream()
        .map(follower -> RaftPeerId.valueOf(follower.getId().getId()))
        .anyMatch(id -> leader.getGroup().getPeer(id) == null);
  }

  /** Returns the first replica that joins with this change and does not respond. */
  private Optional<RaftPeer> findSilentJoiner(List<RaftPeer> current, List<RaftPeer> target) {
    var deadline = Deadline.after(BUSY_TIMEOUT);
    return target.stream()
        .filter(peer -> !current.contains(peer))
        .filter(joiner -> !responds(joiner, deadline))
        .findFirst();
  }

  /** Returns the time for which a change is retried after this failure. */
  static Duration retryTime(IOException failure) {
    if (hasCause(failure, ReconfigurationInProgressException.class)
        || hasCause(failure, TimeoutIOException.class)) {
      // The leader may still be working on this change or an earlier one.
      return CHANGE_TIMEOUT;
    }
    return hasCause(failure, RaftRetryFailureException.class) ? BUSY_TIMEOUT : Duration.ZERO;
  }

  private static boolean hasCause(Throwable failure, Class<? extends IOException> type) {
    for (var cause = failure; cause != null; cause = cause.getCause()) {
      if (type.isInstance(cause)) {
        return true;
      }
    }
    return false;
  }

  private static void pause(String interrupted) throws IOException {
    Interruptibly.sleep(Duration.ofMillis(50), interrupted);
  }

  /**
   * Requires that the joining replica runs, belongs to this group, and does not count itself as a
   * voter. It may know the other voters already, because it receives the log before it is added and
   * keeps that log if the attempt fails.
   */
  private void requireUnused(RaftPeer joiner) throws IOException {
    GroupInfoReply found;
    try {
      found = info(joiner, Deadline.after(BUSY_TIMEOUT));
    } catch (IOException e) {
      throw new IOException(
          ("replica %s: no response at %s; start it first, as a joining voter with"
                  + " an empty folder")
              .formatted(joiner.getId(), joiner.getAddress()),
          e);
    }
    if (found.getGroup().getPeer(joiner.getId()) != null) {
      throw new IOException(
          ("replica %s at %s: was already a voter of an index; a joining voter"
                  + " starts with an empty folder")
              .formatted(joiner.getId(), joiner.getAddress()));
    }
  }

  /**
   * Requires that the replicas that respond now are a majority of both the current and the new
   * voters, and that the others can do without the vote of one that leaves.
   */
  private void requireMajority(
      List<RaftPeer> current, List<RaftPeer> target, Optional<String> joiner) throws IOException {
    var responding = new ArrayList<RaftPeerId>();
    joiner.map(RaftPeerId::valueOf).ifPresent(responding::add);
    // Most voters respond at once; a busy one is waited for only if it is needed.
    for (var deadline : List.of(Deadline.after(Duration.ZERO), Deadline.after(BUSY_TIMEOUT))) {
      for (var peer : current) {
        if (!responding.contains(peer.getId()) && responds(peer, deadline)) {
          responding.add(peer.getId());
        }
      }
      if (isMajority(responding, current) && isMajority(responding, target)) {
        // An offline voter has no vote to take away, and its replacement may be the only remedy.
        if (current.stream()
            .anyMatch(peer -> !target.contains(peer) && responding.contains(peer.getId()))) {
          var candidates = responding.stream().map(RaftPeerId::toString).toList();
          requireHealthyMajority(
              names(target),
              id -> joiner.equals(Optional.of(id)) || (candidates.contains(id) && isHealthy(id)));
        }
        return;
      }
    }
    throw new IOException(
        "only %s respond, which is no majority of %s; the index would stop accepting changes"
            .formatted(responding, names(isMajority(responding, current) ? target : current)));
  }

  /**
   * Requires that the others can do without a voter that runs, before it is locked out while the
   * group still counts it.
   */
  public void requireHealthyMajorityWithout(String leaver) throws IOException {
    var all = list();
    var candidates =
        all.stream()
            .filter(voter -> voter.sinceLastResponse().compareTo(MAX_SILENCE) < 0)
            .map(Voter::id)
            .filter(id -> !id.equals(leaver))
            .toList();
    requireHealthyMajority(
        all.stream().map(Voter::id).sorted().toList(),
        id -> candidates.contains(id) && isHealthy(id));
  }

  /**
   * A replica that resyncs responds, but gives no vote until a leader has brought it up to date. If
   * the group needed that vote, its next election would never end.
   */
  private static void requireHealthyMajority(List<String> group, Predicate<String> isHealthy)
      throws IOException {
    var healthy = group.stream().filter(isHealthy).toList();
    if (healthy.size() <= group.size() / 2) {
      throw new IOException(
          ("of the replicas %s, only %s would be healthy, which is no majority. Wait until the"
                  + " others run and are resynced")
              .formatted(group, healthy));
    }
  }

  /** Returns false if a replica is offline, damaged, reverted or being resynced. */
  public boolean isHealthy(String replica) {
    try {
      var _ = client.queryReplica(replica, new Query.ReadReplicaFeatureLevel());
      return true;
    } catch (IOException no) {
      LOG.debug("replica {} of the index is not healthy", replica, no);
      return false;
    }
  }

  private static boolean isMajority(List<RaftPeerId> some, List<RaftPeer> group) {
    return group.stream().map(RaftPeer::getId).filter(some::contains).count() > group.size() / 2;
  }

  private boolean responds(RaftPeer peer, Deadline deadline) {
    try {
      var _ = info(peer, deadline);
      return true;
    } catch (IOException offline) {
      return false;
    }
  }

  private GroupInfoReply leaderInfo(Duration timeout) throws IOException {
    long deadline = System.nanoTime() + timeout.toNanos();
    IOException failure = new IOException("no replica is known");
    while (true) {
      for (var peer : candidates()) {
        try {
          var info = info(peer);
          var role = info.getRoleInfoProto();
          if (role.hasLeaderInfo()) {
            return remember(info);
          }
          // The name is empty during an election.
          var leader = role.getFollowerInfo().getLeaderInfo().getId();
          if (!leader.getId().isEmpty()) {
            var found =
                info(
                    RaftPeer.newBuilder()
                        .setId(leader.getId())
                        .setAddress(leader.getAddress())
                        .build());
            if (found.getRoleInfoProto().hasLeaderInfo()) {
              return remember(found);
            }
          }
          failure = new IOException("replica " + peer.getId() + " knows no leader");
        } catch (IOException e) {
          failure = e;
        }
      }
      if (System.nanoTime() - deadline > 0) {
        throw new IOException(
            "found no leader of the index: " + Failures.describe(failure), failure);
      }
      pause("interrupted while searching for the leader");
    }
  }

  private GroupInfoReply remember(GroupInfoReply ofLeader) {
    // The leader is asked first next time, so that a silent follower delays nothing.
    lastSeen =
        ofLeader.getGroup().getPeers().stream()
            .sorted(Comparator.comparing(peer -> !peer.getId().equals(ofLeader.getServerId())))
            .toList();
    // So each of them can be queried by its id.
    ratis().getClientRpc().addRaftPeers(lastSeen);
    return ofLeader;
  }

  private List<RaftPeer> candidates() {
    // Peers are equal if their ids are.
    var all = new LinkedHashSet<>(lastSeen);
    configured.peers().forEach(peer -> all.add(IndexGroup.raftPeer(peer)));
    all.addAll(client.servers());
    return List.copyOf(all);
  }

  /** Returns the voters when a leader was last found. */
  List<RaftPeer> lastSeen() {
    return lastSeen;
  }

  /** Queries a replica until it responds, but only once if its address refuses connections. */
  private GroupInfoReply info(RaftPeer peer, Deadline deadline) throws IOException {
    while (true) {
      try {
        return info(peer);
      } catch (IOException failure) {
        // A server starts its replica of a partition when it is invited.
        boolean isJoining =
            Failures.describe(failure).contains(configured.raftId() + " not found")
                || Failures.describe(failure).contains("is uninitialized");
        if (!(isTimeout(failure) || isJoining) || deadline.left().isZero()) {
          throw failure;
        }
      }
      pause("interrupted while waiting for a replica of the index");
    }
  }

  private GroupInfoReply info(RaftPeer peer) throws IOException {
    ratis().getClientRpc().addRaftPeers(List.of(peer));
    GroupInfoReply reply;
    try {
      reply = ratis().getGroupManagementApi(peer.getId()).info(configured.raftId());
      reconnects.remove(peer.getId());
    } catch (IOException | RuntimeException e) {
      // Ratis does not wrap gRPC's own failures here.
      reconnectIfBroken(peer.getId(), e);
      throw new IOException(
          "replica " + peer.getId() + " at " + peer.getAddress() + ": " + Failures.describe(e), e);
    }
    if (!reply.isSuccess()) {
      throw new IOException("replica " + peer.getId() + " refused: " + failure(reply));
    }
    return reply;
  }

  /** Lets the next call reconnect at once, unless the handshake may only be slow. */
  private void reconnectIfBroken(RaftPeerId id, Exception failure) {
    var due =
        reconnects.computeIfAbsent(id, _ -> Deadline.after(ReplicaConnection.CONNECT_TIMEOUT));
    if (!isTimeout(failure) || due.left().isZero()) {
      reconnects.remove(id);
      ratis().getClientRpc().handleException(id, failure, true);
    }
  }

  private static boolean isTimeout(Exception failure) {
    return Status.fromThrowable(failure).getCode() == Status.Code.DEADLINE_EXCEEDED;
  }

  public LeaderClient client() {
    return client;
  }

  private RaftClient ratis() {
    return client.ratisClient();
  }

  private static String failure(RaftClientReply reply) {
    return reply.getException() == null
        ? "no reason given"
        : Failures.describe(reply.getException());
  }

  private static List<String> names(Collection<RaftPeer> peers) {
    return peers.stream().map(peer -> peer.getId().toString()).sorted().toList();
  }

  @Override
  public void close() throws IOException {
    client.close();
  }
}
