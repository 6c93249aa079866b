package ninebark.storagenode.stripe;

import java.io.InterruptedIOException;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/** A pool's buffer with a reference count; the last user returns it to the pool. */
final class SharedBuffer {
  private final BufferPool pool;
  private final MemorySegment segment;
  private final AtomicInteger references = new AtomicInteger(1);

  private SharedBuffer(BufferPool pool, MemorySegment segment) {
    this.pool = pool;
    this.segment = segment;
  }

  /** Takes over a buffer of a pool. */
  static SharedBuffer of(BufferPool pool, MemorySegment segment) {
    return new SharedBuffer(pool, segment);
  }

  static SharedBuffer from(BufferPool pool) throws InterruptedIOException {
    return new SharedBuffer(pool, pool.acquire());
  }

  static Optional<SharedBuffer> tryFrom(BufferPool pool) {
    return pool.tryAcquire().map(segment -> new SharedBuffer(pool, segment));
  }

  /** Returns another buffer of the same pool if one is free and no client waits. */
  Optional<SharedBuffer> tryAnother() {
    return tryFrom(pool);
  }

  BufferPool pool() {
    return pool;
  }

  MemorySegment segment() {
    return segment;
  }

  boolean hasWaiters() {
    return pool.hasWaiters();
  }

  void retain() {
    references.incrementAndGet();
  }

  void release() {
    int left = references.decrementAndGet();
    if (left == 0) {
      pool.release(segment);
    } else if (left < 0) {
      throw new IllegalStateException("buffer released twice");
    }
  }
}
