package ninebark.metadata.mirror;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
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
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import ninebark.metadata.mirror.Quorum.Witness;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.FailureDomains;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.file.DriveUse;
import ninebark.storagenode.file.Drives;
import ninebark.storagenode.file.KeptFolders;
import ninebark.storagenode.file.PinnedFolder;
import ninebark.storagenode.file.RealDiskFiles;
import ninebark.storagenode.file.Reserve;
import ninebark.storagenode.file.Shortage;
import ninebark.storagenode.file.StalledDevices;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The data folder and the disks of a server, as the places that store its set of mirrors. It reads
 * them for {@link StartDecision}, and writes them for {@link SetChanges}.
 *
 * <p>Threads: one change at a time. Each write to a disk has a thread of its own, because the drive
 * may never respond.
 */
final class Witnesses {
  private static final Logger LOG = LoggerFactory.getLogger(Witnesses.class);
  static final String OWN_DEVICE = "";
  private static final Duration QUORUM_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration CLOSE_POLL_INTERVAL = Duration.ofMillis(20);

  /**
   * The turn to write each disk. It belongs to the process, because a thread that waits for a drive
   * may outlive its store, and must not overwrite what the next store has written.
   */
  private static final Map<Path, Semaphore> TURNS = new ConcurrentHashMap<>();

  /** The last sets of the replicas that have failed in this process, which so keeps running. */
  private static final Set<UUID> ABANDONED = ConcurrentHashMap.newKeySet();

  private final Path home;
  private final Drive homeDrive;
  private final Witness dataFolder;
  private final SetChanges changes;

  /** What each disk should hold. The set is one that this server has made. */
  private record Content(Proposals proposals, MirrorSet set) {}

  private volatile Content content = new Content(Proposals.NONE, MirrorSet.NONE);

  /** What each disk has stored, by the id of its witness. */
  private final Map<String, Content> stored = new ConcurrentHashMap<>();

  /**
   * The disks with which the last set was made. They may no longer be listed, but still respond.
   */
  private List<DiskLocation> former = List.of();

  /** The ids of the disks whose last write has failed. */
  private final Set<String> failing = ConcurrentHashMap.newKeySet();

  private final Map<Thread, String> writers = new ConcurrentHashMap<>();
  private volatile boolean isAbandoned;

  /** True from the beginning of a change until it has succeeded. */
  private volatile boolean isChanging;

  /** The time for which a change waits for a disk with a mirror, if the others are enough. */
  volatile Duration timeout = Duration.ZERO;

  volatile Reserve reserve = Reserve.NONE;
  volatile IndexMirrors.BeforeKeeping beforeKeeping = () -> {};

  /** The file for the set of the replica, which has another name while the replica is damaged. */
  volatile Path replicaSet;

  /** Reads the drives, and changes nothing. */
  Witnesses(Path home, List<DiskLocation> disks) throws IOException {
    this.home = home;
    var parent = home.toAbsolutePath().getParent();
    homeDrive = Drives.of(Files.exists(home) ? home : parent);
    var id = SetFiles.beside(home).readProposals().orElse(Proposals.NONE).holder();
    dataFolder =
        new Witness(
            id.isEmpty() ? UUID.randomUUID().toString() : id,
            OWN_DEVICE,
            Drives.of(parent).folder());
    replicaSet = SetFiles.ofReplica(home);
    changes = new SetChanges(decide(disks));
  }

  StartDecision decide(List<DiskLocation> disks) throws IOException {
    var all = new ArrayList<>(List.of(ofDataFolder()));
    var tree = FailureDomains.ofServer(disks);
    for (var disk : disks) {
      all.add(SetFiles.on(disk).read(witness(tree, disk), Optional.of(disk.disk())));
    }
    return StartDecision.of(all, ofReplica(), ABANDONED);
  }

  private MirrorSet ofReplica() throws IOException {
    return SetFiles.readSet(SetFiles.ofReplica(home)).orElse(MirrorSet.NONE);
  }

  /** The replica gets each set just before the copy beside it does. */
  Holding ofDataFolder() throws IOException {
    var copy = SetFiles.beside(home).read(dataFolder, Optional.empty());
    var own = ofReplica();
    return own.epoch() > copy.set().epoch()
        ? new Holding(
            dataFolder, copy.disk(), own, copy.proposals(), copy.stopped(), copy.unreadable())
        : copy;
  }

