package ninebark.deploy.owner;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import ninebark.deploy.status.Finding;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;

/**
 * One scenario of the model-based test. After each act and its mishap, the owner follows the advice
 * of {@code status} until no warning is left, and notes what may fail. At the end, each such {@link
 * Promise} is tested.
 *
 * <p>The servers use real threads, sockets and time, so a script repeats the owner's acts, but not
 * the order of the store's own steps. No check depends on speed, apart from {@link #TIMEOUT}.
 */
final class History {

  static final Duration TIMEOUT = Duration.ofSeconds(Long.getLong("ninebark.patience", 600));

  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  private final Script script;
  private final Random random;
  private final Rack rack;
  private final Changes changes;
  private final Advice advice;
  private final Contents contents = new Contents();
  private final List<Promise> promises = new ArrayList<>();

  History(Script script, Rack rack) {
    this.script = script;
    this.rack = rack;
    random = new Random(new SplittableRandom(script.seed()).split().nextLong());
    changes = new Changes(rack, script, new Random(random.nextLong()));
    advice = new Advice(rack, changes, contents);
  }

  /** Returns the number of promises that were tested. */
  int run() throws Exception {
    changes.buyComputer(script.driveCount());
    rack.start();
    contents.createBucket(rack.gateway());
    contents.upload(rack.gateway());
    var status = settle();
    for (var step : script.steps()) {
      var computer = Script.pick(random, rack.computers);
      var act = possible(step.act(), computer, status);
      Journal.note("performs %s at %s".formatted(new Script.Step(act, step.mishap()), computer));
      begin(act, computer);
      suffer(step.mishap());
      settle();
      contents.upload(rack.gateway());
      status = settle();
      rack.hasLostDrives = false;
      collectPromises();
    }
    await(
        rack,
        "gives one answer on what may fail",
        one -> one.drivesThatMayFail() == one.drivesThatUsuallyMayFail());
    contents.verify(rack.gateway());
    for (var promise : promises) {
      promise.test(rack);
    }
    return promises.size();
  }

  /** Returns the act, or a growth if the store is too small for it. */
  private Script.Act possible(Script.Act act, Computer computer, Status status) {
    boolean hasDrives = !computer.drives.isEmpty();
    boolean isPossible =
        switch (act) {
          case JOIN, CHANGE_CLOCK, CUT_LINK, UNPLUG_DRIVES -> true;
          case ADD_DRIVE, FOLLOW_NOTES -> hasDrives || !status.isCluster();
          case FILL, CHOOSE_PARITY, MOVE_DRIVES, SWAP_DRIVES -> hasDrives;
          case DRAIN_DRIVE, CANCEL_DRAIN -> computer.drives.size() > 1;
          case REPLACE_DRIVE, LOSE_DRIVE, GIVE_UP_DRIVE, BREAK_SECTORS ->
              computer.drives.size() > 1 && status.drivesThatMayFail() > 0;
          case LOSE_SYSTEM_DISK ->
              hasDrives && (computer.systemDisk.isPresent() || status.drivesThatMayFail() > 0);
          case LOSE_MAJORITY -> hasDrives && rack.computers.size() > 1;
          case LEAVE, CHANGE_ADDRESSES -> rack.computers.size() > 1;
          case LOSE_MACHINE -> status.machinesThatMayFail().contains(computer.name);
        };
    return isPossible ? act : status.isCluster() ? Script.Act.JOIN : Script.Act.ADD_DRIVE;
  }

  private void begin(Script.Act act, Computer computer) throws Exception {
    var drive = Script.pick(random, computer.volumesWithShards());
    switch (act) {
      case ADD_DRIVE -> changes.addDrive(computer);
      case DRAIN_DRIVE -> changes.drain(drive);
      case CANCEL_DRAIN -> changes.drainAndCancel(drive, anyDelay());
      case REPLACE_DRIVE -> changes.release(rack.oldestDrive(computer));
      case LOSE_DRIVE -> changes.lose(drive);
      case GIVE_UP_DRIVE -> changes.giveUp(drive);
      case BREAK_SECTORS -> changes.breakSectors(drive);
      case MOVE_DRIVES -> changes.remount(computer, false);
      case SWAP_DRIVES -> changes.remount(computer, true);
      case LOSE_SYSTEM_DISK -> changes.loseDataFolder(computer);
      case FILL -> fillUsableSpace();
      case UNPLUG_DRIVES -> new Alarms(rack, contents, random).unplugDrives(computer);
      case CUT_LINK -> {
        while (rack.computers.size() < 3) {
          changes.join(Optional.empty());
          rack.start();
          settle();
        }
        promises.add(new Alarms(rack, contents, random).cutLink());
      }
      case CHANGE_CLOCK -> {
        computer.clockError = Duration.ofDays(Script.pick(random, List.of(-30, 30, 400)));
        await(rack, "notices the wrong clock", status -> status.says("clock"));
      }
      case FOLLOW_NOTES -> advice.followNotes();
      case CHOOSE_PARITY -> changes.chooseParity(computer);
      case JOIN -> changes.join(Optional.empty());
      case LOSE_MAJORITY -> changes.continueAlone(computer);
      case LEAVE -> changes.drain(computer);
      case LOSE_MACHINE -> changes.lose(computer);
      case CHANGE_ADDRESSES ->
          changes.changeAddresses(random.nextBoolean() ? rack.computers : List.of(computer));
    }
  }

