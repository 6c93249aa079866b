package ninebark.storagenode.shard;

import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.file.Closing;
import ninebark.storagenode.file.DiskFile;
import ninebark.storagenode.file.DiskFiles;

/**
 * The containers of a disk, with running totals and the queues of those that have space to free.
 *
 * <p>A drive of 20 TB has 75,000 full containers, and several times as many once they have holes.
 * So no write, status or round of maintenance may visit them all. Each change of a container
 * adjusts the totals and the queues instead. Each container takes {@link
 * DiskStatus#HEAP_BYTES_PER_CONTAINER} of the heap.
 *
 * <p>Threads: the disk's writer, unless stated otherwise.
 */
final class ContainerTable {
  /** Beyond so many waiting erasures, the reclaimer has to search the containers for them. */
  private static final int MAX_ERASED_OFFSETS = 32_768;

  /** Far more than stay open, so a file that is forgotten has been closed long before. */
  private static final int MAX_RECENT_FILES = 1024;

  /** A container with less garbage is never compacted. */
  private static final int MIN_GARBAGE_PERCENT = 5;

  /**
   * Totals over all containers that have a file.
   *
   * @param usedBytes the bytes up to the end of each container's records, without the holes
   * @param dueCount the containers that wait for the {@link Reclaimer}
   * @param mostGarbagePercent that of the first candidate for {@link Compaction}, or 0
   */
  record Totals(
      long usedBytes,
      long liveBytes,
      long reclaimableBytes,
      int containerCount,
      int dueCount,
      int mostGarbagePercent) {}

  /** A container at one moment, and the offsets of its erased shards as far as they are known. */
  record Work(ContainerStats row, List<Long> erasedOffsets) {}

  /** One container that the index knows, or that was just created. */
  private static final class Entry {
    final int number;
    volatile int endOffset = ContainerFormat.HEADER_BYTES;
    int usedBytes = ContainerFormat.HEADER_BYTES;
    int liveBytes;
    int reclaimableBytes;

    /** The share that compaction would free; 0 unless the container is a candidate for it. */
    byte garbagePercent;

    /** False while the container's file is missing or not examined yet. */
    volatile boolean hasFile;

    Entry(int number) {
      this.number = number;
    }

    void set(ContainerStats row, boolean holesTakeSpace) {
      long freed = holesTakeSpace ? 0 : row.holes().punchedBytes();
      long kept = row.holes().refusedBytes() + row.holes().punchedBytes() - freed;
      endOffset = Math.toIntExact(row.endOffset());
      usedBytes = (int) (endOffset - freed);
      liveBytes = (int) row.liveBytes();
      long percent = 100 * kept / usedBytes;
      garbagePercent = (byte) (percent < MIN_GARBAGE_PERCENT || liveBytes == 0 ? 0 : percent);
      long garbage = row.erasedBytes() + (garbagePercent > 0 ? kept : 0);
      // To a rebuilt index, the holes also count as erased until they have been punched again.
      reclaimableBytes = (int) Math.min(garbage, usedBytes - liveBytes);
    }
  }

  private final DiskFiles files;
  private final ShardIndex index;

  /** True on Btrfs, where release 0.4.0 has punched holes and counted them as free. */
  private final boolean holesTakeSpace;

  private final Map<Integer, Entry> entries = new ConcurrentHashMap<>();

  /** The least recently used first. Guarded by itself. */
  private final LinkedHashMap<Integer, DiskFile> recentFiles = new LinkedHashMap<>();

  /** The container whose file the log may be writing to. Guarded by {@link #recentFiles}. */
  private int writtenNumber;

  private final TreeSet<Integer> due = new TreeSet<>();
  private final Map<Integer, List<Long>> erasedOffsets = new HashMap<>();
  private int erasedOffsetCount;

  /** The due containers in which a shard was erased since the disk was opened. */
  private final BitSet withNewErasures = new BitSet();

  /** The container that the reclaimer works on, of which it must learn every further erasure. */
  private int takenNumber;

