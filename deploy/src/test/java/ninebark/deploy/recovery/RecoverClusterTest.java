package ninebark.deploy.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import ninebark.deploy.TopCommands;
import ninebark.deploy.fixture.AdminPages;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.Plaintext;
import ninebark.deploy.fixture.StoreTiers;
import ninebark.deploy.fixture.TestMachines;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.setup.config.HostPort;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.fixture.Pace;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ServerSideEncryption;

/**
 * Loses all index replicas of a cluster, none of which is in a gateway. One replica is recovered
 * from the storage nodes, including one that joined later, and the others join it. Half of the data
 * is compressed. A second test recovers a cluster from its backup and its tier. All processes of
 * the cluster run in this JVM.
 */
@Tag("soak")
class RecoverClusterTest {

  private static final List<String> REPLICAS = List.of("index-1", "index-2", "index-3");
  private static final String GATEWAY = "gateway-1";
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  @TempDir Path folder;
  private TestMachines machines;
  private final Map<String, byte[]> objects = new LinkedHashMap<>();

  @AfterEach
  void stop() {
    machines.close();
  }

  private void configure(String name) {
    machines.configure(
        name,
        """
        snapshots: {interval: 500 ms}
        metadata-cache-bytes: 16 MiB
        lifecycle: {day-length: 10 min}
        classes: {STANDARD: {compression: zstd}}
        """);
  }

  /** Forms a cluster of three replicas, four storage nodes and a gateway. */
  private void found() throws Exception {
    machines = new TestMachines(folder);
    var founders = new ArrayList<TestMachines.Founder>();
    REPLICAS.forEach(name -> founders.add(TestMachines.Founder.of(name, "index")));
    for (int az = 1; az <= 4; az++) {
      founders.add(TestMachines.Founder.of("node-" + az, "storage"));
    }
    founders.add(TestMachines.Founder.of(GATEWAY, "gateway"));
    founders.forEach(one -> configure(one.name()));
    machines.found(founders);
    awaitVoters();
  }

  private void awaitVoters() throws Exception {
    Await.await(
        TIMEOUT,
        () -> {
          Pace.pause(Duration.ofSeconds(1));
          return besideGateway(TopCommands.index(), "list").lines().count() == REPLICAS.size();
        });
  }

  /** Takes the steps of RECOVERY.md, after which the other replicas join by themselves. */
  private void loseAndRecoverIndex() throws Exception {
    machines.stop(GATEWAY);
    for (var replica : REPLICAS) {
      machines.stop(replica);
      Folders.delete(folder.resolve(replica).resolve("index"));
    }
    Files.copy(folder.resolve("index-1.yaml"), folder.resolve("recovery.yaml"));
    // Two empty replicas would be a majority, so they must wait instead of starting a new index.
    var starts =
        new FutureTask<Void>(() -> {
          machines.startTogether("index-1", "index-2", "index-3", GATEWAY);
          return null;
        });
    Thread.ofPlatform().daemon().start(starts);
    CommandOutput.printed(0, "recover", "index", "--config=" + folder.resolve("recovery.yaml"));
    starts.get();
    awaitVoters();
  }

  private void put(S3Client s3, int from, int to) {
    for (int i = from; i < to; i++) {
      var key = "object-" + i;
      int length = (40 << 10) + i * (1 << 20);
      var body = i % 2 == 0 ? Bodies.of(i, length) : Bodies.text(i, length);
      // The KMS key is made after a snapshot of the index.
      var encryption = i < 4 ? ServerSideEncryption.AES256 : ServerSideEncryption.AWS_KMS;
      s3.putObject(
          r -> r.bucket("kept").key(key).serverSideEncryption(encryption),
          RequestBody.fromBytes(body));
      objects.put(key, body);
    }
  }

  /** Returns the number of index snapshots taken by all replicas. */
  private double copies() throws Exception {
    double sum = 0;
    for (var replica : REPLICAS) {
      sum += machines.pages(replica).metric("ninebark_index_snapshots_taken_total");
    }
    return sum;
  }

