package ninebark.deploy.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import ninebark.deploy.TopCommands;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestMachines;
import ninebark.deploy.membership.ClusterIdentity;
import ninebark.deploy.membership.JoinOptions;
import ninebark.deploy.setup.config.HostPort;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.trust.ClusterSecurity;
import ninebark.storagenode.trust.ProcessRole;
import ninebark.storagenode.wire.StorageNodes;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;

/** Members with some of the roles join and leave a grown cluster, and members change addresses. */
@Tag("gate")
class RolesAndAddressesTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  @TempDir Path folder;
  private TestMachines machines;
  private final List<String> keys = new ArrayList<>();

  @BeforeEach
  void prepare() {
    machines = new TestMachines(folder);
  }

  @AfterEach
  void stop() {
    machines.close();
  }

  @Test
  void a_grown_cluster_takes_members_of_each_role_and_locks_each_out() throws Exception {
    machines.start("a", Map.of());
    writeAndReadAll("a");
    machines.joinSecond();
    mountDrives(2);
    join("storage");
    join("index");
    join("gateway");
    assertThat(command("a", "node", "list"))
        .containsPattern("storage +storage +127.\\S+ +storage\n");
    await(() -> command("gateway", "index", "list").lines().count() == 3);
    awaitDisksOfNode(2);
    writeAndReadAll("gateway");
    machines.stop("storage");
    assertNodeHasNoKey();

    // The node loses its system disk, and gets a further drive.
    Folders.delete(folder.resolve("storage"));
    machines.start("storage", Map.of());
    machines.stop("storage");
    mountDrives(3);
    machines.start("storage", Map.of());
    await(() -> machines.pages("b").json("/status").toString().contains("node accept storage"));
    awaitDisksInMap(2);
    assertThat(command("b", "node", "accept", "storage", "--yes"))
        .contains("drives/d3", "After:", "The disks are added");
    awaitDisksOfNode(3);

    machines.stop("index");
    machines.start("index", Map.of(JoinOptions.ROLES_VARIABLE, "index,gateway"));
    writeAndReadAll("index");

    assertLockedOutAfterRemoval("gateway");
    assertLockedOutAfterRemoval("index");
    assertThat(command("a", "index", "list").lines()).hasSize(2);
    machines.stop("storage");
    assertThatThrownBy(() -> machines.start("storage", Map.of(JoinOptions.ROLES_VARIABLE, "all")))
        .hasMessageContaining("with the roles storage");
    assertLockedOut(
        "storage", () -> machines.join("next", machines.invite("a", "--replace=storage")));
    assertThat(machines.membership("next").self().roles()).containsExactly(ProcessRole.STORAGE);

    writeAndReadAll("b");
  }

  @Test
  void members_are_found_at_new_addresses_also_with_a_split_index() throws Exception {
    machines.found(
        Stream.of("m1", "m2", "m3").map(name -> TestMachines.Founder.of(name, "all")).toList());
    await(() -> command("m1", "index", "list").lines().count() == 3);
    writeAndReadAll("m1");
    await(() ->
        CommandOutput.withExitCode(
                TopCommands.index(),
                List.of("split", "kept/key-1", "--data=" + folder.resolve("m1")))
            .startsWith("0 "));

    var firstAddress = addressOf("m3");
    machines.stop("m3");
    machines.start("m3", at(machines.nextAddress()));
    await(() -> machines.pages("m1").page("/health/redundant").statusCode() == 200);
    machines.stop("m2");
    writeAndReadAll("m1");

    // Two machines exchange their addresses, so the wrong replica responds at each.
    var second = addressOf("m2");
    var third = addressOf("m3");
    var named = machines.nextAddress();
    machines.close();
    machines.startTogether(
        Map.of("m1", at(named), "m2", at(third, named), "m3", at(second, named)));

    writeAndReadAll("m2");

    // The Raft logs still have this address for m3.
    machines.start(
        "i",
        Map.of(
            JoinOptions.TOKEN_VARIABLE,
            machines.invite("m3", "--roles=index"),
            JoinOptions.ADDRESS_VARIABLE,
            firstAddress,
            JoinOptions.NAME_VARIABLE,
            "i"));
    await(() ->
        Pattern.compile("kept/key-1 .* i, m1, m2, m3")
            .matcher(command("m1", "index", "partitions"))
            .find());
    await(() ->
        CommandOutput.withExitCode(
                TopCommands.index(), List.of("merge", "1", "--data=" + folder.resolve("i")))
            .contains("was merged with"));
    assertThat(command("m1", "index", "merge", "1")).doesNotContain("kept/key-1");

    writeAndReadAll("m3");

    var clone = Files.createDirectory(folder.resolve("clone"));
    Files.copy(folder.resolve("m1/FORMAT"), clone.resolve("FORMAT"));
    machines.membership("m1").write(clone);
    assertThatThrownBy(() -> machines.start("clone", at(machines.nextAddress())))
        .hasMessageContaining("is a clone");
    assertThat(command("m2", "node", "list")).contains(named);
  }

  @Test
  void the_saved_root_key_and_the_machines_that_only_store_are_enough_for_a_recovery()
      throws Exception {
    var founders =
        List.of(
            TestMachines.Founder.of("g1", "gateway,index"),
            TestMachines.Founder.of("s1", "storage"),
            TestMachines.Founder.of("s2", "storage"));
    machines.configure("g1", "snapshots: {interval: 1 s}\n");
    machines.found(founders);
    writeAndReadAll("g1");
    Callable<Double> snapshotCount =
        () -> machines.pages("g1").metric("ninebark_index_snapshots_taken_total");
    double before = snapshotCount.call();
    await(() -> {
      writeAndReadAll("g1");
      return snapshotCount.call() >= before + 2;
    });
    machines.close();
    var savedKey = Files.readString(folder.resolve("g1/root.key"));
    Folders.delete(folder.resolve("g1"));

    DataFolder.open(folder.resolve("g1")).close();
    Folders.writePrivately(folder.resolve("g1/root.key"), savedKey);
    var options = machines.optionsOf(founders);
    options.replaceAll((_, own) -> new HashMap<>(own));
    options.values().forEach(own -> own.put(JoinOptions.REJOIN_VARIABLE, "true"));
    // The operator first forgets a machine.
    var forgotten = options.remove("s2");
    options
        .get("g1")
        .compute(JoinOptions.PEERS_VARIABLE, (_, all) -> all.substring(0, all.lastIndexOf(',')));
    var starts =
        new FutureTask<Void>(() -> {
          machines.startTogether(options);
          return null;
        });
    Thread.ofPlatform().daemon().start(starts);
    await(() -> starts.isDone() || ClusterIdentity.existsIn(folder.resolve("g1")));
    assertThat(
            CommandOutput.withExitCode(
                TopCommands.recover(), List.of("index", "--data=" + folder.resolve("g1"))))
        .contains("the index has data on s2");
    machines.start("s2", forgotten);
    command("g1", "recover", "index");
    starts.get();

    writeAndReadAll("g1");
    command("g1", "node", "remove", "g1");
    assertThat(machines.membership("g1").machines().members()).hasSize(3);
  }

  private static Map<String, String> at(String address, String... peers) {
    return Map.of(
        JoinOptions.ADDRESS_VARIABLE, address, JoinOptions.PEERS_VARIABLE, String.join(",", peers));
  }

  private String addressOf(String name) throws IOException {
    return HostPort.format(machines.membership(name).self().address());
  }

  /** Joins a machine that is named like its only role. */
  private void join(String role) throws Exception {
    machines.start(
        role,
        Map.of(
            JoinOptions.TOKEN_VARIABLE,
            machines.invite("a", "--roles=" + role),
            JoinOptions.ADDRESS_VARIABLE,
            machines.nextAddress(),
            JoinOptions.NAME_VARIABLE,
            role));
  }

  private void mountDrives(int count) throws IOException {
    var drives = new ArrayList<Path>();
    for (int number = 1; number <= count; number++) {
      drives.add(Files.createDirectories(folder.resolve("drives/d" + number)));
    }
    machines.configure("storage", "disks: " + drives + "\n");
  }

  private void awaitDisksInMap(int count) throws Exception {
    await(() ->
        machines.pages("a").json("/disks").findValuesAsString("node").stream()
                .filter("storage"::equals)
                .count()
            == count);
  }

  private void awaitDisksOfNode(int count) throws Exception {
    awaitDisksInMap(count);
    await(() -> machines.membership("storage").newDisks().isEmpty());
    assertThat(machines.membership("storage").disks()).hasSize(count);
  }

  private void assertNodeHasNoKey() throws IOException {
    var secrets =
        List.of(
            Files.readString(folder.resolve("a/root.key")).strip(),
            machines.membership("a").keys().authorityKey(),
            StoreProcess.SECRET_KEY);
    try (var files =
        Stream.concat(
            Files.walk(folder.resolve("storage")), Files.walk(folder.resolve("drives")))) {
      for (var file : files.filter(Files::isRegularFile).toList()) {
        assertThat(file.getFileName().toString()).doesNotContain("root.key", "credentials");
        var text = Files.readString(file, StandardCharsets.ISO_8859_1);
        assertThat(secrets).as("in %s", file).noneMatch(text::contains);
      }
    }
  }

  private void assertLockedOutAfterRemoval(String name) throws Exception {
    machines.stop(name);
    await(() ->
        Pattern.compile(name + " (is offline|has not responded)")
            .matcher(machines.pages("a").json("/status").get("findings").toString())
            .find());
    assertLockedOut(name, () -> command("a", "node", "remove", name));
  }

  /** Connects to all storage nodes with a stopped machine's keys, which its removal must end. */
  private void assertLockedOut(String name, Callable<?> removal) throws Exception {
    var stolen = machines.membership(name);
    var security =
        new ClusterSecurity.MutualTls(
            stolen.keys().credentials(name, stolen.self().roles(), Instant.now(), (_, _) -> true));
    var others =
        stolen.machines().members(ProcessRole.STORAGE).stream()
            .filter(one -> !one.name().equals(name))
            .map(one -> new StorageNodes.Address(one.name(), one.address()))
            .toList();
    try (var nodes =
        StorageNodes.connect(
            stolen.keys().cluster(),
            name,
            others,
            security,
            Activity.constant(),
            new SimpleMeterRegistry())) {
      assertThat(nodes.awaitAll(Deadline.after(TIMEOUT))).isTrue();
      var _ = removal.call();
      await(() -> nodes.states().stream().allMatch(node -> node.offlineReason().isPresent()));
    }
    assertThatThrownBy(() -> machines.start(name, Map.of())).hasMessageContaining("was removed");
  }

  private void writeAndReadAll(String gateway) {
    try (var s3 = machines.client(gateway)) {
      if (keys.isEmpty()) {
        s3.createBucket(r -> r.bucket("kept"));
      }
      keys.add("key-" + keys.size());
      s3.putObject(
          r -> r.bucket("kept").key(keys.getLast()), RequestBody.fromBytes(body(keys.getLast())));
      for (var key : keys) {
        assertThat(s3.getObjectAsBytes(r -> r.bucket("kept").key(key)).asByteArray())
            .isEqualTo(body(key));
      }
    }
  }

  private static byte[] body(String key) {
    return Bodies.of(key.hashCode(), 300_000);
  }

  private String command(String machine, String... words) {
    return CommandOutput.printed(
        0,
        Stream.concat(Stream.of(words), Stream.of("--data=" + folder.resolve(machine)))
            .toArray(String[]::new));
  }

  /** Polls slowly, so that the polls do not delay the work. */
  private static void await(Callable<Boolean> condition) throws Exception {
    Waiting.await(
        TIMEOUT,
        () -> {
          Pace.pause(Duration.ofMillis(500));
          return condition.call();
        });
  }
}
