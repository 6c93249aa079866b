package ninebark.lifecycle.archive;

import java.io.IOException;
import java.util.List;

/** An archive does not show which restore point is the right one, so the operator must choose. */
public final class AmbiguousRestorePointException extends IOException {
  private static final long serialVersionUID = 1;

  private final String reason;
  private final transient List<Candidate> candidates;

  /** A restore point, with the facts that help to decide. */
  public record Candidate(RestorePointId id, String description) {
    /** Returns the line that shows the candidate. */
    public String line() {
      return "  " + id + "  " + description;
    }
  }

  AmbiguousRestorePointException(String reason, List<Candidate> candidates) {
    super(
        reason
            + ". Choose one of the restore points above with --restore-point. If yours is not among them, 'ninebark backup offline restore-points' lists all");
    this.reason = reason;
    this.candidates = List.copyOf(candidates);
  }

  /** Returns why the operator must choose, without the advice on how to do that. */
  public String reason() {
    return reason;
  }

  public List<Candidate> candidates() {
    return candidates;
  }
}
