package ninebark.deploy.status;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.setup.text.NaturalOrder;
import ninebark.deploy.setup.text.Table;
import ninebark.deploy.setup.text.Terminal;
import ninebark.erasure.durability.Nines;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.metadata.Query;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DriveErrors;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.file.Hardware;
import ninebark.storagenode.units.Amounts;

/**
 * Formats the state of the store for people. What is idle or healthy appears only in the details.
 */
public final class StatusReport {
  private static final int MAX_LISTED_NODES = 30;
  private static final int MAX_LISTED_DRIVES = 48;

  /** The findings of one kind that are shown without details, such as those of full disks. */
  private static final int MAX_ALIKE = 5;

  /** A younger verdict on the drives needs no remark on its age. */
  private static final int FRESH_SECONDS = 60;

  private StatusReport() {}

  public static String of(StatusView status, boolean isDetailed) {
    var text =
        new StringBuilder(
            switch (status.health()) {
              case OK -> "OK: everything works.\n\n";
              case WARNING -> "WARNING: everything works, but something needs attention.\n\n";
              case CRITICAL ->
                  "CRITICAL: something does not work, or the next failure may lose data.\n\n";
            });
    text.append(findings(status.findings(), isDetailed ? Integer.MAX_VALUE : MAX_ALIKE));
    text.append(status.findings().isEmpty() ? "" : "\n").append(drives(status)).append('\n');
    if (isDetailed || status.classes().size() > 1) {
      text.append(classes(status)).append('\n');
    }
    if (!status.hasLocalDisks()
        && (isDetailed || !status.azs().stream().allMatch(StatusEvaluation.Az::hasNoEffect))) {
      text.append(azs(status)).append('\n');
    }
    if (isDetailed) {
      text.append(index(status.index())).append('\n');
      text.append(status.links().isEmpty() ? "" : new Links(status.links()).table() + "\n");
      status.space().ifPresent(space -> text.append(space.text()).append('\n'));
    }
    Stream.concat(figures(status), work(status))
        .filter(line -> isDetailed || line.isNotable)
        .forEach(line -> text.append(line.format()));
    text.append("\nS3 requests are answered at " + status.endpoint() + ".")
        .append(isDetailed ? "\n" : " 'ninebark status --details' shows more.\n");
    if (!status.work().isBackgroundLeader()) {
      text.append(
          "Another gateway does the background work. Its 'status' has the current figures.\n");
    }
    return text.toString();
  }

  private static String findings(List<Finding> all, int maxAlike) {
    var totals = all.stream().collect(Collectors.groupingBy(Finding::kind, Collectors.counting()));
    var counts = new HashMap<String, Integer>();
    var text = new StringBuilder();
    for (var finding : all) {
      var label = "%-10s".formatted(FindingText.label(finding.level()));
      // Servers before release 0.4.0 name no kinds.
      int before = finding.kind().isEmpty() ? 0 : counts.merge(finding.kind(), 1, Integer::sum) - 1;
      if (before < maxAlike) {
        text.append(labelled(label, finding.what()))
            .append(labelled("          -> ", finding.remedy()));
      } else if (before == maxAlike) {
        text.append(
            labelled(
                label,
                "and %d more of this kind, which --details lists"
                    .formatted(totals.get(finding.kind()) - maxAlike)));
      }
    }
    return text.toString();
  }

  /** Only a terminal gets line breaks, because scripts search the report line by line. */
  private static String labelled(String label, String text) {
    return Terminal.isPresent() ? Terminal.wrap(label, text) : label + text + "\n";
  }

  private record Line(String name, boolean isNotable, String text) {
    String format() {
      var lines = new StringBuilder();
      text.lines()
          .forEach(
              one -> lines.append(labelled("%-15s".formatted(lines.isEmpty() ? name : ""), one)));
      return lines.toString();
    }
  }

