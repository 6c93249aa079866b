package ninebark.deploy.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import ninebark.deploy.TopCommands;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.SpaceParts;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestMachines;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.setup.config.HostPort;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Fills three machines whose grace time is a day, so that only early erasure can free their space.
 */
@Tag("gate")
class FullClusterTest {
  private static final List<String> NAMES = List.of("m1", "m2", "m3");
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int OBJECT_BYTES = 6 << 20;

  /** More than a gateway and the sockets read ahead. */
  private static final int DOWNLOAD_BYTES = 40 << 20;

  /** The large reserve leaves little to fill, but enough headroom for snapshots. */
  private static final String CONFIG =
      """
      disk: {capacity-bytes: 128 MiB, reserve-bytes: 104 MiB}
      garbage-collection: {grace: 1 d}
      stripes: {cache: {memory-bytes: 0}}
      """;

  @TempDir Path folder;

  @Test
  void deleted_data_makes_room_at_once_unless_another_gateway_still_sends_it() throws Exception {
    try (var machines = new TestMachines(folder)) {
      NAMES.forEach(name -> machines.configure(name, CONFIG));
      machines.found(
          NAMES.stream()
              .map(name -> TestMachines.Founder.of(name, "gateway,index,storage"))
              .toList());
      Await.await(
          TIMEOUT, () -> machines.pages("m1").page("/health/redundant").statusCode() == 200);
      Await.await(TIMEOUT, () -> followers(machines).size() == 2);
      var followers = followers(machines);
      var endpoint =
          URI.create("http://" + HostPort.format(machines.store(followers.getLast()).address()));
      try (var reader = machines.client(followers.getFirst());
          var writer = StoreProcess.clientWithoutRetries(endpoint)) {
        reader.createBucket(r -> r.bucket("full"));
        Await.await(
            TIMEOUT,
            () ->
                TopCommands.run("index", "split", "full/k3", "--data=" + folder.resolve("m1"))
                    == 0);
        reader.putObject(
            r -> r.bucket("full").key("sent"), RequestBody.fromBytes(Bodies.of(0, DOWNLOAD_BYTES)));
        int count = fill(writer);
        assertThat(count).as("objects in both partitions").isGreaterThan(4);
        Waiting.awaitAsserted(
            TIMEOUT,
            () ->
                SpaceParts.of(machines.pages(followers.getFirst()))
                    .has("objects", (DOWNLOAD_BYTES + count * OBJECT_BYTES) >> 20));

        try (var download = TestStore.beginDownload(reader, "full", "sent")) {
          reader.deleteObject(r -> r.bucket("full").key("sent"));
          IntStream.range(0, count)
              .forEach(number -> reader.deleteObject(r -> r.bucket("full").key("k" + number)));
          putAll(writer, 0, count - 1);
          assertThat(download.readAllBytes()).isEqualTo(Bodies.of(0, DOWNLOAD_BYTES));
        }

        // These fit only into the space of the download.
        putAll(writer, count - 1, count + 3);
      }
    }
  }

  private static List<String> followers(TestMachines machines) throws IOException {
    var followers = new ArrayList<String>();
    for (var name : NAMES) {
      if (machines.pages(name).metric("ninebark_background_leader") == 0) {
        followers.add(name);
      }
    }
    return followers;
  }

  /** Uploads until the store is really full, and returns the number of objects. */
  private static int fill(S3Client s3) throws Exception {
    var count = new AtomicInteger();
    Await.await(
        TIMEOUT,
        () -> {
          int status = put(s3, count.get());
          count.addAndGet(status == 200 ? 1 : 0);
          return status == 507;
        });
    return count.get();
  }

  private static void putAll(S3Client s3, int from, int until) throws Exception {
    for (int number : IntStream.range(from, until).toArray()) {
      Await.await(
          TIMEOUT,
          () -> {
            int status = put(s3, number);
            assertThat(status)
                .as("upload %d of %d waits, or asks for a retry", number, until)
                .isIn(200, 503);
            return status == 200;
          });
    }
  }

  private static int put(S3Client s3, int number) {
    try {
      s3.putObject(
          r -> r.bucket("full").key("k" + number),
          RequestBody.fromBytes(Bodies.of(number, OBJECT_BYTES)));
      return 200;
    } catch (S3Exception refused) {
      return refused.statusCode();
    }
  }
}
