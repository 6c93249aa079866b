package ninebark.deploy.copies;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import ninebark.deploy.TopCommands;
import ninebark.deploy.admin.replicate.ReplicateCommand;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.NetworkLink;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.NoSuchBucketException;
import software.amazon.awssdk.services.s3.model.QueueConfiguration;
import software.amazon.awssdk.services.s3.model.Tag;

/** Two sites become equal by themselves after losses and refusals, and both say how they stand. */
@org.junit.jupiter.api.Tag("gate")
class SiteRepairTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String BUCKET = "photos";
  private static final String EQUAL = "no version has failed; the sites were last verified equal";

  @TempDir Path folder;

  private Site first;
  private Site second;
  private NetworkLink link;

  private final class Site {
    final Path data;
    TestStore store;
    S3Client s3;

    Site(String name) throws Exception {
      data = folder.resolve(name);
      start();
    }

    void start() throws Exception {
      start("");
    }

    void start(String yaml) throws Exception {
      store = TestStore.start(data, TestStore.FEW_DISKS + yaml);
      s3 = store.client();
      if (this == second) {
        link.leadTo(store.endpoint());
      }
    }

    void stop() {
      s3.close();
      store.close();
    }

    /** Saves the site as it is now. */
    void save() throws Exception {
      stop();
      try (var files = Files.walk(data)) {
        for (var file : files.toList()) {
          Files.copy(
              file,
              folder.resolve("saved").resolve(data.relativize(file)),
              StandardCopyOption.COPY_ATTRIBUTES);
        }
      }
      start();
    }

    /** Starts again with the saved state, or empty if there is none. */
    void restore() throws Exception {
      stop();
      Folders.delete(data);
      if (Files.exists(folder.resolve("saved"))) {
        Files.move(folder.resolve("saved"), data);
      }
      start();
    }

    String put(String key) {
      return s3.putObject(r -> r.bucket(BUCKET).key(key), RequestBody.fromString(key)).versionId();
    }

    List<String> versions() {
      try {
        var all = s3.listObjectVersions(r -> r.bucket(BUCKET));
        return Stream.concat(
                all.versions().stream().map(each -> each.key() + " " + each.versionId()),
                all.deleteMarkers().stream().map(each -> each.key() + " " + each.versionId()))
            .toList();
      } catch (NoSuchBucketException notYet) {
        return List.of();
      }
    }

    /** Returns the exit code and the output of {@code ninebark replicate}. */
    String replicate(String... arguments) {
      var keys =
          Map.of(
              "AWS_ACCESS_KEY_ID",
              StoreProcess.ACCESS_KEY,
              "AWS_SECRET_ACCESS_KEY",
              StoreProcess.SECRET_KEY);
      var all = new ArrayList<>(List.of(arguments));
      all.addAll(List.of("--admin", store.admin()));
      return CommandOutput.withExitCode(new ReplicateCommand(keys), all);
    }

    String status() throws IOException {
      return store.pages().json("/status").path("findings").toString();
    }

    void awaitStatus(String text) throws Exception {
      Await.await(TIMEOUT, () -> status().contains(text));
    }
  }

  @BeforeEach
  void start() throws Exception {
    first = new Site("first");
    second = new Site("second");
    link = new NetworkLink(second.store.endpoint());
    first.s3.createBucket(r -> r.bucket(BUCKET));
    first.put("from before");
    assertThat(first.replicate("start", "--to", link.address().toString())).startsWith("0 ");
  }

  @AfterEach
  void stop() throws Exception {
    link.close();
    first.stop();
    second.stop();
  }

  private void awaitEqual() throws Exception {
    Await.await(TIMEOUT, () -> first.versions().equals(second.versions()));
    first.awaitStatus(EQUAL);
  }

  @Test
  void a_second_site_that_is_set_up_again_gets_its_buckets_settings_and_keys_back()
      throws Exception {
    var key = first.store.createKmsKey();
    first.s3.putObject(
        r -> r.bucket(BUCKET).key("secret").serverSideEncryption("aws:kms").ssekmsKeyId(key),
        RequestBody.fromString("text"));
    first.s3.putBucketTagging(
        r -> r.bucket(BUCKET).tagging(t -> t.tagSet(Tag.builder().key("a").value("b").build())));
    first.s3.deleteObject(r -> r.bucket(BUCKET).key("from before"));
    awaitEqual();

    second.restore();

    awaitEqual();
    assertThat(second.versions()).hasSize(3);
    assertThat(second.s3.getBucketTagging(r -> r.bucket(BUCKET)).tagSet()).hasSize(1);
    assertThat(second.s3.getObjectAsBytes(r -> r.bucket(BUCKET).key("secret")).asUtf8String())
        .isEqualTo("text");
    second.awaitStatus(EQUAL);
  }

  @Test
  void a_second_site_with_an_old_state_gets_later_versions_and_deletions() throws Exception {
    var deleted = first.put("deleted");
    var hardened =
        """
        {"Statement": {"Effect": "Deny", "Principal": "*", "Action": "s3:PutBucketVersioning",
          "Resource": "arn:aws:s3:::photos"}}
        """;
    second.s3.putBucketPolicy(r -> r.bucket(BUCKET).policy(hardened));
    awaitEqual();
    second.save();
    first.s3.deleteObject(r -> r.bucket(BUCKET).key("deleted").versionId(deleted));
    first.put("later");
    awaitEqual();
    Await.await(TIMEOUT, () -> first.replicate("status").matches("(?s).*photos +0 .* ok.*"));

    second.restore();

    awaitEqual();
    assertThat(second.versions()).hasSize(2).noneMatch(version -> version.startsWith("deleted"));
  }

  @Test
  void both_sites_warn_of_a_new_bucket_that_cannot_be_replicated_until_it_is_left_out()
      throws Exception {
    second.s3.createBucket(r -> r.bucket("again"));
    second.s3.putBucketTagging(
        r -> r.bucket("again").tagging(t -> t.tagSet(Tag.builder().key("a").value("b").build())));
    awaitEqual();
    second.awaitStatus(EQUAL);

    first.s3.createBucket(r -> r.bucket("again"));

    first.awaitStatus("settings of its own");
    assertThat(first.replicate("status")).containsPattern("again: .*settings of its own");
    for (var site : List.of(first, second)) {
      site.awaitStatus("the target may lack versions");
    }
    assertThat(second.replicate("status")).doesNotContain("have arrived");

    assertThat(first.replicate("stop", "--buckets", "again")).startsWith("0 ");

    awaitEqual();
    Await.await(TIMEOUT, () -> !first.status().contains("settings of its own"));
  }

  @Test
  void a_site_warns_while_the_address_of_its_target_leads_to_itself_and_catches_up_afterwards()
      throws Exception {
    awaitEqual();

    moveLinkTo(first);
    first.put("meanwhile");

    first.awaitStatus("is this store itself");

    moveLinkTo(second);

    awaitEqual();
  }

  @Test
  void the_target_keeps_expecting_a_source_whose_last_bucket_was_deleted() throws Exception {
    awaitEqual();
    second.awaitStatus(EQUAL);

    first.s3.deleteObject(r -> r.bucket(BUCKET).key("from before").versionId("null"));
    first.s3.deleteBucket(r -> r.bucket(BUCKET));

    Await.await(TIMEOUT, () -> !first.status().contains("replication"));
    assertThat(second.status()).contains("replication from");
  }

  @Test
  void the_source_warns_while_its_target_refuses_a_setting() throws Exception {
    var reason = "the other site does not have the destination";
    first.stop();
    first.start("gateway: {destinations: {thumbnails: {url: 'http://127.0.0.1:1/'}}}\n");

    var rule =
        QueueConfiguration.builder()
            .queueArn("arn:minio:sqs::thumbnails:webhook")
            .eventsWithStrings("s3:ObjectRemoved:*")
            .build();
    first.s3.putBucketNotificationConfiguration(r ->
        r.bucket(BUCKET)
            .skipDestinationValidation(true)
            .notificationConfiguration(all -> all.queueConfigurations(rule)));

    first.awaitStatus(reason);
    first.s3.putBucketNotificationConfiguration(
        r -> r.bucket(BUCKET).notificationConfiguration(_ -> {}));
    Await.await(TIMEOUT, () -> !first.status().contains(reason));
  }

  private void moveLinkTo(Site site) {
    link.leadTo(site.store.endpoint());
    link.cut();
    link.repair();
  }

  private static String recover(String... arguments) {
    return CommandOutput.withExitCode(TopCommands.recover(TestStore.BOTH_KEYS), List.of(arguments));
  }

  @Test
  void a_recovered_site_neither_replicates_nor_collects_garbage_until_it_is_resumed()
      throws Exception {
    first.stop();
    Folders.delete(first.data.resolve("index"));
    assertThat(recover("store", "--config", "" + folder.resolve("first.yaml"))).startsWith("0 ");
    first.start("garbage-collection: {grace: 0 s}\n");
    var body = RequestBody.fromBytes(new byte[100_000]);
    var deleted = first.s3.putObject(r -> r.bucket(BUCKET).key("deleted"), body).versionId();
    first.s3.deleteObject(r -> r.bucket(BUCKET).key("deleted").versionId(deleted));
    var later = "later " + first.put("later");

    // On a slow machine, the workers get fewer rounds, which only makes the test less sharp.
    assertThat(
            Waiting.holdsWithin(
                Duration.ofSeconds(4), () -> hasCollected() || second.versions().contains(later)))
        .isFalse();
    assertThat(recover("resume", "--yes", "--data", "" + first.data)).startsWith("0 ");
    Await.await(TIMEOUT, () -> hasCollected() && second.versions().contains(later));
  }

  private boolean hasCollected() throws IOException {
    return first.store.pages().metric("ninebark_gc_garbage_stripes_total") > 0;
  }

  @Test
  void a_retention_of_the_target_survives_a_plain_deletion_and_the_source_says_so()
      throws Exception {
    var kept = first.put("kept");
    awaitEqual();
    second.s3.putObjectLockConfiguration(
        r -> r.bucket(BUCKET).objectLockConfiguration(c -> c.objectLockEnabled("Enabled")));
    var until = Instant.now().plus(Duration.ofDays(1));
    second.s3.putObjectRetention(r ->
        r.bucket(BUCKET).key("kept").retention(l -> l.mode("GOVERNANCE").retainUntilDate(until)));

    first.s3.deleteObject(r -> r.bucket(BUCKET).key("kept").versionId(kept));

    Await.await(TIMEOUT, () -> first.replicate("missing").contains("the target keeps it"));
    assertThat(second.versions()).contains("kept " + kept);
  }

  @Test
  void both_sites_name_a_refused_version_until_it_has_arrived() throws Exception {
    awaitEqual();
    var policy =
        """
        {"Statement": {"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject",
          "Resource": "arn:aws:s3:::photos/refused"}}
        """;
    second.s3.putBucketPolicy(r -> r.bucket(BUCKET).policy(policy));
    first.put("refused");

    for (var site : List.of(first, second)) {
      site.awaitStatus("1 version is missing at the target");
      Await.await(
          TIMEOUT,
          () ->
              site.replicate("missing")
                  .matches("(?s)1 photos/refused .*(?i:denied|not authorized).*"));
      Await.await(
          TIMEOUT, () -> site.store.pages().metric("ninebark_replication_missing_versions") == 1);
    }
    second.s3.deleteBucketPolicy(r -> r.bucket(BUCKET));

    awaitEqual();
    assertThat(first.replicate("missing")).isEqualTo("0 No version has failed.\n");
    assertThat(first.replicate("stop", "--to", "http://elsewhere:9000"))
        .startsWith("1 ")
        .contains("found no bucket that is replicated to http://elsewhere:9000");
    first.replicate("stop", "--to", link.address().toString());
    Await.await(TIMEOUT, () -> !(first.status() + second.status()).contains("replication"));
  }
}
