package ninebark.deploy.buckets;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import ninebark.deploy.admin.cluster.FreePorts;
import ninebark.deploy.broker.Broker;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.StoreProcess;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.Event;
import software.amazon.awssdk.services.s3.model.QueueConfiguration;
import tools.jackson.databind.json.JsonMapper;

/** Notifications to real brokers of all kinds. */
class BrokersIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(4);
  private static final String BUCKET = "photos";
  private static final int KEYS = 5;
  private static final int VERSIONS = 12;
  private static final JsonMapper JSON = new JsonMapper();

  @TempDir Path folder;

  /** Sizes of the objects in the received messages, by kind of destination and key. */
  private final Map<String, Map<String, Set<Integer>>> sizes = new TreeMap<>();

  private List<Broker> brokers = List.of();

  @BeforeEach
  void findBrokers() throws Exception {
    brokers = Broker.installed(folder);
    assumeFalse(brokers.isEmpty(), "no broker is installed, test skipped");
  }

  @AfterEach
  void stopBrokers() throws Exception {
    for (var broker : brokers) {
      broker.close();
    }
  }

  @Test
  void all_brokers_get_each_change_in_order_although_they_and_the_store_are_killed()
      throws Exception {
    var options =
        StoreProcess.Options.PLAIN.with(
            "--config",
            Files.writeString(folder.resolve("ninebark.yaml"), configuration()).toString(),
            "--listen",
            "127.0.0.1:" + FreePorts.find(1).getFirst());
    try (var first = StoreProcess.start(folder.resolve("data"), options);
        var s3 = first.client()) {
      s3.createBucket(create -> create.bucket(BUCKET));
      startBrokers();
      notify(s3);
      put(s3, 1, VERSIONS / 3);
      for (var broker : brokers) {
        if (broker.forgets()) {
          awaitMessages(broker, VERSIONS / 3);
        }
        broker.kill();
      }
      put(s3, VERSIONS / 3 + 1, VERSIONS / 2);
      first.kill();
      try (var _ = StoreProcess.start(folder.resolve("data"), options)) {
        put(s3, VERSIONS / 2 + 1, 2 * VERSIONS / 3);
        startBrokers();
        put(s3, 2 * VERSIONS / 3 + 1, VERSIONS);
        for (var broker : brokers) {
          awaitMessages(broker, VERSIONS);
        }
      }
    }
    var all = IntStream.rangeClosed(1, VERSIONS).boxed().toList();
    assertThat(sizes)
        .allSatisfy((_, byKey) ->
            assertThat(byKey)
                .hasSize(KEYS)
                .allSatisfy((_, found) -> assertThat(found).containsExactlyElementsOf(all)));
  }

  /** Declares all brokers, and a server that does not exist. */
  private String configuration() {
    var yaml = new StringBuilder("gateway:\n  destinations:\n");
    yaml.append("    gone: {url: 'http://127.0.0.1:1/'}\n");
    for (var broker : brokers) {
      broker
          .destinations()
          .forEach((kind, text) -> yaml.append("    %s: %s\n".formatted(kind, text)));
    }
    return yaml.toString();
  }

  private void startBrokers() throws Exception {
    for (var broker : brokers) {
      broker.start();
    }
    for (var broker : brokers) {
      broker.awaitReady(TIMEOUT);
    }
  }

  /** Adds a rule for each destination. All brokers must accept a test event. */
  private void notify(S3Client s3) throws Exception {
    var rules = new ArrayList<QueueConfiguration>();
    for (var broker : brokers) {
      broker.destinations().keySet().forEach(kind -> rules.add(rule(kind, kind)));
    }
    Await.await(
        TIMEOUT,
        () -> {
          configure(s3, rules, false);
          return true;
        });
    rules.add(rule("gone", "webhook"));
    configure(s3, rules, true);
  }

  private static QueueConfiguration rule(String name, String kind) {
    return QueueConfiguration.builder()
        .queueArn("arn:minio:sqs::" + name + ":" + kind)
        .events(Event.S3_OBJECT_CREATED)
        .build();
  }

  private static void configure(S3Client s3, List<QueueConfiguration> rules, boolean isUntested) {
    s3.putBucketNotificationConfiguration(put ->
        put.bucket(BUCKET)
            .skipDestinationValidation(isUntested)
            .notificationConfiguration(all -> all.queueConfigurations(rules)));
  }

  /** Uploads some versions of each object, whose sizes are the numbers of the versions. */
  private static void put(S3Client s3, int first, int last) {
    for (int version = first; version <= last; version++) {
      var body = RequestBody.fromString("x".repeat(version));
      for (int key = 0; key < KEYS; key++) {
        var name = "key-" + key;
        s3.putObject(r -> r.bucket(BUCKET).key(name), body);
      }
    }
  }

  /** Reads messages until those of a version have arrived. Repeated ones count once. */
  private void awaitMessages(Broker broker, int version) throws Exception {
    for (var kind : broker.destinations().keySet()) {
      var byKey = sizes.computeIfAbsent(kind, _ -> new TreeMap<>());
      try {
        Await.await(
            TIMEOUT,
            () -> {
              for (var message : broker.receive(kind)) {
                var event = JSON.readTree(message);
                if (event.has("Records")) {
                  var object = event.at("/Records/0/s3/object");
                  var _ =
                      byKey
                          .computeIfAbsent(object.get("key").asString(), _ -> new LinkedHashSet<>())
                          .add(object.get("size").asInt());
                }
              }
              return byKey.size() == KEYS
                  && byKey.values().stream().allMatch(found -> found.contains(version));
            });
      } catch (AssertionError missing) {
        throw new AssertionError(kind + ": found " + byKey, missing);
      }
    }
  }
}
