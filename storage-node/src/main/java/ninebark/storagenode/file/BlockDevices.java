package ninebark.storagenode.file;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import ninebark.storagenode.file.Hardware.Basis;

/**
 * Follows a mount through the block layers of Linux down to the physical drives. It reads only
 * {@code /sys} and udev's database, so it needs no privileges and wakes no drive.
 *
 * @param system the root of the file system
 * @param ofFile returns the hardware below the backing file of a loop device
 */
record BlockDevices(Path system, Function<Path, Optional<Hardware>> ofFile) {
  private static final Pattern VIRTUAL_MODEL =
      Pattern.compile(
          "(?i)qemu|vmware|vbox|virtual|amazon|google|nvme_card|msft|volume|iscsi|lio-org|raid|perc|lun");

  private static final Pattern PHYSICAL_NAME = Pattern.compile("(sd|hd|nvme|mmcblk).*");

  /** The source of an NFS or SMB mount. */
  private static final Pattern SERVER = Pattern.compile("//([^/]+)/.*|([^/]+):/.*");

  Hardware below(Drives.Mount mount) {
    if (mount.type().equals("zfs")) {
      return below(devicesOf(mount)).orElse(Hardware.of("zfs:" + pool(mount), Basis.ASSUMED));
    }
    var server = SERVER.matcher(mount.device());
    if (server.matches()) {
      return Hardware.of("server:" + server.group(server.group(1) == null ? 2 : 1), Basis.ASSUMED);
    }
    return below(devicesOf(mount))
        .orElse(Hardware.of("filesystem:" + mount.number(), Basis.ASSUMED));
  }

  /** Returns true if the kernel calls any device of a file system a hard disk. */
  boolean rotates(Drives.Mount mount) {
    return devicesOf(mount)
        .flatMap(link -> real(link).stream())
        .flatMap(device -> text(whole(device).resolve("queue/rotational")).stream())
        .anyMatch("1"::equals);
  }

  private Stream<Path> devicesOf(Drives.Mount mount) {
    if (mount.type().equals("zfs")) {
      return membersOfPool(pool(mount));
    }
    var device = byNumber(mount.number()).or(() -> byName(mount.device())).stream();
    return mount.type().equals("btrfs") ? device.flatMap(this::membersOfBtrfs) : device;
  }

  private static String pool(Drives.Mount mount) {
    return mount.device().split("/", 2)[0];
  }

  private static Path whole(Path device) {
    return Files.exists(device.resolve("partition")) ? device.getParent() : device;
  }

  private Optional<Hardware> below(Stream<Path> devices) {
    return devices.flatMap(link -> real(link).stream()).map(this::below).reduce(Hardware::and);
  }

  /** LVM, dm-crypt, multipath, bcache and md all list the devices below them as slaves. */
  private Hardware below(Path device) {
    var whole = whole(device);
    return below(children(whole.resolve("slaves")))
        .or(() -> text(whole.resolve("loop/backing_file")).map(Path::of).flatMap(ofFile))
        .orElseGet(() -> drive(whole));
  }

  private Hardware drive(Path device) {
    var name = device.getFileName().toString();
    boolean isPhysical =
        PHYSICAL_NAME.matcher(name).matches()
            && Stream.of("device/vendor", "device/model")
                .flatMap(file -> text(device.resolve(file)).stream())
                .noneMatch(model -> VIRTUAL_MODEL.matcher(model).find());
    return Hardware.of(
        text(device.resolve("serial"))
            .or(() -> text(device.resolve("device/serial")))
            .or(() -> property(device, "ID_SERIAL_SHORT"))
            .orElse("device:" + name),
        isPhysical ? Basis.DETECTED : Basis.ASSUMED);
  }

  private Optional<Path> byNumber(String number) {
    return real(system.resolve("sys/dev/block").resolve(number));
  }

  /** Btrfs and FUSE have device numbers of their own, so only the source names their device. */
  private Optional<Path> byName(String source) {
    if (!source.startsWith("/dev/")) {
      return Optional.empty();
    }
    var name = real(system.resolve(source.substring(1))).orElse(Path.of(source)).getFileName();
    return all()
        .filter(device ->
            device.endsWith(name)
                || text(device.resolve("dm/name")).equals(Optional.of(name.toString())))
        .findFirst();
  }

  private Stream<Path> membersOfBtrfs(Path device) {
    return children(system.resolve("sys/fs/btrfs"))
        .map(fileSystem -> fileSystem.resolve("devices"))
        .filter(members -> Files.exists(members.resolve(device.getFileName())))
        .findFirst()
        .map(BlockDevices::children)
        .orElseGet(() -> Stream.of(device));
  }

  private Stream<Path> membersOfPool(String pool) {
    return all()
        .filter(device -> property(device, "ID_FS_TYPE").equals(Optional.of("zfs_member")))
        .filter(device -> property(device, "ID_FS_LABEL").equals(Optional.of(pool)));
  }

  private Stream<Path> all() {
    return children(system.resolve("sys/dev/block")).flatMap(link -> real(link).stream());
  }

  private Optional<String> property(Path device, String key) {
    var prefix = "E:" + key + "=";
    return text(device.resolve("dev"))
        .flatMap(number -> text(system.resolve("run/udev/data/b" + number)))
        .flatMap(all -> all.lines().filter(line -> line.startsWith(prefix)).findFirst())
        .map(line -> line.substring(prefix.length()))
        .filter(value -> !value.isEmpty());
  }

  private static Optional<String> text(Path file) {
    try {
      return Optional.of(new String(Files.readAllBytes(file), StandardCharsets.UTF_8).strip())
          .filter(text -> !text.isEmpty());
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  private static Optional<Path> real(Path link) {
    try {
      return Optional.of(link.toRealPath());
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  private static Stream<Path> children(Path folder) {
    try {
      return Folders.list(folder).stream();
    } catch (IOException _) {
      return Stream.empty();
    }
  }
}
