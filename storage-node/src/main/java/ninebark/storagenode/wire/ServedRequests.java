package ninebark.storagenode.wire;

import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import ninebark.storagenode.Deadline;

/**
 * The requests of one connection that are being served. While they or their bytes are too many, the
 * connection is not read.
 *
 * <p>Threads: safe for any number.
 */
final class ServedRequests {
  /**
   * The most requests of one connection that are served at the same time; more wait unread. Clients
   * send fewer, see {@link NodeConnection}.
   */
  static final int MAX_COUNT = 256;

  private final Consumer<Boolean> setReading;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition idle = lock.newCondition();
  private int count;
  private long heldBytes;
  private boolean isReading = true;

  /**
   * @param setReading starts or stops reading the connection
   */
  ServedRequests(Consumer<Boolean> setReading) {
    this.setReading = setReading;
  }

  /**
   * @param bytes memory that the request holds until its end
   */
  void begin(int bytes) {
    change(1, bytes);
  }

  void end(int bytes) {
    change(-1, -bytes);
  }

  private void change(int requests, int bytes) {
    lock.lock();
    try {
      count += requests;
      heldBytes += bytes;
      // The body of a request is read while the request counts already, so a long one must not stop
      // itself.
      boolean hasRoom =
          count <= 1 || (count < MAX_COUNT && heldBytes <= InFlightLimit.BYTES_PER_NODE);
      if (isReading != hasRoom) {
        isReading = hasRoom;
        setReading.accept(hasRoom);
      }
      if (count == 0) {
        idle.signalAll();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Waits until no request touches a disk or memory. */
  void awaitIdle() {
    lock.lock();
    try {
      while (count > 0) {
        idle.awaitUninterruptibly();
      }
    } finally {
      lock.unlock();
    }
  }

  void awaitIdle(Deadline deadline) throws InterruptedException {
    lock.lock();
    try {
      long nanos = deadline.left().toNanos();
      while (count > 0 && nanos > 0) {
        nanos = idle.awaitNanos(nanos);
      }
    } finally {
      lock.unlock();
    }
  }
}
