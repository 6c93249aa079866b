package ninebark.storagenode.stripe;

import java.io.IOException;
import java.lang.foreign.MemorySegment;

/** Reads ranges of the object's bytes in one stripe. Threads: one after the other. */
sealed interface StripeRanges permits EncryptedStripe, CompressedStripe {
  /** Returns the most bytes that can be fetched at once from this offset. */
  int mostBytes(int from);

  /** Returns the size of the buffer that a range needs. */
  int bufferBytes(int from, int length);

  /** Returns where a range that begins at this offset begins in its buffer. */
  int offsetInBuffer(int from);

  /**
   * Fetches a range that is cached, without waiting for disks or networks. Returns false if that is
   * not so; the content of {@code into} is then undefined.
   */
  default boolean fetchCached(int from, int length, MemorySegment into) {
    return false;
  }

  /**
   * Fetches a range into memory, or into another buffer of the same pool. The caller must release
   * the result. Releases the memory if this fails.
   */
  SharedBuffer fetch(int from, int length, SharedBuffer into) throws IOException;
}
