package ninebark.gateway.remote.migration;

import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import ninebark.gateway.client.KeyListing;
import ninebark.gateway.client.ListedVersion;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.protocol.request.MigrationHeader;
import ninebark.gateway.remote.copy.BucketCopier;
import ninebark.gateway.remote.copy.BucketCopier.PublicPolicies;
import ninebark.gateway.remote.copy.BucketSetting;
import ninebark.gateway.remote.copy.Differences;
import ninebark.gateway.remote.copy.Differences.ComparedKey;
import ninebark.gateway.remote.copy.Omission;
import ninebark.gateway.remote.copy.SourceBucket;
import ninebark.gateway.remote.copy.VersionCopier;
import ninebark.gateway.remote.copy.VersioningNotice;
import ninebark.gateway.remote.migration.DifferenceReport.Kind;
import ninebark.storagenode.background.BandwidthLimit;
import ninebark.storagenode.background.ParallelKeys;
import ninebark.storagenode.failure.Failures;

/**
 * Copies what the new store lacks. A comparison may miss what clients change while it runs, so the
 * caller repeats it until nothing differs. Threads: one.
 */
public final class Migration {
  private static final int CONFLICT = 409;

  /** The settings that act on objects, so they are copied when everything else is equal. */
  private static final EnumSet<BucketSetting> LIMITS =
      EnumSet.of(BucketSetting.LIFECYCLE, BucketSetting.QUOTA);

  private static final EnumSet<BucketSetting> OTHERS = EnumSet.copyOf(BucketCopier.OF_ALL_STORES);

  static {
    OTHERS.removeAll(LIMITS);
  }

  private final S3Client from;
  private final S3Client to;
  private final VersionCopier copier;
  private final int parallel;
  private final PublicPolicies publicPolicies;

  private final List<SourceBucket> buckets = new ArrayList<>();
  private final List<Omission> omissions = new ArrayList<>();

  /**
   * @param parallel the most keys that are copied at the same time
   * @param publicPolicies as for {@link BucketCopier}
   */
  public Migration(
      S3Client from,
      S3Client to,
      BandwidthLimit throttle,
      int parallel,
      PublicPolicies publicPolicies) {
    this.from = from;
    this.to = to;
    this.copier = new VersionCopier(from, to, VersionCopier.MIGRATION, throttle);
    this.parallel = parallel;
    this.publicPolicies = publicPolicies;
  }

  /**
   * Creates the buckets with their settings. Copies only to buckets that it has created, and until
   * their migration is finished: all others have objects of applications, and lack those that
   * applications have deleted.
   *
   * @param isNamed tests whether the user named a bucket, and not only a pattern
   * @param report receives sentences about buckets that get versioning, or whose migration is
   *     finished
   */
  public void copyBuckets(List<String> names, Predicate<String> isNamed, Consumer<String> report)
      throws IOException, InterruptedException {
    var states = new LinkedHashMap<String, String>();
    for (var name : names) {
      states.put(name, BucketCopier.migration(to, name));
    }
    boolean hasFinished = states.containsValue(MigrationHeader.FINISHED);
    Predicate<String> isCreated = name -> !hasFinished || isNamed.test(name);
    var versioned = new ArrayList<String>();
    for (var name : names) {
      if (states.get(name).equals(BucketCopier.MISSING)
          && isCreated.test(name)
          && BucketCopier.isVersioningEnabled(from, name)) {
        versioned.add(name);
      }
    }
    VersioningNotice.of(versioned).forEach(report);
    var finished = new ArrayList<String>();
    for (var bucket : states.entrySet()) {
      var name = bucket.getKey();
      switch (bucket.getValue()) {
        case MigrationHeader.COPYING, MigrationHeader.READ_THROUGH -> copySettings(bucket);
        case BucketCopier.MISSING -> {
          if (!isCreated.test(name)) {
            omit(
                name,
                "it is missing, although others are finished, so it may have been deleted",
                "to copy it: ninebark migrate --buckets " + name);
          } else {
            new BucketCopier(from, to, publicPolicies).create(name);
            copySettings(Map.entry(name, MigrationHeader.COPYING));
          }
        }
        case MigrationHeader.FINISHED -> finished.add(name);
        default ->
            omit(
                name,
                "the new store has a bucket of this name that 'migrate' did not create",
                "if it is not needed, delete it, then " + BucketCopier.again(from));
      }
    }
    if (!buckets.isEmpty()) {
      report.accept(
          "Copied objects get the storage class STANDARD and the encryption of their bucket. Their"
              + " ACLs, KMS keys, annotations and the checksums of clients are not copied, so only"
              + " the policies of buckets and users decide who may read them.");
    }
    if (!finished.isEmpty()) {
      report.accept(
          "left alone, because their migration is finished: "
              + String.join(", ", finished)
              + ". To copy a bucket again, delete it in the new store first.");
    }
  }

