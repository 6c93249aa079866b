package ninebark.storagenode;

import java.io.IOException;
import java.util.List;

/**
 * Checks a disk's own metadata: container headers, record headers and the shard index.
 *
 * <p>Repairs what needs no other disk. A damaged shard is only reported, because its repair needs
 * the other shards of the stripe.
 *
 * <p>Threads: safe for any number; calls block.
 */
public interface DiskInspector {
  /**
   * The bytes read by an inspection, the damaged places found, and those of them that were
   * repaired.
   */
  record Inspection(long bytes, int damageCount, int repairedCount) {
    public static final Inspection NOTHING = new Inspection(0, 0, 0);

    public Inspection plus(Inspection other) {
      return new Inspection(
          bytes + other.bytes,
          damageCount + other.damageCount,
          repairedCount + other.repairedCount);
    }
  }

  /** Returns the numbers of the existing containers, oldest first. */
  List<Integer> containers() throws IOException;

  /**
   * Checks the container header and the record headers of a container. A container that was deleted
   * meanwhile counts as undamaged.
   */
  Inspection inspectContainer(int number) throws IOException;

  /**
   * Reads and checks the disk's shard index, and repairs the file with its identity.
   *
   * <p>A disk with a damaged index goes offline until it has rebuilt the index from its containers.
   */
  Inspection inspectIndex() throws IOException;

  /**
   * Makes a small fsynced write unless the drive has just completed one, so that the status of the
   * disk is fresh afterwards. This wakes a sleeping drive.
   */
  default void probe() throws IOException {}
}