  SetChanges changes() {
    return changes;
  }

  Drive homeDrive() {
    return homeDrive;
  }

  /** Returns the name of a disk's physical drive, or {@link #OWN_DEVICE} if it has the replica. */
  String device(FailureDomains tree, DiskLocation disk) {
    var drive = tree.drive(disk.disk());
    return tree.driveBelow(homeDrive).equals(Optional.of(drive)) ? OWN_DEVICE : drive.name();
  }

  private Witness witness(FailureDomains tree, DiskLocation disk) {
    return new Witness(id(disk), device(tree, disk), disk.drive().folder());
  }

  /** A disk that has lost shards to a bad sector still has its set, and so keeps its vote. */
  private static String id(DiskLocation disk) {
    return disk.disk() + "/" + Long.toHexString(DiskLocation.lineageOf(disk.incarnation()));
  }

  /** Returns the witnesses for a set. A folder inside another one on its drive has no vote. */
  private List<Witness> among(List<DiskLocation> disks) {
    var tree = FailureDomains.ofServer(disks);
    var all = new ArrayList<Witness>();
    for (var disk : disks) {
      var one = witness(tree, disk);
      if (!one.drive().equals(OWN_DEVICE) || !isInside(one.folder(), dataFolder.folder())) {
        all.add(one);
      }
    }
    if (!all.isEmpty() && holderOfDataFolder(disks).isEmpty()) {
      all.add(dataFolder);
    }
    all.sort(Comparator.comparing(Witness::id));
    return all;
  }

  private Optional<DiskLocation> holderOfDataFolder(List<DiskLocation> disks) {
    return disks.stream()
        .filter(disk -> isInside(dataFolder.folder(), disk.drive().folder()))
        .findFirst();
  }

  private static boolean isInside(String folder, String outer) {
    return Path.of(folder).startsWith(outer);
  }

  /** Returns true if the last change has failed, or if these disks call for other witnesses. */
  boolean isChangeDue(List<DiskLocation> disks) {
    if (isChanging || changes.set().equals(MirrorSet.NONE)) {
      return isChanging;
    }
    var now = among(disks);
    var before = changes.witnesses();
    // A disk that keeps failing must not cause a change in each round.
    return !now.containsAll(before)
        || now.stream().anyMatch(one -> !before.contains(one) && !failing.contains(one.id()));
  }

  /**
   * Makes a set with these mirrors the newest.
   *
   * @throws MissingDrivesException without a quorum; then the old mirrors must get all entries
   */
  void publish(List<DiskLocation> disks, List<DiskId> mirrors) throws IOException {
    var present = among(disks);
    if (present.isEmpty() && mirrors.isEmpty() && changes.set().equals(MirrorSet.NONE)) {
      return;
    }
    var targets = new ArrayList<>(disks);
    if (!changes.missing(ids(targets)).isEmpty()) {
      var listed = ids(disks);
      former.stream()
          .filter(disk -> !listed.contains(id(disk)) && responds(disk))
          .forEach(targets::add);
    }
    if (!changes.missing(ids(targets)).isEmpty()) {
      throw new MissingDrivesException(changes.missing(ids(targets)));
    }
    var round = new Round(targets, mirrors);
    isChanging = true;
    try {
      changes.publish(present, mirrors, round);
    } catch (MissingDrivesException missing) {
      throw round.shortage.orElse(missing);
    }
    isChanging = false;
    former = disks;
  }

  private Set<String> ids(List<DiskLocation> disks) {
    var ids = new HashSet<>(Set.of(dataFolder.id()));
    disks.forEach(disk -> ids.add(id(disk)));
    return ids;
  }

  private static boolean responds(DiskLocation disk) {
    try {
      return StalledDevices.call(SetFiles.diskFolder(disk), SetFiles.on(disk)::readProposals)
          .filter(found -> found.holder().equals(id(disk)))
          .isPresent();
    } catch (IOException _) {
      return false;
    }
  }

  /** The writes of one change. */
  private final class Round implements SetChanges.Storage {
    private final List<DiskLocation> targets;
    private final List<DiskId> mirrors;
    private volatile Optional<IOException> shortage = Optional.empty();

    private record Outcome(DiskLocation disk, boolean isStored) {}

    Round(List<DiskLocation> targets, List<DiskId> mirrors) {
      this.targets = targets;
      this.mirrors = mirrors;
    }

