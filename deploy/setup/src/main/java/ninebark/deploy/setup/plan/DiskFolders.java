package ninebark.deploy.setup.plan;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.credentials.MetricsToken;
import ninebark.deploy.setup.credentials.PrivateFile;
import ninebark.deploy.setup.credentials.RootKey;
import ninebark.deploy.setup.credentials.SharedSecret;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.file.BadSectors;
import ninebark.storagenode.file.Drives;
import ninebark.storagenode.file.FolderLocks;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.PlatformFiles;
import ninebark.storagenode.file.Shortage;
import ninebark.storagenode.file.StalledDevices;
import ninebark.storagenode.planner.DeviceClasses;
import ninebark.storagenode.shard.DiskIdentity;
import ninebark.storagenode.shard.LocalDisks;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The folders that the configuration lists as disks. The data folder holds a symbolic link to each,
 * so that all disks of a server are in one place. The links follow the list at each start. {@link
 * ListedDisks} decides which folders become new disks.
 */
public final class DiskFolders {
  private static final Logger LOG = LoggerFactory.getLogger(DiskFolders.class);

  /**
   * Folder of a disk for the data folder of the server: if the server has no other folder, or if
   * the device of its usual folder has failed.
   */
  static final String SUBSTITUTE = "server";

  static final String SOURCE = "configuration of disks";

  // The secret files of the data folder, which any half of the disks can restore.
  public static final SharedSecret ROOT_KEY = new SharedSecret(RootKey.FILE);
  public static final SharedSecret CREDENTIALS = new SharedSecret("credentials");
  public static final SharedSecret MEMBERSHIP = new SharedSecret(DataFolder.MEMBERSHIP);

  /**
   * The text that a former member shares instead, so that no older share revives its membership.
   */
  public static final String ENDED_MEMBERSHIP = "ninebark membership ended\n";

  private DiskFolders() {}

  /**
   * Returns the data folder of a server that has no other place than its disks. It is on the first
   * disk, unless that disk fails or {@link IndexDrives} prefers another.
   */
  public static Path dataFolderOn(List<Path> disks) {
    return disks.getFirst().resolve(SUBSTITUTE);
  }

  /** Returns true if the data folder is on any of the disks. */
  public static boolean hasDataOnDisk(NinebarkConfig config) {
    return config.disks().stream().anyMatch(disk -> config.data().equals(disk.resolve(SUBSTITUTE)));
  }

  /**
   * Checks folders that a command line names as drives. A start before the drives are mounted must
   * not begin a new store on the system disk.
   *
   * @param isTrial true if the system disk may be used
   */
  public static void checkNamed(List<Path> disks, boolean isTrial) throws ConfigException {
    if (disks.stream().distinct().count() < disks.size()) {
      throw new ConfigException(SOURCE, List.of("found a folder twice"));
    }
    boolean isNew = disks.stream().noneMatch(DiskFolders::isDisk);
    if (isNew && !isTrial) {
      refuse(
          disks.stream()
              .filter(disk -> Drives.of(disk).mountPoint().equals("/"))
              .map(disk ->
                  disk
                      + ": found a folder of the system disk, expected a drive; is it mounted?"
                      + " To try folders of the system disk, write this to ninebark.yaml:"
                      + " disks: "
                      + disks)
              .limit(1)
              .toList());
    }
  }

  /** Returns true if a store has made a disk of this folder. */
  public static boolean isDisk(Path folder) {
    return Files.isRegularFile(folder.resolve("identity"));
  }

  /** Returns the number of disks of each AZ. Folders are assigned to the AZs in turn. */
  public static List<LocalDisks.Layout> layout(NinebarkConfig config) {
    if (config.disks().isEmpty()) {
      return ClusterPlan.layout(config.topology());
    }
    int azs = Math.min(config.topology().azCount(), config.disks().size());
    var layout = new ArrayList<LocalDisks.Layout>();
    for (int az = 0; az < azs; az++) {
      int count = Math.ceilDiv(config.disks().size() - az, azs);
      layout.add(new LocalDisks.Layout("az-" + (az + 1), "node-" + (az + 1), count));
    }
    return layout;
  }

