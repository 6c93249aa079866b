package ninebark.deploy.drives;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.IntStream;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.TestStore;
import ninebark.storagenode.file.Hardware;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Fills all disks of a store. */
@Tag("gate")
class DiskFullTest {
  private static final int BYTES = 4 << 20;

  /** Far less than the 15 minutes for which deleted data stays while there is space. */
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private static final String SNAPSHOTS = "ninebark_index_snapshots_taken_total";

  @TempDir Path folder;

  @Test
  void a_full_store_refuses_writes_serves_reads_and_accepts_writes_after_deletes()
      throws Exception {
    var config =
        """
        disk:
          capacity-bytes: 128 MiB
          reserve-bytes: 116 MiB
        snapshots:
          interval: 2 s
        garbage-collection:
          grace: 0 s
        """;
    try (var store = TestStore.start(folder.resolve("data"), config);
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("full"));
      int stored = 0;
      var refusal = put(s3, stored);
      while (refusal == 0 && stored < 200) {
        stored++;
        refusal = put(s3, stored);
      }
      assertThat(refusal).describedAs("status of the first refused write").isIn(503, 507);
      assertThat(stored).describedAs("objects stored until then").isGreaterThan(10);
      for (int i = 0; i < stored; i++) {
        assertThat(read(s3, i)).describedAs("object " + i).isEqualTo(Bodies.of(i, BYTES));
      }
      double taken = store.pages().metric(SNAPSHOTS);
      s3.createBucket(r -> r.bucket("changed"));
      // Without a new snapshot, early erasure would take data that the newest snapshot references.
      Await.await(TIMEOUT, () -> store.pages().metric(SNAPSHOTS) >= taken + 2);
      int refused = stored;
      assertThat(s3.listObjectsV2(r -> r.bucket("full")).contents())
          .describedAs("objects, without the refused object " + refused)
          .hasSize(stored);
      for (int i = 0; i < stored; i++) {
        var key = "k" + i;
        s3.deleteObject(r -> r.bucket("full").key(key));
      }
      assertThat(put(s3, 1000)).describedAs("status of the first write after the deletes").isZero();
      assertThat(read(s3, 1000)).isEqualTo(Bodies.of(1000, BYTES));
    }
  }

  /**
   * Writes about three times what the disks hold. They may be full for a moment, but no write has
   * to wait for the 15 minutes for which overwritten data otherwise stays.
   */
  @Test
  void overwritten_data_is_erased_early_to_make_room_but_not_under_a_download() throws Exception {
    var disks = IntStream.range(0, 4).mapToObj(i -> folder.resolve("disk-" + i)).toList();
    for (var disk : disks) {
      Files.createDirectory(disk);
    }
    var config =
        """
        disks: %s
        disk:
          capacity-bytes: 56 MiB
          reserve-bytes: 8 MiB
        """
            .formatted(disks);
    try (var store = TestStore.start(folder.resolve("data"), config);
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("full"));
      int written = 0;
      // 96 MiB of objects fit on the disks. A download that begins in the middle must not fail.
      for (; written < 30; written++) {
        putWhenThereIsSpace(s3, written % 3);
      }
      putWhenThereIsSpace(s3, 7);
      try (var download = TestStore.beginDownload(s3, "full", "k7")) {
        s3.deleteObject(r -> r.bucket("full").key("k7"));
        for (; written < 40; written++) {
          putWhenThereIsSpace(s3, written % 3);
        }
        assertThat(download.readAllBytes()).isEqualTo(Bodies.of(7, BYTES));
      }
      for (; written < 70; written++) {
        putWhenThereIsSpace(s3, written % 3);
      }
      for (int i = 0; i < 3; i++) {
        assertThat(read(s3, i)).isEqualTo(Bodies.of(i, BYTES));
      }
    }
  }

  @Test
  void a_rebuild_that_does_not_fit_spares_the_reserves_and_ends_when_objects_are_deleted()
      throws Exception {
    var disks = IntStream.range(0, 5).mapToObj(i -> folder.resolve("disk-" + i)).toList();
    for (var disk : disks) {
      Files.createDirectory(disk);
      Files.writeString(disk.resolve(Hardware.DECLARATION), "name " + disk.getFileName());
    }
    var config =
        """
        disks: %s
        disk: {capacity-bytes: 64 MiB, reserve-bytes: 16 MiB}
        classes:
          STANDARD: {scheme: "RS(2,2)", survives-disks-count: 2, survives-azs-count: 0}
          REDUCED_REDUNDANCY: null
          INTELLIGENT_TIERING: null
          STANDARD_IA: null
          ONEZONE_IA: null
          GLACIER_IR: null
          GLACIER: null
          DEEP_ARCHIVE: null
        snapshots: {interval: 2 s}
        garbage-collection: {grace: 0 s}
        """
            .formatted(disks);
    try (var store = TestStore.start(folder.resolve("data"), config);
        var s3 = store.client()) {
      // Otherwise the shares of the root key would limit the drives that may fail.
      var savedKey = folder.resolve("saved.key").toString();
      CommandOutput.printed(
          0, "keys", "root", "backup", savedKey, "--data=" + folder.resolve("data"));
      s3.createBucket(r -> r.bucket("full"));
      // A disk has room for 23 shards, so four disks cannot hold these objects. With more objects,
      // two of the five disks could fill up early, and an upload would then lack a shard.
      int count = 24;
      for (int i = 0; i < count; i++) {
        putWhenThereIsSpace(s3, i);
      }
      assertThat(drivesThatMayFail(store)).isEqualTo(2);
      Files.move(disks.getLast(), folder.resolve("unplugged"));
      var pages = store.pages();
      Await.await(TIMEOUT, () -> pages.page("/status").body().contains("is offline"));
      CommandOutput.printed(
          0, "disk", "fail", disks.getLast().toString(), "--admin", store.admin());

      Await.await(TIMEOUT, () -> pages.page("/status").body().contains("is full"));
      assertThat(pages.json("/disks").findValues("heldBytes"))
          .isNotEmpty()
          .allSatisfy(held -> assertThat(held.asLong()).isLessThanOrEqualTo(48L << 20));
      assertThat(drivesThatMayFail(store)).isEqualTo(1);
      for (int i = 0; i < count; i++) {
        assertThat(read(s3, i)).isEqualTo(Bodies.of(i, BYTES));
      }

      for (int i = 0; i < count; i += 2) {
        var key = "k" + i;
        s3.deleteObject(r -> r.bucket("full").key(key));
      }
      Await.await(TIMEOUT, () -> drivesThatMayFail(store) == 2);
      putWhenThereIsSpace(s3, count);
    }
  }

  private static int drivesThatMayFail(TestStore store) throws Exception {
    return store.pages().json("/status").at("/classes/0/tolerance/remainingRedundancy").asInt();
  }

  /** Retries a refused write: a busy machine may write faster than it frees. */
  private static void putWhenThereIsSpace(S3Client s3, int number) throws Exception {
    Await.await(TIMEOUT, () -> put(s3, number) == 0);
  }

  /** Returns the status of the error response, or 0 if the object was stored. */
  private static int put(S3Client s3, int number) {
    try {
      s3.putObject(
          r -> r.bucket("full").key("k" + number), RequestBody.fromBytes(Bodies.of(number, BYTES)));
      return 0;
    } catch (S3Exception refused) {
      return refused.statusCode();
    }
  }

  private static byte[] read(S3Client s3, int number) {
    return s3.getObjectAsBytes(r -> r.bucket("full").key("k" + number)).asByteArray();
  }
}
