package ninebark.deploy.admin.disk;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.setup.text.NaturalOrder;
import ninebark.deploy.setup.text.Table;
import ninebark.storagenode.DiskFault;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.units.Amounts;

/**
 * All disks of the cluster map, as {@code GET /disks} and all disk commands return them, with the
 * bytes moved since the start and the reasons why placement groups wait.
 *
 * @param hasLocalDisks true if all disks are in the server that responds. Their nodes and AZs are
 *     then only names
 */
public record DisksView(
    long epoch,
    boolean hasLocalDisks,
    boolean rebalancing,
    int movingGroups,
    long movedBytes,
    Map<String, Integer> waiting,
    List<Disk> disks) {
  private static final int MAX_LISTED_DISKS = 48;

  /**
   * @param weight share of new data relative to other disks
   * @param fault a sentence for people
   * @param faultKind the same for programs
   * @param draining true if the disk is to become empty
   * @param retiring true if the disk is in the data folder of a server that has got drives. It
   *     leaves by itself when it is empty
   * @param failed true if the disk was given up
   * @param groups placement groups that the disk belongs to
   * @param departingGroups placement groups that still move data away from the disk
   * @param drained expected end of the drain
   * @param givenUp the time from which on the data of an offline disk is repaired on other disks;
   *     empty if no other disk can take it
   * @param disksOnDrive the disks on its physical drive; absent before release 0.3.0
   * @param remainingRedundancy how many more disks may fail after this disk before an object
   *     becomes unreadable; negative if some objects need this disk; empty if no placement group
   *     uses it
   */
  record Disk(
      String disk,
      String node,
      String az,
      Drive drive,
      long weight,
      DiskState state,
      Optional<String> fault,
      Optional<FaultKind> faultKind,
      boolean draining,
      boolean retiring,
      boolean failed,
      long groups,
      long departingGroups,
      long heldBytes,
      long capacityBytes,
      Optional<Instant> drained,
      Optional<Instant> givenUp,
      Optional<Integer> remainingRedundancy,
      Optional<Integer> disksOnDrive) {
    boolean isEmpty() {
      return groups + departingGroups + heldBytes == 0;
    }

    String shortId() {
      return disk.substring(0, 8);
    }
  }

  /**
   * The kinds of {@link DiskFault} that released commands know. They would fail at any other, so a
   * later kind has only its description.
   */
  public enum FaultKind {
    REPLACED,
    MISSING,
    CHANGED,
    UNREADABLE,
    READ_ONLY,
    IO_ERROR,
    STALLED,
    SLOW,
    CLOSING,
    OCCUPIED,
    REBUILDING;

    static Optional<FaultKind> of(DiskFault fault) {
      return Stream.of(values()).filter(kind -> kind.name().equals(fault.name())).findFirst();
    }
  }

  /** Returns the name by which people know a disk: its folder, in a cluster after its machine. */
  private String name(Disk disk) {
    return DiskLocation.name(disk.disk, disk.node, disk.drive.folder(), hasLocalDisks);
  }

  /** Lists the disks of a small store, and summarises those of a large cluster by machine. */
  public String text() {
    return isLong() ? machines() + "\n" + progress() : table(disks) + "\n" + progress();
  }

  /** Lists each disk of one machine, or of all machines. */
  String textOfEach(Optional<String> node) {
    var chosen = disks.stream().filter(disk -> node.orElse(disk.node).equals(disk.node)).toList();
    return chosen.isEmpty()
        ? "No disk belongs to a machine '%s'; 'ninebark node list' shows all.%n"
            .formatted(node.orElse(""))
        : table(chosen) + "\n" + progress();
  }

  private boolean isLong() {
    return !hasLocalDisks && disks.size() > MAX_LISTED_DISKS;
  }

  private Collection<List<Disk>> byMachine() {
    return disks.stream()
        .sorted(NaturalOrder.of(Disk::node))
        .collect(Collectors.groupingBy(Disk::node, LinkedHashMap::new, Collectors.toList()))
        .values();
  }

  private static String state(Disk disk) {
    return disk.failed ? "FAILED" : disk.state.description();
  }

  /** Also lists the disks that do not work although others of their machine do. */
  private String machines() {
    var table = new Table("machine", "az", "disks", "data", "size");
    var conspicuous = new ArrayList<Disk>();
    for (var own : byMachine()) {
      var states =
          own.stream()
              .collect(
                  Collectors.groupingBy(DisksView::state, TreeMap::new, Collectors.counting()));
      table.row(
          own.getFirst().node,
          own.getFirst().az,
          states.entrySet().stream()
              .map(one -> one.getValue() + " " + one.getKey())
              .collect(Collectors.joining(", ")),
          Amounts.bytes(own.stream().mapToLong(Disk::heldBytes).sum()),
          Amounts.bytes(own.stream().mapToLong(Disk::capacityBytes).sum()));
      if (states.size() > 1) {
        own.stream().filter(disk -> disk.failed || !disk.state.isSound()).forEach(conspicuous::add);
      }
    }
    return table.text()
        + (conspicuous.isEmpty()
            ? ""
            : "\n" + table(conspicuous.stream().limit(MAX_LISTED_DISKS).toList()))
        + "\n'ninebark disk list --node NAME' shows the disks of one machine, and --all shows all %d.\n"
            .formatted(disks.size());
  }

  private String table(List<Disk> listed) {
    var table =
        hasLocalDisks
            ? new Table("disk", "state", "data", "size", "id")
            : new Table("disk", "az", "state", "data", "size", "id");
    var order =
        NaturalOrder.<Disk>of(disk -> (hasLocalDisks ? "" : disk.node) + disk.drive.folder());
    for (var disk : listed.stream().sorted(order).toList()) {
      var state = state(disk);
      var data = Amounts.bytes(disk.heldBytes);
      var size = disk.capacityBytes == 0 ? "-" : Amounts.bytes(disk.capacityBytes);
      // The id tells apart the disks of a replaced machine and those of its successor.
      var label = disk.drive.after(name(disk));
      if (hasLocalDisks) {
        table.row(label, state, data, size, disk.shortId());
      } else {
        table.row(label, disk.az, state, data, size, disk.shortId());
      }
    }
    return table.text();
  }

  /** Replaces the ids of disks, which servers before release 0.5.0 send, by their names. */
  private String named(String reason) {
    var text = reason;
    for (var disk : disks) {
      text = text.replace(disk.disk, name(disk));
    }
    return text;
  }

  private String movement() {
    var retiring = disks.stream().filter(Disk::retiring).toList();
    if (movingGroups == 0 && !retiring.isEmpty()) {
      // This data is re-encoded, so the count of moved shards does not include it.
      return ("Data is moving from the data folder to the drives. The folder still holds %s of"
              + " shards, including old copies of moved data, which are erased within half an hour.%n")
          .formatted(Amounts.bytes(retiring.stream().mapToLong(Disk::heldBytes).sum()));
    }
    return "%s. This server has moved %s since its start.%n"
        .formatted(
            movingGroups > 0
                ? "Data is moving in " + Amounts.count(movingGroups, "placement group")
                : rebalancing
                    ? "Rebalancing is evening out the use of the disks"
                    : "No data is moving",
            Amounts.bytes(movedBytes));
  }

  String progress() {
    var text = new StringBuilder(movement());
    waiting.forEach((reason, count) ->
        text.append(Amounts.count(count, "placement group waits", "placement groups wait"))
            .append(": " + named(reason) + "\n"));
    for (var own : byMachine()) {
      text.append(isLong() && own.size() > 1 ? progressOfMachine(own) : progressOfDisks(own));
    }
    return text.toString();
  }

  private String progressOfMachine(List<Disk> own) {
    var node = own.getFirst().node;
    if (own.stream().allMatch(disk -> disk.givenUp.isPresent())) {
      return "Machine %s is offline. Its data is repaired on other disks from %s on, unless it returns.%n"
          .formatted(node, own.getFirst().givenUp.orElseThrow().truncatedTo(ChronoUnit.SECONDS));
    }
    if (!own.stream().allMatch(disk -> disk.draining && !disk.retiring)) {
      return progressOfDisks(own);
    }
    return own.stream().allMatch(Disk::isEmpty)
        ? "Machine %1$s is drained; remove it: 'ninebark node remove %1$s'%n".formatted(node)
        : "Machine %s is being drained: %s left, until about %s%n"
            .formatted(
                node,
                Amounts.bytes(own.stream().mapToLong(Disk::heldBytes).sum()),
                own.stream()
                    .flatMap(disk -> disk.drained.stream())
                    .max(Instant::compareTo)
                    .map(Instant::toString)
                    .orElse("?"));
  }

  private String progressOfDisks(List<Disk> own) {
    var text = new StringBuilder();
    for (var disk : own) {
      disk.givenUp.ifPresent(time ->
          text.append("Disk " + name(disk))
              .append(" is offline. Its data is repaired on other disks from ")
              .append(time.truncatedTo(ChronoUnit.SECONDS) + " on, unless it returns.\n"));
      if (disk.draining && !disk.retiring) {
        text.append("Disk " + name(disk))
            .append(
                disk.isEmpty()
                    ? " is drained; remove it: 'ninebark disk remove " + name(disk) + "'\n"
                    : " is being drained: %s left, until about %s%n"
                        .formatted(
                            Amounts.bytes(disk.heldBytes),
                            disk.drained.map(Instant::toString).orElse("?")));
      }
    }
    return text.toString();
  }
}
