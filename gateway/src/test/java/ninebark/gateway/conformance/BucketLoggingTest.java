package ninebark.gateway.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import ninebark.gateway.TestStore;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.storagenode.fixture.Changed;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;

/** Server access logs, which the store writes into another bucket. */
@Covers({S3Operation.PUT_BUCKET_LOGGING, S3Operation.GET_BUCKET_LOGGING})
class BucketLoggingTest {
  private static final String POLICY =
      """
      {"Version": "2012-10-17", "Statement": [{
        "Sid": "S3ServerAccessLogsPolicy", "Effect": "Allow",
        "Principal": {"Service": "logging.s3.amazonaws.com"},
        "Action": "s3:PutObject", "Resource": "arn:aws:s3:::logs/web*",
        "Condition": {
          "ArnLike": {"aws:SourceArn": "arn:aws:s3:::watched"},
          "StringEquals": {"aws:SourceAccount": "%s"}}}]}
      """
          .formatted(TestStore.ROOT.number());

  private static TestStore store;
  private static SignedHttp root;

  @BeforeAll
  static void open() {
    store =
        TestStore.start(config ->
            Changed.with(
                config,
                "limits",
                Changed.with(
                    config.limits(),
                    "internal",
                    Changed.with(config.limits().internal(), "logDelay", Duration.ZERO))));
    root = SignedHttp.root(store);
    for (var bucket : List.of("watched", "logs")) {
      assertThat(root.put("/" + bucket, "").status()).isEqualTo(200);
    }
  }

  @AfterAll
  static void close() {
    store.close();
  }

  @BeforeEach
  void allowDelivery() {
    assertThat(root.put("/logs?policy", POLICY).status()).isEqualTo(204);
  }

  private static String logging(String bucket, String prefix, String more) {
    return "<BucketLoggingStatus><LoggingEnabled><TargetBucket>"
        + bucket
        + "</TargetBucket><TargetPrefix>"
        + prefix
        + "</TargetPrefix>"
        + more
        + "</LoggingEnabled></BucketLoggingStatus>";
  }

  private static List<String> names() {
    return root.get("/logs?list-type=2").xml().all("Contents").stream()
        .map(each -> each.required("Key"))
        .toList();
  }

  /** Waits until the log contains a request. */
  private static String lineOf(String expected) {
    return Waiting.awaitValue(
        Waiting.TIMEOUT,
        () -> expected + " among the logs " + names(),
        () ->
            names().stream()
                .flatMap(name -> root.get("/logs/" + name).text().lines())
                .filter(line -> line.contains(expected))
                .findFirst());
  }

  @Test
  void each_request_becomes_a_line_in_the_target_bucket() throws InterruptedException {
    var settings = logging("logs", "web/", "");
    assertThat(root.put("/watched?logging", settings).outcome()).isEqualTo("200");
    assertThat(root.get("/watched?logging").text()).isEqualTo(settings);

    root.put("/watched/a%20b", "hello", "user-agent: my \"agent\"");
    assertThat(lineOf("PUT.OBJECT a%20b"))
        .matches(
            Pattern.quote(TestStore.ROOT.value())
                + " watched \\[\\d\\d/\\w{3}/\\d{4}:\\d\\d:\\d\\d:\\d\\d \\+0000\\] 127\\.0\\.0\\.1"
                + " "
                + TestStore.ROOT.value()
                + " [0-9A-F]{16} REST\\.PUT\\.OBJECT a%20b \"PUT /watched/a%20b HTTP/1\\.1\" 200 -"
                + " - 5 \\d+ \\d+ \"-\" \"my %22agent%22\" - \\S{24} SigV4 - AuthHeader"
                + " localhost "
                + (TestStore.IS_SPLIT ? "TLSv1.2" : "-")
                + " - -");
    root.get("/watched/a%20b", "range: bytes=1-2");
    assertThat(lineOf("GET.OBJECT")).contains("\" 206 - 2 5 ");
    SignedHttp.anonymous(store).get("/watched/secret?X-Amz-Security-Token=stolen");
    assertThat(lineOf("secret"))
        .contains(" 127.0.0.1 - ", " 403 AccessDenied ", "X-Amz-Security-Token=hidden");
    assertThat(names()).allMatch(name -> name.matches("web/\\d{4}(-\\d\\d){5}-[0-9A-F]{16}"));
  }

