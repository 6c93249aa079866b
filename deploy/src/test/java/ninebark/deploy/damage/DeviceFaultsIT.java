package ninebark.deploy.damage;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.Mounts;
import ninebark.deploy.fixture.StoreProcess;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * Makes a device fail in several ways. The status must name it within seconds, and its disk must
 * get no more writes.
 */
class DeviceFaultsIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir Path folder;

  @Test
  void a_disk_is_offline_without_its_mount_and_suspect_when_it_is_read_only() throws Exception {
    var data = folder.resolve("data");
    StoreProcess.start(data, StoreProcess.Options.PLAIN).stop();
    var disk = data.resolve("disks/az-1/disk-1");
    var content = folder.resolve("content");
    Files.move(disk, content);
    Files.createDirectory(disk);
    var mounts =
        Mounts.running(
            "mount -t tmpfs -o size=1g disk %1$s && cp -a %2$s/. %1$s/".formatted(disk, content));
    try (var store = StoreProcess.start(data, StoreProcess.Options.PLAIN.within(mounts));
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("devices"));
      put(s3, 0);
      // The new device gets a mirror of the index, for which a slow start does not wait.
      awaitHeadline(store, "OK: everything works");

      // A second mount over the first, which cannot become read-only while files are open for
      // writing.
      Mounts.in(
          store.pid(), "mount --bind %1$s %1$s && mount -o remount,bind,ro %1$s".formatted(disk));
      awaitHeadline(store, "takes no writes: its file system is read-only");
      put(s3, 1);
      Mounts.in(store.pid(), "umount " + disk);
      awaitHeadline(store, "OK: everything works");

      // Mounted at a second path as well, so that the disk can return with its data.
      var aside = Files.createDirectory(folder.resolve("aside"));
      Mounts.in(store.pid(), "mount --bind %s %s && umount -l %1$s".formatted(disk, aside));
      awaitHeadline(store, "is offline: its folder is gone or no longer mounted");
      put(s3, 2);
      Mounts.in(store.pid(), "mount --bind %s %s".formatted(aside, disk));
      awaitHeadline(store, "OK: everything works");
      for (int i = 0; i < 3; i++) {
        var key = "k" + i;
        assertThat(s3.getObjectAsBytes(r -> r.bucket("devices").key(key)).asByteArray())
            .isEqualTo(Bodies.of(i, 3 << 20));
      }
      assertThat(store.stop()).isZero();
    }
  }

  private static void put(S3Client s3, int number) {
    s3.putObject(
        r -> r.bucket("devices").key("k" + number),
        RequestBody.fromBytes(Bodies.of(number, 3 << 20)));
  }

  private static String headline(StoreProcess store) {
    return store.json("/status").path("headline").asString();
  }

  private static void awaitHeadline(StoreProcess store, String text) throws Exception {
    Await.await(TIMEOUT, () -> headline(store).contains(text));
  }
}
