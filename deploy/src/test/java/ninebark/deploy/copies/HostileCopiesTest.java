package ninebark.deploy.copies;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import ninebark.deploy.admin.replicate.ReplicateCommand;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.ReplicationStatus;

/** Objects with odd metadata on their way to a second site. */
@Tag("gate")
class HostileCopiesTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String BUCKET = "shared";

  @TempDir static Path folder;
  private static TestStore first;
  private static TestStore second;
  private static S3Client here;
  private static S3Client there;

  @BeforeAll
  static void start() throws Exception {
    first = TestStore.start(folder.resolve("first"), "");
    second = TestStore.start(folder.resolve("second"), "");
    here = first.client();
    there = second.client();
    here.createBucket(r -> r.bucket(BUCKET));

    var command =
        new ReplicateCommand(
            Map.of(
                "AWS_ACCESS_KEY_ID",
                StoreProcess.ACCESS_KEY,
                "AWS_SECRET_ACCESS_KEY",
                StoreProcess.SECRET_KEY));
    var arguments =
        List.of("start", "--to", second.endpoint().toString(), "--admin", first.admin());
    assertThat(CommandOutput.withExitCode(command, arguments)).startsWith("0 ");
  }

  @AfterAll
  static void stop() {
    here.close();
    there.close();
    first.close();
    second.close();
  }

  private static boolean exists(String bucket, String key) {
    try {
      there.headObject(r -> r.bucket(bucket).key(key));
      return true;
    } catch (NoSuchKeyException _) {
      return false;
    }
  }

  private static void awaitCopies(String key) throws Exception {
    Await.await(TIMEOUT, () -> exists(BUCKET, key));
  }

  @Test
  void the_widest_metadata_reaches_the_second_site() throws Exception {
    // In a response, its encoding is a third longer.
    postForm("wide", "x-amz-meta-a", "ü".repeat(1000), "x".repeat(100_000));
    here.putObject(r -> r.bucket(BUCKET).key("next"), RequestBody.fromString("x"));

    Await.await(TIMEOUT, () -> status("next") == ReplicationStatus.COMPLETED);
    Await.await(TIMEOUT, () -> status("wide") == ReplicationStatus.COMPLETED);
    Await.await(TIMEOUT, () -> exists(BUCKET, "wide"));
    assertThat(there.headObject(r -> r.bucket(BUCKET).key("wide")).metadata())
        .isEqualTo(here.headObject(r -> r.bucket(BUCKET).key("wide")).metadata());
  }

  private static ReplicationStatus status(String key) {
    return here.headObject(r -> r.bucket(BUCKET).key(key)).replicationStatus();
  }

  /** Uploads an object by a form, whose fields can have any character. */
  private static void postForm(String key, String field, String value, String content)
      throws Exception {
    var form =
        """
        --b\r
        Content-Disposition: form-data; name="key"\r
        \r
        %s\r
        --b\r
        Content-Disposition: form-data; name="%s"\r
        \r
        %s\r
        --b\r
        Content-Disposition: form-data; name="file"\r
        \r
        %s\r
        --b--\r
        """;
    here.deletePublicAccessBlock(r -> r.bucket(BUCKET));
    here.putBucketPolicy(r ->
        r.bucket(BUCKET)
            .policy(
                """
                {"Statement": {"Effect": "Allow", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::shared/*"}}
                """));
    try (var browser = HttpClient.newHttpClient()) {
      var request =
          HttpRequest.newBuilder(first.endpoint().resolve("/" + BUCKET))
              .header("content-type", "multipart/form-data; boundary=b")
              .POST(
                  HttpRequest.BodyPublishers.ofString(form.formatted(key, field, value, content)));
      assertThat(browser.send(request.build(), BodyHandlers.ofString()).statusCode())
          .isEqualTo(204);
    }
  }

  @Test
  void a_redirect_with_other_characters_than_ascii_is_replicated() throws Exception {
    postForm("moved", "x-amz-website-redirect-location", "/ü", "x");

    awaitCopies("moved");
    assertThat(there.headObject(r -> r.bucket(BUCKET).key("moved")).websiteRedirectLocation())
        .isEqualTo(here.headObject(r -> r.bucket(BUCKET).key("moved")).websiteRedirectLocation());
  }
}
