package ninebark.gateway.record;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.ToDoubleFunction;

/**
 * Metrics of the busiest buckets. All others are counted together, so that memory and the number of
 * time series are bounded.
 *
 * <p>The first buckets that are used get metrics of their own. When others are much busier than
 * some of these for a while, they take their places.
 *
 * <p>Threads: safe.
 */
public final class BucketMeters {
  static final int MAX_BUCKETS = 100;

  /** Label of all other buckets together; no bucket can have this name. */
  static final String OTHERS = "(other)";

  /** Time for which the requests of buckets are compared. */
  static final Duration PERIOD = Duration.ofMinutes(10);

  /** The most other buckets whose requests are compared with those that have metrics. */
  private static final int MAX_CANDIDATES = 1000;

  /** A bucket must be busier by this factor to take a place, so that places change rarely. */
  private static final int FACTOR = 2;

  private final MeterRegistry registry;
  private final LongSupplier nanoTime;
  private final Map<String, Traffic> buckets = new ConcurrentHashMap<>();
  private final Traffic others;

  /** Requests of buckets without metrics since the beginning of the period. */
  private final Map<String, LongAdder> candidates = new ConcurrentHashMap<>();

  private final AtomicLong periodStart;

  /** Facts about one request. */
  record Request(int status, long bytesIn, long bytesOut, long firstByteNanos) {}

  /** The traffic of one bucket. */
  private static final class Traffic {
    final LongAdder requests = new LongAdder();
    final LongAdder firstByteNanos = new LongAdder();
    final LongAdder clientErrors = new LongAdder();
    final LongAdder serverErrors = new LongAdder();
    final LongAdder receivedBytes = new LongAdder();
    final LongAdder sentBytes = new LongAdder();
    List<Meter> meters = List.of();

    /** Requests until the beginning of the period. */
    long requestsBefore;

    void add(Request request) {
      requests.increment();
      firstByteNanos.add(request.firstByteNanos);
      if (request.status >= 500) {
        serverErrors.increment();
      } else if (request.status >= 400) {
        clientErrors.increment();
      }
      receivedBytes.add(request.bytesIn);
      sentBytes.add(request.bytesOut);
    }

    long requestsInPeriod() {
      return requests.sum() - requestsBefore;
    }
  }

  BucketMeters(MeterRegistry registry, LongSupplier nanoTime) {
    this.registry = registry;
    this.nanoTime = nanoTime;
    periodStart = new AtomicLong(nanoTime.getAsLong());
    others = register(OTHERS);
  }

  void served(String bucket, Request request) {
    var traffic = buckets.get(bucket);
    (traffic == null ? find(bucket) : traffic).add(request);
  }

  /** Returns the buckets that have metrics of their own. */
  List<String> names() {
    return List.copyOf(buckets.keySet());
  }

  synchronized void forget(String bucket) {
    var traffic = buckets.remove(bucket);
    if (traffic != null) {
      traffic.meters.forEach(registry::remove);
    }
  }

  /** Returns where to count a request of a bucket that had no metrics a moment ago. */
  private Traffic find(String bucket) {
    if (buckets.size() < MAX_BUCKETS) {
      return add(bucket);
    }
    var candidate = candidates.get(bucket);
    if (candidate != null) {
      candidate.increment();
    } else if (candidates.size() < MAX_CANDIDATES) {
      candidates.computeIfAbsent(bucket, _ -> new LongAdder()).increment();
    }
    long start = periodStart.get();
    long now = nanoTime.getAsLong();
    if (now - start >= PERIOD.toNanos() && periodStart.compareAndSet(start, now)) {
      endPeriod();
    }
    return others;
  }

  private synchronized Traffic add(String bucket) {
    var present = buckets.get(bucket);
    if (present != null) {
      return present;
    }
    if (buckets.size() >= MAX_BUCKETS) {
      return others;
    }
    var added = register(bucket);
    buckets.put(bucket, added);
    return added;
  }

  /** Gives the places of the least busy buckets to much busier ones. */
  private synchronized void endPeriod() {
    var quietest =
        buckets.entrySet().stream()
            .sorted(Comparator.comparingLong(entry -> entry.getValue().requestsInPeriod()))
            .toList()
            .iterator();
    var busiest =
        candidates.entrySet().stream()
            .sorted(Comparator.comparingLong(entry -> -entry.getValue().sum()))
            .filter(entry -> !buckets.containsKey(entry.getKey()))
            .limit(buckets.size())
            .toList();
    for (var candidate : busiest) {
      var place = quietest.next();
      if (candidate.getValue().sum() <= FACTOR * place.getValue().requestsInPeriod()) {
        break;
      }
      forget(place.getKey());
      buckets.put(candidate.getKey(), register(candidate.getKey()));
    }
    candidates.clear();
    buckets.values().forEach(traffic -> traffic.requestsBefore = traffic.requests.sum());
  }

  private Traffic register(String bucket) {
    var traffic = new Traffic();
    traffic.meters =
        List.of(
            FunctionTimer.builder(
                    "ninebark.bucket.first.byte",
                    traffic,
                    all -> all.requests.sum(),
                    all -> all.firstByteNanos.sum(),
                    TimeUnit.NANOSECONDS)
                .description("Time from the end of a request to the beginning of its response")
                .tag("bucket", bucket)
                .register(registry),
            errors(bucket, "4xx", traffic, all -> all.clientErrors.sum()),
            errors(bucket, "5xx", traffic, all -> all.serverErrors.sum()),
            bytes(
                "received",
                "Bytes of request bodies",
                bucket,
                traffic,
                all -> all.receivedBytes.sum()),
            bytes("sent", "Bytes of response bodies", bucket, traffic, all -> all.sentBytes.sum()));
    return traffic;
  }

  private Meter errors(
      String bucket, String status, Traffic traffic, ToDoubleFunction<Traffic> count) {
    return FunctionCounter.builder("ninebark.bucket.errors", traffic, count)
        .description("Requests that ended with an error")
        .tag("bucket", bucket)
        .tag("status", status)
        .register(registry);
  }

  private Meter bytes(
      String direction,
      String description,
      String bucket,
      Traffic traffic,
      ToDoubleFunction<Traffic> count) {
    return FunctionCounter.builder("ninebark.bucket." + direction, traffic, count)
        .baseUnit("bytes")
        .description(description)
        .tag("bucket", bucket)
        .register(registry);
  }
}
