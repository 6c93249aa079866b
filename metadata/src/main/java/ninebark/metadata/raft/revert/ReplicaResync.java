package ninebark.metadata.raft.revert;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import ninebark.metadata.DamagedIndexException;
import ninebark.metadata.folder.ChecksummedText;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.metadata.raft.storage.ReplicaRows;
import ninebark.metadata.ratis.HardState;
import ninebark.storagenode.file.Folders;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * Resyncs a replica with damaged or lost files from the other replicas.
 *
 * <p>The hard state is kept; rows and log are deleted. Until the replica has received all entries
 * again, it lacks entries that it had acknowledged. A leader elected with its vote could then lack
 * acknowledged changes. So it neither votes nor starts elections until it has applied an entry that
 * the group committed after the resync began.
 *
 * <p>A replica without files cannot know whether it had some. So it asks the group before it
 * starts, see {@link #join}. If it is no voter then, it may vote for some candidates before it has
 * caught up, see {@link #isNewcomerTo}.
 *
 * <pre>
 * joined    text: "ninebark-joined 1", "index N", crc32c: the folder was empty at this log index
 * newcomer  text: "ninebark-newcomer 1", "term N", "index N", crc32c: the replica was no voter at
 *           this position, and has lost no entry since. It is optional
 * resync    text: "ninebark-resync 1", crc32c: exists from the decision to resync until the end
 * </pre>
 */
public final class ReplicaResync {
  private static final int VERSION = 1;
  private static final Pattern JOINED = Pattern.compile("ninebark-joined 1\nindex (\\d{1,18})\n");
  private static final Pattern NEWCOMER =
      Pattern.compile("ninebark-newcomer 1\nterm (\\d{1,18})\nindex (\\d{1,18})\n");

  private ReplicaResync() {}

  private static Path newcomer(Path path) {
    return path.resolve("newcomer");
  }

  private static Path joined(Path path) {
    return path.resolve("joined");
  }

  private static Path marker(Path path) {
    return path.resolve("resync");
  }

  /** Returns true if a resync is due or was interrupted. */
  public static boolean isPending(Path path) {
    return Files.exists(marker(path));
  }

  /**
   * Marks the replica's files as damaged; the next start deletes them. The replica then loses its
   * entries, so it no longer counts as a newcomer. That is why an interrupted resync calls this
   * method again, which needs no free space on the drive.
   */
  public static void begin(Path path) throws IOException {
    Files.deleteIfExists(newcomer(path));
    if (isPending(path)) {
      Folders.fsync(path);
    } else {
      ChecksummedText.write(marker(path), "ninebark-resync " + VERSION + "\n");
    }
  }

  /**
   * Prepares the folder of a replica that has no log. It is resynced if it is a voter, because the
   * group may count on what an earlier replica with its id has acknowledged.
   *
   * @param standing read after any earlier replica with this id had ended
   */
  public static void join(IndexFolder folder, IndexVoters.Standing standing) throws IOException {
    if (standing.isVoter() || isPending(folder.path())) {
      begin(folder.path());
      HardState.restoreIfMissing(folder, standing.term());
    }
    ChecksummedText.write(
        joined(folder.path()),
        "ninebark-joined %d\nindex %d\n".formatted(VERSION, standing.logIndex()));
    if (!standing.isVoter()) {
      ChecksummedText.write(
          newcomer(folder.path()),
          "ninebark-newcomer %d\nterm %d\nindex %d\n"
              .formatted(VERSION, standing.term(), standing.logIndex()));
    }
    if (!isPending(folder.path())) {
      HardState.join(folder, standing.term());
    }
  }

  /**
   * Returns true if this replica joined as a new voter, and a candidate's log has all that was
   * committed before. The candidate then lacks nothing that an earlier replica with this id has
   * acknowledged, so it does not matter what that replica knew.
   */
  static boolean isNewcomerTo(IndexFolder folder, TermIndex lastOfCandidate) throws IOException {
    try {
      var lines = ChecksummedText.read(newcomer(folder.path()), VERSION, NEWCOMER);
      var joined =
          TermIndex.valueOf(Long.parseLong(lines.group(1)), Long.parseLong(lines.group(2)));
      return lastOfCandidate.compareTo(joined) >= 0;
    } catch (NoSuchFileException | DamagedIndexException _) {
      // It is always safe to refuse a vote.
      return false;
    }
  }

  /** Returns the index at which this replica joined as a new voter; -1 if it did not. */
  static long joinIndex(IndexFolder folder) throws IOException {
    try {
      return Long.parseLong(
          ChecksummedText.read(newcomer(folder.path()), VERSION, NEWCOMER).group(2));
    } catch (NoSuchFileException _) {
      return -1;
    } catch (DamagedIndexException _) {
      // A group of two could not repair this file, and "joined" has the same index.
      return readJoined(folder.path());
    }
  }

  /** Returns the term in which this replica joined as a new voter; 0 if it did not. */
  public static long joinTerm(IndexFolder folder) throws IOException {
    try {
      return Long.parseLong(
          ChecksummedText.read(newcomer(folder.path()), VERSION, NEWCOMER).group(1));
    } catch (NoSuchFileException _) {
      return 0;
    }
  }

  private static long readJoined(Path folder) throws IOException {
    return Long.parseLong(ChecksummedText.read(joined(folder), VERSION, JOINED).group(1));
  }

  /** Returns true if an earlier replica with this id may have applied this entry. */
  public static boolean precedesJoin(Path folder, long logIndex) throws IOException {

    try {
      return Files.exists(joined(folder)) && logIndex <= readJoined(folder);
    } catch (DamagedIndexException _) {
      // No other replica has this file, and this result is always safe.
      return true;
    }
  }

  /** Ends the resync of a closed replica that has caught up. */
  public static void end(Path path) throws IOException {
    Files.delete(marker(path));
    Folders.fsync(path);
  }

  /** Deletes the damaged files and all that depend on them, unless they must be kept. */
  public static void deleteData(IndexFolder folder, KeptReplicas kept) throws IOException {
    kept.finish(folder);
    for (var part : dataFiles(folder)) {
      Folders.delete(part);
    }
    Folders.delete(folder.checkpoints());
    Folders.delete(folder.incoming());
    if (Files.isDirectory(folder.segments())) {
      Folders.fsync(folder.segments());
    }
  }

  /** Returns the rows, the log and the last commit of a replica. Some of them may not exist. */
  static List<Path> dataFiles(IndexFolder folder) throws IOException {
    var all = new ArrayList<>(ReplicaRows.allPaths(folder));
    if (Files.isDirectory(folder.segments())) {
      all.addAll(Folders.list(folder.segments(), "{log_*,raft-meta.conf}"));
    }
    all.add(CommitFile.path(folder.path()));
    return all;
  }
}
