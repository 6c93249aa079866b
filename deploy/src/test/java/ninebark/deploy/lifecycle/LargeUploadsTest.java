package ninebark.deploy.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.stream.Stream;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.PartUpload;
import ninebark.deploy.fixture.StoredObjects;
import ninebark.deploy.fixture.TestStore;
import ninebark.storagenode.file.Folders;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.services.s3.S3Client;

/** Tests uploads that get their final code and layout at once. */
@Tag("gate")
class LargeUploadsTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String PACKED = "ninebark_stripes_packed_bytes_total";
  private static final String WRITTEN = "ninebark_disk_written_bytes_total";
  private static final String BUCKET = StoredObjects.BUCKET;

  @TempDir Path folder;

  private static void assertContent(S3Client s3, String key, byte[] expected) {
    var found = s3.getObjectAsBytes(r -> r.bucket(BUCKET).key(key)).asByteArrayUnsafe();
    assertThat(Arrays.mismatch(found, expected)).as(key).isEqualTo(-1);
  }

  @Test
  void parts_of_the_usual_sizes_are_written_once_and_follow_a_change_of_the_code()
      throws Exception {
    var data = folder.resolve("data");
    var whole = Bodies.of(1, 29 << 20);
    try (var store = TestStore.start(data, "");
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket(BUCKET));
      PartUpload.put(
          s3,
          BUCKET,
          "parts",
          Stream.of(
              Arrays.copyOfRange(whole, 0, 5 << 20),
              Arrays.copyOfRange(whole, 5 << 20, 13 << 20),
              Arrays.copyOfRange(whole, 13 << 20, 29 << 20)));

      assertThat(store.reencode("STANDARD").get("reencodedVersions").asInt()).isZero();
      assertThat(store.pages().metric(PACKED)).isEqualTo(whole.length);
      assertThat(store.pages().metric(WRITTEN) / whole.length).isBetween(1.4, 1.4 * 1.1);
    }
    var otherCode = "classes: {STANDARD: {scheme: \"RS(4,4)\"}}\n";
    try (var store = TestStore.start(data, otherCode);
        var s3 = store.client()) {
      assertThat(store.reencode("STANDARD").get("reencodedVersions").asInt()).isOne();
      assertContent(s3, "parts", whole);
    }
  }

  @Test
  void the_index_is_recovered_with_uploads_that_are_newer_than_its_snapshot() throws Exception {
    var data = folder.resolve("data");
    var objects = new StoredObjects();
    try (var store = TestStore.start(data, TestStore.FEW_DISKS);
        var s3 = store.client()) {
      Await.await(TIMEOUT, () -> store.pages().metric("ninebark_index_snapshots_taken_total") > 0);
      s3.createBucket(r -> r.bucket(BUCKET));
      PartUpload.put(s3, BUCKET, "key-0", Stream.of(Bodies.of(9, 5 << 20)));
      // It replaces the first object, and has two packs.
      objects.put(s3, 9 << 20);
      assertThat(store.pages().metric(PACKED)).isEqualTo(14 << 20);
    }
    try (var files = Files.walk(data)) {
      for (var lost :
          files
              .filter(file -> file.endsWith("index-mirror") || file.equals(data.resolve("index")))
              .toList()) {
        Folders.delete(lost);
      }
    }

    CommandOutput.printed(0, "recover", "index", "--data", data.toString());

    try (var store = TestStore.start(data, TestStore.FEW_DISKS);
        var s3 = store.client()) {
      objects.check(s3);
      assertThat(s3.listMultipartUploads(r -> r.bucket(BUCKET)).uploads()).hasSize(1);
    }
  }
}
