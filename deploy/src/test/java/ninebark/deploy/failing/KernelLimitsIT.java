package ninebark.deploy.failing;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import ninebark.deploy.admin.cluster.FreePorts;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.ClientTools;
import ninebark.deploy.fixture.Mounts;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.storagenode.file.Shortage;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Lets the kernel itself refuse descriptors and quota to the packaged server. Unlike the sweep,
 * that also hits sockets and the JVM's own files. The quota needs root and the tools of Btrfs.
 */
@Tag("soak")
class KernelLimitsIT {
  /** Long enough for several attempts to start again. */
  private static final Duration SHORTAGE_TIME = Duration.ofSeconds(15);

  @TempDir Path folder;

  private final Map<Integer, Integer> sizes = new HashMap<>();
  private int uploadCount;

  @Test
  void a_server_outlasts_its_limit_of_descriptors() throws Exception {
    outlast(Shortage.DESCRIPTORS, "true", "prlimit -p $server -n20:", "prlimit -p $server -n4096:");
  }

  @Test
  void a_server_outlasts_its_quota() throws Exception {
    var tools = "command -v btrfs && [ -w /dev/loop-control ] && grep -q btrfs /proc/filesystems";
    ClientTools.require("btrfs", new ProcessBuilder("sh", "-c", tools).start().waitFor() == 0);
    outlast(
        Shortage.QUOTA,
        "truncate -s 6g $drive.img && mkfs.btrfs -q -R quota $drive.img && mount $drive.img $drive",
        "btrfs qgroup limit 1m $drive",
        "btrfs quota disable $drive");
  }

  private void outlast(Shortage shortage, String mount, String begin, String end) throws Exception {
    var drive = Files.createDirectory(folder.resolve("drive"));
    var mounts = Mounts.running("drive=%s; %s".formatted(drive, mount));
    // A new start inside the process must listen at the same ports.
    var ports = FreePorts.find(2).stream().map(port -> "127.0.0.1:" + port).toList();
    var options =
        StoreProcess.Options.PLAIN.with("--listen", ports.get(0), "--admin", ports.get(1));
    try (var store = StoreProcess.start(drive.resolve("data"), options.within(mounts));
        var s3 = StoreProcess.clientWithoutRetries(store.endpoint(), SHORTAGE_TIME)) {
      var variables = "drive=%s; server=%d; ".formatted(drive, store.pid());
      s3.createBucket(r -> r.bucket("site"));
      assertThat(put(s3, Site.MEDIUM)).isTrue();
      try {
        Mounts.in(store.pid(), variables + begin);
        var _ = put(s3, Site.LARGE);
        // At the latest, the next file of the Raft log cannot be created.
        Waiting.await(Site.TIMEOUT, () -> !put(s3, Site.SMALL));
        Pace.pause(SHORTAGE_TIME);
        assertThat(store.isAlive()).isTrue();
        if (shortage == Shortage.QUOTA) {
          checkObjects(s3);
          assertThat(store.page("/status").body())
              .contains(shortage.description())
              .doesNotContain("disk replace");
        }

        Mounts.in(store.pid(), variables + end);
        Waiting.await(Site.TIMEOUT, () -> put(s3, Site.SMALL) && put(s3, Site.LARGE));
        checkObjects(s3);
        assertThat(store.log()).doesNotContain("restoring it from the mirror", "is rebuilt");
        assertThat(store.stop()).isZero();
      } finally {
        System.out.println(store.log());
      }
    }
  }

  private boolean put(S3Client s3, int size) {
    int number = uploadCount++;
    try {
      s3.putObject(
          r -> r.bucket("site").key("k" + number), RequestBody.fromBytes(Bodies.of(number, size)));
      sizes.put(number, size);
      return true;
    } catch (S3Exception refused) {
      assertThat(refused.statusCode()).isIn(503, 507);
      return false;
    } catch (SdkClientException unreachable) {
      return false;
    }
  }

  private void checkObjects(S3Client s3) {
    sizes.forEach((number, size) ->
        assertThat(s3.getObjectAsBytes(r -> r.bucket("site").key("k" + number)).asByteArray())
            .isEqualTo(Bodies.of(number, size)));
  }
}
