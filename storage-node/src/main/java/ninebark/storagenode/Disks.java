package ninebark.storagenode;

import java.io.IOException;
import java.util.Collection;
import java.util.Optional;
import ninebark.storagenode.file.DeviceClass;

/**
 * The disks available to a process: its own, or those of storage nodes. Each call returns their
 * current state.
 */
public interface Disks extends AutoCloseable {
  /** Returns the disk if it is reachable. */
  Optional<ShardDisk> disk(DiskId id);

  /** Returns an inspector of the files beside the shards, for disks of this process. */
  Optional<DiskInspector> inspector(DiskId id);

  /** Returns a disk's status, or the reason why it is offline. */
  DiskStatus status(DiskId id);

  /** Returns the kind of device; flash if it is unknown. */
  DeviceClass deviceClass(DiskId id);

  /**
   * Closes a disk so that its drive can be replaced, and opens the empty folder that appears in its
   * place. The disk is offline until then.
   */
  void replace(DiskId id) throws IOException;

  /** Cancels an unfinished replacement and opens the disk as it is. */
  void cancelReplacement(DiskId id) throws IOException;

  /** Sets the {@link DriveErrors} of a disk back to zero, durably. */
  void clearErrors(DiskId id) throws IOException;

  Collection<? extends ShardDisk> all();

  @Override
  void close();
}
