package ninebark.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import ninebark.storagenode.ClientId;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class LongResponsesTest {
  private final LongResponses responses = new LongResponses();

  @Test
  void responses_that_never_wait_let_other_requests_run() throws Exception {
    var ended = new AtomicBoolean();
    var requests = new ArrayList<Thread>();
    try {
      for (int n = 0; n < 2 * Runtime.getRuntime().availableProcessors(); n++) {
        requests.add(Thread.ofVirtual().start(() -> sendUntil(ended)));
      }
      for (int n = 0; n < 10; n++) {
        assertThat(Thread.ofVirtual().start(() -> {}).join(Duration.ofSeconds(20))).isTrue();
      }
    } finally {
      ended.set(true);
      for (var request : requests) {
        request.join();
      }
    }
  }

  private void sendUntil(AtomicBoolean ended) {
    try {
      responses.send(() -> Waiting.await(ended::get));
    } catch (IOException impossible) {
      throw new AssertionError(impossible);
    }
  }

  @Test
  void a_response_is_sent_for_the_client_of_its_request() throws IOException {
    var client = new ClientId("account", "user");
    var found = new AtomicReference<ClientId>();
    Responses.asClient(
        client,
        () -> {
          responses.send(() -> found.set(ClientId.current()));
          return client;
        });
    assertThat(found).hasValue(client);
  }

  @Test
  void a_failure_reaches_the_request() {
    var failure = new IOException("unreadable");
    assertThatThrownBy(() ->
            responses.send(() -> {
              throw failure;
            }))
        .isSameAs(failure);
  }
}
