package ninebark.deploy.copies;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import ninebark.deploy.admin.migrate.MigrateCommand;
import ninebark.deploy.admin.quota.QuotaCommand;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.PartUpload;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;
import ninebark.gateway.protocol.request.ReplicationHeader;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.iam.IamClient;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.BucketVersioningStatus;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.ObjectLockLegalHoldStatus;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.Tag;
import software.amazon.awssdk.services.s3.model.Tagging;

/** Migration between two stores of this kind; {@link MoveFromMinioIT} has a real MinIO server. */
@org.junit.jupiter.api.Tag("gate")
class MigrateCommandTest {
  @TempDir static Path old;
  private static TestStore oldStore;
  private static S3Client before;

  @TempDir Path folder;
  private TestStore newStore;
  private S3Client after;

  @BeforeAll
  static void startOldStore() throws Exception {
    oldStore = TestStore.start(old.resolve("data"), TestStore.FEW_DISKS);
    before = oldStore.client();
  }

  @AfterAll
  static void stopOldStore() {
    before.close();
    oldStore.close();
  }

  /** Starts a new store for each test, because it remembers which migrations are finished. */
  @BeforeEach
  void start() throws Exception {
    newStore = TestStore.start(folder.resolve("data"), TestStore.FEW_DISKS);
    after = newStore.client();
  }

  @AfterEach
  void stop() {
    after.close();
    newStore.close();
    before.listBuckets().buckets().forEach(bucket -> delete(bucket.name()));
  }

  private static void delete(String bucket) {
    for (var page : before.listObjectVersionsPaginator(r -> r.bucket(bucket))) {
      for (var version : page.versions()) {
        if (bucket.equals("locked")) {
          before.putObjectLegalHold(r ->
              r.bucket(bucket)
                  .key(version.key())
                  .legalHold(hold -> hold.status(ObjectLockLegalHoldStatus.OFF)));
        }
        before.deleteObject(
            r -> r.bucket(bucket).key(version.key()).versionId(version.versionId()));
      }
      for (var marker : page.deleteMarkers()) {
        before.deleteObject(r -> r.bucket(bucket).key(marker.key()).versionId(marker.versionId()));
      }
    }
    before.deleteBucket(r -> r.bucket(bucket));
  }

  /** Runs the command and returns what it prints, after the exit code. */
  private String migrate(String... arguments) {
    var environment = new HashMap<>(TestStore.KEYS);
    environment.put("AWS_SHARED_CREDENTIALS_FILE", folder.resolve("profiles").toString());
    environment.put("AWS_ACCESS_KEY_ID", StoreProcess.ACCESS_KEY);
    environment.put("AWS_SECRET_ACCESS_KEY", StoreProcess.SECRET_KEY);
    var all = new ArrayList<>(Arrays.asList(arguments));
    all.addAll(
        List.of("--from", oldStore.endpoint().toString(), "--endpoint", newStore.endpoint() + ""));
    var printed = CommandOutput.withExitCode(new MigrateCommand(Map.copyOf(environment)), all);
    assertThat(printed).doesNotContain(StoreProcess.SECRET_KEY);
    return printed;
  }

  private void put(String bucket, String key, String body) {
    before.putObject(
        request -> request.bucket(bucket).key(key).metadata(Map.of("name", body)).tagging("a=b"),
        RequestBody.fromString(body));
  }

  /**
   * Returns all versions and delete markers of the bucket {@code versions}, with what S3 lets no
   * client choose.
   */
  static List<String> versions(S3Client store) {
    var page = store.listObjectVersions(r -> r.bucket("versions"));
    return Stream.concat(
            page.versions().stream()
                .map(each ->
                    "%s %s %s %s %s"
                        .formatted(
                            each.key(),
                            each.versionId(),
                            each.eTag(),
                            each.lastModified(),
                            each.isLatest())),
            page.deleteMarkers().stream()
                .map(each ->
                    "%s %s marker %s %s"
                        .formatted(
                            each.key(), each.versionId(), each.lastModified(), each.isLatest())))
        .toList();
  }

  @Test
  void a_copy_ends_although_applications_go_on_writing_to_the_old_store() throws Exception {
    before.createBucket(r -> r.bucket("busy"));
    var isCopied = new AtomicBoolean();
    var writer =
        Thread.ofVirtual()
            .start(() -> {
              for (int i = 0; !isCopied.get(); i++) {
                put("busy", "file-" + i, "content");
              }
            });
    try {
      Await.await(
          Duration.ofMinutes(1), () -> before.listObjectsV2(r -> r.bucket("busy")).keyCount() > 3);
      assertThat(migrate()).startsWith("0").contains("during the copy", "run this again");
    } finally {
      isCopied.set(true);
      writer.join();
    }
    assertThat(migrate()).startsWith("0").contains("everything that the old one has");
  }

