package ninebark.storagenode;

import java.io.IOException;

/**
 * A shard that is being written to a disk.
 *
 * <p>Threads: any may wait.
 */
public interface ShardAppend {
  /**
   * Waits until the disk no longer uses the caller's memory, whether the write succeeded or not. A
   * stalled disk may take long.
   */
  void awaitReleased() throws InterruptedException;

  /**
   * Waits until the shard is fsynced.
   *
   * @throws DiskTimeoutException if the deadline passes first; the shard may still become durable
   * @throws DiskFullException if the write would use the space reserve
   * @throws IOException if the shard is not durable on this disk
   */
  void awaitDurable(Deadline deadline) throws IOException, InterruptedException;
}
