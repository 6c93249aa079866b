package ninebark.deploy.simulation;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.FolderLocks;
import org.rocksdb.RocksDBException;

/**
 * The operating system of a single server: its drives and mounts, and the files that its process
 * has open. All simulated processes share one JVM, so this class also does what the kernel does
 * when a process ends.
 */
final class SimulatedMachine {
  /** The static fields in which a server keeps the state of its process, by their folders. */
  private static final List<String> PROCESS_STATE =
      List.of(
          "ninebark.storagenode.file.DriveUse#COUNTS",
          "ninebark.storagenode.file.DriveUse#RELEASED",
          "ninebark.storagenode.file.PinnedFolder#LINKS",
          "ninebark.storagenode.file.StalledDevices#PROBES",
          "ninebark.storagenode.file.StalledDevices#LATE_CALLS",
          "ninebark.metadata.mirror.Witnesses#TURNS",
          "ninebark.metadata.mirror.Witnesses#ABANDONED");

  private static final long DRIVE_BYTES = 4L << 30;

  final Network.Host host;
  final Path folder;
  final DeviceClass deviceClass;

  /** The drive of the operating system, which is never unplugged. */
  final SimulatedDrive systemDrive;

  final List<SimulatedDrive> dataDrives = new ArrayList<>();

  final Databases databases = new Databases();

  private final Scheduler scheduler;
  private final List<FileChannel> channels = new ArrayList<>();
  private final List<FolderLocks> folderLocks = new ArrayList<>();

  /** The number of writes and fsyncs until the planned crash, if it is positive. */
  private int changesLeft;

  private Network.Action plannedCrash = () -> {};

  SimulatedMachine(
      Network network, Path folder, int driveCount, DeviceClass deviceClass, boolean punchesHoles)
      throws IOException {
    this.folder = folder;
    this.deviceClass = deviceClass;
    scheduler = network.scheduler();
    host = network.add(folder.getFileName().toString());
    host.hasLoopback = true;
    systemDrive = newDrive("system", punchesHoles);
    for (int number = 1; number <= driveCount; number++) {
      dataDrives.add(newDrive("d" + number, punchesHoles));
    }
    MachineCalls.add(this);
  }

  private SimulatedDrive newDrive(String name, boolean punchesHoles) throws IOException {
    return new SimulatedDrive(
        folder.resolve(name),
        folder.resolve("unplugged-" + name),
        DRIVE_BYTES,
        punchesHoles,
        scheduler.random());
  }

  List<SimulatedDrive> drives() {
    return Stream.concat(Stream.of(systemDrive), dataDrives.stream()).toList();
  }

  boolean runsCurrentThread() {
    return Thread.currentThread().isVirtual() && scheduler.current() == host.process();
  }

  /** Returns the drive of a file or of its future place; empty for those of the real machine. */
  Optional<SimulatedDrive> driveOf(Path file) {
    if (!file.startsWith(folder)) {
      return Optional.empty();
    }
    var real = realPath(file);
    return dataDrives.stream()
        .filter(drive -> drive.isMounted() && real.startsWith(drive.mountPoint))
        .findFirst()
        .or(() -> Optional.of(systemDrive));
  }

  private static Path realPath(Path file) {
    try {
      return Files.exists(file) ? file.toRealPath() : realPath(file.getParent());
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /** Returns the content of {@code /proc/self/mountinfo}. */
  String mountTable() {
    var table = new StringBuilder();
    for (var drive : drives()) {
      if (drive.isMounted()) {
        table.append(
            "%1$d 1 240:%1$d / %2$s rw - %3$s %4$s rw\n"
                .formatted(
                    drives().indexOf(drive) + 1,
                    drive == systemDrive ? "/" : drive.mountPoint,
                    drive.type(),
                    drive.name()));
      }
    }
    return table.toString();
  }

  void own(FolderLocks locks) {
    folderLocks.add(locks);
  }

  void own(FileChannel channel) {
    channels.removeIf(one -> !one.isOpen());
    channels.add(channel);
  }

  void awaitDatabases() throws RocksDBException {
    databases.awaitBackgroundWork();
    databases.dateNewTables(Instant.ofEpochMilli(scheduler.trueMillis()));
    drives().forEach(SimulatedDrive::forgetUsage);
  }

  void awaitFsync() {
    var longest = Duration.ofMillis(deviceClass == DeviceClass.HDD ? 30 : 2);
    long end = scheduler.nanoTime() + scheduler.random().nextLong(longest.toNanos());
    while (scheduler.nanoTime() < end && !Thread.currentThread().isInterrupted()) {
      LockSupport.parkNanos(end - scheduler.nanoTime());
    }
  }

  /** Plans a crash instead of a later write or fsync, which may never come. */
  void crashAt(int changeCount, Network.Action crash) {
    changesLeft = changeCount;
    plannedCrash = crash;
  }

  void cancelCrash() {
    changesLeft = 0;
  }

  void countChange() throws IOException {
    if (changesLeft > 0 && --changesLeft == 0) {
      try {
        plannedCrash.run();
      } catch (IOException | InterruptedException unexpected) {
        scheduler.fail(unexpected);
      }
      neverReturn();
    }
  }

  /** Stops a thread whose process has just ended. */
  static void neverReturn() {
    while (true) {
      var _ = Thread.interrupted();
      LockSupport.park();
    }
  }

  /** Ends the process as {@code kill -9} does. What it has written stays unsynced. */
  void kill() throws IOException {
    host.kill();
    for (var channel : channels) {
      channel.close();
    }
    channels.clear();
    folderLocks.forEach(FolderLocks::close);
    folderLocks.clear();
    try {
      databases.crash();
      for (var name : PROCESS_STATE) {
        forget(name.split("#", -1)[0], name.split("#", -1)[1]);
      }
    } catch (ReflectiveOperationException | RocksDBException unexpected) {
      throw new IllegalStateException("cannot end the process of " + host, unexpected);
    }
  }

  private void forget(String type, String name) throws ReflectiveOperationException {
    var field = Class.forName(type).getDeclaredField(name);
    field.setAccessible(true);
    var state = field.get(null);
    var keys = state instanceof Map<?, ?> map ? map.keySet() : (Collection<?>) state;
    keys.removeIf(key -> !(key instanceof Path path) || path.startsWith(folder));
  }

  void cutPower() throws IOException {
    kill();
    for (var drive : drives()) {
      drive.cutPower();
    }
  }

  void close() throws IOException {
    kill();
    MachineCalls.remove(this);
    for (var drive : drives()) {
      drive.close();
    }
  }
}