  /** The candidates for compaction, the one with the most garbage first. */
  private final TreeSet<Entry> candidates =
      new TreeSet<>(
          Comparator.<Entry>comparingInt(entry -> -entry.garbagePercent)
              .thenComparingInt(entry -> entry.number));

  private long usedBytes;
  private long liveBytes;
  private long reclaimableBytes;
  private int fileCount;
  private volatile Totals totals = new Totals(0, 0, 0, 0, 0, 0);

  /** The row of the newest changed container is kept, because every commit changes it. */
  private int newestNumber;

  private ContainerStats newestRow = ContainerStats.EMPTY;

  ContainerTable(DiskFiles files, ShardIndex index) {
    this.files = files;
    this.index = index;
    holesTakeSpace = files.keepsSpaceOfHoles();
  }

  /** Reads the containers of the index. None of them has a file before {@link #attach}. */
  void load() throws IOException {
    index.forEachContainer((row, number) -> update(number, row, List.of()));
  }

  /** Notes that the file of a container exists. It is opened when it is used. */
  void attach(int number) {
    change(number, entry -> entry.hasFile = true);
  }

  /** Notes the open file of a container, which may be new. */
  void attach(int number, DiskFile file) {
    synchronized (recentFiles) {
      writtenNumber = number;
      remember(number, file);
    }
    attach(number);
  }

  /** Closes the file of a container, which is about to be deleted. */
  void detach(int number) throws IOException {
    change(number, entry -> entry.hasFile = false);
    DiskFile file;
    synchronized (recentFiles) {
      file = recentFiles.remove(number);
    }
    if (file != null) {
      file.close();
    }
  }

  /** Removes a container without a file, also from the index. */
  void remove(int number) throws IOException {
    store(number, Optional.empty());
    entries.remove(number);
    leaveQueue(number);
    if (number == newestNumber) {
      newestRow = ContainerStats.EMPTY;
    }
  }

  /** Follows a change of a container's row, which has erased the shards at some offsets. */
  void update(int number, ContainerStats row, List<Long> offsets) {
    if (!offsets.isEmpty() && (erasedOffsetCount < MAX_ERASED_OFFSETS || number == takenNumber)) {
      erasedOffsets.computeIfAbsent(number, _ -> new ArrayList<>()).addAll(offsets);
      erasedOffsetCount += offsets.size();
    }
    if (!offsets.isEmpty()) {
      withNewErasures.set(number);
    }
    if (row.liveBytes() == 0 || row.erasedBytes() > 0) {
      due.add(number);
    }
    set(number, row);
  }

  /** Stores the holes of a container, and counts its tombstones as handled if all are obsolete. */
  void record(int number, ContainerStats.Holes holes, boolean areTombstonesObsolete)
      throws IOException {
    var now = row(number);
    var row = new ContainerStats(now.endOffset(), now.liveBytes(), now.tombstones(), holes);
    row = areTombstonesObsolete ? row.withoutTombstones() : row;
    store(number, Optional.of(row));
    set(number, row);
  }

  private void store(int number, Optional<ContainerStats> row) throws IOException {
    index.apply(new ShardIndex.Change(Map.of(), Map.of(number, row), Optional.empty()));
  }

  private void set(int number, ContainerStats row) {
    if (row.needsMerging()) {
      due.add(number);
    }
    if (number >= newestNumber) {
      newestNumber = number;
      newestRow = row;
    }
    change(number, entry -> entry.set(row, holesTakeSpace));
  }

  private void change(int number, Consumer<Entry> change) {
    var entry = entries.computeIfAbsent(number, Entry::new);
    count(entry, -1);
    candidates.remove(entry);
    change.accept(entry);
    count(entry, 1);
    if (entry.hasFile && entry.garbagePercent > 0) {
      candidates.add(entry);
    }
    publish();
  }

  private void count(Entry entry, int sign) {
    if (entry.hasFile) {
      usedBytes += (long) sign * entry.usedBytes;
      liveBytes += (long) sign * entry.liveBytes;
      reclaimableBytes += (long) sign * entry.reclaimableBytes;
      fileCount += sign;
    }
  }

