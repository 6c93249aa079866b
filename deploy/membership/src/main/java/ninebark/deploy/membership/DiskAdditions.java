package ninebark.deploy.membership;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import ninebark.storagenode.DiskLocation;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds the {@link WaitingDisks} of all machines to the cluster map, in one change. Only the
 * background leader does this, so a crowd of new machines costs as many plans as a single machine,
 * and its data moves only once.
 *
 * <p>Threads: one.
 */
final class DiskAdditions {
  private static final Logger LOG = LoggerFactory.getLogger(DiskAdditions.class);

  /** For so many rounds, the others wait for machines that were admitted and are still starting. */
  static final int MAX_GATHERING_ROUNDS = 60;

  private final MapChanges changes;

  /** The machines that were waited for in vain. They may never start, so they delay only once. */
  private final Set<Machine> overdue = new HashSet<>();

  private int gatheringRounds;

  DiskAdditions(MapChanges changes) {
    this.changes = changes;
  }

  /** Runs one round, and returns true if further disks are expected soon. */
  boolean run() throws IOException {
    var rows = WaitingDisks.readAll(changes.index(), changes.machines().get());
    rows.values().removeIf(row -> row.disks().isEmpty());
    var starting = new HashSet<>(changes.membersWithoutDisks());
    overdue.retainAll(starting);
    starting.removeAll(rows.keySet());
    starting.removeAll(overdue);
    rows.values().removeIf(row -> row.consent().isEmpty());

    if (!starting.isEmpty() && gatheringRounds++ < MAX_GATHERING_ROUNDS) {
      return true;
    }
    overdue.addAll(starting);
    gatheringRounds = 0;
    if (!rows.isEmpty()) {
      add(rows);
    }
    return false;
  }

  private void add(Map<Machine, WaitingDisks> rows) throws IOException {
    var refusal = addTogether(rows);
    if (refusal.isPresent() && rows.size() > 1) {
      // One machine must not keep the others out.
      for (var row : rows.entrySet()) {
        add(Map.of(row.getKey(), row.getValue()));
      }
      return;
    }
    for (var row : rows.entrySet()) {
      var machine = row.getKey();
      refusal.ifPresent(
          reason -> LOG.warn("the disks of {} are not added: {}", machine.name(), reason));
      var left =
          refusal.isEmpty()
              ? WaitingDisks.NONE
              : new WaitingDisks(Optional.empty(), row.getValue().disks());
      // Other disks that the machine has reported meanwhile must stay in its row.
      var _ =
          WaitingDisks.update(
              changes.index(), machine, now -> now.equals(row.getValue()) ? left : now);
    }
  }

  /** Returns the reason if nothing was added. */
  private Optional<String> addTogether(Map<Machine, WaitingDisks> rows) throws IOException {
    try {
      var map = changes.map().refresh();
      var disks = new ArrayList<DiskLocation>();
      for (var row : rows.entrySet()) {
        disks.addAll(changes.label(row.getKey(), row.getValue().disks()));
      }
      // An earlier leader may have stopped before it has deleted the rows.
      disks.removeIf(disk -> map.location(disk.disk()).isPresent());
      if (disks.isEmpty()) {
        return Optional.empty();
      }
      var refusal = refusal(rows, disks);
      if (refusal.isEmpty()) {
        changes.followList(disks);
        LOG.info(
            "added {} disks of {}",
            disks.size(),
            String.join(", ", rows.keySet().stream().map(Machine::name).toList()));
      }
      return refusal;
    } catch (UnusableDisksException unusable) {
      return Optional.of(unusable.getMessage());
    }
  }

  /** A machine's real disks may differ from the drives that it has named in its application. */
  private Optional<String> refusal(Map<Machine, WaitingDisks> rows, List<DiskLocation> disks)
      throws IOException {
    var consents =
        rows.keySet().stream()
            .filter(machine -> !machine.holdsKeys())
            .map(machine -> rows.get(machine).consent().orElseThrow())
            .toList();
    if (consents.isEmpty()) {
      return Optional.empty();
    }
    var result = changes.preview(disks);
    return consents.stream()
        .flatMap(consent -> JoinReview.refusal(result, consent, DiskConsent.COMMAND).stream())
        .findFirst();
  }
}
