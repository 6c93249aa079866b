package ninebark.gateway.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import ninebark.gateway.GatewayConfig;
import ninebark.gateway.TestStore;
import ninebark.gateway.events.destination.DestinationConfig;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.metadata.Query;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.BucketVersioningStatus;
import software.amazon.awssdk.services.s3.model.Event;
import software.amazon.awssdk.services.s3.model.FilterRule;
import software.amazon.awssdk.services.s3.model.FilterRuleName;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.ObjectLockRetentionMode;
import software.amazon.awssdk.services.s3.model.QueueConfiguration;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.Tag;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Notifications of changes, as S3 sends them, to a web server. */
@Covers({
  S3Operation.PUT_BUCKET_NOTIFICATION_CONFIGURATION,
  S3Operation.GET_BUCKET_NOTIFICATION_CONFIGURATION
})
@org.junit.jupiter.api.Tag("gate")
class NotificationTest {
  private static final String BUCKET = "watched";
  private static final String ARN = "arn:minio:sqs::hook:webhook";
  private static final String REFUSED_KEY = "always-refused";
  private static final JsonMapper JSON = new JsonMapper();

  private final List<JsonNode> received = new CopyOnWriteArrayList<>();
  private final List<Map<String, String>> headers = new CopyOnWriteArrayList<>();
  private final AtomicInteger requestsToFail = new AtomicInteger();
  private volatile CompletableFuture<Boolean> receiverMayRespond =
      CompletableFuture.completedFuture(true);
  private HttpServer receiver;
  private TestStore store;
  private S3Client s3;
  private SignedHttp http;

  @BeforeEach
  void open() throws IOException {
    receiver = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    receiver.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    receiver.createContext("/", this::receive);
    receiver.start();
    var url = "http://127.0.0.1:" + receiver.getAddress().getPort() + "/events";
    store = TestStore.start(config -> withWebhook(config, url));
    store.startBackgroundWork();
    s3 = store.sdk();
    http = SignedHttp.root(store);
    s3.createBucket(create -> create.bucket(BUCKET));
  }

  @AfterEach
  void close() {
    s3.close();
    store.close();
    receiver.stop(0);
  }

  private static GatewayConfig withWebhook(GatewayConfig usual, String url) {
    return new GatewayConfig(
        usual.http(),
        usual.baseDomains(),
        usual.pathPrefixes(),
        usual.browsers(),
        usual.limits(),
        usual.website(),
        usual.signatureVersionTwo(),
        usual.legacyBucketDefaults(),
        usual.minioCompatibility(),
        usual.ldap(),
        usual.openid(),
        usual.openidRoutes(),
        Map.of(
            "hook",
            webhook(url, Optional.of("secret")),
            "gone",
            webhook("http://127.0.0.1:1/", Optional.empty()),
            "token",
            new DestinationConfig(
                url,
                Optional.empty(),
                Optional.empty(),
                Optional.of("abc"),
                Optional.empty(),
                Map.of("authorization", "bearer")),
            "many",
            new DestinationConfig(
                url,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Map.of("max-records", "50"))),
        usual.clientMemoryBytes());
  }

  private static DestinationConfig webhook(String url, Optional<String> secret) {
    return new DestinationConfig(
        url, Optional.empty(), Optional.empty(), secret, Optional.empty(), Map.of());
  }

  private void receive(HttpExchange exchange) throws IOException {
    var body = exchange.getRequestBody().readAllBytes();
    var _ = receiverMayRespond.join();
    boolean fails =
        requestsToFail.getAndUpdate(count -> Math.max(0, count - 1)) > 0
            || new String(body, StandardCharsets.UTF_8).contains(REFUSED_KEY);
    if (!fails) {
      var all = new HashMap<String, String>();
      exchange.getRequestHeaders().forEach((name, values) -> all.put(name, values.getFirst()));
      all.put("body", new String(body, StandardCharsets.UTF_8));
      headers.add(all);
      received.add(JSON.readTree(body));
    }
    exchange.sendResponseHeaders(fails ? 500 : 200, -1);
    exchange.close();
  }

  private void notify(Event... events) {
    notify(BUCKET, events);
  }

  private void notify(String bucket, Event... events) {
    s3.putBucketNotificationConfiguration(put ->
        put.bucket(bucket)
            .notificationConfiguration(
                all -> all.queueConfigurations(rule().events(events).build())));
  }

