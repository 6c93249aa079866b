package ninebark.deploy.setup.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.UUID;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.setup.config.ConfigFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server whose configuration lists its disks. */
@Tag("gate")
class DiskFoldersTest {
  @TempDir Path folder;

  @Test
  void root_leaves_no_files_in_the_store_of_another_user() throws Exception {
    assumeTrue(System.getProperty("user.name").equals("root"), "needs root");
    var data = folder.resolve("data");
    DataFolder.open(data).close();
    DataFolder.open(data).close();
    var users = data.getFileSystem().getUserPrincipalLookupService();
    Files.setOwner(data.resolve("FORMAT"), users.lookupPrincipalByName("daemon"));
    assertThatThrownBy(() -> DataFolder.open(data).close())
        .hasMessageContaining("sudo -u daemon ninebark");
  }

  @Test
  void a_data_folder_with_the_older_rows_of_change_feeds_is_refused() throws Exception {
    var text = "ninebark data folder, format 2\ncluster " + UUID.randomUUID() + "\n";
    Files.writeString(folder.resolve("FORMAT"), text);

    assertThatThrownBy(() -> DataFolder.open(folder).close())
        .hasMessageContaining("found 'ninebark data folder, format 2', expected")
        .hasMessageContaining("start the folder with the version of Ninebark that wrote it");
  }

  @Test
  void new_disks_of_another_user_are_named_together() throws Exception {
    assumeTrue(!System.getProperty("user.name").equals("root"), "needs another user than root");
    var disks = new StringBuilder("disks:\n");
    for (int i = 0; i < 4; i++) {
      var disk = Files.createDirectory(folder.resolve("d" + i));
      Files.setPosixFilePermissions(disk, PosixFilePermissions.fromString("r-xr-xr-x"));
      disks.append("  - ").append(disk).append('\n');
    }
    assertThatThrownBy(() -> TestStore.start(folder.resolve("data"), disks.toString()).close())
        .hasStackTraceContaining("disks: " + folder.resolve("d0") + ": the user ")
        .hasStackTraceContaining("disks: " + folder.resolve("d3") + ": the user ");
  }

  @Test
  void drives_that_cannot_provide_the_standard_class_leave_a_store_on_its_folder()
      throws Exception {
    var data = folder.resolve("data");
    var wide = "classes: {STANDARD: {scheme: 'RS(6,2)'}}\n";
    try (var store = TestStore.start(data, wide);
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("tried"));
    }
    var disks = new StringBuilder("disks:\n");
    for (int i = 0; i < 4; i++) {
      disks.append("  - ").append(Files.createDirectory(folder.resolve("d" + i))).append('\n');
    }

    assertThatThrownBy(() -> TestStore.start(data, wide + disks).close())
        .hasStackTraceContaining("expected at least 8 disks, found 4");

    try (var store = TestStore.start(data, wide);
        var s3 = store.client()) {
      assertThat(s3.listBuckets().buckets()).hasSize(1);
    }
    assertThat(folder.resolve("d0")).isEmptyDirectory();
  }

  @Test
  void the_data_folder_moves_to_flash_with_all_its_files() throws Exception {
    var disks = new ArrayList<Path>();
    for (int i = 0; i < 4; i++) {
      disks.add(Files.createDirectory(folder.resolve("d" + i)));
    }
    var data = DiskFolders.dataFolderOn(disks);
    var firstPlace = folder.resolve("data");
    try (var store = TestStore.start(firstPlace, "disks: " + disks + "\n");
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("kept"));
    }
    Files.move(firstPlace, data);
    Files.writeString(data.resolve("unmirrored"), "kept");
    var interrupted = Files.createDirectories(disks.getLast().resolve("server.new/index"));
    var yaml =
        "disks: %s\ndevice-classes: {hdd: %s, flash: [%s]}\n"
            .formatted(disks, disks.subList(0, 3), disks.getLast());
    var config =
        ConfigFile.read(Files.writeString(folder.resolve("moved.yaml"), yaml + "data: " + data));

    DataFolderMove.run(config);
    DataFolderMove.run(config);

    assertThat(data.resolve("index")).as("the original, until a start has succeeded").exists();
    try (var store = TestStore.start(data, yaml);
        var s3 = store.client()) {
      assertThat(s3.listBuckets().buckets()).hasSize(1);
    }
    assertThat(disks.getLast().resolve("server/unmirrored")).hasContent("kept");
    assertThat(data).doesNotExist();
    assertThat(interrupted).doesNotExist();
  }
}
