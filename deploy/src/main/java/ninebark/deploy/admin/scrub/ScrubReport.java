package ninebark.deploy.admin.scrub;

import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.stream.Collectors;
import ninebark.deploy.setup.text.NaturalOrder;
import ninebark.deploy.setup.text.Table;
import ninebark.scrubber.state.CheckTally.Count;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.units.Amounts;

/** Formats the state of scrubbing, repair and the consistency check for people. */
final class ScrubReport {
  private static final int MAX_LISTED_DISKS = 48;

  private final ScrubView view;
  private final Instant now;

  private ScrubReport(ScrubView view) {
    this.view = view;
    now = view.at();
  }

  static String of(ScrubView view) {
    var report = new ScrubReport(view);
    return report.pause()
        + (report.isLargeCluster() ? report.machines() : report.disks())
        + "\nindex files        "
        + report.index()
        + "\nrepair             "
        + report.repair()
        + "\nconsistency check  "
        + report.check()
        + "\n"
        + report.lost();
  }

  private String pause() {
    return view.pausedUntil()
        .map(until ->
            "Scrubbing is paused for %s; to continue now: 'ninebark disk scrub resume'%n%n"
                .formatted(Amounts.span(now, until)))
        .orElse("");
  }

  private boolean isLargeCluster() {
    return view.disks().size() > MAX_LISTED_DISKS
        && view.disks().stream().anyMatch(disk -> name(disk).indexOf(":/") > 0);
  }

  /** In a cluster, the name of a disk is {@code MACHINE:/PATH}, once its folder is known. */
  private static String machine(ScrubView.Disk disk) {
    int end = name(disk).indexOf(":/");
    return end < 0 ? name(disk) : name(disk).substring(0, end);
  }

  private String machines() {
    var table =
        new Table("machine", "disks", "data", "scrub pass", "all data read within", "damage");
    view.disks().stream()
        .sorted(NaturalOrder.of(ScrubReport::name))
        .collect(
            Collectors.groupingBy(ScrubReport::machine, LinkedHashMap::new, Collectors.toList()))
        .forEach((machine, own) -> {
          long damaged = own.stream().mapToLong(ScrubView.Disk::damaged).sum();
          table.row(
              machine,
              own.stream().filter(disk -> disk.state() != DiskState.OFFLINE).count()
                  + " of "
                  + own.size()
                  + " online",
              Amounts.bytes(own.stream().mapToLong(ScrubView.Disk::heldBytes).sum()),
              own.stream().filter(ScrubView.Disk::done).count() + " done",
              Amounts.span(
                  own.stream()
                      .map(ScrubView.Disk::oldestUnverified)
                      .min(Instant::compareTo)
                      .orElseThrow(),
                  now),
              damaged == 0 ? "none" : damaged + " REPAIRED OR IN REPAIR");
        });
    return table.text() + "\nWith --json, each disk is shown.\n";
  }

  private String disks() {
    var table =
        new Table("disk", "state", "data", "speed", "scrub pass", "all data read within", "damage");
    for (var disk : view.disks().stream().sorted(NaturalOrder.of(ScrubReport::name)).toList()) {
      table.row(
          name(disk),
          disk.state().description(),
          Amounts.bytes(disk.heldBytes()),
          Amounts.bytes(disk.bytesPerSecond()) + "/s",
          disk.done()
              ? "done " + Amounts.span(disk.finish(), now) + " ago"
              : "%d %%, due in %s"
                  .formatted(
                      Math.min(99, 100 * disk.checkedBytes() / Math.max(1, disk.heldBytes())),
                      Amounts.span(now, disk.finish())),
          Amounts.span(disk.oldestUnverified(), now),
          disk.damaged() == 0 ? "none" : disk.damaged() + " REPAIRED OR IN REPAIR");
    }
    return table.text();
  }

  private static String name(ScrubView.Disk disk) {
    return disk.name().orElse(disk.disk().substring(0, 8));
  }

  private String index() {
    var index = view.index();
    if (index.finished().isEmpty()) {
      return "not read since the start of this server";
    }
    return "%s read %s ago, %s"
        .formatted(
            Amounts.bytes(index.checkedBytes()),
            Amounts.span(index.finished().get(), now),
            index.damage().isEmpty()
                ? "no damage"
                : "DAMAGED ('ninebark status' says what to do): "
                    + String.join("; ", index.damage()));
  }

  private String repair() {
    var repair = view.repair();
    var waiting =
        repair.waitingByRemainingRedundancy().entrySet().stream()
            .map(entry ->
                "%s that can lose %d more shards"
                    .formatted(Amounts.count(entry.getValue(), "stripe"), entry.getKey()))
            .collect(Collectors.joining(", "));
    return (waiting.isEmpty()
            ? "nothing to repair"
            : "waiting: "
                + waiting
                + repair
                    .oldest()
                    .map(since -> ", the oldest for " + Amounts.span(since, now))
                    .orElse(""))
        + "; %s repaired since the start%s%s"
            .formatted(
                Amounts.count(repair.repairedShards(), "shard"),
                repair.offlineDisks() == 0
                    ? ""
                    : "; %s offline, %d of them failed"
                        .formatted(
                            Amounts.count(repair.offlineDisks(), "disk"), repair.failedDisks()),
                repair.networkEvent()
                    ? "; suspended: many disks went offline at once, see 'ninebark status'"
                    : "");
  }

  private String check() {
    return view.check()
            .finished()
            .map(last ->
                "%s ago: %s with %s, %d lost; %s missing, %d misplaced; %s unreferenced and deleted"
                    .formatted(
                        Amounts.span(last.ended().orElse(now), now),
                        Amounts.count(last.counts().get(Count.REFERENCED_STRIPES), "stripe"),
                        Amounts.bytes(last.counts().get(Count.REFERENCED_BYTES)),
                        last.counts().get(Count.LOST_STRIPES),
                        Amounts.count(last.counts().get(Count.MISSING_SHARDS), "shard"),
                        last.counts().get(Count.MISPLACED_SHARDS),
                        Amounts.bytes(last.counts().get(Count.ORPHAN_BYTES))))
            .orElse("not completed yet")
        + (view.check().running().isEmpty() ? "" : "; the next one is running");
  }

  private String lost() {
    if (view.check().lost().isEmpty()
        && view.check()
            .finished()
            .filter(last -> last.counts().get(Count.LOST_STRIPES) > 0)
            .isPresent()) {
      return "LOST  the log from before the restart names the objects; the next check lists them here again%n"
          .formatted();
    }
    return view.check().lost().stream()
        .map(lost ->
            "LOST  %s, stripe %s of %s%n"
                .formatted(
                    lost.object().orElse("unknown object"),
                    lost.stripe(),
                    Amounts.bytes(lost.bytes())))
        .collect(Collectors.joining());
  }
}
