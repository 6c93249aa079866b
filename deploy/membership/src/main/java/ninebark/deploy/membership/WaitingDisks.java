package ninebark.deploy.membership;

import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Reports;
import ninebark.storagenode.DiskLocation;

/**
 * The row of the index for the disks that a member wants to add. With a consent, they wait for the
 * background leader ({@link DiskAdditions}), and without one for the owner.
 *
 * <p>The store cannot verify what a machine that only stores says about its disks, so they need the
 * owner's consent. The invitation gives it for the first disks of a machine, and {@code ninebark
 * node accept} for all later ones. A key holder consents itself, because it could write the cluster
 * map anyway.
 *
 * @param consent the losses that these disks may cause, or the first disks if none are reported yet
 * @param disks the disks that the machine has reported, and that were not in the map then
 */
record WaitingDisks(Optional<Set<JoinReview.Loss>> consent, List<DiskLocation> disks) {
  static final WaitingDisks NONE = new WaitingDisks(Optional.empty(), List.of());

  private static final String ROWS = "waiting-disks/";

  static WaitingDisks read(Index index, Machine machine) throws IOException {
    return Reports.compute(index, rows -> read(rows, machine));
  }

  private static WaitingDisks read(Reports rows, Machine machine) throws IOException {
    return rows.get(ROWS + machine.key())
        .map(text -> AdminJson.read(text, WaitingDisks.class))
        .orElse(NONE);
  }

  /** Returns the rows of the present members. */
  static Map<Machine, WaitingDisks> readAll(Index index, Machines machines) throws IOException {
    var rows = new LinkedHashMap<Machine, WaitingDisks>();
    for (var row : index.query(new Query.ListReports(ROWS))) {
      machines
          .withKey(row.name().substring(ROWS.length()))
          .filter(one -> !one.isRemoved())
          .ifPresent(one -> rows.put(one, AdminJson.read(row.text(), WaitingDisks.class)));
    }
    return rows;
  }

  /** Returns the number of disks that wait for the owner, by the name of their member. */
  static Map<String, Integer> countWaiting(Index index, Machines machines) throws IOException {
    var counts = new HashMap<String, Integer>();
    readAll(index, machines)
        .forEach((machine, row) -> {
          if (row.needsOwner()) {
            counts.put(machine.name(), row.disks.size());
          }
        });
    return counts;
  }

  boolean needsOwner() {
    return consent.isEmpty() && !disks.isEmpty();
  }

  /** Returns the row after a machine's report. A consent never passes on to other disks. */
  WaitingDisks reported(Machine machine, List<DiskLocation> now) {
    if (now.equals(disks)) {
      return this;
    }
    if (now.isEmpty()) {
      return NONE;
    }
    return new WaitingDisks(
        machine.holdsKeys()
            ? Optional.of(Set.of(JoinReview.Loss.values()))
            : consent.filter(_ -> disks.isEmpty()),
        now);
  }

  /** Changes the row of a machine atomically, and returns the result. */
  static WaitingDisks update(Index index, Machine machine, UnaryOperator<WaitingDisks> change)
      throws IOException {
    return Reports.compute(
        index,
        rows -> {
          var before = read(rows, machine);
          var after = change.apply(before);
          if (!after.equals(before)) {
            rows.put(ROWS + machine.key(), after.text());
          }
          return after;
        });
  }

  private String text() {
    return equals(NONE) ? "" : AdminJson.write(this);
  }

  void save(Index index, Machine machine) throws IOException {
    Reports.save(index, ROWS + machine.key(), text());
  }
}