  private Duration anyDelay() {
    return Duration.ofMillis(random.nextInt(1 << random.nextInt(8, 13)));
  }

  private void suffer(Script.Mishap mishap) throws Exception {
    switch (mishap) {
      case NONE -> rack.start();
      case KILL -> {
        Pace.pause(anyDelay());
        changes.kill();
      }
      case LOSS -> {
        rack.start();
        if (random.nextBoolean() && rack.status().acceptsWrites()) {
          Pace.pause(anyDelay());
          contents.fill(rack.gateway(), 1 << 20);
        }
        collectPromises();
      }
      case FULL -> {
        rack.start();
        // A system disk is too large to be filled quickly.
        var before = rack.status();
        if (before.acceptsWrites()
            && rack.computers.stream().noneMatch(one -> one.drives.isEmpty())) {
          requireFit(fillCompletely(), before);
        }
      }
    }
  }

  /** Nine tenths of the usable space must fit, without any loss of protection. */
  private void fillUsableSpace() throws Exception {
    var before = await(rack, "has no data to move", status -> !status.isMovingData());
    long bytes = 0;
    for (int tenths = 1; tenths <= 9; tenths++) {
      bytes += contents.fill(rack.gateway(), before.usableBytes() * tenths / 10 - bytes);
      // The store looks at the use of its drives once a second, in which real drives hardly change.
      Pace.pause(POLL_INTERVAL);
    }
    requireFit(bytes, before);
    await(
        rack,
        "keeps its protection in the usable space",
        status -> status.drivesThatMayFail() >= before.drivesThatMayFail());
    fillCompletely();
  }

  /** A full store must serve reads and deletions. Returns the bytes that have fitted. */
  private long fillCompletely() throws Exception {
    long bytes = contents.fill(rack.gateway(), Long.MAX_VALUE);
    Journal.note("has filled the store with %d bytes".formatted(bytes));
    contents.verify(rack.gateway());
    if (random.nextInt(3) == 0) {
      collectPromises();
    }
    contents.makeRoom(rack.gateway(), 2);
    return bytes;
  }

  private static void requireFit(long bytes, Status before) {
    assertThat(bytes)
        .as("the bytes that fit into a usable space of %d", before.usableBytes())
        .isGreaterThanOrEqualTo(before.usableBytes() * 9 / 10);
  }

  private void collectPromises() throws IOException {
    promises.addAll(Promise.collect(rack, contents, new Random(random.nextLong())));
  }

  /**
   * Follows all advice, until the store has no warning and consists of exactly the owner's drives.
   */
  private Status settle() throws Exception {
    return await(
        rack,
        "has the owner's drives and no warning",
        status -> {
          var warnings = status.warnings().stream().filter(one -> !isAccepted(one)).toList();
          for (var warning : warnings) {
            advice.followWarning(warning, status);
          }
          boolean isDrained = changes.finishDrains();
          var drives = rack.volumesWithShards();
          return isDrained
              && warnings.isEmpty()
              && drives.stream()
                  .allMatch(drive ->
                      rack.works(drive)
                          && status.disks().stream().anyMatch(disk -> disk.isOn(drive)))
              && status.disks().stream().allMatch(disk -> drives.stream().anyMatch(disk::isOn))
              && rack.computers.stream().allMatch(one -> one.clockError.isZero());
        });
  }

  /**
   * An owner with two machines lives with the advice to add a third. The warning about failed
   * requests only recalls the past, and nothing shortens it.
   */
  private boolean isAccepted(Finding warning) {
    return warning.what().contains("failed in the last two minutes")
        || (rack.computers.size() == 2
            && warning.remedy().startsWith("add a machine in a third AZ"));
  }

  interface Expectation {
    boolean isMet(Status status) throws Exception;
  }

  static Status await(Rack rack, String expected, Expectation expectation) throws Exception {
    return Waiting.awaitValue(
        TIMEOUT,
        () -> "a status that " + expected + "; found " + rack.status(),
        () -> {
          var status = rack.status();
          if (expectation.isMet(status)) {
            return Optional.of(status);
          }
          Pace.pause(POLL_INTERVAL);
          return Optional.empty();
        });
  }
}
