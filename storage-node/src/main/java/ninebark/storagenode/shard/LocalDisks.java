package ninebark.storagenode.shard;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskFault;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskInspector;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.Disks;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Damage;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.file.Drives;
import ninebark.storagenode.file.FolderInUseException;
import ninebark.storagenode.file.FolderLocks;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.PinnedFolder;
import ninebark.storagenode.file.PlatformFiles;
import ninebark.storagenode.file.PrivateFolder;
import ninebark.storagenode.file.RealDiskFiles;
import ninebark.storagenode.file.StalledDevices;
import ninebark.storagenode.units.Amounts;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The disks of this process. Each disk is a folder {@code disks/<az>/<name>} of the data folder.
 *
 * <p>The identity file identifies a disk, not its path. A disk whose folder is missing or
 * unreadable is offline, and the others start.
 *
 * <p>Each disk is a {@link LocalDisk}, whose own thread changes its state. It is <em>online</em>
 * while its {@link ShardStore} is open. It is <em>offline</em> while its folder is missing or its
 * shard index is being rebuilt, and returns by itself. It is <em>released</em> when an operator
 * wants to replace its drive, until an empty folder has taken its place or the replacement is
 * cancelled.
 *
 * <p>A folder without an identity is ignored, because an empty folder may be a mount point whose
 * device is not mounted. An operator may offer an empty folder by creating a file {@code ADOPT} in
 * it. The folder then becomes the disk that is missing in its AZ, and repair fills it from the
 * other shards.
 *
 * <p>A disk that was released for its replacement stays released after a restart, because the file
 * {@code disks/released-<disk>} names its incarnation. Earlier releases ignore that file.
 */
public final class LocalDisks implements Disks {
  /** Time between two checks of the free space, of a suspect disk and of garbage. */
  private static final Duration MAINTENANCE_INTERVAL = Duration.ofSeconds(1);

  /** The time for which a server waits for the rebuild of a shard index before it starts. */
  private static final Duration REBUILD_WAIT = Duration.ofSeconds(5);

  /**
   * The bytes of drives for which a byte of the machine's memory is enough. The containers of a
   * terabyte take 1 MB of heap. They may fill a third of the heap, which is a quarter of the
   * memory.
   */
  private static final long DRIVE_BYTES_PER_MEMORY_BYTE = 1_000_000 / 12;

  /** RocksDB's write buffer for the list of shards of one disk. */
  private static final int INDEX_BUFFER_BYTES = 1 << 20;

  private static final Logger LOG = LoggerFactory.getLogger(LocalDisks.class);
  private static final String FOLDER = "disks";
  private static final String INDEX_FOLDER = "index";
  private static final String ADOPT_FILE = "ADOPT";

  private final Map<DiskId, LocalDisk> disks = new ConcurrentHashMap<>();

  /** The number of disks to create in one AZ, on one node. */
  public record Layout(String az, String node, int diskCount) {}

  private final DiskOpener opener;