  private void omit(String bucket, String reason, String remedy) {
    omissions.add(new Omission("bucket " + bucket, reason, remedy));
  }

  private void copySettings(Map.Entry<String, String> bucket)
      throws IOException, InterruptedException {
    var settings = new BucketCopier(from, to, publicPolicies);
    var name = bucket.getKey();
    omissions.addAll(settings.copy(name, OTHERS));
    buckets.add(new SourceBucket(name, settings.hasVersions(name), bucket.getValue()));
  }

  public List<SourceBucket> buckets() {
    return List.copyOf(buckets);
  }

  /** Returns what was not copied, except objects. */
  public List<Omission> omissions() {
    return List.copyOf(omissions);
  }

  /** Notes that the new store now reads from all buckets what has not been copied. */
  public void setReadThrough() {
    buckets.replaceAll(
        each -> new SourceBucket(each.name(), each.hasVersions(), MigrationHeader.READ_THROUGH));
  }

  /** Copies lifecycle rules and quotas. */
  public void copyLimits() throws IOException, InterruptedException {
    for (var bucket : buckets) {
      omissions.addAll(new BucketCopier(from, to, publicPolicies).copy(bucket.name(), LIMITS));
    }
  }

  /** Counts all versions of the old store, for the progress. */
  public void count(CopyProgress progress) throws IOException, InterruptedException {
    for (var bucket : buckets) {
      var listing = new KeyListing(from, bucket.name(), bucket.hasVersions());
      for (var key = listing.nextKey(); !key.isEmpty(); key = listing.nextKey()) {
        key.forEach(progress::addToTotal);
      }
    }
    progress.completeTotal();
  }

  /**
   * Compares all buckets and copies what is missing.
   *
   * @param deletions the most versions to delete that only the new store has
   * @return the number of changes; 0 if another comparison would find the same
   */
  public long copyMissing(CopyProgress progress, DifferenceReport report, long deletions)
      throws IOException, InterruptedException {
    var changes = new AtomicLong();
    var deletable = new AtomicLong(deletions);
    for (var bucket : buckets) {
      try (var keys = new ParallelKeys(parallel)) {
        var differences = new Differences(from, to, bucket);
        for (var next = differences.next(); next.isPresent(); next = differences.next()) {
          var key = next.get();
          key.versions().stream()
              .filter(version -> !key.result().missing().contains(version))
              .forEach(progress::done);
          if (!key.result().isEqual()) {
            keys.start(() -> {
              changes.addAndGet(copy(bucket, key, progress, report));
              changes.addAndGet(delete(bucket, key, deletable, report));
            });
          }
        }
        keys.finish();
      }
    }
    return changes.get();
  }

  /**
   * Deletes the versions of a key that only the new store has.
   *
   * @param deletable how many versions may still be deleted
   * @return the number of deleted versions
   */
  private long delete(
      SourceBucket bucket, ComparedKey key, AtomicLong deletable, DifferenceReport report)
      throws IOException, InterruptedException {
    long deleted = 0;
    for (var version : key.result().extra()) {
      if (deletable.getAndDecrement() <= 0) {
        return deleted;
      }
      try {
        copier.delete(bucket, version);
        deleted++;
      } catch (S3Client.RequestRefusedException refused) {
        report.add(Kind.FAILED, bucket.name(), version, refused.getMessage());
      }
    }
    return deleted;
  }

  /** Copies what is missing of one key, oldest version first; returns the number of changes. */
  private long copy(
      SourceBucket bucket, ComparedKey key, CopyProgress progress, DifferenceReport report)
      throws IOException, InterruptedException {
    long changes = 0;
    var result = key.result();
    for (var version : result.changed()) {
      report.add(Kind.CHANGED, bucket.name(), version, "");
    }
    for (var version : result.extra()) {
      report.add(Kind.EXTRA, bucket.name(), version, "");
    }
    var missing = new ArrayList<ListedVersion>();
    for (var version : result.refused()) {
      if (version.id().equals(ListedVersion.NO_ID)) {
        // It replaces an object with a later time if the old store's clock went back.
        missing.add(version);
      } else {
        report.add(Kind.REFUSED, bucket.name(), version, "");
      }
    }
    missing.addAll(result.missing());
    for (var version : missing) {
      try {
        copier.copy(bucket, version);
        progress.copied(version);
        progress.done(version);
        changes++;
      } catch (S3Client.RequestRefusedException refused) {
        if (refused.status() == CONFLICT && bucket.isReadThrough()) {
          // A client has read, written or deleted it in the new store meanwhile.
          return changes;
        }
        var kind = refused.status() == CONFLICT ? Kind.REFUSED : Kind.FAILED;
        report.add(kind, bucket.name(), version, refused.getMessage());
        return changes;
      } catch (IOException failed) {
        // A later version must not come before this version.
        report.add(Kind.FAILED, bucket.name(), version, Failures.describe(failed));
        return changes;
      }
    }
    return changes;
  }
}
