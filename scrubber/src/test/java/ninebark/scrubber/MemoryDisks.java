package ninebark.scrubber;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskInspector;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.Disks;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.file.DeviceClass;

/** Some hard disks as the scrubs of a process see them. */
record MemoryDisks(Function<DiskId, Optional<ShardDisk>> disks) implements Disks {
  @Override
  public Optional<ShardDisk> disk(DiskId id) {
    return disks.apply(id);
  }

  @Override
  public Optional<DiskInspector> inspector(DiskId id) {
    return Optional.empty();
  }

  @Override
  public DeviceClass deviceClass(DiskId id) {
    return DeviceClass.HDD;
  }

  @Override
  public DiskStatus status(DiskId id) {
    return disk(id).orElseThrow().status();
  }

  @Override
  public void replace(DiskId id) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void clearErrors(DiskId id) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void cancelReplacement(DiskId id) {
    throw new UnsupportedOperationException();
  }

  @Override
  public List<ShardDisk> all() {
    throw new UnsupportedOperationException();
  }

  @Override
  public void close() {}
}