  private static QueueConfiguration.Builder rule() {
    return QueueConfiguration.builder().id("rule").queueArn(ARN);
  }

  private static FilterRule filter(FilterRuleName name, String value) {
    return FilterRule.builder().name(name).value(value).build();
  }

  private void put(String key, String text) {
    s3.putObject(put -> put.bucket(BUCKET).key(key), RequestBody.fromString(text));
  }

  /** Waits for notifications. */
  private List<JsonNode> awaitRecords(int count) {
    Waiting.awaitAsserted(
        Waiting.TIMEOUT, () -> assertThat(records()).hasSizeGreaterThanOrEqualTo(count));
    return records();
  }

  private List<JsonNode> records() {
    return received.stream()
        .filter(message -> message.has("Records"))
        .flatMap(message -> message.get("Records").valueStream())
        .toList();
  }

  private static String summary(JsonNode record) {
    return record.get("eventName").asString()
        + " "
        + record.get("s3").get("object").get("key").asString();
  }

  @Test
  @org.junit.jupiter.api.Tag("split")
  void every_change_is_sent_with_the_record_of_s3() throws Exception {
    notify(
        Event.S3_OBJECT_CREATED,
        Event.S3_OBJECT_REMOVED,
        Event.S3_OBJECT_TAGGING,
        Event.S3_OBJECT_ACL_PUT);
    put("a b/ü+.txt", "four");
    s3.copyObject(copy ->
        copy.sourceBucket(BUCKET)
            .sourceKey("a b/ü+.txt")
            .destinationBucket(BUCKET)
            .destinationKey("copy"));
    s3.putObjectTagging(put ->
        put.bucket(BUCKET)
            .key("copy")
            .tagging(tags -> tags.tagSet(Tag.builder().key("k").value("v").build())));
    s3.deleteObjectTagging(delete -> delete.bucket(BUCKET).key("copy"));
    s3.deleteObject(delete -> delete.bucket(BUCKET).key("copy"));
    s3.deleteObject(delete -> delete.bucket(BUCKET).key("there is none"));
    s3.putBucketVersioning(put ->
        put.bucket(BUCKET).versioningConfiguration(v -> v.status(BucketVersioningStatus.ENABLED)));
    s3.deleteObjects(delete ->
        delete
            .bucket(BUCKET)
            .delete(keys -> keys.objects(ObjectIdentifier.builder().key("a b/ü+.txt").build())));
    var records = awaitRecords(6);
    assertThat(records)
        .extracting(NotificationTest::summary)
        .containsExactlyInAnyOrder(
            "ObjectCreated:Put a+b/%C3%BC%2B.txt",
            "ObjectCreated:Copy copy",
            "ObjectTagging:Put copy",
            "ObjectTagging:Delete copy",
            "ObjectRemoved:Delete copy",
            "ObjectRemoved:DeleteMarkerCreated a+b/%C3%BC%2B.txt");
    var first = records.getFirst();
    assertThat(first.get("eventVersion").asString()).isEqualTo("2.1");
    assertThat(first.get("eventSource").asString()).isEqualTo("aws:s3");
    assertThat(first.get("requestParameters").get("sourceIPAddress").asString())
        .isEqualTo("127.0.0.1");
    assertThat(first.get("responseElements").get("x-amz-request-id").asString()).isNotEmpty();
    assertThat(first.get("s3").get("configurationId").asString()).isEqualTo("rule");
    assertThat(first.get("s3").get("bucket").get("arn").asString())
        .isEqualTo("arn:aws:s3:::" + BUCKET);
    assertThat(first.get("s3").get("object").get("size").asLong()).isEqualTo(4);
    assertThat(first.get("s3").get("object").get("sequencer").asString()).matches("[0-9A-F]{16}");
  }

