package ninebark.gateway.events.feed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.metadata.Change;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.VersionId;
import ninebark.storagenode.fixture.Pace;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SendingWindowTest {
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final AtomicLong nanos = new AtomicLong();
  private final List<Long> leftOut = new CopyOnWriteArrayList<>();
  private final SendingWindow window =
      new SendingWindow(
          threads,
          new SendingWindow.Listener() {
            @Override
            public void received(int count) {}

            @Override
            public void leftOut(Change change, ChangeRefusedException reason) {
              leftOut.add(change.sequence());
            }
          },
          nanos::get);
  private final List<Long> received = new CopyOnWriteArrayList<>();

  @AfterEach
  void close() {
    window.close();
    threads.close();
  }

  private static Change change(long sequence, String key) {
    return new Change(
        sequence,
        Change.Kind.PUT,
        new ObjectKey(key),
        VersionId.NULL,
        Optional.empty(),
        0,
        Instant.ofEpochSecond(sequence),
        Optional.empty(),
        Optional.empty());
  }

  /** Receives changes by this action. */
  private interface Receiver extends Consumer {
    @Override
    default void resync(List<Gap> gaps) {}
  }

  @Test
  void a_slow_change_delays_only_those_of_its_key() throws Exception {
    var slow = new CountDownLatch(1);
    Receiver consumer =
        change -> {
          if (change.sequence() == 1) {
            slow.await();
          }
          return received.add(change.sequence());
        };
    window.send(consumer, 0, change(1, "large"));
    window.send(consumer, 0, change(2, "small"));
    window.send(consumer, 0, change(3, "large"));
    window.send(consumer, 0, change(4, "small"));
    while (received.size() < 2) {
      window.await(true);
    }
    assertThat(received).containsExactly(2L, 4L);
    assertThat(window.position(0, 4)).isZero();
    assertThat(window.oldest()).contains(Instant.ofEpochSecond(1));
    slow.countDown();
    window.finish();
    assertThat(received).containsExactly(2L, 4L, 1L, 3L);
    assertThat(window.position(0, 4)).isEqualTo(4);
  }

  /** Otherwise, the distance to another site would limit how many objects it can get. */
  @Test
  void as_many_changes_are_under_way_as_the_consumer_can_take() throws Exception {
    var all = new CountDownLatch(50);
    var consumer =
        new Receiver() {
          @Override
          public boolean receive(Change change) throws InterruptedException {
            all.countDown();
            all.await();
            return received.add(change.sequence());
          }

          @Override
          public int parallelCount() {
            return 50;
          }
        };
    for (int sequence = 1; sequence <= 100; sequence++) {
      window.send(consumer, 0, change(sequence, "key-" + sequence % 60));
    }
    window.finish();
    assertThat(received).hasSize(100);
  }

  /** Otherwise, a backlog would go on at full speed while clients need the processors. */
  @Test
  void fewer_threads_send_if_the_consumer_takes_fewer_changes_now() throws Exception {
    var allAdded = new CountDownLatch(1);
    Receiver fast =
        change -> {
          allAdded.await();
          return true;
        };
    var sending = new AtomicInteger();
    var most = new AtomicInteger();
    var slow =
        new Receiver() {
          @Override
          public boolean receive(Change change) throws InterruptedException {
            most.accumulateAndGet(sending.incrementAndGet(), Math::max);
            Pace.pause(Duration.ofMillis(1));
            sending.decrementAndGet();
            return received.add(change.sequence());
          }

          @Override
          public int parallelCount() {
            return 1;
          }
        };
    for (int sequence = 1; sequence <= 60; sequence++) {
      window.send(sequence <= 20 ? fast : slow, 0, change(sequence, "key-" + sequence));
    }
    allAdded.countDown();
    window.finish();
    assertThat(received).hasSize(40);
    assertThat(most).hasValue(1);
  }

  @Test
  void a_refused_change_delays_only_those_of_its_key_and_is_sent_again() throws Exception {
    var isRefused = new AtomicBoolean(true);
    var consumer =
        new Receiver() {
          @Override
          public boolean receive(Change change) throws IOException {
            if (change.key().value().equals("bad") && isRefused.get()) {
              throw new ChangeRefusedException("responded with status 500");
            }
            return received.add(change.sequence());
          }

          @Override
          public int batchCount(Change change) {
            return 4;
          }
        };
    window.send(consumer, 0, change(1, "bad"));
    window.send(consumer, 0, change(2, "bad"));
    for (int sequence = 3; sequence <= 50; sequence++) {
      window.send(consumer, 0, change(sequence, "good-" + sequence));
    }
    window.finish();
    assertThat(received).contains(3L, 25L, 50L).doesNotContain(1L, 2L);
    assertThat(window.position(0, 50)).isZero();
    assertThat(window.refusal())
        .contains("the event of 'bad': responded with status 500, others are accepted");

    isRefused.set(false);
    nanos.addAndGet(Duration.ofSeconds(1).toNanos());
    window.retry(consumer);
    window.finish();
    assertThat(received).endsWith(1L, 2L);
    assertThat(window.refusal()).isEmpty();
    assertThat(window.position(0, 50)).isEqualTo(50);
  }

  @Test
  void a_change_that_is_refused_for_an_hour_while_others_are_accepted_is_left_out()
      throws Exception {
    Receiver consumer =
        change -> {
          if (change.key().value().equals("bad")) {
            throw new ChangeRefusedException("responded with status 500");
          }
          return received.add(change.sequence());
        };
    window.send(consumer, 0, change(1, "bad"));
    window.finish();
    nanos.addAndGet(Duration.ofMinutes(61).toNanos());
    window.retry(consumer);
    window.finish();
    assertThat(leftOut).isEmpty();

    window.send(consumer, 0, change(2, "good"));
    window.finish();
    nanos.addAndGet(Duration.ofMinutes(1).toNanos());
    window.retry(consumer);
    window.finish();
    assertThat(leftOut).containsExactly(1L);
    assertThat(window.position(0, 2)).isEqualTo(2);
  }

  @Test
  void a_refused_change_is_kept_if_others_were_only_ignored() throws Exception {
    Receiver consumer =
        change -> {
          if (change.key().value().equals("selected")) {
            throw new ChangeRefusedException("responded with status 401");
          }
          return false;
        };
    window.send(consumer, 0, change(1, "selected"));
    window.finish();
    nanos.addAndGet(Duration.ofMinutes(61).toNanos());
    window.send(consumer, 0, change(2, "other"));
    window.finish();

    window.retry(consumer);
    window.finish();

    assertThat(leftOut).isEmpty();
  }

  @Test
  void a_consumer_that_refuses_everything_fails() {
    Receiver consumer =
        _ -> {
          throw new ChangeRefusedException("responded with status 500");
        };
    for (int sequence = 1; sequence <= 130; sequence++) {
      window.send(consumer, 0, change(sequence, "key-" + sequence));
    }
    assertThatThrownBy(window::finish).hasMessage("responded with status 500");
  }

  @Test
  void many_refused_changes_do_not_stop_those_that_are_accepted_between_them() throws Exception {
    Receiver consumer =
        change -> {
          if (change.sequence() % 2 == 0) {
            throw new ChangeRefusedException("responded with status 403");
          }
          return received.add(change.sequence());
        };
    for (int sequence = 1; sequence <= 400; sequence++) {
      window.send(consumer, 0, change(sequence, "key-" + sequence));
    }

    window.finish();

    assertThat(received).hasSize(200);
  }

  @Test
  void after_a_failure_nothing_follows_and_the_position_stays_before_it() {
    Receiver consumer =
        change -> {
          if (change.sequence() == 2) {
            throw new IOException("refused");
          }
          return received.add(change.sequence());
        };
    window.send(consumer, 0, change(1, "a"));
    assertThatThrownBy(
            () -> {
              window.finish();
              window.send(consumer, 0, change(2, "a"));
              window.send(consumer, 0, change(3, "a"));
              window.finish();
            })
        .hasMessage("refused");
    window.close();
    assertThat(received).containsExactly(1L);
    assertThat(window.position(0, 3)).isEqualTo(1);
  }

  /** Takes groups of changes, as soon as it may begin. */
  private static final class GroupReceiver implements Receiver {
    private final int most;
    private final CountDownLatch begin = new CountDownLatch(1);
    private final List<List<Long>> groups = new CopyOnWriteArrayList<>();

    private GroupReceiver(int most) {
      this.most = most;
    }

    @Override
    public boolean receive(Change change) {
      throw new AssertionError("each group should be received as a whole");
    }

    @Override
    public int batchCount(Change change) {
      return most;
    }

    @Override
    public int receiveAll(List<Change> changes) throws InterruptedException {
      begin.await();
      groups.add(changes.stream().map(Change::sequence).toList());
      return changes.size();
    }
  }

  @Test
  void changes_of_different_keys_are_sent_together_and_those_of_one_key_never() throws Exception {
    var consumer = new GroupReceiver(3);
    for (int sequence = 1; sequence <= 60; sequence++) {
      window.send(consumer, 0, change(sequence, "key-" + sequence % 20));
    }
    consumer.begin.countDown();
    window.finish();
    assertThat(consumer.groups).anyMatch(group -> group.size() == 3);
    for (int key = 0; key < 20; key++) {
      int rest = key;
      assertThat(consumer.groups.stream().flatMap(List::stream).filter(each -> each % 20 == rest))
          .hasSize(3)
          .isSorted();
      assertThat(consumer.groups)
          .allMatch(group -> group.stream().filter(each -> each % 20 == rest).count() <= 1);
    }
  }

  @Test
  void changes_that_arrive_together_need_few_requests() throws Exception {
    var consumer = new GroupReceiver(64);
    for (int sequence = 1; sequence <= 200; sequence++) {
      window.send(consumer, 0, change(sequence, "key-" + sequence));
    }
    consumer.begin.countDown();
    window.finish();
    assertThat(consumer.groups.stream().map(List::size)).containsExactlyInAnyOrder(64, 64, 64, 8);
  }
}
