package ninebark.lifecycle.garbage;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import ninebark.metadata.ClusterClock;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.Query;

/**
 * Finds out which garbage no process uses any more. A single server is a cluster with one process.
 *
 * <p>The survey works in rounds. A round marks the present end of each partition's garbage queue,
 * and then asks the {@link GarbageUsers} of all processes until they have released the garbage
 * before these marks. The snapshots have released it once every partition has a newer snapshot. The
 * clients have released it once every gateway has finished its earlier requests, except for the
 * downloads that it names.
 *
 * <p>Only an answer releases anything. A gateway that is silent, or runs an earlier release,
 * therefore keeps the garbage for its usual grace time, and no longer.
 *
 * <p>Threads: one. Invariant: what a round has released stays unused for ever, so a former leader
 * can safely erase that garbage later.
 */
public final class GarbageSurvey {
  private final Index index;
  private final GarbageUsers own;
  private final Peers peers;
  private Optional<Round> round = Optional.empty();

  /** The newest rounds that the snapshots have released, and that all users have released. */
  private Optional<Round> inNoSnapshot = Optional.empty();

  private Optional<Round> unused = Optional.empty();

  /** The answers that have released {@link #unused}, or later answers of all gateways. */
  private List<GarbageUsers.Answer> downloads = List.of();

  /** The other processes of the store that have a gateway or an index replica. */
  public interface Peers {
    Peers NONE = _ -> new Answers(List.of(), true);

    Answers ask(GarbageUsers.Question question) throws IOException;
  }

  /**
   * @param hasAllGateways true if every gateway has answered that was a member when it was asked
   */
  public record Answers(List<GarbageUsers.Answer> received, boolean hasAllGateways) {}

  /**
   * @param marks the clock of each partition when the round began, by the partition's number
   */
  private record Round(String id, Map<Long, ClusterClock> marks) {}

  public GarbageSurvey(Index index, GarbageUsers own, Peers peers) {
    this.index = index;
    this.own = own;
    this.peers = peers;
  }

  /** Asks for the release of further garbage by the snapshots. */
  void askSnapshots() throws IOException {
    ask(round.equals(inNoSnapshot), false);
  }

  /**
   * Asks all users, and lets them know that space is being freed.
   *
   * @param hasNewGarbage true if a finished round should be followed by another, which costs a
   *     snapshot
   */
  void askAll(boolean hasNewGarbage) throws IOException {
    ask(hasNewGarbage && round.equals(unused), true);
  }

  private void ask(boolean beginsRound, boolean isUrgent) throws IOException {
    if (beginsRound || round.isEmpty()) {
      round = Optional.of(begin());
    }
    var question = new GarbageUsers.Question(round.get().id, isUrgent);
    var ofPeers = peers.ask(question);
    var answers = new ArrayList<>(ofPeers.received);
    answers.add(own.answer(question));
    var missing = new HashSet<Long>();
    for (var partition : index.partitions()) {
      missing.add(numberOf(partition));
    }
    answers.forEach(answer -> missing.removeAll(answer.partitions()));
    if (missing.isEmpty()) {
      inNoSnapshot = round;
    }
    if (ofPeers.hasAllGateways) {
      downloads = answers;
      if (round.equals(inNoSnapshot)
          && downloads.stream().noneMatch(GarbageUsers.Answer::hasEarlierRequests)) {
        unused = round;
      }
    }
  }

  private Round begin() throws IOException {
    var marks = new HashMap<Long, ClusterClock>();
    for (var partition : index.partitions()) {
      // Only a command moves the clock beyond the date of the last deletion.
      partition.submit(new Command.RemoveGarbage(List.of()));
      marks.put(numberOf(partition), partition.query(new Query.ReadClock()));
    }
    return new Round(UUID.randomUUID().toString(), marks);
  }

  /** Returns the date before which the newest snapshots reference no garbage. */
  long inNoSnapshotBefore() throws IOException {
    long earliest = Long.MAX_VALUE;
    for (var partition : index.partitions()) {
      earliest = Math.min(earliest, markOf(inNoSnapshot, partition));
    }
    return earliest;
  }

  /** Returns the garbage of a partition that neither snapshots nor clients use. */
  GarbageCollector.Unused unused(Index partition) throws IOException {
    return new GarbageCollector.Unused(
        markOf(unused, partition),
        garbage -> downloads.stream().anyMatch(answer -> answer.isSending(garbage)));
  }

  /** A mark means nothing after its clock was set back, because new garbage has older dates. */
  private static long markOf(Optional<Round> round, Index partition) throws IOException {
    if (round.isEmpty()) {
      return 0;
    }
    long number = numberOf(partition);
    var now = partition.query(new Query.ReadClock());
    return Optional.ofNullable(round.get().marks.get(number))
        .filter(mark -> mark.correctedAt() == now.correctedAt() && mark.millis() <= now.millis())
        .map(ClusterClock::millis)
        .orElse(0L);
  }

  private static long numberOf(Index partition) throws IOException {
    return partition.query(new Query.ReadPartitionBounds()).number();
  }
}
