package ninebark.lifecycle.backup;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Decides whether a check may delete anything at the provider, and explains why not. Pure. */
record PruningDecision(Set<Obstacle> obstacles) {
  /** A reason to keep everything. Each of them suffices. */
  enum Obstacle {
    /** The operator's copy of the root key may open only the old restore points. */
    ROOT_KEY_NOT_SAVED,
    /** A half-restored store does not know yet what it needs. */
    HOLD,
    /**
     * The listing does not show this store as the only writer. A second writer may need any pack.
     */
    NOT_ONLY_WRITER,
    /**
     * The notice of another writer may be older than the kept manifests, or newer than the listing.
     */
    OTHER_WRITER_SEEN,
    /** A kept manifest is damaged or withheld, so its packs are unknown. */
    MANIFESTS_LOST,
    /** A tier does not give its {@link PartialBackup.Permission}. */
    NO_PERMISSION,
    /** The retention may have been raised during this check. */
    RETENTION_CHANGED
  }

  boolean mayPrune() {
    return obstacles.isEmpty();
  }

  /**
   * Describes the obstacles that the operator can remove, unless they were reported as problems.
   */
  List<String> notes() {
    var notes = new ArrayList<String>();
    if (obstacles.contains(Obstacle.ROOT_KEY_NOT_SAVED)) {
      notes.add(
          "Nothing is pruned until the new root key is saved: ninebark keys root backup FILE");
    }
    if (obstacles.contains(Obstacle.HOLD)) {
      notes.add("Nothing is pruned during the hold after a restore: ninebark recover resume");
    }
    if (obstacles.contains(Obstacle.OTHER_WRITER_SEEN)
        && !obstacles.contains(Obstacle.NOT_ONLY_WRITER)) {
      notes.add("Nothing is pruned until a take-over, because another writer was seen.");
    }
    return notes;
  }
}