  private record DiskOpener(
      Path dataFolder,
      UUID cluster,
      ShardStoreConfig config,
      RocksMemory memory,
      MeterRegistry registry,
      Activity activity,
      Map<DiskId, ErrorCounter> counters) {
    DiskOpener(
        Path dataFolder,
        UUID cluster,
        ShardStoreConfig config,
        RocksMemory memory,
        MeterRegistry registry,
        Activity activity) {
      this(dataFolder, cluster, config, memory, registry, activity, new ConcurrentHashMap<>());
    }

    ShardStore open(Found found, ReplayProgress progress) throws IOException {
      var errors = errors(found.identity.disk(), Optional.of(found));
      mountNote(found.identity.disk()).remember(found.folder);
      return LocalDisks.open(
          found.folder, found.identity, config, memory, registry, progress, errors);
    }

    MountNote mountNote(DiskId disk) {
      return new MountNote(dataFolder.resolve(FOLDER).resolve("mount-" + disk));
    }

    /** Returns the counter of a disk, which outlasts the stores that are opened for it. */
    ErrorCounter errors(DiskId disk, Optional<Found> found) {
      var file = dataFolder.resolve(FOLDER).resolve("errors-" + disk);
      var incarnation = found.map(one -> one.identity.incarnation());
      return counters.computeIfAbsent(
          disk, _ -> ErrorCounter.load(file, incarnation, InstantSource.system()));
    }

    LocalDisk.Opener openerOf(DiskLocation location) {
      return new LocalDisk.Opener() {
        // The incarnation for the next new drive, by which a failed attempt is continued.
        private UUID next = UUID.randomUUID();

        @Override
        public Optional<ShardStore> open(ReplayProgress progress) throws IOException {
          next = UUID.randomUUID();
          return DiskOpener.this.open(location.disk(), progress);
        }

        @Override
        public Optional<ShardStore> openNew(Drive before) throws IOException {
          var store = DiskOpener.this.openNew(location, before, next);
          if (store.isPresent()) {
            next = UUID.randomUUID();
          }
          return store;
        }

        @Override
        public void onReplaced() throws IOException {
          forgetRelease(location.disk());
        }
      };
    }

    Path releaseFile(DiskId disk) {
      return dataFolder.resolve(FOLDER).resolve("released-" + disk);
    }

    /** Returns true unless the disk was never released, or has got a new drive since. */
    boolean isReleased(DiskId disk, Optional<Found> found) throws IOException {
      if (!Files.exists(releaseFile(disk))) {
        return false;
      }
      var released = Files.readString(releaseFile(disk), StandardCharsets.ISO_8859_1).strip();
      return found.stream().allMatch(one -> one.identity.incarnation().toString().equals(released));
    }

    void forgetRelease(DiskId disk) throws IOException {
      if (Files.deleteIfExists(PinnedFolder.locate(releaseFile(disk)))) {
        fsyncFolder(dataFolder.resolve(FOLDER));
      }
    }

    /** Turns the empty folder that replaced a disk's folder into this disk. */
    private Optional<ShardStore> openNew(DiskLocation location, Drive before, UUID incarnation)
        throws IOException {
      var folder = Path.of(before.folder());
      if (before.folder().isEmpty() || !Files.isDirectory(folder)) {
        return Optional.empty();
      }
      // If the disk had its own file system, a folder without one is only the mount point of a
      // device that is not mounted yet.
      if (before.isMounted() && !Drives.of(folder).isMounted()) {
        return Optional.empty();
      }
      if (!isVacant(folder)
          && identity(folder).filter(found -> found.incarnation().equals(incarnation)).isEmpty()) {
        if (identity(folder).isPresent()) {
          // The old drive is still there.
          return Optional.empty();
        }
        throw new FileAlreadyExistsException(
            folder.toString(), null, "found files, expected an empty file system for a new disk");
      }
      mountNote(location.disk()).requireDrive(folder);
      var wanted =
          new DiskIdentity(cluster, location.disk(), location.node(), location.az(), incarnation);
      var identity = ShardStore.initialize(new RealDiskFiles(folder), wanted);
      fsyncFolder(folder);
      return Optional.of(open(new Found(folder, identity), ReplayProgress.UNTIL_DONE));
    }

    /**
     * Searches all folders for a disk and opens it. The folders of other disks are only read,
     * because an operator may be emptying or unmounting one of them.
     */
    Optional<ShardStore> open(DiskId disk, ReplayProgress progress) throws IOException {
      var own = diskFolders(dataFolder).stream().filter(folder -> mayHold(folder, disk)).toList();
      var found = Optional.ofNullable(find(own, cluster).disks.get(disk));
      return found.isPresent() ? Optional.of(open(found.get(), progress)) : Optional.empty();
    }
  }

  private LocalDisks(DiskOpener opening) {
    this.opener = opening;
  }

  private void addDisk(
      DiskLocation location, Optional<ShardStore> store, DiskStatus offlineStatus) {
    var disk =
        new LocalDisk(
            location,
            store,
            offlineStatus,
            opener.openerOf(location),
            () -> storesExcept(location.disk()),
            MAINTENANCE_INTERVAL,
            opener.registry,
            opener.errors(location.disk(), Optional.empty()));
    if (offlineStatus.fault().equals(Optional.of(DiskFault.REPLACED))) {
      disk.replace();
    }
    disks.put(location.disk(), disk);
    disk.start(opener.activity);
  }

  private List<ShardStore> storesExcept(DiskId excluded) {
    return disks.values().stream()
        .filter(disk -> !disk.location().disk().equals(excluded))
        .flatMap(disk -> disk.store().stream())
        .toList();
  }

