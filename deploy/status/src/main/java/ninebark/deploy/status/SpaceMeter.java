package ninebark.deploy.status;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.file.Drives;
import ninebark.storagenode.file.FileBlocks;
import ninebark.storagenode.shard.LocalDisks;
import ninebark.storagenode.shard.ShardStore;

/**
 * Measures the {@link MachineSpace} of this process. The disks know the size of their containers,
 * so only the few other files are listed. While drives may sleep, the last listing is reused, so
 * that an open console wakes none.
 *
 * <p>Threads: safe. At most one measurement runs, because a drive may hang.
 */
public final class SpaceMeter {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final Drive dataFolder;
  private final BooleanSupplier mayBeAsleep;
  private final Optional<LocalDisks> disks;
  private final RecentResult<MachineSpace> recent =
      new RecentResult<>(Duration.ZERO, this::measureAll);
  private final Map<String, MachineSpace.FileSystem> previous = new HashMap<>();

  /**
   * @param mayBeAsleep returns true while the drives must not be touched
   */
  public SpaceMeter(Path dataFolder, Optional<LocalDisks> disks, BooleanSupplier mayBeAsleep) {
    this.mayBeAsleep = mayBeAsleep;
    this.dataFolder = Drives.of(dataFolder);
    this.disks = disks;
  }

  /** Returns the present figures, or none if a drive is slow. */
  public MachineSpace measure() {
    return recent.getFresh(TIMEOUT).orElse(new MachineSpace(List.of()));
  }

  private MachineSpace measureAll() {
    var byFileSystem = new TreeMap<String, List<ShardStore>>();
    byFileSystem.put(fileSystemOf(dataFolder), new ArrayList<>());
    for (var disk : disks.map(LocalDisks::all).orElse(List.of())) {
      if (disk.state().isSound()) {
        byFileSystem.computeIfAbsent(fileSystemOf(disk.drive()), _ -> new ArrayList<>()).add(disk);
      }
    }
    previous.keySet().retainAll(byFileSystem.keySet());
    byFileSystem.forEach((name, same) -> {
      if (previous.containsKey(name) || !mayBeAsleep.getAsBoolean()) {
        previous.put(name, measureOne(name, same));
      }
    });
    return new MachineSpace(List.copyOf(previous.values()));
  }

  /** A device may be mounted in several places, while all file systems in memory have one name. */
  private static String fileSystemOf(Drive drive) {
    return drive.device().contains("/") ? drive.device() : drive.mountPoint() + drive.serial();
  }

  private MachineSpace.FileSystem measureOne(String name, List<ShardStore> same) {
    var folders =
        Stream.concat(same.stream().map(ShardStore::drive), Stream.of(dataFolder))
            .filter(drive -> fileSystemOf(drive).equals(name))
            .map(drive -> new File(drive.folder()))
            .toList();
    long size = folders.getFirst().getTotalSpace();
    long used = size - folders.getFirst().getFreeSpace();
    long available = folders.getFirst().getUsableSpace();
    long forUploads = 0;
    var reports = new ArrayList<MachineSpace.Disk>();
    for (var disk : same) {
      var status = disk.status();
      // Each disk reports all free space, unless its size is limited.
      forUploads = status.freeBytes() + (status.capacityBytes() < size ? forUploads : 0);
      reports.add(
          new MachineSpace.Disk(
              disk.id().toString(),
              status.usedBytes(),
              status.liveBytes(),
              status.reclaimableBytes(),
              disk.lacksHolePunching()));
    }
    var files =
        Optional.ofNullable(previous.get(name))
            .filter(last -> mayBeAsleep.getAsBoolean())
            .map(MachineSpace.FileSystem::files)
            .orElseGet(() -> otherFiles(folders));
    return new MachineSpace.FileSystem(
        size, used, available, Math.max(0, available - forUploads), files, reports);
  }

  /**
   * Only known names are visited, because a folder may also contain the files of other programs.
   */
  private static MachineSpace.OtherFiles otherFiles(List<File> folders) {
    var seen = new HashSet<Object>();
    long index = 0;
    long reserve = 0;
    long audit = 0;
    for (var folder : folders) {
      reserve += bytesOf(new File(folder, "reserve"), seen);
      audit += bytesOf(new File(folder, "audit"), seen);
      for (var entry : entriesOf(folder)) {
        if (entry.getName().startsWith(DataFolder.INDEX)) {
          reserve += bytesOf(new File(entry, "reserve"), seen);
          index += bytesOf(entry, seen);
        }
      }
    }
    return new MachineSpace.OtherFiles(index, reserve, audit);
  }

  /**
   * Returns the space of a tree without the files that were seen before, so hard links count once.
   */
  private static long bytesOf(File file, Set<Object> seen) {
    try {
      var found =
          Files.readAttributes(file.toPath(), BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
      if (found.isSymbolicLink() || !seen.add(Objects.requireNonNullElse(found.fileKey(), file))) {
        return 0;
      }
      var entries = found.isDirectory() ? entriesOf(file) : List.<File>of();
      return FileBlocks.allocatedBytes(file.toPath())
          + entries.stream().mapToLong(entry -> bytesOf(entry, seen)).sum();
    } catch (IOException deleted) {
      return 0;
    }
  }

  private static List<File> entriesOf(File folder) {
    return Optional.ofNullable(folder.listFiles()).map(List::of).orElse(List.of());
  }
}
