package ninebark.storagenode.shard;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.file.SimulatedFiles;
import ninebark.storagenode.file.TimedFiles;

/**
 * A disk of a simulated storage node: the real shard store and its maintenance, on files in memory.
 * The disk outlives its process. Threads: as {@link LocalDisk}.
 */
public final class SimulatedNodeDisk {
  private static final Duration MAINTENANCE_INTERVAL = Duration.ofSeconds(15);

  private static final ShardStoreConfig CONFIG =
      new ShardStoreConfig(
          0,
          Optional.empty(),
          false,
          new ShardStoreConfig.Internal(256 << 10, 64 << 10, 256 << 10, 2 << 20, 2));

  private final DiskLocation location;
  private final TimedFiles.Device device;
  private final Random random;
  private DiskIdentity identity;
  private SimulatedFiles files;
  private SimulatedIndex index = new SimulatedIndex();
  private Optional<LocalDisk> running = Optional.empty();

  /**
   * @param random decides what a crash leaves
   */
  public SimulatedNodeDisk(
      UUID cluster, DiskLocation location, TimedFiles.Device device, Random random)
      throws IOException {
    this.location = location;
    this.device = device;
    this.random = random;
    files = new SimulatedFiles(random);
    identity =
        new DiskIdentity(
            cluster, location.disk(), location.node(), location.az(), location.incarnation());
    ShardStore.initialize(files, identity);
  }

  public DiskId id() {
    return location.disk();
  }

  /** Returns the location that the disk had at first. */
  public DiskLocation location() {
    return location;
  }

  /** Opens the disk in the process of the caller. */
  public void start() throws IOException {
    var errors = new ErrorCounter();
    var opener =
        new LocalDisk.Opener() {
          @Override
          public Optional<ShardStore> open(ReplayProgress progress) throws IOException {
            return Optional.of(
                ShardStore.open(
                    new TimedFiles(files, device),
                    identity,
                    CONFIG,
                    () -> index,
                    new SimpleMeterRegistry(),
                    progress,
                    errors));
          }

          @Override
          public Optional<ShardStore> openNew(Drive before) {
            return Optional.empty();
          }
        };
    var disk =
        new LocalDisk(
            location,
            opener.open(ReplayProgress.UNTIL_DONE),
            DiskStatus.OFFLINE,
            opener,
            List::of,
            MAINTENANCE_INTERVAL,
            new SimpleMeterRegistry(),
            errors);
    disk.start(Activity.constant());
    running = Optional.of(disk);
  }

  /** Cuts the power, which may lose everything that is not fsynced. The process must be dead. */
  public void losePower() {
    running = Optional.empty();
    var before = files;
    files = before.crash();
    before.discard();
    index = index.crash(random);
  }

  /** Ends the process, but not the machine: what was written stays. The process must be dead. */
  public void kill() {
    running = Optional.empty();
    files = files.kill();
    index = index.crash(random);
  }

  /** Replaces the drive by an empty one. The process must be dead. */
  public void replace(UUID incarnation) throws IOException {
    running = Optional.empty();
    files = new SimulatedFiles(random);
    index = new SimulatedIndex();
    identity =
        new DiskIdentity(
            identity.cluster(), identity.disk(), identity.node(), identity.az(), incarnation);
    ShardStore.initialize(files, identity);
  }

  /** Frees the memory of the drive at the end of a simulation. */
  public void discard() {
    files.discard();
  }

  /** Leaves almost no space on the drive, or gives it much again. */
  public void setFull(boolean isFull) {
    long used = files.capacityBytes() - files.usableBytes();
    files.setSpace(isFull ? used + (256 << 10) : Long.MAX_VALUE / 4);
  }

  /**
   * Changes bits of a container, or makes its sectors unreadable until they are rewritten, as
   * failing drives do.
   */
  public void damage() throws IOException {
    var names = files.list(ContainerFormat.FOLDER);
    if (!names.isEmpty()) {
      var name = ContainerFormat.FOLDER + "/" + names.get(random.nextInt(names.size()));
      int length = files.length(name);
      for (int count = random.nextInt(4); count >= 0 && length > 0; count--) {
        int offset = random.nextInt(length);
        int bits = 1 + random.nextInt(255);
        if (bits % 2 == 0) {
          files.breakSector(name, offset);
        } else {
          files.flip(name, offset, bits);
        }
      }
    }
  }

  /** Returns the files, to which faults can be added. */
  public SimulatedFiles files() {
    return files;
  }

  /** Returns the opened store; empty while the disk is offline. */
  public Optional<ShardStore> store() {
    return running.flatMap(LocalDisk::store);
  }

  public DiskStatus status() {
    return running.map(LocalDisk::status).orElse(DiskStatus.OFFLINE);
  }
}
