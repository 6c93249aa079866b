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
  /** A snapshot of a machine, whose logs end before these indexes. */
  private record Backup(Machine machine, Map<UUID, Long> ends) {
    Path folder() {
      return machine.folder.resolveSibling("backup");
    }
  }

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
            .allMatch(
                group ->
                    schedule.wanted().stream()
                        .noneMatch(
                            each -> !each.equals(machine) && schedule.lacksVote(each, group)));
  }

  void loseFolder(Machine machine) throws IOException {
    if (maySuffer(machine)) {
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
    machine.kill();
    machine.drive.cutPower();
    machine.drive.forget(machine.folder);
    Folders.delete(machine.folder);
    schedule.groups().forEach(group -> schedule.invariants(group).forget(machine));
  }

  /** Takes a snapshot of a machine, and reverts to it as soon as its data drive knows better. */
  void revert(Machine machine) throws IOException {
    if (backup.isEmpty() && machine.index.isPresent() && maySuffer(machine)) {
      var ends = new TreeMap<UUID, Long>();
      schedule.groups().forEach(group -> ends.put(group, schedule.invariants(group).lastIndex()));
      backup = Optional.of(new Backup(machine, ends));
      copy(machine.folder, backup.get().folder());
      restoreWhenWitnessed();
    }
  }

  private void restoreWhenWitnessed() {
    if (backup.isEmpty() || !schedule.faults.isActive()) {
      return;
    }
    var reverted = backup.get().machine;
    try {
      if (maySuffer(reverted) && hasWitness(backup.get())) {
        erase(reverted);
        Files.move(backup.get().folder(), reverted.folder);
        backup = Optional.empty();
        schedule.count("reverts");
        reverted.start();
      } else {
        schedule.after(Duration.ofSeconds(1), this::restoreWhenWitnessed);
      }
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private static boolean hasWitness(Backup taken) throws IOException {
    var file = taken.machine.disk.resolve("drive-positions");
    var positions = Files.exists(file) ? Files.readString(file) : "";
    return taken.ends.entrySet().stream()
        .allMatch(
            end -> {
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
