package ninebark.deploy.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import ninebark.deploy.fixture.TestStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

@Tag("gate")
class DeclareTest {
  @TempDir Path folder;

  private TestStore start(String secret, String variable) throws Exception {
    var file = Files.writeString(folder.resolve("secret"), secret + "\n");
    var example =
        Files.readString(Path.of("docs/guides/DECLARE.md"))
            .split("```yaml\n", -1)[1]
            .split("```", -1)[0];
    var environment = new HashMap<>(TestStore.KEYS);
    environment.put("NINEBARK_BUCKETS", "photos, logs.2026");
    environment.put("NINEBARK_DECLARE", variable);
    return TestStore.start(
        folder.resolve("data"), example.replace("/run/secrets/app", file.toString()), environment);
  }

  private static int anonymousStatus(TestStore store, String path) throws Exception {
    try (var http = HttpClient.newHttpClient()) {
      return http.send(
              HttpRequest.newBuilder(store.endpoint().resolve(path)).build(),
              HttpResponse.BodyHandlers.discarding())
          .statusCode();
    }
  }

  private static void put(S3Client client, String bucket) {
    client.putObject(put -> put.bucket(bucket).key("a"), RequestBody.fromString("text"));
  }

  @Test
  void starts_apply_the_example_and_its_changes_and_delete_nothing() throws Exception {
    try (var store = start("first-secret", "");
        var root = store.client();
        var app = store.client("app", "first-secret")) {
      put(app, "photos");
      put(root, "site");
      put(root, "logs.2026");
      assertThatThrownBy(() -> put(app, "site")).hasMessageContaining("Status Code: 403");
      assertThat(root.getBucketVersioning(get -> get.bucket("photos")).statusAsString())
          .isEqualTo("Enabled");
      assertThat(root.getObjectLockConfiguration(get -> get.bucket("backups")).toString())
          .contains("=Enabled");
      assertThat(
              root.getBucketCors(get -> get.bucket("site")).corsRules().getFirst().allowedMethods())
          .containsExactly("GET", "HEAD");
      var rule = root.getBucketLifecycleConfiguration(get -> get.bucket("logs")).rules().getFirst();
      assertThat(
              List.of(
                  rule.filter().prefix(),
                  rule.expiration().days(),
                  rule.transitions().getFirst().days()))
          .isEqualTo(List.of("debug/", 30, 7));
      assertThat(anonymousStatus(store, "/site/a")).isEqualTo(200);
      assertThat(anonymousStatus(store, "/photos/a")).isEqualTo(403);
    }
    var changes =
"""
buckets: {photos: null, site: {public-read: false, cors: '{"CORSRules": []}'}}
users: {app: {policies: [readonly]}}
""";
    try (var store = start("second-secret", changes);
        var old = store.client("app", "first-secret");
        var app = store.client("app", "second-secret")) {
      assertThat(app.getObjectAsBytes(get -> get.bucket("photos").key("a")).asUtf8String())
          .isEqualTo("text");
      assertThatThrownBy(() -> put(app, "photos")).hasMessageContaining("Status Code: 403");
      assertThatThrownBy(old::listBuckets).hasMessageContaining("signature");
      assertThat(anonymousStatus(store, "/site/a")).isEqualTo(403);
      try (var root = store.client()) {
        assertThatThrownBy(() -> root.getBucketCors(get -> get.bucket("site")))
            .hasMessageContaining("Status Code: 404");
      }
    }
  }
}
