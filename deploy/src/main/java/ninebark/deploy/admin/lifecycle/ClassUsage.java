package ninebark.deploy.admin.lifecycle;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.admin.buckets.ObjectBytes;
import ninebark.deploy.setup.config.StorageClassConfig;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.metadata.AccessHistory;
import ninebark.metadata.AccessTier;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.Bucket;
import ninebark.metadata.Index;
import ninebark.metadata.LifecycleCandidate;
import ninebark.metadata.LifecycleCandidate.Kind;
import ninebark.metadata.LifecycleCandidatePage;
import ninebark.metadata.Query;
import ninebark.metadata.VersionSelector;
import ninebark.storagenode.stripe.StoredSize;
import ninebark.storagenode.stripe.StripeConfig;

/**
 * Counts the objects of each storage class from the index entries of all versions; reads no object
 * data. Disk space is calculated from the length of each object. Only for classes with compression,
 * its extents are queried.
 */
final class ClassUsage {
  private static final int PAGE = 1_000;

  /** The configured classes, and those of them that determine disk space. */
  record Settings(
      Map<String, StorageClassConfig> classes,
      StorageClasses available,
      StripeConfig stripes,
      int inlineBytes) {}

  private final Index index;
  private final Settings settings;
  private final Map<String, Sum> sums = new LinkedHashMap<>();

  private ClassUsage(Index index, Settings settings) {
    this.index = index;
    this.settings = settings;
    settings.classes().keySet().forEach(name -> sums.put(name, new Sum(name)));
  }

  static ClassesView count(Index index, AllBuckets buckets, Settings settings) throws IOException {
    var usage = new ClassUsage(index, settings);
    for (var bucket : buckets.list()) {
      Optional<LifecycleCandidatePage.Position> after = Optional.empty();
      do {
        var page = index.query(new Query.ListLifecycleCandidates(bucket.id(), "", after, PAGE));
        for (var version : page.versions()) {
          if (version.kind() instanceof Kind.Stored stored) {
            usage.add(bucket, version, stored);
          }
        }
        after = page.resumeAfter();
      } while (after.isPresent());
    }
    return usage.view();
  }

  private ClassesView view() {
    var all = new ArrayList<ClassesView.StorageClass>();
    sums.forEach(
        (name, sum) -> {
          var config = Optional.ofNullable(settings.classes().get(sum.equivalentClass));
          var kind = Optional.ofNullable(settings.available().byName().get(sum.equivalentClass));
          all.add(
              new ClassesView.StorageClass(
                  name,
                  kind.map(one -> one.longTermKind().scheme().toString()),
                  config.flatMap(StorageClassConfig::compression).isPresent(),
                  config.flatMap(StorageClassConfig::archive).isPresent(),
                  sum.count,
                  sum.bytes,
                  sum.onDisks.bytes(),
                  sum.onDisks.shards(),
                  settings.available().refusal(name)));
        });
    return new ClassesView(List.copyOf(all));
  }

  private void add(Bucket bucket, LifecycleCandidate version, Kind.Stored stored)
      throws IOException {
    var tier =
        stored
            .accessHistory()
            .map(AccessHistory::tier)
            .filter(at -> at != AccessTier.FREQUENT_ACCESS);
    var storageClass = stored.storageClass();
    var name = tier.map(at -> storageClass + ", " + at).orElse(storageClass);
    var equivalentClass = tier.map(AccessTier::equivalentClass).orElse(storageClass);
    var sum = sums.computeIfAbsent(name, _ -> new Sum(equivalentClass));
    sum.count++;
    sum.bytes += stored.length();
    sum.onDisks = sum.onDisks.plus(diskSpace(bucket, version, equivalentClass, stored.length()), 1);
  }

  private StoredSize diskSpace(
      Bucket bucket, LifecycleCandidate version, String storageClass, long length)
      throws IOException {
    var known = settings.available().byName().get(storageClass);
    if (known == null || length <= settings.inlineBytes()) {
      return StoredSize.NOTHING;
    }
    var scheme = known.longTermKind().scheme();
    if (known.longTermKind().compression().isPresent()) {
      var exactly = new VersionSelector.Exactly(version.version());
      var found = index.query(new Query.ReadObject(bucket.id(), version.key(), exactly));
      // A version that was deleted since the page was read counts as uncompressed.
      if (found instanceof Query.Lookup.Hit<Query.StoredObject>(var object)) {
        var all = StoredSize.NOTHING;
        for (var extent : ObjectBytes.of(index, object).extents()) {
          all = all.plus(StoredSize.of(scheme, extent), 1);
        }
        return all;
      }
    }
    return StoredSize.of(scheme, length, settings.stripes());
  }

  private static final class Sum {
    /** The class that has the scheme. */
    final String equivalentClass;

    long count;
    long bytes;
    StoredSize onDisks = StoredSize.NOTHING;

    Sum(String equivalentClass) {
      this.equivalentClass = equivalentClass;
    }
  }
}
