package ninebark.gateway.record;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.IntSupplier;
import java.util.stream.Stream;
import ninebark.gateway.http.Exchange;
import ninebark.gateway.protocol.request.S3Operation;

/** Counts and times requests by operation and class of status, and by bucket. */
public final class Meters {
  private static final int CLASSES = 6;
  private static final int UNROUTED = S3Operation.values().length;

  /** Upper limits of the histogram. */
  private static final Duration[] BUCKETS =
      Stream.of(1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000, 20_000)
          .map(Duration::ofMillis)
          .toArray(Duration[]::new);

  private final MeterRegistry registry;
  private final AtomicReferenceArray<Timer> timers =
      new AtomicReferenceArray<>((UNROUTED + 1) * CLASSES);
  private final Counter received;
  private final Counter sent;
  final BucketMeters buckets;

  public Meters(MeterRegistry registry, IntSupplier active) {
    this.registry = registry;
    this.buckets = new BucketMeters(registry, System::nanoTime);
    this.received =
        Counter.builder("ninebark.s3.received")
            .baseUnit("bytes")
            .description("Bytes of request bodies")
            .register(registry);
    this.sent =
        Counter.builder("ninebark.s3.sent")
            .baseUnit("bytes")
            .description("Bytes of response bodies")
            .register(registry);
    Gauge.builder("ninebark.s3.requests.active", active::getAsInt)
        .description("Requests being served")
        .strongReference(true)
        .register(registry);
  }

  public void served(AccessRecord accessRecord, Exchange exchange) {
    int row = accessRecord.operation.map(S3Operation::ordinal).orElse(UNROUTED);
    int statusClass = Math.clamp(accessRecord.status / 100, 0, CLASSES - 1);
    int index = row * CLASSES + statusClass;
    var timer = timers.get(index);
    if (timer == null) {
      timer =
          Timer.builder("ninebark.s3.first.byte")
              .description("Time from the end of a request to the beginning of its response")
              .tag("operation", accessRecord.label())
              .tag("status", statusClass == 0 ? "aborted" : statusClass + "xx")
              .serviceLevelObjectives(BUCKETS)
              .register(registry);
      timers.set(index, timer);
    }
    timer.record(exchange.firstByteNanos(), TimeUnit.NANOSECONDS);
    received.increment((double) exchange.bytesIn());
    sent.increment((double) exchange.bytesOut());
    if (accessRecord.existingBucket.isPresent()) {
      buckets.served(
          accessRecord.existingBucket.get().name().value(),
          new BucketMeters.Request(
              accessRecord.status,
              exchange.bytesIn(),
              exchange.bytesOut(),
              exchange.firstByteNanos()));
    }
  }
}