    @Override
    public Set<String> propose(Proposals proposals, Predicate<Set<String>> isEnough)
        throws IOException {
      requireInUse();
      var files = SetFiles.beside(home);
      if (proposals.history().equals(History.FIRST)
          && proposals.quorums().stream().allMatch(one -> one.witnesses().isEmpty())
          && Files.notExists(files.proposals())) {
        // A server with a single folder has nothing to propose.
        return ids(List.of());
      }
      try (var _ = reserve.lendIfShort()) {
        proposals.heldBy(dataFolder.id()).write(files.proposals());
      }
      content = new Content(proposals, content.set);
      return storeOnTargets(isEnough);
    }

    @Override
    public Set<String> install(MirrorSet set, Predicate<Set<String>> isEnough) throws IOException {
      try (var _ = reserve.lendIfShort()) {
        requireInUse();
        set.write(replicaSet);
        requireInUse();
        set.write(SetFiles.beside(home).set());
      }
      content = new Content(content.proposals, set);
      return storeOnTargets(isEnough);
    }

    /** Also waits for the disks with mirrors, which would otherwise look like an older state. */
    private Set<String> storeOnTargets(Predicate<Set<String>> isEnough) throws IOException {
      var outcomes = new LinkedBlockingQueue<Outcome>();
      var open = new HashMap<DiskId, DiskLocation>();
      for (var disk : targets) {
        open.put(disk.disk(), disk);
        startWriter(
            disk,
            failure -> {
              shortage = failure.filter(one -> Shortage.of(one).isPresent()).or(() -> shortage);
              outcomes.add(new Outcome(disk, failure.isEmpty()));
            });
      }
      var ids = ids(List.of());
      var ofMirrors = Deadline.after(timeout);
      var ofQuorum = Deadline.after(timeout.plus(QUORUM_TIMEOUT));
      try {
        while (!open.isEmpty()
            && !(isEnough.test(ids) && mirrors.stream().noneMatch(open::containsKey))) {
          var left = (isEnough.test(ids) ? ofMirrors : ofQuorum).left();
          var next = outcomes.poll(left.toMillis(), TimeUnit.MILLISECONDS);
          if (next == null) {
            break;
          }
          open.remove(next.disk.disk());
          if (next.isStored) {
            ids.add(id(next.disk));
          }
        }
      } catch (InterruptedException stopping) {
        throw Interruptibly.failure("interrupted while the set of mirrors was stored");
      }
      requireInUse();
      return ids;
    }
  }

  /** Stores the newest set on the disks that are new, or were slow or failing. */
  void storeEverywhere(List<DiskLocation> disks) {
    var ids = ids(disks);
    stored.keySet().retainAll(ids);
    failing.retainAll(ids);
    for (var disk : disks) {
      if (!content.set.equals(MirrorSet.NONE)
          && !content.equals(stored.get(id(disk)))
          && !writers.containsValue(id(disk))) {
        startWriter(disk, _ -> {});
      }
    }
  }

  /** Makes the next {@link #storeEverywhere} write all files again, which repairs them. */
  void forgetStored() {
    stored.replaceAll((_, _) -> new Content(Proposals.NONE, MirrorSet.NONE));
  }

  /** Returns true if the files of a mirror on this disk, if any, are known to be superseded. */
  boolean mayReplaceMirror(DiskLocation disk) {
    return stored.containsKey(id(disk)) || changes.set().equals(MirrorSet.NONE);
  }

  boolean hasFailingDisk() {
    return !failing.isEmpty();
  }

  boolean isWriting() {
    return !writers.isEmpty();
  }

  boolean isSettled() {
    return writers.isEmpty() && failing.isEmpty() && !isChanging;
  }

  private void startWriter(DiskLocation disk, Consumer<Optional<IOException>> ended) {
    var thread =
        Thread.ofPlatform()
            .daemon()
            .name("index-mirror-set")
            .unstarted(() -> {
              try {
                ended.accept(tryStore(disk));
              } finally {
                writers.remove(Thread.currentThread());
              }
            });
    writers.put(thread, id(disk));
    thread.start();
  }

