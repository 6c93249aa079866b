package ninebark.deploy.copies;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.deploy.TopCommands;
import ninebark.deploy.admin.replicate.ReplicateCommand;
import ninebark.deploy.admin.status.StatusCommand;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.KindsOfVersions;
import ninebark.deploy.fixture.NetworkLink;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.security.UserCommandTest;
import ninebark.gateway.client.ClientKey;
import ninebark.storagenode.fixture.Soak;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.BucketVersioningStatus;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.ObjectCannedACL;
import software.amazon.awssdk.services.s3.model.ObjectLockRetention;
import software.amazon.awssdk.services.s3.model.ObjectLockRetentionMode;
import software.amazon.awssdk.services.s3.model.ObjectOwnership;
import software.amazon.awssdk.services.s3.model.QueueConfiguration;
import software.amazon.awssdk.services.s3.model.ReplicationStatus;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.services.s3.model.StorageClass;
import software.amazon.awssdk.services.s3.model.Tag;

/** Two stores that keep copies of each other's buckets. */
@org.junit.jupiter.api.Tag("gate")
class ReplicationTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String BUCKET = "photos";

  /** The number of changes that the clients of both sites make together. */
  private static final int CHANGE_COUNT = Soak.choose(160, 400);

  /** Keys of clients need HTTPS, which a proxy may provide. */
  private static final String CONFIG =
      TestStore.FEW_DISKS
          + TestStore.OTHER_ACCOUNT
          + "\ngateway: {http: {trusted-proxies: [127.0.0.1]}}";

  @TempDir Path folder;

  private TestStore first;
  private TestStore second;
  private S3Client source;
  private S3Client target;
  private NetworkLink toFirst;
  private NetworkLink toSecond;

  @BeforeEach
  void start() throws Exception {
    first = TestStore.start(folder.resolve("first"), CONFIG);
    second = TestStore.start(folder.resolve("second"), CONFIG);
    source = first.client();
    target = second.client();
    toFirst = new NetworkLink(first.endpoint());
    toSecond = new NetworkLink(second.endpoint());
  }

  @AfterEach
  void stop() throws Exception {
    toFirst.close();
    toSecond.close();
    source.close();
    target.close();
    first.close();
    second.close();
  }

  /** Runs the command at a store and returns what it prints. */
  private static String replicate(TestStore at, String... arguments) {
    var printed = run(at, arguments);
    assertThat(printed).startsWith("0 ");
    return printed;
  }

  /** Runs the command at a store and returns the exit code and what it prints. */
  private static String run(TestStore at, String... arguments) {
    var environment =
        Map.of(
            "AWS_ACCESS_KEY_ID", StoreProcess.ACCESS_KEY,
            "AWS_SECRET_ACCESS_KEY", StoreProcess.SECRET_KEY);
    var all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--admin", at.admin()));
    return CommandOutput.withExitCode(new ReplicateCommand(environment), all);
  }

  private static void put(S3Client s3, String key, String text) {
    s3.putObject(r -> r.bucket(BUCKET).key(key), RequestBody.fromString(text));
  }

  /** Returns all versions of the bucket with what a listing contains. */
  private static List<String> versions(S3Client s3) {
    return s3.listObjectVersionsPaginator(r -> r.bucket(BUCKET)).stream()
        .flatMap(page ->
            Stream.concat(
                page.versions().stream()
                    .map(each ->
                        "%s %s %s %s %s"
                            .formatted(
                                each.key(),
                                each.lastModified(),
                                each.versionId(),
                                each.eTag(),
                                each.isLatest())),
                page.deleteMarkers().stream()
                    .map(each ->
                        "%s %s %s deleted %s"
                            .formatted(
                                each.key(),
                                each.lastModified(),
                                each.versionId(),
                                each.isLatest()))))
        .sorted()
        .toList();
  }

  private void awaitEqual() throws Exception {
    Await.await(TIMEOUT, () -> versions(source).equals(versions(target)));
  }

  @Test
  void the_start_says_first_which_buckets_get_versioning_and_what_that_costs() {
    source.createBucket(r -> r.bucket(BUCKET));
    source.createBucket(r -> r.bucket("locked").objectLockEnabledForBucket(true));
    var to = toSecond.address().toString();

    assertThat(replicate(first, "start", "--to", to))
        .startsWith("0 This turns on versioning in 1 bucket: photos.")
        .containsSubsequence(
            "keep their space", "at the target too", "created later", "is being replicated");
    assertThat(replicate(first, "start", "--to", to)).doesNotContain("This turns on");
  }

  @Test
  @org.junit.jupiter.api.Tag("split")
  void both_stores_are_equal_after_writes_to_both_and_a_cut_connection() throws Exception {
    source.createBucket(r -> r.bucket(BUCKET));
    put(source, "before versioning", "old");
    var upload = source.createMultipartUpload(r -> r.bucket(BUCKET).key("parts")).uploadId();
    var part =
        source.uploadPart(
            r -> r.bucket(BUCKET).key("parts").uploadId(upload).partNumber(1),
            RequestBody.fromString("one part"));
    source.completeMultipartUpload(r ->
        r.bucket(BUCKET)
            .key("parts")
            .uploadId(upload)
            .multipartUpload(
                u -> u.parts(CompletedPart.builder().partNumber(1).eTag(part.eTag()).build())));
    replicate(first, "start", "--to", toSecond.address().toString());
    Await.await(TIMEOUT, () -> versions(source).equals(versions(target)));
    assertThat(versions(target)).hasSize(2);
    replicate(second, "start", "--to", toFirst.address().toString(), "--buckets", "pho*");

    var written = new AtomicInteger();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var s3 : List.of(source, target)) {
        threads.submit(() -> write(s3, s3 == source ? 1 : 2, written));
      }
      // The sites are separated during the second and third quarter of the changes.
      Await.await(TIMEOUT, () -> written.get() >= CHANGE_COUNT / 4);
      toFirst.cut();
      toSecond.cut();
      Await.await(TIMEOUT, () -> written.get() >= CHANGE_COUNT * 3 / 4);
      toFirst.repair();
      toSecond.repair();
    }
    awaitEqual();
    assertThat(versions(source)).hasSizeGreaterThan(CHANGE_COUNT * 3 / 4);
    Await.await(TIMEOUT, () -> replicate(first, "status").contains(" ok"));

    source.createBucket(r -> r.bucket("later"));
    Await.await(TIMEOUT, () -> !replicate(first, "status").contains("Not replicated: later."));
    assertThat(replicate(first, "status")).contains(BUCKET, "127.0.0.1-", "later");
    assertThat(target.listBuckets().buckets()).anyMatch(bucket -> bucket.name().equals("later"));
  }

  private static void write(S3Client s3, long seed, AtomicInteger written) {
    var random = new Random(seed);
    for (int i = 0; i < CHANGE_COUNT / 2; i++) {
      var key = "key-" + random.nextInt(10);
      if (random.nextInt(4) == 0) {
        s3.deleteObject(r -> r.bucket(BUCKET).key(key));
      } else {
        put(s3, key, seed + "-" + i);
      }
      written.incrementAndGet();
    }
  }

  @Test
  @org.junit.jupiter.api.Tag("split")
  void tags_locks_and_deleted_versions_are_replicated_too() throws Exception {
    source.createBucket(r -> r.bucket(BUCKET).objectLockEnabledForBucket(true));
    replicate(first, "start", "--to", toSecond.address().toString());
    var id =
        source
            .putObject(
                r ->
                    r.bucket(BUCKET)
                        .key("key")
                        .contentType("text/plain")
                        .metadata(Map.of("by", "me"))
                        .tagging("a=b")
                        .storageClass(StorageClass.STANDARD_IA),
                RequestBody.fromString("text"))
            .versionId();
    Await.await(TIMEOUT, () -> !versions(target).isEmpty());
    var copy = target.getObjectAsBytes(r -> r.bucket(BUCKET).key("key"));
    assertThat(copy.asUtf8String()).isEqualTo("text");
    assertThat(copy.response().versionId()).isEqualTo(id);
    assertThat(copy.response().storageClass()).isEqualTo(StorageClass.STANDARD_IA);
    assertThat(copy.response().contentType()).isEqualTo("text/plain");
    assertThat(copy.response().metadata()).containsEntry("by", "me");
    assertThat(copy.response().replicationStatus()).isEqualTo(ReplicationStatus.REPLICA);
    Await.await(
        TIMEOUT,
        () ->
            source.headObject(r -> r.bucket(BUCKET).key("key")).replicationStatus()
                == ReplicationStatus.COMPLETED);

    var until = Instant.now().plusSeconds(3_600).truncatedTo(ChronoUnit.SECONDS);
    source.putObjectTagging(r ->
        r.bucket(BUCKET)
            .key("key")
            .tagging(t -> t.tagSet(Tag.builder().key("c").value("d").build())));
    source.putObjectRetention(r ->
        r.bucket(BUCKET)
            .key("key")
            .retention(l -> l.mode(ObjectLockRetentionMode.GOVERNANCE).retainUntilDate(until)));
    Await.await(
        TIMEOUT,
        () ->
            target
                    .getObjectTagging(r -> r.bucket(BUCKET).key("key"))
                    .tagSet()
                    .equals(List.of(Tag.builder().key("c").value("d").build()))
                && until.equals(
                    target
                        .headObject(r -> r.bucket(BUCKET).key("key"))
                        .objectLockRetainUntilDate()));

    put(source, "wrong", "secret");
    Await.await(TIMEOUT, () -> versions(target).size() == 2);
    var wrong = source.headObject(r -> r.bucket(BUCKET).key("wrong")).versionId();
    source.deleteObject(r -> r.bucket(BUCKET).key("wrong").versionId(wrong));
    awaitEqual();
    assertThat(versions(target)).hasSize(1);
    source.deleteObject(
        r -> r.bucket(BUCKET).key("key").versionId(id).bypassGovernanceRetention(true));
    awaitEqual();
    Waiting.awaitAsserted(TIMEOUT, () -> assertThat(problems(first)).isEmpty());

    putUnreadable("secret");
    Await.await(
        TIMEOUT,
        () ->
            source
                    .headObject(r ->
                        r.bucket(BUCKET)
                            .key("secret")
                            .overrideConfiguration(ReplicationTest::addKey))
                    .replicationStatus()
                == ReplicationStatus.FAILED);
    Await.await(
        TIMEOUT, () -> replicate(first, "status").contains("1 version cannot be replicated"));
    assertThat(TopCommands.run("status", "--admin", first.admin()))
        .as("needs attention")
        .isEqualTo(3);
    assertThat(problems(first)).isNotEmpty();
  }

  /**
   * Returns the findings that need attention. The cluster with the split index has only one
   * replica, of which it rightly warns.
   */
  private static List<String> problems(TestStore at) {
    var printed = CommandOutput.withExitCode(new StatusCommand(), List.of("--admin", at.admin()));
    assertThat(printed).containsPattern("^(0 OK|3 WARNING):");
    return printed
        .lines()
        .filter(line ->
            line.startsWith("WARNING ")
                && !line.contains("the replicas of the index are in only 1 AZ")
                && !line.contains("the index has fewer than three replicas"))
        .toList();
  }

  private static void retain(S3Client s3, Optional<Instant> until) {
    var retention = ObjectLockRetention.builder();
    until.ifPresent(
        time -> retention.mode(ObjectLockRetentionMode.GOVERNANCE).retainUntilDate(time));
    s3.putObjectRetention(r ->
        r.bucket(BUCKET).key("key").retention(retention.build()).bypassGovernanceRetention(true));
  }

  private static HeadObjectResponse head(S3Client s3, String key) {
    return s3.headObject(r -> r.bucket(BUCKET).key(key));
  }

  @Test
  void a_retention_that_is_shortened_or_removed_is_replicated_and_ends_no_legal_hold()
      throws Exception {
    source.createBucket(r -> r.bucket(BUCKET).objectLockEnabledForBucket(true));
    replicate(first, "start", "--to", toSecond.address().toString());
    put(source, "key", "text");
    Await.await(
        TIMEOUT, () -> head(source, "key").replicationStatus() == ReplicationStatus.COMPLETED);
    target.putObjectLegalHold(r -> r.bucket(BUCKET).key("key").legalHold(h -> h.status("ON")));
    var now = Instant.now().truncatedTo(ChronoUnit.SECONDS);

    for (var until :
        List.of(
            Optional.of(now.plusSeconds(7_200)),
            Optional.of(now.plusSeconds(3_600)),
            Optional.<Instant>empty())) {
      retain(source, until);
      Await.await(
          TIMEOUT,
          () -> until.equals(Optional.ofNullable(head(target, "key").objectLockRetainUntilDate())));
    }

    assertThat(head(target, "key").objectLockLegalHoldStatusAsString()).isEqualTo("ON");
  }

  @Test
  void locks_of_the_other_site_stay_unless_a_user_with_the_right_ends_them() throws Exception {
    source.createBucket(r -> r.bucket(BUCKET).objectLockEnabledForBucket(true));
    replicate(first, "start", "--to", toSecond.address().toString());
    put(source, "key", "text");
    put(source, "held", "text");
    awaitEqual();
    var year = Instant.now().plus(365, ChronoUnit.DAYS).truncatedTo(ChronoUnit.SECONDS);
    retain(target, Optional.of(year));
    for (var key : List.of("key", "held")) {
      target.putObjectLegalHold(r -> r.bucket(BUCKET).key(key).legalHold(h -> h.status("ON")));
    }

    source.putObjectRetention(r ->
        r.bucket(BUCKET)
            .key("key")
            .retention(
                l -> l.mode("GOVERNANCE").retainUntilDate(Instant.now().plusSeconds(3_600))));
    var held = head(source, "held").versionId();
    source.deleteObject(r -> r.bucket(BUCKET).key("held").versionId(held));
    put(source, "key", "later");
    Await.await(TIMEOUT, () -> versions(target).size() == 3);
    replicate(first, "start", "--to", toSecond.address().toString());
    put(source, "after the resync", "text");
    Await.await(TIMEOUT, () -> versions(target).size() == 4);

    var id = target.listObjectVersions(r -> r.bucket(BUCKET).prefix("key")).versions().getLast();
    var locked = target.headObject(r -> r.bucket(BUCKET).key("key").versionId(id.versionId()));
    assertThat(locked.objectLockRetainUntilDate()).isEqualTo(year);
    assertThat(locked.objectLockLegalHoldStatusAsString()).isEqualTo("ON");
  }

  @Test
  void a_new_bucket_is_not_replicated_into_one_with_the_settings_of_a_deleted_one()
      throws Exception {
    target.createBucket(r -> r.bucket("again"));
    target.putBucketTagging(r ->
        r.bucket("again").tagging(t -> t.tagSet(Tag.builder().key("of").value("old").build())));
    source.createBucket(r -> r.bucket(BUCKET));
    replicate(first, "start", "--to", toSecond.address().toString());

    source.createBucket(r -> r.bucket("again"));
    source.createBucket(r -> r.bucket("later"));

    Await.await(TIMEOUT, () -> replicate(first, "status").contains("Not replicated: again."));
  }

  @Test
  void what_the_other_site_has_under_the_same_name_stays_its_own() throws Exception {
    source.createBucket(r -> r.bucket(BUCKET));
    target.createBucket(r -> r.bucket(BUCKET));
    put(target, "key", "of the second site");
    put(source, "key", "of the first site");
    target.createBucket(r -> r.bucket("taken"));
    try (var app = first.otherClient()) {
      app.createBucket(r -> r.bucket("taken"));
    }

    assertThat(run(first, "start", "--to", toSecond.address().toString()))
        .containsPattern("taken.*belongs to another account");

    Await.await(TIMEOUT, () -> head(source, "key").replicationStatus() == ReplicationStatus.FAILED);
    source.deleteObject(r -> r.bucket(BUCKET).key("key").versionId("null"));
    put(source, "key", "later");
    Await.await(TIMEOUT, () -> versions(target).size() == 2);
    assertThat(
            target
                .getObjectAsBytes(r -> r.bucket(BUCKET).key("key").versionId("null"))
                .asUtf8String())
        .isEqualTo("of the second site");
  }

  @Test
  void an_object_that_the_other_site_refuses_does_not_stop_the_others() throws Exception {
    source.createBucket(r -> r.bucket(BUCKET));
    put(source, "first", "text");
    replicate(first, "start", "--to", toSecond.address().toString());
    Await.await(
        TIMEOUT, () -> head(source, "first").replicationStatus() == ReplicationStatus.COMPLETED);
    var policy =
        """
        {"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Principal": "*",
          "Action": "s3:PutObject", "Resource": "arn:aws:s3:::photos/refused"}]}
        """;
    target.putBucketPolicy(r -> r.bucket(BUCKET).policy(policy));

    put(source, "refused", "text");
    Await.await(
        TIMEOUT, () -> head(source, "refused").replicationStatus() == ReplicationStatus.FAILED);
    put(source, "later", "text");
    Await.await(TIMEOUT, () -> versions(target).size() == 2);

    replicate(first, "start", "--to", toSecond.address().toString());
    put(source, "after a resync", "text");
    Await.await(TIMEOUT, () -> versions(target).size() == 3);

    target.deleteBucketPolicy(r -> r.bucket(BUCKET));
    replicate(first, "start", "--to", toSecond.address().toString());
    awaitEqual();
    Await.await(
        TIMEOUT, () -> head(source, "refused").replicationStatus() == ReplicationStatus.COMPLETED);
  }

  @Test
  void a_delete_marker_that_a_resync_cannot_replicate_is_counted() throws Exception {
    source.createBucket(r -> r.bucket(BUCKET));
    source.putBucketVersioning(
        r -> r.bucket(BUCKET).versioningConfiguration(v -> v.status("Enabled")));
    put(source, "deleted", "text");
    source.deleteObject(r -> r.bucket(BUCKET).key("deleted"));
    target.createBucket(r -> r.bucket(BUCKET));
    var policy =
        """
        {"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Principal": "*",
          "Action": "s3:DeleteObject", "Resource": "arn:aws:s3:::photos/deleted"}]}
        """;
    target.putBucketPolicy(r -> r.bucket(BUCKET).policy(policy));

    run(first, "start", "--to", toSecond.address().toString());

    Await.await(
        TIMEOUT, () -> replicate(first, "status").contains("1 version cannot be replicated"));
  }

  @Test
  void failed_versions_stay_counted_after_a_restart_and_a_resync_corrects_the_count()
      throws Exception {
    var to = toSecond.address().toString();
    source.createBucket(r -> r.bucket(BUCKET));
    var deleted = putUnreadable("deleted");
    putUnreadable("kept");
    replicate(first, "start", "--to", to, "--buckets", BUCKET);
    awaitFailed("2 versions");

    source.close();
    first.close();
    first = TestStore.start(folder.resolve("first"), CONFIG);
    source = first.client();
    putUnreadable("later");
    awaitFailed("3 versions");

    source.deleteObject(r -> r.bucket(BUCKET).key("deleted").versionId(deleted));
    replicate(first, "start", "--to", to, "--buckets", BUCKET);
    awaitFailed("2 versions");
  }

  /** Writes an object that cannot be replicated, and returns its version id. */
  private String putUnreadable(String key) {
    source.putBucketVersioning(
        r -> r.bucket(BUCKET).versioningConfiguration(v -> v.status("Enabled")));
    return source
        .putObject(
            r -> r.bucket(BUCKET).key(key).overrideConfiguration(ReplicationTest::addKey),
            RequestBody.fromString("x"))
        .versionId();
  }

  private static void addKey(AwsRequestOverrideConfiguration.Builder request) {
    var key = KindsOfVersions.WITH_CUSTOMER_KEY;
    IntStream.range(0, key.count()).forEach(at -> request.putHeader(key.name(at), key.value(at)));
    request.putHeader("x-forwarded-proto", "https");
  }

  private void awaitFailed(String count) throws Exception {
    Await.await(
        TIMEOUT, () -> replicate(first, "status").contains(count + " cannot be replicated"));
  }

  @Test
  void a_replica_needs_the_same_kms_key_as_its_original() throws Exception {
    for (var s3 : List.of(source, target)) {
      // Each site creates a default key of its own.
      s3.createBucket(r -> r.bucket(BUCKET));
      s3.putObject(
          r ->
              r.bucket(BUCKET)
                  .key(s3 == source ? "default" : "other")
                  .serverSideEncryption("aws:kms"),
          RequestBody.fromString("text"));
    }
    var key = first.createKmsKey();
    source.putObject(
        r ->
            r.bucket(BUCKET)
                .key("key")
                .serverSideEncryption("aws:kms")
                .ssekmsKeyId(key)
                .ssekmsEncryptionContext("eyJhIjoiYiJ9"),
        RequestBody.fromString("text"));

    replicate(first, "start", "--to", toSecond.address().toString());

    Await.await(TIMEOUT, () -> versions(target).size() == 3);
    assertThat(head(target, "key").ssekmsKeyId()).isEqualTo(key);
    assertThat(
            head(target, "key")
                .sdkHttpResponse()
                .firstMatchingHeader("x-amz-server-side-encryption-context"))
        .contains("eyJhIjoiYiJ9");
    assertThat(head(target, "default").serverSideEncryptionAsString()).isEqualTo("aws:kms");
    assertThat(head(target, "default").ssekmsKeyId())
        .isEqualTo(head(source, "default").ssekmsKeyId());
    assertThat(target.getObjectAsBytes(r -> r.bucket(BUCKET).key("key")).asUtf8String())
        .isEqualTo("text");
  }

  @Test
  void a_site_without_the_kms_keys_uses_its_default_key() throws Exception {
    source.createBucket(r -> r.bucket(BUCKET));
    var key = first.createKmsKey();
    source.putObject(
        r -> r.bucket(BUCKET).key("key").serverSideEncryption("aws:kms").ssekmsKeyId(key),
        RequestBody.fromString("text"));

    replicate(first, "start", "--to", toSecond.address().toString(), "--buckets", BUCKET);

    awaitEqual();
    assertThat(head(target, "key").ssekmsKeyId()).isNotNull().isNotEqualTo(key);
  }

  /** Starts a web server that keeps the events that it gets. */
  private static HttpServer receiver(List<String> events) throws IOException {
    var receiver = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    receiver.createContext(
        "/",
        exchange -> {
          events.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    receiver.start();
    return receiver;
  }

  private static void declare(TestStore store, HttpServer receiver) {
    var url = "http://127.0.0.1:" + receiver.getAddress().getPort();
    assertThat(TopCommands.run("bucket", "events", "add", "hook", url, "--admin", store.admin()))
        .isZero();
  }

  private void notifyOf(String events) {
    var rule =
        QueueConfiguration.builder()
            .queueArn("arn:minio:sqs::hook:webhook")
            .eventsWithStrings(events)
            .build();
    source.putBucketNotificationConfiguration(
        r -> r.bucket(BUCKET).notificationConfiguration(all -> all.queueConfigurations(rule)));
  }

  @Test
  @org.junit.jupiter.api.Tag("split")
  void each_event_is_sent_once_by_the_site_of_the_change() throws Exception {
    var events = new CopyOnWriteArrayList<String>();
    var receiver = receiver(events);
    try {
      declare(first, receiver);
      declare(second, receiver);
      source.createBucket(r -> r.bucket(BUCKET));
      notifyOf("s3:ObjectCreated:*");
      replicate(first, "start", "--to", toSecond.address().toString());
      replicate(second, "start", "--to", toFirst.address().toString());
      put(source, "here", "text");
      put(target, "there", "text");
      awaitEqual();
      // The partitions of a split index send their events independently of each other.
      Await.await(TIMEOUT, () -> count(events, "here") > 0 && count(events, "there") > 0);
      // Each partition sends its events in their order, so a repeated one would have arrived.
      put(source, "last-here", "text");
      put(target, "last-there", "text");
      Await.await(TIMEOUT, () -> count(events, "last-here") + count(events, "last-there") == 2);
      assertThat(count(events, "here")).isEqualTo(1);
      assertThat(count(events, "there")).isEqualTo(1);
    } finally {
      receiver.stop(0);
    }
  }

  private static long count(List<String> events, String key) {
    return events.stream().filter(event -> event.contains("\"key\":\"" + key + "\"")).count();
  }

  @Test
  void an_object_with_the_key_of_a_client_is_not_replicated_and_an_event_says_so()
      throws Exception {
    var events = new CopyOnWriteArrayList<String>();
    var receiver = receiver(events);
    try {
      declare(first, receiver);
      source.createBucket(r -> r.bucket(BUCKET));
      replicate(first, "start", "--to", toSecond.address().toString());
      notifyOf("s3:Replication:*");
      putUnreadable("secret");
      Await.await(
          TIMEOUT,
          () ->
              events.stream()
                  .anyMatch(event ->
                      event.contains("Replication:OperationFailedReplication")
                          && event.contains("secret")
                          && event.contains("SSE-C")
                          && event.contains("failureReason")));
    } finally {
      receiver.stop(0);
    }
  }

  @Test
  void an_old_version_that_a_wrong_clock_has_dated_ahead_does_not_become_current_at_the_target()
      throws Exception {
    source.createBucket(r -> r.bucket(BUCKET));
    source.putBucketVersioning(
        r -> r.bucket(BUCKET).versioningConfiguration(c -> c.status("Enabled")));
    source.putObject(
        r ->
            r.bucket(BUCKET)
                .key("key")
                .overrideConfiguration(more ->
                    more.putHeader("x-amz-ninebark-version-id", "0".repeat(31) + "1")
                        .putHeader("x-amz-ninebark-last-modified", "2099-01-01T00:00:00Z")),
        RequestBody.fromString("old"));
    put(source, "key", "new");

    replicate(first, "start", "--to", toSecond.address().toString());

    Await.await(
        TIMEOUT, () -> run(first, "missing").contains("key") && !versions(target).isEmpty());
    assertThat(target.getObjectAsBytes(r -> r.bucket(BUCKET).key("key")).asUtf8String())
        .isEqualTo("new");
  }

  @Test
  void a_new_start_replicates_settings_and_tags_that_changed_meanwhile() throws Exception {
    source.createBucket(r -> r.bucket(BUCKET));
    setTag(source, "team", "web");
    put(source, "key", "text");
    replicate(first, "start", "--to", toSecond.address().toString());
    awaitEqual();
    assertThat(target.getBucketTagging(r -> r.bucket(BUCKET)).tagSet()).hasSize(1);
    replicate(second, "start", "--to", toFirst.address().toString());
    setTag(target, "cost", "7");
    Await.await(TIMEOUT, () -> hasTag(source, "cost"));
    source.deleteBucketTagging(r -> r.bucket(BUCKET));
    Await.await(TIMEOUT, () -> !hasTag(target, "cost"));
    assertThat(replicate(first, "stop")).contains("is no longer replicated");
    assertThat(replicate(first, "stop")).contains("No bucket is replicated");
    source.putObjectTagging(r ->
        r.bucket(BUCKET)
            .key("key")
            .tagging(t -> t.tagSet(Tag.builder().key("a").value("b").build())));
    replicate(first, "start", "--to", toSecond.address().toString());
    Await.await(
        TIMEOUT,
        () -> target.getObjectTagging(r -> r.bucket(BUCKET).key("key")).tagSet().size() == 1);
  }

  private static void setTag(S3Client s3, String key, String value) {
    var tag = Tag.builder().key(key).value(value).build();
    s3.putBucketTagging(r -> r.bucket(BUCKET).tagging(t -> t.tagSet(tag)));
  }

  private static boolean hasTag(S3Client s3, String key) {
    try {
      return s3.getBucketTagging(r -> r.bucket(BUCKET)).tagSet().stream()
          .anyMatch(tag -> tag.key().equals(key));
    } catch (S3Exception none) {
      assertThat(none.awsErrorDetails().errorCode()).isEqualTo("NoSuchTagSet");
      return false;
    }
  }

  @Test
  void a_bucket_is_as_private_at_the_second_site_as_at_the_first() throws Exception {
    // The block came after the policy, which it would refuse.
    for (var bucket : List.of("public", "private")) {
      source.createBucket(r -> r.bucket(bucket));
      source.deletePublicAccessBlock(r -> r.bucket(bucket));
      var policy =
          """
          {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": "*",
            "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::%s"}]}
          """
              .formatted(bucket);
      source.putBucketPolicy(r -> r.bucket(bucket).policy(policy));
    }
    blockPublicAccess("private");
    replicate(first, "start", "--to", toSecond.address().toString());
    assertThat(target.getBucketPolicy(r -> r.bucket("private")).policy()).contains("ListBucket");
    assertThat(anonymousListing(second, "private")).isEqualTo(403);
    assertThat(anonymousListing(second, "public")).isEqualTo(200);
    blockPublicAccess("public");
    Await.await(TIMEOUT, () -> anonymousListing(second, "public") == 403);
  }

  @Test
  void access_control_lists_and_quotas_are_replicated() throws Exception {
    source.createBucket(r -> r.bucket(BUCKET).objectOwnership(ObjectOwnership.OBJECT_WRITER));
    source.deletePublicAccessBlock(r -> r.bucket(BUCKET));
    put(source, "old", "text");
    source.putObjectAcl(r -> r.bucket(BUCKET).key("old").acl(ObjectCannedACL.PUBLIC_READ));
    replicate(first, "start", "--to", toSecond.address().toString());
    Await.await(TIMEOUT, () -> anonymousRead(second, "old") == 200);
    source.putObject(
        r -> r.bucket(BUCKET).key("large").acl(ObjectCannedACL.PUBLIC_READ),
        RequestBody.fromBytes(new byte[20_000]));
    Await.await(TIMEOUT, () -> anonymousRead(second, "large") == 200);
    source.putObjectAcl(r -> r.bucket(BUCKET).key("old").acl(ObjectCannedACL.PRIVATE));
    Await.await(TIMEOUT, () -> anonymousRead(second, "old") == 403);

    var account = source.getBucketAcl(r -> r.bucket(BUCKET)).owner().id();
    String[] quota = {"bucket", "quota", "set", "--account", account, "--objects", "2", "--admin"};
    CommandOutput.printed(0, with(quota, first.admin()));
    String[] show = {"bucket", "quota", "show", "--admin"};
    Await.await(
        TIMEOUT, () -> CommandOutput.printed(0, with(show, second.admin())).contains("account"));
  }

  @Test
  void an_account_finds_its_buckets_at_the_second_site() throws Exception {
    try (var app = first.otherClient();
        var appThere = second.otherClient()) {
      app.createBucket(r -> r.bucket(BUCKET));
      put(app, "old", "text");
      app.putObject(r -> r.bucket(BUCKET).key("large"), RequestBody.fromBytes(new byte[20_000]));
      replicate(first, "start", "--to", toSecond.address().toString());
      Await.await(TIMEOUT, () -> keys(appThere).equals(List.of("large", "old")));
      put(app, "new", "text");
      app.deleteObject(r -> r.bucket(BUCKET).key("old"));
      Await.await(TIMEOUT, () -> keys(appThere).equals(List.of("large", "new")));
      put(appThere, "there", "text");
      assertThat(appThere.listBuckets().buckets()).hasSize(1);
      assertThat(target.listBuckets().buckets()).isEmpty();
    }
  }

  private static List<String> keys(S3Client s3) {
    return s3.listObjectsV2(r -> r.bucket(BUCKET)).contents().stream().map(S3Object::key).toList();
  }

  private static String[] with(String[] arguments, String last) {
    return Stream.concat(Stream.of(arguments), Stream.of(last)).toArray(String[]::new);
  }

  private static int anonymousRead(TestStore store, String key) throws IOException {
    return anonymousListing(store, BUCKET + "/" + key);
  }

  @Test
  void after_an_outage_both_sites_have_the_later_settings() throws Exception {
    source.createBucket(r -> r.bucket(BUCKET));
    replicate(first, "start", "--to", toSecond.address().toString());
    assertThat(replicate(second, "status")).contains("No bucket is replicated");
    Await.await(
        TIMEOUT,
        () -> replicate(second, "status").contains("Replication from 127.0.0.1: all changes"));
    toSecond.cut();
    setTag(source, "old", "1");
    Waiting.awaitNextMillisecond();
    setTag(target, "new", "2");
    Await.await(TIMEOUT, () -> replicate(first, "status").matches("(?s).*photos +\\S+ +1 .*"));
    toSecond.repair();
    replicate(second, "start", "--to", toFirst.address().toString());
    Await.await(TIMEOUT, () -> hasTag(source, "new"));
    assertThat(hasTag(target, "new")).isTrue();
  }

  private void blockPublicAccess(String bucket) {
    source.putPublicAccessBlock(r ->
        r.bucket(bucket)
            .publicAccessBlockConfiguration(block ->
                block
                    .blockPublicAcls(true)
                    .ignorePublicAcls(true)
                    .blockPublicPolicy(true)
                    .restrictPublicBuckets(true)));
  }

  private static int anonymousListing(TestStore store, String bucket) throws IOException {
    var url = store.endpoint().resolve("/" + bucket).toURL();
    return ((HttpURLConnection) url.openConnection()).getResponseCode();
  }

  @Test
  void a_new_bucket_is_replicated_soon_although_the_one_before_took_long() throws Exception {
    source.createBucket(r -> r.bucket(BUCKET));
    replicate(first, "start", "--to", toSecond.address().toString());
    toSecond.delay(Duration.ofSeconds(4));
    source.createBucket(r -> r.bucket("slow"));
    Await.await(TIMEOUT, () -> hasBucket(target, "slow"));
    toSecond.delay(Duration.ZERO);
    source.createBucket(r -> r.bucket("soon"));
    Await.await(Duration.ofMinutes(1), () -> hasBucket(target, "soon"));
  }

  private static boolean hasBucket(S3Client s3, String name) {
    return s3.listBuckets().buckets().stream().anyMatch(bucket -> bucket.name().equals(name));
  }

  @Test
  @org.junit.jupiter.api.Tag("split")
  void a_repeated_restore_of_replicas_finds_nothing_to_do() throws Exception {
    source.createBucket(r -> r.bucket(BUCKET));
    put(source, "key", "good");
    replicate(first, "start", "--to", toSecond.address().toString());
    awaitEqual();
    Waiting.awaitNextMillisecond();
    var moment = Instant.now().toString();
    Waiting.awaitNextMillisecond();
    put(target, "key", "bad");
    var data = folder.resolve("second").toString();
    String[] restore = {
      "bucket", "rewind", "s3://" + BUCKET, "--at", moment, "--yes", "--data", data
    };
    assertThat(CommandOutput.printed(0, restore)).contains("1 object (4 B) restored");
    assertThat(CommandOutput.printed(0, restore)).contains("Nothing to restore");
  }

  @Test
  void users_work_at_the_second_site_and_lose_their_rights_there_too() throws Exception {
    source.createBucket(r -> r.bucket(BUCKET));
    var key = addUser("anna");
    replicate(first, "start", "--to", toSecond.address().toString());
    try (var anna = second.client(key.accessKeyId(), key.secret())) {
      Await.await(TIMEOUT, () -> canList(anna));
      Await.await(
          TIMEOUT,
          () -> replicate(first, "status").matches("(?s).*users and rights.* 0 s +- +ok.*"));
      toSecond.cut();
      user("disable", "anna");
      Await.await(TIMEOUT, () -> replicate(first, "status").contains("fails: "));
      anna.listBuckets();
      toSecond.repair();
      Await.await(TIMEOUT, () -> !canList(anna));
    }
  }

  private static boolean canList(S3Client user) {
    try {
      user.listBuckets();
      return true;
    } catch (S3Exception refused) {
      assertThat(refused).hasMessageContaining("Access Key Id");
      return false;
    }
  }

  private String user(String... arguments) {
    var all = new ArrayList<>(List.of("user"));
    all.addAll(List.of(arguments));
    all.addAll(
        List.of("--endpoint", first.endpoint() + "", "--data", "" + folder.resolve("first")));
    return CommandOutput.printed(0, all.toArray(String[]::new));
  }

  private ClientKey addUser(String name) {
    var key = UserCommandTest.key(user("add", name, "--policy", "readonly"));
    return new ClientKey(key.group(1), key.group(2), Optional.empty());
  }

  @Test
  void a_store_is_no_second_site_of_itself() {
    source.createBucket(r -> r.bucket(BUCKET));
    assertThat(run(first, "start", "--to", toFirst.address().toString()))
        .startsWith("1 ")
        .contains("is this store itself");
  }

  @Test
  void a_target_that_cannot_take_replicas_is_refused_with_the_reason() {
    source.createBucket(r -> r.bucket(BUCKET));
    var out = new StringWriter();
    int status =
        new CommandLine(
                new ReplicateCommand(
                    Map.of(
                        "AWS_ACCESS_KEY_ID",
                        StoreProcess.ACCESS_KEY,
                        "AWS_SECRET_ACCESS_KEY",
                        "wrong")))
            .setErr(new PrintWriter(out))
            .execute("start", "--to", toSecond.address().toString(), "--admin", first.admin());
    assertThat(status).isNotZero();
    assertThat(source.getBucketVersioning(r -> r.bucket(BUCKET)).status())
        .isNotEqualTo(BucketVersioningStatus.ENABLED);
  }
}