  /** Creates and opens a new disk in an AZ of this process, which may then join the cluster map. */
  public synchronized DiskLocation add(List<DiskLocation> known, String az, Supplier<UUID> newIds)
      throws IOException {
    var neighbour =
        known.stream()
            .filter(location -> location.az().equals(az))
            .findFirst()
            .orElseThrow(() -> new IOException("no disk in '" + az + "' on this node"));
    int count =
        (int) known.stream().filter(location -> location.az().equals(az)).count()
            + removedCount(known, az)
            + 1;
    var joining =
        extend(
            opener.dataFolder,
            opener.cluster,
            known,
            List.of(new Layout(az, neighbour.node(), count)),
            opener.config,
            newIds);
    var location =
        joining.stream()
            .filter(one -> one.az().equals(az) && !disks.containsKey(one.disk()))
            .findFirst()
            .orElseThrow(() -> new IOException("cannot create a disk in " + az));
    // The weight equals that of the other disks, which share the device with the new one.
    var store = opener.open(location.disk(), ReplayProgress.UNTIL_DONE);
    var joined =
        place(store.orElseThrow().identity(), neighbour.weight()).withDrive(location.drive());
    addDisk(joined, store, DiskStatus.OFFLINE);
    return joined;
  }

  /**
   * Returns the number of disks that were removed from the map but still have their folders. These
   * count as existing disks.
   */
  private int removedCount(List<DiskLocation> known, String az) throws IOException {
    var inMap = known.stream().map(DiskLocation::disk).collect(Collectors.toSet());
    return (int)
        find(opener.dataFolder, opener.cluster).disks.values().stream()
            .filter(found -> found.identity.az().equals(az))
            .filter(found -> !inMap.contains(found.identity.disk()))
            .filter(found -> wasUsed(found.folder))
            .count();
  }

  /**
   * Creates the disks that do not exist yet, and returns the locations of all. Existing disks keep
   * their identity, so an interrupted first start can be retried.
   */
  public static List<DiskLocation> create(
      Path dataFolder,
      UUID cluster,
      List<Layout> layout,
      ShardStoreConfig config,
      Supplier<UUID> newIds)
      throws IOException {
    List<DiskLocation> locations = new ArrayList<>();
    int count = layout.stream().mapToInt(Layout::diskCount).sum();
    for (var azLayout : layout) {
      for (int number = 0; number < azLayout.diskCount; number++) {
        var folder = dataFolder.resolve(FOLDER).resolve(azLayout.az).resolve("disk-" + number);
        locations.add(make(folder, cluster, azLayout, config, count, newIds));
      }
      fsyncFolder(dataFolder.resolve(FOLDER).resolve(azLayout.az));
    }
    fsyncFolder(dataFolder.resolve(FOLDER));
    fsyncFolder(dataFolder);
    return locations;
  }

  /**
   * Creates the disks of a layout that do not exist yet, so that they may join the cluster map. A
   * missing folder does not cause a new disk, because its disk is offline and may come back. A disk
   * that was removed from the map causes none either. Uses disks that an earlier start created and
   * never opened.
   *
   * @param known the disks of the map
   * @return the disks that are not in the map yet
   */
  public static List<DiskLocation> extend(
      Path dataFolder,
      UUID cluster,
      List<DiskLocation> known,
      List<Layout> layout,
      ShardStoreConfig config,
      Supplier<UUID> newIds)
      throws IOException {
    var inMap = known.stream().map(DiskLocation::disk).collect(Collectors.toSet());
    int count = layout.stream().mapToInt(Layout::diskCount).sum();
    Map<String, Integer> existing = new HashMap<>();
    known.forEach(location -> existing.merge(location.az(), 1, Integer::sum));
    List<DiskLocation> joining = new ArrayList<>();
    for (var found : find(dataFolder, cluster).disks.values()) {
      if (!inMap.contains(found.identity.disk())) {
        existing.merge(found.identity.az(), 1, Integer::sum);
        if (!wasUsed(found.folder)) {
          joining.add(place(found.folder, found.identity, config, count));
        }
      }
    }
    for (var azLayout : layout) {
      var az = dataFolder.resolve(FOLDER).resolve(azLayout.az);
      for (int number = existing.getOrDefault(azLayout.az, 0);
          number < azLayout.diskCount;
          number++) {
        joining.add(make(newDiskFolder(az, number), cluster, azLayout, config, count, newIds));
      }
      if (!joining.isEmpty() && Files.isDirectory(az)) {
        fsyncFolder(az);
      }
    }
    if (!joining.isEmpty()) {
      fsyncFolder(dataFolder.resolve(FOLDER));
    }
    return joining;
  }

