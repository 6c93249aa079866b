package ninebark.storagenode.task;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SegmentAllocator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import ninebark.storagenode.file.HugePages;

/**
 * Reusable memory for shards, limited by bytes. Mapping and clearing it for each stripe would cost
 * more than decoding. Memory that has not been used for some seconds is freed.
 *
 * <p>Two kinds of pieces may exceed the limit. One that is larger than the limit is used alone. One
 * that waits for a stalled disk stops counting, or that disk would stop the work on all others;
 * callers limit their number, or use {@link #withStalledLimit}.
 *
 * <p>Threads: safe; a piece belongs to its taker until it is closed.
 */
final class ShardMemory {
  /** Slabs are multiples of this size, so that stripes of similar lengths share them. */
  private static final long STEP_BYTES = 256 << 10;

  private static final long MAX_LIMIT_BYTES = 512L << 20;
  private static final Duration STALL_TIME = Duration.ofSeconds(5);

  private static final Duration IDLE_TIME = Duration.ofSeconds(5);

  private record Slab(Arena arena, MemorySegment memory) {
    long bytes() {
      return memory.byteSize();
    }
  }

  private final long limitBytes;
  private final Duration stallTime;
  private final long stalledLimitBytes;

  /** Serves takers in their order, so that small pieces do not starve a large one. */
  private final Semaphore turn = new Semaphore(1, true);

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition returned = lock.newCondition();

  /** The smallest first. */
  private final List<Slab> idle = new ArrayList<>();

  /** The pieces that count, the oldest first. */
  private final List<Piece> taken = new ArrayList<>();

  /** The bytes of the pieces that are in use and no longer count. */
  private long stalledBytes;

  private long lastUseNanos;
  private boolean isWatched;

  ShardMemory(long limitBytes, Duration stallTime) {
    this(limitBytes, stallTime, Long.MAX_VALUE);
  }

  private ShardMemory(long limitBytes, Duration stallTime, long stalledLimitBytes) {
    this.limitBytes = limitBytes;
    this.stallTime = stallTime;
    this.stalledLimitBytes = stalledLimitBytes;
  }

  /** Returns memory in which pieces stop counting only until they have reached the limit again. */
  ShardMemory withStalledLimit() {
    return new ShardMemory(limitBytes, stallTime, limitBytes);
  }

  ShardMemory atLeast(long bytes) {
    return new ShardMemory(Math.max(limitBytes, bytes), stallTime, stalledLimitBytes);
  }

  /** Returns memory beside the heap, whose limit shows how much memory the process may use. */
  static ShardMemory percentOfHeap(int percent) {
    return new ShardMemory(
        Math.min(MAX_LIMIT_BYTES, Runtime.getRuntime().maxMemory() / 100 * percent), STALL_TIME);
  }

  /** Returns memory with undefined content; waits while too much is in use. */
  Piece take(long bytes) throws InterruptedException {
    turn.acquire();
    try {
      return takeInTurn(Math.ceilDiv(bytes, STEP_BYTES) * STEP_BYTES);
    } finally {
      turn.release();
    }
  }

  private Piece takeInTurn(long bytes) throws InterruptedException {
    lock.lockInterruptibly();
    try {
      while (!taken.isEmpty() && takenBytes() + bytes > limitBytes) {
        long leftNanos = taken.getFirst().takenNanos + stallTime.toNanos() - System.nanoTime();
        if (leftNanos > 0) {
          long _ = returned.awaitNanos(leftNanos);
        } else if (stalledBytes >= stalledLimitBytes) {
          returned.await();
        } else {
          stalledBytes += taken.removeFirst().slab.bytes();
        }
      }
      var piece = new Piece(slab(bytes));
      taken.add(piece);
      return piece;
    } finally {
      lock.unlock();
    }
  }

  private long takenBytes() {
    return taken.stream().mapToLong(piece -> piece.slab.bytes()).sum();
  }

  @SuppressWarnings("MustBeClosedChecker") // The slab owns the arena.
  private Slab slab(long bytes) {
    for (int i = 0; i < idle.size(); i++) {
      if (idle.get(i).bytes() >= bytes) {
        return idle.remove(i);
      }
    }
    releaseIdle();
    var arena = Arena.ofShared();
    return new Slab(arena, HugePages.allocate(arena, bytes));
  }

  /** Frees the memory that is not in use. */
  void releaseIdle() {
    lock.lock();
    try {
      while (!idle.isEmpty()) {
        idle.removeLast().arena.close();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Notes a use, under the lock, and makes sure that a thread frees the memory after the last. */
  private void noteUse() {
    lastUseNanos = System.nanoTime();
    if (!isWatched) {
      isWatched = true;
      Thread.ofVirtual().name("shard-memory").start(this::releaseWhenUnused);
    }
  }

  private void releaseWhenUnused() {
    do {
      LockSupport.parkNanos(IDLE_TIME.toNanos());
    } while (!releaseIfUnused());
  }

  private boolean releaseIfUnused() {
    lock.lock();
    try {
      isWatched = System.nanoTime() - lastUseNanos < IDLE_TIME.toNanos();
      if (!isWatched) {
        releaseIdle();
      }
      return !isWatched;
    } finally {
      lock.unlock();
    }
  }

  /** One slab, and more memory in the rare case that the taker needs more than it asked for. */
  final class Piece implements SegmentAllocator, AutoCloseable {
    private final Slab slab;
    private final long takenNanos = System.nanoTime();
    private Optional<Arena> more = Optional.empty();
    private long used;

    private Piece(Slab slab) {
      this.slab = slab;
    }

    @Override
    @SuppressWarnings("MustBeClosedChecker") // The method close frees the arena.
    public MemorySegment allocate(long byteSize, long byteAlignment) {
      long at = Math.ceilDiv(used, byteAlignment) * byteAlignment;
      if (at + byteSize > slab.bytes()) {
        more = more.or(() -> Optional.of(Arena.ofShared()));
        return more.get().allocate(byteSize, byteAlignment);
      }
      used = at + byteSize;
      return slab.memory.asSlice(at, byteSize);
    }

    /** Ends the use of everything that was allocated. */
    @Override
    public void close() {
      more.ifPresent(Arena::close);
      lock.lock();
      try {
        if (taken.remove(this)) {
          idle.add(slab);
          idle.sort(Comparator.comparingLong(Slab::bytes));
          noteUse();
        } else {
          stalledBytes -= slab.bytes();
          slab.arena.close();
        }
        returned.signalAll();
      } finally {
        lock.unlock();
      }
    }
  }
}
