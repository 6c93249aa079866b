package ninebark.storagenode.file;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Folders that the store has set aside, because it could not prove that they were its own and
 * superseded. They lie in the data folder or on a disk, and only the owner deletes them.
 */
public final class KeptFolders {
  /** The reason for which a folder is kept, which is the beginning of its name. */
  public enum Kind {
    /** A copy of the index that may have changes which the store lacks. */
    HISTORY("kept-history-"),
    /** A data folder with the files or the root key of another store. */
    OTHER_STORE("kept-other-store-"),
    /** The audit log of a former data folder, or one that cannot be continued. */
    AUDIT_LOG("kept-audit-");

    private final String prefix;

    Kind(String prefix) {
      this.prefix = prefix;
    }

    /** Returns the kind of a kept folder; empty for any other path. */
    public static Optional<Kind> of(Path folder) {
      var name = folder.getFileName().toString();
      return Arrays.stream(values()).filter(kind -> name.startsWith(kind.prefix)).findFirst();
    }
  }

  private KeptFolders() {}

  /** Renames a folder within its parent, and returns the new path. */
  public static Path keep(Path folder, Kind kind) throws IOException {
    return keep(folder, kind, folder.toAbsolutePath().getParent());
  }

  /** Moves a folder into another one of the same file system, and returns the new path. */
  public static Path keep(Path folder, Kind kind, Path parent) throws IOException {
    var kept = parent.resolve(kind.prefix + UUID.randomUUID().toString().substring(0, 8));
    Files.move(
        PinnedFolder.locate(folder), PinnedFolder.locate(kept), StandardCopyOption.ATOMIC_MOVE);
    Folders.fsync(parent);
    return kept;
  }

  /** Returns the kept folders in a data folder or a disk. */
  public static List<Path> in(Path parent) throws IOException {
    return Folders.list(parent).stream()
        .filter(entry -> Kind.of(entry).isPresent())
        .sorted()
        .toList();
  }
}
