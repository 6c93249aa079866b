package ninebark.storagenode.task;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskOfflineException;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.ShardAppend;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.ShardRange;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.file.Drive;

/**
 * A disk of this node or of a peer, for code that knows nothing of tasks. Its reads keep the budget
 * of the drive, on whichever node that is.
 *
 * <p>Threads: safe for any number.
 */
record BudgetedDisk(Execution execution, ShardDisk disk) implements ShardDisk {
  /**
   * Returns a function that finds these disks while they are online.
   *
   * @throws PeerUnreachableException if one of their nodes cannot be reached
   */
  static Function<DiskId, Optional<ShardDisk>> all(Execution execution, Set<DiskId> ids)
      throws IOException {
    var disks = new HashMap<DiskId, ShardDisk>();
    for (var id : ids) {
      try {
        disks.put(id, new BudgetedDisk(execution, execution.disk(id)));
      } catch (DiskOfflineException _) {
        // The other disks of its groups may suffice.
      }
    }
    return id -> Optional.ofNullable(disks.get(id)).filter(it -> it.state() != DiskState.OFFLINE);
  }

  @Override
  public void read(ShardKey key, int offset, MemorySegment into) throws IOException {
    Interruptibly.await(() -> execution.read(id(), key, offset, into), "the task was stopped");
  }

  @Override
  public void prefetch(List<ShardRange> ranges) {
    if (ranges.size() > 1) {
      execution.prefetch(id(), ranges);
    }
  }

  @Override
  public DiskId id() {
    return disk.id();
  }

  @Override
  public DiskState state() {
    return disk.state();
  }

  @Override
  public DiskStatus status() {
    return disk.status();
  }

  @Override
  public UUID incarnation() {
    return disk.incarnation();
  }

  @Override
  public Drive drive() {
    return disk.drive();
  }

  @Override
  public ShardAppend append(ShardLabel label, MemorySegment bytes, Deadline deadline)
      throws IOException {
    return disk.append(label, bytes, deadline);
  }

  @Override
  public ShardLabel label(ShardKey key) throws IOException {
    return disk.label(key);
  }

  @Override
  public void erase(Collection<ShardKey> keys) throws IOException {
    disk.erase(keys);
  }

  @Override
  public List<StoredShard> list(Optional<ShardKey> after, int limit) throws IOException {
    return disk.list(after, limit);
  }

  /** Does nothing, because the task does not own the disk. */
  @Override
  public void close() {}
}
