package ninebark.storagenode.shard;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskFullException;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskOfflineException;
import ninebark.storagenode.DiskSuspectException;
import ninebark.storagenode.DiskTimeoutException;
import ninebark.storagenode.ShardAppend;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.trace.StepKind;
import ninebark.storagenode.trace.Trace;

/** A request to a disk's writer. */
sealed interface WriteRequest {
  Completion completion();

  /** Returns the bytes that count against the queue's limit. */
  long bytes();

  record Append(ContainerRecord.Shard record, MemorySegment body, Completion completion)
      implements WriteRequest {
    @Override
    public long bytes() {
      return body.byteSize();
    }
  }

  record Erase(List<ShardKey> keys, Completion completion) implements WriteRequest {
    @Override
    public long bytes() {
      return 0;
    }
  }

  /** Moves a shard out of a container that is being compacted. */
  record Copy(
      ContainerRecord.Shard record, LogPosition from, MemorySegment body, Completion completion)
      implements WriteRequest {
    @Override
    public long bytes() {
      return body.byteSize();
    }
  }

  /** Runs work that must not run beside a commit. */
  record Task(Action action, Completion completion) implements WriteRequest {
    @Override
    public long bytes() {
      return 0;
    }
  }

  interface Action {
    void run() throws IOException;
  }

  /** The result of a request. Threads: any may wait, one completes it. */
  final class Completion implements ShardAppend {
    private final DiskId disk;
    private final Trace trace = Trace.current();
    private final long queuedNanos = System.nanoTime();

    /** Used by the writer only, as is the next field. */
    private long begunNanos = queuedNanos;

    private long writtenNanos = queuedNanos;
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private final CompletableFuture<Void> durable = new CompletableFuture<>();

    Completion(DiskId disk) {
      this.disk = disk;
    }

    /** Notes that the writer begins to write the request. */
    void begin(long nanos) {
      begunNanos = nanos;
    }

    /** Notes that the request is written, but not yet fsynced. */
    void release(long nanos) {
      writtenNanos = nanos;
      released.complete(null);
    }

    void succeed() {
      if (trace.isRecording()) {
        trace.add(StepKind.DISK_QUEUE, disk, queuedNanos, begunNanos);
        trace.add(StepKind.SHARD_WRITE, disk, begunNanos, writtenNanos);
        trace.add(StepKind.SHARD_SYNC, disk, writtenNanos);
      }
      released.complete(null);
      durable.complete(null);
    }

    void fail(IOException failure) {
      released.complete(null);
      durable.completeExceptionally(failure);
    }

    @Override
    public void awaitReleased() throws InterruptedException {
      try {
        released.get();
      } catch (ExecutionException impossible) {
        throw new AssertionError(impossible);
      }
    }

    @Override
    public void awaitDurable(Deadline deadline) throws IOException, InterruptedException {
      try {
        durable.get(deadline.left().toNanos(), TimeUnit.NANOSECONDS);
      } catch (TimeoutException _) {
        throw new DiskTimeoutException("timeout: the disk did not fsync in time");
      } catch (ExecutionException failure) {
        throw forThisThread(failure.getCause());
      }
    }

    /** Waits like {@link #awaitReleased}, even if interrupted. */
    void joinReleased() {
      released.join();
    }

    void await() throws IOException, InterruptedException {
      try {
        durable.get();
      } catch (ExecutionException failure) {
        throw forThisThread(failure.getCause());
      }
    }

    /**
     * A new exception, so that the stack trace shows the waiting caller and the cause shows the
     * failure.
     */
    private static IOException forThisThread(Throwable cause) {
      return switch (cause) {
        case DiskFullException full -> new DiskFullException(full.getMessage(), full);
        case DiskSuspectException suspect ->
            new DiskSuspectException(suspect.getMessage(), suspect);
        case DiskOfflineException offline -> offline;
        default -> new IOException(Failures.describe(cause), cause);
      };
    }
  }
}