  @Test
  void a_malformed_length_does_not_keep_an_upload_out_of_the_log() throws InterruptedException {
    assertThat(root.put("/watched?logging", logging("logs", "web/", "")).status()).isEqualTo(200);
    root.put("/watched/stealthy", "hello", "x-amz-decoded-content-length: many");
    assertThat(lineOf("PUT.OBJECT stealthy ")).contains(" 200 - - 5 ");
  }

  @Test
  void each_key_of_a_request_for_several_has_a_line_of_its_own() throws InterruptedException {
    assertThat(root.put("/watched?logging", logging("logs", "web/", "")).status()).isEqualTo(200);
    try (var s3 = store.sdk()) {
      var keys =
          Stream.of("one", "two").map(key -> ObjectIdentifier.builder().key(key).build()).toList();
      var _ = s3.deleteObjects(each -> each.bucket("watched").delete(of -> of.objects(keys)));
    }
    assertThat(lineOf("BATCH.DELETE.OBJECT one ")).contains(" \"-\" 204 - ");
    assertThat(lineOf("BATCH.DELETE.OBJECT two ")).contains(" \"-\" 204 - ");
    assertThat(lineOf("REST.POST.MULTI_OBJECT_DELETE")).contains(" 200 ");
  }

  @Test
  void the_source_of_a_copy_or_rename_has_a_line_in_its_own_bucket() throws InterruptedException {
    assertThat(root.put("/watched?logging", logging("logs", "web/", "")).status()).isEqualTo(200);
    root.put("/watched/original", "hello");
    var source = "x-amz-copy-source: watched/original";
    var other = SignedHttp.other(store);
    TestBuckets.make(root, "copies");
    TestBuckets.make(other, "thief");

    root.put("/copies/whole", "", source);
    var upload = root.post("/copies/part?uploads", "").element("UploadId");
    root.put("/copies/part?partNumber=1&uploadId=" + upload, "", source);
    other.put("/thief/loot", "", "x-amz-copy-source: watched/wanted");
    root.put("/watched/moved?renameObject", "", "x-amz-rename-source: watched/original");

    assertThat(lineOf("REST.COPY.OBJECT_GET original ")).contains(" \"-\" 200 - - 5 ");
    assertThat(lineOf("REST.COPY.PART_GET original ")).contains(" \"-\" 200 - - 5 ");
    assertThat(lineOf("REST.COPY.OBJECT_GET wanted "))
        .contains(TestStore.OTHER.value(), " 403 AccessDenied ");
    assertThat(lineOf("BATCH.DELETE.OBJECT original ")).contains(" 204 ");
  }

  @Test
  void names_of_logs_can_begin_with_account_region_bucket_and_day() throws InterruptedException {
    var format =
        "<TargetObjectKeyFormat><PartitionedPrefix><PartitionDateSource>EventTime"
            + "</PartitionDateSource></PartitionedPrefix></TargetObjectKeyFormat>";
    assertThat(root.put("/watched?logging", logging("logs", "web-days/", format)).status())
        .isEqualTo(200);
    root.get("/watched/partitioned");
    var _ = lineOf("partitioned");
    assertThat(names())
        .anyMatch(name ->
            name.matches(
                "web-days/"
                    + TestStore.ROOT.number()
                    + "/us-east-1/watched/\\d{4}/\\d\\d/\\d\\d/\\d{4}-\\d\\d-\\d\\d-00-00-00-.*"));
  }

