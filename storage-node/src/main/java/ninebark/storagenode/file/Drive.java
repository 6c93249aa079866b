package ninebark.storagenode.file;

import java.util.stream.Stream;

/**
 * The device of a disk: where an operator finds it, its kind and its size.
 *
 * @param folder the disk's folder as seen by the process that serves it; empty if unknown
 * @param mountPoint the mount point of the folder's file system
 * @param device the file system's device, such as {@code /dev/sdb1}
 * @param serial the physical drives below the device, as the text of {@link Hardware}. That is
 *     usually one serial number
 * @param capacityBytes the size of the file system, to two digits; 0 if unknown
 */
public record Drive(
    String folder,
    String mountPoint,
    String device,
    String serial,
    DeviceClass deviceClass,
    long capacityBytes) {
  public static final Drive UNKNOWN = new Drive("", "", "", "");

  /** Creates a drive of unknown kind and size. */
  public Drive(String folder, String mountPoint, String device, String serial) {
    this(folder, mountPoint, device, serial, DeviceClass.FLASH, 0);
  }

  /** Returns true if the disk has its own file system, mounted at its folder. */
  public boolean isMounted() {
    return !folder.isEmpty() && folder.equals(mountPoint);
  }

  public Drive withoutDevice() {
    return new Drive(folder, mountPoint, "", serial, deviceClass, capacityBytes);
  }

  /** Returns text such as {@code /mnt/d2 (/dev/sdb1, serial WD-123)}. */
  @Override
  public String toString() {
    return folder.isEmpty() ? "an unknown folder" : after(folder);
  }

  /** Returns the name of a disk, followed by the device and the serial number if they are known. */
  public String after(String name) {
    var numbers = String.join(" + ", Hardware.of(this).serialNumbers());
    var details =
        Stream.of(device, numbers.isEmpty() ? "" : "serial " + numbers)
            .filter(detail -> !detail.isEmpty())
            .toList();
    return details.isEmpty() ? name : name + " (" + String.join(", ", details) + ")";
  }
}