  /** Returns an unused name for a new disk inside the data folder. */
  private static Path newDiskFolder(Path az, int from) {
    int number = from;
    while (Files.exists(az.resolve("disk-" + number), LinkOption.NOFOLLOW_LINKS)) {
      number++;
    }
    return az.resolve("disk-" + number);
  }

  /**
   * Turns a folder into a disk, unless it is a disk already, and returns its location.
   *
   * @param count the number of disks among which a file system is divided if they share it
   */
  public static DiskLocation make(
      Path folder,
      UUID cluster,
      Layout azLayout,
      ShardStoreConfig config,
      int count,
      Supplier<UUID> newIds)
      throws IOException {
    Files.createDirectories(folder);
    var wanted =
        new DiskIdentity(
            cluster, new DiskId(newIds.get()), azLayout.node, azLayout.az, UUID.randomUUID());
    var identity = ShardStore.initialize(new RealDiskFiles(folder), wanted);
    if (!identity.cluster().equals(cluster)) {
      throw new IOException(
          folder + " belongs to cluster " + identity.cluster() + ", expected " + cluster);
    }
    return place(folder, identity, config, count);
  }

  private static DiskLocation place(
      Path folder, DiskIdentity identity, ShardStoreConfig config, int count) throws IOException {
    var drive = Drives.of(folder);
    // The weight of a whole drive must not depend on how many disks there were when it joined.
    long share = new RealDiskFiles(folder).capacityBytes() / (drive.isMounted() ? 1 : count);
    return place(identity, Math.min(config.maxBytes(), share)).withDrive(drive);
  }

  private static DiskLocation place(DiskIdentity identity, long weight) {
    return new DiskLocation(
            identity.disk(), identity.node(), identity.node(), identity.az(), weight)
        .withIncarnation(identity.incarnation());
  }

  /**
   * Returns true if any disk of this data folder was ever opened; then an index with its disks must
   * exist.
   */
  public static boolean wereUsed(Path dataFolder) throws IOException {
    return diskFolders(dataFolder).stream().anyMatch(LocalDisks::wasUsed);
  }

  /**
   * Locks the folders of disks for a start or a recovery, and changes nothing. A start writes to
   * the mirrors of the index before it opens the disks, so the locks of the shard stores would come
   * too late. These locks should end when the disks are open, because they keep the drives from
   * being unmounted.
   *
   * @throws FolderInUseException if another process has locked or opened one of them
   */
  public static void lock(Collection<Path> folders, FolderLocks locks) throws FolderInUseException {
    // In the same order, one of two simultaneous starts gets all the disks.
    for (var folder : folders.stream().sorted().toList()) {
      locks.add(folder);
      new RealDiskFiles(folder).requireUnused(ShardStore.LOCK_FILE);
    }
  }

  /** Returns true if the disk was ever opened, which creates its index. */
  public static boolean wasUsed(Path folder) {
    return Files.isDirectory(folder.resolve(INDEX_FOLDER));
  }

  /**
   * Returns the locations stored in the existing disks' identities, for use without a cluster map.
   * All have the same weight.
   */
  public static List<DiskLocation> findDisks(Path dataFolder, UUID cluster) throws IOException {
    return find(dataFolder, cluster).disks.values().stream()
        .map(found -> place(found.identity, 1).withDrive(Drives.of(found.folder)))
        .toList();
  }

  /**
   * Opens all expected disks, several at a time. A disk that cannot be opened is offline, and
   * further attempts follow. Disks of another cluster or a newer version, or in use, are refused.
   * Waits until damaged shard indexes are rebuilt, which may take hours. Also opens released disks,
   * because a recovery may need them.
   */
  public static LocalDisks open(
      Path dataFolder,
      UUID cluster,
      List<DiskLocation> expected,
      ShardStoreConfig config,
      RocksMemory memory,
      MeterRegistry registry)
      throws IOException {
    var opener = new DiskOpener(dataFolder, cluster, config, memory, registry, Activity.constant());
    return open(opener, expected, ReplayProgress.UNTIL_DONE, false);
  }

