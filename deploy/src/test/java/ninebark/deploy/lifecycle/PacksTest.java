package ninebark.deploy.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.StoredObjects;
import ninebark.deploy.fixture.TestStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Packs objects, deletes most of them, and compacts the packs; also on a split index. */
@Tag("gate")
@Tag("split")
class PacksTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @TempDir Path folder;
  private final StoredObjects objects = new StoredObjects();

  @Test
  void the_space_of_deleted_blobs_returns_and_the_others_stay_readable() throws Exception {
    try (var store = TestStore.start(folder.resolve("data"), "garbage-collection: {grace: 0 s}");
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket(StoredObjects.BUCKET));
      objects.put(s3, 60, 20 << 10);
      // These begin in the index.
      objects.put(s3, 40, 12 << 10);
      var progress = store.reencode("STANDARD");
      assertThat(progress.get("failedVersions").asInt()).isZero();
      assertThat(progress.get("reencodedVersions").asInt()).isGreaterThan(85);
      assertThat(store.reencode("STANDARD").get("reencodedVersions").asInt()).isZero();

      objects.delete(s3, number -> number % 4 != 0);
      // The end of a re-encoding saves the test the minute until compaction looks by itself.
      store.reencode("STANDARD");
      Await.await(
          TIMEOUT,
          () ->
              store.pages().metric("ninebark_pack_compaction_bytes_total") > 0
                  && deletedBytes(store) < objects.bytes());

      objects.check(s3);
    }
  }

  private static long deletedBytes(TestStore store) throws IOException {
    return store.pages().json("/classes").required("deletedBytesInPacks").asLong();
  }
}
