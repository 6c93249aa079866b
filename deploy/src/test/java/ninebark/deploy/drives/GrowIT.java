package ninebark.deploy.drives;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.StoreProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import tools.jackson.databind.JsonNode;

/** Adds and removes disks of a store under load. */
@Tag("soak")
class GrowIT {
  private static final int[] SIZES = {20 << 10, 100 << 10, 1 << 20};
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  @TempDir Path folder;

  /** The seeds of the bodies, by key; the bodies would not fit into memory. */
  private final Map<String, Integer> objects = new ConcurrentHashMap<>();

  private StoreProcess start(int disksPerAz) throws IOException {
    var file = folder.resolve("grow.yaml");
    // Beside a writer without pauses, the default share of 15 % needs more than the timeout.
    Files.writeString(
        file,
        "topology: {disks-per-az-count: "
            + disksPerAz
            + "}\nrebalance: {groups-at-once: 1, busy-share-percent: 100}\n");
    return StoreProcess.start(
        folder.resolve("data"), StoreProcess.Options.LAUNCHED.with("--config", file.toString()));
  }

  private void put(S3Client s3, int number) {
    var key = "object-" + number;
    s3.putObject(r -> r.bucket("kept").key(key), RequestBody.fromBytes(body(number)));
    objects.put(key, number);
  }

  private static byte[] body(int number) {
    return Bodies.of(number, SIZES[number % SIZES.length] + number);
  }

  private void readAll(S3Client s3) {
    objects.forEach((key, number) ->
        assertThat(s3.getObjectAsBytes(r -> r.bucket("kept").key(key)).asByteArray())
            .describedAs(key)
            .isEqualTo(body(number)));
  }

  private static String command(StoreProcess store, int exit, String... arguments)
      throws Exception {
    var command = new ArrayList<>(StoreProcess.commandLine());
    command.addAll(List.of(arguments));
    command.addAll(List.of("--admin", store.admin().getAuthority()));
    var process = new ProcessBuilder(command).redirectErrorStream(true).start();
    var output = new ByteArrayOutputStream();
    process.getInputStream().transferTo(output);
    assertThat(process.waitFor())
        .describedAs(output.toString(StandardCharsets.UTF_8))
        .isEqualTo(exit);
    return output.toString(StandardCharsets.UTF_8);
  }

  private static JsonNode disk(JsonNode list, String id) {
    for (var disk : list.get("disks")) {
      if (disk.get("disk").asString().equals(id)) {
        return disk;
      }
    }
    throw new AssertionError("no disk " + id + " in " + list);
  }

  /**
   * Checks that each disk stores data, and has its share of its AZ's placement groups by weight.
   */
  private static void checkShares(JsonNode list) {
    Map<String, Double> positions = new HashMap<>();
    Map<String, Double> weights = new HashMap<>();
    for (var disk : list.get("disks")) {
      positions.merge(disk.get("az").asString(), disk.get("groups").asDouble(), Double::sum);
      weights.merge(disk.get("az").asString(), disk.get("weight").asDouble(), Double::sum);
    }
    for (var disk : list.get("disks")) {
      var az = disk.get("az").asString();
      double share = positions.get(az) * disk.get("weight").asDouble() / weights.get(az);
      assertThat(disk.get("groups").asDouble())
          .describedAs(disk.toString())
          .isBetween(share * 0.75, share * 1.25);
      assertThat(disk.get("heldBytes").asLong()).describedAs(disk.toString()).isPositive();
    }
  }

  @Test
  void adding_and_removing_disks_under_load_and_kill_nine_loses_no_object() throws Exception {
    try (var store = start(4);
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("kept"));
      for (int i = 0; i < 30; i++) {
        put(s3, i);
      }
      command(store, 0, "disk", "add", "az-1");
      var joined = store.json("/disks").get("disks").get(16).get("disk").asString();
      Await.await(TIMEOUT, () -> disk(store.json("/disks"), joined).get("heldBytes").asLong() > 0);
      readAll(s3);
      assertThat(store.stop()).isZero();
    }
    String leaving;
    try (var store = start(5);
        var s3 = store.client()) {
      var load = load(store);
      var first = store.json("/disks");
      assertThat(first.get("disks").size()).isEqualTo(20);
      leaving = first.get("disks").get(0).get("disk").asString();
      Await.await(TIMEOUT, () -> store.metric("ninebark_rebalance_shards_total") > 0);
      assertThat(command(store, 1, "disk", "drain", leaving)).contains("add --yes to start");
      command(store, 0, "disk", "drain", leaving, "--yes");
      assertThat(command(store, 1, "disk", "remove", leaving)).contains("still");
      Await.await(TIMEOUT, () -> store.json("/disks").get("movingGroups").asInt() > 0);
      load.stop();
      readAll(s3);
      store.kill();
    }
    try (var store = start(5);
        var s3 = store.client()) {
      var load = load(store);
      readAll(s3);
      Await.await(
          TIMEOUT,
          () -> {
            var now = store.json("/disks");
            var gone = disk(now, leaving);
            return !now.get("rebalancing").asBoolean()
                && now.get("movingGroups").asInt() == 0
                && gone.get("groups").asInt() == 0
                && gone.get("heldBytes").asLong() == 0;
          });
      load.stop();
      assertThat(command(store, 0, "disk", "list"))
          .contains("  " + leaving.substring(0, 8))
          .contains("is drained; remove it");
      command(store, 0, "disk", "remove", leaving);
      var now = store.json("/disks");
      assertThat(now.get("disks").size()).isEqualTo(19);
      checkShares(now);
      readAll(s3);
      assertThat(store.metric("ninebark_shards_damaged_total")).isZero();
      assertThat(store.stop()).isZero();
    }
    try (var store = start(5);
        var s3 = store.client()) {
      assertThat(store.json("/disks").get("disks").size())
          .describedAs("a removed disk is not added again automatically")
          .isEqualTo(19);
      readAll(s3);
      assertThat(store.metric("ninebark_shards_missing_total")).isZero();
    }
  }

  private int next = 1000;

  private interface Load {
    void stop() throws Exception;
  }

  /** Writes one object after another, and records the acknowledged ones. */
  private Load load(StoreProcess store) {
    var stop = new AtomicBoolean();
    var failure = new ArrayList<Throwable>();
    var thread =
        Thread.ofPlatform()
            .start(() -> {
              try (var s3 = store.client()) {
                while (!stop.get()) {
                  put(s3, next++);
                }
              } catch (RuntimeException refused) {
                failure.add(refused);
              }
            });
    return () -> {
      stop.set(true);
      thread.join();
      assertThat(failure).isEmpty();
    };
  }
}