  /**
   * Opens the disks of a server, which must not wait for hours. A disk whose shard index cannot be
   * rebuilt within seconds is offline until its rebuild has ended in the background.
   */
  public static LocalDisks openForServing(
      Path dataFolder,
      UUID cluster,
      List<DiskLocation> expected,
      ShardStoreConfig config,
      RocksMemory memory,
      MeterRegistry registry,
      Activity activity)
      throws IOException {
    warnOfSmallHeap(expected);
    var deadline = Deadline.after(REBUILD_WAIT);
    var opener = new DiskOpener(dataFolder, cluster, config, memory, registry, activity);
    return open(opener, expected, _ -> !deadline.left().isZero(), true);
  }

  private static void warnOfSmallHeap(List<DiskLocation> disks) {
    long driveBytes = disks.stream().mapToLong(DiskLocation::weight).sum();
    long neededBytes = driveBytes / DRIVE_BYTES_PER_MEMORY_BYTE;
    if (Runtime.getRuntime().maxMemory() < neededBytes / 4) {
      LOG.warn(
          "drives of {} need {} of memory when they are full; give this machine or container more before they fill",
          Amounts.bytes(driveBytes),
          Amounts.bytes(neededBytes));
    }
  }

  static LocalDisks open(
      Path dataFolder,
      UUID cluster,
      List<DiskLocation> expected,
      ShardStoreConfig config,
      RocksMemory memory,
      MeterRegistry registry,
      ReplayProgress progress)
      throws IOException {
    var opener = new DiskOpener(dataFolder, cluster, config, memory, registry, Activity.constant());
    return open(opener, expected, progress, true);
  }

  private static LocalDisks open(
      DiskOpener opener,
      List<DiskLocation> expected,
      ReplayProgress progress,
      boolean keepsReleases)
      throws IOException {
    var folders = find(opener.dataFolder, opener.cluster);
    folders.unusable.forEach((folder, reason) -> LOG.warn("{} is not used: {}", folder, reason));
    adopt(opener.dataFolder, opener.cluster, expected, folders.disks);
    Map<DiskId, Future<ShardStore>> opening = new HashMap<>();
    Map<DiskId, ShardStore> opened = new HashMap<>();
    Map<DiskId, DiskStatus> offline = new HashMap<>();
    Optional<IOException> refusal = Optional.empty();
    // All at once, because after a crash each device reads its last records.
    try (var openers = Executors.newCachedThreadPool()) {
      for (var location : expected) {
        var found = folders.disks.get(location.disk());
        if (keepsReleases && opener.isReleased(location.disk(), Optional.ofNullable(found))) {
          offline.put(location.disk(), DiskStatus.offline(Optional.of(DiskFault.REPLACED)));
        } else if (found == null) {
          var reason = folders.absence(location, expected);
          LOG.warn(
              "disk {} at {} is offline: {}; starting without it",
              location.disk(),
              location.drive(),
              reason.description());
          offline.put(location.disk(), DiskStatus.offline(Optional.of(reason)));
        } else {
          Callable<ShardStore> open = () -> opener.open(found, progress);
          opening.put(location.disk(), openers.submit(open));
        }
      }
      for (var entry : opening.entrySet()) {
        try {
          opened.put(entry.getKey(), entry.getValue().get());
        } catch (ExecutionException failure) {
          if (failure.getCause() instanceof ReplayProgress.Stopped stopped) {
            LOG.warn("disk {} is offline until its shard index is rebuilt", entry.getKey());
            offline.put(entry.getKey(), DiskStatus.rebuilding(stopped.percent));
          } else if (failure.getCause() instanceof IOException broken && !isRefusal(broken)) {
            LOG.error("disk {} is offline; starting without it", entry.getKey(), broken);
            offline.put(
                entry.getKey(), DiskStatus.offline(Optional.of(DeviceMonitor.fault(broken))));
          } else {
            refusal =
                Optional.of(
                    failure.getCause() instanceof IOException known
                        ? known
                        : new IOException(failure.getCause()));
          }
        } catch (InterruptedException _) {
          Thread.currentThread().interrupt();
          refusal = Optional.of(new IOException("interrupted while opening the disks"));
        }
      }
    }
    if (refusal.isPresent()) {
      opened.values().forEach(ShardStore::close);
      throw refusal.get();
    }
    var all = new LocalDisks(opener);
    for (var location : expected) {
      all.addDisk(
          location,
          Optional.ofNullable(opened.get(location.disk())),
          offline.getOrDefault(location.disk(), DiskStatus.OFFLINE));
    }
    return all;
  }

