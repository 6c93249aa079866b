package ninebark.lifecycle.backup;

import java.util.ArrayList;
import java.util.List;
import ninebark.lifecycle.archive.AmbiguousRestorePointException.Candidate;
import ninebark.lifecycle.archive.RestorePointId;
import ninebark.storagenode.text.Texts;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The notes and problems of a restore or a check, for the operator. Threads: safe. */
public final class Transcript {
  private static final Logger LOG = LoggerFactory.getLogger(Transcript.class);

  /** Further problems are only counted and logged. */
  private static final int MAX_PROBLEMS = 1_000;

  private final List<String> lines = new ArrayList<>();
  private long problemCount;
  private String progress = "";
  private boolean isFinished;
  private List<RestorePointId> choices = List.of();

  /**
   * The state of the work, with some of its lines.
   *
   * @param choices the restore points between which the operator must choose before a restore
   */
  public record Page(
      List<String> lines,
      long problemCount,
      String progress,
      boolean isFinished,
      List<RestorePointId> choices) {}

  /** Adds a line. Names are from clients, and must not control the terminal. */
  public synchronized void note(String line) {
    lines.add(Texts.withoutControls(line));
  }

  public synchronized void problem(String line) {
    if (++problemCount <= MAX_PROBLEMS) {
      note("problem: " + line);
      return;
    }
    if (problemCount == MAX_PROBLEMS + 1) {
      note("Further problems are in the log.");
    }
    LOG.warn("backup: {}", line);
  }

  synchronized long problemCount() {
    return problemCount;
  }

  synchronized void offer(List<Candidate> candidates) {
    candidates.forEach(candidate -> note(candidate.line()));
    choices = candidates.stream().map(Candidate::id).toList();
  }

  synchronized void setProgress(String text) {
    progress = text;
  }

  synchronized void finish() {
    isFinished = true;
  }

  public synchronized Page page(int firstLine) {
    return new Page(
        lines.stream().skip(firstLine).toList(), problemCount, progress, isFinished, choices);
  }
}
