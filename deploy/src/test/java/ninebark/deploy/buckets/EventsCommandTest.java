package ninebark.deploy.buckets;

import static ninebark.deploy.fixture.CommandOutput.printed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import ninebark.deploy.TopCommands;
import ninebark.deploy.admin.client.AdminClient;
import ninebark.deploy.admin.events.EventsCommand;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.TestStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.Event;
import software.amazon.awssdk.services.s3.model.QueueConfiguration;

@Tag("gate")
@Tag("split")
class EventsCommandTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final String ARN = "arn:minio:sqs::thumbnails:webhook";

  @TempDir Path folder;

  @Test
  void a_missing_option_is_answered_with_the_help_of_its_command() {
    assertThat(
            CommandOutput.withExitCode(
                new EventsCommand(), List.of("add", "jobs", "kafka://kafka-1:9092")))
        .startsWith("2 ")
        .contains("--topic=TOPIC");
  }

  @Test
  void a_destination_is_declared_tested_shown_and_gets_lost_events_again() throws Exception {
    var received = new CopyOnWriteArrayList<String>();
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          received.add(
              new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
          exchange.sendResponseHeaders(202, -1);
          exchange.close();
        });
    server.start();
    var url = "http://127.0.0.1:" + server.getAddress().getPort();
    var secret = Files.writeString(folder.resolve("secret"), "s3cret\n").toString();
    try (var store = TestStore.start(folder.resolve("data"), "");
        var s3 = store.client()) {
      var admin = store.admin();
      assertThat(printed(0, "bucket", "events", "status", "--admin", admin))
          .contains("bucket events add --help");
      assertThat(
              printed(
                  0,
                  "bucket",
                  "events",
                  "add",
                  "thumbnails",
                  url,
                  "--secret-file",
                  secret,
                  "--admin",
                  admin))
          .contains(ARN);
      assertThat(printed(0, "bucket", "events", "test", ARN, "--admin", admin))
          .contains("status 202");
      assertThat(received).singleElement().asString().contains("s3:TestEvent");

      s3.createBucket(create -> create.bucket("photos"));
      s3.putBucketNotificationConfiguration(put ->
          put.bucket("photos")
              .notificationConfiguration(all ->
                  all.queueConfigurations(
                      QueueConfiguration.builder()
                          .queueArn(ARN)
                          .events(Event.S3_OBJECT_CREATED)
                          .build())));
      for (var key : List.of("a", "b")) {
        s3.putObject(put -> put.bucket("photos").key(key), RequestBody.fromString(key));
      }
      Await.await(TIMEOUT, () -> received.size() == 3);
      assertThat(printed(0, "bucket", "events", "status", "--admin", admin))
          .containsPattern(ARN + " +" + url + " +command")
          .containsPattern("photos +" + ARN + " +\\d+ +\\d+ s +ok");

      assertThat(
              printed(
                  0, "bucket", "events", "replay", "photos", ARN, "--from", "1 h ago", "--admin",
                  admin))
          .contains("2 events sent");
      assertThat(received.subList(3, 5))
          .satisfiesExactly(
              first -> assertThat(first).contains("\"Key\":\"photos/a\""),
              second -> assertThat(second).contains("\"Key\":\"photos/b\""));
      var client =
          new AdminClient(URI.create("http://" + admin), Optional.empty(), () -> TestStore.ROOT);
      assertThatThrownBy(
              () -> client.send("/events/replay", Map.of("bucket", "photos"), "", TIMEOUT))
          .hasMessageContaining("from: found '', expected a time");

      assertThat(TopCommands.run("bucket", "events", "remove", "unknown", "--admin", admin))
          .isEqualTo(1);
      // The bucket still notifies it.
      assertThat(TopCommands.run("bucket", "events", "remove", "thumbnails", "--admin", admin))
          .isEqualTo(1);
      s3.putBucketNotificationConfiguration(
          put -> put.bucket("photos").notificationConfiguration(none -> {}));
      assertThat(printed(0, "bucket", "events", "remove", "thumbnails", "--admin", admin))
          .contains("removed");
      assertThat(TopCommands.run("bucket", "events", "test", ARN, "--admin", admin)).isEqualTo(1);
      assertThat(TopCommands.run("bucket", "events", "add", "x", "ftp://a", "--admin", admin))
          .isEqualTo(2);
    } finally {
      server.stop(0);
    }
  }
}
