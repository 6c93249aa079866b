package ninebark.gateway.record;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Query;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.metrics.GaugeTable;

/**
 * Exports the sizes of the largest buckets, and removes all metrics of deleted buckets.
 *
 * <p>Each round measures one page of all buckets, and the busy buckets of {@link BucketMeters}. So
 * its cost is bounded, and a store with few buckets is always current. A scrape reads only memory.
 *
 * <p>Threads: one of its own.
 */
public final class BucketSizes implements Worker.Owner, AutoCloseable {
  static final int PAGE = 100;
  static final int MAX_BUCKETS = 1_000;
  private static final Duration INTERVAL = Duration.ofSeconds(30);

  private record Size(long id, String name, Query.Count count) {}

  private final AllBuckets buckets;
  private final BucketMeters traffic;
  private final GaugeTable bytes;
  private final GaugeTable objects;
  private final BackgroundLoop loop =
      new BackgroundLoop("bucket metrics", Cost.PER_PASS, INTERVAL, this::measure);
  private List<Size> largest = List.of();
  private long nextId;

  public BucketSizes(AllBuckets buckets, BucketMeters traffic, MeterRegistry meters) {
    this.buckets = buckets;
    this.traffic = traffic;
    bytes =
        new GaugeTable(
            MultiGauge.builder("ninebark.bucket.size")
                .baseUnit("bytes")
                .description("Size of all versions in a bucket, without parity"),
            meters);
    objects =
        new GaugeTable(
            MultiGauge.builder("ninebark.bucket.objects")
                .description("Current objects in a bucket"),
            meters);
  }

  public void start() {
    loop.start(buckets.index().activity());
  }

  Duration measure() throws IOException {
    var busy = new HashSet<>(traffic.names());
    var page = buckets.index().query(new Query.ListAllBuckets(new BucketId(nextId), PAGE));
    long lastId = page.size() < PAGE ? Long.MAX_VALUE : page.getLast().id().value();
    var sizes = new HashMap<String, Size>();
    largest.stream()
        .filter(one -> one.id < nextId || one.id > lastId)
        .forEach(one -> sizes.put(one.name, one));
    // The buckets of the store itself belong to no account.
    var owners = Set.copyOf(buckets.owners());
    for (var bucket : page) {
      if (owners.contains(bucket.owner())) {
        sizes.put(bucket.name().value(), size(bucket));
      }
      busy.remove(bucket.name().value());
    }
    for (var name : busy) {
      var bucket = buckets.index().query(new Query.FindBucket(new BucketName(name)));
      if (bucket.isPresent()) {
        sizes.put(name, size(bucket.get()));
      } else {
        sizes.remove(name);
        traffic.forget(name);
      }
    }
    nextId = page.size() < PAGE ? 0 : lastId + 1;
    largest =
        sizes.values().stream()
            .sorted(
                Comparator.comparingLong((Size one) -> -one.count.bytes())
                    .thenComparingLong(Size::id))
            .limit(MAX_BUCKETS)
            .toList();
    bytes.replace(rows(Query.Count::bytes));
    objects.replace(rows(Query.Count::objects));
    return INTERVAL;
  }

  private Size size(Bucket bucket) throws IOException {
    return new Size(
        bucket.id().value(),
        bucket.name().value(),
        buckets.index().query(new Query.CountObjects(bucket.id())));
  }

  private Map<Tags, Double> rows(ToDoubleFunction<Query.Count> value) {
    return largest.stream()
        .collect(
            Collectors.toMap(
                one -> Tags.of("bucket", one.name), one -> value.applyAsDouble(one.count)));
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  @Override
  public void close() {
    loop.close();
  }
}
