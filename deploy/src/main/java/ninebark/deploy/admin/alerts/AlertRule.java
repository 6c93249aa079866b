package ninebark.deploy.admin.alerts;

import com.google.re2j.Pattern;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Stream;
import ninebark.deploy.admin.status.Finding;
import ninebark.deploy.admin.status.FindingText;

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

  /** Matches the beginning of an amount, a date or a detail, but not the id or name of a part. */
  private static final Pattern FIGURE_OR_DETAIL =
      Pattern.compile("(^| )(\\d[\\d.,]*( |$)|\\d{4}-\\d\\d-)|[:;] | \\(");

  /** Matches the device in the name of a disk, which can change with a reboot. */
  private static final Pattern DEVICE = Pattern.compile(" \\(/dev/[^,)]*\\)|(\\()/dev/[^,)]*, ");

  /** The time for which a finding must have lasted before it is sent. */
  final Duration delay;

  AlertRule(Duration delay) {
    this.delay = delay;
  }

  static AlertRule of(Finding finding) {
    if (finding.level() == Finding.Level.OK) {
      return NONE;
    }
    return switch (FindingText.valueOf(finding.kind())) {
      case DISK_FAULTY,
          DISK_OFFLINE,
          DISK_WRITE_FAILED,
          DISK_FAILED,
          DISK_OF_NODE_FAILED,
          DISK_TAKEN_OVER,
          DISK_GIVEN_UP,
          DATA_FOLDER_UNUSABLE ->
          DRIVE;
      case MACHINE_OFFLINE,
          GATEWAY_OFFLINE,
          INDEX_REPLICA_OFFLINE,
          AZ_OFFLINE,
          AZ_LOST,
          NODE_FAILED,
          NODE_TAKEN_OVER,
          START_FAILS ->
          MACHINE;
      case LINK_DOWN,
          MACHINE_SLOW,
          DISK_AVOIDED,
          REPLICA_IMPAIRED,
          INDEX_OFFLINE,
          INDEX_FULL,
          INDEX_WAITS_FOR_DRIVES,
          INDEX_UNWRITABLE,
          STATUS_UNKNOWN,
          PARTITION_DOWN,
          OBJECTS_UNREADABLE,
          NO_REDUNDANCY,
          UPLOADS_FAIL,
          DATA_FOLDER_NEEDED ->
          IMPAIRMENT;
      case LESS_REDUNDANCY,
          FEWER_SHARDS,
          REDUNDANCY_UNVERIFIED,
          AZ_UNVERIFIED,
          SHARDS_MISSING,
          AZ_NEEDED,
          MACHINES_NEEDED,
          DISKS_RESTORED,
          REPAIR_WAITS,
          REPAIR_SUSPENDED,
          SHARES_MISSING,
          INDEX_MIRRORS_MISSING,
          INDEX_REPLICA_LAGS,
          PARTITION_REPLICA_OFFLINE,
          MACHINE_REMOVED ->
          CONSEQUENCE;
      case REQUESTS_FAIL,
          REQUESTS_FAILED,
          WORKER_FAILS,
          WORKER_LATE,
          WORKER_BEHIND_CLIENTS,
          SCRUB_LATE,
          AUDIT_FAILS ->
          SYMPTOM;
      case DISK_ERRORS_RISE, DISK_FAILING -> DECAY;
      case ONE_AZ, TWO_AZS, INDEX_IN_FEW_AZS, ALERTS_FAIL -> NONE;
      default -> finding.level() == Finding.Level.CRITICAL ? OTHER_CRITICAL : OTHER_WARNING;
    };
  }

  static String topic(Finding finding) {
    if (finding.cause() == Finding.Cause.TENANT) {
      return TENANTS;
    }
    return switch (of(finding)) {
      case DRIVE, MACHINE, IMPAIRMENT, CONSEQUENCE -> FAULTS;
      case DECAY, SYMPTOM, OTHER_CRITICAL, OTHER_WARNING, NONE ->
          switch (FindingText.valueOf(finding.kind())) {
            // The later stage of a problem must not count as the end of the earlier one.
            case REQUESTS_FAIL -> FindingText.REQUESTS_FAILED.name();
            case DISK_FAILING -> FindingText.DISK_ERRORS_RISE.name();
            case DISK_FULL -> FindingText.DISK_ALMOST_FULL.name();
            case CERTIFICATE_EXPIRED -> FindingText.CERTIFICATE_EXPIRES.name();
            // Open incidents of release 0.4.0 have this topic.
            case SOURCE_SILENT -> FindingText.SITE_NOT_VERIFIED.name();
            default -> finding.kind();
          };
    };
  }

  /**
   * Returns the marks of a finding: the keys by which alerts are deduplicated, so that the owner is
   * notified of each only once.
   *
   * <p>No open incident may hide another problem, so each finding has a mark of its own beside its
   * topic and level. A failed part keeps one mark through all its stages. Any other problem is
   * identified by its kind and by its text up to the first figure or detail, because those change
   * while it lasts. Only a consequence has no such mark, because its cause has one.
   */
  static Set<String> marks(Finding finding) {
    var marks = new HashSet<>(Set.of(topic(finding)));
    if (of(finding) == DRIVE || of(finding) == MACHINE) {
      marks.add("part " + DEVICE.matcher(finding.subject()).replaceFirst("$1"));
    } else if (FindingText.valueOf(finding.kind()) == FindingText.INDEX_FULL) {
      marks.add(FULL_INDEX);
    } else if (of(finding) != CONSEQUENCE) {
      marks.add(PROBLEM + finding.kind() + " " + beforeFigureOrDetail(finding.what()));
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
    return switch (FindingText.valueOf(finding.kind())) {
      case INDEX_OFFLINE, INDEX_UNWRITABLE, STATUS_UNKNOWN -> true;
      default -> false;
    };
  }

  /** Returns what was found, without the text of an error, which could name an object or a URL. */
  static String publicText(Finding finding) {
    boolean mayQuoteError =
        switch (FindingText.valueOf(finding.kind())) {
          case INDEX_OFFLINE -> true;
          case SITE_LACKS_VERSIONS, SITE_NOT_VERIFIED, SOURCE_SILENT -> false;
          default -> !topic(finding).equals(FAULTS);
        };
    return mayQuoteError
        ? Pattern.compile("(?s)(, the last one because)?: .*")
            .matcher(finding.what())
            .replaceFirst("")
        : finding.what();
  }

  private static String beforeFigureOrDetail(String what) {
    var found = FIGURE_OR_DETAIL.matcher(what);
    for (int from = 0; found.find(from); from = found.start() + 1) {
      var before = what.substring(0, found.start());
      boolean isId =
          found.group(2) != null
              && Stream.of("disk", "partition", "bucket", "account").anyMatch(before::endsWith);
      if (!isId) {
        return before;
      }
    }
    return what;
  }
}
