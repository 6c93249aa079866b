package ninebark.deploy.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.admin.client.LocalServer;
import ninebark.deploy.membership.Admission;
import ninebark.deploy.membership.MembershipFile;
import ninebark.deploy.setup.credentials.PrivateFile;
import ninebark.deploy.setup.credentials.RootCredentials;
import ninebark.deploy.setup.credentials.RootKey;
import ninebark.deploy.setup.credentials.SharedSecret;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.deploy.status.ShareReport;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.FailureDomains;
import ninebark.storagenode.FailureDomains.PhysicalDrive;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.BadSectors;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.file.Drives;
import ninebark.storagenode.file.PageCache;
import ninebark.storagenode.file.PinnedFolder;
import ninebark.storagenode.shard.LocalDisks;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies and repairs the secret files of a data folder, and their shares on the machine's drives:
 * the root key, the root credentials and the membership. The running server knows what the files
 * must contain, so a damaged file never replaces good shares.
 *
 * <p>Threads: safe. The monitor of the root keys guards the state, because a rotation holds it when
 * it calls this class.
 */
final class SecretFiles {
  private static final Logger LOG = LoggerFactory.getLogger(SecretFiles.class);

  /** The files are read this often, unless that could wake sleeping drives. */
  private static final Duration INTERVAL = Duration.ofSeconds(10);

  private final DataFolder data;
  private final Optional<Admission.StoreKeys> keys;
  private final Optional<MembershipFile> membership;
  private final Supplier<List<DiskLocation>> listed;
  private final Object lock;
  private final LocalDisks local;
  private final boolean hasDrives;
  private final boolean disksMaySleep;
  private final Drive dataDrive;
  private final Path ownDisks;

  /** The verified text of the root key's file, which saves requests to a key service. */
  private Optional<String> keyText = Optional.empty();

  private Optional<String> credentialsText = Optional.empty();
  private Optional<String> adminKeyText = Optional.empty();
  private Optional<Situation> verified = Optional.empty();
  private Deadline nextReading = Deadline.after(INTERVAL);
  private boolean isComplete;
  private volatile ShareReport report = ShareReport.NONE;

  /**
   * The facts whose change calls for new shares.
   *
   * @param listedCount this machine's disks in the cluster map that are outside its data folder
   */
  private record Situation(Set<DiskLocation> sound, int listedCount, int keyVersionCount) {}

  /** Repairs one file and its shares; the result is empty if the server does not use that file. */
  private interface Repair {
    Optional<SharedSecret.Verified> run(SharedSecret.Holders holders, boolean renews)
        throws IOException;
  }

  /**
   * @param keys empty for a machine that only stores
   * @param listed returns the disks of this machine that belong to the store
   */
  SecretFiles(
      DataFolder data,
      Optional<Admission.StoreKeys> keys,
      Optional<MembershipFile> membership,
      LocalDisks local,
      Supplier<List<DiskLocation>> listed,
      boolean disksMaySleep)
      throws IOException {
    this.data = data;
    this.keys = keys;
    this.membership = membership;
    this.listed = listed;
    lock = keys.isPresent() ? keys.get().versions() : this;
    this.local = local;
    this.disksMaySleep = disksMaySleep;
    hasDrives = DiskFolders.hasDrives(data);
    dataDrive = Drives.of(data.root());
    ownDisks = Path.of(Drives.of(data.disks()).folder());
  }

  ShareReport report() {
    return report;
  }

  /** Begins to repair the file of the {@link LocalServer}, which has just got this text. */
  void protectAdminKey(String text) {
    synchronized (lock) {
      adminKeyText = Optional.of(text);
    }
  }

  /** Repairs everything if the disks or the root key have changed, or if the interval is over. */
  void repairIfDue() {
    synchronized (lock) {
      boolean isLate = nextReading.left().isZero() && !(disksMaySleep && isComplete);
      if (isLate || !verified.equals(Optional.of(situation()))) {
        repair(false);
      }
    }
  }

  void scrub() {
    synchronized (lock) {
      // Without this, the page cache could hide a bad sector until the next start.
      Stream.of(
              RootKey.FILE, DiskFolders.CREDENTIALS.name(), DataFolder.MEMBERSHIP, LocalServer.FILE)
          .map(data.root()::resolve)
          .forEach(PageCache::evict);
      repair(true);
    }
  }

  /** A removed disk of a member stays open until the next start, but nothing may rely on it. */
  static List<DiskLocation> soundAmong(LocalDisks local, List<DiskLocation> listed) {
    var ids = listed.stream().map(DiskLocation::disk).collect(Collectors.toSet());
    return local.sound().stream().filter(disk -> ids.contains(disk.disk())).toList();
  }

  private Situation situation() {
    var sound = soundAmong(local, listed.get());
    var inside = sound.stream().filter(this::isInside).map(DiskLocation::disk).toList();
    long listedCount =
        listed.get().stream()
            .filter(disk -> !isInside(disk) && !inside.contains(disk.disk()))
            .count();
    return new Situation(
        Set.copyOf(sound),
        (int) listedCount,
        keys.map(all -> all.versions().versions().size()).orElse(0));
  }

  private boolean isInside(DiskLocation disk) {
    return !hasDrives || folder(disk).startsWith(ownDisks);
  }

  private static Path folder(DiskLocation disk) {
    return Path.of(disk.drive().folder());
  }

