package ninebark.storagenode.file;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DrivesTest {
  @TempDir Path system;

  @BeforeEach
  void a_machine_with_two_drives() throws IOException {
    write(
        "proc/self/mountinfo",
        """
        28 1 254:0 / / rw,relatime - ext4 /dev/vda rw
        46 28 8:17 / /mnt/my\\040disk rw,relatime shared:1 - xfs /dev/sdb1 rw
        """);
    write("sys/devices/sdb/dev", "8:16\n");
    write("sys/devices/sdb/sdb1/partition", "1\n");
    write("sys/devices/vda/dev", "254:0\n");
    write("sys/devices/vda/serial", "ROOT-1\n");
    Files.createDirectories(system.resolve("sys/dev/block"));
    Files.createSymbolicLink(
        system.resolve("sys/dev/block/8:17"), system.resolve("sys/devices/sdb/sdb1"));
    Files.createSymbolicLink(
        system.resolve("sys/dev/block/254:0"), system.resolve("sys/devices/vda"));
    write("run/udev/data/b8:16", "S:disk/by-id/x\nE:ID_SERIAL_SHORT=WD-WX11\n");
  }

  private void write(String name, String text) throws IOException {
    var file = system.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
  }

  private void link(String name, String device) throws IOException {
    Files.createDirectories(system.resolve(name).getParent());
    Files.createSymbolicLink(system.resolve(name), system.resolve("sys/devices/" + device));
  }

  private void device(String name, String number, String... slaves) throws IOException {
    write("sys/devices/" + name + "/dev", number);
    link("sys/dev/block/" + number, name);
    for (var slave : slaves) {
      link("sys/devices/" + name + "/slaves/" + Path.of(slave).getFileName(), slave);
    }
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      textBlock =
          """
          bind mount,      8:17 /sub, xfs /dev/sdb1,           WD-WX11
          no serial,       8:32 /,    xfs /dev/sdc,            device:sdc
          dm-crypt,        253:0 /,   xfs /dev/mapper/crypt,   WD-WX11
          LVM on dm-crypt, 253:1 /,   xfs /dev/mapper/lv,      WD-WX11
          md,              9:0 /,     xfs /dev/md0,            WD-WX11 + device:sdc
          Btrfs,           0:40 /sub, btrfs /dev/mapper/crypt, WD-WX11 + device:sdc
          ZFS,             0:41 /,    zfs tank/data,           device:sdc
          hidden pool,     0:42 /,    zfs other/data,          zfs:other; assumed
          loop,            7:0 /,     ext4 /dev/loop0,         ROOT-1; assumed
          virtual,         8:48 /,    ext4 /dev/sdd,           device:sdd; assumed
          NFS,             0:43 /,    nfs4 nas:/one,           server:nas; assumed
          SMB,             0:44 /,    cifs //nas/two,          server:nas; assumed
          tmpfs,           0:45 /,    tmpfs tmpfs,             filesystem:0:45; assumed
          """)
  void the_drives_below_each_layer_are_found(
      String layer, String root, String source, String expected) throws IOException {
    device("sdc", "8:32");
    device("sdd", "8:48");
    device("dm-0", "253:0", "sdb/sdb1");
    device("dm-1", "253:1", "dm-0");
    device("md0", "9:0", "sdb/sdb1", "sdc");
    device("loop0", "7:0");
    write("sys/devices/sdd/device/vendor", "QEMU");
    write("sys/devices/dm-0/dm/name", "crypt");
    write("sys/devices/loop0/loop/backing_file", "/mnt/x/image");
    write("run/udev/data/b8:32", "E:ID_FS_TYPE=zfs_member\nE:ID_FS_LABEL=tank\n");
    link("sys/fs/btrfs/id/devices/dm-0", "dm-0");
    link("sys/fs/btrfs/id/devices/sdc", "sdc");
    write(
        "proc/self/mountinfo",
        "1 0 254:0 / / rw - ext4 /dev/vda rw\n2 1 " + root + " /mnt/x rw - " + source + " rw");
    assertThat(Hardware.of(new Drives(system).find(Path.of("/mnt/x/disk"))).format())
        .as(layer)
        .isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "btrfs /dev/sdb1, true",
    "fuseblk /dev/sdb1, true",
    "zfs tank/data, true",
    "btrfs /dev/vda, false",
    "tmpfs tmpfs, false"
  })
  void a_hard_disk_is_found_below_a_file_system_with_a_device_number_of_its_own(
      String source, boolean rotates) throws IOException {
    device("sdc", "8:32");
    write("run/udev/data/b8:32", "E:ID_FS_TYPE=zfs_member\nE:ID_FS_LABEL=tank\n");
    write("sys/devices/sdb/queue/rotational", "1\n");
    write("sys/devices/sdc/queue/rotational", "1\n");
    write("sys/devices/vda/queue/rotational", "0\n");
    write("proc/self/mountinfo", "1 0 0:40 / / rw - " + source + " rw");

    assertThat(new Drives(system).rotates(system)).isEqualTo(rotates);
  }

  @ParameterizedTest
  @CsvSource({
    "name left, name:left; declared",
    "mirror|# RAID 1, ROOT-1; assumed; mirror",
    "name a|name b|mirror, name:a + name:b; declared; mirror",
    "name a|miror, ROOT-1; misdeclared"
  })
  void a_declaration_holds_for_the_folders_below_it(String lines, String expected)
      throws IOException {
    write("pool/" + Hardware.DECLARATION, lines.replace('|', '\n'));
    assertThat(Hardware.of(new Drives(system).find(system.resolve("pool/disk"))).format())
        .isEqualTo(expected);
  }

  @Test
  void a_declaration_that_cannot_be_read_is_reported_instead_of_ignored() throws IOException {
    Files.createDirectories(system.resolve("pool/" + Hardware.DECLARATION));

    assertThat(Hardware.of(new Drives(system).find(system.resolve("pool/disk"))).basis())
        .isEqualTo(Hardware.Basis.MISDECLARED);
  }

  @Test
  void a_mount_point_has_its_own_drive() {
    var drive = new Drives(system).find(Path.of("/mnt/my disk"));
    assertThat(drive).isEqualTo(new Drive("/mnt/my disk", "/mnt/my disk", "/dev/sdb1", "WD-WX11"));
    assertThat(drive.isMounted()).isTrue();
    assertThat(drive).hasToString("/mnt/my disk (/dev/sdb1, serial WD-WX11)");
  }

  @Test
  void a_folder_inside_a_file_system_has_the_drive_of_that_file_system() {
    var drive = new Drives(system).find(Path.of("/mnt/my disks/a"));
    assertThat(drive).isEqualTo(new Drive("/mnt/my disks/a", "/", "/dev/vda", "ROOT-1; assumed"));
    assertThat(drive.isMounted()).isFalse();
  }

  @Test
  void without_mount_information_only_the_folder_is_known() throws IOException {
    Files.delete(system.resolve("proc/self/mountinfo"));
    assertThat(new Drives(system).find(Path.of("/mnt/a")))
        .isEqualTo(new Drive("/mnt/a", "", "", ""));
  }

  @Test
  void a_declaration_makes_no_mirror_of_one_real_drive_and_hides_no_drive_of_a_volume() {
    var one = Hardware.of("A", Hardware.Basis.DETECTED);
    assertThat(one.declared(List.of("mirror")).format()).isEqualTo("A; misdeclared");
    assertThat(
            one.and(Hardware.of("B", Hardware.Basis.DETECTED)).declared(List.of("name lv")).names())
        .hasSize(2);
  }
}
