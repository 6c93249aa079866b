package ninebark.gateway.remote.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import ninebark.gateway.client.ClientKey;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.events.feed.ResyncSteps;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.document.ReplicationDocument;
import ninebark.gateway.remote.copy.Throttle;
import ninebark.gateway.s3.targets.Bandwidth;
import ninebark.gateway.s3.targets.ReplicationProgress;
import ninebark.gateway.s3.targets.ReplicationTarget;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Reply;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.storagenode.FairSemaphore;
import org.junit.jupiter.api.Test;

class BucketBackupTest {
  /** The keys behind which the listings began. */
  private final List<String> listings = new CopyOnWriteArrayList<>();

  /** Both stores. Each lists two keys, and finds no object. */
  private void serve(HttpExchange exchange) throws IOException {
    try (exchange) {
      if (!exchange.getRequestMethod().equals("GET")) {
        exchange.sendResponseHeaders(404, -1);
        return;
      }
      var uri = exchange.getRequestURI();
      boolean isOwn = uri.getPath().equals("/photos");
      var parameter = isOwn ? "key-marker=" : "start-after=";
      var after = uri.getQuery().replaceFirst("^.*?(" + parameter + "|$)", "");
      listings.add(uri.getPath() + " " + after);
      var listing = new StringBuilder("<Listing>");
      for (var key : isOwn ? List.of("x", "y") : List.of("photos/a", "photos/b")) {
        if (key.compareTo(after) > 0) {
          listing.append(
              """
              <Version><Key>%s</Key><ETag>e</ETag><Size>1</Size>
              <LastModified>2026-01-01T00:00:00Z</LastModified></Version>
              """
                  .formatted(key));
        }
      }
      exchange.sendResponseHeaders(200, 0);
      exchange.getResponseBody().write((listing + "</Listing>").getBytes(StandardCharsets.UTF_8));
    }
  }

  @Test
  void each_step_of_a_comparison_begins_behind_the_finished_keys() throws Exception {
    var index = new MemoryIndex();
    var create =
        new Command.CreateBucket(new BucketName("photos"), new AccountId("o"), "us-east-1");
    var bucket = ((Reply.CreateBucket.Created) index.submit(create)).bucket();
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::serve);
    server.start();
    var endpoint = URI.create("http://127.0.0.1:" + server.getAddress().getPort());
    var form = new ReplicationTarget.Form.Backup("", "photos/", false);
    var steps = new ResyncSteps(Duration.ZERO);
    try (var store =
        new S3Client(
            endpoint, new ClientKey("KEY", "secret", Optional.empty()), Optional.empty())) {
      var backup =
          new BucketBackup(
              index,
              bucket,
              new ReplicationTarget(
                  endpoint, "backup", "KEY", "secret", Bandwidth.UNLIMITED, form, false),
              new ReplicationDocument(List.of()),
              _ -> Headers.EMPTY,
              store,
              new BackupFolder(store, "backup", "", Optional.empty()),
              form,
              false,
              new ReplicationProgress(Instant.EPOCH, List::of).of(bucket.id(), "any"),
              new FairSemaphore(1 << 20),
              new Throttle(0),
              steps);
      for (int step = 0; step < 4; step++) {
        assertThat(steps.runNext(backup, List.of())).isFalse();
      }
      assertThat(steps.runNext(backup, List.of())).isTrue();
    } finally {
      server.stop(0);
    }

    assertThat(listings)
        .containsExactly(
            "/photos ",
            "/photos x",
            "/photos y",
            "/backup ",
            "/backup photos/a",
            "/backup photos/b");
  }
}
