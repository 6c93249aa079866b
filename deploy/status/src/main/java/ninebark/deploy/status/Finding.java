package ninebark.deploy.status;

import java.util.Collection;
import java.util.Comparator;

/**
 * A condition that an operator should know, and the next step. Neither sentence has a full stop.
 *
 * @param kind the name of its {@link FindingText}
 * @param subject the first variable part of the text, such as the disk or machine that has failed
 */
public record Finding(
    Level level, String what, String remedy, String kind, String subject, ForAlerts alert) {
  /**
   * What alerts know of a finding's problem. They never read {@code what}, which has private
   * details.
   *
   * @param identity tells the finding from others of its kind, whatever its wording and figures
   * @param disk the name in commands of the disk that the finding is about; empty if there is none
   * @param text what was found, without private details
   * @param headline the same without what would be wrong by the time of an all-clear
   */
  public record ForAlerts(String identity, String disk, String text, String headline) {}

  /** The place of a finding in the course of a fault, which decides how it is reported. */
  public enum Category {
    /** A drive has failed. */
    DRIVE,
    /** A machine is away. */
    MACHINE,
    /** Something works badly, and may turn out to be a failed part. */
    IMPAIRMENT,
    /** Redundancy is missing. */
    CONSEQUENCE,
    /** Work fails, which a fault may explain. */
    SYMPTOM,
    /** A drive works, but has errors. */
    DECAY,
    /** A problem that is unrelated to the faults of drives, machines and links. */
    OTHER,
    /** A note, a layout that the owner has chosen, or a problem of the alerts themselves. */
    NONE
  }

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

  /** Only the server may ask this, as for {@link #cause}. */
  public Category category() {
    return FindingText.valueOf(kind).category();
  }

  /** Returns true if the finding describes only drives, machines and the redundancy on them. */
  boolean isAboutHardware() {
    return switch (category()) {
      case DRIVE, MACHINE, IMPAIRMENT, CONSEQUENCE, DECAY -> true;
      case SYMPTOM, OTHER, NONE -> FindingText.OF_HARDWARE.contains(FindingText.valueOf(kind));
    };
  }

  Finding withoutPrivateDetails() {
    return new Finding(level, alert.text, remedy, kind, "", alert);
  }

  public static Level worst(Collection<Finding> findings) {
    return findings.stream().map(Finding::level).max(Comparator.naturalOrder()).orElse(Level.OK);
  }
}
