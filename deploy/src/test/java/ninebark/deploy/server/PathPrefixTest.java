package ninebark.deploy.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import tools.jackson.databind.json.JsonMapper;

/** The store below the paths of a proxy, which forwards requests unchanged. */
@Tag("gate")
class PathPrefixTest {
  @TempDir static Path folder;
  private static TestStore store;
  private static HttpClient http;

  @BeforeAll
  static void start() throws Exception {
    http = HttpClient.newHttpClient();
    store =
        TestStore.start(
            folder.resolve("data"),
            TestStore.FEW_DISKS + "gateway: {path-prefixes: {s3: /s3, console: /console}}");
    try (var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("s3-photos"));
      s3.putObject(r -> r.bucket("s3-photos").key("s3/cat"), RequestBody.fromString("cat"));
    }
  }

  @AfterAll
  static void stop() {
    http.close();
    store.close();
  }

  private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  private static HttpRequest.Builder get(String url) {
    return HttpRequest.newBuilder(URI.create(url));
  }

  private static HttpRequest.Builder post(String url, String body) {
    return get(url)
        .header("x-ninebark-console", "1")
        .POST(HttpRequest.BodyPublishers.ofString(body));
  }

  @Test
  void a_client_with_the_prefix_in_its_endpoint_sees_the_same_store() {
    try (var s3 = StoreProcess.client(store.endpoint().resolve("/s3"))) {
      assertThat(s3.listBuckets().buckets()).hasSize(1);
      assertThat(s3.getObjectAsBytes(r -> r.bucket("s3-photos").key("s3/cat")).asUtf8String())
          .isEqualTo("cat");
      var id = s3.createMultipartUpload(r -> r.bucket("s3-photos").key("dog")).uploadId();
      var part =
          s3.uploadPart(
              r -> r.bucket("s3-photos").key("dog").uploadId(id).partNumber(1),
              RequestBody.fromString("dog"));
      var completed =
          s3.completeMultipartUpload(r ->
              r.bucket("s3-photos")
                  .key("dog")
                  .uploadId(id)
                  .multipartUpload(all ->
                      all.parts(CompletedPart.builder().partNumber(1).eTag(part.eTag()).build())));
      assertThat(completed.location()).isEqualTo(store.endpoint() + "/s3/s3-photos/dog");
    }
  }

  @Test
  void the_console_works_below_its_prefix_and_signs_links_with_that_of_s3() throws Exception {
    var admin = "http://" + store.admin();
    for (var path : new String[] {"/", "/console"}) {
      assertThat(send(get(admin + path)).headers().firstValue("location")).contains("/console/");
    }
    var home = admin + "/console/";
    assertThat(send(get(home)).body()).contains("src=\"console/files/");
    assertThat(send(get(home + "lab")).statusCode()).isEqualTo(200);
    assertThat(send(get(admin + "/health/live")).statusCode()).isEqualTo(200);

    var login =
        "{\"name\": \"%s\", \"secret\": \"%s\", \"code\": \"\"}"
            .formatted(StoreProcess.ACCESS_KEY, StoreProcess.SECRET_KEY);
    var granted =
        send(post(home + "console/session", login))
            .headers()
            .firstValue("x-ninebark-login")
            .orElseThrow();
    assertThat(
            send(get(home + "console/s3/s3-photos/s3/cat").header("x-ninebark-login", granted))
                .body())
        .isEqualTo("cat");

    var wanted =
        """
        {"endpoint": "%s/s3", "bucket": "s3-photos", "key": "s3/cat", "version": "", "seconds": 600}\
        """
            .formatted(store.endpoint());
    var made = send(post(home + "console/link", wanted).header("x-ninebark-login", granted)).body();
    var link = JsonMapper.shared().readTree(made).required("url").asString();
    assertThat(send(get(link)).body()).isEqualTo("cat");
    assertThat(send(get(link.replaceFirst("/s3/", "/"))).body()).contains("SignatureDoesNotMatch");
  }
}
