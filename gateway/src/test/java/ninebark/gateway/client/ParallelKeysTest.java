package ninebark.gateway.client;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import ninebark.storagenode.background.ParallelKeys;
import org.junit.jupiter.api.Test;

class ParallelKeysTest {
  /** A resync that a restart interrupts must not count as complete. */
  @Test
  void work_that_was_interrupted_is_not_finished() throws Exception {
    var began = new CountDownLatch(1);
    try (var keys = new ParallelKeys(1)) {
      keys.start(() -> {
        began.countDown();
        new CountDownLatch(1).await();
      });
      began.await();

      Thread.currentThread().interrupt();

      assertThatThrownBy(keys::finish).isInstanceOf(IOException.class);
    } finally {
      var _ = Thread.interrupted();
    }
  }
}
