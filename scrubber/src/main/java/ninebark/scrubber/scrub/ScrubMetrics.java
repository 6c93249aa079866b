package ninebark.scrubber.scrub;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.InstantSource;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ToDoubleFunction;
import ninebark.storagenode.DiskLocation;

/** The metrics of scrubbing. */
final class ScrubMetrics {
  static final class OfDisk {
    final Counter bytes;
    final LongAdder damaged = new LongAdder();
    final Counter repaired;
    final Timer latent;

    private final MeterRegistry registry;
    private final String[] tags;

    OfDisk(MeterRegistry registry, DiskLocation place) {
      this.registry = registry;
      tags = new String[] {"disk", place.disk().toString(), "az", place.az()};
      bytes = counter("ninebark.scrub.bytes", "Shard bytes that were read and verified");
      FunctionCounter.builder("ninebark.scrub.damaged", damaged, LongAdder::sum)
          .description("Damaged places that were found")
          .tags(tags)
          .register(registry);
      repaired = counter("ninebark.scrub.repaired", "Damaged places that the disk repaired itself");
      latent =
          Timer.builder("ninebark.scrub.latent.error")
              .description("Longest time that damage may have existed before it was found")
              .register(registry);
    }

    private Counter counter(String name, String description) {
      return Counter.builder(name).description(description).tags(tags).register(registry);
    }

    void follow(DiskScrub scrub, InstantSource clock) {
      gauge("ninebark.scrub.coverage.ratio", scrub, OfDisk::coverage)
          .description("Part of the disk that this pass has verified")
          .register(registry);
      gauge("ninebark.scrub.interval", scrub, one -> one.interval().toMillis() / 1000.0)
          .description("Time in which all data of the disk should be verified")
          .baseUnit("seconds")
          .register(registry);
      gauge(
              "ninebark.scrub.oldest.verification.timestamp",
              scrub,
              one -> one.progress().oldestUnverified(one.heldBytes()).getEpochSecond())
          .description("When the least recently verified data was verified")
          .baseUnit("seconds")
          .register(registry);
      gauge(
              "ninebark.scrub.finish.timestamp",
              scrub,
              one ->
                  one.progress()
                      .ended()
                      .orElseGet(() ->
                          ScrubRate.finish(
                              one.progress(),
                              one.heldBytes(),
                              Math.max(
                                  one.bytesPerSecond(),
                                  ScrubRate.floor(
                                      one.progress(),
                                      one.heldBytes(),
                                      one.interval(),
                                      clock.instant())),
                              clock.instant()))
                      .getEpochSecond())
          .description("End of this pass, estimated while it runs")
          .baseUnit("seconds")
          .register(registry);
    }

    private static double coverage(DiskScrub scrub) {
      if (scrub.progress().isDone()) {
        return 1;
      }
      long storedBytes = scrub.heldBytes();
      return storedBytes <= 0 ? 0 : Math.min(1, (double) scrub.progress().bytes() / storedBytes);
    }

    private Gauge.Builder<DiskScrub> gauge(
        String name, DiskScrub scrub, ToDoubleFunction<DiskScrub> reading) {
      return Gauge.builder(name, scrub, reading).tags(tags);
    }
  }
}
