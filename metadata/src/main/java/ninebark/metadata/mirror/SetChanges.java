package ninebark.metadata.mirror;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.metadata.mirror.Quorum.Witness;
import ninebark.metadata.mirror.StartDecision.Requirement;
import ninebark.metadata.mirror.StartDecision.Tie;
import ninebark.storagenode.DiskId;

/**
 * Replaces the set of mirrors in two steps, between which a crash may happen at any write.
 *
 * <p>First the proposal, which names the witnesses of the next set, is stored on a quorum of the
 * present set and on most of these witnesses. Any later start therefore sees the proposal and needs
 * most of them too. Then the set itself is stored on most of them, so that such a start finds it.
 *
 * <p>Threads: one change at a time; any thread may read the state.
 */
final class SetChanges {
  /** A recovery passes over this many epochs, which drives that are missing may have used. */
  private static final long UNKNOWN_EPOCHS = 1_000_000;

  private volatile MirrorSet set;
  private volatile List<Requirement> requirements;
  private volatile History history;
  private long lastEpoch;

  /** The drives. Each call writes to the data folder first, and fails if that is not possible. */
  interface Storage {
    /** Returns the witnesses that have stored the proposals, as soon as they are enough. */
    Set<String> propose(Proposals proposals, Predicate<Set<String>> isEnough) throws IOException;

    /** Does the same for the set that was proposed last. */
    Set<String> install(MirrorSet set, Predicate<Set<String>> isEnough) throws IOException;
  }

  SetChanges(StartDecision start) {
    set = start.newest();
    requirements = start.requirements();
    history = start.history();
    lastEpoch = start.lastEpoch();
  }

  /** Returns the newest set that any drive may have. */
  MirrorSet set() {
    return set;
  }

  History history() {
    return history;
  }

  /** Returns the witnesses of the newest set or proposal. */
  List<Witness> witnesses() {
    var all = requirements;
    return all.isEmpty() ? List.of() : all.getLast().quorum().witnesses();
  }

  /** Returns the witnesses without which these cannot change the set; none if they can. */
  List<Witness> missing(Set<String> ids) {
    return requirements.stream()
        .filter(one -> !one.isMetBy(ids))
        .flatMap(one -> one.quorum().without(ids).stream())
        .toList();
  }

  /** Lets the next change do without a quorum, because a Raft group keeps the history in order. */
  void waiveQuorum() {
    requirements = List.of();
  }

  /** Lets the next change begin a history that has the changes up to an epoch, for a recovery. */
  void branchAfter(long epoch) {
    waiveQuorum();
    history = history.branchAfter(epoch);
    lastEpoch += UNKNOWN_EPOCHS;
  }

  /**
   * Makes a set with these mirrors the newest. After a failure, the old or the new set may count.
   *
   * @param present the witnesses of the next set; those that fail are left out
   */
  void publish(List<Witness> present, List<DiskId> mirrors, Storage storage) throws IOException {
    var next = new Quorum(++lastEpoch, UUID.randomUUID(), present);
    var stored = propose(next, storage);
    if (missing(stored).isEmpty() && !next.isMetBy(stored, false)) {
      var working = new ArrayList<>(present);
      working.removeAll(next.without(stored));
      // The first proposal can be forgotten, because it has certainly not become a set.
      next = new Quorum(++lastEpoch, UUID.randomUUID(), working);
      stored = propose(next, storage);
    }
    if (!missing(stored).isEmpty()) {
      throw new MissingDrivesException(missing(stored));
    }
    requireMost(next, stored);
    install(next, mirrors, storage);
  }

  private Set<String> propose(Quorum next, Storage storage) throws IOException {
    var recorded = requirements.stream().filter(Requirement::isRecorded).map(Requirement::quorum);
    return storage.propose(
        new Proposals("", history, Stream.concat(recorded, Stream.of(next)).toList()),
        ids -> missing(ids).isEmpty() && next.isMetBy(ids, false));
  }

  private void install(Quorum next, List<DiskId> mirrors, Storage storage) throws IOException {
    int driveCount =
        next.witnesses().stream().collect(Collectors.groupingBy(Witness::drive)).size();
    // Even a write that fails may take effect.
    set = new MirrorSet(next.epoch(), next.set(), Math.max(1, driveCount), mirrors);
    requirements = List.of(new Requirement(next, new Tie.Won(), true));
    requireMost(next, storage.install(set, ids -> next.isMetBy(ids, false)));
  }

  private static void requireMost(Quorum quorum, Set<String> ids) throws MissingDrivesException {
    if (!quorum.isMetBy(ids, false)) {
      throw new MissingDrivesException(quorum.without(ids));
    }
  }
}
