package ninebark.deploy.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.admin.client.LocalServer;
import ninebark.deploy.admin.cluster.FreePorts;
import ninebark.deploy.drives.ReplaceDiskIT;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.Owner;
import ninebark.deploy.fixture.TestMachines;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.process.Store;
import ninebark.deploy.process.StoreParts;
import ninebark.deploy.setup.credentials.PrivateFile;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;

/** Tests that running servers and members keep their secret files and the shares of them. */
@Tag("gate")
class SecretFilesTest {
  private static final String NO_COPY = "there is no copy of the root key";

  @TempDir Path folder;

  private List<Path> drives(String machine, int count) throws IOException {
    var drives = new ArrayList<Path>();
    for (int i = 0; i < count; i++) {
      drives.add(Files.createDirectory(folder.resolve(machine + i)));
    }
    return drives;
  }

  private static List<Path> shares(Path drive) throws IOException {
    try (var files = Files.list(drive)) {
      return files.filter(file -> file.toString().contains(".share-")).toList();
    }
  }

  @Test
  void a_server_repairs_files_and_shares_and_makes_no_new_key_when_all_are_lost() throws Exception {
    var drives = drives("d", 4);
    var data = folder.resolve("data");
    var yaml = "disks: " + drives;
    var key = data.resolve("root.key");
    var credentials = data.resolve("credentials");
    try (var store = TestStore.start(data, yaml, Map.of())) {
      var keyText = Optional.of(Files.readString(key));
      var credentialsText = Optional.of(Files.readString(credentials));
      for (var share : shares(drives.get(0))) {
        Files.deleteIfExists(share);
      }
      for (var share : shares(drives.get(1))) {
        Files.writeString(share, "damaged");
      }
      Files.writeString(key, "0".repeat(64));
      Files.delete(credentials);
      var adminKey = data.resolve(LocalServer.FILE);
      var adminKeyText = Files.readString(adminKey);
      Files.write(adminKey, new byte[] {-1, 0, '=', '\n'});
      Waiting.awaitAsserted(
          Owner.TIMEOUT,
          () -> {
            Pace.pause(Duration.ofMillis(500));
            assertThat(DiskFolders.ROOT_KEY.find(drives.subList(0, 2))).isEqualTo(keyText);
            assertThat(DiskFolders.CREDENTIALS.find(drives.subList(0, 2)))
                .isEqualTo(credentialsText);
            assertThat(PrivateFile.readIfPossible(key)).isEqualTo(keyText);
            assertThat(PrivateFile.readIfPossible(credentials)).isEqualTo(credentialsText);
            assertThat(PrivateFile.readIfPossible(adminKey)).contains(adminKeyText);
          });
      assertThat(data).isDirectoryContaining("glob:**/root.key.damaged-*");

      var right = credentialsText.get();
      var edited = right.replace("secret-key=", "secret-key=new");
      Folders.writePrivately(credentials, edited);
      Files.writeString(adminKey, adminKeyText.replace("secret-key=", "secret-key=x"));
      Waiting.await(
          Owner.TIMEOUT,
          () -> {
            Pace.pause(Duration.ofMillis(500));
            return store.pages().page("/status").body().contains("remove the line crc32c");
          });
      assertThat(credentials).hasContent(edited);
      Folders.writePrivately(credentials, right.substring(0, right.indexOf("crc32c") - 5));
      Waiting.await(
          Owner.TIMEOUT, () -> PrivateFile.readIfPossible(credentials).equals(credentialsText));
      assertThat(PrivateFile.readIfPossible(adminKey)).contains(adminKeyText);
    }
    Folders.delete(data);
    for (var drive : drives) {
      for (var share : shares(drive)) {
        Files.delete(share);
      }
    }
    assertThatThrownBy(() -> TestStore.start(data, yaml).close())
        .hasMessageContaining("the root key of this store is missing");
    assertThat(key).doesNotExist();
  }

  @Test
  void an_outdated_data_folder_does_not_bring_back_replaced_credentials() throws Exception {
    var drives = drives("d", 4);
    var data = folder.resolve("data");
    var yaml = "disks: " + drives;
    var credentials = data.resolve("credentials");
    var replaced = "access-key=root\nsecret-key=the-new-secret\n";
    TestStore.start(data, yaml, Map.of()).close();
    var forgotten = Files.move(data, folder.resolve("forgotten"));
    TestStore.start(data, yaml, Map.of()).close();
    Folders.writePrivately(credentials, replaced);
    TestStore.start(data, yaml, Map.of()).close();
    Folders.delete(data);
    Files.move(forgotten, data);

    assertThatThrownBy(() -> TestStore.start(data, yaml, Map.of()).close())
        .hasMessageContaining(credentials + ": found other keys than the server had last");

    Files.delete(credentials);
    TestStore.start(data, yaml, Map.of()).close();
    assertThat(credentials).hasContent(replaced);
  }

