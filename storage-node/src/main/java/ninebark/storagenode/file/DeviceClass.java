package ninebark.storagenode.file;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import ninebark.storagenode.text.Texts;

/** The kind of device that a folder is on. */
public enum DeviceClass {
  FLASH,
  HDD;

  /**
   * Returns the kind that the kernel reports. Where it reports none, as in containers and on
   * network file systems, returns flash. At worst the device is then scrubbed more often than
   * necessary.
   */
  public static DeviceClass of(Path folder) {
    try {
      long device = ((Number) Files.getAttribute(folder, "unix:dev")).longValue();
      long major = (device >>> 8 & 0xfff) | (device >>> 32 & ~0xfffL);
      long minor = (device & 0xff) | (device >>> 12 & ~0xffL);
      var block = Path.of("/sys/dev/block", major + ":" + minor);
      // A partition has no queue of its own; its disk has.
      for (var queue : new String[] {"queue", "../queue"}) {
        var rotational = block.resolve(queue).resolve("rotational");
        if (Files.isReadable(rotational)) {
          return Files.readString(rotational).strip().equals("1") ? HDD : FLASH;
        }
      }
      // Btrfs, ZFS and FUSE have device numbers that belong to no drive.
      return new Drives(Path.of("/")).rotates(folder) ? HDD : FLASH;
    } catch (IOException | UnsupportedOperationException | IllegalArgumentException _) {
      return FLASH;
    }
  }

  /** Returns the name in the configuration and in the cluster map. */
  public String label() {
    return Texts.lowerCase(name());
  }

  /** Returns true if a label is one that disks get without configuration. */
  public static boolean isLabel(String label) {
    return Arrays.stream(values()).anyMatch(kind -> kind.label().equals(label));
  }
}
