package ninebark.deploy.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.Plaintext;
import ninebark.deploy.fixture.TestStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/** Looks for an uploaded text, and for the names of its objects, in all files of the disks. */
@Tag("gate")
class EncryptedDisksTest {
  private static final String BUCKET = "encrypted";
  private static final String TEXT = "The quick brown fox ";
  private static final String NAME = "secret-name-of-a-project";

  @TempDir Path folder;

  @Test
  void only_the_mirror_of_the_index_has_the_name_of_an_object_and_no_disk_its_text()
      throws Exception {
    var disks = new ArrayList<Path>();
    for (int i = 0; i < 4; i++) {
      disks.add(Files.createDirectories(folder.resolve("disks/disk-" + i)));
    }
    var yaml =
        "snapshots: {interval: 500 ms}\ndisks: [%s]\n"
            .formatted(disks.stream().map(Path::toString).collect(Collectors.joining(", ")));
    var data = folder.resolve("data");
    try (var store = TestStore.start(data, yaml);
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket(BUCKET));
      for (int length : new int[] {100, 50_000, 3_000_000}) {
        var text = text(length);
        s3.putObject(r -> r.bucket(BUCKET).key(NAME + length), RequestBody.fromString(text));
        var read = s3.getObjectAsBytes(r -> r.bucket(BUCKET).key(NAME + length));
        assertThat(read.asUtf8String()).isEqualTo(text);
        assertThat(read.response().serverSideEncryptionAsString()).isEqualTo("AES256");
      }
      rotate(store, s3);
      Await.await(
          Duration.ofMinutes(2),
          () -> store.pages().metric("ninebark_index_snapshots_taken_total") > 0);
    }
    assertThat(Plaintext.filesWith(TEXT, folder)).isEmpty();
    // A mirror has the names in its log, and also in its base if it began after the first upload.
    for (var disk : disks) {
      assertThat(Plaintext.filesWith(NAME, disk))
          .allSatisfy(file -> assertThat(file).startsWith(disk.resolve("index-mirror")));
    }
    // One disk reveals no key either.
    var keys = Files.readAllLines(data.resolve("root.key"));
    assertThat(keys).hasSize(2);
    for (var key : keys) {
      assertThat(IntStream.range(0, 4).mapToObj(disks::get))
          .allSatisfy(disk -> assertThat(Plaintext.filesWith(key, disk)).isEmpty());
    }

    // Half of them restore both versions.
    Files.delete(data.resolve("root.key"));
    try (var store = TestStore.start(data, yaml);
        var s3 = store.client()) {
      assertThat(Files.readAllLines(data.resolve("root.key"))).isEqualTo(keys);
      assertReadable(s3, NAME + 100, 100);
      assertReadable(s3, NAME + 3_000_000, 3_000_000);
      assertReadable(s3, NAME + "new", 50_000);
    }
  }

  private static void rotate(TestStore store, S3Client s3) throws Exception {
    var old = NAME + 3_000_000;
    assertThat(
            CommandOutput.printed(
                0, "keys", "root", "rotate", "--end-sessions", "--admin", store.admin()))
        .contains("The root key is replaced", "under earlier root keys have ended");
    assertReadable(s3, old, 3_000_000);
    s3.putObject(r -> r.bucket(BUCKET).key(NAME + "new"), RequestBody.fromString(text(50_000)));
    assertReadable(s3, NAME + "new", 50_000);
  }

  private static String text(int length) {
    return TEXT.repeat(length / TEXT.length());
  }

  private static void assertReadable(S3Client s3, String key, int length) {
    assertThat(s3.getObjectAsBytes(r -> r.bucket(BUCKET).key(key)).asUtf8String())
        .isEqualTo(text(length));
  }
}
