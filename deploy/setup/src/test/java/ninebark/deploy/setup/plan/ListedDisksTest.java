package ninebark.deploy.setup.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.shard.LocalDisks;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which folders become disks while an owner changes the list of seven drives. */
class ListedDisksTest {
  @TempDir Path folder;
  private final List<Path> listed = new ArrayList<>();
  private final List<DiskLocation> known = new ArrayList<>();

  @BeforeEach
  void create() throws Exception {
    folder = folder.toRealPath();
    for (int i = 0; i < 7; i++) {
      add("d" + i);
    }
    assertThat(start()).containsExactlyInAnyOrderElementsOf(listed);
  }

  private Path add(String name) throws IOException {
    listed.add(Files.createDirectories(folder.resolve(name)));
    return listed.getLast();
  }

  /** Returns the folders of the disks that a start creates. */
  private List<Path> start() throws Exception {
    var config = config("data");
    try (var data = DiskFolders.open(config)) {
      var disks = new ListedDisks(data, config, DiskFolders.layout(config));
      var added = known.isEmpty() ? disks.createAll() : disks.createNew(known);
      known.addAll(added);
      var folders = added.stream().map(disk -> Path.of(disk.drive().folder())).toList();
      for (var opened : folders) {
        Files.createDirectory(opened.resolve("index"));
      }
      return folders;
    }
  }

  private NinebarkConfig config(String dataFolder) {
    return NinebarkConfig.DEFAULT.at(
        Optional.of(folder.resolve(dataFolder)),
        listed,
        Optional.empty(),
        Optional.empty(),
        List.of());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_start_keeps_other_starts_from_its_disks_even_before_it_has_opened_them(boolean areEmpty)
      throws Exception {
    if (areEmpty) {
      known.clear();
      Folders.delete(folder.resolve("data"));
      for (var drive : listed) {
        unmount(drive);
      }
    }
    try (var _ = DiskFolders.open(config("data"))) {
      assertThatThrownBy(() -> DiskFolders.open(config("other")))
          .hasMessageContaining("is in use by another Ninebark process");
      assertThat(folder.resolve("other")).doesNotExist();
    }
    assertThat(start()).hasSize(areEmpty ? listed.size() : 0);
  }

  @Test
  void root_leaves_no_files_on_the_disks_of_a_user_whose_data_folder_is_lost() throws Exception {
    assumeThat(System.getProperty("user.name")).isEqualTo("root");
    var users = folder.getFileSystem().getUserPrincipalLookupService();
    Files.setOwner(listed.getFirst().resolve("identity"), users.lookupPrincipalByName("daemon"));

    assertThatThrownBy(() -> DiskFolders.open(config("new")).close())
        .hasMessageContaining("sudo -u daemon ninebark");
    assertThat(folder.resolve("new")).doesNotExist();
  }

  private Path remove(int number) {
    var drive = listed.remove(number);
    assertThat(known.removeIf(disk -> disk.drive().folder().equals(drive.toString()))).isTrue();
    return drive;
  }

  private static void unmount(Path drive) throws IOException {
    Folders.delete(drive);
    Files.createDirectory(drive);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6})
  void a_removed_drive_stays_removed_until_its_folder_is_listed_again(int number) throws Exception {
    var old = remove(number);
    unmount(old);
    assertThat(start()).isEmpty();
    var further = add("further");
    assertThat(start()).containsExactly(further);
    assertThat(old).isEmptyDirectory();
    listed.add(old);
    assertThat(start()).containsExactly(old);
  }

  @Test
  void a_removed_drive_that_is_still_mounted_neither_returns_nor_hides_a_new_drive()
      throws Exception {
    var old = remove(0);
    var further = add("further");
    assertThat(start()).containsExactly(further);
    listed.add(old);
    assertThat(start()).isEmpty();
  }

  @Test
  void a_removed_drive_may_serve_another_store() throws Exception {
    var old = remove(0);
    unmount(old);
    var _ =
        LocalDisks.make(
            old,
            UUID.randomUUID(),
            new LocalDisks.Layout("az-1", "node-1", 1),
            NinebarkConfig.DEFAULT.disk(),
            1,
            UUID::randomUUID);
    assertThat(start()).isEmpty();
  }

  @Test
  void the_mount_point_of_an_offline_disk_stays_empty_even_if_its_folder_is_not_recorded()
      throws Exception {
    unmount(listed.getFirst());
    assertThat(start()).isEmpty();
    known.replaceAll(disk -> disk.withDrive(Drive.UNKNOWN));
    assertThat(start()).isEmpty();
  }

  @Test
  void a_refused_start_does_not_forget_the_folder_of_an_offline_disk() throws Exception {
    var offline = listed.set(0, folder.resolve("misspelled"));
    Folders.delete(offline);
    assertThatThrownBy(this::start).hasMessageContaining("misspelled: found no folder");
    listed.set(0, offline);
    assertThat(start()).isEmpty();
  }

  @Test
  void a_start_without_the_list_creates_no_disks_in_the_data_folder() throws Exception {
    listed.clear();
    assertThat(start()).isEmpty();
  }
}
