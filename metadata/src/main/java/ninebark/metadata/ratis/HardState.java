package ninebark.metadata.ratis;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Properties;
import ninebark.metadata.DamagedIndexException;
import ninebark.metadata.folder.ChecksummedText;
import ninebark.metadata.folder.IndexFolder;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.PinnedFolder;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raft's hard state (term and vote), stored so that it survives a power failure, and its loss is
 * detected.
 *
 * <p>Ratis renames its {@code raft-meta} into place without fsyncing the folder. After a power
 * failure the previous file can be back: the replica could then vote twice in one term, and two
 * leaders could acknowledge conflicting changes. Therefore a copy with a checksum is fsynced before
 * any message that depends on a term or vote leaves the process. That copy has the last word on
 * each vote, and a damaged or outdated {@code raft-meta} is restored from it at the start.
 *
 * <pre>
 * hard-state    text: "ninebark-hard-state 1", "term N", "vote ID" ("vote " for none), crc32c
 * </pre>
 *
 * <p>Threads: safe.
 */
public final class HardState {
  private static final Logger LOG = LoggerFactory.getLogger(HardState.class);
  private static final int VERSION = 1;
  private static final Pattern LINES =
      Pattern.compile("ninebark-hard-state 1\nterm (\\d{1,18})\nvote (\\S*)\n");

  private final Path ratisFile;
  private final Path copy;
  private final boolean mayVote;
  private volatile long savedTerm = -1;

  /** The candidate of the saved term; empty for none. */
  private String savedVote = "";

  /**
   * @param mayVote false for a replica that is being resynced: it lacks entries that it had
   *     acknowledged, so it must not vote
   */
  public HardState(IndexFolder folder, boolean mayVote) {
    this.mayVote = mayVote;
    this.ratisFile = folder.segments().resolve("raft-meta");
    this.copy = folder.hardState();
  }

  /** Lets the log of a new group, whose rows exist already, continue from this term. */
  public static void begin(IndexFolder folder, long term) throws IOException {
    var state = new HardState(folder, true);
    state.write(new Saved(term, ""));
    state.saveTerm(term);
  }

  /** Lets a new voter without files obey no leader of an earlier term. */
  public static void join(IndexFolder folder, long term) throws IOException {
    new HardState(folder, true).write(new Saved(term, ""));
  }

  /** Replaces a lost hard state, so that the replica obeys no leader of an earlier term. */
  public static void restoreIfMissing(IndexFolder folder, long term) throws IOException {
    if (Files.notExists(folder.hardState()) || IndexFolder.hasLostVote(folder.path())) {
      write(folder.hardState(), new Saved(term, ""));
    }
  }

  private static void write(Path copy, Saved saved) throws IOException {
    ChecksummedText.write(copy, lines(saved));
  }

  private static String lines(Saved saved) {
    return "ninebark-hard-state "
        + VERSION
        + "\nterm "
        + saved.term
        + "\nvote "
        + saved.vote
        + "\n";
  }

  /** Repairs the copy, without which the replica could not start again. */
  public synchronized void scrub() throws IOException {
    if (exists()) {
      ChecksummedText.scrub(copy, VERSION, LINES, lines(new Saved(savedTerm, savedVote)));
    }
  }

  private record Saved(long term, String vote) {}

  public boolean mayVote() {
    return mayVote;
  }

  /** Returns true if this replica has ever responded to another replica, or led. */
  public boolean exists() {
    return savedTerm >= 0;
  }

  /** Returns true if this replica has ever taken part in an election, or has known a leader. */
  boolean knowsTerm() {
    return savedTerm > 0;
  }

  /**
   * Requires the log of a replica that has a hard state. The rows alone may look complete, because
   * they lack the newest entries anyway.
   */
  public void requireLog() throws DamagedIndexException {
    if (Files.exists(copy) && Files.notExists(ratisFile.getParent())) {
      throw new DamagedIndexException(
          "index log %s: missing, but this replica had one".formatted(ratisFile.getParent()));
    }
  }