  @Test
  void a_member_survives_the_change_of_its_drives_and_other_members_count_its_shares()
      throws Exception {
    try (var machines =
        new TestMachines(folder, () -> FreePorts.findConsecutive(TestMachines.PORT_COUNT))) {
      var drives = drives("c", 3);
      machines.configure("a", Owner.QUICK + "disks: " + drives("a", 2));
      machines.configure("b", Owner.QUICK + "disks: " + drives("b", 2));
      machines.configure("c", Owner.QUICK + "disks: " + drives);
      machines.start("a", Map.of());
      machines.joinSecond();
      machines.join("c", machines.invite("a"));
      var owner = new Owner(machines.pages("a"));
      owner.awaitOk();
      Owner.upload(machines.client("a"), "first");

      hang(drives.getFirst(), drives.getLast(), owner);

      var removed = drives.removeFirst();
      owner.drainAndRemove(removed);
      machines.stop("c");
      ReplaceDiskIT.empty(removed);
      machines.configure("c", Owner.QUICK + "disks: " + drives);
      machines.start("c", Map.of());
      assertThat(owner.awaitOk()).contains(NO_COPY);
      assertThat(owner.disks()).hasSize(6).doesNotContain(removed);
      assertThat(removed).isEmptyDirectory();

      assertThat(ReplaceDiskIT.replace(owner.pages(), drives.getFirst()))
          .endsWith("You may replace the next one.");
      assertThat(DiskFolders.MEMBERSHIP.find(drives.subList(0, 1))).isPresent();
      CommandOutput.printed(0, "keys", "root", "rotate", "--data=" + folder.resolve("a"));
      assertThat(owner.awaitOk()).contains("any one machine may fail");
      var key = Files.readString(folder.resolve("a/root.key"));
      assertThat(DiskFolders.ROOT_KEY.find(drives.subList(0, 1))).contains(key);
      Owner.upload(machines.client("a"), "last");
      CommandOutput.printed(
          0,
          "keys",
          "root",
          "backup",
          "" + folder.resolve("saved"),
          "--data=" + folder.resolve("b"));
      Await.await(Owner.TIMEOUT, () -> !owner.awaitOk().contains(NO_COPY));

      machines.stop("c");
      Folders.delete(folder.resolve("c"));
      ReplaceDiskIT.empty(drives.getLast());
      machines.start("c", Map.of());
      Owner.verify(machines.client("c"), "first", "last");
    }
  }

  /** Reading a named pipe blocks like a drive that does not respond, until a writer opens it. */
  private void hang(Path drive, Path other, Owner owner) throws Exception {
    var pipe = folder.resolve("pipe");
    assertThat(new ProcessBuilder("mkfifo", "-m", "600", pipe.toString()).start().waitFor())
        .isZero();
    var share = Files.createLink(drive.resolve("root.key.share-1"), pipe);
    assertThat(owner.await("the shares of the keys are missing"))
        .contains("WARNING", ":" + drive)
        .doesNotContain("any one machine may fail");
    assertThat(owner.pages().page("/health/redundant").statusCode()).isEqualTo(503);
    Await.await(
        Owner.TIMEOUT, () -> owner.pages().metric("ninebark_status_missing_key_shares") == 1);
    assertThatThrownBy(
            () -> owner.admin().command("/disks/replace", Map.of("disk", other.toString())))
        .hasMessageContaining("the keys need their shares on this disk");
    Files.delete(share);
    Files.newOutputStream(pipe).close();
    owner.awaitOk();
  }

  @Test
  void a_copy_of_the_key_is_due_once_the_store_has_held_data_for_an_hour() throws Exception {
    var data = folder.resolve("data");
    var yaml = TestStore.FEW_DISKS;
    try (var store = TestStore.start(data, yaml);
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("kept"));
      s3.putObject(r -> r.bucket("kept").key("key"), RequestBody.fromString("value"));
    }
    var later = InstantSource.offset(InstantSource.system(), Duration.ofMinutes(61));
    try (var store =
        Store.start(TestStore.configure(data, yaml), TestStore.KEYS, later, TestStore::fail)) {
      var parts = new StoreParts(store);
      Await.await(Owner.TIMEOUT, () -> parts.keys().isBackupDue());
    }
  }
}
