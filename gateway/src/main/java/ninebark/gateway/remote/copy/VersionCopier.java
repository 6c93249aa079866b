package ninebark.gateway.remote.copy;

import java.io.IOException;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import ninebark.gateway.client.ListedVersion;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.protocol.request.MigrationHeader;
import ninebark.gateway.s3.parameter.ImportHeaders;
import ninebark.gateway.s3.parameter.ObjectMetadata;
import ninebark.storagenode.background.BandwidthLimit;
import ninebark.storagenode.text.Texts;

/** Copies single versions with their metadata, tags and locks to another store. Threads: safe. */
public final class VersionCopier {
  /**
   * Objects up to this size are read into memory, which saves a request. The JDK's client holds
   * each of them up to four times, and keeps the first ones of a connection until that is closed.
   */
  public static final int MAX_BUFFERED_BYTES = 64 << 10;

  /** The most bytes of one PUT request. */
  private static final long MAX_PUT_BYTES = 5L << 30;

  /** Size of parts if those of the old store are unknown. */
  private static final long PART_BYTES = 512L << 20;

  /** Marks requests that change objects while a bucket is copied. */
  public static final Headers MIGRATION =
      Headers.builder().add(MigrationHeader.NAME, MigrationHeader.COPYING).build();

  private static final String LOCK_MODE = "x-amz-object-lock-mode";
  private static final String LOCK_UNTIL = "x-amz-object-lock-retain-until-date";
  private static final String LEGAL_HOLD = "x-amz-object-lock-legal-hold";

  private final S3Client from;
  private final S3Client to;
  private final Headers mark;
  private final BandwidthLimit throttle;

  /**
   * @param mark the header that says why the copies are made
   */
  public VersionCopier(S3Client from, S3Client to, Headers mark, BandwidthLimit throttle) {
    this.from = from;
    this.to = to;
    this.mark = mark;
    this.throttle = throttle;
  }

  /** Copies a version. */
  public void copy(SourceBucket bucket, ListedVersion version)
      throws IOException, InterruptedException {
    copy(bucket, version, Headers.EMPTY);
  }

  /**
   * Copies a version.
   *
   * @param more further headers for the copy of an object
   */
  public void copy(SourceBucket bucket, ListedVersion version, Headers more)
      throws IOException, InterruptedException {
    if (version.isMarker()) {
      var headers = mark.and(identity(version));
      var _ = to.send("DELETE", bucket.copyPath(version), headers, BodyHandlers.discarding());
    } else if (version.hasParts() || version.bytes() > MAX_PUT_BYTES) {
      copyParts(bucket, version, more);
    } else if (version.bytes() <= MAX_BUFFERED_BYTES) {
      copyBuffered(bucket, version, more);
    } else {
      var head = from.send("HEAD", bucket.target(version, ""), unchanged(version), discarding());
      put(
          bucket,
          version,
          head,
          more,
          () -> stream(bucket.target(version, ""), version, 0, version.bytes()));
    }
  }

  private static BodyHandler<Void> discarding() {
    return BodyHandlers.discarding();
  }

  private static Headers unchanged(ListedVersion version) {
    return Headers.builder().add("if-match", "\"" + version.etag() + "\"").build();
  }

  private void copyBuffered(SourceBucket bucket, ListedVersion version, Headers more)
      throws IOException, InterruptedException {
    var object =
        from.send(
            "GET", bucket.target(version, ""), unchanged(version), BodyHandlers.ofByteArray());
    throttle.await(object.body().length);
    put(bucket, version, object, more, () -> BodyPublishers.ofByteArray(object.body()));
  }

  private void put(
      SourceBucket bucket,
      ListedVersion version,
      S3Client.Response<?> object,
      Headers more,
      Supplier<BodyPublisher> body)
      throws IOException, InterruptedException {
    var headers = attributes(from, bucket, version, object);
    if (hasMd5(version, object)) {
      var md5 = HexFormat.of().parseHex(version.etag());
      headers.add("content-md5", Base64.getEncoder().encodeToString(md5));
    }
    var _ =
        to.send(
            "PUT",
            bucket.copyPath(version),
            mark.and(identity(version)).and(headers.build()).and(more),
            body,
            BodyHandlers.discarding());
  }

  private BodyPublisher stream(String target, ListedVersion version, long start, long end) {
    return ObjectUpload.stream(
        () ->
            new SourceStream(
                from, target, version, start, end, throttle, SourceStream.IDLE_TIMEOUT),
        end - start);
  }

  /** Returns true if the ETag is the MD5 of the bytes, which other encryption keys prevent. */
  private static boolean hasMd5(ListedVersion version, S3Client.Response<?> object) {
    return Texts.isHex(version.etag(), 32)
        && !object.header("x-amz-server-side-encryption").orElse("").startsWith("aws:kms");
  }

  /** Returns the headers that keep id, time and ETag of a version. */
  public static Headers identity(ListedVersion version) {
    var headers =
        Headers.builder()
            .add(ImportHeaders.VERSION_ID, version.id())
            .add(ImportHeaders.LAST_MODIFIED, version.lastModified().toString());
    if (!version.isMarker()) {
      headers.add(ImportHeaders.ETAG, version.etag());
    }
    return headers.build();
  }

