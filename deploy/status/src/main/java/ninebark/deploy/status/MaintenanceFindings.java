package ninebark.deploy.status;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import ninebark.storagenode.trust.ProcessRole;
import ninebark.storagenode.units.Amounts;

/**
 * Replaces the findings that a maintenance explains by one finding, which causes no alert. The
 * figures of what may fail stay as they are. Pure.
 *
 * <p>A maintenance explains the absence of its machines. It also explains the missing redundancy,
 * but only while some of it is missing on these machines, no other drive, machine or replica has
 * failed, and no data is in danger. It never explains a failed drive, a failed request or an
 * unreadable object.
 */
public final class MaintenanceFindings {
  /** What an absent machine causes until it has caught up. */
  private static final Set<FindingText> GAPS =
      EnumSet.of(
          FindingText.NO_REDUNDANCY,
          FindingText.LESS_REDUNDANCY,
          FindingText.FEWER_SHARDS,
          FindingText.REDUNDANCY_UNVERIFIED,
          FindingText.AZ_UNVERIFIED,
          FindingText.AZ_NEEDED,
          FindingText.MACHINES_NEEDED,
          FindingText.SHARDS_MISSING,
          FindingText.REPAIR_WAITS,
          FindingText.REPAIR_SUSPENDED,
          FindingText.PARTITION_REPLICA_OFFLINE,
          FindingText.INDEX_REPLICA_LAGS);

  /** Background work that may wait for an absent machine, or that its absence makes look urgent. */
  private static final Set<FindingText> DELAYS =
      EnumSet.of(
          FindingText.WORKER_FAILS,
          FindingText.WORKER_LATE,
          FindingText.SCRUB_LATE,
          FindingText.EARLIER_CODES);

  /** The findings whose subject is one machine, and which a stop or a start brings about. */
  private static final Set<FindingText> ABSENCES =
      EnumSet.of(
          FindingText.MACHINE_OFFLINE,
          FindingText.GATEWAY_OFFLINE,
          FindingText.INDEX_REPLICA_OFFLINE,
          FindingText.MACHINE_SLOW,
          FindingText.REPLICA_IMPAIRED);

  private final StatusSnapshot snapshot;
  private final Roster roster;
  private final Set<String> marked;

  MaintenanceFindings(StatusSnapshot snapshot) {
    this.snapshot = snapshot;
    roster = snapshot.roster();
    marked = roster.inMaintenance();
  }

  /** Returns true if this finding stands in for others, which a maintenance has excused. */
  public static boolean replacesOthers(Finding finding) {
    return kind(finding) == FindingText.MAINTENANCE_AWAY
        || kind(finding) == FindingText.MAINTENANCE_CATCHING_UP;
  }

  /** Returns true if a maintenance may excuse this kind of finding about background work. */
  public static boolean isDelay(String kind) {
    return DELAYS.stream().anyMatch(one -> one.name().equals(kind));
  }

  List<Finding> apply(List<Finding> all) {
    if (marked.isEmpty()) {
      return all;
    }
    var left = new ArrayList<>(withoutAbsences(all));
    long awayCount = snapshot.offlineMembers().stream().filter(marked::contains).count();
    var unavailable = unavailableReplicas();
    boolean hasGaps =
        left.stream().anyMatch(one -> GAPS.contains(kind(one)))
            && (!Collections.disjoint(marked, unavailable) || areShardsMissing());
    if (marked.containsAll(unavailable) && !hasOtherFault(left) && !isDataInDanger()) {
      left.removeIf(one -> hasGaps && GAPS.contains(kind(one)));
      left.removeIf(one -> (hasGaps || awayCount > 0) && DELAYS.contains(kind(one)));
    }
    left.add(summary(awayCount, hasGaps || left.size() < all.size()));
    return left;
  }

  /** Returns the machines whose replica of some partition is offline or lags. */
  private Set<String> unavailableReplicas() {
    return snapshot.replicas() instanceof Replicas.Reported reported
        ? reported
            .groups(snapshot.trouble().partitions())
            .flatMap(group -> group.all().stream())
            .filter(one -> !one.isOnline())
            .map(Replicas.Replica::name)
            .collect(Collectors.toSet())
        : Set.of();
  }

  /** Returns true if a marked machine cannot serve all the shards that belong on its disks. */
  private boolean areShardsMissing() {
    var isMarked = snapshot.isOn(marked);
    for (var group : snapshot.map().groups()) {
      var reported = GroupTolerance.withQueuedRepairs(group, snapshot).missing().reportedShards();
      for (int shard = 0; shard < group.disks().size(); shard++) {
        var disks = group.disksOf(shard);
        if (disks.stream().anyMatch(isMarked)
            && (reported.contains(shard)
                || group.handoffDisk(shard).isPresent()
                || disks.stream().anyMatch(disk -> !snapshot.disk(disk).isIntact()))) {
          return true;
        }
      }
    }
    return false;
  }

  List<Finding> withoutAbsences(List<Finding> all) {
    return marked.isEmpty() ? all : all.stream().filter(one -> !isPlannedAbsence(one)).toList();
  }

  private boolean isPlannedAbsence(Finding finding) {
    return switch (kind(finding)) {
      case AZ_OFFLINE ->
          marked.containsAll(
              roster.names(one ->
                  one.az().equals(finding.subject()) && one.roles().contains(ProcessRole.STORAGE)));
      case LINK_DOWN ->
          snapshot.links().broken().stream()
              .allMatch(ends -> ends.stream().anyMatch(marked::contains));
      default -> ABSENCES.contains(kind(finding)) && marked.contains(finding.subject());
    };
  }

  private static boolean hasOtherFault(List<Finding> findings) {
    return findings.stream()
        .map(Finding::category)
        .anyMatch(
            category -> category == Finding.Category.DRIVE || category == Finding.Category.MACHINE);
  }

  private boolean isDataInDanger() {
    var isMarked = snapshot.isOn(marked);
    return snapshot.map().groups().stream()
        .anyMatch(group -> GroupTolerance.isEndangered(group, snapshot, isMarked));
  }

  /** Names the earliest end, because alerts and rebuilds may begin then. */
  private Finding summary(long awayCount, boolean isCatchingUp) {
    var end =
        roster.all().stream()
            .flatMap(one -> one.maintenanceEnd().stream())
            .min(Comparator.naturalOrder())
            .orElseThrow();
    var who = roster.describe(marked);
    var left = Amounts.span(snapshot.at(), end);
    var arguments = roster.arguments(marked);
    if (awayCount > 0) {
      return FindingText.MAINTENANCE_AWAY.with(
          who, left, Amounts.count(awayCount, "machine"), arguments);
    }
    return (isCatchingUp ? FindingText.MAINTENANCE_CATCHING_UP : FindingText.MAINTENANCE)
        .with(who, left, arguments);
  }

  private static FindingText kind(Finding finding) {
    return FindingText.valueOf(finding.kind());
  }
}
