package ninebark.gateway.remote.backup;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BinaryOperator;
import ninebark.gateway.client.KeyListing;
import ninebark.gateway.client.ListedVersion;
import ninebark.gateway.client.ParallelKeys;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.protocol.request.ReplicaHeader;
import ninebark.gateway.remote.copy.BucketCopier;
import ninebark.gateway.remote.copy.BucketCopier.PublicPolicies;
import ninebark.gateway.remote.copy.BucketSetting;
import ninebark.gateway.remote.copy.ObjectUpload;
import ninebark.gateway.remote.copy.Omission;
import ninebark.gateway.remote.copy.SourceBucket;
import ninebark.gateway.remote.copy.SourceStream;
import ninebark.gateway.remote.copy.Throttle;
import ninebark.gateway.remote.copy.VersionCopier;
import ninebark.gateway.s3.parameter.ReplicationStatus;
import ninebark.gateway.services.minio.MinioArchive;
import ninebark.metadata.AccountId;

/**
 * Brings the users and buckets of a backup to a store. What the store has already is left alone, so
 * an interrupted restore can be retried. Threads: one.
 *
 * @param to the store that gets them
 */
public record BackupRestore(BackupFolder from, S3Client to) {
  static final String EXPORT = "/minio/admin/v3/export-iam";
  private static final String IMPORT = "/minio/admin/v3/import-iam";
  private static final int KEYS_IN_PARALLEL = 32;
  private static final int NOT_FOUND = 404;
  private static final int CONFLICT = 409;
  private static final Throttle UNLIMITED = new Throttle(0);

  /** Settings that act on objects. Others refer to buckets, so they also come at the end. */
  private static final EnumSet<BucketSetting> LAST =
      EnumSet.of(
          BucketSetting.LIFECYCLE,
          BucketSetting.QUOTA,
          BucketSetting.LOGGING,
          BucketSetting.NOTIFICATION);

  /**
   * Result for one bucket.
   *
   * @param deleted number of objects that have got a delete marker as their newest version
   * @param lastDeletion time of the newest of these markers
   * @param failures sentences about objects that were not restored
   */
  public record Result(
      long versions, long bytes, long deleted, Instant lastDeletion, List<String> failures) {}

  /** Returns the names of all buckets in the backup. */
  public List<String> buckets() throws IOException, InterruptedException {
    return from.buckets();
  }

  /**
   * Restores users, groups, roles, policies and encryption keys. Returns false if the store has
   * users already, whose rights may be newer.
   */
  public boolean restoreUsers() throws IOException, InterruptedException {
    var existing = to.send("GET", EXPORT, Headers.EMPTY, new byte[0]);
    if (!MinioArchive.read("users", new ByteArrayInputStream(existing)).users().isEmpty()) {
      return false;
    }
    var archive = from.readUsers().orElseThrow(() -> new IOException("the backup has no users"));
    var _ = to.send("PUT", IMPORT, Headers.EMPTY, archive);
    return true;
  }

  /** Returns those of the buckets in which {@link #create} turns on versioning. */
  public List<String> withoutVersioning(List<String> names)
      throws IOException, InterruptedException {
    var found = new ArrayList<String>();
    for (var name : names) {
      if (!BucketCopier.isVersioningEnabled(ownerOf(describe(name)), name)) {
        found.add(name);
      }
    }
    return found;
  }

  /** Creates a bucket, unless the store has it, and gives it the settings that it lacks. */
  public List<Omission> create(String name) throws IOException, InterruptedException {
    var bucket = describe(name);
    var owner = ownerOf(bucket);
    try {
      var _ = owner.send("HEAD", "/" + name, Headers.EMPTY, BodyHandlers.discarding());
    } catch (S3Client.RequestRefusedException missing) {
      if (missing.status() != NOT_FOUND) {
        throw missing;
      }
      BucketCopier.create(owner, name, bucket.hasLock(), Headers.EMPTY);
    }
    BucketCopier.enableVersioning(owner, name);
    return copySettings(bucket, EnumSet.complementOf(LAST));
  }

