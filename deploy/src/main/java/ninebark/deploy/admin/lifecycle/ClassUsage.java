package ninebark.deploy.admin.lifecycle;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.metadata.AccessHistory;
import ninebark.metadata.AccessTier;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.Bucket;
import ninebark.metadata.Index;
import ninebark.metadata.Ledger;
import ninebark.metadata.LifecycleCandidate;
import ninebark.metadata.LifecycleCandidate.Kind;
import ninebark.metadata.LifecycleCandidatePage;
import ninebark.metadata.PackUse;
import ninebark.metadata.Query;
import ninebark.metadata.pack.VersionExtents;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Extent;
import ninebark.storagenode.planner.StorageClassConfig;
import ninebark.storagenode.stripe.StoredSize;

/**
 * Counts the objects of each storage class; reads no object data.
 *
 * <p>A large store takes its numbers from the totals of the {@link Ledger}. Those have the disk
 * space of placement groups but not of classes, because classes share packs, so that space is
 * divided among the classes by their data and codes. A small store reads the index entries of all
 * versions, and calculates the disk space exactly from their extents.
 */
final class ClassUsage {
  private static final int PAGE = 1_000;

  /** The most versions that are read, if there are totals. That takes about a second. */
  private static final int MAX_READ_VERSIONS = 50_000;

  /** The configured classes, and those of them that determine disk space. */
  record Settings(Map<String, StorageClassConfig> classes, StorageClasses available) {}

  private final Index index;
  private final Settings settings;
  private final ClusterMap map;
  private final Map<String, Sum> sums = new LinkedHashMap<>();

  private ClassUsage(Index index, Settings settings) throws IOException {
    map = index.query(new Query.ReadClusterMap()).orElseThrow();
    this.index = index;
    this.settings = settings;
    settings.classes().keySet().forEach(name -> sums.put(name, new Sum(name)));
    settings.available().remote().names().forEach(name -> sums.put(name, new Sum(name)));
  }

  static ClassesView count(Index index, AllBuckets buckets, Settings settings, StorageCosts costs)
      throws IOException {
    var usage = new ClassUsage(index, settings);
    // Until a split is trimmed, both partitions count the same versions.
    if (index.query(new Query.CountUntrimmedPartitions()) == 0) {
      var totals = index.query(new Query.ReadLedgerTotals());
      if (totals.classes().stream().mapToLong(Ledger.ClassTotal::versionCount).sum()
          > MAX_READ_VERSIONS) {
        usage.add(totals, costs);
        long deleted =
            index.query(new Query.ReadLedgerStatus()).isSplit()
                ? usage.deletedInPacks()
                : totals.groups().stream().mapToLong(Ledger.GroupTotal::deletedBytes).sum();
        return usage.view(costs, deleted, true);
      }
    }
    for (var bucket : buckets.list()) {
      Optional<LifecycleCandidatePage.Position> after = Optional.empty();
      do {
        var page = index.query(new Query.ListLifecycleCandidates(bucket.id(), "", after, PAGE));
        usage.add(bucket, page.versions());
        after = page.resumeAfter();
      } while (after.isPresent());
    }
    return usage.view(costs, usage.deletedInPacks(), false);
  }

  private long deletedInPacks() throws IOException {
    var deleted = new AtomicLong();
    PackUse.forEach(index, use -> deleted.addAndGet(use.deletedBytes()));
    return deleted.get();
  }

  private void add(Ledger.Totals totals, StorageCosts costs) {
    for (var total : totals.classes()) {
      var sum = sumOf(total.storageClass(), total.tier());
      sum.count += total.versionCount();
      sum.bytes += total.bytes();
      sum.stripedBytes += total.stripedBytes();
    }
    var stored = StoredSize.NOTHING;
    for (var total : totals.groups()) {
      int shardCount =
          map.group(total.group())
              .map(group -> total.dataShardCount() + group.scheme().m())
              .orElse(0);
      stored = stored.plus(new StoredSize(total.stripeCount(), total.shardBytes()), shardCount);
    }
    var weights = new HashMap<Sum, Long>();
    for (var sum : sums.values()) {
      if (costs.tiers().containsKey(sum.equivalentClass)) {
        sum.remoteBytes = sum.stripedBytes;
      } else {
        weights.put(sum, costs.ofData(Map.of(sum.equivalentClass, sum.stripedBytes)).storedBytes());
      }
    }
    double all = Math.max(1, weights.values().stream().mapToDouble(Long::doubleValue).sum());
    for (var each : weights.entrySet()) {
      double share = each.getValue().doubleValue() / all;
      each.getKey().onDisks =
          new StoredSize(
              Math.round(share * (double) stored.shards()),
              Math.round(share * (double) stored.bytes()));
    }
  }

