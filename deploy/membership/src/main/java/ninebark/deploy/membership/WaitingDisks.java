package ninebark.deploy.membership;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Reports;
import ninebark.storagenode.DiskLocation;

/**
 * The row of the index for the disks that a machine that only stores wants to add.
 *
 * <p>New disks can change the codes of the whole store, and the store cannot verify what such a
 * machine says about them. So they need the owner's consent. The invitation gives it for the first
 * disks of a machine, and {@code ninebark node accept} for all later ones.
 *
 * @param consent the losses that the first disks may cause; present from the admission until then
 * @param disks the disks that the machine has reported without a sufficient consent
 */
record WaitingDisks(Optional<Set<JoinReview.Loss>> consent, List<DiskLocation> disks) {
  static final WaitingDisks NONE = new WaitingDisks(Optional.empty(), List.of());

  private static final String ROWS = "waiting-disks/";

  static WaitingDisks read(Index index, Machine machine) throws IOException {
    return Reports.compute(index, rows -> rows.get(ROWS + machine.key()))
        .map(text -> AdminJson.read(text, WaitingDisks.class))
        .orElse(NONE);
  }

  /** Returns the number of waiting disks, by the name of each member that has some. */
  static Map<String, Integer> countWaiting(Index index, Machines machines) throws IOException {
    var counts = new HashMap<String, Integer>();
    if (machines.members().stream().allMatch(Machine::holdsKeys)) {
      return counts;
    }
    for (var row : index.query(new Query.ListReports(ROWS))) {
      int count = AdminJson.read(row.text(), WaitingDisks.class).disks.size();
      machines
          .withKey(row.name().substring(ROWS.length()))
          .filter(one -> !one.isRemoved() && count > 0)
          .ifPresent(one -> counts.put(one.name(), count));
    }
    return counts;
  }

  void save(Index index, Machine machine) throws IOException {
    Reports.save(index, ROWS + machine.key(), equals(NONE) ? "" : AdminJson.write(this));
  }
}
