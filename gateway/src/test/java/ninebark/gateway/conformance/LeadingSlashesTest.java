package ninebark.gateway.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import ninebark.gateway.TestStore;
import ninebark.gateway.s3.backend.MinioCompatibility;
import ninebark.storagenode.fixture.Changed;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;

/** Keys that begin with a slash, in a store that drops such slashes as MinIO does. */
class LeadingSlashesTest {
  private static TestStore store;
  private static SignedHttp http;

  @BeforeAll
  static void open() {
    store =
        TestStore.start(config ->
            Changed.with(
                config,
                "minioCompatibility",
                new MinioCompatibility(true, List.of(), false, true, false, Optional.empty())));
    http = SignedHttp.root(store);
  }

  @AfterAll
  static void close() {
    store.close();
  }

  private static List<String> keys(String bucket) {
    return http.get("/" + bucket).xml().all("Contents").stream()
        .map(each -> each.required("Key"))
        .toList();
  }

  private static int postForm(String bucket, String key) {
    var field = "--b\r\nContent-Disposition: form-data; name=\"%s\"\r\n\r\n%s\r\n";
    return SignedHttp.anonymous(store)
        .post(
            "/" + bucket,
            field.formatted("key", key) + field.formatted("file", "x") + "--b--\r\n",
            "content-type: multipart/form-data; boundary=b")
        .status();
  }

  @Test
  void every_place_of_a_key_drops_them() {
    TestBuckets.make(http, "places");
    http.put("/places///a", "a");
    assertThat(http.get("/places//a").text()).isEqualTo("a");
    http.put("/places//b", "", "x-amz-copy-source: /places//a");
    http.put("/places//c", "", "x-amz-copy-source: places%2F%2fa?versionId=null");
    http.put("/places//d?renameObject", "", "x-amz-rename-source: places//c");
    TestBuckets.complete(
        http, "/places//e", http.post("/places//e?uploads", "").element("UploadId"));
    assertThat(keys("places")).containsExactly("a", "b", "d", "e");

    http.delete("/places//a");
    try (var s3 = store.sdk()) {
      s3.deleteObjects(r ->
          r.bucket("places")
              .delete(all -> all.objects(ObjectIdentifier.builder().key("/b").build())));
    }
    assertThat(keys("places")).containsExactly("d", "e");
  }

  @Test
  void a_key_of_only_slashes_never_means_the_bucket() {
    TestBuckets.make(http, "empty");
    http.delete("/empty//");
    assertThat(http.head("/empty").status()).isEqualTo(200);
  }

  @Test
  void an_object_that_is_stored_with_a_slash_keeps_its_key() {
    TestBuckets.make(http, "both");
    http.put("/both/a", "without");
    var upload =
        http.post("/both//a?uploads", "", "x-amz-ninebark-replica: true").element("UploadId");
    TestBuckets.complete(http, "/both//a", upload);
    assertThat(keys("both")).containsExactly("/a", "a");
    http.put("/both//a", "with");
    assertThat(http.get("/both//a").text()).isEqualTo("with");
    http.delete("/both//a");
    assertThat(keys("both")).containsExactly("a");
    assertThat(http.get("/both/a").text()).isEqualTo("without");
  }

  @Test
  void only_a_real_migration_stores_a_key_that_hides_an_object() {
    var migration = "x-amz-ninebark-migration: copying";
    http.put("/copied", "", migration);
    http.delete("/copied?publicAccessBlock");
    var policy =
        "{'Statement': [{'Effect': 'Allow', 'Principal': '*', 'Action': 's3:*', 'Resource': 'arn:aws:s3:::copied/*'}]}";
    assertThat(http.put("/copied?policy", policy.replace('\'', '"')).status()).isEqualTo(204);
    assertThat(SignedHttp.other(store).put("/copied//a", "x", migration).status()).isEqualTo(403);
    SignedHttp.other(store).put("/copied/b", "x", migration);
    http.put("/copied//c", "x", migration);
    assertThat(keys("copied")).containsExactly("/c", "b");
  }

  @Test
  void a_slash_does_not_get_past_a_policy() {
    TestBuckets.make(http, "guarded");
    http.put("/guarded/secret", "x");
    http.put("/guarded/original", "x");
    var policy =
        """
        {"Version": "2012-10-17", "Statement": [
         {"Effect": "Allow", "Principal": "*", "Action": "s3:*", "Resource": "arn:aws:s3:::guarded/*"},
         {"Effect": "Deny", "Principal": "*", "Action": "s3:*", "Resource": "arn:aws:s3:::guarded/secret"},
         {"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::guarded/*",
          "Condition": {"StringEquals": {"s3:x-amz-copy-source": "guarded/original"}}}]}
        """;
    assertThat(http.put("/guarded?policy", policy).status()).isEqualTo(204);
    var other = SignedHttp.other(store);
    assertThat(
            List.of(
                other.get("/guarded//secret").status(),
                other.put("/guarded//secret", "y").status(),
                other.delete("/guarded//secret").status(),
                other.put("/guarded//secret", "y", "x-minio-force-delete: true").status(),
                other.put("/guarded//secret", "y", "x-amz-ninebark-replica: true").status(),
                other.put("/guarded/copy", "", "x-amz-copy-source: guarded//secret").status(),
                other.put("/guarded/copy", "", "x-amz-copy-source: guarded//original").status(),
                postForm("guarded", "/secret")))
        .containsOnly(403);
    assertThat(postForm("guarded", "/form")).isEqualTo(204);
    assertThat(keys("guarded")).containsExactly("form", "original", "secret");
  }
}
