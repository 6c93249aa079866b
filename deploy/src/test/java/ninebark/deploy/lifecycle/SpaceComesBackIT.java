package ninebark.deploy.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.Mounts;
import ninebark.deploy.fixture.PartUpload;
import ninebark.deploy.fixture.SpaceParts;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * Follows the space of a store with sixteen folders on one file system, from the first upload until
 * it is empty again. The file system keeps no space for itself, so the part "other" must be exactly
 * the file that this test has put there.
 */
class SpaceComesBackIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final int FOREIGN_MIB = 7;
  private static final String SHORT_GRACE =
      "garbage-collection: {grace: 3 s}\nsnapshots: {interval: 3 s}\n";

  @TempDir Path folder;
  private Process mount;

  @BeforeEach
  void mount() throws IOException {
    var script =
        "mkdir drive && mount -t tmpfs -o size=2g drive drive && fallocate -l %dm drive/foreign && echo"
            .formatted(FOREIGN_MIB);
    var command = new ArrayList<>(Mounts.running(script));
    command.add("cat");
    mount = new ProcessBuilder(command).directory(folder.toFile()).start();
    assertThat(mount.inputReader().readLine()).as("the file system is mounted").isEmpty();
  }

  @AfterEach
  void unmount() {
    mount.destroyForcibly();
  }

  @Test
  void status_accounts_for_every_byte_and_an_emptied_store_gives_its_space_back() throws Exception {
    try (var store = start("{}");
        var s3 = store.client()) {
      fill(s3);
      await(
          store,
          parts ->
              parts
                  .has("objects", 42)
                  .has("old versions", 8)
                  .has("unfinished uploads", 6)
                  .has("deleted", 0));

      s3.copyObject(r ->
          r.sourceBucket("plain")
              .sourceKey("large")
              .destinationBucket("plain")
              .destinationKey("copy"));
      await(
          store,
          parts ->
              assertThat(parts.has("unfinished uploads", 6).mebibytes("objects", "old versions"))
                  .isBetween(49.0, 51.0));

      var deleted = Instant.now();
      Stream.of("large", "copy", "parts")
          .forEach(key -> s3.deleteObject(r -> r.bucket("plain").key(key)));
      await(
          store,
          parts -> {
            parts.has("objects", 10).has("old versions", 8);
            double overhead = 1 + parts.mebibytes("parity") / 24;
            assertThat(parts.mebibytes("deleted") / overhead).isBetween(30.0, 34.0);
            assertThat(Instant.parse(parts.space().required("deletedUntil").asString()))
                .isAfter(deleted.plus(Duration.ofMinutes(14)));
          });

      s3.putObject(
          r -> r.bucket("plain").key("zeros").storageClass("GLACIER"),
          RequestBody.fromBytes(new byte[16 << 20]));
      await(
          store,
          parts ->
              assertThat(parts.mebibytes("objects", "old versions", "unfinished uploads"))
                  .isLessThan(30));
    }
    try (var store = start(SHORT_GRACE);
        var s3 = store.client()) {
      for (var bucket : List.of("plain", "versions")) {
        s3.listObjectVersions(r -> r.bucket(bucket))
            .versions()
            .forEach(one ->
                s3.deleteObject(r -> r.bucket(bucket).key(one.key()).versionId(one.versionId())));
        s3.deleteBucket(r -> r.bucket(bucket));
      }
      await(store, SpaceComesBackIT::assertEmpty);
    }
    // Nothing is resurrected by a restart.
    try (var store = start("{}")) {
      await(store, SpaceComesBackIT::assertEmpty);
    }
  }

  /** The index has a reserve of 32 MiB. */
  private static void assertEmpty(SpaceParts parts) {
    double used =
        parts.has("objects", 0).has("deleted", 0).space().required("usedBytes").asDouble()
            / (1 << 20);
    assertThat(used - FOREIGN_MIB - parts.mebibytes("index") - 32)
        .as("MiB beside the index in %s", parts)
        .isLessThanOrEqualTo(16);
  }

  private static void fill(S3Client s3) {
    s3.createBucket(r -> r.bucket("plain"));
    s3.createBucket(r -> r.bucket("versions"));
    s3.putBucketVersioning(
        r -> r.bucket("versions").versioningConfiguration(v -> v.status("Enabled")));
    IntStream.range(0, 16)
        .forEach(number -> {
          put(s3, "versions", "k" + number / 2, 1 << 20);
          put(s3, "plain", "small" + number, 128 << 10);
          put(s3, "plain", "tiny" + number, 2_000);
        });
    put(s3, "plain", "large", 20 << 20);
    PartUpload.put(s3, "plain", "parts", Stream.of(Bodies.of(1, 6 << 20), Bodies.of(2, 6 << 20)));
    var upload = s3.createMultipartUpload(r -> r.bucket("plain").key("never")).uploadId();
    s3.uploadPart(
        r -> r.bucket("plain").key("never").uploadId(upload).partNumber(1),
        RequestBody.fromBytes(Bodies.of(3, 6 << 20)));
  }

  private static void put(S3Client s3, String bucket, String key, int length) {
    s3.putObject(r -> r.bucket(bucket).key(key), RequestBody.fromBytes(Bodies.of(length, length)));
  }

  /** Waits until the parts explain what the file system reports, and pass a further check. */
  private void await(StoreProcess store, Consumer<SpaceParts> check) throws IOException {
    var drive = new File("/proc/" + mount.pid() + "/root" + folder.resolve("drive"));
    Waiting.awaitAsserted(
        TIMEOUT,
        () -> {
          Pace.pause(Duration.ofMillis(300));
          var parts = SpaceParts.of(store.pages()).has("other", FOREIGN_MIB).has("unreferenced", 0);
          assertThat(
                  parts
                      .space()
                      .required("parts")
                      .valueStream()
                      .mapToLong(part -> part.required("bytes").asLong())
                      .sum())
              .isEqualTo(drive.getTotalSpace() - drive.getFreeSpace());
          check.accept(parts);
        });
  }

  private StoreProcess start(String yaml) throws IOException {
    var config = Files.writeString(folder.resolve("ninebark.yaml"), yaml);
    return StoreProcess.start(
        folder.resolve("drive/data"),
        StoreProcess.Options.PLAIN
            .within(Mounts.entering(mount.pid()))
            .with("--config", config.toString()));
  }
}
