package ninebark.metadata.raft.storage;

import com.google.re2j.Pattern;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.rocks.AppliedPosition;
import ninebark.metadata.rocks.RocksRowStore;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.PinnedFolder;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.apache.ratis.statemachine.StateMachineStorage;

/**
 * Checkpoints of the rows, made of hard links, for replicas that need entries which the log no
 * longer has; and the folder that receives such a checkpoint.
 *
 * <pre>
 * checkpoints/TERM-INDEX/     RocksDB's files
 * incoming/                   Ratis receives a checkpoint here, and empties checkpoints/ afterwards
 * </pre>
 *
 * <p>Threads: safe. Invariant: the newest checkpoint is kept, and one that was handed to Ratis is
 * kept for {@link #RETENTION}, because it may still be in transfer.
 */
public final class Checkpoints implements StateMachineStorage {
  private static final Duration RETENTION = Duration.ofMinutes(30);
  private static final Pattern NAME = Pattern.compile("(\\d{1,18})-(\\d{1,18})");

  private final Path folder;
  private final Path incoming;
  private final Map<AppliedPosition, Long> keepUntilNanos = new HashMap<>();

  public Checkpoints(IndexFolder folder) {
    this.folder = folder.checkpoints();
    this.incoming = folder.incoming();
  }

  private Path folderOf(AppliedPosition position) {
    return folder.resolve(nameOf(position));
  }

  private static String nameOf(AppliedPosition position) {
    return position.term() + "-" + position.index();
  }

  /**
   * Creates a checkpoint of the flushed position unless it exists. Threads: the one that writes the
   * rows.
   */
  public synchronized void create(RocksRowStore rows) throws IOException {
    var position = rows.flushed();
    if (position.index() < 0 || Files.exists(folderOf(position))) {
      return;
    }
    PinnedFolder.createDirectories(folder);
    var part = folder.resolve("part");
    Folders.delete(part);
    rows.checkpoint(part);
    Files.move(part, folderOf(position));
    long now = System.nanoTime();
    keepUntilNanos.values().removeIf(until -> until - now < 0);
    for (var old : list()) {
      if (!old.equals(position) && !keepUntilNanos.containsKey(old)) {
        Folders.delete(folderOf(old));
      }
    }
  }

  /**
   * Returns the snapshot at this position. Ratis 3.3.0 lists its files before each chunk that it
   * sends, which renews the retention, so a transfer may take longer than {@link #RETENTION}.
   */
  public SnapshotInfo at(AppliedPosition position) {
    return new CheckpointInfo(position);
  }

  private final class CheckpointInfo implements SnapshotInfo {
    private final AppliedPosition position;

    CheckpointInfo(AppliedPosition position) {
      this.position = position;
    }

    @Override
    public TermIndex getTermIndex() {
      return TermIndex.valueOf(position.term(), position.index());
    }

    @Override
    public List<FileInfo> getFiles() {
      return retainAndList(position);
    }
  }

  private synchronized List<FileInfo> retainAndList(AppliedPosition position) {
    keepUntilNanos.put(position, System.nanoTime() + RETENTION.toNanos());
    var files = new ArrayList<FileInfo>();
    try {
      for (var file : Folders.listOwn(folderOf(position))) {
        files.add(new FileInfo(file.toAbsolutePath(), null));
      }
    } catch (IOException e) {
      throw new UncheckedIOException("no checkpoint of the rows at " + position, e);
    }
    files.sort(Comparator.comparing(file -> file.getPath().toString()));
    return files;
  }

  /** Returns the checkpoint in a received folder, without the digest files that Ratis adds. */
  public static Path in(Path received, AppliedPosition position) throws IOException {
    var checkpoint = received.resolve(nameOf(position));
    for (var digest : Folders.list(checkpoint, "*.md5")) {
      Files.delete(digest);
    }
    return checkpoint;
  }

  private List<AppliedPosition> list() throws IOException {
    var found = new ArrayList<AppliedPosition>();
    if (Files.isDirectory(folder)) {
      for (var checkpoint : Folders.list(folder)) {
        var name = NAME.matcher(checkpoint.getFileName().toString());
        if (name.matches()) {
          found.add(
              new AppliedPosition(Long.parseLong(name.group(1)), Long.parseLong(name.group(2))));
        }
      }
    }
    return found;
  }

  @Override
  public void init(RaftStorage raftStorage) {}

  /** Ratis means "none" by null; it asks the state machine for snapshots, not this class. */
  @Override
  public SnapshotInfo getLatestSnapshot() {
    return null;
  }

  @Override
  public void format() {}

  @Override
  public void cleanupOldSnapshots(SnapshotRetentionPolicy policy) {}

  @Override
  public File getSnapshotDir() {
    return folder.toAbsolutePath().toFile();
  }

  @Override
  public File getTmpDir() {
    return incoming.toAbsolutePath().toFile();
  }
}