  /**
   * Returns the headers that give a copy the metadata, tags and lock of a version.
   *
   * @param object a response with the headers of the version
   */
  public static Headers.Builder attributes(
      S3Client from, SourceBucket bucket, ListedVersion version, S3Client.Response<?> object)
      throws IOException, InterruptedException {
    var headers = Headers.builder();
    object
        .headers()
        .map()
        .forEach((name, values) -> {
          var lower = Texts.lowerCase(name);
          if (ObjectMetadata.isMetadata(lower)) {
            headers.add(lower, ascii(lower, String.join(",", values)));
          }
        });
    var tags = tags(from, bucket, version, object);
    if (!tags.isEmpty()) {
      headers.add("x-amz-tagging", tags);
    }
    lock(object).forEach(headers::add);
    return headers;
  }

  /** Encodes other characters than ASCII as S3 does in its responses, or as a URL needs them. */
  public static String ascii(String name, String value) {
    if (name.equals(ObjectMetadata.REDIRECT)) {
      return value
          .chars()
          .mapToObj(c -> c < 0x80 ? Character.toString(c) : "%%%02X".formatted(c))
          .collect(Collectors.joining());
    }
    return value.chars().allMatch(c -> c < 0x80)
        ? value
        : "=?UTF-8?B?"
            + Base64.getEncoder().encodeToString(value.getBytes(StandardCharsets.ISO_8859_1))
            + "?=";
  }

  /**
   * Returns the tags of a version in the form of {@code x-amz-tagging}, sorted.
   *
   * @param object a response with the headers of the version
   */
  public static String tags(
      S3Client store, SourceBucket bucket, ListedVersion version, S3Client.Response<?> object)
      throws IOException, InterruptedException {
    if (object.header("x-amz-tagging-count").orElse("0").equals("0")) {
      return "";
    }
    return store.document(bucket.target(version, "tagging=")).all("TagSet").stream()
        .flatMap(set -> set.all("Tag").stream())
        .map(tag ->
            PercentCoding.encode(tag.required("Key"))
                + "="
                + PercentCoding.encode(tag.required("Value")))
        .sorted()
        .collect(Collectors.joining("&"));
  }

  /** Returns the headers of the lock, even if this machine's clock says that it has ended. */
  public static Map<String, String> lock(S3Client.Response<?> object) throws IOException {
    var headers = new TreeMap<String, String>();
    var mode = object.header(LOCK_MODE);
    var until = object.header(LOCK_UNTIL);
    try {
      if (mode.isPresent() && until.isPresent()) {
        headers.put(LOCK_MODE, mode.get());
        headers.put(LOCK_UNTIL, Instant.parse(until.get()).toString());
      }
    } catch (DateTimeParseException invalid) {
      throw new IOException("found the retain-until date " + until.get(), invalid);
    }
    if (object.header(LEGAL_HOLD).filter("ON"::equals).isPresent()) {
      headers.put(LEGAL_HOLD, "ON");
    }
    return headers;
  }

  /** Copies an object part by part, with the same parts if their size can be found. */
  private void copyParts(SourceBucket bucket, ListedVersion version, Headers more)
      throws IOException, InterruptedException {
    var source = bucket.target(version, "");
    var head = from.send("HEAD", source, unchanged(version), discarding());
    long partBytes = partBytes(bucket, version);
    new ObjectUpload(to, mark)
        .putParts(
            bucket.copyPath(version),
            attributes(from, bucket, version, head).build().and(more),
            identity(version),
            version.bytes(),
            partBytes,
            (start, end) -> stream(source, version, start, end));
  }

  /** Returns the size of all parts but the last. */
  private long partBytes(SourceBucket bucket, ListedVersion version)
      throws IOException, InterruptedException {
    var suffix = version.etag().substring(version.etag().lastIndexOf('-') + 1);
    int count = Texts.isDigits(suffix, 5) ? Integer.parseInt(suffix) : 0;
    if (count == 1 && version.bytes() <= MAX_PUT_BYTES) {
      return Math.max(1, version.bytes());
    }
    if (version.hasParts() && count > 1) {
      var target = bucket.target(version, "partNumber=1");
      var first = from.send("HEAD", target, unchanged(version), discarding());
      long bytes = first.headers().firstValueAsLong("content-length").orElse(0);
      if (bytes > 0 && bytes <= MAX_PUT_BYTES && (version.bytes() + bytes - 1) / bytes == count) {
        return bytes;
      }
    }
    return PART_BYTES;
  }

  /** Deletes a version in the other store. */
  public void delete(SourceBucket bucket, ListedVersion version)
      throws IOException, InterruptedException {
    // A version id names one version. Without one, the ETag ensures that it is the listed object.
    var headers = bucket.hasVersions() ? mark : mark.and(unchanged(version));
    var _ = to.send("DELETE", bucket.copyTarget(version, ""), headers, discarding());
  }
}
