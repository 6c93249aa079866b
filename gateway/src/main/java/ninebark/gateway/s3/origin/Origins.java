package ninebark.gateway.s3.origin;

import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.protocol.document.BucketDocuments;
import ninebark.gateway.protocol.document.BucketEncryption;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.Command;
import ninebark.metadata.DocumentName;
import ninebark.metadata.DocumentUpdate;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.VersionId;

/** The origins of all buckets that have one. Threads: safe. */
public final class Origins {
  private static final int MARKERS_PER_COMMAND = 1_000;

  private final Index index;
  private final BucketDocuments documents;
  private final SecretBox secrets;
  private final Duration timeout;
  private final Map<BucketId, Connected> connected = new ConcurrentHashMap<>();

  /**
   * @param text the origin's document, which changes with its address and access key
   */
  private record Connected(String text, OriginClient client) {}

  /**
   * @param secrets encrypts the access keys of origins
   * @param timeout the longest time until a response of an origin begins or continues
   */
  public Origins(Index index, BucketDocuments documents, SecretBox secrets, Duration timeout) {
    this.index = index;
    this.documents = documents;
    this.secrets = secrets;
    this.timeout = timeout;
  }

  /**
   * Address of a bucket in another store.
   *
   * @param endpoint scheme, host and port
   * @param authorities certificates that the other store's certificate must have, in PEM; empty for
   *     the public ones
   */
  public record Address(
      URI endpoint, String bucket, String accessKeyId, String secret, String authorities) {
    /** Omits the secret. */
    @Override
    public String toString() {
      return "Address[" + endpoint + "/" + bucket + "]";
    }
  }

  /**
   * Sets the origin of an empty bucket, or changes its address, after a request to the origin.
   *
   * @throws ninebark.gateway.http.error.S3Exception {@code InvalidBucketState}; {@code
   *     ServiceUnavailable} if the origin cannot be read
   */
  public void set(Bucket bucket, Address address) throws IOException {
    if (documents.find(bucket, BucketEncryption.KIND).orElse(BucketEncryption.DEFAULT).usesKms()) {
      throw S3Error.INVALID_BUCKET_STATE.because(
          "its objects are encrypted with a key of KMS, which only requests of users can use");
    }
    var origin =
        new Origin(
            address.endpoint(),
            address.bucket(),
            address.accessKeyId(),
            secrets.seal(SecretBox.Purpose.ORIGIN_KEY, address.secret()),
            address.authorities());
    var _ = new OriginClient(origin, address.secret(), timeout).list("", "", "");
    var put = new Command.PutDocument(bucket.id(), DocumentName.ORIGIN, origin.text());
    switch (index.submit(put)) {
      case Reply.ChangeBucket.Changed _ -> {}
      case Reply.ChangeBucket.InvalidBucketState() ->
          throw S3Error.INVALID_BUCKET_STATE.because(
              index.partitions().size() > 1
                  ? "the index has several partitions, so no bucket can read from another store; copy it instead"
                  : "it has objects or versioning, expected an empty bucket that never had versioning");
      case Reply.ChangeBucket.TooManyDocuments _ ->
          throw S3Error.TOO_MANY_CONFIGURATIONS.exception();
      case Reply.ChangeBucket.NoSuchBucket() -> throw S3Error.NO_SUCH_BUCKET.exception();
    }
  }

  /**
   * Finishes the migration of a bucket, which then has no origin. What has not been copied is no
   * longer visible.
   */
  public void remove(BucketId bucket) throws IOException {
    var remove = new Command.FinishMigration(bucket, MARKERS_PER_COMMAND);
    while (index.submit(remove) instanceof Reply.FinishMigration.Finished(boolean hasMore)
        && hasMore) {
      // The next command removes more markers.
    }
    connected.remove(bucket);
  }

  /** Encrypts the access keys of all origins under the newest version of the root key. */
  public void sealAgain() throws IOException {
    for (var bucket : AllBuckets.withDocument(index, DocumentName.ORIGIN)) {
      boolean _ =
          DocumentUpdate.apply(
              index, bucket, DocumentName.ORIGIN, stored -> stored.map(this::sealedAgain));
    }
  }

  private String sealedAgain(String text) {
    var origin = Origin.parse(text);
    return secrets
        .sealAgain(SecretBox.Purpose.ORIGIN_KEY, origin.sealedSecret())
        .map(secret -> origin.withSecret(secret).text())
        .orElse(text);
  }

  /** Returns the address of a bucket's origin; empty if it has none. */
  public Optional<String> address(BucketId bucket) throws IOException {
    return index
        .query(new Query.ReadDocument(bucket, DocumentName.ORIGIN))
        .map(text -> Origin.parse(text).address());
  }

  /** Returns a client of a bucket's origin; empty if it has none. */
  Optional<OriginClient> client(BucketId bucket) throws IOException {
    var text = index.query(new Query.ReadDocument(bucket, DocumentName.ORIGIN));
    if (text.isEmpty()) {
      return Optional.empty();
    }
    var known = Optional.ofNullable(connected.get(bucket));
    if (known.isEmpty() || !known.get().text().equals(text.get())) {
      var origin = Origin.parse(text.get());
      var secret =
          secrets
              .open(SecretBox.Purpose.ORIGIN_KEY, origin.sealedSecret())
              .orElseThrow(
                  () -> new IOException("origin of bucket " + bucket + ": cannot be decrypted"));
      known = Optional.of(new Connected(text.get(), new OriginClient(origin, secret, timeout)));
      connected.put(bucket, known.get());
    }
    return known.map(Connected::client);
  }

  /** Returns true if a key was neither copied, written nor deleted here. */
  boolean isMissing(BucketId bucket, ObjectKey key) throws IOException {
    return !index.query(new Query.FindMissingKeys(bucket, List.of(key))).isEmpty();
  }

  /** Returns the attributes of an object that is missing here, if the origin has it. */
  public Optional<ObjectInfo> find(BucketId bucket, ObjectKey key) throws IOException {
    var client = isMissing(bucket, key) ? client(bucket) : Optional.<OriginClient>empty();
    var found = client.isEmpty() ? Optional.<OriginClient.Found>empty() : client.get().find(key);
    return found.isEmpty() ? Optional.empty() : Optional.of(info(bucket(bucket), key, found.get()));
  }

  Bucket bucket(BucketId id) throws IOException {
    return AllBuckets.find(index, id).orElseThrow(S3Error.NO_SUCH_BUCKET::exception);
  }

  static ObjectInfo info(Bucket bucket, ObjectKey key, OriginClient.Found found) {
    return new ObjectInfo(
        key,
        VersionId.NULL,
        found.etag(),
        found.length(),
        found.lastModified(),
        StorageClasses.STANDARD,
        bucket.owner(),
        0,
        found.headers(),
        List.of(),
        found.tags(),
        List.of(),
        ObjectLock.NONE,
        0,
        Optional.empty(),
        Optional.empty());
  }
}