  /**
   * Returns true if Ratis has emptied its file before this replica had a copy or any entry. Ratis
   * renames the file into place even if writing it has failed. Such a replica has promised nothing
   * yet, so it may {@link #join} again.
   */
  public boolean wasLostUnused() throws IOException {
    if (!Files.notExists(copy) || !Files.exists(ratisFile) || Files.size(ratisFile) > 0) {
      return false;
    }
    return Folders.list(ratisFile.getParent(), "log_*").isEmpty();
  }

  /**
   * Compares Ratis' file with the saved copy, and restores the file if it is missing, damaged or
   * older. A newer file is valid: everything sent to others since the copy was saved is in both.
   *
   * @throws IOException if the copy is damaged, because this replica could vote twice
   */
  public void check() throws IOException {
    if (Files.notExists(copy)) {
      return;
    }
    var saved = readCopy();
    if (!isCurrent(ratisFile, saved)) {
      // A replica that lost its log has only the copy.
      if (Files.exists(ratisFile.getParent())) {
        LOG.warn("{} is missing, damaged or outdated: restored to {}", ratisFile, saved);
      }
      write(saved);
    }
    savedTerm = saved.term;
    savedVote = saved.vote;
  }

  private Saved readCopy() throws IOException {
    try {
      var lines = ChecksummedText.read(copy, VERSION, LINES);
      return new Saved(Long.parseLong(lines.group(1)), lines.group(2));
    } catch (IOException damaged) {
      throw new IOException(
          Failures.describe(damaged)
              + ". Without this file the replica could vote twice: restore the file, or remove the"
              + " replica and add it again with an empty folder and another id",
          damaged);
    }
  }

  private boolean isCurrent(Path file, Saved saved) {
    try {
      var found = Files.exists(file) ? ratisFile() : new Saved(-1, "");
      boolean voted = found.term == saved.term && saved.vote.isEmpty();
      return found.term > saved.term || voted || found.equals(saved);
    } catch (IOException unreadable) {
      return false;
    }
  }

  /** Writes the file as Ratis does, but fsyncs it and its folder. */
  private void write(Saved saved) throws IOException {
    PinnedFolder.createDirectories(ratisFile.getParent());
    var temporary = ratisFile.resolveSibling("raft-meta.new");
    Files.writeString(temporary, "term=" + saved.term + "\nvotedFor=" + saved.vote + "\n");
    Folders.fsync(temporary);
    Files.move(temporary, ratisFile, StandardCopyOption.ATOMIC_MOVE);
    Folders.fsync(ratisFile.getParent());
  }

  private Saved ratisFile() throws IOException {
    var properties = new Properties();
    try (var in = Files.newInputStream(ratisFile)) {
      properties.load(in);
      var vote = properties.getProperty("votedFor", "");
      return new Saved(Long.parseLong(properties.getProperty("term", "")), vote);
    } catch (IllegalArgumentException cause) {
      throw new IOException(ratisFile + ": found no valid term, the file is damaged", cause);
    }
  }

  /**
   * Saves the hard state if the term is new. Must be called before a response with this term is
   * sent.
   */
  void saveTerm(long term) throws IOException {
    if (term > savedTerm) {
      raiseTerm(term);
    }
  }

  private synchronized void raiseTerm(long term) throws IOException {
    if (term > savedTerm) {
      save(new Saved(term, ""));
    }
  }

  /**
   * Saves a vote. Must be called before it is sent or takes effect.
   *
   * @return false if this replica has voted for another candidate, or knows a later term
   */
  public synchronized boolean saveVote(long term, String candidate) throws IOException {
    if (term > savedTerm || (term == savedTerm && savedVote.isEmpty())) {
      save(new Saved(term, candidate));
    }
    return term == savedTerm && savedVote.equals(candidate);
  }

  /** Makes a replica give no further vote up to this term, not even to itself. */
  public void abstain(RaftServer.Division replica, long term) throws IOException {
    var _ = saveVote(term, replica.getId().toString());
    synchronized (replica) {
      if (replica.getInfo().getCurrentTerm() < term) {
        RatisInternals.follow(replica, term);
      }
    }
  }

  private void save(Saved next) throws IOException {
    write(copy, next);
    savedVote = next.vote;
    savedTerm = next.term;
    LOG.debug("saved term {} and vote '{}'", next.term, next.vote);
  }
}
