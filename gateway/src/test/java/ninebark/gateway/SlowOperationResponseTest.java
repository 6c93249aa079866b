package ninebark.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlReader;
import ninebark.metadata.Command;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.Reply;
import ninebark.storagenode.fixture.Changed;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests that a long completion keeps its connection alive and can still fail. */
@Tag("gate")
class SlowOperationResponseTest {
  private static TestStore store;
  private static SlowIndex index;
  private static Gateway gateway;

  /** An index in which a completion waits and returns the reply that a test chose. */
  private static final class SlowIndex implements ForwardingIndex {
    final Semaphore mayComplete = new Semaphore(0);
    volatile UnaryOperator<Reply.CompleteUpload> outcome = UnaryOperator.identity();

    @Override
    @SuppressWarnings("unchecked")
    public <R extends Reply> R submit(Command<R> command) throws IOException {
      if (command instanceof Command.CompleteUpload) {
        mayComplete.acquireUninterruptibly();
        return (R) outcome.apply((Reply.CompleteUpload) store.index.submit(command));
      }
      return store.index.submit(command);
    }

    @Override
    public Index index() {
      return store.index;
    }
  }

  @BeforeAll
  static void open() throws Exception {
    store = TestStore.start();
    index = new SlowIndex();
    var usual = GatewayConfig.DEFAULT;
    gateway =
        store.secondGateway(
            Changed.with(
                usual,
                "limits",
                Changed.with(
                    usual.limits(),
                    "internal",
                    Changed.with(
                        usual.limits().internal(), "slowResponseDelay", Duration.ofMillis(10)))),
            index);
    try (var client = connect()) {
      client.request("PUT", "/slow", "");
      assertThat(client.head().status()).isEqualTo(200);
    }
  }

  @AfterAll
  static void close() {
    gateway.close(Duration.ofSeconds(5));
    store.close();
  }

  private static RawConnection connect() throws IOException {
    return new RawConnection(gateway.address().getPort());
  }

  /** Uploads one part and sends the completion request. */
  private static void complete(RawConnection client, String key) throws IOException {
    client.request("POST", "/slow/" + key + "?uploads", "");
    var created = client.head();
    var upload =
        XmlReader.read(client.body(created).getBytes(StandardCharsets.UTF_8)).required("UploadId");
    client.request("PUT", "/slow/" + key + "?partNumber=1&uploadId=" + upload, "the part");
    var etag = client.head().header("etag");
    client.request(
        "POST",
        "/slow/" + key + "?uploadId=" + upload,
        "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>"
            + etag
            + "</ETag></Part></CompleteMultipartUpload>");
  }

  /**
   * Waits for white space before the document, lets the completion continue, and reads the
   * document.
   */
  private static XmlElement awaitDocument(RawConnection client) throws IOException {
    var begin = client.head();
    assertThat(begin.status()).isEqualTo(200);
    assertThat(begin.header("transfer-encoding")).isEqualTo("chunked");
    assertThat(begin.header("content-type")).isEqualTo("application/xml");
    var text = new StringBuilder(client.chunk());
    assertThat(text.toString()).startsWith("<?xml").doesNotContain("Result", "Error");
    for (int i = 0; i < 3; i++) {
      assertThat(client.chunk()).isBlank();
    }
    index.mayComplete.release();
    for (var chunk = client.chunk(); !chunk.isEmpty(); chunk = client.chunk()) {
      text.append(chunk);
    }
    assertThat(text.toString()).containsOnlyOnce("<?xml");
    return XmlReader.read(text.toString().getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void white_space_keeps_the_connection_alive_until_the_result() throws Exception {
    try (var client = connect()) {
      complete(client, "good");
      var result = awaitDocument(client);
      assertThat(result.name()).isEqualTo("CompleteMultipartUploadResult");
      assertThat(result.required("Key")).isEqualTo("good");

      client.request("GET", "/slow/good", "");
      var head = client.head();
      assertThat(client.body(head)).isEqualTo("the part");
    }
  }

  @Test
  void an_error_after_the_response_started_is_in_the_body_of_the_200() throws Exception {
    index.outcome = done -> new Reply.CompleteUpload.Conflict("If-None-Match");
    try (var client = connect()) {
      complete(client, "conflicted");
      var error = awaitDocument(client);
      assertThat(error.name()).isEqualTo("Error");
      assertThat(error.required("Code")).isEqualTo("ConditionalRequestConflict");
      assertThat(error.required("Resource")).isEqualTo("/slow/conflicted");
      assertThat(error.required("RequestId")).hasSize(16);
    } finally {
      index.outcome = UnaryOperator.identity();
    }
  }

  @Test
  void an_exception_after_the_response_started_is_an_internal_error_without_its_message()
      throws Exception {
    index.outcome =
        done -> {
          throw new IllegalStateException("secret words");
        };
    try (var client = connect()) {
      complete(client, "bug");
      var error = awaitDocument(client);
      assertThat(error.required("Code")).isEqualTo("InternalError");
      assertThat(error.required("Message")).doesNotContain("secret");
    } finally {
      index.outcome = UnaryOperator.identity();
    }
  }

  @Test
  void the_access_log_names_a_failure_after_the_response_started() throws Exception {
    index.outcome =
        done -> {
          throw new IllegalStateException("a bug");
        };
    var line = new CompletableFuture<String>();
    var appender =
        new AppenderBase<ILoggingEvent>() {
          @Override
          protected void append(ILoggingEvent event) {
            var text = event.getFormattedMessage();
            if (text.contains("CompleteMultipartUpload") && text.contains("logged")) {
              line.complete(text);
            }
          }
        };
    appender.start();
    var log = (Logger) LoggerFactory.getLogger("ninebark.access");
    var level = log.getLevel();
    log.setLevel(Level.INFO);
    log.addAppender(appender);
    try (var client = connect()) {
      complete(client, "logged");
      var _ = awaitDocument(client);
      assertThat(line.get(30, TimeUnit.SECONDS)).contains("\"error\":\"InternalError\"");
    } finally {
      index.outcome = UnaryOperator.identity();
      log.detachAppender(appender);
      log.setLevel(level);
    }
  }

  @Test
  void a_client_that_disconnects_does_not_cancel_the_completion() throws Exception {
    try (var client = connect()) {
      complete(client, "left");
      assertThat(client.head().status()).isEqualTo(200);
    }
    index.mayComplete.release();
    try (var client = connect()) {
      long deadline = System.nanoTime() + Duration.ofSeconds(30).toNanos();
      RawConnection.Head head;
      String body;
      do {
        client.request("GET", "/slow/left", "");
        head = client.head();
        body = client.body(head);
        assertThat(System.nanoTime()).isLessThan(deadline);
      } while (head.status() == 404);
      assertThat(body).isEqualTo("the part");
    }
  }
}
