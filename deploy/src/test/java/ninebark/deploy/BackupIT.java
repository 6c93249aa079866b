package ninebark.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import ninebark.deploy.admin.replicate.ReplicateCommand;
import ninebark.deploy.admin.restore.RestoreCommand;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.Tag;

/** Backups in a real MinIO, which come back after the loss of the store. */
class BackupIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String BUCKET = "photos";
  private static final Map<String, String> MINIO =
      Map.of(
          "AWS_ACCESS_KEY_ID", MinioServer.ACCESS_KEY,
          "AWS_SECRET_ACCESS_KEY", MinioServer.SECRET_KEY);

  @TempDir Path folder;
  private MinioServer minio;
  private TestStore first;

  @BeforeAll
  static void requireMinio() throws IOException {
    ClientTools.require("minio", MinioServer.isInstalled("minio"));
  }

  @BeforeEach
  void start() throws Exception {
    minio = MinioServer.start(folder.resolve("minio"));
    first = TestStore.start(folder.resolve("first"), TestStore.OTHER_ACCOUNT);
  }

  @AfterEach
  void stop() throws Exception {
    first.close();
    minio.close();
  }

  private String replicate(String... arguments) {
    var all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--admin", first.admin()));
    return CommandOutput.withExitCode(new ReplicateCommand(MINIO), all);
  }

  private URI backup() {
    return minio.endpoint().resolve("/backup/of/company");
  }

  private void awaitCopied(int buckets) throws Exception {
    var row = Pattern.compile(" 0 +0 s ");
    Await.await(TIMEOUT, () -> row.matcher(replicate("status")).results().count() == buckets);
  }

  /** Returns all versions with what clients see of them. */
  private static List<String> versions(S3Client s3) {
    return s3.listObjectVersionsPaginator(r -> r.bucket(BUCKET)).stream()
        .flatMap(
            page ->
                Stream.concat(
                    page.versions().stream()
                        .map(
                            each ->
                                "%s %s %s %s %s %s"
                                    .formatted(
                                        each.key(),
                                        each.lastModified(),
                                        each.versionId(),
                                        each.eTag(),
                                        each.size(),
                                        each.isLatest())),
                    page.deleteMarkers().stream().map(each -> each.key() + " deleted")))
        .sorted()
        .toList();
  }

  private static byte[] random(int bytes) {
    var content = new byte[bytes];
    new Random(1).nextBytes(content);
    return content;
  }

  private static void put(S3Client s3, String key, String text) {
    s3.putObject(r -> r.bucket(BUCKET).key(key), RequestBody.fromString(text));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_store_comes_back_after_the_loss_of_all_its_disks(boolean isEncrypted) throws Exception {
    var large = random(70 << 20);
    var medium = random(3 << 20);
    List<String> expected;
    var rootKey = folder.resolve("root.key").toString();
    var data = folder.resolve("first").toString();
    var key =
        UserCommandTest.key(
            CommandOutput.printed(
                0, "user", "add", "anna", "--policy", "readonly", "--data", data));
    try (var s3 = first.client()) {
      s3.createBucket(r -> r.bucket(BUCKET));
      s3.putBucketTagging(
          r ->
              r.bucket(BUCKET)
                  .tagging(t -> t.tagSet(Tag.builder().key("team").value("web").build())));
      put(s3, "before", "old");
      var start = new ArrayList<>(List.of("start", "--to", backup().toString()));
      if (isEncrypted) {
        start.add("--encrypt");
        assertThat(replicate(start.toArray(String[]::new)))
            .startsWith("1 ")
            .contains("ninebark keys backup");
      }
      CommandOutput.printed(0, "keys", "backup", rootKey, "--data", data);
      assertThat(replicate(start.toArray(String[]::new)))
          .startsWith("0 ")
          .contains(isEncrypted ? "Contents are encrypted" : "add --encrypt");
      s3.putObject(
          r ->
              r.bucket(BUCKET)
                  .key("a folder/ä+b")
                  .contentType("text/plain")
                  .metadata(Map.of("by", "me"))
                  .tagging("a=b"),
          RequestBody.fromString("text"));
      put(s3, "a folder/ä+b", "newer");
      s3.putObject(
          r -> r.bucket(BUCKET).key("empty").serverSideEncryption("aws:kms"), RequestBody.empty());
      put(s3, "deleted", "no longer needed");
      s3.deleteObject(r -> r.bucket(BUCKET).key("deleted"));
      s3.putObject(r -> r.bucket(BUCKET).key("large"), RequestBody.fromBytes(large));
      s3.putObject(r -> r.bucket(BUCKET).key("medium"), RequestBody.fromBytes(medium));
      if (isEncrypted) {
        // It belongs to another account, whose objects the root user cannot read.
        try (var app = first.otherClient()) {
          app.createBucket(r -> r.bucket("later"));
          app.putObject(r -> r.bucket("later").key("k"), RequestBody.fromBytes(medium));
        }
        Await.await(TIMEOUT, () -> !replicate("status").contains("Not replicated: later"));
      }
      awaitCopied(isEncrypted ? 2 : 1);
      expected = versions(s3);
      assertThat(expected).hasSize(8);
    }
    try (var other = minio.client()) {
      var kept = other.getObjectAsBytes(r -> r.bucket("backup").key("of/company/photos/before"));
      assertThat(kept.asByteArray().length == 3).isEqualTo(!isEncrypted);
    }
    first.close();
    first = TestStore.start(folder.resolve("new"), TestStore.OTHER_ACCOUNT);

    data = folder.resolve("new").toString();
    var restore = List.of("--from", backup().toString(), "--key", rootKey, "--data", data);
    assertThat(CommandOutput.withExitCode(new RestoreCommand(MINIO), restore))
        .startsWith("0 ")
        .containsSubsequence("This turns on versioning", "bucket photos: 7 versions restored");
    try (var s3 = first.client();
        var app = first.otherClient();
        var anna = first.client(key.group(1), key.group(2))) {
      assertThat(versions(s3)).isEqualTo(expected);
      assertThat(s3.getObjectAsBytes(r -> r.bucket(BUCKET).key("large")).asByteArray())
          .isEqualTo(large);
      assertThat(s3.getObjectAsBytes(r -> r.bucket(BUCKET).key("medium")).asByteArray())
          .isEqualTo(medium);
      assertThat(anna.getObjectAsBytes(r -> r.bucket(BUCKET).key("before")).asUtf8String())
          .isEqualTo("old");
      assertThat(s3.headObject(r -> r.bucket(BUCKET).key("empty")).ssekmsKeyId()).isNotNull();
      assertThat(s3.listBuckets().buckets()).hasSize(1);
      if (isEncrypted) {
        assertThat(app.getObjectAsBytes(r -> r.bucket("later").key("k")).asByteArray())
            .isEqualTo(medium);
      }
      assertThat(s3.getBucketTagging(r -> r.bucket(BUCKET)).tagSet()).hasSize(1);
      var old =
          s3.listObjectVersions(r -> r.bucket(BUCKET).prefix("a folder/")).versions().getLast();
      var text =
          s3.getObjectAsBytes(r -> r.bucket(BUCKET).key("a folder/ä+b").versionId(old.versionId()));
      assertThat(text.asUtf8String()).isEqualTo("text");
      assertThat(text.response().metadata()).isEqualTo(Map.of("by", "me"));
      assertThat(text.response().tagCount()).isEqualTo(1);
    }
    assertThat(CommandOutput.withExitCode(new RestoreCommand(MINIO), restore))
        .contains("users: left as they are", "bucket photos: 0 versions restored");
    assertThat(replicate("start", "--to", backup().toString()))
        .startsWith("1 ")
        .contains("has the backup of another store");
  }

  private String restore(String... arguments) {
    var all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--data", folder.resolve("first").toString()));
    return CommandOutput.withExitCode(new RestoreCommand(MINIO), all);
  }

  private static String text(S3Client s3, String key) {
    return s3.getObjectAsBytes(r -> r.bucket(BUCKET).key(key)).asUtf8String();
  }

  private static void deleteVersion(S3Client s3, String key, String version) {
    s3.deleteObject(r -> r.bucket(BUCKET).key(key).versionId(version));
  }

  @Test
  void a_bucket_that_was_emptied_and_deleted_comes_back_as_it_was() throws Exception {
    try (var s3 = first.client();
        var app = first.otherClient()) {
      s3.createBucket(r -> r.bucket(BUCKET));
      assertThat(replicate("start", "--to", backup().toString(), "--buckets", BUCKET))
          .startsWith("0 ");
      var kmsKey = first.createKmsKey();
      s3.putObject(
          r -> r.bucket(BUCKET).key("secret").serverSideEncryption("aws:kms").ssekmsKeyId(kmsKey),
          RequestBody.fromString("text"));
      put(s3, "key", "old");
      put(s3, "key", "new");
      put(s3, "long gone", "text");
      s3.deleteObject(r -> r.bucket(BUCKET).key("long gone"));
      awaitCopied(1);
      var before = Instant.now().toString();
      var all = s3.listObjectVersions(r -> r.bucket(BUCKET));
      all.versions().forEach(each -> deleteVersion(s3, each.key(), each.versionId()));
      all.deleteMarkers().forEach(each -> deleteVersion(s3, each.key(), each.versionId()));
      awaitCopied(1);
      s3.deleteBucket(r -> r.bucket(BUCKET));

      app.createBucket(r -> r.bucket(BUCKET));
      assertThat(replicate("start", "--to", backup().toString(), "--buckets", BUCKET))
          .contains("another account's bucket");
      app.deleteBucket(r -> r.bucket(BUCKET));

      assertThat(restore("s3://" + BUCKET, "--from", backup().toString()))
          .startsWith("0 ")
          .contains("4 versions restored", "3 objects are marked as deleted", "--at");
      assertThat(restore("s3://" + BUCKET, "--at", before, "--yes")).startsWith("0 2 objects");
      var restored = versions(s3);
      assertThat(restore("s3://" + BUCKET, "--from", backup().toString())).contains("0 versions");

      assertThat(versions(s3)).isEqualTo(restored);
      assertThat(text(s3, "key")).isEqualTo("new");
      assertThat(s3.headObject(r -> r.bucket(BUCKET).key("secret")).ssekmsKeyId())
          .isEqualTo(kmsKey);
    }
  }

  @Test
  void a_restore_ends_with_the_objects_that_were_current() throws Exception {
    try (var s3 = first.client();
        var link = new NetworkLink(minio.endpoint())) {
      s3.createBucket(r -> r.bucket(BUCKET));
      var to = link.address().resolve(backup().getPath()).toString();
      assertThat(replicate("start", "--to", to, "--buckets", BUCKET)).startsWith("0 ");
      put(s3, "rolled back", "good");
      put(s3, "rolled back", "bad");
      put(s3, "deleted", "text");
      s3.deleteObject(r -> r.bucket(BUCKET).key("deleted"));
      awaitCopied(1);
      link.cut();
      var bad = s3.headObject(r -> r.bucket(BUCKET).key("rolled back")).versionId();
      deleteVersion(s3, "rolled back", bad);
      // The deletion waits behind this version, until later ones exist.
      put(s3, "late", "first");
      s3.deleteObject(r -> r.bucket(BUCKET).key("late"));
      put(s3, "late", "second");
      put(s3, "late", "third");
      link.repair();
      awaitCopied(1);
    }
    first.close();
    Files.move(folder.resolve("first"), folder.resolve("lost"));
    first = TestStore.start(folder.resolve("first"), TestStore.OTHER_ACCOUNT);

    assertThat(restore("s3://" + BUCKET, "--from", backup().toString())).startsWith("0 ");

    try (var s3 = first.client()) {
      assertThat(text(s3, "rolled back")).isEqualTo("good");
      assertThat(versions(s3)).filteredOn(each -> each.startsWith("late")).hasSize(3);
      // As if the restore had stopped before the delete marker.
      var expected = versions(s3);
      var marker = s3.listObjectVersions(r -> r.bucket(BUCKET)).deleteMarkers().getFirst();
      deleteVersion(s3, marker.key(), marker.versionId());
      assertThat(restore("s3://" + BUCKET, "--from", backup().toString())).startsWith("0 ");
      assertThat(versions(s3)).isEqualTo(expected);
    }
  }

  @Test
  void users_that_another_has_put_into_the_backup_are_refused() throws Exception {
    var rootKey = folder.resolve("root.key").toString();
    var data = folder.resolve("first").toString();
    CommandOutput.printed(0, "keys", "backup", rootKey, "--data", data);
    try (var s3 = first.client();
        var other = minio.client()) {
      s3.createBucket(r -> r.bucket(BUCKET));
      assertThat(replicate("start", "--to", backup().toString())).startsWith("0 ");
      other.putObject(
          r -> r.bucket("backup").key("of/company/.ninebark/users"), RequestBody.fromString("{}"));
    }
    var restore = List.of("--from", backup().toString(), "--key", rootKey, "--data", data);
    assertThat(CommandOutput.withExitCode(new RestoreCommand(MINIO), restore))
        .startsWith("1 ")
        .contains("is not encrypted");
  }
}
