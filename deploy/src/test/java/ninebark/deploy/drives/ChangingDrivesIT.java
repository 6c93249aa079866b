package ninebark.deploy.drives;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Mounts;
import ninebark.deploy.fixture.Owner;
import ninebark.deploy.fixture.StoreProcess;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Removes and exchanges the drives of a server, and then destroys as many as {@code status} allows.
 * Each drive is a file system of its own, and the last drive has the data folder.
 */
@Tag("soak")
class ChangingDrivesIT {
  @TempDir Path folder;
  private final List<Path> drives = new ArrayList<>();

  /** Keeps the mounts while no server runs. */
  private Process machine;

  @BeforeEach
  void mountDrives() throws Exception {
    var command = new ArrayList<>(Mounts.running("echo"));
    command.add("cat");
    machine = new ProcessBuilder(command).start();
    assertThat(machine.getInputStream().read()).isEqualTo('\n');
    for (int i = 1; i <= 7; i++) {
      drives.add(Files.createDirectory(folder.resolve("d" + i)));
      run("mount -t tmpfs -o size=2000g d" + i + " " + drives.getLast());
    }
  }

  @AfterEach
  void unmountDrives() {
    machine.destroy();
  }

  @Test
  void the_drives_that_may_fail_after_a_removal_and_three_exchanges_are_not_needed()
      throws Exception {
    Path removed;
    try (var store = start()) {
      var owner = new Owner(store.pages());
      Owner.upload(store.client(), "first");
      owner.awaitOk();
      removed = mirrors().getFirst();
      owner.drainAndRemove(removed);
      drives.remove(removed);
      run("umount -l " + removed);
      owner.awaitOk();
      assertThat(mirrors()).hasSize(2);
      assertThat(store.stop()).isZero();
    }
    try (var store = start()) {
      var owner = new Owner(store.pages());
      assertThat(owner.disks()).containsExactlyInAnyOrderElementsOf(drives);
      assertThat(removed).isEmptyDirectory();
      var mirrors = mirrors();
      // These exchanges do not change the set of mirrors, which the new drives need nevertheless.
      for (var drive : drives.subList(0, 5)) {
        if (!mirrors.contains(drive)) {
          replace(owner, drive);
          assertThat(visible(drive).resolve("index-mirror/set")).exists();
        }
      }
      run("rm -r " + mirrors.getFirst() + "/index-mirror/base-*");
      owner.admin().command("/scrub/start", Map.of());
      Await.await(Owner.TIMEOUT, () -> mirrors().size() == 2);
      Owner.upload(store.client(), "last");
      owner.awaitOk();
      // Shards may still be on handoff disks, which lowers the number for a while.
      Await.await(
          Owner.TIMEOUT,
          () -> store.json("/status").at("/classes/0/tolerance/remainingRedundancy").asInt() == 2);
      store.kill();
      exchange(mirrors.getLast());
      exchange(drives.getLast());
    }
    try (var store = start()) {
      Owner.verify(store.client(), "first", "last");
    }
  }

  private StoreProcess start() throws IOException {
    var file =
        Files.writeString(
            folder.resolve("ninebark.yaml"),
            Owner.QUICK + "durability: {parity: {STANDARD: 2}}\ndisks: " + drives);
    return StoreProcess.start(
        drives.getLast().resolve("server"),
        StoreProcess.Options.PLAIN
            .within(Mounts.entering(machine.pid()))
            .with("--config", file.toString()));
  }

  private void replace(Owner owner, Path drive) throws IOException {
    var lines =
        ReplaceDiskIT.run(
            owner.pages(),
            drive,
            0,
            List.of("--yes"),
            line -> {
              if (line.contains("1. unmount")) {
                exchange(drive);
              }
            });
    assertThat(lines).endsWith("You may replace the next one.");
  }

  private void exchange(Path drive) {
    run(
        "umount -l %1$s && mount -t tmpfs -o size=2000g new-%2$s %1$s"
            .formatted(drive, drive.getFileName()));
  }

  private void run(String script) {
    assertThatCode(() -> Mounts.in(machine.pid(), script)).doesNotThrowAnyException();
  }

  private Path visible(Path drive) {
    return Path.of("/proc/" + machine.pid() + "/root" + drive);
  }

  /** Returns the drives, other than that of the data folder, that have a base of the index. */
  private List<Path> mirrors() {
    return drives.subList(0, drives.size() - 1).stream()
        .filter(drive ->
            Stream.ofNullable(visible(drive).resolve("index-mirror").toFile().list())
                .flatMap(Stream::of)
                .anyMatch(name -> name.matches("base-\\d+")))
        .toList();
  }
}
