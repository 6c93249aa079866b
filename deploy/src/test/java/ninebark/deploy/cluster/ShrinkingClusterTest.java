package ninebark.deploy.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import ninebark.deploy.TopCommands;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.Owner;
import ninebark.deploy.fixture.TestMachines;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.membership.JoinOptions;
import ninebark.deploy.membership.Membership;
import ninebark.deploy.membership.VoterUpkeep;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.Hardware;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.core.sync.RequestBody;

/**
 * Clusters in this process become single servers again. Their folders are declared to be drives.
 * Each machine has at least three, because one may count as the drive of its data folder, which
 * gets no mirror.
 */
@Tag("gate")
class ShrinkingClusterTest {
  @TempDir Path folder;
  private TestMachines machines;
  private final Map<String, List<Path>> drives = new HashMap<>();

  @BeforeEach
  void prepare() {
    machines = new TestMachines(folder);
  }

  @AfterEach
  void stop() {
    machines.close();
  }

  @Test
  void a_harmful_join_is_refused_and_an_abandoned_join_is_undone() throws Exception {
    startServer(4);
    equip("b", 3);
    assertThat(
            CommandOutput.printed(0, "disk", "preview", "" + drives.get("b").getFirst(), data("a")))
        .contains("drives of 4", "drives of 5");

    var token = machines.invite("a", "--own-address=" + machines.nextAddress());
    assertThatThrownBy(() -> machines.join("small", token))
        .hasMessageContainingAll("Before:", "After:", "nines", "--accept-less-space");
    assertThat(Membership.read(folder.resolve("a"))).isEmpty();

    var bases = mirrorBases("a");
    machines.joinSecond();
    awaitMirrors("b", 2);
    assertThat(mirrorBases("a")).as("the same mirrors go on").isEqualTo(bases);
    Owner.upload(machines.client("b"), "during");
    machines.stop("a");
    assertThat(recover("a", "store", "--alone", "--yes")).contains("still runs");
    machines.stop("b");
    assertThat(recoverWithoutOwnIndex())
        .startsWith("1 ")
        .contains("may have a mirror of the index", "add --yes");
    var substitute = Files.createDirectory(folder.resolve("a0/server"));
    copy("a/index", "a0/server/index");
    assertThat(recover("a", "store", "--alone", "--yes")).startsWith("1 ").contains("is outdated");
    Folders.delete(substitute);
    assertThat(recover("a", "store", "--alone")).startsWith("1 ").contains("gives up");
    assertThat(recover("a", "store", "--alone", "--yes")).startsWith("0 ");
    machines.start("a", Map.of());
    Owner.upload(machines.client("a"), "after");
    Owner.verify(machines.client("a"), "before", "during", "after");
  }

  @Test
  @Tag("soak")
  void three_unequal_machines_become_one_which_can_grow_again() throws Exception {
    var token = growToThree();
    awaitMirrors("a", 0);
    retire("a", "two AZs would remain");
    retire("b", "one AZ would remain");
    machines.stopForRestart("c");
    machines.start("c", Map.of(JoinOptions.TOKEN_VARIABLE, token));
    new Owner(machines.pages("c")).awaitOk();
    Owner.upload(machines.client("c"), "after");
    machines.stop("c");
    Folders.delete(folder.resolve("c"));
    machines.start("c", Map.of(JoinOptions.TOKEN_VARIABLE, token));
    assertThat(Membership.read(folder.resolve("c"))).isEmpty();

    equip("d", 3);
    var next = machines.invite("c", "--own-address=" + machines.nextAddress());
    machines.joinServer("c", () -> machines.join("d", next), () -> null);
    assertThat(machines.membership("d").machines().all()).hasSize(2);
    Owner.verify(machines.client("d"), "before", "without-a", "without-b", "after");
  }

  @Test
  void the_only_voter_needs_most_of_its_drives_as_a_single_server_does() throws Exception {
    startServer(4);
    equip("b", 3);
    var token = machines.invite("a", "--own-address=" + machines.nextAddress(), "--roles=storage");
    machines.joinServer("a", () -> machines.join("b", token), () -> null);
    awaitMirrors("a", 2);
    Owner.upload(machines.client("a"), "during");
    machines.stop("a");
    var missing = drives.get("a").subList(1, 4);
    for (var drive : missing) {
      Files.move(drive, Path.of(drive + ".off"));
    }
    assertThatThrownBy(() -> machines.start("a", Map.of()))
        .hasStackTraceContaining("waits for the drives of " + missing.getFirst());
    for (var drive : missing) {
      Files.move(Path.of(drive + ".off"), drive);
    }
    // Now the drives come without the data folder.
    Files.move(folder.resolve("a"), folder.resolve("a.off"));
    machines.start("a", Map.of());
    Owner.verify(machines.client("a"), "before", "during");
  }

