package ninebark.deploy.admin.status;

import java.util.Collection;
import java.util.Comparator;

/**
 * A condition that an operator should know, and the next step. Neither sentence has a full stop.
 */
public record Finding(Level level, String what, String remedy) {
  /** Severity, in ascending order. Metrics export the ordinal. */
  public enum Level {
    OK,
    /** Everything works, but with less redundancy or capacity than configured. */
    WARNING,
    /** Something does not work, or the next failure may lose data. */
    CRITICAL
  }

  static Level worst(Collection<Finding> findings) {
    return findings.stream().map(Finding::level).max(Comparator.naturalOrder()).orElse(Level.OK);
  }
}
