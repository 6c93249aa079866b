package ninebark.bench.drives;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import ninebark.bench.client.Endpoint;
import ninebark.bench.client.RequestSigner;

/** A running server, and the operator's commands that the measurements need. */
public interface DriveServer {
  /** Starts a server of one build. */
  interface Starter {
    /**
     * @param folder holds the data folder, which a later start uses again
     * @param settings lines of the configuration
     */
    DriveServer start(Path folder, String settings) throws IOException, InterruptedException;
  }

  Endpoint endpoint();

  RequestSigner signer();

  /** Returns the bytes of live shards, by the folder of their disk. */
  Map<Path, Long> heldBytes() throws IOException, InterruptedException;

  /** Returns the size of the containers of all disks, with the deleted data in them. */
  long usedBytes() throws IOException, InterruptedException;

  /** Starts to re-encode the class STANDARD. */
  void startReencoding() throws IOException, InterruptedException;

  boolean isReencoding() throws IOException, InterruptedException;

  /** Asks the server to release a disk for replacement. Returns true once its files are closed. */
  boolean release(Path disk) throws IOException, InterruptedException;

  /** Gives a disk up, so that the other disks take over its shards. */
  void fail(Path disk) throws IOException, InterruptedException;

  void stop() throws IOException, InterruptedException;
}