  @Test
  void two_replicas_keep_one_history_through_starts_with_different_drives() throws Exception {
    startServer(4);
    equip("b", 4);
    machines.joinSecond();
    awaitMirrors("b", 2);
    for (int first : List.of(0, 2)) {
      machines.close();
      var missing =
          Stream.of("a", "b")
              .flatMap(name -> drives.get(name).subList(first, first + 2).stream())
              .toList();
      for (var drive : missing) {
        Files.move(drive, Path.of(drive + ".off"));
      }
      machines.startBoth();
      try (var s3 = machines.client("a")) {
        s3.putObject(r -> r.bucket("before").key("at" + first), RequestBody.fromString("small"));
      }
      machines.close();
      for (var drive : missing) {
        Files.move(Path.of(drive + ".off"), drive);
      }
    }
    machines.startBoth();
    try (var s3 = machines.client("b")) {
      for (var key : List.of("at0", "at2")) {
        assertThat(s3.getObjectAsBytes(r -> r.bucket("before").key(key)).asUtf8String())
            .isEqualTo("small");
      }
    }
    Owner.verify(machines.client("b"), "before");
  }

  @Test
  @Tag("soak")
  void the_only_voter_restores_its_lost_or_damaged_replica_from_a_mirror() throws Exception {
    startServer(3);
    equip("b", 3);
    var token = machines.invite("a", "--own-address=" + machines.nextAddress(), "--roles=storage");
    machines.joinServer("a", () -> machines.join("b", token), () -> null);
    Owner.upload(machines.client("a"), "during");
    machines.stop("a");
    Folders.delete(folder.resolve("a"));
    machines.start("a", Map.of());
    awaitMirrors("a", 2);
    Owner.upload(machines.client("a"), "later");
    machines.stop("a");
    Folders.delete(folder.resolve("a/index/log"));
    machines.start("a", Map.of());
    Owner.verify(machines.client("a"), "later");
    Owner.verify(machines.client("a"), "before", "during");
  }

  @Test
  @Tag("soak")
  void two_machines_with_a_lost_and_a_reverted_replica_continue_from_a_mirror() throws Exception {
    startServer(3);
    equip("b", 3);
    machines.joinSecond();
    awaitMirrors("b", 2);
    machines.stop("b");
    copy("b", "image");
    machines.start("b", Map.of());
    awaitMirrors("b", 2);
    Owner.upload(machines.client("b"), "during");
    // A follower applies an entry at the latest when it receives further entries.
    Owner.upload(machines.client("b"), "later");
    machines.close();
    Folders.delete(folder.resolve("a"));
    Folders.delete(folder.resolve("b"));
    copy("image", "b");
    assertThat(recover("b", "index", "--from-replica", "--yes")).startsWith("0 ");
    machines.startBoth();

    new Owner(machines.pages("a")).await("recover resume");
    Owner.verify(machines.client("a"), "before", "during");
  }

  @Test
  @Tag("soak")
  void mirrors_are_kept_while_they_may_be_the_only_current_copy() throws Exception {
    startServer(3);
    equip("b", 3);
    machines.joinSecond();
    awaitMirrors("b", 2);
    machines.close();
    for (var name : List.of("a", "b")) {
      copy(name, name + "-image");
    }
    machines.startBoth();
    Owner.upload(machines.client("a"), "during");
    Owner.upload(machines.client("a"), "later");
    machines.close();
    for (var name : List.of("a", "b")) {
      Folders.delete(folder.resolve(name));
      copy(name + "-image", name);
    }
    var log = new ListAppender<ILoggingEvent>();
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    ((Logger) LoggerFactory.getLogger(VoterUpkeep.class)).addAppender(log);
    try (var thread = Executors.newSingleThreadExecutor()) {
      var start =
          thread.submit(() -> {
            machines.startBoth();
            return null;
          });
      Waiting.await(
          Owner.TIMEOUT,
          () ->
              start.isDone()
                  || log.list.stream()
                          .filter(
                              event -> event.getFormattedMessage().contains("has no current index"))
                          .count()
                      >= 2);
      assertThat(start.cancel(true)).as("neither reverted replica starts").isTrue();
    }
    Folders.delete(folder.resolve("a/index"));
    Folders.delete(folder.resolve("b/index"));
    assertThat(recover("a", "index")).startsWith("1 ").contains("--from-replica");
    assertThat(recover("a", "index", "--from-replica", "--yes")).startsWith("0 ");
    machines.startBoth();
    Owner.verify(machines.client("b"), "before", "during");
  }

