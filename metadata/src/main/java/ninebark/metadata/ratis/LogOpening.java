package ninebark.metadata.ratis;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.concurrent.CompletionException;
import ninebark.metadata.folder.IndexFolder;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;

/**
 * Keeps Ratis from erasing a log that it fails to find.
 *
 * <p>Ratis 3.3.0 takes a storage folder that it cannot list for an empty one. It then formats the
 * replica, which deletes its entries, its term and its vote. It never does that if it has several
 * storage folders, so an existing replica gets a second one, which does not exist.
 */
public final class LogOpening {
  /** A call in which Ratis opens the log of one replica. */
  public interface Start {
    void run() throws IOException;
  }

  private LogOpening() {}

  /** Starts a replica with the log of this folder. A server must start one replica at a time. */
  public static void run(RaftServer server, IndexFolder folder, Start start) throws IOException {
    var log = folder.log().toFile();
    boolean isNew = Files.notExists(folder.segments());
    RaftServerConfigKeys.setStorageDir(
        server.getProperties(), isNew ? List.of(log) : List.of(log, new File(log, "unused")));
    try {
      start.run();
    } catch (IOException | CompletionException failure) {
      // Ratis hides why a listing has failed, but the process must recognize a shortage.
      try (var _ = Files.newDirectoryStream(folder.log())) {
        throw failure;
      }
    }
  }
}
