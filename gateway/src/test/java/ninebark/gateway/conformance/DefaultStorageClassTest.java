package ninebark.gateway.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.TestStore;
import ninebark.gateway.protocol.document.DefaultStorageClass;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.targets.ReplicatedSettings;
import ninebark.metadata.Command;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The storage class of objects whose requests name none. */
@Covers({
  S3Operation.GET_BUCKET_DEFAULT_STORAGE_CLASS,
  S3Operation.PUT_BUCKET_DEFAULT_STORAGE_CLASS
})
@Tag("gate")
class DefaultStorageClassTest {
  private static final String SETTING = "?default-storage-class";
  private static final String CLASS = "x-amz-storage-class";
  private static final String RARE = "STANDARD_IA";

  private static TestStore store;
  private static SignedHttp http;

  @BeforeAll
  static void open() {
    store = TestStore.start();
    http = SignedHttp.root(store);
  }

  @AfterAll
  static void close() {
    store.close();
  }

  /** Returns the document as botocore writes it. */
  private static String document(String name) {
    return "<DefaultStorageClassConfiguration xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">"
        + "<DefaultStorageClass>%s</DefaultStorageClass></DefaultStorageClassConfiguration>"
            .formatted(name);
  }

  private static String policy(String bucket, String action) {
    return """
    {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "%s",
     "Principal": {"AWS": "%s"}, "Resource": "arn:aws:s3:::%s"}]}
    """
        .formatted(action, TestStore.OTHER.value(), bucket);
  }

  private static void set(String bucket, String name) {
    assertThat(http.put(bucket + SETTING, document(name)).outcome()).isEqualTo("200");
  }

  private static String get(String bucket) {
    return http.get(bucket + SETTING)
        .xml()
        .expect("DefaultStorageClassConfiguration")
        .required("DefaultStorageClass");
  }

  private static String classOf(String path) {
    var head = http.head(path);
    assertThat(head.status()).as(path).isEqualTo(200);
    return head.headers().first(CLASS).orElse("STANDARD");
  }

  @Test
  void the_default_applies_to_later_objects_that_name_no_class() {
    TestBuckets.make(http, "later");
    assertThat(get("/later")).isEqualTo("STANDARD");
    http.put("/later/before", "x");
    set("/later", RARE);
    assertThat(get("/later")).isEqualTo(RARE);
    http.put("/later/meanwhile", "x");
    http.put("/later/named", "x", CLASS + ": STANDARD");
    http.put("/later/renamed?renameObject", "", "x-amz-rename-source: /later/before");
    set("/later", "STANDARD");
    http.put("/later/after", "x");

    assertThat(get("/later")).isEqualTo("STANDARD");
    assertThat(List.of("renamed", "meanwhile", "named", "after"))
        .map(key -> classOf("/later/" + key))
        .containsExactly("STANDARD", RARE, "STANDARD", "STANDARD");
  }

  @Test
  void each_way_to_write_an_object_uses_the_default_of_its_target() {
    TestBuckets.make(http, "ways");
    TestBuckets.make(http, "from");
    http.put("/from/k", "x", CLASS + ": REDUCED_REDUNDANCY");
    set("/ways", RARE);

    http.put("/ways/large", "x".repeat(40_000));
    http.put("/ways/copy", "", "x-amz-copy-source: /from/k");
    new BrowserForm().allowed("key", "form").signed("ways").file("a", "x").post(store, "/ways");
    var upload = http.post("/ways/parts?uploads", "").element("UploadId");
    set("/ways", "STANDARD");
    TestBuckets.complete(http, "/ways/parts", upload);

    assertThat(List.of("large", "copy", "form", "parts"))
        .allSatisfy(key -> assertThat(classOf("/ways/" + key)).as(key).isEqualTo(RARE));
  }

  @ParameterizedTest
  @CsvSource({
    "UNKNOWN,400 InvalidStorageClass",
    "ONEZONE_IA,400 InvalidStorageClass",
    "GLACIER,400 InvalidStorageClass",
    "'',400 MalformedXML",
    "<Other/>,400 MalformedXML"
  })
  void only_a_class_that_can_be_written_and_read_at_once_is_accepted(String name, String outcome) {
    http.put("/refusing", "");
    assertThat(http.put("/refusing" + SETTING, document(name)).outcome()).isEqualTo(outcome);
    assertThat(get("/refusing")).isEqualTo("STANDARD");
  }

