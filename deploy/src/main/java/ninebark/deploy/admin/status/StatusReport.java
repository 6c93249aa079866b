package ninebark.deploy.admin.status;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import ninebark.deploy.setup.text.Table;
import ninebark.erasure.durability.Nines;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.units.Amounts;

/** Formats the state of the store for people. */
final class StatusReport {
  private static final int MAX_LISTED_NODES = 30;

  private StatusReport() {}

  static String of(StatusView status) {
    var text =
        new StringBuilder(
            switch (status.health()) {
              case OK -> "OK: everything works.\n\n";
              case WARNING -> "WARNING: everything works, but something needs attention.\n\n";
              case CRITICAL ->
                  "CRITICAL: something does not work, or the next failure may lose data.\n\n";
            });
    for (var finding : status.findings()) {
      text.append(
          "%-8s  %s%n          -> %s%n"
              .formatted(FindingText.label(finding.level()), finding.what(), finding.remedy()));
    }
    text.append(status.findings().isEmpty() ? "" : "\n")
        .append("S3 requests are answered at " + status.endpoint() + ".\n\n")
        .append(classes(status))
        .append('\n')
        .append(status.hasLocalDisks() ? "" : azs(status) + "\n")
        .append(index(status.index()))
        .append('\n')
        .append(status.hasLocalDisks() ? disks(status) : nodes(status))
        .append('\n')
        .append(status.links().isEmpty() ? "" : new Links(status.links()).table() + "\n")
        .append(
            status.space().map(space -> space.text() + "\n").orElseGet(() -> shardSpace(status)))
        .append(
            status
                .durability()
                .map(figures -> durability(figures, status.hasLocalDisks()))
                .orElse(""))
        .append(work(status));
    return text.toString();
  }

  private static String shardSpace(StatusView status) {
    return "disk space     %s used of %s, parity included\n"
        .formatted(Amounts.bytes(status.usedBytes()), Amounts.bytes(status.capacityBytes()));
  }

  private static String classes(StatusView status) {
    var table =
        status.hasLocalDisks()
            ? new Table(
                "storage classes",
                "scheme",
                "survives when healthy",
                "drives that may fail now",
                "uploads")
            : new Table(
                "storage classes",
                "scheme",
                "drives that may fail now",
                "uploads",
                "with all disks online");
    var refusals = new StringBuilder();
    for (var one : status.classes()) {
      boolean isAll = status.classes().size() == 1 && one.names().size() > 1;
      var names = isAll ? "all" : String.join(", ", one.names());
      if (one.tolerance().isEmpty()) {
        refusals.append(names + ": " + one.refusal().orElse("") + "\n");
      }
      var now = one.tolerance();
      var uploads =
          now.map(StatusView.Tolerance::acceptsWrites)
              .map(works -> works ? "work" : "FAIL")
              .orElse("refused");
      if (status.hasLocalDisks()) {
        table.row(
            names,
            one.scheme(),
            now.map(
                    it ->
                        it.usual() == 0
                            ? "damaged shards"
                            : "any %d of %d".formatted(it.usual(), one.disks()))
                .orElse("-"),
            now.map(it -> mayFail(it, "")).orElse("-"),
            uploads);
      } else {
        table.row(
            names,
            one.scheme(),
            now.map(it -> mayFail(it, " of " + it.usual())).orElse("-"),
            uploads,
            now.map(StatusView.Tolerance::survives).orElse("-"));
      }
    }
    return table.text() + refusals;
  }

  private static String mayFail(StatusView.Tolerance now, String all) {
    return now.remainingRedundancy() < 0
        ? "0: SOME OBJECTS MAY BE UNREADABLE"
        : now.remainingRedundancy() + all;
  }

  private static String azs(StatusView status) {
    var table = new Table("if this AZ fails now", "reads", "writes");
    status.azs().forEach(az -> table.row(az.az(), az.reads(), az.writes()));
    return table.text();
  }

  private static String index(StatusView.Index index) {
    if (index.error().isPresent()) {
      return "The index does not respond: " + index.error().get() + "\n";
    }
    if (index.replicas().isEmpty()) {
      return "The index has one replica, in this server.\n";
    }
    var table = new Table("index replica", "az", "role", "state", "entries behind");
    for (var one : index.replicas()) {
      table.row(
          one.replica(),
          one.az(),
          one.leader() ? "leader" : "follower",
          one.online()
              ? "online"
              : "OFFLINE for " + Amounts.span(Duration.ofMillis(one.silentMillis())),
          one.lagEntries());
    }
    return table.text() + partitions(index);
  }

  private static String partitions(StatusView.Index index) {
    if (index.partitions().size() < 2) {
      return "";
    }
    var table = new Table("index partition", "objects", "size", "requests", "leader", "replicas");
    for (var one : index.partitions()) {
      table.row(
          one.number(),
          one.objects(),
          Amounts.bytes(one.bytes()),
          one.requestsPerSecond() + "/s",
          one.leader(),
          one.replicas());
    }
    return "\n" + table.text();
  }

  /** A large cluster gets one row for each AZ; the findings name the nodes that are offline. */
  private static String nodesByAz(List<StatusView.Node> nodes) {
    var table = new Table("az", "nodes online", "disks online");
    nodes.stream()
        .collect(Collectors.groupingBy(StatusView.Node::az, TreeMap::new, Collectors.toList()))
        .forEach(
            (az, some) ->
                table.row(
                    az,
                    some.stream().filter(node -> node.error().isEmpty()).count()
                        + " of "
                        + some.size(),
                    some.stream().mapToInt(StatusView.Node::onlineDisks).sum()
                        + " of "
                        + some.stream().mapToInt(StatusView.Node::disks).sum()));
    return table.text();
  }

