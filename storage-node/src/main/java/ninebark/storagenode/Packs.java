package ninebark.storagenode;

import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * Writes packs. A pack is one large stripe that holds the stored bytes of many extents, its blobs,
 * and a table of their owners. So a blob usually lies on one disk, and repair handles few large
 * shards. Packing needs no key.
 *
 * <p>Threads: safe for any number; writers wait for the memory of a pack.
 */
public interface Packs {
  /** The packs that keep one process busy: some are read while others are written or verified. */
  int PACKS_PER_WRITER = 4;

  /** The most blobs of a pack, and the most groups that they may come from; see {@link #write}. */
  int MAX_BLOBS = 2_000;

  int MAX_SOURCE_GROUPS = 128;

  /**
   * The length that separates small data from large data. An object or part that is longer gets
   * packs of its own, which are erased with it. So packs of this length are never merged.
   */
  int SMALL_BYTES = 4 << 20;

  /**
   * The places for a new pack.
   *
   * @param groups at least one, all with the same scheme
   * @param freesSpace true if the pack replaces larger packs, so that full disks accept it
   */
  record Target(List<GroupId> groups, boolean freesSpace) {
    public Target {
      groups = List.copyOf(groups);
    }

    public static Target of(List<PlacementGroup> groups, boolean freesSpace) {
      return new Target(groups.stream().map(PlacementGroup::id).toList(), freesSpace);
    }
  }

  /** A blob of a pack, with its encrypted owner. */
  record Blob(Extent extent, StripeOwner owner) {}

  /**
   * Limits the rate at which one process packs. If several nodes write the packs, it is charged
   * with the share of one of them. Threads: the writers of several packs call it at once.
   */
  interface Throttle {
    Throttle NONE = _ -> {};

    /** Waits until this many more bytes may be copied. */
    void await(long bytes) throws IOException;
  }

  /**
   * Returns the number of storage nodes that write the packs; 0 if this process writes them.
   * Callers keep work in progress in proportion to it.
   */
  default int nodeCount() {
    return 0;
  }

  /** Returns the number of processes that write packs. */
  default int writerCount() {
    return Math.max(1, nodeCount());
  }

  /** Returns the stored length of the blobs of a full pack. A single blob may be longer. */
  long capacity(Target target) throws IOException;

  /**
   * Writes one pack with all its shards, and verifies on the disks that it equals its blobs.
   *
   * @param blobs distinct extents, in the order in which they are stored and their reads begin.
   *     Their number and that of their groups are limited, so that they fit into one request to a
   *     node
   * @return the new extent of each blob. Blobs that are unreadable, or that contradict their
   *     parity, are logged and left out
   * @throws DiskFullException if no group has space
   */
  Map<Extent, Extent> write(List<Extent> blobs, Target target, Throttle throttle)
      throws IOException;

  /**
   * Writes and verifies one pack of bodies that the index has held so far. They have no owner in
   * its table.
   *
   * @param bodies at least one, and none that is empty
   * @return their extents, in the same order
   */
  List<Extent> writeBodies(List<ShortBody> bodies, Target target) throws IOException;

  /** Reads the table of a pack, which begins at the offset of the pack's owner. */
  List<Blob> blobs(Extent pack, int tableOffset) throws IOException;
}
