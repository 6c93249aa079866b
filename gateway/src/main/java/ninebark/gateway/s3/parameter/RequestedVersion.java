package ninebark.gateway.s3.parameter;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.util.Optional;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.BodyWriter;
import ninebark.gateway.s3.backend.QuotaCheck;
import ninebark.metadata.Bucket;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.Query.Lookup;
import ninebark.metadata.Reply;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;

/** The version that a request addresses, and the errors if it does not exist. */
public record RequestedVersion(S3Request request, VersionSelector selector) {
  /** The ids of known stores: long texts, or numbers. */
  private static final Pattern ISSUED = Pattern.compile(".{24,}|[0-9a-f.]+");

  /** Returns the version named by {@code versionId}, or the current one. */
  public static RequestedVersion of(S3Request request) {
    return new RequestedVersion(
        request,
        request
            .query()
            .first("versionId")
            .map(text -> parse(text, "versionId"))
            .orElse(VersionSelector.CURRENT));
  }

  /**
   * Parses a version id.
   *
   * @param argument the parameter or header with this value, for errors
   */
  public static VersionSelector parse(String text, String argument) {
    if (text.isEmpty()) {
      throw S3Error.invalidArgument("Version id cannot be the empty string", argument, text);
    }
    return VersionId.parse(text)
        .<VersionSelector>map(VersionSelector.Exactly::new)
        .orElseThrow(() -> malformed(argument, text));
  }

  /** Looks up the version, or throws the matching error. */
  public ObjectInfo info(Backend backend) throws IOException {
    return found(
        backend.query(new Query.HeadObject(request.bucket().id(), request.key(), selector)));
  }

  /** Returns the found version, or throws the matching error. */
  public <T> T found(Lookup<T> lookup) {
    return switch (lookup) {
      case Lookup.Hit<T>(var found) -> found;
      case Lookup.NoSuchKey<T>(), Lookup.NoSuchVersion<T>() -> throw notFound();
      case Lookup.DeleteMarker<T>(var version, var lastModified) ->
          throw switch (selector) {
            case VersionSelector.Current() ->
                request
                    .noSuchKey()
                    .withHeader("x-amz-delete-marker", "true")
                    .withHeader("x-amz-version-id", version.text());
            case VersionSelector.Exactly(var _) ->
                deleteMarker(version).withHeader("last-modified", HttpDates.http(lastModified));
          };
    };
  }

  /** Returns the id of the changed version, or throws the matching error. */
  public VersionId changed(Reply.ChangeVersion reply) {
    return switch (reply) {
      case Reply.ChangeVersion.Changed(var version) -> version;
      case Reply.ChangeVersion.NoSuchKey(), Reply.ChangeVersion.NoSuchVersion() -> throw notFound();
      case Reply.ChangeVersion.IsDeleteMarker(var version) -> throw deleteMarker(version);
      case Reply.ChangeVersion.Locked() -> throw LockHeaders.locked();
      case Reply.ChangeVersion.ObjectLockDisabled() -> throw LockHeaders.disabled();
      case Reply.ChangeVersion.TooManyAnnotations(var limit) ->
          throw S3Error.ANNOTATION_LIMIT_EXCEEDED.with("MaxAnnotations", limit);
      case Reply.ChangeVersion.NoSuchAnnotation() -> throw S3Error.NO_SUCH_ANNOTATION.exception();
      case Reply.ChangeVersion.PreconditionFailed(var condition) ->
          throw S3Error.preconditionFailed(condition);
      case Reply.ChangeVersion.BelowGcWatermark() -> throw BodyWriter.committedTooLate();
      case Reply.ChangeVersion.NoSuchBucket() -> throw request.noSuchBucket();
      case Reply.QuotaExceeded(var excess) -> throw QuotaCheck.exceeded(excess);
    };
  }

  /**
   * Returns the error for a missing key or version. A request that names a version gets
   * NoSuchVersion, even if the key does not exist.
   */
  public S3Exception notFound() {
    return notFound(request.bucket(), selector, request.key());
  }

  /**
   * Returns true if an id that was not found cannot be a version's. Copied versions keep the ids of
   * other stores, so the parser alone cannot decide that.
   */
  public static boolean isMalformed(Bucket bucket, VersionSelector selector) {
    return selector instanceof VersionSelector.Exactly(var id)
        && !id.equals(VersionId.NULL)
        && ((bucket.versioning() == Versioning.OFF && !bucket.hasOrigin())
            || !ISSUED.matcher(id.text()).matches());
  }

  private static S3Exception malformed(String argument, String text) {
    return S3Error.invalidArgument("Invalid version id specified", argument, text);
  }

  static S3Exception notFound(Bucket bucket, VersionSelector selector, ObjectKey key) {
    return switch (selector) {
      case VersionSelector.Current() -> S3Error.NO_SUCH_KEY.with("Key", key.value());
      case VersionSelector.Exactly(var id) when isMalformed(bucket, selector) ->
          malformed("versionId", id.text());
      case VersionSelector.Exactly(var id) ->
          S3Error.NO_SUCH_VERSION.with("Key", key.value()).with("VersionId", id.text());
    };
  }

  /** Returns the error for reading or changing a delete marker, which only supports DELETE. */
  public S3Exception deleteMarker(VersionId version) {
    return S3Error.METHOD_NOT_ALLOWED
        .with("Method", request.operation().method().name())
        .with("ResourceType", "DeleteMarker")
        .withHeader("allow", "DELETE")
        .withHeader("x-amz-delete-marker", "true")
        .withHeader("x-amz-version-id", version.text());
  }

  /** Returns the version id for clients; empty if the bucket was never versioned. */
  public static Optional<String> visible(Bucket bucket, VersionId version) {
    boolean versioned = !version.equals(VersionId.NULL) || bucket.versioning() != Versioning.OFF;
    return versioned ? Optional.of(version.text()) : Optional.empty();
  }

  /** Returns {@code x-amz-version-id}, or no header if the bucket was never versioned. */
  public static Headers header(Bucket bucket, VersionId version) {
    return visible(bucket, version)
        .map(text -> Headers.builder().add("x-amz-version-id", text).build())
        .orElse(Headers.EMPTY);
  }

  /** Adds {@code x-amz-version-id} to a response. */
  public static void addTo(Headers.Builder response, Bucket bucket, VersionId version) {
    visible(bucket, version).ifPresent(text -> response.add("x-amz-version-id", text));
  }
}