  /**
   * Opens the data folder of a server and creates the missing links. If the folder is new, but
   * disks are in use, it was lost: then the disks supply the cluster, the root credentials and the
   * root key.
   *
   * @throws ConfigException if a new disk is missing or not empty
   */
  public static DataFolder open(NinebarkConfig config) throws IOException, ConfigException {
    // A member can be drained down to one drive, because the other shards are on other machines.
    if (config.disks().size() == 1 && !hasMembership(config)) {
      refuse(
          List.of(
              "disks: found one folder, expected several; for a single drive, name a folder on it in 'data'"));
    }
    var locks = new FolderLocks();
    try {
      // Also the empty ones, which two first starts would otherwise divide between their stores.
      LocalDisks.lock(responding(config).stream().map(DiskFolders::absolute).toList(), locks);
      var identities = identities(config);
      var data = open(config, identities, locks);
      return new DataFolder(data.root(), data.lock(), locks, data.cluster());
    } catch (IOException | ConfigException | RuntimeException failure) {
      locks.close();
      throw failure;
    }
  }

  private static DataFolder open(
      NinebarkConfig config, Map<Path, DiskIdentity> identities, FolderLocks locks)
      throws IOException, ConfigException {
    if (identities.isEmpty() && !DataFolder.exists(config.data())) {
      DataDrive.requireListedMounts(
          Stream.concat(Stream.of(config.data()), config.disks().stream()).toList(),
          Path.of("/etc/fstab"),
          Drives.mounts());
    }
    if (!DataFolder.exists(config.data())) {
      refuseRootOnDisksOfUser(identities.keySet());
    }
    var root = usableRoot(config, identities.keySet());
    boolean isNew = Files.notExists(root.resolve("FORMAT"));
    var cluster = identities.values().stream().filter(_ -> isNew).map(DiskIdentity::cluster);
    var data = DataFolder.open(root, cluster.findFirst());
    try {
      if (config.disks().isEmpty()) {
        // A copy of a data folder has the links to the drives of its original.
        LocalDisks.lock(responding(List.copyOf(links(data).keySet())), locks);
      } else {
        link(data, config, layout(config), identities);
      }
      boolean hasEnded = hasMembershipEnded(data.root(), identities.keySet());
      if (hasEnded && Files.notExists(data.formerMember())) {
        Folders.write(data.formerMember(), "");
      }
      for (var secret :
          hasEnded ? List.of(ROOT_KEY, CREDENTIALS) : List.of(ROOT_KEY, CREDENTIALS, MEMBERSHIP)) {
        restore(secret, data.root().resolve(secret.name()), identities.keySet());
      }
      refuseOutdatedCredentials(data, identities);
      FileSystemProbe.report(data, responding(config));
      return data;
    } catch (IOException | ConfigException | RuntimeException failure) {
      data.close();
      throw failure;
    }
  }

  /**
   * A changed file of credentials counts as an edit, and replaces its shares. But in a data folder
   * that has missed a start, it may as well have keys that the owner has replaced since.
   */
  private static void refuseOutdatedCredentials(DataFolder data, Map<Path, DiskIdentity> identities)
      throws IOException {
    var disks =
        identities.keySet().stream()
            .filter(disk -> identities.get(disk).cluster().equals(data.cluster()))
            .toList();
    var file = data.credentials();
    if (Files.exists(file)
        && IndexMirrors.isOutdated(data.index(), disks)
        && CREDENTIALS.find(disks).filter(last -> differs(file, last)).isPresent()) {
      throw new IOException(
          file
              + ": found other keys than the server had last, in a data folder that is older than"
              + " its disks. Move this file away, and the next start restores the last keys");
    }
  }

  private static boolean differs(Path file, String text) {
    return PrivateFile.readIfPossible(file).filter(found -> !found.equals(text)).isPresent();
  }

