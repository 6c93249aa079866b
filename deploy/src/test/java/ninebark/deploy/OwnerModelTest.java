package ninebark.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import ninebark.storagenode.file.Hardware;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Plays the owner of a single server, who adds and drains drives and restarts it in the middle. The
 * test takes {@code status} at its word: it destroys as many drives as may fail, starts the rest
 * without help, and reads every object.
 */
@Tag("gate")
class OwnerModelTest {

  private enum Act {
    ADD,
    DRAIN,
    DRAIN_WITH_RESTART,
    CANCELLED_DRAIN
  }

  @TempDir Path folder;
  private final List<Path> drives = new ArrayList<>();
  private final List<String> buckets = new ArrayList<>();
  private Optional<TestStore> running = Optional.empty();
  private int boughtCount;

  @Test
  void a_server_loses_a_drive_that_its_code_needs_only_if_its_owner_agrees() throws Exception {
    begin(5);
    assertThat(disk(1, "drain", drives.getFirst()))
        .contains("Before:", "RS(2,3)", "After:", "RS(2,2) survives any 2 drives of 4", "nines");
    assertThatThrownBy(() -> owner().drainAndRemove(drives.getFirst()))
        .hasMessageContaining("--accept-less-protection");
    var random = new Random(1);
    play(Act.CANCELLED_DRAIN, random);
    play(Act.DRAIN_WITH_RESTART, random);
    assertThat(destroyWhatMayFail(random)).isEqualTo(2);
  }

  static LongStream seeds() {
    return LongStream.rangeClosed(1, Long.getLong("ninebark.histories", 3));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("soak")
  void the_drives_that_may_fail_are_never_needed(long seed) throws Exception {
    var random = new SplittableRandom(seed);
    begin(random.nextInt(3, 9));
    for (int step = 0; step < 4; step++) {
      play(
          drives.size() == 3 ? Act.ADD : Act.values()[random.nextInt(Act.values().length)], random);
      assertThat(destroyWhatMayFail(random)).isPositive();
      start();
    }
  }

  private void begin(int driveCount) throws Exception {
    while (drives.size() < driveCount) {
      drives.add(buy());
    }
    start();
    upload();
    // A drain is refused until the ledger of the new store is complete.
    Waiting.awaitAsserted(
        Owner.TIMEOUT, () -> assertThat(disk(1, "drain", drives.getFirst())).contains("Draining"));
  }

  private void play(Act act, RandomGenerator random) throws Exception {
    var drive = drives.get(random.nextInt(drives.size()));
    if (act != Act.ADD) {
      disk(0, "drain", drive, "--yes", "--accept-less-protection");
      upload();
    }
    switch (act) {
      case ADD -> {
        drives.add(buy());
        start();
      }
      case CANCELLED_DRAIN -> disk(0, "cancel", drive);
      case DRAIN -> remove(drive);
      case DRAIN_WITH_RESTART -> {
        start();
        remove(drive);
      }
    }
    upload();
  }

  private void remove(Path drive) {
    owner().remove(Map.of("disk", drive.toString()));
    drives.remove(drive);
  }

  /** Returns the number of destroyed drives. Afterwards the stopped store is as it was before. */
  private int destroyWhatMayFail(RandomGenerator random) throws Exception {
    owner().awaitOk();
    int count =
        owner().pages().json("/status").at("/classes/0/tolerance/remainingRedundancy").asInt();
    stop();
    var machine = folder.resolve("machine");
    var copy = folder.resolve("copy");
    assertThat(
            new ProcessBuilder("cp", "-a", machine.toString(), copy.toString()).start().waitFor())
        .isZero();
    var victims = new ArrayList<>(drives);
    Collections.shuffle(victims, random);
    for (var victim : victims.subList(0, count)) {
      discard(victim);
    }
    start();
    Owner.verify(running.orElseThrow().client(), buckets.toArray(String[]::new));
    stop();
    discard(machine);
    Files.move(copy, machine);
    return count;
  }

  private void discard(Path path) throws IOException {
    Files.move(path, Files.createTempDirectory(folder, "discarded").resolve("files"));
  }

  private Path buy() throws IOException {
    var name = "d" + boughtCount++;
    var drive = Files.createDirectories(folder.resolve("machine").resolve(name).resolve("disk"));
    Files.writeString(drive.resolveSibling(Hardware.DECLARATION), "name " + name);
    return drive;
  }

  private void upload() {
    buckets.add("bucket-" + buckets.size());
    Owner.upload(running.orElseThrow().client(), buckets.getLast());
  }

  private String disk(int exitCode, String action, Path drive, String... options) {
    var arguments =
        Stream.of("disk", action, drive.toString(), "--data=" + folder.resolve("machine/data"));
    return CommandOutput.printed(
        exitCode, Stream.concat(arguments, Stream.of(options)).toArray(String[]::new));
  }

  private Owner owner() {
    return new Owner(running.orElseThrow().pages());
  }

  private void start() throws Exception {
    stop();
    running =
        Optional.of(
            TestStore.start(
                folder.resolve("machine/data"), Owner.QUICK_ERASURE + "disks: " + drives));
  }

  @AfterEach
  void stop() {
    running.ifPresent(TestStore::close);
    running = Optional.empty();
  }
}
