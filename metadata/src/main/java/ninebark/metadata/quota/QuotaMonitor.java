package ninebark.metadata.quota;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketView;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Quota;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.metrics.GaugeTable;
import ninebark.storagenode.text.Texts;

/** Measures the use of all quotas every half minute, for metrics and status. Threads: safe. */
public final class QuotaMonitor implements Worker.Owner, AutoCloseable {
  private static final Duration INTERVAL = Duration.ofSeconds(30);

  private final Index index;
  private final AllBuckets buckets;
  private final BucketView<Bucket> withQuota;
  private final GaugeTable ratios;
  private final BackgroundLoop loop;
  private volatile List<QuotaUse> newest = List.of();

  private QuotaMonitor(Index index, AllBuckets buckets, MeterRegistry meters) {
    this.index = index;
    this.buckets = buckets;
    withQuota = BucketView.ofSettings(index, bucket -> !bucket.quota().equals(Quota.NONE));
    ratios =
        new GaugeTable(
            MultiGauge.builder("ninebark.quota.used.ratio")
                .description("Used part of the quota of a bucket or account; full at 1"),
            meters);
    loop =
        new BackgroundLoop(
            "quota monitor",
            Cost.CONSTANT,
            INTERVAL,
            () -> {
              refresh();
              return INTERVAL;
            });
  }

  public static QuotaMonitor start(Index index, AllBuckets buckets, MeterRegistry meters) {
    var monitor = new QuotaMonitor(index, buckets, meters);
    monitor.loop.start(index.activity());
    return monitor;
  }

  /** Measures all quotas now. */
  public void refresh() throws IOException {
    newest = measure();
    Map<Tags, Double> rows = new HashMap<>();
    for (var one : newest) {
      var scope = Texts.lowerCase(one.scope().name());
      rows.put(Tags.of("scope", scope).and("name", one.name()), one.usedRatio());
    }
    ratios.replace(rows);
  }

  /** Returns the last measurement. */
  public List<QuotaUse> newest() {
    return newest;
  }

  /** Measures all buckets and accounts with a quota. */
  public List<QuotaUse> measure() throws IOException {
    var found = new ArrayList<QuotaUse>();
    var owners = buckets.owners();
    var limited =
        withQuota.list().stream()
            .filter(bucket -> owners.contains(bucket.owner()))
            .sorted(
                Comparator.<Bucket>comparingInt(bucket -> owners.indexOf(bucket.owner()))
                    .thenComparing(bucket -> bucket.name().value()))
            .toList();
    for (var bucket : limited) {
      found.add(QuotaUse.of(bucket, index.query(new Query.MeasureUse(bucket.id()))));
    }
    for (var account : owners) {
      var stored = index.query(new Query.MeasureAccount(account));
      if (!stored.quota().equals(Quota.NONE)) {
        found.add(QuotaUse.of(account, stored));
      }
    }
    return List.copyOf(found);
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
