package ninebark.storagenode.wire;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskTimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the limits of a connection to a node. */
class NodeConnectionTest {
  @Test
  @Timeout(20)
  void a_request_that_is_only_started_does_not_wait_for_the_bytes_of_others() throws IOException {
    var later = Deadline.after(Duration.ofHours(1));
    var limit = new InFlightLimit(100);
    limit.acquire(100, later);
    var connection = new NodeConnection("node-1", limit);
    var into = MemorySegment.ofArray(new byte[1]);

    assertThatThrownBy(() -> connection.start(new Message.ReadStatus(), into, later, _ -> {}))
        .isInstanceOf(DiskTimeoutException.class);
  }
}