  @Test
  void a_retention_is_copied_although_it_has_ended_by_the_clocks_of_both_stores() {
    var until = Instant.parse("2001-01-01T00:00:00Z");
    before.createBucket(r -> r.bucket("ended").objectLockEnabledForBucket(true));
    before.putObject(r -> r.bucket("ended").key("key"), RequestBody.fromString("text"));
    // Only a second site may set a date in the past.
    before.putObjectRetention(r ->
        r.bucket("ended")
            .key("key")
            .retention(lock -> lock.mode("COMPLIANCE").retainUntilDate(until))
            .overrideConfiguration(o -> o.putHeader(ReplicationHeader.NAME, "true")));

    assertThat(migrate()).startsWith("0");

    assertThat(after.headObject(r -> r.bucket("ended").key("key")).objectLockRetainUntilDate())
        .isEqualTo(until);
  }

  @Test
  void versions_keep_ids_times_etags_metadata_tags_and_locks() {
    before.createBucket(r -> r.bucket("locked").objectLockEnabledForBucket(true));
    before.createBucket(r -> r.bucket("versions"));
    put("versions", "key", "without a version id");
    before.putBucketVersioning(r ->
        r.bucket("versions")
            .versioningConfiguration(v -> v.status(BucketVersioningStatus.ENABLED)));
    for (var key : List.of("key", "a b+c", "x//y", "/\u00fc", "\uffee", "\ud83d\ude00")) {
      put("versions", key, "first");
      before.deleteObject(r -> r.bucket("versions").key(key));
      put("versions", key, "second");
    }
    PartUpload.put(before, "versions", "parts", Stream.of(new byte[5 << 20], new byte[7]));
    before.putObject(
        r ->
            r.bucket("locked")
                .key("held")
                .objectLockLegalHoldStatus(ObjectLockLegalHoldStatus.ON)
                .contentMD5("1B2M2Y8AsgTpgAmY7PhCfg=="),
        RequestBody.empty());

    assertThat(migrate()).startsWith("0 This turns on versioning in").contains("has everything");

    assertThat(versions(after)).hasSize(20).isEqualTo(versions(before));
    assertThat(migrate("verify", "--metadata")).startsWith("0 ").contains("both stores are equal");
    assertThat(after.getObjectLegalHold(r -> r.bucket("locked").key("held")).legalHold().status())
        .isEqualTo(ObjectLockLegalHoldStatus.ON);
  }

  private void write(String key, String body) {
    after.putObject(r -> r.bucket("bucket").key(key), RequestBody.fromString(body));
  }

  private String read(String key) {
    return after.getObjectAsBytes(r -> r.bucket("bucket").key(key)).asUtf8String();
  }

  private List<String> keys() {
    return after.listObjectsV2(r -> r.bucket("bucket")).contents().stream()
        .map(object -> object.key())
        .toList();
  }

  @Test
  void later_changes_are_copied_and_copies_are_deleted_only_after_a_question() {
    before.createBucket(r -> r.bucket("bucket"));
    put("bucket", "deleted", "1");
    put("bucket", "replaced", "1");
    assertThat(migrate("--delete")).startsWith("0 ");

    before.deleteObject(r -> r.bucket("bucket").key("deleted"));
    put("bucket", "replaced", "2");
    assertThat(migrate()).startsWith("0 ").contains("deleted in the old one: add --delete");
    assertThat(migrate("--delete"))
        .startsWith("1 ")
        .contains("1 version only in the new store", "add --yes to delete 1 version");
    assertThat(keys()).containsExactly("deleted", "replaced");

    assertThat(migrate("--delete", "--yes")).startsWith("0 ").contains("1 version deleted");
    assertThat(migrate("--delete", "--yes")).startsWith("0 ").doesNotContain("deleted");
    assertThat(keys()).containsExactly("replaced");
    assertThat(read("replaced")).isEqualTo("2");
  }

