package ninebark.gateway.remote.migration;

import java.io.IOException;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import ninebark.gateway.client.ListedVersion;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.remote.copy.BucketCopier;
import ninebark.gateway.remote.copy.BucketCopier.PublicPolicies;
import ninebark.gateway.remote.copy.Differences;
import ninebark.gateway.remote.copy.Differences.ComparedKey;
import ninebark.gateway.remote.copy.SourceBucket;
import ninebark.gateway.remote.copy.VersionCopier;
import ninebark.gateway.remote.migration.DifferenceReport.Kind;
import ninebark.gateway.s3.parameter.ObjectMetadata;
import ninebark.storagenode.background.ParallelKeys;
import ninebark.storagenode.text.Texts;

/** Compares buckets of both stores and reports the differences. Threads: one. */
public final class StoreComparison {
  private final S3Client from;
  private final S3Client to;
  private final int parallel;
  private final boolean withMetadata;
  private final DifferenceReport report;
  private long versionCount;

  public StoreComparison(
      S3Client from, S3Client to, int parallel, boolean withMetadata, DifferenceReport report) {
    this.from = from;
    this.to = to;
    this.parallel = parallel;
    this.withMetadata = withMetadata;
    this.report = report;
  }

  public long versionCount() {
    return versionCount;
  }

  public void compare(String bucket) throws IOException, InterruptedException {
    var source =
        new SourceBucket(
            bucket,
            new BucketCopier(from, to, PublicPolicies.OMIT).hasVersions(bucket),
            BucketCopier.migration(to, bucket));
    try (var keys = new ParallelKeys(parallel)) {
      var differences = new Differences(from, to, source);
      for (var next = differences.next(); next.isPresent(); next = differences.next()) {
        var key = next.get();
        versionCount += key.versions().size();
        addDifferences(bucket, key);
        if (withMetadata) {
          keys.start(() -> compareMetadata(source, key));
        }
      }
      keys.finish();
    }
  }

  private void addDifferences(String bucket, ComparedKey key) throws IOException {
    for (var version : key.result().missing()) {
      report.add(Kind.MISSING, bucket, version, "");
    }
    for (var version : key.result().refused()) {
      report.add(Kind.REFUSED, bucket, version, "");
    }
    for (var version : key.result().extra()) {
      report.add(Kind.EXTRA, bucket, version, "");
    }
    for (var version : key.result().changed()) {
      report.add(Kind.CHANGED, bucket, version, "ETag, size or time");
    }
  }

  private void compareMetadata(SourceBucket bucket, ComparedKey key)
      throws IOException, InterruptedException {
    for (var version : key.versions()) {
      var result = key.result();
      if (version.isMarker()
          || List.of(result.missing(), result.refused(), result.changed()).stream()
              .anyMatch(list -> list.contains(version))) {
        continue;
      }
      var old = attributes(from, bucket, version);
      var copied = attributes(to, bucket, version);
      if (!old.equals(copied)) {
        report.add(Kind.CHANGED, bucket.name(), version, "found " + copied + ", expected " + old);
      }
    }
  }

  private static Map<String, String> attributes(
      S3Client store, SourceBucket bucket, ListedVersion version)
      throws IOException, InterruptedException {
    var target = bucket.target(version, "");
    var response = store.send("HEAD", target, Headers.EMPTY, BodyHandlers.discarding());
    var attributes = new TreeMap<String, String>();
    response
        .headers()
        .map()
        .forEach((name, values) -> {
          var lower = Texts.lowerCase(name);
          if (ObjectMetadata.isMetadata(lower)) {
            attributes.put(lower, VersionCopier.ascii(lower, String.join(",", values)));
          }
        });
    VersionCopier.lock(response).forEach(attributes::put);
    var tags = VersionCopier.tags(store, bucket, version, response);
    if (!tags.isEmpty()) {
      attributes.put("tags", tags);
    }
    return attributes;
  }
}