  private static String nodes(StatusView status) {
    if (status.nodes().size() > MAX_LISTED_NODES) {
      return nodesByAz(status.nodes());
    }
    var table = new Table("node", "az", "state", "disks online");
    for (var node : status.nodes()) {
      table.row(
          node.node(),
          node.az(),
          node.error().isEmpty() ? "online" : "OFFLINE",
          node.onlineDisks() + " of " + node.disks());
    }
    return table.text();
  }

  private static String disks(StatusView status) {
    long online = status.disks().stream().filter(disk -> disk.state() != DiskState.OFFLINE).count();
    return "%d of %d disks are online; see 'ninebark disk list'.%n"
        .formatted(online, status.disks().size());
  }

  private static String durability(DurabilityStatus.Figures figures, boolean isSingleServer) {
    return figures
            .drives()
            .map(text -> "drives         " + text.replace("\n", "\n               ") + "\n")
            .orElse("")
        + "durability     %s nines against failing drives%s\n"
            .formatted(
                new Nines(figures.nines()),
                isSingleServer
                    ? ""
                    : ", " + new Nines(figures.ninesWithAzLoss()) + " if AZs can be destroyed")
        + figures.advice().map(advice -> "               -> " + advice + "\n").orElse("");
  }

  private static String dailyReencoding(StatusView.DailyReencoding run, Instant now) {
    return "%s re-encoded by the run that %s %s%s"
        .formatted(
            Amounts.bytes(run.bytes()),
            run.running() ? "has been running for" : "started",
            run.running()
                ? Amounts.span(run.started(), now)
                : Amounts.span(run.started(), now) + " ago",
            run.failedVersions() == 0
                ? ""
                : "; " + Amounts.count(run.failedVersions(), "object") + " must be tried again");
  }

  private static String workers(Map<String, Worker.Status> workers) {
    var failing = new ArrayList<String>();
    workers.forEach(
        (name, status) ->
            status.failure().ifPresent(it -> failing.add(name + " (" + it.reason() + ")")));
    var waiting = new ArrayList<String>();
    workers.forEach(
        (name, status) -> {
          if (status.backlog().age().toMinutes() > 0) {
            waiting.add(name + " for " + Amounts.span(status.backlog().age()));
          }
        });
    return workers.size()
        + " running; "
        + (failing.isEmpty() ? "none is failing" : "retrying: " + String.join(", ", failing))
        + (waiting.isEmpty() ? "" : "; due work has been waiting: " + String.join(", ", waiting));
  }

  private static String work(StatusView status) {
    var work = status.work();
    int repairs = work.repairsByRemainingRedundancy().values().stream().mapToInt(it -> it).sum();
    int urgent = work.repairsByRemainingRedundancy().getOrDefault(0, 0);
    return """
    usable space   %s%s
    repair         %s
    rebuild        a failed drive takes about %s to rebuild
    lifecycle      %s
    re-encoding    %s
    rebalancing    %s
    scrubbing      %s
    workers        %s
    """
            .formatted(
                usableSpace(status),
                status
                    .forecast()
                    .map(it -> "; full in " + Amounts.span(status.at(), it.fullAt()))
                    .orElse(""),
                repairs == 0
                    ? "nothing to repair"
                    : Amounts.count(repairs, "stripe waits", "stripes wait")
                        + (urgent == 0 ? "" : ", " + urgent + " of them without redundancy"),
                Amounts.span(Duration.ofSeconds(status.rebuildSeconds())),
                work.lifecycleOverdueSeconds() == 0
                    ? "on time"
                    : "late by " + Amounts.span(Duration.ofSeconds(work.lifecycleOverdueSeconds())),
                work.dailyReencoding()
                    .map(run -> dailyReencoding(run, status.at()))
                    .orElse("not started yet"),
                work.movingGroups() == 0
                    ? work.rebalancing() ? "starting" : "idle"
                    : Amounts.count(work.movingGroups(), "placement group") + " moving",
                work.oldestUnverified()
                    .map(
                        at ->
                            "all data was written or verified in the last "
                                + Amounts.span(at, status.at()))
                    .orElse("nothing to verify"),
                workers(work.workers()))
        + work.abandonedUploads()
            .filter(total -> total.objects() > 0)
            .map(
                total ->
                    "uploads        %s %s; 'ninebark bucket uploads' lists them\n"
                        .formatted(
                            Amounts.count(
                                total.objects(),
                                "abandoned multipart upload takes",
                                "abandoned multipart uploads take"),
                            Amounts.bytes(total.bytes())))
            .orElse("")
        + (work.isBackgroundLeader()
            ? ""
            : "\n"
                + "Another gateway does the background work. Its 'status' has the current"
                + " figures.\n");
  }

  private static String usableSpace(StatusView status) {
    var available = status.classes().stream().filter(one -> one.refusal().isEmpty()).toList();
    boolean isEqual =
        available.stream().map(StatusView.Classes::usableBytes).distinct().count() == 1;
    return available.stream()
        .map(
            one ->
                Amounts.bytes(one.usableBytes()) + (isEqual ? "" : " in " + one.names().getFirst()))
        .distinct()
        .collect(
            Collectors.joining(
                ", or ", "about ", " for more objects, after subtracting their parity"));
  }
}
