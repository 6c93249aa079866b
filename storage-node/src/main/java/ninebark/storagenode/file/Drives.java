package ninebark.storagenode.file;

import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Finds the drive of a folder from {@code /proc}, {@code /sys} and udev's database (proc(5),
 * section mountinfo). On other systems than Linux only the folder is known.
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

  /**
   * Returns a name that is equal for folders which fail together: the drive's serial number, or the
   * number of the file system if it has none.
   */
  public static String physicalName(Drive drive) throws IOException {
    return drive.serial().isEmpty()
        ? "file system " + Files.getAttribute(Path.of(drive.folder()), "unix:dev")
        : drive.serial();
  }

  /** Returns the mounts of this process, later ones last; none on other systems than Linux. */
  public static List<Mount> mounts() throws IOException {
    var table = Path.of("/proc/self/mountinfo");
    return Files.exists(table)
        ? Files.readAllLines(table).stream().flatMap(line -> Mount.parse(line).stream()).toList()
        : List.of();
  }

  /**
   * One line of {@code mountinfo}.
   *
   * @param root the folder of the device that is mounted
   */
  public record Mount(String number, String root, String mountPoint, String device) {
    static Optional<Mount> parse(String line) {
      var fields = line.split(" ");
      int separator = List.of(fields).indexOf("-");
      return separator < 5 || fields.length < separator + 3
          ? Optional.empty()
          : Optional.of(
              new Mount(fields[2], text(fields[3]), text(fields[4]), text(fields[separator + 2])));
    }

    private static String text(String escaped) {
      return ESCAPED
          .matcher(escaped)
          .replaceAll(
              match -> {
                char character = (char) Integer.parseInt(match.group(1), 8);
                return character == '\\' ? "\\\\" : String.valueOf(character);
              });
    }
  }

  Drive find(Path folder) {
    var name = folder.toAbsolutePath().normalize().toString();
    try {
      // The data folder may contain a symbolic link to the disk's folder.
      var real = Files.exists(folder) ? folder.toRealPath() : Path.of(name);
      name = real.toString();
      Optional<Mount> found = Optional.empty();
      for (var line : Files.readAllLines(system.resolve("proc/self/mountinfo"))) {
        var mount = Mount.parse(line);
        // If two file systems are mounted at the same place, the later one hides the earlier.
        if (mount.isPresent()
            && real.startsWith(mount.get().mountPoint)
            && (found.isEmpty()
                || mount.get().mountPoint.length() >= found.get().mountPoint.length())) {
          found = mount;
        }
      }
      return found.isPresent()
          ? new Drive(name, found.get().mountPoint, found.get().device, serial(found.get().number))
          : new Drive(name, "", "", "");
    } catch (IOException | RuntimeException _) {
      return new Drive(name, "", "", "");
    }
  }

  private String serial(String number) {
    try {
      var block = system.resolve("sys/dev/block").resolve(number);
      if (!Files.exists(block)) {
        return "";
      }
      var device = block.toRealPath();
      if (Files.exists(device.resolve("partition"))) {
        device = device.getParent();
      }
      for (var file : List.of("serial", "device/serial")) {
        if (Files.isReadable(device.resolve(file))) {
          return Files.readString(device.resolve(file)).strip();
        }
      }
      var whole = Files.readString(device.resolve("dev")).strip();
      var udev = system.resolve("run/udev/data").resolve("b" + whole);
      return Files.isReadable(udev)
          ? Files.readAllLines(udev, StandardCharsets.ISO_8859_1).stream()
              .filter(line -> line.startsWith("E:ID_SERIAL_SHORT="))
              .map(line -> line.substring(line.indexOf('=') + 1))
              .findFirst()
              .orElse("")
          : "";
    } catch (IOException _) {
      return "";
    }
  }
}
