package ninebark.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import ninebark.metadata.rocks.AppliedPosition;
import ninebark.metadata.rocks.RocksRowStore;
import ninebark.metadata.rows.Family;
import ninebark.metadata.state.Draft;
import ninebark.storagenode.shard.RocksMemory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.sync.RequestBody;

/**
 * File systems that lack a feature: mergerfs refuses direct writes, and exFAT has no hard links.
 */
@Tag("gate")
class FileSystemsTest {
  private static final String TOOLS =
      "which mergerfs mount.exfat-fuse mkfs.exfat && test -w /dev/fuse -a -w /dev/loop-control"
          + " && unshare --mount true";

  @TempDir Path folder;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "mkdir branch && mergerfs -o minfreespace=1M $PWD/branch mounted",
        "truncate -s 8G image && mkfs.exfat image && mount -t exfat-fuse -o loop,umask=077 image mounted"
      })
  void large_uploads_and_snapshots_of_the_index_work(String mount) throws Exception {
    ClientTools.require("fuse", shell(TOOLS).start().waitFor() == 0);
    var mounted = Files.createDirectory(folder.resolve("mounted"));
    Program.run(shell(mount), Duration.ofMinutes(3));
    try {
      takeSnapshot(mounted);
      upload(mounted);
    } finally {
      Program.run(shell("umount --lazy mounted"), Duration.ofMinutes(3));
    }
  }

  private ProcessBuilder shell(String command) {
    return new ProcessBuilder("sh", "-c", command).directory(folder.toFile());
  }

  private static void upload(Path mounted) throws Exception {
    var body = Bodies.of(1, 17_000_000);
    try (var store = TestStore.start(mounted.resolve("data"), TestStore.FEW_DISKS);
        var s3 = store.clientWithoutRetries()) {
      s3.createBucket(r -> r.bucket("large"));
      s3.putObject(r -> r.bucket("large").key("k"), RequestBody.fromBytes(body));
      var read = s3.getObjectAsBytes(r -> r.bucket("large").key("k")).asByteArray();
      assertThat(Arrays.mismatch(read, body)).isEqualTo(-1);
    }
  }

  private static void takeSnapshot(Path mounted) throws Exception {
    byte[] key = {'k'};
    var value = Bodies.of(2, 16_000);
    var position = new AppliedPosition(1, 7);
    try (var memory = new RocksMemory(8 << 20, 8 << 20);
        var rows = RocksRowStore.open(mounted.resolve("rows"), memory)) {
      var changes = new Draft(rows.live());
      changes.put(Family.CONTENTS, key, value);
      rows.write(changes, position);
      rows.checkpoint(mounted.resolve("snapshot"));
      try (var snapshot = RocksRowStore.open(mounted.resolve("snapshot"), memory)) {
        assertThat(snapshot.applied()).isEqualTo(position);
        assertThat(snapshot.live().get(Family.CONTENTS, key).orElseThrow()).isEqualTo(value);
      }
    }
  }
}
