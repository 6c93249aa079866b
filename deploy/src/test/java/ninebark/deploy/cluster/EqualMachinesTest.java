package ninebark.deploy.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Supplier;
import ninebark.deploy.TopCommands;
import ninebark.deploy.admin.client.AdminClient;
import ninebark.deploy.admin.replicate.ReplicateCommand;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.StoreTiers;
import ninebark.deploy.fixture.TestMachines;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.membership.ClusterIdentity;
import ninebark.deploy.membership.FirstMember;
import ninebark.deploy.membership.JoinOptions;
import ninebark.deploy.membership.Membership;
import ninebark.deploy.membership.MembershipFile;
import ninebark.deploy.process.StoreParts;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.metadata.Query;
import ninebark.metadata.Reports;
import ninebark.scrubber.state.FailureHistory;
import ninebark.scrubber.state.FailureStatistics;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/** A single server becomes three machines in this process. {@link JoinIT} has real processes. */
@Tag("gate")
class EqualMachinesTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  /** The damage that the first machine has seen before the others join. */
  private static final long DAMAGE_COUNT = 1_000;

  @TempDir Path folder;
  private TestMachines machines;
  private long offloadedBytes;

  @BeforeEach
  void prepare() {
    machines = new TestMachines(folder);
  }

  @AfterEach
  void stop() {
    machines.close();
  }

  @Test
  void a_server_becomes_three_machines_and_is_replaced_by_a_fourth() throws Exception {
    var body = new byte[300_000];
    new Random(1).nextBytes(body);
    machines.start("a", Map.of());
    try (var s3 = machines.client("a")) {
      s3.createBucket(r -> r.bucket("kept"));
      s3.putObject(r -> r.bucket("kept").key("before"), RequestBody.fromBytes(body));
    }
    assertThat(machines.pages("a").page("/health/redundant").statusCode()).isEqualTo(503);

    var failures = new FailureStatistics(Instant.EPOCH, 0, 0, 0, 0, DAMAGE_COUNT, 0, 0, 0);
    Reports.update(
        new StoreParts(machines.store("a")).index(),
        new FailureHistory(failures, Map.of(), Map.of())::write);

    machines.joinSecond();
    assertThat(findings("b"))
        .contains("the store stops while either of them is down", "must be recovered");
    assertThat(machines.pages("b").page("/health/redundant").statusCode()).isEqualTo(503);

    machines.join("c", machines.invite("b"));
    awaitRedundancy("c");
    Waiting.awaitAsserted(
        TIMEOUT, () -> assertThat(List.of(nines("b"), nines("c"))).containsOnly(nines("a")));
    var first = Membership.read(folder.resolve("a")).orElseThrow().self().name();
    Waiting.await(
        TIMEOUT,
        () -> machines.pages("c").json("/status").findValues("roundTripMicros").size() == 6);
    var admin =
        new AdminClient(machines.pages("c").admin(), Optional.empty(), () -> TestStore.ROOT);
    assertThatThrownBy(() -> admin.command("/disks/remove", Map.of("node", first)))
        .hasMessageContaining("still holds data");

    machines.stop("a");
    Waiting.await(TIMEOUT, () -> findings("c").contains("invite --replace " + first));
    machines.join("d", machines.invite("c", "--replace=" + first));
    assertThat(Membership.read(folder.resolve("d")).orElseThrow().self().az()).isEqualTo("room-a");
    assertThatThrownBy(() -> machines.start("a", Map.of())).hasMessageContaining("was removed");
    try (var s3 = machines.client("d")) {
      assertThat(s3.getObjectAsBytes(r -> r.bucket("kept").key("before")).asByteArray())
          .isEqualTo(body);
    }
    for (var name : List.of("b", "c", "d")) {
      assertThat(machines.pages(name).json("/durability/live").at("/measured/damageCount").asLong())
          .as("the history of the replaced machine, at %s", name)
          .isEqualTo(DAMAGE_COUNT);
    }
  }

  private String nines(String name) throws IOException {
    return "%.3f"
        .formatted(
            machines
                .pages(name)
                .json("/durability/live")
                .requiredAt("/classes/0/nines")
                .asDouble());
  }

  /** The second machine serves HTTPS, and the first is interrupted while it becomes a member. */
  @Test
  @Tag("soak")
  void a_machine_is_drained_onto_its_successor_and_is_locked_out_although_it_keeps_running()
      throws Exception {
    var body = new byte[300_000];
    new Random(1).nextBytes(body);
    machines.start("a", Map.of());
    try (var s3 = machines.client("a")) {
      s3.createBucket(r -> r.bucket("kept"));
      s3.putObject(r -> r.bucket("kept").key("before"), RequestBody.fromBytes(body));
    }
    machines.configure("b", TestStore.https(folder));
    machines.joinSecond(this::interruptConversion);
    machines.join("c", machines.invite("b"));
    awaitRedundancy("c");

    var old = Membership.read(folder.resolve("c")).orElseThrow().self();
    machines.start(
        "d",
        Map.of(
            JoinOptions.TOKEN_VARIABLE, machines.invite("a"),
            JoinOptions.ADDRESS_VARIABLE, machines.nextAddress(),
            JoinOptions.AZ_VARIABLE, old.az()));
    // Its AZ has a voter already, so this machine starts again without a replica that votes.
    machines.stop("d");
    machines.start("d", Map.of());
    try (var s3 = machines.client("d")) {
      s3.putObject(r -> r.bucket("kept").key("after"), RequestBody.fromBytes(body));
    }

    CommandOutput.printed(0, "node", "drain", old.name(), "--yes", "--data=" + folder.resolve("b"));
    var admin =
        new AdminClient(machines.pages("a").admin(), Optional.empty(), () -> TestStore.ROOT);
    Waiting.awaitAsserted(
        TIMEOUT,
        () -> {
          Pace.pause(Duration.ofSeconds(2));
          assertThatCode(() -> admin.command("/disks/remove", Map.of("node", old.name())))
              .doesNotThrowAnyException();
        });
    awaitRedundancy("d");
    Waiting.await(TIMEOUT, () -> machines.pages("c").page("/health/ready").statusCode() == 503);

    machines.stop("a");
    try (var s3 = machines.client("d")) {
      for (var key : List.of("before", "after")) {
        assertThat(s3.getObjectAsBytes(r -> r.bucket("kept").key(key)).asByteArray())
            .isEqualTo(body);
      }
    }
  }

  /** Only the first server is given the addresses and the keys of the other store. */
  @Test
  @Tag("soak")
  void backup_tier_replication_and_partitions_outlast_the_first_machine() throws Exception {
    for (var name : List.of("a", "b", "c", "d")) {
      machines.configure(name, "lifecycle: {day-length: 10 min}\n");
    }
    var declared = TestStore.FEW_DISKS + "declare: {buckets: {archives: {}}}";
    try (var other = TestStore.start(folder.resolve("other"), declared);
        var atOther = other.client()) {
      machines.start("a", Map.of());
      var archives = other.endpoint() + "/archives/";
      CommandOutput.printed(
          0, "keys", "root", "backup", "" + folder.resolve("saved.key"), data("a"));
      try (var s3 = machines.client("a")) {
        s3.createBucket(r -> r.bucket("kept"));
      }
      CommandOutput.succeed(
          new ReplicateCommand(TestStore.BOTH_KEYS),
          "start",
          "--to=" + other.endpoint(),
          "--buckets=kept",
          "--yes",
          data("a"));
      tiers("a").succeed("add", "COLD", "--to=" + archives + "tier");
      putOnDisksAndInTier("a", "before");
      CommandOutput.succeed(
          TopCommands.backup(TestStore.BOTH_KEYS),
          "start",
          "--to=" + archives + "backup",
          "--wait",
          data("a"));

      machines.joinSecond();
      // The new partition begins on these two machines, and must spread to the later ones.
      Waiting.await(TIMEOUT, () -> index("list", data("b")).contains("follows"));
      Waiting.await(TIMEOUT, () -> index("split", "kept/c", data("b")).startsWith("0 "));

      machines.join("c", machines.invite("b"));
      awaitRedundancy("c");

      var first = Membership.read(folder.resolve("a")).orElseThrow().self().name();
      machines.stop("a");

      putOnDisksAndInTier("c", "later");
      Waiting.await(TIMEOUT, () -> findings("c").contains("invite --replace " + first));
      machines.join("d", machines.invite("c", "--replace=" + first));
      awaitRedundancy("d");
      machines.stop("b");
      var replaced = Instant.now();

      var keys = List.of("before", "cold/before", "later", "cold/later");
      assertHas(() -> machines.client("d"), keys);
      Waiting.await(TIMEOUT, () -> atOther.listObjectsV2(r -> r.bucket("kept")).keyCount() == 4);
      assertHas(other::client, keys);
      Waiting.awaitAsserted(
          TIMEOUT,
          () -> {
            Pace.pause(Duration.ofSeconds(2));
            var until = machines.pages("d").json("/backup").findPath("completeUntil");
            assertThat(until.isString()).isTrue();
            assertThat(Instant.parse(until.asString())).isAfter(replaced);
          });
      stop();
      try (var restored = TestStore.start(folder.resolve("restored"), TestStore.FEW_DISKS)) {
        var key = "--key=" + folder.resolve("saved.key");
        var arguments = List.of("--from=" + archives + "backup", key, data("restored"));
        // This store lacks the class COLD, which the command reports as a problem.
        assertThat(CommandOutput.withExitCode(TopCommands.restore(TestStore.BOTH_KEYS), arguments))
            .contains("4 of 4 versions are in this store");
        assertHas(restored::client, keys);
      }
    }
  }

  @Test
  @Tag("soak")
  void the_groups_of_earlier_codes_leave_the_map_and_uploads_go_on() throws Exception {
    for (var name : List.of("a", "b", "c")) {
      machines.configure(name, "garbage-collection: {grace: 0 s}\nsnapshots: {interval: 10 s}\n");
    }
    machines.start("a", Map.of());
    machines.joinSecond();
    machines.join("c", machines.invite("b"));

    try (var identity = ClusterIdentity.read(folder.resolve("c"));
        var index = identity.replicas().index(Optional.empty(), new SimpleMeterRegistry())) {
      Waiting.await(
          TIMEOUT,
          () -> {
            Pace.pause(Duration.ofSeconds(1));
            var map = index.query(new Query.ReadClusterMap()).orElseThrow();
            return map.groups().size() < map.nextGroupNumber();
          });
    }
    try (var s3 = machines.client("c")) {
      s3.createBucket(r -> r.bucket("kept"));
      s3.putObject(r -> r.bucket("kept").key("after"), RequestBody.fromBytes(body("after")));
    }
    assertHas(() -> machines.client("a"), List.of("after"));
  }

  private String data(String name) {
    return "--data=" + folder.resolve(name);
  }

  private StoreTiers tiers(String name) {
    return new StoreTiers(folder.resolve(name), TestStore.BOTH_KEYS);
  }

  /** Returns the exit code and the output, after a pause that keeps polls from delaying work. */
  private static String index(String... arguments) {
    Pace.pause(Duration.ofSeconds(1));
    return CommandOutput.withExitCode(TopCommands.index(), List.of(arguments));
  }

  private static byte[] body(String key) {
    var body = new byte[100_000];
    new Random(key.hashCode()).nextBytes(body);
    return body;
  }

  private void putOnDisksAndInTier(String name, String key) throws Exception {
    try (var s3 = machines.client(name)) {
      s3.putObject(r -> r.bucket("kept").key(key), RequestBody.fromBytes(body(key)));
      s3.putObject(
          r -> r.bucket("kept").key("cold/" + key).storageClass("COLD"),
          RequestBody.fromBytes(body("cold/" + key)));
    }
    Waiting.awaitAsserted(
        TIMEOUT,
        () -> {
          Pace.pause(Duration.ofSeconds(2));
          assertThat(tiers(name).sum("remoteBytes"))
              .isGreaterThanOrEqualTo(offloadedBytes + 100_000);
        });
    offloadedBytes += 100_000;
  }

  private static void assertHas(Supplier<S3Client> client, List<String> keys) {
    try (var s3 = client.get()) {
      for (var key : keys) {
        assertThat(s3.getObjectAsBytes(r -> r.bucket("kept").key(key)).asByteArray())
            .as(key)
            .isEqualTo(body(key));
      }
    }
  }

  /**
   * Leaves the files of two kills: while the new replica is built, and while the old is deleted.
   */
  private Void interruptConversion() throws Exception {
    var config = ConfigFile.read(folder.resolve("a.yaml"));
    try (var data = DataFolder.open(config.data())) {
      var draft = data.root().resolve("index.member");
      Files.writeString(Files.createDirectories(draft).resolve("identity"), "torn");
      var own = Membership.read(data.root()).orElseThrow();
      FirstMember.convert(data, config, new MembershipFile(data, config, own));
      Files.move(data.index(), draft);
      Files.createDirectories(data.index().resolve("log"));
    }
    return null;
  }

  private String findings(String name) throws IOException {
    return machines.pages(name).json("/status").get("findings").toString();
  }

  private void awaitRedundancy(String name) throws IOException {
    Waiting.awaitAsserted(
        TIMEOUT,
        () -> {
          Pace.pause(Duration.ofMillis(500));
          assertThat(machines.pages(name).page("/health/redundant").body())
              .contains("any one AZ may fail");
          assertThat(findings(name)).contains("any one machine may fail");
        });
  }
}