  @Test
  void nothing_that_applications_did_in_the_new_store_is_undone_by_repeated_commands() {
    before.createBucket(r -> r.bucket("bucket"));
    before.createBucket(r -> r.bucket("dropped"));
    for (var key : List.of("deleted", "replaced", "tagged")) {
      put("bucket", key, "1");
    }
    assertThat(migrate()).startsWith("0 ");
    for (var change :
        List.<Runnable>of(
            () -> write("new", "2"),
            () -> after.deleteObject(r -> r.bucket("bucket").key("deleted")),
            () ->
                after.deleteObjects(r ->
                    r.bucket("bucket")
                        .delete(d -> d.objects(ObjectIdentifier.builder().key("deleted").build()))),
            () -> after.deleteObjectTagging(r -> r.bucket("bucket").key("tagged")))) {
      assertThatThrownBy(change::run)
          .isInstanceOf(S3Exception.class)
          .hasMessageContaining("'ninebark migrate finish' ends that");
    }

    var finish = new String[] {"finish", "--admin", newStore.admin()};
    before.deleteBucket(r -> r.bucket("dropped"));
    assertThat(migrate(finish)).startsWith("1 ").contains("--force --buckets dropped");
    before.createBucket(r -> r.bucket("dropped"));
    assertThat(migrate(finish)).startsWith("0 ").contains("2 buckets is finished");
    write("new", "2");
    write("replaced", "2");
    after.deleteObject(r -> r.bucket("bucket").key("deleted"));
    after.deleteObjectTagging(r -> r.bucket("bucket").key("tagged"));
    after.deleteBucket(r -> r.bucket("dropped"));
    // Late writes, and a clock that is ahead of the new store's.
    put("bucket", "replaced", "too late");

    for (int repeated = 0; repeated < 2; repeated++) {
      assertThat(migrate()).startsWith("1 ").contains("migration is finished: bucket");
      assertThat(migrate("--delete", "--yes")).startsWith("1 ").contains("bucket dropped");
      assertThat(migrate("--read-through", "--admin", newStore.admin())).startsWith("1 ");
      assertThat(migrate("verify")).startsWith("1 ").contains("the stores differ");
      assertThat(migrate(finish)).startsWith("0 ").contains("no migration to finish");
    }
    assertThat(keys()).containsExactly("new", "replaced", "tagged");
    assertThat(read("new")).isEqualTo("2");
    assertThat(read("replaced")).isEqualTo("2");
    assertThat(after.getObjectTagging(r -> r.bucket("bucket").key("tagged")).tagSet()).isEmpty();
    assertThat(after.listBuckets().buckets()).hasSize(1);

    assertThat(migrate("--buckets", "dropped")).startsWith("0 ");
  }

  @Test
  void a_bucket_that_was_created_here_is_left_alone() {
    before.createBucket(r -> r.bucket("bucket"));
    put("bucket", "old", "1");
    after.createBucket(r -> r.bucket("bucket"));
    write("new", "2");
    assertThat(migrate("--delete", "--yes"))
        .startsWith("1 ")
        .contains("not copied: bucket bucket", "'migrate' did not create");
    assertThat(keys()).containsExactly("new");
  }

  @Test
  void settings_that_are_not_copied_are_named_with_a_remedy() {
    before.createBucket(r -> r.bucket("site"));
    before.deletePublicAccessBlock(r -> r.bucket("site"));
    before.putBucketPolicy(r -> r.bucket("site").policy(policy("*")));
    before.putBucketTagging(r -> r.bucket("site").tagging(tagging("1")));
    assertThat(quota(oldStore, "set", "site", "--bytes", "10MiB", "--objects", "77"))
        .contains("10.0 MiB");

    assertThat(migrate())
        .startsWith("3 ")
        .contains("not copied: policy of bucket site", " --public");
    assertThat(migrate("verify")).startsWith("3 ").contains("policy of bucket site");
    assertThat(quota(newStore, "show")).contains("10.0 MiB", " 77 ");

    assertThat(migrate("--public")).startsWith("0 ").contains("has everything");
    assertThat(migrate("verify")).startsWith("0 ").contains("both stores are equal");

    after.putBucketTagging(r -> r.bucket("site").tagging(tagging("2")));
    assertThat(migrate())
        .startsWith("3 ")
        .contains("not copied: tags of bucket site", "aws s3api delete-bucket-tagging");
    assertThat(after.getBucketTagging(r -> r.bucket("site")).tagSet())
        .isEqualTo(tagging("2").tagSet());
  }

  @Test
  void a_public_policy_that_is_refused_for_another_reason_leaves_the_bucket_blocked()
      throws IOException {
    var locksOut =
        """
        {"Version": "2012-10-17", "Statement": [
         {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::site/*"},
         {"Effect": "Deny", "Principal": "*", "Action": "s3:PutBucketPolicy", "Resource": "arn:aws:s3:::site"}]}
        """;
    before.createBucket(r -> r.bucket("site"));
    before.deletePublicAccessBlock(r -> r.bucket("site"));
    before.putBucketPolicy(
        r -> r.bucket("site").policy(locksOut).confirmRemoveSelfBucketAccess(true));

    // The first user may not set policies, and the second may not lock itself out.
    for (var actions : List.of("\"NotAction\": \"s3:PutBucketPolicy\"", "\"Action\": \"*\"")) {
      writeProfileOfUserWhoMay(actions);
      assertThat(migrate("--public", "--profile", "user"))
          .contains("not copied: policy of bucket site")
          .doesNotContain("--public");
      var block =
          after.getPublicAccessBlock(r -> r.bucket("site")).publicAccessBlockConfiguration();
      assertThat(
              List.of(
                  block.blockPublicAcls(),
                  block.ignorePublicAcls(),
                  block.blockPublicPolicy(),
                  block.restrictPublicBuckets()))
          .as(actions)
          .containsOnly(true);
    }
  }

