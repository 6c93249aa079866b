package ninebark.deploy.drives;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.ClientTools;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.Mounts;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;

/** A server with four drives and two parity shards, whose last drive ext4 makes read-only. */
class ReadOnlyDriveIT {
  private static final String READ_ONLY = "takes no writes: its file system is read-only";
  private static final String MOUNT = "mount -o noatime,errors=remount-ro image d4";
  private static final String RAISE_ERROR =
      "echo test > /sys/fs/ext4/$(basename $(findmnt -no SOURCE $PWD/d4))/trigger_fs_error";

  @TempDir Path folder;

  private Process machine;
  private int objectCount;

  @BeforeEach
  void mountDrives() throws Exception {
    var tools = "command -v mkfs.ext4 && [ -w /dev/loop-control ] && [ -w /sys/fs/ext4 ]";
    ClientTools.require("ext4", new ProcessBuilder("sh", "-c", tools).start().waitFor() == 0);
    var script =
        "for d in d1 d2 d3; do mount --mkdir -t tmpfs -o size=2g $d $d; done && mkdir d4"
            + " && truncate -s 2g image && mkfs.ext4 -q -N 10000 -J size=8 image && "
            + MOUNT
            + " && echo";
    var command = new ArrayList<>(Mounts.running(script));
    command.add("cat");
    machine = new ProcessBuilder(command).directory(folder.toFile()).start();
    assertThat(machine.inputReader().readLine()).as("the drives are mounted").isEmpty();
  }

  @AfterEach
  void unmountDrives() {
    if (machine != null) {
      machine.destroyForcibly();
    }
  }

  @Test
  void a_read_only_drive_is_read_after_a_start_and_can_be_repaired_as_status_advises()
      throws Exception {
    try (var store = start()) {
      put(store, 4);
      assertThat(store.stop()).isZero();
    }
    try (var store = start()) {
      // The stored shard index lacks these, because it cannot be flushed after the error.
      put(store, 4);
      run(RAISE_ERROR);
      store.kill();
    }
    try (var store = start()) {
      awaitFinding(store, READ_ONLY);
      put(store, 2);
      assertReadableWithoutTwoOtherDrives(store, 8);

      assertThat(store.page("/status").body()).contains("before you unmount it", "--keep");
      repairAsAdvised(store);
      awaitFinding(store, "OK: everything works");

      // The same in a running server, which has opened the drive for writing.
      run(RAISE_ERROR);
      put(store, 2);
      awaitFinding(store, READ_ONLY);
      repairAsAdvised(store);
      awaitFinding(store, "OK: everything works");
      assertThat(store.stop()).isZero();
    }
    run("mount -o remount,ro d4");
    try (var store = start()) {
      awaitFinding(store, READ_ONLY);
      run("mount -o remount,rw d4");
      awaitFinding(store, "OK: everything works");
      assertReadableWithoutTwoOtherDrives(store, objectCount);
    }
  }

  @Test
  @Tag("soak")
  void a_server_whose_drives_are_all_read_only_says_so_and_serves_reads_below_overlays()
      throws Exception {
    try (var store = start()) {
      put(store, 4);
      store.kill();
    }
    run("for d in d1 d2 d3 d4; do mount -o remount,ro $d; done");
    try (var store = StoreProcess.launch(data(), options())) {
      Waiting.await(() -> store.log().contains("For drives that stay read-only"));
    }
    // As RECOVERY.md says.
    run(
        "mount --mkdir -t tmpfs -o size=8g writes w && for d in d1 d2 d3 d4; do"
            + " mkdir -p w/$d/upper w/$d/work && mount -t overlay overlay"
            + " -o lowerdir=$d,upperdir=w/$d/upper,workdir=w/$d/work $d; done");
    try (var store = start()) {
      assertReadableWithoutTwoOtherDrives(store, objectCount);
    }
  }

  private void assertReadableWithoutTwoOtherDrives(StoreProcess store, int count) throws Exception {
    run("mount -t tmpfs hidden d2 && mount -t tmpfs hidden d3");
    Waiting.await(() -> count(store, "offline") == 2);
    try (var s3 = store.client()) {
      for (int number = 0; number < count; number++) {
        var key = "k" + number;
        assertThat(s3.getObjectAsBytes(r -> r.bucket("kept").key(key)).asByteArray())
            .isEqualTo(body(number));
      }
    }
    run("umount d2 d3");
    Waiting.await(() -> count(store, "offline") == 0);
  }

  private static long count(StoreProcess store, String state) {
    return store
        .json("/status")
        .path("disks")
        .valueStream()
        .filter(disk -> disk.path("state").asString().equalsIgnoreCase(state))
        .count();
  }

  private void repairAsAdvised(StoreProcess store) {
    var replace =
        List.of("disk", "replace", folder.resolve("d4").toString(), "--data", data().toString());
    var lines =
        CommandOutput.lines(
            line -> {
              if (line.contains("1. unmount")) {
                run("umount d4 && { e2fsck -fy image || [ $? = 1 ]; } && " + MOUNT);
                var keep = new ArrayList<>(StoreProcess.commandLine());
                keep.addAll(replace);
                run(String.join(" ", keep) + " --keep");
              }
            },
            replace.toArray(String[]::new));
    assertThat(lines).as(store.log()).last().asString().contains("the old drive is in use again");
  }

  private static void awaitFinding(StoreProcess store, String text) {
    Waiting.awaitAsserted(
        Waiting.TIMEOUT, () -> assertThat(store.page("/status").body()).contains(text));
  }

  private void put(StoreProcess store, int count) {
    try (var s3 = store.client()) {
      if (objectCount == 0) {
        s3.createBucket(r -> r.bucket("kept"));
      }
      for (int end = objectCount + count; objectCount < end; objectCount++) {
        var key = "k" + objectCount;
        s3.putObject(r -> r.bucket("kept").key(key), RequestBody.fromBytes(body(objectCount)));
      }
    }
  }

  private static byte[] body(int number) {
    return Bodies.of(number, number % 4 == 0 ? 5 << 20 : 300_000);
  }

  private Path data() {
    return folder.resolve("data");
  }

  private StoreProcess start() throws IOException {
    return StoreProcess.start(data(), options());
  }

  private StoreProcess.Options options() throws IOException {
    var drives = IntStream.rangeClosed(1, 4).mapToObj(number -> folder.resolve("d" + number));
    var config =
        Files.writeString(
            folder.resolve("ninebark.yaml"),
            "scrub: {start-delay: 1 s}\ndurability: {parity: {STANDARD: 2}}\ndisks: "
                + drives.toList());
    // The host speaks German, because the server recognizes errors by the messages of the system.
    var host = new ArrayList<>(Mounts.entering(machine.pid()));
    host.addAll(List.of("env", "LC_ALL=C.UTF-8", "LANGUAGE=de"));
    return StoreProcess.Options.PLAIN.within(host).with("--config", config.toString());
  }

  private void run(String script) {
    try {
      Mounts.in(machine.pid(), "cd " + folder + " && " + script);
    } catch (IOException | InterruptedException failure) {
      throw new AssertionError(failure);
    }
  }
}
