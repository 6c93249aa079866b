package ninebark.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.admin.client.AdminClient;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/** The steps that the owner of a store takes in the tests of changing drives. */
record Owner(AdminPages pages) {
  static final Duration TIMEOUT = Duration.ofMinutes(10);

  /** Settings with which a drained disk is soon empty. */
  static final String QUICK = "rebalance: {groups-at-once: 1000}\n";

  /** The same for a drain that re-encodes, and so must wait until the old stripes are erased. */
  static final String QUICK_ERASURE =
      QUICK + "garbage-collection: {grace: 0 s}\nsnapshots: {interval: 10 s}\n";

  /** The lengths of a body in the index, and of a stripe. */
  private static final List<Integer> LENGTHS = List.of(2_000, 200_000);

  static void upload(S3Client client, String bucket) {
    try (client) {
      client.createBucket(r -> r.bucket(bucket));
      for (int length : LENGTHS) {
        client.putObject(
            r -> r.bucket(bucket).key("k" + length), RequestBody.fromBytes(Bodies.of(1, length)));
      }
    }
  }

  static void verify(S3Client client, String... buckets) {
    try (client) {
      for (var bucket : buckets) {
        for (int length : LENGTHS) {
          assertThat(client.getObjectAsBytes(r -> r.bucket(bucket).key("k" + length)).asByteArray())
              .isEqualTo(Bodies.of(1, length));
        }
      }
    }
  }

  AdminClient admin() {
    return new AdminClient(pages.admin(), Optional.empty(), () -> TestStore.ROOT);
  }

  /** Waits until the status contains a text, and returns that status. */
  String await(String text) throws IOException {
    var status = new ArrayList<String>();
    Waiting.awaitAsserted(
        TIMEOUT,
        () -> {
          Pace.pause(Duration.ofMillis(500));
          var now = pages.json("/status");
          status.add(now.get("headline") + " " + now.get("findings"));
          assertThat(status.getLast()).contains(text);
        });
    return status.getLast();
  }

  String awaitOk() throws IOException {
    return await("OK: everything works");
  }

  List<Path> disks() throws IOException {
    return pages
        .json("/status")
        .get("disks")
        .valueStream()
        .map(disk -> Path.of(disk.get("drive").get("folder").asString()))
        .toList();
  }

  void drainAndRemove(Path drive) throws Exception {
    var disk = Map.of("disk", drive.toString());
    admin().command("/disks/drain", disk);
    remove(disk);
  }

  /** Removes a disk or a node as soon as it is drained. */
  void remove(Map<String, String> selected) {
    var admin = admin();
    Waiting.awaitAsserted(
        TIMEOUT,
        () -> {
          Pace.pause(Duration.ofSeconds(1));
          assertThatCode(() -> admin.command("/disks/remove", selected)).doesNotThrowAnyException();
        });
  }
}
