package ninebark.metadata.snapshot;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.Content;
import ninebark.metadata.Header;
import ninebark.metadata.Index;
import ninebark.metadata.IndexInspector;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Partition;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.Query;
import ninebark.metadata.StoreTime;
import ninebark.metadata.rocks.TableFiles;
import ninebark.metadata.snapshot.Snapshot.StoredFile;
import ninebark.storagenode.DiskFullException;
import ninebark.storagenode.Extent;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Backlog;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.file.Folders;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores snapshots of the index on the disks at intervals. RocksDB's tables are immutable, so a
 * snapshot reads and stores only the tables that the previous one lacks. If the index has not
 * changed, its newest snapshot is still current, and nothing is read or stored.
 *
 * <p>The recovery of a split index undoes the renames since the oldest snapshot of any partition.
 * So an unchanged partition goes on with its snapshots until it has one from well after the last
 * change of all partitions. It learns that time from their manifests.
 *
 * <p>Each replica has tables of its own, so a new leader stores all of them. It skips those that an
 * older snapshot still has from its last time as leader, and those of an attempt that has failed.
 *
 * <p>Threads: one of its own, created by {@link #start}; {@link #take} may also be called directly,
 * by one thread at a time. Invariant: a manifest is stored after all files that it references, and
 * deleted before them.
 */
public final class IndexSnapshots implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(IndexSnapshots.class);

  /** A snapshot is late when this many intervals have passed since it was due. */
  private static final int ALLOWED_INTERVALS = 5;

  /** From a start to its first snapshot. */
  private static final Duration FIRST_DELAY = Duration.ofMinutes(1);

  /** The same in a new store. Without any snapshot, a lost index cannot be recovered. */
  private static final Duration NEW_STORE_DELAY = Duration.ofSeconds(5);

  /** Interval in which the worker looks for requests of further snapshots. */
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  /** No two processes of a cluster should have clocks that differ by more than this. */
  private static final Duration CLOCK_DIFFERENCE = Duration.ofMinutes(10);

  /** The header of a manifest with its true time, which its key may not show. */
  private static final String TAKEN_AT = "x-amz-meta-taken-at";

  /** The header with the time of the partition's first snapshot that had the same data. */
  private static final String CHANGED_AT = "x-amz-meta-changed-at";

  /**
   * Numbers that rise with each applied entry that a recovery would miss.
   *
   * @param ofData counts the changes outside the bucket of the snapshots
   * @param ofSnapshots counts the files that were deleted from that bucket
   */
  public record Changes(long ofData, long ofSnapshots) {}

  /**
   * The last snapshot that this process has stored of a partition.
   *
   * @param keys those of its manifest and its files
   * @param largestBytes the length of the tables in the partition's largest kept snapshot
   */
  private record Stored(
      Changes changes, Instant takenAt, Instant changedAt, Set<String> keys, long largestBytes) {}

  /** The replica whose rows are stored. */
  public interface Source extends IndexInspector {
    /** Returns true if this replica leads; only the leader stores snapshots. */
    boolean isLeader();

    /** Called before a snapshot reads or writes any stripe. */
    default void prepare() throws IOException {}

    /** Copies the rows into a folder that does not exist yet. */
    void copyRows(Path into) throws IOException;

    /** Returns empty if changes are not counted, so that no snapshot stays current. */
    default Optional<Changes> changeCount() throws IOException {
      return Optional.empty();
    }

    /** Returns true if a snapshot whose tables have this length is mostly garbage by now. */
    default boolean hasShrunkFrom(long tableBytes) throws IOException {
      return false;
    }

    /** Returns the range of the replica's partition. */
    default PartitionBounds bounds() {
      return PartitionBounds.ALL;
    }

    /** Returns the replicas of the other partitions in this process. */
    default List<Source> others() {
      return List.of();
    }
  }

  private final Path work;
  private final Source source;
  private final Index index;
  private final SnapshotBucket storage;
  private final SnapshotReader reader;
  private final UUID cluster;
  private final SnapshotConfig config;
  private final InstantSource clock;
  private final Counter taken;
  private final Counter bytesStored;
  private final Counter bytesRead;
  private final BackgroundLoop loop;

  /** The checksums of tables, by partition. */
  private final Map<Long, TableChecksums> checksums = new HashMap<>();

  /** The keys of the files that an unfinished snapshot has stored so far, by partition. */
  private final Map<Long, Set<String>> unfinishedFiles = new HashMap<>();

  private final Map<Long, Stored> lastStored = new HashMap<>();

  /** The time of the last snapshot with changes of any partition, once this round has read it. */
  private Optional<Instant> lastChange = Optional.empty();

  /** The length of the tables in the largest kept snapshot, while a further one is stored. */
  private long largestBytes;

  /** The time at which the next snapshot of the root partition is due, while this replica leads. */
  private volatile Optional<Instant> dueAt = Optional.empty();

  private boolean isNewestKnown;

  /** Time of the next snapshot, by partition. Used by the worker only, as is the next field. */
  private final Map<Long, Long> dueNanos = new HashMap<>();

  /** Time from which on a requested snapshot may begin. */
  private long earliestNanos;

  /** The {@link System#nanoTime} after which a snapshot of each partition should begin. */
  private volatile Optional<Long> requestedNanos = Optional.empty();

  /** When the last attempt began, by partition. Used by the worker only. */
  private final Map<Long, Long> attemptedNanos = new HashMap<>();

  /** When the newest snapshot began, or was found to be still current, by partition. */
  private final Map<Long, Long> takenNanos = new ConcurrentHashMap<>();

  private volatile Optional<Instant> newest = Optional.empty();

  /** True while the worker is idle because the newest snapshot lacks nothing. */
  private volatile boolean isCurrentWhileIdle;

  /**
   * Destination of the snapshots.
   *
   * @param kind returns the scheme and device class for the next snapshot
   * @param contentIds random 63-bit numbers
   */
  public record Storage(
      Stripes stripes, String storageClass, Supplier<StripeKind> kind, LongSupplier contentIds) {}

  /**
   * @param work a folder that nothing else uses, on the file system of the index
   * @param cluster id of the cluster
   */
  public IndexSnapshots(
      Path work,
      Source source,
      Index index,
      Storage storing,
      UUID cluster,
      SnapshotConfig config,
      InstantSource clock,
      MeterRegistry meters) {
    this.work = work;
    this.source = source;
    this.index = index;
    this.storage = new SnapshotBucket(index, storing);
    this.reader = new SnapshotReader(storing.stripes);
    this.cluster = cluster;
    this.config = config;
    this.clock = clock;
    taken =
        Counter.builder("ninebark.index.snapshots.taken")
            .description(
                "Snapshots of the index that were stored on the disks, or were still current")
            .register(meters);
    bytesStored =
        Counter.builder("ninebark.index.snapshots.bytes")
            .description(
                "Bytes stored for snapshots of the index; unchanged files are not stored again")
            .register(meters);
    bytesRead =
        Counter.builder("ninebark.index.snapshots.read.bytes")
            .description("Bytes of the index that snapshots have read to find its changed files")
            .register(meters);
    Gauge.builder("ninebark.index.snapshots.newest.timestamp", this, IndexSnapshots::newestSeconds)
        .description(
            "Time of the newest snapshot of the index that this process knows; NaN if it knows"
                + " none. If the index is lost, small objects that are newer are lost")
        .baseUnit("seconds")
        .register(meters);
    loop = new BackgroundLoop("index snapshots", Cost.PER_CHANGE, pollInterval(), this::run);
    var allowed = config.interval().multipliedBy(ALLOWED_INTERVALS);
    loop.reportBacklog(
        () -> dueAt.map(due -> Backlog.since(due, clock.instant(), allowed)).orElse(Backlog.NONE));
  }

  private Duration pollInterval() {
    return atMostInterval(POLL_INTERVAL);
  }

  private Duration atMostInterval(Duration delay) {
    return delay.compareTo(config.interval()) < 0 ? delay : config.interval();
  }

  public void start() {
    loop.start(index.activity());
  }

  /**
   * Requests, for each partition that this process leads, a snapshot that begins after this {@link
   * System#nanoTime}. Threads: any.
   */
  public void requestAfter(long nanos) {
    requestedNanos = Optional.of(nanos);
    loop.wake();
  }

  /**
   * Returns the numbers of the partitions whose snapshots have all changes from before this {@link
   * System#nanoTime}, or would have them if the disks were not full. Threads: any.
   */
  public Set<Long> takenAfter(long nanos) {
    return takenNanos.keySet().stream()
        .filter(number -> takenNanos.get(number) - nanos > 0)
        .collect(Collectors.toSet());
  }

  /**
   * Returns a time before which the newest snapshots of all partitions contain every change, by the
   * clocks of their leaders; empty if there are no snapshots.
   */
  public static Optional<Instant> storedUntil(Index index, Instant now) throws IOException {
    var bucket = index.query(new Query.FindBucket(SnapshotNames.BUCKET));
    var times = new ArrayList<Instant>();
    for (var manifest :
        bucket.isEmpty() ? List.<String>of() : newestManifests(index, bucket.get())) {
      times.add(takenAt(index, bucket.get(), manifest, now));
    }
    return times.stream().min(Comparator.naturalOrder());
  }

  private static List<String> newestManifests(Index index, Bucket bucket) throws IOException {
    var newest = new ArrayList<String>();
    for (var partition : index.partitions()) {
      // Until a new partition has a snapshot, its predecessor stores none.
      long number = partition.query(new Query.ReadPartitionBounds()).number();
      var manifests = SnapshotBucket.keys(index, bucket, SnapshotNames.manifests(number));
      if (!manifests.isEmpty()) {
        newest.add(manifests.getLast());
      }
    }
    return newest;
  }

  private Instant lastChange(Bucket bucket) throws IOException {
    if (lastChange.isEmpty()) {
      var times = new ArrayList<>(List.of(Instant.EPOCH));
      for (var manifest : newestManifests(index, bucket)) {
        times.add(
            header(index, bucket, manifest, CHANGED_AT)
                .orElse(Instant.ofEpochMilli(SnapshotNames.takenMillis(manifest))));
      }
      lastChange = times.stream().max(Comparator.naturalOrder());
    }
    return lastChange.orElseThrow();
  }

  /**
   * Returns the time of a snapshot, or the epoch if that is unknown. Once a clock was ahead, the
   * keys of all later manifests are in the future too; see {@link #nextManifest}.
   */
  private static Instant takenAt(Index index, Bucket bucket, String manifest, Instant now)
      throws IOException {
    var named = Instant.ofEpochMilli(SnapshotNames.takenMillis(manifest));
    if (!StoreTime.isInFuture(named, now)) {
      return named;
    }
    return header(index, bucket, manifest, TAKEN_AT)
        .filter(time -> !StoreTime.isInFuture(time, now))
        .orElse(Instant.EPOCH);
  }

  private static Optional<Instant> header(Index index, Bucket bucket, String manifest, String name)
      throws IOException {
    return index.query(new Query.HeadObject(bucket.id(), new ObjectKey(manifest))).hit().stream()
        .flatMap(object -> object.headers().stream())
        .filter(header -> header.name().equals(name))
        .map(header -> Instant.parse(header.value()))
        .findFirst();
  }

  private double newestSeconds() {
    return newest
        .map(takenAt -> (double) (isCurrentWhileIdle ? clock.instant() : takenAt).getEpochSecond())
        .orElse(Double.NaN);
  }

  private Duration run() throws IOException {
    long now = System.nanoTime();
    isCurrentWhileIdle = false;
    lastChange = Optional.empty();
    if (!isNewestKnown) {
      isNewestKnown = true;
      dueNanos.put(0L, now + atMostInterval(FIRST_DELAY).toNanos());
      earliestNanos = now;
      findNewest();
      if (newest.isEmpty()) {
        dueNanos.put(0L, now + atMostInterval(NEW_STORE_DELAY).toNanos());
      }
    }
    // A partition stores no snapshot before the one that was split from it.
    for (var other : source.others()) {
      takeIfDue(other, now);
    }
    takeIfDue(source, now);
    return pollInterval();
  }

  /**
   * Garbage is kept until the newest snapshot no longer references it. So neither a new leader nor
   * a new partition waits for an interval of its own, and a failure is retried soon.
   */
  private void takeIfDue(Source partition, long now) throws IOException {
    long number = numberOf(partition);
    boolean isRequested =
        requestedNanos
            .filter(nanos -> attemptedNanos.getOrDefault(number, nanos) - nanos <= 0)
            .isPresent();
    long leftNanos =
        Math.min(
            dueNanos.getOrDefault(number, now) - now,
            isRequested ? earliestNanos - now : Long.MAX_VALUE);
    if (leftNanos > 0) {
      // The changes of other partitions may not show in this process.
      if (!isSplit(partition)
          && !isRequested
          && index.activity().isIdle()
          && isCurrent(partition)) {
        isCurrentWhileIdle = true;
      } else {
        loop.dueIn(Duration.ofNanos(leftNanos));
      }
    } else if (partition.isLeader()) {
      takeAndPlan(partition);
      loop.wake();
    } else if (number == 0) {
      dueAt = Optional.empty();
    }
  }

  /** Stores a snapshot, and sets the time of the next one. */
  private void takeAndPlan(Source partition) throws IOException {
    long number = numberOf(partition);
    var pause = number == 0 && newest.isEmpty() ? atMostInterval(FIRST_DELAY) : config.interval();
    long began = System.nanoTime();
    attemptedNanos.put(number, began);
    try {
      if (number != 0) {
        takeIfChanged(partition);
      } else {
        dueAt = dueAt.or(() -> Optional.of(clock.instant()));
        takeIfChanged();
        dueAt = Optional.empty();
      }
      dueNanos.put(number, began + pause.toNanos());
      // A leader that was deposed may have copied old rows.
      if (partition.isLeader()) {
        takenNanos.put(number, began);
      }
    } catch (IOException | RuntimeException failure) {
      if (failure instanceof DiskFullException) {
        // Otherwise deleted data would wait for a snapshot, and the snapshot for the space that the
        // deleted data occupies.
        takenNanos.put(number, began);
      }
      // The pause counts from the end of the attempt, which may take long.
      dueNanos.put(number, System.nanoTime() + atMostInterval(FIRST_DELAY).toNanos());
      throw failure;
    } finally {
      // Requested snapshots take half of the time at most.
      long end = System.nanoTime();
      earliestNanos = end + end - began;
    }
  }

  private static boolean isSplit(Source partition) {
    return !partition.bounds().equals(PartitionBounds.ALL);
  }

  private static long numberOf(Source partition) {
    return partition.bounds().number();
  }

  private void findNewest() throws IOException {
    var bucket = index.query(new Query.FindBucket(SnapshotNames.BUCKET));
    if (bucket.isPresent()) {
      newest = newest(manifests(bucket.get(), 0)).map(Snapshot::takenAt);
    }
  }

  /**
   * Stores a snapshot of the root partition, unless the newest snapshot is still current. After the
   * index has shrunk, further snapshots displace the large ones, even if nothing changes.
   */
  public void takeIfChanged() throws IOException {
    var now = clock.instant();
    // A linearizable query waits until the replica has applied all that is committed.
    var _ = index.query(new Query.ReadClock());
    lastChange = Optional.empty();
    takeIfChanged(source);
    newest = Optional.of(now);
  }

  private void takeIfChanged(Source partition) throws IOException {
    if (isCurrent(partition)) {
      taken.increment();
    } else {
      var _ = take(partition);
    }
  }

  private boolean isCurrent(Source partition) throws IOException {
    long number = numberOf(partition);
    var last = lastStored.get(number);
    if (last == null
        || !partition.changeCount().equals(Optional.of(last.changes))
        || partition.hasShrunkFrom(last.largestBytes)) {
      return false;
    }
    if (!isSplit(partition)) {
      return true;
    }
    // Only the partition with the bucket counts the deletion of a lost file.
    var bucket = storage.bucket();
    var present = new HashSet<>(manifests(bucket, number));
    present.addAll(storage.keys(bucket, SnapshotNames.files(number)));
    return present.containsAll(last.keys)
        && last.takenAt.minus(Snapshot.CLOCK_MARGIN).isAfter(lastChange(bucket));
  }

  /** Stores a snapshot of the root partition. The oldest snapshots make room for it. */
  public Snapshot take() throws IOException {
    var snapshot = take(source);
    newest = Optional.of(snapshot.takenAt());
    return snapshot;
  }

  private Snapshot take(Source from) throws IOException {
    Folders.delete(work);
    long partition = numberOf(from);
    var last = Optional.ofNullable(lastStored.remove(partition));
    largestBytes = 0;
    try {
      from.prepare();
      var bucket = storage.bucket();
      var manifests = manifests(bucket, partition);
      var previous = newest(manifests);
      // The new snapshot may stay the newest for long after the old ones are erased, so it should
      // have their stripes as garbage. They are deleted first if a readable snapshot remains.
      boolean deletesFirst = previous.isPresent() && config.keepCount() > 1;
      if (deletesFirst) {
        deleteOldest(bucket, partition, config.keepCount() - 1);
      }
      var takenAt = clock.instant();
      var countBefore = from.changeCount();
      from.copyRows(work);
      requireNext(bucket, from.bounds());
      var copy =
          new Copy(
              bucket,
              from,
              previous.map(Snapshot::files).orElse(List.of()),
              previous.isPresent() || manifests.isEmpty());
      unfinishedFiles.put(partition, copy.keys);
      var files = copy.storeFiles();
      var snapshot = new Snapshot(cluster, takenAt, files, Map.of());
      var manifest = nextManifest(bucket, partition, takenAt);
      var changedAt =
          last.filter(
                  one -> countBefore.map(Changes::ofData).equals(Optional.of(one.changes.ofData)))
              .map(Stored::changedAt)
              .orElse(takenAt);
      var _ =
          storage.store(
              bucket,
              manifest,
              SnapshotFormat.encode(snapshot),
              new Header(TAKEN_AT, takenAt.toString()),
              new Header(CHANGED_AT, changedAt.toString()));
      lastChange = lastChange.filter(changedAt::isBefore);
      taken.increment();
      unfinishedFiles.remove(partition);
      if (!deletesFirst) {
        deleteOldest(bucket, partition, config.keepCount());
      }
      if (partition == 0) {
        deleteMerged(bucket);
      }
      copy.keys.add(manifest.value());
      long largest = Math.max(largestBytes, snapshot.tableBytes());
      countBefore.ifPresent(changes ->
          lastStored.put(partition, new Stored(changes, takenAt, changedAt, copy.keys, largest)));
      return snapshot;
    } catch (DiskFullException full) {
      unfinishedFiles.remove(partition);
      throw full;
    } finally {
      Folders.delete(work);
    }
  }

  /**
   * Requires a snapshot of the next partition. Otherwise those from before the split, which have
   * its keys, would be replaced by others that lack them.
   */
  private void requireNext(Bucket bucket, PartitionBounds bounds) throws IOException {
    var next = bounds.next().map(Partition::number);
    if (next.isPresent() && manifests(bucket, next.get()).isEmpty()) {
      throw new IOException("waiting for the first snapshot of partition " + next.get());
    }
  }

  /**
   * Returns a key that sorts after all earlier manifests, also if a clock was ahead when one of
   * them was stored. Otherwise each new snapshot would count as the oldest, and be deleted.
   */
  private ObjectKey nextManifest(Bucket bucket, long partition, Instant takenAt)
      throws IOException {
    var earlier = manifests(bucket, partition);
    long least = earlier.isEmpty() ? 0 : SnapshotNames.takenMillis(earlier.getLast()) + 1;
    return new ObjectKey(
        SnapshotNames.manifest(partition, Math.max(takenAt.toEpochMilli(), least)));
  }

  /** Returns a time not after that of a kept snapshot, whose key may be ahead of the clock. */
  private long takenMillis(String manifest) {
    long named = SnapshotNames.takenMillis(manifest);
    long now = clock.millis();
    return named <= now ? named : now - config.interval().toMillis() * config.keepCount();
  }

  /** Returns the keys of the manifests, oldest first. */
  private List<String> manifests(Bucket bucket, long partition) throws IOException {
    return storage.keys(bucket, SnapshotNames.manifests(partition));
  }

  private Optional<Snapshot> newest(List<String> manifests) throws IOException {
    if (manifests.isEmpty()) {
      return Optional.empty();
    }
    var bucket = index.query(new Query.FindBucket(SnapshotNames.BUCKET));
    return bucket.isEmpty() ? Optional.empty() : read(bucket.get().id(), manifests.getLast());
  }

  /** Reads a snapshot's manifest. If it cannot be read, all files are stored again. */
  private Optional<Snapshot> read(BucketId bucket, String manifest) throws IOException {
    var extents = extents(bucket, new ObjectKey(manifest));
    if (extents.isPresent()) {
      try {
        return Optional.of(reader.manifest(extents.get(), manifest));
      } catch (IOException unreadable) {
        LOG.error("cannot read the index snapshot {}", manifest, unreadable);
      }
    }
    return Optional.empty();
  }

  private Optional<List<Extent>> extents(BucketId bucket, ObjectKey key) throws IOException {
    return index
        .query(new Query.ReadObject(bucket, key))
        .hit()
        .flatMap(object ->
            object.content() instanceof Content.Striped(var extents)
                ? Optional.of(extents)
                : Optional.empty());
  }

  private static List<Path> files(Path folder) throws IOException {
    return Folders.list(folder).stream().filter(Files::isRegularFile).sorted().toList();
  }

  /** The files of one copy of the rows, which is in the working folder. */
  private final class Copy {
    private final Bucket bucket;
    private final Source from;
    private final Map<String, StoredFile> before = new HashMap<>();
    private final TableChecksums tables;
    private final boolean reusesFiles;
    private final Set<String> keys = new HashSet<>();
    private boolean isInspected;

    /**
     * @param previous the files of the newest snapshot
     * @param reusesFiles false if the newest snapshot cannot be read, so that its files are suspect
     *     too
     */
    Copy(Bucket bucket, Source from, List<StoredFile> previous, boolean reusesFiles) {
      this.reusesFiles = reusesFiles;
      this.bucket = bucket;
      this.from = from;
      previous.forEach(file -> before.put(file.name(), file));
      tables =
          checksums.computeIfAbsent(
              numberOf(from),
              _ -> new TableChecksums(bytes -> bytesRead.increment((double) bytes), previous));
    }

    List<StoredFile> storeFiles() throws IOException {
      boolean hasFingerprints =
          index.query(new Query.ReadFeatureLevel()) >= StoredFile.FINGERPRINT_LEVEL;
      var files = new ArrayList<StoredFile>();
      for (var path : files(work)) {
        files.add(storeFile(path, hasFingerprints ? TableChecksums.fingerprint(path) : ""));
      }
      tables.endCopy();
      return files;
    }

    private StoredFile storeFile(Path path, String fingerprint) throws IOException {
      var name = path.getFileName().toString();
      long bytes = Files.size(path);
      long crc64 = tables.of(path);
      var key = new ObjectKey(SnapshotNames.file(numberOf(from), name, crc64));
      if (bytes > 0) {
        keys.add(key.value());
      }
      if (reusesFiles) {
        // Rebalancing may have moved the stripes since the last snapshot. The old ones are garbage.
        // A file that has lost a stripe was deleted; see LostSnapshotFiles.
        var current = extents(bucket.id(), key);
        if (bytes == 0
            ? before.containsKey(name) && before.get(name).matches(name, bytes, crc64)
            : current.filter(stored -> Extent.length(stored) == bytes).isPresent()) {
          return new StoredFile(name, bytes, crc64, current.orElse(List.of()), fingerprint);
        }
      }
      if (before.containsKey(name) && TableFiles.isTable(name) && !isInspected) {
        // The table belongs to another replica, or it is damaged. Damaged tables must not replace
        // good snapshots.
        var damage = from.inspect().damage();
        if (!damage.isEmpty()) {
          throw new IOException(
              "the index is damaged, no snapshot was stored: " + damage.getFirst());
        }
        isInspected = true;
      }
      List<Extent> extents;
      try (var in = FileChannel.open(path, StandardOpenOption.READ)) {
        extents = storage.store(bucket, key, bytes, crc64, buffer -> in.read(buffer));
      } catch (IOException failure) {
        tables.forget(name);
        throw failure;
      }

      bytesStored.increment((double) bytes);
      return new StoredFile(name, bytes, crc64, extents, fingerprint);
    }
  }

  /**
   * Deletes the oldest manifests beyond a number, then the copies of identities that the other
   * snapshots contain, and the files that no manifest references.
   */
  private void deleteOldest(Bucket bucket, long partition, int keepCount) throws IOException {
    var manifests = manifests(bucket, partition);
    var kept = manifests.subList(Math.max(0, manifests.size() - keepCount), manifests.size());
    for (var manifest : manifests) {
      if (!kept.contains(manifest)) {
        storage.delete(bucket, manifest);
      }
    }
    if (!kept.isEmpty() && partition == 0) {
      long oldest = takenMillis(kept.getFirst()) - CLOCK_DIFFERENCE.toMillis();
      for (var copy : storage.keys(bucket, SnapshotNames.IDENTITIES_PREFIX)) {
        if (SnapshotNames.storedMillis(copy) < oldest) {
          storage.delete(bucket, copy);
        }
      }
    }
    var referenced = new HashSet<>(unfinishedFiles.getOrDefault(partition, Set.of()));
    for (var manifest : kept) {
      var snapshot = read(bucket.id(), manifest);
      if (snapshot.isEmpty()) {
        // Its files are unknown, so no file is deleted until this manifest is deleted.
        return;
      }
      largestBytes = Math.max(largestBytes, snapshot.get().tableBytes());
      for (var file : snapshot.get().files()) {
        referenced.add(SnapshotNames.file(partition, file.name(), file.crc64()));
      }
    }
    for (var file : storage.keys(bucket, SnapshotNames.files(partition))) {
      if (!referenced.contains(file)) {
        storage.delete(bucket, file);
      }
    }
  }

  /**
   * Deletes the snapshots of merged partitions. Older ones of another partition may refer to them.
   */
  private void deleteMerged(Bucket bucket) throws IOException {
    var merged = new HashSet<>(storage.partitions(bucket));
    if (merged.isEmpty()) {
      return;
    }
    long oldest = Long.MAX_VALUE;
    for (var partition : index.partitions()) {
      long number = partition.query(new Query.ReadPartitionBounds()).number();
      merged.remove(number);
      var manifests = manifests(bucket, number);
      oldest = Math.min(oldest, manifests.isEmpty() ? 0 : takenMillis(manifests.getFirst()));
    }
    // Their last ones may be as old as the interval when they are merged.
    long needed = oldest - CLOCK_DIFFERENCE.plus(config.interval()).toMillis();
    for (long partition : merged) {
      var manifests = manifests(bucket, partition);
      if (manifests.isEmpty() || SnapshotNames.takenMillis(manifests.getLast()) < needed) {
        for (var manifest : manifests) {
          storage.delete(bucket, manifest);
        }
        for (var file : storage.keys(bucket, SnapshotNames.files(partition))) {
          storage.delete(bucket, file);
        }
      }
    }
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  /** Interrupts a running snapshot; the garbage collection erases its stripes. */
  @Override
  public void close() {
    loop.close();
  }
}
