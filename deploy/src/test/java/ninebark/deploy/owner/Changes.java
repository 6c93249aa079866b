package ninebark.deploy.owner;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.membership.JoinOptions;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;
import tools.jackson.databind.json.JsonMapper;

/**
 * The changes of drives and machines, as DISKS.md and GROW.md describe them. Each method returns
 * when the change has begun.
 */
final class Changes {

  /** The sizes of drives without their reserve. */
  private static final List<Integer> MEBIBYTES = List.of(16, 16, 20, 28, 56);

  /** The further space that a data folder and the compaction of a larger drive take. */
  private static final int DATA_FOLDER_MEBIBYTES = 20;

  private final Rack rack;
  private final Script script;
  private final Random random;
  private final boolean hasEqualDrives;
  private final Set<String> lostMachines = new HashSet<>();
  private Optional<Volume> leavingDrive = Optional.empty();
  private Optional<String> leavingMachine = Optional.empty();

  Changes(Rack rack, Script script, Random random) {
    this.rack = rack;
    this.script = script;
    this.random = random;
    hasEqualDrives =
        random.nextInt(3) == 0
            || script.steps().stream().anyMatch(step -> step.act() == Script.Act.UNPLUG_DRIVES);
  }

  private int anySize() {
    return (hasEqualDrives ? MEBIBYTES.getFirst() : Script.pick(random, MEBIBYTES))
        + (script.layout() == Script.Layout.ONLY_DRIVES
            ? Computer.INDEX_RESERVE_MEBIBYTES + DATA_FOLDER_MEBIBYTES
            : Computer.RESERVE_MEBIBYTES);
  }

  Computer buyComputer(int driveCount) throws IOException {
    var computer = rack.buyComputer(script.layout() != Script.Layout.ONLY_DRIVES);
    while (script.layout() != Script.Layout.ONE_FOLDER && computer.drives.size() < driveCount) {
      rack.buyDrive(computer, anySize());
    }
    return computer;
  }

  void addDrive(Computer computer) throws Exception {
    for (int left = computer.drives.isEmpty() ? script.driveCount() : 1; left > 0; left--) {
      rack.buyDrive(computer, anySize());
    }
    rack.restart(List.of(computer));
  }

  /**
   * Starts one machine with a parity, so that the others disagree, and then agrees to its codes.
   */
  void chooseParity(Computer computer) throws Exception {
    if (computer.settings.containsKey("classes")) {
      // A scheme leaves no choice.
      return;
    }
    int parity = random.nextInt(1, Math.clamp(rack.volumesWithShards().size() / 2, 1, 3) + 1);
    var before = rack.status().codes();
    computer.settings.put("durability", "{parity: {STANDARD: %d}}".formatted(parity));
    rack.restart(List.of(computer));
    assertThat(rack.status().codes()).as("the codes before the owner agrees").isEqualTo(before);
    rack.insist("/codes/change", "accept-less-protection=true&parity=" + parity);
    assertThat(rack.status().codes()).endsWith("," + parity + ")");
    // The store must remember the choice.
    computer.settings.remove("durability");
  }

  void drain(Volume drive) {
    leavingDrive = Optional.of(drive).filter(_ -> beginDrain("disk=" + drive.path()));
  }

  void drainAndCancel(Volume drive, Duration delay) {
    if (beginDrain("disk=" + drive.path())) {
      Pace.pause(delay);
      rack.insist("/disks/cancel", "disk=" + drive.path());
    }
  }

  void drain(Computer computer) {
    // A machine cannot remove itself, so the owner must not work at this machine.
    rack.computers.remove(computer);
    rack.computers.add(computer);
    leavingMachine = Optional.of(computer.name).filter(name -> beginDrain("node=" + name));
  }

