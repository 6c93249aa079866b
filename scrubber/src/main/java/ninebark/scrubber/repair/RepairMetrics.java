package ninebark.scrubber.repair;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;

/** The metrics of repair. */
final class RepairMetrics {
  /** Stripes with this much remaining redundancy or more are counted together. */
  private static final int MAX_REDUNDANCY = 3;

  final Counter made;
  final Counter failed;
  final Counter stuck;
  final Counter wrong;
  final Counter unverified;
  final Counter readBytes;
  final Counter writtenBytes;
  final Timer queued;
  final Timer repaired;

  private final MeterRegistry registry;

  RepairMetrics(MeterRegistry registry, Repairer repair) {
    this.registry = registry;
    made = counter("ninebark.repair.shards", "Damaged or missing shards that were repaired");
    failed = counter("ninebark.repair.failures", "Repairs that left a stripe incomplete");
    FunctionCounter.builder("ninebark.repair.dropped", repair, Repairer::droppedCount)
        .description("Reports that were dropped because the repair queue was full")
        .register(registry);
    stuck = counter("ninebark.repair.stuck", "Repairs that took too long and were restarted");
    wrong =
        counter(
            "ninebark.repair.wrong",
            "Shards that pass their checksums and contradict the others of their stripe");
    unverified =
        counter("ninebark.repair.unverified", "Repaired shards that no other shard could verify");
    readBytes = counter("ninebark.repair.read.bytes", "Shard bytes read for repair");
    writtenBytes = counter("ninebark.repair.written.bytes", "Shard bytes written by repair");
    queued =
        timer(
            "ninebark.repair.wait",
            "Time from the report of a loss to the beginning of its repair");
    repaired = timer("ninebark.repair.duration", "Duration of a repair");
    for (int remainingRedundancy = 0;
        remainingRedundancy <= MAX_REDUNDANCY;
        remainingRedundancy++) {
      int least = remainingRedundancy;
      gauge("ninebark.repair.queue", repair, now -> count(now, least))
          .description("Stripes that wait for repair or are being repaired")
          .tag(
              "remaining_redundancy",
              remainingRedundancy == MAX_REDUNDANCY
                  ? remainingRedundancy + "+"
                  : Integer.toString(remainingRedundancy))
          .register(registry);
    }
    gauge("ninebark.repair.oldest", repair, RepairMetrics::oldestSeconds)
        .description("Age of the oldest loss that is not repaired")
        .baseUnit("seconds")
        .register(registry);
    gauge("ninebark.repair.running", repair, Repairer.Status::runningCount)
        .description("Repairs that run now")
        .register(registry);
    gauge("ninebark.repair.suspended", repair, now -> now.networkEvent() ? 1 : 0)
        .description("1 while so many disks are offline that the network is the likely cause")
        .register(registry);
  }

  private static double count(Repairer.Status status, int remainingRedundancy) {
    return status.openByRemainingRedundancy().entrySet().stream()
        .filter(entry ->
            remainingRedundancy == MAX_REDUNDANCY
                ? entry.getKey() >= remainingRedundancy
                : entry.getKey() == remainingRedundancy)
        .mapToInt(Map.Entry::getValue)
        .sum();
  }

  private static double oldestSeconds(Repairer.Status status) {
    return status
        .oldest()
        .map(since -> Duration.between(since, Instant.now()).toMillis() / 1000.0)
        .orElse(0.0);
  }

  private interface Reading {
    double of(Repairer.Status status);
  }

  private static Gauge.Builder<Repairer> gauge(String name, Repairer repair, Reading reading) {
    return Gauge.builder(name, repair, source -> reading.of(source.status()));
  }

  private Counter counter(String name, String description) {
    return Counter.builder(name).description(description).register(registry);
  }

  private Timer timer(String name, String description) {
    return Timer.builder(name).description(description).register(registry);
  }
}
