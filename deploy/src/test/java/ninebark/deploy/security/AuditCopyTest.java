package ninebark.deploy.security;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import ninebark.deploy.admin.audit.AuditCommand;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.TestStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ObjectLockEnabled;
import software.amazon.awssdk.services.s3.model.ObjectLockRetentionMode;
import software.amazon.awssdk.services.s3.model.S3Object;

/** Copies the audit log to a locked bucket and to a webhook. */
@Tag("gate")
class AuditCopyTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String BUCKET = "audit-log";

  @TempDir Path folder;

  private static List<S3Object> objects(S3Client s3) {
    return s3.listObjectsV2(r -> r.bucket(BUCKET)).contents();
  }

  @Test
  void the_copies_are_complete_although_their_places_fail_and_the_server_restarts()
      throws Exception {
    var received = new CopyOnWriteArrayList<String>();
    var webhook = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    webhook.createContext(
        "/audit",
        exchange -> {
          var lines = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
          boolean isKnown =
              "Bearer t0ken".equals(exchange.getRequestHeaders().getFirst("authorization"));
          if (isKnown) {
            lines.lines().forEach(received::add);
          }
          exchange.sendResponseHeaders(isKnown ? 204 : 401, -1);
          exchange.close();
        });
    webhook.start();
    var config =
        "audit: {bucket: %s, webhook: 'http://127.0.0.1:%d/audit', webhook-authorization: Bearer t0ken}"
            .formatted(BUCKET, webhook.getAddress().getPort());
    try {
      try (var store = TestStore.start(folder.resolve("data"), config);
          var s3 = store.client()) {
        Await.await(
            TIMEOUT,
            () ->
                store
                    .pages()
                    .page("/status")
                    .body()
                    .contains("cannot be copied: bucket audit-log"));
        s3.createBucket(r -> r.bucket(BUCKET).objectLockEnabledForBucket(true));
        s3.putObjectLockConfiguration(r ->
            r.bucket(BUCKET)
                .objectLockConfiguration(lock ->
                    lock.objectLockEnabled(ObjectLockEnabled.ENABLED)
                        .rule(rule ->
                            rule.defaultRetention(
                                keep -> keep.mode(ObjectLockRetentionMode.COMPLIANCE).days(1)))));
        Await.await(TIMEOUT, () -> !objects(s3).isEmpty());
      }
      try (var store = TestStore.start(folder.resolve("data"), config);
          var s3 = store.client()) {
        // The second start is in an object of its own.
        Await.await(TIMEOUT, () -> objects(s3).size() >= 2);
        var copy = Files.createDirectory(folder.resolve("copy"));
        for (var object : objects(s3)) {
          assertThat(object.key()).matches("ninebark/[0-9TZ-]+/audit-\\d{12}\\.jsonl");
          var name = object.key().substring(object.key().lastIndexOf('/') + 1);
          s3.getObject(r -> r.bucket(BUCKET).key(object.key()), copy.resolve(name));
        }
        var log = folder.resolve("data/audit").toString();
        // The access log of the last request may still be written to standard output.
        var verified = CommandOutput.withExitCode(new AuditCommand(), List.of(copy.toString()));
        assertThat(verified).startsWith("0 unbroken: lines 1 to ");
        var hash = verified.substring(verified.lastIndexOf(' ')).strip();
        assertThat(CommandOutput.withExitCode(new AuditCommand(), List.of("--noted", hash, log)))
            .startsWith("0 unbroken");
        Await.await(TIMEOUT, () -> received.size() >= 3);
        assertThat(Files.readAllLines(Path.of(log, "audit-000000000001.jsonl")))
            .startsWith(received.toArray(String[]::new));
      }
    } finally {
      webhook.stop(0);
    }
  }
}