  /**
   * Without the data folder, only the disks show whose store this is. Root would leave files on all
   * of them that this user cannot read.
   */
  private static void refuseRootOnDisksOfUser(Set<Path> disks) throws IOException {
    for (var disk : disks) {
      var user = userBesideRoot(disk);
      if (user.isPresent()) {
        throw new IOException(
            ("disk %1$s: belongs to the user %2$s, but this command runs as root; run it as that"
                    + " user: sudo -u %2$s ninebark ..., or change the owner of the disks with"
                    + " 'chown -R'")
                .formatted(disk, user.get()));
      }
    }
  }

  /** Returns the owner of a disk if that is not root, although root would own its new files. */
  private static Optional<String> userBesideRoot(Path disk) {
    try {
      var owner = Files.getOwner(disk.resolve("identity")).getName();
      return System.getProperty("user.name").equals("root")
              && !owner.equals("root")
              && DataFolder.ownerOfNewFiles(disk).getName().equals("root")
          ? Optional.of(owner)
          : Optional.empty();
    } catch (IOException unusable) {
      // What needs to write to the disk reports the reason.
      return Optional.empty();
    }
  }

  /**
   * Refuses a start for which the disks of a single server are too few, before it creates a data
   * folder and restores the root key there.
   */
  public static void requireQuorumForNewFolder(NinebarkConfig config) throws IOException {
    var identities = identities(config);
    if (identities.values().stream().map(DiskIdentity::cluster).distinct().count() != 1
        || StalledDevices.contain(config.data().resolve(DataFolder.INDEX))
        || DataFolder.exists(config.data())
        || identities.keySet().stream()
            .anyMatch(disk -> DataFolder.exists(disk.resolve(SUBSTITUTE)))
        || hasMembership(config)) {
      return;
    }
    var disks = new ArrayList<DiskLocation>();
    identities.forEach((folder, found) ->
        disks.add(
            new DiskLocation(found.disk(), found.node(), found.node(), found.az(), 1)
                .withIncarnation(found.incarnation())
                .withDrive(Drives.of(folder))));
    if (disks.stream().map(DiskLocation::disk).distinct().count() == disks.size()) {
      IndexMirrors.requireQuorum(config.data().resolve(DataFolder.INDEX), disks);
    }
  }

  /** Returns the folders of the configuration that show a disk or a data folder now. */
  public static List<Path> present(NinebarkConfig config) {
    return Stream.concat(
            Stream.of(config.data()).filter(DataFolder::exists),
            config.disks().stream().filter(DiskFolders::isDisk))
        .toList();
  }

  /** Returns true if the data folder or the drives show that this machine belongs to a cluster. */
  public static boolean hasMembership(NinebarkConfig config) throws IOException {
    var disks = identities(config).keySet();
    return Files.exists(config.data().resolve(DataFolder.MEMBERSHIP))
        || (MEMBERSHIP.hasShares(disks) && !hasMembershipEnded(config.data(), disks));
  }

  private static boolean hasMembershipEnded(Path data, Set<Path> disks) {
    return Files.notExists(data.resolve(DataFolder.MEMBERSHIP))
        && MEMBERSHIP
            .find(disks)
            .map(ENDED_MEMBERSHIP::equals)
            .orElseGet(() -> Files.exists(data.resolve(DataFolder.FORMER_MEMBER)));
  }

  /** Returns the identities of the disks that can be read, by folder. */
  static Map<Path, DiskIdentity> identities(NinebarkConfig config) throws IOException {
    return identities(config.disks());
  }

  private static Map<Path, DiskIdentity> identities(List<Path> folders) throws IOException {
    var identities = new HashMap<Path, DiskIdentity>();
    for (var folder : responding(folders)) {
      try {
        LocalDisks.identity(folder).ifPresent(found -> identities.put(absolute(folder), found));
      } catch (IOException unreadable) {
        LOG.warn("{}: cannot be read", folder, unreadable);
      }
    }
    return identities;
  }

  /** Returns the folders of the disks whose devices respond. */
  static List<Path> responding(NinebarkConfig config) throws IOException {
    return responding(config.disks());
  }

  private static List<Path> responding(List<Path> folders) throws IOException {
    var stalled = StalledDevices.among(folders);
    return folders.stream().filter(folder -> !stalled.contains(folder)).toList();
  }

