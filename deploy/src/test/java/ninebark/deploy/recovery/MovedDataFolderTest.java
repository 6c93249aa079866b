package ninebark.deploy.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.storagenode.file.Folders;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.sync.RequestBody;

/** A server keeps its data folder on another disk after the configured one was missing. */
@Tag("gate")
class MovedDataFolderTest {
  private static final String SNAPSHOTS = "ninebark_index_snapshots_taken_total";

  @TempDir Path folder;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_recovery_from_a_snapshot_works_if_the_data_folder_has_moved_or_is_lost(boolean isLost)
      throws Exception {
    var disks = new ArrayList<Path>();
    for (int number = 1; number <= 4; number++) {
      disks.add(Files.createDirectory(folder.resolve("d" + number)));
    }
    var configured = disks.getFirst().resolve("server");
    var file =
        Files.writeString(
            folder.resolve("store.yaml"),
            "data: %s\ndisks: %s\nsnapshots: {interval: 300 ms}\n".formatted(configured, disks)
                + "listen: 127.0.0.1:0\nadmin: 127.0.0.1:0\n");
    Path used;
    try (var store = TestStore.start(ConfigFile.read(file));
        var s3 = store.client()) {
      used = store.parts().store().data().root();
      s3.createBucket(r -> r.bucket("logs"));
      s3.putObject(r -> r.bucket("logs").key("small"), RequestBody.fromString("in the index"));
      double taken = store.pages().metric(SNAPSHOTS);
      Await.await(Duration.ofMinutes(2), () -> store.pages().metric(SNAPSHOTS) >= taken + 2);
    }
    Folders.delete(used.resolve("index"));
    if (isLost) {
      Folders.delete(used);
    } else {
      Files.move(used, disks.getLast().resolve("server"));
    }
    for (var disk : disks) {
      Folders.delete(disk.resolve("index-mirror"));
    }

    CommandOutput.recover("index", "--yes", "--config=" + file);

    try (var store = TestStore.start(ConfigFile.read(file));
        var s3 = store.client()) {
      assertThat(s3.getObjectAsBytes(r -> r.bucket("logs").key("small")).asUtf8String())
          .isEqualTo("in the index");
    }
  }
}
