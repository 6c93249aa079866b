package ninebark.deploy.simulation.consensus;

import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.LifeCycle;

/**
 * The invariants of one Raft group, checked whenever a replica sends a message or applies an entry.
 *
 * <p>Besides the properties of Ongaro's figure 3.2, these are the lemmas from which they follow. A
 * broken lemma shows a bug at once, while the loss of a write needs several further events.
 */
final class Invariants {
  private record Ballot(String voter, long term) {}

  /**
   * @param term in this term or before, the entry was committed
   */
  private record Committed(TermIndex position, ByteString commands, long term) {}

  /** The promises of a replica to the others, which it must never forget. */
  private static final class Promises {
    long term;

    /** For each term in which it got entries, the last one of that term that it acknowledged. */
    final NavigableMap<Long, TermIndex> acknowledged = new TreeMap<>();

    /** For each term, the oldest log that it has voted for, or has reported as its own. */
    final NavigableMap<Long, TermIndex> candidates = new TreeMap<>();
  }

  /** The requests that a replica has received since it started. */
  private static final class Requests {
    int begunCount;
    int endedCount;

    /** The last index that a leader has both compared and declared committed. */
    long commitIndex = -1;

    long snapshotIndex = -1;
  }

  private final Schedule schedule;
  private final UUID group;

  /**
   * For each replica that has lost its files, the last committed entry that it had acknowledged.
   */
  private final Map<String, Committed> forgotten = new HashMap<>();

  private final Map<String, Requests> received = new HashMap<>();
  private final Set<String> established = new HashSet<>();
  private final Map<Long, String> leaders = new HashMap<>();
  private final Map<Ballot, String> votes = new HashMap<>();
  private final Set<Ballot> forgottenVotes = new HashSet<>();
  private final Map<String, Promises> promises = new HashMap<>();
  private final Map<TermIndex, LogEntryProto> entries = new HashMap<>();
  private final NavigableMap<Long, Long> firstIndexes = new TreeMap<>();
  private final NavigableMap<Long, Committed> committed = new TreeMap<>();
  private final NavigableMap<TermIndex, RaftConfigurationProto> configurations = new TreeMap<>();

  /** The voters that each replica last stood with. Their entry may never have left its log. */
  private final Map<String, RaftConfiguration> candidacies = new TreeMap<>();

  private final NavigableMap<Long, Set<String>> committedVoters = new TreeMap<>();

  /** The content of the last entry that a client has submitted. */
  Optional<ByteString> newestCommands = Optional.empty();

  Invariants(Schedule schedule, UUID group, Set<String> founders) {
    this.schedule = schedule;
    this.group = group;
    committedVoters.put(-1L, founders);
  }

  private void require(boolean holds, String finding, Object... details) {
    if (!holds) {
      var _ = schedule.fail(finding + ": " + List.of(details) + " in " + Schedule.nameOf(group));
    }
  }

  private Promises promisesOf(Machine machine) {
    return promises.computeIfAbsent(machine.id, _ -> new Promises());
  }

  private Requests requestsOf(Machine machine) {
    return received.computeIfAbsent(machine.id, _ -> new Requests());
  }

  void starting(Machine machine) {

    if (machine.isNewcomer(group)
        && Files.notExists(machine.folderOf(group).resolve("hard-state"))
        && promisesOf(machine).term > 0) {
      schedule.count("returns of former voters");
      forget(machine);
    }
  }

  /** Checks the log with which a replica is about to answer its first request. */
  void started(Machine machine) {
    checkFsynced(machine, _ -> true);
  }

  /** Requires that a replica is right about what it has fsynced, if it is in a certain state. */
  private void checkFsynced(Machine machine, Predicate<DivisionInfo> isConcerned) {
    var replica = machine.replicas.get(group);
    boolean isRight =
        schedule.preemptions.without(() -> {
          var log = (RaftLogBase) replica.getRaftLog();
          try (var _ = log.readLock()) {
            var synced =
                log.isOpened() && isConcerned.test(replica.getInfo())
                    ? log.getTermIndex(Math.min(log.getFlushIndex(), log.getNextIndex() - 1))
                    : null;
            return synced == null || isDurable(machine, synced);
          }
        });
    require(isRight, "an unsynced entry counts as fsynced", machine);
  }

  void killed(Machine machine) {
    received.remove(machine.id);
  }

