package ninebark.metadata.raft;

import java.time.Duration;

/**
 * Limits and sizes of an index replica. They are no configuration keys; tests make them small.
 *
 * @param queueCommands the most commands that wait for a Raft entry; more are refused with SlowDown
 * @param queueBytes the same in bytes
 * @param submitTimeout time for one command or query; afterwards its outcome is unknown
 * @param drainTimeout time that closing waits for running commands and queries
 * @param deviceTimeout a standalone replica is given up if its device does not respond for this
 *     long, and a mirror after half of it. Spinning disks retry failed reads for up to seven
 *     seconds
 * @param snapshotEntries the rows are flushed after so many entries, so that a restart replays few
 * @param snapshotBytes the same after so many bytes of entries
 * @param logTailEntries entries before a snapshot that stay in the log for replicas that lag
 * @param logSegmentBytes size of a file of the Raft log. Ratis keeps the newest two in memory,
 *     where the garbage collector must scan them
 */
public record IndexLimits(
    int queueCommands,
    int queueBytes,
    Duration submitTimeout,
    Duration drainTimeout,
    Duration deviceTimeout,
    long snapshotEntries,
    long snapshotBytes,
    int logTailEntries,
    int logSegmentBytes) {
  /** The most commands of one Raft entry. */
  public static final int MAX_ENTRY_COMMANDS = 1_000;

  private static final int MAX_ENTRY_BYTES = 1 << 20;

  /**
   * A merge has 1 MiB of rows. A CompleteMultipartUpload of 10,000 parts, or a part of 5 GiB in
   * many stripes, has 500 KiB. Ratis keeps a direct buffer of this size for each replica.
   */
  private static final int MAX_COMMAND_BYTES = 2 << 20;

  /** Log files of data partitions are small, because a server keeps two of each in its heap. */
  private static final int DATA_SEGMENT_BYTES = 1 << 20;

  /** Data partitions may use a third of the heap, and of the direct buffers. */
  private static final int MEMORY_DIVISOR = 3;

  /** For a store in one process of 512 MiB. */
  public static final IndexLimits DEFAULT =
      new IndexLimits(
          10_000,
          32 << 20,
          Duration.ofSeconds(30),
          Duration.ofSeconds(10),
          Duration.ofSeconds(10),
          100_000,
          64L << 20,
          100,
          4 << 20);

  /** Returns the most bytes of one Raft entry with several commands. */
  public int maxEntryBytes() {
    return Math.min(MAX_ENTRY_BYTES, logSegmentBytes);
  }

  public int maxCommandBytes() {
    return Math.min(MAX_COMMAND_BYTES, logSegmentBytes);
  }

  /** Returns the size of a log file of a data partition. */
  public int dataSegmentBytes() {
    return Math.min(DATA_SEGMENT_BYTES, logSegmentBytes);
  }

  /** Returns the number of data partitions that fit into a JVM with these limits of its memory. */
  public static long maxDataPartitions(long heapBytes, long directBytes) {
    return Math.min(heapBytes / (2 * DATA_SEGMENT_BYTES), directBytes / MAX_COMMAND_BYTES)
        / MEMORY_DIVISOR;
  }

  /** Returns limits with other snapshot thresholds and log sizes. */
  public IndexLimits withSnapshots(long entries, long bytes, int tailEntries, int segmentBytes) {
    return new IndexLimits(
        queueCommands,
        queueBytes,
        submitTimeout,
        drainTimeout,
        deviceTimeout,
        entries,
        bytes,
        tailEntries,
        segmentBytes);
  }

  public IndexLimits withTimeouts(Duration submit, Duration drain) {
    return new IndexLimits(
        queueCommands,
        queueBytes,
        submit,
        drain,
        deviceTimeout,
        snapshotEntries,
        snapshotBytes,
        logTailEntries,
        logSegmentBytes);
  }

  /** Returns limits with another timeout for one command or query. */
  public IndexLimits withSubmitTimeout(Duration timeout) {
    return withTimeouts(timeout, drainTimeout);
  }

  public IndexLimits withQueue(int commands, int bytes) {
    return new IndexLimits(
        commands,
        bytes,
        submitTimeout,
        drainTimeout,
        deviceTimeout,
        snapshotEntries,
        snapshotBytes,
        logTailEntries,
        logSegmentBytes);
  }
}
