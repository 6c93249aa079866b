package ninebark.metadata.mirror;

import com.google.re2j.Pattern;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.metadata.DamagedIndexException;
import ninebark.metadata.rocks.RocksRowStore;
import ninebark.metadata.rocks.TableFiles;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.Uninterruptibly;
import ninebark.storagenode.file.BadSectorException;
import ninebark.storagenode.file.BadSectors;
import ninebark.storagenode.file.Damage;
import ninebark.storagenode.file.DriveUse;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.PinnedFolder;
import ninebark.storagenode.shard.RocksMemory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A mirror of the index on one disk.
 *
 * <pre>
 * base-INDEX/   RocksDB's files, which contain at least all entries up to the index; with the
 *               suffix .new it is incomplete, with .old outdated
 * log-NUMBER    the entries after it: see {@link MirrorLog}
 * set           see {@link MirrorSet}
 * scrubbed/     hard links to the files of a base, while the scrub reads them
 * </pre>
 *
 * <p>Threads: one of its own writes the log, another copies the base, and a third verifies both.
 * Any thread adds entries, in their order.
 */
final class Mirror implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Mirror.class);

  /** Size of the log at which a new base replaces it. */
  static final long MAX_LOG_BYTES = 256L << 20;

  /** Entries that wait for a slow device; more than the largest one. */
  private static final long MAX_QUEUED_BYTES = 16L << 20;

  private static final Duration SHARED_FSYNC_INTERVAL = Duration.ofSeconds(1);
  private static final Duration APPLY_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration RETRY_INTERVAL = Duration.ofMinutes(1);
  private static final long WAIT_MILLIS = 100;
  private static final int COPY_BYTES = 1 << 20;
  private static final String BASE = "base-";
  private static final String SCRUBBED = "scrubbed";
  private static final String INCOMPLETE = ".new";
  private static final String OUTDATED = ".old";
  private static final Pattern COMPLETE = Pattern.compile(BASE + "\\d{19}");

  private final DiskId disk;
  private final Path diskFolder;

  /** Pinned by the writer, before any other thread uses it. */
  private volatile Path folder;

  private volatile Optional<PinnedFolder> pin = Optional.empty();

  private final boolean sharesDevice;

  /** See {@link MirrorLog}. */
  private final Duration fsyncInterval;

  private final ArrayDeque<MirrorLog.Entry> queue = new ArrayDeque<>();
  private long queuedBytes;
  private final Thread writer;
  private volatile Optional<Thread> copier = Optional.empty();
  private volatile Optional<Thread> verifier = Optional.empty();

  /** Held while a base and its log are replaced, and while the scrub needs them to stay. */
  private final Object replacing = new Object();

  /** Held while the log is written or replaced. */
  private final Object writing = new Object();

  /** Present while the writer has the mirror open. */
  private Optional<MirrorLog> log = Optional.empty();

  private volatile long logBytes;

  /** The greatest length of the replica's tables that the base and the log cover. */
  private final AtomicLong coveredBytes = new AtomicLong();

  /** Time until the last entries must be fsynced, if they are not. Threads: the writer. */
  private Optional<Duration> untilFsync = Optional.empty();

  /** Index of the last entry that was written, and fsynced unless there is an fsync interval. */
  private volatile long written;

  private volatile Optional<IOException> failure = Optional.empty();
  private volatile boolean isOpen;
  private volatile boolean hasBase;
  private volatile long baseIndex;
  private volatile long nextCopyNanos = System.nanoTime();
  private volatile boolean closed;

  /**
   * Starts to open a mirror, or to create one without a base. No caller waits for the device.
   *
   * @param sharesDevice true if the disk is on the replica's own device. Then an fsync of each
   *     entry would only slow down the replica, because both are lost together
   * @param last index of the last entry that it has or that its first base will contain
   * @param isNew true if the folder may be missing or contain an outdated mirror
   */
  Mirror(DiskId disk, Path folder, boolean sharesDevice, long last, boolean isNew) {
    this.disk = disk;
    this.folder = folder;
    diskFolder = folder.getParent();
    this.sharesDevice = sharesDevice;
    fsyncInterval = sharesDevice ? SHARED_FSYNC_INTERVAL : Duration.ZERO;
    written = last;
    writer = Thread.ofPlatform().daemon().name("index-mirror-" + disk).start(() -> run(isNew));
  }

  DiskId disk() {
    return disk;
  }

  boolean sharesDevice() {
    return sharesDevice;
  }

  /** Creates the folder of a mirror. The caller holds a {@link DriveUse} of its disk. */
  static void createFolder(Path folder) throws IOException {
    try {
      Files.createDirectory(folder);
    } catch (FileAlreadyExistsException _) {
      // The set and the mirror share the folder.
    }
  }

  private PinnedFolder pin(boolean isNew) throws IOException {
    if (isNew) {
      createFolder(PinnedFolder.locate(folder));
    }
    var own = PinnedFolder.pinPrivately(folder);
    folder = own.path();
    pin = Optional.of(own);
    return own;
  }

  /** Keeps the folder's path valid for another thread, even if the writer ends. */
  private PinnedFolder holdPin() throws IOException {
    return pin.orElseThrow().hold();
  }

  private void open(boolean isNew) throws IOException {
    if (isNew) {
      discard(folder);
    }
    Folders.delete(folder.resolve(SCRUBBED));
    long bytes = 0;
    for (var file : MirrorLog.files(folder)) {
      bytes += Files.size(file);
    }
    logBytes = bytes;
    synchronized (writing) {
      log = Optional.of(MirrorLog.create(folder, fsyncInterval));
    }
    var base = base(folder);
    if (base.isPresent()) {
      useBase(base.get());
    }
    isOpen = true;
  }

  private void run(boolean isNew) {
    try (var _ = DriveUse.begin(diskFolder);
        var _ = pin(isNew);
        Closeable _ = this::closeLog) {
      open(isNew);
      for (var next = take(); next.isPresent(); next = take()) {
        write(next.get());
        signal();
      }
    } catch (IOException failed) {
      fail(failed);
    }
  }

  private void write(List<MirrorLog.Entry> entries) throws IOException {
    synchronized (writing) {
      var current = log.orElseThrow();
      if (entries.isEmpty()) {
        current.fsyncIfDue();
      } else {
        logBytes += current.append(entries);
        written = entries.getLast().index();
      }
      untilFsync = current.untilFsync();
    }
  }

  /** Returns the next entries, none if the last ones must be fsynced; empty when the log ends. */
  private synchronized Optional<List<MirrorLog.Entry>> take() {
    long start = System.nanoTime();
    while (queue.isEmpty() && !closed && failure.isEmpty()) {
      try {
        if (untilFsync.isEmpty()) {
          wait();
        } else {
          var left = untilFsync.get().minusNanos(System.nanoTime() - start);
          if (!left.isPositive()) {
            return Optional.of(List.of());
          }
          wait(left.toMillis() + 1);
        }
      } catch (InterruptedException neverHappens) {
        Thread.currentThread().interrupt();
        return Optional.empty();
      }
    }
    var next = List.copyOf(queue);
    queue.clear();
    queuedBytes = 0;
    return next.isEmpty() ? Optional.empty() : Optional.of(next);
  }

  private synchronized void signal() {
    notifyAll();
  }

  private void fail(IOException reason) {
    failure = Optional.of(reason);
    signal();
  }

  private void closeLog() {
    synchronized (writing) {
      if (log.isPresent()) {
        try {
          log.get().close();
        } catch (IOException lost) {
          LOG.debug("{}: cannot be closed", folder, lost);
        }
        log = Optional.empty();
      }
    }
  }

  /** Queues an entry for the log. A mirror that is too slow fails. */
  synchronized void add(MirrorLog.Entry entry) {
    queue.add(entry);
    queuedBytes += entry.content().remaining();
    if (queuedBytes > MAX_QUEUED_BYTES && failure.isEmpty()) {
      failure = Optional.of(new IOException("its device is slower than the writes to the index"));
    }
    if (failure.isPresent()) {
      queue.clear();
    }
    notifyAll();
  }

  /** Waits until an entry is written, and fails if the mirror is unusable. */
  void await(long index, Duration timeout) throws IOException {
    var unusable = tryAwait(index, timeout);
    if (unusable.isPresent()) {
      throw unusable.get();
    }
  }

  /**
   * Waits until an entry is written. Time in which the process itself was paused does not count.
   *
   * @return the reason why the mirror is unusable; empty if it has the entry
   */
  Optional<IOException> tryAwait(long index, Duration timeout) throws InterruptedIOException {
    if (written >= index) {
      return Optional.empty();
    }
    synchronized (this) {
      for (long waited = 0; written < index; ) {
        if (failure.isPresent() || closed) {
          return Optional.of(new IOException("it cannot be written", failure.orElse(null)));
        }
        if (waited >= timeout.toMillis()) {
          return Optional.of(
              new IOException("its device has not responded for " + timeout.toSeconds() + " s"));
        }
        long start = System.nanoTime();
        try {
          wait(WAIT_MILLIS);
        } catch (InterruptedException stopping) {
          throw Interruptibly.failure("interrupted while an index mirror was written");
        }
        waited += Math.min(WAIT_MILLIS, (System.nanoTime() - start) / 1_000_000);
      }
    }
    return Optional.empty();
  }

  Optional<IOException> failure() {
    return failure;
  }

  /** Returns true if the mirror alone can restore the index. */
  boolean isComplete() {
    return hasBase;
  }

  private void useBase(Path base) throws IOException {
    long sum = 0;
    for (var file : Folders.list(base)) {
      sum += TableFiles.isTable(file.getFileName().toString()) ? Files.size(file) : 0;
    }
    coveredBytes.set(sum);
    baseIndex = baseIndex(base);
    hasBase = true;
  }

  /** Copies the rows in the background if the mirror has no base, a long log, or mostly garbage. */
  void copyBaseIfDue(MirroredRows rows, Path checkpoint) throws IOException {
    long bytes = rows.tableBytes().orElseGet(coveredBytes::get);
    long covered = coveredBytes.accumulateAndGet(bytes, Math::max);
    // A base is named by its last entry, so a new base needs a newer entry.
    boolean hasShrunk = TableFiles.isMostlyGarbage(covered, bytes) && written > baseIndex;
    if (isOpen
        && (!hasBase || logBytes > MAX_LOG_BYTES || hasShrunk)
        && System.nanoTime() - nextCopyNanos >= 0
        && copier.filter(Thread::isAlive).isEmpty()) {
      copier =
          Optional.of(
              Thread.ofPlatform()
                  .daemon()
                  .name("index-mirror-base-" + disk)
                  .start(() -> tryCopyBase(rows, checkpoint)));
    }
  }

  private void tryCopyBase(MirroredRows rows, Path checkpoint) {
    try (var _ = DriveUse.begin(diskFolder);
        var _ = holdPin()) {
      copyBase(rows, checkpoint);
    } catch (IOException failed) {
      // The fault may be in the replica's own files. A fault of the mirror's device also makes
      // writes to the log fail.
      if (!Thread.currentThread().isInterrupted()) {
        LOG.warn("{}: cannot renew the base of the index mirror", folder, failed);
      }
      nextCopyNanos = System.nanoTime() + RETRY_INTERVAL.toNanos();
    }
  }

  private void copyBase(MirroredRows rows, Path checkpoint) throws IOException {
    long last;
    long oldBytes;
    List<Path> oldLog;
    synchronized (writing) {
      last = written;
      oldLog = MirrorLog.files(folder);
      // No thread would close a file that is created after the writer has ended.
      var previous = log.orElseThrow(() -> new IOException("the index mirror was closed"));
      log = Optional.of(MirrorLog.create(folder, fsyncInterval));
      previous.close();
      oldBytes = logBytes;
    }
    rows.awaitApplied(last, System.nanoTime() + APPLY_TIMEOUT.toNanos());
    var base = folder.resolve(BASE + String.format(Locale.ROOT, "%019d", last));
    var incomplete = folder.resolve(base.getFileName() + INCOMPLETE);
    Folders.delete(incomplete);
    Folders.delete(checkpoint);
    var before = bases(folder).reversed().stream().findFirst();
    try {
      rows.copy(checkpoint);
      copy(checkpoint, Files.createDirectory(incomplete), before);
    } finally {
      Folders.delete(checkpoint);
    }
    synchronized (replacing) {
      // The replica's device may have responded only after another replica began to use this
      // folder.
      requireOpen();
      Files.move(incomplete, base, StandardCopyOption.ATOMIC_MOVE);
      Folders.fsync(folder);
      useBase(base);
      for (var other : bases(folder)) {
        if (!other.equals(base)) {
          Folders.delete(other);
        }
      }
      for (var file : oldLog) {
        Files.delete(file);
      }
    }
    synchronized (writing) {
      logBytes -= oldBytes;
    }
  }

  /**
   * Reads the base and the log, and makes the mirror fail if they could not restore the index. It
   * stops waiting when the mirror is given up, because its device may never respond.
   */
  void scrub(RocksMemory memory) throws InterruptedIOException {
    if (!isOpen || verifier.filter(Thread::isAlive).isPresent()) {
      return;
    }
    var thread =
        Thread.ofPlatform().daemon().name("index-mirror-scrub-" + disk).start(() -> verify(memory));
    verifier = Optional.of(thread);
    try {
      while (thread.isAlive() && !closed) {
        thread.join(WAIT_MILLIS);
      }
    } catch (InterruptedException stopping) {
      throw Interruptibly.failure("interrupted while an index mirror was scrubbed");
    }
  }

  private void verify(RocksMemory memory) {
    try (var _ = DriveUse.begin(diskFolder);
        var _ = holdPin()) {
      deleteIfDamaged(memory);
    } catch (IOException undecided) {
      LOG.debug("{}: the index mirror is left to the next scrub", folder, undecided);
    }
  }

  private void deleteIfDamaged(RocksMemory memory) throws IOException {
    // A file of the log is shortened when the next file begins, which can disturb one reading.
    var damage =
        damage(memory).isPresent() && !closed ? damage(memory) : Optional.<IOException>empty();
    if (damage.isPresent() && !closed) {
      LOG.error("{}: the index mirror is damaged, and is created again", folder, damage.get());
      fail(damage.get());
      stop();
      Uninterruptibly.join(writer);
      synchronized (replacing) {
        try {
          // The next base would otherwise reuse the damaged tables.
          delete(folder);
        } catch (IOException unwritable) {
          LOG.warn("{}: cannot be deleted", folder, unwritable);
        }
      }
    }
  }

  private Optional<IOException> damage(RocksMemory memory) throws IOException {
    try (var _ = DriveUse.begin(diskFolder)) {
      var links = folder.resolve(SCRUBBED);
      try {
        var badSector = BadSectors.findIn(folder, diskFolder);
        if (badSector.isPresent()) {
          throw new BadSectorException(badSector.get());
        }
        verifyLogAndLinkBase(links);
        RocksRowStore.inspect(links, memory);
      } finally {
        Folders.delete(links);
      }
      return Optional.empty();
    } catch (IOException failure) {
      return Optional.of(Damage.orRethrow(failure));
    }
  }

  /** The links keep a large base readable while newer bases replace it. */
  private void verifyLogAndLinkBase(Path links) throws IOException {
    synchronized (replacing) {
      long expected = written;
      long found = lastIndex(folder);
      if (found < expected) {
        throw new DamagedIndexException(
            "%s: its log ends at entry %d, expected %d".formatted(folder, found, expected));
      }
      var base = requireBase(folder);
      copy(base, Files.createDirectory(links), Optional.of(base));
    }
    requireOpen();
  }

  private synchronized void requireOpen() throws IOException {
    if (closed) {
      throw new IOException("the index mirror was closed");
    }
  }

  /** Copies files and fsyncs them. Unchanged ones are linked, because tables are immutable. */
  private static void copy(Path from, Path into, Optional<Path> before) throws IOException {
    for (var file : Folders.listOwn(from)) {
      var target = into.resolve(file.getFileName());
      var earlier = before.map(folder -> folder.resolve(file.getFileName()));
      if (earlier.isPresent() && isSameTable(file, earlier.get())) {
        try {
          Files.createLink(target, earlier.get());
        } catch (FileSystemException withoutHardLinks) {
          copyFile(file, target);
        }
      } else {
        copyFile(file, target);
      }
    }
    Folders.fsync(into);
  }

  private static boolean isSameTable(Path file, Path earlier) throws IOException {
    return TableFiles.isTable(file.getFileName().toString())
        && Files.exists(earlier)
        && Files.size(file) == Files.size(earlier)
        && Files.getLastModifiedTime(file).equals(Files.getLastModifiedTime(earlier));
  }

  private static void copyFile(Path from, Path to) throws IOException {
    FileTime modified = Files.getLastModifiedTime(from);
    try (var in = FileChannel.open(from, StandardOpenOption.READ);
        var out = FileChannel.open(to, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      long size = in.size();
      for (long at = 0; at < size; ) {
        at += in.transferTo(at, Math.min(COPY_BYTES, size - at), out);
      }
      out.force(true);
    }
    Files.setLastModifiedTime(to, modified);
  }

  /** Returns all bases, also incomplete and outdated ones, oldest first. */
  private static List<Path> bases(Path folder) throws IOException {
    return Folders.list(folder).stream()
        .filter(entry -> entry.getFileName().toString().startsWith(BASE))
        .sorted()
        .toList();
  }

  private static Optional<Path> base(Path folder) throws IOException {
    return bases(folder).stream()
        .filter(entry -> COMPLETE.matcher(entry.getFileName().toString()).matches())
        .reduce((_, newest) -> newest);
  }

  /** Returns true if the folder has a complete base, which may be damaged. */
  static boolean hasBase(Path folder) throws IOException {
    return Files.isDirectory(folder) && base(folder).isPresent();
  }

  /** Returns the index of the last entry that the mirror in this folder can restore. */
  static long lastIndex(Path folder) throws IOException {
    return MirrorLog.read(folder, baseIndex(requireBase(folder)), _ -> {});
  }

  /**
   * Returns the end of the mirror in this folder, without a check of all its entries.
   *
   * @param known index of the last entry in the replica's own log
   */
  static MirrorLog.End end(Path folder, long known) throws IOException {
    long base = baseIndex(requireBase(folder));
    var log = MirrorLog.end(folder, known);
    return new MirrorLog.End(
        Math.max(base, log.index()),
        log.unknownCount() + Math.clamp(base - known, 0, Integer.MAX_VALUE / 2));
  }

  static long baseIndex(Path base) {
    return Long.parseLong(base.getFileName().toString().substring(BASE.length()));
  }

  static Path requireBase(Path folder) throws IOException {
    return base(folder)
        .orElseThrow(() -> new DamagedIndexException(folder + ": found no base of the index"));
  }

  /** Copies the base into a new folder. */
  static void restoreBase(Path folder, Path rows) throws IOException {
    copy(requireBase(folder), PinnedFolder.createDirectories(rows), Optional.empty());
  }

  /** Deletes the log and all bases. Their space is free then. */
  static void delete(Path folder) throws IOException {
    if (Files.isDirectory(folder)) {
      discard(folder);
      for (var base : bases(folder)) {
        Folders.delete(base);
      }
    }
  }

  /**
   * Deletes the log and marks the base as outdated. Its unchanged tables need not be copied again.
   */
  static void discard(Path folder) throws IOException {
    for (var file : MirrorLog.files(folder)) {
      Files.delete(file);
    }
    var base = base(folder);
    if (base.isPresent()) {
      var outdated = folder.resolve(base.get().getFileName() + OUTDATED);
      Folders.delete(outdated);
      Files.move(base.get(), outdated);
    }
  }

  /** Makes the threads end, the writer after the queued entries. */
  synchronized void stop() {
    closed = true;
    // An interrupt waits until the interrupted thread's device responds.
    copier.ifPresent(thread -> Thread.ofPlatform().daemon().start(thread::interrupt));
    notifyAll();
  }

  /** Returns true while a thread still uses the device, also after {@link #stop}. */
  boolean isInUse() {
    return writer.isAlive()
        || verifier.filter(Thread::isAlive).isPresent()
        || copier.filter(Thread::isAlive).isPresent();
  }

  /** Stops the mirror and waits for its threads, unless its device does not respond. */
  @Override
  public void close() {
    stop();
    try {
      if ((copier.isPresent() && !copier.get().join(CLOSE_TIMEOUT))
          || !writer.join(CLOSE_TIMEOUT)
          || (verifier.isPresent() && !verifier.get().join(CLOSE_TIMEOUT))) {
        LOG.error("{}: the device does not respond, the index mirror was not closed", folder);
      }
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
  }
}
