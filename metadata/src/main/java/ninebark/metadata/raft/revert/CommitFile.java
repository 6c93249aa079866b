package ninebark.metadata.raft.revert;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import ninebark.metadata.raft.storage.LogHistory.Commit;
import ninebark.metadata.rows.DamagedRowException;
import ninebark.metadata.rows.RecordRow;
import ninebark.storagenode.file.BadSectorException;
import ninebark.storagenode.file.BadSectors;
import ninebark.storagenode.record.RecordCodec;

/**
 * Stores what a replica knows to be committed, which Ratis forgets at each start.
 *
 * <p>The file is overwritten in place with each entry, and fsynced later. So it survives the end of
 * the process, and a power failure leaves an older version, which is still true. A damaged block
 * counts as empty for the same reason: knowing less raises no alarm.
 *
 * <pre>
 * committed   two blocks of 4096 bytes, with a {@link Commit} and with {@link Progress}
 * block       length (4), then the record as a {@link RecordRow}, with its version and checksum
 * </pre>
 *
 * <p>Threads: safe. It uses no channel, because an interrupt would close that.
 */
public final class CommitFile implements AutoCloseable {
  private static final int BLOCK_BYTES = 4096;
  private static final byte[] KEY = "ninebark-committed".getBytes(StandardCharsets.US_ASCII);
  private static final RecordRow<Commit> COMMIT =
      new RecordRow<>("commit", 'c', RecordCodec.of(Commit.class));
  private static final RecordRow<Progress> PROGRESS =
      new RecordRow<>("progress", 'p', RecordCodec.of(Progress.class));

  /**
   * @param commitIndexes the highest commit index that each voter has reported, by its id
   * @param isReverted true from the discovery that this replica lost entries until it has caught up
   */
  record Progress(Map<String, Long> commitIndexes, boolean isReverted) {}

  private final RandomAccessFile file;
  private final AtomicBoolean isChanged = new AtomicBoolean();
  private volatile boolean hasFailedFsync;
  private volatile Optional<Commit> commit;
  private volatile Progress progress;

  /** The progress that the file has, which is older after a failed write. */
  private Progress written;

  CommitFile(Path replica) throws IOException {
    commit = read(replica);
    progress = read(replica, 1, PROGRESS).orElse(new Progress(Map.of(), false));
    written = progress;
    file = new RandomAccessFile(path(replica).toFile(), "rw");
  }

  public static Path path(Path replica) {
    return replica.resolve("committed");
  }

  /** Returns the last commit of a replica, which need not run. */
  public static Optional<Commit> read(Path replica) throws IOException {
    return read(replica, 0, COMMIT);
  }

  private static <T> Optional<T> read(Path replica, int block, RecordRow<T> format)
      throws IOException {
    try {
      var bytes = ByteBuffer.wrap(BadSectors.readAllBytes(path(replica)));
      var row = new byte[Math.clamp(bytes.getInt(block * BLOCK_BYTES), 0, BLOCK_BYTES)];
      bytes.get(block * BLOCK_BYTES + Integer.BYTES, row);
      return Optional.of(format.decode(KEY, row));
    } catch (NoSuchFileException
        | BadSectorException
        | IndexOutOfBoundsException
        | DamagedRowException _) {
      return Optional.empty();
    }
  }

  Optional<Commit> commit() {
    return commit;
  }

  Progress progress() {
    return progress;
  }

  /** Saves a commit, unless a start only replays it. */
  synchronized void advance(Commit next) throws IOException {
    if (next.entry().index() > commit.map(last -> last.entry().index()).orElse(-1L)) {
      write(0, COMMIT.encode(KEY, next));
      commit = Optional.of(next);
    }
  }

  /**
   * Changes the progress. It takes effect even if its write fails, because a reverted replica must
   * not vote. The next call then repeats the write.
   */
  synchronized void update(UnaryOperator<Progress> change) throws IOException {
    progress = change.apply(progress);
    if (!progress.equals(written)) {
      write(1, PROGRESS.encode(KEY, progress));
      written = progress;
    }
  }

  private void write(int block, byte[] row) throws IOException {
    file.seek((long) block * BLOCK_BYTES);
    // Linux would have to read the rest of a block, which fails if its sector is bad.
    file.write(
        ByteBuffer.allocate(Math.max(BLOCK_BYTES, Integer.BYTES + row.length))
            .putInt(row.length)
            .put(row)
            .array());
    isChanged.set(true);
  }

  void fsync() throws IOException {
    if (isChanged.getAndSet(false)) {
      try {
        if (hasFailedFsync) {
          rewrite();
        }
        file.getFD().sync();
        hasFailedFsync = false;
      } catch (IOException failure) {
        hasFailedFsync = true;
        isChanged.set(true);
        throw failure;
      }
    }
  }

  /** After a failed fsync, the kernel may count pages as written that the drive lacks. */
  private synchronized void rewrite() throws IOException {
    if (commit.isPresent()) {
      write(0, COMMIT.encode(KEY, commit.get()));
    }
    write(1, PROGRESS.encode(KEY, progress));
  }

  @Override
  public void close() throws IOException {
    try (file) {
      fsync();
    }
  }
}