  /** Tries a recovery from a snapshot on the first machine, while only the second has mirrors. */
  private String recoverWithoutOwnIndex() throws Exception {
    var lost =
        Stream.concat(
                Stream.of(folder.resolve("a/index")),
                drives.get("a").stream().map(drive -> drive.resolve("index-mirror")))
            .toList();
    for (var each : lost) {
      Files.move(each, Path.of(each + ".lost"));
    }
    var printed = recover("a", "index");
    for (var each : lost) {
      Folders.delete(each);
      Files.move(Path.of(each + ".lost"), each);
    }
    return printed;
  }

  private void copy(String from, String to) throws Exception {
    assertThat(
            new ProcessBuilder("cp", "-a", from, to).directory(folder.toFile()).start().waitFor())
        .isZero();
  }

  @Test
  @Tag("soak")
  void a_running_machine_leaves_a_cluster_with_a_split_index() throws Exception {
    growToThree();
    CommandOutput.printed(0, "index", "split", "before/k20000", data("c"));
    var name = machines.membership("a").self().name();

    CommandOutput.printed(0, "node", "drain", name, "--yes", "--accept-less-protection", data("c"));
    new Owner(machines.pages("c")).remove(Map.of("node", name));
    machines.stop("a");

    Owner.upload(machines.client("c"), "after");
    Owner.verify(machines.client("b"), "before", "after");
  }

  @Test
  @Tag("soak")
  void one_of_three_machines_continues_with_a_split_index_and_the_drives_of_a_second()
      throws Exception {
    growToThree();
    CommandOutput.printed(0, "index", "split", "before/k20000", data("c"));
    Owner.upload(machines.client("c"), "during");
    Owner.upload(machines.client("c"), "later");
    machines.close();
    drives.get("c").addAll(drives.get("b"));
    configure("c");
    assertThat(recover("c", "store", "--alone", "--yes"))
        .startsWith("0 ")
        .contains("3 disks of theirs");
    resumeAndHeal();
    Owner.verify(machines.client("c"), "before", "during");
  }

  @Test
  @Tag("soak")
  void one_of_three_machines_continues_with_its_backup_and_names_what_is_lost() throws Exception {
    var declared = TestStore.FEW_DISKS + "declare: {buckets: {archives: {}}}";
    try (var provider = TestStore.start(folder.resolve("provider"), declared)) {
      growToThree();
      var archive = provider.endpoint() + "/archives/backup";
      CommandOutput.printed(
          0, "keys", "root", "backup", "" + folder.resolve("saved.key"), data("c"));
      CommandOutput.succeed(
          TopCommands.backup(TestStore.BOTH_KEYS), "start", "--to=" + archive, "--wait", data("c"));
    }
    try (var s3 = machines.client("c")) {
      s3.putObject(
          r -> r.bucket("before").key("new"), RequestBody.fromBytes(Bodies.of(1, 200_000)));
      s3.putObject(r -> r.bucket("before").key("small"), RequestBody.fromString("in the index"));
    }
    machines.close();
    try (var provider = TestStore.start(folder.resolve("provider"), declared)) {
      assertThat(
              recover(
                  "c",
                  "store",
                  "--alone",
                  "--yes",
                  "--from=" + provider.endpoint() + "/archives/backup"))
          .startsWith("1 ")
          .contains("before/new (version null): is LOST", "The data of 1 version is lost");
      machines.start("c", Map.of());
      try (var s3 = machines.client("c")) {
        s3.deleteObject(r -> r.bucket("before").key("new"));
      }
      machines.stop("c");
      resumeAndHeal();
      Owner.verify(machines.client("c"), "before");
    }
  }

