package ninebark.deploy.admin.status;

import java.util.Collection;
import java.util.Comparator;

/**
 * A condition that an operator should know, and the next step. Neither sentence has a full stop.
 *
 * @param kind the name of its {@link FindingText}
 * @param subject the first variable part of the text, such as the disk or machine that has failed
 */
public record Finding(Level level, String what, String remedy, String kind, String subject) {
  /**
   * Severity, in ascending order. Metrics export the ordinal.
   *
   * <p>An alarm needs evidence, just as a promise needs proof. What the store can neither show nor
   * rule out is therefore a warning, and lowers what may fail, but it is never critical.
   */
  public enum Level {
    OK,
    /** Clients are served, but something needs attention, or is not verified yet. */
    WARNING,
    /** Something does not work now, or known losses have used up the redundancy of some data. */
    CRITICAL
  }

  /** Who can bring a finding about. */
  public enum Cause {
    /** Only a fault of the store, or its owner. */
    STORE,
    /**
     * Also a user without administrative rights. Such a finding says nothing about the drives, so
     * it neither stops the heartbeat nor holds back the advice about them.
     */
    TENANT
  }

  /** Returns who can cause this finding. Only the server knows all kinds, so only it may ask. */
  public Cause cause() {
    return FindingText.valueOf(kind).cause();
  }

  public static Level worst(Collection<Finding> findings) {
    return findings.stream().map(Finding::level).max(Comparator.naturalOrder()).orElse(Level.OK);
  }
}
