package ninebark.storagenode.shard;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.DriveErrors;

/** The space and the errors of one disk as metrics. */
final class DiskGauges implements AutoCloseable {
  private final MeterRegistry registry;
  private final String[] tags;
  private final Supplier<DiskStatus> status;
  private final List<Meter> meters = new ArrayList<>();

  DiskGauges(MeterRegistry registry, DiskLocation location, Supplier<DiskStatus> status) {
    this.registry = registry;
    this.status = status;
    tags = new String[] {"disk", location.disk().toString(), "az", location.az()};
    add(
        "ninebark.disk.capacity.bytes",
        "Size of the disk, including the reserve",
        DiskStatus::capacityBytes);
    add("ninebark.disk.free.bytes", "Space for new data", DiskStatus::freeBytes);
    add("ninebark.disk.used.bytes", "Space used by containers", DiskStatus::usedBytes);
    add(
        "ninebark.disk.garbage.bytes",
        "Deleted data whose space is not free yet",
        DiskStatus::reclaimableBytes);
    addErrors("read", DriveErrors::readCount);
    addErrors("write", DriveErrors::writeCount);
    addErrors("checksum", DriveErrors::checksumCount);
    addErrors("outage", DriveErrors::outageCount);
  }

  private void addErrors(String kind, ToLongFunction<DriveErrors> count) {
    meters.add(
        Gauge.builder(
                "ninebark.disk.errors",
                status,
                of -> (double) count.applyAsLong(of.get().errors().orElse(DriveErrors.NONE)))
            .description("Errors of the drive since they were cleared, by kind")
            .tags(tags)
            .tag("kind", kind)
            .strongReference(true)
            .register(registry));
  }

  /** Adds a size. It is NaN while the disk is offline, so that forecasts do not see a full disk. */
  private void add(String name, String description, ToLongFunction<DiskStatus> value) {
    meters.add(
        Gauge.builder(name, status, of -> sizeOf(of.get(), value))
            .description(description)
            .tags(tags)
            .strongReference(true)
            .register(registry));
  }

  private static double sizeOf(DiskStatus status, ToLongFunction<DiskStatus> value) {
    return status.state() == DiskState.OFFLINE ? Double.NaN : value.applyAsLong(status);
  }

  @Override
  public void close() {
    meters.forEach(registry::remove);
  }
}
