package ninebark.storagenode.shard;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;

/** Metrics of one disk; each meter has the disk's id and AZ as tags. */
final class DiskMetrics {
  final Counter writtenBytes;
  final Counter readBytes;
  final Timer fsync;
  final DistributionSummary commitRecords;
  final Counter damaged;
  final Counter tornBytes;
  final Counter failedFsyncs;
  final Counter reclaimedBytes;
  final Counter copiedBytes;

  private final MeterRegistry registry;
  private final String[] tags;

  DiskMetrics(MeterRegistry registry, DiskIdentity identity) {
    this.registry = registry;
    tags = new String[] {"disk", identity.disk().toString(), "az", identity.az()};
    writtenBytes = counter("ninebark.disk.written.bytes", "Bytes written");
    readBytes = counter("ninebark.disk.read.bytes", "Bytes read and verified");
    fsync =
        Timer.builder("ninebark.disk.sync")
            .description("Duration of an fsync")
            .tags(tags)
            .register(registry);
    commitRecords =
        DistributionSummary.builder("ninebark.disk.commit.records")
            .description("Shards that share one fsync")
            .tags(tags)
            .register(registry);
    damaged = counter("ninebark.disk.damaged", "Damaged shards and gaps found");
    tornBytes = counter("ninebark.disk.torn.bytes", "Unacknowledged bytes removed after a crash");
    failedFsyncs = counter("ninebark.disk.failed.syncs", "Failed fsyncs and writes");
    reclaimedBytes = counter("ninebark.disk.reclaimed.bytes", "Bytes returned to the file system");
    copiedBytes =
        counter(
            "ninebark.disk.compacted.bytes",
            "Bytes copied because the file system cannot punch holes");
  }

  private Counter counter(String name, String description) {
    return Counter.builder(name).description(description).tags(tags).register(registry);
  }
}
