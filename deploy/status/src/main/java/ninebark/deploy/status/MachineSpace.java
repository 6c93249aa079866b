package ninebark.deploy.status;

import java.util.List;
import java.util.Objects;

/**
 * The file systems of one machine that hold its disks or its data folder. Members exchange it as
 * JSON.
 */
public record MachineSpace(List<FileSystem> fileSystems) {
  /** The topic under which a member reports its space. */
  public static final String TOPIC = "space";

  /** Refuses a report with a missing entry, which only a hostile member sends. */
  public MachineSpace {
    fileSystems = List.copyOf(fileSystems);
    fileSystems.forEach(one -> one.disks.forEach(Objects::requireNonNull));
  }

  /**
   * The figures of {@code df}, and the files of the store.
   *
   * @param keptFreeBytes the available bytes that uploads may not use
   */
  record FileSystem(
      long sizeBytes,
      long usedBytes,
      long availableBytes,
      long keptFreeBytes,
      OtherFiles files,
      List<Disk> disks) {}

  /** The space of the files that hold no shards. */
  record OtherFiles(long indexBytes, long reserveBytes, long auditBytes) {}

  /** The containers of a disk, as in {@link ninebark.storagenode.DiskStatus}. */
  record Disk(
      String disk, long usedBytes, long liveBytes, long reclaimableBytes, boolean lacksHoles) {}
}
