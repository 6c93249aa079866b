package ninebark.metadata.mirror;

import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/**
 * An unbroken succession of sets, each of which has all acknowledged changes of those before it.
 * Only the owner can begin another history, by a recovery that gives up drives or mirrors. Pure.
 *
 * @param inherited for each earlier history, the last epoch whose changes this history has
 */
record History(UUID id, Map<UUID, Long> inherited) {
  static final History FIRST = new History(new UUID(0, 0), Map.of());

  History {
    inherited = Map.copyOf(inherited);
  }

  /**
   * Returns a new history that has the changes of this one up to an epoch. That epoch may lie in an
   * earlier history, as after a recovery from a snapshot, whose later changes are then lost too.
   */
  History branchAfter(long epoch) {
    var all = new HashMap<>(inherited);
    all.replaceAll((_, last) -> Math.min(last, epoch));
    all.put(id, epoch);
    return new History(UUID.randomUUID(), all);
  }

  /** Returns true if the set {@code newest} of this history has all changes of a drive's set. */
  boolean supersedes(MirrorSet newest, Holding other) {
    var its = other.proposals().history().id;
    long epoch = other.set().epoch();
    return its.equals(id)
        ? epoch < newest.epoch() || other.set().equals(newest)
        : epoch <= inherited.getOrDefault(its, 0L);
  }
}
