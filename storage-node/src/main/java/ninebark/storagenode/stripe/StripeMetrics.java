package ninebark.storagenode.stripe;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.function.ToDoubleFunction;
import ninebark.storagenode.background.ClientTraffic;

/** Metrics of reading and writing stripes. */
final class StripeMetrics {
  final Counter stripesWritten;
  final Counter packedBytes;
  final Counter bytesSaved;
  final Counter degradedStripes;
  final Counter retriedStripes;
  final Counter shortenedStripes;
  final Counter reconstructed;
  final Counter hedges;
  final Counter missingShards;
  final Counter damagedShards;
  final DistributionSummary remainingRedundancy;
  private final MeterRegistry registry;

  StripeMetrics(ClientTraffic traffic, DiskHealth health, MeterRegistry registry) {
    this.registry = registry;
    stripesWritten = counter("ninebark.stripes.written", "Stripes written");
    FunctionCounter.builder("ninebark.stripes.written.bytes", traffic, ClientTraffic::writtenBytes)
        .description("Bytes of objects written")
        .register(registry);
    packedBytes =
        counter(
            "ninebark.stripes.packed.bytes",
            "Bytes of large uploads that were written as packs at once, and need no re-encoding");
    bytesSaved =
        counter(
            "ninebark.stripes.compression.saved.bytes", "Bytes of objects saved by compression");
    FunctionCounter.builder("ninebark.stripes.read.bytes", traffic, ClientTraffic::readBytes)
        .description("Bytes of objects read and verified")
        .register(registry);
    degradedStripes =
        counter(
            "ninebark.stripes.degraded",
            "Stripes written without some of their shards, which are repaired");
    shortenedStripes =
        counter(
            "ninebark.stripes.shortened",
            "Stripes written with fewer data shards, to survive the loss of a machine while another is away");
    FunctionCounter.builder("ninebark.disks.excluded", health, DiskHealth::exclusionCount)
        .description(
            "Times that this process began to avoid a drive that was much slower than the others")
        .register(registry);
    retriedStripes =
        counter("ninebark.stripes.retried", "Stripes written again to another placement group");
    reconstructed =
        counter("ninebark.stripes.reconstructed", "Ranges of shards reconstructed for reads");
    hedges =
        counter(
            "ninebark.stripes.hedged", "Slow reads of shards that were replaced by reconstruction");
    missingShards = counter("ninebark.shards.missing", "Missing shards found by reads");
    damagedShards = counter("ninebark.shards.damaged", "Damaged shards found by reads");
    remainingRedundancy =
        DistributionSummary.builder("ninebark.stripes.remaining.redundancy")
            .description("Shards that a stripe could still lose when it was written")
            .register(registry);
  }

  void registerPool(String pool, BufferPool buffers) {
    registerPool(pool, buffers, BufferPool::usedBytes);
  }

  <T> void registerPool(String pool, T buffers, ToDoubleFunction<T> usedBytes) {
    Gauge.builder("ninebark.stripes.memory.bytes", buffers, usedBytes)
        .description("Memory in use for reading and writing objects")
        .tag("pool", pool)
        .register(registry);
  }

  private Counter counter(String name, String description) {
    return Counter.builder(name).description(description).register(registry);
  }
}
