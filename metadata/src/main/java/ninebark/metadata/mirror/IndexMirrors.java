package ninebark.metadata.mirror;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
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
import ninebark.storagenode.Deadline;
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
import ninebark.storagenode.file.Drives;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.Reserve;
import ninebark.storagenode.file.StalledDevices;
import ninebark.storagenode.shard.RocksMemory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Mirrors of a standalone replica on two or more disks with other devices. An entry is applied, and
 * so becomes visible and acknowledged, only after the replica's log and every mirror have synced
 * it. If the replica's folder is lost, damaged or outdated, the next start restores it from a
 * mirror.
 *
 * <p>A mirror that cannot be written leaves the {@link MirrorSet} before the next entry is applied,
 * and another disk takes its place.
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
 * are written before they are applied, but synced only once a second. It gives way if space is
 * short. If there are several disks on that device, the mirror and the replica are on different
 * disks: an operator may bring back the folder of one disk from an older state.
 *
 * <p>Threads: Ratis adds entries, one at a time; one of its own maintains the mirrors. Invariant:
 * every mirror of the newest set has all applied entries.
 */
public final class IndexMirrors implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(IndexMirrors.class);
  private static final int MIN_MIRROR_COUNT = 2;
  private static final String OWN_DEVICE = "";
  private static final String FOLDER = "index-mirror";
  private static final String SET_FILE = "set";
  private static final String OWN_SET_FILE = "mirrors";
  static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
  private static final Duration FIRST_POLL_INTERVAL = Duration.ofMillis(20);
  private static final Duration FIRST_MIRROR_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

  /** A mirror on the replica's own device leaves this space free, before the index needs it. */
  private static final long SPARE_BYTES = 2 * IndexFolder.MIN_FREE_BYTES;

  /** The order is fixed, so that a device always keeps the mirror on the same disk. */
  private static final Comparator<DiskLocation> BY_ID =
      Comparator.comparing(disk -> disk.disk().toString());

  private final Path home;
  private final Drive homeDrive;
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

  /** Disks to which the set is being written. */
  private final Set<DiskId> storing = ConcurrentHashMap.newKeySet();

  /** A disk on one drive. A new drive takes over the id of the disk, but none of its files. */
  private record Incarnation(DiskId disk, UUID id) {
    static Incarnation of(DiskLocation disk) {
      return new Incarnation(disk.disk(), disk.incarnation());
    }
  }

  /** The newest set that each disk was asked to store. */
  private final Map<Incarnation, MirrorSet> sent = new ConcurrentHashMap<>();

  /** Disks that have failed to store the set, and are asked again. */
  private final Set<DiskLocation> withoutSet = ConcurrentHashMap.newKeySet();

  /** True after the replica was abandoned: its threads may go on, but must change nothing. */
  private volatile boolean abandoned;

  /** The newest set that the replica has stored. No disk ever gets a newer one. */
  private volatile MirrorSet set = MirrorSet.NONE;

  /** The last set that the replica has tried to store. A failed write may have taken effect. */
  private MirrorSet proposed = MirrorSet.NONE;

  private Reserve reserve = Reserve.NONE;

  /** True if the next start must restore the replica. */
  private boolean isReplicaDamaged;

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
    homeDrive = Drives.of(Files.exists(home) ? home : home.toAbsolutePath().getParent());
    this.disks = () -> disks;
    this.memory = memory;
    set = newest(sets().values());
  }

  /**
   * Finds the mirrors of a replica, and restores the replica if it is missing or outdated.
   *
   * @param home the folder of the replica
   * @param disks the disks that can be read, with their drives
   * @throws IOException if the replica must be restored, but too few disks can be read
   */
  public static IndexMirrors open(Path home, List<DiskLocation> disks, RocksMemory memory)
      throws IOException {
    var mirrors = new IndexMirrors(home, disks, memory);
    mirrors.replaceDamaged();
    if (!mirrors.isCurrent()) {
      mirrors.restore("it is missing, damaged or outdated");
    }
    return mirrors;
  }

  /**
   * Lets writes wait longer for a mirror, whose drive may be asleep. Otherwise the whole index
   * would be copied to another disk at each waking. Called before {@link #begin}.
   */
  public synchronized void allowSpinUp(Duration time) {
    spinUpTime = time;
  }

  /**
   * Restores a replica in which an inspection has found damage. Without a sound mirror it is used
   * as it is, because most rows are readable.
   */
  private void replaceDamaged() throws IOException {
    if (Files.exists(damagedSet())) {
      Files.move(damagedSet(), ownSet(), StandardCopyOption.REPLACE_EXISTING);
      if (isCurrent() && restoreNewest("its files are damaged").isEmpty()) {
        LOG.error("index in {}: damaged, and no disk has a sound mirror of it", home);
      }
    }
  }

  /** Returns true if no mirror has entries that the replica lacks. */
  private boolean isCurrent() throws IOException {
    if (!IndexFolder.exists(home)) {
      return set.equals(MirrorSet.NONE);
    }
    if (set.equals(MirrorSet.NONE) && Files.notExists(ownSet())) {
      return true;
    }
    var own = readSet(ownSet(), Level.WARN);
    set = own.filter(found -> found.epoch() > set.epoch()).orElse(set);
    return own.equals(Optional.of(set));
  }

  /** Returns the set in a file; empty if the file is missing or damaged. */
  private static Optional<MirrorSet> readSet(Path file, Level ofDamage) throws IOException {
    return Damage.readIfSound(
        () -> MirrorSet.read(file),
        damage -> LOG.atLevel(ofDamage).setCause(damage).log("{}: cannot be read", file));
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
    return home.resolve(OWN_SET_FILE);
  }

  /** Returns the name of the replica's set while the replica is known to be damaged. */
  private Path damagedSet() {
    return home.resolve("mirrors-of-damaged");
  }

  /** Returns the copy of the set that survives the loss of the replica's folder alone. */
  private Path ownSetCopy() {
    return setCopy(home);
  }

  private static Path setCopy(Path home) {
    return home.resolveSibling(home.getFileName() + "-mirrors");
  }

  /**
   * Returns the epoch of the set that a replica has stored last; 0 if there is none. Of several
   * replicas of a store, the one with the highest epoch ran last.
   *
   * @param home the folder of the replica, which may be missing
   */
  public static long epoch(Path home) throws IOException {
    return readSet(setCopy(home), Level.DEBUG).map(MirrorSet::epoch).orElse(0L);
  }

  /**
   * Returns one disk for each device, by the device. A disk with the replica itself is the last
   * choice, and one with a mirror the first.
   */
  private Map<String, DiskLocation> devices() {
    var devices = new LinkedHashMap<String, DiskLocation>();
    var mirrored = set.disks();
    var replica = Path.of(homeDrive.folder());
    var tree = FailureDomains.ofServer(disks.get());
    var sorted =
        tree.folders().stream()
            .sorted(
                Comparator.comparing((DiskLocation disk) -> replica.startsWith(folder(disk)))
                    .thenComparing(disk -> !mirrored.contains(disk.disk()))
                    .thenComparing(BY_ID))
            .toList();
    for (var disk : sorted) {
      devices.putIfAbsent(device(tree, disk), disk);
    }
    return devices;
  }

  private static Path folder(DiskLocation disk) {
    return Path.of(disk.drive().folder());
  }

  private static Path mirrorFolder(DiskLocation disk) {
    return folder(disk).resolve(FOLDER);
  }

  /** Returns the name of a disk's physical drive, or {@link #OWN_DEVICE} if it has the replica. */
  private String device(FailureDomains tree, DiskLocation disk) {
    var drive = tree.drive(disk.disk());
    return tree.driveBelow(homeDrive).equals(Optional.of(drive)) ? OWN_DEVICE : drive.name();
  }

  /** Returns the newest readable set of each device. */
  private Map<String, MirrorSet> sets() throws IOException {
    var found = new HashMap<String, MirrorSet>();
    var tree = FailureDomains.ofServer(disks.get());
    for (var disk : tree.folders()) {
      addSet(found, device(tree, disk), mirrorFolder(disk).resolve(SET_FILE));
    }
    addSet(found, OWN_DEVICE, ownSetCopy());
    return found;
  }

  private static void addSet(Map<String, MirrorSet> found, String device, Path file)
      throws IOException {
    readSet(file, Level.DEBUG)
        .ifPresent(read -> found.merge(device, read, (one, other) -> newest(List.of(one, other))));
  }

  private static MirrorSet newest(Collection<MirrorSet> sets) {
    return sets.stream().max(Comparator.comparingLong(MirrorSet::epoch)).orElse(MirrorSet.NONE);
  }

  /**
   * Restores the replica's folder from a mirror.
   *
   * @throws IOException if there is no complete mirror, or if a newer set may be on the disks that
   *     cannot be read
   */
  public void restore(String reason) throws IOException {
    var found = sets().values();
    var newest = newest(found);
    if (found.size() * 2 <= newest.deviceCount()) {
      throw new IOException(
          "the index in "
              + home
              + " cannot be used ("
              + reason
              + "). It is restored by itself from a mirror if more than half of its "
              + newest.deviceCount()
              + " devices can be read, found "
              + found.size()
              + ". Mount the missing disks; if they are lost for good, run 'ninebark recover store' (or only its first step, 'ninebark recover index')");
    }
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
   * cannot be read may have a newer one.
   *
   * @return empty if the replica is current or if there is no mirror
   */
  public static Optional<Restored> recover(Path home, List<DiskLocation> disks, RocksMemory memory)
      throws IOException {
    var mirrors = new IndexMirrors(home, disks, memory);
    return mirrors.isCurrent()
        ? Optional.empty()
        : mirrors.restoreNewest("an operator recovers it");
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
    if (Files.exists(home.resolve(OWN_SET_FILE))) {
      Folders.sync(Files.copy(home.resolve(OWN_SET_FILE), successor.resolve(OWN_SET_FILE)));
      Folders.sync(successor);
    }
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
    // A recovery supersedes the mirrors by a set without any, which this call takes over.
    // A member may have no set, although a disk has kept that of the single server.
    boolean knowsOlderSet = !isCurrent() && readSet(ownSet(), Level.DEBUG).isPresent();
    return hasMirrors()
        && (knowsOlderSet || lastOwn.isEmpty() || anyEndsAfter(lastOwn.getAsLong()));
  }

  /** Returns the folders of the current mirrors that can be read. */
  public List<Path> readableFolders() throws IOException {
    return complete(set).stream().map(IndexMirrors::mirrorFolder).toList();
  }

  private boolean anyEndsAfter(long index) throws IOException {
    for (var disk : disks.get()) {
      if (set.disks().contains(disk.disk())
          && readMirror(disk, () -> Mirror.end(mirrorFolder(disk), index).index() > index)
              .orElse(false)) {
        return true;
      }
    }
    return false;
  }

  /** Copies the rows of the newest readable mirror into a new folder, and changes nothing else. */
  public Optional<Restored> copyRows(Path into) throws IOException {
    for (var disk : complete(newest(sets().values()))) {
      var restored = readMirror(disk, () -> new Restored(disk, copyRows(mirrorFolder(disk), into)));
      if (restored.isPresent()) {
        return restored;
      }
    }
    return Optional.empty();
  }

  /** Marks a replica that was recovered by other means as newer than all mirrors. */
  public static void supersede(Path home, List<DiskLocation> disks, RocksMemory memory)
      throws IOException {
    var mirrors = new IndexMirrors(home, disks, memory);
    if (!mirrors.set.equals(MirrorSet.NONE)) {
      mirrors.set.recovered(List.of()).write(mirrors.ownSet());
    }
  }

  /** Restores the replica from the newest readable mirror. */
  private Optional<Restored> restoreNewest(String reason) throws IOException {
    var newest = newest(sets().values());
    for (var disk : complete(newest)) {
      LOG.warn(
          "index in {}: {}; restoring it from the mirror on disk {}, {}",
          home,
          reason,
          disk.disk(),
          disk.drive());
      var restored = readMirror(disk, () -> new Restored(disk, build(mirrorFolder(disk))));
      if (restored.isPresent()) {
        Folders.delete(home);
        Files.move(work().resolve("index"), home, StandardCopyOption.ATOMIC_MOVE);
        Folders.sync(home.toAbsolutePath().getParent());
        Folders.delete(work());
        // The other mirrors may lack the last entry, which was never acknowledged.
        var recovered = newest.recovered(List.of(disk.disk()));
        recovered.write(ownSet());
        set = recovered;
        LOG.warn(
            "index in {}: restored, its newest change is of {}. {}",
            home,
            restored.get().newest(),
            sharesDevice(disk)
                ? "Only after a power failure may changes of the second after it be missing"
                : "No acknowledged change is missing");
        return restored;
      }
    }
    return Optional.empty();
  }

  /** Returns the readable disks with a mirror of this set, the one with most entries first. */
  private List<DiskLocation> complete(MirrorSet newest) throws IOException {
    var indexes = new LinkedHashMap<DiskLocation, Long>();
    for (var disk : disks.get()) {
      if (newest.disks().contains(disk.disk()) && !isOld(disk, newest)) {
        readMirror(disk, () -> Mirror.lastIndex(mirrorFolder(disk)))
            .ifPresent(index -> indexes.put(disk, index));
      }
    }
    return indexes.keySet().stream().sorted(Comparator.comparing(indexes::get).reversed()).toList();
  }

  /**
   * Returns true if a disk has returned to an older state: then its mirror lacks newer changes. A
   * disk whose set cannot be read may have a complete mirror.
   */
  private static boolean isOld(DiskLocation disk, MirrorSet newest) throws IOException {
    var own = readSet(mirrorFolder(disk).resolve(SET_FILE), Level.DEBUG);
    if (own.orElse(newest).epoch() >= newest.epoch()) {
      return false;
    }
    LOG.error(
        "the index mirror on disk {}, {}, is not used: it is an older state of this disk",
        disk.disk(),
        disk.drive());
    return true;
  }

  private boolean sharesDevice(DiskLocation disk) {
    // The disk may have gone offline since it was chosen.
    var all = Stream.concat(disks.get().stream(), Stream.of(disk)).distinct().toList();
    return device(FailureDomains.ofServer(all), disk).equals(OWN_DEVICE);
  }

  /** Returns the folder where a restored replica is built. */
  private Path work() {
    return home.resolveSibling(home.getFileName() + ".restored");
  }

  /** Builds a replica from the mirror in this folder, and returns the time of its last change. */
  private Instant build(Path mirror) throws IOException {
    var work = work();
    Folders.delete(work);
    Files.createDirectories(work);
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
    reserve = rows.reserve();
    last = rows.applied().index();
    var usable = new ArrayList<DiskLocation>();
    var unknown = new ArrayList<byte[]>();
    for (var disk : disks.get()) {
      if (set.disks().contains(disk.disk()) && isComplete(disk, lastOwn, unknown)) {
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

  /** Runs a round of a loop, which does not rest while a mirror or a set is on its way. */
  Duration maintain(MirroredRows rows, boolean isWanted, BackgroundLoop caller) throws IOException {
    var pause = maintain(rows, isWanted);
    boolean isSettled =
        joining.isEmpty() && dropped.isEmpty() && storing.isEmpty() && withoutSet.isEmpty();
    return isSettled ? pause : caller.dueIn(pause);
  }

  /** Does the same for {@link MemberMirrors}, whose group decides which entries are valid. */
  synchronized void beginInGroup(
      Supplier<List<DiskLocation>> source, long applied, long lastOwn, Duration timeout)
      throws IOException {
    disks = source;
    mirrorTimeout = timeout;
    last = applied;
    boolean isOwn = isCurrent();
    for (var disk : disks.get()) {
      try {
        if (isOwn
            && set.disks().contains(disk.disk())
            && isComplete(disk, lastOwn, new ArrayList<>())) {
          mirrors.add(mirror(disk, false));
        }
      } catch (DamagedIndexException ahead) {
        LOG.warn("the index mirror on disk {} is created again", disk.disk(), ahead);
      }
    }
    if (!set.equals(MirrorSet.NONE)) {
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
    if (!mirrors.isEmpty() && !isReplicaDamaged) {
      Files.move(ownSet(), damagedSet(), StandardCopyOption.REPLACE_EXISTING);
      isReplicaDamaged = true;
    }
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
            watch.await(activity) && (spinUpTime.isZero() || (wasWritten && !activity.isResting()));
        wasWritten = false;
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
    return !set.disks().isEmpty();
  }

  /**
   * Starts to keep the mirrors complete. Waits for the first ones, unless all disks share one
   * device or the index is large.
   *
   * @param source returns the disks that accept writes
   * @param fast selects the drives that get the mirrors as long as they have room
   */
  public void start(Supplier<List<DiskLocation>> source, Predicate<Drive> fast, Activity process)
      throws IOException {
    activity = process;
    isStarting = disks().isEmpty();
    isFast = fast;
    disks = source;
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
        .filter(set.disks()::contains)
        .toList();
  }

  /** Returns the protection of the replica. */
  public State state() {
    var complete = disks();
    int missingCount = Math.min(wantedCount(), otherDeviceCount) - complete.size();
    boolean hasOthers = otherDeviceCount > 0;
    return new State(
        Math.max(hasOthers && !withoutSet.isEmpty() ? 1 : 0, missingCount),
        hasOthers,
        isMirrored,
        complete);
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
    sent.clear();
    activity.noteChange();
  }

  /** Counts the devices again after a disk was removed, because a restore needs most of them. */
  public synchronized void recountDevices() throws IOException {
    requireInUse();
    publishSet();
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

  /** Returns when every mirror of the newest set has synced the entry. */
  public void require(long index, ByteBuffer content) throws IOException {
    add(index, content);
    for (var mirror : mirrors) {
      try {
        mirror.await(index, mirrorTimeout);
      } catch (InterruptedIOException stopping) {
        throw stopping;
      } catch (IOException unusable) {
        remove(mirror, Failures.describe(unusable));
      }
    }
    requireInUse();
  }

  private void requireInUse() throws IOException {
    if (abandoned) {
      throw new IOException("the index continues with another replica");
    }
  }

  private synchronized void remove(Mirror mirror, String reason) throws IOException {
    requireInUse();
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

  /**
   * Stores the next set in the replica's folder, then on the disks. Most devices suffice, because a
   * replica is only restored if most can be read. A disk with a mirror has stored the set when this
   * returns, unless it fails: without the set, its mirror would look like an older state.
   */
  private void publishSet(List<Mirror> included) throws IOException {
    var devices = devices();
    int count = devices.size() + (devices.containsKey(OWN_DEVICE) ? 0 : 1);
    if (count == 1 && included.isEmpty() && set.equals(MirrorSet.NONE)) {
      return;
    }
    proposed = newest(List.of(set, proposed)).next(count, disksOf(included));
    try (var _ = reserve.lendIfShort()) {
      proposed.write(isReplicaDamaged ? damagedSet() : ownSet());
      requireInUse();
      proposed.write(ownSetCopy());
    }
    set = proposed;
    var stored = new CountDownLatch(count / 2);
    var mirrored =
        devices.values().stream().filter(disk -> set.disks().contains(disk.disk())).toList();
    var tried = new CountDownLatch(mirrored.size());
    for (var disk : devices.values()) {
      storeSet(disk, stored::countDown, mirrored.contains(disk) ? tried::countDown : () -> {});
    }
    try {
      var deadline = Deadline.after(mirrorTimeout);
      if (!stored.await(deadline.left().toMillis(), TimeUnit.MILLISECONDS)
          || !tried.await(deadline.left().toMillis(), TimeUnit.MILLISECONDS)) {
        LOG.error("too few disks have stored the set of index mirrors {}", set);
      }
    } catch (InterruptedException stopping) {
      throw Interruptibly.failure("interrupted while the set of mirrors was stored");
    }
  }

  private static List<DiskId> disksOf(List<Mirror> included) {
    return included.stream().map(Mirror::disk).toList();
  }

  /** Repeats the publication of the set, if the last one has failed. */
  private synchronized void completeSet() throws IOException {
    if (proposed.epoch() > set.epoch()) {
      requireInUse();
      publishSet();
    }
  }

  /**
   * Starts to store the newest set on a disk, unless the disk still stores an earlier one.
   *
   * @param ended called after success, after a failure, and if nothing was started
   */
  private void storeSet(DiskLocation disk, Runnable stored, Runnable ended) {
    if (!storing.add(disk.disk())) {
      LOG.warn("disk {} has not stored the last set of index mirrors yet", disk.disk());
      ended.run();
      return;
    }
    var next = set;
    sent.put(Incarnation.of(disk), next);
    Thread.ofPlatform()
        .daemon()
        .name("index-mirror-set")
        .start(
            () -> {
              try (var _ = DriveUse.begin(folder(disk))) {
                Mirror.createFolder(mirrorFolder(disk));
                next.write(mirrorFolder(disk).resolve(SET_FILE));
                withoutSet.remove(disk);
                stored.run();
              } catch (IOException offline) {
                sent.remove(Incarnation.of(disk));
                LOG.atLevel(withoutSet.add(disk) ? Level.WARN : Level.DEBUG)
                    .log(
                        "disk {} cannot store the set of index mirrors: {}",
                        disk.disk(),
                        Failures.describe(offline));
              } finally {
                storing.remove(disk.disk());
                ended.run();
              }
            });
  }

  /**
   * Stores the newest set on disks that are new or were slow, or that share their device with
   * another disk.
   */
  private void storeSetEverywhere() {
    if (!abandoned && !set.equals(MirrorSet.NONE)) {
      var present = disks.get();
      sent.keySet().retainAll(present.stream().map(Incarnation::of).toList());
      withoutSet.retainAll(present);
      present.stream()
          .filter(
              disk -> !storing.contains(disk.disk()) && !set.equals(sent.get(Incarnation.of(disk))))
          .forEach(disk -> storeSet(disk, () -> {}, () -> {}));
    }
  }

  /** Returns true if there are no mirrors, and no files of former mirrors to delete. */
  boolean isIdle() {
    return mirrors.isEmpty()
        && joining.isEmpty()
        && dropped.isEmpty()
        && (!hasUnusedFiles || set.equals(MirrorSet.NONE));
  }

  /**
   * @param isWanted false to give up all mirrors
   */
  Duration maintain(MirroredRows rows, boolean isWanted) throws IOException {
    completeSet();
    storeSetEverywhere();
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
    if (hasUnusedFiles && dropped.isEmpty()) {
      deleteUnusedFiles();
      hasUnusedFiles = false;
    }
    otherDeviceCount = otherCount;
    isMirrored = !mirrors.isEmpty() || !joining.isEmpty();
    if (!Files.isDirectory(checkpoints())) {
      Files.createDirectories(checkpoints());
    }
    Stream.concat(mirrors.stream(), joining.stream())
        .forEach(
            mirror -> mirror.copyBaseIfDue(rows, checkpoints().resolve(mirror.disk().toString())));
    return (isStarting || mirrors.isEmpty()) && !joining.isEmpty()
        ? FIRST_POLL_INTERVAL
        : POLL_INTERVAL;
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
      if (mirrors.size() + joining.size() < wantedCount() + (isBetter ? 1 : 0) && !isUsed(disk)) {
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
      if (!isUsed(disk) && (relieved.remove(disk.disk()) || sharesDevice(disk))) {
        try (var _ = DriveUse.begin(folder(disk))) {
          Mirror.delete(mirrorFolder(disk));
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
    return free > SPARE_BYTES + needed && (exists || reserve.shortage().isEmpty());
  }

  private synchronized void join(DiskLocation disk) throws IOException {
    joining.add(mirror(disk, true));
  }

  private void admit(Mirror mirror) throws IOException {
    try {
      // Most entries are synced before the lock stops further ones.
      mirror.await(lastAdded(), mirrorTimeout);
    } catch (InterruptedIOException stopping) {
      throw stopping;
    } catch (IOException unusable) {
      LOG.warn("disk {} gets no mirror of the index", mirror.disk(), unusable);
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
    abandoned = true;
    end();
  }

  @Override
  public List<Worker> workers() {
    return List.copyOf(loop.stream().toList());
  }

  /** Stops to maintain the mirrors, before the disks are closed. They still receive entries. */
  @Override
  public void close() {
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
    awaitStored();
  }

  /** Waits until no thread writes the set to a disk, unless a device does not respond. */
  private void awaitStored() {
    var deadline = Deadline.after(CLOSE_TIMEOUT);
    try {
      while (!storing.isEmpty() && !deadline.left().isZero()) {
        pause();
      }
    } catch (IOException stopping) {
      LOG.debug("disks {} may still store the set of index mirrors", storing, stopping);
    }
  }
}