  private Optional<IOException> tryStore(DiskLocation disk) {
    var folder = SetFiles.diskFolder(disk);
    var turn = TURNS.computeIfAbsent(folder, _ -> new Semaphore(1, true));
    try {
      if (!turn.tryAcquire(timeout.plus(QUORUM_TIMEOUT).toMillis(), TimeUnit.MILLISECONDS)) {
        throw new IOException("its device does not respond");
      }
      try (var _ = DriveUse.begin(folder)) {
        storeWithReserve(disk);
      } finally {
        turn.release();
      }
      failing.remove(id(disk));
      return Optional.empty();
    } catch (IOException | InterruptedException offline) {
      LOG.atLevel(failing.add(id(disk)) ? Level.WARN : Level.DEBUG)
          .log(
              "disk {} cannot store the set of index mirrors: {}",
              disk.disk(),
              Failures.describe(offline));
      return Optional.of(new IOException(offline));
    }
  }

  /** Even a server whose drives are all full must start and delete, which needs their votes. */
  private void storeWithReserve(DiskLocation disk) throws IOException {
    try {
      store(disk);
    } catch (IOException failure) {
      if (Shortage.of(failure).isEmpty()) {
        throw failure;
      }
      try (var _ = new RealDiskFiles(SetFiles.diskFolder(disk)).reserve().lendAll()) {
        store(disk);
      }
    }
  }

  private void store(DiskLocation disk) throws IOException {
    requireInUse();
    var files = SetFiles.on(disk);
    var folder = SetFiles.mirrorFolder(disk);
    if (!stored.containsKey(id(disk))) {
      keepOtherHistory(disk);
    }
    var next = content;
    var last = stored.getOrDefault(id(disk), new Content(Proposals.NONE, MirrorSet.NONE));
    boolean isNew = Files.notExists(files.set());
    Mirror.createFolder(PinnedFolder.locate(folder));
    if (!next.proposals.equals(Proposals.NONE)
        && (isNew || !next.proposals.equals(last.proposals))) {
      next.proposals.heldBy(id(disk)).write(files.proposals());
    }
    if (!next.set.equals(MirrorSet.NONE) && (isNew || !next.set.equals(last.set))) {
      next.set.write(files.set());
    }
    stored.put(id(disk), next);
  }

  private void keepOtherHistory(DiskLocation disk) throws IOException {
    var found = SetFiles.on(disk).read(new Witness(id(disk), "", ""), Optional.of(disk.disk()));
    var folder = SetFiles.mirrorFolder(disk);
    if (!supersedes(found) && Mirror.hasBase(folder)) {
      keep(folder);
    }
  }

  /** Returns true if the newest set has all changes of a holding, or if that is a damaged copy. */
  boolean supersedes(Holding other) {
    return other.unreadable() == Holding.Unreadable.PROPOSALS
        ? other.set().epoch() <= changes.set().epoch()
        : changes.history().supersedes(changes.set(), other);
  }

  /** Sets a replica or a mirror aside, because it may have changes that no other copy has. */
  void keep(Path folder) throws IOException {
    beforeKeeping.run();
    var kept = KeptFolders.keep(folder, KeptFolders.Kind.HISTORY);
    LOG.warn("{} may have changes that the index lacks, and is kept as {}", folder, kept);
  }

  void requireInUse() throws IOException {
    if (isAbandoned) {
      throw new IOException("the index continues with another replica");
    }
  }

  /** Ends all writes. The next replica of this process may continue with half of the witnesses. */
  void abandon() {
    isAbandoned = true;
    if (!content.set.equals(MirrorSet.NONE)) {
      ABANDONED.add(content.set.id());
      ABANDONED.add(changes.set().id());
    }
  }

  /**
   * Waits for the last writes, unless a device does not respond. Then notes that the server has
   * stopped, which passes its right to win a tie to the side with the data folder.
   */
  void end() {
    var deadline = Deadline.after(QUORUM_TIMEOUT);
    try {
      while (!writers.isEmpty() && !deadline.left().isZero()) {
        Interruptibly.sleep(CLOSE_POLL_INTERVAL, "interrupted while the set was stored");
      }
      var last = content.set;
      if (!isAbandoned && !isChanging && !last.equals(MirrorSet.NONE) && !among(former).isEmpty()) {
        var files = holderOfDataFolder(former).map(SetFiles::on).orElse(SetFiles.beside(home));
        var _ =
            StalledDevices.call(
                files.set(),
                () -> {
                  files.noteStop(last);
                  return last;
                });
      }
    } catch (IOException failure) {
      LOG.debug("the stop is not noted, so the next start needs most of the drives", failure);
    }
  }
}