  @Test
  void uploads_go_on_in_a_store_that_lacks_the_class_of_a_restored_bucket() throws IOException {
    TestBuckets.make(http, "restored");
    var id = TestBuckets.find(store, "restored").id();
    store.index.submit(
        new Command.PutDocument(id, DefaultStorageClass.KIND.name(), document("COLD")));
    http.put("/restored/k", "x");
    assertThat(classOf("/restored/k")).isEqualTo("STANDARD");
    assertThat(get("/restored")).isEqualTo("STANDARD");
  }

  @Test
  void reading_and_changing_the_default_are_rights_of_their_own() {
    TestBuckets.make(http, "rights");
    var other = SignedHttp.other(store);
    http.put("/rights?policy", policy("rights", "s3:ListBucket"));
    assertThat(other.get("/rights" + SETTING).status()).isEqualTo(403);
    http.put("/rights?policy", policy("rights", "s3:GetBucketDefaultStorageClass"));
    assertThat(other.get("/rights" + SETTING).status()).isEqualTo(200);
    assertThat(other.put("/rights" + SETTING, document(RARE)).status()).isEqualTo(403);
    http.put("/rights?policy", policy("rights", "s3:PutBucketDefaultStorageClass"));
    assertThat(other.put("/rights" + SETTING, document(RARE)).status()).isEqualTo(200);
  }

  @Test
  void a_policy_can_forbid_uploads_to_name_another_class_than_the_default() {
    TestBuckets.make(http, "pinned");
    set("/pinned", RARE);
    var policy =
        """
        {"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Action": "s3:PutObject",
         "Principal": "*", "Resource": "arn:aws:s3:::pinned/*",
         "Condition": {"Null": {"s3:x-amz-storage-class": "false"}}}]}
        """;
    assertThat(http.put("/pinned?policy", policy).status()).isEqualTo(204);

    assertThat(http.put("/pinned/k", "x", CLASS + ": STANDARD").status()).isEqualTo(403);
    var upload = http.post("/pinned/k?uploads", "").element("UploadId");
    TestBuckets.complete(http, "/pinned/k", upload);
    assertThat(classOf("/pinned/k")).isEqualTo(RARE);
  }

  /** Sends a setting as another site does, and returns why it was refused. */
  private static Map<String, String> replicate(TestStore to, String kind, String text)
      throws IOException {
    var setting =
        new ReplicatedSettings.Setting(Instant.parse("2126-01-01T00:00:00Z"), Optional.of(text));
    return new ReplicatedSettings(to.index, to.destinations(), RARE::equals)
        .merge(
            TestBuckets.find(to, "site"),
            new ReplicatedSettings.Settings(TestStore.ROOT.value(), Map.of(kind, setting), false))
        .refused();
  }

  @Test
  void a_second_site_takes_the_default_only_if_it_has_the_class() throws IOException {
    TestBuckets.make(http, "site");
    assertThat(replicate(store, "default-storage-class", document("COLD")).values())
        .containsExactly("the other site does not have the storage class COLD");
    assertThat(replicate(store, "default-storage-class", document(RARE))).isEmpty();
    assertThat(get("/site")).isEqualTo(RARE);
    assertThat(ReplicatedSettings.of(store.index, TestBuckets.find(store, "site")).byKind())
        .containsKey("default-storage-class");
  }

  @Test
  void nothing_that_the_previous_release_would_ignore_or_fail_to_read_is_stored_during_an_upgrade()
      throws IOException {
    try (var old = TestStore.startAtLevel(3)) {
      var root = SignedHttp.root(old);
      TestBuckets.make(root, "site");
      var unreadable = policy("site", "s3:*DefaultStorageClass");

      assertThat(root.put("/site" + SETTING, document(RARE)).text()).contains("upgrade finish");
      assertThat(root.put("/site?policy", unreadable).text()).contains("upgrade finish");
      assertThat(replicate(old, "default-storage-class", document(RARE))).hasSize(1);
      assertThat(replicate(old, "policy", unreadable)).hasSize(1);
      assertThat(root.put("/site" + SETTING, document("STANDARD")).status()).isEqualTo(200);
      assertThat(root.put("/site?policy", policy("site", "s3:GetBucket*")).status()).isEqualTo(204);
      assertThat(TestBuckets.find(old, "site").documents())
          .doesNotContain(DefaultStorageClass.KIND.name());

      old.index.submit(new Command.RaiseFeatureLevel(4));
      assertThat(root.put("/site" + SETTING, document(RARE)).status()).isEqualTo(200);
    }
  }
}