  @Test
  void only_keys_with_the_prefix_and_the_suffix_of_the_rule_are_sent() throws Exception {
    s3.putBucketNotificationConfiguration(put ->
        put.bucket(BUCKET)
            .notificationConfiguration(all ->
                all.queueConfigurations(
                    rule()
                        .events(Event.S3_OBJECT_CREATED)
                        .filter(filter ->
                            filter.key(key ->
                                key.filterRules(
                                    filter(FilterRuleName.PREFIX, "in/"),
                                    filter(FilterRuleName.SUFFIX, ".jpg"))))
                        .build())));
    put("in/a.png", "");
    put("out/a.jpg", "");
    put("in/a.jpg", "");
    s3.deleteObject(delete -> delete.bucket(BUCKET).key("in/a.jpg"));
    put("in/b.jpg", "");
    assertThat(awaitRecords(2))
        .extracting(NotificationTest::summary)
        .containsExactlyInAnyOrder("ObjectCreated:Put in/a.jpg", "ObjectCreated:Put in/b.jpg");
  }

  @Test
  @org.junit.jupiter.api.Tag("split")
  void a_destination_that_fails_gets_all_changes_later_those_of_each_key_in_order()
      throws Exception {
    notify(Event.S3_OBJECT_CREATED);
    requestsToFail.set(7);
    for (int i = 0; i < 30; i++) {
      put("key-" + i % 3, "x".repeat(i));
    }
    awaitRecords(30);
    var sizes = new HashMap<String, List<Long>>();
    for (var record : awaitRecords(30)) {
      var object = record.get("s3").get("object");
      var ofKey = sizes.computeIfAbsent(object.get("key").asString(), _ -> new ArrayList<>());
      // After a failure, changes may arrive again.
      if (!ofKey.contains(object.get("size").asLong())) {
        ofKey.add(object.get("size").asLong());
      }
    }
    assertThat(sizes).hasSize(3);
    assertThat(sizes.values()).allSatisfy(each -> assertThat(each).isSorted());
  }

  @Test
  void refused_events_of_many_buckets_do_not_stop_those_of_another() throws Exception {
    for (int number = 0; number < 12; number++) {
      var bucket = "stuck-" + number;
      s3.createBucket(create -> create.bucket(bucket));
      notify(bucket, Event.S3_OBJECT_CREATED);
      s3.putObject(put -> put.bucket(bucket).key(REFUSED_KEY), RequestBody.empty());
    }
    Waiting.await(() -> store.notifications().failures().size() >= 8);
    notify(Event.S3_OBJECT_CREATED);

    put("key", "");

    assertThat(awaitRecords(1)).hasSize(1);
  }

  @Test
  void the_events_before_and_after_a_refused_one_arrive_once() throws Exception {
    notify(Event.S3_OBJECT_CREATED);
    // So the events gather, and follow each other on the connections.
    receiverMayRespond = new CompletableFuture<>();
    var expected = new ArrayList<String>();
    for (int number = 0; number < 60; number++) {
      if (number == 30) {
        put(REFUSED_KEY, "");
      }
      put("key-" + number, "");
      expected.add("ObjectCreated:Put key-" + number);
    }

    receiverMayRespond.complete(true);

    assertThat(awaitRecords(60))
        .extracting(NotificationTest::summary)
        .containsExactlyInAnyOrderElementsOf(expected);
    Waiting.await(() -> !store.notifications().failures().isEmpty());
    assertThat(store.notifications().failures().getFirst().reason()).contains(REFUSED_KEY);
  }

  @Test
  @org.junit.jupiter.api.Tag("split")
  void a_new_rule_applies_at_once_also_while_events_are_being_sent() throws Exception {
    notify(Event.S3_OBJECT_CREATED);
    put(REFUSED_KEY, "");
    put("key", "");
    awaitRecords(1);

    notify(Event.S3_OBJECT_CREATED, Event.S3_OBJECT_REMOVED);
    s3.deleteObject(delete -> delete.bucket(BUCKET).key("key"));

    assertThat(summary(awaitRecords(2).getLast())).isEqualTo("ObjectRemoved:Delete key");
  }

  @Test
  void a_web_server_can_get_several_records_in_a_message() throws Exception {
    s3.putBucketNotificationConfiguration(put ->
        put.bucket(BUCKET)
            .notificationConfiguration(all ->
                all.queueConfigurations(
                    rule()
                        .queueArn("arn:minio:sqs::many:webhook")
                        .events(Event.S3_OBJECT_CREATED)
                        .build())));
    // The receiver is slow until all changes wait. If it failed, changes could arrive twice.
    receiverMayRespond = new CompletableFuture<>();
    try {
      for (int i = 0; i < 40; i++) {
        put("key-" + i, "");
      }
    } finally {
      receiverMayRespond.complete(true);
    }
    assertThat(awaitRecords(40))
        .extracting(NotificationTest::summary)
        .contains("ObjectCreated:Put key-0", "ObjectCreated:Put key-39")
        .doesNotHaveDuplicates();
    assertThat(received).hasSizeLessThan(40);
  }

