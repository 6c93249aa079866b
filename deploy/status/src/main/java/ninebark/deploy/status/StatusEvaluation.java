package ninebark.deploy.status;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Stream;
import ninebark.storagenode.StripeKind;

/**
 * The conclusions from a snapshot: findings with the worst first, the tolerance of each kind of
 * stripes, and the consequences of each AZ's failure. Pure.
 */
record StatusEvaluation(
    StatusSnapshot snapshot,
    List<Finding> findings,
    Map<StripeKind, GroupTolerance> kinds,
    List<Az> azs) {
  private static final String CONTINUE = "continue";

  /** The consequences for people if one AZ fails now. It may fail if all objects stay readable. */
  record Az(String az, boolean mayFail, String reads, String writes) {
    /** Returns true if reads and writes continue. */
    boolean hasNoEffect() {
      return mayFail && writes.equals(CONTINUE);
    }
  }

  static StatusEvaluation of(StatusSnapshot snapshot) {
    return of(snapshot, tolerances(snapshot));
  }

  /** Evaluates a later snapshot. Computes the tolerances again only if they may have changed. */
  StatusEvaluation next(StatusSnapshot later) {
    return of(later, later.hasSameTolerance(snapshot) ? kinds : tolerances(later));
  }

  private static StatusEvaluation of(
      StatusSnapshot snapshot, Map<StripeKind, GroupTolerance> kinds) {
    var azs = azs(snapshot, kinds);
    var findings = new ArrayList<>(Findings.of(snapshot, kinds));
    boolean isLossReported =
        !Findings.neededAzs(snapshot, kinds, failure -> !failure.isReadable()).isEmpty();
    snapshot
        .member()
        .ifPresent(member -> findings.addAll(member.findings(snapshot, azs, isLossReported)));
    var shown =
        new MaintenanceFindings(snapshot)
            .apply(findings).stream().sorted(Comparator.comparing(Finding::level).reversed());
    return new StatusEvaluation(snapshot, shown.toList(), kinds, azs);
  }

  private static Map<StripeKind, GroupTolerance> tolerances(StatusSnapshot snapshot) {
    var kinds = new LinkedHashMap<StripeKind, GroupTolerance>();
    for (var one : snapshot.classes()) {
      if (one.refusal().isEmpty()) {
        kinds.computeIfAbsent(one.kind(), kind -> GroupTolerance.of(kind, true, snapshot));
      }
    }
    for (var one : snapshot.classes()) {
      if (one.refusal().isEmpty()) {
        kinds.computeIfAbsent(one.longTermKind(), kind -> GroupTolerance.of(kind, false, snapshot));
      }
    }
    for (var earlier : snapshot.earlierKinds()) {
      kinds.computeIfAbsent(earlier, kind -> GroupTolerance.of(kind, false, snapshot));
    }
    return Collections.unmodifiableMap(kinds);
  }

  /** Adds findings, which stand before the others of their level. */
  StatusEvaluation withCauses(List<Finding> causes) {
    return withFindings(new MaintenanceFindings(snapshot).withoutAbsences(causes), findings);
  }

  /** Adds findings, which stand after the others of their level. */
  StatusEvaluation withLast(List<Finding> last) {
    return withFindings(findings, last);
  }

  private StatusEvaluation withFindings(List<Finding> first, List<Finding> last) {
    var all =
        Stream.concat(first.stream(), last.stream())
            .sorted(Comparator.comparing(Finding::level).reversed().thenComparing(Finding::cause));
    return new StatusEvaluation(snapshot, all.toList(), kinds, azs);
  }

  Finding.Level health() {
    return Finding.worst(findings);
  }

  /** Returns true if something needs attention, but a tenant can have caused all of it. */
  boolean hasOnlyTenantWarnings() {
    return health() != Finding.Level.OK
        && findings.stream()
            .allMatch(
                one -> one.level() == Finding.Level.OK || one.cause() == Finding.Cause.TENANT);
  }

  /** Returns the state in one line, with the most important finding. */
  String headline() {
    return switch (health()) {
      case OK -> "OK: everything works";
      case WARNING -> "WARNING: " + findings.getFirst().what();
      case CRITICAL -> "CRITICAL: " + findings.getFirst().what();
    };
  }

  private static List<Az> azs(StatusSnapshot snapshot, Map<StripeKind, GroupTolerance> kinds) {
    var names = new TreeSet<String>();
    snapshot.map().disks().forEach(place -> names.add(place.az()));
    if (snapshot.replicas() instanceof Replicas.Reported(var all)) {
      all.forEach(one -> names.add(one.az()));
    }
    var azs = new ArrayList<Az>();
    var brokenLinks = snapshot.links().broken();
    for (var az : names) {
      var index =
          switch (snapshot.replicas()) {
            // The replica is in this process, which belongs to no AZ.
            case Replicas.Single _ -> "";
            case Replicas.Unavailable _ -> "fail: the index does not respond";
            case Replicas.Reported reported ->
                reported
                        .groups(snapshot.trouble().partitions())
                        .allMatch(group -> group.keepMajorityWithout(az, brokenLinks))
                    ? ""
                    : "fail: the index loses its majority";
          };
      var unreadable = new ArrayList<String>();
      boolean isFatal = false;
      var unwritable = new ArrayList<String>();
      for (var kind : kinds.values()) {
        for (var failure : kind.azs()) {
          if (failure.az().equals(az) && !failure.isReadable()) {
            unreadable.add(kind.kind().toString());
            isFatal |= failure.isFatal();
          }
          if (failure.az().equals(az) && !failure.acceptsWrites()) {
            unwritable.add(kind.kind().toString());
          }
        }
      }
      azs.add(
          new Az(
              az,
              index.isEmpty() && unreadable.isEmpty(),
              effect(
                  index,
                  isFatal ? "fail for some objects in " : "are not verified for ",
                  unreadable),
              effect(index, "fail in ", unwritable)));
    }
    return azs;
  }

  private static String effect(String index, String failure, List<String> kinds) {
    return !index.isEmpty()
        ? index
        : kinds.isEmpty() ? CONTINUE : failure + String.join(", ", kinds);
  }
}
