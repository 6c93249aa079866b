package ninebark.gateway.remote.copy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import ninebark.gateway.client.KeyListing;
import ninebark.gateway.client.ListedVersion;
import ninebark.gateway.client.S3Client;

/**
 * Walks through both stores in the order of their keys and compares the versions of each key.
 * Threads: one.
 */
public final class Differences {
  private final KeyListing from;
  private final KeyListing to;
  private final boolean isReadThrough;
  private List<ListedVersion> old;
  private List<ListedVersion> copied;

  /**
   * The versions of one key in both stores.
   *
   * @param versions the versions in the old store, newest first
   */
  public record ComparedKey(String name, List<ListedVersion> versions, KeyComparison result) {}

  public Differences(S3Client from, S3Client to, SourceBucket bucket)
      throws IOException, InterruptedException {
    this(from, to, bucket, "");
  }

  /**
   * @param after the key behind which the comparison begins; empty for all keys
   */
  public Differences(S3Client from, S3Client to, SourceBucket bucket, String after)
      throws IOException, InterruptedException {
    this.from = new KeyListing(from, bucket.name(), "", bucket.hasVersions(), after);
    this.to = new KeyListing(to, bucket.copy(), "", true, after);
    this.isReadThrough = bucket.isReadThrough();
    old = this.from.nextKey();
    copied = this.to.nextKey();
  }

  /** Returns the comparison of the next key; empty at the end of both listings. */
  public Optional<ComparedKey> next() throws IOException, InterruptedException {
    if (old.isEmpty() && copied.isEmpty()) {
      return Optional.empty();
    }
    int order = old.isEmpty() ? 1 : copied.isEmpty() ? -1 : order(key(old), key(copied));
    var left = order <= 0 ? old : List.<ListedVersion>of();
    var right = order >= 0 ? copied : List.<ListedVersion>of();
    if (order <= 0) {
      old = following(from, old);
    }
    if (order >= 0) {
      copied = following(to, copied);
    }
    return Optional.of(
        new ComparedKey(
            key(order <= 0 ? left : right),
            left,
            isReadThrough
                ? KeyComparison.ofReadThrough(left, right)
                : KeyComparison.of(left, right)));
  }

  private static List<ListedVersion> following(KeyListing listing, List<ListedVersion> current)
      throws IOException, InterruptedException {
    var next = listing.nextKey();
    if (!next.isEmpty() && order(key(current), key(next)) >= 0) {
      throw new IOException(
          "found %s after %s in a listing, expected the order of their UTF-8 bytes"
              .formatted(key(next), key(current)));
    }
    return next;
  }

  private static String key(List<ListedVersion> versions) {
    return versions.getFirst().key();
  }

  /** Compares keys by their UTF-8 bytes, as S3 sorts them. */
  private static int order(String one, String other) {
    int at = 0;
    int end = Math.min(one.length(), other.length());
    while (at < end && one.charAt(at) == other.charAt(at)) {
      at++;
    }
    if (at == end) {
      return one.length() - other.length();
    }
    boolean isAscii = one.charAt(at) < 0x80 && other.charAt(at) < 0x80;
    return isAscii
        ? one.charAt(at) - other.charAt(at)
        : Arrays.compareUnsigned(
            one.getBytes(StandardCharsets.UTF_8), other.getBytes(StandardCharsets.UTF_8));
  }
}