  private static void restore(SharedSecret secret, Path file, Set<Path> disks) throws IOException {
    if (Files.exists(file)) {
      restoreUnreadable(secret, file, disks);
      return;
    }
    var text = secret.find(disks);
    if (text.isPresent()) {
      Folders.writePrivately(file, text.get());
    } else if (secret.hasShares(disks)) {
      throw new IOException(
          file
              + " is missing, and too few disks can be read to restore it: half of them are needed."
              + " Mount the others, or put a copy of the file there"
              + (secret.equals(CREDENTIALS)
                  ? ". You can also choose new keys, in the lines access-key=... and secret-key=..."
                  : ""));
    }
  }

  /**
   * Replaces a file with a bad sector. Without shares, the attempt to read it reports the fault.
   */
  private static void restoreUnreadable(SharedSecret secret, Path file, Set<Path> disks)
      throws IOException {
    var text = BadSectors.isUnreadable(file) ? secret.find(disks) : Optional.<String>empty();
    if (text.isPresent()) {
      PrivateFile.repair(file, text.get());
    }
  }

  /**
   * Returns the configured data folder. If its device takes no writes, returns a folder on a disk
   * instead, preferably the one that an earlier start has used.
   */
  private static Path usableRoot(NinebarkConfig config, Set<Path> disks)
      throws IOException, ConfigException {
    if (hasDataOnDisk(config)) {
      return rootOnDisk(config, disks);
    }
    try {
      if (StalledDevices.contain(config.data().resolve(DataFolder.INDEX))) {
        throw new IOException(config.data() + ": its device does not respond");
      }
      DataDrive.requireMounted(config.data(), disks);
      DataFolder.requireWritable(config.data());
      return config.data();
    } catch (AccessDeniedException | FileAlreadyExistsException mistake) {
      throw mistake;
    } catch (IOException fault) {
      if (Shortage.of(fault).equals(Optional.of(Shortage.DESCRIPTORS))) {
        // No other drive would help.
        throw fault;
      }
      var other = substitute(config, disks).orElseThrow(() -> fault);
      LOG.error("data folder {}: cannot be used, using {} instead", config.data(), other, fault);
      return other;
    }
  }

  /** Returns the data folder of a server that has it on one of its disks. */
  private static Path rootOnDisk(NinebarkConfig config, Set<Path> disks)
      throws IOException, ConfigException {
    if (!disks.isEmpty()) {
      return substitute(config, disks)
          .orElseThrow(() -> new IOException("found no disk that takes writes"));
    }
    // The first start. A mistake must not leave a folder on one of the drives.
    var problems = new ArrayList<String>();
    for (var disk : config.disks()) {
      obstacle(config, disk).ifPresent(problems::add);
    }
    refuse(problems);
    var best = IndexDrives.of(config).best(0, freeBytes(config.disks()));
    // An interrupted first start may have had the drives in another order.
    return config.disks().stream()
        .map(disk -> disk.resolve(SUBSTITUTE))
        .filter(Files::exists)
        .findFirst()
        .or(() -> best.map(disk -> disk.resolve(SUBSTITUTE)))
        .orElse(config.data());
  }

  static Map<Path, Long> freeBytes(List<Path> disks) {
    return disks.stream()
        .collect(Collectors.toMap(disk -> disk, disk -> disk.toFile().getUsableSpace()));
  }

  /**
   * Returns a usable data folder on one of the disks: the one with which a server ran last, or else
   * a new one.
   */
  private static Optional<Path> substitute(NinebarkConfig config, Set<Path> disks)
      throws IOException {
    var drives = IndexDrives.of(config);
    var preferred = disks.stream().filter(disk -> drives.isPreferred(Drives.of(disk))).toList();
    var epochs = new HashMap<Path, Long>();
    var lastUses = new HashMap<Path, FileTime>();
    for (var disk : disks) {
      var folder = disk.resolve(SUBSTITUTE);
      // A folder that was copied back from an older state has a new time, but not a new epoch.
      epochs.put(folder, IndexMirrors.epoch(folder.resolve(DataFolder.INDEX)));
      // A start that was refused has not created this file.
      boolean wasUsed = Files.exists(folder.resolve(MetricsToken.FILE));
      lastUses.put(folder, wasUsed ? Files.getLastModifiedTime(folder) : FileTime.fromMillis(0));
    }
    var candidates =
        lastUses.keySet().stream()
            .sorted(
                Comparator.<Path, Long>comparing(epochs::get)
                    .thenComparing(lastUses::get)
                    .thenComparing(folder -> preferred.contains(folder.getParent()))
                    .reversed()
                    .thenComparing(Path::toString))
            .toList();
    for (var folder : candidates) {
      try {
        DataFolder.requireWritable(folder);
        return Optional.of(folder);
      } catch (IOException faulty) {
        LOG.warn("{}: cannot be used as data folder", folder, faulty);
      }
    }
    return Optional.empty();
  }

