package ninebark.deploy.status;

import ninebark.storagenode.DiskLocation;

/**
 * The names of a disk in a finding.
 *
 * @param text what an operator needs to find the disk
 * @param key the same without the device, which can change with a reboot
 */
public record DiskSubject(String text, String key, String inCommands) {
  /**
   * @param isLocal true if all disks are in one server, whose nodes and AZs are only names
   */
  public static DiskSubject of(DiskLocation place, boolean isLocal) {
    return new DiskSubject(
        Findings.name(place, isLocal),
        Findings.name(place.withDrive(place.drive().withoutDevice()), isLocal),
        place.name(isLocal));
  }

  @Override
  public String toString() {
    return text;
  }
}
