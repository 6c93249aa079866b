package ninebark.gateway.remote.backup;

import java.io.IOException;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.Optional;
import ninebark.gateway.client.ListedVersion;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.remote.copy.VersionCopier;
import ninebark.gateway.s3.parameter.ImportHeaders;
import ninebark.gateway.s3.parameter.ObjectEncryption;
import ninebark.metadata.ObjectInfo;

/**
 * A version of an object in a backup. The other store assigns its own id, time and ETag, so the
 * original ones are metadata of the copy, and so are the lock and the KMS key. Pure.
 *
 * @param copy the version as the other store knows it
 * @param original the version that was copied; the copy itself if it was written by other means
 * @param encryption the id of the object for {@link BackupCipher}; empty if it is not encrypted
 */
record KeptVersion(ListedVersion copy, ListedVersion original, Optional<String> encryption) {
  private static final String METADATA = "x-amz-meta-ninebark-";
  private static final String ENCRYPTION = METADATA + "encryption";

  /** Beginnings of the headers that are kept as metadata, because their meaning differs there. */
  private static final String IDENTITY = "x-amz-ninebark-";

  private static final String LOCK = "x-amz-object-lock-";
  private static final String KEPT_KMS_KEY = METADATA + "kms-key";
  private static final String KEPT_LOCK = METADATA + "lock-";

  /** Replaces {@link #METADATA} in a user's names, which must not imitate those of the backup. */
  private static final String ESCAPED = METADATA + "user-";

  /**
   * Returns the version that a response describes.
   *
   * @param copy its key in this store, and its id in the backup's store, if known
   */
  static KeptVersion of(ListedVersion copy, S3Client.Response<?> response) throws IOException {
    var encryption = response.header(ENCRYPTION);
    long bytes = response.headers().firstValueAsLong("content-length").orElse(copy.bytes());
    var id = response.header(metadata(ImportHeaders.VERSION_ID));
    var time = response.header(metadata(ImportHeaders.LAST_MODIFIED));
    var etag = response.header("etag").orElse("").replace("\"", "");
    var found =
        new ListedVersion(
            copy.key(), copy.id(), false, etag, bytes, copy.lastModified(), copy.storageClass());
    if (id.isEmpty() || time.isEmpty()) {
      return new KeptVersion(found, found, encryption);
    }
    try {
      return new KeptVersion(
          found,
          new ListedVersion(
              copy.key(),
              id.get(),
              false,
              response.header(metadata(ImportHeaders.ETAG)).orElse(etag),
              encryption.isPresent() ? BackupCipher.plainLength(bytes) : bytes,
              Instant.parse(time.get()),
              ""),
          encryption);
    } catch (DateTimeParseException invalid) {
      throw new IOException("%s: found the time %s".formatted(copy, time.get()), invalid);
    }
  }

  /** Returns true if an object of this store is a copy in the backup of another store. */
  static boolean isIn(ObjectInfo object) {
    return object.headers().stream()
        .anyMatch(header -> header.name().equalsIgnoreCase(metadata(ImportHeaders.VERSION_ID)));
  }

  private static String metadata(String identity) {
    return METADATA + identity.substring(IDENTITY.length());
  }

  /**
   * Returns the headers with which a version is written to a backup.
   *
   * @param attributes those with which it would be written to a Ninebark
   */
  static Headers headers(ListedVersion version, Headers attributes, Optional<String> encryption) {
    var all = VersionCopier.identity(version).and(attributes);
    var kept = Headers.builder();
    for (int at = 0; at < all.count(); at++) {
      var name = all.name(at).toLowerCase(Locale.ROOT);
      if (name.startsWith(IDENTITY)) {
        kept.add(metadata(name), all.value(at));
      } else if (name.startsWith(LOCK)) {
        kept.add(KEPT_LOCK + name.substring(LOCK.length()), all.value(at));
      } else if (name.equals(ObjectEncryption.KMS_KEY)) {
        kept.add(KEPT_KMS_KEY, all.value(at));
      } else if (name.startsWith(METADATA)) {
        kept.add(ESCAPED + name.substring(METADATA.length()), all.value(at));
      } else if (!name.equals(ObjectEncryption.ALGORITHM)) {
        kept.add(name, all.value(at));
      }
    }
    encryption.ifPresent(id -> kept.add(ENCRYPTION, id));
    return kept.build();
  }

  /**
   * Returns the headers with which the version is written to a Ninebark again, without its
   * identity.
   *
   * @param attributes those with which the copy would be written there
   */
  static Headers restored(Headers attributes, Instant now) {
    var until = attributes.first(KEPT_LOCK + "retain-until-date").map(Instant::parse);
    // A retention that has ended is refused.
    boolean isRetained = until.filter(now::isBefore).isPresent();
    var headers = Headers.builder();
    for (int at = 0; at < attributes.count(); at++) {
      var name = attributes.name(at).toLowerCase(Locale.ROOT);
      if (name.startsWith(KEPT_LOCK)) {
        if (isRetained || name.endsWith("legal-hold")) {
          headers.add(LOCK + name.substring(KEPT_LOCK.length()), attributes.value(at));
        }
      } else if (name.startsWith(ESCAPED)) {
        headers.add(METADATA + name.substring(ESCAPED.length()), attributes.value(at));
      } else if (!name.startsWith(METADATA) && !name.startsWith(LOCK)) {
        headers.add(name, attributes.value(at));
      }
    }
    var key = attributes.first(KEPT_KMS_KEY).map(ObjectEncryption::withKmsKey);
    return headers.build().and(key.orElse(Headers.EMPTY));
  }

  /** Returns true if this is a copy of the version. */
  boolean isOf(ListedVersion version) {
    return original.id().equals(version.id())
        && original.lastModified().equals(version.lastModified());
  }
}
