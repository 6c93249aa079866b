package ninebark.deploy.drives;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.process.Store;
import ninebark.deploy.setup.config.HostPort;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.storagenode.failure.ConfigException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.BytesWrapper;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/** A server whose command line names its drives, and no other place for its data. */
@Tag("gate")
class NamedDrivesTest {
  private static final InetSocketAddress ANY = InetSocketAddress.createUnresolved("127.0.0.1", 0);

  @TempDir Path folder;
  private final List<Path> drives = new ArrayList<>();

  @BeforeEach
  void create() throws Exception {
    for (int i = 1; i <= 4; i++) {
      drives.add(Files.createDirectory(folder.resolve("d" + i)));
    }
  }

  private static Store start(List<Path> named) throws Exception {
    var config =
        NinebarkConfig.DEFAULT.at(
            Optional.of(DiskFolders.dataFolderOn(named)),
            named,
            Optional.of(ANY),
            Optional.of(ANY),
            List.of());
    return Store.start(
        config,
        TestStore.KEYS,
        failure -> {
          throw new IllegalStateException("the store failed", failure);
        });
  }

  @Test
  void the_drives_hold_one_store_in_any_order_and_no_start_without_one_changes_it()
      throws Exception {
    try (var store = start(drives);
        var s3 = client(store)) {
      s3.createBucket(r -> r.bucket("kept"));
      assertThat(store.data().root()).isEqualTo(drives.getFirst().resolve("server"));
    }

    for (var few : List.of(drives.subList(0, 3), drives.subList(0, 2))) {
      assertThatThrownBy(() -> start(few).close())
          .isInstanceOf(ConfigException.class)
          .hasMessageContaining(drives.getLast() + " is missing, which holds disk");
    }
    for (var drive : drives) {
      assertThatThrownBy(() -> DataFolder.open(drive))
          .hasMessageContaining("found one disk of a store with several");
    }

    try (var store = start(drives.reversed());
        var s3 = client(store)) {
      assertThat(s3.listBuckets().buckets()).hasSize(1);
      assertThat(store.data().root()).isEqualTo(drives.getFirst().resolve("server"));
    }
  }

  @Test
  void a_failed_drive_that_had_the_data_folder_can_be_named_again_after_a_refusal()
      throws Exception {
    put("before");
    Files.move(drives.getFirst(), folder.resolve("failed"));
    assertThatThrownBy(() -> start(drives.subList(1, 4)).close())
        .hasMessageContaining("name all its drives, also failed ones");
    assertThat(keys()).containsExactly("before");
    assertThat(drives.getFirst()).doesNotExist();
  }

  private static S3Client client(Store store) {
    return StoreProcess.client(URI.create("http://" + HostPort.format(store.address())));
  }

  /** The folders have one drive in common, as in a trial on the system disk. */
  @Test
  void a_folder_that_returns_in_an_older_state_never_hides_newer_objects() throws Exception {
    put("first");
    for (var old : drives) {
      var copy = folder.resolve("old-" + old.getFileName());
      copyTree(old, copy);
      put("after-" + old.getFileName());
      Files.move(old, folder.resolve("lost-" + old.getFileName()));
      copyTree(copy, old);
      assertThat(keys()).describedAs("with an old %s", old).contains("after-" + old.getFileName());
    }
    var aside = folder.resolve("aside");
    Files.move(drives.get(0), aside);
    Files.move(drives.get(1), drives.get(0));
    Files.move(aside, drives.get(1));
    put("after a swap");
    assertThat(keys()).hasSize(6);
  }

  @Test
  void the_data_folder_that_was_used_last_counts_whatever_its_time_is() throws Exception {
    put("before");
    var first = drives.getFirst();
    var aside = folder.resolve("aside");
    Files.move(first, aside);
    put("meanwhile");
    copyTree(aside, first);
    put("after");
    assertThat(keys()).containsExactly("after", "before", "meanwhile");
  }

  private void put(String key) throws Exception {
    try (var store = start(drives);
        var s3 = client(store)) {
      if (s3.listBuckets().buckets().isEmpty()) {
        s3.createBucket(r -> r.bucket("kept"));
      }
      s3.putObject(r -> r.bucket("kept").key(key), RequestBody.fromString(key));
      var mirrors = store.data().root().resolve("index-mirrors");
      Await.await(
          Duration.ofSeconds(30),
          () -> Files.exists(mirrors) && Files.readString(mirrors).contains("\nmirror "));
    }
  }

  private List<String> keys() throws Exception {
    try (var store = start(drives);
        var s3 = client(store)) {
      return s3.listObjectsV2(r -> r.bucket("kept")).contents().stream()
          .map(object -> s3.getObjectAsBytes(r -> r.bucket("kept").key(object.key())))
          .map(BytesWrapper::asUtf8String)
          .toList();
    }
  }

  /** Copies a folder with new times, as {@code cp -r} does. */
  private static void copyTree(Path from, Path to) throws Exception {
    try (var files = Files.walk(from)) {
      for (var file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file).toString()));
      }
    }
  }

  @Test
  void relative_paths_name_the_same_drives_at_each_start() throws Exception {
    var here = Path.of("").toAbsolutePath();
    drives.replaceAll(here::relativize);
    put("first");
    put("second");
    assertThat(keys()).containsExactly("first", "second");
    assertThat(drives.getFirst().resolve("server"))
        .describedAs("data folder in use")
        .isDirectoryContaining("glob:**/FORMAT");
  }

  @Test
  void drives_with_other_data_are_refused_and_not_changed() throws Exception {
    Files.createDirectory(drives.get(1).resolve(".minio.sys"));
    Files.writeString(drives.get(2).resolve("FORMAT"), "of a server with one folder");
    Files.writeString(drives.get(3).resolve("letter.txt"), "mine");
    assertThatThrownBy(() -> start(drives).close())
        .hasMessageContaining(drives.get(1) + ": found the data of MinIO")
        .hasMessageContaining("ninebark migrate")
        .hasMessageContaining(drives.get(2) + ": found the data folder of a server")
        .hasMessageContaining(drives.get(3) + ": found other files (letter.txt)");
    assertThat(drives.getFirst()).isEmptyDirectory();

    var permissions = Files.getPosixFilePermissions(drives.get(1));
    assertThatThrownBy(() -> DataFolder.open(drives.get(1)))
        .hasMessageContaining("found the data of MinIO");
    assertThat(drives.get(1)).isDirectoryNotContaining("glob:**LOCK");
    assertThat(Files.getPosixFilePermissions(drives.get(1))).isEqualTo(permissions);
  }

  @Test
  void folders_of_the_system_disk_are_no_drives() {
    var unmounted = List.of(Path.of("/missing-1"), Path.of("/missing-2"));
    assertThatThrownBy(() -> DiskFolders.checkNamed(unmounted, false))
        .hasMessageContaining("/missing-1: found a folder of the system disk, expected a drive")
        .hasMessageContaining("disks: [/missing-1, /missing-2]");
    assertThatThrownBy(
            () -> DiskFolders.checkNamed(List.of(Path.of("/missing"), Path.of("/missing")), true))
        .hasMessageContaining("found a folder twice");
  }
}