  private void repair(boolean renews) {
    var now = situation();
    var holders =
        new SharedSecret.Holders(
            now.sound.stream()
                .filter(disk -> !isInside(disk))
                .map(SecretFiles::folder)
                .sorted()
                .toList(),
            now.listedCount);
    if (now.keyVersionCount != report.keyVersionCount()) {
      keyText = Optional.empty();
    }
    var faults = new ArrayList<String>();
    var key = attempt(this::repairRootKey, holders, renews, faults);
    var complete = new HashSet<>(holders.usable());
    Stream.of(
            key,
            attempt(this::repairCredentials, holders, renews, faults),
            attempt(this::repairMembership, holders, renews, faults))
        .flatMap(Optional::stream)
        .forEach(shares -> complete.retainAll(shares.disks()));

    var _ = attempt((_, _) -> repairAdminKey(), holders, renews, faults);
    var drives = new HashMap<UUID, String>();
    var exempt = new HashSet<UUID>();
    var tree = FailureDomains.ofServer(now.sound.stream().filter(disk -> !isInside(disk)).toList());
    for (var disk : now.sound) {
      if (isInside(disk)) {
        exempt.add(disk.incarnation());
      }
      if (complete.contains(folder(disk))) {
        drives.put(disk.incarnation(), tree.driveName(disk));
      }
    }
    report =
        new ShareReport(
            hasDrives,
            now.keyVersionCount,
            key.map(SharedSecret.Verified::threshold).orElse(0),
            drives,
            exempt,
            tree.driveBelow(dataDrive)
                .filter(_ -> tree.drives().size() > 1)
                .map(PhysicalDrive::name),
            faults.stream().findFirst());
    isComplete = faults.isEmpty() && complete.size() == holders.usable().size();
    verified = Optional.of(now);
    nextReading = Deadline.after(INTERVAL);
  }

  /** Without this file, the owner's commands would fail until the next start. It has no shares. */
  private Optional<SharedSecret.Verified> repairAdminKey() throws IOException {
    var file = PinnedFolder.locate(data.root().resolve(LocalServer.FILE));
    if (adminKeyText.isPresent()
        && PrivateFile.readIfPossible(file)
            .map(found -> !found.equals(adminKeyText.get()))
            .orElseGet(() -> BadSectors.isUnreadable(file))) {
      // Commands find the server by its open descriptor of this file, so it is not replaced.
      Files.writeString(file, adminKeyText.get());
      LOG.error("{}: was damaged, and has been written again", file);
    }
    return Optional.empty();
  }

  private Optional<SharedSecret.Verified> attempt(
      Repair repair, SharedSecret.Holders holders, boolean renews, List<String> faults) {
    try {
      // Files in the mount point of a lost data folder would keep the next start from using it.
      if (!DataFolder.exists(data.root()) || PinnedFolder.isLost(data.pinnedIndex())) {
        throw new IOException(data.root() + ": the folder or its file FORMAT is gone");
      }
      return repair.run(holders, renews);
    } catch (IOException failure) {
      if (report.fault().isEmpty()) {
        LOG.error("a secret file of the data folder cannot be repaired", failure);
      }
      faults.add(Failures.describe(failure));
      return Optional.of(new SharedSecret.Verified(0, holders.count(), Set.of()));
    }
  }

  private Optional<SharedSecret.Verified> repairRootKey(
      SharedSecret.Holders holders, boolean renews) throws IOException {
    var file = data.root().resolve(RootKey.FILE);
    if (keys.isEmpty()
        || keys.get().place().isInEnvironment()
        || !keys.get()
            .place()
            .file()
            .toAbsolutePath()
            .normalize()
            .equals(file.toAbsolutePath().normalize())) {
      return Optional.empty();
    }
    if (keyText.isEmpty() || !keyText.equals(PrivateFile.readIfPossible(file))) {
      keyText = Optional.of(keys.get().place().repair(keys.get().versions()));
    }
    return keyText.map(text -> DiskFolders.ROOT_KEY.store(text, holders, renews));
  }

  /**
   * An operator may write new credentials for the next start, so any valid file counts. Without
   * drives, deleting the file is the way to get new credentials.
   */
  private Optional<SharedSecret.Verified> repairCredentials(
      SharedSecret.Holders holders, boolean renews) throws IOException {
    var file = data.credentials();
    var found = PrivateFile.readIfPossible(file).filter(this::mayBeIntended);
    if (found.isPresent()) {
      // An invalid edit becomes a warning. To undo it silently would keep the old secret valid.
      var _ = RootCredentials.find(Map.of(), file);
      credentialsText = found;
    } else if (credentialsText.isPresent() && (hasDrives || BadSectors.isUnreadable(file))) {
      PrivateFile.repair(file, credentialsText.get());
    }
    return credentialsText.map(text -> DiskFolders.CREDENTIALS.store(text, holders, renews));
  }

  /**
   * Returns false for a text that no operator has written: one without a secret, or a truncated
   * one.
   */
  private boolean mayBeIntended(String text) {
    boolean isTruncated =
        !text.endsWith("\n")
            && credentialsText
                .filter(known -> known.startsWith(text) && !known.equals(text))
                .isPresent();
    return text.contains("secret-key") && !isTruncated;
  }

  private Optional<SharedSecret.Verified> repairMembership(
      SharedSecret.Holders holders, boolean renews) throws IOException {
    if (membership.isEmpty()
        && Files.exists(data.formerMember())
        && Files.notExists(data.root().resolve(DataFolder.MEMBERSHIP))) {
      return Optional.of(
          DiskFolders.MEMBERSHIP.store(DiskFolders.ENDED_MEMBERSHIP, holders, renews));
    }
    return membership.isPresent()
        ? Optional.of(membership.get().repair(holders, renews))
        : Optional.empty();
  }
}
