package ninebark.deploy.alerts;

import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import ninebark.deploy.status.Finding;
import ninebark.deploy.status.FindingText;
import ninebark.deploy.status.MaintenanceFindings;

/**
 * The treatment of a finding in alerts.
 *
 * <p>One fault of a drive, machine or link causes many findings, which change over time and differ
 * between the members. They all share the topic {@link #FAULTS}, and so form one incident. So do
 * all findings that a tenant can cause, with the topic {@link #TENANTS}. Each other kind of finding
 * is a topic of its own.
 */
enum AlertRule {
  /** A drive has failed. Each further drive is worth a message. */
  DRIVE(Duration.ofSeconds(20)),
  /** A machine is away. Each further machine is worth a message, unless its stop was planned. */
  MACHINE(Duration.ofSeconds(20)),
  /** Something works badly. This waits longer, because it may turn out to be a failed part. */
  IMPAIRMENT(Duration.ofSeconds(30)),
  /** Redundancy is missing, which the store usually repairs before its owner could act. */
  CONSEQUENCE(Duration.ofMinutes(5)),
  /** Work fails, which is news only while no recent fault explains it. */
  SYMPTOM(Duration.ofMinutes(5)),
  /** A drive works, but has errors. That is no fault yet, so its failure is news again. */
  DECAY(Duration.ofSeconds(20)),

  OTHER_CRITICAL(Duration.ofSeconds(20)),
  OTHER_WARNING(Duration.ofMinutes(5)),
  /** A note, a layout that the owner has chosen, or a problem of the alerts themselves. */
  NONE(Duration.ZERO);

  static final String FAULTS = "faults";

  static final String TENANTS = "tenants";

  /** The mark of an incident that has a critical finding. */
  static final String CRITICAL = "level critical";

  /** The mark of a full index, which stops all writes and which no other fault explains. */
  static final String FULL_INDEX = "full index";

  /** Begins the mark of any other problem that is not a failed part. */
  static final String PROBLEM = "problem ";

  /** The later stages of problems, which must not count as the end of their earlier stages. */
  private static final Map<FindingText, FindingText> EARLIER_STAGES =
      Map.of(
          FindingText.REQUESTS_FAIL, FindingText.REQUESTS_FAILED,
          FindingText.DISK_FAILING, FindingText.DISK_ERRORS_RISE,
          FindingText.DISK_FULL, FindingText.DISK_ALMOST_FULL,
          FindingText.CERTIFICATE_EXPIRED, FindingText.CERTIFICATE_EXPIRES,
          // Open incidents of release 0.4.0 have this topic.
          FindingText.SOURCE_SILENT, FindingText.SITE_NOT_VERIFIED);

  private static final Set<FindingText> HIDING_OTHERS =
      Set.of(FindingText.INDEX_OFFLINE, FindingText.INDEX_UNWRITABLE, FindingText.STATUS_UNKNOWN);

  /** The time for which a finding must have lasted before it is sent. */
  final Duration delay;

  AlertRule(Duration delay) {
    this.delay = delay;
  }

  static AlertRule of(Finding finding) {
    return switch (finding.category()) {
      case DRIVE -> DRIVE;
      case MACHINE -> MACHINE;
      case IMPAIRMENT -> IMPAIRMENT;
      case CONSEQUENCE -> CONSEQUENCE;
      case SYMPTOM -> SYMPTOM;
      case DECAY -> DECAY;
      case NONE -> NONE;
      case OTHER -> finding.level() == Finding.Level.CRITICAL ? OTHER_CRITICAL : OTHER_WARNING;
    };
  }

  static String topic(Finding finding) {
    if (finding.cause() == Finding.Cause.TENANT) {
      return TENANTS;
    }
    var kind = FindingText.valueOf(finding.kind());
    return switch (of(finding)) {
      case DRIVE, MACHINE, IMPAIRMENT, CONSEQUENCE -> FAULTS;
      case DECAY, SYMPTOM, OTHER_CRITICAL, OTHER_WARNING, NONE ->
          EARLIER_STAGES.getOrDefault(kind, kind).name();
    };
  }

  /**
   * Returns the marks of a finding: the keys by which alerts are deduplicated, so that the owner is
   * notified of each only once.
   *
   * <p>No open incident may hide another problem, so each finding has a mark of its own beside its
   * topic and level. A failed part keeps one mark through all its stages. Any other problem is
   * identified by its kind and its subjects. Only a consequence has no such mark, because its cause
   * has one.
   */
  static Set<String> marks(Finding finding) {
    var marks = new HashSet<>(Set.of(topic(finding)));
    if (of(finding) == DRIVE || of(finding) == MACHINE) {
      marks.add("part " + finding.alert().identity());
    } else if (FindingText.valueOf(finding.kind()) == FindingText.INDEX_FULL) {
      marks.add(FULL_INDEX);
    } else if (of(finding) != CONSEQUENCE) {
      marks.add(PROBLEM + finding.kind() + ":" + finding.alert().identity());
    }
    if (finding.level() == Finding.Level.CRITICAL) {
      marks.add(CRITICAL);
    }
    return marks;
  }

  /**
   * Returns the time for which a finding must be gone before it counts as resolved. Findings other
   * than faults can swing around a threshold, and need up to ten minutes to return after a restart.
   */
  static Duration clearingTime(String topic) {
    return topic.equals(FAULTS) ? Duration.ofSeconds(20) : Duration.ofMinutes(15);
  }

  /** Returns true if other findings may be missing only because they cannot be determined. */
  static boolean hidesOthers(Finding finding) {
    return HIDING_OTHERS.contains(FindingText.valueOf(finding.kind()));
  }

  /** Returns true if the findings of a topic may be missing only because of a maintenance. */
  static boolean mayBeExcused(String topic) {
    return topic.equals(FAULTS) || MaintenanceFindings.isDelay(topic);
  }

  /**
   * Returns true if release 0.4.0 has stored this mark for a finding of the same kind, whose topic
   * is now {@link #TENANTS}. Only the marks of that release have a space after the kind.
   */
  static boolean hasMovedToTenants(String mark, Finding finding) {
    var kind = FindingText.valueOf(finding.kind());
    var formerKind = kind == FindingText.WORKER_BEHIND_CLIENTS ? FindingText.WORKER_LATE : kind;
    return finding.cause() == Finding.Cause.TENANT
        && mark.startsWith(PROBLEM + formerKind.name() + " ");
  }
}
