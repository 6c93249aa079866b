package ninebark.storagenode.stripe;

import java.io.InterruptedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import ninebark.storagenode.ClientId;
import ninebark.storagenode.FairSemaphore;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.file.HugePages;
import ninebark.storagenode.trace.StepKind;
import ninebark.storagenode.trace.Trace;

/**
 * A limited number of native buffers of one size. Clients wait for buffers in turn.
 *
 * <p>A buffer is allocated when it is first needed and kept for reuse.
 *
 * <p>Threads: safe for any number.
 */
final class BufferPool {
  private final Arena arena;
  private final long bufferBytes;
  private final FairSemaphore permits;
  private final int count;

  /** The number of additional buffers that may be in use now. */
  private volatile int reserveCount;

  private final ConcurrentLinkedDeque<MemorySegment> idle = new ConcurrentLinkedDeque<>();

  BufferPool(Arena arena, long bufferBytes, long totalBytes) {
    this.arena = arena;
    this.bufferBytes = bufferBytes;
    count = (int) Math.max(2, totalBytes / bufferBytes);
    permits = new FairSemaphore(count);
  }

  long bufferBytes() {
    return bufferBytes;
  }

  MemorySegment acquire() throws InterruptedIOException {
    if (permits.tryAcquire(1)) {
      return take();
    }
    long began = System.nanoTime();
    try {
      permits.acquire(1);
      Trace.current().add(StepKind.MEMORY, "stripe buffer", began);
    } catch (InterruptedException _) {
      throw Interruptibly.failure("interrupted while waiting for memory");
    }
    return take();
  }

  /** Returns a buffer if one is free and no client waits. */
  Optional<MemorySegment> tryAcquire() {
    if (!permits.tryAcquire(1)) {
      return Optional.empty();
    }
    return Optional.of(take());
  }

  void release(MemorySegment buffer) {
    idle.addFirst(buffer);
    permits.release(1);
  }

  /**
   * Allows a quarter more buffers, or takes that back. Requests to a stalled drive may hold all the
   * others.
   */
  synchronized void setReserveOpen(boolean isOpen) {
    int wanted = isOpen ? Math.max(2, count / 4) : 0;
    permits.release((long) wanted - reserveCount);
    reserveCount = wanted;
  }

  /** Returns the memory of unused buffers to the system, until they are used again. */
  void discardIdle() {
    for (int left = idle.size(); left > 0 && permits.tryAcquire(1); left--) {
      var buffer = idle.pollLast();
      if (buffer != null) {
        HugePages.discard(buffer);
        idle.addFirst(buffer);
      }
      permits.release(1);
    }
  }

  boolean isMostlyFree() {
    return 2 * usedBytes() < count * bufferBytes;
  }

  Duration longestWait(ClientId client) {
    return permits.longestWait(client);
  }

  boolean hasWaiters() {
    return permits.hasWaiters();
  }

  /** Returns the size of all buffers in use. */
  long usedBytes() {
    return (permits.acquiredCount() + reserveCount) * bufferBytes;
  }

  private MemorySegment take() {
    var buffer = idle.pollFirst();
    return buffer != null ? buffer : HugePages.allocate(arena, bufferBytes);
  }
}
