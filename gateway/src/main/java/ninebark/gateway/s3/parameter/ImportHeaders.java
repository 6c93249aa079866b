package ninebark.gateway.s3.parameter;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import ninebark.erasure.checksum.Sha256;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.protocol.request.ReplicationHeader;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.backend.Access;
import ninebark.gateway.s3.backend.Backend;
import ninebark.metadata.ETag;
import ninebark.metadata.ImportedVersion;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.Query;
import ninebark.metadata.UploadId;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;

/**
 * The headers of requests that copy versions from another store: by a migration, or by replication,
 * whose right to do so is checked before. They carry what clients of S3 cannot choose: version id,
 * time and ETag.
 *
 * @param etag the ETag of the object; empty to compute it from the body
 */
public record ImportHeaders(ImportedVersion version, Optional<ETag> etag) {
  public static final String VERSION_ID = "x-amz-ninebark-version-id";
  public static final String LAST_MODIFIED = "x-amz-ninebark-last-modified";
  public static final String ETAG = "x-amz-ninebark-etag";

  /** The right to send these headers; only policies of the principal can grant it. */
  public static final String ACTION = "ninebark:ImportVersions";

  private static final int MAX_ETAG_LENGTH = 128;

  /** Returns the headers, if the request has them, after authorizing them. */
  public static Optional<ImportHeaders> of(S3Request request, Backend backend) throws IOException {
    var headers = request.headers();
    var time = headers.first(LAST_MODIFIED);
    var id = headers.first(VERSION_ID);
    var etag = headers.first(ETAG);
    if (time.isEmpty()) {
      if (id.isPresent() || etag.isPresent()) {
        throw S3Error.invalidArgument(
            "An imported version needs a time", LAST_MODIFIED, id.or(() -> etag).orElse(""));
      }
      return Optional.empty();
    }
    boolean isReplica = headers.has(ReplicationHeader.NAME);
    if (!isReplica) {
      backend.authorizer().authorizeSender(request, ACTION);
    }
    var lastModified =
        HttpDates.parseXml(time.get())
            .orElseThrow(() ->
                S3Error.invalidArgument(
                    "The time must be in ISO 8601 format", LAST_MODIFIED, time.get()));
    var version = new ImportedVersion(id(request, id.orElse("null")), lastModified, isReplica);
    authorizeReplacement(request, backend, version);
    return Optional.of(new ImportHeaders(version, etag.map(ImportHeaders::etag)));
  }

  /**
   * Authorizes the deletion of the null version, if an imported one would replace it. With
   * versioning, no other write destroys a version. A bucket that is being copied has only versions
   * of the other store, which the next copy must be able to replace.
   */
  static void authorizeReplacement(S3Request request, Backend backend, ImportedVersion version)
      throws IOException {
    var bucket = request.bucket();
    if (!version.id().equals(VersionId.NULL)
        || bucket.versioning() != Versioning.ENABLED
        || bucket.isCopying()) {
      return;
    }
    var id = Optional.of(VersionId.NULL.text());
    var deletion = Access.as(S3Operation.DELETE_OBJECT, id, bucket.name().value(), request.key());
    try {
      var _ = backend.authorizer().authorize(request, deletion);
    } catch (S3Exception denied) {
      // Most senders have the right, and so need no query.
      var selector = new VersionSelector.Exactly(VersionId.NULL);
      var here = backend.query(new Query.HeadObject(bucket.id(), request.key(), selector)).hit();
      if (here.filter(old -> mayReplace(version, old)).isPresent()) {
        throw denied;
      }
    }
  }

  /** A replica that is sent again replaces nothing. */
  private static boolean mayReplace(ImportedVersion version, ObjectInfo old) {
    return !version.isReplica()
        || old.lastModified().toEpochMilli() < version.lastModified().toEpochMilli();
  }

  private static VersionId id(S3Request request, String text) {
    if (!(RequestedVersion.parse(text, VERSION_ID) instanceof VersionSelector.Exactly(var id))) {
      throw new IllegalStateException("a version id selects one version");
    }
    if (!id.equals(VersionId.NULL) && request.bucket().versioning() == Versioning.OFF) {
      throw needsVersioning();
    }
    return id;
  }

  static S3Exception needsVersioning() {
    return S3Error.INVALID_BUCKET_STATE.because(
        "The bucket needs versioning for a version with an id");
  }

  static ETag etag(String text) {
    if (text.isEmpty()
        || text.length() > MAX_ETAG_LENGTH
        || !text.chars().allMatch(c -> c > ' ' && c < 0x7f && c != '"')) {
      throw S3Error.invalidArgument("An ETag has no quotes and spaces here", ETAG, text);
    }
    return new ETag(text);
  }

  /**
   * Returns the id of an upload of this version. It is always the same, so an interrupted migration
   * continues with the parts that it has uploaded.
   */
  public UploadId uploadId(S3Request request) {
    var text =
        String.join(
            "\n",
            Long.toString(request.bucket().id().value()),
            version.id().text(),
            version.lastModified().toString(),
            etag.map(ETag::value).orElse(""),
            request.key().value());
    return new UploadId(Sha256.hex(text.getBytes(StandardCharsets.UTF_8)).substring(0, 32));
  }

  /** Returns the error for a version that cannot become the newest one of its key. */
  public static S3Exception outOfOrder() {
    return S3Error.CONDITIONAL_REQUEST_CONFLICT.because(
        "The key already has this version or a newer one");
  }
}
