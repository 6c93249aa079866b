package ninebark.storagenode.wire;

import java.io.InterruptedIOException;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskTimeoutException;
import ninebark.storagenode.Interruptibly;

/** Limits the bytes in flight to and from one node. Threads: safe for any number. */
final class InFlightLimit {
  /** The most bytes of shards on their way to and from one node. */
  static final long BYTES_PER_NODE = 32L << 20;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition released = lock.newCondition();
  private final long limitBytes;
  private long bytes;

  InFlightLimit(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  /** Waits until the bytes fit the limit. A request larger than the limit is sent alone. */
  void acquire(int more, Deadline deadline) throws DiskTimeoutException, InterruptedIOException {
    try {
      lock.lockInterruptibly();
      try {
        while (bytes > 0 && bytes + more > limitBytes) {
          if (released.awaitNanos(deadline.left().toNanos()) <= 0) {
            throw new DiskTimeoutException("timeout: too many bytes in flight to the node");
          }
        }
        bytes += more;
      } finally {
        lock.unlock();
      }
    } catch (InterruptedException _) {
      throw Interruptibly.failure("interrupted while waiting to send");
    }
  }

  void release(int less) {
    lock.lock();
    try {
      bytes -= less;
      released.signalAll();
    } finally {
      lock.unlock();
    }
  }
}
