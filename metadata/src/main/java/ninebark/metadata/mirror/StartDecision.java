package ninebark.metadata.mirror;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import ninebark.metadata.mirror.Quorum.Witness;
import ninebark.storagenode.DiskId;

/**
 * What a start does, as a pure function of what each drive holds.
 *
 * <p>This is dynamic voting. A start needs more than half of the witnesses of the newest set that
 * it finds, and of each later proposal, because it cannot know whether such a proposal has become a
 * set on the missing drives. Exactly half suffices for one party only: the process that has made
 * the set or, once that has stopped in good order, the side with its data folder.
 *
 * @param newest the newest set that any drive holds
 * @param requirements the quorums that must store the proposal of the next set
 * @param missing the witnesses of unmet requirements; the server must not write unless it is empty
 * @param isReplicaCurrent true if no mirror has entries that the replica lacks
 * @param mirrors the disks that can restore the replica, unless their files are damaged
 * @param lastEpoch the highest epoch of any set or proposal
 * @see <a href="https://doi.org/10.1145/259380.259424">Yeger Lotem, Keidar and Dolev, Dynamic
 *     voting for consistent primary components, 1997</a>
 */
record StartDecision(
    MirrorSet newest,
    History history,
    List<Requirement> requirements,
    List<Witness> missing,
    boolean isReplicaCurrent,
    List<DiskId> mirrors,
    long lastEpoch) {
  /** The witnesses with which this server wins a tie in a quorum. */
  sealed interface Tie {
    record Lost() implements Tie {}

    record Won() implements Tie {}

    record WonWith(String witness) implements Tie {}
  }

  /**
   * @param isRecorded false for the quorum that is assumed for a set of release 0.4.0
   */
  record Requirement(Quorum quorum, Tie tie, boolean isRecorded) {
    boolean isMetBy(Set<String> ids) {
      return quorum.isMetBy(
          ids,
          switch (tie) {
            case Tie.Lost _ -> false;
            case Tie.Won _ -> true;
            case Tie.WonWith(var witness) -> ids.contains(witness);
          });
    }
  }

  /**
   * Decides a start.
   *
   * @param holdings those of the data folder and of all disks that are present
   * @param replica the set in the replica's folder, {@link MirrorSet#NONE} if there is none
   * @param abandoned the sets with which this very process ran when its replica failed
   */
  static StartDecision of(List<Holding> holdings, MirrorSet replica, Set<UUID> abandoned) {
    var newest = replica;
    long lastEpoch = 0;
    for (var one : holdings) {
      newest = one.set().epoch() > newest.epoch() ? one.set() : newest;
      lastEpoch = Math.max(lastEpoch, one.proposals().lastEpoch());
    }
    var found = newest;
    var requirements = requirements(holdings, found, found.equals(replica), abandoned);
    return new StartDecision(
        found,
        history(holdings, found),
        requirements,
        requirements.stream().flatMap(one -> lacking(one, holdings, found).stream()).toList(),
        found.equals(replica),
        holdings.stream()
            .filter(one -> one.hasMirrorOf(found))
            .flatMap(one -> one.disk().stream())
            .toList(),
        Math.max(lastEpoch, found.epoch()));
  }

  private static List<Requirement> requirements(
      List<Holding> holdings, MirrorSet newest, boolean isReplicaCurrent, Set<UUID> abandoned) {
    if (newest.equals(MirrorSet.NONE)) {
      // Without a set there is no mirror, so only the replica itself can continue.
      return List.of();
    }
    var all =
        holdings.stream()
            .flatMap(one -> one.proposals().quorums().stream())
            .filter(one -> one.epoch() > newest.epoch() || one.set().equals(newest.id()))
            .distinct()
            .sorted(Comparator.comparingLong(Quorum::epoch))
            .map(one -> new Requirement(one, tie(one, holdings, abandoned), true))
            .collect(Collectors.toCollection(ArrayList::new));
    if (all.isEmpty() || !all.getFirst().quorum.set().equals(newest.id())) {
      all.addFirst(assumed(holdings, newest, isReplicaCurrent));
    }
    return List.copyOf(all);
  }

  private static Tie tie(Quorum quorum, List<Holding> holdings, Set<UUID> abandoned) {
    if (abandoned.contains(quorum.set())) {
      return new Tie.Won();
    }
    return holdings.stream()
        .filter(one -> one.stopped().equals(Optional.of(quorum.set())))
        .<Tie>map(one -> new Tie.WonWith(one.witness().id()))
        .findFirst()
        .orElseGet(Tie.Lost::new);
  }

  /**
   * Release 0.4.0 has recorded only the number of the drives. It never continued with half of them
   * unless the replica was among these, so the replica wins a tie.
   */
  private static Requirement assumed(
      List<Holding> holdings, MirrorSet newest, boolean isReplicaCurrent) {
    var byDrive = new LinkedHashMap<String, Witness>();
    holdings.stream()
        .filter(one -> !one.set().equals(MirrorSet.NONE) && one.hidesNothingAfter(newest))
        .forEach(one -> byDrive.putIfAbsent(one.witness().drive(), one.witness()));
    var witnesses = new ArrayList<>(byDrive.values());
    while (witnesses.size() < newest.deviceCount()) {
      var name = "unknown-" + witnesses.size();
      witnesses.add(new Witness(name, name, ""));
    }
    return new Requirement(
        new Quorum(newest.epoch(), newest.id(), newest.deviceCount() > 1 ? witnesses : List.of()),
        isReplicaCurrent ? new Tie.Won() : new Tie.Lost(),
        false);
  }

  private static List<Witness> lacking(
      Requirement requirement, List<Holding> holdings, MirrorSet newest) {
    // A new drive may be blank although a proposal names it. Any other has lost its files.
    boolean isProposal = requirement.quorum.epoch() > newest.epoch();
    var ids = new HashSet<String>();
    for (var one : holdings) {
      if (one.hidesNothingAfter(newest) && (isProposal || !one.isBlank())) {
        ids.add(one.witness().id());
      }
    }
    return requirement.isMetBy(ids) ? List.of() : requirement.quorum.without(ids);
  }

  private static History history(List<Holding> holdings, MirrorSet newest) {
    return holdings.stream()
        .filter(one -> one.set().equals(newest))
        .map(Holding::proposals)
        .max(Comparator.comparingLong(Proposals::lastEpoch))
        .orElse(Proposals.NONE)
        .history();
  }
}
