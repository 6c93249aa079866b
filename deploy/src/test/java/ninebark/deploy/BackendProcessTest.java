package ninebark.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import ninebark.deploy.process.BackendProcess;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.plan.NodeDisksFormat;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.trust.ProcessRole;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A storage node whose configuration lists the folders of its drives. */
@Tag("gate")
class BackendProcessTest {
  @TempDir Path folder;

  @BeforeEach
  void mountDrives() throws IOException {
    for (int drive = 1; drive <= 3; drive++) {
      Files.createDirectory(folder.resolve("d" + drive));
    }
  }

  /** Starts and stops a node with the first drives. Returns its disks. */
  private List<DiskId> run(int drives) throws Exception {
    var disks = new StringBuilder();
    for (int drive = 1; drive <= drives; drive++) {
      disks.append(drive == 1 ? "" : ", ").append(folder.resolve("d" + drive));
    }
    var file = folder.resolve("node.yaml");
    Files.writeString(
        file,
        """
        data: %s
        admin: "127.0.0.1:0"
        metadata-cache-bytes: 16 MiB
        disks: [%s]
        cluster: {id: 6ba7b810-9dad-11d1-80b4-00c04fd430c8, node: node-1, az: az-1, listen: "127.0.0.1:0"}
        """
            .formatted(folder.resolve("data"), disks));
    try (var _ =
        BackendProcess.start(
            ConfigFile.read(file),
            EnumSet.of(ProcessRole.STORAGE),
            Map.of(),
            failure -> {
              throw new IllegalStateException("the node failed", failure);
            })) {
      return NodeDisksFormat.read(folder.resolve("data/node-disks")).stream()
          .map(DiskLocation::disk)
          .toList();
    }
  }

  @Test
  void each_listed_drive_is_one_disk_and_later_ones_join() throws Exception {
    var first = run(2);
    assertThat(first).hasSize(2);
    for (var drive : List.of("d1", "d2")) {
      assertThat(folder.resolve(drive)).isNotEmptyDirectory();
    }
    assertThat(run(3)).hasSize(3).containsAll(first);
  }

  @Test
  void a_node_without_its_data_folder_finds_its_disks_if_none_is_missing() throws Exception {
    var before = run(3);
    Folders.delete(folder.resolve("data"));
    assertThat(run(3)).containsExactlyInAnyOrderElementsOf(before);

    Folders.delete(folder.resolve("data"));
    Folders.delete(folder.resolve("d2"));
    Files.createDirectory(folder.resolve("d2"));
    assertThatThrownBy(() -> run(3))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("the list of disks")
        .hasMessageContaining("is missing");
  }
}
