package ninebark.metadata.mirror;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import ninebark.metadata.DamagedIndexException;
import ninebark.metadata.Query;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.folder.RestoredIndex;
import ninebark.metadata.rocks.AppliedPosition;
import ninebark.metadata.rocks.RocksRowStore;
import ninebark.metadata.state.IndexStateMachine;
import ninebark.metadata.state.QueryEvaluator;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.FailureDomains;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Damage;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.file.DriveUse;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.LocalDigits;
import ninebark.storagenode.file.PinnedFolder;
import ninebark.storagenode.file.Shortage;
import ninebark.storagenode.file.StalledDevices;
import ninebark.storagenode.shard.RocksMemory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Mirrors of a standalone replica on two or more disks with other devices. An entry is applied, and
 * so becomes visible and acknowledged, only after the replica's log and every mirror have fsynced
 * it. If the replica's folder is lost, damaged or outdated, the next start restores it from a
 * mirror.
 *
 * <p>A mirror that cannot be written leaves the {@link MirrorSet} before the next entry is applied,
 * and another disk takes its place. The set changes only with a quorum of the drives ({@link
 * SetChanges}), so entries wait while too many drives are missing. {@link StartDecision} decides a
 * start.
 *
 * <p>A mirror is <em>joining</em> while its first copy of the rows is written, and protects nothing
 * yet. It is <em>complete</em> once a new set names it, and from then on entries wait for it. It is
 * <em>dropped</em> if it fails, is damaged or responds too late. A dropped mirror never returns,
 * but its disk may get a new one when no thread waits for the device any more.
 *
 * <p>The owner calls {@link #open} before it opens the replica, {@link #begin} before the first
 * entry, and {@link #start} when the disks accept writes. At a stop, {@link #close} ends the
 * creation of mirrors, and {@link #end} the writing of entries. If the replica has failed, {@link
 * #abandon} ends both at once.
 *
 * <p>While no other device has a mirror, a disk on the replica's own device has one. Its entries
 * are written before they are applied, but fsynced only once a second. It gives way if space is
 * short. If there are several disks on that device, the mirror and the replica are on different
 * disks: an operator may bring back the folder of one disk from an older state.
 *
 * <p>Threads: Ratis adds entries, one at a time; one of its own maintains the mirrors. Invariant:
 * every mirror of the newest set has all applied entries.
 */
public final class IndexMirrors implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(IndexMirrors.class);
  private static final int MIN_MIRROR_COUNT = 2;
  private static final String OWN_DEVICE = Witnesses.OWN_DEVICE;
  static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
  private static final Duration FIRST_POLL_INTERVAL = Duration.ofMillis(20);
  private static final Duration FIRST_MIRROR_TIMEOUT = Duration.ofSeconds(10);

  /** A mirror on the replica's own device leaves this space free, before the index needs it. */
  private static final long SPARE_BYTES = 2 * IndexFolder.MIN_FREE_BYTES;

  /** The order is fixed, so that a device always keeps the mirror on the same disk. */
  private static final Comparator<DiskLocation> BY_ID =
      Comparator.comparing(disk -> disk.disk().toString());

  private final Path home;
  private final Witnesses witnesses;
  private final RocksMemory memory;
  private volatile Supplier<List<DiskLocation>> disks;
  private volatile Predicate<Drive> isFast = _ -> false;
  private volatile IntSupplier survivedDrives = () -> 0;

  /** Disks that have passed their mirrors to faster ones, and still have the files. */
  private final Set<DiskId> relieved = ConcurrentHashMap.newKeySet();

  /** The mirrors of the set. */
  private final List<Mirror> mirrors = new CopyOnWriteArrayList<>();

  /** Mirrors whose first base is not complete yet. */
  private final List<Mirror> joining = new CopyOnWriteArrayList<>();

  /** Dropped mirrors. Their disks get no new one while a thread still waits for the device. */
  private final List<Mirror> dropped = new CopyOnWriteArrayList<>();

  /** Disks whose mirrors were dropped, the last one last. Other disks are tried first. */
  private final List<DiskId> failed = new ArrayList<>();

  /** False while other replicas of a Raft group keep this one from beginning another history. */
  private volatile BooleanSupplier isOnlyReplica = () -> true;

  /** The disk from which the replica was just restored. Other mirrors may be damaged. */
  private Optional<DiskId> source = Optional.empty();

  /** The drives for which an entry waits, as text. */
  private volatile Optional<String> awaited = Optional.empty();

  private volatile boolean isClosing;

  /** True if this start has tried in vain to restore the replica. */
  private volatile boolean hasRestorationFailed;

  /** True if disks on the replica's own device may have files of mirrors that are not used. */
  private boolean hasUnusedFiles = true;

  /** The devices beside that of the replica, as they were a second ago. */
  private volatile int otherDeviceCount;

  /** True while {@link #start} waits for the first mirrors. */
  private volatile boolean isStarting;

  private volatile boolean isMirrored = true;

  /**
   * The protection of the replica.
   *
   * @param missingCount mirrors on other devices that are being created; at least 1 while a disk
   *     cannot store the set, without which no mirror is found
   * @param hasOtherDevices false if all disks share the device of the replica
   * @param isMirrored false if there is no mirror at all, because space is short
   * @param disks the disks on other devices with a complete mirror
   */
  public record State(
      int missingCount, boolean hasOtherDevices, boolean isMirrored, List<DiskId> disks) {
    public static final State COMPLETE = new State(0, true, true, List.of());
  }

  /** Work that must be durable before a copy of another history is set aside. */
  public interface BeforeKeeping {
    void run() throws IOException;
  }

  /**
   * A restored replica.
   *
   * @param disk disk with the mirror
   * @param newest time of the newest restored change
   */
  public record Restored(DiskLocation disk, Instant newest) {}

  /**
   * A mirror whose device does not respond for this long is dropped. All writes wait meanwhile, and
   * another disk can take its place.
   */
  private Duration mirrorTimeout = Duration.ZERO;

  private Duration spinUpTime = Duration.ZERO;
  private volatile Activity activity = Activity.constant();

  /** Index of the last entry that was added to the mirrors. */
  private long last;

  /** True if an entry was added since the replica's device was last probed. */
  private volatile boolean wasWritten;

  private volatile Optional<BackgroundLoop> loop = Optional.empty();
  private Optional<Thread> homeCheck = Optional.empty();

  private IndexMirrors(Path home, List<DiskLocation> disks, RocksMemory memory) throws IOException {
    this.home = home;
    this.disks = () -> disks;
    this.memory = memory;
    witnesses = new Witnesses(home, disks);
  }

  /**
   * Finds the mirrors of a replica, and restores the replica if it is missing or outdated.
   *
   * @param home the folder of the replica
   * @param disks the disks that can be read, with their drives
   * @throws MissingDrivesException if other drives could continue another history
   */
  public static IndexMirrors open(
      Path home, List<DiskLocation> disks, RocksMemory memory, BeforeKeeping beforeKeeping)
      throws IOException {
    requireQuorum(home, disks);
    var mirrors = new IndexMirrors(home, disks, memory);
    mirrors.beforeKeeping(beforeKeeping);
    mirrors.replaceDamaged();
    if (!mirrors.isCurrent()) {
      mirrors.restore("it is missing, damaged or outdated");
    }
    return mirrors;
  }

  /** Refuses to go on if other drives could continue another history, and changes nothing. */
  public static void requireQuorum(Path home, List<DiskLocation> disks) throws IOException {
    var missing = new Witnesses(home, disks).decide(disks).missing();
    if (!missing.isEmpty()) {
      throw new MissingDrivesException(missing);
    }
  }

  private StartDecision decide() throws IOException {
    return witnesses.decide(disks.get());
  }

  /** Returns the newest set that any drive may have. */
  private MirrorSet set() {
    return witnesses.changes().set();
  }

  /**
   * Lets writes wait longer for a mirror, whose drive may be asleep. Otherwise the whole index
   * would be copied to another disk at each waking. Called before {@link #begin}.
   */
  public synchronized void allowSpinUp(Duration time) {
    spinUpTime = time;
  }

  /**
   * Restores a replica in which an inspection has found damage. Without a sound mirror, or without
   * room for a second copy, it is used as it is, because most rows are readable.
   */
  private void replaceDamaged() throws IOException {
    if (Files.exists(damagedSet())) {
      Files.move(damagedSet(), ownSet(), StandardCopyOption.REPLACE_EXISTING);
      try {
        if (isCurrent() && restoreNewest("its files are damaged").isEmpty()) {
          LOG.error("index in {}: damaged, and no disk has a sound mirror of it", home);
          hasRestorationFailed = true;
        }
      } catch (IOException failure) {
        var shortage = Shortage.of(failure).orElseThrow(() -> failure);
        // The partial copy would keep the drive full, and each scrub would cause another start.
        Folders.delete(work());
        LOG.error(
            "index in {}: damaged, and not restored from its mirror, because {}. Make room for a"
                + " second copy of the index, and restart the server",
            home,
            shortage.description());
        hasRestorationFailed = true;
      }
    }
  }

  /** Returns true if no mirror has entries that the replica lacks. */
  private boolean isCurrent() throws IOException {
    return IndexFolder.exists(home) ? decide().isReplicaCurrent() : set().equals(MirrorSet.NONE);
  }

  /** Returns what was read from the mirror on a disk; empty if the mirror is damaged. */
  private static <T> Optional<T> readMirror(DiskLocation disk, Damage.Reading<T> reading)
      throws IOException {
    return Damage.readIfSound(
        reading,
        damage ->
            LOG.error(
                "the index mirror on disk {} is damaged: {}",
                disk.disk(),
                Failures.describe(damage)));
  }

  private Path ownSet() {
    return SetFiles.ofReplica(home);
  }

  /** Returns the name of the replica's set while the replica is known to be damaged. */
  private Path damagedSet() {
    return home.resolve("mirrors-of-damaged");
  }

  /**
   * Returns the epoch of the set that a replica has stored last; 0 if there is none. Of several
   * replicas of a store, the one with the highest epoch ran last.
   *
   * @param home the folder of the replica, which may be missing
   */
  public static long epoch(Path home) throws IOException {
    return SetFiles.readSet(SetFiles.beside(home).set()).map(MirrorSet::epoch).orElse(0L);
  }

  /** Returns true if a replica has run, and the folder of a disk shows a later set than its own. */
  public static boolean isOutdated(Path home, Collection<Path> disks) throws IOException {
    long own = epoch(home);
    for (var disk : disks) {
      if (own > 0
          && SetFiles.readSet(SetFiles.onFolder(disk).set()).orElse(MirrorSet.NONE).epoch() > own) {
        return true;
      }
    }
    return false;
  }

  /** Returns true if a replica has all acknowledged changes of a former replica of its store. */
  public static boolean supersedes(Path home, Path former) throws IOException {
    return new Witnesses(home, List.of())
        .supersedes(new Witnesses(former, List.of()).ofDataFolder());
  }

  /**
   * Returns one disk for each device, by the device. A disk with the replica itself is the last
   * choice, and one with a mirror the first.
   */
  private Map<String, DiskLocation> devices() {
    var devices = new LinkedHashMap<String, DiskLocation>();
    var mirrored = set().disks();
    var replica = Path.of(witnesses.homeDrive().folder());
    var tree = FailureDomains.ofServer(disks.get());
    var sorted =
        tree.folders().stream()
            .sorted(
                Comparator.comparing((DiskLocation disk) -> replica.startsWith(folder(disk)))
                    .thenComparing(disk -> !mirrored.contains(disk.disk()))
                    .thenComparing(BY_ID))
            .toList();
    for (var disk : sorted) {
      devices.putIfAbsent(witnesses.device(tree, disk), disk);
    }
    return devices;
  }

  private static Path folder(DiskLocation disk) {
    return SetFiles.diskFolder(disk);
  }

  private static Path mirrorFolder(DiskLocation disk) {
    return SetFiles.mirrorFolder(disk);
  }

  /**
   * Restores the replica's folder from a mirror.
   *
   * @throws IOException if there is no complete mirror, or if a newer set may be on the disks that
   *     cannot be read
   */
  public void restore(String reason) throws IOException {
    requireQuorum(home, disks.get());
    if (restoreNewest(reason).isEmpty()) {
      throw new IOException(
          "the index in "
              + home
              + " cannot be used ("
              + reason
              + "), and no disk has a readable mirror of it. Mount the missing disks"
              + (IndexFolder.exists(home)
                  ? ". If this folder is neither damaged nor an older copy, for example because its"
                      + " drive was only full, 'ninebark recover index --from-replica' continues with"
                      + " it and loses nothing. Otherwise move this folder away and run"
                  : ", or run")
              + " 'ninebark recover store' (or only its first step, 'ninebark recover index')");
    }
  }

  /**
   * Restores a missing or outdated replica from the newest readable mirror, although disks that
   * cannot be read may have a newer one. If the replica is current afterwards, the drives for which
   * a start would wait are given up.
   *
   * @return empty if the replica is current or if there is no mirror
   */
  public static Optional<Restored> recover(Path home, List<DiskLocation> disks, RocksMemory memory)
      throws IOException {
    var mirrors = new IndexMirrors(home, disks, memory);
    var start = mirrors.decide();
    if (!start.missing().isEmpty()) {
      mirrors.replaceDamaged();
    }
    var restored =
        mirrors.isCurrent()
            ? Optional.<Restored>empty()
            : mirrors.restoreNewest("an operator recovers it");
    if (!start.missing().isEmpty() && mirrors.isCurrent()) {
      mirrors.branch(start.newest().epoch(), mirrors.source.map(List::of).orElse(start.mirrors()));
    }
    return restored;
  }

  /** Returns the drives that {@link #recover} would give up, as text, and changes nothing. */
  public static Optional<String> givenUpByRecovery(Path home, List<DiskLocation> disks)
      throws IOException {
    var start = new Witnesses(home, disks).decide(disks);
    boolean hasCopy =
        !start.mirrors().isEmpty() || (start.isReplicaCurrent() && IndexFolder.exists(home));
    return Optional.of(start.missing())
        .filter(missing -> hasCopy && !missing.isEmpty())
        .map(MissingDrivesException::names);
  }

  /** Begins a history on the present drives, which has the changes up to an epoch. */
  private void branch(long epoch, List<DiskId> kept) throws IOException {
    witnesses.changes().branchAfter(epoch);
    witnesses.timeout = StalledDevices.TIMEOUT;
    witnesses.publish(disks.get(), kept);
    witnesses.end();
  }

  /** Returns what {@link #recover} would return, and changes nothing. */
  public static Optional<Restored> rehearse(Path home, List<DiskLocation> disks, RocksMemory memory)
      throws IOException {
    var mirrors = new IndexMirrors(home, disks, memory);
    try {
      return mirrors.isCurrent() ? Optional.empty() : mirrors.copyRows(mirrors.work());
    } finally {
      Folders.delete(mirrors.work());
    }
  }

  /** Gives the mirrors of a closed replica to a new replica that continues from the same rows. */
  public static void passOn(Path home, Path successor) throws IOException {
    if (Files.exists(SetFiles.ofReplica(home))) {
      Folders.fsync(Files.copy(SetFiles.ofReplica(home), SetFiles.ofReplica(successor)));
      Folders.fsync(successor);
    }
  }

  /** Sets the work that precedes the keeping of another history. */
  public void beforeKeeping(BeforeKeeping work) {
    witnesses.beforeKeeping = work;
  }

  /** Finds the mirrors of a replica in a Raft group, and changes nothing. */
  public static IndexMirrors ofMember(Path home, List<DiskLocation> disks, RocksMemory memory)
      throws IOException {
    return new IndexMirrors(home, disks, memory);
  }

  /**
   * Returns true if the mirrors may have committed entries that a member's replica lacks. A newer
   * set than that of the replica shows that, even if none of its mirrors can be read.
   *
   * @param lastOwn index of the last entry in the replica's log; empty if it is missing or damaged
   */
  public boolean mayBeAheadOf(OptionalLong lastOwn) throws IOException {
    // A member may have no set, although a disk has kept that of the single server.
    boolean knowsOlderSet = !isCurrent() && ownEpoch() > 0;
    return hasMirrors()
        && (knowsOlderSet || lastOwn.isEmpty() || anyEndsAfter(lastOwn.getAsLong()));
  }

  private long ownEpoch() throws IOException {
    return SetFiles.readSet(ownSet()).map(MirrorSet::epoch).orElse(0L);
  }

  /** Returns the folders of the current mirrors that can be read. */
  public List<Path> readableFolders() throws IOException {
    return complete().stream().map(IndexMirrors::mirrorFolder).toList();
  }

  private boolean anyEndsAfter(long index) throws IOException {
    for (var disk : disks.get()) {
      if (set().disks().contains(disk.disk())
          && readMirror(disk, () -> Mirror.end(mirrorFolder(disk), index).index() > index)
              .orElse(false)) {
        return true;
      }
    }
    return false;
  }

  /** Copies the rows of the newest readable mirror into a new folder, and changes nothing else. */
  public Optional<Restored> copyRows(Path into) throws IOException {
    for (var disk : complete()) {
      var restored = readMirror(disk, () -> new Restored(disk, copyRows(mirrorFolder(disk), into)));
      if (restored.isPresent()) {
        return restored;
      }
    }
    return Optional.empty();
  }

  /**
   * Marks a replica that was recovered by other means as newer than all mirrors.
   *
   * @param isComplete false if the mirrors may have changes that it lacks, so that they are kept
   */
  public static void supersede(
      Path home, List<DiskLocation> disks, RocksMemory memory, boolean isComplete)
      throws IOException {
    var mirrors = new IndexMirrors(home, disks, memory);
    if (!mirrors.set().equals(MirrorSet.NONE)) {
      mirrors.branch(isComplete ? mirrors.set().epoch() : mirrors.ownEpoch(), List.of());
    }
  }

  /** Restores the replica from the newest readable mirror. */
  private Optional<Restored> restoreNewest(String reason) throws IOException {
    for (var disk : complete()) {
      LOG.warn(
          "index in {}: {}; restoring it from the mirror on disk {}, {}",
          home,
          reason,
          disk.disk(),
          disk.drive());
      var restored = readMirror(disk, () -> new Restored(disk, build(mirrorFolder(disk))));
      if (restored.isPresent()) {
        if (IndexFolder.hasLog(home) && !witnesses.supersedes(witnesses.ofDataFolder())) {
          witnesses.keep(home);
        }
        set().write(SetFiles.ofReplica(work().resolve("index")));
        Folders.delete(home);
        Files.move(work().resolve("index"), home, StandardCopyOption.ATOMIC_MOVE);
        Folders.fsync(home.toAbsolutePath().getParent());
        Folders.delete(work());
        source = Optional.of(disk.disk());
        LOG.warn(
            "index in {}: restored, its newest change is of {}. {}",
            home,
            restored.get().newest(),
            completeness(disk));
        return restored;
      }
    }
    return Optional.empty();
  }

  private String completeness(DiskLocation mirror) throws IOException {
    if (!decide().missing().isEmpty()) {
      return "The missing drives may have later changes";
    }
    return sharesDevice(mirror)
        ? "Only after a power failure may changes of the second after it be missing"
        : "No acknowledged change is missing";
  }

  /**
   * Returns the readable disks with a mirror of the newest set, the one with most entries first.
   */
  private List<DiskLocation> complete() throws IOException {
    var current = decide().mirrors();
    var indexes = new LinkedHashMap<DiskLocation, Long>();
    for (var disk : disks.get()) {
      if (current.contains(disk.disk())) {
        readMirror(disk, () -> lastIndex(disk)).ifPresent(index -> indexes.put(disk, index));
      } else if (set().disks().contains(disk.disk())) {
        LOG.error(
            "the index mirror on disk {}, {}, is not used: it is an older state of this disk",
            disk.disk(),
            disk.drive());
      }
    }
    return indexes.keySet().stream().sorted(Comparator.comparing(indexes::get).reversed()).toList();
  }

  private static long lastIndex(DiskLocation disk) throws IOException {
    LocalDigits.rename(mirrorFolder(disk));
    return Mirror.lastIndex(mirrorFolder(disk));
  }

  private boolean sharesDevice(DiskLocation disk) {
    // The disk may have gone offline since it was chosen.
    var all = Stream.concat(disks.get().stream(), Stream.of(disk)).distinct().toList();
    return witnesses.device(FailureDomains.ofServer(all), disk).equals(OWN_DEVICE);
  }

  /** Returns the folder where a restored replica is built. */
  private Path work() {
    return home.resolveSibling(home.getFileName() + ".restored");
  }

  /** Builds a replica from the mirror in this folder, and returns the time of its last change. */
  private Instant build(Path mirror) throws IOException {
    var work = work();
    Folders.delete(work);
    PinnedFolder.createDirectories(work);
    var rows = work.resolve("rows");
    var newest = copyRows(mirror, rows);
    RestoredIndex.create(
        work.resolve("index"), IndexFolder.STANDALONE_ID, UUID.randomUUID(), rows, memory);
    return newest;
  }

  private Instant copyRows(Path mirror, Path rows) throws IOException {
    Folders.delete(rows);
    Mirror.restoreBase(mirror, rows);
    Instant newest;
    try (var store = RocksRowStore.open(rows, memory)) {
      var _ = MirrorLog.read(mirror, store.applied().index(), entry -> apply(entry, store));
      store.flush();
      newest =
          Instant.ofEpochMilli(
              new QueryEvaluator(store.live()).evaluate(new Query.ReadClock()).millis());
    }
    RocksRowStore.inspect(rows, memory);
    return newest;
  }

  private static void apply(MirrorLog.Entry entry, RocksRowStore store) throws IOException {
    var position = new AppliedPosition(0, entry.index());
    store.write(IndexStateMachine.changesOf(bytes(entry), store.live()), position);
  }

  private static byte[] bytes(MirrorLog.Entry entry) {
    var bytes = new byte[entry.content().remaining()];
    entry.content().get(bytes);
    return bytes;
  }

  /**
   * Opens the mirrors of the set for a replica that starts with these rows. Mirrors that are behind
   * the rows are created again.
   *
   * @param lastOwn index of the last entry in the replica's log
   * @param timeout time after which the replica's device is given up
   * @param panic called if the replica's own device does not respond, but a mirror has the index
   * @return the entry that only a mirror has. The caller must propose it again, because a crash
   *     before its acknowledgement looks the same as a revert of the replica's drive after it
   * @throws DamagedIndexException if the replica is an old copy of itself
   */
  public synchronized Optional<byte[]> begin(
      MirroredRows rows, long lastOwn, Duration timeout, Consumer<Throwable> panic)
      throws IOException {
    mirrorTimeout = timeout.dividedBy(2).plus(spinUpTime);
    witnesses.timeout = mirrorTimeout;
    witnesses.reserve = rows.reserve();
    isClosing = false;
    last = rows.applied().index();
    var usable = new ArrayList<DiskLocation>();
    var unknown = new ArrayList<byte[]>();
    var current = source.map(List::of).orElse(decide().mirrors());
    for (var disk : disks.get()) {
      if (current.contains(disk.disk()) && isComplete(disk, lastOwn, unknown)) {
        usable.add(disk);
      }
    }
    for (var disk : usable) {
      mirrors.add(mirror(disk, false));
    }
    publishSet();
    Folders.delete(checkpoints());
    loop =
        Optional.of(
            new BackgroundLoop(
                "index mirrors",
                Cost.PER_CHANGE,
                POLL_INTERVAL,
                () -> maintain(rows, true, loop.orElseThrow())));
    homeCheck =
        Optional.of(
            Thread.ofPlatform()
                .daemon()
                .name("index-device-check")
                .unstarted(() -> checkHome(timeout, panic)));
    return unknown.stream().findFirst();
  }

  /** Runs a round of a loop, which does not become idle while a mirror or a set is on its way. */
  Duration maintain(MirroredRows rows, boolean isWanted, BackgroundLoop caller) throws IOException {
    var pause = maintain(rows, isWanted);
    boolean isSettled = joining.isEmpty() && dropped.isEmpty() && witnesses.isSettled();
    return isSettled ? pause : caller.dueIn(pause);
  }

  /** Does the same for {@link MemberMirrors}, whose group decides which entries are valid. */
  synchronized void beginInGroup(
      Supplier<List<DiskLocation>> sound,
      BooleanSupplier isAlone,
      long applied,
      long lastOwn,
      Duration timeout)
      throws IOException {
    disks = sound;
    isOnlyReplica = isAlone;
    witnesses.timeout = timeout;
    mirrorTimeout = timeout;
    last = applied;
    var current = isCurrent() ? decide().mirrors() : List.<DiskId>of();
    for (var disk : disks.get()) {
      try {
        if (current.contains(disk.disk()) && isComplete(disk, lastOwn, new ArrayList<>())) {
          mirrors.add(mirror(disk, false));
        }
      } catch (DamagedIndexException ahead) {
        LOG.warn("the index mirror on disk {} is created again", disk.disk(), ahead);
      }
    }
    if (!set().equals(MirrorSet.NONE)) {
      publishSet();
    }
    Folders.delete(checkpoints());
  }

  /**
   * Returns true if a mirror has all entries that the replica has applied.
   *
   * @param unknown receives the entry that the replica's log lacks
   */
  private boolean isComplete(DiskLocation disk, long lastOwn, List<byte[]> unknown)
      throws IOException {
    MirrorLog.End end;
    boolean hasLaterBase;
    try {
      hasLaterBase = Mirror.baseIndex(Mirror.requireBase(mirrorFolder(disk))) > lastOwn;
      end = Mirror.end(mirrorFolder(disk), lastOwn);
      if (end.unknownCount() == IndexFolder.ENTRIES_IN_FLIGHT && !hasLaterBase) {
        var _ = MirrorLog.read(mirrorFolder(disk), lastOwn, entry -> unknown.add(bytes(entry)));
        unknown.removeIf(entry -> entry.length == 0);
      }
    } catch (IOException failure) {
      var damage = Damage.orRethrow(failure);
      LOG.warn("the index mirror on disk {} is created again", disk.disk(), damage);
      return false;
    }
    // A crash may leave the last entry in a mirror only.
    if (end.unknownCount() > IndexFolder.ENTRIES_IN_FLIGHT || hasLaterBase) {
      throw new DamagedIndexException(
          "its log ends at entry %d, but disk %s has a mirror with %d later ones: it is an old copy"
              .formatted(lastOwn, disk.disk(), end.unknownCount()));
    }
    if (end.index() < last) {
      LOG.warn(
          "the index mirror on disk {} ends at entry {} of {}: it is created again",
          disk.disk(),
          end.index(),
          last);
    }
    return end.index() >= last;
  }

  private Mirror mirror(DiskLocation disk, boolean isNew) throws IOException {
    return new Mirror(disk.disk(), mirrorFolder(disk), sharesDevice(disk), last, isNew);
  }

  /**
   * Makes the next start restore the replica, because its files are damaged. Does nothing without a
   * mirror.
   */
  public synchronized void replaceReplica() throws IOException {
    if (!mirrors.isEmpty() && !witnesses.replicaSet.equals(damagedSet())) {
      Files.move(ownSet(), damagedSet(), StandardCopyOption.REPLACE_EXISTING);
      witnesses.replicaSet = damagedSet();
    }
  }

  /** Returns true if a new start would restore the damaged replica from a mirror. */
  public synchronized boolean isRestorationDue() {
    return witnesses.replicaSet.equals(damagedSet()) && !hasRestorationFailed;
  }

  /**
   * Waits until the replica's device no longer responds. Commands and queries would then wait for
   * it, and with them the threads that carry virtual threads. A drive that may sleep is probed only
   * after a write.
   */
  private void checkHome(Duration timeout, Consumer<Throwable> panic) {
    try {
      var watch = new Activity.Watch();
      boolean isDue;
      do {
        Thread.sleep(POLL_INTERVAL);
        isDue =
            watch.await(activity) && (spinUpTime.isZero() || (wasWritten && !activity.isIdle()));
        wasWritten = false;
        if (!isClosing && PinnedFolder.isLost(home)) {
          panic.accept(
              new IOException(
                  home + ": its drive is gone, or another file system was mounted over it"));
          return;
        }
      } while (!isDue
          || disks().isEmpty()
          || !StalledDevices.contain(home, timeout.plus(spinUpTime)));
      panic.accept(new IOException(home + ": its device does not respond"));
    } catch (IOException | InterruptedException stopping) {
      LOG.debug("the device of the index is no longer checked", stopping);
    }
  }

  /** Returns the folder for copies of the rows that are on their way to a mirror. */
  private Path checkpoints() {
    return home.resolve("mirrored");
  }

  /** Keeps enough mirrors for the failure of so many drives, including that of the replica. */
  public void survive(IntSupplier driveCount) {
    survivedDrives = driveCount;
  }

  private int wantedCount() {
    return Math.max(MIN_MIRROR_COUNT, survivedDrives.getAsInt());
  }

  /** Returns true if mirrors existed when the replica was opened. */
  public boolean hasMirrors() {
    return !set().disks().isEmpty();
  }

  /**
   * Starts to keep the mirrors complete. Waits for the first ones, unless all disks share one
   * device or the index is large.
   *
   * @param sound returns the disks that accept writes
   * @param fast selects the drives that get the mirrors as long as they have room
   */
  public void start(Supplier<List<DiskLocation>> sound, Predicate<Drive> fast, Activity process)
      throws IOException {
    activity = process;
    isStarting = disks().isEmpty();
    isFast = fast;
    disks = sound;
    loop.orElseThrow().start(process);
    homeCheck.orElseThrow().start();
    var others = devices();
    others.remove(OWN_DEVICE);
    otherDeviceCount = others.size();
    long deadline = System.nanoTime() + FIRST_MIRROR_TIMEOUT.toNanos();
    while (isStarting
        && !others.isEmpty()
        && (disks().isEmpty() || !joining.isEmpty())
        && System.nanoTime() - deadline < 0) {
      pause();
    }
    isStarting = false;
  }

  private static void pause() throws IOException {
    Interruptibly.sleep(FIRST_POLL_INTERVAL, "interrupted while the index was mirrored");
  }

  /** Returns the disks on other devices with a complete mirror. */
  public List<DiskId> disks() {
    return mirrors.stream()
        .filter(mirror -> !mirror.sharesDevice())
        .map(Mirror::disk)
        .filter(set().disks()::contains)
        .toList();
  }

  /** Returns the protection of the replica. */
  public State state() {
    var complete = disks();
    int missingCount = Math.min(wantedCount(), otherDeviceCount) - complete.size();
    boolean hasOthers = otherDeviceCount > 0;
    return new State(
        Math.max(hasOthers && witnesses.hasFailingDisk() ? 1 : 0, missingCount),
        hasOthers,
        isMirrored,
        complete);
  }

  /** Returns the folders of the drives for which all changes wait, as text. */
  public Optional<String> awaitedDrives() {
    return awaited;
  }

  /**
   * Reads all files of the mirrors, and writes the set to each disk again. A damaged mirror is
   * deleted and created again, so the caller must have verified the replica itself.
   */
  public void scrub() throws IOException {
    for (var mirror : mirrors) {
      mirror.scrub(memory);
      if (mirror.failure().isPresent()) {
        remove(mirror, Failures.describe(mirror.failure().get()));
      }
    }
    witnesses.forgetStored();
    activity.noteChange();
  }

  /**
   * Takes disks that were removed from the cluster map out of the quorum, while they still work.
   */
  public void recountDevices() throws IOException {
    followDisks();
  }

  /** Starts to write an entry to the mirrors, unless it was added before. */
  public synchronized void add(long index, ByteBuffer content) {
    // Between two entries with commands, there are only entries of Raft itself.
    while (last < index) {
      last++;
      wasWritten = true;
      var entry = new MirrorLog.Entry(last, last == index ? content : ByteBuffer.allocate(0));
      mirrors.forEach(mirror -> mirror.add(entry));
      joining.forEach(mirror -> mirror.add(entry));
    }
  }

  /** Returns when every mirror of the newest set has fsynced the entry. */
  public void require(long index, ByteBuffer content) throws IOException {
    add(index, content);
    for (var mirror : mirrors) {
      var unusable = mirror.tryAwait(index, mirrorTimeout);
      if (unusable.isPresent()) {
        awaitRemoval(mirror, Failures.describe(unusable.get()));
      }
    }
    witnesses.requireInUse();
  }

  /** Without a quorum, the missing drives could continue from this mirror, so the entry waits. */
  private void awaitRemoval(Mirror mirror, String reason) throws IOException {
    while (true) {
      try {
        remove(mirror, reason);
        awaited = Optional.empty();
        return;
      } catch (MissingDrivesException missing) {
        if (isClosing) {
          throw missing;
        }
        if (awaited.isEmpty()) {
          LOG.error("the index accepts no changes: {}", Failures.describe(missing));
        }
        awaited = Optional.of(missing.drives());
        Interruptibly.sleep(POLL_INTERVAL, "interrupted while drives were missing");
      }
    }
  }

  private synchronized void remove(Mirror mirror, String reason) throws IOException {
    witnesses.requireInUse();
    drop(mirror);
    if (mirrors.contains(mirror)) {
      // While the stored set names the mirror, no entry may be applied without it.
      publishSet(mirrors.stream().filter(other -> !other.equals(mirror)).toList());
      mirrors.remove(mirror);
      LOG.atLevel(
              mirror.sharesDevice() || relieved.contains(mirror.disk()) ? Level.INFO : Level.ERROR)
          .log("disk {} no longer has a mirror of the index: {}", mirror.disk(), reason);
    }
  }

  private synchronized void drop(Mirror mirror) {
    mirror.stop();
    joining.remove(mirror);
    if (!dropped.contains(mirror)) {
      dropped.add(mirror);
    }
    failed.remove(mirror.disk());
    failed.add(mirror.disk());
    hasUnusedFiles = true;
  }

  /** Returns the disks that may get a mirror, the most reliable ones first. */
  private synchronized List<DiskLocation> candidates(
      Collection<DiskLocation> usable, List<DiskId> fast) {
    return usable.stream()
        .sorted(
            Comparator.comparingInt((DiskLocation disk) -> failed.indexOf(disk.disk()))
                .thenComparing(disk -> !fast.contains(disk.disk())))
        .toList();
  }

  private void publishSet() throws IOException {
    publishSet(mirrors);
  }

  private void publishSet(List<Mirror> included) throws IOException {
    if (!isOnlyReplica.getAsBoolean()) {
      witnesses.changes().waiveQuorum();
    }
    witnesses.publish(disks.get(), included.stream().map(Mirror::disk).toList());
  }

  /** Lets the quorum follow the drives that work, so that they may fail one after the other. */
  private synchronized void followDisks() throws IOException {
    witnesses.requireInUse();
    try {
      if (witnesses.isChangeDue(disks.get())) {
        publishSet();
      }
    } catch (MissingDrivesException missing) {
      // All mirrors of the set still get each entry, so no history can lack one.
      LOG.debug("the witnesses of the set stay as they are", missing);
    }
  }

  /** Returns true if there are no mirrors, and no files of former mirrors to delete. */
  boolean isIdle() {
    return mirrors.isEmpty()
        && joining.isEmpty()
        && dropped.isEmpty()
        && (!hasUnusedFiles || set().equals(MirrorSet.NONE));
  }

  /**
   * @param isWanted false to give up all mirrors
   */
  Duration maintain(MirroredRows rows, boolean isWanted) throws IOException {
    followDisks();
    witnesses.storeEverywhere(disks.get());
    var devices = devices();
    var own = Optional.ofNullable(devices.remove(OWN_DEVICE));
    int otherCount = devices.size();
    if (own.isPresent() && needsOwnMirror(otherCount > 0)) {
      devices.put(OWN_DEVICE, own.get());
    }
    if (!isWanted) {
      devices.values().forEach(disk -> relieved.add(disk.disk()));
      devices.clear();
    }
    var usable = devices.values().stream().map(DiskLocation::disk).toList();
    for (var mirror : mirrors) {
      if (!usable.contains(mirror.disk()) || mirror.failure().isPresent()) {
        remove(mirror, "the disk cannot be written, has no space, or is no longer needed for it");
      }
    }
    for (var mirror : List.copyOf(joining)) {
      if (!usable.contains(mirror.disk()) || mirror.failure().isPresent()) {
        drop(mirror);
      } else if (mirror.isComplete()) {
        admit(mirror);
      }
    }
    dropped.removeIf(mirror -> !mirror.isInUse());
    assign(devices.values());
    if (hasUnusedFiles && dropped.isEmpty() && !witnesses.isWriting()) {
      deleteUnusedFiles();
      hasUnusedFiles = false;
    }
    otherDeviceCount = otherCount;
    isMirrored = !mirrors.isEmpty() || !joining.isEmpty() || witnesses.isWriting();
    copyDueBases(rows);
    return (isStarting || mirrors.isEmpty()) && (!joining.isEmpty() || witnesses.isWriting())
        ? FIRST_POLL_INTERVAL
        : POLL_INTERVAL;
  }

  private void copyDueBases(MirroredRows rows) throws IOException {
    PinnedFolder.createDirectories(checkpoints());
    for (var mirror : Stream.concat(mirrors.stream(), joining.stream()).toList()) {
      mirror.copyBaseIfDue(rows, checkpoints().resolve(mirror.disk().toString()));
    }
  }

  /**
   * Creates missing mirrors. One on a fast drive replaces one on a slow drive when it is complete.
   */
  private void assign(Collection<DiskLocation> usable) throws IOException {
    var fast =
        usable.stream()
            .filter(disk -> isFast.test(disk.drive()) && (isUsed(disk) || hasRoom(disk)))
            .map(DiskLocation::disk)
            .toList();
    var slow = mirrors.stream().filter(mirror -> !fast.contains(mirror.disk())).findFirst();
    if (mirrors.size() > wantedCount()) {
      var surplus = slow.orElseGet(mirrors::getFirst);
      relieved.add(surplus.disk());
      remove(surplus, "a faster drive has taken it, or fewer mirrors are needed");
      return;
    }
    for (var disk : candidates(usable, fast)) {
      boolean isBetter = slow.isPresent() && fast.contains(disk.disk()) && !hasFailed(disk);
      if (mirrors.size() + joining.size() < wantedCount() + (isBetter ? 1 : 0)
          && !isUsed(disk)
          && witnesses.mayReplaceMirror(disk)) {
        join(disk);
      }
    }
  }

  private boolean hasRoom(DiskLocation disk) {
    return folder(disk).toFile().getUsableSpace() > SPARE_BYTES + mirrorBytes();
  }

  private long mirrorBytes() {
    return Mirror.MAX_LOG_BYTES + Folders.fileBytes(home.resolve("rows"));
  }

  private synchronized boolean hasFailed(DiskLocation disk) {
    return failed.contains(disk.disk());
  }

  /**
   * Deletes mirrors that are no longer used from the replica's own device and from relieved disks.
   */
  private void deleteUnusedFiles() throws IOException {
    for (var disk : disks.get()) {
      if (!isUsed(disk)
          && witnesses.mayReplaceMirror(disk)
          && (relieved.remove(disk.disk()) || sharesDevice(disk))) {
        try (var _ = DriveUse.begin(folder(disk))) {
          Mirror.delete(PinnedFolder.locate(mirrorFolder(disk)));
        }
      }
    }
  }

  /** Returns true if a thread of a mirror may use the disk. */
  private boolean isUsed(DiskLocation disk) {
    return Stream.of(mirrors, joining, dropped)
        .flatMap(List::stream)
        .anyMatch(mirror -> mirror.disk().equals(disk.disk()));
  }

  /**
   * Returns true if the replica's own device needs a mirror and has space for it. An existing one
   * stays until another device has one.
   */
  private boolean needsOwnMirror(boolean hasOthers) throws IOException {
    boolean exists =
        Stream.concat(mirrors.stream(), joining.stream()).anyMatch(Mirror::sharesDevice);
    if (hasOthers && (!exists || !disks().isEmpty())) {
      return false;
    }
    long free = Folders.fileSystem(home).getUsableSpace();
    long needed = exists ? 0 : mirrorBytes();
    return free > SPARE_BYTES + needed && (exists || witnesses.reserve.shortage().isEmpty());
  }

  private synchronized void join(DiskLocation disk) throws IOException {
    joining.add(mirror(disk, true));
  }

  private void admit(Mirror mirror) throws IOException {
    // Most entries are fsynced before the lock stops further ones.
    var unusable = mirror.tryAwait(lastAdded(), mirrorTimeout);
    if (unusable.isPresent()) {
      LOG.warn("disk {} gets no mirror of the index", mirror.disk(), unusable.get());
      drop(mirror);
      return;
    }
    synchronized (this) {
      mirror.await(last, mirrorTimeout);
      joining.remove(mirror);
      mirrors.add(mirror);
      publishSet();
      LOG.debug("disk {} has a mirror of the index", mirror.disk());
    }
  }

  private synchronized long lastAdded() {
    return last;
  }

  /**
   * Ends writing, before the replica is closed: a new replica will be restored from the mirrors.
   * Threads that wait for this replica's device may go on at any time later, but change nothing.
   */
  public void abandon() {
    witnesses.abandon();
    end();
  }

  @Override
  public List<Worker> workers() {
    return List.copyOf(loop.stream().toList());
  }

  /** Stops to maintain the mirrors, before the disks are closed. They still receive entries. */
  @Override
  public void close() {
    isClosing = true;
    homeCheck.ifPresent(Thread::interrupt);
    loop.ifPresent(BackgroundLoop::close);
  }

  /** Ends writing, after the replica was closed. */
  public void end() {
    close();
    var all = Stream.concat(mirrors.stream(), joining.stream()).toList();
    all.forEach(Mirror::stop);
    all.forEach(Mirror::close);
    mirrors.clear();
    joining.clear();
    witnesses.end();
  }
}