  @Test
  void a_lost_index_is_recovered_from_the_storage_nodes() throws Exception {
    found();
    var gateway = machines.store(GATEWAY);
    try (var s3 = machines.client(GATEWAY)) {
      s3.createBucket(r -> r.bucket("kept"));
      put(s3, 0, 2);
      // A fifth drive gives this nearly empty store safer codes, which hold less.
      machines.join("node-5", machines.invite(GATEWAY, "--roles=storage", "--accept-less-space"));
      Await.await(TIMEOUT, () -> machines.membership("node-5").newDisks().isEmpty());
      put(s3, 2, 4);
      // Each partition has its own snapshots; the recovery merges them.
      var replica = folder.resolve("index-1.yaml").toString();
      Await.await(
          TIMEOUT,
          () -> TopCommands.run("index", "split", "kept/object-2", "--config", replica) == 0);
      double before = copies();
      Await.await(TIMEOUT, () -> copies() >= before + 3);
      assertThat(
              TopCommands.run(
                  "keys", "root", "rotate", "--admin", HostPort.format(gateway.adminAddress())))
          .isZero();
      put(s3, 4, 8);
      var spared = "ninebark_stripes_compression_saved_bytes_total";
      assertThat(AdminPages.at(HostPort.format(gateway.adminAddress())).metric(spared))
          .isGreaterThan(5 << 20);
    }
    loseAndRecoverIndex();
    try (var s3 = machines.client(GATEWAY)) {
      assertHasAll(s3);
    }
    machines.close();
    // Neither rebalancing, compression nor the recovery wrote plaintext.
    Plaintext.assertNone(folder);
  }

  /** Runs a command on the gateway's machine, and expects the exit code 0. */
  private String besideGateway(Object command, String... arguments) {
    var data = Stream.of("--data", "" + folder.resolve("gateway-1"));
    var printed =
        CommandOutput.withExitCode(command, Stream.concat(Stream.of(arguments), data).toList());
    assertThat(printed).startsWith("0 ");
    return printed;
  }

  private void put(S3Client s3, String key, String storageClass, int length) {
    objects.put(key, Bodies.of(objects.size(), length));
    s3.putObject(
        r -> r.bucket("kept").key(key).storageClass(storageClass),
        RequestBody.fromBytes(objects.get(key)));
  }

  private void assertHasAll(S3Client s3) {
    objects.forEach((key, body) ->
        assertThat(s3.getObjectAsBytes(r -> r.bucket("kept").key(key)).asByteArray())
            .as(key)
            .isEqualTo(body));
  }

  @Test
  void
      a_cluster_is_recovered_with_its_backup_and_tier_after_the_loss_of_its_index_and_of_everything(
          @TempDir Path elsewhere) throws Exception {
    try (var provider = TestStore.start(elsewhere.resolve("provider"), "")) {
      var backup = provider.endpoint() + "/backup";
      var cold = provider.endpoint() + "/cold";
      var key = "" + elsewhere.resolve("saved.key");
      var tiers = new StoreTiers(folder.resolve("gateway-1"), TestStore.BOTH_KEYS);
      found();
      try (var s3 = machines.client(GATEWAY)) {
        s3.createBucket(r -> r.bucket("kept"));
        CommandOutput.printed(0, "keys", "root", "backup", key, "--data", "" + tiers.data());
        put(s3, "local", "STANDARD", 100_000);
        tiers.succeed("add", "COLD", "--to", cold);
        put(s3, "remote", "COLD", 100_000);
        tiers.await("waitingBytes", 0);
        besideGateway(TopCommands.backup(TestStore.BOTH_KEYS), "start", "--wait", "--to", backup);
        double before = copies();
        Await.await(
            TIMEOUT,
            () -> {
              put(s3, "tick", "STANDARD", 10);
              return copies() >= before + 2;
            });
        put(s3, "small", "STANDARD", 100);
        besideGateway(TopCommands.backup(TestStore.BOTH_KEYS), "start", "--wait", "--to", backup);
      }
      loseAndRecoverIndex();
      try (var s3 = machines.client(GATEWAY)) {
        assertThat(besideGateway(TopCommands.recover(TestStore.BOTH_KEYS), "store"))
            .contains("The backup at", "The tier COLD");
        assertHasAll(s3);
        tiers.resumeAfterRestore();
        put(s3, "later", "COLD", 100_000);
        tiers.await("waitingBytes", 0);
        besideGateway(TopCommands.backup(TestStore.BOTH_KEYS), "start", "--wait", "--to", backup);
      }
      machines.close();

      // The new cluster has another id, another root key, and empty disks.
      folder = Files.createDirectory(elsewhere.resolve("new"));

      tiers = new StoreTiers(folder.resolve("gateway-1"), TestStore.BOTH_KEYS);
      found();
      try (var s3 = machines.client(GATEWAY)) {
        besideGateway(
            TopCommands.recover(TestStore.BOTH_KEYS),
            "store",
            "--from",
            backup,
            "--tier",
            "COLD=" + cold,
            "--key",
            key);
        assertHasAll(s3);
        assertThat(tiers.sum("remoteBytes")).as("stays in the tier").isEqualTo(200_000);
        tiers.resumeAfterRestore();
        put(s3, "last", "COLD", 100_000);
        tiers.await("waitingBytes", 0);
        tiers.succeed("check", "COLD", "--all");
      } finally {
        machines.close();
      }
    }
  }
}
