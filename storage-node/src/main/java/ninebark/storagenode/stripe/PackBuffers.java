package ninebark.storagenode.stripe;

import java.io.InterruptedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import ninebark.storagenode.FairSemaphore;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.Uninterruptibly;
import ninebark.storagenode.file.HugePages;
import ninebark.storagenode.trace.StepKind;
import ninebark.storagenode.trace.Trace;

/**
 * The memory in which uploads fill their packs.
 *
 * <p>No upload depends on this memory, because an upload that gets none writes stripes instead. So
 * a request waits only while the drives are the bottleneck, which is when most buffers are being
 * written. Stripes would then add to the drives' work. If the buffers are being filled instead,
 * their clients are the bottleneck, and a request is refused at once.
 *
 * <p>Buffers have many sizes. They are kept for reuse, because the system takes longer to provide
 * fresh memory than a pack takes to encrypt, and they are freed when they have been idle for a
 * while.
 *
 * <p>Threads: safe for any number. Invariant: all buffers together, including the idle ones, are
 * within the limit.
 */
final class PackBuffers implements AutoCloseable {
  /** Sizes are multiples of this, so that a buffer fits packs of similar length. */
  private static final long STEP_BYTES = 2 << 20;

  private static final Duration MAX_WAIT = Duration.ofSeconds(5);

  private static final Duration MAX_IDLE_TIME = Duration.ofSeconds(20);

  /** A client that needs longer to fill a buffer gives it up if others have been refused. */
  private static final Duration MAX_FILL_TIME = Duration.ofSeconds(10);

  private final LongSupplier limitBytes;
  private final LongSupplier nanos;

  /**
   * Permits the bytes on their way to the disks. More would wait in the queues of disks and
   * connections, where the time counts towards the timeout of a write.
   */
  private final FairSemaphore sending;

  private final long maxSendingBytes;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition released = lock.newCondition();
  private final Condition closing = lock.newCondition();

  /** The buffers that are not in use, the longest idle first. */
  private final List<Idle> idle = new ArrayList<>();

  private long usedBytes;
  private long idleBytes;

  /** The part of the used bytes that is full, and is being written or waits for that. */
  private long fullBytes;

  private boolean isFreeing;
  private volatile long refusedNanos;

  private record Idle(Arena arena, MemorySegment memory, long sinceNanos) {
    long bytes() {
      return memory.byteSize();
    }
  }

  /** A buffer in use. Threads: one after the other. */
  final class Buffer {
    private final Arena arena;
    private final MemorySegment memory;
    private final long sinceNanos = nanos.getAsLong();
    private long permits;

    private Buffer(Arena arena, MemorySegment memory) {
      this.arena = arena;
      this.memory = memory;
    }

    MemorySegment memory() {
      return memory;
    }

    /** Returns true if the buffer fills slowly, and other uploads have got none meanwhile. */
    boolean isWanted() {
      return nanos.getAsLong() - sinceNanos > MAX_FILL_TIME.toNanos()
          && refusedNanos - sinceNanos > 0;
    }

    /** Notes that the buffer is full, and waits until the disks can take so many more bytes. */
    void awaitTurn(long bytes) {
      lock.lock();
      try {
        fullBytes += memory.byteSize();
      } finally {
        lock.unlock();
      }
      permits = Math.clamp(bytes, 1, maxSendingBytes);
      if (!sending.tryAcquire(permits)) {
        long began = System.nanoTime();
        sending.acquireUninterruptibly(permits);
        Trace.current().add(StepKind.MEMORY, "earlier packs", began);
      }
    }

    /** Lets the next pack be sent, although a hung drive may still use this buffer. */
    void endTurn() {
      lock.lock();
      try {
        sending.release(permits);
        fullBytes -= permits > 0 ? memory.byteSize() : 0;
        permits = 0;
        released.signalAll();
      } finally {
        lock.unlock();
      }
    }

    void release() {
      lock.lock();
      try {
        endTurn();
        usedBytes -= memory.byteSize();
        idleBytes += memory.byteSize();
        idle.add(new Idle(arena, memory, nanos.getAsLong()));
        released.signalAll();
        if (!isFreeing) {
          isFreeing = true;
          Thread.ofVirtual().name("free-pack-buffers").start(PackBuffers.this::freeWhenIdle);
        }
      } finally {
        lock.unlock();
      }
    }
  }

