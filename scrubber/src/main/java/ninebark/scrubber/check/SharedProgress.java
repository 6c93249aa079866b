package ninebark.scrubber.check;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Report;
import ninebark.metadata.Reports;
import ninebark.scrubber.journal.CheckProgress;
import ninebark.scrubber.journal.CheckTally.Count;
import ninebark.scrubber.journal.JournalFormat;
import ninebark.scrubber.journal.JournalRecord;
import ninebark.storagenode.failure.Failures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state of the consistency check that gateways share, as two {@link Report}s in the index: the
 * progress of the running pass, from which the next background leader continues, and the result of
 * the last pass that has changed the number of lost stripes. So a store without losses whose passes
 * end within {@link #INTERVAL} writes nothing.
 *
 * <p>Threads: one.
 */
final class SharedProgress {
  private static final Logger LOG = LoggerFactory.getLogger(SharedProgress.class);
  private static final String NAME = Report.PROGRESS + "consistency-check";

  private static final String RESULT = "consistency-check-result";

  /** Time between two writes; after a change of leader that much is checked again. */
  static final Duration INTERVAL = Duration.ofMinutes(1);

  private final Index index;
  private final InstantSource clock;

  /** The time at which this process has last begun, continued or saved a pass. */
  private Instant known = Instant.EPOCH;

  private boolean isStored;

  SharedProgress(Index index, InstantSource clock) {
    this.index = index;
    this.clock = clock;
  }

  /**
   * Returns the pass that another process has left unfinished, if there is one.
   *
   * @param maxAge an older report is ignored, such as one in an index that was recovered
   */
  Optional<CheckProgress> takeOver(Duration maxAge) throws IOException {
    var reports = index.query(new Query.ListReports(NAME));
    var before = known;
    known = clock.instant();
    isStored = !reports.isEmpty();
    if (isStored) {
      var saved = savedAt(reports.getFirst());
      if (saved.isAfter(before) && saved.isAfter(known.minus(maxAge))) {
        return progressOf(reports.getFirst());
      }
    }
    return Optional.empty();
  }

  private String text(CheckProgress progress) {
    return clock.instant() + " " + JournalFormat.text(new JournalRecord.Checked(progress));
  }

  private static Instant savedAt(Report report) {
    return Instant.parse(report.text().substring(0, report.text().indexOf(' ')));
  }

  private static Optional<CheckProgress> progressOf(Report report) {
    return JournalFormat.ofText(report.text().substring(report.text().indexOf(' ') + 1))
        .map(record -> ((JournalRecord.Checked) record).progress());
  }

  /** Returns the last pass that has changed the number of lost stripes, in whichever process. */
  Optional<CheckProgress> result() throws IOException {
    return index.query(new Query.ListReports(RESULT)).stream()
        .findFirst()
        .flatMap(SharedProgress::progressOf);
  }

  /**
   * Saves a finished pass if it has found another number of lost stripes than the last.
   *
   * @return false if that has failed, which must not stop the next pass
   */
  boolean saveResult(CheckProgress finished) {
    try {
      long before = result().map(last -> last.tally().get(Count.LOST_STRIPES)).orElse(0L);
      if (finished.tally().get(Count.LOST_STRIPES) != before) {
        Reports.save(index, RESULT, text(finished));
      }
      return true;
    } catch (IOException failure) {
      LOG.debug("the result of the consistency check was not saved in the index", failure);
      return false;
    }
  }

  void noteBeginning() {
    known = clock.instant();
  }

  /** Saves a running pass if that is due, and removes a finished pass. */
  void update(CheckProgress progress) {
    var now = clock.instant();
    if (progress.isDone()
        ? !isStored
        : Duration.between(known, now).abs().compareTo(INTERVAL) < 0) {
      return;
    }
    known = now;
    isStored = true;
    try {
      Reports.save(index, NAME, progress.isDone() ? "" : text(progress));
      isStored = !progress.isDone();
    } catch (IOException failure) {
      LOG.warn(
          "the progress of the consistency check was not saved in the index: {}",
          Failures.describe(failure));
    }
  }
}
