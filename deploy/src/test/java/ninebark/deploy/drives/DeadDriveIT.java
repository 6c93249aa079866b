package ninebark.deploy.drives;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import ninebark.deploy.admin.cluster.FreePorts;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.BrowserPage;
import ninebark.deploy.fixture.ClientTools;
import ninebark.deploy.fixture.Program;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.storagenode.DiskFault;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import tools.jackson.databind.JsonNode;

/**
 * Replaces drives whose real file systems were shut down, as XFS does by itself after I/O errors.
 * An ordinary {@code umount} must succeed at the first attempt, which shows that the server has no
 * open file there. The pictures of the console are left in {@code target/dead-drive}.
 */
class DeadDriveIT {
  private static final String TOOLS = "which mkfs.xfs xfs_io && test -w /dev/loop-control";
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final int OBJECT_COUNT = 4;

  @TempDir static Path folder;
  private static List<Path> drives = List.of();
  private static StoreProcess store;

  @BeforeAll
  static void start() throws Exception {
    ClientTools.require("xfs", new ProcessBuilder("sh", "-c", TOOLS).start().waitFor() == 0);
    drives = IntStream.rangeClosed(1, 4).mapToObj(at -> folder.resolve("d" + at)).toList();
    for (var drive : drives) {
      mountNew(Files.createDirectory(drive));
    }
    var config =
        Files.writeString(
            folder.resolve("ninebark.yaml"), "disks: " + drives + "\nrepair: {grace: 1s}\n");
    // The server keeps these ports when it restarts itself.
    var options =
        StoreProcess.Options.PLAIN.with(
            "--config",
            config.toString(),
            "--data",
            drives.getFirst().resolve("server").toString(),
            "--listen",
            freeAddress(),
            "--admin",
            freeAddress());
    store = StoreProcess.launch(folder.resolve("data"), options);
    try (var s3 = store.patientClient()) {
      s3.createBucket(r -> r.bucket("drives"));
      for (int at = 0; at < OBJECT_COUNT; at++) {
        var key = "k" + at;
        s3.putObject(r -> r.bucket("drives").key(key), RequestBody.fromBytes(body(at)));
      }
    }
  }

  @AfterAll
  static void stop() throws Exception {
    if (store != null) {
      store.kill();
    }
    for (var drive : drives) {
      shell("umount --lazy %s || true".formatted(drive));
    }
  }

  @Test
  void a_dead_drive_with_a_mirror_of_the_index_is_replaced_on_the_command_line() throws Exception {
    var drive = awaitDriveWith("index-mirror", "base-");
    shutDown(drive);

    var lines =
        ReplaceDiskIT.run(
            store.pages(),
            drive,
            0,
            List.of(),
            line -> {
              if (line.contains("1. unmount " + drive)) {
                exchange(drive);
              }
            });

    assertThat(lines).endsWith("You may replace the next one.");
    readAll();
  }

  @Test
  void a_dead_drive_with_the_data_folder_is_replaced_in_the_console() throws Exception {
    var drive = awaitDriveWith("server", "FORMAT");
    shutDown(drive);

    var pictures = Files.createDirectories(Path.of("target/dead-drive"));
    try (var page = BrowserPage.open(folder.resolve("browser"))) {
      page.resize(1100, 800);
      page.logIn(store.admin(), StoreProcess.ACCESS_KEY, StoreProcess.SECRET_KEY);
      page.run(
          """
          location.hash = '#/cluster';
          await click('.disk', 'failed');
          await find('dialog a', 'Replace drive');
          """);
      assertThat(page.run("return (await find('dialog .choices')).innerText;").asString())
          .as("actions for a disk whose data no other disk can take")
          .doesNotContain("Remove");
      page.screenshot(pictures.resolve("1-failed.png"));
      page.run(
          """
          await click('dialog a', 'Replace drive');
          await click('button', 'Release the drive');
          await find('.stages', 'is released');
          """);
      assertThat(page.run("return (await find('.tasks')).innerText;").asString())
          .as("commands that fit the lines in /etc/fstab of NAS.md")
          .contains(
              "sudo umount " + drive, "mkfs.xfs -L " + drive.getFileName(), "sudo mount " + drive);
      page.screenshot(pictures.resolve("2-released.png"));

      exchange(drive);

      page.run("await find('.notice.ok', 'You may replace the next one');");
      page.screenshot(pictures.resolve("3-replaced.png"));
    }
    readAll();
  }