  /**
   * Returns false if the store refuses the drain for one of the reasons that an owner can expect.
   */
  private boolean beginDrain(String selection) {
    var isAccepted = new AtomicBoolean();
    Waiting.awaitAsserted(
        History.TIMEOUT,
        () -> {
          var response =
              rack.gateway().admin("/disks/drain", selection + "&accept-less-protection=true");
          isAccepted.set(response.status() == 200);
          if (!isAccepted.get()) {
            assertThat(response.text())
                .containsPattern(
                    rack.computers.getFirst().settings.containsKey("classes")
                        ? "scheme|STANDARD"
                        : "at least two disks");
          }
        });
    Journal.note((isAccepted.get() ? "drains " : "may not drain ") + selection);
    return isAccepted.get();
  }

  /**
   * Removes the drained drive or machine if the store allows it, and returns true if none is left.
   */
  boolean finishDrains() throws Exception {
    if (leavingDrive.isPresent() && remove(leavingDrive.get())) {
      leavingDrive = Optional.empty();
    }
    if (leavingMachine.isPresent()
        && rack.attempt("/disks/remove", "node=" + leavingMachine.get())) {
      rack.destroy(rack.named(leavingMachine.get()).orElseThrow());
      leavingMachine = Optional.empty();
    }
    return leavingDrive.isEmpty() && leavingMachine.isEmpty();
  }

  boolean remove(Volume drive) throws Exception {
    // An earlier attempt may have succeeded after its timeout.
    if (!rack.attempt("/disks/remove", "disk=" + drive.path())
        && rack.status().disks().stream().anyMatch(disk -> disk.isOn(drive))) {
      return false;
    }
    pull(drive);
    rack.holder(drive).drives.remove(drive);
    rack.start();
    return true;
  }

  private boolean hasDataFolder(Volume drive) {
    return rack.service(rack.holder(drive)).store().data().root().startsWith(drive.path());
  }

  private void pull(Volume drive) throws Exception {
    Journal.note("pulls " + drive);
    if (hasDataFolder(drive)) {
      rack.stop(List.of(rack.holder(drive)));
    }
    rack.destroy(drive);
  }

  /**
   * Releases a working drive and takes it out. The advice of {@code status} leads to the new drive.
   */
  void release(Volume drive) throws Exception {
    if (!hasDataFolder(drive)) {
      rack.insist("/disks/replace", "disk=" + drive.path());
      awaitOffline(drive);
    }
    lose(drive);
  }

  void lose(Volume drive) throws Exception {
    boolean needsRecovery = hasDataFolder(drive) && rack.status().announcesRecoveryAfter(1);
    pull(drive);
    if (needsRecovery) {
      rack.recoverIndex();
    }
    rack.start();
    awaitOffline(drive);
  }

  private void awaitOffline(Volume volume) throws Exception {
    History.await(
        rack,
        "notices the loss of " + volume,
        status ->
            status.disks().stream()
                .filter(disk -> disk.isOn(volume))
                .allMatch(Status.Disk::isOffline));
  }

  /** Lets some sectors fail for good, and waits for the scrub, as a month would. */
  void breakSectors(Volume drive) throws Exception {
    rack.hasLostDrives = true;
    drive.breakSectors(random);
    var before = JsonMapper.shared().readTree(rack.insist("/scrub/start", "")).required("at");
    var began = Instant.parse(before.asString());
    Waiting.await(
        History.TIMEOUT,
        () ->
            JsonMapper.shared()
                .readTree(rack.insist("/scrub", ""))
                .required("disks")
                .valueStream()
                .allMatch(disk ->
                    disk.required("done").asBoolean()
                        && !Instant.parse(disk.required("finish").asString()).isBefore(began)));
  }

  void giveUp(Volume drive) throws Exception {
    lose(drive);
    rack.insist("/disks/fail", "disk=" + drive.path());
  }

  void replace(Volume dead) throws IOException {
    if (rack.attempt("/disks/replace", "disk=" + dead.path())) {
      Collections.replaceAll(
          rack.holder(dead).drives, dead, rack.mount(new Volume(dead.path(), anySize())));
    }
  }

