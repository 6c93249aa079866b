package ninebark.deploy.simulation;

import static ninebark.deploy.simulation.ServerOwner.note;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import ninebark.deploy.setup.credentials.RootKey;

/**
 * The faults of a single server. They come in rounds, each of which begins with a server that is
 * OK. A round destroys data on no more drives than may fail, so nothing may be lost. All other
 * faults last until the end of the round, and may hit any number of drives.
 */
final class ServerFaults {
  enum Kind {
    /** The process is killed, at once or at one of its next writes. */
    KILL,
    POWER_CUT,
    /** The owner stops and starts the server. */
    RESTART,
    /** Sectors become unreadable or return wrong bytes, until they are written again. */
    BAD_SECTORS,
    /** The server starts with some of its drives, and then again with others. */
    PARTIAL_STARTS,
    /** Drives are mounted only after the start. */
    LATE_DRIVES,
    /** A drive vanishes while the server runs. */
    UNPLUGGED_DRIVE,
    /** Another program fills drives. */
    FULL_DRIVES,
    /** The machine of the provider and second site loses its power. */
    REMOTE_OUTAGE
  }

  /** The time after which {@code status} must know of a missing drive. */
  private static final Duration DETECTION_TIME = Duration.ofSeconds(15);

  /** A start refuses wrong bytes in these files, as {@code DamageMatrixTest} requires. */
  private static final Set<String> REFUSED_IF_WRONG = Set.of("FORMAT", RootKey.FILE, "credentials");

  /** The faults of this scenario. As in swarm testing, each scenario leaves some kinds out. */
  final List<Kind> kinds;

  private final Random random;
  private final SimulatedServer server;
  private final Optional<SimulatedServer> remote;
  private final SimulatedMachine machine;
  private final ServerOwner owner;

  /** True if a fault of this round allows the process to end by itself. */
  private boolean hasHitDrives;

  /** The drives that a start cannot count, because this round has damaged their proposals. */
  private final Set<SimulatedDrive> withoutVote = new HashSet<>();

  private boolean hasDamagedContainers;

  ServerFaults(
      Random random, SimulatedServer server, Optional<SimulatedServer> remote, ServerOwner owner) {
    this.remote = remote;
    this.random = random;
    this.server = server;
    this.owner = owner;
    machine = server.machine;
    var needDrives = List.of(Kind.PARTIAL_STARTS, Kind.LATE_DRIVES, Kind.UNPLUGGED_DRIVE);
    kinds =
        Stream.of(Kind.values())
            .filter(kind -> kind == Kind.POWER_CUT || random.nextInt(3) > 0)
            .filter(kind -> !machine.dataDrives.isEmpty() || !needDrives.contains(kind))
            .filter(kind -> remote.isPresent() || kind != Kind.REMOTE_OUTAGE)
            .toList();
  }

  /**
   * Runs one round, and ends all of its faults but the bad sectors.
   *
   * @param tolerance the number of drives that may fail
   */
  void runRound(int tolerance) throws IOException, InterruptedException {
    hasHitDrives = false;
    withoutVote.clear();
    hasDamagedContainers = false;
    server.exits.clear();
    pause();
    // This comes first, because an upload beside missing drives gets less redundancy.
    if (kinds.contains(Kind.BAD_SECTORS) && tolerance > 0 && random.nextInt(3) > 0) {
      for (var drive : some(machine.dataDrives, 1 + random.nextInt(tolerance))) {
        breakSectors(drive);
      }
    }
    for (int left = 1 + random.nextInt(3); left > 0; left--) {
      // Only a few of the ways to divide the drives are dangerous, so that fault needs more turns.
      boolean divides = kinds.contains(Kind.PARTIAL_STARTS) && random.nextInt(4) == 0;
      inject(divides ? Kind.PARTIAL_STARTS : kinds.get(random.nextInt(kinds.size())));
      pause();
    }
    note("the faults end");
    machine.cancelCrash();
    machine.drives().forEach(SimulatedDrive::freeForeignSpace);
    plugIn(machine.dataDrives);
    server.start();
    remote.ifPresent(SimulatedServer::start);
    if (!hasHitDrives && !server.exits.isEmpty()) {
      throw new Violation("the server has ended although its drives work: " + server.exits);
    }
  }

  /** Returns the number of drives that the last round has kept from counting for a start. */
  int lostVoteCount() {
    return withoutVote.size();
  }

  /** Returns true if the last round has put a bad sector into a container. */
  boolean hasDamagedContainers() {
    return hasDamagedContainers;
  }

  private void pause() throws InterruptedException {
    Thread.sleep(Duration.ofMillis(random.nextInt(random.nextBoolean() ? 3_000 : 30_000)));
  }

  private <T> List<T> some(List<T> all, int count) {
    var shuffled = new ArrayList<>(all);
    Collections.shuffle(shuffled, random);
    return shuffled.subList(0, Math.min(count, all.size()));
  }

  private void inject(Kind kind) throws IOException, InterruptedException {
    switch (kind) {
      case KILL -> crash(kind, server::kill);
      case POWER_CUT -> crash(kind, server::cutPower);
      case RESTART -> restartWithout(machine.dataDrives.stream().filter(this::isMissing).toList());
      case BAD_SECTORS -> {}
      case PARTIAL_STARTS -> startPartially();
      case LATE_DRIVES -> mountLate();
      case UNPLUGGED_DRIVE -> unplugOne();
      case FULL_DRIVES -> fill();
      case REMOTE_OUTAGE -> {
        note("%s", kind);
        remote.orElseThrow().cutPower();
      }
    }
  }