  @Test
  void the_signature_proves_who_sent_a_notification() throws Exception {
    notify(Event.S3_OBJECT_CREATED);
    put("key", "");
    awaitRecords(1);
    for (var request : headers) {
      assertThat(request.get("Webhook-signature"))
          .isEqualTo(
              "v1,"
                  + signature(
                      request.get("Webhook-id")
                          + "."
                          + request.get("Webhook-timestamp")
                          + "."
                          + request.get("body")));
    }
  }

  private static String queue(String id, String arn, String prefix) {
    return """
    <QueueConfiguration><Id>%s</Id><Queue>%s</Queue><Event>s3:ObjectCreated:*</Event><Filter>\
    <S3Key><FilterRule><Name>Prefix</Name><Value>%s</Value></FilterRule></S3Key></Filter>\
    </QueueConfiguration>\
    """
        .formatted(id, arn, prefix);
  }

  private String configure(String... queues) {
    var document = "<NotificationConfiguration>%s</NotificationConfiguration>";
    return http.put("/watched?notification", document.formatted(String.join("", queues))).outcome();
  }

  /** Powertools for AWS Lambda refuses a record without x-amz-id-2. */
  @Test
  void a_program_for_lambda_or_minio_gets_its_fields_its_token_and_no_test_event()
      throws Exception {
    assertThat(configure(queue("rule", "arn:minio:sqs::token:webhook", "talk"))).isEqualTo("200");
    var response =
        http.put("/watched/talk.mp4", "x", "content-type: video/mp4", "x-amz-meta-room: 7");
    // The event describes the object as it was.
    http.delete("/watched/talk.mp4");

    var record = awaitRecords(1).getFirst();

    assertThat(record.at("/responseElements/x-amz-id-2").asString())
        .isEqualTo(response.header("x-amz-id-2"));
    assertThat(record.at("/s3/object/contentType").asString()).isEqualTo("video/mp4");
    assertThat(record.at("/s3/object/userMetadata/X-Amz-Meta-Room").asString()).isEqualTo("7");
    assertThat(received).allMatch(message -> message.has("Records"));
    assertThat(headers.getFirst())
        .containsEntry("Authorization", "Bearer abc")
        .doesNotContainKey("Webhook-signature");
  }

  /** github.com/aws/aws-cdk/issues/28012 */
  @Test
  void a_filter_matches_in_the_encoding_of_s3_and_as_it_is_written() throws Exception {
    var prefixes = List.of("day%3D1/", "my+photos/", "c++/", "%C3%BC/", "100%/");
    assertThat(
            configure(prefixes.stream().map(each -> queue(each, ARN, each)).toArray(String[]::new)))
        .isEqualTo("200");
    for (var key : List.of("day=1/x", "my photos/x", "c++/x", "ü/x", "100%/x")) {
      put(key, "");
    }

    assertThat(awaitRecords(5))
        .extracting(record -> record.at("/s3/configurationId").asString())
        .hasSameElementsAs(prefixes);
    assertThat(http.get("/watched?notification").text()).contains(queue("c++/", ARN, "c++/"));
    assertThat(configure(queue("a", ARN, "a%3D"), queue("b", ARN, "a=1")))
        .isEqualTo("400 InvalidArgument");
    assertThat(configure(queue("a", ARN, "a"), queue("a", ARN, "b")))
        .isEqualTo("400 InvalidArgument");
  }

  @Test
  void a_configuration_that_would_overfill_a_page_of_feeds_is_refused() {
    assertThat(configure(queue("a".repeat(60_000), ARN, "a"))).isEqualTo("200");
    assertThat(configure(queue("a".repeat(1_000_000), ARN, "a")))
        .isEqualTo("400 MaxMessageLengthExceeded");
  }

  private static String signature(String text) throws GeneralSecurityException {
    var mac = Mac.getInstance("HmacSHA256");
    mac.init(new SecretKeySpec("secret".getBytes(StandardCharsets.UTF_8), "HmacSHA256"));
    return Base64.getEncoder().encodeToString(mac.doFinal(text.getBytes(StandardCharsets.UTF_8)));
  }

