package ninebark.deploy.drives;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ninebark.deploy.TopCommands;
import ninebark.deploy.admin.cluster.FreePorts;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.Mounts;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.StoreProcess.Options;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.Hardware;
import ninebark.storagenode.file.KeptFolders;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;

/** Real servers whose drives come late, and whose host has other habits. */
class LateDrivesIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String SNAPSHOTS = "ninebark_index_snapshots_taken_total";

  @TempDir Path folder;

  private final List<Integer> acknowledged = new ArrayList<>();
  private int startCount;

  @Test
  void two_of_six_drives_wait_and_the_other_four_continue_the_history() throws Exception {
    var options = withDrives(6, drive(1).resolve("server"));
    try (var store = start(options)) {
      put(store);
      awaitMirrors(store);
      store.stop();
    }
    unplug(3, 4, 5, 6);
    try (var store = launch(options)) {
      Await.await(TIMEOUT, () -> store.log().contains("waits for the drives of " + drive(3)));
    }
    plug(3, 4, 5, 6);
    unplug(1, 2, 3);
    try (var store = launch(options)) {
      Await.await(TIMEOUT, () -> store.log().contains("waits for the drives of " + drive(1)));
      assertThat(drive(4).resolve("server")).doesNotExist();
      plug(3);
      put(store);
      store.stop();
    }
    plug(1, 2);
    var foreign = Files.createDirectory(drive(2).resolve("server"));
    Files.writeString(foreign.resolve("root.key"), "ab".repeat(32) + "\n");
    try (var store = start(options)) {
      verify(store);
      Await.await(TIMEOUT, () -> store.json("/status").toString().contains("kept-other-store"));
      assertThat(KeptFolders.in(drive(2)).getFirst().resolve("root.key"))
          .hasContent("ab".repeat(32));
      assertThat(store.json("/status").toString()).doesNotContain("kept-history");
    }
  }

  @Test
  void the_owner_may_give_up_drives_and_the_history_on_them_is_kept() throws Exception {
    var options = withDrives(3, drive(1).resolve("server"));
    try (var store = start(options)) {
      put(store);
      awaitMirrors(store);
      store.stop();
    }
    unplug(1);
    try (var store = start(options)) {
      store.stop();
    }
    plug(1);
    unplug(2, 3);
    var config = "--config=" + folder.resolve("store.yaml");
    assertThat(CommandOutput.withExitCode(TopCommands.recover(), List.of("index", config)))
        .contains("all changes of that time are LOST")
        .doesNotStartWith("0 ");
    CommandOutput.recover("index", "--yes", config);
    plug(2, 3);
    try (var store = start(options)) {
      verify(store);
      Await.await(TIMEOUT, () -> store.json("/status").toString().contains("kept-history"));
      assertThat(KeptFolders.in(drive(2))).isNotEmpty();
    }
  }

  @Test
  void a_running_server_with_two_drives_outlasts_the_one_with_its_data_folder() throws Exception {
    try (var store = start(withDrives(2, drive(1).resolve("server")))) {
      put(store);
      awaitMirrors(store);
      unplug(1);
      Await.await(TIMEOUT, () -> store.output().split("is ready", -1).length > 2);
      verify(store);
    }
  }

  @Test
  void the_empty_folder_below_the_drive_of_the_data_folder_is_not_used() throws Exception {
    var point = Files.createDirectory(folder.resolve("ssd"));
    var options = withDrives(3, point.resolve("data"));
    var mount =
        "mount --bind %s %s".formatted(Files.createDirectory(folder.resolve("real")), point);
    try (var store = start(options.within(Mounts.running(mount)))) {
      put(store);
      awaitMirrors(store);
      store.stop();
    }
    try (var store = start(options)) {
      put(store);
      verify(store);
      assertThat(store.json("/status").toString()).contains("cannot be used");
      assertThat(point).isEmptyDirectory();
      var status = new ArrayList<>(StoreProcess.commandLine());
      status.addAll(List.of("status", "--data=" + point.resolve("data")));
      assertThat(new ProcessBuilder(status).redirectErrorStream(true).start().getInputStream())
          .asString(StandardCharsets.UTF_8)
          .contains("cannot be used");
    }
  }

  @Test
  void a_store_that_is_mounted_over_a_running_one_is_not_changed() throws Exception {
    var real = folder.resolve("real");
    try (var store = start(Options.PLAIN.with("--data", real.toString()))) {
      put(store);
      store.stop();
    }
    var before = files(real);
    var point = folder.resolve("point");
    try (var store =
            start(Options.PLAIN.with("--data", point.toString()).within(Mounts.running("true")));
        var s3 = store.clientWithoutRetries()) {
      Await.await(TIMEOUT, () -> store.output().contains("NEW and empty"));
      s3.createBucket(r -> r.bucket("other"));
      Mounts.in(store.pid(), "mount --bind %s %s".formatted(real, point));
      Await.await(
          TIMEOUT,
          () -> {
            try {
              s3.putObject(r -> r.bucket("other").key("k"), RequestBody.fromBytes(body(1)));
            } catch (SdkException _) {
              // The server has lost its folder.
            }
            return !store.isAlive();
          });
      assertThat(store.log()).contains("another file system was mounted over it");
    }
    assertThat(files(real)).isEqualTo(before);
  }

  @Test
  void a_second_server_with_another_data_folder_leaves_the_drives_of_the_first_alone()
      throws Exception {
    try (var store = start(withDrives(4, folder.resolve("data")))) {
      put(store);
      var other = folder.resolve("other");
      var config = folder.resolve("store.yaml").toString();
      try (var second =
          launch(Options.PLAIN.with("--config", config, "--data", other.toString()))) {
        Await.await(TIMEOUT, () -> !second.isAlive());
        assertThat(second.log()).contains("is in use by another Ninebark process");
      }
      assertThat(other).doesNotExist();
      put(store);
      verify(store);
    }
  }

  @Test
  void a_recovery_finds_the_root_key_that_was_set_aside() throws Exception {
    var data = folder.resolve("data");
    var options = Options.PLAIN.with("--data", data.toString());
    try (var store = start(options)) {
      put(store);
      store.stop();
    }
    Files.move(data.resolve("root.key"), data.resolve("root.key.damaged-1234"));
    Files.writeString(data.resolve("root.key"), "ab".repeat(32) + "\n");
    CommandOutput.recover("index", "--data=" + data);
    try (var store = start(options)) {
      verify(store);
    }
  }

  @Test
  void a_recovery_from_a_snapshot_finds_the_root_key_in_a_kept_folder() throws Exception {
    var data = folder.resolve("data");
    var config = Files.writeString(folder.resolve("store.yaml"), "snapshots: {interval: 300 ms}");
    var options = Options.PLAIN.with("--data", data.toString());
    try (var store = start(options.with("--config", config.toString()))) {
      put(store);
      double taken = store.metric(SNAPSHOTS);
      Await.await(TIMEOUT, () -> store.metric(SNAPSHOTS) >= taken + 2);
      store.stop();
    }
    try (var all = Files.walk(data)) {
      for (var mirror : all.filter(file -> file.endsWith("index-mirror")).toList()) {
        Folders.delete(mirror);
      }
    }
    Folders.delete(data.resolve("index"));
    var kept = Files.createDirectory(data.resolve("kept-other-store-1234"));
    Files.move(data.resolve("root.key"), kept.resolve("root.key"));
    Folders.writePrivately(data.resolve("root.key"), "ab".repeat(32) + "\n");
    CommandOutput.recover("index", "--data=" + data);
    try (var store = start(options)) {
      verify(store);
    }
  }

  @Test
  void a_container_does_not_take_the_mount_point_of_its_host_for_the_new_drive() throws Exception {
    var data = folder.resolve("data");
    var options = withDrives(4, data);
    var volumes = "for d in %s/d?; do mount --bind $d $d; done".formatted(folder);
    var insert =
        "mount -t tmpfs none %1$s && echo name d4 > %1$s/%2$s"
            .formatted(drive(4), Hardware.DECLARATION);
    try (var store = start(options.within(Mounts.running(volumes + " && " + insert)))) {
      put(store);
      awaitMirrors(store);
      var disk = ReplaceDiskIT.idOf(store.pages(), drive(4));
      store.stop();
      // As 'disk replace' leaves it.
      Files.writeString(data.resolve("disks/released-" + disk), "");
    }
    try (var store = start(options.within(Mounts.running(volumes)))) {
      Await.await(TIMEOUT, () -> store.log().contains("Mount the drive on the host"));
      assertThat(drive(4).resolve("identity")).doesNotExist();
      Mounts.in(store.pid(), insert);
      Await.await(TIMEOUT, () -> store.log().contains("is online at"));
      verify(store);
    }
  }

  @Test
  void a_container_leaves_the_folders_empty_whose_drives_its_host_has_not_mounted()
      throws Exception {
    var volume = Files.createDirectory(folder.resolve("volume"));
    var options = withDrives(4, volume.resolve("data"));
    var point = Files.createDirectory(folder.resolve("ssd"));
    var binds =
        "mount --bind %s %s && for d in %s/d?; do mount --bind $d $d; done"
            .formatted(point, volume, folder);
    var mounted = "mount -t tmpfs ssd " + point + " && " + binds;
    try (var store = start(options.within(Mounts.running(mounted)))) {
      put(store);
      awaitMirrors(store);
      store.stop();
    }
    unplug(4);
    Files.createDirectory(drive(4));
    try (var store = start(options.within(Mounts.running(binds)))) {
      put(store);
      verify(store);
      Await.await(TIMEOUT, () -> store.json("/status").toString().contains("is offline"));
      assertThat(store.json("/status").toString()).contains("cannot be used");
      assertThat(point).isEmptyDirectory();
      assertThat(drive(4)).isEmptyDirectory();
    }
  }

  @Test
  void other_digits_and_an_odd_time_zone_change_nothing_and_old_names_are_found() throws Exception {
    var data = folder.resolve("data");
    var host = "JAVA_TOOL_OPTIONS=-Duser.language=ar -Duser.country=EG -Dfile.encoding=ISO-8859-6";
    var options =
        Options.PLAIN
            .with("--data", data.toString())
            .within(List.of("env", host, "TZ=Pacific/Chatham"));
    try (var store = start(options)) {
      put(store);
      assertThat(store.json("/status").toString()).doesNotContainPattern("[\u0660-\u0669]");
      store.stop();
    }
    assertThat(files(data).keySet()).allMatch(name -> name.chars().allMatch(c -> c < 128));
    // As release 0.4.0 has named them.
    var rename =
        "find %s -name '0*.nbc' | while read f; do mv $f ${f%%/*}/$(printf '\\331\\240')${f##*/0}; done";
    assertThat(new ProcessBuilder("sh", "-c", rename.formatted(data)).start().waitFor()).isZero();
    var utf8 = List.of("env", host, "LC_ALL=C.UTF-8", "TZ=Pacific/Chatham");
    try (var store = start(options.within(utf8))) {
      verify(store);
    }
  }

  @Test
  void the_name_of_an_unrelated_mount_point_does_not_prevent_a_start() throws Exception {
    // One name is invalid in UTF-8, and the other one in ASCII.
    var mounts =
        "for name in '\\351' '\\303\\251'; do d=%s/$(printf $name); mkdir $d && mount -t tmpfs none $d; done"
            .formatted(Files.createDirectory(folder.resolve("media")));
    var script = "mount -t tmpfs none %s/media && %s && export LC_ALL=C".formatted(folder, mounts);
    try (var store = start(withDrives(2, folder.resolve("data")).within(Mounts.running(script)))) {
      put(store);
    }
  }

  private Path drive(int number) {
    return folder.resolve("d" + number);
  }

  private Options withDrives(int count, Path data) throws IOException {
    var drives = IntStream.rangeClosed(1, count).mapToObj(this::drive).toList();
    for (var drive : drives) {
      Files.createDirectory(drive);
      Files.writeString(drive.resolve(Hardware.DECLARATION), "name " + drive.getFileName());
    }
    var config =
        Files.writeString(
            folder.resolve("store.yaml"), "data: %s\ndisks: %s\n".formatted(data, drives));
    var port = FreePorts.find(1).getFirst();
    return Options.PLAIN.with(
        "--config", config.toString(), "--data", data.toString(), "--listen", "127.0.0.1:" + port);
  }

  private void unplug(int... numbers) throws IOException {
    for (int number : numbers) {
      Files.move(drive(number), folder.resolve("unplugged-" + number));
    }
  }

  private void plug(int... numbers) throws IOException {
    for (int number : numbers) {
      Files.move(folder.resolve("unplugged-" + number), drive(number));
    }
  }

  private StoreProcess launch(Options options) throws IOException {
    return StoreProcess.launch(folder.resolve("start-" + startCount++), abroad(options));
  }

  private StoreProcess start(Options options) throws IOException {
    return StoreProcess.start(folder.resolve("start-" + startCount++), abroad(options));
  }

  /** All servers of this class have other digits, and a time zone with a quarter of an hour. */
  private static Options abroad(Options options) {
    var flags = new ArrayList<>(options.jvmFlags());
    flags.addAll(
        List.of("-Duser.language=ar", "-Duser.country=EG", "-Duser.timezone=Pacific/Chatham"));
    return new Options(options.prefix(), flags, options.arguments());
  }

  private static void awaitMirrors(StoreProcess store) throws Exception {
    Await.await(TIMEOUT, () -> !store.json("/status").toString().contains("being created"));
  }

  /** Even numbers have bodies in the index, and odd numbers have shards. */
  private static byte[] body(int number) {
    return Bodies.of(number, number % 2 == 0 ? 2000 : 200_000);
  }

  private void put(StoreProcess store) {
    try (var s3 = store.patientClient()) {
      if (acknowledged.isEmpty()) {
        s3.createBucket(r -> r.bucket("late"));
      }
      // While drives are missing, only the index is sure to take a body.
      for (int number : acknowledged.isEmpty() ? List.of(0, 1) : List.of(2 * acknowledged.size())) {
        s3.putObject(r -> r.bucket("late").key("k" + number), RequestBody.fromBytes(body(number)));
        acknowledged.add(number);
      }
    }
  }

  private void verify(StoreProcess store) {
    try (var s3 = store.patientClient()) {
      for (int number : acknowledged) {
        assertThat(s3.getObjectAsBytes(r -> r.bucket("late").key("k" + number)).asByteArray())
            .isEqualTo(body(number));
      }
    }
  }

  /** Returns the size and the time of each file and folder. */
  private static Map<String, String> files(Path root) throws IOException {
    try (var all = Files.walk(root)) {
      return new TreeMap<>(
          all.collect(
              Collectors.toMap(
                  file -> root.relativize(file).toString(),
                  file -> file.toFile().length() + " at " + file.toFile().lastModified())));
    }
  }
}
