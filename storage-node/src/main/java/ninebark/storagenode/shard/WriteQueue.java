package ninebark.storagenode.shard;

import java.io.InterruptedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskOfflineException;
import ninebark.storagenode.DiskTimeoutException;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.Uninterruptibly;
import ninebark.storagenode.WriteBatch;

/**
 * The requests that wait for a disk's writer, limited by their bytes. Threads: many put, one takes.
 */
final class WriteQueue {
  private static final int MAX_BATCHES = 256;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition notFull = lock.newCondition();
  private final Condition notEmpty = lock.newCondition();
  private final ArrayDeque<WriteRequest> waiting = new ArrayDeque<>();
  private final long limitBytes;
  private long waitingBytes;
  private boolean closed;

  /** The number of requests that have arrived, by the id of their batch. */
  private final LinkedHashMap<Long, Integer> arrived = new LinkedHashMap<>();

  /** The time from which the writer gets the waiting requests. */
  private long dueNanos;

  WriteQueue(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  /**
   * Adds a request; blocks while the queue is full. A request longer than the limit waits for an
   * empty queue.
   */
  void put(WriteRequest request, WriteBatch batch, Deadline deadline)
      throws DiskOfflineException, DiskTimeoutException, InterruptedIOException {
    try {
      lock.lockInterruptibly();
      try {
        while (!closed && waitingBytes > 0 && waitingBytes + request.bytes() > limitBytes) {
          if (notFull.awaitNanos(deadline.left().toNanos()) <= 0) {
            throw new DiskTimeoutException("timeout: the disk's queue is full");
          }
        }
        if (closed) {
          throw new DiskOfflineException("the disk is closed");
        }
        waitingBytes += request.bytes();
        boolean mayWait = !completes(batch) && waitingBytes < limitBytes / 2;
        long due = System.nanoTime() + (mayWait ? batch.delayNanos() : 0);
        if (waiting.isEmpty() || (!mayWait && due - dueNanos < 0)) {
          dueNanos = due;
          notEmpty.signal();
        }
        waiting.add(request);
      } finally {
        lock.unlock();
      }
    } catch (InterruptedException _) {
      throw Interruptibly.failure("interrupted while waiting for the disk's queue");
    }
  }

  /** Adds requests that the writer takes together. Only the first of them waits for room. */
  void putAll(List<WriteRequest> requests, Deadline deadline)
      throws DiskOfflineException, DiskTimeoutException, InterruptedIOException {
    lock.lock();
    try {
      put(requests.getFirst(), WriteBatch.ALONE, deadline);
      for (var request : requests.subList(1, requests.size())) {
        waitingBytes += request.bytes();
        waiting.add(request);
      }
    } finally {
      lock.unlock();
    }
  }

  /** Counts a request of a batch. Returns true if no more are expected. */
  private boolean completes(WriteBatch batch) {
    if (batch.size() <= 1) {
      return true;
    }
    if (arrived.merge(batch.id(), 1, Integer::sum) >= batch.size()) {
      return true;
    }
    if (arrived.size() > MAX_BATCHES) {
      arrived.pollFirstEntry();
    }
    return false;
  }

  /**
   * Waits until a request is due and returns all that wait; empty once the queue is closed and
   * drained.
   */
  List<WriteRequest> take() {
    lock.lock();
    try {
      while (waiting.isEmpty() && !closed) {
        notEmpty.awaitUninterruptibly();
      }
      while (!closed && dueNanos - System.nanoTime() > 0) {
        long _ = Uninterruptibly.await(() -> notEmpty.awaitNanos(dueNanos - System.nanoTime()));
      }
      List<WriteRequest> taken = new ArrayList<>(waiting);
      waiting.clear();
      waitingBytes = 0;
      notFull.signalAll();
      return taken;
    } finally {
      lock.unlock();
    }
  }

  /** Refuses new requests; waiting ones are still returned. */
  void close() {
    lock.lock();
    try {
      closed = true;
      notEmpty.signal();
      notFull.signalAll();
    } finally {
      lock.unlock();
    }
  }
}
