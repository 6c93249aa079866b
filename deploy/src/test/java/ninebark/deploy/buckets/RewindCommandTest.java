package ninebark.deploy.buckets;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.TestStore;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.BucketVersioningStatus;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;

@Tag("gate")
@Tag("split")
class RewindCommandTest {
  @TempDir Path data;

  private static void put(S3Client s3, String key, String text) {
    s3.putObject(r -> r.bucket("photos").key(key), RequestBody.fromString(text));
  }

  private static String text(S3Client s3, String key) {
    return s3.getObjectAsBytes(r -> r.bucket("photos").key(key)).asUtf8String();
  }

  private String restore(int exitCode, String... more) {
    var arguments =
        new ArrayList<>(List.of("bucket", "rewind", "s3://photos", "--data", data.toString()));
    arguments.addAll(List.of(more));
    return CommandOutput.printed(exitCode, arguments.toArray(String[]::new));
  }

  @Test
  void a_restore_continues_until_the_last_of_many_keys() throws Exception {
    // More keys than one request reads.
    int count = 2_600;
    try (var store = TestStore.start(data, "");
        var s3 = store.client()) {
      createVersioned(s3);
      var keys = IntStream.range(0, count).mapToObj(number -> "ü +%" + number).toList();
      put(s3, "ü +%999", "good");
      Waiting.awaitNextMillisecond();
      var moment = Instant.now().toString();
      Waiting.awaitNextMillisecond();
      for (int first = 0; first < count; first += 650) {
        var some =
            keys.subList(first, first + 650).stream()
                .map(key -> ObjectIdentifier.builder().key(key).build())
                .toList();
        s3.deleteObjects(r -> r.bucket("photos").delete(d -> d.objects(some).quiet(true)));
      }

      assertThat(restore(0, "--at", moment, "--yes")).contains("1 object (4 B) restored.");
      assertThat(text(s3, "ü +%999")).isEqualTo("good");
    }
  }

  private static void createVersioned(S3Client s3) {
    s3.createBucket(r -> r.bucket("photos"));
    s3.putBucketVersioning(r ->
        r.bucket("photos").versioningConfiguration(v -> v.status(BucketVersioningStatus.ENABLED)));
  }

  @Test
  void a_bucket_gets_its_former_objects_back() throws Exception {
    try (var store = TestStore.start(data, "");
        var s3 = store.client()) {
      createVersioned(s3);
      s3.putObject(
          r -> r.bucket("photos").key("changed").metadata(Map.of("by", "me")),
          RequestBody.fromString("good"));
      put(s3, "deleted ü+", "good, too");
      put(s3, "same", "unchanged");
      Waiting.awaitNextMillisecond();
      var moment = Instant.now().toString();
      Waiting.awaitNextMillisecond();
      put(s3, "changed", "encrypted");
      put(s3, "RANSOM", "pay");
      s3.deleteObject(r -> r.bucket("photos").key("deleted ü+"));

      assertThat(restore(0, "--at", moment, "--dry-run"))
          .contains("restore  changed  (4 B of", "restore  deleted ü+", "keep     RANSOM")
          .contains("2 objects (13 B) to restore; newer ones that stay: 1 (see --delete)")
          .doesNotContain("same");
      assertThat(text(s3, "changed")).isEqualTo("encrypted");
      // Without a terminal, there is no answer.
      assertThat(restore(1, "--at", moment)).contains("Nothing was changed: add --yes");
      assertThat(text(s3, "changed")).isEqualTo("encrypted");

      assertThat(restore(0, "--at", moment, "--yes"))
          .contains("2 objects (13 B) restored; newer ones that stay: 1 (see --delete)");
      assertThat(text(s3, "changed")).isEqualTo("good");
      assertThat(s3.headObject(r -> r.bucket("photos").key("changed")).metadata())
          .containsEntry("by", "me");
      assertThat(text(s3, "deleted ü+")).isEqualTo("good, too");
      assertThat(text(s3, "RANSOM")).isEqualTo("pay");
      assertThat(restore(0, "--at", moment, "--delete", "--yes"))
          .contains("0 objects (0 B) restored, 1 deleted.");
      assertThat(s3.listObjectsV2(r -> r.bucket("photos")).contents())
          .extracting(each -> each.key())
          .containsExactly("changed", "deleted ü+", "same");
      assertThat(restore(0, "--at", moment, "--yes")).contains("Nothing to restore to");
    }
    assertThat(restore(2, "--at", "yesterday")).isEmpty();
  }
}