  private void publish() {
    int percent = candidates.isEmpty() ? 0 : candidates.first().garbagePercent;
    totals = new Totals(usedBytes, liveBytes, reclaimableBytes, fileCount, due.size(), percent);
  }

  /** Any thread. */
  Totals totals() {
    return totals;
  }

  /** Returns a container's row, which may have to be read from the disk. */
  ContainerStats row(int number) throws IOException {
    return number == newestNumber
        ? newestRow
        : index.container(number).orElse(ContainerStats.EMPTY);
  }

  /** Returns true if a container exists, even if its file is missing. Any thread. */
  boolean contains(int number) {
    return entries.containsKey(number);
  }

  /** Any thread. */
  boolean hasFile(int number) {
    var entry = entries.get(number);
    return entry != null && entry.hasFile;
  }

  /** Returns a container's file, empty if it is missing or was deleted. Any thread. */
  Optional<DiskFile> file(int number) throws IOException {
    synchronized (recentFiles) {
      if (!hasFile(number)) {
        return Optional.empty();
      }
      var known = recentFiles.get(number);
      var file = known != null ? known : files.finished(ContainerFormat.fileName(number));
      remember(number, file);
      return Optional.of(file);
    }
  }

  private void remember(int number, DiskFile file) {
    recentFiles.putLast(number, file);
    while (recentFiles.size() > MAX_RECENT_FILES) {
      var oldest = recentFiles.pollFirstEntry();
      if (oldest.getKey() == writtenNumber) {
        recentFiles.putLast(writtenNumber, oldest.getValue());
      }
    }
  }

  /** Returns the end of a container's indexed records. Any thread. */
  long endOffset(int number) {
    var entry = entries.get(number);
    return entry == null ? ContainerFormat.HEADER_BYTES : entry.endOffset;
  }

  long liveBytes(int number) {
    var entry = entries.get(number);
    return entry == null ? 0 : entry.liveBytes;
  }

  /** Returns the containers that have a file, oldest first. Visits all containers. Any thread. */
  List<Integer> withFile() {
    return numbers(true);
  }

  /** Returns the containers whose file is missing, oldest first. Visits all containers. */
  List<Integer> withoutFile() {
    return numbers(false);
  }

  private List<Integer> numbers(boolean haveFile) {
    return entries.values().stream()
        .filter(entry -> entry.hasFile == haveFile)
        .map(entry -> entry.number)
        .sorted()
        .toList();
  }

  /** Queues a container for the reclaimer, unless it has been deleted. */
  void markDue(int number) {
    if (contains(number)) {
      due.add(number);
      publish();
    }
  }

  Optional<Integer> nextDue(int after) {
    return Optional.ofNullable(due.higher(after));
  }

  Optional<Integer> lastWithNewErasures(int before) {
    return Optional.of(withNewErasures.previousSetBit(before - 1)).filter(number -> number > 0);
  }

  /** Takes a container out of the reclaimer's queue, until it changes again. */
  Work take(int number) throws IOException {
    var offsets = erasedOffsets(number);
    takenNumber = number;
    leaveQueue(number);
    return new Work(row(number), offsets);
  }

  private void leaveQueue(int number) {
    erasedOffsetCount -= erasedOffsets(number).size();
    erasedOffsets.remove(number);
    withNewErasures.clear(number);
    due.remove(number);
    publish();
  }

  /** Returns the offsets of the shards that were erased since a container was last taken. */
  List<Long> erasedOffsets(int number) {
    return erasedOffsets.getOrDefault(number, List.of());
  }

  /** Returns the first candidate for compaction. */
  Optional<Integer> emptiest() {
    return candidates.stream().findFirst().map(entry -> entry.number);
  }

  /** Stops counting on the garbage of a container, and compacting it, until its row changes. */
  void defer(int number) {
    if (contains(number)) {
      change(
          number,
          entry -> {
            entry.reclaimableBytes = 0;
            entry.garbagePercent = 0;
          });
    }
  }

  /** Closes all files, also after a failure. Any thread, after the writer has ended. */
  void close() {
    synchronized (recentFiles) {
      recentFiles.values().forEach(file -> Closing.closeOrLog(file, files.description()));
    }
  }
}