  private ClassesView view(StorageCosts costs, long deletedBytes, boolean isSpaceEstimated) {
    var all = new ArrayList<ClassesView.StorageClass>();
    sums.forEach((name, sum) -> {
      var config = Optional.ofNullable(settings.classes().get(sum.equivalentClass));
      var kind = Optional.ofNullable(settings.available().byName().get(sum.equivalentClass));
      all.add(
          new ClassesView.StorageClass(
              name,
              kind.map(one ->
                  costs.tiers().containsKey(sum.equivalentClass)
                      ? "remote"
                      : one.longTermKind().withoutCompression().toString()),
              config.flatMap(StorageClassConfig::compression).isPresent(),
              config.flatMap(StorageClassConfig::archive).isPresent(),
              sum.count,
              sum.bytes,
              sum.onDisks.bytes(),
              sum.remoteBytes,
              sum.onDisks.shards(),
              costs
                  .ofStored(sum.equivalentClass, sum.onDisks.bytes())
                  .plus(costs.ofRemote(sum.equivalentClass, sum.remoteBytes))
                  .perMonth(),
              settings.available().refusal(name)));
    });
    var untiered =
        sums.values().stream()
            .map(sum ->
                sum.equivalentClass.equals(StorageClasses.STANDARD)
                    ? costs.ofStored(StorageClasses.STANDARD, sum.onDisks.bytes())
                    : costs.ofData(Map.of(StorageClasses.STANDARD, sum.stripedBytes)))
            .reduce(StorageCosts.Cost.NOTHING, StorageCosts.Cost::plus);
    return new ClassesView(List.copyOf(all), deletedBytes, untiered, isSpaceEstimated);
  }

  private void add(Bucket bucket, List<LifecycleCandidate> page) throws IOException {
    var versions = new LinkedHashMap<Query.VersionName, Sum>();
    for (var version : page) {
      if (version.kind() instanceof Kind.Stored stored) {
        versions.put(version.name(), add(stored));
      }
    }
    VersionExtents.forEach(
        index,
        bucket.id(),
        List.copyOf(versions.keySet()),
        (version, _, row) -> {
          var sum = versions.get(version);
          for (var extent : row.extents()) {
            sum.stripedBytes += extent.length();
            switch (extent.location()) {
              case Extent.OwnStripe _, Extent.InPack _ ->
                  map.group(extent.group())
                      .ifPresent(group ->
                          sum.onDisks = sum.onDisks.plus(StoredSize.of(group.scheme(), extent), 1));
              case Extent.Remote _ -> sum.remoteBytes += extent.storedLength();
            }
          }
        });
  }

  private Sum add(Kind.Stored stored) {
    var sum =
        sumOf(
            stored.storageClass(),
            stored.accessHistory().map(AccessHistory::tier).orElse(AccessTier.FREQUENT_ACCESS));
    sum.count++;
    sum.bytes += stored.length();
    return sum;
  }

  private Sum sumOf(String storageClass, AccessTier tier) {
    return tier == AccessTier.FREQUENT_ACCESS
        ? sums.computeIfAbsent(storageClass, Sum::new)
        : sums.computeIfAbsent(storageClass + ", " + tier, _ -> new Sum(tier.equivalentClass()));
  }

  private static final class Sum {
    /** The class that has the scheme. */
    final String equivalentClass;

    long count;
    long bytes;
    long stripedBytes;
    long remoteBytes;
    StoredSize onDisks = StoredSize.NOTHING;

    Sum(String equivalentClass) {
      this.equivalentClass = equivalentClass;
    }
  }
}
