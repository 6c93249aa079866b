package ninebark.storagenode;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class FairSemaphoreTest {
  private final FairSemaphore permits = new FairSemaphore(2);
  private final List<String> served = new CopyOnWriteArrayList<>();

  /** Requests permits in another thread; returns once the request waits. */
  private Thread request(String client, long wanted) throws InterruptedException {
    var thread =
        Thread.ofVirtual()
            .start(() ->
                ScopedValue.where(ClientId.CURRENT, new ClientId(client, ""))
                    .run(() -> {
                      try {
                        permits.acquire(wanted);
                        served.add(client);
                        permits.release(wanted);
                      } catch (InterruptedException givenUp) {
                        served.add(client + " gave up");
                      }
                    }));
    Waiting.await(() -> thread.getState() == Thread.State.WAITING);
    return thread;
  }

  @Test
  void the_wait_of_one_client_is_not_charged_to_another() throws Exception {
    permits.acquire(2);
    var greedy = request("greedy", 1);
    assertThat(permits.longestWait(new ClientId("greedy", ""))).isPositive();
    assertThat(permits.longestWait(new ClientId("modest", ""))).isZero();
    permits.release(2);
    greedy.join();
    assertThat(permits.longestWait(new ClientId("greedy", ""))).isZero();
  }

  @Test
  void a_client_with_many_requests_delays_others_by_one_request() throws Exception {
    permits.acquire(2);
    var threads =
        List.of(
            request("greedy", 2), request("greedy", 2), request("greedy", 2), request("modest", 2));
    permits.release(2);
    for (var thread : threads) {
      thread.join();
    }
    assertThat(served).containsExactly("greedy", "modest", "greedy", "greedy");
    assertThat(permits.acquiredCount()).isZero();
  }

  @Test
  void small_requests_do_not_overtake_a_large_one() throws Exception {
    permits.acquire(1);
    var large = request("large", 2);
    assertThat(permits.tryAcquire(1)).isFalse();
    var small = request("small", 1);
    permits.release(1);
    large.join();
    small.join();
    assertThat(served).containsExactly("large", "small");
  }

  @Test
  void an_interrupted_request_does_not_block_others() throws Exception {
    permits.acquire(1);
    var impatient = request("impatient", 2);
    var other = request("other", 1);
    impatient.interrupt();
    impatient.join();
    other.join();
    assertThat(served).containsExactlyInAnyOrder("impatient gave up", "other");
    permits.release(1);
    assertThat(permits.acquiredCount()).isZero();
    assertThat(permits.hasWaiters()).isFalse();
  }
}
