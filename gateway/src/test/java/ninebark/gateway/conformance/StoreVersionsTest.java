package ninebark.gateway.conformance;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.erasure.checksum.Sha256;
import ninebark.gateway.TestStore;
import ninebark.gateway.protocol.replication.ReplicationFormat;
import ninebark.gateway.protocol.replication.ReplicationRecord;
import ninebark.gateway.protocol.replication.ReplicationRecord.Body;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.parameter.ImportHeaders;
import ninebark.metadata.AccountId;
import ninebark.metadata.Checksum;
import ninebark.metadata.Command;
import ninebark.metadata.ETag;
import ninebark.metadata.Grant;
import ninebark.metadata.Header;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Query;
import ninebark.metadata.Query.VersionName;
import ninebark.metadata.Quota;
import ninebark.metadata.Retention;
import ninebark.metadata.Tag;
import ninebark.metadata.VersionId;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Records of another site. {@code CopyTableTest} of the module deploy has a real source. */
@Covers(S3Operation.STORE_VERSIONS)
@org.junit.jupiter.api.Tag("split")
class StoreVersionsTest {
  private static final byte[] TEXT = "text".getBytes(UTF_8);
  private static final ETag ETAG = new ETag("0".repeat(32));
  private static final Instant TIME = Instant.parse("2026-12-24T18:30:00Z");
  private static final VersionId ID =
      new VersionId.Imported("a4f0c9b3-1f0e-4f7e-9d5c-6e1f2a3b4c5d");
  private static final ObjectLock LOCKED =
      new ObjectLock(
          Optional.of(new Retention(Retention.Mode.GOVERNANCE, TIME.plusSeconds(1L << 31))), true);

  private static TestStore store;
  private static SignedHttp http;
  private static int bucketCount;
  private String bucket;

  /** An ordinary version, whose values a test changes. */
  private static final class Draft {
    String key = "key";
    VersionId id = ID;
    Instant time = TIME;
    Body body = body(TEXT);
    String storageClass = "STANDARD";
    AccountId owner = TestStore.ROOT;
    List<Header> headers = List.of();
    Optional<String> kmsKey = Optional.empty();
    List<Tag> tags = List.of();
    List<Grant> grants = List.of();
    ObjectLock lock = ObjectLock.NONE;
  }

  private static ReplicationRecord.Version version(Consumer<Draft> change) {
    var it = new Draft();
    change.accept(it);
    return new ReplicationRecord.Version(
        new VersionName(new ObjectKey(it.key), it.id),
        it.time,
        it.body,
        it.storageClass,
        it.owner,
        it.headers,
        it.kmsKey,
        it.tags,
        it.grants,
        it.lock);
  }

  private static ReplicationRecord whole(Consumer<Draft> change) {
    return new ReplicationRecord.Whole(version(change));
  }

  private static ReplicationRecord marker(String key) {
    return new ReplicationRecord.Marker(new VersionName(new ObjectKey(key), ID), TIME);
  }

  private static Body body(byte[] bytes) {
    var digest = Base64.getEncoder().encodeToString(Sha256.start().digest(bytes));
    return new Body(ETAG, bytes.length, List.of(checksum(digest)));
  }

  private static Checksum checksum(String value) {
    return new Checksum(Checksum.Algorithm.SHA256, Checksum.Kind.FULL_OBJECT, value);
  }

  @BeforeAll
  static void open() {
    store = TestStore.start();
    http = SignedHttp.root(store);
  }

  @AfterAll
  static void close() throws IOException {
    try {
      assertThat(store.index.query(new Query.ReadFailedCommands()).count()).isZero();
    } finally {
      store.close();
    }
  }

  @BeforeEach
  void createBucket() {
    bucket = "/site-" + bucketCount++;
    http.put(bucket, "", "x-amz-bucket-object-lock-enabled: true");
  }

  /** Returns the number of stored records, or the error. */
  private String send(SignedHttp sender, byte[] encoded, byte[] bytes, String... more) {
    var lines = new ArrayList<>(List.of(more));
    lines.addAll(ReplicationFormat.headers(encoded).toString().lines().toList());
    var body = new ByteArrayOutputStream();
    body.writeBytes(encoded);
    body.writeBytes(bytes);
    var response =
        sender.send(
            "POST", bucket + "?store-versions", body.toByteArray(), lines.toArray(String[]::new));
    // An error may repeat a key with characters that the XML parser refuses.
    return response.status() == 200
        ? response.element(ReplicationFormat.STORED)
        : response.status() + response.text().replaceFirst("(?s).*?<Code>(.*?)</Code>.*", " $1");
  }

