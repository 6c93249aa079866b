package ninebark.deploy.drives;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.ClientTools;
import ninebark.deploy.fixture.Program;
import ninebark.deploy.fixture.TestStore;
import ninebark.metadata.rocks.AppliedPosition;
import ninebark.metadata.rocks.RocksRowStore;
import ninebark.metadata.rows.Family;
import ninebark.metadata.state.Draft;
import ninebark.storagenode.shard.RocksMemory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.core.sync.RequestBody;

/**
 * File systems that lack a feature: mergerfs refuses direct writes, and exFAT also has no links and
 * no holes.
 */
@Tag("gate")
class FileSystemsTest {
  private static final String TOOLS =
      "which mergerfs mount.exfat-fuse mkfs.exfat && test -w /dev/fuse -a -w /dev/loop-control"
          + " && unshare --mount true";
  private static final String MERGERFS =
      "mkdir branch && mergerfs -o minfreespace=1M $PWD/branch mounted";
  private static final String EXFAT =
      "truncate -s 8G image && mkfs.exfat image && mount -t exfat-fuse -o loop,umask=077 image mounted";
  private static final Logger PROBE_LOG =
      (Logger) LoggerFactory.getLogger("ninebark.deploy.setup.plan.FileSystemProbe");

  @TempDir Path folder;

  private final ListAppender<ILoggingEvent> log = new ListAppender<>();

  @BeforeEach
  void recordLog() {
    log.start();
    PROBE_LOG.setLevel(Level.WARN);
    PROBE_LOG.addAppender(log);
  }

  @AfterEach
  void unmount() throws Exception {
    PROBE_LOG.detachAppender(log);
    if (Files.exists(folder.resolve("mounted"))) {
      Program.run(shell("umount --lazy mounted"), Duration.ofMinutes(3));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {MERGERFS + "| 0", EXFAT + "| 2"})
  void each_start_names_the_missing_features_and_uploads_and_snapshots_work(
      String command, int exfatWarnings) throws Exception {
    var mounted = mount(command);
    takeSnapshot(mounted);
    upload(mounted);
    TestStore.start(mounted.resolve("data"), TestStore.FEW_DISKS).close();
    assertThat(foldersWith("refuses direct writes")).hasSize(2);
    assertThat(foldersWith("has no hard links")).hasSize(exfatWarnings);
    assertThat(foldersWith("cannot punch holes")).hasSize(exfatWarnings);
  }

  @Test
  void drives_without_symbolic_links_need_a_data_folder_elsewhere() throws Exception {
    var mounted = mount(EXFAT);
    var first = Files.createDirectory(mounted.resolve("d1"));
    var second = Files.createDirectory(mounted.resolve("d2"));
    var disks = "disks: [%s, %s]".formatted(first, second);
    assertThatThrownBy(() -> TestStore.start(mounted.resolve("data"), disks).close())
        .hasMessageContaining("on another file system with --data");

    TestStore.start(folder.resolve("data"), disks).close();
    assertThat(foldersWith("has no hard links")).containsExactly(first, second);
  }

  /** A remount makes the kernel forget all unused names, as a shortage of memory does. */
  @Test
  void disks_stay_online_although_the_file_system_gives_unused_files_new_inode_numbers()
      throws Exception {
    var mounted = mount(MERGERFS);
    var unused = Files.createFile(mounted.resolve("unused"));
    try (var store = TestStore.start(mounted.resolve("data"), TestStore.FEW_DISKS)) {
      var watched = new ArrayList<Path>();
      for (var az = 1; az <= 4; az++) {
        var disk = mounted.resolve("data/disks/az-" + az + "/disk-0");
        watched.addAll(List.of(disk.resolve("identity"), disk.resolve("containers")));
      }
      var before = inodes(watched);
      var ofUnused = inodes(List.of(unused));

      Program.run(shell("mount -i -o remount mounted"), Duration.ofMinutes(3));

      assertThat(inodes(List.of(unused))).isNotEqualTo(ofUnused);
      assertThat(inodes(watched)).as("by which a disk is recognized").isEqualTo(before);
      assertThat(store.pages().json("/status").findValuesAsString("outageCount")).containsOnly("0");
    }
  }

  private static List<Object> inodes(List<Path> files) throws IOException {
    var numbers = new ArrayList<>();
    for (var file : files) {
      numbers.add(Files.getAttribute(file, "unix:ino"));
    }
    return numbers;
  }

  private List<Object> foldersWith(String warning) {
    return log.list.stream()
        .filter(line -> line.getMessage().contains(warning))
        .map(line -> line.getArgumentArray()[0])
        .toList();
  }

  private Path mount(String command) throws Exception {
    ClientTools.require("fuse", shell(TOOLS).start().waitFor() == 0);
    var mounted = Files.createDirectory(folder.resolve("mounted"));
    Program.run(shell(command), Duration.ofMinutes(3));
    return mounted;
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
