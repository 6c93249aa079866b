package ninebark.storagenode;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Writes the data of one object or part as stripes.
 *
 * <p>Fills one stripe while the previous one is written. The stripe buffers limit the memory, and
 * {@link #write} blocks when none is free. Threads: one.
 */
public interface StripeWriter extends AutoCloseable {
  /** Takes all remaining bytes of {@code bytes}; the caller may reuse the buffer afterwards. */
  void write(ByteBuffer bytes) throws IOException;

  /**
   * Takes the data of a stripe as it is stored, which needs no key. A writer that copies stripes
   * accepts no other data, and its {@link #crc64} is undefined.
   */
  void copy(Extent stripe) throws IOException;

  /**
   * Takes the {@linkplain Stripes#storedBytes stored bytes} of any store, as {@link #copy(Extent)}
   * does.
   */
  void copy(StoredForm form, byte[] stored) throws IOException;

  /**
   * Called when no more data arrives for a while. If other writers wait for memory, writes the data
   * received so far as a shorter stripe and releases its buffer.
   */
  default void pause() {}

  /**
   * Sets the metadata that is stored with the last stripe. Must be called before {@link #finish}.
   */
  void setRecoveryRecord(RecoveryRecord recoveryRecord);

  /**
   * Writes the remaining data, and returns the extents in order. Waits until the durable shards
   * would survive the loss of one more.
   */
  List<Extent> finish() throws IOException;

  /**
   * Returns the CRC64NVME of all data; call it after {@link #finish}. It is computed from the
   * buffers that the disks took the data from, after they had taken it. If it equals the checksum
   * computed on arrival, the data was not altered in between.
   */
  long crc64();

  /**
   * Returns the extents that lack shards, for repair; call it after {@link #finish}. Each of them
   * can lose at least one more shard.
   */
  default List<DegradedStripe> degraded() {
    return List.of();
  }

  /**
   * Releases all memory. Without a {@link #finish} before, also erases the stripes written so far.
   */
  @Override
  void close();
}
