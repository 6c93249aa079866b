package ninebark.gateway.s3.parameter;

import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.protocol.request.Address;
import ninebark.gateway.protocol.request.Conditions;
import ninebark.gateway.protocol.request.PastBucket;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.backend.Access;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.past.PastIndex;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketName;
import ninebark.metadata.Content;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.Query.Lookup;
import ninebark.metadata.VersionSelector;

/**
 * The source named by {@code x-amz-copy-source} or {@code x-amz-rename-source}.
 *
 * @param moment the time at which the source was current, if that is in the past
 */
public record CopySource(
    String bucket, ObjectKey key, VersionSelector version, Optional<Instant> moment) {
  public static final String HEADER = "x-amz-copy-source";
  private static final String VERSION = "?versionId=";

  public static CopySource of(S3Request request) {
    return parse(
        HEADER,
        request
            .headers()
            .first(HEADER)
            .orElseThrow(() -> new IllegalStateException("routed without a copy source")));
  }

  /**
   * Parses a source. The version id is split off before decoding, because a key may contain
   * question marks. As in a query, a plus is a blank.
   *
   * @param header the header with this value, for errors
   */
  public static CopySource parse(String header, String value) {
    var path = value.startsWith("/") ? value.substring(1) : value;
    var version = VersionSelector.CURRENT;
    int split = path.lastIndexOf(VERSION);
    if (split >= 0) {
      version = RequestedVersion.parse(path.substring(split + VERSION.length()), header);
      path = path.substring(0, split);
    }
    var decoded = PercentCoding.decodeQuery(path).orElseThrow(() -> malformed(header, value));
    if (decoded.startsWith("arn:")) {
      throw S3Error.headerNotImplemented(header + ": access points");
    }
    int slash = decoded.indexOf('/');
    if (slash < 1 || slash == decoded.length() - 1) {
      throw malformed(header, value);
    }
    var key = decoded.substring(slash + 1);
    if (Address.isTooLong(key)) {
      throw Address.keyTooLong();
    }
    var name = decoded.substring(0, slash);
    var past = PastBucket.parse(name);
    var bucket = past.map(PastBucket::name).orElse(name);
    if (!BucketName.isLegal(bucket)) {
      throw S3Error.INVALID_BUCKET_NAME.with("BucketName", bucket);
    }
    return new CopySource(bucket, new ObjectKey(key), version, past.map(PastBucket::moment));
  }

  private static S3Exception malformed(String header, String value) {
    return S3Error.invalidArgument(
        "Copy Source must mention the source bucket and key: sourcebucket/sourcekey",
        header,
        value);
  }

  /** Returns true if the source names a version, or a moment. */
  public boolean isVersioned() {
    return version instanceof VersionSelector.Exactly || moment.isPresent();
  }

  public Optional<String> versionText() {
    return switch (version) {
      case VersionSelector.Current() -> Optional.empty();
      case VersionSelector.Exactly(var id) -> Optional.of(id.text());
    };
  }

  /**
   * Returns the source's bucket.
   *
   * @throws S3Exception {@code AccessDenied} if this request may not perform {@code operation} on
   *     the source
   */
  public Bucket authorized(S3Request request, Backend backend, S3Operation operation)
      throws IOException {
    return backend.authorizer().authorize(request, access(operation));
  }

  private Access access(S3Operation operation) {
    var access = Access.as(operation, versionText(), bucket, key);
    return moment.isPresent() ? access.withAction(operation.pastAction()) : access;
  }

  /** Authorizes {@code operation} on the version that was found. */
  public void authorize(S3Request request, Backend backend, S3Operation operation, Found found)
      throws IOException {
    var access = access(operation, found.info());
    var _ = backend.authorizer().authorize(request, access);
    backend.authorizer().authorize(request, access, found.bucket(), found.info());
  }

  /** Returns the access of a direct request: one for the past names the version. */
  private Access access(S3Operation operation, ObjectInfo found) {
    var id = Optional.of(found.version().text()).filter(_ -> isVersioned());
    return Access.as(operation, id, bucket, key);
  }

  /** The object that is the source. */
  public record Found(Bucket bucket, ObjectInfo info) {
    /** Returns the source's version id; empty if its bucket was never versioned. */
    public Optional<String> visibleVersion() {
      return RequestedVersion.visible(bucket, info.version());
    }
  }

  /** A source with its content. */
  public record Opened(Found found, Content content) {
    public Bucket bucket() {
      return found.bucket;
    }

    public ObjectInfo info() {
      return found.info;
    }
  }

  /** Looks up the source, authorizes reading it, and checks the conditions on it. */
  public Opened open(S3Request request, Backend backend) throws IOException {
    var from = readable(request, backend);
    var lookup = index(request, backend, from).query(new Query.ReadObject(from.id(), key, version));
    var object = found(request, backend, from, lookup);
    return new Opened(check(request, backend, from, object.info()), object.content());
  }

  /** Looks up a source in the request's bucket. The caller has authorized reading it. */
  public Found head(S3Request request, Backend backend) throws IOException {
    var from = request.bucket();
    var lookup = backend.index().query(new Query.HeadObject(from.id(), key, version));
    return new Found(from, found(request, backend, from, lookup));
  }

  /** Does the same as {@link #open} with a source that was looked up already. */
  public Found check(S3Request request, Backend backend, ObjectInfo info) throws IOException {
    return check(request, backend, readable(request, backend), info);
  }

  /** Returns the source's bucket, if this request may read the source. */
  private Bucket readable(S3Request request, Backend backend) throws IOException {
    var from = authorized(request, backend, S3Operation.GET_OBJECT);
    var expectedOwner = request.headers().first("x-amz-source-expected-bucket-owner");
    if (expectedOwner.isPresent() && !from.owner().isNamed(expectedOwner.get())) {
      throw S3Error.ACCESS_DENIED.exception();
    }
    return from;
  }

  private Index index(S3Request request, Backend backend, Bucket from) throws IOException {
    return moment.isPresent()
        ? PastIndex.of(backend, from, key.value(), moment.get(), request.now())
        : backend.index();
  }

  private Found check(S3Request request, Backend backend, Bucket from, ObjectInfo info)
      throws IOException {
    var access = access(S3Operation.GET_OBJECT, info);
    if (!access.version().equals(versionText())) {
      var _ = backend.authorizer().authorize(request, access);
    }
    backend.authorizer().authorize(request, access, from, info);
    Conditions.checkCopySource(request.headers(), info.etag(), info.lastModified(), request.now());
    if (backend.storageClasses().isArchived(info, request.now())) {
      throw S3Error.INVALID_OBJECT_STATE
          .because("Operation is not valid for the source object's storage class")
          .with("StorageClass", info.storageClass());
    }
    backend.readListener().onRead(from.id(), info);
    return new Found(from, info);
  }

  private <T> T found(S3Request request, Backend backend, Bucket from, Lookup<T> lookup)
      throws IOException {
    return switch (lookup) {
      case Lookup.Hit<T>(var found) -> found;
      case Lookup.NoSuchKey<T>(), Lookup.NoSuchVersion<T>() ->
          throw notFound(request, backend, from);
      case Lookup.DeleteMarker<T>(var _, var _) ->
          throw isVersioned()
              ? S3Error.INVALID_REQUEST.because(
                  "The source of a copy request may not specifically refer to a delete marker by"
                      + " version id.")
              : notFound(request, backend, from);
    };
  }

  /** As in a download, a caller without ListBucket gets AccessDenied instead of NoSuchKey. */
  private S3Exception notFound(S3Request request, Backend backend, Bucket from) throws IOException {
    return version instanceof VersionSelector.Current
            && !backend.authorizer().mayList(request, from)
        ? S3Error.ACCESS_DENIED.exception()
        : RequestedVersion.notFound(from, version, key);
  }
}
