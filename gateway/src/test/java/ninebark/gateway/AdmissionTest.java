package ninebark.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.Timer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import ninebark.storagenode.fixture.Changed;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Requests of a client that has reached its memory limit. */
@Tag("gate")
@Timeout(60)
class AdmissionTest {
  private static final byte[] BODY = "bytes".getBytes(StandardCharsets.UTF_8);

  /** Enough memory for one request of an account, but not for two. */
  private static final long CLIENT_BYTES = 80 * 1024;

  private static TestStore store;

  @BeforeAll
  static void open() throws Exception {
    store = TestStore.start(usual -> Changed.with(usual, "clientMemoryBytes", CLIENT_BYTES));
    try (var client = new RawConnection(store.port())) {
      client.request("PUT", "/busy", "");
      assertThat(client.head().status()).isEqualTo(200);
      client.request("PUT", "/busy/large", "x".repeat(20_000));
      assertThat(client.head().status()).isEqualTo(200);
    }
  }

  @AfterAll
  static void close() {
    store.close();
  }

  /** Sends a request that waits for the store: its client is not slow and must not be evicted. */
  private static RawConnection busy() throws Exception {
    // Clients of other tests may still hold memory.
    Waiting.await(() -> store.registry.get("ninebark.s3.clients.bytes").gauge().value() <= 0);
    store.stripes.readable = new CountDownLatch(1);
    int before = store.stripes.openReaders.get();
    var client = new RawConnection(store.port());
    client.request("GET", "/busy/large", "");
    Waiting.await(() -> store.stripes.openReaders.get() != before);
    return client;
  }

  private static void finish(RawConnection busy) throws Exception {
    store.stripes.readable.countDown();
    var head = busy.head();
    assertThat(head.status()).isEqualTo(200);
    assertThat(busy.body(head)).hasSize(20_000);
  }

  @Test
  void a_client_at_its_memory_limit_gets_slow_down() throws Exception {
    try (var busy = busy();
        var other = new RawConnection(store.port())) {

      other.request("GET", "/busy/k", "");
      var refused = other.head();
      assertThat(refused.status()).isEqualTo(503);
      assertThat(refused.header("retry-after")).isEqualTo("1");
      assertThat(refused.header("content-type")).isEqualTo("application/xml");
      assertThat(other.body(refused))
          .contains("<Code>SlowDown</Code>")
          .contains("<RequestId>" + refused.header("x-amz-request-id") + "</RequestId>");

      // The connection stays open, because the refused request had no body.
      other.request("HEAD", "/busy/k", "");
      assertThat(other.head().status()).isEqualTo(503);
      finish(busy);
    }
  }

  @Test
  void a_refused_request_gets_no_100_continue_and_its_connection_closes() throws Exception {
    try (var busy = busy();
        var other = new RawConnection(store.port())) {
      other.sendHead("PUT", "/busy/refused", BODY, "expect: 100-continue");
      var refused = other.head();
      assertThat(refused.status()).isEqualTo(503);
      assertThat(refused.header("connection")).isEqualTo("close");
      finish(busy);
    }
  }

  @Test
  void a_request_that_is_not_admitted_or_not_authentic_causes_no_look_up() throws Exception {
    // All unauthenticated clients together have less memory here than one request needs.
    for (var credentials : List.of("", "authorization: AWS4-HMAC-SHA256 forged\r\n")) {
      long before = lookUps();
      assertThat(before).as("look-ups of other requests").isPositive();
      try (var stranger = new RawConnection(store.port())) {
        stranger.send(
            ("GET /busy/k HTTP/1.1\r\nhost: a\r\norigin: https://a.example\r\n"
                    + credentials
                    + "\r\n")
                .getBytes(StandardCharsets.US_ASCII));
        assertThat(stranger.head().status()).isEqualTo(503);
      }
      assertThat(lookUps()).isEqualTo(before);
    }
  }

  private static long lookUps() {
    // The gateway itself queries other things now and then.
    return store
        .registry
        .find("ninebark.index.query")
        .tag("query", "read_access_state")
        .timers()
        .stream()
        .mapToLong(Timer::count)
        .sum();
  }
}