  @Test
  void a_record_whose_bytes_are_held_back_is_refused_after_its_right_has_ended()
      throws IOException {
    var file = new byte[3 << 19];
    var encoded = encode(whole(it -> it.body = body(file)));
    var body = Arrays.copyOf(encoded, encoded.length + file.length);
    var headers = new ArrayList<>(ReplicationFormat.headers(encoded).toString().lines().toList());
    headers.add("x-amz-content-sha256: UNSIGNED-PAYLOAD");
    var deny =
        """
        {"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Principal": "*",
          "Action": "s3:PutObject", "Resource": "arn:aws:s3:::%s/key"}]}
        """
            .formatted(bucket.substring(1));
    int stripeCount = store.stripes.owners.size();
    Runnable meanwhile =
        () -> {
          Waiting.await(() -> store.stripes.owners.size() > stripeCount);
          assertThat(http.put(bucket + "?policy", deny).outcome()).isEqualTo("204");
          store.clockOffset = Duration.ofMinutes(1);
        };
    try {
      var response =
          http.sendSlowly(
              "POST",
              bucket + "?store-versions",
              body,
              body.length - 1,
              meanwhile,
              headers.toArray(String[]::new));
      assertThat(response.outcome()).isEqualTo("403 AccessDenied");
    } finally {
      store.clockOffset = Duration.ZERO;
    }
    assertThat(http.get(bucket + "/key").status()).isEqualTo(404);
  }

  private static byte[] encode(ReplicationRecord... all) {
    return ReplicationFormat.encode(new ReplicationFormat.Records(List.of(all), true));
  }

  private String send(byte[] bytes, ReplicationRecord... all) {
    return send(http, encode(all), bytes);
  }

  private String offer(ReplicationRecord offered) {
    return send(
        http,
        ReplicationFormat.encode(new ReplicationFormat.Records(List.of(offered), false)),
        new byte[0]);
  }

  private int versionCount() {
    var listing = http.get(bucket + "?versions").xml();
    return listing.all("Version").size() + listing.all("DeleteMarker").size();
  }

  @Test
  void versions_that_are_sent_again_do_not_stop_the_others() {
    var object = whole(_ -> {});
    assertThat(offer(object)).isEqualTo("0");

    assertThat(send(TEXT, object, marker("first"))).isEqualTo("2");
    assertThat(send(TEXT, object, marker("first"), marker("second"))).isEqualTo("3");

    assertThat(offer(object)).isEqualTo("1");
    assertThat(versionCount()).isEqualTo(3);
    var replica = http.get(bucket + "/key");
    assertThat(replica.text()).isEqualTo("text");
    assertThat(replica.header("x-amz-version-id")).isEqualTo(ID.text());
    assertThat(replica.header("x-amz-replication-status")).isEqualTo("REPLICA");
  }

