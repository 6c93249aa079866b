package ninebark.storagenode.file;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import ninebark.storagenode.text.Texts;

/**
 * Finds the drive of a folder from {@code /proc}, {@code /sys} and udev's database (proc(5),
 * section mountinfo). On other systems than Linux only the folder and the number of its file system
 * are known.
 */
public final class Drives {
  private static final Pattern ESCAPED = Pattern.compile("\\\\([0-7]{3})");

  private final Path system;

  /**
   * @param system the root of the file system; tests use another folder
   */
  Drives(Path system) {
    this.system = system;
  }

  public static Drive of(Path folder) {
    var found = new Drives(Path.of("/")).find(folder);
    // Rounded, because the size of some file systems varies, and each change makes a new cluster
    // map.
    long capacityBytes =
        new BigDecimal(folder.toFile().getTotalSpace(), new MathContext(2)).longValue();
    return new Drive(
        found.folder(),
        found.mountPoint(),
        found.device(),
        found.serial(),
        DeviceClass.of(folder),
        capacityBytes);
  }

  /** Returns the mounts of this process, later ones last; none on other systems than Linux. */
  public static List<Mount> mounts() throws IOException {
    return new Drives(Path.of("/")).readMounts();
  }

  private List<Mount> readMounts() throws IOException {
    var table = system.resolve("proc/self/mountinfo");
    // The name of any mount point of the host may be invalid in UTF-8.
    return Files.exists(table)
        ? new String(Files.readAllBytes(table), StandardCharsets.UTF_8)
            .lines()
            .flatMap(line -> Mount.parse(line).stream())
            .toList()
        : List.of();
  }

  /** Returns the folder of a file system that is mounted here; empty unless it is a mount point. */
  public static Optional<String> mountedRoot(Path folder) throws IOException {
    var real = folder.toRealPath();
    return mountOf(real, mounts())
        .filter(mount -> mount.mountPoint.equals(real.toString()))
        .map(Mount::root);
  }

  /**
   * Returns true if a path in a file system is an earlier one with further folders before it. That
   * is how a container sees the mount point of a drive that its host has not mounted.
   */
  public static boolean isDeeper(String path, String earlier) {
    return !path.equals(earlier) && (earlier.equals("/") || path.endsWith(earlier));
  }

  /** Compares texts, because the host's character set may be unable to make a path of the outer. */
  public static boolean isWithin(Path file, String outer) {
    return (file + "/").startsWith(outer.endsWith("/") ? outer : outer + "/");
  }

  /**
   * One line of {@code mountinfo}.
   *
   * @param root the folder of the device that is mounted
   */
  public record Mount(String number, String root, String mountPoint, String device, String type) {
    static Optional<Mount> parse(String line) {
      var fields = line.split(" ");
      int separator = List.of(fields).indexOf("-");
      return separator < 5 || fields.length < separator + 3
          ? Optional.empty()
          : Optional.of(
              new Mount(
                  fields[2],
                  text(fields[3]),
                  text(fields[4]),
                  text(fields[separator + 2]),
                  fields[separator + 1]));
    }

    private static String text(String escaped) {
      return Texts.replace(
          escaped, ESCAPED, octal -> Character.toString(Integer.parseInt(octal.substring(1), 8)));
    }
  }

  Drive find(Path folder) {
    var name = folder.toAbsolutePath().normalize().toString();
    try {
      // The data folder may contain a symbolic link to the disk's folder.
      var real = Files.exists(folder) ? folder.toRealPath() : Path.of(name);
      name = real.toString();
      var mounts = readMounts();
      var mount = mountOf(real, mounts);
      var hardware =
          mount.isPresent()
              ? below(mount.get(), mounts)
              : Hardware.of(
                  "filesystem:" + Files.getAttribute(real, "unix:dev"), Hardware.Basis.ASSUMED);
      var top = mount.map(found -> Path.of(found.mountPoint)).orElse(real);
      return new Drive(
          name,
          mount.map(Mount::mountPoint).orElse(""),
          mount.map(Mount::device).orElse(""),
          declared(hardware, real, top).format());
    } catch (IOException | RuntimeException _) {
      return new Drive(name, "", "", "");
    }
  }

  /** Returns true if the file system of a folder has a hard disk among its devices. */
  boolean rotates(Path folder) throws IOException {
    return mountOf(folder.toRealPath(), readMounts())
        .filter(new BlockDevices(system, _ -> Optional.empty())::rotates)
        .isPresent();
  }

  /** If two file systems are mounted at the same place, the later one hides the earlier. */
  public static Optional<Mount> mountOf(Path file, List<Mount> mounts) {
    return mounts.stream()
        .filter(mount -> isWithin(file, mount.mountPoint))
        .reduce((one, later) -> later.mountPoint.length() >= one.mountPoint.length() ? later : one);
  }

  private Hardware below(Mount mount, List<Mount> mounts) {
    // A loop device may be mounted over the folder of its own backing file.
    var others = mounts.stream().filter(other -> !other.number.equals(mount.number)).toList();
    return new BlockDevices(
            system, file -> mountOf(file, others).map(outer -> below(outer, others)))
        .below(mount);
  }

  /** Applies the nearest declaration between a folder and its mount point. */
  private static Hardware declared(Hardware found, Path folder, Path mountPoint) {
    var file = folder.resolve(Hardware.DECLARATION);
    if (!Files.exists(file)) {
      return folder.equals(mountPoint) ? found : declared(found, folder.getParent(), mountPoint);
    }
    try {
      return found.declared(Files.readAllLines(file));
    } catch (IOException _) {
      return found.misdeclared();
    }
  }
}
