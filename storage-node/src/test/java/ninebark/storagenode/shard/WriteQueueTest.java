package ninebark.storagenode.shard;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.WriteBatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class WriteQueueTest {
  private final WriteQueue queue = new WriteQueue(1 << 20);

  private void put(WriteBatch batch) throws IOException {
    var completion = new WriteRequest.Completion(SimulatedDisk.IDENTITY.disk());
    queue.put(
        new WriteRequest.Erase(List.of(), completion),
        batch,
        Deadline.after(SimulatedDisk.minute()));
  }

  @Test
  void an_incomplete_batch_is_written_after_its_delay() throws IOException {
    long began = System.nanoTime();
    put(new WriteBatch(1, 2, WriteBatch.MAX_DELAY_NANOS));
    assertThat(queue.take()).hasSize(1);
    assertThat(System.nanoTime() - began).isGreaterThanOrEqualTo(WriteBatch.MAX_DELAY_NANOS);
  }

  @Test
  @Timeout(20)
  void the_last_write_of_a_batch_or_any_other_request_ends_the_delay() throws IOException {
    for (int id = 0; id < 1000; id++) {
      var batch = new WriteBatch(id, 2, WriteBatch.MAX_DELAY_NANOS);
      put(batch);
      put(id % 2 == 0 ? batch : WriteBatch.ALONE);
      assertThat(queue.take()).hasSize(2);
    }
  }
}
