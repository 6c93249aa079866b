package ninebark.metadata.folder;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import ninebark.metadata.rocks.AppliedPosition;
import ninebark.metadata.rocks.RocksRowStore;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.shard.RocksMemory;

/**
 * Creates a replica's folder from a copy of the rows. Its log is empty and continues from them. A
 * replica that joins later therefore receives a snapshot of the rows and not only the log.
 */
public final class RestoredIndex {
  private RestoredIndex() {}

  /**
   * @param replica id of the replica: {@link IndexFolder#STANDALONE_ID}, or that of the only
   *     initial voter of a group
   * @param path the new folder; it must not contain an index
   * @param rows a folder with RocksDB's files on the same file system, which is moved away
   * @throws IOException if the rows cannot be opened, or the folder contains an index
   */
  public static void create(Path path, String replica, UUID group, Path rows, RocksMemory memory)
      throws IOException {
    try (var folder = IndexFolder.open(path, replica, group)) {
      if (Files.exists(folder.rows()) || Files.exists(folder.log())) {
        throw new IOException(path + ": already contains an index");
      }
      Files.move(rows, folder.rows());
      for (var file : Folders.list(folder.rows())) {
        Folders.fsync(file);
      }
      Folders.fsync(folder.rows());
      try (var store = RocksRowStore.open(folder.rows(), memory)) {
        // The new log begins where the old one ended. Its terms begin at zero.
        var position = new AppliedPosition(0, Math.max(0, store.applied().index()));
        store.resetPosition(position);
        folder.installedPosition(position);
      }
      Folders.fsync(path);
    }
  }
}
