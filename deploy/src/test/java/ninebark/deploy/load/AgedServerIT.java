package ninebark.deploy.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.IntStream;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.growth.AgedStore;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.metadata.fixture.ComputedRows;
import ninebark.storagenode.fixture.Soak;
import ninebark.storagenode.shard.AgedDisks;
import ninebark.storagenode.stripe.ComputedStripes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;

/**
 * The packaged server with disks and an index that look large and old. At night, each of the eight
 * disks has 20 TB instead of 1 TB, and the index has a million objects.
 */
class AgedServerIT {
  /** With this, eight full drives of 20 TB take 120 MB before any container has been read. */
  private static final long MAX_HEAP_BYTES_PER_CONTAINER = 200;

  @TempDir Path folder;

  @Test
  void a_server_starts_on_aged_disks_with_little_heap_and_serves_old_and_new_objects()
      throws Exception {
    var disks = IntStream.range(0, 8).mapToObj(number -> folder.resolve("d" + number)).toList();
    for (var disk : disks) {
      Files.createDirectory(disk);
    }
    // A scrub would find the empty files of the aged containers damaged.
    var config = folder.resolve("aged.yaml");
    Files.writeString(config, "disks: " + disks + "\nscrub: {start-delay: 1 d}\n");
    var options = StoreProcess.Options.PLAIN.with("--config", config.toString());
    var body = Bodies.of(1, 100_000);
    long emptyHeapBytes;
    try (var store = StoreProcess.start(folder.resolve("data"), options);
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("aged"));
      s3.createBucket(r -> r.bucket("large"));
      s3.putObject(r -> r.bucket("aged").key("old"), RequestBody.fromBytes(body));
      emptyHeapBytes = store.liveHeapBytes();
      assertThat(store.stop()).isZero();
    }
    int containerCount = Soak.choose(1, 20) * AgedDisks.CONTAINERS_PER_TERABYTE;
    var size = new ComputedStripes.Size(1 << 20, 16, 1, Soak.choose(200, 70_000), 0);
    long began = System.nanoTime();
    AgedStore.fill(
        folder.resolve("data"), ConfigFile.read(config), "large", size, 0, containerCount);
    System.out.println(
        size.objectCount() + " objects took " + Duration.ofNanos(System.nanoTime() - began));

    try (var store = StoreProcess.start(folder.resolve("data"), options);
        var s3 = store.client()) {
      s3.putObject(r -> r.bucket("aged").key("new"), RequestBody.fromBytes(body));
      for (var key : new String[] {"old", "new"}) {
        assertThat(s3.getObjectAsBytes(r -> r.bucket("aged").key(key)).asByteArray())
            .isEqualTo(body);
      }
      var last = ComputedRows.key(size.objectCount() - 1).value();
      assertThat(s3.headObject(r -> r.bucket("large").key(last)).contentLength())
          .isEqualTo(1 << 20);
      long allContainers = (long) disks.size() * containerCount;
      assertThat(store.metric("ninebark_disk_used_bytes"))
          .isGreaterThan((double) allContainers * AgedDisks.LIVE_BYTES);
      long addedBytes = store.liveHeapBytes() - emptyHeapBytes;
      System.out.println(allContainers + " containers add " + addedBytes + " bytes to the heap");
      // The allowance covers what differs between two starts, such as the number of buffers.
      assertThat(addedBytes).isLessThan(allContainers * MAX_HEAP_BYTES_PER_CONTAINER + (8 << 20));
      assertThat(store.stop()).isZero();
    }
  }
}