  @Test
  @Tag("soak")
  void a_server_in_one_folder_moves_to_a_successor_in_the_same_az() throws Exception {
    List.of("a", "b").forEach(name -> machines.configure(name, Owner.QUICK_ERASURE));
    machines.start("a", Map.of());
    Owner.upload(machines.client("a"), "before");
    var token = machines.invite("a", "--own-address=" + machines.nextAddress(), "--own-az=room");
    var options =
        Map.of(
            JoinOptions.TOKEN_VARIABLE,
            token,
            JoinOptions.ADDRESS_VARIABLE,
            machines.nextAddress(),
            JoinOptions.AZ_VARIABLE,
            "room");
    machines.joinServer(
        "a",
        () -> {
          machines.start("b", options);
          return null;
        },
        () -> null);
    var name = machines.membership("a").self().name();
    CommandOutput.printed(0, "node", "drain", name, "--yes", "--accept-less-protection", data("b"));
    new Owner(machines.pages("b")).remove(Map.of("node", name));
    machines.stop("a");
    machines.stopForRestart("b");
    machines.start("b", options);
    Owner.upload(machines.client("b"), "after");
    Owner.verify(machines.client("b"), "before", "after");
    new Owner(machines.pages("b")).awaitOk();
  }

  private void resumeAndHeal() throws Exception {
    machines.start("c", Map.of());
    CommandOutput.printed(0, "recover", "resume", "--yes", data("c"));
    var owner = new Owner(machines.pages("c"));
    for (var disk : machines.pages("c").json("/disks").get("disks")) {
      if (disk.get("failed").asBoolean()) {
        owner.remove(Map.of("disk", disk.get("disk").asString()));
      }
    }
    Owner.upload(machines.client("c"), "after");
  }

  private void equip(String name, int driveCount) throws Exception {
    drives.put(name, new ArrayList<>());
    for (int number = 0; number < driveCount; number++) {
      var drive = Files.createDirectory(folder.resolve(name + number));
      Files.writeString(drive.resolve(Hardware.DECLARATION), "name " + name + number);
      drives.get(name).add(drive);
    }
    configure(name);
  }

  private void configure(String name) throws Exception {
    var yaml = Owner.QUICK_ERASURE + "disks: " + drives.get(name) + "\n";
    machines.configure(name, yaml);
    TestStore.configure(folder.resolve(name), yaml);
  }

  private void startServer(int driveCount) throws Exception {
    equip("a", driveCount);
    machines.start("a", Map.of());
    Owner.upload(machines.client("a"), "before");
    awaitMirrors("a", 2);
  }

  /** Returns the token of the third machine. */
  private String growToThree() throws Exception {
    startServer(3);
    equip("b", 3);
    equip("c", 4);
    machines.joinSecond();
    var token = machines.invite("b");
    machines.join("c", token);
    var owner = new Owner(machines.pages("c"));
    Waiting.await(
        Owner.TIMEOUT, () -> !owner.await("any one machine may fail").contains("re-encoded"));
    return token;
  }

  private void retire(String machine, String warning) throws Exception {
    var name = machines.membership(machine).self().name();
    assertThat(CommandOutput.printed(1, "node", "drain", name, "--yes", data("c")))
        .contains(warning);
    CommandOutput.printed(0, "node", "drain", name, "--yes", "--accept-less-protection", data("c"));
    awaitMirrors("c", 2);
    Owner.upload(machines.client("c"), "without-" + machine);
    new Owner(machines.pages("c")).remove(Map.of("node", name));
    machines.stop(machine);
  }

  private List<File> mirrorBases(String name) {
    return drives.get(name).stream()
        .flatMap(drive -> Stream.ofNullable(drive.resolve("index-mirror").toFile().listFiles()))
        .flatMap(Stream::of)
        .filter(file -> file.getName().matches("base-\\d+"))
        .toList();
  }

  private void awaitMirrors(String name, int count) throws IOException {
    var set = folder.resolve(name).resolve("index-mirrors");
    Waiting.await(
        Owner.TIMEOUT,
        () ->
            mirrorBases(name).size() == count
                && Files.exists(set)
                && Files.readAllLines(set).stream()
                        .filter(line -> line.startsWith("mirror "))
                        .count()
                    == count);
  }

  /** Returns the exit code and the output. */
  private String recover(String name, String... arguments) {
    var config = "--config=" + folder.resolve(name + ".yaml");
    return CommandOutput.withExitCode(
        TopCommands.recover(TestStore.BOTH_KEYS),
        Stream.concat(Stream.of(arguments), Stream.of(config)).toList());
  }

  private String data(String name) {
    return "--data=" + folder.resolve(name);
  }
}
