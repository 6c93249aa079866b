package ninebark.lifecycle.pack;

import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.Ledger;
import ninebark.metadata.LifecycleCandidate;
import ninebark.metadata.Query;
import ninebark.metadata.Reencoding;
import ninebark.metadata.Reencoding.Counts;
import ninebark.metadata.StoreTime;
import ninebark.metadata.snapshot.SnapshotNames;
import ninebark.storagenode.background.ParallelWork;

/**
 * Re-encodes the versions in the queue of the {@link Ledger}, oldest first, and then removes their
 * entries. So the work follows the uploads and not the size of the store, and the queue itself is
 * the saved progress. The entry of a version that fails stays: the next run retries it, and its age
 * shows that the data still has the code of uploads.
 *
 * <p>A batch has versions of one partition and one bucket, and may fill only a few packs. So as
 * many batches run at once as there are nodes that write packs.
 *
 * <p>Threads: one.
 */
final class ReencodingQueue {
  /** The most entries of one batch. They are in memory, and its packs are filled from them. */
  private static final int MAX_ENTRIES = 20_000;

  /** Entries with the longest keys must fit into one command. */
  private static final int ENTRIES_PER_COMMAND = 500;

  private static final Comparator<LifecycleCandidate> KEY_ORDER =
      Comparator.comparing(version -> version.key().utf8(), Arrays::compareUnsigned);

  /** Creates the batch that re-encodes some versions of a bucket. */
  interface Batches {
    ReencodingBatch of(Bucket bucket, Reencoding run) throws IOException;
  }

  private final Index index;
  private final Batches batches;
  private final InstantSource clock;
  private final int pageCount;

  /** The last entry that the current run has tried, by partition. */
  private final Map<Long, Ledger.QueuedVersion> cursors = new HashMap<>();

  private Instant runStarted = Instant.MIN;

  ReencodingQueue(Index index, Batches batches, InstantSource clock, int pageCount) {
    this.index = index;
    this.batches = batches;
    this.clock = clock;
    this.pageCount = pageCount;
  }

  /** Returns the time at which the oldest entry was queued; empty if the queue is empty. */
  Optional<Instant> oldest() throws IOException {
    var times = new ArrayList<Instant>();
    for (var partition : index.partitions()) {
      for (var head :
          partition.query(new Query.ListDueVersions(Optional.empty(), Long.MAX_VALUE, 1))) {
        times.add(Instant.ofEpochMilli(head.entry().queuedMillis()));
      }
    }
    return times.stream().min(Comparator.naturalOrder());
  }

  /**
   * Processes one batch of each partition, and returns their counts; empty at the end of the run.
   *
   * @param writerCount the number of processes that write packs
   */
  Optional<Counts> runBatch(Reencoding run, int writerCount) throws IOException {
    if (!run.started().equals(runStarted)) {
      runStarted = run.started();
      cursors.clear();
    }
    var counts = new ConcurrentLinkedQueue<Counts>();
    var tried = new HashMap<Long, Ledger.QueuedVersion>();
    try (var work = new ParallelWork(Math.min(writerCount, ReencodingWorker.MAX_BATCHES_AT_ONCE))) {
      for (var partition : index.partitions()) {
        long number = partition.query(new Query.ReadPartitionBounds()).number();
        var due = next(partition, Optional.ofNullable(cursors.get(number)), run);
        var byBucket =
            due.stream()
                .collect(
                    Collectors.groupingBy(
                        each -> each.entry().bucket(), LinkedHashMap::new, Collectors.toList()));
        for (var some : byBucket.values()) {
          work.start(() -> counts.add(reencode(partition, some, run)));
        }
        if (!due.isEmpty()) {
          tried.put(number, due.getLast().entry());
        }
      }
    }
    cursors.putAll(tried);
    return counts.stream().reduce(Counts::plus);
  }

  /** Returns the entries that are due, and after them those from a clock that was ahead. */
  private List<Ledger.DueVersion> next(
      Index partition, Optional<Ledger.QueuedVersion> cursor, Reencoding run) throws IOException {
    var due = read(partition, cursor, run.createdBefore().toEpochMilli() + 1);
    if (!due.isEmpty()) {
      return due;
    }
    var future = Ledger.QueuedVersion.before(clock.millis() + StoreTime.TOLERANCE_MILLIS);
    var after = cursor.filter(last -> last.queuedMillis() >= future.queuedMillis()).orElse(future);
    return read(partition, Optional.of(after), Long.MAX_VALUE);
  }

  private List<Ledger.DueVersion> read(
      Index partition, Optional<Ledger.QueuedVersion> cursor, long beforeMillis)
      throws IOException {
    var due = new ArrayList<Ledger.DueVersion>();
    long bytes = 0;
    while (true) {
      var after = due.isEmpty() ? cursor : Optional.of(due.getLast().entry());
      var page = partition.query(new Query.ListDueVersions(after, beforeMillis, pageCount));
      for (var each : page) {
        due.add(each);
        bytes += each.version().map(ReencodingQueue::length).orElse(0L);
        if (due.size() >= MAX_ENTRIES || bytes >= ReencodingBatch.MAX_BYTES) {
          return due;
        }
      }
      if (page.size() < pageCount) {
        return due;
      }
    }
  }

  private static long length(LifecycleCandidate version) {
    return version.kind() instanceof LifecycleCandidate.Kind.Stored stored ? stored.length() : 0;
  }

  /** Re-encodes the versions of one bucket, and removes the entries of those that are done. */
  private Counts reencode(Index partition, List<Ledger.DueVersion> due, Reencoding run)
      throws IOException {
    var id = due.getFirst().entry().bucket();
    // A recovery without the index finds snapshots by the owner in their shards.
    var bucket =
        AllBuckets.find(index, id).filter(found -> !found.name().equals(SnapshotNames.BUCKET));
    var done = new ArrayList<>(due.stream().map(Ledger.DueVersion::entry).toList());
    var counts = Counts.ZERO;
    if (bucket.isPresent()) {
      var versions =
          due.stream()
              .flatMap(each -> each.version().stream())
              .distinct()
              .sorted(KEY_ORDER)
              .toList();
      var batch =
          batches.of(
              bucket.get(),
              Reencoding.start(Reencoding.ALL, run.started(), run.encoding())
                  .between(Instant.MIN, Instant.MAX));
      for (var page : versions.stream().gather(Gatherers.windowFixed(pageCount)).toList()) {
        batch.add(page);
      }
      counts = batch.finish();
      done.removeIf(entry -> batch.hasFailed(entry.name()));
    }
    for (var some : done.stream().gather(Gatherers.windowFixed(ENTRIES_PER_COMMAND)).toList()) {
      partition.submit(new Command.RemoveQueuedVersions(some));
    }
    return counts;
  }
}
