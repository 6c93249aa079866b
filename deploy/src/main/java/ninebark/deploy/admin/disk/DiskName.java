package ninebark.deploy.admin.disk;

import ninebark.storagenode.file.Drive;
import ninebark.storagenode.text.Texts;

/**
 * The names by which operators select a disk: its folder, MACHINE:FOLDER, or the beginning of its
 * id.
 */
final class DiskName {
  private DiskName() {}

  /** Returns true if the name selects this disk. A name may select several. */
  static boolean isOf(String name, String id, String node, Drive drive) {
    if (name.startsWith(node + ":/")) {
      return isOf(name.substring(node.length() + 1), id, node, drive);
    }
    if (!name.startsWith("/")) {
      return !name.isEmpty() && id.startsWith(name);
    }
    // Shells complete the name of a folder with a slash.
    return ("/" + Texts.withoutTrailing('/', name.substring(1))).equals(drive.folder());
  }
}
