package ninebark.gateway.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import ninebark.gateway.TestStore;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.protocol.archive.TestTar;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests that MinIO's clients send and S3 does not define. */
class MinioExtensionsTest {
  private static final String FORCE = "x-minio-force-delete: true";
  private static final String EXTRACT = "x-amz-meta-snowball-auto-extract: true";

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

  private static List<String> keys(String bucket) {
    return http.get("/" + bucket + "?versions").xml().children().stream()
        .filter(each -> each.name().equals("Version") || each.name().equals("DeleteMarker"))
        .map(each -> each.required("Key"))
        .distinct()
        .toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {"list-type=2", "versions"})
  void listings_show_metadata_and_tags(String listing) {
    var bucket = "listed-" + listing.substring(0, 4);
    TestBuckets.make(http, bucket);
    http.put(
        "/" + bucket + "/k",
        "x",
        "x-amz-meta-some-name: ü",
        "content-type: text/plain",
        "x-amz-tagging: a=1&b=c%20d");
    var path = "/" + bucket + "?" + listing;
    assertThat(http.get(path).text()).doesNotContain("UserMetadata", "UserTags");
    var entry = http.get(path + "&metadata=true").xml().children().getLast();
    assertThat(entry.required("UserTags")).isEqualTo("a=1&b=c%20d");
    assertThat(entry.child("UserMetadata").orElseThrow().children())
        .extracting(XmlElement::name, XmlElement::text)
        .containsExactlyInAnyOrder(
            org.assertj.core.groups.Tuple.tuple("X-Amz-Meta-Some-Name", "ü"),
            org.assertj.core.groups.Tuple.tuple("content-type", "text/plain"));
  }

  @Test
  void listings_show_no_metadata_that_the_caller_may_not_read() {
    TestBuckets.make(http, "listed-only");
    http.put("/listed-only/k", "x", "x-amz-meta-secret: 1", "x-amz-tagging: a=1");
    var policy =
        """
        {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:ListBucket",
         "Principal": {"AWS": "%s"}, "Resource": "arn:aws:s3:::listed-only"}]}
        """
            .formatted(TestStore.OTHER.value());
    assertThat(http.put("/listed-only?policy", policy).status()).isEqualTo(204);
    var listing = SignedHttp.other(store).get("/listed-only?list-type=2&metadata=true");
    assertThat(listing.text()).contains("<Key>k</Key>").doesNotContain("UserMetadata", "UserTags");
  }

  @Test
  void a_forced_deletion_removes_all_versions_below_a_name_and_nothing_else() {
    TestBuckets.makeVersioned(store, http, "forced");
    for (var key : List.of("a", "a", "a/b", "a/b/c", "ab", "b", "/a")) {
      assertThat(http.put("/forced/" + key, "x").status()).isEqualTo(200);
    }
    assertThat(http.delete("/forced/a/b/c").status()).isEqualTo(204);
    assertThat(http.delete("/forced/a", FORCE).status()).isEqualTo(204);
    assertThat(keys("forced")).containsExactly("/a", "ab", "b");
    // A leading slash counts if there are such keys; MinIO's clients add it to others, too.
    assertThat(http.delete("/forced//a", FORCE).status()).isEqualTo(204);
    assertThat(keys("forced")).containsExactly("ab", "b");
    assertThat(http.delete("/forced//ab", FORCE).status()).isEqualTo(204);
    assertThat(keys("forced")).containsExactly("b");
    assertThat(http.delete("/forced", FORCE).status()).isEqualTo(204);
    assertThat(http.head("/forced").status()).isEqualTo(404);
  }

  @Test
  void a_forced_deletion_needs_the_right_to_delete_each_key() {
    TestBuckets.make(http, "guarded");
    http.put("/guarded/a", "x");
    http.put("/guarded/a/kept", "x");
    var policy =
        """
        {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:DeleteObject",
         "Principal": {"AWS": "%s"}, "Resource": "arn:aws:s3:::guarded/a"}]}
        """
            .formatted(TestStore.OTHER.value());
    assertThat(http.put("/guarded?policy", policy).status()).isEqualTo(204);
    assertThat(SignedHttp.other(store).delete("/guarded/a", FORCE).outcome())
        .isEqualTo("403 AccessDenied");
    assertThat(keys("guarded")).containsExactly("a/kept");
  }

  @Test
  void a_forced_deletion_is_refused_in_buckets_with_object_lock() {
    http.put("/locked", "", "x-amz-bucket-object-lock-enabled: true");
    http.put("/locked/a", "x");
    assertThat(http.delete("/locked/a", FORCE).outcome()).isEqualTo("405 MethodNotAllowed");
    assertThat(http.delete("/locked", FORCE).outcome()).isEqualTo("405 MethodNotAllowed");
    assertThat(keys("locked")).containsExactly("a");
  }

  private static byte[] archive() throws IOException {
    try (var in = MinioExtensionsTest.class.getResourceAsStream("/archive/pax.tar.gz")) {
      return in.readAllBytes();
    }
  }

  @Test
  void the_files_of_an_archive_become_objects() throws IOException {
    TestBuckets.make(http, "extracted");
    var response =
        http.send(
            "PUT",
            "/extracted/some.tar",
            archive(),
            EXTRACT,
            "x-amz-meta-minio-snowball-prefix: p",
            "x-amz-meta-minio-snowball-ignore-dirs: true",
            "x-amz-storage-class: STANDARD_IA",
            "x-amz-tagging: a=1");
    assertThat(response.outcome()).isEqualTo("200");
    assertThat(keys("extracted"))
        .containsExactly("p/big", "p/dir/ä", "p/empty", "p/" + "long/".repeat(30) + "file");
    assertThat(http.get("/extracted/p/dir/%C3%A4").text()).isEqualTo("hello");
    assertThat(http.get("/extracted/p/big").text()).isEqualTo("z".repeat(100_000));
    var head = http.head("/extracted/p/big");
    assertThat(head.header("x-amz-storage-class")).isEqualTo("STANDARD_IA");
    assertThat(head.header("x-amz-tagging-count")).isEqualTo("1");
  }