  static void refuse(List<String> problems) throws ConfigException {
    if (!problems.isEmpty()) {
      throw new ConfigException(SOURCE, problems);
    }
  }

  /** Returns the reason why a folder without a disk cannot become a new disk. */
  private static Optional<String> obstacle(NinebarkConfig config, Path folder) throws IOException {
    return obstacle(config, folder, Set.of(SUBSTITUTE));
  }

  /** Returns the same for a folder that may contain the allowed names. */
  static Optional<String> obstacle(NinebarkConfig config, Path folder, Set<String> allowed)
      throws IOException {
    if (!Files.isDirectory(folder)) {
      return Optional.of("disks: " + folder + ": found no folder; is the drive mounted?");
    }
    // For a writable bind mount, the JDK returns the read-only mount of the same device above it.
    if (!Files.isWritable(folder) && Files.getFileStore(folder).isReadOnly()) {
      return Optional.of("disks: " + folder + ": its file system is read-only");
    }
    if (!Files.isReadable(folder) || !Files.isWritable(folder)) {
      return Optional.of(
          "disks: %1$s: the user %2$s may not write to it; run: sudo chown %2$s: %1$s"
              .formatted(folder, System.getProperty("user.name")));
    }
    var found = DataFolder.foreignContent(folder, allowed);
    if (found.isPresent()) {
      return Optional.of(
          "disks: %s: found %s, expected an empty folder for a new disk"
              .formatted(folder, found.get()));
    }
    // Without this check, the data of a drive that is not mounted would fill the system disk.
    return Drives.of(folder).isMounted()
        ? Optional.empty()
        : config.disks().stream()
            .filter(other -> Drives.of(other).isMounted())
            .findFirst()
            .map(other ->
                "disks: %s: found a folder of %s, expected a drive as at %s; is it mounted?"
                    .formatted(folder, Drives.of(folder).mountPoint(), other));
  }

  /**
   * Requires that the configuration lists all disks of the store. Without some of them, a start
   * would look as if these had failed, or would use them although they are not listed.
   */
  static void requireAll(NinebarkConfig config, DataFolder data, ClusterMap map)
      throws IOException, ConfigException {
    if (config.disks().isEmpty()) {
      return;
    }
    var found =
        Stream.concat(
                identities(config).values().stream().map(DiskIdentity::disk),
                FirstFolder.disksInside(data).stream().map(DiskLocation::disk))
            .collect(Collectors.toSet());
    var listed =
        config.disks().stream()
            .flatMap(folder -> Stream.of(absolute(folder).toString(), Drives.of(folder).folder()))
            .collect(Collectors.toSet());
    var own = Drives.of(data.disks()).folder();
    FirstFolder.requireWhileRetiring(data, map);
    var unlisted =
        map.disks().stream()
            .filter(disk -> !found.contains(disk.disk()))
            .filter(disk -> !map.failed().contains(disk.disk()) && !disk.isRetiring())
            .filter(disk -> !disk.drive().folder().isEmpty())
            .filter(disk -> !listed.contains(disk.drive().folder()))
            .filter(disk -> !Path.of(disk.drive().folder()).startsWith(own))
            .toList();
    // A restored data folder lacks their links, so the next start would expect new drives there.
    for (var disk : unlisted) {
      var folder = Path.of(disk.drive().folder());
      if (!links(data).containsKey(folder)) {
        createLink(data.disks().resolve(disk.az()), folder);
      }
    }
    refuse(
        unlisted.stream()
            .map(disk ->
                ("disks: %1$s is missing, which holds disk %2$s of this store; name all its"
                        + " drives, also failed ones. To give it up, start with it, then run"
                        + " 'ninebark disk drain %2$s --yes' and 'ninebark disk remove %2$s'")
                    .formatted(disk.drive().folder(), disk.disk().toString().substring(0, 8)))
            .toList());
  }