  /** Excuses a replica that has lost its files. It must still not endanger committed entries. */
  void forget(Machine machine) {
    for (var last : promisesOf(machine).acknowledged.values()) {
      var entry = committed.floorEntry(last.getIndex());
      if (entry != null && entry.getValue().position.getTerm() == last.getTerm()) {
        forgotten.put(machine.id, entry.getValue());
      }
    }
    promises.remove(machine.id);
    votes
        .entrySet()
        .removeIf(
            vote -> vote.getKey().voter.equals(machine.id) && vote.getValue().equals(machine.id));
  }

  /** A reverted replica has forgotten its candidates, so it must refuse all in those terms. */
  void reverted(Machine machine) {
    votes.keySet().stream()
        .filter(ballot -> ballot.voter.equals(machine.id))
        .forEach(forgottenVotes::add);
  }

  long commitIndex() {
    return committed.isEmpty() ? -1 : committed.lastKey();
  }

  /** Returns the highest index that any leader has sent. */
  long lastIndex() {
    return entries.keySet().stream().mapToLong(TermIndex::getIndex).max().orElse(0);
  }

  boolean wasVoter(Machine machine) {
    return committedVoters.values().stream().anyMatch(ids -> ids.contains(machine.id));
  }

  /** Returns true for a founder that has never applied an entry as a voting voter. */
  boolean hasMissedFounding(Machine machine) {
    return committedVoters.get(-1L).contains(machine.id) && !established.contains(machine.id);
  }

  Set<String> voters() {
    return committedVoters.lastEntry().getValue();
  }

  /** Returns the sets of voters of which a leader may need a majority. */
  List<Set<String>> quorums() {
    var all = new ArrayList<>(List.of(voters()));
    configurations.forEach((position, voters) -> {
      if (position.getIndex() >= committedVoters.lastKey()) {
        all.add(ids(voters.getPeersList()));
        all.add(ids(voters.getOldPeersList()));
      }
    });
    for (var voters : candidacies.values()) {
      if (voters.getLogEntryIndex() > committedVoters.lastKey()) {
        all.add(ids(voters.getCurrentPeers().stream().map(RaftPeer::getRaftPeerProto).toList()));
      }
    }
    all.removeIf(Set::isEmpty);
    return all;
  }

