package ninebark.gateway.s3.backend;

import java.time.Duration;
import ninebark.storagenode.ShortBody;

/**
 * Limits of single S3 requests.
 *
 * @param region the region of buckets created without one, and the one that signatures must name
 * @param anyRegion true if other region names are accepted too
 * @param maxPutBytes the most bytes of one PUT, part or copy
 * @param internal limits that only tests change
 */
public record Limits(String region, boolean anyRegion, long maxPutBytes, Internal internal) {
  /** Bodies up to this size are stored in the index: stripes of so few bytes cost more. */
  public static final int INLINE_BYTES = ShortBody.MAX_BYTES;

  /** User metadata, names and values together; S3's limit. */
  public static final int MAX_METADATA_BYTES = 2 * 1024;

  /** The most keys of one DeleteObjects request; S3's limit. */
  public static final int MAX_DELETE_KEYS = 1000;

  /** The most entries of one page of a listing; S3's limit. */
  public static final int MAX_PAGE_ENTRIES = 1000;

  /**
   * Limits that are no configuration keys.
   *
   * @param maxDocumentBytes the most bytes of an XML or JSON request body
   * @param slowResponseDelay time after which the response to a copy or completion begins and is
   *     kept alive with white space, as S3 does, so that clients and proxies do not time out
   * @param originTimeout the longest time until a response of a bucket's origin begins or continues
   * @param logDelay the longest time until a request is in the access log of its bucket
   */
  public record Internal(
      int maxDocumentBytes,
      Duration slowResponseDelay,
      Duration originTimeout,
      Duration logDelay) {}

  /** S3's own limits. */
  public static final Limits DEFAULT =
      new Limits(
          "us-east-1",
          true,
          5L << 30,
          new Internal(
              8 << 20, Duration.ofSeconds(10), Duration.ofSeconds(10), Duration.ofMinutes(5)));

  public Limits {
    if (region.isBlank()) {
      throw new IllegalArgumentException(
          "region: found nothing, expected a name such as us-east-1");
    }
    if (maxPutBytes < 1) {
      throw new IllegalArgumentException(
          "max-put-bytes: found " + maxPutBytes + ", expected 1 or more");
    }
  }
}