  /**
   * Returns true if the process must not start without the disk, because another process or version
   * owns it.
   */
  private static boolean isRefusal(IOException failure) {
    return failure instanceof FormatVersionException || failure instanceof FolderInUseException;
  }

  private static ShardStore open(
      Path folder,
      DiskIdentity identity,
      ShardStoreConfig config,
      RocksMemory memory,
      MeterRegistry registry,
      ReplayProgress progress,
      ErrorCounter errors)
      throws IOException {
    var index = folder.resolve(INDEX_FOLDER);
    var files = new RealDiskFiles(folder);
    if (!files.exists(ContainerFormat.FOLDER)) {
      LOG.error("{}: the containers are missing; the disk begins empty", folder);
      IdentityFormat.write(files, identity.emptied());
      RocksShardIndex.erase(index);
    }
    // A device may also be mounted outside the data folder.
    PrivateFolder.restrict(folder);
    ShardStore.IndexOpener opener =
        () ->
            files.isLockedReadOnly()
                ? ReadOnlyShardIndex.open(index, memory, INDEX_BUFFER_BYTES)
                : openIndex(PinnedFolder.locate(index), memory, INDEX_BUFFER_BYTES);
    try {
      return ShardStore.open(files, identity, config, opener, registry, progress, errors);
    } catch (ShardIndex.DamagedException damaged) {
      LOG.warn("{}: {}", index, Failures.describe(damaged));
      return ShardStore.open(files, identity, config, opener, registry, progress, errors);
    }
  }

  private static ShardIndex openIndex(Path folder, RocksMemory memory, int bufferBytes)
      throws IOException {
    if (RocksShardIndex.isMarkedDamaged(folder)) {
      LOG.warn("{}: the disk's shard index is damaged; it is rebuilt from the containers", folder);
      RocksShardIndex.erase(folder);
    }
    try {
      return new RocksShardIndex(folder, memory, bufferBytes);
    } catch (FormatVersionException newer) {
      throw newer;
    } catch (IOException failure) {
      var damaged = Damage.orRethrow(failure);
      LOG.warn(
          "{}: the disk's shard index cannot be used; it is rebuilt from the containers",
          folder,
          damaged);
      RocksShardIndex.erase(folder);
      return new RocksShardIndex(folder, memory, bufferBytes);
    }
  }

  private record Found(Path folder, DiskIdentity identity) {}

  /**
   * The disks found in the data folder, with the reasons why other folders are none, and the faults
   * of unreadable folders by AZ.
   */
  private record Search(
      Map<DiskId, Found> disks,
      Map<Path, String> unusable,
      Map<String, Map<Path, DiskFault>> unreadable) {
    void addUnreadable(Path folder, DiskFault fault, String reason) {
      unusable.put(folder, reason);
      unreadable
          .computeIfAbsent(folder.getParent().getFileName().toString(), _ -> new TreeMap<>())
          .put(folder, fault);
    }

    /**
     * Returns the reason why a disk was not found. An unreadable folder may belong to any missing
     * disk of its AZ.
     */
    DiskFault absence(DiskLocation location, List<DiskLocation> expected) {
      var candidates = unreadable.getOrDefault(location.az(), Map.of());
      long missing =
          expected.stream()
              .filter(one -> one.az().equals(location.az()) && !disks.containsKey(one.disk()))
              .count();
      return missing <= candidates.size()
          ? candidates.values().iterator().next()
          : faultOfFolder(location.drive());
    }

    /** Examines the disk's last folder, because a link to a dead drive is listed as no folder. */
    private static DiskFault faultOfFolder(Drive drive) {
      var folder = Path.of(drive.folder());
      try {
        if (!drive.folder().isEmpty()) {
          var _ =
              StalledDevices.call(
                  folder, () -> new RealDiskFiles(folder).inode(IdentityFormat.FILE));
        }
        return DiskFault.MISSING;
      } catch (IOException failure) {
        return DeviceMonitor.fault(failure);
      }
    }
  }

  /** Returns the folders that may hold disks, in all AZs. */
  private static List<Path> diskFolders(Path dataFolder) throws IOException {
    var root = dataFolder.resolve(FOLDER);
    var folders = new ArrayList<Path>();
    if (Files.isDirectory(root)) {
      for (var az : children(root)) {
        folders.addAll(children(az));
      }
    }
    return folders;
  }

