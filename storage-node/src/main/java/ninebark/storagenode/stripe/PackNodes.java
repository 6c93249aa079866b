package ninebark.storagenode.stripe;

import java.io.IOException;
import java.util.Set;
import ninebark.storagenode.Extent;
import ninebark.storagenode.StripeCopy;

/** The storage nodes that write packs for this process. Threads: safe for any number. */
public interface PackNodes {
  /**
   * Returns the number of nodes that accept orders now; 0 if this process must write packs itself.
   */
  int count();

  /** Waits until a node has room for another order, and returns one of the least busy. */
  Reservation reserve() throws IOException;

  /**
   * Compares a pack with its blobs on the disks, without trusting any one node.
   *
   * @return the blobs that their parity does not confirm; the pack is right if there are none
   * @throws IOException if the pack differs from its blobs, or cannot be read
   */
  Set<Extent> verify(StripeCopy pack) throws IOException;

  /** The room for one order on a node. */
  interface Reservation extends AutoCloseable {
    /**
     * Lets the node write a pack, and waits for it.
     *
     * @throws IOException if the node does not answer. It may have left an orphan
     */
    PackOrder.Outcome write(PackOrder order) throws IOException;

    /** Reports that the order has failed, so that the next orders go to other nodes. */
    void fail();

    /** Returns the name of the node. */
    String node();

    @Override
    void close();
  }
}