  @Test
  void a_server_goes_on_from_a_mirror_when_the_separate_drive_of_its_data_folder_dies(
      @TempDir Path home) throws Exception {
    var drive = Files.createDirectory(home.resolve("system"));
    var disks = new ArrayList<Path>();
    for (var name : List.of("a", "b", "c")) {
      disks.add(Files.createDirectory(home.resolve(name)));
      mountNew(disks.getLast());
    }
    var config = Files.writeString(home.resolve("ninebark.yaml"), "disks: " + disks + "\n");
    var options =
        StoreProcess.Options.PLAIN.with(
            "--config",
            config.toString(),
            "--data",
            drive.resolve("ninebark").toString(),
            "--listen",
            freeAddress());
    mountNew(drive);
    var server = StoreProcess.launch(home.resolve("data"), options);
    try (var s3 = server.clientWithoutRetries()) {
      s3.createBucket(r -> r.bucket("drives"));
      s3.putObject(r -> r.bucket("drives").key("k"), RequestBody.fromBytes(body(0)));

      shell("xfs_io -x -c shutdown " + drive);

      Await.await(
          TIMEOUT,
          () -> {
            assertThat(server.isAlive()).as(server::log).isTrue();
            try {
              s3.putObject(r -> r.bucket("drives").key("later"), RequestBody.empty());
              return true;
            } catch (SdkException restarting) {
              return false;
            }
          });
      assertThat(s3.getObjectAsBytes(r -> r.bucket("drives").key("k")).asByteArray())
          .isEqualTo(body(0));
    } finally {
      server.kill();
      shell("umount --lazy " + drive);
      disks.forEach(disk -> shell("umount --lazy " + disk));
    }
  }

  private static String freeAddress() throws IOException {
    return "127.0.0.1:" + FreePorts.find(1).getFirst();
  }

  private static byte[] body(int number) {
    return Bodies.of(number, 1 << 20);
  }

  private static void readAll() {
    try (var s3 = store.patientClient()) {
      for (int at = 0; at < OBJECT_COUNT; at++) {
        var key = "k" + at;
        assertThat(s3.getObjectAsBytes(r -> r.bucket("drives").key(key)).asByteArray())
            .isEqualTo(body(at));
      }
    }
  }

  /** Waits until the store is healthy, and returns a drive with such a file in a subfolder. */
  private static Path awaitDriveWith(String subfolder, String prefix) throws Exception {
    awaitPage("/status", status -> status.path("health").asString().equalsIgnoreCase("ok"));
    return drives.stream()
        .filter(drive -> {
          var names = drive.resolve(subfolder).toFile().list((_, n) -> n.startsWith(prefix));
          return names != null && names.length > 0;
        })
        .findFirst()
        .orElseThrow();
  }

  /** Lets a drive die while its containers are open for writes and for reads. */
  private static void shutDown(Path drive) throws Exception {
    readAll();
    shell("xfs_io -x -c shutdown " + drive);
    awaitPage(
        "/disks",
        list -> list.path("disks").valueStream().anyMatch(disk -> disk.path("failed").asBoolean()));
    assertThat(store.pages().json("/disks").findValuesAsString("fault"))
        .as("the cause, also after the server has restarted itself")
        .containsExactly(DiskFault.IO_ERROR.description());
  }

  private static void awaitPage(String path, Predicate<JsonNode> condition) throws Exception {
    Await.await(
        TIMEOUT,
        () -> {
          assertThat(store.isAlive()).as(store::log).isTrue();
          try {
            return condition.test(store.pages().json(path));
          } catch (IOException | AssertionError restarting) {
            return false;
          }
        });
  }

  /** Takes the steps that the command and the console name. */
  private static void exchange(Path drive) {
    shell("umount %s || { ls -l /proc/%d/fd | grep %1$s; false; }".formatted(drive, store.pid()));
    mountNew(drive);
  }

  /** The images share a physical drive, so each is declared to be a drive of its own. */
  private static void mountNew(Path drive) {
    shell(
        """
        set -e; cd %1$s; mkdir %2$s; truncate -s 4G %2$s.image; mkfs.xfs -q %2$s.image
        mount -o loop %2$s.image %2$s; echo name %2$s > %2$s/.ninebark-drive
        mount --bind %2$s %3$s; umount %2$s
        """
            .formatted(folder, UUID.randomUUID(), drive));
  }

  private static void shell(String script) {
    try {
      Program.run(new ProcessBuilder("sh", "-c", script), TIMEOUT);
    } catch (IOException | InterruptedException failure) {
      throw new AssertionError(script, failure);
    }
  }
}