  private void writeProfileOfUserWhoMay(String actions) throws IOException {
    var root = AwsBasicCredentials.create(StoreProcess.ACCESS_KEY, StoreProcess.SECRET_KEY);
    try (var iam =
        IamClient.builder()
            .endpointOverride(newStore.endpoint())
            .region(Region.AWS_GLOBAL)
            .httpClientBuilder(UrlConnectionHttpClient.builder())
            .credentialsProvider(StaticCredentialsProvider.create(root))
            .build()) {
      var name = "user-" + iam.listUsers().users().size();
      var rights =
          """
          {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", %s, "Resource": "*"},
           {"Effect": "Allow", "Action": "ninebark:ImportVersions", "Resource": "*"}]}
          """
              .formatted(actions);
      iam.createUser(r -> r.userName(name));
      iam.putUserPolicy(r -> r.userName(name).policyName("rights").policyDocument(rights));
      var key = iam.createAccessKey(r -> r.userName(name)).accessKey();
      Files.write(
          folder.resolve("profiles"),
          List.of(
              "[user]",
              "aws_access_key_id = " + key.accessKeyId(),
              "aws_secret_access_key = " + key.secretAccessKey()));
    }
  }

  private static Tagging tagging(String value) {
    return Tagging.builder().tagSet(Tag.builder().key("team").value(value).build()).build();
  }

  private static String policy(String principal) {
    return """
    {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": "%s",
     "Action": ["s3:GetObject"], "Resource": ["arn:aws:s3:::site/*"]}]}
    """
        .formatted(principal);
  }

  private static String quota(TestStore store, String... arguments) {
    var out = new StringWriter();
    var all = new ArrayList<>(Arrays.asList(arguments));
    all.addAll(List.of("--admin", store.admin()));
    new CommandLine(new QuotaCommand())
        .setOut(new PrintWriter(out))
        .setErr(new PrintWriter(out))
        .execute(all.toArray(String[]::new));
    return out.toString();
  }

  @Test
  void applications_use_the_new_store_from_the_first_minute() {
    before.createBucket(r -> r.bucket("bucket"));
    for (var key : List.of("deleted", "replaced", "same")) {
      put("bucket", key, "1");
    }
    assertThat(migrate("--read-through", "--admin", newStore.admin()))
        .startsWith("0 ")
        .contains("Applications can use the new store now");

    after.deleteObject(r -> r.bucket("bucket").key("deleted"));
    write("replaced", "2");
    write("written", "2");
    put("bucket", "not copied", "1");
    assertThat(keys()).containsExactly("not copied", "replaced", "same", "written");
    assertThat(migrate("--delete", "--yes")).startsWith("1 ").contains("--delete would delete");
    assertThat(migrate("finish", "--admin", newStore.admin()))
        .startsWith("1 ")
        .contains("missing", "not copied", "nothing was finished");

    assertThat(migrate()).startsWith("0 ").contains("1 version (1 B) copied");
    assertThat(migrate("verify")).startsWith("0 ");
    assertThat(migrate("finish", "--admin", newStore.admin())).startsWith("0 ");

    put("bucket", "too late", "1");
    assertThat(migrate()).startsWith("1 ").contains("migration is finished: bucket", "no bucket");
    before.createBucket(r -> r.bucket("other"));
    assertThat(migrate()).startsWith("1 ").contains("to copy it: ninebark migrate --buckets other");
    assertThat(migrate("--buckets", "other"))
        .startsWith("0 ")
        .contains("1 bucket created or found");
    assertThat(keys()).containsExactly("not copied", "replaced", "same", "written");
    assertThat(read("replaced")).isEqualTo("2");
  }

  @Test
  void read_through_is_refused_for_buckets_with_versioning() {
    before.createBucket(r -> r.bucket("versions"));
    before.putBucketVersioning(r ->
        r.bucket("versions")
            .versioningConfiguration(v -> v.status(BucketVersioningStatus.ENABLED)));
    assertThat(migrate("--read-through", "--admin", newStore.admin()))
        .startsWith("1 ")
        .contains("bucket versions: has versioning");
  }
}