  @Test
  void files_of_an_archive_can_have_headers_but_are_not_extracted_themselves() {
    TestBuckets.make(http, "headers");
    var coloured =
        new TestTar().add("k", "minio.metadata.X-Amz-Meta-Colour=red", "content").bytes();
    assertThat(http.send("PUT", "/headers/some.tar", coloured, EXTRACT).outcome()).isEqualTo("200");
    assertThat(http.head("/headers/k").header("x-amz-meta-colour")).isEqualTo("red");
    var nested =
        new TestTar()
            .add("nested", "minio.metadata.X-Amz-Meta-Snowball-Auto-Extract=true", "content")
            .bytes();
    assertThat(http.send("PUT", "/headers/some.tar", nested, EXTRACT).outcome())
        .isEqualTo("400 InvalidArgument");
    var replica =
        new TestTar().add("k", "minio.metadata.X-Amz-Ninebark-Replica=true", "content").bytes();
    assertThat(http.send("PUT", "/headers/some.tar", replica, EXTRACT).outcome())
        .as("the right to send replicas is checked for the request")
        .isEqualTo("400 InvalidArgument");
  }

  @Test
  void directories_become_empty_objects_unless_they_are_ignored() throws IOException {
    TestBuckets.make(http, "directories");
    http.send("PUT", "/directories/some.tar", archive(), EXTRACT);
    assertThat(keys("directories")).contains("dir/", "long/", "long/long/").doesNotContain("/", "");
  }

  @Test
  void an_archive_with_a_wrong_digest_creates_no_objects() throws IOException {
    TestBuckets.make(http, "wrong-digest");
    var response =
        http.send(
            "PUT",
            "/wrong-digest/some.tar",
            archive(),
            EXTRACT,
            "content-md5: 1B2M2Y8AsgTpgAmY7PhCfg==");
    assertThat(response.outcome()).isEqualTo("400 BadDigest");
    assertThat(keys("wrong-digest")).isEmpty();
  }

  @Test
  void each_file_of_an_archive_needs_the_right_to_write_it() throws IOException {
    TestBuckets.make(http, "written");
    var policy =
        """
        {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:PutObject",
         "Principal": {"AWS": "%s"}, "Resource": "arn:aws:s3:::written/some.tar"}]}
        """
            .formatted(TestStore.OTHER.value());
    assertThat(http.put("/written?policy", policy).status()).isEqualTo(204);
    var response = SignedHttp.other(store).send("PUT", "/written/some.tar", archive(), EXTRACT);
    assertThat(response.outcome()).isEqualTo("403 AccessDenied");
    assertThat(keys("written")).isEmpty();
  }

  @Test
  void what_is_not_implemented_says_so() {
    TestBuckets.make(http, "others");
    var versioning =
        "<VersioningConfiguration><Status>Enabled</Status>%s</VersioningConfiguration>";
    assertThat(
            http.put(
                    "/others?versioning",
                    versioning.formatted("<ExcludeFolders>true</ExcludeFolders>"))
                .outcome())
        .isEqualTo("501 NotImplemented");
    assertThat(
            http.put(
                    "/others?versioning",
                    versioning.formatted(
                        "<MFADelete>Disabled</MFADelete><ExcludeFolders>false</ExcludeFolders>"))
                .outcome())
        .isEqualTo("200");
    var select = http.post("/others/k?select&select-type=2", "");
    assertThat(select.outcome()).isEqualTo("501 NotImplemented");
    assertThat(select.element("Message")).contains("DuckDB");
  }

  @Test
  void a_legal_hold_in_lower_case_does_not_evade_a_policy() {
    http.put("/held", "", "x-amz-bucket-object-lock-enabled: true");
    String[] headers = {"x-amz-object-lock-legal-hold: on"};
    assertThat(http.put("/held/k", "x", headers).status()).isEqualTo(200);
    assertThat(http.head("/held/k").header("x-amz-object-lock-legal-hold")).isEqualTo("ON");
    var policy =
        """
        {"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Action": "s3:PutObject",
         "Principal": "*", "Resource": "arn:aws:s3:::held/*",
         "Condition": {"StringEquals": {"s3:object-lock-legal-hold": "ON"}}}]}
        """;
    assertThat(http.put("/held?policy", policy).status()).isEqualTo(204);
    assertThat(http.put("/held/k", "x", headers).status()).isEqualTo(403);
  }

  @Test
  void a_forced_deletion_does_not_ignore_a_condition() {
    TestBuckets.make(http, "conditional");
    http.put("/conditional/a", "x");
    assertThat(
            http.delete("/conditional/a", FORCE, "if-match: \"" + "0".repeat(32) + "\"").outcome())
        .isEqualTo("501 NotImplemented");
    assertThat(keys("conditional")).containsExactly("a");
  }

  @Test
  void a_forced_deletion_that_names_one_version_deletes_none() {
    TestBuckets.makeVersioned(store, http, "one-version");
    var old =
        "/one-version/a?versionId=" + http.put("/one-version/a", "old").header("x-amz-version-id");
    http.put("/one-version/a", "new");

    assertThat(http.delete(old, FORCE).outcome()).isEqualTo("501 NotImplemented");
    assertThat(http.get(old).text()).isEqualTo("old");
    assertThat(http.get("/one-version/a").text()).isEqualTo("new");
  }
}