  @Test
  void a_target_that_would_refuse_the_logs_is_refused() {
    for (var target :
        List.of(
            logging("missing", "web/", ""),
            logging("logs", "other/", ""),
            logging("Not a name", "web/", ""))) {
      assertThat(root.put("/watched?logging", target).outcome())
          .isEqualTo("400 InvalidTargetBucketForLogging");
    }
    assertThat(SignedHttp.other(store).put("/foreign", "").status()).isEqualTo(200);
    assertThat(root.put("/watched?logging", logging("foreign", "web/", "")).outcome())
        .isEqualTo("400 InvalidTargetBucketForLogging");
    // Logs of another bucket.
    assertThat(root.put("/logs?logging", logging("logs", "web/", "")).outcome())
        .isEqualTo("400 InvalidTargetBucketForLogging");
  }

  @Test
  void requests_whose_log_the_target_refuses_are_counted_and_reported()
      throws InterruptedException {
    assertThat(root.put("/watched?logging", logging("logs", "web/", "")).status()).isEqualTo(200);
    var lostBefore = store.count("ninebark.s3.bucketlogs.lost");
    assertThat(root.delete("/logs?policy").status()).isEqualTo(204);
    Waiting.await(() -> {
      root.get("/watched/unlogged");
      return store.deliveryProblems().stream().anyMatch(each -> each.contains("watched"));
    });
    Waiting.await(() -> store.count("ninebark.s3.bucketlogs.lost") > lostBefore);
    assertThat(store.deliveryProblems())
        .filteredOn(each -> each.contains("watched"))
        .containsExactly(
            "the access log of bucket watched cannot be stored in bucket logs: Access Denied");
  }

  @Test
  void a_prefix_that_leaves_no_room_for_the_names_of_logs_is_refused() {
    var settings = logging("logs", "web/" + "x".repeat(1_010), "");

    assertThat(root.put("/watched?logging", settings).outcome()).isEqualTo("400 InvalidArgument");
  }

  @Test
  void logs_do_not_go_to_another_account_that_has_taken_the_name_of_their_target()
      throws InterruptedException {
    var policy = POLICY.replace("logs/web", "taken/web").replace(":::watched", ":::private");
    for (var bucket : List.of("private", "taken")) {
      assertThat(root.put("/" + bucket, "").status()).isEqualTo(200);
    }
    assertThat(root.put("/taken?policy", policy).status()).isEqualTo(204);
    var other = SignedHttp.other(store);
    assertThat(root.put("/private?logging", logging("taken", "web/", "")).status()).isEqualTo(200);
    assertThat(root.delete("/taken", "x-minio-force-delete: true").status()).isEqualTo(204);
    assertThat(other.put("/taken", "").status()).isEqualTo(200);
    assertThat(other.put("/taken?policy", policy).status()).isEqualTo(204);

    Waiting.await(() -> {
      root.get("/private/secret");
      assertThat(other.get("/taken?list-type=2").xml().all("Contents")).isEmpty();
      return store.deliveryProblems().stream().anyMatch(each -> each.contains("another account"));
    });
    assertThat(root.put("/private?logging", "<BucketLoggingStatus/>").status()).isEqualTo(200);
  }

  @Test
  void logging_can_be_ended() {
    assertThat(root.put("/watched?logging", logging("logs", "web/", "")).status()).isEqualTo(200);
    assertThat(root.put("/watched?logging", "<BucketLoggingStatus/>").outcome()).isEqualTo("200");
    assertThat(root.get("/watched?logging").xml().children()).isEmpty();
  }

  @Test
  void a_bucket_with_acls_can_allow_delivery_by_its_acl() {
    assertThat(
            root.put(
                    "/acl-logs",
                    "",
                    "x-amz-acl: log-delivery-write",
                    "x-amz-object-ownership: ObjectWriter")
                .status())
        .isEqualTo(200);
    assertThat(root.put("/watched?logging", logging("acl-logs", "", "")).outcome())
        .isEqualTo("200");
  }
}