  /**
   * Returns true if a folder has the identity of a disk, or one in a newer format, which the search
   * must report. Writes nothing.
   */
  private static boolean mayHold(Path folder, DiskId disk) {
    try {
      return StalledDevices.call(folder, () -> identity(folder))
          .filter(found -> found.disk().equals(disk))
          .isPresent();
    } catch (FormatVersionException _) {
      return true;
    } catch (IOException unreadable) {
      LOG.debug("{}: its identity cannot be read", folder, unreadable);
      return false;
    }
  }

  private static Search find(Path dataFolder, UUID cluster) throws IOException {
    return find(diskFolders(dataFolder), cluster);
  }

  /**
   * Identifies the disks in some folders, and makes an fsynced write to each to see if it stalls.
   */
  private static Search find(List<Path> folders, UUID cluster) throws IOException {
    Map<DiskId, Found> found = new HashMap<>();
    var all = new Search(found, new TreeMap<>(), new HashMap<>());
    var stalled = StalledDevices.among(folders);
    for (var folder : folders) {
      if (stalled.contains(folder)) {
        all.addUnreadable(folder, DiskFault.STALLED, DiskFault.STALLED.description());
        continue;
      }
      DiskIdentity identity;
      try {
        var files = new RealDiskFiles(folder);
        files.inode(IdentityFormat.FILE);
        identity = IdentityFormat.read(files);
      } catch (FormatVersionException newer) {
        throw newer;
      } catch (NoSuchFileException _) {
        all.unusable.put(folder, "it has no identity");
        continue;
      } catch (IOException unreadable) {
        var fault = DeviceMonitor.fault(unreadable);
        all.addUnreadable(
            folder,
            fault,
            fault == DiskFault.UNREADABLE ? "permission denied" : Failures.describe(unreadable));
        continue;
      }
      if (!identity.cluster().equals(cluster)) {
        throw new IOException(
            "%s belongs to cluster %s, expected %s; remove it from the data folder"
                .formatted(folder, identity.cluster(), cluster));
      }
      // Not through a link in the data folder: if its drive fails, the other disks go on.
      var duplicate = found.put(identity.disk(), new Found(folder.toRealPath(), identity));
      if (duplicate != null) {
        throw new IOException(
            "%s and %s both have the identity of disk %s"
                .formatted(duplicate.folder, folder, identity.disk()));
      }
    }
    return all;
  }

  /** Turns folders that an operator has offered into missing disks. */
  private static void adopt(
      Path dataFolder, UUID cluster, List<DiskLocation> expected, Map<DiskId, Found> folders)
      throws IOException {
    for (var location : expected) {
      var az = dataFolder.resolve(FOLDER).resolve(location.az());
      if (folders.containsKey(location.disk()) || !Files.isDirectory(az)) {
        continue;
      }
      for (var folder : children(az)) {
        if (isOffered(folder)) {
          var files = new RealDiskFiles(folder);
          var wanted =
              new DiskIdentity(
                  cluster, location.disk(), location.node(), location.az(), UUID.randomUUID());
          var identity = ShardStore.initialize(files, wanted);
          Files.delete(folder.resolve(ADOPT_FILE));
          fsyncFolder(folder);
          folders.put(location.disk(), new Found(folder, identity));
          LOG.warn("{}: the offered folder is now disk {}", folder, location.disk());
          break;
        }
      }
    }
  }

  /**
   * Returns true if a folder is empty, apart from what a new file system contains, and from what a
   * failed attempt to give it an identity has left.
   */
  private static boolean isVacant(Path folder) throws IOException {
    if (!Files.isDirectory(folder)) {
      return false;
    }
    var begun = List.of(ContainerFormat.FOLDER, IdentityFormat.UNFINISHED_FILE);
    return Folders.list(folder).stream()
            .filter(entry -> !begun.contains(entry.getFileName().toString()))
            .allMatch(PlatformFiles::contains)
        && new RealDiskFiles(folder).list(ContainerFormat.FOLDER).isEmpty();
  }

  /** Returns the clusters of those disks of a data folder that can be read. */
  public static Set<UUID> clusters(Path dataFolder) throws IOException {
    var folders = diskFolders(dataFolder);
    var stalled = StalledDevices.among(folders);
    var found = new HashSet<UUID>();
    for (var folder : folders) {
      try {
        if (!stalled.contains(folder)) {
          identity(folder).ifPresent(disk -> found.add(disk.cluster()));
        }
      } catch (IOException offline) {
        LOG.debug("{}: cannot be read", folder, offline);
      }
    }
    return found;
  }