  static Stream<ReplicationRecord> hostileRecords() {
    var ordinary = version(_ -> {});
    var part = new Command.CompletedPart(1, ETAG);
    return Stream.of(
        whole(it -> it.time = Instant.MAX),
        whole(it -> it.time = Instant.MIN),
        whole(it -> it.id = new VersionId.Imported(new VersionId.Numbered(1, 1).text())),
        whole(it ->
            it.lock =
                new ObjectLock(
                    Optional.of(new Retention(Retention.Mode.COMPLIANCE, Instant.MAX)), false)),
        whole(it -> it.body = new Body(ETAG, -1, List.of())),
        whole(it -> it.body = new Body(ETAG, Long.MAX_VALUE, List.of())),
        whole(it -> it.body = new Body(ETAG, 3, List.of())),
        whole(it -> it.body = new Body(ETAG, 5, List.of())),
        whole(it -> it.body = new Body(new ETag("a\r\nb"), 4, List.of())),
        whole(it -> it.body = new Body(ETAG, 4, List.of(checksum("no base64")))),
        whole(it -> it.body = body("evil".getBytes(UTF_8))),
        whole(it -> it.headers = List.of(new Header("set-cookie", "a=b"))),
        whole(it -> it.headers = List.of(new Header("x-amz-server-side-encryption", "aws:kms"))),
        whole(it -> it.headers = List.of(new Header("x-amz-website-redirect-location", "data:"))),
        whole(it -> it.headers = List.of(new Header("x-amz-meta-a", "x".repeat(100_000)))),
        whole(it -> it.kmsKey = Optional.of("unknown")),
        whole(it -> it.tags = List.of(new Tag("aws:a", ""))),
        whole(
            it -> it.tags = IntStream.range(0, 11).mapToObj(at -> new Tag("t" + at, "")).toList()),
        whole(it -> it.grants = List.of(new Grant("", Grant.Permission.READ))),
        whole(it -> it.grants = Collections.nCopies(101, new Grant("a", Grant.Permission.READ))),
        new ReplicationRecord.Marker(ordinary.name(), Instant.MAX),
        new ReplicationRecord.Part(ordinary, 0, body(TEXT)),
        new ReplicationRecord.Part(ordinary, 1, new Body(new ETag("no hex"), 4, List.of())),
        new ReplicationRecord.Assembly(ordinary, List.of()),
        new ReplicationRecord.Assembly(ordinary, Collections.nCopies(10_001, part)),
        new ReplicationRecord.Annotation(ordinary.name(), "a\0b", body(TEXT)),
        new ReplicationRecord.Annotation(ordinary.name(), "a", new Body(ETAG, 2 << 20, List.of())));
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("hostileRecords")
  void a_record_that_no_request_could_store_is_refused(ReplicationRecord hostile) {
    assertThat(send(hostile.bytes().isPresent() ? TEXT : new byte[0], hostile)).startsWith("400 ");

    assertThat(versionCount()).isZero();
    assertThat(http.get(bucket + "?uploads").xml().all("Upload")).isEmpty();
  }

  @Test
  void records_with_random_bytes_and_a_right_checksum_cause_no_server_error() {
    var random = new Random(1);
    var full =
        version(it -> {
          it.headers = List.of(new Header("x-amz-meta-a", "b"));
          it.tags = List.of(new Tag("a", "b"));
          it.grants = List.of(new Grant("a", Grant.Permission.READ));
          it.lock = LOCKED;
        });
    var records =
        List.of(
            new ReplicationRecord.Whole(full),
            new ReplicationRecord.Assembly(full, List.of(new Command.CompletedPart(1, ETAG))),
            new ReplicationRecord.Part(full, 1, body(TEXT)),
            new ReplicationRecord.Annotation(full.name(), "name", body(TEXT)),
            marker("key"));
    for (int round = 0; round < 500; round++) {
      var sent = records.get(round % records.size());
      var encoded = encode(sent);
      int end = encoded.length - 32;
      encoded[random.nextInt(end)] = (byte) random.nextInt();
      var digest = Sha256.start();
      digest.update(encoded, 0, end);
      ByteBuffer.wrap(encoded).put(end, digest.digest());

      assertThat(send(http, encoded, sent.bytes().isPresent() ? TEXT : new byte[0]))
          .as("round %d", round)
          .doesNotStartWith("5");
    }
    assertThat(http.get(bucket + "?versions").status()).isEqualTo(200);
  }

  @Test
  void the_signature_covers_the_records_of_a_streamed_body() {
    var unsigned = "x-amz-content-sha256: UNSIGNED-PAYLOAD";
    var lines =
        new ArrayList<>(ReplicationFormat.headers(encode(marker("a"))).toString().lines().toList());
    lines.add(unsigned);

    var forged =
        http.send(
            "POST", bucket + "?store-versions", encode(marker("b")), lines.toArray(String[]::new));

    assertThat(forged.outcome()).isEqualTo("400 BadDigest");
    assertThat(send(http, encode(marker("a")), new byte[0], unsigned)).isEqualTo("1");
  }

  @ParameterizedTest
  @CsvSource({
    "s3:PutObject,",
    "s3:PutObjectTagging,",
    "s3:PutObjectRetention,",
    "s3:PutObjectLegalHold,",
    "s3:DeleteObject,",
    "s3:PutObject,s3:RequestObjectTag/class",
    "s3:PutObject,s3:object-lock-mode"
  })
  void a_denial_of_the_bucket_policy_applies_to_each_record(String action, String condition) {
    var policy =
        """
        {"Statement": {"Effect": "Deny", "Principal": "*", "Action": "%s",
          "Resource": "arn:aws:s3:::%s/key"%s}}
        """
            .formatted(
                action,
                bucket.substring(1),
                condition == null
                    ? ""
                    : ", \"Condition\": {\"Null\": {\"%s\": \"false\"}}".formatted(condition));
    assertThat(http.put(bucket + "?policy", policy).status()).isEqualTo(204);
    var object =
        whole(it -> {
          it.tags = List.of(new Tag("class", "secret"));
          it.lock = LOCKED;
        });

    assertThat(send(TEXT, object, marker("key"))).isEqualTo("403 AccessDenied");

    assertThat(versionCount()).isZero();
    assertThat(send(TEXT, whole(it -> it.key = "other"))).isEqualTo("1");
  }

  @Test
  void a_user_needs_the_right_to_import_versions() {
    try (var iam = store.iam()) {
      iam.createUser(r -> r.userName("site"));
      var key = iam.createAccessKey(r -> r.userName("site")).accessKey();
      var user = SignedHttp.as(store, key.accessKeyId(), key.secretAccessKey());
      var policy =
          "{\"Statement\": {\"Effect\": \"Allow\", \"Action\": [%s], \"Resource\": \"*\"}}";
      iam.putUserPolicy(
          r -> r.userName("site").policyName("p").policyDocument(policy.formatted("\"s3:*\"")));
      assertThat(send(user, encode(whole(_ -> {})), TEXT)).isEqualTo("403 AccessDenied");

      var both = policy.formatted("\"s3:PutObject\", \"ninebark:ImportVersions\"");
      iam.putUserPolicy(r -> r.userName("site").policyName("p").policyDocument(both));
      assertThat(send(user, encode(whole(_ -> {})), TEXT)).isEqualTo("1");
    }
  }

  @Test
  void an_import_replaces_the_null_version_only_with_the_right_to_delete_it() {
    var policy =
        """
        {"Statement": {"Effect": "Deny", "Principal": "*", "Action": "s3:DeleteObjectVersion",
          "Resource": "arn:aws:s3:::%s/*"}}
        """
            .formatted(bucket.substring(1));
    assertThat(http.put(bucket + "?policy", policy).status()).isEqualTo(204);
    var first = whole(it -> it.id = VersionId.NULL);
    assertThat(List.of(send(TEXT, first), send(TEXT, first))).containsOnly("1");
    var evil = "evil".getBytes(UTF_8);
    var later = TIME.plusSeconds(1);
    var replacement =
        whole(it -> {
          it.id = VersionId.NULL;
          it.time = later;
          it.body = body(evil);
        });
    var marker =
        new ReplicationRecord.Marker(new VersionName(new ObjectKey("key"), VersionId.NULL), later);
    var imported = ImportHeaders.LAST_MODIFIED + ": " + TIME;

    assertThat(
            List.of(
                send(evil, replacement),
                send(new byte[0], marker),
                http.put(bucket + "/key", "evil", imported).outcome(),
                http.send("DELETE", bucket + "/key", new byte[0], imported).outcome()))
        .containsOnly("403 AccessDenied");

    assertThat(http.get(bucket + "/key").text()).isEqualTo("text");
    assertThat(http.delete(bucket + "?policy").status()).isEqualTo(204);
    assertThat(send(evil, replacement)).isEqualTo("1");
    assertThat(http.get(bucket + "/key").text()).isEqualTo("evil");
  }

  @Test
  void no_bucket_policy_lets_another_account_send_versions() {
    var policy =
        """
        {"Statement": {"Effect": "Allow", "Principal": {"AWS": "%s"}, "Action": "s3:*",
          "Resource": ["arn:aws:s3:::%2$s", "arn:aws:s3:::%2$s/*"]}}
        """
            .formatted(TestStore.OTHER.number(), bucket.substring(1));
    assertThat(http.put(bucket + "?policy", policy).status()).isEqualTo(204);

    assertThat(send(SignedHttp.other(store), encode(whole(_ -> {})), TEXT))
        .isEqualTo("403 AccessDenied");
  }

  @Test
  void a_record_neither_unlocks_nor_replaces_a_locked_version() {
    for (var id : List.of(ID, VersionId.NULL)) {
      var target = bucket + "/key?versionId=" + id.text();
      assertThat(
              send(
                  TEXT,
                  whole(it -> {
                    it.id = id;
                    it.lock = LOCKED;
                  })))
          .isEqualTo("1");
      var evil = "evil".getBytes(UTF_8);

      var outcome =
          send(
              evil,
              whole(it -> {
                it.id = id;
                it.time = TIME.plusSeconds(1);
                it.body = body(evil);
              }));

      assertThat(outcome).isEqualTo(id.equals(ID) ? "1" : "403 AccessDenied");
      assertThat(http.get(target).text()).isEqualTo("text");
      assertThat(http.delete(target).outcome()).isEqualTo("403 AccessDenied");
    }
  }

  @Test
  void a_retention_that_has_ended_is_kept() {
    var ended =
        new ObjectLock(Optional.of(new Retention(Retention.Mode.COMPLIANCE, Instant.EPOCH)), false);

    assertThat(send(TEXT, whole(it -> it.lock = ended))).isEqualTo("1");

    assertThat(http.head(bucket + "/key").header("x-amz-object-lock-retain-until-date"))
        .startsWith("1970");
  }

  /** This store's clock may be ahead, so it must not decide that a retention has ended. */
  @Test
  void a_retention_in_the_past_is_accepted_only_from_a_site_and_never_dropped() {
    assertThat(send(TEXT, whole(_ -> {}))).isEqualTo("1");
    var past =
        "<Retention><Mode>COMPLIANCE</Mode><RetainUntilDate>2001-01-01T00:00:00Z</RetainUntilDate></Retention>";
    var md5 = "content-md5: " + Base64.getEncoder().encodeToString(md5(past));

    assertThat(http.put(bucket + "/key?retention", past, md5).outcome())
        .isEqualTo("400 InvalidArgument");
    assertThat(
            http.put(bucket + "/key?retention", past, md5, "x-amz-ninebark-replica: true").status())
        .isEqualTo(200);
    assertThat(http.head(bucket + "/key").header("x-amz-object-lock-retain-until-date"))
        .startsWith("2001");

    bucket += "-without-locks";
    http.put(bucket, "");
    var ended =
        new ObjectLock(Optional.of(new Retention(Retention.Mode.COMPLIANCE, Instant.EPOCH)), false);
    assertThat(
            send(
                TEXT,
                whole(it -> {
                  it.id = VersionId.NULL;
                  it.lock = ended;
                })))
        .startsWith("400");
  }

  private static byte[] md5(String text) {
    try {
      return MessageDigest.getInstance("MD5").digest(text.getBytes(UTF_8));
    } catch (NoSuchAlgorithmException impossible) {
      throw new AssertionError(impossible);
    }
  }

  @Test
  void an_unknown_owner_or_class_is_replaced() {
    var foreign =
        whole(it -> {
          it.owner = new AccountId("unknown");
          it.storageClass = "UNKNOWN";
        });

    assertThat(send(TEXT, foreign)).isEqualTo("1");

    assertThat(http.get(bucket + "?versions").text()).contains(TestStore.ROOT.value(), "STANDARD");
  }

  @Test
  void replicas_count_for_quotas() throws IOException {
    var id = store.index.findBucket(bucket.substring(1)).orElseThrow().id();
    store.index.submit(new Command.SetQuota(id, new Quota(Optional.of(3L), Optional.empty())));

    assertThat(send(TEXT, whole(_ -> {}))).isEqualTo("403 QuotaExceeded");
  }

  @Test
  void an_object_with_parts_resumes_with_those_that_have_arrived_unless_it_has_changed() {
    var old = version(_ -> {});
    var tagged = version(it -> it.tags = List.of(new Tag("a", "b")));
    var parts = List.of(new Command.CompletedPart(7, ETAG));
    for (var version : List.of(old, tagged)) {
      var part = new ReplicationRecord.Part(version, 7, body(TEXT));
      assertThat(offer(new ReplicationRecord.Assembly(version, parts))).isEqualTo("0");
      assertThat(offer(part)).isEqualTo("0");
      assertThat(send(TEXT, part)).isEqualTo("1");
      assertThat(offer(part)).isEqualTo("1");
    }

    assertThat(offer(new ReplicationRecord.Assembly(tagged, parts))).isEqualTo("1");

    assertThat(http.get(bucket + "/key").text()).isEqualTo("text");
    assertThat(http.head(bucket + "/key").header("x-amz-tagging-count")).isEqualTo("1");
    assertThat(http.get(bucket + "?uploads").xml().all("Upload")).isEmpty();
  }
}
