package ninebark.deploy.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.OptionalLong;
import java.util.Random;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.StoredObjects;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.sizing.Installation;
import ninebark.deploy.sizing.Plan;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.fixture.Soak;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Tests packs together with what happens to the disks and the index of one server. */
@Tag("gate")
class PackedDisksTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String NO_GRACE = "garbage-collection: {grace: 0 s}\n";
  private static final String COPIED = "ninebark_pack_compaction_bytes_total";

  /** Seven such objects fill a pack on disks of 32 MiB. */
  private static final int TURNOVER_LENGTH = 215 << 10;

  @TempDir Path folder;
  private final StoredObjects objects = new StoredObjects();

  private TestStore start(String yaml) throws Exception {
    return TestStore.start(folder.resolve("data"), yaml);
  }

  private String disks(int count) throws IOException {
    var disks = new ArrayList<Path>();
    for (int i = 0; i < count; i++) {
      disks.add(Files.createDirectories(folder.resolve("disk-" + i)));
    }
    return "disks: " + disks + "\n";
  }

  @Test
  void objects_of_20_kib_take_at_most_one_and_a_half_times_their_size() throws Exception {
    try (var store = start("");
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket(StoredObjects.BUCKET));
      objects.put(s3, 100, 20 << 10);
      // The first snapshot of the index also writes to the disks, a few seconds after the start.
      Await.await(TIMEOUT, () -> store.pages().metric("ninebark_index_snapshots_taken_total") > 0);
      double before = store.pages().metric("ninebark_disk_written_bytes_total");

      store.reencode("STANDARD");

      assertThat(
              (store.pages().metric("ninebark_disk_written_bytes_total") - before)
                  / objects.bytes())
          .isBetween(1.4, 1.5);
      assertThat(CommandOutput.printed(0, "lifecycle", "classes", "--admin", store.admin()))
          .containsPattern("STANDARD +RS.10,4. .*x 1.4");
    }
  }

  @Test
  void the_index_is_recovered_from_packs_that_are_newer_than_its_snapshot() throws Exception {
    try (var store = start("snapshots: {interval: 300 ms}");
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket(StoredObjects.BUCKET));
      objects.put(s3, 6, 30 << 10);
      // The snapshot has some small objects in a pack, and the bodies of others.
      objects.put(s3, 8, 12 << 10);
      store.reencode("STANDARD");
      objects.put(s3, 8, 12 << 10);
      objects.delete(s3, number -> number == 2 || number == 9);
      objects.put(s3, 3, 40 << 10);
      double taken = store.pages().metric("ninebark_index_snapshots_taken_total");
      Await.await(
          TIMEOUT,
          () -> {
            // Only a changed index gets a snapshot.
            s3.deleteBucketTagging(r -> r.bucket(StoredObjects.BUCKET));
            return store.pages().metric("ninebark_index_snapshots_taken_total") >= taken + 2;
          });
    }
    try (var store = start(NO_GRACE);
        var s3 = store.client()) {
      objects.put(s3, 3, 50 << 10);
      objects.put(s3, 5 << 20);
      store.reencode("STANDARD");
      // Compaction merges both packs, so all data has moved once or twice.
      Await.await(
          TIMEOUT,
          () ->
              store.pages().metric(COPIED) > 0
                  && store.pages().json("/classes").required("deletedBytesInPacks").asLong() == 0);
    }
    var data = folder.resolve("data");
    try (var files = Files.walk(data)) {
      for (var lost :
          files
              .filter(file -> file.endsWith("index-mirror") || file.equals(data.resolve("index")))
              .toList()) {
        Folders.delete(lost);
      }
    }

    CommandOutput.printed(0, "recover", "index", "--data", data.toString());

    try (var store = start(NO_GRACE);
        var s3 = store.client()) {
      assertThat(store.reencode("STANDARD").get("failedVersions").asInt()).isZero();
      objects.check(s3);
    }
  }

  @Test
  void new_disks_get_their_share_of_packs() throws Exception {
    var config =
        NO_GRACE
            + """
            disk: {capacity-bytes: 32 MiB, reserve-bytes: 2 MiB}
            classes: {STANDARD: {scheme: "RS(2,2)", survives-disks-count: 2}}
            topology: {az-count: 4, disks-per-az-count: %d}
            """;
    try (var store = start(config.formatted(1));
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket(StoredObjects.BUCKET));
      objects.put(s3, 120, 120 << 10);
      store.reencode("STANDARD");
    }
    try (var store = start(config.formatted(2));
        var s3 = store.client()) {
      Waiting.awaitAsserted(
          TIMEOUT,
          () -> {
            var list = store.pages().json("/disks");
            assertThat(list.get("rebalancing").asBoolean()).isFalse();
            assertThat(
                    list.get("disks")
                        .valueStream()
                        .map(disk -> disk.get("heldBytes").asDouble() / (objects.bytes() / 4.0)))
                .hasSize(8)
                .allMatch(share -> share > 0.8 && share < 1.2);
          });
      objects.check(s3);
    }
  }

  @Test
  void a_download_goes_on_when_its_object_is_packed_and_the_old_stripes_are_erased()
      throws Exception {
    try (var store = start(NO_GRACE + TestStore.STRIPES_ONLY);
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket(StoredObjects.BUCKET));
      objects.put(s3, 32 << 20);
      try (var download = TestStore.beginDownload(s3, StoredObjects.BUCKET, "key-0")) {
        store.reencode("STANDARD");
        Await.await(TIMEOUT, () -> store.pages().metric("ninebark_gc_garbage_stripes_total") >= 8);

        assertThat(Arrays.equals(download.readAllBytes(), Bodies.of(0, 32 << 20))).isTrue();
      }
    }
  }

  @Test
  void the_objects_of_a_lost_pack_are_named() throws Exception {
    var config = disks(4) + "scrub: {start-delay: 0 s}\n";
    try (var store = start(config);
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket(StoredObjects.BUCKET));
      objects.put(s3, 3, 100 << 10);
      store.reencode("STANDARD");
    }
    for (int i = 0; i < 4; i++) {
      wipe(i);
    }
    try (var store = start(config)) {
      Waiting.awaitAsserted(
          TIMEOUT,
          () ->
              assertThat(store.pages().json("/scrub").at("/check/lost").toString())
                  .contains("s3://objects/key-0", "s3://objects/key-1", "s3://objects/key-2"));
    }
  }

  @Test
  void a_full_store_takes_as_much_again_each_time_that_a_random_half_is_deleted() throws Exception {
    var config =
        disks(8)
            + """
            disk: {capacity-bytes: %d MiB, reserve-bytes: 2 MiB}
            lifecycle: {day-length: 1 s}
            classes: {STANDARD: {scheme: "RS(6,2)", survives-disks-count: 2, survives-azs-count: 0}}
            """
                .formatted(Integer.getInteger("ninebark.disk-mib", Soak.choose(24, 40)));
    var random = new Random(1);
    try (var store = start(config);
        var s3 = store.clientWithoutRetries()) {
      s3.createBucket(r -> r.bucket(StoredObjects.BUCKET));
      // On a busy machine, the store would be full before much of it is packed.
      objects.put(s3, 120, 300 << 10);
      Await.await(TIMEOUT, () -> store.reencode("STANDARD").get("failedVersions").asInt() == 0);
      long first = fill(s3, random);
      for (int round = 1; round <= Soak.choose(1, 3); round++) {
        objects.delete(s3, _ -> random.nextBoolean());
        assertThat(fill(s3, random))
            .as("bytes until the first refusal in round %d", round)
            .isGreaterThan(first * 9 / 10);
      }
      assertThat(store.pages().metric(COPIED)).isPositive();
      objects.check(s3);
    }
  }

  @Tag("soak")
  @Test
  void a_store_that_is_90_percent_full_turns_over_as_planned_and_can_be_repaired()
      throws Exception {
    // The reserve is as negligible as on a real drive.
    var config =
        disks(8)
            + NO_GRACE
            + """
            disk: {capacity-bytes: 32 MiB, reserve-bytes: 0}
            lifecycle: {day-length: 10 min}
            classes: {STANDARD: {scheme: "RS(6,2)", survives-disks-count: 2, survives-azs-count: 0}}
            """;
    try (var store = start(config);
        var s3 = store.clientWithoutRetries()) {
      s3.createBucket(r -> r.bucket(StoredObjects.BUCKET));
      // Packing needs room for its copies, as it has when a store fills over many days.
      for (int count : new int[] {390, 210, 100, 60}) {
        objects.put(s3, count, TURNOVER_LENGTH);
        pack(store);
      }
      var planned = plan(config).space();
      var random = new Random(1);
      turnOver(store, s3, random);
      double copied = store.pages().metric(COPIED);
      long replaced = turnOver(store, s3, random);

      // With this garbage, the objects fill the disks to between 89 and 92 %.
      Waiting.awaitAsserted(
          TIMEOUT,
          () -> assertThat(garbageShare(store)).isCloseTo(planned.deletedShare(), within(0.02)));
      System.out.printf(
          "garbage %.3f, copies %.2f, planned %s%n",
          garbageShare(store), (store.pages().metric(COPIED) - copied) / replaced, planned);
      assertThat((store.pages().metric(COPIED) - copied) / replaced)
          .isCloseTo(planned.inPacks().copiesPerByte(), withinPercentage(35));
    }
    wipe(0);
    try (var store = start(config + "scrub: {start-delay: 0 s}\n")) {
      Waiting.awaitAsserted(
          TIMEOUT,
          () -> {
            var held =
                store
                    .pages()
                    .json("/disks")
                    .get("disks")
                    .valueStream()
                    .mapToLong(disk -> disk.get("heldBytes").asLong())
                    .summaryStatistics();
            assertThat(held.getMin()).isGreaterThan(held.getMax() * 98 / 100);
            assertThat(store.pages().metric("ninebark_repair_queue")).isZero();
          });
    }
    wipe(1);
    wipe(2);
    try (var store = start(config);
        var s3 = store.client()) {
      objects.check(s3);
    }
  }

  /** Replaces a sixth of the objects in several steps, and returns their bytes. */
  private long turnOver(TestStore store, S3Client s3, Random random) throws Exception {
    long stored = objects.bytes();
    long replaced = 0;
    while (replaced < stored / 6) {
      objects.delete(s3, _ -> random.nextInt(100) < 2);
      for (; objects.bytes() < stored; replaced += TURNOVER_LENGTH) {
        putWhileSpaceIsFreed(s3, TURNOVER_LENGTH);
      }
      pack(store);
    }
    return replaced;
  }

  /** Packs all objects, and waits until the garbage takes less than a tenth of the used space. */
  private void pack(TestStore store) throws Exception {
    Await.await(TIMEOUT, () -> store.reencode("STANDARD").get("failedVersions").asInt() == 0);
    Waiting.awaitAsserted(TIMEOUT, () -> assertThat(garbageShare(store)).isLessThan(0.1));
  }

  private double garbageShare(TestStore store) throws IOException {
    return 1
        - objects.bytes()
            * 8.0
            / 6
            / store.pages().json("/status").required("usedBytes").asDouble();
  }

  private Plan plan(String config) throws Exception {
    // A disk of 32 MiB keeps 1 MiB for compaction, which is negligible on a real drive.
    var drives =
        new Installation(
            1,
            1,
            8,
            31 << 20,
            DeviceClass.HDD,
            1e9,
            objects.bytes() / TURNOVER_LENGTH,
            OptionalLong.of(objects.bytes()),
            1,
            0,
            1);
    return new Plan(
        drives, ConfigFile.read(Files.writeString(folder.resolve("plan.yaml"), config)));
  }

  private void wipe(int disk) throws IOException {
    Folders.delete(folder.resolve("disk-" + disk + "/containers"));
    Folders.delete(folder.resolve("disk-" + disk + "/index"));
    Files.createDirectory(folder.resolve("disk-" + disk + "/containers"));
  }

  /** Uploads until the first refusal, and returns the stored bytes. */
  private long fill(S3Client s3, Random random) {
    while (true) {
      try {
        putWhileSpaceIsFreed(s3, random.nextInt(20 << 10, 600 << 10));
      } catch (S3Exception refused) {
        System.out.printf("status %d at %,d bytes%n", refused.statusCode(), objects.bytes());
        assertThat(refused.statusCode()).isIn(503, 507);
        return objects.bytes();
      }
    }
  }

  /**
   * An upload waits 20 seconds for space that is being freed, and then gets 503, which asks for a
   * retry. Only the soak test demands that the store is always faster than that.
   */
  private void putWhileSpaceIsFreed(S3Client s3, int length) {
    var deadline = Deadline.after(Soak.latencyBound(Duration.ZERO));
    while (true) {
      try {
        objects.put(s3, length);
        return;
      } catch (S3Exception refused) {
        if (refused.statusCode() != 503 || deadline.left().isZero()) {
          throw refused;
        }
      }
    }
  }
}
