package ninebark.metadata.ratis;

import java.io.IOException;
import java.util.function.Consumer;
import ninebark.storagenode.file.Reserve;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.server.storage.RaftStorageMetadataFile;

/**
 * Stops a candidate that cannot store its new term in {@code raft-meta}. Ratis 3.3.0 only logs that
 * failure and ends the thread of the election, so the replica would never stand again. In any other
 * role, the failure reaches the sender of a request, which repeats it.
 */
public record TermStorage(
    RaftServer.Division replica, RaftStorage files, Reserve reserve, Consumer<Throwable> panic)
    implements RaftStorage, RaftStorageMetadataFile {

  /** Opens the replica's log, so it must be the last step of the state machine's initialization. */
  public void install() {
    RatisInternals.setLogStorage(replica, this);
  }

  @Override
  public void persist(RaftStorageMetadata termAndVote) throws IOException {
    try (var _ = reserve.lendIfShort()) {
      files.getMetadataFile().persist(termAndVote);
    } catch (IOException failure) {
      if (replica.getInfo().isCandidate()) {
        panic.accept(new IllegalStateException("cannot store the term of an election", failure));
      }
      throw failure;
    }
  }

  @Override
  public RaftStorageMetadata getMetadata() throws IOException {
    return files.getMetadataFile().getMetadata();
  }

  @Override
  public RaftStorageMetadataFile getMetadataFile() {
    return this;
  }

  @Override
  public void initialize() throws IOException {
    files.initialize();
  }

  @Override
  public RaftStorageDirectory getStorageDir() {
    return files.getStorageDir();
  }

  @Override
  public RaftServerConfigKeys.Log.CorruptionPolicy getLogCorruptionPolicy() {
    return files.getLogCorruptionPolicy();
  }

  @Override
  public void close() throws IOException {
    files.close();
  }
}
