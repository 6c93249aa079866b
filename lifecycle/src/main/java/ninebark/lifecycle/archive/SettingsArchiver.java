package ninebark.lifecycle.archive;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketView;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.DocumentName;
import ninebark.metadata.Query;

/** Writes the settings of buckets and the identities to the packs of one round. Threads: one. */
record SettingsArchiver(ArchiveSource source, BucketView<Bucket> allBuckets, PackWriter records) {
  /**
   * Returns the present settings, and writes the documents and identities that have changed.
   *
   * @param known the settings whose records can be used again; empty to write all
   */
  StoreSettings archive(List<Bucket> buckets, long lastBucket, Optional<StoreSettings> known)
      throws IOException {
    var unchanged = new HashMap<Bucket, StoreSettings.OfBucket>();
    known.ifPresent(last -> last.buckets().forEach(each -> unchanged.put(each.bucket(), each)));
    // Versioning or Object Lock may have been turned on for an object of this manifest.
    var newest = allBuckets.list().stream().collect(Collectors.toMap(Bucket::id, bucket -> bucket));
    var described = new ArrayList<StoreSettings.OfBucket>();
    for (var listed : buckets) {
      var bucket = newest.getOrDefault(listed.id(), listed);
      described.add(unchanged.containsKey(bucket) ? unchanged.get(bucket) : describe(bucket));
    }
    long epoch = source.index().query(new Query.ReadAccessState(Optional.empty())).identityEpoch();
    var identities =
        known.filter(last -> last.identityEpoch() == epoch).isPresent()
            ? known.get().identities()
            : records.add(
                ArchiveFormat.IDENTITIES,
                new StoreSettings.IdentityDocuments(source.identities().export()));
    var tierOptions = source.tierOptions();
    return new StoreSettings(described, epoch, identities, lastBucket, tierOptions);
  }

  private StoreSettings.OfBucket describe(Bucket bucket) throws IOException {
    var documents = new HashMap<DocumentName, List<PackRange>>();
    for (var name : bucket.documents().stream().filter(StoreSettings::isRestored).toList()) {
      var text = source.index().query(new Query.ReadDocument(bucket.id(), name));
      if (text.isPresent()) {
        documents.put(name, records.add(ArchiveFormat.DOCUMENT, text.get()));
      }
    }
    var notified =
        source.index().query(new Query.FindFeeds(bucket.id())).stream()
            .limit(1)
            .flatMap(feed -> feed.positions().keySet().stream())
            .filter(name -> !ChangeFeed.isReplication(name))
            .collect(Collectors.toSet());
    return new StoreSettings.OfBucket(bucket, documents, notified);
  }
}
