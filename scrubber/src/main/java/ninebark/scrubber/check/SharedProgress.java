package ninebark.scrubber.check;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import ninebark.metadata.Index;
import ninebark.metadata.Report;
import ninebark.metadata.Reports;
import ninebark.scrubber.state.CheckProgress;
import ninebark.scrubber.state.CheckProgressFormat;
import ninebark.storagenode.failure.Failures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state of the consistency check, as two {@link Report}s in the index: the progress of the
 * running pass, from which the next background leader continues, and the last finished pass, which
 * every gateway reports. Each has the time at which it was saved, a space, and the {@link
 * CheckProgressFormat}.
 *
 * <p>Threads: one.
 */
final class SharedProgress {
  private static final Logger LOG = LoggerFactory.getLogger(SharedProgress.class);
  private static final String RUNNING = Report.PROGRESS + "consistency-check";

  /** Time between two writes; after a crash or a change of leader that much is checked again. */
  static final Duration INTERVAL = Duration.ofMinutes(1);

  private final Index index;
  private final InstantSource clock;

  /** The time at which this process has last begun, continued or saved a pass. */
  private Instant known = Instant.EPOCH;

  /** The result as this process has last read or written it. */
  private String knownResult = "";

  private Optional<CheckProgress> unsaved = Optional.empty();

  SharedProgress(Index index, InstantSource clock) {
    this.index = index;
    this.clock = clock;
  }

  /**
   * Returns the pass that another process has left unfinished, if there is one.
   *
   * @param savedAfter an older report is ignored
   */
  Optional<CheckProgress> takeOver(Instant savedAfter) throws IOException {
    var running =
        read(RUNNING)
            .filter(text -> savedAt(text).isAfter(known) && savedAt(text).isAfter(savedAfter));
    known = clock.instant();
    return running.flatMap(SharedProgress::progressOf);
  }

  /** Returns the last finished pass, unless this process knows it already. */
  Optional<CheckProgress> newResult() throws IOException {
    var result = read(Report.CHECK_RESULT).filter(text -> !text.equals(knownResult));
    knownResult = result.orElse(knownResult);
    return result.flatMap(SharedProgress::progressOf);
  }

  private Optional<String> read(String name) throws IOException {
    return Reports.compute(index, reports -> reports.get(name));
  }

  private String text(CheckProgress progress) {
    return clock.instant() + " " + CheckProgressFormat.encode(progress);
  }

  private static Instant savedAt(String text) {
    return Instant.parse(text.substring(0, text.indexOf(' ')));
  }

  private static Optional<CheckProgress> progressOf(String text) {
    return CheckProgressFormat.decode(text.substring(text.indexOf(' ') + 1));
  }

  /**
   * Saves a finished pass, and removes its progress.
   *
   * @return false if that has failed, which must not stop the next pass
   */
  boolean saveResult(CheckProgress finished) {
    var text = text(finished);
    try {
      Reports.update(
          index,
          reports -> {
            reports.put(Report.CHECK_RESULT, text);
            reports.delete(RUNNING);
          });
      knownResult = text;
      return true;
    } catch (IOException failure) {
      LOG.debug("the result of the consistency check was not saved in the index", failure);
      return false;
    }
  }

  void noteBeginning() {
    known = clock.instant();
  }

  /** Notes the progress of a pass, and saves it if that is due. */
  void update(CheckProgress progress) {
    unsaved = progress.isDone() ? Optional.empty() : Optional.of(progress);
    if (Duration.between(known, clock.instant()).abs().compareTo(INTERVAL) >= 0) {
      saveProgress();
    }
  }

  /** Saves the progress that was noted since the last write, if there is any. */
  void saveProgress() {
    if (unsaved.isEmpty()) {
      return;
    }
    known = clock.instant();
    try {
      Reports.save(index, RUNNING, text(unsaved.get()));
      unsaved = Optional.empty();
    } catch (IOException failure) {
      LOG.warn(
          "the progress of the consistency check was not saved in the index: {}",
          Failures.describe(failure));
    }
  }
}
