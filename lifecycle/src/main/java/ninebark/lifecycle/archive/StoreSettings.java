package ninebark.lifecycle.archive;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import ninebark.metadata.Bucket;
import ninebark.metadata.DocumentName;
import ninebark.storagenode.record.Since;

/**
 * The buckets and identities of a manifest.
 *
 * @param buckets in the order of their ids
 * @param identities holds the documents of all identities, with their secrets
 * @param lastBucket the highest id that the store had given to a bucket before it listed these
 *     buckets, so a missing bucket with an id up to this was deleted; 0 at feature level 1
 * @param tierOptions empty in a backup, and at feature level 1
 */
public record StoreSettings(
    List<OfBucket> buckets,
    long identityEpoch,
    List<PackRange> identities,
    @Since(2) long lastBucket,
    @Since(2) Optional<TierOptions> tierOptions) {
  /**
   * A bucket, with the places of its documents.
   *
   * @param notified the destinations of its notifications
   */
  public record OfBucket(
      Bucket bucket, Map<DocumentName, List<PackRange>> documents, Set<String> notified) {}

  /** The documents of identities, by their names in the index. */
  record IdentityDocuments(Map<String, String> byName) {}

  /**
   * Returns true if a document of a bucket is archived and restored. Internal documents and those
   * of replication are not, because they can contain the access keys of other stores, and because a
   * restored store may be a trial beside the original, which must not act on those stores.
   */
  public static boolean isRestored(DocumentName name) {
    return name.equals(DocumentName.OF_MINIO_CLIENT)
        || !(name.kind().startsWith("ninebark-") || name.equals(DocumentName.REPLICATION));
  }

  Stream<PackRange> ranges() {
    return Stream.concat(
        identities.stream(),
        buckets.stream().flatMap(each -> each.documents.values().stream()).flatMap(List::stream));
  }
}