  /** Returns the identity of a disk, of any cluster; empty if the folder is none. */
  public static Optional<DiskIdentity> identity(Path folder) throws IOException {
    return Files.exists(folder.resolve(IdentityFormat.FILE))
        ? Optional.of(IdentityFormat.read(new RealDiskFiles(folder)))
        : Optional.empty();
  }

  private static boolean isOffered(Path folder) throws IOException {
    try {
      return Folders.list(folder).stream()
          .filter(entry -> !PlatformFiles.contains(entry))
          .map(entry -> entry.getFileName().toString())
          .toList()
          .equals(List.of(ADOPT_FILE));
    } catch (IOException unreadable) {
      LOG.debug("{}: cannot be listed, so it is not offered", folder, unreadable);
      return false;
    }
  }

  private static List<Path> children(Path folder) throws IOException {
    return Folders.list(folder).stream()
        .filter(entry -> !PlatformFiles.contains(entry) && Files.isDirectory(entry))
        .sorted()
        .toList();
  }

  private static void fsyncFolder(Path folder) throws IOException {
    new RealDiskFiles(folder).fsyncFolder("");
  }

  private Optional<ShardStore> store(DiskId id) {
    return Optional.ofNullable(disks.get(id)).flatMap(LocalDisk::store);
  }

  @Override
  public Optional<ShardDisk> disk(DiskId id) {
    return store(id).filter(disk -> disk.state() != DiskState.OFFLINE).map(ShardDisk.class::cast);
  }

  @Override
  public Optional<DiskInspector> inspector(DiskId id) {
    return store(id).map(DiskInspector.class::cast);
  }

  @Override
  public DiskStatus status(DiskId id) {
    return Optional.ofNullable(disks.get(id)).map(LocalDisk::status).orElse(DiskStatus.OFFLINE);
  }

  @Override
  public void replace(DiskId id) throws IOException {
    var disk = require(id);
    Folders.write(opener.releaseFile(id), disk.incarnation() + "\n");
    disk.replace();
  }

  @Override
  public void cancelReplacement(DiskId id) throws IOException {
    opener.forgetRelease(id);
    require(id).cancelReplacement();
  }

  @Override
  public void clearErrors(DiskId id) throws IOException {
    require(id).clearErrors();
  }

  /** Closes a disk that has left the cluster map, so that its drive can be unmounted. */
  public void remove(DiskId id) throws IOException {
    var disk = disks.remove(id);
    if (disk != null) {
      disk.close();
      disk.clearErrors();
    }
    opener.forgetRelease(id);
  }

  private LocalDisk require(DiskId id) throws IOException {
    return Optional.ofNullable(disks.get(id))
        .orElseThrow(() -> new IOException("disk " + id + " does not belong to this process"));
  }

  @Override
  public DeviceClass deviceClass(DiskId id) {
    return store(id)
        .map(ShardStore::deviceClass)
        .or(() ->
            Optional.ofNullable(disks.get(id)).map(disk -> disk.location().drive().deviceClass()))
        .orElse(DeviceClass.FLASH);
  }

  /** Returns the number of containers on the disks that are online, without touching a drive. */
  public long containerCount() {
    return all().stream().mapToLong(ShardStore::containerCount).sum();
  }

  /** Returns all disks that are online. */
  @Override
  public List<ShardStore> all() {
    return disks.values().stream().flatMap(disk -> disk.store().stream()).toList();
  }

  /** Returns the locations of all disks that can be relied on. */
  public List<DiskLocation> sound() {
    return disks.values().stream()
        .flatMap(disk ->
            disk.store().stream()
                .filter(store -> store.state().isSound())
                .map(store ->
                    disk.location().withDrive(store.drive()).withIncarnation(store.incarnation())))
        .toList();
  }

  /** Returns true for each disk of this process, even if it is offline. */
  public boolean contains(DiskId id) {
    return disks.containsKey(id);
  }

  /** Returns the expected disks that are offline. */
  public List<DiskLocation> offline() {
    return disks.values().stream()
        .filter(disk -> disk.store().isEmpty())
        .map(LocalDisk::location)
        .toList();
  }

  @Override
  public void close() {
    try (var closers = Executors.newCachedThreadPool()) {
      disks.values().forEach(disk -> closers.execute(disk::close));
    }
  }
}
