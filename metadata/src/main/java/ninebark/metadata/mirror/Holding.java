package ninebark.metadata.mirror;

import java.util.Optional;
import java.util.UUID;
import ninebark.metadata.mirror.Quorum.Witness;
import ninebark.storagenode.DiskId;

/**
 * What one disk or the data folder holds about the mirrors.
 *
 * @param disk empty for the data folder
 * @param set {@link MirrorSet#NONE} if its file is missing or unreadable
 * @param proposals {@link Proposals#NONE} if their file is missing or unreadable
 * @param stopped the set with which a server has stopped in good order, if its data folder is here
 */
record Holding(
    Witness witness,
    Optional<DiskId> disk,
    MirrorSet set,
    Proposals proposals,
    Optional<UUID> stopped,
    Unreadable unreadable) {
  /** The file that exists but cannot be read, and so may hide anything. */
  enum Unreadable {
    NOTHING,
    SET,
    PROPOSALS
  }

  /** Returns true if this proves that no set after the given one was stored here. */
  boolean hidesNothingAfter(MirrorSet newest) {
    return switch (unreadable) {
      case NOTHING -> true;
      // A set is only stored after its proposal.
      case SET -> !proposals.quorums().isEmpty() && proposals.lastEpoch() <= newest.epoch();
      case PROPOSALS -> false;
    };
  }

  boolean isBlank() {
    return set.equals(MirrorSet.NONE) && proposals.quorums().isEmpty();
  }

  /**
   * Returns true if the set names a mirror here, and the disk has not returned to an older state. A
   * crash may have left the disk with only the proposal of that set.
   */
  boolean hasMirrorOf(MirrorSet newest) {
    return disk.filter(newest.disks()::contains).isPresent()
        && (set.equals(MirrorSet.NONE)
            || set.equals(newest)
            || (set.epoch() < newest.epoch() && proposals.lastEpoch() == newest.epoch()));
  }
}
