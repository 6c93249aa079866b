package ninebark.gateway.services.kms;

import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.access.identities.IamResource.KmsKey;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.s3.parameter.ObjectEncryption;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Query.Count;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.text.Phrase;
import ninebark.storagenode.units.Amounts;

/**
 * Counts what each KMS key protects, from the index entries of all versions. It does so by itself
 * only while the deletion of a key is scheduled. Threads: safe.
 */
public final class KeyUseMonitor implements Worker.Owner, AutoCloseable {
  private static final int PAGE = 10_000;
  private static final Duration INTERVAL = Duration.ofHours(1);

  /** Time after which a scheduled deletion is noticed. */
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(10);

  private final Index index;
  private final AllBuckets buckets;
  private final Identities identities;
  private final BackgroundLoop loop;
  private volatile Map<String, KeyUse> pending = Map.of();
  private long measuredNanos;

  public KeyUseMonitor(Index index, AllBuckets buckets, Identities identities) {
    this.index = index;
    this.buckets = buckets;
    this.identities = identities;
    loop =
        new BackgroundLoop(
            "KMS key usage",
            Cost.PER_PASS,
            POLL_INTERVAL,
            () -> {
              refresh();
              return POLL_INTERVAL;
            });
  }

  public void start() {
    loop.start(index.activity());
  }

  private void refresh() throws IOException {
    var _ = identities.refresh();
    var arns =
        identities.keys().stream()
            .filter(key -> key.deletion.isPresent())
            .map(key -> key.arn)
            .toList();
    boolean isKnown = pending.size() == arns.size() && pending.keySet().containsAll(arns);
    if (arns.isEmpty()) {
      pending = Map.of();
    } else if (!isKnown || System.nanoTime() - measuredNanos > INTERVAL.toNanos()) {
      var found = new HashMap<String, KeyUse>();
      measure().stream()
          .filter(key -> key.deletion().isPresent())
          .forEach(key -> found.put(key.arn(), key));
      measuredNanos = System.nanoTime();
      pending = Map.copyOf(found);
    }
  }

  /** Returns all KMS keys with what they protect. */
  public List<KeyUse> measure() throws IOException {
    var sums = new HashMap<String, Count>();
    for (var partition : index.partitions()) {
      for (var bucket : buckets.list()) {
        Optional<Query.RowPosition> from = Optional.empty();
        do {
          var page =
              partition.query(
                  new Query.MeasureHeader(bucket.id(), ObjectEncryption.KMS_KEY, from, PAGE));
          page.byValue().forEach((arn, count) -> sums.merge(arn, count, Count::plus));
          from = page.resumeFrom();
        } while (from.isPresent());
      }
    }
    return identities.keys().stream()
        .map(key -> use(key, sums.getOrDefault(key.arn, new Count(0, 0))))
        .toList();
  }

  private static KeyUse use(KmsKey key, Count sum) {
    return new KeyUse(
        key.arn,
        List.copyOf(key.aliases.keySet()),
        key.description,
        key.enabled,
        sum.objects(),
        sum.bytes(),
        key.deletion);
  }

  /** Returns descriptions of the keys that will be destroyed, those with most data first. */
  public List<Phrase> deletions() {
    return pending.values().stream()
        .sorted(Comparator.comparingLong(KeyUse::bytes).reversed().thenComparing(KeyUse::arn))
        .map(key ->
            Phrase.of(
                key.id(),
                "KMS key %s will be destroyed at %s, and with it %s (%s)"
                    .formatted(
                        key.id(),
                        key.deletion().orElseThrow(),
                        Amounts.count(key.objects(), "object"),
                        Amounts.bytes(key.bytes()))))
        .toList();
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