  @Test
  void a_web_server_that_cannot_be_reached_is_refused() {
    var skipping = rule().queueArn("arn:minio:sqs::gone:webhook").events(Event.S3_OBJECT_CREATED);
    assertThatThrownBy(() ->
            s3.putBucketNotificationConfiguration(put ->
                put.bucket(BUCKET)
                    .notificationConfiguration(all -> all.queueConfigurations(skipping.build()))))
        .isInstanceOf(S3Exception.class)
        .hasMessageContaining("Unable to validate");
    assertThat(
            s3.getBucketNotificationConfiguration(get -> get.bucket(BUCKET))
                .hasQueueConfigurations())
        .isFalse();
    s3.putBucketNotificationConfiguration(put ->
        put.bucket(BUCKET)
            .skipDestinationValidation(true)
            .notificationConfiguration(all -> all.queueConfigurations(skipping.build())));
    assertThat(
            s3.getBucketNotificationConfiguration(get -> get.bucket(BUCKET)).queueConfigurations())
        .containsExactly(skipping.build());
  }

  @Test
  void a_failure_stays_visible_while_the_next_attempt_waits_for_a_response() throws Exception {
    notify(Event.S3_OBJECT_CREATED);
    int port = receiver.getAddress().getPort();
    receiver.stop(0);
    put("a", "a");
    Waiting.await(() -> !store.notifications().failures().isEmpty());
    try (var silent = new ServerSocket(port, 0, InetAddress.getByName("127.0.0.1"));
        var _ = silent.accept()) {
      // Longer than the sender waits for a response before it looks for other changes.
      Pace.pause(Duration.ofMillis(600));
      assertThat(store.notifications().failures()).hasSize(1);
    }
  }

  @Test
  void a_destination_that_is_offline_does_not_prevent_other_rules() throws Exception {
    notify(Event.S3_OBJECT_CREATED);
    requestsToFail.set(1);
    notify(Event.S3_OBJECT_REMOVED);
    assertThat(requestsToFail).hasValue(1);
  }

