package ninebark.deploy.cluster;

import static ninebark.deploy.fixture.CommandOutput.printed;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import ninebark.deploy.broker.Broker;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.ClientTools;
import ninebark.deploy.fixture.ClusterProcess;
import ninebark.deploy.fixture.MetricsPage;
import ninebark.deploy.fixture.PrometheusServer;
import ninebark.deploy.fixture.ShippedMonitoring;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.storagenode.fixture.Seeds;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.Event;
import software.amazon.awssdk.services.s3.model.QueueConfiguration;
import tools.jackson.dataformat.yaml.YAMLMapper;

/**
 * A short version of {@link FaultsIT}, with a cluster of nine processes. It notifies two brokers
 * and a server that does not exist.
 */
class ClusterIT {
  /** Only ends a test that hangs. The soak test {@link FaultsIT} bounds the time of a failover. */
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  /** Four disks per node, so that the remaining AZs have handoff disks when one AZ is lost. */
  private static final List<String> SHAPE =
      List.of("--nodes=4", "--disks=4", "--replicas=3", "--gateways=2");

  private static final String BUCKET = "kept";

  /** Brokers that keep messages when they are killed, and start soon. The first is killed. */
  private static final List<String> BROKERS = List.of("redis", "nats");

  @TempDir Path folder;

  /** Empty if they are not installed. */
  private final List<Broker> brokers = new ArrayList<>();

  /** By broker, in the same order. */
  private final List<ReceivedEvents> received = new ArrayList<>();

  @BeforeEach
  void startBrokers() throws Exception {
    var installed =
        Broker.installed(folder.resolve("brokers")).stream()
            .filter(broker -> BROKERS.contains(broker.name()))
            .toList();
    if (installed.size() == BROKERS.size()) {
      for (var broker : installed) {
        broker.start();
        brokers.add(broker);
        received.add(new ReceivedEvents(broker, broker.name()));
      }
    }
  }

  @AfterEach
  void stopBrokers() throws Exception {
    for (var broker : brokers) {
      broker.close();
    }
  }

  @Test
  void a_cluster_survives_the_loss_of_an_az_the_index_leader_a_gateway_and_a_broker_under_load()
      throws Exception {
    long seed = Seeds.choose();
    try (var cluster = new ClusterProcess(folder.resolve("cluster"), SHAPE)) {
      var endpoints = cluster.startAll();
      try (var s3 = StoreProcess.client(endpoints.getFirst())) {
        notifyBrokers(cluster, s3);
      }
      try (var load = MixedLoad.start(BUCKET, endpoints, new SplittableRandom(seed), TIMEOUT)) {
        goesOn(load);
        for (var each : received) {
          Await.await(TIMEOUT, () -> each.read() > 0);
        }
        MetricsPage.check(cluster::metrics, TIMEOUT);
        var sender = cluster.backgroundLeader();
        if (ClientTools.isAvailable("prometheus", PrometheusServer.isInstalled())) {
          // The shipped dashboards and alerts need a cluster, and a start takes long.
          loseAzMonitored(cluster, sender, load);
        } else {
          loseAz(cluster, sender, load);
        }
        load.stop();
        var remaining = endpoints.get(1 - cluster.members("gateway-").indexOf(sender));
        try (var s3 = StoreProcess.client(remaining)) {
          checkEvents(load, s3);
        }
        assertThat(load.evaluate()).isEmpty();
        assertThat(load.failedReads()).isEmpty();
        System.out.println(load);
      }
    }
  }