  /** Mounts all drives of a machine at new paths, or each at the path of its neighbour. */
  void remount(Computer computer, boolean swaps) throws Exception {
    rack.stop(List.of(computer));
    var drives = computer.drives;
    var paths = drives.stream().map(Volume::path).toList();
    for (int at = 0; at < drives.size(); at++) {
      drives.set(at, rack.move(drives.get(at), rack.newPath("d")));
    }
    Collections.rotate(drives, 1);
    for (int at = 0; swaps && at < drives.size(); at++) {
      drives.set(at, rack.move(drives.get(at), paths.get(at)));
    }
    rack.start();
  }

  void loseDataFolder(Computer computer) throws Exception {
    if (computer.systemDisk.isEmpty()) {
      lose(computer.drives.stream().filter(this::hasDataFolder).findFirst().orElseThrow());
      return;
    }
    rack.restore(rack.image());
    var disk = computer.systemDisk.orElseThrow();
    rack.destroy(disk);
    rack.mount(disk);
    if (rack.computers.size() == 2) {
      // The status has warned that the index of two machines needs both.
      var other =
          rack.computers.stream()
              .filter(one -> !one.name.equals(computer.name))
              .findFirst()
              .orElseThrow();
      CommandOutput.recover(
          "index", "--from-replica", "--yes", "--config=" + rack.configFile(other));
    }
    rack.start();
  }

  /** Begins a join. A machine that replaces a lost machine has only two drives. */
  void join(Optional<String> replaced) throws Exception {

    buyComputer(replaced.isPresent() ? 2 : Math.max(2, script.driveCount() - random.nextInt(3) / 2))
        .options
        .put(JoinOptions.TOKEN_VARIABLE, invite(replaced));
    rack.turnOn(rack.computers);
  }

  private String invite(Optional<String> replaced) {
    var query =
        "accept-less-space=true&accept-less-protection=true"
            + replaced.map(name -> "&replace=" + name).orElse("");
    return JsonMapper.shared()
        .readTree(rack.insist("/nodes/invite", query))
        .required("token")
        .asString();
  }

  /**
   * Kills and starts all servers. A single server forgets its tokens, so its owner makes another.
   */
  void kill() throws Exception {
    Journal.note("kills all servers");
    rack.restore(rack.image());
    var first = rack.computers.getFirst();
    if (rack.computers.size() > 1
        && !DiskFolders.hasMembership(ConfigFile.read(rack.configFile(first)))) {
      rack.turnOn(List.of(first));
      rack.computers.getLast().options.put(JoinOptions.TOKEN_VARIABLE, invite(Optional.empty()));
    }
    rack.start();
  }

  void replaceIfLost(String machine) throws Exception {
    if (lostMachines.remove(machine)) {
      join(Optional.of(machine));
      rack.start();
    }
  }

  void lose(Computer computer) throws Exception {
    lostMachines.add(computer.name);
    rack.destroy(computer);
    History.await(
        rack,
        "notices the loss of " + computer,
        status -> status.says("machine " + computer.name + " is offline"));
    History.await(
        rack,
        "counts no copy of the index on " + computer,
        _ ->
            JsonMapper.shared()
                    .readTree(rack.insist("/durability/live", ""))
                    .findValue("indexCopies")
                    .asInt()
                <= rack.computers.size());
  }

  /** Loses all other machines. The survivor gets the drives of all but one of them. */
  void continueAlone(Computer survivor) throws Exception {
    rack.stop(rack.computers);
    var lost = rack.computers.stream().filter(one -> !one.equals(survivor)).toList();
    for (var computer : lost) {
      if (!computer.equals(lost.getFirst())) {
        survivor.drives.addAll(computer.drives);
        computer.drives.clear();
      }
      rack.destroy(computer);
    }
    CommandOutput.recover("store", "--alone", "--yes", "--config=" + rack.configFile(survivor));
    rack.start();
  }

  void changeAddresses(List<Computer> moving) throws Exception {
    rack.stop(moving);
    for (var computer : moving) {
      computer.takeNewAddress();
      computer.options.put(
          JoinOptions.PEERS_VARIABLE,
          rack.computers.getFirst().options.get(JoinOptions.ADDRESS_VARIABLE));
    }
    rack.turnOn(rack.computers);
  }
}
