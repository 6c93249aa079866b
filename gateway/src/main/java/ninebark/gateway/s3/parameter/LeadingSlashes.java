package ninebark.gateway.s3.parameter;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.protocol.request.Address;
import ninebark.gateway.protocol.request.MigrationHeader;
import ninebark.gateway.protocol.request.ReplicationHeader;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.backend.Backend;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketName;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.UploadId;
import ninebark.storagenode.text.Texts;

/**
 * Drops the slashes with which the keys of a request begin, if the store is configured to do so.
 * MinIO drops them, so its applications remember names such as {@code /avatars/7.png} for the
 * object {@code avatars/7.png}.
 *
 * <p>A key keeps its slashes if something is stored under it. So each key of a listing still names
 * its own object, also if it was written before the setting was made, or came from another store.
 *
 * <p>Invariant: a key is resolved before it is authorized, so policies see the key that is used.
 */
public record LeadingSlashes(Backend backend) {
  private static final Pattern SLASHES = Pattern.compile("(.)(?:/|%2[Ff])+");

  /** The header of MinIO's recursive deletion, in which the key also stands for a prefix. */
  public static final String FORCE_DELETE = "x-minio-force-delete";

  private static final Set<String> SOURCES = Set.of(CopySource.HEADER, "x-amz-rename-source");

  private boolean areDropped() {
    return backend.minioCompatibility().dropLeadingSlashes();
  }

  /** Returns the address that a request means. Copies from other stores keep their exact keys. */
  public Address resolve(
      S3Operation operation, Address sent, QueryParameters query, Headers headers)
      throws IOException {
    if (!areDropped()
        || sent.key().isEmpty()
        || headers.has(ReplicationHeader.NAME)
        || headers.has(MigrationHeader.NAME)
        || (operation == S3Operation.DELETE_OBJECT
            && headers.first(FORCE_DELETE).filter("true"::equalsIgnoreCase).isPresent())) {
      return sent;
    }
    var upload = query.first("uploadId").filter(UploadId::isLegal).map(UploadId::new);
    var key = resolve(sent.bucket().orElseThrow(), sent.key().get(), upload);
    return new Address(sent.bucket(), Optional.of(key), sent.moment(), sent.isOfControl());
  }

  /**
   * Returns true if a request keeps its slashes because it claims to be a migration. Such a key
   * hides the object without the slashes, so the sender needs the right to import versions.
   */
  public boolean areKeptForMigration(S3Request request) {
    return areDropped()
        && request.headers().has(MigrationHeader.NAME)
        && request.objectKey().filter(key -> key.value().startsWith("/")).isPresent();
  }

  /** Returns the headers of a request with the source that its copy or rename means. */
  public Headers resolve(Headers sent) throws IOException {
    if (!areDropped() || SOURCES.stream().noneMatch(sent::has)) {
      return sent;
    }
    var headers = Headers.builder();
    for (var name : SOURCES) {
      if (sent.has(name)) {
        headers.add(name, source(name, sent.first(name).orElseThrow()));
      }
    }
    for (int i = 0; i < sent.count(); i++) {
      if (!SOURCES.contains(sent.name(i))) {
        headers.add(sent.name(i), sent.value(i));
      }
    }
    return headers.build();
  }

  /** Returns the key that a form or a document means. */
  public String resolve(Bucket bucket, String key) throws IOException {
    return areDropped() ? resolve(bucket.name().value(), key, Optional.empty()) : key;
  }

  private String resolve(String bucketName, String key, Optional<UploadId> upload)
      throws IOException {
    if (!key.startsWith("/") || Address.isTooLong(key) || !BucketName.isLegal(bucketName)) {
      return key;
    }
    var relative = Texts.withoutLeading('/', key);
    var bucket = backend.query(new Query.FindBucket(new BucketName(bucketName)));
    if (relative.isEmpty() || bucket.isEmpty()) {
      return key;
    }
    var id = bucket.get().id();
    boolean hasUpload =
        upload.isPresent()
            && backend
                .query(new Query.FindUpload(id, new ObjectKey(key), upload.get()))
                .isPresent();
    return hasUpload
            || !(backend.query(new Query.HeadObject(id, new ObjectKey(key)))
                instanceof Query.Lookup.NoSuchKey)
        ? key
        : relative;
  }

  private String source(String header, String value) throws IOException {
    var source = CopySource.parse(header, value);
    var key = source.key().value();
    // The slashes after the bucket's name may be percent-encoded.
    return resolve(source.bucket(), key, Optional.empty()).equals(key)
        ? value
        : SLASHES.matcher(value).replaceFirst("$1/");
  }
}
