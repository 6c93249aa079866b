package ninebark.deploy.drives;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.ClientTools;
import ninebark.deploy.fixture.Mounts;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Fills a real Btrfs, on which holes free nothing and the free space is reported late. */
class BtrfsIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final long MIB = 1 << 20;
  private static final long RESERVE_BYTES = 256 * MIB;

  /** Uploads leave the reserve and four containers free, which have 16 MiB on this drive. */
  private static final long KEPT_FREE_BYTES = RESERVE_BYTES + 4 * 16 * MIB;

  private static final long ROOM_BYTES = 160 * MIB;
  private static final String CONFIG =
      """
      garbage-collection: {grace: 3 s}
      snapshots: {interval: 3 s}
      """;

  @TempDir Path folder;

  @Test
  void deleting_every_second_object_of_a_full_store_makes_room_again() throws Exception {
    var tools = "command -v btrfs && [ -w /dev/loop-control ] && grep -q btrfs /proc/filesystems";
    ClientTools.require("btrfs", new ProcessBuilder("sh", "-c", tools).start().waitFor() == 0);
    var drive = Files.createDirectory(folder.resolve("drive"));
    var config = Files.writeString(folder.resolve("ninebark.yaml"), CONFIG);
    var mounts =
        Mounts.running(
            "truncate -s 2g %1$s.img && mkfs.btrfs -q %1$s.img && mount %1$s.img %1$s"
                .formatted(drive));
    var options = StoreProcess.Options.PLAIN.with("--config", config.toString()).within(mounts);
    try (var store = StoreProcess.start(drive.resolve("data"), options);
        var s3 = store.clientWithoutRetries()) {
      var seen = new File("/proc/" + store.pid() + "/root" + drive);
      var sync = "sync -f " + drive;
      s3.createBucket(r -> r.bucket("photos"));
      Mounts.in(store.pid(), sync);
      long foreignBytes = seen.getUsableSpace() - KEPT_FREE_BYTES - ROOM_BYTES;
      Mounts.in(
          store.pid(), "fallocate -l %d %s/foreign && %s".formatted(foreignBytes, drive, sync));

      int count = 0;
      while (put(s3, count)) {
        count++;
      }
      Mounts.in(store.pid(), sync);
      long full = seen.getUsableSpace();
      assertThat(count).isGreaterThan(50);
      assertThat(full).as("the room for compaction").isGreaterThan(RESERVE_BYTES);

      long deletedBytes = 0;
      for (int number = 0; number < count; number += 2) {
        var key = "k" + number;
        s3.deleteObject(r -> r.bucket("photos").key(key));
        deletedBytes += length(number);
      }
      long expected = full + deletedBytes / 2;
      Waiting.awaitAsserted(
          TIMEOUT,
          () ->
              assertThat(seen.getUsableSpace())
                  .as("%s", store.json("/status").path("space"))
                  .isGreaterThan(expected));
      for (int number = 0; number < count * 3 / 4; number += 2) {
        int again = number;
        Waiting.awaitAsserted(
            TIMEOUT,
            () ->
                assertThat(put(s3, again)).as("%s", store.json("/status").path("space")).isTrue());
      }

      assertThat(store.metric("ninebark_disk_compacted_bytes_total")).isPositive();
      assertThat(store.log()).contains("cannot punch holes that free space");
      for (int number = 1; number < count; number += 2) {
        var key = "k" + number;
        assertThat(s3.getObjectAsBytes(r -> r.bucket("photos").key(key)).asByteArray())
            .isEqualTo(Bodies.of(number, length(number)));
      }
    }
  }

  /** Two objects that are written as packs are followed by twenty small ones. */
  private static int length(int number) {
    return number % 22 < 2 ? 6 << 20 : 200_000;
  }

  private static boolean put(S3Client s3, int number) {
    try {
      s3.putObject(
          r -> r.bucket("photos").key("k" + number),
          RequestBody.fromBytes(Bodies.of(number, length(number))));
      return true;
    } catch (S3Exception refused) {
      assertThat(refused.statusCode()).isIn(503, 507);
      return false;
    }
  }
}
