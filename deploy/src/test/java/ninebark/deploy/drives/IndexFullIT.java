package ninebark.deploy.drives;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.Mounts;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Fills a device with small objects, which are stored in the index. The reserve must suffice to
 * delete them.
 */
class IndexFullIT {
  private static final int BYTES = 16_000;
  private static final int CLIENTS = 16;
  private static final int MOST = 20_000;
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @TempDir Path folder;

  /** The number of the next object. */
  private final AtomicInteger next = new AtomicInteger();

  @Test
  void a_device_full_of_small_objects_refuses_more_and_can_be_emptied() throws Exception {
    var device = Files.createDirectory(folder.resolve("device"));
    var config = folder.resolve("fast.yaml");
    Files.writeString(config, "garbage-collection: {grace: 0 s}\n");
    // Another file takes all but 220 MB.
    var mounts =
        Mounts.running(
            "mount -t tmpfs -o size=700m device %1$s && fallocate -l 480m %1$s/others"
                .formatted(device));
    try (var store =
            StoreProcess.start(
                device.resolve("data"),
                StoreProcess.Options.PLAIN.within(mounts).with("--config", config.toString()));
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("small"));
      // The index shrinks its files in the background, which may free some space again.
      Waiting.awaitAsserted(
          TIMEOUT,
          () -> {
            fill(s3);
            assertThat(store.json("/status").path("headline").asString())
                .contains("has reached its minimum free space");
          });
      assertThat(next.get() - CLIENTS).isBetween(100, MOST - 1);
      assertThat(s3.getObjectAsBytes(r -> r.bucket("small").key("k0")).asByteArray())
          .isEqualTo(Bodies.of(0, BYTES));
      inParallel(
          IntStream.range(0, next.get()).boxed().toList(),
          i -> s3.deleteObject(r -> r.bucket("small").key("k" + i)));
      Await.await(TIMEOUT, () -> put(s3, MOST));
      assertThat(store.stop()).isZero();
    }
  }

  /** Stores further objects until each client is refused because of a full device. */
  private void fill(S3Client s3) throws Exception {
    inParallel(
        IntStream.range(0, CLIENTS).boxed().toList(),
        _ -> {
          while (next.get() < MOST && put(s3, next.getAndIncrement())) {
            Thread.onSpinWait();
          }
        });
  }

  private static boolean put(S3Client s3, int number) {
    try {
      s3.putObject(
          r -> r.bucket("small").key("k" + number),
          RequestBody.fromBytes(Bodies.of(number, BYTES)));
      return true;
    } catch (S3Exception refused) {
      assertThat(refused.statusCode()).isEqualTo(507);
      return false;
    }
  }

  private interface Work {
    void on(int number);
  }

  private static void inParallel(List<Integer> numbers, Work work) throws Exception {
    try (var threads = Executors.newFixedThreadPool(CLIENTS)) {
      for (var done :
          threads.invokeAll(
              numbers.stream().map(number -> Executors.callable(() -> work.on(number))).toList())) {
        done.get();
      }
    }
  }
}
