package ninebark.deploy.monitoring;

import static ninebark.deploy.fixture.CommandOutput.printed;
import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.trace.v1.Span;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import ninebark.deploy.TopCommands;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;

/** Finds out why a request was slow: by a command, and by its exported trace. */
@Tag("gate")
class SlowRequestTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  /**
   * Large enough for a stripe. A trace has only the longest steps, and a longer body would add many
   * waits for the client.
   */
  private static final int LENGTH = 300 << 10;

  private static final String TRACE = "0af7651916cd43dd8448eb211c80319c";
  private static final String CALLER = "b7ad6b7169203331";
  private static final String TRACEPARENT = "00-" + TRACE + "-" + CALLER + "-01";

  @TempDir Path folder;

  /** Pauses once before its end. */
  private static final class PausingStream extends InputStream {
    private boolean paused;

    @Override
    public int read() throws IOException {
      if (!paused) {
        paused = true;
        // On a busy machine, the first request takes a second before it reads its body.
        Pace.pause(Duration.ofSeconds(3));
      }
      return -1;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      return read();
    }
  }

  private static InputStream slowly(byte[] body) {
    return new SequenceInputStream(
        new SequenceInputStream(new ByteArrayInputStream(body, 0, LENGTH / 2), new PausingStream()),
        new ByteArrayInputStream(body, LENGTH / 2, LENGTH - LENGTH / 2));
  }

  /** Sends requests without and with a forged signature, which must not be in the sample. */
  private static void askForTraceWithoutUser(TestStore store) throws Exception {
    try (var client = HttpClient.newHttpClient()) {
      for (var signature : List.of("", "AWS " + StoreProcess.ACCESS_KEY + ":forged")) {
        var request =
            HttpRequest.newBuilder(store.endpoint().resolve("/slow"))
                .header("traceparent", "00-" + "7".repeat(32) + "-" + "7".repeat(16) + "-01");
        if (!signature.isEmpty()) {
          request.header("authorization", signature);
        }
        assertThat(
                client.send(request.build(), HttpResponse.BodyHandlers.discarding()).statusCode())
            .isEqualTo(403);
      }
    }
  }

  @Test
  void a_slow_request_is_explained_by_its_steps() throws Exception {
    try (var collector = TraceCollector.start();
        var store =
            TestStore.start(
                folder.resolve("data"),
                "traces: {endpoint: \"%s\", sample-percent: 0}".formatted(collector.endpoint()));
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("slow"));
      askForTraceWithoutUser(store);
      // A request is recorded after its response is sent.
      Waiting.awaitAsserted(
          TIMEOUT,
          () ->
              assertThat(printed(0, "explain", "request", "--refused", "--admin", store.admin()))
                  .contains("anonymous", "s3:ListBucket", "ninebark explain request ID"));
      var id =
          s3.putObject(
                  r ->
                      r.bucket("slow")
                          .key("object")
                          .overrideConfiguration(c -> c.putHeader("traceparent", TRACEPARENT)),
                  RequestBody.fromInputStream(slowly(Bodies.of(1, LENGTH)), LENGTH))
              .responseMetadata()
              .requestId();
      Await.await(
          TIMEOUT, () -> TopCommands.run("explain", "request", id, "--admin", store.admin()) == 0);
      var text = printed(0, "explain", "request", id, "--admin", store.admin());
      System.out.println(text);
      assertThat(text)
          .startsWith("PutObject /slow/object took ")
          .contains(
              "waiting for the client to send",
              "syncing a shard",
              "index commit",
              "encrypting and encoding a stripe");
      assertThat(printed(0, "explain", "request", "--admin", store.admin()))
          .contains(id, "/slow/object");
      assertThat(TopCommands.run("explain", "request", "ABC", "--admin", store.admin()))
          .isEqualTo(1);

      // The span of the request is the last one that is exported.
      Await.await(
          TIMEOUT,
          () -> collector.spans().stream().anyMatch(span -> span.getName().equals("PutObject")));
      var spans = collector.spans();
      assertThat(spans)
          .as("no other request is in the sample")
          .allSatisfy(span -> assertThat(TraceCollector.hex(span.getTraceId())).isEqualTo(TRACE));
      assertThat(spans.stream().map(Span::getName))
          .contains(
              "PutObject",
              "index commit",
              "syncing the log of the index",
              "applying a change to the index",
              "index query",
              "waiting for the client to send",
              "waiting in the queue of a disk",
              "syncing a shard");
      var request =
          spans.stream().filter(span -> span.getName().equals("PutObject")).findFirst().get();
      assertThat(TraceCollector.hex(request.getParentSpanId())).isEqualTo(CALLER);
      assertThat(request.getAttributesList().toString()).contains(id, "slow", "object");
      assertThat(spans)
          .filteredOn(span -> span.getName().equals("syncing a shard"))
          .hasSizeGreaterThanOrEqualTo(8)
          .allSatisfy(span -> {
            assertThat(span.getParentSpanId()).isEqualTo(request.getSpanId());
            assertThat(span.getStartTimeUnixNano())
                .isBetween(request.getStartTimeUnixNano(), request.getEndTimeUnixNano());
          });
    }
  }
}