  private static Stream<Line> figures(StatusView status) {
    var summary = new StatusSummary(status);
    var lines = new ArrayList<Line>();
    lines.add(new Line("may fail", true, summary.mayFail()));
    status
        .verdict()
        .filter(verdict -> verdict.disksMaySleep() && verdict.ageSeconds() > FRESH_SECONDS)
        .map(verdict -> Amounts.span(Duration.ofSeconds(verdict.ageSeconds())))
        .ifPresent(age ->
            lines.add(
                new Line(
                    "last tested",
                    true,
                    "the drives may sleep, and all have worked within the last "
                        + age
                        + "; to test them now: 'ninebark disk probe'")));
    status
        .durability()
        .ifPresent(figures -> {
          lines.add(new Line("durability", true, durability(figures, status)));
          figures.advice().ifPresent(advice -> lines.add(new Line("", false, "-> " + advice)));
          // Further lines say what had to be assumed.
          figures
              .drives()
              .ifPresent(text -> lines.add(new Line("drives", text.contains("\n"), text)));
        });
    lines.add(new Line("usable space", true, summary.usableSpace()));
    status.classes().stream()
        .filter(one -> one.refusal().isEmpty() && !one.names().contains(StorageClasses.STANDARD))
        .forEach(one ->
            lines.add(
                new Line(
                    "",
                    true,
                    "or " + Amounts.bytes(one.usableBytes()) + " in " + one.names().getFirst())));
    status
        .outlook()
        .ifPresent(it -> lines.add(new Line("full", true, it.when() + ", " + it.basis())));
    lines.add(
        new Line(
            "used space",
            true,
            status
                .space()
                .map(SpaceView::summary)
                .orElse(Amounts.bytes(status.usedBytes()) + ", parity included")));
    return lines.stream();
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
            now.map(it ->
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
        .forEach((az, some) ->
            table.row(
                az,
                some.stream().filter(node -> node.error().isEmpty()).count() + " of " + some.size(),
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
    for (var node :
        status.nodes().stream().sorted(NaturalOrder.of(StatusView.Node::node)).toList()) {
      table.row(
          node.node(),
          node.az(),
          node.error().isEmpty()
              ? "online"
              : node.maintenanceEnd().isPresent() ? "maintenance" : "OFFLINE",
          node.onlineDisks() + " of " + node.disks());
    }
    return table.text();
  }

  /** Returns a row for each drive, which its folders share while they are in the same state. */
  private static String drives(StatusView status) {
    Function<StatusView.Disk, String> machine =
        disk -> status.hasLocalDisks() ? "" : disk.node() + ":";
    var rows =
        status.disks().stream()
            .sorted(NaturalOrder.of(disk -> machine.apply(disk) + disk.drive().folder()))
            .collect(
                Collectors.groupingBy(
                    disk ->
                        List.of(
                            machine.apply(disk),
                            disk.drive().mountPoint().isEmpty()
                                ? disk.disk()
                                : disk.drive().mountPoint(),
                            disk.drive().serial(),
                            state(disk)),
                    LinkedHashMap::new,
                    Collectors.toList()));
    if ((rows.size() > MAX_LISTED_DRIVES || rows.isEmpty()) && !status.hasLocalDisks()) {
      return nodes(status);
    }
    var table =
        new Table("disk", "state", "data", "size", "read errors", "write", "checksum", "device");
    var away =
        status.nodes().stream()
            .filter(node -> node.error().isPresent() && node.maintenanceEnd().isPresent())
            .map(StatusView.Node::node)
            .toList();
    for (var alike : rows.values()) {
      var first = alike.getFirst();
      var drive = first.drive();
      boolean isOffline = first.state() == DiskState.OFFLINE;
      table.row(
          machine.apply(first)
              + (drive.folder().isEmpty() ? first.disk() : drive.folder())
              + (alike.size() > 1 ? " and " + (alike.size() - 1) + " more" : ""),
          away.contains(first.node()) ? "maintenance" : state(first),
          isOffline
              ? "-"
              : Amounts.bytes(alike.stream().mapToLong(StatusView.Disk::usedBytes).sum()),
          isOffline ? "-" : Amounts.bytes(first.capacityBytes()),
          errors(alike, DriveErrors::readCount),
          errors(alike, DriveErrors::writeCount),
          errors(alike, DriveErrors::checksumCount),
          drive.device() + " " + String.join(" + ", Hardware.of(drive).serialNumbers()));
    }
    return table.text();
  }

  private static String errors(List<StatusView.Disk> disks, ToLongFunction<DriveErrors> count) {
    var known = disks.stream().flatMap(disk -> disk.errors().stream()).toList();
    return known.isEmpty() ? "-" : Long.toString(known.stream().mapToLong(count).sum());
  }

  private static String state(StatusView.Disk disk) {
    if (disk.state() != DiskState.UP) {
      return disk.state().description();
    }
    return disk.restoration().isPresent() ? "rebuilding" : disk.leaving() ? "draining" : "online";
  }

  private static String durability(DurabilityStatus.Figures figures, StatusView status) {
    if (figures.nines() <= 0 && status.health() != Finding.Level.CRITICAL) {
      return "unknown until the shards are verified";
    }
    return new Nines(figures.nines())
        + " nines against failing drives"
        + (status.hasLocalDisks()
            ? ""
            : ", " + new Nines(figures.ninesWithAzLoss()) + " if AZs can be destroyed")
        + figures
            .assumedRebuildRate()
            .map(rate -> ", assuming rebuilds at " + Math.round(rate / 1e6) + " MB/s")
            .orElse("");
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
    workers.forEach((name, status) ->
        status.failure().ifPresent(it -> failing.add(name + " (" + it.reason() + ")")));
    var waiting = new ArrayList<String>();
    workers.forEach((name, status) -> {
      if (status.backlog().age().toMinutes() > 0) {
        waiting.add(name + " for " + Amounts.span(status.backlog().age()));
      }
    });
    return workers.size()
        + " running; "
        + (failing.isEmpty() ? "none is failing" : "retrying: " + String.join(", ", failing))
        + (waiting.isEmpty() ? "" : "; due work has been waiting: " + String.join(", ", waiting));
  }

  private static Stream<Line> work(StatusView status) {
    var work = status.work();
    int repairs = work.repairsByRemainingRedundancy().values().stream().mapToInt(it -> it).sum();
    int urgent = work.repairsByRemainingRedundancy().getOrDefault(0, 0);
    var lines =
        Stream.of(
            new Line(
                "scrubbing",
                work.isBackgroundLeader(),
                work.oldestUnverified()
                    .map(at ->
                        "all data was written or verified in the last "
                            + Amounts.span(at, status.at()))
                    .orElse("nothing to verify")),
            new Line(
                "repair",
                repairs > 0,
                repairs == 0
                    ? "nothing to repair"
                    : Amounts.count(repairs, "stripe waits", "stripes wait")
                        + (urgent == 0
                            ? ""
                            : ", " + urgent + " of them with the highest priority")),
            new Line(
                "rebuild",
                false,
                "a failed drive takes about "
                    + Amounts.span(Duration.ofSeconds(status.rebuildSeconds()))
                    + " to rebuild"),
            new Line(
                "lifecycle",
                work.lifecycleOverdueSeconds() > 0,
                work.lifecycleOverdueSeconds() == 0
                    ? "on time"
                    : "late by "
                        + Amounts.span(Duration.ofSeconds(work.lifecycleOverdueSeconds()))),
            new Line(
                "re-encoding",
                work.dailyReencoding().filter(StatusView.DailyReencoding::running).isPresent(),
                work.dailyReencoding()
                    .map(run -> dailyReencoding(run, status.at()))
                    .orElse("not started yet")),
            new Line(
                "rebalancing",
                work.rebalancing() || status.disks().stream().anyMatch(StatusView.Disk::leaving),
                work.movingGroups() == 0
                    ? work.rebalancing() ? "starting" : "idle"
                    : Amounts.count(work.movingGroups(), "placement group") + " moving"),
            new Line(
                "workers",
                work.workers().values().stream().anyMatch(one -> one.failure().isPresent()),
                workers(work.workers())));
    return Stream.concat(
        lines,
        work
            .abandonedUploads()
            .filter(total -> total.objects() > 0)
            .map(StatusReport::uploads)
            .stream());
  }

  private static Line uploads(Query.Count abandoned) {
    var count =
        Amounts.count(
            abandoned.objects(),
            "abandoned multipart upload takes",
            "abandoned multipart uploads take");
    return new Line(
        "uploads",
        true,
        count + " " + Amounts.bytes(abandoned.bytes()) + "; 'ninebark bucket uploads' lists them");
  }
}