  private S3Client ownerOf(BucketDescription bucket) {
    return to.actingFor(new AccountId(bucket.owner()));
  }

  private BucketDescription describe(String name) throws IOException, InterruptedException {
    return from.describe(name)
        .orElseThrow(() -> new IOException("the backup has no bucket " + name));
  }

  /** Gives a bucket the settings that act on its objects, after they were restored. */
  public List<Omission> finish(String name) throws IOException, InterruptedException {
    return copySettings(describe(name), LAST);
  }

  private List<Omission> copySettings(BucketDescription bucket, EnumSet<BucketSetting> selected)
      throws IOException, InterruptedException {
    var copier = new BucketCopier(from.store(), ownerOf(bucket), PublicPolicies.RESTRICT);
    var omissions = new ArrayList<Omission>();
    for (var setting : selected) {
      if (bucket.settings().containsKey(setting)) {
        copier
            .copy(bucket.name(), setting, bucket.settings().get(setting))
            .ifPresent(omissions::add);
      }
    }
    return omissions;
  }

  /**
   * Restores all versions of a bucket that the store lacks.
   *
   * @param versions counts them while this runs
   */
  public Result restoreObjects(String name, AtomicLong versions)
      throws IOException, InterruptedException {
    var bucket = describe(name);
    var restored =
        new Restored(bucket, BucketCopier.hasVersions(from.store(), from.bucket()), versions);
    var listing =
        new KeyListing(from.store(), from.bucket(), bucket.prefix(), restored.hasVersions);
    try (var keys = new ParallelKeys(KEYS_IN_PARALLEL)) {
      for (var key = listing.nextKey(); !key.isEmpty(); key = listing.nextKey()) {
        var copies = key;
        if (!copies.getFirst().key().startsWith(from.folder() + BackupFolder.OWN)) {
          keys.start(() -> restored.restore(copies));
        }
      }
      keys.finish();
    }
    return new Result(
        versions.get(),
        restored.bytes.get(),
        restored.deleted.get(),
        restored.lastDeletion.get(),
        restored.failures);
  }

  /** The objects of one bucket that are being restored. Threads: safe. */
  private final class Restored {
    private final BucketDescription bucket;
    private final S3Client owner;
    private final boolean hasVersions;
    private final AtomicLong versions;
    private final SourceBucket source;
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong deleted = new AtomicLong();
    private final AtomicReference<Instant> lastDeletion = new AtomicReference<>(Instant.EPOCH);
    private final List<String> failures = new CopyOnWriteArrayList<>();

    Restored(BucketDescription bucket, boolean hasVersions, AtomicLong versions) {
      this.bucket = bucket;
      this.owner = ownerOf(bucket);
      this.hasVersions = hasVersions;
      this.versions = versions;
      this.source = new SourceBucket(from.bucket(), bucket.name(), hasVersions, "");
    }

    /**
     * Restores a key.
     *
     * @param copies its versions in the backup, newest first
     */
    void restore(List<ListedVersion> copies) throws IOException, InterruptedException {
      var key = copies.getFirst().key().substring(bucket.prefix().length());
      var path = S3Client.path(bucket.name(), key);
      try {
        var history = new ArrayList<KeptVersion>();
        boolean hasCopies = false;
        for (var copy : copies.reversed()) {
          if (copy.isMarker()) {
            history.add(new KeptVersion(copy, copy, Optional.empty()));
          } else {
            var head = head(copy);
            var kept = KeptVersion.of(copy, head);
            history.add(kept);
            var found = find(path, kept.original());
            if (found.isEmpty()) {
              put(path, kept.original(), kept, head);
            }
            hasCopies |= found.map(Restored::isCopy).orElse(true);
          }
        }
        // If the store has lost nothing of the key, it knows better which version is current.
        if (hasCopies) {
          addAll(path, history);
        }
      } catch (S3Client.RequestRefusedException refused) {
        failures.add(key + ": " + refused.getMessage());
      }
    }

