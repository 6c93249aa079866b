package ninebark.deploy.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.TestStore;
import ninebark.storagenode.fixture.Soak;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;

class SpaceComesBackIT {
  private static final int DISKS_PER_AZ = Soak.choose(2, 4);
  private static final int DISKS = 4 * DISKS_PER_AZ;

  /**
   * Enough for containers that are worth compacting: each disk also has a part of the first index
   * snapshot, which stays.
   */
  private static final int OBJECTS = 7 * DISKS;

  @TempDir Path folder;

  @Test
  void after_everything_is_deleted_only_open_containers_remain() throws Exception {
    var topology = "topology: {disks-per-az-count: %d}\n".formatted(DISKS_PER_AZ);
    var config =
        topology
            + """
        garbage-collection:
          grace: 0 s
          orphan-age: 1 s
        scrub:
          check-interval: 500 ms
          start-delay: 0 s
        """;
    var data = folder.resolve("data");
    long full;
    String upload;
    // Without that configuration, which refuses writes that take a second.
    try (var store = TestStore.start(data, topology);
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("gone"));
      for (int i = 0; i < OBJECTS; i++) {
        var key = "k" + i;
        var body = Bodies.of(i, 6 << 20);
        s3.putObject(r -> r.bucket("gone").key(key), RequestBody.fromBytes(body));
      }
      full = containerBytes(data);
      assertThat(full).isGreaterThan((50L << 20) * DISKS);
      upload = s3.createMultipartUpload(r -> r.bucket("gone").key("never")).uploadId();
      s3.uploadPart(
          r -> r.bucket("gone").key("never").uploadId(upload).partNumber(1),
          RequestBody.fromBytes(Bodies.of(99, 6 << 20)));
    }
    try (var store = TestStore.start(data, config);
        var s3 = store.client()) {
      // An upload that is never finished is garbage too, once it is aborted.
      s3.abortMultipartUpload(r -> r.bucket("gone").key("never").uploadId(upload));
      var keys =
          s3.listObjectsV2Paginator(r -> r.bucket("gone")).contents().stream()
              .map(object -> ObjectIdentifier.builder().key(object.key()).build())
              .toList();
      assertThat(keys).hasSize(OBJECTS);
      s3.deleteObjects(r -> r.bucket("gone").delete(d -> d.objects(keys)));
      s3.deleteBucket(r -> r.bucket("gone"));
      Await.await(
          Duration.ofMinutes(3),
          () -> containerBytes(data) <= full / 20 && containers(data) <= DISKS);
    }
    // And they stay gone: nothing is resurrected by a restart.
    try (var _ = TestStore.start(data, config)) {
      assertThat(containers(data)).isLessThanOrEqualTo(DISKS);
    }
  }

  /**
   * Bytes on disk, not lengths: preallocated room that was never written costs nothing. Errors are
   * discarded, because containers may be deleted meanwhile.
   */
  private static long containerBytes(Path data) throws IOException {
    var process =
        new ProcessBuilder(
                "sh",
                "-c",
                "du -sk " + data.resolve("disks") + "/*/*/containers | awk '{s+=$1} END {print s}'")
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    return Long.parseLong(
            new String(
                    process.getInputStream().readAllBytes(),
                    java.nio.charset.StandardCharsets.UTF_8)
                .strip())
        * 1024;
  }

  private static int containers(Path data) throws IOException {
    int count = 0;
    for (var az : children(data.resolve("disks"))) {
      for (var disk : children(az)) {
        count += children(disk.resolve("containers")).size();
      }
    }
    return count;
  }

  /** Returns the names in a folder, without access to files that may be deleted meanwhile. */
  private static List<Path> children(Path folder) throws IOException {
    try (var entries = Files.list(folder)) {
      return entries.toList();
    }
  }
}
