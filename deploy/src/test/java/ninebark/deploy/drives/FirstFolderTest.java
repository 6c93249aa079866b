package ninebark.deploy.drives;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.SampleContents;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.process.Store;
import ninebark.deploy.releases.ReleaseSample;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.deploy.setup.plan.FirstFolder;
import ninebark.storagenode.file.Folders;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;

/** A server that began on one folder gets drives. */
@Tag("gate")
class FirstFolderTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final String NO_GRACE = "garbage-collection: {grace: 0 s}\n";

  @TempDir Path folder;

  private List<Path> drives(int count) throws Exception {
    var drives = new ArrayList<Path>();
    for (int i = 1; i <= count; i++) {
      drives.add(Files.createDirectories(folder.resolve("d" + i)));
    }
    return drives;
  }

  private static int diskCount(Path data) {
    var list = CommandOutput.printed(0, "disk", "list", "--json", "--data=" + data);
    // Lines of the log may surround the document.
    return (int) Pattern.compile("\"heldBytes\"").matcher(list).results().count();
  }

  private static void awaitDiskCount(Path data, int count) throws Exception {
    Await.await(TIMEOUT, () -> diskCount(data) == count);
  }

  /** The sample has copies, an open upload, a tier, packs and all kinds of versions. */
  @Test
  void a_folder_of_release_0_3_0_moves_onto_four_drives_across_a_restart() throws Exception {
    try (var sample = new ReleaseSample(folder)) {
      sample.unpack(ReleaseSample.archiveOf("0.3.0"));
      var contents = SampleContents.read(sample.file("server.json"));
      var data = sample.file("server");
      var drives = drives(4);
      var settings = sample.settings() + "\ndisks: " + drives + "\n";

      assertThat(data.resolve("scrubber/journal")).exists();
      // With the usual grace time, the folder cannot be empty before this server stops.
      try (var _ = TestStore.start(data, settings)) {
        assertThat(data.resolve("scrubber")).doesNotExist();
        assertThat(CommandOutput.printed(0, "durability", "--live", "--json", "--data=" + data))
            .as("the statistics from the journal of that release")
            .containsPattern("\"diskMillis\" ?: ?[1-9]");
        assertThat(CommandOutput.printed(3, "status", "--data=" + data))
            .contains("data folder still holds");
        assertThat(CommandOutput.printed(0, "disk", "list", "--data=" + data))
            .contains("Data is moving from the data folder to the drives");
      }
      try (var _ = TestStore.start(data, settings + NO_GRACE)) {
        awaitDiskCount(data, 4);
      }

      // A further drive joins as usual, although some folders of the old disks still exist.
      Folders.delete(data.resolve("disks/az-1/disk-0"));
      try (var store = TestStore.start(data, settings.replace(drives + "", drives(5) + ""))) {
        assertThat(diskCount(data)).isEqualTo(5);
        contents.assertAt(store.endpoint());
        contents.assertWritableAt(store.endpoint());
      }

      var empty = List.of(Files.createDirectory(folder.resolve("empty")));
      assertThatThrownBy(() -> FirstFolder.refuseSecondStore(data, empty))
          .hasMessageContaining("add '--data " + data + "'")
          .hasMessageContaining("add '--data " + DiskFolders.dataFolderOn(empty) + "'");
    }
  }

  /** Fourteen drives get the codes that the folder had, so only the place of the data changes. */
  @Test
  @Tag("soak")
  void objects_move_although_their_codes_stay_the_same() throws Exception {
    var data = folder.resolve("data");
    var body = new byte[5 << 20];
    new Random(1).nextBytes(body);
    try (var store = TestStore.start(data, "");
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("kept"));
      s3.putObject(r -> r.bucket("kept").key("large"), RequestBody.fromBytes(body));
    }
    var settings = NO_GRACE + "disks: " + drives(14) + "\n";
    try (var _ = TestStore.start(data, settings)) {
      awaitDiskCount(data, 14);
    }

    try (var inside = Files.find(data.resolve("disks"), 2, (path, _) -> isOwnDisk(path))) {
      for (var disk : inside.toList()) {
        Folders.delete(disk);
      }
    }
    try (var store = TestStore.start(data, settings);
        var s3 = store.client()) {
      assertThat(s3.getObjectAsBytes(r -> r.bucket("kept").key("large")).asByteArray())
          .isEqualTo(body);
      assertThat(diskCount(data)).isEqualTo(14);
    }
  }

  @Test
  @Tag("soak")
  void a_start_without_the_first_folder_is_refused_while_it_has_objects() throws Exception {
    var data = folder.resolve("data");
    var body = new byte[100_000];
    new Random(1).nextBytes(body);
    try (var store = TestStore.start(data, TestStore.FEW_DISKS);
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("kept"));
      s3.putObject(r -> r.bucket("kept").key("old"), RequestBody.fromBytes(body));
    }
    var drives = drives(3);
    var settings = "disks: " + drives + "\n";
    // With the usual grace time, the folder cannot be empty before this server stops.
    try (var store = TestStore.start(data, settings);
        var s3 = store.client()) {
      s3.putObject(r -> r.bucket("kept").key("new"), RequestBody.fromBytes(body));
    }

    var file =
        Files.writeString(
            folder.resolve("alone.yaml"),
            "data: \"%s\"\nlisten: 127.0.0.1:0\nadmin: 127.0.0.1:0\n%s"
                .formatted(DiskFolders.dataFolderOn(drives), settings));
    assertThatThrownBy(
            () -> Store.start(ConfigFile.read(file), TestStore.KEYS, TestStore::fail).close())
        .as("the reason depends on whether the drives can restore the index")
        .hasMessageFindingMatch("Start with '--data|the index in .* cannot be used");

    try (var store = TestStore.start(data, settings);
        var s3 = store.client()) {
      for (var key : List.of("old", "new")) {
        assertThat(s3.getObjectAsBytes(r -> r.bucket("kept").key(key)).asByteArray())
            .isEqualTo(body);
      }
    }
  }

  @Test
  @Tag("soak")
  void drives_that_are_too_small_are_refused_before_anything_changes() throws Exception {
    var data = folder.resolve("data");
    TestStore.start(data, TestStore.FEW_DISKS).close();
    var large = Files.createDirectories(data.resolve("disks/az-1/disk-0/containers")).resolve("x");
    // The file is sparse, so it takes no space.
    try (var file = new RandomAccessFile(large.toFile(), "rw")) {
      file.setLength(Files.getFileStore(folder).getTotalSpace());
    }
    var drives = drives(2);

    assertThatThrownBy(() -> TestStore.start(data, "disks: " + drives + "\n").close())
        .hasMessageContaining("name more or larger drives");

    assertThat(drives).allSatisfy(drive -> assertThat(drive).isEmptyDirectory());
    Files.delete(large);
    TestStore.start(data, TestStore.FEW_DISKS).close();
  }

  private static boolean isOwnDisk(Path path) {
    return !Files.isSymbolicLink(path) && Files.exists(path.resolve("identity"));
  }
}
