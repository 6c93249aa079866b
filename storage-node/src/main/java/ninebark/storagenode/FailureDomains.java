package ninebark.storagenode;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.file.Hardware;

/**
 * The tree of the things that fail together: AZs, their machines, their physical drives, and the
 * folders on those, which are the disks of the cluster map. Pure and immutable.
 *
 * <p>A drive belongs to its machine, so equal names on two machines are two drives. Folders whose
 * hardware overlaps are on one drive of the tree, which may therefore be a volume of several real
 * drives. A folder about which nothing is known is a drive of its own.
 *
 * <p>A single server is one machine in one AZ, both without a name. The nodes and AZs that its
 * disks name only spread the shards over its folders.
 */
public final class FailureDomains {
  public record Az(String name, List<Machine> machines) {
    public long capacityBytes() {
      return machines.stream().mapToLong(Machine::capacityBytes).sum();
    }
  }

  public record Machine(String name, List<PhysicalDrive> drives) {
    public long capacityBytes() {
      return drives.stream().mapToLong(PhysicalDrive::capacityBytes).sum();
    }
  }

  /**
   * @param name unique in the tree
   */
  public record PhysicalDrive(
      String name, String machine, String az, Hardware hardware, List<DiskLocation> folders) {
    /** Returns the folders, grouped by the file systems whose space they share. */
    public Collection<List<DiskLocation>> fileSystems() {
      return grouped(folders, PhysicalDrive::fileSystem).values();
    }

    /** The datasets of a ZFS pool, which are named {@code pool/dataset}, share its space. */
    private static String fileSystem(DiskLocation folder) {
      var device = folder.drive().device();
      return device.indexOf('/') > 0 ? device.substring(0, device.indexOf('/')) : device;
    }

    /** Returns the size of the file systems that have folders of the store. */
    public long capacityBytes() {
      return sumOverFileSystems(folder -> folder.drive().capacityBytes());
    }

    /** Adds up a size that each folder reports for its whole file system. */
    public long sumOverFileSystems(ToLongFunction<DiskLocation> bytes) {
      return fileSystems().stream()
          .mapToLong(same -> same.stream().mapToLong(bytes).max().orElseThrow())
          .sum();
    }

    /**
     * Returns the number by which the space that a folder reports must be divided. The folders of a
     * file system each report all its space, unless their size is limited.
     */
    public long spaceDivisor(DiskLocation folder, long reportedCapacityBytes) {
      long count =
          folders.stream().filter(other -> fileSystem(other).equals(fileSystem(folder))).count();
      double share = (double) reportedCapacityBytes / Math.max(1, folder.drive().capacityBytes());
      return Math.clamp(Math.round(share * count), 1, count);
    }
  }

  private final List<DiskLocation> folders;
  private final boolean isSingleServer;
  private final boolean ignoresNominalAzs;
  private final Map<String, Machine> machines = new LinkedHashMap<>();
  private final Map<DiskId, PhysicalDrive> byFolder = new HashMap<>();
  private final List<PhysicalDrive> drives;

  private FailureDomains(
      List<DiskLocation> folders, boolean isSingleServer, boolean ignoresNominalAzs) {
    this.ignoresNominalAzs = ignoresNominalAzs;
    this.folders = List.copyOf(folders);
    this.isSingleServer = isSingleServer;
    grouped(folders, folder -> isSingleServer ? "" : folder.node())
        .forEach((name, own) -> machines.put(name, new Machine(name, findDrives(name, own))));
    drives = machines.values().stream().flatMap(machine -> machine.drives.stream()).toList();
    drives.forEach(drive -> drive.folders.forEach(folder -> byFolder.put(folder.disk(), drive)));
  }

  /** Returns the tree in which each node is a machine. */
  public static FailureDomains ofCluster(List<DiskLocation> folders) {
    return new FailureDomains(folders, false, false);
  }

  /** Returns the tree of folders that are all in one machine. */
  public static FailureDomains ofServer(List<DiskLocation> folders) {
    return new FailureDomains(folders, true, false);
  }

  /** Returns the tree of a cluster map. */
  static FailureDomains of(List<DiskLocation> folders, Optional<ChosenCodes> codes) {
    if (codes.isEmpty()) {
      return ofServer(folders);
    }
    return codes.get().isOfSingleServer()
        ? new FailureDomains(
            folders,
            true,
            ofServer(folders).only(folder -> !folder.isRetiring()).hasSeparateDrives())
        : ofCluster(folders);
  }