  private static Set<String> ids(List<RaftPeerProto> peers) {
    return peers.stream()
        .map(peer -> peer.getId().toStringUtf8())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  void sent(Machine sender, Object message) {
    if (message instanceof RequestVoteRequestProto request) {
      var replica = sender.replicas.get(group);
      if (replica != null) {
        candidacies.put(sender.id, schedule.preemptions.without(replica::getRaftConf));
      }
      if (!request.getPreVote()) {
        checkForgotten(sender, request);
        if (sender.info(group).filter(DivisionInfo::isCandidate).isPresent()) {
          checkFsynced(sender, DivisionInfo::isCandidate);
        }
      }
      schedule.faults.notice(Nemesis.Moment.CANDIDACY, sender);
    } else if (message instanceof InstallSnapshotRequestProto) {
      schedule.faults.notice(Nemesis.Moment.SNAPSHOT, sender);
    } else if (message instanceof AppendEntriesRequestProto request) {
      long term = request.getLeaderTerm();
      requestsOf(sender).commitIndex = Long.MAX_VALUE;
      var first = leaders.putIfAbsent(term, sender.id);
      require(first == null || first.equals(sender.id), "two leaders in one term", term, sender);
      if (first == null) {
        schedule.count("elections");
        vote(sender, term, sender.id);
        schedule.faults.notice(Nemesis.Moment.NEW_LEADER, sender);
      }
      long termBefore = request.getPreviousLog().getTerm();
      for (var entry : request.getEntriesList()) {
        boolean isFirst =
            entry.getTerm() == term
                && termBefore < term
                && (termBefore > 0 || entry.getIndex() == 0);
        if (isFirst && firstIndexes.putIfAbsent(term, entry.getIndex()) == null) {
          checkElection(sender, entry);
        }
        termBefore = entry.getTerm();
        proposed(sender, entry);
      }
    }
  }

  private void proposed(Machine leader, LogEntryProto entry) {
    var position = TermIndex.valueOf(entry);
    var known = entries.putIfAbsent(position, entry);
    require(known == null || known.equals(entry), "two entries have one position", position);
    if (known == null && entry.hasStateMachineLogEntry()) {
      newestCommands = Optional.of(entry.getStateMachineLogEntry().getLogData());
    }
    if (known == null && entry.hasConfigurationEntry()) {
      configurations.put(position, entry.getConfigurationEntry());
      if (entry.getConfigurationEntry().getOldPeersCount() > 0) {
        schedule.count("changes of voters");
        schedule.faults.notice(Nemesis.Moment.NEW_VOTERS, leader);
      }
    }
  }

  private void checkElection(Machine leader, LogEntryProto first) {
    long term = first.getTerm();
    var voters = ids(first.getConfigurationEntry().getPeersList());
    long voteCount =
        voters.stream().filter(id -> leader.id.equals(votes.get(new Ballot(id, term)))).count();
    require(voteCount > voters.size() / 2, "a leader was not elected", leader, term, voters);
    for (var lost : committed.tailMap(first.getIndex()).values()) {
      require(lost.term >= term, "a leader lacks a committed entry", leader, term, lost.position);
    }
    var before = committedVoters.lowerEntry(first.getIndex()).getValue();
    long serverCount = Stream.concat(voters.stream(), before.stream()).distinct().count();
    require(
        voters.size() / 2 + before.size() / 2 + 2 > serverCount,
        "two majorities have no common voter",
        before,
        voters);
  }

  private void vote(Machine voter, long term, String candidate) {
    var first = votes.putIfAbsent(new Ballot(voter.id, term), candidate);
    require(first == null || first.equals(candidate), "two votes in one term", voter, term);
    require(
        !forgottenVotes.contains(new Ballot(voter.id, term)),
        "a vote followed a forgotten vote",
        voter,
        term);
    promiseTerm(voter, term);
  }

  private void promiseTerm(Machine machine, long term) {
    promisesOf(machine).term = Math.max(promisesOf(machine).term, term);
  }

  /** Lets a replica handle a request, and checks its log afterwards. */
  void receive(Machine receiver, Object message, Runnable handler) {
    var requests = requestsOf(receiver);
    var acknowledged = promisesOf(receiver).acknowledged;
    if (message instanceof AppendEntriesRequestProto request) {
      long previous = request.hasPreviousLog() ? request.getPreviousLog().getIndex() : -1;
      if (request.getEntriesCount() > 0) {
        acknowledged.putIfAbsent(request.getLeaderTerm(), TermIndex.INITIAL_VALUE);
      }
      requests.commitIndex =
          Math.max(
              requests.commitIndex,
              Math.min(request.getLeaderCommit(), previous + request.getEntriesCount()));
    } else if (message instanceof InstallSnapshotRequestProto request) {
      acknowledged.putIfAbsent(request.getLeaderTerm(), TermIndex.INITIAL_VALUE);
      requests.snapshotIndex =
          Math.max(requests.snapshotIndex, request.getSnapshotChunk().getTermIndex().getIndex());
    }
    requests.begunCount++;
    try {
      handler.run();
    } finally {
      requests.endedCount++;
    }
    int count = requests.begunCount;
    var replica = receiver.replicas.get(group);
    if (requests.endedCount == count && replica != null) {
      var finding = schedule.preemptions.without(() -> inspectFollower(replica, requests));
      // The state may be inconsistent in the middle of a request.
      if (finding.isPresent() && requests.begunCount == count) {
        require(false, finding.get(), receiver);
      }
    }
  }

  /** Returns what is wrong with the log of a follower, between two requests. */
  private Optional<String> inspectFollower(RaftServer.Division replica, Requests requests) {
    var info = replica.getInfo();
    if (info.getLifeCycleState() != LifeCycle.State.RUNNING || !info.isFollower()) {
      return Optional.empty();
    }
    var log = replica.getRaftLog();
    var snapshot = snapshotOf(replica);
    if (log.getLastCommittedIndex()
        > Math.max(requests.commitIndex, Math.max(requests.snapshotIndex, snapshot.getIndex()))) {
      return Optional.of("an entry was committed without a comparison");
    }
    long votersIndex = replica.getRaftConf().getLogEntryIndex();
    try {
      var last = log.getLastEntryTermIndex();
      if (last != null
          && last.getIndex() >= snapshot.getIndex()
          && last.getTerm() < snapshot.getTerm()) {
        return Optional.of("a log contradicts its snapshot");
      }
      boolean isOutdated =
          votersIndex < committedVoters.floorKey(snapshot.getIndex())
              || List.copyOf(configurations.keySet()).stream()
                  .anyMatch(each -> each.getIndex() > votersIndex && log.contains(each));
      return Optional.of("a replica uses outdated voters")
          .filter(_ -> isOutdated && info.isFollower());
    } catch (IllegalArgumentException | IllegalStateException _) {
      // The log was closed meanwhile.
      return Optional.empty();
    }
  }

  /**
   * @param requests those of the call, the newest last
   */
  void replied(Machine replica, List<Object> requests, Object message) {
    if (message instanceof RequestVoteReplyProto reply) {
      answered(replica, (RequestVoteRequestProto) requests.getLast(), reply);
    } else if (message instanceof AppendEntriesReplyProto reply
        && reply.getResult() == AppendResult.SUCCESS
        && !reply.getIsHearbeat()) {
      acknowledged(
          replica,
          ((AppendEntriesRequestProto) requests.getLast()).getLeaderTerm(),
          reply.getMatchIndex());
    } else if (message instanceof InstallSnapshotReplyProto reply
        && reply.getResult() == InstallSnapshotResult.SUCCESS
        && ((InstallSnapshotRequestProto) requests.getLast()).getSnapshotChunk().getDone()) {
      var chunk = (InstallSnapshotRequestProto) requests.getLast();
      promiseEntry(
          replica,
          chunk.getLeaderTerm(),
          TermIndex.valueOf(chunk.getSnapshotChunk().getTermIndex()));
      schedule.count("snapshots");
      schedule.faults.notice(Nemesis.Moment.INSTALLATION, replica);
    }
  }

  private void answered(
      Machine voter, RequestVoteRequestProto request, RequestVoteReplyProto reply) {
    var promised = promisesOf(voter);
    var own = TermIndex.valueOf(reply.getLastEntry());
    // Even a refusal shows by which log the voter would have measured any other candidate.
    if (promised.acknowledged.ceilingKey(reply.getTerm()) == null && !voter.isResyncing(group)) {
      compared(voter, reply.getTerm(), own);
    }
    if (reply.getServerReply().getSuccess() && !request.getPreVote()) {
      long term = request.getCandidateTerm();
      vote(voter, term, request.getServerRequest().getRequestorId().toStringUtf8());
      compared(voter, term, TermIndex.valueOf(request.getCandidateLastEntry()));
      checkForgotten(voter, request);
      require(
          !voter.isResyncing(group) || voter.isNewcomer(group),
          "a voter voted during its resync",
          voter,
          term);
      schedule.faults.notice(Nemesis.Moment.VOTE, voter);
    }
  }

  private void compared(Machine voter, long term, TermIndex last) {
    promisesOf(voter).candidates.merge(term, last, BinaryOperator.minBy(Comparator.naturalOrder()));
    checkVotes(voter, term - 1);
  }

  private void checkForgotten(Machine voter, RequestVoteRequestProto request) {
    var owed = forgotten.get(voter.id);
    require(
        owed == null
            || request.getCandidateTerm() <= owed.term
            || request.getCandidateLastEntry().getIndex() >= owed.position.getIndex(),
        "a vote ignored a forgotten entry",
        voter,
        request.getCandidateTerm());
  }

  /** Asks the drive, because the replica itself may be mistaken about its fsyncs. */
  private boolean isDurable(Machine machine, TermIndex position) {
    return !entries.containsKey(position)
        || position.getIndex() <= requestsOf(machine).snapshotIndex
        || position.getIndex()
            <= schedule
                .preemptions
                .without(() -> snapshotOf(machine.replicas.get(group)))
                .getIndex()
        || machine.hasFsynced(group, entries.get(position));
  }

  private static TermIndex snapshotOf(RaftServer.Division replica) {
    var snapshot = replica.getStateMachine().getLatestSnapshot();
    return snapshot == null ? TermIndex.INITIAL_VALUE : snapshot.getTermIndex();
  }

  private void promiseEntry(Machine machine, long term, TermIndex position) {
    promiseTerm(machine, term);
    var voters = configurations.floorEntry(position);
    // No commit depends on a replica that is being removed, or is not a voter yet.
    if (entries.containsKey(position)
        && voters != null
        && ids(voters.getValue().getPeersList()).contains(machine.id)) {
      promisesOf(machine)
          .acknowledged
          .merge(term, position, BinaryOperator.maxBy(Comparator.naturalOrder()));
      checkVotes(machine, term);
    }
  }

  private void acknowledged(Machine machine, long term, long index) {
    var position = TermIndex.valueOf(term, index);
    promiseEntry(machine, term, position);
    var replica = machine.replicas.get(group);
    require(
        schedule.preemptions.without(() ->
            replica.getInfo().getCurrentTerm() != term
                || (replica.getRaftLog().getFlushIndex() >= index && isDurable(machine, position))),
        "an entry was acknowledged before its fsync",
        machine,
        position);
    schedule.faults.notice(Nemesis.Moment.ACKNOWLEDGEMENT, machine);
  }

  /** Requires that each candidate had what its voter acknowledged to the leader before. */
  private void checkVotes(Machine voter, long afterTerm) {
    var promised = promisesOf(voter);
    promised
        .candidates
        .tailMap(afterTerm, false)
        .forEach((term, last) -> {
          var before = promised.acknowledged.lowerEntry(term);
          if (before != null && !isDispensable(voter, last)) {
            require(
                before.getValue().compareTo(last) <= 0,
                "a vote ignored an acknowledged entry",
                voter,
                term,
                before.getValue(),
                last);
          }
        });
  }

  /**
   * Returns true if a candidate's leader went on to remove the voter, and if any two majorities of
   * the candidate's voters overlap without that voter.
   */
  private boolean isDispensable(Machine voter, TermIndex lastOfCandidate) {
    var next = configurations.higherEntry(lastOfCandidate);
    if (next == null || next.getKey().getTerm() != lastOfCandidate.getTerm()) {
      return false;
    }
    var former = ids(next.getValue().getOldPeersList());
    int overlap = 2 * (former.size() / 2 + 1) - former.size();
    return overlap > 1
        && former.contains(voter.id)
        && !ids(next.getValue().getPeersList()).contains(voter.id);
  }

  void applying(Machine machine, LogEntryProto entry) {
    if (!established.contains(machine.id) && !machine.isResyncing(group)) {
      established.add(machine.id);
    }
    long term =
        schedule.preemptions.without(() -> machine.info(group).orElseThrow().getCurrentTerm());
    var own =
        new Committed(TermIndex.valueOf(entry), entry.getStateMachineLogEntry().getLogData(), term);
    require(
        isDurable(machine, own.position),
        "an entry was applied before its fsync",
        machine,
        own.position);
    require(
        entry.getIndex() > requestsOf(machine).snapshotIndex
            || machine.replicas.get(group).getStateMachine().getLifeCycleState()
                != LifeCycle.State.PAUSED,
        "an entry was applied after a later snapshot",
        machine,
        own.position);
    var first = committed.putIfAbsent(entry.getIndex(), own);
    if (first != null) {
      require(
          first.position.equals(own.position) && first.commands.equals(own.commands),
          "two entries were applied at one index",
          machine,
          own.position,
          first.position);
      return;
    }
    firstIndexes
        .tailMap(term, false)
        .forEach((later, index) ->
            require(
                index > entry.getIndex(), "a leader lacks a committed entry", later, own.position));
    if (configurations.containsKey(own.position)) {
      committedVoters.put(entry.getIndex(), ids(configurations.get(own.position).getPeersList()));
    }
  }

  /** Checks the term and the voters that a replica uses. Threads: one of its process. */
  void checkState(Machine machine, RaftServer.Division replica) {
    synchronized (replica) {
      if (replica.getInfo().getLifeCycleState() != LifeCycle.State.RUNNING) {
        return;
      }
      long promised = promisesOf(machine).term;
      long applied = machine.appliedIndex(group);
      long term = replica.getInfo().getCurrentTerm();
      long votersIndex = replica.getRaftConf().getLogEntryIndex();

      require(term >= promised, "a replica forgot its term", machine, term, promised);
      var newest = promisesOf(machine).acknowledged.lastEntry();
      long synced = schedule.preemptions.without(() -> replica.getRaftLog().getFlushIndex());
      require(
          newest == null || synced >= newest.getValue().getIndex() || machine.isResyncing(group),
          "a replica lost an acknowledged entry",
          machine,
          synced);
      var due = committedVoters.floorEntry(applied);
      require(
          votersIndex >= due.getKey(), "a replica uses outdated voters", machine, votersIndex, due);
    }
  }
}
