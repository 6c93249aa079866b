package ninebark.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.S3Object;

/**
 * A client that writes, copies, reads, lists and deletes a fixed set of keys, and verifies each
 * response. Unlike {@link MixedLoad}, it keeps no history, so it can run for hours. Threads: one.
 */
final class SteadyClient {
  private static final int KEY_COUNT = 500;
  private static final int[] SIZES = {1, 300, 4_000, 4_000, 20_000, 40_000, 200_000};
  private static final int PART_BYTES = 5 << 20;

  private record Body(long seed, int length) {
    byte[] bytes() {
      return Bodies.of(seed, length);
    }
  }

  private final S3Client s3;
  private final String bucket;
  private final String prefix;
  private final SplittableRandom random;
  private final NavigableMap<String, Body> stored = new TreeMap<>();

  /**
   * @param number distinguishes the keys of the bucket's clients
   */
  SteadyClient(S3Client s3, String bucket, int number) {
    this.s3 = s3;
    this.bucket = bucket;
    prefix = number + "/";
    random = new SplittableRandom(number);
  }

  /** Runs one random operation. */
  void step() throws IOException {
    var key = anyKey();
    if (random.nextInt(1_000) == 0) {
      uploadPart(key);
    } else if (!stored.containsKey(key)) {
      put(key);
    } else {
      switch (random.nextInt(16)) {
        case 0, 1, 2 -> put(key);
        case 3 -> delete(key);
        case 4 -> copy(key, anyKey());
        case 5 -> verifyListing(s3);
        case 6, 7 -> verifyRange(key);
        case 8 -> abandonDownload(key);
        default -> verify(s3, key);
      }
    }
  }

  /** Requires that a store has exactly the objects that this client has written. */
  void verifyAll(S3Client store) {
    verifyListing(store);
    stored.keySet().forEach(key -> verify(store, key));
  }

  private String anyKey() {
    return prefix + random.nextInt(KEY_COUNT);
  }

  private void put(String key) {
    var body = new Body(random.nextLong(), SIZES[random.nextInt(SIZES.length)]);
    s3.putObject(r -> r.bucket(bucket).key(key), RequestBody.fromBytes(body.bytes()));
    stored.put(key, body);
  }

  private void uploadPart(String key) {
    var body = new Body(random.nextLong(), PART_BYTES);
    var id = s3.createMultipartUpload(r -> r.bucket(bucket).key(key)).uploadId();
    var uploaded =
        s3.uploadPart(
            r -> r.bucket(bucket).key(key).uploadId(id).partNumber(1),
            RequestBody.fromBytes(body.bytes()));
    if (random.nextBoolean()) {
      s3.abortMultipartUpload(r -> r.bucket(bucket).key(key).uploadId(id));
      return;
    }
    var part = CompletedPart.builder().partNumber(1).eTag(uploaded.eTag()).build();
    s3.completeMultipartUpload(
        r -> r.bucket(bucket).key(key).uploadId(id).multipartUpload(all -> all.parts(part)));
    stored.put(key, body);
  }

  private void delete(String key) {
    s3.deleteObject(r -> r.bucket(bucket).key(key));
    stored.remove(key);
  }

  private void copy(String from, String to) {
    s3.copyObject(
        r ->
            r.sourceBucket(bucket)
                .sourceKey(from)
                .destinationBucket(bucket)
                .destinationKey(to)
                .metadataDirective("REPLACE"));
    stored.put(to, stored.get(from));
  }

  private void abandonDownload(String key) throws IOException {
    try (var download = s3.getObject(r -> r.bucket(bucket).key(key))) {
      download.abort();
    }
  }

  private void verify(S3Client store, String key) {
    var read = store.getObjectAsBytes(r -> r.bucket(bucket).key(key)).asByteArrayUnsafe();
    assertSame(key, read, stored.get(key).bytes());
  }

  private void verifyRange(String key) {
    var all = stored.get(key).bytes();
    int from = random.nextInt(all.length);
    var read = s3.getObjectAsBytes(r -> r.bucket(bucket).key(key).range("bytes=" + from + "-"));
    assertSame(key, read.asByteArrayUnsafe(), Arrays.copyOfRange(all, from, all.length));
  }

  private void assertSame(String key, byte[] read, byte[] written) {
    assertThat(Arrays.mismatch(read, written))
        .as("first wrong byte of %s/%s", bucket, key)
        .isNegative();
  }

  private void verifyListing(S3Client store) {
    var listed = store.listObjectsV2(r -> r.bucket(bucket).prefix(prefix)).contents();
    assertThat(listed.stream().map(S3Object::key).toList())
        .isEqualTo(stored.keySet().stream().toList());
  }
}