  static Path absolute(Path folder) {
    return folder.toAbsolutePath().normalize();
  }

  /** Makes the data folder of a server that has started the only one that later starts can find. */
  public static void settle(DataFolder data, NinebarkConfig config) throws IOException {
    if (!hasDataOnDisk(config) && data.root().equals(config.data())) {
      DataDrive.remember(data.root(), identities(config).keySet());
    }
    for (var folder : responding(config)) {
      try {
        if (LocalDisks.identity(folder)
            .filter(one -> one.cluster().equals(data.cluster()))
            .isPresent()) {
          var substitute = folder.resolve(SUBSTITUTE);
          // The configuration may name the folder in another way, such as by a relative path.
          if (Files.exists(substitute) && !Files.isSameFile(data.root(), substitute)) {
            new FormerDataFolder(substitute, data).retire();
          }
        }
      } catch (IOException offline) {
        LOG.warn("{}: its former data folder cannot be deleted", folder, offline);
      }
    }
  }

  /** Returns the listed disks, as the holders of shares while the cluster map is unknown. */
  public static SharedSecret.Holders holders(NinebarkConfig config) throws IOException {
    return new SharedSecret.Holders(
        List.copyOf(identities(config).keySet()), config.disks().size());
  }

  /**
   * Returns true if the configured data folder is in use again, after a server has run with a
   * substitute on one of the disks. Its index is then outdated.
   */
  public static boolean hasReturned(DataFolder data, NinebarkConfig config) throws IOException {
    return !hasDataOnDisk(config)
        && data.root().equals(config.data())
        && responding(config).stream()
            .anyMatch(
                disk -> IndexFolder.hasLog(disk.resolve(SUBSTITUTE).resolve(DataFolder.INDEX)));
  }

  /** Returns the links of a data folder by their targets, in the order of their AZs and numbers. */
  static Map<Path, Path> links(DataFolder data) throws IOException {
    var links = new LinkedHashMap<Path, Path>();
    if (Files.isDirectory(data.disks())) {
      var order =
          Comparator.comparing(Path::getParent)
              .thenComparingInt(link -> link.toString().length())
              .thenComparing(Path::toString);
      for (var link :
          Folders.walk(data.disks(), 2).stream()
              .filter(Files::isSymbolicLink)
              .sorted(order)
              .toList()) {
        if (data.disks().equals(link.getParent().getParent())) {
          links.put(Files.readSymbolicLink(link), link);
        }
      }
    }
    return links;
  }

  /** Returns true if this or an earlier start has named drives. */
  public static boolean hasDrives(DataFolder data) throws IOException {
    return !links(data).isEmpty();
  }

  /**
   * Deletes the links to folders that are not listed.
   *
   * @param isNeeded keeps a link, given the identity in its folder if that can be read
   */
  static void unlink(
      DataFolder data, NinebarkConfig config, Predicate<Optional<DiskIdentity>> isNeeded)
      throws IOException {
    var unlisted = links(data);
    config.disks().forEach(folder -> unlisted.remove(absolute(folder)));
    var identities = identities(List.copyOf(unlisted.keySet()));
    for (var link : unlisted.entrySet()) {
      if (!isNeeded.test(Optional.ofNullable(identities.get(link.getKey())))) {
        Files.delete(link.getValue());
        Folders.fsync(link.getValue().getParent());
      }
    }
  }

