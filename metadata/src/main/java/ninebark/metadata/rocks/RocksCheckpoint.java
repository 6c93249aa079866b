package ninebark.metadata.rocks;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import ninebark.metadata.DamagedIndexException;
import ninebark.storagenode.file.Folders;
import org.rocksdb.Checkpoint;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Writes consistent copies of a database that has no write-ahead log. RocksDB makes them of hard
 * links. On a file system without them, such as exFAT, the files are copied. Threads: safe.
 */
final class RocksCheckpoint {

  /** The file that names the manifest. */
  private static final String CURRENT = "CURRENT";

  private final RocksDB db;

  RocksCheckpoint(RocksDB db) {
    this.db = db;
  }

  /** Writes a copy into a new folder, which appears only when it is complete. */
  void write(Path folder) throws IOException, RocksDBException {
    try (var checkpoint = Checkpoint.create(db)) {
      checkpoint.createCheckpoint(folder.toString());
    } catch (RocksDBException failed) {
      var draft = folder.resolveSibling(folder.getFileName() + ".tmp");
      try {
        if (!lacksHardLinks(draft)) {
          throw failed;
        }

        copyFiles(draft);
        Files.move(draft, folder, StandardCopyOption.ATOMIC_MOVE);
        Folders.fsync(folder.toAbsolutePath().getParent());
      } finally {
        Folders.delete(draft);
      }
    }
  }

  /** Creates a folder, and returns true if a file can be written there, but not linked. */
  private static boolean lacksHardLinks(Path draft) {
    var file = draft.resolve(CURRENT);
    try {
      // RocksDB leaves its own draft behind.
      Folders.delete(draft);
      Files.createDirectory(draft);
      Files.writeString(file, "\n");
    } catch (IOException otherFault) {
      return false;
    }
    try {
      Files.createLink(draft.resolve("link"), file);
      return false;
    } catch (IOException refused) {
      return true;
    }
  }

  private void copyFiles(Path into) throws IOException, RocksDBException {
    db.disableFileDeletions();
    try {
      var live = db.getLiveFiles(/* flushMemtable= */ true);
      for (var file : live.files) {
        var name = Path.of(file).getFileName().toString();
        if (name.startsWith("MANIFEST")) {
          // The manifest may have grown since, or have been replaced.
          copyFile(name, into, live.manifestFileSize);
          Folders.write(into.resolve(CURRENT), name + "\n");
        } else if (!name.equals(CURRENT)) {
          copyFile(name, into, Long.MAX_VALUE);
        }
      }
      Folders.fsync(into);
    } finally {
      db.enableFileDeletions();
    }
  }

  private void copyFile(String name, Path into, long maxBytes) throws IOException {
    var source = Path.of(db.getName(), name);
    if (Files.notExists(source)) {
      throw new DamagedIndexException(
          source + ": this file of the index is missing", new NoSuchFileException(name));
    }
    var target = Files.copy(source, into.resolve(name));
    try (var copy = FileChannel.open(target, StandardOpenOption.WRITE)) {
      copy.truncate(maxBytes).force(true);
    }
    // Mirrors recognize an unchanged table by its time.
    Files.setLastModifiedTime(target, Files.getLastModifiedTime(source));
  }
}