  @Test
  void an_empty_configuration_ends_the_notifications() throws Exception {
    notify(Event.S3_OBJECT_CREATED);
    put("before", "");
    awaitRecords(1);
    assertThat(http.put("/" + BUCKET + "?notification", "<NotificationConfiguration/>").outcome())
        .isEqualTo("200");
    put("between", "");
    notify(Event.S3_OBJECT_CREATED);
    put("after", "");
    assertThat(awaitRecords(2))
        .extracting(NotificationTest::summary)
        .containsExactly("ObjectCreated:Put before", "ObjectCreated:Put after");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "<Queue>arn:minio:sqs::other:webhook</Queue><Event>s3:ObjectCreated:*</Event>|400"
            + " InvalidArgument",
        "<Queue>http://10.0.0.1/</Queue><Event>s3:ObjectCreated:*</Event>|400 InvalidArgument",
        "<Queue>arn:minio:sqs::hook:webhook</Queue><Event>s3:Unknown</Event>|400 InvalidArgument",
        "<Queue>arn:minio:sqs::hook:webhook</Queue><Event>s3:ReducedRedundancyLostObject</Event>|501"
            + " NotImplemented",
        "<Queue>arn:minio:sqs::hook:webhook</Queue><Event>s3:ObjectAccessed:*</Event>|501"
            + " NotImplemented",
        "<Queue>arn:minio:sqs::hook:webhook</Queue>|400 MalformedXML",
        "<Queue>arn:minio:sqs::hook:webhook</Queue><Event>s3:ObjectCreated:*</Event><Filter><S3Key><FilterRule><Name>size</Name><Value>1</Value></FilterRule></S3Key></Filter>|400"
            + " InvalidArgument",
      })
  void a_rule_that_cannot_work_is_refused(String rule, String outcome) {
    assertThat(putRules("<QueueConfiguration>" + rule + "</QueueConfiguration>"))
        .isEqualTo(outcome);
  }

  @Test
  void events_of_restores_annotations_and_retentions_have_the_fields_of_s3() throws Exception {
    var locked = "locked";
    s3.createBucket(create -> create.bucket(locked).objectLockEnabledForBucket(true));
    var events =
        Stream.of("ObjectRestore:*", "ObjectAnnotation:*", "ObjectRetention:Put", "Replication:*")
            .map("<Event>s3:%s</Event>"::formatted)
            .collect(Collectors.joining());
    assertThat(
            http.put(
                    "/" + locked + "?notification",
                    "<NotificationConfiguration><QueueConfiguration><Queue>"
                        + ARN
                        + "</Queue>"
                        + events
                        + "</QueueConfiguration></NotificationConfiguration>")
                .outcome())
        .isEqualTo("200");
    s3.putObject(
        put -> put.bucket(locked).key("key").storageClass("GLACIER"), RequestBody.fromString("x"));
    assertThat(http.put("/" + locked + "/key?annotation&annotationName=note", "text").outcome())
        .isEqualTo("200");
    s3.putObjectRetention(put ->
        put.bucket(locked)
            .key("key")
            .retention(retention ->
                retention
                    .mode(ObjectLockRetentionMode.GOVERNANCE)
                    .retainUntilDate(Instant.now().plusSeconds(60))));
    s3.restoreObject(
        restore -> restore.bucket(locked).key("key").restoreRequest(request -> request.days(1)));
    var records = awaitRecords(4);
    assertThat(records)
        .extracting(NotificationTest::summary)
        .containsExactly(
            "ObjectAnnotation:Put key",
            "ObjectRetention:Put key",
            "ObjectRestore:Post key",
            "ObjectRestore:Completed key");
    assertThat(records.getFirst().at("/s3/objectAnnotation/0/name").asString()).isEqualTo("note");
    assertThat(records.get(1).at("/objectRetentionEventData/mode").asString())
        .isEqualTo("GOVERNANCE");
    assertThat(
            records
                .getLast()
                .at("/glacierEventData/restoreEventData/lifecycleRestoreStorageClass")
                .asString())
        .isEqualTo("GLACIER");
  }

  @Test
  void rules_that_would_send_an_event_twice_are_refused() {
    var rule =
        "<QueueConfiguration><Queue>"
            + ARN
            + "</Queue><Event>%s</Event><Filter><S3Key><FilterRule><Name>Prefix</Name><Value>%s"
            + "</Value></FilterRule></S3Key></Filter></QueueConfiguration>";
    var first = rule.formatted("s3:ObjectCreated:*", "a/");
    assertThat(putRules(first + rule.formatted("s3:ObjectCreated:Put", "a/b")))
        .isEqualTo("400 InvalidArgument");
    assertThat(putRules(first + rule.formatted("s3:ObjectCreated:Put", "b/"))).isEqualTo("200");
    assertThat(putRules(first + rule.formatted("s3:ObjectRemoved:*", "a/"))).isEqualTo("200");
  }

  @Test
  void a_destination_that_a_command_declares_works_at_once_and_is_stored_encrypted()
      throws Exception {
    var url = "http://127.0.0.1:" + receiver.getAddress().getPort() + "/later";
    var arn = store.destinations().add("later", webhook(url, Optional.of("s3cret")));
    s3.putBucketNotificationConfiguration(put ->
        put.bucket(BUCKET)
            .notificationConfiguration(all ->
                all.queueConfigurations(
                    rule().queueArn(arn).events(Event.S3_OBJECT_CREATED).build())));
    put("key", "value");
    assertThat(awaitRecords(1)).hasSize(1);
    assertThat(store.index.query(new Query.ListIdentityChanges(0, 1_000)).changes())
        .anyMatch(change -> change.name().endsWith("/destination/later"))
        .noneMatch(change -> change.document().orElse("").matches(".*(s3cret|127\\.0).*"));
    store.destinations().remove("later");
    assertThat(store.destinations().find(arn)).isEmpty();
    assertThatThrownBy(() -> store.destinations().remove("hook"))
        .hasMessageContaining("declared in the configuration");
  }

  @Test
  void what_only_exists_at_aws_is_refused() {
    assertThat(putRules("<EventBridgeConfiguration/>")).isEqualTo("501 NotImplemented");
  }

  private String putRules(String rules) {
    return http.put(
            "/" + BUCKET + "?notification",
            "<NotificationConfiguration>" + rules + "</NotificationConfiguration>")
        .outcome();
  }
}
