package ninebark.storagenode.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The flow control between nodes. */
@Tag("gate")
class ServedRequestsTest {
  /** Orders of the steps of event loop and requests that the model checker tries. */
  private static final int ORDERS = 100;

  /** Two such requests are more than a connection may hold. */
  private static final int LARGE_BYTES = 20 << 20;

  @Test
  void a_connection_is_read_again_in_every_order_in_which_its_requests_end() {
    Lincheck.runConcurrentTest(ORDERS, ServedRequestsTest::serveThreeRequests);
  }

  private static void serveThreeRequests() {
    var isReading = new AtomicBoolean(true);
    var resumed = new Semaphore(0);
    var requests =
        new ServedRequests(on -> {
          isReading.set(on);
          if (on) {
            resumed.release();
          }
        });
    for (int i = 0; i < 3; i++) {
      while (!isReading.get()) {
        resumed.acquireUninterruptibly();
      }
      requests.begin(LARGE_BYTES);
      new Thread(() -> requests.end(LARGE_BYTES)).start();
    }
    requests.awaitIdle();
    assertTrue(isReading.get());
  }

  @Test
  void a_request_longer_than_the_limit_does_not_stop_its_own_body() {
    List<Boolean> changes = new ArrayList<>();
    var requests = new ServedRequests(changes::add);
    requests.begin(WireFormat.MAX_BODY_BYTES);
    assertThat(changes).isEmpty();
    requests.begin(0);
    assertThat(changes).containsExactly(false);
    requests.end(0);
    assertThat(changes).containsExactly(false, true);
  }
}
