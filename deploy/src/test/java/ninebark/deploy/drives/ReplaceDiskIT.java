package ninebark.deploy.drives;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import ninebark.deploy.fixture.AdminPages;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.Plaintext;
import ninebark.deploy.fixture.TestStore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;

/** Replaces one drive after another as {@code ninebark disk replace} says. */
public class ReplaceDiskIT {
  private static final int DISKS = 8;
  private static final int OBJECTS = 12;

  @TempDir Path folder;

  @Test
  void replacing_drives_as_the_command_says_loses_no_data() throws Exception {
    var folders = new ArrayList<Path>();
    for (int i = 0; i < DISKS; i++) {
      folders.add(Files.createDirectories(folder.resolve("drive-" + i)));
      // A new file system contains this folder.
      Files.createDirectory(folders.getLast().resolve("lost+found"));
    }
    try (var store = TestStore.start(folder.resolve("data"), "disks: " + folders + "\n");
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("drives"));
      for (int i = 0; i < OBJECTS; i++) {
        var key = "k" + i;
        s3.putObject(
            r -> r.bucket("drives").key(key), RequestBody.fromBytes(Bodies.text(i, 1 << 20)));
      }
      for (var drive : folders.subList(0, 2)) {
        assertThat(replace(store.pages(), drive).getLast())
            .isEqualTo("You may replace the next one.");
        assertThat(run(store.pages(), drive, 1, List.of(), _ -> {}))
            .describedAs("the same command again")
            .containsExactly(
                "A drive of this store takes about 60 s to rebuild.",
                "Disk %s works, and stays in use. To release it: add --yes".formatted(drive));
      }
      for (int i = 0; i < OBJECTS; i++) {
        var key = "k" + i;
        assertThat(s3.getObjectAsBytes(r -> r.bucket("drives").key(key)).asByteArray())
            .isEqualTo(Bodies.text(i, 1 << 20));
      }
    }
    // Repair wrote encrypted shards to the new drives.
    Plaintext.assertNone(folder);
  }

  static String idOf(AdminPages store, Path drive) throws IOException {
    for (var disk : store.json("/status").path("disks")) {
      if (disk.path("drive").path("folder").asString().equals(drive.toString())) {
        return disk.path("disk").asString();
      }
    }
    throw new AssertionError("status does not name " + drive);
  }

  /** Runs the command, follows its instructions and returns its output. */
  public static List<String> replace(AdminPages store, Path drive) throws Exception {
    return run(
        store,
        drive,
        0,
        List.of("--yes"),
        line -> {
          if (line.contains("Empty the folder " + drive)) {
            empty(drive);
          }
        });
  }

  static List<String> run(
      AdminPages store, Path drive, int exitCode, List<String> options, Consumer<String> reaction)
      throws IOException {
    var command = new ArrayList<>(List.of("disk", "replace", idOf(store, drive)));
    command.addAll(List.of("--admin", store.admin().getAuthority()));
    command.addAll(options);
    return CommandOutput.lines(exitCode, reaction, command.toArray(String[]::new));
  }

  public static void empty(Path drive) {
    try (var files = Files.walk(drive)) {
      for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
        if (!file.equals(drive)) {
          Files.delete(file);
        }
      }
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
