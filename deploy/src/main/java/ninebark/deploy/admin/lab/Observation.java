package ninebark.deploy.admin.lab;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import ninebark.deploy.setup.text.Table;

/** The drives of the lab's store and the shards of its sample, at one moment. Pure. */
record Observation(List<Drive> drives, List<Shard> shards) {
  /**
   * A drive as the store reports it.
   *
   * @param name its folder below {@code disks}, such as {@code az-1/disk-0}
   * @param isGivenUp true if the store no longer waits for it
   * @param damageCount damaged places that the store has found on it
   */
  record Drive(String name, boolean isOnline, boolean isGivenUp, long damageCount) {}

  enum State {
    INTACT,
    /** The file has wrong bytes. The store may not know it yet. */
    CORRUPT,
    /** The drive works, but does not have the shard yet. */
    MISSING,
    /** The drive's AZ is stopped. */
    STOPPED,
    DESTROYED
  }

  record Shard(int index, String drive, State state) {}

  int count(State state) {
    return (int) shards.stream().filter(shard -> shard.state == state).count();
  }

  boolean isReadable() {
    return count(State.INTACT) >= LabStore.DATA_SHARDS;
  }

  boolean isLost() {
    return count(State.INTACT) + count(State.STOPPED) < LabStore.DATA_SHARDS;
  }

  boolean allDrives(Predicate<String> named, Predicate<Drive> condition) {
    return drives.stream().filter(drive -> named.test(drive.name)).allMatch(condition);
  }

  /** Returns what the store has noticed and done since an earlier observation. */
  List<String> changesSince(Observation before) {
    var changes = new ArrayList<String>();
    for (var drive : drives) {
      var was =
          before.drives.stream()
              .filter(one -> one.name.equals(drive.name))
              .findFirst()
              .orElse(drive);
      if (drive.isOnline != was.isOnline) {
        changes.add(
            "detected: %s is %s".formatted(drive.name, drive.isOnline ? "online" : "offline"));
      }
      // A drive that returns reports its earlier damage again.
      if (was.isOnline && drive.damageCount > was.damageCount) {
        changes.add("detected: a wrong checksum on " + drive.name);
      }
      if (drive.isGivenUp && !was.isGivenUp) {
        changes.add("given up: %s was offline for too long".formatted(drive.name));
      }
    }
    for (var shard : shards) {
      var was = before.shards.get(shard.index);
      if (shard.state == State.INTACT && was.state != State.INTACT) {
        changes.add(
            was.state == State.STOPPED && was.drive.equals(shard.drive)
                ? "back: shard %d on %s, unchanged".formatted(shard.index, shard.drive)
                : "repaired: shard %d, computed from the others, is on %s"
                    .formatted(shard.index, shard.drive));
      }
    }
    return changes;
  }

  /** Returns the state of the sample in one line. */
  String summary() {
    int intact = count(State.INTACT);
    return "%d of %d shards are intact and reachable, %d are needed: %s.%n"
        .formatted(
            intact,
            shards.size(),
            LabStore.DATA_SHARDS,
            isLost()
                ? "the sample is LOST"
                : isReadable()
                    ? (intact - LabStore.DATA_SHARDS) + " to spare"
                    : "the sample is unreadable until its AZs start");
  }

  String text() {
    var table = new Table("shard", "holds", "drive", "state");
    for (var shard : shards) {
      table.row(
          shard.index,
          shard.index < LabStore.DATA_SHARDS ? "data" : "parity",
          shard.drive,
          shard.state);
    }
    return table.text() + "\n" + summary();
  }
}
