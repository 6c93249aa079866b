package ninebark.lifecycle.tier;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.BucketId;
import ninebark.metadata.Index;
import ninebark.metadata.LifecycleCandidate;
import ninebark.metadata.LifecycleCandidatePage;
import ninebark.metadata.Query;
import ninebark.metadata.lifecycle.TierAdmin.Usage;
import ninebark.metadata.pack.VersionExtents;
import ninebark.storagenode.Extent;

/** Counts the content of tiers by a walk over the index. */
final class TierUsage {
  private static final int PAGE = 1_000;

  private TierUsage() {}

  static Map<String, Usage> count(Index index, List<String> tiers) throws IOException {
    var sums = new TreeMap<String, Usage>();
    tiers.forEach(name -> sums.put(name, Usage.NONE));
    if (tiers.isEmpty()) {
      return sums;
    }
    for (var bucket : AllBuckets.byId(index::query)) {
      Optional<LifecycleCandidatePage.Position> after = Optional.empty();
      do {
        var page = index.query(new Query.ListLifecycleCandidates(bucket.id(), "", after, PAGE));
        add(index, bucket.id(), page.versions(), sums);
        after = page.resumeAfter();
      } while (after.isPresent());
    }
    return sums;
  }

  private static void add(
      Index index, BucketId bucket, List<LifecycleCandidate> page, Map<String, Usage> sums)
      throws IOException {
    BiConsumer<String, Usage> add =
        (name, more) -> sums.computeIfPresent(name, (_, sum) -> sum.plus(more));
    var classes = new LinkedHashMap<Query.VersionName, String>();
    for (var version : page) {
      if (version.kind() instanceof LifecycleCandidate.Kind.Stored stored) {
        classes.put(version.name(), stored.encodingClass());
        add.accept(
            stored.encodingClass(),
            new Usage(
                1, version.status() instanceof LifecycleCandidate.Status.Current ? 1 : 0, 0, 0));
      }
    }
    VersionExtents.forEach(
        index,
        bucket,
        List.copyOf(classes.keySet()),
        (version, _, row) -> {
          for (var extent : row.extents()) {
            switch (extent.location()) {
              case Extent.OwnStripe _, Extent.InPack _ ->
                  add.accept(classes.get(version), new Usage(0, 0, 0, extent.length()));
              case Extent.Remote remote ->
                  add.accept(remote.tier(), new Usage(0, 0, extent.length(), 0));
            }
          }
        });
  }
}