  /**
   * @param limitBytes returns the size of all buffers together
   * @param maxSendingBytes the most bytes on their way to the disks; a longer pack is sent alone
   */
  PackBuffers(LongSupplier limitBytes, long maxSendingBytes, LongSupplier nanos) {
    this.limitBytes = limitBytes;
    this.maxSendingBytes = maxSendingBytes;
    this.nanos = nanos;
    sending = new FairSemaphore(maxSendingBytes);
    refusedNanos = nanos.getAsLong();
  }

  long limitBytes() {
    return limitBytes.getAsLong();
  }

  /**
   * Returns a buffer of at least this size; empty if the limit leaves no room.
   *
   * @param mayWait false if the caller holds a buffer that other uploads may need
   */
  Optional<Buffer> acquire(long leastBytes, boolean mayWait) throws InterruptedIOException {
    long bytes = Math.ceilDiv(leastBytes, STEP_BYTES) * STEP_BYTES;
    long limit = limitBytes();
    var surplus = new ArrayList<Idle>();
    lock.lock();
    try {
      if (!awaitRoom(bytes, limit, mayWait)) {
        refusedNanos = nanos.getAsLong();
        return Optional.empty();
      }
      // Among equal buffers the most recent is taken, so that the others can be freed.
      var fitting =
          idle.reversed().stream()
              .filter(buffer -> buffer.bytes() >= bytes && buffer.bytes() <= 2 * bytes)
              .min(Comparator.comparingLong(Idle::bytes));
      if (fitting.isPresent()) {
        var reused = remove(fitting.get());
        usedBytes += reused.bytes();
        return Optional.of(new Buffer(reused.arena, reused.memory));
      }
      usedBytes += bytes;
      while (usedBytes + idleBytes > limit) {
        surplus.add(remove(idle.getFirst()));
      }
    } finally {
      lock.unlock();
    }
    surplus.forEach(buffer -> buffer.arena.close());
    @SuppressWarnings("MustBeClosedChecker") // The buffer owns the arena.
    var arena = Arena.ofShared();
    return Optional.of(new Buffer(arena, HugePages.allocate(arena, bytes)));
  }

  private boolean awaitRoom(long bytes, long limit, boolean mayWait) throws InterruptedIOException {
    long began = System.nanoTime();
    long leftNanos = mayWait ? MAX_WAIT.toNanos() : 0;
    try {
      while (usedBytes + bytes > limit && leftNanos > 0 && 2 * fullBytes > usedBytes) {
        leftNanos = released.awaitNanos(leftNanos);
      }
    } catch (InterruptedException _) {
      throw Interruptibly.failure("interrupted while waiting for memory");
    }
    if (mayWait && leftNanos < MAX_WAIT.toNanos()) {
      Trace.current().add(StepKind.MEMORY, "pack buffer", began);
    }
    return usedBytes + bytes <= limit;
  }

  private Idle remove(Idle buffer) {
    idle.remove(buffer);
    idleBytes -= buffer.bytes();
    return buffer;
  }

  private void freeWhenIdle() {
    lock.lock();
    try {
      while (!idle.isEmpty()) {
        long leftNanos = idle.getFirst().sinceNanos + MAX_IDLE_TIME.toNanos() - nanos.getAsLong();
        if (leftNanos > 0) {
          long _ = Uninterruptibly.await(() -> closing.awaitNanos(leftNanos));
        } else {
          remove(idle.getFirst()).arena.close();
        }
      }
      isFreeing = false;
    } finally {
      lock.unlock();
    }
  }

  /** Returns the size of the buffers in use. */
  long usedBytes() {
    lock.lock();
    try {
      return usedBytes;
    } finally {
      lock.unlock();
    }
  }

  /** Frees all memory. No buffer may be in use. */
  @Override
  public void close() {
    lock.lock();
    try {
      while (!idle.isEmpty()) {
        remove(idle.getFirst()).arena.close();
      }
      closing.signal();
    } finally {
      lock.unlock();
    }
  }
}
