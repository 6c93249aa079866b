package ninebark.gateway.s3.backend;

import io.micrometer.core.instrument.Counter;
import java.io.IOException;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import ninebark.gateway.access.AccountSettings;
import ninebark.gateway.access.Accounts;
import ninebark.gateway.access.PrincipalNames;
import ninebark.gateway.events.destination.Destinations;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.protocol.document.BucketDocuments;
import ninebark.gateway.protocol.document.DefaultStorageClass;
import ninebark.gateway.record.BucketLogs;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.targets.ReplicationTargets;
import ninebark.gateway.s3.watch.ChangeWatches;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.UploadId;
import ninebark.metadata.lifecycle.DayLength;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Stripes;

/**
 * Dependencies shared by all operations.
 *
 * @param cipher encrypts the bodies that the index stores
 * @param kmsKeys encrypt objects whose requests name a key
 * @param contentIds source of random 63-bit numbers
 * @param uploadIds source of unguessable upload ids
 * @param lifecycleDay the length of a day in lifecycle rules
 * @param readListener notified of each object that is read
 * @param bucketLogs gets each key that a request for several ones deletes
 * @param destinations of notifications
 * @param watches clients that watch buckets
 * @param replicationTargets to which buckets may be copied
 * @param corruptedBodies counts bodies whose stored bytes differ from the received ones
 * @param isDeclared returns true for the names of buckets that the configuration declares
 * @param baseDomains host names whose subdomains are bucket names
 * @param legacyBucketDefaults true if new buckets have ACLs enabled and no public access block
 */
public record Backend(
    Index index,
    BucketDocuments documents,
    DataCipher cipher,
    ObjectKeys kmsKeys,
    Stripes stripes,
    StorageClasses storageClasses,
    PrincipalNames principals,
    AccountSettings accountSettings,
    ResourceAuthorizer authorizer,
    LongSupplier contentIds,
    Supplier<UploadId> uploadIds,
    DayLength lifecycleDay,
    ReadListener readListener,
    BucketLogs bucketLogs,
    Destinations destinations,
    ChangeWatches watches,
    ReplicationTargets replicationTargets,
    Counter corruptedBodies,
    Limits limits,
    Predicate<String> isDeclared,
    List<String> baseDomains,
    boolean legacyBucketDefaults,
    MinioCompatibility minioCompatibility) {
  /** Returns a backend for data that is encrypted with other keys. */
  public Backend with(DataCipher other) {
    return with(index, other, stripes.with(other));
  }

  /** Returns a backend with another view of the index. */
  public Backend with(Index other) {
    return with(other, cipher, stripes);
  }

  private Backend with(Index newIndex, DataCipher newCipher, Stripes newStripes) {
    return new Backend(
        newIndex,
        documents,
        newCipher,
        kmsKeys,
        newStripes,
        storageClasses,
        principals,
        accountSettings,
        authorizer,
        contentIds,
        uploadIds,
        lifecycleDay,
        readListener,
        bucketLogs,
        destinations,
        watches,
        replicationTargets,
        corruptedBodies,
        limits,
        isDeclared,
        baseDomains,
        legacyBucketDefaults,
        minioCompatibility);
  }

  /** Returns the writer of bodies, which encrypts with this backend's cipher. */
  public BodyWriter bodies() {
    return new BodyWriter(this);
  }

  /** Returns all accounts. */
  public Accounts accounts() {
    return accountSettings.accounts();
  }

  /** Returns the storage class of the object that a request writes. */
  public String storageClass(S3Request request) throws IOException {
    var named = request.headers().first("x-amz-storage-class");
    return named.isPresent()
        ? storageClasses.validated(named.get())
        : defaultClass(request.bucket());
  }

  /**
   * Returns the default storage class of a bucket. If the store no longer has that class, as after
   * a restore into another store, uploads go on with STANDARD.
   */
  public String defaultClass(Bucket bucket) throws IOException {
    return documents
        .find(bucket, DefaultStorageClass.KIND)
        .map(DefaultStorageClass::name)
        .filter(storageClasses::canBeDefault)
        .orElse(StorageClasses.STANDARD);
  }

  /**
   * Refuses a header or setting that gateways below a feature level would not enforce in later
   * requests, as long as the store may have such gateways.
   */
  public void requireLevel(int level, String feature) throws IOException {
    if (query(new Query.ReadFeatureLevel()) < level) {
      throw S3Error.NOT_IMPLEMENTED
          .because("This request supports " + feature + " only after 'ninebark upgrade finish'.")
          .with("Header", feature);
    }
  }

  public <R> R query(Query<R> query) throws IOException {
    return index.query(query);
  }

  public <R extends Reply> R submit(Command<R> command) throws IOException {
    return index.submit(command);
  }
}