    private void addAll(String path, List<KeptVersion> history)
        throws IOException, InterruptedException {
      var additions = RestorePlan.additions(history);
      boolean isAdded = false;
      for (var addition : additions) {
        var version = addition.version();
        if (addition.content().isEmpty()) {
          isAdded = addMarker(path, version);
        } else if (find(path, version).isEmpty()) {
          put(path, version, addition.content().get(), head(addition.content().get().copy()));
        }
      }
      if (isAdded && history.getLast().copy().isMarker()) {
        deleted.incrementAndGet();
        lastDeletion.accumulateAndGet(
            additions.getLast().version().lastModified(), BinaryOperator.maxBy(Instant::compareTo));
      }
    }

    /** Returns false if the store has the marker. */
    private boolean addMarker(String path, ListedVersion marker)
        throws IOException, InterruptedException {
      try {
        var headers = ReplicaHeader.RESTORED.and(VersionCopier.identity(marker));
        var _ = owner.send("DELETE", path, headers, BodyHandlers.discarding());
        return true;
      } catch (S3Client.RequestRefusedException refused) {
        if (refused.status() == CONFLICT) {
          return false;
        }
        throw refused;
      }
    }

    private S3Client.Response<?> head(ListedVersion copy) throws IOException, InterruptedException {
      return from.store()
          .send("HEAD", source.target(copy, ""), Headers.EMPTY, BodyHandlers.discarding());
    }

    /**
     * Stores a version.
     *
     * @param head describes the copy with its content
     */
    private void put(
        String path, ListedVersion version, KeptVersion kept, S3Client.Response<?> head)
        throws IOException, InterruptedException {
      var attributes = VersionCopier.attributes(from.store(), source, kept.copy(), head).build();
      new ObjectUpload(owner, ReplicaHeader.RESTORED)
          .put(
              path,
              KeptVersion.restored(attributes, Instant.now()),
              VersionCopier.identity(version),
              version.bytes(),
              source(kept, source.target(kept.copy(), "")));
      versions.incrementAndGet();
      bytes.addAndGet(version.bytes());
    }

    /** Describes a version; empty if the store lacks it, or has an older one without an id. */
    private Optional<S3Client.Response<?>> find(String path, ListedVersion version)
        throws IOException, InterruptedException {
      try {
        var target = path + "?versionId=" + PercentCoding.encode(version.id());
        var found = owner.send("HEAD", target, Headers.EMPTY, BodyHandlers.discarding());
        boolean isOlder =
            version.id().equals(ListedVersion.NO_ID)
                && !found.header("etag").orElse("").contains(version.etag())
                && found
                    .header("last-modified")
                    .flatMap(HttpDates::parse)
                    .filter(time -> time.isBefore(version.lastModified().minusSeconds(1)))
                    .isPresent();
        return isOlder ? Optional.empty() : Optional.of(found);
      } catch (S3Client.RequestRefusedException missing) {
        if (missing.status() == NOT_FOUND) {
          return Optional.empty();
        }
        throw missing;
      }
    }

    private static boolean isCopy(S3Client.Response<?> version) {
      return version
          .header(ReplicationStatus.HEADER)
          .filter(ReplicationStatus.REPLICA::equals)
          .isPresent();
    }

    /** Returns what reads the original bytes. */
    private ObjectUpload.Source source(KeptVersion kept, String target) throws IOException {
      long bytes = kept.original().bytes();
      if (kept.encryption().isEmpty()) {
        return (start, end) ->
            ObjectUpload.stream(() -> stream(kept, target, start, end), end - start);
      }
      var cipher = from.cipher(kept.encryption().get());
      return (start, end) ->
          ObjectUpload.stream(
              () ->
                  cipher.decrypt(
                      stream(
                          kept,
                          target,
                          BackupCipher.encryptedPosition(start, bytes),
                          BackupCipher.encryptedPosition(end, bytes)),
                      start,
                      end,
                      bytes),
              end - start);
    }

    private InputStream stream(KeptVersion kept, String target, long start, long end) {
      return new SourceStream(
          from.store(), target, kept.copy(), start, end, UNLIMITED, SourceStream.IDLE_TIMEOUT);
    }
  }
}
