package ninebark.gateway.remote.migration;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.remote.copy.BucketCopier;
import ninebark.gateway.remote.copy.Differences;
import ninebark.gateway.remote.copy.SourceBucket;

/** Finds the versions that a migration makes MinIO download from its remote tiers. */
public final class MinioTiers {
  /** MinIO lists a version that is in a remote tier with the name of the tier as its class. */
  private static final Set<String> LOCAL = Set.of("", "STANDARD", "REDUCED_REDUNDANCY");

  private static final int FORBIDDEN = 403;
  private static final int MAX_TIERS = 1_000;

  private MinioTiers() {}

  /** Returns the sizes of the versions that the new store lacks, by tier. Reads only listings. */
  public static SortedMap<String, LongSummaryStatistics> missing(
      S3Client from, S3Client to, List<SourceBucket> buckets)
      throws IOException, InterruptedException {
    var tiers = new TreeMap<String, LongSummaryStatistics>();
    if (!mayHaveTiers(from)) {
      return tiers;
    }
    for (var bucket : buckets) {
      var differences = new Differences(from, to, bucket);
      for (var key = differences.next(); key.isPresent(); key = differences.next()) {
        key.get().result().missing().stream()
            .filter(version -> !LOCAL.contains(version.storageClass()))
            .forEach(version ->
                tiers
                    .computeIfAbsent(version.storageClass(), _ -> new LongSummaryStatistics())
                    .accept(version.bytes()));
        if (tiers.size() > MAX_TIERS) {
          throw new IOException(
              "bucket %s: found more than %d tiers in its listing, expected a few"
                  .formatted(bucket.name(), MAX_TIERS));
        }
      }
    }
    return tiers;
  }

  /**
   * Returns false if the listing can be saved. MinIO's own statistics lag, and count all buckets.
   */
  private static boolean mayHaveTiers(S3Client store) throws IOException, InterruptedException {
    if (!BucketCopier.hasMinioApi(store)) {
      return false;
    }
    try {
      var list = store.send("GET", "/minio/admin/v3/tier", Headers.EMPTY, new byte[0]);
      return new String(list, StandardCharsets.UTF_8).contains("\"Name\"");
    } catch (S3Client.RequestRefusedException refused) {
      return refused.status() == FORBIDDEN;
    }
  }
}