  private void notifyBrokers(ClusterProcess cluster, S3Client s3) throws Exception {
    var gateway = cluster.folder("gateway-1").resolve("data").toString();
    var rules = new ArrayList<QueueConfiguration>();
    for (var broker : brokers) {
      broker.awaitReady(TIMEOUT);
      var declared = new YAMLMapper().readTree(broker.destinations().get(broker.name()));
      var secret = folder.resolve("secret");
      var command = new ArrayList<>(List.of("bucket", "events", "add", broker.name()));
      command.addAll(List.of(declared.get("url").asString(), "--data", gateway));
      command.addAll(List.of("--topic", declared.get("topic").asString()));
      if (declared.has("secret")) {
        Files.writeString(secret, declared.get("secret").asString());
        command.addAll(List.of("--secret-file", secret.toString()));
      }
      // All gateways learn of it, also the one that will continue.
      rules.add(rule(printed(0, command.toArray(String[]::new))));
    }
    rules.add(
        rule(
            printed(
                0, "bucket", "events", "add", "gone", "http://127.0.0.1:1", "--data", gateway)));
    s3.createBucket(create -> create.bucket(BUCKET));
    s3.putBucketNotificationConfiguration(put ->
        put.bucket(BUCKET)
            .skipDestinationValidation(true)
            .notificationConfiguration(all -> all.queueConfigurations(rules)));
  }

  private static QueueConfiguration rule(String arn) {
    return QueueConfiguration.builder()
        .queueArn(arn.strip())
        .events(Event.S3_OBJECT_CREATED, Event.S3_OBJECT_REMOVED)
        .build();
  }

  private void loseAzMonitored(ClusterProcess cluster, String sender, MixedLoad load)
      throws Exception {
    try (var prometheus =
        PrometheusServer.start(
            folder.resolve("prometheus"), cluster.metricsTargets(), ShippedMonitoring.RULES)) {
      ShippedMonitoring.check(prometheus, TIMEOUT);
      loseAz(cluster, sender, load);
      for (var alert :
          List.of("NinebarkProcessDown", "NinebarkDiskOffline", "NinebarkIndexReplicaOffline")) {
        Await.await(
            TIMEOUT,
            () -> !prometheus.query("ALERTS{alertname=\"%s\"}".formatted(alert)).isEmpty());
      }
    }
  }

  /**
   * Kills an AZ with the index leader, and with them a broker and the gateway that notifies it.
   *
   * @param sender the gateway
   */
  private void loseAz(ClusterProcess cluster, String sender, MixedLoad load) throws Exception {
    var leader = cluster.leader();
    // Nodes and replicas are distributed over the AZs in order, so those with the same number
    // share an AZ.
    cluster.kill(leader, leader.replace("index-", "node-"), sender);
    if (!brokers.isEmpty()) {
      brokers.getFirst().kill();
    }
    goesOn(load);
    if (!brokers.isEmpty()) {
      // The other gateway continues, and the dead broker delays no other.
      int before = received.getLast().read();
      Await.await(TIMEOUT, () -> received.getLast().read() > before);
      brokers.getFirst().start();
      brokers.getFirst().awaitReady(TIMEOUT);
    }
  }

  /** Compares the events with what the clients have done, and with the objects that exist. */
  private void checkEvents(MixedLoad load, S3Client s3) throws Exception {
    for (var each : received) {
      try {
        Await.await(TIMEOUT, () -> each.read() > 0 && each.objects().equals(objects(s3)));
      } catch (AssertionError late) {
        assertThat(each.objects()).isEqualTo(objects(s3));
        throw late;
      }
      assertThat(each.violations(load.uploads())).isEmpty();
    }
  }

  /** Returns the ETags of all objects by key. */
  private static Map<String, String> objects(S3Client s3) {
    return s3.listObjectsV2Paginator(list -> list.bucket(BUCKET)).contents().stream()
        .collect(Collectors.toMap(each -> each.key(), each -> each.eTag().replace("\"", "")));
  }

  private static void goesOn(MixedLoad load) throws Exception {
    long now = System.nanoTime();
    int reads = load.reads();
    Await.await(TIMEOUT, () -> load.hasWrittenSince(now) && load.reads() > reads + 10);
    System.out.printf("after %d ms: %s%n", (System.nanoTime() - now) / 1_000_000, load);
  }
}