  /**
   * Returns a folder with the node and AZ over which its shards are spread. A single server whose
   * drives are known to be separate treats each as an AZ, because its nominal AZs would leave space
   * unused whenever their sizes differ.
   */
  public DiskLocation forPlacement(DiskLocation folder) {
    return ignoresNominalAzs && !folder.isRetiring()
        ? folder.onNode(driveName(folder), driveName(folder))
        : folder;
  }

  /** Returns true if each folder is known to have a drive of its own. */
  public boolean hasSeparateDrives() {
    return !hasSharedDrives()
        && drives.stream().noneMatch(drive -> drive.hardware.names().isEmpty());
  }

  /** Returns the tree that the same store has with these folders instead of its own. */
  public FailureDomains with(List<DiskLocation> others) {
    return new FailureDomains(others, isSingleServer, ignoresNominalAzs);
  }

  public FailureDomains only(Predicate<DiskLocation> isKept) {
    return folders.stream().allMatch(isKept)
        ? this
        : with(folders.stream().filter(isKept).toList());
  }

  /** Joins the names of each folder's hardware, as the union-find algorithm does. */
  private List<PhysicalDrive> findDrives(String machine, List<DiskLocation> own) {
    Map<DiskId, Hardware> hardware = new HashMap<>();
    Map<String, String> parents = new HashMap<>();
    for (var folder : own) {
      hardware.put(folder.disk(), Hardware.of(folder.drive()));
      var roots = new TreeSet<String>();
      hardware.get(folder.disk()).names().forEach(name -> roots.add(root(parents, name)));
      roots.stream().skip(1).forEach(name -> parents.put(name, roots.first()));
    }
    Function<DiskLocation, String> driveName =
        folder ->
            hardware.get(folder.disk()).names().stream()
                .findFirst()
                .map(name -> root(parents, name))
                .orElseGet(folder.disk()::toString);
    var found = new ArrayList<PhysicalDrive>();
    grouped(own, driveName)
        .forEach((name, same) ->
            found.add(
                new PhysicalDrive(
                    isSingleServer ? name : name + " of " + machine,
                    machine,
                    isSingleServer ? "" : same.getFirst().az(),
                    same.stream()
                        .map(one -> hardware.get(one.disk()))
                        .reduce(Hardware::and)
                        .orElseThrow(),
                    same)));
    return List.copyOf(found);
  }

  private static String root(Map<String, String> parents, String name) {
    return parents.containsKey(name) ? root(parents, parents.get(name)) : name;
  }

  private static <T> Map<String, List<T>> grouped(Collection<T> all, Function<T, String> name) {
    return all.stream()
        .collect(Collectors.groupingBy(name, LinkedHashMap::new, Collectors.toUnmodifiableList()));
  }

  public boolean isSingleServer() {
    return isSingleServer;
  }

  public List<Az> azs() {
    return grouped(machines.values(), machine -> machine.drives.getFirst().az).entrySet().stream()
        .map(az -> new Az(az.getKey(), az.getValue()))
        .toList();
  }

  public List<PhysicalDrive> drives() {
    return drives;
  }

  public List<DiskLocation> folders() {
    return folders;
  }

  public PhysicalDrive drive(DiskId folder) {
    return Objects.requireNonNull(byFolder.get(folder), () -> "unknown disk " + folder);
  }

  public String driveName(DiskLocation folder) {
    return drive(folder.disk()).name;
  }

  public Machine machine(DiskId folder) {
    return machines.get(drive(folder).machine);
  }

  /** Returns a drive of a server's tree that also holds another folder, such as the data folder. */
  public Optional<PhysicalDrive> driveBelow(Drive folder) {
    var names = Hardware.of(folder).names();
    return drives.stream()
        .filter(drive ->
            !Collections.disjoint(drive.hardware.names(), names)
                || (folder.device().startsWith("/dev/")
                    && drive.folders.stream()
                        .anyMatch(own -> own.drive().device().equals(folder.device()))))
        .min(Comparator.comparing(PhysicalDrive::name));
  }

  public List<DiskLocation> oneFolderPerDrive() {
    return drives.stream().map(drive -> drive.folders.getFirst()).toList();
  }

  /** Returns true if some drive has several folders. */
  public boolean hasSharedDrives() {
    return drives.size() < folders.size();
  }

  /** Returns true if the folders only divide the single drive of each machine. */
  public boolean dividesSingleDrives() {
    return hasSharedDrives() && drives.size() == machines.size();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof FailureDomains tree
        && isSingleServer == tree.isSingleServer
        && ignoresNominalAzs == tree.ignoresNominalAzs
        && folders.equals(tree.folders);
  }

  @Override
  public int hashCode() {
    return Objects.hash(folders, isSingleServer, ignoresNominalAzs);
  }
}
