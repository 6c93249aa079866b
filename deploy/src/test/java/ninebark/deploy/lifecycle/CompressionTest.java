package ninebark.deploy.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import ninebark.deploy.TopCommands;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.PartUpload;
import ninebark.deploy.fixture.Plaintext;
import ninebark.deploy.fixture.TestStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ExpirationStatus;
import software.amazon.awssdk.services.s3.model.LifecycleRule;
import software.amazon.awssdk.services.s3.model.StorageClass;
import software.amazon.awssdk.services.s3.model.Transition;
import software.amazon.awssdk.services.s3.model.TransitionStorageClass;

/** Enables compression for storage classes with existing objects. */
@Tag("soak")
class CompressionTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final String BUCKET = "compressed";
  private static final String COMPRESSING =
      """
      lifecycle: {day-length: 1 s}
      classes:
        STANDARD: {compression: zstd}
        GLACIER_IR: {compression: zstd}
      """;
  private static final String SAVED = "ninebark_stripes_compression_saved_bytes_total";
  private static final String REWRITTEN = "ninebark_reencoding_bytes_total";

  @TempDir Path folder;
  private final Map<String, byte[]> objects = new LinkedHashMap<>();

  private void put(S3Client s3, String key, byte[] bytes) {
    objects.put(key, bytes);
    s3.putObject(r -> r.bucket(BUCKET).key(key), RequestBody.fromBytes(bytes));
  }

  private void putInParts(S3Client s3, String key, byte[]... parts) {
    var whole = new ByteArrayOutputStream();
    for (var part : parts) {
      whole.writeBytes(part);
    }
    PartUpload.put(s3, BUCKET, key, Arrays.stream(parts));
    objects.put(key, whole.toByteArray());
  }

  private void verifyAll(S3Client s3) {
    var random = new SplittableRandom(9);
    objects.forEach((key, bytes) -> {
      var got = s3.getObjectAsBytes(r -> r.bucket(BUCKET).key(key));
      assertThat(got.asByteArray()).as(key).isEqualTo(bytes);
      assertThat(got.response().contentLength()).isEqualTo(bytes.length);
      if (!got.response().eTag().contains("-")) {
        assertThat(got.response().eTag()).isEqualTo('"' + Bodies.md5(bytes) + '"');
      }
      for (int round = 0; round < 5; round++) {
        int from = random.nextInt(bytes.length);
        int to = Math.min(bytes.length, from + 1 + random.nextInt(300_000));
        var range = "bytes=" + from + "-" + (to - 1);
        assertThat(s3.getObjectAsBytes(r -> r.bucket(BUCKET).key(key).range(range)).asByteArray())
            .as("%s of %s", range, key)
            .isEqualTo(Arrays.copyOfRange(bytes, from, to));
      }
    });
  }

  private void copy(S3Client s3, String from, String to, StorageClass storageClass) {
    s3.copyObject(r ->
        r.sourceBucket(BUCKET)
            .sourceKey(from)
            .destinationBucket(BUCKET)
            .destinationKey(to)
            .storageClass(storageClass));
    objects.put(to, objects.get(from));
  }

  /** Moves all objects to a compressing class with another scheme, by a lifecycle rule. */
  private void moveAll(S3Client s3) throws Exception {
    var to = TransitionStorageClass.GLACIER_IR;
    var rule =
        LifecycleRule.builder()
            .id("down")
            .status(ExpirationStatus.ENABLED)
            .filter(f -> f.objectSizeGreaterThan(1L))
            .transitions(List.of(Transition.builder().days(0).storageClass(to).build()))
            .build();
    s3.putBucketLifecycleConfiguration(
        r -> r.bucket(BUCKET).lifecycleConfiguration(all -> all.rules(rule)));
    Await.await(
        TIMEOUT,
        () ->
            s3.listObjectsV2(r -> r.bucket(BUCKET)).contents().stream()
                .allMatch(object -> object.storageClassAsString().equals(to.toString())));
  }

  private static int run(TestStore store, String... command) {
    var all = new ArrayList<>(List.of(command));
    all.addAll(List.of("--admin", store.admin()));
    return TopCommands.run(all.toArray(String[]::new));
  }

  @Test
  void existing_objects_are_compressed_by_re_encoding_and_all_objects_stay_readable()
      throws Exception {
    var data = folder.resolve("data");
    try (var store = TestStore.start(data, "");
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket(BUCKET));
      put(s3, "text", Bodies.text(1, 9_000_001));
      put(s3, "random", Bodies.of(2, 5_000_000));
      put(s3, "small", Bodies.text(3, 100_000));
      putInParts(
          s3, "parts", Bodies.text(4, 6 << 20), Bodies.of(5, 5 << 20), Bodies.text(6, 1 << 20));
    }
    try (var store = TestStore.start(data, COMPRESSING);
        var s3 = store.client()) {
      verifyAll(s3);
      assertThat(run(store, "lifecycle", "reencode", "STANDARD")).isZero();
      // All objects but the random bytes, which are not compressible.
      Await.await(TIMEOUT, () -> store.pages().metric(REWRITTEN) >= 21_000_000);
      verifyAll(s3);
      assertThat(store.pages().metric(SAVED)).isGreaterThan(10 << 20);
      for (var key : List.of("text", "random", "parts")) {
        copy(s3, key, key + " cold", StorageClass.GLACIER_IR);
        copy(s3, key + " cold", key + " plain", StorageClass.STANDARD_IA);
        copy(s3, key + " plain", key + " back", StorageClass.STANDARD);
      }
      put(s3, "new", Bodies.text(7, 1 << 20));
      verifyAll(s3);
      assertThat(run(store, "lifecycle", "reencode")).isZero();
      assertThat(run(store, "lifecycle", "classes")).isZero();
      assertThat(run(store, "explain", "object", "s3://" + BUCKET + "/new")).isZero();
      moveAll(s3);
      verifyAll(s3);
    }
    Plaintext.assertNone(folder);
  }
}
