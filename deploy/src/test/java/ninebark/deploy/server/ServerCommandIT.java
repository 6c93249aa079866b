package ninebark.deploy.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.setup.credentials.RootCredentials;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.core.sync.RequestBody;

/** Starts, messages and stops of {@code ninebark server}. */
class ServerCommandIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir Path folder;

  @Test
  void the_start_text_has_the_endpoint_the_guarantees_and_an_upload_command() throws Exception {
    try (var store = StoreProcess.start(folder.resolve("data"), StoreProcess.Options.PLAIN)) {
      Await.await(TIMEOUT, () -> store.output().contains("aws s3"));
      assertThat(
              store
                  .output()
                  .lines()
                  .dropWhile(line -> !line.contains("is ready"))
                  .filter(line -> !line.isBlank()))
          .hasSizeBetween(10, 13);
      assertThat(store.output())
          .contains(StoreProcess.ACCESS_KEY)
          .doesNotContain(StoreProcess.SECRET_KEY)
          .contains("version", "usable space", "all data is lost with the only drive")
          .contains("aws s3");
      assertThat(store.log()).doesNotContain(StoreProcess.SECRET_KEY, "feature level");
      assertThat(store.stop()).isZero();
    }
  }

  @Test
  void a_second_server_on_the_same_folder_is_refused() throws Exception {
    var data = folder.resolve("data");
    try (var first = StoreProcess.start(data, StoreProcess.Options.PLAIN);
        var second = StoreProcess.launch(data, StoreProcess.Options.PLAIN)) {
      assertThat(second.awaitExit(TIMEOUT)).isNotZero();
      assertThat(second.log()).contains("another Ninebark server uses it");
      assertThat(first.isAlive()).isTrue();
    }
  }

  @Test
  void a_data_folder_of_another_version_is_refused_and_not_changed() throws Exception {
    var data = Files.createDirectories(folder.resolve("data"));
    Files.writeString(data.resolve("FORMAT"), "ninebark data folder, format 99\n");
    try (var store = StoreProcess.launch(data, StoreProcess.Options.PLAIN)) {
      assertThat(store.awaitExit(TIMEOUT)).isNotZero();
      assertThat(store.log()).contains("FORMAT: found 'ninebark data folder, format 99', expected");
    }
    assertThat(data.resolve("index")).doesNotExist();
  }

  @Test
  void a_folder_of_another_program_is_refused_and_not_changed() throws Exception {
    var data = Files.createDirectories(folder.resolve("data"));
    Files.writeString(data.resolve("letter.txt"), "mine");
    try (var store = StoreProcess.launch(data, StoreProcess.Options.PLAIN)) {
      assertThat(store.awaitExit(TIMEOUT)).isNotZero();
      assertThat(store.log()).contains("letter.txt");
    }
  }

  @Test
  void every_problem_of_the_configuration_is_listed_at_once() throws Exception {
    var file = folder.resolve("bad.yaml");
    Files.writeString(
        file,
        """
        gatway: {}
        garbage-collection:
          orphan-age: soon
          grace: 20 min
        classes:
          STANDARD:
            scheme: RS(6;2)
        """);
    try (var store =
        StoreProcess.launch(
            folder.resolve("data"), StoreProcess.Options.PLAIN.with("--config", file.toString()))) {
      assertThat(store.awaitExit(TIMEOUT)).isEqualTo(2);
      assertThat(store.log())
          .contains("gatway: unknown key")
          .contains("garbage-collection.orphan-age: found 'soon', expected a duration")
          .contains("classes.STANDARD.scheme: found 'RS(6;2)', expected a scheme");
    }
    assertThat(folder.resolve("data")).doesNotExist();
  }

  @Test
  void a_guarantee_that_the_topology_cannot_give_is_refused_with_the_reason() throws Exception {
    var file = folder.resolve("three.yaml");
    Files.writeString(
        file,
        """
        topology:
          az-count: 3
          disks-per-az-count: 4
        classes:
          STANDARD:
            scheme: RS(6,2)
            survives-azs-count: 1
        """);
    try (var store =
        StoreProcess.launch(
            folder.resolve("data"), StoreProcess.Options.PLAIN.with("--config", file.toString()))) {
      assertThat(store.awaitExit(TIMEOUT)).isNotZero();
      assertThat(store.log()).contains("RS(6,2)").containsIgnoringCase("an AZ loss is fatal");
    }
  }

  @Test
  void generated_credentials_are_readable_by_the_owner_only() throws Exception {
    var credentials = RootCredentials.obtain(java.util.Map.of(), folder.resolve("credentials"));
    assertThat(
            PosixFilePermissions.toString(
                Files.getPosixFilePermissions(folder.resolve("credentials"))))
        .isEqualTo("rw-------");
    var again = RootCredentials.obtain(java.util.Map.of(), folder.resolve("credentials"));
    assertThat(again.accessKey()).isEqualTo(credentials.accessKey());
    assertThat(again.secretKey()).isEqualTo(credentials.secretKey());
    assertThat(credentials.toString()).doesNotContain(credentials.secretKey());
  }

  @Test
  void the_admin_listener_serves_health_and_metrics() throws Exception {
    try (var store = StoreProcess.start(folder.resolve("data"), StoreProcess.Options.PLAIN);
        var s3 = store.client();
        var http = HttpClient.newHttpClient()) {
      s3.createBucket(r -> r.bucket("seen"));
      s3.putObject(r -> r.bucket("seen").key("k"), RequestBody.fromString("v"));
      try (var mistaken = StoreProcess.client(store.admin())) {
        assertThatThrownBy(mistaken::listBuckets)
            .hasMessageContaining("port " + store.endpoint().getPort());
      }
      Await.await(TIMEOUT.multipliedBy(2), () -> store.metric("ninebark_bucket_size_bytes") == 1);
      var statuses = new ArrayList<Integer>();
      for (var path : List.of("/health/live", "/health/ready", "/metrics", "/status")) {
        var request = HttpRequest.newBuilder(URI.create(store.admin() + path)).build();
        statuses.add(http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode());
      }
      assertThat(statuses).as("without a key").containsExactly(200, 200, 401, 403);
      // A request is counted after its response, and the health is evaluated every two seconds.
      Waiting.awaitAsserted(
          TIMEOUT,
          () -> assertThat(store.metrics()).contains("PutObject", "ninebark_status_health 0"));
      var ready =
          http.send(
              HttpRequest.newBuilder(URI.create(store.admin() + "/health/ready"))
                  .header("accept", "application/json")
                  .build(),
              HttpResponse.BodyHandlers.ofString());
      assertThat(ready.body().replaceAll("\\s", "")).isEqualTo("{\"ready\":true,\"reasons\":[]}");
      assertThat(store.page("/status").body()).contains("OK: everything works");
      assertThat(store.stop()).isZero();
      assertThat(store.log()).doesNotContain("PutObject");
    }
  }

  @Test
  void neither_requests_nor_the_mistakes_of_clients_add_to_the_log() throws Exception {
    try (var store = StoreProcess.start(folder.resolve("data"), StoreProcess.Options.PLAIN);
        var s3 = store.client();
        var stranger =
            StoreProcess.client(
                store.endpoint(), AwsBasicCredentials.create("unknown", "unknown"))) {
      s3.createBucket(r -> r.bucket("files"));
      int before = store.log().length();
      for (int i = 0; i < 50; i++) {
        s3.putObject(r -> r.bucket("files").key("small"), RequestBody.fromString("x"));
        assertThatThrownBy(() -> s3.headObject(r -> r.bucket("files").key("missing")))
            .hasMessageContaining("404");
        assertThatThrownBy(stranger::listBuckets).hasMessageContaining("403");
        for (var bytes :
            List.of(
                "",
                "GET /wp-admin/%ff/../.env HTTP/1.1\r\nHost: x\r\n\r\n",
                "\u0016\u0003\u0001 no HTTP\r\n\r\n")) {
          try (var socket = new Socket(store.endpoint().getHost(), store.endpoint().getPort())) {
            socket.getOutputStream().write(bytes.getBytes(StandardCharsets.ISO_8859_1));
          }
        }
      }
      assertThat(store.stop()).isZero();
      assertThat(store.log().substring(before)).hasSizeLessThan(4000);
    }
  }

  @Test
  void the_access_log_has_a_line_for_each_request_once_it_is_turned_on() throws Exception {
    var config = Files.writeString(folder.resolve("ninebark.yaml"), "access-log: true\n");
    try (var store =
            StoreProcess.start(
                folder.resolve("data"),
                StoreProcess.Options.PLAIN.with("--config", config.toString()));
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("files"));
      assertThat(store.stop()).isZero();
      assertThat(store.log()).contains("\"operation\":\"CreateBucket\"");
    }
  }

  @Test
  void a_stop_waits_for_requests_in_flight() throws Exception {
    try (var store = StoreProcess.start(folder.resolve("data"), StoreProcess.Options.PLAIN);
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("drain"));
      // The response to the last request arrives before the request counts as ended.
      Await.await(TIMEOUT, () -> store.metric("ninebark_s3_requests_active") == 0);
      var body = Bodies.of(1, 64 << 20);
      var put =
          java.util.concurrent.CompletableFuture.runAsync(
              () -> s3.putObject(r -> r.bucket("drain").key("k"), RequestBody.fromBytes(body)));
      // The request has started when some of its data is on the disks.
      Await.await(TIMEOUT, () -> put.isDone() || store.metric("ninebark_s3_requests_active") > 0);
      assertThat(store.stop()).isZero();
      put.get();
    }
  }
}