  private boolean isMissing(SimulatedDrive drive) {
    return !drive.isMounted();
  }

  /** A second crash may hit the start that follows the first. */
  private void crash(Kind kind, Network.Action end) throws IOException, InterruptedException {
    Network.Action crash =
        () -> {
          note("%s", kind);
          end.run();
          server.startLater();
        };
    if (random.nextBoolean()) {
      crash.run();
    }
    machine.crashAt(1 + random.nextInt(random.nextBoolean() ? 20 : 200), crash);
  }

  private void breakSectors(SimulatedDrive drive) throws IOException {
    hasHitDrives = true;
    var byKind = new TreeMap<String, List<Path>>();
    for (var file : drive.files().keySet()) {
      var kind = drive.mountPoint.relativize(file).toString().replaceAll("[0-9a-f-]{36}|\\d+", "#");
      // The loss of both copies of the identity counts as the loss of the drive.
      if (!SimulatedDrive.isMessages(file) && !kind.equals("spare/identity")) {
        byKind.computeIfAbsent(kind, _ -> new ArrayList<>()).add(file);
      }
    }
    var chosen = new ArrayList<>(some(List.copyOf(byKind.keySet()), random.nextInt(4)));
    chosen.addAll(Collections.nCopies(1 + random.nextInt(8), "containers/#.nbc"));
    for (var kind : chosen) {
      for (var file : some(byKind.getOrDefault(kind, List.of()), 1)) {
        boolean isUnreadable =
            random.nextInt(4) > 0 || REFUSED_IF_WRONG.contains(file.getFileName().toString());
        var broken = drive.breakPage(file, isUnreadable);
        broken.ifPresent(at -> note("%s at %d of %s", isUnreadable ? "EIO" : "noise", at, file));
        broken.ifPresent(_ -> noteDamage(drive, file.getFileName().toString()));
      }
    }
  }

  private void noteDamage(SimulatedDrive drive, String name) {
    if (name.endsWith(".quorums")) {
      withoutVote.add(drive);
    } else if (name.endsWith(".nbc")) {
      hasDamagedContainers = true;
    } else if (name.equals("FORMAT") || name.equals(RootKey.FILE)) {
      owner.expectDamagedDataFolder();
    }
  }

  /** Returns some drives, but never all: without any drive, a server begins a new store. */
  private List<SimulatedDrive> someDrives() {
    return some(machine.dataDrives, 1 + random.nextInt(machine.dataDrives.size() - 1));
  }

  private List<SimulatedDrive> allBut(List<SimulatedDrive> drives) {
    return machine.dataDrives.stream().filter(drive -> !drives.contains(drive)).toList();
  }

  /** Returns the first drive, which may have the data folder, with less than half of all. */
  private List<SimulatedDrive> minorityWithFirst() {
    var first = List.of(machine.dataDrives.getFirst());
    int moreCount = random.nextInt(Math.max(1, (machine.dataDrives.size() - 1) / 2));
    return Stream.concat(first.stream(), some(allBut(first), moreCount).stream()).toList();
  }

  private void startPartially() throws IOException, InterruptedException {
    var side = random.nextBoolean() ? minorityWithFirst() : someDrives();
    var first = random.nextBoolean() ? side : allBut(side);
    restartWithout(first);
    Thread.sleep(DETECTION_TIME);
    owner.requireNoFalseOk();
    restartWithout(random.nextInt(4) > 0 ? allBut(first) : someDrives());
    Thread.sleep(DETECTION_TIME);
  }

  private void mountLate() throws IOException, InterruptedException {
    var late = someDrives();
    restartWithout(late);
    for (var drive : late) {
      Thread.sleep(Duration.ofMillis(random.nextInt(random.nextBoolean() ? 200 : 10_000)));
      note("%s is mounted", drive);
      drive.plugIn();
    }
  }

  private void restartWithout(List<SimulatedDrive> missing)
      throws IOException, InterruptedException {
    machine.cancelCrash();
    boolean isOrderly = random.nextBoolean();
    note("%s, and a start without %s", isOrderly ? "a stop" : "a power cut", missing);
    if (isOrderly) {
      server.stop();
    } else {
      server.cutPower();
    }
    plugIn(machine.dataDrives);
    for (var drive : missing) {
      hasHitDrives = true;
      drive.unplug();
    }
    server.start();
  }

  private static void plugIn(List<SimulatedDrive> drives) throws IOException {
    for (var drive : drives) {
      drive.plugIn();
    }
  }

  private void unplugOne() throws IOException, InterruptedException {
    var present = machine.dataDrives.stream().filter(SimulatedDrive::isMounted).toList();
    if (present.size() > 1) {
      hasHitDrives = true;
      var drive = some(present, 1).getFirst();
      note("%s is unplugged", drive);
      drive.unplug();
      Thread.sleep(DETECTION_TIME);
      owner.requireNoFalseOk();
    }
  }

  private void fill() {
    hasHitDrives = true;
    for (var drive : some(machine.drives(), 1 + random.nextInt(machine.drives().size()))) {
      long freeBytes = random.nextBoolean() ? 0 : random.nextInt(300 << 20);
      note("%s is filled, except for %d bytes", drive, freeBytes);
      drive.fillExcept(freeBytes);
    }
  }
}
