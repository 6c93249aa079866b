package ninebark.gateway.http;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.jetbrains.lincheck.Lincheck;
import org.jetbrains.lincheck.LincheckAssertionError;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The hand-over of a request body, in many orders of the steps of event loop and reader. */
@Tag("gate")
class BodyQueueTest {
  /** Orders that the model checker tries. It refutes the wrong rule below within this number. */
  private static final int ORDERS = 100;

  private record Piece(int length, AtomicInteger released) implements BodyQueue.Piece {
    @Override
    public void release() {
      released.incrementAndGet();
    }
  }

  /** Decision of an event loop to read on after a piece. */
  private interface Rule {
    /**
     * @param isReading its decision after the piece before
     */
    boolean reads(boolean isReading, boolean mayReceive);
  }

  /**
   * Receives a body of three pieces in one read of the socket. The first two fill the queue before
   * the reader starts.
   */
  private static void upload(Rule rule) {
    var released = new AtomicInteger();
    var wakeUps = new Semaphore(0);
    var queue = new BodyQueue<Piece>(wakeUps::release);
    queue.add(new Piece(100_000, released));
    queue.add(new Piece(170_000, released));
    boolean isReading = queue.mayReceive(true);
    var eventLoop =
        new Thread(() -> {
          queue.add(new Piece(10, released));
          boolean readsOn = rule.reads(isReading, queue.mayReceive(true));
          while (!readsOn) {
            wakeUps.acquireUninterruptibly();
            readsOn = queue.mayReceive(true);
          }
          queue.end();
        });
    eventLoop.start();
    assertEquals(270_010, read(queue));
    assertEquals(3, released.get());
  }

  private static int read(BodyQueue<Piece> queue) {
    int length = 0;
    try {
      while (!queue.isDrained()) {
        var piece = queue.take();
        if (piece.isPresent()) {
          length += piece.get().length();
        } else {
          queue.awaitChange();
        }
      }
      assertTrue(queue.take().isEmpty());
      return length;
    } catch (ClientConnectionException | InterruptedException unexpected) {
      throw new IllegalStateException(unexpected);
    }
  }

  @Test
  void a_body_arrives_completely_in_every_order_of_steps() {
    Lincheck.runConcurrentTest(ORDERS, () -> upload((_, mayReceive) -> mayReceive));
  }

  /** With this rule, uploads over HTTPS stood still. */
  @Test
  void the_model_checker_refutes_an_event_loop_that_only_a_wake_up_resumes() {
    assertThatThrownBy(() ->
            Lincheck.runConcurrentTest(
                ORDERS, () -> upload((isReading, mayReceive) -> isReading && mayReceive)))
        .isInstanceOf(LincheckAssertionError.class)
        .hasMessageContaining("has hung");
  }
}
