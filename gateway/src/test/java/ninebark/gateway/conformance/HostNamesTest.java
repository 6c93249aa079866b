package ninebark.gateway.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import ninebark.gateway.TestStore;
import ninebark.gateway.protocol.request.HostName;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The names under which stores are reached, as in deploy/docs/reference/HOSTING.md. */
class HostNamesTest {
  private static final String SETTING = "gateway.base-domains";

  private static TestStore store;
  private static SignedHttp http;

  @BeforeAll
  static void open() {
    store = TestStore.start();
    http = SignedHttp.root(store);
    List.of("photos", "my.photos", "s3.photos", "minio.photos", "other", "empty", "host", "store")
        .forEach(name -> TestBuckets.make(http, name));
    http.put("/photos/key", "photo");
    http.put("/my.photos/key", "photo");
    http.put("/s3.photos/key", "photo");
    http.put("/other/key", "other");
    TestBuckets.make(SignedHttp.other(store), "shared");
  }

  @AfterAll
  static void close() {
    store.close();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "127.0.0.1:9000",
        "[::1]:9000",
        "localhost:9000",
        "minio:9000",
        "store",
        "app_minio_1:9000",
        "minio.localhost",
        "s3.myapp.localhost:9000",
        "minio.myapp.localhost",
        "s3.localhost.",
        "host.docker.internal:9000",
        "store.default.svc",
        "store.default.svc.cluster.local:9000",
        "minio-0.minio.default.svc.cluster.local",
        "s3.example.org",
        "Objects.Example.org:443",
        "nas.local",
        // Another account has a bucket with this name.
        "shared.example.org"
      })
  void a_name_of_the_store_has_the_bucket_in_the_path(String name) {
    var host = "host: " + name;
    assertThat(http.get("/photos/key", host).text()).isEqualTo("photo");
    assertThat(http.get("/photos?list-type=2", host).text()).contains("<Key>key</Key>");
    assertThat(http.get("/", host).text()).contains("<Name>photos</Name>");
    assertThat(http.get("/?list-type=2", host).element("Message")).contains(SETTING);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "photos.localhost:9000",
        "photos.s3.localhost",
        "PHOTOS.s3.localhost.:9000",
        "my.photos.s3.localhost",
        "s3.photos.s3.localhost"
      })
  void a_name_below_a_base_domain_has_the_bucket_in_front(String name) {
    assertThat(http.get("/key", "host: " + name).text()).isEqualTo("photo");
    assertThat(http.get("/?list-type=2", "host: " + name).text()).contains("<Key>key</Key>");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "photos.s3.example.org",
        "photos.minio:9000",
        "s3.photos.store.example.org",
        "s3.photos.localhost",
        "minio.photos.s3.example.org",
        "my.photos.s3.example.org",
        "photos.host.docker.internal",
        "photos.minio.default.svc.cluster.local",
        "photos.127.0.0.1.nip.io",
        "photos.s3.us-east-1.amazonaws.com"
      })
  void a_bucket_in_an_unknown_name_turns_no_request_into_another(String name) {
    for (var request :
        List.of(
            "GET /",
            "GET /?list-type=2&prefix=",
            "GET /?delimiter=%2F&max-keys=1000&prefix=",
            "GET /?versioning",
            "PUT /",
            "GET /key",
            "GET /other",
            "GET /other/key",
            "PUT /notes",
            "PUT /other/key",
            "DELETE /other/key",
            "DELETE /empty")) {
      var words = request.split(" ", 2);
      var response = http.send(words[0], words[1], new byte[0], "host: " + name);
      assertThat(response.outcome()).as(request).isEqualTo("400 InvalidRequest");
      assertThat(response.element("Message")).contains(SETTING);
    }
    assertThat(http.get("/other/key").text()).isEqualTo("other");
    assertThat(http.head("/notes").status()).isEqualTo(404);
  }

  @Test
  void a_listing_of_a_missing_bucket_is_never_the_list_of_buckets() {
    var response = http.get("/?encoding-type=url", "host: missing.s3.example.org");
    assertThat(response.element("Message")).contains("add s3.example.org to " + SETTING);
  }

  @Test
  void a_store_that_is_named_like_a_bucket_serves_that_bucket_by_its_path() {
    assertThat(http.get("/photos/key", "host: photos.example.org").text()).isEqualTo("photo");
  }

  @Test
  void a_missing_bucket_is_explained_if_the_host_name_may_be_the_reason() {
    var belowBaseDomain = http.get("/photos/key", "host: storage.localhost");
    assertThat(belowBaseDomain.outcome()).isEqualTo("404 NoSuchBucket");
    assertThat(belowBaseDomain.element("Message")).contains("storage.localhost", SETTING);
    assertThat(SignedHttp.anonymous(store).get("/key", "host: photos.s3.example.org").text())
        .contains(SETTING);
  }

  @Test
  void the_longest_base_domain_counts() {
    var domains = List.of("example.org", "files.example.org");
    assertThat(HostName.of("files.example.org", domains)).isEqualTo(new HostName.OfStore());
    assertThat(HostName.of("photos.files.example.org", domains))
        .isEqualTo(new HostName.OfBucket("photos"));
  }
}
