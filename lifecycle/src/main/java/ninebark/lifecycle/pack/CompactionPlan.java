package ninebark.lifecycle.pack;

import ninebark.metadata.Ledger;
import ninebark.metadata.PackUse;
import ninebark.storagenode.Packs;

/**
 * Decides which packs one round of compaction rewrites. It is a pure function of the packs' use.
 *
 * <p>Rewriting a pack copies its live blobs to free its deleted ones, so it normally pays only when
 * more than half of the pack is deleted. On nearly full disks, space is worth more than copying.
 * The limit then falls to half of the average deleted share of all packs, so that the emptiest
 * packs go first and the limit sinks from round to round. The same limit applies to disks that are
 * filling up, until their {@linkplain #excessBytes excess} of deleted data is freed.
 *
 * @param blobBytes the stored length of the blobs of all packs
 * @param deletedBytes the part of it that is deleted
 * @param mergesSmall true if small packs are merged too
 */
record CompactionPlan(long blobBytes, long deletedBytes, boolean mergesSmall) {
  /** A pack is rewritten when more than this share of it is deleted. */
  private static final double MAX_DELETED = 0.5;

  /** The fill of a disk from which the deleted share of all its packs is limited too. */
  static final double FILLING = 0.6;

  private static final double FULL = 0.8;

  /** The deleted share of all packs on disks that are {@link #FULL}, or fuller. */
  private static final double MAX_DELETED_WHEN_FULL = 0.1;

  /** Packs below this part of a full pack are merged, unless an upload could have filled them. */
  private static final int SMALL_DIVISOR = 4;

  /** Copies take at most this part of the free space, without their parity, so uploads go on. */
  private static final int ROOM_DIVISOR = 4;

  /** The room on full disks, which keep space for compaction. */
  private static final int LEAST_ROOM_PACKS = 64;

  enum Action {
    KEEP,
    /** The live blobs are copied, to free the deleted ones. */
    REWRITE,
    /** The blobs join those of other small packs. */
    MERGE
  }

  /**
   * @param fullPackBytes the length of a full pack on the disks of this pack
   * @param needsSpace true if those disks are nearly full, or hold an excess of deleted data
   */
  Action actionFor(PackUse use, long fullPackBytes, boolean needsSpace) {
    if (use.deletedBytes() > deletedLimit(needsSpace) * use.blobBytes()) {
      return Action.REWRITE;
    }
    return mergesSmall
            && use.blobBytes() < Math.min(fullPackBytes / SMALL_DIVISOR, Packs.SMALL_BYTES)
        ? Action.MERGE
        : Action.KEEP;
  }

  /** Returns the deleted share of a pack above which it is rewritten. */
  double deletedLimit(boolean needsSpace) {
    double average = (double) deletedBytes / Math.max(1, blobBytes);
    return needsSpace
        ? Math.clamp(average / 2, Ledger.QueuedPack.MIN_DELETED, MAX_DELETED)
        : MAX_DELETED;
  }

  /**
   * Returns the deleted bytes beyond those that the packs may keep. They may keep half on disks
   * that are 60 % full, and ever less down to a tenth from 80 % on.
   *
   * @param fill the used part of the fullest disk, from 0 to 1
   */
  long excessBytes(double fill) {
    double filled = Math.min(1, (fill - FILLING) / (FULL - FILLING));
    double allowed = MAX_DELETED - filled * (MAX_DELETED - MAX_DELETED_WHEN_FULL);
    return filled < 0 ? 0 : Math.max(0, deletedBytes - (long) (allowed * blobBytes));
  }

  /** Returns the bytes that may be copied onto some disks before the old packs are erased. */
  static long roomBytes(long freeBytes, long fullPackBytes) {
    return Math.max(freeBytes / ROOM_DIVISOR, LEAST_ROOM_PACKS * fullPackBytes);
  }
}
