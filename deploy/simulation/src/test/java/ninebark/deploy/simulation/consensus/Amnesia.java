package ninebark.deploy.simulation.consensus;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Pattern;
import ninebark.storagenode.file.Folders;

/**
 * Makes machines forget what they have acknowledged, as far as the index promises to survive that:
 * one machine at a time, and after a revert its data drive knows better.
 */
final class Amnesia {
  /** A snapshot of a machine, whose logs do not reach beyond these indexes. */
  private record Backup(Machine machine, Map<UUID, Long> ends) {
    Path folder() {
      return machine.folder.resolveSibling("backup");
    }
  }

  private static final Duration INTERVAL = Duration.ofMillis(500);

  private final Schedule schedule;
  private Optional<Backup> backup = Optional.empty();
  private Optional<Machine> victim = Optional.empty();

  Amnesia(Schedule schedule) {
    this.schedule = schedule;
  }

  /** Returns the machine that has forgotten something in this schedule. */
  Optional<Machine> victim() {
    return victim;
  }

  /** A replica that joins or resyncs does not vote either, so the group must have none. */
  private boolean maySuffer(Machine machine) {
    return victim.orElse(machine).equals(machine)
        && schedule.operator.isReady()
        && schedule.groups().stream()
            .allMatch(group ->
                schedule.wanted().stream()
                    .noneMatch(each -> !each.equals(machine) && schedule.lacksVote(each, group)));
  }

  void loseFolder(Machine machine) throws IOException {
    if (maySuffer(machine)) {
      machine.cutPower();
      erase(machine);
      if (schedule.random.nextBoolean()) {
        machine.drive.forget(machine.disk);
        Folders.delete(machine.disk);
      }
      machine.isFounder = false;
      backup = Optional.empty();
      schedule.count("lost folders");
    }
  }

  private void erase(Machine machine) throws IOException {
    schedule.log("{} loses its files", machine);
    victim = Optional.of(machine);
    machine.drive.forget(machine.folder);
    Folders.delete(machine.folder);
    schedule.groups().forEach(group -> schedule.invariants(group).forget(machine));
  }

  /**
   * Takes a snapshot of a machine, and reverts to it at a critical moment, once its data drive
   * knows better.
   */
  void revert(Machine machine) throws IOException {
    if (backup.isEmpty() && machine.index.isPresent() && maySuffer(machine)) {
      var ends = new TreeMap<UUID, Long>();
      schedule
          .groups()
          .forEach(group ->
              ends.put(
                  group, Math.max(machine.highestIndex, schedule.invariants(group).lastIndex())));
      backup = Optional.of(new Backup(machine, ends));
      copy(machine.folder, backup.get().folder());
      awaitWitness(backup.get());
    }
  }

  private void awaitWitness(Backup taken) {
    if (mayRestore(taken)) {
      schedule.faults.amidChange(taken.machine, INTERVAL, () -> restore(taken));
    } else if (schedule.faults.isActive()) {
      schedule.after(INTERVAL, () -> awaitWitness(taken));
    }
  }

  private boolean mayRestore(Backup taken) {
    try {
      return backup.equals(Optional.of(taken))
          && schedule.faults.isActive()
          && maySuffer(taken.machine)
          && hasWitness(taken);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private void restore(Backup taken) {
    if (!mayRestore(taken)) {
      return;
    }
    try {
      taken.machine.cutPower();
      if (!hasWitness(taken)) {
        schedule.log(
            "{} is not reverted, because its data drive had not fsynced its positions",
            taken.machine);
        backup = Optional.empty();
        taken.machine.start();
        return;
      }
      erase(taken.machine);
      Files.move(taken.folder(), taken.machine.folder);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
    backup = Optional.empty();
    schedule.count("reverts");
    schedule.groups().forEach(group -> schedule.invariants(group).reverted(taken.machine));
    if (schedule.random.nextBoolean()) {
      schedule.faults.blackOut();
    }
    taken.machine.start();
    schedule.after(INTERVAL.dividedBy(2), () -> schedule.network.repeatOldMessages(taken.machine));
  }

  private static boolean hasWitness(Backup taken) throws IOException {
    var file = taken.machine.disk.resolve("drive-positions");
    var positions = Files.exists(file) ? Files.readString(file) : "";
    return taken.ends.entrySet().stream()
        .allMatch(end -> {
          var line = Pattern.compile(end.getKey() + " (\\d+)").matcher(positions);
          return line.find() && Long.parseLong(line.group(1)) > end.getValue();
        });
  }

  private static void copy(Path from, Path to) throws IOException {
    Folders.delete(to);
    try (var files = Files.walk(from)) {
      for (var file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }
}
