package ninebark.deploy.drives;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.Mounts;
import ninebark.deploy.fixture.Owner;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.storagenode.fixture.Pace;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * A server that begins with four drives and gets more, each of which fails once under load. Each
 * drive has a file system of its own.
 */
@Tag("soak")
class GrowingServerIT {
  private static final String BUCKET = "kept";
  private static final int[] SIZES = {1 << 10, 50 << 10, 1 << 20};
  private static final Duration PACE = Duration.ofMillis(100);
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  @TempDir Path folder;

  /** The number of each acknowledged object, by key. */
  private final Map<String, Integer> objects = new ConcurrentHashMap<>();

  private StoreProcess start(List<Path> drives) throws IOException {
    var config = folder.resolve("ninebark.yaml");
    Files.writeString(config, "disks: " + drives + "\nlifecycle: {day-length: 5 s}\n");
    var mounts = drives.stream().map(GrowingServerIT::mount).collect(Collectors.joining(" && "));
    return StoreProcess.start(
        folder.resolve("data"),
        StoreProcess.Options.PLAIN
            .with("--config", config.toString())
            .within(Mounts.running(mounts)));
  }

  /** Returns a command that mounts a drive, with a new file system if it has none. */
  private static String mount(Path drive) {
    return "{ [ -e %1$s.img ] || { truncate -s 2G %1$s.img && mkfs.ext4 -q %1$s.img; }; } && mount -o loop %1$s.img %1$s"
        .formatted(drive);
  }

  /** Takes a drive away while it is in use, and puts a new one in its place. */
  private static void exchange(StoreProcess store, Path drive) throws Exception {
    Mounts.in(store.pid(), "umount --lazy %1$s && rm %1$s.img && ".formatted(drive) + mount(drive));
  }

  private static byte[] body(int number) {
    return Bodies.of(number, SIZES[number % SIZES.length] + number);
  }

  private void put(S3Client s3) {
    int number = objects.size();
    var key = "object-" + number;
    s3.putObject(r -> r.bucket(BUCKET).key(key), RequestBody.fromBytes(body(number)));
    objects.put(key, number);
  }

  @Test
  void each_of_4_and_8_and_16_drives_may_fail_and_older_data_gets_the_better_code()
      throws Exception {
    var drives = new ArrayList<Path>();
    for (int count : List.of(4, 8, 16)) {
      int first = drives.size();
      while (drives.size() < count) {
        drives.add(Files.createDirectory(folder.resolve("drive-" + drives.size())));
      }
      try (var store = start(drives);
          var s3 = store.client()) {
        if (first == 0) {
          s3.createBucket(r -> r.bucket(BUCKET));
          put(s3);
        } else {
          new Owner(store.pages())
              .admin()
              .command("/codes/change", Map.of("accept-less-protection", "yes"));
        }
        var before = s3.headObject(r -> r.bucket(BUCKET).key("object-0"));
        var stop = new AtomicBoolean();
        var load =
            Thread.ofPlatform()
                .start(() -> {
                  while (!stop.get()) {
                    put(s3);
                    Pace.pause(PACE);
                  }
                });
        for (var drive : drives.subList(first, count)) {
          exchange(store, drive);
          assertThat(ReplaceDiskIT.replace(store.pages(), drive))
              .last()
              .isEqualTo("You may replace the next one.");
        }
        assertThat(load.isAlive()).as("no upload has failed").isTrue();
        stop.set(true);
        load.join();
        if (count > 4) {
          Await.await(TIMEOUT, () -> store.metric("ninebark_reencoding_bytes_total") > 0);
        }
        objects.forEach((key, number) ->
            assertThat(s3.getObjectAsBytes(r -> r.bucket(BUCKET).key(key)).asByteArray())
                .describedAs(key)
                .isEqualTo(body(number)));
        var after = s3.headObject(r -> r.bucket(BUCKET).key("object-0"));
        assertThat(after.eTag()).isEqualTo(before.eTag());
        assertThat(after.lastModified()).isEqualTo(before.lastModified());
        assertThat(after.storageClass()).isEqualTo(before.storageClass());
        assertThat(store.stop()).isZero();
      }
    }
  }
}
