package ninebark.gateway.protocol.request;

import com.google.re2j.Pattern;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.metadata.ObjectKey;

/**
 * The bucket and key addressed by a request. The path is split first and decoded once. It is not
 * normalized, because slashes, dots and pluses are part of the key.
 *
 * @param key the decoded key, whose length is not checked yet
 * @param moment the time at which the bucket is read, if that is in the past
 * @param isOfControl true for requests to S3 Control, the API for the settings of an account
 */
public record Address(
    Optional<String> bucket, Optional<String> key, Optional<Instant> moment, boolean isOfControl) {
  /** No bucket can have this name, because paths that begin with it are addresses of MinIO. */
  public static final String RESERVED_BUCKET = "minio";

  private static final String CONTROL = "/v20180820/";
  private static final String ACCOUNT_BLOCK = CONTROL + "configuration/publicAccessBlock";
  private static final String TAGS = CONTROL + "tags/";
  private static final Pattern BUCKET_ARN = Pattern.compile("arn:[^:]+:s3:::([^/:]+)");

  /** No bucket. */
  private static final Address SERVICE = new Address(Optional.empty(), Optional.empty());

  public Address(Optional<String> bucket, Optional<String> key) {
    this(bucket, key, Optional.empty(), false);
  }

  /**
   * @param name may name a moment, too
   */
  private static Address ofBucket(String name, Optional<String> key) {
    var past = PastBucket.parse(name);
    return past.isEmpty()
        ? new Address(Optional.of(name), key)
        : new Address(Optional.of(past.get().name()), key, Optional.of(past.get().moment()), false);
  }

  /**
   * Returns the addressed bucket and key of a request to S3 or S3 Control.
   *
   * @param baseDomains host names whose subdomains are bucket names
   */
  public static Address of(String path, Headers headers, List<String> baseDomains) {
    // Clients of S3 Control put the number of the account in front of the host name.
    return headers.has(S3Operation.ACCOUNT_HEADER) && path.startsWith(CONTROL)
        ? ofControl(path)
        : of(path, headers.first("host").orElse(""), baseDomains);
  }

  private static Address ofControl(String path) {
    if (path.equals(ACCOUNT_BLOCK)) {
      return new Address(Optional.empty(), Optional.empty(), Optional.empty(), true);
    }
    if (!path.startsWith(TAGS)) {
      throw S3Error.NOT_IMPLEMENTED.because(
          "Of S3 Control, only the public access block of the account and the tags of buckets are"
              + " implemented.");
    }
    var arn = decode(path.substring(TAGS.length()));
    var bucket = BUCKET_ARN.matcher(arn);
    if (!bucket.matches()) {
      throw S3Error.NOT_IMPLEMENTED.because(
          "Resource " + arn + ": only buckets have tags here, expected arn:aws:s3:::BUCKET.");
    }
    return new Address(Optional.of(bucket.group(1)), Optional.empty(), Optional.empty(), true);
  }

  /**
   * Returns the addressed bucket and key.
   *
   * @param host the Host header, with or without a port
   * @param baseDomains host names whose subdomains are bucket names
   */
  public static Address of(String path, String host, List<String> baseDomains) {
    var virtual = bucketOfHost(host, baseDomains);
    if (virtual.isPresent()) {
      return ofBucket(virtual.get(), keyOf(path.substring(1)));
    }
    int slash = path.indexOf('/', 1);
    var bucket = slash < 0 ? path.substring(1) : path.substring(1, slash);
    if (bucket.isEmpty()) {
      if (path.length() > 1) {
        throw S3Error.INVALID_BUCKET_NAME.with("BucketName", "");
      }
      return SERVICE;
    }
    return ofBucket(
        decode(bucket), slash < 0 ? Optional.empty() : keyOf(path.substring(slash + 1)));
  }

  /** Returns the kind of the addressed resource. */
  S3Operation.Resource resource() {
    return key.isPresent()
        ? S3Operation.Resource.OBJECT
        : bucket.isPresent() ? S3Operation.Resource.BUCKET : S3Operation.Resource.SERVICE;
  }

  private static Optional<String> keyOf(String raw) {
    return raw.isEmpty() ? Optional.empty() : Optional.of(decode(raw));
  }

  private static String decode(String raw) {
    return PercentCoding.decodePath(raw).orElseThrow(S3Error.INVALID_URI::exception);
  }

  /** Returns the bucket named by a Host header, or empty for path-style requests. */
  public static Optional<String> bucketOfHost(String host, List<String> baseDomains) {
    return HostName.of(host, baseDomains) instanceof HostName.OfBucket(var bucket)
        ? Optional.of(bucket)
        : Optional.empty();
  }

  /** Returns true if no object can have this key. */
  public static boolean isTooLong(String key) {
    return key.getBytes(StandardCharsets.UTF_8).length > ObjectKey.MAX_BYTES;
  }

  public static S3Exception keyTooLong() {
    return S3Error.KEY_TOO_LONG.with("MaxSizeAllowed", ObjectKey.MAX_BYTES);
  }
}