  /**
   * Makes the links follow the list of disks.
   *
   * @param identities those of the disks in use, by folder
   */
  private static void link(
      DataFolder data,
      NinebarkConfig config,
      List<LocalDisks.Layout> layout,
      Map<Path, DiskIdentity> identities)
      throws IOException, ConfigException {
    var root = data.disks();
    // The missing links of a lost data folder are no new disks.
    boolean isRestored = links(data).isEmpty() && !identities.isEmpty();
    var listed = identities.values().stream().map(DiskIdentity::disk).toList();
    // Only the cluster map shows whether an unlisted or offline disk was removed or forgotten.
    unlink(
        data,
        config,
        found ->
            found.stream()
                .allMatch(
                    one -> one.cluster().equals(data.cluster()) && !listed.contains(one.disk())));
    var linked = links(data);
    var counts = new HashMap<String, Integer>();
    for (var part : layout) {
      Files.createDirectories(root.resolve(part.az()));
      counts.put(part.az(), 0);
    }
    // With fewer disks than before, the layout may lack an AZ.
    config.disks().stream()
        .flatMap(folder -> Stream.ofNullable(linked.get(absolute(folder))))
        .map(link -> link.getParent().getFileName().toString())
        .forEach(az -> counts.computeIfPresent(az, (_, count) -> count + 1));

    var fresh = new ArrayList<Path>();
    var problems = new ArrayList<String>();
    var responding = responding(config);
    for (var named : config.disks()) {
      var folder = absolute(named);
      if (!responding.contains(named)) {
        // It is used when it responds again.
        if (!linked.containsKey(folder)) {
          fresh.add(folder);
        }
      } else if (isRestored && !identities.containsKey(folder)) {
        // Its link makes the next start expect a disk there, and not a new one.
        fresh.add(folder);
        LOG.warn("{}: found no disk, starting without it", folder);
      } else if (!linked.containsKey(folder)) {
        fresh.add(folder);
        if (!identities.containsKey(folder)) {
          obstacle(config, folder).ifPresent(problems::add);
        }
      }
    }
    refuse(problems);
    if (linked.isEmpty() && identities.isEmpty() && hasOwnFolders(root)) {
      FirstFolder.checkDrives(root, config, layout);
    }
    if (!isRestored) {
      // The AZs take folders in turn, so each kind of drive is spread evenly over them.
      fresh.sort(
          Comparator.comparing(
              folder -> !DeviceClasses.isFlash(Drives.of(folder), config.planner())));
    }
    for (var folder : fresh) {
      if (!isRestored && !Drives.of(folder).isMounted()) {
        LOG.warn(
            "{} is not a mount point: the disk shares the drive of {}", folder, folder.getParent());
      }
      link(root, folder, Optional.ofNullable(identities.get(folder)), counts);
    }
  }

  private static void link(
      Path root, Path folder, Optional<DiskIdentity> identity, Map<String, Integer> counts)
      throws IOException {
    var az =
        identity
            .map(DiskIdentity::az)
            .orElseGet(() ->
                counts.entrySet().stream()
                    .min(
                        Map.Entry.<String, Integer>comparingByValue()
                            .thenComparing(Map.Entry.comparingByKey()))
                    .orElseThrow()
                    .getKey());
    createLink(root.resolve(az), folder);
    counts.merge(az, 1, Integer::sum);
  }

  private static boolean hasOwnFolders(Path root) throws IOException {
    return Folders.walk(root, 2).stream()
        .filter(one -> root.equals(one.getParent().getParent()) && !Files.isSymbolicLink(one))
        .anyMatch(one -> !PlatformFiles.contains(one) && !PlatformFiles.contains(one.getParent()));
  }

  private static void createLink(Path az, Path folder) throws IOException {
    Files.createDirectories(az);
    int number = 0;
    while (Files.exists(az.resolve("disk-" + number), java.nio.file.LinkOption.NOFOLLOW_LINKS)) {
      number++;
    }
    try {
      Files.createSymbolicLink(az.resolve("disk-" + number), folder);
    } catch (FileSystemException refused) {
      throw new IOException(
          "%s: cannot create a symbolic link to the disk %s. If this file system has no such links, like exFAT, name a data folder on another file system with --data"
              .formatted(az, folder),
          refused);
    }
    Folders.fsync(az);
  }
}
