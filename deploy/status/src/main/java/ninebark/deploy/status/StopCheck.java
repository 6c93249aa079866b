package ninebark.deploy.status;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.placement.HandoffDisks;
import ninebark.storagenode.placement.ShardVerification;
import ninebark.storagenode.trust.ProcessRole;
import ninebark.storagenode.units.Amounts;

/**
 * Decides whether some machines may be stopped now: every object must stay readable, uploads must
 * work, each partition of the index must keep its majority, and a gateway must be left. It judges
 * the real state, in which shards may be missing or moving, and other machines away. Pure.
 */
public final class StopCheck {
  /** A healthy replica lacks only the entries that are in transfer. */
  private static final long MAX_LAG_ENTRIES = 1000;

  private final StatusEvaluation now;
  private final StatusSnapshot snapshot;
  private final Set<String> stopping;
  private final Set<String> absent;

  /**
   * The answer of {@code GET /nodes/ok-to-stop}.
   *
   * @param subject the machines in words
   * @param obstacles what would go wrong; empty if they may be stopped
   * @param alsoAbsent the other machines that are offline or in maintenance
   * @param spareShards the further shards that the weakest stripe could lose meanwhile
   * @param spareReplicas the same for the replicas of the weakest partition of the index
   */
  public record Verdict(
      boolean mayStop,
      List<String> machines,
      String subject,
      List<String> obstacles,
      List<String> alsoAbsent,
      int spareShards,
      int spareReplicas) {
    public String text() {
      var text =
          new StringBuilder(
              mayStop
                  ? "OK: %s may be stopped now, and reads and writes continue.%nMeanwhile, the weakest objects have %s, and the index has %s.%n"
                      .formatted(
                          subject,
                          Amounts.count(spareShards, "spare shard"),
                          Amounts.count(spareReplicas, "spare replica"))
                  : "NO: do not stop %s now, because%n".formatted(subject));
      obstacles.forEach(reason -> text.append("  - " + reason + "\n"));
      if (!alsoAbsent.isEmpty()) {
        text.append(
            "Counted as absent too, because they are offline or in maintenance: "
                + Roster.list(alsoAbsent)
                + ".\n");
      }
      return text + (mayStop ? "" : "'ninebark status' shows whether waiting helps.\n");
    }
  }

  private StopCheck(StatusEvaluation now, Set<String> stopping, Set<String> away) {
    this.now = now;
    this.stopping = stopping;
    snapshot = now.snapshot();
    absent = new TreeSet<>(away);
    absent.addAll(stopping);
    absent.addAll(snapshot.offlineMembers());
  }

  /**
   * @param away machines that count as absent even if their disks respond, because they are in
   *     maintenance, starting or stopping
   */
  static Verdict of(StatusEvaluation now, Set<String> stopping, Set<String> away) {
    return new StopCheck(now, stopping, away).verdict();
  }

  private Verdict verdict() {
    var obstacles = new ArrayList<String>();
    int spareShards = Integer.MAX_VALUE;
    var isAbsent = snapshot.isOn(absent);
    for (var kind : now.kinds().keySet()) {
      int spare = spareShards(kind, isAbsent);
      spareShards = Math.min(spareShards, spare);
      if (spare < 0) {
        obstacles.add("some objects in %s might become unreadable".formatted(kind));
      } else if (takesUploads(kind) && !acceptsWrites(kind, isAbsent)) {
        obstacles.add("uploads to %s would fail".formatted(kind));
      }
    }
    indexObstacle().ifPresent(obstacles::add);
    if (absent.containsAll(
        snapshot.roster().names(one -> one.roles().contains(ProcessRole.GATEWAY)))) {
      obstacles.add("no gateway would be left");
    }
    snapshot.links().broken().stream()
        .filter(ends -> Collections.disjoint(ends, absent))
        .forEach(ends ->
            obstacles.add(
                "the link between %s and %s does not work"
                    .formatted(ends.getFirst(), ends.getLast())));
    snapshot
        .trouble()
        .keys()
        .shares()
        .forEach((machine, report) -> {
          if (stopping.contains(machine) && report.fault().isPresent()) {
            obstacles.add("%s cannot save its keys, so it may not start again".formatted(machine));
          }
        });
    return new Verdict(
        obstacles.isEmpty(),
        stopping.stream().sorted().toList(),
        snapshot.roster().describe(stopping),
        obstacles,
        absent.stream().filter(name -> !stopping.contains(name)).toList(),
        spareShards,
        spareReplicas());
  }

  private int spareShards(StripeKind kind, Predicate<DiskId> isAbsent) {
    var isMissing = isAbsent.or(disk -> !snapshot.disk(disk).isIntact());
    return snapshot.map().groups(kind).stream()
        .mapToInt(group ->
            ShardVerification.guaranteedRedundancy(
                GroupTolerance.withQueuedRepairs(group, snapshot), isMissing))
        .min()
        .orElse(kind.scheme().m());
  }

  private boolean takesUploads(StripeKind kind) {
    return snapshot.classes().stream()
        .anyMatch(one -> one.refusal().isEmpty() && one.kind().equals(kind));
  }

  private boolean acceptsWrites(StripeKind kind, Predicate<DiskId> isAbsent) {
    return HandoffDisks.acceptStripes(
        snapshot.map(),
        kind,
        isAbsent.negate().and(snapshot::isWritable),
        isAbsent.or(disk -> !snapshot.isReadable(disk)));
  }

  private int spareReplicas() {
    return snapshot.replicas() instanceof Replicas.Reported reported
        ? remaining(reported).mapToInt(DataFolderTolerance::spareReplicas).min().orElseThrow()
        : 0;
  }

  /**
   * Returns the replicas of each partition as they would be after the stop. A replica that has just
   * returned commits nothing before it has caught up, and the index reports its lag only later.
   */
  private Stream<Replicas.Reported> remaining(Replicas.Reported reported) {
    var unavailable = new TreeSet<>(absent);
    reported.all().stream()
        .filter(one -> one.lagEntries() > MAX_LAG_ENTRIES)
        .forEach(one -> unavailable.add(one.name()));
    return reported
        .groups(snapshot.trouble().partitions())
        .map(group -> group.without(unavailable));
  }

  private Optional<String> indexObstacle() {
    if (!(snapshot.replicas() instanceof Replicas.Reported reported)) {
      return Optional.of("the index does not respond");
    }
    return remaining(reported)
        .filter(group -> !group.hasMajority())
        .findFirst()
        .map(group ->
            "the index would lose the majority of its replicas on "
                + Roster.list(group.all().stream().map(Replicas.Replica::name).toList()));
  }
}
