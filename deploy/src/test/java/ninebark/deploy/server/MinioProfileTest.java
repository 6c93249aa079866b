package ninebark.deploy.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.process.Store;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.config.Profile;
import ninebark.deploy.setup.minio.MinioVariables;
import ninebark.deploy.setup.plan.MinioVolume;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.Bucket;
import software.amazon.awssdk.services.s3.model.CORSRule;

/** A server with the defaults of MinIO. The image with this profile is tested with the packages. */
@Tag("gate")
class MinioProfileTest {
  private static final String ORIGIN = "http://localhost:3000";
  private static final String ALLOWED = "access-control-allow-origin";

  @TempDir static Path volume;
  private static Store store;
  private static S3Client s3;

  @BeforeAll
  static void start() throws Exception {
    for (var name : List.of("photos", "index", "lost+found", "No Bucket")) {
      Files.writeString(Files.createDirectory(volume.resolve(name)).resolve(".gitkeep"), "");
    }
    var variables =
        MinioVariables.read(
            Map.of(
                Profile.VARIABLE,
                "minio",
                "MINIO_ADDRESS",
                "127.0.0.1:0",
                "MINIO_CONSOLE_ADDRESS",
                "127.0.0.1:0",
                "MINIO_DEFAULT_BUCKETS",
                "declared",
                "MINIO_PROMETHEUS_AUTH_TYPE",
                "public"));
    var config =
        ConfigFile.override(
            variables.configure(Profile.MINIO.defaults()),
            Map.of("data", MinioVolume.dataFolder(volume, true).toString()),
            "test");
    store = Store.start(config, variables.environment(), TestStore::fail);
    s3 = client(store, "minioadmin", "minioadmin");
  }

  @AfterAll
  static void stop() {
    s3.close();
    store.close();
  }

  static S3Client client(Store server, String accessKey, String secretKey) {
    return S3Client.builder()
        .endpointOverride(URI.create("http://127.0.0.1:" + server.address().getPort()))
        .region(Region.US_EAST_1)
        .forcePathStyle(true)
        .httpClientBuilder(UrlConnectionHttpClient.builder())
        .credentialsProvider(
            StaticCredentialsProvider.create(AwsBasicCredentials.create(accessKey, secretKey)))
        .build();
  }

  private static List<String> buckets() {
    return s3.listBuckets().buckets().stream().map(Bucket::name).toList();
  }

  /** Sends an anonymous request from a web page. */
  private static HttpResponse<String> send(String method, String path) throws Exception {
    try (var http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      return http.send(
          HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + store.address().getPort() + path))
              .method(method, HttpRequest.BodyPublishers.noBody())
              .header("origin", ORIGIN)
              .header("access-control-request-method", "PUT")
              .header("access-control-request-headers", "content-type")
              .build(),
          HttpResponse.BodyHandlers.ofString());
    }
  }

  @Test
  void empty_folders_become_buckets_at_the_start_and_later() throws Exception {
    assertThat(send("GET", "/minio/health/live").statusCode()).isEqualTo(200);
    assertThat(buckets()).contains("photos", "index", "declared");

    s3.deleteBucket(request -> request.bucket("index"));
    Files.createDirectory(volume.resolve("later"));
    Await.await(Duration.ofSeconds(60), () -> buckets().contains("later"));
    assertThat(buckets()).doesNotContain("index");
  }

  @Test
  void a_bucket_allows_all_origins_until_it_has_rules() throws Exception {
    s3.createBucket(request -> request.bucket("pages"));
    assertThat(send("OPTIONS", "/pages/key").headers().firstValue(ALLOWED)).contains(ORIGIN);
    var read = send("GET", "/pages/key");
    assertThat(read.statusCode()).isEqualTo(403);
    assertThat(read.headers().firstValue(ALLOWED)).contains(ORIGIN);
    assertThat(read.headers().firstValue("access-control-expose-headers").orElse(""))
        .contains("ETag");

    s3.putBucketCors(request ->
        request
            .bucket("pages")
            .corsConfiguration(rules ->
                rules.corsRules(
                    CORSRule.builder()
                        .allowedOrigins("https://only.example")
                        .allowedMethods("PUT")
                        .build())));
    assertThat(send("OPTIONS", "/pages/key").statusCode()).isEqualTo(403);
    assertThat(send("GET", "/pages/key").headers().firstValue(ALLOWED)).isEmpty();
  }

  @Test
  void a_policy_makes_any_bucket_public_and_an_acl_does_not() throws Exception {
    s3.createBucket(request -> request.bucket("created"));
    for (var name : List.of("created", "photos", "declared")) {
      s3.putObject(
          request -> request.bucket(name).key("key").acl("public-read"),
          RequestBody.fromString("x"));
      assertThat(send("GET", "/" + name + "/key").statusCode()).isEqualTo(403);
      var policy =
          """
          {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": "*",
            "Action": "s3:GetObject", "Resource": "arn:aws:s3:::%s/*"}]}\
          """
              .formatted(name);
      s3.putBucketPolicy(request -> request.bucket(name).policy(policy));
      assertThat(send("GET", "/" + name + "/key").body()).isEqualTo("x");
    }
  }

  @Test
  void metrics_are_public_only_on_request() throws Exception {
    assertThat(send("GET", "/minio/v2/metrics/cluster").body()).contains("ninebark_");
    assertThat(Profile.MINIO.defaults().gateway().minioCompatibility().publicMetrics()).isFalse();
  }

  @Test
  void an_ordinary_container_keeps_the_strict_defaults() throws Exception {
    var defaults = Profile.CONTAINER.defaults();
    assertThat(defaults.listen().getHostString()).isEqualTo("0.0.0.0");
    assertThat(defaults.gateway()).isEqualTo(Profile.MACHINE.defaults().gateway());
  }
}
