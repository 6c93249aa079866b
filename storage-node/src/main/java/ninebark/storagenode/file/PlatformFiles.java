package ninebark.storagenode.file;

import com.google.re2j.Pattern;
import java.nio.file.Path;

/**
 * Recognizes the files and folders that file systems, NAS systems, desktops, Git and Java put into
 * folders by themselves. A folder with nothing else counts as empty. The store never changes them.
 */
public final class PlatformFiles {
  private static final Pattern NAMES =
      Pattern.compile(
          String.join(
              "|",
              // ext4, quotas, ZFS, Btrfs and NetApp, NFS
              "lost\\+found|a?quota\\.(?:user|group)|\\.zfs|\\.snapshots?|\\.nfs[0-9a-f]+",
              // Synology, QNAP, Samba and TrueNAS
              "@eaDir|@tmp|#recycle|#snapshot|@Recycle|@Recently-Snapshot|\\.@__\\w+|\\.streams",
              "\\.recycle|\\.windows",
              // macOS
              "\\.DS_Store|\\._.*|\\.fseventsd|\\.Spotlight-V100|\\.Trashes|\\.TemporaryItems",
              "\\.AppleDouble",
              // Windows and Linux desktops
              "System Volume Information|\\$RECYCLE\\.BIN|Thumbs\\.db|desktop\\.ini|\\.Trash-\\d+",
              // The counters of each running JVM in /tmp, which tests often name as their volume
              "hsperfdata_.+",
              // The link of a process that has crashed
              Pattern.quote(PinnedFolder.PREFIX) + ".*",
              // The owner may describe a drive before the store uses it
              Pattern.quote(Hardware.DECLARATION),
              // Files that keep an empty folder in a repository
              "\\.gitkeep|\\.keep|\\.gitignore|\\.empty|\\.placeholder"));

  private PlatformFiles() {}

  /** Returns true if an entry of a folder has one of these names. */
  public static boolean contains(Path entry) {
    return NAMES.matcher(entry.getFileName().toString()).matches();
  }
}
