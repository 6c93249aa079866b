package ninebark.deploy.setup.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import ninebark.storagenode.file.Drives.Mount;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DataDriveTest {
  private static final Path DATA = Path.of("/no-such-drive/data");
  private static final Mount SYSTEM = mount("/", "/");

  private static Mount mount(String root, String point) {
    return new Mount("8:1", root, point, "/dev/sda1", "ext4");
  }

  private static DataDrive with(Mount mount) throws IOException {
    return DataDrive.of(DATA, List.of(SYSTEM, mount)).orElseThrow();
  }

  @Test
  void the_folder_below_a_drive_differs_from_a_new_drive() throws IOException {
    var earlier = with(mount("/", "/no-such-drive"));
    assertThat(with(SYSTEM).isBelow(earlier)).isTrue();
    assertThat(with(mount("/", "/no-such-drive")).isBelow(earlier)).isFalse();
    assertThat(earlier.isBelow(with(SYSTEM))).isFalse();
  }

  @Test
  void a_container_sees_that_its_host_has_not_mounted_the_drive() throws IOException {
    var point = DATA.toString();
    assertThat(with(mount("/mnt/ssd", point)).isBelow(with(mount("/", point)))).isTrue();
    assertThat(with(mount("/mnt/ssd/s3", point)).isBelow(with(mount("/s3", point)))).isTrue();
    assertThat(with(mount("/volumes/b", point)).isBelow(with(mount("/volumes/a", point))))
        .isFalse();
  }

  @Test
  void no_store_begins_below_a_mount_point_of_fstab_without_its_drive(@TempDir Path folder)
      throws IOException {
    var fstab =
        Files.writeString(
            folder.resolve("fstab"),
            "# /no-such-drive/data x\nUUID=1 / ext4\n\nLABEL=d1\t/no-such-drive  xfs nofail\n");
    assertThatThrownBy(() -> DataDrive.requireListedMounts(List.of(DATA), fstab, List.of(SYSTEM)))
        .hasMessageContaining("/no-such-drive is in " + fstab + " and is not mounted");
    DataDrive.requireListedMounts(
        List.of(DATA), fstab, List.of(SYSTEM, mount("/", "/no-such-drive")));
    DataDrive.requireListedMounts(List.of(folder), fstab, List.of(SYSTEM));
  }

  @Test
  void a_store_may_begin_where_a_link_leads_from_one_mounted_drive_to_another(@TempDir Path folder)
      throws IOException {
    var home = Files.createDirectory(folder.toRealPath().resolve("home"));
    var large = Files.createDirectory(folder.toRealPath().resolve("large"));
    var data = List.of(Files.createSymbolicLink(home.resolve("link"), large).resolve("data"));
    var fstab = Files.writeString(folder.resolve("fstab"), "a %s\nb %s\n".formatted(home, large));
    var ofHome = mount("/", home.toString());
    DataDrive.requireListedMounts(
        data, fstab, List.of(SYSTEM, ofHome, mount("/", large.toString())));
    assertThatThrownBy(() -> DataDrive.requireListedMounts(data, fstab, List.of(SYSTEM, ofHome)))
        .hasMessageContaining(large + " is in " + fstab);
  }
}
